/* SPDX-License-Identifier: MIT
 *
 * The parts of `help` that errors and the completion use.
 */
#ifndef RAFTCTL_CMD_HELP_H
#define RAFTCTL_CMD_HELP_H

struct call;

/* For a word that is like no command: prints to stderr where the help mentions it, and the commands
 * to begin with. */
void help_print_orientation(const char *word);

/* Prints each command, topic and page on a line, for the completion of `help`. */
void help_print_names(struct call *call);

#endif
