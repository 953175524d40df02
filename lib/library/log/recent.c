/* SPDX-License-Identifier: MIT
 *
 * An index in memory of the newest entries, which are in the journal but not yet in LMDB (the
 * "store"). It has their positions in the journal; the payloads are read from there. A frame is
 * named by the position of its body.
 */
#include "log/recent.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "log/frame.h"
#include "log/rules.h"

enum { ROOM_INITIAL = 256 };

void raft_recent_clear(struct raft_recent *recent, raft_index last)
{
    recent->first = last + 1;
    recent->last = last;
    recent->image = 0;
    recent->frame = 0;
}

void raft_recent_finish(struct raft_recent *recent)
{
    free(recent->ring);
    recent->ring = nullptr;
    recent->room = 0;
    raft_journal_reader_finish(&recent->reader);
}

static struct raft_recent_entry *slot_of(const struct raft_recent *recent, raft_index index)
{
    return &recent->ring[index & (recent->room - 1)];
}

static void grow_ring(struct raft_recent *recent)
{
    const struct raft_recent former = *recent;
    recent->room = former.room == 0 ? ROOM_INITIAL : 2 * former.room;
    recent->ring = raft_calloc(recent->room, sizeof *recent->ring);

    for (raft_index index = former.first; index <= former.last; index++) {
        *slot_of(recent, index) = *slot_of(&former, index);
    }

    free(former.ring);
}

/* position begins after the head of the write, and follows the layout of frame.h. */
static void add_write(struct raft_recent *recent, const struct raft_log_write *write,
                      uint64_t position, uint64_t frame)
{
    if (write->install != nullptr) {
        position += sizeof(struct raft_log_frame_snapshot);
        if (!write->keep_suffix) {
            raft_recent_clear(recent, write->install->index);
        }
    } else if (raft_log_truncates(recent->last, write)) {
        recent->last = write->truncate - 1;
        recent->first = MIN(recent->first, write->truncate);
    }

    for (uint32_t i = 0; i < write->count; i++) {
        const struct raft_entry *entry = &write->entries[i];
        bool is_full = recent->last + 1 - recent->first == recent->room;
        if (is_full) {
            grow_ring(recent);
        }

        position += sizeof(struct raft_log_frame_entry);
        recent->last = entry->index;
        *slot_of(recent, entry->index) = (struct raft_recent_entry){
            .position = position,
            .frame = frame,
            .term = entry->term,
            .bytes = entry->bytes,
            .type = (uint32_t)entry->type,
        };
        position += entry->bytes;
    }
}

void raft_recent_add_image(struct raft_recent *recent, const struct raft_snapshot *snapshot,
                           const void *image, uint64_t end)
{
    recent->image = raft_log_frame_has_image(snapshot, image) ? snapshot->index : 0;
    recent->image_position = end - snapshot->bytes;
}

void raft_recent_add(struct raft_recent *recent, const struct raft_log_write *writes,
                     uint32_t count, uint64_t position, uint64_t frame)
{
    for (uint32_t i = 0; i < count; i++) {
        add_write(recent, &writes[i], position + sizeof(struct raft_log_frame_write), frame);
        position += raft_log_frame_bytes(&writes[i], 1);
        if (writes[i].install != nullptr) {
            raft_recent_add_image(recent, writes[i].install, writes[i].image, position);
        }
    }
}

void raft_recent_trim(struct raft_recent *recent, uint64_t position)
{
    while (recent->first <= recent->last && slot_of(recent, recent->first)->position < position) {
        recent->first++;
    }

    if (recent->image_position < position) {
        recent->image = 0;
    }
}

const struct raft_recent_entry *raft_recent_find(const struct raft_recent *recent, raft_index index)
{
    ASSERT(index >= recent->first && index <= recent->last);
    return slot_of(recent, index);
}

/* Reads a frame into recent->body unless it is there: all of it, to verify its checksum. */
static enum raft_error read_frame(struct raft_recent *recent, uint64_t frame)
{
    if (recent->frame == frame) {
        return RAFT_OK;
    }

    /* The read overwrites the buffer, so the former frame is gone also after an error. */
    recent->frame = 0;
    recent->reader.journal = recent->journal;
    enum raft_error error = raft_journal_read(&recent->reader, frame, &recent->body);
    if (error == RAFT_OK) {
        recent->frame = frame;
    }

    if (error == RAFT_NOT_FOUND) {
        /* The frame is damaged. A node gets RAFT_IO, as in raft_replay(). */
        bool is_read_only = recent->journal->copy != nullptr;
        return is_read_only ? RAFT_CORRUPT : RAFT_IO;
    }

    return error;
}

enum raft_error raft_recent_read(struct raft_recent *recent, raft_index first, raft_index last,
                                 size_t bytes_max, struct raft_entry *entries, uint32_t *count,
                                 void *buffer)
{
    uint32_t room = *count;
    size_t used = 0;
    *count = 0;

    for (raft_index index = first; index <= last && *count < room; index++) {
        const struct raft_recent_entry *entry = raft_recent_find(recent, index);
        if (entry->bytes > bytes_max - used) {
            break;
        }

        enum raft_error error = read_frame(recent, entry->frame);
        if (error != RAFT_OK) {
            return error;
        }

        entries[*count] = (struct raft_entry){
            .index = index,
            .term = entry->term,
            .type = (enum raft_entry_type)entry->type,
            .bytes = entry->bytes,
            .data = (const uint8_t *)recent->body.data + (entry->position - entry->frame),
        };
        (void)raft_log_copy_payload(&entries[(*count)++], buffer, bytes_max, &used); /* It fits. */
    }

    return RAFT_OK;
}

enum raft_error raft_recent_runs(const struct raft_recent *recent, raft_index from,
                                 struct raft_run *runs, uint32_t runs_max, uint32_t *count)
{
    while (*count > 0 && runs[*count - 1].first >= recent->first) {
        (*count)--; /* A write in the journal has truncated these entries of the store. */
    }

    raft_index index = from > recent->first ? from : recent->first;
    enum raft_error error = RAFT_OK;
    for (; error == RAFT_OK && index <= recent->last; index++) {
        raft_term term = raft_recent_find(recent, index)->term;
        error = raft_log_runs_add(runs, runs_max, count, index, term);
    }
    return error;
}

void raft_recent_configs(const struct raft_recent *recent, raft_index after, raft_index *indexes,
                         uint32_t indexes_max, uint32_t *count)
{
    while (*count > 0 && indexes[*count - 1] >= recent->first) {
        (*count)--; /* A write in the journal has truncated this entry of the store. */
    }

    raft_index index = after >= recent->first ? after + 1 : recent->first;
    for (; index <= recent->last; index++) {
        if (raft_recent_find(recent, index)->type == RAFT_ENTRY_CONFIG) {
            raft_log_note_index(indexes, indexes_max, count, index);
        }
    }
}
