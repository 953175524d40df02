/* SPDX-License-Identifier: MIT
 *
 * A test that stops a cluster at the interesting moment: a bank on three nodes, in one program and
 * in virtual time. A deposit is on its way to the followers when the cluster stops. Then the test
 * changes what happens next.
 *
 * It needs the installed library only (raftctl-test(3)), and cmocka:
 *
 *     cc stopped_bank.c $(pkg-config --cflags --libs raftctl-test cmocka)
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <raftctl_test.h>

static struct raft_app *open_bank(void *context, raft_id id)
{
    (void)context;
    (void)id;
    return raft_app_bank_create();
}

/* Returns the new balance, or -1 if the outcome is unknown. */
static int64_t deposit(struct raft_sim *sim, int64_t amount)
{
    uint8_t bytes[RAFT_BANK_COMMAND_BYTES_MAX];
    const struct raft_bank_command credit = {RAFT_BANK_CREDIT, amount};
    struct raft_bank_result result = {RAFT_BANK_OK, -1};
    struct raft_span command = {bytes, raft_bank_encode(&credit, bytes, sizeof bytes)};
    struct raft_sim_answer answer = raft_sim_call(sim, 0, command);
    if (answer.status == RAFT_REPLY_OK) {
        assert_true(raft_bank_result(answer.result, &result));
    }
    return result.balance;
}

/* Reads the balance that one node has, without asking the others. */
static int64_t look(struct raft_sim *sim, raft_id id)
{
    const struct raft_app *bank = raft_sim_app(sim, id);
    struct raft_bank_result result;
    uint8_t bytes[64];
    size_t length = bank->ops->query(bank, (struct raft_span){"\x21", 1}, bytes);
    assert_true(raft_bank_result((struct raft_span){bytes, length}, &result));
    return result.balance;
}

/* Returns a cluster that has 42 in its bank, and stops when the next deposit reaches a follower. */
static struct raft_sim *start(void)
{
    struct raft_sim_options options;
    raft_sim_options_init(&options, 3, 1);
    options.app = open_bank;
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= 3; id++) {
        raft_sim_start(sim, id);
    }
    assert_int_equal(deposit(sim, 42), 42);
    raft_sim_run(sim, raft_sim_now(sim) + 100 * 1000); /* Microseconds. All nodes get it. */
    struct raft_sim_break stop = {.at = "before-process", .type = "append", .count = 1};
    assert_int_not_equal(raft_sim_break(sim, &stop, NULL, 0), 0);
    return sim;
}

static void a_stop_changes_nothing(void **state)
{
    (void)state;
    struct raft_sim *sim = start();
    raft_id leader = raft_sim_leader(sim);
    assert_int_equal(deposit(sim, 8), -1); /* The cluster has stopped. */
    for (raft_id id = 1; id <= 3; id++) {
        assert_int_equal(look(sim, id), 42);
    }
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    assert_int_equal(deposit(sim, 50), 100);
    assert_int_equal(raft_sim_leader(sim), leader);
    assert_null(raft_sim_failure(sim));
    raft_sim_destroy(&sim);
}

/* Only the leader has the entry when it crashes and the message is lost. So the deposit never
 * happened, and no client was told that it did. */
static void a_deposit_that_only_the_leader_had_is_lost(void **state)
{
    (void)state;
    struct raft_sim *sim = start();
    raft_id leader = raft_sim_leader(sim);
    struct raft_sim_break lose = {.at = "before-process", .type = "append", .then = "drop"};
    assert_int_not_equal(raft_sim_break(sim, &lose, NULL, 0), 0);
    assert_int_equal(deposit(sim, 8), -1);
    raft_sim_crash(sim, leader, 0);
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    raft_sim_run(sim,
                 raft_sim_now(sim) + 10 * 1000); /* The message to the other one is lost too. */
    assert_int_equal(raft_sim_unbreak(sim, 0), 2);
    assert_int_equal(deposit(sim, 50), 92);
    assert_int_not_equal(raft_sim_leader(sim), leader);
    raft_sim_start(sim, leader);
    raft_sim_run(sim, raft_sim_now(sim) + 1000 * 1000);
    assert_int_equal(look(sim, leader), 92);
    assert_null(raft_sim_failure(sim));
    raft_sim_destroy(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stop_changes_nothing),
        cmocka_unit_test(a_deposit_that_only_the_leader_had_is_lost),
    };
    return cmocka_run_group_tests_name("example: stopped bank", tests, NULL, NULL);
}
