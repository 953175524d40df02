/* SPDX-License-Identifier: MIT */
/* Sends a remark to stderr, or to the script that runs this command. */
#include "command/remark.h"

#include <stdlib.h>

#include "base/assert.h"
#include "supervisor/spawn.h"

void remark_print(const struct call *call, const char *label, const char *text)
{
    if (call->quiet) {
        return;
    }

    if (getenv("RAFTCTL_IN_RUN") == nullptr) {
        (void)complain(call, EXIT_DONE, "%s: %s", label, text);
        return;
    }

    /* `raftctl run` prints it with the line of the script. */
    char *line = nullptr;
    int bytes = asprintf(&line, "%s: %s", label, text);
    ASSERT(bytes > 0);
    raft_spawn_result_warn(line);
    free(line);
}
