/* SPDX-License-Identifier: MIT
 *
 * Finds "foreign" faults: those of the user, or of another run of `chaos`. A cluster that fails a
 * test is not to blame if it had one at any time of this test. Use these functions only while the
 * run has no fault of its own.
 */
#ifndef RAFTCTL_CHAOS_FOREIGN_H
#define RAFTCTL_CHAOS_FOREIGN_H

#include "chaos/chaos_report.h"

#define CHAOS_FROZEN "n%u is frozen, so the cluster is not healed (raftctl thaw lets it go on)"

/* Call it when a test begins. Reads the view, and sets chaos->foreign and chaos->test_seq. */
void chaos_foreign_begin(struct chaos *chaos);

/* Call it when this test has failed. If there was a foreign fault, names it and returns
 * EXIT_INCONCLUSIVE. Otherwise prints nothing and returns `code`. */
int chaos_foreign_judge(const struct chaos *chaos, int code);

#endif
