/* SPDX-License-Identifier: MIT */
/* Describes the exit of a node's process, and tells a slow end after a signal from a crash. */
#include <signal.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "shm/disk_calls.h"
#include "supervisor/children.h"
#include "supervisor/clean_end.h"
#include "supervisor/requests.h"

/* A program that has got an I/O error may take this long to shut down. */
enum { DISK_EXIT_MS = 5000 };

void raft_child_exit_text(const struct raft_child *child, char *text, size_t bytes)
{
    if (child->exit_signal != 0) {
        snprintf(text, bytes, "killed by signal %d", child->exit_signal);
    } else if (child->is_exit_intended) {
        snprintf(text, bytes, "intended exit");
    } else if (child->exit_code < 0) {
        snprintf(text, bytes, "ended, how is not known");
    } else if (child->exit_code == RAFT_SHM_EXIT_PROGRAM) { /* Hides the adapter's code. */
        snprintf(text, bytes, "%s", raft_shm_exit_text(child->exit_code));
    } else {
        const char *meaning = raft_shm_exit_text(child->exit_code);
        snprintf(text, bytes, "exit %d%s%s", child->exit_code, meaning != nullptr ? ": " : "",
                 meaning != nullptr ? meaning : "");
    }
}

void raft_child_start_text(const struct raft_child *child, char *text, size_t bytes)
{
    char exit[RAFT_CHILD_TEXT];
    raft_child_exit_text(child, exit, sizeof exit);
    if (child->failure[0] != 0) {
        snprintf(text, bytes, "did not start: %s", child->failure);
    } else {
        snprintf(text, bytes, "did not start: %s (raftctl logs n%u may say more)", exit, child->id);
    }
}

bool raft_child_is_down(const struct raft_child *child)
{
    return child->state == RAFT_SHM_PROCESS_DOWN || child->state == RAFT_SHM_PROCESS_BACKOFF;
}

bool raft_child_is_deadly(int signal)
{
    return signal == SIGKILL || signal == SIGTERM || signal == SIGINT || signal == SIGQUIT ||
           signal == SIGABRT || signal == SIGSEGV || signal == SIGBUS || signal == SIGFPE ||
           signal == SIGILL;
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

static bool has_died_of_kill(const struct raft_child *child)
{
    return child->sent_signal != 0 && child->exit_signal == child->sent_signal;
}

void raft_child_check_late_end(struct raft_child *child)
{
    bool is_clean = child->exit_code == RAFT_EXIT_CLEAN_END;
    int signal = child->exit_code - RAFT_EXIT_CRASHED;
    child->crash_signal = raft_is_crash_signal(signal) ? signal : 0;

    /* A program sends SIGABRT to itself, often after a failed system call. */
    child->is_program_killed =
        child->exit_code == RAFT_EXIT_KILLED || (child->crash_signal != 0 && signal != SIGABRT);
    child->is_exit_intended = child->exit_code == RAFT_EXIT_INTENDED;
    if (is_clean || child->is_exit_intended || child->is_program_killed ||
        child->crash_signal != 0) {
        child->exit_code = RAFT_SHM_EXIT_PROGRAM;
    }

    /* Any signal can mean "shut down" to a program, as SIGUSR2 does to NATS. */
    bool has_shut_down = (is_clean && child->sent_signal != 0) || has_died_of_kill(child);

    /* The exit code of an adapter does not tell how its program has ended. */
    bool is_unknown = child->exit_code < 0 || child->exit_code == RAFT_SHM_EXIT_PROGRAM;
    bool may_have_obeyed = child->exit_signal != 0 ? child->exit_signal == child->survived_signal
                                                   : child->exit_code == 0 || is_unknown;

    if (has_shut_down || (child->survived_signal != 0 && may_have_obeyed)) {
        child->desired_up = false;
        child->end_asked = true;
    }
    child->survived_signal = 0;
}

/* Returns when the disk last failed for the node's present process; 0 = it never has. A fault that
 * has returned an error counts until the supervisor removes it, even if its time is over. */
static uint64_t find_disk_failure_ms(const struct raft_supervisor *supervisor,
                                     const struct raft_child *child)
{
    const struct raft_shm_disk_error error =
        raft_shm_disk_calls_read(supervisor->shm, child->slot).error;
    if (error.fault == 0 || error.incarnation != child->incarnation) {
        return 0;
    }

    if (raft_fault_is_listed(&supervisor->faults, error.fault)) {
        return raft_clock_ms();
    }
    return MAX(error.ms, child->disk_failed_ms);
}

void raft_children_note_disks(struct raft_supervisor *supervisor)
{
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        struct raft_child *child = &supervisor->children[i];
        child->disk_failed_ms = find_disk_failure_ms(supervisor, child);
    }
}

static bool has_disk_failed(const struct raft_supervisor *supervisor,
                            const struct raft_child *child)
{
    uint64_t failed_ms = find_disk_failure_ms(supervisor, child);
    return failed_ms != 0 && raft_clock_ms() - failed_ms < DISK_EXIT_MS;
}

bool raft_child_explains_crash(const struct raft_supervisor *supervisor,
                               const struct raft_child *child, int signal)
{
    return raft_is_crash_signal(child->sent_signal) ||
           (signal == SIGABRT && has_disk_failed(supervisor, child));
}

static bool is_explained_by_disk(const struct raft_supervisor *supervisor,
                                 const struct raft_child *child)
{
    if (!has_disk_failed(supervisor, child)) {
        return false;
    }

    /* Our own Raft says why it exits. A user's program can only be seen to give up. */
    if (child->exit_signal != 0) {
        return child->exit_signal == SIGABRT && raft_spec_runs_program(&supervisor->spec);
    }
    return child->exit_code == RAFT_SHM_EXIT_IO ||
           (child->exit_code == RAFT_SHM_EXIT_PROGRAM && !child->is_program_killed);
}

enum raft_shm_down raft_child_explain_end(const struct raft_supervisor *supervisor,
                                          const struct raft_child *child)
{
    /* A runtime may answer the signal of a crash with another one, as the JVM does. */
    bool has_crashed = (child->crash_signal != 0 || raft_is_crash_signal(child->exit_signal)) &&
                       !raft_is_crash_signal(child->sent_signal);
    if (raft_child_is_end_wanted(child) && !has_crashed) {
        return has_died_of_kill(child) ? RAFT_SHM_DOWN_BY_KILL : RAFT_SHM_DOWN_ASKED;
    }
    if (child->is_exit_intended) {
        return RAFT_SHM_DOWN_INTENDED;
    }
    if (is_explained_by_disk(supervisor, child)) {
        return RAFT_SHM_DOWN_BY_DISK;
    }

    /* An adapter reports a stop only after a signal, which it has passed on to its program. */
    bool is_killed = has_crashed || child->exit_signal != 0 || child->is_program_killed ||
                     child->exit_code == RAFT_SHM_EXIT_STOP;
    bool is_our_signal = !has_crashed && (child->killed_us != 0 || child->is_killed_by_break);
    if (is_killed && !is_our_signal && raft_spec_runs_program(&supervisor->spec)) {
        return RAFT_SHM_DOWN_BY_SIGNAL;
    }
    return RAFT_SHM_DOWN_UNASKED;
}
