/* SPDX-License-Identifier: MIT
 *
 * Makes a server with ports, such as etcd, look like a node to the event loop. `server_kind` at the
 * end lists the callbacks (node/kind.h). They connect five parts:
 *
 *     program  the server's own process; adapter.lines.program is nullptr if none runs here
 *     relay    carries its traffic and makes its socket calls; server.relay may be nullptr too
 *     probes   ask it for its state, which becomes the status of the node
 *     wire     decodes the messages of etcd, if the recipe says so; they add to the status
 *     traffic  checks the messages of any other server; they become the status unless probes
 *              show the state of Raft
 *
 * A frozen program still runs, but its clock stands still. When the user lets one input pass (a
 * "step"), the node waits until the program has processed it.
 *
 * A leader of etcd hands over before it ends, and an instance of an application may lead until it
 * has exited. Messages and probes need the loop, so terminate() stops such a program first, and
 * poll_parts() ends the node when the program is gone. destroy() stops any other program.
 */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "probes.h"
#include "raft/known.h"
#include "shm/cause.h"
#include "shm/limits.h"
#include "supervisor/clean_end.h"
#include "traffic.h"
#include "wire.h"

enum { STEP_MS = 200 };     /* the longest wait for a frozen program to process one input */
enum { CHECK_MS = 10 };     /* between two checks of await_others_if_leader() */
enum { REQUEST_POLLS = 2 }; /* a request needs one poll to connect, and one to send */
enum { NOTICE_MS = 100 };   /* the time for a program to notice that another has ended */

struct server server;
static bool is_terminated; /* the program has got SIGTERM */

void server_tell_change(struct raft_shm_event event, const char *text)
{
    event.type = RAFT_SHM_EVENT_CLUSTER;
    event.node = adapter.common.id;
    (void)snprintf(event.text, sizeof event.text, "%s", text);
    (void)raft_shm_event_write(adapter.shm, adapter.slot, &event);
}

/* Adds server.ready to the relay's epoll set, or removes it. server.ready is readable when the
 * program or a probe needs work. While it is in the set, polling the relay finds that work too. */
static void change_ready_watch(int operation)
{
    struct epoll_event event = {.events = EPOLLIN};
    if (server.relay != nullptr) { /* The call fails if the set is already as wanted. */
        (void)epoll_ctl(raft_relay_fd(server.relay), operation, server.ready, &event);
    }
}

/* Runs the relay. Returns whether the program had made a socket call. */
static bool poll_relay(void)
{
    return server.relay != nullptr && (raft_relay_poll(server.relay) & RAFT_RELAY_CALLED) != 0;
}

void server_wait(int ms)
{
    struct pollfd fds[] = {
        {.fd = adapter.lines.ready, .events = POLLIN},
        {.fd = server.relay != nullptr ? raft_relay_fd(server.relay) : -1, .events = POLLIN}};
    change_ready_watch(EPOLL_CTL_DEL); /* The probes are not served here. */
    (void)poll(fds, 2, ms);            /* The caller checks what has happened. */
    change_ready_watch(EPOLL_CTL_ADD);
    (void)poll_relay();
}

/* Copies a line of the program's log. A line in JSON is shortened to "msg: error". Returns the end
 * of the copy. */
static char *copy_line(char *to, const char *line, size_t length)
{
    struct raft_json *json = nullptr;
    char why[128];
    bool is_json = *line == '{' && raft_json_parse(line, length, &json, why, sizeof why) == RAFT_OK;
    const char *message = is_json ? raft_json_string(json, "msg", "") : "";
    const char *error = raft_json_string(json, "error", "");

    if (*message != 0) {
        (void)snprintf(to, length + 1, "%s%s%s\n", message, *error != 0 ? ": " : "", error);
    } else {
        (void)snprintf(to, length + 1, "%.*s", (int)length, line);
    }

    raft_json_free(&json);
    return to + strlen(to);
}

/* Copies the lines without a beginning such as "2026-01-31 12:00:00.5 C | ". Free the result. */
static char *drop_time_stamps(const char *lines)
{
    char *text = raft_malloc(strlen(lines) + 1);
    char *end = text;
    while (*lines != 0) {
        /* The first %n follows the date and time, the second an optional level such as "C | ". */
        int stamp = 0;
        (void)sscanf(lines,
                     "%*4[0-9]%*1[-/]%*[-/0-9]%*1[ T]%*[0-9:.,Z]%*[ ]%n%*1[A-Z]%*1[ ]|%*[ ]%n",
                     &stamp, &stamp);
        lines += stamp;

        size_t length = strcspn(lines, "\n");
        if (lines[length] != 0) {
            length++;
        }
        end = copy_line(end, lines, length);
        lines += length;
    }

    *end = 0;
    return text;
}

static bool is_intended_exit(int code, int signal)
{
    const struct raft_recipe_exit *intended = &probes.recipe.intended_exit;
    int cause = raft_exit_find_signal(code, signal);
    if (raft_is_crash_signal(cause) && cause != SIGABRT) {
        return false;
    }

    if (intended->has_code && (int)intended->code != (signal != 0 ? 128 + signal : code)) {
        return false;
    }
    return intended->log[0] != 0 ? probes_match(intended->log, adapter_errors())
                                 : intended->has_code;
}

bool server_read_output(char *why, size_t why_bytes)
{
    int code = 0;
    int signal = 0;

    /* The end is checked before the output is read, so that the last lines are not missed. */
    bool has_ended = raft_program_has_ended(adapter.lines.program, &code, &signal);
    (void)lines_fill(&adapter.lines);

    /* The door is asked last, because it may have caused that end. */
    const char *failure = access_poll();
    if (failure != nullptr) {
        (void)snprintf(why, why_bytes, "%s", failure);
        return true;
    }

    server.is_exit_intended = has_ended && is_intended_exit(code, signal);
    server.is_removed = has_ended && signal == 0 &&
                        (voters_was_removed(adapter_errors()) || (code == 0 && voters_has_left()));
    if (server.is_removed) {
        (void)snprintf(why, why_bytes, "%s",
                       voters_are_stored()
                           ? "it has ended because it was removed from the cluster; "
                             "it cannot be started again"
                           : "it is no voter, and has ended without an error");
    } else if (has_ended) {
        char *errors = drop_time_stamps(adapter_errors());
        raft_adapter_explain_end(errors, code, signal, why, why_bytes);
        free(errors);
    }

    return has_ended;
}

void server_rest(void)
{
    if (adapter.lines.program != nullptr && adapter_is_frozen()) {
        raft_program_serve(adapter.lines.program, STEP_MS, poll_relay);
    }
}

static bool is_other_stopping(void)
{
    struct raft_shm_service other;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (slot != adapter.slot && raft_shm_service_read(adapter.shm, slot, &other) &&
            other.process == RAFT_SHM_PROCESS_STOPPING) {
            return true;
        }
    }

    return false;
}

static bool is_leading(const struct raft_node *node)
{
    struct raft_node_status status;
    raft_node_status(node, &status);
    return adapter.lines.program != nullptr && status.core.role == RAFT_ROLE_LEADER;
}

/* A leader waits until the other stopping nodes have ended, because etcd would wait 7 s for one of
 * them to take over. */
static void await_others(void)
{
    uint64_t began = raft_clock_ms();
    uint64_t seen = began; /* when another node was last seen stopping */

    /* The wait ends NOTICE_MS after another node was last seen stopping, or when that has taken
     * RAFT_HANDOVER_MS. */
    while (raft_clock_ms() < seen + NOTICE_MS && seen < began + RAFT_HANDOVER_MS) {
        if (is_other_stopping()) {
            seen = raft_clock_ms();
        }
        server_wait(CHECK_MS);
        (void)lines_fill(&adapter.lines); /* only for the log */
    }
}

/* The relay goes on meanwhile, so that a leader can hand over. The supervisor limits the time. */
static void stop_program(void)
{
    char unused[RAFT_SHM_TEXT];
    raft_program_terminate(adapter.lines.program, adapter_read_shown());
    while (!server_read_output(unused, sizeof unused)) {
        server_wait(-1);
    }

    raft_relay_close(&server.relay);
    (void)access_poll();
    raft_door_close(&server.door);

    /* A program that gives up its lease when it stops may exit as it does after losing it. */
    if (server.is_exit_intended) {
        adapter_end_program();
        return;
    }
    adapter_end_after_stop((int)probes.recipe.stop_code);
}

static struct raft_node *create(void *, const struct raft_node_options *options,
                                const struct raft_node_ports *ports)
{
    struct raft_node_options present = *options; /* Its configuration has the founders. */
    if (!raft_spec_is_connected(&server.parts->spec)) {
        present.config = nodes_list_members();
    }

    adapter.common.options = present;
    adapter.common.comms = ports->comms;
    wire_create(&present, ports);
    return &adapter.common.base;
}

static enum raft_error start(struct raft_node *node, raft_time now)
{
    adapter.common.now = now;

    if (server.relay != nullptr) {
        raft_relay_set_gate(server.relay, raft_gate_of(adapter.common.comms));
    }
    change_ready_watch(EPOLL_CTL_ADD);

    wire_start();
    traffic_start();
    return raft_comms_start(adapter.common.comms, raft_node_receive, node);
}

static void destroy(struct raft_node *node)
{
    if (server.relay != nullptr) {
        raft_relay_set_gate(server.relay, nullptr);
    }

    /* The observers of the traffic are freed already, and the relay goes on during the wait. */
    bool leads = is_leading(node) && !is_terminated;
    traffic_stop();
    if (leads) {
        await_others();
    }

    wire_stop();
    probes_close();
    raft_comms_stop(adapter.common.comms);

    if (adapter.lines.program != nullptr) {
        stop_program();
    }
}

static enum raft_shm_exit name_exit(void)
{
    if (server.is_removed) {
        return RAFT_SHM_EXIT_REMOVED;
    }
    return server.is_exit_intended ? (enum raft_shm_exit)RAFT_EXIT_INTENDED : RAFT_SHM_EXIT_PROGRAM;
}

/* Serves the relay, the program's output, the probes and the wire. If the program has ended, it
 * ends this process too. */
static void poll_parts(struct raft_node *)
{
    char text[RAFT_SHM_TEXT];

    /* With a relay, output and probes are read only if server.ready is readable. A frozen node
     * always reads them: epoll learns late of output to a terminal, and a step must show it. */
    bool has_work = server.relay == nullptr ||
                    (raft_relay_poll(server.relay) & RAFT_RELAY_CALLER_READY) != 0 ||
                    adapter_is_frozen();

    if (has_work) {
        wire_forget_probed();
    }

    if (has_work && adapter.lines.program != nullptr && server_read_output(text, sizeof text)) {
        if (!is_terminated) {
            enum raft_shm_exit reason = name_exit();
            raft_door_close(&server.door);
            adapter_publish_end(reason, text);
            adapter_end(reason);
        }
        kill(getpid(), SIGTERM); /* Repeats the signal that terminate() has put off. */
    }

    if (has_work) {
        probes_poll();
    }
    wire_poll();
}

/* A shortcut for traffic that only needs to be carried. Returns false if a whole turn of the loop
 * is needed, as it always is with the wire: decoded messages change the status. */
static bool run_relay_only(struct raft_node *)
{
    return server.relay != nullptr && !wire_is_used() && raft_relay_poll(server.relay) == 0 &&
           !traffic_has_news();
}

static void run(struct raft_node *node)
{
    server_rest();
    poll_parts(node);
}

/* Lets a frozen program process a request or a message, so that the step shows what it causes. */
static void process_input_if_frozen(void)
{
    bool is_step = raft_gate_is_closed(raft_gate_of(adapter.common.comms));
    for (int i = 0; i < REQUEST_POLLS && is_step; i++) {
        probes_poll();
        server_rest();
    }
}

static void submit(struct raft_node *node, const struct raft_session_name *name,
                   struct raft_span command, raft_node_done done, void *context)
{
    clients_submit(node, name, command, done, context);
    process_input_if_frozen();
}

static void receive(void *, const struct raft_packet *packet, const struct raft_address *from)
{
    if (packet->kind == RAFT_PACKET_REQUEST) {
        clients_receive(packet, from);
    }

    wire_receive(packet);
    if (packet->kind == RAFT_PACKET_REQUEST || packet->kind == RAFT_PACKET_LINE) {
        process_input_if_frozen();
    }
}

/* Raft does not store the commit index, so a restart lowers it. A script may restart its server
 * unseen. The sign of that is a newly opened port, or without a relay a probe without an answer.
 * From then on, the commit index is marked as unknown until it has reached its former value. */
static void hide_lower_commit(struct raft_node_status *status)
{
    static raft_index highest;
    static raft_index former; /* the highest one before the last sign of a restart */
    static uint32_t ports;

    uint32_t count = server.relay != nullptr ? raft_relay_count_ports(server.relay) : 0;
    bool is_silent = (status->unknown & RAFT_SHM_SILENT) != 0;
    bool may_have_restarted = server.relay != nullptr ? count != ports : is_silent;
    if (may_have_restarted) {
        former = adapter.lines.program != nullptr ? highest : 0;
    }

    ports = count;
    highest = MAX(highest, status->core.commit);
    if (status->core.commit < former) {
        status->unknown |= RAFT_KNOWN_COMMIT;
    }
}

struct raft_node_status server_unknown_status(void)
{
    return (struct raft_node_status){
        .core = {.id = adapter.common.id, .config = adapter.common.options.config},
        .unknown = RAFT_KNOWN_ALL};
}

static void read_status(const struct raft_node *, struct raft_node_status *status)
{
    *status = server_unknown_status();

    if (probes.recipe.reads_traffic) {
        traffic_status(status);
        probes_hide_unprepared(status);
        probes_add_applied(status);
        status->core.config = voters_list_members();
        split_hide_state(status);
        return;
    }

    if (!wire_recall_probed(status)) {
        probes_status(status);
    }
    hide_lower_commit(status);
    wire_status(status);
    split_hide_state(status);
}

/* A signal asks the node to end. Returns true if that is put off until the program has exited. */
static bool terminate(struct raft_node *node)
{
    bool hands_over = wire_is_used() && is_leading(node);
    if (is_terminated || (!hands_over && raft_spec_has_votes(&server.parts->spec))) {
        return false;
    }

    if (hands_over) {
        await_others();
    }
    raft_program_terminate(adapter.lines.program, adapter_read_shown());
    is_terminated = true;
    return true;
}

/* Whether a raftnode that runs elsewhere has lost its data, and so waits for a new vote. */
static bool is_unregistered(const struct raft_node *)
{
    return probes.lacks_vote;
}

static struct raft_node_wait find_wait(struct raft_node *node)
{
    return (struct raft_node_wait){.kind =
                                       is_unregistered(node) ? RAFT_WAIT_VOTE : RAFT_WAIT_NOTHING};
}

static int get_fd(const struct raft_node *)
{
    return server.relay != nullptr ? raft_relay_fd(server.relay) : server.ready;
}

const struct raft_node_kind server_kind = {
    .create = create,
    .start = start,
    .destroy = destroy,
    .advance = adapter_advance,
    .timer = adapter_find_timer,
    .run = run,
    .receive = receive,
    .submit = submit,
    .status = read_status,
    .timeout = traffic_find_timeout,
    .count = wire_count,
    .timer_name = adapter_name_timer,
    .is_unregistered = is_unregistered,
    .wait = find_wait,
    .fd = get_fd,
    .poll = poll_parts,
    .pass = run_relay_only,
    .terminate = terminate,
    .explain = wire_explain,
    .tail = wire_tail,
};
