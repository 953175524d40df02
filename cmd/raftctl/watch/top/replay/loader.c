/* SPDX-License-Identifier: MIT
 *
 * Decides when to read the recorded messages, and which replay plays (loader.h).
 */
#include "top/replay/loader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/units.h"
#include "narrator/election.h"
#include "narrator/repair.h"
#include "top/replay/pane.h"

/* The first appends have usually arrived after FIRST_READ_MS. */
enum { FIRST_READ_MS = 100, NEXT_READ_MS = 1000, READS_MAX = 4 };

enum { WRITE_PATIENCE_MS = 1500 };     /* then a write is replayed as one that waits */
enum { REPAIR_PATIENCE_US = 5000000 }; /* of cluster time, in which an election may be needed too */

/* Gives the model a new script, which it then owns. A replay of the former one ends. */
static void replace_script(struct top_replay *replay, enum raft_script_kind kind,
                           const struct raft_script *script)
{
    raft_script_free(&replay->scripts[kind]);
    replay->scripts[kind] = *script;
    if (replay->kind == kind) {
        replay->state = TOP_REPLAY_ENDED;
    }
}

/* -- elections --------------------------------------------------------------------------------- */

struct flow_list {
    size_t count;
    size_t room;
    struct raft_message_flow *list;
    bool has_append;
    bool has_pending; /* a message may still arrive */
};

static void keep_flow(void *context, const struct raft_message_flow *flow)
{
    struct flow_list *flows = context;
    flows->list = raft_array_reserve(flows->list, &flows->room, flows->count + 1, sizeof *flow);
    flows->list[flows->count++] = *flow;
    flows->has_append |= flow->message.type == RAFT_MESSAGE_APPEND;
    flows->has_pending |= flow->is_unknown;
}

enum top_loaded top_loader_narrate(const struct raft_shm *shm, const struct top_model *model,
                                   const struct raft_moment_state *state,
                                   const struct raft_timeline_election *election,
                                   struct raft_past_flows *past, struct raft_script *script)
{
    /* This saves the read. It proves nothing, because the nodes keep writing during the read. */
    if (raft_election_flows_are_overwritten(election, shm)) {
        return TOP_LOADED_NOTHING;
    }

    struct flow_list flows = {.count = 0};
    const struct raft_flows_source source = {shm, &model->view, keep_flow, &flows};
    raft_election_flows_read(election, &source, past);
    bool is_complete = !raft_election_flows_are_overwritten(election, shm);

    struct raft_election_record record = {*election,         &model->view, &model->timeline,
                                          &model->elections, flows.count,  flows.list};
    if (is_complete && state == nullptr) {
        raft_election_narrate(script, &record);
    } else if (is_complete) {
        const struct raft_elections elections =
            raft_elections_since(&model->elections, state->restored);
        struct raft_view *view = raft_malloc(sizeof *view);
        raft_moment_view(state, &model->view, view);
        record.view = view;
        record.elections = &elections;
        raft_election_narrate(script, &record);
        free(view);
    }

    free(flows.list);
    if (!is_complete) {
        return TOP_LOADED_NOTHING;
    }
    return flows.has_pending || !flows.has_append ? TOP_LOADED_PART : TOP_LOADED_ALL;
}

/* Returns true if a later read may find more. */
static bool read_script(const struct top_loader *loader, const struct raft_shm *shm,
                        struct top_model *model)
{
    struct raft_past_flows past = {};
    enum top_loaded loaded = top_loader_narrate(shm, model, nullptr, &loader->election, &past,
                                                &model->replay.scripts[RAFT_SCRIPT_ELECTION]);
    free(past.list);
    return loaded == TOP_LOADED_PART;
}

/* Returns a number that changes with each step of a frozen cluster. */
static uint64_t measure_activity(const struct raft_view *view)
{
    uint64_t activity = view->seq;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        activity += view->nodes[i].node.sent + view->nodes[i].node.received;
    }
    return activity;
}

/* Turns to the election that goes on in a frozen cluster, or else to the last one that was won. */
static void follow_election(struct top_loader *loader, struct top_model *model)
{
    struct raft_timeline_election election = model->timeline.won;
    if (top_model_is_frozen(model) && model->timeline.contested != 0) {
        election = (struct raft_timeline_election){.begin = model->timeline.contested_real};
    }

    bool is_new_win = model->timeline.won.won != loader->won;
    loader->won = model->timeline.won.won;
    loader->must_play[RAFT_SCRIPT_ELECTION] |= is_new_win && loader->has_looked;
    loader->has_looked = true;
    if (election.begin == loader->election.begin && election.won == loader->election.won) {
        return;
    }

    loader->election = election;
    loader->reads = 0;
    loader->activity = 0;
    loader->read_at = election.won != 0 ? election.won + (uint64_t)FIRST_READ_MS * NS_PER_MS : 0;
    replace_script(&model->replay, RAFT_SCRIPT_ELECTION, &(struct raft_script){.steps_count = 0});

    if (is_new_win || election.won == 0) {
        model->replay.kind = RAFT_SCRIPT_ELECTION;
        model->replay.state = TOP_REPLAY_ENDED;
    }
}

static bool is_election_due(const struct top_loader *loader, const struct raft_shm *shm)
{
    return loader->read_at != 0 && raft_shm_wall(shm) >= loader->read_at;
}

static void read_election(struct top_loader *loader, const struct raft_shm *shm,
                          struct top_model *model)
{
    follow_election(loader, model);

    /* In a frozen cluster messages wait for long, so each step may add to the script. */
    if (top_model_is_frozen(model)) {
        bool may_grow = loader->election.won == 0 || loader->read_at != 0;
        uint64_t activity = measure_activity(&model->view);
        if (may_grow && activity != loader->activity) {
            loader->activity = activity;
            (void)read_script(loader, shm, model);
        }
    } else if (is_election_due(loader, shm)) {
        bool may_grow = read_script(loader, shm, model) && ++loader->reads < READS_MAX;
        loader->read_at = may_grow ? raft_shm_wall(shm) + (uint64_t)NEXT_READ_MS * NS_PER_MS : 0;
    }

    if (loader->read_at == 0 && model->replay.scripts[RAFT_SCRIPT_ELECTION].steps_count == 0) {
        loader->must_play[RAFT_SCRIPT_ELECTION] = false;
    }
}

/* -- writes and repairs ------------------------------------------------------------------------ */

static bool is_watching(const struct top_watch *watch)
{
    return watch->records.shm != nullptr;
}

static void close_watch(struct top_watch *watch)
{
    raft_watch_close(&watch->records);
    free(watch->logs);
    *watch = (struct top_watch){.logs = nullptr};
}

static void restart_patience(struct top_watch *watch)
{
    watch->since = raft_shm_wall(watch->records.shm);
    watch->since_time = raft_shm_now(watch->records.shm);
}

void top_loader_watch(struct top_loader *loader, const struct raft_paths *paths,
                      struct top_model *model, enum raft_script_kind kind, const char *line)
{
    struct top_watch *watch = kind == RAFT_SCRIPT_WRITE ? &loader->write : &loader->repair;
    char message[256];
    if (!top_replay_has_ring(model)) {
        return;
    }

    /* The user has turned to something else, which must not wait for older replays. Only an
     * election that is playing takes precedence over a write. */
    loader->must_play[RAFT_SCRIPT_WRITE] = false;
    loader->must_play[RAFT_SCRIPT_REPAIR] = false;
    loader->must_play[RAFT_SCRIPT_MEMBERS] = false;
    bool plays_election =
        model->replay.kind == RAFT_SCRIPT_ELECTION && model->replay.state == TOP_REPLAY_PLAYING;
    if (kind == RAFT_SCRIPT_REPAIR || !plays_election) {
        model->replay.state = TOP_REPLAY_ENDED;
    }

    /* The keys H and s in a row cause one repair. */
    if (kind == RAFT_SCRIPT_WRITE || !is_watching(watch)) {
        close_watch(watch);
        if (raft_watch_open(&watch->records, paths, &model->view, message, sizeof message) !=
            RAFT_OK) {
            return; /* The command reports it, because it needs the same table. */
        }
    }

    if (kind == RAFT_SCRIPT_REPAIR && watch->logs == nullptr) {
        watch->logs = raft_calloc(RAFT_NODES_MAX, sizeof *watch->logs);
        for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
            watch->logs[slot] = model->details.logs[slot].runs;
        }
    }

    watch->has_ended = false;
    snprintf(watch->line, sizeof watch->line, "%s", line);
    restart_patience(watch);
}

void top_loader_note_end(struct top_loader *loader, const struct top_outcome *outcome)
{
    struct top_watch *const watches[] = {&loader->write, &loader->repair};
    for (size_t i = 0; i < sizeof watches / sizeof watches[0]; i++) {
        struct top_watch *watch = watches[i];
        if (is_watching(watch) && !watch->has_ended && strcmp(watch->line, outcome->command) == 0) {
            const struct raft_spawn_write *write = &outcome->result.write;
            watch->reply = (struct raft_write_reply){write->node, write->index, write->term};
            watch->has_ended = true;
            restart_patience(watch);
        }
    }
}

/* A write that waits may do so for long, and the nodes then record only what is new. */
static bool is_eager(const struct top_watch *watch)
{
    return is_watching(watch) && (watch->has_ended || !watch->is_overdue);
}

static void read_watch(struct top_watch *watch, bool is_frozen)
{
    if (is_eager(watch)) {
        raft_watch_renew(&watch->records);
    }
    if (is_frozen) {
        restart_patience(watch);
    }
    raft_watch_read(&watch->records);
}

static void read_write(struct top_loader *loader, struct top_model *model)
{
    struct top_watch *watch = &loader->write;
    read_watch(watch, top_model_is_frozen(model));

    /* A write that has failed stays as it was replayed. */
    if (watch->has_ended && watch->reply.node == 0 && watch->is_overdue) {
        close_watch(watch);
        return;
    }

    uint64_t waited_ms = (raft_shm_wall(watch->records.shm) - watch->since) / NS_PER_MS;
    if (!watch->has_ended && (watch->is_overdue || waited_ms < WRITE_PATIENCE_MS)) {
        return;
    }

    struct raft_script script = {.steps_count = 0};
    bool is_settled = raft_write_narrate(&script, &watch->records, &model->view, watch->reply);
    if (watch->reply.node != 0 && !is_settled && waited_ms < RAFT_WRITE_SETTLE_MS) {
        raft_script_free(&script);
        return;
    }

    replace_script(&model->replay, RAFT_SCRIPT_WRITE, &script);
    loader->must_play[RAFT_SCRIPT_WRITE] = true;
    watch->is_overdue = true;
    if (watch->has_ended) {
        close_watch(watch);
    }
}

static void read_repair(struct top_loader *loader, struct top_model *model)
{
    struct top_watch *watch = &loader->repair;
    const struct raft_view *view = &model->view;
    read_watch(watch, top_model_is_frozen(model));
    if (!watch->has_ended) {
        return;
    }

    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    struct raft_script script = {.steps_count = 0};
    bool is_settled = false;
    if (leader != nullptr) {
        const struct raft_repair_logs logs = {watch->logs, &model->details.logs[leader->slot].runs};
        is_settled = raft_repair_narrate(&script, &watch->records, view, logs);
    }

    bool is_over =
        is_settled || watch->records.is_full || view->now >= watch->since_time + REPAIR_PATIENCE_US;
    if (is_over && script.steps_count > 0) {
        replace_script(&model->replay, RAFT_SCRIPT_REPAIR, &script);
        loader->must_play[RAFT_SCRIPT_REPAIR] = true;
    } else {
        raft_script_free(&script);
    }

    if (is_over) {
        close_watch(watch);
    }
}

/* -- changes of members ------------------------------------------------------------------------ */

static void read_members(struct top_loader *loader, struct top_model *model)
{
    const struct raft_moments *moments = &model->past.moments;
    for (size_t i = raft_moments_find(moments, loader->members + 1); i < moments->count; i++) {
        const struct raft_past_moment *moment = moments->list[i];

        /* A write may yet turn out to be the first entry of a change. */
        bool is_change = moment->kind == RAFT_MOMENT_MEMBERS && raft_moment_is_finished(moment);
        if (moment == moments->open && !is_change) {
            return;
        }

        loader->members = moment->number;
        if (is_change && loader->has_looked) {
            struct raft_script script = {.steps_count = 0};
            raft_moment_narrate(moment, &model->view, &script);
            replace_script(&model->replay, RAFT_SCRIPT_MEMBERS, &script);
            loader->must_play[RAFT_SCRIPT_MEMBERS] = script.steps_count > 0;
        }
    }
}

/* -- what plays -------------------------------------------------------------------------------- */

static void play_next(struct top_loader *loader, struct top_model *model)
{
    struct top_replay *replay = &model->replay;
    enum raft_script_kind kind = 0;
    while (kind < RAFT_SCRIPT_KINDS && !loader->must_play[kind]) {
        kind++;
    }
    if (kind == RAFT_SCRIPT_KINDS) {
        return;
    }

    /* An election may not have been read yet. */
    bool is_empty = replay->scripts[kind].steps_count == 0;
    bool must_wait = kind == RAFT_SCRIPT_ELECTION ? is_empty : top_replay_is_open(model);
    if (must_wait) {
        return;
    }

    loader->must_play[kind] = false;
    replay->kind = kind;
    replay->state = TOP_REPLAY_ENDED;
    if (!is_empty) {
        top_replay_start(replay);
    }
}

void top_loader_read(struct top_loader *loader, const struct raft_shm *shm, struct top_model *model)
{
    /* A user who freezes time wants to see the present. */
    bool is_frozen = top_model_is_frozen(model);
    if (is_frozen && !loader->was_frozen) {
        model->replay.state = TOP_REPLAY_ENDED;
    }
    loader->was_frozen = is_frozen;

    read_members(loader, model);
    read_election(loader, shm, model);
    if (is_watching(&loader->write)) {
        read_write(loader, model);
    }
    if (is_watching(&loader->repair)) {
        read_repair(loader, model);
    }

    if (!is_frozen && model->past.number == 0) {
        play_next(loader, model);
    }
}

bool top_loader_is_due(const struct top_loader *loader, const struct raft_shm *shm)
{
    return shm != nullptr &&
           (is_election_due(loader, shm) || is_eager(&loader->write) || is_eager(&loader->repair));
}

void top_loader_forget(struct top_loader *loader)
{
    close_watch(&loader->write);
    close_watch(&loader->repair);
    *loader = (struct top_loader){.has_looked = loader->has_looked};
}
