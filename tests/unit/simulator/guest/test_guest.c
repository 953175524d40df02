/* SPDX-License-Identifier: MIT
 *
 * A program as the nodes of a world. Each program is a few lines of sh that print fixed messages.
 */
#include "unit/sim_command_fixture.h"

#include "adapter/adapter.h"
#include "base/text.h"
#include "guest/guest.h"
#include "simulate/sim_search.h"
#include "story/story.h"
#include "unit/skip.h"

static struct raft_virtual_program *program;
static struct raft_guest *guest;
static struct raft_story story;

/* The node runs `at_start` after init, and `at_request` when a client asks it. $me is its name. */
static void open_guest(const char *at_start, const char *at_request)
{
    static const struct raft_program_names names;
    struct raft_virtual_end end;
    char script[2000] = "";
    raft_text_append(
        script, sizeof script,
        "send() { echo '{\"src\":\"'$me'\",\"dest\":\"'$1'\",\"body\":{'$2'}}'; }\n"
        "append() { send $1 "
        "'\"type\":\"append_entries\",\"term\":'$2',\"leader_id\":\"'$me'\",\"prev_log_index\":0,"
        "\"prev_log_term\":0,\"leader_commit\":0,\"entries\":[]'; }\n"
        "vote() { send n2 "
        "'\"type\":\"request_vote\",\"term\":'$1',\"candidate_id\":\"'$me'\",\"last_log_index\":0,"
        "\"last_log_term\":0'; }\n"
        "applied() { send raftctl '\"type\":\"applied\",\"index\":'$1',\"command\":\"'$2'\"'; }\n"
        "read -r line; me=${line#*dest*n}; me=n${me%%%%\\\"*}; n=0\n"
        "send c0 '\"type\":\"init_ok\",\"in_reply_to\":%d'\n%s\n"
        "while read -r line; do case $line in *key*) n=$((n + 1)); %s;; esac; done\n",
        RAFT_ADAPTER_INIT_ID, at_start, at_request);
    write_file("node.sh", script);
    program = raft_virtual_prepare(
        &(struct raft_virtual_options){.argv = (char *[]){"sh", "node.sh", nullptr},
                                       .calls_max = 20000},
        &end);
    if (program == nullptr && end.cause == RAFT_VIRTUAL_MACHINE) {
        SKIP(end.text);
    }
    if (program == nullptr || (guest = raft_guest_open(program, &names, &end)) == nullptr) {
        fail_msg("%s", end.text);
    }
}

/* Returns why the story has failed; "" = it has not. Its trace becomes the output. */
static const char *play(const char *steps)
{
    raft_story_init(&story);
    story.guest = raft_guest_nodes(guest);
    output_begin();
    story.out = stdout;
    (void)(raft_story_play_lines(&story, "nodes 3\nstart all\nrun to 20ms\n") &&
           raft_story_play_lines(&story, steps));
    raft_story_finish(&story);
    output_end();
    return story.why;
}

static void expect_failure(const char *steps, enum raft_guest_stop stop, const char *text)
{
    if (strstr(play(steps), text) == nullptr) {
        fail_msg("%s%s", output, story.why);
    }
    assert_int_equal(raft_guest_report(guest)->stop, stop);
}

static int close_guest(void **state)
{
    (void)state;
    raft_guest_close(&guest);
    raft_virtual_release(&program);
    return 0;
}

#define TEST(name) cmocka_unit_test_teardown(name, close_guest)
#define ASK(node)  "ask " node " write\nrun for 10ms\n"

static void two_leaders_of_a_term_are_found_only_within_one_world(void **state)
{
    (void)state;
    open_guest(":", "append n3 $n");
    assert_string_equal(play(""), "");
    assert_true(raft_guest_is_silent(guest));
    assert_string_equal(play(ASK("n1") ASK("n1")), "");
    assert_true(raft_guest_report(guest)->has_leader && !raft_guest_is_silent(guest));
    assert_string_equal(play(ASK("n2")), "");
    expect_failure(ASK("n2") ASK("n1"), RAFT_GUEST_BROKEN, "n2 and n1 both lead term 1");
    assert_int_equal(raft_json_count(raft_guest_report(guest)->verdict.messages), 2);
    assert_string_equal(play(ASK("n2") "wipe n3\n" ASK("n1")), "");
}

static void applied_commands_are_compared_by_their_index(void **state)
{
    char why[200];
    (void)state;
    open_guest(":", "if [ $me$n = n32 ]; then applied 2 b; else applied $n a; fi");
    assert_string_equal(play(ASK("n3") "restart n3\nrun for 20ms\n" ASK("n3") ASK("n3")), "");
    raft_guest_unchecked(guest, RAFT_LIVE_STATE_MACHINE, why, sizeof why);
    assert_string_equal(why, "no message was recognised as coming from a leader");
    assert_string_equal(play(ASK("all") ASK("n1,n2")), "");
    raft_guest_unchecked(guest, RAFT_LIVE_STATE_MACHINE, why, sizeof why);
    assert_string_equal(why, "");
    expect_failure(ASK("n1,n3") ASK("n1,n3"), RAFT_GUEST_BROKEN, "state_machine_safety");
}

static void timers_are_measured_and_missing_messages_are_named(void **state)
{
    char why[200];
    (void)state;
    open_guest(":", "if [ $me = n3 ]; then vote $n; else append n2 4; fi");
    assert_string_equal(
        play("ask n3 write\nrun for 300ms\nask n3 write\nrun for 200ms\n" ASK(
            "n3") "ask n1 write\nrun for 70ms\nask n1 write\nrun for 40ms\n" ASK("n1")),
        "");
    const struct raft_guest_report *report = raft_guest_report(guest);
    assert_int_equal(report->silences, 3);
    assert_in_range(report->silence_min, 9000, 23000);
    assert_in_range(report->silence_max, 297000, 303000);
    assert_in_range(report->heartbeat, 67000, 73000);
    raft_guest_unchecked(guest, RAFT_LIVE_ELECTION, why, sizeof why);
    assert_string_equal(why, "");
    raft_guest_unchecked(guest, RAFT_LIVE_VOTES, why, sizeof why);
    assert_string_equal(why, "no message was recognised as a vote");
    raft_guest_unchecked(guest, RAFT_LIVE_LOG_MATCHING, why, sizeof why);
    assert_string_equal(why, "no log entry was seen on two nodes, so none could be compared");
}

static void files_outlive_a_restart_but_not_a_wipe(void **state)
{
    (void)state;
    open_guest("[ -s state ] && echo kept >&2", "echo x > state");
    assert_string_equal(play(ASK("n2,n3") "wipe n3\nstart n3\nrestart n2\nrun for 20ms\n"), "");
    expect_output("n2 prints: kept");
    expect_part("n3 prints", false);
    assert_true(raft_guest_has_file(guest));
    assert_string_equal(play("wipe n3\nstart n3\n"
                             "run for 20ms\n" ASK("n3") "restart n3\nrun for 20ms\n"),
                        "");
    expect_output("n3 prints: kept");
    expect_part("n2 prints", false);
    assert_string_equal(play(""), "");
    assert_false(raft_guest_has_file(guest));
}

static void each_end_of_a_program_stops_the_world(void **state)
{
    (void)state;
    open_guest(
        ":",
        "case $me in n1) echo oops >&2; exit 3;; n2) (:);; n3) while :; do [ -e x ]; done;; esac");
    expect_failure(ASK("n1"), RAFT_GUEST_ENDED, "exit code 3: oops");
    assert_string_equal(raft_guest_report(guest)->errors, "oops\n");
    expect_failure(ASK("n2"), RAFT_GUEST_REFUSED, "n2: the program starts another process");
    assert_string_equal(raft_guest_report(guest)->errors, "");
    expect_failure(ASK("n3") "run for 1s\n", RAFT_GUEST_OVERWORKED,
                   "n3: the program makes too many");
    assert_string_equal(play(""), ""); /* Each world has the whole budget. */
    static const char *const own[] = {"state n1",
                                      "trouble crash=1s",
                                      "calm",
                                      "timeout n1=100ms",
                                      "decay n1 1",
                                      "timer n1 all pause",
                                      "request n1 c1 1 a",
                                      "snapshot n1",
                                      "campaign n1",
                                      "transfer",
                                      "member add",
                                      "change n1 voters=n1",
                                      "disk n1 full",
                                      "inject n1>n2 read",
                                      "seed 1",
                                      "replay a",
                                      "nodes 1 without=thrift"};
    for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
        raft_story_init(&story);
        story.guest = raft_guest_nodes(guest);
        assert_false(raft_story_play_lines(&story, "nodes 1") &&
                     raft_story_play_lines(&story, own[i]));
        assert_non_null(strstr(story.why, "only with built-in nodes"));
        raft_story_finish(&story);
    }
}

/* An interrupt ends the shrinking at once, so the hints are about the story of the row. */
static void hints_fit_the_checker_and_the_steps(void **state)
{
    static const char *const rows[][3] = {
        {"linearizability", "heal", ""},
        {"linearizability", "clock n1 +1ms", "clock"},
        {"linearizability", "elect n1", "clock"},
        {"linearizability", "link all dup=1%", "duplicate"},
        {"linearizability", "break add before-send then=duplicate", "duplicate"},
        {"linearizability", "kill n1", "crash"},
        {"promises", "kill n1", "crash"},
        {"one_vote", "kill n1\nclock n2 +1ms\nlink all dup=1%", ""},
        {"one_vote", "kill n1\nstart n1", "crash"},
        {"one_vote", "restart n1", "crash"},
    };
    static struct sim_search search;
    char text[200];
    (void)state;
    open_guest(":", ":");
    parse("");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_search_run run = {.verdict = RAFT_SEARCH_UNSAFE, .has_unstored_read = true};
        search = (struct sim_search){.call = &call, .subject.guest = guest, .name = "my"};
        append(run.checker, sizeof run.checker, "%s", rows[i][0]);
        run.subject =
            strcmp(rows[i][0], "linearizability") == 0 ? RAFT_CHECK_ANSWERS : RAFT_CHECK_SAFETY;
        run.rule = strcmp(rows[i][0], "promises") == 0 ? 1 + RAFT_PROGRAM_RULE_LOG_KEPT : 0;
        raft_search_count(&search.tally, &run);
        (void)snprintf(text, sizeof text, "nodes 3\nstart all\n%s\n", rows[i][1]);
        raft_guest_is_interrupted = 1;
        output_begin();
        int code = sim_conclude(&search, text);
        output_end();
        raft_guest_is_interrupted = 0;
        assert_int_equal(code, 130);
        (void)snprintf(text, sizeof text, "add --faults all,-%s", rows[i][2]);
        expect_part(text, rows[i][2][0] != '\0');
    }
}

static void no_claim_is_true_or_false_that_the_messages_do_not_show(void **state)
{
    static const char *const claims[] = {"term=0",      "commit=0",  "last=0",    "log=1",
                                         "applied=0",   "durable=0", "vote=none", "substate=voting",
                                         "leader=none", "leader",    "follower",  "candidate",
                                         "seen=voting"};
    char line[80];
    (void)state;
    open_guest(":", ":");
    for (size_t i = 0; i < sizeof claims / sizeof claims[0]; i++) {
        (void)snprintf(line, sizeof line, "run until %sn1 %s within=1ms", i % 2 ? "not " : "",
                       claims[i]);
        expect_failure(line, RAFT_GUEST_RUNS, "the messages of n1 do not show whether it is");
    }
}

static void a_substate_that_no_message_can_show_is_unknown(void **state)
{
#define SENT ASK("n1") "expect n1 substate=sent_heartbeat not substate n1=voting\n"
    (void)state;
    open_guest(":", "append n3 1");
    expect_failure(SENT "expect not n1 substate=disk_full", RAFT_GUEST_RUNS,
                   "do not show whether it is substate=disk_full");
    expect_failure(SENT "expect not substate n1=disk_full", RAFT_GUEST_RUNS,
                   "messages and probes do not show this substate");
}

/* After a pause, a program handles the waiting messages with the last time that it was given. */
static void an_expectation_does_not_change_the_run(void **state)
{
#define PAUSE "pause n2\n" ASK("n1") "resume n2\nrun for 10ms\nexpect hash=0\n"
    char first[200];
    (void)state;
    open_guest(":", "if [ $me = n1 ]; then send n2 '\"type\":\"key\"'; else vote 1; fi");
    const char *hash = strstr(play(PAUSE), ": hash ");
    assert_non_null(hash);
    raft_text_format(first, sizeof first, "%s", hash);
    assert_non_null(strstr(play("expect n2 up\n" PAUSE), first));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(two_leaders_of_a_term_are_found_only_within_one_world),
        TEST(applied_commands_are_compared_by_their_index),
        TEST(timers_are_measured_and_missing_messages_are_named),
        TEST(files_outlive_a_restart_but_not_a_wipe),
        TEST(each_end_of_a_program_stops_the_world),
        TEST(hints_fit_the_checker_and_the_steps),
        TEST(no_claim_is_true_or_false_that_the_messages_do_not_show),
        TEST(a_substate_that_no_message_can_show_is_unknown),
        TEST(an_expectation_does_not_change_the_run),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}
