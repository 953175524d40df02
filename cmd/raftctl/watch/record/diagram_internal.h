/* SPDX-License-Identifier: MIT
 *
 * The inside of a diagram: diagram.c collects it, diagram_write.c draws it.
 */
#ifndef RAFTCTL_DIAGRAM_INTERNAL_H
#define RAFTCTL_DIAGRAM_INTERNAL_H

#include "record/diagram.h"

/* Pixels. A lane is the vertical line of a node, and the room around it. */
enum {
    LEFT = 90,
    LANE = 230,
    TOP = 96,
    ROW = 26,
    ROW_LEAST = 16, /* the smallest height of a row */
    MARGIN = 40,
    CROSS = 5, /* half of the cross at a lost message; also the gap beside a line */
    LETTER = 7 /* the width of a character */
};
/* The height of all rows of a diagram that fits a screen, or a sheet of paper. */
enum { PAGE = 1080 - TOP - MARGIN };

enum { TEXT = 160 };

typedef unsigned long long ull;

enum kind { SENT, RECEIVED, ROLE, COMMIT, COMMENT };

static inline bool is_stopped(enum raft_timeline_state state)
{
    return state == RAFT_TIMELINE_DOWN || state == RAFT_TIMELINE_PAUSED;
}

/* Something that happens on the line of a node. */
struct drawn_item {
    uint64_t time;
    uint32_t order; /* in which it was added: decides between equal times */
    enum kind kind;
    uint32_t lane;
    uint32_t row;
    uint32_t arrow;                 /* of a message */
    enum raft_timeline_state state; /* from a change of role on */
    char text[TEXT];
};

struct arrow {
    uint32_t from; /* lanes */
    uint32_t to;
    uint32_t begin; /* rows */
    uint32_t end;
    bool is_lost;    /* it has not arrived */
    bool is_unknown; /* but nothing shows that it is lost */
    uint32_t count;  /* equal lost messages in a row are one arrow */
    enum raft_message_type type;
    char text[TEXT];
};

struct diagram {
    char title[64];
    uint64_t begin; /* shown as 0; UINT64_MAX = the first item */
    uint32_t lanes;
    raft_id ids[RAFT_NODES_MAX];
    char names[RAFT_NODES_MAX][RAFT_SHM_NAME + 8];
    enum raft_timeline_state states[RAFT_NODES_MAX]; /* at the beginning */
    raft_index commits[RAFT_NODES_MAX];              /* highest that was sent */
    bool has_commits;                                /* diagram_add_commit() was called */
    struct drawn_item *items;
    uint32_t items_count;
    size_t items_room;
    struct arrow *arrows;
    uint32_t arrows_count;
    size_t arrows_room;
    uint32_t row_height;
    bool is_tight; /* a node may receive messages and then send others in one row */
};

/* Writes the SVG. */
void diagram_write(struct diagram *diagram, FILE *file);

#endif
