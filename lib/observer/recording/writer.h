/* SPDX-License-Identifier: MIT
 *
 * Writes the changes of a recording as JSON (json.c).
 */
#ifndef RAFT_RECORDING_WRITER_H
#define RAFT_RECORDING_WRITER_H

#include "recording/internal.h"

enum { RAFT_RECORDING_ENTRIES_SHOWN = 40 }; /* of a longer run, only the last ones are written */

struct raft_recording_writer {
    const struct raft_recording *recording;
    struct raft_scene *scene; /* after the changes so far */
    struct raft_json *events;
    uint64_t begin;         /* the time that is written as 0 */
    uint64_t sides_at;      /* time of a change of sides that is not written yet; 0 = none */
    raft_term heading_term; /* the term of the last heading "Term N" */
};

void raft_recording_write_change(struct raft_recording_writer *writer,
                                 const struct raft_recording_change *change);
void raft_recording_write_part(const struct raft_recording_writer *writer, uint64_t time,
                               const char *text, bool is_term);
void raft_recording_write_members(const struct raft_recording_writer *writer, uint64_t time);
/* Writes the whole state, for a recording that begins later. */
void raft_recording_write_state(struct raft_recording_writer *writer, uint64_t time);

#endif
