/* SPDX-License-Identifier: MIT
 *
 * Writes a random story from a seed; hunt.h describes the kinds. Each draw has its own statement: C
 * does not fix the order of arguments, and a seed must give the same story with every compiler. In
 * a story, "leader?" is the leader or else n1, and "sender" is the node that the last `until` has
 * found.
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/text.h"
#include "hunt/steps.h"

enum {
    ROUNDS = 12,
    SAVES_EVERY = 7,       /* One of so many seeds crashes a program inside its saves. */
    NEEDED_TURN = 3,       /* .. and the one with this remainder then needs the crashed node. */
    TORN_SAVES_EVERY = 3,  /* SAVES_EVERY of a search with torn writes */
    RARE_SNAPSHOTS = 1000, /* an interval that few stories fill */
    ONE_OTHER = 0,         /* see write_replication(): the leader reaches one other node */
    ELECTION_EVENTS = 4,   /* the first ones of `awaited` in write_aimed_faults() */
    BURST = 130            /* more entries than most nodes put into one message */
};

/* Of each so many seeds, the last ones are walks, and those before them follow the template of
 * terms.c. The others are consecutive, so they still take all turns of the planned situations. The
 * number is prime, so that each core gets all sorts. */
enum { CYCLE = 17, SERVER_WALKS = 9, OTHER_WALKS = 5, TEMPLATES = 3 };

static void write_random_faults(struct story_writer *writer);
static void write_aimed_faults(struct story_writer *writer);
static void write_short_terms(struct story_writer *writer);
static void write_alternating_leaders(struct story_writer *writer);
static void write_checks(struct story_writer *writer);

/* Writes the first two lines: the settings of the cluster, and `start all`. */
static void write_head(struct story_writer *writer)
{
    const struct raft_hunt_plan *plan = writer->plan;
    bool lacks_pre_vote = plan->is_builtin_raft && raft_hunt_chance(writer, 75);
    bool sends_singly = plan->is_builtin_raft && raft_hunt_chance(writer, 50);

    char more[128] = "";
    if (plan->snapshot_every != 0) {
        raft_text_append(more, sizeof more, " snapshot=%u%s", plan->snapshot_every,
                         plan->is_builtin_raft ? " trailing=1" : "");
    }
    if (plan->snapshot_stagger != 0) {
        raft_text_append(more, sizeof more, " stagger=%u", plan->snapshot_stagger);
    }
    if (plan->has_slow_service) {
        raft_text_append(more, sizeof more, " service=slow");
    }
    if (plan->flood_per_peer != 0 && plan->nodes > 1) {
        raft_text_append(more, sizeof more, " flood=%u", plan->flood_per_peer * (plan->nodes - 1));
    }

    /* A race of threads may show with only 1 of 20 seeds. The runs of a server take longer. */
    if (!plan->is_builtin_raft) {
        raft_text_append(more, sizeof more, " tries=%d", plan->has_sockets ? 40 : 200);
    }
    if (plan->has_sockets) {
        raft_text_append(more, sizeof more, " elect=prevote");
    }

    raft_hunt_step(
        writer, "nodes %u T=%" PRIu64 "ms beat=%" PRIu64 "ms seed=%" PRIu64 "%s%s%s%s%s\nstart all",
        plan->nodes, writer->timeout_ms, writer->beat_ms, plan->seed, more,
        lacks_pre_vote ? " prevote=off checkquorum=off" : "",
        sends_singly ? " batch=1 inflight=1" : "", plan->without[0] != '\0' ? " without=" : "",
        plan->without);
}

/* The planned situations aim at the mistakes of a first implementation. A socket server may be
 * built on a library that is past those, so it gets more walks. */
static enum raft_hunt_kind find_sort(const struct raft_hunt_plan *plan)
{
    if (plan->kind != RAFT_HUNT_MIXED) {
        return plan->kind;
    }

    uint64_t walks = plan->has_sockets ? SERVER_WALKS : OTHER_WALKS;
    uint64_t place = (plan->seed + CYCLE - 1) % CYCLE;
    if (place >= CYCLE - walks) {
        return RAFT_HUNT_WALK;
    }
    return place >= CYCLE - walks - TEMPLATES ? RAFT_HUNT_TERMS : RAFT_HUNT_MIXED;
}

static bool is_walk(const struct raft_hunt_plan *plan)
{
    return find_sort(plan) == RAFT_HUNT_WALK;
}

/* Leaves out some faults. One fault can hide what another has caused: a restart repairs a wrong
 * state in memory. */
static void draw_fewer_faults(struct story_writer *writer, struct raft_hunt_plan *drawn)
{
    for (uint32_t fault = 0; fault < RAFT_SIM_FAULT_COUNT; fault++) {
        if (!raft_hunt_chance(writer, 30)) {
            continue;
        }
        drawn->faults &= ~(UINT64_C(1) << fault);

        /* A power cut is a crash too. A search that has only power cuts keeps them. */
        if (fault == RAFT_SIM_FAULT_CRASH && raft_hunt_allows(writer, RAFT_SIM_FAULT_CRASH)) {
            drawn->cuts_power = false;
        }
    }
}

/* The fewer nodes there are, the sooner random moves hit those that matter. A single node takes
 * shortcuts of its own in most libraries, and its walks are cheap. */
static void draw_size_of_walk(struct story_writer *writer, struct raft_hunt_plan *drawn)
{
    uint32_t percentile = raft_hunt_below(writer, 100);
    if (percentile < 12 && writer->plan->draws_one) {
        drawn->nodes = 1;
        drawn->hides_messages = true;
    } else if (percentile < 75) {
        drawn->nodes = writer->plan->nodes;
    }
}

static void draw_snapshots(struct story_writer *writer, uint32_t interval,
                           struct raft_hunt_plan *drawn)
{
    /* write_snapshot_overtakes() needs these. Such a seed has a slow service. */
    if (writer->plan->draws_service && drawn->seed % 4 == 1) {
        drawn->snapshot_every = 3;
        drawn->snapshot_stagger = 10;
        return;
    }

    drawn->snapshot_every = interval;
    if (interval != 0 && interval != RARE_SNAPSHOTS) {
        drawn->snapshot_stagger = raft_hunt_chance(writer, 50) ? interval - 1 : 0;
    }
}

struct raft_hunt_plan raft_hunt_draw(const struct raft_hunt_plan *plan, uint64_t seed)
{
    static const uint32_t intervals[] = {0, 0, 3, 5, 20, RARE_SNAPSHOTS};
    struct story_writer writer = {.plan = plan};
    raft_random_seed(&writer.random, ~seed); /* The story draws other numbers. */

    /* These are drawn even if the plan fixes them, so that the later draws stay the same. */
    bool has_five = raft_hunt_chance(&writer, 33);
    uint32_t interval = intervals[raft_hunt_below(&writer, sizeof intervals / sizeof intervals[0])];
    bool has_fewer_faults = raft_hunt_chance(&writer, 25);

    struct raft_hunt_plan drawn = *plan;
    drawn.seed = seed;
    if (plan->draws_faults && has_fewer_faults && !is_walk(&drawn)) { /* It draws its own. */
        draw_fewer_faults(&writer, &drawn);
    }

    if (plan->draws_five && has_five) {
        drawn.nodes = 5;
    } else if (plan->draws_four && seed % 4 == 0) {
        drawn.nodes = 4;
    }

    if (is_walk(&drawn)) {
        draw_size_of_walk(&writer, &drawn);
    }

    if (plan->draws_service) {
        drawn.has_slow_service = seed % 2 != 0;
    }
    if (plan->draws_snapshots) {
        draw_snapshots(&writer, interval, &drawn);
    }
    return drawn;
}

/* Returns the last kind of story whose faults the plan allows. */
static enum raft_hunt_kind find_last_kind(const struct story_writer *writer)
{
    if (!writer->can_elect) {
        return RAFT_HUNT_LAGGING;
    }
    return raft_hunt_allows(writer, RAFT_SIM_FAULT_REORDER) ? RAFT_HUNT_LATE : RAFT_HUNT_SEESAW;
}

static enum raft_hunt_kind choose_kind(const struct story_writer *writer)
{
    const struct raft_hunt_plan *plan = writer->plan;
    enum raft_hunt_kind last = find_last_kind(writer);
    if (plan->kind != RAFT_HUNT_MIXED && plan->kind <= last) {
        return plan->kind;
    }

    /* The seeds take the kinds in turn. Each cycle begins one later, so that a kind meets all that
     * other remainders of the seed choose. */
    return (enum raft_hunt_kind)(RAFT_HUNT_BLIND + (plan->seed + plan->seed / last) % last);
}

static bool can_crash_in_saves(const struct story_writer *writer)
{
    if (!writer->plan->has_files) {
        return false;
    }
    return writer->plan->cuts_power || raft_hunt_allows(writer, RAFT_SIM_FAULT_CRASH);
}

/* Writes the main part of a story, with one of the generators. */
static void write_faults(struct story_writer *writer)
{
    static void (*const generators[RAFT_HUNT_KIND_COUNT])(struct story_writer *) = {
        [RAFT_HUNT_BLIND] = write_random_faults,
        [RAFT_HUNT_AIMED] = write_aimed_faults,
        [RAFT_HUNT_REIGNS] = write_short_terms,
        [RAFT_HUNT_SEESAW] = write_alternating_leaders,
        [RAFT_HUNT_LAGGING] = raft_hunt_lagging_nodes,
        [RAFT_HUNT_LATE] = raft_hunt_late_messages};
    const struct raft_hunt_plan *plan = writer->plan;

    if (can_crash_in_saves(writer)) {
        /* Only a crash inside a save tears a write, so a search for those needs more of them. */
        uint32_t saves_every = plan->tears_writes ? TORN_SAVES_EVERY : SAVES_EVERY;
        if (plan->seed % saves_every == 0) {
            raft_hunt_crashes_in_saves(writer);
            return;
        }

        if (writer->can_elect && plan->seed % SAVES_EVERY == NEEDED_TURN) {
            raft_hunt_crashed_nodes_needed(writer);
            return;
        }
    }

    generators[choose_kind(writer)](writer);
}

static void write_planned_story(struct story_writer *writer)
{
    write_faults(writer);
    write_checks(writer);
    if (writer->can_elect) {
        raft_hunt_situations(writer);
    }
    raft_hunt_writes_during_sync(writer);
}

char *raft_hunt_write(const struct raft_hunt_plan *plan)
{
    struct raft_hunt_scenes unused;
    return raft_hunt_write_scenes(plan, &unused);
}

char *raft_hunt_write_scenes(const struct raft_hunt_plan *plan, struct raft_hunt_scenes *scenes)
{
    ASSERT(plan->nodes >= 1 && plan->nodes <= RAFT_NODES_MAX);

    char *story = nullptr;
    size_t bytes = 0;
    struct story_writer writer = {.plan = plan,
                                  .out = open_memstream(&story, &bytes),
                                  .timeout_ms = (plan->election_timeout + 999) / 1000,
                                  .beat_ms = (plan->heartbeat + 999) / 1000,
                                  .scenes = scenes};
    ASSERT(writer.out != nullptr);
    scenes->count = 0;
    raft_random_seed(&writer.random, plan->seed);

    /* `elect` cuts links to choose the voters, and moves the clock of the candidate. */
    writer.can_elect = plan->nodes >= 3 && raft_hunt_allows(&writer, RAFT_SIM_FAULT_PARTITION) &&
                       raft_hunt_allows(&writer, RAFT_SIM_FAULT_CLOCK);

    write_head(&writer);
    if (plan->has_setup) {
        raft_hunt_step(&writer, "verify");
    }

    if (is_walk(plan)) {
        raft_hunt_walk(&writer);
    } else if (plan->fails_disks && raft_hunt_chance(&writer, 60)) {
        raft_hunt_disk_errors(&writer);
    } else if (find_sort(plan) == RAFT_HUNT_TERMS && writer.can_elect) {
        raft_hunt_terms(&writer);
    } else {
        write_planned_story(&writer);
    }

    int closed = fclose(writer.out);
    ASSERT(closed == 0);
    return story;
}

/* Makes the next forwarded request arrive twice, the second time after a newer write. */
static void duplicate_request(struct story_writer *writer)
{
    raft_hunt_step(writer, "break add before-send type=other peer=all then=duplicate count=1");
    raft_hunt_step(writer,
                   "break add before-process type=other peer=all then=delay=%" PRIu64
                   "ms skip=1 count=1",
                   4 * writer->beat_ms);

    raft_hunt_step(writer, "ask !leader? write");
    raft_hunt_run(writer, 2 * writer->beat_ms);

    /* The copy is delayed by four heartbeats, so this write comes between the two. */
    raft_hunt_step(writer, "ask leader? write");
    raft_hunt_run(writer, 4 * writer->beat_ms);
    raft_hunt_step(writer, "ask leader? read\nbreak rm all");
}

/* -- generators -------------------------------------------------------------------------------- */

/* Sends requests to any node, and injects a fault after every few of them. */
static void write_random_faults(struct story_writer *writer)
{
    if (raft_hunt_chance(writer, 70)) {
        raft_hunt_bad_links(writer);
    }
    raft_hunt_step(writer, "until lead");

    for (unsigned round = 0; round < ROUNDS / 2; round++) {
        for (unsigned i = 0; i < 6; i++) {
            const raft_time pauses[] = {1, 10, writer->beat_ms, writer->timeout_ms};
            raft_hunt_ask(writer, raft_hunt_any_node(writer).text);
            raft_hunt_run(writer, pauses[raft_hunt_below(writer, 4)]);
        }
        raft_hunt_fault(writer, raft_hunt_any_node(writer).text);
    }
}

/* Waits for an event such as a vote or a commit, and injects a fault at the node that sent it. */
static void write_aimed_faults(struct story_writer *writer)
{
    static const char *const awaited[] = {"campaign", "vote",    "lead",  "lead",
                                          "append",   "confirm", "commit"};
    raft_hunt_step(writer, "until lead");

    bool is_stdio = !writer->plan->is_builtin_raft && !writer->plan->has_sockets;
    if (is_stdio && writer->plan->nodes > 1 && raft_hunt_allows(writer, RAFT_SIM_FAULT_DUPLICATE) &&
        raft_hunt_chance(writer, 50)) {
        raft_hunt_run(writer, writer->beat_ms);
        duplicate_request(writer);
    }

    if (raft_hunt_chance(writer, 30)) {
        raft_hunt_bad_links(writer);
    }

    for (unsigned round = 0; round < ROUNDS; round++) {
        uint32_t event = raft_hunt_below(writer, sizeof awaited / sizeof awaited[0]);
        if (event < ELECTION_EVENTS) {
            raft_hunt_cut_off(writer, "leader?");
        } else {
            raft_hunt_put(writer, "leader?");
        }

        raft_hunt_step(writer, "until %s within=%" PRIu64 "ms", awaited[event],
                       event < ELECTION_EVENTS ? 3 * writer->timeout_ms : 2 * writer->beat_ms + 10);

        if (raft_hunt_chance(writer, 50)) {
            raft_hunt_ask(writer, "sender");
        }
        raft_hunt_fault(writer, "sender");
    }
}

/* Two nodes time out at once. A voter may restart between their requests. */
static void write_rival_candidates(struct story_writer *writer)
{
    raft_hunt_heal(writer);
    raft_hunt_run(writer, writer->beat_ms + 10);

    raft_hunt_step(writer, "clock %s +%" PRIu64 "ms\nuntil vote",
                   raft_hunt_names(writer, 0, 2).text, 3 * writer->timeout_ms);
    if (raft_hunt_chance(writer, 50)) {
        raft_hunt_restart(writer, "sender");
    }
    raft_hunt_run(writer, 10);
}

/* Lets the leader, order[0], reach no other node, its voters, all nodes, or one other node. */
static void write_replication(struct story_writer *writer, uint32_t burst_percent)
{
    uint32_t nodes = writer->plan->nodes;
    const uint32_t sizes[] = {1, 1, nodes / 2 + 1, nodes / 2 + 1, nodes, ONE_OTHER};
    uint32_t size = sizes[raft_hunt_below(writer, 6)]; /* of the leader's side */
    raft_id leader = writer->order[0];

    if (size == nodes) {
        raft_hunt_heal(writer);
    } else if (size == ONE_OTHER) {
        raft_hunt_step(writer, "partition n%u,n%u", leader, writer->order[nodes - 1]);
    } else {
        raft_hunt_step(writer, "partition %s", raft_hunt_names(writer, 0, size).text);
    }

    if (raft_hunt_chance(writer, burst_percent)) {
        raft_hunt_step(writer, "ask n%u write key=%d count=%d", leader, BURST_KEY, BURST);
    } else if (raft_hunt_chance(writer, 60)) {
        raft_hunt_put(writer, raft_hunt_names(writer, 0, 1).text);
    }
    if (raft_hunt_chance(writer, 20)) {
        raft_hunt_ask(writer, raft_hunt_any_node(writer).text);
    }

    if (size != 1 && raft_hunt_chance(writer, 30)) { /* Only one confirmation arrives. */
        raft_hunt_step(writer, "until confirm within=%" PRIu64 "ms\npartition one-way all:sender",
                       2 * writer->beat_ms + 10);
    }
    raft_hunt_run(writer, size != 1 && raft_hunt_chance(writer, 60) ? writer->beat_ms + 10 : 5);
}

/* Elects another leader in each round, whose entries reach only some nodes. */
static void write_short_terms(struct story_writer *writer)
{
    uint32_t rivals_percent = raft_hunt_chance(writer, 33) ? 40 : 0;
    uint32_t restart_percent = raft_hunt_chance(writer, 50) ? 15 : 0;
    uint32_t burst_percent = raft_hunt_chance(writer, 25) ? 20 : 0;

    if (raft_hunt_chance(writer, 25)) {
        raft_hunt_bad_links(writer);
    }

    for (unsigned round = 0; round < ROUNDS; round++) {
        raft_id last_leader = writer->order[0];
        while (writer->order[0] == last_leader) {
            raft_hunt_shuffle(writer);
        }

        if (raft_hunt_chance(writer, rivals_percent)) {
            write_rival_candidates(writer);
            continue;
        }

        raft_hunt_step(writer, "elect n%u voters=%s", writer->order[0],
                       raft_hunt_names(writer, 1, writer->plan->nodes / 2 + 1).text);
        for (unsigned i = raft_hunt_chance(writer, 33) ? 2 : 1; i > 0; i--) {
            write_replication(writer, burst_percent);
        }

        if (raft_hunt_chance(writer, restart_percent)) {
            raft_hunt_restart(writer, raft_hunt_any_node(writer).text);
        }
    }
}

enum term_kind {
    ISOLATED, /* writes reach no other node */
    QUIET,    /* no write; the voters hear nothing after their first confirmation */
    BUSY      /* a write is committed */
};

static void write_term(struct story_writer *writer, raft_id leader, enum term_kind kind,
                       bool has_bursts)
{
    raft_time wait = 3 * writer->beat_ms + 10;
    if (kind == ISOLATED) {
        raft_hunt_step(writer, "partition isolate n%u", leader);
        raft_hunt_step(writer, "ask n%u write key=%d count=%d", leader, has_bursts ? BURST_KEY : 2,
                       has_bursts ? BURST : 3);
        raft_hunt_run(writer, 5);
        return;
    }

    for (uint32_t i = 0; kind == QUIET && i < writer->plan->nodes / 2; i++) {
        raft_hunt_step(writer, "until confirm within=%" PRIu64 "ms", wait);
    }
    if (kind == QUIET) {
        raft_hunt_step(writer, "partition one-way all:!n%u", leader);
    } else {
        raft_hunt_put(writer, "leader?");
    }

    raft_hunt_step(writer, "until commit within=%" PRIu64 "ms", wait);
}

/* Figure 8 takes place if a node leads again after both have got entries that no other node has. */
static void note_figure_8(struct story_writer *writer, const uint32_t elections[3])
{
    const struct raft_hunt_scene scene = {.situation = RAFT_HUNT_FIGURE_8,
                                          .goals = {elections[0], elections[1], elections[2]},
                                          .goals_count = 3};
    raft_hunt_add_scene(writer, &scene);
}

/* Two nodes lead in turn and overwrite each other's entries (figure 8 of the Raft paper). */
static void write_alternating_leaders(struct story_writer *writer)
{
    enum { WITH_BACKLOG, WITH_BURSTS, PLAIN, STYLES };
    uint64_t style = writer->plan->seed / RAFT_HUNT_LATE % STYLES; /* one for each cycle of kinds */
    raft_hunt_shuffle(writer);
    struct story_word voters = raft_hunt_names(writer, 2, writer->plan->nodes);

    writer->has_backlog = style == WITH_BACKLOG;
    unsigned rounds = writer->has_backlog ? 2 + raft_hunt_below(writer, 2) : ROUNDS;
    uint32_t elections[ROUNDS];  /* their lines */
    unsigned isolated_terms = 0; /* in a row, before the present one */

    for (unsigned round = 0; round < rounds; round++) {
        raft_id leader = writer->order[round % 2];
        enum term_kind kind = ISOLATED;
        if (!raft_hunt_chance(writer, 50)) {
            kind = raft_hunt_chance(writer, 50) ? QUIET : BUSY;
        }

        raft_hunt_step(writer, "elect n%u voters=%s", leader, voters.text);
        elections[round] = writer->goal;
        if (isolated_terms >= 2) {
            note_figure_8(writer, &elections[round - 2]);
        }

        if (writer->has_backlog && round == 0) {
            raft_hunt_step(writer, "heal\nask n%u write key=%d count=%d", leader, BURST_KEY, BURST);
            raft_hunt_run(writer, 4 * writer->beat_ms);
            kind = ISOLATED;
        } else if (writer->has_backlog && round == 1 && !writer->plan->is_sequel) {
            /* The first leader must replace its tail with this write, far behind a full message. */
            raft_hunt_step(writer, "ask n%u write key=new", leader);
            kind = BUSY;
        }
        write_term(writer, leader, kind, style == WITH_BURSTS);
        isolated_terms = kind == ISOLATED ? isolated_terms + 1 : 0;
    }
}

/* Each node leads once and is read, so that a wrong state of a follower shows in an answer. */
static void write_final_reads(struct story_writer *writer)
{
    raft_hunt_step(writer, "verify all");
    raft_hunt_run(writer, 8 * writer->beat_ms);

    raft_hunt_shuffle(writer);
    for (uint32_t i = 0; i < writer->plan->nodes; i++) {
        raft_hunt_step(writer, "elect n%u%s", writer->order[i],
                       i + 1 < writer->plan->nodes ? "\nverify all" : "");
    }
}

/* Checks the cluster after the faults of a generator. Afterwards all nodes have caught up. */
static void write_checks(struct story_writer *writer)
{
    if (writer->can_elect && (writer->has_backlog || raft_hunt_chance(writer, 30))) {
        write_final_reads(writer);
    } else if (writer->plan->nodes >= 3 && raft_hunt_allows(writer, RAFT_SIM_FAULT_CRASH) &&
               raft_hunt_chance(writer, 30)) {
        raft_hunt_step(writer, "heal\nrun for %" PRIu64 "ms", 3 * writer->beat_ms);
        raft_hunt_step(writer, "kill leader?\nverify all\nstart all");
    }

    raft_hunt_step(writer, "verify all");
}
