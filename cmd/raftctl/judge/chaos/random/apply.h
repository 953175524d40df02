/* SPDX-License-Identifier: MIT
 *
 * Makes the faults that the plan of `chaos` has drawn. The functions return an exit code.
 */
#ifndef RAFTCTL_CHAOS_RANDOM_APPLY_H
#define RAFTCTL_CHAOS_RANDOM_APPLY_H

#include "chaos/run.h"

/* Starts or resumes the nodes whose fault has ended (until_ms; 0 = no fault). With is_all it does
 * not wait for this end. */
int chaos_revive_nodes(struct chaos *chaos, bool is_all);

/* Starts all killed nodes with one command. A node that runs alone reaches no peer, so its
 * elections are not seen. They could raise a forgotten term above the old one. */
int chaos_start_together(struct chaos *chaos);

/* Makes the fault chaos->next. */
int chaos_make_next(struct chaos *chaos);

#endif
