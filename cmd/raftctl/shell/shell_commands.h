/* SPDX-License-Identifier: MIT
 *
 * The commands of the wing `shell`. To learn what a command does, test its flags instead.
 */
#ifndef RAFTCTL_SHELL_COMMANDS_H
#define RAFTCTL_SHELL_COMMANDS_H

#include "command/command.h"

extern const struct command command_completion, command_help, command_names, command_version;

#endif
