/* SPDX-License-Identifier: MIT
 *
 * A peer that no longer has entries which it had acknowledged: the leader sends them again.
 */
#include "unit/library/raft/raft_fixture.h"

static void refuse(struct fx *fx, uint64_t id, raft_index index, struct raft_last hint)
{
    fx_receive(fx, (struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY,
                                         .from = 2,
                                         .term = fx->status.term,
                                         .id = id,
                                         .append_reply = {.index = index,
                                                          .hint_index = hint.index,
                                                          .hint_term = hint.term}});
}

/* A leader of three whose peer 2 has 3 entries of term 2; returns the id of a newer heartbeat. */
static uint64_t lead(struct fx *fx)
{
    fx_init(fx, 1, 3);
    fx_start(fx, 1, nullptr);
    fx_lead(fx);
    fx_carry(fx, 2);
    fx_propose(fx, 2, 0);
    fx_carry(fx, 2);
    fx_persist_all(fx);
    assert_int_equal(fx_peer(fx, 2)->match, 3);
    fx_pass(fx, FX_BEAT);
    return fx_batch_for(fx, 2)->replicate.id;
}

static void it_gets_them_again(void **state)
{
    struct fx fx;
    (void)state;
    uint64_t beat = lead(&fx);
    refuse(&fx, beat, 3, (struct raft_last){0, 0});
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_FORGOTTEN)->trace.b, 3);
    assert_int_equal(fx_peer(&fx, 2)->match, 0);
    assert_int_equal(fx.status.commit, 3);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 0);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 3);
    fx_carry(&fx, 2);
    assert_int_equal(fx_peer(&fx, 2)->match, 3);
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_REPLICATE);
    fx_finish(&fx);
}

/* But they count only when the peer has acknowledged them again: a person may have changed them. */
static void what_it_kept_is_not_sent_again(void **state)
{
    struct fx fx;
    (void)state;
    uint64_t beat = lead(&fx);
    refuse(&fx, beat, 3, (struct raft_last){1, 2});
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_FORGOTTEN)->trace.a, 1);
    assert_int_equal(fx_peer(&fx, 2)->match, 0);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 1);
    fx_finish(&fx);
}

/* A heartbeat has overtaken the entries, and its rejection comes after their acknowledgement. */
static void a_request_older_than_the_acknowledgement_proves_nothing(void **state)
{
    struct fx fx;
    (void)state;
    lead(&fx);
    fx_propose(&fx, 1, 0);
    struct raft_effect batch = *fx_batch_for(&fx, 2);
    fx_answer_batch(&fx, &batch, 4);
    fx_pass(&fx, FX_BEAT);
    uint64_t beat = fx_batch_for(&fx, 2)->replicate.id;
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 4);
    fx_ack(&fx, 2, batch.replicate.id, 4);
    refuse(&fx, beat, 4, (struct raft_last){3, 2});
    assert_int_equal(fx_peer(&fx, 2)->match, 4);
    assert_false(fx_traced(&fx, RAFT_TRACE_FORGOTTEN));
    fx_pass(&fx, FX_BEAT);
    refuse(&fx, fx_batch_for(&fx, 2)->replicate.id, 4, (struct raft_last){3, 2});
    assert_true(fx_traced(&fx, RAFT_TRACE_FORGOTTEN));
    fx_finish(&fx);
}

/* It rejects entries that it never had, or reports that it still has all of them. */
static void other_rejections_do_not_lower_match(void **state)
{
    struct fx fx;
    (void)state;
    uint64_t beat = lead(&fx);
    fx_propose(&fx, 3, 0);
    refuse(&fx, beat, 4, (struct raft_last){0, 0});
    assert_int_equal(fx_peer(&fx, 2)->match, 3);
    assert_false(fx_traced(&fx, RAFT_TRACE_FORGOTTEN));
    fx_finish(&fx);
    beat = lead(&fx);
    refuse(&fx, beat, 3, (struct raft_last){3, 2});
    assert_int_equal(fx_peer(&fx, 2)->match, 3);
    assert_false(fx_traced(&fx, RAFT_TRACE_FORGOTTEN));
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_gets_them_again),
        cmocka_unit_test(what_it_kept_is_not_sent_again),
        cmocka_unit_test(a_request_older_than_the_acknowledgement_proves_nothing),
        cmocka_unit_test(other_rejections_do_not_lower_match),
    };
    return cmocka_run_group_tests_name("raft_lost_peer", tests, nullptr, nullptr);
}
