/* SPDX-License-Identifier: MIT
 *
 * The simulated nodes, disks and network of test_raft_random.c, with the checks of each step.
 */
#ifndef TESTS_UNIT_RAFT_RANDOM_WORLD_H
#define TESTS_UNIT_RAFT_RANDOM_WORLD_H

#include "unit/library/raft/raft_fixture.h"

#include <stdio.h>

#include "base/random.h"

enum {
    NODES_MAX = 5,
    WIRE_MAX = 64,
    TERMS_MAX = 4096,
    STEPS = 1200,
    CALM_STEPS = 12000,
    READS_MAX = 4096
};

/* A message in flight, with the terms of its entries. */
struct packet {
    struct raft_message message;
    raft_time at;
    raft_term terms[FX_ENTRIES_MAX];
};

/* A message that waits for a persist. */
struct held {
    struct raft_message message;
    uint64_t after;
};

struct member {
    struct fx fx;
    struct held held[256];
    uint32_t held_count;
    uint64_t durable; /* newest completed persist of this boot */
    bool down;
    raft_index commit;            /* highest one seen, also before crashes */
    struct raft_snapshot fetched; /* the last snapshot that the core requested; index 0 = none */
};

struct world {
    uint64_t seed;
    struct raft_random random;
    uint32_t nodes;
    bool calm;       /* no faults any more */
    bool leases;     /* reads use leases; all clocks are equal */
    uint32_t loss;   /* percent of messages */
    uint32_t twice;  /* percent of deliveries that leave a copy in flight */
    uint32_t late;   /* longest delay of a message, ms */
    uint32_t disk;   /* percent of steps in which a persist completes */
    uint32_t crash;  /* percent of faults that are crashes */
    bool compacts;   /* members take snapshots */
    uint64_t spread; /* largest difference between the election timers */
    uint64_t cut;    /* bit from * 8 + to: this link is cut */
    bool done;       /* the world ran to its end */
    raft_time now;
    struct member members[NODES_MAX];
    struct packet wire[WIRE_MAX];
    uint32_t wire_count;
    raft_id leaders[TERMS_MAX];         /* of each term */
    raft_term committed[FX_LOG_MAX];    /* term of each committed index, 0 = not yet */
    raft_term committed_in[FX_LOG_MAX]; /* the term in which it was committed */
    uint64_t boots;
    raft_index highest;           /* highest index that any node has committed */
    raft_index floors[READS_MAX]; /* of each read: the highest commit index when it began */
    uint64_t reads;               /* started so far */
    uint64_t reads_answered;      /* with an index */
};

static struct world world;

static inline bool chance(struct world *w, uint32_t percent)
{
    return raft_random_below(&w->random, 100) < percent;
}

static inline void put_on_wire(struct world *w, const struct raft_message *message,
                               const struct fx_log *log)
{
    struct packet *packet;

    if (w->wire_count == WIRE_MAX || (!w->calm && chance(w, w->loss)) ||
        (w->cut >> (message->from * 8 + message->to) & 1) != 0) {
        return;
    }
    packet = &w->wire[w->wire_count++];
    packet->message = *message;
    packet->at = w->now + raft_random_below(&w->random, w->calm ? 2000 : w->late * 1000);
    for (uint32_t i = 0; message->type == RAFT_MESSAGE_APPEND && i < message->append.count; i++) {
        packet->terms[i] = log->terms[message->append.prev_index + 1 + i];
    }
}

static inline void settle(struct world *w, struct member *m);

/* Sends a batch with at most a few entries, or reports that it was not sent. */
static inline void execute_batch(struct world *w, struct member *m, struct raft_effect batch)
{
    raft_index prev = batch.replicate.prev_index;
    raft_index most = prev + 1 + raft_random_below(&w->random, 6);
    raft_index last = batch.replicate.last_max < most ? batch.replicate.last_max : most;
    struct raft_message message = {.type = RAFT_MESSAGE_APPEND,
                                   .from = m->fx.options.id,
                                   .to = batch.replicate.peer,
                                   .term = batch.replicate.term,
                                   .id = batch.replicate.id};
    struct raft_event event = {.type = RAFT_EVENT_UNREACHABLE};

    assert_int_equal(batch.replicate.after, 0);
    assert_true(batch.replicate.prev_term == 0 ||
                batch.replicate.prev_term == m->fx.log.terms[prev]);
    /* The log has the requested entries and the term before them. */
    assert_true(prev == 0 || batch.replicate.prev_term != 0 || prev >= m->fx.status.first);
    assert_true(batch.replicate.last_max == prev || prev + 1 >= m->fx.status.first);
    if (!w->calm && chance(w, 2)) {
        event.unreachable.peer = batch.replicate.peer;
        fx_step(&m->fx, &event);
        settle(w, m);
        return;
    }
    message.append.prev_index = prev;
    message.append.prev_term = m->fx.log.terms[prev];
    message.append.commit = batch.replicate.commit;
    message.append.count = (uint32_t)(last - prev);
    put_on_wire(w, &message, &m->fx.log);
    fx_answer_batch(&m->fx, &batch, last);
    settle(w, m);
}

static inline void release_held(struct world *w, struct member *m)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < m->held_count; i++) {
        if (m->held[i].after <= m->durable) {
            put_on_wire(w, &m->held[i].message, &m->fx.log);
        } else {
            m->held[kept++] = m->held[i];
        }
    }
    m->held_count = kept;
}

static inline void check_member(struct world *w, struct member *m)
{
    const struct raft_status *s = &m->fx.status;

    assert_true(s->term < TERMS_MAX);
    if (s->role == RAFT_ROLE_LEADER) { /* Election safety. */
        assert_true(w->leaders[s->term] == 0 || w->leaders[s->term] == s->id);
        w->leaders[s->term] = s->id;
    }
    for (raft_index i = m->commit + 1; i <= s->commit; i++) { /* State machine safety. */
        if (i + 1 < s->first) {
            continue; /* Part of a snapshot. */
        }
        assert_true(w->committed[i] == 0 || w->committed[i] == m->fx.log.terms[i]);
        if (w->committed[i] == 0) {
            w->committed[i] = m->fx.log.terms[i];
            w->committed_in[i] = s->term;
        }
    }
    if (s->commit > m->commit) {
        m->commit = s->commit;
    }
    if (s->commit > w->highest) {
        w->highest = s->commit;
    }
    for (raft_index i = 1; i < FX_LOG_MAX && w->committed[i] != 0; i++) { /* Leader completeness. */
        if (s->role == RAFT_ROLE_LEADER && w->committed_in[i] < s->term && i + 1 >= s->first) {
            assert_true(i <= m->fx.log.last && m->fx.log.terms[i] == w->committed[i]);
        }
    }
}

/* Linearizable reads: the index must be at least the highest commit index when the read began. */
static inline void check_read(struct world *w, const struct raft_effect *effect)
{
    if (effect->read.refusal == RAFT_REFUSAL_NONE) {
        assert_true(effect->read.index >= w->floors[effect->read.id]);
        w->reads_answered++;
    }
}

static inline void ask_read(struct world *w, struct member *m)
{
    struct raft_event read = {.type = RAFT_EVENT_READ};

    if (w->reads < READS_MAX) {
        read.read.id = w->reads++;
        w->floors[read.read.id] = w->highest;
        fx_step(&m->fx, &read);
        settle(w, m);
    }
}

/* Executes the effects of the member's last step, and of the steps that follow from it. */
static inline void settle(struct world *w, struct member *m)
{
    struct raft_effect effects[RAFT_EFFECTS_MAX];
    uint32_t count = m->fx.count;

    check_member(w, m);
    memcpy(effects, m->fx.effects, count * sizeof *effects);
    m->fx.count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (effects[i].type == RAFT_EFFECT_SEND && m->held_count < 256) {
            m->held[m->held_count++] =
                (struct held){effects[i].send.message, effects[i].send.after};
        } else if (effects[i].type == RAFT_EFFECT_REPLICATE) {
            execute_batch(w, m, effects[i]);
        } else if (effects[i].type == RAFT_EFFECT_FETCH) {
            m->fetched = effects[i].fetch.snapshot;
        } else if (effects[i].type == RAFT_EFFECT_READ) {
            check_read(w, &effects[i]);
        }
    }
    release_held(w, m);
}

static inline void boot(struct world *w, struct member *m)
{
    m->held_count = 0;
    m->durable = 0;
    m->down = false;
    m->fetched.index = 0;
    m->fx.now = w->now;
    m->fx.entropy = raft_random_below(&w->random, w->spread);
    fx_boot(&m->fx, false, ++w->boots << 32);
    settle(w, m);
}

static inline void deliver(struct world *w, uint32_t place)
{
    struct packet packet = w->wire[place];
    struct member *m = &w->members[packet.message.to - 1];
    struct raft_entry entries[FX_ENTRIES_MAX];

    if (w->calm || !chance(w, w->twice)) { /* Otherwise a copy remains in flight. */
        w->wire[place] = w->wire[--w->wire_count];
    }
    if (m->down) {
        return;
    }
    if (packet.message.type == RAFT_MESSAGE_APPEND) {
        memset(entries, 0, sizeof entries);
        for (uint32_t i = 0; i < packet.message.append.count; i++) {
            entries[i].index = packet.message.append.prev_index + 1 + i;
            entries[i].term = packet.terms[i];
            entries[i].type = RAFT_ENTRY_COMMAND;
        }
        packet.message.append.entries = entries;
    }
    fx_receive(&m->fx, packet.message);
    settle(w, m);
}

/* A member takes a snapshot of entries that it has applied and stored. */
static inline void take_snapshot(struct world *w, struct member *m)
{
    raft_index durable = m->fx.status.durable;
    raft_index most = m->fx.applied < durable ? m->fx.applied : durable;
    raft_index least = m->fx.status.snapshot.index + 1;
    raft_index index;

    if (most < least) {
        return;
    }
    index = most - raft_random_below(&w->random, most - least + 1) / 2;
    fx_take(&m->fx, index,
            index + 1 - raft_random_below(&w->random, index + 2 - m->fx.status.first));
    settle(w, m);
}

/* A requested snapshot arrives, whatever has happened in the meantime. */
static inline void finish_fetch(struct world *w, struct member *m)
{
    struct raft_snapshot snapshot = m->fetched;

    m->fetched.index = 0;
    assert_int_equal(w->committed[snapshot.index], snapshot.term);
    fx_arrive(&m->fx, snapshot);
    settle(w, m);
}

/* Causes a random fault of a member, or a command of a user. */
static inline void disturb(struct world *w, struct member *m)
{
    struct raft_event transfer = {.type = RAFT_EVENT_TRANSFER};

    if (chance(w, w->crash)) { /* The member crashes and loses all but some of its open persists. */
        while (m->fx.queued > 0 && chance(w, 30)) {
            fx_write_one(&m->fx);
        }
        m->down = true;
        return;
    }
    switch (raft_random_below(&w->random, 24)) {
    case 0: /* Cuts some links, or heals all. */
        w->cut = chance(w, 50) ? 0 : raft_random_next(&w->random) & raft_random_next(&w->random);
        return;
    case 8: /* Cuts all links of one member. */
        w->cut = UINT64_C(0xff) << (m->fx.options.id * 8) | UINT64_C(0x0101010101010101)
                                                                << m->fx.options.id;
        return;
    case 1:
        fx_step(&m->fx, &transfer);
        break;
    case 2:
    case 6:
    case 7:
        fx_plain(&m->fx, RAFT_EVENT_CAMPAIGN);
        break;
    case 3:
        fx_plain(&m->fx, m->fx.status.disk_full ? RAFT_EVENT_SPACE_GONE : RAFT_EVENT_SPACE_LOW);
        break;
    case 4:
    case 5:
        fx_plain(&m->fx, RAFT_EVENT_SPACE_BACK);
        break;
    default:
        if (m->fx.status.role != RAFT_ROLE_LEADER || m->fx.log.last > FX_LOG_MAX / 2) {
            return;
        }
        fx_propose(&m->fx, 1 + (uint32_t)raft_random_below(&w->random, 3), 10);
        break;
    }
    settle(w, m);
}

/* One member handles an event. */
static inline void live(struct world *w, struct member *m)
{
    m->fx.now = w->now;
    m->fx.entropy = raft_random_below(&w->random, w->spread);
    if (m->down) {
        if (w->calm || chance(w, 20)) {
            boot(w, m);
        }
        return;
    }
    if (m->fx.queued > 0 && (w->calm || chance(w, w->disk))) {
        m->durable = m->fx.queue[0].seq;
        fx_persist_one(&m->fx);
        settle(w, m);
    }
    if (m->fetched.index != 0 && chance(w, 10)) {
        finish_fetch(w, m);
    }
    if (w->compacts && chance(w, 5)) {
        take_snapshot(w, m);
    }
    if (w->now >= m->fx.deadline) {
        fx_plain(&m->fx, RAFT_EVENT_TIME);
        settle(w, m);
    }
    if (!w->calm && chance(w, 25)) {
        disturb(w, m);
    }
    if (!m->down && chance(w, 10)) {
        ask_read(w, m);
    }
}

static inline void tick(struct world *w)
{
    w->now += 1 + raft_random_below(&w->random, 10000);
    for (uint32_t i = 0; i < w->nodes; i++) {
        live(w, &w->members[i]);
    }
    for (uint32_t i = 0; i < w->wire_count;) {
        uint32_t before = w->wire_count;

        if (w->wire[i].at <= w->now) {
            w->wire[i].at = w->now + 1 + raft_random_below(&w->random, 90000);
            w->members[w->wire[i].message.to - 1].fx.now = w->now;
            deliver(w, i);
        }
        i += w->wire_count >= before;
    }
}

#endif
