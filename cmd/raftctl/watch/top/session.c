/* SPDX-License-Identifier: MIT
 *
 * Collects the commands that were run in the dashboard as a script for `raftctl run`.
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
#include "top/session_steps.h"

enum { ROOM_MIN = 2048 }; /* for one more line, with every character escaped */

/* A line begins. If a leader was elected since the last one, the script waits too. */
static void begin_line(struct top_session *session, const char *line, const struct raft_view *view)
{
    const struct top_fault_verb *fault =
        view->leader != 0 ? top_session_find_fault(line, view->leader) : nullptr;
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
            top_session_add_steps(session, line, count, !is_interrupted);
        } else if (!add_if_topic_creation(session, line)) {
            top_session_add_steps(session, replace_fault_id(outcome, model), count, false);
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
