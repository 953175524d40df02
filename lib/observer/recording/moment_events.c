/* SPDX-License-Identifier: MIT
 *
 * Decides which events begin a moment, and which belong to the open one: faults, the acts of
 * elections, and changes of members.
 */
#include <signal.h>
#include <sys/param.h>

#include "base/units.h"
#include "recording/moment_list.h"
#include "shm/event_fields.h"
#include "shm/event_text.h"

enum { COMMAND_MS = 1000 }; /* in which one command has done the same to all its nodes */

/* -- faults ------------------------------------------------------------------------------------ */

/* Returns what a command has done if these two acts make one moment, or else RAFT_MOMENT_OTHER. */
static enum raft_moment_act combine_acts(enum raft_moment_act earlier, enum raft_moment_act later)
{
    bool has_stopped = earlier == RAFT_MOMENT_STOPPED || earlier == RAFT_MOMENT_RESTARTED;
    if (has_stopped && later == RAFT_MOMENT_STARTED) {
        return RAFT_MOMENT_RESTARTED;
    }
    if (has_stopped && later == RAFT_MOMENT_RESTORED) {
        return later;
    }

    bool is_starting = earlier == RAFT_MOMENT_RESTORED || earlier == RAFT_MOMENT_STARTED;
    bool goes_on = (has_stopped && later == RAFT_MOMENT_STOPPED) ||
                   (is_starting && later == RAFT_MOMENT_STARTED);
    return goes_on ? earlier : RAFT_MOMENT_OTHER;
}

static struct raft_past_moment *take_fault(const struct raft_moments_item *item,
                                           enum raft_moment_act act)
{
    struct raft_moments *moments = item->moments;
    struct raft_past_moment *last = raft_moments_cause(moments);
    bool is_same_command =
        last != nullptr && item->real < last->after.real + (uint64_t)COMMAND_MS * NS_PER_MS;

    if (is_same_command && combine_acts(last->act, act) != RAFT_MOMENT_OTHER) {
        last->act = combine_acts(last->act, act);
    } else if (is_same_command && last == moments->open && last->act == act) {
        last->others++;
    } else {
        last = raft_moments_begin(item, RAFT_MOMENT_FAULT);
        last->act = act;
    }

    moments->open = last;
    raft_moments_extend(item);
    return last;
}

static void take_told_fault(const struct raft_moments_item *item,
                            const struct raft_shm_event *event)
{
    /* The event that follows tells what has replaced the fault. */
    if (event->data.change == RAFT_SHM_CHANGE_REPLACED) {
        return;
    }

    bool has_ended = event->type == RAFT_SHM_EVENT_FAULT && !event->fault.is_made;
    struct raft_past_moment *moment =
        take_fault(item, has_ended ? RAFT_MOMENT_HEALED : RAFT_MOMENT_OTHER);
    if (moment->others > 0) {
        return;
    }

    raft_shm_event_text(event, moment->text, sizeof moment->text);
    if (event->type == RAFT_SHM_EVENT_EDIT) {
        raft_moment_add_subject(moment, event->node);
    }
}

static void take_restore(const struct raft_moments_item *item)
{
    struct raft_moments *moments = item->moments;
    (void)take_fault(item, RAFT_MOMENT_RESTORED);

    for (size_t i = 0; i < sizeof moments->nodes / sizeof moments->nodes[0]; i++) {
        moments->nodes[i].missed = (struct raft_last){};
    }
}

void raft_moments_take_start(const struct raft_moments_item *item, raft_id id)
{
    struct raft_moments_node *tracked = raft_moments_track(item->moments, id);
    const struct raft_scene_node *node = raft_scene_find(&item->recording->present, id);

    /* A sole voter campaigns before either report, so its start is a part of that election. */
    bool campaigns = raft_moments_is_open(item->moments, RAFT_MOMENT_ELECTION) && node != nullptr &&
                     node->role == RAFT_SCENE_CANDIDATE;
    bool joins = raft_moments_is_open(item->moments, RAFT_MOMENT_MEMBERS) &&
                 !item->moments->has_command && !(node != nullptr && node->votes);
    if (!tracked->has_start && !campaigns && !joins) {
        raft_moment_add_subject(take_fault(item, RAFT_MOMENT_STARTED), id);
    } else if (item->moments->open != nullptr) {
        raft_moments_extend(item);
    }
    tracked->has_start = true;
}

static void take_exit(const struct raft_moments_item *item, const struct raft_shm_event *event)
{
    struct raft_moments_node *tracked = raft_moments_track(item->moments, event->node);
    const struct raft_scene_node *node = raft_scene_find(&item->recording->present, event->node);
    if (node == nullptr || node->role == RAFT_SCENE_DOWN) {
        return;
    }

    tracked->has_start = false;
    tracked->exit =
        (struct raft_moment_exit){.real = event->real,
                                  .code = (int32_t)event->process.exit_code,
                                  .signal = (int32_t)event->process.exit_signal,
                                  .was_asked = event->data.down == RAFT_SHM_DOWN_ASKED ||
                                               event->data.down == RAFT_SHM_DOWN_BY_KILL};

    /* The end of a removed node is no fault. */
    if (!node->votes && !node->learns) {
        raft_moments_take_consequence(item);
        return;
    }

    enum raft_moment_act act = tracked->exit.was_asked ? RAFT_MOMENT_STOPPED : RAFT_MOMENT_ENDED;
    if (event->process.exit_signal == SIGKILL) {
        act = RAFT_MOMENT_KILLED;
    }
    raft_moment_add_subject(take_fault(item, act), event->node);
}

static void take_process(const struct raft_moments_item *item, const struct raft_shm_event *event)
{
    if (event->data.change == RAFT_SHM_CHANGE_WATCHER) {
        return;
    }

    if (raft_shm_has_ended(event)) {
        take_exit(item, event);
    } else if (event->process.state == RAFT_SHM_PROCESS_PAUSED) {
        raft_moment_add_subject(take_fault(item, RAFT_MOMENT_PAUSED), event->node);
    } else if (event->process.state != RAFT_SHM_PROCESS_UP) {
        /* A start or a stop gets its moment when it is done, and is no part of an earlier command.
         */
        if (item->moments->has_command && !raft_moments_is_unfinished(item->moments)) {
            item->moments->open = nullptr;
        }
    } else if (event->data.process_was == RAFT_SHM_PROCESS_PAUSED) {
        raft_moment_add_subject(take_fault(item, RAFT_MOMENT_RESUMED), event->node);
    } else {
        raft_moments_take_start(item, event->node);
    }
}

/* -- elections --------------------------------------------------------------------------------- */

/* One of our nodes leads without a campaign only if its cluster file says so. */
static bool starts_as_leader(const struct raft_recording *recording,
                             const struct raft_shm_event *event)
{
    return event->type == RAFT_SHM_EVENT_ROLE && event->role.to == RAFT_ROLE_LEADER &&
           event->role.from == RAFT_ROLE_FOLLOWER && !recording->infers_logs;
}

/* Another moment may divide a contest into several. */
static void take_campaign(const struct raft_moments_item *item, const struct raft_election_act *act,
                          raft_id id)
{
    struct raft_moments *moments = item->moments;
    const struct raft_contest *contest = &item->recording->elections.contest;
    if (raft_moments_is_open(moments, RAFT_MOMENT_ELECTION) && moments->open->leader == 0 &&
        moments->open->begin >= contest->begin) {
        raft_moments_extend(item);
    } else {
        (void)raft_moments_begin(item, RAFT_MOMENT_ELECTION);
    }

    raft_moment_add_subject(moments->open, id);
    moments->open->leader = contest->leader;
    moments->open->term = contest->leader != 0 ? act->term : MAX(moments->open->term, act->term);
}

static void take_act(const struct raft_moments_item *item, const struct raft_shm_event *event)
{
    const struct raft_election_act *act = &item->recording->elections.act;
    bool is_progress =
        (act->kind == RAFT_ACT_REQUEST || act->answer.is_granted) && !act->is_repeated;

    if (raft_elections_is_campaign(act) && !starts_as_leader(item->recording, event)) {
        take_campaign(item, act, event->node);
    } else if (is_progress && raft_moments_is_open(item->moments, RAFT_MOMENT_ELECTION)) {
        raft_moments_extend(item);
    }
}

/* A node follows another leader, or none. No write causes that. */
static void take_following(const struct raft_moments_item *item)
{
    if (raft_moments_is_open(item->moments, RAFT_MOMENT_WRITE)) {
        item->moments->open = nullptr;
    }
    raft_moments_take_consequence(item);
}

/* -- members ----------------------------------------------------------------------------------- */

static void take_adoption(const struct raft_moments_item *item, const struct raft_shm_event *event,
                          const struct raft_scene_node *leader)
{
    struct raft_moments *moments = item->moments;
    struct raft_past_moment *moment = moments->open;
    moments->has_config_traces = true;

    /* The entry may be recorded before the event that tells what it is. */
    bool is_own_entry =
        raft_moments_is_open(moments, RAFT_MOMENT_WRITE) && moment->index == event->trace.index;
    bool goes_on =
        raft_moments_is_changing_members(moments) && moment->change.count < RAFT_MEMBERSHIP_STAGES;
    if (!is_own_entry && !goes_on) {
        moment = raft_moments_begin(item, RAFT_MOMENT_MEMBERS);
    }

    /* A change that seemed to be finished is new again for its readers. */
    moment->number = ++moments->last_number;
    moment->kind = RAFT_MOMENT_MEMBERS;
    moment->leader = leader->id;
    moment->term = leader->term;
    moment->change.former = moment->before.members;
    moment->change.stages[moment->change.count++] = (struct raft_membership_stage){
        .index = event->trace.index, .config = raft_shm_members_of(event)};
    raft_moments_extend(item);
}

/* Only the supervisor tells of the members of a server. A later event about a node says more. */
static void take_member(const struct raft_moments_item *item, const struct raft_shm_event *event)
{
    struct raft_moments *moments = item->moments;
    if (!raft_moments_is_changing_members(moments) || moments->open->subjects[0] != event->node) {
        raft_moment_add_subject(raft_moments_begin(item, RAFT_MOMENT_MEMBERS), event->node);
    }

    raft_shm_event_text(event, moments->open->text, sizeof moments->open->text);
    raft_moments_extend(item);
}

static void take_trace(const struct raft_moments_item *item, const struct raft_shm_event *event)
{
    struct raft_past_moment *open = item->moments->open;
    const struct raft_scene_node *node = raft_scene_find(&item->recording->present, event->node);
    bool leads = node != nullptr && node->role == RAFT_SCENE_LEADER;

    switch (event->trace.code) {
    case RAFT_TRACE_CONFIG_ADOPTED:
        if (leads && event->trace.index > 0 && event->data.members.count > 0) {
            take_adoption(item, event, node);
        }
        break;
    case RAFT_TRACE_CONFIG_COMMITTED:
        if (raft_moments_is_open(item->moments, RAFT_MOMENT_MEMBERS) &&
            event->node == open->leader) {
            open->change.commit = event->trace.index;
            raft_moments_extend(item);
        }
        break;
    case RAFT_TRACE_TERM_SEEN:
        if (raft_moments_is_open(item->moments, RAFT_MOMENT_ELECTION)) {
            raft_moments_extend(item);
        }
        break;
    default:
        break;
    }
}

void raft_moments_event(struct raft_moments *moments, struct raft_recording *recording,
                        const struct raft_shm_event *event)
{
    const struct raft_moments_item item = {moments, recording, event->real, event->time};
    raft_moments_begin_item(&item);

    if (event->type == RAFT_SHM_EVENT_COMMAND) {
        moments->has_command = true;
    } else if (event->data.change == RAFT_SHM_CHANGE_RESTORED) {
        take_restore(&item);
    } else if (event->type == RAFT_SHM_EVENT_PROCESS) {
        take_process(&item, event);
    } else if (event->type == RAFT_SHM_EVENT_FAULT || event->type == RAFT_SHM_EVENT_EDIT) {
        take_told_fault(&item, event);
    } else if (starts_as_leader(recording, event)) {
        raft_moment_add_subject(take_fault(&item, RAFT_MOMENT_STARTED), event->node);
    } else if (event->type == RAFT_SHM_EVENT_LEADER ||
               (event->type == RAFT_SHM_EVENT_ROLE && event->role.to == RAFT_ROLE_FOLLOWER)) {
        take_following(&item);
    } else if (event->type == RAFT_SHM_EVENT_TRACE) {
        take_trace(&item, event);
    } else if (event->data.change == RAFT_SHM_CHANGE_MEMBER && !moments->has_config_traces) {
        take_member(&item, event);
    }

    raft_recording_event(recording, event, event->real);
    take_act(&item, event);
    moments->seq = MAX(moments->seq, event->seq);
}
