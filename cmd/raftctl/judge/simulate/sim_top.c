/* SPDX-License-Identifier: MIT
 *
 * `raftctl sim --top`: makes a player (player/player.h) the source of the dashboard (top/top.h).
 * The dashboard calls read_world() for its data and queue_line() to queue a command line. It calls
 * work() again and again, which runs the queued lines, or else lets simulated time pass.
 *
 * `raftctl sim --scene` takes no command lines. It only moves through the steps of its scene.
 */

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "simulate/sim_line.h"
#include "simulate/sim_open.h"
#include "simulate/sim_scene.h"
#include "top/source.h"
#include "top/top.h"
#include "view/fields.h"

/* STEPS_AT_ONCE limits the steps between two frames, at any speed of time. */
enum { LINES_MAX = 16, STEPS_AT_ONCE = 20000, FLIGHTS_MAX = TOP_HELD_MAX + 1 };
enum { STEP_MS = 1200 }; /* how long a scene shows each step while it plays */

struct sim_top {
    struct sim_line line; /* runs commands; line.goes: time passes by itself */
    char waiting[LINES_MAX][TOP_COMMAND_BYTES]; /* queued command lines */
    uint32_t waiting_count;
    char command[TOP_COMMAND_BYTES]; /* the one that ended last */
    char *output;
    size_t output_bytes;
    bool has_started; /* the start of the first waiting line was reported */
    bool has_changed;
    uint64_t table_version; /* changes when the player replaces its status table */
    struct raft_shm_cursor cursor;
    uint64_t clock_ms; /* real time of the last advance; 0 = start again from the player's time */
    double time;       /* simulated time at that moment, in microseconds */
};

struct sim_scene {
    struct top_scene_show show;
    uint64_t due_ms; /* real time of the next step, while it plays */
    bool has_changed;
};

static int run_dashboard(const struct call *call, const struct top_source *source);
static void read_world(void *context, const struct top_needs *needs, struct top_model *model);
static void show_as_frozen(bool is_frozen, struct raft_view *view);
static void read_events(struct sim_top *top, const struct raft_shm *shm, struct top_model *model);
static void read_logs(struct raft_sim *sim, struct top_model *model);
static void read_messages_in_flight(const struct sim_top *top, struct top_details *details);
static bool has_changed(void *context);
static bool queue_line(void *context, const char *line, char *message, size_t message_bytes);
static bool work(void *context, struct top_outcome *outcome);
static void let_time_pass(struct sim_top *top);
static void read_scene(void *context, const struct top_needs *, struct top_model *model);
static bool has_scene_changed(void *context);
static bool move_in_scene(void *context, const char *line, char *, size_t);
static bool play_part(void *context, struct top_outcome *);

int sim_top_run(const struct call *call, struct raft_player *player, const char *title)
{
    struct sim_top *top = raft_calloc(1, sizeof *top);
    top->line = (struct sim_line){.player = player, .rate = 0.05}; /* 20 times slower */
    struct top_source source = {.name = title,
                                .is_simulated = true,
                                .context = top,
                                .read = read_world,
                                .has_changed = has_changed,
                                .run = queue_line,
                                .work = work};

    int code = run_dashboard(call, &source);
    free(top->output);
    free(top);
    return code;
}

int sim_top_play(const struct call *call, struct raft_player *player, const struct top_scene *scene)
{
    struct sim_scene playing = {.show.scene = scene, .due_ms = raft_clock_ms() + STEP_MS};
    struct top_scene_show *show = &playing.show;
    sim_scene_record(show, player);

    uint64_t part = options_number(&call->options, "part", 1);
    if (part > show->parts_count) {
        free(show->steps);
        return complain(call, EXIT_USAGE, "--part is out of range: the scene has %u parts",
                        show->parts_count);
    }

    if (options_given(&call->options, "part")) {
        show->present = top_scenes_find_end(show, (uint32_t)part - 1);
    }
    show->is_playing = !show->steps[show->present].ends_part;

    struct top_source source = {.name = scene->name,
                                .is_simulated = true,
                                .is_scene = true,
                                .context = &playing,
                                .read = read_scene,
                                .has_changed = has_scene_changed,
                                .run = move_in_scene,
                                .work = play_part};
    int code = run_dashboard(call, &source);
    free(show->steps);
    return code;
}

/* The clock of the world begins at 00:00:00. The dashboard that has opened a scene needs its own
 * time zone back. */
static int run_dashboard(const struct call *call, const struct top_source *source)
{
    const struct raft_top_options options = {.source = source,
                                             .no_colour = !call->colour,
                                             .ascii = options_given(&call->options, "ascii")};
    const char *zone = getenv("TZ");
    char *former_zone = zone != nullptr ? raft_strdup(zone) : nullptr;
    setenv("TZ", "UTC0", 1);
    tzset();

    int code = raft_top_run(&options);

    if (former_zone != nullptr) {
        setenv("TZ", former_zone, 1);
    } else {
        unsetenv("TZ");
    }
    tzset();
    free(former_zone);
    return code;
}

/* Reads all details, whichever the dashboard needs, because they are at hand. */
static void read_world(void *context, const struct top_needs *, struct top_model *model)
{
    struct sim_top *top = context;
    uint64_t table_version;
    const struct raft_shm *shm = raft_player_table(top->line.player, &table_version);
    struct raft_sim *sim = raft_player_world(top->line.player);

    /* The player has replaced its table, so the events are read again from the first one. */
    if (table_version != top->table_version) {
        top_model_forget(model);
        top->cursor = (struct raft_shm_cursor){.next = 1};
        top->table_version = table_version;
    }

    sim_view_read(top->line.player, &model->view);
    model->gone = false;
    model->simulated_rate = (uint64_t)(top->line.rate * REAL_RATE_PPM + 0.5);

    const char *comment = raft_player_comment(top->line.player);
    (void)snprintf(model->caption, sizeof model->caption, "%s", comment != nullptr ? comment : "");
    model->failure[0] = '\0';
    if (raft_player_failure(top->line.player) != nullptr) {
        (void)snprintf(model->failure, sizeof model->failure, "%s: %s", raft_sim_failure_check(sim),
                       raft_player_finding(top->line.player));
    }

    read_events(top, shm, model);
    if (sim != nullptr) {
        show_as_frozen(!top->line.goes, &model->view);
        read_logs(sim, model);
        read_messages_in_flight(top, &model->details);
    }

    top_model_update(model, raft_player_time(top->line.player) * 1000);
    top->has_changed = false;
}

/* Between two steps the cluster is like one that `raftctl freeze` has stopped. */
static void show_as_frozen(bool is_frozen, struct raft_view *view)
{
    view->frozen = is_frozen;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        view->nodes[i].frozen = is_frozen;
        view->nodes[i].parked = is_frozen && view->nodes[i].process == RAFT_SHM_PROCESS_UP;
    }
}

/* Gives each event the simulated time, which began at 0, in place of its real time. */
static void read_events(struct sim_top *top, const struct raft_shm *shm, struct top_model *model)
{
    struct raft_shm_event event;
    raft_time begin = raft_shm_now(shm) - raft_player_time(top->line.player);

    while (raft_shm_event_next(shm, &top->cursor, &event)) {
        event.real = event.time > begin ? (event.time - begin) * 1000 : 0;
        top_model_event(model, &event);
    }

    model->is_in_gap = top->cursor.lost > 0;
}

static void read_logs(struct raft_sim *sim, struct top_model *model)
{
    model->details.others_count = 0; /* Another branch may have other entries. */

    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        const struct raft_view_node *node = &model->view.nodes[i];
        struct top_log *log = &model->details.logs[node->slot];
        *log = (struct top_log){.state = TOP_LOG_UNKNOWN};
        if (!raft_field_knows(&model->view, node, RAFT_KNOWN_LOG)) {
            continue;
        }

        raft_term term = 0;
        log->state = TOP_LOG_CURRENT;
        while (raft_sim_log_part(sim, node->id, log->runs.last + 1, &term, 1) == 1) {
            raft_runs_append(&log->runs, log->runs.last + 1, term);

            const struct raft_entry *entry = raft_sim_entry(sim, node->id, log->runs.last);
            if (entry != nullptr && entry->type == RAFT_ENTRY_CONFIG) {
                top_details_add_type(&model->details, (struct raft_last){log->runs.last, term},
                                     RAFT_ENTRY_CONFIG);
            }
        }
    }
}

static void read_messages_in_flight(const struct sim_top *top, struct top_details *details)
{
    static struct raft_sim_flight flights[FLIGHTS_MAX];
    uint32_t count = raft_sim_flights(raft_player_world(top->line.player), flights, FLIGHTS_MAX);
    details->held_more = count > TOP_HELD_MAX ? 1 : 0;
    details->held_count = 0;

    for (uint32_t i = 0; i < count && i < TOP_HELD_MAX; i++) {
        struct top_held *held = &details->held[details->held_count++];
        *held = (struct top_held){.node = flights[i].to};
        held->message.id = flights[i].number;
        held->message.peer = flights[i].from;
        held->message.type = flights[i].type;
        held->message.raft = flights[i].raft;
        held->message.content_at = flights[i].content_at;
        (void)snprintf(held->message.text, sizeof held->message.text, "%s", flights[i].text);
    }
}

static bool has_changed(void *context)
{
    const struct sim_top *top = context;
    return top->has_changed;
}

static bool queue_line(void *context, const char *line, char *message, size_t message_bytes)
{
    struct sim_top *top = context;
    if (top->waiting_count == LINES_MAX) {
        (void)snprintf(message, message_bytes, "%d commands are already queued", LINES_MAX);
        return false;
    }

    (void)snprintf(top->waiting[top->waiting_count++], TOP_COMMAND_BYTES, "%s", line);
    return true;
}

/* Reports the start of a line, runs it at the next call, and reports its end. */
static bool work(void *context, struct top_outcome *outcome)
{
    struct sim_top *top = context;
    if (top->waiting_count == 0) {
        let_time_pass(top);
        return false;
    }

    if (!top->has_started) {
        top->has_started = true;
        *outcome = (struct top_outcome){.command = top->waiting[0]};
        return true;
    }

    memcpy(top->command, top->waiting[0], sizeof top->command);
    top->waiting_count--;
    memmove(top->waiting[0], top->waiting[1], top->waiting_count * sizeof top->waiting[0]);

    free(top->output);
    top->output = nullptr;
    top->line.out = open_memstream(&top->output, &top->output_bytes);
    ASSERT(top->line.out != nullptr);
    int code = sim_line_run(&top->line, top->command);
    (void)fclose(top->line.out); /* A failed allocation only loses text. */

    top->has_started = false;
    top->has_changed = true;
    top->clock_ms = 0;

    /* After a failure, shows only the output of the command that failed. */
    size_t first = (size_t)top->line.failure_at;
    *outcome =
        (struct top_outcome){.command = top->command,
                             .has_ended = true,
                             .output = top->output != nullptr ? top->output + first : "",
                             .output_bytes = top->output != nullptr ? top->output_bytes - first : 0,
                             .exit_code = code};
    return true;
}

/* Runs what is due since the last call. Time stops at a failure and at the end. */
static void let_time_pass(struct sim_top *top)
{
    struct raft_player *player = top->line.player;
    uint64_t now_ms = raft_clock_ms();

    /* While time stands, real time must not add up, or the cluster would jump ahead when it goes
     * on. */
    if (!top->line.goes || top->clock_ms == 0) {
        top->clock_ms = now_ms;
        top->time = (double)raft_player_time(player);
        return;
    }

    top->time += (double)(now_ms - top->clock_ms) * 1000 * top->line.rate;
    top->clock_ms = now_ms;

    for (int i = 0; i < STEPS_AT_ONCE && (double)raft_player_next_time(player) <= top->time; i++) {
        if (!raft_player_next(player)) {
            break;
        }

        top->has_changed = true;
        if (raft_player_hit(player) != nullptr) {
            top->line.goes = false;
            return;
        }
    }

    top->line.goes = raft_player_next_time(player) != UINT64_MAX; /* else nothing is left */
}

/* -- scenes ------------------------------------------------------------------------------------ */

static void read_scene(void *context, const struct top_needs *, struct top_model *model)
{
    struct sim_scene *playing = context;
    model->scene = &playing->show;
    playing->has_changed = false;
}

static bool has_scene_changed(void *context)
{
    const struct sim_scene *playing = context;
    return playing->has_changed;
}

static bool move_in_scene(void *context, const char *line, char *, size_t)
{
    struct sim_scene *playing = context;
    top_scenes_move(&playing->show, line[0]);
    playing->due_ms = raft_clock_ms() + STEP_MS;
    playing->has_changed = true;
    return true;
}

static bool play_part(void *context, struct top_outcome *)
{
    struct sim_scene *playing = context;
    struct top_scene_show *show = &playing->show;

    if (show->is_playing && raft_clock_ms() >= playing->due_ms) {
        show->is_playing = !show->steps[++show->present].ends_part;
        playing->due_ms = raft_clock_ms() + STEP_MS;
        playing->has_changed = true;
    }
    return false;
}
