/* SPDX-License-Identifier: MIT
 *
 * The faults that `chaos` draws, and its check of answers against a store with planted mistakes.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "app/kv.h"
#include "chaos/clients/linearizable.h"
#include "chaos/random/draw.h"

enum { FIRST_KEY = 5000, KEYS = 1000 };

static struct {
    struct chaos_answers answers;
    uint64_t values[KEYS];
    enum raft_client_outcome write_outcome; /* The write is applied in any case. */
    bool hides_absence;
    bool reads_text;
    bool lacks_cas;
    bool ignores_expected;
    bool refuses_fitting_cas;
    bool only_refuses_cas; /* A cas that fits gets no answer. */
    uint32_t cas_count;
    uint32_t ignored; /* mask of the actions that get no answer */
    raft_id node;
    char text[4096];
} store;

static int set_up(void **state)
{
    (void)state;
    memset(&store, 0, sizeof store);
    store.node = 1;
    store.answers.first_key = FIRST_KEY;
    raft_random_seed(&store.answers.random, 1);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    chaos_answers_finish(&store.answers);
    return 0;
}

static void serve(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct raft_history_operation request =
            chaos_answers_begin(&store.answers, 0, store.node, i);
        assert_in_range(request.object, FIRST_KEY, FIRST_KEY + KEYS - 1);
        uint64_t *value = &store.values[request.object - FIRST_KEY];
        char result[32] = {RAFT_KV_OK};
        struct raft_client_answer answer = {.outcome = RAFT_CLIENT_OK};
        store.cas_count += request.action == RAFT_HISTORY_CAS;
        if (request.action == RAFT_HISTORY_CAS && store.lacks_cas) {
            result[0] = RAFT_KV_BAD;
        } else if (request.action == RAFT_HISTORY_CAS &&
                   (*value != request.expected || store.refuses_fitting_cas) &&
                   !store.ignores_expected) {
            result[0] = RAFT_KV_MISMATCH;
        } else if (request.action != RAFT_HISTORY_GET) {
            bool hangs = store.only_refuses_cas && request.action == RAFT_HISTORY_CAS;
            *value = hangs ? request.expected : request.argument;
            answer.outcome = hangs ? RAFT_CLIENT_UNKNOWN : store.write_outcome;
        } else if (store.reads_text) {
            snprintf(result + 1, sizeof result - 1, "503 no leader");
        } else if (*value == 0) {
            result[0] = store.hides_absence ? RAFT_KV_BAD : RAFT_KV_NOT_FOUND;
        } else {
            snprintf(result + 1, sizeof result - 1, "%.1f", (double)*value);
        }
        if ((store.ignored >> request.action & 1) != 0) {
            answer.outcome = RAFT_CLIENT_UNKNOWN;
        }
        answer.result = (struct raft_span){result, strlen(result + 1) + 1};
        (void)chaos_answers_end(&store.answers, 0, &answer, i);
    }
}

static bool is_wrong(void)
{
    struct raft_json *wrong = chaos_answers_judge(&store.answers, store.text, sizeof store.text);
    bool is_found = wrong != nullptr;
    raft_json_free(&wrong);
    return is_found;
}

static void a_correct_store_gives_all_demanded_answers(void **state)
{
    (void)state;
    serve(CHAOS_KEYS * 110); /* The oldest keys are forgotten. */
    chaos_answers_demand(&store.answers);
    assert_in_range(chaos_answers_missing(&store.answers), CHAOS_KEYS, CHAOS_KEYS + 3);
    serve(3 * CHAOS_KEYS);
    assert_int_equal(chaos_answers_missing(&store.answers), 0);
    assert_false(is_wrong());
    assert_null(store.answers.undecided);
    assert_true(store.answers.succeeded[RAFT_HISTORY_CAS] > 0);
    /* A cas does not count as a put, and a put does not count as a cas. */
    for (uint32_t missing = 1; missing <= 2; missing++) {
        store.ignored = 1U << (missing == 1 ? RAFT_HISTORY_CAS : RAFT_HISTORY_PUT);
        chaos_answers_demand(&store.answers);
        serve(3 * CHAOS_KEYS);
        assert_int_equal(chaos_answers_missing(&store.answers), missing);
    }
}

static void a_text_is_a_wrong_value_only_with_a_status(void **state)
{
    (void)state;
    store.reads_text = store.answers.lacks_status = true;
    serve(30);
    assert_false(is_wrong());
    assert_string_equal(store.answers.doubted.result, "503 no leader");
    store.answers.lacks_status = false;
    serve(30);
    assert_true(is_wrong());
}

static void a_refused_cas_does_not_meet_the_demand(void **state)
{
    (void)state;
    serve(100);
    store.only_refuses_cas = true;
    store.write_outcome = RAFT_CLIENT_UNKNOWN; /* The clients expect old values. */
    chaos_answers_demand(&store.answers);
    serve(300);
    store.write_outcome = RAFT_CLIENT_OK;
    serve(300);
    assert_int_equal(chaos_answers_missing(&store.answers), 1);
    store.only_refuses_cas = false;
    serve(30);
    assert_int_equal(chaos_answers_missing(&store.answers), 0);
}

static void the_loss_of_an_old_key_is_found_and_names_the_nodes(void **state)
{
    (void)state;
    serve(2000);
    assert_false(is_wrong());
    store.values[0] = 0;
    store.node = 2;
    chaos_answers_demand(&store.answers);
    while (chaos_answers_missing(&store.answers) > 0) {
        serve(1);
    }
    assert_true(is_wrong());
    assert_non_null(strstr(store.text, "wrong answers for key 5000"));
    assert_non_null(strstr(store.text, " at n1: "));
    assert_non_null(strstr(store.text, "get at n2: no such key"));
}

/* The store answers the read of a missing key with an error that says nothing. */
static void a_lost_key_is_neither_written_again_nor_forgotten(void **state)
{
    (void)state;
    store.hides_absence = true;
    serve(50);
    for (uint32_t lost = 0; lost <= 3; lost += 3) {
        chaos_answers_seal(&store.answers);
        memset(store.values, 0, lost * sizeof store.values[0]);
        chaos_answers_demand(&store.answers);
        serve(lost == 0 ? 100 : CHAOS_KEYS * 300);
        assert_int_equal(chaos_answers_missing(&store.answers), lost);
    }
}

static void only_the_error_of_a_server_may_hide_a_write(void **state)
{
    const char error[] = {RAFT_KV_BAD};
    (void)state;
    for (int is_server = 0; is_server < 2; is_server++) {
        struct client_request put = {.facts.action = RAFT_HISTORY_PUT, .doubts_errors = is_server};
        assert_false(client_request_read(&put, &(struct raft_client_answer){.result = {error, 1}}));
        assert_int_equal(put.is_refused, !is_server);
    }
}

static void a_write_with_an_unknown_outcome_explains_a_value_but_is_no_answer(void **state)
{
    (void)state;
    store.write_outcome = RAFT_CLIENT_UNKNOWN;
    chaos_answers_demand(&store.answers);
    serve(50);
    assert_false(is_wrong());
    assert_true(store.answers.succeeded[RAFT_HISTORY_GET] > 0);
    assert_int_equal(chaos_answers_missing(&store.answers), 2);
}

static void a_refused_write_must_have_no_effect(void **state)
{
    (void)state;
    store.write_outcome = RAFT_CLIENT_NO_LEADER;
    serve(50);
    assert_true(is_wrong());
    assert_non_null(strstr(store.text, " at n1: refused\n"));
}

static void a_store_without_cas_is_judged_without_it(void **state)
{
    (void)state;
    store.lacks_cas = true;
    serve(500);
    assert_false(is_wrong());
    assert_int_equal(store.cas_count, CHAOS_CAS_MAX);
    assert_int_equal(store.answers.succeeded[RAFT_HISTORY_CAS], 0);
}

/* A single client always knows the value, so no cas fails by chance. */
static void a_cas_that_does_not_compare_is_found(void **state)
{
    (void)state;
    store.ignores_expected = true;
    serve(100);
    assert_true(is_wrong());
    assert_non_null(strstr(store.text, " at n1: ok (the key never had the expected value)"));
}

static void a_refused_cas_is_wrong_if_no_write_explains_it(void **state)
{
    (void)state;
    store.refuses_fitting_cas = true;
    store.answers.succeeded[RAFT_HISTORY_CAS] = 1; /* The clients do not give up. */
    store.write_outcome = RAFT_CLIENT_UNKNOWN;     /* Such a write may take effect at any time. */
    serve(50);
    store.write_outcome = RAFT_CLIENT_OK;
    serve(200);
    assert_false(is_wrong());
    chaos_answers_seal(&store.answers);
    store.answers.trusts_refusals = true;
    serve(100);
    assert_false(is_wrong());
    store.answers.trusts_refusals = false;
    serve(100);
    assert_true(is_wrong());
    assert_non_null(strstr(store.text, " at n1: ok\n"));
    assert_non_null(strstr(store.text, " at n1: refused (but no accepted write had changed"));
}

/* Returns the mask of the faults in 200 draws. */
static uint64_t draw(uint32_t nodes, uint64_t faults)
{
    struct chaos_plan plan = {.count = nodes, .ids = {1, 2, 3}};
    struct chaos_fault fault;
    uint64_t seen = 0;
    chaos_plan_begin(&plan, 1, 500);
    for (int i = 0; i < 200; i++) {
        chaos_plan_next(&plan, faults, &fault);
        if (fault.at_ms == UINT64_MAX) {
            break;
        }
        seen |= fault.kind == RAFT_FAULT_CRASH ? RAFT_FAULT_BIT(CRASH) : 0;
        seen |= fault.kind == RAFT_FAULT_PAUSE ? RAFT_FAULT_BIT(PAUSE) : 0;
        seen |= fault.kind == RAFT_FAULT_PARTITION ? RAFT_FAULT_BIT(PARTITION) : 0;
        seen |= strstr(fault.words, "loss=") != nullptr ? RAFT_FAULT_BIT(LOSS) : 0;
        seen |= strstr(fault.words, "dup=") != nullptr ? RAFT_FAULT_BIT(DUPLICATE) : 0;
        seen |= strstr(fault.words, "delay=") != nullptr ? RAFT_FAULT_BIT(REORDER) : 0;
        seen |= strstr(fault.words, "reorder=") != nullptr ? RAFT_FAULT_BIT(REORDER) : 0;
        seen |= strstr(fault.words, "corrupt=") != nullptr ? RAFT_FAULT_BIT(CORRUPT) : 0;
    }
    return seen;
}

static void exactly_the_chosen_faults_are_drawn(void **state)
{
    (void)state;
    for (uint64_t bit = 1; bit <= CHAOS_ALL; bit *= 2) {
        assert_int_equal(draw(3, bit), bit & CHAOS_ALL);
        assert_int_equal(draw(3, ~bit), ~bit & CHAOS_ALL);
    }
    assert_int_equal(draw(1, CHAOS_ALL), RAFT_FAULT_BIT(CRASH) | RAFT_FAULT_BIT(PAUSE));
    assert_int_equal(draw(1, CHAOS_LINKS), 0);
}

static void long_timeouts_of_a_program_do_not_make_faults_rare(void **state)
{
    struct chaos_plan plan = {.count = 3, .ids = {1, 2, 3}};
    struct chaos_fault fault;
    (void)state;
    chaos_plan_begin(&plan, 1, 4000);
    assert_false(chaos_plan_begin_program(&plan, RAFT_FAULT_BIT(LOSS), 20000, &fault));
    chaos_plan_begin(&plan, 1, 4000);
    assert_true(chaos_plan_begin_program(&plan, ~RAFT_FAULT_BIT(DUPLICATE), 20000, &fault));
    assert_string_equal(fault.words, "all reorder=20%");
    chaos_plan_next(&plan, CHAOS_ALL, &fault);
    assert_true(fault.kind == RAFT_FAULT_PARTITION && fault.is_leader && fault.for_ms == 16000);
    for (int i = 0; i < 4; i++) {
        chaos_plan_next(&plan, CHAOS_ALL, &fault);
    }
    assert_true(fault.at_ms < 20000);
}

static void only_a_clear_answer_counts_as_executed_or_refused(void **state)
{
    static const struct {
        enum raft_history_action action;
        enum raft_client_outcome outcome;
        const char *result; /* a status as a digit, and the value */
        bool is_done, is_refused;
        uint64_t value;
    } cases[] = {
        {RAFT_HISTORY_GET, RAFT_CLIENT_OK, "07", true, false, 7},
        {RAFT_HISTORY_GET, RAFT_CLIENT_OK, "07e+01", true, false, 70},
        {RAFT_HISTORY_GET, RAFT_CLIENT_OK, "07x", true, false, RAFT_HISTORY_FOREIGN},
        {RAFT_HISTORY_GET, RAFT_CLIENT_OK, "0-7", true, false, RAFT_HISTORY_FOREIGN},
        {RAFT_HISTORY_GET, RAFT_CLIENT_OK, "1", true, false, 0},
        {RAFT_HISTORY_GET, RAFT_CLIENT_UNKNOWN, "07", false, true, 0},
        {RAFT_HISTORY_PUT, RAFT_CLIENT_OK, "0", true, false, 0},
        {RAFT_HISTORY_PUT, RAFT_CLIENT_OK, "9", false, false, 0},
        {RAFT_HISTORY_PUT, RAFT_CLIENT_REFUSED, "0", false, true, 0},
        {RAFT_HISTORY_CAS, RAFT_CLIENT_OK, "1", false, true, 0},
        {RAFT_HISTORY_CAS, RAFT_CLIENT_OK, "27", false, true, 0},
        {RAFT_HISTORY_CAS, RAFT_CLIENT_UNKNOWN, "0", false, false, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char result[16];
        struct client_request request = {.facts.action = cases[i].action};
        snprintf(result, sizeof result, "%s", cases[i].result);
        const struct raft_client_answer answer = {.outcome = cases[i].outcome,
                                                  .result = {result, strlen(result)}};
        result[0] -= '0';
        assert_int_equal(client_request_read(&request, &answer), cases[i].is_done);
        assert_int_equal(request.is_refused, cases[i].is_refused);
        assert_int_equal(request.facts.result, cases[i].value);
    }
}

static void stale_reads_are_not_judged_and_a_missing_cas_is_not_sent(void **state)
{
    (void)state;
    store.answers.has_stale_reads = true;
    store.answers.lacks_cas = true;
    serve(100);
    memset(store.values, 0, sizeof store.values);
    chaos_answers_demand(&store.answers);
    serve(100);
    assert_false(is_wrong());
    assert_int_equal(store.cas_count, 0);
}

static void a_drill_with_stale_reads_overwrites_only_on_demand(void **)
{
    store.answers.has_stale_reads = store.answers.avoids_overwrites = true;
    serve(300);
    assert_in_range(store.answers.succeeded[RAFT_HISTORY_PUT], 1, 3);

    chaos_answers_demand(&store.answers);
    serve(300);
    assert_int_equal(chaos_answers_missing(&store.answers), 0);
}

/* An answer to a request from before the demand does not show that the cluster works again. */
static void a_demand_is_not_met_by_earlier_requests(void **state)
{
    const struct raft_client_answer ok = {.result = {"\0", 1}};
    (void)state;
    serve(100);
    for (int i = 0; i < 50; i++) {
        (void)chaos_answers_begin(&store.answers, 1, 1, 0);
        chaos_answers_demand(&store.answers);
        uint32_t missing = chaos_answers_missing(&store.answers);
        (void)chaos_answers_end(&store.answers, 1, &ok, 0);
        assert_int_equal(chaos_answers_missing(&store.answers), missing);
    }
}

static void a_write_that_is_still_open_explains_a_value(void **state)
{
    struct raft_history_operation open = {.action = RAFT_HISTORY_GET};
    const struct raft_client_answer refused = {.outcome = RAFT_CLIENT_REFUSED};
    (void)state;
    while ((open = chaos_answers_begin(&store.answers, 2, 1, 0)).action != RAFT_HISTORY_PUT) {
        (void)chaos_answers_end(&store.answers, 2, &refused, 0);
    }
    store.values[open.object - FIRST_KEY] = open.argument;
    store.ignored = 1U << RAFT_HISTORY_PUT | 1U << RAFT_HISTORY_CAS;
    for (int i = 0; i < 30; i++) {
        serve(1);
        store.values[open.object - FIRST_KEY] = open.argument;
    }
    assert_int_equal(store.answers.keys[open.object % CHAOS_KEYS].value, open.argument);
    assert_false(is_wrong());
    (void)chaos_answers_end(&store.answers, 2, &refused, 0);
    assert_true(is_wrong());
}

static void a_seed_gives_the_same_faults_within_their_limits(void **state)
{
    struct chaos_plan plans[2] = {{.count = 3, .ids = {4, 6, 8}}, {.count = 3, .ids = {4, 6, 8}}};
    struct chaos_fault fault, same;
    uint64_t last_ms = 0;
    uint32_t sets = 0; /* bit m: the nodes of mask m were hit */
    (void)state;
    chaos_plan_begin(&plans[0], 7, 100);
    chaos_plan_begin(&plans[1], 7, 100);
    for (int i = 0; i < 2000; i++) {
        chaos_plan_next(&plans[0], CHAOS_ALL, &fault);
        chaos_plan_next(&plans[1], CHAOS_ALL, &same);
        assert_true(fault.at_ms == same.at_ms && fault.nodes == same.nodes);
        assert_string_equal(fault.words, same.words);
        assert_in_range(fault.at_ms - last_ms, 100, 800);
        assert_in_range(fault.for_ms, 100, 1400);
        assert_in_range(fault.nodes, fault.kind <= RAFT_FAULT_PAUSE, 7);
        for (const char *at = fault.words; (at = strchr(at, 'n')) != nullptr; at++) {
            assert_null(at[1] != '\0' ? strchr("0123579", at[1]) : nullptr);
        }
        assert_true(strstr(fault.words, "n4:n4") == nullptr &&
                    strstr(fault.words, "ring") == nullptr);
        sets |= 1U << fault.nodes;
        last_ms = fault.at_ms;
    }
    assert_int_equal(sets, 0xff);
    plans[0].is_stream = true;
    for (int i = 0; i < 50; i++) {
        chaos_plan_next(&plans[0], CHAOS_LINKS, &fault);
        assert_true(strstr(fault.words, "delay=") != nullptr &&
                    strchr(fault.words, '%') == nullptr);
    }
    assert_false(chaos_plan_begin_program(&plans[0], CHAOS_ALL, 20000, &fault));
}

static void larger_clusters_get_more_shapes(void **state)
{
    static const char *const shapes[] = {"isolate", "one-way", "random",        "halves",
                                         "bridge",  "ring",    "majority-ring", "chain"};
    static const uint32_t wanted[] = {[2] = 0x01, [3] = 0x0f, [4] = 0x0f, [5] = 0xff};
    (void)state;
    for (uint32_t count = 2; count <= 5; count++) {
        struct chaos_plan plan = {.count = count, .ids = {1, 2, 3, 4, 5}};
        struct chaos_fault fault;
        uint32_t seen = 0;
        chaos_plan_begin(&plan, 1, 100);
        for (uint32_t i = 0; i < 8 * 200; i++) {
            chaos_plan_next(&plan, RAFT_FAULT_BIT(PARTITION), &fault);
            seen |= (uint32_t)(strstr(fault.words, shapes[i % 8]) == fault.words) << i % 8;
        }
        assert_int_equal(seen, wanted[count]);
    }
}

static void each_fifth_fault_of_a_program_isolates_its_leader(void **state)
{
    struct chaos_plan plan = {.count = 3, .ids = {1, 2, 3}};
    struct chaos_fault fault;
    (void)state;
    chaos_plan_begin(&plan, 1, 300);
    assert_true(chaos_plan_begin_program(&plan, CHAOS_ALL, 60000, &fault));
    assert_true(plan.timeout_ms == 300 && fault.at_ms == 0 && fault.for_ms == 30001);
    assert_string_equal(fault.words, "all dup=20% reorder=20%");
    for (int i = 0; i < 40; i++) {
        chaos_plan_next(&plan, i < 20 ? CHAOS_ALL : RAFT_FAULT_BIT(PAUSE), &fault);
        assert_int_equal(fault.kind == RAFT_FAULT_PARTITION && fault.is_leader,
                         i < 20 && i % 5 == 0);
    }
    chaos_plan_begin(&plan, 1, 4000);
    plan.count = 1;
    assert_false(chaos_plan_begin_program(&plan, CHAOS_ALL, 60000, &fault));
    assert_int_equal(plan.timeout_ms, 1500);
}

static void wrong_answers_are_listed_with_their_times(void **state)
{
    static const struct raft_history_operation facts[] = {
        {.action = RAFT_HISTORY_PUT, .argument = 1, .call = 1},
        {.action = RAFT_HISTORY_CAS, .expected = 9, .argument = 3, .call = 3}};
    const struct raft_client_answer ok = {.result = {"\0", 1}};
    (void)state;
    store.answers.keys[FIRST_KEY % CHAOS_KEYS].number = FIRST_KEY;
    for (uint32_t i = 0; i < 2; i++) {
        store.answers.open[1] =
            (struct client_request){facts[i], .node = 4 + i, .begin_ms = 1000 * i};
        store.answers.open[1].facts.object = FIRST_KEY;
        store.answers.moment = facts[i].call;
        assert_true(chaos_answers_end(&store.answers, 1, &ok, 1000 * i + 250));
    }
    struct raft_json *wrong = chaos_answers_judge(&store.answers, store.text, sizeof store.text);
    const struct raft_json *list = raft_json_get(wrong, "requests");
    const struct raft_json *last = raft_json_at(list, raft_json_count(list) - 1);
    assert_int_equal(raft_json_integer(last, "begin_ms", 0), 1000);
    assert_int_equal(raft_json_integer(last, "end_ms", 0), 1250);
    assert_int_equal(raft_json_integer(last, "expected", 0), 9);
    assert_int_equal(raft_json_integer(last, "value", 0), 3);
    assert_string_equal(raft_json_string(last, "node", ""), "n5");
    assert_non_null(strstr(store.text, "\n1.000 s to 1.250 s  cas 9 3 at n5: ok"));
    assert_int_equal(store.answers.wrong_ms, 1250);
    raft_json_free(&wrong);
}

#define STORE_TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_error_of_a_server_may_hide_a_write),
        STORE_TEST(a_correct_store_gives_all_demanded_answers),
        STORE_TEST(the_loss_of_an_old_key_is_found_and_names_the_nodes),
        STORE_TEST(a_write_with_an_unknown_outcome_explains_a_value_but_is_no_answer),
        STORE_TEST(a_lost_key_is_neither_written_again_nor_forgotten),
        STORE_TEST(a_refused_write_must_have_no_effect),
        cmocka_unit_test(long_timeouts_of_a_program_do_not_make_faults_rare),
        STORE_TEST(a_store_without_cas_is_judged_without_it),
        STORE_TEST(a_cas_that_does_not_compare_is_found),
        STORE_TEST(a_refused_cas_is_wrong_if_no_write_explains_it),
        STORE_TEST(a_text_is_a_wrong_value_only_with_a_status),
        STORE_TEST(a_refused_cas_does_not_meet_the_demand),
        cmocka_unit_test(exactly_the_chosen_faults_are_drawn),
        STORE_TEST(only_a_clear_answer_counts_as_executed_or_refused),
        STORE_TEST(stale_reads_are_not_judged_and_a_missing_cas_is_not_sent),
        STORE_TEST(a_drill_with_stale_reads_overwrites_only_on_demand),
        STORE_TEST(a_demand_is_not_met_by_earlier_requests),
        STORE_TEST(a_write_that_is_still_open_explains_a_value),
        STORE_TEST(a_seed_gives_the_same_faults_within_their_limits),
        cmocka_unit_test(larger_clusters_get_more_shapes),
        cmocka_unit_test(each_fifth_fault_of_a_program_isolates_its_leader),
        STORE_TEST(wrong_answers_are_listed_with_their_times),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
