/* SPDX-License-Identifier: MIT
 *
 * The dashboard's source of a running cluster: which commands wait for each other, and its time
 * when the status table goes and comes.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "base/process.h"
#include "clock_fixture.h"
#include "shm/gate.h"
#include "spec/running.h"
#include "top/actions.h"
#include "top/live.h"

#define SECOND UINT64_C(1000000000)

static struct raft_running running;
static struct raft_paths paths = {.name = "test", .running = &running};
static struct raft_shm *shm;
static struct top_live *live;
static struct top_source source;
static struct top_model model;
static char message[256];

/* This process is the supervisor. */
static void create_table(void)
{
    struct raft_shm_cluster cluster = {.cluster = 1, .supervisor_pid = (uint32_t)getpid()};
    char state;
    struct stat file;
    assert_true(raft_process_read_state(getpid(), &state, &cluster.supervisor_start_ticks));
    assert_int_equal(raft_shm_create(running.table, 1, &shm, message, sizeof message), RAFT_OK);
    raft_shm_cluster_write(shm, &cluster);
    raft_shm_service_write(shm, 0, &(struct raft_shm_service){.id = 7});
    assert_int_equal(stat(running.table, &file), 0);
    running.device = file.st_dev;
    running.inode = file.st_ino;
}

static void remove_table(void)
{
    raft_shm_close(&shm);
    assert_int_equal(unlink(running.table), 0);
}

static void read_source(void)
{
    source.read(source.context, &(struct top_needs){.held = false}, &model);
}

static void open_source(void)
{
    top_live_close(&live);
    assert_int_equal(top_live_open(&paths, &live, &source, message, sizeof message), RAFT_OK);
    read_source();
}

static int set_up(void **state)
{
    const char *folder = getenv("TMPDIR");
    (void)state;
    snprintf(paths.data, sizeof paths.data, "%s/top_live.XXXXXX", folder != NULL ? folder : "/tmp");
    assert_non_null(mkdtemp(paths.data));
    snprintf(running.run, sizeof running.run, "%s", paths.data);
    snprintf(running.table, sizeof running.table, "%.*s/table", PATH_MAX - 8, paths.data);
    create_table();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    top_live_close(&live);
    remove_table();
    return rmdir(paths.data);
}

/* Fills the queue of the commands that run in order. Only a line that runs beside them is accepted
 * then. No command is started. */
static bool runs_beside(const char *line)
{
    open_source();
    for (int i = 0; i < TOP_ACTIONS_WAITING; i++) {
        assert_true(source.run(source.context, "kill n1", message, sizeof message));
    }
    return source.run(source.context, line, message, sizeof message);
}

static void only_clients_of_a_frozen_cluster_run_beside_other_commands(void **state)
{
    static const char *const clients[] = {"put a 1",        "get a",         "del a",
                                          "cas a 1 2",      "bank credit 1", "queue ls",
                                          "\tput a '1; 2'", "raftctl get a"};
    static const char *const others[] = {"step", "puts a", "pu a", "put a 1; step", "raftctl thaw"};
    (void)state;
    for (int is_frozen = 0; is_frozen < 2; is_frozen++) {
        for (size_t i = 0; i < sizeof clients / sizeof clients[0]; i++) {
            assert_int_equal(runs_beside(clients[i]), is_frozen);
        }
        for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
            assert_false(runs_beside(others[i]));
        }
        assert_int_equal(raft_shm_freeze(shm), !is_frozen);
    }
}

/* The ages of events are differences to this time. */
static void the_time_goes_on_while_the_table_is_gone(void **state)
{
    (void)state;
    open_source();
    standing = 1000;
    for (int round = 0; round < 2; round++) {
        uint64_t before = top_live_time(live);
        remove_table();
        for (uint64_t seconds = 1; seconds <= 3; seconds++) {
            read_source();
            standing++;
            assert_true(model.gone);
            assert_int_equal(top_live_time(live), before + seconds * SECOND);
        }
        create_table();
        read_source();
        assert_false(model.gone);
    }
    standing = 0;
}

static void lead_first_term(raft_id id)
{
    raft_shm_service_write(shm, 0, &(struct raft_shm_service){.id = id, .incarnation = id});
    raft_shm_node_write(
        shm, 0,
        &(struct raft_shm_node){
            .id = id, .incarnation = id, .written = 1, .role = RAFT_ROLE_LEADER, .term = 1});
}

/* A file system may give the inode of a deleted table to the next one. */
static void the_checks_begin_anew_after_the_table_was_gone(void **state)
{
    char aside[PATH_MAX + 8];
    (void)state;
    snprintf(aside, sizeof aside, "%s.aside", running.table);
    lead_first_term(1);
    open_source();
    assert_int_equal(rename(running.table, aside), 0);
    read_source();
    lead_first_term(2);
    assert_int_equal(rename(aside, running.table), 0);
    read_source();
    assert_int_equal(top_model_failure(&model), RAFT_LIVE_COUNT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_clients_of_a_frozen_cluster_run_beside_other_commands,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_time_goes_on_while_the_table_is_gone, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_checks_begin_anew_after_the_table_was_gone, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
