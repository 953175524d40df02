/* SPDX-License-Identifier: MIT
 *
 * The script of a repair: how the leader brings the logs of followers in line with its own, one
 * follower after the other. It shows the rejected appends, the step back, the deleted entries, and
 * the entries or the snapshot that arrive. Consecutive messages of one kind share a step.
 *
 * A follower is part of it if it could not answer when the watch began, or if it has rejected an
 * append since. Its repair ends when it confirms the entries that the leader had at that time.
 */
#ifndef RAFT_NARRATOR_REPAIR_H
#define RAFT_NARRATOR_REPAIR_H

#include "narrator/script.h"
#include "narrator/watch.h"
#include "view/runs.h"

struct raft_repair_logs {
    const struct raft_runs *before; /* of all nodes when the watch began, by slot */
    const struct raft_runs *leader; /* the present log of the view's leader, which must exist */
};

/* Replaces the script. It stays empty if no log was repaired. Returns false if a node that can
 * answer the leader has not caught up yet. */
bool raft_repair_narrate(struct raft_script *script, const struct raft_watch *watch,
                         const struct raft_view *view, struct raft_repair_logs logs);

#endif
