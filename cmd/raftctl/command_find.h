/* SPDX-License-Identifier: MIT
 *
 * The words of other tools for raftctl's commands. common/command.h declares the other functions of
 * command_find.c.
 */
#ifndef RAFTCTL_COMMAND_FIND_H
#define RAFTCTL_COMMAND_FIND_H

/* Returns the command, possibly with arguments, for a word such as "set"; NULL = there is none. */
const char *command_synonym(const char *word);

#endif
