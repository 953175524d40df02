/* SPDX-License-Identifier: MIT
 *
 * Records: the stored form of entries, term and vote, snapshot and identity.
 *
 * Each record has a hash over itself and its key, because LMDB does not check contents. Numbers are
 * in the machine's own byte order; a store from a machine of the other order is refused by its
 * format number.
 */
#ifndef RAFT_LOG_RECORD_H
#define RAFT_LOG_RECORD_H

#include "base/span.h"
#include "log/log.h"

/* "raft", version 2. Version 1 stored other names before its commands and is refused. */
#define RAFT_LOG_FORMAT 0x7261667400000002ULL

/* The same, but the newest writes are in the journal. */
#define RAFT_LOG_FORMAT_JOURNAL 0x7261667400000003ULL

/* Used from the first snapshot or large entry on. The names of images contain their index
 * (image.h), compacted entries may still be in the table, and there is always a journal record. */
#define RAFT_LOG_FORMAT_IMAGES 0x7261667400000004ULL

/* A larger entry raises the format, because version 0.1 would skip a larger value. */
enum { RAFT_LOG_SMALL_ENTRY_BYTES = 32 * 1024 };

/* The same, with a record of entries that the disk has lost. An older program must refuse this
 * store, because it would vote. */
#define RAFT_LOG_FORMAT_LOST 0x7261667400000005ULL

/* Formats 4 and 5 with a founding (the id of the cluster's bootstrap) in the label. An older
 * program must refuse them, because it would count the votes of any data folder. The other formats
 * may have a label without a founding. */
#define RAFT_LOG_FORMAT_FOUNDED      0x7261667400000006ULL
#define RAFT_LOG_FORMAT_FOUNDED_LOST 0x7261667400000007ULL

/* A later version must raise this before it stores a new type of entry, or changes another record.
 * Otherwise this version would take its store for a damaged one. */
#define RAFT_LOG_FORMAT_NEWEST RAFT_LOG_FORMAT_FOUNDED_LOST

/* The header of an entry's payload. */
struct raft_record_head {
    uint64_t hash; /* over index, term, type, bytes and the payload */
    uint64_t term;
    uint32_t type;
    uint32_t bytes; /* of the payload */
};

/* What changes in a store, except its entries. */
struct raft_record_state {
    uint64_t hash; /* over the rest */
    uint64_t term;
    uint64_t commit;
    uint64_t boots;
    uint32_t vote;
    uint32_t zero; /* no padding */
};

/* The stored snapshot without its image, and where the entries begin. */
struct raft_record_snapshot {
    uint64_t hash; /* over the rest */
    uint64_t index;
    uint64_t term;
    uint64_t bytes;
    uint64_t checksum;
    uint64_t base; /* the entry before the first one kept */
};

/* What never changes in a store. */
struct raft_record_identity {
    uint64_t hash; /* over the rest */
    uint64_t format;
    uint64_t cluster;
    uint32_t node;
    uint32_t records; /* mark of the serializer; 0 = none */
};

/* How far the journal has been copied to the store. */
struct raft_record_journal {
    uint64_t hash;     /* over the rest */
    uint64_t version;  /* RAFT_JOURNAL_VERSION */
    uint64_t salt;     /* of the journal's frames; 0 = the journal is not in use */
    uint64_t seq;      /* the first frame that is not in the store */
    uint64_t position; /* of that frame */
};

/* Where the log ended before the disk lost a part of it. */
struct raft_record_lost {
    uint64_t hash; /* over the rest */
    uint64_t index;
    uint64_t term;
};

struct raft_record_label {
    uint64_t hash; /* over the rest */
    struct raft_log_label label;
};

/* The files that the store was last written in (origin.h). Other versions ignore this record. */
struct raft_record_origin {
    uint64_t hash;    /* over the rest */
    uint64_t files;   /* a hash of their identities */
    uint64_t turn;    /* chooses the name of the empty file */
    uint64_t access;  /* a hash of that file's mode, owner and number of links */
    uint64_t changed; /* its ctime, in nanoseconds */
};

/* It exists once the reserve has had room for a snapshot. Other versions ignore this record. */
struct raft_record_reserve {
    uint64_t hash; /* over the rest */
    uint64_t zero;
};

/* The journal's format; raft_hash_words() is a part of it. */
enum {
    RAFT_JOURNAL_VERSION = 2
}; /* version 1 had no images of snapshots and no raft_log_frame_end */

static_assert(sizeof(struct raft_record_journal) == 40, "no padding");
static_assert(sizeof(struct raft_record_lost) == 24, "no padding");
static_assert(sizeof(struct raft_record_label) == 24, "no padding");
static_assert(sizeof(struct raft_record_origin) == 40, "no padding");
static_assert(sizeof(struct raft_record_head) == 24, "no padding");
static_assert(sizeof(struct raft_record_state) == 40, "no padding");
static_assert(sizeof(struct raft_record_snapshot) == 48, "no padding");
static_assert(sizeof(struct raft_record_identity) == 32, "no padding");

/* Writes head and payload to `to`, which has room for both. */
void raft_record_put_entry(void *to, const struct raft_entry *entry);

/* Reads the record of this index; entry->data borrows from it. */
enum raft_error raft_record_get_entry(struct raft_span record, raft_index index,
                                      struct raft_entry *entry);

/* Sets the hash, which is the first field of each record. Not for entries. */
void raft_record_set_hash(void *record, size_t bytes);

/* Copies such a record out of a table, or returns RAFT_CORRUPT. */
enum raft_error raft_record_open(struct raft_span stored, void *record, size_t bytes);

/* Returns the format in the record of an identity or a journal; 0 = the record is damaged. It may
 * have any size, because a later format may add fields. */
uint64_t raft_record_find_format(struct raft_span stored);

void raft_record_make_identity(struct raft_record_identity *record,
                               const struct raft_log_identity *identity);

/* Checks that a store belongs to this owner. Returns RAFT_CORRUPT, RAFT_VERSION or RAFT_FOREIGN
 * otherwise, and message says why. */
enum raft_error raft_record_check_identity(struct raft_span bytes,
                                           const struct raft_log_identity *identity, char *message,
                                           size_t message_bytes);

#endif
