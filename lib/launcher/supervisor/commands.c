/* SPDX-License-Identifier: MIT */
#include "supervisor/commands.h"

#include <string.h>

#include "base/text.h"
#include "control/control.h"
#include "notes/program.h"
#include "spec/command.h"
#include "supervisor/children.h"

enum { WHY_BYTES = PATH_MAX + 256 };

static bool find_program(const struct raft_supervisor *supervisor, const struct raft_spec *spec,
                         const struct raft_spec_node *node, char path[PATH_MAX],
                         char why[WHY_BYTES])
{
    char folder[PATH_MAX];
    raft_paths_node_data(&supervisor->paths, node->id, folder, sizeof folder);
    return raft_command_find_program(spec, node, folder, path, why, WHY_BYTES) == RAFT_OK;
}

/* Returns whether the field has changed. */
static bool take_field(const struct raft_json *json, const char *key,
                       char field[RAFT_SPEC_OWN_BYTES])
{
    const char *text = raft_json_string(json, key, field);
    if (strcmp(text, field) == 0) {
        return false;
    }

    raft_text_format(field, RAFT_SPEC_OWN_BYTES, "%s", text);
    return true;
}

static struct raft_json *check_node(struct raft_supervisor *supervisor,
                                    const struct raft_client_request *request,
                                    const struct raft_spec *wanted,
                                    const struct raft_spec_node *node, bool has_changed)
{
    const char *problem = raft_command_find_problem(wanted, node);
    if (problem != nullptr) {
        return raft_control_fail(request->verb, EXIT_USAGE, "%s", problem);
    }

    const struct raft_child *child = raft_child_find(supervisor, node->id);
    bool keeps_running = child->process.pidfd >= 0 && !raft_child_is_ending(child);
    if (has_changed && keeps_running && !request->restart) {
        return raft_control_fail(request->verb, EXIT_REFUSED,
                                 "n%u is already running; to change its command, use restart",
                                 node->id);
    }

    char path[PATH_MAX];
    char why[WHY_BYTES];
    if ((request->restart || has_changed) && raft_spec_runs_program(wanted) &&
        !find_program(supervisor, wanted, node, path, why)) {
        return raft_control_error(EXIT_FALSE, "nothing was %s: n%u: %.400s",
                                  request->restart ? "stopped" : "started", node->id, why);
    }
    return nullptr;
}

struct raft_json *raft_commands_change(struct raft_supervisor *supervisor,
                                       const struct raft_client_request *request,
                                       const struct raft_json *json)
{
    struct raft_spec wanted = supervisor->spec;
    bool has_any_change = false;
    for (uint32_t i = 0; i < wanted.nodes_count; i++) {
        struct raft_spec_node *node = &wanted.nodes[i];
        if ((request->slots >> node->slot & 1) == 0) {
            continue;
        }

        bool has_changed = take_field(json, "program", node->program);
        has_changed |= take_field(json, "arguments", node->arguments);
        has_any_change |= has_changed;

        struct raft_json *error = check_node(supervisor, request, &wanted, node, has_changed);
        if (error != nullptr) {
            return error;
        }
    }

    if (!has_any_change) {
        return nullptr;
    }

    char why[WHY_BYTES];
    if (raft_command_check_change(&supervisor->spec, &wanted, why, sizeof why) != RAFT_OK) {
        return raft_control_fail(request->verb, EXIT_USAGE, "%.400s", why);
    }

    if (raft_supervisor_set_spec(supervisor, &wanted, why, sizeof why) != RAFT_OK) {
        return raft_control_fail(request->verb, EXIT_FALSE, "%.400s", why);
    }
    return nullptr;
}

void raft_commands_report_start(struct raft_supervisor *supervisor, const struct raft_child *child)
{
    const struct raft_spec *spec = &supervisor->spec;
    if (!raft_spec_runs_program(spec)) {
        raft_child_report(supervisor, child, "starting");
        return;
    }

    /* If the program is missing, the node reports that itself. */
    const struct raft_spec_node *node = raft_spec_find(spec, child->id);
    struct raft_note_command note;
    char why[WHY_BYTES];
    if (!find_program(supervisor, spec, node, note.program, why)) {
        note.program[0] = 0;
    }

    raft_text_format(note.arguments, sizeof note.arguments, "%s", node->arguments);
    raft_note_command_write(supervisor->shm, child->slot, &note);

    char text[RAFT_SHM_DETAIL] = "starting";
    if (note.program[0] != 0) {
        raft_text_append(text, sizeof text, " %s", note.program);
    }
    if (note.arguments[0] != 0) {
        raft_text_append(text, sizeof text, " with %s", note.arguments);
    }
    raft_child_report(supervisor, child, text);
}
