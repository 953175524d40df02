/* SPDX-License-Identifier: MIT
 *
 * Stores what other nodes have found out about this node's data, in two files beside the error
 * file: data_lost (the last lost entry) and state_differs (the entry after which its state
 * differed). node/states.c and node/compare.c say why a restart must not forget them.
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "server/internal.h"

/* False: this node keeps no files. */
static bool find_file(const struct raft_server *server, const char *name, char path[PATH_MAX])
{
    const char *errors = raft_errors_path(server->errors);
    const char *end = errors != NULL ? strrchr(errors, '/') : NULL;
    return end != NULL &&
           snprintf(path, PATH_MAX, "%.*s/%s", (int)(end - errors), errors, name) < PATH_MAX;
}

raft_index raft_server_loss_read(const struct raft_server *server, const char *name)
{
    char path[PATH_MAX];
    char text[32];
    bool is_read = find_file(server, name, path) && raft_file_read(path, text, sizeof text) > 0;
    return is_read ? strtoull(text, NULL, 10) : 0;
}

void raft_server_loss_write(const struct raft_server *server, const char *name, raft_index index)
{
    char path[PATH_MAX];
    char text[32];
    (void)snprintf(text, sizeof text, "%" PRIu64 "\n", index);
    if (find_file(server, name, path) &&
        !raft_file_replace(path, (struct raft_span){text, strlen(text)}, RAFT_FILE_DURABLE)) {
        raft_errors_say(server->errors, RAFT_LINE_ERROR,
                        "cannot write %s: %s; after a restart the node does not know what is wrong "
                        "with its data",
                        path, strerror(errno));
    }
}

void raft_server_loss_forget(const struct raft_server *server, const char *name)
{
    char path[PATH_MAX];
    if (find_file(server, name, path)) {
        (void)unlink(path); /* It may not be there. */
    }
}
