/* SPDX-License-Identifier: MIT
 *
 * The verb `sync`, and the power cut that follows a `kill` with "power" (disk/power.h).
 */
#include <errno.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "control/control.h"
#include "disk/power.h"
#include "shm/event_fields.h"
#include "supervisor/requests.h"

enum { TRACERS_MS = 3000 };

struct raft_json *raft_request_sync(struct raft_supervisor *supervisor,
                                    struct raft_client_request *request,
                                    const struct raft_json *json)
{
    uint64_t slots;
    struct raft_json *error = raft_request_slots(supervisor, request, json, "nodes", &slots);
    for (uint32_t i = 0; error == nullptr && i < supervisor->children_count; i++) {
        const struct raft_child *child = &supervisor->children[i];
        char folder[PATH_MAX];
        raft_paths_node_data(&supervisor->paths, child->id, folder, sizeof folder);
        if ((slots >> child->slot & 1) != 0 && !raft_power_sync(folder)) {
            error = raft_control_fail("disk", EXIT_FALSE, "cannot empty %s" RAFT_DISK_UNDO ": %s",
                                      folder, strerror(errno));
        }
    }

    return error != nullptr ? error
                            : raft_control_ok(raft_supervisor_report_command(supervisor, json));
}

static void fail_cut(struct raft_client_request *request, const struct raft_child *child)
{
    raft_text_append(
        request->refused, sizeof request->refused,
        "%sn%u was killed, but its power was not cut: %s", request->refused[0] != 0 ? "; " : "",
        child->id, errno == EWOULDBLOCK ? "one of its processes has not exited" : strerror(errno));
    request->failed |= UINT64_C(1) << child->slot;
}

void raft_request_begin_cut(struct raft_supervisor *supervisor, struct raft_client_request *request,
                            struct raft_child *child)
{
    char folder[PATH_MAX];
    struct raft_disk disk;
    raft_paths_node_data(&supervisor->paths, child->id, folder, sizeof folder);
    child->loss.text[0] = 0;

    if (raft_disk_open(&disk, folder) && raft_power_request(&disk, request->is_torn)) {
        request->uncut |= UINT64_C(1) << child->slot;
    } else if (errno != ENOENT) { /* A node without a folder has nothing to lose. */
        fail_cut(request, child);
    }

    raft_disk_close(&disk);
}

/* Cuts the power of a node's disk. Returns false and sets errno if that fails; errno is EWOULDBLOCK
 * until the node's tracer has ended. */
static bool cut_disk(struct raft_supervisor *supervisor, struct raft_child *child,
                     const struct raft_disk *disk, const char *folder)
{
    bool is_locked = raft_power_lock(disk, 0);
    if (!raft_power_is_pending(disk)) { /* Another request or a start has made the cut. */
        return true;
    }

    struct raft_disk_loss loss;
    if (!is_locked ||
        !raft_power_cut(disk, folder, raft_spec_has_servers(&supervisor->spec), &loss)) {
        return false;
    }

    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER,
                                         .node = child->id,
                                         .power_cut = {.files = loss.files,
                                                       .bytes = loss.bytes,
                                                       .is_blind = loss.is_blind,
                                                       .unchecked = loss.unchecked_files},
                                         .data.change = RAFT_SHM_CHANGE_POWER_CUT};
    raft_supervisor_report(supervisor, &event, "%s", loss.text);
    child->loss = loss;
    return true;
}

bool raft_request_finish_cut(struct raft_supervisor *supervisor,
                             struct raft_client_request *request)
{
    uint64_t waiting = 0;
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        struct raft_child *child = &supervisor->children[i];
        char folder[PATH_MAX];
        struct raft_disk disk;
        if ((request->uncut >> child->slot & 1) == 0) {
            continue;
        }

        raft_paths_node_data(&supervisor->paths, child->id, folder, sizeof folder);
        bool is_cut = raft_disk_open(&disk, folder) && cut_disk(supervisor, child, &disk, folder);
        if (!is_cut && errno == EWOULDBLOCK && raft_clock_ms() < request->cut_deadline) {
            waiting |= UINT64_C(1) << child->slot;
        } else if (!is_cut) {
            fail_cut(request, child);
        }
        raft_disk_close(&disk);
    }

    request->uncut = waiting;
    return waiting == 0;
}

struct raft_json *raft_request_render_cut(struct raft_supervisor *supervisor,
                                          const struct raft_client_request *request)
{
    struct raft_json *losses = raft_json_array();
    for (uint32_t i = 0; i < request->count; i++) {
        const struct raft_child *child = raft_child_find(supervisor, request->ids[i]);
        if (child != nullptr && child->loss.text[0] != 0) {
            struct raft_json *loss = raft_json_add_object(losses, nullptr);
            raft_json_add_id(loss, "node", 'n', child->id);
            raft_json_add_count(loss, "files", child->loss.files);
            raft_json_add_count(loss, "bytes", child->loss.bytes);
            raft_json_add_count(loss, "files_not_checked", child->loss.unchecked_files);
            raft_json_add_string(loss, "text", child->loss.text);
        }
    }

    return losses;
}

void raft_supervisor_await_tracers(const struct raft_supervisor *supervisor)
{
    uint64_t deadline = raft_clock_ms() + TRACERS_MS;
    for (uint32_t i = 0; supervisor->spec.disk_faults && i < supervisor->children_count; i++) {
        char folder[PATH_MAX];
        struct raft_disk disk;
        raft_paths_node_data(&supervisor->paths, supervisor->children[i].id, folder, sizeof folder);
        if (raft_disk_open(&disk, folder)) {
            /* If the time is over, the next start waits for the lock. */
            (void)raft_power_lock(&disk, (uint32_t)raft_clock_left_ms(deadline));
        }
        raft_disk_close(&disk);
    }
}
