/* SPDX-License-Identifier: MIT */
/* Writes and reads the description of a backup (description.h). */
#include "log/description.h"

#include "base/lock.h"
#include "log/log_journal.h"
#include "log/store.h"

struct record {
    uint64_t hash; /* over the rest */
    struct raft_log_description description;
};

static_assert(sizeof(struct record) == 112, "no padding");

static const char record_name[] = "description";

/* Only the presence of these records counts. */
static const char *const mark_names[] = {[RAFT_LOG_UNHEALTHY] = "unhealthy",
                                         [RAFT_LOG_OFFLINE] = "offline"};

static struct raft_store *find_store(struct raft_log *log)
{
    struct raft_log_journal *journal = raft_log_journal_find(log);
    return journal != nullptr ? journal->store : (struct raft_store *)log;
}

static enum raft_error put_record(struct raft_log *log, const char *name, struct raft_span bytes)
{
    struct raft_store *store = find_store(log);
    raft_lock(&store->mutex);
    enum raft_error error = raft_table_begin(store->table);
    if (error == RAFT_OK) {
        error = raft_store_commit(store, raft_table_put(store->table, name, bytes));
    }

    raft_unlock(&store->mutex);
    return error;
}

enum raft_error raft_log_describe(struct raft_log *log,
                                  const struct raft_log_description *description)
{
    struct record record = {.description = *description};
    raft_record_set_hash(&record, sizeof record);
    return put_record(log, record_name, (struct raft_span){&record, sizeof record});
}

enum raft_error raft_log_mark(struct raft_log *log, enum raft_log_mark mark)
{
    return put_record(log, mark_names[mark], (struct raft_span){"1", 1});
}

bool raft_log_has_mark(struct raft_log *log, enum raft_log_mark mark)
{
    struct raft_table_view *view = nullptr;
    struct raft_span bytes = {0};
    bool is_marked = raft_table_view_open(find_store(log)->table, &view) == RAFT_OK &&
                     raft_table_view_named(view, mark_names[mark], &bytes) == RAFT_OK;
    raft_table_view_close(&view);
    return is_marked;
}

static void make_printable(char *text, size_t bytes)
{
    text[bytes - 1] = '\0';
    for (; *text != '\0'; text++) {
        if (*text < ' ' || *text > '~') {
            *text = '?';
        }
    }
}

struct raft_log_description raft_log_read_description(struct raft_log *log)
{
    struct raft_table_view *view = nullptr;
    struct raft_span bytes = {0};
    struct record record;

    bool is_read = raft_table_view_open(find_store(log)->table, &view) == RAFT_OK &&
                   raft_table_view_named(view, record_name, &bytes) == RAFT_OK &&
                   raft_record_open(bytes, &record, sizeof record) == RAFT_OK;
    raft_table_view_close(&view);
    if (!is_read) {
        return (struct raft_log_description){.made_ns = 0};
    }

    make_printable(record.description.name, sizeof record.description.name);
    make_printable(record.description.app, sizeof record.description.app);
    return record.description;
}
