/* SPDX-License-Identifier: MIT
 *
 * The topology: the delay and the other qualities that the links of a cluster normally have. It
 * comes from the field `network` of a cluster file.
 *
 * These qualities are not faults. They have no ids, nothing heals them, and they do not affect the
 * health of a cluster. Faults add to them. So code that asks how long a message takes needs both,
 * and code that asks what is wrong needs only the faults (faults.h), whose slots are used here.
 */
#ifndef RAFT_FAULTS_TOPOLOGY_H
#define RAFT_FAULTS_TOPOLOGY_H

#include "faults/faults.h"

enum { RAFT_TOPOLOGY_RULES_MAX = 128 };

/* A quality of the links from each slot in one set to each slot in another. */
struct raft_topology_rule {
    uint64_t from;
    uint64_t to;
    bool both; /* also of the links in the opposite direction */
    struct raft_link link;
    uint32_t zeros; /* a bit for each quality that it sets to 0; it leaves any other 0 alone */
};

/* All zero is a topology of perfect links. */
struct raft_topology {
    uint32_t count;
    struct raft_topology_rule rules[RAFT_TOPOLOGY_RULES_MAX];
};

/* Returns the same links with ends that are plain sets, without RAFT_LINK_OTHERS (sides.c). */
struct raft_link_ends raft_link_ends_resolve(const struct raft_link_ends *ends);

/* Adds a rule, whose values replace those of earlier rules for its links. Returns false if there is
 * no room. */
bool raft_topology_add(struct raft_topology *topology, const struct raft_link_ends *ends,
                       const struct raft_link *link, uint32_t zeros);

/* Returns the normal quality of the link between two slots. */
struct raft_link raft_topology_between(const struct raft_topology *topology, uint32_t from,
                                       uint32_t to);

/* As raft_faults_link(), but adds the normal quality of the link. topology may be nullptr. */
bool raft_topology_link(const struct raft_topology *topology, const struct raft_faults *faults,
                        raft_time now, raft_id from, raft_id to, struct raft_link *link);

/* Writes the links of a rule as a command takes them: "n1,n2-n3", "n1:n2" or "all". */
enum { RAFT_TOPOLOGY_LINKS_TEXT = 2 * 12 * RAFT_NODES_MAX };
void raft_topology_links_text(const struct raft_topology_rule *rule,
                              const raft_id ids[RAFT_NODES_MAX],
                              char text[RAFT_TOPOLOGY_LINKS_TEXT]);

/* As raft_link_text(), but also writes the qualities that a rule sets to 0. */
void raft_topology_quality_text(const struct raft_link *link, uint32_t zeros,
                                char text[RAFT_LINK_TEXT]);

#endif
