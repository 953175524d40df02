/* SPDX-License-Identifier: MIT
 *
 * Large images of snapshots in a log on disk: which ones it keeps, and how much space they take.
 * This program replaces fallocate(), so that the disk can be full in the way of ext4.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>

#include "log/directory.h"
#include "log/log_journal.h"
#include "log/record.h"
#include "log/table.h"
#include "unit/library/log/log_steps.h"
#include "unit/skip.h"

enum { MEGABYTE = 1 << 20, IMAGE_BYTES = 8 * MEGABYTE, ENTRIES = 5 };

static uint8_t image[IMAGE_BYTES];
static off_t disk_bytes;   /* the most that a file can have; 0 = no limit */
static off_t largest_call; /* of fallocate() */
static bool is_unsupported;

/* After ENOSPC the file keeps the blocks that were left. */
int fallocate(int fd, int mode, off_t offset, off_t bytes)
{
    if (is_unsupported) {
        errno = EOPNOTSUPP;
        return -1;
    }
    largest_call = MAX(largest_call, bytes);
    if (disk_bytes == 0 || offset + bytes <= disk_bytes) {
        return (int)syscall(SYS_fallocate, fd, (long)mode, (long)offset, (long)bytes);
    }
    (void)syscall(SYS_fallocate, fd, (long)mode, 0L, (long)disk_bytes);
    errno = ENOSPC;
    return -1;
}

static off_t measure_store(const struct fixture *fixture)
{
    struct stat about;
    char path[128];
    snprintf(path, sizeof path, "%s/data.mdb", fixture->directory);
    assert_int_equal(stat(path, &about), 0);
    return about.st_size;
}

static void begin(struct fixture *fixture)
{
    const struct raft_log_write commit = {.term = 1, .vote = 2, .commit = ENTRIES};
    largest_call = 0;
    disk_bytes = 0;
    for (size_t i = 0; i < IMAGE_BYTES; i += 4096) {
        image[i] = (uint8_t)(i / 4096 % 251);
    }
    open_and_load(fixture);
    for (raft_index index = 1; index <= ENTRIES; index++) {
        assert_int_equal(append_one(fixture->log, index, 1, 10), RAFT_OK);
    }
    assert_int_equal(raft_log_write(fixture->log, &commit, 1), RAFT_OK);
}

static struct raft_snapshot name_image(raft_index index)
{
    return (struct raft_snapshot){.index = index, .term = 1, .bytes = IMAGE_BYTES};
}

/* Stores the first bytes of an image. */
static enum raft_error prepare(struct fixture *fixture, raft_index index, uint64_t bytes)
{
    const struct raft_snapshot snapshot = name_image(index);
    enum raft_error error = RAFT_OK;
    for (uint64_t done = 0; error == RAFT_OK && done < bytes;) {
        error = raft_log_prepare(fixture->log, &snapshot, image, &done);
    }
    return error;
}

static enum raft_error compact(struct fixture *fixture, raft_index index)
{
    const struct raft_snapshot snapshot = name_image(index);
    return raft_log_compact(fixture->log, &snapshot, image, index + 1);
}

static void assert_image(struct fixture *fixture, raft_index index)
{
    static uint8_t found[IMAGE_BYTES];
    assert_int_equal(raft_log_read_image(fixture->log, index, 0, IMAGE_BYTES, found), RAFT_OK);
    assert_int_equal(memcmp(found, image, IMAGE_BYTES), 0);
}

static void a_snapshot_that_does_not_fit_leaves_the_disk_free(void **state)
{
    struct fixture *fixture = *state;
    const struct raft_snapshot huge = {.index = 1, .term = 1, .bytes = UINT64_C(1) << 36};
    uint64_t done = 0;
    struct statvfs disk;
    begin(fixture);
    off_t before = measure_store(fixture);
    disk_bytes = before + IMAGE_BYTES - 2 * MEGABYTE;
    assert_int_equal(prepare(fixture, 1, IMAGE_BYTES), RAFT_FULL);
    assert_in_range(measure_store(fixture), before, before + 2 * MEGABYTE);
    /* If the disk tells that it is too small, it is not even full for a moment. */
    while (raft_log_prepare(fixture->log, &huge, image, &done) == RAFT_OK) {
    }
    assert_int_equal(statvfs(fixture->directory, &disk), 0);
    bool is_too_small = disk.f_blocks > 0 && disk.f_blocks * disk.f_frsize < huge.bytes / 2;
    assert_true(!is_too_small || largest_call < 2 * IMAGE_BYTES);
}

static void a_refused_snapshot_is_stored_when_there_is_space(void **state)
{
    struct fixture *fixture = *state;
    begin(fixture);
    disk_bytes = measure_store(fixture);
    assert_int_equal(prepare(fixture, 1, IMAGE_BYTES), RAFT_FULL);
    disk_bytes = 0;
    for (raft_index index = 1; index <= 2; index++) {
        assert_int_equal(prepare(fixture, index, IMAGE_BYTES), RAFT_OK);
        assert_int_equal(compact(fixture, index), RAFT_OK);
        assert_image(fixture, index);
        disk_bytes = measure_store(fixture); /* The next one fits into the reserve. */
    }
}

static int die_in_an_image(struct fixture *fixture)
{
    begin(fixture);
    _exit(prepare(fixture, 1, IMAGE_BYTES - MEGABYTE) != RAFT_OK);
}

static void the_space_of_an_unfinished_image_is_used(void **state)
{
    struct fixture *fixture = *state;
    assert_int_equal(run_in_child(die_in_an_image, fixture), 0);
    disk_bytes = IMAGE_BYTES + IMAGE_BYTES / 2;
    open_and_load(fixture);
    assert_int_equal(prepare(fixture, 2, IMAGE_BYTES), RAFT_OK);
    assert_int_equal(compact(fixture, 2), RAFT_OK);
    assert_image(fixture, 2);
}

/* The journal gets a snapshot with a small image, and then one whose image is in the store. An
 * outdated snapshot and an unfinished one follow. */
static int die_with_snapshots(struct fixture *fixture)
{
    const struct raft_snapshot small = {.index = 1, .term = 1, .bytes = 10};
    begin(fixture);
    _exit(raft_log_compact(fixture->log, &small, image, 2) != RAFT_OK ||
          prepare(fixture, 3, IMAGE_BYTES) != RAFT_OK || compact(fixture, 3) != RAFT_OK ||
          prepare(fixture, 2, IMAGE_BYTES) != RAFT_OK || compact(fixture, 2) != RAFT_INVALID ||
          prepare(fixture, 4, MEGABYTE) != RAFT_OK);
}

static void an_image_that_the_journal_needs_is_kept(void **state)
{
    struct fixture *fixture = *state;
    assert_int_equal(run_in_child(die_with_snapshots, fixture), 0);
    disk_bytes = 0;
    open_and_load(fixture);
    assert_image(fixture, 3);
}

/* A leader may send another image for the same index. */
static void an_image_counts_as_stored_only_if_it_is_whole_and_the_same(void **state)
{
    struct fixture *fixture = *state;
    struct raft_snapshot other = name_image(2);
    begin(fixture);
    assert_int_equal(prepare(fixture, 1, MEGABYTE), RAFT_OK);
    assert_int_equal(compact(fixture, 1), RAFT_OK);
    assert_image(fixture, 1);
    assert_int_equal(prepare(fixture, 2, IMAGE_BYTES), RAFT_OK);
    other.checksum++;
    image[IMAGE_BYTES - 1]++;
    assert_int_equal(raft_log_compact(fixture->log, &other, image, 3), RAFT_OK);
    assert_image(fixture, 2);
}

static void space_is_reserved_in_advance_as_far_as_it_is_there(void **state)
{
    static const struct {
        off_t disk, wanted, reserved;
        enum raft_error error;
    } rows[] = {{0, 4096, MEGABYTE + 4096, RAFT_OK},
                {1, MEGABYTE + 4096, MEGABYTE + 4096, RAFT_OK},
                {2 * MEGABYTE, 2 * MEGABYTE + 4096, MEGABYTE + 4096, RAFT_FULL},
                {2 * MEGABYTE, 2 * MEGABYTE, 2 * MEGABYTE, RAFT_OK},
                {0, 9 * MEGABYTE, 3 * MEGABYTE, RAFT_OK}};
    struct fixture *fixture = *state;
    struct raft_directory_space space = {.bytes_max = 3 * MEGABYTE};
    char path[128];
    uint64_t bytes = 0;
    snprintf(path, sizeof path, "%s/data.mdb", fixture->directory);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        disk_bytes = rows[i].disk;
        assert_int_equal(raft_directory_reserve(&space, fd, (uint64_t)rows[i].wanted),
                         rows[i].error);
        assert_int_equal(space.bytes, rows[i].reserved);
        assert_int_equal(measure_store(fixture), rows[i].reserved);
    }
    space.bytes = 0;
    assert_true(raft_directory_fill_holes(&space, fd, &bytes) && bytes == 3 * MEGABYTE);
    space.bytes = 0;
    is_unsupported = true;
    enum raft_error error = raft_directory_reserve(&space, fd, 4096);
    is_unsupported = false;
    assert_true(error == RAFT_OK && !raft_directory_fill_holes(&space, fd, &bytes));
    close(fd);
}

static uint64_t read_format(const struct fixture *fixture)
{
    const struct raft_table_options options = {.directory = fixture->directory};
    struct raft_record_identity record;
    struct raft_table *table;
    struct raft_table_view *view;
    struct raft_span bytes;
    char message[256];
    assert_int_equal(raft_table_open(&options, &table, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_table_view_open(table, &view), RAFT_OK);
    assert_int_equal(raft_table_view_named(view, "identity", &bytes), RAFT_OK);
    assert_int_equal(raft_record_open(bytes, &record, sizeof record), RAFT_OK);
    raft_table_view_close(&view);
    raft_table_close(&table);
    return record.format;
}

/* Version 0.1 reads only the first format, and would skip such a command. */
static void a_large_entry_raises_the_format(void **state)
{
    struct fixture *fixture = *state;
    struct raft_entry entry = {.term = 1, .type = RAFT_ENTRY_COMMAND, .data = image};
    const struct raft_log_write write = {.term = 1, .entries = &entry, .count = 1};
    disk_bytes = 0;
    for (uint32_t more = 0; more < 2; more++) {
        entry.index = 1 + more;
        entry.bytes = 32 * 1024 + more;
        open_and_load(fixture);
        assert_int_equal(raft_log_write(fixture->log, &write, 1), RAFT_OK);
        raft_log_close(&fixture->log);
        assert_int_equal(read_format(fixture), more ? RAFT_LOG_FORMAT_IMAGES : RAFT_LOG_FORMAT);
    }
    open_and_load(fixture);
    assert_int_equal(fixture->state.last, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup_journal, teardown)

/* LMDB does not write the pages of entries that the same transaction removes again. */
static void a_store_opens_again_without_fallocate(void **state)
{
    struct fixture *fixture = *state;
    assert_int_equal(raft_journal_create(fixture->directory, 2 * MEGABYTE), RAFT_OK);
    is_unsupported = true;
    for (raft_term term = 1; term < 8; term += 2) {
        open_and_load(fixture);
        for (raft_index index = 1; index <= 200; index++) {
            assert_int_equal(append_one(fixture->log, index, term, 100), RAFT_OK);
        }
        const struct raft_log_write cut = {.term = term + 1, .truncate = 1};
        assert_int_equal(raft_log_write(fixture->log, &cut, 1), RAFT_OK);
        raft_log_close(&fixture->log);
    }
    is_unsupported = false;
}

/* Stores a snapshot of one byte, and returns the disk space of the store afterwards. */
static uint64_t shrink_state(struct fixture *fixture, raft_index index)
{
    const struct raft_snapshot small = {.index = index, .term = 1, .bytes = 1};
    const struct raft_log_journal *log = (const struct raft_log_journal *)fixture->log;
    assert_int_equal(raft_log_compact(fixture->log, &small, image, index + 1), RAFT_OK);
    raft_worker_wait(log->worker);
    return (uint64_t)measure_store(fixture);
}

/* The file gets the space for a large image, which is never completed. */
static void make_oversized(struct fixture *fixture)
{
    const struct raft_snapshot large = {.index = 2, .term = 1, .bytes = 64 * MEGABYTE};
    uint64_t done = 0;
    begin(fixture);
    assert_int_equal(compact(fixture, 1), RAFT_OK);
    if (raft_log_prepare(fixture->log, &large, image, &done) == RAFT_FULL) {
        SKIP("the disk has too little free space");
    }
}

static void space_is_given_back_unless_this_process_reads_the_file(void **state)
{
    struct fixture *fixture = *state;
    struct fixture reader = {.log = nullptr};
    struct raft_log_identity owner;
    bool is_checked;
    make_oversized(fixture);
    assert_int_equal(raft_log_open_fixed(fixture->directory, &reader.log, &owner, &is_checked,
                                         reader.message, sizeof reader.message),
                     RAFT_OK);
    assert_true(shrink_state(fixture, 2) > 64 * MEGABYTE);
    assert_image(&reader, 1);
    raft_log_close(&reader.log);
    assert_in_range(shrink_state(fixture, 3), 1, 4 * MEGABYTE);
    assert_int_equal(compact(fixture, 4), RAFT_OK);
    assert_image(fixture, 4);
    assert_int_equal(read_one(fixture->log, ENTRIES, 10), RAFT_OK);
}

static uint64_t read_folder_id(struct fixture *fixture)
{
    struct raft_log_label label = {.folder = 0x500000001};
    assert_int_equal(raft_log_label(fixture->log, &label), RAFT_OK);
    return label.folder;
}

static int steps_until_crash; /* 0 = none */

static void count_step(void)
{
    if (steps_until_crash > 0 && --steps_until_crash == 0) {
        _exit(0);
    }
}

int renameat(int from_directory, const char *from, int to_directory, const char *to)
{
    count_step();
    int result = (int)syscall(SYS_renameat2, from_directory, from, to_directory, to, 0L);
    count_step();
    return result;
}

static int start_and_crash(struct fixture *fixture)
{
    if (open_log(fixture) == RAFT_OK && raft_log_load(fixture->log, &fixture->state) == RAFT_OK) {
        raft_worker_wait(((const struct raft_log_journal *)fixture->log)->worker);
    }
    return 1;
}

/* The process ends before and after each of the two renames. */
static void a_start_gives_space_back_and_a_crash_in_it_makes_no_copy(void **state)
{
    struct fixture *fixture = *state;
    char path[128];
    char copy[128];
    snprintf(path, sizeof path, "%s/data.mdb", fixture->directory);
    snprintf(copy, sizeof copy, "%s/" RAFT_TABLE_COPY, fixture->directory);
    begin(fixture);
    assert_int_equal(compact(fixture, 1), RAFT_OK);
    const uint64_t id = read_folder_id(fixture);
    for (int step = 1; step <= 8; step++) {
        raft_log_close(&fixture->log);
        int fd = open(path, O_RDWR | O_CLOEXEC);
        bool has_holes = step > 4; /* as version 0.5 has left them */
        assert_int_equal(
            has_holes ? ftruncate(fd, 128 * MEGABYTE) : posix_fallocate(fd, 0, 128 * MEGABYTE), 0);
        close(fd);
        steps_until_crash = (step - 1) % 4 + 1;
        assert_int_equal(run_in_child(start_and_crash, fixture), 0);
        steps_until_crash = 0;
        open_and_load(fixture);
        raft_worker_wait(((const struct raft_log_journal *)fixture->log)->worker);
        assert_in_range(measure_store(fixture), 1, 3 * IMAGE_BYTES);
        assert_int_equal(read_folder_id(fixture), id);
        assert_int_equal(access(copy, F_OK), -1);
        assert_image(fixture, 1);
        assert_int_equal(read_one(fixture->log, ENTRIES, 10), RAFT_OK);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_store_opens_again_without_fallocate),
        TEST(space_is_given_back_unless_this_process_reads_the_file),
        TEST(a_start_gives_space_back_and_a_crash_in_it_makes_no_copy),
        TEST(a_snapshot_that_does_not_fit_leaves_the_disk_free),
        TEST(a_refused_snapshot_is_stored_when_there_is_space),
        TEST(the_space_of_an_unfinished_image_is_used),
        TEST(an_image_that_the_journal_needs_is_kept),
        TEST(an_image_counts_as_stored_only_if_it_is_whole_and_the_same),
        TEST(space_is_reserved_in_advance_as_far_as_it_is_there),
        TEST(a_large_entry_raises_the_format),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
