/* SPDX-License-Identifier: MIT
 *
 * Linearizability: compares verdicts with a search through every order of thousands of small random
 * histories.
 */
#include "unit/observer/history/history_fixture.h"

#include <sys/param.h>

enum { SMALL_MAX = 6, ROUNDS = 6000, STATE_BYTES = 1024 };

/* Whether this order of the operations in the mask respects time and explains the results. */
static bool is_order(const struct raft_history_model *model, const operation *operations,
                     const uint32_t *order, uint32_t count)
{
    alignas(16) uint8_t state[STATE_BYTES] = {0};
    uint64_t newest_call = 0;
    for (uint32_t i = 0; i < count; i++) {
        const operation *next = &operations[order[i]];
        if (next->done < newest_call || !model->step(state, next)) {
            return false;
        }
        newest_call = MAX(newest_call, next->call);
    }
    return true;
}

/* Makes the next permutation; returns false after the last one. */
static bool permute(uint32_t *order, uint32_t count)
{
    uint32_t i = count;
    uint32_t j = count;
    do {
        if (i < 2) {
            return false;
        }
        i--;
    } while (order[i - 1] > order[i]);
    do {
        j--;
    } while (order[j] < order[i - 1]);
    uint32_t kept = order[j];
    order[j] = order[i - 1];
    order[i - 1] = kept;
    for (j = count - 1; i < j; i++, j--) {
        kept = order[i];
        order[i] = order[j];
        order[j] = kept;
    }
    return true;
}

/* Tries all orders of all operations with an answer and any of the others. */
static bool try_all(const struct raft_history_model *model, const operation *operations,
                    uint32_t count)
{
    for (uint32_t set = 0; set < 1U << count; set++) {
        uint32_t order[SMALL_MAX];
        uint32_t length = 0;
        bool whole = true;
        for (uint32_t i = 0; i < count; i++) {
            if ((set >> i & 1) != 0) {
                order[length++] = i;
            } else {
                whole = whole && operations[i].done == NEVER;
            }
        }
        if (!whole) {
            continue;
        }
        do {
            if (is_order(model, operations, order, length)) {
                return true;
            }
        } while (permute(order, length));
    }
    return false;
}

typedef operation (*drawer)(struct raft_random *random, uint64_t number);

static operation draw_register(struct raft_random *random, uint64_t number)
{
    (void)number;
    operation drawn = {.action = (enum raft_history_action)raft_random_below(random, 4)};
    uint64_t value = 1 + raft_random_below(random, 3);
    if (drawn.action == RAFT_HISTORY_PUT || drawn.action == RAFT_HISTORY_CAS) {
        drawn.argument = value;
    }
    if (drawn.action == RAFT_HISTORY_CAS) {
        drawn.expected = 1 + raft_random_below(random, 3);
    }
    if (drawn.action != RAFT_HISTORY_PUT && raft_random_below(random, 3) == 0) {
        drawn.status = RAFT_HISTORY_ABSENT;
    } else if (drawn.action == RAFT_HISTORY_CAS && raft_random_below(random, 2) == 0) {
        drawn.status = RAFT_HISTORY_MISMATCH;
    }
    if ((drawn.action == RAFT_HISTORY_GET && drawn.status == RAFT_HISTORY_OK) ||
        drawn.status == RAFT_HISTORY_MISMATCH) {
        drawn.result = 1 + raft_random_below(random, 3);
    }
    return drawn;
}

static operation draw_queue(struct raft_random *random, uint64_t number)
{
    operation drawn = {.action = RAFT_HISTORY_PUSH, .argument = number};
    if (raft_random_below(random, 2) == 0) {
        return drawn;
    }
    drawn = (operation){.action = RAFT_HISTORY_POP};
    if (raft_random_below(random, 3) == 0) {
        drawn.status = RAFT_HISTORY_ABSENT;
    } else {
        drawn.result = 1 + raft_random_below(random, SMALL_MAX);
    }
    return drawn;
}

/* The balance is known from the first answer on, so most answers must fit it. */
static operation draw_bank(struct raft_random *random, uint64_t number)
{
    (void)number;
    operation drawn = {
        .action = (enum raft_history_action)(RAFT_HISTORY_QUERY + raft_random_below(random, 3)),
        .result = raft_random_below(random, 4)};
    if (drawn.action != RAFT_HISTORY_QUERY) {
        drawn.argument = 1 + raft_random_below(random, 2);
        drawn.status = raft_random_below(random, 4) == 0 ? RAFT_HISTORY_REFUSED : RAFT_HISTORY_OK;
    }
    return drawn;
}

/* The conflict must be illegal even if all other outcomes are unknown. */
static void expect_conflict(const struct raft_history_model *model, const operation *operations,
                            uint32_t count, const struct raft_history_report *report)
{
    operation fewer[SMALL_MAX];
    assert_in_range(report->conflict_count, 1, count);
    for (uint32_t forgotten = 0; forgotten <= report->conflict_count; forgotten++) {
        memcpy(fewer, operations, count * sizeof *fewer);
        for (uint32_t i = 0; i < count; i++) {
            fewer[i].done = NEVER;
        }
        for (uint32_t i = 0; i < report->conflict_count; i++) {
            uint32_t number = report->conflict[i];
            if (i != forgotten) {
                fewer[number].done = operations[number].done;
            }
        }
        if (forgotten == report->conflict_count) {
            assert_false(try_all(model, fewer, count));
        } else { /* No operation can be left out. */
            assert_true(try_all(model, fewer, count));
        }
    }
}

static void compare_with_all_orders(const struct raft_history_model *model, drawer draw)
{
    struct raft_random random;
    uint32_t legal = 0;
    raft_random_seed(&random, 42);
    for (uint32_t round = 0; round < ROUNDS; round++) {
        operation operations[SMALL_MAX];
        uint32_t count = 1 + (uint32_t)raft_random_below(&random, SMALL_MAX);
        for (uint32_t i = 0; i < count; i++) {
            operations[i] = draw(&random, i + 1);
            operations[i].call = 1 + raft_random_below(&random, 10);
            operations[i].done = operations[i].call + raft_random_below(&random, 8);
            if (raft_random_below(&random, 6) == 0) {
                operations[i].done = NEVER;
            }
        }
        struct raft_history_report report;
        bool expected = try_all(model, operations, count);
        assert_int_equal(judge(model, operations, count, &report),
                         expected ? RAFT_HISTORY_LINEARIZABLE : RAFT_HISTORY_ILLEGAL);
        legal += expected;
        if (!expected) {
            expect_conflict(model, operations, count, &report);
        }
    }
    /* Both results must have occurred. */
    assert_in_range(legal, ROUNDS / 10, ROUNDS - ROUNDS / 10);
}

static void registers_agree_with_a_search_of_all_orders(void **state)
{
    (void)state;
    compare_with_all_orders(&raft_history_register, draw_register);
}

static void queues_agree_with_a_search_of_all_orders(void **state)
{
    (void)state;
    compare_with_all_orders(&raft_history_queue, draw_queue);
}

static void banks_agree_with_a_search_of_all_orders(void **state)
{
    (void)state;
    compare_with_all_orders(&raft_history_bank, draw_bank);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(registers_agree_with_a_search_of_all_orders),
        cmocka_unit_test(queues_agree_with_a_search_of_all_orders),
        cmocka_unit_test(banks_agree_with_a_search_of_all_orders),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
