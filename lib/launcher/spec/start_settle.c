/* SPDX-License-Identifier: MIT
 *
 * Adjusts start states so that Raft could have produced them. A term that had a leader must not get
 * a second one: the second leader would create other entries with the same index and term, and the
 * replicas would stay different.
 */
#include "spec/start_state.h"

#include <sys/param.h>

static bool is_leader_or_candidate(const struct raft_start_state *state)
{
    return state->role == RAFT_START_LEADER || state->role == RAFT_START_CANDIDATE;
}

raft_term raft_start_last_term(const struct raft_start_state *state)
{
    return state->entries_count > 0 ? state->entries[state->entries_count - 1].term : 0;
}

raft_id raft_start_leader(const struct raft_start_state *states, uint32_t count, raft_term term)
{
    const struct raft_start_state *leader = nullptr;
    for (uint32_t i = 0; i < count; i++) {
        if (states[i].role == RAFT_START_LEADER && states[i].term == term) {
            return states[i].id;
        }

        /* Only the leader of a term creates its entries, so no other log that ends in this term is
         * longer than the leader's. */
        if (term != 0 && raft_start_last_term(&states[i]) == term &&
            (leader == nullptr || states[i].entries_count > leader->entries_count)) {
            leader = &states[i];
        }
    }

    return leader != nullptr ? leader->id : 0;
}

/* Returns the newest term that is known to have had a leader (`led` below); 0 = none. */
static raft_term find_led_term(const struct raft_start_state *states, uint32_t count)
{
    raft_term led = 0;
    for (uint32_t i = 0; i < count; i++) {
        bool leads = states[i].role == RAFT_START_LEADER;
        raft_term term = leads ? states[i].term : raft_start_last_term(&states[i]);
        led = MAX(led, term);
    }
    return led;
}

/* Moves the followers up to the newest term that had a leader. Those without a vote in that term
 * get a vote for its leader, so that they cannot elect another one. */
void raft_start_settle(struct raft_start_state *states, uint32_t count)
{
    raft_term led = find_led_term(states, count);
    raft_id leader = raft_start_leader(states, count, led);
    for (uint32_t i = 0; i < count; i++) {
        if (is_leader_or_candidate(&states[i]) || states[i].term > led) {
            continue;
        }

        if (states[i].term < led) {
            states[i].term = led;
            states[i].voted_for = 0; /* the vote was for an older term */
        }

        if (states[i].voted_for == 0) {
            states[i].voted_for = leader;
        }
    }
}

/* Is it certain that this node did not vote for the leader? Only a node in the leader's term can
 * tell. Either its vote is not for the leader, or its log proves it: the log has no entry of this
 * term, and is newer than the leader's log was at the election. */
static bool has_refused(const struct raft_start_state *voter, const struct raft_start_state *leader)
{
    if (voter->id == leader->id || voter->term != leader->term) {
        return false;
    }

    size_t count = leader->entries_count; /* of its log when it was elected */
    while (count > 0 && leader->entries[count - 1].term == leader->term) {
        count--;
    }

    const struct raft_last when_elected = {count, count > 0 ? leader->entries[count - 1].term : 0};
    const struct raft_last voter_last = {voter->entries_count, raft_start_last_term(voter)};
    return voter->voted_for != leader->id ||
           (voter_last.term < leader->term && raft_last_is_older(when_elected, voter_last));
}

raft_id raft_start_find_refusal(const struct raft_start_state *states, uint32_t count,
                                const struct raft_start_state *leader)
{
    uint32_t refused = 0;
    raft_id first = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (has_refused(&states[i], leader)) {
            if (first == 0) {
                first = states[i].id;
            }
            refused++;
        }
    }

    bool may_have_majority = 2 * (count - refused) > count;
    return may_have_majority ? 0 : first;
}

raft_term raft_start_find_open_term(const struct raft_start_state *states, uint32_t count)
{
    raft_term led = find_led_term(states, count);
    raft_id leader = raft_start_leader(states, count, led);
    uint32_t may_vote = 0;

    /* A node can still vote for a second leader if it is not past this term and has not voted for
     * the first one. */
    for (uint32_t i = 0; i < count; i++) {
        bool has_voted_for_leader = states[i].term == led && states[i].voted_for == leader;
        if (states[i].term <= led && !has_voted_for_leader) {
            may_vote++;
        }
    }

    return led > 0 && 2 * may_vote > count ? led : 0;
}
