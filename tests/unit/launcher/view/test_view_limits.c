/* SPDX-License-Identifier: MIT
 *
 * Views and conditions at their limits. The views are built in memory, so their time is exact.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "shm/cause.h"
#include "unit/launcher/view/condition_fixture.h"
#include "view/target.h"

enum { NOW = 10000000, TIMEOUT = 500000 };

static struct raft_view view;

/* Returns the nodes: n1 leads term 3, all have heard it just now and have applied 10 entries. */
static struct raft_view_node *begin(uint32_t count)
{
    view = (struct raft_view){
        .nodes_count = count,
        .now = NOW,
        .changes_at = UINT64_MAX,
        .cluster = {.election_timeout = TIMEOUT, .heartbeat_interval = TIMEOUT / 10}};
    for (raft_id id = 1; id <= count; id++) {
        view.nodes[id - 1] = (struct raft_view_node){
            .id = id,
            .slot = id - 1,
            .process = RAFT_SHM_PROCESS_UP,
            .has_record = true,
            .node = {.role = id == 1 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER,
                     .term = 3,
                     .leader = 1,
                     .commit = 10,
                     .applied = 10,
                     .last = 10,
                     .digest = 77,
                     .heard = NOW}};
    }
    return view.nodes;
}

static const struct raft_view *judge(void)
{
    raft_view_judge(&view);
    return &view;
}

/* Returns 'y', 'n', or '?' if it is not known. */
static int ask(const char *text)
{
    char message[200] = "";
    struct raft_condition *condition = parse(text, 0, message, sizeof message);
    assert_non_null(condition);
    int answer = 'n';
    if (raft_condition_holds(condition, &view)) {
        answer = 'y';
    } else if (raft_condition_may_hold(condition)) {
        answer = '?';
    }
    raft_condition_free(&condition);
    return answer;
}

static void expect_explanation(const char *text, const char *part)
{
    char shown[400] = "";
    struct raft_condition *condition = parse(text, 0, shown, sizeof shown);
    FILE *file = fmemopen(shown, sizeof shown, "w");
    (void)raft_condition_holds(condition, &view);
    raft_condition_explain(condition, &view, file);
    fclose(file);
    raft_condition_free(&condition);
    if (strstr(shown, part) == nullptr) {
        fail_msg("no \"%s\" in \"%s\"", part, shown);
    }
}

static void a_leader_lasts_one_timeout_after_a_majority_heard_it(void **state)
{
    (void)state;
    for (raft_time late = 0; late <= 1; late++) {
        struct raft_view_node *nodes = begin(4);
        nodes[2].node.heard = NOW - TIMEOUT - late; /* Two of four are no majority. */
        nodes[3].node.heard = 1;
        assert_int_equal(judge()->leader, late ? 0 : 1);
        assert_int_equal(view.quorum, 3);
        assert_int_equal(nodes[2].overdue, late);
        assert_int_equal(nodes[2].heartbeat_age_ms, TIMEOUT / 1000);
        assert_int_equal(view.changes_at, late ? NOW + TIMEOUT / 10 : NOW + 1);
    }
}

static void only_a_follower_of_this_leader_and_term_is_in_contact(void **state)
{
    (void)state;
    begin(2)[1].node.term = 2;
    assert_int_equal(judge()->leader, 0);
    begin(2)[1].node.leader = 2;
    assert_int_equal(judge()->leader, 0);
    begin(2)[1].service.incarnation = 1;
    assert_int_equal(judge()->leader, 0);
    assert_int_equal(view.nodes[1].heartbeat_age_ms, -1);
    begin(2)[0].process = RAFT_SHM_PROCESS_PAUSED;
    assert_int_equal(judge()->leader, 0);
}

static void each_trouble_changes_the_health(void **state)
{
    (void)state;
    begin(3)[2].node.heard = NOW - TIMEOUT - 1;
    assert_int_equal(judge()->health, RAFT_HEALTH_DEGRADED);
    begin(3)[2].cause.kind = RAFT_SHM_CAUSE_DISK_FULL;
    assert_int_equal(judge()->health, RAFT_HEALTH_DEGRADED);
    begin(3)[2].cause.kind = RAFT_SHM_CAUSE_DISK_SLOW;
    assert_int_equal(judge()->health, RAFT_HEALTH_HEALTHY);
    for (uint32_t i = 0; i < 3; i++) {
        begin(3)[i].node.digest = 0; /* unknown */
        assert_int_equal(judge()->health, RAFT_HEALTH_HEALTHY);
        begin(3)[i].node.digest = 78;
        assert_int_equal(judge()->health, RAFT_HEALTH_DIVERGED);
    }
    begin(1)[0].process = RAFT_SHM_PROCESS_BACKOFF;
    assert_int_equal(judge()->health, RAFT_HEALTH_DOWN);
}

static void a_node_without_a_vote_counts_for_no_quorum(void **state)
{
    (void)state;
    struct raft_view_node *nodes = begin(3);
    nodes[1].node.waiting = RAFT_SHM_WAITS_FOR_VOTE;
    nodes[2].process = RAFT_SHM_PROCESS_DOWN;
    assert_false(judge()->has_quorum);
    expect_explanation("quorum", "2 of 3 up, needs 2; n2 has no vote\n");
    for (int is_up = 0; is_up <= 1; is_up++) { /* A copy votes if all members are up. */
        nodes = begin(3);
        nodes[1].node.waiting = RAFT_SHM_WAITS_AS_COPY;
        nodes[2].node.waiting = RAFT_SHM_WAITS_FOR_VOTE;
        nodes[2].process = is_up ? RAFT_SHM_PROCESS_UP : RAFT_SHM_PROCESS_DOWN;
        assert_int_equal(judge()->has_quorum, is_up);
        assert_int_equal(ask("quorum"), is_up ? 'y' : 'n');
    }
}

static void the_members_are_those_of_the_leader_or_else_the_newest(void **state)
{
    static const struct {
        enum raft_role role; /* of n1 */
        raft_index indexes[3];
        raft_id committed;
        raft_id source;
    } rows[] = {{RAFT_ROLE_LEADER, {4, 6, 5}, 0, 1},
                {RAFT_ROLE_FOLLOWER, {4, 6, 5}, 3, 2},
                {RAFT_ROLE_FOLLOWER, {4, 6, 6}, 3, 3},
                {RAFT_ROLE_FOLLOWER, {6, 6, 6}, 2, 2}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(3)[0].node.role = rows[i].role;
        for (raft_id id = 1; id <= 3; id++) {
            struct raft_shm_node *record = &view.nodes[id - 1].node;
            record->config = (struct raft_config){1, {{id, RAFT_MEMBER_VOTER}}};
            record->config_index = rows[i].indexes[id - 1];
            record->config_committed = id == rows[i].committed;
        }
        assert_int_equal(judge()->config_index, rows[i].indexes[rows[i].source - 1]);
        assert_true(raft_view_is_voter(raft_view_find(&view, rows[i].source)));
        assert_int_equal(view.config_committed, rows[i].committed == rows[i].source);
    }
}

static void the_term_of_a_node_that_is_down_counts_too(void **state)
{
    (void)state;
    struct raft_view_node *nodes = begin(3);
    nodes[1].process = RAFT_SHM_PROCESS_DOWN;
    nodes[1].node.term = 8;
    nodes[1].node.commit = 12;
    nodes[1].node.heard = 1;
    assert_int_equal(judge()->term, 8);
    assert_int_equal(view.commit, 12);
    assert_int_equal(nodes[0].lag, 2);
    assert_false(nodes[1].overdue);
    expect_explanation("leader", "leader: n1 (term 3)\n");
    expect_explanation("term>9;commit+1", "term>9: 8\ncommit+1: 12 (began at 12)\n");
}

static void converged_compares_each_field(void **state)
{
    static const struct {
        struct raft_shm_node record; /* of n3 */
        int answer;
    } rows[] = {{{.term = 3, .leader = 1, .commit = 10, .applied = 10}, 'y'},
                {{.term = 2, .leader = 1, .commit = 10, .applied = 10}, 'n'},
                {{.term = 3, .leader = 0, .commit = 10, .applied = 10}, 'n'},
                {{.term = 3, .leader = 1, .commit = 9, .applied = 9}, 'n'},
                {{.term = 3, .leader = 1, .commit = 10, .applied = 9}, 'n'},
                {{.term = 3, .leader = 1, .commit = 10, .applied = 10, .incarnation = 1}, 'n'},
                {{.term = 3, .leader = 1, .commit = 10, .unknown = RAFT_KNOWN_APPLIED}, 'y'},
                {{.term = 3, .leader = 1, .commit = 10, .unknown = RAFT_KNOWN_COMMIT}, '?'}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(3)[2].node = rows[i].record;
        view.nodes[2].node.digest = 77;
        assert_int_equal(judge()->leader, 1);
        assert_int_equal(ask("converged"), rows[i].answer);
    }
    begin(3)[2].node.last = 11;
    view.nodes[2].node.last_term = 2; /* The leader never had this entry. */
    assert_int_equal(judge()->leader, 1);
    assert_int_equal(ask("converged"), 'y');
    view.nodes[2].node.last_term = 3; /* The leader has it, and its record is behind. */
    assert_int_equal(ask("converged"), 'n');
    view.edited = true; /* A user may have added it. */
    assert_int_equal(ask("converged"), 'y');
    begin(3)[0].node.last = 11;
    assert_int_equal(judge()->leader, 1);
    assert_int_equal(ask("converged"), 'n');
    expect_explanation("converged",
                       "of the leader, 11, is not committed as far as the leader knows\n");
    view.nodes[0].node.last_term = view.nodes[0].node.term;
    expect_explanation("converged", "11, is not committed\n");
    view.nodes[0].node.term++;
    expect_explanation(
        "converged",
        "as far as the leader knows. This is expected: the entry is from an older term");
    begin(3)[2].node.unknown = RAFT_KNOWN_COMMIT;
    assert_int_equal(judge()->leader, 1);
    expect_explanation("converged", "have converged, because n3 has not shown its commit index\n");
    view.nodes[2].node.unknown = RAFT_KNOWN_LOG;
    expect_explanation("converged", "have converged, because n3 has not shown its last entry\n");
    begin(3)[2].node.commit = 4;
    view.nodes[1].node.term = 2;
    assert_int_equal(judge()->leader, 1);
    expect_explanation(
        "converged",
        "(term 3); n2 is in term 2 instead of 3; n3 has commit index 4 instead of 10\n");
    begin(3)[2].node.leader = 0;
    assert_int_equal(judge()->leader, 1);
    expect_explanation("converged", "(term 3); n3 knows no leader\n");
    begin(3)[2].node.commit = 4; /* A learner does not count. */
    view.nodes[0].node.config = (struct raft_config){
        3, {{1, RAFT_MEMBER_VOTER}, {2, RAFT_MEMBER_VOTER}, {3, RAFT_MEMBER_LEARNER}}};
    assert_int_equal(judge()->leader, 1);
    assert_int_equal(ask("converged;last learners=10;not state voters=follower"), 'y');
    expect_explanation("up learners;up followers", "up learners: n3 up\nup followers: n2 up\n");
}

static void converged_compares_what_probes_show(void **state)
{
    static const struct {
        struct raft_shm_node record; /* of n3 */
        int answer;
    } rows[] = {{{.term = 3, .leader = 1, .commit = 10}, 'y'},
                {{.term = 2, .leader = 1, .commit = 10}, 'n'},
                {{.term = 3, .leader = 2, .commit = 10}, 'n'},
                {{.term = 3, .leader = 1, .commit = 9}, 'n'},
                {{.term = 3, .leader = 1, .commit = 10, .role = RAFT_ROLE_CANDIDATE}, 'n'},
                {{.commit = 10, .unknown = RAFT_KNOWN_TERM | RAFT_KNOWN_LEADER}, 'y'},
                {{.term = 3, .leader = 1, .commit = 10, .unknown = RAFT_KNOWN_COMMIT}, '?'}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(3)[2].node = rows[i].record;
        for (uint32_t n = 0; n < 3; n++) {
            view.nodes[n].node.unknown |= RAFT_SHM_POLLED;
        }
        assert_int_equal(judge()->leader, 1);
        assert_int_equal(ask("converged"), rows[i].answer);
    }
}

static void probed_nodes_converge_while_clients_write(void **state)
{
    static const struct {
        raft_time ms;
        raft_index commits[3];
        bool holds;
    } looks[] = {{0, {12, 11, 10}, false},
                 {500, {20, 19, 18}, false}, /* These writes may precede the wait. */
                 {1000, {20, 20, 19}, false},
                 {1200, {30, 29, 20}, false},
                 {1400, {40, 41, 38}, true}};
    char message[200] = "";
    struct raft_condition *condition = parse("converged", 0, message, sizeof message);
    (void)state;
    for (size_t i = 0; i < sizeof looks / sizeof looks[0]; i++) {
        struct raft_view_node *nodes = begin(3);
        view.now += looks[i].ms * 1000;
        for (uint32_t n = 0; n < 3; n++) {
            nodes[n].node.unknown = RAFT_SHM_POLLED;
            nodes[n].node.commit = looks[i].commits[n];
            nodes[n].node.heard = view.now;
        }
        assert_int_equal(raft_condition_holds(condition, judge()), looks[i].holds);
    }
    raft_condition_free(&condition);
}

/* Such a program may tell its followers of a commit only along with the next entry. */
static void stdio_nodes_converge_while_they_keep_up_with_writes(void **)
{
    static const struct {
        raft_time ms;
        raft_index leader, commit, applied; /* the last two are those of n3 */
        bool holds;
    } looks[] = {{0, 12, 11, 11, false},    {1000, 20, 19, 19, false}, {1100, 25, 19, 19, false},
                 {1200, 30, 29, 19, false}, {1300, 40, 39, 39, true},  {3000, 60, 59, 59, true},
                 {5000, 80, 59, 59, false}, {5100, 90, 89, 89, true}};
    char message[200] = "";
    struct raft_condition *condition = parse("converged", 0, message, sizeof message);

    for (size_t i = 0; i < sizeof looks / sizeof looks[0]; i++) {
        struct raft_view_node *nodes = begin(3);
        view.cluster.lacks = RAFT_PROGRAM_LACKS;
        view.now += looks[i].ms * 1000;
        for (uint32_t n = 0; n < 3; n++) {
            nodes[n].node.last = looks[i].leader + 1;
            nodes[n].node.commit = n == 2 ? looks[i].commit : looks[i].leader;
            nodes[n].node.applied = n == 2 ? looks[i].applied : looks[i].leader;
            nodes[n].node.heard = view.now;
        }
        assert_int_equal(raft_condition_holds(condition, judge()), looks[i].holds);
    }
    raft_condition_free(&condition);
}

static void a_condition_on_a_node_uses_that_node(void **state)
{
    (void)state;
    struct raft_view_node *nodes = begin(7);
    nodes[1].process = RAFT_SHM_PROCESS_PAUSED;
    nodes[2].process = RAFT_SHM_PROCESS_BACKOFF;
    nodes[2].node.last = 7;
    nodes[2].node.substate = RAFT_SUBSTATE_VOTING;
    nodes[3].process = RAFT_SHM_PROCESS_STARTING;
    nodes[4].node.role = RAFT_ROLE_CANDIDATE;
    nodes[4].node.substate = RAFT_SUBSTATE_PRE_VOTE;
    nodes[4].node.last = 12;
    view.faults.list[RAFT_FAULTS_MAX - 1] = (struct raft_fault){.id = 6, .kind = "cut"};
    view.faults.used = UINT64_C(1) << (RAFT_FAULTS_MAX - 1);
    assert_int_equal(judge()->leader, 1);
    assert_int_equal(ask("paused n2;down n3;last n3=7;last n5>11;last all>=7"), 'y');
    assert_int_equal(ask("up n2 | down n2 | paused n3 | up n4 | down n4 | healed"), 'n');
    assert_int_equal(ask("last n3>7 | last all>7 | substate n3=voting | state n2=follower"), 'n');
    expect_explanation("last n3,n5>0", "n3 backoff, last entry 7, n5 up, last entry 12\n");
    expect_explanation("state n5=leader", ": n5 up candidate\n");
    expect_explanation("not substate n5=voting", "not substate n5=voting: n5 up pre_vote\n");
    expect_explanation("up paused,down", ": n2 paused, n3 backoff\n");
    expect_explanation("healed", ": f6 cut\n");
}

static void stable_needs_two_timeouts(void **state)
{
    char message[200] = "";
    const struct raft_shm_event won = {.type = RAFT_SHM_EVENT_ROLE,
                                       .node = 1,
                                       .role.to = RAFT_ROLE_LEADER,
                                       .role.term = 3,
                                       .time = NOW - 2 * TIMEOUT + 1};
    struct raft_condition *condition = parse("stable", 0, message, sizeof message);
    (void)state;
    (void)begin(3);
    raft_condition_event(condition, &won);
    assert_false(raft_condition_holds(condition, judge()));
    assert_false(raft_condition_may_hold(condition));
    assert_true(raft_condition_is_holding(condition));
    assert_int_equal(raft_condition_deadline(condition), NOW + 1);
    view.now++;
    assert_true(raft_condition_holds(condition, &view));
    raft_condition_free(&condition);
}

static void all_includes_later_nodes_unless_it_is_removed(void **state)
{
    static const struct {
        const char *text;
        bool later;
    } rows[] = {{"all", true},  {"!n2", true},     {"all,!n2", true}, {"n1,all", true},
                {"1-3", false}, {"up,!n2", false}, {"!all,n1", false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_target target;
        char message[200];
        (void)begin(3);
        assert_int_equal(
            raft_target_parse(rows[i].text, judge(), nullptr, &target, message, sizeof message),
            RAFT_OK);
        assert_int_equal(target.later, rows[i].later);
    }
}

static void and_binds_more_tightly_than_or_and_each_argument_must_hold(void **state)
{
    (void)state;
    (void)begin(3);
    (void)judge();
    assert_int_equal(ask("leader | down n1 | down n2"), 'y');
    assert_int_equal(ask("leader | down n1 & down n2"), 'y');
    assert_int_equal(ask("down n1;leader;leader"), 'n');
    assert_int_equal(ask("leader | down n1;down n2"), 'n');
    assert_int_equal(ask("event a | leader"), 'y');
    assert_int_equal(ask("event;a | leader"), 'n'); /* All of it is the regular expression. */
    assert_int_equal(ask("frozen | leader"), 'y');
    assert_int_equal(ask("not frozen not down n1"), 'y');
    assert_int_equal(ask("last n1!=9;last !n1=10"), 'y');
}

static void a_condition_knows_whether_it_expects_an_exit(void **state)
{
    static const struct {
        const char *text;
        bool expects_death;
        bool is_only_stable;
    } rows[] = {{"down n1", true, false},    {"event x", true, false},
                {"no-leader", true, false},  {"not up n1", true, false},
                {"not leader", true, false}, {"stable;not quorum", true, false},
                {"quorum", false, false},    {"not stable", false, false},
                {"stable", false, true}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char message[200];
        struct raft_condition *condition = parse(rows[i].text, 0, message, sizeof message);
        assert_int_equal(raft_condition_expects_death(condition), rows[i].expects_death);
        assert_int_equal(raft_condition_is_only_stable(condition), rows[i].is_only_stable);
        raft_condition_free(&condition);
    }
}

static void a_true_condition_names_the_node_that_does_not_exist(void **state)
{
    static const char *const rows[][2] = {
        {"not down n9",
         "not down n9 is true, but there is no node n9 in cluster demo (it has n1..n3)"},
        {"leader!=n9",
         "leader!=n9 is true, but there is no node n9 in cluster demo (it has n1..n3)"},
        {"down n9", ""},
        {"not down n2", ""},
        {"not up learners", ""}};
    (void)state;
    (void)begin(3);
    (void)judge();
    memcpy(view.name, "demo", sizeof "demo");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char message[200] = "";
        struct raft_condition *condition = parse(rows[i][0], 0, message, sizeof message);
        (void)raft_condition_holds(condition, &view);
        assert_int_equal(raft_condition_lacks_node(condition, &view, message, sizeof message),
                         i < 2);
        assert_string_equal(message, rows[i][1]);
        raft_condition_free(&condition);
    }
}

static void an_explanation_has_the_breakpoints_and_the_frozen_nodes(void **state)
{
    (void)state;
    struct raft_view_node *nodes = begin(3);
    nodes[0].process = RAFT_SHM_PROCESS_PAUSED;
    nodes[1].frozen = nodes[2].frozen = nodes[2].parked = true;
    view.breaks.list[1] = (struct raft_break){.id = 4, .text = "one"};
    view.breaks.list[2] = (struct raft_break){.id = 5, .text = "two"};
    view.hits[2] = 7;
    (void)judge();
    expect_explanation("break", ": b4 one: 0 hits, b5 two: 7 hits\n");
    expect_explanation("break=b5", ": b5 two: 7 hits\n");
    view.hits[2] = 1;
    expect_explanation("break=b5", ": b5 two: 1 hit\n");
    expect_explanation("break=b6", ": it does not exist\n");
    expect_explanation("frozen n2,n3", ": n2 up still freezing, n3 up frozen\n");
    expect_explanation("stable", ": none (term 3, 2 of 3 up, n1 paused) for 0 ms\n");
}

static void the_timeout_of_a_program_is_the_measured_one(void **state)
{
    static const raft_time rows[][4] = {/* the estimates of n1 to n3, and the patience */
                                        {0, 0, 0, 4 * TIMEOUT},
                                        {0, 900, 700, 700},
                                        {0, 700, 900, 700},
                                        {0, 700, 0, 700},
                                        {800, 700, 0, 800}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_view_node *nodes = begin(3);
        for (uint32_t n = 0; n < 3; n++) {
            nodes[n].node.unknown = RAFT_KNOWN_TIMER;
            nodes[n].node.election_timeout = rows[i][n];
        }
        assert_int_equal(judge()->patience, rows[i][3]);
    }
}

static void a_vote_is_a_contact_only_while_time_stands_still(void **state)
{
    (void)state;
    for (int i = 0; i < 5; i++) {
        begin(2)[1].node = (struct raft_shm_node){
            .term = i == 1 ? 2 : 3, .vote = i == 2 ? 2 : 1, .leader = i == 3 ? 2 : 0};
        view.frozen = i != 4;
        assert_int_equal(judge()->leader, i == 0);
    }
}

static void a_node_that_is_behind_makes_a_reader_look_again(void **state)
{
    (void)state;
    (void)begin(3);
    assert_int_equal(judge()->changes_at, NOW + TIMEOUT + 1);
    begin(3)[2].node.applied = 9;
    assert_int_equal(judge()->changes_at, NOW + TIMEOUT / 10);
    begin(3)[2].node.applied = 9;
    view.nodes[2].node.commit = 9;
    assert_int_equal(judge()->changes_at, NOW + TIMEOUT / 10);
    begin(3)[2].cause.kind = RAFT_SHM_CAUSE_FOREIGN; /* Its log is not that of this cluster. */
    view.nodes[2].node.commit = 50;
    assert_int_equal(judge()->commit, 10);
    assert_int_equal(view.nodes[2].lag, -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_lasts_one_timeout_after_a_majority_heard_it),
        cmocka_unit_test(only_a_follower_of_this_leader_and_term_is_in_contact),
        cmocka_unit_test(each_trouble_changes_the_health),
        cmocka_unit_test(a_node_without_a_vote_counts_for_no_quorum),
        cmocka_unit_test(the_members_are_those_of_the_leader_or_else_the_newest),
        cmocka_unit_test(the_term_of_a_node_that_is_down_counts_too),
        cmocka_unit_test(converged_compares_each_field),
        cmocka_unit_test(converged_compares_what_probes_show),
        cmocka_unit_test(probed_nodes_converge_while_clients_write),
        cmocka_unit_test(stdio_nodes_converge_while_they_keep_up_with_writes),
        cmocka_unit_test(a_condition_on_a_node_uses_that_node),
        cmocka_unit_test(stable_needs_two_timeouts),
        cmocka_unit_test(all_includes_later_nodes_unless_it_is_removed),
        cmocka_unit_test(and_binds_more_tightly_than_or_and_each_argument_must_hold),
        cmocka_unit_test(a_condition_knows_whether_it_expects_an_exit),
        cmocka_unit_test(a_true_condition_names_the_node_that_does_not_exist),
        cmocka_unit_test(an_explanation_has_the_breakpoints_and_the_frozen_nodes),
        cmocka_unit_test(the_timeout_of_a_program_is_the_measured_one),
        cmocka_unit_test(a_vote_is_a_contact_only_while_time_stands_still),
        cmocka_unit_test(a_node_that_is_behind_makes_a_reader_look_again),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
