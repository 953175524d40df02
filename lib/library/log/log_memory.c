/* SPDX-License-Identifier: MIT */
/* A log in memory, for the simulator, tests and nodes without a data folder. It has the entries
 * after summary.base, up to summary.last. The "image" is the bytes of its snapshot. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "log/log.h"
#include "log/origin.h"
#include "log/rules.h"

struct memory_log {
    struct raft_log base;
    struct raft_log_summary summary;
    struct raft_entry *records; /* index i is records[i - summary.base - 1]; owns its data */
    size_t room;                /* of records */
    void *image;                /* of the stored snapshot, owned; nullptr = none */
    uint64_t boots;
    struct raft_log_label label;
    enum raft_error failure; /* returned by each write; RAFT_OK = none */
};

static struct memory_log *cast_log(struct raft_log *log)
{
    return (struct memory_log *)log;
}

static enum raft_error load_log(struct raft_log *log, struct raft_log_state *state)
{
    struct memory_log *self = cast_log(log);
    self->boots++;
    *state = (struct raft_log_state){.boots = self->boots, .fresh = self->boots == 1};
    raft_log_summary_to_state(&self->summary, state);
    return RAFT_OK;
}

static struct raft_entry *find_record(const struct memory_log *self, raft_index index)
{
    ASSERT(index > self->summary.base && index <= self->summary.last);
    return &self->records[index - self->summary.base - 1];
}

/* Returns the term of an entry in [base, last]. */
static raft_term find_stored_term(const struct memory_log *self, raft_index index)
{
    if (index == self->summary.snapshot.index) {
        return self->summary.snapshot.term;
    }
    return index == 0 ? 0 : find_record(self, index)->term;
}

/* Returns the term of an entry after the first `done` writes; 0 for index 0. */
static raft_term find_term(const struct memory_log *self, const struct raft_log_write *writes,
                           uint32_t done, raft_index index)
{
    raft_term term;
    return raft_log_writes_find_term(writes, done, index, &term) ? term
                                                                 : find_stored_term(self, index);
}

static void drop_entries_after(struct memory_log *self, raft_index last)
{
    for (raft_index i = last + 1; i <= self->summary.last; i++) {
        free((void *)(uintptr_t)find_record(self, i)->data);
    }

    self->summary.last = last;
}

/* The new base may be after the last entry; the log is then empty. */
static void drop_entries_up_to(struct memory_log *self, raft_index base)
{
    raft_index end = base < self->summary.last ? base : self->summary.last;
    for (raft_index i = self->summary.base + 1; i <= end; i++) {
        free((void *)(uintptr_t)find_record(self, i)->data);
    }

    if (base < self->summary.last) {
        memmove(self->records, self->records + (base - self->summary.base),
                (self->summary.last - base) * sizeof *self->records);
    }

    self->summary.last = MAX(self->summary.last, base);
    self->summary.base = base;
}

static void *duplicate(const void *data, size_t bytes)
{
    return data != nullptr && bytes > 0 ? memcpy(raft_malloc(bytes), data, bytes) : nullptr;
}

static void replace_image(struct memory_log *self, const void *image, size_t bytes)
{
    free(self->image);
    self->image = duplicate(image, bytes);
}

static void append_entry(struct memory_log *self, const struct raft_entry *entry)
{
    self->records = raft_array_reserve(self->records, &self->room,
                                       entry->index - self->summary.base, sizeof *self->records);

    self->summary.last = entry->index;
    struct raft_entry *record = find_record(self, entry->index);
    *record = *entry;
    record->data = duplicate(entry->data, entry->bytes);
}

static void apply_write(struct memory_log *self, const struct raft_log_write *write)
{
    if (raft_log_truncates(self->summary.last, write)) {
        drop_entries_after(self, write->truncate - 1);
    }

    if (write->install != nullptr) {
        replace_image(self, write->image, write->install->bytes);
        drop_entries_after(self, write->keep_suffix ? self->summary.last : self->summary.base);
        drop_entries_up_to(self, write->install->index);
    }

    for (uint32_t i = 0; i < write->count; i++) {
        append_entry(self, &write->entries[i]);
    }
}

static enum raft_error write_log(struct raft_log *log, const struct raft_log_write *writes,
                                 uint32_t count)
{
    struct memory_log *self = cast_log(log);
    if (self->failure != RAFT_OK) {
        return self->failure;
    }

    /* Checks the whole batch first, so that a refused batch changes nothing. */
    struct raft_log_summary summary = self->summary;
    for (uint32_t i = 0; i < count; i++) {
        raft_term needed_term =
            find_term(self, writes, i, raft_log_summary_needed_index(&summary, &writes[i]));
        enum raft_error error = raft_log_summary_advance(&summary, &writes[i], needed_term);
        if (error != RAFT_OK) {
            return error;
        }
    }

    for (uint32_t i = 0; i < count; i++) {
        apply_write(self, &writes[i]);
    }

    ASSERT(self->summary.last == summary.last);
    self->summary = summary;
    return RAFT_OK;
}

static enum raft_error read_log(struct raft_log *log, raft_index first, raft_index last,
                                size_t bytes_max, struct raft_entry *entries, uint32_t *count,
                                void *buffer)
{
    const struct memory_log *self = cast_log(log);
    uint32_t room = *count;
    size_t used = 0;
    *count = 0;

    enum raft_error error = raft_log_summary_check_range(&self->summary, first, &last);
    if (error != RAFT_OK || room == 0) {
        return error != RAFT_OK ? error : RAFT_INVALID;
    }

    for (raft_index index = first; index <= last && *count < room; index++) {
        struct raft_entry entry = *find_record(self, index);
        if (!raft_log_copy_payload(&entry, buffer, bytes_max, &used)) {
            break;
        }
        entries[*count] = entry;
        (*count)++;
    }

    return *count == 0 ? RAFT_TOO_LARGE : RAFT_OK;
}

static enum raft_error read_runs(struct raft_log *log, raft_index from, struct raft_run *runs,
                                 uint32_t runs_max, uint32_t *count)
{
    const struct memory_log *self = cast_log(log);
    *count = 0;
    raft_index index = from > self->summary.base ? from : self->summary.base + 1;
    enum raft_error error = RAFT_OK;

    for (; error == RAFT_OK && index <= self->summary.last; index++) {
        error = raft_log_runs_add(runs, runs_max, count, index, find_record(self, index)->term);
    }
    return error;
}

static enum raft_error list_configs(struct raft_log *log, raft_index after, raft_index *indexes,
                                    uint32_t indexes_max, uint32_t *count)
{
    const struct memory_log *self = cast_log(log);
    *count = 0;
    raft_index index = after > self->summary.base ? after + 1 : self->summary.base + 1;
    for (; index <= self->summary.last; index++) {
        if (find_record(self, index)->type == RAFT_ENTRY_CONFIG) {
            raft_log_note_index(indexes, indexes_max, count, index);
        }
    }
    return RAFT_OK;
}

static enum raft_error compact_log(struct raft_log *log, const struct raft_snapshot *snapshot,
                                   const void *image, raft_index first)
{
    struct memory_log *self = cast_log(log);
    bool has_entry = snapshot->index > self->summary.base && snapshot->index <= self->summary.last;
    if (self->failure != RAFT_OK) {
        return self->failure;
    }

    struct raft_log_summary summary = self->summary;
    raft_term stored_term = has_entry ? find_stored_term(self, snapshot->index) : 0;
    enum raft_error error = raft_log_summary_compact(&summary, snapshot, first, stored_term);

    if (error == RAFT_OK) {
        replace_image(self, image, snapshot->bytes);
        drop_entries_up_to(self, first - 1);
        self->summary = summary;
    }

    return error;
}

static enum raft_error read_image(struct raft_log *log, raft_index index, uint64_t offset,
                                  size_t bytes, void *buffer)
{
    const struct memory_log *self = cast_log(log);
    enum raft_error error = raft_log_summary_check_image(&self->summary, index, offset, bytes);
    if (error == RAFT_OK && bytes > 0) {
        memcpy(buffer, (const char *)self->image + offset, bytes);
    }
    return error;
}

static enum raft_error label_log(struct raft_log *log, struct raft_log_label *label)
{
    struct memory_log *self = cast_log(log);
    bool is_new = raft_log_label_merge(&self->label, label);
    bool is_first = self->label.folder == 0; /* It is part of the load, which never fails here. */

    if (is_new && !is_first && self->failure != RAFT_OK) {
        return self->failure;
    }

    self->label = *label;
    return RAFT_OK;
}

static void close_log(struct raft_log *log)
{
    struct memory_log *self = cast_log(log);
    drop_entries_after(self, self->summary.base);
    free(self->image);
    free(self->records);
    free(self);
}

static const struct raft_log_ops memory_ops = {
    .version = RAFT_LOG_VERSION,
    .load = load_log,
    .write = write_log,
    .read = read_log,
    .runs = read_runs,
    .configs = list_configs,
    .compact = compact_log,
    .read_image = read_image,
    .close = close_log,
    .label = label_log,
};

/* A memory log is never opened again, so it does not store the identity. */
struct raft_log *raft_log_memory_open(const struct raft_log_identity *)
{
    struct memory_log *self = raft_calloc(1, sizeof *self);
    self->base.ops = &memory_ops;
    return &self->base;
}

bool raft_log_is_memory(const struct raft_log *log)
{
    return log->ops == &memory_ops;
}

void raft_log_memory_fail(struct raft_log *log, enum raft_error error)
{
    cast_log(log)->failure = error;
}

void raft_log_memory_lose(struct raft_log *log, raft_index last)
{
    struct memory_log *self = cast_log(log);
    const struct raft_last former = {self->summary.last, self->summary.last_term};

    /* The entries of a snapshot cannot be lost. */
    last = MAX(last, self->summary.snapshot.index);

    if (last < self->summary.last) {
        drop_entries_after(self, last);
        self->summary.last_term = find_stored_term(self, last);
        self->summary.commit = MIN(self->summary.commit, last);
        raft_log_summary_note_loss(&self->summary, former);
    }
}

struct raft_log *raft_log_memory_copy(struct raft_log *log, uint64_t random)
{
    const struct memory_log *self = cast_log(log);
    struct memory_log *copy = duplicate(self, sizeof *self);
    copy->records = duplicate(self->records, self->room * sizeof *self->records);
    copy->image = duplicate(self->image, self->summary.snapshot.bytes);

    for (raft_index i = self->summary.base + 1; i <= self->summary.last; i++) {
        find_record(copy, i)->data =
            duplicate(find_record(self, i)->data, find_record(self, i)->bytes);
    }

    /* A copy of a folder has another id (origin.h). */
    if (random != 0 && self->label.folder != 0) {
        copy->label.folder = raft_folder_of_copy(self->label.folder, random);
    }

    return &copy->base;
}
