/* SPDX-License-Identifier: MIT
 *
 * Tries put, get and cas of a recipe before the first fault. A wrong rule gives wrong answers, and
 * these would be taken for a mistake of the server.
 */
#ifndef RAFTCTL_CHAOS_CLIENTS_RECIPE_TEST_H
#define RAFTCTL_CHAOS_CLIENTS_RECIPE_TEST_H

#include "chaos/run.h"

/* Ends the program if the answers do not fit together, or if none comes in time. Returns the exit
 * code of the checks. The time of the run begins afterwards. Call chaos_user_faults_begin() first.
 */
int chaos_trial(struct chaos *chaos);

#endif
