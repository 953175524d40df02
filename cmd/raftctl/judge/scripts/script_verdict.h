/* SPDX-License-Identifier: MIT
 *
 * The period (review/period.h) of a script: its own cluster, and each one that a command uses, from
 * then on. A crash or a violation in it fails the script, unless the script expects it.
 */
#ifndef RAFTCTL_SCRIPT_VERDICT_H
#define RAFTCTL_SCRIPT_VERDICT_H

#include "review/period.h"
#include "scripts/script.h"

void script_verdict_begin(struct period *period, const struct call *call);

/* Call it before a command runs. Returns the position in the ledger at which the line begins. */
size_t script_verdict_before(struct period *period, const struct call *call,
                             const struct script_line *line, const struct raft_words *words);

/* Excuses the problems that explain the expected failure of the line at this position. */
void script_verdict_excuse(struct period *period, const struct call *call,
                           const struct command *command, int code, size_t first);

/* Prints the remarks and problems. Returns why the script fails, or nullptr if none of them fails
 * it. */
const char *script_verdict_end(struct period *period, const struct call *call);

#endif
