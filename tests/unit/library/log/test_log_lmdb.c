/* SPDX-License-Identifier: MIT
 *
 * The LMDB log under hard conditions: kill -9 at any moment, full maps, failing writes, damaged and
 * foreign files, other processes.
 */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <lmdb.h>

#include "base/hash.h"
#include "base/random.h"
#include "log/record.h"
#include "unit/library/log/log_steps.h"
#include "unit/skip.h"

enum { PAYLOAD = 3000 };

/* The child process: writes until it is killed, and reports each acknowledged index and term. */
static void write_until_killed(struct fixture *fixture, int pipe_fd, uint64_t seed)
{
    struct raft_random random;
    raft_random_seed(&random, seed);
    if (open_log(fixture) != RAFT_OK || raft_log_load(fixture->log, &fixture->state) != RAFT_OK) {
        _exit(1);
    }
    raft_index last = fixture->state.last;
    raft_term term = fixture->state.term + 1;
    for (;;) {
        if (raft_random_below(&random, 16) == 0) {
            term++;
        }
        if (append_one(fixture->log, last + 1, term,
                       (uint32_t)raft_random_below(&random, PAYLOAD)) != RAFT_OK) {
            _exit(2);
        }
        last++;
        uint64_t told[2] = {last, term};
        if (write(pipe_fd, told, sizeof told) != sizeof told) {
            _exit(3);
        }
    }
}

/* Checks that every entry exists, in order, with terms that never decrease. */
static void check_whole(struct fixture *fixture)
{
    static uint8_t buffer[64 * 1024];
    struct raft_entry entries[64];
    raft_term term = 0;
    for (raft_index next = 1; next <= fixture->state.last;) {
        uint32_t count = 64;
        assert_int_equal(raft_log_read(fixture->log, next, fixture->state.last, sizeof buffer,
                                       entries, &count, buffer),
                         RAFT_OK);
        for (uint32_t i = 0; i < count; i++, next++) {
            assert_int_equal(entries[i].index, next);
            assert_true(entries[i].term >= term);
            term = entries[i].term;
        }
    }
    assert_true(term <= fixture->state.term);
}

static void acknowledged_entries_survive_kill_9(void **state)
{
    struct fixture *fixture = *state;
    struct raft_random random;
    enum { KILLS = 25, MOST_ACKS = 60 };
    raft_random_seed(&random, 8);
    for (uint64_t round = 0; round < KILLS; round++) {
        int fds[2];
        uint64_t told[2] = {0, 0};
        uint64_t acks = raft_random_below(&random, MOST_ACKS);
        assert_int_equal(pipe2(fds, O_CLOEXEC), 0);
        pid_t child = fork();
        if (child == 0) {
            close(fds[0]);
            write_until_killed(fixture, fds[1], round);
        }
        close(fds[1]);
        for (uint64_t i = 0; i <= acks; i++) {
            assert_int_equal(read(fds[0], told, sizeof told), sizeof told);
        }
        assert_int_equal(kill(child, SIGKILL), 0);
        uint64_t more[2];
        while (read(fds[0], more, sizeof more) == sizeof more) { /* reported before it was killed */
            memcpy(told, more, sizeof told);
        }
        close(fds[0]);
        int status;
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_true(WIFSIGNALED(status));
        open_and_load(fixture);
        assert_true(fixture->state.last >= told[0] && fixture->state.last <= told[0] + 1);
        assert_true(fixture->state.term >= told[1]);
        assert_int_equal(fixture->state.vote, 2);
        assert_int_equal(fixture->state.boots, 2 * (round + 1));
        check_whole(fixture);
        raft_log_close(&fixture->log);
    }
}

static void a_full_map_refuses_and_recovers(void **state)
{
    struct fixture *fixture = *state;
    enum { BYTES = 10000 };
    const size_t map_bytes = 64 * (size_t)getpagesize();
    raft_index last = 0;
    enum raft_error error = RAFT_OK;
    fixture->options.map_bytes = map_bytes;
    open_and_load(fixture);
    while (error == RAFT_OK) {
        error = append_one(fixture->log, last + 1, 1, BYTES);
        last += error == RAFT_OK;
        assert_true(last < map_bytes / BYTES);
    }
    assert_int_equal(error, RAFT_FULL);
    assert_true(last > 3);
    assert_int_equal(append_one(fixture->log, last + 1, 1, BYTES), RAFT_FULL);
    assert_int_equal(read_one(fixture->log, last, BYTES), RAFT_OK);
    assert_int_equal(read_one(fixture->log, last + 1, BYTES), RAFT_NOT_FOUND);
    struct raft_log_write write = {.term = 2, .vote = 1, .truncate = 2};
    assert_int_equal(raft_log_write(fixture->log, &write, 1), RAFT_OK);
    /* Freed pages are reused once no reader and neither meta page needs them. */
    write.truncate = 0;
    write.commit = 1;
    assert_int_equal(raft_log_write(fixture->log, &write, 1), RAFT_OK);
    struct raft_entry entry = {
        .index = 2, .term = 2, .type = RAFT_ENTRY_COMMAND, .bytes = 4, .data = "four"};
    write.entries = &entry;
    write.count = 1;
    assert_int_equal(raft_log_write(fixture->log, &write, 1), RAFT_OK);
    raft_log_close(&fixture->log);
    open_and_load(fixture);
    assert_int_equal(fixture->state.last, 2);
    assert_int_equal(fixture->state.term, 2);
    assert_int_equal(read_one(fixture->log, 1, BYTES), RAFT_OK);
}

/* Makes the files of the store fail: replaces their descriptors by others that cannot write. */
static int break_files(const char *directory)
{
    int broken = 0;
    for (int fd = STDERR_FILENO + 1; fd < 64; fd++) {
        char name[64];
        char path[256] = "";
        (void)snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
        ssize_t bytes = readlink(name, path, sizeof path - 1);
        if (bytes > 0 && strstr(path, directory) != nullptr && strstr(path, "lock") == nullptr) {
            int reader = open(path, O_RDONLY | O_CLOEXEC);
            broken += reader >= 0 && dup2(reader, fd) == fd;
            (void)close(reader);
        }
    }
    return broken;
}

/* Runs in a child: a failed write is not a full disk, and after it nothing more is written. */
static int fail_to_write(struct fixture *fixture)
{
    raft_index last = 0;
    if (open_log(fixture) != RAFT_OK || raft_log_load(fixture->log, &fixture->state) != RAFT_OK) {
        return 1;
    }
    while (last < 10) {
        if (append_one(fixture->log, ++last, 1, 3000) != RAFT_OK) {
            return 1;
        }
    }
    if (break_files(fixture->directory) == 0 ||
        append_one(fixture->log, last + 1, 1, 10) != RAFT_IO ||
        append_one(fixture->log, last + 1, 1, 10) != RAFT_IO) {
        return 2;
    }
    raft_log_close(&fixture->log);
    if (open_log(fixture) != RAFT_OK || raft_log_load(fixture->log, &fixture->state) != RAFT_OK ||
        fixture->state.last < last || append_one(fixture->log, fixture->state.last + 1, 1, 10)) {
        return 3;
    }
    return 0;
}

/* Runs in a child: the memory map becomes as small as RLIMIT_AS requires. */
static int limit_memory(struct fixture *fixture)
{
    struct rlimit limit = {.rlim_cur = 1UL << 30, .rlim_max = RLIM_INFINITY};
    unsigned long pages = 0;
    FILE *sizes = fopen("/proc/self/statm", "re");
    if (sizes == nullptr || fscanf(sizes, "%lu", &pages) != 1 || fclose(sizes) != 0) {
        return 1;
    }
    if (pages * (unsigned long)getpagesize() >
        limit.rlim_cur / 2) { /* the shadow memory of a sanitizer */
        return CHILD_SKIPS;
    }
    if (setrlimit(RLIMIT_AS, &limit) != 0) {
        return 1;
    }
    if (open_log(fixture) != RAFT_OK || raft_log_load(fixture->log, &fixture->state) != RAFT_OK) {
        return 2;
    }
    return append_one(fixture->log, 1, 1, 30000) == RAFT_OK ? 0 : 3;
}

static void any_other_error_is_final(void **state)
{
    assert_int_equal(run_in_child(fail_to_write, *state), 0);
}

static void a_memory_limit_makes_the_map_smaller(void **state)
{
    int code = run_in_child(limit_memory, *state);
    if (code == CHILD_SKIPS) {
        SKIP("this build alone maps more than the limit");
    }
    assert_int_equal(code, 0);
}

static void an_unusable_directory_is_refused(void **state)
{
    struct fixture *fixture = *state;
    char path[128];
    snprintf(path, sizeof path, "%s/none", fixture->directory);
    fixture->options.directory = path;
    assert_int_equal(open_log(fixture), RAFT_NOT_FOUND);
    assert_null(fixture->log);
    assert_non_null(strstr(fixture->message, path));
    fixture->options.directory = fixture->directory;
    fixture->options.read_only = true;
    assert_int_equal(open_log(fixture), RAFT_NOT_FOUND);
    if (geteuid() == 0) {
        print_message("skipped: root can write to a directory without write permission\n");
        return;
    }
    fixture->options.read_only = false;
    assert_int_equal(chmod(fixture->directory, 0500), 0);
    assert_int_equal(open_log(fixture), RAFT_PERMISSION);
    assert_int_equal(chmod(fixture->directory, 0700), 0);
}

static void a_foreign_store_is_refused(void **state)
{
    struct fixture *fixture = *state;
    open_and_load(fixture);
    raft_log_close(&fixture->log);
    fixture->options.identity.node = 4;
    assert_int_equal(open_log(fixture), RAFT_FOREIGN);
    assert_null(fixture->log);
    assert_non_null(strstr(fixture->message, "n3"));
    assert_non_null(strstr(fixture->message, "n4"));
    fixture->options.identity.node = 3;
    fixture->options.identity.cluster = 0xc2;
    assert_int_equal(open_log(fixture), RAFT_FOREIGN);
    fixture->options.identity.cluster = 0xc1;
    open_and_load(fixture);
    assert_int_equal(fixture->state.boots, 2);
}

/* Records begin with the hash of the rest. */
static void seal(void *record, size_t bytes)
{
    uint64_t hash =
        raft_hash_bytes(RAFT_HASH_SEED, (char *)record + sizeof hash, bytes - sizeof hash);
    memcpy(record, &hash, sizeof hash);
}

/* A valid store of the same node in an older or a newer format. */
static void a_store_of_another_format_is_refused(void **state)
{
    (void)state;
    const struct raft_log_identity identity = {.cluster = 0xc1, .node = 3};
    struct raft_record_identity record;
    const struct raft_span bytes = {&record, sizeof record};
    char message[256] = "";
    raft_record_make_identity(&record, &identity);
    seal(&record, sizeof record);
    assert_int_equal(raft_record_check_identity(bytes, &identity, message, sizeof message),
                     RAFT_OK);
    const uint64_t others[] = {RAFT_LOG_FORMAT - 1, RAFT_LOG_FORMAT_FOUNDED_LOST + 1};
    for (int i = 0; i < 2; i++) {
        record.format = others[i];
        assert_int_equal(raft_record_check_identity(bytes, &identity, message, sizeof message),
                         RAFT_CORRUPT);
        seal(&record, sizeof record);
        assert_int_equal(raft_record_check_identity(bytes, &identity, message, sizeof message),
                         RAFT_VERSION);
        assert_non_null(strstr(message, "log: the store has format"));
    }
}

static void an_identity_with_more_fields_is_of_a_newer_format(void **state)
{
    (void)state;
    const struct raft_log_identity identity = {.cluster = 1, .node = 1};
    uint64_t record[6] = {0, RAFT_LOG_FORMAT_NEWEST + 1};
    char message[256] = "";
    seal(record, sizeof record);

    assert_int_equal(raft_record_check_identity((struct raft_span){record, sizeof record},
                                                &identity, message, sizeof message),
                     RAFT_VERSION);
}

/* A later version that adds a type raises the format of the store, so this is damage. */
static void a_stored_record_of_unknown_type_is_an_error(void **state)
{
    (void)state;
    char record[sizeof(struct raft_record_head) + 3];
    struct raft_entry entry = {.index = 1, .term = 1, .bytes = 3, .data = "abc"};
    for (unsigned type = 0; type <= 255; type++) {
        struct raft_entry got;
        bool is_known = strcmp(raft_entry_type_name((enum raft_entry_type)type), "unknown") != 0;
        entry.type = (enum raft_entry_type)type;
        raft_record_put_entry(record, &entry);
        enum raft_error error =
            raft_record_get_entry((struct raft_span){record, sizeof record}, 1, &got);
        assert_int_equal(error, is_known ? RAFT_OK : RAFT_CORRUPT);
        assert_true(type != RAFT_ENTRY_COMMAND || is_known);
    }
}

static void only_one_process_can_open_a_store_for_writing(void **state)
{
    struct fixture *fixture = *state;
    struct raft_log *second;
    char message[256] = "";
    open_and_load(fixture);
    assert_int_equal(raft_log_lmdb_open(&fixture->options, &second, message, sizeof message),
                     RAFT_BUSY);
    assert_null(second);
    assert_non_null(strstr(message, fixture->directory));
    assert_int_equal(append_one(fixture->log, 1, 1, 10), RAFT_OK);
}

/* Runs in a child while the parent has the store open. */
static int read_beside(struct fixture *fixture)
{
    static struct raft_log *held; /* the parent's log; the child must not use it */
    held = fixture->log;
    fixture->options.read_only = true;
    if (open_log(fixture) != RAFT_OK || raft_log_load(fixture->log, &fixture->state) != RAFT_OK) {
        return 1;
    }
    if (fixture->state.last != 1 || fixture->state.term != 1 || fixture->state.boots != 1 ||
        read_one(fixture->log, 1, 10) != RAFT_OK) {
        return 2;
    }
    if (append_one(fixture->log, 2, 1, 10) != RAFT_PERMISSION) {
        return 3;
    }
    raft_log_close(&fixture->log);
    fixture->options.read_only = false;
    int code = open_log(fixture) == RAFT_BUSY ? 0 : 4;
    return held != nullptr ? code : 5;
}

static void a_store_in_use_can_be_read(void **state)
{
    struct fixture *fixture = *state;
    open_and_load(fixture);
    assert_int_equal(append_one(fixture->log, 1, 1, 10), RAFT_OK);
    assert_int_equal(run_in_child(read_beside, fixture), 0);
    assert_int_equal(append_one(fixture->log, 2, 1, 10), RAFT_OK);
}

/* Returns the first position of these bytes in data.mdb after an offset; -1 if there is none. */
static off_t find_bytes(const char *path, off_t from, const void *bytes, size_t count)
{
    static char file[8 * 1024 * 1024];
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = read(fd, file, sizeof file);
    close(fd);
    const char *found =
        size > from ? memmem(file + from, (size_t)(size - from), bytes, count) : nullptr;
    return found == nullptr ? -1 : (off_t)(found - file);
}

/* Flips one bit in each copy of these bytes, also in old pages. */
static void damage_bytes(const char *path, const void *bytes, size_t count)
{
    off_t at = find_bytes(path, 0, bytes, count);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_true(at >= 0);
    for (; at >= 0; at = find_bytes(path, at + 1, bytes, count)) {
        char byte;
        assert_int_equal(pread(fd, &byte, 1, at), 1);
        byte ^= 4;
        assert_int_equal(pwrite(fd, &byte, 1, at), 1);
    }
    close(fd);
}

static void damaged_records_are_found(void **state)
{
    struct fixture *fixture = *state;
    char path[128];
    snprintf(path, sizeof path, "%s/data.mdb", fixture->directory);
    open_and_load(fixture);
    for (raft_index i = 1; i <= 3; i++) {
        assert_int_equal(append_one(fixture->log, i, 0x7e57, 40), RAFT_OK);
    }
    raft_log_close(&fixture->log);
    static const char middle[] = {2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2};
    damage_bytes(path, middle, sizeof middle);
    open_and_load(fixture);
    assert_int_equal(read_one(fixture->log, 1, 40), RAFT_OK);
    assert_int_equal(read_one(fixture->log, 2, 40), RAFT_CORRUPT);
    assert_int_equal(read_one(fixture->log, 3, 40), RAFT_OK);
    struct raft_run runs[4];
    uint32_t count;
    assert_int_equal(raft_log_runs(fixture->log, 1, runs, 4, &count), RAFT_CORRUPT);
    raft_log_close(&fixture->log);
    /* The hard state follows its hash; the value of boots is unique in this store. */
    static const uint64_t hard[] = {0x7e57, 0};
    damage_bytes(path, hard, sizeof hard);
    assert_int_equal(open_log(fixture), RAFT_CORRUPT);
    assert_non_null(strstr(fixture->message, fixture->directory));
}

static void a_truncated_or_foreign_file_is_refused(void **state)
{
    struct fixture *fixture = *state;
    char path[128];
    snprintf(path, sizeof path, "%s/data.mdb", fixture->directory);
    open_and_load(fixture);
    assert_int_equal(append_one(fixture->log, 1, 1, 60000), RAFT_OK);
    raft_log_close(&fixture->log);
    assert_int_equal(truncate(path, 3L * getpagesize()), 0);
    assert_int_equal(open_log(fixture), RAFT_CORRUPT);
    int fd = open(path, O_RDWR | O_TRUNC | O_CLOEXEC);
    for (int i = 0; i < 1000; i++) {
        assert_int_equal(write(fd, "this is no store", 16), 16);
    }
    close(fd);
    assert_int_equal(open_log(fixture), RAFT_CORRUPT);
    assert_null(fixture->log);
}

static void descriptors_close_on_exec(void **state)
{
    struct fixture *fixture = *state;
    struct dirent *entry;
    unsigned seen = 0;
    unsigned closed = 0;
    open_and_load(fixture);
    DIR *directory = opendir("/proc/self/fd");
    while ((entry = readdir(directory)) != nullptr) {
        char target[256] = "";
        ssize_t bytes = readlinkat(dirfd(directory), entry->d_name, target, sizeof target - 1);
        if (bytes > 0 && strstr(target, fixture->directory) != nullptr) {
            int fd = (int)strtol(entry->d_name, nullptr, 10);
            closed += (fcntl(fd, F_GETFD) & FD_CLOEXEC) != 0;
            seen++;
        }
    }
    closedir(directory);
    assert_int_equal(closed, seen);
    assert_true(seen >= 3);
}

#define CASE(test)    cmocka_unit_test_setup_teardown(test, setup, teardown)
#define JOURNAL(test) {#test " (journal)", test, setup_journal, teardown, nullptr}

/* Only the magic number and the version in the first page tell the two formats apart. */
static void a_file_of_another_lmdb_is_named_as_that(void **state)
{
    struct fixture *fixture = *state;
    const bool is_old = MDB_VERSION_MAJOR == 0;
    const uint32_t words[] = {0xBEEFC0DE, is_old ? 3 : 1};
    char path[128];
    snprintf(path, sizeof path, "%s/data.mdb", fixture->directory);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(ftruncate(fd, 65536), 0);
    assert_int_equal(pwrite(fd, words, sizeof words, (is_old ? 2 : 1) * (off_t)sizeof(size_t) + 8),
                     sizeof words);
    close(fd);
    assert_int_equal(open_log(fixture), RAFT_VERSION);
    assert_non_null(
        strstr(fixture->message, is_old ? "only LMDB 1.0 reads" : "only LMDB 0.9 reads"));
    assert_non_null(strstr(fixture->message, "mdb_dump"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(acknowledged_entries_survive_kill_9),
        CASE(a_full_map_refuses_and_recovers),
        CASE(any_other_error_is_final),
        CASE(a_memory_limit_makes_the_map_smaller),
        CASE(an_unusable_directory_is_refused),
        CASE(damaged_records_are_found),
        CASE(a_truncated_or_foreign_file_is_refused),
        CASE(a_foreign_store_is_refused),
        CASE(a_file_of_another_lmdb_is_named_as_that),
        CASE(a_store_of_another_format_is_refused),
        CASE(an_identity_with_more_fields_is_of_a_newer_format),
        CASE(a_stored_record_of_unknown_type_is_an_error),
        CASE(only_one_process_can_open_a_store_for_writing),
        CASE(a_store_in_use_can_be_read),
        CASE(descriptors_close_on_exec),
        JOURNAL(acknowledged_entries_survive_kill_9),
        JOURNAL(any_other_error_is_final),
        JOURNAL(a_memory_limit_makes_the_map_smaller),
        JOURNAL(damaged_records_are_found),
        JOURNAL(a_foreign_store_is_refused),
        JOURNAL(only_one_process_can_open_a_store_for_writing),
        JOURNAL(a_store_in_use_can_be_read),
        JOURNAL(descriptors_close_on_exec),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
