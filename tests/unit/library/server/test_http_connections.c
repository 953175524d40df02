/* SPDX-License-Identifier: MIT
 *
 * HTTP connections of a real server, with clients that send many, malformed, slow or no requests.
 */
#include "base/random.h"
#include "unit/library/server/http_kv_fixture.h"

/* Without a check of users, because a client may disconnect before the node can determine its
 * user. */
static int make_open(void **state)
{
    const struct raft_http_options options = {.app = "kv", .open = true};
    (void)state;
    return make_http_world(1, &options);
}

static int make_short_limits(void **state)
{
    const struct raft_http_options options = {.request_ms = 300, .idle_ms = 1000};
    (void)state;
    return make_http_world(1, &options);
}

static int make_small(void **state)
{
    const struct raft_http_options options = {.connections_max = 16};
    (void)state;
    return make_http_world(1, &options);
}

/* Requests on one connection, the second sent before the first is answered. */
static void test_a_connection_is_kept(void **state)
{
    (void)state;
    serve();
    int fd = dial();
    assert_true(say(fd, "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\none"
                        "GET /kv/a HTTP/1.1\r\nHost: x\r\n\r\n"));
    struct answer answer = hear(fd);
    assert_int_equal(answer.code, 204);
    forget(&answer);
    for (int i = 0; i < 2; i++) {
        answer = hear(fd);
        assert_int_equal(answer.code, 200);
        assert_string_equal(answer.body, "one");
        forget(&answer);
        assert_true(say(fd, "GET /kv/a HTTP/1.1\r\nHost: x\r\n\r\n"));
    }
    assert_int_equal(close(fd), 0);
}

/* Without a length, or with a body after HEAD, the client could not find the next answer. */
static void test_every_method_leaves_the_connection_usable(void **state)
{
    static const char *const methods[] = {"HEAD", "CONNECT", "OPTIONS", "TRACE", "BREW"};
    (void)state;
    serve();
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        char request[64];
        int fd = dial();
        (void)snprintf(request, sizeof request, "%s /health HTTP/1.1\r\nHost: x\r\n\r\n",
                       methods[i]);
        assert_true(say(fd, request));
        struct answer answer = i == 0 ? hear_head(fd) : hear(fd);
        assert_int_equal(answer.code, i == 0 ? 200 : 405);
        assert_string_equal(find_header(&answer, "Content-Length"), i == 0 ? "17" : "47");
        forget(&answer);
        assert_true(say(fd, "GET /health HTTP/1.1\r\nHost: x\r\n\r\n"));
        answer = hear(fd);
        assert_int_equal(answer.code, 200);
        assert_string_equal(answer.body, "{\"healthy\":true}\n");
        forget(&answer);
        assert_int_equal(close(fd), 0);
    }
}

static void test_bodies_in_chunks_and_after_100_continue(void **state)
{
    (void)state;
    serve();
    int fd = dial();
    assert_true(say(fd, "PUT /kv/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
                        "3\r\none\r\n4\r\n two\r\n0\r\n\r\n"));
    struct answer answer = hear(fd);
    assert_int_equal(answer.code, 204);
    forget(&answer);
    assert_true(say(fd, "PUT /kv/b HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n"
                        "Expect: 100-continue\r\n\r\n"));
    answer = hear(fd);
    assert_int_equal(answer.code, 100);
    forget(&answer);
    assert_true(say(fd, "yes"));
    answer = hear(fd);
    assert_int_equal(answer.code, 204);
    forget(&answer);
    assert_int_equal(close(fd), 0);
    check_call("GET", "/kv/a", "", 200, "one two");
    check_call("GET", "/kv/b", "", 200, "yes");
}

/* Checks that a request is refused and its connection closed, also if the client has closed its
 * sending half, or has sent a correct request before. */
static void check_refused_and_closed(const char *head, const void *rest, size_t bytes, int code)
{
    for (unsigned i = 0; i < 4; i++) {
        int fd = dial();
        if ((i & 2) != 0) {
            assert_true(say(fd, "GET /status HTTP/1.1\r\nHost: x\r\n\r\n"));
            struct answer before = hear(fd);
            assert_int_equal(before.code, 200);
            forget(&before);
        }
        assert_true(say(fd, head));
        (void)say_bytes(fd, rest, bytes); /* the answer may come earlier */
        if ((i & 1) != 0) {
            (void)shutdown(fd, SHUT_WR);
        }
        struct answer answer = hear(fd);
        assert_int_equal(answer.code, code);
        assert_string_equal(find_header(&answer, "Content-Type"), "application/json");
        assert_string_equal(find_header(&answer, "Connection"), "close");
        assert_non_null(find_header(&answer, "Date"));
        assert_int_equal(strncmp(answer.body, "{\"error\":\"", 10), 0);
        assert_non_null(strstr(answer.body, find_header(&answer, "X-Raft-Reason")));
        forget(&answer);
        check_closed(fd);
    }
    check_code("GET", "/status", "", 200);
}

/* Begins to send a value of 70,000 bytes. */
static int begin_large(void)
{
    static const char head[] = "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 70000\r\n\r\nx";
    int fd = dial();
    assert_true(say(fd, head));
    return fd;
}

/* One of the requests is too much. Which one depends on the order in which they are read. */
static void test_the_number_of_large_requests_is_limited(void **state)
{
    enum { LARGE_MAX = 64 };
    static char large[70000];
    struct pollfd watched[LARGE_MAX + 1];
    int code = 503;
    (void)state;
    serve();
    for (int i = 0; i <= LARGE_MAX; i++) {
        watched[i] = (struct pollfd){.fd = begin_large(), .events = POLLIN};
    }
    assert_int_equal(poll(watched, LARGE_MAX + 1, -1), 1);
    check_code("PUT", "/kv/a", "small", 204);
    for (int i = 0; i <= LARGE_MAX; i++) {
        if (watched[i].revents != 0) {
            struct answer answer = hear(watched[i].fd);
            assert_int_equal(answer.code, 503);
            forget(&answer);
        }
        assert_int_equal(close(watched[i].fd), 0);
    }
    while (code == 503) { /* The server has not noticed yet that the others are gone. */
        struct answer answer = call_with("PUT", "/kv/a", "", large, sizeof large);
        code = answer.code;
        forget(&answer);
    }
    assert_int_equal(code, 204);
}

/* A body may have 2 MiB, all headers together 16 KiB. */
static void test_requests_that_are_too_large_are_refused(void **state)
{
    static char large[4 << 20];
    (void)state;
    serve();
    memset(large, 'x', sizeof large);
    check_refused_and_closed("PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 2097153\r\n\r\n",
                             large, 2097153, 413);
    check_refused_and_closed(
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 99999999999999999999999\r\n\r\n", large,
        sizeof large, 413);
    check_refused_and_closed(
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n7fffffffffffffff\r\nx",
        "", 0, 413);
    check_refused_and_closed(
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 2097153\r\nExpect: 100-continue\r\n\r\n",
        "", 0, 413);
    check_refused_and_closed(
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nExpect: tea\r\n\r\n", "", 0, 417);
    check_refused_and_closed("GET /status HTTP/1.1\r\nHost: x\r\nX-Long: ", large, 20000, 431);
    check_refused_and_closed("GET /kv/", large, 20000, 414);
}

static void test_malformed_requests_are_refused(void **state)
{
    static const char *const wrong[] = {
        "\r\n\r\n\r\n\r\n",
        "hello\r\n\r\n",
        "GET\r\n\r\n",
        "GET /status\r\n\r\n",
        "GET /status HTTP/x.y\r\n\r\n",
        "GET /status HTTP/1.1\r\n\r\n",
        "GET /status HTTP/999999999991.1\r\nno colon here\r\n\r\n",
        "GET /status HTTP/1.1\r\nHost: x\r\nno colon here\r\n\r\n",
        "GET /status HTTP/1.1\r\nHost: x\r\n: empty\r\nX\r\n\r\n",
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n",
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 0x10\r\n\r\n",
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nxy",
        ("PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\nTransfer-Encoding: "
         "chunked\r\n\r\n0\r\n\r\n"),
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked, gzip\r\n\r\n0\r\n\r\n",
        "GET /kv/a\rX:y HTTP/1.1\r\nHost: x\r\n\r\n",
        "GET /kv/a b HTTP/1.1\r\nHost: x\r\n\r\n",
        "GET http://[::1/status HTTP/1.1\r\nHost: x\r\n\r\n",
        "\x16\x03\x01\x02\x01\x01\x01\x01\xfc\x03\x03\r\n\r\n",
    };
    (void)state;
    serve();
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        check_refused_and_closed(wrong[i], "", 0, 400);
    }
    check_refused_and_closed(
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", "", 0, 400);
    struct answer answer = call("GET", "/metrics", "");
    assert_non_null(strstr(answer.body, "\nraft_http_answers_total{code=\"4xx\"} 76\n"));
    forget(&answer);
}

/* The client has sent its request and closed its sending half. It still gets the answer. */
static void test_a_half_closed_client_is_answered(void **state)
{
    (void)state;
    serve();
    check_code("PUT", "/kv/a", "there", 204);
    for (int i = 0; i < 50; i++) {
        int fd = dial();
        assert_true(say(fd, "GET /kv/a HTTP/1.1\r\nHost: x\r\n\r\n"));
        assert_int_equal(shutdown(fd, SHUT_WR), 0);
        struct answer answer = hear(fd);
        assert_int_equal(answer.code, 200);
        assert_string_equal(answer.body, "there");
        forget(&answer);
        check_closed(fd);
    }
}

/* Clients that disconnect before the outcome is known, in the middle of the request, or with a
 * reset. */
static void test_clients_may_disconnect_at_any_time(void **state)
{
    static const char whole[] = "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\none";
    const struct linger reset = {.l_onoff = 1};
    (void)state;
    serve();
    for (size_t i = 0; i < 3 * sizeof whole; i++) {
        int fd = dial();
        size_t bytes = i % sizeof whole;
        (void)say_bytes(fd, whole, bytes);
        if (i % 2 == 0) {
            assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset), 0);
        }
        assert_int_equal(close(fd), 0);
    }
    struct answer answer = call("GET", "/kv/a", "");
    while (answer.code == 404) { /* the command may not be applied yet */
        forget(&answer);
        answer = call("GET", "/kv/a", "");
    }
    assert_string_equal(answer.body, "one");
    forget(&answer);
}

/* A client that waits for a majority that never comes. */
static void test_the_server_stops_with_calls_waiting(void **state)
{
    (void)state;
    start_server();
    (void)wait_for(is_candidate);
    int fd = dial();
    assert_true(say(fd, "GET /kv/a HTTP/1.1\r\nHost: x\r\n\r\nGET /kv/b HTTP/1.1\r\n\r\n"));
    int other = dial();
    assert_true(say(other, "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\non"));
    assert_int_equal(end_world(nullptr), 0);
    assert_int_equal(close(fd), 0);
    assert_int_equal(close(other), 0);
    assert_int_equal(make_world_of(1), 0);
}

/* A timeout that restarts with each byte would never end this request. */
static void test_a_slow_client_has_a_deadline_for_its_whole_request(void **state)
{
    (void)state;
    serve();
    int fd = dial();
    struct pollfd poll_fd = {.fd = fd, .events = POLLIN};
    assert_true(say(fd, "GET /status HTTP/1.1\r\nX-Slow: "));
    while (poll(&poll_fd, 1, 20) == 0) {
        (void)say(fd, "a"); /* until the server answers */
    }
    struct answer answer = hear(fd);
    assert_int_equal(answer.code, 408);
    forget(&answer);
    check_closed(fd);
    check_code("GET", "/status", "", 200);
}

/* Also after an empty line, which some clients send after a request: it begins no new one. */
static void test_an_idle_connection_is_closed(void **state)
{
    (void)state;
    serve();
    check_closed(dial());
    int fd = dial();
    assert_true(say(fd, "GET /status HTTP/1.1\r\nHost: x\r\n\r\n\r\n"));
    struct answer answer = hear(fd);
    assert_int_equal(answer.code, 200);
    forget(&answer);
    check_closed(fd);
}

/* 16 connections are allowed. The ones that are silent longest are closed, and a new client is
 * served. */
static void test_the_number_of_connections_is_limited(void **state)
{
    int crowd[64];
    (void)state;
    serve();
    for (size_t i = 0; i < 64; i++) {
        crowd[i] = dial();
        (void)say(crowd[i], i % 2 == 0 ? "G" : "");
    }
    check_code("GET", "/status", "", 200);
    struct answer answer = call("GET", "/metrics", "");
    const char *line = strstr(answer.body, "\nraft_http_connections ");
    assert_non_null(line);
    assert_true(strtoul(strchr(line, ' '), nullptr, 10) <= 16);
    forget(&answer);
    for (size_t i = 0; i < 40; i++) {
        check_closed(crowd[i]);
    }
    for (size_t i = 40; i < 64; i++) {
        assert_int_equal(close(crowd[i]), 0);
    }
}

/* Random bytes, and correct requests with some bytes changed or cut off. */
static void test_no_input_stops_the_server(void **state)
{
    static const char seed_text[] =
        "PUT /kv/a%20b?x=y HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n"
        "Connection: keep-alive\r\n\r\nhelloGET /status HTTP/1.0\r\n\r\n"
        "PUT /kv/c HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
        "3\r\none\r\n0\r\n\r\nGET /metrics HTTP/1.1\r\nHost: x\r\n\r\n";
    struct raft_random random;
    (void)state;
    raft_random_seed(&random, 20261121);
    serve();
    for (int round = 0; round < 400; round++) {
        char bytes[sizeof seed_text];
        memcpy(bytes, seed_text, sizeof bytes);
        uint64_t changes = raft_random_below(&random, 8);
        for (uint64_t i = 0; i < changes; i++) {
            bytes[raft_random_below(&random, sizeof bytes)] = (char)raft_random_next(&random);
        }
        int fd = dial();
        size_t from = round % 3 == 0 ? raft_random_below(&random, sizeof bytes) : 0;
        (void)say_bytes(fd, bytes + from, sizeof bytes - 1 - (from > 0 ? from - 1 : 0));
        if (round % 2 == 0) {
            char byte;
            assert_int_equal(shutdown(fd, SHUT_WR), 0);
            while (hear_byte(fd, &byte)) {
            }
        }
        assert_int_equal(close(fd), 0);
    }
    check_code("GET", "/status", "", 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(test_a_connection_is_kept, make_plain),
        WITH(test_every_method_leaves_the_connection_usable, make_plain),
        WITH(test_bodies_in_chunks_and_after_100_continue, make_plain),
        WITH(test_the_number_of_large_requests_is_limited, make_plain),
        WITH(test_requests_that_are_too_large_are_refused, make_plain),
        WITH(test_malformed_requests_are_refused, make_plain),
        WITH(test_a_half_closed_client_is_answered, make_plain),
        WITH(test_clients_may_disconnect_at_any_time, make_open),
        WITH(test_the_server_stops_with_calls_waiting, make_half),
        WITH(test_a_slow_client_has_a_deadline_for_its_whole_request, make_short_limits),
        WITH(test_an_idle_connection_is_closed, make_short_limits),
        WITH(test_the_number_of_connections_is_limited, make_small),
        WITH(test_no_input_stops_the_server, make_plain),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
