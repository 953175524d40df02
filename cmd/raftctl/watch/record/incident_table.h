/* SPDX-License-Identifier: MIT
 *
 * The table of failovers and outages (timeline/incidents.h). The terminal and the report get their
 * cells and summaries from the same code, so they cannot disagree.
 */
#ifndef RAFTCTL_INCIDENT_TABLE_H
#define RAFTCTL_INCIDENT_TABLE_H

#include "command/command.h"
#include "timeline/incidents.h"

/* Prints the table, if it has any rows, and its summary lines. */
void incident_table_print(const struct call *call, const struct raft_timeline *timeline);

/* Prints only the table. There must be at least one incident. */
void incident_table_print_rows(const struct call *call, const struct raft_incidents *incidents,
                               FILE *file);

/* Adds "incidents" and "leaderless" to the data of a report. `view` is as for
 * raft_timeline_outages(). */
void incident_table_add_json(const struct raft_timeline *timeline, const struct raft_view *view,
                             struct raft_json *json);

/* Adds "outage" with the length and the cause of the newest outage, if there was one. One that may
 * still turn out to be a handover is left out. */
void incident_table_add_last_outage(const struct raft_timeline *timeline,
                                    const struct raft_view *view, struct raft_json *json);

#endif
