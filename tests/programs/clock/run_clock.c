/* SPDX-License-Identifier: MIT
 *
 *   run_clock FREEZES MS PROGRAM [ARGUMENT]..
 *
 * Runs a program whose clock stands still again and again: it runs for a random time up to MS, then
 * stands as long. FREEZES -1: until the program ends. The exit code is that of the program.
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "process/process.h"

#define MS UINT64_C(1000000)

static uint64_t read_real(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (uint64_t)now.tv_sec * 1000 * MS + (uint64_t)now.tv_nsec;
}

/* Goes on with another rate. */
static void change(struct raft_program_time *time, uint64_t rate)
{
    uint64_t now = read_real();
    time->shown += time->rate != 0 ? now - time->real : 0;
    time->real = now;
    time->rate = rate;
}

int main(int count, char **words)
{
    char message[256];
    struct raft_program *program;
    struct raft_program_time time = {.rate = UINT64_C(1) << 32};
    int code = 1;
    int signal = 0;
    if (count < 4) {
        fprintf(stderr, "usage: run_clock FREEZES MS PROGRAM [ARGUMENT]..\n");
        return 2;
    }
    long freezes = strtol(words[1], NULL, 10);
    long longest = strtol(words[2], NULL, 10);
    time.real = read_real();
    struct raft_program_options options = {.argv = words + 3,
                                           .environment = environ,
                                           .folder = ".",
                                           .input = 0,
                                           .output = 1,
                                           .errors = 2,
                                           .has_clock = true,
                                           .time = time};
    if (raft_program_start(&options, &program, message, sizeof message) != RAFT_OK) {
        fprintf(stderr, "run_clock: %s\n", message);
        return 2;
    }
    struct pollfd ended = {.fd = raft_program_fd(program), .events = POLLIN};
    srand48((long)getpid());
    for (long i = 0; 2 * freezes != i; i++) {
        if (poll(&ended, 1, (int)(lrand48() % longest) + 1) > 0) {
            break;
        }
        change(&time, i % 2 == 0 ? 0 : UINT64_C(1) << 32);
        raft_program_set_time(program, &time);
    }
    poll(&ended, 1, -1);
    raft_program_has_ended(program, &code, &signal);
    raft_program_end(&program);
    fprintf(stderr, "run_clock: its clock showed %.3f s\n",
            (double)(time.shown + (time.rate != 0 ? read_real() - time.real : 0)) / 1e9);
    return signal != 0 ? 128 + signal : code;
}
