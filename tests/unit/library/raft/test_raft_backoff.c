/* SPDX-License-Identifier: MIT
 *
 * The range of election timeouts widens after an election without a winner.
 */
#include "raft/backoff.h"
#include "unit/library/raft/raft_fixture.h"

/* The longest timeouts of both ranges, which the entropy of these tests selects. */
enum { NARROW = FX_T + FX_T / 2 - 1, WIDE = 2 * FX_T - 1 };

static struct fx fx;

static raft_time read_timeout(void)
{
    return fx.status.election_deadline - fx.now;
}

static void hear_leader(raft_term term)
{
    fx_append(&fx, 2, term, (struct raft_append){0}, nullptr);
    fx_persist_all(&fx);
}

static int start_follower(void **state)
{
    (void)state;
    fx_init(&fx, 1, 3);
    fx.options.pre_vote = true;
    fx_start(&fx, 1, (const raft_term[]){0});
    raft_backoff_enable(fx.raft);
    fx.entropy = FX_T - 1;
    hear_leader(1);
    return 0;
}

static int finish(void **state)
{
    (void)state;
    fx_finish(&fx);
    return 0;
}

static void failed_pre_votes_widen_the_range_until_a_leader_is_known(void **state)
{
    (void)state;
    for (int failover = 0; failover < 2; failover++) {
        assert_int_equal(read_timeout(), NARROW);
        fx_time_out(&fx);
        assert_int_equal(read_timeout(), NARROW);

        for (int attempt = 0; attempt < 3; attempt++) {
            fx_time_out(&fx);
            assert_int_equal(read_timeout(), WIDE);
        }
        hear_leader(1);
    }
}

static void a_voter_backs_off_too(void **state)
{
    (void)state;
    fx_vote(&fx, 3, 2, (struct raft_vote){0});
    fx_persist_all(&fx);
    assert_int_equal(read_timeout(), NARROW);

    fx_vote(&fx, 3, 3, (struct raft_vote){0});
    assert_int_equal(read_timeout(), WIDE);
}

static void a_vote_after_the_election_was_won_is_no_failure(void **state)
{
    (void)state;
    fx_vote(&fx, 2, 1, (struct raft_vote){0});
    fx_persist_all(&fx);
    fx_time_out(&fx);
    assert_int_equal(read_timeout(), NARROW);
}

static void a_winner_returns_to_the_narrow_range(void **state)
{
    (void)state;
    fx_time_out(&fx);
    fx_lead(&fx);
    fx_vote(&fx, 3, 9, (struct raft_vote){0});
    assert_int_equal(read_timeout(), NARROW);
}

#define FOLLOWER(test) cmocka_unit_test_setup_teardown(test, start_follower, finish)

int main(void)
{
    const struct CMUnitTest tests[] = {
        FOLLOWER(failed_pre_votes_widen_the_range_until_a_leader_is_known),
        FOLLOWER(a_voter_backs_off_too),
        FOLLOWER(a_vote_after_the_election_was_won_is_no_failure),
        FOLLOWER(a_winner_returns_to_the_narrow_range),
    };
    return cmocka_run_group_tests_name("raft_backoff", tests, nullptr, nullptr);
}
