/* SPDX-License-Identifier: MIT
 *
 * The only way into the core: one event in, ordered effects out.
 *
 * The path of a client's write:
 *
 *     leader    step.c -> propose.c -> persist.c, replicate.c     append, write and send it
 *     follower  step.c -> receive.c -> append_entries.c           store and acknowledge it
 *     leader    step.c -> receive.c -> append_entries_reply.c     count the replies
 *                      -> commit.c                                commit it: the host applies it
 */
#include "raft/state.h"

static void apply_standing(struct raft *r);
static void dispatch(struct raft *r, const struct raft_event *event);
static void campaign(struct raft *r);
static void pass_time(struct raft *r);
static void complete_persist(struct raft *r, uint64_t seq);
static void note_disk_full(struct raft *r, enum raft_space space);
static void note_disk_space(struct raft *r);
static void report_deadline(struct raft *r);

void raft_step(struct raft *r, const struct raft_event *event, struct raft_effects *effects)
{
    uint64_t issued = r->persists.issued;

    /* START is the first event, and comes only once. */
    ASSERT(r->started == (event->type != RAFT_EVENT_START));

    if (event->now > r->now) {
        r->now = event->now;
    }
    r->entropy = event->entropy;
    r->standing = event->standing;
    r->effects_count = 0;

    apply_standing(r);
    dispatch(r, event);

    /* Any event may complete a repair, or allow the next step of a change or of a read. */
    raft_repair_proceed(r);
    if (r->persists.issued == issued) { /* At most one persist per step. */
        raft_change_proceed(r);
    }
    raft_read_proceed(r);

    raft_persist_removal(r);
    raft_persist_flush(r);
    raft_role_report_leader(r);
    report_deadline(r);

    effects->list = r->effects;
    effects->count = r->effects_count;
}

/* Applies the "standing", what the host allows in an election (event.h), before the event is
 * handled. UNANIMOUS means that the host does not trust a majority, because disks may be old copies
 * (node/founding/copies.c). Then a candidate needs the votes of all members, and a leader steps
 * down. */
static void apply_standing(struct raft *r)
{
    if (r->role == RAFT_ROLE_CANDIDATE && r->standing == RAFT_STANDING_ABSTAINS) {
        raft_role_step_down(r, r->term, RAFT_STEP_DOWN_ABSTAINS);
    } else if (r->role == RAFT_ROLE_CANDIDATE && r->standing == RAFT_STANDING_UNANIMOUS) {
        r->candidate.needs_all = true;
    } else if (r->role == RAFT_ROLE_LEADER && r->standing == RAFT_STANDING_UNANIMOUS) {
        raft_role_step_down(r, r->term, RAFT_STEP_DOWN_QUORUM);
    }
}

static void dispatch(struct raft *r, const struct raft_event *event)
{
    switch (event->type) {
    case RAFT_EVENT_START:
        raft_start(r, event);
        break;
    case RAFT_EVENT_RECEIVE:
        raft_receive(r, event->receive);
        break;
    case RAFT_EVENT_PERSISTED:
        complete_persist(r, event->persisted.seq);
        break;
    case RAFT_EVENT_TIME:
        pass_time(r);
        break;
    case RAFT_EVENT_PROPOSE:
        raft_propose(r, event);
        break;
    case RAFT_EVENT_CHANGE:
        raft_change(r, event);
        break;
    case RAFT_EVENT_READ:
        raft_read_start(r, event->read.id);
        break;
    case RAFT_EVENT_TRANSFER:
        raft_transfer_start(r, event->transfer.to);
        break;
    case RAFT_EVENT_TRANSFER_HELD:
        raft_transfer_hold(r, event->held.until);
        break;
    case RAFT_EVENT_CAMPAIGN:
        campaign(r);
        break;
    case RAFT_EVENT_SENT:
        raft_replicate_sent(r, event);
        break;
    case RAFT_EVENT_UNREACHABLE:
        raft_replicate_unreachable(r, event->unreachable.peer);
        raft_hint_take(r, event->unreachable.peer);
        break;
    case RAFT_EVENT_SPACE_GONE:
        note_disk_full(r, RAFT_SPACE_GONE);
        break;
    case RAFT_EVENT_SPACE_LOW:
        note_disk_full(r, RAFT_SPACE_LOW);
        break;
    case RAFT_EVENT_SPACE_BACK:
        note_disk_space(r);
        break;
    case RAFT_EVENT_SNAPSHOT_TAKEN:
        raft_snapshot_taken(r, event);
        break;
    case RAFT_EVENT_SNAPSHOT_RECEIVED:
        raft_snapshot_received(r, event);
        break;
    case RAFT_EVENT_DIFFERS:
        raft_transfer_note_differs(r, event);
        break;
    case RAFT_EVENT_EDIT:
        raft_edit(r, event->edit);
        break;
    case RAFT_EVENT_TIMERS:
        raft_timers_pause(r, event->timers.paused);
        break;
    case RAFT_EVENT_TIMING:
        raft_timers_retime(r, event->timing.election_timeout, event->timing.heartbeat_interval);
        break;
    case RAFT_EVENT_REPLACED:
        raft_change_replaced(r, event->replaced.peer);
        break;
    }
}

static void campaign(struct raft *r)
{
    if (r->role != RAFT_ROLE_LEADER) {
        raft_election_timeout(r);
    }
}

static void pass_time(struct raft *r)
{
    switch (r->role) {
    case RAFT_ROLE_FOLLOWER:
        if (raft_timer_is_due(r, RAFT_TIMER_READ)) {
            raft_read_expire(r);
        }
        if (raft_timer_is_due(r, RAFT_TIMER_ELECTION)) {
            raft_election_timeout(r);
        }
        break;
    case RAFT_ROLE_CANDIDATE:
        if (raft_timer_is_due(r, RAFT_TIMER_ELECTION)) {
            raft_election_timeout(r);
        } else if (raft_timer_is_due(r, RAFT_TIMER_VOTE)) {
            raft_election_resend(r);
        }
        break;
    case RAFT_ROLE_LEADER:
        if (raft_timer_is_due(r, RAFT_TIMER_TRANSFER)) {
            raft_transfer_expire(r);
        }

        if (!raft_timer_is_due(r, RAFT_TIMER_HEARTBEAT)) {
            break;
        }

        /* Raft thesis 6.2: a leader that hears no majority for an election timeout steps down. */
        if (r->options.check_quorum && !raft_quorum_is_heard(r)) {
            raft_role_step_down(r, r->term, RAFT_STEP_DOWN_QUORUM);
            break;
        }

        raft_replicate_tick(r);
        raft_transfer_for_disk(r);
        raft_transfer_for_state(r);
        raft_transfer_proceed(r);
        raft_replicate_pass_full_peer(r);
        break;
    }
}

static void complete_persist(struct raft *r, uint64_t seq)
{
    raft_persist_completed(r, seq);
    raft_election_persisted(r);

    /* The leader's own disk may be the one that completes a majority. */
    if (r->role == RAFT_ROLE_LEADER) {
        raft_commit_count(r);
    }
}

/* A candidate whose disk has no space left, not even the reserve, steps down: neither its vote nor
 * its first entry could be written. */
static void note_disk_full(struct raft *r, enum raft_space space)
{
    if (r->space == space) {
        return;
    }

    if (r->space == RAFT_SPACE_ENOUGH) {
        raft_effect_trace(r, RAFT_TRACE_SPACE_GONE, 0, 0, 0);
    }

    r->space = space;
    if (r->role == RAFT_ROLE_CANDIDATE && space == RAFT_SPACE_GONE) {
        raft_role_step_down(r, r->term, RAFT_STEP_DOWN_DISK);
    }

    raft_role_report_substate(r);
    raft_transfer_for_disk(r);
}

static void note_disk_space(struct raft *r)
{
    if (r->space == RAFT_SPACE_ENOUGH) {
        return;
    }

    raft_effect_trace(r, RAFT_TRACE_SPACE_BACK, 0, 0, 0);
    r->space = RAFT_SPACE_ENOUGH;

    /* The reason for this transfer is gone. */
    if (r->role == RAFT_ROLE_LEADER && r->as_leader.for_disk) {
        raft_transfer_abort(r);
    }

    raft_role_report_substate(r);
}

/* Tells the host when the next timer is due, if that has changed. */
static void report_deadline(struct raft *r)
{
    raft_time at = raft_timers_next(r);
    if (at != r->reported_deadline) {
        r->reported_deadline = at;
        raft_effect_add(r, RAFT_EFFECT_DEADLINE)->deadline.at = at;
    }
}
