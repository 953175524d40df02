/* SPDX-License-Identifier: MIT
 *
 * One node whose ports complete only when the test says so.
 */
#ifndef RAFT_TESTS_UNIT_NODE_LOOP_FIXTURE_H
#define RAFT_TESTS_UNIT_NODE_LOOP_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "unit/library/node_fixture.h"

enum { SENT_MAX = 256, T = 100 * 1000, WRITES_MAX = 64 };

struct fixture {
    struct raft_writer writer;                         /* first: the port */
    void (*adjust)(struct raft_node_options *options); /* before build(); may be nullptr */
    struct raft_log *log;
    struct raft_comms *comms;
    struct raft_app *app;
    struct raft_node *node;
    struct raft_node_observer observer;
    struct raft_packet sent[SENT_MAX];
    uint8_t results[SENT_MAX][64]; /* of replies */
    unsigned sent_count;
    struct raft_log_write writes[WRITES_MAX]; /* not completed; the entries are copied */
    uint64_t seqs[WRITES_MAX];
    unsigned writes_count;
    uint64_t read_token; /* the open read, 0 = none */
    raft_index read_first;
    raft_index read_last;
    size_t read_bytes;
    unsigned promises;
    raft_id promised_vote;
    raft_index promised_acked;
    unsigned done_calls;
    enum raft_reply_status done_status;
};

static inline void submit(struct raft_writer *writer, uint64_t seq,
                          const struct raft_log_write *write)
{
    struct fixture *f = (struct fixture *)writer;
    assert_true(f->writes_count < WRITES_MAX);
    struct raft_entry *entries = calloc(write->count + 1, sizeof *entries);
    assert_non_null(entries);
    if (write->count > 0) {
        memcpy(entries, write->entries, write->count * sizeof *entries);
    }
    f->writes[f->writes_count] = *write;
    f->writes[f->writes_count].entries = entries;
    f->seqs[f->writes_count++] = seq;
}

static inline void read_range(struct raft_writer *writer, uint64_t token, raft_index first,
                              raft_index last, size_t bytes_max)
{
    struct fixture *f = (struct fixture *)writer;
    f->read_token = token;
    f->read_first = first;
    f->read_last = last;
    f->read_bytes = bytes_max;
}

static const struct raft_writer_ops writer_ops = {.submit = submit, .read = read_range};

static inline void keep_sent(void *context, const struct raft_packet *packet,
                             const struct raft_address *address)
{
    struct fixture *f = context;
    (void)address;
    assert_true(f->sent_count < SENT_MAX);
    struct raft_packet *copy = &f->sent[f->sent_count];
    *copy = *packet;
    if (packet->kind == RAFT_PACKET_REPLY && packet->reply.result.bytes > 0) {
        assert_true(packet->reply.result.bytes <= 64);
        memcpy(f->results[f->sent_count], packet->reply.result.data, packet->reply.result.bytes);
        copy->reply.result.data = f->results[f->sent_count];
    }
    f->sent_count++;
}

static inline void see_promise(void *context, raft_term term, raft_id vote, raft_index acked)
{
    struct fixture *f = context;
    assert_true(term > 0);
    f->promises++;
    f->promised_vote = vote;
    f->promised_acked = acked;
}

/* Completes the oldest writes, up to count. */
static inline void complete(struct fixture *f, unsigned count)
{
    while (count > 0 && f->writes_count > 0) {
        assert_int_equal(raft_log_write(f->log, &f->writes[0], 1), RAFT_OK);
        uint64_t seq = f->seqs[0];
        free((void *)(uintptr_t)f->writes[0].entries);
        f->writes_count--;
        memmove(f->writes, f->writes + 1, f->writes_count * sizeof f->writes[0]);
        memmove(f->seqs, f->seqs + 1, f->writes_count * sizeof f->seqs[0]);
        raft_node_persisted(f->node, seq);
        count--;
    }
}

static inline void complete_all(struct fixture *f)
{
    while (f->writes_count > 0) {
        complete(f, 1);
    }
}

static inline void answer_read(struct fixture *f)
{
    static struct raft_entry entries[512];
    static uint8_t buffer[RAFT_SESSION_NAME_BYTES + RAFT_COMMAND_BYTES_MAX];
    uint32_t count = 512;
    uint64_t token = f->read_token;
    assert_true(token != 0);
    f->read_token = 0;
    assert_true(f->read_bytes <= sizeof buffer);
    enum raft_error error =
        raft_log_read(f->log, f->read_first, f->read_last, f->read_bytes, entries, &count, buffer);
    raft_node_entries(f->node, token, error, entries, error == RAFT_OK ? count : 0);
}

static inline void build(struct fixture *f, uint32_t voters, size_t tail_bytes_max)
{
    struct raft_log_identity identity = {.cluster = 1, .node = 1};
    struct raft_node_options options = choose_node_options(voters, T);
    options.tail_bytes_max = tail_bytes_max;
    options.clients_max = 4;
    if (f->adjust != nullptr) {
        f->adjust(&options);
    }
    if (f->log == nullptr) {
        f->log = raft_log_memory_open(&identity);
    }
    f->writer.ops = &writer_ops;
    f->comms = raft_comms_memory_create(1, keep_sent, f);
    struct raft_node_ports ports = {.log = f->log, .writer = &f->writer, .comms = f->comms};
    f->node = make_node(&options, ports, &f->app);
    f->observer = (struct raft_node_observer){.context = f, .promise = see_promise};
    raft_node_observe(f->node, &f->observer);
    assert_int_equal(raft_node_start(f->node, 0), RAFT_OK);
}

static inline int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);
    *state = f;
    return f == nullptr;
}

static inline int tear_down(void **state)
{
    struct fixture *f = *state;
    for (unsigned i = 0; i < f->writes_count; i++) {
        free((void *)(uintptr_t)f->writes[i].entries);
    }
    raft_node_destroy(&f->node);
    raft_comms_destroy(&f->comms);
    raft_app_destroy(&f->app);
    raft_log_close(&f->log);
    free(f);
    return 0;
}

static inline void receive(struct fixture *f, const struct raft_message *message)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE,
                                 .from = message->from,
                                 .to = message->to,
                                 .id = message->id,
                                 .message = *message};
    struct raft_address peer = {.bytes = 0};
    raft_comms_memory_deliver(f->comms, &packet, &peer);
}

static inline void request(struct fixture *f, uint64_t seq, uint64_t id, struct raft_span command)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_REQUEST,
                                 .to = 1,
                                 .id = id,
                                 .request = {.client = "bob", .seq = seq, .command = command}};
    struct raft_address address = {.data = {9}, .bytes = 1};
    raft_comms_memory_deliver(f->comms, &packet, &address);
}

static inline struct raft_span put_command(const char *value)
{
    static uint8_t bytes[256];
    struct raft_kv_command command = {
        .op = RAFT_KV_PUT, .key = {"k", 1}, .value = {value, strlen(value)}};
    return (struct raft_span){bytes, raft_kv_encode(&command, bytes, sizeof bytes)};
}

/* Returns the newest packet of a kind and, for messages, of a type; nullptr if there is none. */
static inline const struct raft_packet *
find_sent(const struct fixture *f, enum raft_packet_kind kind, enum raft_message_type type)
{
    for (unsigned i = f->sent_count; i > 0; i--) {
        const struct raft_packet *packet = &f->sent[i - 1];
        if (packet->kind == kind && (kind != RAFT_PACKET_MESSAGE || packet->message.type == type)) {
            return packet;
        }
    }
    return nullptr;
}

static inline const struct raft_reply *find_reply(const struct fixture *f)
{
    const struct raft_packet *packet = find_sent(f, RAFT_PACKET_REPLY, RAFT_MESSAGE_VOTE);
    return packet == nullptr ? nullptr : &packet->reply;
}

/* Makes the node the leader of a cluster of three by a vote of node 2. */
static inline void lead(struct fixture *f)
{
    raft_node_campaign(f->node);
    complete_all(f);
    const struct raft_packet *ask = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_VOTE);
    assert_non_null(ask);
    struct raft_message vote = {.type = RAFT_MESSAGE_VOTE_REPLY,
                                .from = 2,
                                .to = 1,
                                .term = ask->message.term,
                                .id = ask->message.id,
                                .vote_reply = {.granted = true}};
    for (unsigned i = 0; i < f->sent_count; i++) {
        if (f->sent[i].message.type == RAFT_MESSAGE_VOTE && f->sent[i].to == 2) {
            vote.id = f->sent[i].message.id;
        }
    }
    receive(f, &vote);
    struct raft_node_status status;
    raft_node_status(f->node, &status);
    assert_int_equal(status.core.role, RAFT_ROLE_LEADER);
}

/* Node 2 acknowledges the newest append that it has received. */
static inline void acknowledge(struct fixture *f)
{
    const struct raft_packet *newest = nullptr;
    for (unsigned i = 0; i < f->sent_count; i++) {
        if (f->sent[i].kind == RAFT_PACKET_MESSAGE && f->sent[i].to == 2 &&
            f->sent[i].message.type == RAFT_MESSAGE_APPEND) {
            newest = &f->sent[i];
        }
    }
    assert_non_null(newest);
    raft_index index = newest->message.append.prev_index + newest->message.append.count;
    struct raft_message reply = {.type = RAFT_MESSAGE_APPEND_REPLY,
                                 .from = 2,
                                 .to = 1,
                                 .term = newest->message.term,
                                 .id = newest->message.id,
                                 .append_reply = {.ok = true, .index = index, .last = index}};
    receive(f, &reply);
}

/* Makes the node the leader and commits the no-op of its term. */
static inline void lead_and_settle(struct fixture *f)
{
    lead(f);
    complete_all(f);
    acknowledge(f);
}

#endif
