/* SPDX-License-Identifier: MIT
 *
 * Draws the settings of a random world. A fault's details are drawn even if it is left out, so the
 * minimiser can remove a fault without changing the rest of the world.
 *
 * choose(swarm, n) == k is true in one of n worlds. The numbers in this file are chosen for
 * variety: they set the ranges of sizes and times, and how often a kind of world occurs. Times are
 * microseconds. The order of the draws must not change (choices.h).
 */
#include "sim/swarm.h"

#include <stdio.h>

#include "base/text.h"
#include "base/units.h"

enum { SLOW_CLIENT_PAUSE_US = 300 * 1000, SPARE_NODES = 6 };

#define BIT(fault) (UINT64_C(1) << RAFT_SIM_FAULT_##fault)

/* Two bounds in the list of faults (RAFT_SIM_FAULTS). The faults before FIRST_PERIODIC get no
 * period. Those from FIRST_EXTRA on are drawn by draw_extra_fault(). */
enum { FIRST_PERIODIC = RAFT_SIM_FAULT_TAIL, FIRST_EXTRA = RAFT_SIM_FAULT_DECAY };

static uint64_t choose(struct raft_sim_swarm *swarm, uint64_t n);
static uint64_t draw_faults(struct raft_sim_swarm *swarm);
static void draw_members(struct raft_sim_swarm *swarm, uint32_t nodes);
static void draw_times(struct raft_sim_swarm *swarm);
static void draw_lease(struct raft_sim_swarm *swarm);
static void draw_network(struct raft_sim_swarm *swarm);
static void draw_limits(struct raft_sim_swarm *swarm);
static void draw_workload(struct raft_sim_swarm *swarm);
static void slow_down_clients(struct raft_sim_swarm *swarm);
static void draw_extra_fault(struct raft_sim_swarm *swarm, enum raft_sim_fault fault,
                             uint64_t faults);
static void draw_figure8(struct raft_sim_swarm *swarm);
static void draw_founding(struct raft_sim_swarm *swarm);
static void limit_fault_mask(struct raft_sim_swarm *swarm, uint64_t faults);
static raft_time draw_start(struct raft_sim_swarm *swarm);
static uint32_t draw_permille(struct raft_sim_swarm *swarm, enum raft_sim_fault fault,
                              uint32_t most);

void raft_sim_swarm_draw(struct raft_sim_swarm *swarm, struct raft_sim_choices *choices,
                         uint32_t nodes, uint64_t faults, bool churn)
{
    raft_sim_options_init(&swarm->options, nodes, 0);
    swarm->options.choices = choices;
    swarm->options.limits = &swarm->limits;

    swarm->faults = draw_faults(swarm) & faults;
    if (churn) {
        swarm->faults |= BIT(MEMBER);
    }

    draw_members(swarm, nodes);
    draw_times(swarm);
    draw_network(swarm);
    draw_limits(swarm);
    draw_workload(swarm);

    draw_extra_fault(swarm, RAFT_SIM_FAULT_DECAY, faults);
    draw_extra_fault(swarm, RAFT_SIM_FAULT_HANG, faults);
    draw_extra_fault(swarm, RAFT_SIM_FAULT_COPY, faults);

    draw_figure8(swarm);
    swarm->options.compares = choose(swarm, 2) == 1;
    draw_founding(swarm);
}

void raft_sim_swarm_add_hints(struct raft_sim_swarm *swarm)
{
    static const uint32_t false_permille[] = {0, 2, 20, 200};
    swarm->options.fast_failover = true;
    swarm->options.pre_vote = true;
    swarm->options.has_connections = choose(swarm, 2) == 1;

    if (swarm->faults != 0) {
        swarm->options.false_hint_permille = false_permille[choose(swarm, 4)];
    }
}

void raft_sim_swarm_text(const struct raft_sim_swarm *swarm, char *text, size_t bytes)
{
    const struct raft_sim_options *options = &swarm->options;
    (void)snprintf(
        text, bytes, "T %u ms, net %u..%u us, disk ..%u us, %u clients%s%s%s%s%s, founding %s:",
        (unsigned)(options->election_timeout / US_PER_MS), (unsigned)options->delay_min,
        (unsigned)options->delay_max, (unsigned)options->disk_max, swarm->workload.clients,
        options->pre_vote ? "" : ", no prevote", options->check_quorum ? "" : ", no checkquorum",
        options->lease_reads ? ", leases" : "",
        options->false_hint_permille > 0 ? ", false hints" : "",
        swarm->workload.bursts_permille > 0 ? ", bursts" : "",
        raft_sim_founding_name(options->founding));

    for (uint32_t fault = 0; fault < RAFT_SIM_FAULT_COUNT; fault++) {
        if ((swarm->faults >> fault & 1) != 0) {
            raft_text_append(text, bytes, " %s", raft_sim_fault_name((enum raft_sim_fault)fault));
        }
    }
}

/* Draws each fault with a chance of 1/2. In some worlds the chance is 1/4 or 1/6, which leaves time
 * to recover. */
static uint64_t draw_faults(struct raft_sim_swarm *swarm)
{
    uint64_t rarity = choose(swarm, 4);
    uint64_t odds = rarity < 2 ? 2 : 2 * rarity;
    uint64_t faults = 0;
    for (uint32_t fault = 0; fault < FIRST_EXTRA; fault++) {
        faults |= (uint64_t)(choose(swarm, odds) == 1) << fault;
    }
    return faults;
}

static uint64_t choose(struct raft_sim_swarm *swarm, uint64_t n)
{
    return raft_sim_choose(swarm->options.choices, raft_sim_stream(RAFT_SIM_STREAM_SWARM, 0), n);
}

/* Draws a number in [least, least << doublings). Each power of two has the same probability. */
static uint64_t draw_spread(struct raft_sim_swarm *swarm, uint64_t least, uint64_t doublings)
{
    uint64_t scale = least << choose(swarm, doublings);
    return scale + choose(swarm, scale);
}

/* Like draw_spread(), for values where larger is more harmless: choice 0 gives the largest. */
static uint64_t draw_spread_down(struct raft_sim_swarm *swarm, uint64_t least, uint64_t doublings)
{
    uint64_t scale = least << (doublings - 1 - choose(swarm, doublings));
    return 2 * scale - choose(swarm, scale);
}

static bool has_fault(const struct raft_sim_swarm *swarm, enum raft_sim_fault fault)
{
    return (swarm->faults >> fault & 1) != 0;
}

/* Adds spare nodes if members change. The fault SPLIT needs such changes. */
static void draw_members(struct raft_sim_swarm *swarm, uint32_t nodes)
{
    if (!has_fault(swarm, RAFT_SIM_FAULT_MEMBER)) {
        swarm->faults &= ~BIT(SPLIT);
        return;
    }

    swarm->options.voters = nodes;
    swarm->options.nodes = nodes + SPARE_NODES;
}

static void draw_times(struct raft_sim_swarm *swarm)
{
    struct raft_sim_options *options = &swarm->options;
    options->election_timeout = UINT64_C(100) * US_PER_MS << choose(swarm, 3);
    options->heartbeat_interval = options->election_timeout / 10;
    options->pre_vote = choose(swarm, 4) != 3;
    options->check_quorum = choose(swarm, 4) != 3;
    options->fresh = choose(swarm, 2) == 0;
    draw_lease(swarm);
    options->start = draw_start(swarm);
    options->disk_min = 50;
    options->disk_max = draw_spread(swarm, 100, 7);
}

/* Lease reads need a contract (raft.h): check-quorum, and clocks that never stop and drift little.
 * All other faults stay. */
static void draw_lease(struct raft_sim_swarm *swarm)
{
    /* The drift is drawn also without leases, so the later draws stay the same. */
    uint32_t drift = UINT32_C(20) << choose(swarm, 4);
    if (choose(swarm, 2) == 0) {
        return;
    }

    swarm->options.lease_reads = true;
    swarm->options.clock_drift_permille = drift;
    swarm->options.check_quorum = true;
    swarm->faults &= ~BIT(FREEZE);
}

/* Draws what the clock shows at the start: 0, a large random time, or a time shortly before a
 * limit: 2^32 or 2^31 milliseconds or microseconds, or the 53 bits of a double. */
static raft_time draw_start(struct raft_sim_swarm *swarm)
{
    static const uint64_t overflows[] = {UINT64_C(4294967296) * US_PER_MS,
                                         UINT64_C(2147483648) * US_PER_MS, UINT64_C(4294967296),
                                         UINT64_C(2147483648), UINT64_C(1) << 53};
    uint64_t kind = choose(swarm, 8);

    if (kind == 0) {
        return 0;
    }

    if (kind <= sizeof overflows / sizeof overflows[0]) {
        return overflows[kind - 1] - choose(swarm, UINT64_C(60) * US_PER_S);
    }

    return choose(swarm, UINT64_C(1) << 44);
}

/* Without the fault REORDER all packets take the same time. TAIL makes some come very late. */
static void draw_network(struct raft_sim_swarm *swarm)
{
    struct raft_sim_options *options = &swarm->options;
    options->delay_max = draw_spread(swarm, 200, 6);
    options->delay_min = has_fault(swarm, RAFT_SIM_FAULT_REORDER) ? 50 : options->delay_max;
    options->loss_permille = draw_permille(swarm, RAFT_SIM_FAULT_LOSS, 250);
    options->duplicate_permille = draw_permille(swarm, RAFT_SIM_FAULT_DUPLICATE, 250);
    options->far_permille = draw_permille(swarm, RAFT_SIM_FAULT_TAIL, 150);
    options->corrupt_permille = draw_permille(swarm, RAFT_SIM_FAULT_CORRUPT, 100);
    options->stale_permille = draw_permille(swarm, RAFT_SIM_FAULT_STALE, 150);
    options->mtu_permille = draw_permille(swarm, RAFT_SIM_FAULT_MTU, 1000);

    uint64_t mtu = draw_spread(swarm, 500, 6);
    options->mtu_bytes = options->mtu_permille > 0 ? (uint32_t)mtu : 0;
}

/* Draws small limits, which nodes often reach. */
static void draw_limits(struct raft_sim_swarm *swarm)
{
    swarm->limits = raft_limits_default();
    if (choose(swarm, 3) == 2) {
        swarm->options.tail_bytes_max = draw_spread(swarm, 500, 5);
    }
    if (choose(swarm, 3) == 2) {
        swarm->options.sessions_max = (uint32_t)(1 + choose(swarm, 4));
    }
    if (choose(swarm, 2) == 1) {
        swarm->options.snapshot_every = (uint32_t)draw_spread(swarm, 3, 7);
        swarm->options.snapshot_trailing = (uint32_t)choose(swarm, 20);
    }

    if (choose(swarm, 3) != 2) {
        return;
    }

    /* The term table (raft/terms.h) needs an item for each leader that dies before a commit. With
     * fewer than 64 it could fill up, and the node with the best log could never be a candidate. */
    swarm->limits.trail_runs_max = (uint32_t)draw_spread(swarm, 64, 3);
    swarm->limits.persists_max = (uint32_t)draw_spread(swarm, 4, 3);
    swarm->limits.proposals_max = (uint32_t)draw_spread(swarm, 8, 3);
    swarm->limits.inflight_max = (uint32_t)draw_spread(swarm, 1, 4);
    swarm->limits.batch_max = (uint32_t)draw_spread(swarm, 8, 2);
}

static void draw_workload(struct raft_sim_swarm *swarm)
{
    struct raft_sim_workload *workload = &swarm->workload;
    *workload = (struct raft_sim_workload){.clients = 0};
    workload->clients = (uint32_t)(1 + choose(swarm, 6));
    workload->client_timeout = swarm->options.election_timeout * (16 - choose(swarm, 16)) / 2;
    workload->client_pause = draw_spread_down(swarm, UINT64_C(4) * US_PER_MS, 6);

    if (swarm->limits.batch_max < raft_limits_default().batch_max) {
        slow_down_clients(swarm);
    }

    /* The period is drawn also for a fault that is left out, so the later draws stay the same. */
    for (uint32_t fault = FIRST_PERIODIC; fault < FIRST_EXTRA; fault++) {
        raft_time period = draw_spread_down(swarm, UINT64_C(300) * US_PER_MS, 6);
        if (has_fault(swarm, (enum raft_sim_fault)fault)) {
            swarm->workload.periods[fault] = period;
        }
    }

    swarm->workload.short_leaders_permille = draw_permille(swarm, RAFT_SIM_FAULT_LEADERS, 900);
    swarm->workload.splits_permille = draw_permille(swarm, RAFT_SIM_FAULT_SPLIT, 900);
    swarm->workload.unruly_permille = draw_permille(swarm, RAFT_SIM_FAULT_CLIENT, 300);

    if (choose(swarm, 2) == 1) {
        swarm->workload.reads_permille = (uint32_t)(100 + choose(swarm, 800));
    }
    if (choose(swarm, 2) == 1) {
        swarm->workload.bursts_permille = (uint32_t)(100 + choose(swarm, 500));
    }

    workload->roaming_permille = 300 * (uint32_t)choose(swarm, 3);
    workload->aim_permille = 200 + 300 * (uint32_t)choose(swarm, 3);
}

/* Draws an extra fault, if the mask `faults` allows it, and its period. Uses another stream,
 * so that a seed gives the same world with and without this fault. */
static void draw_extra_fault(struct raft_sim_swarm *swarm, enum raft_sim_fault fault,
                             uint64_t faults)
{
    struct raft_sim_choices *choices = swarm->options.choices;
    uint32_t number = (uint32_t)fault - FIRST_EXTRA;
    uint32_t stream = raft_sim_stream(RAFT_SIM_STREAM_SWARM, 2 + number);
    bool is_drawn = raft_sim_choose(choices, stream, 3) == 1;
    uint64_t scale = raft_sim_choose(choices, stream, 6);

    if (is_drawn && (faults >> fault & 1) != 0) {
        swarm->faults |= UINT64_C(1) << fault;
        swarm->workload.periods[fault] = UINT64_C(12) * US_PER_S >> scale;
    }
}

/* With small limits nodes are slower, but must still catch up in time after they were healed. */
static void slow_down_clients(struct raft_sim_swarm *swarm)
{
    if (swarm->workload.clients > 2) {
        swarm->workload.clients = 2;
    }
    if (swarm->workload.client_pause < SLOW_CLIENT_PAUSE_US) {
        swarm->workload.client_pause = SLOW_CLIENT_PAUSE_US;
    }
}

/* Some worlds are as in figure 8 of the Raft paper: leaders crash again and again before they have
 * replicated more than an entry or two. Partitions and the drawn rates, such as that of lost
 * packets, stay; the other faults are turned off. */
static void draw_figure8(struct raft_sim_swarm *swarm)
{
    if (!has_fault(swarm, RAFT_SIM_FAULT_LEADERS) || has_fault(swarm, RAFT_SIM_FAULT_MEMBER) ||
        choose(swarm, 4) != 3) {
        return;
    }

    limit_fault_mask(swarm, BIT(LEADERS) | BIT(PARTITION));
    swarm->options.pre_vote = false;
    swarm->options.check_quorum = false;
    swarm->options.lease_reads = false;
    swarm->workload.bursts_permille = 0;

    swarm->options.delay_max = draw_spread(swarm, UINT64_C(5) * US_PER_MS, 2);
    swarm->limits.batch_max = 1;
    slow_down_clients(swarm);
    swarm->workload.short_leaders_permille = 800;
}

/* Draws how the cluster is founded. If the founders ask each other, no node begins with a log. Some
 * of these worlds keep only faults that cut no node off (is_connected): only there may most
 * founders lose their disks at once. */
static void draw_founding(struct raft_sim_swarm *swarm)
{
    struct raft_sim_options *options = &swarm->options;
    options->founding = (enum raft_sim_founding)choose(swarm, RAFT_SIM_FOUNDING_COUNT);
    bool founds_by_asking = options->founding == RAFT_SIM_FOUNDING_MAJORITY ||
                            options->founding == RAFT_SIM_FOUNDING_ALL;

    if (choose(swarm, 3) == 2 && founds_by_asking && has_fault(swarm, RAFT_SIM_FAULT_WIPE) &&
        has_fault(swarm, RAFT_SIM_FAULT_MEMBER)) {
        limit_fault_mask(swarm, BIT(WIPE) | BIT(MEMBER) | BIT(REORDER) | BIT(DUPLICATE) |
                                    BIT(TRANSFER) | BIT(CAMPAIGN) | BIT(SNAPSHOT) | BIT(CLIENT));
        options->loss_permille = 0;
        options->far_permille = 0;
        options->corrupt_permille = 0;
        options->stale_permille = 0;
        options->mtu_permille = 0;
        swarm->workload.short_leaders_permille = 0;
        swarm->workload.splits_permille = 0;
        swarm->workload.is_connected = true;
    }

    if (founds_by_asking) {
        swarm->faults &= ~BIT(START);
    }
}

/* Removes all other faults from swarm->faults, and clears their periods. Rates that were drawn for
 * them, such as loss_permille, stay. */
static void limit_fault_mask(struct raft_sim_swarm *swarm, uint64_t faults)
{
    swarm->faults &= faults;
    for (uint32_t fault = 0; fault < RAFT_SIM_FAULT_COUNT; fault++) {
        if (!has_fault(swarm, (enum raft_sim_fault)fault)) {
            swarm->workload.periods[fault] = 0;
        }
    }
}

/* Returns 0 if the fault was not drawn, else 1 .. most per thousand. */
static uint32_t draw_permille(struct raft_sim_swarm *swarm, enum raft_sim_fault fault,
                              uint32_t most)
{
    /* The share is drawn in any case, so the later draws stay the same. */
    uint64_t share = 1 + choose(swarm, most);
    return has_fault(swarm, fault) ? (uint32_t)share : 0;
}
