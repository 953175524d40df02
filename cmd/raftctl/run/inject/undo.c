/* SPDX-License-Identifier: MIT */
/* Undoes the faults of `chaos`, at its end. If `chaos` is killed, a guard process does that. Also
 * runs the raftctl commands that `chaos` needs. */
#include "inject/undo.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/process.h"
#include "base/text.h"
#include "base/words.h"
#include "children/exit_watcher.h"
#include "faults/kinds.h"
#include "project/needs.h"

enum { FIXED_WORDS = 3 }; /* raftctl -c NAME */
enum { GUARD_FILE = 3 };  /* see raft_spawn_self.kept */
enum { TARGET_BYTES = 512, LINE_BYTES = 1024 };

static int run_guard(struct call *call);

/* chaos-guard: the guard process. It inherits a file with a struct undo_baseline. `chaos` and its
 * last command hold the other end of the guard's stdout. The guard waits until both have closed it,
 * and then restores. */
const struct command command_chaos_guard = {
    .name = "chaos-guard",
    .summary = "undo the faults that chaos left behind",
    .usage = "",
    .flags = COMMAND_HIDDEN,
    .run = run_guard,
};

int undo_run_command(struct call *call, struct script_child *child, const char *text)
{
    char *argv[FIXED_WORDS + RAFT_WORDS_MAX + 1] = {"raftctl", "-c", call->paths.name};
    const struct raft_words_rules rules = {.words_max = 0};
    struct raft_words words;
    char message[256] = "";
    int code = -1; /* negative: it did not run, and `message` says why */
    if (raft_words_split(text, &rules, &words, message, sizeof message)) {
        for (size_t i = 0; i < words.count; i++) {
            argv[FIXED_WORDS + i] = words.words[i];
        }
        code = script_child_run(child, argv, message, sizeof message);
    }
    raft_words_finish(&words);

    if (code == EXIT_DONE || child->signal != 0) {
        return EXIT_DONE; /* The caller looks at the signal. */
    }

    const char *line = code < 0 ? message : child->output;
    int bytes = (int)strcspn(line, "\n");
    complain(call, EXIT_FALSE, "%s failed: %.*s", text, bytes, line);

    /* Prints the other lines of the output, indented. */
    while (line[bytes] != 0 && line[bytes + 1] != 0) {
        char rest[512];
        line += bytes + 1;
        bytes = (int)strcspn(line, "\n");
        (void)snprintf(rest, sizeof rest, "  %.*s", bytes, line);
        raft_text_print(stderr, rest);
        fputc('\n', stderr);
    }
    return EXIT_FALSE;
}

void undo_write_nodes(const struct undo_baseline *before, uint64_t nodes, char *text, size_t bytes)
{
    const struct raft_target *all = &before->nodes;
    (void)snprintf(text, bytes, "%s",
                   raft_text_nodes(all->ids, all->count, nodes, RAFT_NODES_TARGET).text);
}

/* Runs `verb` for the nodes that ran at the start and now have the state `process`, if any. */
static int revive(struct call *call, struct script_child *child, const struct undo_baseline *before,
                  enum raft_shm_process process, const char *verb)
{
    char line[LINE_BYTES];
    uint64_t nodes = 0;
    for (uint32_t i = 0; i < before->nodes.count; i++) {
        const struct raft_view_node *node = raft_view_find(call->view, before->nodes.ids[i]);
        nodes |= (uint64_t)(node != nullptr && node->process == process) << i;
    }

    (void)snprintf(line, sizeof line, "%s ", verb);
    undo_write_nodes(before, nodes, line + strlen(line), TARGET_BYTES);
    return nodes != 0 ? undo_run_command(call, child, line) : EXIT_DONE;
}

/* Does the same for the needed nodes of an application. */
static int revive_needed(struct call *call, struct script_child *child,
                         const struct undo_baseline *before, enum raft_shm_process process,
                         const char *verb)
{
    const struct needed_clusters needs =
        before->needed != 0 ? needs_list(call) : (struct needed_clusters){};
    char target[TARGET_BYTES] = "";

    for (const struct needed_cluster *need = needs.list; need < needs.list + needs.count; need++) {
        struct call *needed = needs_call(call, need);
        uint32_t count = call_open(needed, false) == EXIT_DONE ? needed->view->nodes_count : 0;
        for (uint32_t i = 0; i < count; i++) {
            const struct raft_view_node *node = &needed->view->nodes[i];
            uint32_t slot = needs_find_slot(call->view, need->name, node->id);
            if (slot < RAFT_NODES_MAX && (before->needed >> slot & 1) != 0 &&
                node->process == process) {
                raft_text_join(target, sizeof target, ",", "%s/n%u", need->name, node->id);
            }
        }
        needs_close(&needed);
    }

    char line[LINE_BYTES];
    raft_text_format(line, sizeof line, "%s %s", verb, target);
    return target[0] != '\0' ? undo_run_command(call, child, line) : EXIT_DONE;
}

static int thaw_nodes(struct call *call, struct script_child *child,
                      const struct undo_baseline *before)
{
    /* Only a user freezes the whole cluster. */
    if (!before->must_thaw || call->view->frozen) {
        return EXIT_DONE;
    }

    uint64_t nodes = 0;
    for (uint32_t i = 0; i < before->nodes.count; i++) {
        const struct raft_view_node *node = raft_view_find(call->view, before->nodes.ids[i]);
        nodes |= (uint64_t)(node != nullptr && node->frozen) << i;
    }

    char line[LINE_BYTES] = "thaw ";
    undo_write_nodes(before, nodes, line + strlen(line), TARGET_BYTES);
    return nodes != 0 ? undo_run_command(call, child, line) : EXIT_DONE;
}

/* The event of the command that has made a fault names its process. */
static bool is_of_another_command(const struct call *call, const struct raft_fault *fault,
                                  pid_t pid)
{
    struct raft_shm_cursor cursor = {.next = fault->since};
    struct raft_shm_event event;
    return raft_shm_event_next(call->shm, &cursor, &event) && event.seq == fault->since &&
           event.command.pid != (uint64_t)pid;
}

bool undo_has_fault(const struct call *call, const struct undo_baseline *before,
                    const struct raft_fault *fault)
{
    uint64_t id = fault->id;
    if (id == 0) {
        return false;
    }

    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (before->faults[i] == id) {
            return true;
        }
    }

    if (before->fault == 0 || id < before->fault) {
        return false;
    }
    return before->maker == 0 || !is_of_another_command(call, fault, before->maker);
}

int undo_faults(struct call *call, struct script_child *child, const struct undo_baseline *before)
{
    char line[LINE_BYTES] = "heal";
    bool has_new_faults = false;
    call_refresh(call);

    /* A cluster that is down or goes down must not get its nodes started again. */
    if (!view_runs(call->view) || call->view->cluster.going_down != 0) {
        return EXIT_DONE;
    }

    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &call->view->faults.list[i];
        bool has_clients = (raft_fault_slots(fault) & call->view->clients.slots) != 0;
        if (undo_has_fault(call, before, fault) &&
            !has_clients) { /* chaos makes no fault of a client. */
            append(line, sizeof line, " f%" PRIu64, fault->id);
            has_new_faults = true;
        }
    }

    int code = has_new_faults ? undo_run_command(call, child, line) : EXIT_DONE;
    if (code != EXIT_DONE) {
        return code;
    }

    code = revive_needed(call, child, before, RAFT_SHM_PROCESS_PAUSED, "resume");
    if (code != EXIT_DONE) {
        return code;
    }

    code = revive_needed(call, child, before, RAFT_SHM_PROCESS_DOWN, "start");
    if (code != EXIT_DONE) {
        return code;
    }

    code = thaw_nodes(call, child, before);
    if (code != EXIT_DONE) {
        return code;
    }

    code = revive(call, child, before, RAFT_SHM_PROCESS_PAUSED, "resume");
    if (code != EXIT_DONE) {
        return code;
    }

    return revive(call, child, before, RAFT_SHM_PROCESS_DOWN, "start");
}

int undo_guard_start(struct call *call, const struct undo_baseline *before,
                     struct raft_process *guard)
{
    int file = memfd_create("faults to undo", MFD_CLOEXEC);
    if (file < 0 ||
        pwrite(file, before, sizeof *before, sizeof(pid_t)) != (ssize_t)sizeof *before) {
        fatal(call, EXIT_FALSE, "cannot create a file in memory: %s", strerror(errno));
    }

    char message[256] = "";
    char *argv[] = {"raftctl", "-c", call->paths.name, "chaos-guard", nullptr};
    const struct raft_spawn_self self = {.argv = argv, .kept = file, .outlives_us = true};
    if (raft_spawn_self(&self, guard, message, sizeof message) != RAFT_OK) {
        fatal(call, EXIT_FALSE, "%s", message);
    }
    return file;
}

void undo_guard_update(int file, const struct undo_baseline *before)
{
    /* The page exists already, so the write cannot fail, and kill -9 cannot divide it. */
    static_assert(sizeof(pid_t) + sizeof *before <= 4096);
    (void)!pwrite(file, before, sizeof *before, sizeof(pid_t));
}

void undo_guard_end(struct raft_process *guard)
{
    raft_spawn_kill(guard->pidfd);
    close(guard->pidfd);
    close(guard->ready);
    guard->pidfd = -1;
}

/* A server may still be stopped below a node that runs: see chaos_stage_resume_with_requests(). */
static void continue_servers(const struct call *call, const struct undo_baseline *before)
{
    for (uint32_t i = 0; i < before->nodes.count; i++) {
        const struct raft_view_node *node = raft_view_find(call->view, before->nodes.ids[i]);
        if (node != nullptr && raft_view_is_up(node) && raft_view_has_servers(call->view)) {
            raft_process_signal_below((pid_t)node->service.pid, SIGCONT);
        }
    }
}

static int run_guard(struct call *call)
{
    struct undo_baseline before;
    struct script_child child = {.shown = nullptr};
    struct pollfd reader = output_reader();

    if (fcntl(GUARD_FILE, F_GET_SEALS) < 0) {
        fatal(call, EXIT_USAGE, "this command is internal to raftctl chaos");
    }

    while (poll(&reader, 1, -1) < 0 && errno == EINTR) { /* until stdout has no reader */
    }

    pid_t maker;
    if (pread(GUARD_FILE, &maker, sizeof maker, 0) != (ssize_t)sizeof maker ||
        pread(GUARD_FILE, &before, sizeof before, sizeof maker) != (ssize_t)sizeof before) {
        fatal(call, EXIT_FALSE, "cannot read which faults to undo");
    }
    if (maker != 0) {
        before.maker = maker;
    }

    must(call_open(call, false));
    script_child_open(call, &child);
    int code = undo_faults(call, &child, &before);
    continue_servers(call, &before);
    script_child_close(&child);
    return code;
}
