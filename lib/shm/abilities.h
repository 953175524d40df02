/* SPDX-License-Identifier: MIT
 *
 * The features that the nodes of a cluster may have. The field `lacks` of the cluster's record
 * lists the missing ones. Commands check for a feature, never for the kind of node.
 */
#ifndef RAFT_SHM_ABILITIES_H
#define RAFT_SHM_ABILITIES_H

enum raft_ability {
    RAFT_CAN_MANAGE = 1 << 0,       /* poke, snapshot, transfer, campaign, member, del */
    RAFT_CAN_BREAK_INSIDE = 1 << 1, /* stop at a write, a timer or an applied entry */
    RAFT_CAN_FREEZE = 1 << 2,       /* follow the cluster's clock without a tracer */
    RAFT_CAN_DEDUPLICATE = 1 << 3,  /* apply a repeated command only once */
    RAFT_CAN_STORE_TEXT = 1 << 4,   /* keys and values need not be numbers */
    RAFT_CAN_SHOW_VALUE = 1 << 5,   /* a failed cas returns the present value, not a text */
    RAFT_CAN_DIGEST = 1 << 6,       /* publish digests, by which their states are compared */
    RAFT_PROGRAM_LACKS = 2 * RAFT_CAN_DIGEST - 1, /* a program with JSON lines lacks those above */
    RAFT_CAN_LOSE = 1 << 7,        /* messages can be lost, repeated, reordered and corrupted */
    RAFT_CAN_CUT = 1 << 8,         /* faults of links need no filter of socket calls */
    RAFT_CAN_SHOW_ROLE = 1 << 9,   /* it can become known which node leads */
    RAFT_CAN_CONTROL = 1 << 10,    /* they run here: raftctl has their processes, links and clock */
    RAFT_CAN_ASK_LEADER = 1 << 11, /* lacking CONTROL, member and transfer work by REST */
    RAFT_CAN_SHOW_VOTERS = 1 << 12, /* they show who votes; else all count as voters */
    RAFT_CAN_ALL = 2 * RAFT_CAN_SHOW_VOTERS - 1
};

#endif
