/* SPDX-License-Identifier: MIT
 *
 * Keeps what this node tells the others and the commands about its traffic (traffic/note.h).
 */
#ifndef RAFTSERVER_TRAFFIC_NOTE_H
#define RAFTSERVER_TRAFFIC_NOTE_H

#include "traffic/examiner.h"

void traffic_note_open(void);
/* Writes the note again. Call it when another part has changed what the checks cover. */
void traffic_note_write(void);

/* Creates an examiner that shares its record through the note, and publishes its findings. */
struct raft_traffic_examiner *traffic_note_create_examiner(struct raft_traffic_state *state);

/* Notes what was understood of a message, and what not. */
void traffic_note_message(const struct raft_traffic_reading *reading,
                          const struct raft_traffic_message *message);
/* had_messages: the connection has carried messages of Raft, so further ones are missed. */
void traffic_note_unread(raft_id peer, const char *why, bool had_messages);
void traffic_note_needs_proto(const char *why);
void traffic_note_mixed(void);
/* Whether any node has proved that its elections are not safe. */
bool traffic_note_has_verdict(void *context);
/* Whether this group is shown. The first one that any node has seen is. */
bool traffic_note_shows_group(void *context, const char *group);

#endif
