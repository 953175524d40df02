/* SPDX-License-Identifier: MIT
 *
 * Moves between the moments of a run, and makes the model that shows one (past.h).
 */
#include "top/past.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/units.h"
#include "top/model.h"

void top_past_free(struct top_past *past)
{
    raft_moments_free(&past->moments);
    top_replay_free(&past->replay);
    free(past->freezes);
    free(past->copy);
    memset(past, 0, sizeof *past);
}

void top_past_add_freeze(struct top_past *past, uint64_t begin, uint64_t end)
{
    past->freezes = raft_array_reserve(past->freezes, &past->freezes_room, past->freezes_count + 1,
                                       sizeof *past->freezes);
    past->freezes[past->freezes_count++] = (struct top_freeze){begin, end};
}

struct top_replay *top_past_replay(struct top_model *model)
{
    return model->past.number != 0 ? &model->past.replay : &model->replay;
}

/* -- moving ------------------------------------------------------------------------------------ */

void top_past_leave(struct top_model *model)
{
    model->past.number = 0;
    model->shown_term = 0;
    model->log.known_until = 0;
    model->log.shown_until = 0;
    top_replay_free(&model->past.replay);
}

static void choose_moment(struct top_model *model, const struct raft_past_moment *moment)
{
    static const enum raft_script_kind kinds[] = {[RAFT_MOMENT_FAULT] = RAFT_SCRIPT_ELECTION,
                                                  [RAFT_MOMENT_ELECTION] = RAFT_SCRIPT_ELECTION,
                                                  [RAFT_MOMENT_WRITE] = RAFT_SCRIPT_WRITE,
                                                  [RAFT_MOMENT_REPAIR] = RAFT_SCRIPT_REPAIR,
                                                  [RAFT_MOMENT_MEMBERS] = RAFT_SCRIPT_MEMBERS};
    struct top_past *past = &model->past;
    struct top_replay *replay = &past->replay;
    top_past_leave(model);
    if (past->copy == nullptr) {
        past->copy = raft_malloc(sizeof *past->copy);
    }

    past->number = moment->number;
    model->log.known_until = moment->after.real;
    model->mode = TOP_MODE_NODES;

    replay->kind = kinds[moment->kind];
    raft_moment_narrate(moment, &top_past_shown(model)->view, &replay->scripts[replay->kind]);
    if (top_replay_script(replay)->steps_count > 0) {
        top_replay_step(replay, true);
    }
}

bool top_past_move(struct top_model *model, bool is_later)
{
    const struct raft_moments *moments = &model->past.moments;
    uint64_t number = model->past.number;
    if (is_later && number == 0) {
        return false;
    }

    if (is_later) {
        size_t place = raft_moments_find(moments, number + 1);
        if (place < moments->count) {
            choose_moment(model, moments->list[place]);
        } else {
            top_past_leave(model);
        }
        return true;
    }

    size_t place = number != 0 ? raft_moments_find(moments, number) : moments->count;
    if (place > 0) {
        choose_moment(model, moments->list[place - 1]);
    }
    return place > 0;
}

/* -- the copy ---------------------------------------------------------------------------------- */

/* Returns the time of the timeline, which stands still during a freeze. */
static uint64_t find_unfrozen_time(const struct top_model *model, uint64_t real)
{
    const struct top_past *past = &model->past;
    if (model->frozen_since != 0) {
        real = MIN(real, model->frozen_since);
    }

    uint64_t frozen = 0;
    for (size_t i = 0; i < past->freezes_count && past->freezes[i].begin < real; i++) {
        frozen += MIN(past->freezes[i].end, real) - past->freezes[i].begin;
    }
    return real - frozen;
}

static void show_logs(const struct top_model *model, const struct raft_moment_state *state,
                      struct top_model *copy)
{
    memset(copy->details.logs, 0, sizeof copy->details.logs);
    for (uint32_t i = 0; i < copy->view.nodes_count; i++) {
        const struct raft_view_node *node = &copy->view.nodes[i];
        struct top_log *log = &copy->details.logs[node->slot];
        if (!raft_view_knows(node, RAFT_KNOWN_LOG)) {
            continue;
        }

        log->state = TOP_LOG_CURRENT;
        log->runs = raft_moment_node(state, node->id)->log;

        /* A restore begins another history, with the same indexes and terms. */
        if (state->restored != model->timeline.reading.restored) {
            continue;
        }

        /* Two logs with an entry of the same index and term are equal up to there. */
        for (uint32_t other = 0; other < model->view.nodes_count; other++) {
            const struct top_log *present = &model->details.logs[model->view.nodes[other].slot];
            bool lacks_terms = log->runs.count > 0 && log->runs.list[0].first > 1;
            if (lacks_terms && present->state == TOP_LOG_CURRENT &&
                raft_runs_can_share(&model->view)) {
                (void)raft_runs_inherit(&log->runs, &present->runs); /* Else they stay unknown. */
            }
        }
    }

    copy->details.held_count = 0;
    copy->details.held_more = 0;
    copy->details.held_others = 0;
}

/* The lists are shared with the model, so only their lengths change. */
static void cut_histories(struct top_model *copy, uint64_t time)
{
    struct raft_timeline *timeline = &copy->timeline;
    timeline->end = MAX(time, timeline->begin);
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        struct raft_timeline_node *node = &timeline->nodes[i];
        while (node->count > 0 && node->spans[node->count - 1].begin > time) {
            node->count--;
        }
    }

    /* All that happens during one freeze has the same time. */
    struct raft_failovers *failovers = &timeline->failovers;
    for (; failovers->count > 0; failovers->count--) {
        const struct raft_failover *last = &failovers->list[failovers->count - 1];
        if (last->end.ns < time ||
            (last->end.ns == time && last->new_leader.term <= copy->view.term)) {
            break;
        }
    }

    struct raft_elections *elections = &copy->elections;
    for (; elections->count > 0; elections->count--) {
        const struct raft_candidacy *last = &elections->list[elections->count - 1];
        if (last->begin < time || last->attempt_seq <= copy->view.seq) {
            break;
        }
    }
}

/* The ring of rates must still have as many columns before the moment as a pane shows. */
static void cut_rates(struct top_model *copy, uint64_t time)
{
    struct top_rates *rates = &copy->rates;
    uint64_t part_of_column = copy->frozen_total % ((uint64_t)NS_PER_MS * TOP_RATES_MS);
    uint64_t column = (time + part_of_column) / NS_PER_MS / TOP_RATES_MS;

    copy->past.lacks_rates = rates->column > column + TOP_RATES_COLUMNS / 2;
    for (; !copy->past.lacks_rates && rates->column > column; rates->column--) {
        rates->counts[rates->column % TOP_RATES_COLUMNS] = 0;
    }
}

const struct top_model *top_past_shown(const struct top_model *model)
{
    const struct top_past *past = &model->past;
    if (past->number == 0 || past->moment != nullptr) {
        return model;
    }

    /* If the chosen moment is forgotten, the next one stands in. The newest is never forgotten. */
    size_t place = raft_moments_find(&past->moments, past->number);
    const struct raft_past_moment *moment = past->moments.list[place];
    struct top_model *copy = past->copy;
    *copy = *model;
    copy->past.moment = moment;
    copy->past.place = place;
    copy->past.age_ns = model->real - MIN(model->real, moment->after.real);
    copy->replay = past->replay;

    copy->real = moment->after.real;
    copy->gone = false;
    copy->is_deleted = false;
    copy->has_load = false;
    copy->has_checks = false;
    copy->paper = (struct top_paper){};
    memset(copy->checks, 0, sizeof copy->checks);
    memset(copy->progress, 0, sizeof copy->progress);
    memset(copy->usage, 0, sizeof copy->usage);

    raft_moment_view(&moment->after, &model->view, &copy->view);
    (void)raft_sides_of_network(&copy->view.faults, copy->view.now, &copy->sides);
    show_logs(model, &moment->after, copy);

    uint64_t time = find_unfrozen_time(model, moment->after.real);
    copy->elections = raft_elections_since(&model->elections, moment->after.restored);
    cut_histories(copy, time);
    cut_rates(copy, time);
    return copy;
}
