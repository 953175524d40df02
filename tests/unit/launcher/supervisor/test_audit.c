/* SPDX-License-Identifier: MIT
 *
 * A test's verdict does not depend on the events that the archive keeps.
 */
#include "unit/files_fixture.h"

#include "archive/segments.h"
#include "base/text.h"
#include "ledger/judge.h"
#include "recording/table.h"
#include "supervisor/audit.h"

enum { LIMIT_BYTES = 64 << 10, EVENT_BYTES_MIN = 16 };

static struct raft_supervisor supervisor;
static char home[TEMP_PATH_BYTES];
static char ledger_path[PATH_MAX];

static int set_up(void **)
{
    supervisor = (struct raft_supervisor){.shm = raft_shm_private(2), .paths.name = "default"};
    raft_text_format(supervisor.paths.datas, PATH_MAX, "%s/data", temp_folder(home));
    raft_text_format(supervisor.paths.data, PATH_MAX, "%s/data", home);
    assert_int_equal(mkdir(supervisor.paths.data, 0700), 0);

    raft_text_format(ledger_path, PATH_MAX, "%s/" RAFT_LEDGER_WARNINGS RAFT_LEDGER_SUFFIX, home);
    write_file(ledger_path, "");
    raft_audit_begin(&supervisor);
    return 0;
}

static int tear_down(void **)
{
    raft_shm_close(&supervisor.shm);
    return remove_tree(home);
}

static void elect(raft_id node, raft_term term)
{
    const struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_ROLE, .node = node, .role = {.to = RAFT_ROLE_LEADER, .term = term}};
    raft_shm_event_write(supervisor.shm, node - 1, &event);
}

/* Adds correct elections, which are no routine events, of ten times the archive's size. Then ends
 * the run, and returns the verdict. */
static enum raft_ledger_mark end_long_run(void)
{
    struct raft_archive_writer *writer =
        raft_archive_writer_create(supervisor.paths.data, supervisor.shm, LIMIT_BYTES);
    for (raft_term term = 2; term < 10 * LIMIT_BYTES / EVENT_BYTES_MIN; term++) {
        elect((raft_id)(1 + term % 2), term);
        if (term % 500 == 0) {
            assert_true(raft_archive_write(writer, false));
            raft_audit_follow(&supervisor);
        }
    }
    raft_audit_end(&supervisor);
    raft_archive_writer_destroy(&writer);

    struct raft_archive_segments segments = {.count = 0};
    raft_archive_list(supervisor.paths.data, 0, &segments);
    assert_true(segments.list[0].seq > raft_shm_seq(supervisor.shm) * 9 / 10);
    free(segments.list);

    struct raft_ledger ledger = raft_ledger_read(ledger_path);
    struct raft_ledger_verdict verdict = raft_ledger_judge(&ledger, RAFT_LEDGER_AT_END);
    free(verdict.findings);
    raft_ledger_finish(&ledger);
    return verdict.result;
}

static void a_correct_run_passes_with_ten_times_more_events_than_it_keeps(void **)
{
    elect(1, 1);
    assert_int_equal(end_long_run(), RAFT_LEDGER_PASSED);
}

static void a_violation_counts_after_its_events_are_dropped(void **)
{
    elect(1, 1);
    elect(2, 1);
    assert_int_equal(end_long_run(), RAFT_LEDGER_VIOLATION);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_correct_run_passes_with_ten_times_more_events_than_it_keeps, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_violation_counts_after_its_events_are_dropped, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
