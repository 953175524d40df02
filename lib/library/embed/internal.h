/* SPDX-License-Identifier: MIT
 *
 * The interfaces between the files of lib/library/embed.
 *
 * config.c reads and makes configurations, machine.c makes an app of the program's functions,
 * answers.c brings results to the program's own loop, open.c connects them with a server, node.c
 * sends it commands, status.c reads its state, changes.c reports changes of that state, and
 * members.c changes the members.
 */
#ifndef RAFT_EMBED_INTERNAL_H
#define RAFT_EMBED_INTERNAL_H

#include <pthread.h>

#include "embed/raftctl_node.h"
#include "server/embed.h"

/* The results that wait for the program's loop. */
struct raft_embed_answers {
    pthread_mutex_t lock; /* guards the fields below */
    int fd;               /* eventfd; -1 = nothing is queued, done is called at once */
    struct raft_embed_answer *first;
    struct raft_embed_answer **last;
    uint32_t blocked;    /* one bit for each thread slot that a queued answer blocks */
    uint32_t dispatches; /* calls of raftctl_dispatch that have not returned */
    bool is_closed;      /* the last of them frees the node */
};

/* A peer of the leader, as the program knows it. */
struct raft_embed_peer {
    raft_id id;
    enum raftctl_change state; /* the last report; 0 = none yet */
    raft_time since;           /* when this leader began to watch it */
};

/* What the function `changed` was last told. Only the node's thread uses it. */
struct raft_embed_told {
    raft_id leader;
    raft_term term;
    struct raft_config members;
    bool is_removed;
    uint32_t peers_count;
    struct raft_embed_peer peers[RAFT_NODES_MAX];
};

struct raftctl_node {
    struct raftctl_config config; /* its strings are valid only during raftctl_open() */
    struct raft_server *server;
    struct raft_wrapper *wrapper; /* nullptr unless `raftctl up` runs this node */
    raft_time election_timeout;
    struct raft_embed_answers answers;
    struct raft_embed_told told;
    pthread_t thread;
};

/* The size of a struct from a program: the smaller of the program's and this library's. */
#define KNOWN_BYTES(given) ((given)->size < sizeof *(given) ? (given)->size : sizeof *(given))

/* -- node.c -------------------------------------------------------------------------------------*/

enum raftctl_error raft_embed_translate(enum raft_error error);

/* raft_server_call or raft_server_ask. */
typedef enum raft_error (*raft_embed_caller)(struct raft_server *server, struct raft_span command,
                                             const struct raft_server_wait *wait,
                                             struct raft_server_reply *reply);

/* Does the work of raftctl_call and raftctl_ask. All attempts share timeout_ms. */
enum raftctl_error raft_embed_call(struct raft_server *server, raft_embed_caller send,
                                   struct raft_span command, uint32_t timeout_ms, void *result,
                                   size_t *bytes);

/* -- changes.c ----------------------------------------------------------------------------------*/

/* A raft_server_turn_watcher (server/program.h) whose context is a raftctl_node. */
void raft_embed_watch_turn(void *context, const struct raft_node *raft,
                           const struct raft_shm_node *record);

/* -- config.c -----------------------------------------------------------------------------------*/

/* Checks a configuration and copies its known fields; the rest is 0. False: why has the error. */
bool raft_embed_take(const struct raftctl_config *given, struct raftctl_config *config, char *why,
                     size_t why_bytes);

/* -- machine.c ----------------------------------------------------------------------------------*/

/* Makes an app (app/app.h) that calls the program's functions. raft_app_destroy() frees it. */
struct raft_app *raft_embed_machine(const struct raftctl_config *config);

/* The same for a configuration that is not checked yet. raftctl_test.h publishes it. */
struct raft_app *raft_embed_app(const struct raftctl_config *config);

/* -- answers.c: results that wait for the program's loop ----------------------------------------*/

/* A command or a query that waits for its result. */
struct raft_embed_request {
    struct raftctl_node *node;
    raftctl_done done;
    void *context;
    bool is_command;
    uint32_t thread_slot; /* of the thread that sent it (server/mailbox.h) */
};

/* Calls done now, or queues a copy of the result for dispatch. */
void raft_embed_answers_give(const struct raft_embed_request *request, enum raftctl_error error,
                             struct raft_span result);

#endif
