/* SPDX-License-Identifier: MIT
 *
 * Shows which entries are committed and which will be overwritten. Works only while time is
 * stopped: otherwise the terms of the nodes come from different moments.
 */
#ifndef RAFTCTL_TOP_LOGS_H
#define RAFTCTL_TOP_LOGS_H

#include "recorder/reasons.h"
#include "top/model.h"

/* Writes the sentence about the entries under the present leader (recorder/scene.h). False: there
 * is no leader, time goes on, or there is nothing to say. */
bool top_logs_explain(const struct top_model *model, struct raft_reason *reason);

/* Will the present leader overwrite or remove this entry of a node, of this term? */
bool top_logs_is_doomed(const struct top_model *model, raft_index index, raft_term term);

#endif
