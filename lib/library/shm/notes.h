/* SPDX-License-Identifier: MIT
 *
 * Stores "notes": texts that one process of a cluster leaves for the others. Unlike events, they do
 * not expire: a note lasts as long as the status table, or until another one takes its place.
 *
 * They lie after the table in its file, each at a fixed offset, and take no space until they are
 * written. They are written without a lock. Readers ignore a note with a wrong checksum, such as
 * one that is being written. A private table has no notes.
 *
 * This file knows only the place of each kind. Its content has one struct, one reader and one
 * writer, in the header that is named below, and no other file may call these functions.
 */
#ifndef RAFT_SHM_NOTES_H
#define RAFT_SHM_NOTES_H

#include <sys/types.h>

#include "shm/node_kinds.h"
#include "shm/shm.h"

/* Each comment says what the `number` of such a note stands for, and which header defines it. */
enum raft_shm_note_kind {
    RAFT_SHM_NOTE_PROVED,       /* a check; notes/verdict.h */
    RAFT_SHM_NOTE_FOUND,        /* a check; notes/verdict.h */
    RAFT_SHM_NOTE_PASSED,       /* there is only one; notes/run.h */
    RAFT_SHM_NOTE_SITUATIONS,   /* there is only one; notes/run.h */
    RAFT_SHM_NOTE_OWNER,        /* there is only one; notes/run.h */
    RAFT_SHM_NOTE_CHECKED,      /* a node's slot; notes/checked.h */
    RAFT_SHM_NOTE_GROUP,        /* there is only one; notes/checked.h */
    RAFT_SHM_NOTE_APPLIED,      /* a log index; notes/program.h */
    RAFT_SHM_NOTE_PROBED,       /* a node's slot; notes/probed.h */
    RAFT_SHM_NOTE_ENTRY,        /* the hash of an entry; notes/verdict.h */
    RAFT_SHM_NOTE_LEADERSHIP,   /* a term and a slot; notes/verdict.h */
    RAFT_SHM_NOTE_MISSED,       /* a node's slot; notes/missed.h */
    RAFT_SHM_NOTE_CONTACTS,     /* a client's slot; plain bytes of shm/clients.h */
    RAFT_SHM_NOTE_IDLE_FAULTS,  /* there is only one; notes/run.h */
    RAFT_SHM_NOTE_CLOCK,        /* a node's slot; notes/program.h */
    RAFT_SHM_NOTE_CONTRADICTED, /* enum raft_shm_contradiction; node_notes.h */
    RAFT_SHM_NOTE_PROGRESS,     /* a node's slot; notes/program.h */
    RAFT_SHM_NOTE_ADVICE,       /* a node's slot; node_notes.h */
    RAFT_SHM_NOTE_COVERAGE,     /* a node's slot; notes/program.h */
    RAFT_SHM_NOTE_DIGEST,       /* a node's slot; node_notes.h */
    RAFT_SHM_NOTE_SPACE,        /* a node's slot; node_notes.h */
    RAFT_SHM_NOTE_CAMPAIGN,     /* a node's slot; notes/program.h */
    RAFT_SHM_NOTE_UNVERIFIED,   /* a node's slot; node_notes.h */
    RAFT_SHM_NOTE_NO_SNAPSHOT,  /* a node's slot; node_notes.h */
    RAFT_SHM_NOTE_TOPOLOGY,     /* there is only one; topology.h */
    RAFT_SHM_NOTE_PORT_CLAIMS,  /* plain bytes of owners.h, up to the end of the file */
    RAFT_SHM_NOTE_COMMAND,      /* a node's slot; notes/program.h */
    RAFT_SHM_NOTE_DIALLED,      /* a node's slot; as CONTACTS */
    RAFT_SHM_NOTE_DISK_CALLS,   /* a node's slot; plain bytes of disk_calls.h */
    RAFT_SHM_NOTE_KINDS
};

enum {
    RAFT_SHM_NOTE_BYTES = 16384, /* of the largest notes */
    RAFT_SHM_NOTE_CHECKS = 9     /* the checks that have room for a verdict */
};

/* Two kinds may share bytes if no kind of node has both. */
struct raft_shm_note_place {
    size_t offset;  /* of the first note, from the end of the table */
    size_t bytes;   /* of each: an 8-byte checksum, the text and a NUL */
    uint32_t count; /* Larger numbers wrap around. */
    /* A bit for each enum raft_kind whose clusters may write it. Without a bit, it is written in
     * the slot of a client, which no node has. */
    uint32_t writers;
};
extern const struct raft_shm_note_place raft_shm_note_places[RAFT_SHM_NOTE_KINDS];

/* Returns the offset of a note in the file. */
off_t raft_shm_note_offset(enum raft_shm_note_kind kind, uint64_t number);

/* Returns false if the text is too long or cannot be written, or if the cluster's kind of node has
 * no such note. */
[[nodiscard]] bool raft_shm_note_write(const struct raft_shm *shm, enum raft_shm_note_kind kind,
                                       uint64_t number, const char *text);
/* Keeps a note that exists. Of several processes that call this at the same time, only one writes.
 * Returns false if there is still no note. */
[[nodiscard]] bool raft_shm_note_write_once(const struct raft_shm *shm,
                                            enum raft_shm_note_kind kind, uint64_t number,
                                            const char *text);
/* Returns the length of the text; 0 = there is none, and the text is "". */
size_t raft_shm_note_read(const struct raft_shm *shm, enum raft_shm_note_kind kind, uint64_t number,
                          char text[RAFT_SHM_NOTE_BYTES]);

#endif
