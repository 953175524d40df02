/* SPDX-License-Identifier: MIT
 *
 * Why something happened in a cluster, in words. Every command and the dashboard take their
 * sentences from here, so all say the same about one moment.
 *
 * The sentences are written for a reader who knows only the Raft paper.
 */
#ifndef RAFT_NARRATOR_REASONS_H
#define RAFT_NARRATOR_REASONS_H

#include "timeline/elections.h"

enum { RAFT_REASONS_TEXT = 256 };

enum raft_reason_kind {
    RAFT_REASON_NONE,
    RAFT_REASON_DOWN,  /* too few nodes are up */
    RAFT_REASON_NODES, /* too many nodes have trouble with disk or network */
    RAFT_REASON_CUT,   /* no majority reaches each other */
    RAFT_REASON_SLOW,  /* a round trip to a majority outlasts the election timeout */
    RAFT_REASON_SPLIT, /* the votes of a term are divided */
    RAFT_REASON_VOTES, /* a candidate lacks votes, or the voters do not know yet that it has won */
    RAFT_REASON_TIMEOUT,  /* no election timeout has ended yet */
    RAFT_REASON_STARTING, /* no node has told its state yet */
    RAFT_REASON_NODE,     /* there is a leader, but a node has trouble */
    RAFT_REASON_FROZEN    /* time stands still, and nothing else is wrong */
};

struct raft_reason {
    enum raft_reason_kind kind;
    char text[RAFT_SHM_CAUSE_TEXT + 64]; /* at most 60 characters, or three names and a cause */
    char more[RAFT_SHM_FAILURE + 16];    /* a second sentence, what helps; "" = nothing */
    raft_id node;                        /* whose failure (DOWN) or cause it quotes; 0 = none */
};

/* Finds why there is no leader, why no write is committed, or which node has trouble. `elections`
 * has the newest events. False: there is a leader that can commit, and no node has trouble. */
bool raft_reasons_find(const struct raft_view *view, const struct raft_elections *elections,
                       struct raft_reason *reason);

/* The same from the view alone: stopped nodes, cut links, and what the nodes measure (shm/cause.h).
 * False also while an election goes on. */
bool raft_reasons_view(const struct raft_view *view, struct raft_reason *reason);

/* Says that time stands still. This may be true beside another reason. */
bool raft_reasons_frozen(const struct raft_view *view, struct raft_reason *reason);

/* Returns how many voters can answer this node, itself included. half: RAFT_MEMBER_VOTER, or
 * RAFT_MEMBER_OLD_VOTER for the old half of a joint configuration. */
uint32_t raft_reasons_reached(const struct raft_view *view, const struct raft_view_node *node,
                              uint32_t half);

/* Returns the votes or pre-votes that a running candidate has counted so far. */
uint32_t raft_reasons_received(const struct raft_view_node *node,
                               const struct raft_candidacy *candidacy);

/* Returns why a leader has stepped down, for 1 + enum raft_step_down_reason; else "". */
const char *raft_reasons_step_down(uint64_t reason);

/* -- the past (elections.c) ---------------------------------------------------------------------*/

/* Writes "Split vote in term 8: n1 has 2, n2 has 2; a leader needs 3."; quorum 0 = unknown.
 */
void raft_reasons_split(const struct raft_candidacy *const list[], const uint32_t votes[],
                        uint32_t count, uint32_t quorum, char text[RAFT_REASONS_TEXT]);

/* Writes why a node became a candidate: "it had not heard from a leader for 516 ms"; "" = not seen.
 */
void raft_reasons_start(const struct raft_candidacy *candidacy, char *text, size_t bytes);

/* Writes whose election timeout ended first, and how close it was: "n5's timer expired first, after
 * 516 ms without a leader; n2 had 90 ms left."; "" = this is not known. */
void raft_reasons_timer(const struct raft_candidacy *candidacy, char *text, size_t bytes);

/* Writes why a voter refused: "it heard from its leader 1 ms ago"; "" = it did not, or nobody
 * knows. */
void raft_reasons_refusal(const struct raft_elections *elections,
                          const struct raft_candidacy *candidacy,
                          const struct raft_answered *answer, char *text, size_t bytes);

/* Writes why a term got no leader, with the reasons of the voters who refused. */
void raft_reasons_round(const struct raft_elections *elections, const struct raft_round *round,
                        char *text, size_t bytes);

/* Writes what had become of the last leader before a candidacy. */
void raft_reasons_former(const struct raft_candidacy *candidacy, char *text, size_t bytes);

#endif
