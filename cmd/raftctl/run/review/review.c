/* SPDX-License-Identifier: MIT */
/* Reads the verdicts of the present run from its table, and those of finished runs from their
 * record. */
#include "review/review.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive/segments.h"
#include "base/clock.h"
#include "base/process.h"
#include "command/mistakes.h"
#include "command/test_warnings.h"
#include "shm/event_text.h"
#include "shm/run.h"
#include "state/run.h"
#include "view/idle_faults.h"
#include "view/usage.h"

enum { REPORT_MS = 3000, RECHECK_NS = 10000000 };

struct step_name {
    char text[48];
};

static struct step_name name_skip(uint64_t run)
{
    struct step_name name;
    raft_text_format(name.text, sizeof name.text, "skips-%" PRIu64, run);
    return name;
}

void review_skip(const struct call *call)
{
    if (call->shm != nullptr) {
        (void)test_repeats(name_skip(raft_shm_run(call->shm)).text); /* It only takes a note. */
    }
}

/* Returns true for the first call with a problem, which is the `number`th of its kind in a run. */
static bool is_new(const struct call *call, uint64_t run, const char *kind, uint64_t number)
{
    char step[128];
    raft_text_format(step, sizeof step, "%s-%s-%" PRIu64 "-%" PRIu64, kind, call->paths.name, run,
                     number);
    return !test_repeats(step);
}

static void review_result(const struct call *call, uint64_t run, enum raft_live_check check,
                          const struct raft_live_result *result)
{
    if (result->state == RAFT_LIVE_BROKEN && is_new(call, run, "violation", check)) {
        char text[RAFT_LEDGER_TEXT_BYTES];
        raft_text_format(text, sizeof text, "cluster %s is UNSAFE: %s: %.*s", call->paths.name,
                         raft_live_name(check), (int)strcspn(result->text, "\n"), result->text);
        (void)test_write(&(struct raft_ledger_line){
            .mark = RAFT_LEDGER_VIOLATION, .number = check, .text = text}); /* It has complained. */
    }
}

static void review_events(const struct call *call, uint64_t run,
                          const struct raft_archive_source *source)
{
    struct raft_archive *archive = raft_archive_open(source);
    struct raft_archive_item item;
    while (raft_archive_next(archive, &item)) {
        if (item.kind == RAFT_ARCHIVE_EVENT && run_is_crash(&item.event) &&
            is_new(call, run, "crash", item.event.seq)) {
            char text[RAFT_SHM_SENTENCE];
            raft_shm_event_text(&item.event, text, sizeof text);
            test_close(nullptr, RAFT_LEDGER_CRASH, "n%u of cluster %s crashed: %s", item.event.node,
                       call->paths.name, text);
        }

        if (item.kind == RAFT_ARCHIVE_EVENT &&
            item.event.data.change == RAFT_SHM_CHANGE_UNKNOWN_USER &&
            is_new(call, run, "refusal", item.event.seq)) {
            char text[RAFT_SHM_SENTENCE];
            raft_shm_event_text(&item.event, text, sizeof text);
            test_record(TEST_WARNINGS,
                        "raftctl: warning: cluster %s: %s; let the client wait for the response, "
                        "or use up --http-open",
                        call->paths.name, text);
        }
    }
    raft_archive_close(&archive);
}

static void review_finished_run(const struct call *call, uint64_t run)
{
    if (test_has_taken(name_skip(run).text)) {
        return;
    }

    const struct raft_archive_source source = {.data = call->paths.data, .run = run};
    review_events(call, run, &source);

    struct raft_archive_end *end = raft_archive_read_end(&source);
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        review_result(call, run, check, &end->checks[check].result);
    }
    free(end);
}

void review_finished_runs(const struct call *call)
{
    struct raft_archive_segments segments = {.count = 0};
    if (!test_is_running()) {
        return;
    }

    mistakes_forgive_nodes(call);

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

void review_effects(const struct call *call)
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

static void record_doubts(const struct call *call, const struct raft_view_checks *checks)
{
    uint64_t run = raft_shm_run(call->shm);
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (checks->doubts[check][0] != '\0' && is_new(call, run, "doubt", check)) {
            test_record(TEST_WARNINGS, "raftctl: warning: cluster %s is in DOUBT: %s: %s",
                        call->paths.name, raft_live_name(check), checks->doubts[check]);
        }
    }
}

void review_doubts(const struct call *call)
{
    /* Only a Raft that is observed from outside leaves doubts. */
    if (!test_is_running() || call->shm == nullptr || raft_view_can(call->view, RAFT_CAN_REPORT) ||
        test_has_taken(name_skip(raft_shm_run(call->shm)).text)) {
        return;
    }

    struct raft_view_checks checks;
    raft_view_checks_init(&checks);
    raft_view_checks_read(&checks, call->shm);
    record_doubts(call, &checks);
    raft_view_checks_finish(&checks);
}

static void review_present_run(const struct call *call)
{
    /* The next refusal of data must become an event, even if there has just been one. */
    char marker[PATH_MAX];
    raft_paths_refused(&call->paths, marker, sizeof marker);
    (void)unlink(marker);

    uint64_t run = raft_shm_run(call->shm);
    const struct raft_archive_source source = run_present(call);
    review_events(call, run, &source);

    struct raft_view_checks checks;
    raft_view_checks_init(&checks);
    run_check_past(&source, call->view, &checks);
    raft_view_checks_read(&checks, call->shm);

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct raft_live_result result;
        raft_live_result(checks.live, check, &result);
        review_result(call, run, check, &result);
    }

    record_doubts(call, &checks);
    raft_view_checks_finish(&checks);
}

/* Returns whether a node counts as up although its process or its program has ended. */
static bool has_unreported_exit(const struct raft_view *view)
{
    for (uint32_t i = 0; view->supervised && i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        pid_t pid = raft_kinds[raft_view_kind(view)].runs_program
                        ? raft_usage_find_program(view, node)
                        : (pid_t)node->service.pid;
        char state = 'Z';
        uint64_t start_ticks;
        if (node->service.process == RAFT_SHM_PROCESS_UP &&
            (!raft_process_read_state(pid, &state, &start_ticks) || state == 'Z')) {
            return true;
        }
    }
    return false;
}

/* A node may crash in the last statement of a test. Its event must not come after the review. */
static void await_exit_events(struct call *call)
{
    uint64_t end = raft_clock_ms() + REPORT_MS;
    while (has_unreported_exit(call->view) && raft_clock_ms() < end) {
        (void)raft_shm_bell_wait(call->shm, raft_shm_bell(call->shm), RECHECK_NS);
        call_refresh(call);
    }
}

int review_cluster(struct call *call)
{
    review_finished_runs(call);

    int code = call_open(call, true);
    if (code == EXIT_DONE && call->shm != nullptr) {
        await_exit_events(call);
        review_present_run(call);
    }
    return code;
}
