/* SPDX-License-Identifier: MIT
 *
 * How a node inside a user's program becomes a node of `raftctl sim`.
 *
 * In virtual time there is neither a wrapper (wrapper.h) nor a status table. The node gets its
 * settings from an environment variable, and reports to the simulator with marked lines on stderr.
 */
#ifndef RAFT_SERVER_SIMULATED_H
#define RAFT_SERVER_SIMULATED_H

#include "server/embed.h"

/* The variable holds these numbers, separated by blanks. */
#define RAFT_SIMULATED_VARIABLE "RAFTCTL_SIMULATED"
enum raft_simulated_setting {
    RAFT_SIMULATED_ID,
    RAFT_SIMULATED_NODES, /* their ids begin with 1 */
    RAFT_SIMULATED_ELECTION_US,
    RAFT_SIMULATED_HEARTBEAT_US,
    RAFT_SIMULATED_PRE_VOTE,
    RAFT_SIMULATED_CHECK_QUORUM,
    RAFT_SIMULATED_FAST_FAILOVER,
    RAFT_SIMULATED_TRANSPORT,
    RAFT_SIMULATED_SNAPSHOT_EVERY,
    RAFT_SIMULATED_SETTINGS
};

/* The marks of its lines. The first precedes the role and the term, and the others a text. */
#define RAFT_SIMULATED_ROLE     "raftctl-role: "
#define RAFT_SIMULATED_DIFFERS  "raftctl-differs: "
#define RAFT_SIMULATED_MISMATCH "raftctl-mismatch: "

/* For the first node of a simulated process, sets all of the configuration but `app` and `lines`.
 * Returns false for any other node. */
bool raft_simulated_configure(struct raft_server_config *config);
/* For that configuration, founds the cluster as `raftctl up` does. Otherwise a node that misses the
 * first election could not vote until a leader has registered it. */
void raft_simulated_found(const struct raft_server_config *config, struct raft_node_options *node);
/* Begins to report about this server. */
void raft_simulated_observe(struct raft_server *server);
/* Prints a line if the server is that one. */
void raft_simulated_report(const struct raft_server *server, const char *mark, const char *text);

#endif
