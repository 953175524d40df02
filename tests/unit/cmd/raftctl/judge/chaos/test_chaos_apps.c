/* SPDX-License-Identifier: MIT */
/* The check of chaos's answers against a queue and a bank, with one planted mistake. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "app/bank.h"
#include "app/queue.h"
#include "chaos/clients/linearizable.h"
#include "data/ask.h"

static struct chaos_answers answers;
static char text[4096];

/* Each topic is a list of numbers. */
static struct {
    uint64_t messages[16][512];
    uint32_t first[16], end[16];
    uint64_t balance;
} store;

static size_t apply(const struct raft_history_operation *request, uint32_t times, char *result)
{
    uint64_t topic = request->object;
    for (uint32_t i = 0; request->argument != 0 && i < times; i++) {
        store.messages[topic][store.end[topic]++] = request->argument;
        store.balance++;
    }
    if (answers.app == APP_BANK) { /* A result has the form of a command. */
        const struct raft_bank_command form = {RAFT_BANK_CREDIT, (int64_t)store.balance};
        size_t bytes = raft_bank_encode(&form, result, 32);
        result[0] = RAFT_BANK_OK;
        return bytes;
    }
    if (request->argument == 0 && store.first[topic] == store.end[topic]) {
        result[0] = RAFT_QUEUE_EMPTY;
    } else if (request->argument == 0) {
        append(result + 1, 31, "%llu",
               (unsigned long long)store.messages[topic][store.first[topic]++]);
    }
    return 1 + strlen(result + 1);
}

/* The tenth put is applied `times` times. Later some answers get lost. */
static bool is_accused(enum app_kind app, uint32_t times)
{
    answers = (struct chaos_answers){.first_key = 1, .app = app, .lacks_cas = true};
    raft_random_seed(&answers.random, 1);
    memset(&store, 0, sizeof store);
    store.balance = INT64_MAX / 2;
    for (uint32_t i = 0, puts = 0; i < 500; i++) {
        struct raft_history_operation request = chaos_answers_begin(&answers, 0, 1, i);
        char result[32] = "";
        puts += request.argument != 0;
        const struct raft_client_answer answer = {
            .outcome = i > 200 && i % 20 == 0 ? RAFT_CLIENT_UNKNOWN : RAFT_CLIENT_OK,
            .result = {result, apply(&request, puts == 10 ? times : 1, result)}};
        (void)chaos_answers_end(&answers, 0, &answer, i);
    }
    struct raft_json *wrong = chaos_answers_judge(&answers, text, sizeof text);
    bool is_found = wrong != nullptr;
    raft_json_free(&wrong);
    chaos_answers_finish(&answers);
    return is_found;
}

static void a_message_comes_exactly_once(void **state)
{
    (void)state;
    for (uint32_t times = 0; times <= 2; times++) {
        assert_int_equal(is_accused(APP_QUEUE, times), times != 1);
        assert_null(answers.undecided);
    }
    assert_non_null(strstr(text, "wrong answers for the topic chaos-"));
}

static void a_lost_credit_is_wrong_and_a_surplus_may_be_of_another_client(void **state)
{
    (void)state;
    for (uint32_t times = 0; times <= 2; times++) {
        assert_int_equal(is_accused(APP_BANK, times), times == 0);
        assert_int_equal(answers.bank.has_surplus, times == 2);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_comes_exactly_once),
        cmocka_unit_test(a_lost_credit_is_wrong_and_a_surplus_may_be_of_another_client),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
