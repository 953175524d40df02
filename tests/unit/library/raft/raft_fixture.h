/* SPDX-License-Identifier: MIT
 *
 * Gives events to the core of raft_host_fixture.h, finds its effects, and makes it the leader.
 */
#ifndef RAFT_TESTS_UNIT_RAFT_FIXTURE_H
#define RAFT_TESTS_UNIT_RAFT_FIXTURE_H

#include "unit/library/raft/raft_host_fixture.h"

static inline struct raft_snapshot fx_snapshot(raft_index index, raft_term term)
{
    return (struct raft_snapshot){.index = index, .term = term, .bytes = 100, .checksum = index};
}

/* The host stores a snapshot of its applied state; the log then begins at first. */
static inline void fx_take(struct fx *fx, raft_index index, raft_index first)
{
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_TAKEN};

    assert_true(index <= fx->applied && index <= fx->status.durable);
    fx->disk.snapshot = fx_snapshot(index, fx->disk.log.terms[index]);
    fx->disk.first = first;
    if (fx->disk.commit <= index) {
        fx->disk.commit = index;
    }
    event.taken.snapshot = fx->disk.snapshot;
    event.taken.first = first;
    fx_step(fx, &event);
}

/* The image of a snapshot has been fetched; its configuration is that of the fixture. */
static inline void fx_arrive(struct fx *fx, struct raft_snapshot snapshot)
{
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_RECEIVED};

    event.received.snapshot = snapshot;
    event.received.config = &fx->config;
    fx_step(fx, &event);
}

static inline void fx_plain(struct fx *fx, enum raft_event_type type)
{
    struct raft_event event = {.type = type};

    fx_step(fx, &event);
}

static inline void fx_pass(struct fx *fx, raft_time duration)
{
    fx->now += duration;
    fx_plain(fx, RAFT_EVENT_TIME);
}

/* Lets the election timer of a follower or candidate fire. */
static inline void fx_time_out(struct fx *fx)
{
    fx->now = fx->status.election_deadline;
    fx_plain(fx, RAFT_EVENT_TIME);
}

static inline void fx_receive(struct fx *fx, struct raft_message message)
{
    struct raft_event event = {.type = RAFT_EVENT_RECEIVE, .receive = &message};

    if (message.to == 0) {
        message.to = fx->options.id;
    }
    fx_step(fx, &event);
}

static inline void fx_vote(struct fx *fx, raft_id from, raft_term term, struct raft_vote vote)
{
    fx_receive(fx,
               (struct raft_message){
                   .type = RAFT_MESSAGE_VOTE, .from = from, .term = term, .id = 77, .vote = vote});
}

/* An append whose entries have these terms (a list that ends with 0; nullptr = a heartbeat). */
static inline void fx_append(struct fx *fx, raft_id from, raft_term term, struct raft_append append,
                             const raft_term *terms)
{
    struct raft_entry entries[FX_ENTRIES_MAX];

    memset(entries, 0, sizeof entries);
    append.count = 0;
    for (uint32_t i = 0; terms != nullptr && terms[i] != 0; i++) {
        entries[i].index = append.prev_index + 1 + i;
        entries[i].term = terms[i];
        entries[i].type = RAFT_ENTRY_COMMAND;
        append.count++;
    }
    append.entries = entries;
    fx_receive(
        fx,
        (struct raft_message){
            .type = RAFT_MESSAGE_APPEND, .from = from, .term = term, .id = 88, .append = append});
}

/* The leader of a term offers a snapshot. */
static inline void fx_offer(struct fx *fx, raft_id from, raft_term term,
                            struct raft_snapshot snapshot)
{
    fx_receive(fx, (struct raft_message){.type = RAFT_MESSAGE_SNAPSHOT,
                                         .from = from,
                                         .term = term,
                                         .id = 99,
                                         .snapshot = snapshot});
}

static inline void fx_ack(struct fx *fx, raft_id from, uint64_t id, raft_index index)
{
    fx_receive(fx, (struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY,
                                         .from = from,
                                         .term = fx->status.term,
                                         .id = id,
                                         .append_reply = {.ok = true, .index = index}});
}

static inline void fx_propose(struct fx *fx, uint32_t count, uint32_t bytes)
{
    struct raft_entry entries[FX_ENTRIES_MAX];
    struct raft_event event = {.type = RAFT_EVENT_PROPOSE};

    memset(entries, 0, sizeof entries);
    for (uint32_t i = 0; i < count && i < FX_ENTRIES_MAX; i++) {
        entries[i].type = RAFT_ENTRY_COMMAND;
        entries[i].bytes = bytes;
    }
    event.propose.entries = entries;
    event.propose.count = count;
    fx_step(fx, &event);
}

/* Returns the nth effect of a type in the last step, nullptr if there is none. */
static inline const struct raft_effect *fx_find(const struct fx *fx, enum raft_effect_type type,
                                                uint32_t nth)
{
    for (uint32_t i = 0; i < fx->count; i++) {
        if (fx->effects[i].type == type && nth-- == 0) {
            return &fx->effects[i];
        }
    }
    return nullptr;
}

/* Returns the message sent to a peer in the last step, nullptr if none. */
static inline const struct raft_effect *fx_sent_to(const struct fx *fx, raft_id to)
{
    for (uint32_t i = 0; i < fx->count; i++) {
        if (fx->effects[i].type == RAFT_EFFECT_SEND && fx->effects[i].send.message.to == to) {
            return &fx->effects[i];
        }
    }
    return nullptr;
}

/* Returns the last batch for a peer in the last step, nullptr if none. */
static inline const struct raft_effect *fx_batch_for(const struct fx *fx, raft_id peer)
{
    const struct raft_effect *found = nullptr;

    for (uint32_t i = 0; i < fx->count; i++) {
        if (fx->effects[i].type == RAFT_EFFECT_REPLICATE && fx->effects[i].replicate.peer == peer) {
            found = &fx->effects[i];
        }
    }
    return found;
}

static inline uint32_t fx_count(const struct fx *fx, enum raft_effect_type type)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < fx->count; i++) {
        count += fx->effects[i].type == type;
    }
    return count;
}

/* Requests a change to these members; returns the reply. */
static inline enum raft_refusal fx_change(struct fx *fx, const struct raft_config *target,
                                          raft_index base)
{
    struct raft_event event = {.type = RAFT_EVENT_CHANGE,
                               .change = {.target = target, .base = base}};

    fx_step(fx, &event);
    assert_int_equal(fx_count(fx, RAFT_EFFECT_CHANGED), 1);
    return fx_find(fx, RAFT_EFFECT_CHANGED, 0)->changed.refusal;
}

static inline const struct raft_effect *fx_trace(const struct fx *fx, enum raft_trace_code code)
{
    return trace_find(fx->effects, fx->count, code);
}

static inline bool fx_traced(const struct fx *fx, enum raft_trace_code code)
{
    return fx_trace(fx, code) != nullptr;
}

/* Whether the last step reported a substate. */
static inline bool fx_showed(const struct fx *fx, enum raft_substate substate)
{
    for (uint32_t i = 0; i < fx->count; i++) {
        if (fx->effects[i].type == RAFT_EFFECT_SUBSTATE &&
            fx->effects[i].substate.substate == substate) {
            return true;
        }
    }
    return false;
}

static inline void fx_answer_batch(struct fx *fx, const struct raft_effect *batch, raft_index last)
{
    struct raft_event event = {.type = RAFT_EVENT_SENT};

    event.sent.peer = batch->replicate.peer;
    event.sent.id = batch->replicate.id;
    event.sent.last = last;
    fx_step(fx, &event);
}

static inline void fx_vote_reply(struct fx *fx, raft_id from, bool pre, bool granted)
{
    fx_receive(fx, (struct raft_message){.type = RAFT_MESSAGE_VOTE_REPLY,
                                         .from = from,
                                         .term = fx->status.term + (pre && granted),
                                         .id = fx->raft->next_id - 1,
                                         .vote_reply = {.pre = pre, .granted = granted}});
}

/* Makes the node the leader of the next term, with votes of 2, 3, ... and all its writes
 * durable. If the cluster has more than one voter, effects contains the batches of its first
 * step as leader. */
static inline void fx_lead(struct fx *fx)
{
    raft_id voter = fx->options.id == 1 ? 2 : 1;

    fx_time_out(fx);
    fx_persist_all(fx);
    while (fx->status.role != RAFT_ROLE_LEADER) {
        fx_vote_reply(fx, voter, fx->raft->candidate.pre, true);
        voter += voter + 1 == fx->options.id ? 2 : 1;
        if (fx->status.role == RAFT_ROLE_CANDIDATE && fx->queued > 0) {
            fx_persist_all(fx);
            voter = fx->options.id == 1 ? 2 : 1;
        }
    }
}

static inline const struct raft_peer_status *fx_peer(const struct fx *fx, raft_id id)
{
    for (uint32_t i = 0; i < fx->status.peers_count; i++) {
        if (fx->status.peers[i].id == id) {
            return &fx->status.peers[i];
        }
    }
    return nullptr;
}

/* Sends the open batch to a peer in full and acknowledges it; returns the batch's id. */
static inline uint64_t fx_carry(struct fx *fx, raft_id peer)
{
    struct raft_effect batch;

    assert_non_null(fx_batch_for(fx, peer));
    batch = *fx_batch_for(fx, peer);
    fx_answer_batch(fx, &batch, batch.replicate.last_max);
    fx_ack(fx, peer, batch.replicate.id, batch.replicate.last_max);
    return batch.replicate.id;
}

/* A leader of term 2 of three nodes. Its log has only the no-op, and peer 2 is in state
 * "replicate". */
static inline void fx_lead_with_peer(struct fx *fx)
{
    fx_init(fx, 1, 3);
    fx_start(fx, 1, nullptr);
    fx_lead(fx);
    fx_carry(fx, 2);
    fx_persist_all(fx);
    assert_int_equal(fx_peer(fx, 2)->state, RAFT_PROGRESS_REPLICATE);
    assert_int_equal(fx->status.commit, 1);
}

#endif
