/* SPDX-License-Identifier: MIT
 *
 * Keeps the nodes and logs of a scene, and counts majorities. scene_explain.c has the sentences.
 * A log is a table of "runs": consecutive entries of one term. A term of 0 means unknown.
 * `stored_in` is a second such table, with the term that the node had when it stored each entry.
 */
#include "recording/scene.h"

#include <stdlib.h>
#include <sys/param.h>

const char *raft_scene_role_name(enum raft_scene_role role)
{
    static const char *const names[] = {[RAFT_SCENE_DOWN] = "down",
                                        [RAFT_SCENE_PAUSED] = "paused",
                                        [RAFT_SCENE_FOLLOWER] = "follower",
                                        [RAFT_SCENE_CANDIDATE] = "candidate",
                                        [RAFT_SCENE_LEADER] = "leader"};
    return names[role];
}

struct raft_scene_node *raft_scene_find(const struct raft_scene *scene, raft_id id)
{
    for (uint32_t i = 0; i < scene->count; i++) {
        if (scene->nodes[i].id == id) {
            return (struct raft_scene_node *)&scene->nodes[i];
        }
    }
    return nullptr;
}

bool raft_scene_knows(const struct raft_scene_node *node, uint32_t fields)
{
    uint32_t shown = (node->term > 0 ? RAFT_KNOWN_TERM : 0) |
                     (node->log.last > 0 ? RAFT_KNOWN_LOG : 0) |
                     (node->commit > 0 ? RAFT_KNOWN_COMMIT : 0);
    return (node->unknown & fields & ~shown) == 0;
}

bool raft_scene_reports_log(const struct raft_scene_node *node)
{
    return raft_scene_knows(node, RAFT_KNOWN_TIMER | RAFT_KNOWN_LOG);
}

/* Points the term tables of a node to its own arrays; needed after the node was copied. */
static void repoint_runs(struct raft_scene_node *node)
{
    node->log.runs = node->runs[0];
    node->stored_in.runs = node->runs[1];
    node->log.runs_max = RAFT_SCENE_RUNS;
    node->stored_in.runs_max = RAFT_SCENE_RUNS;
}

void raft_scene_repoint_runs(struct raft_scene *scene)
{
    for (uint32_t i = 0; i < scene->count; i++) {
        repoint_runs(&scene->nodes[i]);
    }
}

struct raft_scene_node *raft_scene_take(struct raft_scene *scene, raft_id id)
{
    struct raft_scene_node *node = raft_scene_find(scene, id);
    if (node != nullptr || scene->count == RAFT_NODES_MAX) {
        return node;
    }

    uint32_t place = scene->count++;
    while (place > 0 && scene->nodes[place - 1].id > id) {
        scene->nodes[place] = scene->nodes[place - 1];
        repoint_runs(&scene->nodes[place]);
        place--;
    }
    scene->nodes[place] = (struct raft_scene_node){.id = id, .votes = true};
    repoint_runs(&scene->nodes[place]);

    /* The later nodes have moved up by one place, so their bits move too. */
    uint64_t lower_bits = (UINT64_C(1) << place) - 1;
    for (uint32_t i = 0; i < scene->count; i++) {
        uint64_t votes = scene->nodes[i].counted_votes;
        scene->nodes[i].counted_votes = (votes & lower_bits) | (votes & ~lower_bits) << 1;
    }
    return &scene->nodes[place];
}

uint32_t raft_scene_place(const struct raft_scene *scene, const struct raft_scene_node *node)
{
    return (uint32_t)(node - scene->nodes);
}

/* -- logs ---------------------------------------------------------------------------------------*/

/* Replaces a log by one that ends at this index, and whose terms are all unknown. */
static void forget_all_terms(struct raft_terms *log_terms, raft_index last)
{
    log_terms->count = 0;
    log_terms->base = last;
    log_terms->base_term = 0;
    log_terms->last = last;
}

static void truncate_terms(struct raft_terms *log_terms, raft_index first)
{
    if (first > log_terms->last) {
        return;
    }
    if (log_terms->count == 0 || first < log_terms->runs[0].first) {
        forget_all_terms(log_terms, first - 1);
    } else {
        raft_terms_truncate(log_terms, first);
    }
}

/* Adds entries after the last one. If there are too many runs, the oldest becomes unknown. */
static void append_terms(struct raft_terms *log_terms, raft_term term, uint64_t count)
{
    if (term < raft_terms_last(log_terms)) { /* Terms go down only if a user has edited the node. */
        forget_all_terms(log_terms, log_terms->last);
    }
    /* raft_terms_append() drops only committed runs, so the oldest is passed as committed. */
    raft_index committed = log_terms->count > 1 ? log_terms->runs[1].first : log_terms->last;
    if (count > 0 && raft_terms_append(log_terms, term, committed)) {
        log_terms->last += count - 1;
    }
}

void raft_scene_truncate(struct raft_scene_node *node, raft_index first)
{
    truncate_terms(&node->log, first);
    truncate_terms(&node->stored_in, first);
}

void raft_scene_forget_terms(struct raft_scene_node *node)
{
    forget_all_terms(&node->stored_in, node->log.last);
}

void raft_scene_append(struct raft_scene_node *node, raft_index first, raft_term term,
                       uint64_t count)
{
    raft_scene_truncate(node, first);
    if (node->log.last + 1 < first) {
        forget_all_terms(&node->log, first - 1);
        forget_all_terms(&node->stored_in, first - 1);
    }
    append_terms(&node->log, term, count);
    append_terms(&node->stored_in, node->term > term ? node->term : term, count);
}

void raft_scene_install(struct raft_scene_node *node, const struct raft_snapshot *snapshot,
                        bool keep_suffix)
{
    if (!keep_suffix || node->log.last < snapshot->index) {
        forget_all_terms(&node->log, snapshot->index);
        forget_all_terms(&node->stored_in, snapshot->index);
    }
    raft_terms_set_base(&node->log, snapshot);
    node->commit = MAX(node->commit, snapshot->index);
}

/* -- counting -----------------------------------------------------------------------------------*/

uint64_t raft_scene_side(const struct raft_scene *scene, uint32_t place)
{
    uint64_t side = 0;
    for (uint32_t i = 0; i < scene->count; i++) {
        if (scene->nodes[i].side == scene->nodes[place].side) {
            side |= UINT64_C(1) << i;
        }
    }
    bool is_first_of_side = (side & ((UINT64_C(1) << place) - 1)) == 0;
    return is_first_of_side ? side : 0;
}

bool raft_scene_is_blocked(const struct raft_scene *scene, raft_id from, raft_id to)
{
    const struct raft_scene_node *receiver = raft_scene_find(scene, to);
    return receiver == nullptr || receiver->role == RAFT_SCENE_DOWN ||
           receiver->side != raft_scene_find(scene, from)->side;
}

uint32_t raft_scene_voters(const struct raft_scene *scene)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < scene->count; i++) {
        if (scene->nodes[i].votes) {
            count++;
        }
    }
    return count;
}

uint32_t raft_scene_quorum(const struct raft_scene *scene)
{
    return raft_scene_voters(scene) / 2 + 1;
}

const struct raft_scene_node *raft_scene_leader(const struct raft_scene *scene)
{
    const struct raft_scene_node *leader = nullptr;
    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *node = &scene->nodes[i];
        if (node->role == RAFT_SCENE_LEADER && (leader == nullptr || node->term > leader->term)) {
            leader = node;
        }
    }
    return leader;
}

static bool has_entry(const struct raft_scene_node *node, raft_index index, raft_term term)
{
    return index <= node->log.last && raft_terms_at(&node->log, index) == term;
}

uint64_t raft_scene_holders(const struct raft_scene *scene, raft_index index, raft_term term)
{
    uint64_t holders = 0;
    for (uint32_t i = 0; i < scene->count; i++) {
        bool counts = scene->nodes[i].votes && has_entry(&scene->nodes[i], index, term);
        if (counts) {
            holders |= UINT64_C(1) << i;
        }
    }
    return holders;
}

bool raft_scene_can_count(const struct raft_scene *scene, raft_index index)
{
    bool can_count = !scene->hides_majorities;
    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *node = &scene->nodes[i];
        bool knows_entry =
            index > node->log.last ? !node->is_late : raft_terms_at(&node->log, index) != 0;
        can_count &= !node->votes || (raft_scene_knows(node, RAFT_KNOWN_LOG) && knows_entry);
    }
    return can_count;
}

raft_index raft_scene_common(const struct raft_terms *one, const struct raft_terms *other,
                             raft_index index)
{
    index = MIN(index, one->last);
    index = MIN(index, other->last);

    raft_term term = raft_terms_at(one, index);
    raft_term other_term = raft_terms_at(other, index);
    /* Goes back in the log with the higher term, to its last entry of at most the other term. */
    while (term != other_term && term != 0 && other_term != 0) {
        if (index == (term > other_term ? one : other)->base) {
            return 0; /* They differ at the end of a snapshot, which hides where they agree. */
        }
        index = term > other_term ? raft_terms_find(one, index, other_term)
                                  : raft_terms_find(other, index, term);
        term = raft_terms_at(one, index);
        other_term = raft_terms_at(other, index);
    }
    return index;
}

/* Returns the last entry of this term that the node stored while it was in this term; 0 = none.
 * With counts_unknown, an entry also counts if it is not known when the node stored it. */
static raft_index find_stored(const struct raft_scene_node *node, raft_term term,
                              bool counts_unknown)
{
    raft_index last = raft_terms_find(&node->log, node->log.last, term);
    raft_index stored = raft_terms_find(&node->stored_in, last, term);
    raft_term stored_in = raft_terms_at(&node->stored_in, stored);
    return has_entry(node, stored, term) && (stored_in != 0 || counts_unknown) ? stored : 0;
}

static int compare_descending(const void *a, const void *b)
{
    const raft_index *one = a;
    const raft_index *other = b;
    return (*one < *other) - (*one > *other);
}

/* Returns the last entry of a term that a majority has stored in that term. */
static raft_index find_majority(const struct raft_scene *scene, raft_term term, bool counts_unknown)
{
    raft_index stored[RAFT_NODES_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < scene->count; i++) {
        if (scene->nodes[i].votes) {
            stored[count++] = find_stored(&scene->nodes[i], term, counts_unknown);
        }
    }
    qsort(stored, count, sizeof stored[0], compare_descending);
    return count > 0 ? stored[count / 2] : 0;
}

enum raft_scene_answer raft_scene_is_committed(const struct raft_scene *scene,
                                               const struct raft_scene_node *node, raft_index index)
{
    bool is_in_snapshot = index <= node->log.base;
    enum raft_scene_answer answer = RAFT_SCENE_NO;
    if (is_in_snapshot) {
        answer = RAFT_SCENE_YES;
    } else if (index <= scene->lost) {
        answer = RAFT_SCENE_UNKNOWN;
    }

    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *other = &scene->nodes[i];
        bool other_has_committed =
            raft_scene_common(&node->log, &other->log, other->commit) >= index;
        if (other_has_committed) {
            answer = RAFT_SCENE_YES;
        }
    }

    /* An entry is also committed if a majority has stored a later entry of this log in that entry's
     * own term (Raft paper 5.4.2). Where it is not known when a node stored it, that is only
     * possible. */
    for (uint32_t i = 0; i < node->log.count && answer != RAFT_SCENE_YES; i++) {
        raft_term term = node->log.runs[i].term;
        raft_index sure = find_majority(scene, term, false);
        raft_index possible = find_majority(scene, term, true);
        if (sure >= index && has_entry(node, sure, term)) {
            answer = RAFT_SCENE_YES;
        } else if (possible >= index && has_entry(node, possible, term)) {
            answer = RAFT_SCENE_UNKNOWN;
        }
    }
    return answer;
}
