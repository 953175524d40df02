/* SPDX-License-Identifier: MIT
 *
 * Endpoints as text, and the table of peers. No socket is opened.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "comms/peers.h"

static struct raft_peers peers;

static struct raft_endpoint make_endpoint(raft_id id, const char *text)
{
    struct raft_endpoint endpoint = {.id = id};
    assert_int_equal(raft_endpoint_read_name(text, &endpoint), RAFT_OK);
    assert_int_equal(endpoint.id, id);
    return endpoint;
}

/* The result is valid until the next call. */
static const union raft_socket_address *make_address(const char *text)
{
    static union raft_socket_address address;
    const struct raft_endpoint endpoint = make_endpoint(1, text);
    assert_int_equal(raft_endpoint_parse(&endpoint, &address), RAFT_OK);
    return &address;
}

static void an_endpoint_reads_back_or_is_refused(void **state)
{
    static const char *const valid[] = {"192.0.2.1:1", "[::1]:65535", "db_1:80", "1.a-b.org.:80"};
    static const char *const wrong[] = {
        "192.0.2.1",  "192.0.2.1:",     "192.0.2.1:0", "192.0.2.1:080",  "192.0.2.1:65537",
        "192.0.2:80", "192.0.2.256:80", "::1:80",      "[192.0.2.1]:80", "[::1]80",
        "[::1:80",    "[db]:80",        ":80",         "db:0",           "-db:80",
        ".db:80",     "a..b:80",        "a.1:80",      "a b:80"};
    char text[96];
    (void)state;
    for (size_t i = 0; i < sizeof valid / sizeof valid[0]; i++) {
        struct raft_endpoint endpoint = make_endpoint(7, valid[i]);
        raft_endpoint_text(&endpoint, text, sizeof text);
        assert_string_equal(text, valid[i]);
        assert_int_equal(raft_endpoint_read(text, &endpoint), i < 2 ? RAFT_OK : RAFT_INVALID);
    }
    struct raft_endpoint kept = make_endpoint(7, "localhost:9");
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(raft_endpoint_read_name(wrong[i], &kept), RAFT_INVALID);
        assert_true(kept.port == 9 && strcmp(kept.host, "127.0.0.1") == 0);
    }
    snprintf(text, sizeof text, "a%063d:80", 0);
    assert_int_equal(raft_endpoint_read_name(text, &kept), RAFT_TOO_LARGE);
    snprintf(text, sizeof text, "a%062d:80", 0);
    assert_int_equal(raft_endpoint_read_name(text, &kept), RAFT_OK);
}

static void endpoints_are_the_same_however_they_are_written(void **state)
{
    static const char *const texts[][2] = {{"db:1", "DB:1"},
                                           {"db:2", "Db:2"},
                                           {"dc:1", "dc:1"},
                                           {"[::1]:1", "[0:0::1]:1"},
                                           {"[::1]:2", "[::1]:2"},
                                           {"[::2]:1", "[::2]:1"},
                                           {"127.0.0.1:1", "localhost:1"},
                                           {"127.0.0.1:2", "localhost:2"},
                                           {"127.0.0.2:1", "127.0.0.2:1"}};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        for (size_t j = 0; j < sizeof texts / sizeof texts[0]; j++) {
            const struct raft_endpoint a = make_endpoint(1, texts[i][0]);
            const struct raft_endpoint b = make_endpoint(2, texts[j][1]);
            assert_int_equal(raft_endpoint_is_same(&a, &b), i == j);
        }
    }
    assert_true(raft_endpoint_is_loopback(make_address("127.255.0.9:1")));
    assert_false(raft_endpoint_is_loopback(make_address("192.0.2.127:1")));
    assert_false(raft_endpoint_is_loopback(make_address("[::]:1")));
}

/* This node is n1 of three. */
static void init_peers(void)
{
    const struct raft_endpoint endpoints[] = {make_endpoint(1, "192.0.2.1:1"),
                                              make_endpoint(2, "192.0.2.2:1"),
                                              make_endpoint(3, "192.0.2.3:1")};
    const struct raft_comms_udp_options options = {
        .self = 1, .endpoints = endpoints, .endpoints_count = 3};
    char message[128];
    assert_int_equal(raft_peers_init(&peers, &options, message, sizeof message), RAFT_OK);
}

static bool admits(raft_id from, const char *source)
{
    return raft_peers_admits(&peers, from, make_address(source));
}

static void a_sender_is_admitted_by_its_address(void **state)
{
    (void)state;
    init_peers();
    assert_true(admits(0, "127.0.0.1:5") && admits(2, "192.0.2.2:1") && admits(9, "192.0.2.9:1"));
    assert_false(admits(0, "192.0.2.2:1") || admits(1, "192.0.2.1:1") || admits(2, "192.0.2.2:5"));
    peers.any_port = true;
    assert_true(admits(2, "192.0.2.2:5") && !admits(2, "192.0.2.3:1"));
    peers.any_port = false;
    raft_peers_seek(&peers, 3);
    assert_true(admits(3, "192.0.2.7:1") && !admits(2, "192.0.2.7:1"));
    raft_peers_follow(&peers, &(struct raft_datagram_header){.from = 3},
                      make_address("192.0.2.7:1"));
    assert_true(admits(3, "192.0.2.7:1") && admits(3, "192.0.2.3:1") && !admits(3, "192.0.2.8:1"));
    raft_peers_forget(&peers, 2); /* n3 gets its slot, and keeps its own home. */
    assert_true(admits(3, "192.0.2.3:1") && !admits(3, "192.0.2.2:1"));
    assert_null(raft_peers_route(&peers, 2));
    raft_peers_forget(&peers, 1);
    assert_non_null(raft_peers_find(&peers, 1));
    assert_null(raft_peers_route(&peers, 1));
}

static enum raft_error introduce(raft_id id, const char *text)
{
    const struct raft_endpoint endpoint = make_endpoint(id, text);
    return raft_peers_introduce(&peers, &endpoint);
}

static void a_full_table_can_still_move_a_node(void **state)
{
    (void)state;
    init_peers();
    assert_int_equal(introduce(0, "192.0.2.4:1"), RAFT_INVALID);
    assert_int_equal(introduce(1, "192.0.2.4:1"), RAFT_INVALID);
    assert_int_equal(introduce(4, "[::1]:1"), RAFT_INVALID);
    for (raft_id id = 4; id <= RAFT_NODES_MAX + 1; id++) {
        assert_int_equal(introduce(id, "192.0.2.4:1"), id <= RAFT_NODES_MAX ? RAFT_OK : RAFT_LIMIT);
    }
    assert_int_equal(introduce(2, "192.0.2.5:1"), RAFT_OK);
    assert_true(admits(2, "192.0.2.5:1") && !admits(2, "192.0.2.2:1"));
}

static void a_loopback_source_is_for_loopback_targets(void **state)
{
    (void)state;
    init_peers();
    raft_peers_set_source(&peers, AF_INET, make_address("127.0.1.1:5"));
    assert_null(raft_peers_source(&peers, make_address("192.0.2.2:1")));
    assert_non_null(raft_peers_source(&peers, make_address("127.0.0.2:1")));
    assert_null(raft_peers_source(&peers, make_address("[::1]:1")));
    raft_peers_set_source(&peers, AF_INET, make_address("192.0.2.1:5"));
    assert_int_equal(raft_peers_source(&peers, make_address("192.0.2.2:1"))->v4.sin_port, 0);
    raft_peers_set_source(&peers, AF_INET, NULL);
    assert_null(raft_peers_source(&peers, make_address("192.0.2.2:1")));
}

static void only_errors_of_the_network_setup_count_as_refusals(void **state)
{
    static const int numbers[] = {ENETUNREACH, ENETDOWN, EHOSTUNREACH,
                                  EPERM,       EACCES,   EADDRNOTAVAIL};
    struct raft_comms_counters counters = {.refused = 0};
    (void)state;
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        raft_peers_note_refusal(&counters, numbers[i]);
        raft_peers_note_refusal(&counters, EAGAIN);
        raft_peers_note_refusal(&counters, ECONNREFUSED);
        assert_int_equal(counters.refused, i + 1);
        assert_int_equal(counters.refusal, numbers[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_endpoint_reads_back_or_is_refused),
        cmocka_unit_test(endpoints_are_the_same_however_they_are_written),
        cmocka_unit_test(a_sender_is_admitted_by_its_address),
        cmocka_unit_test(a_full_table_can_still_move_a_node),
        cmocka_unit_test(a_loopback_source_is_for_loopback_targets),
        cmocka_unit_test(only_errors_of_the_network_setup_count_as_refusals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
