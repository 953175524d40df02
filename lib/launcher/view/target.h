/* SPDX-License-Identifier: MIT
 *
 * Finds the nodes of a target (faults/targets.h) in the view of a cluster.
 */
#ifndef RAFT_VIEW_TARGET_H
#define RAFT_VIEW_TARGET_H

#include "faults/targets.h"
#include "view/view.h"

struct raft_target {
    uint32_t count;
    raft_id ids[RAFT_NODES_MAX]; /* ascending */
    uint64_t clients;            /* their slots */
    bool picked;                 /* the choice was random: print it */
    bool lacks_leader;           /* after an error: the text names the leader, and none is known */
    bool lacks_node;             /* after an error: the text has an id that no node has */
    bool later;                  /* nodes that are added later belong to it: "all", "!n2" */
    char unknown[RAFT_TARGET_ITEM_BYTES]; /* after an error: a name that nothing has; "" = none */
};

/* Returns the nodes of a word, as raft_roster.find_word does; bit i is view->nodes[i]. */
uint64_t raft_target_find_word(const struct raft_view *view, enum raft_target_word word);

/* Is the text written like a target? The nodes need not exist. With a view a word that may be a
 * name must be the name of a node; view may be nullptr. */
bool raft_target_is_well_formed(const char *text, const struct raft_view *view);

/* Writes the nodes of a cluster for a message: "n1..n5", or "n1, n2 and n5". */
void raft_target_describe(const struct raft_view *view, char *text, size_t bytes);

/* Finds the nodes. random may be nullptr: then words that need a random choice are RAFT_INVALID.
 * RAFT_NOT_FOUND: there is no such node or no leader. RAFT_INVALID: the text is not a target. */
enum raft_error raft_target_parse(const char *text, const struct raft_view *view,
                                  struct raft_random *random, struct raft_target *target,
                                  char *message, size_t message_bytes);

/* The same for the end of a link, which may also name clients. Then `count` may be 0. */
enum raft_error raft_target_parse_end(const char *text, const struct raft_view *view,
                                      struct raft_random *random, struct raft_target *target,
                                      char *message, size_t message_bytes);

#endif
