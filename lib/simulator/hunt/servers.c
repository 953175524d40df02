/* SPDX-License-Identifier: MIT
 *
 * The rounds that only socket servers get. They aim at what production libraries add to the Raft of
 * the paper: separate heartbeats, threads, snapshots on request, and transfers of leadership.
 * rounds.h says how a round begins and ends.
 */
#include <inttypes.h>

#include "hunt/rounds.h"

enum { HANDOVER_KEY = 4 }; /* It has few requests, so the history check does not give up. */
enum { LONG_TAIL = 60, SUCCESSOR_WRITES = 25 }; /* The latter fill two short snapshot intervals. */
enum { REPAIR_MS = 4000 };                      /* An endless repair needs time to show. */

/* A follower neither reads nor answers, like a machine that hangs, while the leader sends it more
 * than a socket holds. The others must go on without it. */
static void write_silent_follower(struct story_writer *writer)
{
    enum { BURSTS = 3, WRITES = 100 };
    raft_hunt_step(writer, "freeze n%u", writer->order[1]);

    for (unsigned i = 0; i < BURSTS; i++) {
        raft_hunt_step(writer, "ask leader? write key=%d count=%d", BURST_KEY, WRITES);
        raft_hunt_run(writer, writer->timeout_ms);
    }
    raft_hunt_step(writer, "verify\nthaw");
}

/* The old leader gets a write just after the first message of its successor. One of its threads may
 * then have the new term, while another one still leads. */
static void write_request_at_resignation(struct story_writer *writer)
{
    raft_id old = writer->order[0];
    raft_id next = writer->order[1];

    /* A refusal would depose the old leader first. If its successor has been down for a while, the
     * old leader seldom retries, and has no request on the way. */
    if (raft_hunt_allows(writer, RAFT_SIM_FAULT_CRASH)) {
        raft_hunt_step(writer, "kill n%u", next);
        raft_hunt_run(writer, 4 * writer->timeout_ms);
    }

    raft_hunt_step(writer, "partition isolate n%u\nstart all\nrun for 10ms", old);
    raft_hunt_elect_without(writer, next, old);
    raft_hunt_run_beats(writer, 2);

    /* The jitter decides which connection of the successor is first. The other nodes come late. */
    raft_hunt_step(writer, "heal\nlink n%u>n%u delay=10ms jitter=10ms", next, old);
    raft_hunt_step(writer, "link %s>n%u delay=%" PRIu64 "ms",
                   raft_hunt_names(writer, 2, writer->plan->nodes).text, old, 2 * writer->beat_ms);
    raft_hunt_await(writer, "resign");

    raft_hunt_step(writer, "run for 1ms\nask n%u write key=%d", old, HANDOVER_KEY);
    raft_hunt_run_beats(writer, 3);
}

/* A follower with a stale tail answers a heartbeat. The answer arrives when the leader has a new
 * entry at the index of that tail, which it cannot send. Then the follower leads. */
static void write_uncompared_tail(struct story_writer *writer)
{
    raft_id stale = writer->order[0];
    raft_id next = writer->order[1];
    raft_hunt_leave_stale_tail(writer);

    raft_hunt_step(writer, "heal\nhold n%u>n%u", stale, next);
    raft_hunt_run_beats(writer, 2);

    raft_hunt_step(writer, "cut n%u>*", next);
    raft_hunt_write_entries(writer, next, 1);
    raft_hunt_step(writer, "run for 5ms\nrelease *>*");
    raft_hunt_run_beats(writer, 1);

    raft_hunt_step(writer, "elect n%u voters=!n%u", stale, next);
    raft_hunt_write_entries(writer, stale, 1);
    raft_hunt_run_beats(writer, 1);
}

/* A former leader returns with a stale tail that ends beyond the log of its successor, and beyond
 * the snapshot that it may get. No client writes meanwhile: a newer snapshot can end a loop. */
static void write_long_tail(struct story_writer *writer)
{
    raft_id old = writer->order[0];
    raft_id next = writer->order[1];
    raft_id last = writer->order[2];

    raft_hunt_step(writer, "partition isolate n%u", old);
    raft_hunt_step(writer, "ask n%u write key=%d count=%d\nrun for 5ms", old, BURST_KEY, LONG_TAIL);
    raft_hunt_elect_without(writer, next, old);

    raft_hunt_step(writer, "ask n%u write key=%d count=%d", next, BURST_KEY, SUCCESSOR_WRITES);
    raft_hunt_run_beats(writer, 5);
    if (writer->plan->has_snapshot) {
        raft_hunt_step(writer, "snapshot n%u", last);
        raft_hunt_run_beats(writer, 1);
    }

    /* TCP still holds the successor's first append, which would replace the tail at once. So that
     * link stays cut, and a third leader makes the repair. */
    raft_hunt_elect_without(writer, last, old);
    raft_hunt_step(writer, "heal\ncut n%u-n%u", next, old);
    raft_hunt_run(writer, REPAIR_MS);
}

/* A node restarts from a snapshot that covers its whole log, and then leads. Its answers show what
 * the snapshot has lost. */
static void write_restored_snapshot(struct story_writer *writer)
{
    raft_id restored = writer->order[1];
    raft_hunt_write_entries(writer, writer->order[0], 3);
    raft_hunt_run_beats(writer, 3);

    raft_hunt_step(writer, "snapshot n%u", restored);
    raft_hunt_run_beats(writer, 2);
    raft_hunt_restart(writer, raft_hunt_names(writer, 1, 2).text);

    raft_hunt_step(writer, "verify all\nelect n%u voters=!leader?", restored);
    raft_hunt_require(writer);
}

/* Several transfers time out, because the leader has never reached their target. The leader is
 * deposed, and must work when it leads again. */
static void write_failed_transfers(struct story_writer *writer)
{
    enum { TRANSFERS = 3 };
    raft_id former = writer->order[0];
    raft_id leader = writer->order[1];
    raft_id target = writer->order[2];

    raft_hunt_elect_without(writer, leader, target);
    raft_hunt_write_entries(writer, leader, 1);
    raft_hunt_run(writer, 10);

    for (unsigned i = 0; i < TRANSFERS; i++) {
        raft_hunt_step(writer, "transfer n%u n%u", leader, target);
        raft_hunt_run(writer, writer->timeout_ms + writer->beat_ms);
    }

    raft_hunt_elect_without(writer, former, target);
    raft_hunt_step(writer, "heal");
    raft_hunt_run(writer, writer->timeout_ms);

    raft_hunt_step(writer, "elect n%u voters=!leader?\nheal", leader);
    raft_hunt_require(writer);
}

void raft_hunt_server_rounds(struct story_writer *writer)
{
    static const struct raft_hunt_round silent = {RAFT_HUNT_SILENT_FOLLOWER, write_silent_follower,
                                                  RAFT_SIM_FAULT_PAUSE};
    static const struct raft_hunt_round rounds[] = {
        {RAFT_HUNT_WRITE_AT_RESIGNATION, write_request_at_resignation, RAFT_SIM_FAULT_REORDER},
        {RAFT_HUNT_RESTORED_SNAPSHOT, write_restored_snapshot, RAFT_SIM_FAULT_CRASH},
        {RAFT_HUNT_UNCOMPARED_TAIL, write_uncompared_tail, RAFT_SIM_FAULT_REORDER},
        {RAFT_HUNT_WRITE_AT_RESIGNATION, write_request_at_resignation, RAFT_SIM_FAULT_REORDER},
        {RAFT_HUNT_LONG_TAIL, write_long_tail, RAFT_SIM_FAULT_PARTITION},
        {RAFT_HUNT_FAILED_TRANSFERS, write_failed_transfers, RAFT_SIM_FAULT_TRANSFER}};
    uint64_t seed = writer->plan->seed;

    if (seed % 6 == 0) {
        raft_hunt_write_round(writer, &silent);
    }

    /* The seeds take the others in turn. The write at a resignation has two turns, because it
     * depends on a race. Without requests, these rounds would only take time. */
    const struct raft_hunt_round *round = &rounds[seed % (sizeof rounds / sizeof rounds[0])];
    if (raft_hunt_concerns(writer->plan, round->situation) && !writer->plan->lacks_requests) {
        raft_hunt_shuffle(writer);
        raft_hunt_write_round(writer, round);
    }
}
