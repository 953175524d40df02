/* SPDX-License-Identifier: MIT
 *
 * The view of a cluster: processes, leader, members, health and faults.
 */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "base/process.h"
#include "unit/still_view_fixture.h"

static void healthy_cluster_is_healthy(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    const struct raft_view *view = fixture_look(&fixture);
    assert_string_equal(view->name, "demo");
    assert_true(view->supervised);
    assert_int_equal(view->health, RAFT_HEALTH_HEALTHY);
    assert_int_equal(view->leader, 1);
    assert_int_equal(view->term, 3);
    assert_int_equal(view->commit, 10);
    assert_int_equal(view->up, 3);
    assert_int_equal(view->quorum, 2);
    assert_int_equal(view->nodes_count, 3);
    assert_int_equal(view->nodes[0].heartbeat_age_ms, -1);
    assert_int_equal(view->nodes[1].heartbeat_age_ms, 0);
    fixture_close(&fixture);
}

static void empty_table_is_down(void **state)
{
    (void)state;
    struct fixture fixture;
    memset(&fixture, 0, sizeof fixture);
    fixture.shm = raft_shm_private(42);
    const struct raft_view *view = fixture_look(&fixture);
    assert_int_equal(view->nodes_count, 0);
    assert_int_equal(view->health, RAFT_HEALTH_DOWN);
    assert_false(view->supervised);
    assert_null(raft_view_find(view, 1));
    fixture_close(&fixture);
}

static void a_leader_without_a_majority_for_an_election_timeout_is_stale(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    fixture_pass(&fixture, 2 * FIXTURE_T_US);
    const struct raft_view *view = fixture_look(&fixture);
    assert_int_equal(view->leader, 0);
    assert_true(view->nodes[0].stale_leader);
    assert_true(view->nodes[1].overdue);
    assert_int_equal(view->health, RAFT_HEALTH_NO_LEADER);
    /* The next heartbeat may confirm it. */
    assert_true(view->changes_at <= view->now + FIXTURE_HEARTBEAT_US);
    fixture_close(&fixture);
}

static void replies_to_the_leader_count_too(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    fixture_pass(&fixture, 2 * FIXTURE_T_US);
    struct raft_shm_node record = fixture_record(&fixture, 1);
    record.role = RAFT_ROLE_LEADER;
    record.peers_count = 1;
    record.peers[0].id = 2;
    record.peers[0].heard = raft_shm_now(fixture.shm);
    raft_shm_node_write(fixture.shm, 0, &record);
    const struct raft_view *view = fixture_look(&fixture);
    assert_int_equal(view->leader, 1);
    assert_true(view->changes_at > view->now);
    assert_true(view->changes_at <= view->now + FIXTURE_T_US + 1);
    fixture_close(&fixture);
}

static void in_a_frozen_cluster_the_votes_for_a_new_leader_count(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    fixture_pass(&fixture, 2 * FIXTURE_T_US);
    for (raft_id id = 1; id <= 3; id++) {
        struct raft_shm_node record = fixture_record(&fixture, id);
        record.term = 9;
        record.leader = id == 2 ? 2 : 0;
        record.vote = id == 3 ? 0 : 2;
        record.role = id == 2 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
        raft_shm_node_write(fixture.shm, id - 1, &record);
    }
    assert_int_equal(fixture_look(&fixture)->leader, 0);
    assert_false(fixture_look(&fixture)->nodes[1].stale_leader);
    assert_true(raft_shm_freeze(fixture.shm));
    assert_int_equal(fixture_look(&fixture)->leader, 2);
    fixture_close(&fixture);
}

static void of_two_servers_that_lead_one_term_the_one_with_a_majority_counts(void **state)
{
    (void)state;
    struct fixture fixture;
    struct raft_shm_cluster cluster;
    fixture_open_still(&fixture, 3);
    assert_true(raft_shm_cluster_read(fixture.shm, &cluster));
    cluster.lacks = RAFT_CAN_USE_TRANSPORT;
    raft_shm_cluster_write(fixture.shm, &cluster);
    fixture_pass(&fixture, 2 * FIXTURE_T_US);
    for (raft_id id = 2; id <= 3; id++) {
        struct raft_shm_node record = fixture_record(&fixture, id);
        record.leader = 2;
        record.heard = raft_shm_now(fixture.shm);
        record.role = id == 2 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
        raft_shm_node_write(fixture.shm, id - 1, &record);
    }
    assert_int_equal(fixture_look(&fixture)->leader, 2);
    fixture_close(&fixture);
}

static void of_two_leaders_the_one_with_the_lower_term_is_stale(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 5);
    for (raft_id id = 2; id <= 4; id++) {
        struct raft_shm_node record = fixture_record(&fixture, id);
        record.term = 4;
        record.leader = 2;
        record.role = id == 2 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
        raft_shm_node_write(fixture.shm, id - 1, &record);
    }
    const struct raft_view *view = fixture_look(&fixture);
    assert_int_equal(view->leader, 2);
    assert_int_equal(view->term, 4);
    assert_true(view->nodes[0].stale_leader);
    assert_int_equal(view->health, RAFT_HEALTH_DEGRADED);
    fixture_close(&fixture);
}

static void replicas_with_different_data_are_reported(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    struct raft_shm_node record = fixture_record(&fixture, 3);
    record.digest++;
    raft_shm_node_write(fixture.shm, 2, &record);
    assert_int_equal(fixture_look(&fixture)->health, RAFT_HEALTH_DIVERGED);
    assert_string_equal(raft_health_name(fixture.view.health), "diverged");
    record.applied--; /* After different entries the data may differ. */
    raft_shm_node_write(fixture.shm, 2, &record);
    assert_int_equal(fixture_look(&fixture)->health, RAFT_HEALTH_HEALTHY);
    fixture_close(&fixture);
}

static void record_of_a_former_process_is_not_the_leader(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 1);
    assert_int_equal(fixture_look(&fixture)->leader, 1);
    struct raft_shm_node record = fixture_record(&fixture, 1);
    record.role = RAFT_ROLE_LEADER;
    record.incarnation = 1;
    raft_shm_node_write(fixture.shm, 0, &record);
    assert_int_equal(fixture_look(&fixture)->leader, 0);
    assert_false(raft_view_is_current(&fixture.view.nodes[0]));
    fixture_close(&fixture);
}

static void wait_for_state(pid_t pid, int options)
{
    int status = 0;
    assert_int_equal(waitpid(pid, &status, options), pid);
}

static void the_kernel_reports_whether_a_node_is_up_paused_or_down(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        for (;;) {
            pause();
        }
    }
    fixture_service(&fixture, 2, RAFT_SHM_PROCESS_UP, (uint32_t)pid);
    assert_int_equal(fixture_look(&fixture)->nodes[1].process, RAFT_SHM_PROCESS_UP);
    kill(pid, SIGSTOP);
    wait_for_state(pid, WUNTRACED);
    assert_int_equal(fixture_look(&fixture)->nodes[1].process, RAFT_SHM_PROCESS_PAUSED);
    assert_int_equal(fixture.view.up, 2);
    assert_int_equal(fixture.view.health, RAFT_HEALTH_DEGRADED);
    kill(pid, SIGKILL);
    siginfo_t info;
    assert_int_equal(waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT), 0);
    /* A zombie has ended. */
    assert_int_equal(fixture_look(&fixture)->nodes[1].process, RAFT_SHM_PROCESS_DOWN);
    wait_for_state(pid, 0);
    assert_int_equal(fixture_look(&fixture)->nodes[1].process, RAFT_SHM_PROCESS_DOWN);
    fixture_close(&fixture);
}

/* Between the start of a node and the record of its pid there is no process to check. */
static void a_starting_node_without_a_pid_is_not_down(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_STARTING, 0);
    assert_int_equal(fixture_look(&fixture)->nodes[2].process, RAFT_SHM_PROCESS_STARTING);
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_STARTING, (uint32_t)getpid());
    assert_int_equal(fixture_look(&fixture)->nodes[2].process, RAFT_SHM_PROCESS_STARTING);
    /* Without a supervisor the start cannot continue. */
    struct raft_shm_cluster cluster;
    assert_true(raft_shm_cluster_read(fixture.shm, &cluster));
    cluster.supervisor_start_ticks++;
    raft_shm_cluster_write(fixture.shm, &cluster);
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_STARTING, 0);
    assert_int_equal(fixture_look(&fixture)->nodes[2].process, RAFT_SHM_PROCESS_DOWN);
    fixture_close(&fixture);
}

static void a_reused_pid_is_not_the_node(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 1);
    struct raft_shm_service service;
    assert_true(raft_shm_service_read(fixture.shm, 0, &service));
    service.start_ticks--;
    raft_shm_service_write(fixture.shm, 0, &service);
    assert_int_equal(fixture_look(&fixture)->nodes[0].process, RAFT_SHM_PROCESS_DOWN);
    assert_int_equal(fixture.view.health, RAFT_HEALTH_DOWN);
    assert_int_equal(raft_process_state((uint32_t)getpid(), fixture.ticks - 1), 0);
    assert_int_not_equal(raft_process_state((uint32_t)getpid(), fixture.ticks), 0);
    assert_int_equal(raft_process_state(0, 0), 0);
    fixture_close(&fixture);
}

static void minority_up_has_no_quorum(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    fixture_service(&fixture, 2, RAFT_SHM_PROCESS_DOWN, 0);
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_DOWN, 0);
    const struct raft_view *view = fixture_look(&fixture);
    assert_int_equal(view->up, 1);
    assert_int_equal(view->health, RAFT_HEALTH_NO_QUORUM);
    fixture_close(&fixture);
}

static void faults_show_until_they_expire(void **state)
{
    (void)state;
    struct fixture fixture;
    static struct raft_faults faults;
    fixture_open_still(&fixture, 2);
    raft_faults_init(&faults);
    faults.ids[0] = 1;
    faults.ids[1] = 2;
    struct raft_fault fault = {.kind = "cut", .until = raft_shm_now(fixture.shm) + 10000000};
    uint64_t id = 0;
    fault.row[0] = 2;
    assert_int_equal(raft_faults_add(&faults, &fault, false, &id), RAFT_OK);
    raft_shm_faults_write(fixture.shm, &faults);
    const struct raft_view *view = fixture_look(&fixture);
    assert_true(raft_faults_is_cut(&view->faults, view->now, 1, 2));
    assert_int_equal(view->health, RAFT_HEALTH_DEGRADED);
    fixture_pass(&fixture, 20000000);
    view = fixture_look(&fixture);
    assert_false(raft_faults_is_cut(&view->faults, view->now, 1, 2));
    fixture_close(&fixture);
}

static void a_view_shows_how_time_goes_and_what_was_edited(void **state)
{
    (void)state;
    struct fixture fixture;
    struct raft_breaks breaks;
    struct raft_break one = {.point = RAFT_POINT_ROLE, .text = "role"};
    char message[160];
    fixture_open(&fixture, 3);
    const struct raft_view *view = fixture_look(&fixture);
    assert_int_equal(view->rate, 1000000);
    assert_false(view->edited || view->nodes[0].frozen);
    raft_breaks_init(&breaks);
    assert_int_equal(raft_breaks_add(&breaks, &one, &one.id, message, sizeof message), RAFT_OK);
    raft_shm_breaks_write(fixture.shm, &breaks);
    (void)raft_shm_break_hit(fixture.shm, 0);
    raft_shm_set_rate(fixture.shm, 100000);
    raft_shm_freeze_slots(fixture.shm, 1 << 2);
    struct raft_shm_node record = fixture_record(&fixture, 2);
    record.edited = 1;
    raft_shm_node_write(fixture.shm, 1, &record);
    view = fixture_look(&fixture);
    assert_int_equal(view->rate, 100000);
    assert_int_equal(view->breaks.list[0].id, one.id);
    assert_int_equal(view->hits[0], 1);
    assert_false(view->frozen || view->nodes[0].frozen);
    assert_true(view->nodes[2].frozen && !view->nodes[2].parked);
    assert_true(view->edited);
    fixture_close(&fixture);
}

static void lag_counts_from_the_highest_commit(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    struct raft_shm_node record = fixture_record(&fixture, 3);
    record.commit = 4;
    raft_shm_node_write(fixture.shm, 2, &record);
    const struct raft_view *view = fixture_look(&fixture);
    assert_int_equal(view->nodes[0].lag, 0);
    assert_int_equal(view->nodes[2].lag, 6);
    fixture_close(&fixture);
}

static void a_program_that_refuses_appends_is_not_healthy(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    struct raft_shm_node record = fixture_record(&fixture, 3);
    record.substate = RAFT_SUBSTATE_OUT_OF_SYNC;
    raft_shm_node_write(fixture.shm, 2, &record);
    struct raft_shm_cluster cluster = fixture_look(&fixture)->cluster;
    assert_int_equal(fixture.view.health, RAFT_HEALTH_HEALTHY);
    cluster.lacks = RAFT_PROGRAM_LACKS;
    raft_shm_cluster_write(fixture.shm, &cluster);
    assert_int_equal(fixture_look(&fixture)->health, RAFT_HEALTH_DEGRADED);
    assert_int_equal(fixture.view.nodes[2].cause.kind, RAFT_SHM_CAUSE_APART);
    fixture_close(&fixture);
}

static void an_unknown_commit_index_does_not_stand_still(void **state)
{
    (void)state;
    struct fixture fixture;
    struct raft_shm_cause cause;
    fixture_open_still(&fixture, 3);
    struct raft_shm_node record = {.waiting = 1};
    fixture_pass(&fixture, 10000000);
    raft_shm_cause(fixture.shm, 0, &record, &cause);
    assert_int_equal(cause.kind, RAFT_SHM_CAUSE_WAITS);
    record.unknown = RAFT_KNOWN_COMMIT;
    raft_shm_cause(fixture.shm, 0, &record, &cause);
    assert_int_equal(cause.kind, RAFT_SHM_CAUSE_NONE);
    fixture_close(&fixture);
}

/* The configuration of the leader counts. */
static void tell_config(struct fixture *fixture, const struct raft_config *config)
{
    struct raft_shm_node record = fixture_record(fixture, 1);
    record.role = RAFT_ROLE_LEADER;
    record.heard = 0;
    record.config_index = 9;
    record.config_committed = 1;
    record.config = *config;
    raft_shm_node_write(fixture->shm, 0, &record);
}

static void a_stale_leader_does_not_hide_newer_members(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 4);
    struct raft_shm_node record = fixture_record(&fixture, 2);
    raft_config_voters(&record.config, 3);
    tell_config(&fixture, &record.config);
    raft_config_voters(&record.config, 4);
    record.term = 4;
    record.config_index = 12;
    for (record.config_committed = 0; record.config_committed < 2; record.config_committed++) {
        raft_shm_node_write(fixture.shm, 1, &record);
        assert_int_equal(fixture_look(&fixture)->quorum, 2 + record.config_committed);
    }
    fixture_close(&fixture);
}

static void learners_do_not_count_for_the_quorum(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 4);
    tell_config(&fixture,
                &(struct raft_config){
                    3, {{1, RAFT_MEMBER_VOTER}, {2, RAFT_MEMBER_VOTER}, {3, RAFT_MEMBER_LEARNER}}});
    fixture_service(&fixture, 2, RAFT_SHM_PROCESS_DOWN, 0);
    const struct raft_view *view = fixture_look(&fixture);
    assert_int_equal(view->voters, 2);
    assert_int_equal(view->voters_up, 1);
    assert_int_equal(view->up, 3);
    assert_int_equal(view->quorum, 2);
    assert_false(view->has_quorum);
    assert_int_equal(view->health, RAFT_HEALTH_NO_QUORUM);
    assert_string_equal(raft_view_member_name(view->nodes[2].member), "learner");
    assert_string_equal(raft_view_member_name(view->nodes[3].member), "none");
    fixture_close(&fixture);
}

/* n3 and n4 replace n1 and n2: each half needs a majority. */
static void joint_configuration_needs_both_halves(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 5);
    const struct raft_config joint = {5,
                                      {{1, RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER},
                                       {2, RAFT_MEMBER_OLD_VOTER},
                                       {3, RAFT_MEMBER_OLD_VOTER},
                                       {4, RAFT_MEMBER_VOTER},
                                       {5, RAFT_MEMBER_VOTER}}};
    tell_config(&fixture, &joint);
    const struct raft_view *view = fixture_look(&fixture);
    assert_true(view->joint);
    assert_true(view->has_quorum);
    assert_int_equal(view->leader, 1);
    assert_string_equal(raft_view_member_name(view->nodes[1].member), "leaving");
    /* All nodes of the new half are up, but only the leader of the old half. */
    fixture_service(&fixture, 2, RAFT_SHM_PROCESS_DOWN, 0);
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_DOWN, 0);
    view = fixture_look(&fixture);
    assert_false(view->has_quorum);
    fixture_close(&fixture);
}

static void a_leader_needs_a_majority_of_both_halves(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 5);
    tell_config(&fixture, &(struct raft_config){5,
                                                {{1, RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER},
                                                 {2, RAFT_MEMBER_OLD_VOTER},
                                                 {3, RAFT_MEMBER_OLD_VOTER},
                                                 {4, RAFT_MEMBER_VOTER},
                                                 {5, RAFT_MEMBER_VOTER}}});
    for (raft_id id = 2; id <= 3; id++) {
        struct raft_shm_node record = fixture_record(&fixture, id);
        record.heard = 0;
        raft_shm_node_write(fixture.shm, id - 1, &record);
    }
    const struct raft_view *view = fixture_look(&fixture);
    assert_int_equal(view->leader, 0);
    assert_true(view->nodes[0].stale_leader);
    fixture_close(&fixture);
}

/* The table may be damaged. */
static void an_impossible_configuration_is_ignored(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    tell_config(&fixture, &(struct raft_config){2, {{3, 99}, {1, RAFT_MEMBER_VOTER}}});
    const struct raft_view *view = fixture_look(&fixture);
    assert_int_equal(view->voters, 3);
    assert_int_equal(view->quorum, 2);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(healthy_cluster_is_healthy),
        cmocka_unit_test(empty_table_is_down),
        cmocka_unit_test(a_leader_without_a_majority_for_an_election_timeout_is_stale),
        cmocka_unit_test(replies_to_the_leader_count_too),
        cmocka_unit_test(in_a_frozen_cluster_the_votes_for_a_new_leader_count),
        cmocka_unit_test(of_two_servers_that_lead_one_term_the_one_with_a_majority_counts),
        cmocka_unit_test(of_two_leaders_the_one_with_the_lower_term_is_stale),
        cmocka_unit_test(replicas_with_different_data_are_reported),
        cmocka_unit_test(record_of_a_former_process_is_not_the_leader),
        cmocka_unit_test(the_kernel_reports_whether_a_node_is_up_paused_or_down),
        cmocka_unit_test(a_starting_node_without_a_pid_is_not_down),
        cmocka_unit_test(a_reused_pid_is_not_the_node),
        cmocka_unit_test(minority_up_has_no_quorum),
        cmocka_unit_test(faults_show_until_they_expire),
        cmocka_unit_test(a_view_shows_how_time_goes_and_what_was_edited),
        cmocka_unit_test(lag_counts_from_the_highest_commit),
        cmocka_unit_test(a_program_that_refuses_appends_is_not_healthy),
        cmocka_unit_test(an_unknown_commit_index_does_not_stand_still),
        cmocka_unit_test(a_stale_leader_does_not_hide_newer_members),
        cmocka_unit_test(learners_do_not_count_for_the_quorum),
        cmocka_unit_test(joint_configuration_needs_both_halves),
        cmocka_unit_test(a_leader_needs_a_majority_of_both_halves),
        cmocka_unit_test(an_impossible_configuration_is_ignored),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
