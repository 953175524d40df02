/* SPDX-License-Identifier: MIT
 *
 * Keeps the dashboard's state up to date with events, the view and the results of commands.
 *
 * `real` is the real time in ns. A "held" message is one that waits at a frozen node. A "place" is
 * a row in the list of nodes or of held messages. A "step" is a command that acts on one input of a
 * frozen node, such as `step` or `held drop`.
 */
#include "top/model.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"
#include "shm/event_fields.h"
#include "top/frame.h"

void top_model_init(struct top_model *model, const char *name, bool readonly)
{
    top_model_forget(model);
    memset(model, 0, sizeof *model);
    snprintf(model->name, sizeof model->name, "%s", name);
    model->readonly = readonly;
}

void top_model_borrow(struct top_model *model, const struct top_model *owner)
{
    constexpr size_t shared = offsetof(struct top_model, name);
    memset(model, 0, shared);
    memcpy((char *)model + shared, (const char *)owner + shared, sizeof *model - shared);
}

/* Stores the seq of the event that stopped or paused a node, for undo. */
static void track_stop(struct top_model *model, uint32_t slot, const struct raft_shm_event *event)
{
    if (event->process.state == RAFT_SHM_PROCESS_DOWN ||
        event->process.state == RAFT_SHM_PROCESS_PAUSED) {
        model->stopped_seq[slot] = event->seq;
    } else if (event->process.state == RAFT_SHM_PROCESS_UP) {
        model->stopped_seq[slot] = 0;
    }
}

/* Returns the real time that the cluster has spent in finished freezes up to this time. */
static uint64_t sum_freezes(const struct top_model *model, uint64_t real)
{
    size_t count = model->freezes_count;
    while (count > 0 && model->freezes[count - 1].begin > real) {
        count--;
    }
    if (count == 0) {
        return 0;
    }

    const struct top_freeze *last = &model->freezes[count - 1];
    return last->total - (last->end - MIN(last->end, real));
}

/* Returns the time for the timeline and the commit rate, in ns. It stops during a freeze. */
static uint64_t unfrozen_time(const struct top_model *model, uint64_t real)
{
    if (model->frozen_since != 0) {
        real = MIN(real, model->frozen_since);
    }
    return real - sum_freezes(model, real);
}

static void track_freeze(struct top_model *model, bool is_frozen, uint64_t real)
{
    uint64_t begin = model->frozen_since;
    if (is_frozen && begin == 0) {
        model->frozen_since = real;
    }
    if (is_frozen || begin == 0) {
        return;
    }

    const struct top_freeze freeze = {begin, MAX(real, begin),
                                      sum_freezes(model, UINT64_MAX) + MAX(real, begin) - begin};
    model->freezes = raft_array_reserve(model->freezes, &model->freezes_room,
                                        model->freezes_count + 1, sizeof freeze);
    model->freezes[model->freezes_count++] = freeze;
    model->frozen_since = 0;
}

uint64_t top_model_timeline_end(const struct top_model *model)
{
    if (model->moment == nullptr) {
        return model->timeline.end;
    }
    return MAX(unfrozen_time(model, model->real), model->timeline.begin);
}

struct raft_failovers top_model_failovers(const struct top_model *model)
{
    struct raft_failovers failovers = model->timeline.failovers;
    uint64_t end = top_model_timeline_end(model);

    /* All that happens during one freeze has the same time. */
    for (; model->moment != nullptr && failovers.count > 0; failovers.count--) {
        const struct raft_failover *last = &failovers.list[failovers.count - 1];
        if (last->end.ns < end ||
            (last->end.ns == end && last->new_leader.term <= model->view.term)) {
            break;
        }
    }
    return failovers;
}

struct raft_elections top_model_elections(const struct top_model *model)
{
    if (model->moment == nullptr) {
        return model->elections;
    }

    struct raft_elections elections =
        raft_elections_since(&model->elections, model->moment->after.restored);
    for (; elections.count > 0; elections.count--) {
        const struct raft_candidacy *last = &elections.list[elections.count - 1];
        if (last->begin < top_model_timeline_end(model) || last->attempt_seq <= model->view.seq) {
            break;
        }
    }
    return elections;
}

void top_model_event(struct top_model *model, const struct raft_shm_event *event)
{
    struct raft_reading *reading = &model->timeline.reading;
    top_eventlog_add(&model->log, event);

    /* Only a freeze of the whole cluster stops its time. Such an event names no slots. */
    if (event->type == RAFT_SHM_EVENT_FREEZE && event->freeze.slots == 0) {
        track_freeze(model, event->freeze.state != RAFT_SHM_THAWED, event->real);
    }
    if (raft_shm_is_freezing_hit(event)) {
        track_freeze(model, true, event->real);
    }
    if (event->type == RAFT_SHM_EVENT_FAULT) { /* session.c needs its id. */
        model->healed_id = event->data.change == RAFT_SHM_CHANGE_HEALED ? event->fault.id : 0;
        model->healed_seq = event->seq;
    }

    uint64_t time = unfrozen_time(model, event->real);
    raft_reading_begin(reading, &model->view);
    /* A program or server has no role until it shows one. */
    reading->is_complete = !model->is_in_gap && !reading->is_inferred;
    raft_timeline_event(&model->timeline, event, time);
    raft_elections_event(&model->elections, reading, event,
                         raft_timeline_order(&model->timeline, time));

    /* Only a real cluster of built-in nodes can be switched to the paper's Raft. */
    if (!model->simulated && raft_view_kind(&model->view) == RAFT_KIND_BUILT_IN) {
        top_paper_event(&model->paper, &model->elections, reading->nodes_count, event);
    }

    const struct raft_view_node *node = raft_view_find(&model->view, event->node);
    if (node != nullptr && event->type == RAFT_SHM_EVENT_PROCESS && node->slot < RAFT_NODES_MAX) {
        track_stop(model, node->slot, event);
    }
}

void top_model_gap(struct top_model *model)
{
    model->is_in_gap = true;
    raft_timeline_gap(&model->timeline, 0);
    raft_elections_gap(&model->elections, model->timeline.end);
}

void top_model_resume(struct top_model *model, const struct raft_archive_state *state,
                      uint64_t real)
{
    model->is_in_gap = false;
    track_freeze(model, state->view.frozen, real);
    raft_timeline_resume(&model->timeline, state, unfrozen_time(model, real));
}

/* Keeps the same message selected, or else the one that has taken its row. */
static void select_held(struct top_model *model)
{
    const struct top_details *details = &model->details;
    for (uint32_t i = 0; i < details->held_count; i++) {
        if (details->held[i].node == model->held_node &&
            details->held[i].message.id == model->held_id) {
            model->held_place = i;
            return;
        }
    }

    top_model_choose_held(model, model->held_place);
}

/* Returns the commit index for the commit rate, or 0 for "not known". Restarted nodes show too low
 * an index until there is a leader; its return to the old value must not count as commits. */
static raft_index find_commit(const struct top_model *model)
{
    const struct raft_view *view = &model->view;
    bool lacks_leader = view->leader == 0 && view->health != RAFT_HEALTH_UNKNOWN;
    bool has_fallen = model->rates.commit == 0 || view->commit < model->rates.commit;
    return lacks_leader && has_fallen ? 0 : view->commit;
}

uint64_t top_model_rates_ms(const struct top_model *model, uint64_t real)
{
    uint64_t part_of_column = sum_freezes(model, UINT64_MAX) % (UINT64_C(1000000) * TOP_RATES_MS);
    return (unfrozen_time(model, real) + part_of_column) / 1000000;
}

static void track_progress(struct top_model *model)
{
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        const struct raft_view_node *node = &model->view.nodes[i];
        struct top_progress *progress = &model->progress[node->slot];
        if (progress->commit != 0 && node->node.commit > progress->commit) {
            progress->rose = model->real;
        }
        progress->commit = node->node.commit;
    }
}

void top_model_update(struct top_model *model, uint64_t real)
{
    if (model->gone) { /* No event ends the freeze of a cluster that goes down. */
        track_freeze(model, false, real);
    }

    /* After a thaw there is no list of messages any more, so the keys return to the nodes. */
    if (model->mode == TOP_MODE_HELD && !top_model_is_frozen(model) && !model->simulated) {
        model->mode = TOP_MODE_NODES;
    }

    if (top_model_is_frozen(model) && !model->simulated) {
        top_held_ring_update(&model->held_ring, &model->view, &model->details);
    } else {
        model->held_ring = (struct top_held_ring){.travel_ms = 0};
    }

    select_held(model);
    top_eventlog_filter(&model->log, model->filter);
    (void)raft_sides_of_network(&model->view.faults, model->view.now, &model->sides);

    top_model_tick(model, real);
    raft_timeline_sample(&model->timeline, &model->view, unfrozen_time(model, real));
    if (model->view.commit > 0 || model->rates.column > 0) {
        top_rates_add(&model->rates, top_model_rates_ms(model, real), find_commit(model));
    }
    track_progress(model);

    /* At first selects the leader. After a removal selects the next node, or else the last one. */
    raft_id wanted = model->selected != 0 ? model->selected : model->view.leader;
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        model->selected = model->view.nodes[i].id;
        if (model->selected >= wanted) {
            break;
        }
    }
}

void top_model_vanish(struct top_model *model, uint64_t real)
{
    struct raft_view *view = &model->view;
    model->gone = true;
    view->health = RAFT_HEALTH_DOWN;
    view->frozen = false;
    view->leader = 0;
    view->up = 0;
    memset(model->usage, 0, sizeof model->usage);

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        view->nodes[i].process = RAFT_SHM_PROCESS_DOWN;
        view->nodes[i].is_silent = raft_view_is_connected(view);
    }

    top_model_update(model, real);
}

void top_model_forget(struct top_model *model)
{
    raft_timeline_free(&model->timeline);
    raft_elections_free(&model->elections);
    top_replay_free(&model->replay);
    top_past_free(&model->past);
    memset(&model->rates, 0, sizeof model->rates);
    top_eventlog_finish(&model->log);
    memset(model->stopped_seq, 0, sizeof model->stopped_seq);
    memset(model->progress, 0, sizeof model->progress);

    model->is_in_gap = false;
    model->healed_id = 0;
    free(model->freezes);
    model->freezes = nullptr;
    model->freezes_count = 0;
    model->freezes_room = 0;
    model->frozen_since = 0;
}

void top_model_begin_run(struct top_model *model)
{
    top_model_forget(model);
    memset(&model->details, 0, sizeof model->details);
    memset(model->tagged, 0, sizeof model->tagged);
    model->selected = 0;
    model->shown_term = 0;
    model->follows_paper = false;
    top_paper_dismiss(&model->paper);

    if (model->prompt.state != TOP_RUN_RUNNING) {
        model->prompt.state = TOP_RUN_NONE;
    }

    /* These modes refer to a message, a node or a question of the former run. */
    if (model->mode == TOP_MODE_HELD || model->mode == TOP_MODE_CUT ||
        model->mode == TOP_MODE_DIALOG) {
        model->mode = TOP_MODE_NODES;
    }
}

void top_model_switch(struct top_model *model, const char *name)
{
    top_model_begin_run(model);
    memset(&model->view, 0, sizeof model->view);
    memset(model->checks, 0, sizeof model->checks);
    snprintf(model->name, sizeof model->name, "%s", name);
}

void top_model_tick(struct top_model *model, uint64_t real)
{
    model->real = real;
    top_paper_tick(&model->paper, real);
    model->timeline.end = raft_timeline_order(&model->timeline, unfrozen_time(model, real));

    bool ended = model->prompt.state == TOP_RUN_DONE || model->prompt.state == TOP_RUN_FAILED;
    uint64_t age = real > model->prompt.since ? real - model->prompt.since : 0;
    if (ended && age > (uint64_t)TOP_RESULT_SECONDS * 1000000000) {
        model->prompt.state = TOP_RUN_NONE;
    }
}

const struct raft_view_node *top_model_selected(const struct top_model *model)
{
    return raft_view_find(&model->view, model->selected);
}

raft_term top_model_newest_election(const struct top_model *model)
{
    const struct raft_candidacy *list[RAFT_NODES_MAX];
    const struct raft_elections elections = top_model_elections(model);
    return raft_elections_newest(&elections, list) > 0 ? list[0]->term : 0;
}

const struct top_held *top_model_held(const struct top_model *model)
{
    const struct top_details *details = &model->details;
    return model->held_place < details->held_count ? &details->held[model->held_place] : nullptr;
}

bool top_model_is_frozen(const struct top_model *model)
{
    bool is_frozen = model->view.frozen;
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        is_frozen |= model->view.nodes[i].frozen;
    }
    return is_frozen && !model->gone;
}

enum raft_live_check top_model_failure(const struct top_model *model)
{
    uint32_t i = 0;
    while (i < RAFT_LIVE_COUNT && model->checks[i].state != RAFT_LIVE_BROKEN) {
        i++;
    }
    return (enum raft_live_check)i;
}

bool top_model_has_page(const struct top_model *model)
{
    return model->mode == TOP_MODE_HELP || model->mode == TOP_MODE_INSPECT ||
           model->mode == TOP_MODE_MORE || model->mode == TOP_MODE_TEXT ||
           model->mode == TOP_MODE_SCENES;
}

bool top_model_can_choose(const struct top_model *model)
{
    return (top_model_is_frozen(model) || model->simulated) && model->details.held_count > 0;
}

void top_model_choose_held(struct top_model *model, int64_t place)
{
    int64_t last = (int64_t)model->details.held_count - 1;
    int64_t bounded = place > last ? last : place;
    model->held_place = bounded < 0 ? 0 : (uint32_t)bounded;

    const struct top_held *held = top_model_held(model);
    model->held_id = held != nullptr ? held->message.id : 0;
    model->held_node = held != nullptr ? held->node : 0;
}

uint32_t top_model_place(const struct top_model *model, raft_id id)
{
    const struct raft_view_node *node = raft_view_find(&model->view, id);
    return node != nullptr ? (uint32_t)(node - model->view.nodes) : 0;
}

raft_id top_model_highest_id(const struct top_model *model)
{
    uint32_t count = model->view.nodes_count;
    return count > 0 ? model->view.nodes[count - 1].id : 0;
}

bool top_model_is_tagged(const struct top_model *model, const struct raft_view_node *node)
{
    return node->slot < RAFT_NODES_MAX && model->tagged[node->slot] == node->id;
}

void top_model_drop_used_tags(struct top_model *model)
{
    if (model->has_used_tags) {
        memset(model->tagged, 0, sizeof model->tagged);
        model->has_used_tags = false;
    }
}

bool top_model_targets(const struct top_model *model, char *text, size_t bytes)
{
    text[0] = '\0';
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        const struct raft_view_node *node = &model->view.nodes[i];
        if (top_model_is_tagged(model, node)) {
            raft_text_join(text, bytes, ",", "n%u", node->id);
        }
    }

    bool has_tags = text[0] != '\0';
    const struct raft_view_node *node = top_model_selected(model);
    if (!has_tags && node) {
        snprintf(text, bytes, "n%u", node->id);
    }
    return has_tags;
}

bool top_model_is_cut_off(const struct raft_view *view, raft_id id, bool both_ways)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        raft_id other = view->nodes[i].id;
        int cuts = (raft_faults_is_cut(&view->faults, view->now, id, other) ? 1 : 0) +
                   (raft_faults_is_cut(&view->faults, view->now, other, id) ? 1 : 0);
        if (other != id && cuts < (both_ways ? 2 : 1)) {
            return false;
        }
    }

    return view->nodes_count > 1;
}

void top_model_undo(const struct top_model *model, char *command, size_t bytes)
{
    uint64_t newest = 0; /* the seq of the event that made the newest fault or stop */
    command[0] = '\0';

    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &model->view.faults.list[i];
        if (fault->id && fault->since >= newest) {
            newest = fault->since;
            snprintf(command, bytes, "heal f%llu", (unsigned long long)fault->id);
        }
    }

    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        const struct raft_view_node *node = &model->view.nodes[i];
        uint64_t seq = node->slot < RAFT_NODES_MAX ? model->stopped_seq[node->slot] : 0;

        /* A node whose stop was not seen has seq 0. It is chosen only if there is nothing else to
         * undo. */
        if (raft_view_is_down(node) && (seq > newest || command[0] == '\0')) {
            newest = seq;
            snprintf(command, bytes, "start n%u", node->id);
        }
    }

    /* Consecutive pauses are undone together, because `pause all` makes one event per node. */
    char paused[TOP_COMMAND_BYTES] = "";
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        const struct raft_view_node *node = &model->view.nodes[i];
        bool is_newer = command[0] == '\0' || model->stopped_seq[node->slot] > newest;
        if (node->process == RAFT_SHM_PROCESS_PAUSED && is_newer) {
            raft_text_join(paused, sizeof paused, ",", "n%u", node->id);
        }
    }

    if (paused[0] != '\0') {
        raft_text_format(command, bytes, "resume %s", paused);
    }
}

void top_model_ran(struct top_model *model, uint64_t real, const char *command)
{
    struct top_prompt *prompt = &model->prompt;
    prompt->state = TOP_RUN_RUNNING;
    prompt->since = real;
    prompt->result[0] = '\0';
    snprintf(prompt->command, sizeof prompt->command, "%s", command);
}

static void copy_first_line(const char *output, char *line, size_t bytes)
{
    output += strspn(output, " \t\r\n");
    size_t length = strcspn(output, "\r\n");
    snprintf(line, bytes, "%.*s", (int)(length < bytes ? length : bytes - 1), output);
}

bool top_model_is_step(const char *command)
{
    static const char *const verbs[] = {"step",      "held deliver", "held drop",
                                        "held copy", "campaign",     "poke"};
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        size_t length = strlen(verbs[i]);
        if (strncmp(command, verbs[i], length) == 0 &&
            (command[length] == ' ' || command[length] == '\0')) {
            return true;
        }
    }

    return false;
}

/* Adds each line of the output to the events. A step begins with the name of its node,
 * and the indented lines below it are its details. */
static void log_step_output(struct top_model *model, uint64_t real, const char *output)
{
    raft_id id = 0;
    while (*output != '\0') {
        size_t length = strcspn(output, "\n");
        char text[TOP_EVENT_TEXT];
        snprintf(text, sizeof text, "%.*s", (int)length, output);

        bool is_detail = text[0] == ' ';
        int name_length = (int)strcspn(text, " ");
        if (!is_detail) {
            char name[16];
            snprintf(name, sizeof name, "%.*s", name_length, text);
            id = raft_text_node(name);
        }

        const char *rest = id != 0 ? text + name_length : text;
        top_eventlog_step(&model->log, real, id, is_detail, rest + strspn(rest, " "));
        output += length + (output[length] == '\n' ? 1 : 0);
    }
}

/* A step prints its input after what it has passed over. The prompt has only one line, which
 * begins with that input. */
static void summarize_step(const char *output, char line[TOP_TITLE_BYTES])
{
    const char *input = output;
    for (const char *at = output; (at = strchr(at, '\n')) != nullptr; at++) {
        if (at[1] != ' ' && at[1] != '\0') {
            input = at + 1;
        }
    }

    copy_first_line(input, line, TOP_TITLE_BYTES);
    if (input != output) {
        raft_text_append(line, TOP_TITLE_BYTES, " (%.*s)", (int)strcspn(output, "\n"), output);
    }
}

void top_model_result(struct top_model *model, uint64_t real, int exit_code, bool has_event,
                      const char *output, const char *error)
{
    struct top_prompt *prompt = &model->prompt;
    char line[TOP_TITLE_BYTES];
    bool names_command = exit_code != 0 && error[0] != '\0';
    copy_first_line(names_command ? error : output, line, sizeof line);
    if (exit_code == 0 &&
        strncmp(prompt->command, TOP_STEP_COMMAND, strlen(TOP_STEP_COMMAND)) == 0) {
        summarize_step(output, line);
    }

    prompt->since = real;
    prompt->state = exit_code == 0 ? TOP_RUN_DONE : TOP_RUN_FAILED;
    snprintf(prompt->result, sizeof prompt->result, exit_code == 0 ? "%.*s" : "%.*s (exit %d)",
             TOP_TITLE_BYTES - 16, line, exit_code);

    if (exit_code == 0 && (model->simulated || has_event)) {
        return; /* The cluster's events contain this command if it has changed something. */
    }

    if (exit_code == 0 && top_model_is_step(prompt->command)) {
        log_step_output(model, real, output);
        return;
    }

    char note[TOP_EVENT_TEXT];
    snprintf(note, sizeof note, "%.60s%s%.120s", names_command ? "" : prompt->command,
             names_command || !prompt->result[0] ? "" : ": ", prompt->result);
    top_eventlog_note(&model->log, real, exit_code == 0 ? TOP_CYAN : TOP_RED, false, note);
}

void top_model_ask_force(struct top_model *model, const char *command, const char *refusal)
{
    struct top_dialog *dialog = &model->dialog;
    snprintf(dialog->command, sizeof dialog->command, "%.*s --force", TOP_COMMAND_BYTES - 16,
             command);
    copy_first_line(refusal, dialog->question, sizeof dialog->question);
    snprintf(dialog->detail, sizeof dialog->detail, "Run it anyway? (raftctl %.120s)",
             dialog->command);
    model->mode = TOP_MODE_DIALOG;
}

/* Returns the length of the colour code ("ESC [ 1 ; 31 m") or the CR of a CRLF at `at`, or 0. */
static size_t measure_unseen(const char *at, size_t left)
{
    if (left < 2 || memcmp(at, "\033[", 2) != 0) {
        return left >= 2 && memcmp(at, "\r\n", 2) == 0 ? 1 : 0;
    }

    size_t end = 2;
    while (end < left && at[end] >= '0' && at[end] <= ';') {
        end++;
    }
    return end < left && at[end] == 'm' ? end + 1 : 0;
}

/* Copies a text as top_model_show() says. If it is too long, its beginning is lost. */
static void copy_plain(struct top_text *text, const char *bytes, size_t length)
{
    enum { TAB_WIDTH = 8 };
    char *plain = raft_malloc(length * TAB_WIDTH + 1);
    size_t used = 0;
    size_t column = 0;
    for (size_t at = 0; at < length; at++) {
        size_t unseen = measure_unseen(bytes + at, length - at);
        size_t count = bytes[at] == '\t' ? TAB_WIDTH - column % TAB_WIDTH : 1;

        if (unseen > 0) {
            at += unseen - 1;
            continue;
        }

        memset(plain + used, bytes[at] == '\t' ? ' ' : bytes[at], count);
        used += count;

        bool is_continuation = ((uint8_t)bytes[at] & 0xc0) == 0x80; /* of a UTF-8 character */
        if (bytes[at] == '\n') {
            column = 0;
        } else {
            column = column + (is_continuation ? 0 : count);
        }
    }

    size_t kept = used < sizeof text->bytes ? used : sizeof text->bytes - 1;
    memcpy(text->bytes, plain + used - kept, kept);
    text->bytes[kept] = '\0';
    free(plain);
}

void top_model_show(struct top_model *model, const char *title, const char *bytes, size_t length)
{
    struct top_text *text = &model->text;
    copy_plain(text, bytes, length);
    text->scroll = 0;
    text->log_of = 0;
    snprintf(text->title, sizeof text->title, "%s", title);
    model->mode = TOP_MODE_TEXT;
}
