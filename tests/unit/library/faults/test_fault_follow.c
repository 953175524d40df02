/* SPDX-License-Identifier: MIT
 *
 * What each kind of fault means for nodes that come later, for the next owner of a slot, and for
 * those that stay when one leaves.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "faults/faults.h"
#include "faults/split.h"

#define BIT(n) (UINT64_C(1) << (n))
#define LATER  RAFT_FAULT_LATER_BIT

/* Node n1 is in slot 0, n2 in slot 1, .. */
static struct raft_faults faults;

static void start(uint32_t nodes)
{
    raft_faults_init(&faults);
    for (uint32_t slot = 0; slot < nodes; slot++) {
        faults.ids[slot] = slot + 1;
    }
}

static void seat(uint32_t slot, raft_id id)
{
    raft_id ids[RAFT_NODES_MAX];
    memcpy(ids, faults.ids, sizeof ids);
    ids[slot] = id;
    raft_faults_follow(&faults, ids);
}

static void cut_with(enum raft_partition kind, uint64_t first, uint64_t second)
{
    struct raft_fault fault = {.id = 0};
    struct raft_random random;
    struct raft_partition_spec spec = {.kind = kind, .groups = {first, second}, .random = &random};
    char message[160] = "";
    uint64_t id;
    raft_random_seed(&random, 1);
    spec.groups_count = (first != 0 ? 1U : 0U) + (second != 0 ? 1U : 0U);
    while (faults.ids[spec.slots_count] != 0) {
        spec.slots[spec.slots_count] = spec.slots_count;
        spec.slots_count++;
    }
    (void)snprintf(fault.kind, sizeof fault.kind, "%s", raft_partition_name(kind));
    assert_int_equal(raft_partition_make(&spec, &fault, message, sizeof message), RAFT_OK);
    raft_fault_sides(&fault, faults.ids, fault.target, sizeof fault.target);
    assert_int_equal(raft_faults_add(&faults, &fault, true, &id), RAFT_OK);
}

/* Compares the nodes that hear this one: "n1 n3". */
static void check_heard(raft_id from, const char *wanted)
{
    char heard[256] = "";
    for (raft_id to = 1; to < 10; to++) {
        bool exists = false;
        for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
            exists |= faults.ids[slot] == to;
        }
        size_t used = strlen(heard);
        if (exists && to != from && !raft_faults_is_cut(&faults, 0, from, to)) {
            (void)snprintf(heard + used, sizeof heard - used, "%sn%u", used > 0 ? " " : "", to);
        }
    }
    assert_string_equal(heard, wanted);
}

static void check_target(const char *wanted)
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (faults.list[i].id != 0) {
            assert_string_equal(faults.list[i].target, wanted);
        }
    }
}

static void test_an_isolated_node_stays_alone(void **state)
{
    (void)state;
    start(3);
    cut_with(RAFT_PARTITION_ISOLATE, BIT(1), 0);
    seat(3, 4);
    check_heard(2, "");
    check_heard(4, "n1 n3");
    cut_with(RAFT_PARTITION_ISOLATE, BIT(0) | BIT(1) | BIT(2) | BIT(3) | LATER, 0);
    seat(4, 5);
    seat(5, 6);
    check_heard(5, "");
    check_heard(6, "");
}

static void test_a_later_node_joins_the_largest_group(void **state)
{
    (void)state;
    start(4);
    cut_with(RAFT_PARTITION_GROUPS, BIT(0) | BIT(1), 0);
    check_target("n1 n2 | n3 n4");
    seat(4, 5);
    check_heard(5, "n3 n4");
    check_heard(1, "n2");
    check_target("n1 n2 | n3 n4 n5");
    seat(3, 0);
    check_target("n1 n2 | n3 n5");
    seat(3, 6);
    check_target("n1 n2 | n3 n5 n6");
    seat(0, 0);
    seat(1, 0);
    check_target("n2 | n3 n5 n6"); /* for its last event */
    start(3);
    cut_with(RAFT_PARTITION_GROUPS, BIT(0) | BIT(1), 0);
    seat(3, 4);
    check_heard(4, "n1 n2");
    check_heard(3, "");
    start(2);
    cut_with(RAFT_PARTITION_GROUPS, BIT(0), BIT(1));
    seat(2, 3);
    check_heard(3, "n2");
}

static void test_halves_keep_their_nodes(void **state)
{
    (void)state;
    for (int kind = RAFT_PARTITION_HALVES; kind <= RAFT_PARTITION_RANDOM; kind++) {
        start(3);
        cut_with((enum raft_partition)kind, 0, 0);
        raft_id alone = 1;
        while (!raft_faults_is_cut(&faults, 0, alone, alone % 3 + 1) ||
               !raft_faults_is_cut(&faults, 0, alone, (alone + 1) % 3 + 1)) {
            alone++;
        }
        seat(3, 4);
        seat(4, 5);
        check_heard(alone, "");
        assert_false(raft_faults_is_cut(&faults, 0, 4, 5));
        assert_false(raft_faults_is_cut(&faults, 0, 4, alone % 3 + 1));
    }
}

static void test_links_with_all_hold_for_later_nodes(void **state)
{
    (void)state;
    start(3);
    cut_with(RAFT_PARTITION_ONE_WAY, BIT(0), BIT(1) | BIT(2) | LATER);
    seat(3, 4);
    check_heard(1, "");
    check_heard(4, "n1 n2 n3");
    cut_with(RAFT_PARTITION_CUT, BIT(0), BIT(1));
    seat(4, 5);
    check_heard(1, "n3 n4 n5");
    check_heard(5, "n1 n2 n3 n4");
}

static void test_a_later_node_is_no_second_bridge_or_hub(void **state)
{
    (void)state;
    start(5);
    cut_with(RAFT_PARTITION_BRIDGE, BIT(2), 0);
    seat(5, 6);
    check_heard(6, "n3 n4 n5");
    check_heard(3, "n1 n2 n4 n5 n6");
    start(3);
    cut_with(RAFT_PARTITION_STAR, BIT(0), 0);
    seat(3, 4);
    seat(4, 5);
    check_heard(4, "n1");
    check_heard(5, "n1");
    check_heard(1, "n2 n3 n4 n5");
    for (int i = 0; i < 2; i++) { /* A star ends with its node; the halves of a bridge stay cut. */
        start(5);
        cut_with(i == 0 ? RAFT_PARTITION_STAR : RAFT_PARTITION_BRIDGE, BIT(2), 0);
        seat(5, 6);
        seat(0, 0);
        seat(4, 0);
        assert_false(raft_fault_is_over(&faults.list[0]));
        seat(2, 0);
        assert_int_equal(raft_fault_is_over(&faults.list[0]), i == 0);
    }
    check_heard(4, "n6");
}

static void test_a_ring_and_a_chain_are_made_again(void **state)
{
    (void)state;
    start(4);
    cut_with(RAFT_PARTITION_RING, 0, 0);
    seat(4, 5);
    check_heard(5, "n1 n4");
    check_heard(1, "n2 n5");
    seat(1, 0);
    check_heard(1, "n3 n5");
    seat(1, 9);
    check_heard(9, "n1 n5");
    start(4);
    cut_with(RAFT_PARTITION_CHAIN, 0, 0);
    seat(4, 5);
    check_heard(5, "n4");
    check_heard(1, "n2");
    start(4);
    cut_with(RAFT_PARTITION_MAJORITY_RING, 0, 0);
    seat(4, 5);
    check_heard(1, "n2 n5");
}

static void test_the_next_owner_of_a_slot_inherits_nothing(void **state)
{
    (void)state;
    start(3);
    cut_with(RAFT_PARTITION_CUT, BIT(0), BIT(1));
    seat(1, 0);
    assert_true(raft_fault_is_over(&faults.list[0]));
    start(3);
    cut_with(RAFT_PARTITION_ISOLATE, BIT(0), 0);
    seat(0, 7);
    check_heard(7, "n2 n3");
    assert_true(raft_fault_is_over(&faults.list[0]));
    start(3);
    cut_with(RAFT_PARTITION_GROUPS, BIT(0), 0);
    seat(1, 8);
    check_heard(8, "n3");
    check_heard(1, "");
    assert_false(raft_fault_is_over(&faults.list[0]));
}

/* The rules of 63 nodes fit, and a slot can change its owner then. */
static void test_a_full_cluster(void **state)
{
    (void)state;
    start(RAFT_NODES_MAX - 1);
    cut_with(RAFT_PARTITION_ISOLATE, BIT(0) | BIT(1), 0);
    seat(RAFT_NODES_MAX - 1, RAFT_NODES_MAX);
    assert_true(raft_faults_is_cut(&faults, 0, 1, 2));
    assert_true(raft_faults_is_cut(&faults, 0, 1, RAFT_NODES_MAX));
    assert_false(raft_faults_is_cut(&faults, 0, 3, RAFT_NODES_MAX));
    seat(5, 100);
    assert_true(raft_faults_is_cut(&faults, 0, 100, 2));
    assert_false(raft_faults_is_cut(&faults, 0, 100, 3));
}

static void test_bad_links_hold_for_later_nodes(void **state)
{
    (void)state;
    struct raft_fault fault = {.kind = "link", .link = {{[RAFT_LINK_LOSS] = 200000}}};
    struct raft_link_ends ends = {
        .all = 7 | LATER, .from = RAFT_LINK_OTHERS, .to = RAFT_LINK_OTHERS, .both = true};
    struct raft_link link;
    uint64_t id;
    start(3);
    assert_true(raft_fault_add_ends(&fault, &ends));
    assert_int_equal(raft_faults_add(&faults, &fault, false, &id), RAFT_OK);
    seat(3, 4);
    seat(4, 5);
    assert_true(raft_faults_link(&faults, 0, 1, 4, &link));
    assert_true(raft_faults_link(&faults, 0, 4, 1, &link));
    assert_true(raft_faults_link(&faults, 0, 4, 5, &link));
}

static void test_the_arguments_end_before_the_options(void **state)
{
    struct raft_fault fault = {.kind = "cut", .rule = "partition cut n1-all n2-n3 --add"};
    char text[RAFT_FAULT_TEXT];
    (void)state;
    assert_true(raft_fault_arguments(&fault, text, sizeof text));
    assert_string_equal(text, "n1-all n2-n3");
    fault.rule[0] = '\0'; /* It was too long. */
    assert_false(raft_fault_arguments(&fault, text, sizeof text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_isolated_node_stays_alone),
        cmocka_unit_test(test_a_later_node_joins_the_largest_group),
        cmocka_unit_test(test_halves_keep_their_nodes),
        cmocka_unit_test(test_links_with_all_hold_for_later_nodes),
        cmocka_unit_test(test_a_later_node_is_no_second_bridge_or_hub),
        cmocka_unit_test(test_a_ring_and_a_chain_are_made_again),
        cmocka_unit_test(test_the_next_owner_of_a_slot_inherits_nothing),
        cmocka_unit_test(test_a_full_cluster),
        cmocka_unit_test(test_bad_links_hold_for_later_nodes),
        cmocka_unit_test(test_the_arguments_end_before_the_options),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
