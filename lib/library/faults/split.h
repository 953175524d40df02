/* SPDX-License-Identifier: MIT
 *
 * Finds the sides of a partition in the links that are cut, and describes faults in words.
 * A side is a group of nodes whose links to all other nodes are cut in both directions.
 * `ids` has the node in each slot; 0 leaves a slot out.
 */
#ifndef RAFT_FAULTS_SPLIT_H
#define RAFT_FAULTS_SPLIT_H

#include "faults/faults.h"

enum { RAFT_SIDES_TEXT = 512 }; /* for all nodes, if their ids have up to 4 digits */

/* Finds the sides that one fault makes. */
void raft_sides_of_fault(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX],
                         struct raft_sides *sides);
/* Finds the sides that all active faults make together. Returns whether a link is cut. */
bool raft_sides_of_network(const struct raft_faults *faults, raft_time now,
                           struct raft_sides *sides);
/* Finds the sides between which all links are cut. More links may be cut within a side. */
void raft_sides_apart(const struct raft_faults *faults, raft_time now, struct raft_sides *sides);

/* Is the node listed? One that was added later is not. */
bool raft_sides_has(const struct raft_sides *sides, raft_id id);
/* Returns the side of a node; 0 if it is not listed. */
uint32_t raft_sides_side(const struct raft_sides *sides, raft_id id);

/* Writes "n1 n2 | n3 n4 n5". has_ranges: four or more nodes in a row are "n3-n7". */
void raft_sides_text(const struct raft_sides *sides, bool has_ranges, char *text, size_t bytes);

/* Writes the fault's target. If there is none, or its field is too short for it, writes the sides
 * or the links ("n1>n2,n3") instead. A text that is cut ends in "..". */
void raft_fault_target(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX],
                       char *text, size_t bytes);
/* The same, followed by the effect: "n1>n2 loss=20%". */
void raft_fault_describe(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX],
                         char *text, size_t bytes);

/* Writes the arguments of the fault's rule, without its kind and options: "n1-all" for "partition
 * cut n1-all --add". False: it has none or is of the kind groups; `text` is unchanged. */
bool raft_fault_arguments(const struct raft_fault *fault, char *text, size_t bytes);

enum { RAFT_LINK_LIST_BYTES = 4096 };

/* The two sides of a link's text. The caller knows which nodes they mean. */
struct raft_link_lists {
    char from[RAFT_LINK_LIST_BYTES]; /* "*" = all other nodes */
    char to[RAFT_LINK_LIST_BYTES];
    bool both; /* both ways */
};

/* Reads "n1:n2", "n1-n2", "n2" (means "n2-*") and "*" (means "*-*"). With another separator a dash
 * is part of a side: 1-3:4 has the range 1-3. False: it is not a link. */
[[nodiscard]] bool raft_link_lists_read(struct raft_link_lists *sides, const char *text);

/* Lists the slots that have a node, by ascending id. Returns their number. */
uint32_t raft_sides_order(const raft_id ids[RAFT_NODES_MAX], uint32_t slots[RAFT_NODES_MAX]);

#endif
