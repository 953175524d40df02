/* SPDX-License-Identifier: MIT */
/* The role, term and vote of a node after one of its acts. */
#include "view/reading_acts.h"

#include "raft/effect.h"
#include "raft/vote_refusal.h"

/* `campaign` only ends the timer, so its effect arrives as an ordinary timeout within this time. */
constexpr raft_time CAMPAIGN_US = 1000000;

static void add_refusal(const struct raft_reading *reading, const struct raft_shm_event *event,
                        struct raft_reading_answer *answer)
{
    struct raft_refused_vote refusal;
    if (!raft_shm_read_refusal(event, &refusal)) {
        answer->term = raft_refusal_request_term(event->trace.refusal);
        return;
    }

    answer->term = refusal.facts.term;
    answer->has_reason = true;
    answer->reason = refusal.reason;
    answer->heard = refusal.heard;
    answer->voter_log = refusal.facts.voter_log;
    answer->candidate_log = refusal.facts.candidate_log;

    /* The refusals of old runs have no facts. */
    answer->leads = refusal.facts.leads != 0 ||
                    raft_reading_find(reading, answer->voter)->state.role == RAFT_READING_LEADER;
}

struct raft_reading_answer raft_reading_answer_of(const struct raft_reading *reading,
                                                  const struct raft_shm_event *event)
{
    uint64_t code = event->trace.code;
    raft_id peer = (raft_id)event->trace.peer;
    bool has_arrived = code == RAFT_TRACE_VOTE_RECEIVED || code == RAFT_TRACE_VOTE_DENIED;
    struct raft_reading_answer answer = {.voter = has_arrived ? peer : event->node,
                                         .candidate = has_arrived ? event->node : peer,
                                         .is_pre = event->trace.is_pre,
                                         .is_granted = code == RAFT_TRACE_VOTE_GRANTED ||
                                                       code == RAFT_TRACE_VOTE_RECEIVED,
                                         .has_arrived = has_arrived};

    if (code == RAFT_TRACE_VOTE_GRANTED) {
        answer.term = event->trace.term;
    } else if (code == RAFT_TRACE_VOTE_REFUSED) {
        add_refusal(reading, event, &answer);
    }
    return answer;
}

static void set_vote(struct raft_reading_state *state, raft_id candidate, raft_term term)
{
    state->term = term;
    state->vote = candidate;
    state->vote_term = term;
}

static bool apply_vote(struct raft_reading_state *state, const struct raft_shm_event *event)
{
    /* A pre-vote does not bind the voter. */
    if (event->trace.is_pre) {
        return false;
    }

    /* A user's program may send its vote when it is in a later term already. */
    if (event->trace.term < state->term) {
        return false;
    }

    /* A vote in its own term does not end the voter's request for pre-votes. */
    if (state->role != RAFT_READING_PRE_VOTE || event->trace.term != state->term) {
        state->role = RAFT_READING_FOLLOWER;
    }

    set_vote(state, (raft_id)event->trace.peer, event->trace.term);
    return true;
}

bool raft_reading_apply_act(struct raft_reading_state *state, const struct raft_shm_event *event)
{
    switch (event->trace.code) {
    case RAFT_TRACE_PRE_VOTE_STARTED:
        state->role = RAFT_READING_PRE_VOTE;
        return true;
    case RAFT_TRACE_ELECTION_STARTED:
        state->role = RAFT_READING_CANDIDATE;
        set_vote(state, event->node, event->trace.term);
        return true;
    case RAFT_TRACE_VOTE_GRANTED:
        return apply_vote(state, event);
    case RAFT_TRACE_WON:
        state->role = RAFT_READING_LEADER;
        set_vote(state, event->node, state->term);
        return true;
    default:
        return false;
    }
}

void raft_reading_apply_trigger(struct raft_reading_state *state,
                                const struct raft_shm_event *event)
{
    if (event->data.change == RAFT_SHM_CHANGE_CAMPAIGN) {
        state->commanded_until = event->time + CAMPAIGN_US;
    }
    if (event->type != RAFT_SHM_EVENT_TRACE) {
        return;
    }

    raft_id peer = (raft_id)event->trace.peer;
    switch (event->trace.code) {
    case RAFT_TRACE_TIMEOUT:
        state->trigger = (struct raft_trigger){.kind = event->time < state->commanded_until
                                                           ? RAFT_TRIGGER_COMMAND
                                                           : RAFT_TRIGGER_TIMEOUT,
                                               .silence_ms = event->trace.silence_ms,
                                               .next = peer,
                                               .next_ms = event->trace.peer_left_ms};
        state->commanded_until = 0;
        break;
    case RAFT_TRACE_EARLY_ELECTION:
        state->trigger = (struct raft_trigger){.kind = RAFT_TRIGGER_PORT_CLOSED, .leader = peer};
        break;
    case RAFT_TRACE_TRANSFER_ASKED:
        state->trigger = (struct raft_trigger){.kind = RAFT_TRIGGER_TRANSFER, .leader = peer};
        break;
    case RAFT_TRACE_PRE_VOTE_STARTED:
    case RAFT_TRACE_ELECTION_STARTED:
        state->trigger = (struct raft_trigger){};
        break;
    default:
        break;
    }
}

static void follow_in(struct raft_reading_state *state, raft_term term)
{
    state->role = RAFT_READING_FOLLOWER;
    state->term = term;
}

bool raft_reading_apply_term(struct raft_reading_state *state, raft_term term)
{
    if (term <= state->term) {
        return false;
    }

    follow_in(state, term);
    return true;
}

bool raft_reading_apply_lower_term(struct raft_reading_state *state, raft_term term)
{
    if (term == 0 || term >= state->term) {
        return false;
    }

    follow_in(state, term);
    return true;
}

/* Only etcd shows a new candidate without a timeout and in the same term. */
bool raft_reading_begins_pre_vote(const struct raft_reading_state *state, raft_term term)
{
    return state->role == RAFT_READING_FOLLOWER && term == state->term;
}
