/* SPDX-License-Identifier: MIT
 *
 * What a host gets from a node: its status, reads, large entries, and the calls of its observers.
 */
#include <stdio.h>

#include "node/internal.h"
#include "unit/library/node/node_loop_fixture.h"

static uint8_t zeros[RAFT_COMMAND_BYTES_MAX + 1];

static struct raft_node_status read_status(const struct fixture *f)
{
    struct raft_node_status status;
    raft_node_status(f->node, &status);
    return status;
}

static void note_done(void *context, enum raft_reply_status status, raft_index index,
                      struct raft_span result)
{
    struct fixture *f = context;
    (void)index, (void)result;
    f->done_calls++;
    f->done_status = status;
}

/* n2 leads in the term of the last entry. */
static void hear_entries(struct fixture *f, const struct raft_entry *entries, uint32_t count,
                         raft_index commit)
{
    receive(f, &(struct raft_message){
                   .type = RAFT_MESSAGE_APPEND,
                   .from = 2,
                   .to = 1,
                   .term = entries[count - 1].term,
                   .append = {.commit = commit, .count = count, .entries = entries}});
    complete_all(f);
}

static void restart(struct fixture *f, size_t tail_bytes_max)
{
    raft_node_destroy(&f->node);
    raft_comms_destroy(&f->comms);
    raft_app_destroy(&f->app);
    f->sent_count = 0;
    build(f, 3, tail_bytes_max);
}

static void the_status_has_the_numbers_of_the_host(void **state)
{
    struct fixture *f = *state;
    struct raft_entry entries[4];
    raft_id chosen = 0;
    build(f, 3, 0);
    restart(f, 0);
    assert_true(read_status(f).first == 0 && read_status(f).boots == 2);
    assert_string_equal(raft_node_timer_name(f->node, raft_node_timer(f->node)), "election timer");
    raft_node_advance(f->node, 1);
    lead(f);
    complete_all(f);
    raft_node_advance(f->node, 701);
    acknowledge(f);
    assert_string_equal(raft_node_timer_name(f->node, raft_node_timer(f->node)), "heartbeat timer");
    raft_node_submit(f->node, put_command("a"), note_done, f);
    complete_all(f);
    raft_node_submit(f->node, put_command("b"), note_done, f);
    const struct raft_node_status status = read_status(f);
    assert_true(status.first == 1 && status.applied == 1 && status.applied_term == 1);
    assert_true(status.clients == 2 && status.persists_pending == 1 && status.tail_bytes > 0);
    assert_int_equal(status.rtt_us[0], 700);
    assert_int_equal(status.rtt_us[1], 0);
    assert_int_equal(raft_node_tail(f->node, 1, 2, entries, 4), 2);
    assert_int_equal(raft_node_tail(f->node, 1, 9, entries, 1), 1);
    assert_int_equal(raft_node_tail(f->node, 2, 9, entries, 4), 2);
    assert_int_equal(raft_node_payload(f->node, &entries[1]).bytes, put_command("b").bytes);
    assert_int_equal(raft_node_transfer(f->node, 0, &chosen), RAFT_REFUSAL_NONE);
    assert_int_equal(chosen, 2);
}

static void a_local_read_needs_no_leader_and_other_reads_are_limited(void **state)
{
    static const struct raft_entry entry = {1, 4, RAFT_ENTRY_NOOP, 0, nullptr};
    struct fixture *f = *state;
    const struct raft_packet local = {
        .kind = RAFT_PACKET_REQUEST,
        .to = 1,
        .id = 8,
        .request = {
            .client = "bob", .seq = 6, .read = RAFT_READ_LOCAL, .command = put_command("a")}};
    build(f, 3, 0);
    hear_entries(f, &entry, 1, 1);
    raft_comms_memory_deliver(f->comms, &local, &(struct raft_address){.bytes = 1});
    const struct raft_reply *reply = find_reply(f);
    assert_true(reply->status == RAFT_REPLY_OK && reply->leader == 0 && reply->index == 1);
    assert_true(reply->term == 4 && reply->seq == 6 && reply->client[2] == 'b');
    raft_node_query(f->node, (struct raft_span){zeros, sizeof zeros}, note_done, f);
    assert_true(f->done_calls == 1 && f->done_status == RAFT_REPLY_TOO_LARGE);
    for (int i = 0; i <= 4; i++) {
        assert_int_equal(f->done_calls, 1);
        raft_node_query(f->node, (struct raft_span){zeros, sizeof zeros - 1}, note_done, f);
    }
    assert_true(f->done_calls == 2 && f->done_status == RAFT_REPLY_BUSY);
    const struct raft_packet *asked = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_READ);
    assert_false(raft_node_is_behind(f->node));
    receive(f, &(struct raft_message){.type = RAFT_MESSAGE_READ_REPLY,
                                      .from = 2,
                                      .to = 1,
                                      .term = 4,
                                      .id = asked->id,
                                      .read_reply.index = 2});
    assert_true(raft_node_is_behind(f->node) && f->done_calls == 2);
    raft_node_destroy(&f->node);
    assert_true(f->done_calls == 6 && f->done_status == RAFT_REPLY_NO_LEADER);
}

static void a_refused_probe_is_repeated_twice_and_a_read_never(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    uint64_t events = read_status(f).events;
    raft_node_query(f->node, put_command("a"), note_done, f);
    assert_true(f->done_calls == 1 && read_status(f).events == events + 1);
    raft_node_probe(f->node, note_done, f);
    assert_true(f->done_calls == 2 && read_status(f).events == events + 4);
    assert_int_equal(f->done_status, RAFT_REPLY_NO_LEADER);
}

static const struct raft_entry large[] = {
    {1, 1, RAFT_ENTRY_COMMAND, RAFT_SESSION_NAME_BYTES - 1, zeros},
    {2, 1, RAFT_ENTRY_COMMAND, RAFT_DATAGRAM_BYTES_MAX / 2, zeros},
    {3, 2, RAFT_ENTRY_COMMAND, RAFT_DATAGRAM_BYTES_MAX / 2, zeros},
    {4, 2, RAFT_ENTRY_COMMAND, 300 * 1000, zeros},
    {5, 3, RAFT_ENTRY_NOOP, 0, nullptr}};

static void answer_reads(struct fixture *f)
{
    for (int i = 0; f->read_token != 0; i++) {
        assert_true(i < 10);
        answer_read(f);
    }
}

static void entries_of_any_size_are_applied_and_sent_from_the_log(void **state)
{
    static const struct raft_append expected[] = {{.prev_index = 0, .prev_term = 0, .count = 2},
                                                  {.prev_index = 2, .prev_term = 1, .count = 1},
                                                  {.prev_index = 3, .prev_term = 2, .count = 1}};
    struct fixture *f = *state;
    build(f, 3, 0);
    hear_entries(f, large, 5, 5);
    assert_int_equal(raft_log_write(f->log, &(struct raft_log_write){.term = 3, .commit = 5}, 1),
                     RAFT_OK);
    restart(f, 1);
    raft_node_entries(f->node, f->read_token + 1, RAFT_OK, large, 5); /* not the open read */
    assert_int_equal(read_status(f).applied, 0);
    answer_reads(f);
    assert_true(read_status(f).applied == 5 && read_status(f).applied_term == 3);
    assert_int_equal(raft_node_command(&large[0]).bytes, 0);
    lead(f);
    complete_all(f);
    for (size_t i = 0; i < sizeof expected / sizeof expected[0]; i++) {
        const struct raft_effect effect = {
            .type = RAFT_EFFECT_REPLICATE,
            .replicate = {
                .peer = 7, .term = 4, .prev_index = expected[i].prev_index, .last_max = 5}};
        f->sent_count = 0;
        raft_node_replicate(raft_native_of(f->node), &effect);
        answer_reads(f);
        const struct raft_append *sent = &f->sent[0].message.append;
        assert_true(f->sent_count == 1 && sent->prev_index == expected[i].prev_index);
        assert_true(sent->prev_term == expected[i].prev_term && sent->count == expected[i].count);
    }
}

static void messages_with_wrong_names_are_ignored(void **state)
{
    static const raft_id rows[][2] = {{2, 3}, {1, 1}, {0, 1}};
    struct fixture *f = *state;
    build(f, 3, 0);
    const uint64_t events = read_status(f).events;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct raft_packet packet = {
            .kind = RAFT_PACKET_MESSAGE,
            .from = 2,
            .to = 1,
            .message = {
                .type = RAFT_MESSAGE_APPEND, .from = rows[i][0], .to = rows[i][1], .term = 5}};
        raft_node_receive(f->node, &packet, &(struct raft_address){.bytes = 0});
    }
    assert_int_equal(read_status(f).events, events);
}

static void the_addresses_of_a_truncated_configuration_are_forgotten(void **state)
{
    static uint8_t payload[RAFT_CONFIG_PAYLOAD_MAX];
    struct fixture *f = *state;
    struct raft_member_place places[RAFT_NODES_MAX] = {{.id = 3, .endpoint = {3, "db", 33}}};
    struct raft_config config;
    raft_config_voters(&config, 3);
    size_t bytes = raft_config_encode(&config, payload);
    bytes +=
        raft_metadata_write(&config, (struct raft_span){0}, &(struct raft_member_places){places, 1},
                            &(struct raft_voter_folders){0}, payload + bytes);
    build(f, 3, 0);
    hear_entries(f, &(struct raft_entry){1, 1, RAFT_ENTRY_CONFIG, (uint32_t)bytes, payload}, 1, 0);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(raft_node_places(f->node, places), 1);
        restart(f, 0);
    }
    hear_entries(f, &(struct raft_entry){1, 2, RAFT_ENTRY_NOOP, 0, nullptr}, 1, 0);
    assert_int_equal(raft_node_places(f->node, places), 0);
}

static void an_edit_ends_the_promises_before_it(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    hear_entries(f, large, 5, 0);
    assert_int_equal(f->promised_acked, 5);
    assert_non_null(raft_node_edit(f->node, &(struct raft_edit){.truncate = 9}));
    hear_entries(f, &(struct raft_entry){1, 1, RAFT_ENTRY_NOOP, 0, nullptr}, 1, 0);
    assert_int_equal(raft_native_of(f->node)->promised.acked, 5);
    assert_null(raft_node_edit(f->node, &(struct raft_edit){.term = 1, .truncate = 2}));
    hear_entries(f, large, 2, 0);
    assert_int_equal(f->promised_acked, 2);
}

static char calls[64];

static bool ask_to_apply(void *context, const struct raft_entry *entry)
{
    const char *name = context;
    size_t used = strlen(calls);
    (void)snprintf(calls + used, sizeof calls - used, "%s%d ", name, (int)entry->index);
    return *name != 'b' || entry->index != 2;
}

static void observers_are_asked_in_order_and_one_can_hold_an_entry(void **state)
{
    struct fixture *f = *state;
    static struct raft_node_observer observers[] = {{.context = "a", .apply = ask_to_apply},
                                                    {.context = "b", .apply = ask_to_apply},
                                                    {.context = "c", .apply = ask_to_apply}};
    build(f, 3, 0);
    for (int i = 0; i < 3; i++) {
        raft_node_observe(f->node, &observers[i]);
    }
    hear_entries(f, large, 3, 3);
    assert_int_equal(read_status(f).applied, 1);
    raft_node_unobserve(f->node, &observers[1]);
    raft_node_unobserve(f->node, &observers[1]);
    raft_node_resume(f->node);
    assert_string_equal(calls, "a1 b1 c1 a2 b2 a2 c2 a3 c3 ");
    assert_int_equal(read_status(f).applied, 3);
}

static void a_paused_timer_does_not_fire(void **state)
{
    struct fixture *f = *state;
    struct raft_timers timers;
    build(f, 3, 0);
    raft_node_pause_timers(f->node, 1U << RAFT_TIMER_ELECTION);
    raft_node_timers(f->node, &timers);
    assert_int_equal(timers.paused, 1U << RAFT_TIMER_ELECTION);
    raft_node_advance(f->node, 3 * T);
    raft_node_advance(f->node, 1); /* The time never goes back. */
    raft_node_run(f->node);
    assert_int_equal(read_status(f).core.term, 0);
    raft_node_pause_timers(f->node, 0);
    assert_in_range(raft_node_deadline(f->node), 4 * T, 5 * T);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(the_status_has_the_numbers_of_the_host),
        TEST(a_local_read_needs_no_leader_and_other_reads_are_limited),
        TEST(a_refused_probe_is_repeated_twice_and_a_read_never),
        TEST(entries_of_any_size_are_applied_and_sent_from_the_log),
        TEST(messages_with_wrong_names_are_ignored),
        TEST(the_addresses_of_a_truncated_configuration_are_forgotten),
        TEST(an_edit_ends_the_promises_before_it),
        TEST(observers_are_asked_in_order_and_one_can_hold_an_entry),
        TEST(a_paused_timer_does_not_fire),
    };
#undef TEST
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
