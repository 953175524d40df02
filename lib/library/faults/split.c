/* SPDX-License-Identifier: MIT */
/* Finds the sides of a partition, and describes faults in words. A set of links has one row for
 * each sender: bit d of rows[s] is the link from slot s to slot d. */
#include "faults/split.h"

#include <string.h>

#include "base/text.h"
#include "faults/line.h"

uint32_t raft_sides_order(const raft_id ids[RAFT_NODES_MAX], uint32_t slots[RAFT_NODES_MAX])
{
    uint32_t count = 0;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (ids[slot] == 0) {
            continue;
        }

        /* An insertion sort. */
        uint32_t position = count++;
        for (; position > 0 && ids[slots[position - 1]] > ids[slot]; position--) {
            slots[position] = slots[position - 1];
        }
        slots[position] = slot;
    }
    return count;
}

/* Does the fault with these rows affect the link between two slots? */
static bool is_affected(const uint64_t *rows, uint32_t from, uint32_t to)
{
    return from != to && (rows[from] >> to & 1) != 0;
}

/* Fills `sides` from the cut links. Each node joins the side of the first node that reaches it.
 * `sides` is empty unless exactly the links between sides are cut. Returns whether any is cut. */
static bool find_sides(const uint64_t *cut, const raft_id *ids, struct raft_sides *sides)
{
    uint32_t slots[RAFT_NODES_MAX];
    bool has_cuts = false;
    bool is_clean_split = true;
    *sides = (struct raft_sides){.nodes_count = raft_sides_order(ids, slots)};

    for (uint32_t i = 0; i < sides->nodes_count; i++) {
        sides->ids[i] = ids[slots[i]];

        /* The search ends at node i itself at the latest, because no node is cut from itself. */
        uint32_t first = 0;
        while (is_affected(cut, slots[first], slots[i])) {
            first++;
        }
        sides->sides[i] = first < i ? sides->sides[first] : (uint8_t)sides->count++;

        for (uint32_t k = 0; k < i; k++) {
            int cuts = is_affected(cut, slots[i], slots[k]) + is_affected(cut, slots[k], slots[i]);
            has_cuts |= cuts > 0;
            is_clean_split &= cuts == (sides->sides[i] == sides->sides[k] ? 0 : 2);
        }
    }

    if (!has_cuts || !is_clean_split) {
        *sides = (struct raft_sides){.count = 0};
    }
    return has_cuts;
}

void raft_sides_of_fault(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX],
                         struct raft_sides *sides)
{
    static const uint64_t none[RAFT_NODES_MAX]; /* A shaped (slow or lossy) link is not cut. */
    (void)find_sides(raft_link_is_shaped(&fault->link) ? none : fault->row, ids, sides);
}

bool raft_sides_of_network(const struct raft_faults *faults, raft_time now,
                           struct raft_sides *sides)
{
    uint64_t cut[RAFT_NODES_MAX] = {0};

    for (uint64_t left = faults->used & ~faults->shaping; left != 0; left &= left - 1) {
        const struct raft_fault *fault = &faults->list[__builtin_ctzll(left)];
        for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
            bool is_in_force = fault->until == 0 || now < fault->until;
            if (is_in_force) {
                cut[slot] |= fault->row[slot];
            }
        }
    }

    return find_sides(cut, faults->ids, sides);
}

/* Adds the nodes one by one. cut[i] is the set of slots outside the side of slot i. A link that
 * works in at least one direction merges two sides. */
void raft_sides_apart(const struct raft_faults *faults, raft_time now, struct raft_sides *sides)
{
    const raft_id *ids = faults->ids;
    uint64_t cut[RAFT_NODES_MAX];
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        cut[i] = ~(UINT64_C(1) << i);
        for (uint32_t k = 0; k < i && ids[i] != 0; k++) {
            bool is_linked = ids[k] != 0 && (!raft_faults_is_cut(faults, now, ids[i], ids[k]) ||
                                             !raft_faults_is_cut(faults, now, ids[k], ids[i]));
            cut[i] &= is_linked ? cut[k] : UINT64_MAX;
        }

        /* All nodes of the merged side get the same set. */
        for (uint32_t k = 0; k < i; k++) {
            if (!is_affected(cut, i, k)) {
                cut[k] = cut[i];
            }
        }
    }

    (void)find_sides(cut, ids, sides);
}

bool raft_sides_has(const struct raft_sides *sides, raft_id id)
{
    bool is_found = false;
    for (uint32_t i = 0; i < sides->nodes_count; i++) {
        is_found |= sides->ids[i] == id;
    }
    return is_found;
}

uint32_t raft_sides_side(const struct raft_sides *sides, raft_id id)
{
    for (uint32_t i = 0; i < sides->nodes_count; i++) {
        if (sides->ids[i] == id) {
            return sides->sides[i];
        }
    }
    return 0;
}

/* -- words --------------------------------------------------------------------------------------*/

void raft_sides_text(const struct raft_sides *sides, bool has_ranges, char *text, size_t bytes)
{
    enum { RANGE_MIN = 4 }; /* So many consecutive ids are written as "n1-n4". */
    text[0] = '\0';
    for (uint32_t side = 0; side < sides->count; side++) {
        const char *before = side > 0 ? " | " : "";
        for (uint32_t i = 0; i < sides->nodes_count; i++) {
            uint32_t end = i + 1;
            if (sides->sides[i] != side) {
                continue;
            }

            while (end < sides->nodes_count && sides->sides[end] == side &&
                   sides->ids[end] == sides->ids[end - 1] + 1) {
                end++;
            }

            raft_text_append(text, bytes, "%sn%u", before, sides->ids[i]);
            before = " ";
            if (has_ranges && end - i >= RANGE_MIN) {
                i = end - 1;
                raft_text_append(text, bytes, "-n%u", sides->ids[i]);
            }
        }
    }
}

void raft_fault_sides(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX], char *text,
                      size_t bytes)
{
    uint32_t slots[RAFT_NODES_MAX];
    struct raft_sides sides = {.nodes_count = raft_sides_order(ids, slots)};
    uint64_t unassigned = 0;

    for (uint32_t i = 0; i < sides.nodes_count; i++) {
        sides.ids[i] = ids[slots[i]];
        unassigned |= UINT64_C(1) << slots[i];
    }

    for (uint32_t i = 0; i < sides.nodes_count; i++) {
        /* Begins with node i, unless it has a side, and adds all nodes that the side reaches. */
        uint64_t side = unassigned & (UINT64_C(1) << slots[i]);
        uint64_t before = 0;
        while (side != before) {
            before = side;
            for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
                if ((side >> slot & 1) != 0) {
                    side |= unassigned & ~fault->row[slot];
                }
            }
        }

        for (uint32_t k = i; k < sides.nodes_count; k++) {
            if ((side >> slots[k] & 1) != 0) {
                sides.sides[k] = (uint8_t)sides.count;
            }
        }

        if (side != 0) {
            sides.count++;
        }
        unassigned &= ~side;
    }

    raft_sides_text(&sides, false, text, bytes);
}

/* Appends each sender with its receivers: "n1>n2,n3 n2>n1". */
static void add_links(const struct raft_fault *fault, const raft_id *ids, char *text, size_t bytes)
{
    for (uint32_t from = 0; from < RAFT_NODES_MAX; from++) {
        uint32_t count = 0;
        for (uint32_t to = 0; to < RAFT_NODES_MAX && ids[from] != 0; to++) {
            if (ids[to] == 0 || !is_affected(fault->row, from, to)) {
                continue;
            }

            if (count++ == 0) {
                raft_text_join(text, bytes, " ", "n%u>", ids[from]);
            }
            raft_text_append(text, bytes, "%sn%u", count > 1 ? "," : "", ids[to]);
        }
    }
}

void raft_fault_target(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX],
                       char *text, size_t bytes)
{
    struct raft_sides sides = {.count = 0};
    size_t length = strnlen(fault->target, RAFT_FAULT_TEXT - 1);
    bool is_truncated = length == RAFT_FAULT_TEXT - 1;
    if (length == 0 || is_truncated) { /* Prefers the sides to an incomplete text. */
        raft_sides_of_fault(fault, ids, &sides);
    }

    raft_sides_text(&sides, false, text, bytes);
    if (sides.count == 0 && length == 0) {
        add_links(fault, ids, text, bytes);
    } else if (sides.count == 0) {
        raft_text_append(text, bytes, "%.*s", (int)length, fault->target);
    }

    /* The stored target was cut, or the buffer is full. The reader must see that. */
    if (is_truncated && sides.count == 0 && length + sizeof ".." <= bytes) {
        raft_text_cut(text, length, "..");
    } else if (strlen(text) == bytes - 1 || (is_truncated && sides.count == 0)) {
        raft_text_cut(text, bytes - sizeof "..", "..");
    }
}

bool raft_fault_arguments(const struct raft_fault *fault, char *text, size_t bytes)
{
    enum raft_fault_kind kind = raft_fault_kind_stored(fault->kind);
    switch (raft_fault_row(kind)->scope) {
    case RAFT_FAULT_OF_DISKS:
    case RAFT_FAULT_OF_CLOCKS:
    case RAFT_FAULT_OF_PROCESSES:
        return false;
    case RAFT_FAULT_OF_LINKS:
        break;
    }

    /* A rule is "partition cut n1-all --add": the command, a shape, the arguments and options. */
    size_t first = strlen(raft_fault_row(kind)->command) + 1;
    if (kind == RAFT_FAULT_PARTITION) {
        first += strlen(fault->kind) + 1; /* its shape */
    }

    const char *options = strstr(fault->rule, " --");
    size_t end = options != nullptr ? (size_t)(options - fault->rule) : strlen(fault->rule);

    /* The rule may have no arguments. That of a partition into groups may lack the shape. */
    if (end <= first || strcmp(fault->kind, raft_partition_name(RAFT_PARTITION_GROUPS)) == 0) {
        return false;
    }

    (void)snprintf(text, bytes, "%.*s", (int)(end - first), fault->rule + first);
    return true;
}

void raft_fault_describe(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX],
                         char *text, size_t bytes)
{
    char effect[RAFT_LINK_TEXT];
    raft_fault_effect_text(&fault->link, &fault->clock, effect, sizeof effect);
    raft_fault_target(fault, ids, text, bytes - strlen(effect) - 1);
    raft_text_append(text, bytes, "%s%s", effect[0] != '\0' ? " " : "", effect);
}
