/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/array.h"

static void an_array_keeps_its_items_and_adds_zeros(void **state)
{
    uint32_t *items = nullptr;
    size_t capacity = 0;
    (void)state;
    for (size_t count = 0; count < 1000; count++) {
        items = raft_array_reserve(items, &capacity, count + 1, sizeof *items);
        assert_true(capacity > count);
        assert_int_equal(items[capacity - 1], 0);
        items[count] = (uint32_t)count + 1;
    }
    for (uint32_t i = 0; i < 1000; i++) {
        assert_int_equal(items[i], i + 1);
    }
    size_t before = capacity;
    assert_ptr_equal(raft_array_reserve(items, &capacity, 10, sizeof *items), items);
    assert_int_equal(capacity, before);
    free(items);
}

static void a_ring_keeps_its_order_when_it_grows(void **state)
{
    (void)state;
    for (size_t head = 0; head < 16; head++) {
        size_t capacity = 0;
        size_t *ring = raft_array_grow_ring(nullptr, &capacity, 0, sizeof *ring);
        assert_int_equal(capacity, 16);
        for (size_t i = 0; i < 16; i++) {
            ring[(head + i) % capacity] = i + 1;
        }
        ring = raft_array_grow_ring(ring, &capacity, head, sizeof *ring);
        assert_int_equal(capacity, 32);
        for (size_t i = 0; i < 16; i++) {
            assert_int_equal(ring[(head + i) % capacity], i + 1);
        }
        free(ring);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_ring_keeps_its_order_when_it_grows),
        cmocka_unit_test(an_array_keeps_its_items_and_adds_zeros),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
