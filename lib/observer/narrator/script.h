/* SPDX-License-Identifier: MIT
 *
 * A script: an election, a write, a repair or a change of members, as steps to follow. The
 * dashboard draws the steps, and `put --trace` prints them.
 *
 * Each of these takes a few milliseconds, so a script ignores the recorded times. It keeps causes
 * before their effects, and has an arrow only for a recorded message, or for the request and the
 * reply of the caller's own client. The other headers here make the scripts, without I/O; that of
 * an election comes from the steps of a recording (recording/moments.h).
 * A "place" is an index into `ids`, and a mask has one bit for each place.
 */
#ifndef RAFT_NARRATOR_SCRIPT_H
#define RAFT_NARRATOR_SCRIPT_H

#include "narrator/say.h"
#include "view/view.h"

enum { RAFT_SCRIPT_TEXT = 768, RAFT_SCRIPT_LABEL = 40, RAFT_SCRIPT_COLUMNS = 10 };
enum { RAFT_SCRIPT_CLIENT = RAFT_NODES_MAX }; /* a place */

/* What a colour should say. RAFT_TONE_STRONG may be added to each. */
enum raft_tone {
    RAFT_TONE_PLAIN,
    RAFT_TONE_FAINT,
    RAFT_TONE_GOOD,
    RAFT_TONE_BAD,
    RAFT_TONE_PAUSED,
    RAFT_TONE_DATA,
    RAFT_TONE_RIVAL, /* the first of RAFT_TONE_RIVALS, which tell candidates apart */
    RAFT_TONE_RIVALS = 4,
    RAFT_TONE_STRONG = 0x10
};

struct raft_script_node {
    uint8_t tone; /* of its name */
    uint8_t status_tone;
    char status[24]; /* a picture has room for about 13 characters */
};

struct raft_script_look {
    char label[RAFT_SCRIPT_LABEL];
    char mark; /* replaces the label where that has no room */
    uint8_t tone;
    bool is_answer;
};

enum raft_script_fate { RAFT_SCRIPT_ARRIVES, RAFT_SCRIPT_LOST, RAFT_SCRIPT_NOT_SEEN };

/* A message in one step. */
struct raft_script_arrow {
    uint32_t step;
    uint32_t from; /* places */
    uint32_t to;
    enum raft_script_fate fate; /* at the end of this step */
    bool has_left;              /* in an earlier step, so it waits in front of its receiver */
    struct raft_script_look look;
    struct raft_script_look end_look; /* once it has met its fate */
};

enum raft_script_mark {
    RAFT_SCRIPT_NO_ENTRY,
    RAFT_SCRIPT_ENTRY,
    RAFT_SCRIPT_CONFLICT,
    RAFT_SCRIPT_NEW,
    RAFT_SCRIPT_IN_SNAPSHOT
};

enum raft_script_row {
    RAFT_SCRIPT_LEADER,
    RAFT_SCRIPT_FOLLOWER,
    RAFT_SCRIPT_DELETED, /* by that follower */
    RAFT_SCRIPT_ROWS
};

/* The logs of a repair, from the last entry that they have in common. */
struct raft_script_logs {
    uint32_t count;
    struct raft_script_column {
        raft_index first;
        raft_index last;
        struct raft_script_cell {
            enum raft_script_mark mark;
            raft_term term; /* 0 = unknown */
        } cells[RAFT_SCRIPT_ROWS];
    } columns[RAFT_SCRIPT_COLUMNS];
};

struct raft_script_step {
    raft_term term;                                 /* 0 = none is shown */
    struct raft_script_node before[RAFT_NODES_MAX]; /* while the messages travel */
    struct raft_script_node after[RAFT_NODES_MAX];
    struct raft_script_node tallies[2]; /* of a change of members: its majorities; "" = none */
    char text[RAFT_SCRIPT_TEXT];        /* what the nodes do */
    char result[RAFT_SCRIPT_TEXT];      /* what follows when the messages have arrived */
    char why[RAFT_SCRIPT_TEXT];         /* the reason, for a reader who has room and time */
    uint32_t leader;                    /* of a repair: places */
    uint32_t follower;
    struct raft_script_logs logs;
};

/* All 0 is an empty script. The lists are owned. */
struct raft_script {
    bool is_incomplete; /* messages that belong to it may not have been recorded */
    bool is_open;       /* the election or the write has no result yet */
    uint32_t nodes_count;
    raft_id ids[RAFT_NODES_MAX];
    uint32_t steps_count;
    size_t steps_room;
    struct raft_script_step *steps;
    size_t arrows_count;
    size_t arrows_room;
    struct raft_script_arrow *arrows;
};

void raft_script_free(struct raft_script *script); /* leaves it empty */

/* Returns how a request for a vote or its answer looks. Other messages look like appends. */
struct raft_script_look raft_script_vote_look(enum raft_message_type type, bool is_pre,
                                              bool is_granted);

/* -- for the makers of scripts ----------------------------------------------------------------- */

/* Empties the script, and gives it the nodes of the view, in their order. */
void raft_script_begin(struct raft_script *script, const struct raft_view *view);

/* Returns `nodes_count` if the script has no such node. */
uint32_t raft_script_place(const struct raft_script *script, raft_id id);

/* Adds a step, which begins as the last one has ended. It is valid until the next call. */
struct raft_script_step *raft_script_add_step(struct raft_script *script);

void raft_script_add_arrow(struct raft_script *script, const struct raft_script_arrow *arrow);

/* Adds a message that travels within the last step. */
void raft_script_send(struct raft_script *script, uint32_t from, uint32_t to,
                      enum raft_script_fate fate, struct raft_script_look look);

/* Returns a node with this status, and a name in the same tone. */
[[gnu::format(printf, 2, 3)]]
struct raft_script_node raft_script_status(uint8_t tone, const char *format, ...);

#endif
