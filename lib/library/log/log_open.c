/* SPDX-License-Identifier: MIT
 *
 * Opens a log on disk. The "store" is its LMDB file. With a journal, new writes first go to that
 * file, as "frames", and are copied to the store later. Meanwhile the store has a "mark": the place
 * of the first frame that it lacks. So a store is marked if its process was killed or still runs.
 *
 * An open for writing first copies these frames to the store (replay.c). A read-only open changes
 * no file: it indexes them in memory (recent.h).
 *
 * The "summary" describes the log as a whole; summary.lost says which entries damage has destroyed.
 * A "repairable" log is opened despite such a loss, because other nodes have the entries. The file
 * last_write shows whether the folder is a copy (origin.h).
 *
 * Several functions write `message` on success too. It counts only with an error.
 */
#include <stdio.h>

#include "base/text.h"
#include "log/damage.h"
#include "log/directory.h"
#include "log/frame.h"
#include "log/log_journal.h"
#include "log/replay.h"

enum { READ_ATTEMPTS_MAX = 100 }; /* for a store that a node is writing */

/* -- for readers --------------------------------------------------------------------------------*/

/* Adds the writes of one frame to the log's summary and to its index of recent entries. */
static enum raft_error add_frame(struct raft_log_journal *log, struct raft_span body,
                                 uint64_t position)
{
    struct raft_log_frame_reader reader;
    struct raft_log_write write;
    const uint64_t frame_position = position;

    raft_log_frame_reader_init(&reader, body);
    enum raft_error error = raft_log_frame_next(&reader, &write);
    while (error == RAFT_OK) {
        bool is_compaction = reader.first != 0;
        error = is_compaction ? raft_log_journal_check_compaction(log, &reader.snapshot,
                                                                  reader.first, &log->summary)
                              : raft_log_journal_check(log, &write, 1, &log->summary);
        if (error == RAFT_OK) {
            size_t bytes = raft_log_frame_bytes(&write, 1);
            if (is_compaction) {
                raft_recent_add_image(&log->recent, &reader.snapshot, write.image,
                                      position + bytes);
            } else {
                raft_recent_add(&log->recent, &write, 1, position, frame_position);
            }
            position += bytes;
            error = raft_log_frame_next(&reader, &write);
        }
    }

    raft_log_frame_reader_finish(&reader);
    return error == RAFT_NOT_FOUND ? RAFT_OK : error;
}

/* Adds all frames from the store's mark on. If the store is repairable, looks for lost ones too. */
static enum raft_error add_frames(struct raft_log_journal *log)
{
    const struct raft_record_journal *mark = &log->store->mark;
    struct raft_journal_reader reader = {.journal = log->journal,
                                         .next = {mark->seq, mark->position}};
    struct raft_span body;
    uint64_t position;

    enum raft_error error = raft_journal_next(&reader, &body, &position);
    while (error == RAFT_OK) {
        error = add_frame(log, body, position);
        if (error == RAFT_OK) {
            error = raft_journal_next(&reader, &body, &position);
        }
    }

    if (error == RAFT_NOT_FOUND && log->store->repairable) {
        enum raft_damage damage;
        error = raft_damage_find(log->store, &reader, &log->summary, &damage);
        if (damage == RAFT_DAMAGE_UNKNOWN) {
            log->summary.lost.index = RAFT_LOG_LOST_UNKNOWN;
        }
    }

    raft_journal_reader_finish(&reader);
    return error == RAFT_NOT_FOUND ? RAFT_OK : error;
}

/* Opens the store and a copy of its journal. RAFT_BUSY: a node has meanwhile overwritten frames. */
static enum raft_error open_read_only(const struct raft_log_lmdb_options *options,
                                      struct raft_log **log, char *message, size_t message_bytes)
{
    struct raft_store *store;
    struct raft_journal *journal = nullptr;
    enum raft_error error = raft_store_open(options, &store, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    *log = &store->base;
    if (!store->is_marked) {
        return RAFT_OK;
    }

    error = raft_journal_open(options->directory, true, &journal);
    if (error == RAFT_OK) {
        /* Only the mark has the salt, without which no frame is valid. */
        journal->salt = store->mark.salt;
        struct raft_log_journal *self = raft_log_journal_make(store, journal, options);
        *log = &self->base;

        /* A running node overwrites frames only after it has moved the mark. If the mark is
         * unchanged, the copy in memory has all frames from there on. */
        error =
            raft_store_is_mark_current(store, options->directory) ? add_frames(self) : RAFT_BUSY;
    } else if (options->repairable && (error == RAFT_NOT_FOUND || error == RAFT_CORRUPT)) {
        /* The store has a mark, but its journal is unusable. Any number of writes may be lost. */
        store->summary.lost.index = RAFT_LOG_LOST_UNKNOWN;
        error = raft_store_is_mark_current(store, options->directory) ? RAFT_OK : RAFT_BUSY;
    }

    (void)snprintf(message, message_bytes, "log: cannot read %s/journal: %s", options->directory,
                   error == RAFT_NOT_FOUND ? "it is missing" : raft_error_text(error));
    return error;
}

/* -- for all ------------------------------------------------------------------------------------*/

/* Replaces the store in *log with a log that has a journal in front of this store. */
static enum raft_error add_journal(const struct raft_log_lmdb_options *options,
                                   struct raft_log **log, char *message, size_t message_bytes)
{
    struct raft_journal *journal = nullptr;
    struct raft_folder *folder = nullptr;

    enum raft_error error = raft_folder_open(options->directory, &folder);
    if (error != RAFT_OK) {
        (void)snprintf(message, message_bytes, "log: cannot open %s: %s", options->directory,
                       raft_error_text(error));
        return error;
    }

    /* Without a usable file, the log makes a new one later. */
    if (raft_journal_open(options->directory, false, &journal) == RAFT_OK &&
        journal->bytes > raft_directory_file_limit()) {
        raft_journal_close(&journal);
    }
    if (journal != nullptr) {
        raft_folder_add_journal(folder, journal->fd);
        journal->folder = folder;
    }

    struct raft_log_journal *self =
        raft_log_journal_make((struct raft_store *)*log, journal, options);
    self->folder = folder;
    raft_last_write_open(&self->last_write, self->store->origin.directory_fd);

    /* A store with a mark needs a record in the file last_write. An existing record is not
     * overwritten: it may prove that this folder is a copy. */
    if (journal != nullptr && self->store->last_write.record.transaction == 0) {
        raft_last_write_note_transaction(&self->last_write, 0,
                                         raft_table_transaction(self->store->table));
    }

    *log = &self->base;
    return RAFT_OK;
}

static enum raft_error open_log(const struct raft_log_lmdb_options *options, bool has_journal,
                                struct raft_log **log, char *message, size_t message_bytes)
{
    struct raft_store *store;
    enum raft_error error = RAFT_BUSY;

    /* A running node may overwrite the frames while they are read. The reader then begins again. */
    for (int i = 0; i < READ_ATTEMPTS_MAX && options->read_only && error == RAFT_BUSY; i++) {
        raft_log_close(log);
        error = open_read_only(options, log, message, message_bytes);
    }
    if (options->read_only) {
        return error;
    }

    error = raft_store_open(options, &store, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    *log = &store->base;

    /* The last process has not closed the store, so the newest writes are only in the journal. */
    if (store->is_marked) {
        error = raft_replay_all(store, options->directory, message, message_bytes);
    }

    return error == RAFT_OK && has_journal ? add_journal(options, log, message, message_bytes)
                                           : error;
}

static enum raft_error open_or_explain(const struct raft_log_lmdb_options *options,
                                       bool has_journal, struct raft_log **log, char *message,
                                       size_t message_bytes)
{
    char sentence[512] = "";
    *log = nullptr;

    enum raft_error error = open_log(options, has_journal, log, sentence, sizeof sentence);
    if (error != RAFT_OK) {
        raft_log_close(log);
        return raft_text_fail(message, message_bytes, error, "%s", sentence);
    }
    return error;
}

enum raft_error raft_log_lmdb_open(const struct raft_log_lmdb_options *options,
                                   struct raft_log **log, char *message, size_t message_bytes)
{
    return open_or_explain(options, false, log, message, message_bytes);
}

enum raft_error raft_log_journal_open(const struct raft_log_lmdb_options *options,
                                      struct raft_log **log, char *message, size_t message_bytes)
{
    return open_or_explain(options, true, log, message, message_bytes);
}

/* Opens a read-only log that keeps its present content while a node goes on writing. A file that is
 * written while it is read can seem damaged. So a loss of entries, or a missing last_write
 * (*is_checked is then false), counts only if two attempts in a row find it. */
enum raft_error raft_log_open_fixed(const char *directory, struct raft_log **log,
                                    struct raft_log_identity *identity, bool *is_checked,
                                    char *message, size_t message_bytes)
{
    const struct raft_log_lmdb_options options = {
        .directory = directory, .read_only = true, .repairable = true};
    raft_index lost = 0;
    *is_checked = true;

    for (int i = 0; i < READ_ATTEMPTS_MAX; i++) {
        enum raft_error error = raft_log_lmdb_open(&options, log, message, message_bytes);
        if (error != RAFT_OK) {
            return error;
        }

        bool has_journal = (*log)->ops != &raft_store_ops;
        struct raft_log_journal *journal = has_journal ? (struct raft_log_journal *)*log : nullptr;
        struct raft_store *store = journal != nullptr ? journal->store : (struct raft_store *)*log;

        raft_index previous_lost = lost;
        lost = (journal != nullptr ? &journal->summary : &store->summary)->lost.index;
        *identity = store->identity;

        bool was_checked = *is_checked;
        *is_checked =
            !raft_origin_lacks_last_write(&store->origin, &store->last_write, store->is_marked);

        bool is_new_loss = lost != 0 && lost != previous_lost;
        bool is_newly_unchecked = was_checked && !*is_checked;
        if (raft_table_pin(store->table) == RAFT_OK && !is_new_loss && !is_newly_unchecked) {
            return RAFT_OK;
        }

        raft_log_close(log);
    }

    (void)snprintf(message, message_bytes, "log: %s is changing too fast: try again", directory);
    return RAFT_BUSY;
}

enum raft_error raft_log_accept_loss(const struct raft_log_lmdb_options *options, char *message,
                                     size_t message_bytes)
{
    struct raft_store *store;
    struct raft_log_summary summary;

    enum raft_error error = raft_store_open(options, &store, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    struct raft_log *log = &store->base;
    store->repairable = true;
    store->accepts_loss = true;
    if (store->is_marked) {
        error = raft_replay_all(store, options->directory, message, message_bytes);
    }
    if (error != RAFT_OK) {
        raft_log_close(&log);
        return error;
    }

    error = raft_store_begin(store, &summary);
    if (error == RAFT_OK) {
        summary.lost = (struct raft_last){.index = 0};
        error = raft_store_end(store, &summary, RAFT_OK);
    }

    raft_log_close(&log);
    (void)snprintf(message, message_bytes, "log: cannot write in %s: %s", options->directory,
                   raft_error_text(error));
    return error;
}
