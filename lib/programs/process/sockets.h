/* SPDX-License-Identifier: MIT
 *
 * Stops a user's program at the system calls that give a socket an address, so that this process
 * can make the call for it. read() and write() are never stopped.
 *
 * It uses a seccomp filter that notifies us (seccomp_unotify(2)), and needs Linux 5.6. It does not
 * depend on the control of the program's clock. It is no sandbox: a program can evade it.
 */
#ifndef RAFT_PROGRAM_SOCKETS_H
#define RAFT_PROGRAM_SOCKETS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* A system call in which a thread of the program is stopped. */
struct raft_sockets_call {
    uint64_t id;
    pid_t thread;
    long number; /* bind, listen, connect, sendto, sendmsg, sendmmsg; -1 = any of 32-bit code */
    uint64_t arguments[6];
};

/* Calls start(context) on a new thread, and waits for it. The processes that it starts have the
 * filter. Returns a descriptor that is readable when one of their calls waits. Returns -1 if they
 * have no filter; `why` then says what forbids it, and what to do. */
int raft_sockets_watch(void (*start)(void *context), void *context, char *why, size_t why_bytes);

/* The same for a client: only connect and sendto are stopped. Without a filter it does not call
 * `start`. */
int raft_sockets_watch_client(void (*start)(void *context), void *context, char *why,
                              size_t why_bytes);

/* As raft_sockets_watch(), but execve is stopped too. `start` waits for an execve, so `serve` is
 * called until `start` returns, and must answer the calls. */
int raft_sockets_watch_script(void (*start)(void *context), void (*serve)(void *context, int calls),
                              void *context, char *why, size_t why_bytes);

/* As raft_sockets_watch(), for a program with a door (relay/door.h). It gets no MPTCP sockets, and
 * so uses TCP. Without has_relay, only socket, bind, listen and connect are stopped, and the filter
 * is set even if descriptors cannot be copied. Without a filter it does not call `start`. */
int raft_sockets_watch_guarded(void (*start)(void *context), void *context, bool has_relay,
                               char *why, size_t why_bytes);

/* Tries whether raft_sockets_watch() works here. */
bool raft_sockets_test(char *why, size_t why_bytes);

/* For the next two functions, `calls` may also be a line of switchboard.h. A line carries a struct
 * raft_sockets_call in one direction, and this in the other. */
struct raft_sockets_result {
    uint64_t id;
    int64_t value;
};

/* Takes a call without blocking. Returns false if none waits. */
bool raft_sockets_next(int calls, struct raft_sockets_call *call);

/* Ends a call with a result or -errno. With RAFT_SOCKETS_PASS the kernel makes the call. */
#define RAFT_SOCKETS_PASS INT64_MIN
void raft_sockets_answer(int calls, const struct raft_sockets_call *call, int64_t result);

/* Returns a copy of the socket in the call's first argument. The caller closes it. -1: see
 * errno. */
int raft_sockets_copy(const struct raft_sockets_call *call);

/* Adds a copy of `fd` to the process of a stopped call. Returns its number there; -1: see errno. */
int raft_sockets_give(int calls, const struct raft_sockets_call *call, int fd, bool closes_at_exec);
/* Tries whether that works here. Returns 0, or the obstacle: EBUSY = this process already has a
 * filter that notifies, ENOSYS = it cannot set one, ENOTSUP = Linux is older than 5.9, EAGAIN = it
 * cannot start a thread. */
int raft_sockets_try_giving(void);

/* Returns whether a process listens on a TCP port, or has a UDP port that is not connected. Returns
 * false without the permission to trace it. */
bool raft_sockets_has_port(pid_t pid);

/* Read and write the memory of the program. False: see errno. */
[[nodiscard]] bool raft_sockets_read(const struct raft_sockets_call *call, uint64_t from, void *to,
                                     size_t bytes);
[[nodiscard]] bool raft_sockets_write(const struct raft_sockets_call *call, uint64_t to,
                                      uint32_t value);

#endif
