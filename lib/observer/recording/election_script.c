/* SPDX-License-Identifier: MIT
 *
 * Turns the recorded steps of an election into a script (narrator/script.h), so the dashboard's
 * replay has the sentences of the pages.
 *
 * A message is drawn in the step that tells of it, even if it has left a little later: a node sends
 * its vote only when that vote is on its disk. A vote then waits in front of the candidate until
 * the step in which it has arrived.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/bits.h"
#include "base/text.h"
#include "recording/moment_list.h"

enum { STEPS_MAX = 64 }; /* A node that is cut off may campaign for hours. */

struct told_step {
    const struct raft_recording_change *sentence;
    uint64_t counted; /* WON: the nodes whose votes the winner has counted; see find_bit() */
};

struct told_flight {
    const struct raft_recording_change *send;
    const struct raft_recording_change *arrival; /* nullptr = none is recorded */
    bool is_lost;
};

struct election_telling {
    const struct raft_past_moment *moment;
    struct raft_script *script;
    struct raft_scene scene; /* after the changes so far */
    struct told_step steps[STEPS_MAX];
    bool has_win;
    bool is_over; /* the first step after the win has been seen */
    size_t flights_count;
    size_t flights_room;
    struct told_flight *flights;
};

static uint64_t find_bit(raft_id id)
{
    return UINT64_C(1) << id % 64;
}

/* -- steps ------------------------------------------------------------------------------------- */

/* Each candidate has its own tone, which its requests and its voters share. */
static uint8_t choose_tone(const struct raft_past_moment *moment, raft_id id)
{
    uint32_t place = 0;
    while (place < moment->subjects_count && moment->subjects[place] != id) {
        place++;
    }
    return (uint8_t)(RAFT_TONE_RIVAL + place % RAFT_TONE_RIVALS);
}

static struct raft_script_node describe_candidate(const struct election_telling *telling,
                                                  const struct raft_scene_node *node)
{
    bool leads = node->role == RAFT_SCENE_LEADER;
    uint8_t tone = leads ? RAFT_TONE_GOOD : choose_tone(telling->moment, node->id);
    struct raft_script_node shown =
        raft_script_status(tone | RAFT_TONE_STRONG, "%s",
                           node->is_pre ? "pre-vote" : raft_scene_role_name(node->role));

    /* A leader that was elected earlier has no count to show. */
    bool counts = leads ? node->term == telling->moment->term : !node->is_pre;
    if (counts && node->vote == node->id && node->votes && !telling->scene.hides_majorities) {
        raft_text_append(shown.status, sizeof shown.status, " %u/%u",
                         raft_count_bits(node->counted_votes), raft_scene_voters(&telling->scene));
    }
    return shown;
}

/* `term` is the one that is contested. A vote of an earlier term would look like one of this term.
 */
static struct raft_script_node describe_node(const struct election_telling *telling, raft_id id,
                                             raft_term term)
{
    const struct raft_past_moment *moment = telling->moment;
    const struct raft_scene_node *node = raft_scene_find(&telling->scene, id);
    const struct raft_scene_node *winner = raft_scene_find(&telling->scene, moment->leader);
    if (node == nullptr || node->role == RAFT_SCENE_DOWN) {
        return raft_script_status(RAFT_TONE_BAD, "down");
    }
    if (node->role == RAFT_SCENE_PAUSED) {
        return raft_script_status(RAFT_TONE_PAUSED, "paused");
    }
    if (winner != nullptr && node->side != winner->side) {
        return raft_script_status(RAFT_TONE_BAD, "cut off");
    }
    if (node->role != RAFT_SCENE_FOLLOWER) {
        return describe_candidate(telling, node);
    }

    struct raft_script_node shown =
        raft_script_status(RAFT_TONE_PLAIN, node->votes ? "follower" : "no vote");
    if (node->term == term && node->vote != 0 && node->vote != id) {
        raft_text_format(shown.status, sizeof shown.status, "voted n%u", node->vote);
        shown.status_tone = choose_tone(moment, node->vote);
    }
    return shown;
}

static void add_step(struct election_telling *telling, const struct raft_recording_change *change)
{
    const struct raft_recording_sentence *sentence = &change->sentence;
    struct raft_script *script = telling->script;
    struct told_step *told = &telling->steps[script->steps_count];
    struct raft_script_step *step = raft_script_add_step(script);
    raft_text_format(step->text, sizeof step->text, "%s", change->text);
    raft_text_format(step->why, sizeof step->why, "%s", change->why != nullptr ? change->why : "");
    if (sentence->fact == RAFT_FACT_ASK || sentence->fact == RAFT_FACT_WON) {
        step->term = MAX(step->term, sentence->term);
    }

    /* A node acts before its messages travel, but wins only when the votes have arrived. */
    for (uint32_t place = 0; place < script->nodes_count; place++) {
        step->after[place] = describe_node(telling, script->ids[place], step->term);
        bool acts = (sentence->nodes & find_bit(script->ids[place])) != 0;
        if (script->steps_count == 1 || (acts && sentence->fact != RAFT_FACT_WON)) {
            step->before[place] = step->after[place];
        }
    }

    told->sentence = change;
    const struct raft_scene_node *node = raft_scene_find(&telling->scene, change->node);
    for (uint32_t i = 0; i < telling->scene.count && sentence->fact == RAFT_FACT_WON; i++) {
        if ((node->counted_votes >> i & 1) != 0) {
            told->counted |= find_bit(telling->scene.nodes[i].id);
        }
    }
}

/* The replay begins with the fault that has caused the election, and ends with the winner's first
 * entry, or with a vote that is given even later. A load may go on during all of it. */
static void take_sentence(struct election_telling *telling,
                          const struct raft_recording_change *change)
{
    const struct raft_past_moment *moment = telling->moment;
    enum raft_fact_kind fact = change->sentence.fact;
    bool answers_winner = fact == RAFT_FACT_ANSWER && change->sentence.peer == moment->leader;
    if (change->sentence.begun < moment->cause_begin ||
        change->sentence.begun > moment->after.real || (telling->is_over && !answers_winner) ||
        telling->script->steps_count == STEPS_MAX) {
        return;
    }

    bool is_told = fact <= RAFT_FACT_LEAVE || fact == RAFT_FACT_ROLE || fact == RAFT_FACT_BROKEN;
    if (!is_told && telling->has_win) {
        telling->is_over = true;
        is_told = fact == RAFT_FACT_WRITE;
    }

    if (is_told) {
        add_step(telling, change);
    }
    telling->has_win |= fact == RAFT_FACT_WON && change->node == moment->leader;
}

/* -- arrows ------------------------------------------------------------------------------------ */

static void take_send(struct election_telling *telling, const struct raft_recording_change *send)
{
    if (send->time < telling->moment->cause_begin ||
        send->time > telling->moment->after.real + RAFT_FLOWS_OVERDUE_NS) {
        return;
    }

    telling->flights = raft_array_reserve(telling->flights, &telling->flights_room,
                                          telling->flights_count + 1, sizeof *telling->flights);
    telling->flights[telling->flights_count++] = (struct told_flight){
        .send = send, .is_lost = raft_scene_is_blocked(&telling->scene, send->node, send->send.to)};
}

/* The flights have consecutive numbers. */
static void take_fate(struct election_telling *telling, const struct raft_recording_change *change)
{
    uint64_t i =
        telling->flights_count > 0 ? change->flight - telling->flights->send->send.flight : 0;
    if (i >= telling->flights_count || telling->flights[i].send->send.flight != change->flight) {
        return;
    }

    telling->flights[i].is_lost = change->kind == RAFT_RECORDING_GONE;
    if (change->kind == RAFT_RECORDING_GOT) {
        telling->flights[i].arrival = change;
    }
}

static bool tells_of(const struct raft_recording_sentence *sentence,
                     const struct raft_recording_change *send)
{
    if ((sentence->nodes & find_bit(send->node)) == 0 || sentence->is_pre != send->send.is_pre ||
        sentence->begun > send->time + RAFT_ELECTION_SAME_STEP_NS) {
        return false;
    }

    if (send->send.type == RAFT_MESSAGE_VOTE_REPLY) {
        return sentence->fact == RAFT_FACT_ANSWER && sentence->peer == send->send.to;
    }
    if (send->send.type == RAFT_MESSAGE_APPEND) {
        return sentence->fact == RAFT_FACT_WRITE;
    }
    return send->send.type == RAFT_MESSAGE_VOTE && sentence->fact == RAFT_FACT_ASK;
}

/* Adds the arrow unless its step has one between these nodes already. */
static bool add_once(struct raft_script *script, const struct raft_script_arrow *arrow)
{
    for (size_t i = 0; i < script->arrows_count; i++) {
        const struct raft_script_arrow *other = &script->arrows[i];
        if (other->step == arrow->step && other->from == arrow->from && other->to == arrow->to) {
            return false;
        }
    }

    raft_script_add_arrow(script, arrow);
    return true;
}

/* Returns the step in which the receiver of this vote wins with it or without it; 0 = none. */
static uint32_t find_win(const struct election_telling *telling,
                         const struct raft_recording_change *vote)
{
    for (uint32_t i = 0; i < telling->script->steps_count; i++) {
        const struct raft_recording_change *told = telling->steps[i].sentence;
        if (told->sentence.fact == RAFT_FACT_WON && told->node == vote->send.to &&
            told->sentence.term == vote->send.term) {
            return i;
        }
    }
    return 0;
}

/* A vote that has not arrived within its own step waits for the step of the win. */
static void add_vote(const struct election_telling *telling, const struct told_flight *flight,
                     struct raft_script_arrow arrow)
{
    static const struct raft_script_look late = {"late yes", 'L', RAFT_TONE_FAINT, true};
    uint32_t win = find_win(telling, flight->send);
    if (win == 0 || flight->arrival == nullptr) {
        (void)add_once(telling->script, &arrow);
        return;
    }

    if (arrow.step < win && flight->arrival > telling->steps[arrow.step].sentence) {
        arrow.fate = RAFT_SCRIPT_NOT_SEEN;
    }

    bool is_counted = (telling->steps[win].counted & find_bit(flight->send->node)) != 0;
    if (arrow.step > win) {
        arrow.end_look = late;
    }

    if (add_once(telling->script, &arrow) && arrow.step < win) {
        arrow.step = win;
        arrow.has_left = true;
        arrow.fate = RAFT_SCRIPT_ARRIVES;
        arrow.end_look = is_counted ? arrow.look : late;
        raft_script_add_arrow(telling->script, &arrow);
    }
}

static void add_flight(const struct election_telling *telling, const struct told_flight *flight)
{
    const struct raft_recording_change *send = flight->send;
    struct raft_script *script = telling->script;
    struct raft_script_arrow arrow = {
        .step = script->steps_count,
        .from = raft_script_place(script, send->node),
        .to = raft_script_place(script, send->send.to),
        .fate = flight->is_lost ? RAFT_SCRIPT_LOST : RAFT_SCRIPT_NOT_SEEN,
        .look = raft_script_vote_look(send->send.type, send->send.is_pre, send->send.is_granted)};

    for (uint32_t i = 0; i < script->steps_count; i++) {
        if (tells_of(&telling->steps[i].sentence->sentence, send)) {
            arrow.step = i;
        }
    }
    if (arrow.step == script->steps_count || MAX(arrow.from, arrow.to) == script->nodes_count) {
        return;
    }

    if (flight->arrival != nullptr) {
        arrow.fate = RAFT_SCRIPT_ARRIVES;
    }
    if (send->send.type == RAFT_MESSAGE_VOTE) {
        arrow.look.tone = choose_tone(telling->moment, send->node) | RAFT_TONE_STRONG;
    }

    arrow.end_look = arrow.look;
    if (send->send.load == RAFT_RECORDING_GRANT) {
        add_vote(telling, flight, arrow);
    } else {
        (void)add_once(script, &arrow);
    }
}

/* -- the script -------------------------------------------------------------------------------- */

bool raft_moment_narrate_election(const struct raft_recording *recording,
                                  const struct raft_past_moment *moment, struct raft_script *script)
{
    struct election_telling *telling = raft_calloc(1, sizeof *telling);
    telling->moment = moment;
    telling->script = script;
    telling->scene = recording->base;
    raft_scene_repoint_runs(&telling->scene);

    for (const struct raft_recording_change *change = recording->changes;
         change < recording->changes + recording->count; change++) {
        raft_recording_apply(&telling->scene, change);
        if (change->kind == RAFT_RECORDING_SENTENCE) {
            take_sentence(telling, change);
        } else if (change->kind == RAFT_RECORDING_SEND) {
            take_send(telling, change);
        } else if (change->kind == RAFT_RECORDING_GOT || change->kind == RAFT_RECORDING_GONE) {
            take_fate(telling, change);
        }
    }

    for (size_t i = 0; i < telling->flights_count; i++) {
        add_flight(telling, &telling->flights[i]);
    }

    script->is_open = moment->leader == 0;
    script->is_incomplete =
        moment->lacks_records || (script->arrows_count == 0 && script->nodes_count > 1);

    bool is_over = telling->is_over;
    free(telling->flights);
    free(telling);
    return is_over;
}
