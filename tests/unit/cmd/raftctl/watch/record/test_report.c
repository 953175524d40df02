/* SPDX-License-Identifier: MIT
 *
 * The data of a report's page, value by value. Times are in ms here, and the run begins at 1000.
 */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/text.h"
#include "command/command.h"
#include "raft/effect.h"
#include "record/report.h"
#include "simulate/record_sim.h"
#include "unit/files_fixture.h"

#define MS UINT64_C(1000000)
#define TELL(ms, kind, id, ...)                                                                    \
    tell(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_##kind, .node = id, __VA_ARGS__})
#define TRACE(ms, id, name, ...) TELL(ms, TRACE, id, .trace.code = RAFT_TRACE_##name, __VA_ARGS__)

static struct report report;
static struct raft_view view;
static struct raft_json *data;
static uint64_t seq;

static void tell(uint64_t ms, struct raft_shm_event event)
{
    event.seq = ++seq;
    event.time = (1000 + ms) * 1000;
    report_event(&report, &event, (1000 + ms) * MS);
}

/* The voters n2, n4 and n6 start. */
static int set_up(void **state)
{
    (void)state;
    report_begin(&report, false);
    report.timeline.reading.is_complete = true;
    view = (struct raft_view){
        .nodes_count = 3, .voters = 3, .quorum = 2, .cluster.election_timeout = 1500};
    seq = 0;
    for (uint32_t i = 0; i < 3; i++) {
        view.config.members[view.config.count++] =
            (struct raft_member){2 + 2 * i, RAFT_MEMBER_VOTER};
        view.nodes[i] = (struct raft_view_node){.id = 2 + 2 * i,
                                                .member = RAFT_MEMBER_VOTER,
                                                .process = RAFT_SHM_PROCESS_UP,
                                                .has_record = true};
        TELL(0, PROCESS, 2 + 2 * i, .process.state = RAFT_SHM_PROCESS_UP, .text = "up");
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    report_free(&report);
    raft_json_free(&data);
    return 0;
}

/* Ends the run, writes the page and reads its data. */
static void save(uint64_t ms)
{
    static char page[1 << 20];
    const struct call call = {.quiet = true};
    char path[TEMP_PATH_BYTES];
    char why[128];
    int file = temp_file(path);
    view.now = (1000 + ms) * 1000;
    raft_timeline_end(&report.timeline, &view, (1000 + ms) * MS);
    assert_int_equal(report_save(&call, &report, &view, "a<b", raft_json_array(), path), 0);
    page[read(file, page, sizeof page - 1)] = '\0';
    assert_int_equal(close(file) + unlink(path), 0);
    const char *text = strchr(strstr(page, "id=\"data\""), '>') + 1;
    assert_int_equal(raft_json_parse(text, strcspn(text, "<"), &data, why, sizeof why), RAFT_OK);
}

/* Compares the values at paths such as "nodes/0/id title", with ' for each ". */
static void expect(const char *paths, const char *wanted)
{
    char copy[200];
    char *rest = copy;
    struct raft_json *values = raft_json_array();
    snprintf(copy, sizeof copy, "%s", paths);
    for (char *path; (path = strsep(&rest, " ")) != nullptr;) {
        struct raft_json *value = data;
        char *key = strsep(&path, "/");
        for (; path != nullptr; key = strsep(&path, "/")) {
            value = *key <= '9' ? raft_json_at(value, strtoul(key, nullptr, 10))
                                : raft_json_get(value, key);
        }
        raft_json_add(values, nullptr, raft_json_take(value, key));
    }
    char *text = raft_json_text(values);
    for (char *at = strchr(text, '"'); at != nullptr; at = strchr(at, '"')) {
        *at = '\'';
    }
    text[strlen(text) - 1] = '\0';
    assert_string_equal(text + 1, wanted);
    free(text);
    raft_json_free(&values);
}

static void elect(uint64_t ms, raft_id id, raft_term term)
{
    TRACE(ms, id, ELECTION_STARTED, .trace.term = term);
    TRACE(ms, id, WON, .trace.votes = 2, .trace.voters = 3);
    TELL(ms, ROLE, id, .role.to = RAFT_ROLE_LEADER, .role.term = term, .text = "leads");
}

static void the_page_has_the_facts_of_the_run(void **state)
{
    (void)state;
    TELL(2, ROLE, 4, .role.to = RAFT_ROLE_LEADER, .role.term = 5, .text = "leads");
    TELL(3, SUBSTATE, 2, .substate.state = RAFT_SUBSTATE_INSTALLING_SNAPSHOT, .substate.term = 5);
    TRACE(3, 4, COMMITTED, .trace.first = 1, .text = "routine");
    TELL(4, FAULT, 0, .fault.id = 1, .fault.is_made = 1, .text = "f1",
         .data = {.kind = "link", .detail = "one"});
    TELL(5, FAULT, 0, .fault.id = 2, .fault.is_made = 1, .text = "f2",
         .data = {.kind = "link", .detail = "two"});
    TELL(6, FAULT, 0, .fault.id = 1, .text = "f1 ends");
    TELL(7, CLUSTER, 2, .data.change = RAFT_SHM_CHANGE_VOTERS, .text = "voters");
    TELL(8, CLUSTER, 0, .data.change = RAFT_SHM_CHANGE_ANEW, .text = "anew");
    save(9);
    expect("schema title simulated begin zero_us length_ms voters quorum election_timeout_ms",
           "'raftctl.report/1','a<b',false,'1970-01-01T00:00:01.000Z',1000000,9.0,3,2,1.5");
    expect("new_voters other_voters watched shortest_gap_ms anew_ms all_events_from_ms",
           "true,false,false,0.0,[8.0],0.0");
    expect("nodes",
           "[{'id':'n2','spans':[[0.0,'follower',0,'follower'],[3.0,'follower',5,'installing_"
           "snapshot']]},{'id':'n4','spans':[[0.0,'follower',0,'follower'],[2.0,'leader',5,'leader'"
           "]]},{'id':'n6','spans':[[0.0,'follower',0,'follower']]}]");
    expect(
        "faults",
        "[{'text':'f1','begin_ms':4.0,'end_ms':6.0},{'text':'f2','begin_ms':5.0,'end_ms':null}]");
    expect("events",
           "[[0.0,'n2','process','up'],[0.0,'n4','process','up'],[0.0,'n6','process','up'],[2.0,'"
           "n4','role','follower -> leader in term "
           "5'],[3.0,'n4','trace','routine'],[4.0,null,'fault','one'],[5.0,null,'fault','two'],[6."
           "0,null,'fault','f1 ends'],[7.0,'n2','cluster','voters'],[8.0,null,'cluster','anew']]");
}

static void only_a_pause_and_an_end_with_an_error_are_failures(void **state)
{
    (void)state;
    TELL(1, PROCESS, 2, .process.state = RAFT_SHM_PROCESS_PAUSED, .text = "paused");
    TELL(2, PROCESS, 4, .process.state = RAFT_SHM_PROCESS_DOWN, .process.pid = 9, .text = "exit 0");
    TELL(3, PROCESS, 6, .process.state = RAFT_SHM_PROCESS_BACKOFF, .process.pid = 9,
         .process.exit_code = 1, .text = "exit 1");
    TELL(4, PROCESS, 6, .process.state = RAFT_SHM_PROCESS_UP, .process.exit_code = 1, .text = "up");
    TELL(5, PROCESS, 6, .process.state = RAFT_SHM_PROCESS_DOWN, .process.pid = 9,
         .process.exit_signal = SIGKILL, .text = "killed");
    save(9);
    expect("failures", "[[1.0,'n2','process','paused'],[3.0,'n6','process','exit "
                       "1'],[5.0,'n6','process','killed']]");
}

static void a_gap_has_no_roles_and_only_the_faults_that_outlast_it(void **state)
{
    (void)state;
    static struct raft_archive_state after = {.faults_count = 1,
                                              .faults = {{.fault.id = 2, .fault.is_made = 1}}};
    struct raft_archive_item item = {.kind = RAFT_ARCHIVE_GAP,
                                     .gap = {.missing = 1, .begin = 1005 * MS, .end = 1008 * MS}};
    TELL(1, FAULT, 0, .fault.id = 1, .fault.is_made = 1);
    TELL(2, FAULT, 0, .fault.id = 2, .fault.is_made = 1);
    TELL(3, ROLE, 4, .role.to = RAFT_ROLE_LEADER, .role.term = 5);
    report_item(&report, &item);
    after.view = view;
    after.view.nodes[0].node = (struct raft_shm_node){.role = RAFT_ROLE_LEADER, .term = 7};
    after.view.nodes[0].process = RAFT_SHM_PROCESS_PAUSED;
    after.view.nodes[1].process = RAFT_SHM_PROCESS_DOWN;
    item = (struct raft_archive_item){
        .kind = RAFT_ARCHIVE_STATE, .real = 1010 * MS, .is_after_gap = true, .state = &after};
    report_item(&report, &item);
    TELL(12, PROCESS, 2, .process.state = RAFT_SHM_PROCESS_UP);
    save(19);
    expect("gaps/0/begin_ms gaps/0/end_ms faults/0/end_ms faults/1/end_ms", "5.0,8.0,5.0,null");
    expect("nodes/1/spans", "[[0.0,'follower',0,'follower'],[3.0,'leader',5,'leader'],"
                            "[5.0,'unknown',0,'unknown'],[10.0,'down',0,'down']]");
    expect("nodes/0/spans", "[[0.0,'follower',0,'follower'],[5.0,'unknown',0,'unknown'],"
                            "[10.0,'paused',7,'paused'],[12.0,'leader',7,'leader']]");
}

static void an_election_is_listed_if_only_its_first_pre_vote_is_left_out(void **state)
{
    (void)state;
    TRACE(1, 4, ELECTION_STARTED, .trace.term = 4);
    TRACE(2, 2, PRE_VOTE_STARTED, .trace.term = 5);
    report.timeline.forgotten = report.timeline.end + 1;
    TRACE(5, 2, ELECTION_STARTED, .trace.term = 5);
    save(9);
    expect("elections/0/term elections/0/candidates/0/begin_ms", "5,0.0");
}

static void a_sample_has_the_logs_and_the_newest_leader(void **state)
{
    (void)state;
    view.commit = 11;
    view.nodes[0].node = (struct raft_shm_node){
        .role = RAFT_ROLE_LEADER,
        .term = 7,
        .last = 12,
        .last_term = 6,
        .peers_count = 4,
        .peers = {{.rtt_us = 9000}, {.rtt_us = 0}, {.rtt_us = 1000}, {.rtt_us = 2500}}};
    view.nodes[1].node = (struct raft_shm_node){.term = 8, .last = 13, .unknown = RAFT_KNOWN_LOG};
    view.nodes[2].node =
        (struct raft_shm_node){.role = RAFT_ROLE_LEADER, .term = 5, .last = 14, .last_term = 4};
    report_sample(&report, &view, 1002 * MS);
    report_sample(&report, &view, 1003 * MS - 1); /* too early */
    view.unknown = RAFT_KNOWN_COMMIT;
    view.nodes[0] = view.nodes[2];
    view.nodes_count = 1;
    report_sample(&report, &view, 1003 * MS);
    save(9);
    expect("samples", "[{'ms':2.0,'commit':11,'term':7,'rtt_ms':2.5,'last':[12,null,14],'last_term'"
                      ":[6,null,4]},{'ms':3.0,'commit':null,'term':5,'rtt_ms':0.0,'last':[null,"
                      "null,14],'last_term':[null,null,4]}]");
}

static void the_samples_of_a_long_run_cover_all_of_it(void **state)
{
    (void)state;
    for (uint64_t ms = 0; ms < 4 * REPORT_SAMPLES; ms++) {
        report_sample(&report, &view, ms * MS);
    }
    assert_int_equal(report.samples_count, REPORT_SAMPLES);
    for (uint32_t i = 0; i < REPORT_SAMPLES; i++) {
        assert_int_equal(report.samples[i].time, 4 * MS * i);
    }
}

static void an_election_has_each_answer_and_its_times(void **state)
{
    (void)state;
    elect(1, 6, 1);
    TRACE(5, 6, STEPPED_DOWN, .trace.step_down = RAFT_STEP_DOWN_QUORUM);
    TELL(5, ROLE, 6, .role.term = 1);
    TRACE(10, 2, TIMEOUT, .trace.peer = 4, .trace.silence_ms = 300, .trace.peer_left_ms = 20);
    TRACE(10, 2, PRE_VOTE_STARTED, .trace.term = 2);
    TRACE(11, 6, VOTE_REFUSED, .trace.peer = 2, .trace.refusal = RAFT_VOTE_REASON_REPAIRING,
          .trace.is_pre = 1);
    TRACE(12, 2, ELECTION_STARTED, .trace.term = 2);
    TRACE(13, 4, VOTE_GRANTED, .trace.peer = 2, .trace.term = 2);
    TRACE(13, 6, VOTE_GRANTED, .trace.peer = 2, .trace.term = 2);
    TRACE(13, 6, VOTE_REFUSED, .trace.peer = 2,
          .trace.refusal = RAFT_VOTE_REASON_LOG); /* It does not undo the vote. */
    TRACE(14, 2, VOTE_RECEIVED, .trace.peer = 4, .trace.votes = 2);
    TRACE(14, 4, VOTE_GRANTED, .trace.peer = 2, .trace.term = 2); /* a repetition */
    TRACE(14, 2, WON, .trace.votes = 2, .trace.voters = 3);
    TELL(14, ROLE, 2, .role.to = RAFT_ROLE_LEADER, .role.term = 2);
    TELL(20, PROCESS, 2, .process.state = RAFT_SHM_PROCESS_BACKOFF, .process.pid = 9,
         .process.exit_code = 1, .text = "exit 1");
    save(21);
    expect("elections/1/term elections/1/result elections/1/title elections/1/text elections/1/why",
           "2,'elected','n2 became the leader of term 2','n2 got 2 votes. A leader needs 2 of 3 "
           "votes. n2 won before its remaining votes arrived.',null");
    expect(
        "elections/1/candidates",
        "[{'node':'n2','begin_ms':10.0,'end_ms':14.0,'until_ms':20.0,'why':'it had not heard from "
        "a leader for 300 ms','timer':'n2's timer expired first, after 300 ms without a leader; n4 "
        "had 20 ms left.','former':'n6 had led term 1. End of its leadership: it lost contact with "
        "a majority.','tries':1,'elected':true,'ending':'exit "
        "1','pre_votes':[{'voter':'n2','answer':'yes'},{'voter':'n4','answer':'silent'},{'voter'"
        ":'n6','answer':'no','reason':'this node has lost newer entries','why':'it has lost "
        "entries that n2 may "
        "lack'}],'votes':[{'voter':'n2','answer':'yes'},{'voter':'n4','answer':'yes'},{'voter':'"
        "n6','answer':'lost'}]}]");
    expect("leaderless/0/begin_ms leaderless/0/end_ms leaderless/0/reasons",
           "5.0,14.0,['n6 stepped down: it lost contact with a majority']");
}

static void a_candidacy_names_its_trigger(void **state)
{
    (void)state;
    elect(1, 6, 1);
    TRACE(2, 2, TRANSFER_ASKED, .trace.peer = 6);
    TRACE(2, 2, ELECTION_STARTED, .trace.term = 2);
    for (uint64_t late = 0; late <= 1; late++) {
        TELL(2000 * late + 10, COMMAND, 4, .data.change = RAFT_SHM_CHANGE_CAMPAIGN);
        TRACE(2001 * late + 1009, 4, TIMEOUT, .trace.peer = 2);
        TRACE(2001 * late + 1009, 4, ELECTION_STARTED, .trace.term = 3 + late);
    }
    TRACE(3020, 4, WON, .trace.peer = 2); /* It acts as a leader, and its election was not seen. */
    save(4000);
    expect("elections/1/candidates/0/why elections/1/candidates/0/former",
           "'n6 asked it to take over',"
           "'When this election began, n6 was still seen as the leader of term 1.'");
    expect("elections/2/candidates/0/why elections/2/candidates/0/timer "
           "elections/2/candidates/0/ending",
           "'a command told it to',null,'it tried again in a later term'");
    expect("elections/3/candidates/0/why elections/3/candidates/0/ending elections/3/text "
           "elections/3/why",
           "'it had not heard from a leader','not seen; later it acted as a leader','n4 got at "
           "least 1 "
           "vote. A leader needs 2 of 3 votes.','n4 asked for votes in term 4: it got at least 1, "
           "2 needed.'");
}

static void a_term_without_a_leader_has_its_title_and_reason(void **state)
{
    (void)state;
    TRACE(1, 2, PRE_VOTE_STARTED, .trace.term = 1);
    TELL(1, ROLE, 4, .role.term = 1);
    TRACE(2, 4, VOTE_REFUSED, .trace.peer = 2, .trace.refusal = RAFT_VOTE_REASON_TERM,
          .trace.is_pre = 1);
    TRACE(2, 6, VOTE_REFUSED, .trace.peer = 2, .trace.refusal = RAFT_VOTE_REASON_LEADER,
          .trace.is_pre = 1);
    for (raft_term term = 2; term <= 3; term++) { /* The second one has not ended. */
        TRACE(term + 1, 2, ELECTION_STARTED, .trace.term = term);
        TRACE(term + 1, 4, ELECTION_STARTED, .trace.term = term);
        TRACE(term + 1, 6, PRE_VOTE_STARTED, .trace.term = term);
    }
    TRACE(5, 6, TERM_SEEN, .trace.term = 9);
    TRACE(5, 6, VOTE_REFUSED, .trace.peer = 4, .trace.refusal = RAFT_VOTE_REASON_TERM);
    TRACE(5, 6, VOTE_REFUSED, .trace.peer = 2, .trace.refusal = RAFT_VOTE_REASON_TERM,
          .trace.is_pre = 1); /* of an old round */
    save(9);
    expect(
        "elections/0/result elections/0/title elections/0/why",
        "'not started','Only pre-votes for term 1 were seen','n2 asked for pre-votes for term 1: "
        "it got 1, 2 needed. n4 refused: it has seen a higher term. n6 refused: it may have "
        "promised a leader not to vote.'");
    expect("elections/1/result elections/1/title elections/1/text elections/1/why",
           "'split','Split vote: term 2 got no leader','n2 got 1 vote, n4 got 1 vote. A leader "
           "needs 2 of 3 votes.','Split vote in term 2: n2 has 1, n4 has 1; a leader needs "
           "2.'");
    expect("elections/2/result elections/2/title elections/2/why",
           "'lost','No leader of term 3 was seen','n2 asked for votes in term 3: it got 1, 2 "
           "needed.'");
    expect("elections/2/candidates/0/votes elections/2/candidates/0/end_ms",
           "[{'voter':'n2','answer':'yes'},{'voter':'n4','answer':'silent'},{'voter':'n6','answer':"
           "'silent'}],null");
}

static void after_a_change_of_the_members_no_quorum_is_named(void **state)
{
    (void)state;
    TRACE(1, 2, CONFIG_ADOPTED, .trace.index = 0); /* the founders */
    elect(1, 2, 1);
    TRACE(2, 2, CONFIG_ADOPTED, .trace.index = 5);
    TELL(3, PROCESS, 2, .process.state = RAFT_SHM_PROCESS_DOWN);
    TELL(3, PROCESS, 6, .process.state = RAFT_SHM_PROCESS_DOWN);
    TRACE(4, 4, ELECTION_STARTED, .trace.term = 2);
    view.voters = 2;
    save(9);
    expect("elections/0/text elections/1/text leaderless/0/reasons",
           "'n2 got 1 vote. A leader needs 2 of 3 votes.','n4 got 1 vote.',['no majority: n2 and "
           "n6 were down; ongoing']");
}

#define MEMBERS(n6)                                                                                \
    {                                                                                              \
        .count = 3, .ids = {2, 4, 6}, .flags = { RAFT_MEMBER_VOTER, RAFT_MEMBER_VOTER, n6 }        \
    }

static void a_learner_is_no_voter_of_an_election_before_its_promotion(void **state)
{
    (void)state;
    TELL(0, CLUSTER, 0,
         .data = {.change = RAFT_SHM_CHANGE_BEGUN, .members = MEMBERS(RAFT_MEMBER_LEARNER)});
    TRACE(1, 2, ELECTION_STARTED, .trace.term = 1);
    TELL(2, CLUSTER, 6,
         .data = {.change = RAFT_SHM_CHANGE_MEMBER,
                  .member_was = RAFT_MEMBER_LEARNER,
                  .member_now = RAFT_MEMBER_VOTER});
    TRACE(3, 2, ELECTION_STARTED, .trace.term = 2);
    save(9);
    expect("elections/0/candidates/0/votes elections/1/candidates/0/votes/2/voter",
           "[{'voter':'n2','answer':'yes'},{'voter':'n4','answer':'silent'}],'n6'");
}

static void a_promoted_learner_is_a_voter_before_the_commit(void **state)
{
    (void)state;
    TELL(0, CLUSTER, 0,
         .data = {.change = RAFT_SHM_CHANGE_BEGUN, .members = MEMBERS(RAFT_MEMBER_LEARNER)});
    TRACE(1, 2, CONFIG_ADOPTED, .trace.index = 5, .data.members = MEMBERS(RAFT_MEMBER_VOTER));
    TRACE(2, 2, ELECTION_STARTED, .trace.term = 1);
    TELL(3, CLUSTER, 6,
         .data = {.change = RAFT_SHM_CHANGE_MEMBER,
                  .member_was = RAFT_MEMBER_LEARNER,
                  .member_now = RAFT_MEMBER_VOTER});
    save(9);
    expect("elections/0/candidates/0/votes/2/voter", "'n6'");
}

static void leaderless_has_the_figures_of_the_table_with_the_longest_first(void **state)
{
    (void)state;
    elect(1, 2, 1);
    TELL(100, PROCESS, 2, .process.state = RAFT_SHM_PROCESS_DOWN);
    elect(400, 4, 2);
    TELL(500, PROCESS, 6, .process.state = RAFT_SHM_PROCESS_PAUSED);
    TELL(2000, PROCESS, 6, .process.state = RAFT_SHM_PROCESS_UP);
    save(2100);
    expect("incidents/headline",
           "'2 outages, the longest 1.50 s (no majority: n2 was down, n6 was paused).'");
    expect("incidents/rows/0/failover incidents/rows/0/outage incidents/rows/1/failover "
           "incidents/rows/1/outage",
           "'300 ms','300 ms','-','1.50 s'");
    expect("leaderless/0/begin_ms leaderless/0/end_ms leaderless/0/outage leaderless/1/reasons",
           "500.0,2000.0,'1.50 s',['n2 went down']");
}

static void a_connected_cluster_has_no_measured_outages(void **state)
{
    (void)state;
    view.cluster.lacks = RAFT_CAN_CONTROL;
    report.timeline.reading.is_connected = true;
    TELL(499, ROLE, 2, .role.to = RAFT_ROLE_LEADER, .role.term = 1);
    TELL(600, ROLE, 2, .role.term = 2);
    TELL(700, CLUSTER, 2, .voters.has_others = 1, .data.change = RAFT_SHM_CHANGE_VOTERS);
    save(1100);
    expect("watched other_voters shortest_gap_ms leaderless incidents/headline",
           "true,true,500.0,[],'Failovers and outages are not measured in a connected cluster.'");
}

/* Records a story, and makes its recordings the data. */
static void play(const char *story)
{
    static struct record_sim sim;
    char message[256];
    struct raft_player *player = raft_player_open(story, message, sizeof message);
    assert_non_null(player);
    record_sim_play(&sim, player);
    raft_json_free(&data);
    data = record_sim_json(&sim, "t", RECORDING_BYTES);
    record_sim_free(&sim);
    raft_player_close(&player);
}

static void only_the_last_cluster_of_a_story_has_its_verdict(void **state)
{
    (void)state;
    play("# one\n# two\nnodes 1\nstart all\nrun until leader\n");
    expect("0/title 0/about 0/verdict", "'t','one two',null");
    play("nodes 1\nstart all\nrun until leader\nnodes 2\nstart all\nexpect n1 term=9\n");
    expect("0/title 0/nodes 0/verdict 1/title 1/nodes 1/verdict",
           "'t, cluster 1',['n1'],null,'t, cluster 2',['n1','n2'],'failed'");
    const struct raft_json *events = raft_json_get(raft_json_at(data, 1), "events");
    assert_string_equal(raft_json_string_at(raft_json_at(events, raft_json_count(events) - 1), 3),
                        "Broken rule: each expectation of the story must hold.");
}

static void the_last_recording_of_a_long_story_has_the_number_of_its_cluster(void **state)
{
    char story[1000] = "";
    (void)state;
    for (int i = 0; i < RECORD_SIM_MAX + 2; i++) {
        raft_text_append(story, sizeof story, "nodes 1\nstart all\nrun until leader\n");
    }
    play(story);
    expect("10/title 11/title", "'t, cluster 11','t, cluster 14'");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_page_has_the_facts_of_the_run, set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_a_pause_and_an_end_with_an_error_are_failures, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_gap_has_no_roles_and_only_the_faults_that_outlast_it,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            an_election_is_listed_if_only_its_first_pre_vote_is_left_out, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_sample_has_the_logs_and_the_newest_leader, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_samples_of_a_long_run_cover_all_of_it, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_election_has_each_answer_and_its_times, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_candidacy_names_its_trigger, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_term_without_a_leader_has_its_title_and_reason, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(after_a_change_of_the_members_no_quorum_is_named, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_learner_is_no_voter_of_an_election_before_its_promotion,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_promoted_learner_is_a_voter_before_the_commit, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            leaderless_has_the_figures_of_the_table_with_the_longest_first, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_connected_cluster_has_no_measured_outages, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(only_the_last_cluster_of_a_story_has_its_verdict, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            the_last_recording_of_a_long_story_has_the_number_of_its_cluster, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
