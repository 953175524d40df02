/* SPDX-License-Identifier: MIT
 *
 * A new program gets its sockets at fixed descriptors, whatever their numbers were in the parent.
 */
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisor/spawn.h"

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
                    NULL};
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sockets_keep_their_order),
        cmocka_unit_test(a_log_that_cannot_be_opened_has_its_own_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
