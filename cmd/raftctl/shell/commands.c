/* SPDX-License-Identifier: MIT
 *
 * The table of all commands, and the options that all of them have.
 */
#include "command/command.h"
#include "judge_commands.h"
#include "run_commands.h"
#include "shell_commands.h"
#include "watch_commands.h"

const struct command *const commands[] = {
    &command_up,        &command_down,       &command_ls,          &command_use,
    &command_path,      &command_config,     &command_export,      &command_connect,
    &command_start,     &command_stop,       &command_restart,     &command_member,
    &command_transfer,  &command_campaign,   &command_snapshot,    &command_backup,
    &command_restore,   &command_kill,       &command_pause,       &command_resume,
    &command_partition, &command_link,       &command_disk,        &command_clock,
    &command_heal,      &command_faults,     &command_chaos,       &command_freeze,
    &command_thaw,      &command_step,       &command_held,        &command_break,
    &command_continue,  &command_poke,       &command_rate,        &command_status,
    &command_top,       &command_events,     &command_timeline,    &command_report,
    &command_trace,     &command_logs,       &command_web,         &command_log,
    &command_inspect,   &command_put,        &command_get,         &command_del,
    &command_cas,       &command_bank,       &command_queue,       &command_call,
    &command_ask,       &command_load,       &command_bench,       &command_wait,
    &command_assert,    &command_check,      &command_run,         &command_sim,
    &command_lab,       &command_completion, &command_version,     &command_help,
    &command_supervise, &command_names,      &command_chaos_guard, &command_port,
    &command_test,      &command_exec,       &command_proxy,       &command_failover,
    &command_discard,   &command_review,     &command_allow,
};

const uint32_t commands_count = sizeof commands / sizeof commands[0];

const struct option_row global_options[] = {
    {.kind = OPTION_TEXT,
     .letter = 'c',
     .name = "cluster",
     .metavar = "NAME",
     .help = "cluster to use (default: the one in ./raftctl.yaml, or the current cluster)",
     .completes = "clusters",
     .env = "RAFTCTL_CLUSTER"},
    FLAG_OPTION(0, "json", "print JSON"),
    FLAG_OPTION('q', "quiet", "print only the result, or the sequence number of a change"),
    FLAG_OPTION('v', "verbose", "print more detail"),
    {.kind = OPTION_TEXT,
     .name = "color",
     .metavar = "WHEN",
     .help = "when to use colour: auto, always or never",
     .env = "RAFTCTL_COLOR",
     .choices = "auto|always|never"},
    FLAG_OPTION('h', "help", "show help for the command"),
    FLAG_OPTION('V', "version", "print the version"),
    {.kind = OPTION_END},
};
