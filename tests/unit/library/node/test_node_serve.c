/* SPDX-License-Identifier: MIT
 *
 * A node checks its stored snapshot while it sends it, and sends only a format that the peer reads.
 */
#include "node/internal.h"
#include "node/sessions_table.h"
#include "unit/library/node/snapshot_fixture.h"

static struct raft_snapshot store_snapshot(struct fixture *f)
{
    raft_index index = 0;
    build(f, 1, 1000);
    put(f, 1, 1000);
    complete(f);
    assert_int_equal(raft_node_snapshot(f->node, 0, &index), RAFT_OK);
    const struct raft_snapshot snapshot = f->stored;
    complete_store(f);
    return snapshot;
}

/* The requests overlap, and the last bytes come first too. */
static void serve_all(struct fixture *f, struct raft_snapshot snapshot, uint8_t damage)
{
    ask(f, snapshot.index, snapshot.checksum, snapshot.bytes - 10);
    complete_read(f);
    for (uint64_t offset = 0; offset < snapshot.bytes; offset += 50) {
        uint8_t bytes[64] = {0};
        ask(f, snapshot.index, snapshot.checksum, offset);
        assert_int_equal(raft_log_read_image(f->log, snapshot.index, offset, f->image_bytes, bytes),
                         RAFT_OK);
        bytes[20] ^= offset == 500 ? damage : 0;
        raft_node_image(f->node, f->image_token, RAFT_OK,
                        (struct raft_span){bytes, f->image_bytes});
    }
}

static void a_sound_snapshot_stays(void **state)
{
    struct fixture *f = *state;
    serve_all(f, store_snapshot(f), 0);
    put(f, 2, 10);
    complete(f);
    assert_int_equal(f->stored.index, 0);
}

static void a_damaged_snapshot_is_replaced_once(void **state)
{
    struct fixture *f = *state;
    const struct raft_snapshot snapshot = store_snapshot(f);
    put(f, 2, 10);
    complete(f);
    serve_all(f, snapshot, 1);
    assert_int_equal(f->stored.index, snapshot.index + 1);
    complete_store(f);
    put(f, 3, 10);
    complete(f);
    assert_int_equal(f->stored.index, 0);
}

static void a_damaged_snapshot_of_the_last_entry_is_replaced_after_the_next(void **state)
{
    struct fixture *f = *state;
    const struct raft_snapshot snapshot = store_snapshot(f);
    serve_all(f, snapshot, 1);
    assert_int_equal(f->stored.index, 0);
    put(f, 2, 10);
    complete(f);
    assert_int_equal(f->stored.index, snapshot.index + 1);
}

static void a_chunk_that_cannot_be_read_is_empty_and_frees_its_slot(void **state)
{
    struct fixture *f = *state;
    const struct raft_snapshot snapshot = store_snapshot(f);
    for (unsigned reads = 1; reads <= 2; reads++) {
        ask(f, snapshot.index, snapshot.checksum, 7);
        assert_int_equal(f->image_reads, reads);
        raft_node_image(f->node, f->image_token + 1, RAFT_OK, (struct raft_span){"x", 1});
        assert_null(take_sent(f, RAFT_PACKET_CHUNK));
        raft_node_image(f->node, f->image_token, RAFT_NOT_FOUND, (struct raft_span){"x", 1});
        const struct raft_packet *sent = take_sent(f, RAFT_PACKET_CHUNK);
        assert_true(sent->id == 1007 && sent->chunk.offset == 7 && sent->chunk.data.bytes == 0);
    }
}

static void keep_status(void *context, enum raft_reply_status status, raft_index index,
                        struct raft_span result)
{
    (void)index;
    assert_int_equal(result.bytes, 0);
    *(enum raft_reply_status *)context = status;
}

/* Snapshots once lost the mark of a result that was cut off, so a retry got a part of it as OK. */
static void a_retry_after_a_snapshot_still_learns_that_its_result_was_cut_off(void **state)
{
    struct fixture *f = *state;
    const struct raft_session_name name = {.client = {1}, .seq = 1};
    const struct raft_span command = {"list", 4};
    raft_index index = 0;
    build(f, 1, 1000);
    const struct raft_session_answer answer = {status_of(f).applied, 1, {"part", 4}};
    raft_sessions_note_command(raft_native_of(f->node)->sessions, &name, &answer, command, true);
    assert_int_equal(raft_node_snapshot(f->node, 0, &index), RAFT_OK);
    complete_store(f);
    destroy(f);

    enum raft_reply_status status = RAFT_REPLY_OK;
    build(f, 1, 1000);
    raft_node_submit_as(f->node, &name, command, keep_status, &status);
    assert_int_equal(status, RAFT_REPLY_CUT);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_sound_snapshot_stays),
        TEST(a_damaged_snapshot_is_replaced_once),
        TEST(a_damaged_snapshot_of_the_last_entry_is_replaced_after_the_next),
        TEST(a_chunk_that_cannot_be_read_is_empty_and_frees_its_slot),
        TEST(a_retry_after_a_snapshot_still_learns_that_its_result_was_cut_off),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
