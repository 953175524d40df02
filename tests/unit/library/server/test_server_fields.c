/* SPDX-License-Identifier: MIT
 *
 * Each field of a node's status reaches its own place in /status, /metrics, /health, the answer to
 * inspect and the record. The node reports a status in which all values differ.
 */
#include <sys/mman.h>

#include "raft/known.h"
#include "server/internal.h"
#include "unit/library/server/http_kv_fixture.h"

static const struct raft_node_status distinct = {
    .core = {.id = ID,
             .role = RAFT_ROLE_FOLLOWER,
             .substate = RAFT_SUBSTATE_SYNCED,
             .term = 11,
             .vote = 5,
             .leader = 4,
             .transferee = 6,
             .commit = 23,
             .last = 25,
             .durable = 24,
             .snapshot = {.index = 21, .term = 8, .bytes = 31},
             .last_term = 10,
             .heard = 32,
             .election_deadline = 33,
             .votes_granted = 34,
             .disk_full = true,
             .uncommitted_bytes = 35,
             .config = {2, {{ID, RAFT_MEMBER_VOTER}, {4, RAFT_MEMBER_VOTER}}},
             .config_index = 19,
             .config_committed = true,
             .lease = true,
             .lost = {.index = 26},
             .peers_count = 2,
             .peers = {{.id = 4, .match = 41, .next = 42, .inflight = 43, .heard = 44},
                       {.id = 5, .match = 51, .next = 52, .inflight = 53, .heard = 54}}},
    .first = 20,
    .applied = 22,
    .applied_term = 9,
    .digest = 0xabc,
    .boots = 36,
    .clients = 37,
    .tail_bytes = 38,
    .persists_pending = 39,
    .fetched_bytes = 40,
    .rtt_us = {45, 55}};

static struct raft_node_status *given; /* shared with the server's process */

static void give_status(const struct raft_node *node, struct raft_node_status *status)
{
    (void)node;
    *status = *given;
}

static uint32_t give_differences(const struct raft_node *node, struct raft_node_difference *list)
{
    (void)node;
    list[0] = (struct raft_node_difference){.node = 4, .differs = 9};
    list[1] = (struct raft_node_difference){.node = 5, .lost = 7};
    return 2;
}

/* Like a new leader, which commits its first entry after two requests. */
static enum raft_refusal accept_third_request(struct raft_node *node,
                                              const struct raft_change_request *request,
                                              raft_index *index)
{
    static raft_index requests;
    (void)node;
    (void)request;
    *index = ++requests;
    return requests < 3 ? RAFT_REFUSAL_NOT_READY : RAFT_REFUSAL_NONE;
}

static int start_world(void **state)
{
    static struct raft_node_kind kind;
    given = mmap(nullptr, sizeof *given, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(given != MAP_FAILED);
    *given = distinct;
    int failed = make_half(state);
    kind = *world.server->node->kind;
    kind.status = give_status;
    kind.differences = give_differences;
    kind.request_change = accept_third_request;
    world.server->node->kind = &kind;
    raft_errors_handled(world.server->errors, RAFT_TROUBLE_DISK_FULL, "a text");
    start_server();
    return failed;
}

/* parts are separated by |. */
static void check_parts(const char *text, const char *parts)
{
    for (size_t at = 0; at < strlen(parts); at += strcspn(parts + at, "|") + 1) {
        size_t bytes = strcspn(parts + at, "|");
        if (memmem(text, strlen(text), parts + at, bytes) == nullptr) {
            fail_msg("no %.*s in %s", (int)bytes, parts + at, text);
        }
    }
}

static void check_get(const char *path, const char *parts)
{
    struct answer answer = call("GET", path, "");
    assert_int_equal(answer.code, 200);
    check_parts(answer.body, parts);
    forget(&answer);
}

static void check_inspect(const char *parts)
{
    struct raft_json *answer = ask("{\"verb\":\"inspect\"}");
    char *text = raft_json_text(answer);
    for (char *quote = strchr(text, '"'); quote != nullptr; quote = strchr(quote, '"')) {
        *quote = '\'';
    }
    check_parts(text, parts);
    free(text);
    raft_json_free(&answer);
}

static void status_has_each_value(void **state)
{
    (void)state;
    check_get("/status", "\"role\":\"Follower\",|\"term\":11,|\"id\":\"n3\"|\"leader\":\"n4\"|"
                         "\"app\":\"kv\"|\"substate\":\"synced\"|\"voted_for\":\"n5\"|"
                         "\"commit\":23,|\"applied\":22,|\"first\":20,|\"last\":25,|"
                         "\"durable\":24,|\"state_differs\":[\"n4\"]|\"data_lost\":[\"n5\"]");
}

static void metrics_have_each_value(void **state)
{
    (void)state;
    check_get("/metrics",
              "\nraft_node_id 3\n|\nraft_leader_id 4\n|\nraft_term 11\n|\nraft_commit_index 23\n|"
              "\nraft_applied_index 22\n|\nraft_log_first_index 20\n|\nraft_log_last_index 25\n|"
              "\nraft_log_durable_index 24\n|\nraft_snapshot_index 21\n|\nraft_disk_full 1\n|"
              "\nraft_commands_pending 37\n|\nraft_boots_total 36\n|{role=\"follower\"} 1\n|"
              "{role=\"candidate\"} 0\n|{role=\"leader\"} 0\n|_info{node=\"n3\"} 1\n|"
              "_match_index{peer=\"n4\"} 41\n|_match_index{peer=\"n5\"} 51\n|"
              "_differs{peer=\"n4\"} 1\n|_differs{peer=\"n5\"} 0\n|_lost{peer=\"n4\"} 0\n|"
              "_lost{peer=\"n5\"} 1\n|\nraft_state_differs 0\n|\nraft_data_lost 0\n|"
              "\nraft_messages_received_total 0\n|\nraft_bytes_received_total 0\n");
}

static void inspect_has_each_value(void **state)
{
    (void)state;
    check_inspect("'id':'n3','state':'follower','substate':'synced','term':11,'voted_for':'n5',|"
                  "'leader':'n4','commit':23,'applied':22,'digest':'0000000000000abc'|"
                  "'log':{'first':20,'last':25}|'transferee':'n6'|'applied_term':9,|"
                  "'uncommitted_bytes':35,|'clients':37,|'by_lease':false,'lease':true|"
                  "'persists_pending':39,'tail_bytes':38|'index':19,'committed':true,'joint':false|"
                  "'bytes':31,'taking':false,'fetched_bytes':40|'election_timeout_ms':50|"
                  "'heartbeat_interval_ms':5|'next_in_ms':null|'kind':'disk_full','text':'a text'");
}

static bool is_filled(const struct raft_shm_node *node)
{
    return node->boots != 0;
}

static void the_record_has_each_value(void **state)
{
    const struct raft_shm_node node = wait_for(is_filled);
    (void)state;
    assert_true(node.first == 20 && node.last == 25 && node.last_term == 10 && node.durable == 24);
    assert_true(node.vote == 5 && node.commit == 23 && node.applied == 22 && node.digest == 0xabc);
    assert_true(node.snapshot_index == 21 && node.snapshot_term == 8 && node.boots == 36);
    assert_true(node.heard == 32 && node.election_deadline == 33 && node.votes_granted == 34);
    assert_true(node.disk_full == 1 && node.lost == 26 && node.peers_count == 2);
    for (uint32_t i = 0; i < 2; i++) {
        const uint32_t base = 10 * node.peers[i].id;
        assert_int_equal(node.peers[i].id, 4 + i);
        assert_true(node.peers[i].match == base + 1 && node.peers[i].next == base + 2);
        assert_true(node.peers[i].inflight == base + 3 && node.peers[i].heard == base + 4);
        assert_int_equal(node.peers[i].rtt_us, base + 5);
    }
}

static void each_unknown_field_alone_has_no_value(void **state)
{
    static const struct {
        uint32_t unknown;
        const char *key, *metric;
    } rows[] = {{RAFT_KNOWN_ROLE, "\"role\":null", "raft_role"},
                {RAFT_KNOWN_TERM, "\"term\":null", "raft_term"},
                {RAFT_KNOWN_VOTE, "\"voted_for\":null", "no metric"},
                {RAFT_KNOWN_LEADER, "\"leader\":null", "raft_leader_id"},
                {RAFT_KNOWN_SUBSTATE, "\"substate\":null", "no metric"},
                {RAFT_KNOWN_LOG, "\"last\":null", "raft_log_last_index"},
                {RAFT_KNOWN_FIRST, "\"first\":null", "raft_log_first_index"},
                {RAFT_KNOWN_COMMIT, "\"commit\":null", "raft_commit_index"},
                {RAFT_KNOWN_APPLIED, "\"applied\":null", "raft_applied_index"},
                {RAFT_KNOWN_STORE, "\"durable\":null", "raft_log_durable_index"},
                {RAFT_KNOWN_MATCH, "", "raft_peer_match_index"},
                {RAFT_KNOWN_INVARIANTS, "", "raft_commands_pending"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        given->unknown = rows[i].unknown;
        check_get("/status", rows[i].key);
        struct answer answer = call("GET", "/metrics", "");
        assert_null(strstr(answer.body, rows[i].metric));
        forget(&answer);
    }
    given->unknown = RAFT_KNOWN_INVARIANTS | RAFT_KNOWN_APPLIED;
    check_inspect("'applied_term':null,'uncommitted_bytes':null,'clients':null|"
                  "'by_lease':null,'lease':null|'persists_pending':null,'tail_bytes':null|"
                  "'bytes':null,'taking':null,'fetched_bytes':null");
    given->unknown = 0;
}

static void check_health(raft_id leader, uint32_t unknown, const char *reason)
{
    given->core.leader = leader;
    given->unknown = unknown;
    struct answer answer = call("GET", "/health", "");
    assert_int_equal(answer.code, 503);
    assert_string_equal(find_header(&answer, "X-Raft-Reason"), reason);
    assert_int_equal(find_header(&answer, "X-Raft-Leader") != nullptr,
                     leader == ID && unknown == 0);
    forget(&answer);
}

static void health_tells_an_unknown_leader_from_none(void **state)
{
    (void)state;
    check_health(0, 0, "there is no leader");
    check_health(0, RAFT_KNOWN_LEADER, "the leader is not known");
    check_health(ID, RAFT_KNOWN_LEADER, "the leader is not known");
    check_health(ID, 0, "no room on the disk");
    check_health(4, 0, "no room on the disk");
}

static void a_transfer_needs_a_node_and_a_leader(void **state)
{
    static const char *const bodies[] = {"", "{}", "{\"id\":-1}", "{\"id\":\"4\"}",
                                         "{\"id\":4294967300}"};
    (void)state;
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++) {
        check_code("PUT", "/leader", bodies[i], 400);
    }
    struct answer answer = call("PUT", "/leader", "{\"id\":4}");
    assert_true(answer.code == 409 || answer.code == 503);
    forget(&answer);
}

static void check_change(const char *body, const char *parts)
{
    struct answer answer = call("PUT", "/members", body);
    assert_int_equal(answer.code, 200);
    check_parts(answer.body, parts);
    forget(&answer);
}

static void a_change_waits_for_a_new_leader_and_warns_of_an_id_that_is_repeated(void **state)
{
    (void)state;
    check_change("{\"members\":[{\"id\":7,\"as\":\"learner\"},{\"id\":8,\"as\":\"none\"}]}",
                 "{\"index\":3}");
    check_change("{\"members\":[{\"id\":7,\"as\":\"learner\"},{\"id\":8,\"as\":\"none\"},"
                 "{\"id\":\"n7\",\"as\":\"none\"}],\"froce\":true}",
                 "\"warning\":\"the key froce |; n7 is named more than once");
}

static void a_snapshot_needs_entries_and_a_valid_number(void **state)
{
    (void)state;
    check_refused("{\"verb\":\"snapshot\",\"keep\":-1}", 2, "cannot keep -1");
    check_refused("{\"verb\":\"snapshot\",\"keep\":4294967296}", 2, "cannot keep");
    check_refused("{\"verb\":\"snapshot\",\"keep\":0}", 1, "n3 ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_record_has_each_value),
        cmocka_unit_test(status_has_each_value),
        cmocka_unit_test(metrics_have_each_value),
        cmocka_unit_test(inspect_has_each_value),
        cmocka_unit_test(each_unknown_field_alone_has_no_value),
        cmocka_unit_test(health_tells_an_unknown_leader_from_none),
        cmocka_unit_test(a_transfer_needs_a_node_and_a_leader),
        cmocka_unit_test(a_change_waits_for_a_new_leader_and_warns_of_an_id_that_is_repeated),
        cmocka_unit_test(a_snapshot_needs_entries_and_a_valid_number),
    };
    return cmocka_run_group_tests(tests, start_world, end_http_world);
}
