/* SPDX-License-Identifier: MIT
 *
 * What raftctl-story(7) says about claims, the effects of commands, and limits.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "story/play.h"
#include "story/story.h"

/* n1 leads term 1 at 120 ms, and all nodes have committed its first entry. */
#define LED(options) "nodes " options "\nstart all\nrun to 120ms\nexpect converged n1 leader\n"
#define QUIET        "nodes 3\nstart all\n"

/* Plays the text and one more line. Returns the number of the line that fails; 0 = none. */
static unsigned play(const char *text, const char *verb, const char *rest, char message[900])
{
    char story[2000];
    (void)snprintf(story, sizeof story, "%s\n%s %s\n", text, verb, rest);
    message[0] = '\0';
    return raft_story_play(story, nullptr, message, 900) ? 0
                                                         : (unsigned)strtoul(message, nullptr, 10);
}

/* Each row has a story, a condition that is true after it, and a similar one that is false. */
static void check_rows(const char *const rows[][3], size_t count)
{
    char message[900];
    unsigned wrong = 0;
    for (size_t i = 0; i < count; i++) {
        char both[400];
        (void)snprintf(both, sizeof both, "%s\nexpect not %s", rows[i][1], rows[i][2]);
        if (play(rows[i][0], "expect", both, message) != 0) {
            print_error("%s\n-> %s\n\n", rows[i][0], message);
            wrong++;
        }
    }
    assert_int_equal(wrong, 0);
}

static void each_claim_reads_its_own_field(void **state)
{
    /* All numbers of n1 differ, because its disk neither reads nor writes. */
    static const char held[] = "nodes 4\nstate n1 log=1,1,2 term=5 vote=n2 commit=2\n"
                               "state n2 log=1 term=4\ndisk n1 hold\nstart n1 n2\n"
                               "inject n3>n1 append term=5 prev=3^2 entries=5";
    static const char joint[] = "nodes 5 voters=3\nstart all\nrun to 120ms\nhold *>*\n"
                                "change n1 voters=n1,n2,n4 learners=n5";
    static const char counted[] = QUIET "campaign n1\nrun for 50ms\ncount\nhold *>*\nrun for 10ms";
    static const char *const rows[][3] = {
        {held, "n1 term=5", "n1 term=4"},
        {held, "n1 term=5+", "n1 term=6+"},
        {held, "n1 n2 term=4+", "n1 n2 term=5+"},
        {held, "n1 commit=2", "n1 commit=3"},
        {held, "n1 applied=0", "n1 applied=2"},
        {held, "n1 last=4", "n1 last=3"},
        {held, "n1 durable=3", "n1 durable=4"},
        {held, "n1 vote=n2", "n1 vote=n3"},
        {held, "n2 vote=none", "n1 vote=none"},
        {held, "n1 leader=n3", "n1 leader=n2"},
        {held, "n2 leader=none", "n1 leader=none"},
        {held, "n1 log=1x2,2,5", "n1 log=1,1,2"},
        {held, "n2 log=1", "n2 log=1,1"},
        {held, "n1 log=1,1,2,5", "n1 log=1,1,2,4"},
        {held, "n1 follower", "n1 candidate"},
        {held, "n3,n4 down", "n2,n3 down"},
        {held, "n1-n2 up", "n1-n3 up"},
        {held, "n2 follower", "n3 follower"},
        {held, "n1 term=5 last=4", "n1 term=4 last=4"},
        {held, "n1 last=4 term=5", "n1 last=4 term=4"},
        {held, "n1 voters=all", "n1 voters=none"},
        {held, "n1 old=none learners=none", "n1 old=all"},
        {joint, "n1 voters=n1,n2,n4", "n1 voters=n1,n2"},
        {joint, "n1 old=n1-n3", "n1 old=n1,n2,n4"},
        {joint, "n1 learners=n5", "n1 learners=n4,n5"},
        {joint, "n2 voters=n1-n3", "n2 voters=n1,n2,n4"},
        {counted, "packets<=2", "packets<=1"},
        {counted, "bytes<=500", "bytes<=10"},
        {counted, "installs>=0", "installs>=1"},
    };
    (void)state;
    check_rows(rows, sizeof rows / sizeof rows[0]);
}

static void faults_decide_where_an_entry_gets(void **state)
{
#define WRITE(lines, time) LED("3") lines "\npropose n1 a\nrun for " time
    static const char *const rows[][3] = {
        {WRITE("delay n1>n2 30ms", "29ms"), "n3 last=2", "n2 last=2"},
        {WRITE("delay n1>n2 30ms", "31ms"), "n2 last=2", "n2 last=1"},
        {WRITE("disk n2 30ms", "30ms"), "n3 durable=2", "n2 durable=2"},
        {WRITE("disk n2 30ms", "32ms"), "n2 durable=2", "n2 durable=1"},
        {WRITE("disk n2 hold", "9ms\ndisk n2 finish"), "n2 durable=2", "n2 durable=1"},
        {WRITE("disk n2 delay=10ms\ndisk n2 delay=20ms", "31ms"), "n3 durable=2", "n2 durable=2"},
        {WRITE("disk n2 delay=30ms", "33ms"), "n2 durable=2", "healed"},
        {WRITE("disk n2 delay=30ms\nheal", "3ms"), "n2 durable=2", "n2 durable=1"},
        {WRITE("disk n2 n3 hold for=5ms\ndisk n3 hold for=10ms", "9ms"), "n2 durable=2",
         "n3 durable=2"},
        {WRITE("disk n3 hold\ndisk n2 n3 hold for=5ms", "9ms"), "n2 durable=2", "n3 durable=2"},
        {WRITE("disk n2 n3 hold for=5ms\ndisk n3 hold", "9ms"), "n2 durable=2", "n3 durable=2"},
        {WRITE("kill follower", "9ms"), "n1 commit=2", "all up"},
        {WRITE("kill minority", "9ms"), "quorum", "all up"},
        {WRITE("disk n2 full", "9ms"), "n3 durable=2", "n2 durable=2"},
        {WRITE("disk n2 full --for 5ms", "4ms"), "n2 durable=1", "n2 durable=2"},
        {WRITE("disk n2 full --for 5ms", "300ms"), "n2 durable=2", "n2 durable=1"},
        {WRITE("disk n2 hold", "9ms\nkill n2"), "n2 log=1", "n2 log=1,1"},
        {WRITE("disk n2 hold", "9ms\nkill n2 keep=1"), "n2 log=1,1", "n2 log=1"},
        {WRITE("disk n2 hold", "9ms\nkill n2 keep=4294967296"), "n2 log=1,1", "n2 log=1"},
        {WRITE("disk n2 hold", "9ms\nkill -15 n2"), "n2 log=1,1", "n2 log=1"},
        {WRITE("disk n2 hold", "9ms\nkill -sterm n2"), "n2 log=1,1", "n2 log=1"},
        {WRITE("disk n2 hold", "9ms\nkill --signal=KILL n2"), "n2 log=1", "n2 log=1,1"},
        {WRITE("disk n2 hold", "9ms\nrestart n2"), "n2 up log=1,1", "n2 log=1"},
        {WRITE("", "9ms\nkill n2\ndecay n2 2"), "n2 log=1", "n3 log=1"},
        {WRITE("", "9ms\nwipe n2\nstart n2"), "n2 term=0 last=0", "n3 last=0"},
        {WRITE("cut n1>n2", "9ms"), "n3 last=2", "n2 last=2"},
        {WRITE("cut n2,n3>n1", "9ms"), "all last=2", "n1 commit=2"},
        {WRITE("cut n2-n1", "9ms"), "n3 last=2", "n2 last=2"},
        {WRITE("cut n2\ncut n3\nheal f1", "9ms"), "n2 last=2", "n3 last=2"},
        {WRITE("cut n1>n2\ncut n1>n3\nheal n3", "9ms"), "n3 last=2", "n2 last=2"},
        {WRITE("cut n2\npartition n3 --add", "9ms"), "n2 n3 last=1", "n2 last=2"},
        {WRITE("partition cut n2 n1", "9ms"), "n3 last=2", "n2 last=2"},
        {WRITE("partition n1,n2 | n2,n3", "9ms"), "n2 last=2", "n3 last=2"},
        {WRITE("link n1>n2 loss=100%", "9ms"), "n3 last=2", "n2 last=2"},
        {WRITE("link n2 delay=30ms", "29ms"), "n3 last=2", "n2 last=2"},
        {WRITE("link n2 loss=100% for=5ms", "40ms"), "n2 last=2", "n2 last=1"},
        {WRITE("drop n1>n2 append\ndrop n1>n3 vote", "3ms"), "n3 last=2", "n2 last=2"},
        {WRITE("drop n1>n2 any 99\ndrop n1>n3 any", "50ms"), "n3 last=2", "n2 last=2"},
        {WRITE("hold n1>n2 vote append\nhold n1>n3 vote", "3ms"), "n3 last=2", "n2 last=2"},
        {WRITE("hold n1>*", "3ms\nrelease n2>n1 n1>n3"), "n3 last=2", "n2 last=2"},
        {WRITE("hold n1>*", "3ms\nlose n1>n2 all\nrelease n1>*"), "n3 last=2", "n2 last=2"},
        {WRITE("hold n1>*\nstepwise", "3ms\nrelease n1>*"), "n2 last=1", "n2 last=2"},
        {WRITE("pause n2", "9ms"), "n2 up last=1", "n3 last=1"},
    };
    (void)state;
    check_rows(rows, sizeof rows / sizeof rows[0]);
}

static void commands_and_options_change_nodes(void **state)
{
    static const char *const rows[][3] = {
        {LED("3") "poke n2 term=7 vote=n3", "n2 term=7 vote=n3", "n3 term=7"},
        {LED("3") "poke n2 vote=none", "n2 term=1 vote=none", "n3 vote=none"},
        {LED("3") "poke n2 log=2:3,4", "n2 term=4 log=1,3,4", "n2 term=1"},
        {LED("3") "poke n2 log=1,3,4\npoke n2 log=1,3", "n2 term=4 log=1,3", "n2 last=3"},
        {LED("3") "transfer n3\nrun for 20ms", "n3 leader term=2", "n2 leader"},
        {"nodes 4 voters=3\nstart n1-n3\nrun to 120ms\nmember add n4 --learner\nrun for 90ms",
         "n1 n4 learners=n4", "n1 voters=all"},
        {"nodes 3\nstart all\ntimer n1 election pause\nrun for 150ms", "n2 leader", "n1 leader"},
        {QUIET "timer n1 all pause\ntimer n1 all resume\nrun for 120ms", "n1 leader", "n2 leader"},
        {"nodes 3\ntimeout n1=199ms n3=100ms\nstart all\nrun for 120ms", "n3 leader", "n1 leader"},
        {QUIET "clock n3 +200ms\nrun for 20ms", "n3 leader", "n1 leader"},
        {QUIET "until vote\nsender n3\nkill sender", "n3 down", "n1 down"},
        {QUIET "until vote\nkill sender", "n1 up candidate", "all up"},
        {QUIET "until campaign", "sender candidate", "n1 leader"},
        {QUIET "until lead", "sender leader commit=0", "n1 commit=1"},
        {QUIET "until commit", "n1 commit=1", "n2 commit=1"},
        {QUIET "until lead within=99ms", "no-leader", "n1 candidate"},
        {QUIET "sender n2\nnodes 3\nstart sender", "n1 up", "n2 up"},
        {"nodes 5\nstart all\nelect n4 voters=n1,n2", "n4 leader", "n3 term=1"},
        {LED("3") "kill n3\npause n2\ncut n1\nverify", "n3 down", "n2 down"},
        {LED("3") "kill n2 n3\nverify", "all up", "n3 down"},
        {"nodes 3 T=50ms\nstart all\nrun for 70ms", "n1 leader", "no-leader"},
        {"nodes 3 net=10ms\nstart all\nrun to 109ms", "n1 term=0", "n1 term=1"},
        {"nodes 3 prevote=off net=10ms\nstart all\nrun to 109ms", "n1 term=1", "n1 term=0"},
        {"nodes 3 loss=1000\nstart all\nrun for 500ms", "all term=0", "leader"},
        {"nodes 3 fresh\nstart all\nrun for 60ms", "leader", "no-leader"},
        {LED("3") "isolate n1\nrun for 300ms", "n1 term=1", "n1 leader"},
        {LED("3 checkquorum=off") "isolate n1\nrun for 300ms", "n1 leader", "n1 follower"},
        {QUIET "for $x in 1 2..3\nkill n$x\nend\nstart n2", "n1 n3 down", "n2 down"},
        {"nodes 3\nstart n1\npause n1\nstart down\nkill paused", "n2 n3 up", "n1 up"},
    };
    (void)state;
    check_rows(rows, sizeof rows / sizeof rows[0]);
}

static void limits_hold_from_both_sides(void **state)
{
    static const char *const rows[][3] = {
        {"nodes", "1", "0"},
        {"nodes 3", "T=6us", "T=5us"},
        {"nodes 3", "beat=1us", "beat=0us"},
        {"nodes 3", "voters=3", "voters=4"},
        {"nodes 3", "inflight=4096", "inflight=4097"},
        {"nodes 3", "loss=1000", "loss=1001"},
        {"nodes 3", "twice=1000", "twice=1001"},
        {"nodes 3", "late=1000", "late=1001"},
        {"nodes 3", "prevote=on", "prevote=yes"},
        {"timeout", "n1=100ms", "n1=99999us"},
        {"timeout", "n1=199999us", "n1"},
        {"trouble", "crash=1s", "cras=1s"},
        {"trouble", "clients=64", "clients"},
        {"trouble clients=1\ntrace", "off", "off\ntrouble clients=1"},
        {"request n1", "c255 1 a", "c256 1 a"},
        {"request n1", "c1 1 a", "c0 1 a"},
        {"request n1 c1 1 a", "known=4294967295", "known=4294967296"},
        {"ask n1 read", "key=9", "key=0"},
        {"run", "to 1ms", "about 1ms"},
        {"link n1", "loss=100%", "loss=101%"},
        {"link n1", "dup=1%", "wind=1%"},
        {"link n1", "dup=1% for=1s", "for=1s"},
        {"inject n1>n2 vote term=1", "last=1^1", "last=1"},
        {"inject n1>n2 append term=1", "entries=1x64", "entries=1x65"},
        {"put", "k v", "'' v"},
        {"change n1", "voters=n1", "learners=n1"},
        {"transfer", "n1 n2", "n1 n2 n3"},
        {"transfer n1", "to=n2", "node=n2"},
        {"member", "remove n2", "add n2"},
        {"member", "demote n2", "demote n2 learner=1"},
        {"kill n2\nsnapshot", "n1", "n2"},
        {"kill n2\ndecay n2", "1", "2"},
        {"kill n2\ndecay n2", "1", "0"},
    };
    char message[900];
    unsigned wrong = 0;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (play(LED("3"), rows[i][0], rows[i][1], message) != 0 ||
            play(LED("3"), rows[i][0], rows[i][2], message) < 6) {
            print_error("%s %s: %s\n", rows[i][0], rows[i][1], message);
            wrong++;
        }
    }
    assert_int_equal(wrong, 0);
}

static void only_commands_have_a_longest_line(void **state)
{
    char line[600];
    char message[900];
    (void)state;
    for (int bytes = 511; bytes <= 512; bytes++) {
        (void)snprintf(line, sizeof line, "%*s", bytes - 6, "n1");
        assert_int_equal(play("nodes 1", "start", line, message), bytes == 511 ? 0 : 2);
        (void)snprintf(line, sizeof line, "%*s\nend", bytes - 6, "$x");
        assert_int_equal(play("nodes 1\nfor $x in n1", "start", line, message),
                         bytes == 511 ? 0 : 3);
        (void)snprintf(line, sizeof line, "%*s\nend", bytes, "an old trace");
        assert_int_equal(play("nodes 1\nfor $x in n1", "[", line, message), 0);
    }
}

/* No cluster can elect a leader in the 20 ms after the healing. */
static void a_short_trial_is_not_judged_for_liveness(void **state)
{
    char message[900];
    (void)state;
    assert_int_equal(play("seed 1 nodes=3 time=60ms faults=all", "run for", "1s", message), 0);
}

static void a_failure_says_what_was_seen(void **state)
{
#define SLOW "nodes 3 beat=40ms\nstart all\n"
#define STEP "\nrun for 9ms\n"
    static const char *const rows[][2] = {
        {SLOW "disk n1 hold\ndisk n2 hold\nverify",
         " in 4.0 s with a disk that is held or full, and no leader"},
        {SLOW "disk n2 full\ndisk n3 full\nverify", "with a disk that is held or full"},
        {SLOW "kill n3\ntimer n1 all pause\ntimer n2 all pause\nverify",
         "with a frozen node or a paused timer"},
        {SLOW "drop *>* any 99999\nverify", "with hold, drop or delay on a link"},
        {SLOW "delay *>* 100s\nverify", "with hold, drop or delay on a link"},
        {"nodes 3 loss=1000\nstart all\nverify", "with loss= in force"},
        {LED("3 checkquorum=off") "hold *>*\nverify", "on a link, though n1 leads term 1"},
        {LED("3") "ask n1 write key=9" STEP "del 9" STEP "verify",
         "answers: n1 got the write of 1 to key 9 at 120 ms and answered ok at 123 ms; then n1 got "
         "the read of key 9 at 140 ms and answered no such key at 142 ms"},
        {LED("3") "ask n1 write key=new count=70" STEP "del 77" STEP "verify",
         "missing: n1 confirmed the only write to key 77 (value 68)"},
        {LED("3") "ask n1 write key=new" STEP "verify\nput 10 7" STEP "verify",
         "then n1 answered a read with 7"},
        {LED("3") "ask n2 write" STEP "put 1 1" STEP "verify",
         "; but n2 had refused the write of 1 at 120 ms"},
        {LED("3") "kill n2\nask n2 write\nput 1 1" STEP "verify", "linearizability: no order"},
        {LED("3") "ask n2 write key=2" STEP "put 1 1" STEP "verify", "linearizability: no order"},
        {LED("3") "put 1 0" STEP "verify", "linearizability: no order"},
        {LED("3") "poke n2 term=2\nrun for 500ms\nput 1 7" STEP "verify",
         "linearizability: no order"},
        {LED("3") "inject n1>n2 append term=1 prev=1^1 entries=1 commit=2",
         "commitment: n2 commits entry 2"},
        {LED("3") "propose n1 a\ninject n1>n2 append term=1 prev=1^1 entries=1",
         "log matching: entry 2 of term 1 on n2"},
        {"nodes 3\nstate n1 log=1,1 commit=2\nstate n2 n3 log=1\nstart n1" STEP
         "kill n1\nstart n2 n3\nrun for 400ms",
         "leader completeness: n2 leads term 2 without committed entry 2"},
        {QUIET "expect n1 vote=n1", "n1 is not vote=n1: none"},
        {LED("3") "expect n2 leader=none", "n2 is not leader=none: n1"},
        {"nodes 4 voters=3\nstart all\nrun to 120ms\nexpect n1 voters=all",
         "n1 is not voters=all: n1,n2,n3"},
    };
    char message[900];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (play(rows[i][0], "", "", message) == 0 || strstr(message, rows[i][1]) == nullptr) {
            fail_msg("%s\n-> %s", rows[i][0], message);
        }
    }
}

static void a_story_that_ends_its_checks_says_so(void **state)
{
    char message[900];
    (void)state;
    assert_int_equal(play(LED("3") "wipe n2", "nodes", "1", message), 0);
    assert_string_equal(message, "safety was not checked after wipe: a lost write would pass");
    assert_int_equal(play(LED("3"), "poke", "n2 vote=none", message), 0);
    assert_string_equal(message, "safety was not checked after poke: a lost write would pass");
    assert_int_equal(play(LED("3"), "poke", "n2 term=2", message), 0);
    assert_string_equal(message, "");
}

static void verify_all_does_not_check_catching_up_after_a_wipe(void **state)
{
    static struct raft_story story;
    (void)state;
    raft_story_init(&story);
    assert_true(raft_story_play_lines(&story, LED("3") "wipe n2\nverify all"));
    assert_non_null(strstr(story.warning, "cannot check that the nodes catch up"));
    raft_story_finish(&story);
}

static void waits_and_peers_have_their_exact_effect(void **state)
{
#define LEADS "nodes 3\nstate n1 log=1,1,2 term=2 vote=n1 role=leader "
#define ALL   "\nstate n2 n3 log=1,1,2\nstart all\n"
    static const char *const rows[][3] = {
        {"nodes 1 disk=2s\nstart n1\nverify", "n1 leader", "no-leader"},
        {LED("3") "ask n1 write\nuntil confirm\nkill sender", "n1 up commit=1", "n2 n3 up"},
        {LED("3") "until append within=50ms\nuntil confirm within=50ms\nsender n1\nuntil commit "
                  "within=9ms\nuntil confirm within=50ms",
         "sender leader", "n1 last=2"},
        {LED("3") "ask all write count=2\nrun for 9ms", "n1 last=3", "n1 last=4"},
        {LED("3") "ask n1 read\nget k\nrun for 9ms", "n1 last=1", "n1 last=2"},
        {LED("3") "put k v --via n2\nrun for 9ms", "n1 last=1", "n1 last=2"},
        {LED("3") "hold n1>n3\nask n1 write\nverify all", "n3 applied=3", "n3 applied=1"},
        {LED("3") "drop n1>n3 any 99999\nverify all", "n1 last=2", "n3 last=2"},
        {LED("3") "member remove n3" STEP "verify all", "n2 applied=3+", "no-leader"},
        {LED("3") "freeze\nverify", "leader", "frozen"},
        {LED("3") "freeze n3\nverify", "frozen n3", "frozen n2"},
        {LED("4") "kill n3 n4\nverify", "all up", "n4 down"},
        {"nodes 4 voters=3\nstart all\nrun to 120ms\nchange n1 voters=n1-n3 joining=n4\nrun for "
         "90ms",
         "n1 voters=all", "n1 learners=n4"},
        {LED("3") "member demote n3\nrun for 50ms\nmember promote n3\nrun for 90ms",
         "n1 voters=all", "n1 learners=n3"},
        {"nodes 5 voters=3\nstart n1-n3\nrun to 120ms\nchange n1 voters=n1,n4,n5 checked=1",
         "n1 last=1", "n1 last=2"},
        {LEADS "match=n2:3 next=n3:1" ALL "hold *>*\nrun for 15ms", "n1 leader term=2",
         "n1 follower"},
        {"nodes 3\nstate n1 term=2 vote=n1 role=candidate\nstart n1", "n1 candidate term=2",
         "n1 leader"},
        {LED("3") "break add before-process node=n2 peer=n3\nrun for 50ms", "n1 leader", "frozen"},
        {LED("3") "break add before-send type=append skip=4\nrun for 15ms", "n1 leader", "frozen"},
        {LED("3") "hold n1>n2\npropose n1 a\nrun for 1ms\ncopy n1>n2\nlose n1>n2 all", "n2 last=2",
         "n2 last=1"},
        {LED("3") "freeze\npropose n1 a\nstep n3", "n3 last=2", "n2 last=2"},
        {LED("3") "link n2 loss=1% for=5ms\nrun for 5ms", "healed", "no-leader"},
        {LED("3") "pause n2\nkill n3", "up n1 down n3", "up n2"},
        {LED("3") "kill n2\nrestart n1 n2", "n1 leader", "n2 down"},
        {LED("3") "restart leader", "n1 up follower", "n1 leader"},
        {WRITE("disk n2 hold", "9ms\nrestart n2 keep=0"), "n2 up log=1", "n2 log=1,1"},
        {WRITE("disk n2 hold", "9ms\nstop n2"), "n2 down log=1,1", "n2 log=1"},
        {WRITE("disk n2 full", "9ms\ndisk n2 space\nrun for 2s"), "n2 durable=2+", "n2 durable=1"},
        {WRITE("cut n2\npartition n3", "9ms"), "n2 last=2", "n3 last=2"},
        {WRITE("cut n2\ncut n3\nheal --newest", "9ms"), "n3 last=2", "n2 last=2"},
        {WRITE("partition one-way n2 n1", "9ms"), "n2 last=2", "n2 last=1"},
        {LED("3") "freeze n2 n3\nthaw n2", "frozen n3", "frozen n2"},
        {LED("3") "freeze n2\nfreeze\ncontinue", "not frozen", "frozen n2"},
        {LED("3") "transfer node=n1 to=n2\nrun for 20ms", "n2 leader", "n3 leader"},
        {"nodes 5 voters=3\nstart n1-n4\nrun to 120ms\nmember add\nrun for 200ms",
         "n1 voters=n1,n2,n3,n5", "n5 down"},
        {LED("3") "break add before-send once=1\nrun for 50ms\nthaw\nrun for 50ms", "n1 leader",
         "frozen"},
    };
    (void)state;
    check_rows(rows, sizeof rows / sizeof rows[0]);
}

static void a_last_command_without_steps_left_fails_the_story(void **state)
{
    static const char *const stories[] = {QUIET "inject n1>n2 vote term=1", QUIET "release n1>n2"};
    char message[900];
    (void)state;
    for (size_t i = 0; i < sizeof stories / sizeof stories[0]; i++) {
        assert_false(raft_story_play_within(stories[i], 0, nullptr, message, sizeof message));
        assert_string_equal(message, "3: too many events: the story is too long");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_claim_reads_its_own_field),
        cmocka_unit_test(faults_decide_where_an_entry_gets),
        cmocka_unit_test(commands_and_options_change_nodes),
        cmocka_unit_test(limits_hold_from_both_sides),
        cmocka_unit_test(only_commands_have_a_longest_line),
        cmocka_unit_test(a_short_trial_is_not_judged_for_liveness),
        cmocka_unit_test(a_failure_says_what_was_seen),
        cmocka_unit_test(a_story_that_ends_its_checks_says_so),
        cmocka_unit_test(verify_all_does_not_check_catching_up_after_a_wipe),
        cmocka_unit_test(waits_and_peers_have_their_exact_effect),
        cmocka_unit_test(a_last_command_without_steps_left_fails_the_story),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
