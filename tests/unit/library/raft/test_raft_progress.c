/* SPDX-License-Identifier: MIT
 *
 * How a leader tracks the log of each peer: next and match, probes, and appends that are sent
 * again.
 */
#include "unit/library/raft/raft_fixture.h"

static void refuse(struct fx *fx, raft_id from, uint64_t id, struct raft_append_reply reply)
{
    fx_receive(fx, (struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY,
                                         .from = from,
                                         .term = fx->status.term,
                                         .id = id,
                                         .append_reply = reply});
}

/* The host sends the requested entries for peer 2, up to last. */
static struct raft_effect send_up_to(struct fx *fx, raft_index last)
{
    struct raft_effect batch = *fx_batch_for(fx, 2);

    fx_answer_batch(fx, &batch, last);
    return batch;
}

static void next_moves_when_entries_were_sent(void **state)
{
    struct fx fx;
    struct raft_effect batch;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 10, 1);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_PROPOSED, 0)->proposed.first, 2);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_PROPOSED, 0)->proposed.term, 2);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_PROPOSED, 0)->proposed.leader, 1);
    batch = *fx_batch_for(&fx, 2);
    assert_int_equal(batch.replicate.prev_index, 1);
    assert_int_equal(batch.replicate.last_max, 11);
    assert_int_equal(fx_peer(&fx, 2)->next, 2);
    fx_propose(&fx, 1, 1);
    assert_null(fx_batch_for(&fx, 2)); /* Only one batch at a time. */
    fx_pass(&fx, FX_BEAT);             /* Only heartbeats, which refer to the entry before next. */
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 1);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 1);
    fx_answer_batch(&fx, &batch, 4);
    assert_int_equal(fx_peer(&fx, 2)->next, 5);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 4);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 12);
    batch = *fx_batch_for(&fx, 2);
    fx_answer_batch(&fx, &batch, 12);
    assert_null(fx_batch_for(&fx, 2));
    fx_answer_batch(&fx, &batch, 12); /* The second answer changes nothing. */
    assert_int_equal(fx_peer(&fx, 2)->inflight, 2);
    fx_finish(&fx);
}

/* New entries are sent in the same step, not with the next heartbeat. */
static void appends_in_flight_are_limited(void **state)
{
    struct fx fx;
    struct raft_effect batch;
    uint64_t id = 0;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 10, 1);
    for (raft_index i = 2; fx_batch_for(&fx, 2) != nullptr; i++) {
        batch = *fx_batch_for(&fx, 2);
        id = batch.replicate.id;
        fx_answer_batch(&fx, &batch, i);
    }
    assert_int_equal(fx_peer(&fx, 2)->inflight, fx.limits.inflight_max);
    assert_int_equal(fx_peer(&fx, 2)->next, 6);
    fx_ack(&fx, 2, id, 3);
    assert_int_equal(fx_peer(&fx, 2)->inflight, 2);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 5);
    fx_finish(&fx);
}

/* The match index only grows. Old refusals and acknowledgements beyond the log change nothing. */
static void test_late_replies_change_nothing(void **state)
{
    struct fx fx;
    uint64_t id;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 5, 1);
    id = fx_carry(&fx, 2);
    assert_int_equal(fx_peer(&fx, 2)->match, 6);
    fx_ack(&fx, 2, id, 3);
    assert_int_equal(fx_peer(&fx, 2)->match, 6);
    refuse(&fx, 2, id, (struct raft_append_reply){.index = 6, .hint_index = 2, .hint_term = 1});
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_REPLICATE);
    assert_int_equal(fx_peer(&fx, 2)->next, 7);
    fx_ack(&fx, 2, id, 99); /* More entries than the log has. */
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    fx_ack(&fx, 2, FX_NONCE, 6); /* The id of a vote request. */
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    fx_ack(&fx, 2, id + 1000, 6); /* An id that the leader has not used. */
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    assert_int_equal(fx_peer(&fx, 2)->match, 6);
    fx_finish(&fx);
}

static void a_rejection_starts_a_probe(void **state)
{
    struct fx fx;
    struct raft_effect batch;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 5, 1);
    (void)send_up_to(&fx, 3); /* This append is lost. */
    batch = send_up_to(&fx, 6);
    refuse(&fx, 2, batch.replicate.id,
           (struct raft_append_reply){.index = 3, .hint_index = 1, .hint_term = 2});
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_PROBE);
    assert_int_equal(fx_peer(&fx, 2)->next, 2);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 1);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 6);
    fx_finish(&fx);
}

/* If the peer does not know the term at its hint, the hint is at or before its commit index, so it
 * is correct. */
static void a_hint_without_a_term_is_trusted(void **state)
{
    struct fx fx;
    struct raft_effect batch;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 5, 1);
    batch = send_up_to(&fx, 6);
    refuse(&fx, 2, batch.replicate.id, (struct raft_append_reply){.index = 5, .hint_index = 3});
    assert_int_equal(fx_peer(&fx, 2)->next, 4);
    fx_finish(&fx);
}

/* Entries up to match are never sent again. */
static void next_never_falls_below_match(void **state)
{
    struct fx fx;
    struct raft_effect batch;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 5, 1);
    (void)fx_carry(&fx, 2);
    assert_int_equal(fx_peer(&fx, 2)->match, 6);
    fx_propose(&fx, 2, 1);
    batch = send_up_to(&fx, 8);
    refuse(&fx, 2, batch.replicate.id, (struct raft_append_reply){.index = 7});
    assert_int_equal(fx_peer(&fx, 2)->next, 7);
    fx_finish(&fx);
}

/* A lost append or acknowledgement: after two heartbeats without progress the entries are sent
 * again. */
static void lost_appends_are_sent_again(void **state)
{
    struct fx fx;

    (void)state;
    fx_lead_with_peer(&fx);
    for (int i = 0; i < 2; i++) {
        fx_pass(&fx, FX_BEAT);
    }
    fx_propose(&fx, 5, 1);
    (void)send_up_to(&fx, 6);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 6);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_PROBE);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 1);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 6);
    fx_finish(&fx);
}

static void a_large_append_gets_the_time_of_a_slow_link(void **state)
{
    enum { BYTES = 1000000, BEATS = BYTES / FX_BEAT };
    struct fx fx;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 1, BYTES);
    fx_step(&fx, &(struct raft_event){.type = RAFT_EVENT_SENT,
                                      .sent = {.peer = 2,
                                               .id = fx_batch_for(&fx, 2)->replicate.id,
                                               .last = 2,
                                               .bytes = BYTES}});
    int beats = 0;
    for (; fx_peer(&fx, 2)->state == RAFT_PROGRESS_REPLICATE && beats < 2 * BEATS; beats++) {
        fx_pass(&fx, FX_BEAT);
    }
    assert_in_range(beats, BEATS, BEATS + 3);
    fx_finish(&fx);
}

/* A peer with a slow disk reports that it has all entries: nothing is sent again. */
static void a_slow_disk_does_not_cause_repetition(void **state)
{
    struct fx fx;
    struct raft_message reply = {.type = RAFT_MESSAGE_APPEND_REPLY,
                                 .from = 2,
                                 .term = 2,
                                 .append_reply = {.ok = true, .index = 1, .last = 6}};

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 5, 1);
    (void)send_up_to(&fx, 6);
    for (int i = 0; i < 20; i++) {
        fx_pass(&fx, FX_BEAT);
        reply.id = fx_batch_for(&fx, 2)->replicate.id;
        fx_receive(&fx, reply);
        assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_REPLICATE);
    }
    reply.append_reply.last = 5;
    fx_receive(&fx, reply);
    fx_pass(&fx, 2 * FX_BEAT);
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_PROBE);
    fx_finish(&fx);
}

/* The leader goes back by whole terms, until both logs agree. */
static void test_backtracking_by_terms(void **state)
{
    struct fx fx;
    const raft_term log[] = {1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 0};
    struct raft_effect batch;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 6, log);
    fx_lead(&fx);
    batch = *fx_batch_for(&fx, 2);
    assert_int_equal(batch.replicate.prev_index, 10);
    refuse(&fx, 2, batch.replicate.id,
           (struct raft_append_reply){.index = 10, .hint_index = 10, .hint_term = 3});
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 3);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_term, 1);
    refuse(&fx, 2, batch.replicate.id, /* An old refusal, of another index. */
           (struct raft_append_reply){.index = 10, .hint_index = 1, .hint_term = 1});
    assert_int_equal(fx_peer(&fx, 2)->next, 4);
    fx_finish(&fx);
}

/* A peer in state "probe" that does not reply gets only heartbeats. After its reply it gets entries
 * at once. */
static void a_silent_peer_gets_no_entries(void **state)
{
    struct fx fx;
    struct raft_effect batch;

    (void)state;
    fx_lead_with_peer(&fx);
    for (int i = 0; i < 12; i++) {
        fx_pass(&fx, FX_BEAT);
        batch = *fx_batch_for(&fx, 3);
        fx_answer_batch(&fx, &batch, batch.replicate.last_max);
    }
    assert_int_equal(batch.replicate.prev_index, 0);
    assert_int_equal(batch.replicate.last_max, 0);
    fx_propose(&fx, 1, 1);
    assert_null(fx_batch_for(&fx, 3));
    refuse(&fx, 3, batch.replicate.id, (struct raft_append_reply){.index = 0});
    assert_int_equal(fx_batch_for(&fx, 3)->replicate.last_max, 2);
    fx_finish(&fx);
}

/* Such a heartbeat refers to the entry before next. */
static void a_silent_peer_is_probed_at_next(void **state)
{
    const raft_term log[] = {1, 1, 0};
    struct fx fx;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, log);
    fx_lead(&fx);
    for (int i = 0; i < 12; i++) {
        struct raft_effect batch = *fx_batch_for(&fx, 3);
        fx_answer_batch(&fx, &batch, batch.replicate.last_max);
        fx_pass(&fx, FX_BEAT);
    }
    assert_int_equal(fx_peer(&fx, 3)->next, 3);
    assert_int_equal(fx_batch_for(&fx, 3)->replicate.prev_index, 2);
    assert_int_equal(fx_batch_for(&fx, 3)->replicate.last_max, 2);
    fx_finish(&fx);
}

static void a_probe_without_entries_is_a_heartbeat(void **state)
{
    struct fx fx;
    struct raft_effect batch;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 1, 1);
    (void)fx_carry(&fx, 2);
    fx_step(&fx, &(struct raft_event){.type = RAFT_EVENT_UNREACHABLE, .unreachable.peer = 2});
    fx_pass(&fx, FX_BEAT);
    batch = *fx_batch_for(&fx, 2);
    assert_int_equal(batch.replicate.prev_index, 2);
    assert_int_equal(batch.replicate.last_max, 2);
    fx_answer_batch(&fx, &batch, 2);
    assert_false(fx_showed(&fx, RAFT_SUBSTATE_SENT_ENTRIES));
    assert_int_equal(fx.status.substate, RAFT_SUBSTATE_SENT_HEARTBEAT);
    for (int i = 0; i < 12; i++) {
        fx_pass(&fx, FX_BEAT);
        batch = *fx_batch_for(&fx, 2);
        fx_answer_batch(&fx, &batch, batch.replicate.last_max);
    }
    assert_int_equal(batch.replicate.prev_index, 2); /* Also when the peer does not reply. */
    fx_finish(&fx);
}

/* If the follower accepts a part of a probe, the next part follows, still one at a time. */
static void a_probe_may_be_accepted_in_part(void **state)
{
    struct fx fx;
    struct raft_effect batch;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 5, 1);
    fx_step(&fx, &(struct raft_event){.type = RAFT_EVENT_UNREACHABLE, .unreachable.peer = 2});
    fx_pass(&fx, FX_BEAT);
    batch = *fx_batch_for(&fx, 2);
    fx_answer_batch(&fx, &batch, 6);
    fx_ack(&fx, 2, batch.replicate.id, 3);
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_PROBE);
    batch = *fx_batch_for(&fx, 2);
    assert_int_equal(batch.replicate.prev_index, 3);
    fx_answer_batch(&fx, &batch, 6);
    /* It accepted nothing new, so the leader waits for the heartbeat. */
    fx_ack(&fx, 2, batch.replicate.id, 3);
    assert_null(fx_batch_for(&fx, 2));
    fx_ack(&fx, 2, batch.replicate.id, 6);
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_REPLICATE);
    fx_finish(&fx);
}

/* The next heartbeat tries again; other peers are not affected. */
static void an_unreachable_peer_is_probed_again(void **state)
{
    struct fx fx;
    struct raft_event event = {.type = RAFT_EVENT_UNREACHABLE, .unreachable.peer = 2};

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 1, 1);
    fx_step(&fx, &event);
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_PROBE);
    assert_int_equal(fx_peer(&fx, 2)->next, 2);
    assert_null(fx_batch_for(&fx, 2));
    fx_step(&fx, &event);
    assert_int_equal(fx_peer(&fx, 2)->next, 2);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 2);
    assert_non_null(fx_batch_for(&fx, 3));
    event.unreachable.peer = 77;
    fx_step(&fx, &event);
    fx_finish(&fx);
}

/* The host sent nothing: the core tries again with the next heartbeat, not at once. */
static void a_batch_without_entries_waits_for_a_heartbeat(void **state)
{
    struct fx fx;
    struct raft_effect batch;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 2, 1);
    batch = *fx_batch_for(&fx, 2);
    fx_answer_batch(&fx, &batch, batch.replicate.prev_index);
    assert_null(fx_batch_for(&fx, 2));
    fx_propose(&fx, 2, 1);
    assert_null(fx_batch_for(&fx, 2));
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 5);
    batch = *fx_batch_for(&fx, 2);
    fx_pass(&fx, FX_T); /* The host did not answer, so the core requests a new batch. */
    assert_int_not_equal(fx_batch_for(&fx, 2)->replicate.id, batch.replicate.id);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 5);
    fx_finish(&fx);
}

static void replies_that_lack_the_entries_do_not_delay_repetition(void **state)
{
    struct fx fx;
    struct raft_message reply = {.type = RAFT_MESSAGE_APPEND_REPLY,
                                 .from = 2,
                                 .term = 2,
                                 .append_reply = {.ok = true, .index = 1, .last = 1}};

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 5, 1);
    (void)send_up_to(&fx, 6);
    fx_pass(&fx, FX_BEAT);
    reply.id = fx_batch_for(&fx, 2)->replicate.id;
    fx_receive(&fx, reply);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_PROBE);
    fx_finish(&fx);
}

static void a_long_round_trip_delays_repetition(void **state)
{
    struct fx fx;

    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 1, 1);
    uint64_t id = send_up_to(&fx, 2).replicate.id;
    fx.now += 3 * FX_BEAT;
    fx_ack(&fx, 2, id, 2);

    fx_propose(&fx, 1, 1);
    (void)send_up_to(&fx, 3);
    fx_pass(&fx, 2 * FX_BEAT);
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_REPLICATE);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(next_moves_when_entries_were_sent),
        cmocka_unit_test(appends_in_flight_are_limited),
        cmocka_unit_test(test_late_replies_change_nothing),
        cmocka_unit_test(a_rejection_starts_a_probe),
        cmocka_unit_test(a_hint_without_a_term_is_trusted),
        cmocka_unit_test(next_never_falls_below_match),
        cmocka_unit_test(lost_appends_are_sent_again),
        cmocka_unit_test(a_large_append_gets_the_time_of_a_slow_link),
        cmocka_unit_test(a_slow_disk_does_not_cause_repetition),
        cmocka_unit_test(test_backtracking_by_terms),
        cmocka_unit_test(a_silent_peer_gets_no_entries),
        cmocka_unit_test(a_silent_peer_is_probed_at_next),
        cmocka_unit_test(a_probe_without_entries_is_a_heartbeat),
        cmocka_unit_test(a_probe_may_be_accepted_in_part),
        cmocka_unit_test(an_unreachable_peer_is_probed_again),
        cmocka_unit_test(a_batch_without_entries_waits_for_a_heartbeat),
        cmocka_unit_test(replies_that_lack_the_entries_do_not_delay_repetition),
        cmocka_unit_test(a_long_round_trip_delays_repetition),
    };

    return cmocka_run_group_tests_name("raft_progress", tests, nullptr, nullptr);
}
