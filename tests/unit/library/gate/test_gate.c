/* SPDX-License-Identifier: MIT
 *
 * What a gate does with messages: it holds them while it is closed, and breakpoints act on them.
 */
#include "unit/library/gate/gate_fixture.h"

static struct raft_gate_message held[RAFT_GATE_HELD_MAX];

static void expect_counts(const struct fixture *f, uint32_t in, uint32_t out, uint64_t lost)
{
    struct raft_gate_counts counts;
    raft_gate_count(f->gate, &counts);
    assert_int_equal(counts.waiting[RAFT_GATE_MESSAGE], in);
    assert_int_equal(counts.waiting[RAFT_GATE_OUTGOING], out);
    assert_int_equal(counts.lost, lost);
    assert_int_equal(raft_gate_list(f->gate, held, RAFT_GATE_HELD_MAX),
                     in + out + counts.waiting[RAFT_GATE_OUTCOME]);
}

/* -- closed and open -----------------------------------------------------------------------------
 */

static void a_closed_gate_holds_messages_in_order(void **state)
{
    struct fixture *f = *state;
    raft_gate_close(f->gate);
    receive_append(f, 0, 2, 0);
    receive_append(f, 2, 1, 2);
    receive_request(f, 9);
    expect_counts(f, 3, 0, 0);
    assert_string_equal(held[0].text, "append from n2: term 1, 2 after 0^0, commit 0");
    assert_string_equal(held[1].text, "append from n2: term 1, 1 after 2^1, commit 2");
    assert_string_equal(held[2].text, "command of a client: put k v");
    assert_int_equal(held[0].peer, 2);
    assert_int_equal(held[0].type, RAFT_MESSAGE_APPEND);
    assert_int_equal(held[2].type, RAFT_BREAK_REQUEST);
    assert_true(held[0].id < held[1].id && held[0].arrived < held[1].arrived);
    assert_int_equal(status_of(f).core.last, 0);
    raft_gate_open(f->gate);
    expect_counts(f, 0, 0, 0);
    assert_int_equal(status_of(f).core.last, 3);
}

static struct fixture *opening;

static void receive_third_entry(struct raft_gate_input *input)
{
    (void)input;
    receive_append(opening, 2, 1, 0);
}

static void a_message_that_arrives_during_a_thaw_passes_after_the_held_ones(void **state)
{
    static const struct raft_gate_input_ops ops = {.deliver = receive_third_entry};
    struct raft_gate_input first = {.ops = &ops, .kind = RAFT_GATE_MESSAGE};
    opening = *state;
    raft_gate_close(opening->gate);
    assert_false(raft_gate_give(opening->gate, &first));
    receive_append(opening, 0, 2, 0);
    raft_gate_open(opening->gate);
    expect_counts(opening, 0, 0, 0);
    assert_int_equal(status_of(opening).core.last, 3);
}

static void a_held_question_for_the_leader_is_named(void **state)
{
    struct fixture *f = *state;
    raft_gate_close(f->gate);
    deliver(f, &(struct raft_packet){.kind = RAFT_PACKET_REQUEST, .to = 1, .id = 9});
    expect_counts(f, 1, 0, 0);
    assert_string_equal(held[0].text, "question of a client: who is the leader");
}

/* A key of any length: also one that leaves almost no room for the value. */
static void a_long_request_is_cut(void **state)
{
    char key[RAFT_GATE_TEXT];
    uint8_t bytes[2 * RAFT_GATE_TEXT];
    (void)state;
    memset(key, 'k', sizeof key);
    for (size_t length = 1; length <= sizeof key; length++) {
        const struct raft_kv_command put = {
            .op = RAFT_KV_PUT, .key = {key, length}, .value = {"value", 5}};
        char text[RAFT_GATE_TEXT];
        size_t used = raft_kv_encode(&put, bytes, sizeof bytes);
        assert_true(used > 0);
        uint32_t at =
            raft_gate_request_text((struct raft_span){bytes, used}, false, text, sizeof text);
        assert_memory_equal(text + at, "put k", 5);
        assert_memory_equal(text, "command of a client: put k", 26);
        assert_in_range(strlen(text), 26, sizeof text - 1);
    }
}

static void the_reply_to_a_held_request_goes_to_its_client(void **state)
{
    struct fixture *f = *state;
    raft_gate_close(f->gate);
    receive_request(f, 9);
    raft_gate_open(f->gate);
    assert_string_equal(f->sent[0], "reply to a client");
    assert_int_equal(f->address.bytes, 1);
    assert_int_equal(f->address.data[0], 9);
}

static void a_closed_gate_answers_reads_of_the_own_state(void **state)
{
    struct fixture *f = *state;
    raft_gate_close(f->gate);
    receive_request(f, 8);
    deliver(f, &(struct raft_packet){.kind = RAFT_PACKET_REQUEST,
                                     .to = 1,
                                     .id = 9,
                                     .request = {.read = RAFT_READ_LOCAL}});
    assert_string_equal(f->sent[0], "reply to a client");
    expect_counts(f, 1, 0, 0);
}

static void too_many_held_messages_are_lost_and_counted(void **state)
{
    struct fixture *f = *state;
    raft_gate_close(f->gate);
    for (uint32_t i = 0; i < RAFT_GATE_HELD_MAX + 5; i++) {
        receive_request(f, 1 + i);
    }
    expect_counts(f, RAFT_GATE_HELD_MAX, 0, 5);
    raft_gate_open(f->gate);
    expect_counts(f, 0, 0, 5);
    assert_int_equal(f->sent_count, RAFT_GATE_HELD_MAX);
    for (uint32_t i = 0; i < RAFT_GATE_HELD_MAX; i++) {
        assert_int_equal(f->sent_ids[i], 1 + i);
    }
}

static void held_messages_have_a_limit_of_bytes(void **state)
{
    static const uint8_t bytes[RAFT_CHUNK_BYTES_MAX];
    struct fixture *f = *state;
    const struct raft_packet chunk = {.kind = RAFT_PACKET_CHUNK,
                                      .from = 2,
                                      .to = 1,
                                      .chunk = {.index = 7, .data = {bytes, sizeof bytes}}};
    const uint32_t most = RAFT_GATE_BYTES_MAX / sizeof bytes;
    struct raft_gate_counts counts;
    raft_gate_close(f->gate);
    for (uint32_t i = 0; i < most + 10; i++) {
        deliver(f, &chunk);
    }
    raft_gate_count(f->gate, &counts);
    assert_in_range(counts.waiting[RAFT_GATE_MESSAGE], most - 9, most - 1);
    assert_int_equal(counts.waiting[RAFT_GATE_MESSAGE] + counts.lost, most + 10);
    raft_gate_open(f->gate);
    raft_gate_close(f->gate);
    deliver(f, &chunk);
    expect_counts(f, 1, 0, counts.lost);
}

static void held_messages_are_passed_lost_and_copied_by_hand(void **state)
{
    struct fixture *f = *state;
    raft_gate_close(f->gate);
    receive_request(f, 1);
    receive_request(f, 2);
    receive_request(f, 3);
    expect_counts(f, 3, 0, 0);
    uint64_t ids[] = {held[0].id, held[1].id, held[2].id};
    assert_true(raft_gate_pass(f->gate, ids[2], RAFT_GATE_DELIVER));
    assert_int_equal(f->sent_count, 1);
    assert_int_equal(f->sent_ids[0], 3);
    assert_true(raft_gate_pass(f->gate, ids[1], RAFT_GATE_LOSE));
    assert_false(raft_gate_pass(f->gate, ids[1], RAFT_GATE_DELIVER));
    expect_counts(f, 1, 0, 0);
    assert_true(raft_gate_pass(f->gate, ids[0], RAFT_GATE_COPY));
    assert_true(raft_gate_pass(f->gate, ids[0], RAFT_GATE_COPY));
    expect_counts(f, 1, 0, 0);
    assert_int_equal(held[0].id, ids[0]);
    assert_int_equal(f->sent_count, 3);
    assert_int_equal(f->sent_ids[1], 1);
    assert_int_equal(f->sent_ids[2], 1);
    assert_true(raft_gate_is_closed(f->gate));
}

/* -- stops ---------------------------------------------------------------------------------------
 */

static void a_new_leader_that_stops_has_sent_nothing_yet(void **state)
{
    struct fixture *f = *state;
    add_break(f, "role=leader", nullptr, nullptr, "freeze");
    lead(f, 1);
    assert_int_equal(f->hits_count, 1);
    assert_string_equal(f->hits[0].text, "n1 becomes leader in term 1");
    assert_true(raft_gate_is_closed(f->gate));
    expect_counts(f, 0, 2, 0);
    assert_string_equal(held[0].text, "append to n2: term 1, 1 after 0^0, commit 0");
    assert_string_equal(f->sent[f->sent_count - 1], "vote to n3: term 1, log ends with 0^0");
    raft_gate_open(f->gate);
    expect_counts(f, 0, 0, 0);
    assert_string_equal(f->sent[f->sent_count - 1], "append to n3: term 1, 1 after 0^0, commit 0");
}

static void a_message_passed_through_a_closed_gate_may_hit_the_next_breakpoint(void **state)
{
    struct fixture *f = *state;
    add_break(f, "term=1", nullptr, nullptr, "freeze");
    add_break(f, "before-process", "append", "last=2", "freeze");
    raft_gate_close(f->gate);
    receive_append(f, 0, 2, 0);
    receive_append(f, 2, 1, 0);
    receive_append(f, 3, 1, 0);
    assert_true(raft_gate_pass(f->gate, next_of(f, RAFT_GATE_MESSAGE), RAFT_GATE_DELIVER));
    assert_int_equal(f->hits_count, 1);
    uint64_t second = next_of(f, RAFT_GATE_MESSAGE);
    raft_gate_open(f->gate);
    assert_int_equal(f->hits_count, 2);
    assert_string_equal(f->hits[1].text, "n1 processes append from n2: 1 entry after entry 2 of "
                                         "term 1; commit index 0; term 1 (AppendEntries)");
    assert_int_equal(next_of(f, RAFT_GATE_MESSAGE), second); /* It keeps its place. */
    assert_int_equal(status_of(f).core.last, 2);
    raft_gate_open(f->gate);
    assert_int_equal(status_of(f).core.last, 4);
    assert_int_equal(f->hits_count, 2);
}

static void a_step_does_not_stop_before_its_own_input(void **state)
{
    struct fixture *f = *state;
    add_break(f, "before-process", nullptr, nullptr, "freeze");
    add_break(f, "timer", nullptr, nullptr, "freeze");
    add_break(f, "before-send", "vote", nullptr, "freeze");
    raft_gate_close(f->gate);
    receive_append(f, 0, 2, 0);
    assert_true(raft_gate_pass(f->gate, next_of(f, RAFT_GATE_MESSAGE), RAFT_GATE_DELIVER));
    assert_int_equal(status_of(f).core.last, 2);
    assert_int_equal(f->hits_count, 0);
    time_out(f);
    assert_int_equal(status_of(f).core.role, RAFT_ROLE_CANDIDATE);
    for (int write = 0; write < 2; write++) { /* of the entries, then of the vote */
        assert_int_equal(f->hits_count, 0);
        complete(f);
        assert_true(raft_gate_pass(f->gate, next_of(f, RAFT_GATE_OUTCOME), RAFT_GATE_DELIVER));
    }
    assert_int_equal(f->hits_count, 1);
    assert_string_equal(
        f->hits[0].text,
        "n1 sends vote to n2: for term 2; log ends at entry 2 of term 1 (RequestVote)");
    expect_counts(f, 0, 2, 0);
}

static void a_vote_waits_for_its_write_also_when_that_is_held(void **state)
{
    struct fixture *f = *state;
    add_break(f, "before-persist", nullptr, nullptr, "freeze");
    receive_vote(f, 2, 4);
    assert_int_equal(f->writes_count, 0);
    expect_counts(f, 0, 1, 0);
    assert_string_equal(held[0].text, "write 1: term 4, vote n2, 0 entries");
    assert_false(raft_gate_pass(f->gate, held[0].id, RAFT_GATE_LOSE));
    assert_false(raft_gate_pass(f->gate, held[0].id, RAFT_GATE_COPY));
    raft_gate_open(f->gate);
    assert_int_equal(f->writes_count, 1);
    assert_int_equal(f->sent_count, 0);
    complete(f);
    assert_string_equal(f->sent[0], "vote_reply to n2: term 4, granted");
}

static void a_node_that_is_killed_before_its_write_has_not_voted(void **state)
{
    struct fixture *f = *state;
    add_break(f, "before-persist", nullptr, nullptr, "kill");
    receive_vote(f, 2, 4);
    assert_int_equal(f->hits[0].action, RAFT_BREAK_KILL);
    stop_node(f);
    raft_breaks_remove(&f->breaks, 0);
    start_node(f);
    assert_int_equal(status_of(f).core.term, 0);
    assert_int_equal(f->sent_count, 0);
}

static void an_acknowledgement_that_is_held_has_its_write_on_disk(void **state)
{
    struct fixture *f = *state;
    add_break(f, "before-send", "append_reply", nullptr, "hold");
    receive_append(f, 0, 2, 0);
    expect_counts(f, 0, 0, 0);
    complete(f);
    expect_counts(f, 0, 1, 0);
    stop_node(f);
    start_node(f);
    assert_int_equal(status_of(f).core.last, 2);
}

static void entries_are_applied_one_at_a_time(void **state)
{
    struct fixture *f = *state;
    receive_append(f, 0, 4, 0);
    complete(f);
    add_break(f, "before-apply", nullptr, "applied=1", "freeze");
    receive_append(f, 4, 0, 4);
    for (raft_index applied = 1; applied < 4; applied++) {
        assert_int_equal(status_of(f).applied, applied);
        assert_int_equal(status_of(f).core.commit, 4);
        expect_counts(f, 0, 2, 0); /* the entry and the reply to the leader */
        uint32_t entry = held[0].type == 0 ? 0 : 1;
        assert_int_equal(held[entry].type, 0);
        assert_true(raft_gate_pass(f->gate, held[entry].id, RAFT_GATE_DELIVER));
    }
    raft_gate_open(f->gate);
    assert_int_equal(status_of(f).applied, 4);
    assert_int_equal(f->hits_count, 1);
}

static void a_timer_that_was_stopped_passes_the_next_time(void **state)
{
    struct fixture *f = *state;
    add_break(f, "timer", nullptr, nullptr, "freeze");
    time_out(f);
    assert_int_equal(status_of(f).core.role, RAFT_ROLE_FOLLOWER);
    raft_gate_open(f->gate);
    time_out(f);
    assert_int_equal(status_of(f).core.role, RAFT_ROLE_CANDIDATE);
    assert_int_equal(f->hits_count, 1);
    time_out(f);
    assert_int_equal(f->hits_count, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_closed_gate_holds_messages_in_order, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            a_message_that_arrives_during_a_thaw_passes_after_the_held_ones, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_held_question_for_the_leader_is_named, set_up, tear_down),
        cmocka_unit_test(a_long_request_is_cut),
        cmocka_unit_test_setup_teardown(the_reply_to_a_held_request_goes_to_its_client, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_closed_gate_answers_reads_of_the_own_state, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(too_many_held_messages_are_lost_and_counted, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(held_messages_have_a_limit_of_bytes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(held_messages_are_passed_lost_and_copied_by_hand, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_new_leader_that_stops_has_sent_nothing_yet, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            a_message_passed_through_a_closed_gate_may_hit_the_next_breakpoint, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_step_does_not_stop_before_its_own_input, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_vote_waits_for_its_write_also_when_that_is_held, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_node_that_is_killed_before_its_write_has_not_voted,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_acknowledgement_that_is_held_has_its_write_on_disk,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(entries_are_applied_one_at_a_time, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_timer_that_was_stopped_passes_the_next_time, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
