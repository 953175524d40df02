/* SPDX-License-Identifier: MIT
 *
 * A store gets another folder id if its files are a copy, and keeps its id otherwise.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/clock.h"
#include "log/log_journal.h"
#include "unit/files_fixture.h"

#define FIRST_ID UINT64_C(0x1234567800000001)

static char top[PATH_MAX];
static struct raft_log *opened;
static const char *before_journal = "true"; /* start() runs it before its first write */

static void run(const char *command)
{
    int status = -1;
    pid_t pid = fork();
    if (pid == 0) {
        execl("/bin/sh", "sh", "-ec", command, (char *)nullptr);
        _exit(127);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

/* Waits until a file that is changed gets a later time than all present ones. */
static void await_file_clock(void)
{
    run("touch before; until touch after && [ -n \"$(find after -newer before)\" ]; do :; done");
}

/* Opens the store in n1, writes until its journal is in use, and returns its folder id. */
static uint64_t start(void)
{
    const struct raft_log_lmdb_options options = {
        .directory = "n1", .identity = {.cluster = 1, .node = 1}, .journal_bytes = 65536};
    struct raft_log_label label = {.folder = FIRST_ID};
    struct raft_log_state state;
    assert_int_equal(raft_log_journal_open(&options, &opened, nullptr, 0), RAFT_OK);
    assert_int_equal(raft_log_label(opened, &label), RAFT_OK);
    assert_int_equal(raft_log_load(opened, &state), RAFT_OK);
    run(before_journal);
    do {
        const struct raft_log_write write = {.term = ++state.term};
        assert_int_equal(raft_log_write(opened, &write, 1), RAFT_OK);
    } while (!raft_log_journal_find(opened)->is_active);
    await_file_clock();
    return label.folder;
}

static uint64_t start_and_stop(void)
{
    uint64_t folder = start();
    raft_log_close(&opened);
    return folder;
}

/* A child process starts the store, runs the command, and ends without closing the store. */
static void start_and_crash(const char *command)
{
    int status = -1;
    pid_t pid = fork();
    if (pid == 0) {
        (void)start();
        run(command);
        _exit(0);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

/* Returns the new id, which stays at later starts. */
static uint64_t assert_copy_of(uint64_t former)
{
    uint64_t folder = start_and_stop();
    assert_int_not_equal(folder, former);
    assert_true(raft_folder_is_related(folder, FIRST_ID));
    assert_int_equal(start_and_stop(), folder);
    return folder;
}

static int set_up(void **state)
{
    (void)state;
    return chdir(temp_folder(top)) != 0 || mkdir("n1", 0700) != 0 || start_and_stop() != FIRST_ID;
}

static int tear_down(void **state)
{
    (void)state;
    raft_log_close(&opened);
    return chdir("/") | remove_tree(top);
}

static void restarts_and_renames_keep_the_id(void **state)
{
    (void)state;
    start_and_crash("true");
    run("mv n1 away; mv away n1");
    assert_int_equal(start_and_stop(), FIRST_ID);
    run("chmod 600 n1/*; cp -a n1 backup; [ \"$(ls n1 | grep -c origin)\" = 1 ]");
    assert_int_equal(start_and_stop(), FIRST_ID);
    start_and_crash("chmod g+rw n1/*");
    assert_int_equal(start_and_stop(), FIRST_ID);
}

/* The clock of the file system cannot be set, so the time in the record is. */
static void a_change_of_the_origin_before_the_last_write_is_no_copy(void **state)
{
    struct raft_last_write_found found;
    struct raft_origin origin = {.directory_fd = open("n1", O_RDONLY | O_DIRECTORY)};
    (void)state;
    raft_origin_renew(&origin);
    origin.stored = origin.next;
    await_file_clock();
    run("chmod go-rwx n1/origin.*");
    found = (struct raft_last_write_found){
        .record = {.transaction = 1, .files = origin.stored.files, .time = origin.stored.changed}};
    assert_true(raft_origin_is_copy(&origin, &found, true, 1));
    found.record.time = raft_clock_read(CLOCK_REALTIME) + 2 * RAFT_LAST_WRITE_NS_MAX;
    assert_false(raft_origin_is_copy(&origin, &found, true, 1));
    assert_int_equal(close(origin.directory_fd), 0);
}

static void a_lost_database_is_no_new_store(void **state)
{
    const struct raft_log_lmdb_options options = {.directory = "n1",
                                                  .identity = {.cluster = 1, .node = 1}};
    static const char *const losses[][2] = {{": > n1/data.mdb", "n1/data.mdb is empty"},
                                            {"rm n1/data.mdb", "n1/data.mdb is missing"}};
    char message[256];
    (void)state;
    for (int i = 0; i < 4; i++) { /* The first refusal changes nothing. */
        run(i % 2 == 0 ? losses[i / 2][0] : "true");
        assert_int_equal(raft_log_journal_open(&options, &opened, message, sizeof message),
                         RAFT_CORRUPT);
        assert_non_null(strstr(message, losses[i / 2][1]));
    }
    run("rm n1/journal");
    assert_int_equal(raft_log_journal_open(&options, &opened, nullptr, 0), RAFT_OK);
}

static void a_crashed_store_without_last_write_is_a_copy(void **state)
{
    (void)state;
    run("rm n1/last_write");
    assert_int_equal(start_and_stop(), FIRST_ID);
    start_and_crash("true");
    run("rm n1/last_write");
    uint64_t folder = assert_copy_of(FIRST_ID);
    start_and_crash("true");
    run("head -c 96 /dev/zero > n1/last_write");
    (void)assert_copy_of(folder);
}

static void each_copy_gets_a_new_id(void **state)
{
    (void)state;
    run("mv n1 former; cp -a former n1");
    uint64_t folder = assert_copy_of(FIRST_ID);
    run("mv n1 second; cp -a former n1");
    assert_int_not_equal(assert_copy_of(FIRST_ID), folder);
    run("rm -r n1; mv second n1; rm n1/origin.*");
    (void)assert_copy_of(folder);
}

static void an_older_database_in_the_present_file_is_a_copy(void **state)
{
    (void)state;
    run("cp -a n1 backup");
    start_and_crash("true");
    run("cp -a backup/data.mdb n1");
    (void)assert_copy_of(FIRST_ID);
}

static void a_copy_of_the_last_run_is_noticed_after_a_stop(void **state)
{
    (void)state;
    (void)start();
    run("cp -a n1 backup");
    raft_log_close(&opened);
    run("cp -a backup/data.mdb backup/journal n1");
    (void)assert_copy_of(FIRST_ID);
}

static void a_copy_of_the_last_run_is_noticed_after_a_crash(void **state)
{
    (void)state;
    start_and_crash("cp -a n1 backup");
    run("cp -a backup/. n1");
    (void)assert_copy_of(FIRST_ID);
}

static void a_database_from_before_the_journal_is_a_copy(void **state)
{
    (void)state;
    run("rm n1/*");
    before_journal = "cp -a n1 backup; [ ! -e backup/journal ]";
    start_and_crash("true");
    before_journal = "true";
    run("cp -a backup/data.mdb n1");
    (void)assert_copy_of(FIRST_ID);
}

/* On a full disk, the write that should start the journal fails and cannot make the empty file.
 * Here that write breaks a rule, and a directory has the name of the file. */
static void a_compaction_that_starts_the_journal_renews_the_origin(void **state)
{
    const struct raft_log_lmdb_options options = {
        .directory = "n1", .identity = {.cluster = 1, .node = 1}, .journal_bytes = 65536};
    const struct raft_entry entry = {.index = 1, .term = 1, .type = RAFT_ENTRY_COMMAND};
    const struct raft_log_write write = {.term = 1, .entries = &entry, .count = 1};
    const struct raft_snapshot snapshot = {.index = 1, .term = 1, .bytes = 1};
    struct raft_log_label label = {.folder = FIRST_ID};
    struct raft_log_state ignored;
    (void)state;
    run("rm n1/*");
    assert_int_equal(raft_log_journal_open(&options, &opened, nullptr, 0), RAFT_OK);
    assert_int_equal(raft_log_label(opened, &label), RAFT_OK);
    assert_int_equal(raft_log_load(opened, &ignored), RAFT_OK);
    assert_int_equal(raft_log_write(opened, &write, 1), RAFT_OK);
    run("mkdir n1/origin.0");
    const struct raft_log_journal *log = (const struct raft_log_journal *)opened;
    while (log->journal == nullptr) {
        assert_int_equal(raft_log_write(opened, &write, 1), RAFT_INVALID);
        raft_worker_wait(log->worker);
    }
    run("rmdir n1/origin.0");
    assert_int_equal(raft_log_compact(opened, &snapshot, "x", 2), RAFT_OK);
    assert_true(raft_log_journal_find(opened)->is_active);
    run("[ -f n1/origin.0 ]; [ ! -e n1/origin.1 ]");
    raft_log_close(&opened);
    assert_int_equal(start_and_stop(), FIRST_ID);
}

/* As rsync --inplace does it: the empty file has not changed, and is left alone. */
static void changed_files_of_the_last_run_are_a_copy(void **state)
{
    (void)state;
    start_and_crash("cp -a n1 backup");
    run("cd backup; cp -a data.mdb journal last_write ../n1");
    uint64_t folder = assert_copy_of(FIRST_ID);
    start_and_crash("true");
    run("touch -d '1 minute' n1/last_write; chmod g+r n1/origin.*"); /* The ctime shows nothing. */
    (void)assert_copy_of(folder);
}

/* Starts the store without a journal, copies it, writes once and stops it. */
static void write_around_a_copy(void)
{
    const struct raft_log_lmdb_options options = {.directory = "n1",
                                                  .identity = {.cluster = 1, .node = 1}};
    struct raft_log_state state;
    run("rm -rf n1/journal backup");
    assert_int_equal(raft_log_journal_open(&options, &opened, nullptr, 0), RAFT_OK);
    assert_int_equal(raft_log_load(opened, &state), RAFT_OK);
    run("cp -a n1 backup");
    const struct raft_log_write write = {.term = state.term + 1};
    assert_int_equal(raft_log_write(opened, &write, 1), RAFT_OK);
    raft_log_close(&opened);
    await_file_clock();
}

static void a_store_without_a_journal_notices_older_files(void **state)
{
    (void)state;
    write_around_a_copy();
    run("touch n1/*");
    assert_int_equal(start_and_stop(), FIRST_ID);
    write_around_a_copy();
    run("cp -a backup/data.mdb n1");
    uint64_t folder = assert_copy_of(FIRST_ID);
    write_around_a_copy();
    run("cp -a backup/data.mdb backup/last_write n1");
    (void)assert_copy_of(folder);
}

static void a_temporary_store_is_a_new_copy_each_time(void **state)
{
    const struct raft_log_lmdb_options options = {
        .directory = "backup", .identity = {.cluster = 1, .node = 1}, .is_temporary = true};
    struct raft_log_label label = {.folder = FIRST_ID};
    struct raft_log_state ignored;
    (void)state;
    run("mkdir backup");
    assert_int_equal(raft_log_lmdb_open(&options, &opened, nullptr, 0), RAFT_OK);
    assert_int_equal(raft_log_label(opened, &label), RAFT_OK);
    assert_int_equal(raft_log_load(opened, &ignored), RAFT_OK);
    raft_log_close(&opened);
    run("rm n1/*; cp backup/data.mdb n1");
    uint64_t folder = assert_copy_of(FIRST_ID);
    run("rm n1/*; cp backup/data.mdb n1");
    assert_int_not_equal(assert_copy_of(FIRST_ID), folder);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(restarts_and_renames_keep_the_id),
        TEST(a_change_of_the_origin_before_the_last_write_is_no_copy),
        TEST(a_lost_database_is_no_new_store),
        TEST(a_crashed_store_without_last_write_is_a_copy),
        TEST(each_copy_gets_a_new_id),
        TEST(an_older_database_in_the_present_file_is_a_copy),
        TEST(a_copy_of_the_last_run_is_noticed_after_a_stop),
        TEST(a_copy_of_the_last_run_is_noticed_after_a_crash),
        TEST(a_database_from_before_the_journal_is_a_copy),
        TEST(a_compaction_that_starts_the_journal_renews_the_origin),
        TEST(changed_files_of_the_last_run_are_a_copy),
        TEST(a_store_without_a_journal_notices_older_files),
        TEST(a_temporary_store_is_a_new_copy_each_time),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
