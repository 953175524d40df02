/* SPDX-License-Identifier: MIT
 *
 * Reads damaged journals. The input is cut into slices, and each one begins a block of a small
 * ring. Most slices get a valid head, so that their bodies are decoded too. The reader must end,
 * and must accept only bodies that encode to the same bytes.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "log/frame.h"
#include "log/journal.h"

enum { BLOCKS = 8, RING_BYTES = BLOCKS * RAFT_JOURNAL_BLOCK_BYTES, SLICE_BYTES = 512, SALT = 7 };

/* As in journal.c. */
struct head {
    uint64_t hash;
    uint64_t seq;
    uint64_t position;
    uint64_t bytes;
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

/* Gives a block the head of frame `seq`, whose body has as many bytes as the slice says. */
static void mend_head(uint8_t *ring, uint64_t block, uint64_t seq)
{
    uint8_t *at = ring + block * RAFT_JOURNAL_BLOCK_BYTES;
    struct head head;
    memcpy(&head, at, sizeof head);
    head.seq = seq;
    head.position = block * RAFT_JOURNAL_BLOCK_BYTES;
    head.bytes %= RING_BYTES - head.position - sizeof head + 1;
    uint64_t hash = raft_hash_words(SALT, &head.seq, sizeof head - sizeof head.hash);
    head.hash = raft_hash_words(hash, at + sizeof head, head.bytes);
    memcpy(at, &head, sizeof head);
}

static void read_body(struct raft_span body)
{
    static uint8_t again[RING_BYTES];
    struct raft_log_frame_reader reader;
    struct raft_log_write write;
    size_t used = 0;
    raft_log_frame_reader_init(&reader, body);
    while (raft_log_frame_next(&reader, &write) == RAFT_OK) {
        size_t bytes = raft_log_frame_bytes(&write, 1);
        ASSERT(bytes <= body.bytes - used);
        if (reader.first != 0) {
            raft_log_frame_put_compaction(again, &reader.snapshot, write.image, reader.first);
        } else {
            raft_log_frame_put(again, &write, 1);
        }
        /* The index of a first entry that does not exist is not kept. */
        ASSERT(write.count == 0 || memcmp(again, (const uint8_t *)body.data + used, bytes) == 0);
        used += bytes;
    }
    raft_log_frame_reader_finish(&reader);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    uint8_t *ring = calloc(1, RING_BYTES);
    struct raft_span body;
    uint64_t position;
    uint32_t frames = 0;
    ASSERT(ring != nullptr);
    for (uint64_t block = 0; block < BLOCKS && block * SLICE_BYTES < bytes; block++) {
        size_t rest = bytes - block * SLICE_BYTES;
        memcpy(ring + block * RAFT_JOURNAL_BLOCK_BYTES, data + block * SLICE_BYTES,
               rest < SLICE_BYTES ? rest : SLICE_BYTES);
    }
    for (uint64_t i = BLOCKS; i > 0; i--) { /* The hash of a frame covers the later ones in it. */
        uint8_t luck = ring[(i - 1) * RAFT_JOURNAL_BLOCK_BYTES];
        if (luck % 4 != 0) {
            mend_head(ring, i - 1, luck % 16);
        }
    }
    const struct raft_journal journal = {.bytes = RING_BYTES, .salt = SALT, .copy = ring};
    struct raft_journal_reader reader = {.journal = &journal, .next = {.seq = 1}};
    while (raft_journal_next(&reader, &body, &position) == RAFT_OK) {
        ASSERT(++frames <= 16);
        read_body(body);
    }
    enum raft_error later = raft_journal_find_later(&reader);
    ASSERT(later == RAFT_OK || later == RAFT_NOT_FOUND);
    raft_journal_reader_finish(&reader);
    free(ring);
    return 0;
}
