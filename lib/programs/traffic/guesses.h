/* SPDX-License-Identifier: MIT
 *
 * A key with an unusual name is taken for the field of Raft that its name resembles (layout.h). If
 * that guess is wrong, a correct server may be accused. So a finding names the guesses on which its
 * rule depends, and the option that replaces them.
 */
#ifndef RAFT_TRAFFIC_GUESSES_H
#define RAFT_TRAFFIC_GUESSES_H

#include "rules/verdict.h"
#include "traffic/meaning.h"

/* The first guesses in the messages of one process. Begins as zeros, and its texts are printable.
 */
struct raft_traffic_guesses {
    uint32_t fields; /* mask of those that have a key */
    char keys[RAFT_PROGRAM_FIELD_COUNT][RAFT_PROGRAM_TYPE_BYTES];
    char pre_vote[RAFT_PROGRAM_TYPE_BYTES]; /* an unknown flag of a request for votes; "" = none */
};

void raft_traffic_note_guesses(struct raft_traffic_guesses *guesses,
                               const struct raft_traffic_reading *reading,
                               const struct raft_traffic_message *message);

/* Writes the guesses on which a finding of this rule rests, as one of its causes; "" = none. */
void raft_traffic_explain_guesses(const struct raft_traffic_guesses *guesses,
                                  enum raft_program_rule rule, char *text, size_t bytes);

#endif
