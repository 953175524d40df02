/* SPDX-License-Identifier: MIT
 *
 * Finds the line of stderr that says why a program has ended.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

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
    for (; *levels != nullptr; levels++) {
        if (memmem(line, length, *levels, strlen(*levels)) != nullptr) {
            return true;
        }
    }

    return false;
}

/* Returns the last error in a log, if only a few lines of lower levels follow it; else nullptr. A
 * server often logs its shutdown after the cause, and Consul indents its whole log. */
static const char *find_logged_error(const char *errors)
{
    static const char *const high[] = {"[ERROR]", "[ERR]",       "[FATAL]",     "[FTL]", " ERROR ",
                                       " FATAL ", "level=error", "level=fatal", nullptr};
    static const char *const low[] = {"[INFO]", "[INF]",  "[WARN]",     "[WRN]",      "[DEBUG]",
                                      " INFO ", " WARN ", "level=info", "level=warn", nullptr};

    const char *found = nullptr;
    int later = 0;
    for (const char *line = errors; *line != 0; line += strspn(line, "\n")) {
        size_t length = strcspn(line, "\n");
        if (has_level(line, length, high)) {
            found = line + strspn(line, " \t");
            later = 0;
        } else if (!has_level(line, length, low) || ++later > SHUTDOWN_LINES) {
            found = nullptr;
        }
        line += length;
    }

    return found;
}

const char *raft_adapter_main_error(const char *errors)
{
    const char *line = nullptr;

    /* Python ends a stack of the main thread with lines such as: File "node.py", line 9, in
     * <module> */
    for (const char *at = errors; (at = strstr(at, ", in <module>\n")) != nullptr; at++) {
        line = strchr(at, '\n') + 1;
    }

    while (line != nullptr && *line == ' ') { /* the rest of the stack */
        line += strcspn(line, "\n");
        if (*line != 0) {
            line++;
        }
    }

    return line;
}

static bool line_has(const char *line, const char *text)
{
    return memmem(line, strcspn(line, "\n"), text, strlen(text)) != nullptr;
}

static const char *find_next_line(const char *line)
{
    const char *end = line + strcspn(line, "\n");
    return *end != 0 ? end + 1 : end;
}

const char *raft_adapter_find_trace(const char *errors)
{
    for (const char *line = errors; *line != 0; line = find_next_line(line)) {
        if (is_cause(line) || raft_text_starts_with(find_next_line(line), "\tat ")) {
            return line;
        }
    }
    return nullptr;
}

/* A stack trace is indented. Node.js ends it with a brace and its version. */
static bool is_stack_trace(const char *line)
{
    return strchr(" \t}", *line) != nullptr || raft_text_starts_with(line, "Node.js v");
}

static bool begins_help(const char *line)
{
    return raft_text_starts_with(line, "Usage:") || raft_text_starts_with(line, "Usage of ");
}

/* What a pass over stderr has found so far. */
struct stderr_scan {
    const char *best;            /* the line that says most; "" = none */
    const char *zookeeper_error; /* the last such line; nullptr = none */
};

static void scan_line(struct stderr_scan *scan, const char *line)
{
    if (*line == '\n') {
        return;
    }

    /* A line of a stack trace is only better than none. */
    if (!is_stack_trace(line) || *scan->best == 0) {
        scan->best = line;
    }

    /* ZooKeeper's last error only says that it exits, so the one before is taken. */
    if (line_has(line, "] ERROR ")) {
        if (scan->zookeeper_error != nullptr && line_has(line, "Exiting JVM")) {
            scan->best = scan->zookeeper_error;
        }
        scan->zookeeper_error = line;
    }
}

/* Finds the first line that names a cause, or else the last one that is no part of a stack trace or
 * of a help text. */
static struct stderr_scan scan_stderr(const char *errors)
{
    struct stderr_scan scan = {.best = ""};
    for (const char *line = errors; *line != 0; line = find_next_line(line)) {
        /* The help follows the message about a wrong option. */
        if (*scan.best != 0 && begins_help(line)) {
            break;
        }

        scan_line(&scan, line);
        if (is_cause(scan.best)) {
            break;
        }
    }

    return scan;
}

/* Returns the line of stderr that says most about a failure; "" = there is none. */
static const char *find_cause(const char *errors)
{
    /* Python's other threads may fail after its main thread. */
    const char *main_error = raft_adapter_main_error(errors);
    if (main_error != nullptr && strstr(main_error, "\n" RAFT_ADAPTER_THREAD_ERROR) != nullptr) {
        return main_error;
    }

    const struct stderr_scan scan = scan_stderr(errors);
    if (is_cause(scan.best) || scan.zookeeper_error != nullptr) {
        return scan.best;
    }

    const char *logged = find_logged_error(errors);
    return logged != nullptr ? logged : scan.best;
}

/* Copies a line as printable text. Rust gives the reason on a second line, which is added:
 *
 *     thread 'main' panicked at src/main.rs:2:5:
 *     index out of bounds
 */
static void quote_cause(const char *line, char *text, size_t bytes)
{
    char joined[2 * CAUSE_BYTES] = "";
    size_t length = strcspn(line, "\n");
    raft_text_append(joined, sizeof joined, "%.*s", (int)length, line);

    if (raft_text_starts_with(line, "thread '") &&
        raft_text_starts_with(line + length - 1, ":\n")) {
        const char *next = find_next_line(line);
        raft_text_append(joined, sizeof joined, " %.*s", (int)strcspn(next, "\n"), next);
    }

    raft_text_escape((struct raft_span){joined, strlen(joined)}, text, bytes);
}

void raft_adapter_add_cause(const char *errors, const char *before, char *text, size_t bytes)
{
    size_t used = strlen(text) + strlen(before) + SPARE_BYTES;
    size_t room = bytes > used + SPARE_BYTES ? bytes - used : SPARE_BYTES;

    char cause[CAUSE_BYTES];
    quote_cause(find_cause(errors), cause, MIN(room, sizeof cause));
    if (cause[0] != 0) {
        raft_text_append(text, bytes, "%s%s", before, cause);
    }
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
