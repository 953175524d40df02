/* SPDX-License-Identifier: MIT
 *
 * How long `chaos` waits, which result decides, and what its report claims.
 */
#include "chaos/judge.h"
#include "chaos/report.h"
#include "chaos/run.h"
#include "guest/server/server.h"
#include "judge_commands.h"
#include "shm/cause.h"
#include "unit/output_fixture.h"
#include "unit/view_fixture.h"

static struct fixture fixture;
static struct call call;
static struct chaos chaos;
static struct chaos_clients clients;
static struct raft_recipe recipe;
static const struct raft_view_rule rule = {.words = "a rule", .causes = "a cause"};

static void give_option(const char *option)
{
    static char word[32];
    char message[128];
    char *argv[] = {word, nullptr};
    snprintf(word, sizeof word, "%s", option);
    options_free(&call.options);
    call.options = (struct options){.count = 0};
    options_add(&call.options, global_options);
    options_add(&call.options, command_chaos.options);
    assert_true(options_parse(&call.options, 1, argv, false, message, sizeof message));
}

/* A long run on a program, in which n2 took no part. */
static int set_up(void **state)
{
    (void)state;
    fixture_open_healthy(&fixture, 4);
    call = (struct call){.view = &fixture.view, .shm = fixture.shm};
    give_option("--color=never");
    chaos = (struct chaos){.call = &call,
                           .kind = RAFT_KIND_STDIO,
                           .before.nodes = {.count = 3, .ids = {1, 3, 4}},
                           .clients = &clients,
                           .seed = 99,
                           .faults = CHAOS_ALL,
                           .made = {1, 2, 3, 5},
                           .drawn = 10,
                           .leader = 4,
                           .leader_changes = 3,
                           .acked.kept = 40,
                           .readers = 5};
    clients = (struct chaos_clients){.nodes = chaos.before.nodes};
    chaos.answered[RAFT_HISTORY_GET] = 60;
    chaos.answered[RAFT_HISTORY_PUT] = 70;
    chaos.answered[RAFT_HISTORY_CAS] = 8;
    raft_view_checks_init(&chaos.checks);
    return pthread_mutex_init(&clients.lock, nullptr);
}

static int tear_down(void **state)
{
    (void)state;
    raft_view_checks_finish(&chaos.checks);
    options_free(&call.options);
    fixture_close(&fixture);
    return pthread_mutex_destroy(&clients.lock);
}

static struct chaos_verdict judge(int code, int signal)
{
    const struct chaos_verdict verdict = chaos_judge_run(&chaos, code, signal);
    period_finish(&chaos.period);
    return verdict;
}

static void report(int code, bool is_json)
{
    call.json = is_json;
    output_begin();
    chaos.verdict = judge(code, 0);
    chaos_report(&chaos);
    output_end();
}

/* The numbers are those of --timeout in raftctl-faults(7). */
static void the_healed_cluster_gets_the_time_that_it_may_need(void **state)
{
    static const struct {
        const char *option;
        uint64_t election_ms, rate;
        bool is_server;
        uint64_t ms;
    } cases[] = {
        {"-q", 500, 1000000, false, 60000},    {"-q", 3000, 1000000, false, 90000},
        {"-q", 500, 100000, false, 150000},    {"-q", 3000, 2000000, false, 90000},
        {"-t1", 500, 1000000, false, 10000},   {"-t1", 500, 1000000, true, 35000},
        {"-t11", 500, 1000000, false, 11000},  {"-t36", 500, 1000000, true, 36000},
        {"-t100", 500, 1000000, true, 100000},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        give_option(cases[i].option);
        fixture.view.cluster.election_timeout = cases[i].election_ms * 1000;
        fixture.view.rate = cases[i].rate;
        chaos.kind = cases[i].is_server ? RAFT_KIND_SERVER : RAFT_KIND_STDIO;
        chaos.recipe = cases[i].is_server ? &recipe : nullptr;
        assert_int_equal(chaos_patience_ms(&chaos), cases[i].ms);
    }
}

static void the_gravest_result_decides(void **)
{
    const struct raft_ledger_line crash = {RAFT_LEDGER_CRASH, .text = "n3 crashed"};
    chaos.has_surplus = true;
    assert_int_equal(judge(EXIT_DONE, 2).reason, CHAOS_CHECK_BALANCE);
    assert_int_equal(judge(EXIT_NOT_LIVE, 2).code, EXIT_NOT_LIVE);
    assert_int_equal(judge(EXIT_FALSE, 0).code, EXIT_FALSE);

    output_begin();
    raft_ledger_add(&chaos.period.ledger, &crash);
    assert_int_equal(judge(EXIT_NOT_LIVE, 0).code, EXIT_NODE_DIED);
    output_end();
    expect_output("n3 crashed");

    raft_ledger_add(&chaos.period.ledger, &crash);
    assert_int_equal(judge(EXIT_VIOLATED, 0).code, EXIT_VIOLATED);

    chaos.has_surplus = false;
    chaos.period.ledger.is_incomplete = true;
    assert_int_equal(judge(EXIT_DONE, 0).reason, CHAOS_CHECK_PROCESSES);
}

static void an_application_is_told_its_longest_overlap(void **)
{
    chaos.kind = RAFT_KIND_APPLICATION;
    chaos.recipe = &recipe;
    report(0, false);
    expect_output("longest overlap: none was seen\n");

    chaos.overlap = (struct raft_run_figure){.least = 2500000, .most = UINT64_MAX};
    report(0, true);
    expect_output("'overlap_ms':2500.0,'overlap_may_be_longer':true");
    assert_int_equal(chaos.verdict.code, EXIT_DONE);
}

static void a_pass_names_the_nodes_that_do_not_keep_up(void **state)
{
    (void)state;
    report(0, false);
    expect_output("the healed cluster");
    expect_part("  but n", false);
    fixture.view.nodes[1].process = RAFT_SHM_PROCESS_PAUSED;
    fixture.view.nodes[2].node.substate = RAFT_SUBSTATE_OUT_OF_SYNC;
    report(0, false);
    expect_output("  but n2 is paused\n  but n3 is out_of_sync at the end");
    expect_part("healed", false);
    expect_part("COMPARED", false);
    expect_output("  not checked (-v says why): stores, election_safety, ");
    call.verbose = true;
    fixture.view.nodes[3].cause.kind = RAFT_SHM_CAUSE_APART;
    raft_live_leader(chaos.checks.live, 1, 7);
    raft_live_node(chaos.checks.live,
                   &(struct raft_live_node){.id = 4, .incarnation = 1, .unknown = RAFT_KNOWN_ROLE});
    report(0, false);
    expect_output("  but n4 was not seen to follow the leader at the end");
    expect_output("none of these comparisons has failed: election_safety (1)");
}

static void an_edited_cluster_gets_a_verdict_and_advice(void **state)
{
    (void)state;
    fixture.view.edited = true;
    chaos.kind = RAFT_KIND_BUILT_IN;
    raft_live_edited(chaos.checks.live, 0);
    report(11, false);
    expect_output("\nINCONCLUSIVE: a node was edited by hand");
    expect_output("down --wipe");
}

/* Replaces the function of the shared library. */
bool raft_guest_suits_recipe(const struct raft_spec *, const struct raft_recipe *)
{
    return true;
}

static void the_simulator_is_not_advised_after_an_edit(void **)
{
    chaos.kind = RAFT_KIND_SERVER;
    chaos.recipe = &recipe;
    report(EXIT_VIOLATED, false);
    expect_part("raftctl sim", true);

    fixture.view.edited = true;
    report(EXIT_VIOLATED, false);
    expect_part("raftctl sim", false);
}

static void each_count_has_its_name(void **state)
{
    (void)state;
    give_option("--faults=all,-loss");
    report(0, true);
    expect_output("'seed':99,'faults':11,'leader_changes':3,'ok':true,'exit':0,");
    expect_output("'again':'raftctl chaos --seed 99 --for 60 --faults all,-loss','leader':'n1',");
    expect_output("'tried':{'crash':1,'pause':2,'partition':3,'link':5}");
    expect_output("'answered':{'get':60,'put':70,'cas':8}");
    expect_output("'not_checked':{'stores':'n3 (");
    expect_output("'leaders':'n1,n4'");
    give_option("--for=2m");
    chaos.leader = 0;
    report(11, true);
    expect_output("'leader_changes':null,'ok':false,'exit':11,");
    expect_output("'again':'raftctl chaos --seed 99 --for 2m',");
    expect_part("'leaders'", false);
    give_option("--timeout=5s");
    report(0, true);
    expect_output("'again':'raftctl chaos --seed 99 --for 60 --timeout 5s',");
}

static void a_stuck_cluster_shows_the_last_answers_and_the_oldest_lost_key(void **state)
{
    struct chaos_key *keys = clients.answers.keys;
    (void)state;
    snprintf(clients.last_outcome[1][0], CLIENT_SAID_BYTES, "wrote");
    snprintf(clients.last_outcome[1][1], CLIENT_SAID_BYTES, "read");
    keys[0] = (struct chaos_key){.number = 9, .reread_after = 1, .read_error = "newer"};
    keys[1] = (struct chaos_key){.number = 7, .value = 4, .reread_after = 1, .read_error = "gone"};
    keys[2] = (struct chaos_key){.number = 6, .reread_after = 1};
    keys[3] = (struct chaos_key){.number = 5, .read_error = "was read later"};
    report(12, true);
    expect_output("'n3':{'put':'wrote','get':'read'}");
    expect_output("'key':'7 had the confirmed value 4; now: gone'");
    report(12, false);
    expect_part("PASSED", false);
}

static void expect_unchecked(const char *key, bool has_kept_data)
{
    report(0, true);
    struct raft_json *json = nullptr;
    char message[128];
    assert_int_equal(raft_json_parse(output, strlen(output), &json, message, sizeof message), 0);
    const struct raft_json *list = raft_json_get(json, "not_checked");
    assert_true(key != nullptr ? raft_json_get(list, key) != nullptr
                               : raft_json_key(list, 0) == nullptr);
    raft_json_free(&json);
    report(0, false);
    expect_output("\nPASSED: ");
    expect_part("still has its data", has_kept_data);
}

static void a_write_that_may_be_lost_is_no_pass(void **state)
{
    (void)state;
    chaos.acked.unread = 2;
    assert_int_equal(judge(EXIT_DONE, 0).code, EXIT_DONE);
    chaos.acked.doubted = 1;
    assert_int_equal(judge(EXIT_DONE, 2).code, EXIT_SIGNAL + 2);
    assert_int_equal(judge(EXIT_DONE, 0).code, EXIT_INCONCLUSIVE);
    report(EXIT_INCONCLUSIVE, false);
    expect_output("INCONCLUSIVE: 1 of the acknowledged writes may be lost");
    chaos.acked.doubted = 0;
    chaos.lacks_missing = true;
    assert_int_equal(judge(EXIT_DONE, 0).code, EXIT_INCONCLUSIVE);
    report(EXIT_INCONCLUSIVE, false);
    expect_output("add a 'missing' rule to the get step");
    chaos.acked.unread = 0;
    assert_int_equal(judge(EXIT_DONE, 0).code, EXIT_DONE);
    chaos.doubted = (struct client_request){.node = 2, .result = "moved"};
    assert_int_equal(judge(EXIT_DONE, 0).code, EXIT_INCONCLUSIVE);
    report(EXIT_INCONCLUSIVE, false);
    expect_output(" is either an error message or a corrupted value");
}

static void a_pass_claims_only_what_was_checked(void **state)
{
    (void)state;
    chaos.readers = 7;
    expect_unchecked(nullptr, true);
    chaos.acked.unread = 1;
    expect_unchecked("writes", false);
    expect_output("; 1 of the acknowledged writes could not be read");
    chaos.acked.unread = 0;
    chaos.faults = RAFT_FAULT_BIT(PAUSE);
    expect_unchecked(nullptr, false);
    chaos.faults = CHAOS_ALL;
    chaos.answered[RAFT_HISTORY_CAS] = 0;
    expect_unchecked("cas", true);
    chaos.lacks_links = true;
    expect_unchecked("network", true);
    expect_output("no link was cut");
    clients.answers.undecided = "too many states";
    expect_unchecked("answers", true);
    chaos.lacks_files = true;
    expect_unchecked("crash", false);
    chaos.lacks_files = false;
    clients.answers.has_stale_reads = true;
    expect_unchecked("reads", true);
    expect_part("no wrong answer", false);
    chaos.clients = nullptr;
    expect_unchecked("answers", false);
    expect_part("accepts writes", false);
}

static void a_short_run_is_called_short(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 3; i++) {
        chaos.drawn = i == 1 ? 9 : 10;
        chaos.leader_changes = i == 2 ? 2 : 3;
        report(0, false);
        expect_part("little was tried: 11 faults", i > 0);
    }
    expect_output("(10 at random, 1 in the last tests), 2 changes");

    chaos.planned = chaos.drawn = chaos.leader_changes = 5;
    report(0, false);
    expect_part("little was tried", false);
}

static void a_failure_from_before_the_run_is_not_blamed_on_it(void **state)
{
    (void)state;
    give_option("--cluster=lab");
    chaos.broken_ms = 2500;
    raft_view_checks_accuse(&chaos.checks, fixture.shm, RAFT_LIVE_STATE_MACHINE, "wrong", &rule);
    report(10, false);
    expect_output("UNSAFE after 2.5 s: ");
    expect_output("again: raftctl -c lab chaos --seed 99 --for 60\n");
    chaos.failed_before = 1;
    report(10, false);
    expect_output("UNSAFE (found before this run): ");
    expect_part("again: ", false);
    raft_view_checks_accuse(&chaos.checks, fixture.shm, RAFT_LIVE_VOTES, "wrong", &rule);
    report(10, false);
    expect_output("UNSAFE (some of this was found before this run): ");
}

static void a_pass_names_a_foreign_fault(void **state)
{
    (void)state;
    snprintf(chaos.user_fault, sizeof chaos.user_fault, "a link is cut");
    report(0, false);
    expect_output("not checked: recovery: a link is cut\n");
    expect_output("; it had a fault that this run has not made");
    expect_part("healed", false);
}

static void few_answers_prove_no_linearizability(void **state)
{
    (void)state;
    chaos.answered[RAFT_HISTORY_GET] = chaos.answered[RAFT_HISTORY_PUT] = 10;
    expect_unchecked("answers", true);
    expect_output("PASSED: no check failed, ");
    expect_output("; too few requests were answered");
    chaos.kind = RAFT_KIND_SERVER;
    chaos.recipe = &recipe;
    report(0, false);
    assert_int_equal(chaos.verdict.code, EXIT_INCONCLUSIVE);
    expect_output("INCONCLUSIVE: safety was not judged.");
    expect_part("PASSED", false);
}

static void a_server_without_requests_is_told_what_is_missing(void **state)
{
    (void)state;
    chaos.kind = RAFT_KIND_SERVER;
    chaos.recipe = &recipe;
    chaos.clients = nullptr;
    chaos.acked.kept = 0;
    report(0, false);
    expect_output("PASSED: only availability was checked.");
    expect_output("has a leader; the log was not tested\n  to check safety, the recipe needs");
    expect_output("\n    put: {http: ");

    fixture.view.cluster.lacks = RAFT_CAN_USE_TRANSPORT; /* Its traffic is read. */
    report(0, false);
    expect_output("could not be checked from the traffic; run raftctl check to see why");
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

static void a_pass_counts_only_the_situations_of_its_run(void **state)
{
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_TRACE, .node = 1, .trace.code = RAFT_TRACE_SNAPSHOT_TAKEN};
    (void)state;
    chaos.kind = RAFT_KIND_BUILT_IN;
    chaos.run_seq = raft_shm_event_write(fixture.shm, 0, &event);
    (void)raft_shm_event_write(fixture.shm, 0, &event);
    report(0, false);
    expect_output("\nalso tried: snapshots taken 1\nnot tried: snapshots installed (");
    expect_output("\nnot tried: power cuts that took data (requires up --disk-faults");
    chaos.kind = RAFT_KIND_SERVER;
    chaos.recipe = &recipe;
    report(0, true);
    expect_output("'coverage':{'snapshots_taken':null,");
}

static void the_evidence_names_the_events_that_it_lacks(void **state)
{
    static char text[1 << 24];
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROGRAM, .node = 1};
    struct raft_json *json = nullptr;
    char path[32];
    char why[128];
    FILE *file = tmpfile();
    (void)state;
    assert_non_null(file);
    for (int i = 0; i < 20000; i++) { /* more than a ring holds */
        (void)raft_shm_event_write(fixture.shm, 0, &event);
    }
    snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(file));
    output_begin();
    int code = check_save(&call, &chaos.checks, nullptr, path);
    output_end();
    assert_int_equal(code, 0);
    expect_output("the record is missing");
    size_t bytes = fread(text, 1, sizeof text, file);
    assert_int_equal(raft_json_parse(text, bytes, &json, why, sizeof why), RAFT_OK);
    assert_int_equal(raft_json_count(raft_json_get(json, "gaps")), 1);
    raft_json_free(&json);
    assert_int_equal(fclose(file), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_healed_cluster_gets_the_time_that_it_may_need),
        TEST(the_gravest_result_decides),
        TEST(an_application_is_told_its_longest_overlap),
        TEST(a_pass_names_the_nodes_that_do_not_keep_up),
        TEST(an_edited_cluster_gets_a_verdict_and_advice),
        TEST(the_simulator_is_not_advised_after_an_edit),
        TEST(each_count_has_its_name),
        TEST(a_stuck_cluster_shows_the_last_answers_and_the_oldest_lost_key),
        TEST(a_write_that_may_be_lost_is_no_pass),
        TEST(a_pass_claims_only_what_was_checked),
        TEST(a_short_run_is_called_short),
        TEST(a_failure_from_before_the_run_is_not_blamed_on_it),
        TEST(a_pass_names_a_foreign_fault),
        TEST(a_server_without_requests_is_told_what_is_missing),
        TEST(few_answers_prove_no_linearizability),
        cmocka_unit_test_setup_teardown(a_pass_counts_only_the_situations_of_its_run, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_evidence_names_the_events_that_it_lacks, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
