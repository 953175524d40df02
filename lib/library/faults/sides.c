/* SPDX-License-Identifier: MIT
 *
 * Parses the text of links, such as "n1:n2" (split.h), and adds links to the matrix of a fault
 * (faults.h). Sets of nodes are masks of slots; RAFT_FAULT_LATER stands for nodes added later.
 */
#include <stdio.h>
#include <string.h>

#include "faults/split.h"
#include "faults/topology.h"

static bool copy_side(char side[RAFT_LINK_LIST_BYTES], const char *text, size_t length)
{
    if (length == 0 || length >= RAFT_LINK_LIST_BYTES) {
        return false;
    }

    memcpy(side, text, length);
    side[length] = '\0';
    return true;
}

/* "n1:n2", "n1>n2" and "n1->n2" mean one direction, "n1-n2" both. "n2" alone means "n2-*". */
bool raft_link_lists_read(struct raft_link_lists *sides, const char *text)
{
    const char *separator = strpbrk(text, ":>");
    sides->both = separator == nullptr;

    if (separator == nullptr) {
        separator = strchr(text, '-');
    }

    if (separator == nullptr) {
        (void)snprintf(sides->to, sizeof sides->to, "*");
        return copy_side(sides->from, text, strlen(text));
    }

    bool is_arrow = *separator == '>' && separator > text && separator[-1] == '-'; /* n1->n2 */
    size_t from_length = (size_t)(separator - text) - (is_arrow ? 1 : 0);
    bool has_second_separator = strpbrk(separator + 1, sides->both ? "-" : ":>") != nullptr;
    return !has_second_separator && copy_side(sides->from, text, from_length) &&
           copy_side(sides->to, separator + 1, strlen(separator + 1));
}

/* Returns the nodes that are not in `side`. If `side` contains all nodes, returns all nodes. */
static uint64_t find_others(uint64_t all, uint64_t side)
{
    uint64_t others = all & ~side;
    return (others & ~RAFT_FAULT_LATER_BIT) != 0 ? others : all;
}

/* Returns whether it added a link between two present nodes. A node has no link to itself, but the
 * slot RAFT_FAULT_LATER has one, because it stands for many nodes. */
bool raft_fault_add_links(struct raft_fault *fault, uint64_t from, uint64_t to)
{
    bool has_link = false;
    for (uint32_t slot = 0; slot <= RAFT_FAULT_LATER; slot++) {
        uint64_t bit = UINT64_C(1) << slot;
        uint64_t self = slot == RAFT_FAULT_LATER ? 0 : bit;
        uint64_t receivers = (from & bit) != 0 ? to & ~self : 0;
        fault->row[slot] |= receivers;
        has_link |= slot != RAFT_FAULT_LATER && (receivers & ~RAFT_FAULT_LATER_BIT) != 0;
    }
    return has_link;
}

/* An end may be RAFT_LINK_OTHERS: the nodes that are not at the other end. */
struct raft_link_ends raft_link_ends_resolve(const struct raft_link_ends *ends)
{
    struct raft_link_ends sets = *ends;
    if (sets.from == RAFT_LINK_OTHERS) {
        sets.from = find_others(ends->all, sets.to);
    }
    if (sets.to == RAFT_LINK_OTHERS) {
        sets.to = find_others(ends->all, sets.from);
    }

    sets.from &= ends->all;
    sets.to &= ends->all;
    return sets;
}

bool raft_fault_add_ends(struct raft_fault *fault, const struct raft_link_ends *ends)
{
    const struct raft_link_ends sets = raft_link_ends_resolve(ends);
    bool has_link = raft_fault_add_links(fault, sets.from, sets.to);
    if (sets.both) {
        has_link = raft_fault_add_links(fault, sets.to, sets.from) || has_link;
    }
    return has_link;
}
