/* SPDX-License-Identifier: MIT
 *
 * Requests that clients and proxies send although the node has no use for them: headers that change
 * what a request means, encoded paths, HTTP/1.0, the wish to end the connection.
 */
#include "unit/library/server/http_kv_fixture.h"

/* A header of an update can change its meaning. Ignored, it would make the update do something that
 * the client does not want. */
static void test_an_update_with_another_meaning_is_refused(void **state)
{
    static const struct {
        const char *header;
        int code;
    } cases[] = {{"Content-Range: bytes 6-10/11\r\n", 400},
                 {"Content-Encoding: gzip\r\n", 415},
                 {"If-Match: \"one\"\r\n", 501},
                 {"If-None-Match: *\r\n", 501}};
    (void)state;
    serve();
    check_code("PUT", "/kv/a", "hello world", 204);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct answer answer = call_with("PUT", "/kv/a", cases[i].header, "world", 5);
        assert_int_equal(answer.code, cases[i].code);
        forget(&answer);
        answer = call_with("DELETE", "/kv/a", cases[i].header, "", 0);
        assert_int_equal(answer.code, cases[i].code);
        forget(&answer);
        check_call("GET", "/kv/a", "", 200, "hello world");
    }
    struct answer answer = call_with("PUT", "/kv/a", "Content-Encoding: identity\r\n", "b", 1);
    assert_int_equal(answer.code, 204);
    forget(&answer);
}

static void test_an_update_with_a_condition_in_its_query_is_refused(void **state)
{
    static const char *const paths[] = {
        "/kv/a?cas=0",           "/kv/a?acquire=s",  "/kv/a?release=s",
        "/kv/a?prevExist=false", "/kv/a?prevValue=", "/kv/a?prevIndex=3",
        "/kv/a?x=1&ttl=5",       "/kv/a?refresh",    "/kv/a?%63as=0"};
    (void)state;
    serve();
    check_code("PUT", "/kv/a?case=1&x=ttl", "first", 204);
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        check_code("PUT", paths[i], "second", 400);
        check_code("DELETE", paths[i], "", 400);
        check_call("GET", paths[i], "", 200, "first");
    }
    check_code("DELETE", "/kv/a?recurse", "", 204);
}

/* All requests use one connection, so an answer with a wrong length breaks the next one. */
static void test_a_read_meets_its_conditions(void **state)
{
    static const struct {
        const char *path;
        const char *headers;
        int code;
        const char *body;
    } cases[] = {{"/kv/a", "If-None-Match: *", 304, ""},
                 {"/kv/a", "If-None-Match: \"one\"", 200, "1"},
                 {"/kv/a", "If-Match: *", 200, "1"},
                 {"/kv/a", "If-Match: \"*\"", 412, "{\"error\":\"If-Match can only be *"},
                 {"/kv/a", "If-None-Match: *\r\nIf-Match: \"one\"", 412, "{\"error\""},
                 {"/kv/b", "If-None-Match: *", 404, "{\"error\""},
                 {"/kv/b", "If-Match: \"one\"", 404, "{\"error\""},
                 {"/status", "If-None-Match: *", 304, ""},
                 {"/kv/a", "Content-Range: bytes 6-10/11\r\nContent-Encoding: gzip", 200, "1"}};
    (void)state;
    serve();
    check_code("PUT", "/kv/a", "1", 204);
    int fd = dial();
    for (size_t i = 0; i < 2 * (sizeof cases / sizeof cases[0]); i++) {
        bool is_head = i % 2 != 0;
        const char *body = is_head ? "" : cases[i / 2].body;
        char request[160];
        (void)snprintf(request, sizeof request, "%s %s HTTP/1.1\r\nHost: x\r\n%s\r\n\r\n",
                       is_head ? "HEAD" : "GET", cases[i / 2].path, cases[i / 2].headers);
        assert_true(say(fd, request));
        struct answer answer = is_head ? hear_head(fd) : hear(fd);
        assert_int_equal(answer.code, cases[i / 2].code);
        assert_int_equal(strncmp(answer.body, body, strlen(body)), 0);
        assert_true((find_header(&answer, "Content-Length") == nullptr) == (answer.code == 304));
        forget(&answer);
    }
    assert_int_equal(close(fd), 0);
}

/* k and %6B are the same character, / and %2F are not. */
static void test_a_path_may_be_percent_encoded(void **state)
{
    (void)state;
    serve();
    check_code("PUT", "/%6b%76/%61", "1", 204);
    check_call("GET", "/kv/a", "", 200, "1");
    check_code("GET", "/%73tatu%73", "", 200);
    check_code("GET", "/kv%2Fa", "", 404);
    check_code("GET", "/%zzkv/a", "", 404);
    check_code("GET", "/kv/%2561", "", 404);
}

/* Every answer has its length, so that a client notices when it is cut off, and is never cached: a
 * GET may take a message from a queue. */
static void test_a_client_can_ask_for_the_end_of_the_connection(void **state)
{
    static const struct {
        const char *request;
        bool is_closed;
    } cases[] = {
        {"GET /health HTTP/1.1\r\nHost: x\r\n\r\n", false},
        {"GET /health HTTP/1.1\r\nHost: x\r\nConnection: Close\r\n\r\n", true},
        {"GET /health HTTP/1.1\r\nHost: x\r\nConnection: TE, close\r\n\r\n", true},
        {"GET /health HTTP/1.1\r\nConnection: TE\r\nHost: x\r\nConnection: close\r\n\r\n", true},
        {"GET /health HTTP/1.1\r\nHost: x\r\nConnection: close-not\r\n\r\n", false},
        {"GET /health HTTP/1.0\r\n\r\n", true},
        {"GET /health HTTP/1.0\r\nConnection: TE, Keep-Alive\r\n\r\n", false}};
    (void)state;
    serve();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int fd = dial();
        assert_true(say(fd, cases[i].request));
        struct answer answer = hear(fd);
        assert_int_equal(answer.code, 200);
        assert_string_equal(answer.body, "{\"healthy\":true}\n");
        assert_string_equal(find_header(&answer, "Cache-Control"), "no-store");
        forget(&answer);
        if (cases[i].is_closed) {
            check_closed(fd);
            continue;
        }
        assert_true(say(fd, cases[0].request));
        answer = hear(fd);
        assert_int_equal(answer.code, 200);
        forget(&answer);
        assert_int_equal(close(fd), 0);
    }
}

/* The answer has the length of its body, but no body, also if the request is refused. */
static void test_a_refused_head_is_answered_without_a_body(void **state)
{
    (void)state;
    serve();
    int fd = dial();
    assert_true(say(fd, "HEAD /health HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nGET"));
    struct answer answer = hear_head(fd);
    assert_int_equal(answer.code, 400);
    assert_string_equal(find_header(&answer, "Content-Length"), "58");
    forget(&answer);
    check_closed(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(test_an_update_with_another_meaning_is_refused, make_plain),
        WITH(test_an_update_with_a_condition_in_its_query_is_refused, make_plain),
        WITH(test_a_read_meets_its_conditions, make_plain),
        WITH(test_a_path_may_be_percent_encoded, make_plain),
        WITH(test_a_client_can_ask_for_the_end_of_the_connection, make_plain),
        WITH(test_a_refused_head_is_answered_without_a_body, make_plain),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
