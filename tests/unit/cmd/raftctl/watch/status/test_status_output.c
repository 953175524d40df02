/* SPDX-License-Identifier: MIT
 *
 * What `status` prints for a view in which all numbers differ, as JSON and as text.
 */
#include "explain/explain.h"
#include "state/probes_print.h"
#include "state/status_json.h"
#include "state/status_table.h"
#include "unit/output_fixture.h"
#include "unit/view_fixture.h"

static struct fixture fixture;
static struct raft_view *const view = &fixture.view;
static const struct call call = {.view = &fixture.view};

static int set_up(void **state)
{
    (void)state;
    fixture_open_healthy(&fixture, 5);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_close(&fixture);
    return 0;
}

static void print_table(const struct raft_target *only, bool is_unsafe)
{
    output_begin();
    status_print(&call, only, false, is_unsafe);
    explain_status(&call, only);
    output_end();
}

static void each_number_of_the_cluster_has_its_place(void **state)
{
    (void)state;
    view->seq = 77;
    view->term = 8;
    view->up = 4;
    view->voters = 2;
    view->edited = true;
    view->rate = 250000;
    output_json(status_json(view, nullptr));
    expect_output("'seq':77,'cluster':'demo','health':'healthy','cause':null,'advice':null,");
    expect_output("'supervised':true,'frozen':false,'edited':true,'leader':'n1','term':8,"
                  "'commit':10,'voters':2,'up':4,'quorum':3,");
    expect_output("'election_timeout_ms':500,");
    expect_output("'links':[],'faults':[],'rate':0.25,'breakpoints':[]");
    print_table(nullptr, false); /* The headline has the term of the leader. */
    expect_output("demo: healthy, rate 0.25, edited, leader n1, term 3, commit 10, 4/5 up, "
                  "quorum 3\n");
    view->supervised = false;
    view->joint = true;
    view->nodes[3].frozen = true;
    print_table(nullptr, true);
    expect_output("demo: UNSAFE, n4 FROZEN, rate");
    expect_output("quorum 3 of both halves (joint), no supervisor\n");
}

static void what_is_unknown_is_not_zero(void **state)
{
    (void)state;
    view->unknown = RAFT_KNOWN_TERM;
    output_json(status_json(view, nullptr));
    expect_output("'term':null,'commit':10,'voters'");
    view->unknown = RAFT_KNOWN_COMMIT | RAFT_KNOWN_LEADER;
    view->leader = 0;
    output_json(status_json(view, nullptr));
    expect_output("'leader':null,'term':3,'commit':null,'voters'");
    print_table(nullptr, false);
    expect_output(", leader -, term 3, commit -, ");
}

static void only_the_named_nodes_are_listed(void **state)
{
    const struct raft_target only = {.count = 2, .ids = {2, 5}};
    (void)state;
    for (raft_id id = 1; id <= 5; id++) {
        char part[32];
        output_json(status_json(view, &only));
        snprintf(part, sizeof part, "{'id':'n%u'", id);
        expect_part(part, id == 2 || id == 5);
        print_table(&only, false);
        snprintf(part, sizeof part, "\nn%u ", id);
        expect_part(part, id == 2 || id == 5);
    }
}

static void the_exit_code_tells_whether_there_is_a_leader(void **state)
{
    (void)state;
    assert_int_equal(status_exit(nullptr), 3);
    view->supervised = false;
    assert_int_equal(status_exit(view), 0);
    view->leader = 0;
    view->health = RAFT_HEALTH_NO_QUORUM;
    assert_int_equal(status_exit(view), 1);
    view->health = RAFT_HEALTH_DOWN;
    assert_int_equal(status_exit(view), 3);
    view->supervised = true;
    assert_int_equal(status_exit(view), 1);
}

static void members_are_listed_by_their_kind(void **state)
{
    static const uint8_t flags[] = {RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER, RAFT_MEMBER_VOTER,
                                    RAFT_MEMBER_OLD_VOTER, RAFT_MEMBER_LEARNER,
                                    RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING};
    (void)state;
    raft_config_voters(&view->config, 5);
    for (uint32_t i = 0; i < 5; i++) {
        view->config.members[i].flags = flags[i];
    }
    view->config_index = 9;
    view->config_committed = false;
    view->joint = true;
    output_json(status_json_config(view));
    expect_output("{'index':9,'committed':false,'joint':true,'voters':['n1','n2'],"
                  "'leaving':['n3'],'joining':['n5'],'learners':['n4']}");
}

static void faults_have_their_direction_times_and_units(void **state)
{
    struct raft_fault *list = view->faults.list;
    (void)state;
    view->now = 9000000;
    for (raft_id id = 1; id <= 5; id++) {
        view->faults.ids[id - 1] = id;
    }
    list[0] = (struct raft_fault){
        .id = 4, .since = 31, .made = 2000000, .until = 12000000, .kind = "one-way", .row = {2}};
    list[2] = (struct raft_fault){.id = 6, .made = 8000000, .rule = "link x", .row = {[2] = 8}};
    uint32_t *quality = list[2].link.quality;
    quality[RAFT_LINK_LOSS] = RAFT_LINK_SHARE_MAX / 8;
    quality[RAFT_LINK_DUP] = RAFT_LINK_SHARE_MAX / 40;
    quality[RAFT_LINK_REORDER] = RAFT_LINK_SHARE_MAX / 200;
    quality[RAFT_LINK_CORRUPT] = RAFT_LINK_SHARE_MAX / 400;
    quality[RAFT_LINK_DELAY] = 80500;
    quality[RAFT_LINK_JITTER] = 1500;
    view->faults.used = 5;
    view->faults.shaping = 4;
    output_json(status_json_faults(view));
    expect_output("[{'id':'f4','kind':'one-way',");
    expect_output("'rule':null,'since':31,'age_ms':7000,'until':12000,'left_ms':3000},{'id':'f6',");
    expect_output("'age_ms':1000,'until':null,'left_ms':null}]");
    for (int i = 0; i < 2; i++) {
        expect_output("'loss_percent':12.5");
        expect_output("'dup_percent':2.5");
        expect_output("'reorder_percent':0.5");
        expect_output("'corrupt_percent':0.25");
        expect_output("'delay_ms':80.5");
        expect_output("'jitter_ms':1.5");
        output_json(status_json_links(view));
    }
    expect_output("[{'from':'n1','to':'n2','cut':true},{'from':'n3','to':'n4','cut':false,");
    expect_part("'from':'n4'", false);
}

static void a_breakpoint_has_its_own_hits(void **state)
{
    (void)state;
    view->breaks.list[1] = (struct raft_break){.id = 7,
                                               .since = 30,
                                               .point = RAFT_POINT_AFTER_SEND,
                                               .action = RAFT_BREAK_DROP,
                                               .skip = 2,
                                               .count = 5,
                                               .is_once = 1,
                                               .text = "typed"};
    view->hits[1] = 4;
    output_json(status_json_breaks(view));
    expect_output("[{'id':'b7','point':'after-send','then':'drop','text':'typed','since':30,"
                  "'hits':4,'skip':2,'count':5,'once':true}]");
    print_table(nullptr, false);
    expect_output("healthy, 1 breakpoint, leader");
}

static void an_event_has_both_times_and_its_numbers(void **state)
{
    struct raft_shm_event event = {.seq = 5,
                                   .real = UINT64_C(1767355471118000000),
                                   .time = 2500000,
                                   .type = RAFT_SHM_EVENT_COMMAND,
                                   .node = 2,
                                   .numbers = {6, 7, 8, 9}};
    (void)state;
    output_json(status_json_event(&event));
    expect_output("'seq':5,'time':'2026-01-02T12:04:31.118Z','cluster_time_ms':2500,"
                  "'type':'command','node':'n2',");
    expect_output("'numbers':[6,7,8,9]");
    event.numbers[3] = RAFT_UNREAD;
    output_json(status_json_event(&event));
    expect_output("'numbers':[6,7,8,null]");
}

/* Without a quorum, the reason quotes the failure of one of them. */
static void each_dead_node_gets_one_note_without_indent(void **state)
{
    (void)state;
    for (raft_id id = 3; id <= 5; id++) {
        fixture_service(&fixture, id, RAFT_SHM_PROCESS_DOWN, 0);
    }
    (void)fixture_look(&fixture);
    snprintf(view->nodes[2].service.failure, RAFT_SHM_FAILURE, "no port");
    snprintf(view->nodes[4].service.failure, RAFT_SHM_FAILURE, "no disk");
    print_table(nullptr, false);
    expect_output("\n2 of 5 nodes are up, a quorum is 3");
    expect_output("\nn3: no port\n");
    expect_output("\nn5: no disk\n");
    assert_null(strstr(strstr(output, "no port") + 1, "no port"));
    assert_null(strstr(strstr(output, "no disk") + 1, "no disk"));
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

static void a_probe_shows_its_answer_if_a_value_is_missing(void **state)
{
    static const char text[] =
        "[{\"node\":\"n2\",\"line\":7,\"read\":{\"a\":\"1\",\"b\":\"\\u001b\"},\"answer\":\"x\","
        "\"http_status\":299},{\"node\":\"n3\",\"line\":8,\"read\":{\"a\":null,\"b\":\"2\"},"
        "\"answer\":\"y\",\"http_status\":300},"
        "{\"node\":\"n4\",\"line\":9,\"read\":{\"a\":\"old\"},\"failure\":\"no answer\"}]";
    char why[128];
    struct raft_json *list = nullptr;
    (void)state;
    assert_int_equal(raft_json_parse(text, sizeof text - 1, &list, why, sizeof why), RAFT_OK);
    output_begin();
    probes_print(&call, list);
    output_end();
    assert_string_equal(output, "n2, probe of line 7: a=1, b=\\x1b\n"
                                "n3, probe of line 8: a not found, b=2 (HTTP 300)\n  in: y\n"
                                "n4, probe of line 9: it fails: no answer\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_number_of_the_cluster_has_its_place),
        TEST(what_is_unknown_is_not_zero),
        TEST(only_the_named_nodes_are_listed),
        TEST(the_exit_code_tells_whether_there_is_a_leader),
        TEST(members_are_listed_by_their_kind),
        TEST(faults_have_their_direction_times_and_units),
        TEST(a_breakpoint_has_its_own_hits),
        TEST(an_event_has_both_times_and_its_numbers),
        TEST(each_dead_node_gets_one_note_without_indent),
        TEST(a_probe_shows_its_answer_if_a_value_is_missing),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
