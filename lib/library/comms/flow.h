/* SPDX-License-Identifier: MIT
 *
 * Flow control for a snapshot download: how many bytes may be in flight (the window), and how large
 * each chunk ("piece") is.
 *
 * The rate of a link and the cause of a loss are unknown. So the values are found by trials: one is
 * changed for some round trips, and the change stays if it helps. A larger window must raise the
 * rate clearly; a smaller one must not lower it.
 *
 * - Random loss affects all window sizes equally, so it does not shrink the window.
 * - On a saturated link a larger window gives no higher rate. So the link's queue does not grow,
 *   and votes and heartbeats still pass.
 * - IP fragments a large piece, and one lost fragment loses the whole piece. On such a network
 *   smaller pieces give a higher rate.
 *
 * The trials never end, so the values follow a link that changes.
 */
#ifndef RAFT_COMMS_FLOW_H
#define RAFT_COMMS_FLOW_H

#include "raft/types.h"

enum {
    RAFT_FLOW_PIECE_MIN = 1024, /* all pieces are multiples of it */
    RAFT_FLOW_PIECE_MAX = 32 * 1024,
    RAFT_FLOW_WINDOW_MIN = 2 * 1024,
    RAFT_FLOW_WINDOW_MAX = 4 * 1024 * 1024
};

enum raft_flow_trial {
    RAFT_FLOW_BOTH_LARGER, /* larger window and larger pieces */
    RAFT_FLOW_WIDER,       /* larger window */
    RAFT_FLOW_NARROWER,    /* smaller window */
    RAFT_FLOW_SMALLER_PIECES,
    RAFT_FLOW_LARGER_PIECES,
    RAFT_FLOW_TRIALS
};

struct raft_flow_size {
    uint32_t window;    /* bytes on their way */
    uint32_t piece_max; /* pieces are smaller if the window is small */
};

struct raft_flow {
    struct raft_flow_size size;   /* at present */
    struct raft_flow_size proven; /* before the trial */
    uint64_t rate;                /* bytes per second with `proven` */
    enum raft_flow_trial trial;   /* the present one, or the next one */
    bool is_trying;
    uint32_t failures; /* consecutive trials that did not help */
    uint32_t rest;     /* samples until the next trial */

    /* The current sample: a measurement of the rate over whole round trips. */
    raft_time changed; /* answers to requests sent before this time are ignored */
    raft_time begin;   /* 0 = it has not begun */
    raft_time round;   /* when its last round trip began */
    uint32_t rounds;
    uint64_t bytes;
    uint32_t pieces;
};

void raft_flow_init(struct raft_flow *flow, raft_time now);

/* Call it when nothing arrives any more: halves both sizes, down to the initial ones. */
void raft_flow_halve(struct raft_flow *flow, raft_time now);

/* Returns the bytes of one piece. */
uint32_t raft_flow_piece(const struct raft_flow *flow);

/* Records that new bytes arrived, which were requested at the time `sent`. */
void raft_flow_note(struct raft_flow *flow, uint32_t bytes, raft_time sent, raft_time now);

#endif
