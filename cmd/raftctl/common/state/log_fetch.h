/* SPDX-License-Identifier: MIT
 *
 * Gets the log entries of a node: from the node itself when it is up, else by `raftnode --dump`
 * from its data directory, which only a stopped node allows.
 */
#ifndef RAFTCTL_LOG_FETCH_H
#define RAFTCTL_LOG_FETCH_H

#include "command/command.h"

/* Negative numbers count from the end: -1 is the last entry. */
struct log_range {
    int64_t first;
    int64_t last;
};

/* Returns an array of the objects that `log --json` prints, ascending; the caller frees it. An
 * error ends the program. */
struct raft_json *log_fetch(struct call *call, raft_id id, const struct log_range *range);

/* The same, but after an error it returns the exit code, and *entries is nullptr. */
int log_try_fetch(struct call *call, raft_id id, const struct log_range *range,
                  struct raft_json **entries);

/* Returns the whole log. If it cannot be read, the program ends with EXIT_INCONCLUSIVE instead of
 * EXIT_FALSE, which would say that the logs differ. */
struct raft_json *log_fetch_to_compare(struct call *call, raft_id id);

/* For the stored log of a node that is down, if it has no entries: returns the last entry of its
 * snapshot, or index 0 if it is empty. An error ends the program with EXIT_INCONCLUSIVE. */
struct raft_last log_fetch_end(const struct call *call, raft_id id);

/* Requests the runs of equal terms from a node that is up, into call->answer. Returns false, and
 * prints nothing, if the node does not provide them. */
bool log_try_terms(struct call *call, raft_id id);

/* log_terms.c: prints the logs of all nodes side by side. The cluster must be open; it may be
 * stopped. */
int log_terms(struct call *call);

#endif
