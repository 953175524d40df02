/* SPDX-License-Identifier: MIT */
/* The hooks of a server for lib/library/embed. */
#include "server/program.h"

#include "node/digest.h"
#include "server/internal.h"

void raft_server_watch_turns(struct raft_server *server, raft_server_turn_watcher watcher,
                             void *context)
{
    server->turns.watcher = watcher;
    server->turns.context = context;
}

void raft_server_describe_digest(struct raft_server *server, enum raft_server_digest digest)
{
    server->compares_results = digest == RAFT_DIGEST_OF_RESULTS;
    if (digest == RAFT_DIGEST_OF_STATE) {
        raft_node_digest_app_only(server->node);
    }
}

void raft_server_say(const struct raft_server *server, enum raft_line_level level, const char *text)
{
    raft_errors_say(server->errors, level, "%s", text);
}
