/* SPDX-License-Identifier: MIT
 *
 * A node whose app keeps its state on disk: what a start reads and runs again, and when an entry
 * may reach the app.
 */
#include "base/bytes.h"
#include "base/hash.h"
#include "unit/kept_app.h"
#include "unit/library/node/snapshot_fixture.h"

static struct kept_disk disk;

static void start(struct fixture *f, uint32_t voters)
{
    f->app = kept_open(&disk);
    build(f, voters, 0);
}

static int clean_up(void **state)
{
    int failed = tear_down(state);
    kept_erase(&disk);
    return failed;
}

static void store_snapshot(struct fixture *f)
{
    raft_index index = 0;
    assert_int_equal(raft_node_snapshot(f->node, 0, &index), RAFT_OK);
    while (f->stored.index == 0) {
        raft_node_run(f->node);
    }
    complete_store(f);
    assert_int_equal(status_of(f).core.snapshot.index, index);
}

/* A client repeats its command. */
static void repeat(struct fixture *f, uint64_t seq)
{
    const struct raft_session_name name = {.client = {5}, .seq = seq};
    raft_node_submit_as(f->node, &name, make_put(9, 10), note_done, f);
    complete(f);
}

static void a_start_runs_nothing_that_the_state_contains(void **state)
{
    struct fixture *f = *state;
    disk.every = 1;
    start(f, 1);
    put(f, 1, 10);
    complete(f);
    store_snapshot(f);
    repeat(f, 1);
    put(f, 2, 10);
    complete(f);
    assert_int_equal(disk.applies, 3);
    uint64_t digest = status_of(f).digest;
    raft_index applied = status_of(f).applied;
    destroy(f);
    start(f, 1);
    assert_int_equal(status_of(f).digest, digest);
    assert_true(status_of(f).applied >= applied);
    raft_index last = status_of(f).core.last;
    f->done = 0;
    repeat(f, 1); /* The session is still known, though only the app has the result. */
    assert_int_equal(f->done, 1);
    assert_int_equal(status_of(f).core.last, last);
    assert_int_equal(disk.recalls, 1);
    repeat(f, 2);
    assert_int_equal(disk.applies, 4);
    assert_int_equal(disk.restores, 0);
}

static void a_state_older_than_the_snapshot_is_replaced(void **state)
{
    struct fixture *f = *state;
    disk.every = 100;
    start(f, 1);
    put(f, 1, 10);
    complete(f);
    store_snapshot(f);
    put(f, 2, 10);
    complete(f);
    uint64_t digest = status_of(f).digest;
    destroy(f);
    start(f, 1);
    complete_load(f);
    assert_int_equal(((struct kept_app *)f->app)->applied, status_of(f).core.snapshot.index);
    complete_entries(f);
    assert_int_equal(disk.restores, 1);
    assert_int_equal(status_of(f).digest, digest);
    assert_int_equal(disk.applies, 3);
}

/* Starts a node with the app of the fixture from a log that has only this snapshot. */
static enum raft_error start_from(struct fixture *f, const struct raft_snapshot *snapshot,
                                  const uint8_t *image)
{
    const struct raft_node_options options = choose_node_options(3, T);
    raft_log_close(&f->log);
    f->log = raft_log_memory_open(&(struct raft_log_identity){.cluster = 1, .node = 1});
    const struct raft_log_write write = {
        .term = snapshot->term, .install = snapshot, .image = image};
    assert_int_equal(raft_log_write(f->log, &write, 1), RAFT_OK);
    f->comms = raft_comms_memory_create(1, keep_sent, f);
    const struct raft_node_ports ports = {.log = f->log, .writer = &f->writer, .comms = f->comms};
    f->node = make_node(&options, ports, &f->app);
    enum raft_error error = raft_node_start(f->node, f->now);
    destroy(f);
    return error;
}

/* An app in memory loads the whole image, and one that has the state only the sessions. */
static void no_app_starts_from_a_snapshot_with_a_changed_byte(void **state)
{
    struct fixture *f = *state;
    uint8_t image[1024] = {0};
    disk.every = 1;
    start(f, 1);
    repeat(f, 1);
    store_snapshot(f);
    const struct raft_snapshot snapshot = status_of(f).core.snapshot;
    assert_in_range(snapshot.bytes, 1, sizeof image - 1);
    assert_int_equal(raft_log_read_image(f->log, snapshot.index, 0, snapshot.bytes, image),
                     RAFT_OK);
    destroy(f);
    for (int is_durable = 0; is_durable < 2; is_durable++) {
        for (size_t at = 0; at <= snapshot.bytes; at++) { /* The last round changes nothing. */
            f->app = is_durable ? kept_open(&disk) : nullptr;
            image[at] ^= 1;
            assert_int_equal(start_from(f, &snapshot, image),
                             at < snapshot.bytes ? RAFT_CORRUPT : RAFT_OK);
            image[at] ^= 1;
        }
    }
    assert_int_equal(disk.restores, 0);
}

static void an_intact_snapshot_of_a_newer_format_is_not_taken_for_a_damaged_one(void **state)
{
    struct fixture *f = *state;
    uint8_t image[1024] = {0};
    disk.every = 1;
    start(f, 1);
    repeat(f, 1);
    store_snapshot(f);
    struct raft_snapshot snapshot = status_of(f).core.snapshot;
    assert_int_equal(raft_log_read_image(f->log, snapshot.index, 0, snapshot.bytes, image),
                     RAFT_OK);
    destroy(f);

    /* The last bytes of the two formats. The size of the configuration precedes the second. */
    const size_t formats[] = {7, 47 + raft_bytes_get(image + 32, 4)};
    for (int is_durable = 0; is_durable < 2; is_durable++) {
        for (size_t i = 0; i < 2; i++) {
            f->app = is_durable ? kept_open(&disk) : nullptr;
            image[formats[i]]++;
            snapshot.checksum = raft_hash_bytes(RAFT_HASH_SEED, image, snapshot.bytes);
            assert_int_equal(start_from(f, &snapshot, image), RAFT_VERSION);
            image[formats[i]]--;
        }
    }
}

/* Else the log could end before the state after a crash. */
static void an_entry_is_applied_after_it_is_on_the_own_disk(void **state)
{
    struct fixture *f = *state;
    uint8_t payload[RAFT_SESSION_NAME_BYTES + 64] = {0};
    const struct raft_span command = make_put(1, 10);
    struct raft_entry entry = {.index = 1, .term = 2, .type = RAFT_ENTRY_COMMAND, .data = payload};
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = 2};
    memcpy(payload + RAFT_SESSION_NAME_BYTES, command.data, command.bytes);
    entry.bytes = (uint32_t)(RAFT_SESSION_NAME_BYTES + command.bytes);
    packet.message = (struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                           .term = 2,
                                           .append = {.commit = 1, .count = 1, .entries = &entry}};
    disk.every = 1;
    start(f, 3);
    deliver(f, packet);
    assert_int_equal(status_of(f).core.commit, 1);
    assert_int_equal(disk.applies, 0);
    complete(f);
    assert_int_equal(disk.applies, 1);
}

/* The disk has lost the last entry, which the app contains. */
static void an_app_ahead_of_a_damaged_log_takes_no_snapshot(void **state)
{
    struct fixture *f = *state;
    raft_index index = 0;
    disk.every = 1;
    start(f, 1);
    for (unsigned key = 1; key <= 2; key++) {
        put(f, key, 10);
        complete(f);
    }
    destroy(f);
    raft_log_memory_lose(f->log, 2);
    start(f, 3);
    assert_true(status_of(f).applied == 2 && status_of(f).applied_term == 1);
    assert_int_equal(status_of(f).core.commit, 2);
    assert_int_equal(raft_node_snapshot(f->node, 0, &index), RAFT_BUSY);
    assert_int_equal(disk.applies, 2);
}

static void a_lost_entry_that_the_app_contains_does_not_run_again(void **state)
{
    struct fixture *f = *state;
    struct raft_entry entry;
    uint8_t payload[256];
    uint32_t count = 1;
    raft_index index = 0;
    disk.every = 1;
    start(f, 1);
    repeat(f, 1);
    const uint64_t digest = status_of(f).digest;
    destroy(f);
    assert_int_equal(raft_log_read(f->log, 2, 2, sizeof payload, &entry, &count, payload), RAFT_OK);
    raft_log_memory_lose(f->log, 1);
    start(f, 3);
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = 2};
    packet.message = (struct raft_message){
        .type = RAFT_MESSAGE_APPEND,
        .term = 2,
        .append = {.prev_index = 1, .prev_term = 1, .commit = 2, .count = 1, .entries = &entry}};
    deliver(f, packet);
    complete(f);
    assert_true(disk.applies == 1 && disk.recalls == 1 && status_of(f).digest == digest);
    assert_int_equal(raft_node_snapshot(f->node, 0, &index), RAFT_OK);
}

/* The node checks an image in parts, each of the size of the largest entry. */
static void an_app_on_disk_starts_beside_a_large_snapshot(void **state)
{
    struct fixture *f = *state;
    disk.every = 50;
    start(f, 1);
    for (unsigned key = 0; key < disk.every; key++) {
        put(f, key, VALUE_BYTES);
        complete(f);
    }
    store_snapshot(f);
    assert_true(status_of(f).core.snapshot.bytes >
                RAFT_SESSION_NAME_BYTES + RAFT_COMMAND_BYTES_MAX);
    destroy(f);
    start(f, 1);
    assert_true(disk.restores == 0 && status_of(f).applied > disk.every);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, clean_up)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_start_runs_nothing_that_the_state_contains),
        TEST(a_state_older_than_the_snapshot_is_replaced),
        TEST(no_app_starts_from_a_snapshot_with_a_changed_byte),
        TEST(an_intact_snapshot_of_a_newer_format_is_not_taken_for_a_damaged_one),
        TEST(an_entry_is_applied_after_it_is_on_the_own_disk),
        TEST(an_app_ahead_of_a_damaged_log_takes_no_snapshot),
        TEST(a_lost_entry_that_the_app_contains_does_not_run_again),
        TEST(an_app_on_disk_starts_beside_a_large_snapshot),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
