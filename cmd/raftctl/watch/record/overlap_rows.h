/* SPDX-License-Identifier: MIT
 *
 * Shows the overlaps of an application (timeline/overlaps.h) in `timeline` and in a report. Those
 * that ended before the timeline's beginning are left out.
 */
#ifndef RAFTCTL_OVERLAP_ROWS_H
#define RAFTCTL_OVERLAP_ROWS_H

#include "timeline/timeline.h"
#include "json/json.h"

void overlap_rows_add_json(const struct raft_timeline *timeline, struct raft_json *json);
void overlap_rows_print(const struct raft_timeline *timeline, FILE *out);

#endif
