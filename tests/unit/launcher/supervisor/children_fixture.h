/* SPDX-License-Identifier: MIT
 *
 * The state of a supervisor without its loop. The test calls its parts and sets its clock.
 *
 * Ids, slots and positions all differ. The program of the nodes is missing, so each start fails.
 * run() gives a node a process that blocks all signals, so that the test can read which ones came.
 */
#ifndef RAFT_TESTS_UNIT_CHILDREN_FIXTURE_H
#define RAFT_TESTS_UNIT_CHILDREN_FIXTURE_H

#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "base/text.h"
#include "shm/gate.h"
#include "supervisor/children.h"
#include "supervisor/members.h"
#include "supervisor/ports.h"
#include "supervisor/requests.h"
#include "supervisor/supervisor_setup.h"
#include "unit/clock_fixture.h"
#include "unit/files_fixture.h"

enum { NODES = 4 };
static const raft_id node_ids[NODES] = {2, 5, 7, 8};
static const uint32_t node_slots[NODES] = {3, 0, 4, 1};

static struct raft_supervisor supervisor;
static struct raft_supervisor_options options;
static struct raft_shm_cursor cursor;
static char root[64];
static char message[1024];
static int client;                     /* connected to the supervisor's control server */
static int exit_pipes[RAFT_NODES_MAX]; /* by slot: the process reads its exit code here */

static inline struct raft_child *child_of(raft_id id)
{
    return raft_child_find(&supervisor, id);
}

static inline void pass(long ms)
{
    standing += (standing_ms + ms) / 1000;
    standing_ms = (standing_ms + ms) % 1000;
}

/* Runs a command of the shell in the data folder. */
static inline void shell(const char *command)
{
    char line[512];
    raft_text_format(line, sizeof line, "cd %s && %s", supervisor.paths.data, command);
    assert_int_equal(system(line), 0);
}

static inline void make_nodes(void)
{
    static struct raft_spec_sockets sockets;
    const struct raft_spec_options wanted = {.name = "demo", .nodes = NODES, .sockets = &sockets};
    struct raft_spec *spec = &supervisor.spec;
    assert_int_equal(raft_spec_make(&wanted, spec, message, sizeof message), RAFT_OK);
    spec->next_id = 9;
    for (size_t i = 0; i < NODES; i++) {
        struct raft_spec_sockets own = {2, {sockets.fds[2 * i], sockets.fds[2 * i + 1]}};
        spec->nodes[i].id = spec->nodes[i].endpoint.id = spec->founders[i] = node_ids[i];
        spec->nodes[i].slot = node_slots[i];
        supervisor.faults.ids[node_slots[i]] = supervisor.breaks.ids[node_slots[i]] = node_ids[i];
        raft_ports_take(&supervisor, raft_child_make(&supervisor, &spec->nodes[i]), &own);
        assert_int_equal(raft_child_mark_new(&supervisor, node_ids[i], message, 256), RAFT_OK);
    }
}

static inline int set_up(void **state)
{
    int ends[2];
    (void)state;
    standing = 1000;
    standing_ms = 0;
    temp_folder(root);
    assert_int_equal(setenv("RAFTCTL_HOME", root, 1), 0);
    options = (struct raft_supervisor_options){.raftnode = "/none/raftnode"};
    memset(&supervisor, 0, sizeof supervisor);
    supervisor.options = &options;
    supervisor.shm = raft_shm_private(1);
    raft_shm_clock_write(supervisor.shm,
                         &(struct raft_shm_clock){1, UINT64_C(1) << 32, raft_clock_ns(), 1000000});
    raft_faults_init(&supervisor.faults);
    raft_breaks_init(&supervisor.breaks);
    assert_int_equal(raft_paths_for("demo", &supervisor.paths, message, 256), RAFT_OK);
    assert_int_equal(raft_paths_make_data(&supervisor.paths, message, 256), RAFT_OK);
    supervisor.paths.running = &supervisor.running;
    memcpy(supervisor.running.run, supervisor.paths.data, PATH_MAX);
    memcpy(supervisor.running.sockets, supervisor.paths.data, PATH_MAX);
    make_nodes();
    assert_int_equal(raft_control_server_open(nullptr, raft_request_start, &supervisor,
                                              &supervisor.server, message, sizeof message),
                     RAFT_OK);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends), 0);
    raft_control_server_add(supervisor.server, ends[0]);
    client = ends[1];
    cursor = (struct raft_shm_cursor){.next = 1};
    return 0;
}

static inline int tear_down(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < supervisor.children_count; i++) {
        if (supervisor.children[i].process.pidfd >= 0) {
            raft_spawn_kill(supervisor.children[i].process.pidfd);
        }
    }
    raft_control_server_free(&supervisor.server, 0);
    raft_shm_close(&supervisor.shm);
    raft_process_close(STDERR_FILENO + 1, INT_MAX);
    return remove_tree(root);
}

/* Gives a node a new process, which is up. */
static inline struct raft_child *run(raft_id id)
{
    struct raft_child *child = child_of(id);
    sigset_t all;
    sigset_t former;
    int ends[2];
    sigfillset(&all);
    assert_int_equal(pipe2(ends, O_CLOEXEC) | sigprocmask(SIG_BLOCK, &all, &former), 0);
    pid_t pid = fork();
    if (pid == 0) {
        uint8_t code = 0;
        _exit(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && read(ends[0], &code, 1) == 1 ? code : 1);
    }
    assert_int_equal(close(ends[0]) | sigprocmask(SIG_SETMASK, &former, nullptr), 0);
    exit_pipes[child->slot] = ends[1];
    child->process = (struct raft_process){pid, raft_process_open(pid), .ready = -1};
    assert_true(pid > 0 && child->process.pidfd >= 0);
    child->state = RAFT_SHM_PROCESS_UP;
    child->desired_up = child->ours = true;
    child->end_asked = false;
    child->failure[0] = 0;
    child->deadline = 0;
    child->ready_since = raft_clock_ms();
    child->incarnation = (uint64_t)pid;
    return child;
}

/* Waits for the end of the process, and tells the supervisor. */
static inline void reap(struct raft_child *child)
{
    assert_int_equal(poll(&(struct pollfd){child->process.pidfd, POLLIN, 0}, 1, 60000), 1);
    raft_child_ended(&supervisor, child);
}

static inline void end_with(struct raft_child *child, uint8_t code)
{
    assert_int_equal(write(exit_pipes[child->slot], &code, 1), 1);
    reap(child);
}

static inline bool has_got(const struct raft_child *child, int signal)
{
    char text[4096];
    snprintf(text, sizeof text, "/proc/%d/status", (int)child->process.pid);
    assert_true(raft_file_read(text, text, sizeof text) > 0);
    return (strtoull(strstr(text, "ShdPnd:") + strlen("ShdPnd:"), nullptr, 16) >> (signal - 1) & 1);
}

/* Publishes a record as the node's present process. */
static inline void publish(raft_id id, struct raft_shm_node record)
{
    record.id = id;
    record.incarnation = child_of(id)->incarnation;
    record.written = 1;
    raft_shm_node_write(supervisor.shm, child_of(id)->slot, &record);
}

static inline void skip_events(void)
{
    cursor.next = raft_shm_seq(supervisor.shm) + 1;
}

static inline struct raft_shm_event expect_event(uint32_t type, uint32_t change, raft_id node)
{
    struct raft_shm_event event;
    assert_true(raft_shm_event_next(supervisor.shm, &cursor, &event));
    assert_int_equal(event.type, type);
    assert_int_equal(event.data.change, change);
    assert_int_equal(event.node, node);
    return event;
}

static inline void expect_no_event(void)
{
    assert_int_equal(raft_shm_seq(supervisor.shm) + 1, cursor.next);
}

static inline void replace_all(char *text, char former, char letter)
{
    for (char *at = strchr(text, former); at != nullptr; at = strchr(at, former)) {
        *at = letter;
    }
}

static inline void serve(void)
{
    while (poll(&(struct pollfd){raft_control_server_fd(supervisor.server), POLLIN, 0}, 1, 0) > 0) {
        raft_control_server_run(supervisor.server);
    }
}

/* Sends a request. Here and in answers, ' stands for ". */
static inline void ask(const char *fields)
{
    char line[512];
    raft_text_format(line, sizeof line, "{'verb': %s}\n", fields);
    replace_all(line, '\'', '"');
    assert_int_equal(write(client, line, strlen(line)), strlen(line));
    serve();
}

/* The answer must contain `part`; nullptr: there must be none yet. It stays in `message`. */
static inline void expect_answer(const char *part)
{
    raft_requests_answer(&supervisor);
    serve();
    ssize_t got = read(client, message, sizeof message - 1);
    message[got > 0 ? got : 0] = 0;
    replace_all(message, '"', '\'');
    if (part != nullptr ? strstr(message, part) == nullptr : got > 0) {
        fail_msg("expected %s\ngot %s", part != nullptr ? part : "no answer", message);
    }
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

#endif
