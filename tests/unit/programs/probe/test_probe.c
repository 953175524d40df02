/* SPDX-License-Identifier: MIT */
/* The rules of a recipe, and requests to a server. */
#include <netinet/in.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/text.h"
#include "probe/ask.h"

static void expect(const char *rule, const char *answer, const char *wanted)
{
    char why[256];
    struct raft_probe_field *field = raft_probe_field_make(rule, why, sizeof why);
    struct raft_probe_text text = {.bytes = {answer, strlen(answer)}, .status = 404};
    assert_non_null(field);
    char *value = raft_probe_field_read(field, &text);
    assert_string_equal(value != nullptr ? value : "(none)", wanted);
    free(value);
    raft_json_free(&text.json);
    raft_probe_field_free(&field);
}

static void test_rules_find_values(void **state)
{
    char why[256];
    (void)state;
    expect(".a.1.b", "{\"a\": [0, {\"b\": \"x\"}]}", "x");
    expect(".a", "{\"a\": 7, \"id\": 18446744073709551615}", "7");
    expect(".a", "{\"a\": 123456789, \"id\": 18446744073709551615}", "123456789");
    expect(".a", "{\"a\": null}", "(none)");
    expect(".a.b", "{\"a\": 1", "(none)");
    expect("404", "", "404");
    expect("200", "200", "(none)");
    expect("^term (\\d+)$", "term 1\nterm 2\nno term 3", "2");
    expect("a(1)|b(2)", "b2", "2");
    expect("(?s)(.*)", "x\ny", "x\ny");
    expect("(.*)", "", "");
    expect(".a", "{\"a\": \"7.0\"}", "7.0");
    expect(".a", "{\"a\": 7.5}", "7.5");
    expect(".a.2", "{\"a\": [1, 2]}", "(none)");
    expect(".a.0", "{\"a\": {\"0\": 5}}", "5");
    expect(".(b)", "ab", "b");
    expect("007", "007", "007");
    expect("4040", "4040", "4040");
    assert_null(raft_probe_field_make("(a", why, sizeof why));
    assert_string_equal(why, "missing closing parenthesis, at character 2 of (a");
}

static void test_lists_and_conditions(void **state)
{
    static const struct {
        const char *rule;
        const char *list;
        bool holds;
    } rows[] = {{".ids", "1 2 ", true},    {".count", "(none)", true}, {".ok", "(none)", false},
                {"false", "false ", true}, {"(\\d)", "1 2 3 ", true},  {"404", "(none)", true},
                {"x", "", false}};
    static const char answer[] = "{\"ids\": [1, 2], \"count\": 3, \"ok\": false}";
    struct raft_probe_text text = {.bytes = {answer, sizeof answer - 1}, .status = 404};
    char why[64];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_probe_field *field = raft_probe_field_make(rows[i].rule, why, sizeof why);
        struct raft_buffer values = {};
        char list[32] = "";
        bool is_list = raft_probe_field_collect(field, &text, &values);
        for (size_t at = 0; at < values.bytes; at += strlen(values.data + at) + 1) {
            raft_text_append(list, sizeof list, "%s ", values.data + at);
        }
        free(values.data);
        assert_string_equal(is_list ? list : "(none)", rows[i].list);
        assert_int_equal(raft_probe_field_holds(field, &text), rows[i].holds);
        raft_probe_field_free(&field);
    }
    raft_json_free(&text.json);
}

static void test_a_path_does_not_match_an_unset_field_of_a_remote_call(void **state)
{
    static const struct {
        const char *value;
        bool holds;
    } rows[] = {{"0", false}, {"-0.0", false}, {"\"\"", false}, {"[]", false},
                {"7", true},  {"\"0\"", true}, {"[0]", true},   {"{}", true}};
    char why[64];
    struct raft_probe_field *field = raft_probe_field_make(".a", why, sizeof why);
    (void)state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char json[32];
        raft_text_format(json, sizeof json, "{\"a\":%s}", rows[i].value);
        struct raft_probe_text text = {.bytes = {json, strlen(json)}};
        assert_true(raft_probe_field_holds(field, &text));

        text.grpc_status = raft_grpc_status_named("OK");
        assert_int_equal(raft_probe_field_holds(field, &text), rows[i].holds);

        char *value = raft_probe_field_read(field, &text);
        assert_non_null(value);
        free(value);
        raft_json_free(&text.json);
    }
    raft_probe_field_free(&field);
}

static void test_a_value_is_whole_or_missing(void **state)
{
    struct raft_probe_text text = {.bytes = {"a\0b", 3}};
    size_t bytes = 0;
    char why[64];
    (void)state;
    struct raft_probe_field *field = raft_probe_field_make("(?s).+", why, sizeof why);
    assert_null(raft_probe_field_read(field, &text));
    assert_true(raft_probe_field_holds(field, &text));
    char *value = raft_probe_field_copy(field, &text, &bytes);
    assert_int_equal(bytes, 3);
    assert_memory_equal(value, "a\0b", 3);
    free(value);
    raft_probe_field_free(&field);
}

static void test_a_slow_search_ends(void **state)
{
    static char text[1 << 20];
    (void)state;
    memset(text, 'a', sizeof text - 1);
    char why[128];
    struct raft_probe_field *field = raft_probe_field_make("(\\w+)+\\s", why, sizeof why);
    struct raft_probe_text answer = {.bytes = {text, sizeof text - 1}};
    assert_false(raft_probe_field_holds(field, &answer));
    assert_true(answer.has_hit_limit);
    raft_probe_field_free(&field);
}

/* -- requests ---------------------------------------------------------------------------------- */

/* A server that gives each request its next reply; "" closes the connection, nullptr says nothing.
 */
struct mock {
    struct raft_probe *probe;
    int listener;
    int connection;
    char url[64];
    const char *replies[3];
    bool resets;   /* the connection after each reply */
    bool hangs_up; /* closes the connection after a reply */
    int requests;
    char request[1024];            /* the last one */
    struct raft_probe_field *rule; /* is applied to each answer; nullptr = none */
    bool is_done;
    struct raft_probe_answer answer;
    char text[64];
    char failure[256];
};

static void note_answer(void *context, struct raft_probe_answer *answer)
{
    struct mock *mock = context;
    mock->is_done = true;
    free(raft_probe_field_read(mock->rule, &answer->text));
    mock->answer = *answer;
    if (answer->failure != nullptr) {
        (void)snprintf(mock->failure, sizeof mock->failure, "%s", answer->failure);
        mock->answer.failure = mock->failure;
    }
    (void)snprintf(mock->text, sizeof mock->text, "%.*s", (int)answer->text.bytes.bytes,
                   (const char *)answer->text.bytes.data);
}

static int open_mock(void **state)
{
    static struct mock mock;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t bytes = sizeof address;
    mock = (struct mock){raft_probe_open(), socket(AF_INET, SOCK_STREAM, 0), .connection = -1};
    assert_int_equal(bind(mock.listener, (struct sockaddr *)&address, bytes), 0);
    assert_int_equal(getsockname(mock.listener, (struct sockaddr *)&address, &bytes), 0);
    assert_int_equal(listen(mock.listener, 4), 0);
    (void)snprintf(mock.url, sizeof mock.url, "http://127.0.0.1:%u/", ntohs(address.sin_port));
    *state = &mock;
    return 0;
}

static int close_mock(void **state)
{
    struct mock *mock = *state;
    raft_probe_close(&mock->probe);
    raft_probe_field_free(&mock->rule);
    close(mock->listener);
    close(mock->connection);
    return 0;
}

static void serve(struct mock *mock)
{
    ssize_t got = read(mock->connection, mock->request, sizeof mock->request - 1);
    const char *reply = got > 0 ? mock->replies[mock->requests++] : "";
    if (got > 0) {
        mock->request[got] = 0;
    }
    if (reply != nullptr &&
        (write(mock->connection, reply, strlen(reply)) <= 0 || mock->resets || mock->hangs_up)) {
        const struct linger linger = {.l_onoff = mock->resets};
        setsockopt(mock->connection, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
        close(mock->connection);
        mock->connection = -1;
    }
}

static void run(struct mock *mock, struct raft_probe_request request)
{
    request.url = request.argv == nullptr ? mock->url : nullptr;
    request.folder = "/";
    if (request.timeout_ms == 0) {
        request.timeout_ms = 600000;
    }
    request.done = note_answer;
    request.context = mock;
    mock->is_done = false;
    raft_probe_ask(mock->probe, &request);
    while (!mock->is_done) {
        struct pollfd fds[] = {{raft_probe_fd(mock->probe), POLLIN, 0},
                               {mock->listener, POLLIN, 0},
                               {mock->connection, POLLIN, 0}};
        assert_true(poll(fds, 3, -1) > 0);
        if (fds[2].revents != 0) {
            serve(mock);
        } else if ((fds[1].revents & POLLIN) != 0 && (fds[1].revents & POLLHUP) == 0) {
            close(mock->connection);
            mock->connection = accept(mock->listener, nullptr, nullptr);
        }
        raft_probe_poll(mock->probe, false);
    }
}

static void test_a_request_arrives_as_it_was_given(void **state)
{
    static const char line[] = "POST /a/./b/../%2E%2E?c=/.. HTTP/1.1\r\n";
    struct mock *mock = *state;
    raft_text_append(mock->url, sizeof mock->url, "%s", "a/./b/../%2E%2E?c=/..");
    mock->replies[0] = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
    run(mock, (struct raft_probe_request){
                  .method = "POST", .headers = {"X-A: 1", "X-B: 2"}, .is_json = true});
    assert_memory_equal(mock->request, line, strlen(line));
    assert_non_null(strstr(mock->request, "\r\nX-A: 1\r\nX-B: 2\r\n"));
    assert_non_null(strstr(mock->request, "\r\nContent-Type: application/json\r\n"));
    assert_non_null(strstr(mock->request, "\r\nContent-Length: 0\r\n"));
}

static void test_a_write_is_not_repeated(void **state)
{
    struct mock *mock = *state;
    mock->replies[0] = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
    mock->replies[1] = mock->replies[2] = "";
    run(mock, (struct raft_probe_request){.method = "GET"});
    assert_true(mock->answer.is_success);
    assert_string_equal(mock->text, "ok");
    run(mock, (struct raft_probe_request){.method = "PUT", .is_write = true});
    assert_true(mock->answer.failure != nullptr && mock->answer.is_sent);
    assert_int_equal(mock->requests, 2);
}

static void test_a_part_of_a_header_is_no_answer(void **state)
{
    struct mock *mock = *state;
    mock->replies[0] = "HTTP/1.1 200 OK\r\n";
    mock->hangs_up = true;
    run(mock, (struct raft_probe_request){.method = "GET"});
    assert_true(mock->answer.failure != nullptr && mock->answer.is_sent);
    assert_false(mock->answer.is_success);
    mock->replies[1] = "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n";
    mock->replies[2] = "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok";
    for (int i = 1; i <= 2; i++) {
        run(mock, (struct raft_probe_request){.method = "GET"});
        assert_true(mock->answer.failure != nullptr && mock->answer.is_sent);
    }
}

static void test_no_proxy_and_no_redirect(void **state)
{
    struct mock *mock = *state;
    assert_int_equal(setenv("http_proxy", "unknown-scheme://", 1) + unsetenv("no_proxy") +
                         unsetenv("NO_PROXY"),
                     0);
    mock->replies[0] = "HTTP/1.1 307 Go\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n";
    run(mock, (struct raft_probe_request){.method = "GET"});
    assert_true(mock->answer.text.status == 307 && !mock->answer.is_success);
    assert_int_equal(mock->requests, 1);
}

static void test_silence_is_unknown_and_a_closed_port_is_not(void **state)
{
    struct mock *mock = *state;
    run(mock, (struct raft_probe_request){.method = "PUT", .is_write = true, .timeout_ms = 20});
    assert_true(mock->answer.failure != nullptr && mock->answer.is_sent);
    assert_int_equal(shutdown(mock->listener, SHUT_RDWR), 0); /* The port stays ours. */
    run(mock, (struct raft_probe_request){.method = "PUT", .is_write = true});
    assert_true(mock->answer.failure != nullptr && !mock->answer.is_sent);
}

static void test_tcp_ends_with_its_pattern(void **state)
{
    struct mock *mock = *state;
    char why[64];
    struct raft_probe_field *until = raft_probe_field_make("end", why, sizeof why);
    mock->replies[0] = "the end";
    mock->replies[1] = "";
    run(mock, (struct raft_probe_request){.body = {"hi", 2}, .until = until});
    assert_true(mock->answer.is_success);
    assert_string_equal(mock->text, "the end");
    run(mock, (struct raft_probe_request){.body = {"hi", 2}, .until = until});
    assert_non_null(mock->answer.failure);
    mock->requests = 0;
    mock->replies[0] = mock->replies[1] = "a part";
    mock->replies[2] = "";
    mock->hangs_up = true;
    run(mock, (struct raft_probe_request){.body = {"hi", 2}, .until = until});
    assert_true(!mock->answer.is_success && mock->answer.is_sent);
    raft_probe_field_free(&until);

    /* Without a pattern, the end of the connection ends an answer that is not empty. */
    run(mock, (struct raft_probe_request){.body = {"hi", 2}});
    assert_true(mock->answer.is_success);
    assert_string_equal(mock->text, "a part");
    run(mock, (struct raft_probe_request){.body = {"hi", 2}});
    assert_non_null(mock->answer.failure);
}

static void test_a_reset_is_not_the_end_of_an_answer(void **state)
{
    struct mock *mock = *state;
    mock->replies[0] = "term 1";
    mock->resets = true;
    run(mock, (struct raft_probe_request){.body = {"hi", 2}});
    assert_non_null(mock->answer.failure);
}

static void test_commands_are_bounded(void **state)
{
    struct mock *mock = *state;
    run(mock,
        (struct raft_probe_request){.argv = (char *[]){"sh", "-c", "echo a; exit 1", nullptr}});
    assert_true(mock->answer.failure == nullptr && !mock->answer.is_success);
    assert_string_equal(mock->text, "a\n");
    run(mock, (struct raft_probe_request){.argv = (char *[]){"yes", nullptr}});
    assert_string_equal(mock->answer.failure, "the response exceeds 2 MiB");
    assert_true(mock->answer.is_too_large && mock->answer.is_sent);
    run(mock, (struct raft_probe_request){.argv = (char *[]){"sh", "-c", "pwd >&2", nullptr}});
    assert_true(mock->answer.is_success);
    assert_string_equal(mock->text, "/\n");
    run(mock, (struct raft_probe_request){.argv = (char *[]){"sh", "-c", "kill -9 $$", nullptr}});
    assert_true(mock->answer.failure != nullptr && !mock->answer.is_success &&
                mock->answer.is_sent);
    run(mock,
        (struct raft_probe_request){.argv = (char *[]){"sleep", "600", nullptr}, .timeout_ms = 20});
    assert_string_equal(mock->answer.failure, "no response within 0.02 s");
    run(mock, (struct raft_probe_request){.argv = (char *[]){"/no/such/program", nullptr}});
    assert_false(mock->answer.is_sent);
}

/* The client runs each line as a command, and counts its requests in $n. */
static struct raft_probe_request make_session_request(struct mock *mock, const char *line)
{
    static char *argv[] = {"sh", "-c", "while read -r line; do n=$((n + 1)); eval \"$line\"; done",
                           nullptr};
    char why[64];
    if (mock->rule == nullptr) {
        mock->rule = raft_probe_field_make("^\\d+$", why, sizeof why);
    }
    return (struct raft_probe_request){
        .argv = argv, .is_session = true, .body = {line, strlen(line)}};
}

static void expect_count(struct mock *mock, const char *count)
{
    run(mock, make_session_request(mock, "echo noise >&2; echo $n\n"));
    assert_true(mock->answer.is_success);
    assert_string_equal(mock->text, count);
}

static void test_a_session_is_reused_only_after_a_known_response(void **state)
{
    static const char *const cases[][2] = {
        {"printf 'a\\nno module\\n\\n' >&2; exit 1\n", "the client has exited: no module"},
        {"printf 7; kill -9 $$\n", "killed by a signal"},
        {"kill -9 $PPID; exec sleep 600\n", "killed by a signal"}, /* its keeper */
        {"printf '7\\n8\\n'\n", "more than one line"},
        {"yes | tr -d '\\n'\n", "exceeds 2 MiB"},
        {"echo hello\n", nullptr}};
    struct mock *mock = *state;
    expect_count(mock, "1");

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        expect_count(mock, "2");
        run(mock, make_session_request(mock, cases[i][0]));
        assert_true(mock->answer.is_sent);
        if (cases[i][1] != nullptr) {
            assert_non_null(mock->answer.failure);
            assert_non_null(strstr(mock->answer.failure, cases[i][1]));
        }
        expect_count(mock, "1");
    }
}

static void test_a_late_response_is_not_that_of_the_next_request(void **state)
{
    struct mock *mock = *state;
    struct raft_probe_request late = make_session_request(mock, "read -r next; echo 99\n");
    late.timeout_ms = 20;
    run(mock, late);
    assert_true(mock->answer.failure != nullptr && mock->answer.is_sent);
    expect_count(mock, "1");
}

static void ignore_answer(void *context, struct raft_probe_answer *answer)
{
    (void)context;
    (void)answer;
}

static void test_a_busy_session_does_not_hold_up_other_requests(void **state)
{
    struct mock *mock = *state;
    struct raft_probe_request busy = make_session_request(mock, "read -r next; echo 99\n");
    busy.timeout_ms = 600000;
    busy.done = ignore_answer;
    expect_count(mock, "1");
    raft_probe_ask(mock->probe, &busy);
    expect_count(mock, "1");
    expect_count(mock, "2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rules_find_values),
        cmocka_unit_test(test_lists_and_conditions),
        cmocka_unit_test(test_a_path_does_not_match_an_unset_field_of_a_remote_call),
        cmocka_unit_test(test_a_value_is_whole_or_missing),
        cmocka_unit_test(test_a_slow_search_ends),
        cmocka_unit_test_setup_teardown(test_a_request_arrives_as_it_was_given, open_mock,
                                        close_mock),
        cmocka_unit_test_setup_teardown(test_a_write_is_not_repeated, open_mock, close_mock),
        cmocka_unit_test_setup_teardown(test_a_part_of_a_header_is_no_answer, open_mock,
                                        close_mock),
        cmocka_unit_test_setup_teardown(test_no_proxy_and_no_redirect, open_mock, close_mock),
        cmocka_unit_test_setup_teardown(test_silence_is_unknown_and_a_closed_port_is_not, open_mock,
                                        close_mock),
        cmocka_unit_test_setup_teardown(test_tcp_ends_with_its_pattern, open_mock, close_mock),
        cmocka_unit_test_setup_teardown(test_a_reset_is_not_the_end_of_an_answer, open_mock,
                                        close_mock),
        cmocka_unit_test_setup_teardown(test_commands_are_bounded, open_mock, close_mock),
        cmocka_unit_test_setup_teardown(test_a_session_is_reused_only_after_a_known_response,
                                        open_mock, close_mock),
        cmocka_unit_test_setup_teardown(test_a_late_response_is_not_that_of_the_next_request,
                                        open_mock, close_mock),
        cmocka_unit_test_setup_teardown(test_a_busy_session_does_not_hold_up_other_requests,
                                        open_mock, close_mock),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
