/* SPDX-License-Identifier: MIT
 *
 * What a node tells the other nodes and the commands about its server's traffic. It extends the
 * note of notes/checked.h, which outlasts the node's process. An empty text means that there is
 * none.
 */
#ifndef RAFT_TRAFFIC_NOTE_H
#define RAFT_TRAFFIC_NOTE_H

#include "notes/checked.h"
#include "traffic/claims.h"

enum { RAFT_TRAFFIC_NOTE_TEXT = RAFT_TRAFFIC_TEXT_BYTES + 64 };

/* What the user may have to name in program_fields. */
struct raft_traffic_hints {
    uint32_t found;  /* mask of the fields and types that were understood */
    uint32_t hinted; /* mask of those that have a text: a message that may contain them */
    bool has_term;   /* a request with a term was seen */
    char texts[RAFT_PROGRAM_FIELD_COUNT][RAFT_TRAFFIC_NOTE_TEXT];
};

struct raft_traffic_note {
    struct raft_note_checked checked;
    bool is_doubted[RAFT_LIVE_COUNT]; /* the check is not made although it could be */
    struct raft_traffic_record record;
    struct raft_traffic_hints hints;
    char format[RAFT_TRAFFIC_NOTE_TEXT];      /* of the messages of Raft, if one was understood */
    char unread[RAFT_TRAFFIC_NOTE_TEXT];      /* why some bytes were not read */
    char needs_proto[RAFT_TRAFFIC_NOTE_TEXT]; /* the same, if a .proto file would help */
    char group[RAFT_TRAFFIC_NOTE_TEXT];       /* the only Raft group that is shown */
    char mixed[RAFT_TRAFFIC_NOTE_TEXT];       /* a sentence, if there seem to be several groups */
};

/* Returns false if the note is too long or cannot be written. */
[[nodiscard]] bool raft_traffic_note_write(const struct raft_shm *shm, uint32_t slot,
                                           const struct raft_traffic_note *note);
/* Returns false, and zeros, if there is none. */
[[nodiscard]] bool raft_traffic_note_read(const struct raft_shm *shm, uint32_t slot,
                                          struct raft_traffic_note *note);

/* The nodes share their records as JSON, as a part of this note. */
struct raft_json *raft_traffic_write_record(const struct raft_traffic_record *record);
/* json may be nullptr. */
void raft_traffic_read_record(const struct raft_json *json, struct raft_traffic_record *record);

#endif
