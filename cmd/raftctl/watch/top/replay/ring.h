/* SPDX-License-Identifier: MIT
 *
 * Draws nodes in a ring, and messages as arrows between them.
 *
 * A node is its name with a status above or below. An arrow is a dotted line with a head and a
 * label. Where a label has no room, a mark of one cell replaces it, which the caller explains.
 */
#ifndef RAFTCTL_TOP_RING_H
#define RAFTCTL_TOP_RING_H

#include "narrator/script.h"
#include "top/frame.h"

enum { TOP_RING_NODES_MAX = 12, TOP_RING_ARROWS_MAX = 160, TOP_RING_WIDTH_MIN = 40 };

enum {
    TOP_RING_CLIENT = TOP_RING_NODES_MAX
}; /* a place in the middle, drawn if an arrow uses it */
enum { TOP_RING_PAIR_ROWS = 2 };

/* Arrows that do not arrive, or not yet, end after this share of their way. */
#define TOP_RING_WAITING 0.75

struct top_ring_node {
    uint32_t id;
    uint8_t style;
    uint8_t status_style;
    char status[24]; /* about 13 characters have room */
    char note[12];   /* beside the name */
};

struct top_ring_arrow {
    uint32_t from; /* places in the ring */
    uint32_t to;
    double share;                 /* of the way, which the head has covered */
    bool is_lost;                 /* a cross replaces the head */
    bool is_link;                 /* the line goes on to the other node */
    struct raft_script_look look; /* the labels of answers stay near the senders; "" = none */
};

struct top_ring {
    bool is_pair; /* its two nodes are side by side */
    uint32_t nodes_count;
    struct top_ring_node nodes[TOP_RING_NODES_MAX]; /* clockwise from the top */
    uint32_t arrows_count;
    struct top_ring_arrow arrows[TOP_RING_ARROWS_MAX];
};

/* Returns the style of a frame for an enum raft_tone. */
uint8_t top_ring_style(uint8_t tone);

/* Adds an arrow, if there is room for one more. */
void top_ring_add(struct top_ring *ring, struct top_ring_arrow arrow);

/* Returns the fewest rows in which so many nodes are readable. */
int top_ring_rows_min(uint32_t nodes_count);

/* Draws into so many rows from the pen on. Writes the legend of the marks that it has used, such as
 * "? vote?  Y yes"; "" = all labels had room. */
void top_ring_draw(const struct top_ring *ring, struct top_pen pen, int rows, char *legend,
                   size_t legend_bytes);

#endif
