/* SPDX-License-Identifier: MIT
 *
 * The LMDB log syncs each write before it returns. A test that kills the process cannot detect a
 * missing sync, because the kernel keeps the pages; only a power failure loses them. So this
 * program replaces the sync functions of the C library and counts the calls.
 */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "log/log_journal.h"
#include "unit/library/log/lmdb_fixture.h"

enum { WRITES = 10 };

static _Atomic unsigned syncs;
static _Atomic unsigned directory_syncs;
static char watched[128]; /* the path of a file or folder */
static _Atomic bool is_watched_synced;
static bool fails_record;       /* each write of the record of last_write */
static bool fails_watched_sync; /* each fdatasync of it */

static bool is_watched(int fd)
{
    struct stat one;
    struct stat other;
    return fstat(fd, &one) == 0 && stat(watched, &other) == 0 && one.st_ino == other.st_ino &&
           one.st_dev == other.st_dev && (S_ISDIR(one.st_mode) || one.st_size > 0);
}

static void watch(const struct fixture *fixture, const char *name)
{
    snprintf(watched, sizeof watched, "%s/%s", fixture->directory, name);
    is_watched_synced = false;
}

ssize_t pwrite(int fd, const void *from, size_t bytes, off_t offset)
{
    if (fails_record && bytes == sizeof(struct raft_last_write_record)) {
        errno = EIO;
        return -1;
    }
    return syscall(SYS_pwrite64, fd, from, bytes, (long)offset);
}

int fdatasync(int fd)
{
    if (fails_watched_sync && is_watched(fd)) {
        errno = EIO;
        return -1;
    }
    syncs++;
    is_watched_synced |= is_watched(fd);
    return (int)syscall(SYS_fdatasync, fd);
}

int fsync(int fd)
{
    struct stat about;
    syncs++;
    is_watched_synced |= is_watched(fd);
    directory_syncs += fstat(fd, &about) == 0 && S_ISDIR(about.st_mode);
    return (int)syscall(SYS_fsync, fd);
}

static void each_write_is_synced(void **state)
{
    struct fixture *fixture = *state;
    open_and_load(fixture);
    for (raft_index index = 1; index <= WRITES; index++) {
        struct raft_entry entry = {
            .index = index, .term = 1, .type = RAFT_ENTRY_COMMAND, .bytes = 1, .data = "x"};
        struct raft_log_write write = {.term = 1, .vote = 2, .entries = &entry, .count = 1};
        syncs = 0;
        assert_int_equal(raft_log_write(fixture->log, &write, 1), RAFT_OK);
        assert_true(syncs >= 1);
    }
}

/* The process that made the store or its journal may have been killed before it synced their names.
 * A power failure would then remove files that have votes and entries. */
static void an_opened_store_has_durable_names(void **state)
{
    struct fixture *fixture = *state;
    open_and_load(fixture);
    raft_log_close(&fixture->log);
    directory_syncs = 0;
    open_and_load(fixture);
    assert_true(directory_syncs >= 1);
}

/* The folders above a new store may be new too, and its first start may have been killed. */
static void the_folders_above_a_new_store_are_synced(void **state)
{
    struct fixture *fixture = *state;
    char inner[128];
    snprintf(inner, sizeof inner, "%s/log", fixture->directory);
    assert_int_equal(mkdir(inner, 0700), 0);
    fixture->options.directory = inner;
    bool is_synced = true;
    for (int i = 0; i < 2; i++) {
        watch(fixture, "..");
        is_synced = open_log(fixture) == RAFT_OK && is_watched_synced && is_synced;
        raft_log_close(&fixture->log);
    }
    DIR *folder = opendir(inner);
    for (struct dirent *file = readdir(folder); file != nullptr; file = readdir(folder)) {
        (void)unlinkat(dirfd(folder), file->d_name, 0);
    }
    assert_int_equal(closedir(folder) | rmdir(inner), 0);
    assert_true(is_synced);
}

static void write_term(struct fixture *fixture)
{
    const struct raft_log_write write = {.term = ++fixture->state.term};
    assert_int_equal(raft_log_write(fixture->log, &write, 1), RAFT_OK);
}

/* After a power failure, a store that uses its journal and has no last_write counts as a copy. */
static void last_write_is_synced_before_the_journal_is_used(void **state)
{
    struct fixture *fixture = *state;
    fixture->has_journal = true;
    fixture->options.journal_bytes = 65536;
    watch(fixture, "last_write");
    open_and_load(fixture);
    while (!raft_log_journal_find(fixture->log)->is_active) {
        write_term(fixture);
    }
    assert_true(is_watched_synced);
}

static void last_write_is_made_again_after_an_error(void **state)
{
    struct fixture *fixture = *state;
    struct raft_last_write_found found;
    watch(fixture, "last_write");
    open_and_load(fixture);
    fails_record = true; /* A slow write is noted twice. */
    write_term(fixture);
    fails_record = false;
    assert_int_equal(access(watched, F_OK), -1);
    fails_watched_sync = true;
    write_term(fixture);
    fails_watched_sync = false;
    assert_int_equal(access(watched, F_OK), -1);
    is_watched_synced = false;
    directory_syncs = 0;
    write_term(fixture);
    assert_true(is_watched_synced && directory_syncs >= 1);
    raft_last_write_read(fixture->directory, &found);
    assert_int_equal(found.record.seq, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_write_is_synced, setup, teardown),
        cmocka_unit_test_setup_teardown(each_write_is_synced, setup_journal, teardown),
        cmocka_unit_test_setup_teardown(an_opened_store_has_durable_names, setup, teardown),
        cmocka_unit_test_setup_teardown(an_opened_store_has_durable_names, setup_journal, teardown),
        cmocka_unit_test_setup_teardown(the_folders_above_a_new_store_are_synced, setup, teardown),
        cmocka_unit_test_setup_teardown(last_write_is_synced_before_the_journal_is_used, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(last_write_is_synced_before_the_journal_is_used,
                                        setup_journal, teardown),
        cmocka_unit_test_setup_teardown(last_write_is_made_again_after_an_error, setup_journal,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
