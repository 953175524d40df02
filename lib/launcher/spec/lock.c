/* SPDX-License-Identifier: MIT */
/* Locks a file, so that only one supervisor runs for a cluster. */
#include "spec/lock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "spec/paths.h"

/* Is the locked file still at its path? */
static bool is_linked(int fd)
{
    struct stat status;
    return fstat(fd, &status) == 0 && status.st_nlink > 0;
}

enum raft_error raft_lock_take(const char *path, int *fd, char *message, size_t message_bytes)
{
    for (;;) {
        *fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
        if (*fd < 0) {
            return raft_paths_fail("open", path, message, message_bytes);
        }

        if (flock(*fd, LOCK_EX | LOCK_NB) != 0) {
            int cause = errno;
            raft_file_close(fd);
            if (cause == EWOULDBLOCK) {
                snprintf(message, message_bytes, "%s is held by another supervisor", path);
                return RAFT_BUSY;
            }

            snprintf(message, message_bytes,
                     "cannot lock %s: %s (if it is on a network file system, set RAFTCTL_HOME to a "
                     "directory on a local disk)",
                     path, strerror(cause));
            return RAFT_IO;
        }

        if (is_linked(*fd)) {
            return RAFT_OK;
        }
        close(*fd); /* The last holder removed the file between open and flock. */
    }
}
