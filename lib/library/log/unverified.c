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

static bool is_more_needed(raft_index index, uint64_t lost_bytes,
                           const struct raft_unverified *found)
{
    if (found->needed == 0) {
        return true;
    }
    return lost_bytes != found->lost_bytes ? lost_bytes > found->lost_bytes : index < found->needed;
}

void raft_unverified_find(const char *directory, raft_index end, struct raft_unverified *found)
{
    struct raft_retention retention;
    raft_unverified_retention(directory, &retention);

    DIR *names = opendir(directory);
    for (const char *name; (name = raft_file_next(&names)) != nullptr;) {
        raft_index index = parse_name(name);
        if (index == 0 || index >= end) {
            continue;
        }

        found->newest = MAX(found->newest, index);
        uint64_t lost_bytes = raft_retention_find_loss(&retention, index, index + 1);
        if (is_more_needed(index, lost_bytes, found)) {
            found->needed = index;
            found->lost_bytes = lost_bytes;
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
