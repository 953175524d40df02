/* SPDX-License-Identifier: MIT
 *
 * The advice of a waiting node: what is missing (wait.h), and the command that ends the wait. The
 * node's log, /health, /status and `raftctl status` all show this text (server/waits.c).
 */
#ifndef RAFT_NODE_ADVICE_H
#define RAFT_NODE_ADVICE_H

#include "node/wait.h"

/* How the node was started. Each way has its own commands. */
enum raft_advice_host {
    RAFT_ADVICE_EMBEDDED,
    RAFT_ADVICE_RAFTNODE,   /* by systemd, in a container or by hand */
    RAFT_ADVICE_SUPERVISED, /* by raftctl up */
    RAFT_ADVICE_CONFIG      /* raftnode CONFIG INDEX */
};

/* The node that gives the advice. A text that is not known is nullptr, and gets a placeholder. */
struct raft_advice_node {
    enum raft_advice_host host;
    raft_id id;
    const char *folder;   /* its data folder */
    const char *spec;     /* its cluster.json */
    const char *endpoint; /* HOST:PORT */
    const char *missing;  /* the nodes that a founding waits for; nullptr = the peer of the wait */
    bool lacks_vote;      /* it is a voter, but its folder has no vote */
};

enum { RAFT_ADVICE_TEXT = 1024 };

/* A command is never cut: paths that do not fit get placeholders too. */
void raft_node_advice(const struct raft_node_wait *wait, const struct raft_advice_node *node,
                      char text[RAFT_ADVICE_TEXT]);

#endif
