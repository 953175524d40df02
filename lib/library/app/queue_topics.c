/* SPDX-License-Identifier: MIT */
/* Stores the topics of the queue app. Their digest, topics->sum, is the sum of one hash (share)
 * for each topic, so a change of one topic updates it at once. */
#include "app/queue_topics.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/hash.h"

static void update_share(struct raft_queue_topics *topics, struct raft_queue_topic *topic);
static uint64_t hash_message(uint64_t number, struct raft_span message);

bool raft_queue_topics_shrink(struct raft_queue_topics *topics, size_t bytes)
{
    size_t freed = 0;
    while (topics->count > 0 && freed < bytes) {
        struct raft_queue_topic *topic = topics->all[topics->count - 1];
        size_t block_bytes = raft_fifo_shrink(&topic->messages);
        if (block_bytes == 0) { /* Its messages are all freed. */
            block_bytes = sizeof *topic + topic->name_bytes;
            free(topic);
            topics->count--;
        }
        freed += block_bytes;
    }

    if (freed >= bytes || raft_kv_map_shrink(&topics->names, bytes - freed)) {
        return true;
    }

    free(topics->all);
    return false;
}

struct raft_queue_topic *raft_queue_topics_find(const struct raft_queue_topics *topics,
                                                struct raft_span name)
{
    struct raft_queue_topic *topic = nullptr;
    struct raft_span address; /* The values of the map are pointers to topics. */
    if (topics->count > 0 && raft_kv_map_get(&topics->names, name, &address)) {
        memcpy(&topic, address.data, sizeof topic);
    }
    return topic;
}

void raft_queue_topics_add(struct raft_queue_topics *topics, struct raft_span name, uint64_t taken)
{
    if (topics->count == 0) {
        raft_kv_map_init(&topics->names);
    }

    topics->all =
        raft_array_reserve(topics->all, &topics->room, topics->count + 1, sizeof topics->all[0]);

    struct raft_queue_topic *topic = raft_malloc(sizeof *topic + name.bytes);
    ASSERT(name.bytes > 0 && raft_queue_topics_find(topics, name) == nullptr);
    *topic = (struct raft_queue_topic){
        .number = topics->count,
        .hash = raft_hash_words(RAFT_HASH_SEED, name.data, name.bytes),
        .messages = {.taken = taken},
        .name_bytes = name.bytes,
    };
    memcpy(topic->name, name.data, name.bytes);

    raft_kv_map_put(&topics->names, name, (struct raft_span){&topic, sizeof(void *)});
    topics->all[topics->count++] = topic;
    topics->bytes += name.bytes;
    update_share(topics, topic);
}

void raft_queue_topics_put(struct raft_queue_topics *topics, struct raft_queue_topic *topic,
                           struct raft_span message)
{
    raft_fifo_put(&topic->messages, message);
    topics->messages++;
    topics->bytes += message.bytes;

    /* The hash includes the message's number, so the sum depends on the order of the messages. */
    topic->sum += hash_message(topic->messages.taken + topic->messages.count, message);
    update_share(topics, topic);
}

bool raft_queue_topics_take(struct raft_queue_topics *topics, struct raft_queue_topic *topic,
                            void *message, size_t *bytes)
{
    struct raft_span oldest;
    if (!raft_fifo_peek(&topic->messages, &oldest)) {
        return false;
    }

    memcpy(message, oldest.data, oldest.bytes);
    *bytes = oldest.bytes;

    topic->sum -= hash_message(topic->messages.taken + 1, oldest);
    raft_fifo_drop(&topic->messages);
    topics->messages--;
    topics->bytes -= oldest.bytes;
    update_share(topics, topic);
    return true;
}

struct raft_span raft_queue_topic_span(const struct raft_queue_topic *topic)
{
    return (struct raft_span){topic->name, topic->name_bytes};
}

/* Computes the topic's share anew, and replaces the old one in the sum. */
static void update_share(struct raft_queue_topics *topics, struct raft_queue_topic *topic)
{
    topics->sum -= topic->share;
    topic->share = raft_hash_word(topic->hash, topic->number);
    topic->share = raft_hash_word(topic->share, topic->messages.taken);
    topic->share = raft_hash_word(topic->share, topic->messages.count);
    topic->share = raft_hash_word(topic->share, topic->sum);
    topics->sum += topic->share;
}

static uint64_t hash_message(uint64_t number, struct raft_span message)
{
    uint64_t hash = raft_hash_word(RAFT_HASH_SEED, number);
    hash = raft_hash_word(hash, message.bytes);
    return raft_hash_words(hash, message.data, message.bytes);
}
