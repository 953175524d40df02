/* SPDX-License-Identifier: MIT
 *
 * The table of view_fixture.h with a clock that moves only by fixture_pass(). So its leader stays,
 * however long the test is interrupted.
 */
#ifndef TESTS_UNIT_STILL_VIEW_FIXTURE_H
#define TESTS_UNIT_STILL_VIEW_FIXTURE_H

#include "unit/view_fixture.h"

static inline void fixture_open_still(struct fixture *fixture, uint32_t nodes)
{
    struct raft_shm_clock clock;
    fixture_open(fixture, nodes);
    raft_shm_clock_read(fixture->shm, &clock);
    clock.epoch++;
    clock.rate = 0;
    clock.base_virtual = raft_shm_now(fixture->shm);
    raft_shm_clock_write(fixture->shm, &clock);
    for (raft_id id = 2; id <= nodes; id++) { /* They have heard the leader at that time. */
        const struct raft_shm_node record = fixture_record(fixture, id);
        raft_shm_node_write(fixture->shm, id - 1, &record);
    }
}

#endif
