/* SPDX-License-Identifier: MIT */
/* Tells a damaged journal from one whose last write was interrupted. */
#include "log/damage.h"

#include "log/frame.h"

/* Reads the node's state after a frame; its term is 0 if the frame does not have it. */
static enum raft_error read_state_after(struct raft_span body, struct raft_frame_end *end)
{
    struct raft_frame_reader reader;
    struct raft_log_write write;
    enum raft_error error = RAFT_OK;
    raft_frame_reader_init(&reader, body);
    while (error == RAFT_OK) {
        error = raft_frame_next(&reader, &write);
    }
    *end = reader.end;
    raft_frame_reader_finish(&reader);
    return error == RAFT_NOT_FOUND ? RAFT_OK : error;
}

/* Moves the reader past all valid frames after a missing one. *end is the state after the last. */
static enum raft_error read_later_frames(struct raft_journal_reader *reader,
                                         struct raft_frame_end *end)
{
    struct raft_span body;
    uint64_t position;
    enum raft_error error = raft_journal_find_later(reader);
    while (error == RAFT_OK) {
        error = raft_journal_next(reader, &body, &position);
        error = error == RAFT_OK          ? read_state_after(body, end)
                : error == RAFT_NOT_FOUND ? raft_journal_find_later(reader)
                                          : error;
    }
    return error == RAFT_NOT_FOUND ? RAFT_OK : error;
}

enum raft_error raft_damage_find(const struct raft_store *store, struct raft_journal_reader *reader,
                                 struct raft_log_summary *summary, enum raft_damage *damage)
{
    const struct raft_last_write_record *noted = &store->last_write.record;
    const uint64_t missing = reader->next.seq;
    struct raft_frame_end end = {.term = 0};
    enum raft_error error = read_later_frames(reader, &end);
    *damage = reader->next.seq != missing ? RAFT_DAMAGE_KNOWN : RAFT_DAMAGE_NONE;
    if (error == RAFT_OK && noted->salt == reader->journal->salt &&
        noted->seq >= reader->next.seq) {
        *damage = store->last_write.is_same_boot ? RAFT_DAMAGE_KNOWN : RAFT_DAMAGE_UNKNOWN;
        end = noted->end;
    }
    if (error == RAFT_OK && *damage == RAFT_DAMAGE_NONE && missing > 1) {
        error = raft_journal_find_any(reader); /* The ring keeps frames that the store has. */
        *damage = error == RAFT_NOT_FOUND ? RAFT_DAMAGE_UNKNOWN : RAFT_DAMAGE_NONE;
        return error == RAFT_NOT_FOUND ? RAFT_OK : error;
    }
    if (error != RAFT_OK || *damage != RAFT_DAMAGE_KNOWN) {
        return error;
    }
    if (end.term == 0 || end.term < summary->last_term) {
        return RAFT_CORRUPT;
    }
    summary->term = end.term;
    summary->vote = end.vote;
    raft_log_summary_note_loss(summary,
                               (struct raft_last){.index = end.last, .term = end.last_term});
    return RAFT_OK;
}
