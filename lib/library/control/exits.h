/* SPDX-License-Identifier: MIT
 *
 * What raftctl's exit code means: the one table. The commands return it, and errors on a control
 * socket contain it. `raftctl help exit-codes` prints the table, and the man page is compared with
 * it.
 */
#ifndef RAFT_CONTROL_EXITS_H
#define RAFT_CONTROL_EXITS_H

#define EXITS(X)                                                                                   \
    X(DONE, 0, "success, or true")                                                                 \
    X(FALSE, 1, "failure, or false")                                                               \
    X(USAGE, 2, "invalid command line")                                                            \
    X(NOT_RUNNING, 3, "the cluster is not running")                                                \
    X(NO_SUCH, 4, "no such cluster, node or fault")                                                \
    X(REFUSED, 5, "refused for safety")                                                            \
    X(NO_LEADER, 6, "no leader")                                                                   \
    X(UNKNOWN, 7, "outcome unknown: it may or may not have been applied")                          \
    X(VIOLATED, 10, "an invariant or linearizability is violated")                                 \
    X(INCONCLUSIVE, 11, "inconclusive")                                                            \
    X(NOT_LIVE, 12, "a healed cluster did not recover")                                            \
    X(CRASHED, 13, "a simulated node crashed")                                                     \
    X(NODE_DIED, 20, "a node died unexpectedly during the command")                                \
    X(NO_MEMORY, 75, "out of memory")                                                              \
    X(TIMEOUT, 124, "timed out")                                                                   \
    X(SUPERVISOR_LOST, 125, "supervisor lost")                                                     \
    X(NOT_PERMITTED, 126, "not permitted")                                                         \
    X(NO_COMMAND, 127, "exec: the command was not found")                                          \
    X(SIGNAL, 128, "128 + n: ended by signal n")

enum exit_code {
#define X(name, value, text) EXIT_##name = value,
    EXITS(X)
#undef X
};

#endif
