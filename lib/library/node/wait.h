/* SPDX-License-Identifier: MIT
 *
 * Says why a node must wait because of its data folder, that of another node (folders.h) or a
 * leader's snapshot, and whether it keeps up with the leader.
 */
#ifndef RAFT_NODE_WAIT_H
#define RAFT_NODE_WAIT_H

#include "node/node.h"

/* "It" is this node, and "peer" the field of raft_node_wait. copies.c explains copies. */
enum raft_wait_kind {
    RAFT_WAIT_NOTHING,
    RAFT_WAIT_LISTENS,   /* it is empty, and listens for a cluster that exists */
    RAFT_WAIT_MAJORITY,  /* it is empty; the founder peer has not reported to be empty */
    RAFT_WAIT_ALL,       /* the same, if all known nodes must be empty */
    RAFT_WAIT_LEADER,    /* its folder has no vote, and no leader is known */
    RAFT_WAIT_VOTE,      /* its folder has no vote, and peer leads */
    RAFT_WAIT_VOTERS,    /* no leader is known, and the folder of peer has no vote */
    RAFT_WAIT_COPY,      /* no leader is known, and the folder of peer may be an older copy */
    RAFT_WAIT_ALONE,     /* the same with RAFT_COPIES_ASSUME, where peer is the only member */
    RAFT_WAIT_ABSENT,    /* copies wait for the member peer */
    RAFT_WAIT_SILENT,    /* copies wait for peer, which is no member */
    RAFT_WAIT_AHEAD,     /* peer is no voter, and has entries that a copy lacks */
    RAFT_WAIT_JOINS,     /* it is a new member, and peer leads */
    RAFT_WAIT_FOREIGN,   /* peer has the data of another founding */
    RAFT_WAIT_OLDER,     /* peer has an older version, which sends no folder id */
    RAFT_WAIT_ELECTED,   /* it has won a unanimous election */
    RAFT_WAIT_RESTORES,  /* it founds the cluster anew from its own data */
    RAFT_WAIT_UPGRADE,   /* it leads a cluster without folder ids; the voter peer is silent */
    RAFT_WAIT_RECOVERED, /* it was recovered, and listens for a cluster that still serves */
    RAFT_WAIT_RIVAL,     /* it was recovered, and peer has another history that can serve */
    RAFT_WAIT_YIELDED,   /* the same, but that history is silent and may return */
    RAFT_WAIT_BACKUP,    /* it is empty, because its recovery has not finished */
    RAFT_WAIT_EMPTY,     /* it is empty, is no founder, and knows no leader; set by the server */
    RAFT_WAIT_REPAIRS,   /* its disk has lost entries, and no leader is known; set by the server */
    RAFT_WAIT_OVERSIZE,  /* the snapshot of peer is too large to fetch; only for observers */
    RAFT_WAIT_UNUSABLE   /* it cannot load the snapshot of peer; only for observers */
};

struct raft_node_wait {
    enum raft_wait_kind kind;
    raft_id peer;
};

struct raft_node_wait raft_node_wait(struct raft_node *node);

/* With RAFT_WAIT_MAJORITY or RAFT_WAIT_ALL, lists all nodes that have not reported to be empty, and
 * returns their number. The wait's peer is the first of them. */
uint32_t raft_node_list_missing(struct raft_node *base, raft_id missing[RAFT_NODES_MAX]);

/* Whether an unregistered node with this wait is kept from voting by its data folder. */
static inline bool raft_node_wait_is_for_vote(enum raft_wait_kind kind)
{
    return kind == RAFT_WAIT_LEADER || kind == RAFT_WAIT_VOTE || kind == RAFT_WAIT_BACKUP ||
           (kind >= RAFT_WAIT_COPY && kind <= RAFT_WAIT_AHEAD);
}

/* Sets the nodes whose addresses the host has not all tried yet. Their silence proves nothing, so
 * the node goes on listening until each has answered or is removed from this set. The host tries
 * all addresses again each time that the node reports RAFT_WAIT_LISTENS. */
void raft_node_await_search(struct raft_node *node, const struct raft_config *nodes);

/* Whether the node's data folder has an id, but no vote. */
bool raft_node_is_unregistered(const struct raft_node *node);

/* Returns the id of the founding that the node has stored; 0 = none. */
uint64_t raft_node_founding(const struct raft_node *node);

/* Call it before the start if an earlier process reported RAFT_WAIT_RIVAL while it had this
 * founding, and no RAFT_WAIT_NOTHING after that. */
void raft_node_recall_rival(struct raft_node *base, uint64_t founding);

enum { RAFT_NODE_WAIT_TEXT = 192 };
/* Writes what is missing. advice.h adds what to do. */
void raft_node_wait_text(const struct raft_node_wait *wait, char *text, size_t bytes);

/* As raft_node_query(), but the app is not asked, and the result is empty. */
void raft_node_probe(struct raft_node *node, raft_node_done done, void *context);

/* Whether a read waits for entries that the leader has committed and this node has not applied. */
bool raft_node_is_behind(const struct raft_node *node);

/* Answers all requests that wait, when a node that was started will not run again. */
void raft_node_abandon(struct raft_node *node);

#endif
