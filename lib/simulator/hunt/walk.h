/* SPDX-License-Identifier: MIT
 *
 * A "walk" is a short story without a plan. It has a few rounds, each of which makes some random
 * "moves" and then verifies the cluster, often while a minority stays down. A move is a fault, an
 * election, or an operator's request such as a transfer. Requests and waits come between the moves.
 *
 * A bug needs a few particular moves in a row, and most other moves would repair or hide it. So
 * each walk draws its own subset of the moves, and its own pace ("swarm testing", Groce et al.,
 * 2012). Most moves of a round also aim at the same two nodes: the leader and one follower, the
 * "focus".
 *
 * Short waits are counted in network hops. Many walks make all links slow, so that each step of the
 * protocol lasts long enough for a fault or a client to hit it, even if no message is decoded.
 *
 * A write to a file needs no decoding either. Some walks wait for one, and some send a read to each
 * node that has just written.
 *
 * In writer->order, the first node is the one that the walk has elected last, and the second one is
 * the focus. The cluster may have chosen another leader since then.
 */
#ifndef RAFT_HUNT_WALK_H
#define RAFT_HUNT_WALK_H

#include "hunt/steps.h"

enum { RAFT_HUNT_MOVES_MAX = 24 };

struct raft_hunt_walk {
    struct story_writer *writer;

    /* Drawn once for each walk. */
    uint32_t weights[RAFT_HUNT_MOVES_MAX]; /* of the moves; 0 = the walk does not use it */
    raft_time hop_ms;                      /* how long a message travels */
    uint32_t request_percent;              /* of the moves that a request follows */
    uint32_t timeout_percent;              /* of the waits that let timers expire */
    uint32_t slow_percent;                 /* of the rounds that begin with a slow disk */
    uint32_t stall_percent;                /* of the moves before which one access becomes slow */
    uint32_t write_percent; /* of the short waits that end when a node writes a file */
    bool has_readers;
    bool may_crash;
    bool may_delay; /* it may hold messages back, or delay them for long */

    /* The present round. */
    unsigned key;      /* that its clients write and read */
    raft_time sync_ms; /* of the newest slow disk; 0 = there is none */
    uint32_t damage;   /* the faults that are in force: a mask of enum raft_hunt_damage */
    bool has_held;     /* messages were held in this round or an earlier one */
};

/* What lasts until a step ends it. */
enum raft_hunt_damage {
    RAFT_HUNT_HEALABLE = 1 << 0, /* cut and slow links */
    RAFT_HUNT_HELD = 1 << 1,
    RAFT_HUNT_DROPPED = 1 << 2,
    RAFT_HUNT_DOWN = 1 << 3,
    RAFT_HUNT_PAUSED = 1 << 4,
    RAFT_HUNT_SLOW_DISKS = 1 << 5
};

/* walk.c: sets may_crash and may_delay. */
void raft_hunt_choose_faults(struct raft_hunt_walk *walk);

/* moves.c */

/* Sets walk->weights. */
void raft_hunt_choose_moves(struct raft_hunt_walk *walk);
/* Writes a move, and the requests and the wait that follow it. */
void raft_hunt_move(struct raft_hunt_walk *walk);
/* Ends this kind of damage, if it is in force. */
void raft_hunt_repair(struct raft_hunt_walk *walk, enum raft_hunt_damage damage);
/* Makes the disk of one node slow, or all disks. */
void raft_hunt_slow_disks(struct raft_hunt_walk *walk);
/* Makes the focus the first node of the order, and chooses a new focus. */
void raft_hunt_promote_focus(struct story_writer *writer);

/* pace.c */

/* Sends several writes at once to the leader. */
void raft_hunt_burst(struct story_writer *writer);
void raft_hunt_request(struct raft_hunt_walk *walk);
/* Waits until a message is halfway through one of its next few hops, or a node writes a file. */
void raft_hunt_wait_hops(struct raft_hunt_walk *walk);
/* Waits for some hops, a sync, an event, some heartbeats or an election timeout. */
void raft_hunt_wait(struct raft_hunt_walk *walk);
/* Sends a request at each of the next few hops. */
void raft_hunt_volley(struct raft_hunt_walk *walk);

#endif
