/* SPDX-License-Identifier: MIT
 *
 * Linearizability: known histories, the given order against the search, and the printed conflict.
 */
#include "unit/observer/history/history_fixture.h"

/* The account began with 70. A debit that was too large changed nothing. The credit of unknown
 * outcome explains the last answer. */
static void a_bank_explains_only_its_own_answers(void **state)
{
    operation operations[] = {
        {.call = 1, .done = 2, .action = RAFT_HISTORY_DEBIT, .argument = 20, .result = 50},
        {.call = 3,
         .done = 4,
         .action = RAFT_HISTORY_DEBIT,
         .argument = 51,
         .status = RAFT_HISTORY_REFUSED,
         .result = 50},
        {.call = 5, .done = NEVER, .action = RAFT_HISTORY_CREDIT, .argument = 7},
        {.call = 6, .done = 7, .action = RAFT_HISTORY_QUERY, .result = 57},
    };
    struct raft_history_report report;
    (void)state;
    assert_int_equal(judge(&raft_history_bank, operations, 4, &report), RAFT_HISTORY_LINEARIZABLE);
    operations[2].argument = 8;
    assert_int_equal(judge(&raft_history_bank, operations, 4, &report), RAFT_HISTORY_ILLEGAL);
    operations[3].result = 50;
    assert_int_equal(judge(&raft_history_bank, operations, 4, &report), RAFT_HISTORY_LINEARIZABLE);
    operations[1].argument = 50; /* The bank had this money. */
    assert_int_equal(judge(&raft_history_bank, operations, 4, &report), RAFT_HISTORY_ILLEGAL);
    operations[0].argument = INT64_MAX; /* No account holds 50 more. */
    assert_int_equal(judge(&raft_history_bank, operations, 1, &report), RAFT_HISTORY_ILLEGAL);
}

static void a_stale_read_is_illegal(void **state)
{
    static const operation operations[] = {
        {.call = 1, .done = 2, .action = RAFT_HISTORY_PUT, .argument = 7},
        {.call = 3, .done = 4, .action = RAFT_HISTORY_PUT, .argument = 8},
        {.call = 3, .done = 9, .action = RAFT_HISTORY_GET, .result = 8},
        {.call = 5, .done = 6, .action = RAFT_HISTORY_GET, .result = 7},
        {.call = 7, .done = 8, .action = RAFT_HISTORY_GET, .result = 8},
    };
    struct raft_history_report report;
    (void)state;
    assert_int_equal(judge(&raft_history_register, operations, 5, &report), RAFT_HISTORY_ILLEGAL);
    /* The shortest conflict is: write 7, write 8, read 7. */
    assert_int_equal(report.conflict_count, 3);
    assert_int_equal(report.conflict[0], 0);
    assert_int_equal(report.conflict[1], 1);
    assert_int_equal(report.conflict[2], 3);
}

/* Two readers see two concurrent writes in different orders. */
static void two_orders_of_one_object_are_illegal(void **state)
{
    static const operation operations[] = {
        {.call = 1, .done = 20, .action = RAFT_HISTORY_PUT, .argument = 1},
        {.call = 1, .done = 20, .action = RAFT_HISTORY_PUT, .argument = 2},
        {.call = 2, .done = 3, .action = RAFT_HISTORY_GET, .result = 1},
        {.call = 4, .done = 5, .action = RAFT_HISTORY_GET, .result = 2},
        {.call = 6, .done = 7, .action = RAFT_HISTORY_GET, .result = 1},
    };
    struct raft_history_report report;
    (void)state;
    assert_int_equal(judge(&raft_history_register, operations, 5, &report), RAFT_HISTORY_ILLEGAL);
}

static void a_write_with_unknown_outcome_may_happen_late(void **state)
{
    static const operation operations[] = {
        {.call = 1, .done = 2, .action = RAFT_HISTORY_PUT, .argument = 1},
        {.call = 3, .done = NEVER, .action = RAFT_HISTORY_PUT, .argument = 2},
        {.call = 4, .done = 5, .action = RAFT_HISTORY_GET, .result = 1},
        {.call = 6, .done = 7, .action = RAFT_HISTORY_GET, .result = 2},
        {.call = 8, .done = 9, .action = RAFT_HISTORY_GET, .result = 1},
    };
    struct raft_history_report report;
    (void)state;
    assert_int_equal(judge(&raft_history_register, operations, 4, &report),
                     RAFT_HISTORY_LINEARIZABLE);
    assert_int_equal(judge(&raft_history_register, operations, 5, &report), RAFT_HISTORY_ILLEGAL);
}

static void an_item_popped_twice_is_illegal(void **state)
{
    static const operation operations[] = {
        {.call = 1, .done = 2, .action = RAFT_HISTORY_PUSH, .argument = 1},
        {.call = 3, .done = 4, .action = RAFT_HISTORY_POP, .result = 1},
        {.call = 5, .done = 6, .action = RAFT_HISTORY_POP, .result = 1},
    };
    struct raft_history_report report;
    (void)state;
    assert_int_equal(judge(&raft_history_queue, operations, 3, &report), RAFT_HISTORY_ILLEGAL);
    assert_int_equal(report.conflict_count, 2);
}

/* Objects are judged one by one; the report names the illegal one. */
static void the_wrong_one_of_many_objects_is_found(void **state)
{
    operation operations[40];
    struct raft_history_report report;
    (void)state;
    for (uint32_t i = 0; i < 20; i++) {
        operations[2 * i] = (operation){.call = 4 * i + 1,
                                        .done = 4 * i + 2,
                                        .object = i,
                                        .action = RAFT_HISTORY_PUT,
                                        .argument = 5};
        operations[2 * i + 1] = (operation){.call = 4 * i + 3,
                                            .done = 4 * i + 4,
                                            .object = i,
                                            .action = RAFT_HISTORY_GET,
                                            .result = i == 13 ? 6 : 5};
    }
    assert_int_equal(judge(&raft_history_register, operations, 40, &report), RAFT_HISTORY_ILLEGAL);
    assert_int_equal(report.object, 13);
    assert_int_equal(report.conflict_count, 1);
    assert_int_equal(report.conflict[0], 27);
}

/* Many clients use one register. Each operation takes place between its call and its answer, and
 * the answer contains its order. */
static uint32_t make_served(operation *operations, uint32_t count, uint64_t seed)
{
    struct raft_random random;
    uint64_t value = 0;
    raft_random_seed(&random, seed);
    for (uint32_t i = 0; i < count; i++) {
        uint64_t at = 100 * (uint64_t)(i + 1);
        operations[i] = (operation){.call = at - raft_random_below(&random, 400) % at,
                                    .done = at + 1 + raft_random_below(&random, 400),
                                    .order = i + 1,
                                    .action = RAFT_HISTORY_GET,
                                    .status = value == 0 ? RAFT_HISTORY_ABSENT : RAFT_HISTORY_OK,
                                    .result = value};
        if (raft_random_below(&random, 2) == 0) {
            value = i + 1;
            operations[i].action = RAFT_HISTORY_PUT;
            operations[i].argument = value;
            operations[i].status = RAFT_HISTORY_OK;
            operations[i].result = 0;
            if (raft_random_below(&random, 20) == 0) {
                operations[i].done = NEVER;
            }
        }
    }
    return count;
}

static void the_given_order_and_the_search_agree(void **state)
{
    static operation operations[2000];
    struct raft_history_report report;
    (void)state;
    uint32_t count = make_served(operations, 2000, 7);
    assert_int_equal(judge(&raft_history_register, operations, count, &report),
                     RAFT_HISTORY_LINEARIZABLE);
    assert_int_equal(report.in_given_order, 1);
    assert_int_equal(report.states, 0);
    for (uint32_t i = 0; i < count; i++) {
        operations[i].order = 0;
    }
    assert_int_equal(judge(&raft_history_register, operations, count, &report),
                     RAFT_HISTORY_LINEARIZABLE);
    assert_int_equal(report.in_given_order, 0);
    assert_true(report.states >= count / 2);
}

/* A wrong order alone is not an error. A wrong result is found in a history of any length. */
static void a_wrong_order_is_no_error_but_a_lost_write_is(void **state)
{
    static operation operations[2000];
    struct raft_history_report report;
    (void)state;
    uint32_t count = make_served(operations, 2000, 8);
    operations[500].order = 3000;
    assert_int_equal(judge(&raft_history_register, operations, count, &report),
                     RAFT_HISTORY_LINEARIZABLE);
    assert_int_equal(report.in_given_order, 0);
    operations[500].order = 501;
    uint32_t late = 1500;
    while (operations[late].action != RAFT_HISTORY_GET) {
        late++;
    }
    operations[late].result = 10;
    assert_int_equal(judge(&raft_history_register, operations, count, &report),
                     RAFT_HISTORY_ILLEGAL);
    assert_in_range(report.conflict_count, 1, 4);
}

static void a_search_stops_at_its_limit(void **state)
{
    struct raft_history *history = raft_history_create(&raft_history_register);
    struct raft_history_report report;
    (void)state;
    /* All operations are concurrent, so there are very many orders, and none is valid. */
    for (uint32_t i = 0; i < 24; i++) {
        operation put = {.call = 1, .done = 100, .action = RAFT_HISTORY_PUT, .argument = i + 1};
        operation get = {.call = 1, .done = 100, .action = RAFT_HISTORY_GET, .result = i + 2};
        (void)raft_history_add(history, &put);
        (void)raft_history_add(history, &get);
    }
    raft_history_check(history, 1000, &report);
    assert_int_equal(report.verdict, RAFT_HISTORY_UNDECIDED);
    assert_true(report.states <= 1001);
    assert_string_equal(raft_history_cause(&report), "too many possible orders");
    raft_history_destroy(&history);
}

static void a_conflict_is_printed(void **state)
{
    static const operation operations[] = {
        {.call = 1, .done = 2, .client = 1, .object = 3, .action = RAFT_HISTORY_PUT, .argument = 7},
        {.call = 3,
         .done = 4,
         .client = 2,
         .object = 3,
         .action = RAFT_HISTORY_CAS,
         .expected = 7,
         .argument = 8,
         .status = RAFT_HISTORY_MISMATCH,
         .result = 9},
    };
    struct raft_history *history = raft_history_create(&raft_history_register);
    struct raft_history_report report;
    char text[400] = "";
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        (void)raft_history_add(history, &operations[i]);
    }
    raft_history_check(history, 0, &report);
    assert_int_equal(report.verdict, RAFT_HISTORY_ILLEGAL);
    assert_int_equal(report.object, 3);
    assert_int_equal(report.objects, 1);
    assert_int_equal(report.in_given_order, 0);
    assert_int_equal(report.conflict_count, 1);
    raft_history_text(raft_history_at(history, report.conflict[0]), text, sizeof text);
    assert_string_equal(text, "client 2: cas 7 by 8 -> found 9 [3, 4]");
    raft_history_destroy(&history);
}

/* It has one order only. The first search meets its limit, and the second needs too much memory. */
static void a_long_history_is_not_blamed_for_its_orders(void **state)
{
    struct raft_history *history = raft_history_create(&raft_history_queue);
    struct raft_history_report report;
    (void)state;
    for (uint64_t i = 1; i <= 10000; i++) {
        operation push = {
            .call = 2 * i, .done = 2 * i + 1, .action = RAFT_HISTORY_PUSH, .argument = i};
        (void)raft_history_add(history, &push);
        if (i == 100 || i == 10000) {
            raft_history_search(history, 0, i == 100 ? 50 : 0, &report);
            assert_int_equal(report.verdict, RAFT_HISTORY_UNDECIDED);
            assert_string_equal(raft_history_cause(&report), "too many operations");
        }
    }
    raft_history_destroy(&history);
}

static void an_undecided_object_hides_no_illegal_one(void **state)
{
    struct raft_history *history = raft_history_create(&raft_history_register);
    struct raft_history_report report;
    (void)state;
    for (uint64_t i = 1; i <= 21; i++) { /* Object 1 has too many operations for the limit. */
        operation put = {.call = i, .done = i, .object = 1 + i / 21, .action = RAFT_HISTORY_PUT};
        (void)raft_history_add(history, &put);
    }
    raft_history_check(history, 10, &report);
    assert_int_equal(report.verdict, RAFT_HISTORY_UNDECIDED);
    assert_true(report.object == 1 && report.is_too_long);
    assert_int_equal(report.objects, 2);

    const operation get = {.done = 1, .object = 3, .action = RAFT_HISTORY_GET, .result = 7};
    uint32_t number = raft_history_add(history, &get);
    raft_history_check(history, 10, &report);
    assert_int_equal(report.verdict, RAFT_HISTORY_ILLEGAL);
    assert_true(report.object == 3 && report.conflict[0] == number && !report.is_too_long);
    raft_history_destroy(&history);
}

/* The read does not see the write. That is legal only if they overlap, whatever their order. */
static void a_given_order_must_respect_time(void **state)
{
    operation operations[] = {
        {.call = 1, .done = 5, .order = 2, .action = RAFT_HISTORY_PUT, .argument = 7},
        {.call = 5,
         .done = 9,
         .order = 1,
         .reads = true,
         .action = RAFT_HISTORY_GET,
         .status = RAFT_HISTORY_ABSENT},
    };
    const struct raft_history_model *model = &raft_history_register;
    struct raft_history_report report;
    (void)state;
    for (uint64_t order = 0; order <= 2; order++) { /* unknown, before the write, after it */
        operations[1].order = order;
        operations[1].call = 5;
        assert_int_equal(judge(model, operations, 2, &report), RAFT_HISTORY_LINEARIZABLE);
        assert_int_equal(report.in_given_order, order == 1);
        operations[1].call = 6;
        assert_int_equal(judge(model, operations, 2, &report), RAFT_HISTORY_ILLEGAL);
    }
    operations[1] = operations[0]; /* Two changes cannot have one place. */
    assert_int_equal(judge(model, operations, 2, &report), RAFT_HISTORY_LINEARIZABLE);
    assert_int_equal(report.in_given_order, 0);
}

static void each_outcome_has_its_text(void **state)
{
    static const struct {
        enum raft_history_action action;
        enum raft_history_status status;
        uint64_t argument, result, done;
        const char *text;
    } rows[] = {
        {RAFT_HISTORY_PUT, RAFT_HISTORY_OK, 7, 0, 4, "client 0: put 7 -> ok [0, 4]"},
        {RAFT_HISTORY_PUT, RAFT_HISTORY_OK, 7, 0, NEVER, "client 0: put 7 -> unknown [0, ..]"},
        {RAFT_HISTORY_GET, RAFT_HISTORY_OK, 0, 8, 4, "client 0: get -> 8 [0, 4]"},
        {RAFT_HISTORY_POP, RAFT_HISTORY_ABSENT, 0, 0, 4, "client 0: pop -> absent [0, 4]"},
        {RAFT_HISTORY_DEBIT, RAFT_HISTORY_REFUSED, 7, 5, 4, "client 0: debit 7 -> refused [0, 4]"},
        {RAFT_HISTORY_CAS, RAFT_HISTORY_MISMATCH, 7, 0, 4,
         "client 0: cas 0 by 7 -> mismatch [0, 4]"},
    };
    char text[100];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const operation one = {.action = rows[i].action,
                               .status = rows[i].status,
                               .argument = rows[i].argument,
                               .result = rows[i].result,
                               .done = rows[i].done};
        raft_history_text(&one, text, sizeof text);
        assert_string_equal(text, rows[i].text);
    }
}

static void an_operation_of_unknown_outcome_explains_what_it_can(void **state)
{
    static const struct {
        const struct raft_history_model *model;
        operation unknown, answered;
    } rows[] = {
        {&raft_history_queue,
         {.action = RAFT_HISTORY_PUSH, .argument = 7},
         {.action = RAFT_HISTORY_POP, .result = 7}},
        {&raft_history_register,
         {.action = RAFT_HISTORY_PUT, .argument = 7},
         {.action = RAFT_HISTORY_DEL}},
        {&raft_history_register,
         {.action = RAFT_HISTORY_PUT, .argument = 7},
         {.action = RAFT_HISTORY_CAS, .expected = 7, .argument = 8}},
        {&raft_history_register,
         {.action = RAFT_HISTORY_PUT, .argument = 7},
         {.action = RAFT_HISTORY_CAS, .expected = 5, .status = RAFT_HISTORY_MISMATCH, .result = 7}},
    };
    struct raft_history_report report;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        operation pair[] = {rows[i].unknown, rows[i].answered};
        pair[0].done = NEVER;
        pair[0].call = pair[1].done = 5;
        assert_int_equal(judge(rows[i].model, pair, 2, &report), RAFT_HISTORY_LINEARIZABLE);
        pair[0].call++;
        assert_int_equal(judge(rows[i].model, pair, 2, &report), RAFT_HISTORY_ILLEGAL);
    }
}

/* Both orders of the pushes leave two items, so the search must tell them apart by their values. */
static void concurrent_pushes_may_have_either_order(void **state)
{
    operation operations[] = {
        {.call = 1, .done = 2, .action = RAFT_HISTORY_PUSH, .argument = 7},
        {.call = 1, .done = 2, .action = RAFT_HISTORY_PUSH, .argument = 8},
        {.call = 3, .done = 4, .action = RAFT_HISTORY_POP, .result = 8},
        {.call = 3, .done = NEVER, .action = RAFT_HISTORY_POP},
    };
    const struct raft_history_model *model = &raft_history_queue;
    struct raft_history_report report;
    (void)state;
    assert_int_equal(judge(model, operations, 3, &report), RAFT_HISTORY_LINEARIZABLE);
    operations[0].call = operations[0].done = 0;
    assert_int_equal(judge(model, operations, 3, &report), RAFT_HISTORY_ILLEGAL);
    assert_int_equal(judge(model, operations, 4, &report), RAFT_HISTORY_LINEARIZABLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bank_explains_only_its_own_answers),
        cmocka_unit_test(a_stale_read_is_illegal),
        cmocka_unit_test(two_orders_of_one_object_are_illegal),
        cmocka_unit_test(a_write_with_unknown_outcome_may_happen_late),
        cmocka_unit_test(an_item_popped_twice_is_illegal),
        cmocka_unit_test(the_wrong_one_of_many_objects_is_found),
        cmocka_unit_test(the_given_order_and_the_search_agree),
        cmocka_unit_test(a_wrong_order_is_no_error_but_a_lost_write_is),
        cmocka_unit_test(a_search_stops_at_its_limit),
        cmocka_unit_test(a_long_history_is_not_blamed_for_its_orders),
        cmocka_unit_test(a_conflict_is_printed),
        cmocka_unit_test(an_undecided_object_hides_no_illegal_one),
        cmocka_unit_test(a_given_order_must_respect_time),
        cmocka_unit_test(each_outcome_has_its_text),
        cmocka_unit_test(an_operation_of_unknown_outcome_explains_what_it_can),
        cmocka_unit_test(concurrent_pushes_may_have_either_order),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
