/* SPDX-License-Identifier: MIT
 *
 * The rules that a stored cluster must follow, each from both sides.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "spec/spec.h"

static struct raft_spec spec;

static int make_two_nodes(void **state)
{
    const struct raft_spec_options options = {.name = "demo", .nodes = 2};
    char message[256];
    (void)state;
    assert_int_equal(raft_spec_fill(&options, &spec, message, sizeof message), RAFT_OK);
    for (uint16_t i = 0; i < 2; i++) {
        spec.nodes[i].endpoint.port = (uint16_t)(11 + i);
        spec.nodes[i].http.port = (uint16_t)(21 + i);
    }
    return 0;
}

/* `field` begins the message; "" = the cluster is valid. */
static void expect(const char *field)
{
    char message[256] = "";
    enum raft_error error = raft_spec_check(&spec, message, sizeof message);
    if ((error == RAFT_OK) != (field[0] == 0) || strncmp(message, field, strlen(field)) != 0) {
        fail_msg("expected \"%s\", got \"%s\"", field, message);
    }
}

static void the_timing_has_limits(void **state)
{
    static const raft_time cases[][3] = {/* election, heartbeat, is valid */
                                         {2000, 1000, 1},
                                         {1999, 1000, 0},
                                         {2000, 999, 0},
                                         {600000000, 1000, 1},
                                         {600000001, 1000, 0}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        spec.election_timeout = cases[i][0];
        spec.heartbeat_interval = cases[i][1];
        expect(cases[i][2] ? "" : "election_timeout_ms");
    }
}

static void the_longest_election_timeout_is_at_most_twice_the_shortest(void **state)
{
    static const raft_time cases[][2] = {/* the longest, is valid */
                                         {499999, 0},
                                         {500000, 1},
                                         {1000000, 1},
                                         {1000001, 0}};
    (void)state;
    spec.election_timeout = 500000;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        spec.election_timeout_max = cases[i][0];
        expect(cases[i][1] ? "" : "election_timeout_max_ms");
    }
}

static void fast_failover_needs_pre_vote_and_raftnode(void **state)
{
    struct raft_spec_options options = {.name = "demo", .nodes = 2, .fast_failover = true};
    char message[256];
    (void)state;
    spec.fast_failover = true;
    expect("");

    options.paper = true;
    assert_int_equal(raft_spec_fill(&options, &spec, message, sizeof message), RAFT_OK);
    expect("fast_failover: needs pre_vote");
    snprintf(spec.program, sizeof spec.program, "env");
    expect("fast_failover: only");
}

static void the_name_the_size_and_the_timing_must_be_valid(void **state)
{
    const struct raft_spec_options options = {.name = "demo", .nodes = 2, .timing = "quick"};
    char message[256];
    (void)state;
    spec.nodes_count = RAFT_NODES_MAX + 1;
    expect("nodes:");
    spec.name[0] = '-';
    expect("name:");
    assert_int_equal(raft_spec_fill(&options, &spec, message, sizeof message), RAFT_INVALID);
    assert_non_null(strstr(message, "quick"));
}

static void only_remote_raftnodes_have_a_recipe_and_any_app(void **state)
{
    (void)state;
    snprintf(spec.app, sizeof spec.app, "bank");
    snprintf(spec.recipe, sizeof spec.recipe, "{}");
    expect("app: a socket server");
    snprintf(spec.recipe, sizeof spec.recipe, "{\"rest\": true}");
    expect("");
    spec.lease_reads = true;
    expect("lease_reads: not supported, because a socket server");
}

static void leases_need_check_quorum_and_raftnode(void **state)
{
    (void)state;
    spec.lease_reads = true;
    expect("");
    spec.check_quorum = false;
    expect("lease_reads");
    spec.check_quorum = true;
    snprintf(spec.program, sizeof spec.program, "env");
    expect("lease_reads");
    spec.lease_reads = false;
    expect("");
    snprintf(spec.app, sizeof spec.app, "bank");
    expect("app");
}

static void a_server_has_no_options_of_the_core(void **state)
{
    (void)state;
    snprintf(spec.program, sizeof spec.program, "env {port}");
    snprintf(spec.recipe, sizeof spec.recipe, "{}");
    for (int i = 0; i < 5; i++) {
        spec.pre_vote = i != 0;
        spec.check_quorum = i != 1;
        spec.snapshot_every = i == 2;
        spec.append_max = i == 3;
        expect(i < 4 ? "raftctl cannot configure" : "");
    }
}

static void http_beyond_the_loopback_needs_a_token(void **state)
{
    static const char *const hosts[] = {"0.0.0.0", "::", "192.0.2.1", "db.example"};
    (void)state;
    for (size_t i = 0; i < sizeof hosts / sizeof hosts[0]; i++) {
        snprintf(spec.nodes[1].http.host, sizeof spec.nodes[1].http.host, "%s", hosts[i]);
        spec.http_token[0] = 0;
        expect("nodes[1].http_host");
        spec.http_token[0] = 'x';
        expect("");
    }
    spec.http_open = true;
    expect("http_open");
}

static void only_udp_shares_a_port_with_http(void **state)
{
    static const struct {
        uint16_t first, second; /* the HTTP ports */
        bool udp, tcp;          /* are they valid? */
    } cases[] = {{21, 22, true, true},  {0, 0, true, true},    {21, 21, false, false},
                 {21, 12, true, false}, {21, 11, true, false}, {12, 22, true, false}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        spec.nodes[0].http.port = cases[i].first;
        spec.nodes[1].http.port = cases[i].second;
        spec.transport = RAFT_TRANSPORT_UDP;
        expect(cases[i].udp ? "" : "nodes[1].http_port");
        spec.transport = RAFT_TRANSPORT_TCP;
        expect(cases[i].tcp ? "" : "nodes[1].http_port");
    }
}

static void founders_are_ascending(void **state)
{
    (void)state;
    spec.founders[1] = 1;
    expect("founders");
    spec.founders_count = 1;
    expect("");
    spec.founders_count = 0;
    expect("founders");
}

static void each_node_has_its_own_id_slot_port_and_name(void **state)
{
    static const struct {
        raft_id id;
        uint32_t slot;
        uint16_t port;
        const char *name, *field;
    } rows[] = {{8, 62, 1, "b", ""},
                {9, 1, 12, "b", "nodes[1].id"},
                {1, 1, 12, "b", "nodes[1].id"},
                {2, 63, 12, "b", "nodes[1].slot"},
                {2, 0, 12, "b", "nodes[1].slot"},
                {2, 1, 0, "b", "nodes[1].port"},
                {2, 1, 11, "b", "nodes[1].port"},
                {2, 1, 12, "a", "nodes[1].name"},
                {2, 1, 12, "f1", "nodes[1].name"}};
    struct raft_spec_node *node = &spec.nodes[1];
    (void)state;
    spec.next_id = 9;
    spec.nodes[0].name[0] = 'a';
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        node->id = node->endpoint.id = rows[i].id;
        node->slot = rows[i].slot;
        node->endpoint.port = rows[i].port;
        snprintf(node->name, sizeof node->name, "%s", rows[i].name);
        expect(rows[i].field);
    }
    spec.app[0] = 'x';
    expect("app");
    spec.nodes_count = 0;
    expect("nodes:");
}

/* Such a file could not be read again. */
static void a_program_that_is_not_utf8_is_not_stored(void **state)
{
    char message[256];
    (void)state;
    for (int i = 0; i < 2; i++) {
        snprintf(spec.program, sizeof spec.program, i == 0 ? "gr\xf6sse" : "env");
        snprintf(spec.program_folder, sizeof spec.program_folder, i == 0 ? "/" : "/gr\xf6sse");
        assert_int_equal(raft_spec_write("/dev/null/a", &spec, message, 256), RAFT_INVALID);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(the_timing_has_limits, make_two_nodes),
        cmocka_unit_test_setup(the_longest_election_timeout_is_at_most_twice_the_shortest,
                               make_two_nodes),
        cmocka_unit_test_setup(fast_failover_needs_pre_vote_and_raftnode, make_two_nodes),
        cmocka_unit_test_setup(the_name_the_size_and_the_timing_must_be_valid, make_two_nodes),
        cmocka_unit_test_setup(only_remote_raftnodes_have_a_recipe_and_any_app, make_two_nodes),
        cmocka_unit_test_setup(leases_need_check_quorum_and_raftnode, make_two_nodes),
        cmocka_unit_test_setup(a_server_has_no_options_of_the_core, make_two_nodes),
        cmocka_unit_test_setup(http_beyond_the_loopback_needs_a_token, make_two_nodes),
        cmocka_unit_test_setup(only_udp_shares_a_port_with_http, make_two_nodes),
        cmocka_unit_test_setup(founders_are_ascending, make_two_nodes),
        cmocka_unit_test_setup(each_node_has_its_own_id_slot_port_and_name, make_two_nodes),
        cmocka_unit_test_setup(a_program_that_is_not_utf8_is_not_stored, make_two_nodes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
