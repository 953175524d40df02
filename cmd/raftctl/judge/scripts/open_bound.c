/* SPDX-License-Identifier: MIT */
/* A fault may show its effect only at the next write or timeout, so a bound stays open for a few
 * seconds after such a fault. */
#include "scripts/open_bound.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/clock.h"
#include "command/test_warnings.h"
#include "view/condition_term.h"

enum { SETTLE_MS = 5000 };
enum { FAULT_TIMEOUTS = 3 }; /* election timeouts in which a link fault shows its effect */

/* Would the condition change its value if the figure of this kind of term grew to `value`? */
static bool is_broken_by(const struct open_bound *bound, enum raft_condition_kind kind,
                         uint64_t value)
{
    static struct raft_condition later; /* static because it is large */
    later = *bound->condition;
    for (uint32_t i = 0; i < later.terms_count; i++) {
        struct raft_condition_term *term = &later.terms[i];
        if (term->kind == kind && !term->is_unknown && term->holds == bound->is_kept) {
            term->holds = raft_compare(value, term->test, term->number) != term->negated;
        }
    }
    return raft_condition_is_holding(&later) != raft_condition_is_holding(bound->condition);
}

static bool limits_outage(const struct open_bound *bound)
{
    /* A server's clients tell of an outage, even if its voters are not known. */
    const struct raft_view *view = bound->call->view;
    return (raft_view_knows_voters(view) || raft_view_has_servers(view)) &&
           is_broken_by(bound, RAFT_CONDITION_OUTAGE, UINT64_MAX);
}

static void measure(struct open_bound *bound)
{
    const struct call *call = bound->call;
    metering_update(&bound->metering, call, bound->condition);

    /* A bound on a server's outages holds only if a client has written during each fault. */
    if (!raft_view_has_servers(call->view)) {
        bound->idle = raft_idle_faults_read(call->shm, &call->view->faults);
    }
}

static struct raft_outage_list list_outages(const struct open_bound *bound)
{
    return raft_timeline_outages(&bound->metering.meter->timeline, bound->call->view);
}

/* Has a fault removed the leader or its majority? */
static bool lacks_leader(const struct open_bound *bound)
{
    const struct raft_view *view = bound->call->view;
    if (!raft_view_has_votes(view)) {
        return bound->condition->figures.awaits_successor;
    }

    if (!raft_view_knows_voters(view)) {
        return false;
    }

    struct raft_reach reach;
    raft_view_reach(view, &reach);
    if (view->leader != 0) {
        return !raft_reach_has_majority(&reach, view->leader);
    }
    return bound->condition->figures.awaits_successor || !raft_reach_can_elect(&reach);
}

/* A slow link leaves the majority connected, but the leader no longer hears from it in time. */
static bool has_lost_contact(const struct raft_view *view)
{
    return view->leader == 0 && !view->frozen && (view->unknown & RAFT_KNOWN_LEADER) == 0;
}

static raft_index find_last(const struct raft_view *view)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == nullptr || !raft_view_knows(leader, RAFT_KNOWN_LOG)) {
        return view->commit;
    }
    return MAX(leader->node.last, view->commit);
}

/* An older entry proves nothing, because it may have been replicated just before a fault. */
static bool has_new_commit(const struct open_bound *bound)
{
    return bound->call->view->commit > bound->first_last;
}

/* Delay or loss that began a moment ago may yet stop the cluster. */
static bool has_young_link_fault(const struct open_bound *bound)
{
    const struct raft_view *view = bound->call->view;
    if (has_new_commit(bound)) {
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
static bool has_waiting_write(const struct open_bound *bound)
{
    const struct raft_view *view = bound->call->view;
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == nullptr || view->frozen || has_new_commit(bound)) {
        return false;
    }

    /* Raft paper 5.4.2: entries of older terms wait for the next write. */
    return leader->node.last_term == leader->node.term && leader->node.last > view->commit;
}

/* The clients of a server report a wait, and their own end, only after some time. */
static bool awaits_writers(const struct open_bound *bound)
{
    const struct raft_timeline *timeline = &bound->metering.meter->timeline;
    const struct raft_writers *writers = &timeline->outages.writers;
    uint64_t delay_ns =
        (RAFT_WRITERS_LEASE_MS * 1000 + RAFT_WRITERS_WAIT_US + writers->pause_us) * 1000;
    return raft_writers_are_writing(writers) &&
           raft_shm_wall(bound->call->shm) < writers->disturbed.ns + delay_ns;
}

static bool is_outage_open(const struct open_bound *bound)
{
    const struct raft_outage_list list = list_outages(bound);
    return lacks_leader(bound) || has_lost_contact(bound->call->view) ||
           raft_outage_find_present(&list) != nullptr || has_waiting_write(bound) ||
           raft_outages_has_open_wait(&bound->metering.meter->timeline.outages);
}

static bool is_failover_open(const struct open_bound *bound)
{
    const struct raft_run_figures *figures = &bound->condition->figures;
    const struct raft_view *view = bound->call->view;

    /* Without the voters, it is not known whether a leader has lost its majority. */
    bool lacks_voters = raft_view_has_votes(view) && !raft_view_knows_voters(view);
    if (!figures->awaits_successor || (view->leader != 0 && lacks_voters)) {
        return false;
    }
    return is_broken_by(bound, RAFT_CONDITION_FAILOVERS, figures->failovers.least + 1);
}

/* A node that has lost its lease may keep its role when its successor begins. */
static bool is_overlap_open(const struct open_bound *bound)
{
    const struct raft_run_figures *figures = &bound->condition->figures;
    bool is_threatened = figures->awaits_successor && bound->call->view->leader != 0;

    return (figures->has_open_overlap || is_threatened) &&
           is_broken_by(bound, RAFT_CONDITION_OVERLAP, UINT64_MAX);
}

static bool may_settle(const struct open_bound *bound)
{
    if (bound->call->view->frozen || lacks_leader(bound) ||
        raft_clock_ms() >= bound->settle_end_ms) {
        return false;
    }
    return is_outage_open(bound) || has_young_link_fault(bound) || awaits_writers(bound) ||
           bound->idle.active_disk != 0;
}

/* Returns the id of a disk fault that no write has met; 0 = there is none. */
static uint64_t find_idle_fault(const struct open_bound *bound)
{
    const struct raft_idle_faults *idle = &bound->idle;
    if (idle->active_disk != 0) {
        return idle->active_disk;
    }

    return idle->ended_disk.seq > bound->condition->figures_after ? idle->ended_disk.id : 0;
}

void open_bound_begin(struct open_bound *bound)
{
    bound->first_last = find_last(bound->call->view);
    bound->settle_end_ms = raft_clock_ms() + SETTLE_MS;
}

const char *open_bound_find(struct open_bound *bound)
{
    bound->is_settling = false;
    if (bound->condition == nullptr || !raft_condition_asks_about_run(bound->condition)) {
        return nullptr;
    }

    /* Nothing has happened after a future event, so every upper bound holds. */
    if (bound->condition->figures_after > bound->call->view->seq) {
        return "--after excludes the whole run; pass a seq that a command has printed";
    }

    measure(bound);
    if (is_failover_open(bound)) {
        return "a failover is under way, and may yet break the bound";
    }

    if (is_overlap_open(bound)) {
        return bound->condition->figures.has_open_overlap
                   ? "a second node may be leading, and may yet break the bound"
                   : "a second node may yet take over; if the leader is meant to stay, add --hold "
                     "with twice the lease";
    }

    if (!limits_outage(bound)) {
        return nullptr;
    }

    const struct raft_run_figure *outage = &bound->condition->figures.outage;
    if (is_broken_by(bound, RAFT_CONDITION_OUTAGE, outage->least)) {
        return "an outage has just broken the bound";
    }

    if (outage->blind_spot == RAFT_BLIND_UNWATCHED &&
        is_broken_by(bound, RAFT_CONDITION_OUTAGE, outage->most)) {
        return "no client was writing during the last fault or change";
    }

    bound->is_settling = may_settle(bound);
    if (is_outage_open(bound)) {
        return "an outage is still open, and may yet break the bound";
    }
    return bound->is_settling ? "a fault has just begun, and may yet cause an outage" : nullptr;
}

void open_bound_warn_of_idle_disk(const struct open_bound *bound)
{
    bool was_measured = bound->metering.meter != nullptr;
    if (was_measured && limits_outage(bound) && find_idle_fault(bound) != 0) {
        test_warn_on_terminal(bound->call,
                              "no write was seen during the disk fault f%" PRIu64
                              ", so it could not cause an outage; run raftctl load in the "
                              "background",
                              find_idle_fault(bound));
    }
}

void open_bound_finish(struct open_bound *bound)
{
    metering_finish(&bound->metering);
}
