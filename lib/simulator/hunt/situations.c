/* SPDX-License-Identifier: MIT
 *
 * The last rounds of a story (rounds.h), for every kind of node. tests/programs/own/situations has
 * examples of these rounds, each of which finds a planted mistake.
 */
#include <inttypes.h>

#include "hunt/rounds.h"

/* Demands progress while the largest minority is down, from this place of the order on. */
static void verify_without_minority(struct story_writer *writer, uint32_t first)
{
    uint32_t minority = (writer->plan->nodes - 1) / 2;
    raft_hunt_step(writer, "kill %s\nverify all\nstart all",
                   raft_hunt_names(writer, first, first + minority).text);
}

/* A bare majority commits an entry, and its followers are killed. Of the running nodes, only the
 * restarted leader then has the entry. This needs an odd number of nodes. */
static void write_restarted_leader(struct story_writer *writer)
{
    uint32_t majority = writer->plan->nodes / 2 + 1;
    raft_hunt_step(writer, "partition %s", raft_hunt_names(writer, 0, majority).text);
    raft_hunt_write_entries(writer, writer->order[0], 1);
    raft_hunt_run_beats(writer, 1);

    raft_hunt_restart(writer, raft_hunt_names(writer, 0, 1).text);
    verify_without_minority(writer, 1);
}

/* Waits until a follower has confirmed the newest write. If the nodes hide their messages, it waits
 * for the answer, which comes a little later. */
static void await_copy(struct story_writer *writer)
{
    if (writer->plan->hides_messages) {
        raft_hunt_step(writer, "until answer");
        raft_hunt_require(writer);
    } else {
        raft_hunt_await(writer, "confirm");
    }
}

/* A follower gets an append after longer ones of the same term, and then no further one. Its
 * request for votes shows what is left of its log. */
static void write_overtaken_append(struct story_writer *writer)
{
    enum { BEATS = 3 }; /* The follower may refuse the first append that overtakes. */
    raft_id leader = writer->order[0];
    raft_id follower = writer->order[1];

    /* Without a commit, no snapshot covers the entries. But no answer comes either. */
    if (raft_hunt_chance(writer, 66) && !writer->plan->hides_messages) {
        raft_hunt_step(writer, "hold *>n%u", leader);
    }
    raft_hunt_step(writer, "link n%u>n%u delay=%" PRIu64 "ms", leader, follower,
                   BEATS * writer->beat_ms + 20);
    raft_hunt_write_entries(writer, leader, 1);
    await_copy(writer);

    raft_hunt_step(writer, "heal");
    raft_hunt_write_entries(writer, leader,
                            3); /* The rules allow a log's end to be miscounted by one. */
    raft_hunt_run_beats(writer, BEATS);

    raft_hunt_step(writer, "hold n%u>*", leader); /* A cut would also lose the late append. */
    raft_hunt_run(writer, 20);
    raft_hunt_step(writer, "elect n%u voters=!n%u", follower, leader);
}

static void start_campaign(struct story_writer *writer, raft_id id)
{
    raft_hunt_step(writer, "clock n%u +%" PRIu64 "ms", id, 3 * writer->timeout_ms);
    raft_hunt_await(writer, "campaign");
    raft_hunt_run(writer, 5);
}

/* Two candidates of one term have logs that differ in their length or in their last term. Each
 * voter gets both requests, and each candidate gets that of its rival before its votes. */
static void write_unequal_rivals(struct story_writer *writer)
{
    raft_id better = writer->order[0];
    raft_id worse = writer->order[1];

    if (raft_hunt_chance(writer, 50)) {
        raft_hunt_leave_stale_tail(writer);
        better = writer->order[1];
        worse = writer->order[0];
    }

    raft_hunt_step(writer, "partition isolate n%u", better);
    raft_hunt_write_entries(writer, better, 1 + raft_hunt_below(writer, 3));
    raft_hunt_run(writer, 5);

    /* A library may ignore the third node while it leads. This makes it miss its quorum. */
    if (writer->plan->has_sockets) {
        raft_hunt_step(writer, "clock n%u +%" PRIu64 "ms\nrun for 5ms", better, writer->timeout_ms);
    }

    /* A third node gives all nodes the same term. It hears nothing, so it cannot win. */
    raft_hunt_step(writer, "partition one-way !n%u:all", writer->order[2]);
    start_campaign(writer, writer->order[2]);

    raft_hunt_step(writer, "heal\nhold *>n%u,n%u", better, worse);
    bool is_worse_first = raft_hunt_chance(writer, 75);
    start_campaign(writer, is_worse_first ? worse : better);
    start_campaign(writer, is_worse_first ? better : worse);

    raft_hunt_step(writer, "release n%u-n%u\nrelease *>*", better, worse);
    raft_hunt_run_beats(writer, 1);
}

/* A follower with a stale tail gets heartbeats with a higher commit index, while the entries that
 * replace its tail are lost. Later it leads, so that reads show what it has applied. */
static void write_commit_before_entries(struct story_writer *writer)
{
    raft_id stale = writer->order[0];
    raft_hunt_leave_stale_tail(writer);
    raft_hunt_write_entries(writer, writer->order[1], 1 + raft_hunt_below(writer, 3));
    raft_hunt_run_beats(writer, 2);

    raft_hunt_step(writer, "break add before-process type=append node=n%u then=drop\nheal", stale);
    raft_hunt_run_beats(writer, 4);

    raft_hunt_step(writer, "verify all\nelect n%u voters=!leader?", stale);
    raft_hunt_require(writer);
}

/* The answers of a follower are lost while it takes a snapshot, and the leader takes none. So it
 * gets entries from before its snapshot. Then the leader needs it for a majority. */
static void write_unequal_snapshots(struct story_writer *writer)
{
    raft_id leader = writer->order[0];
    raft_id follower = writer->order[1];

    raft_hunt_step(writer, "cut n%u>*", follower);
    raft_hunt_step(writer, "ask n%u write key=%d count=%u", leader, BURST_KEY,
                   writer->plan->snapshot_every);
    raft_hunt_run_beats(writer, 3);

    if (raft_hunt_allows(writer, RAFT_SIM_FAULT_CRASH)) {
        verify_without_minority(writer, 2);
    }
}

/* One follower of at least four confirms entries, which another leader replaces. Then the first
 * leader leads again, without that follower, and lacks one answer for a majority. */
static void write_second_term(struct story_writer *writer)
{
    uint32_t nodes = writer->plan->nodes;
    raft_id first = writer->order[0];
    raft_id follower = writer->order[nodes - 1];

    raft_hunt_step(writer, "partition n%u,n%u", first, follower);
    raft_hunt_write_entries(writer, first, 6);
    raft_hunt_run_beats(writer, 1);

    raft_hunt_step(writer, "elect n%u voters=%s\npartition isolate n%u", writer->order[1],
                   raft_hunt_names(writer, 2, nodes - 1).text, follower);
    raft_hunt_require(writer);
    raft_hunt_write_entries(writer, writer->order[1], 1);
    raft_hunt_run_beats(writer, 3);

    raft_hunt_step(writer, "elect n%u voters=!n%u\npartition %s", first, writer->order[1],
                   raft_hunt_names(writer, 0, nodes / 2).text);
    raft_hunt_require(writer);
    raft_hunt_write_entries(writer, first, 1);
    raft_hunt_run_beats(writer, 2);
}

/* Neither half of an even cluster may commit, or elect a leader. */
static void write_equal_halves(struct story_writer *writer)
{
    uint32_t nodes = writer->plan->nodes;
    raft_hunt_step(writer, "partition %s", raft_hunt_names(writer, 0, nodes / 2).text);
    raft_hunt_write_entries(writer, writer->order[0], 1);
    raft_hunt_run_beats(writer, 1);

    /* A server may count ticks, or never get past its pre-vote, so no campaign need be seen. This
     * `elect` makes it time out in any case, and must fail. */
    if (writer->plan->has_sockets) {
        raft_hunt_step(writer, "elect n%u voters=%s", writer->order[nodes - 1],
                       raft_hunt_names(writer, nodes / 2, nodes).text);
    } else {
        start_campaign(writer, writer->order[nodes - 1]);
    }
    raft_hunt_run_beats(writer, 1);
}

/* A follower gets many committed entries, and a later snapshot shortly after them. Its slow service
 * is still busy with the entries when the snapshot is installed. */
static void write_snapshot_overtakes(struct story_writer *writer)
{
    const struct raft_hunt_plan *plan = writer->plan;
    raft_id leader = writer->order[0];
    raft_id follower = writer->order[1];
    uint32_t longest = plan->snapshot_every + (plan->nodes - 1) * plan->snapshot_stagger;

    raft_hunt_step(writer, "hold n%u>n%u append", leader, follower);
    raft_hunt_step(writer, "link n%u>n%u delay=%ums", leader, follower,
                   10 + raft_hunt_below(writer, 20));
    raft_hunt_step(writer, "ask n%u write key=%d count=%u", leader, BURST_KEY,
                   2 * plan->snapshot_every);
    raft_hunt_run_beats(writer, 2);

    raft_hunt_step(writer, "ask n%u write key=%d count=%u", leader, BURST_KEY, longest);
    raft_hunt_step(writer, "until snapshot\nrelease *>*");
    raft_hunt_require(writer);
    raft_hunt_run_beats(writer, 1);
}

/* The leader has the longest interval between snapshots, and the follower the shortest. */
static void order_by_intervals(struct story_writer *writer)
{
    for (uint32_t place = 0; place < writer->plan->nodes; place++) {
        writer->order[place] = place == 0 ? writer->plan->nodes : place;
    }
}

#define ROUND(name, write, fault)                                                                  \
    [RAFT_HUNT_##name] = {RAFT_HUNT_##name, write, RAFT_SIM_FAULT_##fault}
static const struct raft_hunt_round rounds[] = {
    ROUND(OVERTAKEN_APPEND, write_overtaken_append, REORDER),
    ROUND(UNEQUAL_RIVALS, write_unequal_rivals, REORDER),
    ROUND(COMMIT_BEFORE_ENTRIES, write_commit_before_entries, LOSS),
    ROUND(SECOND_TERM, write_second_term, PARTITION),
    ROUND(SNAPSHOT_OVERTAKES, write_snapshot_overtakes, REORDER),
    ROUND(UNEQUAL_SNAPSHOTS, write_unequal_snapshots, PARTITION),
    ROUND(EQUAL_HALVES, write_equal_halves, PARTITION),
    ROUND(RESTARTED_LEADER, write_restarted_leader, CRASH)};
#undef ROUND

void raft_hunt_situations(struct story_writer *writer)
{
    static const enum raft_hunt_situation turns[] = {
        RAFT_HUNT_OVERTAKEN_APPEND, RAFT_HUNT_UNEQUAL_RIVALS, RAFT_HUNT_COMMIT_BEFORE_ENTRIES};

    /* The seeds take them in turn, so that a short search has each of them. */
    uint64_t seed = writer->plan->seed;
    raft_random_seed(&writer->random, seed); /* Changes of a generator leave these steps alone. */
    const struct raft_hunt_round *chosen = &rounds[turns[seed % (sizeof turns / sizeof turns[0])]];
    if (raft_hunt_allows(writer, chosen->needs)) {
        raft_hunt_shuffle(writer);
        raft_hunt_write_round(writer, chosen);
    }

    if (writer->plan->nodes >= 5 && raft_hunt_chance(writer, 33)) {
        raft_hunt_shuffle(writer);
        raft_hunt_write_round(writer, &rounds[RAFT_HUNT_SECOND_TERM]);
    }

    if (writer->plan->snapshot_stagger != 0) {
        bool overtakes =
            writer->plan->has_slow_service && raft_hunt_allows(writer, RAFT_SIM_FAULT_REORDER);
        order_by_intervals(writer);
        raft_hunt_write_round(
            writer,
            &rounds[overtakes ? RAFT_HUNT_SNAPSHOT_OVERTAKES : RAFT_HUNT_UNEQUAL_SNAPSHOTS]);
    }

    raft_hunt_shuffle(writer);
    if (writer->plan->nodes % 2 == 0) {
        raft_hunt_write_round(writer, &rounds[RAFT_HUNT_EQUAL_HALVES]);
    } else if (seed % 6 >= 3) {
        raft_hunt_write_round(writer, &rounds[RAFT_HUNT_RESTARTED_LEADER]);
    }

    if (writer->plan->has_sockets) {
        raft_hunt_server_rounds(writer);
    }
}
