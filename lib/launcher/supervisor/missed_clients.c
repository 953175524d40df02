/* SPDX-License-Identifier: MIT */
/* Compares the links of a fault with the nodes that its clients have contacted (shm/clients.h). */
#include "supervisor/missed_clients.h"

#include <inttypes.h>

#include "base/text.h"
#include "faults/kinds.h"
#include "shm/clients.h"
#include "supervisor/audit.h"
#include "supervisor/missed_needs.h"
#include "view/clients.h"
#include "view/idle_faults.h"
#include "view/missed.h"

enum { WARNINGS_MAX = 16 }; /* that wait for a command; the events list all */

/* The lists of supervisor->missed_clients, and of a response. */
#define WARNINGS "missed_clients"
#define REMARKS  "client_remarks"

/* One client of a fault. The masks contain the slots of own and needed nodes. */
struct client_use {
    const char *name;
    uint32_t slot;
    const raft_id *ids;
    const struct raft_fault_clients *needed;
    uint64_t affected; /* by the fault, on their links with this client */
    uint64_t ever;     /* contacted over TCP at any time */
    uint64_t during;   /* contacted over TCP while the fault was active */
    uint64_t bypassed; /* contacted with a protocol that faults do not affect */
    bool has_proxy;
    bool was_hosted;   /* by `exec`, while the fault was active */
    bool is_runner;    /* the command of `raftctl test` */
    bool splits_nodes; /* the fault also affects a link between two nodes */
};

/* Two such lists must fit into one message. */
static struct raft_nodes_text name_nodes(const struct client_use *use, uint64_t slots)
{
    enum { LIST_BYTES = 128 };
    struct raft_nodes_text names = raft_view_name_slots(use->ids, use->needed, slots);
    raft_text_mark_cut(names.text, LIST_BYTES);
    return names;
}

uint64_t raft_missed_find_affected(const struct raft_fault *fault, uint32_t end)
{
    uint64_t slots = fault->row[end] & ~RAFT_FAULT_LATER_BIT;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        slots |= (fault->row[slot] >> end & 1) << slot;
    }
    return slots;
}

static void describe_absence(const struct client_use *use, char text[RAFT_SHM_DETAIL])
{
    raft_text_format(
        text, RAFT_SHM_DETAIL,
        "client %s has never tried to connect to a node, so the fault had no effect on it. ",
        use->name);

    if (use->is_runner) {
        raft_text_append(text, RAFT_SHM_DETAIL,
                         "Let the test connect to the addresses in $RAFTCTL_ADDRESSES; the raftctl "
                         "commands that it runs do not count");
    } else {
        raft_text_append(text, RAFT_SHM_DETAIL,
                         "Run it with raftctl exec %s -- COMMAND, or give it the addresses that "
                         "raftctl proxy %s prints",
                         use->name, use->name);
    }
}

/* Returns whether the fault missed the client, and if so writes the warning. */
static bool describe_miss(const struct raft_fault *fault, const struct client_use *use,
                          char text[RAFT_SHM_DETAIL])
{
    if ((use->bypassed & use->affected) != 0) {
        raft_text_format(
            text, RAFT_SHM_DETAIL,
            "f%" PRIu64
            " did not affect the UDP traffic from client %s to %s: client faults apply only to TCP",
            fault->id, use->name, name_nodes(use, use->bypassed & use->affected).text);
        return true;
    }

    if (use->ever == 0) {
        describe_absence(use, text);
        return true;
    }

    /* A partition of the nodes also affects a client that stays on its own side. */
    if (use->splits_nodes) {
        return false;
    }

    /* A client that was idle during the fault is judged by the nodes that it used before. */
    uint64_t used = use->during != 0 ? use->during : use->ever;
    if ((used & use->affected) == 0) {
        raft_text_format(
            text, RAFT_SHM_DETAIL,
            "f%" PRIu64 " had no effect on client %s, which used %s but not %s. Target "
            "the nodes that it uses (raftctl status lists them), or all nodes",
            fault->id, use->name, name_nodes(use, used).text, name_nodes(use, use->affected).text);
        return true;
    }

    if (use->during != 0 || use->was_hosted || use->has_proxy || use->is_runner) {
        return false;
    }

    raft_text_format(text, RAFT_SHM_DETAIL,
                     "f%" PRIu64 " had no effect on client %s, which was not running. Run it "
                     "during the fault with raftctl exec %s -- COMMAND",
                     fault->id, use->name, use->name);
    return true;
}

/* Does the fault hold back the replies of a node, while the client's requests still reach it? */
static bool cuts_only_replies(const struct raft_fault *fault, const struct client_use *use)
{
    return !raft_link_is_shaped(&fault->link) && (use->affected & ~fault->row[use->slot]) != 0;
}

/* A correct client may be idle during a fault, so this is only a remark. Returns whether there is
 * one. */
static bool describe_idle(const struct raft_fault *fault, const struct client_use *use,
                          char text[RAFT_SHM_DETAIL])
{
    if (use->during != 0) {
        return false;
    }

    if (!use->has_proxy) {
        raft_text_format(text, RAFT_SHM_DETAIL,
                         "client %s was not seen to use a node during f%" PRIu64
                         ", so that fault may have had no effect on it",
                         use->name, fault->id);
        return !use->splits_nodes && !cuts_only_replies(fault, use); /* That has its own remark. */
    }

    raft_text_format(text, RAFT_SHM_DETAIL,
                     "client %s did not use its proxy during f%" PRIu64
                     ". Unless it was idle, it has bypassed the fault, as drivers do after their "
                     "discovery of the nodes' own addresses. To intercept all its connections, "
                     "use raftctl test -- COMMAND",
                     use->name, fault->id);
    return true;
}

/* The protocol may need no handshake, and the client may wait for something that it has requested
 * earlier, so this is only a remark. Returns whether there is one. */
static bool describe_unsent(const struct raft_shm *shm, const struct raft_fault *fault,
                            const struct client_use *use, char text[RAFT_SHM_DETAIL])
{
    if (!cuts_only_replies(fault, use) ||
        raft_shm_client_has_activity(shm, use->slot, RAFT_SHM_ACTIVITY_REQUESTED, fault->id)) {
        return false;
    }

    if (!raft_shm_client_has_activity(shm, use->slot, RAFT_SHM_ACTIVITY_CONNECTING, fault->id)) {
        raft_text_format(text, RAFT_SHM_DETAIL,
                         "no request of client %s reached a node while f%" PRIu64
                         " held back the replies. To lose the reply to a write, wait until the "
                         "write has arrived before you heal, as by polling with raftctl get",
                         use->name, fault->id);
        return true;
    }

    raft_text_format(
        text, RAFT_SHM_DETAIL,
        "client %s had not finished connecting when f%" PRIu64
        " began to hold back the replies. If its driver needs a handshake, as those for MongoDB, "
        "AMQP, gRPC and TLS do, it cannot have sent its request during the fault. Make a first "
        "request before the fault, and keep that connection open",
        use->name, fault->id);
    return true;
}

static const char *const lists[] = {WARNINGS, REMARKS};

static void add_text(struct raft_json *object, const char *list_name, const char *text)
{
    struct raft_json *list = raft_json_get(object, list_name);
    if (list == nullptr) {
        list = raft_json_add_array(object, list_name);
    }
    if (raft_json_count(list) < WARNINGS_MAX) {
        raft_json_add_string(list, nullptr, text);
    }
}

static void report(struct raft_supervisor *supervisor, struct raft_shm_event event,
                   const char *list_name, const char *text)
{
    if (supervisor->missed_preview != nullptr) {
        add_text(supervisor->missed_preview, list_name, text);
        return;
    }

    event.type = RAFT_SHM_EVENT_CLUSTER;
    raft_supervisor_report(supervisor, &event, "%s", text);

    if (supervisor->missed_clients == nullptr) {
        supervisor->missed_clients = raft_json_object();
    }
    add_text(supervisor->missed_clients, list_name, text);
}

void raft_missed_note_no_effect(struct raft_supervisor *supervisor, uint64_t fault,
                                const char *text)
{
    const struct raft_shm_event event = {.no_effect.fault = fault,
                                         .data.change = RAFT_SHM_CHANGE_NO_EFFECT};
    report(supervisor, event, REMARKS, text);
}

void raft_missed_warn(struct raft_supervisor *supervisor, const char *text)
{
    if (supervisor->missed_preview == nullptr) {
        raft_audit_hold_warning(supervisor, text);
    }
    report(supervisor, (struct raft_shm_event){}, WARNINGS, text);
}

/* A correct node may be idle during a fault, so this is only a remark. */
static void check_disks(struct raft_supervisor *supervisor, const struct raft_fault *fault)
{
    if (!raft_idle_faults_is_unmet(supervisor->shm, fault)) {
        return;
    }

    const char *call =
        raft_fault_kind_of(fault) == RAFT_FAULT_FULL ? "needed more space" : "synced a file";
    char text[RAFT_SHM_DETAIL];
    raft_text_format(text, sizeof text,
                     "f%" PRIu64 " had no effect, because none of its nodes %s during that fault",
                     fault->id, call);
    raft_missed_note_no_effect(supervisor, fault->id, text);
}

void raft_missed_clients_check(struct raft_supervisor *supervisor, const struct raft_fault *fault,
                               const raft_id ids[RAFT_NODES_MAX])
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (supervisor->checked_faults[i] == fault->id) {
            return;
        }
    }

    const struct raft_shm *shm = supervisor->shm;
    struct raft_fault_clients clients;
    raft_shm_clients_read(shm, &clients);
    const struct raft_fault_clients needed = raft_fault_clients_take_needed(&clients);
    raft_missed_needs_check(supervisor, fault, ids);
    check_disks(supervisor, fault);

    for (uint64_t left = raft_fault_slots(fault) & clients.slots; left != 0; left &= left - 1) {
        uint32_t slot = (uint32_t)__builtin_ctzll(left);
        const struct client_use use = {
            .name = clients.names[slot],
            .slot = slot,
            .ids = ids,
            .needed = &needed,
            .splits_nodes = raft_fault_has_link_without(fault, clients.slots),
            .affected = raft_missed_find_affected(fault, slot) & ~clients.slots,
            .ever = raft_shm_client_contacted(shm, slot, ids, RAFT_SHM_CONTACT_TCP, 0),
            .during = raft_shm_client_contacted(shm, slot, ids, RAFT_SHM_CONTACT_TCP, fault->id),
            .bypassed = raft_shm_client_contacted(shm, slot, ids, RAFT_SHM_CONTACT_OTHER, 0),
            .has_proxy = raft_shm_client_has_proxy(shm, slot),
            .was_hosted = raft_shm_client_was_hosted(shm, slot, fault->made),
            .is_runner = raft_shm_client_is_runner(shm, slot)};
        if (use.affected == 0) {
            continue;
        }

        char text[RAFT_SHM_DETAIL];
        if (describe_miss(fault, &use, text)) {
            raft_missed_warn(supervisor, text);
        } else if (describe_idle(fault, &use, text) || describe_unsent(shm, fault, &use, text)) {
            report(supervisor, (struct raft_shm_event){}, REMARKS, text);
        }
    }
}

void raft_missed_nodes_begin(struct raft_supervisor *supervisor, const struct raft_fault *fault)
{
    const struct raft_faults *faults = &supervisor->faults;
    char text[RAFT_SHM_DETAIL];
    if (!raft_missed_by_fault(supervisor->shm, faults->ids, fault, text)) {
        return;
    }

    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (faults->list[i].id == fault->id) {
            supervisor->warned_faults[i] = fault->id;
        }
    }
}

void raft_missed_nodes_check(struct raft_supervisor *supervisor)
{
    char text[RAFT_SHM_DETAIL];
    if (!raft_spec_is_foreign(&supervisor->spec)) {
        return;
    }

    const struct raft_faults *faults = &supervisor->faults;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &faults->list[i];
        bool is_new = fault->id > supervisor->warned_faults[i];
        if (is_new && raft_missed_by_fault(supervisor->shm, faults->ids, fault, text)) {
            supervisor->warned_faults[i] = fault->id;
            raft_missed_warn(supervisor, text);
        }
    }

    const struct raft_breaks *breaks = &supervisor->breaks;
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        const struct raft_break *breakpoint = &breaks->list[i];
        bool is_new = breakpoint->id > supervisor->warned_breaks[i];
        if (is_new && raft_missed_by_break(supervisor->shm, breaks->ids, breakpoint, text)) {
            supervisor->warned_breaks[i] = breakpoint->id;
            raft_missed_warn(supervisor, text);
        }
    }
}

void raft_missed_begin_test(struct raft_supervisor *supervisor)
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        supervisor->inherited_faults[i] = supervisor->faults.list[i].id;
    }
}

void raft_missed_end_test(struct raft_supervisor *supervisor)
{
    const struct raft_faults *faults = &supervisor->faults;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &faults->list[i];
        if (fault->id != 0 && fault->id != supervisor->inherited_faults[i]) {
            raft_missed_clients_check(supervisor, fault, faults->ids);
            supervisor->checked_faults[i] = fault->id;
        }
    }
}

static void check_connections(struct raft_supervisor *supervisor)
{
    const struct raft_faults *faults = &supervisor->faults;
    for (uint64_t left = faults->used; left != 0; left &= left - 1) {
        raft_missed_clients_check(supervisor, &faults->list[__builtin_ctzll(left)], faults->ids);
    }
    raft_missed_needs_check_reached(supervisor);
}

void raft_missed_clients_check_all(struct raft_supervisor *supervisor)
{
    raft_missed_nodes_check(supervisor);
    check_connections(supervisor);
}

struct raft_json *raft_missed_preview(struct raft_supervisor *supervisor)
{
    /* What a node has missed is final, so it waits for a command as usual. */
    raft_missed_nodes_check(supervisor);

    struct raft_json *preview = raft_json_object();
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        const struct raft_json *waiting = raft_json_get(supervisor->missed_clients, lists[i]);
        for (size_t k = 0; k < raft_json_count(waiting); k++) {
            add_text(preview, lists[i], raft_json_string_at(waiting, k));
        }
    }

    supervisor->missed_preview = preview;
    check_connections(supervisor);
    supervisor->missed_preview = nullptr;
    return preview;
}

struct raft_json *raft_missed_clients_deliver(struct raft_supervisor *supervisor,
                                              struct raft_json *answer)
{
    if (raft_json_get(supervisor->missed_clients, WARNINGS) != nullptr) {
        raft_audit_release_warnings(supervisor);
    }

    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        if (raft_json_get(supervisor->missed_clients, lists[i]) != nullptr) {
            raft_json_add(answer, lists[i], raft_json_take(supervisor->missed_clients, lists[i]));
        }
    }

    raft_json_free(&supervisor->missed_clients);
    return answer;
}
