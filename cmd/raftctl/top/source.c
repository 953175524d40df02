/* SPDX-License-Identifier: MIT
 *
 * Copies a status table and the results of commands into the dashboard's model. It is the same for
 * running and simulated clusters.
 */
#include "top/source.h"

#include <stdio.h>
#include <string.h>

#include "control/exits.h"
#include "recorder/horizon.h"

enum { EVENTS_AT_ONCE = 20000 };

void top_source_read(const struct raft_shm *shm, struct raft_shm_cursor *cursor,
                     struct top_model *model)
{
    struct raft_shm_event event;
    raft_view_read(shm, &model->view);
    model->is_deleted = false;
    model->gone = model->view.health == RAFT_HEALTH_DOWN && !model->view.supervised;
    struct raft_horizon horizon = {.seq = 0};
    for (int i = 0; (i < EVENTS_AT_ONCE || horizon.count > 0) &&
                    raft_horizon_next(&horizon, shm, cursor, &event);
         i++) {
        model->lost = cursor->lost;
        if (!horizon.is_restated) {
            top_model_event(model, &event);
        } else if (!model->simulated) { /* A simulated node has its ends in its own ring. */
            top_model_apply(model, &event);
            model->timeline.horizon = model->timeline.end;
        }
    }
}

static bool has_several_lines(const char *output)
{
    const char *end = strchr(output, '\n');
    return end != NULL && end[strspn(end, " \t\r\n")] != '\0';
}

/* True after a command like "next comment" of the simulator. The caption shows its result. */
static bool is_shown_by_caption(const struct top_model *model, const struct top_outcome *outcome)
{
    static const char end[] = " comment";
    size_t length = strlen(outcome->command);
    return model->simulated && outcome->exit_code == EXIT_DONE && length >= sizeof end &&
           strcmp(outcome->command + length - (sizeof end - 1), end) == 0;
}

/* Shows the result of a command. A command "beside" (is_beside) has waited in the background.
 * If another command runs at its end, the prompt goes on showing that one. */
static void show_end(struct top_model *model, uint64_t real, const struct top_outcome *outcome)
{
    const char *output = outcome->output;
    struct top_prompt prompt_before = model->prompt;
    top_model_ran(model, real, outcome->command);
    /* A command with a seq has its own event. One that a freeze held gets a line anyway. */
    bool has_event = outcome->result.has_seq && (!outcome->is_beside || outcome->is_unfrozen);
    top_model_result(model, real, outcome->exit_code, has_event,
                     outcome->was_killed ? "ended by Esc" : output,
                     outcome->was_killed ? "" : outcome->result.error);
    if (outcome->is_beside && prompt_before.state == TOP_RUN_RUNNING) {
        model->prompt = prompt_before;
    }
    if (is_shown_by_caption(model, outcome)) {
        model->prompt.state = TOP_RUN_NONE;
        return;
    }
    bool is_normal_screen = model->mode == TOP_MODE_NODES;
    if (top_model_is_step(outcome->command) && outcome->exit_code == 0) {
        return; /* The events show it. */
    }
    bool is_one_command = strchr(outcome->command, ';') == NULL;
    if (is_normal_screen && outcome->result.can_force && is_one_command) {
        top_model_ask_force(model, outcome->command, outcome->output);
    } else if (is_normal_screen && outcome->exit_code == EXIT_DONE && has_several_lines(output)) {
        char title[TOP_TITLE_BYTES];
        snprintf(title, sizeof title, "%.150s", outcome->command);
        top_model_show(model, title, output, strlen(output));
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
