/* SPDX-License-Identifier: MIT */
/* The key of the entry is "/PID/PARENT/../@TIME". */
#include "command/judging.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/process.h"
#include "base/quote.h"
#include "command/test_warnings.h"

static struct {
    pid_t pid; /* of the process that must close it, and not its workers; 0 = none is open */
    char key[RAFT_LEDGER_KEY_BYTES];
    struct judging_line line;
    struct raft_ledger_prepared withdrawal; /* closes it after a signal */
} entry;

struct judging_line judging_describe(int argc, char *const *argv)
{
    struct judging_line line = {"raftctl"};
    for (int i = 0; i < argc; i++) {
        append(line.text, sizeof line.text, " %s", raft_quote_word(argv[i]).text);
    }
    raft_text_mark_cut(line.text, sizeof line.text);
    return line;
}

static void withdraw(int signal)
{
    if (entry.pid == getpid()) {
        (void)raft_ledger_write_prepared(&entry.withdrawal); /* Else the entry stays open. */
    }
    (void)raise(signal); /* It has its default action again. */
}

/* Whoever ends a check with one of these signals, as `timeout` does, has withdrawn the question. */
static void accept_withdrawal(void)
{
    static const int signals[] = {SIGHUP, SIGINT, SIGPIPE, SIGTERM};
    test_prepare(&(struct raft_ledger_line){.mark = RAFT_LEDGER_PASSED, .key = entry.key},
                 &entry.withdrawal);

    const struct sigaction action = {.sa_handler = withdraw, .sa_flags = (int)SA_RESETHAND};
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        struct sigaction former;
        if (sigaction(signals[i], nullptr, &former) == 0 && former.sa_handler == SIG_DFL) {
            sigaction(signals[i], &action, nullptr);
        }
    }
}

void judging_begin(const struct call *call, int argc, char *const *argv)
{
    /* A script answers for its commands. */
    if (!command_has(call->command, COMMAND_JUDGES) || !test_is_running() ||
        getenv("RAFTCTL_IN_RUN") != nullptr) {
        return;
    }

    char lineage[RAFT_LEDGER_KEY_BYTES - 32] = "/";
    for (pid_t pid = getpid(); pid > 1; pid = raft_process_parent(pid)) {
        append(lineage, sizeof lineage, "%d/", pid);
    }
    raft_text_format(entry.key, sizeof entry.key, "%s@%" PRIu64, lineage, raft_clock_ms());
    entry.line = judging_describe(argc, argv);
    entry.pid = getpid();

    /* The writes of chaos are unread until it has ended, whoever stops it. */
    if (!command_has(call->command, COMMAND_RANDOM_FAULTS)) {
        accept_withdrawal();
    }
    test_open(entry.key, "%s has ended without a verdict", entry.line.text);
}

static void close_entry(enum raft_ledger_mark result, int code, const char *text)
{
    if (entry.pid != getpid()) {
        return;
    }

    /* After a failure, the entry stays open. */
    (void)test_write(&(struct raft_ledger_line){
        .mark = result, .key = entry.key, .number = (uint32_t)code, .text = text});
    entry.pid = 0;
}

void judging_close(enum raft_ledger_mark result, const char *reason)
{
    char text[RAFT_LEDGER_TEXT_BYTES];
    raft_text_format(text, sizeof text, "%s: %s", entry.line.text, reason);
    close_entry(result, 0, text);
}

void judging_end(int code)
{
    bool has_failed = code != EXIT_DONE && code < EXIT_SIGNAL;
    close_entry(has_failed ? RAFT_LEDGER_TOLD : RAFT_LEDGER_PASSED, code, entry.line.text);
}

int judging_exit_code(const struct raft_ledger_verdict *verdict)
{
    enum raft_ledger_mark result = verdict->result;
    if (result == RAFT_LEDGER_FAILED) {
        return (int)verdict->cause->line->number;
    }
    if (result == RAFT_LEDGER_VIOLATION) {
        return EXIT_VIOLATED;
    }
    if (result == RAFT_LEDGER_CRASH) {
        return EXIT_NODE_DIED;
    }
    return result == RAFT_LEDGER_PASSED ? EXIT_DONE : EXIT_INCONCLUSIVE;
}

static const char *find_pid(const char *key, pid_t pid)
{
    char part[16];
    raft_text_format(part, sizeof part, "/%d/", pid);
    return key != nullptr ? strstr(key, part) : nullptr;
}

bool judging_is_of(const char *key, pid_t pid)
{
    return key != nullptr && find_pid(key, pid) == key;
}

bool judging_descends_from(const char *key, pid_t pid)
{
    return find_pid(key, pid) != nullptr;
}
