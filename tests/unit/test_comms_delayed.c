/* SPDX-License-Identifier: MIT
 *
 * The queue of delayed datagrams.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/random.h"
#include "comms/delayed.h"

static uint8_t byte_of(uint64_t order, size_t i)
{
    return (uint8_t)(order * 31 + i);
}

/* Many sizes, added and removed in different orders: every byte is unchanged. */
static void the_memory_of_sent_datagrams_is_used_again(void **state)
{
    (void)state;
    static uint8_t bytes[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_random random;
    struct raft_delayed *delayed = test_calloc(1, sizeof *delayed);
    struct raft_delayed_item item = {.to = 2};
    uint64_t out = 0;
    raft_random_seed(&random, 3);
    for (uint64_t order = 1; order <= 3000; order++) {
        size_t length = 1 + raft_random_below(&random, sizeof bytes);
        item.order = order;
        item.due = raft_random_below(&random, 1000);
        for (size_t i = 0; i < length; i++) {
            bytes[i] = byte_of(order, i);
        }
        while (!raft_delayed_push(delayed, &item, (struct raft_span){bytes, length})) {
            struct raft_delayed_item left;
            assert_true(raft_delayed_pop(delayed, UINT64_MAX, &left, bytes));
            assert_true(left.due <= raft_delayed_due(delayed));
            for (size_t i = 0; i < left.bytes; i++) {
                assert_int_equal(bytes[i], byte_of(left.order, i));
            }
            out++;
            for (size_t i = 0; i < length; i++) {
                bytes[i] = byte_of(order, i);
            }
        }
    }
    while (raft_delayed_pop(delayed, UINT64_MAX, &item, bytes)) {
        out++;
    }
    assert_int_equal(out, 3000);
    raft_delayed_finish(delayed);
    assert_int_equal(delayed->count, 0);
    test_free(delayed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_memory_of_sent_datagrams_is_used_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
