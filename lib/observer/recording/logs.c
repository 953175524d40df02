/* SPDX-License-Identifier: MIT
 *
 * Records how the logs of the nodes change: appends, truncations, snapshots and commits.
 *
 * Each public function records two things. A "change" edits the scene, the state of all nodes. A
 * "fact" says what has happened, for the reader (fact.h). One or more facts make a "step" of the
 * recording, which gets one sentence.
 *
 * A raftnode reports its log itself. The log of a user's program is inferred from its messages,
 * which may repeat entries or have gaps.
 */
#include "recording/internal.h"

#include <sys/param.h>

/* Returns fact.entry_type for a leader's new entries: 1 + their type, or 0 if it is not known. A
 * real cluster does not publish types. But the index of a configuration is known, and the first
 * entry of a term is a NOOP, if it comes alone and the election was seen. */
static uint64_t find_entry_type(struct raft_recording *recording,
                                const struct raft_scene_node *leader,
                                const struct raft_entry *first, uint64_t count)
{
    const struct raft_recording_info *info = raft_recording_info(recording, leader->id);
    if (info->config_index >= first->index && info->config_index < first->index + count) {
        return 1 + RAFT_ENTRY_CONFIG;
    }

    bool is_first_of_term =
        !recording->is_simulated && raft_terms_last(&leader->log) < leader->term;
    if (!raft_scene_reports_log(leader) ||
        (is_first_of_term && (count > 1 || info->won != leader->term))) {
        return 0;
    }
    return is_first_of_term ? 1 + RAFT_ENTRY_NOOP : 1 + (uint64_t)first->type;
}

/* Compares entries from a program's message with its log in the scene. Returns true if the log has
 * them already, as happens after a restart. If a follower has an entry of another term in their
 * place, records that it deletes that entry and those after it. */
static bool reconcile_entries(struct raft_recording *recording, const struct raft_scene_node *node,
                              const struct raft_entry *first, raft_index last, uint64_t time)
{
    for (raft_index i = first->index; i <= last && i <= node->log.last; i++) {
        raft_term term = raft_terms_at(&node->log, i);
        if (term != 0 && term != first->term) {
            if (node->role == RAFT_SCENE_FOLLOWER) {
                raft_recording_info(recording, node->id)->deleted = i;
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
    if (raft_recording_info(recording, id) == nullptr) {
        return;
    }

    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    if (recording->infers_logs &&
        reconcile_entries(recording, node, first, first->index + count - 1, time)) {
        return;
    }

    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_LOG, .node = id, .entries = {first->index, first->term, count}};
    bool leads = node->role == RAFT_SCENE_LEADER;
    const struct raft_fact fact = {.kind = leads ? RAFT_FACT_WRITE : RAFT_FACT_STORE,
                                   .node = id,
                                   .first = first->index,
                                   .last = first->index + count - 1,
                                   .entry_type =
                                       leads ? find_entry_type(recording, node, first, count) : 0};

    /* These entries change the scene, but get no fact: those of a candidate, and those that a
     * leader has from another term. */
    if (node->role == RAFT_SCENE_CANDIDATE || (leads && first->term != node->term)) {
        raft_steps_end_of(recording, id);
        bool has_just_won = !leads && first->term == node->term; /* Its new role follows. */
        if (has_just_won) {
            raft_steps_end(recording, recording->count);
        }
        raft_recording_change(recording, &change);
        return;
    }

    raft_steps_record(recording, &fact, &change);
}

/* Returns YES only if some node has known of the commit, and NO only if the logs exclude it. */
static enum raft_scene_answer was_committed(const struct raft_recording *recording,
                                            const struct raft_scene_node *node, raft_index index)
{
    const struct raft_scene *scene = &recording->present;
    raft_term term = raft_terms_at(&node->log, index);

    /* An entry is committed if a node with the same entry has committed it. It is also committed if
     * this log has a later entry that some node once knew as committed (Log Matching). */
    for (uint32_t i = 0; i < scene->count && term != 0; i++) {
        const struct raft_scene_node *other = &scene->nodes[i];
        struct raft_last known = recording->infos[i].committed; /* A restart may forget it. */
        if ((other->commit >= index && raft_terms_at(&other->log, index) == term) ||
            (known.index >= index && known.term != 0 &&
             raft_terms_at(&node->log, known.index) == known.term)) {
            return RAFT_SCENE_YES;
        }
    }

    /* Copies of an entry that is older than the recording may have been lost unseen. */
    bool is_seen = recording->is_simulated || raft_terms_at(&node->stored_in, index) != 0;
    return is_seen && raft_scene_reports_log(node) && raft_scene_can_count(scene, index) &&
                   raft_scene_is_committed(scene, node, index) == RAFT_SCENE_NO
               ? RAFT_SCENE_NO
               : RAFT_SCENE_UNKNOWN;
}

void raft_recording_truncate(struct raft_recording *recording, raft_id id, raft_index first,
                             uint64_t time)
{
    raft_recording_advance(recording, time);
    struct raft_recording_info *info = raft_recording_info(recording, id);
    const struct raft_scene *scene = &recording->present;
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);

    /* A program's inferred log is also cut at a gap in its messages, which deletes nothing. So its
     * cut counts only where it was seen to delete an entry: info->deleted. */
    if (info == nullptr || first > node->log.last ||
        (info->deleted != first && !raft_scene_reports_log(node))) {
        return;
    }

    raft_term term = raft_terms_at(&node->log, first);
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_TRUNCATE, .node = id, .index = first};
    struct raft_fact fact = {
        .kind = RAFT_FACT_DELETE,
        .was_committed = was_committed(recording, node, first),
        .node = id,
        .term = term,
        .first = first,
        .last = node->log.last,
        .copies = (uint64_t)__builtin_popcountll(raft_scene_holders(scene, first, term))};
    (void)raft_scene_entries(&node->log, first, node->log.last, fact.text); /* "entries 4 to 6" */

    info->deleted = 0;
    raft_steps_record(recording, &fact, &change);

    /* A committed entry was deleted, so a count of its copies no longer shows that it is
     * uncommitted. */
    raft_recording_doubt(recording, fact.was_committed == RAFT_SCENE_YES ? fact.last : 0);
}

void raft_recording_doubt(struct raft_recording *recording, raft_index last)
{
    recording->present.lost = MAX(recording->present.lost, last);
    recording->past.lost = recording->present.lost;
}

void raft_recording_loss(struct raft_recording *recording, const struct raft_scene_node *node,
                         raft_index first)
{
    const struct raft_recording_change cut = {
        .kind = RAFT_RECORDING_TRUNCATE, .node = node->id, .index = first};
    struct raft_fact fact = {
        .kind = RAFT_FACT_LOSS, .node = node->id, .first = first, .last = node->log.last};
    if (first <= node->log.last && raft_scene_reports_log(node)) {
        /* An empty folder has no vote, nor has a real one that is an old copy. */
        raft_recording_info(recording, node->id)->may_lack_vote |=
            first == 1 || (first <= node->commit && !recording->is_simulated);

        /* The lost entries may have been committed. A late log may have had any number of them. */
        raft_recording_doubt(recording, node->is_late ? RAFT_INDEX_MAX : fact.last);
        (void)raft_scene_entries(&node->log, first, node->log.last, fact.text);
        raft_steps_record(recording, &fact, &cut);
    }
}

void raft_recording_disk(struct raft_recording *recording, raft_id id, const char *trouble)
{
    struct raft_recording_info *info = raft_recording_info(recording, id);
    enum raft_fact_kind open = recording->facts.list[0].kind;
    if (info->disk != trouble &&
        (open == RAFT_FACT_WRITE || open == RAFT_FACT_STORE || open == RAFT_FACT_ANSWER)) {
        raft_steps_end(recording, recording->count); /* It has met the former state. */
    }
    info->disk = trouble;
}

void raft_recording_install(struct raft_recording *recording, raft_id id,
                            const struct raft_snapshot *snapshot, bool keep_suffix, uint64_t time)
{
    const struct raft_fact fact = {.kind = RAFT_FACT_SNAPSHOT, .node = id, .last = snapshot->index};
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_SNAPSHOT,
        .node = id,
        .snapshot = {snapshot->index, snapshot->term, keep_suffix}};
    raft_recording_advance(recording, time);
    if (raft_recording_info(recording, id) != nullptr) {
        raft_steps_record(recording, &fact, &change);
    }
}

void raft_recording_commit(struct raft_recording *recording, raft_id id, raft_index commit,
                           uint64_t time)
{
    raft_recording_advance(recording, time);
    if (raft_recording_info(recording, id) == nullptr ||
        raft_scene_find(&recording->present, id)->commit >= commit) {
        return;
    }

    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_COMMIT, .node = id, .index = commit};
    const struct raft_fact fact = {.kind = node->role == RAFT_SCENE_LEADER ? RAFT_FACT_COMMIT
                                                                           : RAFT_FACT_LEARN,
                                   .node = id,
                                   .first = node->commit + 1,
                                   .last = commit};

    /* The scene forgets a commit index at a restart, but was_committed() needs it later. */
    struct raft_last *known = &raft_recording_info(recording, id)->committed;
    if (commit > known->index) {
        *known = (struct raft_last){commit, raft_terms_at(&node->log, commit)};
    }

    raft_steps_record(recording, &fact, &change);
}
