/* SPDX-License-Identifier: MIT
 *
 * Decides whether raftctl would accept a command line, without running it.
 *
 * A child process rehearses the line: it goes through the dispatcher and the command's own `check`
 * (command.h), so the advice has no grammar of its own. A line that would get a warning is not
 * accepted. The state of the cluster is not considered, so an accepted line may still find no
 * leader.
 */
#ifndef RAFTCTL_ACCEPT_H
#define RAFTCTL_ACCEPT_H

#include "advice/draft.h"

/* Sorts out most drafts without a child, by the command's options, flags and number of arguments.
 */
bool accept_form(const struct draft *draft);

/* The result is also false if the command has no `check`. */
bool accept_draft(const struct draft *draft);

#endif
