/* SPDX-License-Identifier: MIT
 *
 * Handles the requests on a node's control socket.
 *
 * Some of them are answered later: `log` and `terms` when the log's thread has read the entries,
 * `transfer` when the leadership has moved or stays, `step` and the like when the input's writes
 * are on disk.
 */
#include "control/control.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "control/server.h"
#include "faults/disks.h"
#include "server/internal.h"
#include "server/run_search.h"
#include "shm/event_text.h"

enum { LOG_ENTRIES_DEFAULT = 20, LOG_ENTRIES_MAX = 1000, LOG_READ_BYTES = RAFT_RECORD_BYTES_MAX };
enum { RETRY_MS = 1000 };

/* The unanswered request of one client. Each group of fields is headed by its verbs. */
struct pending {
    /* log, terms */
    uint64_t token; /* of the read that it waits for; 0 = none */
    /* terms */
    struct raft_run_search *search; /* owned; nullptr = none */
    /* log */
    raft_index next; /* the next entry to add to the answer */
    raft_index last; /* the last one that was requested */
    bool omits_commands;
    struct raft_json *answer;  /* so far */
    struct raft_json *entries; /* its list */
    /* transfer */
    raft_id transfer_to; /* 0 = none */
    uint64_t seq;        /* of its command event */
    /* step, pass, poke, campaign */
    struct raft_json *step_answer; /* waits until the writes are on disk; nullptr = none */
};

struct raft_server_control {
    struct raft_server *server;
    struct raft_control_server *clients; /* nullptr: no socket */
    char *path;
    uint64_t retry_ms;   /* raft_clock_ms() of the next attempt to make the socket; 0 = none */
    uint64_t last_token; /* a token matches a read of the log with its result */
    struct pending pending[RAFT_CONTROL_CLIENTS_MAX];
};

static struct raft_json *start_request(void *context, uint32_t client,
                                       const struct raft_json *request);

struct raft_server_control *raft_server_control_create(struct raft_server *server)
{
    struct raft_server_control *control = raft_calloc(1, sizeof *control);
    control->server = server;
    return control;
}

static void serve_clients(void *context)
{
    struct raft_server_control *control = context;
    raft_control_server_run(control->clients);
}

static enum raft_error open_socket(struct raft_server_control *control, const char *path,
                                   char *message, size_t message_bytes)
{
    enum raft_error error = raft_control_server_open(path, start_request, control,
                                                     &control->clients, message, message_bytes);
    control->retry_ms = error == RAFT_OK ? 0 : raft_clock_ms() + RETRY_MS;
    if (error != RAFT_OK) {
        return error;
    }

    raft_server_loop_watch(control->server->loop, raft_control_server_fd(control->clients),
                           RAFT_SERVER_LATER, serve_clients, control);
    return RAFT_OK;
}

enum raft_error raft_server_control_open(struct raft_server_control *control, const char *path,
                                         char *message, size_t message_bytes)
{
    /* A full XFS makes no new file, not even a socket. Clients can delete data without one. */
    enum raft_error error = open_socket(control, path, message, message_bytes);
    if (error == RAFT_FULL) {
        raft_errors_say(
            control->server->errors, RAFT_LINE_NOTICE,
            "warning: %s. The node runs without this socket until disk space is available",
            message);
    } else if (error != RAFT_OK) {
        return error;
    }

    control->path = raft_strdup(path);
    return RAFT_OK;
}

uint64_t raft_server_control_accepts_failed(const struct raft_server_control *control)
{
    return control->clients == nullptr ? 0 : raft_control_server_accepts_failed(control->clients);
}

void raft_server_control_free(struct raft_server_control **control)
{
    struct raft_server_control *ended = *control;
    if (ended->path != nullptr) {
        (void)unlink(ended->path); /* it may be gone with its folder */
    }

    raft_control_server_free(&ended->clients, 0);
    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        free(ended->pending[i].search);
        raft_json_free(&ended->pending[i].answer);
        raft_json_free(&ended->pending[i].step_answer);
    }

    free(ended->path);
    free(ended);
    *control = nullptr;
}

/* -- the verbs ----------------------------------------------------------------------------------*/

static struct raft_json *answer_ping(struct raft_server *server, const struct raft_json *)
{
    struct raft_json *answer = raft_control_ok(raft_shm_seq(server->options.shm));
    raft_json_add_integer(answer, "id", server->options.node.core.id);
    raft_json_add_integer(answer, "pid", server->publisher.record.pid);
    return answer;
}

uint64_t raft_server_publish_command(struct raft_server *server, const struct raft_json *request,
                                     enum raft_shm_change change)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_COMMAND, .data.change = change};
    char text[RAFT_SHM_TEXT];
    (void)snprintf(text, sizeof text, "%s n%u", raft_json_string(request, "verb", ""),
                   server->options.node.core.id);
    raft_shm_event_set_text(&event, raft_json_string(request, "text", text));
    return raft_server_publish_event(&server->publisher, &event);
}

/* Changes the members. It writes no command event, because the supervisor has written one. */
static struct raft_json *answer_change(struct raft_server *server, const struct raft_json *request)
{
    int64_t ms = raft_json_integer(request, "heard_within_ms", 0); /* node/change.h */
    return raft_server_answer_change(server, request,
                                     ms >= 0 && ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX);
}

/* Returns an error, or nullptr if the transfer has begun. "to" is 0 if the leader may choose. */
static struct raft_json *start_transfer(struct raft_server *server, const struct raft_json *request,
                                        struct pending *pending)
{
    int64_t to = raft_json_integer(request, "to", 0);
    raft_id chosen = 0;
    if (to < 0 || to > UINT32_MAX) {
        return raft_control_error(EXIT_USAGE, "there is no node %lld", (long long)to);
    }

    uint64_t seq = raft_server_publish_command(server, request, RAFT_SHM_CHANGE_NONE);
    enum raft_refusal refusal = raft_node_transfer(server->node, (raft_id)to, &chosen);
    if (refusal != RAFT_REFUSAL_NONE) {
        return raft_server_answer_refused_transfer(refusal, server->options.node.core.id,
                                                   (raft_id)to);
    }

    pending->transfer_to = chosen != 0 ? chosen : (raft_id)to;
    pending->seq = seq;
    return nullptr;
}

/* Returns the answer to a transfer that is over, else nullptr. */
static struct raft_json *finish_transfer(struct pending *pending,
                                         const struct raft_node_status *status)
{
    raft_id to = pending->transfer_to;
    if (status->core.transferee != 0) {
        return nullptr;
    }

    pending->transfer_to = 0;

    /* The transfer is over. If this node still leads, it has failed. */
    if (status->core.role == RAFT_ROLE_LEADER) {
        return raft_control_error(EXIT_FALSE, "n%u did not take over in time; n%u still leads", to,
                                  status->core.id);
    }

    struct raft_json *answer = raft_control_ok(pending->seq);
    raft_json_add_integer(answer, "to", to);
    return answer;
}

static void add_entries(const struct raft_node *node, struct pending *pending,
                        const struct raft_entry *entries, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (pending->omits_commands && entries[i].type == RAFT_ENTRY_COMMAND) {
            continue;
        }

        struct raft_span command = raft_node_payload(node, &entries[i]);
        raft_json_add(pending->entries, nullptr, raft_server_render_entry(&entries[i], command));
    }
    pending->next += count;
}

/* Adds the entries that are in memory, and asks the log's thread for the first one that is not.
 * Returns the answer once it is complete, else nullptr. */
static struct raft_json *collect_entries(struct raft_server_control *control,
                                         struct pending *pending)
{
    struct raft_entry entries[LOG_ENTRIES_MAX];
    while (pending->next <= pending->last) {
        uint32_t count = raft_node_tail(control->server->node, pending->next, pending->last,
                                        entries, LOG_ENTRIES_MAX);
        if (count == 0) {
            pending->token = ++control->last_token;
            raft_server_log_read(control->server->log_thread, pending->token, pending->next,
                                 pending->last, LOG_READ_BYTES);
            return nullptr;
        }

        add_entries(control->server->node, pending, entries, count);
    }

    struct raft_json *answer = pending->answer;
    pending->answer = nullptr;
    pending->token = 0;
    return answer;
}

/* "first" and "last" of the request count from the end of the log if they are negative. */
static struct raft_json *start_log(struct raft_server *server, const struct raft_json *request,
                                   struct pending *pending)
{
    struct raft_node_status status;
    raft_node_status(server->node, &status);
    raft_index end = status.core.last;
    raft_index start = end == 0 ? 1 : status.first;

    raft_index first = raft_server_find_index(
        raft_json_integer(request, "first", -LOG_ENTRIES_DEFAULT), start, end);
    raft_index last = raft_server_find_index(raft_json_integer(request, "last", -1), 0, end);
    last = MIN(last, end);

    /* A longer range is cut, and "more" tells the client to ask for the rest. */
    bool has_more = last >= first && last - first >= LOG_ENTRIES_MAX;
    pending->next = first;
    pending->omits_commands = !raft_json_bool(request, "commands", true);
    pending->last = has_more ? first + LOG_ENTRIES_MAX - 1 : last;

    pending->answer = raft_control_ok(raft_shm_seq(server->options.shm));
    pending->entries = raft_json_array();
    raft_json_add_count(pending->answer, "first", status.first);
    raft_json_add_count(pending->answer, "last", end);
    raft_json_add_count(pending->answer, "commit", status.core.commit);
    raft_json_add_count(pending->answer, "durable", status.core.durable);
    raft_json_add_bool(pending->answer, "more", has_more);
    raft_json_add(pending->answer, "entries", pending->entries);

    return collect_entries(server->control, pending);
}

/* Returns the answer once the search is complete, else nullptr. */
static struct raft_json *search_runs(struct raft_server_control *control, struct pending *pending)
{
    struct raft_server *server = control->server;
    raft_index wanted = raft_run_search_continue(pending->search, server->node);
    if (wanted != 0) {
        pending->token = ++control->last_token;
        raft_server_log_read(server->log_thread, pending->token, wanted, wanted, LOG_READ_BYTES);
        return nullptr;
    }

    struct raft_json *answer = raft_control_ok(raft_shm_seq(server->options.shm));
    raft_run_search_render(pending->search, answer);
    free(pending->search);
    pending->search = nullptr;
    pending->token = 0;
    return answer;
}

static struct raft_json *start_terms(struct raft_server *server, const struct raft_json *,
                                     struct pending *pending)
{
    pending->search = raft_calloc(1, sizeof *pending->search);
    raft_run_search_begin(pending->search, server->node);
    return search_runs(server->control, pending);
}

/* A verb has either answer() or start(). start() returns nullptr if the answer comes later. */
static const struct node_verb {
    const char *name;
    raft_server_verb *answer;
    struct raft_json *(*start)(struct raft_server *server, const struct raft_json *request,
                               struct pending *pending);
    bool needs_running; /* a frozen node refuses it */
    bool is_step;       /* a frozen node delays the answer until its writes are on disk */
} verbs[] = {
    {"ping", .answer = answer_ping},
    {"inspect", .answer = raft_server_answer_inspect},
    {"log", .start = start_log},
    {"terms", .start = start_terms},
    {"campaign", .answer = raft_server_answer_campaign, .is_step = true},
    {"transfer", .start = start_transfer, .needs_running = true},
    {"snapshot", .answer = raft_server_answer_snapshot, .needs_running = true},
    {"change", .answer = answer_change, .needs_running = true},
    {"held", .answer = raft_server_answer_held},
    {"step", .answer = raft_server_answer_step, .is_step = true},
    {"pass", .answer = raft_server_answer_pass, .is_step = true},
    {"poke", .answer = raft_server_answer_poke, .is_step = true},
};

/* Returns nullptr if the answer comes later. A node is frozen if its gate is closed. Only then does
 * a step wait for the disk: in a running node, other clients may keep the disk busy for ever. */
static struct raft_json *run_verb(const struct node_verb *verb, struct raft_server *server,
                                  const struct raft_json *request, struct pending *pending)
{
    if (verb->needs_running && raft_gate_is_closed(server->gate)) {
        return raft_control_fail(verb->name, EXIT_REFUSED,
                                 "n%u is frozen; resume it first: raftctl thaw",
                                 server->options.node.core.id);
    }

    if (verb->start != nullptr) {
        return verb->start(server, request, pending);
    }

    struct raft_json *answer = verb->answer(server, request);
    if (verb->is_step && raft_json_bool(answer, "ok", false) && raft_gate_is_closed(server->gate)) {
        pending->step_answer = answer;
        return nullptr;
    }
    return answer;
}

static struct raft_json *start_request(void *context, uint32_t client,
                                       const struct raft_json *request)
{
    struct raft_server_control *control = context;
    const char *name = raft_json_string(request, "verb", "");
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (strcmp(verbs[i].name, name) != 0) {
            continue;
        }

        const char *refusal = raft_node_refusal(control->server->node, name);
        if (refusal != nullptr) {
            return raft_control_fail(name, EXIT_REFUSED, "%s", refusal);
        }

        raft_server_turn_begin(control->server);
        struct raft_json *answer =
            run_verb(&verbs[i], control->server, request, &control->pending[client]);
        raft_server_turn_end(control->server);
        return answer;
    }

    return raft_control_error(EXIT_USAGE, "a node does not know the verb \"%s\"", name);
}

/* -- later answers ------------------------------------------------------------------------------*/

/* Sends the answer to a step once its writes are on disk. If the disk is full or held, or the node
 * was thawed meanwhile, that may take any time: then the answer says so. */
static void answer_when_written(struct raft_server_control *control, uint32_t client)
{
    const struct raft_server *server = control->server;
    enum raft_server_work work = raft_server_log_work(server->log_thread);
    struct raft_json *answer = control->pending[client].step_answer;

    const char *note = nullptr;
    if (work == RAFT_SERVER_WORKS &&
        raft_faults_hold_disk(&server->faults, server->now, server->options.slot)) {
        note = "the disk is held: its writes wait, and so do the messages that depend on them";
    } else if (work == RAFT_SERVER_WORKS) { /* still writing */
        if (raft_gate_is_closed(control->server->gate)) {
            return;
        }
        note = "time goes on, and the node is still writing to its log";
    } else if (work == RAFT_SERVER_LACKS_SPACE) {
        note = "the disk is full: its writes wait, and so do the messages that depend on them";
    }

    if (note != nullptr) {
        raft_json_add_string(raft_json_get(answer, "notes"), nullptr, note);
        raft_json_add_string(raft_json_get(raft_json_get(answer, "words"), "remarks"), nullptr,
                             note);
    }

    control->pending[client].step_answer = nullptr;
    raft_control_server_answer(control->clients, client, answer);
}

void raft_server_control_turn(struct raft_server_control *control)
{
    if (control->retry_ms != 0 && raft_clock_ms() >= control->retry_ms) {
        char unused[1];
        (void)open_socket(control, control->path, unused, sizeof unused); /* or again later */
    }

    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        struct pending *pending = &control->pending[i];
        if (pending->step_answer != nullptr) {
            answer_when_written(control, i);
        }

        if (pending->transfer_to == 0) {
            continue;
        }

        struct raft_node_status status;
        raft_node_status(control->server->node, &status);
        struct raft_json *answer = finish_transfer(pending, &status);
        if (answer != nullptr) {
            raft_control_server_answer(control->clients, i, answer);
        }
    }
}

static struct raft_json *finish_read(struct raft_server_control *control, struct pending *pending,
                                     enum raft_error error, const struct raft_entry *entries,
                                     uint32_t count)
{
    if (pending->search != nullptr) {
        raft_run_search_take(pending->search, count > 0 ? entries[0].term : 0);
        return search_runs(control, pending);
    }

    /* RAFT_NOT_FOUND is no failure: the entries were removed after the request had come. */
    if (count == 0 && error != RAFT_NOT_FOUND) {
        raft_json_free(&pending->answer);
        pending->token = 0;
        return raft_control_error(EXIT_FALSE, "cannot read the log: %s", raft_error_text(error));
    }

    add_entries(control->server->node, pending, entries, count);
    if (count == 0) { /* Truncated meanwhile: the answer ends here. */
        pending->next = pending->last + 1;
    }

    return collect_entries(control, pending);
}

void raft_server_control_entries(struct raft_server_control *control, uint64_t token,
                                 enum raft_error error, const struct raft_entry *entries,
                                 uint32_t count)
{
    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        struct pending *pending = &control->pending[i];
        if (pending->token != token) {
            continue;
        }

        struct raft_json *answer = finish_read(control, pending, error, entries, count);
        if (answer != nullptr) {
            raft_control_server_answer(control->clients, i, answer);
        }
        return;
    }
}
