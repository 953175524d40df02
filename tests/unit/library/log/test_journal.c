/* SPDX-License-Identifier: MIT
 *
 * What a node finds after it was killed: writes that are only in the journal. tests/unit/power cuts
 * the power.
 */
#include <sys/stat.h>

#include "base/hash.h"
#include "log/frame.h"
#include "unit/library/log/journal_fixture.h"

static bool has_mark(struct fixture *fixture)
{
    struct raft_log_lmdb_options options = fixture->options;
    struct raft_store *store;
    options.read_only = true;
    assert_int_equal(raft_store_open(&options, &store, fixture->message, sizeof fixture->message),
                     RAFT_OK);
    bool is_marked = store->is_marked;
    struct raft_log *log = &store->base;
    raft_log_close(&log);
    return is_marked;
}

static void every_way_to_open_a_store_finds_the_journal(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, ENTRIES);
    assert_true(has_mark(fixture));
    for (int i = 0; i < 4; i++) {
        fixture->has_journal = i % 2 == 0;
        fixture->options.read_only = i < 2;
        open_and_load(fixture);
        check_entries(fixture, ENTRIES);
        struct raft_run runs[2];
        uint32_t count;
        assert_int_equal(raft_log_runs(fixture->log, 1, runs, 2, &count), RAFT_OK);
        assert_int_equal(count, 1);
        assert_int_equal(runs[0].term, 4);
        raft_log_close(&fixture->log);
    }
}

/* Programs without a journal can open it. */
static void a_closed_store_is_complete_without_its_journal(void **state)
{
    struct fixture *fixture = *state;
    char path[128];
    append_and_die(fixture, 1);
    assert_true(has_mark(fixture));
    open_and_load(fixture);
    assert_int_equal(append_one(fixture->log, 2), RAFT_OK);
    raft_log_close(&fixture->log);
    assert_false(has_mark(fixture));
    snprintf(path, sizeof path, "%s/journal", fixture->directory);
    assert_int_equal(unlink(path), 0);
    fixture->has_journal = false;
    open_and_load(fixture);
    check_entries(fixture, 2);
}

/* Reads the store again and again while its owner writes. */
static int read_beside(struct fixture *fixture, int done_fd)
{
    char byte;
    raft_index last = 0;
    fixture->options.read_only = true;
    while (read(done_fd, &byte, 1) < 0) {
        if (open_log(fixture) != RAFT_OK ||
            raft_log_load(fixture->log, &fixture->state) != RAFT_OK || fixture->state.last < last) {
            return 1;
        }
        struct raft_entry entry;
        uint32_t count = 1;
        char buffer[64];
        last = fixture->state.last;
        if (last > 0 && raft_log_read(fixture->log, last, last, sizeof buffer, &entry, &count,
                                      buffer) != RAFT_OK) {
            return 2;
        }
        raft_log_close(&fixture->log);
    }
    return last > 0 ? 0 : 3;
}

static void a_journal_in_use_can_be_read(void **state)
{
    struct fixture *fixture = *state;
    int done[2];
    int status;
    assert_int_equal(pipe2(done, O_CLOEXEC | O_NONBLOCK), 0);
    open_and_load(fixture);
    assert_int_equal(append_one(fixture->log, 1), RAFT_OK);
    pid_t child = fork();
    if (child == 0) {
        close(done[1]);
        fixture->log = nullptr; /* the parent's */
        int code = read_beside(fixture, done[0]);
        if (code != 0) {
            fprintf(stderr, "step %d: %s\n", code, fixture->message);
        }
        _exit(code);
    }
    for (raft_index index = 2; index <= 2000; index++) {
        assert_int_equal(append_one(fixture->log, index), RAFT_OK);
    }
    close(done[1]);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    close(done[0]);
}

/* A log opens no journal that ends within a block. */
static void a_new_journal_has_whole_blocks(void **state)
{
    struct fixture *fixture = *state;
    char path[128];
    struct stat about;
    fixture->has_journal = true;
    fixture->options.journal_bytes = 10 * BLOCK + 1;
    open_and_load(fixture);
    for (raft_index index = 1; index <= 100; index++) {
        assert_int_equal(append_one(fixture->log, index), RAFT_OK);
    }
    raft_log_close(&fixture->log); /* waits until the file is made */
    snprintf(path, sizeof path, "%s/journal", fixture->directory);
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_size, 11 * BLOCK);
}

/* The first entry of a leader is empty. A build with sanitizers ends if it is copied to nullptr. */
static void an_empty_entry_is_read_from_the_journal(void **state)
{
    struct fixture *fixture = *state;
    struct raft_entry entry = {.index = 1, .term = 4, .type = RAFT_ENTRY_NOOP};
    int status;
    pid_t child = fork();
    if (child == 0) {
        const struct raft_log_write write = {.term = 4, .entries = &entry, .count = 1};
        open_and_load(fixture);
        _exit((int)raft_log_write(fixture->log, &write, 1));
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    uint32_t count = 1;
    char buffer[8];
    fixture->options.read_only = true;
    open_and_load(fixture);
    assert_int_equal(raft_log_read(fixture->log, 1, 1, sizeof buffer, &entry, &count, buffer),
                     RAFT_OK);
    assert_int_equal(count, 1);
    assert_int_equal(entry.bytes, 0);
}

static void check_image_after_crash(struct fixture *fixture, size_t bytes)
{
    static char image[RAFT_LOG_FRAME_IMAGE_MAX + 1];
    static char read[sizeof image];
    const struct raft_snapshot snapshot = {.index = 3, .term = 4, .bytes = bytes};
    int status;
    for (size_t i = 0; i < bytes; i++) {
        image[i] = (char)(i % 101);
    }
    assert_int_equal(raft_journal_create(fixture->directory, 1 << 20), RAFT_OK);
    pid_t child = fork();
    if (child == 0) {
        const struct raft_log_write commit = {.term = 4, .vote = 2, .commit = 3};
        open_and_load(fixture);
        enum raft_error error = RAFT_OK;
        for (raft_index index = 1; index <= ENTRIES && error == RAFT_OK; index++) {
            error = append_one(fixture->log, index);
        }
        if (error == RAFT_OK) {
            error = raft_log_write(fixture->log, &commit, 1);
        }
        if (error == RAFT_OK) {
            error = raft_log_compact(fixture->log, &snapshot, image, 3);
        }
        const struct raft_log_journal *log = (const struct raft_log_journal *)fixture->log;
        bool is_in_journal = log->recent.image == 3;
        _exit(is_in_journal == (bytes <= RAFT_LOG_FRAME_IMAGE_MAX) ? (int)error : 99);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    for (int i = 0; i < 4; i++) {
        memset(read, 0, sizeof read);
        fixture->has_journal = i % 2 == 0;
        fixture->options.read_only = i < 2;
        open_and_load(fixture);
        assert_int_equal(fixture->state.first, 3);
        assert_int_equal(fixture->state.snapshot.index, 3);
        assert_int_equal(raft_log_read_image(fixture->log, 3, 4, bytes - 4, read), RAFT_OK);
        assert_memory_equal(read, image + 4, bytes - 4);
        raft_log_close(&fixture->log);
    }
}

/* The journal has it until it is copied to the store. */
static void the_largest_image_of_the_journal_survives_a_crash(void **state)
{
    check_image_after_crash(*state, RAFT_LOG_FRAME_IMAGE_MAX);
}

static void a_larger_image_survives_a_crash(void **state)
{
    check_image_after_crash(*state, RAFT_LOG_FRAME_IMAGE_MAX + 1);
}

/* Returns the snapshot that the store has without the journal, after one more was written. */
static raft_index compact_and_look(struct fixture *fixture, raft_index index)
{
    const struct raft_snapshot snapshot = {index, 4, 1, raft_hash_bytes(RAFT_HASH_SEED, "x", 1)};
    const struct raft_log_write commit = {.term = 4, .vote = 2, .commit = index};
    struct raft_log_lmdb_options options = fixture->options;
    struct raft_store *store;
    assert_int_equal(raft_log_write(fixture->log, &commit, 1), RAFT_OK);
    assert_int_equal(raft_log_compact(fixture->log, &snapshot, "x", index + 1), RAFT_OK);
    options.read_only = true;
    assert_int_equal(raft_store_open(&options, &store, fixture->message, sizeof fixture->message),
                     RAFT_OK);
    raft_index found = store->summary.snapshot.index;
    struct raft_log *log = &store->base;
    raft_log_close(&log);
    return found;
}

static void a_snapshot_for_an_app_on_disk_does_not_depend_on_the_journal(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, ENTRIES);
    open_and_load(fixture);
    assert_int_equal(compact_and_look(fixture, 2), 0);
    raft_log_store_snapshots(fixture->log, true);
    assert_int_equal(compact_and_look(fixture, 4), 4);
}

/* The journal has 16 blocks, and each write takes one. */
static void the_journal_is_copied_before_it_is_full(void **state)
{
    struct fixture *fixture = *state;
    open_and_load(fixture);
    const struct raft_log_journal *log = (const struct raft_log_journal *)fixture->log;
    for (raft_index index = 1; index <= 40; index++) {
        assert_int_equal(append_one(fixture->log, index), RAFT_OK);
        raft_worker_wait(log->worker);
        assert_int_equal(log->store->summary.last, (index - 1) / 13 * 13);
    }
}

static void a_broken_log_refuses_a_compaction(void **state)
{
    struct fixture *fixture = *state;
    open_and_load(fixture);
    raft_log_journal_find(fixture->log)->is_broken = true;
    const struct raft_snapshot snapshot = {.index = 1, .term = 4, .bytes = 1};
    assert_int_equal(raft_log_compact(fixture->log, &snapshot, "x", 1), RAFT_IO);
}

static void an_installed_snapshot_for_an_app_on_disk_goes_to_the_store(void **state)
{
    struct fixture *fixture = *state;
    open_and_load(fixture);
    const struct raft_log_journal *log = (const struct raft_log_journal *)fixture->log;
    for (raft_index index = 1; index <= 2; index++) {
        const struct raft_snapshot snapshot = {.index = index, .term = 4, .bytes = 1};
        const struct raft_log_write write = {.term = 4, .install = &snapshot, .image = "x"};
        raft_log_store_snapshots(fixture->log, index == 2);
        assert_int_equal(raft_log_write(fixture->log, &write, 1), RAFT_OK);
        assert_int_equal(log->store->summary.snapshot.index, index == 2 ? 2 : 0);
    }
    raft_log_close(&fixture->log);
    open_and_load(fixture);
    assert_true(((const struct raft_log_journal *)fixture->log)->store->has_images_format);
}

static void snapshots_go_on_when_they_have_filled_the_journal(void **state)
{
    struct fixture *fixture = *state;
    open_and_load(fixture);
    const struct raft_log_journal *log = (const struct raft_log_journal *)fixture->log;
    for (raft_index index = 1; index <= 12; index++) {
        assert_int_equal(append_one(fixture->log, index), RAFT_OK);
    }
    for (raft_index index = 1; index <= 5; index++) {
        const struct raft_snapshot snapshot = {.index = index, .term = 4, .bytes = 1};
        assert_int_equal(raft_log_compact(fixture->log, &snapshot, "x", index), RAFT_OK);
    }
    assert_true(log->store->summary.snapshot.index == 4 && log->summary.snapshot.index == 5);
}

static void a_reader_notices_that_the_journal_was_copied_meanwhile(void **state)
{
    struct fixture *fixture = *state;
    struct raft_run run;
    uint32_t count;
    struct raft_store *reader;
    char message[256];
    open_and_load(fixture);
    const struct raft_log_lmdb_options options = {.directory = fixture->directory,
                                                  .read_only = true};
    assert_int_equal(raft_store_open(&options, &reader, message, sizeof message), RAFT_OK);
    assert_int_equal(append_one(fixture->log, 1), RAFT_OK);
    assert_true(raft_store_is_mark_current(reader, fixture->directory));
    assert_int_equal(raft_log_runs(fixture->log, 1, &run, 1, &count), RAFT_OK); /* It copies. */
    assert_false(raft_store_is_mark_current(reader, fixture->directory));
    struct raft_log *log = &reader->base;
    raft_log_close(&log);
}

static void a_journal_that_cannot_be_made_is_tried_again_much_later(void **state)
{
    struct fixture *fixture = *state;
    char path[PATH_MAX];
    open_and_load(fixture);
    raft_log_close(&fixture->log);
    (void)snprintf(path, sizeof path, "%s/journal", fixture->directory);
    assert_int_equal(unlink(path), 0);
    (void)snprintf(path, sizeof path, "%s/journal.new", fixture->directory);
    assert_int_equal(mkdir(path, 0700), 0);
    open_and_load(fixture);
    struct raft_log_journal *log = (struct raft_log_journal *)fixture->log;
    for (raft_index round = 0; round < 2; round++) {
        log->writes_left = 1;
        assert_int_equal(append_one(fixture->log, 2 * round + 1), RAFT_OK);
        raft_worker_wait(log->worker);
        assert_int_equal(append_one(fixture->log, 2 * round + 2), RAFT_OK);
        assert_int_equal(log->is_active, round == 1);
        assert_true(round == 1 || (log->writes_left > 4000 && rmdir(path) == 0));
    }
    (void)snprintf(path, sizeof path, "%s/journal", fixture->directory);
    assert_int_equal(unlink(path), 0); /* The log watches the new file too. */
    assert_int_equal(append_one(fixture->log, 5), RAFT_IO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(every_way_to_open_a_store_finds_the_journal),
        CASE(a_closed_store_is_complete_without_its_journal),
        CASE(a_journal_in_use_can_be_read),
        CASE(an_empty_entry_is_read_from_the_journal),
        CASE(the_largest_image_of_the_journal_survives_a_crash),
        CASE(a_larger_image_survives_a_crash),
        CASE(a_snapshot_for_an_app_on_disk_does_not_depend_on_the_journal),
        cmocka_unit_test_setup_teardown(a_new_journal_has_whole_blocks, setup, teardown),
        CASE(the_journal_is_copied_before_it_is_full),
        CASE(a_broken_log_refuses_a_compaction),
        CASE(an_installed_snapshot_for_an_app_on_disk_goes_to_the_store),
        CASE(snapshots_go_on_when_they_have_filled_the_journal),
        CASE(a_reader_notices_that_the_journal_was_copied_meanwhile),
        CASE(a_journal_that_cannot_be_made_is_tried_again_much_later),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
