/* SPDX-License-Identifier: MIT
 *
 * The state and the private functions of a node that runs our own Raft core (native.h).
 *
 * node.c takes one event at a time and steps the core; effects.c executes the effects in order.
 * replicate.c sends entries, apply.c passes committed entries to the app, requests.c and query.c
 * answer clients, forward.c sends commands to the leader, snapshot.c, serve.c, fetch.c and
 * fetch_chunks.c handle snapshots, and durable_app.c an app whose state is on disk. An event that
 * arises while effects are executed is queued and stepped before the outermost call returns.
 */
#ifndef RAFT_NODE_INTERNAL_H
#define RAFT_NODE_INTERNAL_H

#include "base/random.h"
#include "node/drain.h"
#include "node/forward.h"
#include "node/founding/folders.h"
#include "node/leader_watch.h"
#include "node/metadata.h"
#include "node/native.h"
#include "node/outbox.h"
#include "node/peer_info.h"
#include "node/persists.h"
#include "node/proposals.h"
#include "node/reads.h"
#include "node/sessions.h"
#include "node/snapshot/snapshot.h"
#include "node/tail.h"

enum {
    RAFT_NODE_BATCHES_MAX = 2 * RAFT_NODES_MAX, /* with those of removed peers */
    RAFT_NODE_ENTRY_BYTES_MAX = RAFT_SESSION_NAME_BYTES + RAFT_COMMAND_BYTES_MAX
};

/* A replicate effect that waits for its entries or for a write. Each peer keeps only its newest. */
struct raft_node_batch {
    raft_id peer;   /* 0 = this slot is free */
    bool waiting;   /* not yet sent */
    bool reading;   /* its entries are being read from the log */
    bool is_large;  /* an entry alone exceeds an ordinary read */
    uint64_t token; /* identifies that read */
    struct raft_effect effect;
};

struct raft_node_rtt {
    raft_id peer;     /* 0 = this slot is free */
    uint64_t request; /* id of the timed request; 0 = none */
    raft_time sent;
    uint32_t newest_us; /* the last measured round trip */
};

struct raft_native {
    struct raft_node base;
    struct raft_node_options options;
    struct raft_node_ports ports;
    struct raft *core;
    struct raft_random random;
    raft_time now;
    raft_time deadline;           /* of the core's next timer */
    uint32_t clock_rate_permille; /* by which the core's durations are divided */
    bool started;
    bool is_in_step;       /* raft_node_step() runs */
    bool leading;          /* the core's role is leader */
    enum raft_space space; /* as the core was told */
    uint64_t boots;        /* starts on this log */
    raft_index first;      /* of the log, once all submitted writes are done */
    uint64_t durable;      /* newest completed persist */
    uint64_t term_stored;  /* newest persist whose term and vote overtook a waiting write */
    uint64_t issued;       /* newest persist */
    uint64_t events;       /* stepped so far */
    raft_term term;        /* of the newest write */

    struct raft_event *queue; /* events that arose during a step: a ring */
    size_t queue_room;        /* a power of two, or 0 */
    size_t queue_head;
    uint32_t queue_count;

    /* The entries of the present event, which a persist refers to. */
    const struct raft_entry *source;
    uint32_t source_count;
    bool source_proposed;           /* they have no index yet */
    struct raft_pending *proposed;  /* the commands that the present event proposes */
    bool is_batch_refused;          /* the core has refused them together */
    enum raft_refusal last_refusal; /* of a single command of that batch */
    uint16_t space_refusals;        /* as in raft_node_status */
    struct {
        enum raft_refusal refusal;
        raft_id to;
    } transfer; /* the core's answer to the present event */
    struct {
        enum raft_refusal refusal;
        raft_index index;
    } change;                                       /* the core's answer to the present event */
    const struct raft_member_places *new_endpoints; /* of the present event; nullptr = none */
    struct raft_metadata_list metadata;             /* of the configurations in the log */
    const char *edit_refusal;                       /* the core's answer to the present event */

    struct raft_tail tail;
    struct raft_node_persists persists;
    struct raft_outbox outbox;
    struct raft_clients clients;
    struct raft_proposals gathered; /* commands that are proposed together, see `gathers` */
    struct raft_forwards forwards;
    struct raft_drain drain;
    struct raft_leader_watch watch;
    struct raft_waiting_reads reads;
    struct raft_sessions *sessions; /* as of applied */

    struct raft_node_batch batches[RAFT_NODE_BATCHES_MAX];
    bool gathers;   /* new commands and entries are held back, to be sent as one batch */
    uint64_t token; /* identifies the newest read of the log; the writer returns it */

    raft_index commit;
    raft_index applied;
    raft_term applied_term;
    uint64_t apply_token; /* the read that apply waits for; 0 = none */
    bool apply_is_large;  /* the next entry alone exceeds an ordinary read */
    bool apply_waits;     /* until raft_node_resume() */
    bool apply_yielded;   /* a slice is done; continue when the loop is free */

    bool is_ahead;         /* the app's state is newer than `applied`: from a snapshot or on disk */
    bool digests_app_only; /* see digest.h */
    bool is_app_durable;   /* the app keeps its state on disk */
    raft_index app_index;  /* the last entry in that state at the start */

    struct raft_snapshot stored;  /* the newest durable one */
    struct raft_config_at loaded; /* the configuration of the snapshot found at the start */
    struct raft_node_recovery recovery;
    struct raft_node_verify verify;
    struct raft_node_full_peer full_peer;
    struct raft_node_taking taking;
    struct raft_node_fetch fetch;
    raft_index unusable; /* the last offered snapshot that was reported as unusable; 0 = none */
    struct raft_node_install install;
    struct raft_image_buffer discarded; /* a list of buffers that are freed in slices */
    struct raft_node_serve serves[RAFT_NODE_SERVES_MAX];
    raft_time served_at; /* when the last chunk was requested; 0 = never */
    struct raft_node_image_check image_check;

    struct {
        raft_term term;
        raft_id vote;
        raft_index acked;
    } promised; /* the vote and the last index that were sent to others in the newest term */

    struct raft_node_folders folders;
    struct raft_node_founding founding;
    struct raft_node_copies copies;
    struct raft_node_rtt rtts[RAFT_NODES_MAX];
    struct raft_peer_info peer_infos[RAFT_NODES_MAX];
    struct raft_digest digests[RAFT_NODE_INTERVALS][RAFT_NODE_DIGESTS]; /* a ring each */
    raft_index reported_applied;            /* the applied index in the last state packet */
    uint32_t resends_left;                  /* how often that packet is still repeated */
    struct raft_node_difference divergence; /* this node's state; node 0 = it does not differ */
    struct raft_node_verdicts verdicts;
    struct raft_node_difference data_loss; /* it came back without its data; node 0 = no */
    bool began_empty;                      /* its log had nothing at the start */
    raft_time reports_deadline; /* an empty node waits for its peers' reports until then */
    bool was_member;            /* of the cluster, by a committed configuration */
    raft_index removed_at;      /* the change that removes it, maybe not committed; 0 = none */
    bool is_removed;

    /* Scratch memory of single calls, not cleared by raft_node_create(). */
    struct raft_entry outgoing[RAFT_PACKET_ENTRIES_MAX];
    uint8_t payload[RAFT_NODE_ENTRY_BYTES_MAX];
    uint8_t config[RAFT_CONFIG_PAYLOAD_MAX]; /* of a CONFIG entry of our own */
    uint8_t result[RAFT_APP_RESULT_BYTES_MAX];
};

/* node.c: steps the core with an event, or queues it during a step. */
void raft_node_step(struct raft_native *node, struct raft_event *event);
void raft_native_set_clock_rate(struct raft_node *base, uint32_t permille);

/* effects.c */
void raft_node_execute(struct raft_native *node, const struct raft_effect *effect);
/* Sends a Raft message. Observers first learn of the vote or acknowledgement in it. */
void raft_node_send_message(void *node, const struct raft_message *message);
/* Sends any packet; fills in the sender. address nullptr: to the node packet->to. */
void raft_node_send(struct raft_native *node, struct raft_packet *packet,
                    const struct raft_address *address);

/* configs.c: reads the configurations after the snapshot; the caller frees *configs. */
enum raft_error raft_node_configs_load(struct raft_native *node, const struct raft_log_state *state,
                                       struct raft_config_at **configs, uint32_t *count);

/* removal.c */
void raft_node_removal_load(struct raft_native *node, const struct raft_event *start);
/* Notes the newest configuration of the log. */
void raft_node_removal_note(struct raft_native *node, raft_index index,
                            const struct raft_config *config);
/* Returns the committed configuration that does not contain this peer; 0 = it is a member, or this
 * node does not know. */
raft_index raft_node_removal_find(const struct raft_native *node, raft_id peer);
/* Checks whether this node was removed. `reported`: the index of a configuration without it, as a
 * peer has sent it; 0 = none. */
void raft_node_removal_check(struct raft_native *node, raft_index reported);

/* replicate.c */
void raft_node_replicate(struct raft_native *node, const struct raft_effect *effect);
/* Tries the waiting batches again after a write has completed. */
void raft_node_replicate_retry(struct raft_native *node);
/* Sends the entries that were read from the log. Returns false if no batch has this token. */
bool raft_node_replicate_entries(struct raft_native *node, uint64_t token,
                                 const struct raft_entry *entries, uint32_t count);

/* apply.c: applies entries up to the commit index, as far as their bytes are available. */
void raft_node_apply(struct raft_native *node);
/* Whether the host wants the present slice of entries or reads to end. */
bool raft_node_must_yield(const struct raft_native *node);
raft_index raft_node_last_to_apply(const struct raft_native *node);
void raft_node_apply_next_slice(struct raft_native *node); /* the next slice of many entries */
bool raft_node_apply_entries(struct raft_native *node, uint64_t token,
                             const struct raft_entry *entries, uint32_t count);
/* Returns the digest of the app and the sessions. */
uint64_t raft_node_digest(const struct raft_native *node);

/* snapshot.c */
/* Starts a snapshot if one is due. */
void raft_node_snapshot_consider(struct raft_native *node);
/* Continues the snapshot that is being taken. */
void raft_node_snapshot_run(struct raft_native *node);
/* Checks the stored snapshot for the start event, and begins to load it. */
enum raft_error raft_node_snapshot_load(struct raft_native *node,
                                        const struct raft_log_state *state,
                                        struct raft_event *start);
/* Returns whether the state of the stored snapshot is still being loaded. */
bool raft_node_is_recovering(const struct raft_native *node);
/* Returns whether the app has the state that belongs to the log. False while a snapshot is still
 * being loaded or installed; then nothing is applied. */
bool raft_node_has_state(const struct raft_native *node);
/* Notes the snapshot of an image for the start event. */
void raft_node_snapshot_found(struct raft_native *node, const struct raft_snapshot *snapshot,
                              const struct raft_image *image, struct raft_event *start);
/* Gives up the snapshot that is being collected, if there is one. */
void raft_node_snapshot_stop(struct raft_native *node);

/* durable_app.c: asks an app with its state on disk for its last entry, and raises state->commit to
 * it. Returns RAFT_NOT_FOUND if the log never had that entry. */
enum raft_error raft_node_durable_app_find(struct raft_native *node, struct raft_log_state *state);
/* Starts with the app's own state, which is not older than the stored snapshot. */
enum raft_error raft_node_durable_app_load(struct raft_native *node,
                                           const struct raft_log_state *state,
                                           struct raft_event *start);
/* Tells the app that node->stored is durable and contained in its state. */
void raft_node_durable_app_stored(struct raft_native *node);
void raft_node_durable_app_replay(struct raft_native *node,
                                  const struct raft_entry *entry); /* up to app_index */

/* serve.c: answers a request with a chunk of the stored snapshot. */
void raft_node_serve(struct raft_native *node, const struct raft_packet *packet);

/* requests.c */
/* Returns false only if a command that another node has forwarded was refused. */
bool raft_node_request(struct raft_native *node, const struct raft_packet *packet,
                       const struct raft_address *from);
/* The core's answer to the present proposal. */
void raft_node_proposed(struct raft_native *node, const struct raft_effect *effect);
/* Proposes the gathered commands. */
void raft_node_propose(struct raft_native *node);
/* Answers the gathered and the forwarded commands with "busy". */
void raft_node_refuse_gathered(struct raft_native *node);
/* Answers the client of an applied entry, if there is one. */
void raft_node_answer(struct raft_native *node, const struct raft_entry *entry,
                      enum raft_reply_status status, const struct raft_session_answer *answer);
/* Answers pending commands with "unknown". Commands with a callback and an index below `first`
 * stay pending. */
void raft_node_answer_unknown(struct raft_native *node, raft_index first);
void raft_node_reply(struct raft_native *node, const struct raft_caller *caller,
                     const struct raft_reply *reply);
enum raft_reply_status raft_node_status_of_refusal(enum raft_refusal refusal, raft_id leader);

/* query.c: reads */
void raft_node_read_request(struct raft_native *node, const struct raft_packet *packet,
                            const struct raft_address *from);
void raft_node_read_got_index(struct raft_native *node, const struct raft_effect *effect);
/* Answers the reads that waited for applied entries. */
void raft_node_read_serve(struct raft_native *node);
void raft_node_read_stop(struct raft_native *node);

/* Calls this callback of each observer that has it. */
#define NOTIFY(node, callback, ...)                                                                \
    for (struct raft_node_observer *o = (node)->base.observers; o != nullptr; o = o->next) {       \
        o->callback != nullptr ? o->callback(o->context, __VA_ARGS__) : (void)0;                   \
    }

/* rtt.c: times requests and their replies. */
void raft_node_rtt_sent(struct raft_native *node, const struct raft_message *message);
void raft_node_rtt_received(struct raft_native *node, const struct raft_message *message);
uint32_t raft_node_rtt_of(const struct raft_native *node, raft_id peer);

#endif
