/* SPDX-License-Identifier: MIT
 *
 * A node whose state differs from that of the majority gives nothing of this state away.
 */
#include "node/internal.h"
#include "unit/library/node/snapshot_fixture.h"

static void note_status(void *context, enum raft_reply_status status, raft_index index,
                        struct raft_span result)
{
    (void)index;
    assert_true(status == RAFT_REPLY_OK || result.bytes == 0);
    *(enum raft_reply_status *)context = status;
}

static void make_odd(struct fixture *f)
{
    raft_node_compare_note_diverged(raft_native_of(f->node),
                                    &(struct raft_node_difference){.node = 1, .differs = 1});
    raft_node_compare_update_core(raft_native_of(f->node));
}

static void it_serves_no_snapshot(void **state)
{
    struct fixture *f = *state;
    raft_index index = 0;
    build(f, 1, 0);
    put(f, 1, 1000);
    complete(f);
    assert_int_equal(raft_node_snapshot(f->node, 0, &index), RAFT_OK);
    complete_store(f);
    uint64_t checksum = status_of(f).core.snapshot.checksum;
    ask(f, index, checksum, 0);
    complete_read(f);
    assert_int_equal(take_sent(f, RAFT_PACKET_CHUNK)->chunk.data.bytes, 64);
    ask(f, index, checksum, 64);
    make_odd(f);
    complete_read(f);
    assert_int_equal(take_sent(f, RAFT_PACKET_CHUNK)->chunk.data.bytes, 0);
    ask(f, index, checksum, 0);
    assert_int_equal(take_sent(f, RAFT_PACKET_CHUNK)->chunk.data.bytes, 0);
    assert_int_equal(f->image_reads, 2);
}

static void a_leader_gives_no_result(void **state)
{
    struct fixture *f = *state;
    const struct raft_session_name name = {.client = {5}, .seq = 1};
    enum raft_reply_status first = RAFT_REPLY_BUSY, open = first, later = first;
    build(f, 1, 0);
    raft_node_submit_as(f->node, &name, make_put(1, 10), note_status, &first);
    complete(f);
    assert_int_equal(first, RAFT_REPLY_OK);
    raft_node_submit(f->node, make_put(2, 10), note_status, &open);
    make_odd(f);
    complete(f);
    assert_int_equal(open, RAFT_REPLY_UNKNOWN);
    raft_node_submit_as(f->node, &name, make_put(1, 10), note_status, &first);
    assert_int_equal(first, RAFT_REPLY_TRANSFERRING);
    raft_node_query(f->node, make_put(3, 10), note_status, &later);
    assert_int_equal(later, RAFT_REPLY_TRANSFERRING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(it_serves_no_snapshot, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_leader_gives_no_result, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
