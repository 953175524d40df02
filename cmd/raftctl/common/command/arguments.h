/* SPDX-License-Identifier: MIT
 *
 * Building blocks for the `check` of a command (command.h).
 *
 * An argument may refer to something outside the line, such as a node or a file. A real call looks
 * it up in `run`, so these functions do nothing there. A rehearsal has no `run`, so they look it up
 * in its place, and end the rehearsal if it is missing.
 */
#ifndef RAFTCTL_ARGUMENTS_H
#define RAFTCTL_ARGUMENTS_H

#include "command/command.h"

/* These accept nullptr, for an option that is not given. */
void check_target(const struct call *call, const char *text);
void check_node(const struct call *call, const char *text); /* a target of one node */
void check_file(const struct call *call, const char *path); /* one that the command reads */

/* The following are whole checks. */

/* For a command whose tables of options and numbers of arguments are its whole grammar. */
void check_nothing_more(struct call *call);

/* For commands whose arguments are all of one kind. */
void check_targets(struct call *call);
void check_nodes(struct call *call);
void check_files(struct call *call);

/* For a command that only prints, and needs no cluster. A rehearsal runs it. */
void check_by_running(struct call *call);

/* Warns if a list of targets probably selects more nodes than the user means, as in "leader 5" or
 * "all followers". argv has the words as they were typed. */
void arguments_warn_of_victims(const struct call *call, int argc, char *const *argv);

#endif
