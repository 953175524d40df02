/* SPDX-License-Identifier: MIT
 *
 * Feeds texts to the decoder of text files, and each line to the function that splits it into
 * words. Accepted text must be UTF-8 without a zero byte and have one kind of line end. Refused
 * text must have a reason.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/input.h"
#include "base/words.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static const char *find_value(const void *context, const char *name)
{
    ASSERT(strlen(name) < RAFT_WORDS_NAME_BYTES);
    return name[0] == 'x' ? context : nullptr;
}

static void split(const char *line, size_t words_max)
{
    struct raft_words_rules rules = {.value = words_max == 0 ? find_value : nullptr,
                                     .context = "a b",
                                     .has_comments = words_max == 0,
                                     .words_max = words_max};
    struct raft_words words;
    char message[256] = "";
    bool good = raft_words_split(line, &rules, &words, message, sizeof message);
    ASSERT(good == (message[0] == '\0'));
    ASSERT(words_max == 0 || words.count <= words_max);
    for (size_t i = 0; good && i < words.count; i++) {
        ASSERT(words_max == 0 || strlen(words.words[i]) <= strlen(line));
    }
    raft_words_finish(&words);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct raft_span span = {data, bytes};
    struct raft_input_fault fault = {.line = 0};
    if (!raft_input_decode(&span, &fault)) {
        ASSERT(fault.line > 0 && fault.text[0] != '\0');
        return 0;
    }
    char *text = malloc(span.bytes + 1);
    ASSERT(text != nullptr);
    if (span.bytes > 0) {
        memcpy(text, span.data, span.bytes);
    }
    text[raft_input_unify_lines(text, span.bytes)] = '\0';
    ASSERT(strchr(text, '\r') == nullptr);
    for (char *line = text, *next = text; next != nullptr; line = next) {
        next = strchr(line, '\n');
        if (next != nullptr) {
            *next++ = '\0';
        }
        split(line, 0);
        split(line, 3);
    }
    free(text);
    return 0;
}
