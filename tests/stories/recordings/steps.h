/* SPDX-License-Identifier: MIT
 *
 * Reads the steps of a recording, for tests.
 */
#ifndef TESTS_RECORDINGS_STEPS_H
#define TESTS_RECORDINGS_STEPS_H

#include "recording/internal.h"

/* Finds the sentence and the reason of a step. Without such a step, *text is "" and *why nullptr.
 */
static inline void read_step(const struct raft_recording *recording, size_t step, const char **text,
                             const char **why)
{
    *text = "";
    *why = nullptr;
    for (size_t i = 0; i < recording->finished_end; i++) {
        if (recording->changes[i].kind == RAFT_RECORDING_SENTENCE && step-- == 0) {
            *text = recording->changes[i].text;
            *why = recording->changes[i].why;
            return;
        }
    }
}

#endif
