/* SPDX-License-Identifier: MIT
 *
 * Follows the clusters that a running application needs (spec/needs.h).
 *
 * Each has a model of its own, whose name is that of the need, such as "etcd". The panes of nodes
 * and roles draw its nodes below the application's. No key acts on them.
 */
#ifndef RAFTCTL_TOP_NEEDED_H
#define RAFTCTL_TOP_NEEDED_H

#include "state/followed_table.h"
#include "top/model.h"

/* Begins as zeros. */
struct top_needed {
    uint32_t count;
    struct top_need {
        struct raft_paths paths;
        struct followed_table table;
        uint32_t bell; /* the table's counter of changes when it was read */
        struct top_model *model;
    } list[RAFT_SPEC_NEEDS_MAX];
};

/* Replaces the clusters with those that this one needs, and lends their models to `model`. */
void top_needed_open(struct top_needed *needed, const struct raft_paths *paths,
                     const struct raft_spec *spec, struct top_model *model);
void top_needed_close(struct top_needed *needed);

void top_needed_read(struct top_needed *needed);
bool top_needed_has_changed(const struct top_needed *needed);

#endif
