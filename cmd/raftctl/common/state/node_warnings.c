/* SPDX-License-Identifier: MIT */
/* Prints the warnings of the nodes, for `status`, `check`, `up` and `restore`. */
#include "state/node_warnings.h"

#include "log/unverified.h"
#include "shm/node_notes.h"
#include "state/status_table.h"

static const char *const kind_names[RAFT_SHM_WARNINGS] = {
    [RAFT_SHM_UNVERIFIED] = "unverified_state", [RAFT_SHM_SNAPSHOT_FAILS] = "snapshot_fails"};

/* `list` nullptr = print the warning instead. */
static void add_warning(const struct call *call, raft_id node, const char *kind, const char *text,
                        struct raft_json *list)
{
    if (list == nullptr) {
        say(call, "n%u: %s", node, text);
        return;
    }

    struct raft_json *warning = raft_json_object();
    raft_json_add_id(warning, "node", 'n', node);
    raft_json_add_string(warning, "kind", kind);
    raft_json_add_string(warning, "text", text);
    raft_json_add(list, nullptr, warning);
}

static void report_notes(const struct call *call, const struct raft_view_node *node,
                         struct raft_json *list)
{
    for (enum raft_shm_warning kind = 0; kind < RAFT_SHM_WARNINGS; kind++) {
        const struct raft_shm_sentence note = raft_shm_warning_read(call->shm, node->slot, kind);
        if (note.text[0] != 0) {
            add_warning(call, node->id, kind_names[kind], note.text, list);
        }
    }
}

/* Once the snapshot is replaced, only this file shows that data may be missing. */
static void report_backup(const struct call *call, raft_id node, struct raft_json *list)
{
    char directory[PATH_MAX];
    struct raft_unverified found = {.needed = 0};
    raft_paths_node_data(&call->paths, node, directory, sizeof directory);
    raft_unverified_find(directory, RAFT_INDEX_MAX, &found);
    if (found.needed == 0) {
        return;
    }

    char text[PATH_MAX + 256];
    raft_text_format(
        text, sizeof text,
        "it has replaced a snapshot that the app may not have loaded completely. If "
        "data is missing, restore %s with the last version that worked, which drops "
        "the writes after that file; otherwise delete it. Later starts may replace the file",
        found.path);
    add_warning(call, node, "saved_snapshot", text, list);
}

static void report(const struct call *call, const struct raft_target *only, struct raft_json *list)
{
    /* Other kinds of nodes use the place of these notes for their own. */
    if (call->shm == nullptr || raft_shm_kind(call->shm) != RAFT_KIND_EMBEDDED) {
        return;
    }

    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        if (!status_is_wanted(only, node->id)) {
            continue;
        }

        if (!raft_view_is_down(node)) {
            report_notes(call, node, list);
        }
        report_backup(call, node->id, list);
    }
}

void node_warnings_print(const struct call *call, const struct raft_target *only)
{
    (void)fflush(stdout); /* The command's result comes first. An error is reported at exit. */
    report(call, only, nullptr);
}

void node_warnings_add(const struct call *call, const struct raft_target *only,
                       struct raft_json *json)
{
    report(call, only, raft_json_add_array(json, "warnings"));
}
