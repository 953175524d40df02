/* SPDX-License-Identifier: MIT
 *
 * Late acknowledgements of a peer that is probed again: the peer was only slow. Its replies must
 * not cause the remaining entries to be sent again.
 */
#include "unit/library/raft/raft_fixture.h"

enum { ENTRIES = 4 }; /* the limit of appends in flight */

/* Sends each entry in its own append. No reply arrives, so the leader sends one probe with all
 * entries. */
static void lose_patience(struct fx *fx, uint64_t ids[ENTRIES])
{
    fx_lead_with_peer(fx);
    for (uint32_t i = 0; i < ENTRIES; i++) {
        fx_propose(fx, 1, 1);
        assert_non_null(fx_batch_for(fx, 2));
        struct raft_effect batch = *fx_batch_for(fx, 2);
        ids[i] = batch.replicate.id;
        fx_answer_batch(fx, &batch, batch.replicate.last_max);
    }
    while (fx_peer(fx, 2)->state == RAFT_PROGRESS_REPLICATE) {
        fx_pass(fx, fx->options.heartbeat_interval);
    }
    struct raft_effect probe = *fx_batch_for(fx, 2);
    assert_int_equal(probe.replicate.last_max, 1 + ENTRIES);
    fx_answer_batch(fx, &probe, probe.replicate.last_max);
}

static void late_replies_cause_no_repeated_entries(void **state)
{
    struct fx fx;
    uint64_t ids[ENTRIES];
    (void)state;
    lose_patience(&fx, ids);
    for (uint32_t i = 0; i + 1 < ENTRIES; i++) {
        fx_ack(&fx, 2, ids[i], 2 + i);
        assert_int_equal(fx_peer(&fx, 2)->match, 2 + i);
        const struct raft_effect *batch = fx_batch_for(&fx, 2);
        assert_true(batch == nullptr || batch->replicate.last_max == batch->replicate.prev_index);
    }
    fx_finish(&fx);
}

/* The peer accepted only a part of the probe, so the rest is sent at once. */
static void the_rest_follows_a_partly_accepted_probe(void **state)
{
    struct fx fx;
    uint64_t ids[ENTRIES];
    (void)state;
    lose_patience(&fx, ids);
    uint64_t probe = fx.raft->peers[0].probe + fx.raft->as_leader.first_id;
    fx_ack(&fx, 2, probe, 3);
    assert_non_null(fx_batch_for(&fx, 2));
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 3);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 1 + ENTRIES);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(late_replies_cause_no_repeated_entries),
        cmocka_unit_test(the_rest_follows_a_partly_accepted_probe),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
