/* SPDX-License-Identifier: MIT
 *
 * Gives the narrator the facts of the steps that are about elections (describe.h). A "step" is one
 * or more facts of the same kind, in recording->facts; a "fact" is one act of a node (fact.h).
 * recording->past is the state of all nodes after the step.
 */
#include <inttypes.h>

#include "base/text.h"
#include "narrator/reasons.h"
#include "raft/effect.h"
#include "recording/sentences/describe.h"

/* An answer's `refusal` is 0 for a yes, else 1 + the reason. */
static bool is_refused_for(const struct raft_fact *fact, enum raft_vote_reason reason)
{
    return fact->refusal == 1 + (uint64_t)reason;
}

/* The rival is the node whose timer would have ended next. It is mentioned only if both nodes were
 * on one side of the network, and this side had no leader. */
static bool is_race(const struct raft_recording *recording, const struct raft_fact *fact)
{
    const struct raft_scene *scene = &recording->past;
    const struct raft_scene_node *rival = raft_scene_find(scene, fact->peer);
    if (fact->cause != RAFT_TRIGGER_TIMEOUT || fact->earlier_candidate != 0 || rival == nullptr) {
        return false;
    }

    bool has_leader = false;
    for (const struct raft_scene_node *node = scene->nodes; node < scene->nodes + scene->count;
         node++) {
        has_leader |= node->role == RAFT_SCENE_LEADER && node->side == rival->side;
    }
    return !has_leader && rival->side == raft_scene_find(scene, fact->node)->side;
}

void raft_describe_ask(const struct raft_recording *recording, struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    struct raft_said_request request = {
        .is_pre = fact->is_pre,
        .follows_pre_vote = fact->follows_pre_vote,
        .is_simulated = recording->is_simulated,
        .term = fact->term,
        .trigger = {.kind = fact->cause, .leader = fact->peer, .silence_ms = fact->silence_ms},
        .earlier_candidate = (raft_id)fact->earlier_candidate};

    if (recording->facts.count == 1 && is_race(recording, fact)) {
        request.trigger.next = fact->peer;
        request.trigger.next_ms = fact->rival_left_ms;
        out->why.claim = RAFT_CLAIM_RACE;
        out->why.places = raft_describe_bit(recording, fact->peer);
    }

    /* The number of votes is sure only with one set of voters that the candidate uses too. */
    if (!recording->past.hides_majorities && !fact->has_other_members) {
        request.voters = raft_scene_voters(&recording->past);
    }

    struct raft_scene_group group = raft_describe_nodes(recording);
    raft_say_request(TELLING, raft_describe_subject(&group), &request);
}

/* Adds nothing for a yes, or for a user's program, which reports no reason for a refusal. */
static void explain_reason(const struct raft_recording *recording, bool is_one,
                           struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    bool is_voted = is_refused_for(fact, RAFT_VOTE_REASON_VOTED);
    if (fact->refusal == 0 || (is_voted && fact->voted_for == 0 && !fact->is_pre)) {
        return;
    }

    const struct raft_said_refusal refusal = {
        .reason = (enum raft_vote_reason)(fact->refusal - 1),
        .candidate = fact->peer,
        .is_pre = fact->is_pre,
        .voted_for = is_voted ? fact->voted_for : 0,
        .is_own_vote = is_one && fact->voted_for == fact->node,
        .leads = raft_scene_find(&recording->past, fact->node)->role == RAFT_SCENE_LEADER,
        .heard = fact->leader_heard};
    raft_say_why_refused(REASON, is_one, refusal);
}

/* Gives the most exact reason that is known for an answer. */
static void explain_answer(const struct raft_recording *recording, bool is_one,
                           struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];

    /* `logs` shares a union with `voted_for`, so it is not valid after a refusal for VOTED. */
    if (is_refused_for(fact, RAFT_VOTE_REASON_VOTED) || fact->logs == RAFT_LOGS_UNKNOWN) {
        explain_reason(recording, is_one, out);
        return;
    }

    if (!is_refused_for(fact, RAFT_VOTE_REASON_LOG)) {
        explain_reason(recording, is_one, out);
    }

    const struct raft_terms *log = &raft_scene_find(&recording->past, fact->peer)->log;
    char entry[RAFT_SCENE_ENTRIES];
    const char *last =
        log->last != 0 ? raft_scene_entries(log, log->last, log->last, entry) : nullptr;
    raft_say_logs(REASON, is_one, fact->peer, last, (enum raft_said_logs)fact->logs);
}

/* A vote is stored before it is sent, so the trouble of a disk explains why it arrives late or
 * never. `voters` is a mask of places. */
static void explain_disks(const struct raft_recording *recording, uint64_t voters,
                          struct raft_describe *out)
{
    for (uint32_t i = 0; i < recording->present.count; i++) {
        const struct raft_recording_info *info = &recording->infos[i];
        if (info->disk != nullptr && (voters & raft_describe_bit(recording, info->id)) != 0) {
            raft_say_unsent_vote(REASON, info->id, info->disk);
        }
    }
}

/* fact->node is a voter, and fact->peer the candidate. */
void raft_describe_answer(const struct raft_recording *recording, struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    struct raft_scene_group voters = raft_describe_nodes(recording);
    const struct raft_said_answer answer = {fact->peer, fact->is_pre, fact->refusal == 0,
                                            fact->term};
    raft_say_answer(TELLING, raft_describe_subject(&voters), answer);

    if (!answer.is_granted || !answer.is_pre) {
        explain_answer(recording, voters.count == 1, out);
    }
    if (answer.is_granted && !answer.is_pre) {
        explain_disks(recording, voters.places, out);
    }
}

void raft_describe_split(const struct raft_recording *recording, struct raft_describe *out)
{
    const struct raft_recording_facts *facts = &recording->facts;
    struct raft_candidate_votes list[RAFT_FACTS_MAX];
    for (uint32_t i = 0; i < facts->count; i++) {
        list[i] =
            (struct raft_candidate_votes){facts->list[i].peer, (uint32_t)facts->list[i].votes};
    }

    raft_say_split(SAID, facts->list[0].term, list, facts->count,
                   raft_scene_quorum(&recording->past));
    if (raft_scene_is_own(&recording->past.nodes[0])) {
        raft_say_retry(REASON, true);
    }
}

void raft_describe_won(const struct raft_recording *recording, struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];

    /* A joint configuration has no single majority. */
    uint32_t votes = recording->past.hides_majorities ? 0 : (uint32_t)fact->votes;
    raft_say_win(
        TELLING, fact->node,
        (struct raft_said_win){fact->is_unelected, fact->term, votes, (uint32_t)fact->voters});
}

void raft_describe_leave(const struct raft_recording *recording, struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    bool knows_why = raft_scene_is_own(raft_scene_find(&recording->past, fact->node));
    raft_say_step_down(SAID, fact->node, fact->term, !knows_why);

    if (knows_why) {
        WHY("%s", raft_reasons_step_down(fact->step_down));
    } else {
        raft_say_unseen_step_down(REASON, fact->step_down == 1 + RAFT_STEP_DOWN_TERM);
    }
}

void raft_describe_role(const struct raft_recording *recording, struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    struct raft_scene_group group = raft_describe_nodes(recording);
    if (fact->role == 0 && fact->term == 0) { /* 0 = not known */
        SAY(group.count == 1 ? "The role of %s is not known." : "The roles of %s are not known.",
            group.names);
        return;
    }

    SAY("%s %s", group.names, group.count == 1 ? "is" : "are");
    if (fact->role != 0) {
        SAY(group.count == 1 ? " a %s" : " %ss",
            raft_scene_role_name((enum raft_scene_role)fact->role));
    }
    SAY(fact->term != 0 ? " in term %" PRIu64 "." : ".", fact->term);
}
