/* SPDX-License-Identifier: MIT
 *
 * The part of `help` that an error uses.
 */
#ifndef RAFTCTL_CMD_HELP_H
#define RAFTCTL_CMD_HELP_H

/* For a word that is like no command: prints to stderr where the help mentions it, and the commands
 * to begin with. */
void help_print_orientation(const char *word);

#endif
