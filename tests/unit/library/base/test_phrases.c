/* SPDX-License-Identifier: MIT
 *
 * The parts that messages share: lists, names of nodes, plurals and durations.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/text.h"

static void only_one_has_no_plural(void **state)
{
    (void)state;
    assert_string_equal(raft_plural(0), "s");
    assert_string_equal(raft_plural(1), "");
    assert_string_equal(raft_plural((UINT64_C(1) << 32) + 1), "s");
}

static void a_list_has_joints_between_its_items_and_stays_in_its_buffer(void **state)
{
    (void)state;
    char text[8] = "";
    raft_text_join(text, sizeof text, ", ", "n%d", 1);
    assert_string_equal(text, "n1");
    raft_text_join(text, sizeof text, ", ", "n%d", 2);
    assert_string_equal(text, "n1, n2");
    raft_text_join(text, sizeof text, ", ", "n%d", 3);
    assert_string_equal(text, "n1, n2,");
}

static void the_chosen_nodes_are_named_in_each_style(void **state)
{
    (void)state;
    static const uint32_t ids[] = {2, 4, 7, 9};
    static const struct {
        uint32_t count;
        enum raft_nodes_style style;
        uint64_t chosen;
        const char *text;
    } rows[] = {{0, RAFT_NODES_LIST, UINT64_MAX, ""},
                {3, RAFT_NODES_LIST, UINT64_MAX, "n2, n4, n7"},
                {4, RAFT_NODES_TARGET, 0xa, "n4,n9"},
                {4, RAFT_NODES_SENTENCE, 0x4, "n7"},
                {4, RAFT_NODES_SENTENCE, 0x3, "n2 and n4"},
                {3, RAFT_NODES_SENTENCE, UINT64_MAX, "n2, n4 and n7"}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct raft_nodes_text names =
            raft_text_nodes(ids, rows[i].count, rows[i].chosen, rows[i].style);
        assert_string_equal(names.text, rows[i].text);
    }
}

static void the_longest_list_of_nodes_is_whole(void **state)
{
    (void)state;
    uint32_t ids[64];
    memset(ids, 0xff, sizeof ids);

    const struct raft_nodes_text names = raft_text_nodes(ids, 64, UINT64_MAX, RAFT_NODES_SENTENCE);
    assert_string_equal(strrchr(names.text, ','), ", n4294967295 and n4294967295");
}

static void durations_change_their_unit_at_the_limits_of_their_style(void **state)
{
    (void)state;
    static const struct {
        enum raft_duration_style style;
        uint64_t us;
        const char *text;
    } rows[] = {
        {RAFT_DURATION_ROUNDED, 5240, "5.2 ms"},     {RAFT_DURATION_ROUNDED, 10000, "10 ms"},
        {RAFT_DURATION_ROUNDED, 9999000, "9999 ms"}, {RAFT_DURATION_ROUNDED, 10000000, "10.0 s"},
        {RAFT_DURATION_OUTAGE, 999000, "999 ms"},    {RAFT_DURATION_OUTAGE, 1000000, "1.00 s"},
        {RAFT_DURATION_OUTAGE, 12340000, "12.3 s"},  {RAFT_DURATION_WHOLE, 999, "0 ms"},
        {RAFT_DURATION_WHOLE, 1999999, "1999 ms"},   {RAFT_DURATION_WHOLE, 119999000, "119 s"},
        {RAFT_DURATION_WHOLE, 120000000, "2 min"},   {RAFT_DURATION_WHOLE, 90061000000, "25 h"},
        {RAFT_DURATION_UPTIME, 59999999, "59s"},     {RAFT_DURATION_UPTIME, 65000000, "1m05s"},
        {RAFT_DURATION_UPTIME, 3600000000, "1h00m"}, {RAFT_DURATION_UPTIME, 90061000000, "1d01h"}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct raft_duration_text time = raft_duration_show(rows[i].us, rows[i].style);
        assert_string_equal(time.text, rows[i].text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_one_has_no_plural),
        cmocka_unit_test(a_list_has_joints_between_its_items_and_stays_in_its_buffer),
        cmocka_unit_test(the_chosen_nodes_are_named_in_each_style),
        cmocka_unit_test(the_longest_list_of_nodes_is_whole),
        cmocka_unit_test(durations_change_their_unit_at_the_limits_of_their_style),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
