/* SPDX-License-Identifier: MIT
 *
 * The inside of a guest that is a socket server.
 *
 *     abilities.c  decides which steps of the recipe can run
 *     server.c     makes the commands of the nodes
 *     node.c       is the kind of node
 *     network.c    passes frames between the nodes, and carrier.c makes packets of those of TCP
 *     steps.c      runs the recipe, and calls.c carries its requests over connections
 *     source.c     chooses where the state of a node comes from
 *     traffic.c    reads the messages of any server, and etcd.c those of etcd
 *     checks.c     compares the nodes, and says what was not checked
 *     replicas.c   compares their state machines
 *     voters.c     says which nodes certainly vote
 *     evidence.c   quotes probes, error responses and appends for a verdict
 */
#ifndef RAFT_GUEST_SERVER_INTERNAL_H
#define RAFT_GUEST_SERVER_INTERNAL_H

#include "guest/internal.h"
#include "guest/server/carrier.h"
#include "guest/server/server.h"
#include "probe/poller.h"
#include "probe/states.h"
#include "traffic/tap.h"

enum { RAFT_GUEST_STATES = 256 }; /* applied indexes whose digests are remembered */

/* What a probe of the recipe is used for. */
enum raft_guest_probe_use {
    RAFT_GUEST_UNUSED,
    RAFT_GUEST_FOR_ALL,      /* all of its rules */
    RAFT_GUEST_FOR_DIGEST,   /* only `applied` and `digest`: messages show the rest */
    RAFT_GUEST_FOR_CATCH_UP, /* only `applied`, which nothing needs before `verify all` */
    RAFT_GUEST_FOR_SELF      /* only `self`; see names_successor */
};

/* A cluster of one size. The arguments of a node name its peers, so they depend on the size. */
struct raft_guest_cluster {
    struct raft_spec spec;
    uint32_t commands[RAFT_NODES_MAX]; /* by id - 1, for raft_virtual_life */
    uint32_t hosts[RAFT_NODES_MAX];    /* the same */
};

struct raft_guest_server {
    struct raft_spec spec;
    struct raft_recipe recipe;
    struct raft_guest_abilities abilities;
    struct raft_virtual_program *program;
    const struct raft_virtual_watcher *watcher;            /* borrowed; may be nullptr */
    struct raft_proto *proto;                              /* nullptr = none */
    struct raft_probe_rules probes[RAFT_RECIPE_STEPS_MAX]; /* empty for one that does not run */
    enum raft_guest_probe_use uses[RAFT_RECIPE_STEPS_MAX];
    /* The transfer step may need this probe's `self`, so it runs at least until it has read that.
     */
    bool names_successor[RAFT_RECIPE_STEPS_MAX];
    struct raft_traffic_protocol protocol;         /* as seen in any world of this process */
    struct raft_guest_ports ports[RAFT_NODES_MAX]; /* the same; see raft_guest_server_ports() */
    struct raft_guest_cluster *clusters[RAFT_NODES_MAX + 1]; /* by size; nullptr = not needed yet */
};

/* The newest append that a node has accepted. */
struct raft_guest_acceptance {
    raft_term term;
    raft_index last;
};

/* The newest error response that a node has sent to a peer. */
struct raft_guest_error {
    char text[RAFT_TRAFFIC_LINE_BYTES]; /* "" = none */
    raft_time time;                     /* of the world */
};

/* The newest appends to a node, as they are quoted; "" = none. */
struct raft_guest_appends {
    struct raft_message newest; /* that has arrived */
    char newest_line[RAFT_TRAFFIC_LINE_BYTES];
    char request_line[RAFT_TRAFFIC_LINE_BYTES]; /* the newest that it has answered */
    char reply_line[RAFT_TRAFFIC_LINE_BYTES];
    bool is_refusal;
};

/* What a node has as a server. Its `record` lasts, and the rest begins again with each life. */
struct raft_guest_host {
    struct raft_traffic_record record;
    struct raft_guest_ports ports; /* they last too */
    bool has_dialled;              /* another node, in any life */
    bool is_addressed;             /* another node has dialled it, or sent it a request of Raft */
    bool is_up;
    struct raft_guest_call *calls; /* a list of the open ones */
    struct raft_probe_caller caller;
    uint64_t setup_ms; /* when it next tries a step of a sequence; UINT64_MAX = never */
    /* If the traffic is read: */
    struct raft_traffic_node traffic;
    struct raft_message sent; /* in its last bytes, as it is shown; the type 0 = none */
    raft_index commit;
    struct raft_guest_acceptance accepted;
    bool is_installing; /* it has got a snapshot, and has accepted no entry since then */
    struct raft_guest_error error;
    struct raft_guest_appends exchange;
    struct raft_node messages; /* only a list of observers; see `messages` in sim/guest.h */
    struct raft_node_observer first_observer;
    /* With probes: */
    struct raft_probe_reading reading;
    struct raft_probe_poller poller;
};

/* The servers of one world. */
struct raft_guest_servers {
    struct raft_guest_server *server;
    const struct raft_guest_cluster *cluster; /* nullptr = its commands could not be made */
    struct raft_virtual_end failure;          /* why not */
    enum raft_guest_source source;            /* changes if etcd's messages become unreadable */
    struct raft_carrier *carrier;
    uint64_t count; /* gives ids to calls, datagrams and etcd's messages */
    /* Addresses that no node had when one was dialled; see raft_guest_lacks_nodes(). */
    struct raft_frame_address unanswered[RAFT_NODES_MAX];
    uint32_t unanswered_count;
    bool has_claim; /* a leader was seen with its term */
    bool is_set_up;
    bool has_accepted;  /* the connection of a step */
    bool has_messages;  /* of Raft were decoded from the traffic */
    bool needs_applied; /* the probes for RAFT_GUEST_FOR_CATCH_UP run */
    struct raft_probe_state states[RAFT_GUEST_STATES]; /* the first of each applied index */
    char kept[RAFT_RECIPE_KEPT_MAX][RAFT_RECIPE_VALUE_BYTES];
    struct raft_traffic_layouts layouts;
    char group[RAFT_TRAFFIC_NAME_BYTES];               /* the Raft group that is read; "" = any */
    char doubts[RAFT_LIVE_COUNT][RAFT_LIVE_WHY_BYTES]; /* why a check was not made; "" = it was */
    struct raft_guest_host hosts[];                    /* by id - 1 */
};

static inline struct raft_guest_host *raft_guest_host_of(const struct raft_guest_node *node)
{
    return &node->guest->servers->hosts[node->adapter.id - 1];
}

static inline const struct raft_recipe *raft_guest_recipe_of(const struct raft_guest_node *node)
{
    return &node->guest->server->recipe;
}

/* abilities.c. Returns what a step does that cannot run, such as "runs a command"; else nullptr. */
const char *raft_guest_find_obstacle(const struct raft_recipe_step *step);

/* server.c. Makes the commands at the first call for a size. nullptr: *end says why. */
const struct raft_guest_cluster *raft_guest_find_cluster(struct raft_guest_server *server,
                                                         uint32_t nodes,
                                                         struct raft_virtual_end *end);

/* network.c */
struct raft_carrier *raft_guest_create_carrier(struct raft_guest *guest);
/* Takes a frame that the node has sent. */
void raft_guest_take_frame(struct raft_guest_node *node, const struct raft_frame *frame,
                           struct raft_span data);
/* Takes a packet of another node. */
void raft_guest_take_packet(struct raft_guest_node *node, const struct raft_packet *packet);
void raft_guest_give_frame(struct raft_guest_node *node, const struct raft_frame *frame,
                           const void *data);

/* calls.c: `send` of the host (probe/caller.h). The context of the caller is its node. */
const char *raft_guest_call(struct raft_probe_caller *caller, struct raft_probe_request *request);
/* Takes a frame of the node for one of its calls. */
void raft_guest_calls_take(struct raft_guest_node *node, const struct raft_frame *frame,
                           struct raft_span data);
raft_time raft_guest_calls_due(const struct raft_guest_node *node);
/* Gives up the calls whose time is over, or all of a node that is down. */
void raft_guest_calls_expire(struct raft_guest_node *node);

/* source.c */
enum raft_guest_source raft_guest_source_choose(const struct raft_guest *guest);
void raft_guest_source_start(struct raft_guest_node *node);
/* Call it after each output of a node. */
void raft_guest_source_judge(struct raft_guest *guest);
void raft_guest_source_status(const struct raft_node *base, struct raft_node_status *status);

/* steps.c */
void raft_guest_submit(struct raft_node *base, const struct raft_session_name *name,
                       struct raft_span command, raft_node_done done, void *context);
enum raft_error raft_guest_snapshot(struct raft_node *base, uint32_t keep, raft_index *index);
enum raft_refusal raft_guest_transfer(struct raft_node *base, raft_id to, raft_id *chosen);
void raft_guest_start_idle_probes(const struct raft_guest *guest);
void raft_guest_steps_start(struct raft_guest_node *node);
raft_time raft_guest_steps_due(const struct raft_guest_node *node);
void raft_guest_steps_run(struct raft_guest_node *node);
void raft_guest_probes_take_line(struct raft_guest_node *node, struct raft_span line);
void raft_guest_probes_status(const struct raft_guest_node *node, struct raft_node_status *status);
/* Returns whether the latest probe has shown a term, but none of the roles of Raft. */
bool raft_guest_has_left_raft(const struct raft_guest_host *host);

/* traffic.c and etcd.c each set the four functions for taps. */
void raft_guest_traffic_tap(struct raft_carrier_host *host);
void raft_guest_etcd_tap(struct raft_carrier_host *host);

/* traffic.c */
void raft_guest_traffic_start(struct raft_guest_node *node);
struct raft_node *raft_guest_find_messages(void *context, raft_id id);
/* Reads a datagram at one of its two nodes. Returns its Raft message. */
struct raft_message raft_guest_read_datagram(struct raft_guest_node *node, raft_id peer,
                                             bool is_sent, const struct raft_frame *frame,
                                             struct raft_span data);

/* replicas.c */
/* Call it after each answer to a probe. Stops the world if the node's state differs. */
void raft_guest_compare_state(struct raft_guest_node *node);
/* Adds what the probes show. */
void raft_guest_servers_progress(const struct raft_guest *guest,
                                 struct raft_sim_progress *progress);
/* Returns whether the node has applied less than the leader, and is not seen to lack entries. */
bool raft_guest_lags_in_applying(const struct raft_guest *guest, raft_id id);

/* evidence.c. Takes each message that the node has sent or received. */
void raft_guest_note_exchange(struct raft_guest_appends *exchange, bool is_sent,
                              const struct raft_traffic_reading *reading,
                              const struct raft_traffic_message *message);

/* absent.c. Takes a frame that no node receives. */
void raft_guest_note_unanswered(struct raft_guest_servers *servers, const struct raft_frame *frame);

/* checks.c */
/* Stops the world with this verdict about the node. */
void raft_guest_report_finding(struct raft_guest_node *node,
                               const struct raft_traffic_finding *finding, const char *causes);
/* The same with the usual causes of its rule. is_from_probes: the traffic had no part in it. */
void raft_guest_accuse(struct raft_guest_node *node, const struct raft_traffic_finding *finding,
                       bool is_from_probes);
/* Stops the world if another node has led this term. */
void raft_guest_claim_term(struct raft_guest_node *node, raft_term term);
/* Keeps the first reason why this world cannot make a check. */
void raft_guest_doubt(struct raft_guest_servers *servers, enum raft_live_check check,
                      const char *why);

#endif
