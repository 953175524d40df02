/* SPDX-License-Identifier: MIT
 *
 * Decides whether a shortened story has moved a fault to before the cluster has formed.
 *
 * Many correct servers need all their peers for the very first start. A story that kills a node
 * before that fails whether or not the bug of the long story is there.
 */
#ifndef RAFT_SEARCH_FORMATION_H
#define RAFT_SEARCH_FORMATION_H

#include "search/run.h"

struct raft_search_played {
    const char *story; /* each line is a command */
    const struct raft_search_run *run;
};

/* Returns whether each fault that precedes the first leader in `shorter` does so in `original` too.
 * For a failure of liveness, the same must hold for the first `verify` that has passed. */
bool raft_search_keeps_formation(struct raft_search_played original,
                                 struct raft_search_played shorter);

#endif
