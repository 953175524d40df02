/* SPDX-License-Identifier: MIT */
#include "log/rules.h"

#include <string.h>

/* Raft paper 5.2: a term never decreases, and a node votes once in a term. */
static bool is_hard_state_fine(const struct raft_log_tip *tip, const struct raft_log_write *write)
{
    if (write->edited) {
        return true;
    }
    if (write->term != tip->term) {
        return write->term > tip->term;
    }
    return tip->vote == 0 || write->vote == tip->vote;
}

void raft_log_tip_show(const struct raft_log_tip *tip, struct raft_log_state *state)
{
    state->term = tip->term;
    state->vote = tip->vote;
    state->commit = tip->commit;
    state->first = tip->base + 1;
    state->last = tip->last;
    state->snapshot = tip->snapshot;
    state->lost = tip->lost;
}

/* Notes that nothing is missing once the log is as up-to-date as it was (raft/repair.c). */
static void match_lost(struct raft_log_tip *tip)
{
    const struct raft_last last = {tip->last, tip->last_term};
    if (!raft_last_is_older(last, tip->lost)) {
        tip->lost = (struct raft_last){.index = 0};
    }
}

void raft_log_tip_lose(struct raft_log_tip *tip, struct raft_last last)
{
    /* It may lose entries again before it has got all former ones. */
    tip->lost = raft_last_is_older(tip->lost, last) ? last : tip->lost;
    match_lost(tip);
}

bool raft_log_label_merge(const struct raft_log_label *stored, struct raft_log_label *wanted)
{
    wanted->folder = stored->folder != 0 ? stored->folder : wanted->folder;
    wanted->founding = wanted->founding != 0 ? wanted->founding : stored->founding;
    return wanted->folder != stored->folder || wanted->founding != stored->founding;
}

bool raft_log_is_entry_type(uint32_t type)
{
    switch (type) {
#define X(name, value, text) case RAFT_ENTRY_##name:
        RAFT_ENTRY_TYPES(X)
#undef X
        return true;
    default: /* read from a file or given by the host */
        return false;
    }
}

static bool can_follow(const struct raft_log_tip *tip, const struct raft_entry *entry)
{
    return entry->index == tip->last + 1 && entry->term >= tip->last_term &&
           raft_log_is_entry_type((uint32_t)entry->type) &&
           (entry->bytes == 0 || entry->data != NULL);
}

static bool is_well_formed(const struct raft_snapshot *snapshot)
{
    return snapshot->index > 0 && snapshot->term > 0 && snapshot->bytes > 0;
}

/* A snapshot is committed. */
static void note_snapshot(struct raft_log_tip *tip, const struct raft_snapshot *snapshot)
{
    tip->snapshot = *snapshot;
    if (tip->commit < snapshot->index) {
        tip->commit = snapshot->index;
    }
}

void raft_log_note_index(raft_index *indexes, uint32_t indexes_max, uint32_t *count,
                         raft_index index)
{
    if (indexes_max == 0) {
        return;
    }
    if (*count == indexes_max) {
        (*count)--;
        memmove(indexes, indexes + 1, *count * sizeof *indexes);
    }
    indexes[(*count)++] = index;
}

bool raft_log_truncates(raft_index last, const struct raft_log_write *write)
{
    return write->truncate != 0 && write->truncate <= last;
}

raft_index raft_log_tip_asks(const struct raft_log_tip *tip, const struct raft_log_write *write)
{
    if (write->install != NULL) {
        raft_index index = write->install->index;
        return write->keep_suffix && index >= tip->base && index <= tip->last ? index : 0;
    }
    bool is_fine = raft_log_truncates(tip->last, write) && write->truncate > tip->commit;
    return is_fine ? write->truncate - 1 : 0;
}

static enum raft_error truncate_tip(struct raft_log_tip *tip, const struct raft_log_write *write,
                                    raft_term asked)
{
    if (!raft_log_truncates(tip->last, write)) {
        return RAFT_OK;
    }
    if (write->truncate <= tip->commit) {
        return RAFT_INVALID;
    }
    tip->last = write->truncate - 1;
    tip->last_term = asked;
    return RAFT_OK;
}

/* Raft paper figure 13, InstallSnapshot: later entries stay only if the log has the snapshot's last
 * entry. */
static enum raft_error install_tip(struct raft_log_tip *tip, const struct raft_log_write *write,
                                   raft_term asked)
{
    const struct raft_snapshot *snapshot = write->install;
    if (!is_well_formed(snapshot) || write->image == NULL || write->truncate != 0 ||
        snapshot->index <= tip->commit || snapshot->term > tip->term ||
        (write->keep_suffix && asked != snapshot->term)) {
        return RAFT_INVALID;
    }
    tip->base = snapshot->index;
    if (!write->keep_suffix) {
        tip->last = snapshot->index;
        tip->last_term = snapshot->term;
    }
    note_snapshot(tip, snapshot);
    return RAFT_OK;
}

enum raft_error raft_log_tip_advance(struct raft_log_tip *tip, const struct raft_log_write *write,
                                     raft_term asked)
{
    struct raft_log_tip next = *tip;
    if (!is_hard_state_fine(tip, write)) {
        return RAFT_INVALID;
    }
    next.term = write->term;
    next.vote = write->vote;
    enum raft_error error = write->install != NULL ? install_tip(&next, write, asked)
                                                   : truncate_tip(&next, write, asked);
    if (error != RAFT_OK) {
        return error;
    }
    for (uint32_t i = 0; i < write->count; i++) {
        if (!can_follow(&next, &write->entries[i])) {
            return RAFT_INVALID;
        }
        next.last = write->entries[i].index;
        next.last_term = write->entries[i].term;
    }
    if (write->commit > next.commit) {
        next.commit = write->commit;
    }
    if (next.commit > next.last) {
        return RAFT_INVALID;
    }
    match_lost(&next);
    *tip = next;
    return RAFT_OK;
}

enum raft_error raft_log_tip_compact(struct raft_log_tip *tip, const struct raft_snapshot *snapshot,
                                     raft_index first, raft_term stored)
{
    if (!is_well_formed(snapshot) || snapshot->index <= tip->snapshot.index ||
        snapshot->index > tip->last || snapshot->term != stored || first <= tip->base ||
        first > snapshot->index + 1) {
        return RAFT_INVALID;
    }
    tip->base = first - 1;
    note_snapshot(tip, snapshot);
    return RAFT_OK;
}

enum raft_error raft_log_tip_range(const struct raft_log_tip *tip, raft_index first,
                                   raft_index *last)
{
    if (first == 0 || *last < first) {
        return RAFT_INVALID;
    }
    if (first <= tip->base || first > tip->last) {
        return RAFT_NOT_FOUND;
    }
    if (*last > tip->last) {
        *last = tip->last;
    }
    return RAFT_OK;
}

enum raft_error raft_log_tip_image(const struct raft_log_tip *tip, raft_index index,
                                   uint64_t offset, size_t bytes)
{
    if (index == 0 || tip->snapshot.index != index) {
        return RAFT_NOT_FOUND;
    }
    bool fits = offset <= tip->snapshot.bytes && bytes <= tip->snapshot.bytes - offset;
    return fits ? RAFT_OK : RAFT_INVALID;
}
