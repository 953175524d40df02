/* SPDX-License-Identifier: MIT
 *
 * When large packets are sent in fragments: after one that had to be repeated.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "comms/mtu_loss.h"

static bool note(struct raft_mtu_loss *repeats, raft_id to, raft_term term, raft_index prev_index)
{
    const struct raft_packet append = {
        .kind = RAFT_PACKET_MESSAGE,
        .to = to,
        .message = {.type = RAFT_MESSAGE_APPEND, .term = term, .append.prev_index = prev_index}};
    return raft_mtu_loss_note(repeats, &append);
}

static void a_repeated_append_is_sent_with_care(void **state)
{
    struct raft_mtu_loss repeats = {0};
    raft_index index = 10;
    (void)state;
    assert_false(note(&repeats, 2, 1, 10));
    assert_false(note(&repeats, 3, 1, 10));
    assert_false(note(&repeats, 2, 1, 11));
    assert_true(note(&repeats, 2, 1, 11));
    assert_false(note(&repeats, 3, 1, 11));
    for (int i = 1; i < RAFT_MTU_LOSS_FRAGMENTED; i++) {
        assert_true(note(&repeats, 2, 1, 20 + index++));
    }
    assert_false(note(&repeats, 2, 1, 20 + index));
    assert_false(note(&repeats, 2, 2, 20 + index)); /* Another leader begins at the same entry. */
}

/* Repeats the last append. Returns how many are sent in fragments from then on. */
static uint32_t count_fragmented(struct raft_mtu_loss *repeats, raft_index *index)
{
    uint32_t count = 0;
    while (note(repeats, 2, 1, *index)) {
        count++;
        ++*index;
    }
    return count;
}

static void a_path_that_always_loses_them_is_tried_ever_less(void **state)
{
    struct raft_mtu_loss repeats = {0};
    raft_index index = 1;
    (void)state;
    assert_false(note(&repeats, 2, 1, index));
    for (uint32_t care = RAFT_MTU_LOSS_FRAGMENTED; care <= RAFT_MTU_LOSS_FRAGMENTED_MAX;
         care *= 2) {
        assert_int_equal(count_fragmented(&repeats, &index), care);
    }
    assert_int_equal(count_fragmented(&repeats, &index), RAFT_MTU_LOSS_FRAGMENTED_MAX);
    for (int i = 0; i < RAFT_MTU_LOSS_HISTORY; i++) { /* The path has become good. */
        assert_false(note(&repeats, 2, 1, ++index));
    }
    assert_int_equal(count_fragmented(&repeats, &index), RAFT_MTU_LOSS_FRAGMENTED);
}

static void requests_and_replies_are_noticed_too(void **state)
{
    struct raft_packet packets[] = {{.kind = RAFT_PACKET_REQUEST, .to = 2, .request.seq = 7},
                                    {.kind = RAFT_PACKET_REPLY, .to = 3, .reply.seq = 7}};
    struct raft_mtu_loss repeats = {0};
    (void)state;
    for (size_t i = 0; i < sizeof packets / sizeof packets[0]; i++) {
        assert_false(raft_mtu_loss_note(&repeats, &packets[i]));
        assert_false(note(&repeats, packets[i].to, 1, 7));
        packets[i].id++;
        assert_true(raft_mtu_loss_note(&repeats, &packets[i]));
    }
    assert_false(
        raft_mtu_loss_note(&repeats, &(struct raft_packet){.kind = RAFT_PACKET_CHUNK, .to = 4}));
    assert_true(
        raft_mtu_loss_note(&repeats, &(struct raft_packet){.kind = RAFT_PACKET_LINE, .to = 4}));
}

static void new_nodes_take_the_places_of_removed_ones(void **state)
{
    struct raft_mtu_loss repeats = {0};
    (void)state;
    for (raft_id id = 1; id <= 2 * RAFT_NODES_MAX; id++) {
        assert_false(note(&repeats, id, id, 5));
        assert_true(note(&repeats, id, id, 5));
    }
}

static void other_clients_and_other_numbers_are_no_repetition(void **state)
{
    struct raft_mtu_loss repeats = {0};
    (void)state;
    for (uint8_t i = 0; i < 4; i++) {
        const struct raft_packet request = {.kind = RAFT_PACKET_REQUEST,
                                            .to = 2,
                                            .request = {.client = {[15] = i / 2}, .seq = i % 2}};
        const struct raft_packet reply = {
            .kind = RAFT_PACKET_REPLY, .to = 2, .reply = {.client = {[15] = i / 2}, .seq = i % 2}};
        assert_false(raft_mtu_loss_note(&repeats, &request));
        assert_false(raft_mtu_loss_note(&repeats, &reply));
    }
}

static void repetitions_within_a_series_do_not_lengthen_it(void **state)
{
    struct raft_mtu_loss repeats = {0};
    raft_index index = 1;
    (void)state;
    for (raft_index i = 1; i <= RAFT_MTU_LOSS_HISTORY; i++) {
        assert_false(note(&repeats, 2, 1, 1000 + i));
    }
    assert_true(note(&repeats, 2, 1, 1001) && note(&repeats, 2, 1, index));
    for (raft_id id = 3; id < 3 * RAFT_NODES_MAX; id++) { /* The busy node keeps its slot. */
        assert_false(note(&repeats, id, 1, 1));
        assert_true(note(&repeats, 2, 1, index));
    }
    assert_int_equal(count_fragmented(&repeats, &index), RAFT_MTU_LOSS_FRAGMENTED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_repeated_append_is_sent_with_care),
        cmocka_unit_test(a_path_that_always_loses_them_is_tried_ever_less),
        cmocka_unit_test(requests_and_replies_are_noticed_too),
        cmocka_unit_test(new_nodes_take_the_places_of_removed_ones),
        cmocka_unit_test(other_clients_and_other_numbers_are_no_repetition),
        cmocka_unit_test(repetitions_within_a_series_do_not_lengthen_it),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
