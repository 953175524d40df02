/* SPDX-License-Identifier: MIT */
/* Reads the processes from /proc, and their commands with raftctl's own parser of options. */
#include "verdict/leftovers.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "command/judging.h"
#include "command/test_warnings.h"
#include "judge_commands.h"
#include "review/period.h"
#include "run_commands.h"
#include "waiting/read_request.h"

enum { START_MS = 5000, POLL_MS = 5 };
enum { END_MS = 30000, GUARD_MS = 60000, EXIT_MS = 1000 };
enum { WORDS_MAX = 32 }; /* enough for the global options and the command's name */

#define ADVICE                                                                                     \
    "wait for its exit code: wait $! in a shell (a bare wait discards it), or wait() in Python"

struct leftover {
    pid_t pid;
    uint64_t start_ticks;
    const struct command *command; /* nullptr = a node, or a line without a valid command */
    bool is_raftctl;
    bool is_nested; /* another process of the list has started it, and answers for it */
    char line[256];
};

struct leftovers {
    size_t count;
    size_t room;
    struct leftover *list;
};

/* -- finding processes ------------------------------------------------------------------------- */

static bool descends_from(pid_t pid, pid_t ancestor)
{
    while (pid > 1 && pid != ancestor) {
        pid = raft_process_parent(pid);
    }
    return pid == ancestor;
}

static bool has_our_home(pid_t pid)
{
    char path[32];
    char wanted[PATH_MAX + 16];
    raft_text_format(path, sizeof path, "/proc/%d/environ", pid);
    raft_text_format(wanted, sizeof wanted, "RAFTCTL_HOME=%s", getenv("RAFTCTL_HOME"));
    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        return false;
    }

    bool is_found = false;
    char *entry = nullptr;
    size_t room = 0;
    while (!is_found && getdelim(&entry, &room, '\0', file) > 0) {
        is_found = strcmp(entry, wanted) == 0;
    }

    free(entry);
    (void)fclose(file); /* It was only read. */
    return is_found;
}

/* Returns the name of the process's executable if it is one of ours; else nullptr. */
static const char *find_program(pid_t pid)
{
    static const char *const programs[] = {"raftctl", "raftnode", "raftadapter", "raftserver"};
    char link[32];
    char path[PATH_MAX] = "";
    raft_text_format(link, sizeof link, "/proc/%d/exe", pid);
    if (readlink(link, path, sizeof path - 1) < 0) {
        return nullptr;
    }

    /* The kernel appends " (deleted)" to a file that a build has replaced. */
    char *name = basename(path);
    name[strcspn(name, " ")] = '\0';
    for (size_t i = 0; i < sizeof programs / sizeof programs[0]; i++) {
        if (strcmp(name, programs[i]) == 0) {
            return programs[i];
        }
    }
    return nullptr;
}

static void read_command(const char *program, struct leftover *process)
{
    char words[4096] = "";
    char *argv[WORDS_MAX];
    int argc = 0;
    raft_text_format(process->line, sizeof process->line, "%s", program);
    if (!raft_process_words(process->pid, words, sizeof words)) {
        return;
    }

    for (char *word = words + strlen(words) + 1; *word != '\0'; word += strlen(word) + 1) {
        append(process->line, sizeof process->line, " %s", word);
        if (argc < WORDS_MAX) {
            argv[argc++] = word;
        }
    }
    raft_text_mark_cut(process->line, sizeof process->line);

    if (process->is_raftctl) {
        int at = command_find_word(argc, argv);
        process->command = at < argc ? command_find(argv[at]) : nullptr;
    }
}

/* The caller frees the list. */
static struct leftovers find_processes(void)
{
    struct leftovers found = {.count = 0};
    DIR *folder = opendir("/proc");
    for (const char *name; (name = raft_file_next(&folder)) != nullptr;) {
        struct leftover process = {.pid = (pid_t)strtol(name, nullptr, 10)};
        const char *program = process.pid > 0 ? find_program(process.pid) : nullptr;
        char state;
        if (program == nullptr || !has_our_home(process.pid) ||
            descends_from(getpid(), process.pid) ||
            !raft_process_read_state(process.pid, &state, &process.start_ticks)) {
            continue;
        }

        process.is_raftctl = strcmp(program, "raftctl") == 0;
        read_command(program, &process);
        found.list = raft_array_reserve(found.list, &found.room, found.count + 1, sizeof process);
        found.list[found.count++] = process;
    }

    for (size_t i = 0; i < found.count; i++) {
        struct leftover *process = &found.list[i];
        for (size_t k = 0; k < found.count && process->is_raftctl && !process->is_nested; k++) {
            process->is_nested = k != i && descends_from(process->pid, found.list[k].pid);
        }
    }
    return found;
}

/* The supervisor and the guards are hidden commands. */
static bool is_users_command(const struct leftover *process)
{
    bool is_internal = process->command != nullptr && command_has(process->command, COMMAND_HIDDEN);
    return process->is_raftctl && !process->is_nested && !is_internal;
}

/* Waits until a process blocks or exits. By then, a command has checked its arguments. */
static void await_start(pid_t pid)
{
    char state;
    uint64_t ticks;
    uint64_t end = raft_clock_ms() + START_MS;
    while (raft_process_read_state(pid, &state, &ticks) && (state == 'R' || state == 'D') &&
           raft_clock_ms() < end) {
        (void)poll(nullptr, 0, POLL_MS);
    }
}

/* Sends a signal unless it is 0, and returns whether the process has ended within the time. */
static bool await_end(const struct leftover *process, int signal, int ms)
{
    int pidfd = raft_process_find(process->pid, process->start_ticks);
    if (pidfd < 0) {
        return true;
    }

    /* A paused process gets the signal only when it runs. */
    if (signal != 0 && raft_process_signal(pidfd, signal)) {
        (void)raft_process_signal(pidfd, SIGCONT); /* It may have ended already. */
    }

    bool has_ended = poll(&(struct pollfd){.fd = pidfd, .events = POLLIN}, 1, ms) > 0;
    close(pidfd);
    return has_ended;
}

/* -- checks that nobody has awaited ------------------------------------------------------------ */

struct test_job {
    pid_t pid;
    bool has_failed; /* by its own exit code, and not by a signal */
};

static struct test_job read_job(const char *word)
{
    char *rest;
    pid_t pid = (pid_t)strtol(word, &rest, 10);
    long code = rest[0] == '=' ? strtol(rest + 1, nullptr, 10) : 0;
    return (struct test_job){.pid = pid, .has_failed = code > 0 && code < EXIT_SIGNAL};
}

/* A subshell that has not failed may have expected the failure of its check. */
static bool is_failure_of(struct test_job job, const char *key)
{
    return job.has_failed ? judging_descends_from(key, job.pid) : judging_is_of(key, job.pid);
}

static void record_failed_checks(struct test_jobs jobs)
{
    struct period period = {};
    period_cover_test(&period);
    const struct raft_ledger_verdict *verdict = period_judge(&period, RAFT_LEDGER_SO_FAR);
    for (size_t i = 0; i < verdict->count; i++) {
        const struct raft_ledger_line *line = verdict->findings[i].line;
        for (int k = 0; k < jobs.count && line->mark == RAFT_LEDGER_TOLD; k++) {
            if (is_failure_of(read_job(jobs.list[k]), line->key)) {
                test_close(nullptr, RAFT_LEDGER_UNKNOWN,
                           "%s failed unnoticed, with exit code %" PRIu32 "; " ADVICE, line->text,
                           line->number);
            }
        }
    }

    period_finish(&period);
}

static bool belongs_to_job(const struct leftover *process, struct test_jobs jobs)
{
    for (int i = 0; i < jobs.count; i++) {
        if (descends_from(process->pid, read_job(jobs.list[i]).pid)) {
            return true;
        }
    }
    return false;
}

/* A script that has got a signal still runs until its present command has ended. */
static bool has_withdrawn(pid_t pid)
{
    bool is_closed = false;
    struct raft_ledger ledger = test_read_ledger();
    for (size_t i = 0; i < ledger.count; i++) {
        if (judging_is_of(ledger.lines[i].key, pid)) {
            is_closed = ledger.lines[i].mark == RAFT_LEDGER_PASSED;
        }
    }

    raft_ledger_finish(&ledger);
    return is_closed;
}

static void record_running_checks(struct test_jobs jobs, bool is_last)
{
    struct leftovers found = find_processes();
    for (const struct leftover *at = found.list; at != nullptr && at < found.list + found.count;
         at++) {
        /* chaos runs until the end of many tests, and warns if it has made no fault. */
        bool is_script = at->command == &command_run;
        bool is_check = is_script || at->command == &command_wait || at->command == &command_assert;
        if (!is_check || at->is_nested || !(is_last || belongs_to_job(at, jobs))) {
            continue;
        }

        /* The test may just have sent it a signal. */
        await_start(at->pid);
        if (has_withdrawn(at->pid) || await_end(at, 0, 0)) {
            continue;
        }

        char key[64];
        raft_text_format(key, sizeof key, "running-%d-%" PRIu64, at->pid, at->start_ticks);
        test_close(key, RAFT_LEDGER_UNKNOWN, "%s was still running, so it %s " ADVICE, at->line,
                   is_script ? "has not passed; kill it if it is only a workload, or else"
                             : "has checked nothing;");
    }
    free(found.list);
}

void leftovers_record_checks(struct test_jobs jobs, bool is_last)
{
    for (int i = 0; i < jobs.count; i++) {
        await_start(read_job(jobs.list[i]).pid);
    }

    /* In this order, a check that fails in between is seen twice instead of never. */
    if (is_last || jobs.count > 0) {
        record_running_checks(jobs, is_last);
    }
    if (jobs.count > 0) {
        record_failed_checks(jobs);
    }
}

/* -- ending processes -------------------------------------------------------------------------- */

bool leftovers_has_chaos(void)
{
    bool is_found = false;
    struct leftovers found = find_processes();
    for (size_t i = 0; i < found.count; i++) {
        is_found |= found.list[i].command == &command_chaos;
    }
    free(found.list);
    return is_found;
}

void leftovers_await_chaos(const struct test_jobs *jobs)
{
    struct leftovers found = find_processes();
    int *requests = raft_calloc(found.count + 1, sizeof *requests);
    size_t count = 0;

    /* All are asked first, because one could go on making faults while another one reads. */
    for (size_t i = 0; i < found.count; i++) {
        const struct leftover *process = &found.list[i];
        if (process->command == &command_chaos &&
            (jobs == nullptr || belongs_to_job(process, *jobs))) {
            requests[count] = read_request_end_test(process->pid);
            found.list[count++] = *process;
        }
    }

    /* SIGCONT lets a suspended one go on. The entry of one that is killed stays open. */
    for (size_t i = 0; i < count; i++) {
        if (!await_end(&found.list[i], SIGCONT, READ_REQUEST_MS)) {
            (void)await_end(&found.list[i], SIGKILL, EXIT_MS);
        }
        raft_file_close(&requests[i]);
    }

    free(requests);
    free(found.list);
}

void leftovers_end_commands(void)
{
    struct leftovers found = find_processes();
    for (size_t i = 0; i < found.count; i++) {
        const struct leftover *process = &found.list[i];
        if (!is_users_command(process)) {
            continue;
        }

        await_start(process->pid);
        if (!await_end(process, SIGTERM, END_MS)) {
            (void)await_end(process, SIGKILL,
                            EXIT_MS); /* leftovers_check() names one that stays. */
        }
    }

    /* A guard undoes the faults of chaos, or deletes the clusters of `bench failover`. */
    for (size_t i = 0; i < found.count; i++) {
        const struct command *command = found.list[i].command;
        if (command != nullptr && command != &command_supervise &&
            command_has(command, COMMAND_HIDDEN)) {
            (void)await_end(&found.list[i], 0, GUARD_MS); /* The same applies. */
        }
    }
    free(found.list);
}

void leftovers_stop_own_clusters(void)
{
    struct leftovers found = find_processes();
    for (size_t i = 0; i < found.count; i++) {
        const struct leftover *process = &found.list[i];
        if (process->command == &command_supervise && descends_from(process->pid, getpid())) {
            (void)await_end(process, SIGTERM, END_MS); /* The entries of one that stays are open. */
        }
    }
    free(found.list);
}

void leftovers_check(void)
{
    uint64_t end = raft_clock_ms() + EXIT_MS;
    struct leftovers found = find_processes();
    for (size_t i = 0; i < found.count; i++) {
        if (!await_end(&found.list[i], 0, (int)raft_clock_left_ms(end))) {
            test_fail(nullptr, EXIT_FALSE, "raftctl: the test has left a process behind: %s",
                      found.list[i].line);
            (void)await_end(&found.list[i], SIGKILL, EXIT_MS); /* It has been reported. */
        }
    }
    free(found.list);

    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s/run", getenv("RAFTCTL_HOME"));
    if (access(path, F_OK) == 0) {
        test_fail(nullptr, EXIT_FALSE, "raftctl: the test has left sockets or locks behind in %s",
                  path);
    }
}

void leftovers_print_supervisors(void)
{
    struct leftovers found = find_processes();
    for (size_t i = 0; i < found.count; i++) {
        if (found.list[i].command == &command_supervise) {
            printf("%d\n", found.list[i].pid);
        }
    }
    free(found.list);
}
