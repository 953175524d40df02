/* SPDX-License-Identifier: MIT */
/* Encodes a batch of writes as one frame of the journal, and decodes it. frame.h has the layout.
 * An "image" is the bytes of a snapshot. A "compaction" is a write with only a snapshot and
 * `first`, the index at which the log then begins. Other snapshots have `first` 0. */
#include "log/frame.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/bytes.h"

const char raft_log_frame_image_in_store[1];

static size_t snapshot_bytes(const struct raft_snapshot *snapshot, const void *image)
{
    return sizeof(struct raft_log_frame_snapshot) +
           (raft_log_frame_has_image(snapshot, image) ? snapshot->bytes : 0);
}

size_t raft_log_frame_compaction_bytes(const struct raft_snapshot *snapshot, const void *image)
{
    return sizeof(struct raft_log_frame_write) + snapshot_bytes(snapshot, image);
}

size_t raft_log_frame_bytes(const struct raft_log_write *writes, uint32_t count)
{
    size_t bytes = count * sizeof(struct raft_log_frame_write);
    for (uint32_t w = 0; w < count; w++) {
        bytes += writes[w].count * sizeof(struct raft_log_frame_entry);
        if (writes[w].install != nullptr) {
            bytes += snapshot_bytes(writes[w].install, writes[w].image);
        }
        for (uint32_t i = 0; i < writes[w].count; i++) {
            bytes += writes[w].entries[i].bytes;
        }
    }

    return bytes;
}

/* The put_*() functions write at `at`, and return the end of what they wrote. */
static uint8_t *put_entry(uint8_t *at, const struct raft_entry *entry)
{
    const struct raft_log_frame_entry head = {
        .term = entry->term, .type = (uint32_t)entry->type, .bytes = entry->bytes};
    memcpy(at, &head, sizeof head);
    return raft_bytes_put_span(at + sizeof head, (struct raft_span){entry->data, entry->bytes});
}

static uint8_t *put_snapshot(uint8_t *at, const struct raft_snapshot *snapshot, raft_index first)
{
    const struct raft_log_frame_snapshot record = {
        .index = snapshot->index,
        .term = snapshot->term,
        .bytes = snapshot->bytes,
        .checksum = snapshot->checksum,
        .first = first,
    };
    memcpy(at, &record, sizeof record);
    return at + sizeof record;
}

static uint32_t flags_of(const struct raft_log_write *write)
{
    uint32_t flags = write->edited ? RAFT_LOG_FRAME_EDITED : 0;
    if (write->install != nullptr) {
        flags |= RAFT_LOG_FRAME_INSTALLS;
        if (write->keep_suffix) {
            flags |= RAFT_LOG_FRAME_KEEPS_SUFFIX;
        }
        if (raft_log_frame_has_image(write->install, write->image)) {
            flags |= RAFT_LOG_FRAME_HAS_IMAGE;
        }
    }

    return flags;
}

static uint8_t *put_image(uint8_t *at, const struct raft_snapshot *snapshot, const void *image)
{
    return raft_log_frame_has_image(snapshot, image)
               ? raft_bytes_put_span(at, (struct raft_span){image, snapshot->bytes})
               : at;
}

void raft_log_frame_put_compaction(void *to, const struct raft_snapshot *snapshot,
                                   const void *image, raft_index first)
{
    const struct raft_log_write write = {.install = snapshot, .image = image};
    const struct raft_log_frame_write head = {.flags = flags_of(&write)};
    memcpy(to, &head, sizeof head);
    (void)put_image(put_snapshot((uint8_t *)to + sizeof head, snapshot, first), snapshot, image);
}

void raft_log_frame_put(void *to, const struct raft_log_write *writes, uint32_t count)
{
    uint8_t *at = to;
    for (uint32_t w = 0; w < count; w++) {
        const struct raft_log_write *write = &writes[w];
        const struct raft_log_frame_write head = {
            .term = write->term,
            .commit = write->commit,
            .truncate = write->truncate,
            .first = write->count > 0 ? write->entries[0].index : 0,
            .vote = write->vote,
            .count = write->count,
            .flags = flags_of(write),
        };
        memcpy(at, &head, sizeof head);
        at += sizeof head;

        if (write->install != nullptr) {
            at = put_snapshot(at, write->install, 0);
        }

        for (uint32_t i = 0; i < write->count; i++) {
            at = put_entry(at, &write->entries[i]);
        }

        if (write->install != nullptr) {
            at = put_image(at, write->install, write->image);
        }
    }
}

void raft_log_frame_put_end(void *frame, size_t bytes, const struct raft_log_summary *summary)
{
    const struct raft_log_frame_end end = {.term = summary->term,
                                           .last = summary->last,
                                           .last_term = summary->last_term,
                                           .vote = summary->vote};
    memcpy((uint8_t *)frame + bytes - sizeof end, &end, sizeof end);
}

void raft_log_frame_reader_init(struct raft_log_frame_reader *reader, struct raft_span body)
{
    *reader = (struct raft_log_frame_reader){.room = 0};
    raft_reader_init(&reader->reader, body);
}

void raft_log_frame_reader_finish(struct raft_log_frame_reader *reader)
{
    free(reader->entries);
    reader->entries = nullptr;
}

/* After an error the reader is bad, which raft_log_frame_next() reports at its end. */
static void read_entry(struct raft_reader *reader, struct raft_entry *entry)
{
    struct raft_log_frame_entry head = {.bytes = 0};
    const uint8_t *from = raft_reader_take(reader, sizeof head);
    if (from != nullptr) {
        memcpy(&head, from, sizeof head);
    }

    raft_reader_require(reader, raft_log_is_entry_type(head.type));
    entry->term = head.term;
    entry->type = (enum raft_entry_type)head.type;
    entry->bytes = head.bytes;
    entry->data = raft_reader_span(reader, head.bytes).data;
}

/* Only a write that installs may keep the suffix or have an image. */
static bool has_valid_flags(const struct raft_log_frame_write *head)
{
    uint32_t install_flags = RAFT_LOG_FRAME_KEEPS_SUFFIX | RAFT_LOG_FRAME_HAS_IMAGE;
    uint32_t all = RAFT_LOG_FRAME_EDITED | RAFT_LOG_FRAME_INSTALLS | install_flags;
    bool installs = (head->flags & RAFT_LOG_FRAME_INSTALLS) != 0;
    return (head->flags & ~all) == 0 && head->zero == 0 &&
           (installs || (head->flags & install_flags) == 0);
}

/* Reads a snapshot. A compaction (first != 0) is invalid if its write changes anything else. */
static void read_snapshot(struct raft_log_frame_reader *reader,
                          const struct raft_log_frame_write *head)
{
    struct raft_log_frame_snapshot record = {.first = 0};
    const uint8_t *from = raft_reader_take(&reader->reader, sizeof record);
    if (from != nullptr) {
        memcpy(&record, from, sizeof record);
    }

    const struct raft_log_frame_write compaction = {
        .flags = RAFT_LOG_FRAME_INSTALLS | (head->flags & RAFT_LOG_FRAME_HAS_IMAGE)};
    raft_reader_require(&reader->reader,
                        record.first == 0 || memcmp(head, &compaction, sizeof compaction) == 0);

    reader->first = record.first;
    reader->snapshot.index = record.index;
    reader->snapshot.term = record.term;
    reader->snapshot.bytes = record.bytes;
    reader->snapshot.checksum = record.checksum;
}

static const void *read_image(struct raft_log_frame_reader *reader,
                              const struct raft_log_frame_write *head)
{
    if ((head->flags & RAFT_LOG_FRAME_HAS_IMAGE) == 0) {
        return raft_log_frame_image_in_store;
    }

    raft_reader_require(&reader->reader, reader->snapshot.bytes <= RAFT_LOG_FRAME_IMAGE_MAX);
    return raft_reader_span(&reader->reader, reader->snapshot.bytes).data;
}

enum raft_error raft_log_frame_next(struct raft_log_frame_reader *reader,
                                    struct raft_log_write *write)
{
    struct raft_reader *bytes = &reader->reader;
    struct raft_log_frame_write head;

    /* A rest of exactly this size is the raft_log_frame_end, because each write is longer. */
    if (bytes->left == sizeof reader->end && !bytes->bad) {
        memcpy(&reader->end, raft_reader_take(bytes, sizeof reader->end), sizeof reader->end);
    }
    if (bytes->left == 0 && !bytes->bad) {
        return RAFT_NOT_FOUND; /* no more writes */
    }

    const uint8_t *from = raft_reader_take(bytes, sizeof head);
    if (from == nullptr) {
        return RAFT_CORRUPT;
    }

    memcpy(&head, from, sizeof head);

    /* Each entry has at least its header. This bounds the count before memory is allocated for
     * it. */
    if (!has_valid_flags(&head) || head.count > bytes->left / sizeof(struct raft_log_frame_entry)) {
        return RAFT_CORRUPT;
    }

    bool installs = (head.flags & RAFT_LOG_FRAME_INSTALLS) != 0;
    reader->first = 0;
    if (installs) {
        read_snapshot(reader, &head);
    }

    /* With one spare entry, the array is never nullptr. */
    reader->entries = raft_array_reserve(reader->entries, &reader->room, head.count + 1UL,
                                         sizeof *reader->entries);
    for (uint32_t i = 0; i < head.count; i++) {
        reader->entries[i].index = head.first + i;
        read_entry(bytes, &reader->entries[i]);
    }

    *write = (struct raft_log_write){.term = head.term,
                                     .vote = head.vote,
                                     .commit = head.commit,
                                     .truncate = head.truncate,
                                     .entries = reader->entries,
                                     .count = head.count,
                                     .install = installs ? &reader->snapshot : nullptr,
                                     .image = installs ? read_image(reader, &head) : nullptr,
                                     .keep_suffix = (head.flags & RAFT_LOG_FRAME_KEEPS_SUFFIX) != 0,
                                     .edited = (head.flags & RAFT_LOG_FRAME_EDITED) != 0};
    return bytes->bad ? RAFT_CORRUPT : RAFT_OK;
}
