/* SPDX-License-Identifier: MIT
 *
 * A leader: its no-op entry, its heartbeats and the commit index.
 */
#include "unit/library/raft/raft_fixture.h"

static void test_a_new_leader_sends_its_noop_at_once(void **state)
{
    struct fx fx;
    const raft_term log[] = {1, 1, 0};
    const struct raft_effect *persist;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, log);
    fx_lead(&fx);
    persist = fx_find(&fx, RAFT_EFFECT_PERSIST, 0);
    assert_true(persist->persist.noop);
    assert_int_equal(persist->persist.append_first, 3);
    assert_int_equal(persist->persist.append_last, 3);
    assert_int_equal(persist->persist.term, 2);
    for (raft_id id = 2; id <= 3; id++) {
        const struct raft_effect *batch = fx_batch_for(&fx, id);

        assert_int_equal(batch->replicate.prev_index, 2);
        assert_int_equal(batch->replicate.prev_term, 1);
        assert_int_equal(batch->replicate.last_max, 3);
        assert_int_equal(batch->replicate.after, 0);
    }
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_ROLE, 0)->role.to, RAFT_ROLE_LEADER);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_ROLE, 0)->role.term, 2);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_LEADER, 0)->leader.leader, 1);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.commit, 0); /* A leader alone must not commit. */
    fx_finish(&fx);
}

static void test_heartbeats_on_schedule(void **state)
{
    struct fx fx;

    (void)state;
    fx_lead_with_peer(&fx);
    for (int i = 0; i < 5; i++) {
        assert_true(fx.deadline <= fx.now + FX_BEAT);
        fx.now = fx.deadline;
        fx_plain(&fx, RAFT_EVENT_TIME);
        assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 1); /* next - 1 */
        assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 1);
        assert_int_equal(fx_batch_for(&fx, 2)->replicate.commit, 1);
        assert_non_null(fx_batch_for(&fx, 3));
    }
    fx_pass(&fx, 10 * FX_BEAT + 1); /* Missed heartbeats are not sent later. */
    assert_int_equal(fx.deadline, fx.now + FX_BEAT);
    fx_pass(&fx, 2 * FX_BEAT);
    assert_int_equal(fx.deadline, fx.now + FX_BEAT);
    fx_pass(&fx, FX_BEAT + 1); /* A late heartbeat does not delay the following ones. */
    assert_int_equal(fx.deadline, fx.now - 1 + FX_BEAT);
    fx_finish(&fx);
}

static void test_counts_a_majority_of_durable_matches(void **state)
{
    struct fx fx;

    (void)state;
    fx_init(&fx, 1, 5);
    fx_start(&fx, 1, nullptr);
    fx_lead(&fx);
    fx_ack(&fx, 2, fx.raft->next_id - 1, 1);
    fx_ack(&fx, 2, fx.raft->next_id - 1, 1);
    fx_ack(&fx, 3, fx.raft->next_id - 1, 1);
    assert_int_equal(fx.status.commit, 0); /* The leader's own write is not finished. */
    fx_ack(&fx, 4, fx.raft->next_id - 1, 1);
    assert_int_equal(fx.status.commit, 1); /* The other two nodes are a majority. */
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_COMMITTED)->trace.b, 3);
    assert_int_equal(fx.status.durable, 0);
    fx_propose(&fx, 4, 1);
    fx_ack(&fx, 2, fx.raft->next_id - 1, 5);
    fx_ack(&fx, 3, fx.raft->next_id - 1, 3);
    fx_ack(&fx, 4, fx.raft->next_id - 1, 2);
    /* The leader checks all acknowledged indexes, not only the newest one. */
    assert_int_equal(fx.status.commit, 2);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.commit, 3);
    fx_ack(&fx, 3, fx.raft->next_id - 1, 5);
    assert_int_equal(fx.status.commit, 5);
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_COMMITTED)->trace.a, 5);
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_COMMITTED)->trace.b, 3); /* Nodes 1, 2 and 3. */
    fx_finish(&fx);
}

/* Raft paper, Figure 8: a majority has entry 2 of term 2, but the entry is not committed, because
 * it has an older term. It is committed with the first entry of the leader's own term. */
static void test_figure_8(void **state)
{
    struct fx fx;
    const raft_term log[] = {1, 2, 0};
    uint64_t id;

    (void)state;
    fx_init(&fx, 1, 5);
    fx_start(&fx, 3, log);
    fx_lead(&fx);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.term, 4);
    id = fx.raft->next_id - 1;
    fx_ack(&fx, 2, id, 2);
    fx_ack(&fx, 3, id, 2);
    assert_int_equal(fx.status.commit, 0);
    fx_ack(&fx, 2, id, 3);
    assert_int_equal(fx.status.commit, 0);
    fx_ack(&fx, 3, id, 3);
    assert_int_equal(fx.status.commit, 3);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_APPLY, 0)->apply.first, 1);
    fx_finish(&fx);
}

static void followers_get_a_new_commit_index_at_once(void **state)
{
    struct fx fx;
    uint64_t id;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 1, 1);
    id = fx_batch_for(&fx, 2)->replicate.id;
    fx_carry(&fx, 2);
    assert_null(fx_batch_for(&fx, 2));
    fx_persist_all(&fx);
    assert_int_equal(fx.status.commit, 2);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.commit, 2);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 2);
    fx_ack(&fx, 2, id, 2);
    assert_null(fx_batch_for(&fx, 2)); /* The commit index is sent only once. */
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_new_leader_sends_its_noop_at_once),
        cmocka_unit_test(test_heartbeats_on_schedule),
        cmocka_unit_test(test_counts_a_majority_of_durable_matches),
        cmocka_unit_test(test_figure_8),
        cmocka_unit_test(followers_get_a_new_commit_index_at_once),
    };

    return cmocka_run_group_tests_name("raft_leader", tests, nullptr, nullptr);
}
