/* SPDX-License-Identifier: MIT
 *
 * Records what a start script has set up whenever one of its processes calls execve().
 *
 * The server is recognized only when it opens a port. By then it may have read its stdin, changed
 * its directory, edited its arguments and written files, and it must do all that again in virtual
 * time.
 */
#ifndef RAFT_VIRTUAL_EXECS_H
#define RAFT_VIRTUAL_EXECS_H

#include "process/sockets.h"
#include "virtual/arguments.h"
#include "virtual/mirror.h"
#include "virtual/parts.h"

/* The last execve() of one process. */
struct raft_exec {
    struct raft_sockets_call call;
    pid_t pid;
    bool is_held; /* it waits for the writer of its stdin; the fields below are not yet set */
    uint32_t held_ms;
    uint64_t hash; /* of the command, its directory and its input, without temporary names */
    struct raft_arguments arguments;
    char working[PATH_MAX];
    struct raft_command_input input;
    uint32_t copy; /* the number of the copy of the node's folder; 0 = the folder is unchanged */
};

struct raft_execs {
    char scratch[PATH_MAX]; /* holds the node's folder, its copies and the temporary files */
    char node_folder[PATH_MAX];
    ino_t open_pipe;      /* a pipe whose writer is known to keep it open */
    ino_t own_pipe;       /* the stdin that the script was given */
    int error;            /* why a copy has failed; 0 = none has */
    uint64_t first_bytes; /* in the folder before the script ran */
    uint64_t folder_hash; /* at the newest copy */
    uint32_t copies;
    uint32_t server_copy; /* that of the server, once it is found */
    struct raft_exec *list;
    size_t count;
    size_t capacity;
};

/* Creates execs->scratch in `parent`, with a copy of the folder `source`. False: see errno. */
[[nodiscard]] bool raft_execs_init(struct raft_execs *execs, const char *parent,
                                   const char *source);
/* Frees the memory. execs->scratch stays. */
void raft_execs_finish(struct raft_execs *execs);

/* Takes a stopped execve(), which raft_execs_release() records and lets continue. */
void raft_execs_hold(struct raft_execs *execs, const struct raft_sockets_call *call);
/* `passed_ms` is how long the caller has waited since its last call. */
void raft_execs_release(struct raft_execs *execs, int calls, uint32_t passed_ms);

/* Returns the record of this thread's process, or nullptr. */
struct raft_exec *raft_execs_find(const struct raft_execs *execs, pid_t thread);
/* Writes the path of a copy, or "" for the number 0. */
void raft_execs_name_copy(const struct raft_execs *execs, uint32_t copy, char path[PATH_MAX]);

#endif
