/* SPDX-License-Identifier: MIT
 *
 * A "verdict" is the first failure of a check (live/live.h). It is kept as a note (shm/notes.h), so
 * that all readers agree, and the archive keeps the same text. The simulator describes a broken
 * rule of a user's program with the same struct.
 *
 * A verdict outlasts a restore, but a failure on the restored data may replace it.
 */
#ifndef RAFT_NOTES_VERDICT_H
#define RAFT_NOTES_VERDICT_H

#include "live/live.h"
#include "shm/shm.h"
#include "json/json.h"

/* It owns its texts and its messages. All zeros: there is no verdict. */
struct raft_note_verdict {
    char *text;                 /* what was found; nullptr = there is no verdict */
    char *rule;                 /* the broken rule in words; may be nullptr */
    char *causes;               /* the usual ones; may be nullptr */
    bool is_cause_proved;       /* the messages prove the one cause that is named */
    struct raft_json *messages; /* an array of the lines that prove it */
    raft_id node;               /* whose messages prove it; 0 = it is not about one node */
    int64_t time_ms;            /* cluster time at which it was found; -1 = unknown */
    bool is_after_edit;         /* an edit by hand may be its cause, so it accuses nobody */
    bool is_after_file_edit;    /* that edit has changed files, which a test need not expect */
    uint64_t restored;          /* raft_shm_restored() when it was stored */
    /* For a proof with times, in microseconds of raft_shm_wall(); else 0. */
    uint64_t zero_us; /* from which they count */
    uint64_t end_us;  /* of its last answer */
};

/* Copies the texts into a new verdict without messages and without a time. */
struct raft_note_verdict raft_note_verdict_make(const char *text, const char *rule,
                                                const char *causes);
/* Frees what it owns, and leaves zeros. */
void raft_note_verdict_finish(struct raft_note_verdict *verdict);

/* Adds a copy of the messages to an object, as the note and the commands' JSON output have them.
 * nullptr gives an empty array. */
void raft_note_add_messages(struct raft_json *json, const struct raft_json *messages);

/* Convert to the stored text, which the caller frees, and back. "" gives no verdict. */
char *raft_note_verdict_text(const struct raft_note_verdict *verdict);
struct raft_note_verdict raft_note_verdict_parse(const char *text);

/* Each check has a note for each finder. */
enum raft_note_finder {
    RAFT_NOTE_BY_ADAPTER, /* the process that runs a user's program as a node */
    RAFT_NOTE_BY_COMMAND
};

/* Replaces the note, except that a verdict after an edit never replaces one that accuses. */
void raft_note_verdict_write(const struct raft_shm *shm, enum raft_note_finder finder,
                             enum raft_live_check check, const struct raft_note_verdict *verdict);
struct raft_note_verdict raft_note_verdict_read(const struct raft_shm *shm,
                                                enum raft_note_finder finder,
                                                enum raft_live_check check);

/* Drops a verdict that was read, if it is about the data from before the last restore. */
void raft_note_verdict_drop_former(const struct raft_shm *shm, struct raft_note_verdict *verdict);

/* -- evidence: the lines that a later verdict may quote ---------------------------------------- */

struct raft_note_evidence {
    raft_index index; /* of an entry; 0 = the line shows that a server leads this term */
    raft_term term;
    char line[800]; /* the first append that has carried the entry, or the response to a probe */
};

/* Notes of evidence are many, and a new one may replace any other. `number` should differ for
 * different facts. */
void raft_note_evidence_write(const struct raft_shm *shm, uint64_t number,
                              const struct raft_note_evidence *evidence);
/* Reads the next note at or after *cursor, which begins as 0. Returns false at the end. */
bool raft_note_evidence_next(const struct raft_shm *shm, uint32_t *cursor,
                             struct raft_note_evidence *evidence);

#endif
