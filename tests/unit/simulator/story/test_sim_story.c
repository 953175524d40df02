/* SPDX-License-Identifier: MIT
 *
 * Wrong stories: each is refused with a message that names the line. Some were found by a fuzzer.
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

struct wrong {
    const char *text;
    const char *message;
};

static const struct wrong wrongs[] = {
    {"start n1", "1: the first command must be nodes"},
    {"nodes", "1: usage: nodes N"},
    {"nodes 64", "1: nodes must be 1..63"},
    {"nodes 3\nstart leader", "2: there is no leader"},
    {"nodes 3\nexpect packets<=x", "2: invalid number \"x\""},
    {"nodes 3\nfor x in 1", "2: usage: for $x in"},
    {"nodes 3\nfor $x in 1\nstart n1", "3: the loop has no matching \"end\""},
    {"nodes 3\nfor $x in 1\nfor $y in 1\nend\nend", "3: loops cannot be nested"},
    {"nodes 3\nfor $x in 1..3\nstart n$x\nexpect n3 up\nend", "4: n3 is not up"},
    {"nodes 3\nfor $x in 1..z\nend", "2: invalid range \"1..z\""},
    {"nodes 3\nfor $x in 1..99999\nend", "2: the loop has more than 10000 iterations"},
    {"nodes 3 without=luck", "1: unknown checker luck"},
    {"nodes 3 stagger=2", "1: stagger= needs snapshot=K, with K up to 2147483647"},
    {"nodes 3 batch=0", "1: invalid size: batch=0"},
    {"nodes 3\nuntil leader",
     "2: until expects campaign, vote, lead, append, confirm, commit, snapshot, resign, write or"},
    {"nodes 3 elect=all", "1: invalid value for elect=: expected prevote, voters or candidate"},
    {"nodes 3\nuntil vote within=3", "2: invalid duration"},
    {"nodes 3\nelect n1 voters=n4", "2: no such node: n4"},
    {"nodes 3\nclock n1 5ms", "2: a clock can only jump forwards"},
    {"nodes 3\nask n1 del", "2: expected read, write or cas, not del"},
    {"nodes 3 service=quick", "1: invalid value for service=: only service=slow"},
    {"nodes 3\nfreeze\nstep --all --until leader", "3: step takes --all or --until, not both"},
    {"nodes 3\nstart all\nfreeze\nstep -n 2 --until leader",
     "4: the condition is not true after 2 steps: leader"},
    {"nodes 3\nask n1 read key=10", "2: key must be 1..9"},
    {"nodes 3\nask all read count=2000", "2: ask can send at most 4096 requests"},
    {"nodes 3\nstart all\nhold *>*\nverify",
     "4: [ 3952.072] liveness: no read was answered in 4.0 s with hold, drop or delay"},
    {"nodes 3\nstart all\nelect n1\nask n1 write\nrun for 50ms\nhold *>*\nverify",
     "7: [ 4023.672] liveness: no read of key 1 was answered in 4.0 s"},
    {"nodes 3\nstart all\nelect n1\nask n1 write\nverify\nput 1 7\nrun for 9ms\nverify",
     "8: [   20.000] linearizability: no order of the requests"},
    {"nodes 5 voters=2\nstart all\nkill n1 n2\nexpect quorum", "4: not true: quorum: 0 of 2 up"},
    {"nodes 3\nstart all\nrun until converged\nmember demote n3\nrun for 50ms\nkill all\n"
     "expect down learners\nexpect quorum",
     "8: not true: quorum: 0 of 2 up"},
    {"nodes 3\nstart all\nelect n1\nrun until converged\npartition n1\nmember demote n3\n"
     "run for 20ms\nkill n1\nexpect quorum\nkill n2\nexpect quorum",
     "11: not true: quorum: 1 of 3 up"},
    {"nodes 3\nsing", "2: unknown command \"sing\""},
    {"nodes 3\nstart n4", "2: no such node: n4"},
    {"nodes 3\nstate n1 log=2,1", "2: terms must start at 1 and never decrease"},
    {"nodes 3\nstate n1 log=0", "2: terms must start at 1 and never decrease"},
    {"nodes 3\nstate n1 log=3 term=2", "2: terms must start at 1 and never decrease"},
    {"nodes 3\nstate n1 log=1 commit=2", "2: terms must start at 1 and never decrease"},
    {"nodes 3\nstart n1\nstate n1 term=1", "3: n1 was already started"},
    {"nodes 3\nstate n1 term=1 vote=n1 role=boss", "2: the role must be leader or candidate"},
    {"nodes 3\nstate n1 term=1 vote=n2 role=leader",
     "2: a role requires a single node that has a term and"},
    {"nodes 3\nstate all term=1 vote=n1 role=leader",
     "2: a role requires a single node that has a term and"},
    {"nodes 3\nstate n1 vote=n1 role=leader",
     "2: a role requires a single node that has a term and"},
    {"nodes 3\nstate n1 term=1 vote=n1 role=leader next=n2", "2: expected node:index, got n2"},
    {"nodes 3\nstate n1 log=1 vote=n1 role=leader next=n2:3",
     "2: next and match must refer to other nodes"},
    {"nodes 3\nstate n1 log=1 vote=n1 role=leader match=n2:2",
     "2: next and match must refer to other nodes"},
    {"nodes 3\nstate n1 log=1 vote=n1 role=leader next=n1:1",
     "2: next and match must refer to other nodes"},
    {"nodes 3\ntimeout n1=200ms", "2: a timeout must be in the range [T, 2T)"},
    {"nodes 3\nstart n1\nrun until n1 candidate within=1ms", "3: timed out: n1 is not candidate"},
    {"nodes 3\nstart n1\nrun until n1 seen=nothing", "3: no such substate: nothing"},
    {"nodes 3\nstart n1\nexpect not n1 substate=nothing", "3: no such substate: nothing"},
    {"nodes 3\nexpect not n1 trem=3", "2: unknown expectation: trem=3"},
    {"nodes 3\nexpect not leader trem=3", "2: unknown expectation: trem=3"},
    {"nodes 3\nexpect n1 term=0", "2: n1 is down, so it is not known whether it is term=0"},
    {"nodes 3\nstart n1\nrun until n1 term=x", "3: invalid number \"x\""},
    {"nodes 3\nexpect leader", "2: not true: leader"},
    {"nodes 3\ndeliver n1>n2", "2: the link n1>n2 has no message number 1"},
    {"nodes 3\nhold n1", "2: invalid link \"n1\": expected n1:n2 (one way) or n1-n2 (both ways)"},
    {"nodes 3\ndisk n1 full\nstate n1 term=1 vote=n1 role=leader", "3: the disk of n1 is full"},
    {"nodes 3\ndisk n2 full\nstate all log=1", "3: the disk of n2 is full"},
    {"nodes 3\ntrace \"\"", "2: empty topic"},
    {"nodes 3\nstate n1 term=2\nstate n1 term=1 vote=n1 role=leader", "3: n1 already has a state"},
    {"nodes 3\ntrace loud", "2: unknown topic \"loud\""},
    {"nodes 3 prevote off", "1: unexpected argument \"prevote\"; usage: nodes N"},
    {"nodes 3 T=50ms T=60ms", "1: option given twice: T="},
    {"nodes 3\nheal n1", "2: n1 has no fault that heal removes"},
    {"nodes 3\ndisk n3 full\nheal n3",
     "3: n3 has no fault that heal removes; in a story, \"disk full\" lasts until \"disk space\""},
    {"nodes 3\nisolate n1\nisolate n2\nheal n1\nheal n1",
     "5: no fault is aimed at n1 alone; heal these by their ids: f2 (isolate n2)"},
    {"nodes 3\ncut n1-n2\nheal n1 n2\nheal f1", "4: no such fault: f1"},
    {"nodes 3\nstep", "2: the cluster is not frozen"},
    {"nodes 3\nfreeze\nstep count=0\nstep", "4: no input is left"},
    {"nodes 3\nfreeze\nstep count=x", "3: invalid number \"x\""},
    {"nodes 3\nfreeze\nstep n4", "3: no such node: n4"},
    {"nodes 3\nfreeze n4", "2: no such node: n4"},
    {"nodes 3\nbreak add role=boss", "2: unknown role \"boss\""},
    {"nodes 3\nbreak add before-send then=tea", "2: unknown action \"tea\""},
    {"nodes 3\nbreak add before-send node=n9", "2: no such node: n9"},
    {"nodes 3\nbreak take before-send", "2: expected break add or break rm, not take"},
    {"nodes 3\nbreak rm 1", "2: invalid breakpoint \"1\""},
    {"nodes 3\nbreak rm b1", "2: there is no breakpoint b1"},
    {"nodes 3\npoke n1 term=3", "2: n1 cannot have this state: the node is down"},
    {"nodes 3\nstart n1\npoke n1 log=x:1", "3: invalid log \"x:1\""},
    {"nodes 3\nstart n1\npoke n1 log=3,1", "3: n1 cannot have this state"},
    {"nodes 3\nstart n1\npoke n1 log=5:1", "3: n1 has no entry 4, so its log would have a gap"},
    {"nodes 3\nstart n1\ntimer n1 tea pause", "3: n1 is down, or has no timer tea"},
    {"nodes 3\nstart n1\ntimer n1 election boil", "3: expected pause or resume, not boil"},
    {"nodes 3\nbreak add role=leader\nstart all\nrun until converged", "4: stopped at b1: "},
    {"nodes 3\ncalm down", "2: unexpected argument \"down\"; usage: calm"},
    {"nodes 3\nrun for 5ms 6ms", "2: unexpected argument \"6ms\"; usage: run for"},
    {"nodes 3 T=31622401s", "1: duration too long: 31622401s"},
    {"nodes 3 T=31622400001ms", "1: duration too long: 31622400001ms"},
    {"nodes 3 T=10s\nnodes 3\nstart all\nrun for 1s\nexpect no-leader", "5: not true: no-leader"},
    {"nodes 3\nrun for 99999999999999s", "2: duration too long: 99999999999999s"},
    {"nodes 3\nrun for 99999999999999999999999s", "2: invalid duration"},
    {"nodes 3 seed=99999999999999999999999", "1: number too large: 99999999999999999999999"},
    {"nodes 3\nstart all\nrun until converged\nexpect converged no-leader",
     "4: not true: no-leader"},
    {"nodes 3\nstart all\nrun until leader within=1s\ncrash n1 n2\nexpect n2 up",
     "5: n2 is not up: down"},
    {"nodes 3\nstart n1\nexpect quorum", "3: not true: quorum: 1 of 3 up, needs 2"},
    {"nodes 3\nstart all\nrun until leader\nexpect term>=2", "4: not true: term>=2: 1"},
    {"nodes 3\nstart all\nrun until leader\nrun for 199ms\nexpect stable", "5: not true: stable"},
    {"nodes 3\nexpect not n1 leader\nexpect not n1 voters=n1,n2,n3", "3: n1 is down"},
    {"nodes 3\nstart n1\nexpect not n1 up", "3: not true: not n1 up"},
    {"nodes 3\nstart n1\npause n1\nexpect n1 up up n1", "4: not true: up n1: n1 paused"},
    {"nodes 3\nstart all\nexpect n1 follower term>=1",
     "3: not understood: term>=1: expected a node state"},
    {"nodes 3\nstart n1 n2\nrun until converged", "3: timed out: not true: converged"},
    {"nodes 3\nstart all\nrun until leader\nfreeze n1\nexpect frozen leader",
     "5: not true: frozen"},
    {"nodes 3\nexpect leader=n4", "2: not true: leader=n4"},
    {"nodes 3\nstart all\nrun for 1s\nexpect not leader term=9", "4: not true: not leader (l"},
    {"nodes 3\nstart all\nrun for 1s\nexpect healed | leader commit=7", "4: not true: commit=7"},
    {"nodes 3\nexpect up nobody", "2: not a node: nobody"},
    {"nodes 3\nexpect event x", "2: stories do not support the event condition"},
    {"nodes 3\nexpect calm", "2: unknown condition: \"calm\""},
    {"nodes 3\nexpect leader |", "2: a condition is missing at the end"},
    {"nodes 3\nexpect n1", "2: missing state after n1: expected a node state"},
    {"nodes 3\nexpect n1 dwon", "2: not understood: dwon: expected a node state"},
    {"nodes 3\nexpect n1 down n2 up", "2: n2 is not up: down"},
    {"nodes 3\nexpect n1 n2 up", "2: n1 is not up: down"},
    {"nodes 3\nexpect packets<=5 leader", "2: not true: leader"},
    {"nodes 3\nstate n1 next=n2:1", "2: next and match apply only to a leader"},
    {"nodes 1\nstate n1 log=1x4096\nstart n1\nrun until leader\nexpect n1 log=1x4096",
     "5: n1 is not log=1x4096"},
    {"nodes 3\nstate n1 log=1x", "2: expected terms"},
    {"nodes 3\ndeliver n1>n2 4294967297", "2: the link n1>n2 has no message number 4294967297"},
    {"nodes 3\ncopy n1>n2 all", "2: invalid number \"all\""},
    {"nodes 3\ntrouble clients=65", "2: clients must be at most 64"},
    {"nodes 3\ninject n1>n2 vote entries=1", "2: unexpected argument \"entries=1\"; usage: inject"},
    {"nodes 3\ninject n1-n2 vote term=1",
     "2: a message must have exactly one sender and one receiver"},
    {"nodes 3\ninject n1>n2 vote", "2: invalid message: term=T must be"},
    {"nodes 3\ninject n1>n2 vote term=1 last=3^2", "2: invalid message"},
    {"nodes 3\ninject n1>n2 snapshot", "2: a snapshot message requires last=INDEX^TERM"},
    {"nodes 3\nfor $x in 3..1\nend", "2: invalid range \"3..1\""},
    {"nodes 3\nfor $x in 1\nend all", "3: unexpected argument \"all\"; usage: end"},
    {"nodes 3\npropose n1 'a", "2: the quote ' is not closed"},
    {"nodes 3\nstart all\npartition n1 n2 | n3\nrun until leader\nexpect n3 leader",
     "5: n3 is not leader: follower"},
    {"nodes 3\nstart all\ndecay n1 1", "3: n1 is running; use \"kill n1\" first"},
    {"nodes 3\ndecay n1 1", "2: the log on the disk of n1 has no entry 1"},
    {"nodes 3\nkill n1 --timeout 5", "2: omit --timeout: commands in a simulated cluster"},
    {"nodes 3\nkill n1 --gently", "2: the simulator has no option --gently here; usage: kill"},
    {"nodes 3\nkill -HUP n1", "2: the simulator supports the signals KILL and TERM, not HUP"},
    {"nodes 3\nstart all\nput --at n1", "3: usage: put KEY VALUE"},
    {"nodes 3\nstart all\nput x --at n1", "3: usage: put KEY VALUE"},
    {"nodes 3\npartition 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 "
     "1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1",
     "2: partition: there are more groups than nodes"},
    {"nodes 3\nfreeze\nstep --count", "3: --count needs a value"},
    {"nodes 3\nheal --all=1", "2: --all=1 takes no value"},
    {"nodes 3\nheal f1 --newest", "2: specify the faults to heal, or --all, or --newest"},
    {"nodes 3\nstart n3-n2", "2: n3-n2: the smaller number must come first"},
    {"nodes 3\nstart n1-n4", "2: no such node: n4"},
    {"nodes 3\nkill up", "2: the selection matches no node"},
    {"nodes 3\npartition isolate", "2: partition: isolate needs a target"},
    {"nodes 3\npartition n1, n2  n3", "2: a list of nodes cannot contain spaces: write n1,n2"},
    {"nodes 3\ncut n1-n2, n3", "2: a list of nodes cannot contain spaces: write n1-n2,n3"},
    {"nodes 3\nstart all\nrun until leader\nkill follower\nrun until new-leader", "5: timed out"},
    {"nodes 3\npartition cut", "2: partition: cut needs links"},
    {"nodes 3\npartition n1 --for 0s", "2: for=0s: the fault would end immediately"},
    {"nodes 3\ndisk n1 fail --next sync", "2: --next works only with a program"},
    {"nodes 3\ndisk n1 fail", "2: disk: the simulator cannot keep a disk failing"},
    {"nodes 3\nverify some", "2: expected \"verify\" or \"verify all\", not some"},
    {"nodes 3\nkill n1 keep=x", "2: invalid number"},
    {"nodes 3\nkill n1 --power --torn", "2: torn requires files"},
    {"nodes 3\nkill n1 --power keep=1", "2: --power discards all unsynced writes"},
    {"nodes 3\nkill n1 --before write", "2: --before works only with a program"},
    {"nodes 3\ndisk n1 release --for 1", "2: release takes no options"},
    {"nodes 3\ndisk hold --for 1", "2: no node was specified"},
    {"nodes 3\ncut --for 1", "2: no link was specified"},
    {"nodes 3\ncampaign all", "2: all selects several nodes"},
    {"nodes 3 without=election_safety,promises,self_checks", "1: self-checks cannot be disabled"},
    {"nodes 3\nput x 1", "2: there is no leader"},
    {"nodes 3\nput x 1 --at n1", "2: n1 is down or paused"},
    {"nodes 3\ntransfer n1", "2: there is no leader"},
    {"nodes 3\nmember move n1",
     "2: the simulator supports member add, remove, promote, demote and"},
    {"nodes 3\nstart all\nrun until leader\nmember replace n2", "4: there is no spare node"},
    {"nodes 3\nstart all\nrun until leader\nmember add", "4: there is no spare node"},
    {"nodes 3\nstart all\nrun until leader\nmember remove",
     "4: missing node, as in: member remove n3"},
    {"nodes 3\nup 3", "2: use \"nodes N\" to create a simulated cluster"},
    {"nodes 3\nwait leader", "2: use \"run until CONDITION\" to wait in a story"},
    {"nodes 3\nstart n1\u00a0n2", "2: a no-break space (U+00A0) is not a plain space"},
};

static void a_wrong_story_is_refused_with_its_line(void **state)
{
    FILE *nowhere = fopen("/dev/null", "we");
    (void)state;
    assert_non_null(nowhere);
    for (size_t i = 0; i < sizeof wrongs / sizeof wrongs[0]; i++) {
        char message[512] = "";
        assert_false(raft_story_play(wrongs[i].text, nowhere, message, sizeof message));
        if (strncmp(message, wrongs[i].message, strlen(wrongs[i].message)) != 0) {
            fail_msg("\"%s\" gave \"%s\"", wrongs[i].text, message);
        }
    }
    fclose(nowhere);
}

static void stories_have_the_conditions_of_wait(void **state)
{
    static const char *const texts[] = {
        "nodes 3\nexpect not quorum down all not leader\nstart n1 n2\nexpect quorum up n1 down n3\n"
        "run until term>=1\nexpect no-leader state n1=candidate\nrun until leader down n3\n"
        "expect not stable leader!=n2 leader term=1\nrun for 200ms\nexpect stable\n"
        "expect n1 follower | n2 follower term=1 & not converged\n"
        "propose n1 a\nrun until commit+1\nexpect commit=2 last n2>=2 healed\n"
        "cut n1-n2\nexpect not healed\nfreeze\nexpect frozen n1 leader frozen n2 frozen leader\n",
        "nodes 1\nstart n1\ncalm\ntrouble clients=1\nrun until commit>=3\n",
        "nodes 3 without=liveness\nstart all\nhold *>*\nverify\n",
        ("nodes 3 without=linearizability\nstart all\nelect n1\nask n1 write\nverify\nput 1 7\n"
         "run for 9ms\nverify\n"),
        ("nodes 3\nstart all\nelect n1\nask n1 write\nrun for 20ms\nwipe all\nstart all\nverify"),
        ("nodes 3\nbreak add role=leader\nstart all\nrun until break\nverify"),
        ("nodes 1\nbreak add role=leader\nstart all\nrun until break\nverify"),
        ("nodes 5 voters=3\nstart all\nkill n1 n2\nverify"),
        ("seed 1 nodes=3 time=60000ms faults=none\nbreak add role=leader\nrun for 60s\nexpect "
         "break=b1"),
        ("nodes 3\nstart all\nrun until leader term=1\nkill leader\nrun until leader term=2+"),
        "nodes 1 beat=90ms\nstart n1\nrun until leader\nrun until stable within=200ms\n",
        "nodes 3\nbreak add role=leader\nstart all\nrun until break=b1\nexpect not break=b2\n",
        ("nodes 3\nstart all\nrun for 1s\nexpect leader!=n9\nexpect not leader up term=9\n"
         "kill all\nexpect commit=1\nexpect not leader term=1\nwipe all\nexpect commit=0"),
        ("nodes 3\nstart all\nrun until leader\nrun for 1s\nkill all\nstart all\n"
         "run until commit+1\nexpect commit=2"),
        ("nodes 3\nstart all\nbreak add before-send --then mark\nrun until break=b1\nthaw\n"
         "expect break not break=b2\nbreak rm b1\nfreeze n1\nthaw n1\nexpect not break"),
        ("nodes 3\nstart all\nbreak add before-send\nrun until break\nbreak rm b1\nstep\n"
         "expect break=b1\nthaw\nexpect not break"),
    };
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        char message[512] = "";
        if (!raft_story_play(texts[i], nullptr, message, sizeof message)) {
            fail_msg("story %zu: %s", i, message);
        }
    }
}

static void a_line_with_two_readings_gets_a_warning(void **state)
{
    static const char *const lines[] = {"expect leader term=1 & up n1", "expect leader term=1",
                                        "expect leader up term=1 & up n1",
                                        "expect term=1 leader & up n1"};
    static struct raft_story story;
    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        raft_story_init(&story);
        assert_true(raft_story_play_lines(&story, "nodes 3\nstart all\nelect n1\nrun for 50ms\n"));
        assert_true(raft_story_play_lines(&story, lines[i]));
        assert_int_equal(strstr(story.warning, "apply to the cluster") != nullptr, i == 0);
        raft_story_finish(&story);
    }
}

static void words_are_separated_and_quoted_as_in_a_shell(void **state)
{
    static const char text[] = "nodes 3\n\tstart\tn1 n2 \"n3\"  \nrun until leader\n"
                               "propose leader 'a b' c\n  for $x in 1 2\n  propose leader $x\n"
                               "  end # of it\nrun until converged all last=5\n";
    FILE *nowhere = fopen("/dev/null", "we");
    char message[512] = "";
    (void)state;
    assert_non_null(nowhere);
    bool good = raft_story_play(text, nowhere, message, sizeof message);
    assert_string_equal(message, "");
    assert_true(good);
    fclose(nowhere);
}

/* Plays a line and what follows from it; returns the hash of the run as 16 digits. */
static void hash_of(const char *line, char hash[17])
{
    static const char begin[] =
        "nodes 5\nstart all\nrun until leader=n1 converged\npropose n1 a b\n";
    char story[400];
    char message[300] = "";
    FILE *nowhere = fopen("/dev/null", "we");
    assert_non_null(nowhere);
    (void)snprintf(story, sizeof story, "%s%s\nrun for 1s\nexpect hash=0", begin, line);
    assert_false(raft_story_play(story, nowhere, message, sizeof message));
    const char *found = strstr(message, ": hash ");
    if (found == nullptr) {
        fail_msg("%s: %s", line, message);
    } else {
        (void)snprintf(hash, 17, "%.16s", found + 7);
    }
    fclose(nowhere);
}

static void the_words_of_raftctl_do_the_same_as_others(void **state)
{
    static const char *const lines[][2] = {
        {"kill n1 2", "crash n1,n2"},
        {"kill -9 leader", "crash n1 keep=0"},
        {"stop n1", "crash n1 keep=4294967295"},
        {"kill -s SIGTERM n1", "crash n1 keep=4294967295"},
        {"restart n1 n3", "crash n1,n3 keep=4294967295\nstart n1,n3"},
        {"restart leader", "restart n1"},
        {"restart leader? keep=0", "crash n1 keep=0\nstart n1"},
        {"restart followers", "restart n2-n5"},
        {"kill n2\nrestart n2-n4", "crash n2\nstart n2"},
        {"pause followers", "pause n2,n3,n4,n5"},
        {"pause !n1,!n3", "pause n2,n4,n5"},
        {"transfer n2", "transfer n1 n2"},
        {"transfer --to n2", "transfer n1 n2"},
        {"transfer", "transfer n1"},
        {"transfer --node n1", "transfer n1"},
        {"cut n1", "isolate n1"},
        {"cut n1 --for 0.3", "partition isolate n1 --for 0.005m"},
        {"link all twice=50%", "link voters dup=50%"},
        {"disk n1 hang", "disk leader hold\nheal"},
        {"disk n2 n3 slow=9ms", "disk n2-n3 delay=9"},
        {"trouble clients=1 hold=100ms", "trouble clients=1 hang=100ms"},
        {"partition isolate n1 --add", "isolate n1"},
        {"partition n1,n2", "partition n1,n2 | n3,n4,n5"},
        {"partition n1 n2 n3,n4,n5", "partition n1 | n2 | n3,n4,n5"},
        {"partition one-way 1 2,3", "cut n1>n2,n3"},
        {"partition one-way 1 2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,"
         "2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,"
         "2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,3",
         "cut n1>n2,n3"},
        {"partition n1 --for 300ms\nrun for 299999us", "isolate n1\nrun for 299999us\nheal"},
        {"cut n1\npartition n3", "isolate n3"},
        {"cut n1\ncut n3\nheal --newest", "cut n1"},
        {"break add before-send --type append -n n1 --once\nrun for 200ms\ncontinue",
         "break add before-send type=append node=n1 count=1\nrun for 200ms\nthaw"},
        {"freeze\nstep -n 3\nthaw", "freeze\nstep count=3\nthaw"},
        {"member remove n5", "change n1 voters=n1,n2,n3,n4"},
        {"member demote n5", "change n1 voters=n1,n2,n3,n4 learners=n5"},
    };
    char one[17] = "";
    char other[17] = "";
    char idle[17] = "";
    (void)state;
    hash_of("", idle);
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        hash_of(lines[i][0], one);
        hash_of(lines[i][1], other);
        if (strcmp(one, other) != 0 || strcmp(one, idle) == 0) {
            fail_msg("%s: %s, not %s", lines[i][0], one, other);
        }
    }
}

static void data_is_written_and_read(void **state)
{
    static const char text[] =
        "nodes 4 voters=3\nstart n1-n3\nrun until leader=n1 converged\ntrace off +answers\n"
        "put 'a key' 'its value'\nrun for 20ms\nget 'a key'\ncas 'a key' x y\nrun for 20ms\n"
        "del 'a key' --at n1\nrun for 20ms\nget 'a key'\nrun for 20ms\n"
        "member add\nrun until n1 voters=n1,n2,n3,n4\nsnapshot n1 --keep 1\n";
    char *told = nullptr;
    size_t bytes = 0;
    char message[300] = "";
    FILE *out = open_memstream(&told, &bytes);
    (void)state;
    assert_non_null(out);
    bool good = raft_story_play(text, out, message, sizeof message);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(message, "");
    assert_true(good);
    assert_non_null(strstr(told, "n1 answers: ok, entry 2\n"));
    assert_non_null(strstr(told, "n1 answers: the value is its value\n"));
    assert_non_null(strstr(told, "n1 answers: not written, the value is its value\n"));
    assert_non_null(strstr(told, "n1 answers: there is no such key\n"));
    free(told);
}

static void each_word_of_inject_reaches_the_message(void **state)
{
    static const char *const rows[][2] = {
        {"vote term=4 last=3^2", "term 4, log ends with 3^2"},
        {"vote term=4 pre", "term 4 pre, log ends with 0^0"},
        {"vote term=4 transfer", "term 4 transfer, log ends with 0^0"},
        {"vote_reply term=4", "term 4, refused"},
        {"vote_reply term=4 granted", "term 4, granted"},
        {"vote_reply term=4 pre", "term 4 pre, refused"},
        {"append term=4 prev=5^1 entries=1,2 commit=3", "term 4, 2 after 5^1, commit 3"},
        {"append_reply term=4 ok index=3 last=3", "term 4, has up to 3"},
        {"append_reply term=4 index=3 hint=2^1", "term 4, refuses 3, may agree at 2^1"},
        {"snapshot term=4 last=5^1", "term 4, snapshot of 5^1"},
        {"timeout_now term=4", "term 4"},
        {"read term=4", "term 4"},
        {"read_reply term=4 index=3", "term 4, entry 3"},
        {"read_reply term=4 refused", "term 4, refuses"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char story[200];
        char line[200];
        char told[4096] = "";
        char message[300] = "";
        FILE *out = fmemopen(told, sizeof told - 1, "w");
        assert_non_null(out);
        (void)snprintf(story, sizeof story,
                       "nodes 3\nstart n1\ntrace off +messages +beats\ninject n3>n1 %s\n",
                       rows[i][0]);
        (void)snprintf(line, sizeof line, "n1 gets %.*s from n3: %s\n",
                       (int)strcspn(rows[i][0], " "), rows[i][0], rows[i][1]);
        bool good = raft_story_play(story, out, message, sizeof message);
        assert_int_equal(fclose(out), 0);
        if (!good || strstr(told, line) == nullptr) {
            fail_msg("%s: %s%s", rows[i][0], message, told);
        }
    }
}

static void a_story_that_is_too_long_ends(void **state)
{
    FILE *nowhere = fopen("/dev/null", "we");
    char message[512] = "";
    (void)state;
    assert_non_null(nowhere);
    assert_false(raft_story_play_within("nodes 3\nstart all\nrun for 3600s\n", 1000, nowhere,
                                        message, sizeof message));
    assert_string_equal(message, "3: too many events: the story is too long");
    assert_true(raft_story_play_within("nodes 3\nstart all\nrun until converged\n", 1000, nowhere,
                                       message, sizeof message));
    fclose(nowhere);
}

static void a_long_failure_is_whole_or_marked_as_cut(void **state)
{
    FILE *nowhere = fopen("/dev/null", "we");
    char message[1024] = "";
    char text[1024];
    (void)state;
    assert_false(raft_story_play("nodes 1\nstate n1 term=1 log=1x300\nstart n1\nexpect n1 log=2",
                                 nowhere, message, sizeof message));
    assert_non_null(strstr(message, "4: n1 is not log=2: 1,1,"));
    assert_string_equal(strrchr(message, ','), ",1 ...");
    (void)snprintf(text, sizeof text, "nodes 1\nstart n1\nexpect not n1 term=%0400d+", 0);
    assert_false(raft_story_play(text, nowhere, message, sizeof message));
    assert_non_null(strstr(message, "3: not true: not n1 term=000"));
    assert_string_equal(strrchr(message, '0'), "0+ (leader: none)");
    fclose(nowhere);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wrong_story_is_refused_with_its_line),
        cmocka_unit_test(a_long_failure_is_whole_or_marked_as_cut),
        cmocka_unit_test(stories_have_the_conditions_of_wait),
        cmocka_unit_test(a_line_with_two_readings_gets_a_warning),
        cmocka_unit_test(words_are_separated_and_quoted_as_in_a_shell),
        cmocka_unit_test(the_words_of_raftctl_do_the_same_as_others),
        cmocka_unit_test(data_is_written_and_read),
        cmocka_unit_test(each_word_of_inject_reaches_the_message),
        cmocka_unit_test(a_story_that_is_too_long_ends),
    };
    return cmocka_run_group_tests_name("sim_story", tests, nullptr, nullptr);
}
