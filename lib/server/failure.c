/* SPDX-License-Identifier: MIT
 *
 * Ends a server after an error that it cannot handle.
 */
#include <stdio.h>

#include "server/internal.h"

void raft_server_end_unhandled(struct raft_server *server, enum raft_server_trouble trouble,
                               enum raft_error error, const char *text)
{
    if (!server->is_lost) {
        server->is_lost = true;
        raft_errors_unhandled(server->errors, trouble, text);
        (void)snprintf(server->publisher.record.exit_text,
                       sizeof server->publisher.record.exit_text, "%.115s", text);
        server->app->ops->unrecoverable(server->app, error, text);
    }
}

void raft_server_fail(struct raft_server *server, enum raft_server_trouble trouble,
                      enum raft_error error, const char *text)
{
    raft_errors_say(server->errors, RAFT_LINE_ERROR, "%s", text);
    raft_server_end_unhandled(server, trouble, error, text);
    raft_server_stop(server, error == RAFT_CORRUPT   ? RAFT_SHM_EXIT_CORRUPT
                             : error == RAFT_INVALID ? RAFT_SHM_EXIT_INVARIANT
                                                     : RAFT_SHM_EXIT_IO);
}
