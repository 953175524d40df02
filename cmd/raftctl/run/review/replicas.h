/* SPDX-License-Identifier: MIT
 *
 * Compares the data of socket servers through the steps `hash` and `position` of their recipe.
 *
 * A "revision" counts the changes of a node's data. Two nodes differ if they have different hashes
 * at one revision and on one basis, or different revisions at one applied index. A difference
 * counts only if a second reading of both nodes repeats the first, and neither has restarted.
 *
 * A hash reads all of the data, so nodes are asked only when a command needs a verdict. Only
 * voters that run and answer are asked, and none while the cluster is split.
 */
#ifndef RAFTCTL_REVIEW_REPLICAS_H
#define RAFTCTL_REVIEW_REPLICAS_H

#include "command/command.h"
#include "view/checks.h"

enum replicas_result {
    REPLICAS_UNSUPPORTED, /* the cluster has no hash step, or runs elsewhere */
    REPLICAS_UNKNOWN,
    REPLICAS_EQUAL, /* at least two nodes are, and no node is known to differ */
    REPLICAS_DIFFERENT
};

struct replicas {
    enum replicas_result result;
    char text[512];     /* what was found, or why nothing was */
    char gap[400];      /* why a node that was asked has not been compared; "" = there is none */
    bool is_unanswered; /* that node has not responded, so another attempt may compare it */
    char omitted[1024]; /* names each member that was not compared, and why; "" = there is none */
};

enum replicas_pace {
    REPLICAS_PATIENTLY,
    /* Leaves out the nodes whose last probe has failed, but waits for one that is just starting. */
    REPLICAS_QUICKLY
};

/* Compares the nodes of the open cluster. Stores a difference as a verdict of
 * state_machine_safety. */
struct replicas replicas_compare(struct call *call, enum replicas_pace pace);

/* Does the same, or without a hash step awaits the probes' comparison (digests.h). */
struct replicas replicas_review(struct call *call, enum replicas_pace pace);

/* Reviews the replicas, and then reads the checks again. */
void replicas_check(struct call *call, enum replicas_pace pace, struct raft_view_checks *checks);

/* Returns why the node cannot be asked, or nullptr if it can. */
const char *replicas_find_obstacle(const struct raft_view_node *node, enum replicas_pace pace);

#endif
