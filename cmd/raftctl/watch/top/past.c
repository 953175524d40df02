/* SPDX-License-Identifier: MIT
 *
 * Collects the moments of a run, moves between them, and makes the model that shows one (past.h).
 */
#include "top/past.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/units.h"
#include "top/model.h"
#include "top/replay/pane.h"

/* A replay that lacks its end starts after this time without news. */
#define PATIENCE_NS (1500 * (uint64_t)NS_PER_MS)

void top_past_free(struct top_past *past)
{
    raft_moments_free(&past->moments);
    raft_recording_table_free(&past->table);
    free(past->then);
    memset(past, 0, sizeof *past);
}

void top_past_read(struct top_past *past, const struct raft_archive_source *source,
                   const struct raft_view *view)
{
    bool is_first = past->table.recording == nullptr;
    if (is_first) {
        raft_recording_table_begin(&past->table, source, view);
        past->table.moments = &past->moments;
    }

    raft_recording_table_read(&past->table, view, source->shm == nullptr);
    if (is_first) {
        past->played = past->moments.last_number;
    }
}

/* -- replays ----------------------------------------------------------------------------------- */

/* Returns false if more of the replay may still be recorded. */
static bool load_replay(const struct top_model *model, const struct raft_past_moment *moment,
                        struct top_replay *replay)
{
    struct raft_view *view = raft_malloc(sizeof *view);
    raft_moment_view(&moment->after, &model->view, view);
    top_replay_free(replay);
    replay->kind = moment->kind;
    bool is_whole = raft_moment_narrate(model->past.table.recording, moment, view, &replay->script);
    free(view);
    return is_whole;
}

/* A client that is refused writes again, so one key may make several moments. */
static bool is_own_write(const struct raft_past_moment *moment, const struct top_own_write *write)
{
    return moment->kind == RAFT_MOMENT_WRITE && write->began != 0 &&
           moment->begin >= write->began && (write->ended == 0 || moment->begin <= write->ended);
}

/* The writes of other clients, and the repairs of a lossy link, would occupy the ring for good. */
static bool plays_by_itself(const struct raft_past_moment *moment,
                            const struct top_own_write *write)
{
    switch (moment->kind) {
    case RAFT_MOMENT_FAULT:
        break;
    case RAFT_MOMENT_ELECTION:
        return moment->leader != 0;
    case RAFT_MOMENT_WRITE:
        return is_own_write(moment, write);
    case RAFT_MOMENT_REPAIR:
        return moment->cause[0] != '\0' && raft_moment_is_finished(moment);
    case RAFT_MOMENT_MEMBERS:
        return raft_moment_is_finished(moment);
    }
    return false;
}

/* Returns the newest election that has not been played, or else the newest such moment. */
static struct raft_past_moment *find_unplayed(const struct top_past *past,
                                              const struct top_own_write *write)
{
    struct raft_past_moment *found = nullptr;
    for (size_t i = raft_moments_find(&past->moments, past->played + 1); i < past->moments.count;
         i++) {
        struct raft_past_moment *moment = past->moments.list[i];
        bool has_election = found != nullptr && found->kind == RAFT_MOMENT_ELECTION;
        if (plays_by_itself(moment, write) &&
            (!has_election || moment->kind == RAFT_MOMENT_ELECTION)) {
            found = moment;
        }
    }
    return found;
}

bool top_past_play(struct top_model *model, struct top_own_write *write, uint64_t now)
{
    struct top_past *past = &model->past;
    struct raft_past_moment *moment = find_unplayed(past, write);
    bool has_pending = past->table.events_count > 0 || past->table.messages.count > 0;

    /* A user who freezes time wants to see the present, and one who looks back that moment. */
    if (past->number != 0) {
        past->played = past->moments.last_number;
        return false;
    }
    if (top_model_is_frozen(model) || !top_replay_has_ring(model)) {
        top_replay_free(&model->replay);
        return false;
    }
    if (moment == nullptr) {
        return has_pending && past->moments.open != nullptr;
    }

    /* The replay of an election gives way only to another one, or to a later press of w. */
    if (moment->kind != RAFT_MOMENT_ELECTION && model->replay.kind == RAFT_MOMENT_ELECTION &&
        top_replay_is_open(model)) {
        size_t playing = raft_moments_find(&past->moments, past->replayed);
        if (write->began < past->moments.list[playing]->after.real) {
            return false;
        }
    }

    bool awaits_reply = moment->kind == RAFT_MOMENT_WRITE && write->ended == 0;
    if (write->reply.index == 0 ||
        (write->reply.index == moment->index && write->reply.term == moment->term)) {
        moment->replier = write->reply.node;
    }

    struct top_replay replay = {};
    bool is_whole = load_replay(model, moment, &replay) && !awaits_reply;
    if (!is_whole && now < moment->after.real + PATIENCE_NS) {
        top_replay_free(&replay);
        return true;
    }

    top_replay_free(&model->replay);
    model->replay = replay;
    past->played = moment->number;
    past->replayed = moment->number;
    if (replay.script.steps_count > 0) {
        top_replay_start(&model->replay);
    }
    return false;
}

/* -- moving ------------------------------------------------------------------------------------ */

void top_past_leave(struct top_model *model)
{
    model->past.number = 0;
    model->shown_term = 0;
    model->log.known_until = 0;
    model->log.shown_until = 0;
    top_replay_free(&model->replay);
}

static void choose_moment(struct top_model *model, const struct raft_past_moment *moment)
{
    struct top_past *past = &model->past;
    top_past_leave(model);
    if (past->then == nullptr) {
        past->then = raft_malloc(sizeof *past->then);
    }

    past->number = moment->number;
    model->log.known_until = moment->after.real;
    model->mode = TOP_MODE_NODES;

    /* The replay waits at its first step. */
    (void)load_replay(model, moment, &model->replay);
    if (model->replay.script.steps_count > 0) {
        top_replay_step(&model->replay, true);
    }
}

const struct raft_past_moment *top_past_newest_replayable(const struct top_past *past)
{
    for (size_t i = past->moments.count; i-- > 0;) {
        if (past->moments.list[i]->kind != RAFT_MOMENT_FAULT) {
            return past->moments.list[i];
        }
    }
    return nullptr;
}

void top_past_choose_replay(struct top_model *model)
{
    const struct top_past *past = &model->past;
    const struct top_replay playing = model->replay;
    if (!top_replay_is_open(model)) {
        choose_moment(model, top_past_newest_replayable(past));
        model->replay.state = TOP_REPLAY_ENDED;
        return;
    }

    choose_moment(model, past->moments.list[raft_moments_find(&past->moments, past->replayed)]);
    if (playing.step < model->replay.script.steps_count) {
        model->replay.step = playing.step;
    }
}

void top_past_choose_election(struct top_model *model, const struct raft_elections *elections,
                              raft_term term)
{
    const struct raft_moments *moments = &model->past.moments;
    struct raft_round round;
    raft_elections_round(elections, term, 0, &round);

    uint64_t asked = 0;
    for (uint32_t i = 0; i < round.count; i++) {
        asked = MAX(asked, round.list[i]->attempt_real);
    }

    size_t place = 0;
    while (place < moments->count && (moments->list[place]->kind != RAFT_MOMENT_ELECTION ||
                                      moments->list[place]->after.real < asked)) {
        place++;
    }

    /* The steps of a frozen cluster add to its newest election. */
    bool may_go_on = top_model_is_frozen(model) && term == top_model_newest_election(model);
    if (place == moments->count || (may_go_on && model->past.number == 0)) {
        top_past_leave(model);
    } else {
        choose_moment(model, moments->list[place]);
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

/* -- the model of a moment --------------------------------------------------------------------- */

static void show_logs(const struct top_model *model, const struct raft_moment_state *state,
                      struct top_model *then)
{
    then->details.others_count = model->details.others_count;
    memcpy(then->details.others, model->details.others, sizeof then->details.others);

    for (uint32_t i = 0; i < then->view.nodes_count; i++) {
        const struct raft_view_node *node = &then->view.nodes[i];
        struct top_log *log = &then->details.logs[node->slot];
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
}

const struct top_model *top_past_shown(const struct top_model *model)
{
    const struct top_past *past = &model->past;
    if (past->number == 0 || model->moment != nullptr) {
        return model;
    }

    /* If the chosen moment is forgotten, the next one stands in. The newest is never forgotten. */
    const struct raft_past_moment *moment =
        past->moments.list[raft_moments_find(&past->moments, past->number)];
    struct top_model *then = past->then;
    top_model_borrow(then, model);
    then->moment = moment;
    then->real = moment->after.real;
    then->age_ns = model->real - MIN(model->real, then->real);

    raft_moment_view(&moment->after, &model->view, &then->view);
    (void)raft_sides_of_network(&then->view.faults, then->view.now, &then->sides);
    show_logs(model, &moment->after, then);
    return then;
}
