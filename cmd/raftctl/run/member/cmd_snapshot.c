/* SPDX-License-Identifier: MIT
 *
 * snapshot: asks a node to take a snapshot, and waits until it is stored.
 */

#include "command/arguments.h"
#include "member/server_steps.h"
#include "shm/event_fields.h"
#include "waiting/waiting.h"

static int run_snapshot(struct call *call);

static const struct option_row snapshot_options[] = {
    COUNT_OPTION(0, "keep", "N", 0, UINT32_MAX - 1,
                 "keep N log entries before the snapshot (default: usually 1024)"),
    TIMEOUT_OPTION("how long to wait for the snapshot (default: 30s)"),
    {.kind = OPTION_END},
};

const struct command command_snapshot = {
    .name = "snapshot",
    .group = GROUP_NODES,
    .summary = "take a snapshot now",
    .usage = "NODE",
    .details = "Makes NODE take a snapshot and compact its log. The exit code is 1 if the\n"
               "snapshot could not be stored. To save the data in a file, use `raftctl backup`.\n"
               "\n"
               "A socket server needs a `snapshot` step in its recipe, and has no `--keep`.",
    .options = snapshot_options,
    .completes = "nodes",
    .flags = COMMAND_OWN_NODES,
    .args_min = 1,
    .args_max = 1,
    .check = check_nodes,
    .run = run_snapshot,
};

enum { TIMEOUT_MS = 30000 };

static bool is_dropped; /* set by is_stored_or_dropped() */

/* Does the event say that the node has stored its snapshot, or has dropped it? */
static bool is_stored_or_dropped(const struct raft_shm_event *event, const struct waiting *waiting)
{
    if (event->node != waiting->node) {
        return false;
    }

    is_dropped =
        event->type == RAFT_SHM_EVENT_STORAGE && event->storage.state == RAFT_SHM_SNAPSHOT_DROPPED;
    return is_dropped ||
           (event->type == RAFT_SHM_EVENT_TRACE && event->trace.code == RAFT_TRACE_SNAPSHOT_TAKEN &&
            event->trace.index >= waiting->index);
}

static int run_snapshot(struct call *call)
{
    raft_id id = 0;
    must(call_open_node(call, &id));
    uint64_t after = call->view->seq; /* Only later events count. */
    uint32_t timeout = call_timeout(call, TIMEOUT_MS);
    if (raft_view_has_servers(call->view)) {
        server_steps_snapshot(call, id, timeout);
        return EXIT_DONE;
    }

    struct raft_json *request = request_new(call, "snapshot");
    if (options_given(&call->options, "keep")) {
        raft_json_add_count(request, "keep", options_number(&call->options, "keep", 0));
    }
    const struct raft_json *answer = must_send_to_node(call, id, request, timeout);

    long long index = raft_json_integer(answer, "index", 0);
    bool is_new = raft_json_bool(answer, "taken", false); /* false: it had this snapshot */
    if (is_new) {
        struct waiting waiting = {.after = after,
                                  .timeout_ms = timeout,
                                  .deaths_matter = true,
                                  .is_awaited = is_stored_or_dropped,
                                  .node = id,
                                  .index = (raft_index)index,
                                  .late = "the snapshot was not stored in time; raise --timeout, "
                                          "or check that the disk has enough space"};
        char condition[32];
        snprintf(condition, sizeof condition, "up n%u", id);
        must(waiting_for(call, &waiting, condition));

        if (is_dropped) {
            fatal(call, EXIT_FALSE,
                  "n%u could not store the snapshot, possibly because its disk is full or its "
                  "program has reported a failure; see raftctl logs n%u",
                  id, id);
        }
    }

    struct raft_target target = {.count = 1, .ids = {id}};
    print_change(call, answer, &target, "n%u has a snapshot of entry %lld%s", id, index,
                 is_new ? "" : " already");
    return EXIT_DONE;
}
