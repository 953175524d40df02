/* SPDX-License-Identifier: MIT */
/* A log that wraps another log and encodes each entry with a user's serializer. The encoded entry
 * is called a record. The inner log stores it as the payload of an entry with the same index, term
 * and type. All calls except write and read go to the inner log unchanged. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "log/folder.h"
#include "log/rules.h"
#include "serializer/serializer.h"

/* A record is at most this much larger than the same entry in an append message (entry_bytes). */
enum { RECORD_EXTRA_BYTES = 64 };

struct codec_log {
    struct raft_log base;
    struct raft_log *inner; /* owned */
    const struct raft_serializer *serializer;
};

/* Stored entries, and the memory for their records. */
struct records {
    struct raft_entry *entries;
    uint8_t *bytes;
    size_t used;
};

static struct codec_log *cast_log(struct raft_log *log)
{
    return (struct codec_log *)log;
}

static size_t record_bytes_max(const struct codec_log *self, size_t payload_bytes)
{
    return RECORD_EXTRA_BYTES +
           self->serializer->ops->entry_bytes(self->serializer, (uint32_t)payload_bytes);
}

static enum raft_error load_log(struct raft_log *log, struct raft_log_state *state)
{
    return raft_log_load(cast_log(log)->inner, state);
}

static struct records allocate_records(const struct codec_log *self,
                                       const struct raft_log_write *writes, uint32_t count)
{
    size_t entries = 1; /* Both start at 1, so that no allocation has 0 bytes. */
    size_t bytes = 1;
    for (uint32_t w = 0; w < count; w++) {
        entries += writes[w].count;
        for (uint32_t i = 0; i < writes[w].count; i++) {
            bytes += record_bytes_max(self, writes[w].entries[i].bytes);
        }
    }

    return (struct records){.entries = raft_calloc(entries, sizeof(struct raft_entry)),
                            .bytes = raft_malloc(bytes)};
}

static void encode_record(const struct codec_log *self, struct records *records,
                          const struct raft_entry *entry, struct raft_entry *stored)
{
    size_t room = record_bytes_max(self, entry->bytes);
    uint8_t *to = records->bytes + records->used;
    size_t bytes = self->serializer->ops->encode_record(self->serializer, entry, to, room);
    ASSERT(bytes > 0); /* entry_bytes is a bound */

    *stored = *entry;
    stored->data = to;
    stored->bytes = (uint32_t)bytes;
    records->used += bytes;
}

static enum raft_error write_log(struct raft_log *log, const struct raft_log_write *writes,
                                 uint32_t count)
{
    const struct codec_log *self = cast_log(log);
    struct records records = allocate_records(self, writes, count);
    struct raft_log_write *stored = raft_calloc(count + 1U, sizeof *stored);
    struct raft_entry *next = records.entries;

    for (uint32_t w = 0; w < count; w++) {
        stored[w] = writes[w];
        stored[w].entries = next;
        for (uint32_t i = 0; i < writes[w].count; i++) {
            encode_record(self, &records, &writes[w].entries[i], next++);
        }
    }

    enum raft_error error = raft_log_write(self->inner, stored, count);

    free(stored);
    free(records.entries);
    free(records.bytes);
    return error;
}

/* Decodes a record, and checks it against the inner entry. */
static enum raft_error open_record(const struct codec_log *self, const struct raft_entry *stored,
                                   struct raft_entry *entry)
{
    const struct raft_span body = {stored->data, stored->bytes};
    enum raft_error error = self->serializer->ops->decode_record(self->serializer, body, entry);
    bool is_same = error == RAFT_OK && entry->index == stored->index &&
                   entry->term == stored->term && entry->type == stored->type;
    return is_same ? RAFT_OK : RAFT_CORRUPT;
}

/* Replaces records by their entries, as many as fit. */
static enum raft_error open_records(const struct codec_log *self, struct raft_entry *entries,
                                    uint32_t *count, size_t bytes_max, void *buffer)
{
    size_t used = 0;
    for (uint32_t i = 0; i < *count; i++) {
        struct raft_entry entry;
        enum raft_error error = open_record(self, &entries[i], &entry);
        if (error != RAFT_OK || !raft_log_copy_payload(&entry, buffer, bytes_max, &used)) {
            *count = i;
            bool is_first_too_large = error == RAFT_OK && i == 0;
            return is_first_too_large ? RAFT_TOO_LARGE : error;
        }

        entries[i] = entry;
    }

    return RAFT_OK;
}

static enum raft_error read_log(struct raft_log *log, raft_index first, raft_index last,
                                size_t bytes_max, struct raft_entry *entries, uint32_t *count,
                                void *buffer)
{
    const struct codec_log *self = cast_log(log);

    /* The records are larger than their payloads, and each has its own overhead. */
    size_t room = record_bytes_max(self, bytes_max) + *count * record_bytes_max(self, 0);
    void *stored = raft_malloc(room);

    enum raft_error error = raft_log_read(self->inner, first, last, room, entries, count, stored);
    if (error == RAFT_OK) {
        error = open_records(self, entries, count, bytes_max, buffer);
    }

    free(stored);
    return error;
}

static enum raft_error read_runs(struct raft_log *log, raft_index from, struct raft_run *runs,
                                 uint32_t runs_max, uint32_t *count)
{
    return raft_log_runs(cast_log(log)->inner, from, runs, runs_max, count);
}

static enum raft_error list_configs(struct raft_log *log, raft_index after, raft_index *indexes,
                                    uint32_t indexes_max, uint32_t *count)
{
    return raft_log_configs(cast_log(log)->inner, after, indexes, indexes_max, count);
}

static enum raft_error compact_log(struct raft_log *log, const struct raft_snapshot *snapshot,
                                   const void *image, raft_index first)
{
    return raft_log_compact(cast_log(log)->inner, snapshot, image, first);
}

static enum raft_error prepare_image(struct raft_log *log, const struct raft_snapshot *snapshot,
                                     const void *image, uint64_t *done)
{
    return raft_log_prepare(cast_log(log)->inner, snapshot, image, done);
}

static enum raft_error label_log(struct raft_log *log, struct raft_log_label *label)
{
    return raft_log_label(cast_log(log)->inner, label);
}

static enum raft_error read_image(struct raft_log *log, raft_index index, uint64_t offset,
                                  size_t bytes, void *buffer)
{
    return raft_log_read_image(cast_log(log)->inner, index, offset, bytes, buffer);
}

static void close_log(struct raft_log *log)
{
    struct codec_log *self = cast_log(log);
    raft_log_close(&self->inner);
    free(self);
}

static const struct raft_log_ops codec_ops = {
    .version = RAFT_LOG_VERSION,
    .load = load_log,
    .write = write_log,
    .read = read_log,
    .runs = read_runs,
    .configs = list_configs,
    .compact = compact_log,
    .read_image = read_image,
    .close = close_log,
    .prepare = prepare_image,
    .label = label_log,
};

struct raft_log *raft_log_codec_create(struct raft_log *inner,
                                       const struct raft_serializer *serializer)
{
    struct codec_log *self = raft_calloc(1, sizeof *self);
    self->base.ops = &codec_ops;
    self->inner = inner;
    self->serializer = serializer;
    return &self->base;
}

struct raft_log *raft_log_codec_inner(struct raft_log *log)
{
    return log->ops == &codec_ops ? cast_log(log)->inner : log;
}

uint32_t raft_log_codec_mark(const struct raft_serializer *serializer)
{
    const char *name = serializer->ops->name;
    return (uint32_t)raft_hash_bytes(RAFT_HASH_SEED, name, strlen(name)) | 1; /* never 0 */
}
