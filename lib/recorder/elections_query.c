/* SPDX-License-Identifier: MIT
 *
 * Answers questions about recorded elections: who got which votes, and how a term went.
 */
#include "recorder/elections.h"

enum raft_answer raft_elections_vote(const struct raft_candidacy *one,
                                     const struct raft_view_node *voter)
{
    const struct raft_answered *answer =
        raft_elections_answer(one, voter->id, !one->has_requested_votes);
    raft_id vote = one->has_requested_votes && voter->has_record && voter->node.term == one->term
                       ? voter->node.vote
                       : 0;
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

bool raft_elections_saw_end(const struct raft_candidacy *one)
{
    return one->ending.kind != RAFT_ENDING_UNKNOWN && one->ending.kind != RAFT_ENDING_UNSEEN &&
           one->ending.kind != RAFT_ENDING_UNELECTED;
}

bool raft_elections_has_rival(const struct raft_elections *elections,
                              const struct raft_candidacy *one)
{
    bool has_rival = false;
    for (size_t i = 0; i < elections->count && one->has_requested_votes; i++) {
        const struct raft_candidacy *other = &elections->list[i];
        if (other->term > one->term && other->is_elected && other->end <= one->asked) {
            return false;
        }
        has_rival |= other->id != one->id && other->term == one->term &&
                     other->has_requested_votes && (other->end == 0 || other->end >= one->asked) &&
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
    uint32_t most = 0;  /* of one candidate: its votes, and refusals by nodes that had one left */
    bool is_elected = false;
    bool is_known = elections->voters != 0 || !elections->has_changed;
    *round = (struct raft_round){.term = term};
    round->count = list_term(elections, term, round->list);
    for (uint32_t i = 0; i < round->count; i++) {
        const struct raft_candidacy *one = round->list[i];
        uint32_t own = one->has_requested_votes ? raft_elections_votes(one, false) : 0;
        is_elected |= one->is_elected;
        is_known &= !one->is_after_change;
        candidates += one->has_requested_votes ? 1 : 0;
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
