/* SPDX-License-Identifier: MIT
 *
 * Finding a running cluster: its processes, the file data/running, its locks and its ports. Shells
 * with the command lines of nodes and supervisors stand in for them.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/process.h"
#include "base/text.h"
#include "shm/shm.h"
#include "spec/data_copy.h"
#include "spec/lock.h"
#include "spec/processes.h"
#include "spec/reserve.h"
#include "spec/running.h"
#include "spec/spec.h"
#include "supervisor/spawn.h"
#include "supervisor/supervisor.h"
#include "unit/files_fixture.h"

/* Says that it runs, and waits until the test closes the pipe. */
#define WAIT "echo ok >&3; exec 3>&-; read -r _ <&4"

static char root[64];
static char message[2 * PATH_MAX];
static struct raft_paths paths; /* of the cluster demo */
static struct raft_paths other; /* of its copy */
static struct raft_spec spec;
static struct raft_process started[16];
static int started_count;
static int life[2]; /* the pipe that the processes read */

static void shell(const char *command)
{
    assert_int_equal(system(command), 0);
}

static int set_up(void **state)
{
    const struct raft_spec_options options = {.name = "demo", .nodes = 1};
    (void)state;
    temp_folder(root);
    assert_int_equal(setenv("RAFTCTL_HOME", root, 1) | chdir(root) | pipe2(life, O_CLOEXEC), 0);
    assert_int_equal(raft_paths_for("demo", &paths, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_paths_for("other", &other, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_paths_make(&paths, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_spec_make(&options, &spec, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_spec_write("data/demo/cluster.json", &spec, message, 256), RAFT_OK);
    shell("cp -r data/demo data/other");
    write_file("supervise", WAIT);
    return 0;
}

static void end_all(void)
{
    for (; started_count > 0; close(started[started_count].pidfd)) {
        raft_spawn_kill(started[--started_count].pidfd);
    }
}

static int tear_down(void **state)
{
    (void)state;
    close(life[0]);
    close(life[1]);
    end_all();
    return chdir("/") | remove_tree(root);
}

/* Starts a shell with this command line. It keeps the file `held` open. */
static const struct raft_process *start(char *const *argv, const char *log, const char *held)
{
    struct raft_process *process = &started[started_count++];
    const int fds[] = {life[0], open(held, O_RDONLY | O_CLOEXEC)};
    const struct raft_spawn how = {"/bin/sh", argv, log, fds, 2};
    assert_int_equal(raft_spawn_child(&how, process, message, sizeof message), RAFT_OK);
    raft_spawn_read_ready(process->ready, -1, message, sizeof message);
    assert_string_equal(message, "ok");
    assert_int_equal(close(fds[1]) | close(process->ready), 0);
    return process;
}

static const struct raft_process *start_node(char *id, const char *folder, const char *log,
                                             char *script)
{
    char path[PATH_MAX + 16];
    char table[96];
    snprintf(path, sizeof path, "%s/cluster.json", folder);
    snprintf(table, sizeof table, "%s/far/table", root);
    return start((char *[]){"raftnode", "-c", script, "--spec", path, "--id", id, "--incarnation",
                            id, "--table", table, nullptr},
                 log, access(table, F_OK) == 0 ? table : "/");
}

static const struct raft_process *start_supervisor(char *name, const char *log, const char *held)
{
    return start((char *[]){"raftctl", "supervise", "--cluster", name, nullptr}, log, held);
}

static void only_the_processes_of_the_cluster_are_found_and_ended(void **state)
{
    struct raft_cluster_process list[RAFT_PROCESSES_MAX];
    (void)state;
    const struct raft_process *n12 = start_node("12", paths.data, "log", "trap '' TERM; " WAIT);
    const struct raft_process *n3 = start_node("3", "/moved", "data/demo/log", WAIT);
    const struct raft_process *supervisor = start_supervisor("demo", "data/demo/log", "/");
    const struct raft_process *foreign = start_node("4", other.data, "data/other/log", WAIT);
    start_supervisor("demo", "data/other/log", "/");
    start_supervisor("other", "data/demo/log", "/");
    start((char *[]){"raftnode", "-c", WAIT, "--spec", "/a", "--id", "5", nullptr}, "data/demo/log",
          "/");
    start(
        (char *[]){"less", "-c", WAIT, "--spec", "/a", "--id", "6", "--incarnation", "6", nullptr},
        "data/demo/log", "/");
    assert_int_equal(kill(n3->pid, SIGSTOP), 0);
    assert_int_equal(raft_processes_find(&paths, list), 3);
    assert_true(list[0].id == 0 && list[0].pid == (uint32_t)supervisor->pid);
    assert_true(list[1].id == 3 && list[1].pid == (uint32_t)n3->pid);
    assert_true(list[2].id == 12 && list[2].start_ticks == n12->start_ticks);

    assert_int_equal(raft_processes_end(&paths, 1), 0);
    assert_int_equal(raft_processes_find(&paths, list), 0);
    assert_int_equal(raft_process_state(n12->pid, n12->start_ticks), 0);
    assert_int_not_equal(raft_process_state(foreign->pid, foreign->start_ticks), 0);
}

static void the_fork_of_a_node_is_no_node(void **state)
{
    struct raft_cluster_process list[RAFT_PROCESSES_MAX];
    (void)state;
    const struct raft_process *node =
        start_node("1", paths.data, "log", "(" WAIT ") & exec 3>&-; wait");
    assert_int_equal(raft_processes_find(&paths, list), 1);
    assert_int_equal(list[0].pid, node->pid);
    assert_int_equal(write(life[1], "\n", 1), 1);
    assert_int_equal(waitid(P_PID, (id_t)node->pid, &(siginfo_t){0}, WEXITED | WNOWAIT), 0);
}

static void a_running_cluster_with_the_same_id_is_the_original(void **state)
{
    char folder[PATH_MAX];
    (void)state;
    raft_data_write_path(&paths);
    raft_data_write_path(&other);
    start_node("1", paths.data, "data/demo/log", WAIT);
    assert_false(raft_data_is_copy(&paths, folder));
    assert_true(raft_data_is_copy(&other, folder));
    assert_true(raft_file_is_same(folder, paths.data));
    assert_false(raft_processes_find_twin(&other, spec.cluster + 1, folder));
    assert_string_equal(folder, "");
}

/* The paths are below the root; one of the table that begins with /proc is whole. */
static void expect_found(const struct raft_paths *cluster, const char *table, const char *sockets)
{
    char path[PATH_MAX];
    raft_paths_table(cluster, path, sizeof path);
    assert_string_equal(path + (strncmp(path, "/proc/", 6) == 0 ? 0 : strlen(root)), table);
    raft_paths_node_socket(cluster, 12, path, sizeof path);
    snprintf(message, sizeof message, "%s%s/n12.sock", root, sockets);
    assert_string_equal(path, message);
}

static void the_record_counts_for_its_own_folder_and_table(void **state)
{
    static struct raft_running running;
    struct stat table;
    char by_descriptor[32];
    (void)state;
    shell("mkdir far && touch far/table far/ctl");
    const struct raft_process *supervisor = start_supervisor("hidden", "log", "far/table");
    assert_int_equal(stat("far/table", &table), 0);
    running = (struct raft_running){.pid = (uint32_t)supervisor->pid,
                                    .start_ticks = supervisor->start_ticks,
                                    .device = table.st_dev,
                                    .inode = table.st_ino};
    snprintf(running.run, sizeof running.run, "%s/far", root);
    snprintf(running.sockets, sizeof running.sockets, "%s/far", root);
    assert_int_equal(raft_running_write(&paths, &running, message, sizeof message), RAFT_OK);
    shell("cp data/demo/running data/other && touch data/demo/ctl");
    expect_found(&paths, "/far/table", "/far");
    expect_found(&other, "/data/other/table", "/data/other/stopped");
    shell("rm far/* && touch far/table");
    snprintf(by_descriptor, sizeof by_descriptor, "/proc/%d/fd/5", (int)supervisor->pid);
    expect_found(&paths, by_descriptor, "/data/demo");
    running.start_ticks++; /* Its pid was reused. */
    assert_int_equal(raft_running_write(&paths, &running, message, sizeof message), RAFT_OK);
    expect_found(&paths, "/data/demo/table", "/data/demo/stopped");
    raft_running_forget(&paths);
    assert_int_equal(access("data/demo/running", F_OK), -1);
}

static void without_a_record_a_node_names_the_table(void **state)
{
    char by_descriptor[32];
    (void)state;
    shell("mkdir far && touch far/table");
    const struct raft_process *node = start_node("1", paths.data, "log", WAIT);
    expect_found(&paths, "/far/table", "/data/demo");
    shell("rm far/table && touch far/table");
    snprintf(by_descriptor, sizeof by_descriptor, "/proc/%d/fd/5", (int)node->pid);
    expect_found(&paths, by_descriptor, "/data/demo");
}

static void a_table_is_left_if_it_is_of_this_cluster_and_unused(void **state)
{
    struct raft_shm *shm = nullptr;
    struct raft_shm_cluster cluster = {.cluster = spec.cluster + 1};
    (void)state;
    assert_false(raft_running_is_left(&paths));
    assert_int_equal(raft_shm_create("run/demo/table", 1, &shm, message, 256), RAFT_OK);
    raft_shm_cluster_write(shm, &cluster);
    assert_false(raft_running_is_left(&paths));
    cluster.cluster--;
    raft_shm_cluster_write(shm, &cluster);
    assert_true(raft_running_is_left(&paths));
    for (int uses = 0; uses <= 1; uses++) {
        const struct raft_process *process =
            start_supervisor("a", "log", uses ? "run/demo/table" : "/");
        struct raft_shm_service node = {.pid = (uint32_t)process->pid,
                                        .start_ticks = process->start_ticks};
        cluster.supervisor_pid = node.pid;
        cluster.supervisor_start_ticks = node.start_ticks;
        raft_shm_cluster_write(shm, &cluster);
        assert_int_equal(raft_running_is_left(&paths), !uses);
        cluster.supervisor_pid = 0;
        raft_shm_cluster_write(shm, &cluster);
        raft_shm_service_write(shm, RAFT_NODES_MAX - 1, &node);
        assert_int_equal(raft_running_is_left(&paths), !uses);
        assert_true(raft_running_has_nodes(shm, nullptr));
        end_all();
        assert_false(raft_running_has_nodes(shm, nullptr));
    }
    raft_shm_close(&shm);
}

static void a_lock_shows_a_supervisor_that_proc_does_not(void **state)
{
    int lock = -1;
    int second = -1;
    (void)state;
    raft_data_write_path(&paths);
    assert_int_equal(raft_running_exclude(&paths, &lock, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_lock_take("data/demo/lock", &second, message, 256), RAFT_BUSY);
    assert_int_equal(second, -1);
    assert_false(raft_running_is_hidden(&paths)); /* Only a supervisor also has a record. */
    shell("touch data/demo/running");
    assert_true(raft_running_is_hidden(&paths));

    /* Like this process, a supervisor that is being killed has the lock, but no such command. */
    char letter;
    struct raft_running ending = {.run = "/", .sockets = "/", .pid = (uint32_t)getpid()};
    assert_true(raft_process_read_state(getpid(), &letter, &ending.start_ticks));
    assert_int_equal(raft_running_write(&paths, &ending, message, sizeof message), RAFT_OK);
    assert_false(raft_running_is_hidden(&paths));
    shell(": > data/demo/running");

    shell("rm -r data/other && cp -al data/demo data/other");
    assert_false(raft_running_is_hidden(&other));
    assert_int_equal(raft_running_exclude(&other, &second, message, sizeof message), RAFT_OK);
    assert_true(raft_running_is_hidden(&paths));
    start_supervisor("demo", "data/demo/log", "/");
    assert_false(raft_running_is_hidden(&paths));
    end_all();
    assert_int_equal(close(lock) | close(second), 0);
    assert_false(raft_running_is_hidden(&paths));
}

static void a_daemon_gets_its_options_and_reports_why_it_did_not_start(void **state)
{
    static const struct {
        const char *script;
        struct raft_supervisor_start start;
        enum raft_error error;
        const char *message;
    } rows[] = {{"echo error $* >&3",
                 {.start_all = true, .frozen = true, .sockets = life, .sockets_count = 1},
                 RAFT_IO,
                 "--cluster demo --ready-fd 3 --sockets 1 --start-all --frozen"},
                {"echo busy $7 $8 >&3", {.frozen = true}, RAFT_BUSY, "--frozen"},
                {"echo why", {.frozen = false}, RAFT_IO, "it exited without a message"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        write_file("supervise", rows[i].script);
        assert_int_equal(raft_supervisor_spawn(&paths, "/bin/sh", &rows[i].start, message, 256),
                         rows[i].error);
        assert_string_equal(message, rows[i].message);
    }
    shell("grep -qx why data/demo/supervisor.log");
}

static void a_reserved_port_is_taken_for_its_protocol(void **state)
{
    struct raft_spec_node *node = &spec.nodes[0];
    struct raft_endpoint next = node->endpoint;
    (void)state;
    next.port++;
    for (enum raft_reserve what = 0; what <= RAFT_RESERVE_HTTP; what++) {
        int fd = -1;
        int second = -1;
        assert_true(raft_reserve_is_free(node->endpoint.host, node->endpoint.port));
        assert_int_equal(raft_reserve_port(what, &node->endpoint, &fd, message, 256), RAFT_OK);
        assert_false(raft_reserve_is_free(node->endpoint.host, node->endpoint.port));
        assert_true(raft_reserve_is(what, fd, &node->endpoint) &&
                    !raft_reserve_is(what, fd, &next));
        assert_int_equal(raft_reserve_is(RAFT_RESERVE_UDP, fd, &node->endpoint), what == 0);
        raft_reserve_share(what, fd, true);
        assert_int_equal(raft_reserve_port(what, &node->endpoint, &second, message, 256),
                         what == RAFT_RESERVE_UDP ? RAFT_BUSY : RAFT_OK);
        raft_file_close(&second);
        raft_reserve_share(what, fd, false);
        assert_int_equal(raft_reserve_port(what, &node->endpoint, &second, message, 256),
                         RAFT_BUSY);
        assert_int_equal(close(fd), 0);
    }
    assert_ptr_equal(raft_reserve_endpoint(RAFT_RESERVE_TCP, RAFT_TRANSPORT_TCP, node),
                     &node->endpoint);
    assert_ptr_equal(raft_reserve_endpoint(RAFT_RESERVE_HTTP, RAFT_TRANSPORT_TCP, node),
                     &node->http);
    assert_null(raft_reserve_endpoint(RAFT_RESERVE_UDP, RAFT_TRANSPORT_TCP, node));
    assert_null(raft_reserve_endpoint(RAFT_RESERVE_TCP, RAFT_TRANSPORT_UDP, node));
    node->http.port = 0;
    assert_null(raft_reserve_endpoint(RAFT_RESERVE_HTTP, RAFT_TRANSPORT_UDP, node));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

/* `up` goes on with the same description, so a server must not get another port. */
static void a_server_keeps_a_port_that_is_taken(void **state)
{
    struct raft_spec_node *node = &spec.nodes[0];
    struct raft_spec_sockets held = {.count = 0};
    (void)state;
    node->endpoint.port = node->http.port = 0;
    assert_int_equal(
        raft_spec_complete(&spec, &(struct raft_spec_ports){.sockets = &held}, message, 256),
        RAFT_OK);
    uint16_t port = node->server.ports[0] = node->endpoint.port;
    node->endpoint.port = node->http.port = 0;
    snprintf(spec.program, sizeof spec.program, "env {port}");
    snprintf(spec.recipe, sizeof spec.recipe, "{}");
    assert_int_equal(raft_spec_complete(&spec, &(struct raft_spec_ports){0}, message, 256),
                     RAFT_BUSY);
    assert_non_null(strstr(message, "is in use: stop the program that uses it"));
    assert_int_equal(node->server.ports[0], port);
    raft_spec_sockets_close(&held);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(only_the_processes_of_the_cluster_are_found_and_ended),
        CASE(the_fork_of_a_node_is_no_node),
        CASE(a_running_cluster_with_the_same_id_is_the_original),
        CASE(the_record_counts_for_its_own_folder_and_table),
        CASE(without_a_record_a_node_names_the_table),
        CASE(a_table_is_left_if_it_is_of_this_cluster_and_unused),
        CASE(a_lock_shows_a_supervisor_that_proc_does_not),
        CASE(a_daemon_gets_its_options_and_reports_why_it_did_not_start),
        CASE(a_reserved_port_is_taken_for_its_protocol),
        CASE(a_server_keeps_a_port_that_is_taken),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
