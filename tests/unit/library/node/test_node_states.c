/* SPDX-License-Identifier: MIT
 *
 * What nodes say of themselves: when they do, and what the others know then.
 */
#include "node/internal.h"
#include "unit/library/node/node_loop_fixture.h"

enum { MINE = 5, THEIRS = 70, HEARTBEAT = T / 10 };

static void start(struct fixture *f)
{
    build(f, 3, 0);
    raft_native_of(f->node)->options.compares = true;
}

/* Node 2 leads and sends a heartbeat, which node 1 answers. */
static void hear_leader(struct fixture *f, uint64_t incarnation, raft_time now)
{
    static uint64_t id;
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = 2, .to = 1, .id = ++id};
    struct raft_address peer = {.bytes = 0};
    packet.incarnation = incarnation;
    packet.message =
        (struct raft_message){.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 1, .term = 1, .id = id};
    f->sent_count = 0;
    raft_node_advance(f->node, now);
    raft_comms_memory_deliver(f->comms, &packet, &peer);
    complete_all(f);
    assert_non_null(find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_APPEND_REPLY));
}

static void hear_words(struct fixture *f, raft_id from, const struct raft_state *words)
{
    const struct raft_address peer = {.bytes = 0};
    const struct raft_packet packet = {
        .kind = RAFT_PACKET_STATE, .from = from, .to = 1, .incarnation = THEIRS, .state = *words};
    raft_comms_memory_deliver(f->comms, &packet, &peer);
}

/* The node had this entry in an earlier life. */
static void hear_former(struct fixture *f, uint64_t known, raft_index former)
{
    hear_words(f, 2, &(struct raft_state){.known = known, .former = former});
}

static void hear_state(struct fixture *f, uint64_t incarnation, uint64_t known)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_STATE, .from = 2, .to = 1};
    struct raft_address peer = {.bytes = 0};
    packet.incarnation = incarnation;
    packet.state = (struct raft_state){.features = 3, .known = known};
    f->sent_count = 0;
    raft_comms_memory_deliver(f->comms, &packet, &peer);
}

static const struct raft_state *find_state(const struct fixture *f)
{
    const struct raft_packet *packet = find_sent(f, RAFT_PACKET_STATE, RAFT_MESSAGE_VOTE);
    return packet != nullptr ? &packet->state : nullptr;
}

static void both_nodes_know_each_other(void **state)
{
    struct fixture *f = *state;
    start(f);
    hear_leader(f, THEIRS, 1);
    assert_non_null(find_state(f));
    assert_int_equal(find_state(f)->features, RAFT_FEATURES);
    assert_int_equal(find_state(f)->known, 0);
    assert_int_equal(raft_node_features(f->node, 2), 0);
    hear_state(f, THEIRS, MINE);
    assert_non_null(find_state(f)); /* It may have had a former process. */
    assert_int_equal(find_state(f)->known, THEIRS);
    hear_state(f, THEIRS, MINE);
    assert_null(find_state(f)); /* Both know each other. */
    assert_int_equal(raft_node_features(f->node, 2), 3);
    assert_int_equal(raft_node_features(f->node, 3), 0);
    hear_leader(f, THEIRS, T);
    assert_null(find_state(f)); /* Nothing is new. */
}

static void a_new_process_is_not_the_old_one(void **state)
{
    struct fixture *f = *state;
    start(f);
    hear_state(f, THEIRS, 0);
    assert_non_null(find_state(f)); /* It does not know us. */
    assert_int_equal(find_state(f)->known, THEIRS);
    assert_int_equal(raft_node_features(f->node, 2), 3);
    hear_leader(f, THEIRS + 1, T);
    assert_int_equal(raft_node_features(f->node, 2), 0);
    assert_non_null(find_state(f));
    assert_int_equal(find_state(f)->known, 0);
    hear_leader(f, THEIRS, 2 * T); /* The other one was an old packet. */
    assert_int_equal(raft_node_features(f->node, 2), 3);
}

/* An older version drops the packets: it gets one after 4 heartbeats, then after 8, 16, .. */
static void a_silent_leader_is_told_less_and_less(void **state)
{
    struct fixture *f = *state;
    unsigned count = 0;
    start(f);
    for (raft_time beat = 1; beat <= 4 + 8 + 16 + 32; beat++) {
        hear_leader(f, THEIRS, beat * HEARTBEAT);
        count += find_state(f) != nullptr ? 1 : 0;
    }
    assert_int_equal(count, 4);
}

static bool gets_vote(struct fixture *f, raft_term term, raft_index last)
{
    const struct raft_message vote = {.type = RAFT_MESSAGE_VOTE,
                                      .from = 3,
                                      .to = 1,
                                      .term = term,
                                      .id = term,
                                      .vote = {.last_index = last, .last_term = 1}};
    f->sent_count = 0;
    receive(f, &vote);
    complete_all(f);
    return find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_VOTE_REPLY) != nullptr;
}

/* Entries up to 50 may be committed because this node had them. */
static void without_its_data_it_elects_no_one_who_has_less(void **state)
{
    struct fixture *f = *state;
    struct raft_node_difference list[RAFT_NODES_MAX];
    start(f);
    hear_former(f, MINE + 1, 50); /* That was for another process. */
    assert_int_equal(raft_node_differences(f->node, list), 0);
    hear_former(f, MINE, 50);
    assert_int_equal(raft_node_differences(f->node, list), 1);
    assert_int_equal(list[0].node, 1);
    assert_int_equal(list[0].lost, 50);
    assert_false(gets_vote(f, 3, 49));
    assert_true(gets_vote(f, 4, 50));
}

/* An empty log may be that of a new node. The others know, unless they are down. */
static void with_an_empty_log_it_asks_before_it_votes(void **state)
{
    struct fixture *f = *state;
    start(f);
    assert_false(gets_vote(f, 2, 49));
    assert_non_null(find_state(f));
    hear_words(f, 2, &(struct raft_state){.known = MINE});
    assert_false(gets_vote(f, 2, 49));
    assert_int_equal(find_sent(f, RAFT_PACKET_STATE, RAFT_MESSAGE_VOTE)->to, 3);
    hear_words(f, 3, &(struct raft_state){.known = MINE});
    assert_true(gets_vote(f, 2, 49));
}

static void with_an_empty_log_it_does_not_wait_long(void **state)
{
    struct fixture *f = *state;
    start(f);
    assert_false(gets_vote(f, 2, 49));
    raft_node_advance(f->node, 4 * HEARTBEAT - 1);
    assert_false(gets_vote(f, 2, 49));
    raft_node_advance(f->node, 4 * HEARTBEAT);
    assert_true(gets_vote(f, 2, 49));
}

static void in_a_new_cluster_it_votes_at_once(void **state)
{
    struct fixture *f = *state;
    start(f);
    raft_native_of(f->node)->options.fresh = true;
    assert_true(gets_vote(f, 2, 49));
}

static void a_restarted_leader_learns_what_its_former_process_had_committed(void **state)
{
    static const struct raft_entry entries[] = {{1, 1, RAFT_ENTRY_NOOP, 0, nullptr},
                                                {2, 1, RAFT_ENTRY_NOOP, 0, nullptr},
                                                {3, 1, RAFT_ENTRY_NOOP, 0, nullptr}};
    struct fixture *f = *state;
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = 2, .to = 1};
    start(f);
    for (uint32_t i = 0; i < 2; i++) {
        packet.incarnation = THEIRS + i;
        packet.message = (struct raft_message){
            .type = RAFT_MESSAGE_APPEND,
            .from = 2,
            .to = 1,
            .term = 1,
            .append = {.commit = i == 0 ? 2 : 9, .count = 3, .entries = entries}};
        raft_comms_memory_deliver(f->comms, &packet, &(struct raft_address){.bytes = 0});
        complete_all(f);
        hear_state(f, THEIRS + i, MINE);
        assert_int_equal(find_state(f)->former, i == 0 ? 0 : 2);
    }
    hear_state(f, THEIRS + 2, MINE);
    assert_int_equal(find_state(f)->former, 3); /* no more than is committed here */
}

static void a_new_state_is_reported_three_times(void **state)
{
    static const struct raft_entry entry = {1, 1, RAFT_ENTRY_NOOP, 0, nullptr};
    struct fixture *f = *state;
    start(f);
    receive(f, &(struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                      .from = 2,
                                      .to = 1,
                                      .term = 1,
                                      .append = {.commit = 1, .count = 1, .entries = &entry}});
    complete_all(f);
    assert_int_equal(find_state(f)->digests[0].index, 1);
    hear_state(f, THEIRS, MINE);
    for (raft_time beat = 1; beat <= 20; beat++) {
        hear_leader(f, THEIRS, beat * HEARTBEAT);
        assert_int_equal(find_state(f) != nullptr, beat == 4 || beat == 8);
    }
}

static void a_new_peer_replaces_the_one_that_was_silent_longest(void **state)
{
    struct fixture *f = *state;
    start(f);
    for (raft_id id = 2; id <= RAFT_NODES_MAX + 2; id++) {
        raft_node_advance(f->node, id);
        hear_words(f, id, &(struct raft_state){.features = 1});
        hear_state(f, THEIRS, MINE);
    }
    for (raft_id id = 2; id <= RAFT_NODES_MAX + 2; id++) {
        assert_int_equal(raft_node_features(f->node, id) != 0, id != 3);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(both_nodes_know_each_other),
        TEST(a_new_process_is_not_the_old_one),
        TEST(a_silent_leader_is_told_less_and_less),
        TEST(without_its_data_it_elects_no_one_who_has_less),
        TEST(with_an_empty_log_it_asks_before_it_votes),
        TEST(with_an_empty_log_it_does_not_wait_long),
        TEST(in_a_new_cluster_it_votes_at_once),
        TEST(a_restarted_leader_learns_what_its_former_process_had_committed),
        TEST(a_new_state_is_reported_three_times),
        TEST(a_new_peer_replaces_the_one_that_was_silent_longest),
    };
    return cmocka_run_group_tests_name("node_states", tests, nullptr, nullptr);
}
