/* SPDX-License-Identifier: MIT */
/* A correct test may assert its bound a moment before a new leader commits, or before a background
 * client writes. So a doubt that can end by itself gets some time to do so. */
#include "scripts/open_outage.h"

#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "common/metering.h"
#include "common/test_warnings.h"
#include "view/condition_term.h"
#include "view/idle_faults.h"

enum { SETTLE_MS = 5000 };
enum { FAULT_TIMEOUTS = 3 };    /* election timeouts in which a link fault shows its effect */
enum { RECHECK_NS = 10000000 }; /* A commit does not ring the bell. */

struct outage_watch {
    struct call *call;
    struct raft_condition condition; /* a copy, with the newest figures */
    struct metering metering;
    struct raft_idle_faults idle;
    raft_index first_last; /* the end of the leader's log when the condition was accepted */
};

/* Would the condition still be true if the longest outage grew to this length? */
static bool holds_with(const struct raft_condition *condition, uint64_t outage_us)
{
    static struct raft_condition later; /* static because it is large */
    later = *condition;
    for (uint32_t i = 0; i < later.terms_count; i++) {
        struct raft_condition_term *term = &later.terms[i];
        if (term->kind == RAFT_CONDITION_OUTAGE && term->holds) {
            term->holds = raft_compare(outage_us, term->test, term->number) != term->negated;
        }
    }
    return raft_condition_is_holding(&later);
}

static void measure(struct outage_watch *watch)
{
    const struct call *call = watch->call;
    metering_update(&watch->metering, call, &watch->condition);
    watch->idle = raft_idle_faults_read(call->shm, &call->view->faults);
}

static struct raft_outage_list list_outages(const struct outage_watch *watch)
{
    return raft_timeline_outages(&watch->metering.meter->timeline, watch->call->view);
}

/* Has a fault removed the leader or its majority? */
static bool lacks_leader(const struct outage_watch *watch)
{
    const struct raft_view *view = watch->call->view;
    struct raft_reach reach;
    raft_view_reach(view, &reach);
    if (view->leader != 0) {
        return !raft_reach_has_majority(&reach, view->leader);
    }
    return watch->condition.figures.awaits_successor || !raft_reach_can_elect(&reach);
}

/* A slow link leaves the majority connected, but the leader no longer hears from it in time. */
static bool has_lost_contact(const struct raft_view *view)
{
    return view->leader == 0 && !view->frozen && (view->unknown & RAFT_KNOWN_LEADER) == 0;
}

static raft_index find_last(const struct raft_view *view)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == NULL || !raft_view_knows(leader, RAFT_KNOWN_LOG)) {
        return view->commit;
    }
    return MAX(leader->node.last, view->commit);
}

/* An older entry proves nothing, because it may have been replicated just before a fault. */
static bool has_new_commit(const struct outage_watch *watch)
{
    return watch->call->view->commit > watch->first_last;
}

/* Delay or loss that began a moment ago may yet stop the cluster. */
static bool has_young_link_fault(const struct outage_watch *watch)
{
    const struct raft_view *view = watch->call->view;
    if (has_new_commit(watch)) {
        return false;
    }

    for (uint64_t left = view->faults.shaping; left != 0; left &= left - 1) {
        const struct raft_fault *fault = &view->faults.list[__builtin_ctzll(left)];
        if (view->now < fault->made + FAULT_TIMEOUTS * view->cluster.election_timeout) {
            return true;
        }
    }
    return false;
}

/* A leader reports a stall only after a second, so an uncommitted entry may be the start of one. */
static bool has_waiting_write(const struct outage_watch *watch)
{
    const struct raft_view *view = watch->call->view;
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == NULL || view->frozen || has_new_commit(watch)) {
        return false;
    }

    /* Raft paper 5.4.2: entries of older terms wait for the next write. */
    return leader->node.last_term == leader->node.term && leader->node.last > view->commit;
}

static bool is_outage_open(const struct outage_watch *watch)
{
    const struct raft_outage_list list = list_outages(watch);
    return lacks_leader(watch) || has_lost_contact(watch->call->view) ||
           raft_outage_find_present(&list) != NULL || has_waiting_write(watch);
}

static bool is_exceeded(const struct outage_watch *watch)
{
    return !holds_with(&watch->condition, watch->condition.figures.outage.least);
}

static bool may_settle(const struct outage_watch *watch)
{
    if (watch->call->view->frozen || lacks_leader(watch) || is_exceeded(watch)) {
        return false;
    }
    return is_outage_open(watch) || has_young_link_fault(watch) || watch->idle.active_disk != 0;
}

/* Returns the id of a disk fault that no write has met; 0 = there is none. */
static uint64_t find_idle_fault(const struct outage_watch *watch)
{
    const struct raft_idle_faults *idle = &watch->idle;
    if (idle->active_disk != 0) {
        return idle->active_disk;
    }

    if (idle->ended_disk.seq <= watch->condition.figures_after) {
        return 0;
    }

    /* A write that a full disk refuses leaves no entry, but it causes an outage. */
    const struct raft_outage_list list = list_outages(watch);
    for (size_t i = 0; i < list.count; i++) {
        const struct raft_outage *outage = raft_outage_at(&list, i);
        if (outage->begin.cluster_us < idle->ended_disk.ended &&
            outage->end.cluster_us > idle->ended_disk.began) {
            return 0;
        }
    }
    return idle->ended_disk.id;
}

void open_outage_warn(struct call *call, const struct raft_condition *condition)
{
    static struct outage_watch watch; /* static because it is large */
    if (holds_with(condition, UINT64_MAX)) {
        return;
    }

    /* Nobody would see the warning, so it is not worth a wait. */
    if (!test_is_running() && !isatty(STDERR_FILENO)) {
        return;
    }

    watch.call = call;
    watch.condition = *condition;
    watch.first_last = find_last(call->view);
    measure(&watch);

    uint64_t end_ms = raft_clock_ms() + SETTLE_MS;
    while (may_settle(&watch) && raft_clock_ms() < end_ms) {
        (void)raft_shm_bell_wait(call->shm, raft_shm_bell(call->shm), RECHECK_NS);
        call_refresh(call);
        measure(&watch);
    }

    if (is_outage_open(&watch) || is_exceeded(&watch)) {
        test_warn_on_terminal(call, "an outage is still open, and may yet exceed the bound; wait "
                                    "for \"new-leader\" or \"healthy\" first");
    } else if (find_idle_fault(&watch) != 0) {
        test_warn_on_terminal(call,
                              "no write was seen during the disk fault f%" PRIu64
                              ", so it could not cause an outage; run raftctl load in the "
                              "background",
                              find_idle_fault(&watch));
    }

    metering_finish(&watch.metering);
}
