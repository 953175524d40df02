/* SPDX-License-Identifier: MIT
 *
 * Finds the line of stderr that says why a program has ended.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "adapter/adapter.h"
#include "base/text.h"

enum { CAUSE_BYTES = 150 }; /* of a cause: the advice after it must fit into RAFT_SHM_FAILURE */
enum { SHUTDOWN_LINES = 5 };
enum { SPARE_BYTES = 4 }; /* the status table cuts so many bytes off a full text */

/* Does the line tell why a program of Go, Rust or Java has ended? The stack follows it. */
static bool is_cause(const char *line)
{
    static const char *const words[] = {"panic: ", "fatal error: ", "thread '",
                                        "Exception in thread \""};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strncmp(line, words[i], strlen(words[i])) == 0) {
            return true;
        }
    }

    return false;
}

/* Does the line have one of these levels of a log, as in "[INFO]", " INFO " or "level=info"? */
static bool has_level(const char *line, size_t length, const char *const *levels)
{
    for (; *levels != NULL; levels++) {
        if (memmem(line, length, *levels, strlen(*levels)) != NULL) {
            return true;
        }
    }

    return false;
}

/* Returns the last error in a log, if only a few lines of lower levels follow it; else NULL. A
 * server often logs its shutdown after the cause, and Consul indents its whole log. */
static const char *find_logged_error(const char *errors)
{
    static const char *const high[] = {"[ERROR]", "[ERR]",       "[FATAL]",     "[FTL]", " ERROR ",
                                       " FATAL ", "level=error", "level=fatal", NULL};
    static const char *const low[] = {"[INFO]", "[INF]",  "[WARN]",     "[WRN]",      "[DEBUG]",
                                      " INFO ", " WARN ", "level=info", "level=warn", NULL};

    const char *found = NULL;
    int later = 0;
    for (const char *line = errors; *line != 0; line += strspn(line, "\n")) {
        size_t length = strcspn(line, "\n");
        if (has_level(line, length, high)) {
            found = line + strspn(line, " \t");
            later = 0;
        } else if (!has_level(line, length, low) || ++later > SHUTDOWN_LINES) {
            found = NULL;
        }
        line += length;
    }

    return found;
}

const char *raft_adapter_main_error(const char *errors)
{
    const char *line = NULL;

    /* Python ends a stack of the main thread with lines such as: File "node.py", line 9, in
     * <module> */
    for (const char *at = errors; (at = strstr(at, ", in <module>\n")) != NULL; at++) {
        line = strchr(at, '\n') + 1;
    }

    while (line != NULL && *line == ' ') { /* the rest of the stack */
        line += strcspn(line, "\n");
        if (*line != 0) {
            line++;
        }
    }

    return line;
}

/* Appends `before` and one line of `errors` to the text, if there is such a line. It is the first
 * line that names a cause, or the error at the end of a log. Otherwise it is the last one that is
 * no part of a stack trace, or of the help text that follows a wrong option. Python's other threads
 * may fail after its main thread. */
void raft_adapter_add_cause(const char *errors, const char *before, char *text, size_t bytes)
{
    char cause[CAUSE_BYTES];
    const char *found = "";
    const char *previous_error = NULL;

    for (const char *line = errors; *line != 0 && !is_cause(found);) {
        size_t length = strcspn(line, "\n");
        if (*found != 0 &&
            (strncmp(line, "Usage:", 6) == 0 || strncmp(line, "Usage of ", 9) == 0)) {
            break;
        }

        bool is_trace = strchr(" \t}", *line) != NULL || strncmp(line, "Node.js v", 9) == 0;
        if (length > 0 && (!is_trace || *found == 0)) {
            found = line;
        }

        if (memmem(line, length, "] ERROR ", 8) != NULL) { /* ZooKeeper */
            /* The last error only says that it exits, so the one before is taken. */
            if (previous_error != NULL && memmem(line, length, "Exiting JVM", 11) != NULL) {
                found = previous_error;
            }
            previous_error = line;
        }

        line += length + (line[length] != 0);
    }

    const char *logged = find_logged_error(errors);
    if (logged != NULL && previous_error == NULL && !is_cause(found)) {
        found = logged;
    }

    const char *main_error = raft_adapter_main_error(errors);
    if (main_error != NULL && strstr(main_error, "\n" RAFT_ADAPTER_THREAD_ERROR) != NULL) {
        found = main_error;
    }

    size_t used = strlen(text) + strlen(before) + SPARE_BYTES;
    size_t room = bytes > used + SPARE_BYTES ? bytes - used : SPARE_BYTES;

    char joined[2 * CAUSE_BYTES] = "";
    size_t length = strcspn(found, "\n");
    raft_text_append(joined, sizeof joined, "%.*s", (int)length, found);
    if (strncmp(found, "thread '", 8) == 0 && strncmp(found + length - 1, ":\n", 2) == 0) {
        const char *next = found + length + 1; /* Rust gives the reason on this line. */
        raft_text_append(joined, sizeof joined, " %.*s", (int)strcspn(next, "\n"), next);
    }

    raft_text_escape((struct raft_span){joined, strlen(joined)}, cause,
                     room < sizeof cause ? room : sizeof cause);
    raft_text_append(text, bytes, "%s%s", cause[0] != 0 ? before : "", cause);
}

void raft_adapter_explain_end(const char *errors, int code, int signal, char *text, size_t bytes)
{
    if (signal != 0) {
        (void)snprintf(text, bytes, "signal %d ended its program", signal);
    } else {
        (void)snprintf(text, bytes, "its program ended with exit code %d", code);
    }

    if (signal != SIGKILL) { /* It comes from outside, so no line of the program explains it. */
        raft_adapter_add_cause(errors, ": ", text, bytes);
    }
}
