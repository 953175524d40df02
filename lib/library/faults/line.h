/* SPDX-License-Identifier: MIT
 *
 * A fault as a line of words: "link --for 500ms leader:all delay=80ms". Commands and stories read
 * such lines, and `chaos` and `sim --from` write them.
 *
 * raft_fault_line_read() needs no cluster. raft_fault_line_make() then looks up the nodes. The
 * caller reads the options, together with those that all its commands have.
 *
 * A story reads some words differently, because released stories rely on that. There "all" at one
 * end of a link includes the nodes at the other end, "partition n1-n3" names a range, and words
 * without an effect are no error.
 */
#ifndef RAFT_FAULTS_LINE_H
#define RAFT_FAULTS_LINE_H

#include <stdio.h>

#include "faults/clients.h"
#include "faults/kinds.h"

enum { RAFT_FAULT_WORDS_MAX = RAFT_NODES_MAX * RAFT_NODES_MAX }; /* a word for each link */

struct raft_fault_line {
    enum raft_fault_kind kind;
    struct raft_link link; /* the qualities of links, or the delay of a disk */
    uint32_t zeros;        /* a bit for each quality that was given as 0 */
    raft_time duration;    /* --for; 0 = until it is healed */
    bool adds;             /* --add: a partition keeps the present ones */
    uint64_t seed;         /* of a random partition; it is not written */
    uint32_t count;
    const char
        *words[RAFT_FAULT_WORDS_MAX]; /* a partition's shape, then nodes or links; borrowed */
    struct raft_clock_fault clock;
};

/* The cluster for which a line is read. */
struct raft_fault_site {
    enum raft_fault_place place;
    raft_id ids[RAFT_NODES_MAX]; /* the node in each slot; 0 = free */
    /* Finds the slots of a target, with RAFT_FAULT_LATER_BIT. It reports its own errors. */
    bool (*find)(void *context, const char *target, uint64_t *slots);
    void *context;
    struct raft_fault_clients clients; /* `find` may return their slots too */
    uint64_t needed; /* those of them that are nodes of a needed cluster, and belong to "all" */
    uint64_t inner;  /* result: a story includes the links among these slots, a command would not */
    struct raft_link_ends ends; /* of the link that was read last */
    char why[600];              /* after a function has returned false: any other error */
    bool is_network; /* the line describes normal links (topology.h), where a 0 has an effect */
};

/* Reads the arguments of the command "partition", "link", "disk" or "clock" into a line. */
[[nodiscard]] bool raft_fault_line_read(struct raft_fault_site *site, const char *command,
                                        uint32_t count, const char *const *arguments,
                                        struct raft_fault_line *line);

/* Makes the fault, without its id and times. Refuses one that does not work at this site. */
[[nodiscard]] bool raft_fault_line_make(struct raft_fault_site *site,
                                        const struct raft_fault_line *line,
                                        struct raft_fault *fault);

/* Adds the links of a word such as "n1:n2" or "n3" to the fault, its target and its rule. */
bool raft_fault_line_links(struct raft_fault_site *site, const char *word,
                           struct raft_fault *fault);

/* Writes the values of a fault: "loss=20%", "rate=4". RAFT_LINK_TEXT bytes are enough. */
void raft_fault_effect_text(const struct raft_link *link, const struct raft_clock_fault *clock,
                            char *text, size_t bytes);

/* Writes a line of any kind. */
void raft_fault_line_write(const struct raft_fault_line *line, char *text, size_t bytes);

/* Prints what an active fault does to the present nodes from now on: a line for its disks, or for
 * each sender. These lines mean the same in a command and in a story. */
void raft_fault_print(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX],
                      raft_time now, FILE *out);

struct raft_fault_nodes {
    char text[RAFT_NODES_MAX * sizeof "!n4294967295"];
};

/* Writes slots as a target: "n1,n2", or with RAFT_FAULT_LATER_BIT "all" or "!n3". */
struct raft_fault_nodes raft_fault_nodes(const raft_id ids[RAFT_NODES_MAX], uint64_t slots);

/* Sets site->why, and returns false. */
[[gnu::format(printf, 2, 3)]]
bool raft_fault_site_fail(struct raft_fault_site *site, const char *format, ...);

#endif
