/* SPDX-License-Identifier: MIT */
#ifndef RAFT_TESTS_CHECK_SENTENCE_H
#define RAFT_TESTS_CHECK_SENTENCE_H

#include "recording/internal.h"
#include "sim/internal.h"

/* Compares the facts of a step and the claim of its reason with its picture, and with what the
 * checkers of the world know. Prints what is wrong. It does not read the sentences. */
bool check_sentence(const struct raft_recording *recording, const struct raft_describe *tell,
                    const struct raft_sim *world);

/* Returns whether steps of all kinds and with all claims were checked. */
bool check_sentence_saw_all(void);

#endif
