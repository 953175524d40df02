/* SPDX-License-Identifier: MIT
 *
 * The requests of load and bench, and the percentiles of their latencies.
 */
#include "app/bank.h"
#include "app/kv.h"
#include "app/queue.h"
#include "data/ask.h"
#include "data/latency.h"
#include "data/workload.h"
#include "unit/output_fixture.h"

static struct raft_span encode(const char *app, uint64_t number)
{
    static uint8_t bytes[1024];
    return workload_encode(&(struct workload){app, "name", .value = {"value", 5}}, number, bytes,
                           sizeof bytes);
}

static void each_app_gets_its_reads_and_writes(void **state)
{
    static const enum raft_queue_op ops[] = {RAFT_QUEUE_TOPICS, RAFT_QUEUE_CREATE, RAFT_QUEUE_PUT,
                                             RAFT_QUEUE_GET,    RAFT_QUEUE_PUT,    RAFT_QUEUE_GET};
    struct raft_kv_command kv;
    struct raft_bank_command bank;
    struct raft_queue_command queue;
    (void)state;
    for (uint64_t number = 0; number < sizeof ops / sizeof ops[0]; number++) {
        bool reads = number == WORKLOAD_READ;
        assert_true(raft_kv_decode(encode("kv", number), &kv));
        assert_int_equal(kv.op, reads ? RAFT_KV_GET : RAFT_KV_PUT);
        assert_true(kv.key.bytes == 4 && kv.value.bytes == (reads ? 0 : 5));
        assert_true(raft_bank_decode(encode("bank", number), &bank));
        assert_int_equal(bank.op, reads ? RAFT_BANK_QUERY : RAFT_BANK_CREDIT);
        assert_int_equal(bank.amount, !reads);
        assert_true(raft_queue_decode(encode("queue", number), &queue));
        assert_int_equal(queue.op, ops[number]);
        assert_int_equal(queue.message.bytes, queue.op == RAFT_QUEUE_PUT ? 5 : 0);
    }
}

static void an_error_of_the_store_is_no_success(void **state)
{
    static const struct {
        const char *app;
        uint64_t number;
        uint8_t status;
        enum raft_client_outcome before, after;
    } cases[] = {
        {"kv", 1, RAFT_KV_OK, RAFT_CLIENT_OK, RAFT_CLIENT_OK},
        {"kv", 1, RAFT_KV_BAD, RAFT_CLIENT_OK, RAFT_CLIENT_REFUSED},
        {"kv", 1, RAFT_KV_NOT_FOUND, RAFT_CLIENT_OK, RAFT_CLIENT_REFUSED},
        {"kv", WORKLOAD_READ, RAFT_KV_NOT_FOUND, RAFT_CLIENT_OK, RAFT_CLIENT_OK},
        {"kv", WORKLOAD_READ, RAFT_KV_BAD, RAFT_CLIENT_OK, RAFT_CLIENT_REFUSED},
        {"kv", 1, RAFT_KV_BAD, RAFT_CLIENT_UNKNOWN, RAFT_CLIENT_UNKNOWN},
        {"queue", 3, RAFT_QUEUE_EMPTY, RAFT_CLIENT_OK, RAFT_CLIENT_OK},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct raft_client_answer answer = {.outcome = cases[i].before,
                                            .result = {&cases[i].status, 1}};
        workload_check(&(struct workload){.app = cases[i].app}, cases[i].number, &answer);
        assert_int_equal(answer.outcome, cases[i].after);
    }
}

static void a_failure_has_the_text_of_the_node(void **state)
{
    char text[ASK_REASON_BYTES];
    struct raft_client_answer answer = {RAFT_CLIENT_REFUSED, RAFT_REPLY_BUSY, .why = "busy"};
    (void)state;
    ask_describe_failure(&answer, text);
    assert_string_equal(text, "busy");
    snprintf(answer.said, sizeof answer.said, "full");
    ask_describe_failure(&answer, text);
    assert_string_equal(text, "busy: full");
    answer.outcome = RAFT_CLIENT_NO_LEADER;
    ask_describe_failure(&answer, text);
    assert_string_equal(text, "full");
}

static void a_percentile_is_the_latency_of_its_rank(void **state)
{
    static struct latency low, high;
    (void)state;
    assert_int_equal(latency_at(&low, 500), 0);
    for (uint64_t us = 101; us > 0; us--) {
        latency_add(us > 30 ? &high : &low, us);
    }
    assert_int_equal(latency_at(&low, 500), 15);
    latency_merge(&low, &high);
    assert_true(low.count == 101 && low.max_us == 101);
    assert_int_equal(latency_at(&low, 1), 1);
    assert_int_equal(latency_at(&low, 500), 51);
    assert_int_equal(latency_at(&low, 990), 100);
    assert_int_equal(latency_at(&low, 999), 101);
    latency_merge(&low, &(struct latency){.count = 0});
    assert_int_equal(latency_at(&low, 1000), 101);
}

static void a_percentile_is_never_too_low_and_the_maximum_is_exact(void **state)
{
    static struct latency latency;
    (void)state;
    for (uint64_t us = 1; us < UINT64_C(1) << (LATENCY_BITS_MAX - 1); us += us / 37 + 1) {
        memset(&latency, 0, sizeof latency);
        latency_add(&latency, us);
        assert_int_equal(latency_at(&latency, 500), us);
        latency_add(&latency, UINT64_C(1) << 50);
        assert_in_range(latency_at(&latency, 500), us, us + us / 64);
        assert_int_equal(latency_at(&latency, 501), UINT64_C(1) << 50);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_app_gets_its_reads_and_writes),
        cmocka_unit_test(an_error_of_the_store_is_no_success),
        cmocka_unit_test(a_failure_has_the_text_of_the_node),
        cmocka_unit_test(a_percentile_is_the_latency_of_its_rank),
        cmocka_unit_test(a_percentile_is_never_too_low_and_the_maximum_is_exact),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
