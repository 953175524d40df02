/* SPDX-License-Identifier: MIT */
/* What waits in the gate, in which order and with which text: calls of the log, and inputs. */
#include "base/text.h"
#include "gate/internal.h"
#include "gate/operation.h"
#include "raft/known.h"
#include "unit/library/gate/gate_fixture.h"

static void expect_held(const struct raft_gate *gate, const char *const *texts, uint32_t count)
{
    struct raft_gate_message held[8];
    assert_int_equal(raft_gate_list(gate, held, 8), count);
    for (uint32_t i = 0; i < count; i++) {
        assert_string_equal(held[i].text, texts[i]);
    }
}

static struct raft_operations calls; /* that have reached the log */

static void note_call(struct raft_operation_writer *writer, struct raft_operation *call)
{
    (void)writer;
    raft_operation_push(&calls, call);
}

static void calls_wait_behind_a_held_write_and_keep_their_arguments(void **state)
{
    static const char *const texts[] = {
        "write 1: term 4, no vote, 0 entries", "read entries from 5", "store a snapshot of entry 8",
        "read a piece of the snapshot of entry 9", "write 2: term 4, vote n3, 1 entry"};
    struct fixture *f = *state;
    struct raft_operation_writer log = {{&raft_operation_writer_ops}, note_call};
    struct raft_node_ports ports = {.writer = &log.writer, .comms = f->comms};
    const struct raft_gate_options options = {
        .now = &f->now, .breaks = &f->breaks, .context = f, .count = count_hit, .hit = note_hit};
    struct raft_gate *gate = raft_gate_create(&options);
    const struct raft_entry entry = {.index = 6};
    raft_gate_wrap(gate, &ports);
    struct raft_writer *writer = ports.writer;
    add_break(f, "before-persist", nullptr, nullptr, "freeze");
    writer->ops->submit(writer, 1, &(struct raft_log_write){.term = 4});
    writer->ops->read(writer, 11, 5, 7, 100);
    writer->ops->store(writer, &(struct raft_snapshot){.index = 8}, texts, 3);
    writer->ops->read_image(writer, 12, 9, 200, 300);
    writer->ops->submit(
        writer, 2, &(struct raft_log_write){.term = 4, .vote = 3, .entries = &entry, .count = 1});
    expect_held(gate, texts, 5);
    assert_null(calls.head);

    raft_gate_open(gate); /* The second write hits the breakpoint too. */
    expect_held(gate, texts + 4, 1);
    raft_gate_open(gate);
    assert_int_equal(f->hits_count, 2);
    const struct raft_operation *call = calls.head;
    assert_true(call->kind == RAFT_OPERATION_PERSIST && call->number == 1);
    call = call->next;
    assert_true(call->number == 11 && call->first == 5 && call->last == 7);
    assert_int_equal(call->bytes_max, 100);
    call = call->next;
    assert_true(call->snapshot.index == 8 && call->image == texts && call->first == 3);
    call = call->next;
    assert_true(call->number == 12 && call->snapshot.index == 9);
    assert_true(call->offset == 200 && call->bytes_max == 300);
    call = call->next;
    assert_true(call->number == 2 && call->write.entries[0].index == 6 && call->next == nullptr);
    raft_operation_free_all(&calls);
    raft_gate_destroy(&gate);
}

static void an_outcome_says_what_the_log_has_done(void **state)
{
    static const char *const texts[] = {"the snapshot is on disk",
                                        "the snapshot could not be stored",
                                        "a part of the snapshot was read",
                                        "a part of the snapshot could not be read",
                                        "the disk is full",
                                        "the disk has room again"};
    static const enum raft_operation_kind kinds[] = {
        RAFT_OPERATION_STORE, RAFT_OPERATION_STORE,      RAFT_OPERATION_IMAGE,
        RAFT_OPERATION_IMAGE, RAFT_OPERATION_SPACE_GONE, RAFT_OPERATION_SPACE_BACK};
    struct fixture *f = *state;
    raft_gate_close(f->gate);
    for (size_t i = 0; i < 6; i++) {
        struct raft_operation *operation = raft_operation_make(kinds[i], 1);
        operation->error = i == 1 || i == 3 ? RAFT_IO : RAFT_OK;
        raft_operation_deliver(operation, nullptr, f->gate);
    }
    expect_held(f->gate, texts, 6);
}

static void count_held(void *context, const struct raft_packet *packet, bool has_waited,
                       const char *verb)
{
    assert_true(packet->kind == RAFT_PACKET_MESSAGE && !has_waited);
    assert_string_equal(verb, "held");
    ++*(int *)context;
}

static void only_messages_count_as_unsent(void **state)
{
    struct fixture *f = *state;
    int count = 0;
    raft_gate_listen(f->gate, count_held, &count);
    add_break(f, "before-send", nullptr, nullptr, "freeze");
    time_out(f);
    complete(f);
    raft_gate_listen(f->gate, nullptr, nullptr);
    assert_int_equal(count, 2); /* one for each peer */
}

static void messages_show_their_fields_and_what_is_unknown(void **state)
{
#define REPLY(...)                                                                                 \
    {                                                                                              \
        .type = RAFT_MESSAGE_APPEND_REPLY, .term = 3, .append_reply = { __VA_ARGS__ }              \
    }
    static const struct {
        struct raft_message message;
        const char *text;
    } rows[] = {
        {REPLY(.index = 9, .hint_index = 5, .hint_term = 2), "term 3, refuses 9, may agree at 5^2"},
        {REPLY(.index = 9, .hint_index = RAFT_UNREAD), "term 3, refuses 9"},
        {REPLY(.hint_index = RAFT_UNREAD), "term 3, refuses"},
        {REPLY(.ok = true, .hint_index = RAFT_UNREAD), "term 3, accepts"},
        {REPLY(.hint_index = RAFT_UNREAD, .hint_term = RAFT_UNREAD), "term 3, result not read"},
        {{.type = RAFT_MESSAGE_APPEND_REPLY,
          .append_reply = {.ok = true, .hint_index = RAFT_UNREAD}},
         "no term, accepts"},
        {{.type = RAFT_MESSAGE_APPEND,
          .term = 3,
          .append = {7, RAFT_UNREAD, RAFT_UNREAD, 2, nullptr}},
         "term 3, 2 after 7^-, commit -"},
        {{.type = RAFT_MESSAGE_VOTE_REPLY, .term = 3, .vote_reply = {.pre = true}},
         "term 3 pre, refused"},
        {{.type = RAFT_MESSAGE_READ_REPLY, .term = 3, .read_reply = {.refused = true}},
         "term 3, refuses"},
        {{.type = RAFT_MESSAGE_SNAPSHOT, .term = 3, .snapshot = {.index = 7, .term = 2}},
         "term 3, snapshot of 7^2"},
    };
    char text[RAFT_GATE_TEXT];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        raft_gate_message_text(&rows[i].message, text, sizeof text);
        assert_string_equal(text, rows[i].text);
    }
    struct raft_packet packet = {
        .kind = RAFT_PACKET_FETCH, .from = 2, .to = 3, .fetch = {.index = 7, .offset = 8}};
    raft_gate_describe(&packet, true, text, sizeof text);
    assert_string_equal(text, "fetch to n3: snapshot of entry 7 from byte 8");
    packet.kind = RAFT_PACKET_CHUNK;
    packet.chunk = (struct raft_chunk){.index = 7, .offset = 8, .data = {"ab", 2}};
    raft_gate_describe(&packet, false, text, sizeof text);
    assert_string_equal(text, "chunk from n2: snapshot of entry 7 from byte 8, 2 bytes");
}

static void a_hit_has_the_state_of_the_node(void **state)
{
    struct fixture *f = *state;
    receive_append(f, 0, 4, 0);
    receive_append(f, 4, 1, 0);
    complete(f);
    add_break(f, "before-apply", nullptr, "commit=4 & applied=3 & last=5 & leader=n2", "mark");
    receive_append(f, 5, 0, 4);
    assert_int_equal(f->hits_count, 1);
    assert_int_equal(f->hits[0].moment.value, 4);
}

static char noted[64]; /* the number of each input that was delivered, or dropped: -1 */

static void note_delivered(struct raft_gate_input *input)
{
    raft_text_append(noted, sizeof noted, "%d ", (int)input->number);
}

static void note_dropped(struct raft_gate_input *input)
{
    raft_text_append(noted, sizeof noted, "-%d ", (int)input->number);
}

static void describe_nothing(const struct raft_gate_input *input, struct raft_gate_message *message)
{
    (void)input, (void)message;
}

/* Such inputs are the traffic of a server. Bytes of TCP must keep their order. */
static void an_input_of_the_host_waits_only_for_its_own_stream(void **state)
{
    static const struct raft_gate_input_ops ops = {note_delivered, note_dropped, describe_nothing};
    static const char tcp, udp;
    struct fixture *f = *state;
    struct raft_gate_input inputs[7];
    const void *const streams[] = {&tcp, &udp, &tcp, &udp, &tcp, nullptr, &udp};
    raft_gate_close(f->gate);
    for (uint64_t i = 0; i < 7; i++) {
        inputs[i] = (struct raft_gate_input){.ops = &ops,
                                             .kind = RAFT_GATE_MESSAGE,
                                             .can_be_lost = streams[i] == &udp,
                                             .number = i,
                                             .stream = streams[i]};
        assert_false(raft_gate_give(f->gate, &inputs[i]));
    }
    assert_false(raft_gate_pass(f->gate, inputs[2].id, RAFT_GATE_DELIVER));
    assert_false(raft_gate_pass(f->gate, inputs[0].id, RAFT_GATE_LOSE));
    assert_false(raft_gate_pass(f->gate, inputs[1].id, RAFT_GATE_COPY));
    assert_true(raft_gate_pass(f->gate, inputs[1].id, RAFT_GATE_LOSE));
    assert_true(raft_gate_pass(f->gate, inputs[3].id, RAFT_GATE_DELIVER));
    assert_true(raft_gate_pass(f->gate, inputs[0].id, RAFT_GATE_DELIVER));
    raft_gate_drop_stream(f->gate, &tcp);
    assert_string_equal(noted, "-1 3 0 -2 -4 ");
    raft_gate_drop_stream(f->gate, nullptr);
    raft_gate_open(f->gate);
    assert_string_equal(noted, "-1 3 0 -2 -4 -6 5 ");
}

static void only_the_same_request_takes_the_place_of_a_held_one(void **state)
{
    static const struct {
        struct raft_request request;
        uint32_t held;
    } rows[] = {{{.client = "a", .seq = 1}, 1},
                {{.client = {[15] = 1}, .seq = 1}, 2},
                {{.client = {[15] = 2}, .seq = 1}, 3},
                {{.client = "a", .seq = 2}, 4},
                {{.client = "a", .seq = 1, .read = RAFT_READ_INDEX}, 5},
                {{.client = "a", .seq = 1}, 5}};
    struct fixture *f = *state;
    struct raft_gate_message held[8];
    raft_gate_close(f->gate);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        deliver(
            f, &(struct raft_packet){
                   .kind = RAFT_PACKET_REQUEST, .to = 1, .id = 10 + i, .request = rows[i].request});
        assert_int_equal(raft_gate_list(f->gate, held, 8), rows[i].held);
    }
    assert_true(raft_gate_pass(f->gate, held[0].id, RAFT_GATE_DELIVER));
    assert_int_equal(f->sent_ids[0], 15);
    assert_int_equal(f->address.data[0], 15);
}

static void delays_add_up_and_the_earliest_message_is_next(void **state)
{
    struct fixture *f = *state;
    struct raft_gate_message next;
    add_break(f, "before-process", nullptr, nullptr, "delay=1ms");
    add_break(f, "before-process", "vote", nullptr, "delay=2ms");
    receive_vote(f, 3, 1);
    receive_append(f, 0, 0, 0);
    raft_gate_close(f->gate);
    assert_true(raft_gate_next(f->gate, UINT32_MAX, &next));
    assert_true(next.kind == RAFT_GATE_TIMER && next.id == 2 && next.due == f->now + 1000);
    assert_true(raft_gate_next(f->gate, 1 << RAFT_GATE_TIMER, &next) && next.id == 0);
    assert_false(raft_gate_next(f->gate, 1 << RAFT_GATE_MESSAGE, &next));
    f->now += 1000;
    assert_true(raft_gate_next(f->gate, 1 << RAFT_GATE_MESSAGE, &next));
    assert_true(next.kind == RAFT_GATE_MESSAGE && next.peer == 2);
    assert_int_equal(raft_gate_run(f->gate), UINT64_MAX);
    raft_gate_open(f->gate);
    assert_int_equal(raft_gate_run(f->gate), f->now + 2000);
}

/* `raftctl step` chooses among the nodes by this order. */
static void inputs_are_ordered_by_kind_and_then_by_time(void **state)
{
    static const struct raft_gate_message order[] = {
        {.kind = RAFT_GATE_OUTCOME, .arrived = 9, .due = 9},
        {.kind = RAFT_GATE_MESSAGE, .arrived = 3, .due = 8},
        {.kind = RAFT_GATE_MESSAGE, .arrived = 4, .due = 7},
        {.kind = RAFT_GATE_TIMER, .arrived = 2, .due = 5},
        {.kind = RAFT_GATE_TIMER, .arrived = 1, .due = 6}};
    (void)state;
    for (size_t i = 0; i < 25; i++) {
        assert_int_equal(raft_gate_is_before(&order[i / 5], &order[i % 5]), i / 5 < i % 5);
    }
}

static void count_failure(void *context, enum raft_error error)
{
    *(int *)context += error == RAFT_IO;
}

static void count_read(void *context, bool is_for_host, uint64_t token, enum raft_error error,
                       const struct raft_entry *entries, uint32_t count)
{
    (void)token, (void)entries;
    *(int *)context += is_for_host && error == RAFT_NOT_FOUND && count == 0;
}

static void a_failure_and_a_read_of_the_host_pass_a_closed_gate(void **state)
{
    struct fixture *f = *state;
    int count = 0;
    const struct raft_operation_sink sink = {
        .context = &count, .entries = count_read, .failed = count_failure};
    struct raft_operation *failure = raft_operation_make(RAFT_OPERATION_FAILED, 0);
    struct raft_operation *read = raft_operation_range(true, 1, 5, 7, 100);
    failure->error = RAFT_IO;
    raft_operation_read(read, f->log);
    raft_gate_close(f->gate);
    raft_operation_deliver(failure, &sink, f->gate);
    raft_operation_deliver(read, &sink, f->gate);
    assert_int_equal(count, 2);
}

static void expect_payload(void *context, const struct raft_packet *packet,
                           const struct raft_address *address)
{
    struct raft_span payload;
    if (packet->kind == RAFT_PACKET_REPLY) {
        payload = packet->reply.result;
    } else if (packet->kind == RAFT_PACKET_CHUNK) {
        payload = packet->chunk.data;
    } else {
        payload = packet->line.text;
    }
    (void)address;
    assert_memory_equal(payload.data, "old", 3);
    ++*(int *)context;
}

/* The buffer of a packet is used again while the packet waits. */
static void a_held_packet_has_its_own_bytes(void **state)
{
    struct fixture *f = *state;
    char bytes[] = "old";
    const struct raft_packet packets[] = {
        {.kind = RAFT_PACKET_REPLY, .to = 1, .reply.result = {bytes, 3}},
        {.kind = RAFT_PACKET_CHUNK, .to = 1, .chunk.data = {bytes, 3}},
        {.kind = RAFT_PACKET_LINE, .to = 1, .line.text = {bytes, 3}}};
    int count = 0;
    f->gate->receiver = expect_payload;
    f->gate->receiver_context = &count;
    raft_gate_close(f->gate);
    for (size_t i = 0; i < 3; i++) {
        deliver(f, &packets[i]);
    }
    bytes[0] = 'x';
    assert_int_equal(count, 0);
    raft_gate_open(f->gate);
    assert_int_equal(count, 3);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(calls_wait_behind_a_held_write_and_keep_their_arguments),
        TEST(an_outcome_says_what_the_log_has_done),
        TEST(only_messages_count_as_unsent),
        TEST(messages_show_their_fields_and_what_is_unknown),
        TEST(a_hit_has_the_state_of_the_node),
        TEST(an_input_of_the_host_waits_only_for_its_own_stream),
        TEST(only_the_same_request_takes_the_place_of_a_held_one),
        TEST(delays_add_up_and_the_earliest_message_is_next),
        TEST(inputs_are_ordered_by_kind_and_then_by_time),
        TEST(a_failure_and_a_read_of_the_host_pass_a_closed_gate),
        TEST(a_held_packet_has_its_own_bytes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
