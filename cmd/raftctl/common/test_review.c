/* SPDX-License-Identifier: MIT */
/* Reads the verdicts of the present run from its table, and those of finished runs from their
 * record. */
#include "common/test_review.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "archive/segments.h"
#include "common/run.h"
#include "common/test_warnings.h"
#include "shm/run.h"
#include "view/idle_faults.h"

struct step_name {
    char text[48];
};

static struct step_name name_report(uint64_t run)
{
    struct step_name name;
    raft_text_format(name.text, sizeof name.text, "reported-%" PRIu64, run);
    return name;
}

void test_review_expect(const struct call *call)
{
    if (call->shm != NULL) {
        (void)test_repeats(name_report(raft_shm_run(call->shm)).text); /* It only takes a note. */
    }
}

static void review_result(const struct call *call, uint64_t run, enum raft_live_check check,
                          const struct raft_live_result *result)
{
    if (result->state != RAFT_LIVE_BROKEN) {
        return;
    }

    bool is_expected = test_has_taken(name_report(run).text);
    test_record(is_expected ? TEST_NOTES : TEST_VIOLATIONS, "cluster %s is UNSAFE%s: %s: %.*s",
                call->paths.name, is_expected ? ", as the test has found" : "",
                raft_live_name(check), (int)strcspn(result->text, "\n"), result->text);
}

static void review_finished_run(const struct call *call, uint64_t run)
{
    const struct raft_archive_source source = {.data = call->paths.data, .run = run};
    struct raft_archive_end *end = raft_archive_read_end(&source);
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        review_result(call, run, check, &end->checks[check].result);
    }
    free(end);
}

void test_review_finished_runs(const struct call *call)
{
    struct raft_archive_segments segments = {.count = 0};
    if (!test_is_running()) {
        return;
    }

    /* The segments of a run follow each other. A run that goes on has no stored verdict yet. */
    raft_archive_list(call->paths.data, 0, &segments);
    for (size_t i = 0; i < segments.count; i++) {
        if (i == 0 || segments.list[i].run != segments.list[i - 1].run) {
            review_finished_run(call, segments.list[i].run);
        }
    }
    free(segments.list);
}

static void review_unused_breakpoint(const struct call *call, const struct raft_break *breakpoint)
{
    /* Only the end of the test shows that a server's traffic never became readable. */
    if (breakpoint->point == RAFT_POINT_ROLE && !raft_view_can(call->view, RAFT_CAN_SHOW_ROLE)) {
        test_record(TEST_WARNINGS,
                    "raftctl: warning: b%" PRIu64
                    " of cluster %s could not trigger, because no role was ever known",
                    breakpoint->id, call->paths.name);
        return;
    }

    test_record(TEST_NOTES, "raftctl: note: b%" PRIu64 " of cluster %s never triggered: %s",
                breakpoint->id, call->paths.name, breakpoint->text);
}

void test_review_effects(const struct call *call)
{
    const struct raft_view *view = call->view;
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        const struct raft_break *breakpoint = &view->breaks.list[i];
        if (breakpoint->id != 0 && view->hits[i] <= breakpoint->skip) {
            review_unused_breakpoint(call, breakpoint);
        }
    }

    const struct raft_idle_faults idle = raft_idle_faults_read(call->shm, &view->faults);
    if (idle.brief_partition != 0) {
        test_record(TEST_NOTES,
                    "raftctl: note: f%" PRIu64
                    " of cluster %s was shorter than a heartbeat interval, so no node "
                    "may have noticed it; use partition --wait before you heal it",
                    idle.brief_partition, call->paths.name);
    }
}

void test_review_present_run(const struct call *call)
{
    const struct raft_archive_source source = run_present(call);
    struct raft_view_checks checks;
    raft_view_checks_init(&checks);
    run_check_past(&source, call->view, &checks);
    raft_view_checks_read(&checks, call->shm);

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct raft_live_result result;
        raft_live_result(checks.live, check, &result);
        review_result(call, raft_shm_run(call->shm), check, &result);
    }
    raft_view_checks_finish(&checks);
}
