/* SPDX-License-Identifier: MIT
 *
 * Checks whether a cluster has or can have disk faults, and drops its undo records.
 */
#include "inject/disk_faults.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "disk/power.h"
#include "process/process.h"
#include "spec/spec_faults.h"

enum { TRACER_END_MS = 1000 };

bool disk_faults_are_on(const struct call *call)
{
    struct raft_spec spec;
    must(call_spec(call, &spec));
    return spec.disk_faults;
}

void disk_faults_require(const struct call *call)
{
    if (!disk_faults_are_on(call)) {
        fatal(call, EXIT_REFUSED,
              "cluster %s was started without --disk-faults; run raftctl down, then raftctl up "
              "--disk-faults (the data is kept)",
              call->paths.name);
    }
}

void fault_require(const struct call *call, enum raft_fault_kind kind)
{
    const char *why = raft_fault_refusal(kind, raft_spec_fault_place(call->view->cluster.lacks));
    if (why != nullptr) {
        fatal(call, EXIT_USAGE, "%s", why);
    }

    if (raft_fault_row(kind)->needs_disk_faults) {
        disk_faults_require(call);
    }

    char reason[256];
    if (kind == RAFT_FAULT_CLOCK && !call_controls_clocks(call, reason, sizeof reason)) {
        fatal(call, EXIT_REFUSED, "%s", reason);
    }
}

enum raft_error disk_faults_check(const struct raft_spec *spec, char *message, size_t message_bytes)
{
    if (spec->disk_faults && spec->program_folder[0] != 0) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "--disk-faults needs a directory for each node, but they share %s; "
                              "omit --folder and program_folder",
                              spec->program_folder);
    }

    return !spec->disk_faults ||
                   raft_program_test_tracing("cannot enable --disk-faults", message, message_bytes)
               ? RAFT_OK
               : RAFT_INVALID;
}

void disk_faults_drop_records(const struct call *call, const struct raft_spec *spec)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        char folder[PATH_MAX];
        raft_paths_node_data(&call->paths, spec->nodes[i].id, folder, sizeof folder);
        if (!raft_power_sync(folder) && spec->disk_faults) {
            fatal(call, exit_of_errno(errno), "cannot empty %s" RAFT_DISK_UNDO ": %s", folder,
                  strerror(errno));
        }
    }
}

void disk_faults_await_tracer(const struct call *call, raft_id id)
{
    struct raft_disk disk;
    raft_paths_node_data(&call->paths, id, disk.undo, sizeof disk.undo);
    append(disk.undo, sizeof disk.undo, RAFT_DISK_UNDO);

    disk.undo_at = open(disk.undo, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    (void)raft_power_lock(&disk, TRACER_END_MS); /* Without disk faults it fails at once. */
    raft_disk_close(&disk);
}
