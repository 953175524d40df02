/* SPDX-License-Identifier: MIT
 *
 * The dashboard's source of a running cluster: how it runs commands, which of them wait for each
 * other, and what it shows when the status table goes and comes. With the same table: what wakes a
 * command that follows a cluster.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "base/process.h"
#include "children/exit_watcher.h"
#include "shm/gate.h"
#include "spec/running.h"
#include "top/actions.h"
#include "top/live.h"
#include "top/plain.h"
#include "unit/clock_fixture.h"
#include "unit/files_fixture.h"
#include "unit/output_fixture.h"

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
    (void)state;
    temp_folder(paths.data);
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

/* Replaces the start of raftctl. The child prints its arguments. The command `fail` then exits with
 * 4, `hang` and `get` do not end, and `refuse` does not start. */
enum raft_error raft_spawn_self(const struct raft_spawn_self *self, struct raft_process *process,
                                char *why, size_t why_bytes)
{
    const char *verb = self->argv[3];
    if (strcmp(verb, "refuse") == 0) {
        snprintf(why, why_bytes, "no process");
        return RAFT_LIMIT;
    }
    process->pid = raft_spawn_worker(&process->ready);
    if (process->pid == 0) {
        for (char *const *word = self->argv + 1; *word != nullptr; word++) {
            dprintf(process->ready, "[%s]", *word);
        }
        while (strcmp(verb, "hang") == 0 || strcmp(verb, "get") == 0) {
            pause();
        }
        _exit(strcmp(verb, "fail") == 0 ? 4 : 0);
    }
    process->pidfd = raft_process_open(process->pid);
    assert_int_equal(fcntl(process->ready, F_SETFL, O_NONBLOCK), 0);
    return RAFT_OK;
}

/* Waits until a line starts or ends. */
static struct top_outcome await_outcome(const char *line, bool has_ended)
{
    struct top_outcome outcome;
    struct pollfd fds[TOP_SOURCE_FDS];
    while (!source.work(source.context, &outcome)) {
        size_t count = source.fds(source.context, fds);
        assert_true(count > 0 && poll(fds, count, -1) > 0);
    }
    assert_string_equal(outcome.command, line);
    assert_int_equal(outcome.has_ended, has_ended);
    return outcome;
}

static void a_line_ends_with_its_first_failed_step(void **state)
{
    static const struct {
        const char *line;
        const char *output; /* nullptr: it is cancelled */
        int exit_code;
        size_t skipped;
    } rows[] = {
        {"kill n1; fail 2; start n1; thaw", "[-c][test][fail][2]", 4, 2},
        {"raftctl put 'a b'; raftctl", "[-c][test][put][a b][-c][test][raftctl]", 0, 0},
        {"thaw; refuse; thaw", "no process\n", 126, 1},
        {"hang; thaw", nullptr, 128 + SIGTERM, 1},
    };
    (void)state;
    open_source();
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_true(source.run(source.context, rows[i].line, message, sizeof message));
    }
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)await_outcome(rows[i].line, false);
        if (rows[i].output == nullptr) {
            assert_true(source.run(source.context, "heal", message, sizeof message));
            source.cancel(source.context);
        }
        struct top_outcome end = await_outcome(rows[i].line, true);
        assert_int_equal(end.was_killed, rows[i].output == nullptr);
        assert_true(end.was_killed || strcmp(end.output, rows[i].output) == 0);
        assert_int_equal(end.exit_code, rows[i].exit_code);
        assert_int_equal(end.steps_skipped, rows[i].skipped);
    }
    assert_false(source.work(source.context, &(struct top_outcome){0})); /* "heal" is dropped. */
}

static void escape_ends_the_other_command_before_a_waiting_client(void **state)
{
    (void)state;
    assert_true(raft_shm_freeze(shm));
    open_source();
    assert_true(source.run(source.context, "get a", message, sizeof message));
    assert_true(source.run(source.context, "hang", message, sizeof message));
    assert_true(await_outcome("get a", false).is_beside);
    assert_false(await_outcome("hang", false).is_beside);
    source.cancel(source.context);
    assert_false(await_outcome("hang", true).is_beside);
    source.cancel(source.context);
    assert_true(await_outcome("get a", true).is_beside);
}

static void a_load_that_ends_by_itself_says_why_once(void **state)
{
    struct top_outcome outcome;
    struct pollfd fds[TOP_SOURCE_FDS];
    size_t count = 0;
    (void)state;
    open_source();
    source.toggle_load(source.context, "fail");
    read_source();
    assert_true(model.has_load);
    do {
        assert_true(count == 0 || poll(fds, count, -1) > 0);
        assert_false(source.work(source.context, &outcome));
        count = source.fds(source.context, fds);
    } while (count > 0);
    assert_true(source.has_changed(source.context));
    read_source();
    assert_false(model.has_load);
    assert_string_equal(model.notice, "load ended: [-c][test][fail]");
    model.notice[0] = '\0';
    read_source();
    assert_string_equal(model.notice, "");
}

static void a_change_is_read_at_once_only_in_a_frozen_cluster(void **state)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_COMMAND};
    (void)state;
    standing = 1000;
    open_source();
    (void)raft_shm_event_write(shm, 0, &event);
    assert_false(source.has_changed(source.context));
    standing++;
    assert_true(source.has_changed(source.context));
    assert_true(raft_shm_freeze(shm));
    read_source();
    assert_false(source.has_changed(source.context));
    (void)raft_shm_event_write(shm, 0, &event);
    assert_true(source.has_changed(source.context));
    standing = 0;
}

static void nothing_of_a_run_stays_when_its_table_is_replaced(void **state)
{
    (void)state;
    for (raft_id id = 1; id <= 2; id++) {
        const struct raft_shm_event won = {
            .type = RAFT_SHM_EVENT_ROLE, .node = id, .role = {.to = RAFT_ROLE_LEADER, .term = id}};
        (void)raft_shm_event_write(shm, 0, &won);
    }
    (void)raft_shm_event_write(
        shm, 0,
        &(struct raft_shm_event){.type = RAFT_SHM_EVENT_FREEZE, .freeze.state = RAFT_SHM_FROZEN});
    open_source();
    assert_true(model.timeline.failovers.count == 1 && model.frozen_since != 0);
    source.toggle_load(source.context, "hang");
    model.tagged[0] = 7;
    top_model_ask_force(&model, "kill n7", "no quorum");
    remove_table();
    create_table();
    (void)raft_shm_event_write(shm, 0, &(struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND});
    read_source();
    assert_int_equal(model.log.order, 1);
    assert_true(model.timeline.failovers.count == 0 && model.frozen_since == 0);
    assert_null(raft_timeline_find(&model.timeline, 2));
    assert_true(model.tagged[0] == 0 && model.mode == TOP_MODE_NODES && !model.has_load);
}

static void the_page_of_a_log_has_its_end(void **state)
{
    char path[PATH_MAX];
    (void)state;
    raft_paths_node_log(&paths, 7, path, sizeof path);
    top_tail_show(&paths, 7, &model);
    assert_non_null(strstr(model.text.bytes, "n7.log: No such file"));
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    top_tail_show(&paths, 7, &model);
    assert_non_null(strstr(model.text.bytes, "(empty: "));
    assert_true(fputs("first\n", file) >= 0 && fflush(file) == 0);
    top_tail_show(&paths, 7, &model);
    assert_string_equal(model.text.bytes, "first\n");
    assert_true(fprintf(file, "%*s", TOP_TEXT_BYTES, "last\n") > 0 && fclose(file) == 0);
    top_tail_show(&paths, 7, &model);
    assert_int_equal(unlink(path), 0);
    assert_string_equal(strrchr(model.text.bytes, ' '), " last\n");
    assert_true(model.mode == TOP_MODE_TEXT && model.text.scroll > 0);
}

/* A cluster that goes down after the start of `top -n` has the exit code of a stopped one. */
static void plain_frames_tell_that_the_cluster_is_gone(void **state)
{
    struct top_frame frame = {.width = 0};
    char spec[PATH_MAX];
    (void)state;
    open_source();
    remove_table();
    raft_paths_spec(&paths, spec, sizeof spec);
    model.mode = TOP_MODE_NODES;
    assert_int_equal(setenv("COLUMNS", "90", 1) + setenv("LINES", "20", 1), 0);
    for (int is_deleted = 0; is_deleted < 2; is_deleted++) {
        assert_int_equal(is_deleted ? unlink(spec) : symlink("/dev/null", spec), 0);
        output_begin();
        int code = top_plain_run(&source, &model, &frame, 1, 0);
        output_end();
        assert_int_equal(code, EXIT_NOT_RUNNING);
        assert_true(frame.width == 90 && frame.height == 20);
        assert_int_equal(model.is_deleted, is_deleted);
    }
    top_frame_finish(&frame);
    create_table();
}

/* A source whose first read takes long, as in a long run. It then awaits one answer. */
static struct {
    uint32_t reads;
    bool has_answer;
} slow;

static void read_slowly(void *context, const struct top_needs *needs, struct top_model *read)
{
    (void)context, (void)needs;
    if (slow.reads++ == 0) {
        standing += 10;
    }
    snprintf(read->notice, sizeof read->notice, "%s", slow.has_answer ? "answered" : "waiting");
}

static size_t list_awaited(void *context, struct pollfd fds[TOP_SOURCE_FDS])
{
    (void)context;
    fds[0] = (struct pollfd){.fd = STDOUT_FILENO, .events = POLLOUT};
    return slow.has_answer ? 0 : 1;
}

static bool take_answer(void *context, struct top_outcome *outcome)
{
    (void)context, (void)outcome;
    slow.has_answer = true;
    return false;
}

static void a_plain_frame_has_its_details_after_a_slow_first_read(void **state)
{
    const struct top_source late = {.read = read_slowly, .fds = list_awaited, .work = take_answer};
    struct top_frame frame = {.width = 0};
    (void)state;
    top_model_init(&model, "test", false);

    standing = 1000;
    output_begin();
    int code = top_plain_run(&late, &model, &frame, 1, 0);
    output_end();
    standing = 0;

    assert_int_equal(code, EXIT_DONE);
    expect_output("answered");
    top_frame_finish(&frame);
}

/* Ends a process that the view shows as alive, after the watcher has seen it or before. The wait
 * has no time limit: only the watcher ends it. */
static void expect_ring(struct exit_watcher *watcher, uint32_t *pid, uint64_t *ticks, bool is_seen)
{
    int fd = -1;
    char state;
    pid_t child = raft_spawn_worker(&fd);
    if (child == 0) {
        for (;;) {
            pause();
        }
    }
    *pid = (uint32_t)child;
    assert_true(raft_process_read_state(child, &state, ticks));
    uint32_t bell = raft_shm_bell(shm);
    if (is_seen) {
        exit_watcher_update(watcher, &model.view);
    }
    assert_int_equal(raft_shm_bell(shm), bell);
    assert_true(kill(child, SIGKILL) == 0 && waitpid(child, nullptr, 0) == child && close(fd) == 0);
    exit_watcher_update(watcher, &model.view);
    while (raft_shm_bell(shm) == bell) {
        (void)exit_watcher_wait(watcher, shm, bell, UINT64_MAX);
    }
}

static void the_end_of_a_process_or_of_the_reader_wakes_a_command(void **state)
{
    struct raft_view *view = &model.view;
    struct raft_shm_service *service = &view->nodes[0].service;
    int ends[2];
    int out = dup(STDOUT_FILENO);
    (void)state;
    assert_true(fflush(stdout) == 0 && pipe(ends) == 0 && dup2(ends[1], STDOUT_FILENO) >= 0);
    struct exit_watcher *watcher = exit_watcher_start(&paths);
    *view = (struct raft_view){.nodes_count = 1, .nodes = {{.process = RAFT_SHM_PROCESS_PAUSED}}};
    for (int round = 0; round < 3; round++) { /* The node is started again. */
        expect_ring(watcher, &service->pid, &service->start_ticks, round != 1);
    }
    view->supervised = true;
    expect_ring(watcher, &view->cluster.supervisor_pid, &view->cluster.supervisor_start_ticks,
                true);
    uint32_t bell = raft_shm_bell(shm);
    bool goes_on =
        exit_watcher_wait(watcher, shm, bell, 0) && exit_watcher_wait(nullptr, shm, bell, 0);
    close(ends[0]);
    while (exit_watcher_wait(watcher, shm, bell, UINT64_MAX)) {
    }
    bool goes_on_without_thread = exit_watcher_wait(nullptr, shm, bell, 0);
    exit_watcher_stop(&watcher);
    assert_true(dup2(out, STDOUT_FILENO) >= 0 && close(out) == 0 && close(ends[1]) == 0);
    assert_true(goes_on && !goes_on_without_thread);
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
        cmocka_unit_test_setup_teardown(a_line_ends_with_its_first_failed_step, set_up, tear_down),
        cmocka_unit_test_setup_teardown(escape_ends_the_other_command_before_a_waiting_client,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_load_that_ends_by_itself_says_why_once, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_change_is_read_at_once_only_in_a_frozen_cluster, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(nothing_of_a_run_stays_when_its_table_is_replaced, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_page_of_a_log_has_its_end, set_up, tear_down),
        cmocka_unit_test(a_plain_frame_has_its_details_after_a_slow_first_read),
        cmocka_unit_test_setup_teardown(plain_frames_tell_that_the_cluster_is_gone, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_end_of_a_process_or_of_the_reader_wakes_a_command,
                                        set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
