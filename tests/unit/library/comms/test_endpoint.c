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

#include "comms/family.h"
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
    raft_peers_set_source(&peers, AF_INET, nullptr);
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

static void only_wildcards_are_any_address(void **state)
{
    static const struct {
        const char *text;
        bool is_any, is_both;
    } rows[] = {{"0.0.0.0:1", true, false},
                {"[::]:1", true, true},
                {"127.0.0.1:1", false, false},
                {"[::1]:1", false, false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(raft_family_is_any(make_address(rows[i].text)), rows[i].is_any);
        assert_int_equal(raft_family_is_both(make_address(rows[i].text)), rows[i].is_both);
    }
}

static void only_a_mapped_address_becomes_ipv4(void **state)
{
    static const char *const rows[][2] = {{"[::ffff:192.0.2.7]:258", "192.0.2.7:258"},
                                          {"[2001:db8::c000:207]:258", "[2001:db8::c000:207]:258"},
                                          {"192.0.2.7:258", "192.0.2.7:258"}};
    struct raft_endpoint endpoint;
    char text[96];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        union raft_socket_address address = *make_address(rows[i][0]);
        raft_family_unmap(&address);
        raft_endpoint_write(&address, &endpoint);
        raft_endpoint_text(&endpoint, text, sizeof text);
        assert_string_equal(text, rows[i][1]);
    }
}

/* Clients of other versions read it. */
static void an_address_list_keeps_its_form(void **state)
{
    static const uint8_t expected[] = "\0\0\1\2\4\xc0\0\2\7\3\4"
                                      "\0\0\0\7\x10\x20\1\x0d\xb8\0\0\0\0\0\0\0\0\0\0\0\5\0\x50";
    struct raft_node_address list[RAFT_NODES_MAX] = {{.id = 258}, {.id = 7}};
    uint8_t bytes[RAFT_ADDRESS_LIST_BYTES_MAX];
    const struct raft_span span = {expected, sizeof expected - 1};
    (void)state;
    list[0].address = *make_address("192.0.2.7:772");
    list[1].address = *make_address("[2001:db8::5]:80");
    assert_int_equal(raft_address_list_write(list, 2, bytes), span.bytes);
    assert_memory_equal(bytes, expected, span.bytes);
    memset(list, 0, sizeof list);
    assert_int_equal(raft_address_list_read(span, list), 2);
    assert_true(list[0].id == 258 && list[1].id == 7);
    assert_true(raft_endpoint_equals(&list[0].address, make_address("192.0.2.7:772")));
    assert_true(raft_endpoint_equals(&list[1].address, make_address("[2001:db8::5]:80")));
    assert_int_equal(raft_address_list_read((struct raft_span){"\0\0\0\1\5host.\0\1", 12}, list),
                     0);
}

static raft_id follow(raft_id from, uint64_t incarnation, const char *source)
{
    const struct raft_datagram_header header = {.from = from, .incarnation = incarnation};
    return raft_peers_follow(&peers, &header, make_address(source));
}

static void the_sender_that_was_silent_longest_is_evicted(void **state)
{
    (void)state;
    init_peers();
    for (raft_id id = 100; id < 100 + RAFT_PEERS_SENDERS_MAX; id++) {
        assert_int_equal(follow(id, 1, "192.0.2.9:1"), 0);
    }
    assert_int_equal(follow(100, 1, "192.0.2.8:2"), 0);
    assert_int_equal(follow(0, 1, "127.0.0.1:2"), 0);
    assert_int_equal(follow(200, 1, "192.0.2.9:1"), 101);
    assert_null(raft_peers_route(&peers, 101));
    assert_true(
        raft_endpoint_equals(&raft_peers_route(&peers, 100)->address, make_address("192.0.2.8:2")));
    raft_peers_forget(&peers, 105);
    assert_null(raft_peers_route(&peers, 105));
    assert_int_equal(follow(201, 1, "192.0.2.9:1"), 0);
    assert_int_equal(follow(202, 1, "192.0.2.9:1"), 102);
}

static enum raft_drop check_header(raft_id from, uint64_t incarnation, uint8_t type,
                                   const char *source)
{
    struct raft_datagram_header header = {
        .type = type, .from = from, .to = peers.self, .incarnation = incarnation, .fragments = 1};
    uint8_t bytes[RAFT_HEADER_BYTES] = {0};
    struct raft_span datagram = {bytes, sizeof bytes};
    raft_datagram_head(&header, 0, bytes);
    return raft_peers_check(&peers, &datagram, make_address(source), &header);
}

static void a_header_is_checked_by_its_sender_and_type(void **state)
{
    (void)state;
    init_peers();
    assert_int_equal(check_header(3, 1, RAFT_MESSAGE_VOTE, "192.0.2.3:2"), RAFT_DROP_SENDER);
    assert_int_equal(peers.counters.moved, 0); /* only another port */
    assert_int_equal(check_header(3, 1, RAFT_MESSAGE_VOTE, "192.0.2.7:1"), RAFT_DROP_SENDER);
    assert_int_equal(peers.counters.moved, 3);
    assert_int_equal(check_header(2, 1, RAFT_DATAGRAM_GREETING, "192.0.2.2:1"), RAFT_DROP_TYPE);
    assert_int_equal(check_header(0, 1, RAFT_DATAGRAM_REPORT, "127.0.0.1:1"), RAFT_DROP_NONE);
    assert_int_equal(check_header(0, 1, RAFT_PACKET_REPLY, "127.0.0.1:1"), RAFT_DROP_TYPE);
    peers.self = 0;
    assert_int_equal(check_header(2, 1, RAFT_PACKET_REPLY, "192.0.2.2:1"), RAFT_DROP_NONE);
    assert_int_equal(check_header(9, 1, RAFT_PACKET_REPLY, "192.0.2.9:1"), RAFT_DROP_SENDER);
    assert_int_equal(check_header(0, 1, RAFT_PACKET_REPLY, "127.0.0.1:1"), RAFT_DROP_SENDER);
}

static void a_node_keeps_its_home_until_it_gets_another_one(void **state)
{
    (void)state;
    init_peers();
    (void)follow(3, 5, "192.0.2.3:1");
    peers.homes[2].until_ms = UINT64_MAX;
    raft_peers_seek(&peers, 3);
    assert_int_equal(introduce(3, "192.0.2.3:1"), RAFT_OK);
    assert_int_equal(check_header(3, 6, RAFT_MESSAGE_VOTE, "192.0.2.7:1"), RAFT_DROP_SENDER);
    assert_int_equal(check_header(3, 5, RAFT_MESSAGE_VOTE, "192.0.2.7:1"), RAFT_DROP_NONE);
    assert_int_equal(check_header(3, 6, RAFT_MESSAGE_VOTE, "192.0.2.3:1"), RAFT_DROP_NONE);
    assert_int_equal(introduce(3, "192.0.2.4:1"), RAFT_OK); /* It is still sought. */
    assert_int_equal(check_header(3, 6, RAFT_MESSAGE_VOTE, "192.0.2.7:1"), RAFT_DROP_NONE);
}

static void a_node_on_both_families_may_know_both(void **state)
{
    const struct raft_endpoint self = make_endpoint(1, "[::]:1");
    const struct raft_endpoint portless = {.id = 4, .host = "192.0.2.4"};
    struct raft_comms_udp_options options = {.self = 1, .endpoints = &self, .endpoints_count = 1};
    char message[128];
    (void)state;
    assert_int_equal(raft_peers_init(&peers, &options, message, sizeof message), RAFT_OK);
    assert_int_equal(introduce(2, "192.0.2.2:1"), RAFT_OK);
    assert_int_equal(introduce(3, "[2001:db8::3]:1"), RAFT_OK);
    assert_int_equal(raft_peers_introduce(&peers, &portless), RAFT_INVALID);
    options = (struct raft_comms_udp_options){.endpoints = &self};
    assert_int_equal(raft_peers_init(&peers, &options, message, sizeof message), RAFT_INVALID);
    options.endpoints_count = RAFT_NODES_MAX + 1;
    assert_int_equal(raft_peers_init(&peers, &options, message, sizeof message), RAFT_INVALID);
}

static void a_removal_counts_when_it_is_committed(void **state)
{
    const struct raft_config config = {.count = 1,
                                       .members = {{.id = 5, .flags = RAFT_MEMBER_VOTER}}};
    (void)state;
    assert_true(raft_peers_is_removed(&config, true, 1));
    assert_false(raft_peers_is_removed(&config, false, 1));
    assert_false(raft_peers_is_removed(&config, true, 5));
}

static void an_address_list_with_one_bad_address_is_refused_as_a_whole(void **state)
{
    static const uint8_t good[] = {0, 0, 0, 1, 4, 127, 0, 0, 1, 0, 9};
    static const size_t fields[] = {3, 4, 10}; /* the id, the size of the host, the port */
    static uint8_t bytes[RAFT_NODES_MAX + 1][sizeof good];
    struct raft_node_address list[RAFT_NODES_MAX];
    (void)state;
    for (size_t i = 0; i <= RAFT_NODES_MAX; i++) {
        memcpy(bytes[i], good, sizeof good);
    }
    const struct raft_span full = {bytes, RAFT_NODES_MAX * sizeof good};
    assert_int_equal(raft_address_list_read(full, list), RAFT_NODES_MAX);
    assert_int_equal(raft_address_list_read((struct raft_span){bytes, sizeof bytes}, list), 0);
    assert_int_equal(raft_address_list_read((struct raft_span){bytes, full.bytes - 1}, list), 0);
    for (size_t i = 0; i < 3; i++) {
        bytes[1][fields[i]] = 0;
        assert_int_equal(raft_address_list_read(full, list), 0);
        bytes[1][fields[i]] = good[fields[i]];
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
        cmocka_unit_test(only_wildcards_are_any_address),
        cmocka_unit_test(only_a_mapped_address_becomes_ipv4),
        cmocka_unit_test(an_address_list_keeps_its_form),
        cmocka_unit_test(the_sender_that_was_silent_longest_is_evicted),
        cmocka_unit_test(a_header_is_checked_by_its_sender_and_type),
        cmocka_unit_test(a_node_keeps_its_home_until_it_gets_another_one),
        cmocka_unit_test(a_node_on_both_families_may_know_both),
        cmocka_unit_test(a_removal_counts_when_it_is_committed),
        cmocka_unit_test(an_address_list_with_one_bad_address_is_refused_as_a_whole),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
