/* SPDX-License-Identifier: MIT
 *
 * Temporary folders that are removed also after kill -9: each has a "remover", a shell that waits
 * for the end of this process.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/random.h"
#include "base/remove.h"
#include "virtual/parts.h"

/* Starts a shell that removes the folder when all holders of the pipe `guard` have closed it. It
 * has its own session, so that ^C and a kill of our process group do not reach it. */
static int start_remover(struct raft_virtual_folder *folder)
{
    char *argv[] = {"sh", "-c",
                    "trap '' HUP INT TERM; read -r line; chmod -R u+rwx \"$0\"; rm -rf \"$0\"",
                    folder->path, nullptr};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return errno;
    }

    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, ends[0], STDIN_FILENO);
    posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
    posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
    posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);

    int error = posix_spawn(&folder->remover, "/bin/sh", &actions, &attributes, argv,
                            (char *[]){"PATH=/usr/bin:/bin", nullptr});
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);

    close(ends[0]);
    folder->guard = ends[1];
    if (error != 0) {
        close(ends[1]);
    }
    return error;
}

bool raft_virtual_make_folder(struct raft_virtual_folder *folder, bool in_memory,
                              struct raft_virtual_end *end)
{
    const char *parent = getenv("TMPDIR");
    if (in_memory && access("/dev/shm", W_OK) == 0) {
        parent = "/dev/shm";
    } else if (parent == nullptr || parent[0] != '/' || strlen(parent) > sizeof folder->path / 2) {
        parent = "/tmp";
    }

    *folder = (struct raft_virtual_folder){.owner = getpid()};
    (void)snprintf(folder->path, sizeof folder->path, "%s/raftctl-sim-%016" PRIx64, parent,
                   raft_random_system());

    int error = start_remover(folder); /* before mkdir(), so that no folder can remain */
    if (error == 0 && mkdir(folder->path, 0700) != 0) {
        error = errno;
    }

    return error == 0 ||
           raft_virtual_fail(end, RAFT_VIRTUAL_SYSTEM, "cannot create a directory in %s: %s",
                             parent, strerror(error));
}

void raft_virtual_empty_folder(const char *path)
{
    (void)raft_remove_contents(path); /* It deletes as much as it can. */
}

void raft_virtual_remove_folder(struct raft_virtual_folder *folder)
{
    if (folder->remover == 0) {
        return;
    }

    /* Forks may keep the pipe open, so the owner removes the folder itself and ends the remover. */
    if (folder->owner == getpid()) {
        raft_virtual_empty_folder(folder->path);

        /* If the folder is still there, the remover stays: it also restores missing permissions. */
        if (rmdir(folder->path) == 0 || errno == ENOENT) {
            kill(folder->remover, SIGKILL);
            while (waitpid(folder->remover, nullptr, 0) < 0 && errno == EINTR) {
            }
        }
    }

    close(folder->guard);
    folder->remover = 0;
}
