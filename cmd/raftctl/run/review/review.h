/* SPDX-License-Identifier: MIT
 *
 * Brings the ledgers up to date with a cluster. The supervisor enters the
 * crashes, violations and doubts (supervisor/audit.h), but may not have seen the newest yet.
 */
#ifndef RAFTCTL_VERDICT_REVIEW_H
#define RAFTCTL_VERDICT_REVIEW_H

#include "command/command.h"

enum review_depth {
    REVIEW_EVENTS,
    REVIEW_DATA,  /* also compares the data of servers */
    REVIEW_ENTRY, /* also says that a test begins on a shared cluster */
    REVIEW_TEST,  /* that test ends: judges its faults, and takes the warnings that wait */
    REVIEW_LAST   /* also notes what it could not compare, and what seems to have had no effect */
};

/* Opens the call's cluster, and reviews it if it runs. Returns an exit code. */
int review_cluster(struct call *call, enum review_depth depth);

/* Does the same at the end of a command's period. Appends a sentence to the array `remarks` for
 * what could not be checked, and for each fault that has had no effect so far. */
int review_with_remarks(struct call *call, enum review_depth depth, struct raft_json *remarks);

/* With this variable, the next three functions do nothing. The end of a test sets it for `down`. */
#define REVIEW_DONE_VARIABLE "RAFTCTL_TEST_REVIEWED"

/* In a test or a script, these compare the replicas of the cluster that this command is about to
 * stop, to restore or to take a member from. For the last one, the cluster is not open yet. */
void review_before_down(struct call *call);
void review_before_restore(struct call *call);
void review_before_removal(const struct call *call);

/* Brings the ledger up to date, and ends the incident that an allowance excuses (ledger/judge.h).
 * Call it before a command changes the cluster. */
void review_before_change(struct call *call);

#endif
