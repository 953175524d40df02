/* SPDX-License-Identifier: MIT
 *
 * Readers of a store that a node writes. One that is killed must not make the store grow: its pages
 * must be reused. One in the process of the node must not take LMDB's locks away from it.
 */
#include <fcntl.h>
#include <signal.h>

#include "log/log_journal.h"
#include "unit/library/log/log_steps.h"

#include <lmdb.h>

static MDB_env *open_env(const char *directory)
{
    MDB_env *env = nullptr;
    assert_int_equal(mdb_env_create(&env), 0);
    assert_int_equal(mdb_env_set_maxdbs(env, 8), 0);
    assert_int_equal(mdb_env_open(env, directory, MDB_RDONLY, 0600), 0);
    return env;
}

static void kill_a_reader(const char *directory)
{
    int ready[2];
    char byte;
    assert_int_equal(pipe(ready), 0);
    pid_t reader = fork();
    if (reader == 0) {
        MDB_txn *txn = nullptr;
        bool is_reading = mdb_txn_begin(open_env(directory), nullptr, MDB_RDONLY, &txn) == 0;
        (void)!write(ready[1], is_reading ? "y" : "n", 1);
        pause();
        _exit(0);
    }
    assert_int_equal(read(ready[0], &byte, 1), 1);
    assert_int_equal(byte, 'y');
    assert_int_equal(kill(reader, SIGKILL), 0);
    assert_int_equal(waitpid(reader, nullptr, 0), reader);
    close(ready[0]);
    close(ready[1]);
}

static void a_killed_reader_is_removed_after_some_commits(void **state)
{
    struct fixture *fixture = *state;
    assert_int_equal(raft_log_lmdb_open(&fixture->options, &fixture->log, fixture->message,
                                        sizeof fixture->message),
                     RAFT_OK);
    kill_a_reader(fixture->directory);
    for (raft_term term = 1; term <= 200; term++) {
        const struct raft_log_write write = {.term = term};
        assert_int_equal(raft_log_write(fixture->log, &write, 1), RAFT_OK);
    }
    MDB_env *env = open_env(fixture->directory);
    int removed = -1;
    assert_int_equal(mdb_reader_check(env, &removed), 0);
    assert_int_equal(removed, 0); /* The log has already removed the reader. */
    mdb_env_close(env);
}

/* Runs in a child, because a process does not see its own locks. */
static int find_lock(struct fixture *fixture)
{
    char path[128];
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    (void)snprintf(path, sizeof path, "%s/lock.mdb", fixture->directory);
    fixture->log = nullptr; /* It is the parent's. */
    int fd = open(path, O_RDWR | O_CLOEXEC);
    return fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK ? 0 : 1;
}

static struct raft_log *open_reader(struct fixture *fixture, enum raft_error expected)
{
    struct raft_log_lmdb_options options = fixture->options;
    struct raft_log *reader = nullptr;
    struct raft_log_state found;
    options.read_only = true;
    assert_int_equal(
        raft_log_journal_open(&options, &reader, fixture->message, sizeof fixture->message),
        expected);
    if (reader != nullptr) {
        assert_int_equal(raft_log_load(reader, &found), RAFT_OK);
        assert_int_equal(found.last, fixture->state.last);
    }
    return reader;
}

static void a_log_can_be_read_in_the_process_that_writes_it(void **state)
{
    struct fixture *fixture = *state;
    assert_null(open_reader(fixture, RAFT_NOT_FOUND));
    open_and_load(fixture);
    for (raft_index last = 1; last <= 20; last++) {
        assert_int_equal(append_one(fixture->log, last, 1, 3000), RAFT_OK);
        fixture->state.last = last;
        struct raft_log *reader = open_reader(fixture, RAFT_OK);
        assert_int_equal(read_one(reader, last, 3000), RAFT_OK);
        assert_int_equal(append_one(reader, last + 1, 1, 10), RAFT_PERMISSION);
        raft_log_close(&reader);
        assert_int_equal(run_in_child(find_lock, fixture), 0);
    }
    raft_log_close(&fixture->log);

    /* The reader's file is not open for writing. */
    struct raft_log *reader = open_reader(fixture, RAFT_OK);
    assert_int_equal(open_log(fixture), RAFT_BUSY);
    assert_non_null(strstr(fixture->message, "close that log first"));
    raft_log_close(&reader);
    open_and_load(fixture);
}

static void a_fixed_log_keeps_what_its_node_truncates(void **state)
{
    struct fixture *fixture = *state;
    const struct raft_log_write cut = {.term = 2, .truncate = 1};
    struct raft_log_identity owner;
    struct raft_log *fixed = nullptr;
    bool is_checked = false;
    char message[256];
    open_and_load(fixture);
    assert_int_equal(append_one(fixture->log, 1, 1, 10), RAFT_OK);
    assert_int_equal(raft_log_open_fixed(fixture->directory, &fixed, &owner, &is_checked, message,
                                         sizeof message),
                     RAFT_OK);
    assert_true(is_checked);
    assert_int_equal(owner.node, fixture->options.identity.node);
    assert_int_equal(raft_log_write(fixture->log, &cut, 1), RAFT_OK);
    assert_int_equal(append_one(fixture->log, 1, 2, 20), RAFT_OK);
    assert_int_equal(read_one(fixed, 1, 10), RAFT_OK);
    raft_log_close(&fixed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_killed_reader_is_removed_after_some_commits, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_log_can_be_read_in_the_process_that_writes_it, setup,
                                        teardown),
        {"a_log_can_be_read_in_the_process_that_writes_it (journal)",
         a_log_can_be_read_in_the_process_that_writes_it, setup_journal, teardown, nullptr},
        cmocka_unit_test_setup_teardown(a_fixed_log_keeps_what_its_node_truncates, setup, teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
