/* SPDX-License-Identifier: MIT
 *
 * The check for lost writes of a recipe that has put and list, such as that of a queue. The clients
 * of writers.h write unique values, and the healed cluster must list each acknowledged one.
 *
 * A list counts only if it is complete, which its `ok` rule says, and fresh. It is fresh if it has
 * a "marker", a value that was written after all others were acknowledged. A write is lost if two
 * such lists lack it, the second one after the cluster had time to settle: a queue may hide the
 * messages that it has just delivered. For the same reason, nothing is called lost after a request
 * for the list has gone unanswered. Without a list that counts, the writes stay unread.
 */
#ifndef RAFTCTL_CHAOS_CLIENTS_LISTED_H
#define RAFTCTL_CHAOS_CLIENTS_LISTED_H

#include "chaos/run.h"

/* Tries put and list before the first fault, and ends the program if they do not work together.
 * Returns the exit code of the checks. */
int chaos_list_try(struct chaos *chaos);

/* Ends the writes, looks them up, and fills chaos->acked and chaos->list. Returns an exit code. */
int chaos_list_check(struct chaos *chaos);

#endif
