/* SPDX-License-Identifier: MIT
 *
 * The bank over HTTP: its rules, its texts, and amounts that are not integers.
 */
#include "unit/http_fixture.h"

static int make_bank(void **state)
{
    const struct raft_http_options options = {.app = "bank"};
    (void)state;
    return make_http_world(1, &options);
}

static void serve(void)
{
    start_server();
    (void)wait_for(is_leading);
}

static void test_a_balance_follows_the_rules(void **state)
{
    (void)state;
    serve();
    check_call("GET", "/bank", "", 200,
               "{\"balance\":0,\"text\":\"Your current account balance is: 0\"}\n");
    check_call("POST", "/bank/credit", "{\"amount\": 10}", 200,
               "{\"balance\":10,\"text\":\"Successfully credited 10 to your account\"}\n");
    check_call("POST", "/bank/debit", "{\"amount\": 3}", 200,
               "{\"balance\":7,\"text\":\"Successfully debited 3 from your account\"}\n");
    check_call("POST", "/bank/debit", "{\"amount\": 8}", 409,
               "{\"balance\":7,\"error\":\"Insufficient account balance\"}\n");
    check_call("POST", "/bank/debit", "{\"amount\": 0}", 400,
               "{\"balance\":7,\"error\":\"Debit amount must be positive\"}\n");
    check_call("POST", "/bank/credit", "{\"amount\": -9223372036854775808}", 400,
               "{\"balance\":7,\"error\":\"Credit amount must be positive\"}\n");
    check_code("POST", "/bank/credit", "{\"amount\": 9223372036854775807}", 409);
    check_call("GET", "/bank", "", 200,
               "{\"balance\":7,\"text\":\"Your current account balance is: 7\"}\n");
    check_call("GET", "/bank/log_stats", "", 200,
               "{\"commit_index\":7,\"term\":1,\"last_index\":7}\n");
}

/* Sends an update that always has the same name. `warning` is the first word of X-Raft-Warning. */
static void check_named_update(const char *path, const char *body, const char *warning)
{
    static const char name[] =
        "X-Raft-Client: 00112233445566778899aabbccddeeff\r\nX-Raft-Seq: 1\r\n";
    struct answer answer = call_with("POST", path, name, body, strlen(body));
    const char *found = find_header(&answer, "X-Raft-Warning");
    char word[16];
    if (found == nullptr) {
        found = "";
    }
    (void)snprintf(word, sizeof word, "%.*s", (int)strcspn(found, ":"), found);
    assert_string_equal(word, warning);
    if (warning[0] != '\0') {
        assert_int_equal(answer.code, 409);
        assert_null(find_header(&answer, "X-Raft-Index"));
    } else {
        assert_string_equal(
            answer.body,
            "{\"balance\":10,\"text\":\"Successfully credited 10 to your account\"}\n");
    }
    forget(&answer);
}

static void test_another_update_with_the_same_name_is_refused(void **state)
{
    (void)state;
    serve();
    check_named_update("/bank/credit", "{\"amount\": 10}", "");
    check_named_update("/bank/credit", "{\"amount\": 500}", "different");
    check_named_update("/bank/debit", "{\"amount\": 10}", "different");
    check_named_update("/bank/credit", "{\"amount\": 10}", "");
}

/* After a restore, a client can know an index that the log has not reached. */
static void test_a_known_index_from_the_entry_on_is_warned_of(void **state)
{
    static const char body[] = "{\"amount\": 1}";
    static const int knowns[] = {1500, 3, 3}; /* for the entries 2, 3 and 4 */
    (void)state;
    serve();
    for (int i = 0; i < 3; i++) {
        char name[128];
        (void)snprintf(name, sizeof name,
                       "X-Raft-Client: %032d\r\nX-Raft-Seq: 1\r\nX-Raft-Known: %d\r\n", i,
                       knowns[i]);
        struct answer answer = call_with("POST", "/bank/credit", name, body, strlen(body));
        assert_int_equal(answer.code, 200);
        assert_int_equal(strstr(answer.head, "X-Raft-Warning: repeatable: ") != nullptr, i < 2);
        forget(&answer);
    }
}

static void test_an_amount_is_an_integer(void **state)
{
    static const char *const bodies[] = {
        "",
        "{}",
        "5",
        "{\"amount\": \"5\"}",
        "{\"amount\": 5.0}",
        "{\"amount\": 1e3}",
        "{\"amount\": null}",
        "{\"amount\": true}",
        "{\"amount\": 9223372036854775808}",
        "{\"amount\": 5, \"amount\": 6}",
        "amount=5",
    };
    (void)state;
    serve();
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++) {
        check_code("POST", "/bank/credit", bodies[i], 400);
    }
    check_code("PUT", "/bank/credit", "{\"amount\": 5}", 405);
    check_code("POST", "/bank", "{\"amount\": 5}", 405);
    check_call("GET", "/bank", "", 200,
               "{\"balance\":0,\"text\":\"Your current account balance is: 0\"}\n");
}

static void test_an_error_in_json_has_its_position(void **state)
{
    static const struct {
        const char *body;
        size_t bytes;
        const char *reason;
    } cases[] = {
        {"", 0, "the body is not JSON: it is empty"},
        {"amount=5", 8, "the body is not JSON: line 1, column 6: "},
        {"{\r\n\"amount\": 5,\r\n}", 18, "the body is not JSON: line 3, column "},
        {"{\"amount\": \"5\n\"}", 16, "the body is not JSON: line 1, column "},
        {"\xff\xfe{\0}\0", 6, "the body is not JSON: line 1: byte 1 of the line (ff) is not UTF-8"},
        {"{\"amount\": \"\xe4\"}", 15, "the body is not JSON: line 1: byte 13 of the line (e4) "},
        {"{\"amount\": 9223372036854775808}", 31, "a number in the body is too large: "},
        {"{\"amount\": \"5\"}", 15, "\"amount\" must be an integer without quotes"},
        {"{}", 2, "the body must be an object with an integer \"amount\""},
    };
    (void)state;
    serve();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct answer answer = call_with("POST", "/bank/credit", "", cases[i].body, cases[i].bytes);
        assert_int_equal(answer.code, 400);
        if (strstr(find_header(&answer, "X-Raft-Reason"), cases[i].reason) == nullptr) {
            fail_msg("%s: %s", cases[i].reason, find_header(&answer, "X-Raft-Reason"));
        }
        forget(&answer);
    }
    check_code("POST", "/bank/credit", "\xef\xbb\xbf{\r\n\"amount\": 5}\r\n", 200);
}

#define WITH(test, make) cmocka_unit_test_setup_teardown(test, make, end_http_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(test_a_balance_follows_the_rules, make_bank),
        WITH(test_another_update_with_the_same_name_is_refused, make_bank),
        WITH(test_a_known_index_from_the_entry_on_is_warned_of, make_bank),
        WITH(test_an_amount_is_an_integer, make_bank),
        WITH(test_an_error_in_json_has_its_position, make_bank),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
