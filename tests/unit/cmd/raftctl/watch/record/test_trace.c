/* SPDX-License-Identifier: MIT
 *
 * What `trace` makes of the messages in a status table, past ones and those that come while it
 * runs.
 */
#include "unit/cmd/raftctl/watch/record/record_fixture.h"

/* n2 asks for votes at 10 ms, and wins at 20 ms. */
static void write_election(void)
{
    static const struct {
        uint64_t sent, received; /* 0 = there is no record */
        struct raft_message message;
    } flows[] = {
        {7, 8, {.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 6, .to = 2, .term = 2}},
        {8, 11, {.type = RAFT_MESSAGE_VOTE, .from = 2, .to = 4, .term = 3}},
        {0, 12, {.type = RAFT_MESSAGE_VOTE, .from = 2, .to = 4, .term = 3}},
        {13, 0, {.type = RAFT_MESSAGE_VOTE, .from = 4, .to = 6, .term = 3}},
        {14, 15, {.type = RAFT_MESSAGE_APPEND, .from = 6, .to = 4, .term = 2}},
        {16, 17, {.type = RAFT_MESSAGE_APPEND_REPLY, .from = 4, .to = 6, .append_reply.ok = true}},
        {18, 19, {.type = RAFT_MESSAGE_APPEND_REPLY, .from = 4, .to = 6, .id = 1}},
        {20, 21, {.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 4, .term = 3, .append.count = 1}},
        {22, 23, {.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 4, .term = 3, .append.count = 2}},
        {24, 25, {.type = RAFT_MESSAGE_APPEND, .from = 4, .to = 6, .term = 4, .append.count = 3}},
        {26, 27, {.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 6, .term = 3, .append.count = 4}},
        {28, 29, {.type = RAFT_MESSAGE_VOTE_REPLY, .from = 6, .to = 2, .term = 3}},
        {30, 31, {.type = RAFT_MESSAGE_VOTE_REPLY, .from = 6, .to = 2, .term = 4}},
        {32, 0, {.type = RAFT_MESSAGE_VOTE_REPLY, .from = 4, .to = 2, .term = 3}},
        {32, 33, {.type = RAFT_MESSAGE_VOTE_REPLY, .from = 6, .to = 4, .term = 3}},
    };
    turn(10, 2, RAFT_ROLE_CANDIDATE, 3);
    turn(20, 2, RAFT_ROLE_LEADER, 3);
    for (size_t i = 0; i < sizeof flows / sizeof flows[0]; i++) {
        if (flows[i].sent != 0) {
            pass(flows[i].sent, true, &flows[i].message);
        }
        if (flows[i].received != 0) {
            pass(flows[i].received, false, &flows[i].message);
        }
    }
}

static void a_trace_selects_the_messages_of_the_election(void **state)
{
    (void)state;
    write_election();
    expect("trace -e",
           "01:00:00.008  n2>n4    3.00 ms  vote          term 3, log ends with 0^0\n"
           "01:00:00.012  n2>n4      again  vote          term 3, log ends with 0^0\n"
           "01:00:00.013  n4>n6       LOST  vote          term 3, log ends with 0^0\n"
           "01:00:00.018  n4>n6    1.00 ms  append_reply  term 0, refuses 0, may agree at 0^0\n"
           "01:00:00.020  n2>n4    1.00 ms  append        term 3, 1 after 0^0, commit 0\n"
           "01:00:00.026  n2>n6    1.00 ms  append        term 3, 4 after 0^0, commit 0\n"
           "01:00:00.028  n6>n2    1.00 ms  vote_reply    term 3, refused\n"
           "01:00:00.032  n4>n2   not seen  vote_reply    term 3, refused\n");
    expect("trace -e -a --type append_reply",
           "01:00:00.016  n4>n6    1.00 ms  append_reply  term 0, has up to 0\n"
           "01:00:00.018  n4>n6    1.00 ms  append_reply  term 0, refuses 0, may agree at 0^0\n");
    expect("trace -e --link n4:n2 --json",
           "{'schema':'raftctl.message/"
           "1','time':'1970-01-01T01:00:00.032Z','from':'n4','to':'n2','type':'vote_reply','term':"
           "3,'lost':null,'ms':null,'text':'term 3, refused','pre':false,'granted':false}\n");
    expect("trace -e --type heartbeat",
           "01:00:00.014  n6>n4    1.00 ms  append        term 2, 0 after 0^0, commit 0\n");
    expect("trace -e --link n2:n6",
           "01:00:00.026  n2>n6    1.00 ms  append        term 3, 4 after 0^0, commit 0\n");
    expect("trace -e -n 1",
           "01:00:00.008  n2>n4    3.00 ms  vote          term 3, log ends with 0^0\n");
    expect("trace -e --type vote --json",
           "{'schema':'raftctl.message/"
           "1','time':'1970-01-01T01:00:00.008Z','from':'n2','to':'n4','type':'vote','term':3,'"
           "lost':false,'ms':3.0,'text':'term 3, log ends with "
           "0^0','pre':false,'last_index':0,'last_term':0}\n"
           "{'schema':'raftctl.message/"
           "1','time':'1970-01-01T01:00:00.012Z','from':'n2','to':'n4','type':'vote','term':3,'"
           "lost':false,'ms':null,'text':'term 3, log ends with "
           "0^0','pre':false,'last_index':0,'last_term':0}\n"
           "{'schema':'raftctl.message/"
           "1','time':'1970-01-01T01:00:00.013Z','from':'n4','to':'n6','type':'vote','term':3,'"
           "lost':true,'ms':null,'text':'term 3, log ends with "
           "0^0','pre':false,'last_index':0,'last_term':0}\n");
}

static const struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .from = 2, .to = 4, .term = 3};
static const struct raft_message heartbeat = {.type = RAFT_MESSAGE_APPEND, .from = 6, .to = 4};

#define VOTE_LINE "01:00:00.030  n2>n4    1.00 ms  vote          term 3, log ends with 0^0\n"

static void pass_vote(void)
{
    pass(30, true, &vote);
    pass(31, false, &vote);
}

static void pass_heartbeat(void)
{
    pass(40, true, &heartbeat);
    pass(41, false, &heartbeat);
}

static void an_election_may_lack_overwritten_messages(void **state)
{
    (void)state;
    turn(10, 2, RAFT_ROLE_CANDIDATE, 3);
    for (int i = 0; i < RAFT_SHM_MESSAGES - 1; i++) {
        pass(20, false, &(struct raft_message){.type = RAFT_MESSAGE_READ, .from = 6, .to = 2});
    }
    pass_vote();
    expect("trace -e --type vote", VOTE_LINE);
    pass(50, false, &(struct raft_message){.type = RAFT_MESSAGE_READ, .from = 6, .to = 2});
    expect("trace -e --type vote",
           VOTE_LINE "raftctl: trace: warning: older records were overwritten, so some election "
                     "messages may be missing\n");
}

/* -- live ---------------------------------------------------------------------------------------*/

static void (*traffic)(void);
static int wants;

/* A trace calls this at its beginning, and before each read. The traffic precedes the first read.
 */
void raft_shm_messages_want(struct raft_shm *table)
{
    (void)table;
    if (++wants == 2 && traffic != nullptr) {
        traffic();
    }
}

static void follow(const char *line, void (*write_traffic)(void), const char *wanted)
{
    traffic = write_traffic;
    wants = 0;
    expect(line, wanted);
}

static void a_trace_shows_only_new_messages_and_ends_with_the_cluster(void **state)
{
    (void)state;
    follow("trace", pass_vote, VOTE_LINE);
    follow("trace", nullptr, "no matching message arrived\n");
}

static void pass_vote_and_later_one(void)
{
    const uint64_t hour_ms = 3600000;
    const struct raft_message later = {.type = RAFT_MESSAGE_VOTE, .from = 2, .to = 6, .term = 4};
    pass_vote();
    pass(raft_shm_wall(shm) / MS + hour_ms, true, &later);
}

static void a_trace_of_a_running_cluster_ends_at_its_count_or_time(void **state)
{
    (void)state;
    supervise(0);
    follow("trace -n 1", pass_vote, VOTE_LINE);
    follow("trace --for 1ms", pass_vote_and_later_one, VOTE_LINE);
}

static void a_silent_trace_names_only_the_hidden_messages_that_it_selects(void **state)
{
    (void)state;
    follow(
        "trace", pass_heartbeat,
        "only heartbeats or successful append replies have arrived so far; use -a to show them\n");
    follow("trace --link n2", pass_heartbeat, "no matching message arrived\n");
    follow("trace --type vote,request", pass_heartbeat,
           "raftctl: trace: warning: the type request applies only to breakpoints and never "
           "appears in a trace\nno matching message arrived\n");
}

static void a_trace_of_a_watched_cluster_does_not_claim_silence(void **state)
{
    (void)state;
    supervise(RAFT_CAN_CONTROL);
    follow("trace --for 1ms", nullptr,
           "raftctl: trace: warning: cannot show messages: raftctl cannot see the messages of "
           "a remote cluster\n");
}

static int surplus;

static void overfill_a_ring(void)
{
    for (int i = 0; i < RAFT_SHM_MESSAGES + surplus; i++) {
        pass(41, false, &heartbeat);
    }
}

static void overwritten_messages_are_counted(void **state)
{
    static const char *const outputs[] = {
        "no matching message arrived\n",
        "no matching message arrived\n"
        "raftctl: trace: warning: 1 message was overwritten before it was read\n",
        "no matching message arrived\n"
        "raftctl: trace: warning: 2 messages were overwritten before they were read\n"};
    (void)state;
    for (surplus = 0; surplus < 3; surplus++) {
        follow("trace --type vote", overfill_a_ring, outputs[surplus]);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_trace_selects_the_messages_of_the_election),
        TEST(an_election_may_lack_overwritten_messages),
        TEST(a_trace_of_a_watched_cluster_does_not_claim_silence),
        TEST(a_trace_shows_only_new_messages_and_ends_with_the_cluster),
        TEST(a_trace_of_a_running_cluster_ends_at_its_count_or_time),
        TEST(a_silent_trace_names_only_the_hidden_messages_that_it_selects),
        TEST(overwritten_messages_are_counted),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
