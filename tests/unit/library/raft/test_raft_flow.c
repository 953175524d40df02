/* SPDX-License-Identifier: MIT
 *
 * Flow control: the entries in flight and the uncommitted entries are limited, and each limit
 * allows new entries again after progress.
 */
#include "unit/library/raft/raft_fixture.h"

#include "base/random.h"

enum { PAYLOAD = 100, BYTES_MAX = 250 };

static void sent(struct fx *fx, const struct raft_effect *batch, raft_index last, uint32_t bytes)
{
    struct raft_event event = {.type = RAFT_EVENT_SENT};

    event.sent.peer = batch->replicate.peer;
    event.sent.id = batch->replicate.id;
    event.sent.last = last;
    event.sent.bytes = bytes;
    fx_step(fx, &event);
}

/* A leader whose peer 2 replicates, with few bytes allowed in flight. */
static void lead(struct fx *fx)
{
    fx_init(fx, 1, 3);
    fx->limits.inflight_max = 16;
    fx->limits.inflight_bytes_max = BYTES_MAX;
    fx->limits.uncommitted_bytes_max = 20 * PAYLOAD;
    fx_start(fx, 1, nullptr);
    fx_lead(fx);
    fx_carry(fx, 2);
    fx_persist_all(fx);
}

/* Sends entries one by one until the leader stops; returns the last batch. */
static struct raft_effect send_all(struct fx *fx)
{
    struct raft_effect batch = {.type = RAFT_EFFECT_REPLICATE};

    while (fx_batch_for(fx, 2) != nullptr &&
           fx_batch_for(fx, 2)->replicate.last_max > fx_batch_for(fx, 2)->replicate.prev_index) {
        batch = *fx_batch_for(fx, 2);
        sent(fx, &batch, batch.replicate.prev_index + 1, PAYLOAD);
    }
    return batch;
}

static void bytes_in_flight_are_bounded(void **state)
{
    struct fx fx;
    struct raft_effect batch;

    (void)state;
    lead(&fx);
    fx_propose(&fx, 10, PAYLOAD);
    batch = send_all(&fx);
    assert_int_equal(fx_peer(&fx, 2)->inflight, 3); /* The third entry reaches the limit. */
    assert_int_equal(fx_peer(&fx, 2)->inflight_bytes, 3 * PAYLOAD);
    fx_ack(&fx, 2, batch.replicate.id, 2);
    assert_int_equal(fx_peer(&fx, 2)->inflight_bytes, 2 * PAYLOAD);
    send_all(&fx);
    assert_int_equal(fx_peer(&fx, 2)->inflight_bytes, 3 * PAYLOAD);
    assert_int_equal(fx_peer(&fx, 2)->next, 6);
    fx_finish(&fx);
}

/* If the counter of bytes in flight were not reset, the peer would get no more entries. */
static void test_the_counters_are_reset_with_the_flight(void **state)
{
    struct fx fx;
    struct raft_event lost = {.type = RAFT_EVENT_UNREACHABLE, .unreachable = {.peer = 2}};

    (void)state;
    lead(&fx);
    fx_propose(&fx, 10, PAYLOAD);
    for (int round = 0; round < 5; round++) {
        struct raft_effect batch;

        send_all(&fx);
        assert_int_equal(fx_peer(&fx, 2)->inflight_bytes, 3 * PAYLOAD);
        fx_step(&fx, &lost);
        assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_PROBE);
        assert_int_equal(fx_peer(&fx, 2)->inflight_bytes, 0);
        fx_pass(&fx, FX_BEAT);
        assert_non_null(fx_batch_for(&fx, 2));
        batch = *fx_batch_for(&fx, 2);
        sent(&fx, &batch, batch.replicate.prev_index + 1, PAYLOAD);
        fx_ack(&fx, 2, batch.replicate.id, batch.replicate.prev_index + 1);
        assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_REPLICATE);
    }
    fx_finish(&fx);
}

/* Bytes that were refused as busy are accepted after a commit. */
static void test_a_commit_frees_the_quota(void **state)
{
    struct fx fx;
    struct raft_random random;
    uint64_t id;

    (void)state;
    raft_random_seed(&random, 126);
    lead(&fx);
    for (int round = 0; round < 40; round++) {
        while (fx_find(&fx, RAFT_EFFECT_PROPOSED, 0) == nullptr ||
               fx_find(&fx, RAFT_EFFECT_PROPOSED, 0)->proposed.refusal == RAFT_REFUSAL_NONE) {
            fx_propose(&fx, 1 + (uint32_t)raft_random_below(&random, 3),
                       1 + (uint32_t)raft_random_below(&random, 4 * PAYLOAD));
            assert_true(fx.status.uncommitted_bytes <= fx.limits.uncommitted_bytes_max);
            if (fx.queued > 0) {
                fx_persist_one(&fx);
            }
        }
        assert_int_equal(fx_find(&fx, RAFT_EFFECT_PROPOSED, 0)->proposed.refusal,
                         RAFT_REFUSAL_BUSY);
        fx_persist_all(&fx);
        id = fx.raft->next_id - 1;
        fx_ack(&fx, 3, id, fx.status.commit + 1); /* In two steps. */
        fx_ack(&fx, 3, id, fx.log.last);
        assert_int_equal(fx.status.commit, fx.log.last);
        assert_int_equal(fx.status.uncommitted_bytes, 0);
        fx_propose(&fx, 1, 20 * PAYLOAD); /* The whole quota at once. */
        assert_int_equal(fx_find(&fx, RAFT_EFFECT_PROPOSED, 0)->proposed.refusal,
                         RAFT_REFUSAL_NONE);
        fx_persist_all(&fx);
        fx_ack(&fx, 3, fx.raft->next_id - 1, fx.log.last);
    }
    fx_finish(&fx);
}

/* Uncommitted entries of an earlier term as leader do not count. */
static void test_a_new_term_frees_the_quota(void **state)
{
    struct fx fx;
    const raft_term other[] = {3, 0};

    (void)state;
    lead(&fx);
    fx_propose(&fx, 5, 4 * PAYLOAD);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.uncommitted_bytes, 20 * PAYLOAD);
    fx_append(&fx, 3, 3, (struct raft_append){.prev_index = 1, .prev_term = 2, .commit = 1}, other);
    fx_persist_all(&fx);
    fx_lead(&fx);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.uncommitted_bytes, 0);
    fx_propose(&fx, 1, 20 * PAYLOAD);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_PROPOSED, 0)->proposed.refusal, RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

/* Answers each heartbeat as a peer does that still waits for the entries after `index`. */
static void expect_only_heartbeats(struct fx *fx, raft_index index)
{
    for (int beat = 0; beat < 20; beat++) {
        fx_pass(fx, FX_BEAT);
        const struct raft_effect *batch = fx_batch_for(fx, 2);
        assert_int_equal(batch->replicate.last_max, batch->replicate.prev_index);
        fx_ack(fx, 2, batch->replicate.id, index);
    }
}

/* On a thin link, a second copy would double the time of the first. */
static void large_entries_are_not_repeated_while_the_peer_answers(void **state)
{
    struct fx fx;
    struct raft_event lost = {.type = RAFT_EVENT_UNREACHABLE, .unreachable = {.peer = 2}};

    (void)state;
    lead(&fx);
    fx_propose(&fx, 1, PAYLOAD);
    struct raft_effect batch = *fx_batch_for(&fx, 2);
    sent(&fx, &batch, 2, 50000);
    expect_only_heartbeats(&fx, 1);

    fx_step(&fx, &lost);
    fx_pass(&fx, FX_BEAT);
    batch = *fx_batch_for(&fx, 2);
    sent(&fx, &batch, 2, 50000);
    expect_only_heartbeats(&fx, 1);
    assert_int_equal(fx_peer(&fx, 2)->inflight_bytes, 50000);
    fx_finish(&fx);
}

static void heartbeats_that_wait_behind_entries_cause_no_second_copy(void **state)
{
    struct fx fx;

    (void)state;
    lead(&fx);
    fx_propose(&fx, 1, PAYLOAD);
    struct raft_effect batch = *fx_batch_for(&fx, 2);
    sent(&fx, &batch, 2, 5000);
    for (int beat = 0; beat < 6; beat++) {
        fx_pass(&fx, FX_BEAT);
        assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_REPLICATE);
    }
    fx_finish(&fx);
}

static void an_older_reply_does_not_end_a_large_probe(void **state)
{
    struct fx fx;
    struct raft_event lost = {.type = RAFT_EVENT_UNREACHABLE, .unreachable = {.peer = 2}};

    (void)state;
    lead(&fx);
    fx_propose(&fx, 1, PAYLOAD);
    uint64_t older = fx_batch_for(&fx, 2)->replicate.id;
    fx_step(&fx, &lost);
    fx_pass(&fx, FX_BEAT);
    struct raft_effect batch = *fx_batch_for(&fx, 2);
    sent(&fx, &batch, 2, 50000);

    fx_ack(&fx, 2, older, 1);
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_PROBE);
    fx_finish(&fx);
}

static void a_lost_large_probe_is_noticed_before_the_next_tick(void **state)
{
    struct fx fx;
    struct raft_event lost = {.type = RAFT_EVENT_UNREACHABLE, .unreachable = {.peer = 2}};

    (void)state;
    lead(&fx);
    fx_propose(&fx, 1, PAYLOAD);
    fx_step(&fx, &lost);
    fx_pass(&fx, FX_BEAT);
    struct raft_effect batch = *fx_batch_for(&fx, 2);
    sent(&fx, &batch, 2, 50000);

    fx_pass(&fx, FX_BEAT);
    fx_ack(&fx, 2, fx_batch_for(&fx, 2)->replicate.id, 1);
    const struct raft_effect *heartbeat = fx_batch_for(&fx, 2);
    assert_non_null(heartbeat);
    assert_int_equal(heartbeat->replicate.prev_index, 2);
    fx_finish(&fx);
}

static bool has_entries_for_peer(struct fx *fx)
{
    const struct raft_effect *batch = fx_batch_for(fx, 2);
    return batch != nullptr && batch->replicate.last_max > batch->replicate.prev_index;
}

/* An idle round trip takes `trip`. Entry 2 waits for `queued` longer, and entry 3 is lost. Returns
 * whether the leader then sends entry 5 while entry 4 is in flight. If the link `recovers`, entry 4
 * is acknowledged at once, and the result is about entries 6 and 5. */
static bool pipelines_after_loss(raft_time trip, raft_time queued, bool recovers)
{
    struct fx fx;
    struct raft_effect batch;
    fx_init(&fx, 1, 3);
    fx.limits.inflight_max = 16;
    fx.limits.inflight_bytes_max = 1 << 18;
    fx_start(&fx, 1, nullptr);
    fx_lead(&fx);
    fx_carry(&fx, 2);
    fx_persist_all(&fx);

    fx_pass(&fx, FX_BEAT);
    batch = *fx_batch_for(&fx, 2);
    sent(&fx, &batch, 1, 0);
    fx_pass(&fx, trip);
    fx_ack(&fx, 2, batch.replicate.id, 1);

    for (raft_index index = 2; index <= 3; index++) {
        fx_propose(&fx, 1, PAYLOAD);
        batch = *fx_batch_for(&fx, 2);
        sent(&fx, &batch, index, 10000);
    }
    for (raft_time time = 0; time < trip + queued; time += FX_BEAT) {
        fx_pass(&fx, FX_BEAT);
        fx_ack(&fx, 2, fx_batch_for(&fx, 2)->replicate.id, 1);
    }
    fx_ack(&fx, 2, batch.replicate.id, 2);

    fx_receive(&fx,
               (struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY,
                                     .from = 2,
                                     .to = 1,
                                     .term = fx.raft->term,
                                     .id = batch.replicate.id,
                                     .append_reply = {.index = 3, .hint_index = 2, .last = 2}});
    batch = *fx_batch_for(&fx, 2);
    sent(&fx, &batch, 3, 10000);
    fx_ack(&fx, 2, batch.replicate.id, 3);

    raft_index last = 4;
    if (recovers) {
        fx_propose(&fx, 1, PAYLOAD);
        batch = *fx_batch_for(&fx, 2);
        sent(&fx, &batch, last, 10000);
        fx_ack(&fx, 2, batch.replicate.id, last++);
    }

    fx_propose(&fx, 1, PAYLOAD);
    batch = *fx_batch_for(&fx, 2);
    sent(&fx, &batch, last, 10000);
    fx_propose(&fx, 1, PAYLOAD);
    bool pipelines = has_entries_for_peer(&fx);

    fx_ack(&fx, 2, batch.replicate.id, last);
    assert_true(pipelines || has_entries_for_peer(&fx));
    fx_finish(&fx);
    return pipelines;
}

static void a_link_that_has_overflowed_gets_one_append_at_a_time(void **state)
{
    (void)state;
    assert_true(pipelines_after_loss(120000, 0, false));
    assert_false(pipelines_after_loss(1000, 300000, false));
}

static void one_late_reply_does_not_slow_a_fast_link_down(void **state)
{
    (void)state;
    assert_true(pipelines_after_loss(1000, 300000, true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bytes_in_flight_are_bounded),
        cmocka_unit_test(large_entries_are_not_repeated_while_the_peer_answers),
        cmocka_unit_test(heartbeats_that_wait_behind_entries_cause_no_second_copy),
        cmocka_unit_test(an_older_reply_does_not_end_a_large_probe),
        cmocka_unit_test(a_lost_large_probe_is_noticed_before_the_next_tick),
        cmocka_unit_test(a_link_that_has_overflowed_gets_one_append_at_a_time),
        cmocka_unit_test(one_late_reply_does_not_slow_a_fast_link_down),
        cmocka_unit_test(test_the_counters_are_reset_with_the_flight),
        cmocka_unit_test(test_a_commit_frees_the_quota),
        cmocka_unit_test(test_a_new_term_frees_the_quota),
    };

    return cmocka_run_group_tests_name("raft_flow", tests, nullptr, nullptr);
}
