/* SPDX-License-Identifier: MIT */
/* Reads and writes the list of backups, and deletes those that need not stay (retention.h). */
#include "log/retention.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "base/units.h"

enum { LIST_BYTES = RAFT_RETENTION_LISTED_MAX * 64, NEWEST_KEPT = RAFT_RETENTION_KEPT - 1 };

struct kept_backup {
    uint64_t number;
    uint64_t lost_bytes;
    uint64_t written_ns; /* tells the file from a later one of that name; 0 = not seen yet */
};

struct kept_backups {
    struct kept_backup rows[RAFT_RETENTION_LISTED_MAX];
    uint32_t count;
};

static bool read_number(const char **at, char end, uint64_t *number)
{
    return raft_text_digits(at, number) && *(*at)++ == end;
}

/* A damaged line ends the list, so its backups stay. */
static struct kept_backups read_list(const struct raft_retention *retention)
{
    char text[LIST_BYTES] = "";
    (void)raft_file_read(retention->list, text, sizeof text); /* It may not exist. */

    struct kept_backups list = {.count = 0};
    const char *at = text;
    struct kept_backup row;
    while (list.count < RAFT_RETENTION_LISTED_MAX && read_number(&at, ' ', &row.number) &&
           read_number(&at, ' ', &row.lost_bytes) && read_number(&at, '\n', &row.written_ns)) {
        list.rows[list.count++] = row;
    }
    return list;
}

static bool write_list(const struct raft_retention *retention, const struct kept_backups *list)
{
    char text[LIST_BYTES] = "";
    for (uint32_t i = 0; i < list->count; i++) {
        const struct kept_backup *row = &list->rows[i];
        raft_text_append(text, sizeof text, "%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", row->number,
                         row->lost_bytes, row->written_ns);
    }

    return raft_file_replace(retention->list, (struct raft_span){text, strlen(text)},
                             RAFT_FILE_DURABLE | RAFT_FILE_SECRET);
}

static void find_path(const struct raft_retention *retention, const struct kept_backup *row,
                      char path[PATH_MAX])
{
    raft_text_format(path, PATH_MAX, "%s%" PRIu64 "%s", retention->prefix, row->number,
                     retention->suffix);
}

/* Returns whether the listed file exists, and notes its time when it is first seen. */
static bool find_file(const struct raft_retention *retention, struct kept_backup *row)
{
    char path[PATH_MAX];
    struct stat status;
    find_path(retention, row, path);
    if (lstat(path, &status) != 0 || !S_ISREG(status.st_mode)) {
        return false;
    }

    uint64_t written_ns =
        (uint64_t)status.st_mtim.tv_sec * NS_PER_S + (uint64_t)status.st_mtim.tv_nsec;
    if (row->written_ns == 0) {
        row->written_ns = written_ns;
    }
    return row->written_ns == written_ns;
}

bool raft_retention_add(const struct raft_retention *retention, uint64_t number,
                        uint64_t lost_bytes)
{
    struct kept_backups listed = read_list(retention);
    struct kept_backups list = {.count = 0};
    struct kept_backup added = {.number = number, .lost_bytes = lost_bytes};

    for (uint32_t i = 0; i < listed.count; i++) {
        struct kept_backup *row = &listed.rows[i];
        bool exists = find_file(retention, row);
        if (row->number != number) {
            if (exists && list.count < RAFT_RETENTION_LISTED_MAX - 1) {
                list.rows[list.count++] = *row;
            }
        } else if (exists || row->written_ns == 0) { /* Otherwise the number was reused. */
            added.lost_bytes = MAX(lost_bytes, row->lost_bytes);
        }
    }

    list.rows[list.count++] = added;
    return write_list(retention, &list);
}

bool raft_retention_has_smaller_loss(const struct raft_retention *retention, uint64_t number,
                                     uint64_t lost_bytes)
{
    struct kept_backups list = read_list(retention);
    for (uint32_t i = 0; i < list.count; i++) {
        struct kept_backup *row = &list.rows[i];
        if (row->number == number) {
            return row->lost_bytes < lost_bytes && find_file(retention, row);
        }
    }
    return false;
}

/* Of equal losses it chooses the oldest, because the later states may already lack its data. */
static const struct kept_backup *find_largest_loss(const struct kept_backup *rows, uint32_t count)
{
    const struct kept_backup *largest = rows;
    for (uint32_t i = 1; i < count; i++) {
        if (rows[i].lost_bytes > largest->lost_bytes) {
            largest = &rows[i];
        }
    }
    return largest;
}

void raft_retention_prune(const struct raft_retention *retention)
{
    const struct kept_backups listed = read_list(retention);
    struct kept_backups seen = listed;
    struct kept_backups complete = {.count = 0};
    for (uint32_t i = 0; i < seen.count; i++) {
        if (find_file(retention, &seen.rows[i])) {
            complete.rows[complete.count++] = seen.rows[i];
        }
    }

    /* If the times are not stored, the next call notes them again. */
    if (memcmp(seen.rows, listed.rows, sizeof seen.rows) != 0) {
        (void)write_list(retention, &seen);
    }

    if (complete.count <= RAFT_RETENTION_KEPT) {
        return;
    }

    uint32_t older_count = complete.count - NEWEST_KEPT;
    const struct kept_backup *largest = find_largest_loss(complete.rows, older_count);
    for (uint32_t i = 0; i < older_count; i++) {
        char path[PATH_MAX];
        find_path(retention, &complete.rows[i], path);
        if (&complete.rows[i] != largest) {
            (void)unlink(path); /* It stays listed, so the next call tries again. */
        }
    }
}

uint64_t raft_retention_find_loss(const struct raft_retention *retention, uint64_t first,
                                  uint64_t end)
{
    const struct kept_backups list = read_list(retention);
    uint64_t largest = 0;
    for (uint32_t i = 0; i < list.count; i++) {
        if (list.rows[i].number >= first && list.rows[i].number < end) {
            largest = MAX(largest, list.rows[i].lost_bytes);
        }
    }
    return largest;
}
