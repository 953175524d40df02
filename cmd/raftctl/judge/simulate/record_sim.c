/* SPDX-License-Identifier: MIT
 *
 * The note_*() callbacks pass what the simulated nodes do to the recording. After each step of the
 * player, record_sim_step() adds comments, the state of the world, timers, and lost or held
 * messages.
 */
#include "simulate/record_sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "narrator/reasons.h"
#include "record/report.h"
#include "sim/internal.h"

uint64_t record_sim_time(const struct raft_player *player)
{
    return 1 + raft_player_time(player) * 1000; /* ns; 0 would mean "never" */
}

/* Begins another recording if the story has begun another cluster. Returns the time. */
static uint64_t switch_recording_if_new(struct record_sim *sim)
{
    uint64_t now = record_sim_time(sim->player);
    bool is_new = raft_player_clusters(sim->player) != sim->cluster;

    if (is_new && raft_recording_present(sim->recording)->count > 0) {
        raft_recording_end(sim->recording, sim->now);
        if (sim->count == RECORD_SIM_MAX) { /* The last place is for the newest cluster. */
            raft_recording_free(&sim->recordings[--sim->count]);
        }
        sim->recording = raft_recording_create(true);
        sim->recordings[sim->count++] = sim->recording;
    }

    if (is_new) {
        memset(sim->clocks, 0, sizeof sim->clocks);
    }

    sim->cluster = raft_player_clusters(sim->player);
    sim->now = now;
    return now;
}

/* -- what has no event --------------------------------------------------------------------------*/

static void record_clock(struct record_sim *sim, const struct raft_sim_process *process,
                         uint64_t now)
{
    struct record_sim_clock *told = &sim->clocks[process->id - 1];
    const struct raft_sim_clock *clock = &process->clock;
    int32_t drift = (int32_t)clock->rate_permille - 1000;
    if (clock->jumps != told->jumps || drift != told->drift) {
        raft_recording_clock(sim->recording, process->id, clock->jumps - told->jumps,
                             clock->rate_permille, now);
        *told = (struct record_sim_clock){.jumps = clock->jumps, .drift = drift, .changed = now};
    }
}

/* Updates *is_slow. A disk stays slow while a new write would wait long for the earlier ones. */
static const char *name_disk_trouble(const struct raft_sim_disk *disk, bool *is_slow)
{
    raft_time usual = disk->sim->options.disk_max;
    *is_slow = disk->latency_max > usual || (*is_slow && disk->busy_until > disk->sim->now + usual);
    if (disk->held) {
        return "hangs";
    }
    if (disk->full) {
        return "is full";
    }
    if (*is_slow) {
        return "is slow";
    }
    return nullptr;
}

/* Records whether a link holds messages, and whether a wipe or a poke may have removed entries. */
static void record_holds_and_edits(struct record_sim *sim, uint64_t now)
{
    const struct raft_sim *world = raft_player_world(sim->player);
    size_t ends = world != nullptr ? world->options.nodes + 1 : 0; /* The end 0 is the clients. */
    bool has_holds = false;

    /* links[] has a row for each sender. The first row and the first column are those of the
     * clients, and are skipped. */
    for (size_t i = ends; i < ends * ends; i++) {
        has_holds |=
            i % ends != 0 && (world->links[i].hold != 0 || world->links[i].clog > world->now);
    }

    raft_recording_holds(sim->recording, has_holds, now);
    raft_recording_doubt(sim->recording,
                         world != nullptr && world->has_forgotten ? RAFT_INDEX_MAX : 0);
}

void record_sim_world(struct record_sim *sim)
{
    uint64_t now = switch_recording_if_new(sim);
    const struct raft_sim *world = raft_player_world(sim->player);
    const struct raft_scene *scene = raft_recording_present(sim->recording);

    for (uint32_t i = 0; world != nullptr && i < world->options.nodes; i++) {
        const struct raft_sim_process *process = &world->processes[i];
        if (raft_scene_find(scene, process->id) != nullptr) {
            raft_recording_disk(sim->recording, process->id,
                                name_disk_trouble(&process->disk, &sim->is_disk_slow[i]));
            record_clock(sim, process, now);
        }
    }

    record_holds_and_edits(sim, now);
}

/* A thawed node acts within the step of its thaw, so the thaw is recorded before each act. Returns
 * the time. */
static uint64_t record_thaws(struct record_sim *sim)
{
    uint64_t now = switch_recording_if_new(sim);
    const struct raft_scene *scene = raft_recording_present(sim->recording);
    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *node = &scene->nodes[i];
        if (node->is_frozen && !raft_sim_is_frozen(raft_player_world(sim->player), node->id)) {
            raft_recording_freeze(sim->recording, node->id, false, now);
        }
    }
    return now;
}

/* A node measures silence with its own clock. Removes from its trace what a wrong clock may have
 * made false: the length of a silence, and that a majority has stopped answering. */
static void allow_for_clock(const struct record_sim *sim, struct raft_shm_event *trace)
{
    const struct record_sim_clock *clock = &sim->clocks[trace->node - 1];
    uint64_t age_us = (sim->now - clock->changed) / 1000;
    raft_time timeout = raft_player_world(sim->player)->options.election_timeout;
    if (clock->changed == 0) {
        return;
    }

    if (trace->trace.code == RAFT_TRACE_TIMEOUT &&
        (clock->drift != 0 || age_us / 1000 <= trace->trace.silence_ms)) {
        trace->trace.silence_ms = 0; /* not known */
    } else if (trace->trace.code == RAFT_TRACE_STEPPED_DOWN &&
               trace->trace.step_down == RAFT_STEP_DOWN_QUORUM &&
               (clock->drift != 0 || age_us <= 2 * timeout)) {
        trace->trace.step_down = RAFT_READING_OWN_TIME;
    }
}

/* -- what the nodes do --------------------------------------------------------------------------*/

static void note_event(void *context, const struct raft_shm_event *event)
{
    struct record_sim *sim = context;
    bool is_act = event->type != RAFT_SHM_EVENT_SUBSTATE; /* A substate makes no step. */
    uint64_t now = is_act ? record_thaws(sim) : switch_recording_if_new(sim);

    struct raft_shm_event copy = *event;
    copy.time = now / 1000; /* Only the table gives an event its cluster time. */
    if (copy.type == RAFT_SHM_EVENT_TRACE && copy.node <= RAFT_NODES_MAX) {
        allow_for_clock(sim, &copy);
    }

    raft_recording_event(sim->recording, &copy, now);
    if (sim->report != nullptr) {
        report_event(sim->report, &copy, now);
    }
}

/* Loads the state of a node that starts. The scene shows it as down until its event PROCESS. */
static void note_start(void *context, const struct raft_player_start *start)
{
    static struct raft_scene_node node;
    struct record_sim *sim = context;
    uint64_t now = switch_recording_if_new(sim);
    node = (struct raft_scene_node){.id = start->id,
                                    .votes = true,
                                    .term = start->term,
                                    .vote = start->vote,
                                    .commit = start->commit};

    node.log = (struct raft_terms){.runs = node.runs[0],
                                   .runs_max = RAFT_SCENE_RUNS,
                                   .count = start->runs_count,
                                   .last = start->last};

    memcpy(node.runs[0], start->runs, start->runs_count * sizeof start->runs[0]);
    raft_recording_load(sim->recording, &node, now);
}

static void note_appended(void *context, raft_id id, const struct raft_entry *entry)
{
    struct record_sim *sim = context;
    raft_recording_append(sim->recording, id, entry, 1, record_thaws(sim));
}

static void note_truncated(void *context, raft_id id, raft_index first)
{
    struct record_sim *sim = context;
    raft_recording_truncate(sim->recording, id, first, record_thaws(sim));
}

static void note_installed(void *context, raft_id id, const struct raft_snapshot *snapshot,
                           bool keep_suffix)
{
    struct record_sim *sim = context;
    raft_recording_install(sim->recording, id, snapshot, keep_suffix, record_thaws(sim));
}

static void note_commit(void *context, raft_id id, raft_index commit)
{
    struct record_sim *sim = context;
    const struct raft_scene_node *node =
        raft_scene_find(raft_recording_present(sim->recording), id);
    bool is_act =
        node != nullptr && commit > node->commit; /* It also reports an unchanged index. */
    raft_recording_commit(sim->recording, id, commit,
                          is_act ? record_thaws(sim) : record_sim_time(sim->player));
}

static void note_config(void *context, raft_id id, raft_index index,
                        const struct raft_config *config)
{
    struct record_sim *sim = context;
    raft_recording_config(sim->recording, id, index, config, record_thaws(sim));
}

static void note_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct record_sim *sim = context;
    raft_recording_message(sim->recording, outgoing, message, record_sim_time(sim->player));
}

void record_sim_begin(struct record_sim *sim, struct raft_player *player)
{
    *sim = (struct record_sim){.player = player,
                               .recording = raft_recording_create(true),
                               .count = 1,
                               .is_exact = !raft_player_is_trial(player)};
    sim->recordings[0] = sim->recording;

    sim->observer = (struct raft_player_observer){.context = sim,
                                                  .event = note_event,
                                                  .start = note_start,
                                                  .appended = note_appended,
                                                  .truncated = note_truncated,
                                                  .installed = note_installed,
                                                  .commit = note_commit,
                                                  .config = note_config,
                                                  .message = note_message};
    raft_player_observe(player, &sim->observer);
}

/* Makes the failure of the run its last step. */
static void record_failure(struct record_sim *sim)
{
    static const struct {
        const char *check, *verdict, *rule;
    } kinds[] = {
        {"liveness", "not live",
         "a cluster must make progress while a majority of its nodes is healthy"},
        {"catch-up", "not live", "a healed node must apply all committed entries"},
        {"story", "failed", "each expectation of the story must hold"},
        {"program", "inconclusive",
         "the program must start and stay within the simulator's limits"},
        {"linearizability", "unsafe",
         "all responses must be consistent with one order of the requests (linearizability)"}};
    struct raft_recording_failure failure = {.text = nullptr};
    const char *check;
    raft_time time;

    failure.text = raft_player_verdict(sim->player, &check, &time);
    if (failure.text == nullptr) {
        return;
    }

    const struct raft_sim *world = raft_player_world(sim->player);
    failure.found = sim->now = 1 + time * 1000; /* as in record_sim_time() */
    failure.rule = check;
    sim->verdict = "unsafe";
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (strcmp(check, kinds[i].check) == 0) {
            failure.rule = kinds[i].rule;
            sim->verdict = kinds[i].verdict;
        }
    }

    if (world != nullptr && world->rule != nullptr) {
        failure.rule = world->rule;
        if (strcmp(check, "program") == 0) {
            sim->verdict = "crashed";
        }
    }

    raft_recording_fail(sim->recording, &failure);
}

void record_sim_end(struct record_sim *sim)
{
    record_failure(sim);
    raft_recording_end(sim->recording, sim->now);
    raft_player_observe(sim->player, nullptr);
}

struct raft_json *record_sim_json(const struct record_sim *sim, const char *title, size_t bytes_max)
{
    struct raft_json *list = raft_json_array();
    uint32_t count = 0;
    for (uint32_t i = 0; i < sim->count; i++) {
        if (raft_recording_steps(sim->recordings[i]) > 0) {
            count++;
        }
    }

    size_t share = count > 0 ? bytes_max / count : bytes_max;
    for (uint32_t i = 0; i < sim->count; i++) {
        char name[256];
        bool is_last_place = i + 1 >= RECORD_SIM_MAX; /* It has the newest cluster. */
        (void)snprintf(name, sizeof name, sim->count > 1 ? "%.200s, cluster %u" : "%.200s", title,
                       1 + (is_last_place ? sim->cluster : i));
        if (raft_recording_steps(sim->recordings[i]) > 0) {
            struct raft_json *json = raft_recording_json(sim->recordings[i], name, nullptr, share);
            raft_json_add_string(json, "verdict", i + 1 == sim->count ? sim->verdict : nullptr);
            raft_json_add(list, nullptr, json);
        }
    }
    return list;
}

void record_sim_free(struct record_sim *sim)
{
    for (uint32_t i = 0; i < sim->count; i++) {
        raft_recording_free(&sim->recordings[i]);
    }
    sim->recording = nullptr;
}

/* -- after each step ----------------------------------------------------------------------------*/

static void record_frozen(struct record_sim *sim, uint64_t now)
{
    const struct raft_sim *world = raft_player_world(sim->player);
    const struct raft_scene *scene = raft_recording_present(sim->recording);
    for (uint32_t i = 0; world != nullptr && i < scene->count; i++) {
        raft_id id = scene->nodes[i].id;
        raft_recording_freeze(sim->recording, id, raft_sim_is_frozen(world, id), now);
    }
}

/* A message that was sent, and is neither received nor on its way, is lost. */
static void record_lost_and_held(struct record_sim *sim)
{
    const struct raft_message *message;
    uint64_t now = record_sim_time(sim->player);
    size_t i = 0;

    while ((message = raft_recording_in_flight(sim->recording, i)) != nullptr) {
        raft_time arrival = raft_player_arrival(sim->player, message);
        bool is_lost = arrival == 0;
        bool is_held = arrival == UINT64_MAX;

        if (is_lost || is_held) {
            raft_recording_set_fate(sim->recording, i,
                                    is_lost ? RAFT_RECORDING_LOST : RAFT_RECORDING_HELD, now);
        }

        if (!is_lost) {
            i++; /* A lost message has left the list. */
        }
    }
}

void record_sim_step(struct record_sim *sim, const struct raft_view *view)
{
    uint64_t now = switch_recording_if_new(sim);
    const char *command = raft_player_last_command(sim->player);

    /* A comment of the story is a heading. Before the cluster exists, it describes the run. A
     * position may be sampled twice. */
    uint64_t position = raft_player_position(sim->player);
    if (command != nullptr && command[0] == '#' && position != sim->commented) {
        sim->commented = position;
        command += 1 + strspn(command + 1, " ");
        if (raft_player_world(sim->player) != nullptr) {
            raft_recording_heading(sim->recording, command, now);
        } else {
            raft_recording_about(sim->recording, command);
        }
    }

    raft_recording_abilities(sim->recording, view);
    const struct raft_sim *world = raft_player_world(sim->player);
    bool is_probed = world != nullptr && world->guest != nullptr && world->guest->is_probed;
    uint32_t source = is_probed ? RAFT_SHM_POLLED : 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) { /* Some fields may be unknown. */
        if (view->nodes[i].process != RAFT_SHM_PROCESS_DOWN) {
            raft_recording_unknown(sim->recording, view->nodes[i].id,
                                   view->nodes[i].node.unknown | source);
        }
    }

    record_frozen(sim, now);
    record_sim_world(sim);
    raft_recording_timers(sim->recording, view, now);

    /* Only a recorder that sees each step knows which messages are lost or held. */
    if (sim->is_exact) {
        record_lost_and_held(sim);
    }
}

struct sim_sampler {
    struct record_sim *sim;
    struct raft_view view;
};

static void sample_step(void *context)
{
    struct sim_sampler *sampler = context;
    uint64_t life;
    raft_view_read(raft_player_table(sampler->sim->player, &life), &sampler->view);
    record_sim_step(sampler->sim, &sampler->view);
}

void record_sim_play(struct record_sim *sim, struct raft_player *player)
{
    struct sim_sampler *sampler = raft_calloc(1, sizeof *sampler);
    sampler->sim = sim;

    uint64_t end = raft_player_rewind(player);
    record_sim_begin(sim, player);
    (void)raft_player_play(player, end, sample_step, sampler); /* A trial ends by itself. */
    record_sim_end(sim);
    free(sampler);
}
