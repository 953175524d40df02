/* SPDX-License-Identifier: MIT
 *
 * A Raft node: the core, connected to a log, a network, a state machine (app) and a serializer.
 *
 * An event comes in: a packet, a completed write, time, a command. raft_step() returns effects, and
 * the node executes them in order: it submits writes, sends messages when the write they depend on
 * is durable, applies committed commands and answers their clients. Events that arise meanwhile are
 * processed before the call returns.
 *
 * The same code runs on libevent (server/server.h), in virtual time (sim/sim.h) and in tests. It
 * does no I/O of its own.
 *
 * A committed command is applied in log order, also after a restart. It runs once, however often
 * its client sends it (sessions.h).
 *
 * Time: the host sets the time with raft_node_advance() before any other call; it never goes back.
 * Timers use it. If options.clock is set, the node reads it after each input.
 *
 * Use a node from one thread.
 */
#ifndef RAFT_NODE_NODE_H
#define RAFT_NODE_NODE_H

#include "app/app.h"
#include "comms/comms.h"
#include "log/writer.h"
#include "node/difference.h"
#include "node/sessions.h"
#include "raft/config.h"
#include "raft/raft.h"

struct raft_node;
struct raft_node_wait;

/* Gets the changes of a node. Any callback may be NULL. It is called during the step, after the
 * change. It must neither call the node nor block. */
struct raft_node_observer {
    void *context;
    void (*role)(void *context, enum raft_role from, enum raft_role to, raft_term term);
    void (*substate)(void *context, enum raft_substate substate);
    void (*leader)(void *context, raft_id leader, raft_term term);
    /* The term has changed; it is about to be written. */
    void (*term)(void *context, raft_term from, raft_term to);
    /* The commit index has moved; nothing after `from` is applied yet. */
    void (*committed)(void *context, raft_index from, raft_index to);
    void (*commit)(void *context, raft_index commit, raft_index applied);
    /* Before a vote or an acknowledgement is sent: the newest term, the vote in it and the highest
     * acknowledged index (0 = none). After a crash the log must still contain them. */
    void (*promise)(void *context, raft_term term, raft_id vote, raft_index acked);
    /* A trace of the core; raft_node_trace_text() makes a sentence of it. */
    void (*trace)(void *context, enum raft_trace_code code, raft_id peer, uint64_t a, uint64_t b);
    /* A message that is sent, or that was received and checked. */
    void (*message)(void *context, bool outgoing, const struct raft_message *message);
    /* An entry was added to the log in memory; all entries from first on were removed. */
    void (*appended)(void *context, const struct raft_entry *entry);
    void (*truncated)(void *context, raft_index first);
    /* A received snapshot replaced the log up to its index or, without keep_suffix, all of it.
     * digest 0: the app gets the state later. */
    void (*installed)(void *context, const struct raft_snapshot *snapshot, bool keep_suffix,
                      uint64_t digest);
    /* An entry is about to be applied. False: it waits until raft_node_resume(). */
    bool (*apply)(void *context, const struct raft_entry *entry);
    /* An entry was applied; digest is that of the app and the sessions. */
    void (*applied)(void *context, const struct raft_entry *entry, uint64_t digest);
    /* The configuration in force: at the start, when it changes, when it is committed. */
    void (*config)(void *context, raft_index index, const struct raft_config *config,
                   bool committed);
    /* This node or, seen by the leader, another one has a wrong state or has lost its data. */
    void (*differs)(void *context, const struct raft_node_difference *difference);
    /* This node was removed from the cluster, by the configuration at index or an earlier one. */
    void (*removed)(void *context, raft_index index);
    /* The node waits for other nodes or for a person, or has found a node that does. */
    void (*waits)(void *context, const struct raft_node_wait *wait);
    /* The node must end. RAFT_CORRUPT: a leader contradicts its data. RAFT_VERSION: it cannot load
     * its stored snapshot. Else its log has failed. */
    void (*failed)(void *context, enum raft_error error, const char *why);
    struct raft_node_observer *next; /* owned by the node's list */
};

struct raft_node_options {
    struct raft_options core;
    struct raft_limits limits;
    struct raft_config config; /* the cluster's first one; empty: this node will be added */
    uint64_t incarnation;      /* of this process */
    uint64_t seed;             /* for election timeouts */
    uint64_t (*entropy)(void *context); /* replaces the seed; called once for each event */
    void *entropy_context;
    raft_time (*clock)(void *context); /* read after each input; NULL = use raft_node_advance */
    void *clock_context;
    bool fresh;          /* a new cluster: elect at once */
    enum raft_role role; /* FOLLOWER, or the role of a start state. Its term and vote must be in the
                            log; else raft_node_start returns RAFT_INVALID */
    const struct raft_known_peer *peers; /* LEADER: see event.h; borrowed until start */
    uint32_t peers_count;
    size_t tail_bytes_max;   /* entries kept in memory; 0 = 8 MiB */
    uint32_t clients_max;    /* open commands; beyond, busy; 0 = 1024 */
    uint32_t sessions_max;   /* remembered clients, equal on all nodes; 0 = 4096 */
    uint32_t snapshot_every; /* entries between two snapshots, more if they are large; 0 = 8192 */
    uint32_t snapshot_trailing; /* entries kept before a snapshot; 0 = 1024 */
    bool check;                 /* assert raft_check() after each step */
    bool compares;              /* exchange features and digests with the other nodes */
    bool forwards;   /* raft_node_submit() brings a command to the leader, if another node leads */
    uint64_t folder; /* random: the id for a log that has none. 0 = a lost log is not noticed */
    enum raft_founding founding; /* when empty nodes may begin a new cluster */
    uint64_t founded; /* the launcher has founded the cluster with this id; the log is new */
    struct raft_config others; /* more nodes to query without a leader; voter = a founder */
    raft_id founder;           /* the only founder, if that is another node; else 0 */
    enum raft_copies copies;   /* when the log counts as a copy, which may be old */
    bool has_launcher;         /* no other node founds a cluster by itself */
    bool founds_late;          /* no founding until all members have folder ids (folders.h) */
    bool defers_folder;        /* the log gets `folder` only when a founded cluster is heard */
    bool is_alone;             /* no other member runs or has data, so none can be a rival */
    /* Asked after each applied entry and each read. True: the host has other work, and the rest
     * waits for raft_node_work(). NULL = only the bytes of the entries limit a slice. */
    bool (*must_yield)(void *context);
    void *must_yield_context;
};

/* Where a member is reached. A host is a numeric address or a name; port 0 = not known. */
struct raft_member_place {
    raft_id id;
    struct raft_endpoint endpoint; /* for the other nodes */
    struct raft_endpoint http;
};
struct raft_member_places {
    const struct raft_member_place *list;
    uint32_t count;
};

/* Borrowed for the node's life; the caller destroys them after the node. */
struct raft_node_ports {
    struct raft_log *log; /* after raft_node_start only the writer writes entries */
    struct raft_writer *writer;
    struct raft_comms *comms;
    struct raft_app *app;
    const struct raft_serializer *serializer;
};

/* A copy of the node's state. */
struct raft_node_status {
    struct raft_status core;
    raft_index first;
    raft_index applied;
    raft_term applied_term;
    uint64_t digest; /* of the app and the sessions */
    uint64_t boots;
    uint64_t events;  /* processed by the core since the start */
    uint64_t clients; /* open commands */
    uint64_t tail_bytes;
    uint64_t persists_pending;
    bool taking_snapshot;
    uint16_t space_refusals; /* writes that it has refused for lack of space; it wraps around */
    uint32_t unknown;        /* mask of the fields without a value; 0 = all are known */
    uint64_t fetched_bytes;  /* of the snapshot that is being fetched */
    uint32_t rtt_us[RAFT_NODES_MAX]; /* last round trip to core.peers[i] */
};

struct raft_node *raft_node_create(const struct raft_node_options *options,
                                   const struct raft_node_ports *ports);

/* Adds an observer, which is borrowed until it is removed. */
void raft_node_observe(struct raft_node *node, struct raft_node_observer *observer);
void raft_node_unobserve(struct raft_node *node, struct raft_node_observer *observer);

/* Applies the committed entries that an observer has let wait. */
void raft_node_resume(struct raft_node *node);

/* Loads the log, starts comms and begins. Returns RAFT_EXISTS on a second call. */
enum raft_error raft_node_start(struct raft_node *node, raft_time now);

/* Sets the time. */
void raft_node_advance(struct raft_node *node, raft_time now);

/* From gather to release, new entries wait, so that few datagrams carry all of them. */
void raft_node_gather(struct raft_node *node);
void raft_node_release(struct raft_node *node);

/* Processes the timers that are due. */
void raft_node_run(struct raft_node *node);

/* Returns when to call raft_node_run() next; UINT64_MAX = never. */
raft_time raft_node_deadline(const struct raft_node *node);

/* A host that is never idle can call the two parts of raft_node_run() separately. timer() returns
 * when the first timer is due. While is_busy() is true, work() does the next piece of a snapshot or
 * of many entries to apply. */
raft_time raft_node_timer(const struct raft_node *node);
bool raft_node_is_busy(const struct raft_node *node);
void raft_node_work(struct raft_node *node);

/* Takes a packet from comms; its context is the node. */
void raft_node_receive(void *node, const struct raft_packet *packet,
                       const struct raft_address *from);

/* The writer calls this and the next four functions, never from inside submit() or read(). Persist
 * seq and all earlier ones are durable. */
void raft_node_persisted(struct raft_node *node, uint64_t seq);
/* The term and the vote of seq are durable, although an earlier write still waits for space. */
void raft_node_term_stored(struct raft_node *node, uint64_t seq);
/* The result of a read; entries are borrowed. After an error, count is 0. */
void raft_node_entries(struct raft_node *node, uint64_t token, enum raft_error error,
                       const struct raft_entry *entries, uint32_t count);
/* The result of a store: RAFT_OK or RAFT_FULL. */
void raft_node_stored(struct raft_node *node, enum raft_error error);
/* The result of a read_image; data is borrowed. */
void raft_node_image(struct raft_node *node, uint64_t token, enum raft_error error,
                     struct raft_span data);
/* The disk is full (the writer keeps trying), or has space again. */
void raft_node_space(struct raft_node *node, bool gone);
/* The same for a log with a reserve. */
void raft_node_set_space(struct raft_node *node, enum raft_space space);

/* Starts an election now. */
void raft_node_campaign(struct raft_node *node);

/* Hands leadership over; to 0 = the most up-to-date follower. *chosen, if not NULL, gets the
 * target. */
enum raft_refusal raft_node_transfer(struct raft_node *node, raft_id to, raft_id *chosen);

/* Changes term, vote and log by hand, as a test or a person wants them (raft/event.h); new entries
 * are empty ones. It is written to the log like any other change, but may break what the node has
 * promised. Returns NULL, or why the state would be impossible; then nothing has changed. */
const char *raft_node_edit(struct raft_node *node, const struct raft_edit *edit);

/* The timers by name, and which of them do not fire for now: a mask of 1 << enum raft_timer. An
 * election timeout that has passed meanwhile begins anew. */
void raft_node_timers(const struct raft_node *node, struct raft_timers *timers);
void raft_node_pause_timers(struct raft_node *node, uint32_t paused);

/* Names the timer that is due then, for people: "election timer". */
const char *raft_node_timer_name(const struct raft_node *node, raft_time due);

/* Changes the members to target: voters, learners, joining members (config.h). base is the index of
 * the configuration that target was made from, 0 = any. *index, if not NULL, gets the index of the
 * new entry. The change is complete when target is in force and committed (raft_node_status).
 * Introduce new members to comms first. */
enum raft_refusal raft_node_change(struct raft_node *node, const struct raft_config *target,
                                   raft_index base, raft_index *index);

/* Copies the places in the log, ascending by id, and returns their number. */
uint32_t raft_node_places(const struct raft_node *node,
                          struct raft_member_place places[RAFT_NODES_MAX]);

/* Starts a snapshot of the applied state, or joins the one that is being taken. It is stored when
 * status.core.snapshot reaches *index. `keep` entries before it stay in the log; RAFT_NODE_KEEP =
 * options.snapshot_trailing. Returns RAFT_EXISTS if the stored snapshot at *index is up to date,
 * RAFT_BUSY if none can be taken now. */
enum raft_error raft_node_snapshot(struct raft_node *node, uint32_t keep, raft_index *index);
#define RAFT_NODE_KEEP UINT32_MAX

/* Called once for a command: with the app's result after it was applied (for a forwarded command:
 * on the leader), or with a status other than ok. It may be called before raft_node_submit()
 * returns, and must not call the node. */
typedef void (*raft_node_done)(void *context, enum raft_reply_status status, raft_index index,
                               struct raft_span result);
void raft_node_submit(struct raft_node *node, struct raft_span command, raft_node_done done,
                      void *context);

/* Submits a command with a client's name (sessions.h; seq is not 0), which makes it safe to retry.
 * A command that already ran gets its former answer. A command that is still pending gets "busy".
 * RAFT_REPLY_EXPIRED means that this attempt will not run, although an earlier one may have. A
 * client's first command gets its name like this:
 *
 *     raft_node_status(node, &status);
 *     struct raft_session_name name = {.seq = 1, .known = status.core.commit};
 *     memcpy(name.client, sixteen_random_bytes, sizeof name.client); */
void raft_node_submit_as(struct raft_node *node, const struct raft_session_name *name,
                         struct raft_span command, raft_node_done done, void *context);

/* A linearizable read without a log entry. */
void raft_node_query(struct raft_node *node, struct raft_span command, raft_node_done done,
                     void *context);

/* Copies entries from first on that are still in memory; data is borrowed until the next call.
 * Returns their number, 0 if the first one is not there. */
uint32_t raft_node_tail(const struct raft_node *node, raft_index first, raft_index last,
                        struct raft_entry *entries, uint32_t entries_max);

/* Returns the app's command in a stored entry, without the client's name; empty for other entries.
 */
struct raft_span raft_node_command(const struct raft_entry *entry);

void raft_node_status(const struct raft_node *node, struct raft_node_status *status);

/* Returns what the present process of another node can do: a mask of raft_feature, 0 = nothing, or
 * not known yet. A leader knows it soon after the node has answered, and the node that of the
 * leader. */
uint64_t raft_node_features(const struct raft_node *node, raft_id peer);

/* Copies a leader's peers and returns their number. */
uint32_t raft_node_peers(const struct raft_node *node,
                         struct raft_peer_status peers[RAFT_NODES_MAX]);

/* Stops and frees the node. Open clients get "unknown". *node becomes NULL; NULL is allowed. */
void raft_node_destroy(struct raft_node **node);

/* Writes the sentence of a trace, such as "vote refused to n4: its log is behind". */
void raft_node_trace_text(enum raft_trace_code code, raft_id peer, uint64_t a, uint64_t b,
                          char *text, size_t bytes);

#endif
