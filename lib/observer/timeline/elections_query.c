/* SPDX-License-Identifier: MIT
 *
 * Answers questions about recorded elections: who got which votes, and how a term went.
 */
#include "timeline/elections.h"

#include <sys/param.h>

const struct raft_absent *raft_elections_absence(const struct raft_attendance *attendance,
                                                 raft_id id)
{
    for (uint32_t i = 0; i < attendance->absent_count; i++) {
        if (attendance->absent[i].id == id) {
            return &attendance->absent[i];
        }
    }
    return nullptr;
}

struct raft_elections raft_elections_since(const struct raft_elections *elections,
                                           uint64_t restored)
{
    struct raft_elections part = *elections;
    part.restored = restored;
    part.count = 0;
    for (size_t i = elections->all_count; i-- > 0;) {
        if (elections->all[i].restored == restored) {
            part.list = &elections->all[i];
            part.count++;
        }
    }
    return part;
}

const struct raft_config *raft_elections_members(const struct raft_elections *elections,
                                                 const struct raft_candidacy *candidacy,
                                                 const struct raft_config *present)
{
    if (candidacy->attendance.members.count > 0) {
        return &candidacy->attendance.members;
    }

    /* A simulated node shows its members only when it wins, or when they change. */
    return elections->founders.count > 0 ? &elections->founders : present;
}

/* GRANTED: the voter gave its vote. COUNTED: the vote has also reached the candidate. The voter's
 * record (its present state) names its only vote of the term, even if no event has shown it. So the
 * record overrides each answer except COUNTED, which says more. */
enum raft_answer raft_elections_vote(const struct raft_candidacy *candidacy,
                                     const struct raft_view_node *voter)
{
    const struct raft_answered *answer =
        raft_elections_answer(candidacy, voter->id, !candidacy->has_requested_votes);
    bool is_in_term = voter->has_record && voter->node.term == candidacy->term;
    raft_id vote = candidacy->has_requested_votes && is_in_term ? voter->node.vote : 0;
    bool is_counted = answer != nullptr && answer->answer == RAFT_ANSWER_COUNTED;

    if (vote == 0 || is_counted) {
        return answer != nullptr ? answer->answer : RAFT_ANSWER_NONE;
    }
    return vote == candidacy->id ? RAFT_ANSWER_GRANTED : RAFT_ANSWER_REFUSED;
}

uint32_t raft_elections_votes(const struct raft_candidacy *candidacy, bool is_pre)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < candidacy->answers_count; i++) {
        if (candidacy->answers[i].is_pre == is_pre &&
            candidacy->answers[i].answer == RAFT_ANSWER_COUNTED) {
            count++;
        }
    }
    /* Prefers the count that the candidate has reported: `count` always includes its own vote,
     * which is invalid if it removes itself. Pre-votes have no reported count. */
    return !is_pre && candidacy->counted != 0 ? candidacy->counted : count;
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

raft_id raft_elections_chosen(const struct raft_elections *elections, raft_term term, raft_id voter)
{
    for (size_t i = elections->count; i > 0; i--) {
        const struct raft_candidacy *candidacy = &elections->list[i - 1];
        const struct raft_answered *answer =
            candidacy->term == term ? raft_elections_answer(candidacy, voter, false) : nullptr;
        if (answer != nullptr &&
            (answer->answer == RAFT_ANSWER_GRANTED || answer->answer == RAFT_ANSWER_COUNTED)) {
            return candidacy->id;
        }
    }
    return 0;
}

struct raft_term_votes raft_elections_count(const struct raft_elections *elections, raft_term term,
                                            const raft_id voters[], uint32_t voters_count)
{
    struct raft_term_votes result = {};
    struct raft_reading_tally tally = {.quorum = voters_count / 2 + 1};
    const struct raft_candidacy *list[RAFT_NODES_MAX];
    uint32_t count = list_term(elections, term, list);

    for (uint32_t i = 0; i < count; i++) {
        uint32_t votes = 0;
        for (uint32_t k = 0; k < voters_count; k++) {
            if (raft_elections_chosen(elections, term, voters[k]) == list[i]->id) {
                votes++;
            }
        }

        if (votes > 0) {
            result.list[result.count++] = (struct raft_candidate_votes){list[i]->id, votes};
        }
        if (list[i]->has_requested_votes && list[i]->end == 0) {
            tally.candidates++;
        }
        tally.given += votes;
        tally.most = MAX(tally.most, votes);
    }

    tally.open = voters_count - MIN(tally.given, voters_count);
    result.is_split = raft_reading_is_split(&tally);
    return result;
}

/* Compares only the last attempt of each, because a node that is cut off tries for a long time. */
static bool overlap(const struct raft_candidacy *one, const struct raft_candidacy *other)
{
    return (one->end == 0 || one->end_seq >= other->attempt_seq) &&
           (other->end == 0 || other->end_seq >= one->attempt_seq);
}

/* Has this candidacy taken a vote that the winner has asked for? */
static bool has_taken_vote(const struct raft_candidacy *candidacy,
                           const struct raft_candidacy *winner)
{
    for (uint32_t i = 0; i < candidacy->answers_count; i++) {
        const struct raft_answered *vote = &candidacy->answers[i];
        if (vote->is_pre || vote->answer == RAFT_ANSWER_REFUSED) {
            continue;
        }

        const struct raft_answered *other = raft_elections_answer(winner, vote->voter, false);
        if (other != nullptr && other->answer == RAFT_ANSWER_REFUSED) {
            return true;
        }
    }
    return false;
}

static bool takes_precedence(const struct raft_candidacy *candidacy,
                             const struct raft_candidacy *other)
{
    if (candidacy->has_requested_votes != other->has_requested_votes) {
        return candidacy->has_requested_votes;
    }
    return candidacy->attempt_seq >= other->attempt_seq;
}

/* Returns the candidacy around which an election takes place: the winner, else the last one that
 * asked for votes, else the last one that asked for pre-votes. */
static const struct raft_candidacy *find_centre(const struct raft_candidacy *const list[],
                                                uint32_t count)
{
    const struct raft_candidacy *found = nullptr;
    for (uint32_t i = 0; i < count; i++) {
        if (list[i]->is_elected) {
            return list[i];
        }

        if (found == nullptr || takes_precedence(list[i], found)) {
            found = list[i];
        }
    }
    return found;
}

/* A vote binds its voter for the whole term, but a pre-vote has no effect once it has ended. */
static bool takes_part(const struct raft_candidacy *candidacy, const struct raft_candidacy *centre)
{
    if (candidacy == centre || candidacy->is_elected || overlap(candidacy, centre)) {
        return true;
    }
    if (!candidacy->has_requested_votes) {
        return false;
    }
    return !centre->is_elected || has_taken_vote(candidacy, centre);
}

/* Lists the candidacies that take part in the election of a term, by their beginning. */
static uint32_t list_election(const struct raft_elections *elections, raft_term term,
                              bool adds_lasting, const struct raft_candidacy *list[RAFT_NODES_MAX])
{
    uint32_t all = list_term(elections, term, list);
    const struct raft_candidacy *centre = find_centre(list, all);

    uint32_t count = 0;
    for (uint32_t i = 0; i < all; i++) {
        if (takes_part(list[i], centre) || (adds_lasting && list[i]->end == 0)) {
            list[count++] = list[i];
        }
    }
    return count;
}

bool raft_elections_saw_end(const struct raft_candidacy *candidacy)
{
    return candidacy->ending.kind != RAFT_ENDING_UNKNOWN &&
           candidacy->ending.kind != RAFT_ENDING_UNSEEN &&
           candidacy->ending.kind != RAFT_ENDING_UNELECTED;
}

/* A rival is another node that was a candidate in the same term at the same time. `asked` is when a
 * candidate asked for votes, and `end` is 0 while its candidacy lasts. */
bool raft_elections_has_rival(const struct raft_elections *elections,
                              const struct raft_candidacy *candidacy)
{
    bool has_rival = false;
    for (size_t i = 0; i < elections->count && candidacy->has_requested_votes; i++) {
        const struct raft_candidacy *other = &elections->list[i];
        if (other->term > candidacy->term && other->is_elected && other->end <= candidacy->asked) {
            return false; /* Its term was outdated when it asked, so no rival made it lose. */
        }

        bool overlaps = (other->end == 0 || other->end >= candidacy->asked) &&
                        (candidacy->end == 0 || candidacy->end >= other->asked);
        has_rival |= other->id != candidacy->id && other->term == candidacy->term &&
                     other->has_requested_votes && overlaps;
    }
    return has_rival;
}

/* Counts the voters that refused a candidate although they were not seen to vote for another. No
 * rival has taken these "withheld" votes. */
static uint32_t count_withheld(const struct raft_round *round,
                               const struct raft_candidacy *candidacy)
{
    uint32_t count = 0;
    for (const struct raft_answered *answer = candidacy->answers;
         answer < candidacy->answers + candidacy->answers_count; answer++) {
        bool is_withheld = !answer->is_pre && answer->answer == RAFT_ANSWER_REFUSED;
        for (uint32_t i = 0; i < round->count; i++) {
            const struct raft_answered *vote =
                raft_elections_answer(round->list[i], answer->voter, false);
            is_withheld &= vote == nullptr || vote->answer == RAFT_ANSWER_REFUSED;
        }

        if (is_withheld) {
            count++;
        }
    }
    return count;
}

void raft_elections_round(const struct raft_elections *elections, raft_term term, uint32_t voters,
                          struct raft_round *round)
{
    uint32_t candidates = 0;
    uint32_t rivals = 0;
    uint32_t rival_votes = 0;
    uint32_t most = 0; /* highest sum of a candidate's votes and count_withheld() */
    bool is_elected = false;
    /* elections->voters is the number before the first change of the members, or 0. The argument
     * `voters` is the fallback. It is certain for this term only if the members never changed. */
    bool knows_voters = elections->voters != 0 || !elections->has_changed;

    *round = (struct raft_round){.term = term};
    round->count = list_election(elections, term, false, round->list);

    for (uint32_t i = 0; i < round->count; i++) {
        const struct raft_candidacy *candidacy = round->list[i];
        uint32_t own_votes =
            candidacy->has_requested_votes ? raft_elections_votes(candidacy, false) : 0;
        is_elected |= candidacy->is_elected;
        knows_voters &= !candidacy->is_after_change;
        if (candidacy->has_requested_votes) {
            candidates++;
        }
        if (raft_elections_has_rival(elections, candidacy)) {
            rivals++;
            rival_votes += own_votes;
        }
        own_votes += count_withheld(round, candidacy);
        most = MAX(most, own_votes);
    }

    if (knows_voters && elections->voters != 0) {
        voters = elections->voters;
    }

    /* The term is judged as a whole, so no vote is open. */
    const struct raft_reading_tally tally = {
        .candidates = rivals, .given = rival_votes, .most = most, .quorum = voters / 2 + 1};

    round->voters = knows_voters ? voters : 0;
    for (uint32_t i = 0; i < round->count; i++) {
        if (round->list[i]->voters != 0) {
            round->voters = round->list[i]->voters;
        }
    }

    if (is_elected) {
        round->result = RAFT_RESULT_ELECTED;
    } else if (raft_reading_is_split(&tally)) {
        round->result = RAFT_RESULT_SPLIT;
    } else if (candidates > 0) {
        round->result = RAFT_RESULT_LOST;
    } else {
        round->result = RAFT_RESULT_NOT_STARTED;
    }
}

raft_term raft_elections_next_term(const struct raft_elections *elections, raft_term term,
                                   uint64_t begin, uint64_t end)
{
    raft_term next = UINT64_MAX;
    for (size_t i = 0; i < elections->count; i++) {
        const struct raft_candidacy *candidacy = &elections->list[i];
        bool is_inside = candidacy->begin >= begin && candidacy->begin < end;
        if (is_inside && candidacy->term > term && candidacy->term < next) {
            next = candidacy->term;
        }
    }
    return next != UINT64_MAX ? next : 0;
}

uint32_t raft_elections_newest(const struct raft_elections *elections,
                               const struct raft_candidacy *list[RAFT_NODES_MAX])
{
    raft_term begun = 0; /* the highest term in which votes were requested */
    for (size_t i = 0; i < elections->count; i++) {
        if (elections->list[i].has_requested_votes) {
            begun = MAX(begun, elections->list[i].term);
        }
    }

    const struct raft_candidacy *newest = nullptr;
    for (size_t i = 0; i < elections->count; i++) {
        const struct raft_candidacy *candidacy = &elections->list[i];

        /* A node that is cut off asks for pre-votes for the same old term again and again. */
        if (!candidacy->has_requested_votes && candidacy->term < begun) {
            continue;
        }

        if (newest == nullptr || candidacy->asked >= newest->asked) {
            newest = candidacy;
        }
    }

    uint32_t count = newest != nullptr ? list_election(elections, newest->term, true, list) : 0;
    for (uint32_t i = 1; i < count; i++) { /* insertion sort by `asked`, descending */
        const struct raft_candidacy *candidacy = list[i];
        uint32_t place = i;
        for (; place > 0 && list[place - 1]->asked <= candidacy->asked; place--) {
            list[place] = list[place - 1];
        }
        list[place] = candidacy;
    }
    return count;
}
