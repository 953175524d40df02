/* SPDX-License-Identifier: MIT
 *
 * Gives the free pages of an LMDB file back to the file system. LMDB never shrinks its file, so
 * they become holes.
 *
 * Database 0 lists the free pages, as `mdb_stat -fff` shows them. A key is the transaction that has
 * freed some. Its value is their count, then their numbers in descending order. Only pages that the
 * next transaction may overwrite become holes: those that were freed before the newest transaction
 * and before that of each reader. So neither a crash nor a running backup can miss them.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "log/environment.h"

enum { FREE_DATABASE = 0, META_PAGES = 2 };

/* Gets a line of mdb_reader_list(). That of an active reader ends with its transaction. */
static int note_reader(const char *line, void *context)
{
    size_t *oldest = context;
    const char *word = strrchr(line, ' ');
    if (word != NULL && word[1] >= '0' && word[1] <= '9') {
        size_t transaction = strtoull(word, NULL, 10);
        *oldest = MIN(*oldest, transaction);
    }
    return 0;
}

/* Returns false if the file system cannot do it. */
static bool punch_pages(const struct raft_environment *environment, size_t first, size_t end)
{
    off_t page = environment->page_bytes;
    return first >= META_PAGES && first < end &&
           fallocate(environment->file_fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                     (off_t)first * page, (off_t)(end - first) * page) == 0;
}

/* LMDB does not align its values. */
static size_t read_word(const MDB_val *value, size_t position)
{
    size_t word;
    memcpy(&word, (const char *)value->mv_data + position * sizeof word, sizeof word);
    return word;
}

/* Makes one hole of each run of consecutive pages. Returns false after an error. */
static bool punch_list(const struct raft_environment *environment, const MDB_val *list,
                       size_t pages)
{
    size_t words = list->mv_size / sizeof(size_t);
    if (words == 0 || read_word(list, 0) >= words) {
        return false;
    }
    for (size_t i = read_word(list, 0); i > 0;) {
        size_t first = read_word(list, i);
        size_t end = first;
        for (; i > 0 && read_word(list, i) == end; i--) {
            end++;
        }
        if (end > pages || !punch_pages(environment, first, end)) {
            return false;
        }
    }
    return true;
}

static void punch_lists(const struct raft_environment *environment, MDB_txn *txn, size_t pages)
{
    MDB_cursor *cursor;
    MDB_val key;
    MDB_val list;
    size_t oldest = mdb_txn_id(txn);
    if (mdb_reader_list(environment->env, note_reader, &oldest) < 0 ||
        mdb_cursor_open(txn, FREE_DATABASE, &cursor) != 0) {
        return;
    }
    while (mdb_cursor_get(cursor, &key, &list, MDB_NEXT) == 0) {
        if (key.mv_size != sizeof oldest || read_word(&key, 0) >= oldest ||
            !punch_list(environment, &list, pages)) {
            break;
        }
    }
    mdb_cursor_close(cursor);
}

void raft_environment_punch_free_pages(struct raft_environment *environment)
{
    MDB_envinfo info;
    MDB_txn *txn;
    struct stat file;
    if (mdb_reader_check(environment->env, NULL) != 0 ||
        mdb_env_info(environment->env, &info) != 0 || fstat(environment->file_fd, &file) != 0 ||
        mdb_txn_begin(environment->env, NULL, MDB_RDONLY, &txn) != 0) {
        return;
    }
    size_t pages = info.me_last_pgno + 1;
    raft_environment_count_use(1);
    punch_lists(environment, txn, pages);
    mdb_txn_abort(txn);
    raft_environment_count_use(-1);
    /* The space that was reserved after the last page; there may be none. */
    (void)punch_pages(environment, pages, (size_t)file.st_size / environment->page_bytes);
}
