/* SPDX-License-Identifier: MIT
 *
 * The results of `raftctl sim`: counts, verdicts, exit codes, JSON and files. The program also
 * stands in for the `raftctl sim --replay` that sim_crash.c starts.
 */
#include "unit/sim_command_fixture.h"

#include <stdio_ext.h>
#include <sys/wait.h>

#include "base/assert.h"
#include "simulate/sim_report.h"
#include "simulate/sim_search.h"

static struct sim_search search;
static char page[1 << 20];

static void begin_search(const char *words)
{
    parse(words);
    search = (struct sim_search){.call = &call,
                                 .plan = {.nodes = 3, .faults = RAFT_HUNT_FAULTS},
                                 .name = "my",
                                 .words = " -- x"};
    search.tally.begin = raft_search_clock();
    sim_listen(&search);
}

static void play_seeds(struct raft_search_job job)
{
    job.cores = search.cores;
    job.listener = search.listener;
    raft_search_play_seeds(&search.subject, &search.plan, &job, &search.tally);
}

static void count(uint64_t seed, enum raft_search_verdict verdict)
{
    struct raft_search_run run = {
        .seed = seed,
        .verdict = verdict,
        .text = "why",
        .counts = {
            .time = 1500000, .packets = 2, .elections = 3, .crashes = 4, .requests = 5, .hash = 6}};
    run.text[verdict == RAFT_SEARCH_HELD ? 0 : 3] = '\0';
    raft_search_count(&search.tally, &run);
}

static int conclude(const char *story)
{
    output_begin();
    int code = sim_conclude(&search, story);
    output_end();
    return code;
}

static void the_worst_run_with_the_lowest_seed_is_kept(void **state)
{
    static const int ranks[] = {[RAFT_SEARCH_HELD] = 0,    [RAFT_SEARCH_CUT] = 1,
                                [RAFT_SEARCH_UNSAFE] = 4,  [RAFT_SEARCH_NOT_LIVE] = 3,
                                [RAFT_SEARCH_CRASHED] = 3, [RAFT_SEARCH_UNSEEN] = 2,
                                [RAFT_SEARCH_REFUSED] = 2, [RAFT_SEARCH_FAILED] = 2};
    (void)state;
    for (enum raft_search_verdict low = RAFT_SEARCH_HELD; low <= RAFT_SEARCH_FAILED; low++) {
        for (enum raft_search_verdict high = RAFT_SEARCH_HELD; high <= RAFT_SEARCH_FAILED; high++) {
            begin_search("");
            count(8, high);
            count(7, low);
            count(9, high);
            assert_int_equal(search.tally.worst.seed, ranks[low] >= ranks[high] ? 7 : 8);
        }
    }
}

static void each_verdict_has_its_exit_code(void **state)
{
    static const struct {
        enum raft_search_verdict verdicts[3];
        int code;
        const char *json;
        const char *text;
    } rows[] = {
        {{RAFT_SEARCH_HELD, RAFT_SEARCH_HELD, RAFT_SEARCH_HELD},
         0,
         "'verdict':'held'",
         "No finding in 3 runs with 3 nodes: 4.5 virtual seconds in "},
        {{RAFT_SEARCH_HELD, RAFT_SEARCH_HELD, RAFT_SEARCH_CUT},
         0,
         "'not_checked':['the ends of 1 runs that needed too much work','lost writes (no write",
         " s, 15 requests, 9 elections, 12 crashes.\nNot tried: snapshots taken, snapshots "
         "installed (search longer)\nNot checked: the ends of 1 runs"},
        {{RAFT_SEARCH_HELD, RAFT_SEARCH_CUT, RAFT_SEARCH_CUT},
         11,
         "'verdict':'inconclusive'",
         "raftctl: sim: why\n  test it in real time: raftctl up 3 -d -- x && raftctl chaos\nthis "
         "run used --seed 2\n"},
        {{RAFT_SEARCH_HELD, RAFT_SEARCH_HELD, RAFT_SEARCH_REFUSED},
         11,
         "'verdict':'inconclusive'",
         "--seed 3\n"},
        {{RAFT_SEARCH_HELD, RAFT_SEARCH_HELD, RAFT_SEARCH_FAILED},
         1,
         "'verdict':'failed'",
         "raftctl: sim: why\n"},
        {{RAFT_SEARCH_CUT, RAFT_SEARCH_CRASHED, RAFT_SEARCH_HELD},
         13,
         "'verdict':'crashed','checker':null,'broken':'why'",
         "1 of 3 runs failed with"},
    };
    (void)state;
    for (size_t i = 0; i < 2 * sizeof rows / sizeof rows[0]; i++) {
        begin_search(i % 2 == 0 ? "" : "--json");
        for (uint64_t seed = 1; seed <= 3; seed++) {
            count(seed, rows[i / 2].verdicts[seed - 1]);
        }
        assert_int_equal(conclude(nullptr), rows[i / 2].code);
        expect_output(i % 2 == 0 ? rows[i / 2].text : rows[i / 2].json);
    }
    expect_output("'seed':2,'steps':null,'story':null,'page':null,'replay':null,'shrink':null,'"
                  "runs':3,'held':1,'"
                  "virtual_seconds':4.5,");
    expect_output("'requests':15,'writes_kept':0,'runs_caught_up':0,'packets':6,'elections':9,'"
                  "crashes':12,'power_cuts':0,'disk_errors':0,'hash':'0000000000000012'");
}

static void checks_that_only_some_runs_could_not_make_are_counted(void **state)
{
    static const char *const reasons[] = {"b", "", "a", "c"};
    (void)state;
    begin_search("");
    append(search.tally.unchecked[RAFT_LIVE_ELECTION], RAFT_LIVE_WHY_BYTES, "%s", "never");
    (void)conclude(nullptr);
    expect_output("Not checked: all rules and answers (no run of the search has ended).");
    for (size_t i = 0; i < 4; i++) {
        struct raft_search_run run = {.seed = i};
        append(run.unread[RAFT_LIVE_VOTES], RAFT_LIVE_WHY_BYTES, "%s", reasons[i]);
        append(run.unread[RAFT_LIVE_ELECTION], RAFT_LIVE_WHY_BYTES, "%s", reasons[i]);
        raft_search_count(&search.tally, &run);
    }
    assert_int_equal(conclude(nullptr), 0);
    expect_output("Not checked: 1 rule of Raft; 1 rule of Raft in some runs; lost writes; "
                  "catching up. -v says more");
    call.verbose = true;
    assert_int_equal(conclude(nullptr), 0);
    expect_output("Not checked: election_safety (never).\nNot checked: one_vote (in 3 of 4 runs, "
                  "a; seeds: 0, 2, 3).\n");
}

static void a_finding_is_shrunk_and_saved_under_a_new_name(void **state)
{
    static const char story[] =
        "nodes 1\nstart all\nheal\nuntil commit\nput 1 7\nrun for 9ms\nheal\nverify\nkill n1\n";
    struct raft_search_run run;
    (void)state;
    for (int round = 0; round < 3; round++) {
        begin_search(round == 1 ? "--json" : "");
        if (round == 0) { /* This story is replayed below, on our own Raft. */
            search.words[0] = '\0';
        }
        raft_search_play(&search.subject, story, nullptr, &run);
        assert_true(run.verdict == RAFT_SEARCH_UNSAFE && run.line == 8 && run.counts.requests == 1);
        run.rule = round == 2; /* No replay breaks this rule. */
        raft_search_count(&search.tally, &run);
        assert_int_equal(conclude(story), round == 2 ? 11 : 10);
        static const char *const parts[] = {
            "steps show it: my.story\n    nodes 1\n    start all\n    until commit\n    put 1 7\n",
            ("'story':'my-2.story','page':'my-2.html',"
             "'replay':'raftctl sim --story my-2.story -- x'"),
            "behaves differently when a run is repeated"};
        expect_output(parts[round]);
    }
    assert_int_equal(access("my-3.story", F_OK), -1);
    assert_int_equal(access("my.html", F_OK), 0);
    assert_int_equal(run_sim("--story my.story"), 1);
    expect_output("# no order of the requests");
    expect_output("linearizability: no order of the requests");
    expect_part("heal", false);
}

static void workers_play_each_seed_once(void **state)
{
    uint64_t hash = 0;
    struct raft_search_run run;
    (void)state;
    begin_search("");
    search.plan = (struct raft_hunt_plan){
        .nodes = 1, .election_timeout = 100000, .heartbeat = 50000, .is_builtin_raft = true};
    search.plan.duration = 3000000;
    assert_int_equal(sched_getaffinity(0, sizeof search.cores, &search.cores), 0);
    for (uint64_t seed = 5; seed < 8; seed++) {
        free(raft_search_play_seed(&search.subject, &search.plan, seed, nullptr, &run));
        assert_true(run.seed == seed && run.counts.time >= search.plan.duration);
        hash += run.counts.hash;
    }
    play_seeds((struct raft_search_job){.first = 5, .count = 3});
    assert_int_equal(search.tally.verdicts[RAFT_SEARCH_HELD], 3);
    assert_int_equal(search.tally.counts.runs, 3);
    assert_int_equal(search.tally.counts.hash, hash);
}

static void failed_trials_are_counted_and_described(void **state)
{
    const struct raft_sim_trial trial = {.seed = 9, .nodes = 4, .time = 10000000};
    struct raft_sim_result result = {.checker = "c",
                                     .sentence = "s",
                                     .at = 2500000,
                                     .hash = 255,
                                     .events = 77,
                                     .world = "w",
                                     .counts = {.steps = 1,
                                                .packets = 2,
                                                .elections = 3,
                                                .crashes = 4,
                                                .answered = 5,
                                                .refused = 6,
                                                .unknown = 7}};
    (void)state;
    for (int is_json = 0; is_json < 2; is_json++) {
        struct sim_sum sum = {.failures = raft_json_array(), .real_s = 1};
        parse(is_json ? "--json" : "");
        for (int i = 0; i < 6; i++) {
            if (i < 1) {
                result.verdict = RAFT_SIM_OK;
            } else if (i < 3) {
                result.verdict = RAFT_SIM_UNSAFE;
            } else {
                result.verdict = RAFT_SIM_NOT_LIVE;
            }
            int exit_code = 12;
            if (i < 1) {
                exit_code = 0;
            } else if (i < 3) {
                exit_code = 10;
            }
            assert_int_equal(sim_report_exit(result.verdict), exit_code);
            sim_sum_add(&sum, &trial, &result);
        }
        assert_int_equal(raft_json_count(sum.failures), 5);
        output_begin();
        sim_sum_print(&call, &sum, 4, 9);
        sim_report_print(&call, &trial, &result, 0.5, "a b");
        output_end();
        if (!is_json) {
            expect_output(
                "seeds 4..9: 1 passed, 2 unsafe, 3 not live; 0.00 simulated hours in 1.0 s "
                "(15x) with raftctl");
            expect_output("s own Raft\n30 operations answered, 18 elections, 24 crashes");
            expect_output("seed 9: not live  4 nodes, 2.5 s in 0.50 s (5x) with raftctl");
            expect_output(
                "s own Raft, 5 operations, 3 elections, 4 "
                "crashes, hash 00000000000000ff\n"
                "  checker: c\n  broken:  s\n  after:   2.500 s\n  replay:  raftctl sim --seed 9 ");
            expect_output(
                "--faults none --top --at 77   (just before it)\n  choices: raftctl sim --replay ");
        }
    }
    expect_output(
        "'first':4,'last':9,'seeds':6,'held':1,'unsafe':2,'not_live':3,'virtual_seconds':15");
    expect_output("'events':6,'packets':12,'elections':18,'crashes':24,'answered':30,'refused':36,'"
                  "unknown':42,");
    expect_output("'seed':9,'nodes':4,'verdict':'not "
                  "live','checker':'c','broken':'s','virtual_seconds':2.5,'hash':'00000000000000ff'"
                  ",'events':1,");
    expect_output("'world':'w','replay':'raftctl sim --seed 9 --nodes 4 --time 10000ms --faults "
                  "none','choices':'a b'");
}

static void options_that_do_not_fit_are_refused(void **state)
{
    static const char *const rows[][2] = {
        {"--seeds 1..4294967296", "--seeds expects a range A..B"},
        {"--for 1 --seeds 2..1", "--seeds expects a range A..B"},
        {"--story a --replay b", "only one of --seed"},
        {"--from a --seeds 1..2", "only one of --seed"},
        {"--from a --json", "no JSON output"},
        {"--seed 1 --report a --json -- x", "no JSON output"},
        {"--seed 1 --minimise a --svg b", "require a single --seed"},
        {"--seeds 1..2 --svg b", "require a single --seed"},
        {"--for 1 x -- y", "put a PROGRAM after --"},
        {"--lab a -- x", "--lab builds the program itself"},
        {"--story a --top --json -- x", "no JSON output"},
        {"--svg a --report b", "only one of --top"},
        {"--report a --at 1", "--at needs --top"},
        {"a.story", "or --story FILE to run a story"},
        {"a.story b.story", "multiple stories require --report"},
        {"--for 1 --from a", "--from cannot be combined with"},
        {"--for 1 --churn", "--churn cannot be combined with"},
        {"--for 1 --choices a", "--choices cannot be combined with"},
        {"--for 1 --minimise a", "--minimise cannot be combined with"},
        {"--without thrift -- x", "--without applies only to"},
        {"--fields a=b", "--fields needs a PROGRAM"},
        {"--lab a --folder b", "--folder needs a PROGRAM"},
        {"--story a --snapshot-every 1 -- x", "in a story, add snapshot=N"},
        {"--story a --nodes 1 -- x", "a story has its own nodes"},
        {"--story a --time 1 -- x", "a story has its own nodes"},
        {"--story a --faults none -- x", "a story has its own nodes"},
        {"--seed 1 --shrink 5", "--shrink needs a search or a story"},
        {"--story a --shrink 1 --report b -- x", "--shrink saves a story"},
        {"--seed 1 --for 1 --svg a", "require a single --seed or --story"},
        {"--for 1 --without luck", "unknown checker luck"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        int code = run_sim(rows[i][0]);
        expect_output(rows[i][1]);
        assert_int_equal(code, 2);
    }
    assert_int_equal(run_sim("--seed 1 --nodes 1 --time 10 --faults none --churn --json"), 0);
    expect_output("--time 10000ms --faults none --churn'");
}

static void a_diagram_leaves_out_idle_heartbeats(void **state)
{
    (void)state;
    write_file("d.story",
               "nodes 2\nstart all\nrun to 200ms\n# two\nput a 1\nrun to 300ms\nput a 2\n");
    assert_int_equal(run_sim("--story d.story --svg d.svg"), 0);
    expect_output("10 messages drawn");
    assert_int_equal(run_sim("--story d.story --svg d.svg -n 9"), 0);
    expect_output("9 messages drawn");
    assert_int_equal(run_sim("--story d.story --svg - --part 1"), 0);
    expect_output(">two<");
    expect_output(">commit 2<");
    expect_output(">append: term 1, 0 after 2^1, commit 2<");
    expect_part(">commit 1<", false);
    expect_part("after 2^1, commit 2 (", false);
    expect_part("arrow lost", false);
}

static void several_stories_share_a_page(void **state)
{
    (void)state;
    write_file("a.story", "nodes 1\nstart all\nrun for 200ms\n");
    write_file("b.story", "nodes 1\nstart all\nrun for 200ms\nexpect no-leader\n");
    write_file("c.story", "nodes 0\n");
    assert_int_equal(run_sim("--story a.story ./b.story --report two.html"), 1);
    expect_output("./b.story:4: not true: no-leader");
    raft_file_read("two.html", page, sizeof page);
    assert_non_null(strstr(page, "\"a.story\""));
    assert_non_null(strstr(page, "\"b.story\""));
    assert_int_equal(run_sim("c.story a.story --report none.html"), 1);
    assert_int_equal(access("none.html", F_OK), -1);
}

static void a_crash_is_minimised_in_child_processes(void **state)
{
    const struct raft_sim_trial trial = {.nodes = 1};
    struct raft_sim_recording recording = {0};
    (void)state;
    raft_sim_recording_push(&recording, 1, 1);
    raft_sim_recording_push(&recording, 2, 1);
    assert_true(sim_crash_shrink(&trial, &recording, "small"));
    raft_file_read("small", output, sizeof output);
    expect_output("track swarm.1 1\n0\ntrack swarm.2 1\n1\n");
    raft_file_read("small.txt", output, sizeof output);
    assert_string_equal(output, "--trace");
    assert_int_equal(access("small.candidate", F_OK), -1);
    assert_false(sim_crash_shrink(&trial, &recording, "missing/small"));
    raft_sim_recording_finish(&recording);
}

static void each_way_to_show_a_story_warns_of_a_wipe(void **state)
{
    static const char *const ways[] = {"-q --story w.story", "-q w.story --report w.html",
                                       "-q --story w.story --svg w.svg",
                                       "-q --story w.story --report w.html"};
    (void)state;
    for (int wipes = 0; wipes < 2; wipes++) {
        write_file("w.story", wipes ? "nodes 2\nwipe n1\nnodes 2\nstart all\nrun to 110ms\n"
                                    : "nodes 2\nstart all\nrun to 110ms\n");
        for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
            assert_int_equal(run_sim(ways[i]), 0);
            expect_part("sim: warning: safety was not checked after wipe", wipes);
        }
    }
}

static void a_page_names_the_checkers_that_any_cluster_left_out(void **state)
{
    (void)state;
    write_file("o.story", "nodes 1 without=thrift\nstart all\nnodes 1\nnodes 1 without=progress\n");
    assert_int_equal(run_sim("--story o.story --report o.html"), 0);
    raft_file_read("o.html", page, sizeof page);
    assert_non_null(
        strstr(page, "\"thrift\",\"state\":\"not_checked\",\"text\":\"this checker was disabled"));
    assert_non_null(strstr(page, "\"progress\",\"state\":\"not_checked\""));
    assert_non_null(strstr(page, "\"monotone\",\"state\":\"held\""));
}

static void liveness_has_held_only_if_it_was_checked_for_each_cluster(void **state)
{
    static const char *const rows[][2] = {
        {"nodes 1\nstart all\n",
         "not_checked\",\"text\":\"this checker did not run for an earlier cluster"},
        {"seed 1 nodes=1 time=10000ms faults=none\nrun for 11000ms\n", "held"}};
    char text[200];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        snprintf(text, sizeof text, "%sseed 1 nodes=1 time=10000ms faults=none\n", rows[i][0]);
        write_file("l.story", text);
        assert_int_equal(run_sim("--story l.story --report l.html"), 0);
        raft_file_read("l.html", page, sizeof page);
        snprintf(text, sizeof text, "\"liveness\",\"state\":\"%s", rows[i][1]);
        assert_non_null(strstr(page, text));
        assert_non_null(strstr(page, "\"monotone\",\"state\":\"held\""));
    }
}

/* The seeds of such a range never end, so only the limits can end these searches. */
static void a_search_ends_at_its_time_limit_or_when_it_has_a_result(void **state)
{
    static const enum raft_search_verdict results[] = {RAFT_SEARCH_UNSAFE, RAFT_SEARCH_REFUSED,
                                                       RAFT_SEARCH_FAILED, RAFT_SEARCH_HELD};
    (void)state;
    for (size_t i = 0; i < sizeof results / sizeof results[0]; i++) {
        begin_search("");
        search.plan = (struct raft_hunt_plan){
            .nodes = 1, .election_timeout = 100000, .heartbeat = 50000, .is_builtin_raft = true};
        CPU_SET((size_t)sched_getcpu(), &search.cores);
        if (results[i] != RAFT_SEARCH_HELD) {
            count(1, results[i]);
        }
        play_seeds(
            (struct raft_search_job){.first = 5,
                                     .count = UINT32_MAX,
                                     .seconds = results[i] == RAFT_SEARCH_HELD ? 1e-6 : 1e6});
        /* At the time limit, the runs that a worker has finished meanwhile count too. */
        assert_in_range(search.tally.counts.runs, 1,
                        results[i] == RAFT_SEARCH_HELD ? UINT32_MAX - 1 : 1);
        assert_int_equal(search.tally.worst.verdict, results[i]);
        assert_int_equal(search.tally.cut_off.count, results[i] == RAFT_SEARCH_HELD ? 1 : 0);
        assert_true(waitpid(-1, nullptr, WNOHANG) < 0); /* No worker is left. */
    }
    assert_int_equal(search.tally.cut_off.list[0], 5 + search.tally.counts.runs);
}

static void a_seed_that_does_not_end_is_named_with_its_command(void **state)
{
    static const char *const rows[][2] = {
        {"--faults loss", "\nCut short for too much work, without a verdict: seed 2. To play one: "
                          "raftctl sim --for 1h --seeds 2..2 --faults loss -- x\nCut off by --for, "
                          "without a verdict: seed 3, seed 4. To play one: "},
        {"--json", "'cut_off':[{'seed':3,'replay':'raftctl sim --for 1h --seeds 3..3 -- x'},"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin_search(rows[i][0]);
        count(1, RAFT_SEARCH_HELD);
        count(2, RAFT_SEARCH_CUT);
        search.tally.cut_off = (struct raft_search_unfinished){2, {3, 4}};
        assert_int_equal(conclude(nullptr), 0);
        expect_output(rows[i][1]);
    }
}

static void hang(const char *file, int line, const char *text)
{
    (void)file, (void)line, (void)text;
    for (;;) {
        pause();
    }
}

static void a_first_seed_that_does_not_end_gives_no_verdict(void **state)
{
    (void)state;
    begin_search("");
    search.plan.nodes = 0; /* The writer of stories asserts that there is a node. */
    CPU_SET((size_t)sched_getcpu(), &search.cores);
    raft_assert_hook former = raft_assert_set_hook(hang);
    play_seeds(
        (struct raft_search_job){.first = 5, .count = 2, .seconds = 1e-6, .grace_seconds = 0.001});
    (void)raft_assert_set_hook(former);
    assert_int_equal(conclude(nullptr), 11);
    expect_output("no verdict: the first seed did not finish within --for plus 0.001 s");
    expect_output("Again: raftctl sim --for 1h --seeds 5..5");
}

static void end_silently(const char *file, int line, const char *text)
{
    (void)file, (void)line, (void)text;
    _exit(1);
}

static void a_worker_that_dies_is_a_crash_of_its_seed(void **state)
{
    (void)state;
    begin_search("--seeds 5..6");
    search.plan.nodes = 0; /* The writer of stories asserts that there is a node. */
    CPU_SET((size_t)sched_getcpu(), &search.cores);
    raft_assert_hook former = raft_assert_set_hook(end_silently);
    output_begin();
    play_seeds((struct raft_search_job){.first = 5, .count = 2});
    size_t unflushed = __fpending(stdout);
    output_end();
    assert_int_equal(unflushed, 0);
    (void)raft_assert_set_hook(former);
    expect_output("seed 5: CRASHED ");
    assert_int_equal(conclude(nullptr), 13);
    expect_output("a raftctl process exited while running seed 5\n1 of 1 runs failed");
}

/* Stands in for `raftctl sim --replay FILE [--trace]`. It crashes if one choice is not 0. */
static int replay(char **argv)
{
    raft_file_read(argv[3], output, sizeof output);
    (void)fputs(argv[4] != nullptr ? argv[4] : "", stdout);
    return strstr(output, "swarm.2 1\n1\n") != nullptr ? EXIT_CRASHED : EXIT_VIOLATED;
}

static void a_pass_sums_up_what_it_has_tried(void **state)
{
    const struct raft_search_run run = {.counts.situations[RAFT_SITUATION_SNAPSHOT_TAKEN] = 3};
    (void)state;
    begin_search("");
    raft_search_count(&search.tally, &run);
    raft_search_count(&search.tally, &run);
    assert_int_equal(conclude(nullptr), 0);
    expect_output("\nTried: snapshots taken 6\nNot tried: snapshots installed (a follower must");
    call.json = true;
    assert_int_equal(conclude(nullptr), 0);
    expect_output("'coverage':{'snapshots_taken':6,'snapshots_installed':0,'votes_probed':null,"
                  "'cuts_with_loss':null},'not_tried':{'snapshots_installed':'a follower");
}

static void print_summary(void)
{
    output_begin();
    sim_print_summary(&search);
    output_end();
}

static void a_pass_of_a_program_says_why_it_proves_little(void **state)
{
    const struct raft_search_run run = {
        .counts = {.time = 180000000, .requests = 1, .elections = 1, .crashes = 1, .cuts = 1}};
    (void)state;
    begin_search("--seeds 1..1");
    search.plan.nodes = 1;
    search.is_search = true;
    search.subject.guest =
        (struct raft_guest *)&search; /* The summary only compares it with nullptr. */
    raft_search_count(&search.tally, &run);

    print_summary();
    expect_output("No finding in 1 run with 1 node: 3.0 virtual minutes in ");
    expect_output(" s, 1 request, 1 election, 1 crash, 1 with a power cut.\n  but the nodes stored "
                  "nothing in their data directories");
    expect_output("\n  but little was tried");
    expect_output("\nNext: Search longer with more --seeds");

    search.survey.has_file = search.survey.may_cut_power = search.is_interrupted = true;
    search.tally.counts.runs = search.tally.verdicts[RAFT_SEARCH_HELD] = 200;
    print_summary();
    expect_output("Interrupted. No finding in 200 runs ");
    expect_output("\nNext: Add --faults all,power");
    expect_part("stored nothing", false);
    expect_part("little was tried", false);

    search.plan.cuts_power = true;
    print_summary();
    expect_part("  but ", false);
}

static void a_pass_ends_with_three_sentences_and_json_has_all(void **state)
{
    (void)state;
    begin_search("");
    search.plan.faults = 0;
    search.plan.has_files = search.is_search = search.survey.has_file =
        search.survey.may_cut_power = true;
    search.subject.guest =
        (struct raft_guest *)&search; /* The summary only compares it with nullptr. */
    count(1, RAFT_SEARCH_HELD);

    print_summary();
    const char *first = strstr(output, "\nNext: Add --faults all,power");
    assert_non_null(first);
    assert_ptr_equal(first, strstr(output, "\nNext: "));
    expect_output("because no snapshot was seen.\nNext: Search longer");
    assert_string_equal(strchr(strstr(output, "Next: Search longer"), '\n'), "\n");

    struct raft_json *all = sim_list_advice(&search);
    assert_int_equal(raft_json_count(all), 6);
    raft_json_free(&all);
}

static void a_pass_names_the_situations_that_were_rarely_reached(void **state)
{
    const uint32_t figure_8 = 1 << RAFT_HUNT_FIGURE_8;
    const uint32_t second_term = 1 << RAFT_HUNT_SECOND_TERM;
    (void)state;
    begin_search("");
    search.is_search = true;
    for (unsigned i = 0; i < 10; i++) {
        struct raft_search_run run = {.situations = {UINT32_MAX, ~(figure_8 | second_term)}};
        run.situations.reached |= i == 0 ? figure_8 : 0;
        raft_search_count(&search.tally, &run);
    }

    assert_int_equal(conclude(nullptr), 0);
    expect_output("Planned situations reached: 10 of 11. Never or rarely reached: two leaders in "
                  "turn, as in Figure 8 (in 1 of 10 runs); a second term after replaced entries "
                  "(in 0 of 10 runs).\n");
    call.json = true;
    assert_int_equal(conclude(nullptr), 0);
    expect_output("Figure 8','planned':10,'reached':1,'rare':true},{'name':'read_at_handover'");
    expect_output("'planned':10,'reached':10,'rare':false}");
}

static void crashes_are_the_same_finding_if_only_their_numbers_differ(void **state)
{
    (void)state;
    assert_int_equal(raft_search_sign("n1 exited at 0x7f3a: no term"),
                     raft_search_sign("n3 exited at 0xb1: no term"));
    assert_int_not_equal(raft_search_sign("n1 exited: no term"),
                         raft_search_sign("n1 exited: no vote"));
}

static void a_finding_is_saved_whole_if_no_time_is_left_to_shrink_it(void **state)
{
    static const char story[] =
        "nodes 1\nstart all\nheal\nuntil commit\nput 1 7\nrun for 9ms\nverify\n";
    struct raft_search_run run;
    (void)state;
    begin_search("");
    search.shrink_seconds = 1e-12;
    raft_search_play(&search.subject, story, nullptr, &run);
    raft_search_count(&search.tally, &run);
    assert_int_equal(conclude(story), 10);
    expect_output("shrinking ended early");
    expect_output("5 steps show it");
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_worst_run_with_the_lowest_seed_is_kept),
        cmocka_unit_test(each_verdict_has_its_exit_code),
        cmocka_unit_test(checks_that_only_some_runs_could_not_make_are_counted),
        cmocka_unit_test(a_finding_is_shrunk_and_saved_under_a_new_name),
        cmocka_unit_test(workers_play_each_seed_once),
        cmocka_unit_test(failed_trials_are_counted_and_described),
        cmocka_unit_test(options_that_do_not_fit_are_refused),
        cmocka_unit_test(a_diagram_leaves_out_idle_heartbeats),
        cmocka_unit_test(several_stories_share_a_page),
        cmocka_unit_test(a_crash_is_minimised_in_child_processes),
        cmocka_unit_test(each_way_to_show_a_story_warns_of_a_wipe),
        cmocka_unit_test(a_page_names_the_checkers_that_any_cluster_left_out),
        cmocka_unit_test(liveness_has_held_only_if_it_was_checked_for_each_cluster),
        cmocka_unit_test(a_search_ends_at_its_time_limit_or_when_it_has_a_result),
        cmocka_unit_test(a_seed_that_does_not_end_is_named_with_its_command),
        cmocka_unit_test(a_first_seed_that_does_not_end_gives_no_verdict),
        cmocka_unit_test(a_worker_that_dies_is_a_crash_of_its_seed),
        cmocka_unit_test(a_pass_sums_up_what_it_has_tried),
        cmocka_unit_test(a_pass_of_a_program_says_why_it_proves_little),
        cmocka_unit_test(a_pass_ends_with_three_sentences_and_json_has_all),
        cmocka_unit_test(a_pass_names_the_situations_that_were_rarely_reached),
        cmocka_unit_test(crashes_are_the_same_finding_if_only_their_numbers_differ),
        cmocka_unit_test(a_finding_is_saved_whole_if_no_time_is_left_to_shrink_it),
    };
    return argc > 3 ? replay(argv) : cmocka_run_group_tests(tests, enter_folder, leave_folder);
}
