/* SPDX-License-Identifier: MIT */
/* Reads, writes and removes the files beside the error file. */
#include "server/side_files.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "node/wait.h"

bool raft_side_file_path(const struct raft_server_errors *errors, const char *name,
                         char path[PATH_MAX])
{
    const char *file = raft_errors_path(errors);
    const char *end = file != nullptr ? strrchr(file, '/') : nullptr;
    return end != nullptr &&
           snprintf(path, PATH_MAX, "%.*s/%s", (int)(end - file), file, name) < PATH_MAX;
}

uint64_t raft_side_file_read(const struct raft_server_errors *errors, const char *name)
{
    char path[PATH_MAX];
    char text[32];
    bool is_read =
        raft_side_file_path(errors, name, path) && raft_file_read(path, text, sizeof text) > 0;
    return is_read ? strtoull(text, nullptr, 10) : 0;
}

void raft_side_file_write(const struct raft_server_errors *errors, const char *name,
                          uint64_t number, const char *comment)
{
    char path[PATH_MAX];
    char text[32 + RAFT_NODE_WAIT_TEXT];
    (void)snprintf(text, sizeof text, "%" PRIu64 "\n%s", number, comment);

    if (raft_side_file_path(errors, name, path) &&
        !raft_file_replace(path, (struct raft_span){text, strlen(text)}, RAFT_FILE_DURABLE)) {
        raft_errors_say(
            errors, RAFT_LINE_ERROR,
            "cannot write %s: %s; after a restart, the node will not remember that its data is "
            "suspect",
            path, strerror(errno));
    }
}

void raft_side_file_remove(const struct raft_server_errors *errors, const char *name)
{
    char path[PATH_MAX];
    if (raft_side_file_path(errors, name, path)) {
        (void)unlink(path); /* It may not be there. */
    }
}
