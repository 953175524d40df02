/* SPDX-License-Identifier: MIT
 *
 * Lease reads: when a lease begins and ends, and how the voters respect it.
 */
#include "unit/library/raft/raft_fixture.h"

enum { DRIFT = 100, LEASE = FX_T - FX_T / 10 };

/* Requests a read; returns whether the lease answered it at once. */
static bool is_leased(struct fx *fx)
{
    struct raft_event event = {.type = RAFT_EVENT_READ, .read = {.id = 5}};
    const struct raft_effect *answer;

    fx_step(fx, &event);
    answer = fx_find(fx, RAFT_EFFECT_READ, 0);
    if (answer != nullptr) {
        assert_int_equal(answer->read.refusal, RAFT_REFUSAL_NONE);
        assert_int_equal(answer->read.index, fx->status.commit);
    }
    assert_int_equal(answer != nullptr, fx->status.lease);
    return answer != nullptr;
}

static void init(struct fx *fx, uint32_t voters)
{
    fx_init(fx, 1, voters);
    fx->options.check_quorum = true;
    fx->options.lease_reads = true;
    fx->options.clock_drift_permille = DRIFT;
    fx->now = 1000000;
}

/* A leader of three nodes whose peer 2 has just acknowledged a request. */
static void lead(struct fx *fx)
{
    init(fx, 3);
    fx_start(fx, 1, nullptr);
    fx_lead(fx);
    fx_carry(fx, 2);
    fx_persist_all(fx);
    assert_int_equal(fx->status.commit, 1);
}

static void a_read_inside_the_lease_needs_no_round(void **state)
{
    struct fx fx;

    (void)state;
    lead(&fx);
    assert_true(is_leased(&fx));
    assert_null(fx_batch_for(&fx, 2));
    fx.now += LEASE - 1;
    assert_true(is_leased(&fx));
    fx.now++; /* The time of the read's own event counts, minus the allowed clock drift. */
    assert_false(is_leased(&fx));
    assert_non_null(fx_batch_for(&fx, 2)); /* The leader starts a round of heartbeats instead. */
    fx_ack(&fx, 2, fx_batch_for(&fx, 2)->replicate.id, 1);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_READ, 0)->read.index, 1);
    assert_true(is_leased(&fx));
    fx_finish(&fx);
}

/* A reply may arrive late, so its arrival does not count. */
static void a_lease_begins_when_the_request_was_made(void **state)
{
    struct fx fx;
    uint64_t beat;

    (void)state;
    lead(&fx);
    fx_pass(&fx, FX_BEAT);
    beat = fx_batch_for(&fx, 2)->replicate.id;
    fx.now += LEASE - 10;
    fx_ack(&fx, 2, beat, 1);
    assert_true(is_leased(&fx));
    fx.now += 10;
    assert_false(is_leased(&fx));
    fx_finish(&fx);
}

/* The leader remembers the time of few requests; an unknown time counts as an older one. */
static void an_unknown_request_time_gives_no_lease(void **state)
{
    struct fx fx;
    uint64_t first;

    (void)state;
    lead(&fx);
    fx_pass(&fx, FX_BEAT);
    first = fx_batch_for(&fx, 3)->replicate.id;
    for (int i = 0; i < 3 * RAFT_LEASE_MARKS; i++) {
        fx.now += FX_BEAT;
        fx_plain(&fx, RAFT_EVENT_TIME);
        fx_ack(&fx, 2, fx_batch_for(&fx, 2)->replicate.id, 1);
    }
    assert_true(is_leased(&fx));
    assert_int_equal(fx.raft->peers[1].id, 3);
    fx_ack(&fx, 3, first, 0);
    assert_int_equal(fx.raft->peers[1].lease_from, 0);
    fx.now += LEASE;
    fx_ack(&fx, 3, first, 0);
    assert_false(is_leased(&fx));
    fx_finish(&fx);
}

/* Additional rounds of heartbeats do not use up the remembered times. */
static void an_extra_round_needs_no_mark(void **state)
{
    struct fx fx;
    uint32_t marks;

    (void)state;
    init(&fx, 5);
    fx.options.heartbeat_interval = FX_T / 16;
    fx_start(&fx, 1, nullptr);
    fx_lead(&fx);
    marks = fx.raft->as_leader.marks_count;
    assert_false(is_leased(&fx));
    assert_non_null(fx_batch_for(&fx, 2));
    assert_int_equal(fx.raft->as_leader.marks_count, marks);
    fx_pass(&fx, FX_T / 16); /* Time for the next mark. */
    assert_int_equal(fx.raft->as_leader.marks_count, marks + 1);
    fx_finish(&fx);
}

/* The same holds for lease reads. */
static void no_lease_before_the_first_commit(void **state)
{
    struct fx fx;
    uint64_t id;

    (void)state;
    init(&fx, 3);
    fx_start(&fx, 1, nullptr);
    fx_lead(&fx);
    id = fx_batch_for(&fx, 2)->replicate.id;
    fx_ack(&fx, 2, id, 0);
    assert_false(is_leased(&fx));
    fx_finish(&fx);
}

/* Node 2 acknowledges heartbeats until the current transfer is aborted. */
static void outlast_transfer(struct fx *fx)
{
    while (fx->status.transferee != 0) {
        fx->now = fx->deadline;
        fx_plain(fx, RAFT_EVENT_TIME);
        if (fx_batch_for(fx, 2) != nullptr) {
            fx_ack(fx, 2, fx_batch_for(fx, 2)->replicate.id, 1);
        }
    }
    assert_int_equal(fx->status.role, RAFT_ROLE_LEADER);
}

/* The target may win at any moment, because votes for a transfer ignore the lease. */
static void test_a_transfer_ends_the_lease(void **state)
{
    struct fx fx;
    struct raft_event transfer = {.type = RAFT_EVENT_TRANSFER, .transfer = {.to = 3}};

    (void)state;
    lead(&fx);
    fx_step(&fx, &transfer); /* The target is behind, so no TimeoutNow was sent. */
    assert_false(is_leased(&fx));
    outlast_transfer(&fx);
    assert_true(is_leased(&fx));
    /* This target has all entries, so it gets TimeoutNow, which may arrive late. */
    transfer.transfer.to = 2;
    fx_step(&fx, &transfer);
    assert_int_equal(fx_sent_to(&fx, 2)->send.message.type, RAFT_MESSAGE_TIMEOUT_NOW);
    outlast_transfer(&fx);
    assert_false(is_leased(&fx));
    fx_finish(&fx);
}

static void without_the_option_there_is_no_lease(void **state)
{
    struct fx fx;

    (void)state;
    fx_lead_with_peer(&fx);
    assert_false(is_leased(&fx));
    fx_finish(&fx);
}

/* -- the voters' side ------------------------------------------------------------------------- */

/* A follower that has just received a message from n2 in term 3. */
static void follow(struct fx *fx)
{
    init(fx, 3);
    fx_start(fx, 3, nullptr);
    fx->now += 2 * FX_T;
    fx_append(fx, 2, 3, (struct raft_append){.prev_index = 0}, nullptr);
    assert_int_equal(fx->status.leader, 2);
}

static bool grants(struct fx *fx, raft_term term, struct raft_vote vote)
{
    fx_vote(fx, 3, term, vote);
    return fx_sent_to(fx, 3) != nullptr && fx_sent_to(fx, 3)->send.message.vote_reply.granted;
}

/* A node that has replied to a leader votes for no other node for one election timeout (T), in any
 * term. */
static void test_a_voter_respects_the_lease(void **state)
{
    struct fx fx;

    (void)state;
    follow(&fx);
    assert_false(grants(&fx, 4, (struct raft_vote){0}));
    assert_int_equal(fx.status.term, 3);
    fx_vote_reply(&fx, 3, false, false);
    fx_receive(&fx, (struct raft_message){.type = RAFT_MESSAGE_VOTE_REPLY,
                                          .from = 3,
                                          .term = 7,
                                          .vote_reply = {.granted = false}});
    assert_int_equal(fx.status.term, 7); /* A late reply of another election. */
    assert_int_equal(fx.status.leader, 0);
    assert_false(grants(&fx, 7, (struct raft_vote){0}));
    assert_false(grants(&fx, 8, (struct raft_vote){0}));
    assert_false(grants(&fx, 8, (struct raft_vote){.pre = true}));
    fx_plain(&fx, RAFT_EVENT_CAMPAIGN); /* It does not campaign either. */
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    assert_true(fx.status.election_deadline >= fx.now + FX_T);
    fx.now += FX_T;
    assert_true(grants(&fx, 8, (struct raft_vote){0}));
    fx_finish(&fx);
}

static void a_transfer_ends_the_lease(void **state)
{
    struct fx fx;

    (void)state;
    follow(&fx);
    assert_true(grants(&fx, 4, (struct raft_vote){.transfer = true}));
    fx_finish(&fx);
    follow(&fx);
    fx_receive(&fx, (struct raft_message){
                        .type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 2, .term = 3, .id = 9});
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    fx_finish(&fx);
}

/* A restarted node may have replied to a leader just before the restart. */
static void a_restarted_node_grants_no_vote_at_first(void **state)
{
    struct fx fx;

    (void)state;
    init(&fx, 3);
    fx_start(&fx, 3, nullptr);
    assert_false(grants(&fx, 4, (struct raft_vote){0}));
    fx.now += FX_T - 1;
    assert_false(grants(&fx, 4, (struct raft_vote){0}));
    fx.now++;
    assert_true(grants(&fx, 4, (struct raft_vote){0}));
    fx_finish(&fx);
    init(&fx, 3);
    fx_boot(&fx, true, FX_NONCE); /* A new cluster has never had a leader. */
    assert_true(grants(&fx, 1, (struct raft_vote){0}));
    fx_finish(&fx);
    init(&fx, 1);
    /* The only voter must wait too: an earlier leader of more nodes may still be running. */
    fx_start(&fx, 3, nullptr);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_time_out(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    fx_finish(&fx);
}

static void an_early_election_waits_for_the_lease(void **state)
{
    struct fx fx;

    (void)state;
    init(&fx, 3);
    fx.options.pre_vote = true;
    fx.options.fast_failover = true;
    fx_start(&fx, 3, nullptr);
    fx.now += 2 * FX_T;
    fx_append(&fx, 2, 3, (struct raft_append){.prev_index = 0}, nullptr);
    fx_step(&fx, &(struct raft_event){.type = RAFT_EVENT_UNREACHABLE, .unreachable.peer = 2});
    assert_int_equal(fx.status.leader, 0);
    assert_true(fx.status.election_deadline >= fx.now + FX_T);
    fx.now += FX_T - 1;
    assert_false(grants(&fx, 4, (struct raft_vote){.pre = true}));
    assert_false(grants(&fx, 4, (struct raft_vote){0}));
    fx_finish(&fx);
}

static void a_lease_requires_a_majority_of_all_voters(void **state)
{
    struct fx fx;

    (void)state;
    init(&fx, 5);
    fx_start(&fx, 1, nullptr);
    fx_lead(&fx);
    fx_persist_all(&fx);
    fx_pass(&fx, FX_BEAT);
    uint64_t beat = fx_batch_for(&fx, 2)->replicate.id;
    fx_ack(&fx, 2, beat, 1);
    fx_ack(&fx, 5, beat, 1);
    assert_true(is_leased(&fx));

    /* Only n2 renews the lease. */
    fx_pass(&fx, FX_BEAT);
    fx_ack(&fx, 2, fx_batch_for(&fx, 2)->replicate.id, 1);
    fx.now += LEASE - FX_BEAT;
    assert_false(is_leased(&fx));
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_read_inside_the_lease_needs_no_round),
        cmocka_unit_test(a_lease_begins_when_the_request_was_made),
        cmocka_unit_test(an_unknown_request_time_gives_no_lease),
        cmocka_unit_test(an_extra_round_needs_no_mark),
        cmocka_unit_test(no_lease_before_the_first_commit),
        cmocka_unit_test(test_a_transfer_ends_the_lease),
        cmocka_unit_test(without_the_option_there_is_no_lease),
        cmocka_unit_test(test_a_voter_respects_the_lease),
        cmocka_unit_test(a_transfer_ends_the_lease),
        cmocka_unit_test(a_restarted_node_grants_no_vote_at_first),
        cmocka_unit_test(an_early_election_waits_for_the_lease),
        cmocka_unit_test(a_lease_requires_a_majority_of_all_voters),
    };

    return cmocka_run_group_tests_name("raft_lease", tests, nullptr, nullptr);
}
