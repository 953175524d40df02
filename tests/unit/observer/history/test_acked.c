/* SPDX-License-Identifier: MIT */
/* The check for lost writes, with linearizable and with stale reads. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "history/acked.h"

static struct raft_acked write_three(uint64_t stale_nodes)
{
    struct raft_acked acked = {0};
    assert_null(raft_acked_next(&acked));
    for (uint64_t i = 1; i <= 3; i++) {
        raft_acked_add(&acked, &(struct raft_acked_write){i, 10 * i, .ms = 1500, .node = 2});
    }
    raft_acked_begin(&acked, stale_nodes);
    return acked;
}

static void one_linearizable_read_decides(void **state)
{
    struct raft_acked acked = write_three(0);
    char text[256];
    (void)state;
    raft_acked_note(&acked, raft_acked_next(&acked), 0, 10);
    raft_acked_note(&acked, raft_acked_next(&acked), 0, 0);
    assert_int_equal(raft_acked_next(&acked)->key, 3); /* It gets no answer. */
    assert_int_equal(raft_acked_next(&acked)->key, 3);
    raft_acked_describe(&acked, text, sizeof text);
    assert_string_equal(text, "1 of 3 acknowledged writes is lost\n"
                              "1.500 s  put 2 20 at n2: ok; at the end it is missing");
    raft_acked_begin(&acked, 0);
    assert_int_equal(raft_acked_count(&acked, RAFT_ACKED_UNREAD), 2);
    raft_acked_note(&acked, raft_acked_next(&acked), 0, 99);
    assert_int_equal(raft_acked_count(&acked, RAFT_ACKED_LOST), 2);
    raft_acked_finish(&acked);
}

static void a_stale_key_is_lost_only_if_every_node_lacks_it(void **state)
{
    struct raft_acked acked = write_three(7);
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        raft_acked_note(&acked, &acked.writes[i], 1, 0);
        raft_acked_note(&acked, &acked.writes[i], 2, 0);
    }
    raft_acked_note(&acked, &acked.writes[0], 4, 10);
    raft_acked_note(&acked, &acked.writes[0], 4, 0);
    raft_acked_note(&acked, &acked.writes[1], 4, 0);
    assert_int_equal(acked.writes[0].state, RAFT_ACKED_KEPT);
    assert_int_equal(acked.writes[1].state, RAFT_ACKED_LOST);
    assert_int_equal(acked.writes[2].state, RAFT_ACKED_UNREAD);
    raft_acked_finish(&acked);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_linearizable_read_decides),
        cmocka_unit_test(a_stale_key_is_lost_only_if_every_node_lacks_it),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
