/* SPDX-License-Identifier: MIT
 *
 * The REST interface of the course message queue (raftctl-rest(7)). The bodies are exactly those of
 * its specification, without further keys, also for errors. It knows no binary messages.
 *
 * Only the leader serves the queue. Creating a topic and putting or taking a message are commands
 * in the log. The list of topics is a linearizable read. For debugging, any node shows its own copy
 * of the queues. Long lists are read from the app and sent one page at a time. Messages may come
 * and go in between, so that each page shows the moment at which it was read.
 */
#include <stdlib.h>
#include <string.h>

#include "app/queue.h"
#include "base/assert.h"
#include "serializer/base64.h"
#include "server/http/http.h"
#include "json/bytes.h"

enum { COMMAND_HEAD_BYTES_MAX = 64 }; /* of an encoded command, without its topic and message */

static void submit_body(struct raft_http_call *call);
static void list_topics(struct raft_http_call *call);
static void get_message(struct raft_http_call *call);
static void view_queues(struct raft_http_call *call);

const struct raft_http_route raft_http_queue_routes[] = {
    {RAFT_HTTP_PUT, "/topic", "queue", RAFT_HTTP_STYLE_SUCCESS, submit_body, RAFT_QUEUE_CREATE},
    {RAFT_HTTP_GET, "/topic", "queue", RAFT_HTTP_STYLE_SUCCESS, list_topics, 0},
    {RAFT_HTTP_PUT, "/message", "queue", RAFT_HTTP_STYLE_SUCCESS, submit_body, RAFT_QUEUE_PUT},
    {RAFT_HTTP_POST, "/message/", "queue", RAFT_HTTP_STYLE_SUCCESS, get_message, RAFT_QUEUE_GET},
    {RAFT_HTTP_GET, "/message/", "queue", RAFT_HTTP_STYLE_SUCCESS, get_message, RAFT_QUEUE_GET},
    {RAFT_HTTP_GET, "/force-view-state-machine", "queue", RAFT_HTTP_STYLE_ERROR, view_queues, 0},
    {0},
};

/* Returns whether the app has run the command; if not, answers the call. */
static bool check_status(struct raft_http_call *call, struct raft_span result)
{
    /* The first byte of a result is its status. */
    int status = result.bytes > 0 ? *(const uint8_t *)result.data : RAFT_QUEUE_BAD;
    if (status == RAFT_QUEUE_EXISTS) {
        raft_http_refuse(call, 400, "the topic exists already");
    } else if (status == RAFT_QUEUE_NO_TOPIC) {
        raft_http_refuse(call, 404, "there is no such topic");
    } else if (status == RAFT_QUEUE_EMPTY) {
        raft_http_refuse(call, 404, "the topic holds no message");
    } else if (status != RAFT_QUEUE_OK) {
        raft_http_refuse(call, 400, "the app does not know this command");
    }
    return status == RAFT_QUEUE_OK;
}

static void write_json_string(struct raft_http_call *call, struct raft_span bytes)
{
    char *quoted = raft_json_quote(bytes.data, bytes.bytes);
    raft_http_write(call, quoted, strlen(quoted));
    free(quoted);
}

/* A binary message has no "message", so that no consumer takes a damaged text for the original. */
static void write_message(struct raft_http_call *call, struct raft_span message)
{
    if (raft_json_is_text(message)) {
        raft_http_print(call, ", \"message\": ");
        write_json_string(call, message);
        return;
    }

    char *encoded = raft_base64_text(message);
    raft_http_print(call, ", \"message_base64\": ");
    write_json_string(call, (struct raft_span){encoded, strlen(encoded)});
    free(encoded);
}

static void answer_command(struct raft_http_call *call, struct raft_span result)
{
    if (!check_status(call, result)) {
        return;
    }

    raft_http_print(call, "{\"success\": true");

    /* Only a message follows the status. A request that could not be compared with the first one of
     * its X-Raft-Seq may get a message although it is no dequeue. */
    if (call->route->op == RAFT_QUEUE_GET || result.bytes > 1) {
        write_message(call, (struct raft_span){(const uint8_t *)result.data + 1, result.bytes - 1});
    }
    raft_http_print(call, "}");
    raft_http_answer(call, 200, "application/json");
}

/* Encodes a command and submits it. The encoding fails (0 bytes) if a size is not allowed. */
static void submit_command(struct raft_http_call *call, enum raft_queue_op op,
                           struct raft_span topic, struct raft_span message)
{
    const struct raft_queue_command command = {.op = op, .topic = topic, .message = message};
    size_t room = COMMAND_HEAD_BYTES_MAX + topic.bytes + message.bytes;
    uint8_t *bytes = raft_malloc(room); /* A buffer of the maximum size would be slower. */
    struct raft_span encoded = {bytes, raft_queue_encode(&command, bytes, room)};

    if (message.bytes > RAFT_QUEUE_MESSAGE_BYTES_MAX) {
        raft_http_refuse(call, 413, "a message has at most 1 MiB");
    } else if (encoded.bytes == 0 && op == RAFT_QUEUE_CREATE) {
        raft_http_refuse(call, 400, "a topic has 1 to 512 bytes");
    } else if (encoded.bytes == 0) {
        raft_http_refuse(call, 404, "there is no such topic");
    } else if (op == RAFT_QUEUE_GET) {
        raft_http_submit_removal(call, encoded, "the topic holds no message, or does not exist",
                                 answer_command);
    } else {
        raft_http_submit(call, encoded, answer_command);
    }

    free(bytes);
}

/* Runs a command with the texts "topic" and, for PUT, "message" of the body. */
static void submit_body(struct raft_http_call *call)
{
    enum raft_queue_op op = (enum raft_queue_op)call->route->op;
    struct raft_json *body = raft_http_body(call, false);
    if (body == nullptr) {
        return;
    }

    const char *topic = raft_json_string(body, "topic", nullptr);
    const char *message = op == RAFT_QUEUE_PUT ? raft_json_string(body, "message", nullptr) : "";
    if (topic == nullptr || message == nullptr) {
        raft_http_refuse(call, 400,
                         op == RAFT_QUEUE_PUT
                             ? "the body must be an object with texts \"topic\", \"message\""
                             : "the body must be an object with a text \"topic\"");
    } else {
        submit_command(call, op, (struct raft_span){topic, strlen(topic)},
                       (struct raft_span){message, strlen(message)});
    }

    raft_json_free(&body);
}

/* Removes a message, even as a GET. So it refuses conditional headers such as If-Match: a 304 or
 * 412 after the command has run would lose the message. */
static void get_message(struct raft_http_call *call)
{
    if (raft_http_evaluate_conditions(&call->connection->reader) != 200) {
        raft_http_refuse(call, 501, "this condition is not supported for an update");
        return;
    }

    submit_command(call, RAFT_QUEUE_GET, (struct raft_span){call->rest, call->rest_bytes},
                   (struct raft_span){0});
}

/* -- lists --------------------------------------------------------------------------------------*/

/* A list that is being sent. */
struct list {
    enum raft_queue_op op;
    struct raft_queue_place from;
    uint64_t queues_count; /* of the view, sent so far */
    uint64_t items_count;  /* sent so far of the open JSON array */
    uint8_t page[RAFT_APP_RESULT_BYTES_MAX];
};

static struct raft_queue_page read_next_page(const struct raft_http_call *call, struct list *list)
{
    const struct raft_queue_command command = {.op = list->op, .from = list->from};
    const struct raft_app *app = call->http->server->options.app;
    struct raft_queue_page page;

    uint8_t bytes[COMMAND_HEAD_BYTES_MAX];
    struct raft_span encoded = {bytes, raft_queue_encode(&command, bytes, sizeof bytes)};
    ASSERT(encoded.bytes > 0);

    struct raft_span result = {list->page, app->ops->query(app, encoded, list->page)};
    bool is_open = raft_queue_page_open(result, &page);
    ASSERT(is_open);
    list->from = page.next;
    return page;
}

/* Writes the next page of the topics, or of the topics with their messages (the view). Returns
 * whether more pages follow. */
static bool write_page(struct raft_http_call *call, void *context)
{
    struct list *list = context;
    bool is_view = list->op == RAFT_QUEUE_VIEW;
    struct raft_queue_page page = read_next_page(call, list);
    bool has_more = page.next.topic != 0 || page.next.message != 0; /* both 0: the last page */

    struct raft_queue_record record;
    while (raft_queue_page_next(&page, &record)) {
        bool begins_queue = is_view && record.is_topic;
        if (begins_queue) {
            raft_http_print(call, "%s", list->queues_count++ > 0 ? "], " : "");
            list->items_count = 0;
        } else {
            raft_http_print(call, "%s", list->items_count++ > 0 ? ", " : "");
        }
        write_json_string(call, record.bytes);
        raft_http_print(call, "%s", begins_queue ? ": [" : "");
    }

    if (!has_more) {
        raft_http_print(call, "%s%s", list->queues_count > 0 ? "]" : "", is_view ? "}}" : "]}");
    }
    return has_more;
}

static void answer_list(struct raft_http_call *call, enum raft_queue_op op)
{
    struct list *list = raft_calloc(1, sizeof *list);
    list->op = op;
    raft_http_answer_pieces(call, "application/json", write_page, list);
}

/* The linearizable read is complete, so the app's state is new enough. The result has only the
 * first page and is ignored: answer_list() reads all pages. */
static void answer_topics(struct raft_http_call *call, struct raft_span)
{
    raft_http_print(call, "{\"success\": true, \"topics\": [");
    answer_list(call, RAFT_QUEUE_TOPICS);
}

/* A follower could answer too, but the specification demands the leader. */
static void list_topics(struct raft_http_call *call)
{
    const struct raft_queue_command command = {.op = RAFT_QUEUE_TOPICS};
    struct raft_node_status status;
    raft_node_status(call->http->server->node, &status);
    if (status.core.role != RAFT_ROLE_LEADER) {
        raft_http_refuse_status(call, status.core.leader != 0 ? RAFT_REPLY_NOT_LEADER
                                                              : RAFT_REPLY_NO_LEADER);
        return;
    }

    uint8_t bytes[COMMAND_HEAD_BYTES_MAX];
    struct raft_span encoded = {bytes, raft_queue_encode(&command, bytes, sizeof bytes)};
    ASSERT(encoded.bytes > 0);
    raft_http_query(call, encoded, answer_topics);
}

static void view_queues(struct raft_http_call *call)
{
    raft_http_print(call, "{\"topics\": {");
    answer_list(call, RAFT_QUEUE_VIEW);
}
