/* SPDX-License-Identifier: MIT
 *
 * What the gate costs a node while it is open and there are no breakpoints: the CPU time of a
 * leader of three nodes for one command, with and without a gate. The network, the log and the
 * followers are in memory and cost almost nothing. gate.sh compares the difference with the CPU
 * time of a command on a real node.
 *
 * Both nodes run in turn, many times, and the medians are compared: other processes disturb both in
 * the same way.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "app/kv.h"
#include "base/assert.h"
#include "gate/gate.h"

constexpr int ROUNDS = 401;
constexpr int COMMANDS = 2000;
constexpr int REPLIES_MAX = 64;
constexpr int T = 1000 * 1000;

struct leader {
    struct raft_writer writer; /* first: the port */
    struct raft_log *log;
    struct raft_comms *comms;
    struct raft_app *app;
    struct raft_gate *gate;         /* nullptr = none */
    struct raft_gate_input outcome; /* of the last write */
    struct raft_node *node;
    struct raft_breaks breaks;
    raft_time now;
    uint64_t written; /* newest write that was submitted */
    uint64_t durable;
    bool is_storing; /* a snapshot */
    uint64_t seq;    /* of the newest command */
    uint64_t answers;
    struct raft_message replies[REPLIES_MAX]; /* of the followers */
    uint32_t replies_count;
    double rounds[ROUNDS]; /* nanoseconds a command */
};

static void submit(struct raft_writer *writer, uint64_t seq, const struct raft_log_write *write)
{
    (void)write;
    ((struct leader *)writer)->written = seq;
}

static void store(struct raft_writer *writer, const struct raft_snapshot *snapshot,
                  const void *image, raft_index first)
{
    (void)snapshot;
    (void)image;
    (void)first;
    ((struct leader *)writer)->is_storing = true;
}

/* The followers accept everything. */
static void answer(void *context, const struct raft_packet *packet,
                   const struct raft_address *address)
{
    struct leader *leader = context;
    const struct raft_message *message = &packet->message;
    (void)address;
    if (packet->kind == RAFT_PACKET_REPLY) {
        leader->answers += packet->reply.status == RAFT_REPLY_OK;
        return;
    }
    ASSERT(packet->kind == RAFT_PACKET_MESSAGE && leader->replies_count < REPLIES_MAX);
    struct raft_message *reply = &leader->replies[leader->replies_count++];
    *reply = (struct raft_message){
        .from = message->to, .to = message->from, .term = message->term, .id = message->id};
    if (message->type == RAFT_MESSAGE_VOTE) {
        reply->type = RAFT_MESSAGE_VOTE_REPLY;
        reply->vote_reply.granted = true;
    } else {
        reply->type = RAFT_MESSAGE_APPEND_REPLY;
        reply->append_reply.ok = true;
        reply->append_reply.index = message->append.prev_index + message->append.count;
        reply->append_reply.last = reply->append_reply.index;
    }
}

static void deliver(struct leader *leader, const struct raft_packet *packet)
{
    static const struct raft_address address = {.data = {1}, .bytes = 1};
    raft_comms_memory_deliver(leader->comms, packet, &address);
}

static void tell_persisted(struct raft_gate_input *outcome)
{
    const struct leader *leader =
        (struct leader *)((char *)outcome - offsetof(struct leader, outcome));
    raft_node_persisted(leader->node, outcome->number);
}

static const struct raft_gate_input_ops outcome_ops = {.deliver = tell_persisted};

/* Completes all writes and delivers all replies, until nothing is left. */
static void settle(struct leader *leader)
{
    while (leader->durable < leader->written || leader->replies_count > 0) {
        if (leader->durable < leader->written) {
            leader->durable = leader->written;
            if (leader->gate != nullptr) {
                leader->outcome = (struct raft_gate_input){.ops = &outcome_ops,
                                                           .kind = RAFT_GATE_OUTCOME,
                                                           .has_point = true,
                                                           .number = leader->durable};
                bool is_given = raft_gate_give(leader->gate, &leader->outcome);
                ASSERT(is_given);
            } else {
                raft_node_persisted(leader->node, leader->durable);
            }
        }
        if (leader->is_storing) {
            leader->is_storing = false;
            raft_node_stored(leader->node, RAFT_OK);
        }
        uint32_t count = leader->replies_count;
        struct raft_message replies[REPLIES_MAX];
        memcpy(replies, leader->replies, count * sizeof replies[0]);
        leader->replies_count = 0;
        for (uint32_t i = 0; i < count; i++) {
            const struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE,
                                               .from = replies[i].from,
                                               .to = 1,
                                               .id = replies[i].id,
                                               .message = replies[i]};
            deliver(leader, &packet);
        }
    }
}

static uint64_t count_hit(void *context, uint32_t place)
{
    (void)context;
    return place;
}

static void note_hit(void *context, const struct raft_hit *hit)
{
    (void)context;
    (void)hit;
}

static void start_leader(struct leader *leader, bool has_gate)
{
    static const struct raft_writer_ops ops = {.submit = submit, .store = store};
    const struct raft_log_identity identity = {.cluster = 1, .node = 1};
    struct raft_node_options options = {
        .core = {.id = 1, .election_timeout = T, .heartbeat_interval = T / 10},
        .limits = raft_limits_default(),
        .seed = 1};
    const struct raft_gate_options gate = {.self = 1,
                                           .now = &leader->now,
                                           .breaks = &leader->breaks,
                                           .count = count_hit,
                                           .hit = note_hit};
    raft_config_voters(&options.config, 3);
    leader->writer.ops = &ops;
    leader->log = raft_log_memory_open(&identity);
    leader->comms = raft_comms_memory_create(1, answer, leader);
    leader->app = raft_app_kv_create();
    struct raft_node_ports ports = {.log = leader->log,
                                    .writer = &leader->writer,
                                    .comms = leader->comms,
                                    .app = leader->app,
                                    .serializer = raft_serializer_msgpack()};
    raft_breaks_init(&leader->breaks);
    if (has_gate) {
        leader->gate = raft_gate_create(&gate);
        raft_gate_wrap(leader->gate, &ports);
    }
    leader->node = raft_node_create(&options, &ports);
    if (has_gate) {
        raft_gate_attach(leader->gate, leader->node);
    }
    enum raft_error error = raft_node_start(leader->node, 0);
    ASSERT(error == RAFT_OK);
    raft_node_campaign(leader->node);
    settle(leader);
}

static void stop_leader(struct leader *leader)
{
    raft_node_destroy(&leader->node);
    raft_gate_destroy(&leader->gate);
    raft_comms_destroy(&leader->comms);
    raft_app_destroy(&leader->app);
    raft_log_close(&leader->log);
}

static double read_cpu(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now); /* This clock always exists. */
    return (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
}

static double run_round(struct leader *leader)
{
    uint8_t bytes[64];
    const struct raft_kv_command command = {.op = RAFT_KV_PUT, .key = {"k", 1}, .value = {"v", 1}};
    struct raft_packet packet = {.kind = RAFT_PACKET_REQUEST, .to = 1};
    packet.request.command.data = bytes;
    packet.request.command.bytes = raft_kv_encode(&command, bytes, sizeof bytes);
    double start = read_cpu();
    for (uint32_t i = 0; i < COMMANDS; i++) {
        packet.request.seq = packet.id = ++leader->seq;
        deliver(leader, &packet);
        settle(leader);
    }
    return (read_cpu() - start) / COMMANDS;
}

static int compare(const void *a, const void *b)
{
    double left = *(const double *)a;
    double right = *(const double *)b;
    return (left > right) - (left < right);
}

static double find_median(struct leader *leader)
{
    ASSERT(leader->answers == (uint64_t)ROUNDS * COMMANDS);
    qsort(leader->rounds, ROUNDS, sizeof leader->rounds[0], compare);
    return leader->rounds[ROUNDS / 2];
}

int main(void)
{
    static struct leader leaders[2];
    for (uint32_t i = 0; i < 2; i++) {
        start_leader(&leaders[i], i == 1);
    }
    for (uint32_t round = 0; round < ROUNDS; round++) {
        for (uint32_t i = 0; i < 2; i++) {
            leaders[i].rounds[round] = run_round(&leaders[i]);
        }
    }
    double without = find_median(&leaders[0]);
    double with = find_median(&leaders[1]);
    printf("without_ns %.0f with_ns %.0f\n", without, with);
    for (uint32_t i = 0; i < 2; i++) {
        stop_leader(&leaders[i]);
    }
    return 0;
}
