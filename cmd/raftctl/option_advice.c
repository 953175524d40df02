/* SPDX-License-Identifier: MIT */
#include "option_advice.h"

#include <string.h>

#include "base/text.h"
#include "faults/link.h"

#define X(name, text, kind) " " text
static const char link_effects[] = RAFT_LINK_QUALITIES(X);
#undef X

static const struct {
    const char *command;
    const char *options; /* each after a space */
    const char *advice;  /* NULL = the option is written as the argument NAME=VALUE */
} rows[] = {
    {"pause", " for duration", "a pause lasts until you run raftctl resume"},
    {"kill", " for duration", "a node stays down until you run raftctl start"},
    {"stop", " for duration", "a node stays down until you run raftctl start"},
    {"freeze", " for duration", "a freeze lasts until you run raftctl thaw"},
    {"timeline", " since", "to show only the end of the run, use --last, as in --last 10s"},
    {"link", link_effects, NULL},
    {"disk", " delay", NULL},
};

static bool is_listed(const char *list, const char *name, size_t length)
{
    for (const char *at = strchr(list, ' '); at != NULL; at = strchr(at + 1, ' ')) {
        if (strcspn(at + 1, " ") == length && strncmp(at + 1, name, length) == 0) {
            return true;
        }
    }
    return false;
}

/* `name` is the option without its dashes, and `next` is the word after it. */
static bool advise(const char *command, const char *name, const char *next, char *text,
                   size_t bytes)
{
    int length = (int)strcspn(name, "=");
    const char *value = name[length] == '=' ? name + length + 1 : next;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcmp(rows[i].command, command) != 0 ||
            !is_listed(rows[i].options, name, (size_t)length)) {
            continue;
        }

        raft_text_format(text, bytes, "unknown option --%.*s; ", length, name);
        if (rows[i].advice != NULL) {
            raft_text_append(text, bytes, "%s", rows[i].advice);
        } else {
            raft_text_append(text, bytes, "write it as the argument %.*s=%.40s", length, name,
                             value);
        }
        return true;
    }
    return false;
}

bool option_advise(const char *command, int argc, char *const *argv, char *text, size_t bytes)
{
    for (int i = 0; i < argc && strcmp(argv[i], "--") != 0; i++) {
        const char *next = i + 1 < argc ? argv[i + 1] : "VALUE";
        if (strncmp(argv[i], "--", 2) == 0 && advise(command, argv[i] + 2, next, text, bytes)) {
            return true;
        }
    }
    return false;
}
