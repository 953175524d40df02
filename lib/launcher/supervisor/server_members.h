/* SPDX-License-Identifier: MIT
 *
 * Reads the members of socket servers that run here from the lists that their probes have found.
 *
 * Such a list has no log index, may be old, and may come from a node that has formed a cluster of
 * its own. So no single list removes a node. Only a server whose recipe has the field `removed`
 * loses nodes in this way at all: any other may let a node join again.
 *
 * The exception is the list of a "survivor", which the user has started as a new cluster.
 */
#ifndef RAFT_SUPERVISOR_SERVER_MEMBERS_H
#define RAFT_SUPERVISOR_SERVER_MEMBERS_H

#include "supervisor/supervisor_state.h"

/* Sets the kind of member of each node in `spec`, which is a copy of the supervisor's. */
void raft_server_members_read(const struct raft_supervisor *supervisor, struct raft_spec *spec);

#endif
