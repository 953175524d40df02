/* SPDX-License-Identifier: MIT */
/* Reads the state of processes from /proc, and signals them through pidfds. Also closes the
 * descriptors of this process, and catches its signals. */
#include "base/process.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/array.h"
#include "base/file.h"

/* System call numbers that older headers lack. They are equal on all architectures but Alpha. */
enum { CALL_PIDFD_SEND_SIGNAL = 424, CALL_PIDFD_OPEN = 434, CALL_CLOSE_RANGE = 436 };

enum { STAT_BYTES = 1024, FIELD_STATE = 3, FIELD_START = 22 }; /* /proc/PID/stat, see proc(5) */
enum { FIELD_CHILDREN_USER = 16, FIELD_CHILDREN_SYSTEM = 17 };
enum { WORK_MS = 100 };

/* Reads /proc/PID/NAME and adds a NUL byte; 0 if it cannot be read. */
static size_t read_proc(int64_t pid, const char *name, char *text, size_t bytes)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%lld/%s", (long long)pid, name);
    return raft_file_read(path, text, bytes);
}

/* Finds a field in the text "4711 (raftnode) S 4700 ...". Returns "" if there is no such field. */
static const char *find_field(const char *text, int number)
{
    const char *before = strrchr(text, ')'); /* The name before it may contain anything. */
    for (int i = FIELD_STATE; i <= number && before != nullptr; i++) {
        before = strchr(before + 1, ' ');
    }
    return before != nullptr ? before + 1 : "";
}

bool raft_process_read_state(int64_t pid, char *state, uint64_t *start_ticks)
{
    char text[STAT_BYTES];
    if (read_proc(pid, "stat", text, sizeof text) == 0) {
        return false;
    }

    const char *start = find_field(text, FIELD_START);
    if (*start == '\0') {
        return false;
    }

    *state = *find_field(text, FIELD_STATE);
    *start_ticks = strtoull(start, nullptr, 10);
    return true;
}

char raft_process_state(int64_t pid, uint64_t start_ticks)
{
    /* The table of a simulation names this process for all nodes, and is read after each step. */
    static thread_local int64_t own_pid;
    static thread_local uint64_t own_ticks;
    bool is_own = pid == getpid();
    if (is_own && pid == own_pid && start_ticks == own_ticks) {
        return 'R';
    }

    char state = 0;
    uint64_t ticks = 0;
    bool is_alive = raft_process_read_state(pid, &state, &ticks) && ticks == start_ticks;
    if (is_own && is_alive) {
        own_pid = pid;
        own_ticks = ticks;
    }
    return is_alive && state != 'Z' && state != 'X' ? state : '\0';
}

bool raft_process_works(int64_t pid, uint64_t *used_ms)
{
    struct timespec used;
    clockid_t clock;
    uint64_t before = *used_ms;

    if (pid <= 0 || clock_getcpuclockid((pid_t)pid, &clock) != 0 ||
        clock_gettime(clock, &used) != 0) {
        return false;
    }

    *used_ms = (uint64_t)used.tv_sec * 1000 + (uint64_t)used.tv_nsec / 1000000;
    return *used_ms >= before + WORK_MS;
}

bool raft_process_words(int64_t pid, char *words, size_t bytes)
{
    size_t got = read_proc(pid, "cmdline", words, bytes - 1);
    words[got > 0 ? got + 1 : 0] = 0; /* A second NUL ends the list, also of a truncated line. */
    return got > 0;
}

int raft_process_open(pid_t pid)
{
    return (int)syscall(CALL_PIDFD_OPEN, pid, 0);
}

int raft_process_find(int64_t pid, uint64_t start_ticks)
{
    int fd = pid <= 0 ? -1 : raft_process_open((pid_t)pid);

    /* The check comes after the pidfd is open, so the pid cannot be reused between the two. */
    if (fd >= 0 && raft_process_state(pid, start_ticks) == 0) {
        close(fd);
        return -1;
    }
    return fd;
}

bool raft_process_signal(int pidfd, int signal)
{
    return syscall(CALL_PIDFD_SEND_SIGNAL, pidfd, signal, nullptr, 0) == 0;
}

void raft_process_read_boot(char *id, size_t bytes)
{
    memset(id, 0, bytes);
    (void)raft_file_read("/proc/sys/kernel/random/boot_id", id, bytes);
    id[strcspn(id, "\n")] = '\0';
}

pid_t raft_process_parent(pid_t pid)
{
    char text[STAT_BYTES];
    const char *field =
        read_proc(pid, "stat", text, sizeof text) > 0 ? strrchr(text, ')') : nullptr;
    size_t skip = strlen(") S "); /* The parent follows the name and the state. */
    return field != nullptr && strlen(field) > skip ? (pid_t)strtol(field + skip, nullptr, 10) : 0;
}

/* Returns 1 for a child of `ancestor`, 2 for a grandchild, and so on; 0 = it is no descendant. */
static uint32_t find_depth(pid_t pid, pid_t ancestor)
{
    uint32_t depth = 0;
    pid_t current = pid;
    do {
        pid_t parent = raft_process_parent(current);
        /* If an ancestor has just ended, its children get another parent: start again at pid. */
        bool has_ended = parent == 0 && current != pid && kill(current, 0) != 0 && errno == ESRCH;
        current = has_ended ? pid : parent;
        depth = has_ended ? 0 : depth + 1;
    } while (current > 1 && (current != ancestor || depth == 0));
    return current == ancestor ? depth : 0;
}

/* Whether pid is a descendant of ancestor. A direct child counts only for SIGTERM. */
static bool gets_signal(pid_t pid, pid_t ancestor, int signal)
{
    uint32_t depth = find_depth(pid, ancestor);
    return depth > 1 || (depth == 1 && signal == SIGTERM);
}

enum { SEARCHES_MAX = 8 };

struct pid_set {
    pid_t *pids;
    size_t count;
    size_t room;
};

/* Adds the pid at the beginning of a text, if there is one. */
static void add_pid(struct pid_set *set, const char *text)
{
    pid_t pid = (pid_t)strtol(text, nullptr, 10);
    bool is_new = pid > 1;
    for (size_t i = 0; is_new && i < set->count; i++) {
        is_new = set->pids[i] != pid;
    }

    if (is_new) {
        set->pids = raft_array_reserve(set->pids, &set->room, set->count + 1, sizeof pid);
        set->pids[set->count++] = pid;
    }
}

/* Adds the children of a process. Each of its threads lists only those that it has started. */
static void add_children(struct pid_set *set, pid_t parent)
{
    char path[300];
    char word[16];

    snprintf(path, sizeof path, "/proc/%d/task", parent);
    DIR *threads = opendir(path);
    for (const char *thread; (thread = raft_file_next(&threads)) != nullptr;) {
        snprintf(path, sizeof path, "/proc/%d/task/%s/children", parent, thread);
        FILE *children = thread[0] != '.' ? fopen(path, "re") : nullptr;
        if (children == nullptr) {
            continue;
        }

        while (fscanf(children, "%15s", word) == 1) {
            add_pid(set, word);
        }
        (void)fclose(children);
    }
}

/* Adds the descendants. If the kernel lists no children, it adds all processes; checking those can
 * delay a signal by tenths of a second. */
static void add_candidates(struct pid_set *set, pid_t ancestor)
{
    if (access("/proc/thread-self/children", F_OK) != 0) {
        DIR *processes = opendir("/proc");
        for (const char *name; (name = raft_file_next(&processes)) != nullptr;) {
            add_pid(set, name);
        }
        return;
    }

    add_children(set, ancestor);
    for (size_t i = 0; i < set->count; i++) {
        add_children(set, set->pids[i]);
    }
}

/* Adds the times of all threads. A thread's schedstat, such as "81234 5678 12", begins with its
 * nanoseconds on a processor and on a run queue (sched-stats.rst of the kernel). */
static void add_times(struct raft_process_times *times, pid_t pid)
{
    char path[300];
    char text[96];

    snprintf(path, sizeof path, "/proc/%d/task", pid);
    DIR *threads = opendir(path);
    for (const char *thread; (thread = raft_file_next(&threads)) != nullptr;) {
        snprintf(path, sizeof path, "/proc/%d/task/%s/schedstat", pid, thread);
        if (thread[0] != '.' && raft_file_read(path, text, sizeof text) > 0) {
            char *rest = nullptr;
            times->ran_ns += strtoull(text, &rest, 10);
            times->waited_ms[strtoul(thread, nullptr, 10) % RAFT_PROCESS_WAITS] +=
                (uint32_t)(strtoull(rest, nullptr, 10) / 1000000);
        }
    }
}

struct raft_process_times raft_process_read_times(pid_t pid)
{
    struct pid_set set = {.count = 0};
    struct raft_process_times times = {.ran_ns = 0};

    add_times(&times, pid);
    add_children(&set, pid);

    for (size_t i = 0; i < set.count; i++) {
        add_times(&times, set.pids[i]);
        add_children(&set, set.pids[i]);
    }

    free(set.pids);
    return times;
}

static uint64_t read_ticks_as_us(const char *text, int field)
{
    return strtoull(find_field(text, field), nullptr, 10) * 1000000 /
           (uint64_t)sysconf(_SC_CLK_TCK);
}

static uint64_t to_us(struct timespec time)
{
    return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_nsec / 1000;
}

bool raft_process_read_usage(pid_t pid, struct raft_process_usage *usage)
{
    char text[STAT_BYTES];
    char pages[STAT_BYTES]; /* "SIZE RESIDENT ..."; more exact than the field in stat */
    if (read_proc(pid, "stat", text, sizeof text) == 0 ||
        read_proc(pid, "statm", pages, sizeof pages) == 0) {
        return false;
    }

    /* The CPU clock is finer than the ticks in /proc, which are too coarse for an idle process. */
    clockid_t clock;
    struct timespec used;
    if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &used) != 0) {
        return false;
    }

    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    uint64_t start_us = read_ticks_as_us(text, FIELD_START);
    uint64_t resident = strtoull(pages + strcspn(pages, " "), nullptr, 10);

    usage->uptime_ms = (MAX(to_us(now), start_us) - start_us) / 1000;
    usage->cpu_us = to_us(used) + read_ticks_as_us(text, FIELD_CHILDREN_USER) +
                    read_ticks_as_us(text, FIELD_CHILDREN_SYSTEM);
    usage->memory_bytes = resident * (uint64_t)sysconf(_SC_PAGESIZE);
    return true;
}

static void signal_candidates(const struct pid_set *set, size_t first, pid_t ancestor, int signal)
{
    for (size_t i = first; i < set->count; i++) {
        int pidfd = raft_process_open(set->pids[i]);
        if (pidfd >= 0 && gets_signal(set->pids[i], ancestor, signal)) { /* A pid may be reused. */
            (void)raft_process_signal(pidfd, signal);
        }
        raft_file_close(&pidfd);
    }
}

void raft_process_signal_below(pid_t pid, int signal)
{
    struct pid_set set = {.count = 0};
    size_t signalled = 0;
    size_t known = SIZE_MAX;

    /* A search can miss a process while others start or end, so it is repeated. */
    for (int i = 0; i < SEARCHES_MAX && set.count != known; i++) {
        known = set.count;
        add_candidates(&set, pid);

        /* SIGSTOP and SIGKILL are sent at once. Other signals are sent after the last search, which
         * could otherwise find a process that a signal handler has started. */
        if (signal == SIGSTOP || signal == SIGKILL) {
            signal_candidates(&set, signalled, pid, signal);
            signalled = set.count;
        }
    }

    signal_candidates(&set, signalled, pid, signal);
    free(set.pids);
}

void raft_process_visit_below(pid_t pid, void (*visit)(pid_t descendant, const void *context),
                              const void *context)
{
    struct pid_set set = {.count = 0};
    size_t visited = 0;

    /* A search can miss a process while others start or end, so it is repeated. */
    for (int i = 0; i < SEARCHES_MAX; i++) {
        add_candidates(&set, pid);
        if (set.count == visited) {
            break;
        }

        for (; visited < set.count; visited++) {
            if (find_depth(set.pids[visited], pid) > 0) {
                visit(set.pids[visited], context);
            }
        }
    }

    free(set.pids);
}

static int find_highest_descriptor(void)
{
    int highest = 0;
    DIR *descriptors = opendir("/proc/self/fd");
    if (descriptors == nullptr) {
        return getdtablesize();
    }

    for (const char *name; (name = raft_file_next(&descriptors)) != nullptr;) {
        int fd = (int)strtol(name, nullptr, 10);
        highest = MAX(highest, fd);
    }
    return highest;
}

void raft_process_close(int first, int last)
{
    if (first > last || syscall(CALL_CLOSE_RANGE, first, last, 0) == 0) {
        return;
    }

    int highest = find_highest_descriptor(); /* Linux before 5.9 */
    for (int fd = first; fd <= last && fd <= highest; fd++) {
        (void)close(fd); /* It may not be open. */
    }
}

int raft_process_catch(const int *signals, sigset_t *former)
{
    sigset_t set;
    sigemptyset(&set);
    for (; *signals != 0; signals++) {
        sigaddset(&set, *signals);
    }

    (void)pthread_sigmask(SIG_BLOCK, &set, former); /* It fails for bad arguments only. */
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

bool raft_process_program(char *path, size_t bytes)
{
    ssize_t got = readlink("/proc/self/exe", path, bytes - 1);
    path[got > 0 ? got : 0] = 0;
    return got > 0;
}
