/* SPDX-License-Identifier: MIT
 *
 * A server whose cluster is frozen: the node gets no input, what arrives waits, and after the thaw
 * nothing was lost and no timer has fired.
 */
#include <sys/resource.h>

#include "node/clients.h"
#include "unit/library/server/time_fixture.h"

static void test_a_frozen_node_is_parked_until_the_thaw(void **state)
{
    (void)state;
    start_server();
    (void)wait_for(is_leading);
    struct raft_shm_node node = freeze();
    assert_int_equal(node.parked, raft_shm_gate_epoch(world.shm));
    assert_int_equal(node.role, RAFT_ROLE_LEADER);
    check_alive();
    node = thaw();
    assert_int_equal(node.role, RAFT_ROLE_LEADER);
    assert_int_equal(node.term, 1);
}

static bool is_candidate(const struct raft_shm_node *node)
{
    return node->role == RAFT_ROLE_CANDIDATE;
}

/* The clock of the cluster goes on, far beyond the election timeout of this node. */
static void test_a_node_that_is_frozen_alone_fires_no_timer(void **state)
{
    struct raft_shm_clock clock;
    struct raft_shm_node later;
    (void)state;
    raft_shm_freeze_slots(world.shm, UINT64_C(1) << SLOT);
    start_server();
    struct raft_shm_node node = wait_for(is_parked);
    assert_int_equal(node.role, RAFT_ROLE_FOLLOWER);
    assert_true(node.timer != UINT64_MAX);
    raft_shm_clock_read(world.shm, &clock);
    clock.base_virtual += 10000000;
    clock.epoch++;
    raft_shm_clock_write(world.shm, &clock);
    for (int i = 0; i < 100; i++) {
        wake_server();
        check_alive();
    }
    assert_true(raft_shm_node_read(world.shm, SLOT, &later));
    assert_int_equal(later.role, RAFT_ROLE_FOLLOWER);
    assert_int_equal(later.timer, node.timer);
    raft_shm_freeze_slots(world.shm, 0);
    wake_server();
    (void)wait_for(is_candidate);
}

/* -- clients ------------------------------------------------------------------------------------*/

/* What a client wrote is text that is safe in a terminal. */
static void check_held_requests(const char *expected)
{
    struct raft_json *answer = ask("{\"verb\":\"held\"}");
    char *text = raft_json_text(raft_json_get(answer, "http"));
    assert_string_equal(text, expected);
    free(text);
    raft_json_free(&answer);
}

static void test_commands_and_reads_wait_for_the_thaw(void **state)
{
    (void)state;
    start_server();
    (void)wait_for(is_leading);
    check_code("PUT", "/kv/a", "1", 204);
    (void)freeze();
    int first = begin_call("PUT /kv/b HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\n2");
    (void)wait_for(has_one_input);
    int second = begin_call("GET /kv/a?\x9b"
                            "2J HTTP/1.1\r\nHost: x\r\n\r\n");
    (void)wait_for(has_two_inputs);
    check_held_requests("[{\"method\":\"PUT\",\"path\":\"/kv/b\",\"bytes\":1},"
                        "{\"method\":\"GET\",\"path\":\"/kv/a?\\\\x9b2J\",\"bytes\":0}]");
    check_code("GET", "/status", "", 200);
    check_code("GET", "/metrics", "", 200);
    check_log(2);
    (void)thaw();
    end_call(first, 204, "");
    end_call(second, 200, "1");
    check_log(3);
}

static void test_a_client_that_leaves_before_the_thaw_has_no_effect(void **state)
{
    (void)state;
    start_server();
    (void)wait_for(is_leading);
    (void)freeze();
    int fd = begin_call("PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\n1");
    (void)wait_for(has_one_input);
    assert_int_equal(close(fd), 0);
    (void)thaw();
    check_code("GET", "/kv/a", "", 404);
    check_log(1);
}

/* Allows this process and its server so many connections. */
static int make_crowded_world(void **state)
{
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    if (limit.rlim_cur < 2 * RAFT_CLIENTS_DEFAULT) {
        limit.rlim_cur = 2 * RAFT_CLIENTS_DEFAULT;
        assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    }
    return make_clients_world(state);
}

static const char too_many[] =
    "{\"error\":\"the node is frozen and too many requests wait: raftctl thaw\"}\n";

static bool has_all_inputs(const struct raft_shm_node *node)
{
    return node->held_in == RAFT_CLIENTS_DEFAULT;
}

/* A request that the node could not take after the thaw is refused before it. */
static void test_each_request_that_waits_is_done_after_the_thaw(void **state)
{
    static const char put[] = "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\n1";
    int waiting[RAFT_CLIENTS_DEFAULT];
    (void)state;
    start_server();
    (void)wait_for(is_leading);
    (void)freeze();
    for (int i = 0; i < RAFT_CLIENTS_DEFAULT; i++) {
        waiting[i] = begin_call(put);
    }
    (void)wait_for(has_all_inputs);
    end_call(begin_call(put), 503, too_many);
    (void)thaw();
    for (int i = 0; i < RAFT_CLIENTS_DEFAULT; i++) {
        end_call(waiting[i], 204, "");
    }
    (void)freeze(); /* The places are free again. */
    waiting[0] = begin_call(put);
    (void)wait_for(has_one_input);
    (void)thaw();
    end_call(waiting[0], 204, "");
}

static int begin_large(void)
{
    static const char value[1000000];
    int fd = begin_call("PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n");
    assert_true(say_bytes(fd, value, sizeof value));
    return fd;
}

static bool has_eight_inputs(const struct raft_shm_node *node)
{
    return node->held_in == 8;
}

/* Requests of 8 MiB may wait. Their clients leave in the first round, and stay in the others. */
static void test_the_bytes_of_waiting_requests_come_back(void **state)
{
    int waiting[8];
    (void)state;
    start_server();
    (void)wait_for(is_leading);
    for (int round = 0; round < 3; round++) {
        (void)freeze();
        for (int i = 0; i < 8; i++) {
            waiting[i] = begin_large();
        }
        (void)wait_for(has_eight_inputs);
        end_call(begin_large(), 503, too_many);
        for (int i = 0; round == 0 && i < 8; i++) {
            assert_int_equal(close(waiting[i]), 0);
        }
        (void)thaw();
        for (int i = 0; round > 0 && i < 8; i++) {
            struct answer answer = hear(waiting[i]); /* It may be busy. */
            forget(&answer);
            assert_int_equal(close(waiting[i]), 0);
        }
        check_code("GET", "/kv/a", "", round == 0 ? 404 : 200);
    }
}

static void test_a_parked_node_ends_cleanly(void **state)
{
    (void)state;
    start_server();
    (void)wait_for(is_leading);
    (void)freeze();
    int fd = begin_call("PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\n1");
    (void)wait_for(has_one_input);
    assert_int_equal(kill(world.pid, SIGTERM), 0);
    assert_int_equal(wait_for_end(), RAFT_SHM_EXIT_STOP);
    end_call(fd, 503, "{\"error\":\"this node is stopping\"}\n");
}

int main(void)
{
#define TEST(name, make, end) cmocka_unit_test_setup_teardown(name, make, end)
    const struct CMUnitTest tests[] = {
        TEST(test_a_frozen_node_is_parked_until_the_thaw, make_world, end_world),
        TEST(test_a_node_that_is_frozen_alone_fires_no_timer, make_half_world, end_world),
        TEST(test_commands_and_reads_wait_for_the_thaw, make_clients_world, end_http_world),
        TEST(test_a_client_that_leaves_before_the_thaw_has_no_effect, make_clients_world,
             end_http_world),
        TEST(test_each_request_that_waits_is_done_after_the_thaw, make_crowded_world,
             end_http_world),
        TEST(test_the_bytes_of_waiting_requests_come_back, make_clients_world, end_http_world),
        TEST(test_a_parked_node_ends_cleanly, make_clients_world, end_http_world),
    };
#undef TEST
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
