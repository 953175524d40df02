/* SPDX-License-Identifier: MIT
 *
 * The quality of links: words and values, combined faults, and the affected links.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "faults/split.h"

static void test_values_are_read(void **state)
{
    (void)state;
    static const struct {
        enum raft_link_quality quality;
        const char *text;
        uint32_t value;
    } good[] = {
        {RAFT_LINK_LOSS, "20%", 200000},    {RAFT_LINK_LOSS, "20", 200000},
        {RAFT_LINK_DUP, "0.5%", 5000},      {RAFT_LINK_REORDER, "100%", 1000000},
        {RAFT_LINK_CORRUPT, "0", 0},        {RAFT_LINK_LOSS, "0.0001%", 1},
        {RAFT_LINK_DELAY, "80ms", 80000},   {RAFT_LINK_DELAY, "80", 80000},
        {RAFT_LINK_DELAY, "1.5s", 1500000}, {RAFT_LINK_JITTER, "500us", 500},
        {RAFT_LINK_DELAY, "60s", 60000000}, {RAFT_LINK_JITTER, "0.25", 250},
        {RAFT_LINK_LOSS, "99.9%", 999000},  {RAFT_LINK_LOSS, "007%", 70000},
        {RAFT_LINK_DELAY, "0.000001s", 1},  {RAFT_LINK_DELAY, "59999.999ms", 59999999},
        {RAFT_LINK_LOSS, "0.00009%", 1},    {RAFT_LINK_DELAY, "0.5us", 1},
        {RAFT_LINK_JITTER, "0.0001", 1},    {RAFT_LINK_JITTER, "0.0us", 0},
    };
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        struct raft_link shape = {.quality = {0}};
        if (!raft_link_read(&shape, good[i].quality, good[i].text) ||
            shape.quality[good[i].quality] != good[i].value) {
            fail_msg("%s: got %u", good[i].text, shape.quality[good[i].quality]);
        }
    }
}

static void test_invalid_values_change_nothing(void **state)
{
    (void)state;
    static const struct {
        enum raft_link_quality quality;
        const char *text;
    } bad[] = {
        {RAFT_LINK_LOSS, "120%"},       {RAFT_LINK_LOSS, "-1%"},
        {RAFT_LINK_LOSS, ""},           {RAFT_LINK_LOSS, "%"},
        {RAFT_LINK_LOSS, "20%%"},       {RAFT_LINK_LOSS, "20 %"},
        {RAFT_LINK_LOSS, "1e2"},        {RAFT_LINK_LOSS, "0x10"},
        {RAFT_LINK_LOSS, "20ms"},       {RAFT_LINK_LOSS, "100.1%"},
        {RAFT_LINK_LOSS, ".5%"},        {RAFT_LINK_LOSS, "5.%"},
        {RAFT_LINK_DELAY, "20%"},       {RAFT_LINK_DELAY, "-5ms"},
        {RAFT_LINK_DELAY, "61s"},       {RAFT_LINK_DELAY, "5m"},
        {RAFT_LINK_LOSS, "1.0000001"},  {RAFT_LINK_DELAY, "+5"},
        {RAFT_LINK_DELAY, "nan"},       {RAFT_LINK_DELAY, "99999999999999999999"},
        {RAFT_LINK_LOSS, "0.2"},        /* It may mean 20%. */
        {RAFT_LINK_DELAY, "18446745s"}, /* 2^64 picoseconds and 0.9 s */
    };
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct raft_link shape = {.quality = {[RAFT_LINK_LOSS] = 7, [RAFT_LINK_DELAY] = 7}};
        if (raft_link_read(&shape, bad[i].quality, bad[i].text) ||
            shape.quality[bad[i].quality] != 7) {
            fail_msg("taken: \"%s\"", bad[i].text);
        }
    }
}

static void test_printed_text_can_be_read(void **state)
{
    (void)state;
    struct raft_link shape = {.quality = {200000, 5000, 1, 1000000, 1500, 59999999}};
    char text[RAFT_LINK_TEXT];
    raft_link_text(&shape, text, sizeof text);
    assert_string_equal(text, "loss=20% dup=0.5% reorder=0.0001% corrupt=100% delay=1.5ms "
                              "jitter=59999.999ms");
    struct raft_link again = {.quality = {0}};
    for (char *word = text, *next = nullptr; word != nullptr; word = next) {
        enum raft_link_quality quality;
        next = strchr(word, ' ');
        if (next != nullptr) {
            *next++ = '\0';
        }
        char *value = strchr(word, '=');
        *value++ = '\0';
        assert_true(raft_link_quality_parse(word, &quality));
        assert_string_equal(raft_link_quality_name(quality), word);
        assert_true(raft_link_read(&again, quality, value));
    }
    assert_memory_equal(&again, &shape, sizeof shape);
    enum raft_link_quality quality;
    assert_false(raft_link_quality_parse("rate", &quality));
    assert_false(raft_link_quality_parse("", &quality));
    struct raft_link none = {.quality = {0}};
    raft_link_text(&none, text, sizeof text);
    assert_string_equal(text, "");
    assert_false(raft_link_is_shaped(&none));
}

/* Two losses of 20 % lose 36 %. */
static void test_losses_multiply_and_delays_add(void **state)
{
    (void)state;
    struct raft_link sum = {.quality = {200000, 0, 0, 1000000, 80000, 20000}};
    struct raft_link other = {.quality = {200000, 100000, 0, 500000, 20000, 0}};
    raft_link_combine(&sum, &other);
    assert_int_equal(sum.quality[RAFT_LINK_LOSS], 360000);
    assert_int_equal(sum.quality[RAFT_LINK_DUP], 100000);
    assert_int_equal(sum.quality[RAFT_LINK_REORDER], 0);
    assert_int_equal(sum.quality[RAFT_LINK_CORRUPT], 1000000);
    assert_int_equal(sum.quality[RAFT_LINK_DELAY], 100000);
    assert_int_equal(sum.quality[RAFT_LINK_JITTER], 20000);
    struct raft_link wild;
    memset(&wild, 0xff, sizeof wild);
    raft_link_combine(&sum, &wild);
    assert_int_equal(sum.quality[RAFT_LINK_LOSS], RAFT_LINK_SHARE_MAX);
    assert_int_equal(sum.quality[RAFT_LINK_DELAY], RAFT_LINK_TIME_MAX);
}

static uint32_t count_links(const char *text, uint64_t from, uint64_t to)
{
    struct raft_link_lists sides;
    struct raft_fault fault = {.id = 0};
    assert_true(raft_link_lists_read(&sides, text));
    const struct raft_link_ends ends = {.all = 0x1f, .from = from, .to = to, .both = sides.both};
    bool any = raft_fault_add_ends(&fault, &ends);
    uint32_t count = 0;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        assert_int_equal(fault.row[slot] >> slot & 1, 0);
        count += (uint32_t)__builtin_popcountll(fault.row[slot]);
    }
    assert_int_equal(any, count > 0);
    return count;
}

static void test_links_have_two_sides(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *from;
        const char *to;
        bool both;
    } good[] = {
        {"n1>n2", "n1", "n2", false}, {"n1-n2", "n1", "n2", true},
        {"n2", "n2", "*", true},      {"*", "*", "*", true},
        {"1-3>4", "1-3", "4", false}, {"leader>*", "leader", "*", false},
        {"n1:n2", "n1", "n2", false}, {"n1->n2", "n1", "n2", false},
        {"1-3:4", "1-3", "4", false}, {"1-3->4", "1-3", "4", false},
    };
    static const char *const bad[] = {"",         ">",    "n1>", ">n2",      "n1>n2>n3",
                                      "n1-n2-n3", ":",    "n1:", "n1:n2>n3", ":n2",
                                      "n1->",     "->n2", "-",   "n1-"};
    struct raft_link_lists sides;
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        assert_true(raft_link_lists_read(&sides, good[i].text));
        assert_string_equal(sides.from, good[i].from);
        assert_string_equal(sides.to, good[i].to);
        assert_int_equal(sides.both, good[i].both);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        if (raft_link_lists_read(&sides, bad[i])) {
            fail_msg("taken: \"%s\"", bad[i]);
        }
    }
    assert_int_equal(count_links("a>b", 1, 2), 1);
    assert_int_equal(count_links("a-b", 1, 2), 2);
    assert_int_equal(count_links("a>b", 3, 6), 3); /* two nodes are on both sides */
    assert_int_equal(count_links("a>a", 1, 1), 0);
    assert_int_equal(count_links("a>b", 1, RAFT_LINK_OTHERS), 4);
    assert_int_equal(count_links("a>b", RAFT_LINK_OTHERS, 3), 6);
    assert_int_equal(count_links("a-b", 3, RAFT_LINK_OTHERS), 12);
    assert_int_equal(count_links("a", 0x1f, RAFT_LINK_OTHERS), 20);
    assert_int_equal(count_links("*", RAFT_LINK_OTHERS, RAFT_LINK_OTHERS), 20);
    assert_int_equal(count_links("a>b", 1, 1U << 9), 0); /* there is no such slot */
}

static uint64_t add_bad_link(struct raft_faults *faults, uint32_t loss, raft_time until)
{
    struct raft_fault fault = {.kind = "link", .target = "n1>n2", .until = until};
    uint64_t id = 0;
    fault.row[0] = UINT64_C(1) << 1;
    fault.link.quality[RAFT_LINK_LOSS] = loss;
    assert_int_equal(raft_faults_add(faults, &fault, false, &id), RAFT_OK);
    return id;
}

static void test_a_bad_link_is_not_cut(void **state)
{
    (void)state;
    static struct raft_faults faults;
    struct raft_link shape;
    raft_faults_init(&faults);
    faults.ids[0] = 1;
    faults.ids[1] = 2;
    assert_false(raft_faults_link(&faults, 0, 1, 2, &shape));
    uint64_t id = add_bad_link(&faults, 500000, 0);
    (void)add_bad_link(&faults, 500000, 1000);
    assert_false(raft_faults_is_cut(&faults, 0, 1, 2));
    assert_true(raft_faults_link(&faults, 999, 1, 2, &shape));
    assert_int_equal(shape.quality[RAFT_LINK_LOSS], 750000);
    assert_true(raft_faults_link(&faults, 1000, 1, 2, &shape));
    assert_int_equal(shape.quality[RAFT_LINK_LOSS], 500000);
    assert_false(raft_faults_link(&faults, 0, 2, 1, &shape));
    assert_false(raft_faults_link(&faults, 0, 1, 1, &shape));
    assert_false(raft_faults_link(&faults, 0, 1, 0, &shape));
    assert_false(raft_faults_link(&faults, 0, 1, 9, &shape));
    struct raft_fault cut = {.kind = "cut"};
    cut.row[0] = UINT64_C(1) << 1;
    uint64_t other = 0;
    assert_int_equal(raft_faults_add(&faults, &cut, false, &other), RAFT_OK);
    assert_true(raft_faults_is_cut(&faults, 0, 1, 2));
    assert_true(raft_faults_link(&faults, 0, 1, 2, &shape));
    assert_int_equal(raft_faults_heal(&faults, id, 0), 1);
    assert_int_equal(raft_faults_expire(&faults, 1000), 1);
    assert_false(raft_faults_link(&faults, 0, 1, 2, &shape));
    assert_int_equal(faults.shaping, 0);
    assert_true(raft_faults_is_cut(&faults, 0, 1, 2));
}

static void test_the_text_of_a_fault_contains_its_effect(void **state)
{
    (void)state;
    struct raft_fault fault = {.target = "n1>n2", .link.quality = {200000, 0, 0, 0, 80000, 0}};
    char text[RAFT_FAULT_LINE];
    raft_fault_text(&fault, text, sizeof text);
    assert_string_equal(text, "n1>n2 loss=20% delay=80ms");
    memset(&fault.link, 0, sizeof fault.link);
    raft_fault_text(&fault, text, sizeof text);
    assert_string_equal(text, "n1>n2");
}

static void a_link_may_name_all_nodes(void **state)
{
    (void)state;
    char text[RAFT_LINK_LIST_BYTES] = "n1:n2";
    struct raft_link_lists lists;
    for (unsigned id = 3; id <= RAFT_NODES_MAX; id++) {
        (void)snprintf(text + strlen(text), sizeof text - strlen(text), ",n%u", 900000000 + id);
    }
    assert_true(raft_link_lists_read(&lists, text));
    assert_string_equal(lists.to, text + strlen("n1:"));
}

static struct raft_link read_bandwidth(const char *text)
{
    struct raft_link link = {.quality = {0}};
    assert_true(raft_link_read(&link, RAFT_LINK_BANDWIDTH, text));
    return link;
}

static void a_bandwidth_needs_a_unit_of_bits(void **state)
{
    static const char *const good[][2] = {{"10mbit", "bandwidth=10mbit"},
                                          {"1500Kbit", "bandwidth=1.5mbit"},
                                          {"9600bit", "bandwidth=9.6kbit"},
                                          {"0.1kbit", "bandwidth=100bit"},
                                          {"100GBIT", "bandwidth=100gbit"},
                                          {"1000000000bit", "bandwidth=1gbit"},
                                          {"1234.5678mbit", "bandwidth=1234567.8kbit"},
                                          {"unlimited", ""}};
    static const char *const bad[] = {"10",   "0",      "0mbit",          "10Mbps",  "10mbps",
                                      "10MB", "10m",    "99bit",          "101gbit", "-1mbit",
                                      "mbit", "1e3bit", "99999999999gbit"};
    char text[RAFT_LINK_TEXT];
    (void)state;

    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        const struct raft_link link = read_bandwidth(good[i][0]);
        raft_link_text(&link, text, sizeof text);
        assert_string_equal(text, good[i][1]);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_false(raft_link_read(&(struct raft_link){{0}}, RAFT_LINK_BANDWIDTH, bad[i]));
    }
}

static void the_smallest_bandwidth_wins(void **state)
{
    static const char *const faults[] = {"10mbit", "unlimited", "2mbit", "1gbit"};
    struct raft_link sum = {.quality = {0}};
    (void)state;

    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        const struct raft_link link = read_bandwidth(faults[i]);
        raft_link_combine(&sum, &link);
    }
    assert_int_equal(raft_link_transfer_time(&sum, 250000), 1000000);
}

static void a_queue_is_bounded_and_follows_its_link(void **state)
{
    const struct raft_link thin = read_bandwidth("8kbit");
    const struct raft_link wider = read_bandwidth("80kbit");
    struct raft_link_queue queue = {0};
    raft_time wait;
    (void)state;

    for (raft_time i = 1; i <= 4; i++) {
        assert_true(raft_link_queue_datagram(&queue, &thin, 7, 100, &wait));
        assert_int_equal(wait, i * 100000);
    }
    assert_false(raft_link_queue_datagram(&queue, &thin, 7, 1, &wait));

    assert_int_equal(raft_link_queue_end(&queue, &wider, 100007), 130007);
    assert_int_equal(raft_link_queue_end(&queue, &(struct raft_link){{0}}, 100008), 100008);
}

static void a_late_stream_loses_no_bandwidth_but_a_paused_one_does(void **state)
{
    const struct raft_link thin = read_bandwidth("8kbit");
    struct raft_link_queue queue = {0};
    (void)state;

    assert_int_equal(raft_link_queue_burst(&queue, &thin, 1000, 0, 64), 65000);
    assert_int_equal(raft_link_queue_burst(&queue, &thin, 90000, 65000, 64), 129000);
    assert_int_equal(raft_link_queue_burst(&queue, &thin, 5000000, 129000, 64), 5064000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_link_may_name_all_nodes),
        cmocka_unit_test(test_values_are_read),
        cmocka_unit_test(a_bandwidth_needs_a_unit_of_bits),
        cmocka_unit_test(the_smallest_bandwidth_wins),
        cmocka_unit_test(a_queue_is_bounded_and_follows_its_link),
        cmocka_unit_test(a_late_stream_loses_no_bandwidth_but_a_paused_one_does),
        cmocka_unit_test(test_invalid_values_change_nothing),
        cmocka_unit_test(test_printed_text_can_be_read),
        cmocka_unit_test(test_losses_multiply_and_delays_add),
        cmocka_unit_test(test_links_have_two_sides),
        cmocka_unit_test(test_a_bad_link_is_not_cut),
        cmocka_unit_test(test_the_text_of_a_fault_contains_its_effect),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
