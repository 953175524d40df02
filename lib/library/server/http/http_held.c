/* SPDX-License-Identifier: MIT
 *
 * Passes the commands of HTTP requests to the node. While the node is frozen, they wait at its
 * gate. If a client disconnects meanwhile, its command is dropped. A waiting connection is not
 * read, so raft_http_has_left() checks for the disconnect.
 */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/text.h"
#include "http/account.h"
#include "node/clients.h"
#include "server/http/http.h"

/* At most so many commands wait: the node must be able to accept them all when it continues. */
enum { HELD_MAX = RAFT_CLIENTS_DEFAULT, HELD_BYTES_MAX = 8 << 20 };

/* Bytes of a path in raft_http_render_held(). */
enum { PATH_TEXT = 120 };

static bool has_room(const struct raft_http *http, size_t bytes)
{
    return http->held_count < HELD_MAX && http->held_bytes + bytes <= HELD_BYTES_MAX;
}

/* Keeps a copy of a command that waits at the gate, or refuses it if too many wait. */
void raft_http_hold(struct raft_http_call *call)
{
    struct raft_http *http = call->http;
    struct raft_span command = call->command;

    /* Commands of clients that have left may take the room. */
    if (!has_room(http, command.bytes)) {
        raft_http_prune(http);
    }

    if (!has_room(http, command.bytes)) {
        raft_gate_drop(http->server->gate, &call->input);
        raft_http_refuse(call, 503, "the node is frozen and too many requests wait: raftctl thaw");
        return;
    }

    void *copy = raft_malloc(command.bytes + 1); /* never 0 bytes */
    raft_bytes_put_span(copy, command);
    call->command = (struct raft_span){copy, command.bytes};
    call->is_held = true;
    http->held_count++;
    http->held_bytes += command.bytes;
}

void raft_http_unhold(struct raft_http_call *call)
{
    if (call->is_held) {
        raft_gate_drop(call->http->server->gate, &call->input);
    }
}

/* -- what the gate calls ------------------------------------------------------------------------*/

static struct raft_http_call *call_of(const struct raft_gate_input *input)
{
    return (struct raft_http_call *)((char *)input - offsetof(struct raft_http_call, input));
}

/* Returns the copy of the command, which the caller frees; nullptr = the call was not held. */
static void *end_holding(struct raft_http_call *call)
{
    if (!call->is_held) {
        return nullptr;
    }

    call->is_held = false;
    call->http->held_count--;
    call->http->held_bytes -= call->command.bytes;
    return (void *)call->command.data;
}

/* The node may call back before it returns; then the call has been freed. */
static void deliver(struct raft_gate_input *input)
{
    struct raft_http_call *call = call_of(input);
    struct raft_http *http = call->http;
    struct raft_node *node = http->server->node;
    const struct raft_span command = call->command;
    void *copy = end_holding(call);

    call->is_pending = true;
    http->delivered = call;
    if (!call->is_read) {
        call->admitted =
            raft_admission_begin(&http->server->admission, command.bytes, raft_clock_ms());
    }

    if (call->is_read) {
        raft_node_query(node, command, raft_http_outcome, call);
    } else if (call->name.seq != 0) {
        raft_node_submit_as(node, &call->name, command, raft_http_outcome, call);
    } else {
        raft_node_submit(node, command, raft_http_outcome, call);
    }

    http->delivered = nullptr;
    free(copy);
}

static void drop(struct raft_gate_input *input)
{
    free(end_holding(call_of(input)));
}

static void describe(const struct raft_gate_input *input, struct raft_gate_message *message)
{
    const struct raft_http_call *call = call_of(input);
    message->content_at =
        raft_gate_request_text(call->command, call->is_read, message->text, sizeof message->text);
}

struct raft_gate_input raft_http_input(void)
{
    static const struct raft_gate_input_ops ops = {
        .deliver = deliver, .drop = drop, .describe = describe};
    return (struct raft_gate_input){.ops = &ops, .kind = RAFT_GATE_REQUEST, .has_point = true};
}

/* -- what waits ---------------------------------------------------------------------------------*/

/* Returns whether the client has closed its socket. poll() alone cannot tell: it also reports a
 * client that has only shut down its sending side. But raft_account_find() finds the socket of a
 * client on this machine as long as it is open. If it has found the socket earlier (has_user), its
 * failure is proof enough. Otherwise poll() must report the end too. */
bool raft_http_has_left(const struct raft_http_call *call)
{
    const struct raft_http_connection *connection = call->connection;
    struct pollfd end = {.fd = connection->fd, .events = POLLRDHUP};
    uid_t ignored;
    return (connection->has_user || poll(&end, 1, 0) > 0) &&
           !raft_account_find(call->http->diag, connection->fd, &ignored);
}

/* Drops the held commands whose clients have disconnected. */
void raft_http_prune(struct raft_http *http)
{
    struct raft_http_call *call = TAILQ_FIRST(&http->waiting);
    while (call != nullptr) {
        struct raft_http_call *after = TAILQ_NEXT(call, link);
        if (call->is_held && raft_http_has_left(call)) {
            raft_http_connection_close(call->connection); /* This ends the call too. */
        }
        call = after;
    }
}

struct raft_json *raft_http_render_held(const struct raft_http *http)
{
    struct raft_json *list = raft_json_array();
    for (const struct raft_http_call *call = TAILQ_FIRST(&http->waiting); call != nullptr;
         call = TAILQ_NEXT(call, link)) {
        if (!call->is_held) {
            continue;
        }

        char path[PATH_TEXT];
        struct raft_json *row = raft_json_add_object(list, nullptr);
        raft_text_escape((struct raft_span){call->target, strlen(call->target)}, path, sizeof path);
        raft_json_add_string(row, "method", call->method);
        raft_json_add_string(row, "path", path);
        raft_json_add_count(row, "bytes", call->body.bytes);
    }

    return list;
}
