/* SPDX-License-Identifier: MIT
 *
 * Sentences about entries.
 */
#include <inttypes.h>
#include <stdio.h>

#include "recorder/tell.h"

void raft_tell_write(const struct raft_recording *recording, struct raft_tell *tell)
{
    char text[64];
    const struct raft_fact *fact = &recording->facts.list[0];
    if (fact->number == RAFT_ENTRY_COMMAND) {
        SAY("A client writes to n%u, which appends ", fact->node);
    } else {
        SAY("n%u appends ", fact->node);
    }
    SAY("%s%s and sends %s.", raft_tell_entries(text, fact->first, fact->last),
        fact->number == RAFT_ENTRY_CONFIG ? ", with a change of the members," : "",
        fact->first < fact->last ? "them" : "it");
    raft_tell_state(recording, tell);
}

void raft_tell_misfit(const struct raft_recording *recording, struct raft_tell *tell)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    struct raft_tell_group all;
    struct raft_tell_group lacking = {.places = 0};
    struct raft_tell_group other = {.places = 0};
    raft_tell_gather(recording, &all);
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        const struct raft_scene_node *node =
            raft_tell_find(recording, recording->facts.list[i].node);
        bool lacks = node != NULL && node->log.last < fact->first;
        *(lacks ? &lacking.places : &other.places) |=
            raft_tell_place(recording, recording->facts.list[i].node);
    }
    raft_tell_names(recording, &lacking);
    raft_tell_names(recording, &other);
    SAY("%s cannot take the new entries yet: ", all.names);
    if (other.count > 0) {
        const char *they = all.count == 1 ? "it" : lacking.count == 0 ? "they" : other.names;
        SAY("%s %s another entry %" PRIu64 "%s", they, other.count == 1 ? "has" : "have",
            fact->first, lacking.count > 0 ? ", and " : ".");
    }
    if (lacking.count > 0) {
        const char *they = all.count == 1 ? "it" : other.count == 0 ? "they" : lacking.names;
        SAY("%s %s entry %" PRIu64 ".", they, lacking.count == 1 ? "lacks" : "lack", fact->first);
    }
    WHY("n%u goes back to where the logs agree, and sends everything after that.", fact->peer);
}

/* Does a node know that an entry is committed that another one has deleted? */
static bool was_committed(const struct raft_scene *scene, const struct raft_fact *fact)
{
    bool is_known = false;
    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *node = &scene->nodes[i];
        is_known |= node->commit >= fact->first &&
                    raft_trail_term(&node->log, fact->first) == fact->removed;
    }
    return is_known;
}

void raft_tell_store(const struct raft_recording *recording, struct raft_tell *tell)
{
    char text[64];
    const struct raft_fact *fact = &recording->facts.list[0];
    struct raft_tell_group losers = {.places = 0};
    struct raft_tell_group group;
    raft_term removed = 0;
    bool is_one_term = true;
    bool is_loss = false;
    raft_tell_gather(recording, &group);
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        const struct raft_fact *one = &recording->facts.list[i];
        is_loss |= one->removed != 0 && was_committed(&recording->past, one);
        losers.places |= one->removed != 0 ? raft_tell_place(recording, one->node) : 0;
        is_one_term &= one->removed == 0 || removed == 0 || one->removed == removed;
        removed = one->removed != 0 ? one->removed : removed;
    }
    raft_tell_names(recording, &losers);
    if (losers.count > 0) {
        SAY("%s %s what %s from entry %" PRIu64 " on", losers.names,
            losers.count == 1 ? "deletes" : "delete", losers.count == 1 ? "it has" : "they have",
            fact->first);
        if (is_one_term) {
            SAY(", of term %" PRIu64, removed);
        }
        SAY(".");
    }
    if (fact->last > 0) {
        SAY("%s%s %s %s", losers.count > 0 ? " " : "", group.names,
            group.count == 1 ? "stores" : "store",
            raft_tell_entries(text, fact->first, fact->last));
        if (fact->term != 0) {
            SAY(", of term %" PRIu64, fact->term);
        }
        SAY(".");
    }
    if (is_loss) {
        WHY("Entry %" PRIu64 " was committed: Raft itself never deletes such an entry.",
            fact->first);
    } else if (losers.count > 0) {
        WHY("What is deleted was never committed, so no client was told that it is safe.");
    }
    raft_tell_state(recording, tell);
}

void raft_tell_commit(const struct raft_recording *recording, struct raft_tell *tell)
{
    char text[64];
    const struct raft_fact *fact = &recording->facts.list[0];
    const struct raft_scene_node *leader = raft_tell_find(recording, fact->node);
    raft_term term = leader != NULL ? raft_trail_term(&leader->log, fact->last) : 0;
    uint32_t copies =
        (uint32_t)__builtin_popcountll(raft_scene_holders(&recording->past, fact->last, term));
    SAY("n%u commits %s.", fact->node, raft_tell_entries(text, fact->first, fact->last));
    if (term == 0 || term != leader->term || recording->past.is_joint ||
        copies < raft_scene_quorum(&recording->past)) {
        return;
    }
    tell->focus = (struct raft_scene_focus){.index = fact->last, .term = term};
    WHY("A majority has entry %" PRIu64 ", and it is of n%u’s own term, %" PRIu64 ".", fact->last,
        fact->node, term);
    if (fact->first < fact->last) {
        WHY(" That commits all entries before it too.");
    }
    WHY(" No later leader can lack it.");
}

void raft_tell_learn(const struct raft_recording *recording, struct raft_tell *tell)
{
    char text[64];
    const struct raft_fact *fact = &recording->facts.list[0];
    raft_index last = fact->last;
    struct raft_tell_group group;
    raft_tell_gather(recording, &group);
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        last = recording->facts.list[i].last > last ? recording->facts.list[i].last : last;
    }
    SAY("%s %s that %s %s committed.", group.names, group.count == 1 ? "learns" : "learn",
        raft_tell_entries(text, fact->first, last), fact->first >= last ? "is" : "are");
    raft_tell_state(recording, tell);
}

void raft_tell_snapshot(const struct raft_recording *recording, struct raft_tell *tell)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    struct raft_tell_group group;
    raft_tell_gather(recording, &group);
    SAY("%s %s a snapshot of everything up to entry %" PRIu64 ".", group.names,
        group.count == 1 ? "gets" : "get", fact->last);
    WHY("%s lacked entries that the leader does not have any more.",
        group.count == 1 ? "It" : "They");
}

void raft_tell_busy(const struct raft_recording *recording, struct raft_tell *tell)
{
    char text[64];
    const struct raft_scene_node *leader = raft_scene_leader(&recording->past);
    raft_index first = recording->facts.list[0].first;
    raft_index last = leader != NULL && leader->log.last > first ? leader->log.last : first;
    SAY("Clients write %s.", raft_tell_entries(text, first, last));
    raft_tell_state(recording, tell);
}
