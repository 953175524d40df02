/* SPDX-License-Identifier: MIT
 *
 * Failovers, from the events of three nodes of which n1 leads term 1. Times are in ms.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/text.h"
#include "shm/event_fields.h"
#include "timeline/incidents.h"
#include "timeline/timeline.h"

static struct raft_timeline timeline;
static uint64_t frozen_ms; /* real time that is no cluster time */

static void add(uint64_t ms, struct raft_shm_event event)
{
    event.seq = timeline.seq + 1;
    event.time = (ms - frozen_ms) * 1000;
    raft_timeline_event(&timeline, &event, 1 + ms * 1000000);
}

static void turn(uint64_t ms, raft_id id, enum raft_role role, raft_term term)
{
    add(ms, (struct raft_shm_event){
                .type = RAFT_SHM_EVENT_ROLE, .node = id, .role.to = role, .role.term = term});
}

static void process(uint64_t ms, raft_id id, enum raft_shm_process state)
{
    add(ms, (struct raft_shm_event){
                .type = RAFT_SHM_EVENT_PROCESS, .node = id, .process.state = state});
}

static void trace(uint64_t ms, raft_id id, enum raft_trace_code code, uint64_t d)
{
    add(ms, (struct raft_shm_event){
                .type = RAFT_SHM_EVENT_TRACE, .node = id, .trace.code = code, .trace.second = d});
}

/* Node 0 heals the network. */
static void isolate(uint64_t ms, raft_id id)
{
    const struct raft_sides sides = {id != 0 ? 2 : 0, 3, {1, 2, 3}, {id == 1, id == 2, id == 3}};
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_FAULT, .data.network = sides});
}

/* The node leaves its role, and says when it has last heard its leader or a majority. */
static void leave(uint64_t ms, raft_id id, enum raft_role role, raft_term term, uint32_t heard_ms)
{
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_ROLE,
                                    .node = id,
                                    .role = {.to = role, .term = term},
                                    .data.heard_ago_us = ((uint32_t)ms - heard_ms) * 1000});
}

/* n1 stays a voter, and n2 and n3 get these flags. */
static void show_voters(uint64_t ms, raft_id id, uint32_t second, uint32_t third)
{
    const struct raft_config config = {3, {{1, RAFT_MEMBER_VOTER}, {2, second}, {3, third}}};
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_CLUSTER, .node = id, .data.change = RAFT_SHM_CHANGE_VOTERS};
    raft_shm_set_members(&event, &config);
    add(ms, event);
}

/* The arguments are the masks of the nodes that n1, n2 and n3 cannot send to. */
static void cut(uint64_t ms, uint64_t first, uint64_t second, uint64_t third)
{
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_FAULT,
                                    .data.links = {{1, 2, 3}, {first, second, third}}});
}

static void expect_list(const char *wanted)
{
    char text[200] = "";
    for (size_t i = 0; i < timeline.failovers.count; i++) {
        const struct raft_failover *one = &timeline.failovers.list[i];
        raft_text_append(text, sizeof text, "n%u %s n%u %s%d;", one->old_leader.id,
                         raft_failover_words(one), one->new_leader.id, raft_failover_mark(one),
                         one->timing != RAFT_FAILOVER_UNTIMED ? (int)one->duration_us / 1000 : -1);
    }
    assert_string_equal(text, wanted);
}

static void act(uint64_t ms, raft_id id, enum raft_trace_code code, raft_id peer, uint64_t number)
{
    if (code == RAFT_TRACE_ELECTION_STARTED) {
        turn(ms, id, RAFT_ROLE_CANDIDATE, number - 1);
    }

    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE,
                                    .node = id,
                                    .trace = {.code = code, .peer = peer, .first = number}});
}

static void expect_reason(const char *wanted)
{
    char text[RAFT_OUTAGE_TEXT];
    raft_incident_describe(&(struct raft_incident){.failover = &timeline.failovers.succession.last},
                           text);
    assert_string_equal(text, wanted);
}

static int set_up(void **state)
{
    (void)state;
    raft_timeline_free(&timeline);
    frozen_ms = 0;
    for (raft_id id = 1; id <= 3; id++) {
        process(0, id, RAFT_SHM_PROCESS_UP);
    }
    turn(10, 1, RAFT_ROLE_LEADER, 1);
    return 0;
}

static void a_failover_lasts_from_the_kill_to_the_election_in_cluster_time(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    process(200, 1, RAFT_SHM_PROCESS_UP);
    turn(400, 3, RAFT_ROLE_CANDIDATE, 2);
    frozen_ms = 5000;
    turn(5600, 1, RAFT_ROLE_CANDIDATE, 3);
    turn(5700, 1, RAFT_ROLE_LEADER, 3);
    struct raft_json *json = raft_json_object();
    raft_failovers_add_json(&timeline.failovers, timeline.begin, json);
    char *text = raft_json_text(json);
    assert_string_equal(
        text, "{\"failovers\":[{\"cause\":\"down\",\"old_leader\":\"n1\",\"old_term\":1,"
              "\"new_leader\":\"n1\",\"new_term\":3,\"begin_ms\":100.0,\"end_ms\":5700.0,"
              "\"first_candidate_ms\":300.0,\"duration_ms\":600.0,\"no_majority_ms\":0.0,"
              "\"approximate\":false}],"
              "\"failover_summary\":{\"count\":1,\"median_ms\":600.0,\"worst_ms\":600.0,"
              "\"approximate\":0,\"transfers\":0,\"suspends\":0,\"untimed\":0,\"no_majority\":0,"
              "\"frozen\":0,\"overlapping\":0,"
              "\"median_with_majority_ms\":600.0}}");
    free(text);
    raft_json_free(&json);
    assert_non_null(raft_failovers_present(&timeline.failovers));
    process(6000, 1, RAFT_SHM_PROCESS_PAUSED);
    assert_null(raft_failovers_present(&timeline.failovers));

    /* The same node leads after a restore, but not because of that failover. */
    process(6010, 1, RAFT_SHM_PROCESS_UP);
    add(6090, (struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND,
                                      .data.change = RAFT_SHM_CHANGE_RESTORING});
    process(6100, 1, RAFT_SHM_PROCESS_DOWN);
    add(6200, (struct raft_shm_event){.type = RAFT_SHM_EVENT_CLUSTER,
                                      .data.change = RAFT_SHM_CHANGE_RESTORED});
    process(6300, 1, RAFT_SHM_PROCESS_UP);
    turn(6400, 1, RAFT_ROLE_LEADER, 5);
    assert_int_equal(timeline.failovers.count, 1);
    assert_null(raft_failovers_present(&timeline.failovers));
}

static void a_slow_exit_does_not_shorten_a_failover(void **state)
{
    (void)state;
    add(225, (struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS,
                                     .node = 1,
                                     .process.state = RAFT_SHM_PROCESS_DOWN,
                                     .data.killed_ago_us = 125000});
    turn(630, 2, RAFT_ROLE_LEADER, 2);
    expect_list("n1 down n2 530;");
}

static void each_cause_begins_a_failover(void **state)
{
    (void)state;
    isolate(50, 2);
    isolate(100, 1);
    turn(300, 1, RAFT_ROLE_FOLLOWER, 1);
    isolate(350, 0);
    turn(400, 2, RAFT_ROLE_LEADER, 2);
    process(1000, 2, RAFT_SHM_PROCESS_PAUSED);
    turn(1100, 3, RAFT_ROLE_LEADER, 3);
    process(1200, 2, RAFT_SHM_PROCESS_UP); /* It resumes as a stale leader. */
    process(2000, 3, RAFT_SHM_PROCESS_STOPPING);
    trace(2001, 3, RAFT_TRACE_TRANSFER_STARTED, 0);
    trace(2002, 1, RAFT_TRACE_TRANSFER_ASKED, 0);
    turn(2005, 1, RAFT_ROLE_LEADER, 4);
    add(3000, (struct raft_shm_event){.type = RAFT_SHM_EVENT_FREEZE,
                                      .freeze.state = RAFT_SHM_FROZEN,
                                      .freeze.slots = 1,
                                      .data.nodes = {0, 1, {1}, {0}}});
    turn(3200, 2, RAFT_ROLE_LEADER, 5);
    process(3500, 1, RAFT_SHM_PROCESS_DOWN);
    process(4000, 3, RAFT_SHM_PROCESS_DOWN);
    turn(4300, 2, RAFT_ROLE_FOLLOWER, 5);
    process(4400, 3, RAFT_SHM_PROCESS_UP);
    turn(4900, 2, RAFT_ROLE_LEADER, 6);
    expect_list("n1 cut off n2 300;n2 paused n3 100;n3 handed over n1 5;n1 frozen n2 200;"
                "n2 lost quorum n2 900;");
    struct raft_failover_summary summary = raft_failovers_summarize(&timeline.failovers, 0);
    assert_true(summary.count == 4 && summary.median_us == 250000 && summary.worst_us == 900000);
}

static void an_election_in_frozen_time_is_in_no_median(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    turn(700, 2, RAFT_ROLE_LEADER, 2);
    process(800, 1, RAFT_SHM_PROCESS_UP);

    add(1000,
        (struct raft_shm_event){.type = RAFT_SHM_EVENT_FREEZE, .freeze.state = RAFT_SHM_FROZEN});
    process(1000, 2, RAFT_SHM_PROCESS_DOWN);
    turn(1000, 3, RAFT_ROLE_LEADER, 3);
    process(1000, 2, RAFT_SHM_PROCESS_UP);

    /* This election is staged too, although its last message arrives after the thaw. */
    process(1000, 3, RAFT_SHM_PROCESS_DOWN);
    add(1000,
        (struct raft_shm_event){.type = RAFT_SHM_EVENT_FREEZE, .freeze.state = RAFT_SHM_THAWED});
    turn(1001, 1, RAFT_ROLE_LEADER, 4);

    struct raft_failover_summary summary = raft_failovers_summarize(&timeline.failovers, 0);
    assert_true(summary.count == 3 && summary.frozen_count == 2);
    assert_true(summary.median_us == 600000 && summary.majority_median_us == 600000);
}

static void a_leader_that_is_killed_last_of_all_went_down(void **state)
{
    (void)state;
    for (raft_id id = 3; id >= 1; id--) {
        process(100, id, RAFT_SHM_PROCESS_DOWN);
    }
    process(200, 2, RAFT_SHM_PROCESS_UP);
    process(200, 3, RAFT_SHM_PROCESS_UP);
    turn(700, 2, RAFT_ROLE_LEADER, 2);
    expect_list("n1 down n2 600;");
}

static void the_time_without_a_majority_counts_lost_nodes_and_cuts(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    isolate(200, 2);
    isolate(1200, 1);
    process(1300, 3, RAFT_SHM_PROCESS_PAUSED);
    process(1320, 3, RAFT_SHM_PROCESS_UP);
    turn(1500, 2, RAFT_ROLE_LEADER, 2);
    process(1600, 3, RAFT_SHM_PROCESS_PAUSED); /* The leader survives this. */
    process(1650, 3, RAFT_SHM_PROCESS_UP);
    process(1700, 1, RAFT_SHM_PROCESS_UP);
    isolate(2000, 2);
    turn(2500, 3, RAFT_ROLE_LEADER, 3);
    assert_int_equal(timeline.failovers.list[0].no_majority_us, 1020000);
    assert_int_equal(timeline.failovers.list[1].no_majority_us, 0);

    struct raft_failover_summary summary = raft_failovers_summarize(&timeline.failovers, 0);
    assert_true(summary.median_us == 950000 && summary.majority_median_us == 500000);
}

static void hand_over_for_disk(uint64_t ms, raft_id id)
{
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE,
                                    .node = id,
                                    .trace.code = RAFT_TRACE_DISK_HANGS,
                                    .trace.hung_ms = 2000});
    trace(ms, id, RAFT_TRACE_TRANSFER_STARTED, 0);
}

static void a_hung_disk_counts_from_the_handover_or_from_the_last_commit(void **state)
{
    (void)state;
    hand_over_for_disk(2100, 1);
    turn(2105, 2, RAFT_ROLE_LEADER, 2);

    add(6500, (struct raft_shm_event){.type = RAFT_SHM_EVENT_CAUSE,
                                      .node = 2,
                                      .stall = {.waited_us = 1000000, .term = 2},
                                      .data.change = RAFT_SHM_CHANGE_STALLED});
    hand_over_for_disk(7000, 2);
    turn(7005, 3, RAFT_ROLE_LEADER, 3);

    expect_list("n1 stalled disk n2 5;n2 stalled disk n3 1505;");
    assert_int_equal(raft_failovers_summarize(&timeline.failovers, 0).count, 2);
}

static uint64_t find_longest_us(const struct raft_view *view)
{
    const struct raft_outage_list list = raft_timeline_outages(&timeline, view);
    return raft_outage_summarize(&list, 0).longest_us;
}

static void a_fault_that_the_leader_survives_does_not_count(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_PAUSED);
    process(150, 1, RAFT_SHM_PROCESS_UP);
    isolate(200, 1);
    isolate(250, 0);
    trace(300, 1, RAFT_TRACE_TRANSFER_STARTED, 0);
    trace(350, 1, RAFT_TRACE_TRANSFER_ABORTED, 0);
    show_voters(400, 1, RAFT_MEMBER_LEARNER, RAFT_MEMBER_LEARNER);
    isolate(500, 1);
    process(1000, 1, RAFT_SHM_PROCESS_DOWN);
    turn(1100, 1, RAFT_ROLE_LEADER, 2);
    expect_list("n1 down n1 100;");
}

static void a_cut_in_one_direction_takes_the_majority(void **state)
{
    (void)state;
    cut(100, 0, 1, 0);
    cut(200, 0, 1, 1);
    turn(900, 2, RAFT_ROLE_LEADER, 2);
    expect_list("n1 cut off n2 700;");
}

static void learners_are_no_majority(void **state)
{
    (void)state;
    show_voters(50, 1, RAFT_MEMBER_VOTER, RAFT_MEMBER_LEARNER);
    isolate(100, 2);
    turn(700, 1, RAFT_ROLE_FOLLOWER, 1);
    isolate(800, 0);
    turn(900, 2, RAFT_ROLE_LEADER, 2);
    expect_list("n1 cut off n2 800;");
    assert_int_equal(timeline.failovers.list[0].no_majority_us, 700000);
}

static void the_removed_voters_of_a_server_are_not_missed(void **state)
{
    (void)state;
    const struct raft_config config = {
        3, {{1, RAFT_MEMBER_VOTER}, {2, RAFT_MEMBER_VOTER}, {3, RAFT_MEMBER_VOTER}}};
    struct raft_shm_event events[] = {
        {.type = RAFT_SHM_EVENT_CLUSTER, .data.change = RAFT_SHM_CHANGE_BEGUN},
        {.type = RAFT_SHM_EVENT_TRACE, .node = 1, .trace.code = RAFT_TRACE_WON}};
    timeline.reading.is_inferred = true;
    for (size_t i = 0; i < 2; i++) {
        raft_shm_set_members(&events[i], &config);
        add(10, events[i]);
    }

    for (raft_id id = 2; id <= 3; id++) {
        add(100, (struct raft_shm_event){
                     .type = RAFT_SHM_EVENT_CLUSTER,
                     .node = id,
                     .data = {.change = RAFT_SHM_CHANGE_MEMBER, .member_was = RAFT_MEMBER_VOTER}});
        process(100, id, RAFT_SHM_PROCESS_DOWN);
    }
    assert_false(timeline.failovers.succession.is_out);
}

static void the_voters_of_another_node_do_not_count(void **state)
{
    (void)state;
    show_voters(50, 2, RAFT_MEMBER_LEARNER, RAFT_MEMBER_LEARNER);
    isolate(100, 1);
    turn(600, 2, RAFT_ROLE_LEADER, 2);
    expect_list("n1 cut off n2 500;");
}

static void without_an_act_the_time_counts_from_the_last_contact(void **state)
{
    (void)state;
    leave(700, 2, RAFT_ROLE_CANDIDATE, 2, 100);
    leave(800, 3, RAFT_ROLE_FOLLOWER, 2, 250);
    process(850, 1, RAFT_SHM_PROCESS_DOWN); /* It had lost its majority already. */
    turn(900, 2, RAFT_ROLE_LEADER, 2);
    expect_list("n1 lost role n2 ~650;");
    assert_int_equal(timeline.failovers.list[0].candidate_us, 450000);
    assert_int_equal(raft_failovers_summarize(&timeline.failovers, 0).worst_us, 650000);
}

static void an_outage_goes_on_after_its_repair_until_the_leader_is_heard(void **state)
{
    (void)state;
    isolate(100, 1);
    isolate(500, 0);
    leave(600, 2, RAFT_ROLE_CANDIDATE, 2, 90);
    leave(601, 3, RAFT_ROLE_FOLLOWER, 2, 90);
    turn(602, 2, RAFT_ROLE_LEADER, 2);
    turn(603, 1, RAFT_ROLE_FOLLOWER, 2);
    isolate(1000, 2);
    isolate(1200, 0);
    leave(2000, 1, RAFT_ROLE_CANDIDATE, 3, 1400);
    leave(2001, 3, RAFT_ROLE_FOLLOWER, 3, 1400);
    turn(2002, 1, RAFT_ROLE_LEADER, 3);
    expect_list("n1 cut off n2 502;n2 deposed n1 ~602;");
}

static void a_slow_server_is_replaced_after_the_repair(void **state)
{
    (void)state;
    timeline.reading.election_timeout = 5000000;
    process(100, 1, RAFT_SHM_PROCESS_PAUSED);
    process(3000, 1, RAFT_SHM_PROCESS_UP);
    turn(3100, 1, RAFT_ROLE_FOLLOWER, 1);
    turn(9100, 2, RAFT_ROLE_LEADER, 2);
    expect_list("n1 paused n2 ~9000;");
}

static void a_server_that_starts_is_no_part_of_a_majority(void **state)
{
    (void)state;
    for (raft_id id = 1; id <= 3; id++) {
        process(100, id, RAFT_SHM_PROCESS_DOWN);
    }
    for (raft_id id = 1; id <= 2; id++) {
        process(300, id, RAFT_SHM_PROCESS_UP);
        add(300, (struct raft_shm_event){.type = RAFT_SHM_EVENT_LEADER,
                                         .node = id,
                                         .leader.role_news = RAFT_SHM_ROLE_UNKNOWN});
    }
    turn(3900, 1, RAFT_ROLE_FOLLOWER, 1);
    turn(4000, 2, RAFT_ROLE_FOLLOWER, 1);
    turn(9000, 2, RAFT_ROLE_LEADER, 2);
    assert_int_equal(timeline.failovers.list[0].no_majority_us, 3900000);
}

static void a_loser_that_shows_no_other_role_supports_the_leader(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    turn(600, 3, RAFT_ROLE_CANDIDATE, 2);
    turn(700, 2, RAFT_ROLE_LEADER, 2);
    process(5000, 2, RAFT_SHM_PROCESS_PAUSED);
    turn(5500, 3, RAFT_ROLE_LEADER, 3);
    expect_list("n1 down n2 600;n2 paused n3 500;");
}

static void a_node_that_is_cut_off_does_not_replace_the_leader_of_a_majority(void **state)
{
    (void)state;
    add(20, (struct raft_shm_event){
                .type = RAFT_SHM_EVENT_LEADER, .node = 2, .leader = {.id = 1, .term = 1}});
    isolate(100, 3);
    turn(900, 3, RAFT_ROLE_LEADER, 8);
    expect_list("");
    assert_int_equal(raft_timeline_summarize(&timeline.nodes[2], timeline.end, UINT64_MAX).state,
                     RAFT_TIMELINE_STALE);
    isolate(1000, 0);
    add(1010, (struct raft_shm_event){
                  .type = RAFT_SHM_EVENT_LEADER, .node = 2, .leader = {.id = 3, .term = 8}});
    expect_list("n1 lost role n3 ~0;");
}

static void a_leader_hands_over_if_it_is_removed_or_stops_before_a_timeout(void **state)
{
    (void)state;
    timeline.reading.election_timeout = 500000;
    add(100, (struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE,
                                     .node = 1,
                                     .trace.code = RAFT_TRACE_STEPPED_DOWN,
                                     .trace.step_down = RAFT_STEP_DOWN_REMOVED});
    turn(100, 1, RAFT_ROLE_FOLLOWER, 1);
    trace(101, 2, RAFT_TRACE_TRANSFER_ASKED, 0);
    turn(105, 2, RAFT_ROLE_LEADER, 2);
    process(200, 2, RAFT_SHM_PROCESS_STOPPING);
    turn(300, 3, RAFT_ROLE_LEADER, 3);
    process(1000, 3, RAFT_SHM_PROCESS_STOPPING);
    trace(1001, 3, RAFT_TRACE_TRANSFER_STARTED, 0); /* It fails. */
    process(1100, 3, RAFT_SHM_PROCESS_DOWN);
    turn(1700, 1, RAFT_ROLE_LEADER, 4);
    expect_list("n1 handed over n2 5;n2 handed over n3 100;n3 down n1 700;");
}

static void the_longest_outage_may_end_without_an_election_or_still_last(void **state)
{
    static struct raft_view view;
    (void)state;
    isolate(100, 1);
    isolate(4100, 0);
    leave(8600, 2, RAFT_ROLE_CANDIDATE, 1, 8000);
    leave(8700, 3, RAFT_ROLE_CANDIDATE, 1, 8000);
    turn(8800, 2, RAFT_ROLE_FOLLOWER, 1);
    turn(8800, 3, RAFT_ROLE_FOLLOWER, 1);
    process(9000, 1, RAFT_SHM_PROCESS_DOWN);
    turn(9600, 2, RAFT_ROLE_LEADER, 2);
    assert_int_equal(find_longest_us(&view), 4000000);
    process(10000, 3, RAFT_SHM_PROCESS_DOWN);
    view.now = 15000000;
    raft_timeline_end(&timeline, &view, timeline.end + UINT64_C(5000000000));
    assert_int_equal(find_longest_us(&view), 5000000);
}

static void an_outage_lasts_until_a_restarted_program_shows_its_role(void **state)
{
    (void)state;
    timeline.reading.is_complete = timeline.reading.is_inferred = true;
    process(100, 2, RAFT_SHM_PROCESS_DOWN);
    process(100, 3, RAFT_SHM_PROCESS_DOWN);
    process(1000, 2, RAFT_SHM_PROCESS_STARTING);
    process(4000, 2, RAFT_SHM_PROCESS_UP);
    add(4100, (struct raft_shm_event){
                  .type = RAFT_SHM_EVENT_LEADER, .node = 2, .leader = {.id = 1, .term = 1}});
    assert_int_equal(find_longest_us(nullptr), 4000000);
}

static void only_missing_events_leave_a_change_without_a_time(void **state)
{
    static struct raft_archive_state stored = {.view.nodes_count = 3};
    (void)state;
    for (raft_id id = 1; id <= 3; id++) {
        stored.view.nodes[id - 1] = (struct raft_view_node){
            .id = id,
            .process = RAFT_SHM_PROCESS_UP,
            .has_record = true,
            .node = {.role = id == 2 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER, .term = 5}};
    }
    for (int i = 0; i < 2; i++) { /* The second gap has no change. */
        raft_timeline_gap(&timeline, timeline.end);
        raft_timeline_resume(&timeline, &stored, timeline.end + 1);
    }
    process(500, 2, RAFT_SHM_PROCESS_DOWN);
    turn(600, 3, RAFT_ROLE_LEADER, 6);
    expect_list("n1 lost role n2 -1;n2 down n3 100;");
    struct raft_failover_summary summary = raft_failovers_summarize(&timeline.failovers, 0);
    assert_true(summary.count == 1 && summary.untimed_count == 1);
}

static void the_node_that_began_the_higher_term_has_deposed_the_leader(void **state)
{
    (void)state;
    for (raft_term term = 2; term <= 5; term++) {
        act(100 * term, 3, RAFT_TRACE_ELECTION_STARTED, 0, term);
    }
    act(600, 1, RAFT_TRACE_TERM_SEEN, 2, 5);
    turn(600, 1, RAFT_ROLE_FOLLOWER, 5);
    act(900, 2, RAFT_TRACE_ELECTION_STARTED, 0, 6);
    turn(910, 2, RAFT_ROLE_LEADER, 6);
    expect_reason("n3 deposed n1 with term 5");

    act(2000, 2, RAFT_TRACE_STEPPED_DOWN, 0, RAFT_STEP_DOWN_QUORUM);
    turn(2000, 2, RAFT_ROLE_FOLLOWER, 6);
    act(2100, 1, RAFT_TRACE_ELECTION_STARTED, 0, 7);
    turn(2110, 1, RAFT_ROLE_LEADER, 7);
    expect_reason("n2 stepped down: it lost contact with a majority");
}

static void only_terms_with_divided_votes_count_as_split_votes(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    for (raft_term term = 2; term <= 3; term++) {
        act(300 * term, 2, RAFT_TRACE_ELECTION_STARTED, 0, term);
        act(300 * term, 3, RAFT_TRACE_ELECTION_STARTED, 0, term);
    }
    act(1200, 2, RAFT_TRACE_ELECTION_STARTED, 0, 4);
    act(1300, 3, RAFT_TRACE_VOTE_GRANTED, 2, 4); /* This vote arrives too late. */
    act(1500, 2, RAFT_TRACE_ELECTION_STARTED, 0, 5);
    turn(1510, 2, RAFT_ROLE_LEADER, 5);
    expect_reason("n1 went down; 2 split votes and 1 other failed election");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_failover_lasts_from_the_kill_to_the_election_in_cluster_time,
                               set_up),
        cmocka_unit_test_setup(a_slow_exit_does_not_shorten_a_failover, set_up),
        cmocka_unit_test_setup(each_cause_begins_a_failover, set_up),
        cmocka_unit_test_setup(an_election_in_frozen_time_is_in_no_median, set_up),
        cmocka_unit_test_setup(a_leader_that_is_killed_last_of_all_went_down, set_up),
        cmocka_unit_test_setup(the_time_without_a_majority_counts_lost_nodes_and_cuts, set_up),
        cmocka_unit_test_setup(a_hung_disk_counts_from_the_handover_or_from_the_last_commit,
                               set_up),
        cmocka_unit_test_setup(a_fault_that_the_leader_survives_does_not_count, set_up),
        cmocka_unit_test_setup(a_cut_in_one_direction_takes_the_majority, set_up),
        cmocka_unit_test_setup(learners_are_no_majority, set_up),
        cmocka_unit_test_setup(the_removed_voters_of_a_server_are_not_missed, set_up),
        cmocka_unit_test_setup(the_voters_of_another_node_do_not_count, set_up),
        cmocka_unit_test_setup(without_an_act_the_time_counts_from_the_last_contact, set_up),
        cmocka_unit_test_setup(an_outage_goes_on_after_its_repair_until_the_leader_is_heard,
                               set_up),
        cmocka_unit_test_setup(a_slow_server_is_replaced_after_the_repair, set_up),
        cmocka_unit_test_setup(a_server_that_starts_is_no_part_of_a_majority, set_up),
        cmocka_unit_test_setup(a_loser_that_shows_no_other_role_supports_the_leader, set_up),
        cmocka_unit_test_setup(a_node_that_is_cut_off_does_not_replace_the_leader_of_a_majority,
                               set_up),
        cmocka_unit_test_setup(a_leader_hands_over_if_it_is_removed_or_stops_before_a_timeout,
                               set_up),
        cmocka_unit_test_setup(the_longest_outage_may_end_without_an_election_or_still_last,
                               set_up),
        cmocka_unit_test_setup(an_outage_lasts_until_a_restarted_program_shows_its_role, set_up),
        cmocka_unit_test_setup(only_missing_events_leave_a_change_without_a_time, set_up),
        cmocka_unit_test_setup(the_node_that_began_the_higher_term_has_deposed_the_leader, set_up),
        cmocka_unit_test_setup(only_terms_with_divided_votes_count_as_split_votes, set_up),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
