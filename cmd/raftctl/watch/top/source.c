/* SPDX-License-Identifier: MIT
 *
 * Copies a status table and the results of commands into the dashboard's model. It is the same for
 * running and simulated clusters.
 *
 * Commands run one after the other, and the prompt line shows the current one. A command "beside"
 * is a client's command that waits in the background while others run, such as a put to a frozen
 * cluster. A "gap" is a range of events that are missing in the archive.
 */
#include "top/source.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "base/units.h"
#include "control/exits.h"
#include "top/keys.h"

enum { NEWER_EVENTS = 20000 }; /* One read goes at most this far past the view's last event. */
enum { PROMPT_COLUMNS = 76 };  /* The room for a command and its output on 80 columns. */

/* The event list shows the sentence about a gap as an event of the cluster. */
static void list_gap(struct top_model *model, const struct raft_archive_gap *gap)
{
    struct raft_shm_event line = {
        .type = RAFT_SHM_EVENT_CLUSTER, .seq = gap->first, .real = gap->end};
    raft_archive_gap_text(gap, line.data.detail);
    top_eventlog_add(&model->log, &line);
}

void top_source_take(struct top_model *model, const struct raft_archive_item *item)
{
    if (item->is_in_gap) {
        /* Events after it are missing, so it is only listed and changes no state. */
        top_eventlog_add(&model->log, &item->event);
    } else if (item->kind == RAFT_ARCHIVE_EVENT) {
        top_model_event(model, &item->event);
    } else if (item->kind == RAFT_ARCHIVE_GAP) {
        list_gap(model, &item->gap);
        top_model_gap(model);
    } else if (item->kind == RAFT_ARCHIVE_COMMIT) {
        top_rates_recall(&model->rates, item->real / NS_PER_MS, item->commit);
    } else if (item->is_after_gap) {
        top_model_resume(model, item->state, item->real);
    }
}

void top_source_read(const struct raft_shm *shm, struct raft_archive *archive,
                     struct top_model *model)
{
    struct raft_archive_item item;
    raft_view_read(shm, &model->view);
    model->is_deleted = false;
    model->gone = model->view.health == RAFT_HEALTH_DOWN && !model->view.supervised;

    /* Reads the new events. Those that arrive meanwhile are limited, so that a flood cannot block
     * the screen. */
    while (raft_archive_cursor(archive).next <= model->view.seq + NEWER_EVENTS &&
           raft_archive_next(archive, &item)) {
        top_source_take(model, &item);
    }
}

static bool has_several_lines(const char *output)
{
    const char *end = strchr(output, '\n');
    return end != nullptr && end[strspn(end, " \t\r\n")] != '\0';
}

/* Puts all lines of the output on the prompt line, as far as they fit. */
static void join_lines(const char *output, struct top_prompt *prompt)
{
    prompt->result[0] = '\0';
    for (output += strspn(output, " \r\n"); *output != '\0'; output += strspn(output, " \r\n")) {
        size_t length = strcspn(output, "\r\n");
        raft_text_join(prompt->result, sizeof prompt->result, "; ", "%.*s", (int)length, output);
        output += length;
    }
}

/* Does a key run this command to act on the cluster? Keys that only open the prompt do not count.
 */
static bool is_action_of_key(const char *command)
{
    size_t count = 0;
    const struct top_key *keys = top_keys(&count);
    size_t length = strcspn(command, " ");

    for (const struct top_key *key = keys; key < keys + count; key++) {
        bool acts = key->changes && key->command != nullptr && key->act != TOP_ACT_EDIT &&
                    key->act != TOP_ACT_LOAD && !key->simulated;
        if (acts && strcspn(key->command, " ") == length &&
            strncmp(key->command, command, length) == 0) {
            return strstr(command, " --help") == nullptr && strstr(command, " -h") == nullptr;
        }
    }
    return false;
}

/* Shows an output of several lines on the prompt line, or as a page that covers the nodes. A page
 * would hide the effect of a command that changes the cluster, so only a long output of another
 * command gets one. */
static void show_lines(struct top_model *model, const struct top_outcome *outcome)
{
    struct top_prompt joined = model->prompt;
    join_lines(outcome->output, &joined);
    bool fits = strlen(outcome->command) + strlen(joined.result) <= PROMPT_COLUMNS;
    if (outcome->result.has_seq || fits || is_action_of_key(outcome->command)) {
        model->prompt = joined;
    } else if (model->mode == TOP_MODE_NODES) {
        top_model_show(model, outcome->command, outcome->output, strlen(outcome->output));
    }
}

/* True after a command like "next comment" of the simulator. The caption shows its result. */
static bool is_shown_by_caption(const struct top_model *model, const struct top_outcome *outcome)
{
    static const char end[] = " comment";
    size_t length = strlen(outcome->command);
    return model->simulated && outcome->exit_code == EXIT_DONE && length >= sizeof end &&
           strcmp(outcome->command + length - (sizeof end - 1), end) == 0;
}

/* Puts the result of a command on the prompt line and into the list of events. */
static void note_result(struct top_model *model, uint64_t real, const struct top_outcome *outcome)
{
    /* A command that has changed the cluster prints the number of its event (seq), so the list
     * shows it already. One that had to wait for a frozen cluster gets a line for its end too. */
    bool was_held = outcome->is_beside && !outcome->is_unfrozen;
    bool has_event = outcome->result.has_seq && !was_held;

    top_model_ran(model, real, outcome->command);
    if (outcome->was_killed) {
        top_model_result(model, real, outcome->exit_code, has_event, "cancelled with Esc", "");
    } else {
        top_model_result(model, real, outcome->exit_code, has_event, outcome->output,
                         outcome->result.error);
    }
}

/* Returns whether to ask the user to repeat a refused command with --force. */
static bool may_offer_force(const struct top_model *model, const struct top_outcome *outcome)
{
    bool is_one_command = strchr(outcome->command, ';') == nullptr;
    return model->mode == TOP_MODE_NODES && outcome->result.can_force && is_one_command;
}

/* Shows the result of a command that has ended. */
static void show_end(struct top_model *model, uint64_t real, const struct top_outcome *outcome)
{
    struct top_prompt prompt_before = model->prompt;
    note_result(model, real, outcome);

    /* Another command runs meanwhile, and the prompt goes on showing that one. */
    if (outcome->is_beside && prompt_before.state == TOP_RUN_RUNNING) {
        model->prompt = prompt_before;
    }

    if (is_shown_by_caption(model, outcome)) {
        model->prompt.state = TOP_RUN_NONE;
        return;
    }

    /* The events show what a step has done. */
    bool is_done = outcome->exit_code == EXIT_DONE;
    if (is_done && top_model_is_step(outcome->command)) {
        return;
    }

    if (may_offer_force(model, outcome)) {
        top_model_ask_force(model, outcome->command, outcome->output);
    } else if (is_done && has_several_lines(outcome->output)) {
        show_lines(model, outcome);
    }
}

void top_results_take(struct top_model *model, uint64_t real, const struct top_outcome *outcome)
{
    if (outcome->is_beside) {
        snprintf(model->waiting, sizeof model->waiting, "%s",
                 outcome->has_ended ? "" : outcome->command);
    }

    if (outcome->has_ended) {
        show_end(model, real, outcome);
    } else if (!outcome->is_beside) {
        top_model_ran(model, real, outcome->command);
    } else if (model->prompt.state != TOP_RUN_RUNNING) {
        model->prompt.state = TOP_RUN_NONE; /* An older result would hide the waiting command. */
    }
}
