/* SPDX-License-Identifier: MIT
 *
 * Sentences about elections.
 * recording_internal.h explains the fields way, number and limit of each kind of fact.
 */
#include <inttypes.h>

#include "raft/effect.h"
#include "recorder/describe.h"
#include "recorder/reasons.h"

/* The timers were in a race only if the other node heard no leader either. */
static void explain_timer(const struct raft_recording *recording, struct raft_describe *tell)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    const struct raft_scene_node *rival = raft_scene_find(&recording->past, fact->peer);
    bool is_race =
        rival != NULL && rival->side == raft_scene_find(&recording->past, fact->node)->side;
    for (uint32_t i = 0; i < recording->past.count && is_race; i++) {
        const struct raft_scene_node *node = &recording->past.nodes[i];
        is_race = node->role != RAFT_SCENE_LEADER || node->side != rival->side;
    }
    if (fact->number > 0) {
        WHY("It had heard no heartbeat for %" PRIu64 " ms. ", fact->number);
    }
    if (fact->first != 0) {
        WHY("It had timed out before n%" PRIu64 " asked. ", fact->first);
    } else if (is_race) {
        tell->why.claim = RAFT_CLAIM_RACE;
        tell->why.places = raft_describe_bit(recording, fact->peer);
        WHY("The timer of n%u had %" PRIu64 " ms left. ", fact->peer, fact->limit);
    }
}

void raft_describe_ask(const struct raft_recording *recording, struct raft_describe *tell)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    struct raft_scene_group group = raft_describe_nodes(recording);
    const char *s = group.count == 1 ? "s" : "";
    SAY("%s ", group.names);
    if (fact->way == RAFT_FACT_TIMER) {
        SAY("time%s out and ", s);
    }
    if (fact->is_pre) {
        SAY("ask%s for pre-votes.", s);
    } else {
        SAY("begin%s an election for term %" PRIu64 ".", s, fact->term);
    }
    if (fact->way == RAFT_FACT_TIMER && recording->facts.count == 1) {
        explain_timer(recording, tell);
    } else if (fact->way == RAFT_FACT_COMMAND) {
        WHY("%s has ended the election timer early. ",
            recording->is_simulated ? "The simulator" : "The command raftctl campaign");
    } else if (fact->way == RAFT_FACT_TRANSFER) {
        WHY("n%u has asked it to take over. ", fact->peer);
    } else if (fact->way == RAFT_FACT_PRE_VOTES) {
        WHY("A majority has said yes in the pre-vote. ");
    }
    if (fact->is_pre) {
        WHY("A pre-vote asks whether the others would vote. It begins no term.");
        return;
    }
    WHY("A candidate votes for itself and asks the others with RequestVote.");
    if (!recording->past.is_joint && !fact->has_other_members) {
        WHY(" It needs %u of %u votes.", raft_scene_quorum(&recording->past),
            raft_scene_voters(&recording->past));
    }
}

/* Compares the ends of the logs of voter and candidate (Raft paper 5.4.1). */
static void compare_logs(const struct raft_fact *fact, const struct raft_scene_node *candidate,
                         const char *whose, struct raft_describe *tell)
{
    static const char *const ends[] = {
        [RAFT_FACT_NOT_LONGER] = "has the same last term, and no more entries.",
        [RAFT_FACT_LOWER_TERM] = "ends with a lower term, so it is less up-to-date.",
        [RAFT_FACT_LOWER_TERM_LONGER] =
            "is longer, but ends with a lower term: the last term counts before the length.",
        [RAFT_FACT_LONGER] = "ends with the same term and is longer, so it is more up-to-date.",
        [RAFT_FACT_HIGHER_TERM] = "ends with a higher term, so it is more up-to-date."};
    char entry[RAFT_SCENE_ENTRIES];
    raft_index last = candidate->log.last;
    if (last == 0) {
        WHY("The log of n%u is empty. %s log is %s.", fact->peer, whose,
            fact->number == 0 ? "empty too" : "more up-to-date");
    } else {
        WHY("The log of n%u ends at %s. %s log %s", fact->peer,
            raft_scene_entries(&candidate->log, last, last, entry), whose, ends[fact->way]);
    }
}

/* Adds nothing for a program, which does not tell why it refuses. */
static void explain_refusal(const struct raft_fact *fact, bool is_one, struct raft_describe *tell)
{
    const char *who = is_one ? "It has" : "They have";
    switch ((enum raft_vote_reason)(fact->number - 1)) {
    case RAFT_VOTE_REASON_TERM:
        WHY("%s a later term than the request.", who);
        break;
    case RAFT_VOTE_REASON_VOTED:
        if (fact->way != 0) {
            WHY(is_one && fact->way == fact->node ? "%s voted for itself." : "%s voted for n%u.",
                who, fact->way);
            WHY(" A node has one vote in each term.");
        } else if (fact->is_pre) {
            WHY("%s already voted in the term of the request.", who);
        }
        break;
    case RAFT_VOTE_REASON_LOG:
        WHY("%s a log that is more up-to-date.", who);
        break;
    case RAFT_VOTE_REASON_LEADER:
        WHY("%s heard a leader a short time ago, or may have, and %s no other one meanwhile.", who,
            is_one ? "elects" : "elect");
        break;
    case RAFT_VOTE_REASON_REPAIRING:
        WHY("%s lost entries, and may vote only after getting them again.", who);
        break;
    }
}

void raft_describe_answer(const struct raft_recording *recording, struct raft_describe *tell)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    const struct raft_scene_node *candidate = raft_scene_find(&recording->past, fact->peer);
    struct raft_scene_group group = raft_describe_nodes(recording);
    bool is_one = group.count == 1;
    const char *verb = fact->is_pre        ? (fact->number == 0 ? "would vote" : "would not vote")
                       : fact->number == 0 ? (is_one ? "votes" : "vote")
                                           : (is_one ? "refuses to vote" : "refuse to vote");
    bool is_vote = fact->number == 0 && !fact->is_pre; /* A refusal does not name its term. */
    SAY("%s %s for n%u", group.names, verb, fact->peer);
    SAY(is_vote && fact->term != 0 ? " in term %" PRIu64 "." : ".", fact->term);
    if (fact->number == 0 && fact->is_pre) {
        WHY("These answers are not votes, and promise nothing.");
    } else if (fact->way != 0 && fact->number != 1 + RAFT_VOTE_REASON_VOTED) {
        compare_logs(fact, candidate, is_one ? "The voter’s" : "Each voter’s", tell);
    } else if (fact->number == 1 + RAFT_VOTE_REASON_LEADER && is_one &&
               raft_scene_find(&recording->past, fact->node)->role == RAFT_SCENE_LEADER) {
        WHY("It is a leader itself.");
    } else if (fact->number == 1 + RAFT_VOTE_REASON_LEADER && is_one && fact->limit > 0) {
        WHY("It has heard its leader %" PRIu64 " ms ago.", fact->limit - 1);
    } else if (fact->number != 0) {
        explain_refusal(fact, is_one, tell);
    }
}

void raft_describe_split(const struct raft_recording *recording, struct raft_describe *tell)
{
    const struct raft_scene *scene = &recording->past;
    raft_term term = recording->facts.list[0].term;
    uint32_t count = 0;
    SAY("Split vote in term %" PRIu64 ": ", term);
    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *candidate = &scene->nodes[i];
        uint32_t votes = 0;
        for (uint32_t j = 0; j < scene->count; j++) {
            const struct raft_scene_node *voter = &scene->nodes[j];
            votes += voter->votes && voter->term == term && voter->vote == candidate->id ? 1 : 0;
        }
        if (votes > 0) {
            SAY("%sn%u gets %u vote%s", count++ > 0 ? ", " : "", candidate->id, votes,
                votes == 1 ? "" : "s");
        }
    }
    SAY(".");
    WHY("A leader needs %u%s.", raft_scene_quorum(scene),
        !raft_scene_knows(&scene->nodes[0], RAFT_KNOWN_TIMER)
            ? ""
            : ", so no candidate can win this term. Each node waits for a new random time, so that "
              "one of them is likely to begin the next term alone");
}

void raft_describe_won(const struct raft_recording *recording, struct raft_describe *tell)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    bool is_majority = fact->number > fact->limit / 2;
    SAY("n%u %s the leader", fact->node, fact->peer != 0 ? "acts as" : "becomes");
    SAY(fact->term != 0 ? " of term %" PRIu64 "." : ".", fact->term);
    WHY("%s", fact->peer != 0 ? "It was not seen to ask for votes in this term." : "");
    if (recording->past.is_joint || fact->number == 0) { /* 0: the votes were not read. */
        return;
    }
    WHY(is_majority ? "It has received %" PRIu64 " of %" PRIu64 " votes. That is a majority, so it "
                      "needs no more answers."
                    : "Only %" PRIu64 " of %" PRIu64 " votes for it were seen.",
        fact->number, fact->limit);
}

void raft_describe_leave(const struct raft_recording *recording, struct raft_describe *tell)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    bool is_told =
        raft_scene_knows(raft_scene_find(&recording->past, fact->node), RAFT_KNOWN_TIMER);
    SAY("n%u %s leading", fact->node, is_told ? "stops" : "has stopped");
    SAY(fact->term != 0 ? " term %" PRIu64 "." : ".", fact->term);
    WHY("%s", is_told ? raft_reasons_step_down(fact->number) : "It was not seen when or why.");
}

void raft_describe_role(const struct raft_recording *recording, struct raft_describe *tell)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    struct raft_scene_group group = raft_describe_nodes(recording);
    if (fact->way == 0 && fact->term == 0) {
        SAY(group.count == 1 ? "The role of %s is not known." : "The roles of %s are not known.",
            group.names);
        return;
    }
    SAY("%s %s", group.names, group.count == 1 ? "is" : "are");
    if (fact->way != 0) {
        SAY(group.count == 1 ? " a %s" : " %ss",
            raft_scene_role_name((enum raft_scene_role)fact->way));
    }
    SAY(fact->term != 0 ? " in term %" PRIu64 "." : ".", fact->term);
}
