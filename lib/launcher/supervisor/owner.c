/* SPDX-License-Identifier: MIT */
/* Finds the owner of a run, and remembers that it has exited. */
#include "supervisor/owner.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/file.h"
#include "base/process.h"
#include "base/text.h"

bool raft_owner_find(uint32_t pid, struct raft_owner *owner)
{
    char state;
    uint64_t start_ticks;
    if (!raft_process_read_state(pid, &state, &start_ticks)) {
        return false;
    }

    /* /proc also shows zombies and threads, which cannot be watched. */
    int pidfd = raft_process_find(pid, start_ticks);
    if (pidfd < 0) {
        return false;
    }

    raft_file_close(&pidfd);
    *owner = (struct raft_owner){pid, start_ticks};
    return true;
}

static const char *find_exit_file(const struct raft_paths *paths, char path[PATH_MAX])
{
    raft_text_format(path, PATH_MAX, "%s/" RAFT_OWNER_EXIT_FILE, paths->data);
    return path;
}

void raft_owner_note_exit(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    int fd = open(find_exit_file(paths, path), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    raft_file_close(&fd);
}

void raft_owner_forget_exit(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    (void)unlink(find_exit_file(paths, path)); /* It usually does not exist. */
}

bool raft_owner_has_exited(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    return access(find_exit_file(paths, path), F_OK) == 0;
}
