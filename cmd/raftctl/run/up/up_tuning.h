/* SPDX-License-Identifier: MIT
 *
 * The "tuning" of a cluster is its timing, pre-vote and check quorum. The stored data of built-in
 * nodes does not depend on it, so `up` changes it for a stopped cluster. Only an option or an
 * edited cluster file does so. RAFTCTL_TIMING is a default for new clusters. The timing of servers
 * can change too, if their recipe passes it to them.
 */
#ifndef RAFTCTL_UP_TUNING_H
#define RAFTCTL_UP_TUNING_H

#include "up/up.h"

/* Refuses invalid options, and warns of a timeout that probably lacks its unit. */
void up_tuning_check(const struct call *call);

/* Can this `up` change the tuning of the stored cluster? */
bool up_tuning_is_open(const struct up *up, const struct raft_spec *stored);

/* Puts the wanted tuning into the spec of a stored cluster. Returns whether it has changed. */
bool up_tuning_apply(const struct up *up, struct raft_spec *spec);

/* Ends the program unless the cluster can go from the former tuning to the wanted one now. */
void up_tuning_require(const struct up *up, const struct raft_spec *former,
                       const struct raft_spec *wanted);

/* Says which tuning the cluster has got, or that it ignores RAFTCTL_TIMING. */
void up_tuning_report(const struct up *up, const struct raft_spec *spec, bool has_changed);

/* Prints the timing of a cluster that this command has started, if it is known. */
void up_tuning_print(const struct call *call);

void up_tuning_copy(struct raft_spec *to, const struct raft_spec *from);

#endif
