/* SPDX-License-Identifier: MIT
 *
 * What the two sides of the log share: log_thread.c writes and reads, log_outcomes.c gives the
 * outcomes to the node on the loop's thread.
 */
#ifndef RAFT_SERVER_LOG_STATE_H
#define RAFT_SERVER_LOG_STATE_H

#include <pthread.h>

#include "gate/operation.h"
#include "server/images.h"
#include "server/internal.h"

struct raft_server_log_thread {
    struct raft_operation_writer port; /* first */
    struct raft_log *log;              /* used by the thread only, once it runs */
    struct raft_server_log_sink sink;
    pthread_t thread;
    pthread_mutex_t mutex; /* guards the fields from requested to is_stopping */
    pthread_cond_t wanted;
    struct raft_operations requested;
    struct raft_operations finished;
    uint64_t open;        /* operations that were requested and have not finished */
    uint64_t preparing;   /* of these, snapshots whose images are being stored */
    bool is_used;         /* the loop's thread writes to the log */
    bool waits_for_space; /* the disk is full, and it tries again */
    bool is_slow;         /* its last write took more than SLOW_NS */
    struct raft_server_images *images;
    raft_index installed; /* newest snapshot of a leader */
    uint64_t check_ms;    /* the thread's: when it checks the data folder, as raft_clock_ms() .. */
    struct timespec check_at; /* .. and for a wait */
    int finished_fd;
    bool is_signalled; /* finished_fd is readable, or will be at once */
    bool is_running;
    bool is_stopping;
    bool is_gathering;               /* the loop's: requests wait for the end of the turn */
    struct raft_operations gathered; /* the loop's */
    uint32_t writes_left;            /* the loop's: for the thread, because the disk was slow */
    uint32_t pause;                  /* the loop's: writes_left after the next slow write */
    struct raft_operations written;  /* the loop's: by itself, and not yet given to the node */
};

/* Makes the descriptor readable after it has released the lock, for which the loop would wait. */
void raft_server_log_unlock_and_wake(struct raft_server_log_thread *thread);

#endif
