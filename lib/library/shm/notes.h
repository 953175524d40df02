/* SPDX-License-Identifier: MIT
 *
 * Stores the results of safety checks as texts ("notes"). Unlike events, they do not expire: a note
 * lasts as long as the status table, or until another one is written to its slot.
 *
 * They lie after the table in its file, each at a fixed offset, and take no space until they are
 * written. Any process may write one, without a lock. Readers ignore a note with a wrong checksum,
 * such as one that is being written. A private table has no notes.
 */
#ifndef RAFT_SHM_NOTES_H
#define RAFT_SHM_NOTES_H

#include "shm/shm.h"

/* Each comment says what the `number` of such a note stands for, and what its text is. */
enum raft_shm_note_kind {
    RAFT_SHM_NOTE_PROVED,  /* a check: its first violation that raftadapter saw, with the proof */
    RAFT_SHM_NOTE_FOUND,   /* a check: its first violation that a raftctl command saw */
    RAFT_SHM_NOTE_CHECKED, /* a node's slot: the checks that lack facts, and when the node led */
    RAFT_SHM_NOTE_APPLIED, /* a log index: the first command that any node applied there */
    /* A node's slot: what its probes have read. The + 4 leaves room for the many APPLIED notes. */
    RAFT_SHM_NOTE_PROBED = RAFT_SHM_NOTE_APPLIED + 4,
    /* The hash of an entry: "INDEX TERM MESSAGE", with an append that has carried it. */
    RAFT_SHM_NOTE_ENTRY,
    /* A node's slot: its relay's first report of each kind. RAFT_NODES_MAX: the faults during
     * which nothing was written. The + 4 leaves room for ENTRY. */
    RAFT_SHM_NOTE_MISSED = RAFT_SHM_NOTE_ENTRY + 4,
    RAFT_SHM_NOTE_CLOCK, /* a node's slot: whether its program was started without a clock */
    /* Why a node has ended. 0: its leader lacked a committed entry; 1: its term had two leaders. */
    RAFT_SHM_NOTE_CONTRADICTED,
    RAFT_SHM_NOTE_PROGRESS, /* a node's slot: the last index that its program reported as applied */
    /* The kinds from here on are not for servers, whose claims (owners.h) use the same room. */
    RAFT_SHM_NOTE_ADVICE,   /* a node's slot: what it waits for, and what to do */
    RAFT_SHM_NOTE_COVERAGE, /* a node's slot: how often its program was in each rare situation */
    RAFT_SHM_NOTE_SPACE,    /* a node's slot: why it has no space, if the disk is not the cause */
    RAFT_SHM_NOTE_CAMPAIGN  /* a node's slot: the last term in which its program asked for votes */
};

/* The notes of applied commands and of entries are small and many. */
enum {
    RAFT_SHM_NOTE_BYTES = 16384,
    RAFT_SHM_NOTE_SMALL_BYTES = 1024,
    RAFT_SHM_NOTE_SMALL_SLOTS = 4096
};

/* Returns false if the text is too long or cannot be written. */
bool raft_shm_note_write(const struct raft_shm *shm, enum raft_shm_note_kind kind, uint64_t number,
                         const char *text);
/* Keeps a note that exists. Of several processes that call this at the same time, only one writes.
 * Returns false if there is still no note. */
bool raft_shm_note_write_once(const struct raft_shm *shm, enum raft_shm_note_kind kind,
                              uint64_t number, const char *text);
/* Returns the length of the text; 0 = there is none. Large numbers share a slot. */
size_t raft_shm_note_read(const struct raft_shm *shm, enum raft_shm_note_kind kind, uint64_t number,
                          char text[RAFT_SHM_NOTE_BYTES]);

#endif
