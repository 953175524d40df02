/* SPDX-License-Identifier: MIT
 *
 * The newest messages between the nodes of a running cluster, as `raftctl trace` shows them. The
 * nodes write them only while a dashboard shows them.
 */
#ifndef RAFTCTL_TOP_TAP_H
#define RAFTCTL_TOP_TAP_H

#include "spec/paths.h"
#include "top/model.h"

struct top_tap {
    struct raft_shm *shm; /* mapped for writing; nullptr = not yet */
};

/* Maps the status table if necessary. Replaces the list in model->details. */
void top_tap_read(struct top_tap *tap, const struct raft_paths *paths, struct top_model *model);
void top_tap_close(struct top_tap *tap);

#endif
