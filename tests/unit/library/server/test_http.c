/* SPDX-License-Identifier: MIT
 *
 * HTTP on a real server: where it listens, and what its routes answer.
 */
#include "raft/known.h"
#include "server/internal.h"
#include "unit/library/server/http_kv_fixture.h"

/* The node's address in the cluster is 0.0.0.0. */
static int make_everywhere(void **state)
{
    static struct raft_endpoint everywhere;
    (void)state;
    hold_port();
    everywhere = (struct raft_endpoint){.id = ID, .host = "0.0.0.0", .port = http_place.port};
    http = (struct raft_http_options){
        .endpoint = http_place, .peers = &everywhere, .peers_count = 1, .app = "kv"};
    return make_world_of(1);
}

static void test_status_has_role_and_term(void **state)
{
    (void)state;
    serve();
    struct answer answer = call("GET", "/status?pretty=no", "");
    assert_int_equal(answer.code, 200);
    assert_string_equal(find_header(&answer, "Content-Type"), "application/json");
    struct raft_json *json = nullptr;
    char message[128];
    assert_int_equal(raft_json_parse(answer.body, answer.bytes, &json, message, sizeof message),
                     RAFT_OK);
    assert_string_equal(raft_json_string(json, "role", ""), "Leader");
    assert_int_equal(raft_json_integer(json, "term", 0), 1);
    assert_string_equal(raft_json_string(json, "leader", ""), "n3");
    raft_json_free(&json);
    forget(&answer);
    check_call("GET", "/health", "", 200, "{\"healthy\":true}\n");
}

static void test_the_leader_url_uses_the_address_of_the_client(void **state)
{
    char expected[64];
    (void)state;
    serve();
    struct answer answer = call("GET", "/nothing", "");
    (void)snprintf(expected, sizeof expected, "http://127.0.0.1:%u", http_place.port);
    assert_string_equal(find_header(&answer, "X-Raft-Leader"), expected);
    forget(&answer);
}

static void test_a_candidate_without_majority_answers_too(void **state)
{
    (void)state;
    start_server();
    (void)wait_for(is_candidate);
    struct answer answer = call("GET", "/status", "");
    assert_int_equal(answer.code, 200);
    assert_non_null(strstr(answer.body, "\"role\":\"Candidate\""));
    assert_non_null(strstr(answer.body, "\"members\":[\"n3\",\"n4\"]"));
    forget(&answer);
    check_call("GET", "/health", "", 503, "{\"error\":\"there is no leader\"}\n");
    check_call("PUT", "/kv/a", "1", 503, "{\"error\":\"there is no leader\"}\n");
    check_call("GET", "/kv/a", "", 503, "{\"error\":\"there is no leader\"}\n");
}

static void test_metrics_are_lines_with_a_type(void **state)
{
    (void)state;
    serve();
    check_code("GET", "/nothing", "", 404);
    struct answer answer = call("GET", "/metrics", "");
    assert_int_equal(answer.code, 200);
    assert_non_null(strstr(answer.body, "\nraft_role{role=\"leader\"} 1\n"));
    assert_non_null(strstr(answer.body, "\n# TYPE raft_term gauge\nraft_term 1\n"));
    assert_non_null(strstr(answer.body, "\nraft_http_answers_total{code=\"4xx\"} 1\n"));
    for (const char *line = answer.body; *line != '\0'; line = strchr(line, '\n') + 1) {
        assert_true(strncmp(line, "# ", 2) == 0 || strncmp(line, "raft_", 5) == 0);
    }
    forget(&answer);
}

static const struct raft_node_kind *native;

static void doubt_status(const struct raft_node *node, struct raft_node_status *status)
{
    native->status(node, status);
    status->unknown = RAFT_KNOWN_ALL & ~RAFT_KNOWN_TERM;
}

static void test_unknown_fields_have_no_value(void **state)
{
    static struct raft_node_kind kind;
    (void)state;
    native = world.server->node->kind;
    kind = *native;
    kind.status = doubt_status;
    world.server->node->kind = &kind;
    serve();
    struct answer answer = call("GET", "/status", "");
    assert_non_null(strstr(answer.body, "\"leader\":null,\"leader_http\":null"));
    assert_non_null(strstr(answer.body, "\"voted_for\":null"));
    forget(&answer);
    answer = call("GET", "/metrics", "");
    assert_non_null(strstr(answer.body, "\nraft_term 1\n"));
    const char *const absent[] = {"raft_role", "raft_leader", "_index", "raft_disk", "_differs"};
    for (size_t i = 0; i < sizeof absent / sizeof absent[0]; i++) {
        assert_null(strstr(answer.body, absent[i]));
    }
    forget(&answer);
}

static void test_unknown_paths_and_methods_are_404_and_405(void **state)
{
    static const char *const nowhere[] = {
        "/",     "/statu", "/status/",           "/rpc/1", "/kvs", "//status", "/topic",
        "/bank", "/..",    "/%2e%2e/etc/passwd", "*"};
    (void)state;
    serve();
    for (size_t i = 0; i < sizeof nowhere / sizeof nowhere[0]; i++) {
        check_code("GET", nowhere[i], "", 404);
    }
    struct answer answer = call("POST", "/kv/a", "x");
    assert_int_equal(answer.code, 405);
    assert_string_equal(find_header(&answer, "Allow"), "GET, HEAD, PUT, DELETE");
    forget(&answer);
    check_code("DELETE", "/status", "", 405);
    check_code("PATCH", "/kv/a", "", 405);
    check_code("OPTIONS", "/kv/a", "", 405);
    check_code("TRACE", "/kv/a", "", 405);
    check_code("BREW", "/kv/a", "", 405);
}

static void check_kept(const char *path, const void *value, size_t bytes)
{
    struct answer answer = call_with("PUT", path, "", value, bytes);
    assert_int_equal(answer.code, 204);
    assert_non_null(find_header(&answer, "X-Raft-Index"));
    forget(&answer);
    answer = call("GET", path, "");
    assert_int_equal(answer.code, 200);
    assert_int_equal(answer.bytes, bytes);
    assert_memory_equal(answer.body, value, bytes);
    forget(&answer);
}

static void test_kv_keeps_any_key_and_any_value(void **state)
{
    static char large[RAFT_KV_VALUE_BYTES_MAX + 1];
    char path[3 * 513 + 8] = "/kv/";
    (void)state;
    serve();
    check_kept("/kv/a", "1", 1);
    check_kept("/kv/a", "", 0);
    check_kept("/kv/a%2Fb/c%20d+e", "with\r\nlines\0and more", 20);
    check_kept("/kv/%00%ff", "odd", 3);
    check_kept("/kv/%", "a percent sign alone", 20);
    memset(large, 'x', sizeof large);
    check_kept("/kv/large", large, RAFT_KV_VALUE_BYTES_MAX);
    struct answer answer = call_with("PUT", "/kv/large", "", large, sizeof large);
    assert_int_equal(answer.code, 413);
    forget(&answer);
    check_code("GET", "/kv/", "", 400);
    memset(path + 4, 'k', 513);
    check_code("PUT", path, "too long", 400);
    path[4 + 512] = '\0';
    check_kept(path, "just right", 10);
    check_code("DELETE", "/kv/a", "", 204);
    check_call("DELETE", "/kv/a", "", 404, "{\"error\":\"there is no such key\"}\n");
    check_call("GET", "/kv/a", "", 404, "{\"error\":\"there is no such key\"}\n");
}

static void check_refusal(const char *host, uint16_t port, const char *token, const char *sentence)
{
    char message[256] = "";
    http = (struct raft_http_options){.token = token};
    (void)snprintf(http.endpoint.host, sizeof http.endpoint.host, "%s", host);
    http.endpoint.port = port;
    assert_int_equal(make_world_of(1), 0);
    assert_int_not_equal(raft_server_start(world.server, message, sizeof message), RAFT_OK);
    assert_non_null(strstr(message, sentence));
    assert_int_equal(end_world(nullptr), 0);
}

static void test_an_address_is_loopback_or_has_a_token(void **state)
{
    (void)state;
    hold_port();
    check_refusal("0.0.0.0", http_place.port, nullptr, "0.0.0.0 is not a loopback address");
    check_refusal("::", http_place.port, "", ":: is not a loopback address");
    check_refusal("local host", http_place.port, nullptr,
                  "\"local host\" is not a numeric address");
    check_refusal("192.0.2.1", http_place.port, "x", "http: cannot listen on 192.0.2.1 port");
    assert_int_equal(listen(http_holder, 1), 0);
    check_refusal("127.0.0.1", http_place.port, nullptr, "Address already in use");
    assert_int_equal(close(http_holder), 0);
    http_holder = -1;
    http = (struct raft_http_options){.token = nullptr};
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(test_status_has_role_and_term, make_plain),
        WITH(test_the_leader_url_uses_the_address_of_the_client, make_everywhere),
        WITH(test_a_candidate_without_majority_answers_too, make_half),
        WITH(test_metrics_are_lines_with_a_type, make_plain),
        WITH(test_unknown_fields_have_no_value, make_plain),
        WITH(test_unknown_paths_and_methods_are_404_and_405, make_plain),
        WITH(test_kv_keeps_any_key_and_any_value, make_plain),
        cmocka_unit_test(test_an_address_is_loopback_or_has_a_token),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
