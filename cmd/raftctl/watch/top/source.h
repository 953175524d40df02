/* SPDX-License-Identifier: MIT
 *
 * Where the dashboard gets its cluster from, and where its commands go.
 *
 * live.h is the source of a running cluster. To write another one:
 *
 * 1. Keep the state in a status table: raft_shm_private() makes one in this process. Write the
 *    records of the cluster, the nodes and the services, the clock, the faults and events, as a
 *    supervisor and its nodes do. Give each node that is up the pid and start time of this process,
 *    because the view asks the kernel whether a node runs.
 * 2. read: call top_source_read() with a reader from raft_archive_open(), correct model->view if
 *    necessary, set model->details, and call top_model_update() with the time of the cluster. If
 *    the state went back in time, call top_model_forget() first and begin with a new reader.
 * 3. run: accept command lines as a user types them after "raftctl", such as "step" or "kill n3",
 *    and report the start and the end of each by work(). keys.c lists the lines that keys send;
 *    some rows are for simulated clusters only. Refuse all others.
 * 4. Set struct raft_top_options.source and call raft_top_run().
 *
 * No function may wait. All are called by one thread.
 */
#ifndef RAFTCTL_TOP_SOURCE_H
#define RAFTCTL_TOP_SOURCE_H

#include <poll.h>

#include "supervisor/spawn.h"
#include "top/model.h"

enum { TOP_SOURCE_FDS = 6 + RAFT_NODES_MAX };

/* The start of a command line, or its end with the result. */
struct top_outcome {
    const char *command; /* the line; valid until the next call */
    bool has_ended;
    bool is_beside;   /* a client's command that waits while others run */
    bool is_unfrozen; /* it is beside, and the cluster was not seen frozen since its start */
    /* stdout and stderr, NUL-terminated; valid until the next call. If a step has failed, only its
     * own. */
    const char *output;
    size_t output_bytes;
    int exit_code; /* exits.h; 128 + n after signal n */
    bool was_killed;
    struct raft_spawn_result result;
    size_t steps_skipped; /* the last steps of "a; b; c", which have not begun */
};

/* Queues a command line. False: message contains the reason. */
typedef bool top_source_run(void *context, const char *line, char *message, size_t message_bytes);

struct top_source {
    const char *name;  /* of the cluster, for the top line */
    bool is_simulated; /* time can go back: enables the keys for that */
    bool is_scene;     /* read() fills model->scene, and run() takes the lines of scenes.h */
    void *context;     /* for the functions */

    /* Brings the model up to date. `needs` says which details the screen shows. */
    void (*read)(void *context, const struct top_needs *needs, struct top_model *model);

    /* True if read() would find something new. */
    bool (*has_changed)(void *context);

    top_source_run *run;
    top_source_run *run_beside; /* for a line that must not block others; nullptr: run() takes it */

    /* Continues commands, and the time of a simulated cluster. True: a line has started or ended.
     * Called until false, at least ten times a second. */
    bool (*work)(void *context, struct top_outcome *outcome);

    /* Starts a command in the background, or ends it. nullptr: not supported. */
    void (*toggle_load)(void *context, const char *line);

    /* Ends the command that runs, and drops those behind it. nullptr: commands end at once. */
    void (*cancel)(void *context);

    /* Fills the descriptors for which work() or read() must be called; returns their number.
     * nullptr: there are none. */
    size_t (*fds)(void *context, struct pollfd fds[TOP_SOURCE_FDS]);
};

/* Adds an item of the run's record to the model. */
void top_source_take(struct top_model *model, const struct raft_archive_item *item);

/* Reads the view and the new events of a status table into the model. */
void top_source_read(const struct raft_shm *shm, struct raft_archive *archive,
                     struct top_model *model);

/* Shows that a command has started or ended at this time: on the prompt line, as a page, or as a
 * question. */
void top_results_take(struct top_model *model, uint64_t real, const struct top_outcome *outcome);

#endif
