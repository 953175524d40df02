/* SPDX-License-Identifier: MIT
 *
 * Connects the dashboard to a running cluster: the functions of a struct top_source (source.h).
 */
#include "top/live.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "narrator/watch.h"
#include "shm/history.h"
#include "spec/spec.h"
#include "spec/stored.h"
#include "state/followed_table.h"
#include "top/actions.h"
#include "top/fetcher.h"
#include "top/needed.h"
#include "top/tap.h"
#include "top/timers.h"
#include "view/checks.h"
#include "view/usage.h"

enum { GAP_MS = 250 }; /* between two reads of a busy cluster */

struct top_live {
    struct raft_paths paths;
    struct followed_table table;
    uint32_t bell; /* the table's counter of changes when it was read */
    /* Three queues of commands, which run at the same time. */
    struct top_actions *actions; /* all other commands */
    struct top_actions *clients; /* the key w, and put, get, .. in a frozen cluster */
    struct top_actions *load;    /* `raftctl load`; nullptr = off */
    char load_error[TOP_TITLE_BYTES];
    struct top_fetcher *fetcher;
    bool has_news;    /* since the last read, a node has answered or a queue has changed */
    uint64_t read_ms; /* time of the last read */
    bool is_frozen;   /* at the last read */
    bool is_draining; /* at the last read, the bar of a timer was draining */
    bool is_slow;     /* time was slowed down at the last read */
    bool was_frozen;  /* at a read since the last start in `clients` */
    struct top_needed needed;
    struct top_tap tap;
    struct top_own_write write;
    bool awaits_replay; /* the next read may start one */
    struct raft_view_checks checks;
};

/* The status table does not show these settings, which cannot change during a run. */
static void read_settings(struct top_live *live, struct top_model *model)
{
    static struct raft_spec spec;

    if (raft_stored_peek(&live->paths, &spec)) {
        model->follows_paper = !raft_spec_is_foreign(&spec) && !spec.pre_vote && !spec.check_quorum;
        top_needed_open(&live->needed, &live->paths, &spec, model);
    }
}

/* Drops what belongs to the former run of the cluster. The main queue goes on: its commands may be
 * those that have started this run. */
static void begin_run(struct top_live *live, struct top_model *model)
{
    raft_view_checks_finish(&live->checks);
    raft_view_checks_init(&live->checks);
    top_tap_close(&live->tap);
    live->write = (struct top_own_write){};
    top_fetcher_destroy(&live->fetcher);
    live->fetcher = top_fetcher_create(live->table.paths);

    top_actions_destroy(&live->load);
    top_actions_cancel(live->clients);
    top_model_begin_run(model);
    top_needed_close(&live->needed);
    model->needed_count = 0;
    read_settings(live, model);
}

/* Follows the command `use` to another cluster, which may be stopped. */
static void follow_use(struct top_live *live, struct top_model *model)
{
    const char *name = top_actions_cluster(live->actions);
    struct raft_paths paths;
    char message[256];
    if (strcmp(name, live->paths.name) == 0 ||
        raft_paths_for(name, &paths, message, sizeof message) != RAFT_OK) {
        return;
    }

    followed_table_close(&live->table);
    live->paths = paths;
    begin_run(live, model);

    top_actions_destroy(&live->clients);
    live->clients = top_actions_create(name);
    live->is_frozen = false;
    model->waiting[0] = '\0';
    top_model_switch(model, name);
}

/* Adds the commit index at the end of each half second since the last read. Without these, the
 * graph would rise and fall with the times of the reads. */
static void read_history(const struct raft_shm *shm, struct top_model *model)
{
    struct top_rates *rates = &model->rates;
    struct raft_shm_commit_sample past[RAFT_SHM_HISTORY];
    uint32_t count = raft_shm_history_read(shm, past);

    for (uint32_t i = 0; i < count; i++) {
        uint64_t ms = top_model_rates_ms(model, past[i].column * RAFT_SHM_HISTORY_MS * 1000000);
        /* A new or a stale leader may have written too low an index. */
        if (ms / TOP_RATES_MS >= rates->column && past[i].commit >= rates->commit &&
            past[i].commit <= model->view.commit) {
            top_rates_add(rates, ms, rates->commit); /* A gap before it has no commits. */
            top_rates_add(rates, ms, past[i].commit);
        }
    }
}

/* Reads the nodes' records and the new events into the model. False: there is no table. */
static bool read_table(struct top_live *live, struct top_model *model)
{
    struct followed_table *table = &live->table;
    if (table->shm) {
        /* Read the bell before the table, so that a change in between causes another read. */
        live->bell = raft_shm_bell(table->shm);
        if (table->archive == nullptr) {
            table->archive = raft_archive_open(&(struct raft_archive_source){
                .data = table->paths->data, .shm = table->shm, .skips_routine = true});
        }

        top_source_read(table->shm, table->archive, model);
        read_history(table->shm, model);
    }

    return table->shm != nullptr;
}

/* Also true while an event has its number but is not written yet. */
static bool has_table_changed(const struct top_live *live)
{
    const struct followed_table *table = &live->table;
    return table->shm && (raft_shm_bell(table->shm) != live->bell || table->archive == nullptr ||
                          raft_archive_cursor(table->archive).next <= raft_shm_seq(table->shm));
}

static void read_checks(struct top_live *live, struct top_model *model)
{
    raft_view_checks_read(&live->checks, live->table.shm);
    model->has_checks = true;
    for (uint32_t i = 0; i < RAFT_LIVE_COUNT; i++) {
        raft_live_result(live->checks.live, (enum raft_live_check)i, &model->checks[i]);
    }
}

static void read_usage(const struct top_needs *needs, struct top_model *model)
{
    uint64_t now_ms = raft_clock_ms();
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        const struct raft_view_node *node = &model->view.nodes[i];
        struct top_usage *usage = &model->usage[node->slot];
        bool is_wanted = needs->usage && !raft_view_is_down(node);
        if (is_wanted && !top_usage_is_due(usage, node->service.pid, now_ms)) {
            continue;
        }

        struct raft_process_usage sample;
        if (is_wanted && raft_usage_read(&model->view, node, &sample)) {
            top_usage_add(usage, node->service.pid, now_ms, &sample);
        } else {
            *usage = (struct top_usage){.state = TOP_USAGE_UNKNOWN};
        }
    }
}

/* Returns the queue whose command the prompt shows, and Esc ends. */
static struct top_actions *find_shown_queue(const struct top_live *live)
{
    return top_actions_runs(live->actions) ? live->actions : live->clients;
}

static void read_cluster(void *context, const struct top_needs *needs, struct top_model *model)
{
    struct top_live *live = context;
    follow_use(live, model);
    followed_table_check(&live->table);

    /* A table that was not read yet belongs to a new run of the cluster. */
    if (live->table.shm != nullptr && live->table.archive == nullptr) {
        begin_run(live, model);
    }

    live->has_news = false;
    top_actions_list(find_shown_queue(live), model->queued, sizeof model->queued);
    model->has_load = live->load != nullptr;

    if (live->load_error[0] != '\0') {
        memcpy(model->notice, live->load_error, sizeof model->notice);
        live->load_error[0] = '\0';
    }

    live->read_ms = raft_clock_ms();
    live->is_draining = false;
    live->awaits_replay = false;
    top_needed_read(&live->needed);
    for (uint32_t i = 0; i < live->needed.count; i++) {
        read_usage(needs, live->needed.list[i].model);
    }

    if (!read_table(live, model)) {
        char spec[PATH_MAX];
        raft_paths_spec(live->table.paths, spec, sizeof spec);
        top_model_vanish(model, followed_table_time(&live->table));
        model->is_deleted = access(spec, F_OK) != 0;
        return;
    }

    live->is_frozen = top_model_is_frozen(model);
    live->was_frozen |= live->is_frozen;
    live->is_draining = top_timers_drain(&model->view);
    live->is_slow = top_timers_are_slow(&model->view);
    top_fetcher_read(live->fetcher, needs, model);
    read_checks(live, model);
    read_usage(needs, model);

    if (needs->messages) {
        top_tap_read(&live->tap, live->table.paths, model);
    } else {
        top_tap_close(&live->tap);
    }

    if (needs->replay) {
        const struct raft_archive_source source = {
            .data = live->paths.data, .shm = live->table.shm, .skips_routine = true};
        if (live->write.is_new) {
            model->past.moments.wanted_from = live->write.began;
            live->write.is_new = false;
        }

        top_past_read(&model->past, &source, &model->view);
        live->awaits_replay = top_past_play(model, &live->write, raft_shm_wall(source.shm));
    }

    top_model_update(model, followed_table_time(&live->table));
}

static bool has_changed(void *context)
{
    const struct top_live *live = context;
    if (live->has_news || live->awaits_replay) {
        return true;
    }

    /* Each step is shown at once, and slow motion as smoothly as possible. */
    uint64_t gap_ms = live->is_frozen || live->is_slow ? 0 : GAP_MS;
    return raft_clock_ms() >= live->read_ms + gap_ms &&
           (live->is_draining || has_table_changed(live) || top_needed_has_changed(&live->needed));
}

/* Is it the command of a client? A frozen cluster answers those only after a step or a thaw. */
static bool is_client_command(const char *line)
{
    static const char *const verbs[] = {"put", "get", "del", "cas", "bank", "queue"};
    line += strspn(line, " \t");
    if (strncmp(line, "raftctl ", 8) == 0) {
        line += 8;
    }

    size_t length = strcspn(line, " \t");
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (strlen(verbs[i]) == length && strncmp(line, verbs[i], length) == 0) {
            return top_actions_count_steps(line) == 1; /* not a line with further commands */
        }
    }

    return false;
}

static bool run_line(void *context, const char *line, char *message, size_t message_bytes)
{
    struct top_live *live = context;

    /* A client's command in a frozen cluster would block the steps that it waits for, so it runs in
     * the other queue. */
    struct top_actions *actions =
        live->is_frozen && is_client_command(line) ? live->clients : live->actions;
    live->has_news = true;
    return top_actions_add(actions, line, message, message_bytes);
}

/* Runs the write of the key w. */
static bool run_beside(void *context, const char *line, char *message, size_t message_bytes)
{
    struct top_live *live = context;
    live->has_news = true;
    live->write = (struct top_own_write){.began = top_live_time(live), .is_new = true};

    raft_watch_ask(&live->paths);
    return top_actions_add(live->clients, line, message, message_bytes);
}

/* Stores why the load has ended. The notice has room for one line, so it gets the last line of the
 * output: warnings come before the reason. */
static void note_load_end(struct top_live *live, const struct top_outcome *outcome)
{
    if (outcome->exit_code == 0 || outcome->output_bytes == 0) {
        snprintf(live->load_error, sizeof live->load_error, "load ended");
        return;
    }

    const char *newline = memrchr(outcome->output, '\n', outcome->output_bytes - 1);
    const char *line = newline != nullptr ? newline + 1 : outcome->output;
    raft_text_format(live->load_error, sizeof live->load_error, "load ended: %.*s",
                     (int)strcspn(line, "\n"), line);
}

/* Reads the output of the load. If the load has ended by itself, stores the reason. */
static void poll_load(struct top_live *live)
{
    struct top_outcome outcome;
    while (live->load != nullptr && top_actions_work(live->load, &outcome)) {
        if (outcome.has_ended) {
            note_load_end(live, &outcome);
            top_actions_destroy(&live->load);
            live->has_news = true;
        }
    }
}

static void toggle_load(void *context, const char *line)
{
    struct top_live *live = context;
    live->has_news = true;
    if (live->load != nullptr) {
        top_actions_destroy(&live->load);
        return;
    }

    live->load = top_actions_create(live->table.paths->name);
    if (!top_actions_add(live->load, line, live->load_error, sizeof live->load_error)) {
        top_actions_destroy(&live->load);
    }
}

/* Advances the load, the fetcher and both other queues. Returns true if it has filled *outcome. */
static bool work(void *context, struct top_outcome *outcome)
{
    struct top_live *live = context;
    poll_load(live);
    live->has_news |= top_fetcher_work(live->fetcher);

    if (top_actions_work(live->clients, outcome)) {
        if (!outcome->has_ended) {
            live->was_frozen = live->is_frozen;
        }
        outcome->is_beside = true; /* It has run beside the main queue. */
        outcome->is_unfrozen = !live->was_frozen;
    } else if (!top_actions_work(live->actions, outcome)) {
        return false;
    }

    if (outcome->has_ended && outcome->is_beside && live->write.ended == 0) {
        const struct raft_spawn_write *write = &outcome->result.write;
        live->write.reply = (struct raft_write_reply){write->node, write->index, write->term};
        live->write.ended = top_live_time(live);
    }
    live->has_news = true;
    return true;
}

static void cancel(void *context)
{
    top_actions_cancel(find_shown_queue(context));
}

static size_t fill_fds(void *context, struct pollfd fds[TOP_SOURCE_FDS])
{
    const struct top_live *live = context;
    size_t count = top_actions_fds(live->actions, fds);
    count += top_actions_fds(live->clients, fds + count);
    if (live->load != nullptr) {
        count += top_actions_fds(live->load, fds + count);
    }
    return count + top_fetcher_fds(live->fetcher, fds + count);
}

enum raft_error top_live_open(const struct raft_paths *paths, struct top_live **live,
                              struct top_source *source, char *message, size_t message_bytes)
{
    struct top_live *opened = raft_calloc(1, sizeof *opened);
    *live = opened;
    opened->paths = *paths;

    *source = (struct top_source){.name = paths->name,
                                  .context = opened,
                                  .read = read_cluster,
                                  .has_changed = has_changed,
                                  .run = run_line,
                                  .run_beside = run_beside,
                                  .work = work,
                                  .toggle_load = toggle_load,
                                  .cancel = cancel,
                                  .fds = fill_fds};

    opened->actions = top_actions_create(paths->name);
    opened->clients = top_actions_create(paths->name);
    opened->fetcher = top_fetcher_create(&opened->paths);
    return followed_table_open(&opened->table, &opened->paths, message, message_bytes);
}

const struct raft_paths *top_live_paths(const struct top_live *live)
{
    return &live->paths;
}

uint64_t top_live_time(const struct top_live *live)
{
    return followed_table_time(&live->table);
}

void top_live_close(struct top_live **live)
{
    struct top_live *closed = *live;
    if (closed == nullptr) {
        return;
    }

    *live = nullptr;
    top_actions_destroy(&closed->actions);
    top_actions_destroy(&closed->clients);
    top_actions_destroy(&closed->load);
    top_fetcher_destroy(&closed->fetcher);
    top_needed_close(&closed->needed);
    top_tap_close(&closed->tap);
    followed_table_close(&closed->table);
    raft_view_checks_finish(&closed->checks);
    free(closed);
}
