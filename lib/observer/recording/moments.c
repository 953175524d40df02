/* SPDX-License-Identifier: MIT
 *
 * Keeps the list of moments, and opens, extends and folds them (moment_list.h).
 */
#include "recording/moments.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "recording/moment_list.h"

enum { MOMENTS_MAX = 512 };

static void free_moment(struct raft_past_moment *moment)
{
    free(moment->before.nodes);
    free(moment->after.nodes);
    free(moment->records.list);
    free(moment);
}

void raft_moments_free(struct raft_moments *moments)
{
    for (size_t i = 0; i < moments->count; i++) {
        free_moment(moments->list[i]);
    }
    free((void *)moments->list);
    memset(moments, 0, sizeof *moments);
}

size_t raft_moments_find(const struct raft_moments *moments, uint64_t number)
{
    size_t place = moments->count;
    while (place > 0 && moments->list[place - 1]->number >= number) {
        place--;
    }
    return place;
}

/* A slow load must not push out the faults and elections, nor these the newest writes. */
static void forget_one(struct raft_moments *moments)
{
    size_t place = 0;
    for (size_t i = moments->count - moments->count / 4; i-- > 0;) {
        enum raft_moment_kind kind = moments->list[i]->kind;
        if (kind == RAFT_MOMENT_WRITE || kind == RAFT_MOMENT_REPAIR) {
            place = i;
        }
    }

    free_moment(moments->list[place]);
    moments->count--;
    memmove((void *)&moments->list[place], (void *)&moments->list[place + 1],
            (moments->count - place) * sizeof(struct raft_past_moment *));
    moments->has_forgotten = true;
}

void raft_moments_extend(const struct raft_moments_item *item)
{
    struct raft_moment_state *after = &item->moments->open->after;
    after->real = MAX(after->real, item->real);
    after->time = MAX(after->time, item->time);
    item->moments->is_outdated = true;
}

struct raft_past_moment *raft_moments_cause(const struct raft_moments *moments)
{
    struct raft_past_moment *last =
        moments->count > 0 ? moments->list[moments->count - 1] : nullptr;
    bool is_cause = last != nullptr && last->kind == RAFT_MOMENT_FAULT && !moments->has_command;
    return is_cause ? last : nullptr;
}

bool raft_moments_follow_return(const struct raft_moments *moments)
{
    const struct raft_past_moment *cause = raft_moments_cause(moments);
    return cause != nullptr &&
           (cause->act == RAFT_MOMENT_HEALED || cause->act == RAFT_MOMENT_RESUMED ||
            cause->act == RAFT_MOMENT_STARTED || cause->act == RAFT_MOMENT_RESTARTED);
}

struct raft_past_moment *raft_moments_begin(const struct raft_moments_item *item,
                                            enum raft_moment_kind kind)
{
    struct raft_moments *moments = item->moments;
    struct raft_past_moment *cause = raft_moments_cause(moments);
    if (moments->count == MOMENTS_MAX) {
        forget_one(moments);
    }

    struct raft_past_moment *moment = raft_calloc(1, sizeof *moment);
    moment->kind = kind;
    moment->number = ++moments->last_number;
    moment->begin = item->real;
    moment->cause_begin = cause != nullptr ? cause->begin : item->real;
    raft_moments_capture(moments, item->recording, &moment->before);

    bool is_folded = kind == RAFT_MOMENT_MEMBERS ||
                     (kind == RAFT_MOMENT_REPAIR && raft_moments_follow_return(moments));
    if (cause != nullptr && is_folded) {
        raft_moment_describe(cause, moment->cause, sizeof moment->cause);
        free_moment(moments->list[--moments->count]);
    }

    moments->list = (struct raft_past_moment **)raft_array_reserve(
        (void *)moments->list, &moments->room, moments->count + 1,
        sizeof(struct raft_past_moment *));
    moments->list[moments->count++] = moment;
    moments->open = moment;
    moments->has_command = false;
    raft_moments_extend(item);
    return moment;
}

bool raft_moments_is_open(const struct raft_moments *moments, enum raft_moment_kind kind)
{
    return moments->open != nullptr && moments->open->kind == kind;
}

bool raft_moments_is_unfinished(const struct raft_moments *moments)
{
    return moments->open != nullptr && !raft_moment_is_finished(moments->open);
}

bool raft_moments_is_changing_members(const struct raft_moments *moments)
{
    return raft_moments_is_open(moments, RAFT_MOMENT_MEMBERS) &&
           (raft_moments_is_unfinished(moments) || !moments->has_command);
}

void raft_moment_add_subject(struct raft_past_moment *moment, raft_id id)
{
    uint32_t place = 0;
    while (place < moment->subjects_count && moment->subjects[place] < id) {
        place++;
    }

    bool is_listed = place < moment->subjects_count && moment->subjects[place] == id;
    if (!is_listed && moment->subjects_count < RAFT_NODES_MAX) {
        memmove(&moment->subjects[place + 1], &moment->subjects[place],
                (moment->subjects_count++ - place) * sizeof id);
        moment->subjects[place] = id;
    }
}

void raft_moments_take_consequence(const struct raft_moments_item *item)
{
    if (raft_moments_is_open(item->moments, RAFT_MOMENT_FAULT)) {
        item->moments->open = nullptr;
    } else if (item->moments->open != nullptr) {
        raft_moments_extend(item);
    }
}

void raft_moments_update(struct raft_moments *moments, struct raft_recording *recording)
{
    if (moments->is_outdated) {
        raft_moments_capture(moments, recording, &moments->open->after);
        moments->is_outdated = false;
    }
}

void raft_moments_gap(struct raft_moments *moments)
{
    moments->open = nullptr;
}

/* A leader that was replaced counts as one until it has heard no majority for an election timeout.
 */
static void note_majority(const struct raft_moments_item *item,
                          const struct raft_scene_node *leader)
{
    const struct raft_scene *scene = &item->recording->present;
    const struct raft_reading *reading = &item->recording->reading;
    const struct raft_reading_node *read = raft_reading_find(reading, leader->id);
    struct raft_reach reach;
    if (read == nullptr || !raft_reading_reach(reading, read, &reach)) {
        return;
    }

    for (uint32_t i = 0; i < scene->count; i++) {
        if (raft_scene_runs(&scene->nodes[i]) && scene->nodes[i].term <= leader->term) {
            raft_reach_enable(&reach, scene->nodes[i].id);
        }
    }
    if (raft_reach_has_majority(&reach, leader->id)) {
        raft_moments_track(item->moments, leader->id)->majority = item->time;
    }
}

void raft_moments_begin_item(const struct raft_moments_item *item)
{
    const struct raft_scene *scene = &item->recording->present;
    const struct raft_scene_node *leader = raft_scene_leader(scene);
    raft_moments_update(item->moments, item->recording);
    if (leader == nullptr) {
        return;
    }

    item->moments->last_leader = leader->id;
    for (const struct raft_scene_node *node = scene->nodes; node < scene->nodes + scene->count;
         node++) {
        if (node->role == RAFT_SCENE_LEADER) {
            note_majority(item, node);
        }

        struct raft_moments_node *tracked = raft_moments_track(item->moments, node->id);
        if (raft_scene_runs(node) && node->term <= leader->term &&
            !raft_cuts_has(&item->recording->reading.cuts, leader->id, node->id)) {
            tracked->contact = item->time;
        } else {
            tracked->missed = (struct raft_last){leader->log.last, leader->term};
        }
    }
}
