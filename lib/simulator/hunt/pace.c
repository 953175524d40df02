/* SPDX-License-Identifier: MIT
 *
 * What comes between the moves of a walk (walk.h): the requests of its clients, and its waits.
 */
#include <inttypes.h>

#include "hunt/walk.h"

void raft_hunt_burst(struct story_writer *writer)
{
    /* The larger ones fill short snapshot intervals, and more than one message. */
    static const uint32_t counts[] = {3, 3, 12, 12, 30, 70};
    uint32_t count = RAFT_HUNT_PICK(writer, counts);

    /* Each later `verify` reads all new keys again. */
    if (count <= 3 && !writer->plan->is_sequel) {
        raft_hunt_step(writer, "ask leader? write key=new count=%u", count);
    } else {
        raft_hunt_step(writer, "ask leader? write key=%d count=%u", BURST_KEY, count);
    }
}

void raft_hunt_request(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    uint32_t kind = raft_hunt_below(writer, 20);

    if (kind < 6 && !writer->plan->is_sequel) {
        raft_hunt_step(writer, "ask leader? write key=new");
    } else if (kind < 11) {
        raft_hunt_step(writer, "ask leader? write key=%u", walk->key);
    } else if (kind < 14) {
        raft_hunt_burst(writer);
    } else if (kind == 14 && writer->plan->has_cas) {
        raft_hunt_step(writer, "ask all cas key=%d", CAS_KEY);
    } else if (kind < 16 && !writer->plan->is_sequel) {
        raft_hunt_step(writer, "ask all write key=new");
    } else {
        raft_hunt_step(writer, "ask all read key=%u", walk->key);
    }
}

void raft_hunt_wait_hops(struct raft_hunt_walk *walk)
{
    if (walk->write_percent != 0 && raft_hunt_chance(walk->writer, walk->write_percent)) {
        raft_hunt_step(walk->writer, "until write within=%" PRIu64 "ms",
                       walk->writer->beat_ms + 4 * walk->hop_ms);
        return;
    }

    raft_time hops = raft_hunt_below(walk->writer, 4);
    raft_hunt_run(walk->writer, hops * walk->hop_ms + (walk->hop_ms + 1) / 2);
}

/* Ends in the middle of one of the next syncs. */
static void wait_syncs(struct raft_hunt_walk *walk)
{
    raft_time syncs = raft_hunt_below(walk->writer, 3);
    raft_hunt_run(walk->writer, syncs * walk->sync_ms + (walk->sync_ms + 1) / 2);
}

static void wait_for_event(struct raft_hunt_walk *walk)
{
    static const char *const replication[] = {"append", "confirm", "commit"};
    struct story_writer *writer = walk->writer;
    raft_time within = 2 * writer->beat_ms + 4 * walk->hop_ms + 2 * walk->sync_ms;

    const char *event = RAFT_HUNT_PICK(writer, replication);
    if (raft_hunt_chance(writer, 50) || writer->plan->hides_messages) {
        event = "answer";
    }
    raft_hunt_step(writer, "until %s within=%" PRIu64 "ms", event, within);
}

static void wait_for_timers(struct raft_hunt_walk *walk)
{
    static const char *const election[] = {"campaign", "vote", "lead"};
    static const uint32_t percents[] = {60, 120, 120, 250};
    struct story_writer *writer = walk->writer;

    if (raft_hunt_chance(writer, 75)) {
        raft_hunt_run(writer, writer->timeout_ms * RAFT_HUNT_PICK(writer, percents) / 100 + 1);
        return;
    }

    const char *event = RAFT_HUNT_PICK(writer, election);
    raft_hunt_step(writer, "until %s", writer->plan->hides_messages ? "lead" : event);
}

void raft_hunt_wait(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    if (raft_hunt_chance(writer, walk->timeout_percent)) {
        wait_for_timers(walk);
        return;
    }

    uint32_t kind = raft_hunt_below(writer, 10);
    if (kind < 2) {
        wait_for_event(walk);
    } else if (kind < 4) {
        raft_time beats = 1 + raft_hunt_below(writer, 3);
        raft_hunt_run(writer, beats * writer->beat_ms + 2 * walk->hop_ms);
    } else if (kind < 6 && walk->sync_ms != 0) {
        wait_syncs(walk);
    } else if (kind < 9) {
        raft_hunt_wait_hops(walk);
    }
}

void raft_hunt_volley(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    for (uint32_t left = 2 + raft_hunt_below(writer, 3); left > 0; left--) {
        if (raft_hunt_chance(writer, 60)) {
            raft_hunt_step(writer, "ask all read key=%u", walk->key);
        } else {
            raft_hunt_step(writer, "ask leader? write key=%u", walk->key);
        }
        raft_hunt_wait_hops(walk);
    }
}
