/* SPDX-License-Identifier: MIT
 *
 * Which events of real processes become one step of a recording.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "raft/effect.h"
#include "recorder/recording.h"

#define MS UINT64_C(1000000)

/* Three of five nodes have this event, the last one `span` after the first. Returns their steps. */
static size_t count_steps(struct raft_shm_event event, uint64_t span)
{
    static const raft_id ids[] = {7, 2, 40, 3, 9};
    struct raft_recording *recording = raft_recording_create(false);
    for (size_t i = 0; i < 5; i++) {
        const struct raft_shm_event start = {
            .type = RAFT_SHM_EVENT_PROCESS, .node = ids[i], .a = RAFT_SHM_PROCESS_UP};
        raft_recording_event(recording, &start, 1);
    }
    raft_recording_end(recording, 1000 * MS);
    size_t before = raft_recording_steps(recording);
    for (size_t i = 0; i < 3; i++) {
        event.node = ids[i];
        raft_recording_event(recording, &event, 2000 * MS + span * i / 2);
    }
    raft_recording_end(recording, 3000 * MS);
    size_t steps = raft_recording_steps(recording) - before;
    raft_recording_free(&recording);
    return steps;
}

static void a_step_joins_the_events_within_50_ms_of_its_first_one(void **state)
{
    static const struct raft_shm_event events[] = {
        {.type = RAFT_SHM_EVENT_PROCESS, .a = RAFT_SHM_PROCESS_PAUSED},
        {.type = RAFT_SHM_EVENT_COMMAND, .b = 3, .c = 9, .data.change = RAFT_SHM_CHANGE_DROPPED},
        {.type = RAFT_SHM_EVENT_TRACE, .a = RAFT_TRACE_ELECTION_STARTED, .c = 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof events / sizeof events[0]; i++) {
        assert_int_equal(count_steps(events[i], 50 * MS), 1);
        assert_int_equal(count_steps(events[i], 50 * MS + 1), 2);
        assert_int_equal(count_steps(events[i], 100 * MS + 2), 3);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_step_joins_the_events_within_50_ms_of_its_first_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
