/* SPDX-License-Identifier: MIT
 *
 * Faults of links: partitions in every shape that faults.h knows, some of them in one direction
 * only, slow links, and clogged links, which hold everything back for a while. Sets of nodes have
 * bit id - 1, and fault.row[id - 1] is the set of receivers to which a fault applies.
 */
#include "base/random.h"
#include "sim/inject.h"

enum { JITTER_DOUBLINGS = 8 }; /* the jitter of a slow link is at most delay_max << 0..7 */
enum { ONE_LINK, ALL_OUTGOING, ALL_INCOMING, LINK_SHAPES };
enum { DEAF, MUTE, DEAF_AND_MUTE, CUT_KINDS }; /* A node cannot receive, cannot send, or both. */
enum { ONE_WAY_PERMILLE = 300, KEEP_OLD_CUTS_PERMILLE = 250, ISOLATE_MANY_PERMILLE = 300 };

static void draw_shape(struct raft_sim *sim, struct raft_partition_spec *spec);
static void draw_slots(struct raft_sim *sim, struct raft_partition_spec *spec);
static uint64_t draw_side(struct raft_sim *sim);
static void uncut_some_senders(struct raft_sim *sim, struct raft_fault *fault);

static uint32_t partition_stream(void)
{
    return raft_sim_inject_stream(RAFT_SIM_FAULT_PARTITION);
}

/* Draws a partition that lasts for some time. It replaces the present cuts or adds to them. */
void raft_sim_inject_partition(struct raft_sim *sim)
{
    struct raft_fault fault = {.kind = "injected", .target = "links", .made = sim->now};
    struct raft_partition_spec spec = {.groups_count = 0};
    struct raft_random shuffle;
    uint64_t id;

    raft_random_seed(&shuffle, raft_sim_below(sim, partition_stream(), 1000));
    spec.random = &shuffle;
    draw_slots(sim, &spec);
    draw_shape(sim, &spec);

    (void)raft_faults_expire(&sim->faults, sim->now); /* makes room in the list */
    if (raft_partition_rows(&spec, fault.row, nullptr, 0) != RAFT_OK) {
        return; /* The cluster is too small for this shape. */
    }

    if (raft_sim_chance(sim, partition_stream(), ONE_WAY_PERMILLE)) {
        uncut_some_senders(sim, &fault);
    }

    fault.until = sim->now + raft_sim_inject_duration(sim, RAFT_SIM_FAULT_PARTITION);
    bool replace = !raft_sim_chance(sim, partition_stream(), KEEP_OLD_CUTS_PERMILLE);
    if (raft_faults_add(&sim->faults, &fault, replace, &id) == RAFT_OK) {
        raft_sim_trace(sim, RAFT_SIM_WORLD, 0, "links are cut: %s", raft_partition_name(spec.kind));
    }
}

/* Draws one link, or all links from a node or to it. Returns the node. */
static raft_id draw_links(struct raft_sim *sim, enum raft_sim_fault kind, struct raft_fault *fault)
{
    uint32_t stream = raft_sim_inject_stream(kind);
    raft_id id = raft_sim_inject_target(sim, kind);
    uint64_t self = UINT64_C(1) << (id - 1);
    uint64_t others = ((UINT64_C(1) << sim->options.nodes) - 1) & ~self;
    uint64_t one_node = UINT64_C(1) << raft_sim_below(sim, stream, sim->options.nodes);
    uint64_t shape = raft_sim_below(sim, stream, LINK_SHAPES);

    if (shape == ALL_INCOMING) {
        (void)raft_fault_add_links(fault, others, self);
    } else {
        (void)raft_fault_add_links(fault, self, shape == ONE_LINK ? one_node : others);
    }
    return id;
}

void raft_sim_inject_clog(struct raft_sim *sim)
{
    struct raft_fault fault = {.id = 0};
    raft_time until = sim->now + raft_sim_inject_duration(sim, RAFT_SIM_FAULT_CLOG);
    raft_id id = draw_links(sim, RAFT_SIM_FAULT_CLOG, &fault);

    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "has clogged links");
    for (raft_id from = 1; from <= sim->options.nodes; from++) {
        for (raft_id to = 1; to <= sim->options.nodes; to++) {
            if ((fault.row[from - 1] >> (to - 1) & 1) != 0) {
                raft_sim_link_clog(sim, from, to, until);
            }
        }
    }
}

/* Slow links ("tail" latency): for a while, each packet on some links gets a random delay. */
void raft_sim_inject_tail(struct raft_sim *sim)
{
    struct raft_fault fault = {.kind = "injected", .target = "slow", .made = sim->now};
    uint32_t stream = raft_sim_inject_stream(RAFT_SIM_FAULT_TAIL);
    raft_id id = draw_links(sim, RAFT_SIM_FAULT_TAIL, &fault);
    raft_time jitter_max = sim->options.delay_max << raft_sim_below(sim, stream, JITTER_DOUBLINGS);
    uint64_t fault_id;

    fault.until = sim->now + raft_sim_inject_duration(sim, RAFT_SIM_FAULT_TAIL);
    fault.link.quality[RAFT_LINK_JITTER] = (uint32_t)raft_sim_draw(sim, stream, 1, jitter_max);

    (void)raft_faults_expire(&sim->faults, sim->now); /* makes room in the list */
    if (raft_faults_add(&sim->faults, &fault, false, &fault_id) == RAFT_OK) {
        raft_sim_trace(sim, RAFT_SIM_WORLD, id, "has slow links");
    }
}

/* Draws the kind of a partition, and its groups if this kind has some. */
static void draw_shape(struct raft_sim *sim, struct raft_partition_spec *spec)
{
    uint64_t all = (UINT64_C(1) << sim->options.nodes) - 1;
    uint64_t one_node = UINT64_C(1) << (raft_sim_inject_target(sim, RAFT_SIM_FAULT_PARTITION) - 1);
    spec->kind = (enum raft_partition)raft_sim_below(sim, partition_stream(), RAFT_PARTITION_COUNT);

    if (spec->kind == RAFT_PARTITION_GROUPS || spec->kind == RAFT_PARTITION_CUT ||
        spec->kind == RAFT_PARTITION_ONE_WAY) {
        spec->groups[0] = draw_side(sim);
        spec->groups[1] = all & ~spec->groups[0];
        spec->groups_count = 2;
    } else if (spec->kind == RAFT_PARTITION_ISOLATE) {
        bool isolates_many = raft_sim_chance(sim, partition_stream(), ISOLATE_MANY_PERMILLE);
        spec->groups[0] = isolates_many ? draw_side(sim) : one_node;
        spec->groups_count = 1;
    } else if (spec->kind == RAFT_PARTITION_BRIDGE || spec->kind == RAFT_PARTITION_STAR) {
        spec->groups[0] = one_node;
        spec->groups_count = 1;
    }
}

/* Shuffles the positions of the nodes in the partition. */
static void draw_slots(struct raft_sim *sim, struct raft_partition_spec *spec)
{
    spec->slots_count = sim->options.nodes;
    for (uint32_t i = 0; i < spec->slots_count; i++) {
        spec->slots[i] = i;
    }

    for (uint32_t i = 0; i + 1 < spec->slots_count; i++) {
        uint32_t other =
            i + (uint32_t)raft_sim_below(sim, partition_stream(), spec->slots_count - i);
        uint32_t slot = spec->slots[i];
        spec->slots[i] = spec->slots[other];
        spec->slots[other] = slot;
    }
}

/* Draws a set of nodes that is neither empty nor all of them. */
static uint64_t draw_side(struct raft_sim *sim)
{
    /* The masks 0 and "all" are left out, so the draw is from 1 to 2^nodes - 2. */
    uint64_t sides = (UINT64_C(1) << sim->options.nodes) - 2;
    return 1 + raft_sim_below(sim, partition_stream(), sides);
}

void raft_sim_inject_cut_off(struct raft_sim *sim, raft_id id, raft_time duration)
{
    struct raft_fault fault = {
        .kind = "injected", .target = "one", .made = sim->now, .until = sim->now + duration};
    uint64_t all = (UINT64_C(1) << sim->options.nodes) - 1;
    uint64_t kind = raft_sim_below(sim, partition_stream(), CUT_KINDS);
    uint64_t fault_id;
    uint64_t self = UINT64_C(1) << (id - 1);

    (void)raft_fault_add_links(&fault, kind != MUTE ? all : 0, self);
    (void)raft_fault_add_links(&fault, self, kind != DEAF ? all : 0);

    (void)raft_faults_expire(&sim->faults, sim->now); /* makes room in the list */
    if (raft_faults_add(&sim->faults, &fault, false, &fault_id) == RAFT_OK) {
        static const char *const names[CUT_KINDS] = {
            [DEAF] = "deaf", [MUTE] = "mute", [DEAF_AND_MUTE] = "cut off"};
        raft_sim_trace(sim, RAFT_SIM_WORLD, id, "is %s", names[kind]);
    }
}

void raft_sim_inject_divide(struct raft_sim *sim, uint64_t set, raft_time duration)
{
    struct raft_fault fault = {
        .kind = "injected", .target = "some", .made = sim->now, .until = sim->now + duration};
    uint64_t all = (UINT64_C(1) << sim->options.nodes) - 1;
    uint64_t fault_id;

    (void)raft_fault_add_links(&fault, set, all & ~set);
    (void)raft_fault_add_links(&fault, all & ~set, set);
    if (raft_faults_add(&sim->faults, &fault, true, &fault_id) == RAFT_OK) {
        raft_sim_trace(sim, RAFT_SIM_WORLD, 0, "split from the others: %s",
                       raft_check_names(set).text);
    }
}

/* Lets about half of the nodes send to all others again, so their cuts are one-way. */
static void uncut_some_senders(struct raft_sim *sim, struct raft_fault *fault)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        if (raft_sim_below(sim, partition_stream(), 2) == 1) {
            fault->row[i] = 0;
        }
    }
}
