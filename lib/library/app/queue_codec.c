/* SPDX-License-Identifier: MIT
 *
 * Encodes and describes commands of the queue; writes and reads pages of topics and messages. A
 * page has a status (u8), the position of the next page (topic u64, message u64), and records. A
 * record has a kind (u8), a length (u32) and so many bytes.
 */
#include "app/queue.h"
#include "app/queue_topics.h"
#include "base/bytes.h"

/* queue.h has the layout of commands. */
enum { HEADER_BYTES = 1 + 2 + 4, READ_COMMAND_BYTES = 1 + 8 + 8 };
enum {
    PAGE_HEAD_BYTES = 1 + 8 + 8,
    PAGE_BYTES = 48 * 1024, /* a page with one larger record is longer */
    RECORD_HEAD_BYTES = 1 + 4,
    RECORD_TOPIC = 1,
    RECORD_MESSAGE = 2
};

static_assert(PAGE_HEAD_BYTES + RECORD_HEAD_BYTES + RAFT_QUEUE_MESSAGE_BYTES_MAX <=
                  RAFT_APP_RESULT_BYTES_MAX,
              "each page must hold one record at least");

/* A page that is being written. begin, at and end point into its records. */
struct page {
    uint8_t *begin;
    uint8_t *at;
    uint8_t *end;
    struct raft_queue_place next;
};

static bool put_record(struct page *page, uint8_t kind, struct raft_span bytes);
static bool put_topic(struct page *page, const struct raft_queue_topic *topic, bool with_messages);
static bool is_well_formed(const struct raft_queue_command *command);

size_t raft_queue_encode(const struct raft_queue_command *command, void *buffer, size_t bytes)
{
    bool reads = command->op == RAFT_QUEUE_TOPICS || command->op == RAFT_QUEUE_VIEW;
    size_t total =
        reads ? READ_COMMAND_BYTES : HEADER_BYTES + command->topic.bytes + command->message.bytes;
    if (!is_well_formed(command) || total > bytes) {
        return 0;
    }

    uint8_t *at = raft_bytes_put(buffer, command->op, 1);
    if (reads) {
        at = raft_bytes_put(at, command->from.topic, 8);
        (void)raft_bytes_put(at, command->from.message, 8);
        return total;
    }

    at = raft_bytes_put(at, command->topic.bytes, 2);
    at = raft_bytes_put(at, command->message.bytes, 4);
    at = raft_bytes_put_span(at, command->topic);
    (void)raft_bytes_put_span(at, command->message);
    return total;
}

bool raft_queue_decode(struct raft_span bytes, struct raft_queue_command *command)
{
    struct raft_reader reader;
    raft_reader_init(&reader, bytes);
    *command = (struct raft_queue_command){
        .op = (enum raft_queue_op)raft_reader_number(&reader, 1),
    };

    if (command->op == RAFT_QUEUE_TOPICS || command->op == RAFT_QUEUE_VIEW) {
        command->from.topic = raft_reader_number(&reader, 8);
        command->from.message = raft_reader_number(&reader, 8);
    } else {
        uint64_t topic_bytes = raft_reader_number(&reader, 2);
        uint64_t message_bytes = raft_reader_number(&reader, 4);
        command->topic = raft_reader_span(&reader, topic_bytes);
        command->message = raft_reader_span(&reader, message_bytes);
    }
    return raft_reader_finish(&reader) && is_well_formed(command);
}

size_t raft_queue_page_write(const struct raft_queue_topics *topics,
                             const struct raft_queue_command *command, void *result)
{
    uint8_t *begin = result;
    struct page page = {
        .begin = begin + PAGE_HEAD_BYTES,
        .at = begin + PAGE_HEAD_BYTES,
        .end = begin + PAGE_BYTES,
        .next = command->from,
    };

    bool fits = true;
    while (fits && page.next.topic < topics->count) {
        fits = put_topic(&page, topics->all[page.next.topic], command->op == RAFT_QUEUE_VIEW);
    }
    if (fits) { /* There is no next page. */
        page.next = (struct raft_queue_place){0, 0};
    }

    uint8_t *at = raft_bytes_put(begin, RAFT_QUEUE_OK, 1);
    at = raft_bytes_put(at, page.next.topic, 8);
    (void)raft_bytes_put(at, page.next.message, 8);
    return (size_t)(page.at - begin);
}

bool raft_queue_page_open(struct raft_span result, struct raft_queue_page *page)
{
    raft_reader_init(&page->records, result);
    raft_reader_require(&page->records, raft_reader_number(&page->records, 1) == RAFT_QUEUE_OK);
    page->next.topic = raft_reader_number(&page->records, 8);
    page->next.message = raft_reader_number(&page->records, 8);
    return !page->records.bad;
}

bool raft_queue_page_next(struct raft_queue_page *page, struct raft_queue_record *record)
{
    if (page->records.left == 0) {
        return false;
    }

    uint64_t kind = raft_reader_number(&page->records, 1);
    raft_reader_require(&page->records, kind == RECORD_TOPIC || kind == RECORD_MESSAGE);
    record->is_topic = kind == RECORD_TOPIC;
    record->bytes = raft_reader_span(&page->records, raft_reader_number(&page->records, 4));
    return !page->records.bad;
}

bool raft_queue_describe(struct raft_span command, struct raft_app_words *words)
{
    static const char *const verbs[] = {"create", "put", "get", "topics", "view"}; /* by op */
    struct raft_queue_command decoded;
    if (!raft_queue_decode(command, &decoded)) {
        return false;
    }

    *words = (struct raft_app_words){.verb = verbs[decoded.op - RAFT_QUEUE_CREATE]};
    if (decoded.topic.bytes > 0) {
        words->arguments[words->count++] = decoded.topic;
    }
    if (decoded.op == RAFT_QUEUE_PUT) {
        words->arguments[words->count++] = decoded.message;
    }
    return true;
}

/* True if the command has exactly the parts that its operation needs. */
static bool is_well_formed(const struct raft_queue_command *command)
{
    bool has_topic =
        command->topic.bytes >= 1 && command->topic.bytes <= RAFT_QUEUE_TOPIC_BYTES_MAX;
    switch (command->op) {
    case RAFT_QUEUE_CREATE:
    case RAFT_QUEUE_GET:
        return has_topic && command->message.bytes == 0;
    case RAFT_QUEUE_PUT:
        return has_topic && command->message.bytes <= RAFT_QUEUE_MESSAGE_BYTES_MAX;
    case RAFT_QUEUE_TOPICS:
        return command->from.message == 0;
    case RAFT_QUEUE_VIEW:
        return true;
    }
    return false;
}

/* Writes a topic from page->next on. False: the page is full before its end. */
static bool put_topic(struct page *page, const struct raft_queue_topic *topic, bool with_messages)
{
    struct raft_fifo_walk walk;
    struct raft_span message;
    bool is_at_name = page->next.message == 0; /* Messages count from 1. */
    if (is_at_name && !put_record(page, RECORD_TOPIC, raft_queue_topic_span(topic))) {
        return false;
    }

    if (page->next.message <= topic->messages.taken) { /* Skips the removed messages. */
        page->next.message = topic->messages.taken + 1;
    }

    raft_fifo_seek(&topic->messages, page->next.message, &walk);
    while (with_messages && raft_fifo_next(&walk, &message)) {
        if (!put_record(page, RECORD_MESSAGE, message)) {
            return false;
        }
        page->next.message++;
    }

    page->next = (struct raft_queue_place){.topic = page->next.topic + 1};
    return true;
}

/* Returns false if the page is full. The first record is always written, even if it is larger. */
static bool put_record(struct page *page, uint8_t kind, struct raft_span bytes)
{
    bool is_first = page->at == page->begin;

    /* After a large first record, `at` may be beyond `end`. */
    if (!is_first && (page->at >= page->end ||
                      RECORD_HEAD_BYTES + bytes.bytes > (size_t)(page->end - page->at))) {
        return false;
    }

    page->at = raft_bytes_put(page->at, kind, 1);
    page->at = raft_bytes_put(page->at, bytes.bytes, 4);
    page->at = raft_bytes_put_span(page->at, bytes);
    return true;
}
