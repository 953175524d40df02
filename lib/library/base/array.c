/* SPDX-License-Identifier: MIT */
/* Grows arrays and ring buffers. */
#include "base/array.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"

enum { CAPACITY_MIN = 16 };

void *raft_array_reserve(void *array, size_t *capacity, size_t count, size_t item_bytes)
{
    if (count <= *capacity) {
        return array;
    }

    size_t room = 2 * *capacity > count ? 2 * *capacity : count;
    room = MAX(room, CAPACITY_MIN);
    char *grown = realloc(array, room * item_bytes);
    ASSERT(grown != nullptr);

    memset(grown + *capacity * item_bytes, 0, (room - *capacity) * item_bytes);
    *capacity = room;
    return grown;
}

void *raft_array_grow_ring(void *ring, size_t *capacity, size_t head, size_t item_bytes)
{
    size_t former = *capacity;
    char *grown = raft_array_reserve(ring, capacity, former + 1, item_bytes);

    /* Moves the items that had wrapped around, so that they follow the others. */
    memcpy(grown + former * item_bytes, grown, head * item_bytes);
    return grown;
}
