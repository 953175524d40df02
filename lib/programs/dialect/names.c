/* SPDX-License-Identifier: MIT
 *
 * Stores and compares the names that a user gives in program_fields, a setting of the cluster file.
 * Each field has one list, a text such as "epoch,status:ok".
 */
#include "dialect/names.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "base/words.h"

const char *raft_program_field_name(enum raft_program_field field)
{
    static const char *const names[] = {
#define X(name, text) [RAFT_PROGRAM_##name] = text,
        RAFT_PROGRAM_FIELDS(X)
#undef X
    };
    return names[field];
}

void raft_program_simplify(const char *name, size_t bytes, char simple[RAFT_PROGRAM_TYPE_BYTES])
{
    size_t end = 0;
    for (size_t i = 0; i < bytes && end + 1 < RAFT_PROGRAM_TYPE_BYTES; i++) {
        if (name[i] >= 'A' && name[i] <= 'Z') {
            simple[end++] = (char)(name[i] - 'A' + 'a');
        } else if ((name[i] >= 'a' && name[i] <= 'z') || (name[i] >= '0' && name[i] <= '9')) {
            simple[end++] = name[i];
        }
    }

    simple[end] = '\0';
}

bool raft_program_names_next(const char **list, char simple[RAFT_PROGRAM_TYPE_BYTES],
                             char value[RAFT_PROGRAM_LIST_BYTES])
{
    const char *item = *list;
    size_t bytes = strcspn(item, ",");
    size_t name_bytes = strcspn(item, ":,");
    size_t value_at = name_bytes < bytes ? name_bytes + 1 : bytes;

    raft_program_simplify(item, name_bytes, simple);
    (void)snprintf(value, RAFT_PROGRAM_LIST_BYTES, "%.*s", (int)(bytes - value_at),
                   item + value_at);

    *list += bytes + (item[bytes] == ',' ? 1 : 0);
    return *item != '\0';
}

bool raft_program_names_has(const struct raft_program_names *names, enum raft_program_field field,
                            const char *name)
{
    char wanted[RAFT_PROGRAM_TYPE_BYTES];
    char simple[RAFT_PROGRAM_TYPE_BYTES];
    char value[RAFT_PROGRAM_LIST_BYTES];
    const char *list = names->list[field];
    raft_program_simplify(name, *list != '\0' ? strlen(name) : 0, wanted);

    while (*list != '\0' && raft_program_names_next(&list, simple, value)) {
        if (strcmp(simple, wanted) == 0 && wanted[0] != '\0') {
            return true;
        }
    }

    return false;
}

/* Returns the field whose key is most like this one. */
static enum raft_program_field find_nearest(const char *key, size_t *mistakes)
{
    enum raft_program_field nearest = RAFT_PROGRAM_TERM;
    *mistakes = SIZE_MAX;
    for (int i = 0; i < RAFT_PROGRAM_FIELD_COUNT; i++) {
        size_t count = raft_text_mistakes(key, raft_program_field_name((enum raft_program_field)i));
        if (count < *mistakes) {
            nearest = (enum raft_program_field)i;
        }
        *mistakes = MIN(*mistakes, count);
    }

    return nearest;
}

/* Returns another type of request that has a name of `list`. No conflict: returns `field`. */
static enum raft_program_field find_conflicting_type(const struct raft_program_names *names,
                                                     enum raft_program_field field,
                                                     const char *list)
{
    static const enum raft_program_field types[] = {
        RAFT_PROGRAM_REQUEST_VOTE, RAFT_PROGRAM_APPEND_ENTRIES, RAFT_PROGRAM_INSTALL_SNAPSHOT};
    char name[RAFT_PROGRAM_TYPE_BYTES] = "";
    char value[RAFT_PROGRAM_LIST_BYTES];
    bool is_type = field == types[0] || field == types[1] || field == types[2];

    while (is_type && raft_program_names_next(&list, name, value)) {
        for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
            if (types[i] != field && raft_program_names_has(names, types[i], name)) {
                return types[i];
            }
        }
    }

    return field;
}

/* Adds one word of the form FIELD=NAME,NAME. Returns false with `why` if it is wrong. */
static bool add_word(struct raft_program_names *names, const char *word, char *why,
                     size_t why_bytes)
{
    char key[RAFT_PROGRAM_TYPE_BYTES];
    size_t mistakes;

    const char *given = word + strcspn(word, "="); /* "=NAME,NAME", or "" */
    (void)snprintf(key, sizeof key, "%.*s", (int)(given - word), word);
    enum raft_program_field field = find_nearest(key, &mistakes);
    char *list = names->list[field];

    if (given[0] == '\0') {
        (void)snprintf(why, why_bytes,
                       "expected FIELD=NAME, such as term=currentTerm, got \"%s\" (raftctl help "
                       "own-nodes lists the fields)",
                       word);
    } else if (mistakes > 1 + strlen(key) / 4) {
        (void)snprintf(why, why_bytes,
                       "unknown field \"%s\": write FIELD=NAME, such as term=currentTerm (raftctl "
                       "help own-nodes)",
                       key);
    } else if (mistakes > 0) {
        (void)snprintf(why, why_bytes, "unknown field \"%s\": did you mean %s%s?", key,
                       raft_program_field_name(field), given);
    } else if (find_conflicting_type(names, field, given + 1) != field) {
        (void)snprintf(why, why_bytes,
                       "%s: %s has the same name; give them different names, or remove both", word,
                       raft_program_field_name(find_conflicting_type(names, field, given + 1)));
    } else if ((field == RAFT_PROGRAM_FROM_ZERO || field == RAFT_PROGRAM_ENTRY_TERM ||
                field == RAFT_PROGRAM_IGNORE) &&
               strchr(given, ',') == nullptr && raft_program_names_has(names, field, given)) {
        return true; /* It is listed already: several nodes may learn the same name. */
    } else if (strlen(list) + strlen(given) >= RAFT_PROGRAM_LIST_BYTES) {
        (void)snprintf(why, why_bytes, "the names of %s exceed %d bytes", key,
                       RAFT_PROGRAM_LIST_BYTES - 2);
    } else {
        raft_text_join(list, RAFT_PROGRAM_LIST_BYTES, ",", "%s", given + 1);
        return true;
    }

    return false;
}

bool raft_program_names_add(struct raft_program_names *names, const char *text, char *why,
                            size_t why_bytes)
{
    const struct raft_words_rules rules = {.value = nullptr};
    struct raft_words words;

    bool is_fine = raft_words_split(text, &rules, &words, why, why_bytes);
    for (size_t i = 0; is_fine && i < words.count; i++) {
        is_fine = add_word(names, words.words[i], why, why_bytes);
    }

    raft_words_finish(&words);
    return is_fine;
}
