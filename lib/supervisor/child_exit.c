/* SPDX-License-Identifier: MIT */
/* Describes the exit of a node's process, and tells a slow end after a signal from a crash. */
#include <stdio.h>
#include <string.h>

#include "supervisor/children.h"

enum { SHELL_SIGNAL_BASE = 128 }; /* A shell or a JVM exits with this plus the signal. */

void raft_child_exit_text(const struct raft_child *child, char *text, size_t bytes)
{
    if (child->exit_signal != 0) {
        snprintf(text, bytes, "killed by signal %d", child->exit_signal);
    } else if (child->exit_code < 0) {
        snprintf(text, bytes, "ended, how is not known");
    } else if (child->exit_code == RAFT_SHM_EXIT_PROGRAM) { /* Hides the adapter's code. */
        snprintf(text, bytes, "%s", raft_shm_exit_text(child->exit_code));
    } else {
        const char *meaning = raft_shm_exit_text(child->exit_code);
        snprintf(text, bytes, "exit %d%s%s", child->exit_code, meaning != NULL ? ": " : "",
                 meaning != NULL ? meaning : "");
    }
}

void raft_child_note_survival(struct raft_supervisor *supervisor, struct raft_child *child,
                              int signal)
{
    if (child->state == RAFT_SHM_PROCESS_STOPPING) {
        return; /* A stop is in progress, and will kill it. */
    }
    child->desired_up = true;
    child->end_asked = false;
    child->survived_signal = signal;
    raft_child_publish(supervisor, child);
}

/* Did it end by this signal, without an error, or in an unknown way? */
static bool may_have_obeyed(const struct raft_child *child, int signal)
{
    if (child->exit_code != RAFT_SHM_EXIT_PROGRAM) {
        return child->exit_signal != 0 ? child->exit_signal == signal : child->exit_code <= 0;
    }
    /* An adapter gives the exit of its program only as text: raft_adapter_explain_end(). */
    char texts[3][48] = {"its program ended with exit code 0"};
    snprintf(texts[1], sizeof texts[1], "its program ended with exit code %d",
             SHELL_SIGNAL_BASE + signal);
    snprintf(texts[2], sizeof texts[2], "signal %d ended its program", signal);
    bool is_found = false;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        is_found |= strncmp(child->failure, texts[i], strlen(texts[i])) == 0;
    }
    return is_found;
}

void raft_child_check_late_end(struct raft_child *child)
{
    if (child->survived_signal != 0 && may_have_obeyed(child, child->survived_signal)) {
        child->desired_up = false;
        child->end_asked = true;
    }
    child->survived_signal = 0;
}
