/* SPDX-License-Identifier: MIT
 *
 * The dashboard's list of the newest messages of a running cluster.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "shm/messages.h"
#include "top/tap.h"
#include "unit/clock_fixture.h"

static void sent_messages_are_listed_also_if_they_are_lost(void **state)
{
    static struct top_model model;
    static struct raft_paths paths;
    const struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .from = 7, .to = 9};
    const struct raft_message beat = {.type = RAFT_MESSAGE_APPEND, .from = 7, .to = 8};
    const struct top_held *held = model.details.held;
    struct top_tap tap = {.shm = raft_shm_private(1)};
    (void)state;
    model.view.nodes_count = 2;
    model.view.nodes[1].slot = 1;
    raft_shm_message_write(tap.shm, 0, true, &vote);
    raft_shm_message_write(tap.shm, 1, false, &vote);
    raft_shm_message_write(tap.shm, 0, true, &beat);
    top_tap_read(&tap, &paths, &model);
    assert_int_equal(model.details.held_count, 2);
    const struct top_held *lost = &held[held[0].node != 8]; /* The two times may be equal. */
    assert_int_equal(lost->node, 8);
    assert_int_equal(lost->message.peer, 7);
    assert_int_equal(lost->message.type, RAFT_BREAK_HEARTBEAT);

    for (int i = 0; i < 16; i++) { /* as many as are shown of one node */
        raft_shm_message_write(tap.shm, 0, true, &vote);
    }
    top_tap_read(&tap, &paths, &model);
    assert_int_equal(model.details.held_count, 16);
    for (int i = 0; i < 16; i++) {
        assert_int_equal(held[i].message.type, RAFT_MESSAGE_VOTE);
    }
    top_tap_close(&tap);
}

static void messages_of_all_nodes_are_in_the_order_of_time(void **state)
{
    static struct top_model model;
    static struct raft_paths paths;
    struct top_tap tap = {.shm = raft_shm_private(1)};
    (void)state;
    model.view.nodes_count = 2;
    model.view.nodes[0].slot = 5;
    model.view.nodes[1].slot = 3;
    standing = 1000000000;
    for (raft_id to = 1; to <= 4; to++, standing++) {
        const struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .to = to};
        raft_shm_message_write(tap.shm, to % 2 == 0 ? 5 : 3, true, &vote);
    }
    top_tap_read(&tap, &paths, &model);
    standing = 0;
    assert_int_equal(model.details.held_count, 4);
    for (uint32_t i = 0; i < 4; i++) {
        assert_int_equal(model.details.held[i].node, i + 1);
    }
    top_tap_close(&tap);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sent_messages_are_listed_also_if_they_are_lost),
        cmocka_unit_test(messages_of_all_nodes_are_in_the_order_of_time),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
