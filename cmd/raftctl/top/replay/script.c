/* SPDX-License-Identifier: MIT
 *
 * Selects the messages of a replay, gives each one its steps, and turns them into arrows.
 */
#include "top/replay/script.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/units.h"

enum { NONE = -1 };

void top_script_free(struct top_script *script)
{
    free(script->campaigns);
    free(script->messages);
    free(script->steps);
    memset(script, 0, sizeof *script);
}

/* -- nodes and campaigns ----------------------------------------------------------------------- */

static int find_place(const struct top_script *script, raft_id id)
{
    for (uint32_t place = 0; place < script->nodes_count; place++) {
        if (script->ids[place] == id) {
            return (int)place;
        }
    }
    return NONE;
}

/* Returns the newest candidacy of a node for a term; NULL = none was seen. */
static const struct raft_candidacy *find_candidacy(const struct raft_elections *elections,
                                                   raft_id id, raft_term term)
{
    for (size_t i = elections->count; i > 0; i--) {
        if (elections->list[i - 1].id == id && elections->list[i - 1].term == term) {
            return &elections->list[i - 1];
        }
    }
    return NULL;
}

static int find_campaign(const struct top_script *script, const struct raft_candidacy *candidacy)
{
    for (size_t i = script->campaigns_count; i > 0; i--) {
        const struct raft_candidacy *other = &script->campaigns[i - 1].candidacy;
        if (other->id == candidacy->id && other->term == candidacy->term) {
            return (int)i - 1;
        }
    }
    return NONE;
}

/* A node keeps its colour through all terms. Green and red are for the answers. */
static uint8_t choose_colour(const struct top_script *script, uint32_t place)
{
    static const uint8_t colours[] = {TOP_YELLOW, TOP_BLUE, TOP_MAGENTA, TOP_CYAN};
    uint32_t candidates = 0;
    for (size_t i = 0; i < script->campaigns_count; i++) {
        if (script->campaigns[i].place == place) {
            return script->campaigns[i].colour;
        }
        candidates |= 1U << script->campaigns[i].place;
    }
    return colours[(size_t)__builtin_popcount(candidates) % sizeof colours];
}

static int add_campaign(struct top_script *script, const struct top_script_record *record,
                        const struct raft_candidacy *candidacy)
{
    struct raft_round round;
    raft_elections_round(record->elections, candidacy->term, record->view->voters, &round);

    uint32_t place = (uint32_t)find_place(script, candidacy->id);
    uint8_t colour = choose_colour(script, place);
    script->campaigns = raft_array_reserve(script->campaigns, &script->campaigns_room,
                                           script->campaigns_count + 1, sizeof *script->campaigns);
    script->campaigns[script->campaigns_count] = (struct top_script_campaign){
        .candidacy = *candidacy, .place = place, .voters = round.voters, .colour = colour};
    return (int)script->campaigns_count++;
}

/* -- selecting the messages -------------------------------------------------------------------- */

/* Returns the request that an answer belongs to; NULL = it was not recorded. */
static const struct raft_message_flow *find_request(const struct top_script_record *record,
                                                    const struct raft_message_flow *answer)
{
    const struct raft_message *reply = &answer->message;
    for (const struct raft_message_flow *flow = answer; flow > record->flows;) {
        const struct raft_message *request = &(--flow)->message;
        if (request->type == RAFT_MESSAGE_VOTE && request->id == reply->id &&
            request->from == reply->to && request->to == reply->from &&
            request->vote.pre == reply->vote_reply.pre) {
            return flow;
        }
    }
    return NULL;
}

/* Returns the candidacy to which a request or an answer belongs. Returns NULL if a later attempt of
 * the same pre-vote replaces the message. */
static const struct raft_candidacy *find_owner(const struct top_script_record *record,
                                               const struct raft_message_flow *flow, bool is_pre)
{
    const struct raft_message *message = &flow->message;
    bool is_request = message->type == RAFT_MESSAGE_VOTE;
    const struct raft_message_flow *request = is_request ? flow : find_request(record, flow);

    /* A node does not record a pre-vote that it repeats to a silent peer. A refusal of that request
     * has the term of the voter, which is the one before. */
    raft_term term = message->term;
    if (request != NULL) {
        term = request->message.term;
    } else if (is_pre && !message->vote_reply.granted) {
        term++;
    }

    const struct raft_candidacy *candidacy =
        find_candidacy(record->elections, is_request ? message->from : message->to, term);
    if (candidacy == NULL || !is_pre || candidacy->attempt_real > record->timeline->won.won) {
        return candidacy;
    }

    uint64_t asked = request != NULL ? request->sent : flow->sent;
    return asked + RAFT_ELECTION_SAME_STEP_NS >= candidacy->attempt_real ? candidacy : NULL;
}

/* Of equal messages, keeps the first one that arrived, or else the first one. */
static void add_message(struct top_script *script, const struct top_script_message *message)
{
    for (size_t i = script->messages_count; i > 0; i--) {
        struct top_script_message *other = &script->messages[i - 1];
        if (other->campaign != message->campaign || other->kind != message->kind ||
            other->is_pre != message->is_pre || other->from != message->from ||
            other->to != message->to) {
            continue;
        }

        if (other->fate != TOP_SCRIPT_ARRIVES && message->fate == TOP_SCRIPT_ARRIVES) {
            *other = *message;
        }
        return;
    }

    script->messages = raft_array_reserve(script->messages, &script->messages_room,
                                          script->messages_count + 1, sizeof *script->messages);
    script->messages[script->messages_count++] = *message;
}

static enum top_script_fate find_fate(const struct raft_message_flow *flow)
{
    if (flow->received != 0) {
        return TOP_SCRIPT_ARRIVES;
    }
    return flow->is_unknown ? TOP_SCRIPT_NOT_SEEN : TOP_SCRIPT_LOST;
}

static void take_flow(struct top_script *script, const struct top_script_record *record,
                      const struct raft_message_flow *flow)
{
    const struct raft_message *raft = &flow->message;
    int from = find_place(script, raft->from);
    int to = find_place(script, raft->to);
    if (from == NONE || to == NONE || flow->is_copy) {
        return;
    }

    struct top_script_message message = {.fate = find_fate(flow),
                                         .from = (uint32_t)from,
                                         .to = (uint32_t)to,
                                         .term = raft->term,
                                         .sent_order = flow->sent_order,
                                         .received_order = flow->received_order};
    const struct raft_candidacy *owner = NULL;
    if (raft->type == RAFT_MESSAGE_VOTE) {
        message.kind = TOP_SCRIPT_REQUEST;
        message.is_pre = raft->vote.pre;
        owner = find_owner(record, flow, message.is_pre);
    } else if (raft->type == RAFT_MESSAGE_VOTE_REPLY) {
        message.kind = raft->vote_reply.granted ? TOP_SCRIPT_YES : TOP_SCRIPT_NO;
        message.is_pre = raft->vote_reply.pre;
        owner = find_owner(record, flow, message.is_pre);
    } else if (raft->type == RAFT_MESSAGE_APPEND && raft->term == script->term) {
        message.kind = TOP_SCRIPT_APPEND;
        owner = find_candidacy(record->elections, raft->from, raft->term);
    }

    /* Only a request begins a campaign. */
    int campaign = owner != NULL ? find_campaign(script, owner) : NONE;
    if (owner != NULL && campaign == NONE && message.kind == TOP_SCRIPT_REQUEST) {
        campaign = add_campaign(script, record, owner);
    }

    if (campaign != NONE) {
        message.campaign = (uint32_t)campaign;
        add_message(script, &message);
    }
}

/* Do the messages contain every vote that the winner has counted? */
static bool shows_win(const struct top_script *script)
{
    const struct raft_candidacy *winner = &script->campaigns[script->winner].candidacy;
    uint32_t missing = 0;
    for (uint32_t i = 0; i < winner->answers_count; i++) {
        const struct raft_answered *vote = &winner->answers[i];
        int place = find_place(script, vote->voter);
        if (vote->is_pre || vote->answer != RAFT_ANSWER_COUNTED || vote->voter == winner->id) {
            continue;
        }

        if (place == NONE) {
            return false;
        }
        missing |= 1U << place;
    }

    bool has_votes = missing != 0;
    for (size_t i = 0; i < script->messages_count; i++) {
        const struct top_script_message *message = &script->messages[i];
        if (message->campaign == script->winner && message->kind == TOP_SCRIPT_YES &&
            !message->is_pre && message->fate == TOP_SCRIPT_ARRIVES) {
            missing &= ~(1U << message->from);
        }
    }
    return winner->is_elected && has_votes && missing == 0;
}

/* -- ordering them ----------------------------------------------------------------------------- */

/* The sending or the arrival of a message. */
struct act {
    uint64_t order;
    bool is_arrival;
    struct top_script_message *message;
};

struct clocks {
    uint32_t nodes[TOP_RING_NODES_MAX]; /* the first step in which each one may send */
    uint32_t end;                       /* the first step after all messages so far */
};

static int compare_acts(const void *a, const void *b)
{
    const struct act *one = a;
    const struct act *other = b;
    return one->order < other->order ? -1 : 1;
}

/* A timer expires after all that has happened so far. But rivals of one term share a step, unless
 * one has already received a later message. */
static void schedule_timer(struct top_script *script, struct top_script_campaign *campaign,
                           struct clocks *clocks)
{
    uint32_t step = clocks->end;
    for (size_t i = 0; i < script->campaigns_count; i++) {
        const struct top_script_campaign *rival = &script->campaigns[i];
        if (rival->candidacy.term == campaign->candidacy.term &&
            rival->timer_step >= clocks->nodes[campaign->place]) {
            step = MIN(step, rival->timer_step);
        }
    }

    campaign->timer_step = step;
    clocks->nodes[campaign->place] = step + 1;
}

static bool was_absent(const struct raft_candidacy *candidacy, raft_id id)
{
    for (uint32_t i = 0; i < candidacy->absent_count; i++) {
        if (candidacy->absent[i].id == id) {
            return true;
        }
    }
    return false;
}

static void schedule_act(struct top_script *script, const struct act *act, struct clocks *clocks)
{
    struct top_script_message *message = act->message;
    struct top_script_campaign *campaign = &script->campaigns[message->campaign];
    uint32_t *clock = &clocks->nodes[act->is_arrival ? message->to : message->from];

    if (act->is_arrival) {
        /* A node that was paused gets its messages only after what the others did meanwhile. */
        bool has_slept = was_absent(&campaign->candidacy, script->ids[message->to]);
        *clock = MAX(*clock, has_slept ? clocks->end : message->leaves + 1);
        message->ends = *clock - 1;
        return;
    }

    if (campaign->timer_step == 0) {
        schedule_timer(script, campaign, clocks);
    }

    /* The request of an answer may be missing in the record, but it has travelled too. */
    if (message->from != campaign->place) {
        *clock = MAX(*clock, campaign->timer_step + 2);
    }

    message->leaves = *clock;
    message->ends = *clock;
    clocks->end = MAX(clocks->end, *clock + 1);
}

static int compare_sending(const void *a, const void *b)
{
    const struct top_script_message *one = a;
    const struct top_script_message *other = b;
    return one->sent_order < other->sent_order ? -1 : 1;
}

static void schedule(struct top_script *script)
{
    qsort(script->messages, script->messages_count, sizeof *script->messages, compare_sending);

    struct act *acts = raft_calloc(2 * script->messages_count, sizeof *acts);
    size_t count = 0;
    for (size_t i = 0; i < script->messages_count; i++) {
        struct top_script_message *message = &script->messages[i];
        acts[count++] = (struct act){message->sent_order, false, message};
        if (message->fate == TOP_SCRIPT_ARRIVES) {
            acts[count++] = (struct act){message->received_order, true, message};
        }
    }
    qsort(acts, count, sizeof *acts, compare_acts);

    /* Step 0 shows the former leader. */
    struct clocks clocks = {.end = 1};
    for (uint32_t place = 0; place < script->nodes_count; place++) {
        clocks.nodes[place] = 1;
    }

    for (size_t i = 0; i < count; i++) {
        schedule_act(script, &acts[i], &clocks);
    }
    script->steps_count = clocks.end + 1;
    free(acts);
}

static void measure(struct top_script *script, const struct raft_timeline *timeline)
{
    const struct raft_failovers *failovers = &timeline->failovers;
    const struct raft_failover *last =
        failovers->count > 0 ? &failovers->list[failovers->count - 1] : NULL;

    script->duration_us = timeline->won.took_ns / NS_PER_US;
    if (last != NULL && last->new_leader.term == script->term &&
        last->timing != RAFT_FAILOVER_UNTIMED) {
        script->is_failover = true;
        script->is_approximate = last->timing == RAFT_FAILOVER_APPROXIMATE;
        script->duration_us = last->duration_us;
    }
}

void top_script_make(struct top_script *script, const struct top_script_record *record)
{
    const struct raft_timeline_election *won = &record->timeline->won;
    const struct raft_candidacy *winner = find_candidacy(record->elections, won->leader, won->term);
    top_script_free(script);
    if (winner == NULL || record->elections->has_unread ||
        record->view->nodes_count > TOP_RING_NODES_MAX) {
        return;
    }

    script->term = won->term;
    for (uint32_t i = 0; i < record->view->nodes_count; i++) {
        script->ids[script->nodes_count++] = record->view->nodes[i].id;
    }
    for (size_t i = 0; i < record->flows_count; i++) {
        take_flow(script, record, &record->flows[i]);
    }

    int campaign = find_campaign(script, winner);
    script->winner = (uint32_t)campaign;
    if (campaign == NONE || !shows_win(script)) {
        top_script_free(script);
        return;
    }

    schedule(script);
    measure(script, record->timeline);
    top_script_narrate(script, record);
}

/* -- arrows ------------------------------------------------------------------------------------ */

static const struct look {
    const char *label;
    const char *late_label;
    char mark;
    uint8_t style;
} looks[][2] = {
    /* The second of each pair is for a pre-vote. */
    [TOP_SCRIPT_REQUEST] = {{"vote?", NULL, '?', TOP_YELLOW | TOP_BOLD},
                            {"pre-vote?", NULL, 'p', TOP_YELLOW | TOP_BOLD}},
    [TOP_SCRIPT_YES] = {{"yes", "late yes", 'Y', TOP_GREEN | TOP_BOLD},
                        {"would", "late", 'y', TOP_GREEN | TOP_BOLD}},
    [TOP_SCRIPT_NO] = {{"no", "late no", 'N', TOP_RED}, {"would not", "late no", 'n', TOP_RED}},
    [TOP_SCRIPT_APPEND] = {{"append", NULL, 'A', TOP_CYAN | TOP_BOLD}},
};

struct top_ring_arrow top_script_arrow(enum top_script_kind kind, bool is_pre)
{
    const struct look *look = &looks[kind][is_pre ? 1 : 0];
    return (struct top_ring_arrow){.is_answer = kind == TOP_SCRIPT_YES || kind == TOP_SCRIPT_NO,
                                   .style = look->style,
                                   .label = look->label,
                                   .mark = look->mark};
}

static struct top_ring_arrow make_arrow(const struct top_script *script,
                                        const struct top_script_message *message, bool is_late)
{
    struct top_ring_arrow arrow = top_script_arrow(message->kind, message->is_pre);
    arrow.from = message->from;
    arrow.to = message->to;

    if (message->kind == TOP_SCRIPT_REQUEST) {
        arrow.style = script->campaigns[message->campaign].colour | TOP_BOLD;
    }
    if (is_late) {
        arrow.style = TOP_DIM;
        arrow.label = looks[message->kind][message->is_pre ? 1 : 0].late_label;
        arrow.mark = message->kind == TOP_SCRIPT_YES ? 'L' : 'l';
    }
    return arrow;
}

/* A message that takes several steps waits before its receiver in between. */
static void add_travelling(const struct top_script *script,
                           const struct top_script_message *message, uint32_t step, double share,
                           struct top_ring *ring)
{
    bool arrives = step == message->ends && message->fate == TOP_SCRIPT_ARRIVES;
    double begin = step == message->leaves ? 0 : TOP_RING_WAITING;
    double end = arrives ? 1 : TOP_RING_WAITING;

    bool is_over = step == message->ends && share >= 1;
    struct top_ring_arrow arrow = make_arrow(script, message, message->is_late && is_over);
    arrow.share = begin + (end - begin) * share;
    arrow.is_lost = is_over && message->fate == TOP_SCRIPT_LOST;
    if (step != message->leaves && message->ends != step) {
        arrow.style = TOP_DIM;
    }
    top_ring_add(ring, arrow);
}

/* The last step shows the votes of the term that was won. */
static void add_vote(const struct top_script *script, const struct top_script_message *message,
                     struct top_ring *ring)
{
    if (message->kind != TOP_SCRIPT_YES || message->is_pre || message->term != script->term) {
        return;
    }

    struct top_ring_arrow arrow = make_arrow(script, message, message->is_late);
    arrow.share = message->fate == TOP_SCRIPT_ARRIVES ? 1 : TOP_RING_WAITING;
    arrow.is_lost = message->fate == TOP_SCRIPT_LOST;
    top_ring_add(ring, arrow);
}

void top_script_picture(const struct top_script *script, uint32_t step, double share,
                        struct top_ring *ring)
{
    const struct top_script_step *shown = &script->steps[step];
    ring->nodes_count = script->nodes_count;
    ring->arrows_count = 0;
    for (uint32_t place = 0; place < script->nodes_count; place++) {
        ring->nodes[place] = share < 1 ? shown->before[place] : shown->after[place];
    }

    for (size_t i = 0; i < script->messages_count; i++) {
        const struct top_script_message *message = &script->messages[i];
        if (step + 1 == script->steps_count) {
            add_vote(script, message, ring);
        } else if (step >= message->leaves && step <= message->ends) {
            add_travelling(script, message, step, share, ring);
        }
    }
}
