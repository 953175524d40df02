/* SPDX-License-Identifier: MIT
 *
 * Checks each write against the rules of a Raft log, before it is stored. The "summary" is the part
 * of the state of a log that these rules need; a valid write updates it. Its `base` is the index
 * before the first stored entry. The file also has small helpers that all log adapters share.
 */
#include "log/rules.h"

#include <string.h>

/* Raft paper 5.2: a term never decreases, and a node votes once in a term. */
static bool is_term_and_vote_valid(const struct raft_log_summary *summary,
                                   const struct raft_log_write *write)
{
    if (write->edited) { /* `raftctl poke` may break this rule on purpose. */
        return true;
    }

    if (write->term != summary->term) {
        return write->term > summary->term;
    }

    return summary->vote == 0 || write->vote == summary->vote;
}

void raft_log_summary_to_state(const struct raft_log_summary *summary, struct raft_log_state *state)
{
    state->term = summary->term;
    state->vote = summary->vote;
    state->commit = summary->commit;
    state->first = summary->base + 1;
    state->last = summary->last;
    state->snapshot = summary->snapshot;
    state->lost = summary->lost;
}

/* `lost` is the end that the log had before it lost entries. Clears it once the log is as
 * up-to-date again (raft/repair.c). */
static void clear_lost_if_repaired(struct raft_log_summary *summary)
{
    const struct raft_last last = {summary->last, summary->last_term};
    if (!raft_last_is_older(last, summary->lost)) {
        summary->lost = (struct raft_last){.index = 0};
    }
}

void raft_log_summary_note_loss(struct raft_log_summary *summary, struct raft_last last)
{
    /* An earlier loss may not be repaired yet: keeps the more up-to-date end. */
    if (raft_last_is_older(summary->lost, last)) {
        summary->lost = last;
    }

    clear_lost_if_repaired(summary);
}

bool raft_log_label_merge(const struct raft_log_label *stored, struct raft_log_label *wanted)
{
    if (stored->folder != 0) {
        wanted->folder = stored->folder;
    }

    if (wanted->founding == 0) {
        wanted->founding = stored->founding;
    }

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

bool raft_log_is_same_snapshot(const struct raft_snapshot *one, const struct raft_snapshot *other)
{
    return one->index == other->index && one->term == other->term && one->bytes == other->bytes &&
           one->checksum == other->checksum;
}

static bool can_follow(const struct raft_log_summary *summary, const struct raft_entry *entry)
{
    return entry->index == summary->last + 1 && entry->term >= summary->last_term &&
           raft_log_is_entry_type((uint32_t)entry->type) &&
           (entry->bytes == 0 || entry->data != nullptr);
}

static bool is_well_formed(const struct raft_snapshot *snapshot)
{
    return snapshot->index > 0 && snapshot->term > 0 && snapshot->bytes > 0;
}

/* Also raises the commit index, because a snapshot contains only committed entries. */
static void set_snapshot(struct raft_log_summary *summary, const struct raft_snapshot *snapshot)
{
    summary->snapshot = *snapshot;
    if (summary->commit < snapshot->index) {
        summary->commit = snapshot->index;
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

raft_index raft_log_summary_needed_index(const struct raft_log_summary *summary,
                                         const struct raft_log_write *write)
{
    if (write->install != nullptr) {
        raft_index index = write->install->index;
        bool is_in_log = index >= summary->base && index <= summary->last;
        return write->keep_suffix && is_in_log ? index : 0;
    }

    bool is_valid_truncation =
        raft_log_truncates(summary->last, write) && write->truncate > summary->commit;
    return is_valid_truncation ? write->truncate - 1 : 0;
}

/* needed_term is the term of the entry that becomes the last one. */
static enum raft_error truncate_summary(struct raft_log_summary *summary,
                                        const struct raft_log_write *write, raft_term needed_term)
{
    if (!raft_log_truncates(summary->last, write)) {
        return RAFT_OK;
    }

    /* A committed entry is never removed. */
    if (write->truncate <= summary->commit) {
        return RAFT_INVALID;
    }

    summary->last = write->truncate - 1;
    summary->last_term = needed_term;
    return RAFT_OK;
}

/* Raft paper figure 13, InstallSnapshot: later entries stay only if the log has the snapshot's last
 * entry. needed_term is the term that the log has at this index. */
static enum raft_error install_summary(struct raft_log_summary *summary,
                                       const struct raft_log_write *write, raft_term needed_term)
{
    const struct raft_snapshot *snapshot = write->install;

    /* The snapshot must be complete, and the write must not truncate as well. The snapshot must be
     * newer than all that is committed here, and not from a term that the node has not reached. */
    if (!is_well_formed(snapshot) || write->image == nullptr || write->truncate != 0 ||
        snapshot->index <= summary->commit || snapshot->term > summary->term ||
        (write->keep_suffix && needed_term != snapshot->term)) {
        return RAFT_INVALID;
    }

    summary->base = snapshot->index;
    if (!write->keep_suffix) {
        summary->last = snapshot->index;
        summary->last_term = snapshot->term;
    }

    set_snapshot(summary, snapshot);
    return RAFT_OK;
}

enum raft_error raft_log_summary_advance(struct raft_log_summary *summary,
                                         const struct raft_log_write *write, raft_term needed_term)
{
    /* The changes go to a copy, so that a refused write changes nothing. */
    struct raft_log_summary next = *summary;
    if (!is_term_and_vote_valid(summary, write)) {
        return RAFT_INVALID;
    }

    next.term = write->term;
    next.vote = write->vote;

    enum raft_error error = write->install != nullptr ? install_summary(&next, write, needed_term)
                                                      : truncate_summary(&next, write, needed_term);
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

    /* The commit index never decreases, and never passes the last entry. */
    if (write->commit > next.commit) {
        next.commit = write->commit;
    }
    if (next.commit > next.last) {
        return RAFT_INVALID;
    }

    clear_lost_if_repaired(&next);
    *summary = next;
    return RAFT_OK;
}

enum raft_error raft_log_summary_compact(struct raft_log_summary *summary,
                                         const struct raft_snapshot *snapshot, raft_index first,
                                         raft_term stored)
{
    bool is_newer = snapshot->index > summary->snapshot.index;
    bool matches_log = snapshot->index <= summary->last && snapshot->term == stored;

    /* Removed entries cannot come back, and no gap may open between the snapshot and the log. */
    bool is_first_valid = first > summary->base && first <= snapshot->index + 1;
    if (!is_well_formed(snapshot) || !is_newer || !matches_log || !is_first_valid) {
        return RAFT_INVALID;
    }

    summary->base = first - 1;
    set_snapshot(summary, snapshot);
    return RAFT_OK;
}

enum raft_error raft_log_summary_check_range(const struct raft_log_summary *summary,
                                             raft_index first, raft_index *last)
{
    if (first == 0 || *last < first) {
        return RAFT_INVALID;
    }

    if (first <= summary->base || first > summary->last) {
        return RAFT_NOT_FOUND;
    }

    if (*last > summary->last) {
        *last = summary->last;
    }

    return RAFT_OK;
}

bool raft_log_copy_payload(struct raft_entry *entry, void *buffer, size_t bytes_max, size_t *used)
{
    if (entry->bytes > bytes_max - *used) {
        return false;
    }

    entry->data =
        entry->bytes > 0 ? memcpy((char *)buffer + *used, entry->data, entry->bytes) : nullptr;
    *used += entry->bytes;
    return true;
}

enum raft_error raft_log_summary_check_image(const struct raft_log_summary *summary,
                                             raft_index index, uint64_t offset, size_t bytes)
{
    if (index == 0 || summary->snapshot.index != index) {
        return RAFT_NOT_FOUND;
    }

    bool fits = offset <= summary->snapshot.bytes && bytes <= summary->snapshot.bytes - offset;
    return fits ? RAFT_OK : RAFT_INVALID;
}

bool raft_log_writes_find_term(const struct raft_log_write *writes, uint32_t count,
                               raft_index index, raft_term *term)
{
    /* The search goes backwards, because a later write may replace the entry of an earlier one. */
    for (uint32_t i = count; i > 0; i--) {
        const struct raft_log_write *write = &writes[i - 1];
        if (write->count > 0 && index >= write->entries[0].index &&
            index - write->entries[0].index < write->count) {
            *term = write->entries[index - write->entries[0].index].term;
            return true;
        }

        if (write->install != nullptr && write->install->index == index) {
            *term = write->install->term;
            return true;
        }
    }

    return false;
}

enum raft_error raft_log_runs_add(struct raft_run *runs, uint32_t runs_max, uint32_t *count,
                                  raft_index index, raft_term term)
{
    if (*count > 0 && runs[*count - 1].term == term) {
        return RAFT_OK;
    }

    if (*count == runs_max) {
        return RAFT_LIMIT;
    }

    runs[(*count)++] = (struct raft_run){.first = index, .term = term};
    return RAFT_OK;
}
