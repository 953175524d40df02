/* SPDX-License-Identifier: MIT */
/* Encodes and verifies the checksummed records of a store. */
#include "log/record.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "log/rules.h"

static uint64_t hash_entry(raft_index index, const struct raft_record_head *head,
                           const void *payload)
{
    uint64_t hash = raft_hash_u64(RAFT_HASH_SEED, index);
    hash = raft_hash_u64(hash, head->term);
    hash = raft_hash_u64(hash, head->type);
    hash = raft_hash_u64(hash, head->bytes);
    return raft_hash_bytes(hash, payload, head->bytes);
}

/* Hashes a record without its first field, the hash. */
static uint64_t hash_record(const void *record, size_t bytes)
{
    return raft_hash_bytes(RAFT_HASH_SEED, (const char *)record + sizeof(uint64_t),
                           bytes - sizeof(uint64_t));
}

void raft_record_put_entry(void *to, const struct raft_entry *entry)
{
    struct raft_record_head head = {
        .term = entry->term,
        .type = (uint32_t)entry->type,
        .bytes = entry->bytes,
    };

    head.hash = hash_entry(entry->index, &head, entry->data);
    memcpy(to, &head, sizeof head);
    raft_bytes_put_span((uint8_t *)to + sizeof head, (struct raft_span){entry->data, entry->bytes});
}

enum raft_error raft_record_get_entry(struct raft_span record, raft_index index,
                                      struct raft_entry *entry)
{
    struct raft_record_head head;
    if (record.bytes < sizeof head) {
        return RAFT_CORRUPT;
    }

    memcpy(&head, record.data, sizeof head);
    const char *payload = (const char *)record.data + sizeof head;
    if (record.bytes - sizeof head != head.bytes || !raft_log_is_entry_type(head.type) ||
        head.hash != hash_entry(index, &head, payload)) {
        return RAFT_CORRUPT;
    }

    *entry = (struct raft_entry){
        .index = index,
        .term = head.term,
        .type = (enum raft_entry_type)head.type,
        .bytes = head.bytes,
        .data = head.bytes == 0 ? nullptr : payload,
    };
    return RAFT_OK;
}

void raft_record_set_hash(void *record, size_t bytes)
{
    uint64_t hash = hash_record(record, bytes);
    memcpy(record, &hash, sizeof hash);
}

enum raft_error raft_record_open(struct raft_span stored, void *record, size_t bytes)
{
    uint64_t hash = 0;
    if (stored.bytes != bytes) {
        return RAFT_CORRUPT;
    }

    memcpy(record, stored.data, bytes);
    memcpy(&hash, record, sizeof hash);
    return hash == hash_record(record, bytes) ? RAFT_OK : RAFT_CORRUPT;
}

uint64_t raft_record_find_format(struct raft_span stored)
{
    uint64_t fields[2]; /* the hash and the format */
    if (stored.bytes < sizeof fields) {
        return 0;
    }

    memcpy(fields, stored.data, sizeof fields);
    return fields[0] == hash_record(stored.data, stored.bytes) ? fields[1] : 0;
}

void raft_record_make_identity(struct raft_record_identity *record,
                               const struct raft_log_identity *identity)
{
    *record = (struct raft_record_identity){
        .format = RAFT_LOG_FORMAT, /* the oldest; a store raises it when it needs a newer one */
        .cluster = identity->cluster,
        .node = identity->node,
        .records = identity->records,
    };
    raft_record_set_hash(record, sizeof *record);
}

enum raft_error raft_record_check_identity(struct raft_span bytes,
                                           const struct raft_log_identity *identity, char *message,
                                           size_t message_bytes)
{
    uint64_t format = raft_record_find_format(bytes);
    if (format > RAFT_LOG_FORMAT_NEWEST) {
        snprintf(message, message_bytes,
                 "log: the store has format %" PRIu32 ", which is newer than this version reads",
                 (uint32_t)format);
        return RAFT_VERSION;
    }

    struct raft_record_identity record;
    if (raft_record_open(bytes, &record, sizeof record) != RAFT_OK) {
        return RAFT_CORRUPT;
    }

    if (record.format < RAFT_LOG_FORMAT) {
        snprintf(message, message_bytes, "log: the store has format %016" PRIx64 ", not %016llx",
                 record.format, RAFT_LOG_FORMAT);
        return RAFT_VERSION;
    }

    bool accepts_any_owner = identity->node == 0; /* --dump reads any store */
    if (!accepts_any_owner &&
        (record.cluster != identity->cluster || record.node != identity->node)) {
        snprintf(message, message_bytes,
                 "log: the store belongs to node n%" PRIu32 " of cluster %016" PRIx64
                 ", not to node n%" PRIu32 " of cluster %016" PRIx64,
                 record.node, record.cluster, identity->node, identity->cluster);
        return RAFT_FOREIGN;
    }

    if (!accepts_any_owner && record.records != identity->records) {
        snprintf(message, message_bytes,
                 "log: another serializer wrote the store's records (%08" PRIx32 ", not %08" PRIx32
                 "; 0 means none): use the original serializer",
                 record.records, identity->records);
        return RAFT_VERSION;
    }

    return RAFT_OK;
}
