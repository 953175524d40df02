/* SPDX-License-Identifier: MIT
 *
 * A server may read its peers from a file that lists more nodes than the cluster has. Its majority
 * is then larger than `chaos` assumes, so a correct server would fail to elect a leader.
 */
#ifndef RAFTCTL_CHAOS_ABSENT_PEERS_H
#define RAFTCTL_CHAOS_ABSENT_PEERS_H

#include "command/command.h"

/* Ends the program if the servers dial such peers. */
void chaos_refuse_absent_peers(struct call *call);

#endif
