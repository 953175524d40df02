/* SPDX-License-Identifier: MIT
 *
 * Sentences that follow from the logs, roles and terms of one moment.
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "recorder/scene.h"

/* Each one writes a sentence, or returns false if it does not apply. */
typedef bool explain_function(const struct raft_scene *scene, const struct raft_scene_node *leader,
                              struct raft_scene_sentence *sentence);
static explain_function explain_old_term, explain_conflict, explain_waiting, explain_behind;

enum { NAMES = RAFT_SCENE_TEXT };

static void explain_no_leader(const struct raft_scene *scene, struct raft_scene_sentence *sentence);

void raft_scene_explain(const struct raft_scene *scene, struct raft_scene_sentence *sentence)
{
    static explain_function *const explain[] = {explain_old_term, explain_conflict, explain_waiting,
                                                explain_behind};
    const struct raft_scene_node *leader = raft_scene_leader(scene);
    *sentence = (struct raft_scene_sentence){.text = ""};
    uint32_t needed = leader == NULL ? RAFT_KNOWN_ROLE : RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT;
    for (uint32_t i = 0; i < scene->count; i++) {
        if (!raft_scene_knows(&scene->nodes[i], needed)) {
            return;
        }
    }
    if (leader == NULL) {
        explain_no_leader(scene, sentence);
        return;
    }
    for (size_t i = 0; i < sizeof explain / sizeof explain[0] && !scene->is_joint; i++) {
        if (explain[i](scene, leader, sentence)) {
            return;
        }
    }
}

#define WRITE(sentence, ...) raft_text_append((sentence)->text, RAFT_SCENE_TEXT, __VA_ARGS__)

void raft_scene_names(const struct raft_scene *scene, uint64_t places, char *text, size_t bytes)
{
    size_t used = 0;
    text[0] = '\0';
    for (uint32_t i = 0; i < scene->count && used < bytes; i++) {
        if ((places >> i & 1) == 0) {
            continue;
        }
        places &= ~(UINT64_C(1) << i);
        const char *before = used == 0 ? "" : places == 0 ? " and " : ", ";
        used += (size_t)snprintf(text + used, bytes - used, "%sn%u", before, scene->nodes[i].id);
    }
}

static uint32_t count_places(uint64_t places)
{
    return (uint32_t)__builtin_popcountll(places);
}

static void explain_no_leader(const struct raft_scene *scene, struct raft_scene_sentence *sentence)
{
    uint32_t running = 0;
    uint32_t voters = raft_scene_voters(scene);
    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *node = &scene->nodes[i];
        running += node->votes && node->role >= RAFT_SCENE_FOLLOWER ? 1 : 0;
    }
    if (running < raft_scene_quorum(scene) && !scene->is_joint) {
        WRITE(sentence, "Only %u of %u nodes run%s. A leader needs %u votes.", running, voters,
              running == 1 ? "s" : "", raft_scene_quorum(scene));
    }
}

static bool reaches(const struct raft_scene_node *one, const struct raft_scene_node *other)
{
    return one->side == other->side && other->role >= RAFT_SCENE_FOLLOWER;
}

/* Raft paper 5.4.2: only entries of the leader's own term are committed by counting. */
static bool explain_old_term(const struct raft_scene *scene, const struct raft_scene_node *leader,
                             struct raft_scene_sentence *sentence)
{
    raft_index index = raft_trail_find(&leader->log, leader->log.last, leader->term - 1);
    raft_term term = raft_trail_term(&leader->log, index);
    uint32_t copies = count_places(raft_scene_holders(scene, index, term));
    bool has_own = index < leader->log.last &&
                   raft_scene_is_committed(scene, leader, index + 1) == RAFT_SCENE_YES;
    if (index <= leader->commit || term == 0 || copies < raft_scene_quorum(scene) || has_own) {
        return false;
    }
    sentence->focus = (struct raft_scene_focus){.index = index, .term = term};
    switch (raft_scene_is_committed(scene, leader, index)) {
    case RAFT_SCENE_NO:
        WRITE(sentence,
              "Entry %" PRIu64
              " is on %u of %u nodes and still not committed: it is of term %" PRIu64
              ", and n%u may count copies only of entries of its own term, %" PRIu64 ".",
              index, copies, raft_scene_voters(scene), term, leader->id, leader->term);
        break;
    case RAFT_SCENE_UNKNOWN:
        WRITE(sentence,
              "n%u cannot know yet whether entry %" PRIu64 ", of term %" PRIu64
              ", is committed: it may count copies only of entries of its own term, %" PRIu64 ".",
              leader->id, index, term, leader->term);
        break;
    case RAFT_SCENE_YES:
        WRITE(sentence,
              "Entry %" PRIu64 " is committed, but n%u learns that only when an entry of its own "
              "term, %" PRIu64 ", is on a majority.",
              index, leader->id, leader->term);
        break;
    }
    return true;
}

/* Returns the first index at which a node has another entry than the leader; 0 = there is none. */
static raft_index find_conflict(const struct raft_scene_node *leader,
                                const struct raft_scene_node *node)
{
    raft_index conflict = 0;
    for (uint32_t i = 0; i < node->log.count; i++) {
        raft_index first = node->log.runs[i].first;
        raft_index last =
            i + 1 < node->log.count ? node->log.runs[i + 1].first - 1 : node->log.last;
        raft_term term = node->log.runs[i].term;
        /* Within a run only its end may differ, where the leader's log has a later term. */
        raft_index same = raft_trail_find(&leader->log, last, term);
        same = raft_trail_term(&leader->log, same) == term ? same : first - 1;
        raft_index differs = same + 1 > first ? same + 1 : first;
        if (differs <= last && differs <= leader->log.last &&
            raft_trail_knows(&leader->log, differs)) {
            conflict = differs;
            break;
        }
    }
    return conflict;
}

static bool explain_conflict(const struct raft_scene *scene, const struct raft_scene_node *leader,
                             struct raft_scene_sentence *sentence)
{
    raft_index index = 0;
    raft_term term = 0;
    uint64_t losers = 0;
    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *node = &scene->nodes[i];
        raft_index differs = node->role >= RAFT_SCENE_FOLLOWER ? find_conflict(leader, node) : 0;
        raft_term other = differs != 0 ? raft_trail_term(&node->log, differs) : 0;
        if (differs == 0 || (index != 0 && (differs != index || other != term))) {
            continue;
        }
        index = differs;
        term = other;
        losers |= UINT64_C(1) << i;
    }
    if (index == 0) {
        return false;
    }
    char names[NAMES];
    bool is_one = count_places(losers) == 1;
    uint32_t copies = count_places(raft_scene_holders(scene, index, term));
    raft_scene_names(scene, losers, names, sizeof names);
    sentence->focus = (struct raft_scene_focus){.index = index, .term = term, .is_doomed = true};
    WRITE(sentence,
          "%s %s another entry %" PRIu64 ", of term %" PRIu64
          ". n%u will overwrite it with its own, of term %" PRIu64 ", if n%u goes on leading.",
          names, is_one ? "has" : "have", index, term, leader->id,
          raft_trail_term(&leader->log, index), leader->id);
    if (copies >= raft_scene_quorum(scene)) {
        WRITE(sentence, " A majority has stored it, but it was never committed.");
    }
    return true;
}

/* The first entry of the leader's own term that is not committed. */
static bool explain_waiting(const struct raft_scene *scene, const struct raft_scene_node *leader,
                            struct raft_scene_sentence *sentence)
{
    raft_index before = raft_trail_find(&leader->log, leader->log.last, leader->term - 1);
    raft_index index = (leader->commit > before ? leader->commit : before) + 1;
    if (index > leader->log.last) {
        return false;
    }
    uint32_t copies = count_places(raft_scene_holders(scene, index, leader->term));
    uint32_t voters = raft_scene_voters(scene);
    sentence->focus = (struct raft_scene_focus){.index = index, .term = leader->term};
    if (copies >= raft_scene_quorum(scene)) {
        WRITE(sentence, "%u of %u nodes have entry %" PRIu64 ". n%u commits it when it hears that.",
              copies, voters, index, leader->id);
    } else {
        WRITE(sentence,
              "Entry %" PRIu64 " is not committed yet: %u of %u nodes %s it, and %u must.", index,
              copies, voters, copies == 1 ? "has" : "have", raft_scene_quorum(scene));
    }
    return true;
}

static bool explain_behind(const struct raft_scene *scene, const struct raft_scene_node *leader,
                           struct raft_scene_sentence *sentence)
{
    uint64_t apart = 0;
    uint64_t lacking = 0;
    uint64_t behind = 0;
    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *node = &scene->nodes[i];
        uint64_t *group = !reaches(leader, node)            ? &apart
                          : node->log.last < leader->commit ? &lacking
                                                            : &behind;
        bool gets_log = node->role >= RAFT_SCENE_FOLLOWER && (node->votes || node->learns);
        *group |= gets_log && node->commit < leader->commit ? UINT64_C(1) << i : 0;
    }
    char names[NAMES];
    uint64_t places = apart != 0 ? apart : lacking != 0 ? lacking : behind;
    bool is_one = count_places(places) == 1;
    raft_scene_names(scene, places, names, sizeof names);
    if (apart != 0) {
        WRITE(sentence, "%s %s cut off, and %s not know that entry %" PRIu64 " is committed.",
              names, is_one ? "is" : "are", is_one ? "does" : "do", leader->commit);
    } else if (lacking != 0) {
        WRITE(sentence, "%s still %s committed entries. The last one is entry %" PRIu64 ".", names,
              is_one ? "lacks" : "lack", leader->commit);
    } else if (behind != 0) {
        WRITE(sentence, "%s %s with the next message of n%u that entry %" PRIu64 " is committed.",
              names, is_one ? "learns" : "learn", leader->id, leader->commit);
    }
    return places != 0;
}
