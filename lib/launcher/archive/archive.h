/* SPDX-License-Identifier: MIT
 *
 * Reads the record of a run. A run lasts as long as its status table: from `up` to `down`.
 *
 * The rings of the table hold only the newest events, so the supervisor copies them to files
 * (writer.h). A reader returns what the files have, and then goes on in the rings. It needs no
 * running process, and it cannot fail: whatever is in neither place is returned as a gap.
 *
 * Nothing is known about the cluster during a gap. The events after it are complete again, and the
 * next state tells what they do not show.
 */
#ifndef RAFT_ARCHIVE_ARCHIVE_H
#define RAFT_ARCHIVE_ARCHIVE_H

#include "shm/notes.h"
#include "view/checks.h"

/* Of the events from `first` to `last`, some or all are missing. */
struct raft_archive_gap {
    uint64_t first;
    uint64_t last;
    uint64_t missing; /* 0 = unknown: the end of the run was not stored */
    uint64_t begin;   /* time of the event before it; 0 = there is none */
    uint64_t end;     /* time from which on the events are complete */
};

/* The cluster at one moment. A stored view has only the fields that format.c lists. */
struct raft_archive_state {
    struct raft_view view;
    raft_time given_timeout; /* the election timeout of `up`; the view may have an estimate */
    uint32_t faults_count;
    struct raft_shm_event faults[RAFT_FAULTS_MAX]; /* for each active one, an event that makes it */
};

enum raft_archive_kind {
    RAFT_ARCHIVE_EVENT,
    RAFT_ARCHIVE_GAP,
    RAFT_ARCHIVE_STATE,
    /* A point of the commit index over time. Points are ordered among themselves, but not with the
     * other items. There is one each half second while the index changes, and one before that. */
    RAFT_ARCHIVE_COMMIT
};

struct raft_archive_item {
    enum raft_archive_kind kind;
    uint64_t real;                          /* its time by raft_shm_wall() */
    bool is_in_gap;                         /* EVENT: events after it are missing */
    bool is_after_gap;                      /* STATE: the first one since a gap */
    struct raft_shm_event event;            /* EVENT */
    struct raft_archive_gap gap;            /* GAP */
    const struct raft_archive_state *state; /* the last STATE so far; all 0 = none */
    raft_index commit;                      /* COMMIT */
};

/* Which run to read. The pointers must outlive the reader. */
struct raft_archive_source {
    const char *data;           /* the cluster's data folder; nullptr = only the table is read */
    const struct raft_shm *shm; /* nullptr = the run has ended */
    uint64_t run;               /* without a table: from raft_archive_find_previous() */
    uint64_t since;             /* the first seq that is wanted; 0 = all */
    bool skips_routine;         /* leaves out the repeated events of older segments */
};

/* Returns the newest stored run, except that of this table (may be nullptr); 0 = there is none. */
uint64_t raft_archive_find_previous(const char *data, const struct raft_shm *running);

struct raft_archive *raft_archive_open(const struct raft_archive_source *source);
void raft_archive_close(struct raft_archive **archive); /* nullptr is allowed */

/* False: there is no further item yet. */
bool raft_archive_next(struct raft_archive *archive, struct raft_archive_item *item);

/* Returns the next seq, and the number of missing events so far. */
struct raft_shm_cursor raft_archive_cursor(const struct raft_archive *archive);

/* Returns the last seq that was read from a segment whose routine events are deleted; 0 = none. */
uint64_t raft_archive_thinned(const struct raft_archive *archive);

/* Returns whether the run is stored in a newer format. A reader would find only a gap. */
bool raft_archive_is_newer(const struct raft_archive_source *source);

/* The end of a run. */
struct raft_archive_end {
    struct raft_archive_state state; /* the last stored one; all 0 = none */
    struct raft_archive_check {
        struct raft_live_result result;    /* UNCHECKED if it was not stored */
        char verdict[RAFT_SHM_NOTE_BYTES]; /* as in notes/verdict.h; "" = none */
    } checks[RAFT_LIVE_COUNT];
};

/* The caller frees the result. */
struct raft_archive_end *raft_archive_read_end(const struct raft_archive_source *source);

enum { RAFT_ARCHIVE_GAP_TEXT = 160 };

/* Writes the sentence about a gap, without a full stop. */
void raft_archive_gap_text(const struct raft_archive_gap *gap, char text[RAFT_ARCHIVE_GAP_TEXT]);

#endif
