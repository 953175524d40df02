/* SPDX-License-Identifier: MIT
 *
 * Finds out which message of Raft a program's message is, from its type and its keys.
 */
#ifndef RAFT_PROGRAM_TYPES_H
#define RAFT_PROGRAM_TYPES_H

#include "program/keys.h"

/* Lists the keys of the body. Rust writes an enum as {"payload": {"VoteRequest": {..}}}, often with
 * one type for all messages. "VoteRequest" then replaces message->type, unless that is known. */
void raft_program_list_body(struct raft_program_message *message,
                            const struct raft_program_names *names, struct raft_program_keys *keys);

/* Returns RAFT_PROGRAM_FIELD_COUNT if it is no message of Raft. */
enum raft_program_field raft_program_find_type(const struct raft_program_message *message,
                                               const struct raft_program_keys *keys);

#endif
