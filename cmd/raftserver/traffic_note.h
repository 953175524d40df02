/* SPDX-License-Identifier: MIT
 *
 * What a node tells the other nodes and the commands about its traffic. It is the node's note
 * CHECKED, which outlasts its process. Beside the reason of each check that is not made, it has:
 *
 *     format   of the messages of Raft, if one was understood
 *     unread   why some bytes were not read
 *     hints    for each field or type that was not found: a message that may have it
 *     group    the only Raft group that is shown, if messages name one
 *     claims   of the newest terms that the node has led (traffic/claims.h), oldest first
 *     mixed    a sentence, if the messages have looked like those of several groups
 */
#ifndef RAFTSERVER_TRAFFIC_NOTE_H
#define RAFTSERVER_TRAFFIC_NOTE_H

#include "traffic/meaning.h"

void traffic_note_open(void);
void traffic_note_close(void);

/* Notes what was understood of a message, and what not. */
void traffic_note_message(const struct raft_traffic_reading *reading,
                          const struct raft_traffic_message *message);
/* had_messages: the connection has carried messages of Raft, so further ones are missed. */
void traffic_note_unread(raft_id peer, const char *why, bool had_messages);
void traffic_note_mixed(void);
/* Whether any node has proved two leaders in a term. */
bool traffic_note_has_verdict(void);
/* Whether this group is shown. The first one that any node has seen is. */
bool traffic_note_shows_group(const char *group);
/* Takes over a claim, and compares it with those of the other nodes. */
void traffic_note_claim(struct raft_json *claim);

#endif
