/* SPDX-License-Identifier: MIT
 *
 * Draws the character of a walk (walk.h), and writes its rounds.
 */
#include "hunt/walk.h"

#include <inttypes.h>

#include "base/text.h"

enum { ROUNDS = 3, MOVES_MIN = 3, MOVES_MAX = 9 };

void raft_hunt_choose_faults(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    const struct raft_hunt_plan *plan = writer->plan;
    walk->may_crash = plan->cuts_power || raft_hunt_allows(writer, RAFT_SIM_FAULT_CRASH);
    walk->may_delay = plan->nodes > 1 && raft_hunt_allows(writer, RAFT_SIM_FAULT_REORDER);

    /* A restarted stdio node may reuse a msg_id, and take a late answer for a new one. */
    bool is_stdio = !plan->is_builtin_raft && !plan->has_sockets;
    if (is_stdio && walk->may_crash && walk->may_delay) {
        walk->may_crash = raft_hunt_chance(writer, 60);
        walk->may_delay = !walk->may_crash;
    }

    /* A restart repairs a wrong state in memory, and a bug in the start would hide all others. */
    if (raft_hunt_chance(writer, 15)) {
        walk->may_crash = false;
    }
}

/* A quarter of the walks have disks that are slow for whole rounds, and another quarter have single
 * slow writes. */
static void choose_disks(struct raft_hunt_walk *walk)
{
    if (!raft_hunt_allows(walk->writer, RAFT_SIM_FAULT_SLOW)) {
        return;
    }

    uint32_t quarter = raft_hunt_below(walk->writer, 4);
    if (quarter == 0) {
        walk->slow_percent = 80;
    } else if (quarter == 1) {
        walk->stall_percent = 50;
    }
}

/* Sets the state of the links between the faults: fast, slow or unreliable. */
static void choose_links(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    uint32_t kind = raft_hunt_below(writer, 10);
    walk->hop_ms = 1;
    if (writer->plan->nodes == 1) {
        return;
    }

    if (kind == 0) {
        raft_hunt_bad_links(writer);
    } else if (kind <= 5 && raft_hunt_allows(writer, RAFT_SIM_FAULT_REORDER)) {
        /* An election must fit into a timeout, and a leader's lease into half of one. */
        static const uint32_t hops_per_timeout[] = {100, 25, 12};
        raft_time delay_ms = writer->timeout_ms / RAFT_HUNT_PICK(writer, hops_per_timeout) + 1;

        walk->hop_ms += delay_ms;
        raft_text_format(writer->bad_links, sizeof writer->bad_links,
                         "link all delay=%" PRIu64 "ms", delay_ms);
    }
}

static void choose_pace(struct raft_hunt_walk *walk)
{
    static const uint32_t request_percents[] = {30, 60, 90, 100};
    static const uint32_t timeout_percents[] = {5, 15, 35};
    walk->request_percent = RAFT_HUNT_PICK(walk->writer, request_percents);
    walk->timeout_percent = RAFT_HUNT_PICK(walk->writer, timeout_percents);
}

/* Nodes that write no file draw nothing here, so none of their walks waits for one. */
static void choose_file_events(struct raft_hunt_walk *walk)
{
    if (walk->writer->plan->shows_writes) {
        walk->has_readers = raft_hunt_chance(walk->writer, 40);
        walk->write_percent = raft_hunt_chance(walk->writer, 40) ? 50 : 0;
    }
}

/* A server that reads one batch at a time keeps a later read waiting behind an earlier one, which
 * can hide a bug. So the readers often spare the leader or the focus. */
static void start_readers(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    uint32_t place = raft_hunt_below(writer, 4);
    if (place < 2 && writer->plan->nodes > 1) {
        raft_hunt_step(writer, "readers !n%u key=%u", writer->order[place], walk->key);
    } else {
        raft_hunt_step(writer, "readers all key=%u", walk->key);
    }
}

/* The focus has suffered most, and only a leader shows its state to the clients. */
static void let_focus_lead(struct story_writer *writer)
{
    raft_hunt_step(writer, "elect n%u voters=!leader?", writer->order[1]);
    raft_hunt_promote_focus(writer);
}

static void begin_round(struct raft_hunt_walk *walk, unsigned round)
{
    static const unsigned keys[ROUNDS] = {2, 4, 6}; /* A short history is quick to check. */
    struct story_writer *writer = walk->writer;
    walk->key = keys[round];

    if (writer->can_elect && (round == 0 || raft_hunt_chance(writer, 60))) {
        let_focus_lead(writer);
    } else if (round == 0) {
        raft_hunt_step(writer, "until lead");
    }

    /* Otherwise the moves meet a leader that has not committed an entry yet. */
    if (raft_hunt_chance(writer, 70)) {
        raft_hunt_step(writer, "heal\nask leader? write key=%u", walk->key);
        raft_hunt_run(writer, writer->beat_ms + 10);
    }
    raft_hunt_heal(writer);

    if (raft_hunt_chance(writer, walk->slow_percent)) {
        raft_hunt_slow_disks(walk);
    }
    if (walk->has_readers) {
        start_readers(walk);
    }
}

/* The others must then serve with what they have, and no returning node can repair them. */
static void leave_minority_down(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    uint32_t minority = (writer->plan->nodes - 1) / 2;
    bool keeps_victims = (walk->damage & RAFT_HUNT_DOWN) != 0 && raft_hunt_chance(writer, 60);
    if (keeps_victims || minority == 0) {
        return;
    }

    raft_hunt_repair(walk, RAFT_HUNT_DOWN);
    uint32_t first = raft_hunt_below(writer, writer->plan->nodes - minority + 1);
    raft_hunt_crash(writer, "kill", raft_hunt_names(writer, first, first + minority).text);
    walk->damage |= RAFT_HUNT_DOWN;
}

static void end_round(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;

    /* Late messages arrive while the other faults last. */
    if ((walk->damage & RAFT_HUNT_HELD) != 0) {
        raft_hunt_repair(walk, RAFT_HUNT_HELD);
        raft_hunt_wait_hops(walk);
    }

    if (walk->may_crash && raft_hunt_chance(writer, 60)) {
        leave_minority_down(walk);
    } else {
        raft_hunt_repair(walk, RAFT_HUNT_DOWN);
    }

    /* A plain `verify` leaves messages held, so it would fail if shrinking left out the release. */
    bool is_thorough = raft_hunt_chance(writer, 25) || walk->has_held;
    raft_hunt_step(writer, "verify%s", is_thorough ? " all" : "");

    raft_hunt_repair(walk, RAFT_HUNT_DOWN);
    walk->damage = 0;
    walk->sync_ms = 0;
}

void raft_hunt_walk(struct story_writer *writer)
{
    const struct raft_hunt_plan *given = writer->plan;
    const struct raft_hunt_plan plan = raft_hunt_choose_kind_of_crashes(writer);
    struct raft_hunt_walk walk = {.writer = writer};
    writer->plan = &plan;

    raft_hunt_shuffle(writer);
    raft_hunt_choose_faults(&walk);
    choose_disks(&walk);
    raft_hunt_choose_moves(&walk);
    choose_links(&walk);
    choose_pace(&walk);
    choose_file_events(&walk);

    for (unsigned round = 0; round < ROUNDS; round++) {
        begin_round(&walk, round);

        uint32_t moves = MOVES_MIN + raft_hunt_below(writer, MOVES_MAX - MOVES_MIN + 1);
        for (; moves > 0; moves--) {
            raft_hunt_move(&walk);
        }
        end_round(&walk);
    }

    if (writer->can_elect && raft_hunt_chance(writer, 40)) {
        let_focus_lead(writer);
    }
    raft_hunt_step(writer, "verify all");
    writer->plan = given;
}
