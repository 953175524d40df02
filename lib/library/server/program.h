/* SPDX-License-Identifier: MIT
 *
 * What raftctl_node.h needs of a server beyond the installed interface. Call these functions before
 * the server starts, or on the loop's thread.
 */
#ifndef RAFT_SERVER_PROGRAM_H
#define RAFT_SERVER_PROGRAM_H

#include "server/server.h"

/* Called at the end of each turn, with the node's record as other threads see it. */
typedef void (*raft_server_turn_watcher)(void *context, const struct raft_node *node,
                                         const struct raft_shm_node *record);
void raft_server_watch_turns(struct raft_server *server, raft_server_turn_watcher watcher,
                             void *context);

/* Says what the app's digest covers. One of its state is compared alone, without the replies that
 * the sessions remember. With one of its results, the report of a divergence says so. */
enum raft_server_digest { RAFT_DIGEST_OF_STATE, RAFT_DIGEST_OF_RESULTS };
void raft_server_describe_digest(struct raft_server *server, enum raft_server_digest digest);

/* At the end of each turn: writes an event if a callback of the program has been slow. */
void raft_server_report_slow(struct raft_server *server);

/* Logs and publishes it if the program has given up a snapshot since the last call. */
void raft_server_report_failed_snapshot(struct raft_server *server);

/* Writes a line to the program's log. */
void raft_server_say(const struct raft_server *server, enum raft_line_level level,
                     const char *text);

#endif
