/* SPDX-License-Identifier: MIT
 *
 * Each field of `status` and `inspect` shows its own value: all values here are different.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "view/fields.h"

static struct raft_view view;
static struct raft_view_node *const node = &view.nodes[0];

static int set_up(void **state)
{
    (void)state;
    view = (struct raft_view){.nodes_count = 1, .now = 900000};
    *node = (struct raft_view_node){.id = 2,
                                    .slot = 5,
                                    .process = RAFT_SHM_PROCESS_UP,
                                    .has_record = true,
                                    .member = RAFT_MEMBER_VOTER,
                                    .heartbeat_age_ms = 11,
                                    .lag = 12,
                                    .disk.last = 13};
    node->service = (struct raft_shm_service){.incarnation = 0xab,
                                              .pid = 14,
                                              .restarts = 15,
                                              .port = 16,
                                              .host = "127.0.0.1",
                                              .http_port = 17,
                                              .http_host = "127.0.0.2",
                                              .name = "beta"};
    node->node = (struct raft_shm_node){
        .incarnation = 0xab,
        .role = RAFT_ROLE_CANDIDATE,
        .substate = RAFT_SUBSTATE_VOTING,
        .term = 20,
        .vote = 21,
        .leader = 22,
        .commit = UINT64_C(5000000023),
        .applied = 24,
        .first = 25,
        .last = 26,
        .last_term = 27,
        .durable = 28,
        .snapshot_index = 29,
        .snapshot_term = 30,
        .digest = 0x31,
        .written = 868000,
        .election_deadline = 933000,
        .promised_term = 34,
        .promised_index = 35,
        .promised_vote = 36,
        .votes_granted = UINT64_C(0x100000005),
        .boots = 37,
        .sent = 38,
        .received = 39,
        .held_in = 40,
        .held_out = 41,
        .held_lost = 42,
        .peers_count = 1,
        .peers = {
            {.id = 43, .match = 44, .next = 45, .inflight = 46, .heard = 853000, .rtt_us = 48500}}};
    return 0;
}

/* The JSON of `inspect` must contain this text, in which ' stands for ". */
static void expect_json(const char *part)
{
    struct raft_json *json = raft_json_object();
    raft_fields_add(json, &view, node, false);
    raft_fields_add(json, &view, node, true);
    char *text = raft_json_text(json);
    for (char *at = strchr(text, '"'); at != nullptr; at = strchr(at, '"')) {
        *at = '\'';
    }
    if (strstr(text, part) == nullptr) {
        fail_msg("no %s in %s", part, text);
    }
    free(text);
    raft_json_free(&json);
}

static void expect_text(const char *format, const char *wanted)
{
    char text[RAFT_FIELD_TEXT_BYTES];
    assert_string_equal(raft_fields_format(format, &view, node, text), wanted);
}

static void each_key_has_its_value(void **state)
{
    (void)state;
    expect_json("{'id':'n2','name':'beta','pid':14,'process':'up','member':'voter',");
    expect_json("'state':'candidate','substate':'voting','stale_leader':false,'term':20,");
    expect_json("'voted_for':'n21','leader':'n22','commit':5000000023,'applied':24,'lag':12,");
    expect_json("'log':{'first':25,'last':26},'snapshot':{'index':29,'term':30},");
    expect_json("'heartbeat_age_ms':11,'udp':'127.0.0.1:16','tcp':null,'http':'127.0.0.2:17',");
    expect_json("'restarts':15,'exit':null,'faults':[],'frozen':false,'parked':false,");
    expect_json("'held':{'in':40,'out':41,'lost':42},'cause':null,");
    expect_json("'uptime_ms':null,'cpu_ms':null,'memory_bytes':null,'program_pid':null,'slot':5,'"
                "desired_up':false,");
    expect_json("'last_term':27,'durable':28,'digest':'0000000000000031',");
    expect_json("'incarnation':'00000000000000ab','record_age_ms':32,'election_in_ms':33,");
    expect_json("'promised_term':34,'promised_index':35,'promised_vote':'n36','votes_granted':3,");
    expect_json("'boots':37,'disk_full':false,'write_us':13,'transport':'udp',");
    expect_json("'sent':38,'received':39,");
    expect_json("'peers':[{'id':'n43',");
    expect_json("'match':44,'next':45,'inflight':46,'heard_age_ms':47,'rtt_ms':48.5}]");
    node->node.dropped[RAFT_DROP_CHECKSUM] = 50;
    node->node.shaped[RAFT_SHAPE_REORDERED] = 51;
    expect_json("'checksum':50");
    expect_json("'duplicated':0,'reordered':51,'corrupted':0");
    node->frozen = true;
    node->node.disk_full = 1;
    expect_json("'frozen':true,'parked':false");
    expect_json("'disk_full':true");
    node->stale_leader = true;
    node->service.desired_up = 1;
    expect_json("'stale_leader':true");
    expect_json("'desired_up':true");
}

static void each_column_has_its_value(void **state)
{
    static const char *const rows[][2] = {{"id", "n2"},
                                          {"name", "beta"},
                                          {"process", "up"},
                                          {"version", "-"},
                                          {"state", "candidate"},
                                          {"substate", "voting"},
                                          {"term", "20"},
                                          {"vote", "n21"},
                                          {"commit", "5000000023"},
                                          {"applied", "24"},
                                          {"lag", "12"},
                                          {"log", "25-26"},
                                          {"heartbeat", "11 ms"},
                                          {"pid", "14"},
                                          {"udp", "127.0.0.1:16"},
                                          {"tcp", "-"},
                                          {"http", "127.0.0.2:17"},
                                          {"restarts", "15"},
                                          {"digest", "0000000000000031"},
                                          {"member", "voter"},
                                          {"faults", "-"},
                                          {"held", "81, 42 lost"},
                                          {"cause", "-"},
                                          {"uptime", "-"},
                                          {"cpu", "-"},
                                          {"memory", "-"},
                                          {"program_pid", "-"}};
    enum { COUNT = sizeof rows / sizeof rows[0] };
    (void)state;
    for (uint32_t i = 0; i < COUNT; i++) {
        char text[RAFT_FIELD_TEXT_BYTES];
        const struct raft_field *field = raft_field_find(rows[i][0], strlen(rows[i][0]));
        assert_ptr_equal(field, raft_field_column(i + 1));
        assert_int_equal(strcasecmp(field->heading, rows[i][0]), 0);
        raft_field_print(field, &view, node, text, sizeof text);
        assert_string_equal(text, rows[i][1]);
    }
    assert_null(raft_field_column(COUNT + 1));
    assert_null(raft_field_find("ter", 3));
}

static void what_does_not_exist_is_null(void **state)
{
    (void)state;
    node->node.role = RAFT_ROLE_LEADER;
    node->node.vote = 0;
    node->node.snapshot_index = 0;
    node->node.peers[0].heard = 0;
    node->node.peers[0].rtt_us = 0;
    node->heartbeat_age_ms = -1;
    node->lag = -1;
    node->service.name[0] = 0;
    node->service.http_port = 0;
    expect_json("'name':null");
    expect_json("'voted_for':null");
    expect_json("'lag':null");
    expect_json("'snapshot':null,'heartbeat_age_ms':null");
    expect_json("'http':null");
    expect_json("'election_in_ms':null");
    expect_json("'heard_age_ms':null,'rtt_ms':null");
    expect_text("{name} {voted_for} {lag} {heartbeat_age_ms}", "n2 - - -");
    view.cluster.lacks = RAFT_CAN_CONTROL; /* The table has those of its watcher. */
    expect_text("{pid} {udp} {member}", "- - voter");
    view.cluster.lacks |= RAFT_CAN_ASK_LEADER;
    expect_text("{member}", "-");
}

static void a_node_that_is_down_shows_why(void **state)
{
    (void)state;
    node->service.ended = 1;
    node->service.exit_code = RAFT_SHM_EXIT_IO;
    memcpy(node->service.failure, "why", sizeof "why");
    expect_text("{process} {cause}", "up -"); /* That was its former process. */
    node->process = RAFT_SHM_PROCESS_DOWN;
    expect_text("{process} {cause}", "down: exit 74, storage error why");
    expect_text("{state} {substate} {pid} {heartbeat_age_ms} {held}", "- - - - -");
    expect_json("'exit':{'code':74,'reason':'storage error','signal':null,'asked':false}");
    node->service.exit_code = 0;
    expect_text("{process}", "down");
    expect_json("'exit':{'code':0,");
    node->service.exit_signal = 9;
    node->service.exit_asked = 1;
    expect_text("{process}", "down: signal 9");
    expect_json("'exit':{'code':null,'signal':9,'asked':true}");
}

static void the_state_is_that_of_the_present_process(void **state)
{
    (void)state;
    node->node.role = RAFT_ROLE_FOLLOWER;
    node->overdue = true;
    expect_text("{state} {heartbeat_age_ms}", "follower !11 ms");
    node->member = RAFT_MEMBER_LEARNER;
    expect_text("{state}", "learner");
    node->member = RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING;
    expect_text("{state}", "joining");
    node->member = 0;
    expect_text("{state}", "no member");
    node->node.role = RAFT_ROLE_LEADER;
    node->stale_leader = true;
    expect_text("{state}", "stale leader");
    node->service.incarnation++;
    expect_text("{state} {substate}", "- -");
}

static void a_node_shows_only_its_own_faults(void **state)
{
    (void)state;
    memcpy(view.faults.ids, (raft_id[]){1, 0, 3, 0, 0, 2}, 6 * sizeof(raft_id));
    view.faults.list[4] = (struct raft_fault){.id = 6, .row[62] = 1 << 5}; /* of a client */
    view.faults.list[0] = (struct raft_fault){.id = 7, .row[5] = 1};
    view.faults.list[1] = (struct raft_fault){.id = 8, .row[2] = 1};
    view.faults.list[2] = (struct raft_fault){.id = 0, .row[5] = 1};
    view.faults.list[3] = (struct raft_fault){.id = 9, .row[0] = 1 << 5};
    expect_text("{faults}", "f7,f9");
    expect_json("'faults':['f7','f9']");
}

static void the_headline_has_the_term_of_the_leader(void **state)
{
    char text[RAFT_FIELD_NUMBER_BYTES];
    (void)state;
    view.term = 99;
    assert_string_equal(raft_field_headline_term(&view, text), "99");
    view.leader = 2;
    assert_string_equal(raft_field_headline_term(&view, text), "20");
    node->node.unknown = RAFT_KNOWN_TERM;
    assert_string_equal(raft_field_headline_term(&view, text), "-");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(each_key_has_its_value, set_up),
        cmocka_unit_test_setup(each_column_has_its_value, set_up),
        cmocka_unit_test_setup(what_does_not_exist_is_null, set_up),
        cmocka_unit_test_setup(a_node_that_is_down_shows_why, set_up),
        cmocka_unit_test_setup(the_state_is_that_of_the_present_process, set_up),
        cmocka_unit_test_setup(a_node_shows_only_its_own_faults, set_up),
        cmocka_unit_test_setup(the_headline_has_the_term_of_the_leader, set_up),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
