/* SPDX-License-Identifier: MIT
 *
 * The clocks that faults give a node, and the words for their values.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "faults/clocks.h"
#include "faults/disks.h"

enum { SECOND = 1000000, SLOT = 2 };

static struct raft_faults faults;

static int clear(void **state)
{
    (void)state;
    raft_faults_init(&faults);
    return 0;
}

static uint64_t add(raft_time now, raft_time until, struct raft_clock_fault clock)
{
    struct raft_fault fault = {.kind = "clock", .made = now, .until = until, .clock = clock};
    uint64_t id = 0;
    raft_fault_add_disks(&fault, 1 << SLOT);
    raft_faults_settle_clocks(&faults, now);
    assert_int_equal(raft_faults_add(&faults, &fault, false, &id), RAFT_OK);
    return id;
}

static void heal(raft_time now, uint64_t id)
{
    raft_faults_settle_clocks(&faults, now);
    assert_int_equal(raft_faults_heal(&faults, id, 0), 1);
}

/* Both times are in seconds; the date counts from that of the cluster's time 0. */
static void expect_clocks(int now_s, int64_t monotonic_s, int64_t date_s)
{
    raft_time now = (raft_time)now_s * SECOND;
    const struct raft_node_clock clock = raft_faults_clock(&faults, now, SLOT);
    int64_t shown = (int64_t)raft_faults_clock_shown(&clock, now);
    assert_int_equal(shown, monotonic_s * SECOND);
    assert_int_equal(shown - clock.drift.monotonic_us + clock.drift.date_us + clock.offset_us,
                     date_s * SECOND);
}

static void a_heal_restores_the_date_but_not_the_monotonic_clock(void **state)
{
    (void)state;
    uint64_t id = add(10 * SECOND, 0, (struct raft_clock_fault){4000, 100 * (int64_t)SECOND});
    expect_clocks(10, 10, 110);
    expect_clocks(15, 30, 130);
    heal(20 * SECOND, id);
    expect_clocks(20, 50, 20);
    expect_clocks(21, 51, 21);

    const struct raft_node_clock other = raft_faults_clock(&faults, 21 * SECOND, SLOT + 1);
    assert_int_equal(raft_faults_clock_shown(&other, 21 * SECOND), 21 * SECOND);
}

static void faults_expire_without_a_change_of_the_plan(void **state)
{
    (void)state;
    (void)add(10 * SECOND, 30 * SECOND, (struct raft_clock_fault){.rate_permille = 500});
    (void)add(20 * SECOND, 40 * SECOND, (struct raft_clock_fault){.rate_permille = 4000});
    assert_int_equal(raft_faults_clock(&faults, 25 * SECOND, SLOT).until, 30 * SECOND);
    expect_clocks(20, 15, 15);
    expect_clocks(30, 35, 35);
    expect_clocks(39, 71, 71);
    expect_clocks(50, 85, 50);

    /* The date of a later fault begins at the right one. */
    (void)add(60 * SECOND, 0, (struct raft_clock_fault){.rate_permille = 2000});
    expect_clocks(61, 97, 62);
}

static void a_product_of_rates_stays_within_the_limits(void **state)
{
    (void)state;
    (void)add(0, 0, (struct raft_clock_fault){.rate_permille = 10000});
    (void)add(0, 0, (struct raft_clock_fault){.rate_permille = 10000});
    expect_clocks(1, 20, 20);
}

static void values_are_written_as_they_are_read(void **state)
{
    static const char *const rows[][3] = {{"4", "+1h", "rate=4 offset=+1h"},
                                          {"0.105", "-90s", "rate=0.105 offset=-90s"},
                                          {"20", "120s", "rate=20 offset=+2m"},
                                          {"1", "-1.5s", "offset=-1500ms"},
                                          {"0.1", "0s", "rate=0.1"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_clock_fault clock = {0};
        char text[RAFT_LINK_TEXT] = "";
        assert_true(raft_clock_fault_read_rate(&clock, rows[i][0]));
        assert_true(raft_clock_fault_read_offset(&clock, rows[i][1]));
        raft_clock_fault_append(&clock, text, sizeof text);
        assert_string_equal(text, rows[i][2]);
    }
}

static void other_values_are_refused(void **state)
{
    static const char *const rates[] = {"", "0", "0.09", "20.1", "-1", "4ms", "fast", "1.2.3"};
    static const char *const offsets[] = {"", "+", "5", "--1h", "87601h", "99999999999999999999h"};
    struct raft_clock_fault clock = {0};
    (void)state;
    for (size_t i = 0; i < sizeof rates / sizeof rates[0]; i++) {
        assert_false(raft_clock_fault_read_rate(&clock, rates[i]));
    }
    for (size_t i = 0; i < sizeof offsets / sizeof offsets[0]; i++) {
        assert_false(raft_clock_fault_read_offset(&clock, offsets[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_heal_restores_the_date_but_not_the_monotonic_clock, clear),
        cmocka_unit_test_setup(faults_expire_without_a_change_of_the_plan, clear),
        cmocka_unit_test_setup(a_product_of_rates_stays_within_the_limits, clear),
        cmocka_unit_test(values_are_written_as_they_are_read),
        cmocka_unit_test(other_values_are_refused)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
