/* SPDX-License-Identifier: MIT
 *
 * Chooses at most three likely causes of a wrong answer or a lost write, one on each line.
 */
#ifndef RAFTCTL_CHAOS_CAUSES_H
#define RAFTCTL_CHAOS_CAUSES_H

#include "chaos/run.h"

enum { CHAOS_CAUSES_BYTES = 640 };

/* signs is a mask of enum chaos_sign. */
void chaos_causes_of_answers(const struct chaos *chaos, uint32_t signs,
                             char text[CHAOS_CAUSES_BYTES]);
void chaos_causes_of_loss(const struct chaos *chaos, char text[CHAOS_CAUSES_BYTES]);

#endif
