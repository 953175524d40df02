/* SPDX-License-Identifier: MIT
 *
 * Marks the steps of campaigns that cannot succeed, so that the pages can fold them.
 *
 * A node without a majority times out several times a second, for as long as the fault lasts. The
 * sides do not show whom a node reaches over bad links, so there an attempt is in vain if the node
 * has asked the same before, and no election was won since.
 */
#include "recording/sentences/describe.h"

/* Counts the running voters on the node's side, including the node itself. */
static uint32_t count_reached(const struct raft_scene *scene, const struct raft_scene_node *node)
{
    uint32_t count = 0;
    for (const struct raft_scene_node *other = scene->nodes; other < scene->nodes + scene->count;
         other++) {
        if (other->votes && raft_scene_runs(other) && other->side == node->side) {
            count++;
        }
    }
    return count;
}

static bool is_in_vain(const struct raft_recording *recording)
{
    const struct raft_scene *scene = &recording->past;
    bool lacks_majority = true;
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        const struct raft_scene_node *node = raft_scene_find(scene, recording->facts.list[i].node);
        if (node != nullptr && (node->is_frozen || node->role == RAFT_SCENE_LEADER)) {
            return false;
        }
        lacks_majority &= node != nullptr && count_reached(scene, node) < raft_scene_quorum(scene);
    }
    return lacks_majority || recording->attempts.is_retrying;
}

static bool gives_new_chance(const struct raft_recording_attempts *attempts,
                             const struct raft_fact *fact)
{
    enum raft_fact_kind kind = fact->kind;
    if (kind == RAFT_FACT_ASK) {
        return fact->cause == RAFT_TRIGGER_COMMAND; /* The user wants to see this attempt. */
    }
    if (kind == RAFT_FACT_WON) {
        return (attempts->tried[0] | attempts->tried[1]) != 0;
    }
    return kind == RAFT_FACT_NETWORK || kind == RAFT_FACT_PROCESS || kind == RAFT_FACT_TIME ||
           kind == RAFT_FACT_MEMBERS || kind == RAFT_FACT_BROKEN;
}

enum raft_recording_repetition raft_recording_note_attempt(struct raft_recording *recording,
                                                           uint64_t actors)
{
    struct raft_recording_attempts *attempts = &recording->attempts;
    const struct raft_fact *fact = &recording->facts.list[0];
    if (gives_new_chance(attempts, fact)) {
        *attempts = (struct raft_recording_attempts){};
    }

    bool asks = fact->kind == RAFT_FACT_ASK;
    if (asks && recording->past.has_bad_links) {
        uint64_t *tried = &attempts->tried[fact->is_pre ? 1 : 0];
        attempts->is_retrying = (actors & ~*tried) == 0;
        *tried |= actors;
    }

    bool is_of_campaign = asks || fact->kind == RAFT_FACT_ANSWER || fact->kind == RAFT_FACT_SPLIT;
    if (!is_of_campaign || !is_in_vain(recording)) {
        return RAFT_RECORDING_NEWS;
    }
    if (attempts->is_repeating) {
        return RAFT_RECORDING_FURTHER_ATTEMPT;
    }

    if (asks) {
        uint64_t bit = UINT64_C(1) << fact->node % 64;
        attempts->is_repeating = attempts->is_retrying || (attempts->in_vain & bit) != 0;
        attempts->in_vain |= bit;
    }
    return attempts->is_repeating ? RAFT_RECORDING_SECOND_ATTEMPT : RAFT_RECORDING_NEWS;
}

void raft_recording_describe_attempt(const struct raft_scene *scene, raft_id id,
                                     struct raft_describe *out)
{
    const struct raft_scene_node *node = raft_scene_find(scene, id);
    raft_say_attempt(TELLING, id, raft_scene_is_own(node), count_reached(scene, node),
                     raft_scene_voters(scene));
}
