/* SPDX-License-Identifier: MIT
 *
 * Preloaded into all programs of the everyday test: gives them a wall clock that jumps, and one of
 * them a disk that is slow or hangs. The file that EVERYDAY_MACHINE names says how;
 * tests/soak/everyday/ cluster.py changes it while they run.
 */
#include <fcntl.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

struct machine {
    volatile int64_t clock_s; /* added to the wall clock */
    volatile int64_t pid;     /* of the process with the slow disk */
    volatile int64_t sync_ms; /* how long each of its syncs takes */
};

static const struct machine *machine;

__attribute__((constructor)) static void map_machine(void)
{
    const char *path = getenv("EVERYDAY_MACHINE");
    int fd = path != nullptr ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    void *place =
        fd >= 0 ? mmap(nullptr, sizeof *machine, PROT_READ, MAP_SHARED, fd, 0) : MAP_FAILED;
    machine = place != MAP_FAILED ? place : nullptr;
    if (fd >= 0) {
        close(fd);
    }
}

int clock_gettime(clockid_t id, struct timespec *now)
{
    int result = (int)syscall(SYS_clock_gettime, id, now);
    bool is_wall = id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE;
    now->tv_sec += is_wall && machine != nullptr ? machine->clock_s : 0;
    return result;
}

static void wait_for_disk(void)
{
    for (int64_t ms = 0; machine != nullptr && machine->pid == getpid() && ms < machine->sync_ms;
         ms += 10) {
        (void)poll(nullptr, 0, 10);
    }
}

int fsync(int fd)
{
    wait_for_disk();
    return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    wait_for_disk();
    return (int)syscall(SYS_fdatasync, fd);
}
