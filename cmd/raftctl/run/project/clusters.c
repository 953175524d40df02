/* SPDX-License-Identifier: MIT */
/* Stores which cluster is current. */
#include "project/clusters.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"

void clusters_use(const struct call *call)
{
    char line[sizeof call->paths.name + 1];
    snprintf(line, sizeof line, "%s\n", call->paths.name);

    if (!raft_file_replace(call->paths.current, (struct raft_span){line, strlen(line)}, 0)) {
        fatal(call, exit_of_errno(errno), "cannot write %s: %s", call->paths.current,
              strerror(errno));
    }
}

bool clusters_leave_exercise(struct call *call, const char *name)
{
    char message[256];
    return !options_given(&call->options, "cluster") &&
           strncmp(call->paths.name, LAB_CLUSTER, strlen(LAB_CLUSTER)) == 0 &&
           raft_paths_for(name, &call->paths, message, sizeof message) == RAFT_OK;
}

void clusters_forget(const struct call *call)
{
    char text[RAFT_CLUSTER_NAME_MAX + 2];
    bool is_read = raft_file_read(call->paths.current, text, sizeof text) > 0;
    text[strcspn(text, "\n")] = 0;

    if (is_read && strcmp(text, call->paths.name) == 0) {
        (void)unlink(call->paths.current); /* A stale name does no harm. */
    }
}
