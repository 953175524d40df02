/* SPDX-License-Identifier: MIT
 *
 * The models of lib/observer/history, operation by operation, with each limit from both sides.
 * test_history.c compares the search with these models, so it cannot find a mistake in them.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "history/history.h"

typedef struct raft_history_operation operation;

#define DO(verb, value, outcome, answer)                                                           \
    {.done = 1,                                                                                    \
     .action = RAFT_HISTORY_##verb,                                                                \
     .argument = (uint64_t)(value),                                                                \
     .status = RAFT_HISTORY_##outcome,                                                             \
     .result = (uint64_t)(answer)}

/* After `first`, the model accepts `next`, but not with another status. */
struct row {
    operation first;
    operation next;
};

static bool accepts(const struct raft_history_model *model, const operation *first,
                    const operation *next)
{
    alignas(16) uint8_t state[64] = {0};
    assert_true(model->bytes + 2 * model->bytes_each <= sizeof state);
    assert_true(model->step(state, first));
    return model->step(state, next);
}

static void check_rows(const struct raft_history_model *model, const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        operation next = rows[i].next;
        assert_true(accepts(model, &rows[i].first, &next));
        if (next.result != 0) {
            next.result--;
            assert_false(accepts(model, &rows[i].first, &next));
            next.result++;
        }
        next.status = next.status == RAFT_HISTORY_OK ? RAFT_HISTORY_REFUSED : RAFT_HISTORY_OK;
        assert_false(accepts(model, &rows[i].first, &next));
    }
}

static void a_bank_refuses_exactly_what_leaves_its_range(void **state)
{
    static const struct row rows[] = {
        {DO(QUERY, 0, OK, 50), DO(DEBIT, 50, OK, 0)},
        {DO(QUERY, 0, OK, 50), DO(DEBIT, 51, REFUSED, 50)},
        {DO(QUERY, 0, OK, 50), DO(DEBIT, 1, OK, 49)},
        {DO(QUERY, 0, OK, 50), DO(DEBIT, 0, REFUSED, 50)},
        {DO(QUERY, 0, OK, 50), DO(DEBIT, -1, REFUSED, 50)},
        {DO(QUERY, 0, OK, 50), DO(CREDIT, 1, OK, 51)},
        {DO(QUERY, 0, OK, 50), DO(CREDIT, 0, REFUSED, 50)},
        {DO(QUERY, 0, OK, 50), DO(CREDIT, INT64_MAX - 50, OK, INT64_MAX)},
        {DO(QUERY, 0, OK, 50), DO(CREDIT, INT64_MAX - 49, REFUSED, 50)},
    };
    (void)state;
    check_rows(&raft_history_bank, rows, sizeof rows / sizeof rows[0]);
    static const operation negative[] = {DO(QUERY, 0, OK, -5), DO(DEBIT, 1, OK, -5),
                                         DO(CREDIT, 1, REFUSED, INT64_MIN)};
    for (size_t i = 0; i < sizeof negative / sizeof negative[0]; i++) {
        alignas(16) uint8_t account[64] = {0};
        assert_false(raft_history_bank.step(account, &negative[i]));
    }
}

static void a_register_and_a_queue_answer_by_their_content(void **state)
{
    static const struct row keys[] = {
        {DO(PUT, 7, OK, 0), DO(GET, 0, OK, 7)},
        {DO(PUT, 7, OK, 0), DO(DEL, 0, OK, 0)},
        {DO(PUT, 7, OK, 0), DO(CAS, 9, MISMATCH, 7)},
        {DO(GET, 0, ABSENT, 0), DO(DEL, 0, ABSENT, 0)},
        {DO(GET, 0, ABSENT, 0), DO(CAS, 9, ABSENT, 0)},
    };
    static const struct row items[] = {
        {DO(PUSH, 7, OK, 0), DO(POP, 0, OK, 7)},
        {DO(POP, 0, ABSENT, 0), DO(POP, 0, ABSENT, 0)},
    };
    (void)state;
    check_rows(&raft_history_register, keys, sizeof keys / sizeof keys[0]);
    check_rows(&raft_history_queue, items, sizeof items / sizeof items[0]);

    operation cas = DO(CAS, 9, MISMATCH, 0); /* The answer does not say what the key holds. */
    for (cas.expected = 7; cas.expected <= 8; cas.expected++) {
        assert_int_equal(accepts(&raft_history_register, &keys[0].first, &cas), cas.expected != 7);
        assert_true(accepts(&raft_history_register, &keys[3].first, &cas));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bank_refuses_exactly_what_leaves_its_range),
        cmocka_unit_test(a_register_and_a_queue_answer_by_their_content),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
