/* SPDX-License-Identifier: MIT
 *
 * A peer whose disk is full gets no entries. Its leader offers it a snapshot, and retries one that
 * found no room. test_sim_full_follower.c shows that the peer then catches up.
 */
#include "unit/library/node/node_loop_fixture.h"

static raft_index stored_first; /* where the log begins after the newest snapshot; 0 = none */

static void store(struct raft_writer *writer, const struct raft_snapshot *snapshot,
                  const void *image, raft_index first)
{
    (void)writer;
    (void)snapshot;
    (void)image;
    stored_first = first;
}

static void report_full_disk(struct fixture *f, raft_id from)
{
    const struct raft_message *append =
        &find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_APPEND)->message;
    receive(f, &(struct raft_message){
                   .type = RAFT_MESSAGE_APPEND_REPLY,
                   .from = from,
                   .to = 1,
                   .term = append->term,
                   .id = append->id,
                   .append_reply = {.ok = true, .index = 1, .last = 1, .full = true}});
}

static void run_until_idle(struct fixture *f)
{
    do {
        raft_node_run(f->node);
    } while (raft_node_is_busy(f->node));
}

static void commit(struct fixture *f, uint64_t seq, size_t value_bytes)
{
    static const uint8_t value[RAFT_KV_VALUE_BYTES_MAX];
    static uint8_t bytes[RAFT_KV_COMMAND_BYTES_MAX];
    const struct raft_kv_command command = {
        .op = RAFT_KV_PUT, .key = {seq % 2 == 0 ? "a" : "b", 1}, .value = {value, value_bytes}};
    request(f, seq, seq, (struct raft_span){bytes, raft_kv_encode(&command, bytes, sizeof bytes)});
    complete_all(f);
    acknowledge(f);
    run_until_idle(f);
}

static void begin_leader(struct fixture *f)
{
    static const struct raft_writer_ops ops = {
        .submit = submit, .read = read_range, .store = store};
    stored_first = 0;
    build(f, 3, 0);
    f->writer.ops = &ops;
    lead_and_settle(f);
}

/* Stores a large snapshot of entry 3, and keeps the entries before it. */
static void begin_with_large_snapshot(struct fixture *f)
{
    begin_leader(f);
    commit(f, 1, 900000);
    commit(f, 2, 900000);

    raft_index index;
    assert_int_equal(raft_node_snapshot(f->node, RAFT_NODE_KEEP, &index), RAFT_OK);
    run_until_idle(f);
    raft_node_stored(f->node, RAFT_OK);
    stored_first = 0;
}

/* Exchanges heartbeats until a snapshot begins, and returns its time; 0 = none until `end`. */
static raft_time await_snapshot(struct fixture *f, raft_time now, raft_time end)
{
    stored_first = 0;
    while (stored_first == 0 && now < end) {
        now += T / 2;
        f->sent_count = 0;
        raft_node_advance(f->node, now);
        run_until_idle(f);
        acknowledge(f);
        report_full_disk(f, 3);
    }
    return stored_first != 0 ? now : 0;
}

static void a_snapshot_without_room_is_retried_with_backoff(void **state)
{
    struct fixture *f = *state;
    begin_with_large_snapshot(f);
    commit(f, 3, 900000);
    raft_time first = await_snapshot(f, 0, 20 * T);
    assert_in_range(first, T, 3 * T);

    raft_node_stored(f->node, RAFT_FULL);
    raft_time second = await_snapshot(f, first, 20 * T);
    assert_in_range(second - first, 2 * T, 4 * T);

    raft_node_stored(f->node, RAFT_FULL);
    raft_time third = await_snapshot(f, second, 20 * T);
    assert_in_range(third - second, 4 * T, 8 * T);

    raft_node_stored(f->node, RAFT_OK);
    assert_int_equal(await_snapshot(f, third, 100 * T), 0);
}

/* The peer was down during the last snapshot, so the log still has the entries that it lacks. */
static void trailing_entries_do_not_hide_a_snapshot(void **state)
{
    struct fixture *f = *state;
    begin_with_large_snapshot(f);
    assert_int_equal(await_snapshot(f, 0, T), 0);

    const struct raft_packet *offer = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_SNAPSHOT);
    assert_non_null(offer);
    assert_int_equal(offer->to, 3);
    assert_int_equal(offer->message.snapshot.index, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_snapshot_without_room_is_retried_with_backoff, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(trailing_entries_do_not_hide_a_snapshot, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
