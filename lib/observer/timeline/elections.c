/* SPDX-License-Identifier: MIT
 *
 * Derives the candidacies and contests (elections.h) from the events of a run. Each take_*()
 * function handles one kind of event. raftctl's own nodes and users' programs report their acts as
 * "traces". Of a server that is only probed, just the role and the term are seen.
 *
 * 1. The reading notes a timeout, a command or a transfer as the node's "trigger".
 * 2. Its request for votes or pre-votes begins a candidacy with that trigger.
 * 3. Each answer is reported twice: by the voter (GRANTED or REFUSED), and on arrival by the
 *    candidate (COUNTED or REFUSED). store_answer() merges the two reports.
 * 4. A win, another role or the end of the process ends the candidacy. After a win, `ending` and
 *    `until` of the same record describe the end of its time as a leader.
 */
#include "timeline/elections.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "raft/config.h"
#include "shm/event_fields.h"
#include "shm/event_text.h"

void raft_elections_free(struct raft_elections *elections)
{
    free(elections->all);
    free(elections->nodes);
    *elections = (struct raft_elections){.count = 0};
}

/* -- candidacies --------------------------------------------------------------------------------*/

/* Returns the newest candidacy of a node; nullptr = none. */
static struct raft_candidacy *find_last(const struct raft_elections *elections, raft_id id)
{
    for (size_t i = elections->count; i > 0; i--) {
        if (elections->list[i - 1].id == id) {
            return &elections->list[i - 1];
        }
    }
    return nullptr;
}

/* Has it not ended, or is it only paused? */
static bool is_open(const struct raft_ending *ending)
{
    return ending->kind == RAFT_ENDING_NONE || ending->kind == RAFT_ENDING_PAUSED;
}

bool raft_elections_leads(const struct raft_elections *elections, raft_id id)
{
    const struct raft_candidacy *own = find_last(elections, id);
    return (own != nullptr && own->is_elected && is_open(&own->ending)) ||
           (elections->leader.id == id && is_open(&elections->leader.ending));
}

static void fill_attendance(const struct raft_reading *reading, raft_id id,
                            struct raft_attendance *attendance)
{
    *attendance = (struct raft_attendance){.absent_count = 0};
    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        const struct raft_reading_node *node = &reading->nodes[i];
        if (!raft_reading_runs(&node->state)) {
            attendance->absent[attendance->absent_count++] = (struct raft_absent){
                .id = node->id, .is_paused = node->state.process == RAFT_SHM_PROCESS_PAUSED};
        }
    }

    const struct raft_reading_node *own = raft_reading_find(reading, id);
    if (own != nullptr && own->members.count > 0 && !own->has_other_voters) {
        attendance->members = own->members;
    } else {
        attendance->members = reading->members;
    }
}

/* Ends or pauses a candidacy, or its time as a leader. With RAFT_ENDING_NONE, a paused one goes on.
 */
static void end_candidacy(const struct raft_elections *elections, struct raft_candidacy *candidacy,
                          uint64_t time, const struct raft_ending *ending)
{
    if (candidacy == nullptr || !is_open(&candidacy->ending)) {
        return;
    }

    uint64_t *end_time = candidacy->is_elected ? &candidacy->until : &candidacy->end;
    *end_time = ending->kind != RAFT_ENDING_NONE ? time : 0;
    candidacy->ending = *ending;
    if (!candidacy->is_elected) {
        candidacy->end_seq = elections->seq;
    }
}

static void end_or_pause(struct raft_elections *elections, raft_id id, uint64_t time,
                         const struct raft_ending *ending)
{
    end_candidacy(elections, find_last(elections, id), time, ending);
    if (elections->leader.id == id && is_open(&elections->leader.ending)) {
        /* Once the leader is gone, the next timeout is the first without a leader. */
        elections->has_timeout &= ending->kind == RAFT_ENDING_NONE;
        elections->leader.ending = *ending;
    }
}

/* Returns the last term that the node has shown; 0 = none. */
static raft_term find_term(const struct raft_reading *reading, raft_id id)
{
    const struct raft_reading_node *node = raft_reading_find(reading, id);
    return node != nullptr ? MAX(node->state.term, node->state.traced_term) : 0;
}

static void take_process(struct raft_elections *elections, const struct raft_reading_node *node,
                         const struct raft_shm_event *event, uint64_t time)
{
    struct raft_ending ending = {.kind = RAFT_ENDING_NONE};
    if (node->state.process == RAFT_SHM_PROCESS_PAUSED) {
        ending.kind = RAFT_ENDING_PAUSED;
    } else if (node->state.process == RAFT_SHM_PROCESS_DOWN) {
        ending.kind = RAFT_ENDING_PROCESS;
    }

    /* A simulated node has neither a pid nor a signal. */
    if (ending.kind != RAFT_ENDING_NONE &&
        (event->process.pid != 0 || event->process.exit_signal != 0)) {
        raft_shm_event_text(event, ending.text, sizeof ending.text);
    }
    end_or_pause(elections, node->id, time, &ending);
}

/* A leader whose role is known again, in the same term, has led all the time. */
static void resume_leader(struct raft_elections *elections, raft_id id, raft_term term)
{
    struct raft_candidacy *last = find_last(elections, id);
    struct raft_elected *leader = &elections->leader;
    if (last != nullptr && last->is_elected && last->term == term &&
        last->ending.kind == RAFT_ENDING_UNKNOWN) {
        last->ending.kind = RAFT_ENDING_NONE;
        last->until = 0;
    }
    if (leader->id == id && leader->term == term && leader->ending.kind == RAFT_ENDING_UNKNOWN) {
        leader->ending.kind = RAFT_ENDING_NONE;
    }
}

/* Probes show no traces, and may miss a role. So a candidacy or the time of a leader also ends when
 * the node shows a state that does not fit it. */
static void take_role(struct raft_elections *elections, const struct raft_reading_node *node,
                      uint64_t time)
{
    const struct raft_reading_state *state = &node->state;
    const struct raft_candidacy *last = find_last(elections, node->id);
    bool has_led = last != nullptr ? last->is_elected : elections->leader.id == node->id;

    /* The state does not fit if the role is unknown or follower, if a former leader asks for votes,
     * or if the term has risen. */
    struct raft_ending ending = {.kind = RAFT_ENDING_NONE};
    if (state->role == RAFT_READING_UNKNOWN) {
        ending.kind = RAFT_ENDING_UNKNOWN;
    } else if (state->role == RAFT_READING_FOLLOWER) {
        ending.kind = RAFT_ENDING_ROLE;
    } else if (raft_reading_is_candidate(state) && has_led) {
        ending.kind = RAFT_ENDING_UNSEEN;
    } else if (last != nullptr && state->term > last->term) {
        ending.kind = has_led ? RAFT_ENDING_UNELECTED : RAFT_ENDING_AGAIN;
    }

    if (ending.kind != RAFT_ENDING_NONE) {
        end_or_pause(elections, node->id, time, &ending);
    }

    if (state->role == RAFT_READING_LEADER) {
        resume_leader(elections, node->id, state->term);
        elections->leader = (struct raft_elected){.id = node->id, .term = state->term};
    }
}

static struct raft_candidacy *append_candidacy(struct raft_elections *elections)
{
    /* The list is bounded, so a long run forgets its older half. */
    if (elections->all_count == RAFT_ELECTIONS_MAX) {
        elections->all_count /= 2;
        elections->count = MIN(elections->count, elections->all_count);
        elections->has_forgotten = true;
        memmove(elections->all, elections->all + elections->all_count,
                elections->all_count * sizeof *elections->all);
    }

    elections->all = raft_array_reserve(elections->all, &elections->room, elections->all_count + 1,
                                        sizeof *elections->all);
    elections->list = &elections->all[elections->all_count++ - elections->count];
    return &elections->list[elections->count++];
}

/* The result is valid until a call with another id. */
static struct raft_elections_node *find_or_add_node(struct raft_elections *elections, raft_id id)
{
    for (size_t i = 0; i < elections->nodes_count; i++) {
        if (elections->nodes[i].id == id) {
            return &elections->nodes[i];
        }
    }
    elections->nodes = raft_array_reserve(elections->nodes, &elections->nodes_room,
                                          elections->nodes_count + 1, sizeof *elections->nodes);
    elections->nodes[elections->nodes_count] = (struct raft_elections_node){.id = id};
    return &elections->nodes[elections->nodes_count++];
}

/* The timer that would have fired next matters only for the first timeout without a leader. */
static struct raft_trigger find_trigger(struct raft_elections *elections, raft_id id)
{
    struct raft_trigger trigger = elections->act.trigger;
    if (trigger.kind != RAFT_TRIGGER_TIMEOUT || !find_or_add_node(elections, id)->was_first) {
        trigger.next = 0;
    }
    return trigger;
}

/* Returns the candidacy for a request for votes or pre-votes. It continues the node's last one if
 * that has the same term and was not won. Otherwise it ends the last one and adds a new one. */
static struct raft_candidacy *begin_candidacy(struct raft_elections *elections,
                                              const struct raft_shm_event *event, uint64_t time)
{
    const struct raft_trigger trigger = find_trigger(elections, event->node);
    struct raft_candidacy *candidacy = find_last(elections, event->node);
    bool is_same =
        candidacy != nullptr && candidacy->term == event->trace.term && !candidacy->is_elected;
    bool has_failed_pre_vote =
        is_same && !candidacy->has_requested_votes && !is_open(&candidacy->ending);

    /* A new attempt after a failed pre-vote replaces the old one: removes that from the list. */
    bool has_new_trigger = trigger.kind != RAFT_TRIGGER_UNSEEN;
    if (has_failed_pre_vote && has_new_trigger) {
        size_t later = (size_t)(&elections->list[--elections->count] - candidacy);
        memmove(candidacy, candidacy + 1, later * sizeof *candidacy);
        elections->all_count--;
        candidacy = nullptr;
        is_same = false;
    }

    if (!is_same) {
        /* A candidate begins AGAIN. A leader that asks for votes has stepped down UNSEEN. */
        const struct raft_ending ending = {.kind = candidacy == nullptr || candidacy->is_elected
                                                       ? RAFT_ENDING_UNSEEN
                                                       : RAFT_ENDING_AGAIN};
        end_or_pause(elections, event->node, time, &ending);
        candidacy = append_candidacy(elections);
        *candidacy = (struct raft_candidacy){.id = event->node,
                                             .term = event->trace.term,
                                             .restored = elections->restored,
                                             .begin = time,
                                             .former = elections->leader,
                                             .trigger = trigger};
    } else if (has_new_trigger && !candidacy->has_requested_votes) {
        /* Each round of pre-votes has its own reason, and may follow the end of the leader. */
        candidacy->trigger = trigger;
        candidacy->former = elections->leader;
    }

    candidacy->asked = time;
    candidacy->end = 0;
    candidacy->ending = (struct raft_ending){.kind = RAFT_ENDING_NONE};
    candidacy->is_after_change = elections->has_changed;
    return candidacy;
}

/* -- answers ------------------------------------------------------------------------------------*/

const struct raft_answered *raft_elections_answer(const struct raft_candidacy *candidacy,
                                                  raft_id voter, bool is_pre)
{
    uint32_t i = 0;
    while (i < candidacy->answers_count &&
           (candidacy->answers[i].voter != voter || candidacy->answers[i].is_pre != is_pre)) {
        i++;
    }
    return i < candidacy->answers_count ? &candidacy->answers[i] : nullptr;
}

/* Step 3. A later report replaces an earlier one, except where it would lose what is known. */
static void store_answer(struct raft_candidacy *candidacy, const struct raft_answered *answer)
{
    struct raft_answered *stored =
        (struct raft_answered *)raft_elections_answer(candidacy, answer->voter, answer->is_pre);

    if (stored == nullptr && candidacy->answers_count < RAFT_ELECTIONS_ANSWERS) {
        stored = &candidacy->answers[candidacy->answers_count++];
        *stored = (struct raft_answered){.answer = RAFT_ANSWER_NONE};
    }

    if (stored == nullptr || stored->answer == RAFT_ANSWER_COUNTED ||
        (stored->answer == RAFT_ANSWER_GRANTED && answer->answer == RAFT_ANSWER_REFUSED)) {
        return; /* A refusal of a repeated request does not undo a vote. */
    }

    if (answer->answer == RAFT_ANSWER_REFUSED && stored->answer == RAFT_ANSWER_REFUSED &&
        !answer->has_reason) {
        stored->has_arrived = true; /* Keeps the reason that the voter has reported. */
        return;
    }

    /* An answer to a repeated request does not change an election that is over. */
    bool is_decided =
        !answer->has_arrived && (candidacy->is_elected || !is_open(&candidacy->ending));
    if (is_decided && stored->answer != RAFT_ANSWER_NONE) {
        return;
    }

    *stored = *answer;
    stored->is_late = is_decided;
}

static struct raft_answered keep_answer(const struct raft_reading_answer *answer)
{
    enum raft_answer granted = answer->has_arrived ? RAFT_ANSWER_COUNTED : RAFT_ANSWER_GRANTED;
    return (struct raft_answered){.voter = answer->voter,
                                  .is_pre = answer->is_pre,
                                  .has_arrived = answer->has_arrived,
                                  .has_reason = answer->has_reason,
                                  .answer = answer->is_granted ? granted : RAFT_ANSWER_REFUSED,
                                  .reason = answer->reason,
                                  .leads = answer->leads,
                                  .heard = answer->heard,
                                  .voter_log = answer->voter_log};
}

/* Handles a candidate's report that an answer has reached it. */
static void take_arrived_answer(struct raft_candidacy *own, struct raft_reading_answer read,
                                const struct raft_shm_event *event)
{
    const struct raft_answered answer = keep_answer(&read);

    /* A refusal with a lower term answers an older request, and is ignored. But a program may
     * refuse without raising its term: it counts if the voter has reported it too. */
    const struct raft_answered *reported = raft_elections_answer(own, read.voter, read.is_pre);
    if (read.is_granted || read.is_pre || event->trace.term >= own->term ||
        (reported != nullptr && reported->answer == RAFT_ANSWER_REFUSED)) {
        store_answer(own, &answer);
    }

    if (read.is_granted && !read.is_pre) {
        own->counted = (uint32_t)event->trace.votes;
    }
}

/* Can a refusal with a reason be meant for this candidacy? It must be of the same round (votes or
 * pre-votes) and term. If it names no term, its reason must fit the voter's (0 = unknown). */
static bool can_answer(const struct raft_candidacy *candidacy,
                       const struct raft_reading_answer *refusal, raft_term voter_term)
{
    bool is_in_pre_vote = !candidacy->has_requested_votes;
    if (refusal->is_pre != is_in_pre_vote) {
        return false;
    }

    if (refusal->term != 0) {
        return refusal->term == candidacy->term;
    }

    if (refusal->reason == RAFT_VOTE_REASON_TERM) {
        return voter_term > candidacy->term || (refusal->is_pre && voter_term == candidacy->term);
    }

    /* A node that has voted already is in the term of the request. */
    return refusal->reason != RAFT_VOTE_REASON_VOTED || voter_term == 0 ||
           voter_term == candidacy->term;
}

/* Stores an answer in the candidacy of this term, which may be an old one. Votes, and the refusals
 * of a user's program, name the term of their request. */
static void store_answer_in_term(struct raft_elections *elections, raft_id id, uint32_t term,
                                 const struct raft_answered *answer)
{
    for (size_t i = elections->count; i > 0; i--) {
        struct raft_candidacy *candidacy = &elections->list[i - 1];
        if (candidacy->id == id && (uint32_t)candidacy->term == term) {
            store_answer(candidacy, answer);
            return;
        }
    }
}

/* Marks a node's vote in a lasting candidacy if its disk is full. The node may find that out only
 * when it writes this vote. */
static void note_full_disk(struct raft_elections *elections, const struct raft_reading *reading,
                           const struct raft_elections_node *node)
{
    for (size_t i = 0; i < elections->count && node->is_full; i++) {
        const struct raft_candidacy *candidacy = &elections->list[i];
        struct raft_answered *vote =
            candidacy->term == find_term(reading, node->id) && candidacy->end == 0
                ? (struct raft_answered *)raft_elections_answer(candidacy, node->id, false)
                : nullptr;
        if (vote != nullptr && vote->answer == RAFT_ANSWER_GRANTED) {
            vote->is_full = true;
        }
    }
}

/* Handles a voter's report that it has granted or refused its vote. */
static void take_given_answer(struct raft_elections *elections, const struct raft_reading *reading,
                              struct raft_reading_answer read)
{
    const struct raft_answered answer = keep_answer(&read);

    if (!read.has_reason) {
        store_answer_in_term(elections, read.candidate, (uint32_t)read.term, &answer);
    }

    if (read.is_granted) {
        note_full_disk(elections, reading, find_or_add_node(elections, read.voter));
    }

    struct raft_candidacy *candidacy = find_last(elections, read.candidate);
    if (read.has_reason && candidacy != nullptr &&
        can_answer(candidacy, &read, find_term(reading, read.voter))) {
        candidacy->log = read.candidate_log;
        store_answer(candidacy, &answer);
    }
}

/* -- events -------------------------------------------------------------------------------------*/

static void take_request(struct raft_elections *elections, const struct raft_reading *reading,
                         const struct raft_shm_event *event, uint64_t time)
{
    bool is_pre = event->trace.code == RAFT_TRACE_PRE_VOTE_STARTED;
    elections->act = (struct raft_election_act){
        .kind = RAFT_ACT_REQUEST,
        .term = event->trace.term,
        .is_pre = is_pre,
        .trigger = raft_reading_find(reading, event->node)->before.trigger};

    struct raft_candidacy *own = begin_candidacy(elections, event, time);
    const struct raft_answered self = {
        .voter = own->id, .is_pre = is_pre, .has_arrived = true, .answer = RAFT_ANSWER_COUNTED};

    if (is_pre) {
        elections->act.is_repeated = own->tries++ > 0;
        own->answers_count = 0; /* Each pre-vote round starts empty. */
    }

    /* A request for votes continues the attempt that its pre-votes began. */
    if (is_pre || own->tries == 0) {
        own->attempt_seq = elections->seq;
        own->attempt_real = event->real;
    }

    own->has_requested_votes |= !is_pre;
    store_answer(own, &self);
    fill_attendance(reading, own->id, &own->attendance);
}

/* Returns the newest candidacy of a node. Returns nullptr if the node has shown a later term: the
 * beginning of its present candidacy was then not seen. */
static struct raft_candidacy *find_present(struct raft_elections *elections,
                                           const struct raft_reading *reading, raft_id id)
{
    struct raft_candidacy *last = find_last(elections, id);
    return last != nullptr && last->term >= find_term(reading, id) ? last : nullptr;
}

/* `own` is the winner's candidacy; nullptr = its beginning was not seen. */
static void take_win(struct raft_elections *elections, const struct raft_reading *reading,
                     struct raft_candidacy *own, const struct raft_shm_event *event, uint64_t time)
{
    uint32_t votes = (uint32_t)event->trace.votes;
    uint32_t voters = (uint32_t)event->trace.voters;

    /* A win names a peer only if a program acts as leader without an election that was seen. */
    elections->act = (struct raft_election_act){.kind = RAFT_ACT_WIN,
                                                .is_unelected = event->trace.peer != 0,
                                                .votes = votes,
                                                .voters = voters};

    if (!elections->has_changed) {
        elections->voters = voters;
        elections->founders = raft_shm_members_of(event);
    }

    elections->has_unread |= votes == 0; /* 0: the program's votes could not be read */
    elections->has_timeout = false;

    /* Our own nodes list the members whose votes they have counted. */
    const struct raft_config members = raft_shm_members_of(event);
    if (own != nullptr && !reading->is_inferred && members.count > 0) {
        own->attendance.members = members;
        own->voters = raft_config_is_joint(&members) ? 0 : voters;
    }

    if (elections->act.is_unelected) {
        end_or_pause(elections, event->node, time,
                     &(struct raft_ending){.kind = RAFT_ENDING_UNELECTED});
    } else if (own != nullptr) {
        own->is_elected = true;
        own->end = time;
        own->end_seq = elections->seq;
        own->ending = (struct raft_ending){.kind = RAFT_ENDING_NONE};
    }
}

static void take_step_down(struct raft_elections *elections, const struct raft_reading *reading,
                           raft_id id, uint64_t time)
{
    uint32_t reason = raft_reading_find(reading, id)->state.step_down - 1;
    const struct raft_ending ending = {.kind = RAFT_ENDING_STEPPED_DOWN,
                                       .reason = (enum raft_step_down_reason)reason};
    end_or_pause(elections, id, time, &ending);
}

static void note_answer(struct raft_elections *elections, enum raft_act_kind kind,
                        struct raft_reading_answer answer)
{
    const struct raft_candidacy *asked = find_last(elections, answer.candidate);
    elections->act = (struct raft_election_act){.kind = kind,
                                                .is_repeated = answer.is_pre && asked != nullptr &&
                                                               asked->tries > 1,
                                                .answer = answer};
}

static void take_trace(struct raft_elections *elections, const struct raft_reading *reading,
                       const struct raft_shm_event *event, uint64_t time)
{
    struct raft_election_act *act = &elections->act;
    struct raft_elections_node *node = find_or_add_node(elections, event->node);
    /* A refusal may have raised the term already. find_present() would then miss the candidacy. */
    struct raft_candidacy *own = event->trace.code == RAFT_TRACE_VOTE_DENIED
                                     ? find_last(elections, event->node)
                                     : find_present(elections, reading, event->node);

    switch (event->trace.code) {
    case RAFT_TRACE_TIMEOUT:
    case RAFT_TRACE_EARLY_ELECTION:
        act->kind = RAFT_ACT_TIMEOUT;
        node->was_first = !elections->has_timeout;
        elections->has_timeout = true;
        break;
    case RAFT_TRACE_PRE_VOTE_STARTED:
    case RAFT_TRACE_ELECTION_STARTED:
        take_request(elections, reading, event, time);
        break;
    case RAFT_TRACE_VOTE_GRANTED:
    case RAFT_TRACE_VOTE_REFUSED:
        note_answer(elections, RAFT_ACT_ANSWER, raft_reading_answer_of(reading, event));
        take_given_answer(elections, reading, act->answer);
        break;
    case RAFT_TRACE_VOTE_RECEIVED:
    case RAFT_TRACE_VOTE_DENIED:
        note_answer(elections, RAFT_ACT_COUNT, raft_reading_answer_of(reading, event));
        if (own != nullptr && !own->is_elected) { /* A program may count on after its win. */
            take_arrived_answer(own, act->answer, event);
        }
        break;
    case RAFT_TRACE_CONFIG_ADOPTED:
    case RAFT_TRACE_CONFIG_DROPPED:
        elections->has_changed |= event->trace.index > 0;
        break;
    case RAFT_TRACE_SPACE_GONE:
    case RAFT_TRACE_SPACE_BACK:
        node->is_full = event->trace.code == RAFT_TRACE_SPACE_GONE;
        note_full_disk(elections, reading, node);
        break;
    case RAFT_TRACE_WON:
        take_win(elections, reading, own, event, time);
        break;
    case RAFT_TRACE_STEPPED_DOWN:
        take_step_down(elections, reading, event->node, time);
        break;
    default:
        break;
    }
}

/* -- contests -----------------------------------------------------------------------------------*/

/* A paused leader counts, and so does one whose end is the last event. */
static bool has_leader(const struct raft_reading *reading)
{
    bool is_found = false;
    for (const struct raft_reading_node *node = reading->nodes;
         node < reading->nodes + reading->nodes_count; node++) {
        is_found |= node->before.role == RAFT_READING_LEADER;
    }
    return is_found;
}

static void join_contest(struct raft_contest *contest, const struct raft_election_act *act,
                         const struct raft_shm_event *event)
{
    if (contest->begin == 0 || contest->won != 0) {
        *contest = (struct raft_contest){.begin = event->real};
    }

    contest->candidates |= UINT64_C(1) << event->node % 64;
    contest->term = MAX(contest->term, act->term);
    if (contest->first_term == 0) {
        contest->first_term = act->term;
    }

    if (act->kind == RAFT_ACT_LEADER) {
        contest->won = event->real;
        contest->leader = event->node;
    }
}

static void follow_contest(struct raft_elections *elections, const struct raft_reading *reading,
                           const struct raft_shm_event *event)
{
    struct raft_contest *contest = &elections->contest;
    if (raft_elections_is_campaign(&elections->act)) {
        join_contest(contest, &elections->act, event);
        return;
    }

    if (event->type == RAFT_SHM_EVENT_ROLE) {
        contest->candidates &= ~(UINT64_C(1) << event->node % 64);
    }

    /* A node that is cut off may campaign for ever. While the leader stays, that must not count as
     * the beginning of the contest that a later fault or transfer causes. */
    bool is_new_cause =
        event->type == RAFT_SHM_EVENT_FAULT || event->type == RAFT_SHM_EVENT_PROCESS ||
        (event->type == RAFT_SHM_EVENT_TRACE && event->trace.code == RAFT_TRACE_TRANSFER_STARTED);
    if (contest->won == 0 && (is_new_cause || contest->candidates == 0) && has_leader(reading)) {
        *contest = (struct raft_contest){};
    }
}

void raft_elections_select(const struct raft_elections *elections,
                           const struct raft_reading *reading, raft_term term,
                           struct raft_contest *found)
{
    const struct raft_contest *contest = &elections->contest;
    bool is_wanted = contest->won != 0 || (term == 0 ? !has_leader(reading) : found->won == 0);
    bool has_term = term == 0 || (contest->first_term <= term && term <= contest->term);
    if (contest->begin != 0 && is_wanted && has_term) {
        *found = *contest;
    }
}

/* -- the run ------------------------------------------------------------------------------------*/

static struct raft_election_act find_act_of_role(const struct raft_shm_event *event)
{
    if (event->type != RAFT_SHM_EVENT_ROLE || event->role.to == RAFT_ROLE_FOLLOWER) {
        return (struct raft_election_act){.kind = RAFT_ACT_NONE};
    }
    if (event->role.to == RAFT_ROLE_LEADER) {
        return (struct raft_election_act){.kind = RAFT_ACT_LEADER, .term = event->role.term};
    }
    return (struct raft_election_act){.kind = RAFT_ACT_CANDIDATE};
}

void raft_elections_event(struct raft_elections *elections, const struct raft_reading *reading,
                          const struct raft_shm_event *event, uint64_t time)
{
    struct raft_elections_node *node = find_or_add_node(elections, event->node);
    const struct raft_reading_node *read = raft_reading_find(reading, event->node);

    /* The restored data may be of any term. */
    if (event->data.change == RAFT_SHM_CHANGE_RESTORED) {
        elections->restored = event->seq;
        elections->count = 0;
        elections->leader = (struct raft_elected){};
        elections->contest = (struct raft_contest){};
        elections->has_timeout = false;
        elections->has_changed |= !reading->is_inferred; /* One of our nodes begins alone. */
    }

    /* After lost events, the next timeout may not be the first one. */
    elections->has_timeout |= event->seq > elections->seq + 1;

    elections->has_changed |= event->data.change == RAFT_SHM_CHANGE_MEMBER ||
                              event->data.change == RAFT_SHM_CHANGE_VOTERS;

    for (size_t i = 0; i < elections->nodes_count && event->seq > elections->seq + 1; i++) {
        elections->nodes[i].is_full = false; /* A lost event may have reported room. */
    }

    /* A new process must find out anew that its disk is full. */
    node->is_full &= event->type != RAFT_SHM_EVENT_PROCESS;

    elections->seq = event->seq;
    elections->act = find_act_of_role(event);

    if (read != nullptr && read->state.process != read->before.process) {
        take_process(elections, read, event, time);
    }

    if (event->type == RAFT_SHM_EVENT_TRACE) {
        take_trace(elections, reading, event, time);
    } else if (read != nullptr && raft_reading_runs(&read->state) &&
               (event->type == RAFT_SHM_EVENT_ROLE || read->state.role != read->before.role)) {
        take_role(elections, read, time);
    }
    follow_contest(elections, reading, event);
}

void raft_elections_gap(struct raft_elections *elections, uint64_t time)
{
    for (size_t i = 0; i < elections->count; i++) {
        end_candidacy(elections, &elections->list[i], time,
                      &(struct raft_ending){.kind = RAFT_ENDING_UNKNOWN});
    }

    elections->leader = (struct raft_elected){};
    elections->contest = (struct raft_contest){};
}
