/* SPDX-License-Identifier: MIT
 *
 * Selects the recorded messages of one election (election_flows.h).
 */
#include "timeline/election_flows.h"

struct flow_selection {
    const struct raft_contest *election;
    const struct raft_flows_source *source;
    bool lacks_first_appends; /* the oldest appends that are left may be later ones */
    bool is_over;             /* the winner has begun another campaign */
    uint64_t reached;         /* bit id % 64 = the winner has sent an append to this node */
};

/* Notes a message from after the win. Returns whether it still belongs to the election. */
static bool take_aftermath(struct flow_selection *selection, const struct raft_message *message)
{
    const struct raft_contest *election = selection->election;
    bool is_from_winner = message->from == election->leader;
    selection->is_over |= is_from_winner && message->type == RAFT_MESSAGE_VOTE;
    if (selection->is_over) {
        return false;
    }

    if (message->type == RAFT_MESSAGE_VOTE_REPLY) {
        return message->to == election->leader && message->term <= election->term;
    }
    if (message->type != RAFT_MESSAGE_APPEND || !is_from_winner || selection->lacks_first_appends) {
        return false;
    }

    uint64_t to = UINT64_C(1) << message->to % 64;
    bool is_first = (selection->reached & to) == 0;
    selection->reached |= to;
    return is_first;
}

static void select_flow(void *context, const struct raft_message_flow *flow)
{
    struct flow_selection *selection = context;
    const struct raft_contest *election = selection->election;
    if (flow->sent + RAFT_ELECTION_SAME_STEP_NS < election->begin) {
        return;
    }

    bool is_before_win = election->won == 0 || flow->sent < election->won;
    if (is_before_win || take_aftermath(selection, &flow->message)) {
        selection->source->handler(selection->source->context, flow);
    }
}

/* Whether this node (0 = any) may have lost records from after `time`: its ring has wrapped, and
 * its oldest record is not older than that. */
static bool is_overwritten(const struct raft_shm *shm, raft_id id, uint64_t time)
{
    struct raft_shm_messages_cursor cursor = {.lost = 0};
    struct raft_shm_message oldest;
    bool is_found = false;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        is_found |= raft_shm_messages_read(shm, slot, &cursor, &oldest, 1) == 1 &&
                    oldest.number > 1 && oldest.real >= time && (id == 0 || oldest.node == id);
    }
    return is_found;
}

void raft_election_flows_read(const struct raft_contest *election,
                              const struct raft_flows_source *source)
{
    if (election->begin == 0) {
        return;
    }

    struct flow_selection selection = {
        .election = election,
        .source = source,
        .lacks_first_appends = is_overwritten(source->shm, election->leader, election->won)};
    const struct raft_flows_source all = {source->shm, source->view, select_flow, &selection};
    struct raft_flows flows = {};
    raft_flows_read(&flows, &all, RAFT_FLOWS_PAST);
    raft_flows_free(&flows);
}

bool raft_election_flows_are_overwritten(const struct raft_contest *election,
                                         const struct raft_shm *shm)
{
    return election->begin != 0 && is_overwritten(shm, 0, election->begin);
}
