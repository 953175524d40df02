/* SPDX-License-Identifier: MIT
 *
 * Sentences about elections.
 */
#include <inttypes.h>

#include "raft/effect.h"
#include "recorder/tell.h"

/* Says why a node asks for votes at this scene. */
static void explain_timer(const struct raft_fact *fact, struct raft_tell *tell)
{
    if (fact->is_asked || fact->is_sure) {
        return;
    }
    if (fact->number > 0) {
        WHY("n%u had heard no leader for %" PRIu64 " ms.", fact->node, fact->number);
    }
    if (fact->peer != 0) {
        WHY("%sIts timer ended first: that of n%u had %" PRIu64 " ms left.",
            fact->number > 0 ? " " : "", fact->peer, fact->limit);
    }
}

void raft_tell_ask(const struct raft_recording *recording, struct raft_tell *tell)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    uint32_t quorum = raft_scene_quorum(&recording->past);
    uint32_t voters = raft_scene_voters(&recording->past);
    struct raft_tell_group group;
    raft_tell_gather(recording, &group);
    bool is_one = group.count == 1;
    if (fact->is_asked && fact->peer != 0) {
        SAY("n%u asks n%u to take over. n%u begins term %" PRIu64
            ", votes for itself and asks the others.",
            fact->peer, fact->node, fact->node, fact->term);
        if (!recording->past.is_joint) {
            WHY("A leader needs %u of %u votes.", quorum, voters);
        }
        return;
    } else if (fact->is_asked) {
        SAY("%s %s told to stand for election.", group.names, is_one ? "is" : "are");
    } else if (fact->is_sure) {
        SAY("A majority would vote for %s.", group.names);
    } else if (is_one) {
        SAY("The timer of %s ends before it hears a leader.", group.names);
    } else {
        SAY("The timers of %s end before they hear a leader.", group.names);
    }
    if (fact->is_pre) {
        SAY(" %s whether the others would vote for %s.", is_one ? "It asks" : "They ask",
            is_one ? "it" : "them");
        explain_timer(fact, tell);
        WHY("%sThis pre-vote begins no term yet: for that, a majority must say yes.",
            tell->why[0] != '\0' ? " " : "");
        return;
    }
    SAY(is_one ? " It begins term %" PRIu64 ", votes for itself and asks the others."
               : " Each begins term %" PRIu64 ", votes for itself and asks the others.",
        fact->term);
    explain_timer(fact, tell);
    if (recording->past.is_joint) {
        return;
    }
    WHY("%sA leader needs %u of %u votes%s.", tell->why[0] != '\0' ? " " : "", quorum, voters,
        voters > 1 ? ", also while some nodes are down" : "");
}

/* The voters that gave a candidate the same answer. */
struct answers {
    const struct raft_fact *fact; /* of the first one */
    struct raft_tell_group group;
};

/* Have all of them voted for the same node? */
static bool is_common_vote(const struct raft_recording *recording, const struct answers *answers)
{
    raft_id vote = 0;
    bool is_common = true;
    for (uint32_t i = 0; i < recording->past.count; i++) {
        const struct raft_scene_node *node = &recording->past.nodes[i];
        if ((answers->group.places >> i & 1) != 0) {
            is_common &= node->vote != 0 && (vote == 0 || vote == node->vote);
            vote = node->vote;
        }
    }
    return is_common;
}

static void refuse(const struct raft_recording *recording, const struct answers *answers,
                   struct raft_tell *tell)
{
    const struct raft_fact *fact = answers->fact;
    const struct raft_scene_node *voter = raft_tell_find(recording, fact->node);
    const char *names = answers->group.names;
    bool is_one = answers->group.count == 1;
    SAY("%s %s n%u: ", names, is_one ? "refuses" : "refuse", fact->peer);
    switch ((enum raft_vote_reason)(fact->number - 1)) {
    case RAFT_VOTE_REASON_TERM:
        SAY("the term of n%u is over.", fact->peer);
        break;
    case RAFT_VOTE_REASON_VOTED:
        if (is_one && voter != NULL && voter->vote == voter->id) {
            SAY("it has voted for itself.");
        } else if (voter != NULL && voter->vote != fact->peer &&
                   is_common_vote(recording, answers)) {
            SAY("%s voted for n%u.", is_one ? "it has" : "they have", voter->vote);
        } else {
            SAY("%s voted for another.", is_one ? "it has" : "they have");
        }
        if (tell->why[0] == '\0') {
            WHY("A node has one vote in each term.");
        }
        break;
    case RAFT_VOTE_REASON_LOG:
        SAY("%s newer.", is_one ? "its own log is" : "their own logs are");
        break;
    case RAFT_VOTE_REASON_LEADER:
        if (fact->limit > 0 && is_one) {
            SAY("it has heard its leader %" PRIu64 " ms ago.", fact->limit - 1);
        } else {
            SAY("%s heard a leader a short time ago.", is_one ? "it has" : "they have");
        }
        break;
    case RAFT_VOTE_REASON_REPAIRING:
        SAY("%s lost entries, and may vote only when %s them again.",
            is_one ? "it has" : "they have", is_one ? "it has" : "they have");
        break;
    }
}

static struct raft_last last_of(const struct raft_scene_node *node)
{
    return (struct raft_last){.index = node->log.last, .term = raft_trail_last_term(&node->log)};
}

/* Raft paper 5.4.1. */
static void compare_logs(const struct raft_recording *recording, const struct raft_fact *fact,
                         struct raft_tell *tell)
{
    const struct raft_scene_node *voter = raft_tell_find(recording, fact->node);
    const struct raft_scene_node *candidate = raft_tell_find(recording, fact->peer);
    if (voter == NULL || candidate == NULL) {
        return;
    }
    struct raft_last mine = last_of(voter);
    struct raft_last other = last_of(candidate);
    bool is_refused = fact->number != 0;
    if (mine.term == 0 || other.term == 0 || raft_last_is_older(other, mine) != is_refused ||
        mine.term == other.term) {
        if (is_refused && mine.term == other.term && other.index < mine.index && mine.term != 0) {
            WHY("Both logs end with term %" PRIu64 ", but that of n%u is longer.", mine.term,
                voter->id);
        }
        return;
    }
    WHY("The log of n%u ends with term %" PRIu64 ", that of n%u with term %" PRIu64
        ". The higher last term counts as newer, not the longer log.",
        candidate->id, other.term, voter->id, mine.term);
}

/* Groups the answers by candidate and reason, and returns the number of groups. */
static uint32_t group_answers(const struct raft_recording *recording, struct answers *list)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        const struct raft_fact *fact = &recording->facts.list[i];
        uint32_t place = 0;
        while (place < count &&
               (list[place].fact->peer != fact->peer || list[place].fact->number != fact->number)) {
            place++;
        }
        if (place == count) {
            list[count++] = (struct answers){.fact = fact};
        }
        list[place].group.places |= raft_tell_place(recording, fact->node);
    }
    return count;
}

void raft_tell_answer(const struct raft_recording *recording, struct raft_tell *tell)
{
    static struct answers list[RAFT_FACTS_MAX];
    uint32_t count = group_answers(recording, list);
    const struct raft_fact *compared = NULL;
    for (uint32_t i = 0; i < count; i++) {
        const struct raft_fact *fact = list[i].fact;
        struct raft_tell_group *group = &list[i].group;
        raft_tell_names(recording, group);
        SAY("%s", i > 0 ? " " : "");
        if (fact->number != 0) {
            refuse(recording, &list[i], tell);
        } else if (fact->is_pre) {
            SAY("%s would vote for n%u.", group->names, fact->peer);
        } else {
            SAY("%s %s for n%u.", group->names, group->count == 1 ? "votes" : "vote", fact->peer);
        }
        bool is_about_logs = fact->number == 0 || fact->number == RAFT_VOTE_REASON_LOG + 1;
        compared = is_about_logs && (compared == NULL || fact->number != 0) ? fact : compared;
    }
    if (compared != NULL && tell->why[0] == '\0') {
        compare_logs(recording, compared, tell);
    }
    if (tell->why[0] == '\0' && recording->facts.list[0].is_pre) {
        WHY("These answers are no votes yet, and promise nothing.");
    } else if (tell->why[0] == '\0' && list[0].fact->number == 0) {
        WHY("%s had not voted in term %" PRIu64 ", and the log of n%u is not behind.",
            list[0].group.count == 1 ? "It" : "They", list[0].fact->term, list[0].fact->peer);
    }
}

void raft_tell_split(const struct raft_recording *recording, struct raft_tell *tell)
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
    SAY(". A leader needs %u.", raft_scene_quorum(scene));
    WHY("Too few votes of this term are left, so nobody can win it. The next timer that ends "
        "begins "
        "another term, in which each node votes anew.");
}

void raft_tell_won(const struct raft_recording *recording, struct raft_tell *tell)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    char text[64];
    SAY("n%u has %" PRIu64 " of %" PRIu64 " votes: it leads term %" PRIu64 ".", fact->node,
        fact->number, fact->limit, fact->term);
    if (fact->last > 0) {
        SAY(" It appends %s, which contains no command, and sends it.",
            raft_tell_entries(text, fact->first, fact->last));
    }
    raft_tell_state(recording, tell);
}

void raft_tell_leave(const struct raft_recording *recording, struct raft_tell *tell)
{
    static const char *const reasons[] = {
        [RAFT_STEP_DOWN_TERM] = ": it has heard of a higher term",
        [RAFT_STEP_DOWN_LEADER] = ": it has heard another leader of its term",
        [RAFT_STEP_DOWN_QUORUM] = ": it hears no majority any more",
        [RAFT_STEP_DOWN_DISK] = ": its disk is full",
        [RAFT_STEP_DOWN_REMOVED] = ": it is not a voter any more",
        [RAFT_STEP_DOWN_DISK_HANGS] = ": its disk does not answer"};
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        const struct raft_fact *fact = &recording->facts.list[i];
        size_t reason = fact->number - 1;
        SAY("%sn%u stops leading term %" PRIu64 "%s.", i > 0 ? " " : "", fact->node, fact->term,
            fact->number > 0 && reason < sizeof reasons / sizeof reasons[0] ? reasons[reason] : "");
    }
    raft_tell_state(recording, tell);
}
