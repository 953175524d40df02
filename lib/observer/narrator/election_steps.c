/* SPDX-License-Identifier: MIT
 *
 * Walks through the steps of a plan, follows the state of each node, and writes the statuses and
 * the sentences. A "round" is the pre-votes or the votes of one campaign.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "narrator/election_plan.h"
#include "narrator/reasons.h"
#include "raft/config.h"

#define TEXT        RAFT_SPEECH(story->step->text)
#define OUTCOME     RAFT_SPEECH(story->step->result)
#define SAY(...)    raft_say(TEXT, __VA_ARGS__)
#define RESULT(...) raft_say(OUTCOME, __VA_ARGS__)

enum role { FOLLOWER, LEARNER, TIMED_OUT, PRE_CANDIDATE, CANDIDATE, LEADER, CUT_OFF, DOWN, PAUSED };

struct actor {
    enum role role;
    raft_term term;                            /* 0 = not known */
    const struct raft_plan_campaign *campaign; /* its own last one; nullptr = none */
    const struct raft_plan_campaign *chosen;   /* that it has voted for; nullptr = none */
    uint32_t votes;                            /* in its present round */
    uint32_t awaited;                          /* votes that it will still count in that round */
};

struct story {
    struct raft_plan *plan;
    const struct raft_script *script;
    const struct raft_election_record *record;
    struct actor actors[RAFT_PLAN_NODES_MAX]; /* by place */
    uint32_t number;                          /* of the step */
    struct raft_script_step *step;
    raft_term begun; /* the highest term that a candidate has reached */
};

static struct raft_nodes_text name_nodes(const struct story *story, uint32_t mask)
{
    const struct raft_plan *plan = story->plan;
    return raft_text_nodes(plan->ids, plan->nodes_count, mask, RAFT_NODES_SENTENCE);
}

static bool is_one(uint32_t mask)
{
    return (mask & (mask - 1)) == 0;
}

/* Returns "3 of 5", or "3" if the number of voters is not known. */
static const char *write_count(const struct actor *actor, const char *joint, char text[32])
{
    snprintf(text, 32, "%u", actor->votes);
    if (actor->campaign->voters != 0) {
        raft_text_append(text, 32, "%s%u", joint, actor->campaign->voters);
    }
    return text;
}

/* -- statuses ---------------------------------------------------------------------------------- */

static struct raft_script_node describe_actor(const struct story *story, uint32_t place)
{
    static const struct {
        const char *name;
        uint8_t tone;
    } roles[] = {
        [FOLLOWER] = {"follower", RAFT_TONE_PLAIN},
        [LEARNER] = {"no vote", RAFT_TONE_PLAIN},
        [TIMED_OUT] = {"timeout!", RAFT_TONE_STRONG},
        [PRE_CANDIDATE] = {"pre-vote", RAFT_TONE_STRONG},
        [CANDIDATE] = {"candidate", RAFT_TONE_STRONG},
        [LEADER] = {"leader", RAFT_TONE_GOOD | RAFT_TONE_STRONG},
        [CUT_OFF] = {"cut off", RAFT_TONE_BAD},
        [DOWN] = {"down", RAFT_TONE_BAD},
        [PAUSED] = {"paused", RAFT_TONE_PAUSED},
    };

    const struct actor *actor = &story->actors[place];
    uint8_t tone = roles[actor->role].tone;
    if (actor->role >= TIMED_OUT && actor->role <= CANDIDATE) {
        tone |= actor->campaign->tone;
    }

    struct raft_script_node node = raft_script_status(tone, "%s", roles[actor->role].name);

    /* A vote has the colour of its candidate. */
    if (actor->role == FOLLOWER && actor->chosen != nullptr) {
        bool has_won = story->actors[actor->chosen->place].role == LEADER;
        node.status_tone = has_won ? RAFT_TONE_GOOD : actor->chosen->tone;
        snprintf(node.status, sizeof node.status, "voted n%u", actor->chosen->candidacy.id);
    }

    if (actor->campaign == nullptr) {
        return node;
    }

    /* The count of an earlier term would look like one of this term. */
    const struct raft_candidacy *own = &actor->campaign->candidacy;
    if (actor->role == CANDIDATE && own->term < story->step->term && !own->is_elected) {
        node.status_tone = actor->campaign->tone;
        snprintf(node.status, sizeof node.status, "lost term %u", (unsigned)own->term);
        return node;
    }

    char count[32];
    if (actor->role >= PRE_CANDIDATE && actor->role <= LEADER) {
        raft_text_append(node.status, sizeof node.status, " %s", write_count(actor, "/", count));
    } else if (actor->role == TIMED_OUT &&
               actor->campaign->candidacy.trigger.kind != RAFT_TRIGGER_TIMEOUT) {
        snprintf(node.status, sizeof node.status, "campaigns");
    }
    return node;
}

static void describe_actors(const struct story *story, struct raft_script_node nodes[])
{
    for (uint32_t place = 0; place < story->plan->nodes_count; place++) {
        nodes[place] = describe_actor(story, place);
    }
}

static bool is_voter(const struct story *story, const struct raft_attendance *attendance,
                     uint32_t place)
{
    if (attendance->members.count == 0) {
        return raft_view_is_voter(&story->record->view->nodes[place]);
    }

    uint32_t flags = raft_config_flags(&attendance->members, story->plan->ids[place]);
    return (flags & (RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER)) != 0;
}

/* Sets who runs and who votes. Returns the nodes that run again. */
static uint32_t take_attendance(struct story *story, const struct raft_attendance *attendance)
{
    uint32_t returned = 0;
    for (uint32_t place = 0; place < story->plan->nodes_count; place++) {
        const struct raft_absent *absence =
            raft_elections_absence(attendance, story->plan->ids[place]);
        struct actor *actor = &story->actors[place];
        bool was_absent = actor->role == DOWN || actor->role == PAUSED;

        if (absence != nullptr) {
            actor->role = absence->is_paused ? PAUSED : DOWN;
        } else if (was_absent || actor->role == FOLLOWER || actor->role == LEARNER) {
            actor->role = is_voter(story, attendance, place) ? FOLLOWER : LEARNER;
            returned |= was_absent ? 1U << place : 0;
        }
    }
    return returned;
}

/* -- the first step ---------------------------------------------------------------------------- */

static bool was_cut_off(const struct story *story)
{
    return story->script->is_failover &&
           raft_election_failover(story->record)->cause == RAFT_FAILOVER_CUT_OFF;
}

static void tell_loss(struct story *story, const struct raft_elected *former, struct actor *actor)
{
    if (former->ending.kind == RAFT_ENDING_STEPPED_DOWN && !was_cut_off(story)) {
        raft_say_step_down(TEXT, former->id, former->term, true);
        RESULT("%s", raft_reasons_step_down(1 + (uint64_t)former->ending.reason));
        actor->role = FOLLOWER;
        return;
    }

    SAY("n%u led term %" PRIu64 ".", former->id, former->term);
    if (was_cut_off(story)) {
        RESULT("The leader is lost: it is cut off from the majority.");
        actor->role = CUT_OFF;
    } else if (former->ending.kind != RAFT_ENDING_NONE) {
        RESULT("The leader is lost: %s.", raft_ending_text(&former->ending));
        actor->role = FOLLOWER;
    }
}

static void tell_beginning(struct story *story)
{
    const struct raft_plan *plan = story->plan;
    const struct raft_candidacy *first = &plan->campaigns[0].candidacy;
    struct actor removed = {.role = LEADER};
    struct actor *former = &removed;

    for (uint32_t place = 0; place < plan->nodes_count; place++) {
        if (plan->ids[place] == first->former.id) {
            former = &story->actors[place];
        }
    }

    /* The step tells of the leader's end, which may be long before the first campaign. */
    bool has_ended = first->former.ending.kind != RAFT_ENDING_NONE;
    const struct raft_attendance *attendance =
        has_ended ? &first->former.attendance : &first->attendance;
    (void)take_attendance(story, attendance);
    *former = (struct actor){.role = LEADER, .term = first->former.term};
    describe_actors(story, story->step->before);

    if (first->former.id == 0) {
        SAY("There is no leader yet.");
    } else {
        tell_loss(story, &first->former, former);
    }

    (void)take_attendance(story, attendance);
    describe_actors(story, story->step->after);
}

/* -- what the nodes do in a step --------------------------------------------------------------- */

static void tell_trigger(struct story *story, const struct raft_candidacy *candidacy)
{
    const struct raft_trigger *trigger = &candidacy->trigger;
    char why[RAFT_REASONS_TEXT];
    raft_reasons_start(candidacy, why, sizeof why);

    if (trigger->kind != RAFT_TRIGGER_TIMEOUT) {
        SAY("n%u campaigns%s%s.", candidacy->id, why[0] != '\0' ? ", because " : "", why);
    } else if (trigger->next != 0 && trigger->silence_ms > 0) {
        SAY("n%u's election timer expires first, after %" PRIu64 " ms without a heartbeat.",
            candidacy->id, trigger->silence_ms);
    } else {
        SAY("n%u's election timer expires.", candidacy->id);
    }

    if (candidacy->tries > 1) {
        SAY("This is its attempt %u.", candidacy->tries);
    }
}

static void tell_timers(struct story *story)
{
    const struct raft_plan *plan = story->plan;
    const struct raft_candidacy *last = nullptr;
    uint32_t expired = 0;
    uint32_t returned = 0;
    uint32_t passed = 0;
    bool are_timeouts = true;

    for (size_t i = 0; i < plan->campaigns_count; i++) {
        const struct raft_plan_campaign *campaign = &plan->campaigns[i];
        if (campaign->timer_step == story->number) {
            last = &campaign->candidacy;
            expired |= 1U << campaign->place;
            passed |= campaign->hides_pre_vote ? 1U << campaign->place : 0;
            are_timeouts &= last->trigger.kind == RAFT_TRIGGER_TIMEOUT;
            returned |= take_attendance(story, &last->attendance);
            story->actors[campaign->place].role = TIMED_OUT;
            story->actors[campaign->place].campaign = campaign;
        }
    }
    if (last == nullptr) {
        return;
    }

    /* A vote of an earlier term would look like one of this term. */
    story->step->term = MAX(story->step->term, last->term);
    for (struct actor *actor = story->actors; actor < story->actors + plan->nodes_count; actor++) {
        if (actor->chosen != nullptr && actor->chosen->candidacy.term < last->term) {
            actor->chosen = nullptr;
        }
    }

    if (returned != 0) {
        SAY("%s %s again.", name_nodes(story, returned).text, is_one(returned) ? "runs" : "run");
    }

    if (is_one(expired)) {
        tell_trigger(story, last);
    } else if (are_timeouts) {
        SAY("The election timers of %s expire.", name_nodes(story, expired).text);
    } else {
        SAY("%s campaign at the same time.", name_nodes(story, expired).text);
    }

    if (passed != 0) {
        RESULT("%s %s a majority of pre-votes, which are not drawn.",
               name_nodes(story, passed).text, is_one(passed) ? "gets" : "each get");
    }
}

static const struct raft_answered *find_answer(const struct story *story,
                                               const struct raft_plan_message *message)
{
    const struct raft_plan *plan = story->plan;
    return raft_elections_answer(&plan->campaigns[message->campaign].candidacy,
                                 plan->ids[message->from], message->is_pre);
}

static bool is_counted(const struct story *story, const struct raft_plan_message *message)
{
    const struct raft_answered *answer = find_answer(story, message);
    return message->kind == RAFT_PLAN_YES && message->fate == RAFT_SCRIPT_ARRIVES &&
           answer != nullptr && answer->answer == RAFT_ANSWER_COUNTED;
}

static bool is_in_round(const struct story *story, const struct raft_plan_message *message)
{
    const struct raft_plan_campaign *campaign = &story->plan->campaigns[message->campaign];
    const struct actor *actor = &story->actors[campaign->place];
    return actor->campaign == campaign &&
           actor->role == (message->is_pre ? PRE_CANDIDATE : CANDIDATE);
}

static void begin_round(struct story *story, const struct raft_plan_message *request)
{
    const struct raft_plan *plan = story->plan;
    const struct raft_plan_campaign *campaign = &plan->campaigns[request->campaign];
    struct actor *actor = &story->actors[request->from];
    *actor = (struct actor){.role = request->is_pre ? PRE_CANDIDATE : CANDIDATE,
                            .term = request->is_pre ? request->term - 1 : request->term,
                            .campaign = campaign};
    story->begun = MAX(story->begun, actor->term);

    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (is_in_round(story, message) && message->to == request->from &&
            is_counted(story, message)) {
            actor->awaited++;
        }
    }

    /* The own vote of a candidate that removes itself from the members does not count. */
    bool counts_itself =
        raft_elections_votes(&campaign->candidacy, request->is_pre) > actor->awaited;
    actor->votes = counts_itself ? 1 : 0;
}

/* Has an earlier step begun the round of this request, or the round after it? */
static bool has_begun(const struct story *story, const struct raft_plan_message *request)
{
    const struct raft_plan *plan = story->plan;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (message->kind == RAFT_PLAN_REQUEST && message->campaign == request->campaign &&
            message->leaves < story->number && (request->is_pre || !message->is_pre)) {
            return true;
        }
    }
    return false;
}

static void tell_requests(struct story *story, bool is_pre)
{
    const struct raft_plan *plan = story->plan;
    const struct raft_plan_message *request = nullptr;
    uint32_t asked = 0;
    bool is_new = false;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (message->leaves != story->number || message->kind != RAFT_PLAN_REQUEST ||
            message->is_pre != is_pre) {
            continue;
        }

        request = message;
        asked |= 1U << message->to;
        if (!is_in_round(story, message) && !has_begun(story, message)) {
            begin_round(story, message);
            is_new = true;
        }
    }
    if (request == nullptr) {
        return;
    }

    /* A step has only one candidate. It repeats the requests that have got no answer. */
    const struct raft_nodes_text name = name_nodes(story, 1U << request->from);
    if (!is_in_round(story, request)) {
        SAY("An earlier request of %s is on its way to %s.", name.text,
            name_nodes(story, asked).text);
        return;
    }
    if (!is_new) {
        SAY("%s goes on asking %s for %s.", name.text, name_nodes(story, asked).text,
            is_pre ? "pre-votes" : "votes");
        return;
    }

    const struct raft_said_request said = {.is_pre = is_pre, .term = request->term};
    raft_say_request(TEXT, (struct raft_subject){name.text, true}, said);
    raft_say_why_request(TEXT, is_pre);
}

static void take_sent_answer(struct story *story, const struct raft_plan_message *message)
{
    struct actor *actor = &story->actors[message->from];
    bool has_woken = actor->role == DOWN || actor->role == PAUSED;
    bool has_new_term = !message->is_pre && message->term > actor->term;

    if (has_woken || has_new_term) {
        *actor = (struct actor){.role = FOLLOWER, .term = has_new_term ? message->term : 0};
    }
    if (!message->is_pre && message->kind == RAFT_PLAN_YES) {
        actor->chosen = &story->plan->campaigns[message->campaign];
    }
}

static void tell_grants(struct story *story, uint32_t campaign, bool is_pre)
{
    const struct raft_plan *plan = story->plan;
    uint32_t voters = 0;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (message->leaves == story->number && message->kind == RAFT_PLAN_YES &&
            message->campaign == campaign && message->is_pre == is_pre) {
            voters |= 1U << message->from;
        }
    }

    if (voters != 0) {
        const struct raft_nodes_text names = name_nodes(story, voters);
        const struct raft_said_answer answer = {plan->campaigns[campaign].candidacy.id, is_pre,
                                                true, 0};
        raft_say_answer(TEXT, (struct raft_subject){names.text, is_one(voters)}, answer);
    }
}

enum { NO_REASON = RAFT_VOTE_REASON_REPAIRING + 1, REASONS };

/* Returns who refuses a candidate for this reason in this step. */
static uint32_t find_refusers(const struct story *story, uint32_t candidate, int reason,
                              bool is_pre)
{
    const struct raft_plan *plan = story->plan;
    uint32_t refusers = 0;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (message->leaves != story->number || message->kind != RAFT_PLAN_NO ||
            message->to != candidate || message->is_pre != is_pre) {
            continue;
        }

        const struct raft_answered *answer = find_answer(story, message);
        bool has_reason = answer != nullptr && answer->has_reason;
        if ((has_reason ? (int)answer->reason : NO_REASON) == reason) {
            refusers |= 1U << message->from;
        }
    }
    return refusers;
}

static void tell_refusals(struct story *story, int reason, bool is_pre)
{
    for (uint32_t place = 0; place < story->plan->nodes_count; place++) {
        uint32_t refusers = find_refusers(story, place, reason, is_pre);
        if (refusers == 0) {
            continue;
        }

        const struct raft_nodes_text names = name_nodes(story, refusers);
        const struct raft_said_answer answer = {story->plan->ids[place], is_pre, false, 0};
        raft_say_answer(TEXT, (struct raft_subject){names.text, is_one(refusers)}, answer);
        if (reason != NO_REASON) {
            const struct raft_said_refusal refusal = {.reason = (enum raft_vote_reason)reason,
                                                      .candidate = answer.candidate,
                                                      .is_pre = is_pre};
            raft_say_why_refused(TEXT, is_one(refusers), refusal);
        }
    }
}

/* Tells the answers that leave in this step. The refusals are grouped by their reasons. */
static void tell_answers(struct story *story)
{
    const struct raft_plan *plan = story->plan;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        bool is_answer = message->kind == RAFT_PLAN_YES || message->kind == RAFT_PLAN_NO;
        if (message->leaves == story->number && is_answer) {
            take_sent_answer(story, message);
        }
    }

    for (uint32_t i = 0; i < plan->campaigns_count; i++) {
        if (plan->campaigns[i].timer_step < story->number) {
            tell_grants(story, i, true);
            tell_grants(story, i, false);
        }
    }

    for (int reason = 0; reason < REASONS; reason++) {
        tell_refusals(story, reason, true);
        tell_refusals(story, reason, false);
    }
}

static void tell_appends(struct story *story)
{
    const struct raft_plan *plan = story->plan;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (message->leaves == story->number && message->kind == RAFT_PLAN_APPEND) {
            SAY("n%u's first append tells the others that it leads.", plan->ids[message->from]);
            return;
        }
    }
}

/* -- what follows at the end of a step --------------------------------------------------------- */

static void tell_win(struct story *story, const struct actor *actor)
{
    const struct raft_candidacy *candidacy = &actor->campaign->candidacy;
    raft_say_win(OUTCOME, candidacy->id, candidacy->term, false);
    raft_say_why_won(OUTCOME, actor->votes, actor->campaign->voters, true);
}

/* Returns whether the vote completes a majority of pre-votes. */
static bool count_vote(struct story *story, const struct raft_plan_message *message)
{
    struct actor *actor = &story->actors[message->to];
    const struct raft_candidacy *candidacy = &actor->campaign->candidacy;

    actor->votes++;
    if (--actor->awaited > 0) {
        return false;
    }

    if (!message->is_pre && candidacy->is_elected) {
        tell_win(story, actor);
        actor->role = LEADER;
    }
    return message->is_pre && candidacy->has_requested_votes;
}

static void tell_passed(struct story *story, uint32_t passed)
{
    const struct actor *actor = &story->actors[__builtin_ctz(passed)];
    const struct raft_candidacy *candidacy = &actor->campaign->candidacy;
    char count[32];
    RESULT("With %s pre-votes, n%u may begin term %" PRIu64 ".", write_count(actor, " of ", count),
           candidacy->id, candidacy->term);
}

static bool is_late(const struct story *story, const struct raft_plan_message *message)
{
    if (message->kind == RAFT_PLAN_YES) {
        return !is_counted(story, message);
    }

    /* A candidate reports only the refusals that reach it in time, but not all of those. */
    const struct raft_answered *answer = find_answer(story, message);
    bool is_reported = answer != nullptr && answer->has_arrived;
    return message->kind == RAFT_PLAN_NO && !is_reported && !is_in_round(story, message);
}

static void take_append(struct story *story, const struct raft_plan_message *message)
{
    struct actor *actor = &story->actors[message->to];
    if (actor->role != LEARNER && actor->term <= message->term) {
        actor->role = FOLLOWER;
        actor->term = message->term;
    }
}

static void tell_arrivals(struct story *story)
{
    struct raft_plan *plan = story->plan;
    uint32_t late = 0;
    uint32_t passed = 0;
    for (size_t i = 0; i < plan->messages_count; i++) {
        struct raft_plan_message *message = &plan->messages[i];
        if (message->ends != story->number || message->fate != RAFT_SCRIPT_ARRIVES) {
            continue;
        }

        message->is_late = is_late(story, message);
        if (message->is_late) {
            late |= 1U << message->from;
        } else if (message->kind == RAFT_PLAN_APPEND) {
            take_append(story, message);
        } else if (message->kind == RAFT_PLAN_YES && is_in_round(story, message)) {
            passed |= count_vote(story, message) ? 1U << message->to : 0;
        }
    }

    if (passed != 0) {
        tell_passed(story, passed);
    }
    if (late != 0) {
        RESULT(is_one(late) ? "The answer of %s comes too late."
                            : "The answers of %s come too late.",
               name_nodes(story, late).text);
    }
}

/* Names the requests or the answers that arrive in a step in which nothing else happens. */
static void tell_stragglers(struct story *story, bool are_answers)
{
    const struct raft_plan *plan = story->plan;
    uint32_t senders = 0;
    uint32_t receivers = 0;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        bool is_answer = message->kind == RAFT_PLAN_YES || message->kind == RAFT_PLAN_NO;
        if (message->ends == story->number && message->fate == RAFT_SCRIPT_ARRIVES &&
            is_answer == are_answers) {
            senders |= 1U << message->from;
            receivers |= 1U << message->to;
        }
    }

    if (senders != 0) {
        SAY(is_one(senders) ? "An earlier message from %s reaches %s."
                            : "Earlier messages from %s reach %s.",
            name_nodes(story, senders).text, name_nodes(story, receivers).text);
    }
}

/* Returns the last step in which a request or an answer of this term's votes leaves. */
static uint32_t find_last_step(const struct raft_plan *plan, raft_term term)
{
    uint32_t last = 0;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (!message->is_pre && plan->campaigns[message->campaign].candidacy.term == term) {
            last = MAX(last, message->leaves);
        }
    }
    return last;
}

/* Says that nobody has won the term, once its last message has travelled. */
static void tell_failure(struct story *story)
{
    raft_term term = story->step->term;
    bool is_past = term < story->plan->campaigns[story->plan->campaigns_count - 1].candidacy.term;
    if (story->plan->term != 0) {
        is_past = term < story->plan->term;
    }
    if (!is_past || find_last_step(story->plan, term) != story->number) {
        return;
    }

    struct raft_round round;
    raft_elections_round(story->record->elections, term, story->record->view->voters, &round);
    if (round.result == RAFT_RESULT_ELECTED) {
        return;
    }

    if (round.result == RAFT_RESULT_SPLIT) {
        char split[RAFT_REASONS_TEXT];
        raft_reasons_round(story->record->elections, &round, split, sizeof split);
        RESULT("%s", split);
    } else if (round.voters != 0) {
        RESULT("Nobody gets the %u votes needed.", round.voters / 2 + 1);
    } else {
        RESULT("Nobody gets a majority.");
    }
}

/* -- the last step ----------------------------------------------------------------------------- */

/* No candidate of the replay has won so far. */
static void tell_open_end(struct story *story)
{
    struct raft_round round;
    char text[RAFT_SCRIPT_TEXT];
    raft_elections_round(story->record->elections, story->step->term, story->record->view->voters,
                         &round);

    /* A node that has missed a term may campaign in it long after it was won. */
    for (uint32_t i = 0; i < round.count; i++) {
        if (round.list[i]->is_elected) {
            SAY("n%u won term %" PRIu64 " earlier.", round.list[i]->id, round.term);
            RESULT("A term has at most one leader, so the next one needs a higher term.");
            return;
        }
    }

    raft_reasons_round(story->record->elections, &round, text, sizeof text);
    SAY("%s", text);
    RESULT("Nobody has won so far.");
}

static void tell_end(struct story *story)
{
    const struct raft_plan *plan = story->plan;
    const struct raft_plan_campaign *winner = &plan->campaigns[plan->winner];
    uint32_t counted = 0;
    uint32_t late = 0;
    for (size_t i = 0; i < plan->messages_count; i++) {
        const struct raft_plan_message *message = &plan->messages[i];
        if (message->campaign != plan->winner || message->is_pre) {
            continue;
        }

        if (is_counted(story, message)) {
            counted |= 1U << message->from;
        } else if (message->is_late && message->kind == RAFT_PLAN_YES) {
            late |= 1U << message->from;
        }
    }

    uint32_t votes = raft_elections_votes(&winner->candidacy, false);
    if (votes > (uint32_t)__builtin_popcount(counted)) {
        counted |= 1U << winner->place;
    }

    char count[32];
    const struct actor won = {.campaign = winner, .votes = votes};
    SAY("n%u leads term %" PRIu64 ", elected by %s: %s votes.", winner->candidacy.id, plan->term,
        name_nodes(story, counted).text, write_count(&won, " of ", count));
    if (late != 0) {
        SAY("The vote%s of %s came after the win.", is_one(late) ? "" : "s",
            name_nodes(story, late).text);
    }

    story->step->term = plan->term;
    describe_actors(story, story->step->before);
    describe_actors(story, story->step->after);
}

void raft_election_plan_narrate(struct raft_plan *plan, const struct raft_election_record *record,
                                struct raft_script *script)
{
    struct story story = {
        .plan = plan, .script = script, .record = record, .step = raft_script_add_step(script)};
    tell_beginning(&story);

    for (story.number = 1; story.number + 1 < plan->steps_count; story.number++) {
        story.step = raft_script_add_step(script);

        tell_timers(&story);
        tell_requests(&story, true);
        tell_requests(&story, false);
        tell_answers(&story);
        tell_appends(&story);
        story.step->is_before_term = story.begun < story.step->term;
        describe_actors(&story, story.step->before);

        tell_arrivals(&story);
        tell_failure(&story);
        describe_actors(&story, story.step->after);

        if (story.step->text[0] == '\0' && story.step->result[0] == '\0') {
            tell_stragglers(&story, false);
            tell_stragglers(&story, true);
        }
    }

    story.step = raft_script_add_step(script);
    if (plan->term != 0) {
        tell_end(&story);
    } else {
        tell_open_end(&story);
    }
}
