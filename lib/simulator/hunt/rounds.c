/* SPDX-License-Identifier: MIT */
#include "hunt/rounds.h"

#include <inttypes.h>

#include "base/assert.h"

void raft_hunt_write_round(struct story_writer *writer, const struct raft_hunt_round *round)
{
    if (!raft_hunt_allows(writer, round->needs)) {
        return;
    }
    writer->scene = (struct raft_hunt_scene){.situation = round->situation};

    /* Nodes with pre-vote give no vote while they hear their leader. */
    raft_hunt_step(writer, "elect n%u voters=!leader?\nheal", writer->order[0]);
    raft_hunt_require(writer);
    raft_hunt_run_beats(writer, 2);

    round->write(writer);
    raft_hunt_add_scene(writer, &writer->scene);
    raft_hunt_step(writer, "verify all");
}

void raft_hunt_require(struct story_writer *writer)
{
    ASSERT(writer->scene.goals_count < RAFT_HUNT_GOALS_MAX);
    writer->scene.goals[writer->scene.goals_count++] = writer->goal;
}

void raft_hunt_run_beats(struct story_writer *writer, uint32_t beats)
{
    raft_hunt_run(writer, beats * writer->beat_ms + 10);
}

void raft_hunt_await(struct story_writer *writer, const char *event)
{
    raft_hunt_step(writer, "until %s within=%" PRIu64 "ms", event, 2 * writer->beat_ms + 10);
    raft_hunt_require(writer);
}

void raft_hunt_write_entries(struct story_writer *writer, raft_id leader, uint32_t count)
{
    raft_hunt_step(writer, "ask n%u write key=%s count=%u", leader,
                   writer->plan->is_sequel ? "2" : "new", count);
}

void raft_hunt_elect_without(struct story_writer *writer, raft_id candidate, raft_id absent)
{
    raft_hunt_step(writer, "elect n%u voters=!n%u", candidate, absent);
    raft_hunt_require(writer);
}

void raft_hunt_leave_stale_tail(struct story_writer *writer)
{
    raft_id old = writer->order[0];
    raft_hunt_step(writer, "partition isolate n%u", old);
    raft_hunt_write_entries(writer, old, 1 + raft_hunt_below(writer, 8));
    raft_hunt_run(writer, 5);

    raft_hunt_elect_without(writer, writer->order[1], old);
}
