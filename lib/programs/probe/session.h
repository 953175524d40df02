/* SPDX-License-Identifier: MIT
 *
 * The client programs of `session` steps. Each reads one line for a request, prints one line as its
 * response, and stays alive for the next request. ask.c does that exchange; this file starts and
 * ends the programs, and keeps the idle ones in a list.
 *
 * A program serves one request at a time, so concurrent requests get programs of their own. It goes
 * back into the list only if no response can still be on its way. All programs end with this
 * process, also after kill -9.
 */
#ifndef RAFT_PROBE_SESSION_H
#define RAFT_PROBE_SESSION_H

#include "base/buffer.h"

struct raft_probe_session {
    struct raft_probe_session *next; /* in the list of idle ones */
    struct raft_buffer command;      /* its arguments, each with its NUL */
    struct raft_program *program;
    int input; /* our ends of its stdin, stdout and stderr; none of them blocks */
    int output;
    int errors;
    int input_reader;      /* its end of stdin; while we hold it, no write can raise SIGPIPE */
    bool has_answered;     /* it has been idle before */
    char error_line[160];  /* the beginning of the last line on its stderr that is not empty */
    bool is_in_error_line; /* that line has not ended yet */
};

/* Removes an idle program with these arguments from the list, or starts one. nullptr: see `why`. */
struct raft_probe_session *raft_probe_session_acquire(struct raft_probe_session **idle,
                                                      char *const *argv, char *const *environment,
                                                      const char *folder, char *why,
                                                      size_t why_bytes);
/* Puts it into the list, and sets *session to nullptr. */
void raft_probe_session_release(struct raft_probe_session **idle,
                                struct raft_probe_session **session);
/* Kills the program and frees it. *session becomes the next one of its list; nullptr is allowed. */
void raft_probe_session_end(struct raft_probe_session **session);

/* Reads its stderr into error_line. Returns false if the program has closed it. */
[[nodiscard]] bool raft_probe_session_read_errors(struct raft_probe_session *session);

#endif
