/* SPDX-License-Identifier: MIT
 *
 * The fault injector. Each kind of fault is injected again and again, with times and choices from
 * its own random stream. All nodes may be down at once. But lost entries never return, so a disk is
 * destroyed only if every configuration that may come into force keeps a quorum of disks. If disks
 * have ids, the node then restarts empty. A disk may lose a part of any log that still exists
 * elsewhere.
 *
 * The `epoch` of a fault's event says what to do. 0: inject the fault and plan the next one.
 * RAFT_SIM_SINGLE_FAULT: inject it once. A higher value: run a later step of a fault in progress;
 * the `step` function of that kind decodes the value.
 *
 * A failed run is simplified by setting its random choices to 0 (choices.h). So each draw is made
 * such that 0 means no fault, or a late one.
 */
#include "sim/inject.h"

enum {
    POWER_CUT_PERMILLE = 40,     /* crashes that hit all nodes */
    LONG_DOWN_PERMILLE = 120,    /* crashes after which the node stays down longer */
    LONG_DOWN_TIMEOUTS = 80,     /* by at most so many election timeouts */
    EFFECTS_MAX = 24,            /* a planned crash comes within so many effects */
    FAST_RESTART_PERMILLE = 300, /* other crashes after which the node restarts at once */
    SKIP_ODDS = 256              /* one of so many faults is skipped: that is choice 0 */
};
enum { JUMP_PERMILLE = 400, BACKWARDS_PERMILLE = 500 }; /* of changes of a clock */

static void crash_if_up(struct raft_sim *sim, raft_id id);
static void act_crash(struct raft_sim *sim);
static void act_leaders(struct raft_sim *sim);
static void hit_effect(struct raft_sim *sim, raft_id id);
static void hit_pause(struct raft_sim *sim, raft_id id);
static void hit_freeze(struct raft_sim *sim, raft_id id);
static void hit_clock(struct raft_sim *sim, raft_id id);
static void hit_slow(struct raft_sim *sim, raft_id id);
static void hit_full(struct raft_sim *sim, raft_id id);
static void hit_io(struct raft_sim *sim, raft_id id);
static void hit_rot(struct raft_sim *sim, raft_id id);
static void hit_wipe(struct raft_sim *sim, raft_id id);
static void hit_decay(struct raft_sim *sim, raft_id id);
static void hit_hang(struct raft_sim *sim, raft_id id);
static void act_transfer(struct raft_sim *sim);
static void hit_snapshot(struct raft_sim *sim, raft_id id);
static void plan_next(struct raft_sim *sim, enum raft_sim_fault fault);
static void plan_end(struct raft_sim *sim, enum raft_sim_fault fault, raft_id id, raft_time after);

/* How each kind of fault begins and ends. `act` chooses its own victims; `hit` gets one. The kinds
 * without a row are options of the network, the clients or the start. */
static const struct {
    void (*act)(struct raft_sim *sim);
    void (*hit)(struct raft_sim *sim, raft_id id);      /* gets a drawn node */
    void (*step)(struct raft_sim *sim, uint64_t epoch); /* runs a later step */
    void (*end)(struct raft_sim *sim, raft_id id);      /* at the time of plan_end() */
} kinds[RAFT_SIM_FAULT_COUNT] = {
    [RAFT_SIM_FAULT_TAIL] = {.act = raft_sim_inject_tail},
    [RAFT_SIM_FAULT_CLOG] = {.act = raft_sim_inject_clog},
    [RAFT_SIM_FAULT_PARTITION] = {.act = raft_sim_inject_partition},
    [RAFT_SIM_FAULT_CRASH] = {.act = act_crash, .end = raft_sim_start},
    [RAFT_SIM_FAULT_EFFECT] = {.hit = hit_effect},
    /* Here `end` is the crash itself, which raft_sim_inject_elected() plans. */
    [RAFT_SIM_FAULT_LEADERS] = {.act = act_leaders, .end = crash_if_up},
    [RAFT_SIM_FAULT_PAUSE] = {.hit = hit_pause, .end = raft_sim_resume},
    [RAFT_SIM_FAULT_FREEZE] = {.hit = hit_freeze, .end = raft_sim_resume},
    [RAFT_SIM_FAULT_CLOCK] = {.hit = hit_clock},
    [RAFT_SIM_FAULT_SLOW] = {.hit = hit_slow, .end = raft_sim_inject_repair_disk},
    [RAFT_SIM_FAULT_FULL] = {.hit = hit_full, .end = raft_sim_inject_repair_disk},
    [RAFT_SIM_FAULT_IO] = {.hit = hit_io},
    [RAFT_SIM_FAULT_ROT] = {.hit = hit_rot},
    [RAFT_SIM_FAULT_WIPE] = {.hit = hit_wipe},
    [RAFT_SIM_FAULT_TRANSFER] = {.act = act_transfer},
    [RAFT_SIM_FAULT_CAMPAIGN] = {.hit = raft_sim_campaign},
    [RAFT_SIM_FAULT_SNAPSHOT] = {.hit = hit_snapshot},
    [RAFT_SIM_FAULT_TAKEOVER] = {.act = raft_sim_inject_takeover,
                                 .step = raft_sim_inject_takeover_step},
    [RAFT_SIM_FAULT_MEMBER] = {.act = raft_sim_inject_member},
    [RAFT_SIM_FAULT_SPLIT] = {.act = raft_sim_inject_split, .step = raft_sim_inject_split_step},
    [RAFT_SIM_FAULT_DECAY] = {.hit = hit_decay},
    [RAFT_SIM_FAULT_HANG] = {.hit = hit_hang, .end = raft_sim_inject_repair_disk},
    [RAFT_SIM_FAULT_COPY] = {.hit = raft_sim_inject_copy},
};

bool raft_sim_fault_has_period(enum raft_sim_fault fault)
{
    return kinds[fault].act != nullptr || kinds[fault].hit != nullptr;
}

/* Whether this kind of fault is injected periodically. LEADERS is not if leaders crash soon after
 * their election instead. Only worlds that swarm.c draws have that option; stories do not. */
static bool is_injected(const struct raft_sim *sim, uint64_t fault)
{
    bool follows_elections =
        fault == RAFT_SIM_FAULT_LEADERS && sim->workload.short_leaders_permille > 0;
    return sim->workload.periods[fault] > 0 && !follows_elections &&
           raft_sim_fault_has_period((enum raft_sim_fault)fault);
}

void raft_sim_inject_begin(struct raft_sim *sim)
{
    for (uint32_t fault = 0; fault < RAFT_SIM_FAULT_COUNT; fault++) {
        plan_next(sim, (enum raft_sim_fault)fault);
    }
}

void raft_sim_inject_act(struct raft_sim *sim, enum raft_sim_fault fault, uint64_t epoch)
{
    if (!is_injected(sim, fault)) {
        return;
    }

    if (epoch == 0) { /* a periodic one */
        plan_next(sim, fault);
    }

    if (sim->is_frozen) { /* A fault in progress continues later. */
        if (epoch != 0) {
            raft_sim_schedule(sim, sim->now + sim->options.election_timeout, RAFT_SIM_EVENT_FAULT,
                              (uint32_t)fault, epoch);
        }
        return;
    }

    if (raft_sim_below(sim, raft_sim_inject_stream(fault), SKIP_ODDS) == 0) {
        return;
    }

    if (epoch > RAFT_SIM_SINGLE_FAULT) {
        kinds[fault].step(sim, epoch);
        return;
    }

    if (kinds[fault].act != nullptr) {
        kinds[fault].act(sim);
    } else {
        kinds[fault].hit(sim, raft_sim_inject_target(sim, fault));
    }

    raft_sim_inject_follow_up(sim);
}

/* Many bugs need a second fault in the middle of a first one. So a fault, an election or an install
 * may cause another fault of any kind, at once or a little later. */
void raft_sim_inject_follow_up(struct raft_sim *sim)
{
    uint32_t stream = raft_sim_inject_stream(RAFT_SIM_FAULT_COUNT); /* that of no kind of fault */
    if (sim->healed || !raft_sim_chance(sim, stream, sim->workload.bursts_permille)) {
        return;
    }

    uint64_t fault = raft_sim_below(sim, stream, RAFT_SIM_FAULT_COUNT);
    raft_time most = sim->options.delay_max << raft_sim_below(sim, stream, 6);

    /* If the drawn kind is not injected in this world, the next one that is takes its place. */
    for (uint32_t tries = 0; tries < RAFT_SIM_FAULT_COUNT && !is_injected(sim, fault); tries++) {
        fault = (fault + 1) % RAFT_SIM_FAULT_COUNT;
    }

    raft_sim_schedule(sim, sim->now + raft_sim_draw(sim, stream, 0, most), RAFT_SIM_EVENT_FAULT,
                      (uint32_t)fault, RAFT_SIM_SINGLE_FAULT);
}

/* As in figure 8 of the Raft paper, a leader crashes before it has replicated more than an entry or
 * two, and restarts later. */
void raft_sim_inject_elected(struct raft_sim *sim, raft_id id)
{
    uint32_t stream = raft_sim_inject_stream(RAFT_SIM_FAULT_LEADERS);
    if (raft_sim_chance(sim, stream, sim->workload.short_leaders_permille)) {
        plan_end(sim, RAFT_SIM_FAULT_LEADERS, id,
                 raft_sim_draw(sim, stream, 1, 3 * sim->options.delay_max));
    }

    raft_sim_inject_split_elected(sim, id);
    raft_sim_inject_empty_elected(sim, id);
    raft_sim_inject_follow_up(sim);
}

/* Most nodes restart soon, many at once, some only after a long time. */
void raft_sim_inject_crash(struct raft_sim *sim, raft_id id)
{
    uint32_t stream = raft_sim_inject_stream(RAFT_SIM_FAULT_CRASH);
    raft_time downtime = raft_sim_inject_duration(sim, RAFT_SIM_FAULT_CRASH);

    /* The first 0 to 4 of the unfinished writes still reach the disk. The others are lost. */
    uint32_t durable_writes = (uint32_t)raft_sim_below(sim, stream, 5);
    raft_sim_crash(sim, id, durable_writes);

    if (raft_sim_chance(sim, stream, LONG_DOWN_PERMILLE)) {
        downtime +=
            raft_sim_draw(sim, stream, 0, LONG_DOWN_TIMEOUTS * sim->options.election_timeout);
    } else if (raft_sim_chance(sim, stream, FAST_RESTART_PERMILLE)) {
        downtime = raft_sim_draw(sim, stream, 1, sim->options.election_timeout / 8);
    }

    plan_end(sim, RAFT_SIM_FAULT_CRASH, id, downtime);
}

void raft_sim_inject_end(struct raft_sim *sim, raft_id id, enum raft_sim_fault fault)
{
    /* Healing has ended the fault already, or has left it in force on purpose. */
    if (!sim->healed) {
        kinds[fault].end(sim, id);
    }
}

uint32_t raft_sim_inject_stream(enum raft_sim_fault fault)
{
    return raft_sim_stream(RAFT_SIM_STREAM_FAULTS, (uint32_t)fault);
}

/* From 1/4 to 32 election timeouts. Each power of two has the same probability. */
raft_time raft_sim_inject_duration(struct raft_sim *sim, enum raft_sim_fault fault)
{
    uint32_t stream = raft_sim_inject_stream(fault);
    raft_time least = sim->options.election_timeout / 4 + 1;
    raft_time duration = raft_sim_draw(sim, stream, least, 2 * least);
    return duration << raft_sim_below(sim, stream, 7);
}

raft_id raft_sim_inject_target(struct raft_sim *sim, enum raft_sim_fault fault)
{
    uint32_t stream = raft_sim_inject_stream(fault);
    raft_id leader = raft_sim_leader(sim);
    raft_id id = (raft_id)(1 + raft_sim_below(sim, stream, sim->started_max));
    return leader != 0 && raft_sim_chance(sim, stream, sim->workload.aim_permille) ? leader : id;
}

void raft_sim_inject_repair_disk(struct raft_sim *sim, raft_id id)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    raft_sim_disk_latency(sim, id, sim->options.disk_min, sim->options.disk_max);
    raft_sim_disk_full(sim, id, false);
    raft_sim_disk_hold(sim, id, false);
    process->disk.broken = false;

    /* Operations that wait for the slow disk need not wait any longer. */
    if (process->disk.busy_until > sim->now) {
        process->disk.busy_until = sim->now;
        raft_sim_disk_wake(&process->disk, sim->options.disk_min);
    }
}

static void crash_if_up(struct raft_sim *sim, raft_id id)
{
    if (raft_sim_node(sim, id) != nullptr) {
        raft_sim_inject_crash(sim, id);
    }
}

static void act_crash(struct raft_sim *sim)
{
    if (!raft_sim_chance(sim, raft_sim_inject_stream(RAFT_SIM_FAULT_CRASH), POWER_CUT_PERMILLE)) {
        crash_if_up(sim, raft_sim_inject_target(sim, RAFT_SIM_FAULT_CRASH));
        return;
    }

    raft_sim_trace(sim, RAFT_SIM_WORLD, 0, "power cut");
    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        crash_if_up(sim, id);
    }
}

static void act_leaders(struct raft_sim *sim)
{
    if (raft_sim_leader(sim) != 0) {
        raft_sim_inject_crash(sim, raft_sim_leader(sim));
    }
}

/* The node will crash while it executes the effects of its core, such as writes and messages. */
static void hit_effect(struct raft_sim *sim, raft_id id)
{
    uint32_t stream = raft_sim_inject_stream(RAFT_SIM_FAULT_EFFECT);
    raft_sim_crash_in(sim, id, (uint32_t)(1 + raft_sim_below(sim, stream, EFFECTS_MAX)));
}

static void hit_pause(struct raft_sim *sim, raft_id id)
{
    raft_sim_inject_pause(sim, RAFT_SIM_FAULT_PAUSE, id,
                          raft_sim_inject_duration(sim, RAFT_SIM_FAULT_PAUSE));
}

static void hit_freeze(struct raft_sim *sim, raft_id id)
{
    raft_sim_inject_pause(sim, RAFT_SIM_FAULT_FREEZE, id,
                          raft_sim_inject_duration(sim, RAFT_SIM_FAULT_FREEZE));
}

void raft_sim_inject_pause(struct raft_sim *sim, enum raft_sim_fault fault, raft_id id,
                           raft_time duration)
{
    if (raft_sim_awake(sim, id) == nullptr) {
        return;
    }

    raft_sim_pause(sim, id, fault == RAFT_SIM_FAULT_FREEZE);
    plan_end(sim, fault, id, duration);
}

static void hit_clock(struct raft_sim *sim, raft_id id)
{
    static const uint32_t rates[] = {1000, 990, 1010, 900, 1100, 750, 1500, 500, 2000}; /* 1/1000 */
    uint32_t stream = raft_sim_inject_stream(RAFT_SIM_FAULT_CLOCK);
    uint32_t rate = rates[raft_sim_below(sim, stream, sizeof rates / sizeof rates[0])];
    int64_t jump = 0;

    if (sim->options.lease_reads) { /* Clocks drift no more than raft.h allows, and none jumps. */
        uint32_t most = sim->options.clock_drift_permille / 2;
        rate = 1000 - most + (uint32_t)raft_sim_below(sim, stream, 2 * most + 1);
        raft_sim_clock(sim, id, rate, 0);
        return;
    }

    if (raft_sim_chance(sim, stream, JUMP_PERMILLE)) {
        jump = (int64_t)raft_sim_draw(sim, stream, 1, 4 * sim->options.election_timeout);
    }
    if (raft_sim_chance(sim, stream, BACKWARDS_PERMILLE)) {
        jump = -jump;
    }

    raft_sim_clock(sim, id, rate, jump);
}

static void hit_slow(struct raft_sim *sim, raft_id id)
{
    uint32_t stream = raft_sim_inject_stream(RAFT_SIM_FAULT_SLOW);
    raft_sim_disk_latency(sim, id, 0, UINT64_C(10000) << raft_sim_below(sim, stream, 6));
    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "has a slow disk");
    plan_end(sim, RAFT_SIM_FAULT_SLOW, id, raft_sim_inject_duration(sim, RAFT_SIM_FAULT_SLOW));
}

static void hit_full(struct raft_sim *sim, raft_id id)
{
    raft_sim_disk_full(sim, id, true);
    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "has a full disk");
    plan_end(sim, RAFT_SIM_FAULT_FULL, id, raft_sim_inject_duration(sim, RAFT_SIM_FAULT_FULL));
}

/* The next write of a running node fails. */
static void hit_io(struct raft_sim *sim, raft_id id)
{
    raft_sim_process(sim, id)->disk.broken = raft_sim_node(sim, id) != nullptr;
}

/* The next read finds the damage, and the node is lost. */
static void hit_rot(struct raft_sim *sim, raft_id id)
{
    if (!raft_sim_inject_may_lose(sim, id)) {
        return;
    }

    raft_sim_process(sim, id)->disk.rotten = true;
    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "has a rotten disk");
}

/* Destroys the disk. If disks have ids (the cluster is "founded"), the node restarts empty. */
static void hit_wipe(struct raft_sim *sim, raft_id id)
{
    if (raft_sim_is_founded(sim)) {
        raft_sim_inject_empty(sim, id);
    } else if (raft_sim_inject_may_lose(sim, id)) {
        raft_sim_lose_disk(sim, id);
    }
}

static void hit_hang(struct raft_sim *sim, raft_id id)
{
    raft_sim_disk_hold(sim, id, true);
    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "has a disk that hangs");
    plan_end(sim, RAFT_SIM_FAULT_HANG, id, raft_sim_inject_duration(sim, RAFT_SIM_FAULT_HANG));
}

/* Crashes the node and drops a few or many of its entries. Skips that if no other node could be
 * elected then: without any copy of the entries, the cluster rightly waits for ever. */
static void hit_decay(struct raft_sim *sim, raft_id id)
{
    uint32_t stream = raft_sim_inject_stream(RAFT_SIM_FAULT_DECAY);
    const struct raft_sim_process *process = raft_sim_process(sim, id);
    uint64_t count = 1 + raft_sim_below(sim, stream, UINT64_C(2) << raft_sim_below(sim, stream, 8));

    /* The nodes (bit id - 1) whose disks are not lost (gone) and have a vote (registered). */
    uint64_t usable = ~(raft_sim_gone(sim) | raft_sim_unregistered(sim));
    if ((usable >> (id - 1) & 1) == 0) {
        return;
    }

    if (process->node != nullptr) {
        raft_sim_inject_crash(sim, id);
    }

    raft_index last = process->facts->disk.chain.count; /* the last index on its disk */
    /* The candidates are the other usable nodes. The voters are all usable nodes. */
    if (last > process->disk.snapshot &&
        raft_audit_can_elect(sim->audit, usable & ~(UINT64_C(1) << (id - 1)), usable)) {
        raft_index most = last - process->disk.snapshot;
        raft_sim_lose_entries(sim, id, last + 1 - (count < most ? count : most));
    }
}

static void act_transfer(struct raft_sim *sim)
{
    uint32_t stream = raft_sim_inject_stream(RAFT_SIM_FAULT_TRANSFER);
    raft_id leader = raft_sim_leader(sim);
    raft_id to = (raft_id)raft_sim_below(sim, stream, sim->started_max + 1); /* 0 = any node */
    if (leader != 0) {
        (void)raft_sim_transfer(sim, leader, to); /* It may be refused. */
    }
}

/* A leader with a short log must install snapshots on others, whose logs may be longer. */
static void hit_snapshot(struct raft_sim *sim, raft_id id)
{
    uint32_t stream = raft_sim_inject_stream(RAFT_SIM_FAULT_SNAPSHOT);
    uint64_t most = UINT64_C(1) << raft_sim_below(sim, stream, 8);
    uint32_t keep = (uint32_t)raft_sim_below(sim, stream, most);
    raft_index index;
    if (raft_sim_awake(sim, id) != nullptr &&
        raft_node_snapshot(raft_sim_node(sim, id), keep, &index) == RAFT_OK) {
        raft_sim_trace(sim, RAFT_SIM_WORLD, id, "takes a snapshot of %llu and keeps %u entries",
                       (unsigned long long)index, keep);
    }
}

bool raft_sim_inject_may_lose(const struct raft_sim *sim, raft_id id)
{
    /* No quorum can rely on these. Gone: the disk is lost or rotten. Repairing: it waits for lost
     * entries. Unregistered: the configuration does not give this disk a vote yet. */
    uint64_t lost = raft_sim_gone(sim) | raft_sim_repairing(sim) | raft_sim_unregistered(sim);
    uint64_t bit = UINT64_C(1) << (id - 1);
    return (lost & bit) == 0 && raft_audit_can_go_on(sim->audit, ~(lost | bit));
}

/* Schedules the next fault of this kind within two periods. Choice 0 is the latest time. */
static void plan_next(struct raft_sim *sim, enum raft_sim_fault fault)
{
    raft_time period = sim->workload.periods[fault];
    if (period == 0) {
        return;
    }
    raft_time sooner = raft_sim_below(sim, raft_sim_inject_stream(fault), 2 * period);
    raft_sim_schedule(sim, sim->now + 2 * period - sooner, RAFT_SIM_EVENT_FAULT, (uint32_t)fault,
                      0);
}

static void plan_end(struct raft_sim *sim, enum raft_sim_fault fault, raft_id id, raft_time after)
{
    raft_sim_schedule_end(sim, sim->now + after, id, fault);
}
