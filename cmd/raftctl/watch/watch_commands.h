/* SPDX-License-Identifier: MIT
 *
 * The commands of the wing `watch`. To learn what a command does, test its flags instead.
 */
#ifndef RAFTCTL_WATCH_COMMANDS_H
#define RAFTCTL_WATCH_COMMANDS_H

#include "command/command.h"

extern const struct command command_check, command_events, command_inspect, command_log,
    command_logs, command_report, command_status, command_timeline, command_top, command_trace,
    command_web;

#endif
