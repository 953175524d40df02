/* SPDX-License-Identifier: MIT
 *
 * Collects the commands that were run in the dashboard as a script for `raftctl run`. A command
 * line has one or more steps, separated by "; ". Each step becomes a line of the script.
 */
#include "top/session.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/quote.h"
#include "base/text.h"
#include "command/command.h"
#include "control/exits.h"
#include "output/new_file.h"
#include "top/actions.h"

enum { ROOM_MIN = 2048 }; /* for one more line, with every character escaped */

/* In a script \ and $ are special except in single quotes, and # begins a comment. */
static bool needs_escape(char character, char quote)
{
    return quote != '\'' &&
           (character == '\\' || character == '$' || (character == '#' && quote == 0));
}

static bool ends_step(const char *at)
{
    return at[0] == '\0' || (at[0] == ';' && (at[1] == ' ' || at[1] == '\0'));
}

/* Returns the length of the name of this node, such as n3, if it stands at this place of a step.
 * Else 0. Keys and values are no names, nor are the ends of a range such as n1-n3. */
static size_t match_node(const char *step, const char *at, raft_id id)
{
    char name[16];
    char verb[16];
    size_t bytes = (size_t)snprintf(name, sizeof name, "n%u", id);
    if (at == step || !raft_text_starts_with(at, name)) {
        return 0;
    }

    snprintf(verb, sizeof verb, "%.*s", (int)strcspn(step, " "), step);
    const struct command *command = command_find(verb);

    /* The arguments of a client's command are data, except for the node after --at or --via. */
    bool is_data = command != nullptr && command->app != nullptr &&
                   !(at - step > 5 && (raft_text_starts_with(at - 5, "--at ") ||
                                       raft_text_starts_with(at - 6, "--via ")));

    /* In a link such as n1-n2, a dash separates two nodes. Elsewhere it makes a range. */
    bool has_links = command == &command_link || raft_text_starts_with(step, "partition cut ");
    const char *borders = has_links ? " ,;:>=!-" : " ,;:>=!";
    bool is_word = strchr(borders, at[-1]) != nullptr && strchr(borders, at[bytes]) != nullptr;
    return is_word && !is_data ? bytes : 0;
}

/* Writes the variable for a former leader that is named here. Returns the length of the name. */
static size_t add_variable(struct top_session *session, const char *step, const char *at)
{
    /* The newest variable is tried first, because a node may have led several times. */
    for (uint32_t i = session->leaders_count; i > 0; i--) {
        size_t bytes = match_node(step, at, session->leaders[i - 1]);
        if (bytes > 0) {
            raft_text_append(session->text, sizeof session->text, "$leader%u", i);
            return bytes;
        }
    }
    return 0;
}

static const struct fault_verb {
    const char *words;
    bool ends_leader;
} fault_verbs[] = {{"kill ", true},
                   {"stop ", true},
                   {"restart ", true},
                   {"pause ", true},
                   {"partition isolate ", true},
                   {"partition ", false},
                   {"link ", false}};

/* Returns the first fault of a line that names this leader, or nullptr. */
static const struct fault_verb *find_fault(const char *line, raft_id id)
{
    const char *step = line;
    for (const char *at = line; *at != '\0'; at++) {
        if (ends_step(at) || (at == step && *at == ' ')) {
            step = at + 1;
        }

        bool is_named = at > step && (match_node(step, at, id) > 0 || strcmp(at, " leader") == 0);
        for (size_t i = 0; is_named && i < sizeof fault_verbs / sizeof fault_verbs[0]; i++) {
            if (raft_text_starts_with(step, fault_verbs[i].words)) {
                return &fault_verbs[i];
            }
        }
    }
    return nullptr;
}

/* A line begins. If a leader was elected since the last one, the script waits too. */
static void begin_line(struct top_session *session, const char *line, const struct raft_view *view)
{
    const struct fault_verb *fault = view->leader != 0 ? find_fault(line, view->leader) : nullptr;
    bool was_elected = session->count > 0 && view->term > session->term && view->leader != 0;

    if (was_elected || fault != nullptr) {
        raft_text_append(session->text, sizeof session->text, "wait %s\n",
                         was_elected && session->awaits_successor ? "new-leader" : "leader");
        session->awaits_successor = fault != nullptr && fault->ends_leader;
    }

    /* Another node may lead when the script runs, so the leader is stored in a variable. */
    if (fault != nullptr && session->leaders_count < TOP_SESSION_LEADERS) {
        session->leaders[session->leaders_count++] = view->leader;
        raft_text_append(session->text, sizeof session->text,
                         "let leader%u = status leader -o id\n", session->leaders_count);
    }

    session->term = view->term;
}

/* Returns the quote that is open after this character; 0 = none. */
static char follow_quote(char quote, char character)
{
    if (quote == 0 && (character == '\'' || character == '"')) {
        return character;
    }

    if (character == quote) {
        return 0;
    }
    return quote;
}

/* Writes one step in the syntax of a script, and returns where the step ends. */
static const char *add_step(struct top_session *session, const char *step)
{
    const char *at = step;
    char quote = 0;
    while (*at != '\0') {
        if (quote == 0 && ends_step(at)) {
            break;
        }

        /* A script does not expand a variable in single quotes. */
        size_t name_bytes = quote != '\'' ? add_variable(session, step, at) : 0;
        if (name_bytes > 0) {
            at += name_bytes;
            continue;
        }

        quote = follow_quote(quote, *at);
        raft_text_append(session->text, sizeof session->text, "%s%c",
                         needs_escape(*at, quote) ? "\\" : "", *at);
        at++;
    }

    return at;
}

/* Skips the blanks and semicolons between two steps. */
static const char *find_next_step(const char *at)
{
    while (*at == ' ' || *at == '\t' || (*at == ';' && ends_step(at))) {
        at++;
    }
    return at;
}

/* Writes one line for each of the first `count` steps of a command line: "kill n3; start n3". If
 * the last of them has failed, it begins with "! ". */
static void add_steps(struct top_session *session, const char *line, size_t count, bool has_failed)
{
    const char *at = line;
    for (size_t i = 1; i <= count; i++) {
        if (has_failed && i == count) {
            raft_text_append(session->text, sizeof session->text, "! ");
        }

        at = add_step(session, find_next_step(at));
        raft_text_append(session->text, sizeof session->text, "\n");
    }
}

/* Returns "heal --newest" for a line that has healed the newest fault by its id, as the key u does.
 * The fault will have another id when the script runs. Returns other lines unchanged. */
static const char *replace_fault_id(const struct top_outcome *outcome,
                                    const struct top_model *model)
{
    char line[32];
    snprintf(line, sizeof line, "heal f%llu", (unsigned long long)model->healed_id);
    bool is_newest = strcmp(outcome->command, line) == 0 && model->healed_seq > outcome->result.seq;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        is_newest &= model->view.faults.list[i].id <= model->healed_id;
    }

    return is_newest ? "heal --newest" : outcome->command;
}

/* In the queue app the key w creates a new topic each time, such as "top1-57". Adds such a line
 * with $run after the dash, so that each run of the script has a new topic too. False: it is
 * another line. */
static bool add_if_topic_creation(struct top_session *session, const char *line)
{
    static const char verb[] = "queue create top";
    const char *number = line + sizeof verb - 1;
    uint64_t commit = 0;
    if (strncmp(line, verb, sizeof verb - 1) != 0) {
        return false;
    }

    size_t digits = strspn(number, "0123456789");
    if (digits == 0 || number[digits] != '-' || !raft_text_number(number + digits + 1, &commit)) {
        return false;
    }

    raft_text_append(session->text, sizeof session->text, "%s%.*s-$run\n", verb, (int)digits,
                     number);
    return true;
}

void top_session_add(struct top_session *session, const struct top_outcome *outcome,
                     const struct top_model *model)
{
    const char *line = outcome->command;
    if (!outcome->has_ended && session->cluster != model->view.cluster.cluster) {
        memset(session, 0, sizeof *session);
        session->cluster = model->view.cluster.cluster;
    }

    if (strlen(session->text) + ROOM_MIN > sizeof session->text) {
        session->is_full = true;
    } else if (outcome->is_beside && !outcome->is_unfrozen) { /* It would block the steps. */
        if (outcome->has_ended) {
            raft_text_append(session->text, sizeof session->text,
                             "# In the frozen cluster, beside the steps: %s\n", line);
        }
    } else if (!outcome->has_ended) {
        begin_line(session, line, &model->view);
    } else {
        bool is_interrupted = outcome->exit_code >= EXIT_SIGNAL; /* Esc has ended the last step. */
        size_t count = top_actions_count_steps(line) - outcome->steps_skipped;
        if (is_interrupted && count > 0) {
            count--;
        }

        if (outcome->exit_code != EXIT_DONE) {
            add_steps(session, line, count, !is_interrupted);
        } else if (!add_if_topic_creation(session, line)) {
            add_steps(session, replace_fault_id(outcome, model), count, false);
        }

        /* "!" alone does not accept a mistyped line. */
        if (outcome->result.is_mistake && !is_interrupted && count > 0) {
            raft_text_append(session->text, sizeof session->text, "expect exit %d\n",
                             outcome->exit_code);
        }

        if (count > 0) {
            session->count++;
        }
    }
}

int top_session_save(const struct top_session *session, const char *cluster, const char *path,
                     char *message, size_t message_bytes)
{
    if (session->count == 0) {
        snprintf(message, message_bytes, "save: no command has run yet");
        return EXIT_FALSE;
    }

    FILE *file = new_file(path);
    bool is_written = file != nullptr;
    if (is_written) {
        fprintf(file, "# What was done in the dashboard of cluster %s.\n", cluster);
        is_written = fputs(session->text, file) >= 0;
        is_written &= fclose(file) == 0;
    }

    if (!is_written) {
        snprintf(message, message_bytes, "save: cannot write %s: %s", path, strerror(errno));
        return EXIT_FALSE;
    }

    snprintf(message, message_bytes, "%u command%s%s; raftctl run %s replays them", session->count,
             raft_plural(session->count), session->is_full ? " (later commands did not fit)" : "",
             raft_quote_word(path).text);
    return EXIT_DONE;
}
