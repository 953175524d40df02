/* SPDX-License-Identifier: MIT
 *
 * Feeds the recording of a run, and keeps the replay of each election with its moment (recorder.h).
 */
#include "top/recorder.h"

#include <stdlib.h>

#include "base/units.h"
#include "top/replay/loader.h"

/* After this time, no message of an election is expected any more. */
#define SETTLED_NS (RAFT_FLOWS_OVERDUE_NS + 100 * (uint64_t)NS_PER_MS)

void top_recorder_close(struct top_recorder *recorder)
{
    raft_recording_table_free(&recorder->table);
    *recorder = (struct top_recorder){.activity = 0};
}

/* Returns a number that changes with each event and each change of a log, but no heartbeat. */
static uint64_t measure_activity(const struct raft_view *view)
{
    uint64_t activity = view->seq + view->up;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        activity += view->nodes[i].node.last + view->nodes[i].node.commit;
    }
    return activity;
}

static bool has_pending(const struct top_recorder *recorder)
{
    return recorder->table.events_count > 0 || recorder->table.messages.count > 0;
}

/* An election without a winner is read only while time stands still in it. Later its messages could
 * not be told from those of the next one. */
static bool needs_script(const struct top_model *model, const struct raft_past_moment *moment,
                         uint64_t now)
{
    if (moment->kind != RAFT_MOMENT_ELECTION) {
        return false;
    }

    bool has_changed = moment->narrated < moment->after.real + RAFT_FLOWS_WRITTEN_NS * 2;
    if (moment->election.won == 0) {
        return has_changed && moment == model->past.moments.open && top_model_is_frozen(model);
    }

    uint64_t settled = moment->election.won + SETTLED_NS;
    return has_changed || (moment->narrated < settled && now >= settled);
}

/* Begins with the newest election, because the rings lose the oldest messages first. */
static void narrate_elections(struct top_recorder *recorder, const struct raft_shm *shm,
                              struct top_model *model)
{
    const struct raft_moments *moments = &model->past.moments;
    size_t first = raft_moments_find(moments, recorder->narrated + 1);
    uint64_t now = raft_shm_wall(shm);
    struct raft_past_flows past = {};
    bool has_messages = true;

    for (size_t i = moments->count; i-- > first;) {
        struct raft_past_moment *moment = moments->list[i];
        if (!needs_script(model, moment, now)) {
            continue;
        }

        moment->narrated = now;
        if (has_messages) {
            has_messages = top_loader_narrate(shm, model, &moment->after, &moment->election, &past,
                                              &moment->script) != TOP_LOADED_NOTHING;
        }
    }
    free(past.list);

    for (size_t i = first; i < moments->count; i++) {
        const struct raft_past_moment *moment = moments->list[i];
        if (moment == moments->open || now < moment->after.real + SETTLED_NS) {
            break;
        }
        recorder->narrated = moment->number;
    }
}

void top_recorder_read(struct top_recorder *recorder, const struct followed_table *table,
                       struct top_model *model)
{
    if (recorder->table.recording == nullptr) {
        const struct raft_archive_source source = {
            .data = table->paths->data, .shm = table->shm, .skips_routine = true};
        raft_recording_table_begin(&recorder->table, &source, &model->view);
        recorder->table.moments = &model->past.moments;
    }

    /* A reader that asks for all messages fills the rings with heartbeats. */
    uint64_t activity = measure_activity(&model->view);
    if (activity != recorder->activity || has_pending(recorder) ||
        raft_shm_messages_wanted(table->shm)) {
        recorder->activity = activity;
        raft_recording_table_read(&recorder->table, &model->view, false);
    }

    narrate_elections(recorder, table->shm, model);
}
