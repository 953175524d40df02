/* SPDX-License-Identifier: MIT
 *
 * Facts about processes from /proc, and signals through pidfds. A process is identified by its pid
 * and its start time, because the kernel reuses pids. A pid is an int64_t here, so that a pid_t and
 * the uint32_t of a stored record both fit.
 */
#ifndef RAFT_PROCESS_H
#define RAFT_PROCESS_H

#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Reads the state (R, S, T, Z ..) and the start time in clock ticks. False: no such process. */
[[nodiscard]] bool raft_process_read_state(int64_t pid, char *state, uint64_t *start_ticks);

/* Returns the state of a running process; 0 if it has ended, is a zombie, or the pid was reused. */
char raft_process_state(int64_t pid, uint64_t start_ticks);

/* Returns whether a process has used at least 100 ms of processor time since the last call.
 * *used_ms keeps the total between calls; set it to 0 at first. */
bool raft_process_works(int64_t pid, uint64_t *used_ms);

/* Reads the id of the present boot, which start times count from; "" if the kernel has none. The
 * rest of the buffer is filled with NUL bytes. */
void raft_process_read_boot(char *id, size_t bytes);

/* Returns the parent of a process; 0 = there is no such process. */
pid_t raft_process_parent(pid_t pid);

/* Reads the command line: words that each end with a NUL byte, then an empty one. */
[[nodiscard]] bool raft_process_words(int64_t pid, char *words, size_t bytes);

/* Opens a pidfd for a process that was not reaped; -1: errno says why. */
int raft_process_open(pid_t pid);

/* Opens a pidfd; -1 if the process has ended, is a zombie, or the pid was reused. */
int raft_process_find(int64_t pid, uint64_t start_ticks);

/* Sends a signal through a pidfd; false if the process has ended. */
bool raft_process_signal(int pidfd, int signal);

/* Sends a signal to all descendants of `pid` except its direct children. SIGTERM also goes to the
 * direct children, because it has a meaning for a keeper (process/keeper.h). */
void raft_process_signal_below(pid_t pid, int signal);

/* Calls `visit` once for each descendant of `pid`, also for those that start meanwhile. */
void raft_process_visit_below(pid_t pid, void (*visit)(pid_t descendant, const void *context),
                              const void *context);

enum { RAFT_PROCESS_WAITS = 256 };

struct raft_process_times {
    uint64_t ran_ns; /* the sum over all threads */
    /* The time spent waiting for a processor, by thread id modulo RAFT_PROCESS_WAITS. Threads wait
     * concurrently, so a sum would be meaningless. */
    uint32_t waited_ms[RAFT_PROCESS_WAITS];
};

/* Returns the times of the current threads of a process and its descendants. They are 0 if the
 * kernel does not report them. */
struct raft_process_times raft_process_read_times(pid_t pid);

struct raft_process_usage {
    uint64_t uptime_ms;
    uint64_t cpu_us;       /* user and system time, including that of reaped children */
    uint64_t memory_bytes; /* resident set size */
};

/* Returns false if there is no such process. */
[[nodiscard]] bool raft_process_read_usage(pid_t pid, struct raft_process_usage *usage);

/* Closes the descriptors from first to last that are open; INT_MAX: all from first on. A child may
 * call it before it runs its program. */
void raft_process_close(int first, int last);

/* Blocks the signals of a list that ends with 0, and returns a non-blocking signalfd for them; -1:
 * errno says why. former gets the previous mask; it may be nullptr. */
int raft_process_catch(const int *signals, sigset_t *former);

/* Reads the path of this program. False: /proc is not mounted. */
[[nodiscard]] bool raft_process_program(char *path, size_t bytes);

#endif
