/* SPDX-License-Identifier: MIT
 *
 * Creates, starts and destroys a node, and passes one event at a time to its Raft core. It also
 * dispatches the received packets. internal.h says what the other files do.
 *
 * The "host" is the program that runs the node. A "persist" is one write to the log. The "tail" is
 * the newest entries, in memory (tail.h). NOTIFY calls the observers.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/hash.h"
#include "faults/clocks.h"
#include "node/internal.h"
#include "raft/backoff.h"

enum {
    TAIL_BYTES_DEFAULT = 8 * 1024 * 1024,
    COMPACTED_TAIL_BYTES = 2 * 1024 * 1024,
    SNAPSHOT_DEFAULT = 8192,
    SNAPSHOT_TRAILING_DEFAULT = 1024,
    OUTBOX_MAX = 1024,
    EVENTS_MAX = 1024 /* queued while effects are executed */
};

static enum raft_error load_log(struct raft_native *node, struct raft_event *start,
                                struct raft_run *runs, struct raft_config_at **configs);
static enum raft_error force_role(const struct raft_native *node, struct raft_event *start);
static void run_event(struct raft_native *node, struct raft_event *event);
static uint64_t draw_entropy(struct raft_native *node);
static void read_clock(struct raft_native *node);
static void remember_source(struct raft_native *node, const struct raft_event *event);
static void complete_persists(struct raft_native *node, uint64_t seq);

struct raft_node *raft_native_create(void *, const struct raft_node_options *options,
                                     const struct raft_node_ports *ports)
{
    struct raft_native *node = raft_malloc(sizeof *node);
    memset(node, 0, offsetof(struct raft_native, outgoing)); /* all but the scratch memory */
    node->options = *options;
    node->ports = *ports;
    node->deadline = UINT64_MAX;
    node->first = 1;
    node->clock_rate_permille = RAFT_CLOCK_RATE_RIGHT;

    struct raft_node_options *set = &node->options; /* Replaces each 0 by its default. */
    if (set->tail_bytes_max == 0) {
        set->tail_bytes_max = TAIL_BYTES_DEFAULT;
    }
    if (set->clients_max == 0) {
        set->clients_max = RAFT_CLIENTS_DEFAULT;
    }
    if (set->sessions_max == 0) {
        set->sessions_max = RAFT_SESSIONS_MAX;
    }
    if (set->snapshot_every == 0) {
        set->snapshot_every = SNAPSHOT_DEFAULT;
    }
    if (set->snapshot_trailing == 0) {
        set->snapshot_trailing = SNAPSHOT_TRAILING_DEFAULT;
    }

    size_t bytes = raft_layout(&options->limits);
    void *memory = raft_malloc(bytes);
    node->core = raft_init(memory, bytes, &options->limits, &options->core);

    /* Without pre-vote, the range of timeouts is that of the Raft paper. A host that supplies the
     * entropy has chosen its own range. */
    if (options->core.pre_vote && options->entropy == nullptr) {
        raft_backoff_enable(node->core);
    }

    raft_tail_init(&node->tail, 1);
    raft_outbox_init(&node->outbox, OUTBOX_MAX);
    raft_clients_init(&node->clients, node->options.clients_max);
    raft_reads_init(&node->reads, node->options.clients_max);
    node->sessions = raft_sessions_create(node->options.sessions_max, RAFT_SESSIONS_BYTES_MAX);
    return &node->base;
}

enum raft_error raft_native_start(struct raft_node *base, raft_time now)
{
    struct raft_native *node = raft_native_of(base);
    if (node->started) {
        return RAFT_EXISTS;
    }

    node->now = now;
    struct raft_event start = {.type = RAFT_EVENT_START};
    struct raft_run *runs = raft_calloc(node->options.limits.trail_runs_max, sizeof *runs);
    struct raft_config_at *configs = nullptr;

    enum raft_error error = load_log(node, &start, runs, &configs);
    if (error == RAFT_OK) {
        error = raft_comms_start(node->ports.comms, raft_native_receive, node);
    }

    if (error == RAFT_OK) {
        node->started = true;
        raft_node_step(node, &start);
        raft_node_apply(node);
        raft_node_state_begin(node);
        if (node->folders.is_copy) {
            const struct raft_node_wait wait = raft_native_wait(base);
            NOTIFY(node, waits, &wait);
        }
    }

    free(configs);
    free(runs);
    return error;
}

void raft_native_receive(void *context, const struct raft_packet *packet,
                         const struct raft_address *from)
{
    struct raft_native *node = context;
    raft_id self = node->options.core.id;
    ASSERT(!node->is_in_step);
    if (!node->started) {
        return;
    }

    read_clock(node);
    switch (packet->kind) {
    case RAFT_PACKET_MESSAGE:
        /* The message must be from another node to this one. It is dropped if it belongs to another
         * cluster or data folder (founding/stamps.c), or could help to elect a leader that lacks
         * entries which this node has lost (state_packets.c). */
        if (packet->message.to == self && packet->message.from != self &&
            packet->message.from != 0 && raft_node_folders_admit(node, packet) &&
            raft_node_state_note_message(node, packet)) {
            const struct raft_message message = raft_node_dropped_filter(node, packet);
            struct raft_event event = {.type = RAFT_EVENT_RECEIVE, .receive = &message};
            raft_node_rtt_received(node, &packet->message);
            NOTIFY(node, message, false, &packet->message);
            raft_node_step(node, &event);
            raft_node_watch_message(node, &message);
        }
        break;
    case RAFT_PACKET_REQUEST:
        if (packet->from != 0) { /* from a node, not from a client */
            raft_node_take_forwarded(node, packet);
        } else if (packet->request.read == RAFT_READ_NOT) {
            (void)raft_node_request(node, packet, from);
        } else {
            raft_node_read_request(node, packet, from);
        }
        break;
    case RAFT_PACKET_FETCH:
        raft_node_serve(node, packet);
        break;
    case RAFT_PACKET_CHUNK:
        raft_node_fetch_receive_chunk(node, packet);
        break;
    case RAFT_PACKET_STATE:
        raft_node_state_receive(node, packet);
        break;
    case RAFT_PACKET_REPLY:
        raft_node_forward_reply(node, packet);
        break;
    case RAFT_PACKET_HINT:
        raft_node_watch_hint(node, packet);
        break;
    case RAFT_PACKET_LINE:
        break;
    }
}

void raft_native_destroy(struct raft_node *base)
{
    struct raft_native *node = raft_native_of(base);
    ASSERT(!node->is_in_step);

    if (node->started) {
        raft_node_abandon(base);
        raft_comms_stop(node->ports.comms);
    }

    raft_sessions_thaw(&node->taking.sessions);
    raft_node_load_end(node, &node->fetch.load);
    raft_node_load_end(node, &node->recovery.load);
    raft_node_load_end(node, &node->install.load);
    raft_image_buffer_finish(&node->recovery.buffer);
    raft_image_buffer_finish(&node->taking.buffer);
    raft_image_buffer_finish(&node->fetch.buffer);
    raft_download_finish(&node->fetch.download);
    raft_image_buffer_finish(&node->install.buffer);
    while (raft_node_image_free_part(node)) { /* Each call frees only a part. */
    }

    raft_clients_finish(&node->clients);
    raft_proposals_finish(&node->gathered);
    raft_reads_finish(&node->reads);
    raft_sessions_destroy(&node->sessions);
    raft_outbox_finish(&node->outbox);
    raft_node_persists_finish(&node->persists, &node->tail);
    raft_tail_finish(&node->tail);
    raft_metadata_list_finish(&node->metadata);
    free(node->queue);
    free(node->core);
    free(node);
}

void raft_node_step(struct raft_native *node, struct raft_event *event)
{
    ASSERT(node->started);

    if (node->is_in_step) { /* An effect has caused this event: it waits in a ring for the loop
                               below. */
        ASSERT(event->type == RAFT_EVENT_SENT || event->type == RAFT_EVENT_PERSISTED ||
               event->type == RAFT_EVENT_DIFFERS || event->type == RAFT_EVENT_READ ||
               event->type == RAFT_EVENT_SNAPSHOT_RECEIVED ||
               event->type == RAFT_EVENT_TRANSFER_HELD);
        if (node->queue_count == node->queue_room) {
            node->queue = raft_array_grow_ring(node->queue, &node->queue_room, node->queue_head,
                                               sizeof *node->queue);
            ASSERT(node->queue_room <= EVENTS_MAX);
        }
        size_t slot = node->queue_head + node->queue_count++;
        node->queue[slot & (node->queue_room - 1)] = *event;
        return;
    }

    node->is_in_step = true;
    run_event(node, event);
    while (node->queue_count > 0) {
        struct raft_event next = node->queue[node->queue_head];
        node->queue_head = (node->queue_head + 1) & (node->queue_room - 1);
        node->queue_count--;
        run_event(node, &next);
    }

    node->queue_head = 0; /* Reuses the same memory. */
    node->is_in_step = false;

    raft_tail_trim(&node->tail, node->applied, node->options.tail_bytes_max);
    /* No peer gets entries that a snapshot has replaced. Reusing their memory saves page faults. */
    raft_tail_trim(&node->tail, MIN(node->applied, node->first - 1), COMPACTED_TAIL_BYTES);
}

/* Returns how long a duration on the node's own clock lasts on the host's. */
static raft_time scale_duration(const struct raft_native *node, raft_time duration)
{
    if (node->clock_rate_permille == RAFT_CLOCK_RATE_RIGHT) {
        return duration;
    }
    return duration * RAFT_CLOCK_RATE_RIGHT / node->clock_rate_permille;
}

void raft_native_set_clock_rate(struct raft_node *base, uint32_t permille)
{
    struct raft_native *node = raft_native_of(base);
    const struct raft_options *core = &node->options.core;
    if (permille == node->clock_rate_permille) {
        return;
    }

    node->clock_rate_permille = permille;
    struct raft_event event = {
        .type = RAFT_EVENT_TIMING,
        .timing = {.election_timeout = MAX(scale_duration(node, core->election_timeout), 2),
                   .heartbeat_interval = MAX(scale_duration(node, core->heartbeat_interval), 1)}};
    raft_node_step(node, &event);
}

/* Reads the stored state, and fills the start event from it. The caller frees *configs. */
static enum raft_error load_log(struct raft_native *node, struct raft_event *start,
                                struct raft_run *runs, struct raft_config_at **configs)
{
    struct raft_log_state state = {.term = 0}; /* Older adapters do not set all fields. */

    enum raft_error error = raft_node_folders_open(node);
    if (error == RAFT_OK) {
        error = raft_log_load(node->ports.log, &state);
    }
    if (error == RAFT_OK) {
        error = raft_node_durable_app_find(node, &state);
    }
    if (error != RAFT_OK) {
        return error;
    }

    raft_index from = state.commit > 0 ? state.commit : 1;
    error = raft_log_runs(node->ports.log, from, runs, node->options.limits.trail_runs_max,
                          &start->start.runs_count);
    if (error == RAFT_OK) {
        error = raft_node_configs_load(node, &state, configs, &start->start.configs_count);
    }
    if (error != RAFT_OK) {
        return error;
    }

    node->boots = state.boots;
    node->began_empty = state.term == 0 && state.last == 0;
    node->term = state.term;
    node->promised.term = state.term;
    node->promised.vote = state.vote;
    node->first = state.first;
    node->tail.first = state.last + 1;

    /* The seed differs for each node and each start, and so do the election timeouts and the
     * request ids. */
    uint64_t seed = raft_hash_u64(node->options.seed, state.boots);
    raft_random_seed(&node->random, raft_hash_u64(seed, node->options.core.id));

    start->start.term = state.term;
    start->start.vote = state.vote;
    start->start.commit = state.commit;
    start->start.last = state.last;
    start->start.first = state.first;
    start->start.lost = state.lost;
    start->start.runs = runs;
    start->start.config = &node->options.config;
    start->start.configs = *configs;
    start->start.nonce = raft_random_next(&node->random);
    start->start.fresh = node->options.fresh && state.term == 0 && state.last == 0;

    node->commit = state.commit;
    error = raft_node_snapshot_load(node, &state, start);
    raft_node_removal_load(node, start);
    raft_node_folders_load(node, start);
    return error == RAFT_OK ? force_role(node, start) : error;
}

/* Returns whether a node with this stored state can be a candidate or a leader. */
static bool may_have_campaigned(const struct raft_node_options *options,
                                const struct raft_event *start)
{
    raft_id self = options->core.id;

    /* It must be a voter that has voted for itself in a real term. The term table needs room for
     * the entries of that term. */
    return start->start.term > 0 && start->start.term < RAFT_TERM_MAX &&
           start->start.vote == self && start->start.configs_count == 0 &&
           (raft_config_flags(&options->config, self) & RAFT_MEMBER_VOTER) != 0 &&
           start->start.runs_count < options->limits.trail_runs_max;
}

/* Returns whether a node whose log ends at `last` can know this of a peer. */
static bool is_possible_peer(const struct raft_node_options *options,
                             const struct raft_known_peer *peer, raft_index last)
{
    if (peer->id == options->core.id || raft_config_flags(&options->config, peer->id) == 0) {
        return false;
    }

    return peer->match <= last && peer->next > peer->match && peer->next <= last + 1;
}

/* Adds options.role to the start event. A person has written this start state, so it may be
 * impossible: then returns RAFT_INVALID. */
static enum raft_error force_role(const struct raft_native *node, struct raft_event *start)
{
    const struct raft_node_options *options = &node->options;
    if (options->role == RAFT_ROLE_FOLLOWER) {
        return RAFT_OK;
    }

    if (!may_have_campaigned(options, start)) {
        return RAFT_INVALID;
    }

    for (uint32_t i = 0; i < options->peers_count; i++) {
        if (!is_possible_peer(options, &options->peers[i], start->start.last)) {
            return RAFT_INVALID;
        }
    }

    start->start.role = options->role;
    start->start.peers = options->peers;
    start->start.peers_count = options->peers_count;
    return RAFT_OK;
}

/* Returns what the core may do in an election. A node that cannot write cannot campaign. It
 * abstains, so that it forgets a silent leader. */
static enum raft_standing find_standing(struct raft_native *node, enum raft_event_type type)
{
    enum raft_standing standing = raft_node_folders_begin_step(node);
    bool abstains = node->space == RAFT_SPACE_GONE && !node->leading && type == RAFT_EVENT_TIME;
    return abstains ? RAFT_STANDING_ABSTAINS : standing;
}

/* Gives one event to the core, and executes its effects. */
static void run_event(struct raft_native *node, struct raft_event *event)
{
    struct raft_effects effects;
    node->events++;
    if (event->type != RAFT_EVENT_TIME) {
        read_clock(node);
    }

    event->now = node->now;
    event->entropy = draw_entropy(node);
    event->standing = find_standing(node, event->type);
    remember_source(node, event);

    if (event->type == RAFT_EVENT_PERSISTED) {
        complete_persists(node, event->persisted.seq);
    }
    if (event->type == RAFT_EVENT_SNAPSHOT_RECEIVED && !raft_node_fetch_accept(node, event)) {
        return;
    }

    raft_step(node->core, event, &effects);
    for (uint32_t i = 0; i < effects.count; i++) {
        raft_node_execute(node, &effects.list[i]);
    }

    node->source = nullptr;
    node->source_count = 0;
    raft_node_folders_update(node);

    /* Batches may have waited for this write. During a gathering they wait for its end instead. */
    if (event->type == RAFT_EVENT_PERSISTED && !node->gathers) {
        raft_node_replicate_retry(node);
    }
    if (event->type == RAFT_EVENT_PERSISTED && node->is_app_durable) {
        raft_node_apply(node); /* A durable app gets only entries that are written. */
    }

    const char *broken = node->options.check ? raft_check(node->core) : nullptr;
    if (broken != nullptr) {
        raft_assert_fail(__FILE__, __LINE__, broken);
    }
}

static uint64_t draw_entropy(struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    if (options->entropy != nullptr) {
        return scale_duration(node, options->entropy(options->entropy_context));
    }

    return raft_random_next(&node->random);
}

/* Reads the clock after an input has arrived. The process may have stalled since the host set the
 * time, and a lease must not begin before its message arrived (raft/lease.c). Timers use the host's
 * time, so that messages that already wait in the socket come first. */
static void read_clock(struct raft_native *node)
{
    if (node->options.clock != nullptr) {
        raft_time now = node->options.clock(node->options.clock_context);
        node->now = MAX(node->now, now);
    }
}

/* Remembers what the core's effects only refer to: the entries of this event, or its request for a
 * vote. */
static void remember_source(struct raft_native *node, const struct raft_event *event)
{
    if (event->type == RAFT_EVENT_PROPOSE) {
        node->source = event->propose.entries;
        node->source_count = event->propose.count;
        node->source_proposed = true;
    } else if (event->type == RAFT_EVENT_RECEIVE && event->receive->type == RAFT_MESSAGE_APPEND) {
        node->source = event->receive->append.entries;
        node->source_count = event->receive->append.count;
        node->source_proposed = false;
    } else if (event->type == RAFT_EVENT_RECEIVE && event->receive->type == RAFT_MESSAGE_VOTE) {
        node->base.vote_request = *event->receive;
    }
}

/* Handles a completed write before the core does, so that the messages that waited for it are sent
 * before new ones. */
static void complete_persists(struct raft_native *node, uint64_t seq)
{
    ASSERT(seq <= node->issued);
    if (seq <= node->durable) {
        return;
    }

    node->durable = seq;
    raft_outbox_release(&node->outbox, seq, raft_node_send_message, node);
    raft_node_persists_complete(&node->persists, &node->tail, seq);
    raft_node_fetch_persisted(node, seq);
}
