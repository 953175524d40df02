/* SPDX-License-Identifier: MIT
 *
 * When a snapshot is due or refused, and what a node has after it has installed one.
 */
#include "node/internal.h"
#include "unit/kept_app.h"
#include "unit/library/node/fetch_fixture.h"

static struct kept_disk disk;

static int clean_up(void **state)
{
    int failed = tear_down(state);
    kept_erase(&disk);
    return failed;
}

/* Returns after the node has submitted the write that installs the snapshot. */
static void fetch(struct fixture *f, struct raft_snapshot snapshot,
                  const struct raft_image_buffer *buffer)
{
    offer(f, 2, snapshot);
    complete(f);
    answer_all(f, buffer);
    complete_load(f);
}

static void fetch_image(struct fixture *f, unsigned clients)
{
    struct raft_image_buffer buffer;
    const struct raft_snapshot snapshot = make_image_with(&buffer, clients);
    fetch(f, snapshot, &buffer);
    raft_image_buffer_finish(&buffer);
}

static unsigned waits[RAFT_WAIT_UNUSABLE + 1]; /* for n2 */

static void count_wait(void *context, const struct raft_node_wait *wait)
{
    (void)context;
    waits[wait->kind] += wait->peer == 2;
}

static void count_waits(struct fixture *f)
{
    static struct raft_node_observer observer;
    observer = (struct raft_node_observer){.waits = count_wait};
    memset(waits, 0, sizeof waits);
    raft_node_observe(f->node, &observer);
}

static void an_image_has_at_most_4_gib(void **state)
{
    struct fixture *f = *state;
    struct raft_snapshot snapshot = {.index = 30, .term = 2, .bytes = (UINT64_C(1) << 32) + 1};
    build(f, 3, 0);
    count_waits(f);
    offer(f, 2, snapshot);
    offer(f, 2, snapshot);
    assert_null(take_sent(f, RAFT_PACKET_FETCH));
    assert_int_equal(waits[RAFT_WAIT_OVERSIZE], 1);
    snapshot.bytes--;
    offer(f, 2, snapshot);
    assert_non_null(take_sent(f, RAFT_PACKET_FETCH));
}

static void an_image_of_another_entry_than_the_offer_is_not_installed(void **state)
{
    struct fixture *f = *state;
    struct raft_image_buffer buffer;
    const struct raft_snapshot right = make_image(&buffer);
    struct raft_snapshot wrong[] = {right, right};
    wrong[0].index++;
    wrong[1].term--;
    build(f, 3, 0);
    for (int i = 0; i < 2; i++) {
        fetch(f, wrong[i], &buffer);
        assert_int_equal(f->writes_count, 0);
        assert_int_equal(status_of(f).applied, 0);
    }
    fetch(f, right, &buffer);
    assert_int_equal(status_of(f).applied, 30);
    raft_image_buffer_finish(&buffer);
}

static void note_installed(void *context, const struct raft_snapshot *snapshot, bool keep_suffix,
                           uint64_t digest)
{
    assert_int_equal(snapshot->index, 30);
    assert_false(keep_suffix);
    *(uint64_t *)context = digest;
}

static void an_installed_snapshot_is_served_when_it_is_durable(void **state)
{
    struct fixture *f = *state;
    static uint64_t digest;
    static struct raft_node_observer observer = {.context = &digest, .installed = note_installed};
    raft_index index = 0;
    build(f, 3, 0);
    raft_node_observe(f->node, &observer);
    fetch_image(f, 0);
    const struct raft_node_status status = status_of(f);
    assert_int_equal(status.first, 31);
    assert_int_equal(status.digest, digest);
    assert_int_equal(raft_node_snapshot(f->node, 0, &index), RAFT_EXISTS);
    assert_int_equal(index, 30);
    ask(f, 30, status.core.snapshot.checksum, 0);
    assert_int_equal(f->image_reads, 0);
    complete(f);
    ask(f, 30, status.core.snapshot.checksum, 0);
    assert_int_equal(f->image_reads, 1);
}

static void note_over(void *context, const struct raft_node_difference *difference)
{
    *(unsigned *)context += difference->is_over;
}

/* Until then a restart brings the wrong state back. */
static void a_difference_ends_when_the_new_state_is_durable(void **state)
{
    struct fixture *f = *state;
    static unsigned ends;
    static struct raft_node_observer observer = {.context = &ends, .differs = note_over};
    build(f, 3, 0);
    raft_node_observe(f->node, &observer);
    raft_node_compare_note_diverged(raft_native_of(f->node),
                                    &(struct raft_node_difference){.node = 1, .differs = 1});
    fetch_image(f, 0);
    assert_int_equal(status_of(f).applied, 30);
    assert_int_equal(ends, 0);
    complete(f);
    assert_int_equal(ends, 1);
}

static void an_app_on_disk_gets_a_snapshot_when_it_is_durable(void **state)
{
    struct fixture *f = *state;
    f->app = kept_open(&disk);
    build(f, 3, 0);
    fetch_image(f, 0);
    assert_int_equal(status_of(f).core.commit, 30);
    assert_int_equal(status_of(f).applied, 0);
    assert_int_equal(disk.restores, 0);
    complete(f);
    assert_int_equal(status_of(f).applied, 30);
    assert_int_equal(disk.restores, 1);
    assert_int_equal(((struct kept_app *)f->app)->applied, 30);
    assert_true(raft_node_has_state(raft_native_of(f->node)));
}

static void an_app_on_disk_must_not_be_ahead_of_the_log(void **state)
{
    static const struct {
        raft_index app, lost;
        enum raft_error error;
        raft_index commit;
    } rows[] = {{2, 0, RAFT_OK, 3}, {5, 0, RAFT_OK, 5},        {6, 0, RAFT_NOT_FOUND, 3},
                {5, 8, RAFT_OK, 3}, {9, 8, RAFT_NOT_FOUND, 3}, {8, 8, RAFT_OK, 3}};
    struct fixture *f = *state;
    f->app = kept_open(&disk);
    build(f, 3, 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_log_state log = {.commit = 3, .last = 5, .lost.index = rows[i].lost};
        disk.applied = ((struct kept_app *)f->app)->applied = rows[i].app;
        assert_int_equal(raft_node_durable_app_find(raft_native_of(f->node), &log), rows[i].error);
        assert_int_equal(log.commit, rows[i].commit);
    }
}

static bool refuse(struct raft_app *app, struct raft_span image)
{
    (void)app, (void)image;
    return false;
}

static void a_leaders_snapshot_that_the_app_refuses_is_reported_once(void **state)
{
    struct fixture *f = *state;
    static struct raft_app_ops ops;
    build(f, 3, 0);
    count_waits(f);
    ops = *f->app->ops;
    ops.restore = refuse;
    f->app->ops = &ops;
    fetch_image(f, 0);
    fetch_image(f, 0);
    assert_int_equal(status_of(f).applied, 0);
    assert_int_equal(waits[RAFT_WAIT_UNUSABLE], 1);
}

static void a_snapshot_keeps_as_many_entries_as_requested(void **state)
{
    /* Each round adds 5 entries to the first one. Deleted entries do not come back. */
    static const struct {
        uint32_t keep;
        raft_index first;
    } rows[] = {{7, 1}, {11, 1}, {15, 2}, {1, 21}, {100, 21}, {0, 32}};
    struct fixture *f = *state;
    raft_index index = 0;
    build(f, 1, 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (unsigned key = 0; key < 5; key++) {
            put(f, key, 10);
            complete(f);
        }
        assert_int_equal(raft_node_snapshot(f->node, rows[i].keep, &index), RAFT_OK);
        assert_int_equal(index, 6 + 5 * i);
        assert_int_equal(f->stored.term, status_of(f).core.term);
        complete_store(f);
        assert_int_equal(status_of(f).first, rows[i].first);
    }
}

static void a_snapshot_is_due_after_each_16_mib_of_entries(void **state)
{
    struct fixture *f = *state;
    const size_t entry_bytes = RAFT_SESSION_NAME_BYTES + make_put(1, VALUE_BYTES).bytes;
    build(f, 1, 0);
    for (int round = 0; round < 2; round++) {
        for (size_t bytes = 0; bytes < 16 << 20; bytes += entry_bytes) {
            assert_int_equal(f->stored.index, 0);
            put(f, 1, VALUE_BYTES);
            complete(f);
        }
        complete_store(f);
    }
}

static void a_snapshot_brings_its_addresses_and_a_restart_finds_them(void **state)
{
    static uint8_t notes[RAFT_CONFIG_NOTES_MAX];
    struct fixture *f = *state;
    struct raft_member_place places[RAFT_NODES_MAX] = {{.id = 3, .endpoint = {3, "db", 33}}};
    struct raft_image_buffer plain;
    struct raft_image_buffer buffer;
    struct raft_image image;
    (void)make_image(&plain);
    assert_true(raft_image_read((struct raft_span){plain.data, plain.bytes}, &image));
    image.config.index = 20;
    image.metadata =
        (struct raft_span){notes, raft_metadata_write(&image.config.config, image.metadata,
                                                      &(struct raft_member_places){places, 1},
                                                      &(struct raft_voter_folders){0}, notes)};
    raft_image_buffer_init(&buffer);
    raft_image_put_head(&buffer, &image);
    raft_image_buffer_write(&buffer, image.sessions);
    raft_image_buffer_write(&buffer, image.app);
    build(f, 3, 0);
    fetch(f, raft_image_name(&buffer, 30, 2), &buffer);
    complete(f);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(raft_node_places(f->node, places), 1);
        assert_true(status_of(f).core.config_index == 20 && status_of(f).applied_term == 2);
        destroy(f);
        build(f, 3, 0);
    }
    raft_image_buffer_finish(&plain);
    raft_image_buffer_finish(&buffer);
}

/* The node gets the entries 1 to 32 of term 2. */
static void hear_entries(struct fixture *f, raft_index commit)
{
    struct raft_entry entries[32];
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = 2};
    for (raft_index i = 0; i < 32; i++) {
        entries[i] = (struct raft_entry){.index = i + 1, .term = 2, .type = RAFT_ENTRY_NOOP};
    }
    packet.message =
        (struct raft_message){.type = RAFT_MESSAGE_APPEND,
                              .term = 2,
                              .append = {.commit = commit, .count = 32, .entries = entries}};
    deliver(f, packet);
    complete(f);
}

static void entries_that_came_during_a_fetch_stay_after_the_snapshot(void **state)
{
    struct fixture *f = *state;
    struct raft_image_buffer buffer;
    struct raft_entry kept[4];
    build(f, 3, 0);
    offer(f, 2, make_image(&buffer));
    hear_entries(f, 0);
    answer_all(f, &buffer);
    complete_load(f);
    complete(f);
    assert_true(status_of(f).applied == 30 && status_of(f).core.last == 32);
    assert_int_equal(raft_node_tail(f->node, 31, 40, kept, 4), 2);
    raft_image_buffer_finish(&buffer);
}

static void a_leaders_image_waits_until_the_own_snapshot_is_stored(void **state)
{
    struct fixture *f = *state;
    struct raft_image_buffer buffer;
    raft_index index = 0;
    build(f, 3, 0);
    const struct raft_snapshot snapshot = make_image(&buffer);
    offer(f, 2, snapshot);
    for (raft_index commit = 5; commit <= 6; commit++) { /* The second request joins the first. */
        hear_entries(f, commit);
        assert_int_equal(raft_node_snapshot(f->node, 0, &index), RAFT_OK);
        assert_int_equal(index, 5);
    }
    answer_all(f, &buffer);
    raft_node_run(f->node);
    assert_true(f->stored.index == 5 && status_of(f).taking_snapshot);
    complete_store(f);
    assert_false(status_of(f).taking_snapshot);
    raft_node_run(f->node);
    complete_load(f);
    assert_int_equal(status_of(f).applied, 30);
    raft_image_buffer_finish(&buffer);
}

static void a_large_image_is_not_loaded_while_the_own_one_is_in_memory(void **state)
{
    struct fixture *f = *state;
    struct raft_image_buffer buffer;
    raft_index index = 0;
    build(f, 3, 0);
    offer(f, 2, make_image_with(&buffer, 8));
    hear_entries(f, 5);
    assert_int_equal(raft_node_snapshot(f->node, 0, &index), RAFT_OK);

    answer_all(f, &buffer);
    while (raft_node_is_busy(f->node)) {
        raft_node_work(f->node);
    }
    assert_int_equal(status_of(f).fetched_bytes, buffer.bytes);
    assert_false(raft_native_of(f->node)->fetch.load.is_in_app);

    complete_store(f);
    complete_load(f);
    assert_int_equal(status_of(f).applied, 30);
    raft_image_buffer_finish(&buffer);
}

static void a_node_does_not_start_if_the_app_refuses_its_stored_snapshot(void **state)
{
    struct fixture *f = *state;
    const struct raft_node_options options = choose_node_options(3, T);
    static struct raft_app_ops ops;
    build(f, 3, 0);
    fetch_image(f, 0);
    complete(f);
    destroy(f);
    f->app = raft_app_kv_create();
    ops = *f->app->ops;
    ops.restore = refuse;
    f->app->ops = &ops;
    f->comms = raft_comms_memory_create(1, keep_sent, f);
    const struct raft_node_ports ports = {.log = f->log, .writer = &f->writer, .comms = f->comms};
    f->node = make_node(&options, ports, &f->app);
    assert_int_equal(raft_node_start(f->node, 0), RAFT_CORRUPT);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, clean_up)
    const struct CMUnitTest tests[] = {
        TEST(an_image_has_at_most_4_gib),
        TEST(an_image_of_another_entry_than_the_offer_is_not_installed),
        TEST(an_installed_snapshot_is_served_when_it_is_durable),
        TEST(a_difference_ends_when_the_new_state_is_durable),
        TEST(an_app_on_disk_gets_a_snapshot_when_it_is_durable),
        TEST(an_app_on_disk_must_not_be_ahead_of_the_log),
        TEST(a_leaders_snapshot_that_the_app_refuses_is_reported_once),
        TEST(a_snapshot_keeps_as_many_entries_as_requested),
        TEST(a_snapshot_is_due_after_each_16_mib_of_entries),
        TEST(a_snapshot_brings_its_addresses_and_a_restart_finds_them),
        TEST(entries_that_came_during_a_fetch_stay_after_the_snapshot),
        TEST(a_leaders_image_waits_until_the_own_snapshot_is_stored),
        TEST(a_large_image_is_not_loaded_while_the_own_one_is_in_memory),
        TEST(a_node_does_not_start_if_the_app_refuses_its_stored_snapshot),
    };
#undef TEST
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
