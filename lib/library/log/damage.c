/* SPDX-License-Identifier: MIT
 *
 * Distinguishes a damaged journal from a journal whose last write was interrupted. A frame (one
 * batch of writes) that cannot be read was lost if a later one is valid, or if the file last_write
 * names it. The functions that read frames return RAFT_NOT_FOUND when there are no more.
 */
#include "log/damage.h"

#include "log/frame.h"

/* Reads the node's state after a frame; its term is 0 if the frame does not have it. */
static enum raft_error read_state_after(struct raft_span body, struct raft_log_frame_end *end)
{
    struct raft_log_frame_reader reader;
    struct raft_log_write write;
    enum raft_error error = RAFT_OK;

    raft_log_frame_reader_init(&reader, body);
    while (error == RAFT_OK) {
        error = raft_log_frame_next(&reader, &write);
    }

    *end = reader.end;
    raft_log_frame_reader_finish(&reader);
    return error == RAFT_NOT_FOUND ? RAFT_OK : error;
}

/* Moves the reader past all valid frames after a missing one. *end is the state after the last. */
static enum raft_error read_later_frames(struct raft_journal_reader *reader,
                                         struct raft_log_frame_end *end)
{
    struct raft_span body;
    uint64_t position;

    enum raft_error error = raft_journal_find_later(reader);
    while (error == RAFT_OK) {
        error = raft_journal_next(reader, &body, &position);
        if (error == RAFT_OK) {
            error = read_state_after(body, end);
        } else if (error == RAFT_NOT_FOUND) {
            error = raft_journal_find_later(reader);
        }
    }

    return error == RAFT_NOT_FOUND ? RAFT_OK : error;
}

enum raft_error raft_damage_find(const struct raft_store *store, struct raft_journal_reader *reader,
                                 struct raft_log_summary *summary, enum raft_damage *damage)
{
    const struct raft_last_write_record *last_write = &store->last_write.record;
    const uint64_t missing_seq = reader->next.seq;
    struct raft_log_frame_end end = {.term = 0};

    /* A crash can interrupt only the last write. So a valid frame after a missing one shows
     * damage. */
    enum raft_error error = read_later_frames(reader, &end);
    bool has_later_frames = reader->next.seq != missing_seq;
    *damage = has_later_frames ? RAFT_DAMAGE_KNOWN : RAFT_DAMAGE_NONE;

    /* The salt tells the journals of one store apart. The record may be about an earlier
     * journal. */
    bool is_of_this_journal = last_write->salt == reader->journal->salt;
    if (error == RAFT_OK && is_of_this_journal && last_write->seq >= reader->next.seq) {
        /* last_write names a frame that is missing. After a reboot, even later ones may be lost. */
        *damage = store->last_write.is_same_boot ? RAFT_DAMAGE_KNOWN : RAFT_DAMAGE_UNKNOWN;
        end = last_write->end;
    }

    if (error == RAFT_OK && *damage == RAFT_DAMAGE_NONE && missing_seq > 1) {
        /* Earlier frames stay in the file after they were copied to the store. If none is there,
         * the journal was wiped. */
        error = raft_journal_find_any(reader);
        *damage = error == RAFT_NOT_FOUND ? RAFT_DAMAGE_UNKNOWN : RAFT_DAMAGE_NONE;
        return error == RAFT_NOT_FOUND ? RAFT_OK : error;
    }

    if (error != RAFT_OK || *damage != RAFT_DAMAGE_KNOWN) {
        return error;
    }

    if (end.term == 0 || end.term < summary->last_term) {
        return RAFT_CORRUPT; /* The state after the lost frames is missing or impossible. */
    }

    /* The node keeps its newest term and vote, and notes where its log had ended. */
    summary->term = end.term;
    summary->vote = end.vote;
    raft_log_summary_note_loss(summary,
                               (struct raft_last){.index = end.last, .term = end.last_term});
    return RAFT_OK;
}
