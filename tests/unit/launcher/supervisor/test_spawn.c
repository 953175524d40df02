/* SPDX-License-Identifier: MIT
 *
 * A new program gets its sockets at fixed descriptors, whatever their numbers were in the parent.
 */
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/process.h"
#include "supervisor/spawn.h"
#include "unit/files_fixture.h"

enum { SOCKETS = 3 };

/* Describes a socket in a way that is the same in each process. */
static void name_socket(int fd, char *text, size_t bytes)
{
    struct stat about;
    assert_int_equal(fstat(fd, &about), 0);
    snprintf(text, bytes, "socket:[%lu]", (unsigned long)about.st_ino);
}

/* Each socket has the descriptor number of the pipe or of the other socket, so all must be
 * moved. */
static void sockets_keep_their_order(void **state)
{
    char *argv[] = {"sh", "-c", "echo $(readlink /proc/$$/fd/4 /proc/$$/fd/5 /proc/$$/fd/6) >&3",
                    nullptr};
    int sockets[SOCKETS] = {RAFT_SPAWN_READY_FD + 2, RAFT_SPAWN_READY_FD, RAFT_SPAWN_READY_FD + 1};
    char names[SOCKETS][64];
    char wanted[256];
    char line[256] = "";
    char message[256] = "";
    struct raft_spawn how = {.program = "/bin/sh",
                             .argv = argv,
                             .log = "/dev/null",
                             .sockets = sockets,
                             .sockets_count = SOCKETS};
    struct raft_process process;
    int code = -1;
    int signal = 0;
    (void)state;
    for (int i = 0; i < SOCKETS; i++) {
        int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        int high = fcntl(fd, F_DUPFD_CLOEXEC, 100);
        close(fd);
        assert_true(high >= 100);
        assert_int_equal(dup3(high, sockets[i], O_CLOEXEC), sockets[i]);
        close(high);
        name_socket(sockets[i], names[i], sizeof names[i]);
    }
    assert_int_equal(raft_spawn_child(&how, &process, message, sizeof message), RAFT_OK);
    struct pollfd watched = {.fd = process.ready, .events = POLLIN};
    assert_int_equal(poll(&watched, 1, -1), 1);
    assert_true(read(process.ready, line, sizeof line - 1) > 0);
    snprintf(wanted, sizeof wanted, "%s %s %s\n", names[0], names[1], names[2]);
    assert_string_equal(line, wanted);
    watched.fd = process.pidfd;
    assert_int_equal(poll(&watched, 1, -1), 1);
    assert_true(raft_spawn_reap(process.pidfd, &code, &signal));
    assert_int_equal(code, 0);
    close(process.pidfd);
    close(process.ready);
    for (int i = 0; i < SOCKETS; i++) {
        close(sockets[i]);
    }
}

static void a_log_that_cannot_be_opened_has_its_own_error(void **state)
{
    struct raft_spawn how = {.log = "/proc/self/none/log"};
    struct raft_process process;
    char message[256] = "";
    (void)state;
    assert_int_equal(raft_spawn_child(&how, &process, message, sizeof message), RAFT_NOT_FOUND);
    assert_string_equal(message, "cannot write /proc/self/none/log: No such file or directory");
    how.log = "/"; /* A folder is in the way. */
    assert_int_equal(raft_spawn_child(&how, &process, message, sizeof message), RAFT_PERMISSION);
}

static void await_end(int pidfd, int wanted_code, int wanted_signal)
{
    int code = 0;
    int signal = 0;
    assert_int_equal(poll(&(struct pollfd){pidfd, POLLIN, 0}, 1, -1), 1);
    assert_true(raft_spawn_reap(pidfd, &code, &signal));
    assert_int_equal(code, wanted_code);
    assert_int_equal(signal, wanted_signal);
    close(pidfd);
}

static void a_program_inherits_no_settings_and_appends_to_its_log(void **state)
{
    char *argv[] = {"sh", "-c", "umask; readlink /proc/$$/fd/0 >&2; kill -HUP $$", nullptr};
    char log[TEMP_PATH_BYTES];
    char text[256];
    struct raft_spawn how = {.program = "/bin/sh", .argv = argv, .log = log};
    struct raft_process process;
    int fd = temp_file(log);
    (void)state;
    assert_true(write(fd, "old\n", 4) == 4 && close(fd) == 0);
    signal(SIGHUP, SIG_IGN);
    assert_int_equal(raft_spawn_child(&how, &process, text, sizeof text), RAFT_OK);
    signal(SIGHUP, SIG_DFL);
    await_end(process.pidfd, -1, SIGHUP);
    assert_true(raft_file_read(log, text, sizeof text) > 0);
    assert_int_equal(unlink(log) | close(process.ready), 0);
    assert_string_equal(text, "old\n0077\n/dev/null\n");

    how = (struct raft_spawn){.program = "/none", .argv = argv, .log = "/dev/null"};
    assert_int_equal(raft_spawn_child(&how, &process, text, sizeof text), RAFT_OK);
    raft_spawn_read_ready(process.ready, -1, text, sizeof text);
    assert_string_equal(text, "error /none: No such file or directory");
    await_end(process.pidfd, 126, 0);
    close(process.ready);
}

static void a_result_and_its_warnings_are_read_once(void **state)
{
    char text[64];
    int fd = -1;
    int file = raft_spawn_result_open();
    (void)state;
    pid_t pid = raft_spawn_worker(&fd);
    if (pid == 0) {
        dup2(file, 3);
        raft_spawn_result_warn("one");
        raft_spawn_result_fail("kill", "no node");
        raft_spawn_result_write((struct raft_spawn_result){.seq = 7, .can_force = true});
        raft_spawn_result_warn("two");
        raft_spawn_result_fail(nullptr, "a later error");
        _exit(0);
    }
    await_end(raft_process_open(pid), 0, 0);
    raft_spawn_result_warnings(file, text, sizeof text);
    assert_string_equal(text, "one\ntwo\n");
    struct raft_spawn_result result = raft_spawn_result_take(file);
    assert_true(result.seq == 7 && result.can_force && !result.has_seq);
    assert_string_equal(result.error, "kill: no node");
    assert_false(raft_spawn_result_take(file).can_force);
    assert_int_equal(close(file) | close(fd), 0);
}

/* Below this test are a child and its child. Each prints the first signal that it handles. */
static void only_sigterm_reaches_a_direct_child(void **state)
{
    sigset_t former;
    char text[8] = "";
    int fd = -1;
    int signals = raft_process_catch((const int[]){SIGHUP, SIGTERM, 0}, &former);
    (void)state;
    pid_t pid = raft_spawn_worker(&fd);
    if (pid == 0) {
        struct signalfd_siginfo info = {0};
        pid_t below = fork();
        bool has_signal = (below != 0 || write(fd, "-", 1) == 1) &&
                          fcntl(signals, F_SETFL, 0) == 0 && read(signals, &info, sizeof info) > 0;
        (void)wait(nullptr);
        _exit(has_signal && write(fd, info.ssi_signo == SIGHUP ? "h" : "t", 1) == 1 ? 0 : 1);
    }
    assert_int_equal(sigprocmask(SIG_SETMASK, &former, nullptr) | close(signals), 0);
    assert_int_equal(read(fd, text, 1), 1);
    raft_process_signal_below(getpid(), SIGHUP);
    assert_int_equal(read(fd, text + 1, 1), 1);
    raft_process_signal_below(getpid(), SIGTERM);
    assert_int_equal(read(fd, text + 2, 1), 1);
    assert_string_equal(text, "-ht");
    await_end(raft_process_open(pid), 0, 0);
    close(fd);
}

/* Starts a child that waits, and exits with the signal that has ended it. */
static void *keep_child(void *fd)
{
    int status = 0;
    if (fork() == 0) {
        alarm(60);
        _exit(write(*(int *)fd, "-", 1) == 1 ? pause() : 1);
    }
    (void)wait(&status);
    _exit(WTERMSIG(status));
}

static void a_signal_reaches_the_child_of_a_second_thread(void **state)
{
    char ready;
    int fd = -1;
    int status = 0;
    (void)state;
    pid_t pid = raft_spawn_worker(&fd);
    if (pid == 0) {
        pthread_t thread;
        _exit(pthread_create(&thread, nullptr, keep_child, &fd) || pthread_join(thread, nullptr));
    }
    assert_int_equal(read(fd, &ready, 1), 1);
    raft_process_signal_below(getpid(), SIGKILL);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == SIGKILL);
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sockets_keep_their_order),
        cmocka_unit_test(a_log_that_cannot_be_opened_has_its_own_error),
        cmocka_unit_test(a_program_inherits_no_settings_and_appends_to_its_log),
        cmocka_unit_test(a_result_and_its_warnings_are_read_once),
        cmocka_unit_test(only_sigterm_reaches_a_direct_child),
        cmocka_unit_test(a_signal_reaches_the_child_of_a_second_thread),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
