/* SPDX-License-Identifier: MIT
 *
 * A cluster without a founding: which packets get a stamp, and when its leader writes the founding.
 */
#include "node/internal.h"
#include "unit/library/node/node_stamps_fixture.h"

static struct raft_message requests[5]; /* the newest one to each node */

static void note_request(void *context, bool is_outgoing, const struct raft_message *message)
{
    (void)context;
    if (is_outgoing) {
        requests[message->to] = *message;
    }
}

/* Folder 0 is a node of an older version. */
static void acknowledge_as(raft_id id, uint64_t folder, raft_index last)
{
    const struct raft_message reply = {.type = RAFT_MESSAGE_APPEND_REPLY,
                                       .term = 2,
                                       .id = requests[id].id,
                                       .append_reply = {.ok = true, .index = last, .last = last}};
    deliver(id, (struct raft_stamp){.folder = folder}, as_message(reply));
}

/* The node leads three voters, and has committed entry 2 with n2. */
static void lead_without_founding(void)
{
    begin(3, (struct raft_node_options){.founded = 0});
    f->observer.message = note_request;
    deliver(2, (struct raft_stamp){0}, make_append(1, 1));
    raft_node_campaign(f->node);
    complete_all(f);
    deliver(2, (struct raft_stamp){0},
            as_message((struct raft_message){.type = RAFT_MESSAGE_VOTE_REPLY,
                                             .term = 2,
                                             .id = requests[2].id,
                                             .vote_reply.granted = true}));
    raft_node_advance(f->node, 1);
    acknowledge_as(2, 22, 2);
    run_until(1);
    assert_true(read_status().role == RAFT_ROLE_LEADER && read_status().commit == 2);
}

static bool is_founded_at(raft_time time)
{
    run_until(time);
    return raft_native_of(f->node)->folders.voter_folders.founding != 0;
}

static void the_founding_waits_until_each_voter_has_caught_up_with_its_folder(void **state)
{
    (void)state;
    lead_without_founding();
    acknowledge_as(3, 33, 1);
    assert_false(is_founded_at(2));
    acknowledge_as(3, 0, 2); /* The same process; its entries count. */
    deliver(3, (struct raft_stamp){.folder = 34}, as_state((struct raft_state){0}));
    assert_false(is_founded_at(3)); /* This folder has acknowledged nothing. */
    acknowledge_as(3, 34, 2);
    assert_true(is_founded_at(4));
    const struct raft_voter_folders *named = &raft_native_of(f->node)->folders.voter_folders;
    assert_int_equal(raft_metadata_find_voter(named, 1)->folder, FOLDER);
    assert_int_equal(raft_metadata_find_voter(named, 2)->folder, 22);
    assert_int_equal(raft_metadata_find_voter(named, 3)->folder, 34);
    assert_int_equal(raft_founding_term(named->founding), 0);
    assert_int_equal(read_founding(), 0);
    acknowledge_as(2, 22, 3);
    assert_int_equal(read_founding(), named->founding);
}

static void a_voter_of_an_older_version_gets_no_stamp(void **state)
{
    (void)state;
    lead_without_founding();
    acknowledge_as(3, 0, 2);
    assert_false(is_founded_at(T / 5));
    assert_true(f->sent_count >= 2);
    for (unsigned i = 0; i < f->sent_count; i++) {
        assert_int_equal(f->sent[i].stamp.folder, f->sent[i].to == 2 ? FOLDER : 0);
    }
}

static void a_silent_voter_is_reported_once_after_20_timeouts(void **state)
{
    (void)state;
    lead_without_founding();
    assert_false(is_founded_at(20 * T));
    assert_waits(RAFT_WAIT_NOTHING, 0);
    acknowledge_as(2, 22, 2);
    for (raft_time time = 20 * T + 1; time <= 20 * T + 2; time++) {
        assert_false(is_founded_at(time));
        assert_waits(RAFT_WAIT_UPGRADE, 3);
        assert_int_equal(reports[RAFT_WAIT_UPGRADE], 1);
    }
    acknowledge_as(3, 0, 2);
    assert_false(is_founded_at(now));
    assert_waits(RAFT_WAIT_NOTHING, 0);
}

static void a_new_voter_joins_as_a_learner_and_delays_the_founding_for_4_timeouts(void **state)
{
    struct raft_config target;
    (void)state;
    lead_without_founding();
    raft_config_voters(&target, 4);
    assert_int_equal(raft_node_change(f->node, &target, 0, nullptr), RAFT_REFUSAL_NONE);
    complete_all(f);
    target = read_status().config;
    assert_int_equal(raft_config_flags(&target, 3), RAFT_MEMBER_VOTER);
    assert_int_equal(raft_config_flags(&target, 4), RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING);
    acknowledge_as(2, 22, 3);
    acknowledge_as(3, 33, 3);
    assert_false(is_founded_at(4 * T));
    assert_true(is_founded_at(4 * T + 1));
    assert_int_equal(raft_native_of(f->node)->folders.voter_folders.count, 3);
    assert_int_equal(reports[RAFT_WAIT_UPGRADE], 0);
}

static void with_a_founding_only_a_voter_with_an_unknown_folder_is_delayed(void **state)
{
    struct raft_config target;
    (void)state;
    begin_member();
    deliver(4, (struct raft_stamp){.folder = 44}, as_state((struct raft_state){0}));
    raft_config_voters(&target, 5);
    assert_true(raft_config_set(&target, 6, RAFT_MEMBER_LEARNER));
    raft_node_folders_delay_voters(raft_native_of(f->node), &target);
    for (raft_id id = 1; id <= 4; id++) {
        assert_int_equal(raft_config_flags(&target, id), RAFT_MEMBER_VOTER);
    }
    assert_int_equal(raft_config_flags(&target, 5), RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING);
    assert_int_equal(raft_config_flags(&target, 6), RAFT_MEMBER_LEARNER);
}

static void an_empty_node_stamps_messages_unless_the_peer_is_known_to_be_older(void **state)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE};
    (void)state;
    begin(4, (struct raft_node_options){.founded = 0});
    deliver(2, (struct raft_stamp){.folder = 22}, as_state((struct raft_state){0}));
    deliver(3, (struct raft_stamp){0}, as_state((struct raft_state){0}));
    for (packet.to = 2; packet.to <= 4; packet.to++) {
        packet.stamp.folder = 0;
        raft_node_folders_stamp(raft_native_of(f->node), &packet);
        assert_int_equal(packet.stamp.folder, packet.to == 3 ? 0 : FOLDER);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_founding_waits_until_each_voter_has_caught_up_with_its_folder),
        cmocka_unit_test(a_voter_of_an_older_version_gets_no_stamp),
        cmocka_unit_test(a_silent_voter_is_reported_once_after_20_timeouts),
        cmocka_unit_test(a_new_voter_joins_as_a_learner_and_delays_the_founding_for_4_timeouts),
        cmocka_unit_test(with_a_founding_only_a_voter_with_an_unknown_folder_is_delayed),
        cmocka_unit_test(an_empty_node_stamps_messages_unless_the_peer_is_known_to_be_older),
    };
    return cmocka_run_group_tests(tests, nullptr, end);
}
