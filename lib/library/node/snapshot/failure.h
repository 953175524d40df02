/* SPDX-License-Identifier: MIT
 *
 * Lets an app give up the snapshot that it is writing. The node keeps its log, and takes the next
 * snapshot after as many entries again. The host collects the reason and reports it.
 */
#ifndef RAFT_NODE_SNAPSHOT_FAILURE_H
#define RAFT_NODE_SNAPSHOT_FAILURE_H

#include "app/app.h"

struct raft_node;

enum { RAFT_SNAPSHOT_FAILURE_TEXT = 160 };

struct raft_snapshot_failure {
    raft_index index; /* of the snapshot; 0 = none has failed */
    char why[RAFT_SNAPSHOT_FAILURE_TEXT];
};

/* Marks the image behind this sink as unusable. `why` is not empty, and is copied. It has no effect
 * on a sink that is not a node's. */
void raft_snapshot_sink_fail(struct raft_app_sink *sink, const char *why);

/* Returns each failure once. False: there is no new one. */
bool raft_node_take_snapshot_failure(struct raft_node *base, struct raft_snapshot_failure *failure);

#endif
