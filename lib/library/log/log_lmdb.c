/* SPDX-License-Identifier: MIT
 * Implements table.h on LMDB, with LMDB's default durability: a commit writes and syncs the pages,
 * then writes one meta page.
 *
 * After a failed commit it is unknown whether the meta page was written, so the error is RAFT_IO.
 * Two cases are known to write nothing and return RAFT_FULL: MDB_MAP_FULL, and a full disk, which
 * is detected by allocating the file's blocks before the commit.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "log/table_state.h"

enum { READERS_COMMITS = 128 }; /* commits between two checks for readers that were killed */

struct raft_table_view {
    struct raft_table *table;
    MDB_txn *txn;
    MDB_cursor *cursor;
    uint64_t index; /* position of the cursor; 0 = none */
};

/* For a write transaction: any error but full and corrupt becomes RAFT_IO, which stops the node. */
static enum raft_error translate_write_error(int code)
{
    enum raft_error error = raft_environment_error(code);
    return error == RAFT_OK || error == RAFT_FULL || error == RAFT_CORRUPT ? error : RAFT_IO;
}

static MDB_val make_key(const size_t *index)
{
    return (MDB_val){.mv_size = sizeof *index, .mv_data = (void *)(uintptr_t)index};
}

static MDB_val make_name(const char *name)
{
    return (MDB_val){.mv_size = strlen(name), .mv_data = (void *)(uintptr_t)name};
}

static struct raft_span make_span(const MDB_val *value)
{
    return (struct raft_span){.data = value->mv_data, .bytes = value->mv_size};
}

bool raft_table_is_new(const struct raft_table *table)
{
    return table->is_new;
}

enum raft_error raft_table_sync(struct raft_table *table)
{
    if (table->is_broken || mdb_env_sync(table->environment->env, 1) != 0) {
        table->is_broken = true;
        return RAFT_IO;
    }
    return RAFT_OK;
}

bool raft_table_has_failed_for_space(const struct raft_table *table)
{
    return table->has_failed_for_space;
}

uint64_t raft_table_transaction(struct raft_table *table)
{
    MDB_envinfo info;
    return mdb_env_info(table->environment->env, &info) == 0 ? info.me_last_txnid : 0;
}

enum raft_error raft_table_begin(struct raft_table *table)
{
    ASSERT(table->txn == nullptr);
    table->new_bytes = 0;
    if (table->is_broken) {
        return RAFT_IO;
    }

    int code = mdb_txn_begin(table->environment->env, nullptr, 0, &table->txn);
    raft_environment_count_use(code == 0 ? 1 : 0);

    /* An unexpected number means that the lock file belongs to another data file. LMDB does not
     * renew the lock file while a reader has it open. */
    if (code == 0 && mdb_txn_id(table->txn) != raft_table_transaction(table) + 1) {
        raft_table_abort(table);
        return RAFT_IO;
    }

    return translate_write_error(code);
}

enum raft_error raft_table_put(struct raft_table *table, const char *name, struct raft_span record)
{
    MDB_val key = make_name(name);
    MDB_val value = {.mv_size = record.bytes, .mv_data = (void *)(uintptr_t)record.data};
    raft_table_reserve(table, record.bytes);
    return translate_write_error(mdb_put(table->txn, table->environment->named, &key, &value, 0));
}

enum raft_error raft_table_remove(struct raft_table *table, const char *name)
{
    MDB_val key = make_name(name);
    return translate_write_error(mdb_del(table->txn, table->environment->named, &key, nullptr));
}

enum raft_error raft_table_append(struct raft_table *table, uint64_t index, size_t bytes, void **to)
{
    size_t number = index;
    MDB_val key = make_key(&number);
    MDB_val value = {.mv_size = bytes};

    int code =
        mdb_put(table->txn, table->environment->numbered, &key, &value, MDB_APPEND | MDB_RESERVE);

    raft_table_reserve(table, bytes);
    *to = value.mv_data;
    return translate_write_error(code);
}

enum raft_error raft_table_get(struct raft_table *table, uint64_t index, struct raft_span *record)
{
    size_t number = index;
    MDB_val key = make_key(&number);
    MDB_val value = {.mv_size = 0};
    enum raft_error error =
        translate_write_error(mdb_get(table->txn, table->environment->numbered, &key, &value));
    *record = make_span(&value);
    return error;
}

enum raft_error raft_table_find(struct raft_table *table, char name[RAFT_TABLE_NAME_BYTES])
{
    MDB_cursor *cursor;
    MDB_val key = make_name(name);
    MDB_val value;
    int code = mdb_cursor_open(table->txn, table->environment->named, &cursor);
    if (code != 0) {
        return translate_write_error(code);
    }

    code = mdb_cursor_get(cursor, &key, &value, MDB_SET_RANGE);
    bool fits = code == 0 && key.mv_size < RAFT_TABLE_NAME_BYTES;
    size_t bytes = fits ? key.mv_size : 0;
    if (fits) {
        memcpy(name, key.mv_data, bytes);
    }
    name[bytes] = '\0';

    mdb_cursor_close(cursor);
    return code == MDB_NOTFOUND ? RAFT_OK : translate_write_error(code);
}

enum raft_error raft_table_drop(struct raft_table *table, uint64_t count)
{
    MDB_cursor *cursor;
    int code = mdb_cursor_open(table->txn, table->environment->numbered, &cursor);
    if (code != 0) {
        return translate_write_error(code);
    }

    for (; count > 0 && code == 0; count--) {
        MDB_val key;
        MDB_val value;
        code = mdb_cursor_get(cursor, &key, &value, MDB_LAST);
        if (code == 0) {
            code = mdb_cursor_del(cursor, 0);
        }
    }

    mdb_cursor_close(cursor);
    return translate_write_error(code);
}

/* Returns UINT64_MAX for a key of the wrong size. */
static uint64_t read_key(const MDB_val *key)
{
    uint64_t index = UINT64_MAX;
    if (key->mv_size == sizeof index) {
        memcpy(&index, key->mv_data, sizeof index);
    }
    return index;
}

enum raft_error raft_table_drop_until(struct raft_table *table, uint64_t index, uint64_t *count)
{
    MDB_cursor *cursor;
    uint64_t count_max = *count;
    *count = 0;

    int code = mdb_cursor_open(table->txn, table->environment->numbered, &cursor);
    if (code != 0) {
        return translate_write_error(code);
    }

    while (*count < count_max && code == 0) {
        MDB_val key;
        MDB_val value;
        code = mdb_cursor_get(cursor, &key, &value, MDB_FIRST);
        if (code != 0 || read_key(&key) > index) {
            break;
        }

        code = mdb_cursor_del(cursor, 0);
        ++*count;
    }

    mdb_cursor_close(cursor);
    return code == MDB_NOTFOUND ? RAFT_OK : translate_write_error(code);
}

enum raft_error raft_table_commit(struct raft_table *table)
{
    /* The blocks come first: after a commit that fails, it is unknown what was written. */
    enum raft_error error = raft_table_reserve_commit(table);
    if (error != RAFT_OK) {
        raft_table_abort(table);
    } else {
        uint64_t used = raft_table_count_used(table, table->txn);
        int code = mdb_txn_commit(table->txn);
        if (code != 0) {
            error = code == MDB_MAP_FULL ? RAFT_FULL : RAFT_IO;
            table->has_failed_for_space = raft_directory_is_full(table->environment->file_fd, code);
        } else {
            raft_table_note_used(table, used);
        }

        table->txn = nullptr;
        raft_environment_count_use(-1);
        table->environment->has_databases |= error == RAFT_OK; /* for other tables on it */
    }

    /* The pages that a killed reader was reading are never reused: the file would grow. */
    if (++table->commits % READERS_COMMITS == 0) {
        (void)mdb_reader_check(table->environment->env, nullptr);
    }

    table->is_broken = error != RAFT_OK && error != RAFT_FULL;
    return error;
}

void raft_table_abort(struct raft_table *table)
{
    mdb_txn_abort(table->txn);
    raft_environment_count_use(table->txn != nullptr ? -1 : 0);
    table->txn = nullptr;

    /* The cause may be a lack of pages, and a killed reader may still hold some. */
    (void)mdb_reader_check(table->environment->env, nullptr);
}

/* RAFT_BUSY: another process has written since the open. */
enum raft_error raft_table_pin(struct raft_table *table)
{
    int code = mdb_txn_begin(table->environment->env, nullptr, MDB_RDONLY, &table->pinned);
    return code == 0 && mdb_txn_id(table->pinned) != table->txn_id_at_open
               ? RAFT_BUSY
               : raft_environment_error(code);
}

enum raft_error raft_table_view_open(struct raft_table *table, struct raft_table_view **view)
{
    struct raft_table_view *made = raft_calloc(1, sizeof *made);
    made->table = table;
    raft_environment_enter(table->environment);
    raft_environment_count_use(1);

    made->txn = table->pinned;
    int code = made->txn != nullptr
                   ? 0
                   : mdb_txn_begin(table->environment->env, nullptr, MDB_RDONLY, &made->txn);
    if (code == 0) {
        code = mdb_cursor_open(made->txn, table->environment->numbered, &made->cursor);
    }

    *view = made;
    if (code != 0) {
        raft_table_view_close(view);
    }
    return raft_environment_error(code);
}

void raft_table_view_close(struct raft_table_view **view)
{
    if (*view == nullptr) {
        return;
    }

    if ((*view)->cursor != nullptr) {
        mdb_cursor_close((*view)->cursor);
    }
    if ((*view)->txn != (*view)->table->pinned) {
        mdb_txn_abort((*view)->txn);
    }

    raft_environment_count_use(-1);
    raft_environment_leave((*view)->table->environment);
    free(*view);
    *view = nullptr;
}

enum raft_error raft_table_view_get(struct raft_table_view *view, uint64_t index,
                                    struct raft_span *record)
{
    size_t number = index;
    MDB_val key = make_key(&number);
    MDB_val value = {.mv_size = 0};

    /* Entries are mostly read in order, and a step of the cursor saves a search. */
    bool is_next = view->index != 0 && index == view->index + 1;
    int code = mdb_cursor_get(view->cursor, &key, &value, is_next ? MDB_NEXT : MDB_SET_KEY);
    view->index = index;

    if (code != 0) {
        return raft_environment_error(code);
    }

    *record = make_span(&value);

    /* After a gap in the keys, MDB_NEXT returns another record. */
    return read_key(&key) == index ? RAFT_OK : RAFT_CORRUPT;
}

enum raft_error raft_table_view_named(struct raft_table_view *view, const char *name,
                                      struct raft_span *record)
{
    MDB_val key = make_name(name);
    MDB_val value = {.mv_size = 0};
    enum raft_error error =
        raft_environment_error(mdb_get(view->txn, view->table->environment->named, &key, &value));
    *record = make_span(&value);
    return error;
}

enum raft_error raft_table_view_measure(struct raft_table_view *view, uint64_t base,
                                        uint64_t *count, uint64_t *last)
{
    MDB_stat stat;
    MDB_val key = {.mv_size = 0};
    MDB_val value;
    *count = 0;
    *last = 0;
    view->index = 0;

    int code = mdb_stat(view->txn, view->table->environment->numbered, &stat);
    if (code != 0 || stat.ms_entries == 0) {
        return raft_environment_error(code);
    }

    *count = stat.ms_entries;
    code = mdb_cursor_get(view->cursor, &key, &value, MDB_LAST);
    if (code != 0) {
        return raft_environment_error(code);
    }

    *last = read_key(&key);
    if (*last <= base) {
        *count = 0;
        return RAFT_OK;
    }

    /* Entries that a snapshot has replaced are removed later, so some may still be there. */
    code = mdb_cursor_get(view->cursor, &key, &value, MDB_FIRST);
    while (code == 0 && read_key(&key) <= base) {
        --*count;
        code = mdb_cursor_get(view->cursor, &key, &value, MDB_NEXT);
    }
    return raft_environment_error(code);
}

/* Begins the transaction that makes both databases. A file with other databases is foreign. */
static enum raft_error create_databases(struct raft_table *table)
{
    MDB_stat stat;
    int code = mdb_env_stat(table->environment->env, &stat);
    if (code != 0 || stat.ms_entries > 0) {
        return code != 0 ? raft_environment_error(code) : RAFT_FOREIGN;
    }

    table->is_new = true;
    enum raft_error error = raft_table_begin(table);
    if (error != RAFT_OK) {
        return error;
    }

    code = mdb_dbi_open(table->txn, "named", MDB_CREATE, &table->environment->named);
    if (code == 0) {
        code = mdb_dbi_open(table->txn, "numbered", MDB_CREATE | MDB_INTEGERKEY,
                            &table->environment->numbered);
    }
    return translate_write_error(code);
}

static enum raft_error measure_at_open(struct raft_table *table)
{
    struct raft_table_view *view;
    enum raft_error error = raft_table_view_open(table, &view);
    if (error == RAFT_OK) {
        raft_table_note_used(table, raft_table_count_used(table, view->txn));
    }

    raft_table_view_close(&view);
    return error;
}

enum raft_error raft_table_open(const struct raft_table_options *options, struct raft_table **table,
                                char *message, size_t message_bytes)
{
    struct raft_table *self = raft_calloc(1, sizeof *self);
    int failed = pthread_mutex_init(&self->space_mutex, nullptr);
    ASSERT(failed == 0);

    enum raft_error error =
        raft_environment_open(options, &self->environment, message, message_bytes);
    if (error == RAFT_OK) {
        self->txn_id_at_open = raft_table_transaction(self);
        self->space.bytes_max = self->environment->map_bytes;
        if (!self->environment->has_databases) {
            error = options->read_only ? RAFT_NOT_FOUND : create_databases(self);
        } else if (!options->read_only) {
            error = measure_at_open(self);
        }
        /* The caller reads the message only after an error. */
        snprintf(message, message_bytes, "log: cannot use %s/data.mdb: %s", options->directory,
                 raft_error_text(error));
    }

    *table = self;
    if (error != RAFT_OK) {
        raft_table_close(table);
    }
    return error;
}

void raft_table_close(struct raft_table **table)
{
    if (*table == nullptr) {
        return;
    }

    if ((*table)->txn != nullptr) {
        raft_table_abort(*table);
    }
    if ((*table)->pinned != nullptr) {
        mdb_txn_abort((*table)->pinned);
    }

    raft_environment_close(&(*table)->environment);
    int failed = pthread_mutex_destroy(&(*table)->space_mutex);
    ASSERT(failed == 0);
    free(*table);
    *table = nullptr;
}
