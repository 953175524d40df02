/* SPDX-License-Identifier: MIT
 *
 * Chooses at most three likely causes of a wrong answer or a lost write, one on each line.
 */
#ifndef RAFTCTL_CHAOS_CAUSES_H
#define RAFTCTL_CHAOS_CAUSES_H

#include "chaos/run.h"

enum { CHAOS_CAUSES_BYTES = 768 };

/* zero_us is the wall time from which the times of the answers count. */
void chaos_causes_of_answers(const struct chaos *chaos, const struct chaos_answers *answers,
                             uint64_t zero_us, char text[CHAOS_CAUSES_BYTES]);
/* For a stale read at a leader that the run has deposed. */
void chaos_causes_of_late_read(const struct chaos *chaos, char text[CHAOS_CAUSES_BYTES]);
/* restarts is chaos_count_restarts() at the time of the first write. */
void chaos_causes_of_loss(const struct chaos *chaos, uint64_t restarts,
                          char text[CHAOS_CAUSES_BYTES]);

#endif
