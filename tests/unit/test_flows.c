/* SPDX-License-Identifier: MIT
 *
 * What `trace` and the diagrams read: messages with their two times, and the last election.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "recorder/flows.h"
#include "recorder/timeline.h"

static void test_messages_are_paired(void **state)
{
    (void)state;
    struct raft_flows flows = {.count = 0};
    const struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .from = 7, .to = 9, .term = 3};
    struct raft_message other = vote;
    other.term = 4;
    (void)raft_flows_add(&flows, true, &vote, 10);
    (void)raft_flows_add(&flows, true, &vote, 20);
    assert_int_equal(raft_flows_add(&flows, false, &other, 21)->sent, 0);
    assert_int_equal(raft_flows_add(&flows, false, &vote, 22)->sent, 20);
    assert_int_equal(raft_flows_add(&flows, false, &vote, 23)->sent, 10);
    assert_false(flows.list[0].is_copy || flows.list[1].is_copy);
    const struct raft_message_flow *copy = raft_flows_add(&flows, false, &vote, 24);
    assert_true(copy->is_copy && copy->sent == 20 && copy->received == 24);
    assert_int_equal(flows.list[1].received, 22);
    raft_flows_free(&flows);
}

static void count_flow(void *context, const struct raft_message_flow *flow)
{
    uint32_t *counts = context;
    counts[flow->received != 0]++;
}

static void test_nothing_is_lost_while_the_cluster_is_frozen(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    struct raft_flows flows = {.count = 0};
    struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .from = 7, .to = 9};
    uint32_t counts[2] = {0}; /* lost, arrived */
    for (vote.id = 1; vote.id <= RAFT_SHM_MESSAGES - 1; vote.id++) {
        raft_shm_message_write(shm, 0, true, &vote);
        if (vote.id > 2) {
            raft_shm_message_write(shm, 1, false, &vote);
        }
    }
    (void)raft_shm_freeze(shm);
    raft_flows_read(&flows, shm, RAFT_FLOWS_PAST, count_flow, counts);
    assert_int_equal(counts[0], 0);
    assert_int_equal(counts[1], RAFT_SHM_MESSAGES - 3);
    raft_flows_read(&flows, shm, RAFT_FLOWS_LAST, count_flow, counts);
    assert_int_equal(counts[0], 2);
    assert_int_equal(flows.count, 0);
    raft_flows_free(&flows);
    raft_shm_close(&shm);
}

static struct raft_timeline timeline;

static struct raft_timeline_election become(raft_id id, enum raft_role role, raft_term term,
                                            uint64_t time)
{
    const struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_ROLE, .node = id, .b = role, .c = term};
    raft_timeline_event(&timeline, &event, time);
    return raft_timeline_election(&timeline);
}

static void test_the_last_election(void **state)
{
    (void)state;
    const struct raft_shm_event down = {
        .type = RAFT_SHM_EVENT_PROCESS, .node = 1, .a = RAFT_SHM_PROCESS_DOWN};
    assert_int_equal(become(1, RAFT_ROLE_FOLLOWER, 0, 5).begin, 0);
    assert_int_equal(become(1, RAFT_ROLE_CANDIDATE, 0, 10).begin, 10);
    assert_int_equal(become(1, RAFT_ROLE_LEADER, 1, 20).won, 20);
    assert_int_equal(become(65, RAFT_ROLE_CANDIDATE, 1, 30).begin, 10); /* n1 still leads. */
    (void)become(65, RAFT_ROLE_FOLLOWER, 1, 40);
    raft_timeline_event(&timeline, &down, 50);
    assert_int_equal(raft_timeline_election(&timeline).leader, 1);
    assert_int_equal(become(65, RAFT_ROLE_CANDIDATE, 1, 60).won, 0);
    (void)become(65, RAFT_ROLE_FOLLOWER, 2, 70);
    (void)become(3, RAFT_ROLE_CANDIDATE, 2, 80);
    struct raft_timeline_election last = become(3, RAFT_ROLE_LEADER, 3, 90);
    assert_true(last.begin == 60 && last.won == 90 && last.leader == 3 && last.term == 3);
    raft_timeline_free(&timeline);
}

static void test_a_node_that_left_makes_room(void **state)
{
    (void)state;
    const struct raft_shm_event down = {
        .type = RAFT_SHM_EVENT_PROCESS, .node = 7, .a = RAFT_SHM_PROCESS_DOWN};
    timeline.is_complete = true;
    for (raft_id id = 1; id <= RAFT_NODES_MAX; id++) {
        (void)become(id, RAFT_ROLE_FOLLOWER, 1, id);
    }
    raft_timeline_event(&timeline, &down, 100);
    (void)become(64, RAFT_ROLE_LEADER, 2, 110);
    assert_int_equal(raft_timeline_leader(&timeline, 2), 64);
    assert_null(raft_timeline_find(&timeline, 7));
    assert_int_equal(raft_timeline_known(&timeline), 100);
    raft_timeline_free(&timeline);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_messages_are_paired),
        cmocka_unit_test(test_nothing_is_lost_while_the_cluster_is_frozen),
        cmocka_unit_test(test_the_last_election),
        cmocka_unit_test(test_a_node_that_left_makes_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
