/* SPDX-License-Identifier: MIT
 *
 * Sleeps until a condition is true, a node dies or the time is over (waiting.h).
 *
 * The "bell" is a counter in the status table that wakes a sleeper when it changes. The "rings" in
 * that table hold the newest events; the "record" is the archive of the run, which also has older
 * ones.
 */
#include "waiting/waiting.h"

#include <sys/param.h>

#include "archive/archive.h"
#include "base/clock.h"
#include "base/process.h"
#include "children/exit_watcher.h"
#include "explain/explain.h"
#include "shm/event_fields.h"
#include "state/metering.h"
#include "view/condition_term.h"

enum { ROLE_MS = 10000 }; /* how long `assert` waits for an instance to show its role */
enum { SETTLE_MS = 1000, LATE_SERVER_MS_MAX = 10000, REPORT_MS = 5000, RECHECK_NS = 20000000 };
enum { KEEP_WAITING = -1 }; /* in place of an exit code */

/* One run of waiting_run. */
struct wait_run {
    struct call *call;
    struct waiting *waiting;
    struct raft_archive *record; /* nullptr = the rings have all events that matter */
    struct raft_shm_cursor cursor;
    struct metering metering;
    uint64_t end;                  /* monotonic ns */
    uint64_t true_since;           /* monotonic ns, 0 = not true now */
    uint64_t died_slots;           /* mask of the nodes that died unexpectedly */
    bool hides_leader;             /* the messages of a program show no leader */
    raft_id dead;                  /* one that died unexpectedly; 0 = none */
    bool has_awaited_event;        /* waiting->is_awaited was true for an event */
    bool has_node_ended;           /* waiting->node has ended, also by a command */
    uint64_t tested_at;            /* when the condition was last tested, in ns */
    const char *obstacle;          /* of waiting->find_obstacle at that test; nullptr = none */
    uint32_t pids[RAFT_NODES_MAX]; /* by index in the view: alive at the last check */
};

static struct raft_archive *open_record(const struct call *call,
                                        const struct raft_condition *condition,
                                        const struct raft_condition *or_fail);
static void follow_events(struct wait_run *run);
static void note_unsupervised_deaths(struct wait_run *run);
static int decide(struct wait_run *run);
static uint64_t sleep_ns(const struct wait_run *run);
static void await_exit_reports(const struct wait_run *run);

int waiting_run(struct call *call, struct waiting *waiting)
{
    struct wait_run run = {.call = call,
                           .waiting = waiting,
                           .record = open_record(call, waiting->condition, waiting->or_fail),
                           .cursor = {.next = 1},
                           .end = raft_clock_ns() + waiting->timeout_ms * 1000000};
    struct exit_watcher *exit_watcher = exit_watcher_start(&call->paths);
    int code = EXIT_DONE;

    for (;;) {
        /* Reads the table's bell first, so that a change during the tests ends the sleep below. */
        uint32_t bell = raft_shm_bell(call->shm);
        follow_events(&run);
        call_refresh(call);
        metering_update(&run.metering, call, waiting->condition);
        metering_update(&run.metering, call, waiting->or_fail);
        exit_watcher_update(exit_watcher, call->view);
        note_unsupervised_deaths(&run);
        code = decide(&run);
        if (code != KEEP_WAITING) {
            break;
        }

        (void)raft_shm_bell_wait(call->shm, bell, sleep_ns(&run)); /* decide() reads the clock */
    }

    if (code == EXIT_DONE) {
        await_exit_reports(&run);
    }
    exit_watcher_stop(&exit_watcher);
    raft_archive_close(&run.record);
    metering_finish(&run.metering);
    return code;
}

int waiting_for(struct call *call, struct waiting *waiting, const char *condition)
{
    char message[160] = "";
    enum raft_error error = raft_condition_parse(1, &condition, waiting->after, &waiting->condition,
                                                 message, sizeof message);
    must_succeed(call, error, message);
    int code = waiting_run(call, waiting);
    raft_condition_free(&waiting->condition);
    return code;
}

/* A majority can elect a leader while another server is still loading its data. */
static bool has_late_server(const struct raft_view *view)
{
    if (!raft_view_has_servers(view)) {
        return false;
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->process == RAFT_SHM_PROCESS_STARTING) {
            return true;
        }
        if (node->cause.kind == RAFT_SHM_CAUSE_APART && !raft_view_knows(node, RAFT_KNOWN_ROLE)) {
            return true;
        }
    }
    return false;
}

/* A server with a long election timeout tends to start slowly too. */
static uint64_t choose_settle_ms(const struct raft_view *view, const struct waiting *waiting)
{
    if (!has_late_server(view)) {
        return SETTLE_MS;
    }

    uint64_t ms = MIN(view->cluster.election_timeout / 1000, LATE_SERVER_MS_MAX);
    return MAX(SETTLE_MS, MIN(ms, waiting->timeout_ms));
}

int waiting_settle(struct call *call, struct waiting *waiting, int code)
{
    bool had_leader = code == EXIT_DONE && call->view->leader != 0;
    uint64_t end = raft_clock_ms() + choose_settle_ms(call->view, waiting);

    /* Only built-in nodes report a new leader at once; others show it with a later message or
     * probe. */
    while (!raft_view_can(call->view, RAFT_CAN_REPORT) && !call->view->frozen &&
           call->view->health == RAFT_HEALTH_DEGRADED && raft_clock_ms() < end) {
        (void)raft_shm_bell_wait(call->shm, raft_shm_bell(call->shm), RECHECK_NS);
        call_refresh(call);
    }

    return had_leader && call->view->leader == 0 ? waiting_for(call, waiting, "leader") : code;
}

void waiting_parse(const struct call *call, int argc, const char *const *argv, uint64_t after,
                   const char *prefix, struct raft_condition **condition)
{
    char message[256] = "";
    enum raft_error error =
        raft_condition_parse(argc, argv, after, condition, message, sizeof message);
    if (error == RAFT_OK && call->view != nullptr) {
        (*condition)->gets_figures = true;
        error = raft_condition_check(*condition, call->view, message, sizeof message);
    }

    if (error != RAFT_OK) {
        fatal(call, exit_of(error), "%s%s (raftctl help wait lists the conditions)", prefix,
              message);
    }
}

static bool asks_for_events(const struct raft_condition *condition)
{
    bool is_found = false;
    for (uint32_t i = 0; condition != nullptr && i < condition->terms_count; i++) {
        is_found |= condition->terms[i].kind == RAFT_CONDITION_EVENT ||
                    condition->terms[i].kind == RAFT_CONDITION_SUBSTATE;
    }
    return is_found;
}

/* Opens the record if the conditions ask for events that the rings have lost. Else returns nullptr.
 */
static struct raft_archive *open_record(const struct call *call,
                                        const struct raft_condition *condition,
                                        const struct raft_condition *or_fail)
{
    struct raft_shm_cursor cursor = {.next = condition->after + 1};
    struct raft_shm_event event;
    bool has_more = asks_for_events(condition) || asks_for_events(or_fail);

    /* Read the rings once, only to learn whether they have lost an event. */
    while (has_more && cursor.lost == 0) {
        has_more = raft_shm_event_next(call->shm, &cursor, &event);
    }

    const struct raft_archive_source source = {.data = call->paths.data, .shm = call->shm};
    return cursor.lost > 0 ? raft_archive_open(&source) : nullptr;
}

/* Reads the next event from the record, or without one from the rings. cursor->lost stays 0 while
 * no lost event can have a seq above `after`. */
static bool read_event(const struct call *call, struct raft_archive *record, uint64_t after,
                       struct raft_shm_cursor *cursor, struct raft_shm_event *event)
{
    struct raft_archive_item item;
    while (record != nullptr && raft_archive_next(record, &item)) {
        if (item.kind == RAFT_ARCHIVE_GAP && item.gap.last > after) {
            cursor->lost += item.gap.missing;
        }
        if (item.kind == RAFT_ARCHIVE_EVENT) {
            *event = item.event;
            cursor->next = event->seq + 1;
            return true;
        }
    }

    bool has_event = record == nullptr && raft_shm_event_next(call->shm, cursor, event);

    /* Events up to `after` do not matter, so neither does their loss. */
    if (has_event && event->seq - 1 <= after) {
        cursor->lost = 0;
    }
    return has_event;
}

/* After events were lost, each `event` or `substate` term without a match is unknown. Call it
 * after raft_condition_holds(). True: there is such a term. */
static bool mark_unknown(struct raft_condition *condition, const struct raft_shm_cursor *cursor)
{
    bool has_marked = false;
    for (uint32_t i = 0; cursor->lost > 0 && i < condition->terms_count; i++) {
        struct raft_condition_term *term = &condition->terms[i];
        bool is_unmatched = term->is_unknown || term->holds == term->negated;
        if (is_unmatched &&
            (term->kind == RAFT_CONDITION_EVENT || term->kind == RAFT_CONDITION_SUBSTATE)) {
            term->is_unknown = true;
            term->holds = false;
            has_marked = true;
        }
    }
    return has_marked;
}

static bool test_condition(struct raft_condition *condition, const struct raft_view *view,
                           const struct raft_shm_cursor *cursor)
{
    bool holds = raft_condition_holds(condition, view);
    return mark_unknown(condition, cursor) ? holds && raft_condition_is_holding(condition) : holds;
}

static bool test_metered(struct call *call, struct raft_condition *condition,
                         struct raft_shm_cursor *cursor, struct metering *metering)
{
    struct raft_shm_event event;
    struct raft_archive *record =
        cursor->next <= 1 ? open_record(call, condition, nullptr) : nullptr;
    while (read_event(call, record, condition->after, cursor, &event)) {
        raft_condition_event(condition, &event);
    }

    raft_archive_close(&record);
    call_refresh(call);
    metering_update(metering, call, condition);
    return test_condition(condition, call->view, cursor);
}

bool waiting_test(struct call *call, struct raft_condition *condition,
                  struct raft_shm_cursor *cursor)
{
    struct metering metering = {.record = nullptr};
    bool holds = test_metered(call, condition, cursor, &metering);
    metering_finish(&metering);
    return holds;
}

/* Sleeps until the bell rings, time alone may change the condition, or the clock shows `end`. */
static void sleep_until_change(const struct call *call, const struct raft_condition *condition,
                               uint32_t bell, uint64_t end)
{
    uint64_t now = raft_clock_ns();
    uint64_t ns = end > now ? end - now : 0;

    raft_time deadline = MIN(call->view->changes_at, raft_condition_deadline(condition));
    if (deadline != UINT64_MAX) {
        uint64_t until_deadline = raft_shm_real_until(call->shm, deadline);
        ns = MIN(ns, until_deadline);
    }

    (void)raft_shm_bell_wait(call->shm, bell, ns); /* The caller reads the clock. */
}

/* Is the condition unknown only because an instance, such as one that is starting, has yet to show
 * its role? That role then decides the overlap for the whole time before it. */
static bool awaits_role(const struct raft_condition *condition)
{
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        if (condition->terms[i].is_unknown && condition->terms[i].kind != RAFT_CONDITION_OVERLAP) {
            return false;
        }
    }
    return condition->figures.has_open_overlap && raft_condition_may_hold(condition);
}

int waiting_watch(struct call *call, struct raft_condition *condition,
                  struct raft_shm_cursor *cursor, uint64_t duration_ms)
{
    uint64_t end = raft_clock_ns() + duration_ms * 1000000;
    uint64_t begin = raft_clock_ns();
    struct exit_watcher *exit_watcher =
        duration_ms > 0 ? exit_watcher_start(&call->paths) : nullptr;
    struct metering metering = {.record = nullptr};
    int code = EXIT_DONE;

    for (;;) {
        /* The last test begins after the end, so that it covers the whole time. */
        uint32_t bell = raft_shm_bell(call->shm);
        bool is_last = raft_clock_ns() >= end;

        bool holds = test_metered(call, condition, cursor, &metering);
        uint64_t samples_end =
            begin + raft_condition_find_patience_ms(condition, call->view) * 1000000;
        if (!holds && raft_clock_ns() < samples_end) {
            sleep_until_change(call, condition, bell, samples_end);
            continue;
        }

        uint64_t role_end = end + ROLE_MS * UINT64_C(1000000);
        if (!holds && awaits_role(condition) && raft_clock_ns() < role_end) {
            sleep_until_change(call, condition, bell, role_end);
            continue;
        }

        /* A condition that is unknown may still become false, which says more. */
        if (!holds) {
            code = raft_condition_may_hold(condition) ? EXIT_INCONCLUSIVE : EXIT_FALSE;
        }
        if (code == EXIT_FALSE || is_last) {
            break;
        }

        if (call->view->cluster.going_down != 0 && !view_runs(call->view)) {
            code = EXIT_NOT_RUNNING;
            break;
        }

        exit_watcher_update(exit_watcher, call->view);
        sleep_until_change(call, condition, bell, end);
    }

    if (exit_watcher != nullptr) {
        exit_watcher_stop(&exit_watcher);
    }
    metering_finish(&metering);
    return code;
}

/* Has a command, its fault or the recipe asked for this exit? The service record may be that of a
 * later process, so it is used only if the event does not tell. */
static bool was_asked(const struct call *call, const struct raft_shm_event *event, uint32_t slot)
{
    struct raft_shm_service service;
    if (event->data.down != RAFT_SHM_DOWN_UNTOLD) {
        return event->data.down == RAFT_SHM_DOWN_ASKED ||
               event->data.down == RAFT_SHM_DOWN_BY_KILL ||
               event->data.down == RAFT_SHM_DOWN_BY_DISK ||
               event->data.down == RAFT_SHM_DOWN_INTENDED;
    }
    return !raft_shm_service_read(call->shm, slot, &service) || service.id != event->node ||
           service.exit_asked != 0;
}

static void note_exit(struct wait_run *run, const struct raft_shm_event *event)
{
    if (run->waiting->node != 0 && event->node == run->waiting->node) {
        run->has_node_ended = true;
    }

    const struct raft_view *view = run->call->view;
    const struct raft_view_node *node =
        view != nullptr ? raft_view_find(view, event->node) : nullptr;
    if (node != nullptr && !was_asked(run->call, event, node->slot)) {
        run->dead = event->node;
        run->died_slots |= UINT64_C(1) << node->slot;
    }
}

/* Notes what an event after waiting->after means for the wait itself. */
static void note_event(struct wait_run *run, const struct raft_shm_event *event)
{
    const struct waiting *waiting = run->waiting;
    if (!run->has_awaited_event && waiting->is_awaited != nullptr) {
        run->has_awaited_event = waiting->is_awaited(event, waiting);
    }

    /* A user's program has sent fields that cannot be read, so its leader stays unknown. */
    if (event->type == RAFT_SHM_EVENT_PROGRAM && event->program.check_number == 0 &&
        event->program.hides_leader) {
        run->hides_leader = true;
    }

    if (event->type == RAFT_SHM_EVENT_PROCESS && raft_shm_has_ended(event)) {
        note_exit(run, event);
    }
}

static void follow_events(struct wait_run *run)
{
    struct waiting *waiting = run->waiting;
    struct raft_shm_event event;

    while (read_event(run->call, run->record, waiting->after, &run->cursor, &event)) {
        /* A condition also needs the older events, for example to know since when a node leads. */
        raft_condition_event(waiting->condition, &event);
        if (waiting->or_fail != nullptr) {
            raft_condition_event(waiting->or_fail, &event);
        }

        if (event.seq > waiting->after) {
            note_event(run, &event);
        }
    }
}

/* Without a supervisor there is no event, and every death is unexpected. */
static void note_unsupervised_deaths(struct wait_run *run)
{
    const struct raft_view *view = run->call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool lives = node->process == RAFT_SHM_PROCESS_UP;

        /* The process that was alive at the last check has ended. */
        if (run->pids[i] != 0 && run->pids[i] == node->service.pid &&
            node->process == RAFT_SHM_PROCESS_DOWN && !view->supervised) {
            run->dead = node->id;
        }
        run->pids[i] = lives ? node->service.pid : 0;
    }
}

static int explain(struct wait_run *run, int code, const char *what)
{
    complain(run->call, code, "%s", what);
    raft_condition_explain(run->waiting->condition, run->call->view, stderr);
    if (mark_unknown(run->waiting->condition, &run->cursor)) {
        fprintf(stderr, "some events were overwritten before they were read\n");
    }
    explain_cause(run->call);
    return code;
}

/* Also prints the terms of --or-fail if they are about the run, because no other output has their
 * figures. */
static int explain_or_fail(struct wait_run *run, int code, const char *what)
{
    (void)explain(run, code, what); /* It returns the code. */
    if (raft_condition_asks_about_run(run->waiting->or_fail)) {
        raft_condition_explain(run->waiting->or_fail, run->call->view, stderr);
    }
    return code;
}

static int explain_death(struct wait_run *run)
{
    char text[64];
    const struct raft_view_node *dead = raft_view_find(run->call->view, run->dead);
    bool is_break = dead != nullptr && dead->node.exit_reason == RAFT_SHM_KILLED_BY_BREAK;
    snprintf(text, sizeof text,
             is_break ? "n%u was killed by a breakpoint" : "n%u died unexpectedly", run->dead);
    return explain(run, EXIT_NODE_DIED, text);
}

static bool stays_dead(const struct wait_run *run, const struct raft_view_node *node)
{
    return (run->died_slots >> node->slot & 1) != 0 && node->process == RAFT_SHM_PROCESS_DOWN;
}

static bool lost_node(const struct wait_run *run)
{
    const struct raft_view *view = run->call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (stays_dead(run, &view->nodes[i])) {
            return true;
        }
    }
    return false;
}

/* Returns whether so many voters have died, and stayed down, that the others are no majority. */
static bool lost_quorum(const struct wait_run *run)
{
    const struct raft_view *view = run->call->view;
    uint32_t left = view->voters;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if ((node->member & RAFT_MEMBER_VOTER) != 0 && stays_dead(run, node)) {
            left--;
        }
    }

    return left < view->quorum;
}

/* Is every node either up or down by now? */
static bool have_all_started(const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (view->nodes[i].process == RAFT_SHM_PROCESS_STARTING) {
            return false;
        }
    }
    return true;
}

static bool awaits_vote(const struct waiting *waiting, const struct raft_view *view)
{
    const struct raft_view_node *node = raft_view_find(view, waiting->node);
    return waiting->needs_vote && node != nullptr && raft_condition_awaits_vote(view, node);
}

static bool awaits_voters(const struct waiting *waiting, const struct raft_view *view)
{
    bool is_settled = view->config_committed && !view->joint;
    return waiting->voters != 0 && (!is_settled || view->voters < waiting->voters);
}

/* Has everything happened that the caller waits for beside the condition? */
static bool is_ready(const struct wait_run *run)
{
    const struct waiting *waiting = run->waiting;
    if (waiting->quorum_matters && !have_all_started(run->call->view)) {
        return false;
    }

    if (awaits_vote(waiting, run->call->view)) {
        return false;
    }

    if (awaits_voters(waiting, run->call->view)) {
        return false;
    }

    return waiting->is_awaited == nullptr || run->has_awaited_event;
}

/* Tests the condition, and notes since when it has been true. */
static bool test_goal(struct wait_run *run)
{
    struct raft_condition *condition = run->waiting->condition;
    run->tested_at = raft_clock_ns();
    bool holds = test_condition(condition, run->call->view, &run->cursor);

    /* raft_condition_is_holding() takes any leader for `stable`. So the time that `stable` needs
     * and hold_ms run together, and do not add up. */
    if (!is_ready(run) || !raft_condition_is_holding(condition)) {
        run->true_since = 0;
        return false;
    }

    if (run->true_since == 0) {
        run->true_since = run->tested_at;
    }
    return holds;
}

static bool has_held_long_enough(const struct wait_run *run)
{
    /* The condition `stable` measures hold_ms itself. */
    if (raft_condition_is_only_stable(run->waiting->condition)) {
        return true;
    }

    return run->tested_at - run->true_since >= run->waiting->hold_ms * 1000000;
}

/* The functions from here to decide() return an exit code, or KEEP_WAITING. */
static int check_or_fail(struct wait_run *run)
{
    struct raft_condition *or_fail = run->waiting->or_fail;
    if (or_fail == nullptr) {
        return KEEP_WAITING;
    }

    if (test_condition(or_fail, run->call->view, &run->cursor)) {
        return explain_or_fail(run, EXIT_FALSE, "the --or-fail condition became true");
    }

    if (mark_unknown(or_fail, &run->cursor) && raft_condition_may_hold(or_fail)) {
        return explain(run, EXIT_INCONCLUSIVE,
                       "the --or-fail condition may have become true: events were overwritten");
    }

    return KEEP_WAITING;
}

/* A limit on the run also covers its last moment, and must not pass if it could not be seen. */
static int conclude(struct wait_run *run)
{
    struct raft_condition *or_fail = run->waiting->or_fail;
    if (or_fail == nullptr || !raft_condition_asks_about_run(or_fail)) {
        return EXIT_DONE;
    }

    int code = check_or_fail(run);
    if (code != KEEP_WAITING) {
        return code;
    }

    if (raft_condition_may_hold(or_fail)) {
        return explain_or_fail(run, EXIT_INCONCLUSIVE,
                               "the --or-fail condition may have become true");
    }
    return EXIT_DONE;
}

/* Ends the wait if the cluster cannot reach the condition any more. `holds`: it is true now, but
 * not yet for long enough. */
static int check_cluster(struct wait_run *run, bool holds)
{
    const struct waiting *waiting = run->waiting;
    const struct raft_view *view = run->call->view;

    /* In a connected cluster, the process that died is not the server itself. */
    if (run->dead != 0 && waiting->deaths_matter && !raft_view_is_connected(view)) {
        return explain_death(run);
    }

    if (waiting->quorum_matters) {
        /* A built-in node that still reads its log may have other voters, as after --recover. */
        bool knows_voters = !raft_view_can(view, RAFT_CAN_REPORT) || have_all_started(view);
        if (knows_voters && lost_quorum(run)) {
            return complain(run->call, EXIT_FALSE,
                            raft_view_has_votes(view) ? "fewer than a majority of the nodes are up"
                                                      : "no node is up");
        }

        if (waiting->needs_all && have_all_started(view) && lost_node(run)) {
            return complain(run->call, EXIT_FALSE, "the start needs all nodes, but one has exited");
        }

        if (run->hides_leader && !holds) {
            return complain(run->call, EXIT_FALSE,
                            "the nodes are running, but the leader is unknown");
        }
    }

    if (view->cluster.going_down != 0 && !view_runs(view)) {
        return explain(run, EXIT_NOT_RUNNING, "the cluster went down");
    }

    return KEEP_WAITING;
}

/* Ends the wait if waiting->node has exited. */
static int check_node(const struct wait_run *run)
{
    if (!run->has_node_ended) {
        return KEEP_WAITING;
    }

    if (run->has_awaited_event) {
        return EXIT_DONE;
    }

    /* check_cluster() reports a `down` when it is complete. */
    if (run->call->view->cluster.going_down != 0) {
        return KEEP_WAITING;
    }

    return complain(run->call, EXIT_FALSE,
                    "another command stopped the node before it reported success (run raftctl "
                    "start n%u, then try again)",
                    run->waiting->node);
}

static int check_time(struct wait_run *run)
{
    const struct waiting *waiting = run->waiting;
    if (run->tested_at < run->end) {
        return KEEP_WAITING;
    }

    if (waiting->late != nullptr) {
        return complain(run->call, EXIT_TIMEOUT, "%s", waiting->late);
    }

    if (run->obstacle != nullptr) {
        return complain(run->call, EXIT_TIMEOUT, "timed out after %.1f s, because %s",
                        (double)waiting->timeout_ms / 1000, run->obstacle);
    }

    char text[64];
    snprintf(text, sizeof text, "the condition was not true within %.1f s",
             (double)waiting->timeout_ms / 1000);
    return explain(run, EXIT_TIMEOUT, text);
}

static const char *find_obstacle(const struct wait_run *run)
{
    if (run->waiting->find_obstacle == nullptr) {
        return nullptr;
    }
    return run->waiting->find_obstacle(run->call, run->waiting, run->obstacle == nullptr);
}

static int decide(struct wait_run *run)
{
    bool holds = test_goal(run);
    bool is_reached = holds && has_held_long_enough(run);
    run->obstacle = is_reached ? find_obstacle(run) : nullptr;

    /* Success wins over a reason to fail that has come at the same time. */
    if (is_reached && run->obstacle == nullptr) {
        return conclude(run);
    }

    int code = check_or_fail(run);
    if (code == KEEP_WAITING) {
        code = check_cluster(run, holds);
    }
    if (code == KEEP_WAITING) {
        code = check_node(run);
    }
    if (code == KEEP_WAITING) {
        code = check_time(run);
    }
    return code;
}

static uint64_t min_of(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Has the process ended, while the supervisor's record still has it? */
static bool is_exit_unreported(const struct call *call, const struct raft_view_node *node)
{
    const struct raft_shm_cluster *cluster = &call->view->cluster;
    struct raft_shm_service present;
    return raft_view_is_down(node) && node->process != node->service.process &&
           raft_shm_service_read(call->shm, node->slot, &present) &&
           present.pid == node->service.pid &&
           raft_process_state(cluster->supervisor_pid, cluster->supervisor_start_ticks) != 0;
}

/* The kernel shows an exit before the supervisor has written its event and its cause. The command
 * after `wait down` expects both. */
static void await_exit_reports(const struct wait_run *run)
{
    const struct call *call = run->call;
    uint64_t end = min_of(run->end, raft_clock_ns() + REPORT_MS * UINT64_C(1000000));

    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        while (is_exit_unreported(call, &call->view->nodes[i]) && raft_clock_ns() < end) {
            (void)raft_shm_bell_wait(call->shm, raft_shm_bell(call->shm), RECHECK_NS);
        }
    }
}

/* Returns the time until the first moment at which time alone can change the outcome. */
static uint64_t sleep_ns(const struct wait_run *run)
{
    const struct raft_shm *shm = run->call->shm;
    uint64_t now = raft_clock_ns();
    uint64_t ns = run->end > now ? run->end - now : 0;

    raft_time deadline =
        min_of(run->call->view->changes_at, raft_condition_deadline(run->waiting->condition));
    if (run->waiting->or_fail != nullptr) {
        deadline = min_of(deadline, raft_condition_deadline(run->waiting->or_fail));
    }
    if (deadline != UINT64_MAX) {
        ns = min_of(ns, raft_shm_real_until(shm, deadline));
    }

    /* The end of an obstacle may not ring the bell. */
    if (run->obstacle != nullptr) {
        ns = min_of(ns, RECHECK_NS);
    }

    uint64_t hold_end = run->true_since + run->waiting->hold_ms * 1000000;
    /* If the hold had ended at the last test, only `stable` is missing, which has a deadline. */
    if (run->true_since != 0 && hold_end > run->tested_at) {
        ns = min_of(ns, hold_end > now ? hold_end - now : 0);
    }
    return ns;
}
