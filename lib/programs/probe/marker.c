/* SPDX-License-Identifier: MIT */
/* Finds and creates the marker of a finished `setup`. */
#include "probe/marker.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"

bool raft_probe_mark_setup(const char *folder, bool is_set_up)
{
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s/.raftctl-setup", folder);

    bool exists = access(path, F_OK) == 0;
    if (exists || !is_set_up) {
        return exists;
    }

    (void)mkdir(folder, 0700); /* It may exist. */
    return raft_file_replace(path, (struct raft_span){"", 0}, RAFT_FILE_DURABLE);
}
