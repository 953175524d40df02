/* SPDX-License-Identifier: MIT
 *
 * The record of clients in memory, as the clients of `chaos` keep it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "app/kv.h"
#include "data/history.h"

/* Records a put of the value, or with NULL a get. result begins with the status. */
static void add(struct history *history, const char *value, enum raft_client_outcome outcome,
                struct raft_span result)
{
    uint8_t bytes[64];
    const struct raft_kv_command kv = {.op = value != NULL ? RAFT_KV_PUT : RAFT_KV_GET,
                                       .key = ask_span("1"),
                                       .value = ask_span(value != NULL ? value : "")};
    const struct raft_span command = {bytes, raft_kv_encode(&kv, bytes, sizeof bytes)};
    const struct raft_client_answer answer = {.outcome = outcome, .result = result};
    struct raft_json *lines[] = {history_call("client 1", "", command),
                                 history_answer("client 1", command, &answer)};
    for (int i = 0; i < 2; i++) {
        assert_null(history_add(history, lines[i]));
        raft_json_free(&lines[i]);
    }
}

static void add_read(struct history *history, char digit)
{
    const char result[] = {RAFT_KV_OK, digit};
    add(history, NULL, RAFT_CLIENT_OK, (struct raft_span){result, sizeof result});
}

static void an_old_value_is_a_conflict(void **state)
{
    (void)state;
    const char ok = RAFT_KV_OK;
    char text[200] = "key 1:";
    struct history history = {.is_complete = true};
    add(&history, "7", RAFT_CLIENT_OK, (struct raft_span){&ok, 1});
    add_read(&history, '7');
    add(&history, "8", RAFT_CLIENT_OK, (struct raft_span){&ok, 1});
    assert_true(history_is_possible(&history, text, sizeof text));
    assert_string_equal(text, "key 1:");
    add_read(&history, '7');
    assert_false(history_is_possible(&history, text, sizeof text));
    assert_non_null(strstr(text, " client 1: put 8 -> ok [5, 6]; client 1: get -> ok 7 [7, 8]"));
    history_clear(&history);
}

static void only_a_write_that_may_have_run_explains_a_value(void **state)
{
    (void)state;
    for (enum raft_client_outcome i = RAFT_CLIENT_NO_LEADER; i <= RAFT_CLIENT_UNKNOWN; i++) {
        char text[200] = "";
        struct history history = {.is_complete = true};
        add(&history, "7", i, (struct raft_span){0});
        add_read(&history, '7');
        assert_int_equal(history_is_possible(&history, text, sizeof text),
                         i == RAFT_CLIENT_UNKNOWN);
        history_clear(&history);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_value_is_a_conflict),
        cmocka_unit_test(only_a_write_that_may_have_run_explains_a_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
