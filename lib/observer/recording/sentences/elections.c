/* SPDX-License-Identifier: MIT
 *
 * Writes the sentences for the steps of a recording that are about elections (describe.h). A "step"
 * is one or more facts of the same kind, in recording->facts; a "fact" is one act of a node
 * (fact.h). recording->past is the state of all nodes after the step. SAY appends to the sentence
 * about what has happened, and WHY to its explanation.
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

/* Explains a timeout. The rival is the node whose timer would have ended next. It is mentioned only
 * if both nodes were on one side of the network, and this side had no leader. */
static void explain_timer(const struct raft_recording *recording, struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    const struct raft_scene_node *rival = raft_scene_find(&recording->past, fact->peer);

    bool is_race =
        rival != nullptr && rival->side == raft_scene_find(&recording->past, fact->node)->side;
    for (uint32_t i = 0; i < recording->past.count && is_race; i++) {
        const struct raft_scene_node *node = &recording->past.nodes[i];
        is_race = node->role != RAFT_SCENE_LEADER || node->side != rival->side;
    }

    if (fact->silence_ms > 0) {
        WHY("Its timer expired %" PRIu64 " ms after the last heartbeat. ", fact->silence_ms);
    }

    if (fact->earlier_candidate != 0) {
        WHY("It had timed out before n%" PRIu64 " asked. ", fact->earlier_candidate);
    } else if (is_race) {
        /* Notes what the explanation claims, and about which node. */
        out->why.claim = RAFT_CLAIM_RACE;
        out->why.places = raft_describe_bit(recording, fact->peer);
        WHY("The timer of n%u had %" PRIu64 " ms left. ", fact->peer, fact->rival_left_ms);
    }
}

void raft_describe_ask(const struct raft_recording *recording, struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    struct raft_scene_group group = raft_describe_nodes(recording);
    const struct raft_said_request request = {fact->is_pre, fact->cause == RAFT_TRIGGER_TIMEOUT,
                                              fact->term};
    raft_say_request(SAID, raft_describe_subject(&group), request);

    if (fact->cause == RAFT_TRIGGER_TIMEOUT && recording->facts.count == 1) {
        explain_timer(recording, out);
    } else if (fact->cause == RAFT_TRIGGER_COMMAND) {
        WHY("%s made the election timer expire early. ",
            recording->is_simulated ? "The simulator" : "The command raftctl campaign");
    } else if (fact->cause == RAFT_TRIGGER_TRANSFER) {
        WHY("n%u has asked it to take over. ", fact->peer);
    } else if (fact->cause == RAFT_TRIGGER_PORT_CLOSED) {
        WHY("The port of leader n%u is closed, so there is no need to wait for the timeout. ",
            fact->peer);
    } else if (fact->follows_pre_vote) {
        WHY("A majority has said yes in the pre-vote. ");
    }

    raft_say_why_request(REASON, fact->is_pre);

    /* The number of votes is sure only with one set of voters that the candidate uses too. */
    if (!fact->is_pre && !recording->past.hides_majorities && !fact->has_other_members) {
        WHY(" It needs %u of %u votes.", raft_scene_quorum(&recording->past),
            raft_scene_voters(&recording->past));
    }
}

/* Adds nothing for a user's program, which reports no reason for a refusal. */
static void explain_refusal(const struct raft_fact *fact, bool is_one, struct raft_describe *out)
{
    bool is_voted = is_refused_for(fact, RAFT_VOTE_REASON_VOTED);
    if (is_voted && fact->voted_for == 0 && !fact->is_pre) {
        return;
    }

    const struct raft_said_refusal refusal = {.reason = (enum raft_vote_reason)(fact->refusal - 1),
                                              .candidate = fact->peer,
                                              .is_pre = fact->is_pre,
                                              .voted_for = is_voted ? fact->voted_for : 0,
                                              .is_own_vote =
                                                  is_one && fact->voted_for == fact->node};
    raft_say_why_refused(REASON, is_one, refusal);
}

/* Gives the reason that the voters have reported, if they have refused. */
static void explain_reason(const struct raft_recording *recording, bool is_one,
                           struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];

    /* These details differ between voters, so they are given only for a single one. */
    if (is_refused_for(fact, RAFT_VOTE_REASON_LEADER) && is_one) {
        if (raft_scene_find(&recording->past, fact->node)->role == RAFT_SCENE_LEADER) {
            WHY("It is a leader itself.");
            return;
        }
        if (fact->leader_heard > 0) { /* It is 1 + the milliseconds. */
            WHY("It heard from its leader %" PRIu64 " ms ago.", fact->leader_heard - 1);
            return;
        }
    }

    if (fact->refusal != 0) {
        explain_refusal(fact, is_one, out);
    }
}

/* Gives the most exact reason that is known for an answer. */
static void explain_answer(const struct raft_recording *recording, bool is_one,
                           struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    if (fact->refusal == 0 && fact->is_pre) {
        WHY("These answers are not votes, and promise nothing.");
        return;
    }

    /* `logs` shares a union with `voted_for`, so it is not valid after a refusal for VOTED. */
    if (is_refused_for(fact, RAFT_VOTE_REASON_VOTED) || fact->logs == RAFT_LOGS_UNKNOWN) {
        explain_reason(recording, is_one, out);
        return;
    }

    if (fact->refusal != 0 && !is_refused_for(fact, RAFT_VOTE_REASON_LOG)) {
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
            WHY("%sThe disk of n%u %s. Its vote is sent only after it is stored.",
                out->why.text[0] != '\0' ? " " : "", info->id, info->disk);
        }
    }
}

/* fact->node is a voter, and fact->peer the candidate. */
void raft_describe_answer(const struct raft_recording *recording, struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    struct raft_scene_group voters = raft_describe_nodes(recording);
    bool is_vote = fact->refusal == 0 && !fact->is_pre;

    /* Only a vote binds its voter to a term. */
    const struct raft_said_answer answer = {fact->peer, fact->is_pre, fact->refusal == 0,
                                            is_vote ? fact->term : 0};
    raft_say_answer(SAID, raft_describe_subject(&voters), answer);

    explain_answer(recording, voters.count == 1, out);
    if (is_vote) {
        explain_disks(recording, voters.places, out);
    }
}

void raft_describe_split(const struct raft_recording *recording, struct raft_describe *out)
{
    const struct raft_scene *scene = &recording->past;
    raft_term term = recording->facts.list[0].term;
    struct raft_said_tally list[RAFT_NODES_MAX];
    uint32_t count = 0;

    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *candidate = &scene->nodes[i];
        uint32_t votes = 0;
        for (uint32_t j = 0; j < scene->count; j++) {
            const struct raft_scene_node *voter = &scene->nodes[j];
            if (voter->votes && voter->term == term && voter->vote == candidate->id) {
                votes++;
            }
        }
        if (votes > 0) {
            list[count++] = (struct raft_said_tally){candidate->id, votes};
        }
    }

    raft_say_split(SAID, term, list, count, raft_scene_quorum(scene));
    if (raft_scene_is_own(&scene->nodes[0])) {
        raft_say_retry(REASON);
        raft_say_why_retry(REASON);
    }
}

void raft_describe_won(const struct raft_recording *recording, struct raft_describe *out)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    raft_say_win(SAID, fact->node, fact->term, fact->is_unelected);
    if (fact->is_unelected) {
        raft_say_unelected(REASON);
    }

    /* A joint configuration has no single majority, and 0 votes means that they were not read. */
    if (!recording->past.hides_majorities && fact->votes != 0) {
        raft_say_why_won(REASON, fact->votes, fact->voters, false);
    }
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
