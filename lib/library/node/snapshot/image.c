/* SPDX-License-Identifier: MIT
 *
 * Writes and parses images, the bytes of snapshots: a head with the configuration, the client
 * sessions, and the state of the app. Also manages the memory of their buffers.
 */
#include "node/snapshot/image.h"

#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/reader.h"
#include "base/text.h"
#include "node/metadata.h"
#include "node/sessions_image.h"

enum {
    MAGIC = 0x52534e50, /* "RSNP" */
    FORMAT = 1,
    INITIAL_BYTES = 4096,             /* a power of two, so that a large buffer has whole pages */
    HEAP_BYTES_MAX = 1024 * 1024,     /* a larger buffer uses mmap(): it grows without a copy */
    SHRINK_BYTES = 4 * HEAP_BYTES_MAX /* freed in one call, in less than a millisecond */
};

static void write_from_sink(struct raft_app_sink *sink, struct raft_span bytes);
static void reserve(struct raft_image_buffer *buffer, size_t bytes);
static void resize(struct raft_image_buffer *buffer, size_t room);

void raft_image_buffer_init(struct raft_image_buffer *buffer)
{
    *buffer = (struct raft_image_buffer){.sink = {write_from_sink}, .checksum = RAFT_HASH_SEED};
}

void raft_image_buffer_init_dry(struct raft_image_buffer *buffer, struct raft_span expected)
{
    raft_image_buffer_init(buffer);
    buffer->is_dry = true;
    buffer->expected = expected;
}

void raft_image_buffer_finish(struct raft_image_buffer *buffer)
{
    if (buffer->room > HEAP_BYTES_MAX) {
        int failed = munmap(buffer->data, buffer->room);
        ASSERT(failed == 0);
    } else {
        free(buffer->data);
    }
    *buffer = (struct raft_image_buffer){0};
}

bool raft_image_buffer_shrink(struct raft_image_buffer *buffer)
{
    if (buffer->room <= SHRINK_BYTES) {
        raft_image_buffer_finish(buffer);
        return false;
    }

    buffer->room -= SHRINK_BYTES;
    int failed = munmap(buffer->data + buffer->room, SHRINK_BYTES);
    ASSERT(failed == 0);
    return true;
}

void raft_image_buffer_write(struct raft_image_buffer *buffer, struct raft_span bytes)
{
    if (bytes.bytes == 0) {
        return;
    }
    raft_image_buffer_write_at(buffer, buffer->bytes, bytes);
    raft_image_buffer_extend(buffer, bytes.bytes);
}

uint8_t *raft_image_buffer_fill(struct raft_image_buffer *buffer, size_t bytes)
{
    ASSERT(buffer->bytes == 0);
    reserve(buffer, bytes);
    buffer->bytes = bytes;
    return buffer->data;
}

void raft_image_buffer_write_at(struct raft_image_buffer *buffer, size_t offset,
                                struct raft_span bytes)
{
    ASSERT(offset >= buffer->bytes);
    reserve(buffer, offset - buffer->bytes + bytes.bytes);
    memcpy(buffer->data + offset, bytes.data, bytes.bytes);
}

void raft_image_buffer_extend(struct raft_image_buffer *buffer, size_t bytes)
{
    ASSERT(bytes <= buffer->room - buffer->bytes);
    buffer->checksum = raft_hash_bytes(buffer->checksum, buffer->data + buffer->bytes, bytes);
    buffer->bytes += bytes;
}

struct raft_snapshot raft_image_name(const struct raft_image_buffer *buffer, raft_index index,
                                     raft_term term)
{
    return (struct raft_snapshot){
        .index = index,
        .term = term,
        .bytes = buffer->bytes,
        .checksum = buffer->checksum,
    };
}

void raft_image_put_head(struct raft_image_buffer *buffer, const struct raft_image *image)
{
    uint8_t config[RAFT_CONFIG_BYTES_MAX];
    size_t config_bytes = raft_config_encode(&image->config.config, config);

    /* Only a forged configuration has such a note, or no room for it. Its image must stay valid. */
    struct raft_span metadata = image->metadata;
    (void)raft_metadata_take_digest(&metadata);

    uint8_t note[RAFT_METADATA_DIGEST_BYTES];
    size_t note_bytes = 0;
    if (image->digest != 0 && metadata.bytes + sizeof note <= RAFT_CONFIG_NOTES_MAX) {
        const struct raft_digest digest = {image->index, image->digest};
        raft_metadata_write_digest(&image->config.config, digest, note);
        note_bytes = sizeof note;
    }

    raft_app_put_number(&buffer->sink, MAGIC, 4);
    raft_app_put_number(&buffer->sink, FORMAT, 4);
    raft_app_put_number(&buffer->sink, image->index, 8);
    raft_app_put_number(&buffer->sink, image->term, 8);
    raft_app_put_number(&buffer->sink, image->config.index, 8);
    raft_app_put_number(&buffer->sink, config_bytes + metadata.bytes + note_bytes, 4);
    raft_image_buffer_write(buffer, (struct raft_span){config, config_bytes});
    raft_image_buffer_write(buffer, metadata);
    raft_image_buffer_write(buffer, (struct raft_span){note, note_bytes});
    raft_app_put_number(&buffer->sink, image->sessions.bytes, 8);
}

uint64_t raft_image_head_bytes(struct raft_span begin)
{
    struct raft_reader reader;
    raft_reader_init(&reader, begin);

    /* Skips magic, format, index, term, config_index and config. raft_image_read() checks them. */
    (void)raft_reader_take(&reader, 4 + 4 + 8 + 8 + 8);
    (void)raft_reader_span(&reader, raft_reader_number(&reader, 4));

    uint64_t sessions = raft_reader_number(&reader, 8);
    size_t sessions_offset = begin.bytes - reader.left;
    uint64_t end = 0;
    bool is_malformed = reader.bad || ckd_add(&end, sessions_offset, sessions);
    return is_malformed ? 0 : end;
}

bool raft_image_is_newer(struct raft_span begin)
{
    struct raft_reader reader;
    raft_reader_init(&reader, begin);

    uint64_t magic = raft_reader_number(&reader, 4);
    uint64_t format = raft_reader_number(&reader, 4);
    if (magic != MAGIC || format != FORMAT) {
        return magic == MAGIC && format > FORMAT;
    }

    /* Skips index, term, config_index and config. */
    (void)raft_reader_take(&reader, 8 + 8 + 8);
    (void)raft_reader_span(&reader, raft_reader_number(&reader, 4));

    uint64_t sessions = raft_reader_number(&reader, 8);
    return raft_sessions_image_is_newer(raft_reader_span(&reader, MIN(sessions, reader.left)));
}

bool raft_image_read(struct raft_span bytes, struct raft_image *image)
{
    struct raft_reader reader;
    raft_reader_init(&reader, bytes);

    uint64_t magic = raft_reader_number(&reader, 4);
    uint64_t format = raft_reader_number(&reader, 4);
    if (magic != MAGIC || format != FORMAT) {
        return false;
    }

    image->index = raft_reader_number(&reader, 8);
    image->term = raft_reader_number(&reader, 8);
    image->config.index = raft_reader_number(&reader, 8);
    struct raft_span config = raft_reader_span(&reader, raft_reader_number(&reader, 4));
    image->sessions = raft_reader_span(&reader, raft_reader_number(&reader, 8));
    image->app = raft_reader_span(&reader, reader.left);

    /* The configuration is the one in force at the snapshot's index, so its entry is not later. */
    if (reader.bad || image->index == 0 || image->config.index > image->index ||
        !raft_config_decode(config.data, config.bytes, &image->config.config)) {
        return false;
    }

    image->metadata = raft_config_notes(config); /* the bytes after the members */
    const struct raft_digest noted = raft_metadata_take_digest(&image->metadata);
    image->digest = noted.index == image->index ? noted.digest : 0;
    return true;
}

void raft_snapshot_sink_fail(struct raft_app_sink *sink, const char *why)
{
    if (sink->write == write_from_sink) {
        struct raft_image_buffer *buffer = (struct raft_image_buffer *)sink;
        raft_text_format(buffer->failure, sizeof buffer->failure, "%s", why);
    }
}

static void count_and_compare(struct raft_image_buffer *buffer, struct raft_span bytes)
{
    const uint8_t *expected = buffer->expected.data;
    if (buffer->bytes + bytes.bytes > buffer->expected.bytes) {
        buffer->differs = true;
    } else if (!buffer->differs && bytes.bytes > 0) {
        buffer->differs = memcmp(expected + buffer->bytes, bytes.data, bytes.bytes) != 0;
    }

    buffer->bytes += bytes.bytes;
}

static void write_from_sink(struct raft_app_sink *sink, struct raft_span bytes)
{
    struct raft_image_buffer *buffer = (struct raft_image_buffer *)sink; /* its first member */
    if (buffer->is_dry) {
        count_and_compare(buffer, bytes);
    } else {
        raft_image_buffer_write(buffer, bytes);
    }
}

/* Makes room for so many more bytes. */
static void reserve(struct raft_image_buffer *buffer, size_t bytes)
{
    size_t room = buffer->room == 0 ? INITIAL_BYTES : buffer->room;
    while (bytes > room - buffer->bytes) {
        room *= 2;
    }

    if (room > buffer->room) {
        resize(buffer, room);
    }
}

static void resize(struct raft_image_buffer *buffer, size_t room)
{
    if (room <= HEAP_BYTES_MAX) {
        buffer->data = realloc(buffer->data, room);
        ASSERT(buffer->data != nullptr);
    } else if (buffer->room > HEAP_BYTES_MAX) {
        buffer->data = mremap(buffer->data, buffer->room, room, MREMAP_MAYMOVE);
        ASSERT(buffer->data != MAP_FAILED);
    } else { /* It moves from the heap to its own pages. */
        void *data =
            mmap(nullptr, room, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        ASSERT(data != MAP_FAILED);
        if (buffer->room > 0) {
            memcpy(data, buffer->data, buffer->room); /* also the bytes of write_at() */
        }
        free(buffer->data);
        buffer->data = data;
    }

    buffer->room = room;
}
