/* SPDX-License-Identifier: MIT */
/* Replaces the nodes' directories with a recovered log, in steps that survive a crash (backup.h).
 *
 * The staging directory contains that log, under the name of its node, and the file `kept` with the
 * number of the directory for the previous data. For servers, it contains every node's directory.
 * `kept` is deleted after the previous directories have left, and before the staged ones follow. So
 * as long as it is there, every node directory of the cluster is a previous one. */
#include "cluster/swap.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/file.h"
#include "base/quote.h"
#include "cluster/lock.h"
#include "cluster/remove.h"
#include "disk/full.h"
#include "spec/recipe.h"
#include "spec/running.h"
#include "spec/stored.h"
#include "supervisor/supervisor.h"

/* While this file exists, the messages of etcd are not checked. It describes the present data. */
#define UNCHECKED "unchecked"

struct backup_path backup_join(const char *directory, const char *name)
{
    struct backup_path path;
    raft_text_format(path.text, sizeof path.text, "%s/%s", directory, name);
    return path;
}

raft_id backup_parse_node_name(const char *name)
{
    uint64_t id = 0;
    bool is_node = name[0] == 'n' && name[1] != '0' && raft_text_number(name + 1, &id);
    return is_node && id <= UINT32_MAX ? (raft_id)id : 0;
}

static void format_kept(const struct call *call, uint64_t number, char path[PATH_MAX])
{
    raft_text_format(path, PATH_MAX, "%s/" RESTORE_KEPT "%llu", call->paths.data,
                     (unsigned long long)number);
}

static bool sync_directory(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_synced = fd >= 0 && fsync(fd) == 0;
    raft_file_close(&fd);
    return is_synced;
}

/* Lists the directories of nodes, also of those that were removed from the cluster. */
static const char *next_node_directory(DIR **directory)
{
    const char *name = raft_file_next(directory);
    while (name != nullptr && backup_parse_node_name(name) == 0) {
        name = raft_file_next(directory);
    }
    return name;
}

/* Refuses a directory that cannot be renamed, while the cluster is still untouched. */
static void refuse_mount_points(const struct call *call)
{
    struct stat parent;
    struct stat node;
    DIR *directory = opendir(call->paths.data);
    for (const char *name; (name = next_node_directory(&directory)) != nullptr;) {
        if (fstat(dirfd(directory), &parent) == 0 &&
            fstatat(dirfd(directory), name, &node, AT_SYMLINK_NOFOLLOW) == 0 &&
            node.st_dev != parent.st_dev) {
            fatal(call, EXIT_REFUSED,
                  "%s/%s is a mount point, so it cannot be moved aside; unmount it first",
                  call->paths.data, name);
        }
    }
}

/* Returns the number in a name such as "before-restore.2", or 0 for any other name. */
static uint32_t parse_kept_name(const char *name)
{
    uint64_t number = 0;
    bool is_kept = raft_text_starts_with(name, RESTORE_KEPT) &&
                   raft_text_number(name + strlen(RESTORE_KEPT), &number);
    return is_kept && number < UINT32_MAX ? (uint32_t)number : 0;
}

/* Returns a number above all that are in use, so that the numbers show the order of the restores.
 */
static uint32_t find_next_number(const struct call *call)
{
    uint32_t last = 0;
    DIR *directory = opendir(call->paths.data);
    for (const char *name; (name = raft_file_next(&directory)) != nullptr;) {
        last = MAX(last, parse_kept_name(name));
    }
    return last + 1;
}

struct kept_copies swap_measure_kept(const struct call *call)
{
    struct kept_copies kept = {};
    DIR *directory = opendir(call->paths.data);
    for (const char *name; (name = raft_file_next(&directory)) != nullptr;) {
        if (parse_kept_name(name) != 0) {
            kept.count++;
            kept.bytes += raft_full_disk_measure(backup_join(call->paths.data, name).text);
        }
    }
    return kept;
}

void swap_prepare(const struct call *call, raft_id node, struct swap *swap)
{
    const struct backup_path staged = backup_join(call->paths.data, RAFT_RESTORE_STAGED);
    refuse_mount_points(call);
    swap_abandon(call);

    swap->node = node;
    swap->lock = -1;
    swap->kept_number = find_next_number(call);
    format_kept(call, swap->kept_number, swap->kept);
    raft_text_format(swap->log, sizeof swap->log, "%s/n%u", staged.text, node);

    char number[16];
    snprintf(number, sizeof number, "%u", swap->kept_number);
    const struct raft_span content = {number, strlen(number)};
    if (mkdir(staged.text, 0700) != 0 ||
        !raft_file_replace(backup_join(staged.text, "kept").text, content, RAFT_FILE_DURABLE)) {
        fatal(call, exit_of_errno(errno), "cannot write in %s: %s", staged.text, strerror(errno));
    }
}

/* Besides its log, a node needs a journal and room for the writes under way, 16 MiB each unless the
 * log is smaller. A built-in node also refuses writes until it has room for a snapshot. */
static uint64_t estimate_node_bytes(uint64_t log_bytes, const struct raft_spec *spec)
{
    const uint64_t journal_bytes = MIN(log_bytes, UINT64_C(16) * 1024 * 1024);
    const uint64_t snapshot_bytes = spec->is_embedded ? 0 : log_bytes;
    return log_bytes + snapshot_bytes + 2 * journal_bytes;
}

void swap_check_space(const struct call *call, const struct swap *swap,
                      const struct raft_spec *spec)
{
    enum { MB = 1000 * 1000 };
    struct stat log;
    struct statvfs disk;

    /* Some file systems report no size at all. */
    if (stat(backup_join(swap->log, "data.mdb").text, &log) != 0 ||
        statvfs(swap->log, &disk) != 0 || disk.f_blocks == 0) {
        return;
    }

    uint32_t nodes = 0;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].member != RAFT_SPEC_GONE) {
            nodes++;
        }
    }

    /* The staged log has its space already. Root may also use the blocks that are reserved. */
    uint64_t blocks = geteuid() == 0 ? disk.f_bfree : disk.f_bavail;
    uint64_t free_bytes = blocks * disk.f_frsize + (uint64_t)log.st_size;
    uint64_t needed_bytes = nodes * estimate_node_bytes((uint64_t)log.st_size, spec);
    if (free_bytes >= needed_bytes) {
        return;
    }

    swap_abandon(call);
    fatal(call, EXIT_REFUSED,
          "the restored data needs about %llu MB for %u node%s, but only %llu MB are free in %s, "
          "which also keeps the previous data; free some space, and try again. Cluster %s is "
          "unchanged",
          (unsigned long long)howmany(needed_bytes, MB), nodes, raft_plural(nodes),
          (unsigned long long)(free_bytes / MB), call->paths.data, call->paths.name);
}

void swap_abandon(const struct call *call)
{
    must(remove_directory(call, backup_join(call->paths.data, RAFT_RESTORE_STAGED).text));
}

[[noreturn]] static void fail_to_move(const struct call *call, const char *verb, const char *path)
{
    fatal(call, exit_of_errno(errno),
          "cannot %s %s: %s; no data is lost, so fix the cause and complete the restore with: "
          "raftctl -c %s up",
          verb, path, strerror(errno), call->paths.name);
}

/* Tells the supervisor that the other nodes are empty on purpose. A node that has never run would
 * get its start state, although it must start empty too. */
static void mark_empty_nodes(const struct call *call, const char *recovered)
{
    static struct raft_spec spec; /* large */
    must(call_spec(call, &spec));

    /* This file only improves a message and shortens the start, so an error does not matter. */
    if (spec.nodes_count > 1) {
        (void)raft_file_replace(backup_join(call->paths.data, RAFT_SUPERVISOR_RECOVERED).text,
                                (struct raft_span){recovered, strlen(recovered)}, 0);
    }

    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        char marker[PATH_MAX];
        raft_paths_node_new(&call->paths, spec.nodes[i].id, marker, sizeof marker);
        if (unlink(marker) != 0 && errno != ENOENT) {
            fail_to_move(call, "delete", marker);
        }
    }
}

void swap_write_spec(const struct call *call, const struct raft_spec *spec)
{
    char message[PATH_MAX + 256];
    must_succeed(call, raft_stored_save(&call->paths, spec, message, sizeof message), message);
}

/* For servers: keeps the description of the previous data, and takes what describes the restored
 * data from the staged one. The settings stay, because `up` may have changed them since. */
static void renew_spec(const struct call *call, const char *kept, const char *staged)
{
    static struct raft_spec spec; /* large */
    static struct raft_spec restored;
    char message[PATH_MAX + 256];
    must(call_spec(call, &spec));
    must_succeed(call, raft_spec_read(staged, &restored, message, sizeof message), message);

    const struct backup_path previous = backup_join(kept, RESTORE_SPEC);
    if (access(previous.text, F_OK) != 0) {
        must_succeed(call, raft_spec_write(previous.text, &spec, message, sizeof message), message);
    }

    spec.edited = restored.edited;
    spec.members_index = 0;
    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        const struct raft_spec_node *node = raft_spec_find(&restored, spec.nodes[i].id);
        spec.nodes[i].member = node != nullptr ? node->member : RAFT_SPEC_GONE;
    }
    swap_write_spec(call, &spec);
}

/* Moves the directories of the nodes, and the file that belongs to them. */
static void move_data(const struct call *call, const char *from, const char *to)
{
    const struct backup_path unchecked = backup_join(from, UNCHECKED);
    if (rename(unchecked.text, backup_join(to, UNCHECKED).text) != 0 && errno != ENOENT) {
        fail_to_move(call, "move", unchecked.text);
    }

    DIR *directory = opendir(from);
    if (directory == nullptr) {
        fail_to_move(call, "read", from);
    }

    for (const char *name; (name = next_node_directory(&directory)) != nullptr;) {
        if (rename(backup_join(from, name).text, backup_join(to, name).text) != 0) {
            fail_to_move(call, "move", backup_join(from, name).text);
        }
    }

    if (!sync_directory(to) || !sync_directory(from)) {
        fail_to_move(call, "sync", to);
    }
}

/* Moves the files of one directory into another. `names` lists them, and may be missing. */
static void move_values(const struct call *call, const char *names, const char *from,
                        const char *to)
{
    DIR *directory = opendir(names);
    if (directory == nullptr && errno == ENOENT) {
        return;
    }
    if (directory == nullptr || (mkdir(to, 0700) != 0 && errno != EEXIST)) {
        fail_to_move(call, "move the files of", from);
    }

    for (const char *name; (name = raft_file_next(&directory)) != nullptr;) {
        const struct backup_path path = backup_join(from, name);
        if (name[0] != '.' && rename(path.text, backup_join(to, name).text) != 0 &&
            errno != ENOENT) {
            fail_to_move(call, "move", path.text);
        }
    }

    if (!sync_directory(to)) {
        fail_to_move(call, "sync", to);
    }
}

/* `recovered` names one of the staged directories. */
static void move_previous_data(const struct call *call, const char *committed, const char *kept,
                               const char *recovered)
{
    const char *data = call->paths.data;
    if ((mkdir(kept, 0700) != 0 && errno != EEXIST) || !sync_directory(data)) {
        fail_to_move(call, "create", kept);
    }

    const struct backup_path staged = backup_join(committed, RESTORE_SPEC);
    if (access(staged.text, F_OK) == 0) {
        renew_spec(call, kept, staged.text);
    } else {
        mark_empty_nodes(call, recovered);
    }
    move_values(call, backup_join(committed, RESTORE_VALUES).text,
                backup_join(data, RAFT_RECIPE_SHARED_FOLDER).text,
                backup_join(kept, RESTORE_VALUES).text);
    move_data(call, data, kept);
}

/* Returns false if the staged directories have already moved out. */
static bool find_recovered_log(const char *committed, char name[NAME_MAX + 1])
{
    DIR *directory = opendir(committed);
    name[0] = 0;
    for (const char *found; (found = next_node_directory(&directory)) != nullptr;) {
        snprintf(name, NAME_MAX + 1, "%s", found);
    }
    return name[0] != 0;
}

/* Moves the previous data aside, unless that is done, and writes where it is. */
static void clear_place(const struct call *call, const char *committed, const char *recovered,
                        char kept[PATH_MAX])
{
    const struct backup_path record = backup_join(committed, "kept");
    if (access(record.text, F_OK) != 0 && errno == ENOENT) {
        format_kept(call, find_next_number(call) - 1, kept);
        return;
    }

    char text[16];
    uint64_t number = 0;
    if (raft_file_read(record.text, text, sizeof text) == 0 || !raft_text_number(text, &number)) {
        fail_to_move(call, "read", record.text);
    }

    format_kept(call, number, kept);
    move_previous_data(call, committed, kept, recovered);
    if (unlink(record.text) != 0 || !sync_directory(committed)) {
        fail_to_move(call, "delete", record.text);
    }
}

/* Performs what is left of a committed restore. `kept` gets the directory of the previous data, or
 * "" if nothing was left to move. */
static void complete(const struct call *call, char kept[PATH_MAX])
{
    const struct backup_path committed = backup_join(call->paths.data, RAFT_RESTORE_COMMITTED);
    char name[NAME_MAX + 1];
    kept[0] = 0;

    if (find_recovered_log(committed.text, name)) {
        clear_place(call, committed.text, name, kept);
        move_data(call, committed.text, call->paths.data);
    }

    const struct backup_path values = backup_join(committed.text, RESTORE_VALUES);
    move_values(call, values.text, values.text,
                backup_join(call->paths.data, RAFT_RECIPE_SHARED_FOLDER).text);

    /* The supervisor uses rmdir(), which fails if anything stays, such as an overlooked log. */
    (void)unlink(backup_join(committed.text, "kept").text);
    (void)unlink(backup_join(committed.text, RESTORE_SPEC).text);
    (void)rmdir(values.text);
    if (rename(committed.text, backup_join(call->paths.data, RAFT_RESTORE_DONE).text) != 0 &&
        errno != ENOENT) {
        fail_to_move(call, "move", committed.text);
    }
}

/* Makes sure that no node runs. Unless a supervisor runs, keeps one from starting until the result
 * is closed. */
static int exclude_processes(const struct call *call)
{
    char message[PATH_MAX + 64] = "";
    int lock = -1;
    if (raft_running_exclude_nodes(&call->paths, &lock, message, sizeof message) != RAFT_OK) {
        fatal(call, EXIT_REFUSED,
              "cannot replace the data of cluster %s: %s; stop it with raftctl -c %s down, and try "
              "again",
              call->paths.name, message, call->paths.name);
    }
    return lock;
}

void swap_hold(const struct call *call, struct swap *swap)
{
    if (swap->lock < 0) {
        swap->lock = raft_restoring_lock(&call->paths, RAFT_RESTORE_STAGED);
    }

    if (swap->lock < 0) {
        fatal(call, exit_of_errno(errno), "cannot lock %s/" RAFT_RESTORE_STAGED ": %s",
              call->paths.data, strerror(errno));
    }
}

void swap_commit(const struct call *call, struct swap *swap)
{
    const char *data = call->paths.data;
    int lock = exclude_processes(call);

    if (rename(backup_join(data, RAFT_RESTORE_STAGED).text,
               backup_join(data, RAFT_RESTORE_COMMITTED).text) != 0) {
        fatal(call, exit_of_errno(errno),
              "cannot move %s: %s; the data is unchanged, so start it with: raftctl -c %s up",
              backup_join(data, RAFT_RESTORE_STAGED).text, strerror(errno), call->paths.name);
    }

    if (!sync_directory(data)) {
        fail_to_move(call, "sync", data);
    }

    char kept[PATH_MAX];
    complete(call, kept);
    raft_file_close(&lock);
    raft_file_close(&swap->lock);
}

void swap_resume(struct call *call)
{
    const struct backup_path committed = backup_join(call->paths.data, RAFT_RESTORE_COMMITTED);
    if (access(committed.text, F_OK) != 0) {
        return;
    }

    /* The restore may still be running, and then completes itself. */
    must(lock_take(call, (struct lock_request){}));
    int held = raft_restoring_lock(&call->paths, RAFT_RESTORE_COMMITTED);
    if (access(committed.text, F_OK) != 0) {
        return;
    }

    char kept[PATH_MAX];
    int lock = exclude_processes(call);
    complete(call, kept);
    raft_file_close(&lock);
    raft_file_close(&held);

    if (kept[0] != 0) {
        call_warn(call,
                  "completed the interrupted restore of cluster %s; its previous data is in %s",
                  call->paths.name, kept);
    }
}

struct backup_path swap_find_pending_values(const struct call *call)
{
    return backup_join(call->paths.data, RAFT_RECIPE_SHARED_FOLDER "/.pending");
}

void swap_warn_of_pending_values(const struct call *call)
{
    const struct backup_path pending = swap_find_pending_values(call);
    DIR *directory = opendir(pending.text);
    bool has_values = false;
    for (const char *name; (name = raft_file_next(&directory)) != nullptr;) {
        has_values |= name[0] != '.';
    }

    if (!has_values) {
        return;
    }

    const struct backup_path shared = backup_join(call->paths.data, RAFT_RECIPE_SHARED_FOLDER);
    const char *name = call->paths.name;
    call_warn(call,
              "the restore of a backup with other keys has not finished; if the servers are sealed "
              "or reject their keys, they have taken that backup, so complete the restore with: "
              "raftctl -c %s down && mv %s/* %s && raftctl -c %s up -d",
              name, raft_quote_word(pending.text).text, raft_quote_word(shared.text).text, name);
}
