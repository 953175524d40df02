/* SPDX-License-Identifier: MIT */
/* Fills the closed standard descriptors. open() returns the lowest free number. */
#include "base/standard_fds.h"

#include <fcntl.h>
#include <unistd.h>

void raft_standard_fds_open(void)
{
    int fd = open("/dev/null", O_RDWR);
    while (fd >= 0 && fd < STDERR_FILENO) {
        fd = open("/dev/null", O_RDWR);
    }

    if (fd > STDERR_FILENO) {
        (void)close(fd); /* Nothing was written. */
    }
}
