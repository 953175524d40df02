/* SPDX-License-Identifier: MIT
 *
 * A node whose disk has lost entries that it had acknowledged.
 */
#include "unit/library/raft/raft_fixture.h"

static const raft_term log_11[] = {1, 1, 0};
static const raft_term rest_22[] = {2, 2, 0};

/* Node 1 of 3 in term 3, which has voted for node 2. Its log ended with entry 4 of term 2, and now
 * with entry 2 of term 1. */
static void start(struct fx *fx)
{
    fx_init(fx, 1, 3);
    fx->disk.vote = 2;
    fx->first.start.lost = (struct raft_last){.index = 4, .term = 2};
    fx_start(fx, 3, log_11);
}

/* The candidate's log ends with `last`. */
static bool is_vote_granted(struct fx *fx, raft_id candidate, raft_term term, struct raft_last last,
                            bool pre)
{
    const struct raft_vote vote = {.pre = pre, .last_index = last.index, .last_term = last.term};
    fx_vote(fx, candidate, term, vote);
    const struct raft_effect *sent = fx_sent_to(fx, candidate);
    assert_non_null(sent);
    assert_int_equal(sent->send.message.type, RAFT_MESSAGE_VOTE_REPLY);
    return sent->send.message.vote_reply.granted;
}

static void it_votes_only_for_a_log_as_new_as_its_former_one(void **state)
{
    const struct raft_last older[] = {{2, 1}, {3, 2}, {9, 1}};
    const struct raft_last newer[] = {{4, 2}, {5, 2}, {3, 3}};
    struct fx fx;
    (void)state;
    start(&fx);
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_REPAIRING)->trace.a, 2);
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_REPAIRING)->trace.b, 4);
    assert_int_equal(fx.status.substate, RAFT_SUBSTATE_REPAIRING);
    assert_int_equal(fx.status.term, 3);
    assert_int_equal(fx.status.vote, 2);
    for (raft_term i = 0; i < 3; i++) {
        assert_false(is_vote_granted(&fx, 3, 4 + i, older[i], true));
        assert_false(is_vote_granted(&fx, 3, 4 + i, older[i], false));
        assert_int_equal(fx_trace(&fx, RAFT_TRACE_VOTE_REFUSED)->trace.a,
                         RAFT_VOTE_REASON_REPAIRING);
        assert_int_equal(fx.status.vote, 0);
    }
    for (raft_term i = 0; i < 3; i++) {
        assert_true(is_vote_granted(&fx, 3, 7 + i, newer[i], true));
        assert_true(is_vote_granted(&fx, 3, 7 + i, newer[i], false));
        assert_int_equal(fx.status.vote, 3);
    }
    assert_int_equal(fx.status.substate, RAFT_SUBSTATE_REPAIRING);
    fx_finish(&fx);
}

static void it_does_not_campaign(void **state)
{
    struct fx fx;
    (void)state;
    start(&fx);
    fx_time_out(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_plain(&fx, RAFT_EVENT_CAMPAIGN);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_receive(&fx, (struct raft_message){.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 2, .term = 3});
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_finish(&fx);
}

/* The rest of its log may not know the other voters. */
static void the_only_voter_does_not_elect_itself(void **state)
{
    struct fx fx;
    (void)state;
    fx_init(&fx, 1, 1);
    fx.first.start.lost = (struct raft_last){.index = 3, .term = 1};
    fx_start(&fx, 3, log_11);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_finish(&fx);
}

static void an_edit_by_hand_does_not_repair_it(void **state)
{
    const raft_term terms[] = {3};
    const struct raft_edit edit = {.append = terms, .append_count = 1};
    struct raft_event event = {.type = RAFT_EVENT_EDIT, .edit = &edit};
    struct fx fx;
    (void)state;
    start(&fx);
    fx_step(&fx, &event);
    assert_non_null(fx_find(&fx, RAFT_EFFECT_EDITED, 0)->edited.refusal);
    fx_finish(&fx);
}

static void it_is_repaired_when_its_log_is_as_new_as_before(void **state)
{
    const struct raft_append before = {.prev_index = 2, .prev_term = 1};
    const struct raft_append last = {.prev_index = 3, .prev_term = 2};
    struct fx fx;
    (void)state;
    start(&fx);
    fx_append(&fx, 2, 3, before, rest_22 + 1);
    assert_int_equal(fx.status.substate, RAFT_SUBSTATE_REPAIRING);
    assert_int_equal(fx.status.lost.index, 4);
    assert_false(is_vote_granted(&fx, 3, 4, (struct raft_last){3, 2}, false));
    fx_append(&fx, 2, 4, last, rest_22 + 1);
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_REPAIRED)->trace.a, 4);
    assert_int_equal(fx.status.lost.index, 0);
    assert_int_equal(fx.status.substate, RAFT_SUBSTATE_PREPARED);
    assert_true(is_vote_granted(&fx, 3, 5, (struct raft_last){4, 2}, false));
    fx_finish(&fx);
}

/* The leader of a later term may have a shorter log. */
static void an_entry_of_a_later_term_repairs_it(void **state)
{
    const struct raft_append append = {.prev_index = 2, .prev_term = 1};
    const raft_term terms[] = {3, 0};
    struct fx fx;
    (void)state;
    start(&fx);
    fx_append(&fx, 2, 3, append, terms);
    assert_int_equal(fx.status.lost.index, 0);
    fx_finish(&fx);
}

static void a_snapshot_repairs_it(void **state)
{
    struct fx fx;
    (void)state;
    start(&fx);
    fx_offer(&fx, 2, 3, fx_snapshot(6, 2));
    fx_arrive(&fx, fx_snapshot(6, 2));
    assert_int_equal(fx.status.lost.index, 0);
    fx_finish(&fx);
}

/* Carries a rejection of the follower to the leader. */
static void refuse(struct fx *leader, struct fx *follower, uint64_t id, raft_index prev)
{
    const struct raft_append append = {.prev_index = prev, .prev_term = 2};
    fx_append(follower, 2, leader->status.term, append, nullptr);
    struct raft_message reply = fx_sent_to(follower, 2)->send.message;
    assert_false(reply.append_reply.ok);
    fx_receive(leader, (struct raft_message){.type = reply.type,
                                             .from = 1,
                                             .term = reply.term,
                                             .id = id,
                                             .append_reply = reply.append_reply});
}

/* The leader of three, whose peer 1 has acknowledged all entries. */
static uint64_t lead(struct fx *fx)
{
    const raft_term terms[] = {1, 1, 2, 2, 0};
    fx_init(fx, 2, 3);
    fx_start(fx, 2, terms);
    fx_lead(fx);
    fx_carry(fx, 1);
    fx_persist_all(fx);
    assert_int_equal(fx_peer(fx, 1)->match, 5);
    fx_pass(fx, FX_BEAT);
    return fx_batch_for(fx, 1)->replicate.id;
}

static void the_leader_sends_the_lost_entries_again(void **state)
{
    struct fx leader;
    struct fx fx;
    (void)state;
    uint64_t beat = lead(&leader);
    start(&fx);
    refuse(&leader, &fx, beat, 5);
    assert_true(fx_traced(&leader, RAFT_TRACE_FORGOTTEN));
    assert_int_equal(leader.status.commit, 5);
    assert_int_equal(fx_batch_for(&leader, 1)->replicate.prev_index, 2);
    assert_int_equal(fx_batch_for(&leader, 1)->replicate.last_max, 5);
    fx_finish(&fx);
    fx_finish(&leader);
}

static void the_leader_offers_a_snapshot_if_it_has_removed_them(void **state)
{
    struct fx leader;
    struct fx fx;
    (void)state;
    (void)lead(&leader);
    fx_take(&leader, 5, 5);
    fx_pass(&leader, FX_BEAT);
    start(&fx);
    refuse(&leader, &fx, fx_batch_for(&leader, 1)->replicate.id, 5);
    assert_int_equal(fx_peer(&leader, 1)->state, RAFT_PROGRESS_SNAPSHOT);
    assert_int_equal(fx_sent_to(&leader, 1)->send.message.type, RAFT_MESSAGE_SNAPSHOT);
    fx_finish(&fx);
    fx_finish(&leader);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_votes_only_for_a_log_as_new_as_its_former_one),
        cmocka_unit_test(it_does_not_campaign),
        cmocka_unit_test(the_only_voter_does_not_elect_itself),
        cmocka_unit_test(an_edit_by_hand_does_not_repair_it),
        cmocka_unit_test(it_is_repaired_when_its_log_is_as_new_as_before),
        cmocka_unit_test(an_entry_of_a_later_term_repairs_it),
        cmocka_unit_test(a_snapshot_repairs_it),
        cmocka_unit_test(the_leader_sends_the_lost_entries_again),
        cmocka_unit_test(the_leader_offers_a_snapshot_if_it_has_removed_them),
    };
    return cmocka_run_group_tests_name("raft_repair", tests, nullptr, nullptr);
}
