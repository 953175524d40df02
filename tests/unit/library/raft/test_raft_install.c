/* SPDX-License-Identifier: MIT
 *
 * How the core of a follower handles snapshots: replies to offers, installs and the entries that
 * they keep, and restarts.
 */
#include "unit/library/raft/raft_fixture.h"

static const raft_term five[] = {1, 1, 2, 2, 2, 0};

/* A follower of three, term 2, log [1 1 2 2 2], all of it committed when `commit` is 5. */
static void start_follower(struct fx *fx, raft_index commit)
{
    fx_init(fx, 2, 3);
    fx->disk.commit = commit;
    fx_start(fx, 2, five);
}

static const struct raft_append_reply *find_reply(const struct fx *fx, raft_id to)
{
    assert_non_null(fx_sent_to(fx, to));
    assert_int_equal(fx_sent_to(fx, to)->send.message.type, RAFT_MESSAGE_APPEND_REPLY);
    return &fx_sent_to(fx, to)->send.message.append_reply;
}

static void an_offered_snapshot_is_fetched(void **state)
{
    struct fx fx;
    (void)state;
    start_follower(&fx, 2);
    raft_time timer = fx.status.election_deadline;
    fx.now += 1000;
    fx_offer(&fx, 1, 2, fx_snapshot(20, 2));
    const struct raft_effect *fetch = fx_find(&fx, RAFT_EFFECT_FETCH, 0);
    assert_non_null(fetch);
    assert_int_equal(fetch->fetch.from, 1);
    assert_int_equal(fetch->fetch.snapshot.index, 20);
    assert_int_equal(fetch->fetch.snapshot.checksum, 20);
    assert_true(find_reply(&fx, 1)->ok);
    assert_int_equal(find_reply(&fx, 1)->index, 2); /* the commit index, not the end of the log */
    assert_int_equal(find_reply(&fx, 1)->hint_index, 2);
    assert_int_equal(find_reply(&fx, 1)->hint_term, raft_term_at(fx.raft, 2));
    assert_int_not_equal(find_reply(&fx, 1)->hint_term, 0);
    assert_true(fx_showed(&fx, RAFT_SUBSTATE_INSTALLING_SNAPSHOT));
    assert_int_equal(fx.status.leader, 1);
    assert_true(fx.status.election_deadline > timer); /* an offer is a heartbeat */
    fx_offer(&fx, 1, 2, fx_snapshot(20, 2));
    assert_non_null(fx_find(&fx, RAFT_EFFECT_FETCH, 0));
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_PERSIST), 0);
    fx_finish(&fx);
}
static void an_offer_below_commit_is_not_fetched(void **state)
{
    struct fx fx;
    (void)state;
    start_follower(&fx, 5);
    fx_offer(&fx, 1, 2, fx_snapshot(4, 2));
    assert_null(fx_find(&fx, RAFT_EFFECT_FETCH, 0));
    assert_int_equal(find_reply(&fx, 1)->index, 5);
    fx_offer(&fx, 1, 2, fx_snapshot(5, 2));
    assert_null(fx_find(&fx, RAFT_EFFECT_FETCH, 0));
    fx_arrive(&fx, fx_snapshot(5, 2));
    fx_arrive(&fx, fx_snapshot(3, 2));
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_PERSIST), 0);
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_RESTORE), 0);
    assert_int_equal(fx.status.commit, 5);
    fx_finish(&fx);
}

/* Entries that the log has are committed without a fetch, and later ones stay. */
static void an_offer_commits_entries_that_the_log_has(void **state)
{
    struct fx fx;
    (void)state;
    start_follower(&fx, 0);
    fx_offer(&fx, 1, 2, fx_snapshot(4, 2));
    assert_null(fx_find(&fx, RAFT_EFFECT_FETCH, 0));
    assert_int_equal(fx.status.commit, 4);
    assert_int_equal(fx.status.last, 5);
    assert_int_equal(find_reply(&fx, 1)->index, 4);
    fx_finish(&fx);
}

static void an_offer_that_contradicts_is_dropped(void **state)
{
    struct fx fx;
    (void)state;
    start_follower(&fx, 5);
    fx_offer(&fx, 1, 2, fx_snapshot(4, 1));
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_MALFORMED_DROPPED)->trace.b, 4); /* the entry */
    assert_null(fx_sent_to(&fx, 1));
    fx_offer(&fx, 1, 2, fx_snapshot(20, 3)); /* of a term after its sender's term */
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_MALFORMED_DROPPED)->trace.b, 0);
    fx_offer(&fx, 1, 2, fx_snapshot(0, 1));
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    fx_offer(&fx, 1, 2, fx_snapshot(2, 2));
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    assert_null(fx_sent_to(&fx, 1));
    fx_offer(&fx, 1, 2, fx_snapshot(20, 0));
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    fx_offer(&fx, 1, 2, (struct raft_snapshot){.index = 20, .term = 2});
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    fx_offer(&fx, 1, 2, fx_snapshot(20, 2));
    fx_offer(&fx, 3, 2, fx_snapshot(20, 2)); /* a term has one leader */
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    fx_finish(&fx);
}

static void the_reply_to_an_old_offer_has_the_current_term(void **state)
{
    struct fx fx;
    (void)state;
    start_follower(&fx, 2);
    fx_offer(&fx, 1, 1, fx_snapshot(20, 1));
    assert_null(fx_find(&fx, RAFT_EFFECT_FETCH, 0));
    assert_false(find_reply(&fx, 1)->ok);
    assert_int_equal(fx_sent_to(&fx, 1)->send.message.term, 2);
    assert_int_equal(fx.status.leader, 0);
    fx_finish(&fx);
}

static void a_snapshot_replaces_the_log(void **state)
{
    struct fx fx;
    const raft_term more[] = {3, 3, 0};
    (void)state;
    start_follower(&fx, 2);
    fx_offer(&fx, 1, 3, fx_snapshot(20, 2));
    fx_persist_all(&fx);
    fx_arrive(&fx, fx_snapshot(20, 2));
    assert_int_equal(fx.status.commit, 20);
    assert_int_equal(fx.status.last, 20);
    assert_int_equal(fx.status.last_term, 2);
    assert_int_equal(fx.status.first, 21);
    assert_int_equal(fx.status.snapshot.index, 20);
    assert_int_equal(raft_term_at(fx.raft, 20), 2);
    /* The part of the old log that belongs to the snapshot. */
    assert_int_equal(fx.status.durable, 2);
    assert_false(fx_find(&fx, RAFT_EFFECT_PERSIST, 0)->persist.keep_suffix);
    assert_non_null(fx_find(&fx, RAFT_EFFECT_RESTORE, 0));
    /* The log accepts entries after the snapshot before it is durable; the reply waits. */
    fx_append(&fx, 1, 3, (struct raft_append){.prev_index = 20, .prev_term = 2}, more);
    assert_int_equal(find_reply(&fx, 1)->index, 22);
    assert_int_equal(fx_sent_to(&fx, 1)->send.after,
                     fx_find(&fx, RAFT_EFFECT_PERSIST, 0)->persist.seq);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.durable, 22);
    fx_finish(&fx);
}

/* An acknowledgement of the snapshot waits for its persist. */
static void the_reply_waits_for_the_install(void **state)
{
    struct fx fx;
    (void)state;
    start_follower(&fx, 2);
    fx_offer(&fx, 1, 2, fx_snapshot(20, 2));
    fx_arrive(&fx, fx_snapshot(20, 2));
    fx_offer(&fx, 1, 2, fx_snapshot(20, 2));
    assert_null(fx_find(&fx, RAFT_EFFECT_FETCH, 0));
    assert_int_equal(find_reply(&fx, 1)->index, 2);
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 20, .prev_term = 2, .commit = 20},
              nullptr);
    assert_int_equal(find_reply(&fx, 1)->index, 2); /* the reply to a heartbeat does not wait */
    fx_persist_all(&fx);
    fx_offer(&fx, 1, 2, fx_snapshot(20, 2));
    assert_int_equal(find_reply(&fx, 1)->index, 20);
    fx_finish(&fx);
}

/* An acknowledgement of earlier entries waits too, because the entries themselves are not on
 * disk. */
static void a_reply_below_the_snapshot_waits_too(void **state)
{
    struct fx fx;
    const raft_term more[] = {2, 2, 0};
    (void)state;
    start_follower(&fx, 2);
    fx_offer(&fx, 1, 2, fx_snapshot(20, 2));
    fx_arrive(&fx, fx_snapshot(20, 2));
    uint64_t install = fx_find(&fx, RAFT_EFFECT_PERSIST, 0)->persist.seq;
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 9, .prev_term = 2}, more);
    assert_int_equal(find_reply(&fx, 1)->index, 11);
    assert_int_equal(fx_sent_to(&fx, 1)->send.after, install);
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 1, .prev_term = 1}, more);
    /* The first entry that was not committed before. */
    assert_int_equal(find_reply(&fx, 1)->index, 3);
    assert_int_equal(fx_sent_to(&fx, 1)->send.after, install);
    fx_finish(&fx);
}

/* Entries after the snapshot may already be acknowledged. */
static void matching_entries_after_a_snapshot_are_kept(void **state)
{
    struct fx fx;
    const raft_term more[] = {2, 2, 2, 0};
    (void)state;
    start_follower(&fx, 0);
    fx_offer(&fx, 1, 2, fx_snapshot(7, 2));
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 5, .prev_term = 2}, more);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.last, 8);
    fx_arrive(&fx, fx_snapshot(7, 2));
    assert_true(fx_find(&fx, RAFT_EFFECT_PERSIST, 0)->persist.keep_suffix);
    assert_int_equal(fx.status.last, 8);
    assert_int_equal(fx.status.commit, 7);
    assert_int_equal(fx.status.first, 8);
    assert_int_equal(fx.status.durable, 8);
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 8, .prev_term = 2}, more);
    /* This snapshot is not installed. */
    assert_false(fx_find(&fx, RAFT_EFFECT_PERSIST, 0)->persist.keep_suffix);
    fx_persist_all(&fx);
    fx_boot(&fx, false, FX_NONCE);
    assert_int_equal(fx.status.last, 11);
    fx_finish(&fx);
}

/* If the entries after the snapshot belong to another history, they are removed, also from open
 * writes. */
static void other_entries_after_a_snapshot_are_removed(void **state)
{
    struct fx fx;
    const raft_term more[] = {2, 2, 2, 0};
    (void)state;
    start_follower(&fx, 0);
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 5, .prev_term = 2}, more);
    fx_offer(&fx, 3, 4, fx_snapshot(7, 3));
    fx_arrive(&fx, fx_snapshot(7, 3));
    assert_false(fx_find(&fx, RAFT_EFFECT_PERSIST, 0)->persist.keep_suffix);
    assert_int_equal(fx.status.last, 7);
    assert_int_equal(fx.status.durable, 0);
    while (fx.queued > 1) {
        fx_persist_one(&fx);
        assert_int_equal(fx.status.durable, 0); /* the old entry 8 does not belong to this log */
    }
    fx_persist_all(&fx);
    assert_int_equal(fx.status.durable, 7);
    fx_boot(&fx, false, FX_NONCE);
    assert_int_equal(fx.status.last, 7);
    assert_int_equal(fx.status.last_term, 3);
    fx_finish(&fx);
}

/* Uncommitted entries are removed, configurations too. */
static void an_install_removes_an_uncommitted_configuration(void **state)
{
    struct fx fx;
    struct raft_config_at found;
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_RECEIVED};
    struct raft_config four;
    (void)state;
    start_follower(&fx, 0);
    raft_config_voters(&four, 4);
    raft_members_append(fx.raft, 5, &four);
    fx_offer(&fx, 1, 3, fx_snapshot(9, 3));
    event.received.snapshot = fx_snapshot(9, 3);
    event.received.config_index = 4;
    event.received.config = &fx.config;
    fx_step(&fx, &event);
    assert_true(raft_config_at(fx.raft, 9, &found));
    assert_int_equal(found.index, 4);
    assert_true(raft_config_equals(&found.config, &fx.config));
    assert_true(raft_config_equals(raft_members(fx.raft), &fx.config));
    assert_false(raft_config_at(fx.raft, 3, &found));
    fx_finish(&fx);
}

/* The same holds for a configuration after the snapshot, in a log that does not match it. */
static void an_install_removes_configurations_with_their_entries(void **state)
{
    struct fx fx;
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_RECEIVED};
    struct raft_config four;
    (void)state;
    start_follower(&fx, 0);
    raft_config_voters(&four, 4);
    raft_members_append(fx.raft, 5, &four);
    fx_offer(&fx, 1, 3, fx_snapshot(3, 3));
    event.received.snapshot = fx_snapshot(3, 3);
    event.received.config_index = 2;
    event.received.config = &fx.config;
    fx_step(&fx, &event);
    assert_int_equal(fx.status.last, 3);
    assert_true(raft_config_equals(raft_members(fx.raft), &fx.config));
    fx_finish(&fx);
}

/* A fetch changes nothing: the log accepts entries as before. */
static void entries_are_accepted_during_a_fetch(void **state)
{
    struct fx fx;
    const raft_term more[] = {2, 2, 0};
    (void)state;
    start_follower(&fx, 2);
    fx_offer(&fx, 1, 2, fx_snapshot(20, 2));
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 5, .prev_term = 2, .commit = 6}, more);
    assert_int_equal(find_reply(&fx, 1)->index, 7);
    assert_int_equal(fx.status.commit, 6);
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 20, .prev_term = 2}, more);
    assert_false(find_reply(&fx, 1)->ok); /* these entries are not in the log yet */
    fx_arrive(&fx, fx_snapshot(20, 2));
    assert_int_equal(fx.status.last, 20);
    fx_finish(&fx);
}

/* Before the install is durable, a crash could still remove the log, so the node must not
 * campaign. */
static void no_campaign_before_the_install_is_durable(void **state)
{
    struct fx fx;
    (void)state;
    start_follower(&fx, 2);
    fx_offer(&fx, 1, 2, fx_snapshot(20, 2));
    fx_arrive(&fx, fx_snapshot(20, 2));
    fx_time_out(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_plain(&fx, RAFT_EVENT_CAMPAIGN);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_persist_all(&fx);
    fx_time_out(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    assert_int_equal(fx_sent_to(&fx, 1)->send.message.vote.last_index, 20);
    fx_finish(&fx);
}

/* A fetch that never ends does not prevent a campaign. */
static void a_node_may_campaign_during_a_fetch(void **state)
{
    struct fx fx;
    (void)state;
    start_follower(&fx, 2);
    fx_offer(&fx, 1, 2, fx_snapshot(20, 2));
    fx_time_out(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    fx_arrive(&fx, fx_snapshot(20, 2)); /* too late; the next offer fetches it again */
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_RESTORE), 0);
    fx_finish(&fx);
}

/* An append of the first entry changes nothing below the snapshot. */
static void an_append_from_index_zero_after_a_compaction(void **state)
{
    struct fx fx;
    const raft_term same[] = {1, 1, 2, 2, 2, 2, 0};
    const raft_term other[] = {1, 1, 1, 0};
    (void)state;
    start_follower(&fx, 5);
    fx_take(&fx, 5, 6);
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 0}, same);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_PERSIST, 0)->persist.append_first, 6);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_PERSIST, 0)->persist.truncate, 0);
    assert_int_equal(find_reply(&fx, 1)->index, 6);
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 0}, other);
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_PERSIST), 0);
    assert_int_equal(fx.status.last, 6);
    fx_finish(&fx);
}

static void restart_from_a_snapshot(void **state)
{
    struct fx fx;
    const raft_term more[] = {2, 0};
    (void)state;
    start_follower(&fx, 5);
    fx_take(&fx, 5, 6);
    assert_int_equal(fx.status.first, 6);
    fx_boot(&fx, false, FX_NONCE);
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_APPLY), 0);
    assert_int_equal(fx.status.commit, 5);
    assert_int_equal(fx.status.last_term, 2);
    assert_int_equal(raft_term_at(fx.raft, 5), 2);
    assert_int_equal(raft_term_at(fx.raft, 4), 0);
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 5, .prev_term = 2}, more);
    assert_int_equal(find_reply(&fx, 1)->index, 6);
    fx_persist_all(&fx);
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 6, .prev_term = 2, .commit = 6},
              nullptr);
    fx_vote(&fx, 3, 3, (struct raft_vote){.last_index = 4, .last_term = 2});
    assert_false(fx_sent_to(&fx, 3)->send.message.vote_reply.granted);
    fx_boot(&fx, false, FX_NONCE);
    assert_int_equal(fx.status.last, 6);
    fx_finish(&fx);
}

/* An uncommitted entry directly after the snapshot is truncated. */
static void a_truncation_may_reach_the_snapshot(void **state)
{
    struct fx fx;
    const raft_term more[] = {2, 2, 0};
    const raft_term other[] = {4, 0};
    (void)state;
    start_follower(&fx, 5);
    fx_take(&fx, 5, 6);
    fx_append(&fx, 1, 2, (struct raft_append){.prev_index = 5, .prev_term = 2}, more);
    fx_append(&fx, 3, 4, (struct raft_append){.prev_index = 5, .prev_term = 2}, other);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_PERSIST, 0)->persist.truncate, 6);
    assert_int_equal(fx.status.last, 6);
    assert_int_equal(fx.status.last_term, 4);
    fx_persist_all(&fx);
    fx_boot(&fx, false, FX_NONCE);
    assert_int_equal(fx.status.last_term, 4);
    fx_finish(&fx);
}

static void a_received_snapshot_waits_for_room(void **state)
{
    struct fx fx;
    const raft_term more[] = {2, 0};
    (void)state;
    start_follower(&fx, 2);
    fx_offer(&fx, 1, 2, fx_snapshot(90, 2));
    for (raft_index i = 5; fx.queued < fx.limits.persists_max; i++) {
        fx_append(&fx, 1, 2, (struct raft_append){.prev_index = i, .prev_term = 2}, more);
    }
    fx_arrive(&fx, fx_snapshot(90, 2));
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_RESTORE), 0);
    fx_persist_one(&fx);
    fx_arrive(&fx, fx_snapshot(90, 2));
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_RESTORE), 1);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_offered_snapshot_is_fetched),
        cmocka_unit_test(an_offer_below_commit_is_not_fetched),
        cmocka_unit_test(an_offer_commits_entries_that_the_log_has),
        cmocka_unit_test(an_offer_that_contradicts_is_dropped),
        cmocka_unit_test(the_reply_to_an_old_offer_has_the_current_term),
        cmocka_unit_test(a_snapshot_replaces_the_log),
        cmocka_unit_test(the_reply_waits_for_the_install),
        cmocka_unit_test(a_reply_below_the_snapshot_waits_too),
        cmocka_unit_test(matching_entries_after_a_snapshot_are_kept),
        cmocka_unit_test(other_entries_after_a_snapshot_are_removed),
        cmocka_unit_test(an_install_removes_an_uncommitted_configuration),
        cmocka_unit_test(an_install_removes_configurations_with_their_entries),
        cmocka_unit_test(entries_are_accepted_during_a_fetch),
        cmocka_unit_test(no_campaign_before_the_install_is_durable),
        cmocka_unit_test(a_node_may_campaign_during_a_fetch),
        cmocka_unit_test(an_append_from_index_zero_after_a_compaction),
        cmocka_unit_test(restart_from_a_snapshot),
        cmocka_unit_test(a_truncation_may_reach_the_snapshot),
        cmocka_unit_test(a_received_snapshot_waits_for_room),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
