/* SPDX-License-Identifier: MIT
 *
 * Describes Raft's messages in the words of the paper, for steps, held messages, breakpoints and
 * the dashboard. gate.h has the compact notation, which is for JSON, traces and diagrams.
 *
 * Fields that could not be read from the message of a user's program are left out.
 */
#ifndef RAFT_GATE_WORDING_H
#define RAFT_GATE_WORDING_H

#include "gate/gate.h"

/* Returns "RequestVote", "heartbeat", "AppendEntries reply" and so on. */
const char *raft_wording_name(const struct raft_message *message);

/* Writes what a message says, beginning with its outcome: "accepted up to entry 3; term 1". */
void raft_wording_content(const struct raft_message *message, char *text, size_t bytes);

/* Writes the name, the peer and the content: "PreVote reply from n2: granted". */
void raft_wording_message(const struct raft_message *message, bool is_outgoing, raft_id peer,
                          char *text, size_t bytes);

/* The same for any packet, and for any input that waits at a gate. */
void raft_wording_packet(const struct raft_packet *packet, bool is_outgoing, char *text,
                         size_t bytes);
void raft_wording_input(const struct raft_gate_message *input, char text[RAFT_GATE_TEXT]);

#endif
