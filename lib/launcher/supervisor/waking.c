/* SPDX-License-Identifier: MIT */
/* The kernel treats the end of a suspend as a jump of CLOCK_REALTIME, which cancels a timer with
 * TFD_TIMER_CANCEL_ON_SET. The timer stays armed for the next jump. */
#include "supervisor/waking.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include "base/file.h"
#include "shm/suspend.h"

int raft_waking_open(struct raft_shm *shm)
{
    const struct itimerspec never = {.it_value.tv_sec = (time_t)UINT32_MAX};
    int fd = timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    if (fd >= 0 &&
        timerfd_settime(fd, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, &never, nullptr) != 0) {
        raft_file_close(&fd);
    }

    raft_shm_watch_suspends(shm);
    return fd;
}

void raft_waking_poll(int fd, struct raft_shm *shm)
{
    uint64_t expirations;
    (void)!read(fd, &expirations, sizeof expirations); /* It fails with ECANCELED or EAGAIN. */
    (void)raft_shm_report_suspend(shm, RAFT_SHM_RING_SUPERVISOR);
}
