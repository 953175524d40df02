/* SPDX-License-Identifier: MIT
 *
 * Decides whether raftctl would accept a command line, without running it.
 *
 * The options go through the real parser. The arguments go through the parsers of their kind, which
 * the command's `completes` names: targets, faults, conditions and so on. The state of the cluster
 * is not considered, so an accepted line may still find no leader.
 */
#ifndef RAFTCTL_ACCEPT_H
#define RAFTCTL_ACCEPT_H

#include "advice/draft.h"

/* Words such as FILE and NODE stand for what the user must fill in, and fit anywhere. */
bool accept_draft(const struct draft *draft);

/* Has the option a limited set of values, and is this word one of them? */
bool accept_is_known_value(const struct option_row *row, const char *word);

#endif
