/* SPDX-License-Identifier: MIT
 *
 * Finds the user at the other end of a connection, by asking the kernel and by reading /proc, over
 * IPv4, IPv6 and IPv4 on an IPv6 socket, before and after the client has closed it.
 */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "comms/endpoint.h"
#include "http/account.h"
#include "unit/skip.h"

enum { STRANGER = 4321 };

struct pair {
    int listener;
    int client;
    int server; /* the server's end */
};

static const char *const client_hosts[] = {"127.0.0.1", "::1", "::ffff:127.0.0.1"};
static const char *const server_hosts[] = {"127.0.0.1", "::1", "127.0.0.1"};

static union raft_socket_address make_address(const char *host, in_port_t port)
{
    union raft_socket_address address;
    struct raft_endpoint endpoint = {.port = port};
    (void)snprintf(endpoint.host, sizeof endpoint.host, "%s", host);
    assert_int_equal(raft_endpoint_parse(&endpoint, &address), RAFT_OK);
    return address;
}

/* Returns false if this machine has no IPv6. */
static bool open_pair(struct pair *pair, size_t way)
{
    union raft_socket_address address = make_address(server_hosts[way], 0);
    socklen_t bytes = raft_endpoint_bytes(&address);
    pair->listener = socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (pair->listener < 0 || bind(pair->listener, &address.any, bytes) != 0) {
        return false;
    }
    assert_int_equal(listen(pair->listener, 1), 0);
    assert_int_equal(getsockname(pair->listener, &address.any, &bytes), 0);
    in_port_t port = address.any.sa_family == AF_INET ? address.v4.sin_port : address.v6.sin6_port;
    address = make_address(client_hosts[way], ntohs(port));
    pair->client = socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(pair->client >= 0);
    assert_int_equal(connect(pair->client, &address.any, raft_endpoint_bytes(&address)), 0);
    pair->server = accept(pair->listener, nullptr, nullptr);
    assert_true(pair->server >= 0);
    return true;
}

static void close_pair(const struct pair *pair)
{
    assert_int_equal(close(pair->server), 0);
    assert_int_equal(close(pair->listener), 0);
}

/* Other programs may have so many connections that the search in /proc ends before this one. */
static bool is_table_long(void)
{
    int lines = 0;
    FILE *file = fopen("/proc/net/tcp", "re");
    assert_non_null(file);
    for (int byte = 0; byte != EOF; byte = fgetc(file)) {
        lines += byte == '\n' ? 1 : 0;
    }
    assert_int_equal(fclose(file), 0);
    return lines > 5000;
}

/* Checks the result of netlink, if it is permitted here, and of /proc. */
static void check_found(const struct pair *pair, uid_t expected)
{
    int diag = raft_account_open(pair->listener);
    uid_t uid = expected + 1;
    assert_true(raft_account_find(diag, pair->server, &uid));
    assert_int_equal(uid, expected);
    uid = expected + 1;
    assert_true(raft_account_find(-1, pair->server, &uid) || is_table_long());
    assert_true(uid == expected || is_table_long());
    if (diag >= 0) {
        assert_int_equal(close(diag), 0);
    }
}

static void test_own_connections_are_known(void **state)
{
    struct pair pair;
    (void)state;
    for (size_t way = 0; way < 3; way++) {
        if (open_pair(&pair, way)) {
            check_found(&pair, getuid());
            assert_int_equal(shutdown(pair.client, SHUT_WR), 0);
            check_found(&pair, getuid());
            assert_int_equal(close(pair.client), 0);
            close_pair(&pair);
        }
    }
}

/* The kernel reports user 0 for a closed socket, which must not count as root. */
static void test_a_client_that_has_left_is_not_root(void **state)
{
    struct pair pair;
    (void)state;
    for (size_t way = 0; way < 3; way++) {
        if (!open_pair(&pair, way)) {
            continue;
        }
        int diag = raft_account_open(pair.listener);
        uid_t uid = 0;
        assert_int_equal(close(pair.client), 0);
        assert_true(!raft_account_find(diag, pair.server, &uid) || uid == getuid());
        assert_false(raft_account_find(diag, pair.server, &uid) && uid == 0);
        assert_false(raft_account_find(-1, pair.server, &uid) && uid == 0);
        if (diag >= 0) {
            assert_int_equal(close(diag), 0);
        }
        close_pair(&pair);
    }
}

/* The client's end belongs to the user that created it. */
static void test_another_account_is_recognised(void **state)
{
    (void)state;
    if (getuid() != 0) {
        SKIP("only root can switch to another user");
    }
    for (size_t way = 0; way < 3; way++) {
        struct pair pair;
        pid_t pid = fork();
        int status = 0;
        assert_true(pid >= 0);
        if (pid == 0) {
            if (setresuid(STRANGER, STRANGER, STRANGER) != 0) {
                _exit(1);
            }
            if (open_pair(&pair, way)) {
                check_found(&pair, STRANGER);
            }
            _exit(0);
        }
        assert_int_equal(waitpid(pid, &status, 0), pid);
        assert_int_equal(status, 0);
    }
}

static void test_an_unconnected_socket_has_no_account(void **state)
{
    uid_t uid = 0;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    (void)state;
    assert_false(raft_account_find(-1, fd, &uid));
    assert_int_equal(close(fd), 0);
}

/* Returns the pair if a search has failed, else nullptr. */
static void *search_often(void *context)
{
    const struct pair *pair = context;
    int diag = raft_account_open(pair->listener);
    uid_t uid = 0;
    bool is_found = true;
    for (int i = 0; diag >= 0 && is_found && i < 20000; i++) {
        is_found = raft_account_find(diag, pair->server, &uid);
    }
    return (diag < 0 || close(diag) == 0) && is_found ? nullptr : context;
}

/* A program may embed several nodes, each with HTTP on its own thread. */
static void test_two_threads_search_at_once(void **state)
{
    struct pair pair;
    pthread_t thread;
    void *failed = nullptr;
    (void)state;
    assert_true(open_pair(&pair, 0));
    assert_int_equal(pthread_create(&thread, nullptr, search_often, &pair), 0);
    const void *failed_here = search_often(&pair);
    assert_int_equal(pthread_join(thread, &failed), 0);
    assert_null(failed);
    assert_null(failed_here);
    assert_int_equal(close(pair.client), 0);
    close_pair(&pair);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_own_connections_are_known),
        cmocka_unit_test(test_a_client_that_has_left_is_not_root),
        cmocka_unit_test(test_another_account_is_recognised),
        cmocka_unit_test(test_an_unconnected_socket_has_no_account),
        cmocka_unit_test(test_two_threads_search_at_once),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
