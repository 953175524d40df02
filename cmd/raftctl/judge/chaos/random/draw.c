/* SPDX-License-Identifier: MIT
 *
 * Draws the faults of `chaos`. The parameter `faults` is the mask of those that the user allows
 * (RAFT_FAULT_BIT); a drawn fault outside of it is drawn again. `words` gets the arguments of the
 * command `partition` or `link` that makes a fault.
 *
 * Some values are drawn although they may not be used. A change in the number or the order of the
 * draws gives each seed other faults.
 */
#include "chaos/random/draw.h"

#include <inttypes.h>
#include <sys/param.h>

#include "command/command.h"

/* Times in election timeouts: between two faults, and how long one lasts. */
enum { GAP_MIN = 1, GAP_MAX = 8, DURATION_MIN = 1, DURATION_MAX = 14 };

/* A user's program may have a long election timeout. So that a short run has enough faults,
 * plan->timeout_ms is cut to the run's length / UNITS, but not below UNIT_MS_MIN. */
enum { UNITS = 40, UNIT_MS_MIN = 500 };

/* Every fifth fault of a program isolates its leader, for four election timeouts. */
enum { ISOLATE_EVERY = 5, ISOLATE_TIMEOUTS = 4 };

/* An application's timeout is that of its lease, which expires without a contested election. */
enum { ISOLATE_LEASES = 2 };
enum { SITE_TURN = 3 }; /* The third of those five faults cuts off the site of its leader. */

/* A node may have to start with a held disk or a slow clock, and a start has a time limit. */
enum { SLOW_MS_MAX = 10000 };

/* Bridges, rings and chains are drawn only with at least so many nodes. */
enum { SHAPES_NODES = 5 };

/* The qualities of a bad link, as bits. */
enum { LINK_LOSS = 1, LINK_DELAY = 2, LINK_DUP = 4, LINK_REORDER = 8, LINK_CORRUPT = 16 };

static uint32_t draw_below(struct chaos_plan *plan, uint32_t bound)
{
    return (uint32_t)raft_random_below(&plan->random, bound);
}

/* Draws a time between `least` and `most` election timeouts. */
static uint64_t draw_ms(struct chaos_plan *plan, uint64_t least, uint64_t most)
{
    uint64_t span = (most - least) * plan->timeout_ms;
    return least * plan->timeout_ms + raft_random_below(&plan->random, span);
}

static raft_id draw_node(struct chaos_plan *plan)
{
    return plan->ids[draw_below(plan, plan->count)];
}

/* Returns a mask of positions in plan->ids. Of 16 draws, 1 has all, 3 several and 12 one node. */
static uint64_t draw_nodes(struct chaos_plan *plan)
{
    uint64_t all = plan->count < 64 ? (UINT64_C(1) << plan->count) - 1 : UINT64_MAX;
    uint64_t nodes = UINT64_C(1) << draw_below(plan, plan->count);
    uint32_t dice = draw_below(plan, 16);
    uint64_t more = raft_random_next(&plan->random) & all;

    if (dice == 0) {
        return all;
    }
    if (dice < 4) {
        return nodes | more;
    }
    return nodes;
}

static void draw_partition(struct chaos_plan *plan, char *words, size_t bytes)
{
    enum { ISOLATE, ONE_WAY, RANDOM, HALVES, BRIDGE, RING, MAJORITY_RING, CHAIN };
    static const char *const shapes[] = {[ONE_WAY] = "halves", /* if both ends are the same node */
                                         [HALVES] = "halves",  [BRIDGE] = "bridge",
                                         [RING] = "ring",      [MAJORITY_RING] = "majority-ring",
                                         [CHAIN] = "chain"};
    uint32_t last = plan->count >= SHAPES_NODES ? CHAIN : HALVES;
    uint32_t kind = plan->count > 2 ? draw_below(plan, last + 1) : ISOLATE;

    raft_id node = draw_node(plan);
    raft_id other = draw_node(plan);
    uint64_t seed = raft_random_next(&plan->random) >> 48;

    if (kind == ISOLATE) {
        append(words, bytes, "isolate n%u", node);
    } else if (kind == ONE_WAY && node != other) {
        append(words, bytes, "one-way n%u:n%u", node, other);
    } else if (kind == RANDOM) {
        append(words, bytes, "random --seed %" PRIu64, seed);
    } else {
        append(words, bytes, "%s", shapes[kind]);
    }
}

/* Draws a bad link. Returns false if none of its qualities is allowed. */
static bool draw_link(struct chaos_plan *plan, uint64_t faults, char *words, size_t bytes)
{
    bool is_everywhere = draw_below(plan, 3) == 0;
    raft_id node = draw_node(plan);
    if (is_everywhere) {
        append(words, bytes, "all");
    } else {
        append(words, bytes, "n%u", node);
    }

    uint32_t qualities = 1 + draw_below(plan, 31); /* LINK_ bits, at least one */
    uint32_t delay_ms = 1 + draw_below(plan, (uint32_t)plan->timeout_ms / 2 + 1);
    uint32_t loss = 1 + draw_below(plan, 60);

    /* For each LINK_ bit, the fault that allows it. */
    static const uint64_t allowed_by[] = {RAFT_FAULT_BIT(LOSS), RAFT_FAULT_BIT(REORDER),
                                          RAFT_FAULT_BIT(DUPLICATE), RAFT_FAULT_BIT(REORDER),
                                          RAFT_FAULT_BIT(CORRUPT)};
    for (uint32_t i = 0; i < sizeof allowed_by / sizeof allowed_by[0]; i++) {
        qualities &= (faults & allowed_by[i]) != 0 ? ~0U : ~(1U << i);
    }
    qualities &= plan->is_stream ? (uint32_t)LINK_DELAY : ~0U; /* A stream can only be delayed. */

    if ((qualities & LINK_LOSS) != 0) {
        append(words, bytes, " loss=%u%%", loss);
    }
    if ((qualities & LINK_DELAY) != 0) {
        append(words, bytes, " delay=%ums jitter=%ums", delay_ms, delay_ms / 2);
    }
    append(words, bytes, "%s", (qualities & LINK_DUP) != 0 ? " dup=20%" : "");
    append(words, bytes, "%s", (qualities & LINK_REORDER) != 0 ? " reorder=20%" : "");
    append(words, bytes, "%s", (qualities & LINK_CORRUPT) != 0 ? " corrupt=5%" : "");

    return qualities != 0;
}

void chaos_plan_begin(struct chaos_plan *plan, uint64_t seed, uint64_t timeout_ms)
{
    raft_random_seed(&plan->random, seed);
    plan->timeout_ms = timeout_ms;
    plan->at_ms = 0;
}

bool chaos_plan_begin_program(struct chaos_plan *plan, uint64_t faults, uint64_t for_ms,
                              struct chaos_fault *fault)
{
    uint64_t unit_ms = for_ms / UNITS > UNIT_MS_MIN ? for_ms / UNITS : UNIT_MS_MIN;
    plan->isolate_ms = (plan->needed != 0 ? ISOLATE_LEASES : ISOLATE_TIMEOUTS) * plan->timeout_ms;
    plan->timeout_ms = MIN(plan->timeout_ms, unit_ms);

    *fault = (struct chaos_fault){.kind = RAFT_FAULT_LINK, .for_ms = for_ms / 2 + 1};
    append(fault->words, sizeof fault->words, "all%s%s",
           (faults & RAFT_FAULT_BIT(DUPLICATE)) != 0 ? " dup=20%" : "",
           (faults & RAFT_FAULT_BIT(REORDER)) != 0 ? " reorder=20%" : "");

    return plan->count > 1 && !plan->is_stream &&
           (faults & (RAFT_FAULT_BIT(DUPLICATE) | RAFT_FAULT_BIT(REORDER))) != 0;
}

/* Returns false if the drawn fault is not allowed. */
static bool draw_fault(struct chaos_plan *plan, uint64_t faults, struct chaos_fault *fault)
{
    *fault = (struct chaos_fault){.at_ms = plan->at_ms,
                                  .for_ms = draw_ms(plan, DURATION_MIN, DURATION_MAX)};

    static const enum raft_fault_kind kinds[] = {RAFT_FAULT_CRASH, RAFT_FAULT_PAUSE,
                                                 RAFT_FAULT_PARTITION, RAFT_FAULT_LINK};
    fault->kind = kinds[draw_below(plan, plan->count > 1 ? 4 : 2)]; /* Links need two nodes. */

    if (fault->kind == RAFT_FAULT_LINK) {
        return draw_link(plan, faults, fault->words, sizeof fault->words);
    }
    if (fault->kind == RAFT_FAULT_PARTITION) {
        draw_partition(plan, fault->words, sizeof fault->words);
        return (faults & RAFT_FAULT_BIT(PARTITION)) != 0;
    }

    fault->nodes = draw_nodes(plan);
    fault->is_leader = draw_below(plan, 3) == 0;
    return (faults >> fault->kind & 1) != 0;
}

/* Draws a fault of disks; returns false if it is not allowed. Of the 12 sides of the dice, 0 to 5
 * cut the power (0 and 1 of all nodes), 6 to 8 hold the disk, and 9 to 11 delay it. If torn writes
 * are allowed, they take 0, 2 and 4. If a full disk is, it takes 6 and 9. */
static bool draw_disk_fault(struct chaos_plan *plan, struct chaos_fault *fault)
{
    *fault = (struct chaos_fault){.at_ms = plan->at_ms,
                                  .for_ms = draw_ms(plan, DURATION_MIN, DURATION_MAX)};

    uint32_t dice = draw_below(plan, 12);
    fault->nodes = dice < 2 ? UINT64_MAX : draw_nodes(plan);
    fault->is_leader = dice >= 2 && draw_below(plan, 3) == 0;

    if (dice < 6) {
        bool is_torn = (plan->disks & RAFT_FAULT_BIT(TORN)) != 0 && dice % 2 == 0;
        fault->kind = is_torn ? RAFT_FAULT_TORN : RAFT_FAULT_POWER;
        return (plan->disks >> fault->kind & 1) != 0;
    }

    fault->for_ms = MIN(fault->for_ms, SLOW_MS_MAX);
    if ((plan->disks & RAFT_FAULT_BIT(FULL)) != 0 && dice % 3 == 0) {
        fault->kind = RAFT_FAULT_FULL;
        return true;
    }
    if (dice < 9) {
        fault->kind = RAFT_FAULT_HOLD;
        return (plan->disks & RAFT_FAULT_BIT(HOLD)) != 0;
    }

    fault->kind = RAFT_FAULT_DELAY;
    fault->delay_ms = 1 + draw_below(plan, (uint32_t)plan->timeout_ms / 12 + 1);
    return (plan->disks & RAFT_FAULT_BIT(DELAY)) != 0;
}

/* Draws a wrong rate, or in one of three cases a shift of the date by 1 s to about 4.5 h. */
static void draw_clock_fault(struct chaos_plan *plan, struct chaos_fault *fault)
{
    static const uint64_t rates_permille[] = {100, 250, 500, 2000, 4000, 10000};
    *fault = (struct chaos_fault){plan->at_ms, draw_ms(plan, DURATION_MIN, DURATION_MAX),
                                  .kind = RAFT_FAULT_CLOCK};
    fault->for_ms = MIN(fault->for_ms, SLOW_MS_MAX);
    fault->nodes = draw_nodes(plan);
    fault->is_leader = draw_below(plan, 2) == 0;

    if (plan->has_dates && draw_below(plan, 3) == 0) {
        int64_t offset_us = INT64_C(1000000) << draw_below(plan, 15);
        fault->clock.offset_us = draw_below(plan, 2) == 0 ? offset_us : -offset_us;
    } else {
        fault->clock.rate_permille =
            rates_permille[draw_below(plan, sizeof rates_permille / sizeof rates_permille[0])];
    }
}

/* Draws the loss of a site, one needed node, or several, with equal chances. Returns false if the
 * fault is not allowed. */
static bool draw_needed_fault(struct chaos_plan *plan, uint64_t faults, struct chaos_fault *fault)
{
    static const enum raft_fault_kind kinds[] = {RAFT_FAULT_CRASH, RAFT_FAULT_PAUSE,
                                                 RAFT_FAULT_PARTITION};
    *fault = (struct chaos_fault){.at_ms = plan->at_ms,
                                  .for_ms = draw_ms(plan, DURATION_MIN, DURATION_MAX)};
    fault->kind = kinds[draw_below(plan, 3)];

    uint32_t dice = draw_below(plan, 3);
    if (dice == 0) {
        fault->is_site = true;
        fault->nodes = UINT64_C(1) << draw_below(plan, plan->count);
        fault->is_leader = draw_below(plan, 2) == 0;
    }

    while (dice != 0 && fault->needed == 0) {
        uint64_t nodes = dice == 1 ? UINT64_C(1) << draw_below(plan, RAFT_NODES_MAX)
                                   : raft_random_next(&plan->random);
        fault->needed = nodes & plan->needed;
    }

    return (faults >> fault->kind & 1) != 0;
}

/* A lease outlasts the gaps between faults. Without a pause, the next faults would hit the
 * successor of an application's leader before it takes over, and the run would be one long outage.
 */
static void leave_time_for_failover(struct chaos_plan *plan)
{
    if (plan->needed != 0) {
        plan->at_ms += plan->isolate_ms;
    }
}

void chaos_plan_next(struct chaos_plan *plan, uint64_t faults, struct chaos_fault *fault)
{
    /* A single node has no links, except to the clusters that it needs. */
    const uint64_t halts = RAFT_FAULT_BIT(CRASH) | RAFT_FAULT_BIT(PAUSE);
    const uint64_t of_needed = plan->needed != 0 ? faults & (halts | RAFT_FAULT_BIT(PARTITION)) : 0;
    faults &= plan->count > 1 ? CHAOS_ALL : halts;
    plan->at_ms += draw_ms(plan, GAP_MIN, GAP_MAX);

    /* A write that is answered before its commit is lost only if the leader is cut off. */
    bool may_isolate = plan->isolate_ms != 0 && (faults & RAFT_FAULT_BIT(PARTITION)) != 0;
    if (may_isolate && plan->drawn++ % ISOLATE_EVERY == 0) {
        *fault = (struct chaos_fault){plan->at_ms, plan->isolate_ms, RAFT_FAULT_PARTITION,
                                      .is_leader = true};
        append(fault->words, sizeof fault->words, "isolate n%u", draw_node(plan));
        leave_time_for_failover(plan);
        return;
    }

    /* A run has few faults, so the loss of the leader's site is not left to chance. */
    if (may_isolate && plan->needed != 0 && plan->drawn % ISOLATE_EVERY == SITE_TURN) {
        *fault = (struct chaos_fault){plan->at_ms, plan->isolate_ms,  RAFT_FAULT_PARTITION,
                                      .nodes = 1,  .is_leader = true, .is_site = true};
        leave_time_for_failover(plan);
        return;
    }

    /* Every other fault of an application hits what it needs. */
    if (of_needed != 0 && (faults == 0 || draw_below(plan, 2) == 0)) {
        while (!draw_needed_fault(plan, of_needed, fault)) {
        }
        return;
    }

    /* One of three faults hits clocks, or all if no other fault is allowed. */
    if (plan->has_clocks && ((faults | plan->disks) == 0 || draw_below(plan, 3) == 0)) {
        draw_clock_fault(plan, fault);
        return;
    }

    /* Two of five faults hit disks, or all if no other fault is allowed. */
    if (plan->disks != 0 && (faults == 0 || draw_below(plan, 5) < 2)) {
        while (!draw_disk_fault(plan, fault)) {
        }
        return;
    }

    fault->at_ms = UINT64_MAX; /* never, if no fault is allowed */
    while (faults != 0 && !draw_fault(plan, faults, fault)) {
    }
}
