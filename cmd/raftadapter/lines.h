/* SPDX-License-Identifier: MIT
 *
 * The stdin and stdout of the program, line by line. Its stderr goes to the log of the node.
 *
 * The next line is written when the program has read the one before: programs that mix select()
 * with buffered reading would see the second line only with the third. A timer checks every
 * 0.2 ms whether the pipe is empty, because the kernel has no event for that.
 */
#ifndef RAFTADAPTER_LINES_H
#define RAFTADAPTER_LINES_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "base/span.h"
#include "process/process.h"

enum { LINES_WAITING_MAX = 16 << 20 }; /* bytes that the program has not read yet */
enum { LINES_TAIL_BYTES = 1 << 16 };

struct lines {
    struct raft_program *program;
    int input;  /* the program's stdin */
    int output; /* and its stdout */
    int errors;
    int timer;
    int ready;     /* readable when there is output, the timer is due, or the program has ended */
    char *waiting; /* complete lines for its stdin */
    size_t waiting_bytes;
    size_t waiting_from; /* where the next one begins */
    size_t line_left;    /* bytes of the present line that are not written yet */
    char *read;          /* of its stdout; the last line may be incomplete */
    size_t read_bytes;
    size_t read_from;
    uint64_t id; /* of the next message; 0 = messages get none */
    bool is_cut; /* the rest of a line that is too long is skipped */
    enum { LINES_TEXT, LINES_ESCAPE, LINES_SEQUENCE } escape; /* state of the colour filter */
    bool is_all_log; /* this and the next: see lines_options */
    void (*logged)(struct raft_span text);
    size_t tail_bytes;
    char tail[3 * LINES_TAIL_BYTES]; /* the end of its stderr, with a NUL byte */
};

struct lines_options {
    const char *command; /* as in a cluster file */
    const char *folder;
    struct raft_program_time time;
    struct raft_program_time (*read_time)(void); /* this and the next four: process/process.h */
    uint64_t date;
    int end_file;
    void (*write_end)(int file);
    struct raft_disk_tracer *disk;
    bool has_clock;
    bool is_all_log;                       /* its stdout and stderr are one pseudo-terminal */
    void (*logged)(struct raft_span text); /* gets each piece of its stderr; may be nullptr */
};

enum raft_error lines_start(struct lines *lines, const struct lines_options *options, char *message,
                            size_t message_bytes);

/* Queues a message, without its newline. Returns false if too much waits already. */
[[nodiscard]] bool lines_write(struct lines *lines, struct raft_span line);

/* Writes the next line if the program has read the last one. Returns whether all are read. */
[[nodiscard]] bool lines_flush(struct lines *lines);

/* Reads a piece of stdout and of stderr. Returns false if stdout has nothing more now. */
[[nodiscard]] bool lines_fill(struct lines *lines);

/* Writes a line of stdout that is no message to the log. */
void lines_log(struct raft_span line);

/* Returns the next complete line, which is valid until the next call; false: there is none. */
[[nodiscard]] bool lines_read(struct lines *lines, struct raft_span *line);

/* Waits until the program has written something, or has ended. */
bool lines_wait(struct lines *lines, int ms);
/* Adds a descriptor to an epoll set, for reading. */
void lines_watch(int set, int fd);

/* Asks the program to end, and waits for that. The supervisor limits the time: it kills us. */
void lines_stop(struct lines *lines, uint64_t shown);

/* Kills the program. Call it also after lines_start() has failed. */
void lines_end(struct lines *lines);

/* These two handle SIGTERM while a node starts, so that the program ends before the node. The first
 * blocks the signal. If it has come, the second kills the program and this process. */
void lines_block_sigterm(void);
void lines_check_sigterm(struct lines *lines);

#endif
