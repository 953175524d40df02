/* SPDX-License-Identifier: MIT
 *
 * The outbox: messages that wait until a persist is durable.
 *
 * It grows up to a fixed capacity. When it is full, a new message is dropped, like a lost datagram.
 * Messages that may leave are sent in the order in which they came. Appends are never held here.
 */
#ifndef RAFT_NODE_OUTBOX_H
#define RAFT_NODE_OUTBOX_H

#include "raft/types.h"

struct raft_outbox_item {
    struct raft_message message;
    uint64_t after; /* the persist it waits for */
};

struct raft_outbox {
    struct raft_outbox_item *items; /* in order of arrival */
    uint32_t capacity;
    size_t room; /* of items */
    uint32_t count;
};

void raft_outbox_init(struct raft_outbox *outbox, uint32_t capacity);
void raft_outbox_finish(struct raft_outbox *outbox);

/* Holds a message until persist `after` is durable. Returns false if the outbox is full. */
bool raft_outbox_put(struct raft_outbox *outbox, const struct raft_message *message,
                     uint64_t after);

/* Drops all messages. */
void raft_outbox_clear(struct raft_outbox *outbox);

typedef void (*raft_outbox_send)(void *context, const struct raft_message *message);

/* Passes all messages that wait for `durable` or less to send, oldest first. send must not call
 * put. */
void raft_outbox_release(struct raft_outbox *outbox, uint64_t durable, raft_outbox_send send,
                         void *context);

#endif
