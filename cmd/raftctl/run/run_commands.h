/* SPDX-License-Identifier: MIT
 *
 * The commands of the wing `run`. To learn what a command does, test its flags instead.
 */
#ifndef RAFTCTL_RUN_COMMANDS_H
#define RAFTCTL_RUN_COMMANDS_H

#include "command/command.h"

extern const struct command command_ask, command_backup, command_bank, command_bench, command_break,
    command_call, command_campaign, command_cas, command_chaos_guard, command_clock, command_config,
    command_connect, command_continue, command_del, command_disk, command_down, command_exec,
    command_export, command_faults, command_freeze, command_get, command_heal, command_held,
    command_kill, command_link, command_load, command_ls, command_member, command_partition,
    command_path, command_pause, command_poke, command_port, command_proxy, command_put,
    command_queue, command_rate, command_restart, command_restore, command_resume, command_snapshot,
    command_start, command_step, command_stop, command_supervise, command_thaw, command_transfer,
    command_up, command_use;

#endif
