/* SPDX-License-Identifier: MIT */
/* Finds the supervisor and the nodes of a cluster in /proc, and ends them. `words` is a command
 * line from raft_process_words(): strings in a row, then an empty one. As a string it is the
 * program's name. In a list of processes, a supervisor has the id 0. */
#include "spec/processes.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "spec/spec.h"
#include "spec/stored.h"

enum {
    KILLED_MS = 5000,           /* from SIGKILL to the end of a process */
    WORDS_BYTES = 5 * PATH_MAX, /* of a command line: four paths and a few short words */
    LINK_BYTES = PATH_MAX + 32  /* /proc/PID/root and a path */
};

static bool read_cluster_process(const struct raft_paths *paths, const struct stat *data, pid_t pid,
                                 struct raft_cluster_process *process);
static uint32_t end_processes(const struct raft_cluster_process *list, uint32_t count,
                              uint32_t grace_ms);

static int compare_ids(const void *left, const void *right)
{
    raft_id a = ((const struct raft_cluster_process *)left)->id;
    raft_id b = ((const struct raft_cluster_process *)right)->id;
    return (a > b) - (a < b);
}

uint32_t raft_processes_find(const struct raft_paths *paths,
                             struct raft_cluster_process list[RAFT_PROCESSES_MAX])
{
    struct stat data;
    uint32_t count = 0;
    DIR *processes = stat(paths->data, &data) == 0 ? opendir("/proc") : nullptr;
    for (const char *name; (name = raft_file_next(&processes)) != nullptr;) {
        pid_t pid = (pid_t)strtol(name, nullptr, 10);
        if (count < RAFT_PROCESSES_MAX && pid > 0 &&
            read_cluster_process(paths, &data, pid, &list[count])) {
            count++;
        }
    }

    qsort(list, count, sizeof list[0], compare_ids);
    return count;
}

/* Any user can start a process with such a command line. Only those of the data's owner count. */
static bool belongs_to(pid_t pid, uid_t owner)
{
    char path[32];
    struct stat status;
    snprintf(path, sizeof path, "/proc/%d", (int)pid);
    return stat(path, &status) == 0 && status.st_uid == owner;
}

static const char *next_word(const char *word)
{
    return word + strlen(word) + 1;
}

/* The word after an option; nullptr if there is none. */
static const char *find_option(const char *words, const char *option)
{
    for (const char *word = words; *word != 0; word = next_word(word)) {
        if (strcmp(word, option) == 0) {
            return *next_word(word) != 0 ? next_word(word) : nullptr;
        }
    }
    return nullptr;
}

bool raft_processes_option(int64_t pid, const char *option, char *text, size_t bytes)
{
    char words[WORDS_BYTES];
    const char *word =
        raft_process_words(pid, words, sizeof words) ? find_option(words, option) : nullptr;
    snprintf(text, bytes, "%s", word != nullptr ? word : "");
    return word != nullptr;
}

/* Is the folder of this path, as the process sees it, the cluster's data folder? */
static bool is_in_folder(pid_t pid, const char *path, const struct stat *data)
{
    char folder[LINK_BYTES];
    const char *slash = strrchr(path, '/');
    struct stat status;
    if (slash == nullptr || path[0] != '/') {
        return false;
    }

    snprintf(folder, sizeof folder, "/proc/%d/root%.*s", (int)pid, (int)(slash - path + 1), path);
    return stat(folder, &status) == 0 && status.st_dev == data->st_dev &&
           status.st_ino == data->st_ino;
}

/* Reads the path of a process's stderr, which is its log. The kernel gives the present path, also
 * after a parent folder was renamed. */
static void find_log(pid_t pid, char log[PATH_MAX])
{
    char path[32];
    snprintf(path, sizeof path, "/proc/%d/fd/2", (int)pid);
    ssize_t bytes = readlink(path, log, PATH_MAX - 1);
    log[bytes > 0 ? bytes : 0] = 0;
}

/* Does the process write its log into the data folder? */
static bool logs_to_folder(pid_t pid, const struct stat *data)
{
    char log[PATH_MAX];
    find_log(pid, log);
    return is_in_folder(pid, log, data);
}

static bool looks_like_supervisor(const struct raft_paths *paths, const struct stat *data,
                                  pid_t pid, const char *words)
{
    const char *name = find_option(words, "--cluster");
    return strcmp(words, "raftctl") == 0 && strcmp(next_word(words), "supervise") == 0 &&
           name != nullptr && strcmp(name, paths->name) == 0 && logs_to_folder(pid, data);
}

/* A supervisor forks a keeper with the same command line for the helper of a recipe. */
static bool is_supervisor(const struct raft_paths *paths, const struct stat *data, pid_t pid,
                          const char *words)
{
    if (!looks_like_supervisor(paths, data, pid, words)) {
        return false;
    }

    char parent_words[WORDS_BYTES];
    pid_t parent = raft_process_parent(pid);
    return !raft_process_words(parent, parent_words, sizeof parent_words) ||
           !looks_like_supervisor(paths, data, parent, parent_words);
}

/* A node forks a keeper process (process/keeper.h) for each program that it runs. The keeper has
 * the same command line as its parent, but is no node. */
static bool is_forked_by_node(pid_t pid, const char *incarnation)
{
    char text[24];
    return raft_processes_option(raft_process_parent(pid), "--incarnation", text, sizeof text) &&
           strcmp(text, incarnation) == 0;
}

/* Fills *process, if this is a living node or supervisor of the cluster. */
static bool read_cluster_process(const struct raft_paths *paths, const struct stat *data, pid_t pid,
                                 struct raft_cluster_process *process)
{
    char words[WORDS_BYTES];
    if (!belongs_to(pid, data->st_uid) || !raft_process_words(pid, words, WORDS_BYTES)) {
        return false;
    }

    process->pid = (uint32_t)pid;
    process->id = 0;

    /* A node runs as "raftnode --spec DATA/cluster.json --id 2 .. --incarnation HEX ..". After a
     * rename of a parent directory its --spec is out of date, but its log still shows DATA. */
    const char *id = find_option(words, "--id");
    const char *spec = find_option(words, "--spec");
    const char *incarnation = find_option(words, "--incarnation");
    if (strcmp(words, "raftnode") == 0 && id != nullptr && spec != nullptr &&
        incarnation != nullptr && (is_in_folder(pid, spec, data) || logs_to_folder(pid, data)) &&
        !is_forked_by_node(pid, incarnation)) {
        process->id = (raft_id)strtoul(id, nullptr, 10);
    }

    return (process->id != 0 || is_supervisor(paths, data, pid, words)) &&
           raft_process_read_state(pid, &process->state, &process->start_ticks) &&
           process->state != 'Z'; /* zombie */
}

/* Can the process use the same ports? A container with a network of its own cannot. */
static bool shares_network(pid_t pid)
{
    char path[32];
    struct stat ours;
    struct stat theirs;
    snprintf(path, sizeof path, "/proc/%d/ns/net", (int)pid);
    return stat("/proc/self/ns/net", &ours) != 0 || stat(path, &theirs) != 0 ||
           ours.st_ino == theirs.st_ino;
}

/* Is this a node or a supervisor of any cluster of this user? */
static bool is_of_any_cluster(pid_t pid, uid_t owner)
{
    char words[WORDS_BYTES];
    return belongs_to(pid, owner) && raft_process_words(pid, words, sizeof words) &&
           (strcmp(words, "raftnode") == 0 ||
            (strcmp(words, "raftctl") == 0 && strcmp(next_word(words), "supervise") == 0)) &&
           shares_network(pid);
}

bool raft_processes_find_twin(const struct raft_paths *paths, uint64_t cluster,
                              char folder[PATH_MAX])
{
    char last_folder[PATH_MAX] = "";
    struct stat data;
    bool is_found = false;
    DIR *processes = stat(paths->data, &data) == 0 ? opendir("/proc") : nullptr;
    for (const char *name; (name = raft_file_next(&processes)) != nullptr;) {
        char path[LINK_BYTES + 16];
        struct raft_spec spec;
        pid_t pid = (pid_t)strtol(name, nullptr, 10);

        /* A process that logs to our own directory belongs to this cluster, and is no twin. */
        if (is_found || pid <= 0 || !is_of_any_cluster(pid, data.st_uid) ||
            logs_to_folder(pid, &data)) {
            continue;
        }

        find_log(pid, folder);
        char *end = folder[0] == '/' ? strrchr(folder, '/') : folder;
        *end = 0; /* cuts the file name; "" if stderr has no path */
        snprintf(path, sizeof path, "/proc/%d/root%s/cluster.json", (int)pid, folder);
        /* Consecutive processes often belong to one cluster: read its file only once. */
        is_found = strcmp(folder, last_folder) != 0 && raft_stored_peek_file(path, &spec) &&
                   spec.cluster == cluster;
        snprintf(last_folder, sizeof last_folder, "%s", folder);
    }

    if (!is_found) {
        folder[0] = 0;
    }
    return is_found;
}

uint32_t raft_processes_end(const struct raft_paths *paths, uint32_t grace_ms)
{
    struct raft_cluster_process list[RAFT_PROCESSES_MAX];
    uint32_t count = raft_processes_find(paths, list);

    uint32_t supervisors = 0;
    while (supervisors < count && list[supervisors].id == 0) {
        supervisors++;
    }

    /* The supervisor waits for its nodes, so it gets more time than they do. */
    uint32_t left = end_processes(list, supervisors, grace_ms + KILLED_MS);
    return left + end_processes(list + supervisors, count - supervisors, grace_ms);
}

/* Waits until all processes have ended or the time is over. Returns how many are still alive. */
static uint32_t await_ends(const int *pidfds, uint32_t count, uint32_t timeout_ms)
{
    uint64_t deadline = raft_clock_ms() + timeout_ms;
    uint32_t left = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct pollfd end = {.fd = pidfds[i], .events = POLLIN};
        if (poll(&end, 1, raft_clock_left_ms(deadline)) <= 0) {
            left++;
        }
    }
    return left;
}

/* Ends processes; returns how many are still alive. */
static uint32_t end_processes(const struct raft_cluster_process *list, uint32_t count,
                              uint32_t grace_ms)
{
    int pidfds[RAFT_PROCESSES_MAX] = {0};
    uint32_t opened = 0;

    for (uint32_t i = 0; i < count; i++) {
        int fd = raft_process_find((pid_t)list[i].pid, list[i].start_ticks);
        if (fd >= 0) {
            pidfds[opened++] = fd;
            raft_process_signal(fd, SIGCONT); /* a stopped process does not react to SIGTERM */
            raft_process_signal(fd, SIGTERM);
        }
    }

    (void)await_ends(pidfds, opened, grace_ms);
    for (uint32_t i = 0; i < opened; i++) {
        raft_process_signal(pidfds[i], SIGKILL); /* It does nothing to one that has ended. */
    }
    uint32_t left = await_ends(pidfds, opened, KILLED_MS);

    for (uint32_t i = 0; i < opened; i++) {
        close(pidfds[i]);
    }
    return left;
}
