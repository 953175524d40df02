/* SPDX-License-Identifier: MIT
 *
 * Splits the dashboard's command lines into steps, and runs each step as a child process. A step is
 * one command of a line such as "kill n3; start n3".
 */
#include "top/actions.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/process.h"
#include "base/text.h"
#include "children/script_child.h"

enum { WORDS_MAX = 64, OUTPUT_BYTES = TOP_TEXT_BYTES, COULD_NOT_RUN = 126 /* an exit code */ };
enum { FIXED_WORDS = 4 }; /* "raftctl -c CLUSTER", and the nullptr at the end */

struct top_actions {
    char cluster[RAFT_CLUSTER_NAME_MAX + 1];
    size_t waiting_count;
    char waiting[TOP_ACTIONS_WAITING][TOP_COMMAND_BYTES];

    bool running;
    char line[TOP_COMMAND_BYTES];
    char words_text[TOP_COMMAND_BYTES * 2];
    char *words[WORDS_MAX];    /* a nullptr ends each step, and a second nullptr the line */
    size_t next_step;          /* index in `words` */
    struct raft_process child; /* the step that runs; pidfd -1 = none. `ready` has its output */
    int result_fd;             /* a step writes its struct raft_spawn_result there */
    const char *used;          /* the cluster that this step chooses; nullptr = it is no `use` */
    bool cancelled;
    int exit_code;
    size_t output_length;
    size_t step_at; /* where the output of the last step begins */
    char output[OUTPUT_BYTES];
};

static const struct raft_process no_child = {.pidfd = -1, .ready = -1};

struct top_actions *top_actions_create(const char *cluster)
{
    struct top_actions *actions = raft_calloc(1, sizeof *actions);
    snprintf(actions->cluster, sizeof actions->cluster, "%s", cluster);
    actions->child = no_child;
    actions->result_fd = raft_spawn_result_open();
    return actions;
}

void top_actions_destroy(struct top_actions **actions)
{
    struct top_actions *destroyed = *actions;
    if (!destroyed) {
        return;
    }

    *actions = nullptr;
    if (destroyed->child.pidfd >= 0) {
        raft_spawn_kill(destroyed->child.pidfd);
    }

    raft_file_close(&destroyed->child.pidfd);
    raft_file_close(&destroyed->child.ready);
    raft_file_close(&destroyed->result_fd);
    free(destroyed);
}

/* -- words ------------------------------------------------------------------------------------- */

static bool is_step_end(const char *at)
{
    return at[0] == ';' && (at[1] == ' ' || at[1] == '\0');
}

/* Copies one word without its quotes; false if a quote is not closed. */
static bool copy_word(const char **line, char **to)
{
    char quote = 0; /* the quote that is open; 0 = none */
    const char *at = *line;
    for (; *at && (quote || (*at != ' ' && *at != '\t')); at++) {
        if (!quote && is_step_end(at)) {
            break;
        }

        if (!quote && (*at == '\'' || *at == '"')) {
            quote = *at;
        } else if (*at == quote) {
            quote = 0;
        } else {
            *(*to)++ = *at;
        }
    }

    *(*to)++ = '\0';
    *line = at;
    return quote == 0;
}

size_t top_actions_parse(const char *line, char *buffer, size_t buffer_bytes, char **words,
                         size_t words_max)
{
    size_t count = 0;
    bool in_step = false;
    ASSERT(words_max >= 3);

    /* In the worst case each character is a word, which needs a NUL too. */
    if (strlen(line) * 2 + 2 > buffer_bytes) {
        return 0;
    }

    for (;;) {
        line += strspn(line, " \t");
        if (line[0] == '\0' || count + 3 > words_max) { /* room for a word and two NULLs */
            break;
        }

        if (is_step_end(line)) {
            line++;
            if (in_step) {
                words[count++] = nullptr;
            }
            in_step = false;
            continue;
        }

        words[count++] = buffer;
        in_step = true;
        if (!copy_word(&line, &buffer)) {
            return 0;
        }
    }

    /* Text is left over if the line has too many words. */
    if (count == 0 || line[0] != '\0') {
        return 0;
    }

    if (in_step) {
        words[count++] = nullptr;
    }
    words[count++] = nullptr;
    return count;
}

/* Counts the steps from this word on, in the words of top_actions_parse(). */
static size_t count_steps(char *const *words)
{
    size_t count = 0;
    for (size_t i = 0; words[i] != nullptr; i++) {
        while (words[i] != nullptr) {
            i++;
        }
        count++;
    }

    return count;
}

size_t top_actions_count_steps(const char *line)
{
    char text[TOP_COMMAND_BYTES * 2];
    char *words[WORDS_MAX];
    return top_actions_parse(line, text, sizeof text, words, WORDS_MAX) > 0 ? count_steps(words)
                                                                            : 0;
}

/* -- running ----------------------------------------------------------------------------------- */

bool top_actions_add(struct top_actions *actions, const char *line, char *message,
                     size_t message_bytes)
{
    if (actions->waiting_count == TOP_ACTIONS_WAITING) {
        snprintf(message, message_bytes, "%d commands are already queued", TOP_ACTIONS_WAITING);
        return false;
    }

    if (top_actions_count_steps(line) == 0) {
        snprintf(message, message_bytes,
                 "invalid command: it has an unclosed quote or is too long");
        return false;
    }

    snprintf(actions->waiting[actions->waiting_count], TOP_COMMAND_BYTES, "%s", line);
    actions->waiting_count++;
    return true;
}

/* Returns NAME if the words are "use NAME", with options other than the help; else nullptr. */
static const char *find_used_cluster(char *const *words)
{
    const char *operands[2] = {nullptr, nullptr};
    size_t count = 0;
    for (; *words != nullptr; words++) {
        if (strcmp(*words, "-h") == 0 || raft_text_starts_with(*words, "--h")) {
            return nullptr;
        }
        if ((*words)[0] != '-' && count++ < 2) {
            operands[count - 1] = *words;
        }
    }
    return count == 2 && strcmp(operands[0], "use") == 0 ? operands[1] : nullptr;
}

static void start_step(struct top_actions *actions)
{
    char *argv[WORDS_MAX + FIXED_WORDS] = {"raftctl", "-c", actions->cluster};
    size_t count = 3;

    /* The user may have typed "raftctl" before the command. */
    bool has_program_name = strcmp(actions->words[actions->next_step], "raftctl") == 0;
    if (has_program_name && actions->words[actions->next_step + 1]) {
        actions->next_step++;
    }

    actions->used = find_used_cluster(&actions->words[actions->next_step]);
    while (actions->words[actions->next_step]) {
        argv[count++] = actions->words[actions->next_step++];
    }
    argv[count] = nullptr;
    actions->next_step++;

    actions->step_at = actions->output_length;
    char message[256];
    const struct raft_spawn_self self = {.argv = argv, .kept = actions->result_fd};
    if (raft_spawn_self(&self, &actions->child, message, sizeof message) != RAFT_OK) {
        actions->child = no_child;
        actions->exit_code = COULD_NOT_RUN;
        actions->step_at = 0;
        actions->output_length =
            (size_t)snprintf(actions->output, sizeof actions->output, "%s\n", message);
    }
}

static void start_line(struct top_actions *actions)
{
    memcpy(actions->line, actions->waiting[0], sizeof actions->line);
    actions->waiting_count--;
    memmove(actions->waiting[0], actions->waiting[1],
            actions->waiting_count * sizeof actions->waiting[0]);

    size_t count = top_actions_parse(actions->line, actions->words_text, sizeof actions->words_text,
                                     actions->words, WORDS_MAX);
    ASSERT(count > 0);

    actions->running = true;
    actions->cancelled = false;
    actions->next_step = 0;
    actions->exit_code = 0;
    actions->output_length = 0;
    start_step(actions);
}

bool top_actions_work(struct top_actions *actions, struct top_outcome *outcome)
{
    if (!actions->running && actions->waiting_count > 0) {
        start_line(actions);
        *outcome = (struct top_outcome){.command = actions->line};
        return true;
    }

    if (!actions->running) {
        return false;
    }

    if (actions->child.pidfd >= 0 &&
        !child_collect(&actions->child, actions->output, sizeof actions->output,
                       &actions->output_length, &actions->exit_code)) {
        return false;
    }

    /* The following steps and lines are meant for the chosen cluster. */
    if (actions->used != nullptr && actions->exit_code == 0) {
        snprintf(actions->cluster, sizeof actions->cluster, "%s", actions->used);
    }

    bool can_go_on = actions->exit_code == 0 && actions->words[actions->next_step];
    if (can_go_on && !actions->cancelled) {
        (void)raft_spawn_result_take(actions->result_fd); /* Only that of the last step counts. */
        start_step(actions);
    }

    /* The line goes on while its next step runs. A step that could not be started ends it. */
    if (actions->child.pidfd >= 0) {
        return false;
    }

    actions->running = false;

    /* After a failure, only the output of the failed step is shown. */
    size_t first = actions->exit_code != 0 ? actions->step_at : 0;
    *outcome = (struct top_outcome){
        .command = actions->line,
        .has_ended = true,
        .output = actions->output + first,
        .output_bytes = actions->output_length - first,
        .exit_code = actions->exit_code,
        .was_killed = actions->cancelled,
        .result = raft_spawn_result_take(actions->result_fd),
        .steps_skipped = count_steps(&actions->words[actions->next_step]),
    };
    return true;
}

size_t top_actions_fds(const struct top_actions *actions, struct pollfd fds[TOP_ACTIONS_FDS])
{
    size_t count = 0;
    if (actions->child.ready >= 0) {
        fds[count++] = (struct pollfd){.fd = actions->child.ready, .events = POLLIN};
    }
    if (actions->child.pidfd >= 0) {
        fds[count++] = (struct pollfd){.fd = actions->child.pidfd, .events = POLLIN};
    }
    return count;
}

const char *top_actions_cluster(const struct top_actions *actions)
{
    return actions->cluster;
}

bool top_actions_runs(const struct top_actions *actions)
{
    return actions->running;
}

void top_actions_list(const struct top_actions *actions, char *text, size_t bytes)
{
    text[0] = '\0';
    for (size_t i = 0; i < actions->waiting_count; i++) {
        raft_text_append(text, bytes, "%s%s", i > 0 ? ", " : "", actions->waiting[i]);
    }
}

void top_actions_cancel(struct top_actions *actions)
{
    actions->waiting_count = 0;
    if (actions->child.pidfd >= 0) {
        actions->cancelled = true;
        (void)raft_process_signal(actions->child.pidfd, SIGTERM); /* It may have ended already. */
    }
}
