/* SPDX-License-Identifier: MIT
 *
 * The request `break`: adds and removes breakpoints. The nodes evaluate them (gate/gate.h).
 *
 * A breakpoint names nodes by their slots. When a node leaves, its slot is removed from all
 * breakpoints before another node can take it.
 */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "control/control.h"
#include "supervisor/missed_clients.h"
#include "supervisor/requests.h"

enum { MESSAGE_BYTES = 512 };

/* Values of is_once; 0 = the breakpoint stays. A thaw removes the ARMED breakpoints. One that is
 * added during a freeze must survive the first thaw, which only changes ADDED to ARMED. */
enum { ONCE_ADDED = 1, ONCE_ARMED = 2 };

/* Writes an event such as "b1 added: before-process --type append". For each change but ADDED, also
 * removes the breakpoint from the list. */
static void apply_change(struct raft_supervisor *supervisor, const struct raft_break *breakpoint,
                         enum raft_shm_change change)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_BREAK,
                                   .breakpoint = {.id = breakpoint->id, .point = breakpoint->point},
                                   .data.change = change};
    snprintf(event.data.detail, sizeof event.data.detail, "%s", breakpoint->text);
    raft_shm_event_write(supervisor->shm, RAFT_SHM_RING_SUPERVISOR, &event);
    raft_missed_nodes_check(supervisor);

    if (change != RAFT_SHM_CHANGE_ADDED) {
        (void)raft_breaks_remove(&supervisor->breaks, breakpoint->id); /* It is there. */
    }
}

/* Returns the mask `nodes` after the node `id` has taken the slot; id 0: the slot is free. The slot
 * is in the result only if it has a node and the mask includes nodes that are added later. */
static uint64_t update_mask(uint64_t nodes, uint32_t slot, raft_id id)
{
    bool includes_node = id != 0 && (nodes & RAFT_FAULT_LATER_BIT) != 0;
    return (nodes & ~(UINT64_C(1) << slot)) | (includes_node ? UINT64_C(1) << slot : 0);
}

void raft_supervisor_break_slot(struct raft_supervisor *supervisor, uint32_t slot, raft_id id)
{
    struct raft_breaks *breaks = &supervisor->breaks;
    uint64_t others = ~(UINT64_C(1) << slot);
    for (uint32_t i = RAFT_BREAKS_MAX; i-- > 0;) {
        struct raft_break *breakpoint = &breaks->list[i];

        /* Removes a breakpoint that names only this node: an empty mask would mean all nodes. */
        bool is_only_node = (breakpoint->nodes != 0 && (breakpoint->nodes & others) == 0) ||
                            (breakpoint->peers != 0 && (breakpoint->peers & others) == 0);

        breakpoint->nodes = update_mask(breakpoint->nodes, slot, id);
        breakpoint->peers = update_mask(breakpoint->peers, slot, id);
        if (breakpoint->id != 0 && is_only_node) {
            apply_change(supervisor, breakpoint, RAFT_SHM_CHANGE_NODE_LEFT);
        }
    }

    breaks->ids[slot] = id;
    raft_shm_breaks_write(supervisor->shm, breaks);
}

void raft_supervisor_end_once_breaks(struct raft_supervisor *supervisor)
{
    for (uint32_t i = RAFT_BREAKS_MAX; i-- > 0;) {
        struct raft_break *breakpoint = &supervisor->breaks.list[i];
        if (breakpoint->is_once == ONCE_ADDED) {
            breakpoint->is_once = ONCE_ARMED;
        } else if (breakpoint->id != 0 && breakpoint->is_once != 0) {
            apply_change(supervisor, breakpoint, RAFT_SHM_CHANGE_REMOVED_BY_THAW);
        }
    }

    raft_shm_breaks_write(supervisor->shm, &supervisor->breaks);
}

/* -- requests -----------------------------------------------------------------------------------*/

/* A function of faults/breakpoint.h that parses one text field of a request. */
typedef enum raft_error read_text(struct raft_break *breakpoint, const char *text, char *message,
                                  size_t message_bytes);

static bool read_texts(const struct raft_json *json, struct raft_break *breakpoint, char *message)
{
    static const struct {
        const char *field;
        read_text *read;
        const char *fallback; /* nullptr: the field may be missing */
    } fields[] = {
        {"point", raft_break_read_point, ""},
        {"then", raft_break_read_action, "freeze"},
        {"type", raft_break_read_types, nullptr},
        {"if", raft_break_read_terms, nullptr},
    };

    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        const char *text = raft_json_string(json, fields[i].field, fields[i].fallback);
        if (text == nullptr && raft_json_get(json, fields[i].field) != nullptr) {
            snprintf(message, MESSAGE_BYTES, "%s must be a string", fields[i].field);
            return false;
        }

        if (text != nullptr &&
            fields[i].read(breakpoint, text, message, MESSAGE_BYTES) != RAFT_OK) {
            return false;
        }
    }
    return true;
}

static bool read_number(const struct raft_json *json, const char *field, uint64_t *number,
                        char *message)
{
    int64_t value = raft_json_integer(json, field, 0);
    if (value < 0) {
        snprintf(message, MESSAGE_BYTES, "%s must not be negative", field);
        return false;
    }

    *number = (uint64_t)value;
    return true;
}

static struct raft_json *add_break(struct raft_supervisor *supervisor,
                                   struct raft_client_request *request,
                                   const struct raft_json *json)
{
    struct raft_break breakpoint = {.id = 0};
    char message[MESSAGE_BYTES] = "";

    struct raft_json *error =
        raft_request_slots(supervisor, request, json, "nodes", &breakpoint.nodes);
    if (error == nullptr) {
        error = raft_request_slots(supervisor, request, json, "peers", &breakpoint.peers);
    }
    if (error != nullptr) {
        return error;
    }

    if (raft_json_bool(json, "nodes_later", false)) {
        breakpoint.nodes |= RAFT_FAULT_LATER_BIT;
    }
    if (raft_json_bool(json, "peers_later", false)) {
        breakpoint.peers |= RAFT_FAULT_LATER_BIT;
    }

    if (!read_texts(json, &breakpoint, message) ||
        !read_number(json, "skip", &breakpoint.skip, message) ||
        !read_number(json, "count", &breakpoint.count, message)) {
        return raft_control_fail("break", EXIT_USAGE, "%s", message);
    }

    if (raft_json_bool(json, "once", false)) {
        breakpoint.is_once = raft_shm_is_frozen(supervisor->shm) ? ONCE_ADDED : ONCE_ARMED;
    }

    /* The list of breakpoints shows the command without its first two words. */
    const char *text = raft_json_string(json, "text", raft_json_string(json, "point", ""));
    size_t prefix_bytes =
        strncmp(text, "break add ", strlen("break add ")) == 0 ? strlen("break add ") : 0;
    raft_text_format(breakpoint.text, sizeof breakpoint.text, "%s", text + prefix_bytes);

    breakpoint.since = raft_shm_seq(supervisor->shm) + 1; /* the next event */
    enum raft_error added =
        raft_breaks_add(&supervisor->breaks, &breakpoint, &breakpoint.id, message, sizeof message);
    if (added != RAFT_OK) {
        return raft_control_fail("break", added == RAFT_LIMIT ? EXIT_FALSE : EXIT_USAGE, "%s",
                                 message);
    }

    uint64_t seq = raft_supervisor_report_command(supervisor, json);
    raft_shm_breaks_write(supervisor->shm, &supervisor->breaks);
    apply_change(supervisor, &breakpoint, RAFT_SHM_CHANGE_ADDED);

    struct raft_json *answer = raft_control_ok(seq);
    raft_json_add_id(answer, "break", 'b', breakpoint.id);
    raft_json_add_count(answer, "id", breakpoint.id);
    return raft_missed_clients_deliver(supervisor, answer);
}

static struct raft_json *remove_breaks(struct raft_supervisor *supervisor,
                                       const struct raft_json *json)
{
    struct raft_breaks *breaks = &supervisor->breaks;
    int64_t id = raft_json_integer(json, "id", -1);
    uint32_t removed = 0;
    if (id < 0) {
        return raft_control_fail("break", EXIT_USAGE, "expected a breakpoint id, or 0 for all");
    }

    uint64_t seq = raft_supervisor_report_command(supervisor, json);
    for (uint32_t i = RAFT_BREAKS_MAX; i-- > 0;) {
        const struct raft_break *breakpoint = &breaks->list[i];
        if (breakpoint->id != 0 && (id == 0 || breakpoint->id == (uint64_t)id)) {
            apply_change(supervisor, breakpoint, RAFT_SHM_CHANGE_REMOVED);
            removed++;
        }
    }

    if (removed == 0 && id != 0) {
        return raft_control_fail("break", EXIT_NO_SUCH,
                                 "breakpoint b%lld does not exist in cluster %s", (long long)id,
                                 supervisor->spec.name);
    }

    raft_shm_breaks_write(supervisor->shm, breaks);
    struct raft_json *answer = raft_control_ok(seq);
    raft_json_add_integer(answer, "removed", removed);
    return raft_missed_clients_deliver(supervisor, answer);
}

struct raft_json *raft_request_break(struct raft_supervisor *supervisor,
                                     struct raft_client_request *request,
                                     const struct raft_json *json)
{
    const char *name = raft_json_string(json, "op", "");
    if (strcmp(name, "add") == 0) {
        return add_break(supervisor, request, json);
    }
    if (strcmp(name, "rm") == 0) {
        return remove_breaks(supervisor, json);
    }
    return raft_control_fail("break", EXIT_USAGE, "unknown operation \"%.40s\"; expected add or rm",
                             name);
}
