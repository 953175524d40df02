/* SPDX-License-Identifier: MIT
 *
 * Writes stories in which a user's program crashes between two calls that change its files.
 */
#include "base/text.h"
#include "hunt/steps.h"
#include "sim/guest.h"

enum { ROUNDS = 4 };

/* The early calls are the likeliest. A database makes many writes for one save. */
static void plan_crash(struct story_writer *writer, const char *who, enum raft_file_call call)
{
    static const uint32_t bounds[] = {1, 2, 4, 16};
    char words[64] = "";
    uint32_t bound = bounds[raft_hunt_below(writer, call == RAFT_FILE_WRITE ? 4 : 3)];
    uint32_t skip = raft_hunt_below(writer, bound);
    raft_text_append(words, sizeof words, "%s --before %s", who, raft_file_call_word(call));
    if (skip > 0) {
        raft_text_append(words, sizeof words, " --skip=%u", skip);
    }
    raft_hunt_restart(writer, words);
}

/* A program may make the other calls only for a snapshot or at its start. So their crashes are
 * planned for the whole story. */
static void plan_rare_crashes(struct story_writer *writer)
{
    for (enum raft_file_call call = RAFT_FILE_OPEN; call < RAFT_FILE_CALL_END; call++) {
        if (call != RAFT_FILE_WRITE && call != RAFT_FILE_SYNC && raft_hunt_chance(writer, 70)) {
            plan_crash(writer, raft_hunt_any_node(writer).text, call);
        }
    }
}

/* Each round makes the nodes save something: entries, a vote, or what they write at a start. */
void raft_hunt_crashes_in_saves(struct story_writer *writer)
{
    if (raft_hunt_chance(writer, 75)) { /* Otherwise the first save is hit. */
        raft_hunt_step(writer, "until lead");
        raft_hunt_put(writer, "leader?");
        raft_hunt_run(writer, writer->beat_ms + 10);
    }
    plan_rare_crashes(writer);
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct story_word who = raft_hunt_any_node(writer);
        enum raft_file_call call = raft_hunt_chance(writer, 50) ? RAFT_FILE_WRITE : RAFT_FILE_SYNC;
        plan_crash(writer, raft_hunt_chance(writer, 30) ? "all" : who.text, call);
        if (raft_hunt_chance(writer, 25)) {
            raft_hunt_restart(writer, who.text);
        }
        if (raft_hunt_chance(writer, 25)) { /* so that one save has several sectors */
            raft_hunt_step(writer, "ask leader? write key=%d count=20", BURST_KEY);
        }
        for (unsigned i = 0; i < 3; i++) {
            raft_hunt_put(writer, "leader?");
            raft_hunt_run(writer, writer->beat_ms + 10);
        }
        raft_hunt_step(writer, "until lead");
    }
}
