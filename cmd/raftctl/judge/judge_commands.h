/* SPDX-License-Identifier: MIT
 *
 * The commands of the wing `judge`. To learn what a command does, test its flags instead.
 */
#ifndef RAFTCTL_JUDGE_COMMANDS_H
#define RAFTCTL_JUDGE_COMMANDS_H

#include "command/command.h"

extern const struct command command_allow, command_assert, command_chaos, command_discard,
    command_failover, command_lab, command_review, command_run, command_sim, command_test,
    command_wait;

#endif
