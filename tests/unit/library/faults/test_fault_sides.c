/* SPDX-License-Identifier: MIT
 *
 * The sides that cut links make, and the texts and events of faults.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "faults/split.h"
#include "shm/event_text.h"

/* The slots of the nodes. Slot 2 is free. */
enum { N8 = 1 << 0, N3 = 1 << 1, N5 = 1 << 3, N4 = 1 << 4, ALL = N8 | N3 | N5 | N4 };

static struct raft_faults faults;
static struct raft_sides sides;
static char text[RAFT_SIDES_TEXT];

static int set_up(void **state)
{
    static const raft_id ids[] = {8, 3, 0, 5, 4};
    (void)state;
    raft_faults_init(&faults);
    memcpy(faults.ids, ids, sizeof ids);
    return 0;
}

static struct raft_fault make_cut(uint64_t from, uint64_t to, bool both)
{
    struct raft_fault fault = {.kind = "cut"};
    const struct raft_link_ends ends = {.all = ALL, .from = from, .to = to, .both = both};
    assert_true(raft_fault_add_ends(&fault, &ends));
    return fault;
}

static struct raft_fault add(struct raft_fault fault, raft_time until)
{
    fault.until = until;
    assert_int_equal(raft_faults_add(&faults, &fault, false, &fault.id), RAFT_OK);
    return fault;
}

static void expect_sides(const struct raft_sides *found, const char *wanted)
{
    raft_sides_text(found, false, text, sizeof text);
    assert_string_equal(text, wanted);
}

static void only_a_clean_split_has_sides(void **state)
{
    static const struct {
        uint64_t from, to;
        bool both;
        const char *sides, *target, *reach;
    } rows[] = {
        {N8 | N4, N3 | N5, true, "n3 n5 | n4 n8", "n3 n5 | n4 n8", "n3 n5 | n4 n8"},
        {ALL, ALL, true, "n3 | n4 | n5 | n8", "n3 | n4 | n5 | n8", "n3 | n4 | n5 | n8"},
        {N8, N3 | N4 | N5, false, "", "n8>n3,n5,n4", "n3 n4 n5 n8"},
        {N3, N4 | N5 | N8, false, "", "n3>n8,n5,n4", "n3 | n4 n5 n8"},
        {N3, N4, true, "", "n3>n4 n4>n3", "n3 n4 n5 n8"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct raft_fault fault = make_cut(rows[i].from, rows[i].to, rows[i].both);
        raft_sides_of_fault(&fault, faults.ids, &sides);
        expect_sides(&sides, rows[i].sides);
        raft_fault_describe(&fault, faults.ids, text, sizeof text);
        assert_string_equal(text, rows[i].target);
        raft_fault_sides(&fault, faults.ids, text, sizeof text);
        assert_string_equal(text, rows[i].reach);
        assert_int_equal(raft_fault_slots(&fault), rows[i].from | rows[i].to);
    }
}

static void the_network_has_the_sides_of_all_active_cuts(void **state)
{
    struct raft_fault slow = make_cut(N3, ALL, true);
    (void)state;
    slow.link.quality[RAFT_LINK_DELAY] = 1000;
    raft_sides_of_fault(&slow, faults.ids, &sides);
    assert_int_equal(sides.count, 0);
    (void)add(slow, 0);
    assert_false(raft_sides_of_network(&faults, 0, &sides));
    (void)add(make_cut(N8, ALL, true), 0);
    (void)add(make_cut(N4, ALL, true), 200);
    (void)add(make_cut(N3, N5, false), 100);
    assert_true(raft_sides_of_network(&faults, 99, &sides));
    expect_sides(&sides, "");
    raft_sides_apart(&faults, 99, &sides);
    expect_sides(&sides, "n3 n5 | n4 | n8");
    assert_true(raft_sides_of_network(&faults, 100, &sides));
    expect_sides(&sides, "n3 n5 | n4 | n8");
    assert_true(raft_sides_side(&sides, 5) == 0 && raft_sides_side(&sides, 8) == 2);
    assert_true(raft_sides_of_network(&faults, 200, &sides));
    expect_sides(&sides, "n3 n4 n5 | n8");
}

static void a_later_slot_can_join_two_sides(void **state)
{
    (void)state;
    (void)add(make_cut(N8, N3, true), 0);
    (void)add(make_cut(N5, ALL, true), 0);
    raft_sides_apart(&faults, 0, &sides);
    expect_sides(&sides, "n3 n4 n8 | n5");
}

static void four_ids_in_a_row_are_a_range(void **state)
{
    const struct raft_sides many = {.count = 2,
                                    .nodes_count = 12,
                                    .ids = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 12, 13},
                                    .sides = {0, 0, 0, 1, 1, 1, 1, 0, 0, 0, 0, 1}};
    (void)state;
    raft_sides_text(&many, true, text, sizeof text);
    assert_string_equal(text, "n1 n2 n3 n8 n9 n10 n12 | n4-n7 n13");
    expect_sides(&many, "n1 n2 n3 n8 n9 n10 n12 | n4 n5 n6 n7 n13");
}

static void a_target_that_is_cut_is_replaced_or_marked(void **state)
{
    struct raft_fault split = make_cut(N8, ALL, true);
    (void)state;
    memset(split.target, 'x', RAFT_FAULT_TEXT - 2);
    raft_fault_target(&split, faults.ids, text, sizeof text);
    assert_string_equal(text, split.target);
    split.target[RAFT_FAULT_TEXT - 2] = 'x';
    raft_fault_target(&split, faults.ids, text, sizeof text);
    assert_string_equal(text, "n3 n4 n5 | n8");
    split.link.quality[RAFT_LINK_LOSS] = 10000;
    raft_fault_describe(&split, faults.ids, text, sizeof text);
    assert_string_equal(text + RAFT_FAULT_TEXT - 2, "x.. loss=1%");
    raft_fault_describe(&split, faults.ids, text, sizeof "xxx.. loss=1%");
    assert_string_equal(text, "xxx.. loss=1%");
}

static void the_event_of_a_fault_tells_what_is_cut_afterwards(void **state)
{
    (void)state;
    const struct raft_fault alone = add(make_cut(N8, ALL, true), 20);
    const struct raft_fault one_way = add(make_cut(N3, N5, false), 10);
    struct raft_shm_event event =
        raft_shm_event_of_fault(&faults, 0, &one_way, RAFT_SHM_CHANGE_MADE);
    assert_true(event.fault.id == 2 && event.fault.is_made &&
                event.data.cuts == RAFT_SHM_CUTS_HIDDEN);
    expect_sides(&event.data.nodes, "");
    expect_sides(&event.data.network, "n3 n4 n5 | n8");
    event = raft_shm_event_of_fault(&faults, 10, &one_way, RAFT_SHM_CHANGE_EXPIRED);
    assert_true(!event.fault.is_made && event.data.cuts == RAFT_SHM_CUTS_SHOWN);
    event = raft_shm_event_of_fault(&faults, 20, &alone, RAFT_SHM_CHANGE_HEALED);
    assert_true(event.fault.id == 1 && event.data.cuts == RAFT_SHM_CUTS_NONE &&
                event.data.network.count == 0);
    expect_sides(&event.data.nodes, "n3 n4 n5 | n8");
    raft_shm_event_fault_text(&event, text, sizeof "cut n3 n4 n5 | n8");
    assert_string_equal(text, "cut n3 n4 n5 | n8");
    raft_shm_event_fault_text(&event, text, sizeof "cut n3 n4 n5 | n8" - 1);
    assert_string_equal(text, "cut n3 n4 n5 |..");
    raft_shm_event_fault_text(&(struct raft_shm_event){.text = "older"}, text, sizeof text);
    assert_string_equal(text, "older");
}

static void a_link_to_later_nodes_alone_is_no_link_yet(void **state)
{
    struct raft_fault fault = {.id = 0};
    (void)state;
    assert_false(raft_fault_add_links(&fault, N3, N3 | RAFT_FAULT_LATER_BIT));
    assert_false(raft_fault_add_links(&fault, RAFT_FAULT_LATER_BIT, N5 | RAFT_FAULT_LATER_BIT));
    assert_int_equal(fault.row[1], RAFT_FAULT_LATER_BIT);
    assert_int_equal(fault.row[RAFT_FAULT_LATER], N5 | RAFT_FAULT_LATER_BIT);
    assert_int_equal(raft_fault_slots(&fault), 0);
    assert_false(raft_fault_is_over(&fault));
    fault = (struct raft_fault){.kind = "ring"}; /* It cuts links again when nodes are added. */
    assert_false(raft_fault_is_over(&fault));
}

#define TEST(test) cmocka_unit_test_setup(test, set_up)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_clean_split_has_sides),
        TEST(the_network_has_the_sides_of_all_active_cuts),
        TEST(a_later_slot_can_join_two_sides),
        TEST(four_ids_in_a_row_are_a_range),
        TEST(a_target_that_is_cut_is_replaced_or_marked),
        TEST(the_event_of_a_fault_tells_what_is_cut_afterwards),
        TEST(a_link_to_later_nodes_alone_is_no_link_yet),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
