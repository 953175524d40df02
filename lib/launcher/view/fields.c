/* SPDX-License-Identifier: MIT
 *
 * The table of a node's fields (fields.h), and their values as text and as JSON. A row names a
 * member of struct raft_view_node with VALUE(), or has its own functions `print` and `add`.
 */
#include "view/fields.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"
#include "comms/endpoint.h"
#include "view/usage.h"

static raft_field_function print_name, print_process, print_state, print_substate, print_log;
static raft_field_function print_heartbeat, print_pid, print_endpoint, print_member;
static raft_field_function print_transport, print_faults, print_held, print_cause, print_version;
static raft_field_function print_uptime, print_cpu, print_memory, print_program_pid,
    add_program_pid;

#define COLUMN(title, when) .heading = (title), .shown = RAFT_FIELD_##when
#define VALUE(type, member)                                                                        \
    .kind = RAFT_FIELD_##type, .offset = offsetof(struct raft_view_node, member),                  \
    .bytes = sizeof((struct raft_view_node *)0)->member
#define NEEDS(field) .needs = RAFT_KNOWN_##field /* The value is unknown unless this is known. */

/* A row begins with the key in JSON, then the name for `status -o`, if the field has one. */
static const struct raft_field fields[] = {
    {"id", "id", COLUMN("ID", ALWAYS), VALUE(NODE, id)},
    {"name", "name", COLUMN("NAME", NAMED), .print = print_name, .add = raft_field_add_name},
    {"pid", "pid", COLUMN("PID", SPARE), VALUE(COUNT, service.pid), .print = print_pid},
    {"process", "process", COLUMN("PROCESS", ALWAYS), .print = print_process,
     .add = raft_field_add_process},
    {"member", "member", COLUMN("MEMBER", WIDE), .print = print_member},
    {"state", "state", COLUMN("STATE", ALWAYS), .print = print_state, .add = raft_field_add_state,
     NEEDS(ROLE)},
    {"substate", "substate", COLUMN("SUBSTATE", ALWAYS), .print = print_substate,
     .add = raft_field_add_substate, NEEDS(SUBSTATE)},
    {"stale_leader", VALUE(BOOL, stale_leader)},
    {"term", "term", COLUMN("TERM", ALWAYS), VALUE(COUNT, node.term), NEEDS(TERM)},
    {"voted_for", "vote", COLUMN("VOTE", SPARE), VALUE(NODE, node.vote), NEEDS(VOTE)},
    {"leader", VALUE(NODE, node.leader), NEEDS(LEADER)},
    {"commit", "commit", COLUMN("COMMIT", ALWAYS), VALUE(COUNT, node.commit), NEEDS(COMMIT)},
    {"applied", "applied", COLUMN("APPLIED", WIDE), VALUE(COUNT, node.applied), NEEDS(APPLIED)},
    {"lag", "lag", COLUMN("LAG", SPARE), VALUE(I64, lag), NEEDS(COMMIT)},
    {"log", "log", COLUMN("LOG", ALWAYS), .print = print_log, .add = raft_field_add_log},
    {"snapshot", .add = raft_field_add_snapshot, NEEDS(STORE)},
    {"heartbeat_age_ms", "heartbeat", COLUMN("HEARTBEAT", SPARE), VALUE(I64, heartbeat_age_ms),
     .print = print_heartbeat},
    {"udp", "udp", COLUMN("UDP", ON_UDP), .print = print_endpoint},
    {"tcp", "tcp", COLUMN("TCP", ON_TCP), .print = print_endpoint},
    {"http", "http", COLUMN("HTTP", WIDE), .print = print_endpoint},
    {"restarts", "restarts", COLUMN("RESTARTS", WIDE), VALUE(COUNT, service.restarts)},
    {"exit", .add = raft_field_add_exit},
    {"faults", "faults", COLUMN("FAULTS", ALWAYS), .print = print_faults,
     .add = raft_field_add_faults},
    {"frozen", VALUE(BOOL, frozen)},
    {"parked", VALUE(BOOL, parked)},
    {"held", "held", COLUMN("HELD", FROZEN), .print = print_held, .add = raft_field_add_held},
    {"cause", "cause", COLUMN("CAUSE", WIDE), .print = print_cause},
    {"version", "version", COLUMN("VERSION", MIXED), .print = print_version},
    {"uptime_ms", "uptime", COLUMN("UPTIME", ON_REQUEST), .print = print_uptime,
     .add = raft_field_add_uptime},
    {"cpu_ms", "cpu", COLUMN("CPU", ON_REQUEST), .print = print_cpu, .add = raft_field_add_cpu},
    {"memory_bytes", "memory", COLUMN("MEMORY", ON_REQUEST), .print = print_memory,
     .add = raft_field_add_memory},
    {"program_pid", "program_pid", COLUMN("PROGRAM_PID", ON_REQUEST), .print = print_program_pid,
     .add = add_program_pid},
    /* The extra fields, which `inspect` shows. */
    {"slot", .is_extra = true, VALUE(COUNT, slot)},
    {"desired_up", .is_extra = true, VALUE(BOOL, service.desired_up)},
    {"last_term", .is_extra = true, VALUE(COUNT, node.last_term), NEEDS(LOG)},
    {"durable", .is_extra = true, VALUE(COUNT, node.durable), NEEDS(STORE)},
    {"digest", "digest", .is_extra = true, COLUMN("DIGEST", WIDE), VALUE(HEX, node.digest),
     NEEDS(APPLIED)},
    {"incarnation", .is_extra = true, VALUE(HEX, node.incarnation)},
    {"record_age_ms", .is_extra = true, .add = raft_field_add_record_age},
    {"election_in_ms", .is_extra = true, .add = raft_field_add_election, NEEDS(TIMER)},
    {"promised_term", .is_extra = true, VALUE(COUNT, node.promised_term)},
    {"promised_index", .is_extra = true, VALUE(COUNT, node.promised_index)},
    {"promised_vote", .is_extra = true, VALUE(NODE, node.promised_vote)},
    {"votes_granted", .is_extra = true, .add = raft_field_add_votes, NEEDS(VOTE)},
    {"boots", .is_extra = true, VALUE(COUNT, node.boots), NEEDS(STORE)},
    {"disk_full", .is_extra = true, VALUE(BOOL, node.disk_full), NEEDS(STORE)},
    {"write_us", .is_extra = true, VALUE(COUNT, disk.last), NEEDS(STORE)},
    {"transport", .is_extra = true, .print = print_transport},
    {"sent", .is_extra = true, VALUE(COUNT, node.sent)},
    {"received", .is_extra = true, VALUE(COUNT, node.received)},
    {"dropped", .is_extra = true, .add = raft_field_add_dropped},
    {"shaped", .is_extra = true, .add = raft_field_add_shaped},
    {"peers", .is_extra = true, .add = raft_field_add_peers},
};

/* The columns of `status` from left to right, by their names for `-o`. */
static const char *const columns[] = {
    "id",   "name",   "process", "version",  "state",  "substate",   "term",
    "vote", "commit", "applied", "lag",      "log",    "heartbeat",  "pid",
    "udp",  "tcp",    "http",    "restarts", "digest", "member",     "faults",
    "held", "cause",  "uptime",  "cpu",      "memory", "program_pid"};

enum { FIELDS_COUNT = sizeof fields / sizeof fields[0] };

static const struct raft_field *find_field(const char *name, size_t bytes, bool is_key)
{
    for (size_t i = 0; i < FIELDS_COUNT; i++) {
        const char *own = is_key ? fields[i].key : fields[i].name;
        if (own != nullptr && strlen(own) == bytes && strncmp(own, name, bytes) == 0) {
            return &fields[i];
        }
    }
    return nullptr;
}

const struct raft_field *raft_field_find(const char *name, size_t bytes)
{
    return find_field(name, bytes, false);
}

const struct raft_field *raft_field_column(uint32_t column)
{
    if (column == 0 || column > sizeof columns / sizeof columns[0]) {
        return nullptr;
    }

    const char *name = columns[column - 1];
    return raft_field_find(name, strlen(name));
}

bool raft_field_is_number(const struct raft_field *field)
{
    return field->kind == RAFT_FIELD_COUNT || field->kind == RAFT_FIELD_I64;
}

/* Reads a value of 8 or 4 bytes, or a bool. Returns 0 for a field without VALUE(). */
static uint64_t read_value(const struct raft_field *field, const struct raft_view_node *node)
{
    const void *at = (const char *)node + field->offset;
    if (field->bytes == sizeof(uint64_t)) {
        return *(const uint64_t *)at;
    }
    if (field->bytes == sizeof(uint32_t)) {
        return *(const uint32_t *)at;
    }
    return field->bytes != 0 && *(const bool *)at;
}

bool raft_field_knows(const struct raft_view *view, const struct raft_view_node *node,
                      uint32_t known)
{
    /* A program or server shows its state only some time after its start. Until then the record is
     * that of its former process. */
    bool is_former = node->process == RAFT_SHM_PROCESS_STARTING && !raft_view_is_current(node) &&
                     !raft_view_can(view, RAFT_CAN_REPORT);
    return raft_view_knows(node, known) && !(is_former && known != 0);
}

/* The members of raft_view_node from `node` on come from the record that the node writes; they are
 * unknown without it. A digest is unknown if it is 0, or if the node is a polled server. A server
 * or program may show no promise. The restarts of a node that runs elsewhere are not seen. */
static bool is_known(const struct raft_field *field, const struct raft_view *view,
                     const struct raft_view_node *node)
{
    bool is_in_record = field->needs != 0 || field->offset >= offsetof(struct raft_view_node, node);
    bool is_lag = field->offset == offsetof(struct raft_view_node, lag);
    bool is_digest = field->offset == offsetof(struct raft_view_node, node.digest);
    bool is_promise = field->offset == offsetof(struct raft_view_node, node.promised_term) ||
                      field->offset == offsetof(struct raft_view_node, node.promised_index);
    bool is_restarts = field->offset == offsetof(struct raft_view_node, service.restarts);
    bool is_missing =
        (is_lag && node->lag < 0) ||
        (is_digest && (raft_view_is_polled(node) || node->node.digest == 0)) ||
        (is_promise && !raft_view_can(view, RAFT_CAN_REPORT) && node->node.promised_term == 0) ||
        (is_restarts && raft_view_is_connected(view));
    return !is_missing && (!is_in_record || raft_field_knows(view, node, field->needs));
}

/* -- text ---------------------------------------------------------------------------------------*/

void raft_field_print(const struct raft_field *field, const struct raft_view *view,
                      const struct raft_view_node *node, char *text, size_t bytes)
{
    const struct raft_field_cell cell = {
        .view = view, .node = node, .key = field->key, .text = text, .bytes = bytes};
    uint64_t value = read_value(field, node);
    if (!is_known(field, view, node) || (field->kind == RAFT_FIELD_NODE && value == 0)) {
        snprintf(text, bytes, "-");
    } else if (field->print != nullptr) {
        field->print(&cell);
    } else if (field->kind == RAFT_FIELD_HEX) {
        snprintf(text, bytes, "%016" PRIx64, value);
    } else {
        snprintf(text, bytes, "%s%" PRIu64, field->kind == RAFT_FIELD_NODE ? "n" : "", value);
    }
}

const char *raft_fields_format(const char *format, const struct raft_view *view,
                               const struct raft_view_node *node, char text[RAFT_FIELD_TEXT_BYTES])
{
    size_t used = 0;
    for (const char *at = format; *at != '\0' && used + 1 < RAFT_FIELD_TEXT_BYTES; at++) {
        if (*at != '{') {
            text[used++] = *at;
            continue;
        }

        size_t bytes = strcspn(at + 1, "}");
        const struct raft_field *field = find_field(at + 1, bytes, true);
        ASSERT(field != nullptr && at[bytes + 1] == '}');
        raft_field_print(field, view, node, text + used, RAFT_FIELD_TEXT_BYTES - used);
        used += strlen(text + used);
        at += bytes + 1;
    }

    text[used] = '\0';
    return text;
}

const char *raft_field_highest(const struct raft_view *view, enum raft_known field,
                               char text[RAFT_FIELD_NUMBER_BYTES])
{
    snprintf(text, RAFT_FIELD_NUMBER_BYTES, (view->unknown & field) == 0 ? "%" PRIu64 : "-",
             field == RAFT_KNOWN_TERM ? view->term : view->commit);
    return text;
}

const char *raft_field_headline_term(const struct raft_view *view,
                                     char text[RAFT_FIELD_NUMBER_BYTES])
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == nullptr) {
        return raft_field_highest(view, RAFT_KNOWN_TERM, text);
    }

    raft_field_print(raft_field_find("term", 4), view, leader, text, RAFT_FIELD_NUMBER_BYTES);
    return text;
}

[[gnu::format(printf, 2, 3)]]
static void write_text(const struct raft_field_cell *cell, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(cell->text, cell->bytes, format, arguments);
    va_end(arguments);
}

/* Prints the name, or else the id. Every command accepts both as a target. */
static void print_name(const struct raft_field_cell *cell)
{
    if (cell->node->service.name[0] != 0) {
        write_text(cell, "%s", cell->node->service.name);
    } else {
        write_text(cell, "n%u", cell->node->id);
    }
}

static void print_process(const struct raft_field_cell *cell)
{
    const struct raft_shm_service *service = &cell->node->service;
    const char *name = raft_view_process_name(cell->node);

    if (raft_view_is_down(cell->node) && service->exit_signal != 0) {
        write_text(cell, "%s: signal %d", name, service->exit_signal);
    } else if (raft_view_is_down(cell->node) && !raft_view_can(cell->view, RAFT_CAN_REPORT) &&
               (service->exit_code == RAFT_SHM_EXIT_PROGRAM ||
                service->exit_code == RAFT_SHM_EXIT_CONFIG)) { /* These codes are the adapter's. */
        write_text(cell, "%s: %s", name,
                   service->exit_code == RAFT_SHM_EXIT_PROGRAM ? "program ended" : "did not start");
    } else if (raft_view_is_down(cell->node) && service->exit_code > 0) {
        const char *reason = raft_shm_exit_text(service->exit_code);
        write_text(cell, "%s: exit %d%s%s", name, service->exit_code, reason != nullptr ? ", " : "",
                   reason != nullptr ? reason : "");
    } else {
        write_text(cell, "%s", name);
    }
}

/* Does a process run that has written its record? */
static bool has_role(const struct raft_view_node *node)
{
    bool is_alive = raft_view_is_up(node) || node->process == RAFT_SHM_PROCESS_PAUSED;
    return (is_alive || node->is_draining) && raft_view_is_current(node);
}

static void print_state(const struct raft_field_cell *cell)
{
    const struct raft_view_node *node = cell->node;
    const char *name = raft_role_name((enum raft_role)node->node.role);

    if (!has_role(node)) {
        name = "-";
    } else if (node->id == cell->view->leader) {
        name = "LEADER";
    } else if (node->stale_leader) {
        name = "stale leader";
    } else if (node->node.role == RAFT_ROLE_FOLLOWER && !raft_view_is_voter(node) &&
               raft_view_knows_voters(cell->view)) {
        bool is_local_server = raft_view_is_polled(node) && !raft_view_is_connected(cell->view);
        const char *non_member = is_local_server ? "no vote" : "no member";
        name = node->member != 0 ? raft_view_member_name(node->member) : non_member;
    }

    write_text(cell, "%s", name);
}

static void print_substate(const struct raft_field_cell *cell)
{
    enum raft_substate substate = (enum raft_substate)cell->node->node.substate;
    write_text(cell, "%s", has_role(cell->node) ? raft_substate_name(substate) : "-");
}

/* "1-7", or "..7" if the first entry is unknown. */
static void print_log(const struct raft_field_cell *cell)
{
    const struct raft_shm_node *record = &cell->node->node;
    if (!raft_field_knows(cell->view, cell->node, RAFT_KNOWN_LOG)) {
        write_text(cell, "-");
    } else if (!raft_view_can(cell->view, RAFT_CAN_SHOW_LOG) && record->last == 0) {
        write_text(cell, "empty");
    } else if (raft_view_knows(cell->node, RAFT_KNOWN_FIRST)) {
        write_text(cell, "%" PRIu64 "-%" PRIu64, record->first, record->last);
    } else {
        write_text(cell, "..%" PRIu64, record->last);
    }
}

static void print_heartbeat(const struct raft_field_cell *cell)
{
    const struct raft_view_node *node = cell->node;
    bool is_known = node->heartbeat_age_ms >= 0 && raft_view_is_up(node);
    write_text(cell, is_known ? "%s%" PRId64 " ms" : "-", node->overdue ? "!" : "",
               node->heartbeat_age_ms);
}

static void print_pid(const struct raft_field_cell *cell)
{
    uint32_t pid = !raft_view_is_connected(cell->view) ? cell->node->service.pid : 0;
    write_text(cell, pid != 0 && !raft_view_is_down(cell->node) ? "%u" : "-", pid);
}

static void print_program_pid(const struct raft_field_cell *cell)
{
    pid_t pid = raft_usage_find_program(cell->view, cell->node);
    write_text(cell, pid != 0 ? "%d" : "-", (int)pid);
}

static void add_program_pid(const struct raft_field_cell *cell)
{
    pid_t pid = raft_usage_find_program(cell->view, cell->node);
    raft_json_add_known(cell->json, cell->key, pid != 0, pid);
}

/* The key is "http", "udp" or "tcp". A transport that is not in use shows as "-". A server shows
 * "-" for each key: the table has only the ports of the process that wraps or watches it. */
static void print_endpoint(const struct raft_field_cell *cell)
{
    const struct raft_shm_service *service = &cell->node->service;
    bool is_http = strcmp(cell->key, "http") == 0;
    bool is_used =
        is_http || strcmp(cell->key, raft_transport_name(cell->view->cluster.transport)) == 0;

    struct raft_endpoint endpoint = {.port = is_http ? service->http_port : service->port};
    snprintf(endpoint.host, sizeof endpoint.host, "%.46s",
             is_http ? service->http_host : service->host);

    write_text(cell, "-");
    if (is_used && endpoint.port != 0 && !raft_view_has_servers(cell->view)) {
        raft_endpoint_text(&endpoint, cell->text, cell->bytes);
    }
}

static void print_transport(const struct raft_field_cell *cell)
{
    write_text(cell, "%s", raft_transport_name(cell->view->cluster.transport));
}

static void print_member(const struct raft_field_cell *cell)
{
    bool is_known = raft_view_knows_voters(cell->view);
    write_text(cell, "%s", is_known ? raft_view_member_name(cell->node->member) : "-");
}

bool raft_field_has_fault(const struct raft_view *view, const struct raft_fault *fault,
                          uint32_t slot)
{
    return fault->id != 0 && (raft_fault_slots(fault) >> slot & 1) != 0 &&
           !raft_fault_is_of_clients(fault, view->faults.ids);
}

/* Prints why the node cannot work, or why it is down. */
static void print_cause(const struct raft_field_cell *cell)
{
    const char *failure = raft_view_is_down(cell->node) ? cell->node->service.failure : "";
    const char *text = cell->node->cause.text[0] != '\0' ? cell->node->cause.text : failure;
    raft_text_format(cell->text, cell->bytes, "%s", text[0] != '\0' ? text : "-"); /* marks a cut */
}

static void print_version(const struct raft_field_cell *cell)
{
    write_text(cell, "%s", cell->node->version[0] != 0 ? cell->node->version : "-");
}

/* Messages and other inputs that wait: "3", or "1024, 5 lost". */
static void print_held(const struct raft_field_cell *cell)
{
    const struct raft_shm_node *record = &cell->node->node;
    uint32_t held = record->held_in + record->held_out;
    if (raft_view_is_down(cell->node) ||
        (!cell->node->frozen && held == 0 && record->held_lost == 0)) {
        write_text(cell, "-");
    } else {
        write_text(cell, record->held_lost > 0 ? "%u, %" PRIu64 " lost" : "%u", held,
                   record->held_lost);
    }
}

static void print_faults(const struct raft_field_cell *cell)
{
    write_text(cell, "-");
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &cell->view->faults.list[i];
        if (raft_field_has_fault(cell->view, fault, cell->node->slot)) {
            size_t used = cell->text[0] == '-' ? 0 : strlen(cell->text);
            snprintf(cell->text + used, cell->bytes - used, "%sf%" PRIu64, used == 0 ? "" : ",",
                     fault->id);
        }
    }
}

static void print_uptime(const struct raft_field_cell *cell)
{
    struct raft_process_usage usage;
    if (raft_usage_read(cell->view, cell->node, &usage)) {
        write_text(cell, "%s",
                   raft_duration_show(usage.uptime_ms * 1000, RAFT_DURATION_UPTIME).text);
    } else {
        write_text(cell, "-");
    }
}

static void print_cpu(const struct raft_field_cell *cell)
{
    struct raft_process_usage usage;
    if (raft_usage_read(cell->view, cell->node, &usage)) {
        write_text(cell, "%.2f s", (double)usage.cpu_us / 1e6);
    } else {
        write_text(cell, "-");
    }
}

static void print_memory(const struct raft_field_cell *cell)
{
    struct raft_process_usage usage;
    if (raft_usage_read(cell->view, cell->node, &usage)) {
        raft_usage_memory_text(usage.memory_bytes, cell->text, cell->bytes);
    } else {
        write_text(cell, "-");
    }
}

/* -- JSON ---------------------------------------------------------------------------------------*/

static void add_field(const struct raft_field *field, struct raft_json *json,
                      const struct raft_view *view, const struct raft_view_node *node)
{
    char text[RAFT_SHM_CAUSE_TEXT]; /* A cause is longer than its column. */
    uint64_t value = read_value(field, node);
    if (!is_known(field, view, node)) {
        raft_json_add_null(json, field->key);
        return;
    }

    if (field->add != nullptr) {
        const struct raft_field_cell cell = {
            .view = view, .node = node, .json = json, .key = field->key};
        field->add(&cell);
        return;
    }

    raft_field_print(field, view, node, text, sizeof text);
    bool is_missing = strcmp(text, "-") == 0;
    if (field->kind == RAFT_FIELD_BOOL) {
        raft_json_add_bool(json, field->key, value != 0);
    } else if (field->kind == RAFT_FIELD_I64) {
        raft_json_add_known(json, field->key, (int64_t)value >= 0, (int64_t)value);
    } else if (field->kind == RAFT_FIELD_COUNT) {
        raft_json_add_known(json, field->key, !is_missing, (int64_t)value);
    } else {
        raft_json_add_string(json, field->key, is_missing ? nullptr : text);
    }
}

void raft_fields_add(struct raft_json *json, const struct raft_view *view,
                     const struct raft_view_node *node, bool is_extra)
{
    for (size_t i = 0; i < FIELDS_COUNT; i++) {
        if (fields[i].is_extra == is_extra) {
            add_field(&fields[i], json, view, node);
        }
    }
}
