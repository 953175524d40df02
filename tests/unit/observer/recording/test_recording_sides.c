/* SPDX-License-Identifier: MIT
 *
 * The sides of a recording when a node is added during a partition.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "recording/internal.h"

static void start(struct raft_recording *recording, raft_id id, uint64_t time)
{
    const struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_PROCESS, .node = id, .process.state = RAFT_SHM_PROCESS_UP};
    raft_recording_event(recording, &event, time);
}

/* n1 and n2 are cut, and n3 is added. Returns whether they are still on different sides. */
static bool stays_split(bool is_extended)
{
    struct raft_recording *recording = raft_recording_create(false);
    struct raft_shm_event fault = {.type = RAFT_SHM_EVENT_FAULT, .fault.id = 1, .fault.is_made = 1};
    fault.data.network =
        (struct raft_sides){.count = 2, .nodes_count = 2, .ids = {1, 2, 3}, .sides = {0, 1, 1}};
    fault.data.nodes = fault.data.network;
    start(recording, 1, 1);
    start(recording, 2, 1);
    raft_recording_event(recording, &fault, 2);
    start(recording, 2, 3);
    assert_int_equal(recording->present.nodes[1].side, 1);
    if (is_extended) {
        fault.type = RAFT_SHM_EVENT_CLUSTER;
        fault.data.change = RAFT_SHM_CHANGE_EXTENDED;
        fault.data.network.nodes_count = 3;
        raft_recording_event(recording, &fault, 4);
    }
    start(recording, 3, 5);
    bool is_split = recording->present.nodes[0].side != recording->present.nodes[1].side;
    assert_int_equal(recording->has_hidden_cuts, !is_split);
    raft_recording_free(&recording);
    return is_split;
}

static void a_node_on_no_side_connects_the_sides(void **state)
{
    (void)state;
    assert_true(stays_split(true));
    assert_false(stays_split(false));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_on_no_side_connects_the_sides),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
