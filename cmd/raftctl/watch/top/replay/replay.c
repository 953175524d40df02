/* SPDX-License-Identifier: MIT
 *
 * Plays a script. In each step the messages travel first, and then the picture stands still.
 */
#include "top/replay/replay.h"

#include <sys/param.h>

/* The eight steps of a plain election take five seconds. A script with many terms is played faster,
 * so that it ends after about TOTAL_MS. */
enum { STEP_MS = 650, STEP_MS_MIN = 100, TOTAL_MS = 15000, LAST_STEP_MS = 1000 };

/* The sentences of a write and a repair have more to read, and their last step sums them up. */
enum { SLOW_STEP_MS = 1000, SLOW_LAST_STEP_MS = 2500 };

static uint64_t measure_step_ms(const struct top_replay *replay)
{
    uint32_t count = top_replay_script(replay)->steps_count;
    if (replay->state != TOP_REPLAY_PLAYING) {
        return STEP_MS;
    }

    bool is_slow = replay->kind != RAFT_SCRIPT_ELECTION;
    if (replay->step + 1 >= count) {
        return is_slow ? SLOW_LAST_STEP_MS : LAST_STEP_MS;
    }

    uint64_t step_ms = is_slow ? SLOW_STEP_MS : STEP_MS;
    return MAX(STEP_MS_MIN, MIN(step_ms, TOTAL_MS / count));
}

static uint64_t measure_travel_ms(const struct top_replay *replay)
{
    return MIN(measure_step_ms(replay), STEP_MS) * 3 / 5;
}

void top_replay_free(struct top_replay *replay)
{
    for (enum raft_script_kind kind = 0; kind < RAFT_SCRIPT_KINDS; kind++) {
        raft_script_free(&replay->scripts[kind]);
    }
    *replay = (struct top_replay){.state = TOP_REPLAY_ENDED};
}

void top_replay_start(struct top_replay *replay)
{
    replay->state = TOP_REPLAY_PLAYING;
    replay->step = 0;
    replay->step_ms = 0;
}

void top_replay_step(struct top_replay *replay, bool is_forward)
{
    uint32_t last = top_replay_script(replay)->steps_count - 1;
    bool has_ended = replay->state == TOP_REPLAY_ENDED;
    replay->state = TOP_REPLAY_STEPPING;
    replay->step_ms = is_forward ? 0 : STEP_MS;

    if (has_ended) {
        replay->step = is_forward ? 0 : last;
    } else if (is_forward) {
        replay->step = MIN(replay->step + 1, last);
    } else if (replay->step > 0) {
        replay->step--;
    }
}

bool top_replay_is_running(const struct top_replay *replay)
{
    if (replay->state == TOP_REPLAY_STEPPING) {
        return replay->step_ms < measure_travel_ms(replay);
    }
    return replay->state == TOP_REPLAY_PLAYING;
}

bool top_replay_advance(struct top_replay *replay, uint64_t ms)
{
    if (!top_replay_is_running(replay)) {
        return false;
    }

    /* After a stall of the dashboard, the end of the step is still shown. */
    bool was_travelling = replay->step_ms < measure_travel_ms(replay);
    replay->step_ms += ms;
    if (was_travelling) {
        replay->step_ms = MIN(replay->step_ms, measure_travel_ms(replay));
        return ms > 0;
    }

    if (replay->step_ms < measure_step_ms(replay)) {
        return false;
    }

    replay->step_ms = 0;
    if (++replay->step >= top_replay_script(replay)->steps_count) {
        replay->state = TOP_REPLAY_ENDED;
    }
    return true;
}

uint32_t top_replay_position(const struct top_replay *replay, double *share)
{
    uint32_t last = top_replay_script(replay)->steps_count - 1;
    if (replay->state == TOP_REPLAY_ENDED || replay->step >= last) {
        *share = 1;
        return last;
    }

    *share = MIN(1, (double)replay->step_ms / (double)measure_travel_ms(replay));
    return replay->step;
}
