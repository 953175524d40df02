/* SPDX-License-Identifier: MIT
 *
 * Sentences about processes, the network and the members.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "recorder/tell.h"

static const char *number_word(uint32_t number, char text[16])
{
    static const char *const words[] = {"No",   "One", "Two",   "Three", "Four",
                                        "Five", "Six", "Seven", "Eight", "Nine"};
    if (number < sizeof words / sizeof words[0]) {
        return words[number];
    }
    (void)snprintf(text, 16, "%u", number);
    return text;
}

void raft_tell_start(const struct raft_recording *recording, struct raft_tell *tell)
{
    char word[16];
    struct raft_tell_group group;
    uint64_t first = UINT64_MAX;
    uint64_t earliest = 0;
    bool is_same = true;
    bool has_logs = true;
    bool has_roles = true;
    raft_tell_gather(recording, &group);
    const struct raft_trail *log = &recording->past.nodes[0].log;
    for (uint32_t i = 0; i < recording->past.count; i++) {
        const struct raft_trail *other = &recording->past.nodes[i].log;
        uint64_t timer = recording->seats[i].timer;
        uint64_t place = (group.places >> i & 1) != 0 && timer != 0 ? UINT64_C(1) << i : 0;
        has_logs &= raft_scene_knows(&recording->past.nodes[i], RAFT_KNOWN_LOG);
        has_roles &= raft_scene_knows(&recording->past.nodes[i], RAFT_KNOWN_ROLE);
        is_same &=
            other->last == log->last && raft_scene_common(log, other, log->last) == log->last;
        earliest = place == 0 || timer > first ? earliest
                   : timer < first             ? place
                                               : earliest | place;
        first = place != 0 && timer < first ? timer : first;
    }
    SAY("%s node%s start%s.", number_word(group.count, word), group.count == 1 ? "" : "s",
        group.count == 1 ? "s" : "");
    if (!has_logs) {
        SAY(group.count == 1 ? " Its log is not known." : " Their logs are not known.");
    } else if (is_same && log->last == 0) {
        SAY(group.count == 1 ? " Its log is empty." : " Their logs are empty.");
    } else if (is_same && group.count > 1) {
        SAY(log->last == 1 ? " Each has the same entry in its log."
                           : " Each has the same entries in its log.");
    } else if (group.count > 1) {
        SAY(" Their logs differ.");
    }
    if (!has_roles || raft_scene_leader(&recording->past) != NULL) {
        raft_tell_state(recording, tell);
        return;
    }
    group.places = earliest;
    raft_tell_names(recording, &group);
    WHY("Nobody leads yet. Each node waits for a random time, and then asks for votes.");
    if (group.count == 1) {
        WHY(" The timer of %s ends first.", group.names);
    } else if (group.count > 1) {
        WHY(" The timers of %s end first, at the same time.", group.names);
    }
}

void raft_tell_process(const struct raft_recording *recording, struct raft_tell *tell)
{
    bool led = false;
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        const struct raft_fact *fact = &recording->facts.list[i];
        bool was_down = fact->first == RAFT_SCENE_DOWN;
        const struct raft_scene_node *node = raft_tell_find(recording, fact->node);
        bool has_log = node != NULL && node->log.last > 0;
        bool is_down =
            fact->number == RAFT_SHM_PROCESS_DOWN || fact->number == RAFT_SHM_PROCESS_BACKOFF;
        const char *what = is_down                                   ? "goes down"
                           : fact->number == RAFT_SHM_PROCESS_PAUSED ? "is paused"
                           : was_down && has_log ? "starts, with what its disk has kept"
                           : was_down            ? "starts"
                                                 : "goes on";
        what = is_down && fact->limit != 0 ? "is killed" : what;
        SAY("%sn%u %s.", i > 0 ? " " : "", fact->node, what);
        led |= fact->number != RAFT_SHM_PROCESS_UP && fact->first == RAFT_SCENE_LEADER;
    }
    if (led && raft_scene_leader(&recording->past) == NULL) {
        WHY("Nobody leads now. The others notice that when their timers end.");
    }
    raft_tell_state(recording, tell);
}

void raft_tell_network(const struct raft_recording *recording, struct raft_tell *tell)
{
    const struct raft_fact *split = NULL;
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        const struct raft_fact *fact = &recording->facts.list[i];
        split = fact->text[0] == '\0' ? fact : split;
        if (fact->text[0] != '\0') {
            SAY("%sThe network gets a fault: %s.", tell->text[0] != '\0' ? " " : "", fact->text);
        }
    }
    if (split == NULL) {
        raft_tell_state(recording, tell);
        return;
    }
    SAY("%s", tell->text[0] != '\0' ? " " : "");
    const struct raft_scene *scene = &recording->past;
    uint32_t quorum = raft_scene_quorum(scene);
    struct raft_tell_group largest = {.places = 0};
    uint64_t seen = 0;
    uint32_t count = 0;
    char sides[RAFT_SCENE_TEXT] = "";
    for (uint32_t i = 0; i < scene->count; i++) {
        struct raft_tell_group side = {.places = 0};
        uint64_t voters = 0;
        for (uint32_t j = 0; j < scene->count && (seen >> i & 1) == 0; j++) {
            bool is_here = scene->nodes[j].side == scene->nodes[i].side;
            side.places |= is_here ? UINT64_C(1) << j : 0;
            voters |= is_here && scene->nodes[j].votes ? UINT64_C(1) << j : 0;
        }
        if (side.places != 0) {
            raft_tell_names(recording, &side);
            raft_text_append(sides, sizeof sides, "%s%s", count++ == 0 ? "" : " | ", side.names);
            largest = (uint32_t)__builtin_popcountll(voters) >= quorum ? side : largest;
        }
        seen |= side.places;
    }
    if (count == 1) {
        SAY(split->number != 0
                ? "The network has no separate sides any more, but some links are cut."
                : "All nodes reach each other again.");
        raft_tell_state(recording, tell);
        return;
    }
    SAY("The network is split: %s.", sides);
    if (scene->is_joint) {
        return;
    }
    if (largest.places == 0) {
        WHY("No side has a majority, so nothing can be committed and nobody can be elected.");
    } else {
        WHY("Only %s can commit and elect: that takes %u of %u nodes.", largest.names, quorum,
            raft_scene_voters(scene));
    }
}

/* What has become of single nodes. */
static void tell_member(const struct raft_recording *recording, struct raft_tell *tell)
{
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        const struct raft_fact *fact = &recording->facts.list[i];
        enum raft_recording_member member = (enum raft_recording_member)(fact->number - 1);
        SAY("%sn%u %s.", i > 0 ? " " : "", fact->node,
            member == RAFT_RECORDING_VOTER ? "has become a voter"
            : member == RAFT_RECORDING_LEARNER
                ? "has become a learner: it gets the log, and has no vote"
                : "has left the cluster");
    }
}

void raft_tell_members(const struct raft_recording *recording, struct raft_tell *tell)
{
    const struct raft_fact *fact = &recording->facts.list[recording->facts.count - 1];
    struct raft_tell_group voters = {.places = 0};
    for (uint32_t i = 0; i < recording->past.count; i++) {
        voters.places |= recording->past.nodes[i].votes ? UINT64_C(1) << i : 0;
    }
    raft_tell_names(recording, &voters);
    if (fact->number > 0) {
        tell_member(recording, tell);
        if (!recording->past.is_joint) {
            WHY("Now %s %s, and a majority is %u of %u.", voters.names,
                voters.count == 1 ? "votes" : "vote", raft_scene_quorum(&recording->past),
                voters.count);
        }
        return;
    }
    if (recording->past.is_joint) {
        SAY("Entry %" PRIu64 " of n%u begins a change of the members.", fact->first, fact->node);
        WHY("Until it is complete, a majority of the old voters and one of the new voters are "
            "needed.");
        return;
    }
    SAY("Entry %" PRIu64 " of n%u changes the members: %s %s.", fact->first, fact->node,
        voters.names, voters.count == 1 ? "votes" : "vote");
    WHY("A node uses the newest members in its log, also before their entry is committed.");
}

void raft_tell_time(const struct raft_recording *recording, struct raft_tell *tell)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    struct raft_tell_group group;
    raft_tell_gather(recording, &group);
    bool is_one = group.count == 1 && recording->past.count > 1;
    if (group.count == recording->past.count) {
        SAY(fact->number != 0 ? "Time stops for all nodes." : "Time goes on.");
    } else if (fact->number != 0) {
        SAY("%s %s frozen.", group.names, is_one ? "is" : "are");
    } else {
        SAY("%s %s on.", group.names, is_one ? "goes" : "go");
    }
    memcpy(tell->standing, recording->standing, sizeof tell->standing);
    if (fact->limit != 0) {
        WHY("Breakpoint b%" PRIu64 " has stopped it. ", fact->limit);
    }
    if (fact->number != 0) {
        WHY("%s, and messages wait until somebody lets them pass.",
            group.count == recording->past.count ? "No timer runs"
            : is_one                             ? "Its timer stands still"
                                                 : "Their timers stand still");
    }
}
