/* SPDX-License-Identifier: MIT */
#include "chaos/final/finish.h"

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "chaos/act.h"
#include "chaos/clients/listed.h"
#include "chaos/clients/lost_writes.h"
#include "chaos/events.h"
#include "chaos/final/catch_up.h"
#include "chaos/final/early_end.h"
#include "chaos/final/liveness.h"
#include "chaos/final/snapshots.h"
#include "chaos/final/steps.h"
#include "chaos/judge.h"
#include "chaos/leader.h"
#include "chaos/planned/rows.h"
#include "chaos/random/apply.h"
#include "chaos/report.h"
#include "chaos/setup.h"
#include "chaos/summary.h"
#include "chaos/watch.h"
#include "command/test_log.h"
#include "record/report.h"

enum { FOLLOW_MS = 2500 };

/* Reads the keys under other leaders, and then after a crash of all nodes. After this crash the
 * answers can only come from what the nodes have stored. */
static int test_stored_data(struct chaos *chaos)
{
    int code = chaos_is_native(chaos) ? EXIT_DONE : chaos_try_leaders(chaos);
    bool crashes = (chaos_choose_faults(chaos) & RAFT_FAULT_BIT(CRASH)) != 0;
    bool cuts_power = (chaos->plan.disks & CHAOS_CUTS) != 0 && !chaos->lacks_files;
    if (!chaos_goes_on(chaos, code) || (!crashes && !cuts_power)) {
        return code;
    }

    /* A power cut replaces the crash if one is allowed, because it also takes what was not
     * synced. */
    enum raft_fault_kind cut =
        (chaos->plan.disks & RAFT_FAULT_BIT(POWER)) != 0 ? RAFT_FAULT_POWER : RAFT_FAULT_TORN;
    chaos->next = (struct chaos_fault){
        .kind = cuts_power ? cut : RAFT_FAULT_CRASH, .nodes = UINT64_MAX, .needed = UINT64_MAX};
    code = chaos_make_next(chaos);
    if (code != EXIT_DONE) {
        return code;
    }

    code = chaos_revive_nodes(chaos, true);
    if (code != EXIT_DONE) {
        return code;
    }

    return chaos_demand_work(chaos);
}

/* Reads the writes back, and then checks that the cluster has survived that load. `code` is the
 * result of the earlier tests, which only a worse one replaces. */
static int read_writes_back(struct chaos *chaos, int code)
{
    int read_code = chaos_writes_check(chaos);
    if (code == EXIT_NOT_LIVE && (read_code == EXIT_DONE || read_code == EXIT_INCONCLUSIVE)) {
        return code;
    }
    if (read_code != EXIT_DONE) {
        return read_code;
    }
    if (chaos->child.signal != 0) {
        return code;
    }

    /* Successful reads do not show that the cluster is alive: it may serve them locally. */
    int write_code = chaos_demand_write(chaos);
    if (write_code != EXIT_DONE) {
        return write_code;
    }

    /* Stalled reads have already made the run inconclusive. */
    if (chaos->acked.has_stalled || chaos->child.signal != 0) {
        return code;
    }

    /* The reads succeed even if a minority of the nodes has deadlocked during them. */
    return code == EXIT_DONE && chaos->acked.kept > 0 ? chaos_await_progress(chaos) : code;
}

/* The last tests of a run with clients. A restart can free a node that was stuck, and can leave one
 * behind, so the nodes must catch up before and after it. */
static int test_with_clients(struct chaos *chaos)
{
    uint64_t faults = chaos_count_faults(chaos);
    int code = chaos_await_progress(chaos);
    if (chaos_goes_on(chaos, code)) {
        code = test_stored_data(chaos);
    }

    /* The second check is needed only if test_stored_data() has made a fault. */
    if (code == EXIT_DONE && chaos_count_faults(chaos) > faults) {
        code = chaos_await_progress(chaos);
    }

    /* A cluster with a node that is behind still answers, and a lost write is the worse finding. */
    bool answers = code == EXIT_DONE || chaos->behind != 0;
    return answers && chaos->child.signal == 0 ? read_writes_back(chaos, code) : code;
}

/* The last tests of a recipe that has no get. */
static int test_without_clients(struct chaos *chaos)
{
    int code = test_stored_data(chaos);
    bool can_list = chaos->writers.is_listed && chaos_goes_on(chaos, code);
    return can_list ? chaos_list_check(chaos) : code;
}

/* A failed situation has decided the run, unless a write was also lost. The reads must follow a new
 * write (data/read_back.h). */
static int look_for_lost_writes(struct chaos *chaos)
{
    int code = chaos_try_write(chaos);
    if (code == EXIT_NOT_LIVE) {
        return EXIT_DONE;
    }
    return chaos_goes_on(chaos, code) ? chaos_writes_check(chaos) : code;
}

/* A pass needs only a majority. Gives the other programs time to answer, so that the report can
 * name one that does not. */
static int await_followers(struct chaos *chaos)
{
    uint64_t end = raft_clock_ms() + FOLLOW_MS;
    int code = EXIT_DONE;
    bool is_open = true;

    while (is_open && chaos_goes_on(chaos, code) && raft_clock_ms() < end) {
        is_open = false;
        code = chaos_watch(chaos);
        for (uint32_t i = 0; i < chaos->call->view->nodes_count; i++) {
            const struct raft_view_node *node = &chaos->call->view->nodes[i];
            is_open |= raft_view_is_up(node) && (node->cause.kind == RAFT_SHM_CAUSE_APART ||
                                                 node->node.substate == RAFT_SUBSTATE_JOINED);
        }
    }
    return code;
}

/* How a run ends. */
struct ending {
    int code;
    int signal; /* that ends the run; 0 = none */
};

/* Undoes the faults of the run. Returns an exit code. */
static int restore(struct chaos *chaos, struct ending *ending)
{
    /* A further signal may interrupt the commands, and must be told from the first one. */
    ending->signal = chaos->child.signal;
    chaos->child.signal = 0;

    /* After a second signal, the guard does the work. */
    chaos->is_undone = false;
    return chaos->child.signals_count > 1 ? EXIT_DONE : chaos_own_undo(chaos);
}

static void warn_of_empty_restart(struct chaos *chaos)
{
    /* A node may have written its first file just before its death. This updates lacks_files. */
    (void)chaos_choose_faults(chaos);

    if (chaos->lacks_files && chaos->kind == RAFT_KIND_STDIO) {
        say(chaos->call, "restarting the nodes that died; they stored nothing in their data "
                         "directories, so a check may fail afterwards");
    }
}

static void heal(struct chaos *chaos, struct ending *ending)
{
    chaos_tell_clients(chaos, chaos_answers_seal);
    if (ending->code == EXIT_NODE_DIED && !chaos_is_passive(chaos)) {
        warn_of_empty_restart(chaos);
    }

    int code = restore(chaos, ending);
    if (ending->code == EXIT_DONE) {
        ending->code = code;
    }
    chaos->is_healed = true;
    chaos_record_user_faults(chaos);
}

static bool can_continue(const struct ending *ending)
{
    return ending->code == EXIT_DONE && ending->signal == 0;
}

static bool has_failed_situation(const struct chaos *chaos)
{
    return chaos_rows_count(chaos, CHAOS_FAILED) > 0;
}

static bool needs_last_tests(const struct chaos *chaos, const struct ending *ending)
{
    return can_continue(ending) && !chaos->plays_only_situations && !has_failed_situation(chaos);
}

/* Built-in nodes without clients get only the first of the last tests. */
static bool needs_data_tests(const struct chaos *chaos, const struct ending *ending)
{
    return needs_last_tests(chaos, ending) &&
           (chaos->clients != nullptr || chaos->recipe != nullptr);
}

/* Takes the code of a test that makes faults of its own, and leaves them if it ends early. */
static void end_test(struct chaos *chaos, struct ending *ending, int code)
{
    ending->code = code;

    /* After a failed command, the guard undoes the faults. */
    if (ending->code == EXIT_FALSE) {
        ending->signal = chaos->child.signal;
        chaos->is_undone = false;
        return;
    }

    if (!chaos_goes_on(chaos, ending->code)) {
        (void)restore(chaos, ending); /* The code of the test matters more. */
    }
}

/* An embedded node does not start if its snapshot restores a wrong state. That fails a check. */
static bool has_failed_restore(struct chaos *chaos)
{
    if (chaos->kind != RAFT_KIND_EMBEDDED) {
        return false;
    }

    raft_view_checks_read(&chaos->checks, chaos->call->shm);
    return check_worst(&chaos->checks) == RAFT_LIVE_BROKEN;
}

/* If a fault may be left, the guard stays, and undoes it after this process has ended. */
static void release_guard(struct chaos *chaos)
{
    if (chaos->is_undone) {
        undo_guard_end(&chaos->guard);
    }
}

/* The first signal may also arrive during these steps, and then only makes them start again. */
static void end_early(struct chaos *chaos, struct ending *ending)
{
    if (chaos->child.signal != 0) {
        ending->signal = chaos->child.signal;
    }

    while (ending->code == EXIT_DONE && chaos_wants_verdict(chaos, ending->signal)) {
        chaos->ends_early = true;
        chaos->child.signal = 0;
        if (!chaos->is_undone) {
            ending->code = chaos_own_undo(chaos);
            release_guard(chaos);
        }

        if (chaos_goes_on(chaos, ending->code)) {
            ending->code = chaos_end_early(chaos);
        }
        ending->signal = chaos->child.signal;
    }

    /* A failure is the verdict that was asked for. */
    if (ending->signal == CHAOS_REQUESTED || chaos_wants_verdict(chaos, ending->signal)) {
        ending->signal = 0;
    }
}

/* The clients still run, so their results are copied under their lock. */
static void copy_results_of_clients(struct chaos *chaos)
{
    const struct chaos_answers *answers = &chaos->clients->answers;
    pthread_mutex_lock(&chaos->clients->lock);
    memcpy(chaos->answered, answers->succeeded, sizeof chaos->answered);
    chaos->has_surplus = answers->bank.has_surplus;

    /* Stale reads are not judged, so a strange text matters only if it may hide a lost write. */
    if (!answers->has_stale_reads || chaos->acked.unread > 0) {
        chaos->doubted = answers->doubted;
    }
    pthread_mutex_unlock(&chaos->clients->lock);
}

/* The report of the run must show a verdict that no crash or violation in its ledger explains. It
 * is no problem for the other commands that read that ledger. */
static void tell_report(const struct chaos *chaos)
{
    int code = chaos->verdict.code;
    if (code != EXIT_NOT_LIVE && code != EXIT_INCONCLUSIVE) {
        return;
    }

    char key[32];
    char text[RAFT_LEDGER_TEXT_BYTES];
    raft_text_format(key, sizeof key, REPORT_CHAOS_KEY "%d", getpid());
    raft_text_format(text, sizeof text, "raftctl %s %s", chaos->call->typed,
                     code == EXIT_NOT_LIVE ? "has found that the cluster made no progress"
                                           : "was inconclusive");
    request_tell_run(key, code, text);
}

static void print_report(void *chaos)
{
    chaos_report(chaos);
}

int chaos_finish(struct chaos *chaos, int code)
{
    struct ending ending = {.code = code};
    heal(chaos, &ending);

    if (needs_last_tests(chaos, &ending)) {
        ending.code = chaos_demand_work(chaos);
    } else if (can_continue(&ending) && chaos->clients != nullptr) {
        ending.code = look_for_lost_writes(chaos);
    } else if (can_continue(&ending) && chaos->writers.is_listed) {
        ending.code = chaos_list_check(chaos);
    }
    if (ending.signal == 0) {
        ending.signal = chaos->child.signal;
    }

    if (needs_last_tests(chaos, &ending) && chaos_can_test_snapshots(chaos)) {
        end_test(chaos, &ending, chaos_test_snapshots(chaos));
    }
    if (needs_last_tests(chaos, &ending)) {
        end_test(chaos, &ending, chaos_test_steps(chaos));
    }
    if (needs_data_tests(chaos, &ending)) {
        end_test(chaos, &ending,
                 chaos->clients != nullptr ? test_with_clients(chaos)
                                           : test_without_clients(chaos));
    }

    if (ending.code == EXIT_FALSE && has_failed_restore(chaos)) {
        ending.code = chaos_watch(chaos);
    }

    release_guard(chaos);

    if (needs_data_tests(chaos, &ending) && chaos_shows_followers(chaos)) {
        ending.code = await_followers(chaos);
        ending.signal = chaos->child.signal;
    }

    /* Clients need only one working leader, so their answers do not show a second one. */
    if (needs_last_tests(chaos, &ending)) {
        ending.code = chaos_demand_one_leader(chaos);
        ending.signal = chaos->child.signal;
    }

    if (can_continue(&ending) && !has_failed_situation(chaos)) {
        ending.code = chaos_compare_replicas(chaos);
        ending.signal = chaos->child.signal;
    }

    end_early(chaos, &ending);
    if (chaos->clients != nullptr) {
        ending.code = chaos_judge_deferred(chaos, ending.code);
        copy_results_of_clients(chaos);
    }

    /* A crash also explains a command that has failed, such as a start. */
    if (ending.signal == 0) {
        period_review(&chaos->period, chaos->call);
    }
    int found = ending.code != EXIT_VIOLATED ? chaos_read_period(chaos) : EXIT_DONE;
    if (found != EXIT_DONE) {
        ending.code = found;
    }

    chaos_record_user_faults(chaos);
    chaos_record_omit_idle_faults(chaos);
    chaos->has_missed_fault = chaos_record_has_missed_fault(chaos);
    chaos_record_overlap(chaos);
    chaos->verdict = chaos_judge_run(chaos, ending.code, ending.signal);
    chaos_judge_tell_test(chaos);
    tell_report(chaos);
    test_log_copy_output(print_report, chaos);
    return chaos->verdict.code;
}
