/* SPDX-License-Identifier: MIT
 *
 * Tells when a cluster needs the rule `founding: all`, and what that rule costs. With `founding:
 * majority`, a majority of empty "founders" (the first members) begins a new cluster. After a
 * change of the members, these may be only half of the voters, or fewer.
 */
#ifndef RAFT_SPEC_FOUNDERS_H
#define RAFT_SPEC_FOUNDERS_H

#include "spec/spec.h"

enum { RAFT_FOUNDERS_TEXT = 256 };

/* Whether a majority of the founders can be empty while half of the voters or more have their data.
 * A removed node does not run, and a node that joins counts as a voter. */
bool raft_founders_can_split(const struct raft_spec *spec);

/* Lists the founders that were removed. */
void raft_founders_list_removed(const struct raft_spec *spec, struct raft_config *removed);

/* Writes what stops working with `founding: all`, to be appended to a warning; "" = nothing. */
void raft_founders_explain_all(const struct raft_spec *spec, char text[RAFT_FOUNDERS_TEXT]);

#endif
