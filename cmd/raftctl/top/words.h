/* SPDX-License-Identifier: MIT
 *
 * Short texts for values of a node, for columns of fixed width.
 */
#ifndef RAFTCTL_TOP_WORDS_H
#define RAFTCTL_TOP_WORDS_H

#include "top/model.h"

/* Writes a number in at most `width` characters, if necessary with a unit k M G T P E ("48213k").
 */
void top_words_number(uint64_t value, int width, char *text, size_t bytes);
/* The same, or "-". */
void top_words_known(bool is_known, uint64_t value, int width, char *text, size_t bytes);

/* Writes milliseconds in at most `width` characters: "38", "9s", "12m", "3h", "40d". */
void top_words_age(uint64_t ms, int width, char *text, size_t bytes);

/* Writes seconds: "9s", "3m12", "2h05", "3d4h". */
void top_words_span(uint64_t seconds, char *text, size_t bytes);

/* Returns "LEADER", "follower", "PRECAND", "CAND", "STALE", "DOWN", "PAUSED" ..: 8 characters. */
const char *top_words_state(const struct raft_view_node *node);

/* Writes at most 9 characters, 14 if `wide`; for a stopped node the way in which it ended. */
void top_words_substate(const struct raft_view_node *node, bool wide, char *text, size_t bytes);

/* Writes how a node ended: "signal 9", "exit 74", "stopped". */
void top_words_exit(const struct raft_view_node *node, char *text, size_t bytes);

/* Writes the faults of a node: "cut n3,n5", "killed", "-"; "side 2" of a partition, as numbered by
 * the summary; "loss 20% lag 80~20" (ms) if all its links in one direction have this quality, else
 * "bad n2". */
void top_words_faults(const struct top_model *model, const struct raft_view_node *node, char *text,
                      size_t bytes);

/* Returns the state of a link: '\' itself, 'X' cut, '~' bad, 'x' a node is down, 'z' a node is
 * paused, '.' open. */
char top_words_link(const struct raft_view *view, const struct raft_view_node *from,
                    const struct raft_view_node *to);

/* What the leader knows of another node. */
struct top_peer {
    uint64_t match;
    uint64_t next;
    uint32_t rtt_us; /* round-trip time; 0 = unknown */
};

/* False, and all 0, if the leader has no record of this node. */
bool top_words_peer(const struct raft_view *view, raft_id id, struct top_peer *peer);

/* Writes the local time: "12:04:31", with millis "12:04:31.118". */
void top_words_clock(uint64_t real, bool millis, char *text, size_t bytes);

bool top_words_is_running(const struct raft_view_node *node);

#endif
