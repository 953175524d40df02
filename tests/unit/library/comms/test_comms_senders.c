/* SPDX-License-Identifier: MIT
 *
 * Packets from a node that was not introduced, or that has moved, over UDP and TCP, with and
 * without a key. Node 1 has the address of node 2 only; all others know node 1.
 */
#include <string.h>

#include "comms/network.h"
#include "unit/library/comms/nodes_fixture.h"

enum { MEMBER = 2, ADDED = 3, LARGE_BYTES = 200 * 1000 };

static void open_member_and_added(struct network *network)
{
    open_node(network, 1, "127.0.0.1");
    open_node(network, MEMBER, "127.0.0.1");
    open_node(network, ADDED, "127.0.0.1");
    introduce(network, 1, MEMBER);
    introduce(network, MEMBER, 1);
    introduce(network, ADDED, 1);
}

static void an_unknown_node_is_heard_and_answered(void **state)
{
    struct network *network = *state;
    open_member_and_added(network);
    send_packet(network, 1, ADDED, 0);
    assert_int_equal(count_drops(network, 1, RAFT_DROP_SEND), 1); /* It has no address yet. */
    deliver(network, ADDED, 1, 0);
    deliver(network, 1, ADDED, 0);
    deliver(network, ADDED, 1, LARGE_BYTES);
    deliver(network, 1, ADDED, LARGE_BYTES);

    introduce(network, 1, ADDED);
    deliver(network, 1, ADDED, 0);
    deliver(network, ADDED, 1, 0);
}

static void many_unknown_nodes_replace_only_each_other(void **state)
{
    struct network *network = *state;
    const raft_id last = ADDED + RAFT_PEERS_SENDERS_MAX;
    open_member_and_added(network);
    deliver(network, ADDED, 1, 0);
    for (raft_id id = ADDED + 1; id <= last; id++) {
        deliver(network, 1, ADDED, 0); /* The table is not full yet. */
        open_node(network, id, "127.0.0.1");
        introduce(network, id, 1);
        deliver(network, id, 1, 0);
    }
    uint64_t before = count_drops(network, 1, RAFT_DROP_SEND);
    send_packet(network, 1, ADDED, 0);
    assert_int_equal(count_drops(network, 1, RAFT_DROP_SEND), before + 1);
    deliver(network, 1, MEMBER, 0);
    deliver(network, 1, last, 0);
    deliver(network, ADDED, 1, 0);
    deliver(network, 1, ADDED, 0);
}

/* The new address is in entries that node 1 does not have. */
static void a_node_with_the_key_is_answered_where_it_has_moved(void **state)
{
    struct network *network = *state;
    open_node(network, 1, "127.0.0.1");
    open_node(network, MEMBER, "127.0.0.2");
    introduce(network, 1, MEMBER);
    raft_comms_destroy(&network->nodes[MEMBER].comms);
    open_node(network, MEMBER, "127.0.0.3");
    introduce(network, MEMBER, 1);
    deliver(network, MEMBER, 1, 0);
    deliver(network, 1, MEMBER, 0);
}

/* Node 2 starts at another address, and sends until node 1 drops that. */
static struct raft_peers *move_and_be_dropped(struct network *network)
{
    raft_comms_destroy(&network->nodes[MEMBER].comms);
    open_node(network, MEMBER, "127.0.0.3");
    introduce(network, MEMBER, 1);
    while (count_drops(network, 1, RAFT_DROP_SENDER) == 0) {
        send_packet(network, MEMBER, 1, 0);
        run_network(network);
    }
    return raft_network_peers(network->nodes[1].comms);
}

static void without_a_key_only_a_search_finds_a_node_that_has_moved(void **state)
{
    struct network *network = *state;
    open_node(network, 1, "127.0.0.1");
    open_node(network, MEMBER, "127.0.0.2");
    introduce(network, 1, MEMBER);
    struct raft_peers *peers = move_and_be_dropped(network);
    peers->is_searching = true;
    deliver(network, MEMBER, 1, 0);
    peers->is_searching = false;
    deliver(network, 1, MEMBER, 0);
    deliver(network, MEMBER, 1, 0);
}

/* Node 1 has the address of node 3 for node 2. */
static void a_node_is_answered_although_another_has_its_address(void **state)
{
    struct network *network = *state;
    open_node(network, 1, "127.0.0.1");
    open_node(network, ADDED, "127.0.0.2");
    struct raft_endpoint former = network->nodes[ADDED].endpoint;
    former.id = MEMBER;
    assert_int_equal(raft_comms_introduce(network->nodes[1].comms, &former), RAFT_OK);
    while (count_drops(network, ADDED, RAFT_DROP_RECEIVER) == 0) {
        send_packet(network, 1, MEMBER, 0);
        run_network(network);
    }
    struct raft_peers *peers = raft_network_peers(network->nodes[1].comms);
    if (network->key == nullptr) {
        raft_peers_seek(move_and_be_dropped(network), MEMBER);
    } else {
        open_node(network, MEMBER, "127.0.0.3");
        introduce(network, MEMBER, 1);
    }
    deliver(network, MEMBER, 1, 0);
    deliver(network, 1, MEMBER, 0);
    assert_false(peers->homes[raft_peers_find(peers, MEMBER) - peers->nodes].is_sought);
}

static void a_second_process_is_ignored_while_the_first_is_heard(void **state)
{
    struct network *network = *state;
    open_member_and_added(network);
    struct raft_peers *peers = raft_network_peers(network->nodes[1].comms);
    struct raft_peers_home *home = &peers->homes[raft_peers_find(peers, MEMBER) - peers->nodes];
    raft_comms_destroy(&network->nodes[MEMBER].comms);
    open_node(network, MEMBER, "127.0.0.2");
    introduce(network, 1, MEMBER);
    introduce(network, MEMBER, 1);
    peers->is_searching = true;
    assert_int_equal(home->until_ms, 0);
    deliver(network, MEMBER, 1, 0);
    assert_int_not_equal(home->until_ms, 0);
    home->until_ms = UINT64_MAX;
    (void)move_and_be_dropped(network);
    home->until_ms = 1;
    deliver(network, MEMBER, 1, 0);
}

static void an_unknown_node_with_another_key_gets_no_answer(void **state)
{
    struct network *network = *state;
    struct raft_comms_counters counters;
    open_node(network, 1, "127.0.0.1");
    network->key = (const uint8_t[RAFT_KEY_BYTES]){9};
    open_node(network, ADDED, "127.0.0.1");
    introduce(network, ADDED, 1);
    while (count_drops(network, 1, RAFT_DROP_FORGED) == 0) {
        send_packet(network, ADDED, 1, 0);
        run_network(network);
    }
    send_packet(network, 1, ADDED, 0);
    raft_comms_counters(network->nodes[1].comms, &counters);
    assert_int_equal(counters.sent + counters.received, 0);
}

static void nodes_reach_each_other_through_a_change_of_keys(void **state)
{
    struct network *network = *state;
    struct raft_keys keys = {.count = 2, .list = {{9}}};
    memcpy(keys.list[1], network->key, RAFT_KEY_BYTES);
    open_member_and_added(network);
    deliver(network, MEMBER, 1, 0);
    for (; keys.count > 0; keys.count--) {
        for (raft_id id = 1; id <= MEMBER; id++) {
            assert_int_equal(raft_comms_change_keys(network->nodes[id].comms, &keys), RAFT_OK);
            deliver(network, 1, MEMBER, 0);
            deliver(network, MEMBER, 1, 0);
        }
    }
    assert_int_equal(raft_comms_change_keys(network->nodes[1].comms, &keys), RAFT_INVALID);
    uint64_t before = count_drops(network, 1, RAFT_DROP_FORGED);
    while (count_drops(network, 1, RAFT_DROP_FORGED) == before) { /* It has the former key. */
        send_packet(network, ADDED, 1, 0);
        run_network(network);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITHOUT_KEY(an_unknown_node_is_heard_and_answered),
        WITH_KEY(an_unknown_node_is_heard_and_answered),
        WITHOUT_KEY(many_unknown_nodes_replace_only_each_other),
        WITH_KEY(many_unknown_nodes_replace_only_each_other),
        WITH_KEY(a_node_with_the_key_is_answered_where_it_has_moved),
        WITHOUT_KEY(without_a_key_only_a_search_finds_a_node_that_has_moved),
        WITHOUT_KEY(a_node_is_answered_although_another_has_its_address),
        WITH_KEY(a_node_is_answered_although_another_has_its_address),
        WITHOUT_KEY(a_second_process_is_ignored_while_the_first_is_heard),
        /* With a key, all connections on the loopback come from 127.0.0.1. */
        cmocka_unit_test_setup_teardown(a_second_process_is_ignored_while_the_first_is_heard,
                                        udp_key, tear_down),
        WITH_KEY(an_unknown_node_with_another_key_gets_no_answer),
        WITH_KEY(nodes_reach_each_other_through_a_change_of_keys),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
