/* SPDX-License-Identifier: MIT
 *
 * The second demand after the repair of a planned situation: the nodes that follow the leader must
 * also get its entries.
 */
#ifndef RAFTCTL_CHAOS_FINAL_CATCH_UP_H
#define RAFTCTL_CHAOS_FINAL_CATCH_UP_H

#include "chaos/planned/steps.h"

/* Returns the followers that have refused the last append of their leader. */
uint64_t chaos_catch_up_find_refusing(const struct chaos_stage *stage);

/* Call it when there is a leader. If a node stays behind, it fails the present row, or skips it if
 * a correct leader could be that slow. */
void chaos_catch_up_await(struct chaos_stage *stage);

#endif
