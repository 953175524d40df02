/* SPDX-License-Identifier: MIT
 *
 * The note (shm/notes.h) in which a socket server's node reports traffic that faults miss. It
 * outlasts the node's process, and view/missed.h compares it with the faults.
 */
#ifndef RAFT_NOTES_MISSED_H
#define RAFT_NOTES_MISSED_H

#include "shm/shm.h"

enum raft_note_obstacle {
    RAFT_NOTE_OTHER,    /* any other report of the relay */
    RAFT_NOTE_NO_RELAY, /* the node runs without a relay */
    RAFT_NOTE_BYPASS,   /* some of its traffic does not pass the relay */
    RAFT_NOTE_STREAM,   /* a fault of single messages has met a TCP stream */
    RAFT_NOTE_NO_WIRE,  /* its traffic does not parse as etcd's messages */
    RAFT_NOTE_USES_TCP  /* a fault of single messages would meet a TCP stream; it is no warning */
};

enum { RAFT_NOTE_REPORTS_MAX = 24, RAFT_NOTE_NOT_OF_RELAY = -1 };

struct raft_note_report {
    enum raft_note_obstacle obstacle;
    int relay_kind; /* the kind of the relay's report, or RAFT_NOTE_NOT_OF_RELAY */
    char text[RAFT_SHM_DETAIL + 16];
};

struct raft_note_missed {
    uint32_t count;
    struct raft_note_report reports[RAFT_NOTE_REPORTS_MAX]; /* the oldest first */
};

/* Adds a report, unless there is one with the same obstacle and relay_kind. */
void raft_note_missed_add(struct raft_note_missed *note, enum raft_note_obstacle obstacle,
                          int relay_kind, const char *text);
/* Returns the text of the first report with this obstacle, or nullptr. */
const char *raft_note_missed_find(const struct raft_note_missed *note,
                                  enum raft_note_obstacle obstacle);

/* Errors are ignored, because an event has each report too. */
void raft_note_missed_write(const struct raft_shm *shm, uint32_t slot,
                            const struct raft_note_missed *note);
void raft_note_missed_read(const struct raft_shm *shm, uint32_t slot,
                           struct raft_note_missed *note);

#endif
