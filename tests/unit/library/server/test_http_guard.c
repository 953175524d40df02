/* SPDX-License-Identifier: MIT
 *
 * Which clients are served over HTTP: with a token those that send it, without a token those of the
 * node's own user. Web pages of other sites are refused.
 */
#include "unit/http_fixture.h"
#include "unit/skip.h"

enum { STRANGER = 4321 }; /* a user id */

static int make_plain(void **state)
{
    const struct raft_http_options options = {.app = "kv"};
    (void)state;
    return make_http_world(1, &options);
}

static int make_guarded(void **state)
{
    const struct raft_http_options options = {.app = "kv", .token = "open sesame"};
    (void)state;
    return make_http_world(1, &options);
}

static void serve(void)
{
    start_server();
    (void)wait_for(is_leading);
}

static void test_every_request_needs_the_token(void **state)
{
    static const struct {
        const char *header;
        int code;
    } cases[] = {{"", 401},
                 {"Authorization: open sesame\r\n", 401},
                 {"Authorization: Bearer open sesam\r\n", 401},
                 {"Authorization: Bearer open sesamee\r\n", 401},
                 {"Authorization: Bearer \r\n", 401},
                 {"Authorization: Basic open sesame\r\n", 401},
                 {"Authorization: Beareropen sesame\r\n", 401},
                 {"Authorization: Bearer open  sesame\r\n", 401},
                 {"Authorization: Bearer   open sesame\r\n", 200},
                 {"Authorization: Bearer open sesame\r\n", 200},
                 {"authorization: bearer open sesame\r\n", 200}};
    (void)state;
    serve();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct answer answer = call_with("GET", "/status", cases[i].header, "", 0);
        assert_int_equal(answer.code, cases[i].code);
        if (answer.code == 401) {
            assert_string_equal(find_header(&answer, "WWW-Authenticate"), "Bearer");
        }
        forget(&answer);
    }
    check_code("GET", "/health", "", 401);
    check_call(
        "PUT", "/kv/a?redirected=1", "1", 401,
        "{\"error\":\"the token is missing or wrong: many clients do not send it again after a "
        "redirect (curl does with --location-trusted)\"}\n");
    check_code("PUT", "/kv/a", "1", 401);
}

static char borrowed_token[] = "open sesame\r\n";

static int make_borrowed(void **state)
{
    const struct raft_http_options options = {.app = "kv", .token = borrowed_token};
    (void)state;
    return make_http_world(1, &options);
}

/* A program that embeds a node may read the token from a file, and free its configuration when the
 * server is open. */
static void test_the_token_is_copied_without_its_line_end(void **state)
{
    (void)state;
    borrowed_token[0] = '\0';
    serve();
    check_code("GET", "/status", "", 401);
    struct answer answer =
        call_with("GET", "/status", "Authorization: Bearer open sesame\r\n", "", 0);
    assert_int_equal(answer.code, 200);
    forget(&answer);
}

static void test_a_web_page_of_another_site_is_refused(void **state)
{
    static const struct {
        const char *header;
        int code;
    } cases[] = {
        {"Sec-Fetch-Site: cross-site\r\n", 403},  {"Sec-Fetch-Site: same-site\r\n", 403},
        {"Origin: http://evil.example\r\n", 403}, {"Origin: null\r\n", 403},
        {"Origin: https://x\r\n", 403},           {"Origin: http://x\r\n", 200},
        {"Sec-Fetch-Site: none\r\n", 200},        {"Sec-Fetch-Site: same-origin\r\n", 200}};
    (void)state;
    serve();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct answer answer = call_with("GET", "/status", cases[i].header, "", 0);
        assert_int_equal(answer.code, cases[i].code);
        forget(&answer);
    }
}

static void test_a_web_page_with_the_token_is_served(void **state)
{
    static const char both[] =
        "Authorization: Bearer open sesame\r\nOrigin: http://dashboard.example\r\n";
    (void)state;
    serve();
    struct answer answer = call_with("GET", "/status", both, "", 0);
    assert_int_equal(answer.code, 200);
    forget(&answer);
}

/* One request with these header lines and no other. */
static struct answer call_lines(const char *lines)
{
    char text[256];
    int fd = dial();
    (void)snprintf(text, sizeof text, "GET /status HTTP/1.%c\r\n%s\r\n",
                   lines[0] == '\0' ? '0' : '1', lines);
    assert_true(say(fd, text));
    struct answer answer = hear(fd);
    assert_int_equal(close(fd), 0);
    return answer;
}

static void test_a_host_name_that_is_not_local_is_refused(void **state)
{
    static const struct {
        const char *lines;
        int code;
    } cases[] = {
        {"Host: evil.example\r\n", 403},
        {"Host: evil.example:9101\r\nOrigin: http://evil.example:9101\r\n", 403},
        {"Host: evil.example.\r\n", 403},
        {"Host: localhost.evil.example\r\n", 403},
        {"Host: notlocalhost.com:1\r\n", 403},
        {"Host: 127.0.0.1.evil.example\r\n", 403},
        {"Host: xlocalhost.x\r\n", 403},
        {"Host: 0.0.0.0:9101\r\n", 403},
        {"Host: [::]:9101\r\n", 403},
        {"Host: [::ffff:7f00:1]:9101\r\n", 403},
        {"Host: [::ffff:127.0.0.1\r\n", 400},
        {"Host: evil.example.aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\r\n", 403},
        {"", 200},
        {"Host:\r\n", 200},
        {"Host: localhost:9101\r\n", 200},
        {"Host: LocalHost.:9101\r\n", 200},
        {"Host: n1.LocalHost\r\n", 200},
        {"Host: host.docker.internal:9101\r\n", 200},
        {"Host: 127.0.0.1\r\n", 200},
        {"Host: 127.8.9.1:9101\r\n", 200},
        {"Host: 192.168.1.7:9101\r\n", 200},
        {"Host: [::1]:9101\r\n", 200},
        {"Host: [::1]\r\n", 200},
        {"Host: queue\r\n", 200}};
    (void)state;
    serve();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct answer answer = call_lines(cases[i].lines);
        assert_int_equal(answer.code, cases[i].code);
        forget(&answer);
    }
}

static void test_with_a_token_any_host_name_is_accepted(void **state)
{
    (void)state;
    serve();
    struct answer answer =
        call_lines("Host: raft.example\r\nAuthorization: Bearer open sesame\r\n");
    assert_int_equal(answer.code, 200);
    forget(&answer);
    answer = call_lines("Host: raft.example\r\n");
    assert_int_equal(answer.code, 401);
    forget(&answer);
}

static int make_open(void **state)
{
    const struct raft_http_options options = {.app = "kv", .open = true};
    (void)state;
    return make_http_world(1, &options);
}

static int make_queue(void **state)
{
    const struct raft_http_options options = {.app = "queue"};
    (void)state;
    return make_http_world(1, &options);
}

/* Runs these checks as another user; only root can. */
static void as_stranger(void (*check)(void))
{
    int status = 0;
    if (getuid() != 0) {
        SKIP("only root can switch to another user");
    }
    serve();
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        if (setresuid(STRANGER, STRANGER, STRANGER) != 0) {
            _exit(1);
        }
        check();
        _exit(0);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

static void check_user_refused(void)
{
    struct answer answer = call("PUT", "/kv/owner", "me");
    assert_int_equal(answer.code, 403);
    assert_string_equal(find_header(&answer, "Content-Type"), "application/json");
    assert_int_equal(strncmp(answer.body,
                             "{\"error\":\"this node serves only root, not user 4321: ",
                             strlen("{\"error\":\"this node serves only root, not user 4321: ")),
                     0);
    assert_non_null(strstr(answer.body, "--http-open"));
    forget(&answer);
    check_code("GET", "/status", "", 403);
    check_code("GET", "/nothing", "", 403);
}

static void check_refused_by_queue(void)
{
    struct answer answer = call("PUT", "/topic", "{\"topic\": \"t\"}");
    assert_int_equal(answer.code, 403);
    assert_ptr_equal(strstr(answer.body, "{\"success\":false,\"error\":\""), answer.body);
    forget(&answer);
}

static void check_served(void)
{
    check_code("PUT", "/kv/owner", "me", 204);
}

static void check_served_with_token(void)
{
    struct answer answer =
        call_with("GET", "/status", "Authorization: Bearer open sesame\r\n", "", 0);
    assert_int_equal(answer.code, 200);
    forget(&answer);
}

static void test_another_user_is_refused(void **state)
{
    (void)state;
    as_stranger(check_user_refused);
    check_code("GET", "/kv/owner", "", 404); /* and nothing was written */
}

static void test_another_user_is_refused_with_a_body_of_the_queue(void **state)
{
    (void)state;
    as_stranger(check_refused_by_queue);
}

static void test_an_open_node_serves_another_user(void **state)
{
    (void)state;
    as_stranger(check_served);
}

static void test_another_user_with_the_token_is_served(void **state)
{
    (void)state;
    as_stranger(check_served_with_token);
}

#define WITH(test, make) cmocka_unit_test_setup_teardown(test, make, end_http_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(test_every_request_needs_the_token, make_guarded),
        WITH(test_the_token_is_copied_without_its_line_end, make_borrowed),
        WITH(test_a_web_page_of_another_site_is_refused, make_plain),
        WITH(test_a_web_page_with_the_token_is_served, make_guarded),
        WITH(test_a_host_name_that_is_not_local_is_refused, make_plain),
        WITH(test_with_a_token_any_host_name_is_accepted, make_guarded),
        WITH(test_another_user_is_refused, make_plain),
        WITH(test_another_user_is_refused_with_a_body_of_the_queue, make_queue),
        WITH(test_an_open_node_serves_another_user, make_open),
        WITH(test_another_user_with_the_token_is_served, make_guarded),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
