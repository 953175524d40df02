/* SPDX-License-Identifier: MIT
 *
 * Kills the descendants of a process, or checks whether they all sleep. It finds them in /proc,
 * where each thread lists its children.
 */
#include "process/family.h"

#include <dirent.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "disk/tracer.h"

enum { STATUS_BYTES = 4096, CHILDREN_BYTES = 4096, PROCESSES_MAX = 256 };
enum { WRAPPERS_MAX = 16, DEATH_MS = 1000, SETTLE_MS = 1000, READS_MAX = 8 };

/* Reads the next pid of a list such as "12 34 ", and moves *list behind it. 0 = the end. */
static pid_t next_pid(char **list)
{
    pid_t pid = (pid_t)strtol(*list, list, 10);
    return **list == ' ' ? pid : 0; /* Without a space after it, the number may be cut off. */
}

/* Takes the next event of a child, and counts it if SIGKILL has ended it. Returns its pid, 0 if
 * none has an event, or -1 if there is no child. */
static pid_t reap_child(int options, struct raft_family_killed *killed)
{
    siginfo_t child = {.si_pid = 0};
    if (waitid(P_ALL, 0, &child, WEXITED | WNOWAIT | __WALL | options) != 0) {
        return -1;
    }
    if (child.si_pid == 0) {
        return 0;
    }

    /* Its name can be read only until it is reaped. */
    bool is_killed = child.si_code == CLD_KILLED && child.si_status == SIGKILL;
    if (is_killed && killed->count++ == 0) {
        char path[48];
        snprintf(path, sizeof path, "/proc/%d/comm", child.si_pid);
        raft_file_read(path, killed->name, sizeof killed->name);
        killed->name[strcspn(killed->name, "\n")] = '\0';
    }

    waitpid(child.si_pid, nullptr, __WALL | WNOHANG); /* A tracee may have left its stop. */
    return child.si_pid;
}

struct raft_family_killed raft_family_kill(pid_t leader)
{
    /* Without a child of ours in it, the group may have ended and its id may have been reused. */
    siginfo_t member;
    if (waitid(P_PGID, (id_t)leader, &member, WEXITED | WNOHANG | WNOWAIT | __WALL) == 0) {
        kill(-leader, SIGKILL);
    }

    /* The children of a killed child become ours, so this repeats until no child is left. */
    struct raft_family_killed killed = {.count = 0};
    for (pid_t reaped; (reaped = reap_child(WNOHANG, &killed)) >= 0;) {
        if (reaped > 0) {
            continue;
        }

        char children[CHILDREN_BYTES];
        if (!raft_file_read("/proc/thread-self/children", children, sizeof children)) {
            break; /* Some kernels do not have this file. */
        }

        char *list = children;
        for (pid_t child; (child = next_pid(&list)) > 0;) {
            kill(child, SIGKILL);
        }
        reap_child(0, &killed);
    }
    return killed;
}

bool raft_family_read_children(pid_t parent, struct raft_family_children *children)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/task/%d/children", parent, parent);
    children->pids[0] = '\0';
    return raft_file_read(path, children->pids, sizeof children->pids);
}

bool raft_family_is_child(struct raft_family_children *children, pid_t pid)
{
    char *list = children->pids;
    for (pid_t child; (child = next_pid(&list)) > 0;) {
        if (child == pid) {
            return true;
        }
    }
    return false;
}

static bool has_sigterm(const char *status_path, const char *mask)
{
    return (raft_family_read_number(status_path, mask, 16) >> (SIGTERM - 1) & 1) != 0;
}

/* A shell blocks signals around a fork, and its child may run long before the shell does again. So
 * the mask counts only once the process sleeps, or has kept it for a while. */
static bool keeps_sigterm_blocked(pid_t pid, const char *status_path)
{
    uint64_t end = raft_clock_ms() + SETTLE_MS;
    for (;;) {
        char state = 0;
        uint64_t ticks;
        bool is_busy =
            raft_process_read_state(pid, &state, &ticks) && strchr("RD", state) != nullptr;

        if (!has_sigterm(status_path, "\nSigBlk:")) {
            return false;
        }
        if (!is_busy || raft_clock_ms() >= end) {
            return true;
        }
        (void)poll(nullptr, 0, 1);
    }
}

static bool is_plain_wrapper(pid_t pid)
{
    struct raft_family_children children;
    if (!raft_family_read_children(pid, &children)) {
        return false;
    }

    char path[48];
    snprintf(path, sizeof path, "/proc/%d/status", pid);
    if (has_sigterm(path, "\nSigIgn:") || has_sigterm(path, "\nSigCgt:")) {
        return false;
    }

    return !keeps_sigterm_blocked(pid, path);
}

/* The kernel may omit a child from the list if another one is reaped during the read. */
static void read_steady_children(pid_t parent, struct raft_family_children *children)
{
    struct raft_family_children former;
    (void)raft_family_read_children(parent, children); /* The list is then empty. */

    for (int i = 0; i < READS_MAX; i++) {
        former = *children;
        (void)raft_family_read_children(parent, children);
        if (strcmp(former.pids, children->pids) == 0) {
            return;
        }
    }
}

/* Returns whether it has found a wrapper, and that has died. */
static bool end_wrapper(pid_t subreaper)
{
    struct raft_family_children children;
    read_steady_children(subreaper, &children);

    char *list = children.pids;
    pid_t child = next_pid(&list);
    while (child > 0 && !is_plain_wrapper(child)) {
        child = next_pid(&list);
    }

    struct pollfd death = {.fd = child > 0 ? raft_process_open(child) : -1, .events = POLLIN};
    if (death.fd < 0) {
        return false;
    }

    raft_process_signal(death.fd, SIGTERM);
    raft_process_signal(death.fd, SIGCONT);
    bool has_died = poll(&death, 1, DEATH_MS) > 0;
    raft_file_close(&death.fd);
    return has_died;
}

void raft_family_end_wrappers(pid_t subreaper)
{
    for (int i = 0; i < WRAPPERS_MAX && end_wrapper(subreaper); i++) {
    }
}

/* The processes that are still to be visited. */
struct process_list {
    pid_t pids[PROCESSES_MAX];
    int count;
    const struct raft_disk_tracer *disk;
    uint64_t work; /* the number of visited threads plus their context switches */
};

/* Reads a number from a line of /proc/PID/status. */
static uint64_t read_field(const char *status, const char *name, int base)
{
    const char *line = strstr(status, name);
    return line == nullptr ? 0 : strtoull(line + strlen(name), nullptr, base);
}

uint64_t raft_family_read_number(const char *path, const char *name, int base)
{
    char text[STATUS_BYTES];
    raft_file_read(path, text, sizeof text);
    return read_field(text, name, base);
}

/* Returns whether a thread sleeps (S) or is dead (Z, X). If so, adds its children to the search. */
static bool visit_thread(struct process_list *search, pid_t pid, const char *thread)
{
    char path[300];
    char text[STATUS_BYTES];
    char *list = text;
    snprintf(path, sizeof path, "/proc/%d/task/%s/status", pid, thread);
    if (!raft_file_read(path, text, sizeof text)) {
        return true; /* It has ended. */
    }

    const char *state = strstr(text, "\nState:\t");
    bool sleeps = state != nullptr && strchr("SZX", state[strlen("\nState:\t")]) != nullptr;
    if (!sleeps && !raft_disk_tracer_is_held(search->disk, (pid_t)strtol(thread, nullptr, 10))) {
        return false;
    }

    search->work += 1 + read_field(text, "\nvoluntary_ctxt_switches:", 10) +
                    read_field(text, "\nnonvoluntary_ctxt_switches:", 10);

    snprintf(path, sizeof path, "/proc/%d/task/%s/children", pid, thread);
    raft_file_read(path, text, sizeof text);
    for (pid_t child; (child = next_pid(&list)) > 0 && search->count < PROCESSES_MAX;) {
        search->pids[search->count++] = child;
    }
    return true;
}

bool raft_family_sleeps(pid_t pid, uint64_t *work)
{
    return raft_family_waits(pid, nullptr, work);
}

bool raft_family_waits(pid_t pid, const struct raft_disk_tracer *disk, uint64_t *work)
{
    struct process_list search = {.pids = {pid}, .count = 1, .disk = disk};
    bool sleeps = true;
    while (sleeps && search.count > 0) {
        char path[64];
        pid = search.pids[--search.count];
        snprintf(path, sizeof path, "/proc/%d/task", pid);
        DIR *threads = opendir(path);
        for (const char *thread; (thread = raft_file_next(&threads)) != nullptr;) {
            sleeps = sleeps && (thread[0] == '.' || visit_thread(&search, pid, thread));
        }
    }
    *work = search.work;
    return sleeps;
}
