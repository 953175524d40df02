/* SPDX-License-Identifier: MIT
 *
 * queue: topics and messages of the queue app. create, put and get change data and go through the
 * log; topics and view only read, one page at a time.
 */
#include <stdlib.h>

#include "app/queue.h"
#include "base/assert.h"
#include "base/text.h"
#include "data/ask.h"
#include "output/print.h"
#include "json/bytes.h"

static void check_queue(struct call *call);
static int run_queue(struct call *call);

const struct command command_queue = {
    .name = "queue",
    .group = GROUP_DATA,
    .summary = "use the message queue",
    .usage = "topics|create TOPIC|put TOPIC MESSAGE|get TOPIC|view",
    .details = "Uses the message queue of a cluster that was started with `--app queue`. Topics\n"
               "and messages have the same size limits as keys and values. The subcommands are:\n"
               "  topics  List the topics.\n"
               "  create  Create a topic, or exit with 1 if it already exists.\n"
               "  put     Append a message. If MESSAGE is `-`, it is read from stdin.\n"
               "  get     Print and remove the oldest message, or exit with 1 if there is none.\n"
               "  view    Print all messages without removing them.\n"
               "\n"
               "If `get` exits with 7, the message may have been lost. For a consumer that never\n"
               "loses a message, see `raftctl help rest`.",
    .options = ask_value_options,
    .completes = "topics|create|put|get|view",
    .app = "queue",
    .args_min = 1,
    .args_max = 3,
    .check = check_queue,
    .run = run_queue,
};

/* Name, operation, number of arguments, their description, and whether it only reads. */
static const struct ask_verb verbs[] = {
    {"topics", RAFT_QUEUE_TOPICS, 0, "no arguments", true},
    {"create", RAFT_QUEUE_CREATE, 1, "a topic", false},
    {"put", RAFT_QUEUE_PUT, 2, "a topic and a message", false},
    {"get", RAFT_QUEUE_GET, 1, "a topic", false},
    {"view", RAFT_QUEUE_VIEW, 0, "no arguments", true},
    {.name = nullptr},
};

struct queue_listing {
    bool has_topic;             /* a topic was listed so far */
    bool is_view;               /* the verb is `view`, which lists the messages too */
    uint32_t inexact_count;     /* --json: strings whose bytes are no UTF-8 */
    struct raft_json *json;     /* the answer so far; nullptr without --json */
    struct raft_json *topics;   /* in it; not owned */
    struct raft_json *messages; /* of the topic that came last; not owned */
};

static struct raft_json *make_json(const struct call *call)
{
    struct raft_json *json = new_object("raftctl.queue/1", nullptr);
    raft_json_add_string(json, "verb", call->argv[0]);
    return json;
}

static void print_json(const struct call *call, const struct raft_client_answer *answer,
                       const char *status, struct raft_span message)
{
    struct raft_json *json = make_json(call);
    ask_add_bytes(json, "topic", ask_span(call->argv[1]));
    raft_json_add_string(json, "status", status);
    ask_add_result(json, "message", message);
    ask_add_place(call, answer, json);
    print_object(json);
}

/* Reports why the command failed. The name of the topic may contain any bytes. */
static int explain(const struct call *call, enum raft_queue_status status, raft_id node)
{
    char topic[256];
    raft_text_escape(ask_span(call->argv[1]), topic, sizeof topic);
    switch (status) {
    case RAFT_QUEUE_OK:
        return EXIT_DONE;
    case RAFT_QUEUE_EXISTS:
        return complain(call, EXIT_FALSE, "topic \"%s\" already exists", topic);
    case RAFT_QUEUE_NO_TOPIC:
        return complain(call, EXIT_FALSE,
                        "topic \"%s\" does not exist; create it with raftctl queue create", topic);
    case RAFT_QUEUE_EMPTY:
        return complain(call, EXIT_FALSE, "no message in topic \"%s\"", topic);
    case RAFT_QUEUE_BAD:
        break;
    }
    return complain(call, EXIT_FALSE, "n%u rejected the command as malformed", node);
}

/* Prints the result of create, put or get: a status byte, then a message. Returns the exit code. */
static int print_result(const struct call *call, enum raft_queue_op op,
                        const struct raft_client_answer *answer)
{
    static const char *const names[] = {"ok", "exists", "no_topic", "empty", "bad"};
    const uint8_t *bytes = answer->result.data;
    bool is_known = bytes[0] <= RAFT_QUEUE_BAD; /* the last status */
    enum raft_queue_status status = is_known ? (enum raft_queue_status)bytes[0] : RAFT_QUEUE_BAD;
    struct raft_span message = {bytes + 1, answer->result.bytes - 1};
    bool has_message = status == RAFT_QUEUE_OK && op == RAFT_QUEUE_GET;

    if (status == RAFT_QUEUE_OK && !has_message) {
        ask_done(call, answer, "ok");
    }

    if (call->json) {
        print_json(call, answer, names[status],
                   has_message ? message : (struct raft_span){nullptr, 0});
        return status == RAFT_QUEUE_OK ? EXIT_DONE : EXIT_FALSE;
    }

    if (has_message) {
        print_value(message, options_given(&call->options, "raw"));
    }
    return explain(call, status, answer->node);
}

static void add_json(struct queue_listing *listing, const struct raft_queue_record *record)
{
    struct raft_span bytes = record->bytes;
    if (!raft_json_is_text(bytes)) {
        listing->inexact_count++;
    }

    if (!record->is_topic) {
        raft_json_add_bytes(listing->messages, nullptr, bytes.data, bytes.bytes);
    } else if (!listing->is_view) {
        raft_json_add_bytes(listing->topics, nullptr, bytes.data, bytes.bytes);
    } else {
        struct raft_json *topic = raft_json_add_object(listing->topics, nullptr);
        listing->messages = raft_json_array();
        raft_json_add_bytes(topic, "topic", bytes.data, bytes.bytes);
        raft_json_add(topic, "messages", listing->messages);
    }
}

static void print_record(const struct raft_queue_record *record)
{
    size_t room = record->bytes.bytes * 4 + 4; /* \xHH for each byte */
    char *text = raft_malloc(room);
    raft_text_escape(record->bytes, text, room);

    /* A message is indented: a topic whose name begins with a blank must not look like one. */
    if (record->is_topic && text[0] == ' ') {
        printf("\\x20%s\n", text + 1);
    } else {
        printf(record->is_topic ? "%s\n" : "  \"%s\"\n", text);
    }
    free(text);
}

/* Prints the records of a page, or adds them to the JSON. False if the page is damaged. */
static bool add_page(struct queue_listing *listing, struct raft_queue_page *page)
{
    struct raft_queue_record record;
    bool is_good = true;
    while (is_good && raft_queue_page_next(page, &record)) {
        /* A message belongs to a topic that was named, on this page or on an earlier one. */
        listing->has_topic = listing->has_topic || record.is_topic;
        is_good = record.is_topic || (listing->is_view && listing->has_topic);
        if (is_good && listing->topics != nullptr) {
            add_json(listing, &record);
        } else if (is_good) {
            print_record(&record);
        }
    }
    return is_good && !page->records.bad;
}

static void check_queue(struct call *call)
{
    const struct ask_verb *verb = ask_find_verb(call, verbs);
    if (options_given(&call->options, "raw") && (verb->op != RAFT_QUEUE_GET || call->json)) {
        fatal(call, EXIT_USAGE, "--raw works only with get, and not with --json");
    }

    if (!verb->reads && options_given(&call->options, "stale")) {
        fatal(call, EXIT_USAGE,
              "--stale works only with topics and view, because %s changes the queue", verb->name);
    }

    if (verb->args > 0) {
        ask_check(call, "topic", ask_span(call->argv[1]), 1, RAFT_QUEUE_TOPIC_BYTES_MAX);
    }
    ask_check_nodes(call);
}

static struct raft_queue_command read_command(const struct call *call, const struct ask_verb *verb)
{
    static char input[RAFT_QUEUE_MESSAGE_BYTES_MAX + 1];
    struct raft_queue_command command = {.op = (enum raft_queue_op)verb->op};
    if (verb->args > 0) {
        command.topic = ask_span(call->argv[1]);
    }

    if (verb->args > 1) {
        command.message = ask_input(call, call->argv[2], input, sizeof input);
        ask_check(call, "message", command.message, 0, RAFT_QUEUE_MESSAGE_BYTES_MAX);
    }
    return command;
}

static void ask_queue(struct call *call, struct asking *asking,
                      const struct raft_queue_command *command, struct raft_client_answer *answer)
{
    static char bytes[RAFT_QUEUE_COMMAND_BYTES_MAX];
    struct raft_span encoded = {bytes, raft_queue_encode(command, bytes, sizeof bytes)};
    ask(call, asking, encoded, answer);
}

/* Reads and prints all pages. */
static void read_pages(struct call *call, struct asking *asking, struct raft_queue_command *command)
{
    struct raft_client_answer answer;
    struct raft_queue_page page;
    struct queue_listing listing = {.is_view = command->op == RAFT_QUEUE_VIEW};
    if (call->json) {
        listing.json = make_json(call);
        listing.topics = raft_json_add_array(listing.json, "topics");
    }

    do {
        ask_queue(call, asking, command, &answer);
        if (!raft_queue_page_open(answer.result, &page) || !add_page(&listing, &page)) {
            fatal(call, EXIT_FALSE, "n%u sent an invalid response", answer.node);
        }
        command->from = page.next;
    } while (page.next.topic != 0 || page.next.message != 0); /* both 0: the last page */

    if (call->json) {
        if (listing.inexact_count > 0) {
            raft_json_add_integer(listing.json, "inexact", listing.inexact_count);
        }
        ask_add_place(call, &answer, listing.json);
        print_object(listing.json);
    }
}

static int run_queue(struct call *call)
{
    const struct ask_verb *verb = ask_find_verb(call, verbs);
    struct raft_client_answer answer;
    struct asking asking;
    int code = EXIT_DONE;

    struct raft_queue_command command = read_command(call, verb);

    ask_open(call, !verb->reads, &asking);
    /* For create and get, EXIT_FALSE tells about the data, so a refusal needs another code. */
    asking.is_never_false = verb->reads || command.op == RAFT_QUEUE_PUT;

    if (verb->reads) {
        read_pages(call, &asking, &command);
    } else {
        ask_queue(call, &asking, &command, &answer);
        code = ask_check_output(call, &asking, print_result(call, command.op, &answer));
    }

    ask_close(&asking);
    return code;
}
