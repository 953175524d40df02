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

#include "log/directory.h"
#include "server/internal.h"

/* Returns the size of the folder's name, -1 = this node keeps no files. */
static int find_file(const struct raft_server *server, const char *name, char path[PATH_MAX])
{
    const char *errors = raft_errors_path(server->errors);
    const char *end = errors != NULL ? strrchr(errors, '/') : NULL;
    if (end == NULL) {
        return -1;
    }
    int folder = (int)(end - errors);
    int bytes = snprintf(path, PATH_MAX, "%.*s/%s", folder, errors, name);
    return bytes < PATH_MAX ? folder : -1;
}

raft_index raft_server_loss_read(const struct raft_server *server, const char *name)
{
    char path[PATH_MAX];
    char text[32] = "";
    FILE *file = find_file(server, name, path) >= 0 ? fopen(path, "re") : NULL;
    if (file == NULL) {
        return 0;
    }
    bool is_read = fgets(text, sizeof text, file) != NULL;
    (void)fclose(file); /* It was only read. */
    return is_read ? strtoull(text, NULL, 10) : 0;
}

static bool write_file(const char *path, raft_index index)
{
    FILE *file = fopen(path, "we");
    if (file == NULL) {
        return false;
    }
    bool is_written =
        fprintf(file, "%" PRIu64 "\n", index) > 0 && fflush(file) == 0 && fsync(fileno(file)) == 0;
    return fclose(file) == 0 && is_written;
}

void raft_server_loss_write(const struct raft_server *server, const char *name, raft_index index)
{
    char path[PATH_MAX];
    char fresh[PATH_MAX + 4];
    int folder = find_file(server, name, path);
    if (folder < 0) {
        return;
    }
    (void)snprintf(fresh, sizeof fresh, "%s.new", path);
    bool is_written = write_file(fresh, index) && rename(fresh, path) == 0;
    int reason = errno;
    (void)snprintf(fresh, sizeof fresh, "%.*s", folder, path);
    if (!is_written || raft_directory_sync(fresh) != RAFT_OK) {
        raft_errors_say(server->errors, RAFT_LINE_ERROR,
                        "cannot write %s: %s; after a restart the node does not know what is wrong "
                        "with its data",
                        path, strerror(reason));
    }
}

void raft_server_loss_forget(const struct raft_server *server, const char *name)
{
    char path[PATH_MAX];
    if (find_file(server, name, path) >= 0) {
        (void)unlink(path); /* It may not be there. */
    }
}
