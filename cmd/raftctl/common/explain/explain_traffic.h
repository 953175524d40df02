/* SPDX-License-Identifier: MIT
 *
 * For a cluster whose state is read from the traffic of its servers.
 */
#ifndef RAFTCTL_EXPLAIN_TRAFFIC_H
#define RAFTCTL_EXPLAIN_TRAFFIC_H

#include "command/command.h"

enum traffic_progress { TRAFFIC_NOT_SEEN, TRAFFIC_UNREADABLE, TRAFFIC_UNDERSTOOD };

/* Returns the best that any node has reached. */
enum traffic_progress explain_traffic_progress(const struct call *call);
/* Prints what is understood, or else what is not and what to add. */
void explain_traffic(const struct call *call);

/* Whether messages of Raft are understood, and no traffic of any node was left unread. */
bool explain_traffic_is_whole(const struct call *call);

/* Whether gRPC calls are not read for lack of their .proto file. A probe is the wrong advice then,
 * because it turns the reading of the traffic off. */
bool explain_traffic_lacks_proto(const struct call *call);
#define TRAFFIC_PROTO_ADVICE "run raftctl down, then raftctl up --proto FILE (the data is kept)"

#endif
