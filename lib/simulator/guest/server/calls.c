/* SPDX-License-Identifier: MIT
 *
 * A "call" sends one step of the recipe to a node, over a connection of its own, and collects the
 * answer. It does in virtual time what probe/ask.c does in real time.
 *
 * The caller is on the node's host, so a call passes no link and meets no fault of the network.
 */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"
#include "base/units.h"
#include "guest/server/internal.h"
#include "traffic/http1.h"

enum { FIRST_PORT = 2000, PORTS = 10000 }; /* of the callers */

struct raft_guest_call {
    struct raft_guest_call *next;
    struct raft_probe_request request; /* a copy; the texts that it points to are freed */
    struct raft_guest_node *caller;    /* whose list has the call */
    struct raft_guest_node *server;    /* the same, unless `setup` has moved to another node */
    bool is_http;
    struct raft_frame open;
    raft_time deadline;
    bool is_accepted;
    bool is_too_large;
    struct raft_buffer received;
    bool has_rpc_answer;
    struct raft_probe_answer rpc_answer;
    /* For HTTP: */
    struct raft_http_reader http;
    size_t parsed; /* bytes of `received` that the reader has got */
};

/* -- requests ---------------------------------------------------------------------------------- */

/* Reads "HOST:PORT". False: it is no port on loopback. */
static bool read_address(struct raft_span text, struct raft_frame_address *address)
{
    char host[80];
    raft_text_format(host, sizeof host, "%.*s", (int)text.bytes, (const char *)text.data);
    char *colon = strrchr(host, ':');
    uint64_t port = 0;
    if (colon == nullptr || !raft_text_number(colon + 1, &port) || port > UINT16_MAX) {
        return false;
    }

    *address = (struct raft_frame_address){.host = RAFT_FRAME_LOCALHOST, .port = (uint32_t)port};
    struct in_addr number;
    *colon = '\0';
    if (inet_pton(AF_INET, host, &number) == 1) {
        address->host = ntohl(number.s_addr);
        return address->host >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    }

    if (strcmp(host, "[::1]") == 0) {
        address->host = RAFT_FRAME_IPV6;
        return true;
    }
    return strcmp(host, "localhost") == 0;
}

static void add_text(struct raft_buffer *to, const char *text)
{
    raft_buffer_add(to, text, strlen(text));
}

/* The first header of a name counts. */
static void add_header(struct raft_buffer *head, const char *line)
{
    char start[RAFT_RECIPE_RULE_BYTES];
    raft_text_format(start, sizeof start, "\n%.*s", (int)strcspn(line, ":") + 1, line);
    if (strcasestr(head->data, start) == nullptr) {
        add_text(head, line);
        add_text(head, "\r\n");
    }
}

/* Writes the request line and the headers that libcurl would send. */
static void write_head(const struct raft_probe_request *request, struct raft_span host,
                       struct raft_buffer *head)
{
    const char *path = (const char *)host.data + host.bytes;
    char line[160];

    add_text(head, request->method);
    add_text(head, path[0] == '/' ? " " : " /");
    add_text(head, path);
    add_text(head, " HTTP/1.1\r\n");

    for (size_t i = 0; i < RAFT_PROBE_HEADERS; i++) {
        if (request->headers[i] != nullptr) {
            add_header(head, request->headers[i]);
        }
    }

    raft_text_format(line, sizeof line, "Host: %.*s", (int)host.bytes, (const char *)host.data);
    add_header(head, line);
    add_header(head, "Accept: */*");

    if (request->body.bytes > 0 || strcmp(request->method, "GET") != 0) {
        add_header(head, request->is_json ? "Content-Type: application/json"
                                          : "Content-Type: application/x-www-form-urlencoded");
        raft_text_format(line, sizeof line, "Content-Length: %zu", request->body.bytes);
        add_header(head, line);
    }
    add_text(head, "\r\n");
}

static void send_frame(const struct raft_guest_call *call, enum raft_frame_kind kind,
                       struct raft_span data)
{
    struct raft_frame frame = call->open;
    frame.kind = kind;
    frame.bytes = (uint32_t)data.bytes;
    frame.window = kind == RAFT_FRAME_OPEN ? RAFT_FRAME_WINDOW_MAX : 0;
    if (raft_guest_host_of(call->server)->is_up) {
        raft_guest_give_frame(call->server, &frame, data.data);
    }
}

static void send_data(const struct raft_guest_call *call, struct raft_span bytes)
{
    for (size_t at = 0; at < bytes.bytes; at += RAFT_FRAME_BYTES) {
        const struct raft_span part = {(const char *)bytes.data + at,
                                       MIN(bytes.bytes - at, RAFT_FRAME_BYTES)};
        send_frame(call, RAFT_FRAME_DATA, part);
    }
}

static void send_rpc_output(struct raft_guest_call *call)
{
    const struct raft_span output = raft_probe_rpc_output(&call->request.rpc);
    send_data(call, output);
    raft_probe_rpc_note_sent(&call->request.rpc, output.bytes);
}

static void begin_call(struct raft_guest_node *node, const struct raft_probe_request *request,
                       struct raft_frame_address to, struct raft_span bytes)
{
    struct raft_guest_host *host = raft_guest_host_of(node);
    struct raft_guest_call *call = raft_malloc(sizeof *call);
    uint64_t id = ++node->guest->servers->count;
    uint32_t from_host = to.host == RAFT_FRAME_IPV6 ? RAFT_FRAME_IPV6 : RAFT_FRAME_LOCALHOST;

    *call = (struct raft_guest_call){
        .next = host->calls,
        .request = *request,
        .caller = node,
        .server = &node->guest->list[request->node - 1],
        .is_http = request->method != nullptr,
        .open = {.connection = id,
                 .from = {from_host, (uint32_t)(FIRST_PORT + id % PORTS)},
                 .to = to,
                 .is_of_opener = true},
        .deadline = node->adapter.now + (raft_time)request->timeout_ms * US_PER_MS};
    host->calls = call;
    host->caller.words.random = raft_hash_u64(RAFT_HASH_SEED, id) | 1; /* for the next call */
    host->caller.words.request_number = id;

    send_frame(call, RAFT_FRAME_OPEN, (struct raft_span){0});
    if (raft_probe_rpc_is_open(&request->rpc)) {
        send_rpc_output(call);
    } else {
        send_data(call, bytes);
    }
}

const char *raft_guest_call(struct raft_probe_caller *caller, struct raft_probe_request *request)
{
    if (request->url == nullptr) {
        return "runs a command, which is not possible in virtual time";
    }

    const char *scheme_end = strstr(request->url, "://");
    const char *start = scheme_end != nullptr ? scheme_end + strlen("://") : request->url;
    const struct raft_span host = {start, strcspn(start, "/?")};
    struct raft_frame_address to;
    if (!read_address(host, &to)) {
        return "names no port on loopback";
    }

    struct raft_buffer bytes = {0};
    if (request->method != nullptr) {
        write_head(request, host, &bytes);
    }
    if (request->body.bytes > 0) {
        raft_buffer_add(&bytes, request->body.data, request->body.bytes);
    }

    begin_call(caller->context, request, to, (struct raft_span){bytes.data, bytes.bytes});
    free(bytes.data);
    return nullptr;
}

/* -- answers ----------------------------------------------------------------------------------- */

static struct raft_span read_from(const struct raft_buffer *text, size_t offset)
{
    return text->bytes > offset ? (struct raft_span){text->data + offset, text->bytes - offset}
                                : (struct raft_span){"", 0};
}

/* Removes the call and passes its answer on. failure nullptr: the answer is whole. */
static void finish(struct raft_guest_call *call, const char *failure, bool is_sent)
{
    struct raft_guest_host *host = raft_guest_host_of(call->caller);
    struct raft_guest_call **link = &host->calls;
    while (*link != call) {
        link = &(*link)->next;
    }
    *link = call->next;

    struct raft_probe_answer answer = {.failure = failure,
                                       .is_sent = is_sent,
                                       .is_too_large = call->is_too_large,
                                       .is_success = failure == nullptr,
                                       .text.bytes = read_from(&call->received, call->parsed)};

    if (call->has_rpc_answer) {
        answer = call->rpc_answer;
    } else if (call->is_http && failure == nullptr) {
        answer.text.status = strtol(call->http.target + 1, nullptr, 10);
        answer.is_success = answer.text.status / 100 == 2;
        if (!raft_traffic_is_open_ended(&call->http)) {
            answer.text.bytes = read_from(&call->http.body, 0);
        }
    }

    /* Each request of a client may cause some messages. */
    uint32_t open_count = host->caller.open_count;
    call->request.done(call->request.context, &answer);
    if (host->caller.open_count < open_count) {
        raft_guest_note_progress(call->caller->guest);
    }

    raft_json_free(&answer.text.json);
    raft_http_reader_next(&call->http);
    raft_probe_rpc_close(&call->request.rpc);
    free(call->received.data);
    free(call);
}

static void close_and_finish(struct raft_guest_call *call, const char *failure)
{
    send_frame(call, RAFT_FRAME_END, (struct raft_span){0});
    finish(call, failure, true);
}

/* Gives the reader all that it can take. Returns why the response is invalid, or nullptr. */
static const char *parse_response(struct raft_guest_call *call)
{
    struct raft_http_reader *http = &call->http;
    while (call->parsed < call->received.bytes && http->part != RAFT_HTTP_WHOLE) {
        struct raft_span rest = read_from(&call->received, call->parsed);

        if (http->part == RAFT_HTTP_START) {
            const char *end = memchr(rest.data, '\n', rest.bytes);
            if (end == nullptr) {
                return nullptr;
            }

            rest.bytes = (size_t)(end + 1 - (const char *)rest.data);
            if (!raft_traffic_take_status_line(http, rest)) {
                return "the response is not HTTP/1";
            }
            call->parsed += rest.bytes;
        } else {
            call->parsed += raft_http_reader_take(http, rest.data, rest.bytes);
        }

        if (http->part == RAFT_HTTP_REFUSED) {
            return http->refusal.reason;
        }

        /* The real response follows one with a status of 1xx. */
        if (http->part == RAFT_HTTP_WHOLE && http->target[1] == '1') {
            raft_http_reader_next(http);
        }
    }
    return nullptr;
}

static void take_data(struct raft_guest_call *call, struct raft_span data)
{
    if (data.bytes > RAFT_PROBE_ANSWER_MAX - call->received.bytes) {
        call->is_too_large = true;
        close_and_finish(call, "the response exceeds 2 MiB");
        return;
    }
    raft_buffer_add(&call->received, data.data, data.bytes);

    if (!call->is_http) {
        struct raft_probe_text text = {.bytes = read_from(&call->received, 0)};
        if (raft_probe_meets_until(call->request.until, &text)) {
            close_and_finish(call, nullptr);
        }
        return;
    }

    const char *failure = parse_response(call);
    bool has_head = call->http.part == RAFT_HTTP_WHOLE;
    if (failure != nullptr || (has_head && !raft_traffic_is_open_ended(&call->http))) {
        close_and_finish(call, failure);
    }
}

static void take_rpc_data(struct raft_guest_call *call, struct raft_span data)
{
    call->has_rpc_answer = raft_probe_rpc_receive(&call->request.rpc, data, &call->rpc_answer);
    if (call->has_rpc_answer) {
        close_and_finish(call, call->rpc_answer.failure);
    } else {
        send_rpc_output(call);
    }
}

/* Without a length or the rule `until`, an answer ends with its connection. */
static bool is_whole_at_end(const struct raft_guest_call *call)
{
    if (call->is_http) {
        return call->http.part == RAFT_HTTP_WHOLE;
    }
    return call->request.until == nullptr && call->received.bytes > 0;
}

static struct raft_guest_call *find_call(const struct raft_guest_host *host,
                                         const struct raft_frame *frame)
{
    struct raft_guest_call *call = host->calls;
    while (call != nullptr && call->open.connection != frame->connection) {
        call = call->next;
    }
    return call;
}

/* Ends a call whose connection is refused. Unless any call has been accepted, the recipe may name
 * the wrong port, so the text lists the right ones. */
static void finish_refused(struct raft_guest_call *call)
{
    const struct raft_guest_servers *servers = call->server->guest->servers;
    const struct raft_guest_ports *ports = &raft_guest_host_of(call->server)->ports;
    raft_id id = call->server->adapter.id;
    char list[64] = "";
    bool has_own = false;
    bool has_dialled = false;

    for (uint32_t i = 0; i < ports->count; i++) {
        const struct raft_guest_port *port = &ports->list[i];
        uint32_t number = port->address.port;
        raft_text_join(list, sizeof list, ", ", port->is_tcp ? "%u" : "%u (UDP)", number);
        has_own |= raft_guest_port_kind(&servers->cluster->spec.nodes[id - 1].server, number) == 0;
        has_dialled |= port->is_tcp && number == call->open.to.port;
    }

    char text[RAFT_PROBE_TEXT_BYTES] = "the connection was refused";
    if (!servers->has_accepted && !has_dialled && ports->count > 0) {
        raft_text_append(text, sizeof text, " at port %u, because n%u has opened only %s",
                         call->open.to.port, id, list);
        if (has_own) {
            raft_text_append(text, sizeof text,
                             "; generate the nodes' address file with files:, or list their ports "
                             "in nodes:");
        }
    }

    finish(call, text, false);
}

void raft_guest_calls_take(struct raft_guest_node *node, const struct raft_frame *frame,
                           struct raft_span data)
{
    struct raft_guest_call *call = find_call(raft_guest_host_of(node), frame);
    if (call == nullptr) { /* n1 may have sent a step of `setup` here. */
        call = find_call(&node->guest->servers->hosts[0], frame);
    }

    /* The caller has closed its socket, so more data causes a reset. */
    if (call == nullptr) {
        struct raft_frame reset;
        if (frame->kind == RAFT_FRAME_DATA && raft_frame_refuse(frame, &reset)) {
            raft_guest_give_frame(node, &reset, nullptr);
        }
        return;
    }

    if (frame->kind == RAFT_FRAME_ACCEPT) {
        call->is_accepted = true;
        node->guest->servers->has_accepted = true;
    } else if (frame->kind == RAFT_FRAME_DATA && raft_probe_rpc_is_open(&call->request.rpc)) {
        take_rpc_data(call, data);
    } else if (frame->kind == RAFT_FRAME_DATA) {
        take_data(call, data);
    } else if (frame->kind == RAFT_FRAME_END) {
        close_and_finish(call,
                         is_whole_at_end(call) ? nullptr : "the server closed the connection");
    } else if (frame->kind == RAFT_FRAME_RESET && call->is_accepted) {
        finish(call, "the server reset the connection", true);
    } else if (frame->kind == RAFT_FRAME_RESET) {
        finish_refused(call);
    }
}

raft_time raft_guest_calls_due(const struct raft_guest_node *node)
{
    raft_time due = UINT64_MAX;
    for (const struct raft_guest_call *call = raft_guest_host_of(node)->calls; call != nullptr;
         call = call->next) {
        due = MIN(due, call->deadline);
    }
    return due;
}

void raft_guest_calls_expire(struct raft_guest_node *node)
{
    const struct raft_guest_host *host = raft_guest_host_of(node);
    struct raft_guest_call *next = nullptr;

    for (struct raft_guest_call *call = host->calls; call != nullptr; call = next) {
        next = call->next;
        if (!host->is_up || !raft_guest_host_of(call->server)->is_up) {
            finish(call, "the node ended before it answered", true);
        } else if (call->deadline <= node->adapter.now) {
            char why[64];
            raft_text_format(why, sizeof why, "no response within %.3g s",
                             (double)call->request.timeout_ms / MS_PER_S);
            close_and_finish(call, why);
        }
    }
}
