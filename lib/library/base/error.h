/* SPDX-License-Identifier: MIT
 *
 * Errors of the environment, such as a full disk.
 *
 * There are three kinds of failure: a bug is an ASSERT, a refusal (not leader, busy) is a value in
 * a reply, and an error of the environment is a value of enum raft_error, which the caller must
 * handle. Adapters translate errno into these values; its text goes into the log.
 */
#ifndef RAFT_BASE_ERROR_H
#define RAFT_BASE_ERROR_H

#define RAFT_ERRORS(X)                                                                             \
    X(OK, 0, "ok")                                                                                 \
    X(INVALID, 1, "invalid argument or input")                                                     \
    X(TOO_LARGE, 2, "larger than its bound")                                                       \
    X(MALFORMED, 3, "malformed bytes")                                                             \
    X(NOT_FOUND, 4, "no such thing")                                                               \
    X(EXISTS, 5, "exists already")                                                                 \
    X(BUSY, 6, "in use by another process")                                                        \
    X(FULL, 7, "no space left, nothing was written")                                               \
    X(IO, 8, "input/output error, the outcome is unknown")                                         \
    X(CORRUPT, 9, "stored data is damaged")                                                        \
    X(FOREIGN, 10, "belongs to another cluster, node or version")                                  \
    X(PERMISSION, 11, "not permitted")                                                             \
    X(MEMORY, 12, "out of memory")                                                                 \
    X(TIMEOUT, 13, "timed out")                                                                    \
    X(CLOSED, 14, "closed by the other side")                                                      \
    X(VERSION, 15, "another version")                                                              \
    X(LIMIT, 16, "a limit of this build or system is reached")

/* This header is also read as C11, which has no attributes. */
#if defined(__cplusplus) || __STDC_VERSION__ >= 202311L
#define RAFT_NODISCARD [[nodiscard]]
#else
#define RAFT_NODISCARD
#endif

enum RAFT_NODISCARD raft_error {
#define X(name, value, text) RAFT_##name = value,
    RAFT_ERRORS(X)
#undef X
};

/* Translates errno; never returns RAFT_OK. */
enum raft_error raft_error_of_errno(int number);

/* Returns the text of an error; "unknown error" for other values. */
const char *raft_error_text(enum raft_error error);

/* Returns the name of an error ("FULL"). */
const char *raft_error_name(enum raft_error error);

#endif
