/* SPDX-License-Identifier: MIT
 *
 * A log whose files or folder are taken away while it is open.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/clock.h"
#include "log/log_journal.h"
#include "unit/files_fixture.h"

static char top[PATH_MAX];
static struct raft_log *opened;
static raft_term term;

static enum raft_error write_once(void)
{
    return raft_log_write(opened, &(struct raft_log_write){.term = ++term}, 1);
}

/* Opens TOP/home/n1, and makes TOP the working directory. */
static int open_log(void **state)
{
    char path[PATH_MAX + 16];
    struct raft_log_state ignored;
    (void)state;
    temp_folder(top);
    assert_int_equal(chdir(top) | mkdir("home", 0700), 0);
    assert_int_equal(mkdir("home/n1", 0700), 0);
    (void)snprintf(path, sizeof path, "%s/home/n1", top);
    const struct raft_log_lmdb_options options = {
        .directory = path, .identity = {.cluster = 1, .node = 1}, .journal_bytes = 65536};
    assert_int_equal(raft_log_journal_open(&options, &opened, nullptr, 0), RAFT_OK);
    assert_int_equal(raft_log_load(opened, &ignored), RAFT_OK);
    return 0;
}

static int close_log(void **state)
{
    (void)state;
    raft_log_close(&opened);
    return chdir("/") | remove_tree(top);
}

static void use_journal(void)
{
    while (!raft_log_journal_find(opened)->is_active) {
        assert_int_equal(write_once(), RAFT_OK);
    }
}

static void expect_fault(const char *words)
{
    assert_int_equal(write_once(), RAFT_IO);
    assert_non_null(strstr(raft_log_explain(opened, RAFT_IO), words));
}

static void a_write_to_a_deleted_store_fails(void **state)
{
    (void)state;
    assert_int_equal(write_once(), RAFT_OK);
    assert_int_equal(unlink("home/n1/data.mdb"), 0);
    expect_fault("data.mdb");
}

static void the_journal_needs_its_store(void **state)
{
    use_journal();
    a_write_to_a_deleted_store_fails(state);
}

static void a_busy_journal_still_checks_its_files(void **state)
{
    (void)state;
    use_journal();
    for (unsigned i = 0; i < 200; i++) {
        assert_int_equal(write_once(), RAFT_OK);
    }
    assert_int_equal(unlink("home/n1/journal"), 0);
    const uint64_t due = raft_clock_ms() + 11;
    for (bool is_due = false; !is_due && write_once() == RAFT_OK;) {
        is_due = raft_clock_ms() > due;
    }
    expect_fault("journal");
}

/* The link of a backup keeps the count of links above 0. */
static void a_write_to_a_replaced_journal_fails_for_good(void **state)
{
    (void)state;
    use_journal();
    assert_int_equal(link("home/n1/journal", "backup"), 0);
    assert_int_equal(write_once(), RAFT_OK);
    assert_int_equal(close(creat("other", 0600)), 0);
    assert_int_equal(rename("other", "home/n1/journal"), 0);
    expect_fault("journal");
    assert_int_equal(rename("backup", "home/n1/journal"), 0);
    expect_fault("journal");
}

static void a_write_to_a_folder_that_was_moved_away_fails(void **state)
{
    (void)state;
    use_journal();
    assert_int_equal(rename("home", "moved"), 0);
    expect_fault("moved away");
}

static void a_host_that_follows_the_parent_needs_only_the_name(void **state)
{
    (void)state;
    raft_folder_follow_parent(raft_log_folder(opened));
    assert_int_equal(rename("home", "moved"), 0);
    assert_int_equal(mkdir("home", 0700), 0);
    assert_int_equal(mkdir("home/n1", 0700), 0);
    assert_null(raft_folder_check(raft_log_folder(opened)));
    assert_int_equal(rename("moved/n1", "moved/former"), 0);
    assert_non_null(raft_folder_check(raft_log_folder(opened)));
}

/* In the new working directory, the same path may be the folder of another node. */
static void a_relative_path_stays_valid_after_chdir(void **state)
{
    const struct raft_log_lmdb_options options = {
        .directory = "n1", .identity = {.cluster = 1, .node = 1}, .journal_bytes = 65536};
    struct raft_log_state ignored;
    (void)state;
    raft_log_close(&opened);
    assert_int_equal(mkdir("n1", 0700), 0);
    assert_int_equal(chdir("home"), 0);
    assert_int_equal(raft_log_journal_open(&options, &opened, nullptr, 0), RAFT_OK);
    assert_int_equal(raft_log_load(opened, &ignored), RAFT_OK);
    assert_int_equal(chdir(top), 0);
    use_journal();
    assert_int_equal(access("home/n1/journal", F_OK), 0);
    assert_int_not_equal(access("n1/journal", F_OK), 0);
}

static void a_compaction_in_a_deleted_store_fails(void **state)
{
    const struct raft_entry entry = {.index = 1, .term = 1, .type = RAFT_ENTRY_NOOP};
    const struct raft_log_write write = {.term = 1, .entries = &entry, .count = 1};
    (void)state;
    assert_int_equal(raft_log_write(opened, &write, 1), RAFT_OK);
    assert_string_equal(raft_log_explain(opened, RAFT_FULL), raft_error_text(RAFT_FULL));
    assert_int_equal(rename("home", "moved"), 0);
    assert_int_equal(raft_log_compact(opened, &(struct raft_snapshot){1, 1, 1, 0}, "x", 2),
                     RAFT_IO);
    assert_int_equal(unlink("moved/n1/data.mdb"), 0);
    assert_non_null(
        strstr(raft_folder_check(raft_log_folder(opened)), "moved away")); /* the first */
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_log, close_log)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_write_to_a_deleted_store_fails),
        TEST(the_journal_needs_its_store),
        TEST(a_busy_journal_still_checks_its_files),
        TEST(a_write_to_a_replaced_journal_fails_for_good),
        TEST(a_write_to_a_folder_that_was_moved_away_fails),
        TEST(a_host_that_follows_the_parent_needs_only_the_name),
        TEST(a_relative_path_stays_valid_after_chdir),
        TEST(a_compaction_in_a_deleted_store_fails),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
