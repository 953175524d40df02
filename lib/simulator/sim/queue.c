/* SPDX-License-Identifier: MIT
 *
 * The event queue: a sorted array of keys, with the next event last. Most events are due soon, so
 * their keys are inserted near the end and move few others. An event itself never moves: its key
 * has its "place", an index of `events`. The parameter `after` counts from the next event (0).
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "sim/internal.h"

enum { PLACE_BITS = 20, LINEAR_SEARCH_MAX = 8 };

static uint32_t place_of(const struct raft_sim_key *key);
static void grow(struct raft_sim_queue *queue);
static size_t find_position(const struct raft_sim_queue *queue, const struct raft_sim_key *added);
static bool is_before(const struct raft_sim_key *a, const struct raft_sim_key *b);

void raft_sim_queue_push(struct raft_sim_queue *queue, const struct raft_sim_event *event)
{
    if (queue->count == queue->capacity) {
        grow(queue);
    }

    uint32_t place = queue->places[queue->count]; /* the first free one */
    queue->seq++;
    struct raft_sim_key added = {.at = event->at, .order = (queue->seq << PLACE_BITS) | place};

    size_t at = find_position(queue, &added);
    struct raft_sim_key *key = &queue->keys[at];
    memmove(key + 1, key, (queue->count - at) * sizeof *key);
    *key = added;
    queue->events[place] = *event;
    queue->count++;
}

bool raft_sim_queue_pop(struct raft_sim_queue *queue, raft_time until, struct raft_sim_event *event)
{
    if (raft_sim_queue_next(queue) > until || queue->count == 0) {
        return false;
    }

    raft_sim_queue_take(queue, 0, event);
    return true;
}

raft_time raft_sim_queue_next(const struct raft_sim_queue *queue)
{
    return queue->count == 0 ? UINT64_MAX : queue->keys[queue->count - 1].at;
}

const struct raft_sim_event *raft_sim_queue_at(const struct raft_sim_queue *queue, size_t after)
{
    if (after >= queue->count) {
        return nullptr;
    }

    return &queue->events[place_of(&queue->keys[queue->count - 1 - after])];
}

void raft_sim_queue_take(struct raft_sim_queue *queue, size_t after, struct raft_sim_event *event)
{
    ASSERT(after < queue->count);
    struct raft_sim_key *key = &queue->keys[queue->count - 1 - after];
    uint32_t place = place_of(key);
    *event = queue->events[place];

    memmove(key, key + 1, after * sizeof *key);
    queue->places[--queue->count] = place;
}

void raft_sim_queue_finish(struct raft_sim_queue *queue)
{
    free(queue->keys);
    free(queue->events);
    free(queue->places);
    *queue = (struct raft_sim_queue){0};
}

static uint32_t place_of(const struct raft_sim_key *key)
{
    return key->order & ((1U << PLACE_BITS) - 1);
}

static void grow(struct raft_sim_queue *queue)
{
    size_t former = queue->capacity;
    queue->capacity = former == 0 ? 256 : 2 * former;
    ASSERT(queue->capacity <= (size_t)1 << PLACE_BITS);

    queue->keys = realloc(queue->keys, queue->capacity * sizeof *queue->keys);
    queue->events = realloc(queue->events, queue->capacity * sizeof *queue->events);
    queue->places = realloc(queue->places, queue->capacity * sizeof *queue->places);
    ASSERT(queue->keys != nullptr && queue->events != nullptr && queue->places != nullptr);

    for (size_t i = former; i < queue->capacity; i++) {
        queue->places[i] = (uint32_t)i;
    }
}

/* Returns the number of later events: a linear search from the end, then a binary one. */
static size_t find_position(const struct raft_sim_queue *queue, const struct raft_sim_key *added)
{
    size_t low = 0;
    size_t high = queue->count;
    for (unsigned i = 0; i < LINEAR_SEARCH_MAX; i++) {
        if (high == 0 || is_before(added, &queue->keys[high - 1])) {
            return high;
        }
        high--;
    }

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (is_before(added, &queue->keys[middle])) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static bool is_before(const struct raft_sim_key *a, const struct raft_sim_key *b)
{
    return a->at != b->at ? a->at < b->at : a->order < b->order;
}
