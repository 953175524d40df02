/* SPDX-License-Identifier: MIT
 *
 * Round-trip times: which requests are measured, and what happens after a lost message.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/internal.h"

static struct raft_native node;

static void send(enum raft_message_type type, uint64_t id, raft_time now)
{
    const struct raft_message message = {.type = type, .to = 2, .id = id};
    node.now = now;
    raft_node_rtt_sent(&node, &message);
}

static void receive(enum raft_message_type type, uint64_t id, raft_time now)
{
    const struct raft_message message = {.type = type, .from = 2, .id = id};
    node.now = now;
    raft_node_rtt_received(&node, &message);
}

static void the_newest_reply_counts(void **state)
{
    (void)state;
    memset(&node, 0, sizeof node);
    assert_int_equal(raft_node_rtt_of(&node, 2), 0);
    send(RAFT_MESSAGE_APPEND, 10, 1000);
    send(RAFT_MESSAGE_APPEND, 11, 1500); /* Another request is being measured. */
    receive(RAFT_MESSAGE_APPEND_REPLY, 10, 1700);
    assert_int_equal(raft_node_rtt_of(&node, 2), 700);
    receive(RAFT_MESSAGE_APPEND_REPLY, 11, 1800);
    assert_int_equal(raft_node_rtt_of(&node, 2), 700);
    send(RAFT_MESSAGE_VOTE, 12, 2000);
    receive(RAFT_MESSAGE_VOTE_REPLY, 11, 2100); /* A late reply to an older request. */
    receive(RAFT_MESSAGE_VOTE, 12, 2100);       /* This is not a reply. */
    receive(RAFT_MESSAGE_VOTE_REPLY, 12, 2300);
    assert_int_equal(raft_node_rtt_of(&node, 2), 300);
    assert_int_equal(raft_node_rtt_of(&node, 3), 0);
}

/* A vote request that was sent before its receiver had started must not block all measurements for
 * a second. */
static void a_lost_request_does_not_block_the_measurement(void **state)
{
    (void)state;
    memset(&node, 0, sizeof node);
    send(RAFT_MESSAGE_VOTE, UINT64_MAX, 1000);
    send(RAFT_MESSAGE_VOTE, 1, 2000);
    /* The reply shows that the request before it was lost. */
    receive(RAFT_MESSAGE_VOTE_REPLY, 1, 2100);
    assert_int_equal(raft_node_rtt_of(&node, 2), 0);
    send(RAFT_MESSAGE_APPEND, 2, 3000);
    receive(RAFT_MESSAGE_APPEND_REPLY, 2, 3080);
    assert_int_equal(raft_node_rtt_of(&node, 2), 80);
    send(RAFT_MESSAGE_APPEND, 3, 4000);
    send(RAFT_MESSAGE_APPEND, 4, 4000 + 1000 * 1000); /* No reply arrives for a second. */
    receive(RAFT_MESSAGE_APPEND_REPLY, 4, 4050 + 1000 * 1000);
    assert_int_equal(raft_node_rtt_of(&node, 2), 50);
}

static void each_peer_has_its_time_until_newer_peers_need_the_slot(void **state)
{
    (void)state;
    memset(&node, 0, sizeof node);
    for (raft_id id = 10; id <= 10 + RAFT_NODES_MAX; id++) {
        struct raft_message message = {
            .type = RAFT_MESSAGE_APPEND_REPLY, .from = id, .to = id, .id = 4};
        node.now += 1000;
        raft_node_rtt_sent(&node, &message); /* A reply is not timed. */
        message.type = RAFT_MESSAGE_SNAPSHOT;
        message.id = 5;
        raft_node_rtt_sent(&node, &message);
        message.type = RAFT_MESSAGE_APPEND_REPLY;
        node.now += id;
        raft_node_rtt_received(&node, &message);
    }
    for (raft_id id = 10; id <= 10 + RAFT_NODES_MAX; id++) {
        assert_int_equal(raft_node_rtt_of(&node, id), id == 10 ? 0 : id);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_newest_reply_counts),
        cmocka_unit_test(a_lost_request_does_not_block_the_measurement),
        cmocka_unit_test(each_peer_has_its_time_until_newer_peers_need_the_slot),
    };
    return cmocka_run_group_tests_name("node_rtt", tests, nullptr, nullptr);
}
