/* SPDX-License-Identifier: MIT
 *
 * `raftctl test` accepts the options of `up` besides those in its own table.
 */
#ifndef RAFTCTL_TEST_CMD_TEST_H
#define RAFTCTL_TEST_CMD_TEST_H

#include "command/command.h"
#include "judge_commands.h"
#include "run_commands.h"

/* Returns the options that a command accepts besides those in its table, or nullptr. */
static inline const struct option_row *command_further_options(const struct command *command)
{
    return command == &command_test ? command_up.options : nullptr;
}

#endif
