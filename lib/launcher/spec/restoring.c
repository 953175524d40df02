/* SPDX-License-Identifier: MIT */
/* Finds and locks the directory of a restore. */
#include "spec/restoring.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

#include "base/file.h"
#include "base/text.h"

static int open_directory(const struct raft_paths *paths, const char *name)
{
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s/%s", paths->data, name);
    return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

enum raft_restoring_state raft_restoring_state(const struct raft_paths *paths)
{
    /* They are in the order of the renames, so a directory that moves meanwhile is still found. */
    static const struct {
        const char *name;
        enum raft_restoring_state if_unlocked;
    } steps[] = {{RAFT_RESTORE_STAGED, RAFT_RESTORE_NONE},
                 {RAFT_RESTORE_COMMITTED, RAFT_RESTORE_INTERRUPTED},
                 {RAFT_RESTORE_DONE, RAFT_RESTORE_UNSTARTED}};

    enum raft_restoring_state state = RAFT_RESTORE_NONE;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0] && state == RAFT_RESTORE_NONE; i++) {
        int fd = open_directory(paths, steps[i].name);
        if (fd < 0) {
            continue;
        }

        bool is_locked = flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
        state = is_locked ? RAFT_RESTORE_RUNNING : steps[i].if_unlocked;
        raft_file_close(&fd);
    }
    return state;
}

int raft_restoring_lock(const struct raft_paths *paths, const char *name)
{
    int fd = open_directory(paths, name);
    if (fd >= 0 && flock(fd, LOCK_EX) != 0) {
        raft_file_close(&fd);
    }
    return fd;
}
