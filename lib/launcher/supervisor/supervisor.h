/* SPDX-License-Identifier: MIT
 *
 * The supervisor: starts and stops the nodes' processes and notices when they end.
 *
 * It reacts to control requests, pidfds, readiness descriptors, signals and deadlines. It polls
 * while a client waits for nodes to pause, park or go on, while a change of members is expected,
 * and for edits while nodes are frozen.
 *
 * Each node has a desired and an actual state (service.h has the table). A node that crashes stays
 * down until `start`. With restart_crash in the spec it starts again after a pause, unless its exit
 * code reports a wrong configuration or corrupt data.
 *
 * The supervisor never opens a node's data and does not trust what a node writes into the table.
 * After a kill -9 of the supervisor its nodes go on running; the next one adopts those whose pid,
 * kernel start time and incarnation match, and ends those that are not in the table.
 *
 * SIGTERM, SIGINT and the end of the run's owner stop the cluster like `down`; SIGHUP is ignored.
 * The run directory may be removed while the cluster runs (running.h). When cluster.json is
 * removed, no command can find the cluster any more: the supervisor stops the nodes and ends.
 */
#ifndef RAFT_SUPERVISOR_H
#define RAFT_SUPERVISOR_H

#include "shm/event.h"
#include "spec/paths.h"
#include "supervisor/owner.h"

/* After a restore, this file in the data directory names the only node that has data, as in "n1".
 * The supervisor deletes it when another node can start. */
#define RAFT_SUPERVISOR_RECOVERED "recovered"

struct raft_program;

struct raft_helper_launch {
    char *const *argv;
    char *const *environment;
    const char *folder;
    int output; /* its stdout and stderr */
    bool admits_only_owner;
};

enum raft_helper_news { RAFT_HELPER_QUIET, RAFT_HELPER_REFUSED, RAFT_HELPER_DOOR_ENDED };

/* Runs the helper of a recipe (helper.h) so that it cannot outlive this process. These are the
 * functions of process/process.h and relay/door.h, which lie in a higher layer. */
struct raft_helper_runner {
    /* nullptr: `why` says why it did not start. */
    struct raft_program *(*start)(const struct raft_helper_launch *how, char *why, size_t bytes);
    int (*fd)(const struct raft_program *program);
    bool (*has_ended)(const struct raft_program *program, int *code, int *signal);
    void (*end)(struct raft_program **program);
    int (*door_fd)(void); /* -1 = the helper has no door */
    /* Sets both arguments unless the door is quiet. */
    enum raft_helper_news (*poll_door)(enum raft_shm_change *change, char text[RAFT_SHM_TEXT]);
};

struct raft_supervisor_options {
    const struct raft_paths *paths;
    const char *raftnode; /* path of the node program */
    /* Gets one line at the start: "ok\n", "busy text\n", "refused text\n" or "error text\n".
     * -1 = none. */
    int ready_fd;
    uint32_t sockets_count;  /* so many descriptors after RAFT_SPAWN_READY_FD are nodes' sockets */
    bool start_all;          /* desired = up for every node (the verb `up`); else only adopt */
    bool frozen;             /* freeze the cluster before the first node starts */
    struct raft_owner owner; /* of a new run; one that goes on keeps its owner */
    const struct raft_helper_runner *runner; /* needed only if the recipe has a helper */
};

/* Runs until `down`, SIGTERM, SIGINT, the end of the owner or the loss of cluster.json, and stops
 * the nodes. Returns raftctl's exit code. */
int raft_supervisor_run(const struct raft_supervisor_options *options);

/* How a supervisor is started. */
struct raft_supervisor_start {
    bool start_all;
    bool frozen;
    struct raft_owner owner;
    const int *sockets; /* bound to the nodes' endpoints; it gets duplicates */
    uint32_t sockets_count;
};

/* Starts a supervisor as a daemon in a session of its own, with supervisor.log as its output, and
 * waits until it is ready. raftctl nullptr = this program. RAFT_BUSY: there is a supervisor
 * already. RAFT_INVALID: it has refused to start the nodes. */
enum raft_error raft_supervisor_spawn(const struct raft_paths *paths, const char *raftctl,
                                      const struct raft_supervisor_start *start, char *message,
                                      size_t message_bytes);

/* For a supervisor that will not run: makes raft_supervisor_spawn() return this result. */
void raft_supervisor_tell_spawner(int ready_fd, enum raft_error error, const char *message);

#endif
