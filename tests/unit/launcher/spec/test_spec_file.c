/* SPDX-License-Identifier: MIT
 *
 * Cluster files: their fields fill the struct, and every error has the file, the line, the field,
 * what was expected and what was found.
 */
#include "unit/launcher/spec/spec_file_fixture.h"

static void a_file_fills_the_struct(void **state)
{
    struct place *place = *state;
    static const char text[] =
        "name: demo\napp: queue\nelection_timeout_ms: 300\nheartbeat_ms: 20\n"
        "seed: 18446744073709551615\npre_vote: false\ncheck_quorum: true\n"
        "lease_reads: true\nsnapshot_every: 100\n"
        "restart: crash\nhttp_token: secret\nnodes:\n"
        "  - {id: n2, port: 9102, http: 8102}\n"
        "  - {id: 5, host: \"::1\", http: \"0.0.0.0:80\"}\n"
        "  - {http: none}\n";
    const struct raft_spec *spec = &place->file.spec;
    expect_load(place, "c.yaml", text);
    assert_string_equal(spec->name, "demo");
    assert_string_equal(spec->app, "queue");
    assert_string_equal(spec->timing, "custom");
    assert_int_equal(spec->election_timeout, 300000);
    assert_int_equal(spec->heartbeat_interval, 20000);
    assert_true(spec->seed == UINT64_MAX);
    assert_false(spec->pre_vote);
    assert_true(spec->check_quorum);
    assert_true(spec->restart_crash);
    assert_true(spec->lease_reads);
    assert_int_equal(spec->snapshot_every, 100);
    assert_string_equal(spec->http_token, "secret");
    assert_int_equal(spec->nodes_count, 3);
    assert_int_equal(spec->nodes[0].id, 2);
    assert_int_equal(spec->nodes[0].endpoint.port, 9102);
    assert_string_equal(spec->nodes[0].endpoint.host, "127.0.0.1");
    assert_int_equal(spec->nodes[0].http.port, 8102);
    assert_int_equal(spec->nodes[2].http.port, 0);
    assert_string_equal(spec->nodes[1].endpoint.host, "::1");
    assert_int_equal(spec->nodes[1].endpoint.port, 0);
    assert_string_equal(spec->nodes[1].http.host, "0.0.0.0");
    assert_int_equal(spec->nodes[2].id, 6); /* one more than the node before */
    assert_int_equal(spec->next_id, 7);
    assert_int_equal(spec->founders_count, 3);
    assert_int_equal(spec->founders[1], 5);
    assert_int_equal(place->file.without_http, 4);
    /* Every field except the count was given. */
    assert_int_equal(place->file.given,
                     2 * RAFT_SPEC_GIVEN_SNAPSHOT_EVERY - 1 - RAFT_SPEC_GIVEN_COUNT);
    assert_false(place->file.has_starts);
}

static void numbers_may_be_quoted_and_addresses_may_be_urls(void **state)
{
    static const char *const hosts[] = {"127.0.0.1", "http://127.0.0.1", "http://127.0.0.1/",
                                        "http://localhost", "http://[::1]"};
    struct place *place = *state;
    for (size_t i = 0; i < sizeof hosts / sizeof hosts[0]; i++) {
        char text[160];
        snprintf(text, sizeof text,
                 "pre_vote: \"false\"\nnodes: [{port: \"9101\", http: \"9102\", host: \"%s\"}]\n",
                 hosts[i]);
        expect_load(place, "c.yaml", text);
        const struct raft_spec_node *node = &place->file.spec.nodes[0];
        assert_int_equal(node->endpoint.port, 9101);
        assert_int_equal(node->http.port, 9102);
        assert_string_equal(node->endpoint.host, i < 4 ? "127.0.0.1" : "::1");
        assert_false(place->file.spec.pre_vote);
    }
}

static void the_case_of_letters_does_not_matter(void **state)
{
    struct place *place = *state;
    expect_load(place, "cluster.yaml",
                "app: BANK\ntiming: Fast\ntransport: TCP\n"
                "nodes:\n  - start: {role: Leader, term: 1}\n  - {}\n  - {}\n"
                "faults:\n  - {link: ALL, loss: 10%}\n");
    assert_string_equal(place->file.spec.app, "bank");
    assert_string_equal(place->file.spec.timing, "fast");
    assert_int_equal(place->file.spec.transport, RAFT_TRANSPORT_TCP);
    assert_int_equal(place->file.starts[0].role, RAFT_START_LEADER);
    assert_string_equal(place->file.spec.faults[0].links, "*");
}

static void a_file_may_have_only_a_number_of_nodes(void **state)
{
    struct place *place = *state;
    expect_load(place, "c.json", "{\"nodes\": 5}");
    assert_int_equal(place->file.given, RAFT_SPEC_GIVEN_COUNT);
    assert_int_equal(place->file.spec.nodes_count, 5);
    assert_int_equal(place->file.spec.nodes[4].id, 5);
    assert_true(place->file.spec.pre_vote);
    expect_load(place, "c.yaml", "nodes: [{port: 9101}, {}]\n");
    assert_int_equal(place->file.spec.nodes[0].http.port, 9101); /* the same number as for UDP */
    assert_int_equal(place->file.spec.nodes[1].http.port, 0);
    expect_load(place, "c.yaml", "timing: 300\n");
    assert_int_equal(place->file.spec.heartbeat_interval, 30000);
    expect_load(place, "c.yaml", "timing: 150-155/75\n");
    assert_int_equal(place->file.spec.election_timeout_max, 155000);
    expect_load(place, "c.yaml", "timing: 0.5s-1s/75ms\n");
    assert_int_equal(place->file.spec.election_timeout, 500000);
    assert_int_equal(place->file.spec.election_timeout_max, 1000000);
    assert_int_equal(place->file.spec.heartbeat_interval, 75000);
    expect_load(place, "c.yaml", "timing: fast\n");
    assert_int_equal(place->file.spec.nodes_count, 0);
    assert_int_equal(place->file.spec.election_timeout, 150000);
    expect_load(place, "c.yaml", "election_timeout_ms: 100\n");
    assert_int_equal(place->file.spec.heartbeat_interval, 10000);
    expect_load(place, "c.yaml", "election_timeout_ms: 29\n");
    assert_int_equal(place->file.spec.heartbeat_interval, 2000);
    expect_load(place, "c.yaml", "election_timeout_ms: 2\n");
    assert_int_equal(place->file.spec.heartbeat_interval, 1000);
    expect_load(place, "c.yaml", "nodes: [{name: n}, {name: f1x}, {host: '::1', port: 1}]\n");
    assert_string_equal(place->file.spec.nodes[2].http.host, "::1");
}

/* YAML, after a first line "app: kv". */
static const struct {
    const char *text;
    const char *complaint;
} complaints[] = {
    {"nodes:\n- {}\n- {}\n- {port: 85x}",
     ":5: nodes[2].port: expected a port 1..65535, got \"85x\""},
    {"nodes: [{port: \"85 \"}]", ":2: nodes[0].port: expected a port 1..65535, got \"85 \""},
    {"nodes: [{host: \"http://127.0.0.1:80\"}]",
     ":2: nodes[0].host: expected a numeric IPv4 or IPv6 address, or localhost, got "
     "\"http://127.0.0.1:80\""},
    {"nodes: [{port: 85\u00a0}]", ":2: nodes[0].port: expected a port 1..65535, got \"85\u00a0\" "
                                  "(a no-break space (U+00A0) is not a plain space)"},
    {"nodes: [{port: 1.5}]", ":2: nodes[0].port: expected a port 1..65535, got 1.5"},
    {"nodes: [{port: 70000}]", ":2: nodes[0].port: expected a port 1..65535, got 70000"},
    {"nodes: [{port: 0}]", ":2: nodes[0].port: expected a port 1..65535, got 0"},
    {"nodes: [{port: 080}]", ":2: nodes[0].port: expected a port 1..65535, got 080"},
    {"nodes: [{port: null}]", ":2: nodes[0].port: expected a port 1..65535, got null"},
    {"nodes: [{port: [1]}]", ":2: nodes[0].port: expected a port 1..65535, got a list"},
    {"nodes: [{prot: 1}]", ":2: nodes[0].prot: unknown field; did you mean port?"},
    {"nodes: [{colour: 1}]",
     ":2: nodes[0].colour: unknown field; expected one of id, name, host, port, "
     "port2, port3, port4, port5, port6, http, program, arguments, start"},
    {"nodes: [7]", ":2: nodes[0]: expected a map of id, name, host, port, port2, port3, port4, "
                   "port5, port6, http, program, arguments, start, got 7"},
    {"nodes: []", ":2: nodes: expected 1 to 63 nodes, got 0"},
    {"nodes: 0", ":2: nodes: expected a number from 1 to 63 or a list of nodes, got 0"},
    {"nodes: 64", ":2: nodes: expected a number from 1 to 63 or a list of nodes, got 64"},
    {"nodes: many", ":2: nodes: expected a number from 1 to 63 or a list of nodes, got \"many\""},
    {"nodes: [{host: example.org}]",
     ":2: nodes[0].host: expected a loopback address (127.0.0.1 or ::1), got example.org: raftctl "
     "up only starts local nodes (raftctl help hosts)"},
    {"nodes: [{host: 192.0.2}]", ":2: nodes[0].host: expected a numeric IPv4 or IPv6 address, or "
                                 "localhost, got \"192.0.2\""},
    {"nodes: [{host: 1}]", ":2: nodes[0].host: expected a numeric IPv4 or IPv6 address, or "
                           "localhost, got 1"},
    {"nodes: [{host: 192.0.2.1}]",
     ":2: nodes[0].host: expected a loopback address (127.0.0.1 or ::1), got 192.0.2.1: raftctl up "
     "only starts local nodes (raftctl help hosts)"},
    {"nodes: [{http: \"192.0.2.1:80\"}]", ":2: nodes[0].http: 192.0.2.1 is reachable from other "
                                          "machines: set an http_token, or use 127.0.0.1"},
    {"nodes: [{http: \"::1:80\"}]",
     ":2: nodes[0].http: expected a port 1..65535, ADDRESS:PORT, or none, got \"::1:80\""},
    {"nodes: [{http: \"127.0.0.1:0\"}]",
     ":2: nodes[0].http: expected a port 1..65535, ADDRESS:PORT, or none, got \"127.0.0.1:0\""},
    {"nodes: [{http: true}]",
     ":2: nodes[0].http: expected a port 1..65535, ADDRESS:PORT, or none, got true"},
    {"nodes: [{id: 0}]",
     ":2: nodes[0].id: expected a node's id (2 or n2, up to 1000000000), got 0"},
    {"nodes: [{id: x2}]",
     ":2: nodes[0].id: expected a node's id (2 or n2, up to 1000000000), got \"x2\""},
    {"nodes: [{id: 4294967295}]",
     ":2: nodes[0].id: expected a node's id (2 or n2, up to 1000000000), got 4294967295"},
    {"nodes:\n- id: 2\n- id: n2\n",
     ":4: nodes[1].id: the id n2 is already used by nodes[0].id (line 3)"},
    {"nodes:\n- id: 2\n- {id: 1}\n",
     ":4: nodes[1].id: n1 comes after n2 (line 3); list the nodes in ascending order of id"},
    {"nodes:\n- port: 9101\n- port: 9102\n- port: 9101\n",
     ":5: nodes[2].port: 127.0.0.1:9101 is already used by nodes[0].port (line 3)"},
    {"nodes:\n- {http: 9101, host: \"::1\"}\n- {http: \"[::1]:9101\"}\n",
     ":4: nodes[1].http: [::1]:9101 is already used by nodes[0].http (line 3)"},
    {"nodes:\n- {port: 9101, host: \"::1\"}\n- {port: 9101, host: \"0:0::1\"}\n",
     ":4: nodes[1].port: [0:0::1]:9101 is already used by nodes[0].port (line 3)"},
    {"nodes:\n- {http: \"[0:0:0:0:0:0:0:1]:9101\"}\n- {http: \"[::1]:9101\"}\n",
     ":4: nodes[1].http: [::1]:9101 is already used by nodes[0].http (line 3)"},
    {"nodes:\n- {port: 9101, http: 9102}\n- port: 9102\n",
     ":4: nodes[1].port: HTTP at 127.0.0.1:9102 is already used by nodes[0].http (line 3)"},
    {"nodes:\n- port: 9101\n- {port: 9102, http: 9101}\n",
     ":4: nodes[1].http: 127.0.0.1:9101 is already used by nodes[0].port (line 3)"},
    {"name: null", ":2: name: expected a name of 1 to 32 letters, digits, '.', '_' or '-', not "
                   "beginning with '.' or '-', got null"},
    {"name: a/b", ":2: name: expected a name of 1 to 32 letters, digits, '.', '_' or '-', not "
                  "beginning with '.' or '-', got \"a/b\""},
    {"election_timeout_ms: 150-149", ":2: election_timeout_ms: expected a range such as 150-300, "
                                     "whose maximum is 1 to 2 times its minimum, got \"150-149\""},
    {"timing: slow", ":2: timing: expected fast, lan, wan, or milliseconds such as 300, "
                     "150-300 or 150-300/75, got \"slow\""},
    {"timing: lan\nheartbeat_ms: 5", ":2: timing: set either timing or heartbeat_ms, not "
                                     "both"},
    {"timing: lan\nelection_timeout_ms: 5",
     ":2: timing: set either timing or election_timeout_ms, not both"},
    {"program: env\nprogram_folder: /none", ":3: program_folder: directory /none does not exist"},
    {"nodes: [{host: http://localhost/a}]", ":2: nodes[0].host: expected a numeric IPv4 or IPv6 "
                                            "address, or localhost, got \"http://localhost/a\""},
    {"heartbeat_ms: 5", ":2: heartbeat_ms: this field requires election_timeout_ms"},
    {"election_timeout_ms: 600001",
     ":2: election_timeout_ms: expected milliseconds 1..600000, got 600001"},
    {"election_timeout_ms: 30\nheartbeat_ms: 16",
     ":2: election_timeout_ms: expected at least twice the heartbeat of 16 ms, got 30"},
    {"seed: 18446744073709551616",
     ":2: seed: expected a number 0..18446744073709551615, got 18446744073709551616"},
    {"pre_vote: yes", ":2: pre_vote: expected true or false, got \"yes\""},
    {"lease_reads: 1", ":2: lease_reads: expected true or false, got 1"},
    {"pre_vote: false\nfast_failover: true", ":3: fast_failover: needs pre_vote: true"},
    {"check_quorum: false\nlease_reads: true",
     ":3: lease_reads: lease reads require check_quorum: true"},
    {"snapshot_every: 0", ":2: snapshot_every: expected a number of entries 1..1000000000, got 0"},
    {"snapshot_every: 1000000001",
     ":2: snapshot_every: expected a number of entries 1..1000000000, got 1000000001"},
    {"entries_per_append: 513",
     ":2: entries_per_append: expected a number of entries 1..512, got 513"},
    {"restart: always", ":2: restart: expected crash or never, got \"always\""},
    {"http_token: 5", ":2: http_token: expected a string of 1 to 64 characters (put it in quotes "
                      "if you mean a string), got 5"},
    {"http_open: 1", ":2: http_open: expected true or false, got 1"},
    {"http_token: x\nhttp_open: true",
     ":3: http_open: conflicts with http_token, which every request must contain"},
    {"http_token: \"a\\nb\"",
     ":2: http_token: expected a string of 1 to 64 characters, got \"a\\nb\""},
    {"nodes: [{ix: 1}]", ":2: nodes[0].ix: unknown field; did you mean id?"},
    {"sxxd: 3", ":2: sxxd: unknown field; did you mean seed?"},
    {"nodes: [{xy: 1}]",
     ":2: nodes[0].xy: unknown field; expected one of id, name, host, port, port2, "
     "port3, port4, port5, port6, http, program, arguments, start"},
    {"nodes: [{slot: 1}]",
     ":2: nodes[0].slot: unknown field; expected one of id, name, host, port, "
     "port2, port3, port4, port5, port6, http, program, arguments, start"},
    {"need: {}", ":2: need: unknown field; did you mean needs?"},
    {"nods: 3", ":2: nods: unknown field; did you mean nodes?"},
    {"anything: 3",
     ":2: anything: unknown field; expected one of name, nodes, app, timing, election_timeout_ms, "
     "heartbeat_ms, transport, seed, restart, pre_vote, check_quorum, lease_reads, fast_failover, "
     "snapshot_every, entries_per_append, http_token, http_open, disk_faults, program, "
     "program_fields and more (see the manual)"},
    {"heartbeat: 5", ":2: heartbeat: unknown field; did you mean heartbeat_ms?"},
    {"election: 5", ":2: election: unknown field; did you mean election_timeout_ms?"},
    {"adresses: []", ":2: adresses: unknown field; did you mean addresses?"},
    {"nodes: [{id: 1000000001}]",
     ":2: nodes[0].id: expected a node's id (2 or n2, up to 1000000000), got 1000000001"},
};

static void every_error_names_position_and_cause(void **state)
{
    struct place *place = *state;
    char text[256];
    for (size_t i = 0; i < sizeof complaints / sizeof complaints[0]; i++) {
        snprintf(text, sizeof text, "app: kv\n%s\n", complaints[i].text);
        expect_complaint(place, "c.yaml", text, complaints[i].complaint);
    }
    expect_complaint(place, "c.yaml", "app: chess\n",
                     ":1: app: expected an app: one of " RAFT_APP_NAMES ", got \"chess\"");
    expect_complaint(place, "c.json", "{\n\"nodes\": [\n{\"port\":\n\"85x\"}]}",
                     ":4: nodes[0].port: expected a port 1..65535, got \"85x\"");
    expect_complaint(
        place, "c.yaml", "- 1\n",
        ":1: expected a map of name, nodes, app, timing, election_timeout_ms, heartbeat_ms, "
        "transport, seed, restart, pre_vote, check_quorum, lease_reads, fast_failover, "
        "snapshot_every, "
        "entries_per_append, http_token, http_open, disk_faults, program, program_fields "
        "and more (see the manual), got a list");
}

static void nodes_have_names(void **state)
{
    struct place *place = *state;
    const struct raft_spec *spec = &place->file.spec;
    expect_load(place, "c.yaml",
                "nodes:\n- name: alpha\n- {}\n- {name: Node_3, start: {role: leader, term: 2,\n"
                "    voted_for: Node_3, next_index: {alpha: 1, n2: 1}}}\n- {start: {term: 2,\n"
                "    voted_for: alpha}}\n");
    assert_string_equal(spec->nodes[0].name, "alpha");
    assert_string_equal(spec->nodes[1].name, "");
    assert_ptr_equal(raft_spec_find_name(spec, "Node_3"), &spec->nodes[2]);
    assert_null(raft_spec_find_name(spec, ""));
    assert_int_equal(place->file.starts[2].peers[0].id, 1);
    assert_int_equal(place->file.starts[3].voted_for, 1);
    expect_complaint(place, "c.yaml", "nodes:\n- name: a\n- {}\n- name: a\n",
                     ":4: nodes[2].name: the name a is already used by nodes[0].name (line 2)");
    static const char *const wrong[] = {
        "leader", "all", "n3", "f1",  "not", "a-b", "a,b",
        "3rd",    "_a",  "",   "a.b", "a b", "!a",  "abcdefghijklmnop",
        "3",      "null"};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        char text[64];
        bool is_plain = strcmp(wrong[i], "3") == 0 || strcmp(wrong[i], "null") == 0;
        snprintf(text, sizeof text,
                 is_plain ? "nodes: [{name: %s}]\n" : "nodes: [{name: \"%s\"}]\n", wrong[i]);
        assert_int_equal(load(place, "c.yaml", text), RAFT_INVALID);
        assert_non_null(strstr(place->message, ":1: nodes[0].name: expected a name of 1 to 15 "));
    }
}

/* Each text has one number, or one name of so many characters. */
static void each_limit_is_exact(void **state)
{
    static const struct {
        const char *before, *after;
        bool is_name;
        unsigned most;
    } rows[] = {{"name: ", "", true, 32},
                {"nodes: [{name: ", "}]", true, 15},
                {"nodes: ", "", false, 63},
                {"nodes: [{port: ", "}]", false, 65535},
                {"nodes: [{http: ", "}]", false, 65535},
                {"election_timeout_ms: ", "", false, 600000},
                {"snapshot_every: ", "", false, RAFT_SPEC_SNAPSHOT_MAX}};
    static char text[8192];
    for (unsigned more = 0; more < 2; more++) {
        for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
            unsigned number = rows[i].most + more;
            int used = snprintf(text, sizeof text, "%s%u", rows[i].before, number);
            if (rows[i].is_name) {
                used = snprintf(text, sizeof text, "%sa%0*d", rows[i].before, (int)number - 1, 0);
            }
            snprintf(text + used, sizeof text - (size_t)used, "%s\n", rows[i].after);
            if (load(*state, "c.yaml", text) != (more ? RAFT_INVALID : RAFT_OK)) {
                fail_msg("%s%s", text, ((struct place *)*state)->message);
            }
        }
        size_t used = (size_t)snprintf(text, sizeof text, "nodes: [{start: {term: 5000, log: [1");
        for (unsigned term = 2; term <= RAFT_START_TERMS_MAX + more; term++) {
            used += (size_t)snprintf(text + used, sizeof text - used, ", %u", term);
        }
        snprintf(text + used, sizeof text - used, "]}}]\n");
        assert_int_equal(load(*state, "c.yaml", text), more ? RAFT_INVALID : RAFT_OK);
    }
}

static void keys_of_servers_are_refused_where_they_mean_nothing(void **state)
{
    static const char *const rows[][2] = {
        {"nodes: [{port2: 7}]", "nodes[0].port2: only a socket server can have several ports"},
        {"probe: {tcp: a, role: b}", "probe.tcp: expected a port"},
        {"probe: {command: ' ', role: b}", "probe.command: must not be empty"},
        {"probe: {tcp: '1'}", "role, term, leader or commit is missing"},
        {"get: {command: 'a {key}'}", "get: value is missing"},
        {"get: {command: 'a {bytes}', value: b}", "{bytes} cannot be used here, only in send"},
        {"roles: [a]", "roles: expected a map of at most 16 roles"}};
    struct place *place = *state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (load(place, "a.yaml", rows[i][0]) != RAFT_INVALID ||
            strstr(place->message, rows[i][1]) == nullptr) {
            fail_msg("%s: %s", rows[i][0], place->message);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_file_fills_the_struct, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(each_limit_is_exact, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(numbers_may_be_quoted_and_addresses_may_be_urls,
                                        enter_place, leave_place),
        cmocka_unit_test_setup_teardown(the_case_of_letters_does_not_matter, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(a_file_may_have_only_a_number_of_nodes, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(every_error_names_position_and_cause, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(nodes_have_names, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(keys_of_servers_are_refused_where_they_mean_nothing,
                                        enter_place, leave_place),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
