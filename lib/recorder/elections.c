/* SPDX-License-Identifier: MIT */
/* shm/event.h explains the fields a to d of each event. */
#include "recorder/elections.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "raft/vote_refusal.h"
#include "shm/event_text.h"
#include "shm/timers.h"

/* A timeout so soon after the command `campaign` is its effect. */
#define COMMAND_NS UINT64_C(1000000000)

void raft_elections_free(struct raft_elections *elections)
{
    free(elections->list);
    free(elections->nodes);
    *elections = (struct raft_elections){.count = 0};
}

/* -- candidacies --------------------------------------------------------------------------------*/

/* Returns the newest candidacy of a node; NULL = none. */
static struct raft_candidacy *find_last(const struct raft_elections *elections, raft_id id)
{
    for (size_t i = elections->count; i > 0; i--) {
        if (elections->list[i - 1].id == id) {
            return &elections->list[i - 1];
        }
    }
    return NULL;
}

/* A pause may be followed by another ending. */
static bool is_open(const struct raft_ending *ending)
{
    return ending->kind == RAFT_ENDING_NONE || ending->kind == RAFT_ENDING_PAUSED;
}

/* Ends the last candidacy of a node, or its time as a leader. RAFT_ENDING_NONE ends a pause. */
static void end_last(struct raft_elections *elections, raft_id id, uint64_t time,
                     const struct raft_ending *ending)
{
    struct raft_candidacy *last = find_last(elections, id);
    if (last != NULL && is_open(&last->ending)) {
        *(last->is_elected ? &last->until : &last->end) =
            ending->kind != RAFT_ENDING_NONE ? time : 0;
        last->ending = *ending;
    }
    if (elections->leader.id == id && is_open(&elections->leader.ending)) {
        elections->has_timeout &= ending->kind == RAFT_ENDING_NONE;
        elections->leader.ending = *ending;
    }
}

static void take_process(struct raft_elections *elections, const struct raft_shm_event *event,
                         uint64_t time)
{
    struct raft_ending ending = {.kind = RAFT_ENDING_NONE};
    if (event->a == RAFT_SHM_PROCESS_PAUSED) {
        ending.kind = RAFT_ENDING_PAUSED;
    } else if (event->a == RAFT_SHM_PROCESS_DOWN || event->a == RAFT_SHM_PROCESS_BACKOFF) {
        ending.kind = RAFT_ENDING_PROCESS;
    } else if (event->a != RAFT_SHM_PROCESS_UP) {
        return;
    }
    if (event->b != 0 || event->d != 0) { /* A simulated node has no pid and no signal. */
        raft_shm_event_text(event, ending.text, sizeof ending.text);
    }
    end_last(elections, event->node, time, &ending);
}

static struct raft_candidacy *add_one(struct raft_elections *elections)
{
    if (elections->count == RAFT_ELECTIONS_MAX) {
        elections->count /= 2;
        memmove(elections->list, elections->list + elections->count,
                elections->count * sizeof *elections->list);
    }
    elections->list = raft_array_reserve(elections->list, &elections->room, elections->count + 1,
                                         sizeof *elections->list);
    return &elections->list[elections->count++];
}

/* The result is valid until a call with another id. */
static struct raft_elections_node *node_of(struct raft_elections *elections, raft_id id)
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

static struct raft_candidacy *begin_one(struct raft_elections *elections,
                                        const struct raft_shm_event *event, uint64_t time)
{
    struct raft_elections_node *node = node_of(elections, event->node);
    struct raft_candidacy *one = find_last(elections, event->node);
    if (one == NULL || one->term != event->c || one->is_elected) {
        const struct raft_ending ending = {
            .kind = one == NULL || one->is_elected ? RAFT_ENDING_UNSEEN : RAFT_ENDING_AGAIN};
        end_last(elections, event->node, time, &ending);
        one = add_one(elections);
        *one = (struct raft_candidacy){.id = event->node,
                                       .term = event->c,
                                       .begin = time,
                                       .former = elections->leader,
                                       .trigger = node->trigger};
    }
    node->trigger = (struct raft_trigger){.kind = RAFT_TRIGGER_UNSEEN};
    one->asked = time;
    one->end = 0;
    one->ending = (struct raft_ending){.kind = RAFT_ENDING_NONE};
    one->is_after_change = elections->has_changed;
    return one;
}

/* -- answers ------------------------------------------------------------------------------------*/

const struct raft_answered *raft_elections_answer(const struct raft_candidacy *one, raft_id voter,
                                                  bool is_pre)
{
    uint32_t i = 0;
    while (i < one->answers_count &&
           (one->answers[i].voter != voter || one->answers[i].is_pre != is_pre)) {
        i++;
    }
    return i < one->answers_count ? &one->answers[i] : NULL;
}

/* Notes an answer, which the voter and then the candidate report. A vote may be given again. */
static void note_answer(struct raft_candidacy *one, const struct raft_answered *answer)
{
    struct raft_answered *place =
        (struct raft_answered *)raft_elections_answer(one, answer->voter, answer->is_pre);
    if (place == NULL && one->answers_count < RAFT_ELECTIONS_ANSWERS) {
        place = &one->answers[one->answers_count++];
        *place = (struct raft_answered){.answer = RAFT_ANSWER_NONE};
    }
    if (place == NULL || place->answer == RAFT_ANSWER_COUNTED ||
        (place->answer == RAFT_ANSWER_GRANTED && answer->answer == RAFT_ANSWER_REFUSED)) {
        return; /* Refusing a copy of the request takes no vote back. */
    }
    if (answer->answer == RAFT_ANSWER_REFUSED && place->answer == RAFT_ANSWER_REFUSED &&
        !answer->has_reason) {
        place->has_arrived = true; /* The voter has told the reason. */
        return;
    }
    *place = *answer;
}

/* What a candidate reports: its own vote, and the answers that reach it. */
static void take_count(struct raft_candidacy *own, const struct raft_shm_event *event)
{
    bool is_pre = event->d != 0;
    bool is_granted = event->a == RAFT_TRACE_VOTE_RECEIVED;
    const struct raft_answered answer = {.voter = (raft_id)event->b,
                                         .is_pre = is_pre,
                                         .has_arrived = true,
                                         .answer = is_granted ? RAFT_ANSWER_COUNTED
                                                              : RAFT_ANSWER_REFUSED};
    /* A lower term refuses an older request, unless a program's voter has not raised its own. */
    const struct raft_answered *told = raft_elections_answer(own, answer.voter, is_pre);
    if (is_granted || is_pre || event->c >= own->term ||
        (told != NULL && told->answer == RAFT_ANSWER_REFUSED)) {
        note_answer(own, &answer);
    }
    own->counted = is_granted && !is_pre ? (uint32_t)event->c : own->counted;
}

/* A refusal does not name the term of its request. Can it be meant for this candidacy? */
static bool fits(const struct raft_candidacy *one, const struct raft_answered *refusal,
                 raft_term voter_term)
{
    if (refusal->is_pre == one->has_votes) {
        return false;
    }
    if (refusal->reason == RAFT_VOTE_REASON_TERM) {
        return voter_term > one->term || (refusal->is_pre && voter_term == one->term);
    }
    return refusal->reason != RAFT_VOTE_REASON_VOTED || voter_term == 0 || voter_term == one->term;
}

/* A vote, and the refusal of a program, name the term of their request. It may be an old one. */
static void note_in_term(struct raft_elections *elections, raft_id id, uint32_t term,
                         const struct raft_answered *answer)
{
    for (size_t i = elections->count; i > 0; i--) {
        struct raft_candidacy *one = &elections->list[i - 1];
        if (one->id == id && (uint32_t)one->term == term) {
            note_answer(one, answer);
            return;
        }
    }
}

/* What a voter reports. */
static void take_answer(struct raft_elections *elections, const struct raft_shm_event *event)
{
    struct raft_candidacy *candidate = find_last(elections, (raft_id)event->b);
    const struct raft_candidacy *own = find_last(elections, event->node);
    struct raft_elections_node *voter = node_of(elections, event->node);
    struct raft_answered answer = {.voter = event->node, .is_pre = event->d != 0};
    if (event->a == RAFT_TRACE_VOTE_GRANTED) {
        answer.answer = RAFT_ANSWER_GRANTED;
        voter->term = answer.is_pre ? voter->term : event->c;
        note_in_term(elections, (raft_id)event->b, (uint32_t)event->c, &answer);
        return;
    }
    answer.answer = RAFT_ANSWER_REFUSED;
    if (!raft_refusal_has_reason(event->c)) {
        note_in_term(elections, (raft_id)event->b, (uint32_t)(event->c >> 32), &answer);
        return;
    }
    answer.has_reason = true;
    answer.reason = (enum raft_vote_reason)raft_shm_vote_reason(event);
    /* The end of a pause may be reported after the first answers. */
    answer.leads = (own != NULL && own->is_elected && is_open(&own->ending)) ||
                   (elections->leader.id == event->node && is_open(&elections->leader.ending));
    answer.heard = raft_shm_leader_heard(event);
    if (candidate != NULL && fits(candidate, &answer, voter->term)) {
        note_answer(candidate, &answer);
    }
}

/* -- events -------------------------------------------------------------------------------------*/

static void begin_round(struct raft_elections *elections, const struct raft_shm_event *event,
                        uint64_t time)
{
    bool is_pre = event->a == RAFT_TRACE_PRE_VOTE_STARTED;
    struct raft_candidacy *own = begin_one(elections, event, time);
    const struct raft_answered self = {
        .voter = own->id, .is_pre = is_pre, .has_arrived = true, .answer = RAFT_ANSWER_COUNTED};
    own->tries += is_pre ? 1 : 0;
    own->answers_count = is_pre ? 0 : own->answers_count;
    own->has_votes |= !is_pre;
    note_answer(own, &self);
}

static void take_timeout(struct raft_elections *elections, const struct raft_shm_event *event,
                         uint64_t time)
{
    struct raft_elections_node *node = node_of(elections, event->node);
    bool is_command = node->commanded != 0 && time - node->commanded < COMMAND_NS;
    node->trigger =
        (struct raft_trigger){.kind = is_command ? RAFT_TRIGGER_COMMAND : RAFT_TRIGGER_TIMEOUT,
                              .silence_ms = event->c,
                              .next = elections->has_timeout || is_command ? 0 : (raft_id)event->b,
                              .next_ms = event->d};
    node->commanded = 0;
    elections->has_timeout = true;
}

/* Returns the newest candidacy of a node, unless the node has shown a later term. The beginning of
 * its present candidacy was then not seen. */
static struct raft_candidacy *find_present(struct raft_elections *elections, raft_id id)
{
    struct raft_candidacy *last = find_last(elections, id);
    return last != NULL && last->term >= node_of(elections, id)->term ? last : NULL;
}

static void take_trace(struct raft_elections *elections, const struct raft_shm_event *event,
                       uint64_t time)
{
    struct raft_candidacy *own = event->a == RAFT_TRACE_VOTE_DENIED /* It raises the term. */
                                     ? find_last(elections, event->node)
                                     : find_present(elections, event->node);
    struct raft_ending ending = {.kind = RAFT_ENDING_STEPPED_DOWN,
                                 .reason = (enum raft_step_down_reason)event->c};
    switch (event->a) {
    case RAFT_TRACE_TIMEOUT:
        take_timeout(elections, event, time);
        break;
    case RAFT_TRACE_TRANSFER_ASKED:
        node_of(elections, event->node)->trigger =
            (struct raft_trigger){.kind = RAFT_TRIGGER_TRANSFER, .leader = (raft_id)event->b};
        break;
    case RAFT_TRACE_PRE_VOTE_STARTED:
    case RAFT_TRACE_ELECTION_STARTED:
        begin_round(elections, event, time);
        break;
    case RAFT_TRACE_VOTE_GRANTED:
    case RAFT_TRACE_VOTE_REFUSED:
        take_answer(elections, event);
        break;
    case RAFT_TRACE_VOTE_RECEIVED:
    case RAFT_TRACE_VOTE_DENIED:
        if (own != NULL) {
            take_count(own, event);
        }
        break;
    case RAFT_TRACE_CONFIG_ADOPTED:
    case RAFT_TRACE_CONFIG_DROPPED:
        elections->has_changed |= event->c > 0; /* c: the index of their entry */
        break;
    case RAFT_TRACE_WON: /* b: a peer if its election was not seen, c: votes, d: voters */
        elections->voters = elections->has_changed ? elections->voters : (uint32_t)event->d;
        elections->has_unread |= event->c == 0;
        elections->has_timeout = false;
        if (own != NULL && event->b == 0) {
            own->is_elected = true;
            own->end = time;
            own->ending = (struct raft_ending){.kind = RAFT_ENDING_NONE};
        } else if (event->b != 0) {
            ending.kind = RAFT_ENDING_UNELECTED;
            end_last(elections, event->node, time, &ending);
        }
        break;
    case RAFT_TRACE_TERM_SEEN:
        node_of(elections, event->node)->term = event->c;
        break;
    case RAFT_TRACE_STEPPED_DOWN:
        end_last(elections, event->node, time, &ending);
        break;
    default:
        break;
    }
}

void raft_elections_event(struct raft_elections *elections, const struct raft_shm_event *event,
                          uint64_t time)
{
    const struct raft_ending role = {.kind = RAFT_ENDING_ROLE};
    struct raft_elections_node *node = node_of(elections, event->node);
    bool is_role = event->type == RAFT_SHM_EVENT_ROLE;
    elections->has_timeout |= event->seq > elections->seq + 1;
    elections->has_changed |= event->data.change == RAFT_SHM_CHANGE_MEMBER ||
                              event->data.change == RAFT_SHM_CHANGE_VOTERS;
    elections->seq = event->seq;
    if (event->data.change == RAFT_SHM_CHANGE_CAMPAIGN) {
        node->commanded = time;
    }
    if (is_role || event->type == RAFT_SHM_EVENT_LEADER || event->type == RAFT_SHM_EVENT_SUBSTATE) {
        node->term = event->c;
    }
    if (event->type == RAFT_SHM_EVENT_TRACE) {
        take_trace(elections, event, time);
    } else if (event->type == RAFT_SHM_EVENT_PROCESS) {
        take_process(elections, event, time);
    } else if (is_role && event->b == RAFT_ROLE_FOLLOWER) {
        end_last(elections, event->node, time, &role);
    } else if (is_role && event->b == RAFT_ROLE_LEADER) {
        elections->leader = (struct raft_elected){.id = event->node, .term = event->c};
    }
}

/* -- reading ------------------------------------------------------------------------------------*/

enum raft_answer raft_elections_vote(const struct raft_candidacy *one,
                                     const struct raft_view_node *voter)
{
    const struct raft_answered *answer = raft_elections_answer(one, voter->id, !one->has_votes);
    raft_id vote =
        one->has_votes && voter->has_record && voter->node.term == one->term ? voter->node.vote : 0;
    bool is_counted = answer != NULL && answer->answer == RAFT_ANSWER_COUNTED;
    return vote == 0 || is_counted ? (answer != NULL ? answer->answer : RAFT_ANSWER_NONE)
           : vote == one->id       ? RAFT_ANSWER_GRANTED
                                   : RAFT_ANSWER_REFUSED;
}

uint32_t raft_elections_votes(const struct raft_candidacy *one, bool is_pre)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < one->answers_count; i++) {
        count += one->answers[i].is_pre == is_pre && one->answers[i].answer == RAFT_ANSWER_COUNTED;
    }
    return !is_pre && one->counted != 0 ? one->counted : count;
}

/* Lists the candidacies of a term by their beginning. */
static uint32_t list_term(const struct raft_elections *elections, raft_term term,
                          const struct raft_candidacy *list[RAFT_NODES_MAX])
{
    uint32_t count = 0;
    for (size_t i = 0; i < elections->count && count < RAFT_NODES_MAX; i++) {
        if (elections->list[i].term == term) {
            list[count++] = &elections->list[i];
        }
    }
    return count;
}

bool raft_elections_has_rival(const struct raft_elections *elections,
                              const struct raft_candidacy *one)
{
    bool has_rival = false;
    for (size_t i = 0; i < elections->count && one->has_votes; i++) {
        const struct raft_candidacy *other = &elections->list[i];
        if (other->term > one->term && other->is_elected && other->end <= one->asked) {
            return false;
        }
        has_rival |= other->id != one->id && other->term == one->term && other->has_votes &&
                     (other->end == 0 || other->end >= one->asked) &&
                     (one->end == 0 || one->end >= other->asked);
    }
    return has_rival;
}

/* Counts the voters that refused a candidate although they were not seen to vote for another. */
static uint32_t count_withheld(const struct raft_round *round, const struct raft_candidacy *one)
{
    uint32_t count = 0;
    for (const struct raft_answered *no = one->answers; no < one->answers + one->answers_count;
         no++) {
        bool is_withheld = !no->is_pre && no->answer == RAFT_ANSWER_REFUSED;
        for (uint32_t i = 0; i < round->count; i++) {
            const struct raft_answered *vote =
                raft_elections_answer(round->list[i], no->voter, false);
            is_withheld &= vote == NULL || vote->answer == RAFT_ANSWER_REFUSED;
        }
        count += is_withheld ? 1 : 0;
    }
    return count;
}

void raft_elections_round(const struct raft_elections *elections, raft_term term, uint32_t voters,
                          struct raft_round *round)
{
    uint32_t candidates = 0;
    uint32_t rivals = 0;
    uint32_t votes = 0; /* for the rivals */
    uint32_t most = 0;  /* that one could have got without a rival's voters */
    bool is_elected = false;
    bool is_known = elections->voters != 0 || !elections->has_changed;
    *round = (struct raft_round){.term = term};
    round->count = list_term(elections, term, round->list);
    for (uint32_t i = 0; i < round->count; i++) {
        const struct raft_candidacy *one = round->list[i];
        uint32_t own = one->has_votes ? raft_elections_votes(one, false) : 0;
        is_elected |= one->is_elected;
        is_known &= !one->is_after_change;
        candidates += one->has_votes ? 1 : 0;
        if (raft_elections_has_rival(elections, one)) {
            rivals++;
            votes += own;
        }
        own += count_withheld(round, one);
        most = own > most ? own : most;
    }
    voters = is_known && elections->voters != 0 ? elections->voters : voters;
    bool is_split = rivals > 1 && votes > voters / 2 && most <= voters / 2;
    round->voters = is_known ? voters : 0;
    round->result = is_elected       ? RAFT_RESULT_ELECTED
                    : is_split       ? RAFT_RESULT_SPLIT
                    : candidates > 0 ? RAFT_RESULT_LOST
                                     : RAFT_RESULT_NOT_STARTED;
}

raft_term raft_elections_next_term(const struct raft_elections *elections, raft_term term,
                                   uint64_t begin, uint64_t end)
{
    raft_term next = UINT64_MAX;
    for (size_t i = 0; i < elections->count; i++) {
        const struct raft_candidacy *one = &elections->list[i];
        bool is_inside = one->begin >= begin && one->begin < end;
        next = is_inside && one->term > term && one->term < next ? one->term : next;
    }
    return next != UINT64_MAX ? next : 0;
}

uint32_t raft_elections_newest(const struct raft_elections *elections,
                               const struct raft_candidacy *list[RAFT_NODES_MAX])
{
    const struct raft_candidacy *newest = NULL;
    for (size_t i = 0; i < elections->count; i++) {
        const struct raft_candidacy *one = &elections->list[i];
        newest = newest == NULL || one->asked >= newest->asked ? one : newest;
    }
    uint32_t count = newest != NULL ? list_term(elections, newest->term, list) : 0;
    for (uint32_t i = 1; i < count; i++) {
        const struct raft_candidacy *one = list[i];
        uint32_t place = i;
        for (; place > 0 && list[place - 1]->asked <= one->asked; place--) {
            list[place] = list[place - 1];
        }
        list[place] = one;
    }
    return count;
}
