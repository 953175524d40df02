/* SPDX-License-Identifier: MIT
 *
 * Dispatches requests by their verb, and handles the verbs for processes: start, stop, kill, ..
 *
 * A handler acts on the nodes and sets a goal. answers.c waits for that goal.
 */
#include "supervisor/requests.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "control/control.h"
#include "shm/clients.h"
#include "shm/limits.h"
#include "supervisor/audit.h"
#include "supervisor/children.h"
#include "supervisor/commands.h"
#include "supervisor/members.h"
#include "supervisor/missed_clients.h"
#include "supervisor/ports.h"
#include "supervisor/program.h"
#include "supervisor/restore.h"
#include "supervisor/supervisor_setup.h"

enum {
    SIGNAL_MS = 5000, /* until a stop or continue signal must have worked */
    CUT_MS = 25000,   /* until all processes of a node must have ended for a power cut */
    BUILD_MS = 25000  /* how long a request waits for a user's program, whose start has no limit */
};

static raft_request_handler answer_ping, answer_environment, answer_record, answer_why, begin_nodes,
    begin_restore, begin_down;

static struct raft_json *answer_audit(struct raft_supervisor *supervisor,
                                      struct raft_client_request *request,
                                      const struct raft_json *json)
{
    raft_audit_inspect(supervisor);

    struct raft_json *answer = answer_ping(supervisor, request, json);
    if (raft_json_bool(json, "begins_test", false)) {
        raft_missed_begin_test(supervisor);
    }
    if (raft_json_bool(json, "previews", false)) {
        raft_json_add(answer, "preview", raft_missed_preview(supervisor));
    }
    if (!raft_json_bool(json, "ends_test", false)) {
        return answer;
    }

    raft_missed_end_test(supervisor);
    return raft_missed_clients_deliver(supervisor, answer);
}

static const struct verb {
    const char *name;
    raft_request_handler *begin;
    enum raft_goal goal;
    int signal; /* that each node gets; 0 = none. Only `kill` has SIGKILL, as its default. */
} verbs[] = {
    {"ping", answer_ping, RAFT_GOAL_NONE, 0},
    {"record", answer_record, RAFT_GOAL_NONE, 0},
    {"audit", answer_audit, RAFT_GOAL_NONE, 0},
    {"environment", answer_environment, RAFT_GOAL_NONE, 0},
    {"why", answer_why, RAFT_GOAL_UP, 0},
    {"start", begin_nodes, RAFT_GOAL_UP, 0},
    {"stop", begin_nodes, RAFT_GOAL_DOWN, 0},
    {"restart", begin_nodes, RAFT_GOAL_DOWN, 0},
    {"kill", begin_nodes, RAFT_GOAL_DOWN, SIGKILL},
    {"pause", begin_nodes, RAFT_GOAL_PAUSED, SIGSTOP},
    {"resume", begin_nodes, RAFT_GOAL_RESUMED, SIGCONT},
    {"restore", begin_restore, RAFT_GOAL_DOWN, 0},
    {"down", begin_down, RAFT_GOAL_DOWN, 0},
    {"partition", raft_request_fault, RAFT_GOAL_NONE, 0},
    {"link", raft_request_fault, RAFT_GOAL_NONE, 0},
    {"disk", raft_request_fault, RAFT_GOAL_NONE, 0},
    {"clock", raft_request_fault, RAFT_GOAL_NONE, 0},
    {"sync", raft_request_sync, RAFT_GOAL_NONE, 0},
    {"heal", raft_request_heal, RAFT_GOAL_NONE, 0},
    {"mirror", raft_request_mirror, RAFT_GOAL_NONE, 0},
    {"client", raft_request_client, RAFT_GOAL_NONE, 0},
    {"crash", raft_request_crash, RAFT_GOAL_NONE, 0},
    {"member", raft_request_member, RAFT_GOAL_NONE, 0},
    {"freeze", raft_request_time, RAFT_GOAL_PARKED, 0},
    {"thaw", raft_request_time, RAFT_GOAL_THAWED, 0},
    {"rate", raft_request_rate, RAFT_GOAL_NONE, 0},
    {"break", raft_request_break, RAFT_GOAL_NONE, 0},
};

struct raft_json *raft_request_start(void *context, uint32_t client, const struct raft_json *json)
{
    struct raft_supervisor *supervisor = context;
    struct raft_client_request *request = &supervisor->requests[client];
    const char *name = raft_json_string(json, "verb", "");
    const struct verb *verb = verbs;
    const struct verb *end = verbs + sizeof verbs / sizeof verbs[0];
    while (verb < end && strcmp(verb->name, name) != 0) {
        verb++;
    }
    if (verb == end) {
        return raft_control_error(EXIT_USAGE, "unknown verb \"%.40s\"", name);
    }

    bool needs_nodes = verb->begin == begin_nodes || verb->begin == begin_restore ||
                       verb->begin == raft_request_time || verb->begin == raft_request_member;
    if (needs_nodes && supervisor->leaving) {
        return raft_control_fail(name, EXIT_FALSE, "cluster %s is shutting down",
                                 supervisor->spec.name);
    }

    raft_supervisor_follow_rename(supervisor);

    char why[PATH_MAX + 256];
    bool may_start_node = strcmp(name, "start") == 0 || strcmp(name, "restart") == 0 ||
                          verb->begin == raft_request_member;
    if (may_start_node && !raft_supervisor_follow_restore(supervisor, why, sizeof why)) {
        return raft_control_fail(name, EXIT_REFUSED, "%s", why);
    }

    *request = (struct raft_client_request){
        .verb = verb->name, .goal = verb->goal, .signal = verb->signal};

    struct raft_json *answer = verb->begin(supervisor, request, json);
    if (answer != nullptr) {
        *request = (struct raft_client_request){.verb = nullptr};
    }
    return answer;
}

/* -- verbs --------------------------------------------------------------------------------------*/

static void signal_if_up(struct raft_supervisor *supervisor, struct raft_client_request *request,
                         struct raft_child *child)
{
    if (child->state != RAFT_SHM_PROCESS_UP && child->state != RAFT_SHM_PROCESS_PAUSED) {
        char why[64];
        bool waits = child->state == RAFT_SHM_PROCESS_BACKOFF;
        snprintf(why, sizeof why, "is %s, not up", raft_shm_process_name(child->state));
        if (request->signal == SIGCONT && child->state == RAFT_SHM_PROCESS_DOWN) {
            raft_text_append(why, sizeof why, "; start it with: raftctl start n%u", child->id);
        }

        raft_request_fail_node(request, child, waits ? "is down and waiting to restart" : why);
        return;
    }
    raft_child_signal(supervisor, child, request->signal);
}

static void signal_node(struct raft_supervisor *supervisor, struct raft_client_request *request,
                        struct raft_child *child)
{
    bool awaits_start = child->state == RAFT_SHM_PROCESS_BACKOFF || child->awaits_helper;
    if (raft_request_is_about_pause(request) ||
        (awaits_start && !raft_child_is_deadly(request->signal))) {
        signal_if_up(supervisor, request, child);
        return;
    }

    if (request->cut_deadline != 0) {
        raft_shm_power_set(supervisor->shm, child->slot, false);
        raft_request_begin_cut(supervisor, request, child);
        if (child->state == RAFT_SHM_PROCESS_DOWN) { /* It may still have unsynced data. */
            request->ended |= UINT64_C(1) << child->slot;
            return;
        }
    }

    if (child->state == RAFT_SHM_PROCESS_DOWN) {
        char how[RAFT_CHILD_TEXT];
        char why[RAFT_CHILD_TEXT + 32];
        raft_child_exit_text(child, how, sizeof how);
        snprintf(why, sizeof why, "is already down (%s)", child->ended > 0 ? how : "never started");
        raft_request_fail_node(request, child, why);
        return;
    }

    /* The coming exit is requested, so it must not count as a crash. */
    if (raft_child_is_deadly(request->signal)) {
        child->desired_up = false;
        child->end_asked = true;
    }
    child->sent_signal = request->signal;

    /* A node that waits for its start has no process, so the kill only cancels that start. */
    if (request->signal == SIGKILL || awaits_start) {
        raft_child_deliver(supervisor, child, RAFT_SERVICE_ASK_KILL);
        return;
    }

    raft_child_publish(supervisor, child);
    raft_child_signal(supervisor, child, request->signal);
    if (raft_child_is_deadly(request->signal) && child->state == RAFT_SHM_PROCESS_PAUSED) {
        raft_child_signal(supervisor, child, SIGCONT); /* A paused process handles no signal. */
    }
}

/* Reads the nodes of a request, in their order; returns nullptr or the error. */
static struct raft_json *read_nodes(struct raft_supervisor *supervisor,
                                    struct raft_client_request *request,
                                    const struct raft_json *json)
{
    const struct raft_json *nodes = raft_json_get(json, "nodes");
    size_t count = raft_json_count(nodes);
    if (count < 1 || count > RAFT_NODES_MAX) {
        return raft_control_fail(request->verb, EXIT_USAGE, "no nodes given");
    }

    for (request->count = 0; request->count < count; request->count++) {
        request->ids[request->count] = (raft_id)raft_json_integer_at(nodes, request->count, 0);
    }
    return raft_request_slots(supervisor, request, json, "nodes", &request->slots);
}

/* Sets the signal of `kill`, and the goal that follows from it. False: there is no such signal. */
static bool read_signal(struct raft_client_request *request, const struct raft_json *json)
{
    int64_t signal = raft_json_integer(json, "signal", SIGKILL);
    if (signal < 1 || signal >= NSIG) {
        return false;
    }

    request->signal = (int)signal;
    request->is_torn = raft_json_bool(json, "torn", false);
    bool cuts_power =
        signal == SIGKILL && (request->is_torn || raft_json_bool(json, "power", false));
    request->cut_deadline = cuts_power ? raft_clock_ms() + CUT_MS : 0;

    if (signal == SIGSTOP || signal == SIGCONT) {
        request->goal = signal == SIGSTOP ? RAFT_GOAL_PAUSED : RAFT_GOAL_RESUMED;
    } else {
        request->goal = raft_child_is_deadly((int)signal) ? RAFT_GOAL_DOWN : RAFT_GOAL_NONE;
    }
    return true;
}

static bool is_at_goal(enum raft_goal goal, const struct raft_child *child)
{
    static const enum raft_shm_process states[] = {
        [RAFT_GOAL_UP] = RAFT_SHM_PROCESS_UP,
        [RAFT_GOAL_DOWN] = RAFT_SHM_PROCESS_DOWN,
        [RAFT_GOAL_PAUSED] = RAFT_SHM_PROCESS_PAUSED,
        [RAFT_GOAL_RESUMED] = RAFT_SHM_PROCESS_UP,
    };
    return goal != RAFT_GOAL_NONE && child->state == states[goal];
}

/* This node is being stopped, so a restart that still waits for its end must not start it. */
static void cancel_restarts(struct raft_supervisor *supervisor, const struct raft_child *child)
{
    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        struct raft_client_request *other = &supervisor->requests[i];
        if (other->restart && ((other->slots & ~other->failed) >> child->slot & 1) != 0) {
            raft_request_fail_node(other, child, RAFT_STOPPED_MEANWHILE);
        }
    }
}

/* Signals or starts one node. The caller stops the nodes, because it stops them all at once. */
static void begin_node(struct raft_supervisor *supervisor, struct raft_client_request *request,
                       struct raft_child *child)
{
    if (!request->restart && is_at_goal(request->goal, child)) {
        request->already |= UINT64_C(1) << child->slot;
    }

    if (request->signal != 0) {
        signal_node(supervisor, request, child);
    } else if (request->goal == RAFT_GOAL_UP) {
        raft_child_start(supervisor, child);
    }

    bool stays_down = request->goal == RAFT_GOAL_DOWN && !request->restart;
    if (stays_down && !raft_request_has_failed(request, child)) {
        cancel_restarts(supervisor, child);
    }
}

/* Returns how long a request may wait for its nodes. 0: it needs no limit, because the wait ends by
 * itself. timeout_ms is that of the client; 0 = not given. */
static uint64_t choose_wait_ms(const struct raft_spec *spec,
                               const struct raft_client_request *request, uint64_t timeout_ms)
{
    /* A second signal may undo a pause or a resume. */
    if (raft_request_is_about_pause(request)) {
        return SIGNAL_MS;
    }

    /* A process may catch the signal. */
    if (request->signal != 0 && request->signal != SIGKILL) {
        return timeout_ms != 0 ? timeout_ms : RAFT_STOP_MS;
    }

    /* Only a user's program or a node with a held disk may never become ready. */
    if (!raft_spec_runs_program(spec) && !spec->disk_faults) {
        return 0;
    }

    /* The timeout of a restart is the grace period of its stop. The start comes after that. */
    if (request->restart) {
        return timeout_ms + BUILD_MS;
    }

    if (request->goal == RAFT_GOAL_UP) {
        return timeout_ms != 0 ? timeout_ms : BUILD_MS;
    }
    return 0;
}

/* Begins start, stop, restart, kill, pause or resume. Returns an error, or nullptr to answer later.
 */
static struct raft_json *begin_nodes(struct raft_supervisor *supervisor,
                                     struct raft_client_request *request,
                                     const struct raft_json *json)
{
    struct raft_json *error = read_nodes(supervisor, request, json);
    if (error != nullptr) {
        return error;
    }

    int64_t timeout_ms = raft_json_integer(json, "timeout_ms", 0);
    bool is_kill = request->signal == SIGKILL;
    if (timeout_ms < 0 || (is_kill && !read_signal(request, json))) {
        return raft_control_fail(request->verb, EXIT_USAGE, "invalid signal or timeout");
    }

    request->restart = strcmp(request->verb, "restart") == 0;

    /* Stop no node that could not start again. */
    char why[2 * RAFT_CHILD_TEXT];
    if (request->restart && !raft_program_fits(supervisor, request->ids[0], why, sizeof why)) {
        return raft_control_error(EXIT_FALSE, "nothing was stopped: %s", why);
    }

    if (request->restart || request->goal == RAFT_GOAL_UP) {
        error = raft_commands_change(supervisor, request, json);
    }
    if (error != nullptr) {
        return error;
    }

    request->seq = raft_supervisor_report_command(supervisor, json);
    for (uint32_t i = 0; i < request->count; i++) {
        begin_node(supervisor, request, raft_child_find(supervisor, request->ids[i]));
    }

    if (request->signal == 0 && request->goal == RAFT_GOAL_DOWN) {
        raft_children_stop(supervisor, request->slots, (uint64_t)timeout_ms);
    }

    uint64_t wait_ms = choose_wait_ms(&supervisor->spec, request, (uint64_t)timeout_ms);
    if (wait_ms != 0) {
        request->deadline = raft_clock_ms() + wait_ms;
    }
    return nullptr;
}

static struct raft_json *begin_restore(struct raft_supervisor *supervisor,
                                       struct raft_client_request *request,
                                       const struct raft_json *json)
{
    char why[2 * RAFT_CHILD_TEXT];
    if (!raft_program_fits(supervisor, supervisor->children[0].id, why, sizeof why)) {
        return raft_control_error(EXIT_FALSE, "nothing was stopped: %s", why);
    }

    return begin_nodes(supervisor, request, json);
}

static struct raft_json *answer_ping(struct raft_supervisor *supervisor,
                                     struct raft_client_request *, const struct raft_json *)
{
    struct raft_json *answer = raft_control_ok(raft_shm_seq(supervisor->shm));
    raft_json_add_string(answer, "cluster", supervisor->spec.name);
    raft_json_add_integer(answer, "pid", getpid());
    return answer;
}

/* Writes the event of a command that does its work without the supervisor. */
static struct raft_json *answer_record(struct raft_supervisor *supervisor,
                                       struct raft_client_request *, const struct raft_json *json)
{
    return raft_control_ok(raft_supervisor_report_command(supervisor, json));
}

static struct raft_json *answer_environment(struct raft_supervisor *supervisor,
                                            struct raft_client_request *, const struct raft_json *)
{
    struct raft_json *answer = raft_control_ok(raft_shm_seq(supervisor->shm));
    struct raft_json *variables = raft_json_add_array(answer, "variables");
    for (char **variable = environ; variable != nullptr && *variable != nullptr; variable++) {
        raft_json_add_string(variables, nullptr, *variable);
    }
    return answer;
}

static struct raft_json *begin_down(struct raft_supervisor *supervisor,
                                    struct raft_client_request *request,
                                    const struct raft_json *json)
{
    int64_t timeout = raft_json_integer(json, "timeout_ms", 0);

    request->is_down = true;
    request->seq = raft_supervisor_report_command(supervisor, json);
    raft_members_copy(supervisor); /* The next start needs the present voters. */
    supervisor->leaving = true;

    /* The nodes read this flag when they get the signal (server/handover.c). */
    supervisor->record.going_down = 1;
    raft_shm_cluster_write(supervisor->shm, &supervisor->record);
    raft_children_stop(supervisor, UINT64_MAX, timeout > 0 ? (uint64_t)timeout : 0);
    return nullptr;
}

/* Answers for each of these nodes that is down why it did not start. */
static struct raft_json *answer_why(struct raft_supervisor *supervisor,
                                    struct raft_client_request *request,
                                    const struct raft_json *json)
{
    struct raft_json *error = read_nodes(supervisor, request, json);
    if (error != nullptr) {
        return error;
    }

    for (uint32_t i = 0; i < request->count; i++) {
        raft_request_fail_if_ended(request, raft_child_find(supervisor, request->ids[i]));
    }

    raft_ports_advise(supervisor, request);
    if (raft_spec_runs_program(&supervisor->spec) &&
        request->failed != 0) { /* Its reason may be cut. */
        raft_text_append(request->refused, sizeof request->refused,
                         " (raftctl logs n%u shows its full output)", request->ids[0]);
    }

    struct raft_json *answer = raft_control_ok(raft_shm_seq(supervisor->shm));
    raft_json_add_string(answer, "text", request->refused);
    return answer;
}
