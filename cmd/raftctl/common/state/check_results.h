/* SPDX-License-Identifier: MIT
 *
 * What the checks of a running cluster found, for `check` and `chaos`.
 */
#ifndef RAFTCTL_CHECK_RESULTS_H
#define RAFTCTL_CHECK_RESULTS_H

#include "command/command.h"
#include "view/checks.h"

/* The worst state of all checks. */
enum raft_live_state check_worst(const struct raft_view_checks *checks);
uint32_t check_count_failed(const struct raft_view_checks *checks);
/* Returns whether the events that the table still has show a violation. */
bool check_is_unsafe(const struct raft_shm *shm);

/* The result to print: a check that has compared nothing is "not checked". */
struct raft_live_result check_result(const struct raft_view_checks *checks,
                                     enum raft_live_check check);

/* Prints a table. */
void check_print(const struct call *call, const struct raft_view_checks *checks);
/* The same, but on a terminal one line counts the checks that can never pass (blind_spots.h). */
void check_print_briefly(const struct call *call, const struct raft_view_checks *checks);

/* Prints each failed check in full: what happened, the rule, the messages and the usual causes. */
void check_print_broken(const struct raft_view_checks *checks);

/* Prints a line for each check that could not be made. */
void check_print_unchecked(const struct raft_view_checks *checks);

/* A "doubt" is a violation that was seen, but is not proved. */
bool check_has_doubt(const struct raft_view_checks *checks);
/* Prints a line for each. */
void check_print_doubts(const struct raft_view_checks *checks);
/* Continues the line of a verdict with the checks that have one. */
void check_name_doubts(const struct raft_view_checks *checks);

/* Writes the results, the status and the events that the table still has as JSON. Returns an exit
 * code. */
int check_save(struct call *call, const struct raft_view_checks *checks,
               const struct raft_json *lost_writes /* may be nullptr */, const char *path);

#endif
