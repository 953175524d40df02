/* SPDX-License-Identifier: MIT
 *
 * The verbs `partition`, `link`, `disk`, `clock` and `heal`: they change the list of faults
 * (faults/faults.h), publish it in the status table, and write an event for each change. Faults
 * also change when they expire, and when a node takes or frees a slot.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "control/control.h"
#include "faults/clocks.h"
#include "faults/line.h"
#include "shm/clients.h"
#include "shm/event_text.h"
#include "shm/topology.h"
#include "spec/spec_faults.h"
#include "supervisor/children.h"
#include "supervisor/members.h"
#include "supervisor/missed_clients.h"
#include "supervisor/needs.h"
#include "supervisor/requests.h"
#include "view/idle_faults.h"
#include "view/missed.h"

static struct raft_shm_event make_event(const struct raft_supervisor *supervisor,
                                        const struct raft_fault *fault, enum raft_shm_change change)
{
    const struct raft_faults *faults = &supervisor->faults;
    return raft_missed_event_of_fault(faults, raft_missed_faults(supervisor->shm, faults),
                                      raft_shm_now(supervisor->shm), fault, change);
}

static void report_fault(struct raft_supervisor *supervisor, const struct raft_fault *fault,
                         enum raft_shm_change change)
{
    struct raft_shm_event event = make_event(supervisor, fault, change);

    /* Needed nodes have slots as clients have, but their faults disturb the application. */
    if (raft_needs_has_fault(supervisor, fault)) {
        event.fault.is_of_clients = 0;
    }

    raft_shm_event_write(supervisor->shm, RAFT_SHM_RING_SUPERVISOR, &event);
}

/* Begins a change of the faults: copies them to `former`, and stores the drift that they have
 * caused so far. Returns the time of the change. */
static raft_time begin_change(struct raft_supervisor *supervisor, struct raft_faults *former)
{
    raft_missed_nodes_check(supervisor); /* The change may remove a fault. */
    raft_children_note_disks(supervisor);

    raft_time now = raft_shm_now(supervisor->shm);
    raft_faults_settle_clocks(&supervisor->faults, now);
    *former = supervisor->faults;
    return now;
}

bool raft_fault_is_listed(const struct raft_faults *faults, uint64_t id)
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (faults->list[i].id == id) {
            return true;
        }
    }

    return false;
}

/* Publishes the faults. Writes an event with `change` for each fault that is only in `former`.
 * `seq` is the first event of the change. */
static void publish_faults(struct raft_supervisor *supervisor, const struct raft_faults *former,
                           enum raft_shm_change change, uint64_t seq)
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        uint64_t id = former->list[i].id; /* 0: the entry was free */
        if (id != 0 && !raft_fault_is_listed(&supervisor->faults, id)) {
            report_fault(supervisor, &former->list[i], change);
            raft_missed_clients_check(supervisor, &former->list[i], former->ids);
            raft_idle_faults_end(supervisor->shm, &former->list[i], seq);
        }
    }

    raft_shm_faults_write(supervisor->shm, &supervisor->faults);

    /* An idle node would not notice that its clock has changed. */
    if ((raft_faults_clock_slots(former) | raft_faults_clock_slots(&supervisor->faults)) != 0) {
        raft_members_announce(supervisor);
    }
}

/* Looks for a fault without a deadline that has the links and qualities of this one of the cluster
 * file. *unmatched has a bit for each entry to search; the bit of the found one is cleared. */
static bool match_former_fault(const struct raft_faults *faults,
                               const struct raft_spec_fault *wanted, uint64_t *unmatched)
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &faults->list[i];
        if ((*unmatched >> i & 1) != 0 && fault->until == 0 &&
            raft_spec_fault_has_made(wanted, fault)) {
            *unmatched &= ~(UINT64_C(1) << i);
            return true;
        }
    }
    return false;
}

/* A truncated command would describe a different fault. */
static void forget_truncated_rule(struct raft_fault *fault)
{
    if (strlen(fault->rule) == sizeof fault->rule - 1) {
        fault->rule[0] = '\0';
    }
}

/* Adds the faults of the cluster file, except those that a killed supervisor has left active. */
void raft_fault_begin(struct raft_supervisor *supervisor)
{
    const struct raft_spec *spec = &supervisor->spec;
    uint64_t unmatched = supervisor->faults.used;
    for (uint32_t i = 0; i < spec->faults_count; i++) {
        struct raft_fault fault = {.kind = "link", .link = spec->faults[i].link};
        char missing[RAFT_SPEC_LINKS_BYTES];
        if (!raft_spec_fault_links(spec, &spec->faults[i], &fault, missing) ||
            match_former_fault(&supervisor->faults, &spec->faults[i], &unmatched)) {
            continue; /* All its nodes have left, or it is active. */
        }

        raft_text_format(fault.target, sizeof fault.target, "%s", spec->faults[i].links);
        const struct raft_fault_line line = {RAFT_FAULT_LINK, fault.link, .count = 1,
                                             .words = {spec->faults[i].links}};
        raft_fault_line_write(&line, fault.rule, sizeof fault.rule);
        forget_truncated_rule(&fault);

        fault.made = raft_shm_now(supervisor->shm);
        fault.since = raft_shm_seq(supervisor->shm) + 1; /* the next event */
        if (raft_faults_add(&supervisor->faults, &fault, false, &fault.id) == RAFT_OK) {
            report_fault(supervisor, &fault, RAFT_SHM_CHANGE_MADE);
        }
    }

    raft_shm_faults_write(supervisor->shm, &supervisor->faults);
}

bool raft_fault_publish_topology(const struct raft_supervisor *supervisor)
{
    struct raft_topology topology;
    raft_spec_topology(&supervisor->spec, &topology);
    return raft_shm_topology_write(supervisor->shm, &topology) || topology.count == 0;
}

enum raft_error raft_fault_inherit_links(struct raft_supervisor *supervisor, raft_id heir,
                                         raft_id replaced, char *message, size_t message_bytes)
{
    if (supervisor->spec.network_count == 0 && supervisor->spec.faults_count == 0) {
        return RAFT_OK;
    }

    struct raft_spec spec = supervisor->spec;
    raft_spec_inherit_links(&spec, heir, replaced);
    enum raft_error error = raft_supervisor_set_spec(supervisor, &spec, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    (void)raft_fault_publish_topology(supervisor); /* The start has allocated its space. */
    raft_shm_faults_write(supervisor->shm, &supervisor->faults);
    return RAFT_OK;
}

static bool holds_for_node(const struct raft_faults *faults, const struct raft_fault *fault,
                           uint32_t slot)
{
    return (raft_fault_slots(fault) >> slot & 1) != 0 &&
           !raft_fault_is_of_clients(fault, faults->ids);
}

void raft_supervisor_fault_slot(struct raft_supervisor *supervisor, uint32_t slot, raft_id id)
{
    static struct raft_faults former;
    struct raft_faults *faults = &supervisor->faults;
    (void)begin_change(supervisor, &former);

    raft_id ids[RAFT_NODES_MAX];
    memcpy(ids, faults->ids, sizeof ids);
    ids[slot] = id;
    raft_faults_follow(faults, ids);

    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &faults->list[i];
        if (fault->id != 0 && raft_fault_is_over(fault)) {
            report_fault(supervisor, fault, RAFT_SHM_CHANGE_NODE_LEFT);
            raft_missed_clients_check(supervisor, &former.list[i], former.ids);
            (void)raft_faults_heal(faults, fault->id, 0); /* The count is always 1. */
        }
    }

    /* Reports each fault that affects the added node. */
    for (uint32_t i = 0; id != 0 && i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &faults->list[i];
        if (holds_for_node(faults, fault, slot)) {
            struct raft_shm_event event = make_event(supervisor, fault, RAFT_SHM_CHANGE_EXTENDED);
            event.type = RAFT_SHM_EVENT_CLUSTER;
            event.node = id;
            raft_shm_event_write(supervisor->shm, RAFT_SHM_RING_SUPERVISOR, &event);
        }
    }

    (void)raft_fault_publish_topology(supervisor); /* The start has allocated its space. */
    raft_shm_faults_write(supervisor->shm, faults);
}

void raft_fault_append_hint(const struct raft_supervisor *supervisor, uint32_t slot, char *text,
                            size_t bytes)
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &supervisor->faults.list[i];
        if (holds_for_node(&supervisor->faults, fault, slot)) {
            raft_text_append(text, bytes, "; fault f%llu also affects it (see raftctl faults)",
                             (unsigned long long)fault->id);
            return;
        }
    }
}

void raft_fault_end_expired(struct raft_supervisor *supervisor)
{
    static struct raft_faults former; /* 40 kB: too much for the stack */
    raft_time next = raft_fault_next_expiry(supervisor);
    if (next == 0 || next > raft_shm_now(supervisor->shm)) {
        return;
    }

    raft_time now = begin_change(supervisor, &former);
    if (raft_faults_expire(&supervisor->faults, now) > 0) {
        publish_faults(supervisor, &former, RAFT_SHM_CHANGE_EXPIRED,
                       raft_shm_seq(supervisor->shm) + 1);
        raft_needs_follow(supervisor, false);
    }
}

raft_time raft_fault_next_expiry(const struct raft_supervisor *supervisor)
{
    raft_time next = 0;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &supervisor->faults.list[i];
        if (fault->id != 0 && fault->until != 0 && (next == 0 || fault->until < next)) {
            next = fault->until;
        }
    }

    return next;
}

/* Reads the loss, delay and so on. False: a value is out of bounds, or all given ones are 0. */
static bool read_link(const struct raft_json *json, struct raft_link *shape)
{
    const struct raft_json *values = raft_json_get(json, "link");
    for (uint32_t i = 0; values != nullptr && i < RAFT_LINK_QUALITY_COUNT; i++) {
        const char *name = raft_link_quality_name((enum raft_link_quality)i);
        int64_t value = raft_json_integer(values, name, 0);
        if (value < 0 || value > UINT32_MAX) {
            return false;
        }
        shape->quality[i] = (uint32_t)value;
    }

    struct raft_link bounded = {.quality = {0}};
    raft_link_combine(&bounded, shape); /* Copies the values and limits each to its maximum. */
    return memcmp(&bounded, shape, sizeof bounded) == 0 &&
           (values == nullptr || raft_link_is_shaped(shape));
}

/* Adapts a fault to nodes that came or left since the command read the table. */
static void follow_members(const struct raft_supervisor *supervisor, const struct raft_json *json,
                           struct raft_fault *fault)
{
    const struct raft_json *members = raft_json_get(json, "members");
    raft_id seen[RAFT_NODES_MAX];
    for (uint32_t slot = 0; members != nullptr && slot < RAFT_NODES_MAX; slot++) {
        int64_t id = raft_json_integer_at(members, slot, 0);
        seen[slot] = id > 0 && id <= UINT32_MAX ? (raft_id)id : 0;
    }

    if (members != nullptr) {
        raft_fault_follow(fault, seen, supervisor->faults.ids);
    }
}

void raft_fault_add_json(const struct raft_fault *fault, struct raft_json *request)
{
    raft_json_add_string(request, "kind", fault->kind);
    raft_json_add_string(request, "target", fault->target);
    raft_json_add_string(request, "rule", fault->rule);

    struct raft_json *rows = raft_json_add_array(request, "rows");
    for (uint32_t s = 0; s <= RAFT_FAULT_LATER; s++) {
        char hex[24];
        snprintf(hex, sizeof hex, "%" PRIx64, fault->row[s]);
        raft_json_add_string(rows, nullptr, hex);
    }

    if (raft_link_is_shaped(&fault->link)) {
        struct raft_json *values = raft_json_add_object(request, "link");
        for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
            raft_json_add_integer(values, raft_link_quality_name((enum raft_link_quality)i),
                                  fault->link.quality[i]);
        }
    }

    if (raft_fault_kind_of(fault) == RAFT_FAULT_CLOCK) {
        struct raft_json *values = raft_json_add_object(request, "clock");
        raft_json_add_count(values, "rate_permille", fault->clock.rate_permille);
        raft_json_add_integer(values, "offset_us", fault->clock.offset_us);
    }
}

/* Reads a fault; false if the request is malformed. "rows" has a mask of receivers for each slot,
 * and one more for the nodes that are added later. */
static bool read_fault(const struct raft_json *json, struct raft_fault *fault)
{
    const struct raft_json *rows = raft_json_get(json, "rows");
    size_t count = raft_json_count(rows);

    memset(fault, 0, sizeof *fault);
    snprintf(fault->kind, sizeof fault->kind, "%.15s", raft_json_string(json, "kind", ""));
    snprintf(fault->target, sizeof fault->target, "%.127s", raft_json_string(json, "target", ""));
    snprintf(fault->rule, sizeof fault->rule, "%.127s", raft_json_string(json, "rule", ""));
    forget_truncated_rule(fault);

    if (count == 0 || count > RAFT_NODES_MAX + 1 || fault->kind[0] == 0) {
        return false;
    }

    /* A row is a mask in hexadecimal: "6" means the slots 1 and 2. */
    for (size_t i = 0; i < count; i++) {
        const char *text = raft_json_string_at(rows, i);
        if (text == nullptr) {
            return false;
        }

        char *end;
        errno = 0;
        fault->row[i] = strtoull(text, &end, 16);
        if (text[0] == 0 || text[0] == '-' || *end != 0 || errno != 0) {
            return false;
        }
    }

    const struct raft_json *clock = raft_json_get(json, "clock");
    fault->clock.rate_permille = (uint64_t)raft_json_integer(clock, "rate_permille", 0);
    fault->clock.offset_us = raft_json_integer(clock, "offset_us", 0);
    return read_link(json, &fault->link) && raft_clock_fault_is_valid(&fault->clock);
}

struct raft_json *raft_request_fault(struct raft_supervisor *supervisor,
                                     struct raft_client_request *request,
                                     const struct raft_json *json)
{
    static struct raft_faults former;
    struct raft_fault fault;
    int64_t for_ms = raft_json_integer(json, "for_ms", 0);
    if (!read_fault(json, &fault) || for_ms < 0) {
        return raft_control_fail(request->verb, EXIT_USAGE, "malformed request");
    }

    follow_members(supervisor, json, &fault);
    fault.made = begin_change(supervisor, &former);
    fault.until = for_ms > 0 ? fault.made + (raft_time)for_ms * 1000 : 0;
    fault.since = raft_supervisor_report_command(supervisor, json);
    bool replaces = !raft_json_bool(json, "add", false);
    if (raft_faults_add(&supervisor->faults, &fault, replaces, &fault.id) != RAFT_OK) {
        return raft_control_fail(request->verb, EXIT_FALSE,
                                 "%d faults are already active; heal some of them first",
                                 RAFT_FAULTS_MAX);
    }

    publish_faults(supervisor, &former, RAFT_SHM_CHANGE_REPLACED, fault.since);
    raft_idle_faults_begin(supervisor->shm, &supervisor->faults, &fault);
    raft_missed_nodes_begin(supervisor, &fault);
    report_fault(supervisor, &fault, RAFT_SHM_CHANGE_MADE);
    raft_needs_follow(supervisor, false);

    struct raft_json *answer = raft_control_ok(fault.since);
    raft_json_add_id(answer, "fault", 'f', fault.id);
    raft_json_add_count(answer, "id", fault.id);
    return raft_missed_clients_deliver(supervisor, answer);
}

static void add_removed(struct raft_json *answer, const struct raft_faults *former, uint64_t used)
{
    struct raft_json *ids = raft_json_add_array(answer, "faults");
    for (uint64_t gone = former->used & ~used; gone != 0; gone &= gone - 1) {
        raft_json_add_id(ids, nullptr, 'f', former->list[__builtin_ctzll(gone)].id);
    }
}

struct raft_json *raft_request_heal(struct raft_supervisor *supervisor,
                                    struct raft_client_request *request,
                                    const struct raft_json *json)
{
    static struct raft_faults former;
    int64_t id = raft_json_integer(json, "id", 0);
    uint64_t mask;
    struct raft_json *error = raft_request_slots(supervisor, request, json, "nodes", &mask);
    if (error != nullptr) {
        return error;
    }

    mask |= (uint64_t)raft_json_integer(json, "client_slots", 0);
    if (id > 0 && (uint64_t)id >= supervisor->faults.next_id) {
        return raft_control_fail("heal", EXIT_NO_SUCH, "unknown fault f%lld", (long long)id);
    }
    if (id <= 0 && mask == 0 && !raft_json_bool(json, "all", false)) {
        return raft_control_fail("heal", EXIT_USAGE,
                                 "expected a fault id, a list of nodes or \"all\"");
    }

    (void)begin_change(supervisor, &former);
    uint64_t seq = raft_supervisor_report_command(supervisor, json);
    uint32_t healed = raft_faults_heal(&supervisor->faults, id > 0 ? (uint64_t)id : 0, mask);
    if (healed > 0 && raft_json_bool(json, "reset", false)) {
        raft_shm_reset_announce(supervisor->shm);
    }

    publish_faults(supervisor, &former, RAFT_SHM_CHANGE_HEALED, seq);
    raft_needs_follow(supervisor, raft_json_bool(json, "reset", false));
    struct raft_json *answer = raft_control_ok(seq);
    raft_json_add_integer(answer, "healed", healed);
    if (mask != 0) {
        add_removed(answer, &former, supervisor->faults.used);
    }
    return raft_missed_clients_deliver(supervisor, answer);
}

static bool has_fault(const struct raft_json *list, uint64_t id)
{
    for (size_t i = 0; i < raft_json_count(list); i++) {
        if ((uint64_t)raft_json_integer(raft_json_at(list, i), "id", 0) == id) {
            return true;
        }
    }

    return false;
}

/* Adds a fault with the id that it has in the application. */
static void add_mirrored(struct raft_faults *faults, const struct raft_json *json, raft_time now,
                         uint64_t seq)
{
    struct raft_fault fault;
    int64_t id = raft_json_integer(json, "id", 0);
    int64_t for_ms = raft_json_integer(json, "for_ms", 0);
    if (id <= 0 || raft_fault_is_listed(faults, (uint64_t)id) || !read_fault(json, &fault)) {
        return;
    }

    fault.made = now;
    fault.until = for_ms > 0 ? now + (raft_time)for_ms * 1000 : 0;
    fault.since = seq;

    uint64_t next_id = MAX(faults->next_id, (uint64_t)id + 1);
    faults->next_id = (uint64_t)id;
    enum raft_error error = raft_faults_add(faults, &fault, false, &fault.id);
    (void)error; /* The application's list is as long as this one, and contains it. */
    faults->next_id = next_id;
}

struct raft_json *raft_request_mirror(struct raft_supervisor *supervisor,
                                      struct raft_client_request *request,
                                      const struct raft_json *json)
{
    static struct raft_faults former;
    struct raft_faults *faults = &supervisor->faults;
    const struct raft_json *list = raft_json_get(json, "faults");
    if (supervisor->spec.needed_by[0] == '\0' || list == nullptr) {
        return raft_control_fail(request->verb, EXIT_USAGE, "malformed request");
    }

    raft_time now = begin_change(supervisor, &former);
    uint64_t seq = raft_shm_seq(supervisor->shm) + 1;
    for (uint64_t left = former.used; left != 0; left &= left - 1) {
        uint64_t id = former.list[__builtin_ctzll(left)].id;
        if (!has_fault(list, id)) {
            (void)raft_faults_heal(faults, id, 0); /* The count is always 1. */
        }
    }

    for (size_t i = 0; i < raft_json_count(list); i++) {
        add_mirrored(faults, raft_json_at(list, i), now, seq);
    }

    if (raft_json_bool(json, "reset", false)) {
        raft_shm_reset_announce(supervisor->shm);
    }
    publish_faults(supervisor, &former, RAFT_SHM_CHANGE_HEALED, seq);

    for (uint64_t left = faults->used; left != 0; left &= left - 1) {
        const struct raft_fault *fault = &faults->list[__builtin_ctzll(left)];
        if (!raft_fault_is_listed(&former, fault->id)) {
            raft_idle_faults_begin(supervisor->shm, faults, fault);
            report_fault(supervisor, fault, RAFT_SHM_CHANGE_MADE);
        }
    }

    return raft_control_ok(raft_shm_seq(supervisor->shm));
}
