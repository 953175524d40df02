/* SPDX-License-Identifier: MIT
 *
 * The disk space of a table. Each page that a commit may write has its blocks before that commit
 * begins, so a full disk cannot interrupt one. For that reason the file never gets holes: space
 * goes back to the file system only when a compact copy replaces the whole file.
 *
 * A "table" is the LMDB file of a log (table.h). Its pages end at end_bytes. used_bytes of them
 * hold records, and the others are free. The disk space that is allocated for the file (`space`)
 * may reach beyond that end. new_bytes is what the open transaction needs at most.
 *
 * A "bounded" table uses only the space that its file already has. A "run" is a series of
 * consecutive free pages that is long enough for a large record.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/lock.h"
#include "log/image.h"
#include "log/table_state.h"

enum {
    PAGES_SLACK = 64, /* pages of a transaction besides its records */
    RECORD_SLACK = 64 /* key and header of a record */
};

enum {
    FREE_LIST = 0, /* the handle of the database in which LMDB lists its free pages */
    RUN_PIECES = 4 /* a run of free pages holds so many pieces of an image, or a command of 1 MiB */
};

size_t raft_table_page_bytes(const struct raft_table *table)
{
    return table->environment->page_bytes;
}

/* A large record has its own pages; of the others, at least two fit on a page. */
uint64_t raft_table_record_bytes(const struct raft_table *table, size_t bytes)
{
    size_t page = table->environment->page_bytes;
    bool is_small = bytes < page / 2 - RECORD_SLACK;
    size_t body = is_small ? 2 * bytes : (bytes + RECORD_SLACK + page - 1) / page * page;
    return body + 2 * (size_t)RECORD_SLACK;
}

void raft_table_reserve(struct raft_table *table, size_t bytes)
{
    table->new_bytes += raft_table_record_bytes(table, bytes);
}

/* Returns how many of these bytes must go after the last page. Only half of the free pages count,
 * because a large record needs consecutive ones. The caller holds space_mutex. */
static uint64_t count_growth(const struct raft_table *table, uint64_t bytes)
{
    uint64_t reusable = (table->end_bytes - table->used_bytes) / 2;
    return bytes - MIN(bytes, reusable);
}

void raft_table_reserve_later(struct raft_table *table, uint64_t bytes)
{
    raft_lock(&table->space_mutex);
    table->new_bytes += count_growth(table, bytes);
    raft_unlock(&table->space_mutex);
}

enum raft_error raft_table_reserve_commit(struct raft_table *table)
{
    MDB_envinfo info;
    const struct raft_environment *environment = table->environment;
    if (table->is_bounded) {
        return RAFT_OK; /* The map ends where the space ends. */
    }

    if (mdb_env_info(environment->env, &info) != 0) {
        return RAFT_IO;
    }

    uint64_t pages = info.me_last_pgno + 1 + PAGES_SLACK;
    raft_lock(&table->space_mutex);
    enum raft_error error = raft_directory_reserve(
        &table->space, environment->file_fd, pages * environment->page_bytes + table->new_bytes);
    raft_unlock(&table->space_mutex);
    return error;
}

void raft_table_toggle_growth(struct raft_table *table)
{
    ASSERT(table->txn == nullptr);
    if (table->is_broken) {
        return;
    }

    struct raft_environment *environment = table->environment;
    uint64_t bytes = 0; /* the new bound; it stays 0, for none, if the file may grow again */
    raft_lock(&table->space_mutex);
    bool can_toggle =
        table->is_bounded || raft_directory_fill_holes(&table->space, environment->file_fd, &bytes);
    raft_unlock(&table->space_mutex);

    if (can_toggle) {
        table->is_bounded = !table->is_bounded;
        table->is_broken = raft_environment_bound(environment, bytes) != RAFT_OK;
    }
}

/* -- room for later writes ----------------------------------------------------------------------*/

uint64_t raft_table_count_used(const struct raft_table *table, MDB_txn *txn)
{
    const MDB_dbi databases[] = {table->environment->named, table->environment->numbered};
    uint64_t pages = 0;

    for (size_t i = 0; i < sizeof databases / sizeof databases[0]; i++) {
        MDB_stat stat;
        if (mdb_stat(txn, databases[i], &stat) == 0) {
            pages += stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages;
        }
    }

    return pages * table->environment->page_bytes;
}

void raft_table_note_used(struct raft_table *table, uint64_t bytes)
{
    MDB_envinfo info;
    if (mdb_env_info(table->environment->env, &info) == 0) {
        raft_lock(&table->space_mutex);
        table->end_bytes = (info.me_last_pgno + 1) * table->environment->page_bytes;
        table->used_bytes = MIN(bytes, table->end_bytes);
        table->has_counted_runs = false;
        raft_unlock(&table->space_mutex);
    }
}

struct raft_table_size raft_table_measure(struct raft_table *table)
{
    struct stat file;
    raft_lock(&table->space_mutex);
    struct raft_table_size size = {.used = table->used_bytes};
    if (fstat(table->environment->file_fd, &file) == 0) {
        size.file = (uint64_t)file.st_size;
        size.allocated = (uint64_t)file.st_blocks * S_BLKSIZE;
    }
    raft_unlock(&table->space_mutex);
    return size;
}

/* Sets the bit of each free page below `pages`. A record of the list is a count, followed by so
 * many page numbers; `mdb_stat -ff` reads it in the same way. */
static void mark_free_pages(MDB_txn *txn, uint8_t *bits, size_t pages)
{
    MDB_cursor *cursor;
    if (mdb_cursor_open(txn, FREE_LIST, &cursor) != 0) {
        return;
    }

    MDB_val key;
    MDB_val record;
    while (mdb_cursor_get(cursor, &key, &record, MDB_NEXT) == 0) {
        const char *numbers = record.mv_data;
        size_t count = 0;
        memcpy(&count, numbers, MIN(sizeof count, record.mv_size));
        for (size_t i = 1; i <= count && i < record.mv_size / sizeof(size_t); i++) {
            size_t page;
            memcpy(&page, numbers + i * sizeof page, sizeof page);
            if (page < pages) {
                bits[page / 8] |= (uint8_t)(1U << page % 8);
            }
        }
    }
    mdb_cursor_close(cursor);
}

/* Returns the bytes of the free pages that lie in whole runs. After an error it finds too few. */
static uint64_t count_free_runs(struct raft_environment *environment, uint64_t end_bytes)
{
    const size_t pages = end_bytes / environment->page_bytes;
    uint8_t *bits = raft_calloc(pages / 8 + 1, 1);
    MDB_txn *txn;

    raft_environment_enter(environment);
    raft_environment_count_use(1);
    if (mdb_txn_begin(environment->env, nullptr, MDB_RDONLY, &txn) == 0) {
        mark_free_pages(txn, bits, pages);
        mdb_txn_abort(txn);
    }
    raft_environment_count_use(-1);
    raft_environment_leave(environment);

    const size_t run_pages = RUN_PIECES * (RAFT_IMAGE_PIECE_BYTES / environment->page_bytes + 1);
    uint64_t runs = 0;
    size_t length = 0;
    for (size_t page = 0; page < pages; page++) {
        length = (bits[page / 8] >> page % 8 & 1) != 0 ? length + 1 : 0;
        if (length == run_pages) {
            runs++;
            length = 0;
        }
    }

    free(bits);
    return runs * run_pages * environment->page_bytes;
}

/* Updates run_bytes, at most once after each commit. It counts without space_mutex, because a
 * commit needs that mutex. */
static void update_free_runs(struct raft_table *table)
{
    raft_lock(&table->space_mutex);
    const bool is_known = table->has_counted_runs;
    const uint64_t end_bytes = table->end_bytes;
    table->has_counted_runs = true;
    raft_unlock(&table->space_mutex);

    if (!is_known) {
        table->run_bytes = count_free_runs(table->environment, end_bytes);
    }
}

static bool try_keep_room(struct raft_table *table, uint64_t bytes, uint64_t again_max,
                          uint64_t run_bytes)
{
    raft_lock(&table->space_mutex);
    uint64_t wanted = bytes + MIN(table->used_bytes, again_max);

    /* The free pages cover a part of the wanted bytes: either the estimated half of them, or those
     * that were counted in runs, whichever is more. */
    uint64_t growth = MIN(count_growth(table, wanted), wanted - MIN(wanted, run_bytes));
    uint64_t end = table->end_bytes + growth;
    bool has_room = raft_directory_reserve_ahead(&table->space, table->environment->file_fd, end);
    table->is_map_short = end > table->space.bytes_max;
    raft_unlock(&table->space_mutex);
    return has_room;
}

bool raft_table_keep_room(struct raft_table *table, uint64_t bytes, uint64_t again_max)
{
    if (try_keep_room(table, bytes, again_max, 0)) {
        return true;
    }

    /* count_growth() counts only half of the free pages. With that estimate alone, a node could
     * stay full although its deletes have freed enough. So the usable pages are counted. */
    update_free_runs(table);
    return try_keep_room(table, bytes, again_max, table->run_bytes);
}

uint64_t raft_table_short_map_bytes(struct raft_table *table)
{
    raft_lock(&table->space_mutex);
    uint64_t bytes = table->is_map_short ? table->space.bytes_max : 0;
    raft_unlock(&table->space_mutex);
    return bytes;
}

/* -- the compact copy ---------------------------------------------------------------------------*/

/* Gives up the space after the last page. On a full disk, the copy needs it. */
static void cut_file(struct raft_table *table)
{
    if (table->is_bounded) {
        raft_table_toggle_growth(table);
    }

    raft_lock(&table->space_mutex);
    if (!table->is_bounded &&
        ftruncate(table->environment->file_fd, (off_t)table->end_bytes) == 0) {
        table->space.bytes = MIN(table->space.bytes, table->end_bytes);
    }
    raft_unlock(&table->space_mutex);
}

/* The copy gets the owner and the mode of data.mdb, as far as this process may set them. */
static enum raft_error write_copy(struct raft_table *table, int fd, uint64_t room,
                                  const struct stat *original)
{
    const struct raft_environment *environment = table->environment;
    struct raft_directory_space space = {.bytes_max = environment->map_bytes};
    uint64_t bytes =
        raft_table_measure(table).used + (uint64_t)PAGES_SLACK * environment->page_bytes + room;

    enum raft_error error = raft_directory_reserve(&space, fd, bytes);
    if (error == RAFT_FULL) {
        cut_file(table);
        error = raft_directory_reserve(&space, fd, bytes);
    }
    if (error != RAFT_OK) {
        return error;
    }

    (void)!fchown(fd, original->st_uid, original->st_gid);
    (void)fchmod(fd, original->st_mode & ACCESSPERMS);

    raft_environment_count_use(1);
    int code = mdb_env_copyfd2(environment->env, fd, MDB_CP_COMPACT);
    raft_environment_count_use(-1);
    if (code == 0 && fsync(fd) != 0) {
        code = errno;
    }

    return raft_environment_error(code);
}

enum raft_error raft_table_copy(struct raft_table *table, int directory_fd, uint64_t room,
                                struct raft_table **copy)
{
    char directory[32]; /* This path stays valid if the directory is renamed. */
    char message[256];
    struct stat original;

    ASSERT(table->txn == nullptr);
    *copy = nullptr;
    if (table->is_broken ||
        fstatat(directory_fd, "data.mdb", &original, AT_SYMLINK_NOFOLLOW) != 0 ||
        !S_ISREG(original.st_mode)) { /* A link may lead to another disk. */
        return RAFT_INVALID;
    }

    int fd = openat(directory_fd, RAFT_TABLE_COPY, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return raft_error_of_errno(errno);
    }

    enum raft_error error = write_copy(table, fd, room, &original);
    raft_file_close(&fd);
    if (error != RAFT_OK) {
        return error;
    }

    (void)snprintf(directory, sizeof directory, "/proc/self/fd/%d", directory_fd);
    const struct raft_table_options options = {
        .directory = directory, .map_bytes = table->environment->map_bytes, .is_copy = true};
    error = raft_table_open(&options, copy, message, sizeof message);

    if (error == RAFT_OK) {
        (void)!fchownat(directory_fd, RAFT_TABLE_COPY_LOCK, original.st_uid, original.st_gid,
                        AT_SYMLINK_NOFOLLOW);
        (void)!fchmodat(directory_fd, RAFT_TABLE_COPY_LOCK, original.st_mode & ACCESSPERMS, 0);
    }

    /* The copy must have both databases. If the open had to create them, it is damaged. */
    return error == RAFT_OK && raft_table_is_new(*copy) ? RAFT_CORRUPT : error;
}

enum raft_error raft_table_replace(struct raft_table *table, struct raft_table *copy,
                                   int directory_fd, struct raft_folder *folder)
{
    ASSERT(table->txn == nullptr && copy->txn == nullptr);

    raft_lock(&table->space_mutex);
    enum raft_error error =
        raft_environment_replace(table->environment, copy->environment, directory_fd, folder);
    if (error == RAFT_OK) {
        table->space = copy->space;
        table->end_bytes = copy->end_bytes;
        table->used_bytes = copy->used_bytes;
        table->has_counted_runs = false;
        table->is_bounded = copy->is_bounded;
    }
    raft_unlock(&table->space_mutex);

    table->is_broken = error == RAFT_IO;
    return error;
}

void raft_table_drop_copy(int directory_fd, struct raft_table **copy)
{
    raft_table_close(copy);
    (void)unlinkat(directory_fd, RAFT_TABLE_COPY, 0); /* if there is one */
    (void)unlinkat(directory_fd, RAFT_TABLE_COPY_LOCK, 0);
}

bool raft_table_is_replaced(const struct raft_table *table, const char *directory)
{
    char path[PATH_MAX];
    struct stat file;
    (void)snprintf(path, sizeof path, "%s/data.mdb", directory);
    return stat(path, &file) == 0 && file.st_ino != table->environment->inode;
}
