/* SPDX-License-Identifier: MIT
 *
 * The view of a past moment claims only what the recording can tell.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "recording/moments.h"

enum { CUT_US = 1000000, TIMEOUT_US = 500000, HEARTBEAT_US = 50000 };

/* Returns the view of three nodes, so long after n1 has lost its majority. */
static const struct raft_view *view_after_cut(raft_time silence)
{
    static const struct raft_view present = {
        .patience = TIMEOUT_US,
        .cluster = {.election_timeout = TIMEOUT_US, .heartbeat_interval = HEARTBEAT_US}};
    static struct raft_view view;
    struct raft_moment_node nodes[3];
    struct raft_moment_state state = {.time = CUT_US + silence, .count = 3, .nodes = nodes};

    for (raft_id id = 1; id <= 3; id++) {
        nodes[id - 1] =
            (struct raft_moment_node){.id = id,
                                      .process = RAFT_SHM_PROCESS_UP,
                                      .role = id == 1 ? RAFT_READING_LEADER : RAFT_READING_FOLLOWER,
                                      .term = 1,
                                      .majority = CUT_US};
        state.members.members[state.members.count++] = (struct raft_member){id, RAFT_MEMBER_VOTER};
    }

    raft_moment_view(&state, &present, &view);
    return &view;
}

static void test_a_leader_is_unknown_while_it_may_have_turned_stale(void **)
{
    assert_int_equal(view_after_cut(TIMEOUT_US - HEARTBEAT_US)->leader, 1);

    const struct raft_view *view = view_after_cut(TIMEOUT_US - HEARTBEAT_US / 2);
    assert_true((view->unknown & RAFT_KNOWN_LEADER) != 0);
    assert_false(raft_view_knows(&view->nodes[0], RAFT_KNOWN_ROLE));

    assert_true(view_after_cut(TIMEOUT_US + 1)->nodes[0].stale_leader);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_leader_is_unknown_while_it_may_have_turned_stale),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
