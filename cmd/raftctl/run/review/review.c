/* SPDX-License-Identifier: MIT */
/* Waits for the exits that are under way, and then lets the supervisor make its checks. */
#include "review/review.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/process.h"
#include "command/mistakes.h"
#include "command/test_warnings.h"
#include "project/cluster_list.h"
#include "project/recipes.h"
#include "review/replicas.h"
#include "shm/run.h"
#include "supervisor/audit.h"
#include "view/idle_faults.h"
#include "view/usage.h"

enum { REPORT_MS = 3000, RECHECK_NS = 10000000, ANSWER_MS = 30000 };

#define OMITTED_NOTE "raftctl: note: in cluster %s, %s"

static void review_unused_breakpoint(const struct call *call, const struct raft_break *breakpoint)
{
    /* Only the end of the test shows that a server's traffic never became readable. */
    if (breakpoint->point == RAFT_POINT_ROLE && !raft_view_can(call->view, RAFT_CAN_SHOW_ROLE)) {
        test_close(nullptr, RAFT_LEDGER_UNKNOWN,
                   "raftctl: warning: b%" PRIu64
                   " of cluster %s could not trigger, because no role was ever known",
                   breakpoint->id, call->paths.name);
        return;
    }

    test_close(nullptr, RAFT_LEDGER_NOTE,
               "raftctl: note: b%" PRIu64 " of cluster %s never triggered: %s", breakpoint->id,
               call->paths.name, breakpoint->text);
}

static void review_effects(const struct call *call)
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
        test_close(nullptr, RAFT_LEDGER_NOTE,
                   "raftctl: note: f%" PRIu64
                   " of cluster %s was shorter than a heartbeat interval, so no node "
                   "may have noticed it; use partition --wait before you heal it",
                   idle.brief_partition, call->paths.name);
    }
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

/* Closes the entry with this key, which may be nullptr. The supervisor finds a difference in the
 * status table. */
static void review_replicas(struct call *call, const char *key)
{
    const struct replicas replicas = replicas_review(call, REPLICAS_QUICKLY);
    test_close(key, replicas.omitted[0] != 0 ? RAFT_LEDGER_NOTE : RAFT_LEDGER_PASSED, OMITTED_NOTE,
               call->paths.name, replicas.omitted);
}

static void review_for_last_time(struct call *call)
{
    char key[RAFT_LEDGER_KEY_BYTES];
    raft_text_format(key, sizeof key, RAFT_AUDIT_DATA_KEY, call->paths.name,
                     raft_shm_run(call->shm));
    review_replicas(call, key);
    review_effects(call);
}

static bool is_judged(void)
{
    bool has_judge = test_is_running() || getenv("RAFTCTL_IN_RUN") != nullptr;
    return has_judge && getenv(REVIEW_DONE_VARIABLE) == nullptr;
}

void review_before_down(struct call *call)
{
    if (is_judged() && call->shm != nullptr) {
        call_refresh(call);
        review_for_last_time(call);
    }
}

void review_before_restore(struct call *call)
{
    if (is_judged() && call->shm != nullptr) {
        call_refresh(call);
        review_replicas(call, nullptr);
    }
}

void review_before_removal(const struct call *call)
{
    static struct call own; /* static because it is large */
    if (!is_judged() || !call_exists(call) ||
        clusters_call(call, call->paths.name, &own) != EXIT_DONE) {
        return;
    }

    /* The real command says if it does not suit the cluster. */
    own.command = command_find("check");
    if (call_open(&own, true) == EXIT_DONE && own.shm != nullptr) {
        review_replicas(&own, nullptr);
    }
    call_close(&own);
}

static bool allows_one_violation(void)
{
    struct raft_ledger ledger = test_read_ledger();
    bool is_found = false;
    for (size_t i = 0; i < ledger.count; i++) {
        const struct raft_ledger_line *line = &ledger.lines[i];
        is_found |= line->mark == RAFT_LEDGER_ALLOW_ONCE && line->number == RAFT_LEDGER_VIOLATION;
    }

    raft_ledger_finish(&ledger);
    return is_found;
}

void review_before_change(struct call *call)
{
    if (!allows_one_violation()) {
        return;
    }

    /* Without a supervisor, its findings come later, and count as another incident. */
    (void)try_supervisor(call, request_new(call, "audit"), ANSWER_MS);
    raft_json_free(&call->answer);

    /* A failure has marked the ledger as incomplete. */
    (void)test_write(&(struct raft_ledger_line){.mark = RAFT_LEDGER_CHANGE, .text = call->typed});
}

/* A run that the test's ledger lacks has begun before the test, or the ledger was deleted. */
static int require_entry(const struct call *call)
{
    char key[RAFT_LEDGER_KEY_BYTES];
    raft_text_format(key, sizeof key, RAFT_AUDIT_CHECKS_KEY, call->paths.name,
                     raft_shm_run(call->shm));

    struct raft_ledger ledger = test_read_ledger();
    bool is_found = raft_ledger_find(&ledger, key) != nullptr;
    raft_ledger_finish(&ledger);
    return is_found
               ? EXIT_DONE
               : complain(call, EXIT_FALSE, "the record of the test lacks the start of cluster %s",
                          call->paths.name);
}

static bool lacks_member(const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (replicas_find_obstacle(&view->nodes[i], REPLICAS_PATIENTLY) != nullptr) {
            return true;
        }
    }
    return false;
}

[[gnu::format(printf, 2, 3)]]
static void add_remark(struct raft_json *remarks, const char *format, ...)
{
    char text[RAFT_LEDGER_TEXT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);
    raft_json_add_string(remarks, nullptr, text);
}

/* The supervisor enters a difference. */
static void compare_replicas(struct call *call, struct raft_json *remarks)
{
    const struct replicas replicas = replicas_review(call, REPLICAS_QUICKLY);
    if (remarks != nullptr && replicas.omitted[0] != '\0') {
        add_remark(remarks, OMITTED_NOTE, call->paths.name, replicas.omitted);
    }
}

static void add_idle_faults(const struct call *call, const char *list, const char *label,
                            struct raft_json *remarks)
{
    const struct raft_json *texts = raft_json_get(raft_json_get(call->answer, "preview"), list);
    for (size_t i = 0; i < raft_json_count(texts); i++) {
        add_remark(remarks, "raftctl: %s: in cluster %s, %s", label, call->paths.name,
                   raft_json_string_at(texts, i));
    }
}

int review_cluster(struct call *call, enum review_depth depth)
{
    return review_with_remarks(call, depth, nullptr);
}

int review_with_remarks(struct call *call, enum review_depth depth, struct raft_json *remarks)
{
    mistakes_forgive_nodes(call);

    /* A run that has ended is in the ledger. One whose processes were killed is still open there.
     */
    int code = call_open(call, true);
    if (code != EXIT_DONE || call->shm == nullptr || !view_runs(call->view)) {
        return code;
    }

    /* The next refusal of data must become an event, even if there has just been one. */
    char marker[PATH_MAX];
    raft_paths_refused(&call->paths, marker, sizeof marker);
    (void)unlink(marker);

    await_exit_events(call);

    /* A caller that has compared the data itself has not named the absent members. */
    bool has_gap = remarks != nullptr && lacks_member(call->view);
    if (depth == REVIEW_LAST) {
        review_for_last_time(call);
    } else if (depth != REVIEW_EVENTS || has_gap) {
        compare_replicas(call, remarks);
    }

    /* The supervisor enters the same note when the run ends. */
    if (remarks != nullptr && raft_view_runs_servers(call->view) &&
        recipes_read_stored(call)->stops_children) {
        add_remark(remarks, OMITTED_NOTE, call->paths.name, RAFT_RECIPE_UNSEEN_CRASHES);
    }

    struct raft_json *request = request_new(call, "audit");
    raft_json_add_bool(request, "begins_test", depth == REVIEW_ENTRY);
    raft_json_add_bool(request, "ends_test", depth == REVIEW_TEST);
    raft_json_add_bool(request, "previews", remarks != nullptr);
    code = send_to_supervisor(call, request, ANSWER_MS, &call->answer);
    if (code == EXIT_DONE && remarks != nullptr) {
        add_idle_faults(call, "missed_clients", "warning", remarks);
        add_idle_faults(call, "client_remarks", "note", remarks);
    }
    return code == EXIT_DONE && depth == REVIEW_LAST ? require_entry(call) : code;
}
