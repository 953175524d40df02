/* SPDX-License-Identifier: MIT
 *
 * Outages, from the events of three nodes of which n1 leads term 1. Times are in ms.
 */
#include <dlfcn.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/text.h"
#include "shm/reach.h"
#include "timeline/incidents.h"
#include "timeline/run_meter.h"
#include "view/condition_term.h"

static struct raft_run_meter meter;
static struct raft_timeline *const timeline = &meter.timeline;
static struct raft_view view;
static uint64_t frozen_ms; /* real time that is no cluster time */
static bool reports_stalls;
static raft_term term;
static unsigned searches; /* for a node that could be elected */

/* Takes the place of the shared library's function, to count its calls. */
bool raft_reach_can_elect(const struct raft_reach *reach)
{
    bool (*search)(const struct raft_reach *);
    *(void **)&search = dlsym(RTLD_NEXT, "raft_reach_can_elect");
    assert_non_null(search);

    searches++;
    return search(reach);
}

static void add(uint64_t ms, struct raft_shm_event event)
{
    event.seq = timeline->seq + 1;
    event.time = view.now = (ms - frozen_ms) * 1000;
    raft_run_meter_item(&meter,
                        &(struct raft_archive_item){.real = 1 + ms * 1000000, .event = event});
}

static void process(uint64_t ms, raft_id id, enum raft_shm_process state)
{
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS,
                                    .node = id,
                                    .process = {.state = state, .pid = 1, .exit_signal = SIGKILL}});
}

static void elect(uint64_t ms, raft_id id)
{
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_ROLE,
                                    .node = id,
                                    .role = {.to = RAFT_ROLE_LEADER, .term = ++term},
                                    .data.reports_stalls = reports_stalls});
}

static void follow(uint64_t ms, raft_id id)
{
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_ROLE,
                                    .node = id,
                                    .role = {.to = RAFT_ROLE_FOLLOWER, .term = term}});
}

static void commit(uint64_t ms, raft_id id, enum raft_shm_change change)
{
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_CLUSTER,
                                    .node = id,
                                    .stall = {.end = RAFT_SHM_STALL_COMMITS, .term = term},
                                    .data.change = change});
}

/* The leader has waited for a second, because of n2 and n3. */
static void stall(uint64_t ms, raft_id id, enum raft_shm_stall_reason reason)
{
    add(ms, (struct raft_shm_event){
                .type = RAFT_SHM_EVENT_CAUSE,
                .node = id,
                .stall = {.waited_us = 1000000, .reason = reason, .term = term},
                .data = {.change = RAFT_SHM_CHANGE_STALLED, .nodes = {0, 2, {2, 3}, {0}}}});
}

static void trace(uint64_t ms, raft_id id, enum raft_trace_code code, raft_id peer)
{
    add(ms, (struct raft_shm_event){
                .type = RAFT_SHM_EVENT_TRACE, .node = id, .trace = {.code = code, .peer = peer}});
}

/* Node 0 heals the network. */
static void isolate(uint64_t ms, raft_id id)
{
    const struct raft_sides sides = {id != 0 ? 2 : 0, 3, {1, 2, 3}, {id == 1, id == 2, id == 3}};
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_FAULT, .data.network = sides});
}

static void command(uint64_t ms, enum raft_shm_change change)
{
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND, .data.change = change});
}

static void go_down(uint64_t ms)
{
    command(ms, reports_stalls ? RAFT_SHM_CHANGE_GOING_DOWN : RAFT_SHM_CHANGE_NONE);
    for (raft_id id = 1; id <= 3; id++) {
        process(ms, id, RAFT_SHM_PROCESS_STOPPING);
    }
    for (raft_id id = 1; id <= 3; id++) {
        process(ms + 300, id, RAFT_SHM_PROCESS_DOWN);
    }

    view.health = RAFT_HEALTH_DOWN;
    view.now += 60000000;
}

static void expect_list(const char *wanted)
{
    const struct raft_outage_list list = raft_timeline_outages(timeline, &view);
    char all[512] = "";
    for (size_t i = 0; i < list.count; i++) {
        const struct raft_outage *outage = raft_outage_at(&list, i);
        char text[RAFT_OUTAGE_TEXT];
        raft_outage_describe(outage, text);
        raft_text_append(all, sizeof all, "[%d ms: %s]", (int)raft_outage_us(outage) / 1000, text);
    }
    assert_string_equal(all, wanted);
}

static void begin_run(bool is_reporting)
{
    raft_timeline_free(timeline);
    meter = (struct raft_run_meter){.after = 0};
    view.health = RAFT_HEALTH_HEALTHY;
    view.cluster.lacks = 0;
    frozen_ms = 0;
    term = 0;
    reports_stalls = is_reporting;
    timeline->reading.election_timeout = 500000;

    for (raft_id id = 1; id <= 3; id++) {
        process(0, id, RAFT_SHM_PROCESS_STARTING);
    }
    elect(10, 1);
    if (is_reporting) {
        commit(15, 1, RAFT_SHM_CHANGE_READY);
    }
    for (raft_id id = 1; id <= 3; id++) {
        process(20, id, RAFT_SHM_PROCESS_UP);
    }
}

static int set_up(void **state)
{
    (void)state;
    begin_run(true);
    return 0;
}

static void leaders_that_commit_nothing_do_not_split_an_outage(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    elect(600, 2);
    process(700, 1, RAFT_SHM_PROCESS_UP);
    follow(1100, 2);
    elect(2000, 3);
    expect_list("[1900 ms: n1 was killed; ongoing]");

    commit(2030, 3, RAFT_SHM_CHANGE_READY);
    expect_list("[1930 ms: n1 was killed; n3 commits]");
    assert_int_equal(timeline->failovers.count, 2);
}

static void end_slow_apply(uint64_t ms, raft_id id)
{
    add(ms, (struct raft_shm_event){
                .type = RAFT_SHM_EVENT_CLUSTER,
                .node = id,
                .callback = {.took_us = 1500000, .began_ago_us = 1500000},
                .data = {.change = RAFT_SHM_CHANGE_SLOW_CALLBACK, .kind = "apply"}});
}

static void a_slow_callback_is_the_cause_unless_a_fault_is(void **state)
{
    (void)state;
    elect(700, 2);
    commit(715, 2, RAFT_SHM_CHANGE_READY);
    end_slow_apply(1510, 1);
    follow(1511, 1);

    process(5000, 2, RAFT_SHM_PROCESS_PAUSED);
    elect(5600, 3);
    commit(5610, 3, RAFT_SHM_CHANGE_READY);
    process(6499, 2, RAFT_SHM_PROCESS_UP);
    end_slow_apply(6500, 2);

    const struct raft_outage_list list = raft_timeline_outages(timeline, &view);
    assert_int_equal(list.count, 2);
    assert_int_equal(raft_outage_at(&list, 0)->cause.callback.node, 1);
    assert_int_equal(raft_outage_at(&list, 1)->cause.callback.node, 0);
}

static void a_stall_counts_from_the_beginning_of_its_wait_in_cluster_time(void **state)
{
    (void)state;
    stall(1100, 1, RAFT_SHM_STALL_DISKS);
    frozen_ms = 60000;
    commit(65130, 1, RAFT_SHM_CHANGE_UNSTALLED);

    /* One commit lies between these two. */
    stall(66129, 1, RAFT_SHM_STALL_FULL);
    expect_list("[5030 ms: writes waited: stalled disks on n2 and n3]"
                "[999 ms: writes were refused: full disks on n2 and n3; ongoing]");

    const struct raft_outage_list list = raft_timeline_outages(timeline, &view);
    struct raft_json *json = raft_outage_json(raft_outage_at(&list, 0), timeline->begin);
    char *text = raft_json_text(json);
    assert_string_equal(text, "{\"cause\":\"disks_hang\",\"nodes\":[\"n2\",\"n3\"],"
                              "\"old_leader\":\"n1\",\"new_leader\":\"n1\",\"begin_ms\":100.0,"
                              "\"end_ms\":65130.0,\"duration_ms\":5030.0,\"approximate\":false,"
                              "\"ending\":\"commit\",\"text\":"
                              "\"writes waited: stalled disks on n2 and n3\"}");
    free(text);
    raft_json_free(&json);
}

static void a_stall_that_reaches_back_over_a_repair_joins_that_outage(void **state)
{
    (void)state;
    isolate(101, 1);
    isolate(400, 0);
    expect_list("[299 ms: n1 was cut off; n1 leads again]");

    stall(1100, 1, RAFT_SHM_STALL_UNSTORED);
    commit(1500, 1, RAFT_SHM_CHANGE_UNSTALLED);
    expect_list("[1400 ms: n1 was cut off; n1 commits again]");
}

static void an_outage_outlasts_its_repair_while_an_entry_waits(void **state)
{
    (void)state;
    const struct raft_shm_event late_commit = {
        .type = RAFT_SHM_EVENT_CLUSTER,
        .node = 1,
        .stall = {.waited_us = 700000, .end = RAFT_SHM_STALL_COMMITS, .term = term},
        .data.change = RAFT_SHM_CHANGE_READY};
    isolate(100, 1);
    isolate(300, 0);
    add(900, late_commit);

    /* This entry arrives after the repair. */
    isolate(2000, 1);
    isolate(2200, 0);
    add(3000, late_commit);
    expect_list(
        "[800 ms: n1 was cut off; n1 commits again][200 ms: n1 was cut off; n1 leads again]");
}

static void the_cause_names_the_voters_that_were_missing_longest(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    process(110, 2, RAFT_SHM_PROCESS_DOWN);
    process(120, 3, RAFT_SHM_PROCESS_PAUSED);
    view.now += 1000000;
    expect_list("[1020 ms: no majority: n1 and n2 were down, n3 was paused; ongoing]");

    process(2000, 3, RAFT_SHM_PROCESS_UP);
    process(2010, 2, RAFT_SHM_PROCESS_UP);
    expect_list("[1910 ms: no majority: n1 and n2 were down, n3 was paused; ongoing]");

    view.now += 5000000;
    expect_list("[6910 ms: n1 was killed; no majority for part of the time; ongoing]");
}

/* A search is cubic in the nodes, and without a majority they ask for votes without end. */
static void futile_elections_cause_no_search_for_a_majority(void **state)
{
    (void)state;
    process(1000, 1, RAFT_SHM_PROCESS_DOWN);
    process(1000, 2, RAFT_SHM_PROCESS_DOWN);

    searches = 0;
    for (uint64_t ms = 1500; ms < 9000; ms += 500) {
        trace(ms, 3, RAFT_TRACE_TIMEOUT, 0);
        follow(ms, 3);
    }
    assert_int_equal(searches, 0);

    process(9000, 2, RAFT_SHM_PROCESS_STARTING);
    assert_true(searches > 0);
}

static void isolated_followers_are_named_instead_of_the_leader(void **state)
{
    (void)state;
    const struct raft_sides apart = {3, 3, {1, 2, 3}, {0, 1, 2}};
    add(100, (struct raft_shm_event){.type = RAFT_SHM_EVENT_FAULT, .data.network = apart});
    isolate(400, 0);
    expect_list("[300 ms: no majority: n2 and n3 were cut off; n1 leads again]");
}

static void ask_for_pre_votes(uint64_t ms, raft_id id)
{
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_ROLE,
                                    .node = id,
                                    .role = {.to = RAFT_ROLE_CANDIDATE, .term = term},
                                    .data.heard_ago_us = 50000});
}

static void a_refused_pre_vote_is_no_outage(void **state)
{
    (void)state;
    process(100, 3, RAFT_SHM_PROCESS_DOWN);
    ask_for_pre_votes(1000, 2);
    view.now += 20000;
    expect_list("");
    follow(1050, 2);

    /* The leader loses its spare voter during the campaign. */
    process(2000, 3, RAFT_SHM_PROCESS_UP);
    ask_for_pre_votes(3000, 2);
    process(3010, 3, RAFT_SHM_PROCESS_PAUSED);
    follow(3050, 2);
    expect_list("");

    /* Only the leader's report shows that writes have waited. */
    ask_for_pre_votes(5000, 2);
    stall(6200, 1, RAFT_SHM_STALL_UNSTORED);
    commit(6500, 1, RAFT_SHM_CHANGE_UNSTALLED);
    follow(6600, 2);
    expect_list("[1300 ms: writes waited: no acknowledgement from n2 and n3]");
}

static void pre_votes_date_an_outage_only_if_no_fault_follows_them(void **state)
{
    (void)state;
    ask_for_pre_votes(1000, 2);
    ask_for_pre_votes(1000, 3);
    process(1200, 1, RAFT_SHM_PROCESS_DOWN);
    elect(1300, 2);
    commit(1310, 2, RAFT_SHM_CHANGE_READY);
    follow(1320, 3);

    ask_for_pre_votes(5000, 3);
    process(5001, 1, RAFT_SHM_PROCESS_STARTING);
    elect(5100, 3);
    follow(5101, 2);
    commit(5110, 3, RAFT_SHM_CHANGE_READY);
    expect_list("[110 ms: n1 was killed; n2 commits][160 ms: n2 lost its leadership; n3 commits]");
}

static void a_leader_whose_probe_hangs_was_lost_at_its_last_answer(void **)
{
    for (int has_given_up = 0; has_given_up <= 1; has_given_up++) {
        begin_run(false);
        if (has_given_up) {
            add(3000, (struct raft_shm_event){.type = RAFT_SHM_EVENT_LEADER,
                                              .node = 1,
                                              .leader.role_news = RAFT_SHM_ROLE_UNKNOWN});
        }

        add(3500, (struct raft_shm_event){
                      .type = RAFT_SHM_EVENT_CLUSTER,
                      .node = 1,
                      .data = {.change = RAFT_SHM_CHANGE_UNSURE, .heard_ago_us = 2500000}});
        elect(3500, 2);
        expect_list("[2500 ms: n1 lost its leadership; n2 leads]");
    }
}

static void only_a_transfer_that_fails_is_an_outage(void **state)
{
    (void)state;
    trace(100, 1, RAFT_TRACE_TRANSFER_STARTED, 2);
    view.now += 100000;
    expect_list("");
    elect(300, 2);
    commit(305, 2, RAFT_SHM_CHANGE_READY);
    follow(306, 1);

    trace(3000, 2, RAFT_TRACE_DISK_HANGS, 0);
    trace(3000, 2, RAFT_TRACE_TRANSFER_STARTED, 3);
    elect(3010, 3);
    commit(3015, 3, RAFT_SHM_CHANGE_READY);
    follow(3016, 2);
    expect_list("");

    trace(4000, 3, RAFT_TRACE_TRANSFER_STARTED, 1);
    trace(4500, 3, RAFT_TRACE_TRANSFER_ABORTED, 1);
    expect_list("[500 ms: n3 began a transfer; n3 leads again]");
}

static void a_commit_during_a_handover_ends_an_outage(void **state)
{
    (void)state;
    stall(1100, 1, RAFT_SHM_STALL_UNSTORED);
    trace(1200, 1, RAFT_TRACE_TRANSFER_STARTED, 2);
    commit(1300, 1, RAFT_SHM_CHANGE_UNSTALLED);
    elect(1310, 2);
    commit(1320, 2, RAFT_SHM_CHANGE_READY);
    expect_list("[1200 ms: writes waited: no acknowledgement from n2 and n3]");
}

static void a_handover_that_only_the_successor_reports_is_no_failover(void **state)
{
    (void)state;
    begin_run(false);
    timeline->reading.is_inferred = true;
    trace(1000, 2, RAFT_TRACE_TRANSFER_ASKED, 1);
    follow(1002, 1);
    elect(1005, 2);
    expect_list("");
    assert_int_equal(timeline->failovers.list[0].cause, RAFT_FAILOVER_TRANSFER);
    assert_int_equal(timeline->failovers.list[0].duration_us, 5000);

    /* An old request explains nothing. */
    trace(2000, 3, RAFT_TRACE_TRANSFER_ASKED, 2);
    follow(9000, 2);
    elect(9005, 3);
    assert_int_equal(timeline->failovers.list[1].cause, RAFT_FAILOVER_UNKNOWN);
}

static void ask_to_hand_over(uint64_t ms, raft_id id, raft_id to,
                             enum raft_shm_handover_state state)
{
    add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_CLUSTER,
                                    .node = id,
                                    .handover = {.state = state, .to = to},
                                    .data.change = RAFT_SHM_CHANGE_HANDOVER});
}

static void a_requested_transfer_is_planned_without_any_message(void **state)
{
    static const struct {
        raft_id to;
        enum raft_shm_handover_state state;
        uint64_t delay_ms;
        enum raft_failover_cause cause;
    } rows[] = {{2, RAFT_SHM_HANDOVER_ASKED, 5000, RAFT_FAILOVER_TRANSFER},
                {0, RAFT_SHM_HANDOVER_SENT, 900, RAFT_FAILOVER_TRANSFER},
                {3, RAFT_SHM_HANDOVER_SENT, 10, RAFT_FAILOVER_UNKNOWN}, /* Another node wins. */
                {0, RAFT_SHM_HANDOVER_REFUSED, 10, RAFT_FAILOVER_UNKNOWN},
                {0, RAFT_SHM_HANDOVER_SENT, 5000, RAFT_FAILOVER_UNKNOWN}};
    (void)state;
    begin_run(false);

    for (uint32_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t ms = 10000 * (uint64_t)(i + 1);
        raft_id leader = 1 + i % 2;
        ask_to_hand_over(ms, leader, rows[i].to, rows[i].state);
        follow(ms + rows[i].delay_ms, leader);
        elect(ms + rows[i].delay_ms + 5, 3 - leader);
        assert_int_equal(timeline->failovers.list[i].cause, rows[i].cause);
    }
}

static void a_handover_between_two_probes_has_no_duration(void **state)
{
    (void)state;
    begin_run(false);
    ask_to_hand_over(1000, 1, 2, RAFT_SHM_HANDOVER_SENT);
    elect(1200, 2);
    assert_int_equal(timeline->failovers.list[0].cause, RAFT_FAILOVER_TRANSFER);
    assert_false(raft_failover_has_duration(&timeline->failovers.list[0]));
}

/* Two processes report that the machine has slept for the last minute. */
static void wake(uint64_t ms)
{
    for (int i = 0; i < 2; i++) {
        add(ms, (struct raft_shm_event){
                    .type = RAFT_SHM_EVENT_CLUSTER,
                    .suspend = {.id = ms, .real_us = 60000000, .cluster_us = 60000000},
                    .data.change = RAFT_SHM_CHANGE_SUSPENDED});
    }
}

static void a_suspend_lengthens_no_outage(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    wake(60300);
    wake(120400);
    expect_list("[300 ms: n1 was killed; ongoing]");

    elect(120500, 2);
    commit(120505, 2, RAFT_SHM_CHANGE_READY);
    expect_list("[405 ms: n1 was killed; n2 commits]");
    assert_int_equal(timeline->failovers.list[0].duration_us, 400000);
}

static void a_suspend_blames_no_node_and_enters_no_median(void **state)
{
    (void)state;
    wake(62000);
    stall(62001, 1, RAFT_SHM_STALL_UNSTORED);
    commit(62005, 1, RAFT_SHM_CHANGE_UNSTALLED);
    expect_list("");

    wake(130000);
    follow(130010, 1);
    elect(130050, 2);
    commit(130055, 2, RAFT_SHM_CHANGE_READY);
    expect_list("[45 ms: timers expired while the machine was suspended; n2 commits]");

    const struct raft_failover_summary summary = raft_failovers_summarize(&timeline->failovers, 0);
    assert_true(summary.count == 0 && summary.suspend_count == 1);
}

static void a_full_chart_keeps_its_incidents(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    elect(600, 2);
    commit(605, 2, RAFT_SHM_CHANGE_READY);
    process(700, 1, RAFT_SHM_PROCESS_UP);
    for (uint64_t i = 0; i < RAFT_TIMELINE_SPANS; i++) {
        process(1000 + 2 * i, 3, RAFT_SHM_PROCESS_PAUSED);
        process(1001 + 2 * i, 3, RAFT_SHM_PROCESS_UP);
    }

    struct raft_incidents incidents;
    assert_true(raft_timeline_omit_forgotten(timeline));
    raft_incidents_init(&incidents, timeline, nullptr);
    assert_true(incidents.outage_summary.count == 1 && incidents.failover_summary.count == 1);
    raft_incidents_finish(&incidents);
}

static void the_stall_of_a_replaced_leader_is_no_outage(void **state)
{
    (void)state;
    isolate(100, 1);
    elect(700, 2);
    commit(705, 2, RAFT_SHM_CHANGE_READY);
    stall(1100, 1, RAFT_SHM_STALL_UNSTORED);
    expect_list("[605 ms: n1 was cut off; n2 commits]");
}

static void the_end_of_a_run_is_no_outage_but_ends_one(void **state)
{
    (void)state;
    for (int is_reporting = 0; is_reporting <= 1; is_reporting++) {
        begin_run(is_reporting);
        go_down(1000);
        expect_list("");

        begin_run(is_reporting);
        isolate(100, 1);
        go_down(3100);
        expect_list("[3000 ms: n1 was cut off; until the run ended]");
    }
}

static void the_start_of_a_run_ends_with_its_first_commit(void **state)
{
    (void)state;
    raft_timeline_free(timeline);
    for (raft_id id = 1; id <= 3; id++) {
        process(0, id, RAFT_SHM_PROCESS_UP);
    }
    elect(10, 1);
    isolate(20, 1);
    expect_list("");

    commit(30, 1, RAFT_SHM_CHANGE_READY);
    view.now += 2000000;
    expect_list("[2000 ms: n1 was cut off; ongoing]");
}

static void without_reports_an_outage_ends_at_the_election(void **state)
{
    (void)state;
    assert_false(timeline->outages.has_unseen_waits);

    begin_run(false);
    process(100, 1, RAFT_SHM_PROCESS_PAUSED);
    elect(600, 2);
    stall(5000, 2, RAFT_SHM_STALL_UNSTORED);
    expect_list("[500 ms: n1 was paused; n2 leads]");
    assert_true(timeline->outages.has_unseen_waits);
}

static void a_role_that_a_probe_has_missed_is_no_outage(void **state)
{
    (void)state;
    begin_run(false);
    struct raft_shm_event news = {.type = RAFT_SHM_EVENT_LEADER,
                                  .node = 1,
                                  .leader = {.role_news = RAFT_SHM_ROLE_UNKNOWN, .term = 1}};
    add(100, news);
    view.now += 500000;
    expect_list("");

    news.leader.role_news = RAFT_SHM_ROLE_BASE + (uint32_t)RAFT_ROLE_LEADER;
    add(900, news);
    expect_list("");
}

static void an_outage_ends_where_events_are_missing(void **state)
{
    (void)state;
    stall(1100, 1, RAFT_SHM_STALL_UNSTORED);
    raft_timeline_gap(timeline, timeline->end);
    view.now += 9000000;
    expect_list(
        "[1000 ms: writes waited: no acknowledgement from n2 and n3; its end was not recorded]");
}

static void each_failover_and_each_outage_is_in_one_incident(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    elect(600, 2);
    process(700, 1, RAFT_SHM_PROCESS_UP);
    follow(1100, 2);
    elect(2000, 3);
    commit(2030, 3, RAFT_SHM_CHANGE_READY);

    trace(3000, 3, RAFT_TRACE_TRANSFER_STARTED, 1);
    elect(3010, 1);
    commit(3015, 1, RAFT_SHM_CHANGE_READY);
    follow(3016, 3);
    stall(5000, 1, RAFT_SHM_STALL_DISKS);

    char all[512] = "";
    struct raft_incidents incidents;
    raft_incidents_init(&incidents, timeline, &view);
    for (size_t i = 0; i < incidents.count; i++) {
        const struct raft_incident *one = &incidents.list[i];
        const struct raft_outage *outage = raft_incident_own_outage(one);
        char cause[RAFT_OUTAGE_TEXT];
        raft_incident_describe(one, cause);
        raft_text_append(all, sizeof all, "[%d %d %s]",
                         one->failover != nullptr ? (int)one->failover->duration_us / 1000 : 0,
                         outage != nullptr ? (int)raft_outage_us(outage) / 1000 : 0, cause);
    }
    raft_incidents_finish(&incidents);

    assert_string_equal(all,
                        "[500 1930 n1 was killed][900 0 during the outage above]"
                        "[10 0 leadership transfer][0 1000 stalled disks on n2 and n3; ongoing]");
}

static void expect_coverage(enum raft_incidents_coverage wanted)
{
    struct raft_incidents incidents;
    raft_incidents_init(&incidents, timeline, &view);
    assert_int_equal(incidents.coverage, wanted);
    raft_incidents_finish(&incidents);
}

static void the_list_is_complete_only_if_the_whole_run_was_measured(void **state)
{
    (void)state;
    view.supervised = true;
    expect_coverage(RAFT_INCIDENTS_COMPLETE);
    raft_timeline_gap(timeline, timeline->end);
    expect_coverage(RAFT_INCIDENTS_MISSING_EVENTS);

    raft_timeline_free(timeline);
    process(0, 1, RAFT_SHM_PROCESS_UP);
    expect_coverage(RAFT_INCIDENTS_NEVER_READY);

    begin_run(false);
    expect_coverage(RAFT_INCIDENTS_UNSEEN_WAITS);

    begin_run(true);
    view.supervised = false;
    expect_coverage(RAFT_INCIDENTS_MISSING_EVENTS);
    go_down(1000);
    expect_coverage(RAFT_INCIDENTS_COMPLETE);
}

/* `answers` has a letter for each of the conditions: y, n, or ? for unknown. */
static void expect_answers(uint64_t ms, const char *conditions, const char *answers)
{
    char got[16] = "";
    char message[160];
    struct raft_condition *condition = nullptr;
    assert_int_equal(raft_condition_parse(1, &conditions, 0, &condition, message, sizeof message),
                     RAFT_OK);

    view.supervised = true;
    view.now = ms * 1000;
    condition->figures = raft_run_meter_read(&meter, &view);
    (void)raft_condition_holds(condition, &view);
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        got[i] = condition->terms[i].holds ? 'y' : 'n';
        if (condition->terms[i].is_unknown) {
            got[i] = '?';
        }
    }

    raft_condition_free(&condition);
    assert_string_equal(got, answers);
}

static void a_bound_below_a_second_is_known_only_if_an_outage_exceeds_it(void **state)
{
    (void)state;
    expect_answers(50, "outage<1s outage<999ms outage=0s outage>0s outage>=1s not outage<5ms",
                   "y???n?");

    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    elect(690, 2);
    commit(700, 2, RAFT_SHM_CHANGE_READY);
    expect_answers(9000, "outage<600ms outage<=600ms outage>=600ms outage<1s outage=800ms",
                   "n?yy?");
    expect_answers(9000, "failovers=0 failovers=1 failovers!=1 failovers<2", "nyny");
}

static void an_open_outage_counts_up_to_now_and_from_the_given_event(void **state)
{
    (void)state;
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    expect_answers(2099, "outage<2s failovers=0", "yy");
    expect_answers(2100, "outage<2s outage=2s", "ny");
    expect_answers(2100, "outage < 2s outage <=2s failovers!= 0 failovers = 0", "nyny");

    meter.after = timeline->seq + 1;
    command(5000, RAFT_SHM_CHANGE_NONE);
    elect(6490, 2);
    commit(6500, 2, RAFT_SHM_CHANGE_READY);
    expect_answers(9000, "outage=1500ms failovers=1", "yy");

    meter.after = timeline->seq + 1;
    command(9000, RAFT_SHM_CHANGE_NONE);
    expect_answers(9000, "outage<1s failovers=0", "yy");
}

static void a_handover_is_no_failover_but_may_exceed_a_bound(void **state)
{
    (void)state;
    timeline->reading.election_timeout = 5000000;
    trace(100, 1, RAFT_TRACE_TRANSFER_STARTED, 2);
    expect_answers(2600, "outage<2s outage<3s", "?y");

    elect(3100, 2);
    commit(3100, 2, RAFT_SHM_CHANGE_READY);
    expect_answers(9000, "outage<3s outage<4s failovers=0", "?yy");
}

static void no_bound_passes_on_what_was_not_seen(void **state)
{
    (void)state;
    begin_run(false);
    process(100, 1, RAFT_SHM_PROCESS_DOWN);
    elect(2100, 2);
    expect_answers(9000, "outage<1h outage<2s failovers=1", "?ny");

    begin_run(true);
    raft_timeline_gap(timeline, timeline->end);
    expect_answers(9000, "outage<1h failovers=0", "??");

    /* The first leader is lost before its first commit. */
    raft_timeline_free(timeline);
    meter = (struct raft_run_meter){.after = 0};
    for (raft_id id = 1; id <= 3; id++) {
        process(0, id, RAFT_SHM_PROCESS_UP);
    }
    expect_answers(5, "outage<1h failovers=0", "??");
    elect(10, 1);
    process(20, 1, RAFT_SHM_PROCESS_DOWN);
    elect(3000, 2);
    commit(3010, 2, RAFT_SHM_CHANGE_READY);
    expect_answers(9000, "outage<3s outage<4s failovers=1", "?yy");
}

/* The event comes at `ms`, and tells of the time `then_ms`. The client writes every 10 ms. */
static void tell(uint64_t ms, enum raft_shm_writers_news news, uint64_t then_ms)
{
    add(ms, (struct raft_shm_event){
                .type = RAFT_SHM_EVENT_CLUSTER,
                .writers = {.news = news, .ago_us = (ms - then_ms) * 1000, .pause_us = 10000},
                .data.change = RAFT_SHM_CHANGE_WRITERS});
}

static void start_writing(uint64_t ms)
{
    tell(ms, RAFT_SHM_WRITERS_START, ms);
    tell(ms + 20, RAFT_SHM_WRITERS_ACKED, ms + 5);
}

static void a_servers_outages_are_the_waits_of_its_clients(void **state)
{
    (void)state;
    begin_run(false);
    start_writing(100);
    process(1000, 1, RAFT_SHM_PROCESS_DOWN);
    tell(1300, RAFT_SHM_WRITERS_WAIT, 1005);
    expect_list("[295 ms: n1 was killed; ongoing]");

    /* A probe shows the election late. */
    tell(1750, RAFT_SHM_WRITERS_ACKED, 1705);
    elect(1900, 2);
    process(2000, 1, RAFT_SHM_PROCESS_UP);

    /* This wait is mere latency, and the clients have not noticed the pause. */
    tell(3300, RAFT_SHM_WRITERS_WAIT, 3000);
    tell(3700, RAFT_SHM_WRITERS_ACKED, 3600);
    process(4000, 2, RAFT_SHM_PROCESS_PAUSED);
    process(4050, 2, RAFT_SHM_PROCESS_UP);

    tell(5300, RAFT_SHM_WRITERS_WAIT, 5000);
    tell(8050, RAFT_SHM_WRITERS_ACKED, 8000);
    expect_list("[700 ms: n1 was killed; n2 commits][3000 ms: no write was acknowledged]");
    expect_answers(9000, "outage<3s outage<3005ms outage<3100ms", "n?y");
    expect_coverage(RAFT_INCIDENTS_UNWATCHED);

    struct raft_incidents incidents;
    raft_incidents_init(&incidents, timeline, &view);
    assert_int_equal(incidents.count, 2);
    raft_incidents_finish(&incidents);
}

static void a_refused_write_lasts_at_most_until_the_next_acknowledgement(void **)
{
    begin_run(false);
    start_writing(100);
    tell(2600, RAFT_SHM_WRITERS_STOP, 2000);
    add(4000, (struct raft_shm_event){.type = RAFT_SHM_EVENT_CLUSTER,
                                      .refused.acked_ago_us = 2000000,
                                      .data.change = RAFT_SHM_CHANGE_REFUSED});
    expect_answers(4100, "outage<1h", "?");

    add(5000, (struct raft_shm_event){.type = RAFT_SHM_EVENT_CLUSTER,
                                      .data.change = RAFT_SHM_CHANGE_ACCEPTED});
    expect_answers(9000, "outage<3s outage<3100ms", "?y");
}

static void the_ailment_of_a_server_is_the_cause_of_a_wait(void **)
{
    struct raft_shm_event ailing = {.type = RAFT_SHM_EVENT_CLUSTER,
                                    .node = 2,
                                    .data = {.change = RAFT_SHM_CHANGE_AILING, .detail = "full"}};
    begin_run(false);
    start_writing(100);
    tell(1300, RAFT_SHM_WRITERS_WAIT, 1000);
    add(1400, ailing);
    tell(3000, RAFT_SHM_WRITERS_ACKED, 3000);

    ailing.data.detail[0] = '\0';
    add(3100, ailing);
    tell(5300, RAFT_SHM_WRITERS_WAIT, 5000);
    tell(7000, RAFT_SHM_WRITERS_ACKED, 7000);
    expect_list("[2000 ms: n2 reported that it was unhealthy: full]"
                "[2000 ms: no write was acknowledged]");
}

static void a_bound_is_unknown_after_a_change_that_no_client_has_seen(void **state)
{
    (void)state;
    begin_run(false);
    tell(100, RAFT_SHM_WRITERS_START, 100);
    expect_answers(110, "outage<1h", "?");
    process(115, 3, RAFT_SHM_PROCESS_DOWN);
    tell(120, RAFT_SHM_WRITERS_ACKED, 118);
    tell(2600, RAFT_SHM_WRITERS_STOP, 2000);
    expect_answers(3000, "outage<1s", "y");
    process(3100, 3, RAFT_SHM_PROCESS_UP);
    start_writing(4000);
    expect_answers(5000, "outage<2s", "?");
    expect_coverage(RAFT_INCIDENTS_UNWATCHED);

    meter.after = timeline->seq;
    meter.from.cluster_us = 4020000;
    expect_answers(5000, "outage<1s", "y");

    /* The client is stopped just before the fault, which shows only later. */
    process(6100, 3, RAFT_SHM_PROCESS_DOWN);
    tell(6600, RAFT_SHM_WRITERS_STOP, 6000);
    expect_answers(7000, "outage<1h", "?");
    expect_list("");
}

/* On a busy machine the lease of a client expires although it goes on writing. */
static void acknowledgements_around_a_lapse_bound_its_outage(void **)
{
    begin_run(false);
    start_writing(100);
    process(2590, 3, RAFT_SHM_PROCESS_DOWN);
    tell(2600, RAFT_SHM_WRITERS_STOP, 2000);
    tell(2601, RAFT_SHM_WRITERS_START, 2601);
    expect_answers(2700, "outage<1h", "?");
    tell(3000, RAFT_SHM_WRITERS_ACKED, 2990);
    expect_answers(3100, "outage<1200ms outage<1300ms", "?y");

    /* A wait that the lapse interrupts may have lasted through it. */
    tell(4300, RAFT_SHM_WRITERS_WAIT, 4000);
    tell(6600, RAFT_SHM_WRITERS_STOP, 6000);
    expect_answers(6700, "outage<1h", "?");
    start_writing(7000);
    expect_answers(7100, "outage<2s outage<3s outage<3300ms", "n?y");
}

static void a_lapse_does_not_bound_a_change_before_the_first_write(void **)
{
    begin_run(false);
    process(50, 3, RAFT_SHM_PROCESS_DOWN);
    start_writing(100);
    process(2590, 3, RAFT_SHM_PROCESS_UP);
    tell(2600, RAFT_SHM_WRITERS_STOP, 2000);
    start_writing(2601);
    expect_answers(3000, "outage<1h", "?");
}

static void the_time_without_a_writer_is_measured_and_unknown_after_an_ailment(void **)
{
    begin_run(false);
    view.cluster.lacks = RAFT_SERVER_LACKS;
    start_writing(1000);
    assert_in_range(raft_run_meter_read(&meter, &view).idle_us, 900000, 1020000);

    tell(2600, RAFT_SHM_WRITERS_STOP, 2000);
    expect_answers(6000, "outage<2s", "y");
    assert_int_equal(raft_run_meter_read(&meter, &view).idle_us, 4000000);

    start_writing(7000);
    tell(8600, RAFT_SHM_WRITERS_STOP, 8000);
    expect_answers(9000, "outage<2s", "y");
    assert_int_equal(raft_run_meter_read(&meter, &view).idle_us, 5020000);

    add(9500,
        (struct raft_shm_event){.type = RAFT_SHM_EVENT_CLUSTER,
                                .node = 1,
                                .data = {.change = RAFT_SHM_CHANGE_AILING, .detail = "full"}});
    expect_answers(9600, "outage<1h", "?");
}

static void a_client_that_is_cut_off_is_no_outage_and_needs_no_writer(void **)
{
    begin_run(false);
    add(50, (struct raft_shm_event){.type = RAFT_SHM_EVENT_FAULT,
                                    .fault = {.id = 1, .is_made = 1, .is_of_clients = 1}});
    start_writing(100);
    tell(2600, RAFT_SHM_WRITERS_STOP, 2000);
    expect_answers(9000, "outage<1s", "y");
    expect_list("");
}

static void the_roles_continue_an_outage_that_the_clients_have_left(void **state)
{
    (void)state;
    begin_run(false);
    start_writing(100);
    isolate(1000, 1);
    tell(1300, RAFT_SHM_WRITERS_WAIT, 1000);
    tell(2100, RAFT_SHM_WRITERS_STOP, 1500);
    elect(4000, 2);
    expect_list("[3000 ms: n1 was cut off; n2 leads]");
    expect_answers(5000, "outage<1h outage<2s", "?n");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up)
    const struct CMUnitTest tests[] = {
        TEST(leaders_that_commit_nothing_do_not_split_an_outage),
        TEST(a_stall_counts_from_the_beginning_of_its_wait_in_cluster_time),
        TEST(a_stall_that_reaches_back_over_a_repair_joins_that_outage),
        TEST(an_outage_outlasts_its_repair_while_an_entry_waits),
        TEST(the_cause_names_the_voters_that_were_missing_longest),
        TEST(futile_elections_cause_no_search_for_a_majority),
        TEST(isolated_followers_are_named_instead_of_the_leader),
        TEST(a_slow_callback_is_the_cause_unless_a_fault_is),
        TEST(a_refused_pre_vote_is_no_outage),
        TEST(pre_votes_date_an_outage_only_if_no_fault_follows_them),
        TEST(a_leader_whose_probe_hangs_was_lost_at_its_last_answer),
        TEST(only_a_transfer_that_fails_is_an_outage),
        TEST(a_commit_during_a_handover_ends_an_outage),
        TEST(a_handover_that_only_the_successor_reports_is_no_failover),
        TEST(a_requested_transfer_is_planned_without_any_message),
        TEST(a_handover_between_two_probes_has_no_duration),
        TEST(a_suspend_lengthens_no_outage),
        TEST(a_suspend_blames_no_node_and_enters_no_median),
        TEST(a_full_chart_keeps_its_incidents),
        TEST(the_stall_of_a_replaced_leader_is_no_outage),
        TEST(the_end_of_a_run_is_no_outage_but_ends_one),
        TEST(the_start_of_a_run_ends_with_its_first_commit),
        TEST(without_reports_an_outage_ends_at_the_election),
        TEST(a_role_that_a_probe_has_missed_is_no_outage),
        TEST(an_outage_ends_where_events_are_missing),
        TEST(each_failover_and_each_outage_is_in_one_incident),
        TEST(the_list_is_complete_only_if_the_whole_run_was_measured),
        TEST(a_bound_below_a_second_is_known_only_if_an_outage_exceeds_it),
        TEST(an_open_outage_counts_up_to_now_and_from_the_given_event),
        TEST(a_handover_is_no_failover_but_may_exceed_a_bound),
        TEST(no_bound_passes_on_what_was_not_seen),
        TEST(a_servers_outages_are_the_waits_of_its_clients),
        TEST(a_bound_is_unknown_after_a_change_that_no_client_has_seen),
        TEST(a_refused_write_lasts_at_most_until_the_next_acknowledgement),
        TEST(the_ailment_of_a_server_is_the_cause_of_a_wait),
        TEST(acknowledgements_around_a_lapse_bound_its_outage),
        TEST(a_lapse_does_not_bound_a_change_before_the_first_write),
        TEST(the_time_without_a_writer_is_measured_and_unknown_after_an_ailment),
        TEST(a_client_that_is_cut_off_is_no_outage_and_needs_no_writer),
        TEST(the_roles_continue_an_outage_that_the_clients_have_left),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
