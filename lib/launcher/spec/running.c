/* SPDX-License-Identifier: MIT */
/* Finds the status table and the sockets of a running cluster (running.h). It first reads the file
 * data/running, the "record"; if that fails, it searches /proc. Locks also show processes in other
 * containers: the supervisor holds data/lock, and each node holds owner.lock in its folder. */
#include "spec/running.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "base/text.h"
#include "shm/shm.h"
#include "spec/data_copy.h"
#include "spec/lock.h"
#include "spec/processes.h"
#include "spec/spec.h"
#include "spec/stored.h"

enum {
    AWAIT_MS = 10000, /* for a supervisor that starts or ends */
    END_MS = 2000,    /* for the end of a killed node */
    POLL_MS = 100 /* between two tries of a lock, which may be released after its inotify event */
};

static bool read_record(const struct raft_paths *paths, struct raft_running *running);
static bool find_recorded_table(const struct raft_paths *paths, struct raft_running *running);
static bool find_by_processes(const struct raft_paths *paths, struct raft_running *running);
static bool find_table_descriptor(pid_t pid, char *path, size_t bytes);

void raft_running_find(const struct raft_paths *paths, struct raft_running *running)
{
    if (paths->running != nullptr) { /* The caller knows the record already. */
        *running = *paths->running;
        (void)find_recorded_table(paths, running); /* This process has the table open. */
        return;
    }

    if (read_record(paths, running) &&
        (find_recorded_table(paths, running) || find_by_processes(paths, running))) {
        return;
    }

    memset(running, 0, sizeof *running);
    snprintf(running->run, sizeof running->run, "%s", paths->run);
    if (!find_by_processes(paths, running)) {
        /* A path that never exists. A copied data folder may have the sockets of its original. */
        snprintf(running->sockets, sizeof running->sockets, "%.*s/stopped", PATH_MAX - 16,
                 paths->data);
    }
}

void raft_paths_table(const struct raft_paths *paths, char *path, size_t bytes)
{
    struct raft_running running;
    raft_running_find(paths, &running);
    if (running.table[0] != 0) {
        snprintf(path, bytes, "%s", running.table);
    } else {
        snprintf(path, bytes, "%s/table", paths->data); /* a path that never exists */
    }
}

void raft_paths_control(const struct raft_paths *paths, char *path, size_t bytes)
{
    struct raft_running running;
    raft_running_find(paths, &running);
    snprintf(path, bytes, "%s/ctl", running.sockets);
}

void raft_paths_node_socket(const struct raft_paths *paths, raft_id id, char *path, size_t bytes)
{
    struct raft_running running;
    raft_running_find(paths, &running);
    snprintf(path, bytes, "%s/n%u.sock", running.sockets, id);
}

enum raft_error raft_running_write(const struct raft_paths *paths,
                                   const struct raft_running *running, char *message,
                                   size_t message_bytes)
{
    char path[PATH_MAX];
    char text[3 * PATH_MAX];
    struct stat data;
    snprintf(path, sizeof path, "%.*s/running", PATH_MAX - 16, paths->data);
    if (stat(paths->data, &data) == 0) {
        snprintf(text, sizeof text,
                 "data %" PRIu64 " %" PRIu64 "\nsupervisor %" PRIu32 " %" PRIu64 "\n"
                 "table %" PRIu64 " %" PRIu64 "\nrun %s\nsockets %s\n",
                 (uint64_t)data.st_dev, (uint64_t)data.st_ino, running->pid, running->start_ticks,
                 running->device, running->inode, running->run, running->sockets);

        /* The file need not be durable: after a reboot no process of it runs. */
        if (raft_file_replace(path, (struct raft_span){text, strlen(text)}, 0)) {
            return RAFT_OK;
        }
    }

    return raft_paths_fail("write", path, message, message_bytes);
}

void raft_running_forget(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.*s/running", PATH_MAX - 16, paths->data);
    (void)unlink(path); /* a stale file does no harm: its contents are checked */
}

/* Does a process hold this lock? */
static bool is_locked(const char *path, int mode)
{
    int fd = open(path, mode | O_CLOEXEC);
    bool is_taken = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    raft_file_close(&fd);
    return is_taken;
}

/* `cp -al` gives a copy the same lock files, which the original's processes hold. */
static bool is_shared_with_original(const struct raft_paths *paths, const char *path)
{
    char original[PATH_MAX];
    struct stat status;
    return stat(path, &status) == 0 && status.st_nlink > 1 && raft_data_is_copy(paths, original);
}

static void discard_events(int inotify)
{
    char events[1024];
    while (read(inotify, events, sizeof events) > 0) {
    }
}

/* Does a process still hold this lock after END_MS? A killed one needs time to end. */
static bool is_locked_after_wait(const char *path)
{
    struct pollfd watched = {.fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK), .events = POLLIN};
    uint64_t deadline = raft_clock_ms() + END_MS;
    (void)inotify_add_watch(watched.fd, path, IN_CLOSE_WRITE); /* Without it the loop polls. */
    bool is_taken = is_locked(path, O_RDONLY);

    while (is_taken && raft_clock_ms() < deadline) {
        (void)poll(&watched, 1, POLL_MS);
        discard_events(watched.fd);
        is_taken = is_locked(path, O_RDONLY);
    }

    raft_file_close(&watched.fd);
    return is_taken;
}

/* A process that is ending loses its command line before its locks, but keeps its pid. */
static bool is_supervisor_visible(const struct raft_paths *paths)
{
    struct raft_running running;
    char state;
    uint64_t start_ticks;
    return read_record(paths, &running) &&
           raft_process_read_state(running.pid, &state, &start_ticks) &&
           start_ticks == running.start_ticks;
}

/* True if a supervisor holds the lock, but /proc shows no process: it is in another container. */
bool raft_running_is_hidden(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    struct raft_cluster_process list[RAFT_PROCESSES_MAX];
    raft_paths_lock(paths, path, sizeof path);

    /* Opened for writing, so that closing it wakes await_unlock(). */
    if (!is_locked(path, O_RDWR) || raft_processes_find(paths, list) != 0) {
        return false;
    }

    /* A command that deletes or restores the data holds the lock too, but only a supervisor has a
     * record. That is read after the lock, because the supervisor may just have ended. */
    char record[PATH_MAX];
    snprintf(record, sizeof record, "%.*s/running", PATH_MAX - 16, paths->data);
    if (access(record, F_OK) != 0 || is_shared_with_original(paths, path)) {
        return false;
    }

    /* A killed supervisor leaves its record, and a child that it has just forked has the lock. */
    return !is_supervisor_visible(paths) && is_locked_after_wait(path);
}

/* Does /proc show a node? Supervisors have the id 0 and come first in the list. */
static bool has_visible_node(const struct raft_paths *paths)
{
    struct raft_cluster_process list[RAFT_PROCESSES_MAX];
    uint32_t count = raft_processes_find(paths, list);
    return count > 0 && list[count - 1].id != 0;
}

enum raft_error raft_running_check_stores(const struct raft_paths *paths, char *message,
                                          size_t message_bytes)
{
    /* A node that /proc shows holds such a lock too. Then a lock does not prove a hidden node. */
    DIR *files = has_visible_node(paths) ? nullptr : opendir(paths->data);
    enum raft_error error = RAFT_OK;

    for (const char *name; (name = raft_file_next(&files)) != nullptr;) {
        char path[PATH_MAX + NAME_MAX + sizeof "//owner.lock"];
        snprintf(path, sizeof path, "%s/%s/owner.lock", paths->data, name);
        if (error == RAFT_OK && name[0] == 'n' && !is_shared_with_original(paths, path) &&
            is_locked_after_wait(path)) {
            snprintf(message, message_bytes, "%.16s is running, possibly in another container",
                     name);
            error = RAFT_BUSY;
        }
    }
    return error;
}

/* Processes may remain without data/lock: a supervisor that is ending, or the keeper of a killed
 * node (process/keeper.h). Waits for them. */
static enum raft_error await_processes(const struct raft_paths *paths, bool awaits_supervisor,
                                       char *message, size_t message_bytes)
{
    struct raft_cluster_process list[RAFT_PROCESSES_MAX];
    uint64_t deadline = raft_clock_ms() + END_MS;
    for (uint32_t left = raft_processes_find(paths, list); left > 0; left--) {
        const struct raft_cluster_process *process = &list[left - 1];
        if (process->id == 0 && !awaits_supervisor) {
            continue;
        }

        int pidfd = raft_process_find((pid_t)process->pid, process->start_ticks);
        struct pollfd ending = {.fd = pidfd, .events = POLLIN};
        (void)poll(&ending, 1, pidfd >= 0 ? raft_clock_left_ms(deadline) : 0);
        raft_file_close(&pidfd);
    }

    uint32_t count = raft_processes_find(paths, list);
    for (uint32_t i = 0; i < count; i++) {
        if (list[i].id != 0 || awaits_supervisor) {
            return raft_text_fail(message, message_bytes, RAFT_BUSY,
                                  "its process %u is still running", list[i].pid);
        }
    }
    return raft_running_check_stores(paths, message, message_bytes);
}

enum raft_error raft_running_exclude(const struct raft_paths *paths, int *lock, char *message,
                                     size_t message_bytes)
{
    char path[PATH_MAX];
    raft_paths_lock(paths, path, sizeof path);
    if (is_shared_with_original(paths, path)) {
        (void)unlink(path); /* removes only this folder's hard link */
    }

    enum raft_error error = raft_running_lock(paths, lock, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    error = await_processes(paths, true, message, message_bytes);
    if (error != RAFT_OK) {
        raft_file_close(lock);
    }
    return error;
}

enum raft_error raft_running_exclude_nodes(const struct raft_paths *paths, int *lock, char *message,
                                           size_t message_bytes)
{
    struct raft_cluster_process list[RAFT_PROCESSES_MAX];
    bool is_supervised = raft_processes_find(paths, list) > 0 && list[0].id == 0;
    if (!is_supervised) {
        return raft_running_exclude(paths, lock, message, message_bytes);
    }

    *lock = -1;
    return await_processes(paths, false, message, message_bytes);
}

/* Does data/running name a living supervisor? The supervisor writes it when it is ready. */
static bool has_ready_supervisor(const struct raft_paths *paths)
{
    struct raft_running running;
    return read_record(paths, &running) &&
           raft_process_state(running.pid, running.start_ticks) != 0;
}

bool raft_running_await_supervisor(const struct raft_paths *paths)
{
    /* The lock cannot tell, because a new supervisor may not have taken it yet. */
    struct raft_cluster_process list[RAFT_PROCESSES_MAX];
    if (raft_processes_find(paths, list) == 0 || list[0].id != 0) {
        return false;
    }

    int pidfd = raft_process_find((pid_t)list[0].pid, list[0].start_ticks);
    struct pollfd ending = {.fd = pidfd, .events = POLLIN};
    uint64_t deadline = raft_clock_ms() + AWAIT_MS;
    bool has_ended = pidfd < 0;
    while (!has_ended && !has_ready_supervisor(paths) && raft_clock_ms() < deadline) {
        has_ended = poll(&ending, 1, POLL_MS) > 0;
    }

    raft_file_close(&pidfd);
    return true;
}

/* Waits for the holder of the lock at this path. True: the lock is free. False: the holder is a
 * supervisor that is ready, or the wait failed or timed out. */
static bool await_unlock(const struct raft_paths *paths, const char *path)
{
    struct pollfd watched = {.fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK), .events = POLLIN};
    /* Opened for reading: closing it causes no IN_CLOSE_WRITE event. */
    int lock = open(path, O_RDONLY | O_CLOEXEC);
    bool is_watched = inotify_add_watch(watched.fd, paths->data, IN_CLOSE_WRITE | IN_MOVED_TO) >= 0;
    bool is_free = false;
    bool is_over = lock < 0 || !is_watched;
    uint64_t deadline = raft_clock_ms() + AWAIT_MS;

    while (!is_over) {
        is_free = flock(lock, LOCK_EX | LOCK_NB) == 0;
        is_over = is_free || has_ready_supervisor(paths) || raft_clock_ms() >= deadline;
        if (!is_over && poll(&watched, 1, POLL_MS) > 0) {
            discard_events(watched.fd);
        }
    }

    raft_file_close(&lock);
    raft_file_close(&watched.fd);
    return is_free;
}

enum raft_error raft_running_lock(const struct raft_paths *paths, int *lock, char *message,
                                  size_t message_bytes)
{
    char path[PATH_MAX];
    enum raft_error error;

    raft_paths_lock(paths, path, sizeof path);
    do {
        error = raft_lock_take(path, lock, message, message_bytes);
    } while (error == RAFT_BUSY && await_unlock(paths, path));
    return error;
}

/* Reads a line "KEY FIRST SECOND". Returns false if the line has another key. */
static bool read_numbers(const char *line, const char *key, uint64_t *first, uint64_t *second)
{
    size_t bytes = strlen(key);
    char *end = nullptr;
    if (strncmp(line, key, bytes) != 0) {
        return false;
    }

    *first = strtoull(line + bytes, &end, 10);
    *second = strtoull(end, nullptr, 10);
    return true;
}

static void read_path(const char *line, const char *key, char *path)
{
    size_t bytes = strlen(key);
    if (strncmp(line, key, bytes) == 0) {
        snprintf(path, PATH_MAX, "%.*s", PATH_MAX - 1, line + bytes);
    }
}

/* The recorded path of the sockets is wrong if a parent of the data folder was renamed. */
static void fix_moved_sockets(const struct raft_paths *paths, struct raft_running *running)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.*s/ctl", PATH_MAX - 8, running->sockets);
    if (access(path, F_OK) == 0) {
        return;
    }

    snprintf(path, sizeof path, "%.*s/ctl", PATH_MAX - 8, paths->data);
    if (access(path, F_OK) == 0) {
        snprintf(running->sockets, sizeof running->sockets, "%s", paths->data);
    }
}

/* False: there is no record, or it was written for another data folder. */
static bool read_record(const struct raft_paths *paths, struct raft_running *running)
{
    char path[PATH_MAX];
    char line[PATH_MAX + 16];
    struct stat data;
    uint64_t pid = 0;
    uint64_t device = 0;
    uint64_t inode = 0;
    memset(running, 0, sizeof *running);

    snprintf(path, sizeof path, "%.*s/running", PATH_MAX - 16, paths->data);
    FILE *file = stat(paths->data, &data) == 0 ? fopen(path, "re") : nullptr;
    if (file == nullptr) {
        return false;
    }

    /* The lines are "data DEVICE INODE", "supervisor PID TICKS", "table DEVICE INODE", "run PATH"
     * and "sockets PATH". */
    while (fgets(line, sizeof line, file) != nullptr) {
        line[strcspn(line, "\n")] = 0;
        (void)(read_numbers(line, "data ", &device, &inode) || /* Unknown lines are ignored. */
               read_numbers(line, "supervisor ", &pid, &running->start_ticks) ||
               read_numbers(line, "table ", &running->device, &running->inode));
        read_path(line, "run ", running->run);
        read_path(line, "sockets ", running->sockets);
    }
    fclose(file);

    running->pid = (uint32_t)pid;
    fix_moved_sockets(paths, running);

    /* A copy of the folder has this file too, but another device or inode. */
    return device == (uint64_t)data.st_dev && inode == (uint64_t)data.st_ino &&
           running->run[0] == '/' && running->sockets[0] == '/';
}

/* Finds the recorded table at its path, or else among the supervisor's descriptors. */
static bool find_recorded_table(const struct raft_paths *paths, struct raft_running *running)
{
    struct stat data;
    struct stat table;
    snprintf(running->table, sizeof running->table, "%.*s/table", PATH_MAX - 8, running->run);

    /* Another file may have taken the path. So device and inode must be the recorded ones, and the
     * owner must be that of the data. */
    if (stat(running->table, &table) == 0 && stat(paths->data, &data) == 0 &&
        table.st_uid == data.st_uid && (uint64_t)table.st_dev == running->device &&
        (uint64_t)table.st_ino == running->inode) {
        return true;
    }

    running->table[0] = 0;
    return raft_process_state(running->pid, running->start_ticks) != 0 &&
           find_table_descriptor((pid_t)running->pid, running->table, sizeof running->table);
}

/* Sets running->table to the --table path on the command line of a process. If that file is gone or
 * was replaced, uses the process's descriptor. A process that is starting has none yet. */
static bool find_table_of_process(struct raft_running *running, uint32_t pid)
{
    char option_path[PATH_MAX];
    char *path = running->table;
    bool has_descriptor =
        find_table_descriptor((pid_t)pid, path, sizeof running->table) && access(path, F_OK) == 0;

    /* A path in /proc is a descriptor of another process, and does not name the run folder. */
    bool option_exists = raft_processes_option(pid, "--table", option_path, sizeof option_path) &&
                         strncmp(option_path, "/proc/", strlen("/proc/")) != 0 &&
                         access(option_path, F_OK) == 0;

    if (option_exists && (!has_descriptor || raft_file_is_same(option_path, path))) {
        snprintf(path, sizeof running->table, "%s", option_path);
        snprintf(running->run, sizeof running->run, "%.*s", (int)(strrchr(path, '/') - path), path);
        return true;
    }

    if (!has_descriptor) {
        path[0] = '\0';
    }
    return has_descriptor;
}

/* Uses the table in running->run if it belongs to this supervisor. A table of another version is
 * accepted too: the caller gets the version error when it opens the table. */
static bool find_default_table(struct raft_running *running, uint32_t pid)
{
    char message[256];
    struct raft_shm *shm = nullptr;
    struct raft_shm_cluster cluster;
    char *path = running->table;
    snprintf(path, sizeof running->table, "%.*s/table", PATH_MAX - 8, running->run);
    enum raft_error error = raft_shm_open(path, false, &shm, message, sizeof message);
    bool is_of_supervisor =
        error == RAFT_VERSION ||
        (error == RAFT_OK && raft_shm_cluster_read(shm, &cluster) && cluster.supervisor_pid == pid);

    raft_shm_close(&shm);
    if (!is_of_supervisor) {
        path[0] = '\0';
    }
    return is_of_supervisor;
}

/* Finds the table through a process of the cluster. Without a record, also sets the sockets. */
static bool find_by_processes(const struct raft_paths *paths, struct raft_running *running)
{
    struct raft_cluster_process list[RAFT_PROCESSES_MAX];
    uint32_t count = raft_processes_find(paths, list);
    bool is_found = false;
    for (uint32_t i = 0; i < count && !is_found; i++) {
        is_found = find_table_of_process(running, list[i].pid);
    }

    /* The nodes may all be down. */
    if (!is_found && count > 0 && list[0].pid != (uint32_t)getpid()) {
        is_found = find_default_table(running, list[0].pid);
    }

    if (is_found && running->pid == 0) {
        snprintf(running->sockets, sizeof running->sockets, "%s", paths->data);
    }
    return is_found;
}

/* Is the file at this path the status table of this process? */
static bool uses_table(uint32_t pid, const char *table)
{
    struct raft_running used = {.pid = 0};
    return find_table_of_process(&used, pid) && raft_file_is_same(table, used.table);
}

bool raft_running_has_nodes(const struct raft_shm *shm, const char *table)
{
    struct raft_shm_service record;
    bool is_found = false;
    for (uint32_t slot = 0; !is_found && slot < RAFT_NODES_MAX; slot++) {
        is_found = raft_shm_service_read(shm, slot, &record) &&
                   raft_process_state(record.pid, record.start_ticks) != 0 &&
                   (table == nullptr || uses_table(record.pid, table));
    }
    return is_found;
}

/* Does a process that the table lists use this file? A copied table lists living processes too. */
static bool is_in_use(const struct raft_shm *shm, const char *table,
                      const struct raft_shm_cluster *cluster)
{
    return (raft_process_state(cluster->supervisor_pid, cluster->supervisor_start_ticks) &&
            uses_table(cluster->supervisor_pid, table)) ||
           raft_running_has_nodes(shm, table);
}

bool raft_running_is_left(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    char message[256];
    struct raft_spec spec;
    struct raft_shm *shm = nullptr;
    struct raft_shm_cluster cluster;
    if (!raft_stored_peek(paths, &spec)) {
        return false;
    }

    snprintf(path, sizeof path, "%.*s/table", PATH_MAX - 8, paths->run);
    bool is_left = raft_shm_open(path, false, &shm, message, sizeof message) == RAFT_OK &&
                   raft_shm_cluster_read(shm, &cluster) && cluster.cluster == spec.cluster &&
                   !is_in_use(shm, path, &cluster);

    raft_shm_close(&shm);
    return is_left;
}

/* The link of a descriptor ends in " (deleted)" if the file was removed. */
static bool is_table_name(const char *name)
{
    const char *slash = strrchr(name, '/');
    return slash != nullptr &&
           (strcmp(slash, "/table") == 0 || strcmp(slash, "/table (deleted)") == 0);
}

/* Finds the status table that a process has open, as /proc/PID/fd/N. */
static bool find_table_descriptor(pid_t pid, char *path, size_t bytes)
{
    char folder[32];
    char target[PATH_MAX + 16];
    snprintf(folder, sizeof folder, "/proc/%d/fd", (int)pid);
    DIR *descriptors = opendir(folder);
    bool is_found = false;

    /* The loop always runs to the end, where raft_file_next() closes the folder. */
    for (const char *name; (name = raft_file_next(&descriptors)) != nullptr;) {
        ssize_t got =
            is_found ? 0 : readlinkat(dirfd(descriptors), name, target, sizeof target - 1);
        target[got > 0 ? got : 0] = 0;
        if (is_table_name(target)) {
            snprintf(path, bytes, "%s/%.16s", folder, name);
            is_found = true;
        }
    }
    return is_found;
}

bool raft_running_is_connected(const struct raft_paths *paths)
{
    struct raft_spec *spec = raft_malloc(sizeof *spec);
    bool is_connected = raft_stored_peek(paths, spec) && raft_spec_is_connected(spec);
    free(spec);
    return is_connected;
}
