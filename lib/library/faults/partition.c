/* SPDX-License-Identifier: MIT
 *
 * Builds the matrix of cut links for each kind of partition (faults.h). Each shape_*() function
 * makes one kind. A set of nodes is a mask with a bit for each slot; RAFT_FAULT_LATER_BIT stands
 * for the nodes that are added later.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/bits.h"
#include "base/text.h"
#include "faults/clients.h"

/* A partition under construction. Positions (0 to slots_count - 1) are nodes in id order. */
struct split_plan {
    const struct raft_partition_spec *spec;
    uint64_t all;     /* slots of the nodes and of `clients`, and RAFT_FAULT_LATER_BIT */
    uint64_t clients; /* that the groups name */
    struct raft_fault *fault;
    bool cuts_any_link;
    char *message;
    size_t message_bytes;
};

typedef enum raft_error (*shape_function)(struct split_plan *plan);

[[gnu::format(printf, 2, 3)]]
static enum raft_error refuse(struct split_plan *plan, const char *format, ...);
static enum raft_error shape_halves(struct split_plan *plan);
static enum raft_error shape_isolate(struct split_plan *plan);
static enum raft_error shape_groups(struct split_plan *plan);
static enum raft_error shape_sides(struct split_plan *plan);
static enum raft_error shape_bridge(struct split_plan *plan);
static enum raft_error shape_ring(struct split_plan *plan);
static enum raft_error shape_majority_ring(struct split_plan *plan);
static enum raft_error shape_star(struct split_plan *plan);
static enum raft_error shape_chain(struct split_plan *plan);

static const char *const names[] = {
#define X(name, text) [RAFT_PARTITION_##name] = text,
    RAFT_PARTITIONS(X)
#undef X
};

static const shape_function shapes[] = {
    [RAFT_PARTITION_HALVES] = shape_halves,
    [RAFT_PARTITION_RANDOM] = shape_halves,
    [RAFT_PARTITION_ISOLATE] = shape_isolate,
    [RAFT_PARTITION_GROUPS] = shape_groups,
    [RAFT_PARTITION_CUT] = shape_sides,
    [RAFT_PARTITION_ONE_WAY] = shape_sides,
    [RAFT_PARTITION_BRIDGE] = shape_bridge,
    [RAFT_PARTITION_RING] = shape_ring,
    [RAFT_PARTITION_MAJORITY_RING] = shape_majority_ring,
    [RAFT_PARTITION_STAR] = shape_star,
    [RAFT_PARTITION_CHAIN] = shape_chain,
};
static_assert(sizeof shapes / sizeof shapes[0] == RAFT_PARTITION_COUNT, "a kind has no shape");

const char *raft_partition_name(enum raft_partition kind)
{
    return (uint32_t)kind < RAFT_PARTITION_COUNT ? names[kind] : "unknown";
}

bool raft_partition_parse(const char *text, enum raft_partition *kind)
{
    for (uint32_t i = 0; i < RAFT_PARTITION_COUNT; i++) {
        if (strcmp(text, names[i]) == 0) {
            *kind = (enum raft_partition)i;
            return true;
        }
    }
    return false;
}

enum raft_error raft_partition_make(const struct raft_partition_spec *spec,
                                    struct raft_fault *fault, char *message, size_t message_bytes)
{
    return raft_partition_with_clients(spec, 0, fault, message, message_bytes);
}

enum raft_error raft_partition_with_clients(const struct raft_partition_spec *spec,
                                            uint64_t clients, struct raft_fault *fault,
                                            char *message, size_t message_bytes)
{
    ASSERT((uint32_t)spec->kind < RAFT_PARTITION_COUNT);
    ASSERT(spec->slots_count <= RAFT_NODES_MAX && spec->groups_count <= RAFT_NODES_MAX);
    struct split_plan plan = {.spec = spec,
                              .all = RAFT_FAULT_LATER_BIT,
                              .fault = fault,
                              .message = message,
                              .message_bytes = message_bytes};

    for (uint32_t i = 0; i < spec->slots_count; i++) {
        ASSERT(spec->slots[i] < RAFT_NODES_MAX);
        plan.all |= UINT64_C(1) << spec->slots[i];
    }

    for (uint32_t i = 0; i < spec->groups_count; i++) {
        plan.clients |= spec->groups[i] & clients;
        plan.all |= plan.clients;
        if ((spec->groups[i] & ~plan.all) != 0) {
            return refuse(&plan, "one of the nodes is not in this cluster");
        }
    }

    if (plan.clients != 0 &&
        (spec->kind == RAFT_PARTITION_BRIDGE || spec->kind == RAFT_PARTITION_STAR)) {
        return refuse(&plan, "expected a node, not a client");
    }

    enum raft_error error = shapes[spec->kind](&plan);
    if (error == RAFT_OK && !plan.cuts_any_link) {
        return refuse(&plan, "it would cut no link between the %u node%s of this cluster",
                      spec->slots_count, raft_plural(spec->slots_count));
    }
    return error;
}

enum raft_error raft_partition_rows(const struct raft_partition_spec *spec,
                                    uint64_t rows[RAFT_NODES_MAX], char *message,
                                    size_t message_bytes)
{
    struct raft_fault fault = {.id = 0};
    enum raft_error error = raft_partition_make(spec, &fault, message, message_bytes);

    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        rows[slot] = error == RAFT_OK ? fault.row[slot] & ~RAFT_FAULT_LATER_BIT : 0;
    }
    return error;
}

static enum raft_error refuse(struct split_plan *plan, const char *format, ...)
{
    char why[160];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(why, sizeof why, format, list);
    va_end(list);
    return raft_text_fail(plan->message, plan->message_bytes, RAFT_INVALID, "%s: %s",
                          names[plan->spec->kind], why);
}

/* Cuts the links from each slot in `from` to each slot in `to`. */
static void cut_one_way(struct split_plan *plan, uint64_t from, uint64_t to)
{
    plan->cuts_any_link = raft_fault_add_links(plan->fault, from, to) || plan->cuts_any_link;
}

static void cut_both_ways(struct split_plan *plan, uint64_t a, uint64_t b)
{
    cut_one_way(plan, a, b);
    cut_one_way(plan, b, a);
}

/* Returns the bit of the node that is `distance` positions further on the ring. */
static uint64_t bit_at(const struct split_plan *plan, uint32_t position, uint32_t distance)
{
    return UINT64_C(1) << plan->spec->slots[(position + distance) % plan->spec->slots_count];
}

/* Returns the node at a position and `reach` nodes on each side of it on the ring. */
static uint64_t mask_around(const struct split_plan *plan, uint32_t position, uint32_t reach)
{
    uint32_t count = plan->spec->slots_count;
    uint64_t mask = bit_at(plan, position, 0);
    for (uint32_t distance = 1; distance <= reach; distance++) {
        mask |= bit_at(plan, position, distance) | bit_at(plan, position, count - distance % count);
    }
    return mask;
}

/* Returns the slots of the nodes that exist now, without the bit for later ones. */
static uint64_t find_present(const struct split_plan *plan)
{
    return plan->all & ~plan->clients & ~RAFT_FAULT_LATER_BIT;
}

/* HALVES and RANDOM. RANDOM first shuffles the nodes (Fisher-Yates). */
static enum raft_error shape_halves(struct split_plan *plan)
{
    uint32_t order[RAFT_NODES_MAX];
    uint32_t count = plan->spec->slots_count;
    ASSERT(plan->spec->kind != RAFT_PARTITION_RANDOM || plan->spec->random != nullptr);

    for (uint32_t i = 0; i < count; i++) {
        order[i] = i;
    }

    for (uint32_t left = count; plan->spec->kind == RAFT_PARTITION_RANDOM && left > 1; left--) {
        uint32_t i = (uint32_t)raft_random_below(plan->spec->random, left);
        uint32_t taken = order[i];
        order[i] = order[left - 1];
        order[left - 1] = taken;
    }

    uint64_t half = 0;
    for (uint32_t i = 0; i < count / 2; i++) {
        half |= bit_at(plan, order[i], 0);
    }
    cut_both_ways(plan, half, plan->all & ~half);
    return RAFT_OK;
}

static enum raft_error shape_isolate(struct split_plan *plan)
{
    const struct raft_partition_spec *spec = plan->spec;
    if (spec->groups_count == 0 || spec->groups[0] == 0) {
        return refuse(plan, "name at least one node to isolate");
    }

    /* The named nodes are also cut from each other. */
    cut_both_ways(plan, spec->groups[0], plan->all);
    return RAFT_OK;
}

/* Returns the largest group, or the last of several; the unnamed nodes count as the last group.
 * Nodes that are added later join it, because only the side with a majority can add members. */
static uint64_t find_largest_group(const struct split_plan *plan, uint64_t named)
{
    const struct raft_partition_spec *spec = plan->spec;
    uint64_t largest = find_present(plan) & ~named;
    for (uint32_t i = spec->groups_count; i-- > 0;) {
        if (raft_count_bits(spec->groups[i] & ~plan->clients) >
            raft_count_bits(largest & ~plan->clients)) {
            largest = spec->groups[i];
        }
    }
    return largest;
}

static enum raft_error shape_groups(struct split_plan *plan)
{
    const struct raft_partition_spec *spec = plan->spec;
    uint64_t named = 0;

    if (spec->groups_count == 0) {
        return refuse(plan, "name at least one group, as in: groups 1,2 3,4,5");
    }

    for (uint32_t i = 0; i < spec->groups_count; i++) {
        if (spec->groups[i] == 0) {
            return refuse(plan, "group %u is empty", i + 1);
        }
        if ((spec->groups[i] & named) != 0) {
            return refuse(plan, "a node is named in two groups");
        }
        named |= spec->groups[i];
    }

    bool names_later_nodes = (named & RAFT_FAULT_LATER_BIT) != 0;
    uint64_t largest = names_later_nodes ? 0 : find_largest_group(plan, named);

    for (uint32_t i = 0; i < spec->groups_count; i++) {
        uint64_t group = spec->groups[i];
        if (group == largest) {
            group |= RAFT_FAULT_LATER_BIT;
        }
        cut_both_ways(plan, group, plan->all & ~group);
    }
    return RAFT_OK;
}

/* CUT and ONE_WAY. */
static enum raft_error shape_sides(struct split_plan *plan)
{
    const struct raft_partition_spec *spec = plan->spec;
    bool is_one_way = spec->kind == RAFT_PARTITION_ONE_WAY;
    if (spec->groups_count != 2 || spec->groups[0] == 0 || spec->groups[1] == 0) {
        return refuse(plan, "expected two sides, as in: %s",
                      is_one_way ? "one-way n1>n2" : "cut n1-n2");
    }

    if ((spec->groups[0] & spec->groups[1]) != 0) {
        return refuse(plan, "a node appears on both sides");
    }

    cut_one_way(plan, spec->groups[0], spec->groups[1]);
    if (!is_one_way) {
        cut_one_way(plan, spec->groups[1], spec->groups[0]);
    }
    return RAFT_OK;
}

/* The default bridge is the node in the middle, so that the halves have almost equal sizes. */
static enum raft_error shape_bridge(struct split_plan *plan)
{
    const struct raft_partition_spec *spec = plan->spec;
    uint64_t bridge = spec->groups_count == 0 ? 0 : spec->groups[0];
    if (raft_count_bits(bridge) > 1) {
        return refuse(plan, "only one node can be the bridge");
    }

    if (bridge == 0 && spec->slots_count > 0) {
        bridge = bit_at(plan, spec->slots_count / 2, 0);
    }

    uint64_t half = 0;
    for (uint32_t i = 0; i < spec->slots_count; i++) {
        uint64_t bit = bit_at(plan, i, 0);
        bool has_room = raft_count_bits(half) < (spec->slots_count - 1) / 2;
        if (bit != bridge && has_room) {
            half |= bit;
        }
    }

    cut_both_ways(plan, half, plan->all & ~half & ~bridge);
    return RAFT_OK;
}

static enum raft_error shape_ring(struct split_plan *plan)
{
    for (uint32_t i = 0; i < plan->spec->slots_count; i++) {
        cut_one_way(plan, find_present(plan) & ~mask_around(plan, i, 1), bit_at(plan, i, 0));
    }
    return RAFT_OK;
}

/* Each node receives from itself and m - 1 others, where m is the smallest majority. Links are
 * symmetric if a regular graph of that degree exists (for 5 nodes it is Jepsen's majorities-ring).
 * Otherwise: with 3 nodes each receives only from the one before it, and with 7, 11, .. nodes each
 * receives from m others. */
static enum raft_error shape_majority_ring(struct split_plan *plan)
{
    uint32_t count = plan->spec->slots_count;
    uint32_t others = count / 2; /* m - 1 */

    for (uint32_t i = 0; i < count; i++) {
        uint64_t heard = mask_around(plan, i, others / 2);
        if (others % 2 == 1 && (count == 3 || count % 2 == 0)) {
            heard |= bit_at(plan, i, count == 3 ? 2 : count / 2); /* previous, or opposite */
        } else if (others % 2 == 1) {
            heard |= mask_around(plan, i, others / 2 + 1);
        }

        cut_one_way(plan, find_present(plan) & ~heard, bit_at(plan, i, 0));
    }
    return RAFT_OK;
}

static enum raft_error shape_star(struct split_plan *plan)
{
    const struct raft_partition_spec *spec = plan->spec;
    if (spec->groups_count == 0 || raft_count_bits(spec->groups[0]) != 1) {
        return refuse(plan, "specify exactly one node as the hub");
    }

    uint64_t leaves = plan->all & ~spec->groups[0];
    cut_one_way(plan, leaves, leaves);
    return RAFT_OK;
}

static enum raft_error shape_chain(struct split_plan *plan)
{
    uint64_t before = 0; /* the nodes before this one */
    for (uint32_t i = 0; i < plan->spec->slots_count; i++) {
        uint64_t bit = bit_at(plan, i, 0);
        uint64_t previous = i > 0 ? bit_at(plan, i - 1, 0) : 0;
        cut_both_ways(plan, bit, before & ~previous);
        before |= bit;
    }
    return RAFT_OK;
}
