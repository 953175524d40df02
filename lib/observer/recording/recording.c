/* SPDX-License-Identifier: MIT
 *
 * Stores a recording as an array of changes. internal.h defines the terms.
 *
 * The array has the finished steps first, changes[0 .. finished_end - 1], and then the changes that
 * await their sentence. There are three scenes: `base` is the state before the first change, `past`
 * after the finished steps, and `present` after all changes.
 *
 * `finished_end`, `facts_end` and each node's `input` are indexes into the array. Whatever inserts
 * or drops changes must move them.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"
#include "recording/internal.h"

/* If a recording exceeds one of these limits, its older half is dropped. */
enum { STEPS_MAX = 4000, CHANGES_MAX = 400000 };

/* A step is over when nothing has happened for so long. */
#define IDLE_NS UINT64_C(300000000)

/* At the beginning, so many steps of replication are shown singly. Later ones are merged. */
enum { ROUTINE_FIRST = 16 };

struct raft_recording *raft_recording_create(bool is_simulated)
{
    struct raft_recording *recording = raft_calloc(1, sizeof *recording);
    recording->is_simulated = is_simulated;
    recording->routine_left = ROUTINE_FIRST;
    return recording;
}

void raft_recording_abilities(struct raft_recording *recording, const struct raft_view *view)
{
    recording->infers_logs = !raft_view_can(view, RAFT_CAN_SHOW_LOG);
    recording->is_of_servers = raft_view_has_servers(view);
    recording->past.assumes_voters = !raft_view_can(view, RAFT_CAN_SHOW_VOTERS);
    if (!raft_view_has_votes(view)) {
        recording->reading.lacks_votes = true;
        raft_recording_hide_majorities(recording, true);
    }
}

static void free_changes(struct raft_recording *recording, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        free(recording->changes[i].text);
        free(recording->changes[i].why);
    }
}

void raft_recording_free(struct raft_recording **recording)
{
    if (*recording != nullptr) {
        free_changes(*recording, (*recording)->count);
        for (size_t i = 0; i < RAFT_RECORDING_PRINTS; i++) {
            free((*recording)->prints[i].text);
        }
        raft_elections_free(&(*recording)->elections);
        free((*recording)->changes);
        free((*recording)->about);
        free((*recording)->flights);
        free(*recording);
        *recording = nullptr;
    }
}

/* -- changes ------------------------------------------------------------------------------------*/

static bool counts_votes(enum raft_scene_role role)
{
    return role == RAFT_SCENE_CANDIDATE || role == RAFT_SCENE_LEADER;
}

static void apply_role(struct raft_scene *scene, struct raft_scene_node *node,
                       const struct raft_recording_change *change)
{
    raft_term term = change->state.term;
    bool is_new_candidacy = node->term != term || !counts_votes(node->role);
    enum raft_scene_role role = change->state.role;

    if (!counts_votes(role)) {
        node->counted_votes = 0;
    } else if (is_new_candidacy) {
        node->counted_votes = UINT64_C(1) << raft_scene_place(scene, node); /* its own vote */
    }

    node->role = role;
    node->is_pre = change->state.is_pre;
    node->term = term;
    node->vote = change->state.vote;
}

void raft_recording_apply(struct raft_scene *scene, const struct raft_recording_change *change)
{
    struct raft_scene_node *node =
        change->node != 0 ? raft_scene_take(scene, change->node) : nullptr;
    if (node == nullptr) {
        return; /* It is about no node, or there are too many. */
    }

    switch (change->kind) {
    case RAFT_RECORDING_NODE:
        apply_role(scene, node, change);
        break;
    case RAFT_RECORDING_VOTES: {
        const struct raft_scene_node *voter = raft_scene_find(scene, (raft_id)change->voter);
        if (voter != nullptr) {
            node->counted_votes |= UINT64_C(1) << raft_scene_place(scene, voter);
        }
        break;
    }
    case RAFT_RECORDING_LOG:
        raft_scene_append(node, change->entries.first, change->entries.term, change->entries.count);
        break;
    case RAFT_RECORDING_TRUNCATE:
        raft_scene_truncate(node, change->index);
        break;
    case RAFT_RECORDING_SNAPSHOT: {
        const struct raft_snapshot snapshot = {.index = change->snapshot.index,
                                               .term = change->snapshot.term};
        raft_scene_install(node, &snapshot, change->snapshot.keeps_suffix);
        break;
    }
    case RAFT_RECORDING_COMMIT:
        node->commit = change->index;
        break;
    case RAFT_RECORDING_SIDE:
        node->side = (uint32_t)change->side;
        break;
    case RAFT_RECORDING_MEMBER:
        node->votes = change->member == RAFT_RECORDING_VOTER;
        node->learns = change->member == RAFT_RECORDING_LEARNER;
        break;
    case RAFT_RECORDING_FROZEN:
        node->is_frozen = change->is_frozen;
        break;
    case RAFT_RECORDING_HIDE_MAJORITIES:
        scene->hides_majorities = change->hides_majorities;
        break;
    case RAFT_RECORDING_UNKNOWN:
        node->unknown = (uint32_t)change->unknown;
        break;
    case RAFT_RECORDING_LATE:
        node->is_late = change->is_late;
        break;
    case RAFT_RECORDING_FORGET_TERMS:
        raft_scene_forget_terms(node);
        break;
    case RAFT_RECORDING_TIMER:
    case RAFT_RECORDING_SEND:
    case RAFT_RECORDING_GOT:
    case RAFT_RECORDING_WAITS:
    case RAFT_RECORDING_OVERDUE:
    case RAFT_RECORDING_GONE:
    case RAFT_RECORDING_HEADING:
    case RAFT_RECORDING_SENTENCE:
        break;
    }
}

void raft_recording_insert(struct raft_recording *recording, size_t place,
                           const struct raft_recording_change *change)
{
    recording->changes = raft_array_reserve(recording->changes, &recording->room,
                                            recording->count + 1, sizeof *recording->changes);

    struct raft_recording_change *at = &recording->changes[place];
    memmove(at + 1, at, (recording->count - place) * sizeof *at);
    *at = *change;
    recording->count++;

    /* The stored indexes after this place move up by one. */
    bool is_last = place + 1 == recording->count;
    if (recording->facts_end > place) {
        recording->facts_end++;
    }
    for (uint32_t i = 0; i < recording->present.count && !is_last; i++) {
        if (recording->infos[i].input >= place) {
            recording->infos[i].input++;
        }
    }
}

void raft_recording_change(struct raft_recording *recording,
                           const struct raft_recording_change *change)
{
    struct raft_recording_change copy = *change;
    copy.time = recording->now;
    raft_recording_apply(&recording->present, &copy);

    /* The kinds from LOG to GONE are about logs, timers and messages. */
    bool is_detail = copy.kind >= RAFT_RECORDING_LOG && copy.kind <= RAFT_RECORDING_GONE;
    if (is_detail && raft_steps_are_busy(recording)) {
        return; /* A busy step sums up much replication: its end adds only the resulting logs. */
    }
    raft_recording_insert(recording, recording->count, &copy);
}

void raft_recording_set(struct raft_recording *recording, enum raft_recording_kind kind, raft_id id,
                        uint64_t value)
{
    const struct raft_recording_change change = {.kind = kind, .node = id, .value = value};
    raft_recording_change(recording, &change);
}

/* `infos` has the order of the nodes in the scene, so a new node moves the later ones up. */
static struct raft_recording_info *take_info(struct raft_recording *recording, raft_id id)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    if (node != nullptr) {
        return &recording->infos[raft_scene_place(&recording->present, node)];
    }

    uint32_t count = recording->present.count;
    node = raft_scene_take(&recording->present, id);
    if (node == nullptr) {
        recording->lacks_nodes = true;
        return nullptr;
    }

    /* The node is added to all three scenes, so that it has the same place in each of them. */
    const struct raft_recording_change member = {
        .kind = RAFT_RECORDING_MEMBER,
        .node = id,
        .member = raft_recording_member(&recording->members, id)};
    raft_recording_apply(&recording->present, &member);
    raft_recording_apply(&recording->past, &member);
    raft_recording_apply(&recording->base, &member);

    uint32_t place = raft_scene_place(&recording->present, node);
    struct raft_recording_info *info = &recording->infos[place];
    memmove(info + 1, info, (count - place) * sizeof *info);
    *info = (struct raft_recording_info){.id = id, .input = recording->count};
    return info;
}

/* The first node brings all members along: a majority also counts those that have not started. */
struct raft_recording_info *raft_recording_info(struct raft_recording *recording, raft_id id)
{
    uint32_t missing = recording->present.count == 0 ? recording->members.count : 0;
    for (uint32_t i = 0; i < missing; i++) {
        (void)take_info(recording, recording->members.members[i].id); /* All members fit. */
    }
    return take_info(recording, id);
}

struct raft_recording_peer *raft_recording_peer(struct raft_recording_info *info, raft_id id)
{
    struct raft_recording_peer *peer = info->peers;
    while (peer->id != id && peer->id != 0 && peer < &info->peers[RAFT_NODES_MAX - 1]) {
        peer++;
    }
    if (peer->id != id) {
        *peer = (struct raft_recording_peer){.id = id};
    }
    return peer;
}

/* Drops the oldest `count` finished steps. Their changes go into `base`. */
static void drop_steps(struct raft_recording *recording, size_t count)
{
    size_t dropped = 0;
    size_t steps = 0;

    while (dropped < recording->finished_end && steps < count) {
        raft_recording_apply(&recording->base, &recording->changes[dropped]);
        steps += recording->changes[dropped++].kind == RAFT_RECORDING_SENTENCE ? 1 : 0;
    }

    free_changes(recording, dropped);
    recording->count -= dropped;
    recording->dropped += dropped;
    recording->finished_end -= dropped;
    recording->steps -= steps;
    recording->facts_end -= recording->facts_end > dropped ? dropped : recording->facts_end;
    memmove(recording->changes, recording->changes + dropped,
            recording->count * sizeof *recording->changes);

    for (uint32_t i = 0; i < recording->present.count; i++) {
        size_t *input = &recording->infos[i].input;
        *input -= *input > dropped ? dropped : *input;
    }
}

void raft_recording_advance(struct raft_recording *recording, uint64_t time)
{
    if (recording->begin == 0) {
        recording->begin = time;
    }

    raft_steps_expire(recording, time);
    recording->now = MAX(recording->now, time);

    /* A single step is never dropped, however many changes it has. */
    if (recording->steps > STEPS_MAX || (recording->count > CHANGES_MAX && recording->steps > 1)) {
        drop_steps(recording, recording->steps / 2);
        recording->lacks_beginning = true;
    }
}

/* -- what the nodes do --------------------------------------------------------------------------*/

static void add_change(struct raft_recording *recording, struct raft_recording_change *change,
                       bool is_applied)
{
    change->time = recording->now;
    if (is_applied) {
        raft_recording_insert(recording, recording->count, change);
    } else {
        raft_recording_change(recording, change);
    }
}

/* Goes back to the part that both logs share, and then adds each further run. */
void raft_recording_add_log_diff(struct raft_recording *recording,
                                 const struct raft_scene_node *from,
                                 const struct raft_scene_node *to, bool is_applied)
{
    raft_index common = raft_scene_common(&from->log, &to->log, to->log.last);
    struct raft_recording_change change = {
        .kind = RAFT_RECORDING_SNAPSHOT, .node = to->id, .snapshot.keeps_suffix = false};
    raft_index first_known = to->log.count > 0 ? to->log.runs[0].first : to->log.last + 1;

    if (common + 1 < first_known) { /* A snapshot stands for the entries with unknown terms. */
        change.snapshot.index = first_known - 1;
        change.snapshot.term = raft_terms_at(&to->log, first_known - 1);
        add_change(recording, &change, is_applied);
        common = first_known - 1;
    } else if (common < from->log.last) {
        change = (struct raft_recording_change){
            .kind = RAFT_RECORDING_TRUNCATE, .node = to->id, .index = common + 1};
        add_change(recording, &change, is_applied);
    }

    for (uint32_t i = 0; i < to->log.count; i++) {
        const struct raft_run *run = &to->log.runs[i];
        raft_index last = i + 1 < to->log.count ? run[1].first - 1 : to->log.last;
        raft_index first = run->first > common ? run->first : common + 1;
        change = (struct raft_recording_change){
            .kind = RAFT_RECORDING_LOG,
            .node = to->id,
            .entries = {.first = first, .term = run->term, .count = last + 1 - first}};
        if (first <= last) {
            add_change(recording, &change, is_applied);
        }
    }

    change = (struct raft_recording_change){
        .kind = RAFT_RECORDING_COMMIT, .node = to->id, .index = to->commit};
    if (from->commit != to->commit) {
        add_change(recording, &change, is_applied);
    }
}

void raft_recording_load(struct raft_recording *recording, const struct raft_scene_node *node,
                         uint64_t time)
{
    raft_recording_advance(recording, time);
    if (raft_recording_info(recording, node->id) == nullptr) {
        return;
    }

    const struct raft_scene_node *present = raft_scene_find(&recording->present, node->id);
    const struct raft_recording_change role = {
        .kind = RAFT_RECORDING_NODE,
        .node = node->id,
        .state = {.role = node->role, .term = node->term, .vote = node->vote}};
    bool is_new = present->log.last == 0;
    raft_index common = raft_scene_common(&present->log, &node->log, node->log.last);

    /* Otherwise the logs differ at the end of a snapshot, which hides where they agree. */
    if (common > 0 || present->log.base == 0 || node->log.last == 0) {
        raft_recording_loss(recording, present, common + 1);
    }

    /* The step of the node's start begins here. */
    raft_recording_info(recording, node->id)->input = recording->count;
    raft_recording_add_log_diff(recording, present, node, false);
    if (is_new) { /* It is not known when it stored these entries. */
        raft_recording_set(recording, RAFT_RECORDING_FORGET_TERMS, node->id, 0);
    }

    if (present->role != node->role || present->term != node->term || present->vote != node->vote) {
        raft_recording_change(recording, &role);
    }
}

/* Uses the flag hides_majorities of the scene, which keeps its sentences from counting majorities.
 */
void raft_recording_hide_majorities(struct raft_recording *recording, bool hide)
{
    hide |= recording->has_other_voters || recording->reading.lacks_votes;
    if (recording->present.count == 0) {
        recording->base.hides_majorities = hide;
        recording->past.hides_majorities = hide;
        recording->present.hides_majorities = hide;
    } else if (recording->present.hides_majorities != hide) {
        raft_id any_node = recording->infos[0].id; /* A change without a node is not applied. */
        raft_recording_set(recording, RAFT_RECORDING_HIDE_MAJORITIES, any_node, hide);
    }
}

void raft_recording_unknown(struct raft_recording *recording, raft_id id, uint32_t unknown)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    if (node != nullptr) {
        const struct raft_recording_info *info = raft_recording_info(recording, id);
        /* Events overrule the record about the role. Probes show neither the vote nor the log. */
        unknown &= info->was_role_seen ? ~(uint32_t)RAFT_KNOWN_ROLE : UINT32_MAX;
        if (info->lacks_role) {
            unknown |= RAFT_KNOWN_ROLE;
        }
        if (info->is_probed) {
            unknown |= RAFT_SHM_POLLED | RAFT_KNOWN_VOTE | RAFT_KNOWN_LOG;
        }
    }

    if (unknown != (node != nullptr ? node->unknown : 0) &&
        raft_recording_info(recording, id) != nullptr) {
        raft_recording_set(recording, RAFT_RECORDING_UNKNOWN, id, unknown);
    }
}

void raft_recording_timers(struct raft_recording *recording, const struct raft_view *view,
                           uint64_t time)
{
    for (uint32_t i = 0; i < recording->present.count; i++) {
        const struct raft_view_node *node = raft_view_find(view, recording->present.nodes[i].id);
        uint64_t end = node != nullptr ? node->node.election_deadline : 0;

        /* Deadlines are in cluster time (us). A simulated timer that is due still counts, with no
         * time left. */
        bool runs = end > view->now || (end != 0 && recording->is_simulated);
        uint64_t left_us = end > view->now ? end - view->now : 0;
        recording->infos[i].timer = runs ? time + left_us * 1000 : 0;
    }
}

/* Appends to a text on the heap, with a space between. */
static void append_text(char **text, const char *more)
{
    size_t used = *text != nullptr ? strlen(*text) : 0;
    size_t bytes = used + strlen(more) + 2;
    *text = realloc(*text, bytes);
    ASSERT(*text != nullptr);
    (void)snprintf(*text + used, bytes - used, "%s%s", used > 0 ? " " : "", more);
}

void raft_recording_about(struct raft_recording *recording, const char *text)
{
    append_text(&recording->about, text);
}

void raft_recording_heading(struct raft_recording *recording, const char *text, uint64_t time)
{
    struct raft_recording_change heading = {.kind = RAFT_RECORDING_HEADING};
    raft_recording_advance(recording, time);
    raft_steps_end(recording, recording->count);

    /* Consecutive comments of a story make one heading. */
    struct raft_recording_change *last =
        recording->count > 0 ? &recording->changes[recording->count - 1] : nullptr;
    if (last != nullptr && last->kind == RAFT_RECORDING_HEADING) {
        append_text(&last->text, text);
    } else {
        append_text(&heading.text, text);
        raft_recording_change(recording, &heading);
    }
}

void raft_recording_end_idle_step(struct raft_recording *recording, uint64_t time)
{
    if (recording->facts.count > 0 && time > recording->facts_last + IDLE_NS) {
        raft_steps_end(recording, recording->count);
    }
}

void raft_recording_end(struct raft_recording *recording, uint64_t time)
{
    raft_recording_advance(recording, time);

    raft_steps_end(recording, recording->count);

    /* Looks for a heading that no step has followed. */
    size_t end = recording->count;
    while (end > recording->finished_end &&
           recording->changes[end - 1].kind != RAFT_RECORDING_HEADING) {
        end--;
    }
    if (end > recording->finished_end &&
        recording->steps > 0) { /* A last heading becomes a step. */
        recording->changes[end - 1].kind = RAFT_RECORDING_SENTENCE;
        recording->changes[end - 1].sentence = (struct raft_recording_sentence){.is_comment = true};
        recording->steps++;
        while (recording->finished_end < end) {
            raft_recording_apply(&recording->past, &recording->changes[recording->finished_end++]);
        }
    }
}

/* -- reading ------------------------------------------------------------------------------------*/

size_t raft_recording_steps(const struct raft_recording *recording)
{
    return recording->steps;
}

void raft_recording_tell(const struct raft_recording *recording, size_t first, char *text,
                         size_t bytes)
{
    size_t place = recording->finished_end;
    for (size_t step = recording->steps; step > first && place > 0;) {
        if (recording->changes[--place].kind == RAFT_RECORDING_SENTENCE) {
            step--;
        }
    }

    text[0] = '\0';
    for (; place < recording->finished_end; place++) {
        if (recording->changes[place].kind == RAFT_RECORDING_SENTENCE) {
            raft_text_join(text, bytes, " ", "%s", recording->changes[place].text);
        }
    }
}

const struct raft_scene *raft_recording_present(const struct raft_recording *recording)
{
    return &recording->present;
}
