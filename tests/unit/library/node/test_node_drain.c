/* SPDX-License-Identifier: MIT
 *
 * Draining with a slow app, and before a stop. leader_drains.story covers the other cases.
 */
#include "node/drain.h"
#include "node_loop_fixture.h"

static void note_outcome(void *context, enum raft_reply_status status, raft_index index,
                         struct raft_span result)
{
    struct fixture *f = context;
    (void)index;
    (void)result;
    f->done_calls++;
    f->done_status = status;
}

static bool hold_entry(void *context, const struct raft_entry *entry)
{
    (void)context;
    (void)entry;
    return false;
}

static bool has_sent_timeout_now(const struct fixture *f)
{
    return find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_TIMEOUT_NOW) != nullptr;
}

static void commit_without_applying(struct fixture *f)
{
    build(f, 3, 0);
    lead_and_settle(f);
    f->observer.apply = hold_entry;
    raft_node_submit(f->node, put_command("v"), note_outcome, f);
    complete_all(f);
    acknowledge(f);
}

static void apply_and_expect_success(struct fixture *f)
{
    assert_int_equal(f->done_calls, 0);
    f->observer.apply = nullptr;
    raft_node_resume(f->node);
    assert_int_equal(f->done_calls, 1);
    assert_int_equal(f->done_status, RAFT_REPLY_OK);
}

static void a_transfer_waits_until_committed_commands_are_applied(void **state)
{
    struct fixture *f = *state;
    commit_without_applying(f);
    assert_int_equal(raft_node_transfer(f->node, 2, nullptr), RAFT_REFUSAL_NONE);
    assert_false(has_sent_timeout_now(f));

    apply_and_expect_success(f);
    assert_true(has_sent_timeout_now(f));
}

static void the_host_can_end_the_drain_early(void **state)
{
    struct fixture *f = *state;
    commit_without_applying(f);
    assert_int_equal(raft_node_transfer(f->node, 2, nullptr), RAFT_REFUSAL_NONE);
    raft_node_run(f->node);
    assert_false(has_sent_timeout_now(f));

    raft_node_drain_expire(f->node);
    raft_node_run(f->node);
    assert_true(has_sent_timeout_now(f));
}

/* The app stands for one that keeps its state on the same disk, and so cannot apply. */
static void a_leader_with_a_full_disk_waits_half_an_election_timeout(void **state)
{
    struct fixture *f = *state;
    commit_without_applying(f);
    const struct raft_message *append =
        &find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_APPEND)->message;
    receive(f, &(struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY,
                                      .from = 3,
                                      .to = 1,
                                      .term = append->term,
                                      .id = append->id,
                                      .append_reply = {.ok = true, .index = 1, .last = 1}});
    raft_node_set_space(f->node, RAFT_SPACE_GONE);

    raft_node_advance(f->node, T / 2 - 1);
    raft_node_run(f->node);
    assert_false(has_sent_timeout_now(f));

    raft_node_advance(f->node, T / 2);
    raft_node_run(f->node);
    assert_true(has_sent_timeout_now(f));
}

static void a_former_leader_answers_its_committed_commands(void **state)
{
    struct fixture *f = *state;
    commit_without_applying(f);
    assert_int_equal(raft_node_transfer(f->node, 2, nullptr), RAFT_REFUSAL_NONE);
    receive(f, &(struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                      .from = 3,
                                      .to = 1,
                                      .term = 2,
                                      .id = 1,
                                      .append = {.prev_index = 2, .prev_term = 1}});

    apply_and_expect_success(f);
    assert_false(has_sent_timeout_now(f));
}

static void a_stopping_leader_commits_only_earlier_commands(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    lead_and_settle(f);
    raft_node_gather(f->node);
    raft_node_submit(f->node, put_command("early"), note_outcome, f);
    assert_true(raft_node_drain_for_stop(f->node));

    raft_node_submit(f->node, put_command("late"), note_outcome, f);
    raft_node_release(f->node);
    assert_int_equal(f->done_calls, 1);
    assert_int_equal(f->done_status, RAFT_REPLY_TRANSFERRING);

    complete_all(f);
    acknowledge(f);
    assert_int_equal(f->done_calls, 2);
    assert_int_equal(f->done_status, RAFT_REPLY_OK);

    struct raft_node_status status;
    raft_node_status(f->node, &status);
    assert_int_equal(status.core.last, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_transfer_waits_until_committed_commands_are_applied,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_host_can_end_the_drain_early, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_leader_with_a_full_disk_waits_half_an_election_timeout,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_former_leader_answers_its_committed_commands, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_stopping_leader_commits_only_earlier_commands, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
