/* SPDX-License-Identifier: MIT
 *
 * Reads a run from its segments, and then from its table. A reader that is too slow for the rings
 * goes back to the segments.
 *
 * Within a segment, a seq may be unused or thinned out, and only a GAP frame means a loss. At the
 * beginning of a segment and after damaged bytes, the seqs themselves must connect.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "archive/segments.h"
#include "archive/tail.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "shm/run.h"

enum { RECENT_SEGMENTS = 2 }; /* They keep their routine events with skips_routine. */

struct raft_archive {
    struct raft_archive_source source;
    uint64_t shift; /* raft_shm_wall_shift() */
    struct raft_archive_position position;
    uint64_t real;    /* of the last event; 0 = none */
    uint64_t lost;    /* missing events so far */
    uint64_t thinned; /* see raft_archive_thinned() */
    bool needs_state; /* there was none since the last gap */
    bool has_ended;   /* the end of the run was read, or reported as missing */
    struct raft_archive_segments segments;
    size_t loaded; /* so many segments were loaded or passed over; `buffer` has the last one */
    struct raft_archive_buffer buffer;
    size_t offset;     /* of the next frame in the buffer */
    bool must_connect; /* frames may be missing before the next one */
    struct raft_archive_state state;
};

/* Goes to the first segment that may have the next event. */
static void seek(struct raft_archive *archive)
{
    const struct raft_archive_segments *segments = &archive->segments;
    if (archive->source.data != nullptr) {
        raft_archive_list(archive->source.data, archive->source.run, &archive->segments);
    }

    archive->buffer.bytes = 0;
    archive->loaded = 0;
    while (archive->loaded + 1 < segments->count &&
           segments->list[archive->loaded + 1].seq < archive->position.seq) {
        archive->loaded++;
    }
}

struct raft_archive *raft_archive_open(const struct raft_archive_source *source)
{
    struct raft_archive *archive = raft_calloc(1, sizeof *archive);
    archive->source = *source;
    archive->position.seq = source->since > 0 ? source->since - 1 : 0;

    if (source->shm != nullptr) {
        archive->source.run = raft_shm_run(source->shm);
        archive->shift = raft_shm_wall_shift(source->shm);
    }

    seek(archive);
    return archive;
}

void raft_archive_close(struct raft_archive **archive)
{
    if (*archive != nullptr) {
        free((*archive)->segments.list);
        free((*archive)->buffer.data);
        free(*archive);
        *archive = nullptr;
    }
}

/* Finds the next frame of the segments. *before is the offset from which it can be found again. */
static bool take_frame(struct raft_archive *archive, struct raft_archive_frame *frame,
                       size_t *before)
{
    *before = archive->offset;
    while (!raft_archive_take_frame(&archive->buffer, &archive->offset, frame,
                                    &archive->must_connect)) {
        if (archive->loaded == archive->segments.count) {
            return false;
        }

        raft_archive_load(archive->source.data, &archive->segments.list[archive->loaded++],
                          &archive->buffer);
        *before = archive->offset = 0;
        archive->must_connect = true;
    }
    return true;
}

static bool is_event(const struct raft_archive_frame *frame)
{
    return frame->kind == RAFT_ARCHIVE_FRAME_EVENT || frame->kind == RAFT_ARCHIVE_FRAME_ROUTINE;
}

/* Cuts a gap to the seqs that were neither read nor reported. False: none is left. */
static bool accept_gap(struct raft_archive_position *position, struct raft_archive_item *item)
{
    struct raft_archive_gap *gap = &item->gap;
    uint64_t covered = position->seq > position->gap_last ? position->seq : position->gap_last;
    if (gap->last <= covered) {
        return false;
    }

    item->kind = RAFT_ARCHIVE_GAP;
    gap->first = covered + 1;
    gap->missing = MIN(gap->missing, gap->last - covered);
    gap->end = item->real;
    position->gap_last = gap->last;
    return true;
}

static bool read_event(struct raft_archive *archive, const struct raft_archive_frame *frame,
                       struct raft_archive_item *item)
{
    /* A caller may ask to skip routine events. They are still returned from the newest segments,
     * and between a gap and the next state. */
    bool is_skipped = frame->kind == RAFT_ARCHIVE_FRAME_ROUTINE && archive->source.skips_routine &&
                      !archive->needs_state &&
                      archive->loaded + RECENT_SEGMENTS <= archive->segments.count;

    if (frame->seq <= archive->position.seq) {
        return false;
    }

    /* An event that does not decode is missing, so the next frame must show whether there is a
     * gap. */
    if (!is_skipped && !raft_archive_decode(frame, &item->event)) {
        archive->must_connect = true;
        return false;
    }

    item->kind = RAFT_ARCHIVE_EVENT;
    item->event.seq = archive->position.seq = frame->seq;
    item->event.real = archive->real = item->real;
    return !is_skipped;
}

/* Makes an item of a frame. False: it has nothing new for the caller. */
static bool read_frame(struct raft_archive *archive, const struct raft_archive_frame *frame,
                       struct raft_archive_item *item)
{
    struct raft_archive_position *position = &archive->position;
    archive->has_ended = frame->kind == RAFT_ARCHIVE_FRAME_END;

    if (archive->segments.list[archive->loaded - 1].is_thinned && frame->seq > position->seq) {
        archive->thinned = frame->seq;
    }

    if (is_event(frame)) {
        return read_event(archive, frame, item);
    }

    if (!archive->must_connect && frame->seq > position->seq) {
        position->seq = frame->seq; /* The events up to here were thinned out, or are in a gap. */
    }

    switch (frame->kind) {
    case RAFT_ARCHIVE_FRAME_GAP:
        return raft_archive_decode(frame, &item->gap) && accept_gap(position, item);
    case RAFT_ARCHIVE_FRAME_STATE:
        item->kind = RAFT_ARCHIVE_STATE;
        return frame->seq == position->seq && raft_archive_decode(frame, &archive->state);
    case RAFT_ARCHIVE_FRAME_COMMIT:
        if (item->real <= position->commit_real || !raft_archive_decode(frame, &item->commit)) {
            return false;
        }
        item->kind = RAFT_ARCHIVE_COMMIT;
        position->commit_real = item->real;
        position->commit = item->commit;
        return true;
    default:
        return false;
    }
}

/* Returns the next event if the table still has it. */
static bool read_from_rings(struct raft_archive *archive, struct raft_archive_item *item)
{
    struct raft_archive_position position = archive->position;
    if (archive->source.shm == nullptr ||
        !raft_archive_tail_event(archive->source.shm, &position, item) ||
        item->kind != RAFT_ARCHIVE_EVENT) {
        return false;
    }

    archive->position = position;
    return true;
}

static bool read_from_segments(struct raft_archive *archive, struct raft_archive_item *item)
{
    struct raft_archive_position *position = &archive->position;
    struct raft_archive_frame frame;
    for (size_t before; take_frame(archive, &frame, &before);) {
        /* `previous` is the seq of the last event before this frame. */
        uint64_t previous = frame.seq - (is_event(&frame) && frame.seq > 0);
        bool has_event_time = frame.kind != RAFT_ARCHIVE_FRAME_COMMIT; /* It can end a gap. */

        /* Events are missing before this frame, which is read again later. The table may still have
         * them; else they are a gap. */
        if (archive->must_connect && has_event_time && previous > position->seq &&
            previous > position->gap_last) {
            archive->offset = before;
            if (read_from_rings(archive, item)) {
                return true;
            }
            item->real = frame.real + archive->shift;
            item->gap = (struct raft_archive_gap){.last = previous, .missing = UINT64_MAX};
            return accept_gap(position, item);
        }

        archive->must_connect &= !has_event_time;
        item->real = frame.real + archive->shift;
        if (read_frame(archive, &frame, item)) {
            return true;
        }
    }
    return false;
}

static bool read_from_table(struct raft_archive *archive, struct raft_archive_item *item)
{
    const struct raft_shm *shm = archive->source.shm;
    if (read_from_rings(archive, item)) {
        return true;
    }

    if (item->kind == RAFT_ARCHIVE_GAP) { /* The supervisor may have stored these events. */
        seek(archive);
        return read_from_segments(archive, item) ||
               raft_archive_tail_event(shm, &archive->position, item);
    }

    /* No state was stored since the gap, so the present one is taken from the table. */
    if (archive->needs_state) {
        item->kind = RAFT_ARCHIVE_STATE;
        item->real = raft_shm_wall(shm);
        raft_archive_state_read(shm, &archive->state);
        return true;
    }

    return raft_archive_tail_commit(shm, &archive->position, false, item);
}

static bool read_item(struct raft_archive *archive, struct raft_archive_item *item)
{
    if (read_from_segments(archive, item)) {
        return true;
    }

    item->kind = RAFT_ARCHIVE_EVENT;
    if (archive->source.shm != nullptr) {
        return read_from_table(archive, item);
    }

    if (archive->has_ended) {
        return false;
    }

    /* A run without its END frame was not stored to the end. That is reported once, as an open
     * gap. */
    archive->has_ended = true;
    item->real = archive->real;
    item->gap = (struct raft_archive_gap){.last = UINT64_MAX};
    return accept_gap(&archive->position, item);
}

bool raft_archive_next(struct raft_archive *archive, struct raft_archive_item *item)
{
    if (!read_item(archive, item)) {
        return false;
    }

    item->state = &archive->state;
    item->is_in_gap =
        item->kind == RAFT_ARCHIVE_EVENT && item->event.seq <= archive->position.gap_last;
    item->is_after_gap = item->kind == RAFT_ARCHIVE_STATE && archive->needs_state;
    archive->needs_state &= !item->is_after_gap;

    if (item->kind == RAFT_ARCHIVE_EVENT) {
        archive->real = item->real;
    } else if (item->kind == RAFT_ARCHIVE_GAP) {
        item->gap.begin = archive->real;
        archive->lost += item->gap.missing;
        archive->needs_state = true;
    }
    return true;
}

struct raft_shm_cursor raft_archive_cursor(const struct raft_archive *archive)
{
    return (struct raft_shm_cursor){.next = archive->position.seq + 1, .lost = archive->lost};
}

uint64_t raft_archive_thinned(const struct raft_archive *archive)
{
    return archive->thinned;
}

bool raft_archive_is_newer(const struct raft_archive_source *source)
{
    struct raft_archive *archive = raft_archive_open(source);
    if (archive->segments.count > 0) {
        raft_archive_load(source->data, &archive->segments.list[0], &archive->buffer);
    }

    bool is_newer = raft_archive_has_newer_head(&archive->buffer);
    raft_archive_close(&archive);
    return is_newer;
}

struct raft_archive_end *raft_archive_read_end(const struct raft_archive_source *source)
{
    struct raft_archive_end *end = raft_calloc(1, sizeof *end);
    struct raft_archive *archive = raft_archive_open(source);
    struct raft_archive_frame frame;
    bool has_state = false;

    /* The last state is in the newest segment that has one, so the search goes backwards. */
    for (size_t first = archive->segments.count; first > 0 && !has_state; first--) {
        archive->segments.count = first;
        archive->loaded = first - 1;
        for (size_t before; take_frame(archive, &frame, &before);) {
            if (frame.kind == RAFT_ARCHIVE_FRAME_STATE) {
                has_state = raft_archive_decode(&frame, &end->state);
            } else if (frame.kind == RAFT_ARCHIVE_FRAME_END) {
                (void)raft_archive_decode(&frame, end->checks); /* Else they are all 0. */
            }
        }
    }

    raft_archive_close(&archive);
    return end;
}

void raft_archive_gap_text(const struct raft_archive_gap *gap, char text[RAFT_ARCHIVE_GAP_TEXT])
{
    char begin[32];
    char end[32];
    raft_clock_text(gap->begin, false, begin, sizeof begin);
    raft_clock_text(gap->end, false, end, sizeof end);

    if (gap->missing == 0) {
        raft_text_format(text, RAFT_ARCHIVE_GAP_TEXT,
                         "the record is missing the end of the run, from seq %" PRIu64 " on",
                         gap->first);
        return;
    }

    raft_text_format(text, RAFT_ARCHIVE_GAP_TEXT,
                     "the record is missing %" PRIu64 " event%s from seq %" PRIu64 " to %" PRIu64,
                     gap->missing, raft_plural(gap->missing), gap->first, gap->last);
    if (gap->begin != 0) {
        raft_text_append(text, RAFT_ARCHIVE_GAP_TEXT, ", between %s and %s", begin, end);
    }
}
