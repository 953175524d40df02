/* SPDX-License-Identifier: MIT
 *
 * `chaos` blames no cluster for a fault that it has not made. The cluster is that of
 * chaos_fixture.h, and it fails each last test. A node that a user removes leaves the run.
 */
#include <poll.h>

#include "chaos/act.h"
#include "chaos/final/liveness.h"
#include "chaos/watch.h"
#include "unit/cmd/raftctl/judge/chaos/chaos_fixture.h"

static struct raft_shm_event event;

int poll(struct pollfd *watched, nfds_t count, int ms)
{
    (void)watched, (void)count, (void)ms;
    return 0;
}

/* text nullptr: the cluster is blamed. */
static void expect_excuse(const char *text)
{
    world.failing = "wait";
    assert_int_equal(run_part(chaos_demand_work),
                     text != nullptr ? EXIT_INCONCLUSIVE : EXIT_NOT_LIVE);
    expect_part("does not work", text == nullptr);
    expect_output(text != nullptr ? text : "cluster does not work");
}

static void heal_during_the_test(void)
{
    if (world.commands[0] != 0) {
        raft_faults_init(&view.faults);
    }
}

static void a_bad_link_counts_also_if_it_is_healed_before_the_verdict(void **state)
{
    const struct raft_fault slow = {.row = {[0] = 1 << 3}, .link.quality[RAFT_LINK_DELAY] = 400000};
    uint64_t id;
    (void)state;
    assert_int_equal(raft_faults_add(&view.faults, &slow, false, &id), RAFT_OK);
    expect_excuse("INCONCLUSIVE: the link n9>n4 has delay=400ms, which this run did not cause");
    world.change = heal_during_the_test;
    expect_excuse("When the test started: the link n9>n4 has delay=400ms");
    expect_excuse(nullptr);
    expect_output("the healed cluster does not work");
}

static void a_node_outside_of_the_run_counts_only_without_a_quorum(void **state)
{
    (void)state;
    run_on_nodes("pause", "n9");
    expect_excuse("n9 is paused, which this run did not cause (undo that with raftctl resume n9");
    chaos.before.nodes.count--;
    node_of(9)->member = RAFT_MEMBER_VOTER;
    expect_excuse(nullptr);
    expect_part("healed", false);
    view.has_quorum = false;
    expect_excuse("n9 is paused, which this run did not cause, and there is no quorum");
}

static void a_breakpoint_counts_while_it_holds_messages(void **state)
{
    (void)state;
    view.breaks.list[1] =
        (struct raft_break){.id = 6, .action = RAFT_BREAK_HOLD, .skip = 1, .count = 2};
    for (view.hits[1] = 0; view.hits[1] < 4; view.hits[1]++) {
        expect_excuse(view.hits[1] == 2 ? "the breakpoint b6 acts" : nullptr);
    }
    view.breaks.list[1] = (struct raft_break){.id = 6, .action = RAFT_BREAK_DROP};
    expect_excuse(nullptr);
}

static void write_event_during_the_test(void)
{
    if (world.commands[0] != 0) {
        view.seq = raft_shm_event_write(call.shm, 0, &event);
    }
}

static void a_fault_counts_that_begins_and_ends_during_the_test(void **state)
{
    static const struct {
        struct raft_shm_event event;
        bool counts;
    } rows[] = {
        {{.type = RAFT_SHM_EVENT_FAULT, .fault.id = 3, .fault.is_made = 1}, true},
        {{.type = RAFT_SHM_EVENT_FAULT, .fault.id = 3, .fault.is_made = 0}, false},
        {{.type = RAFT_SHM_EVENT_PROCESS, .node = 4, .process.state = RAFT_SHM_PROCESS_PAUSED},
         true},
        {{.type = RAFT_SHM_EVENT_PROCESS, .node = 4, .process.state = RAFT_SHM_PROCESS_UP}, false},
        {{.type = RAFT_SHM_EVENT_FREEZE, .freeze.state = RAFT_SHM_FROZEN}, true},
        {{.type = RAFT_SHM_EVENT_BREAK, .node = 4, .breakpoint.id = 5}, true},
        {{.type = RAFT_SHM_EVENT_BREAK, .node = 4, .data.action = RAFT_BREAK_MARK}, false},
        {{.type = RAFT_SHM_EVENT_BREAK, .node = 4, .data.action = RAFT_BREAK_DUPLICATE}, false},
    };
    (void)state;
    world.change = write_event_during_the_test;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        event = rows[i].event;
        expect_excuse(rows[i].counts ? "During the test: " : nullptr);
    }
}

static void a_delay_of_a_breakpoint_counts_if_it_is_long_or_unknown(void **state)
{
    (void)state;
    event = (struct raft_shm_event){.type = RAFT_SHM_EVENT_BREAK,
                                    .node = 4,
                                    .breakpoint.id = 6,
                                    .data.action = RAFT_BREAK_DELAY};
    world.change = write_event_during_the_test;
    expect_excuse("During the test: ");
    view.breaks.list[1] =
        (struct raft_break){.id = 6, .action = RAFT_BREAK_DELAY, .delay_us = 125000};
    view.hits[1] = 1;
    expect_excuse(nullptr);
    view.breaks.list[2] = (struct raft_break){.id = 7, .action = RAFT_BREAK_DELAY, .delay_us = 1};
    expect_excuse("the breakpoint b6 acts");
}

static void the_delays_of_a_link_and_a_breakpoint_add_up(void **state)
{
    const struct raft_fault slow = {.row = {[0] = 1 << 3}, .link.quality[RAFT_LINK_DELAY] = 100000};
    uint64_t id;
    (void)state;
    assert_int_equal(raft_faults_add(&view.faults, &slow, false, &id), RAFT_OK);
    view.breaks.list[1] =
        (struct raft_break){.id = 6, .action = RAFT_BREAK_DELAY, .delay_us = 25000};
    view.hits[1] = 1;
    expect_excuse(nullptr);
    view.breaks.list[1].delay_us++;
    expect_excuse("the breakpoint b6 acts");
}

static void only_a_severe_link_counts(void **state)
{
    static const struct {
        struct raft_link link; /* loss, dup, reorder, corrupt, delay, jitter */
        bool counts;
    } rows[] = {
        {{{200000, 100000, 100000, 50000, 10000, 5000}}, false}, /* clusters/lossy.yaml */
        {{{[RAFT_LINK_DUP] = RAFT_LINK_SHARE_MAX}}, false},
        {{{[RAFT_LINK_LOSS] = 500000}}, true},
        {{{[RAFT_LINK_CORRUPT] = 500000}}, true},
        {{{[RAFT_LINK_DELAY] = 100000, [RAFT_LINK_JITTER] = 25000}}, false},
        {{{[RAFT_LINK_DELAY] = 100000, [RAFT_LINK_JITTER] = 26000}}, true},
    };
    (void)state;
    event = (struct raft_shm_event){.type = RAFT_SHM_EVENT_FAULT, .fault.is_made = 1};
    world.change = write_event_during_the_test;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct raft_fault fault = {.row = {[0] = 1 << 3}, .link = rows[i].link};
        assert_int_equal(raft_faults_add(&view.faults, &fault, false, &event.fault.id), RAFT_OK);
        expect_excuse(rows[i].counts ? "INCONCLUSIVE: " : nullptr);
        expect_output("the link n9>n4 has ");
        assert_int_equal(raft_faults_heal(&view.faults, event.fault.id, 0), 1);
    }
}

/* Stands for clients that get all answers except that of a cas. */
static void answer_all_but_a_cas(void)
{
    chaos.clients->answers.write_after = 0;
}

static void a_standstill_names_the_request_that_is_missing(void **state)
{
    static struct chaos_clients clients = {.lock = PTHREAD_MUTEX_INITIALIZER,
                                           .has_healed_outcome = true,
                                           .answers.succeeded[RAFT_HISTORY_CAS] = 1};
    (void)state;
    chaos.clients = &clients;
    expect_excuse(nullptr);
    expect_output("60 s for a put or a get");
    world.change = answer_all_but_a_cas;
    expect_excuse(nullptr);
    expect_output("60 s for a cas that succeeds");
}

static void a_removed_node_leaves_the_run(void **state)
{
    (void)state;
    chaos.nodes[3].until_ms = 77;
    chaos.readers = 1;
    node_of(4)->node.exit_reason = RAFT_SHM_EXIT_REMOVED;
    assert_int_equal(run_part(chaos_watch), 0);
    const raft_id left[] = {2, 5, 7, 9};
    assert_true(chaos.before.nodes.count == 4 && chaos.plan.count == 4 && chaos.readers == 0);
    assert_memory_equal(chaos.before.nodes.ids, left, sizeof left);
    assert_memory_equal(chaos.plan.ids, left, sizeof left);
    assert_int_equal(chaos.nodes[2].until_ms, 77);
}

static void an_added_node_joins_the_run_when_it_votes(void **state)
{
    (void)state;
    chaos.plan.count = --chaos.before.nodes.count;
    chaos.former_ids[node_of(9)->slot] = 0;
    node_of(9)->member = RAFT_MEMBER_LEARNER;
    assert_int_equal(run_part(chaos_watch), 0);
    assert_int_equal(chaos.plan.count, NODES - 1);

    node_of(9)->member = RAFT_MEMBER_VOTER;
    assert_int_equal(run_part(chaos_watch), 0);
    assert_true(chaos.before.nodes.count == NODES && chaos.plan.count == NODES);
    assert_int_equal(chaos.plan.ids[NODES - 1], 9);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, open_world, close_world)

static void a_fault_that_a_user_makes_at_the_same_moment_is_not_undone(void **)
{
    chaos.child.pid = 2;
    chaos_own_begin_fault(&chaos);
    for (uint64_t pid = 1; pid <= 3; pid++) {
        event = (struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND, .command.pid = pid};
        view.faults.list[pid] = (struct raft_fault){
            .id = view.faults.next_id++, .since = raft_shm_event_write(call.shm, 0, &event)};
    }

    assert_int_equal(chaos_own_end_fault(&chaos, true), view.faults.list[2].id);
    for (uint64_t pid = 1; pid <= 3; pid++) {
        assert_int_equal(undo_has_fault(&call, &chaos.own, &view.faults.list[pid]), pid == 2);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_bad_link_counts_also_if_it_is_healed_before_the_verdict),
        TEST(a_node_outside_of_the_run_counts_only_without_a_quorum),
        TEST(a_breakpoint_counts_while_it_holds_messages),
        TEST(a_delay_of_a_breakpoint_counts_if_it_is_long_or_unknown),
        TEST(the_delays_of_a_link_and_a_breakpoint_add_up),
        TEST(only_a_severe_link_counts),
        TEST(a_standstill_names_the_request_that_is_missing),
        TEST(a_fault_counts_that_begins_and_ends_during_the_test),
        TEST(a_fault_that_a_user_makes_at_the_same_moment_is_not_undone),
        TEST(a_removed_node_leaves_the_run),
        TEST(an_added_node_joins_the_run_when_it_votes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
