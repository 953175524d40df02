/* SPDX-License-Identifier: MIT
 *
 * Full disks: a node reports that its disk is full, and a leader without space transfers leadership
 * to a node that has space. When there is space again, all nodes continue without help.
 */
#include "unit/library/raft/raft_fixture.h"

static void beat_reply(struct fx *fx, raft_id from, bool full)
{
    fx_receive(fx, (struct raft_message){
                       .type = RAFT_MESSAGE_APPEND_REPLY,
                       .from = from,
                       .term = fx->status.term,
                       .id = fx->raft->next_id - 1,
                       .append_reply = {
                           .ok = true, .index = fx->log.last, .last = fx->log.last, .full = full}});
}

static bool is_ordered(const struct fx *fx, raft_id to)
{
    const struct raft_effect *effect = fx_sent_to(fx, to);

    return effect != nullptr && effect->send.message.type == RAFT_MESSAGE_TIMEOUT_NOW;
}

static void replies_report_a_full_disk(void **state)
{
    struct fx fx;
    const raft_term more[] = {3, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 3, nullptr);
    fx_append(&fx, 2, 3, (struct raft_append){.prev_index = 0}, nullptr);
    assert_false(fx_sent_to(&fx, 2)->send.message.append_reply.full);
    fx_plain(&fx, RAFT_EVENT_SPACE_GONE);
    fx_append(&fx, 2, 3, (struct raft_append){.prev_index = 0}, more);
    assert_true(fx_sent_to(&fx, 2)->send.message.append_reply.full);
    assert_int_equal(fx_sent_to(&fx, 2)->send.message.append_reply.index, 0);
    fx_append(&fx, 2, 3, (struct raft_append){.prev_index = 7, .prev_term = 3}, nullptr);
    assert_false(fx_sent_to(&fx, 2)->send.message.append_reply.ok);
    assert_true(fx_sent_to(&fx, 2)->send.message.append_reply.full);
    fx_plain(&fx, RAFT_EVENT_SPACE_BACK);
    fx_append(&fx, 2, 3, (struct raft_append){.prev_index = 0}, more);
    assert_false(fx_sent_to(&fx, 2)->send.message.append_reply.full);
    fx_persist_all(&fx);
    assert_int_equal(fx.disk.log.last, 1);
    fx_finish(&fx);
}

static void test_a_leader_without_space_transfers_leadership(void **state)
{
    struct fx fx;

    (void)state;
    fx_lead_with_peer(&fx);
    beat_reply(&fx, 3, false);
    fx_plain(&fx, RAFT_EVENT_SPACE_GONE);
    assert_true(fx_traced(&fx, RAFT_TRACE_TRANSFER_STARTED));
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_TRANSFER), 0); /* No user requested this transfer. */
    assert_int_equal(fx.status.transferee, 2);
    assert_true(is_ordered(&fx, 2));
    fx_vote(&fx, 2, 3, (struct raft_vote){.transfer = true, .last_index = 1, .last_term = 2});
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_finish(&fx);
}

static void test_no_transfer_without_a_majority_with_space(void **state)
{
    struct fx fx;

    (void)state;
    fx_lead_with_peer(&fx);
    beat_reply(&fx, 2, true);
    beat_reply(&fx, 3, false);
    fx_propose(&fx, 2, 1);
    fx_persist_all(&fx);
    fx_ack(&fx, 2, fx.raft->next_id - 1, 3);
    beat_reply(&fx, 2, true); /* It has more entries, but no space. */
    fx_plain(&fx, RAFT_EVENT_SPACE_GONE);
    assert_int_equal(fx.status.transferee, 0); /* Only n3 has space: no majority. */
    fx_finish(&fx);

    fx_lead_with_peer(&fx); /* n3 has never replied. */
    beat_reply(&fx, 2, false);
    fx_plain(&fx, RAFT_EVENT_SPACE_GONE);
    assert_int_equal(fx.status.transferee, 0);
    fx_finish(&fx);
}

/* The leader stays until a majority has space. */
static void test_a_leader_waits_until_a_majority_has_space(void **state)
{
    struct fx fx;

    (void)state;
    fx_lead_with_peer(&fx);
    beat_reply(&fx, 2, true);
    beat_reply(&fx, 3, true);
    fx_plain(&fx, RAFT_EVENT_SPACE_GONE);
    for (int i = 0; i < 20; i++) {
        fx_pass(&fx, FX_BEAT);
        beat_reply(&fx, 2, true);
        beat_reply(&fx, 3, true);
        assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
        assert_int_equal(fx.status.transferee, 0);
    }
    fx_propose(&fx, 1, 1);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_PROPOSED, 0)->proposed.refusal,
                     RAFT_REFUSAL_DISK_FULL);
    beat_reply(&fx, 3, false);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx.status.transferee, 0); /* No other node with space could vote for it. */
    beat_reply(&fx, 2, false);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx.status.transferee, 2);
    assert_true(is_ordered(&fx, 2));
    fx_finish(&fx);
}

/* Of five nodes, two without space do not prevent a transfer, but they are not chosen. */
static void test_the_target_has_space_and_the_longest_log(void **state)
{
    struct fx fx;

    (void)state;
    fx_init(&fx, 1, 5);
    fx_start(&fx, 1, nullptr);
    fx_lead(&fx);
    fx_persist_all(&fx);
    beat_reply(&fx, 2, true);
    beat_reply(&fx, 3, false);
    beat_reply(&fx, 4, false);
    fx_plain(&fx, RAFT_EVENT_SPACE_GONE);
    assert_int_equal(fx.status.transferee, 0);
    fx_ack(&fx, 5, fx.raft->next_id - 1, 0); /* It has space, but no entries yet. */
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx.status.transferee, 3);
    fx_finish(&fx);
}

/* TimeoutNow may be lost: the transfer is aborted and repeated. It ends when the leader has space
 * itself. */
static void test_a_lost_transfer_is_repeated(void **state)
{
    struct fx fx;
    uint32_t orders = 0;

    (void)state;
    fx_lead_with_peer(&fx);
    beat_reply(&fx, 3, false);
    fx_plain(&fx, RAFT_EVENT_SPACE_GONE);
    for (int i = 0; i < 30; i++) {
        beat_reply(&fx, 2, false);
        beat_reply(&fx, 3, false);
        fx.now = fx.deadline;
        fx_plain(&fx, RAFT_EVENT_TIME);
        orders += is_ordered(&fx, 2);
    }
    assert_true(orders >= 20);
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    fx_plain(&fx, RAFT_EVENT_SPACE_BACK);
    /* The leader has space, so there is no reason for a transfer. */
    assert_int_equal(fx.status.transferee, 0);
    for (int i = 0; i < 20; i++) {
        fx_pass(&fx, FX_BEAT);
        beat_reply(&fx, 2, false);
        assert_int_equal(fx.status.transferee, 0);
    }
    fx_propose(&fx, 1, 1);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_PROPOSED, 0)->proposed.refusal, RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

/* A transfer that a user requests without a target also prefers a node with space. */
static void a_transfer_prefers_a_peer_with_disk_space(void **state)
{
    struct fx fx;
    struct raft_event transfer = {.type = RAFT_EVENT_TRANSFER};

    (void)state;
    fx_lead_with_peer(&fx);
    beat_reply(&fx, 2, true);
    beat_reply(&fx, 3, false);
    fx_step(&fx, &transfer);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_TRANSFER, 0)->transfer.to, 3);
    fx_finish(&fx);
}

static enum raft_refusal propose(struct fx *fx, bool frees_space)
{
    const struct raft_entry entry = {.type = RAFT_ENTRY_COMMAND, .bytes = 1};
    struct raft_event event = {.type = RAFT_EVENT_PROPOSE, .propose = {&entry, 1, frees_space}};
    fx_step(fx, &event);
    return fx_find(fx, RAFT_EFFECT_PROPOSED, 0)->proposed.refusal;
}

static void without_a_majority_with_room_only_what_frees_space_is_accepted(void **state)
{
    struct fx fx;

    (void)state;
    fx_lead_with_peer(&fx);
    beat_reply(&fx, 2, true);
    beat_reply(&fx, 3, true);
    assert_int_equal(propose(&fx, false), RAFT_REFUSAL_DISK_FULL);
    assert_int_equal(propose(&fx, true), RAFT_REFUSAL_NONE);
    assert_non_null(fx_batch_for(&fx, 2));
    beat_reply(&fx, 3, false);
    assert_int_equal(propose(&fx, false), RAFT_REFUSAL_NONE);
    fx_plain(&fx, RAFT_EVENT_SPACE_LOW);
    assert_true(fx.status.disk_full);
    assert_int_equal(propose(&fx, false), RAFT_REFUSAL_DISK_FULL);
    assert_int_equal(propose(&fx, true), RAFT_REFUSAL_NONE);
    fx_plain(&fx, RAFT_EVENT_SPACE_GONE);
    assert_int_equal(propose(&fx, true), RAFT_REFUSAL_DISK_FULL);
    fx_finish(&fx);
}

/* The full peer may never store it, and each entry would take a message that no client gets. */
static void a_commit_that_needs_a_full_peer_has_one_entry(void **state)
{
    struct fx fx;
    const struct raft_entry two[2] = {{.type = RAFT_ENTRY_COMMAND}, {.type = RAFT_ENTRY_COMMAND}};
    struct raft_event batch = {.type = RAFT_EVENT_PROPOSE, .propose = {two, 2, true}};

    (void)state;
    fx_lead_with_peer(&fx);
    beat_reply(&fx, 2, true);
    beat_reply(&fx, 3, true);
    fx_step(&fx, &batch);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_PROPOSED, 0)->proposed.refusal,
                     RAFT_REFUSAL_DISK_FULL);
    assert_int_equal(propose(&fx, true), RAFT_REFUSAL_NONE);
    assert_int_equal(propose(&fx, true), RAFT_REFUSAL_DISK_FULL);

    fx_persist_all(&fx);
    beat_reply(&fx, 2, true);
    assert_int_equal(propose(&fx, true), RAFT_REFUSAL_NONE);

    /* With a majority that has room, there is no such limit. */
    beat_reply(&fx, 3, false);
    assert_int_equal(propose(&fx, true), RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

static void a_full_peer_gets_entries_only_when_a_commit_needs_it(void **state)
{
    struct fx fx;

    (void)state;
    fx_lead_with_peer(&fx);
    beat_reply(&fx, 2, true);
    beat_reply(&fx, 3, false);
    assert_int_equal(propose(&fx, false), RAFT_REFUSAL_NONE);
    assert_null(fx_batch_for(&fx, 2));
    fx_persist_all(&fx);
    beat_reply(&fx, 3, true); /* It has the new entry, and is needed for the next one. */
    assert_int_equal(propose(&fx, true), RAFT_REFUSAL_NONE);
    assert_null(fx_batch_for(&fx, 2));
    fx_plain(&fx, RAFT_EVENT_SPACE_GONE);
    fx_pass(&fx, FX_BEAT);
    assert_int_equal(fx.raft->peers[0].batch_last, fx.log.last);
    fx_finish(&fx);
}

static void a_node_with_a_reserve_stores_entries_and_campaigns(void **state)
{
    struct fx fx;
    const raft_term more[] = {3, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 3, nullptr);
    fx_plain(&fx, RAFT_EVENT_SPACE_LOW);
    fx_append(&fx, 2, 3, (struct raft_append){.prev_index = 0}, more);
    assert_true(fx_sent_to(&fx, 2)->send.message.append_reply.full);
    fx_persist_all(&fx);
    assert_int_equal(fx.disk.log.last, 1);
    fx_time_out(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replies_report_a_full_disk),
        cmocka_unit_test(without_a_majority_with_room_only_what_frees_space_is_accepted),
        cmocka_unit_test(a_commit_that_needs_a_full_peer_has_one_entry),
        cmocka_unit_test(a_full_peer_gets_entries_only_when_a_commit_needs_it),
        cmocka_unit_test(a_node_with_a_reserve_stores_entries_and_campaigns),
        cmocka_unit_test(test_a_leader_without_space_transfers_leadership),
        cmocka_unit_test(test_no_transfer_without_a_majority_with_space),
        cmocka_unit_test(test_a_leader_waits_until_a_majority_has_space),
        cmocka_unit_test(test_the_target_has_space_and_the_longest_log),
        cmocka_unit_test(test_a_lost_transfer_is_repeated),
        cmocka_unit_test(a_transfer_prefers_a_peer_with_disk_space),
    };

    return cmocka_run_group_tests_name("raft_storage", tests, nullptr, nullptr);
}
