/* SPDX-License-Identifier: MIT */
/* Takes and tests the locks of an inquiry. They belong to an open file description, and not to a
 * process, so that a program may embed several nodes. See fcntl(2). */
#include "log/inquiry.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

#include "base/file.h"

static const off_t gauge_bytes = (off_t)UINT32_MAX + 1;

static struct flock range_of(enum raft_gauge gauge, short type)
{
    return (struct flock){
        .l_type = type, .l_start = 1 + (off_t)gauge * gauge_bytes, .l_len = gauge_bytes};
}

int raft_inquiry_begin(const char *directory)
{
    char path[PATH_MAX + 16];
    (void)snprintf(path, sizeof path, "%s/owner.lock", directory);
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    struct flock question = {.l_type = F_RDLCK, .l_len = 1};
    if (fd >= 0 && fcntl(fd, F_OFD_SETLK, &question) != 0) {
        raft_file_close(&fd);
    }
    return fd;
}

bool raft_inquiry_read(int fd, enum raft_gauge gauge, uint32_t *value)
{
    const struct flock range = range_of(gauge, F_RDLCK);
    struct flock found = range;
    if (fcntl(fd, F_OFD_GETLK, &found) != 0 || found.l_type == F_UNLCK) {
        return false;
    }

    *value = (uint32_t)(found.l_start - range.l_start);
    return true;
}

bool raft_inquiry_is_open(int fd)
{
    struct flock found = {.l_type = F_WRLCK, .l_len = 1};
    return fcntl(fd, F_OFD_GETLK, &found) == 0 && found.l_type == F_RDLCK;
}

/* If a lock fails, the gauge is not shown, and the store does not count as current. */
void raft_inquiry_show(int fd, enum raft_gauge gauge, uint32_t value)
{
    struct flock range = range_of(gauge, F_UNLCK);
    struct flock byte = {.l_type = F_WRLCK, .l_start = range.l_start + value, .l_len = 1};
    (void)fcntl(fd, F_OFD_SETLK, &range);
    (void)fcntl(fd, F_OFD_SETLK, &byte);
}

void raft_inquiry_hide_all(int fd)
{
    struct flock all = {.l_type = F_UNLCK};
    (void)fcntl(fd, F_OFD_SETLK, &all); /* Releasing whole locks cannot fail. */
}
