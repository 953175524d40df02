/* SPDX-License-Identifier: MIT
 *
 * How the core of a leader handles snapshots: which peer gets an offer and for how long, and
 * compactions while entries are being sent.
 */
#include "unit/library/raft/raft_fixture.h"

/* A leader of term 3 of three nodes, with ten entries that peer 2 has. Peer 3 has not replied yet.
 * The log begins at first, and the snapshot is at entry 10. */
static void start_leader(struct fx *fx, raft_index first)
{
    const raft_term six[] = {1, 1, 2, 2, 2, 2, 0};
    fx_init(fx, 1, 3);
    fx_start(fx, 2, six);
    fx_lead(fx);
    fx_carry(fx, 2);
    fx_persist_all(fx);
    for (int i = 0; i < 3; i++) {
        fx_propose(fx, 1, 1);
        fx_carry(fx, 2);
        fx_persist_all(fx);
    }
    assert_int_equal(fx->status.commit, 10);
    fx_take(fx, 10, first);
}

/* Sends the refusal of a peer that has entries up to `last`. */
static void refuse(struct fx *fx, raft_id from, raft_index prev, raft_index hint, raft_term term)
{
    fx_receive(
        fx,
        (struct raft_message){
            .type = RAFT_MESSAGE_APPEND_REPLY,
            .from = from,
            .term = fx->status.term,
            .id = fx->raft->next_id - 1,
            .append_reply = {
                .ok = false, .index = prev, .hint_index = hint, .hint_term = term, .last = hint}});
}

/* A leader that offers its snapshot to peer 3, whose log is empty. */
static void start_offer(struct fx *fx)
{
    start_leader(fx, 9);
    refuse(fx, 3, fx_peer(fx, 3)->next - 1, 0, 0);
    assert_int_equal(fx_peer(fx, 3)->state, RAFT_PROGRESS_SNAPSHOT);
}

static void a_peer_behind_the_log_is_offered_the_snapshot(void **state)
{
    struct fx fx;
    (void)state;
    start_offer(&fx);
    const struct raft_effect *offer = fx_sent_to(&fx, 3);
    assert_non_null(offer);
    assert_int_equal(offer->send.message.type, RAFT_MESSAGE_SNAPSHOT);
    assert_int_equal(offer->send.message.snapshot.index, 10);
    assert_int_equal(offer->send.message.snapshot.term, 3);
    assert_int_equal(offer->send.message.snapshot.bytes, 100);
    assert_null(fx_batch_for(&fx, 3));
    uint64_t former = offer->send.message.id;
    fx_pass(&fx, FX_BEAT); /* instead of a heartbeat */
    assert_int_equal(fx_sent_to(&fx, 3)->send.message.type, RAFT_MESSAGE_SNAPSHOT);
    assert_true(fx_sent_to(&fx, 3)->send.message.id > former);
    assert_null(fx_batch_for(&fx, 3));
    assert_non_null(fx_batch_for(&fx, 2));
    fx_finish(&fx);
}

/* A peer that needs an entry at first or later is served from the log. */
static void a_peer_within_the_log_gets_no_snapshot(void **state)
{
    struct fx fx;
    (void)state;
    start_leader(&fx, 5);
    refuse(&fx, 3, 6, 4, 2);
    assert_int_equal(fx_peer(&fx, 3)->state, RAFT_PROGRESS_PROBE);
    assert_int_equal(fx_peer(&fx, 3)->next, 5);
    assert_int_equal(fx_batch_for(&fx, 3)->replicate.prev_index, 4);
    assert_int_equal(fx_batch_for(&fx, 3)->replicate.prev_term, 2);
    fx_finish(&fx);
}

/* Any reply that shows that the log is sufficient ends the offer. */
static void any_reply_that_reaches_the_log_ends_the_offer(void **state)
{
    for (raft_index reached = 8; reached <= 10; reached++) {
        struct fx fx;
        (void)state;
        start_offer(&fx);
        fx_ack(&fx, 3, fx.raft->next_id - 1, 4); /* the peer still has entries up to 4 */
        assert_int_equal(fx_peer(&fx, 3)->state, RAFT_PROGRESS_SNAPSHOT);
        assert_int_equal(fx_peer(&fx, 3)->match, 4);
        fx_ack(&fx, 3, fx.raft->next_id - 1, reached);
        assert_int_equal(fx_peer(&fx, 3)->match, reached);
        assert_int_equal(fx_peer(&fx, 3)->state, RAFT_PROGRESS_REPLICATE);
        assert_int_equal(fx_peer(&fx, 3)->next, reached + 1);
        fx_finish(&fx);
    }
}

/* Answers to older appends neither end the offer nor move next back. */
static void a_refusal_during_the_offer_changes_nothing(void **state)
{
    struct fx fx;
    (void)state;
    start_offer(&fx);
    raft_index next = fx_peer(&fx, 3)->next;
    for (raft_index prev = 0; prev <= 10; prev++) {
        refuse(&fx, 3, prev, 0, 0);
        assert_int_equal(fx_peer(&fx, 3)->state, RAFT_PROGRESS_SNAPSHOT);
        assert_int_equal(fx_peer(&fx, 3)->next, next);
    }
    fx_finish(&fx);
}

/* A read needs only replies from the peers, so its heartbeat must not refer to an entry that the
 * peer has rejected. */
static void a_read_sends_no_heartbeat_that_was_rejected(void **state)
{
    struct fx fx;
    struct raft_event read = {.type = RAFT_EVENT_READ, .read = {.id = 1}};
    (void)state;
    start_leader(&fx, 5);
    refuse(&fx, 3, 6, 4, 2); /* Entry 4 is next, and the log is compacted. */
    struct raft_effect batch = *fx_batch_for(&fx, 3);
    fx_answer_batch(&fx, &batch, batch.replicate.last_max);
    fx_propose(&fx, 1, 1);
    fx_carry(&fx, 2);
    fx_persist_all(&fx);
    fx_take(&fx, 11, 6);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx_peer(&fx, 3)->state, RAFT_PROGRESS_SNAPSHOT);
    assert_int_equal(fx_peer(&fx, 3)->next, 5);
    fx_step(&fx, &read);
    assert_int_equal(fx_batch_for(&fx, 3)->replicate.prev_index, 0);
    fx_ack(&fx, 3, fx_batch_for(&fx, 3)->replicate.id, 0);
    const struct raft_effect *answer = fx_find(&fx, RAFT_EFFECT_READ, 0);
    assert_non_null(answer);
    assert_int_equal(answer->read.index, 11);
    fx_finish(&fx);
}

/* A newer snapshot replaces the offered one. A peer that has installed the older one continues with
 * the log, or with the newer snapshot. */
static void a_newer_snapshot_is_offered_next(void **state)
{
    struct fx fx;
    (void)state;
    start_offer(&fx);
    for (int i = 0; i < 4; i++) {
        fx_propose(&fx, 1, 1);
        fx_carry(&fx, 2);
        fx_persist_all(&fx);
    }
    fx_take(&fx, 13, 13);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx_sent_to(&fx, 3)->send.message.snapshot.index, 13);
    fx_ack(&fx, 3, fx.raft->next_id - 1, 10); /* the older one has been installed */
    assert_int_equal(fx_peer(&fx, 3)->state, RAFT_PROGRESS_SNAPSHOT);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx_sent_to(&fx, 3)->send.message.snapshot.index, 13);
    fx_ack(&fx, 3, fx.raft->next_id - 1, 13);
    assert_int_equal(fx_peer(&fx, 3)->state, RAFT_PROGRESS_REPLICATE);
    fx_finish(&fx);
}

/* A peer in state "replicate" lost its appends and needs entries that are compacted now. */
static void a_peer_that_falls_behind_gets_a_snapshot(void **state)
{
    struct fx fx;
    (void)state;
    start_leader(&fx, 9);
    for (int i = 0; i < 3; i++) { /* peer 3 does not reply; the others continue */
        fx_propose(&fx, 1, 1);
        fx_carry(&fx, 2);
        fx_persist_all(&fx);
    }
    fx_take(&fx, 13, 14);
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_REPLICATE);
    fx_propose(&fx, 1, 1);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 13);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_term, 3);
    fx_answer_batch(&fx, fx_batch_for(&fx, 2), 14);
    fx_persist_all(&fx);
    fx_finish(&fx);
}

/* A compaction removes entries while a batch waits to read them from disk: the host reports that it
 * sent nothing. */
static void an_open_batch_is_overtaken_by_a_compaction(void **state)
{
    struct fx fx;
    (void)state;
    start_leader(&fx, 5);
    refuse(&fx, 3, 6, 4, 2);
    struct raft_effect batch = *fx_batch_for(&fx, 3);
    for (int i = 0; i < 2; i++) {
        fx_propose(&fx, 1, 1);
        fx_carry(&fx, 2);
        fx_persist_all(&fx);
    }
    fx_take(&fx, 12, 13);
    fx_answer_batch(&fx, &batch, batch.replicate.prev_index);
    assert_int_equal(fx_peer(&fx, 3)->state, RAFT_PROGRESS_PROBE);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx_peer(&fx, 3)->state, RAFT_PROGRESS_SNAPSHOT);
    assert_int_equal(fx_sent_to(&fx, 3)->send.message.snapshot.index, 12);
    fx_finish(&fx);
}

/* An unreachable peer is probed again and then gets the offer again. */
static void an_unreachable_peer_gets_the_offer_again(void **state)
{
    struct fx fx;
    struct raft_event event = {.type = RAFT_EVENT_UNREACHABLE, .unreachable = {.peer = 3}};
    (void)state;
    start_offer(&fx);
    fx_step(&fx, &event);
    assert_int_equal(fx_peer(&fx, 3)->state, RAFT_PROGRESS_PROBE);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx_peer(&fx, 3)->state, RAFT_PROGRESS_SNAPSHOT);
    fx_finish(&fx);
}

/* Entries before the log are committed; their terms are not needed. */
static void a_new_leader_may_have_only_a_snapshot(void **state)
{
    struct fx fx;
    (void)state;
    const raft_term five[] = {1, 1, 2, 2, 2, 0};
    fx_init(&fx, 1, 3);
    fx.disk.commit = 5;
    fx_start(&fx, 2, five);
    fx_take(&fx, 5, 6);
    fx_boot(&fx, false, FX_NONCE);
    fx_lead(&fx);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_index, 5);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.prev_term, 2);
    fx_carry(&fx, 2);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.commit, 6);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_peer_behind_the_log_is_offered_the_snapshot),
        cmocka_unit_test(a_peer_within_the_log_gets_no_snapshot),
        cmocka_unit_test(any_reply_that_reaches_the_log_ends_the_offer),
        cmocka_unit_test(a_refusal_during_the_offer_changes_nothing),
        cmocka_unit_test(a_read_sends_no_heartbeat_that_was_rejected),
        cmocka_unit_test(a_newer_snapshot_is_offered_next),
        cmocka_unit_test(a_peer_that_falls_behind_gets_a_snapshot),
        cmocka_unit_test(an_open_batch_is_overtaken_by_a_compaction),
        cmocka_unit_test(an_unreachable_peer_gets_the_offer_again),
        cmocka_unit_test(a_new_leader_may_have_only_a_snapshot),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
