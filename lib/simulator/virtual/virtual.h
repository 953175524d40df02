/* SPDX-License-Identifier: MIT
 *
 * Runs a user's unmodified program in virtual time, so that a seed repeats a run exactly.
 *
 * The program runs inside cmd/raftshim, which answers its system calls. It works only during a
 * "turn", a call of raft_virtual_run(). A "template" is a started program that waits for its first
 * input. A "life" lasts from a start of a node to its end; it is a fork of a template, in the
 * node's own folder.
 *
 * Call raft_virtual_prepare() once, and raft_virtual_open() in each worker process. A run begins
 * with raft_virtual_reset(); then the caller starts, runs, reads and kills nodes.
 *
 * A "server" is a program that has sockets in place of stdin and stdout. It exchanges frames
 * (frame.h), and each of its nodes has a command of its own.
 *
 * An "access" is a sync, a synchronous write or an asynchronous write on a disk that the caller
 * has made slow. A life numbers its accesses from 1, and each takes effect when the caller ends it.
 *
 * Times are in ns on the node's own clock, which the caller keeps: to let a clock jump, pass a
 * later time. The module knows lines and frames, not messages. No function hangs. Processes and
 * folders end with the thread that made them, also after kill -9. Linux on x86-64 or arm64.
 */
#ifndef RAFT_VIRTUAL_VIRTUAL_H
#define RAFT_VIRTUAL_VIRTUAL_H

#include <stdint.h>

#include "base/span.h"
#include "disk/change.h"
#include "virtual/frame.h"

#define RAFT_VIRTUAL_NEVER UINT64_MAX
/* The name under which a node sees its folder, which is its working folder: the data_dir for init.
 * The real name differs between workers. */
#define RAFT_VIRTUAL_FOLDER "/raftctl-node"
#define RAFT_VIRTUAL_DENIAL                                                                        \
    "the program has tried to use %s, which is not available in virtual time; then "
#define RAFT_VIRTUAL_NEEDS_MORE                                                                    \
    "the program needs files in /proc or /sys, or more processors than it sees in virtual time"
enum { RAFT_VIRTUAL_NODES = 64, RAFT_VIRTUAL_TEXT = 1024 };

enum raft_virtual_cause : uint32_t {
    RAFT_VIRTUAL_ALIVE,
    /* The program has ended by itself. */
    RAFT_VIRTUAL_EXITED,   /* number: its exit code */
    RAFT_VIRTUAL_SIGNALED, /* number: the signal */
    /* The run has used up its calls or its output. This repeats with the seed. */
    RAFT_VIRTUAL_OVERWORKED,
    /* Refusals: it cannot run in virtual time, which says nothing about its Raft. */
    RAFT_VIRTUAL_MACHINE,  /* the kernel or the processor cannot do it */
    RAFT_VIRTUAL_SPINS,    /* it computes for seconds without a system call */
    RAFT_VIRTUAL_BLOCKS,   /* it waits for something outside of the simulation */
    RAFT_VIRTUAL_CHILDREN, /* it starts another process */
    RAFT_VIRTUAL_SOCKETS,  /* it uses the network; a server: in a way that is not emulated */
    RAFT_VIRTUAL_CPU_TIME, /* a server: it measures time by the processor time that it has used */
    RAFT_VIRTUAL_SIGNALS,  /* it uses signals */
    RAFT_VIRTUAL_FILES,    /* it writes outside of its folder */
    RAFT_VIRTUAL_LINK,     /* it does so through a link into the user's project */
    RAFT_VIRTUAL_LIMIT,    /* it has too many threads or files */
    RAFT_VIRTUAL_DENIED,   /* it has ended after a file was hidden or a call was refused */
    /* Errors. */
    RAFT_VIRTUAL_NO_PROGRAM, /* the command is not found or does not start */
    RAFT_VIRTUAL_SYSTEM      /* no raftshim, or no memory, processes or space */
};

/* Why a life has ended or could not begin. */
struct raft_virtual_end {
    enum raft_virtual_cause cause;
    int number;
    /* A sentence without a full stop, such as "the program starts another process". The caller adds
     * the node and the way out. If the program ends before it reads input, the end of its stderr
     * follows on further lines. */
    char text[RAFT_VIRTUAL_TEXT];
};

/* A file that a server finds in its folder. Each start writes it if it is missing. */
struct raft_virtual_file {
    const char *name; /* relative; its folders are made */
    const char *text;
};

/* How one node of a server starts, in a cluster of one size. All of it is copied. */
struct raft_virtual_command {
    char *const *argv;        /* final: the node's folder is RAFT_VIRTUAL_FOLDER */
    char *const *environment; /* nullptr: that of this process */
    const struct raft_virtual_file *files;
    size_t files_count;
};

/* Gets the paths in a node's folder that the node looks for in vain, or tries to write. They are
 * relative to the folder. The owner may set `note` to nullptr at any time. */
struct raft_virtual_watcher {
    void (*note)(void *context, const char *path, bool is_write);
    void *context;
};

struct raft_project_links;

struct raft_virtual_options {
    /* Not nullptr: the program is a server, and this is its command 0, in place of the `argv` and
     * `environment` below. */
    const struct raft_virtual_command *server;
    const char *shim;         /* the path of raftshim; nullptr: beside this program */
    char *const *argv;        /* words that name files of the current folder become absolute */
    char *const *environment; /* nullptr: that of this process */
    const char *folder;       /* the working folder of all nodes; nullptr: each has its own */
    const struct raft_project_links *links;     /* for each node's folder; copied; may be nullptr */
    const struct raft_virtual_watcher *watcher; /* must outlive the program; may be nullptr */
    uint64_t calls_max; /* system calls of all nodes in one run; 0: 3 million */
    uint32_t spin_ms;   /* processor time without a system call; 0: 5 s */
};

struct raft_virtual_program; /* the real command; forks of this process may use it */
struct raft_virtual;         /* templates, lives and folders of one cluster, for one process */

/* Tests the machine and finds the real program. A script, a version manager, `go run` or npm is
 * run once in real time for this. nullptr: *end says why. */
struct raft_virtual_program *raft_virtual_prepare(const struct raft_virtual_options *options,
                                                  struct raft_virtual_end *end);
/* Adds a command to a server, and sets *number for raft_virtual_life. If command 0 is a wrapper,
 * this one is run once in real time too, up to its first use of the network; so add commands before
 * forking workers. Clusters that are open can use it. False: *end says why. */
[[nodiscard]] bool raft_virtual_add_command(struct raft_virtual_program *program,
                                            const struct raft_virtual_command *command,
                                            uint32_t *number, struct raft_virtual_end *end);
void raft_virtual_release(struct raft_virtual_program **program);
/* Clusters that are opened later see more processors, and the real /proc and /sys. Their runs may
 * not repeat. */
void raft_virtual_lift_limits(struct raft_virtual_program *program, bool is_lifted);

/* A server's start script runs again in real time for each restart, which is slow. If skipping is
 * allowed, restarts repeat the first command instead, unless the script was already seen to do
 * something else. A failure of such a run proves nothing. These functions accept nullptr. */
bool raft_virtual_has_script(const struct raft_virtual_program *program);
void raft_virtual_allow_skipping(struct raft_virtual_program *program, bool is_allowed);
bool raft_virtual_skips_script(const struct raft_virtual_program *program);
/* Returns the outside directory that the script enters, if the server stores its files in the
 * node's folder instead; else nullptr. The script would look for these files in vain. */
const char *raft_virtual_avoided_folder(const struct raft_virtual_program *program);

/* The program must outlive the cluster. nullptr: *end says why. */
struct raft_virtual *raft_virtual_open(const struct raft_virtual_program *program,
                                       struct raft_virtual_end *end);
void raft_virtual_close(struct raft_virtual **cluster);

/* Begins a run: kills all nodes, empties their folders, and counts the work from 0. */
void raft_virtual_reset(struct raft_virtual *cluster);

struct raft_virtual_life {
    uint64_t seed;        /* decides its random numbers and the order of its threads */
    uint64_t now;         /* its clock at the start; the date is a fixed day plus this clock */
    uint32_t switch_odds; /* threads also change at 1 of so many system calls; 0: when one waits */
    uint32_t command;     /* of a server */
    /* The size of a TCP socket's send buffer and of its receive buffer, unless the program sets
     * them. 0: as on Linux's loopback, where they hold 2.5 MB together. */
    uint32_t buffer_bytes;
    /* The node's own IPv4 address, as in a frame. Its sockets for all interfaces send from there
     * and are reached there, as in a container. 0: all nodes share 127.0.0.1. */
    uint32_t host;
};

/* Begins a life of a node (below RAFT_VIRTUAL_NODES) that is down. It is due at once. False:
 * raft_virtual_end() says why. */
[[nodiscard]] bool raft_virtual_start(struct raft_virtual *cluster, uint32_t node,
                                      const struct raft_virtual_life *life);

struct raft_virtual_turn {
    uint64_t now;     /* its clock goes forward to this time, never back */
    uint64_t horizon; /* until its first line, it may go on through its timers up to this time */
    struct raft_span line; /* for stdin, without the line end; no bytes: no input */
    /* After a line of stdout (of a server: after a frame) it stops before its next change of a
     * file, so that a kill can come between the two. */
    bool stops_at_line;
    uint32_t stops_before;   /* It also stops before these calls: bits of enum raft_file_call. */
    bool is_disk_slow;       /* In this turn, a call that needs the disk begins an access. */
    uint64_t accesses_ended; /* So many accesses of this life are over. */
};

/* Keeps a frame and its data for the next turn of a server, which is then due at once. Does nothing
 * if the node is down. */
void raft_virtual_give(struct raft_virtual *cluster, uint32_t node, const struct raft_frame *frame,
                       const void *data);

/* Finds the node for the address `to` of an OPEN or a DATAGRAM: the sender if it has opened that
 * port in this run, else the last node that has. It may have closed the port since, or be down.
 * The sender may be RAFT_VIRTUAL_NODES, for a client. False: no node has opened it. */
bool raft_virtual_route(const struct raft_virtual *cluster, uint32_t sender,
                        const struct raft_frame *frame, uint32_t *node);

/* Lets the node work until all its threads wait. System calls take 1 us each, and a busy node is
 * stopped 1 ms after the horizon. False: the life has ended, and raft_virtual_end() says why. Its
 * last output can be read in both cases. */
bool raft_virtual_run(struct raft_virtual *cluster, uint32_t node,
                      const struct raft_virtual_turn *turn);

struct raft_virtual_output {
    bool is_stderr;
    uint64_t time;         /* of the write that ended the line */
    struct raft_span line; /* without the line end; a NUL follows. Valid until the next read. */
    /* Not nullptr: `line` is the data of this frame, without a NUL. The frame is well formed, and
     * an OPEN has a new id. The caller must check that any other fits a connection of this node. */
    const struct raft_frame *frame;
};

/* Takes the next line or frame of the node's last turn. False: no more. The next turn drops what is
 * unread. For a server, stdout counts as stderr. */
[[nodiscard]] bool raft_virtual_read(struct raft_virtual *cluster, uint32_t node,
                                     struct raft_virtual_output *output);

/* Returns when the node needs its next turn without input; RAFT_VIRTUAL_NEVER if it is down. */
uint64_t raft_virtual_due(const struct raft_virtual *cluster, uint32_t node);

/* Returns whether its last turn ended before all its threads waited. It is then due at once. */
bool raft_virtual_is_stopped(const struct raft_virtual *cluster, uint32_t node);

/* Returns how many accesses the node's life has begun; 0 if it is down. */
uint64_t raft_virtual_accesses(const struct raft_virtual *cluster, uint32_t node);

/* Makes one call of the node fail with EIO, after `skip` others of its kind. The call is
 * RAFT_FILE_WRITE or RAFT_FILE_SYNC, and has no effect. A plan outlasts restarts, and replaces the
 * former one; RAFT_FILE_NO_CALL cancels it.
 *
 * A program may exit at the error, and read its unsynced data at its next start. To avoid demanding
 * that it syncs what it reads, all that is left in its folder at that start counts as synced. */
void raft_virtual_plan_error(struct raft_virtual *cluster, uint32_t node, enum raft_file_call call,
                             uint64_t skip);
/* Returns the call that has failed in the node's last turn; nullptr = none. */
const struct raft_disk_change *raft_virtual_error(const struct raft_virtual *cluster,
                                                  uint32_t node);

/* Returns whether the node has written to a file since the last call. */
bool raft_virtual_take_written(struct raft_virtual *cluster, uint32_t node);

/* Returns whether a stdio node has left a part of its input unread in its last turn. */
bool raft_virtual_has_unread_input(const struct raft_virtual *cluster, uint32_t node);

/* Returns between which changes of its files a node has stopped. One that is down has no calls. */
struct raft_disk_moment raft_virtual_moment(const struct raft_virtual *cluster, uint32_t node);

/* Returns why the node's last life ended; the cause is ALIVE while it lives and after a kill. */
const struct raft_virtual_end *raft_virtual_end(const struct raft_virtual *cluster, uint32_t node);

/* Returns the last file or system call that virtual time refused to a node; "" if it refused
 * nothing. If the node then crashes or hangs, the refusal may be the cause. */
const char *raft_virtual_denied(const struct raft_virtual *cluster);

/* Like kill -9: all that it has written stays in its folder. Does nothing if the node is down.
 * When a server ends, in this or any other way, its sockets are closed as by a kernel, and
 * raft_virtual_read() returns the frames for that, in place of what was unread. After a power cut
 * the caller ignores them. */
void raft_virtual_kill(struct raft_virtual *cluster, uint32_t node);

/* Ends a node that is up, after its runtime (Go, Java or Python) has printed the stacks of its
 * threads. raft_virtual_read() returns them as stderr. A program that spins ends in the same way.
 */
void raft_virtual_quit(struct raft_virtual *cluster, uint32_t node);

/* Takes from the folder of a node that is down what it has not synced (disk/cut.h). A node that
 * has used asynchronous I/O keeps everything unless a disk of this run has been slow or has
 * failed, because other stories rely on that. */
struct raft_disk_loss;
struct raft_random;
void raft_virtual_cut(struct raft_virtual *cluster, uint32_t node, struct raft_random *torn,
                      struct raft_disk_loss *loss);

/* Returns whether a node has synced a file in this run. */
bool raft_virtual_has_synced(const struct raft_virtual *cluster);

/* Returns whether the folder of any node has a file that it has stored. Empty files do not count,
 * nor do those that are still as its recipe or its start script has made them. */
bool raft_virtual_has_file(const struct raft_virtual *cluster);

/* Empties the folder of a node that is down. */
void raft_virtual_wipe(struct raft_virtual *cluster, uint32_t node);

#endif
