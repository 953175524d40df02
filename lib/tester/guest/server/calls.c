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
    struct raft_guest_question question;
    struct raft_frame open;
    raft_time deadline;
    bool is_accepted;
    struct raft_http_text received;
    /* For HTTP: */
    struct raft_http_reader http;
    size_t parsed; /* bytes of `received` that the reader has got */
};

struct raft_recipe_words raft_guest_words(const struct raft_guest_node *node)
{
    struct raft_guest_servers *servers = node->guest->servers;
    const struct raft_spec *spec = &servers->cluster->spec;
    return (struct raft_recipe_words){.recipe = raft_guest_recipe_of(node),
                                      .spec = spec,
                                      .node = &spec->nodes[node->adapter.id - 1],
                                      .folder = RAFT_VIRTUAL_FOLDER,
                                      .kept = servers->kept};
}

/* -- requests ---------------------------------------------------------------------------------- */

/* Reads "HOST:PORT", or "PORT" on the node's host. False: it is no port on loopback. */
static bool read_address(struct raft_span text, const struct raft_spec_node *node,
                         struct raft_frame_address *address)
{
    char host[80];
    raft_text_format(host, sizeof host, "%.*s", (int)text.bytes, (const char *)text.data);
    char *colon = strrchr(host, ':');
    uint64_t port = 0;
    if (!raft_text_number(colon != NULL ? colon + 1 : host, &port) || port > UINT16_MAX) {
        return false;
    }

    *address = (struct raft_frame_address){.host = RAFT_FRAME_LOCALHOST, .port = (uint32_t)port};
    if (colon == NULL) {
        address->host = ntohl(inet_addr(node->server.host));
        return true;
    }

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

static void add_text(struct raft_http_text *to, const char *text)
{
    raft_http_text_add(to, text, strlen(text));
}

/* The first header of a name counts. */
static void add_header(struct raft_http_text *head, const char *line)
{
    char start[RAFT_RECIPE_RULE_BYTES];
    raft_text_format(start, sizeof start, "\n%.*s", (int)strcspn(line, ":") + 1, line);
    if (strcasestr(head->data, start) == NULL) {
        add_text(head, line);
        add_text(head, "\r\n");
    }
}

/* Writes the request line and the headers that libcurl would send. */
static void write_head(const struct raft_recipe_words *words,
                       const struct raft_recipe_request *request, struct raft_span host,
                       struct raft_http_text *head)
{
    const char *path = (const char *)host.data + host.bytes;
    char line[160];

    add_text(head, request->method);
    add_text(head, path[0] == '/' ? " " : " /");
    add_text(head, path);
    add_text(head, " HTTP/1.1\r\n");

    for (size_t i = 0; i < RAFT_RECIPE_HEADERS_MAX; i++) {
        const char *written = words->recipe->headers[i];
        char *header = strstr(written, "{setup.") != NULL ? raft_recipe_header(words, written)
                                                          : raft_strdup(written);
        if (header != NULL && header[0] != '\0') {
            add_header(head, header);
        }
        free(header);
    }

    raft_text_format(line, sizeof line, "Host: %.*s", (int)host.bytes, (const char *)host.data);
    add_header(head, line);
    add_header(head, "Accept: */*");

    if (request->data_bytes > 0 || strcmp(request->method, "GET") != 0) {
        add_header(head, request->is_json ? "Content-Type: application/json"
                                          : "Content-Type: application/x-www-form-urlencoded");
        raft_text_format(line, sizeof line, "Content-Length: %zu", request->data_bytes);
        add_header(head, line);
    }
    add_text(head, "\r\n");
}

/* Makes the bytes of a request, and finds where they go. */
static bool write_request(const struct raft_recipe_words *words,
                          const struct raft_recipe_request *request,
                          struct raft_frame_address *address, struct raft_http_text *bytes)
{
    struct raft_span host = {request->target, strlen(request->target)};
    if (request->method[0] != '\0') {
        const char *scheme_end = strstr(request->target, "://");
        const char *start = scheme_end != NULL ? scheme_end + strlen("://") : request->target;
        host = (struct raft_span){start, strcspn(start, "/?")};
        write_head(words, request, host, bytes);
    }

    if (request->data_bytes > 0) {
        raft_http_text_add(bytes, request->data, request->data_bytes);
    }
    return read_address(host, words->node, address);
}

static void send_frame(struct raft_guest_node *node, const struct raft_guest_call *call,
                       enum raft_frame_kind kind, struct raft_span data)
{
    struct raft_frame frame = call->open;
    frame.kind = kind;
    frame.bytes = (uint32_t)data.bytes;
    frame.window = kind == RAFT_FRAME_OPEN ? RAFT_FRAME_WINDOW_MAX : 0;
    raft_guest_give_frame(node, &frame, data.data);
}

static void begin_call(struct raft_guest_node *node, const struct raft_guest_question *question,
                       struct raft_frame_address to, struct raft_span bytes)
{
    struct raft_guest_host *host = raft_guest_host_of(node);
    struct raft_guest_call *call = raft_malloc(sizeof *call);
    uint64_t id = node->guest->servers->count;
    uint32_t from_host = to.host == RAFT_FRAME_IPV6 ? RAFT_FRAME_IPV6 : RAFT_FRAME_LOCALHOST;

    *call = (struct raft_guest_call){
        .next = host->calls,
        .question = *question,
        .open = {.connection = id,
                 .from = {from_host, (uint32_t)(FIRST_PORT + id % PORTS)},
                 .to = to,
                 .is_of_opener = true},
        .deadline = node->adapter.now + (raft_time)question->timeout_ms * US_PER_MS};
    host->calls = call;

    send_frame(node, call, RAFT_FRAME_OPEN, (struct raft_span){0});
    for (size_t at = 0; at < bytes.bytes; at += RAFT_FRAME_BYTES) {
        const struct raft_span part = {(const char *)bytes.data + at,
                                       MIN(bytes.bytes - at, RAFT_FRAME_BYTES)};
        send_frame(node, call, RAFT_FRAME_DATA, part);
    }
}

bool raft_guest_call(struct raft_guest_node *node, const struct raft_guest_question *question,
                     char *why, size_t why_bytes)
{
    struct raft_recipe_words words = raft_guest_words(node);
    words.key = question->key;
    words.value = question->value;
    words.old = question->old;
    words.random = raft_hash_u64(RAFT_HASH_SEED, ++node->guest->servers->count) | 1;

    struct raft_recipe_request request;
    struct raft_frame_address to;
    struct raft_http_text bytes = {0};
    bool is_made = raft_recipe_request(&words, question->step, &request, why, why_bytes) == RAFT_OK;

    if (is_made && !write_request(&words, &request, &to, &bytes)) {
        raft_text_format(why, why_bytes, "line %u of the recipe names no port on loopback",
                         question->step->line);
        is_made = false;
    }
    if (is_made) {
        begin_call(node, question, to, (struct raft_span){bytes.data, bytes.bytes});
    }

    free(bytes.data);
    raft_recipe_request_finish(&request);
    return is_made;
}

/* -- answers ----------------------------------------------------------------------------------- */

static bool is_http(const struct raft_guest_call *call)
{
    return call->question.step->source == RAFT_RECIPE_HTTP;
}

static struct raft_span read_from(const struct raft_http_text *text, size_t offset)
{
    return text->bytes > offset ? (struct raft_span){text->data + offset, text->bytes - offset}
                                : (struct raft_span){"", 0};
}

/* Removes the call and passes its answer on. failure NULL: the answer is whole. */
static void finish(struct raft_guest_node *node, struct raft_guest_call *call, const char *failure,
                   bool is_sent)
{
    struct raft_guest_call **link = &raft_guest_host_of(node)->calls;
    while (*link != call) {
        link = &(*link)->next;
    }
    *link = call->next;

    struct raft_probe_answer answer = {.failure = failure,
                                       .is_sent = is_sent,
                                       .is_success = failure == NULL,
                                       .text.bytes = read_from(&call->received, call->parsed)};

    if (is_http(call) && failure == NULL) {
        answer.text.status = strtol(call->http.target + 1, NULL, 10);
        answer.is_success = answer.text.status / 100 == 2;
        if (!raft_traffic_is_open_ended(&call->http)) {
            answer.text.bytes = read_from(&call->http.body, 0);
        }
    }

    call->question.done(node, call->question.context, &answer);

    raft_json_free(&answer.text.json);
    raft_http_reader_next(&call->http);
    free(call->received.data);
    free(call);
}

static void close_and_finish(struct raft_guest_node *node, struct raft_guest_call *call,
                             const char *failure)
{
    send_frame(node, call, RAFT_FRAME_END, (struct raft_span){0});
    finish(node, call, failure, true);
}

/* Gives the reader all that it can take. Returns why the response is invalid, or NULL. */
static const char *parse_response(struct raft_guest_call *call)
{
    struct raft_http_reader *http = &call->http;
    while (call->parsed < call->received.bytes && http->part != RAFT_HTTP_WHOLE) {
        struct raft_span rest = read_from(&call->received, call->parsed);

        if (http->part == RAFT_HTTP_START) {
            const char *end = memchr(rest.data, '\n', rest.bytes);
            if (end == NULL) {
                return NULL;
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
    return NULL;
}

static void take_data(struct raft_guest_node *node, struct raft_guest_call *call,
                      struct raft_span data)
{
    if (data.bytes > RAFT_PROBE_ANSWER_MAX - call->received.bytes) {
        close_and_finish(node, call, "the response exceeds 2 MiB");
        return;
    }
    raft_http_text_add(&call->received, data.data, data.bytes);

    if (!is_http(call)) {
        struct raft_probe_text text = {.bytes = read_from(&call->received, 0)};
        if (raft_probe_meets_until(call->question.rules->until, &text)) {
            close_and_finish(node, call, NULL);
        }
        return;
    }

    const char *failure = parse_response(call);
    bool has_head = call->http.part == RAFT_HTTP_WHOLE;
    if (failure != NULL || (has_head && !raft_traffic_is_open_ended(&call->http))) {
        close_and_finish(node, call, failure);
    }
}

/* Without a length or the rule `until`, an answer ends with its connection. */
static bool is_whole_at_end(const struct raft_guest_call *call)
{
    if (is_http(call)) {
        return call->http.part == RAFT_HTTP_WHOLE;
    }
    return call->question.rules->until == NULL && call->received.bytes > 0;
}

void raft_guest_calls_take(struct raft_guest_node *node, const struct raft_frame *frame,
                           struct raft_span data)
{
    struct raft_guest_call *call = raft_guest_host_of(node)->calls;
    while (call != NULL && call->open.connection != frame->connection) {
        call = call->next;
    }

    /* The caller has closed its socket, so more data causes a reset. */
    if (call == NULL) {
        struct raft_frame reset;
        if (frame->kind == RAFT_FRAME_DATA && raft_frame_refuse(frame, &reset)) {
            raft_guest_give_frame(node, &reset, NULL);
        }
        return;
    }

    if (frame->kind == RAFT_FRAME_ACCEPT) {
        call->is_accepted = true;
    } else if (frame->kind == RAFT_FRAME_DATA) {
        take_data(node, call, data);
    } else if (frame->kind == RAFT_FRAME_END) {
        close_and_finish(node, call,
                         is_whole_at_end(call) ? NULL : "the server closed the connection");
    } else if (frame->kind == RAFT_FRAME_RESET) {
        finish(node, call,
               call->is_accepted ? "the server reset the connection" : "the connection was refused",
               call->is_accepted);
    }
}

raft_time raft_guest_calls_due(const struct raft_guest_node *node)
{
    raft_time due = UINT64_MAX;
    for (const struct raft_guest_call *call = raft_guest_host_of(node)->calls; call != NULL;
         call = call->next) {
        due = MIN(due, call->deadline);
    }
    return due;
}

void raft_guest_calls_expire(struct raft_guest_node *node)
{
    const struct raft_guest_host *host = raft_guest_host_of(node);
    struct raft_guest_call *next = NULL;

    for (struct raft_guest_call *call = host->calls; call != NULL; call = next) {
        next = call->next;
        if (!host->is_up) {
            finish(node, call, "the node ended before it answered", true);
        } else if (call->deadline <= node->adapter.now) {
            char why[64];
            raft_text_format(why, sizeof why, "no response within %.3g s",
                             (double)call->question.timeout_ms / MS_PER_S);
            close_and_finish(node, call, why);
        }
    }
}

void raft_guest_describe_answer(const struct raft_guest_node *node, const char *verb,
                                const struct raft_probe_answer *answer, char *text, size_t bytes)
{
    char said[120];
    raft_text_format(said, sizeof said, "%.*s", (int)MIN(answer->text.bytes.bytes, sizeof said),
                     (const char *)answer->text.bytes.data);
    raft_probe_describe(node->adapter.id, verb, answer, said, text, bytes);
}
