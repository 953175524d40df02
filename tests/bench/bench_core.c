/* SPDX-License-Identifier: MIT
 *
 * bench_core NODES AT_ONCE ENTRIES: prints the processor time of the core for an entry, in
 * nanoseconds: from its proposal until all nodes have committed it.
 *
 * The cores of a whole cluster run in one thread, without lib/library/node. Messages are handed
 * over in memory, without a codec. All writes of a node are on disk before its next message leaves.
 * As in lib/library/node, one event proposes all entries that are there at once. The next ones
 * follow when all nodes have committed these.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "raft/config.h"
#include "raft/raft.h"

enum {
    NODES_MAX = 15,
    AT_ONCE_MAX = 1024,
    RING = 4 * AT_ONCE_MAX, /* entries that are kept */
    WIRE = 64 * NODES_MAX,  /* messages and batches under way */
    ENTRY_BYTES = 128,
    T = 1000 * 1000,
    ROUND_US = 100 /* virtual time between two groups of entries */
};

struct node {
    struct raft *core;
    uint64_t issued;  /* newest write */
    uint64_t durable; /* newest write that is on disk */
    raft_index applied;
    raft_time deadline;
};

struct batch {
    raft_id from;
    struct raft_effect effect; /* replicate */
};

static struct node nodes[NODES_MAX + 1];
static uint32_t nodes_count;
static raft_time now;
static uint64_t entropy = 1;
static struct raft_entry commands[AT_ONCE_MAX];
static struct raft_entry entries[2 * RING]; /* each one twice, so that any batch is in one piece */
static struct raft_event event;    /* reused: clearing one would take as long as a short step */
static struct batch batches[WIRE]; /* rings */
static uint32_t batches_first;
static uint32_t batches_end;
static struct raft_message messages[WIRE];
static uint32_t messages_first;
static uint32_t messages_end;

static void store_entry(raft_index index, raft_term term, enum raft_entry_type type)
{
    struct raft_entry *entry = &entries[index % RING];
    *entry = (struct raft_entry){index, term, type, ENTRY_BYTES, nullptr};
    entry[RING] = *entry;
}

static void execute(raft_id id, const struct raft_effect *effect)
{
    struct node *node = &nodes[id];
    if (effect->type == RAFT_EFFECT_PERSIST) {
        node->issued = effect->persist.seq;
        if (effect->persist.noop) {
            store_entry(effect->persist.append_first, effect->persist.term, RAFT_ENTRY_NOOP);
        }
    } else if (effect->type == RAFT_EFFECT_SEND) {
        ASSERT(messages_end - messages_first < WIRE);
        messages[messages_end++ % WIRE] = effect->send.message;
    } else if (effect->type == RAFT_EFFECT_REPLICATE) {
        ASSERT(batches_end - batches_first < WIRE);
        batches[batches_end++ % WIRE] = (struct batch){id, *effect};
    } else if (effect->type == RAFT_EFFECT_PROPOSED) {
        ASSERT(effect->proposed.refusal == RAFT_REFUSAL_NONE);
        for (uint32_t i = 0; i < event.propose.count; i++) {
            store_entry(effect->proposed.first + i, effect->proposed.term, RAFT_ENTRY_COMMAND);
        }
    } else if (effect->type == RAFT_EFFECT_APPLY) {
        node->applied = effect->apply.last;
    } else if (effect->type == RAFT_EFFECT_DEADLINE) {
        node->deadline = effect->deadline.at;
    }
}

static void step(raft_id id, enum raft_event_type type)
{
    struct raft_effects effects;
    event.type = type;
    event.now = now;
    event.entropy = entropy += 0x9e3779b97f4a7c15;
    raft_step(nodes[id].core, &event, &effects);
    for (uint32_t i = 0; i < effects.count; i++) {
        execute(id, &effects.list[i]);
    }
}

/* Sends a batch and reports it to the leader. */
static void send_batch(const struct batch *batch)
{
    const struct raft_effect *effect = &batch->effect;
    uint32_t count = (uint32_t)(effect->replicate.last_max - effect->replicate.prev_index);
    struct raft_message append = {
        .type = RAFT_MESSAGE_APPEND,
        .from = batch->from,
        .to = effect->replicate.peer,
        .term = effect->replicate.term,
        .id = effect->replicate.id,
        .append = {.prev_index = effect->replicate.prev_index,
                   .prev_term = effect->replicate.prev_term,
                   .commit = effect->replicate.commit,
                   .count = count,
                   .entries = &entries[(effect->replicate.prev_index + 1) % RING]}};
    ASSERT(messages_end - messages_first < WIRE);
    messages[messages_end++ % WIRE] = append;
    event.sent.peer = append.to;
    event.sent.id = append.id;
    event.sent.last = effect->replicate.last_max;
    event.sent.bytes = count * ENTRY_BYTES;
    step(batch->from, RAFT_EVENT_SENT);
}

static void complete_writes(void)
{
    for (raft_id id = 1; id <= nodes_count; id++) {
        if (nodes[id].durable < nodes[id].issued) {
            nodes[id].durable = nodes[id].issued;
            event.persisted.seq = nodes[id].issued;
            step(id, RAFT_EVENT_PERSISTED);
        }
    }
}

/* Returns when there is nothing left to send, to write or to receive. */
static void settle(void)
{
    while (batches_first != batches_end || messages_first != messages_end) {
        while (batches_first != batches_end) {
            send_batch(&batches[batches_first++ % WIRE]);
        }
        complete_writes();
        for (uint32_t end = messages_end; messages_first != end;) {
            const struct raft_message *message = &messages[messages_first++ % WIRE];
            event.receive = message;
            step(message->to, RAFT_EVENT_RECEIVE);
        }
        complete_writes();
    }
}

static void start_nodes(void)
{
    const struct raft_limits limits = raft_limits_default();
    struct raft_config config;
    raft_config_voters(&config, nodes_count);
    for (raft_id id = 1; id <= nodes_count; id++) {
        const struct raft_options options = {.id = id,
                                             .election_timeout = T,
                                             .heartbeat_interval = T / 10,
                                             .pre_vote = true,
                                             .check_quorum = true};
        void *memory = malloc(raft_layout(&limits));
        ASSERT(memory != nullptr);
        nodes[id].core = raft_init(memory, raft_layout(&limits), &limits, &options);
        event = (struct raft_event){.start = {.config = &config, .nonce = id}};
        step(id, RAFT_EVENT_START);
    }
    step(1, RAFT_EVENT_CAMPAIGN);
    settle();
}

/* Lets the time pass, so that each node gets its timers and a leader sends its heartbeats. */
static void pass_time(void)
{
    now += ROUND_US;
    for (raft_id id = 1; id <= nodes_count; id++) {
        if (now >= nodes[id].deadline) {
            step(id, RAFT_EVENT_TIME);
        }
    }
}

static void replicate(uint32_t at_once)
{
    raft_index last = nodes[1].applied + at_once;
    pass_time();
    event.propose.entries = commands;
    event.propose.count = at_once;
    step(1, RAFT_EVENT_PROPOSE);
    settle();
    for (raft_id id = 1; id <= nodes_count; id++) {
        ASSERT(nodes[id].applied == last);
    }
}

static double read_cpu_ns(void)
{
    struct timespec time;
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time); /* This clock always exists. */
    return (double)time.tv_sec * 1e9 + (double)time.tv_nsec;
}

int main(int argc, char **argv)
{
    uint32_t at_once = argc == 4 ? (uint32_t)strtoul(argv[2], nullptr, 10) : 0;
    uint64_t rounds = at_once > 0 ? strtoull(argv[3], nullptr, 10) / at_once : 0;
    nodes_count = argc == 4 ? (uint32_t)strtoul(argv[1], nullptr, 10) : 0;
    if (nodes_count < 1 || nodes_count > NODES_MAX || at_once > AT_ONCE_MAX || rounds == 0) {
        fprintf(stderr, "usage: bench_core NODES AT_ONCE ENTRIES\n");
        return 2;
    }
    start_nodes();
    for (uint32_t i = 0; i < at_once; i++) {
        commands[i] = (struct raft_entry){.type = RAFT_ENTRY_COMMAND, .bytes = ENTRY_BYTES};
    }
    double start = read_cpu_ns();
    for (uint64_t i = 0; i < rounds; i++) {
        replicate(at_once);
    }
    printf("%.1f\n", (read_cpu_ns() - start) / (double)(rounds * at_once));
    for (raft_id id = 1; id <= nodes_count; id++) {
        free(nodes[id].core);
    }
    return 0;
}
