/* SPDX-License-Identifier: MIT */
/* Prints the warnings of the nodes, for `status` and `check` (node_warnings.h). */
#include "status/node_warnings.h"

#include "common/status_table.h"
#include "shm/node_notes.h"

static const char *const kind_names[RAFT_SHM_WARNINGS] = {
    [RAFT_SHM_UNVERIFIED] = "unverified_state", [RAFT_SHM_SNAPSHOT_FAILS] = "snapshot_fails"};

/* `list` NULL = print them instead. */
static void report_node(const struct call *call, const struct raft_view_node *node,
                        struct raft_json *list)
{
    for (enum raft_shm_warning kind = 0; kind < RAFT_SHM_WARNINGS; kind++) {
        const struct raft_shm_sentence note = raft_shm_warning_read(call->shm, node->slot, kind);
        if (note.text[0] == 0) {
            continue;
        }

        if (list == NULL) {
            say(call, "n%u: %s", node->id, note.text);
            continue;
        }

        struct raft_json *warning = raft_json_object();
        raft_json_add_id(warning, "node", 'n', node->id);
        raft_json_add_string(warning, "kind", kind_names[kind]);
        raft_json_add_string(warning, "text", note.text);
        raft_json_add(list, NULL, warning);
    }
}

static void report(const struct call *call, const struct raft_target *only, struct raft_json *list)
{
    /* Other kinds of nodes use the place of these notes for their own. */
    if (call->shm == NULL || raft_shm_kind(call->shm) != RAFT_KIND_EMBEDDED) {
        return;
    }

    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        if (!raft_view_is_down(node) && status_is_wanted(only, node->id)) {
            report_node(call, node, list);
        }
    }
}

void node_warnings_print(const struct call *call, const struct raft_target *only)
{
    report(call, only, NULL);
}

void node_warnings_add(const struct call *call, const struct raft_target *only,
                       struct raft_json *json)
{
    report(call, only, raft_json_add_array(json, "warnings"));
}
