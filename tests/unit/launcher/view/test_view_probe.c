/* SPDX-License-Identifier: MIT
 *
 * The view of a cluster of another version. Its file, processes and answers are mocks.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "control/control.h"
#include "spec/processes.h"
#include "spec/stored.h"
#include "view/fields.h"

static struct raft_view view;
static bool has_file;
static const char *answers[10]; /* by id, with ' for each "; nullptr = the node does not answer */

/* The file has n2, n4 and n6. */
bool raft_stored_peek(const struct raft_paths *, struct raft_spec *spec)
{
    *spec = (struct raft_spec){.nodes_count = 3, .election_timeout = 700, .heartbeat_interval = 70};
    for (uint32_t i = 0; i < 3; i++) {
        spec->nodes[i] =
            (struct raft_spec_node){.id = 2 + 2 * i,
                                    .slot = 5 - i,
                                    .endpoint = {.host = "127.0.0.2", .port = (uint16_t)(10 + i)},
                                    .http = {.host = "127.0.0.3", .port = (uint16_t)(20 + i)}};
    }
    snprintf(spec->nodes[1].name, sizeof spec->nodes[1].name, "beta");
    return has_file;
}

/* n2 runs, n4 is paused, and n6 is down. n8 runs, but is not in the file. A pid is 100 + id. */
uint32_t raft_processes_find(const struct raft_paths *paths,
                             struct raft_cluster_process list[RAFT_PROCESSES_MAX])
{
    static const struct raft_cluster_process found[] = {
        {0, 100, 50, 'S'}, {2, 102, 52, 'S'}, {4, 104, 54, 'T'}, {8, 108, 58, 'R'}};
    (void)paths;
    memcpy(list, found, sizeof found);
    return sizeof found / sizeof found[0];
}

/* The path of a node's socket is its id. */
bool raft_processes_option(int64_t pid, const char *option, char *text, size_t bytes)
{
    snprintf(text, bytes, "%d", (int)pid - 100);
    return strcmp(option, "--socket") == 0;
}

enum raft_error raft_control_request(const char *path, const struct raft_json *request,
                                     uint32_t timeout_ms, struct raft_json **answer, char *message,
                                     size_t message_bytes)
{
    char text[800];
    int id = path[0] - '0';
    assert_true((id == 2 || id == 8) && timeout_ms > 0);
    assert_string_equal(raft_json_string(request, "verb", ""), "inspect");
    if (answers[id] == nullptr) {
        return RAFT_NOT_FOUND;
    }
    snprintf(text, sizeof text, "%s", answers[id]);
    for (char *at = strchr(text, '\''); at != nullptr; at = strchr(at, '\'')) {
        *at = '"';
    }
    return raft_json_parse(text, strlen(text), answer, message, message_bytes);
}

static void probe(bool with_file, const char *of_n2, const char *of_n8)
{
    static const struct raft_paths paths = {.name = "demo"};
    has_file = with_file;
    answers[2] = of_n2;
    answers[8] = of_n8;
    raft_view_probe(&paths, &view);
}

static void expect(raft_id id, const char *format, const char *wanted)
{
    char text[RAFT_FIELD_TEXT_BYTES];
    const struct raft_view_node *node = raft_view_find(&view, id);
    assert_non_null(node);
    assert_string_equal(raft_fields_format(format, &view, node, text), wanted);
}

static void each_node_has_its_process_and_its_endpoints(void **state)
{
    static const char format[] = "{name} {process} {pid} {slot} {udp} {http} {term}";
    (void)state;
    probe(true, nullptr, "{'ok':false,'term':3}");
    assert_int_equal(view.nodes_count, 4);
    expect(2, format, "n2 up 102 5 127.0.0.2:10 127.0.0.3:20 -");
    expect(4, format, "beta paused 104 4 127.0.0.2:11 127.0.0.3:21 -");
    expect(6, format, "n6 down - 3 127.0.0.2:12 127.0.0.3:22 -");
    expect(8, "{name} {process} {pid} {udp} {term}", "n8 up 108 - -");
    assert_true(view.is_probed && view.supervised);
    assert_int_equal(view.cluster.supervisor_pid, 100);
    assert_int_equal(view.cluster.supervisor_start_ticks, 50);
    assert_int_equal(view.nodes[0].service.start_ticks, 52);
    assert_int_equal(view.cluster.election_timeout, 700);
    assert_int_equal(view.cluster.heartbeat_interval, 70);
    probe(false, nullptr, nullptr);
    assert_int_equal(view.nodes_count, 3);
    expect(4, "{name} {process} {slot}", "n4 paused 1");
}

static void each_key_of_an_answer_has_its_field(void **state)
{
    static const char format[] = "{state} {substate} {term} {voted_for} {leader} {commit} "
                                 "{applied} {log} {digest} {heartbeat_age_ms} {durable}";
    (void)state;
    probe(true,
          "{'ok':true,'state':'follower','substate':'installing_snapshot','term':3,"
          "'voted_for':'n4','leader':'n6','commit':8,'applied':7,'log':{'first':5,'last':9},"
          "'digest':'1f'}",
          "{'ok':true,'state':'witness','substate':'resting','term':-1}");
    expect(2, format, "follower installing_snapshot 3 n4 n6 8 7 5-9 000000000000001f - -");
    expect(8, "{state} {substate} {term}", "- - 0");
}

#define MEMBERS                                                                                    \
    "'members':[{'id':'n2','as':'voter'},{'id':'n4','as':'learner'},{'id':'n6','as':'joining'}"

static void the_members_are_those_of_the_answer(void **state)
{
    (void)state;
    probe(true, "{'ok':true,'config':{'index':6,'committed':true," MEMBERS "]}}", nullptr);
    assert_true(view.config_index == 6 && view.config_committed && !view.joint);
    assert_int_equal(view.nodes[0].member, RAFT_MEMBER_VOTER);
    assert_int_equal(view.nodes[1].member, RAFT_MEMBER_LEARNER);
    assert_int_equal(view.nodes[2].member, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING);
    assert_int_equal(view.nodes[3].member, 0);
    probe(true,
          "{'ok':true,'config':{'index':7,'joint':true," MEMBERS ",{'id':'n8','as':'leaving'}]}}",
          nullptr);
    assert_true(view.config_index == 7 && !view.config_committed && view.joint);
    assert_int_equal(view.nodes[0].member, RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER);
    assert_int_equal(view.nodes[1].member, RAFT_MEMBER_LEARNER);
    assert_int_equal(view.nodes[3].member, RAFT_MEMBER_OLD_VOTER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_node_has_its_process_and_its_endpoints),
        cmocka_unit_test(each_key_of_an_answer_has_its_field),
        cmocka_unit_test(the_members_are_those_of_the_answer),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
