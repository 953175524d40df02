/* SPDX-License-Identifier: MIT
 *
 * Finds the faults of the user, or of another run of `chaos`. A cluster is not to blame for a
 * standstill if, at any time of the test, it had such a fault that can explain it. A fault of a
 * named client never counts. Each `text` has CHAOS_USER_FAULT_BYTES.
 *
 * The faults of a planned situation are told from those of the user. Random faults are not, so do
 * not call these functions while one is active.
 */
#ifndef RAFTCTL_CHAOS_USER_FAULTS_H
#define RAFTCTL_CHAOS_USER_FAULTS_H

#include "chaos/run.h"

#define CHAOS_FROZEN "n%u is frozen, so the cluster is not healed (resume it with raftctl thaw)"

enum chaos_fault_filter {
    CHAOS_SEVERE_FAULTS, /* those that can explain a standstill */
    CHAOS_ALL_FAULTS     /* also mild links, and breakpoints that may act later */
};

/* Describes an active fault that the user has set. Returns false if there is none. */
bool chaos_user_faults_find(const struct chaos *chaos, enum chaos_fault_filter filter, char *text);

/* Describes the first fault after chaos->test_seq that may explain a standstill. */
bool chaos_user_faults_find_event(const struct chaos *chaos, char *text);

/* Call it when a test begins. Reads the view, and sets user_fault, is_excused and test_seq. */
void chaos_user_faults_begin(struct chaos *chaos);

/* Call it when this test ends in a standstill. Names a fault of the user, if there is one. Returns
 * EXIT_INCONCLUSIVE if it can explain the standstill, otherwise EXIT_NOT_LIVE. */
int chaos_user_faults_judge(const struct chaos *chaos);

#endif
