/* SPDX-License-Identifier: MIT
 *
 * The list of all checkers, and masks of them as text. Bit i of a mask is raft_check_list[i]. In a
 * text, a checker is a "word": its name with - for each blank, as in "election-safety". The
 * names of `raftctl check` are read too: "election_safety", "promises".
 */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "check/check.h"

enum { WORD_BYTES = 40 };

static uint32_t find_mask(const char *word);
static void name_to_word(const char *name, char word[WORD_BYTES]);

const struct raft_check *const raft_check_list[] = {
#define X(name) &raft_check_##name,
    RAFT_CHECKS(X)
#undef X
        nullptr,
};

void raft_check_text(uint32_t mask, char *text, size_t bytes)
{
    char word[WORD_BYTES];
    (void)snprintf(text, bytes, "%s", mask == 0 ? "none" : "");
    for (uint32_t i = 0; raft_check_list[i] != nullptr; i++) {
        name_to_word(raft_check_list[i]->name, word);
        if ((mask >> i & 1) != 0) {
            raft_text_join(text, bytes, ",", "%s", word);
        }
    }
}

bool raft_check_parse(const char *text, uint32_t *mask, char *message, size_t message_bytes)
{
    char word[WORD_BYTES];
    *mask = 0;
    while (*text != '\0') {
        int length = (int)strcspn(text, ",");
        char name[WORD_BYTES];
        (void)snprintf(name, sizeof name, "%.*s", length, text);
        name_to_word(strcmp(name, "promises") == 0 ? "durable promises" : name, word);
        uint32_t found = find_mask(word);

        if (strcmp(word, "self-checks") == 0) {
            (void)snprintf(message, message_bytes,
                           "self-checks cannot be disabled: they are the nodes' own assertions");
            return false;
        }

        if (found == 0 && strcmp(word, "none") != 0) {
            (void)snprintf(message, message_bytes,
                           "unknown checker %s (raftctl help sim-faults lists them)", name);
            return false;
        }

        *mask |= found;
        text += length + (text[length] == ',');
    }
    return true;
}

/* Returns the bit of the checker with this word; 0 = there is none. */
static uint32_t find_mask(const char *word)
{
    char name[WORD_BYTES];
    for (uint32_t i = 0; raft_check_list[i] != nullptr; i++) {
        name_to_word(raft_check_list[i]->name, name);
        if (strcmp(word, name) == 0) {
            return UINT32_C(1) << i;
        }
    }
    return 0;
}

static void name_to_word(const char *name, char word[WORD_BYTES])
{
    (void)snprintf(word, WORD_BYTES, "%s", name);
    for (char *blank = strpbrk(word, " _"); blank != nullptr; blank = strpbrk(blank, " _")) {
        *blank = '-';
    }
}
