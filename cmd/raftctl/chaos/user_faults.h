/* SPDX-License-Identifier: MIT
 *
 * Finds "foreign" faults: those of the user, or of another run of `chaos`. A cluster is not to
 * blame for a standstill if, at any time of the test, it had such a fault that can explain it. Call
 * these functions only while no fault of this run is active.
 */
#ifndef RAFTCTL_CHAOS_USER_FAULTS_H
#define RAFTCTL_CHAOS_USER_FAULTS_H

#include "chaos/run.h"

#define CHAOS_FROZEN "n%u is frozen, so the cluster is not healed (raftctl thaw lets it go on)"

/* Call it when a test begins. Reads the view, and sets foreign, is_excused and test_seq. */
void chaos_foreign_begin(struct chaos *chaos);

/* Describes a fault of the view that can explain a standstill. text has CHAOS_FOREIGN_BYTES. */
bool chaos_foreign_find_present(const struct chaos *chaos, char *text);

/* Describes the first fault after chaos->test_seq that may explain a standstill. This function may
 * be called during a fault of the run. text has CHAOS_FOREIGN_BYTES. */
bool chaos_foreign_find_event(const struct chaos *chaos, char *text);

/* Call it when this test ends in a standstill. Names a foreign fault, if there is one. Returns
 * EXIT_INCONCLUSIVE if it can explain the standstill, otherwise EXIT_NOT_LIVE. */
int chaos_foreign_judge(const struct chaos *chaos);

#endif
