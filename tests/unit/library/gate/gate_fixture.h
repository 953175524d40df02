/* SPDX-License-Identifier: MIT
 *
 * Node n1 of three behind a gate. The test is the host: it gives timers and finished writes, and
 * sees what leaves.
 */
#ifndef RAFT_TESTS_GATE_FIXTURE_H
#define RAFT_TESTS_GATE_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "gate/gate.h"
#include "unit/library/node_fixture.h"

enum { T = 100 * 1000, SENT_MAX = 2048, WRITES_MAX = 64, HITS_MAX = 512 };

struct fixture {
    struct raft_writer writer; /* first: the port */
    struct raft_log *log;
    struct raft_comms *comms;
    struct raft_app *app;
    struct raft_node *node;
    struct raft_gate *gate;
    struct raft_breaks breaks;
    raft_time now;
    uint64_t counts[RAFT_BREAKS_MAX];
    struct raft_hit hits[HITS_MAX];
    unsigned hits_count;
    char sent[SENT_MAX][RAFT_GATE_TEXT];
    raft_id sent_to[SENT_MAX];
    uint64_t sent_ids[SENT_MAX];
    struct raft_address address; /* of the packet that was sent last */
    unsigned sent_count;
    struct raft_log_write writes[WRITES_MAX]; /* not complete */
    struct raft_entry entries[WRITES_MAX][8];
    uint64_t seqs[WRITES_MAX];
    unsigned writes_count;
    struct raft_gate_input
        outcome;        /* of the write that finished last; number 0 = the node has it */
    bool thaws;         /* the host opens the gate after each hit .. */
    bool steps;         /* .. and before that, it passes what is held piece by piece */
    bool vetoes;        /* `look` refuses each message .. */
    raft_term new_term; /* .. or changes its term */
    uint64_t clock;
};

static inline void submit(struct raft_writer *writer, uint64_t seq,
                          const struct raft_log_write *write)
{
    struct fixture *f = (struct fixture *)writer;
    unsigned at = f->writes_count++;
    assert_true(at < WRITES_MAX && write->count <= 8);
    f->writes[at] = *write;
    f->seqs[at] = seq;
    if (write->count > 0) {
        memcpy(f->entries[at], write->entries, write->count * sizeof(struct raft_entry));
    }
}

static inline void note_sent(void *context, const struct raft_packet *packet,
                             const struct raft_address *address)
{
    struct fixture *f = context;
    assert_true(f->sent_count < SENT_MAX);
    raft_gate_describe(packet, true, f->sent[f->sent_count], RAFT_GATE_TEXT);
    f->sent_to[f->sent_count] = packet->to;
    f->sent_ids[f->sent_count++] = packet->id;
    f->address = *address;
}

static inline uint64_t count_hit(void *context, uint32_t place)
{
    return ((struct fixture *)context)->counts[place]++;
}

static inline void note_hit(void *context, const struct raft_hit *hit)
{
    struct fixture *f = context;
    assert_true(f->hits_count < HITS_MAX);
    f->hits[f->hits_count++] = *hit;
}

static inline bool look(void *context, const struct raft_hit *hit, struct raft_packet *packet)
{
    struct fixture *f = context;
    assert_true(hit->id != 0);
    if (f->new_term != 0) {
        packet->message.term = f->new_term;
    }
    return !f->vetoes;
}

static inline uint64_t read_clock(void *context)
{
    return ++((struct fixture *)context)->clock;
}

static inline struct fixture *owner_of(const struct raft_gate_input *outcome)
{
    return (struct fixture *)((char *)outcome - offsetof(struct fixture, outcome));
}

static inline void tell_persisted(struct raft_gate_input *outcome)
{
    uint64_t seq = outcome->number;
    outcome->number = 0;
    raft_node_persisted(owner_of(outcome)->node, seq);
}

static inline void forget_outcome(struct raft_gate_input *outcome)
{
    outcome->number = 0;
}

static inline void describe_outcome(const struct raft_gate_input *outcome,
                                    struct raft_gate_message *message)
{
    (void)snprintf(message->text, sizeof message->text, "write %u is on disk",
                   (unsigned)outcome->number);
}

static inline void start_node(struct fixture *f)
{
    static const struct raft_writer_ops ops = {.submit = submit};
    struct raft_node_options options = choose_node_options(3, T);
    const struct raft_gate_options gate = {.self = 1,
                                           .now = &f->now,
                                           .breaks = &f->breaks,
                                           .context = f,
                                           .count = count_hit,
                                           .hit = note_hit,
                                           .look = look,
                                           .clock = read_clock};
    f->writer.ops = &ops;
    f->comms = raft_comms_memory_create(1, note_sent, f);
    f->app = raft_app_kv_create();
    struct raft_node_ports ports = {.log = f->log,
                                    .writer = &f->writer,
                                    .comms = f->comms,
                                    .app = f->app,
                                    .serializer = raft_serializer_msgpack()};
    f->gate = raft_gate_create(&gate);
    raft_gate_wrap(f->gate, &ports);
    f->node = raft_node_create(&options, &ports);
    raft_gate_attach(f->gate, f->node);
    assert_int_equal(raft_node_start(f->node, f->now), RAFT_OK);
}

static inline void stop_node(struct fixture *f)
{
    raft_node_destroy(&f->node);
    raft_gate_destroy(&f->gate);
    raft_comms_destroy(&f->comms);
    raft_app_destroy(&f->app);
    f->writes_count = 0;
}

static inline int set_up(void **state)
{
    const struct raft_log_identity identity = {.cluster = 1, .node = 1};
    struct fixture *f = calloc(1, sizeof *f);
    assert_non_null(f);
    f->log = raft_log_memory_open(&identity);
    raft_breaks_init(&f->breaks);
    for (uint32_t i = 0; i < 3; i++) {
        f->breaks.ids[i] = i + 1;
    }
    start_node(f);
    *state = f;
    return 0;
}

static inline int tear_down(void **state)
{
    struct fixture *f = *state;
    stop_node(f);
    raft_log_close(&f->log);
    free(f);
    return 0;
}

/* Adds a breakpoint: types and terms may be nullptr. */
static inline uint64_t add_break(struct fixture *f, const char *point, const char *types,
                                 const char *terms, const char *action)
{
    struct raft_break one = {.id = 0};
    char message[400] = "";
    uint64_t id = 0;
    if (raft_break_read_point(&one, point, message, sizeof message) != RAFT_OK ||
        (types != nullptr && raft_break_read_types(&one, types, message, sizeof message)) ||
        (terms != nullptr && raft_break_read_terms(&one, terms, message, sizeof message)) ||
        raft_break_read_action(&one, action, message, sizeof message) != RAFT_OK ||
        raft_breaks_add(&f->breaks, &one, &id, message, sizeof message) != RAFT_OK) {
        fail_msg("%s", message);
    }
    return id;
}

/* Returns the id of the input of this kind that is the next one; 0 = there is none. */
static inline uint64_t next_of(const struct fixture *f, enum raft_gate_kind kind)
{
    struct raft_gate_message next;
    return raft_gate_next(f->gate, UINT32_C(1) << kind, &next) ? next.id : 0;
}

/* Does what a host does after a hit, if the test wants it to. */
static inline void go_on(struct fixture *f)
{
    struct raft_gate_message next;
    while (f->thaws && raft_gate_is_closed(f->gate)) {
        if (f->steps && raft_gate_next(f->gate, ~(UINT32_C(1) << RAFT_GATE_TIMER), &next)) {
            assert_true(raft_gate_pass(f->gate, next.id, RAFT_GATE_DELIVER));
        } else {
            raft_gate_open(f->gate);
        }
    }
}

/* Writes all that the log got, in order, as long as the node takes the outcomes. */
static inline void complete(struct fixture *f)
{
    static const struct raft_gate_input_ops ops = {
        .deliver = tell_persisted, .drop = forget_outcome, .describe = describe_outcome};
    while (f->writes_count > 0 && f->outcome.number == 0) {
        f->writes[0].entries = f->entries[0];
        assert_int_equal(raft_log_write(f->log, &f->writes[0], 1), RAFT_OK);
        f->outcome = (struct raft_gate_input){
            .ops = &ops, .kind = RAFT_GATE_OUTCOME, .has_point = true, .number = f->seqs[0]};
        f->writes_count--;
        memmove(f->writes, f->writes + 1, f->writes_count * sizeof f->writes[0]);
        memmove(f->entries, f->entries + 1, f->writes_count * sizeof f->entries[0]);
        memmove(f->seqs, f->seqs + 1, f->writes_count * sizeof f->seqs[0]);
        (void)raft_gate_give(f->gate, &f->outcome);
        go_on(f);
    }
}

static inline void deliver(struct fixture *f, const struct raft_packet *packet)
{
    const struct raft_address address = {.data = {(uint8_t)packet->id}, .bytes = 1};
    raft_comms_memory_deliver(f->comms, packet, &address);
    go_on(f);
}

static inline void receive(struct fixture *f, const struct raft_message *message)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE,
                                 .from = message->from,
                                 .to = 1,
                                 .id = message->id,
                                 .message = *message};
    packet.message.to = 1;
    deliver(f, &packet);
}

/* An append of n2 in term 1 with up to 4 empty entries after prev. */
static inline void receive_append(struct fixture *f, raft_index prev, uint32_t count,
                                  raft_index commit)
{
    struct raft_entry entries[4];
    for (uint32_t i = 0; i < count; i++) {
        entries[i] = (struct raft_entry){.index = prev + 1 + i, .term = 1, .type = RAFT_ENTRY_NOOP};
    }
    receive(f, &(struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                      .from = 2,
                                      .term = 1,
                                      .id = 100 + prev,
                                      .append = {.prev_index = prev,
                                                 .prev_term = prev > 0 ? 1 : 0,
                                                 .commit = commit,
                                                 .count = count,
                                                 .entries = entries}});
}

static inline void receive_vote(struct fixture *f, raft_id from, raft_term term)
{
    receive(f, &(struct raft_message){.type = RAFT_MESSAGE_VOTE,
                                      .from = from,
                                      .term = term,
                                      .id = 70 + term,
                                      .vote = {.last_index = 9, .last_term = 1}});
}

static inline void receive_request(struct fixture *f, uint64_t seq)
{
    static uint8_t bytes[64];
    const struct raft_kv_command command = {.op = RAFT_KV_PUT, .key = {"k", 1}, .value = {"v", 1}};
    deliver(f, &(struct raft_packet){
                   .kind = RAFT_PACKET_REQUEST,
                   .to = 1,
                   .id = seq,
                   .request = {.client = "bob",
                               .seq = seq,
                               .command = {bytes, raft_kv_encode(&command, bytes, sizeof bytes)}}});
}

/* The id of the newest message to n2. */
static inline uint64_t newest_id(const struct fixture *f)
{
    for (unsigned i = f->sent_count; i > 0; i--) {
        if (f->sent_to[i - 1] == 2) {
            return f->sent_ids[i - 1];
        }
    }
    fail_msg("nothing was sent to n2");
    return 0;
}

/* n2 acknowledges all entries up to index. */
static inline void acknowledge(struct fixture *f, raft_term term, raft_index index)
{
    receive(f, &(struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY,
                                      .from = 2,
                                      .term = term,
                                      .id = newest_id(f),
                                      .append_reply = {.ok = true, .index = index, .last = index}});
}

static inline void grant_vote(struct fixture *f, raft_term term)
{
    receive(f, &(struct raft_message){.type = RAFT_MESSAGE_VOTE_REPLY,
                                      .from = 2,
                                      .term = term,
                                      .id = newest_id(f),
                                      .vote_reply = {.granted = true}});
}

/* Lets the election timeout pass. A closed gate gets the timer by hand. */
static inline void time_out(struct fixture *f)
{
    f->now += 3 * T;
    raft_node_advance(f->node, f->now);
    if (raft_gate_is_closed(f->gate)) {
        assert_true(raft_gate_pass(f->gate, 0, RAFT_GATE_DELIVER));
        return;
    }
    raft_time due = raft_node_deadline(f->node);
    assert_true(due <= f->now);
    raft_gate_run_timers(f->gate, due);
    go_on(f);
    if (f->thaws && raft_node_timer(f->node) == due) { /* A breakpoint has stopped it. */
        raft_gate_run_timers(f->gate, due);
        go_on(f);
    }
}

/* Makes the node the leader of the next term. */
static inline void lead(struct fixture *f, raft_term term)
{
    time_out(f);
    complete(f);
    grant_vote(f, term);
    complete(f);
}

static inline struct raft_node_status status_of(const struct fixture *f)
{
    struct raft_node_status status;
    raft_node_status(f->node, &status);
    return status;
}

#endif
