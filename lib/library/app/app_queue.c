/* SPDX-License-Identifier: MIT
 *
 * The queue app: runs the commands. queue_topics.c stores the topics and their messages.
 *
 * A snapshot (builtin.h) has the number of topics, then each topic: name bytes u16, messages taken
 * u64, messages u64, the name, and its messages, each after its length u32. Equal queues give equal
 * bytes. It is written in pieces while commands go on, so a topic is "frozen" before it changes:
 * that keeps its messages as they were when the snapshot began. builtin.h describes the callbacks.
 */
#include "app/builtin.h"
#include "app/queue_topics.h"
#include "base/hash.h"

enum { TOPIC_HEAD_BYTES = 2 + 8 + 8, MESSAGE_HEAD_BYTES = 4 };

#define TAKEN_MAX (UINT64_C(1) << 62) /* so that a message's number never wraps around */

struct queue {
    struct raft_queue_topics topics;
    /* The snapshot that is being written still needs the topics [next_topic, topics_end). */
    uint64_t next_topic;
    uint64_t topics_end;
    bool is_name_written;   /* of next_topic */
    uint64_t messages_left; /* of the newest topic, in the snapshot that is being read */
};

/* Freezes a topic's messages if the snapshot needs them. Call this before the topic changes. */
static void freeze_if_needed(const struct queue *queue, struct raft_queue_topic *topic)
{
    /* The snapshot needs a topic that existed at its beginning and is not written yet. The first
     * freeze counts, because it has the messages of that moment. */
    if (topic->number >= queue->next_topic && topic->number < queue->topics_end &&
        topic->messages.frozen == nullptr) {
        raft_fifo_freeze(&topic->messages);
    }
}

/* -- commands -----------------------------------------------------------------------------------*/

/* A result begins with its status byte. Returns the size of that. */
static size_t write_status(uint8_t *result, enum raft_queue_status status)
{
    result[0] = (uint8_t)status;
    return 1;
}

static bool is_read(const struct raft_queue_command *command)
{
    return command->op == RAFT_QUEUE_TOPICS || command->op == RAFT_QUEUE_VIEW;
}

/* Runs create, put or get. */
static size_t run_change(struct queue *queue, const struct raft_queue_command *command,
                         uint8_t *result)
{
    struct raft_queue_topic *topic = raft_queue_topics_find(&queue->topics, command->topic);
    size_t bytes = 0;

    if (command->op == RAFT_QUEUE_CREATE) {
        if (topic == nullptr) {
            raft_queue_topics_add(&queue->topics, command->topic, 0);
        }
        return write_status(result, topic == nullptr ? RAFT_QUEUE_OK : RAFT_QUEUE_EXISTS);
    }

    if (topic == nullptr) {
        return write_status(result, RAFT_QUEUE_NO_TOPIC);
    }

    freeze_if_needed(queue, topic);
    if (command->op == RAFT_QUEUE_PUT) {
        raft_queue_topics_put(&queue->topics, topic, command->message);
    } else if (!raft_queue_topics_take(&queue->topics, topic, result + 1, &bytes)) {
        return write_status(result, RAFT_QUEUE_EMPTY);
    }
    return write_status(result, RAFT_QUEUE_OK) + bytes;
}

static size_t apply(void *state, struct raft_span command, uint8_t *result)
{
    struct queue *queue = state;
    struct raft_queue_command decoded;
    if (!raft_queue_decode(command, &decoded)) {
        return write_status(result, RAFT_QUEUE_BAD);
    }

    return is_read(&decoded) ? raft_queue_page_write(&queue->topics, &decoded, result)
                             : run_change(queue, &decoded, result);
}

static size_t query(const void *state, struct raft_span command, uint8_t *result)
{
    const struct queue *queue = state;
    struct raft_queue_command decoded;
    if (!raft_queue_decode(command, &decoded) || !is_read(&decoded)) {
        return write_status(result, RAFT_QUEUE_BAD);
    }
    return raft_queue_page_write(&queue->topics, &decoded, result);
}

static bool removes_message(const void *state, struct raft_span command)
{
    const struct queue *queue = state;
    struct raft_queue_command decoded;
    if (!raft_queue_decode(command, &decoded) || decoded.op != RAFT_QUEUE_GET) {
        return false;
    }

    const struct raft_queue_topic *topic = raft_queue_topics_find(&queue->topics, decoded.topic);
    return topic != nullptr && topic->messages.count > 0;
}

static uint64_t count_messages(const void *state)
{
    return ((const struct queue *)state)->topics.messages;
}

static uint64_t digest(const void *state)
{
    const struct queue *queue = state;
    return raft_hash_word(raft_hash_word(RAFT_HASH_SEED, queue->topics.sum), queue->topics.count);
}

/* -- snapshots ----------------------------------------------------------------------------------*/

static uint64_t measure(const void *state)
{
    const struct raft_queue_topics *topics = &((const struct queue *)state)->topics;
    return topics->bytes + topics->count * TOPIC_HEAD_BYTES + topics->messages * MESSAGE_HEAD_BYTES;
}

static void finish_topic(struct queue *queue)
{
    raft_fifo_thaw(&queue->topics.all[queue->next_topic++]->messages);
    queue->is_name_written = false;
}

/* Returns the number of topics, for the header. The topics are frozen later, one by one. */
static uint64_t begin_snapshot(void *state)
{
    struct queue *queue = state;
    while (queue->next_topic < queue->topics_end) { /* ends an unfinished snapshot */
        finish_topic(queue);
    }

    queue->next_topic = 0;
    queue->topics_end = queue->topics.count;
    return queue->topics_end;
}

/* Writes the next piece of the snapshot, of about bytes_max. Returns false after the last one. */
static bool write_topics(void *state, size_t bytes_max, struct raft_app_sink *sink)
{
    struct queue *queue = state;
    struct raft_span message;
    for (size_t bytes = 0; queue->next_topic < queue->topics_end && bytes < bytes_max;) {
        struct raft_queue_topic *topic = queue->topics.all[queue->next_topic];
        freeze_if_needed(queue, topic);
        struct raft_fifo_frozen *frozen = topic->messages.frozen;

        if (!queue->is_name_written) {
            raft_app_put_number(sink, topic->name_bytes, 2);
            raft_app_put_number(sink, frozen->taken, 8);
            raft_app_put_number(sink, frozen->count, 8);
            raft_app_put_span(sink, raft_queue_topic_span(topic));
            bytes += TOPIC_HEAD_BYTES + topic->name_bytes;
            queue->is_name_written = true;
        }

        while (bytes < bytes_max && raft_fifo_read(frozen, &message)) {
            raft_app_put_number(sink, message.bytes, MESSAGE_HEAD_BYTES);
            raft_app_put_span(sink, message);
            bytes += MESSAGE_HEAD_BYTES + message.bytes;
        }

        if (frozen->left == 0) {
            finish_topic(queue);
        }
    }
    return queue->next_topic < queue->topics_end;
}

static void read_topic(struct queue *queue, struct raft_reader *reader)
{
    uint64_t name_bytes = raft_reader_number(reader, 2);
    uint64_t taken = raft_reader_number(reader, 8);
    queue->messages_left = raft_reader_number(reader, 8);
    struct raft_span name = raft_reader_span(reader, name_bytes);

    raft_reader_require(reader, name_bytes >= 1 && name_bytes <= RAFT_QUEUE_TOPIC_BYTES_MAX);
    raft_reader_require(reader, taken <= TAKEN_MAX);

    /* A topic must not appear twice. */
    raft_reader_require(reader,
                        !reader->bad && raft_queue_topics_find(&queue->topics, name) == nullptr);

    if (!reader->bad) {
        raft_queue_topics_add(&queue->topics, name, taken);
    }
}

/* Reads the next record of a snapshot: the head of a topic, or one of its messages. */
static void read_record(void *state, struct raft_reader *reader)
{
    struct queue *queue = state;
    struct raft_queue_topics *topics = &queue->topics;
    if (queue->messages_left == 0) {
        read_topic(queue, reader);
        return;
    }

    uint64_t bytes = raft_reader_number(reader, MESSAGE_HEAD_BYTES);
    raft_reader_require(reader, bytes <= RAFT_QUEUE_MESSAGE_BYTES_MAX);
    struct raft_span message = raft_reader_span(reader, bytes);

    if (!reader->bad) {
        raft_queue_topics_put(topics, topics->all[topics->count - 1], message);
        queue->messages_left--;
    }
}

static bool is_whole(const void *state, uint64_t topics)
{
    const struct queue *queue = state;
    return queue->topics.count == topics && queue->messages_left == 0;
}

static bool shrink(void *state, size_t bytes)
{
    return raft_queue_topics_shrink(&((struct queue *)state)->topics, bytes);
}

struct raft_app *raft_app_queue_create(void)
{
    static const struct raft_builtin_kind kind = {.state_bytes = sizeof(struct queue),
                                                  .apply = apply,
                                                  .query = query,
                                                  .digest = digest,
                                                  .freeze = begin_snapshot,
                                                  .is_whole = is_whole,
                                                  .measure = measure,
                                                  .removes = removes_message,
                                                  .count = count_messages,
                                                  .write = write_topics,
                                                  .read = read_record,
                                                  .shrink = shrink};
    return raft_builtin_create(&kind);
}
