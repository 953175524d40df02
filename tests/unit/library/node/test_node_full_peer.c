/* SPDX-License-Identifier: MIT
 *
 * A peer whose disk is full gets no entries. Its leader takes a snapshot for it when that can fit.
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

static void commit(struct fixture *f, uint64_t seq, size_t value_bytes)
{
    static const uint8_t value[40000];
    static uint8_t bytes[RAFT_KV_COMMAND_BYTES_MAX];
    const struct raft_kv_command command = {
        .op = RAFT_KV_PUT, .key = {seq % 2 == 0 ? "a" : "b", 1}, .value = {value, value_bytes}};
    request(f, seq, seq, (struct raft_span){bytes, raft_kv_encode(&command, bytes, sizeof bytes)});
    complete_all(f);
    acknowledge(f);
    do {
        raft_node_run(f->node);
    } while (raft_node_is_busy(f->node));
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

static void a_small_state_after_a_large_log_is_offered_as_a_snapshot(void **state)
{
    struct fixture *f = *state;
    begin_leader(f);
    commit(f, 1, 30000);
    commit(f, 2, 30000);
    commit(f, 3, 30000);
    assert_int_equal(stored_first, 0);
    report_full_disk(f, 3);
    commit(f, 4, 1);
    assert_int_equal(stored_first, 6);
}

static void a_state_that_has_halved_is_offered_again(void **state)
{
    struct fixture *f = *state;
    begin_leader(f);
    commit(f, 1, 40000);
    report_full_disk(f, 3);
    commit(f, 2, 40000);
    assert_int_equal(stored_first, 4);
    raft_node_stored(f->node, RAFT_OK);

    commit(f, 3, 30000);
    assert_int_equal(stored_first, 4);
    commit(f, 4, 1);
    assert_int_equal(stored_first, 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_small_state_after_a_large_log_is_offered_as_a_snapshot,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_state_that_has_halved_is_offered_again, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
