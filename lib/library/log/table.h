/* SPDX-License-Identifier: MIT
 *
 * A table on disk: consecutive numbered records and a few named ones. This is what a log needs of
 * LMDB; log_lmdb.c implements it, log_store.c builds a log on it.
 *
 * A write transaction begins, changes records, and ends with commit or abort. A failed commit ends
 * it too. A view is a consistent state to read from; its records are valid until it is closed.
 * Records that are read within a write transaction are valid until the next change.
 *
 * After RAFT_FULL nothing was written. After any other error of commit the outcome is unknown, and
 * the table accepts no further transaction.
 */
#ifndef RAFT_LOG_TABLE_H
#define RAFT_LOG_TABLE_H

#include "base/span.h"
#include "log/log.h"

enum { RAFT_TABLE_NAME_BYTES = 48 };

/* A compact copy of data.mdb that is being made, and its lock file as LMDB names it. */
#define RAFT_TABLE_COPY      "compact.mdb"
#define RAFT_TABLE_COPY_LOCK RAFT_TABLE_COPY "-lock"

struct raft_folder;
struct raft_table;
struct raft_table_view;

struct raft_table_options {
    const char *directory;
    size_t map_bytes; /* 0 = default */
    bool read_only;
    bool is_copy; /* opens RAFT_TABLE_COPY */
};

/* Opens or makes a table. A new one begins with an open write transaction, so that the table and
 * its first records are created in one step. On error, *table is nullptr and message says why. */
enum raft_error raft_table_open(const struct raft_table_options *options, struct raft_table **table,
                                char *message, size_t message_bytes);

/* Whether the file has the format of another release of LMDB, for which the open fails with
 * RAFT_VERSION. The message then explains that. */
bool raft_table_is_of_other_lmdb(const struct raft_table_options *options, char *message,
                                 size_t message_bytes);

/* Whether the file is an intact one of LMDB that holds no table of ours. */
bool raft_table_is_of_other_program(const struct raft_table_options *options);

/* Whether the file begins as those of LMDB do. Only its first page has to be there. */
bool raft_table_has_magic(int fd);

/* *table becomes nullptr; nullptr is allowed. */
void raft_table_close(struct raft_table **table);

/* Whether this open made the table. */
bool raft_table_is_new(const struct raft_table *table);

/* Call it after RAFT_FULL, between two transactions. It switches between two modes: the file may
 * grow, or transactions use only the space that the file has, including that of removed records. */
void raft_table_toggle_growth(struct raft_table *table);

struct raft_table_size {
    uint64_t file;      /* its length */
    uint64_t allocated; /* less than that if the file has holes */
    uint64_t used;      /* by records */
};

/* Any thread may call the next five. */
struct raft_table_size raft_table_measure(struct raft_table *table);

/* LMDB takes the page size from the machine that creates the file. */
size_t raft_table_page_bytes(const struct raft_table *table);

/* Returns the disk space that a record needs at most. */
uint64_t raft_table_record_bytes(const struct raft_table *table, size_t bytes);

/* Allocates disk space so that the file has room for `bytes` of new records, and for as many as it
 * has now, up to `again_max`. Returns false if the disk is too full. */
bool raft_table_keep_room(struct raft_table *table, uint64_t bytes, uint64_t again_max);

/* Returns the size of the memory map if that, and not the disk, made the last keep_room() fail;
 * else 0. */
uint64_t raft_table_short_map_bytes(struct raft_table *table);

/* Whether a commit has returned RAFT_IO because the disk was full. */
bool raft_table_has_failed_for_space(const struct raft_table *table);

/* LMDB never shrinks its file, so a smaller one has to replace it. All three are called between two
 * transactions, by the only writer.
 * - copy() writes the records to RAFT_TABLE_COPY, syncs that and opens it. The copy has disk space
 *   for `room` more bytes.
 * - replace() makes that file data.mdb, durably, and the table uses it from then on. After
 *   RAFT_BUSY nothing has changed; after RAFT_IO the table accepts no further transaction.
 * - drop_copy() closes *copy, which may be nullptr, and removes what is left of the files. */
enum raft_error raft_table_copy(struct raft_table *table, int directory_fd, uint64_t room,
                                struct raft_table **copy);
enum raft_error raft_table_replace(struct raft_table *table, struct raft_table *copy,
                                   int directory_fd, struct raft_folder *folder);
void raft_table_drop_copy(int directory_fd, struct raft_table **copy);

/* For a reader: whether the writer has replaced the file since it was opened. */
bool raft_table_is_replaced(const struct raft_table *table, const char *directory);

/* Makes everything that can be read durable. */
enum raft_error raft_table_sync(struct raft_table *table);

/* Returns the number of the newest committed transaction. It rises with each commit. */
uint64_t raft_table_transaction(struct raft_table *table);

enum raft_error raft_table_begin(struct raft_table *table);

/* Sets a named record. */
enum raft_error raft_table_put(struct raft_table *table, const char *name, struct raft_span record);

/* Removes a named record. */
enum raft_error raft_table_remove(struct raft_table *table, const char *name);

/* Replaces a name by the first one in the table that does not sort before it; "" = there is none.
 */
enum raft_error raft_table_find(struct raft_table *table, char name[RAFT_TABLE_NAME_BYTES]);

/* Whether this thread has a transaction or view open. LMDB does not check its pages, so a crash at
 * such a time is a sign of damage. A signal handler may call it. */
bool raft_table_is_in_use(void);

/* The commit also makes sure that the file has room for so many bytes of later transactions. */
void raft_table_reserve_later(struct raft_table *table, uint64_t bytes);

/* Adds a record after the last one; the caller fills *to at once. */
enum raft_error raft_table_append(struct raft_table *table, uint64_t index, size_t bytes,
                                  void **to);

/* Reads a numbered record within the write transaction. */
enum raft_error raft_table_get(struct raft_table *table, uint64_t index, struct raft_span *record);

/* Removes the last `count` records. */
enum raft_error raft_table_drop(struct raft_table *table, uint64_t count);

/* Removes the first records up to index, at most *count. *count becomes how many there were. */
enum raft_error raft_table_drop_until(struct raft_table *table, uint64_t index, uint64_t *count);

enum raft_error raft_table_commit(struct raft_table *table);
void raft_table_abort(struct raft_table *table);

/* From here on, all views show the table as it was when it was opened. RAFT_BUSY: another process
 * has written since then. For a table that is only read, by one thread. */
enum raft_error raft_table_pin(struct raft_table *table);

enum raft_error raft_table_view_open(struct raft_table *table, struct raft_table_view **view);
void raft_table_view_close(struct raft_table_view **view);

/* Returns a numbered record; fastest in ascending order. RAFT_CORRUPT if it is missing. */
enum raft_error raft_table_view_get(struct raft_table_view *view, uint64_t index,
                                    struct raft_span *record);

/* Returns a named record. RAFT_CORRUPT if it is missing. */
enum raft_error raft_table_view_named(struct raft_table_view *view, const char *name,
                                      struct raft_span *record);

/* Returns the number of records after `base`, and the highest index. */
enum raft_error raft_table_view_measure(struct raft_table_view *view, uint64_t base,
                                        uint64_t *count, uint64_t *last);

#endif
