/* SPDX-License-Identifier: MIT
 *
 * Embedded nodes that become members of a running cluster.
 */
#include "unit/library/embed/embed_fixture.h"

/* Makes node 2 a voter as soon as it has the log. */
static void add_member(void *context, struct raft_node *node)
{
    struct raft_node_status status;
    (void)context;
    raft_node_status(node, &status);
    struct raft_config target = status.core.config;
    assert_true(raft_config_set(&target, 2, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING));
    assert_int_equal(raft_node_change(node, &target, 0, nullptr), RAFT_REFUSAL_NONE);
}

/* The election timeout is long enough for a busy machine. */
static struct raft_server *open_member(raft_id id)
{
    const struct raft_server_place others[] = {{1, nullptr, endpoints[0]}};
    struct raft_server_config config = make_config(make_probe(), make_gate());
    config.self = (struct raft_server_place){id, nullptr, endpoints[id - 1]};
    config.others = others;
    config.others_count = id - 1;
    config.joins = id == 2;
    config.election_timeout = 200000;
    config.heartbeat_interval = 20000;
    return open_server(&config);
}

static void test_a_node_joins_a_running_cluster(void **state)
{
    const struct raft_server_place second = {2, nullptr, endpoints[1]};
    struct raft_server *servers[] = {open_member(1), open_member(2)};
    pthread_t threads[] = {start_loop(servers[0]), start_loop(servers[1])};
    uint64_t sum = 0;
    const struct raft_server_wait wait = {TIMEOUT_MS, &sum, sizeof sum};
    struct raft_server_reply reply = {.status = RAFT_REPLY_NO_LEADER};
    char leader[80] = "";
    (void)state;
    assert_int_equal(call(servers[0], "four"), 4);
    assert_int_equal(raft_server_introduce(servers[0], &second), RAFT_OK);
    assert_int_equal(raft_server_post(servers[0], add_member, nullptr), RAFT_OK);
    while (reply.status != RAFT_REPLY_OK) {
        assert_int_equal(raft_server_wait_leader(servers[1], TIMEOUT_MS, nullptr, leader), RAFT_OK);
        assert_int_equal(raft_server_ask(servers[1], (struct raft_span){0}, &wait, &reply),
                         RAFT_OK);
    }
    assert_int_equal(sum, 4);
    assert_true(call_leader(servers, "x") >= 5);
    for (int i = 0; i < 2; i++) {
        end_loop(&servers[i], threads[i]);
    }
}

static void test_an_introduction_needs_an_address(void **state)
{
    static const struct raft_server_place wrong[] = {
        {0, nullptr, "127.0.0.1:9101"},
        {1, nullptr, "127.0.0.1:9101"},
        {2, nullptr, "localhost"},
        {2, "", "127.0.0.1:9101"},
    };
    struct raft_server_config config = make_config(make_probe(), make_gate());
    struct raft_server *server = open_server(&config);
    const struct raft_server_place right = {2, nullptr, endpoints[1]};
    const struct raft_server_place forgotten = {.id = 2};
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(raft_server_introduce(server, &wrong[i]), RAFT_INVALID);
    }
    assert_int_equal(raft_server_introduce(server, nullptr), RAFT_INVALID);
    assert_int_equal(raft_server_introduce(nullptr, &right), RAFT_CLOSED);
    assert_int_equal(raft_server_introduce(server, &right), RAFT_OK);
    assert_int_equal(raft_server_introduce(server, &forgotten), RAFT_OK);
    pthread_t thread = start_loop(server);
    assert_int_equal(call(server, "x"), 1);
    end_loop(&server, thread);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)
    const struct CMUnitTest tests[] = {
        TEST(test_a_node_joins_a_running_cluster),
        TEST(test_an_introduction_needs_an_address),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
