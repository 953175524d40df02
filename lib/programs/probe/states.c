/* SPDX-License-Identifier: MIT */
#include "probe/states.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"

bool raft_probe_read_state(const struct raft_probe_reading *reading, uint64_t life,
                           struct raft_probe_state *state)
{
    uint32_t index = raft_probe_find(reading, RAFT_RECIPE_DIGEST);
    if (index == RAFT_RECIPE_STEPS_MAX) {
        return false;
    }

    const struct raft_probe_source *source = &reading->sources[index];
    if (!source->pair.is_repeated || source->pair.applied == 0) {
        return false;
    }

    const char *digest = source->values[RAFT_RECIPE_DIGEST];
    *state = (struct raft_probe_state){.node = reading->id,
                                       .life = life,
                                       .applied = source->pair.applied,
                                       .hash = source->pair.hash};
    raft_text_escape((struct raft_span){digest, strlen(digest)}, state->digest,
                     sizeof state->digest);
    return true;
}

enum raft_probe_match raft_probe_match_states(const struct raft_probe_state *first,
                                              const struct raft_probe_state *second)
{
    bool is_one_node = first->node == second->node;
    if (first->applied != second->applied || (is_one_node && first->life == second->life)) {
        return RAFT_PROBE_UNRELATED;
    }

    if (first->hash != second->hash) {
        return RAFT_PROBE_DIFFERENT;
    }
    return is_one_node ? RAFT_PROBE_SAME_NODE : RAFT_PROBE_EQUAL;
}

void raft_probe_describe_difference(const struct raft_probe_state *first,
                                    const struct raft_probe_state *second,
                                    struct raft_probe_difference *difference)
{
    if (first->node == second->node) {
        raft_text_format(difference->text, sizeof difference->text,
                         "n%u has different states at applied index %" PRIu64
                         " before and after a restart",
                         first->node, first->applied);
    } else {
        raft_text_format(difference->text, sizeof difference->text,
                         "n%u and n%u have different states at applied index %" PRIu64, first->node,
                         second->node, first->applied);
    }

    const struct raft_probe_state *states[] = {first, second};
    for (size_t i = 0; i < 2; i++) {
        raft_text_format(difference->lines[i], sizeof difference->lines[i],
                         "the probe of n%u read twice: applied %" PRIu64 ", digest %s",
                         states[i]->node, states[i]->applied, states[i]->digest);
    }
}
