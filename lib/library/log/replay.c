/* SPDX-License-Identifier: MIT
 *
 * Copies the writes of the journal, its "frames", to the LMDB file, the "store".
 *
 * Each transaction also stores the "mark": the place of the first frame that is not copied yet. So
 * after a crash the copying goes on from there. The mark has the journal's salt, a random number in
 * the checksums of its frames. A mark with salt 0 is no mark: the store then needs no journal.
 *
 * raft_replay() copies up to a given frame while the log is open. raft_replay_all() runs when it is
 * opened: it copies all valid frames, and checks whether damage has destroyed later ones.
 */
#include "log/replay.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/random.h"
#include "log/damage.h"
#include "log/frame.h"

enum { PART_BYTES = 512 * 1024 }; /* of frames, copied at once if the disk is full */

struct copy_job {
    uint64_t end;       /* number of the first frame that is not copied; UINT64_MAX = copy all */
    uint64_t bytes_max; /* in one transaction */
    bool keeps_mark;    /* the journal stays in use */
    bool has_more;      /* more frames follow */
};

/* The journal has lost an unknown number of writes. Returns RAFT_CORRUPT unless the user accepts
 * that. The node may have lost a vote, so its folder gets another id, like a restored backup
 * (origin.h). */
static enum raft_error accept_unknown_loss(struct raft_store *store)
{
    store->has_unknown_loss = true;
    if (store->accepts_loss && store->label.folder != 0) {
        store->label.folder = raft_folder_of_copy(store->label.folder, raft_random_system());
    }

    return store->accepts_loss ? RAFT_OK : RAFT_CORRUPT;
}

/* After the last valid frame: has the journal ended there, or is it damaged? Returns RAFT_OK if the
 * node may go on. */
static enum raft_error check_damage(struct raft_store *store, struct raft_journal_reader *reader,
                                    struct raft_log_summary *summary)
{
    enum raft_damage damage;
    enum raft_error error = raft_damage_find(store, reader, summary, &damage);
    store->has_damage = damage != RAFT_DAMAGE_NONE;

    if (error == RAFT_OK && damage == RAFT_DAMAGE_UNKNOWN) {
        return accept_unknown_loss(store);
    }

    return error == RAFT_OK && store->has_damage && !store->repairable ? RAFT_CORRUPT : error;
}

/* Applies the writes of a frame to the store. reader.first is not 0 for a compaction, and
 * RAFT_NOT_FOUND is the end of the frame. */
static enum raft_error apply_frame(struct raft_store *store, struct raft_log_summary *summary,
                                   struct raft_span body)
{
    struct raft_log_frame_reader reader;
    struct raft_log_write write;

    raft_log_frame_reader_init(&reader, body);
    enum raft_error error = raft_log_frame_next(&reader, &write);
    while (error == RAFT_OK) {
        error = reader.first != 0 ? raft_store_compact(store, summary, &write, reader.first)
                                  : raft_store_apply(store, summary, &write);
        if (error == RAFT_OK) {
            error = raft_log_frame_next(&reader, &write);
        }
    }

    raft_log_frame_reader_finish(&reader);
    return error == RAFT_NOT_FOUND ? RAFT_OK : error;
}

/* Copies frames in one transaction, up to copy->end or the first one that is not valid, and at most
 * copy->bytes_max bytes. */
static enum raft_error copy_part(struct raft_store *store, struct raft_journal_reader *reader,
                                 struct copy_job *copy)
{
    const struct raft_journal_place begin = reader->next;
    struct raft_record_journal mark = {.salt = 0};
    struct raft_log_summary summary;
    struct raft_span body;
    uint64_t position;

    enum raft_error error = raft_store_begin(store, &summary);
    if (error != RAFT_OK) {
        return error;
    }

    copy->has_more = false;
    while (error == RAFT_OK && reader->next.seq < copy->end && !copy->has_more) {
        error = raft_journal_next(reader, &body, &position);
        if (error == RAFT_OK) {
            error = apply_frame(store, &summary, body);
        }
        copy->has_more = reader->next.position - begin.position >= copy->bytes_max;
    }

    /* Only after a crash is the end of the journal not known. A missing frame is then either that
     * end or damage. */
    if (error == RAFT_NOT_FOUND && copy->end == UINT64_MAX) {
        error = check_damage(store, reader, &summary);
    }

    /* The mark stays while the store lacks frames, or while the journal will get new ones. */
    if (copy->keeps_mark || copy->has_more) {
        mark = (struct raft_record_journal){.version = RAFT_JOURNAL_VERSION,
                                            .salt = reader->journal->salt,
                                            .seq = reader->next.seq,
                                            .position = reader->next.position};
    }
    raft_store_set_mark(store, &mark);

    /* RAFT_NOT_FOUND: a frame before copy->end is missing. RAFT_INVALID: the store refuses a write
     * that was valid when it went into the journal. */
    bool is_damaged = error == RAFT_NOT_FOUND || error == RAFT_INVALID;
    error = raft_store_end(store, &summary, is_damaged ? RAFT_CORRUPT : error);

    /* The transaction has stored none of these frames, so the next attempt begins with the
     * first. */
    if (error != RAFT_OK) {
        reader->next = begin;
    }

    return error;
}

/* Copies all frames in one transaction or, if there is no space for it, in parts: the first one
 * may free space for the others. */
static enum raft_error copy_frames(struct raft_store *store, struct raft_journal_reader *reader,
                                   struct copy_job *copy)
{
    copy->bytes_max = UINT64_MAX;
    enum raft_error error = copy_part(store, reader, copy);
    if (error == RAFT_FULL) { /* The store has switched whether its file may grow. */
        error = copy_part(store, reader, copy);
    }

    int attempts = RAFT_STORE_ATTEMPTS;
    /* One transaction can skip the entries up to store->obsolete, because a later frame removes
     * them. A part cannot: it may end before that frame. */
    store->obsolete = 0;
    copy->bytes_max = PART_BYTES;

    /* Goes on while parts are left. Each part gets its own attempts on a full disk. */
    while ((error == RAFT_FULL && attempts > 0) || (error == RAFT_OK && copy->has_more)) {
        attempts = error == RAFT_OK ? RAFT_STORE_ATTEMPTS : attempts - 1;
        error = copy_part(store, reader, copy);
    }

    return error;
}

enum raft_error raft_replay(struct raft_store *store, const struct raft_journal *journal,
                            struct raft_journal_place *end, raft_index obsolete, bool keeps_mark)
{
    struct raft_journal_reader reader = {.journal = journal, .next = journal->tail};
    struct copy_job copy = {.end = end->seq, .keeps_mark = keeps_mark};

    store->obsolete = obsolete;
    enum raft_error error = copy_frames(store, &reader, &copy);
    *end = reader.next;
    raft_journal_reader_finish(&reader);

    /* After RAFT_IO the supervisor starts the node again, which then finds out what is lost. */
    return error == RAFT_CORRUPT ? RAFT_IO : error;
}

/* Removes the mark of a journal that is missing, or whose file has an impossible size. */
static enum raft_error drop_journal(struct raft_store *store)
{
    struct raft_log_summary summary;
    enum raft_error error = accept_unknown_loss(store);
    if (error == RAFT_OK) {
        error = raft_store_begin(store, &summary);
    }
    if (error != RAFT_OK) {
        return error;
    }

    raft_store_set_mark(store, &(struct raft_record_journal){.salt = 0});
    return raft_store_end(store, &summary, RAFT_OK);
}

enum raft_error raft_replay_all(struct raft_store *store, const char *directory, char *message,
                                size_t message_bytes)
{
    struct raft_journal *journal = nullptr;
    uint64_t bytes = 0;

    enum raft_error error = raft_journal_open(directory, false, &journal);
    bool is_missing = error == RAFT_NOT_FOUND;
    if (is_missing || error == RAFT_CORRUPT) {
        store->has_damage = !is_missing;
        error = drop_journal(store);
    } else if (error == RAFT_OK) {
        bytes = journal->bytes;
        journal->salt = store->mark.salt;
        struct raft_journal_reader reader = {.journal = journal,
                                             .next = {store->mark.seq, store->mark.position}};
        struct copy_job copy = {.end = UINT64_MAX};
        error = copy_frames(store, &reader, &copy);
        raft_journal_reader_finish(&reader);
    }

    raft_journal_close(&journal);

    /* The damaged file is kept under another name, and the log makes a new journal. */
    if (error == RAFT_OK && store->has_damage) {
        error = raft_journal_set_aside(directory);
    }

    if (error == RAFT_CORRUPT && store->has_unknown_loss) {
        snprintf(message, message_bytes,
                 "log: %s/journal is %s; it %s the newest writes of the store", directory,
                 is_missing ? "missing" : "damaged", is_missing ? "has" : "had");
        return error;
    }

    if (error == RAFT_FULL) { /* In the store, entries may need twice the journal's space. */
        snprintf(message, message_bytes,
                 "log: no space left in %s: a node needs up to %" PRIu64 " MB to start", directory,
                 2 * bytes / 1000000);
        return error;
    }

    snprintf(message, message_bytes, "log: cannot copy %s/journal to data.mdb: %s", directory,
             raft_store_explain(store, error));
    return error;
}
