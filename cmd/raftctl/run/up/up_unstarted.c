/* SPDX-License-Identifier: MIT */
/* Lets `up` replace a cluster in which no node has ever started.
 *
 * A failed `up` cannot delete its cluster, because the user needs the logs and may retry with a
 * plain `up`. It leaves a marker instead. The marker also tells a failed start from one that a
 * concurrent `up` is still waiting for.
 */
#include "up/up.h"

#include <fts.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/units.h"
#include "cluster/remove.h"
#include "disk/ended.h"
#include "spec/stored.h"

static void write_marker_path(const struct call *call, char path[PATH_MAX])
{
    raft_text_format(path, PATH_MAX, "%s/unstarted", call->paths.data);
}

static uint64_t change_ns(const struct stat *about)
{
    return (uint64_t)about->st_ctim.tv_sec * NS_PER_S + (uint64_t)about->st_ctim.tv_nsec;
}

/* Returns 0 if there is no such file. */
static uint64_t find_change_ns(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 ? change_ns(&about) : 0;
}

/* Empty directories do not count. What cannot be read does. */
static bool has_changed_after(char *folder, uint64_t ns)
{
    if (access(folder, F_OK) != 0) {
        return false;
    }

    FTS *walk = fts_open((char *[]){folder, nullptr}, FTS_PHYSICAL | FTS_NOCHDIR, nullptr);
    if (walk == nullptr) {
        return true;
    }

    /* Moving a directory changes its own time, but not that of its files. */
    bool has_changed = false;
    bool has_file = false;
    for (const FTSENT *entry; (entry = fts_read(walk)) != nullptr;) {
        has_changed |= entry->fts_errno != 0 || change_ns(entry->fts_statp) > ns;
        has_file |= entry->fts_info != FTS_D && entry->fts_info != FTS_DP;
    }

    fts_close(walk);
    return has_changed && has_file;
}

/* Only a supervisor marks the nodes as new, and an `up` may fail before it has started one. */
static bool has_started(const struct call *call, raft_id id)
{
    char marker[PATH_MAX];
    char log[PATH_MAX];
    char folder[PATH_MAX];
    raft_paths_node_new(&call->paths, id, marker, sizeof marker);
    raft_paths_node_log(&call->paths, id, log, sizeof log);
    raft_paths_node_data(&call->paths, id, folder, sizeof folder);
    return access(marker, F_OK) != 0 && (access(log, F_OK) == 0 || access(folder, F_OK) == 0);
}

/* Files that appear after the node has failed may be a backup that the user has put there. */
static bool may_have_data(const struct call *call, raft_id id, uint64_t failed_ns)
{
    char folder[PATH_MAX];
    char ended[PATH_MAX];
    raft_paths_node_data(&call->paths, id, folder, sizeof folder);
    raft_text_format(ended, sizeof ended, "%s" RAFT_DISK_ENDED, folder);

    uint64_t ended_ns = find_change_ns(ended);
    return has_started(call, id) || has_changed_after(folder, MAX(failed_ns, ended_ns));
}

static bool is_unstarted(const struct call *call, const struct raft_spec *spec)
{
    char path[PATH_MAX];
    write_marker_path(call, path);
    uint64_t failed_ns = find_change_ns(path);

    raft_paths_spec(&call->paths, path, sizeof path);
    if (failed_ns == 0 || find_change_ns(path) > failed_ns) {
        return false;
    }

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (may_have_data(call, spec->nodes[i].id, failed_ns)) {
            return false;
        }
    }
    return true;
}

static bool names_program(const struct up *up)
{
    return up->program[0] != 0 || up->file != nullptr || options_given(&up->call->options, "lab");
}

/* A plain `up` retries the stored program instead, because the user may have repaired it. */
static bool wants_built_in_instead(const struct up *up, const struct raft_spec *stored)
{
    bool is_described = up->nodes != 0 || options_given(&up->call->options, "app");
    return is_described && stored->program[0] != 0;
}

void up_check_unstarted(struct up *up)
{
    static struct raft_spec spec;
    struct call *call = up->call;
    up->is_unstarted =
        call_exists(call) && raft_stored_peek(&call->paths, &spec) && is_unstarted(call, &spec);
    if (!up->is_unstarted) {
        return;
    }

    must(call_open(call, true));
    up->runs = view_runs(call->view);

    /* A user who repeats the command after a timeout wants to wait longer for these nodes. */
    bool is_starting = false;
    for (uint32_t i = 0; up->runs && i < call->view->nodes_count; i++) {
        is_starting |= !raft_view_is_down(&call->view->nodes[i]);
    }

    bool is_described = names_program(up) || wants_built_in_instead(up, &spec);
    if (!up_differs(up, &spec) && (is_starting || !is_described)) {
        return;
    }

    must(remove_check(call));
    if (up->runs) {
        must(down_end_processes(call, WIPE_GRACE_MS));
    }
    raft_shm_close(&call->shm);
    free(call->view);
    call->view = nullptr;

    /* A node may have become ready meanwhile. */
    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        if (has_started(call, spec.nodes[i].id)) {
            return;
        }
    }
    must(remove_contents(call));

    /* The user must not take the built-in nodes for the program. */
    if (spec.program[0] != 0 && !names_program(up)) {
        call_warn(call, "the program of cluster %s never started, so built-in nodes replace it",
                  call->paths.name);
    }
}

void up_mark_unstarted(const struct up *up, int code)
{
    char path[PATH_MAX];
    write_marker_path(up->call, path);

    /* Without the marker the next `up` only refuses other settings, so errors do not matter. */
    if (code != EXIT_DONE && up->is_unstarted) {
        (void)raft_file_replace(path, (struct raft_span){"", 0}, 0);
    } else {
        (void)unlink(path);
    }
}
