/* SPDX-License-Identifier: MIT
 *
 * What a node does while it waits: for a read of its log, a breakpoint or the end of a turn.
 */
#include "node/internal.h"
#include "node/sessions_image.h"
#include "unit/library/node/node_loop_fixture.h"

static void note_done(void *context, enum raft_reply_status status, raft_index index,
                      struct raft_span result)
{
    struct fixture *f = context;
    (void)index, (void)result;
    f->done_calls++;
    f->done_status = status;
}

static void forward_commands(struct raft_node_options *options)
{
    options->forwards = true;
}

static const struct raft_message *find_append(const struct fixture *f, raft_id to)
{
    for (unsigned i = f->sent_count; i-- > 0;) {
        const struct raft_packet *packet = &f->sent[i];
        if (packet->kind == RAFT_PACKET_MESSAGE && packet->to == to &&
            packet->message.type == RAFT_MESSAGE_APPEND) {
            return &packet->message;
        }
    }
    return nullptr;
}

static void confirm_first_entry(struct fixture *f)
{
    receive(f, &(struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY,
                                      .from = 3,
                                      .to = 1,
                                      .term = 1,
                                      .id = find_append(f, 3)->id,
                                      .append_reply = {.ok = true, .index = 1, .last = 1}});
}

/* The leader reads entry 2 from its log, for n3. */
static void begin_read(struct fixture *f)
{
    build(f, 3, 1);
    lead_and_settle(f);
    request(f, 1, 1, put_command("a"));
    complete_all(f);
    acknowledge(f);
    confirm_first_entry(f);
    assert_true(f->read_token != 0 && f->read_last == 2);
    f->sent_count = 0;
}

static void run_at(struct fixture *f, raft_time now)
{
    raft_node_advance(f->node, now);
    raft_node_run(f->node);
}

static void entries_that_are_being_read_survive_heartbeats_and_other_results(void **state)
{
    struct fixture *f = *state;
    begin_read(f);
    const uint64_t token = f->read_token;
    raft_node_entries(f->node, token + 1, RAFT_OK, nullptr, 0);
    run_at(f, T / 10);
    raft_node_gather(f->node);
    run_at(f, 2 * T / 10);
    raft_node_release(f->node);
    assert_int_equal(f->read_token, token);
    f->sent_count = 0;
    answer_read(f);
    const struct raft_append *append = &find_append(f, 3)->append;
    assert_true(append->prev_index == 1 && append->prev_term == 1 && append->count == 1);
}

static void a_failed_read_is_repeated_once_with_more_room(void **state)
{
    struct fixture *f = *state;
    begin_read(f);
    for (int round = 0; round < 2; round++) {
        const uint64_t token = f->read_token;
        assert_true(token != 0);
        assert_int_equal(f->read_bytes == RAFT_NODE_ENTRY_BYTES_MAX, round == 1);
        f->read_token = 0;
        raft_node_entries(f->node, token, RAFT_NOT_FOUND, nullptr, 0);
    }
    assert_true(f->read_token == 0 || f->read_bytes < RAFT_NODE_ENTRY_BYTES_MAX);
    if (f->read_token == 0) {
        run_at(f, T / 10);
        confirm_first_entry(f);
    }
    answer_read(f);
    assert_int_equal(find_append(f, 3)->append.count, 1);
}

static void hear_new_leader(struct fixture *f)
{
    receive(f, &(struct raft_message){.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 1, .term = 9});
}

static void a_former_leader_does_not_send_what_it_has_read(void **state)
{
    struct fixture *f = *state;
    begin_read(f);
    hear_new_leader(f);
    answer_read(f);
    complete_all(f);
    assert_null(find_append(f, 3));
}

static bool is_not_held(void *context, const struct raft_entry *entry)
{
    return entry->index != *(const raft_index *)context;
}

static void a_breakpoint_holds_an_entry_that_was_read_from_the_log(void **state)
{
    static const struct raft_entry entries[] = {{1, 1, RAFT_ENTRY_NOOP, 0, nullptr},
                                                {2, 1, RAFT_ENTRY_COMMAND, 1, "x"},
                                                {3, 1, RAFT_ENTRY_NOOP, 0, nullptr}};
    static raft_index held = 2;
    static struct raft_node_observer observer = {.context = &held, .apply = is_not_held};
    const struct raft_log_write write = {.term = 1, .commit = 3, .entries = entries, .count = 3};
    struct fixture *f = *state;
    f->log = raft_log_memory_open(&(struct raft_log_identity){.cluster = 1, .node = 1});
    assert_int_equal(raft_log_write(f->log, &write, 1), RAFT_OK);
    build(f, 3, 0);
    raft_node_observe(f->node, &observer);
    answer_read(f);
    assert_true(raft_native_of(f->node)->applied == 1 && f->read_token == 0);
    held = 0;
    raft_node_resume(f->node);
    assert_int_equal(f->read_first, 2);
    answer_read(f);
    assert_int_equal(raft_native_of(f->node)->applied, 3);
    assert_int_equal(raft_node_command(&entries[1]).bytes, 0); /* It is too short for a name. */
}

static void each_command_of_a_refused_batch_is_answered_once(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    for (unsigned round = 1; round <= 2; round++) {
        raft_node_gather(f->node);
        for (int i = 0; i < 3; i++) {
            raft_node_submit(f->node, put_command("a"), note_done, f);
        }
        assert_int_equal(f->done_calls, 3 * (round - 1));
        raft_node_release(f->node);
        assert_int_equal(f->done_calls, 3 * round);
        assert_int_equal(f->done_status, round == 1 ? RAFT_REPLY_NO_LEADER : RAFT_REPLY_NOT_LEADER);
        hear_new_leader(f);
    }
}

static void a_follower_forwards_a_gathered_batch(void **state)
{
    struct fixture *f = *state;
    f->adjust = forward_commands;
    build(f, 3, 0);
    raft_node_gather(f->node);
    raft_node_submit(f->node, put_command("a"), note_done, f);
    raft_node_submit(f->node, put_command("bb"), note_done, f);
    raft_node_release(f->node);
    const struct raft_forwards *forwards = &raft_native_of(f->node)->forwards;
    assert_true(f->done_calls == 0 && forwards->count == 2);
    assert_int_equal(forwards->last->bytes, forwards->first->bytes + 1);
}

/* Else its duplicate would not find it pending. */
static void a_clients_command_is_not_gathered(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    lead_and_settle(f);
    raft_node_gather(f->node);
    request(f, 1, 1, put_command("a"));
    const struct raft_packet again = {
        .kind = RAFT_PACKET_REQUEST,
        .to = 1,
        .request = {.client = "bob", .seq = 1, .command = put_command("a")}};
    raft_node_receive(f->node, &again, &(struct raft_address){.data = {8}, .bytes = 1});
    raft_node_release(f->node);
    assert_int_equal(raft_clients_first(&raft_native_of(f->node)->clients)->caller.address.data[0],
                     8);
    assert_int_equal(raft_tail_next(&raft_native_of(f->node)->tail), 3);
}

static void a_former_leader_keeps_only_its_own_commands_pending(void **state)
{
    struct fixture *f = *state;
    f->adjust = forward_commands;
    build(f, 3, 0);
    lead_and_settle(f);
    raft_node_submit(f->node, put_command("a"), note_done, f);
    request(f, 1, 1, put_command("b"));
    hear_new_leader(f);
    assert_int_equal(find_reply(f)->status, RAFT_REPLY_UNKNOWN);
    assert_int_equal(f->done_calls, 0);
}

static void the_first_time_limit_of_commands_and_reads_wakes_the_node(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    struct raft_forwards *forwards = &raft_native_of(f->node)->forwards;
    raft_time *const limits[] = {&forwards->reads_end, &forwards->stall_check,
                                 &forwards->pending_end};
    for (size_t first = 0; first < 3; first++) {
        for (size_t i = 0; i < 3; i++) {
            *limits[i] = i == first ? 7 : 8;
        }
        assert_int_equal(raft_node_timer(f->node), 7);
    }
}

static void ignore_bytes(struct raft_app_sink *sink, struct raft_span bytes)
{
    (void)sink, (void)bytes;
}

/* The sanitizers notice a result that is released twice or never. */
static void sessions_outlive_a_snapshot_that_is_given_up(void **state)
{
    struct raft_sessions *sessions = raft_sessions_create(4, 100);
    struct raft_session_name name = {.seq = 1};
    struct raft_session_answer answer;
    (void)state;
    for (uint8_t i = 1; i <= 4; i++) {
        name.client[0] = i;
        raft_sessions_note(sessions, &name,
                           &(struct raft_session_answer){i, 1, {"abc", i % 2 * 3U}});
    }
    struct raft_sessions_frozen *frozen = raft_sessions_freeze(sessions);
    for (int i = 0; i < 2; i++) {
        assert_true(raft_sessions_write(frozen, 1, &(struct raft_app_sink){ignore_bytes}));
    }
    raft_sessions_thaw(&frozen);
    name.client[0] = 1;
    assert_int_equal(raft_sessions_judge(sessions, &name, &answer), RAFT_SESSION_REPEAT);
    assert_memory_equal(answer.result.data, "abc", 3);
    raft_sessions_destroy(&sessions);
}

static void an_answered_read_does_not_shorten_the_time_of_the_next_one(void **state)
{
    struct fixture *f = *state;
    f->adjust = forward_commands;
    build(f, 3, 0);
    raft_node_probe(f->node, note_done, f);
    assert_int_equal(raft_node_forward_due(raft_native_of(f->node)), 10 * T);
    hear_new_leader(f);
    complete_all(f);
    const struct raft_packet *asked = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_READ);
    receive(f,
            &(struct raft_message){
                .type = RAFT_MESSAGE_READ_REPLY, .from = 2, .to = 1, .term = 9, .id = asked->id});
    assert_true(f->done_calls == 1 && f->done_status == RAFT_REPLY_OK);
    assert_int_equal(raft_node_forward_due(raft_native_of(f->node)), UINT64_MAX);
}

static void a_node_that_joined_counts_as_removed_by_each_committed_removal(void **state)
{
    struct fixture *f = *state;
    uint8_t bytes[RAFT_CONFIG_BYTES_MAX];
    struct raft_config config;
    build(f, 0, 0);
    for (raft_index index = 1; index <= 4; index++) {
        bool is_member = index % 2 == 1;
        raft_config_voters(&config, 3);
        assert_true(raft_config_set(&config, 1, is_member ? RAFT_MEMBER_LEARNER : 0));
        const struct raft_entry entry = {index, 1, RAFT_ENTRY_CONFIG,
                                         (uint32_t)raft_config_encode(&config, bytes), bytes};
        for (raft_index commit = index - 1; commit <= index; commit++) {
            receive(f, &(struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                              .from = 2,
                                              .to = 1,
                                              .term = 1,
                                              .append = {index - 1, index > 1, commit, 1, &entry}});
            complete_all(f);
            assert_int_equal(raft_node_is_removed(f->node), !is_member && commit == index);
        }
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(entries_that_are_being_read_survive_heartbeats_and_other_results),
        TEST(a_failed_read_is_repeated_once_with_more_room),
        TEST(a_former_leader_does_not_send_what_it_has_read),
        TEST(a_breakpoint_holds_an_entry_that_was_read_from_the_log),
        TEST(each_command_of_a_refused_batch_is_answered_once),
        TEST(a_follower_forwards_a_gathered_batch),
        TEST(a_clients_command_is_not_gathered),
        TEST(a_former_leader_keeps_only_its_own_commands_pending),
        TEST(the_first_time_limit_of_commands_and_reads_wakes_the_node),
        cmocka_unit_test(sessions_outlive_a_snapshot_that_is_given_up),
        TEST(an_answered_read_does_not_shorten_the_time_of_the_next_one),
        TEST(a_node_that_joined_counts_as_removed_by_each_committed_removal),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
