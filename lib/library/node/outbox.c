/* SPDX-License-Identifier: MIT */
/* Holds messages until the write that they depend on is durable. */
#include "node/outbox.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/assert.h"

void raft_outbox_init(struct raft_outbox *outbox, uint32_t capacity)
{
    *outbox = (struct raft_outbox){.capacity = capacity};
}

void raft_outbox_finish(struct raft_outbox *outbox)
{
    free(outbox->items);
    *outbox = (struct raft_outbox){0};
}

bool raft_outbox_put(struct raft_outbox *outbox, const struct raft_message *message, uint64_t after)
{
    /* A copy of an append would point to entries that it does not own. Appends wait in
     * replicate.c. */
    ASSERT(message->type != RAFT_MESSAGE_APPEND);
    if (outbox->count == outbox->capacity) {
        return false;
    }

    outbox->items =
        raft_array_reserve(outbox->items, &outbox->room, outbox->count + 1, sizeof *outbox->items);
    outbox->items[outbox->count] = (struct raft_outbox_item){*message, after};
    outbox->count++;
    return true;
}

void raft_outbox_clear(struct raft_outbox *outbox)
{
    outbox->count = 0;
}

void raft_outbox_release(struct raft_outbox *outbox, uint64_t durable, raft_outbox_send send,
                         void *context)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < outbox->count; i++) {
        if (outbox->items[i].after <= durable) {
            send(context, &outbox->items[i].message);
        } else {
            outbox->items[kept++] = outbox->items[i];
        }
    }

    outbox->count = kept;
}
