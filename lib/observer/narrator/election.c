/* SPDX-License-Identifier: MIT
 *
 * Selects the messages of an election, gives each one its steps, and turns them into arrows.
 */
#include "narrator/election_plan.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/units.h"

enum { NONE = -1 };

/* -- nodes and campaigns ----------------------------------------------------------------------- */

static int find_place(const struct raft_plan *plan, raft_id id)
{
    for (uint32_t place = 0; place < plan->nodes_count; place++) {
        if (plan->ids[place] == id) {
            return (int)place;
        }
    }
    return NONE;
}

/* Returns the newest candidacy of a node for a term; nullptr = none was seen. */
static const struct raft_candidacy *find_candidacy(const struct raft_elections *elections,
                                                   raft_id id, raft_term term)
{
    for (size_t i = elections->count; i > 0; i--) {
        if (elections->list[i - 1].id == id && elections->list[i - 1].term == term) {
            return &elections->list[i - 1];
        }
    }
    return nullptr;
}

static int find_campaign(const struct raft_plan *plan, const struct raft_candidacy *candidacy)
{
    for (size_t i = plan->campaigns_count; i > 0; i--) {
        const struct raft_candidacy *other = &plan->campaigns[i - 1].candidacy;
        if (other->id == candidacy->id && other->term == candidacy->term) {
            return (int)i - 1;
        }
    }
    return NONE;
}

/* A node keeps its tone through all terms. */
static uint8_t choose_tone(const struct raft_plan *plan, uint32_t place)
{
    uint32_t candidates = 0;
    for (size_t i = 0; i < plan->campaigns_count; i++) {
        if (plan->campaigns[i].place == place) {
            return plan->campaigns[i].tone;
        }
        candidates |= 1U << plan->campaigns[i].place;
    }
    return (uint8_t)(RAFT_TONE_RIVAL + __builtin_popcount(candidates) % RAFT_TONE_RIVALS);
}

static int add_campaign(struct raft_plan *plan, const struct raft_election_record *record,
                        const struct raft_candidacy *candidacy)
{
    struct raft_round round;
    raft_elections_round(record->elections, candidacy->term, record->view->voters, &round);

    uint32_t place = (uint32_t)find_place(plan, candidacy->id);
    uint8_t tone = choose_tone(plan, place);
    plan->campaigns = raft_array_reserve(plan->campaigns, &plan->campaigns_room,
                                         plan->campaigns_count + 1, sizeof *plan->campaigns);
    plan->campaigns[plan->campaigns_count] = (struct raft_plan_campaign){
        .candidacy = *candidacy, .place = place, .voters = round.voters, .tone = tone};
    return (int)plan->campaigns_count++;
}

/* -- selecting the messages -------------------------------------------------------------------- */

/* Returns the request that an answer belongs to; nullptr = it was not recorded. */
static const struct raft_message_flow *find_request(const struct raft_election_record *record,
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
    return nullptr;
}

/* Returns the candidacy to which a request or an answer belongs. Returns nullptr if a later attempt
 * of the same pre-vote replaces the message. */
static const struct raft_candidacy *find_owner(const struct raft_election_record *record,
                                               const struct raft_message_flow *flow, bool is_pre)
{
    const struct raft_message *message = &flow->message;
    bool is_request = message->type == RAFT_MESSAGE_VOTE;
    const struct raft_message_flow *request = is_request ? flow : find_request(record, flow);

    /* A node does not record a pre-vote that it repeats to a silent peer. A refusal of that request
     * has the term of the voter, which is the one before. */
    raft_term term = message->term;
    if (request != nullptr) {
        term = request->message.term;
    } else if (is_pre && !message->vote_reply.granted) {
        term++;
    }

    const struct raft_candidacy *candidacy =
        find_candidacy(record->elections, is_request ? message->from : message->to, term);
    uint64_t won = record->election.won;
    if (candidacy == nullptr || !is_pre || (won != 0 && candidacy->attempt_real > won)) {
        return candidacy;
    }

    uint64_t asked = request != nullptr ? request->sent : flow->sent;
    return asked + RAFT_ELECTION_SAME_STEP_NS >= candidacy->attempt_real ? candidacy : nullptr;
}

/* Of equal messages, keeps the first one that arrived, or else the first one. */
static void add_message(struct raft_plan *plan, const struct raft_plan_message *message)
{
    for (size_t i = plan->messages_count; i > 0; i--) {
        struct raft_plan_message *other = &plan->messages[i - 1];
        if (other->campaign != message->campaign || other->kind != message->kind ||
            other->is_pre != message->is_pre || other->from != message->from ||
            other->to != message->to) {
            continue;
        }

        if (other->fate != RAFT_SCRIPT_ARRIVES && message->fate == RAFT_SCRIPT_ARRIVES) {
            *other = *message;
        }
        return;
    }

    plan->messages = raft_array_reserve(plan->messages, &plan->messages_room,
                                        plan->messages_count + 1, sizeof *plan->messages);
    plan->messages[plan->messages_count++] = *message;
}

static enum raft_script_fate find_fate(const struct raft_message_flow *flow)
{
    if (flow->received != 0) {
        return RAFT_SCRIPT_ARRIVES;
    }
    return flow->is_unknown ? RAFT_SCRIPT_NOT_SEEN : RAFT_SCRIPT_LOST;
}

static void take_flow(struct raft_plan *plan, const struct raft_election_record *record,
                      const struct raft_message_flow *flow)
{
    const struct raft_message *raft = &flow->message;
    int from = find_place(plan, raft->from);
    int to = find_place(plan, raft->to);
    if (from == NONE || to == NONE || flow->is_copy) {
        return;
    }

    struct raft_plan_message message = {.fate = find_fate(flow),
                                        .from = (uint32_t)from,
                                        .to = (uint32_t)to,
                                        .term = raft->term,
                                        .sent_order = flow->sent_order,
                                        .received_order = flow->received_order};
    const struct raft_candidacy *owner = nullptr;
    if (raft->type == RAFT_MESSAGE_VOTE) {
        message.kind = RAFT_PLAN_REQUEST;
        message.is_pre = raft->vote.pre;
        owner = find_owner(record, flow, message.is_pre);
    } else if (raft->type == RAFT_MESSAGE_VOTE_REPLY) {
        message.kind = raft->vote_reply.granted ? RAFT_PLAN_YES : RAFT_PLAN_NO;
        message.is_pre = raft->vote_reply.pre;
        owner = find_owner(record, flow, message.is_pre);
    } else if (raft->type == RAFT_MESSAGE_APPEND && raft->term == plan->term) {
        message.kind = RAFT_PLAN_APPEND;
        owner = find_candidacy(record->elections, raft->from, raft->term);
    }

    /* Only a request begins a campaign. */
    int campaign = owner != nullptr ? find_campaign(plan, owner) : NONE;
    if (owner != nullptr && campaign == NONE && message.kind == RAFT_PLAN_REQUEST) {
        campaign = add_campaign(plan, record, owner);
    }

    if (campaign != NONE) {
        message.campaign = (uint32_t)campaign;
        add_message(plan, &message);
    }
}

/* Do the messages contain every vote that the winner has counted? */
static bool shows_win(const struct raft_plan *plan)
{
    const struct raft_candidacy *winner = &plan->campaigns[plan->winner].candidacy;
    uint32_t missing = 0;
    for (uint32_t i = 0; i < winner->answers_count; i++) {
        const struct raft_answered *vote = &winner->answers[i];
        int place = find_place(plan, vote->voter);
        if (vote->is_pre || vote->answer != RAFT_ANSWER_COUNTED || vote->voter == winner->id) {
            continue;
        }

        if (place == NONE) {
            return false;
        }
        missing |= 1U << place;
    }

    bool has_votes = missing != 0;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (message->campaign == plan->winner && message->kind == RAFT_PLAN_YES &&
            !message->is_pre && message->fate == RAFT_SCRIPT_ARRIVES) {
            missing &= ~(1U << message->from);
        }
    }
    return winner->is_elected && has_votes && missing == 0;
}

/* The pre-votes of one campaign are worth their steps. Those of several only delay the votes. */
static void hide_passed_pre_votes(struct raft_plan *plan)
{
    uint32_t *kinds = raft_calloc(plan->campaigns_count, sizeof *kinds);
    enum { PRE_VOTES = 1, VOTES = 2 };
    size_t voting = 0;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (message->kind != RAFT_PLAN_REQUEST) {
            continue;
        }

        if (!message->is_pre && (kinds[message->campaign] & VOTES) == 0) {
            voting++;
        }
        kinds[message->campaign] |= message->is_pre ? PRE_VOTES : VOTES;
    }

    size_t kept = 0;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (message->is_pre && voting > 1 && kinds[message->campaign] == (PRE_VOTES | VOTES)) {
            plan->campaigns[message->campaign].hides_pre_vote = true;
        } else {
            plan->messages[kept++] = *message;
        }
    }
    plan->messages_count = kept;
    free(kinds);
}

/* -- ordering them ----------------------------------------------------------------------------- */

/* The sending or the arrival of a message. */
struct act {
    uint64_t order;
    bool is_arrival;
    struct raft_plan_message *message;
};

struct clocks {
    uint32_t nodes[RAFT_PLAN_NODES_MAX]; /* the first step in which each one may send */
    uint32_t end;                        /* the first step after all messages so far */
};

static int compare_acts(const void *a, const void *b)
{
    const struct act *one = a;
    const struct act *other = b;
    return one->order < other->order ? -1 : 1;
}

/* A timer expires after all that has happened so far. But rivals of one term share a step, unless
 * one has already received a later message. */
static void schedule_timer(struct raft_plan *plan, struct raft_plan_campaign *campaign,
                           struct clocks *clocks)
{
    uint32_t step = clocks->end;
    for (size_t i = 0; i < plan->campaigns_count; i++) {
        const struct raft_plan_campaign *rival = &plan->campaigns[i];
        if (rival->candidacy.term == campaign->candidacy.term &&
            rival->timer_step >= clocks->nodes[campaign->place]) {
            step = MIN(step, rival->timer_step);
        }
    }

    campaign->timer_step = step;
    clocks->nodes[campaign->place] = step + 1;
}

static void schedule_act(struct raft_plan *plan, const struct act *act, struct clocks *clocks)
{
    struct raft_plan_message *message = act->message;
    struct raft_plan_campaign *campaign = &plan->campaigns[message->campaign];
    uint32_t *clock = &clocks->nodes[act->is_arrival ? message->to : message->from];

    if (act->is_arrival) {
        /* A node that was paused gets its messages only after what the others did meanwhile. */
        bool has_slept = raft_elections_absence(&campaign->candidacy.attendance,
                                                plan->ids[message->to]) != nullptr;
        *clock = MAX(*clock, has_slept ? clocks->end : message->leaves + 1);
        message->ends = *clock - 1;
        return;
    }

    if (campaign->timer_step == 0) {
        schedule_timer(plan, campaign, clocks);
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
    const struct raft_plan_message *one = a;
    const struct raft_plan_message *other = b;
    return one->sent_order < other->sent_order ? -1 : 1;
}

/* Returns the campaigns whose messages leave or arrive in a step, in the order of their first ones.
 * Appends come last, because they end the other campaigns. */
static uint32_t list_campaigns(const struct raft_plan *plan, uint32_t step, uint32_t *list)
{
    uint32_t count = 0;
    bool has_append = false;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (message->leaves != step && message->ends != step) {
            continue;
        }

        uint32_t place = 0;
        while (place < count && list[place] != message->campaign) {
            place++;
        }
        list[place] = message->campaign;
        count = MAX(count, place + 1);
        has_append |= message->kind == RAFT_PLAN_APPEND;
    }

    for (uint32_t place = 0; has_append && place + 1 < count; place++) {
        if (list[place] == plan->winner) {
            list[place] = list[place + 1];
            list[place + 1] = plan->winner;
        }
    }
    return count;
}

/* Gives each candidate of a step its own step. Their arrows would cover each other. */
static void separate_rivals(struct raft_plan *plan)
{
    uint32_t *list = raft_calloc(plan->campaigns_count, sizeof *list);

    /* From the end backwards, so that a step keeps its number until it is divided. */
    for (uint32_t step = plan->steps_count - 2; step > 0; step--) {
        uint32_t count = list_campaigns(plan, step, list);
        if (count < 2) {
            continue;
        }

        for (size_t i = 0; i < plan->messages_count; i++) {
            struct raft_plan_message *message = &plan->messages[i];
            uint32_t place = 0;
            while (place + 1 < count && list[place] != message->campaign) {
                place++;
            }

            uint32_t *const moments[] = {&message->leaves, &message->ends};
            for (size_t m = 0; m < 2; m++) {
                if (*moments[m] >= step) {
                    *moments[m] += *moments[m] == step ? place : count - 1;
                }
            }
        }

        for (size_t i = 0; i < plan->campaigns_count; i++) {
            if (plan->campaigns[i].timer_step > step) {
                plan->campaigns[i].timer_step += count - 1;
            }
        }
        plan->steps_count += count - 1;
    }
    free(list);
}

static void schedule(struct raft_plan *plan)
{
    qsort(plan->messages, plan->messages_count, sizeof *plan->messages, compare_sending);

    struct act *acts = raft_calloc(2 * plan->messages_count, sizeof *acts);
    size_t count = 0;
    for (size_t i = 0; i < plan->messages_count; i++) {
        struct raft_plan_message *message = &plan->messages[i];
        acts[count++] = (struct act){message->sent_order, false, message};
        if (message->fate == RAFT_SCRIPT_ARRIVES) {
            acts[count++] = (struct act){message->received_order, true, message};
        }
    }
    qsort(acts, count, sizeof *acts, compare_acts);

    /* Step 0 shows the former leader. */
    struct clocks clocks = {.end = 1};
    for (uint32_t place = 0; place < plan->nodes_count; place++) {
        clocks.nodes[place] = 1;
    }

    for (size_t i = 0; i < count; i++) {
        schedule_act(plan, &acts[i], &clocks);
    }
    plan->steps_count = clocks.end + 1;
    free(acts);
    separate_rivals(plan);
}

/* -- arrows ------------------------------------------------------------------------------------ */

enum { ASKING = RAFT_TONE_RIVAL | RAFT_TONE_STRONG, GRANTING = RAFT_TONE_GOOD | RAFT_TONE_STRONG };

/* The second of each pair is for a pre-vote. */
static const struct raft_script_look looks[][2] = {
    [RAFT_PLAN_REQUEST] = {{"vote?", '?', ASKING, false}, {"pre-vote?", 'p', ASKING, false}},
    [RAFT_PLAN_YES] = {{"yes", 'Y', GRANTING, true}, {"would", 'y', GRANTING, true}},
    [RAFT_PLAN_NO] = {{"no", 'N', RAFT_TONE_BAD, true}, {"would not", 'n', RAFT_TONE_BAD, true}},
    [RAFT_PLAN_APPEND] = {{"append", 'A', RAFT_TONE_DATA | RAFT_TONE_STRONG, false}},
};

static const struct raft_script_look late_looks[RAFT_PLAN_APPEND + 1][2] = {
    [RAFT_PLAN_YES] = {{"late yes", 'L', RAFT_TONE_FAINT, true},
                       {"late", 'L', RAFT_TONE_FAINT, true}},
    [RAFT_PLAN_NO] = {{"late no", 'l', RAFT_TONE_FAINT, true},
                      {"late no", 'l', RAFT_TONE_FAINT, true}},
};

struct raft_script_look raft_election_look(enum raft_message_type type, bool is_pre,
                                           bool is_granted)
{
    if (type == RAFT_MESSAGE_VOTE) {
        return looks[RAFT_PLAN_REQUEST][is_pre ? 1 : 0];
    }
    if (type == RAFT_MESSAGE_VOTE_REPLY) {
        return looks[is_granted ? RAFT_PLAN_YES : RAFT_PLAN_NO][is_pre ? 1 : 0];
    }
    return looks[RAFT_PLAN_APPEND][0];
}

/* A message that takes several steps waits before its receiver in between. */
static struct raft_script_arrow make_arrow(const struct raft_plan *plan,
                                           const struct raft_plan_message *message, uint32_t step)
{
    struct raft_script_arrow arrow = {.step = step,
                                      .from = message->from,
                                      .to = message->to,
                                      .fate = step >= message->ends ? message->fate
                                                                    : RAFT_SCRIPT_NOT_SEEN,
                                      .has_left = step > message->leaves,
                                      .look = looks[message->kind][message->is_pre ? 1 : 0]};

    if (message->kind == RAFT_PLAN_REQUEST) {
        arrow.look.tone = plan->campaigns[message->campaign].tone | RAFT_TONE_STRONG;
    }
    if (step > message->leaves && step < message->ends) {
        arrow.look.tone = RAFT_TONE_FAINT;
    }

    bool is_late = message->is_late && step >= message->ends;
    arrow.end_look = is_late ? late_looks[message->kind][message->is_pre ? 1 : 0] : arrow.look;
    return arrow;
}

/* The last step shows the votes for the winner, or else those of the newest term. */
static bool is_final_vote(const struct raft_plan *plan, const struct raft_plan_message *message,
                          raft_term term)
{
    bool is_vote = message->kind == RAFT_PLAN_YES && !message->is_pre;
    return is_vote && (plan->term != 0 ? message->campaign == plan->winner : message->term == term);
}

static void add_arrows(const struct raft_plan *plan, struct raft_script *script)
{
    uint32_t last = plan->steps_count - 1;
    uint32_t *shown = raft_calloc(plan->campaigns_count, sizeof *shown);
    for (uint32_t step = 1; step <= last; step++) {
        bool has_campaign = step < last && list_campaigns(plan, step, shown) > 0;
        for (size_t i = 0; i < plan->messages_count; i++) {
            const struct raft_plan_message *message = &plan->messages[i];
            bool travels = has_campaign && message->campaign == shown[0] &&
                           step >= message->leaves && step <= message->ends;
            if (travels ||
                (step == last && is_final_vote(plan, message, script->steps[last].term))) {
                const struct raft_script_arrow arrow = make_arrow(plan, message, step);
                raft_script_add_arrow(script, &arrow);
            }
        }
    }
    free(shown);
}

/* -- the script -------------------------------------------------------------------------------- */

const struct raft_failover *raft_election_failover(const struct raft_election_record *record)
{
    const struct raft_failovers *failovers = &record->timeline->failovers;
    for (size_t i = failovers->count; i > 0 && record->election.won != 0; i--) {
        const struct raft_leadership *winner = &failovers->list[i - 1].new_leader;
        if (winner->id == record->election.leader && winner->term == record->election.term &&
            failovers->list[i - 1].restored == record->elections->restored) {
            return &failovers->list[i - 1];
        }
    }
    return nullptr;
}

static void measure(struct raft_script *script, const struct raft_election_record *record)
{
    const struct raft_failover *failover = raft_election_failover(record);
    script->is_open = record->election.won == 0;
    script->duration_us = record->election.took_ns / NS_PER_US;
    if (failover != nullptr && failover->timing != RAFT_FAILOVER_UNTIMED) {
        script->is_failover = true;
        script->is_handover = failover->cause == RAFT_FAILOVER_TRANSFER;
        script->is_approximate = failover->timing == RAFT_FAILOVER_APPROXIMATE;
        script->duration_us = failover->duration_us;
    }
}

/* Returns false if the plan has too little to show. */
static bool find_winner(struct raft_plan *plan, const struct raft_election_record *record)
{
    if (record->election.won == 0) {
        return plan->campaigns_count > 0;
    }

    const struct raft_candidacy *winner =
        find_candidacy(record->elections, record->election.leader, record->election.term);
    int campaign = winner != nullptr ? find_campaign(plan, winner) : NONE;
    plan->winner = (uint32_t)campaign;
    return campaign != NONE && shows_win(plan);
}

void raft_election_narrate(struct raft_script *script, const struct raft_election_record *record)
{
    raft_script_begin(script, record->view);
    if (record->elections->has_unread || script->nodes_count > RAFT_PLAN_NODES_MAX) {
        return;
    }

    struct raft_plan plan = {
        .term = record->election.term, .nodes_count = script->nodes_count, .ids = script->ids};
    for (size_t i = 0; i < record->flows_count; i++) {
        take_flow(&plan, record, &record->flows[i]);
    }

    if (find_winner(&plan, record)) {
        hide_passed_pre_votes(&plan);
        schedule(&plan);
        measure(script, record);
        raft_election_plan_narrate(&plan, record, script);
        add_arrows(&plan, script);
    }

    free(plan.campaigns);
    free(plan.messages);
}
