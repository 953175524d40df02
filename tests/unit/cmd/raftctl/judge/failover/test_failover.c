/* SPDX-License-Identifier: MIT */
/* The figures of `bench failover`: from events to times, and from rounds to the table. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "failover/comparison.h"
#include "failover/election.h"
#include "failover/repeater.h"
#include "judge_commands.h"

static void change_role(struct failover_election *election, uint64_t seq, raft_id node,
                        enum raft_role role)
{
    const struct raft_shm_event event = {.seq = seq,
                                         .real = 10 * seq,
                                         .type = RAFT_SHM_EVENT_ROLE,
                                         .node = node,
                                         .role.from = RAFT_ROLE_FOLLOWER,
                                         .role.to = role,
                                         .role.term = seq};
    failover_election_event(election, &event);
}

/* n1 leads term 1. */
static void begin(struct failover_election *election)
{
    static struct raft_view view = {.nodes_count = 1};
    view.nodes[0] = (struct raft_view_node){.id = 1,
                                            .process = RAFT_SHM_PROCESS_UP,
                                            .has_record = true,
                                            .node = {.role = RAFT_ROLE_LEADER, .term = 1}};
    failover_election_begin(election, &view);
}

static void only_the_first_timeout_and_leader_of_other_nodes_count(void **state)
{
    struct failover_election election = {.hit = 1, .hit_seq = 2};
    (void)state;
    begin(&election);
    failover_election_event(&election, &(struct raft_shm_event){.seq = 2, .real = 20});
    change_role(&election, 3, 1, RAFT_ROLE_CANDIDATE);
    change_role(&election, 4, 2, RAFT_ROLE_CANDIDATE);
    change_role(&election, 5, 3, RAFT_ROLE_CANDIDATE);
    change_role(&election, 6, 3, RAFT_ROLE_LEADER);
    change_role(&election, 7, 2, RAFT_ROLE_LEADER);
    assert_true(election.hit_at == 20 && election.timeout_at == 40 && election.leader_at == 60);
    assert_true(election.leader == 3 && election.term == 6 && !election.is_spoiled);
}

static void a_hung_disk_counts_from_the_handover(void **state)
{
    struct failover_election election = {.hit = 1, .hit_seq = 2};
    struct raft_shm_event trace = {.seq = 3,
                                   .real = 35,
                                   .type = RAFT_SHM_EVENT_TRACE,
                                   .node = 1,
                                   .trace = {.code = RAFT_TRACE_DISK_HANGS, .hung_ms = 2000}};
    (void)state;
    begin(&election);
    failover_election_event(&election, &(struct raft_shm_event){.seq = 2, .real = 20});

    failover_election_event(&election, &trace);
    trace.trace.code = RAFT_TRACE_TRANSFER_STARTED;
    failover_election_event(&election, &trace);
    change_role(&election, 4, 2, RAFT_ROLE_LEADER);
    assert_true(election.hit_at == 35 && election.leader_at == 40);
}

static void an_election_before_the_fault_spoils_the_round(void **state)
{
    struct failover_election election = {.hit = 1, .hit_seq = 2};
    (void)state;
    change_role(&election, 1, 2, RAFT_ROLE_CANDIDATE);
    assert_true(election.is_spoiled);
}

static void the_last_term_is_a_split_vote_if_it_has_no_leader(void **state)
{
    struct failover_election election = {.hit = 1, .hit_term = 4, .hit_seq = 2};
    (void)state;
    begin(&election);
    assert_int_equal(failover_election_split_votes(&election, 3, false), -1);
    assert_int_equal(failover_election_split_votes(&election, 4, true), 0);
    assert_int_equal(failover_election_split_votes(&election, 5, false), 1);
    assert_int_equal(failover_election_split_votes(&election, 5, true), 0);
    change_role(&election, 7, 2, RAFT_ROLE_LEADER);
    assert_int_equal(failover_election_split_votes(&election, 9, false), 2);
}

/* Nine rounds of 100 to 900 ms, and one that is over. */
static void rounds_that_are_over_count_as_the_longest_also_after_json(void **state)
{
    static struct failover_comparison all = {
        .count = 1,
        .results = {
            {.by = "kill", .timeout_ms = 1000, .acknowledged = 5, .checked = 4, .count = 10}}};
    struct failover_result *made = &all.results[0];
    struct failover_result *read = &all.results[1];
    char text[FAILOVER_TEXT];
    FILE *file = tmpfile();
    (void)state;
    made->rounds[0] = (struct failover_round){
        .split_votes = 6, .outcome = FAILOVER_OVER, .ms = {NAN, INFINITY, NAN, NAN}};
    for (uint32_t i = 1; i < made->count; i++) {
        made->rounds[i] = (struct failover_round){.ms = {NAN, 1000.25 - 100 * i, NAN, NAN}};
    }
    struct raft_json *json = failover_json_of_first(&all);
    raft_json_print(json, file, false);
    raft_json_free(&json);
    assert_int_equal(fflush(file), 0);
    snprintf(text, sizeof text, "/proc/self/fd/%d", fileno(file));
    failover_read(&(struct call){.command = &command_failover}, text, &all);
    fclose(file);
    struct failover_figures figures = failover_figures(read, FAILOVER_LEADER);
    assert_string_equal(failover_time_text(figures.median, text), "550 ms");
    assert_string_equal(failover_interval_text(figures.interval, text), "200 to 900");
    assert_string_equal(failover_time_text(figures.p90, text), "900 ms");
    assert_string_equal(failover_time_text(figures.worst, text), "over");
    assert_int_equal(figures.count, 10);
    assert_int_equal(failover_figures(read, FAILOVER_WRITE).count, 0);
    assert_string_equal(
        failover_verdict(read, text),
        "10 kills, 1 over 1 s, 6 split votes; only 4 of 5 acknowledged writes were read back");
    snprintf(read->by, sizeof read->by, "disk");
    assert_memory_equal(failover_verdict(read, text), "10 disk faults,", 15);
    read->count = 1;
    assert_non_null(strstr(failover_verdict(read, text), "NO RECOVERY within 1 s in any round"));
}

static void an_outage_is_the_longest_time_without_a_success(void **state)
{
    static const struct failover_attempt runs[] = {
        {10, 90, true, ""},
        {95, 105, true, ""}, /* answered before the fault at 100 */
        {110, 120, false, ""},
        {130, 700, true, ""},
        {710, 720, true, ""}};
    (void)state;
    struct failover_outage outage = failover_find_outage(runs, 5, 100, 730);
    assert_true(outage.longest == 595 && outage.last_seen == 710);
    outage = failover_find_outage(runs, 3, 100, 400);
    assert_true(outage.longest == 295 && outage.last_seen == 95);
    outage = failover_find_outage(runs, 1, 100, 400);
    assert_true(outage.longest == 300 && outage.last_seen == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_first_timeout_and_leader_of_other_nodes_count),
        cmocka_unit_test(a_hung_disk_counts_from_the_handover),
        cmocka_unit_test(an_election_before_the_fault_spoils_the_round),
        cmocka_unit_test(the_last_term_is_a_split_vote_if_it_has_no_leader),
        cmocka_unit_test(rounds_that_are_over_count_as_the_longest_also_after_json),
        cmocka_unit_test(an_outage_is_the_longest_time_without_a_success),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
