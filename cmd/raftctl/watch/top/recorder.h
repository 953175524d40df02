/* SPDX-License-Identifier: MIT
 *
 * Records a running cluster for the dashboard, and so collects the moments of model->past.
 *
 * All work is done as things happen, so that going back costs nothing, however long the run is. It
 * does nothing while the cluster is idle.
 */
#ifndef RAFTCTL_TOP_RECORDER_H
#define RAFTCTL_TOP_RECORDER_H

#include "recording/table.h"
#include "state/followed_table.h"
#include "top/model.h"

/* All 0 before the first read of a run. */
struct top_recorder {
    struct raft_recording_table table;
    uint64_t activity; /* of the cluster, at the last read */
    uint64_t narrated; /* the elections up to the moment with this number need no further read */
};

/* Call it after the model has got the new events. The table must be mapped. */
void top_recorder_read(struct top_recorder *recorder, const struct followed_table *table,
                       struct top_model *model);

void top_recorder_close(struct top_recorder *recorder);

#endif
