/* SPDX-License-Identifier: MIT */
/* Changes the nodes of the facts. Each peer, and its bit in a set of nodes, moves to a new place.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "raft/config.h"
#include "rules/facts_state.h"

static uint64_t move_bits(const struct raft_facts *facts, uint64_t bits,
                          const struct raft_config *nodes)
{
    uint64_t moved = 0;
    for (uint32_t i = 0; i < nodes->count; i++) {
        if ((bits & raft_facts_bit(facts, nodes->members[i].id)) != 0) {
            moved |= UINT64_C(1) << i;
        }
    }
    return moved;
}

void raft_facts_set_nodes(struct raft_facts *facts, const struct raft_config *nodes)
{
    if (raft_config_equals(&facts->options.config, nodes)) {
        return;
    }

    facts->votes = move_bits(facts, facts->votes, nodes);
    facts->rules.asked = move_bits(facts, facts->rules.asked, nodes);
    facts->rules.higher.refused = move_bits(facts, facts->rules.higher.refused, nodes);

    struct raft_program_peer *peers = raft_calloc(RAFT_NODES_MAX, sizeof *peers);
    for (uint32_t i = 0; i < nodes->count; i++) {
        const struct raft_program_peer *known = raft_facts_peer(facts, nodes->members[i].id);
        if (known != nullptr) {
            peers[i] = *known;
        }
        peers[i].id = nodes->members[i].id;
    }

    for (uint32_t i = 0; i < facts->options.config.count; i++) {
        if (raft_config_flags(nodes, facts->peers[i].id) == 0) {
            raft_program_requests_finish(&facts->peers[i].received);
            raft_program_requests_finish(&facts->peers[i].sent);
        }
    }

    memcpy(facts->peers, peers, sizeof facts->peers);
    facts->options.config = *nodes;
    free(peers);
}
