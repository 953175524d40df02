/* SPDX-License-Identifier: MIT
 *
 * Lets `up` change the fields `network` and `faults` of an existing cluster. No data depends on
 * them, so a stopped cluster takes both lists from its edited file.
 */
#ifndef RAFTCTL_UP_LINKS_H
#define RAFTCTL_UP_LINKS_H

#include "up/up.h"

/* Gives the stored cluster the lists of the file, if it may. Returns whether they have changed. */
bool up_links_apply(const struct up *up, struct raft_spec *spec);

/* Ends the command unless the cluster can have the changed lists now. */
void up_links_require(const struct up *up, const struct raft_spec *wanted);

#endif
