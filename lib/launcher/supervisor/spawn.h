/* SPDX-License-Identifier: MIT
 *
 * Starts the supervisor and the nodes. The programs of users are started by lib/programs/process.
 *
 * A new program has these descriptors only: /dev/null as stdin, its log file as stdout and stderr,
 * a pipe for its readiness line, and the sockets that it is given. Its signal mask and handlers are
 * reset, and it gets a session of its own, so that ^C in a terminal does not reach it. No
 * parent-death signal is set: nodes go on running when their supervisor is killed.
 */
#ifndef RAFT_SUPERVISOR_SPAWN_H
#define RAFT_SUPERVISOR_SPAWN_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/error.h"

/* The descriptor of the readiness pipe in the new program. */
enum { RAFT_SPAWN_READY_FD = 3, RAFT_SPAWN_SOCKETS_MAX = 128 };

struct raft_spawn {
    const char *program;
    char *const *argv;
    const char *log;    /* opened for appending */
    const int *sockets; /* it gets duplicates, as descriptors RAFT_SPAWN_READY_FD + 1 and so on */
    uint32_t sockets_count;
};

/* Reads the readiness line, without its end; "" if nothing comes for timeout_ms (-1 = no limit). */
void raft_spawn_read_ready(int fd, int timeout_ms, char *line, size_t bytes);

struct raft_process {
    pid_t pid;
    int pidfd;
    int ready; /* read one line: "ok" or "error text" */
    uint64_t start_ticks;
};

/* Starts a child. */
enum raft_error raft_spawn_child(const struct raft_spawn *spawn, struct raft_process *process,
                                 char *message, size_t message_bytes);

/* Starts a daemon, which is not our child. Only process->ready is set. */
enum raft_error raft_spawn_daemon(const struct raft_spawn *spawn, struct raft_process *process,
                                  char *message, size_t message_bytes);

struct raft_spawn_self {
    char *const *argv;
    int kept;            /* the child gets this descriptor as number 3; -1 = none */
    const int *input;    /* its stdin; nullptr = an empty one */
    const int *pid_file; /* it writes its pid_t to the start of this file before it runs */
    bool outlives_us;    /* false: it gets SIGINT when the calling thread ends, also by kill -9 */
};

/* Starts this program again as a child, with our environment and a process group of its own. Its
 * stdout and stderr are a pipe (process->ready, non-blocking). */
enum raft_error raft_spawn_self(const struct raft_spawn_self *self, struct raft_process *process,
                                char *message, size_t message_bytes);

/* The same with these descriptors as stdout and stderr. Returns the pid, or -1 with errno. */
pid_t raft_spawn_self_into(const struct raft_spawn_self *self, int output, int errors);

/* Forks a copy of this process, which is killed when the calling thread ends. Returns as fork()
 * does. *fd is an end of a pipe: the child writes, the parent reads. */
pid_t raft_spawn_worker(int *fd);

/* Starts a program with our stdin and stderr, and with `output` as its stdout. It is killed when
 * the calling thread ends. Returns its pid, or -1 with errno. */
pid_t raft_spawn_attached(const char *program, char *const *argv, int output);

/* What a command tells the raftctl that started it, beside its output and its exit code. */
struct raft_spawn_result {
    uint64_t seq; /* the last event number that the command has printed */
    bool has_seq;
    bool can_force;  /* it has refused something that --force would do */
    bool is_mistake; /* it has failed because of how its command line is written */
    /* Its first error, "kill: no node n9". Only raft_spawn_result_fail() sets it. */
    char error[200];
    struct raft_spawn_write {
        uint64_t index; /* of its entry; 0 = unknown, and so is the term */
        uint64_t term;
        uint32_t node; /* that has confirmed it; 0 = none has */
    } write;           /* of a client. Only raft_spawn_result_confirm() sets it. */
};

/* The parent opens a file and passes it as `kept`. A child that has this file writes its result to
 * it. Taking the result empties the file. */
int raft_spawn_result_open(void);
void raft_spawn_result_write(struct raft_spawn_result result);
void raft_spawn_result_fail(const char *verb, const char *text); /* verb may be nullptr */
void raft_spawn_result_confirm(struct raft_spawn_write write);
struct raft_spawn_result raft_spawn_result_take(int file);

/* The child adds a remark to that file. The parent reads them as lines, before the result. */
void raft_spawn_result_warn(const char *text);
void raft_spawn_result_warnings(int file, char *text, size_t bytes);

/* Call it at the start of main. The first process of a container is PID 1: the kernel drops signals
 * that it has no handler for, and it must reap orphans. In that case the program continues in a
 * child, and PID 1 forwards signals and reaps. Any other process returns at once. */
void raft_spawn_below_init(void);

/* Reaps a process: code (-1 = unknown) and signal (0 = none). False: it still runs. Of a process
 * that is not our child both are unknown. */
bool raft_spawn_reap(int pidfd, int *code, int *signal);

/* Kills a child, waits for its end and reaps it. */
void raft_spawn_kill(int pidfd);

#endif
