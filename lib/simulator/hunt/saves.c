/* SPDX-License-Identifier: MIT
 *
 * Writes stories in which a user's program crashes while it saves something.
 */
#include <inttypes.h>
#include <sys/param.h>

#include "base/text.h"
#include "hunt/steps.h"

enum { ROUNDS = 4, NEEDED_ROUNDS = 3, INTERVAL_MAX = 20 };

/* The early calls are the likeliest. A database makes many writes for one save. */
uint32_t raft_hunt_draw_skip(struct story_writer *writer, enum raft_file_call call)
{
    static const uint32_t bounds[] = {1, 2, 4, 16};
    uint32_t bound = bounds[raft_hunt_below(writer, call == RAFT_FILE_WRITE ? 4 : 3)];
    return raft_hunt_below(writer, bound);
}

void raft_hunt_plan_crash(struct story_writer *writer, const char *command, const char *who,
                          enum raft_file_call call)
{
    char words[64] = "";
    uint32_t skip = raft_hunt_draw_skip(writer, call);

    raft_text_append(words, sizeof words, "%s --before %s", who, raft_file_call_word(call));
    if (skip > 0) {
        raft_text_append(words, sizeof words, " --skip=%u", skip);
    }

    raft_hunt_crash(writer, command, words);
}

/* A program may make the other calls only for a snapshot or at its start. So their crashes are
 * planned for the whole story. */
static void plan_rare_crashes(struct story_writer *writer)
{
    for (enum raft_file_call call = RAFT_FILE_OPEN; call < RAFT_FILE_CALL_END; call++) {
        if (call != RAFT_FILE_WRITE && call != RAFT_FILE_SYNC && raft_hunt_chance(writer, 70)) {
            raft_hunt_plan_crash(writer, "restart", raft_hunt_any_node(writer).text, call);
        }
    }
}

/* The node gets many entries in one message, so that its save has several sectors. */
static void leave_behind(struct story_writer *writer, const char *who)
{
    raft_hunt_step(writer, "kill %s%s", who, writer->plan->cuts_power ? " --power" : "");
    raft_hunt_step(writer, "ask leader? write key=%d count=20", BURST_KEY);
    raft_hunt_run(writer, 10);
    raft_hunt_step(writer, "start all");
}

/* Makes the nodes save something: entries, a vote, or what they write at a start. */
static void write_round(struct story_writer *writer)
{
    struct story_word who = raft_hunt_any_node(writer);
    if (raft_hunt_chance(writer, writer->plan->tears_writes ? 75 : 25)) {
        leave_behind(writer, who.text);
    }

    bool hits_sync = raft_hunt_chance(writer, writer->plan->cuts_power ? 70 : 30);
    bool hits_all = raft_hunt_chance(writer, 30);
    raft_hunt_plan_crash(writer, "restart", hits_all ? "all" : who.text,
                         hits_sync ? RAFT_FILE_SYNC : RAFT_FILE_WRITE);

    if (raft_hunt_chance(writer, 25)) {
        raft_hunt_restart(writer, who.text);
    }

    for (unsigned i = 0; i < 3; i++) {
        raft_hunt_put(writer, "leader?");
        raft_hunt_run(writer, writer->beat_ms + 10);
    }

    raft_hunt_step(writer, "until lead");
}

/* If a crash can fall into a save, a mix of both kinds would demand that a program syncs what it
 * reads at its start. Even SQLite with synchronous=FULL does not sync its WAL then. */
struct raft_hunt_plan raft_hunt_choose_kind_of_crashes(struct story_writer *writer)
{
    struct raft_hunt_plan plan = *writer->plan;
    if (raft_hunt_allows(writer, RAFT_SIM_FAULT_CRASH) && raft_hunt_chance(writer, 33)) {
        plan.cuts_power = false;
    } else if (plan.cuts_power) {
        plan.faults &= ~(UINT64_C(1) << RAFT_SIM_FAULT_CRASH);
    }

    return plan;
}

void raft_hunt_crashes_in_saves(struct story_writer *writer)
{
    const struct raft_hunt_plan *given = writer->plan;
    struct raft_hunt_plan plan = raft_hunt_choose_kind_of_crashes(writer);
    writer->plan = &plan;

    if (raft_hunt_chance(writer, 75)) { /* Otherwise the first save is hit. */
        raft_hunt_step(writer, "until lead");
        raft_hunt_put(writer, "leader?");
        raft_hunt_run(writer, writer->beat_ms + 10);
    }

    plan_rare_crashes(writer);
    for (unsigned round = 0; round < ROUNDS; round++) {
        write_round(writer);
    }

    writer->plan = given;
}

static void write_entries(struct story_writer *writer, uint32_t count)
{
    raft_hunt_step(writer, "ask leader? write key=%s count=%u",
                   writer->plan->is_sequel ? "2" : "new", count);
    raft_hunt_run(writer, writer->beat_ms + 10);
}

/* A follower of a bare majority crashes in a save. The leader is cut off before it can repair that
 * log, and the next election depends on it. The follower then saves more, and crashes again. */
static void write_needed_round(struct story_writer *writer)
{
    uint32_t nodes = writer->plan->nodes;
    uint32_t interval = writer->plan->snapshot_every;
    raft_id leader = writer->order[0];
    const struct story_word crashed = raft_hunt_names(writer, 1, 2);

    raft_hunt_step(writer, "elect n%u voters=!leader?\npartition %s", leader,
                   raft_hunt_names(writer, 0, nodes / 2 + 1).text);
    write_entries(writer, 3); /* The rules allow a log's end to be miscounted by one. */

    for (enum raft_file_call call = RAFT_FILE_OPEN; call < RAFT_FILE_CALL_END; call++) {
        if (raft_hunt_chance(writer, call == RAFT_FILE_SYNC ? 30 : 70)) {
            raft_hunt_plan_crash(writer, "kill", crashed.text, call);
        }
    }
    write_entries(writer, interval <= INTERVAL_MAX ? 3 + interval : 3);

    raft_hunt_step(writer, "heal\npartition isolate n%u\nstart all", leader);
    bool campaigns = raft_hunt_chance(writer, 50);
    raft_hunt_step(writer, "elect n%u voters=!n%u\nheal", writer->order[campaigns ? 1 : nodes - 1],
                   leader);
    raft_hunt_step(writer, "verify");

    raft_hunt_restart(writer, crashed.text);
    raft_hunt_step(writer, "elect %s voters=!leader?\nverify", crashed.text);
}

void raft_hunt_crashed_nodes_needed(struct story_writer *writer)
{
    const struct raft_hunt_plan *given = writer->plan;
    struct raft_hunt_plan plan = raft_hunt_choose_kind_of_crashes(writer);
    writer->plan = &plan;

    for (unsigned round = 0; round < NEEDED_ROUNDS; round++) {
        raft_hunt_shuffle(writer);
        write_needed_round(writer);
    }

    writer->plan = given;
}

/* Writes arrive while the disks sync earlier ones, and the power fails as soon as the last one is
 * confirmed. A group commit must not count such a write as covered by the sync that it has met. */
void raft_hunt_writes_during_sync(struct story_writer *writer)
{
    const struct raft_hunt_plan *plan = writer->plan;
    if (!plan->cuts_power || !raft_hunt_allows(writer, RAFT_SIM_FAULT_SLOW)) {
        return;
    }

    /* Only a key that is written once shows which of several concurrent writes is lost. */
    if (plan->lacks_requests || plan->is_sequel) {
        return;
    }

    /* A sync takes at most half a heartbeat, so that it causes no election. */
    raft_time gap_ms = MAX(writer->beat_ms / 5, 1);
    raft_hunt_step(writer, "disk all delay=%" PRIu64 "ms", 5 * gap_ms / 2);

    raft_hunt_step(writer, "ask leader? write key=new");
    for (uint32_t left = 1 + raft_hunt_below(writer, 3); left > 0; left--) {
        raft_hunt_run(writer, gap_ms);
        raft_hunt_step(writer, "ask leader? write key=new");
    }

    raft_hunt_step(writer, "until answer\nkill all --power\nheal\nstart all\nverify all");
}
