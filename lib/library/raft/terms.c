/* SPDX-License-Identifier: MIT
 *
 * Stores the terms of the log as an array of runs, oldest first.
 *
 * A "run" is consecutive entries of one term. The "base" is the last entry of the snapshot. When
 * the array is full, the runs before the commit index are dropped, and their terms are then
 * unknown.
 */
#include <string.h>

#include "raft/state.h"

static uint32_t find_run(const struct raft_terms *log_terms, raft_index index);
static void drop_committed(struct raft_terms *log_terms, raft_index commit);

raft_term raft_terms_at(const struct raft_terms *log_terms, raft_index index)
{
    if (index == log_terms->base) {
        return log_terms->base_term;
    }

    if (log_terms->count == 0 || index > log_terms->last || index < log_terms->runs[0].first) {
        return 0;
    }

    return log_terms->runs[find_run(log_terms, index)].term;
}

bool raft_terms_knows(const struct raft_terms *log_terms, raft_index index)
{
    return index == 0 || raft_terms_at(log_terms, index) != 0;
}

raft_term raft_terms_last(const struct raft_terms *log_terms)
{
    return log_terms->count == 0 ? log_terms->base_term
                                 : log_terms->runs[log_terms->count - 1].term;
}

raft_index raft_terms_find(const struct raft_terms *log_terms, raft_index index, raft_term term)
{
    if (index > log_terms->last) {
        index = log_terms->last;
    }

    if (log_terms->count == 0 || index < log_terms->runs[0].first) {
        return index;
    }

    uint32_t run = find_run(log_terms, index);
    while (log_terms->runs[run].term > term) {
        index = log_terms->runs[run].first - 1;
        if (run == 0) {
            return index;
        }
        run--;
    }

    return index;
}

/* Whether one more run fits, if the committed ones may be dropped. */
bool raft_terms_has_room(const struct raft_terms *log_terms, raft_index commit)
{
    return log_terms->count < log_terms->runs_max || log_terms->runs[1].first <= commit;
}

bool raft_terms_append(struct raft_terms *log_terms, raft_term term, raft_index commit)
{
    ASSERT(term >= raft_terms_last(log_terms));
    if (log_terms->count == 0 || term != raft_terms_last(log_terms)) {
        if (!raft_terms_has_room(log_terms, commit)) {
            return false;
        }

        if (log_terms->count == log_terms->runs_max) {
            drop_committed(log_terms, commit);
        }

        log_terms->runs[log_terms->count].first = log_terms->last + 1;
        log_terms->runs[log_terms->count].term = term;
        log_terms->count++;
    }

    log_terms->last++;
    return true;
}

void raft_terms_truncate(struct raft_terms *log_terms, raft_index first)
{
    ASSERT(first > 0 && first <= log_terms->last);
    ASSERT(log_terms->count > 0 && first >= log_terms->runs[0].first);

    while (log_terms->count > 0 && log_terms->runs[log_terms->count - 1].first >= first) {
        log_terms->count--;
    }
    log_terms->last = first - 1;
}

void raft_terms_set_base(struct raft_terms *log_terms, const struct raft_snapshot *snapshot)
{
    log_terms->base = snapshot->index;
    log_terms->base_term = snapshot->term;
}

void raft_terms_install(struct raft_terms *log_terms, const struct raft_snapshot *snapshot,
                        bool keep_suffix)
{
    raft_terms_set_base(log_terms, snapshot);
    if (!keep_suffix) {
        log_terms->count = 0;
        log_terms->last = snapshot->index;
    }
}

/* Keeps the newest runs. Those that do not fit must be committed. */
void raft_terms_load(struct raft_terms *log_terms, const struct raft_event *start)
{
    const struct raft_run *runs = start->start.runs;
    uint32_t count = start->start.runs_count;
    uint32_t skip = count > log_terms->runs_max ? count - log_terms->runs_max : 0;

    log_terms->last = start->start.last;
    raft_terms_set_base(log_terms, &start->start.snapshot);

    ASSERT(count > 0 || log_terms->last == log_terms->base);
    for (uint32_t i = 0; i < count; i++) {
        ASSERT(runs[i].first > 0 && runs[i].term > 0 && runs[i].first <= log_terms->last);
        ASSERT(i == 0 || (runs[i].first > runs[i - 1].first && runs[i].term > runs[i - 1].term));
    }

    /* The runs must give the term of each entry from the commit index on, or begin right after the
     * snapshot. */
    ASSERT(skip == 0 || runs[skip].first <= start->start.commit);
    ASSERT(count == 0 || runs[0].first <= start->start.commit ||
           runs[0].first == log_terms->base + 1);

    if (count > 0) {
        memcpy(log_terms->runs, runs + skip, (count - skip) * sizeof *runs);
    }
    log_terms->count = count - skip;
}

/* Returns the run that contains an index. It is mostly the last one. */
static uint32_t find_run(const struct raft_terms *log_terms, raft_index index)
{
    uint32_t low = 0;
    uint32_t high = log_terms->count;
    if (log_terms->runs[high - 1].first <= index) {
        return high - 1;
    }

    while (high - low > 1) {
        uint32_t middle = low + (high - low) / 2;
        if (log_terms->runs[middle].first <= index) {
            low = middle;
        } else {
            high = middle;
        }
    }

    return low;
}

/* Drops the runs that end before commit. */
static void drop_committed(struct raft_terms *log_terms, raft_index commit)
{
    uint32_t drop = 0;
    while (drop + 1 < log_terms->count && log_terms->runs[drop + 1].first <= commit) {
        drop++;
    }

    memmove(log_terms->runs, log_terms->runs + drop,
            (log_terms->count - drop) * sizeof *log_terms->runs);
    log_terms->count -= drop;
}
