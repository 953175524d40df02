/* SPDX-License-Identifier: MIT */
/* Records each node's messages and log changes in its ring in the status table, without locks.
 * Records are numbered from 1. The "head" of a ring is the number of its newest record. */
#include "base/assert.h"
#include "base/units.h"
#include "shm/layout.h"

void raft_shm_messages_want(struct raft_shm *shm)
{
    raft_shm_messages_want_for(shm, 1000);
}

/* It does not shorten the request of another reader. */
void raft_shm_messages_want_for(struct raft_shm *shm, uint32_t ms)
{
    ASSERT(shm->writable);
    uint64_t until = raft_shm_boottime() + (uint64_t)ms * NS_PER_MS;
    if (until > atomic_load_explicit(&shm->table->messages_until, memory_order_relaxed)) {
        atomic_store_explicit(&shm->table->messages_until, until, memory_order_relaxed);
    }
}

bool raft_shm_messages_wanted(const struct raft_shm *shm)
{
    uint64_t until = atomic_load_explicit(&shm->table->messages_until, memory_order_relaxed);
    return until != 0 && raft_shm_boottime() < until;
}

/* The first word of a record is its number. It is 0 during the write, and is published last. */
static void write_record(struct raft_shm *shm, uint32_t slot, struct raft_shm_message *record)
{
    ASSERT(shm->writable && slot < RAFT_NODES_MAX);
    struct raft_shm_messages_cell *cell = &shm->table->messages[slot];
    uint64_t head = atomic_load_explicit(&cell->head, memory_order_relaxed);
    raft_shm_word *words = cell->records[head % RAFT_SHM_MESSAGES];

    record->number = head + 1;
    record->real = raft_shm_wall_stored(shm);
    record->time = raft_shm_now(shm);

    atomic_store_explicit(&words[0], 0, memory_order_relaxed);
    atomic_thread_fence(memory_order_release);

    size_t bytes_after_number = sizeof *record - sizeof record->number;
    raft_shm_words_store(words + 1, &record->real, bytes_after_number);

    atomic_store_explicit(&words[0], record->number, memory_order_release);
    atomic_store_explicit(&cell->head, head + 1, memory_order_release);
}

void raft_shm_message_write(struct raft_shm *shm, uint32_t slot, bool is_outgoing,
                            const struct raft_message *message)
{
    struct raft_shm_message record = {.kind = is_outgoing ? RAFT_SHM_SENT : RAFT_SHM_RECEIVED,
                                      .node = is_outgoing ? message->from : message->to,
                                      .message = *message};
    if (message->type == RAFT_MESSAGE_APPEND) {
        record.message.append.entries = nullptr; /* It points into the node's memory. */
    }

    write_record(shm, slot, &record);
}

void raft_shm_log_change_write(struct raft_shm *shm, uint32_t slot, raft_id id,
                               enum raft_shm_message_kind kind,
                               const struct raft_shm_log_change *change)
{
    struct raft_shm_message record = {.kind = kind, .node = id};
    record.change = *change;
    write_record(shm, slot, &record);
}

void raft_shm_commit_write(struct raft_shm *shm, uint32_t slot, raft_id id,
                           struct raft_shm_commit commit)
{
    struct raft_shm_message record = {.kind = RAFT_SHM_COMMITTED, .node = id};
    record.commit = commit;
    write_record(shm, slot, &record);
}

static uint64_t read_head(const struct raft_shm *shm, uint32_t slot)
{
    return atomic_load_explicit(&shm->table->messages[slot].head, memory_order_acquire);
}

void raft_shm_messages_skip(const struct raft_shm *shm, struct raft_shm_messages_cursor *cursor)
{
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        cursor->next[slot] = read_head(shm, slot) + 1;
    }
}

/* Returns false if the record was overwritten. */
static bool copy_message(const struct raft_shm_messages_cell *cell, uint64_t number,
                         struct raft_shm_message *message)
{
    const raft_shm_word *words = cell->records[(number - 1) % RAFT_SHM_MESSAGES];
    if (atomic_load_explicit(&words[0], memory_order_acquire) != number) {
        return false;
    }

    raft_shm_words_load(words, message, sizeof *message);
    atomic_thread_fence(memory_order_acquire);
    return atomic_load_explicit(&words[0], memory_order_relaxed) == number;
}

uint32_t raft_shm_messages_read(const struct raft_shm *shm, uint32_t slot,
                                struct raft_shm_messages_cursor *cursor,
                                struct raft_shm_message *list, uint32_t max)
{
    ASSERT(slot < RAFT_NODES_MAX);
    uint64_t head = read_head(shm, slot);
    uint64_t *next = &cursor->next[slot];
    uint32_t count = 0;

    if (*next == 0) {
        *next = 1;
    }

    if (head >= *next + RAFT_SHM_MESSAGES) {
        uint64_t oldest = head + 1 - RAFT_SHM_MESSAGES; /* Those before it are overwritten. */
        cursor->lost += oldest - *next;
        *next = oldest;
    }

    for (; *next <= head && count < max; (*next)++) {
        if (copy_message(&shm->table->messages[slot], *next, &list[count])) {
            list[count].real = raft_shm_wall_load(shm, list[count].real);
            count++;
        } else {
            cursor->lost++;
        }
    }

    return count;
}
