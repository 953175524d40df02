/* SPDX-License-Identifier: MIT */
/* Finds the backups of unverified snapshots (unverified.h). */
#include "log/unverified.h"

#include <string.h>
#include <sys/param.h>

#include "base/file.h"
#include "base/text.h"

static const char prefix[] = "unverified-";
static const char suffix[] = ".backup";

/* Returns 0 for the name of any other file. */
static raft_index parse_name(const char *name)
{
    if (!raft_text_starts_with(name, prefix)) {
        return 0;
    }

    const char *rest = name + strlen(prefix);
    uint64_t index = 0;
    return raft_text_digits(&rest, &index) && strcmp(rest, suffix) == 0 ? index : 0;
}

void raft_unverified_find(const char *directory, raft_index end, struct raft_unverified *found)
{
    DIR *names = opendir(directory);
    for (const char *name; (name = raft_file_next(&names)) != NULL;) {
        raft_index index = parse_name(name);
        if (index == 0 || index >= end) {
            continue;
        }

        found->newest = MAX(found->newest, index);
        if (found->oldest == 0 || index < found->oldest) {
            found->oldest = index;
            raft_text_format(found->path, sizeof found->path, "%s/%s", directory, name);
        }
    }
}

void raft_unverified_retention(const char *directory, struct raft_retention *retention)
{
    raft_text_format(retention->list, sizeof retention->list, "%s/saved_states", directory);
    raft_text_format(retention->prefix, sizeof retention->prefix, "%s/%s", directory, prefix);
    retention->suffix = suffix;
}
