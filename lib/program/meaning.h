/* SPDX-License-Identifier: MIT
 *
 * Finds out what a message of a user's own program means for Raft.
 */
#ifndef RAFT_PROGRAM_MEANING_H
#define RAFT_PROGRAM_MEANING_H

#include "program/message.h"

/* Sets message->meaning from message->json; it may be called again for the same message. `type` is
 * the type to read it as, such as RAFT_PROGRAM_REQUEST_VOTE_REPLY. With RAFT_PROGRAM_FIELD_COUNT
 * the type is found from the message's name or keys. */
void raft_program_find_meaning(struct raft_program_message *message,
                               const struct raft_program_names *names,
                               enum raft_program_field type);

/* Returns the key of a field as the program writes it; "" = none. Skips nested objects. */
const char *raft_program_find_key(const struct raft_json *body,
                                  const struct raft_program_names *names,
                                  enum raft_program_field field);

/* For entries that are arrays, such as [3, "x"]: returns the position of the term in them. The
 * terms must not fall, and must lie between the previous entry's term and the message's term.
 * Returns SIZE_MAX if no position fits, or several with different numbers. If entry_term names a
 * position, only that one is tried. Sets message->term_place. */
size_t raft_program_find_term_place(const struct raft_json *list,
                                    const struct raft_program_names *names,
                                    struct raft_program_message *message);

#endif
