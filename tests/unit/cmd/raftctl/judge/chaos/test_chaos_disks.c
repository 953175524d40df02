/* SPDX-License-Identifier: MIT
 *
 * The faults of disks in --faults, and in the plan of `chaos`.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "chaos/random/draw.h"
#include "sim/fault_list.h"

static void a_list_names_disk_faults_or_has_them_by_default(void **state)
{
    static const struct {
        const char *text;
        uint64_t named;
        uint64_t chosen;
    } rows[] = {
        {"all", 0, CHAOS_DISKS & ~(RAFT_FAULT_BIT(TORN) | RAFT_FAULT_BIT(FULL))},
        {"all,torn,full", RAFT_FAULT_BIT(TORN) | RAFT_FAULT_BIT(FULL), CHAOS_DISKS},
        {"torn,-crash", 0, 0},
        {"crash", 0, 0},
        {"power,loss", RAFT_FAULT_BIT(POWER), RAFT_FAULT_BIT(POWER)},
        {"hang,twice", RAFT_FAULT_BIT(HOLD), RAFT_FAULT_BIT(HOLD)},
        {"all,-hold,-slow", 0, RAFT_FAULT_BIT(POWER)},
        {"all,power,-crash", 0, RAFT_FAULT_BIT(HOLD) | RAFT_FAULT_BIT(DELAY)},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_fault_list list;
        assert_true(raft_fault_list_read(rows[i].text, &list, nullptr, 0));
        assert_int_equal(list.named.kinds & CHAOS_DISKS, rows[i].named);
        assert_int_equal(list.chosen.kinds & CHAOS_DISKS, rows[i].chosen);
    }
}

static void exactly_the_chosen_disk_faults_are_drawn(void **state)
{
    static const uint32_t bits[RAFT_FAULT_KINDS] = {[RAFT_FAULT_POWER] = RAFT_FAULT_BIT(POWER),
                                                    [RAFT_FAULT_TORN] = RAFT_FAULT_BIT(TORN),
                                                    [RAFT_FAULT_HOLD] = RAFT_FAULT_BIT(HOLD),
                                                    [RAFT_FAULT_FULL] = RAFT_FAULT_BIT(FULL),
                                                    [RAFT_FAULT_DELAY] = RAFT_FAULT_BIT(DELAY)};
    (void)state;
    for (uint32_t disks = 0; disks <= CHAOS_DISKS; disks++) {
        if ((disks & ~CHAOS_DISKS) != 0) {
            continue;
        }
        struct chaos_plan plan = {.count = 3, .ids = {1, 2, 3}, .disks = disks};
        struct chaos_fault fault;
        uint32_t seen = 0;
        bool cuts_all = false;
        chaos_plan_begin(&plan, 1, 500);
        for (int i = 0; i < 200; i++) {
            chaos_plan_next(&plan, CHAOS_ALL, &fault);
            seen |= bits[fault.kind];
            cuts_all |=
                fault.kind == RAFT_FAULT_POWER && (fault.nodes & 7) == 7 && !fault.is_leader;
        }
        assert_int_equal(seen, disks);
        assert_int_equal(cuts_all, (disks & RAFT_FAULT_BIT(POWER)) != 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_list_names_disk_faults_or_has_them_by_default),
        cmocka_unit_test(exactly_the_chosen_disk_faults_are_drawn),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
