/* SPDX-License-Identifier: MIT
 *
 * Ports that are reserved for a node that is down: no other program can use them, but the node can
 * (IPv4 and IPv6, and endpoints as host:port text).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "spec/reserve.h"

static struct raft_endpoint hold_any(const char *host, int *fd)
{
    struct raft_endpoint endpoint = {.port = 0};
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    char message[256] = "";
    snprintf(endpoint.host, sizeof endpoint.host, "%s", host);
    assert_int_equal(raft_reserve_port(RAFT_RESERVE_HTTP, &endpoint, fd, message, sizeof message),
                     RAFT_OK);
    assert_int_equal(getsockname(*fd, &address.any, &bytes), 0);
    endpoint.port =
        ntohs(address.any.sa_family == AF_INET ? address.v4.sin_port : address.v6.sin6_port);
    return endpoint;
}

/* Binds a socket to the endpoint, with SO_REUSEADDR if reuse is 1; -1 if that fails. */
static int bind_there(const struct raft_endpoint *endpoint, int reuse)
{
    union raft_socket_address address;
    assert_int_equal(raft_endpoint_parse(endpoint, &address), RAFT_OK);
    int fd = socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse), 0);
    if (bind(fd, &address.any, raft_endpoint_bytes(&address)) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

static bool can_connect(const struct raft_endpoint *endpoint)
{
    union raft_socket_address address;
    assert_int_equal(raft_endpoint_parse(endpoint, &address), RAFT_OK);
    int fd = socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    bool connected = connect(fd, &address.any, raft_endpoint_bytes(&address)) == 0;
    close(fd);
    return connected;
}

/* The states of a port: reserved, served by the node, closed with an open connection, reserved and
 * served again. */
static void play_life(const char *host)
{
    int held = -1;
    int other = -1;
    char message[256] = "";
    struct raft_endpoint endpoint = hold_any(host, &held);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(bind_there(&endpoint, 0), -1); /* A program without SO_REUSEADDR, */
        assert_int_equal(bind_there(&endpoint, 1), -1); /* and one with it, as most servers. */
        /* Refused at once: the port does not listen. */
        assert_false(can_connect(&endpoint));
        raft_reserve_share(RAFT_RESERVE_HTTP, held, true);
        int node = bind_there(&endpoint, 1);
        assert_true(node >= 0);
        assert_int_equal(listen(node, 5), 0);
        raft_reserve_share(RAFT_RESERVE_HTTP, held, false);
        /* The client closes the connection; the server's end stays open. */
        assert_true(can_connect(&endpoint));
        int accepted = accept(node, nullptr, nullptr);
        assert_true(accepted >= 0);
        assert_int_equal(bind_there(&endpoint, 1), -1);
        assert_int_equal(raft_reserve_port(RAFT_RESERVE_HTTP, &endpoint, &other, message, 256),
                         RAFT_BUSY);
        assert_int_equal(other, -1);
        assert_non_null(strstr(message, "cannot bind HTTP"));
        close(node);
        close(accepted);
        if (i == 0) { /* The holder has exited; the next one binds the port again. */
            close(held);
            assert_int_equal(raft_reserve_port(RAFT_RESERVE_HTTP, &endpoint, &held, message, 256),
                             RAFT_OK);
        }
    }
    assert_true(raft_reserve_is(RAFT_RESERVE_HTTP, held, &endpoint));
    assert_false(raft_reserve_is(RAFT_RESERVE_UDP, held, &endpoint));
    endpoint.port++;
    assert_false(raft_reserve_is(RAFT_RESERVE_HTTP, held, &endpoint));
    close(held);
}

static void only_the_node_can_use_its_reserved_http_port(void **state)
{
    (void)state;
    play_life("127.0.0.1");
    play_life("::1");
}

static void an_invalid_address_is_refused(void **state)
{
    char message[256] = "";
    int fd = 5;
    (void)state;
    assert_int_equal(raft_reserve_port(RAFT_RESERVE_HTTP,
                                       &(struct raft_endpoint){.host = "example.org", .port = 1},
                                       &fd, message, sizeof message),
                     RAFT_INVALID);
    assert_int_equal(fd, -1);
    assert_string_equal(message, "example.org:1 is not a numeric address");
}

static void endpoints_are_text(void **state)
{
    static const struct {
        const char *text;
        const char *host; /* nullptr = not a valid endpoint */
        uint16_t port;
    } cases[] = {
        {"127.0.0.1:9101", "127.0.0.1", 9101},
        {"[::1]:65535", "::1", 65535},
        {"localhost:1", "127.0.0.1", 1},
        {"::1:80", nullptr, 0},
        {"[127.0.0.1]:80", nullptr, 0},
        {"127.0.0.1", nullptr, 0},
        {"127.0.0.1:", nullptr, 0},
        {"127.0.0.1:0", nullptr, 0},
        {"127.0.0.1:65536", nullptr, 0},
        {"127.0.0.1:080", nullptr, 0},
        {"127.0.0.1:8x", nullptr, 0},
        {":80", nullptr, 0},
        {"[::1]80", nullptr, 0},
        {"[::1:80", nullptr, 0},
        {"", nullptr, 0},
        {"host:80", nullptr, 0},
        {"999999999999999999999999999999999999999999999999999999999999999999:80", nullptr, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct raft_endpoint endpoint = {.id = 7, .host = "x", .port = 2};
        char text[96];
        enum raft_error error = raft_endpoint_read(cases[i].text, &endpoint);
        assert_int_equal(error, cases[i].host != nullptr ? RAFT_OK : RAFT_INVALID);
        assert_string_equal(endpoint.host, cases[i].host != nullptr ? cases[i].host : "x");
        assert_int_equal(endpoint.id, 7);
        if (cases[i].host != nullptr) {
            assert_int_equal(endpoint.port, cases[i].port);
            raft_endpoint_text(&endpoint, text, sizeof text);
            assert_true(strcmp(text, cases[i].text) == 0 || cases[i].text[0] == 'l');
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_node_can_use_its_reserved_http_port),
        cmocka_unit_test(an_invalid_address_is_refused),
        cmocka_unit_test(endpoints_are_text),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
