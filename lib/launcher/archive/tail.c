/* SPDX-License-Identifier: MIT
 *
 * Makes items from the rings, the commit history and the records of a status table.
 */
#include "archive/tail.h"

#include <sys/param.h>

#include "shm/event_text.h"
#include "shm/history.h"
#include "view/missed.h"

#define COLUMN_NS (UINT64_C(1000000) * RAFT_SHM_HISTORY_MS)

/* The ring of a quiet node goes back further than that of a busy one, so missing and remaining
 * events alternate. One gap covers them all. It ends with the last missing event. */
static struct raft_archive_gap measure_gap(const struct raft_shm *shm, uint64_t first)
{
    struct raft_archive_gap gap = {.first = first};
    struct raft_shm_cursor cursor = {.next = first};
    struct raft_shm_event event;
    uint64_t last = raft_shm_seq(shm);
    while (cursor.next <= last && raft_shm_event_next(shm, &cursor, &event)) {
        if (cursor.lost > gap.missing) {
            gap.last = event.seq - 1;
            gap.missing = cursor.lost;
            gap.end = event.real;
        }
    }
    return gap;
}

bool raft_archive_tail_event(const struct raft_shm *shm, struct raft_archive_position *position,
                             struct raft_archive_item *item)
{
    struct raft_shm_cursor cursor = {.next = position->seq + 1};
    uint64_t covered = position->seq > position->gap_last ? position->seq : position->gap_last;
    if (!raft_shm_event_next(shm, &cursor, &item->event)) {
        return false;
    }

    /* Lost events make a new gap only if the last gap does not cover them. */
    if (cursor.lost > 0 && item->event.seq > covered + 1) {
        item->gap = measure_gap(shm, covered + 1);
        if (item->gap.missing > 0) {
            item->kind = RAFT_ARCHIVE_GAP;
            item->real = item->gap.end;
            position->gap_last = item->gap.last;
            return true;
        }
    }

    item->kind = RAFT_ARCHIVE_EVENT;
    item->real = item->event.real;
    position->seq = item->event.seq;
    return true;
}

/* Has the index risen twice in a row, up to sample i? */
static bool keeps_rising(const struct raft_shm_commit_sample *samples, uint32_t i)
{
    return i >= 2 && samples[i - 2].commit < samples[i - 1].commit &&
           samples[i - 1].commit < samples[i].commit;
}

/* Is it known that the index stayed the same from the last point until `begin`? */
static bool was_flat(const struct raft_archive_position *position, uint64_t begin, uint64_t now)
{
    if (position->commit_real == 0 || begin <= position->commit_real) {
        return false;
    }

    /* The history is a ring. If it was last read too long ago, it may have lost a change. */
    uint64_t seen = MAX(position->flat_until, position->commit_real);
    return seen + (RAFT_SHM_HISTORY - 1) * COLUMN_NS > now;
}

bool raft_archive_tail_commit(const struct raft_shm *shm, struct raft_archive_position *position,
                              bool is_last, struct raft_archive_item *item)
{
    struct raft_shm_commit_sample samples[RAFT_SHM_HISTORY];
    uint64_t now = raft_shm_wall(shm);
    uint32_t count = raft_shm_history_read(shm, samples);

    for (uint32_t i = 0; i < count; i++) {
        uint64_t begin = samples[i].column * COLUMN_NS;
        uint64_t end = begin + COLUMN_NS;
        if (end <= position->commit_real) { /* already returned */
            continue;
        }

        /* The sample of the present half second may still change. */
        if (end > now && !is_last) {
            continue;
        }

        /* A leader whose commit index is not known writes 0. */
        if (samples[i].commit == 0) {
            continue;
        }

        /* A stale leader shows a lower index. If that keeps rising, the log has begun again. */
        if (samples[i].commit <= position->commit && !keeps_rising(samples, i)) {
            position->flat_until = end;
            continue;
        }

        /* A flat stretch first gets a point at its end. The next call then returns this sample. */
        if (was_flat(position, begin, now)) {
            position->commit_real = begin;
        } else {
            position->commit_real = end;
            position->commit = samples[i].commit;
        }

        item->kind = RAFT_ARCHIVE_COMMIT;
        item->real = MIN(position->commit_real, now);
        item->commit = position->commit;
        return true;
    }

    /* No finished half second has a new index. */
    if (position->commit_real != 0) {
        position->flat_until = now - now % COLUMN_NS;
    }
    return false;
}

void raft_archive_state_read(const struct raft_shm *shm, struct raft_archive_state *state)
{
    const struct raft_faults *faults = &state->view.faults;
    raft_view_read(shm, &state->view);

    struct raft_shm_cluster cluster;
    state->given_timeout = raft_shm_cluster_read(shm, &cluster) ? cluster.election_timeout : 0;

    state->faults_count = 0;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (faults->list[i].id != 0) {
            state->faults[state->faults_count++] =
                raft_missed_event_of_fault(faults, state->view.missed_faults, state->view.now,
                                           &faults->list[i], RAFT_SHM_CHANGE_MADE);
        }
    }
}
