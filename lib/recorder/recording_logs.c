/* SPDX-License-Identifier: MIT
 *
 * Reads the changes of logs into a recording.
 */
#include "recorder/recording_internal.h"

/* Returns the type of the entries + 1; 0 = it is not known. The table has no types, but
 * the first entry after an election is empty. */
static uint64_t find_type(struct raft_recording *recording, const struct raft_scene_node *leader,
                          const struct raft_entry *first, uint64_t count)
{
    const struct raft_recording_seat *seat = raft_recording_seat(recording, leader->id);
    if (seat->config >= first->index && seat->config < first->index + count) {
        return 1 + RAFT_ENTRY_CONFIG;
    }
    bool is_first = !recording->is_simulated && raft_terms_last(&leader->log) < leader->term;
    return !raft_scene_is_seen(leader) || (is_first && (count > 1 || seat->won != leader->term)) ? 0
           : is_first ? 1 + RAFT_ENTRY_NOOP
                      : 1 + (uint64_t)first->type;
}

/* After a restart, the messages of a program show entries again that the scene has already. These
 * leave its later entries in place. One of another term replaces them, which is a step. */
static bool is_repeated(struct raft_recording *recording, const struct raft_scene_node *node,
                        const struct raft_entry *first, raft_index last, uint64_t time)
{
    for (raft_index i = first->index; i <= last && i <= node->log.last; i++) {
        raft_term term = raft_terms_at(&node->log, i);
        if (term != 0 && term != first->term) {
            if (node->role == RAFT_SCENE_FOLLOWER) {
                raft_recording_seat(recording, node->id)->deleted = i;
                raft_recording_truncate(recording, node->id, i, time);
            }
            return false;
        }
    }
    return last < node->log.last ||
           (last == node->log.last && raft_terms_at(&node->log, last) != 0);
}

void raft_recording_append(struct raft_recording *recording, raft_id id,
                           const struct raft_entry *first, uint64_t count, uint64_t time)
{
    raft_recording_advance(recording, time);
    if (raft_recording_seat(recording, id) == NULL) {
        return;
    }
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    if (!raft_scene_knows(node, RAFT_KNOWN_TIMER) &&
        is_repeated(recording, node, first, first->index + count - 1, time)) {
        return;
    }
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_LOG, .node = id, .a = first->index, .b = first->term, .c = count};
    bool leads = node->role == RAFT_SCENE_LEADER;
    const struct raft_fact fact = {.kind = leads ? RAFT_FACT_WRITE : RAFT_FACT_STORE,
                                   .node = id,
                                   .first = first->index,
                                   .last = first->index + count - 1,
                                   .entry_type =
                                       leads ? find_type(recording, node, first, count) : 0};
    if (node->role == RAFT_SCENE_CANDIDATE || (leads && first->term != node->term)) {
        raft_facts_outdate(recording, id);
        if (!leads && first->term == node->term) { /* It has won, which is the next step. */
            raft_facts_describe(recording, recording->count);
        }
        raft_recording_change(recording, &change); /* A message shows what a program has had. */
        return;
    }
    raft_facts_record(recording, &fact, &change);
}

/* Yes only if a node knows it, no only if the logs prove it. */
static enum raft_scene_answer was_committed(const struct raft_scene *scene,
                                            const struct raft_scene_node *node, raft_index index)
{
    raft_term term = raft_terms_at(&node->log, index);
    for (uint32_t i = 0; i < scene->count && term != 0; i++) {
        const struct raft_scene_node *other = &scene->nodes[i];
        if (other->commit >= index && raft_terms_at(&other->log, index) == term) {
            return RAFT_SCENE_YES;
        }
    }
    return raft_scene_is_seen(node) && raft_scene_can_count(scene, index) &&
                   raft_scene_is_committed(scene, node, index) == RAFT_SCENE_NO
               ? RAFT_SCENE_NO
               : RAFT_SCENE_UNKNOWN;
}

void raft_recording_truncate(struct raft_recording *recording, raft_id id, raft_index first,
                             uint64_t time)
{
    raft_recording_advance(recording, time);
    struct raft_recording_seat *seat = raft_recording_seat(recording, id);
    const struct raft_scene *scene = &recording->present;
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    if (seat == NULL || first > node->log.last ||
        (seat->deleted != first && !raft_scene_is_seen(node))) {
        return; /* The log of a program also ends where its messages have a gap. */
    }
    raft_term term = raft_terms_at(&node->log, first);
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_CUT, .node = id, .a = first};
    struct raft_fact fact = {
        .kind = RAFT_FACT_DELETE,
        .was_committed = was_committed(scene, node, first),
        .node = id,
        .term = term,
        .first = first,
        .last = node->log.last,
        .copies = (uint64_t)__builtin_popcountll(raft_scene_holders(scene, first, term))};
    (void)raft_scene_entries(&node->log, first, node->log.last, fact.text);
    seat->deleted = 0;
    raft_facts_record(recording, &fact, &change);
}

void raft_recording_install(struct raft_recording *recording, raft_id id,
                            const struct raft_snapshot *snapshot, bool keep_suffix, uint64_t time)
{
    const struct raft_fact fact = {.kind = RAFT_FACT_SNAPSHOT, .node = id, .last = snapshot->index};
    const struct raft_recording_change change = {.kind = RAFT_RECORDING_SNAPSHOT,
                                                 .node = id,
                                                 .a = snapshot->index,
                                                 .b = snapshot->term,
                                                 .c = keep_suffix ? 1 : 0};
    raft_recording_advance(recording, time);
    if (raft_recording_seat(recording, id) != NULL) {
        raft_facts_record(recording, &fact, &change);
    }
}

void raft_recording_commit(struct raft_recording *recording, raft_id id, raft_index commit,
                           uint64_t time)
{
    raft_recording_advance(recording, time);
    if (raft_recording_seat(recording, id) == NULL ||
        raft_scene_find(&recording->present, id)->commit >= commit) {
        return;
    }
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_COMMIT, .node = id, .a = commit};
    const struct raft_fact fact = {.kind = node->role == RAFT_SCENE_LEADER ? RAFT_FACT_COMMIT
                                                                           : RAFT_FACT_LEARN,
                                   .node = id,
                                   .first = node->commit + 1,
                                   .last = commit};
    raft_facts_record(recording, &fact, &change);
}
