/* SPDX-License-Identifier: MIT
 *
 * The topics of the queue app, in order of creation and by name. They are never deleted. A digest
 * of the whole content is kept up to date: the sum of one hash for each topic, which contains one
 * for each message.
 */
#ifndef RAFT_APP_QUEUE_TOPICS_H
#define RAFT_APP_QUEUE_TOPICS_H

#include "app/fifo.h"
#include "app/kv_map.h"
#include "app/queue.h"

struct raft_queue_topic {
    uint64_t number; /* in order of creation, from 0 on */
    uint64_t hash;   /* of the name */
    uint64_t sum;    /* of the messages' hashes */
    uint64_t share;  /* hash of this topic, a part of the sum of all */
    struct raft_fifo messages;
    size_t name_bytes;
    uint8_t name[];
};

/* All zeros is an empty set. */
struct raft_queue_topics {
    struct raft_queue_topic **all; /* by number */
    size_t count;
    size_t room;              /* capacity of `all` */
    struct raft_kv_map names; /* name -> pointer to the topic; all zeros without a topic */
    uint64_t sum;             /* of the topics' hashes */
    uint64_t messages;        /* in all topics */
    uint64_t bytes;           /* of all names and messages */
};

/* Frees about so many bytes of topics and messages. False: all is freed. */
bool raft_queue_topics_shrink(struct raft_queue_topics *topics, size_t bytes);

/* Returns nullptr if there is no such topic. */
struct raft_queue_topic *raft_queue_topics_find(const struct raft_queue_topics *topics,
                                                struct raft_span name);

/* Adds an empty topic, from which `taken` messages were taken before. It must not exist. */
void raft_queue_topics_add(struct raft_queue_topics *topics, struct raft_span name, uint64_t taken);

void raft_queue_topics_put(struct raft_queue_topics *topics, struct raft_queue_topic *topic,
                           struct raft_span message);

/* Copies and removes the oldest message. False: there is none. */
bool raft_queue_topics_take(struct raft_queue_topics *topics, struct raft_queue_topic *topic,
                            void *message, size_t *bytes);

/* Returns the name of the topic. */
struct raft_span raft_queue_topic_span(const struct raft_queue_topic *topic);

/* Writes the result of a valid topics or view command (queue_codec.c). Returns its length, at most
 * RAFT_APP_RESULT_BYTES_MAX. */
size_t raft_queue_page_write(const struct raft_queue_topics *topics,
                             const struct raft_queue_command *command, void *result);

#endif
