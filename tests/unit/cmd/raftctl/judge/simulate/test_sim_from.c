/* SPDX-License-Identifier: MIT
 *
 * The story that `raftctl sim --from` makes of a frozen cluster. This file replaces the functions
 * that read the cluster.
 */
#include "unit/output_fixture.h"

#include <sys/param.h>

#include "simulate/sim_stories.h"
#include "state/log_fetch.h"

static struct raft_view view;
static struct raft_view_node *const nodes = view.nodes;
static const char *logs[3]; /* one digit for the term of each entry; '-': it cannot be read */
static jmp_buf ended;

int call_open(struct call *call, bool stopped_is_fine)
{
    (void)stopped_is_fine;
    call->view = &view;
    return EXIT_DONE;
}

int call_own_nodes(const struct call *call)
{
    (void)call;
    return EXIT_DONE;
}

int call_spec(const struct call *call, struct raft_spec *spec)
{
    (void)call;
    spec->pre_vote = false;
    spec->check_quorum = true;
    spec->fast_failover = false;
    spec->append_max = 1;
    spec->snapshot_every = 80;
    return EXIT_DONE;
}

void end_program(int code)
{
    longjmp(ended, code);
}

struct raft_json *log_fetch(struct call *call, raft_id id, const struct log_range *range)
{
    struct raft_json *entries = raft_json_array();
    (void)call;
    assert_int_not_equal(nodes[id - 1].process, RAFT_SHM_PROCESS_PAUSED);
    for (int64_t index = range->first; index <= (int64_t)strlen(logs[id - 1]); index++) {
        if (logs[id - 1][index - 1] != '-') {
            struct raft_json *entry = raft_json_add_object(entries, nullptr);
            raft_json_add_integer(entry, "index", index);
            raft_json_add_integer(entry, "term", logs[id - 1][index - 1] - '0');
        }
    }
    return entries;
}

static void set_log(raft_id id, const char *terms, raft_index commit)
{
    struct raft_shm_node *record = &nodes[id - 1].node;
    logs[id - 1] = terms;
    record->last = strlen(terms);
    record->last_term = record->last > 0 ? (raft_term)(terms[record->last - 1] - '0') : 0;
    record->commit = commit;
    view.commit = MAX(view.commit, commit);
}

/* Three followers of term 9 with empty logs. No slot is the position of its node. */
static int begin_cluster(void **state)
{
    (void)state;
    memset(&view, 0, sizeof view);
    view.frozen = true;
    view.nodes_count = 3;
    view.cluster.election_timeout = 1000;
    view.cluster.heartbeat_interval = 200;
    for (raft_id id = 1; id <= 3; id++) {
        nodes[id - 1] = (struct raft_view_node){.id = id,
                                                .slot = id % 3,
                                                .process = RAFT_SHM_PROCESS_UP,
                                                .has_record = true,
                                                .member = RAFT_MEMBER_VOTER,
                                                .node = {.id = id, .term = 9}};
        set_log(id, "", 0);
    }
    return setenv("RAFTCTL_HOME", "/nonexistent", 1);
}

/* Makes the story, or the complaint, the output. Returns the exit code. */
static int convert(void)
{
    static struct call call;
    call.command = command_find("sim");
    output_begin();
    int code = setjmp(ended);
    if (code == EXIT_DONE) {
        char *story = sim_from(&call, "demo");
        (void)fputs(story, stdout);
        free(story);
    }
    output_end();
    return code;
}

static void the_story_has_each_part_of_the_state(void **state)
{
    (void)state;
    set_log(1, "12233", 2);
    set_log(2, "122399", 4);
    nodes[0].process = RAFT_SHM_PROCESS_DOWN;
    nodes[0].node.role = nodes[1].node.role = RAFT_ROLE_LEADER;
    nodes[0].node.vote = 1;
    nodes[1].node.vote = nodes[2].node.vote = 2;
    nodes[1].node.peers_count = 2;
    nodes[1].node.peers[0].id = 1;
    nodes[1].node.peers[0].next = 5;
    nodes[1].node.peers[1].id = 3;
    nodes[1].node.peers[1].next = 7;
    nodes[1].node.peers[1].match = 4;
    set_log(3, "1223", 3);
    nodes[2].process = RAFT_SHM_PROCESS_PAUSED;
    (void)snprintf(nodes[2].service.name, sizeof nodes[2].service.name, "rome");
    view.faults.list[0].row[nodes[0].slot] = 1U << nodes[0].slot | 1U << nodes[1].slot;
    view.faults.list[1].row[nodes[2].slot] = 1U << nodes[1].slot;
    view.faults.list[1].link.quality[RAFT_LINK_LOSS] = RAFT_LINK_SHARE_MAX / 4;
    view.faults.list[RAFT_FAULTS_MAX - 1].row[nodes[0].slot] = 1U << nodes[2].slot;
    assert_int_equal(convert(), EXIT_DONE);
    assert_string_equal(
        output, "# Cluster demo as it was frozen. Its messages on their way are lost.\n"
                "# n3 is rome.\n"
                "nodes 3 T=1000us beat=200us prevote=off checkquorum=on batch=1 snapshot=80 "
                "trailing=10\n"
                "state n1 term=9 commit=2 log=2x2,2x1,3x2 vote=n1\n"
                "state n2 term=9 commit=4 log=2x2,2x1,3x1,9x2 vote=n2 role=leader next=n1:5,n3:7 "
                "match=n1:0,n3:4\n"
                "state n3 term=9 commit=3 log=2x2,2x1,3x1 vote=n2\n"
                "start n2 n3\npause n3\nlink n3>n2 loss=25%\ncut n1>n2,n3\n");
}

static void a_fault_keeps_its_time_or_is_refused(void **state)
{
    (void)state;
    view.now = 500;
    view.faults.list[0] = (struct raft_fault){.id = 1, .kind = "cut", .until = 2000};
    view.faults.list[0].row[nodes[0].slot] = 1U << nodes[1].slot;
    view.faults.list[1] = (struct raft_fault){.id = 2, .kind = "disk-hold"};
    view.faults.list[1].row[nodes[2].slot] = 1U << nodes[2].slot;
    assert_int_equal(convert(), EXIT_DONE);
    assert_non_null(strstr(output, "partition --add --for 1.5ms one-way n1>n2\ndisk n3 hold\n"));
    view.faults.list[1] = (struct raft_fault){.id = 2, .kind = "disk-fail"};
    assert_int_equal(convert(), EXIT_REFUSED);
}

static void only_timeouts_that_a_story_allows_are_kept(void **state)
{
    (void)state;
    for (raft_time outside = 0; outside <= 1; outside++) {
        nodes[0].node.heard = nodes[1].node.heard = 50;
        nodes[0].node.election_deadline = 50 + 1000 - outside;
        nodes[1].node.election_deadline = 50 + 1999 + outside;
        nodes[2].node.election_deadline = 1500; /* It has heard no leader. */
        assert_int_equal(convert(), EXIT_DONE);
        expect_output(outside ? "commit=0\nstart" : "\ntimeout n1=1000us n2=1999us\nstart");
    }
}

static void a_node_without_a_term_begins_empty(void **state)
{
    (void)state;
    nodes[0].has_record = false;
    nodes[1].node.term = 0;
    nodes[2].node.role = RAFT_ROLE_LEADER; /* Without its own vote a story refuses the role. */
    assert_int_equal(convert(), EXIT_DONE);
    expect_output("trailing=10\nstate n3 term=9 commit=0\nstart n1 n2 n3\n");
}

static void unreadable_entries_get_the_committed_terms(void **state)
{
    static const struct {
        const char *logs[3];
        raft_index commits[3];
        const char *first; /* the log of n1 in the story */
    } rows[] = {
        {{"---45", "12345", "1"}, {4, 4, 1}, "1x1,2x1,3x1,4x1,5x1"},
        {{"---45", "1234", "1"}, {4, 1, 1}, "1x1,2x1,3x1,4x1,5x1"}, /* n2 has entry 4^4. */
        {{"---45", "1222", "1"}, {4, 1, 1}, "1x1,4x3,5x1"},         /* Those of n2 are stale. */
        {{"123--", "1", "1"}, {1, 1, 1}, "1x1,2x1,3x3"},            /* The files lack the end. */
        {{"--3", "--", "--"}, {2, 2, 2}, "1x2,3x1"},
    };
    char line[80];
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(begin_cluster(state), 0);
        for (raft_id id = 1; id <= 3; id++) {
            set_log(id, rows[i].logs[id - 1], rows[i].commits[id - 1]);
        }
        assert_int_equal(convert(), EXIT_DONE);
        (void)snprintf(line, sizeof line, " log=%s\nstate n2 ", rows[i].first);
        expect_output(line);
    }
    set_log(1, "---4", 3);
    nodes[0].node.snapshot_index = 3;
    nodes[0].node.snapshot_term = 2;
    assert_int_equal(convert(), EXIT_DONE);
    expect_output("commit=3 log=1x2,2x1,4x1\n");
}

static void a_paused_node_gets_the_log_of_one_with_its_last_entry(void **state)
{
    (void)state;
    set_log(1, "122", 0);
    set_log(2, "1134", 0);
    set_log(3, "113", 0);
    nodes[2].process = RAFT_SHM_PROCESS_PAUSED;
    assert_int_equal(convert(), EXIT_DONE);
    expect_output("state n3 term=9 commit=0 log=1x2,3x1\n");
    set_log(3, "", 0);
    assert_int_equal(convert(), EXIT_DONE);
}

static void other_members_and_long_logs_are_refused(void **state)
{
    for (int how = 0; how < 3; how++) {
        assert_int_equal(begin_cluster(state), 0);
        nodes[2].id = how == 0 ? 4 : 3;
        nodes[1].member = how == 1 ? RAFT_MEMBER_LEARNER : RAFT_MEMBER_VOTER;
        view.joint = how == 2;
        assert_int_equal(convert(), EXIT_REFUSED);
        expect_output("the members of demo have changed");
    }
    view.joint = false;
    for (raft_index common = 1; common <= 99999; common += 99998) {
        for (raft_id id = 1; id <= 3; id++) {
            view.commit = nodes[id - 1].node.last = nodes[id - 1].node.commit = common;
        }
        nodes[0].node.last = common == 1 ? 10001 : 100000;
        assert_int_equal(convert(), EXIT_DONE);
        nodes[0].node.last++;
        assert_int_equal(convert(), EXIT_REFUSED);
        expect_output("the log of n1 is too long");
    }
}

#define TEST(name) cmocka_unit_test_setup(name, begin_cluster)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_story_has_each_part_of_the_state),
        TEST(a_fault_keeps_its_time_or_is_refused),
        TEST(only_timeouts_that_a_story_allows_are_kept),
        TEST(a_node_without_a_term_begins_empty),
        TEST(unreadable_entries_get_the_committed_terms),
        TEST(a_paused_node_gets_the_log_of_one_with_its_last_entry),
        TEST(other_members_and_long_logs_are_refused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
