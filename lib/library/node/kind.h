/* SPDX-License-Identifier: MIT
 *
 * A kind of node is a table of functions. The server and the simulator run a node of any kind.
 *
 * Each function raft_node_X() of node.h, wait.h, change.h, difference.h and this header calls X of
 * the table (kind.c). Those headers say what it must do. The kinds are our Raft (native.c) and a
 * user's program (adapter/adapter.h).
 *
 * A kind sets the functions that it lacks to nullptr. kind.c then does what the comments below say
 * after "Missing". Of the comms port a kind may use only start, send and stop.
 */
#ifndef RAFT_NODE_KIND_H
#define RAFT_NODE_KIND_H

#include "node/change.h"
#include "node/wait.h"

/* The first member of each kind's own struct. */
struct raft_node {
    const struct raft_node_kind *kind;
    struct raft_node_observer *observers; /* a list; the kind calls them */
    struct raft_message vote_request;     /* the last one, if the kind gives reasons for refusals */
};

struct raft_node_kind {
    /* Required. */
    struct raft_node *(*create)(void *context, const struct raft_node_options *options,
                                const struct raft_node_ports *ports);
    enum raft_error (*start)(struct raft_node *node, raft_time now);
    void (*destroy)(struct raft_node *node);
    void (*advance)(struct raft_node *node, raft_time now);
    raft_time (*timer)(const struct raft_node *node);
    void (*run)(struct raft_node *node);
    raft_comms_receiver receive;
    /* name is nullptr for a command without a session. */
    void (*submit)(struct raft_node *node, const struct raft_session_name *name,
                   struct raft_span command, raft_node_done done, void *context);
    void (*status)(const struct raft_node *node, struct raft_node_status *status);

    /* Requests of a user. Missing: the request is refused. */
    void (*campaign)(struct raft_node *node);
    enum raft_refusal (*transfer)(struct raft_node *node, raft_id to, raft_id *chosen);
    enum raft_refusal (*request_change)(struct raft_node *node,
                                        const struct raft_change_request *request,
                                        raft_index *index);
    enum raft_error (*snapshot)(struct raft_node *node, uint32_t keep, raft_index *index);
    const char *(*edit)(struct raft_node *node, const struct raft_edit *edit);

    /* Reads. Missing: a query is submitted like a command, and a probe succeeds. */
    void (*query)(struct raft_node *node, struct raft_span command, raft_node_done done,
                  void *context);
    void (*probe)(struct raft_node *node, raft_node_done done, void *context);

    /* Getters. Missing: the result is 0, false or an empty list. The default of deadline is timer,
     * and that of peers comes from status. */
    raft_time (*deadline)(const struct raft_node *node);
    raft_time (*timeout)(const struct raft_node *node); /* of elections, if it is measured */
    /* Adds the messages that have not passed the comms. */
    void (*count)(const struct raft_node *node, struct raft_comms_counters *counters);
    uint32_t (*peers)(const struct raft_node *node, struct raft_peer_status *peers);
    uint32_t (*tail)(const struct raft_node *node, raft_index first, raft_index last,
                     struct raft_entry *entries, uint32_t entries_max);
    raft_term (*term_at)(const struct raft_node *node, raft_index index); /* default: from tail */
    void (*timers)(const struct raft_node *node, struct raft_timers *timers);
    const char *(*timer_name)(const struct raft_node *node, raft_time due);
    uint32_t (*places)(const struct raft_node *node, struct raft_member_place *places);
    uint32_t (*differences)(const struct raft_node *node, struct raft_node_difference *list);
    uint64_t (*features)(const struct raft_node *node, raft_id peer);
    struct raft_node_wait (*wait)(struct raft_node *node);
    bool (*is_busy)(const struct raft_node *node);
    bool (*is_behind)(const struct raft_node *node);
    bool (*is_removed)(const struct raft_node *node);
    bool (*is_unregistered)(const struct raft_node *node);
    uint64_t (*founding)(const struct raft_node *node);
    int (*fd)(const struct raft_node *node);

    /* Finds the command in an entry. Missing: it is all data of the entry. */
    struct raft_span (*payload)(const struct raft_entry *entry);

    /* Calls of the host. Missing: nothing happens. */
    void (*gather)(struct raft_node *node);
    void (*release)(struct raft_node *node);
    void (*work)(struct raft_node *node);
    void (*resume)(struct raft_node *node);
    void (*abandon)(struct raft_node *node);
    void (*pause_timers)(struct raft_node *node, uint32_t paused);
    void (*set_clock_rate)(struct raft_node *node, uint32_t permille);
    void (*await_search)(struct raft_node *node, const struct raft_config *nodes);
    void (*recall_loss)(struct raft_node *node, raft_index lost);
    void (*recall_difference)(struct raft_node *node, raft_index differs);
    void (*ignore_differences)(struct raft_node *node);
    /* A signal asks the process to end. True: the node goes on, and repeats the signal later. */
    bool (*terminate)(struct raft_node *node);
    void (*poll)(struct raft_node *node);
    bool (*pass)(struct raft_node *node);
    void (*explain)(const struct raft_node *node, struct raft_packet *packet);

    /* Results of the writer. A kind that does not use the writer gets none. */
    void (*persisted)(struct raft_node *node, uint64_t seq);
    void (*term_stored)(struct raft_node *node, uint64_t seq);
    void (*entries)(struct raft_node *node, uint64_t token, enum raft_error error,
                    const struct raft_entry *entries, uint32_t count);
    void (*stored)(struct raft_node *node, enum raft_error error);
    void (*image)(struct raft_node *node, uint64_t token, enum raft_error error,
                  struct raft_span data);
    void (*space)(struct raft_node *node, enum raft_space space);
};

/* Chooses what a host runs. */
struct raft_node_maker {
    const struct raft_node_kind *kind; /* nullptr = our Raft */
    void *context;                     /* for create */
};

struct raft_node *raft_node_make(const struct raft_node_maker *maker,
                                 const struct raft_node_options *options,
                                 const struct raft_node_ports *ports);

/* Returns why this kind of node cannot do a request of control/control.h; nullptr if it can. */
const char *raft_node_refusal(const struct raft_node *node, const char *verb);

/* A node can have input besides its ports, such as the output of a program. Its descriptor is then
 * readable (-1 = it has none), and raft_node_poll() processes the input without blocking. */
int raft_node_fd(const struct raft_node *node);
void raft_node_poll(struct raft_node *node);
/* A cheaper raft_node_poll() for input that changes no state of the node, such as relayed bytes.
 * Call it only while the gate holds nothing. Returns false if other input may wait. */
bool raft_node_pass(struct raft_node *node);

/* Divides the election timeout, the heartbeat interval and the lease of a started node by this
 * rate, as a wrong clock would. Do not call it from a callback of the node. */
void raft_node_set_clock_rate(struct raft_node *node, uint32_t permille);

/* Returns the term of an entry if the node has it in memory, else 0. */
raft_term raft_node_term_at(const struct raft_node *node, raft_index index);

/* As raft_node_command(), for an entry of this node. */
struct raft_span raft_node_payload(const struct raft_node *node, const struct raft_entry *entry);

/* Sets line.meaning of a received packet, which breakpoints need before the node gets it. */
void raft_node_explain(const struct raft_node *node, struct raft_packet *packet);

/* Call it before the start if an earlier process found that this node's state differed after this
 * entry. It is ignored if the log is empty. */
void raft_node_recall_difference(struct raft_node *node, raft_index differs);

/* For a cluster that was edited by hand: nodes that differ work like all others. An observer may
 * call this. */
void raft_node_ignore_differences(struct raft_node *node);

#endif
