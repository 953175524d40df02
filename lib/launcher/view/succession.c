/* SPDX-License-Identifier: MIT */
/* Finds when a leader stops working, and who follows it. succession.h defines "works" and
 * "interruption". A voter "supports" the leader while it can answer, is not cut off from it, and
 * has not left it. An "act" is an event that stops or restores the leader from outside, such as a
 * kill, a cut or a heal. A "repair" is an act that ends an interruption.
 *
 * The last elected leader is in one of these states. Any election starts over at the first.
 *
 *   state         flags             it gets there when
 *   working       none              it is elected, or a majority supports it again (has_recovered)
 *   interrupted   is_out            it or a majority stops supporting its leadership
 *   handing over  is_out,           it begins a transfer; has_hung_disk says that its disk is the
 *                 is_transferring   reason. An aborted transfer clears both flags
 *   gone          is_out, has_left  it is seen down or in another role. If it leads again, that is
 *                                   a new leadership
 *
 * is_stalled only dates an interruption by a hung disk. is_new and has_recovered are results: they
 * describe the last event, and the next one clears them.
 *
 * For example, n1 leads n2 and n3:
 *
 *   0 ms    partition isolate n1  interrupted; the cause is CUT_OFF
 *   300 ms  heal                  working; the interruption is kept as a repair
 *   520 ms  n2 times out          n2 reports that it has not heard n1 since before the cut
 *   521 ms  n3 votes for n2       interrupted again, by no act
 *   523 ms  n2 leads              a failover. No majority has heard n1 after the repair, so the
 *                                 failover begins at the cut, and lasts 523 ms */
#include "view/succession.h"

#include <string.h>
#include <sys/param.h>

#include "raft/effect.h"
#include "shm/event_fields.h"
#include "shm/timers.h"
#include "view/hit.h"

/* A server that reports no contact may begin an election so many timeouts after a repair, and
 * still have heard nothing since the fault. */
enum { LATE_TIMEOUTS = 2 };

/* What the functions of this file know about one event. */
struct step {
    const struct raft_reading *reading;
    const struct raft_reading_node *leader;
    const struct raft_shm_event *event;
    struct raft_instant now;
};

struct raft_instant raft_succession_go_back(const struct raft_reading *reading,
                                            struct raft_instant now, uint64_t us)
{
    raft_time time = now.cluster_us + reading->suspends.total_us;
    us = MIN(us, time);

    raft_time then = MIN(raft_reading_waking_time(reading, time - us), now.cluster_us);
    return (struct raft_instant){then, now.ns - MIN(us * 1000, now.ns)};
}

/* The times of two processes may be out of order. */
static uint64_t measure_us(raft_time from, raft_time to)
{
    return to > from ? to - from : 0;
}

static bool is_trace(const struct raft_shm_event *event, enum raft_trace_code code)
{
    return event->type == RAFT_SHM_EVENT_TRACE && event->trace.code == code;
}

/* -- does the leader work? ----------------------------------------------------------------------*/

static bool can_answer(const struct raft_reading_state *state)
{
    return raft_reading_runs(state) && !state->is_frozen;
}

static bool is_new_leader(const struct raft_succession *succession,
                          const struct raft_reading_node *node)
{
    const struct raft_leadership *old = &succession->leader;
    if (!raft_reading_leads(&node->state)) {
        return false;
    }

    /* The same node is a new leader too if its term has risen, or if it was seen down or in another
     * role since its election. */
    return node->id != old->id || (old->term != 0 && node->state.term > old->term) ||
           succession->has_left;
}

/* Returns whether the leader would propose an entry, or another node would accept it. */
static bool may_support(const struct raft_succession *succession, const struct step *step,
                        const struct raft_reading_node *node)
{
    const struct raft_reading_state *state = &node->state;
    const struct raft_leadership *leader = &succession->leader;
    if (node == step->leader) {
        bool has_role = state->role == RAFT_READING_LEADER && !state->is_replaced;
        bool is_unprobed =
            state->process == RAFT_SHM_PROCESS_STOPPING && !step->reading->lacks_votes;
        return has_role && can_answer(state) && !is_new_leader(succession, node) &&
               !succession->is_transferring && !is_unprobed;
    }

    bool has_higher_term = leader->term != 0 && state->term > leader->term;
    bool is_starting = state->process == RAFT_SHM_PROCESS_STARTING || state->is_silent;
    return can_answer(state) && !is_starting && !has_higher_term &&
           !raft_cuts_separate(&step->reading->cuts, leader->id, node->id);
}

static bool has_fitting_role(const struct raft_succession_voter *voter, const struct step *step,
                             const struct raft_reading_node *node)
{
    const struct raft_reading_state *state = &node->state;
    if (node == step->leader) {
        return raft_reading_leads(state) && node->lack.kind == RAFT_SHM_LACKS_NOTHING;
    }

    /* Some programs do not show that they follow after a lost election. */
    bool wants_to_lead = raft_reading_is_candidate(state) || state->role == RAFT_READING_LEADER;
    return !wants_to_lead || voter->has_lost;
}

/* Notes when a voter has stopped to support the leader. If a fault was the cause, the voter tells
 * only later when it has last heard the leader. */
static void update_voter(struct raft_succession *succession, const struct step *step,
                         const struct raft_reading_node *node, struct raft_succession_voter *voter)
{
    bool did_support = voter->supports;
    const struct raft_shm_event *event = step->event;
    bool tells_contact = raft_shm_is_own_act(event) || event->data.change == RAFT_SHM_CHANGE_UNSURE;
    uint32_t ago_us = event->node == node->id && tells_contact ? event->data.heard_ago_us : 0;

    if (node->state.role != node->before.role || node->state.term != node->before.term) {
        voter->has_lost = false;
    }

    voter->may_support = may_support(succession, step, node);
    voter->supports = voter->may_support && has_fitting_role(voter, step, node);
    if (voter->supports) {
        voter->has_contact = false;
    } else if (ago_us != 0 && !voter->has_contact) {
        voter->has_contact = true;
        if (ago_us != RAFT_SHM_NEVER_HEARD) { /* Else its former process may have heard it. */
            voter->until = raft_succession_go_back(step->reading, step->now, ago_us);
        }
    } else if (did_support) {
        voter->until = step->now;
    }

    if (raft_reading_begins_campaign(node) && voter->campaigned_us == 0) {
        voter->campaigned_us = step->now.cluster_us;
    } else if (voter->supports && !succession->is_out) {
        voter->campaigned_us = 0;
    }
}

/* Did the leader and a majority support it at this time or later? */
static bool has_worked_since(const struct raft_succession *succession, const struct step *step,
                             raft_time since)
{
    struct raft_reach reach;
    bool knows_voters = raft_reading_reach(step->reading, step->leader, &reach);
    reach.cuts = (struct raft_cuts){.ids = {0}}; /* A voter behind a cut does not support it. */

    for (uint32_t i = 0; i < step->reading->nodes_count; i++) {
        const struct raft_reading_node *node = &step->reading->nodes[i];
        const struct raft_succession_voter *voter = &succession->voters[i];
        if (voter->supports || voter->until.cluster_us >= since) {
            raft_reach_enable(&reach, node->id);
        } else if (node == step->leader) {
            return false;
        }
    }

    return !knows_voters || raft_reach_has_majority(&reach, step->leader->id);
}

/* Would the leader have a majority if no voter campaigned? */
static bool may_work(const struct raft_succession *succession, const struct step *step)
{
    struct raft_reach reach;
    bool knows_voters = raft_reading_reach(step->reading, step->leader, &reach);

    for (uint32_t i = 0; i < step->reading->nodes_count; i++) {
        const struct raft_reading_node *node = &step->reading->nodes[i];
        if (succession->voters[i].may_support) {
            raft_reach_enable(&reach, node->id);
        } else if (node == step->leader) {
            return false;
        }
    }

    return !knows_voters || raft_reach_has_majority(&reach, step->leader->id);
}

/* Returns the voter whose loss has cost the leader its majority; nullptr = it never had one. */
static const struct raft_succession_voter *
find_deciding_voter(const struct raft_succession *succession, const struct step *step)
{
    const struct raft_succession_voter *last = nullptr;
    for (uint32_t i = 0; i < step->reading->nodes_count; i++) {
        const struct raft_succession_voter *voter = &succession->voters[i];
        raft_time until = voter->until.cluster_us;
        if (!voter->supports && (last == nullptr || until > last->until.cluster_us) &&
            has_worked_since(succession, step, until)) {
            last = voter;
        }
    }
    return last;
}

/* -- interruptions ------------------------------------------------------------------------------*/

/* Returns whether less than an election timeout has passed since a time; 0 = never. */
static bool is_recent(const struct step *step, raft_time since)
{
    return since != 0 && measure_us(since, step->now.cluster_us) < step->reading->election_timeout;
}

/* Probes show the effect of a transfer step only when they are read again. */
static bool is_handover_due(const struct raft_handover *handover, const struct step *step)
{
    if (handover->is_open) {
        return true;
    }
    return handover->sent_us != 0 &&
           measure_us(handover->sent_us, step->now.cluster_us) <
               step->reading->election_timeout + RAFT_VIEW_PROBES_RENEWED_US;
}

/* The leader of an application may give up its role by exiting, which is no act. An exit that its
 * recipe does not declare counts as that only if a fault may have ended its lease. */
static bool has_resigned(const struct raft_succession *succession, const struct step *step)
{
    const struct raft_shm_event *event = step->event;
    bool is_its_process =
        event->type == RAFT_SHM_EVENT_PROCESS && event->node == succession->leader.id;
    if (!step->reading->lacks_votes || !is_its_process) {
        return false;
    }

    uint32_t repairs = succession->repairs_count;
    bool follows_fault = step->leader->lack.kind != RAFT_SHM_LACKS_NOTHING ||
                         (repairs > 0 && is_recent(step, succession->repairs[repairs - 1].at_us));
    bool has_exited = event->data.down == RAFT_SHM_DOWN_UNASKED && event->process.exit_signal == 0;
    return event->data.down == RAFT_SHM_DOWN_INTENDED || (has_exited && follows_fault);
}

/* Returns the act by which this event has stopped the leader; UNKNOWN = it is none. */
static enum raft_failover_cause find_act(const struct raft_succession *succession,
                                         const struct step *step)
{
    const struct raft_shm_event *event = step->event;
    const struct raft_reading_state *leader = &step->leader->state;
    bool is_process = event->type == RAFT_SHM_EVENT_PROCESS;

    if (succession->is_restoring) {
        return RAFT_FAILOVER_RESTORE;
    }

    /* Its true end is earlier, and has no event. */
    if (is_process && raft_shm_has_ended(event) && raft_shm_is_found_dead(event)) {
        return RAFT_FAILOVER_UNKNOWN;
    }

    if (has_resigned(succession, step)) {
        return RAFT_FAILOVER_UNKNOWN;
    }
    if (leader->process == RAFT_SHM_PROCESS_PAUSED) {
        return RAFT_FAILOVER_PAUSED;
    }
    if (leader->process == RAFT_SHM_PROCESS_DOWN || leader->process == RAFT_SHM_PROCESS_STOPPING) {
        return RAFT_FAILOVER_DOWN;
    }
    if (leader->is_frozen) {
        return RAFT_FAILOVER_FROZEN;
    }
    if (succession->has_hung_disk) {
        return RAFT_FAILOVER_DISK;
    }
    if (succession->is_transferring) {
        return RAFT_FAILOVER_TRANSFER;
    }

    if (event->type == RAFT_SHM_EVENT_FAULT || event->data.change == RAFT_SHM_CHANGE_EXTENDED) {
        return RAFT_FAILOVER_CUT_OFF;
    }

    bool may_change_voters = is_process || event->type == RAFT_SHM_EVENT_FREEZE ||
                             is_trace(event, RAFT_TRACE_CONFIG_ADOPTED);
    if (may_change_voters && !step->reading->lacks_votes) {
        return RAFT_FAILOVER_NO_QUORUM;
    }

    /* A server does not report that it hands over, but its successor reports the request. */
    if (is_recent(step, succession->asked_us) || is_handover_due(&succession->handover, step)) {
        return RAFT_FAILOVER_TRANSFER;
    }

    /* The clocks of the nodes run during a suspend, so their timers have expired after it. */
    if (is_recent(step, step->reading->suspends.last_at)) {
        return RAFT_FAILOVER_SUSPEND;
    }
    return RAFT_FAILOVER_UNKNOWN;
}

static struct raft_instant keep_in_term(const struct raft_succession *succession,
                                        struct raft_instant instant)
{
    return instant.cluster_us < succession->elected.cluster_us ? succession->elected : instant;
}

/* Returns when the act of this event has stopped the leader. */
static struct raft_instant date_act(const struct raft_succession *succession,
                                    const struct step *step, enum raft_failover_cause cause)
{
    /* A hung disk stops a leader before its handover only if the followers cannot commit for it. */
    if (cause == RAFT_FAILOVER_DISK && succession->is_stalled) {
        return succession->stall;
    }

    /* A killed process may take long to exit. */
    if (step->event->type == RAFT_SHM_EVENT_PROCESS) {
        return raft_succession_go_back(step->reading, step->now, step->event->data.killed_ago_us);
    }

    return step->now;
}

/* While the leader of an application keeps its role, the worst thing that it lacks is the cause. */
static void blame_lack(struct raft_failover *interruption, const struct raft_lack *lack)
{
    if (interruption->is_unproven && lack->kind > interruption->lack.kind) {
        interruption->lack = *lack;
        interruption->cause =
            lack->kind == RAFT_SHM_LACKS_LINK ? RAFT_FAILOVER_CUT_OFF : RAFT_FAILOVER_NEEDED;
        interruption->timing = RAFT_FAILOVER_EXACT;
    }
}

static void begin_interruption(struct raft_succession *succession, const struct step *step)
{
    enum raft_failover_cause cause = find_act(succession, step);
    succession->interruption = (struct raft_failover){
        .cause = cause,
        .timing = cause != RAFT_FAILOVER_UNKNOWN ? RAFT_FAILOVER_EXACT : RAFT_FAILOVER_APPROXIMATE,
        .is_unproven = raft_reading_leads(&step->leader->state) && may_work(succession, step),
        .begin = keep_in_term(succession, date_act(succession, step, cause))};
    succession->starting_us = 0;
}

/* The leader is now known to be stopped. An act is a better beginning than the campaigns before it,
 * but a suspend precedes them. */
static void prove_interruption(struct raft_succession *succession, const struct step *step)
{
    /* A failed probe does not show that the leader of an application has given up. */
    const struct raft_reading_state *state = &step->leader->state;
    if (step->reading->lacks_votes && raft_reading_runs(state) &&
        state->role == RAFT_READING_UNKNOWN) {
        return;
    }

    succession->interruption.proved = step->now;

    enum raft_failover_cause cause = find_act(succession, step);
    if (cause != RAFT_FAILOVER_UNKNOWN && cause != RAFT_FAILOVER_SUSPEND) {
        begin_interruption(succession, step);
    }
    succession->interruption.is_unproven = false;
}

/* Has a majority heard the leader between a repair and the next interruption? */
enum hearing { HEARD, UNHEARD, MAYBE_UNHEARD };

/* `voter` is the deciding one, or nullptr; `contact` is when it last supported the leader. */
static enum hearing judge_repair(const struct raft_repair *repair, const struct raft_failover *next,
                                 const struct raft_succession_voter *voter, raft_time contact,
                                 raft_time timeout)
{
    /* Voters that had heard nothing for a whole timeout would have left before the next act. */
    bool has_act = next->cause != RAFT_FAILOVER_UNKNOWN;
    if (has_act && timeout != 0 && next->begin.cluster_us > repair->at_us + timeout) {
        return HEARD;
    }

    if (contact < repair->at_us) {
        return UNHEARD;
    }
    if (has_act || voter == nullptr || voter->has_contact) {
        return HEARD;
    }

    /* The voter reports no contact, so `contact` is only the time at which it has left. */
    return contact <= repair->at_us + LATE_TIMEOUTS * timeout ? MAYBE_UNHEARD : HEARD;
}

/* Returns the present interruption from its true beginning. Most voters tell their last contact
 * only during the election, so this is known only at its end. */
static struct raft_failover find_whole_interruption(const struct raft_succession *succession,
                                                    const struct step *step)
{
    const struct raft_succession_voter *voter = find_deciding_voter(succession, step);
    struct raft_instant contact = voter != nullptr ? voter->until : succession->elected;
    struct raft_failover whole = succession->interruption;

    /* A repair does not count if no majority has heard the leader after it. Then the interruption
     * before it belongs to this one. */
    for (uint32_t i = succession->repairs_count; i-- > 0;) {
        const struct raft_repair *repair = &succession->repairs[i];
        enum hearing hearing = judge_repair(repair, &whole, voter, contact.cluster_us,
                                            step->reading->election_timeout);
        if (hearing == HEARD) {
            break;
        }

        const struct raft_failover later = whole;
        whole = repair->interruption;
        whole.no_majority_us += later.no_majority_us;
        raft_absence_keep_longest(&whole.absence, &later.absence);
        if (hearing == MAYBE_UNHEARD && whole.timing == RAFT_FAILOVER_EXACT) {
            whole.timing = RAFT_FAILOVER_APPROXIMATE;
        }
    }

    /* Without a known act, the interruption begins at the last contact with a majority. */
    if (whole.cause == RAFT_FAILOVER_UNKNOWN && contact.cluster_us < whole.begin.cluster_us) {
        whole.begin = keep_in_term(succession, contact);
    }

    if (whole.cause == RAFT_FAILOVER_UNKNOWN) {
        whole.deposal = succession->deposal;
    }

    /* A restore stops all nodes, so a missing majority explains nothing more. */
    if (whole.cause == RAFT_FAILOVER_RESTORE) {
        whole.no_majority_us = 0;
        whole.absence = (struct raft_absence){};
    }
    return whole;
}

/* Ends the interruption without an election. A voter that comes back by itself has heard the
 * leader. If an act ends the interruption, the leader may still be unheard, so a repair is kept. */
static void end_interruption(struct raft_succession *succession,
                             const struct raft_succession *before, const struct step *step)
{
    succession->recovery = find_whole_interruption(before, step);
    succession->has_recovered = true;

    if (raft_shm_is_own_act(step->event) && step->event->node != succession->leader.id) {
        succession->repairs_count = 0;
        return;
    }

    if (succession->interruption.is_unproven) {
        return;
    }

    if (succession->repairs_count == RAFT_REPAIRS_MAX) {
        memmove(succession->repairs, succession->repairs + 1,
                --succession->repairs_count * sizeof succession->repairs[0]);
    }
    succession->repairs[succession->repairs_count++] =
        (struct raft_repair){succession->interruption, step->now.cluster_us};
}

/* Adds the time since the last event to the interruption, if the majority was missing. */
static void count_no_majority(struct raft_succession *succession, raft_time now)
{
    uint64_t us = measure_us(succession->counted_us, now);
    succession->counted_us += us;

    if (succession->majority == RAFT_MAJORITY_MISSING) {
        succession->interruption.no_majority_us += us;
        succession->absence.duration_us += us;
        raft_absence_keep_longest(&succession->interruption.absence, &succession->absence);
    } else if (succession->majority == RAFT_MAJORITY_STARTING) {
        succession->starting_us += us;
    }
}

struct raft_failover raft_succession_interruption(const struct raft_succession *succession,
                                                  const struct raft_reading *reading,
                                                  struct raft_instant now)
{
    struct raft_succession current = *succession;
    count_no_majority(&current, now.cluster_us);

    const struct step step = {.reading = reading,
                              .leader = raft_reading_find(reading, current.leader.id)};
    struct raft_failover whole =
        step.leader != nullptr ? find_whole_interruption(&current, &step) : current.interruption;
    whole.end = now;
    return whole;
}

static void note_handover(struct raft_handover *handover, const struct step *step)
{
    const struct raft_shm_event *event = step->event;
    bool is_sent = event->handover.state == RAFT_SHM_HANDOVER_SENT;
    *handover = (struct raft_handover){.is_open = event->handover.state == RAFT_SHM_HANDOVER_ASKED,
                                       .sent_us = is_sent ? step->now.cluster_us : 0,
                                       .to = (raft_id)event->handover.to};
}

/* Notes what the leader does that its state does not show. */
static void note_leader_event(struct raft_succession *succession, const struct step *step)
{
    const struct raft_shm_event *event = step->event;
    const struct raft_reading_state *state = &step->leader->state;
    struct raft_failover *interruption = &succession->interruption;

    if (is_trace(event, RAFT_TRACE_TRANSFER_STARTED)) {
        succession->is_transferring = true;
        succession->transferee = (raft_id)event->trace.peer;
        if (succession->is_out &&
            interruption->cause == RAFT_FAILOVER_DOWN) { /* It was asked to stop. */
            interruption->cause = RAFT_FAILOVER_TRANSFER;
        }
    } else if (is_trace(event, RAFT_TRACE_STEPPED_DOWN) &&
               event->trace.step_down == RAFT_STEP_DOWN_REMOVED) {
        succession->is_transferring = true; /* A leader that loses its vote hands over at once. */
    } else if (is_trace(event, RAFT_TRACE_TRANSFER_ABORTED)) {
        succession->is_transferring = false;
        succession->has_hung_disk = false;
    } else if (event->data.change == RAFT_SHM_CHANGE_HANDOVER) {
        note_handover(&succession->handover, step);
    } else if (is_trace(event, RAFT_TRACE_DISK_HANGS)) {
        succession->has_hung_disk = true;
    } else if (event->data.change == RAFT_SHM_CHANGE_STALLED) {
        succession->is_stalled = true;
        succession->stall =
            raft_succession_go_back(step->reading, step->now, event->stall.waited_us);
    } else if (event->data.change == RAFT_SHM_CHANGE_UNSTALLED) {
        succession->is_stalled = false;
    }

    succession->is_stopping |= state->process == RAFT_SHM_PROCESS_STOPPING && !succession->is_out;

    bool is_down = state->process == RAFT_SHM_PROCESS_DOWN;
    if (is_down && !succession->has_left && interruption->cause == RAFT_FAILOVER_NO_QUORUM) {
        interruption->cause = RAFT_FAILOVER_DOWN; /* After `kill all` the nodes end in any order. */
    }

    succession->has_left |=
        is_down || (state->role != RAFT_READING_LEADER && state->role != RAFT_READING_UNKNOWN);
}

/* Could any node be elected? A node that is starting counts only with counts_starting. */
static bool can_elect(const struct step *step, bool counts_starting)
{
    struct raft_reach reach;
    bool knows_voters = raft_reading_reach(step->reading, step->leader, &reach);
    for (uint32_t i = 0; i < step->reading->nodes_count; i++) {
        const struct raft_reading_node *node = &step->reading->nodes[i];
        if (can_answer(&node->state) && (counts_starting || !raft_reading_is_starting(node))) {
            raft_reach_enable(&reach, node->id);
        }
    }
    return !knows_voters || raft_reach_can_elect(&reach);
}

/* Returns whether the event may have changed the members, who runs, or which links are cut. */
static bool may_change_majority(const struct step *step)
{
    const struct raft_shm_event *event = step->event;
    const struct raft_reading_node *node = raft_reading_find(step->reading, event->node);
    if (node == nullptr || !raft_shm_is_own_act(event)) {
        return true;
    }

    return node->state.process != node->before.process || is_trace(event, RAFT_TRACE_WON) ||
           is_trace(event, RAFT_TRACE_CONFIG_ADOPTED) || is_trace(event, RAFT_TRACE_CONFIG_DROPPED);
}

/* A server may run long before its probe shows a role. So the wait for nodes that are starting
 * counts only if they are seen to have started before the election. */
static void update_majority(struct raft_succession *succession, const struct step *step)
{
    if (!succession->is_out || can_elect(step, false)) {
        succession->majority = RAFT_MAJORITY_UP;
        succession->interruption.no_majority_us += succession->starting_us;
        succession->starting_us = 0;
    } else {
        succession->majority =
            can_elect(step, true) ? RAFT_MAJORITY_STARTING : RAFT_MAJORITY_MISSING;
    }

    if (succession->majority == RAFT_MAJORITY_MISSING) {
        raft_absence_update(&succession->absence, step->reading, step->leader);
    } else {
        succession->absence.duration_us = 0;
    }
}

/* Notes why the leader gives up its role. Call it for its events until it has left. */
static void note_deposal(struct raft_succession *succession, const struct step *step)
{
    const struct raft_shm_event *event = step->event;
    struct raft_deposal *deposal = &succession->deposal;
    bool sees_term = is_trace(event, RAFT_TRACE_TERM_SEEN);
    raft_term term = sees_term ? event->trace.term : step->leader->state.term;

    /* The node that tells the leader of a term need not be the one that has begun it. */
    if (succession->challenger.id != 0 && succession->challenger.term == term) {
        deposal->by = succession->challenger;
    } else if (sees_term) {
        deposal->by = (struct raft_leadership){(raft_id)event->trace.peer, term};
    } else if (is_trace(event, RAFT_TRACE_STEPPED_DOWN) && !step->reading->is_inferred) {
        deposal->step_down = step->leader->state.step_down;
    }
}

/* Counts the votes of a term as they were before this event. */
static struct raft_reading_tally tally_votes(const struct step *step, raft_term term)
{
    const struct raft_reading *reading = step->reading;
    struct raft_reading_tally tally = {.candidates = 0};
    struct raft_reach reach;
    if (!raft_reading_reach(reading, step->leader, &reach)) {
        return tally;
    }

    uint32_t voters = 0;
    for (uint32_t i = 0; i < reach.members.count; i++) {
        const struct raft_member *member = &reach.members.members[i];
        if ((member->flags & RAFT_MEMBER_VOTER) != 0) {
            voters++;
        }

        uint32_t votes = 0;
        for (uint32_t k = 0; k < reading->nodes_count; k++) {
            const struct raft_reading_state *voter = &reading->nodes[k].before;
            if (voter->vote_term == term && voter->vote == member->id) {
                votes++;
            }
        }

        if (votes > 0) {
            tally.candidates++;
        }
        tally.given += votes;
        tally.most = MAX(tally.most, votes);
    }

    tally.quorum = voters / 2 + 1;
    return tally;
}

/* Follows the terms that the node of this event begins or leaves. */
static void note_election(struct raft_succession *succession, const struct step *step)
{
    const struct raft_reading_node *node = raft_reading_find(step->reading, step->event->node);
    if (node == nullptr || succession->leader.term == 0) {
        return;
    }

    bool is_highest = node->state.term > MAX(succession->leader.term, succession->challenger.term);
    if (is_highest && node != step->leader && node->state.role == RAFT_READING_CANDIDATE) {
        succession->challenger = (struct raft_leadership){node->id, node->state.term};
    }

    /* The elections of a node that is cut off delay nothing while the leader works. */
    if (!succession->is_out) {
        succession->working_term = MAX(succession->working_term, node->state.term);
        succession->split_votes = 0;
        return;
    }

    /* An election is over when the first of its voters votes in a later term. */
    raft_term term = node->before.vote_term;
    if (node->state.vote_term <= term ||
        term <= MAX(succession->leader.term, succession->tallied_term)) {
        return;
    }

    const struct raft_reading_tally tally = tally_votes(step, term);
    if (tally.candidates > 1) {
        succession->tallied_term = term;
    }
    if (raft_reading_is_split(&tally)) {
        succession->split_votes++;
    }
}

static void watch_leader(struct raft_succession *succession, const struct step *step)
{
    count_no_majority(succession, step->now.cluster_us);

    const struct raft_succession before = *succession;
    if (step->event->node == succession->leader.id) {
        if (!succession->has_left) {
            note_deposal(succession, step);
        }
        note_leader_event(succession, step);
    } else if (is_trace(step->event, RAFT_TRACE_TRANSFER_ASKED)) {
        succession->transferee = step->event->node;
        succession->asked_us = step->now.cluster_us;
    }

    for (uint32_t i = 0; i < step->reading->nodes_count; i++) {
        update_voter(succession, step, &step->reading->nodes[i], &succession->voters[i]);
    }

    /* No voter has left as late as UINT64_MAX, so only those that support the leader now count. */
    bool works = has_worked_since(succession, step, UINT64_MAX);
    if (works && succession->is_out) {
        end_interruption(succession, &before, step);
    } else if (!works && !succession->is_out) {
        begin_interruption(succession, step);
    } else if (!works && succession->interruption.is_unproven && !may_work(succession, step)) {
        prove_interruption(succession, step);
    }
    succession->is_out = !works;
    if (!works) {
        blame_lack(&succession->interruption, &step->leader->lack);
    }

    /* Without a majority, most events are those of elections, and the search is cubic. */
    if (succession->majority != RAFT_MAJORITY_MISSING || !succession->is_out ||
        may_change_majority(step)) {
        update_majority(succession, step);
    }
    note_election(succession, step);
}

/* -- elections ----------------------------------------------------------------------------------*/

static void find_first_candidate(const struct raft_succession *succession,
                                 struct raft_failover *failover)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        raft_time at = succession->voters[i].campaigned_us;
        uint64_t us = measure_us(failover->begin.cluster_us, at);
        bool is_first = !failover->has_candidate || us < failover->candidate_us;
        if (at != 0 && at >= failover->begin.cluster_us && is_first) {
            failover->has_candidate = true;
            failover->candidate_us = us;
        }
    }
}

static void explain_election(const struct raft_succession *succession,
                             struct raft_failover *failover)
{
    /* A leader may be replaced before it learns of the higher term. */
    if (failover->cause == RAFT_FAILOVER_UNKNOWN && !succession->has_left &&
        succession->challenger.id == failover->new_leader.id) {
        failover->deposal.by = succession->challenger;
    }

    if (succession->leader.term == 0) {
        return;
    }

    /* Without a majority, elections fail as a matter of course. */
    uint64_t lost = raft_reading_count_lost_terms(
        MAX(succession->leader.term, succession->working_term), failover->new_leader.term, true);
    failover->split_votes = succession->split_votes;
    if (failover->no_majority_us == 0 && lost > failover->split_votes) {
        failover->failed_elections = lost - failover->split_votes;
    }
}

/* Is this the successor that the leader or raftctl has asked for? */
static bool is_wanted(const struct raft_succession *succession, raft_id winner)
{
    const struct raft_handover *handover = &succession->handover;
    if (succession->transferee == winner) {
        return true;
    }

    if (!handover->is_open && handover->sent_us == 0) {
        return false;
    }
    return handover->to != 0 ? handover->to == winner : winner != succession->leader.id;
}

/* A server does not report that it hands over when it stops, but only then can its successor follow
 * so soon. A lease that is not given up lasts for more than half its time, because holders renew it
 * earlier than that. */
static bool has_handed_over(const struct raft_succession *succession, const struct step *step,
                            uint64_t gap_us)
{
    const struct raft_reading_state *state = &step->leader->state;
    if (step->reading->lacks_votes) {
        return succession->is_stopping && gap_us < step->reading->election_timeout / 2;
    }
    return state->process == RAFT_SHM_PROCESS_STOPPING && gap_us < step->reading->election_timeout;
}

/* Describes the failover from the present leader to `winner`, whose election was at `end`. */
static struct raft_failover make_failover(const struct raft_succession *succession,
                                          const struct step *step, struct raft_leadership winner,
                                          struct raft_instant end)
{
    /* Both may seem to work, as after a probe that has missed a role. */
    struct raft_failover failover = {.timing = RAFT_FAILOVER_APPROXIMATE, .begin = end};
    if (succession->is_out) {
        failover = find_whole_interruption(succession, step);
    }

    if (!succession->is_out && is_handover_due(&succession->handover, step)) {
        failover.cause = RAFT_FAILOVER_TRANSFER;
    }

    enum raft_shm_process process = step->leader->state.process;
    uint64_t gap_us = measure_us(failover.begin.cluster_us, end.cluster_us);
    if (failover.cause == RAFT_FAILOVER_TRANSFER && !is_wanted(succession, winner.id)) {
        /* The transfer has failed. */
        failover.cause =
            process == RAFT_SHM_PROCESS_DOWN ? RAFT_FAILOVER_DOWN : RAFT_FAILOVER_UNKNOWN;
    } else if (failover.cause == RAFT_FAILOVER_DOWN && has_handed_over(succession, step, gap_us)) {
        failover.cause = RAFT_FAILOVER_TRANSFER;
    }

    /* A server stops taking writes when it asks its successor, long before the deciding vote. */
    raft_time asked_us = succession->asked_us;
    if (step->reading->is_inferred && failover.cause == RAFT_FAILOVER_TRANSFER &&
        is_recent(step, asked_us) && asked_us < failover.begin.cluster_us) {
        failover.begin = raft_succession_go_back(step->reading, step->now,
                                                 measure_us(asked_us, step->now.cluster_us));
        gap_us = measure_us(asked_us, end.cluster_us);
    }

    /* Without terms, a successor does not prove that the former leader has stopped. */
    if (failover.cause == RAFT_FAILOVER_UNKNOWN && step->reading->lacks_votes &&
        !succession->has_left) {
        failover.cause = RAFT_FAILOVER_REPLACED;
    }

    if (failover.is_unproven) {
        failover.proved = end;
    }
    failover.is_unproven = false;
    failover.was_frozen =
        succession->is_frozen ||
        (succession->thawed_us != 0 && succession->thawed_us >= failover.begin.cluster_us);
    failover.old_leader = succession->leader;
    failover.new_leader = winner;
    failover.restored = step->reading->restored;
    failover.end = end;

    if (failover.timing == RAFT_FAILOVER_UNTIMED) {
        failover.no_majority_us = 0;
    } else {
        failover.duration_us = gap_us;
        find_first_candidate(succession, &failover);
        explain_election(succession, &failover);
    }
    return failover;
}

/* Returns whether the change is a failover. */
static bool change_leader(struct raft_succession *succession, struct step *step,
                          const struct raft_reading_node *winner)
{
    const struct raft_leadership leader = {winner->id, winner->state.term};
    bool has_predecessor = step->leader != nullptr;
    bool is_its_role = step->event->type == RAFT_SHM_EVENT_ROLE && step->event->node == winner->id;
    uint32_t ago_us = is_its_role ? step->event->data.elected_ago_us : 0;
    struct raft_instant elected =
        keep_in_term(succession, raft_succession_go_back(step->reading, step->now, ago_us));

    /* If the newer of two leaders of an application leaves, the older one has led all the time. */
    bool has_led = step->reading->lacks_votes && raft_reading_runs(&winner->before) &&
                   winner->before.role == RAFT_READING_LEADER;
    if (has_led) {
        succession->last = (struct raft_failover){.timing = RAFT_FAILOVER_UNTIMED};
    } else if (has_predecessor) {
        succession->last = make_failover(succession, step, leader, elected);
    }

    *succession = (struct raft_succession){.leader = leader,
                                           .elected = elected,
                                           .counted_us = step->now.cluster_us,
                                           .last = succession->last,
                                           .is_new = true,
                                           .has_recovered = succession->has_recovered,
                                           .recovery = succession->recovery,
                                           .hit = succession->hit,
                                           .at_command = succession->at_command,
                                           .is_restoring = succession->is_restoring,
                                           .is_frozen = succession->is_frozen,
                                           .group_seq = succession->group_seq};

    /* The other candidates have lost this election, so their role does not show that they have left
     * the new leader. */
    for (uint32_t i = 0; i < step->reading->nodes_count; i++) {
        succession->voters[i].has_lost =
            step->reading->nodes[i].state.role != RAFT_READING_PRE_VOTE;
    }

    step->leader = winner;
    watch_leader(succession, step);
    return has_predecessor && !has_led && succession->last.cause != RAFT_FAILOVER_RESTORE;
}

static void note_freeze(struct raft_succession *succession, const struct step *step)
{
    const struct raft_shm_event *event = step->event;
    if (event->freeze.state == RAFT_SHM_FROZEN) {
        succession->is_frozen = true;
    } else if (event->freeze.state == RAFT_SHM_THAWED && !event->freeze.was_running) {
        succession->is_frozen = false;
        succession->thawed_us = step->now.cluster_us;
    }
}

/* Most events are substates that change nothing. */
static bool may_matter(const struct step *step)
{
    const struct raft_reading_node *node = raft_reading_find(step->reading, step->event->node);
    return step->event->type != RAFT_SHM_EVENT_SUBSTATE || node == nullptr ||
           raft_reading_has_changed(node);
}

static void note_restore(struct raft_succession *succession, const struct raft_shm_event *event)
{
    if (event->data.change == RAFT_SHM_CHANGE_RESTORING) {
        succession->is_restoring = true;
    }

    /* A restore that is interrupted has no event for its end. */
    bool starts = event->type == RAFT_SHM_EVENT_PROCESS &&
                  (event->process.state == RAFT_SHM_PROCESS_STARTING ||
                   event->process.state == RAFT_SHM_PROCESS_UP);
    if (starts) {
        succession->is_restoring = false;
    }
}

bool raft_succession_event(struct raft_succession *succession, const struct raft_reading *reading,
                           const struct raft_shm_event *event, uint64_t ns)
{
    struct step step = {reading, raft_reading_find(reading, succession->leader.id), event,
                        (struct raft_instant){raft_reading_waking_time(reading, event->time), ns}};
    succession->is_new = false;
    succession->has_recovered = false;

    /* The terms of a new Raft group cannot be compared with those of a leader that was hit. */
    bool is_new_group = event->data.change == RAFT_SHM_CHANGE_ANEW && !reading->is_connected;
    if (is_new_group || event->data.change == RAFT_SHM_CHANGE_RESTORED) {
        succession->hit = succession->at_command = (struct raft_leadership){.id = 0};
        succession->group_seq = event->seq;
    }

    note_restore(succession, event);
    if (event->type == RAFT_SHM_EVENT_FREEZE && event->freeze.slots == 0) {
        note_freeze(succession, &step);
    }

    if (step.leader != nullptr && may_matter(&step)) {
        raft_hit_note_event(succession, reading, event);
        watch_leader(succession, &step);
    }

    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        const struct raft_reading_node *node = &reading->nodes[i];
        bool is_shown = !raft_reading_leads(&node->before) ||
                        (node->id == event->node && raft_shm_is_own_act(event));
        if (is_shown && is_new_leader(succession, node)) {
            return change_leader(succession, &step, node);
        }
    }
    return false;
}

void raft_succession_gap(struct raft_succession *succession)
{
    *succession = (struct raft_succession){.leader = succession->leader,
                                           .elected = succession->elected,
                                           .is_out = true,
                                           .has_left = succession->has_left,
                                           .interruption.timing = RAFT_FAILOVER_UNTIMED,
                                           .last = succession->last,
                                           .hit = succession->hit,
                                           .group_seq = succession->group_seq};
}

bool raft_succession_resume(struct raft_succession *succession, const struct raft_reading *reading,
                            struct raft_instant now)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER,
                                         .time = now.cluster_us + reading->suspends.total_us};
    bool has_ended = raft_succession_event(succession, reading, &event, now.ns);

    if (succession->is_out) {
        succession->interruption = (struct raft_failover){.timing = RAFT_FAILOVER_UNTIMED};
    }
    succession->repairs_count = 0;
    return has_ended;
}
