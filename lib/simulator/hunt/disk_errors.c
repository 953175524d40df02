/* SPDX-License-Identifier: MIT
 *
 * Writes stories in which a write or a sync of a user's program fails.
 *
 * A node that ignores a failed sync is repaired by its next one. So the power must be cut between
 * the two, and the cluster must then depend on what that node has promised.
 */
#include "base/text.h"
#include "hunt/steps.h"

enum { ROUNDS = 4 };

/* An error aims at later syncs than a crash does: a vote often follows a save of its term, and a
 * save may sync a directory too. */
static uint32_t draw_skip(struct story_writer *writer, enum raft_file_call call)
{
    static const uint32_t sync_skips[] = {0, 0, 0, 0, 1, 1, 2, 2, 2, 3, 4, 5};
    if (call == RAFT_FILE_SYNC) {
        return RAFT_HUNT_PICK(writer, sync_skips);
    }
    return raft_hunt_draw_skip(writer, call);
}

static void write_error(struct story_writer *writer, const char *who, enum raft_file_call call,
                        uint32_t skip)
{
    char option[24] = "";
    if (skip > 0) {
        raft_text_format(option, sizeof option, " --skip=%u", skip);
    }
    raft_hunt_step(writer, "disk %s fail --next %s%s", who, raft_file_call_word(call), option);
}

static enum raft_file_call draw_call(struct story_writer *writer)
{
    bool is_sync = raft_hunt_chance(writer, 75) && writer->plan->has_syncs;
    return is_sync ? RAFT_FILE_SYNC : RAFT_FILE_WRITE;
}

void raft_hunt_plan_error(struct story_writer *writer, const char *who)
{
    enum raft_file_call call = draw_call(writer);
    write_error(writer, who, call, draw_skip(writer, call));
}

/* A probe shows an election late. So the nodes often crash by themselves before their next call,
 * which would save what the failed one has not. */
static void plan_last_error(struct story_writer *writer, const char *who)
{
    enum raft_file_call call = draw_call(writer);
    uint32_t skip = draw_skip(writer, call);
    write_error(writer, who, call, skip);

    if (raft_hunt_chance(writer, writer->plan->hides_messages ? 75 : 35)) {
        char words[sizeof(struct story_word) + 40];
        raft_text_format(words, sizeof words, "%s --before %s --skip=%u", who,
                         raft_file_call_word(call), skip + 1);
        raft_hunt_crash(writer, "kill", words);
    }
}

static void write_new_key(struct story_writer *writer)
{
    raft_hunt_step(writer, "ask leader? write key=%s", writer->plan->is_sequel ? "2" : "new");
}

/* Two bare majorities overlap in the nodes at the places [first, end) of the order. */
struct overlap {
    uint32_t first;
    uint32_t end;
    struct story_word names;
};

static struct overlap find_overlap(const struct story_writer *writer)
{
    uint32_t majority = writer->plan->nodes / 2 + 1;
    uint32_t first = writer->plan->nodes - majority;
    return (struct overlap){first, majority, raft_hunt_names(writer, first, majority)};
}

static void appoint_leader(struct story_writer *writer, uint32_t place)
{
    raft_hunt_step(writer, "elect n%u voters=!leader?\nheal", writer->order[place]);
    raft_hunt_run(writer, 2 * writer->beat_ms + 10);
}

/* The overlap restarts, and the second majority elects a leader without the rest of the first. */
static void switch_majority(struct story_writer *writer, const struct overlap *overlap)
{
    uint32_t last = writer->plan->nodes - 1;

    raft_hunt_step(writer, "heal"); /* It cancels what is planned, which would hit the start. */
    raft_hunt_restart(writer, overlap->names.text);
    raft_hunt_step(writer, "elect n%u voters=%s", writer->order[last],
                   raft_hunt_names(writer, overlap->first, last).text);

    write_new_key(writer);
    raft_hunt_run(writer, writer->beat_ms + 10);
}

/* A node fails to save its vote, restarts, and meets another candidate of the same term. */
static void write_lost_vote(struct story_writer *writer)
{
    const struct overlap overlap = find_overlap(writer);

    /* Neither candidate may be the leader, or `elect` would do nothing. */
    appoint_leader(writer, overlap.first);
    if (raft_hunt_chance(writer, 50)) {
        raft_hunt_restart(writer, "leader?");
        raft_hunt_run(writer, writer->beat_ms);
    }

    plan_last_error(writer, overlap.names.text);
    raft_hunt_step(writer, "elect n%u voters=%s", writer->order[0],
                   raft_hunt_names(writer, 1, overlap.end).text);
    switch_majority(writer, &overlap);
}

/* A bare majority commits an entry that its leader or a follower has failed to save. */
static void write_lost_entry(struct story_writer *writer)
{
    const struct overlap overlap = find_overlap(writer);
    appoint_leader(writer, raft_hunt_chance(writer, 35) ? overlap.first : 0);
    raft_hunt_step(writer, "partition %s", raft_hunt_names(writer, 0, overlap.end).text);

    plan_last_error(writer, overlap.names.text);
    write_new_key(writer);
    raft_hunt_step(writer, "until answer");
    switch_majority(writer, &overlap);
}

/* These two need no partition and no jump of a clock: the error hits all nodes that matter. */
static void write_lost_election(struct story_writer *writer)
{
    if (writer->plan->nodes > 1) {
        plan_last_error(writer, "!leader?");
        raft_hunt_restart(writer, "leader?");
        raft_hunt_step(writer, "until %s\nheal", writer->plan->hides_messages ? "lead" : "vote");
        raft_hunt_restart(writer, "all");
    }
}

static void write_lost_copies(struct story_writer *writer)
{
    plan_last_error(writer, "all");
    write_new_key(writer);
    raft_hunt_step(writer, "until answer\nheal");
    raft_hunt_restart(writer, "all");
}

/* A node has time to keep running after its error, which may also hit its start or a snapshot. */
static void write_survival(struct story_writer *writer)
{
    const struct story_word who = raft_hunt_any_node(writer);
    raft_hunt_plan_error(writer, who.text);

    uint32_t occasion = raft_hunt_below(writer, 4);
    if (occasion == 0) {
        raft_hunt_restart(writer, who.text);
    } else if (occasion == 1 && writer->plan->has_snapshot) {
        raft_hunt_step(writer, "snapshot %s", who.text);
    }

    for (unsigned i = 0; i < 4; i++) {
        raft_hunt_put(writer, "leader?");
        raft_hunt_ask(writer, "all");
        raft_hunt_run(writer,
                      raft_hunt_chance(writer, 25) ? 2 * writer->timeout_ms : writer->beat_ms + 10);
    }
}

void raft_hunt_disk_errors(struct story_writer *writer)
{
    /* The first three work without `elect`. */
    static void (*const rounds[])(struct story_writer *) = {
        write_survival,  write_lost_election, write_lost_copies, write_lost_vote,
        write_lost_vote, write_lost_entry,    write_lost_entry};
    uint32_t count = writer->can_elect ? sizeof rounds / sizeof rounds[0] : 3;

    /* Only a power cut shows a failed sync, so each restart has one. */
    const struct raft_hunt_plan *given = writer->plan;
    struct raft_hunt_plan plan = *given;
    if (plan.cuts_power) {
        plan.faults &= ~(UINT64_C(1) << RAFT_SIM_FAULT_CRASH);
    }
    writer->plan = &plan;

    raft_hunt_step(writer, "verify all");
    for (unsigned round = 0; round < ROUNDS; round++) {
        raft_hunt_shuffle(writer);
        rounds[raft_hunt_below(writer, count)](writer);
        raft_hunt_step(writer, "verify\nstart all\nverify all");
    }

    writer->plan = given;
}
