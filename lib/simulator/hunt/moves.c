/* SPDX-License-Identifier: MIT
 *
 * The moves of a walk (walk.h). Each is valid in every state of the cluster.
 */
#include <inttypes.h>

#include "base/text.h"
#include "hunt/walk.h"

static struct story_word name_node(raft_id id)
{
    struct story_word word;
    raft_text_format(word.text, sizeof word.text, "n%u", id);
    return word;
}

/* Returns the focus, or now and then any node. */
static struct story_word pick_follower(struct story_writer *writer)
{
    uint32_t nodes = writer->plan->nodes;
    if (nodes > 1 && raft_hunt_chance(writer, 65)) {
        return name_node(writer->order[1]);
    }
    return name_node(1 + raft_hunt_below(writer, nodes));
}

static struct story_word pick_node(struct story_writer *writer)
{
    if (raft_hunt_chance(writer, 35)) {
        return (struct story_word){"leader?"};
    }
    return pick_follower(writer);
}

/* Returns the links from or to one node, or one link between the leader and a follower. */
static struct story_word pick_links(struct story_writer *writer)
{
    struct story_word one = {"*"};
    struct story_word other = pick_node(writer);
    if (raft_hunt_chance(writer, 35)) {
        one = name_node(writer->order[0]);
        other = name_node(writer->order[1]);
    }

    struct story_word links;
    bool is_reversed = raft_hunt_chance(writer, 50);
    raft_text_format(links.text, sizeof links.text, "%s>%s", is_reversed ? other.text : one.text,
                     is_reversed ? one.text : other.text);
    return links;
}

/* Returns a time from a few hops to a few election timeouts. */
static raft_time pick_latency(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    const raft_time latencies[] = {3 * walk->hop_ms,           writer->beat_ms / 2 + 1,
                                   2 * writer->beat_ms,        writer->timeout_ms / 2 + 1,
                                   writer->timeout_ms * 3 / 2, 3 * writer->timeout_ms};
    return RAFT_HUNT_PICK(writer, latencies);
}

/* -- links ------------------------------------------------------------------------------------- */

static void isolate_node(struct raft_hunt_walk *walk)
{
    raft_hunt_step(walk->writer, "partition isolate %s", pick_node(walk->writer).text);
    walk->damage |= RAFT_HUNT_HEALABLE;
}

/* Cuts links in one direction, or splits the cluster in a way that no single node causes. */
static void cut_links(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    uint32_t nodes = writer->plan->nodes;
    uint32_t kind = raft_hunt_below(writer, 5);

    if (kind == 0) {
        raft_hunt_step(writer, "cut n%u-n%u", writer->order[0], writer->order[1]);
    } else if (kind == 1 && nodes > 3) {
        raft_hunt_step(writer, "partition %s", raft_hunt_names(writer, 0, nodes / 2).text);
    } else {
        raft_hunt_step(writer, "cut %s", pick_links(writer).text);
    }
    walk->damage |= RAFT_HUNT_HEALABLE;
}

static void hold_links(struct raft_hunt_walk *walk)
{
    raft_hunt_step(walk->writer, "hold %s", pick_links(walk->writer).text);
    walk->damage |= RAFT_HUNT_HELD;
    walk->has_held = true;
}

static void slow_links(struct raft_hunt_walk *walk)
{
    const struct story_word links = pick_links(walk->writer);
    raft_hunt_step(walk->writer, "link %s delay=%" PRIu64 "ms", links.text, pick_latency(walk));
    walk->damage |= RAFT_HUNT_HEALABLE;
}

/* A node misses all messages of one type, and gets the others. */
static void drop_messages(struct raft_hunt_walk *walk)
{
    static const char *const types[] = {"append", "append", "append_reply", "vote", "vote_reply"};
    struct story_writer *writer = walk->writer;

    const char *type = RAFT_HUNT_PICK(writer, types);
    raft_hunt_step(writer, "break add before-process type=%s node=%s then=drop", type,
                   pick_node(writer).text);
    walk->damage |= RAFT_HUNT_DROPPED;
}

/* -- processes and disks ----------------------------------------------------------------------- */

static void kill_node(struct raft_hunt_walk *walk)
{
    /* Mostly a majority stays up, so that the following moves meet a working cluster. */
    if (raft_hunt_chance(walk->writer, 70)) {
        raft_hunt_repair(walk, RAFT_HUNT_DOWN);
    }

    raft_hunt_crash(walk->writer, "kill", pick_node(walk->writer).text);
    walk->damage |= RAFT_HUNT_DOWN;
}

static void restart_nodes(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    const struct story_word node = pick_node(writer);
    raft_hunt_restart(writer, raft_hunt_chance(writer, 25) ? "all" : node.text);
}

static void plan_crash(struct raft_hunt_walk *walk)
{
    static const enum raft_file_call calls[] = {
        RAFT_FILE_SYNC, RAFT_FILE_SYNC,   RAFT_FILE_SYNC,   RAFT_FILE_WRITE,   RAFT_FILE_WRITE,
        RAFT_FILE_OPEN, RAFT_FILE_RENAME, RAFT_FILE_UNLINK, RAFT_FILE_TRUNCATE};
    struct story_writer *writer = walk->writer;

    enum raft_file_call call = RAFT_HUNT_PICK(writer, calls);
    raft_hunt_plan_crash(writer, "restart", pick_node(writer).text, call);
}

/* The node may exit at the error. If it survives, a restart shows what it has not saved. */
static void fail_disk(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    const struct story_word node = pick_node(writer);
    raft_hunt_plan_error(writer, node.text);
    walk->damage |= RAFT_HUNT_DOWN;

    if (raft_hunt_chance(writer, 50)) {
        raft_hunt_request(walk);
        raft_hunt_wait(walk);
        raft_hunt_restart(writer, node.text);
    }
}

static void pause_node(struct raft_hunt_walk *walk)
{
    raft_hunt_step(walk->writer, "pause %s", pick_node(walk->writer).text);
    walk->damage |= RAFT_HUNT_PAUSED;
}

/* Unlike delay=, this latency outlasts `heal`, so a node can return while it is still syncing. */
void raft_hunt_slow_disks(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    const struct story_word node = pick_node(writer);
    walk->sync_ms = pick_latency(walk);

    raft_hunt_step(writer, "disk %s %" PRIu64 "ms",
                   raft_hunt_chance(writer, 25) ? "all" : node.text, walk->sync_ms);
    walk->damage |= RAFT_HUNT_SLOW_DISKS;
}

/* A write waits for the disk, while later syncs, such as that of a new term, overtake it. */
static void stall_write(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    const struct story_word node = pick_node(writer);
    walk->sync_ms = pick_latency(walk);

    raft_hunt_step(writer, "disk %s %" PRIu64 "ms --once",
                   raft_hunt_chance(writer, 35) ? "all" : node.text, walk->sync_ms);
    raft_hunt_step(writer, "ask leader? write key=%u", walk->key);
    raft_hunt_wait_hops(walk);
    walk->damage |= RAFT_HUNT_SLOW_DISKS;
}

/* The focus misses many entries, which the others may then replace by a snapshot. */
static void leave_behind(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    const struct story_word focus = name_node(writer->order[1]);

    if (raft_hunt_chance(writer, 35) && walk->may_crash) {
        raft_hunt_crash(writer, "kill", focus.text);
        walk->damage |= RAFT_HUNT_DOWN;
    } else {
        raft_hunt_step(writer, "partition isolate %s", focus.text);
        walk->damage |= RAFT_HUNT_HEALABLE;
    }

    for (unsigned i = 0; i < 2; i++) {
        raft_hunt_burst(writer);
        raft_hunt_run(writer, writer->beat_ms + 4 * walk->hop_ms);
    }

    if (raft_hunt_chance(writer, 70) && writer->plan->has_snapshot) {
        raft_hunt_step(writer, "snapshot all");
        raft_hunt_run(writer, 10);
    }
}

/* -- leaders and operators --------------------------------------------------------------------- */

static void jump_clock(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    const struct story_word node = pick_node(writer);
    raft_hunt_step(writer, "clock %s +%" PRIu64 "ms",
                   raft_hunt_chance(writer, 25) ? "!leader?" : node.text, 3 * writer->timeout_ms);
}

void raft_hunt_promote_focus(struct story_writer *writer)
{
    raft_id *order = writer->order;
    uint32_t last = writer->plan->nodes - 1;
    if (last == 0) {
        return;
    }

    /* The former leader is the new focus, unless a third node takes its place. */
    raft_id former = order[0];
    order[0] = order[1];
    order[1] = former;
    if (last > 1 && raft_hunt_chance(writer, 35)) {
        order[1] = order[last];
        order[last] = former;
    }
}

/* The focus wins an election in which the leader has no part. The leader stays cut off. */
static void elect_focus(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    raft_hunt_step(writer, "elect n%u voters=!n%u", writer->order[1], writer->order[0]);
    raft_hunt_promote_focus(writer);
    walk->damage |= RAFT_HUNT_HEALABLE;
}

/* Keeps the leader from the other nodes, in one of the ways that the plan allows. */
static void silence_leader(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    uint32_t way = raft_hunt_below(writer, 5);

    /* It then gets the last replies of its term when that term is over. */
    if (raft_hunt_chance(writer, 25) && walk->may_delay) {
        raft_hunt_step(writer, "hold *>leader?");
        walk->damage |= RAFT_HUNT_HELD;
        walk->has_held = true;
        raft_hunt_wait_hops(walk);
    }

    if (way == 0 && walk->may_crash) {
        raft_hunt_crash(writer, "kill", "leader?");
        walk->damage |= RAFT_HUNT_DOWN;
    } else if (way == 1 && raft_hunt_allows(writer, RAFT_SIM_FAULT_PAUSE)) {
        raft_hunt_step(writer, "pause leader?");
        walk->damage |= RAFT_HUNT_PAUSED;
    } else {
        raft_hunt_step(writer, way == 2 ? "partition isolate leader?" : "cut leader?>*");
        walk->damage |= RAFT_HUNT_HEALABLE;
    }
}

/* The leader is lost a few hops after a request, and clients are busy when its successor begins. */
static void replace_leader(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    raft_hunt_step(writer, "ask leader? %s key=%u", raft_hunt_chance(writer, 80) ? "write" : "read",
                   walk->key);
    raft_hunt_wait_hops(walk);
    silence_leader(walk);

    /* These entries will have to be replaced. */
    if (raft_hunt_chance(writer, 35)) {
        raft_hunt_burst(writer);
        raft_hunt_run(writer, 2);
    }

    if (raft_hunt_chance(writer, 60) && writer->can_elect) {
        elect_focus(walk);
    } else {
        raft_hunt_step(writer, "until lead within=%" PRIu64 "ms", 5 * writer->timeout_ms);
    }
    raft_hunt_volley(walk);
}

static void transfer_leadership(struct raft_hunt_walk *walk)
{
    raft_hunt_step(walk->writer, "transfer leader? %s", pick_follower(walk->writer).text);
}

static void take_snapshot(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    const struct story_word node = pick_node(writer);
    raft_hunt_step(writer, "snapshot %s", raft_hunt_chance(writer, 25) ? "all" : node.text);
}

/* -- repairs ----------------------------------------------------------------------------------- */

void raft_hunt_repair(struct raft_hunt_walk *walk, enum raft_hunt_damage damage)
{
    struct story_writer *writer = walk->writer;
    if ((walk->damage & damage) == 0) {
        return;
    }
    walk->damage &= ~(uint32_t)damage;

    switch (damage) {
    case RAFT_HUNT_HEALABLE:
        raft_hunt_heal(writer);
        break;
    case RAFT_HUNT_SLOW_DISKS:
        raft_hunt_step(writer, "disk all 0ms");
        walk->sync_ms = 0;
        break;
    case RAFT_HUNT_HELD:
        raft_hunt_step(writer, "release *>*");
        break;
    case RAFT_HUNT_DROPPED:
        raft_hunt_step(writer, "break rm all");
        break;
    case RAFT_HUNT_DOWN:
        raft_hunt_step(writer, "start all");
        break;
    case RAFT_HUNT_PAUSED:
        raft_hunt_step(writer, "resume all");
        break;
    }
}

/* Ends one kind of damage, of which there must be one. A node that returns has an outdated view, so
 * a request often meets it just before or after the news. */
static void repair_something(struct raft_hunt_walk *walk)
{
    static const enum raft_hunt_damage kinds[] = {
        RAFT_HUNT_HEALABLE, RAFT_HUNT_HEALABLE, RAFT_HUNT_HELD,      RAFT_HUNT_DROPPED,
        RAFT_HUNT_DOWN,     RAFT_HUNT_PAUSED,   RAFT_HUNT_SLOW_DISKS};
    struct story_writer *writer = walk->writer;

    enum raft_hunt_damage damage;
    do {
        damage = RAFT_HUNT_PICK(writer, kinds);
    } while ((walk->damage & damage) == 0);

    if (raft_hunt_chance(writer, 30)) {
        raft_hunt_step(writer, "ask all read key=%u\nrun for 1ms", walk->key);
    }
    raft_hunt_repair(walk, damage);
    if (raft_hunt_chance(writer, 30)) {
        raft_hunt_volley(walk);
    }
}

/* -- the choice -------------------------------------------------------------------------------- */

/* What a move needs. */
enum ability {
    CUTS,
    DELAYS,
    DROPS,
    CRASHES,
    CRASHES_IN_SAVES,
    PAUSES,
    SLOW_DISKS,
    DISK_ERRORS,
    CLOCKS,
    ELECTIONS,
    TRANSFERS,
    SNAPSHOTS
};

static const struct {
    void (*write)(struct raft_hunt_walk *walk);
    enum ability needs;
    uint32_t percent; /* of the walks that use it */
} moves[] = {{isolate_node, CUTS, 35},
             {leave_behind, CUTS, 30},
             {cut_links, CUTS, 30},
             {hold_links, DELAYS, 30},
             {slow_links, DELAYS, 20},
             {drop_messages, DROPS, 10},
             {kill_node, CRASHES, 40},
             {restart_nodes, CRASHES, 35},
             {plan_crash, CRASHES_IN_SAVES, 15},
             {pause_node, PAUSES, 15},
             {raft_hunt_slow_disks, SLOW_DISKS, 25},
             {fail_disk, DISK_ERRORS, 80},
             {jump_clock, CLOCKS, 20},
             {elect_focus, ELECTIONS, 35},
             {replace_leader, CUTS, 40},
             {transfer_leadership, TRANSFERS, 45},
             {take_snapshot, SNAPSHOTS, 30}};
enum { MOVES = sizeof moves / sizeof moves[0] };
static_assert((int)MOVES <= (int)RAFT_HUNT_MOVES_MAX, "each move needs a weight");

static bool is_able(const struct raft_hunt_walk *walk, enum ability ability)
{
    const struct story_writer *writer = walk->writer;
    const struct raft_hunt_plan *plan = writer->plan;
    bool has_peers = plan->nodes > 1;

    switch (ability) {
    case CUTS:
        return has_peers && raft_hunt_allows(writer, RAFT_SIM_FAULT_PARTITION);
    case DELAYS:
        return walk->may_delay;
    case DROPS:
        return has_peers && !plan->hides_messages && raft_hunt_allows(writer, RAFT_SIM_FAULT_LOSS);
    case CRASHES:
        return walk->may_crash;
    case CRASHES_IN_SAVES:
        return walk->may_crash && plan->has_files;
    case PAUSES:
        return has_peers && raft_hunt_allows(writer, RAFT_SIM_FAULT_PAUSE);
    case SLOW_DISKS:
        return raft_hunt_allows(writer, RAFT_SIM_FAULT_SLOW);
    case DISK_ERRORS:
        return walk->may_crash && plan->fails_disks;
    case CLOCKS:
        return has_peers && raft_hunt_allows(writer, RAFT_SIM_FAULT_CLOCK);
    case ELECTIONS:
        return writer->can_elect;
    case TRANSFERS:
        return has_peers && raft_hunt_allows(writer, RAFT_SIM_FAULT_TRANSFER);
    case SNAPSHOTS:
        return plan->has_snapshot;
    }
    return false;
}

void raft_hunt_choose_moves(struct raft_hunt_walk *walk)
{
    enum { LEAST = 2, PASSES = 8 }; /* A single move seldom shows a bug. */
    static const uint32_t weights[] = {1, 1, 2, 4};
    struct story_writer *writer = walk->writer;
    uint32_t chosen = 0;

    for (unsigned pass = 0; pass < PASSES && chosen < LEAST; pass++) {
        for (size_t i = 0; i < MOVES; i++) {
            bool is_open = walk->weights[i] == 0 && is_able(walk, moves[i].needs);
            if (is_open && raft_hunt_chance(writer, moves[i].percent)) {
                walk->weights[i] = RAFT_HUNT_PICK(writer, weights);
                chosen++;
            }
        }
    }
}

static void make_random_move(struct raft_hunt_walk *walk)
{
    uint32_t total = 0;
    for (size_t i = 0; i < MOVES; i++) {
        total += walk->weights[i];
    }

    /* The plan may allow no fault at all. */
    if (total == 0) {
        return;
    }

    size_t chosen = 0;
    for (uint32_t draw = raft_hunt_below(walk->writer, total); draw >= walk->weights[chosen];) {
        draw -= walk->weights[chosen++];
    }
    moves[chosen].write(walk);
}

void raft_hunt_move(struct raft_hunt_walk *walk)
{
    if (raft_hunt_chance(walk->writer, walk->stall_percent)) {
        stall_write(walk);
    }

    /* Each kind of damage makes a repair more likely, so that the cluster seldom stands still. A
     * slow disk does not count, because it matters only together with other moves. */
    uint32_t stopping = walk->damage & ~(uint32_t)RAFT_HUNT_SLOW_DISKS;
    uint32_t repair_percent = 30 * (uint32_t)__builtin_popcount(stopping);
    if (raft_hunt_chance(walk->writer, repair_percent)) {
        repair_something(walk);
    } else {
        make_random_move(walk);
    }

    if (raft_hunt_chance(walk->writer, walk->request_percent)) {
        raft_hunt_request(walk);
    }
    raft_hunt_wait(walk);
}
