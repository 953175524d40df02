/* SPDX-License-Identifier: MIT
 *
 * Follows a run until the fault of this command has an outcome (successor.h).
 */
#include "waiting/successor.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/duration.h"
#include "base/text.h"
#include "explain/explain.h"
#include "output/print.h"
#include "state/run.h"
#include "timeline/timeline.h"

enum { TIMEOUT_MS = 30000 };
enum { RECHECK_NS = 20000000 }; /* A heartbeat confirms a leader without an event. */
enum { KEEP_WAITING = -1 };     /* in place of an exit code */
enum { FROZEN_MS = 2000 };      /* without a time limit, the wait ends if nothing moves this long */
enum { RECENT_EVENTS = 500, WIDER = 8 }; /* see open_recent() */

struct watch {
    struct call *call;
    const struct raft_target *target;
    uint64_t seq; /* of the command */
    uint64_t timeout_ms;
    uint64_t end_ms;
    bool has_time_limit; /* the user has given one */
    uint64_t moved_ms;   /* when the cluster was last seen to run or to make a step */
    uint64_t moved_seq;
    struct raft_timeline timeline;
    bool awaits_state;             /* the timeline begins with the next stored state */
    struct raft_leadership former; /* the leader at the command */
    size_t earlier_count;          /* failovers before the command */
    bool has_outage;               /* the leader has not worked at some time since */
};

/* Returns false if the user has given no time limit. The -t of `stop` is its grace period. */
static bool read_time_limit(const struct call *call, uint64_t *ms)
{
    *ms = TIMEOUT_MS;
    if (!command_has(call->command, COMMAND_GRACE) && options_given(&call->options, "timeout")) {
        *ms = call_timeout(call, TIMEOUT_MS);
        return true;
    }

    const char *text = getenv("RAFTCTL_TIMEOUT");
    if (text == nullptr || text[0] == '\0') {
        return false;
    }
    if (!options_duration(text, 1000, ms)) {
        fatal(call, EXIT_USAGE, "RAFTCTL_TIMEOUT: \"%s\" is not a duration (30, 1.5s, 500ms, 2m)",
              text);
    }
    *ms = MIN(*ms, UINT32_MAX);
    return true;
}

void successor_check(const struct call *call)
{
    uint64_t ms = 0;
    (void)read_time_limit(call, &ms); /* It only checks the value. */

    if (!raft_view_can(call->view, RAFT_CAN_SHOW_ROLE)) {
        fatal(call, EXIT_REFUSED,
              "--wait: cannot tell which node is the leader (see raftctl status for the reason); "
              "omit --wait");
    }
}

static void read_events(struct watch *watch, struct raft_archive *archive)
{
    const struct raft_failovers *failovers = &watch->timeline.failovers;
    struct raft_archive_item item;
    while (raft_archive_next(archive, &item)) {
        if (watch->awaits_state) {
            if (item.kind != RAFT_ARCHIVE_STATE) {
                continue;
            }
            watch->awaits_state = false;
            raft_timeline_gap(&watch->timeline, item.real);
            item.is_after_gap = true;
        }

        raft_timeline_item(&watch->timeline, &item);

        /* Up to the command's event, the timeline shows the state before the fault. */
        if (watch->timeline.seq <= watch->seq) {
            watch->former = failovers->succession.leader;
            watch->earlier_count = failovers->count;
        }
        watch->has_outage |= watch->timeline.seq >= watch->seq && failovers->succession.is_out;
    }
}

/* Reads the run up to now, but only as far back as needed. The time of a failover depends on the
 * events since the old leader's election. So it begins at an earlier and earlier stored state,
 * until a whole failover lies between that state and the command. */
static struct raft_archive *open_recent(struct watch *watch)
{
    struct raft_archive_source source = run_present(watch->call);

    for (uint64_t events = RECENT_EVENTS;; events *= WIDER) {
        source.since = watch->seq > events ? watch->seq - events : 0;
        struct raft_archive *archive = raft_archive_open(&source);
        watch->awaits_state = source.since != 0;
        watch->has_outage = false;
        raft_reading_begin(&watch->timeline.reading, watch->call->view);

        read_events(watch, archive);
        if (source.since == 0 || watch->earlier_count > 0) {
            return archive;
        }

        raft_archive_close(&archive);
        raft_timeline_free(&watch->timeline);
        watch->timeline = (struct raft_timeline){.seq = 0};
    }
}

/* No leader is elected while time stands still. Another process may thaw or step the cluster, so
 * this is true only after a while without either. */
static bool stays_frozen(struct watch *watch)
{
    const struct raft_view *view = watch->call->view;
    if (!view->frozen || view->seq != watch->moved_seq) {
        watch->moved_ms = raft_clock_ms();
        watch->moved_seq = view->seq;
    }
    return raft_clock_ms() - watch->moved_ms >= FROZEN_MS;
}

/* Returns whether the leader is among the nodes that the command has hit. */
static bool was_leader_signalled(const struct watch *watch)
{
    bool is_found = false;
    for (uint32_t i = 0; watch->target != nullptr && i < watch->target->count; i++) {
        is_found |= watch->target->ids[i] == watch->former.id;
    }
    return is_found;
}

/* A node of an application may lead unless it lacks a majority of a cluster that it needs. */
static bool may_lead_application(const struct raft_view *view)
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (view->faults.list[i].until != 0) {
            return true;
        }
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool may_run =
            node->process != RAFT_SHM_PROCESS_DOWN && node->process != RAFT_SHM_PROCESS_PAUSED;
        if (may_run && !raft_view_is_cut_off(view, node->id)) {
            return true;
        }
    }

    return false;
}

/* Could a node be elected once the nodes that start by themselves are up, and the faults with a
 * time limit have ended? */
static bool may_elect(const struct watch *watch)
{
    const struct raft_view *view = watch->call->view;
    if (!raft_view_has_votes(view)) {
        return may_lead_application(view);
    }

    struct raft_reach reach;
    raft_view_reach(view, &reach);
    raft_view_cuts(view, UINT64_MAX, &reach.cuts);

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->process == RAFT_SHM_PROCESS_STARTING ||
            node->process == RAFT_SHM_PROCESS_BACKOFF || raft_view_lacks_vote(node)) {
            raft_reach_enable(&reach, node->id);
        }
    }

    return raft_view_has_unknown_voters(view) || raft_reach_can_elect(&reach);
}

/* If several leaders were elected before one was confirmed, their failovers count as one. */
static struct raft_failover join_failovers(const struct watch *watch)
{
    const struct raft_failovers *failovers = &watch->timeline.failovers;
    struct raft_failover whole = {.timing = RAFT_FAILOVER_UNTIMED};
    if (watch->earlier_count < failovers->count) {
        whole = failovers->list[watch->earlier_count];
        whole.duration_us += failovers->succession.elected.cluster_us - whole.end.cluster_us;
    }

    for (size_t i = watch->earlier_count + 1; i < failovers->count; i++) {
        whole.split_votes += failovers->list[i].split_votes;
        whole.failed_elections += failovers->list[i].failed_elections;
    }

    whole.new_leader = failovers->succession.leader;
    return whole;
}

static void print_leader(const struct call *call, struct raft_leadership leader, const char *verb,
                         const char *ending)
{
    if (!call->json && !call->quiet) { /* The precision 0 prints nothing for the unknown term 0. */
        printf("%s%sn%u %s%s%.0" PRIu64 "%s\n", call->need != nullptr ? call->need : "",
               call->need != nullptr ? "/" : "", leader.id, verb, leader.term != 0 ? " term " : "",
               leader.term, ending);
    }
}

static void print_successor(const struct watch *watch)
{
    const struct call *call = watch->call;
    const struct raft_failover failover = join_failovers(watch);
    const struct raft_view_node *node = raft_view_find(call->view, failover.new_leader.id);
    bool is_timed = raft_failover_has_duration(&failover);
    bool is_approximate = failover.timing == RAFT_FAILOVER_APPROXIMATE || raft_view_is_polled(node);

    char ending[192] = "";
    if (is_timed) {
        snprintf(ending, sizeof ending, " after %s%s", is_approximate ? "~" : "",
                 raft_duration_show(failover.duration_us, RAFT_DURATION_ROUNDED).text);
    }
    if (failover.deposal.by.id != 0) {
        raft_text_append(ending, sizeof ending, "; n%u deposed n%u", failover.deposal.by.id,
                         failover.old_leader.id);
    }
    raft_failover_append_delays(&failover, "; ", ending, sizeof ending);
    print_leader(call, failover.new_leader, "leads", ending);

    struct raft_json *json = raft_json_add_object(call->answer, "successor");
    raft_json_add_id(json, "id", 'n', failover.new_leader.id);
    raft_json_add_known(json, "term", failover.new_leader.term != 0,
                        (int64_t)failover.new_leader.term);
    if (is_timed) {
        raft_json_add_number(json, "duration_ms", (double)failover.duration_us / 1000);
    } else {
        raft_json_add_null(json, "duration_ms");
    }
    raft_json_add_bool(json, "approximate", is_timed && is_approximate);
}

/* Prints the leader if the fault has had its outcome. Returns whether it has. */
static bool print_outcome(const struct watch *watch)
{
    const struct raft_failovers *failovers = &watch->timeline.failovers;
    const struct raft_leadership *leader = &failovers->succession.leader;

    /* Both the events and the view must show a leader that works. */
    if (leader->id == 0 || failovers->succession.is_out ||
        watch->call->view->leader != leader->id) {
        return false;
    }

    if (failovers->count > watch->earlier_count || watch->former.id == 0) {
        print_successor(watch);
        return true;
    }

    /* The same leader works again after an outage. */
    if (watch->has_outage) {
        print_leader(watch->call, *leader, "still leads", "");
        return true;
    }

    /* A signal may end the leader at any later time, so its survival so far is no outcome. */
    if (was_leader_signalled(watch)) {
        return false;
    }

    const char *reach = raft_view_has_votes(watch->call->view)
                            ? ": it reaches a majority"
                            : ": it reaches the clusters that it needs";
    const char *why = watch->target != nullptr ? ": it was not hit" : reach;
    print_leader(watch->call, *leader, "still leads", why);
    return true;
}

/* Returns the exit code, or KEEP_WAITING. */
static int decide(struct watch *watch)
{
    struct call *call = watch->call;
    if (print_outcome(watch)) {
        return EXIT_DONE;
    }

    if (call->view->cluster.going_down != 0 && !view_runs(call->view)) {
        return complain(call, EXIT_NOT_RUNNING, "the cluster went down");
    }

    if (!may_elect(watch)) {
        /* The view keeps the old leader for a timeout, which would hide the cause. */
        call->view->leader = 0;
        (void)complain(call, EXIT_NO_LEADER,
                       raft_view_has_votes(call->view) ? "no leader can be elected"
                                                       : "no node can take over");
        explain_cause(call);
        return EXIT_NO_LEADER;
    }

    if (!watch->has_time_limit && stays_frozen(watch)) {
        return complain(call, EXIT_TIMEOUT,
                        "no leader can be elected while the cluster is frozen (run raftctl thaw, "
                        "then raftctl wait new-leader)");
    }

    if (raft_clock_ms() >= watch->end_ms) {
        (void)complain(call, EXIT_TIMEOUT, "no new leader within %.1f s",
                       (double)watch->timeout_ms / 1000);
        explain_cause(call);
        return EXIT_TIMEOUT;
    }

    return KEEP_WAITING;
}

int successor_wait(struct call *call, const struct raft_target *target)
{
    if (call->has_more_targets) {
        return EXIT_DONE;
    }

    struct watch *watch = raft_calloc(1, sizeof *watch);
    watch->call = call;
    watch->target = target;
    watch->seq = (uint64_t)raft_json_integer(call->answer, "seq", 0);
    watch->has_time_limit = read_time_limit(call, &watch->timeout_ms);
    watch->moved_ms = raft_clock_ms();
    watch->end_ms = raft_clock_ms() + watch->timeout_ms;

    raft_json_add_null(call->answer, "successor"); /* until there is one */
    (void)fflush(stdout);                          /* A failed write is reported at the end. */
    if (call->view->frozen) {
        say_frozen(call, "use raftctl thaw to resume time");
    }

    struct raft_archive *archive = open_recent(watch);
    int code = KEEP_WAITING;
    while (code == KEEP_WAITING) {
        /* Read the bell first, so that a change during the tests ends the sleep below. */
        uint32_t bell = raft_shm_bell(call->shm);
        read_events(watch, archive);
        call_refresh(call);
        code = decide(watch);
        if (code == KEEP_WAITING) {
            (void)raft_shm_bell_wait(call->shm, bell, RECHECK_NS); /* decide() reads the clock. */
        }
    }

    raft_archive_close(&archive);
    raft_timeline_free(&watch->timeline);
    free(watch);
    return code;
}
