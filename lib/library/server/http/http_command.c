/* SPDX-License-Identifier: MIT
 *
 * Sends the command of an HTTP request (a "call") to the node, and answers with its outcome, a
 * redirect to the leader or a refusal.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "node/native.h"
#include "node/sessions_table.h"
#include "node/usage.h"
#include "server/http/http.h"

enum { ADMISSION_RETRY_MS = 5 };
enum { COMMAND_HEAD_BYTES = 32 }; /* that a command has besides the path and body of its request */
enum { CLIENT_DIGITS = 32 };

/* Returns false if the header is repeated, because then its value is ambiguous. */
static bool find_single_header(const struct raft_http_reader *reader, const char *name,
                               const char **value)
{
    *value = raft_http_find_header(reader, name, nullptr);
    return *value == nullptr || raft_http_find_header(reader, name, *value) == nullptr;
}

static bool read_client_id(const char *text, uint8_t client[16])
{
    if (strlen(text) != CLIENT_DIGITS || strspn(text, "0123456789abcdefABCDEF") != CLIENT_DIGITS) {
        return false;
    }

    for (size_t i = 0; i < CLIENT_DIGITS / 2; i++) {
        const char digits[3] = {text[2 * i], text[2 * i + 1], '\0'};
        client[i] = (uint8_t)strtoul(digits, nullptr, 16);
    }
    return true;
}

static bool read_number(const char *text, uint64_t *number)
{
    return raft_text_number(text, number) && *number <= INT64_MAX;
}

/* Reads the headers that make a repeated request run only once (node/sessions.h): X-Raft-Client (32
 * hexadecimal digits), X-Raft-Seq (from 1) and X-Raft-Known (an X-Raft-Index that the client
 * received earlier). seq is 0 without them. Returns false if they are malformed. */
static bool read_session_name(const struct raft_http_call *call, struct raft_session_name *name)
{
    const struct raft_http_reader *reader = &call->connection->reader;
    const char *client = nullptr;
    const char *seq = nullptr;
    const char *known = nullptr;
    *name = (struct raft_session_name){.seq = 0};
    if (!find_single_header(reader, "X-Raft-Client", &client) ||
        !find_single_header(reader, "X-Raft-Seq", &seq) ||
        !find_single_header(reader, "X-Raft-Known", &known)) {
        return false;
    }

    if (client == nullptr && seq == nullptr) {
        return true;
    }

    /* A session needs both X-Raft-Client and X-Raft-Seq. X-Raft-Known is optional. */
    return client != nullptr && seq != nullptr && read_client_id(client, name->client) &&
           read_number(seq, &name->seq) && name->seq != 0 &&
           (known == nullptr || read_number(known, &name->known));
}

/* A session keeps only the result of its last command, and gives it to any request with that name.
 * Returns false if that command differs from the one of this call. A session from a snapshot of the
 * short format has no fingerprint; a true retry needs its result, so the call only gets a warning.
 * Only native nodes have sessions.
 *
 * Also warns if `known` is not below the index, as after a restore: sessions.h relies on that. */
static bool check_command_that_ran(struct raft_http_call *call, raft_index index)
{
    const struct raft_node *node = call->http->server->node;
    if (call->is_read || call->name.seq == 0 || node->kind != &raft_native_kind) {
        return true;
    }

    uint64_t ran = raft_native_find_fingerprint(node, call->name.client);
    call->is_ran_unknown = ran == 0;
    if (call->is_ran_unknown) {
        raft_http_header(call, "X-Raft-Warning",
                         "not compared: an earlier request with this X-Raft-Seq ran instead");
        return true;
    }

    if (ran != call->fingerprint) {
        raft_http_header(call, "X-Raft-Warning",
                         "different: another command with this X-Raft-Seq ran instead");
        return false;
    }

    if (call->name.known >= index) {
        raft_http_header(call, "X-Raft-Warning",
                         "repeatable: the update ran, and a repetition can run again, because "
                         "X-Raft-Known is too high. Use this X-Raft-Index for the next update");
    }
    return true;
}

void raft_http_note_overload(struct raft_http *http)
{
    struct raft_server *server = http->server;
    http->overload_refusals++;
    raft_shm_note_overload(server->options.shm, server->options.slot);
}

/* Returns whether the node takes this update now; if not, pauses or refuses the call. A frozen node
 * has limits of its own (http_held.c). */
static bool admit(struct raft_http_call *call)
{
    const struct raft_server *server = call->http->server;
    if (raft_gate_is_closed(server->gate)) {
        return true;
    }

    uint64_t bytes = COMMAND_HEAD_BYTES + strlen(call->target) + call->body.bytes;
    uint64_t waited_ms = raft_clock_ms() - call->connection->since;
    switch (raft_admission_judge(&server->admission, bytes, waited_ms)) {
    case RAFT_ADMISSION_TAKE:
        return true;
    case RAFT_ADMISSION_WAIT:
        raft_http_pause(call, ADMISSION_RETRY_MS, raft_http_retry_update);
        break;
    case RAFT_ADMISSION_REFUSE:
        raft_http_note_overload(call->http);
        raft_http_header(call, "Retry-After", RAFT_HTTP_RETRY_AFTER);
        raft_http_refuse(call, 503, "busy: not done, because earlier writes are not committed yet");
        break;
    }

    return false;
}

/* The command was only borrowed, so the handler makes it again from the request. */
void raft_http_retry_update(struct raft_http_call *call, bool)
{
    call->probed = nullptr;
    call->is_read = false;

    if (admit(call)) {
        free(call->context);
        call->context = nullptr;
        call->route->handle(call);
    }
}

void raft_http_query(struct raft_http_call *call, struct raft_span command,
                     void (*on_result)(struct raft_http_call *call, struct raft_span result))
{
    call->is_read = true;
    raft_http_submit(call, command, on_result);
}

void raft_http_submit(struct raft_http_call *call, struct raft_span command,
                      void (*on_result)(struct raft_http_call *call, struct raft_span result))
{
    struct raft_server *server = call->http->server;
    if (!read_session_name(call, &call->name)) {
        raft_http_refuse(call, 400, "X-Raft-Client, X-Raft-Seq or X-Raft-Known is malformed");
        return;
    }

    if (!call->is_read && !admit(call)) {
        return;
    }

    if (call->name.seq != 0) {
        call->fingerprint = raft_sessions_fingerprint(command);
    }

    call->on_result = on_result;
    call->command = command;
    raft_http_begin_waiting(call);

    raft_server_turn_begin(server);
    call->input = raft_http_input();
    /* If the gate passes the command to the node, the call may be freed at once. */
    if (!raft_gate_give(server->gate, &call->input)) {
        raft_http_hold(call);
    }

    raft_server_turn_end(server);
}

/* A probe bypasses the gate (gate/gate.h), so that it hits no breakpoint. A frozen node passes
 * without the test. */
void raft_http_probe(struct raft_http_call *call,
                     void (*probed)(struct raft_http_call *call, bool can_read))
{
    struct raft_server *server = call->http->server;
    raft_server_turn_begin(server);
    if (raft_gate_is_closed(server->gate)) {
        probed(call, true);
    } else {
        call->probed = probed;
        call->is_read = true;
        call->is_pending = true;
        raft_http_begin_waiting(call);
        raft_node_probe(server->node, raft_http_outcome, call);
    }
    raft_server_turn_end(server);
}

void raft_http_outcome(void *context, enum raft_reply_status status, raft_index index,
                       struct raft_span result)
{
    struct raft_http_call *call = context;
    call->is_pending = false;

    if (call->admitted.admission != nullptr) {
        /* An outcome that comes during the delivery is that of an earlier request with this name.
         * It says nothing about the speed of commits. */
        bool was_committed = status == RAFT_REPLY_OK && call != call->http->delivered;
        raft_admission_end(&call->admitted, was_committed, raft_clock_ms());
    }

    if (call->connection ==
        nullptr) { /* It was answered at its deadline, or the client has left. */
        raft_http_call_free(call);
        return;
    }

    raft_http_end_waiting(call);
    if (call->probed != nullptr && status != RAFT_REPLY_BUSY) {
        call->probed(call, status == RAFT_REPLY_OK);
        return;
    }

    if (status == RAFT_REPLY_BUSY && !call->is_read) {
        raft_http_note_overload(call->http);
    }

    if (status == RAFT_REPLY_DISK_FULL && call->removal != nullptr) {
        raft_http_removal_refused(call);
        return;
    }

    if (status != RAFT_REPLY_OK) {
        raft_http_refuse_status(call, status);
        return;
    }

    if (call->removal != nullptr) {
        raft_http_removal_wake(call->http);
    }

    if (!check_command_that_ran(call, index)) {
        raft_http_refuse(call, 409,
                         "not done: another request has used this X-Raft-Seq. Send this one with a "
                         "higher number, or with a new X-Raft-Client");
        return;
    }

    char text[24];
    (void)snprintf(text, sizeof text, "%llu", (unsigned long long)index);
    if (index != 0) {
        raft_http_header(call, "X-Raft-Index", text);
    }

    call->on_result(call, result);
}

/* -- refusals and redirects ---------------------------------------------------------------------*/

/* A redirect adds this to the query, so that two nodes do not send a client back and forth. */
static const char redirect_mark[] = "redirected=1";

/* Only a parameter of the query counts; the same text in a path or a value is user data. */
bool raft_http_is_redirected(const struct raft_http_call *call)
{
    const size_t mark_bytes = sizeof redirect_mark - 1;
    const char *target = call->target;
    size_t bytes = strcspn(target, "#");
    size_t at = strcspn(target, "?#");

    while (at < bytes) {
        const char *parameter = target + at + 1;
        size_t parameter_bytes = strcspn(parameter, "&#");
        if (parameter_bytes == mark_bytes && memcmp(parameter, redirect_mark, mark_bytes) == 0) {
            return true;
        }
        at += 1 + parameter_bytes;
    }

    return false;
}

/* Adds the call's path, percent-encoded so that clients do not change it. Clients remove the
 * segments . and .. (RFC 3986, 5.2.4), and browsers read a backslash as a slash. The update would
 * then go to another key. */
static void add_path(struct raft_buffer *to, const struct raft_http_call *call)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                "-._~!$&'()*+,;=:@/";
    const char *rest = call->rest;
    bool is_only_dots = call->rest_bytes > 0 && strspn(rest, ".") == call->rest_bytes;

    raft_buffer_add(to, call->route->path, strlen(call->route->path));
    for (size_t i = 0; i < call->rest_bytes; i++) {
        bool is_beside_dot = rest[i + 1] == '.' || (i > 0 && rest[i - 1] == '.');
        char code[4];

        /* A slash beside a dot is encoded, so that the path has no segment "." or "..". */
        if (is_only_dots || memchr(plain, rest[i], sizeof plain - 1) == nullptr ||
            (rest[i] == '/' && is_beside_dot)) {
            (void)snprintf(code, sizeof code, "%%%02X", (unsigned char)rest[i]);
            raft_buffer_add(to, code, sizeof code - 1);
        } else {
            raft_buffer_add(to, &rest[i], 1);
        }
    }
}

/* Redirects an update to the leader. Returns false if it was redirected before, or if the leader's
 * address is not known. */
static bool try_redirect(struct raft_http_call *call)
{
    const char *query = call->target + strcspn(call->target, "?#");
    size_t query_bytes = strcspn(query, "#");
    char leader[96];
    if (call->is_read || raft_http_is_redirected(call) ||
        !raft_http_find_leader(call, leader, sizeof leader)) {
        return false;
    }

    struct raft_buffer location = {.data = nullptr};
    raft_buffer_add(&location, leader, strlen(leader));
    add_path(&location, call);
    raft_buffer_add(&location, query, query_bytes);
    raft_buffer_add(&location, query_bytes == 0 ? "?" : "&", 1);
    raft_buffer_add(&location, redirect_mark, sizeof redirect_mark - 1);

    raft_http_header(call, "Location", location.data);
    free(location.data);
    raft_http_refuse(call, 307, "not the leader");
    return true;
}

/* Adds the header that a refused client needs to go on. */
static void add_advice(struct raft_http_call *call, enum raft_reply_status status)
{
    if (status == RAFT_REPLY_BUSY) {
        raft_http_header(call, "Retry-After", RAFT_HTTP_RETRY_AFTER);
    } else if (status == RAFT_REPLY_EXPIRED) {
        struct raft_node_status node;
        char known[24];
        raft_node_status(call->http->server->node, &node);
        (void)snprintf(known, sizeof known, "%llu", (unsigned long long)node.core.commit);
        raft_http_header(call, "X-Raft-Known", known);
    }
}

void raft_http_refuse_status(struct raft_http_call *call, enum raft_reply_status status)
{
    static const struct {
        int code;
        const char *reason;
    } table[] = {
        [RAFT_REPLY_NOT_LEADER] = {503, "not the leader"},
        [RAFT_REPLY_NO_LEADER] = {503, "there is no leader"},
        [RAFT_REPLY_BUSY] = {503, "busy"},
        [RAFT_REPLY_DISK_FULL] = {503, "no room on the disk"},
        [RAFT_REPLY_TOO_LARGE] = {413, "the command is too large"},
        [RAFT_REPLY_TRANSFERRING] = {503, "leadership is being handed over"},
        [RAFT_REPLY_UNKNOWN] = {503, "outcome unknown: this node no longer leads"},
        [RAFT_REPLY_EXPIRED] = {503,
                                "outcome unknown: the session has newer commands or was removed. "
                                "This attempt did not run. Go on with a higher X-Raft-Seq and "
                                "the X-Raft-Known of this answer"},
        [RAFT_REPLY_CUT] = {500, "the command was applied, but its result is too large"},
    };
    ASSERT(status != RAFT_REPLY_OK && (size_t)status < sizeof table / sizeof table[0]);

    /* The reason stays the same, because clients compare it. */
    char cause[RAFT_USAGE_TEXT];
    if (status == RAFT_REPLY_DISK_FULL &&
        raft_node_usage_blames_replies(call->http->server->node, cause)) {
        raft_http_header(call, "X-Raft-Cause", cause);
        raft_http_refuse_for(call, table[status].code, table[status].reason, cause);
        return;
    }

    add_advice(call, status);
    bool is_follower = status == RAFT_REPLY_NOT_LEADER;
    if (call->route->error_style == RAFT_HTTP_STYLE_SUCCESS) {
        /* This is the style of the queue's routes. Their contract (raftctl-rest(7)) demands 400
         * from a follower, and 503 from a leader without a majority. With check-quorum the latter
         * steps down and knows no leader. */
        bool has_check_quorum = call->http->server->options.node.core.check_quorum;
        is_follower |= status == RAFT_REPLY_NO_LEADER && !has_check_quorum;
        raft_http_refuse(call, is_follower ? 400 : table[status].code, table[status].reason);
    } else if (!is_follower || !try_redirect(call)) {
        raft_http_refuse(call, table[status].code, table[status].reason);
    }
}
