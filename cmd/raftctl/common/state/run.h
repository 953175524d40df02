/* SPDX-License-Identifier: MIT
 *
 * Opens the run that a command reads: the present one, or with --previous the last that has ended.
 */
#ifndef RAFTCTL_RUN_H
#define RAFTCTL_RUN_H

#include "archive/archive.h"
#include "command/command.h"
#include "spec/summary.h"

#define PREVIOUS_OPTION FLAG_OPTION(0, "previous", "use the most recent finished run")

/* Ends the program if there is no such run. For a run without a table, call->shm is nullptr, and
 * call->view is its last stored state. */
struct raft_archive_source run_open(struct call *call);

/* Returns the run of the open table. */
struct raft_archive_source run_present(const struct call *call);

/* Prints the warning about a gap. */
void run_warn(const struct call *call, const struct raft_archive_gap *gap);

/* Gives new checks all events so far, also those that the rings have lost. */
void run_check_past(const struct raft_archive_source *source, const struct raft_view *view,
                    struct raft_view_checks *checks);

/* Describes the program and the timing of a run. */
struct raft_summary run_summary(const struct call *call, const struct raft_archive_source *source);

#endif
