/* SPDX-License-Identifier: MIT
 *
 * Keeps the newest log entries of a user's program in entries[first..end). The oldest ones are
 * forgotten; `base` is the index before the first one that is kept.
 */
#include "rules/log.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"

void raft_program_log_finish(struct raft_program_log *log)
{
    raft_program_log_reset(log, (struct raft_last){0, 0});
    free(log->entries);
    *log = (struct raft_program_log){.base = 0};
}

raft_index raft_program_log_last(const struct raft_program_log *log)
{
    return log->base + (log->end - log->first);
}

const struct raft_entry *raft_program_log_at(const struct raft_program_log *log, raft_index index)
{
    bool is_known = index > log->base && index <= raft_program_log_last(log);
    return is_known ? &log->entries[log->first + (index - log->base - 1)] : nullptr;
}

bool raft_program_log_term(const struct raft_program_log *log, raft_index index, raft_term *term)
{
    const struct raft_entry *entry = raft_program_log_at(log, index);
    raft_term base_term = index == log->base ? log->base_term : 0; /* 0 = not known */
    *term = entry != nullptr ? entry->term : base_term;
    return entry != nullptr || index == 0 || base_term != 0;
}

static void free_entry(struct raft_program_log *log, size_t place)
{
    log->bytes -= log->entries[place].bytes;
    free((void *)log->entries[place].data);
}

static void forget_first(struct raft_program_log *log)
{
    log->base++;
    log->base_term = log->entries[log->first].term;
    free_entry(log, log->first);
    log->first++;
}

/* Moves the entries to the start of the array when half of it is unused. */
static void make_room(struct raft_program_log *log)
{
    if (log->first > 64 && log->first > log->end / 2) {
        memmove(log->entries, log->entries + log->first,
                (log->end - log->first) * sizeof *log->entries);
        log->end -= log->first;
        log->first = 0;
    }

    log->entries = raft_array_reserve(log->entries, &log->room, log->end + 1, sizeof *log->entries);
}

const struct raft_entry *raft_program_log_append(struct raft_program_log *log,
                                                 const struct raft_entry *entry)
{
    ASSERT(entry->index == raft_program_log_last(log) + 1);
    make_room(log);

    struct raft_entry *copy = &log->entries[log->end++];
    *copy = *entry;

    copy->data = nullptr;
    if (entry->bytes > 0) {
        void *data = raft_malloc(entry->bytes);
        memcpy(data, entry->data, entry->bytes);
        copy->data = data;
    }
    log->bytes += entry->bytes;

    /* Keeps at least the new entry, even if it alone is over the limit. */
    while (log->end - log->first > 1 && (log->end - log->first > RAFT_PROGRAM_LOG_ENTRIES ||
                                         log->bytes > RAFT_PROGRAM_LOG_BYTES)) {
        forget_first(log);
    }

    return copy;
}

void raft_program_log_truncate(struct raft_program_log *log, raft_index first)
{
    ASSERT(first > log->base);
    while (raft_program_log_last(log) >= first) {
        free_entry(log, --log->end);
    }
}

void raft_program_log_reset(struct raft_program_log *log, struct raft_last last)
{
    raft_program_log_truncate(log, log->base + 1);
    log->first = log->end = 0;
    log->base = last.index;
    log->base_term = last.term;
}
