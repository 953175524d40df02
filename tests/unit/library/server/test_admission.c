/* SPDX-License-Identifier: MIT
 *
 * The admission of updates, in front of a simulated link that commits them in order.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>

#include <cmocka.h>

#include "server/http/admission.h"

enum { TARGET_MS = 600, BYTES = 100000, RUN_MS = 20000, OPEN_MAX = 1024 };

struct link {
    struct raft_admission admission;
    struct raft_admitted open[OPEN_MAX]; /* a ring */
    uint64_t taken;
    uint64_t committed;
    uint64_t sent_ms; /* of the oldest open update */
    uint64_t now_ms;
};

/* Offers an update each millisecond; each takes the link for cost_ms. Returns the longest time
 * until a commit. */
static uint64_t overload(struct link *link, uint64_t cost_ms)
{
    uint64_t longest_ms = 0;
    for (uint64_t end = link->now_ms + RUN_MS; link->now_ms < end; link->now_ms++) {
        if (raft_admission_judge(&link->admission, BYTES, 0) == RAFT_ADMISSION_TAKE) {
            link->open[link->taken++ % OPEN_MAX] =
                raft_admission_begin(&link->admission, BYTES, link->now_ms);
        }
        assert_in_range(link->taken - link->committed, 1, OPEN_MAX); /* The link is never idle. */
        if (++link->sent_ms >= cost_ms) {
            struct raft_admitted *oldest = &link->open[link->committed++ % OPEN_MAX];
            longest_ms = MAX(longest_ms, link->now_ms - oldest->began_ms);
            raft_admission_end(oldest, true, link->now_ms);
            link->sent_ms = 0;
        }
    }
    return longest_ms;
}

static void the_window_follows_the_speed_of_the_link(void **state)
{
    static const uint64_t costs_ms[] = {40, 4, 100};
    static struct link link = {.admission.target_ms = TARGET_MS};
    (void)state;
    assert_in_range(overload(&link, 40), TARGET_MS / 2, TARGET_MS + 2 * 40);
    for (size_t i = 0; i < sizeof costs_ms / sizeof costs_ms[0]; i++) {
        (void)overload(&link, costs_ms[i]); /* These were admitted at the former speed. */
        assert_in_range(overload(&link, costs_ms[i]), TARGET_MS / 2, TARGET_MS + 2 * costs_ms[i]);
    }
}

static void a_burst_waits_until_the_speed_is_known(void **state)
{
    struct raft_admission admission = {.target_ms = TARGET_MS};
    struct raft_admitted open[4];
    (void)state;
    for (uint64_t round = 0; round < 3; round++) { /* A pause forgets both fast and slow. */
        bool is_slow = round == 1;
        uint64_t began_ms = round * RUN_MS;
        uint64_t ended_ms = began_ms + (is_slow ? TARGET_MS : 1);
        for (size_t i = 0; i < 4; i++) {
            open[i] = raft_admission_begin(&admission, BYTES, began_ms);
        }
        assert_int_equal(raft_admission_judge(&admission, BYTES, 0), RAFT_ADMISSION_WAIT);
        assert_int_equal(raft_admission_judge(&admission, BYTES, TARGET_MS), RAFT_ADMISSION_REFUSE);
        raft_admission_end(&open[0], true, ended_ms);
        assert_int_equal(raft_admission_judge(&admission, BYTES, 0),
                         is_slow ? RAFT_ADMISSION_REFUSE : RAFT_ADMISSION_TAKE);
        for (size_t i = 1; i < 4; i++) {
            raft_admission_end(&open[i], true, ended_ms);
        }
    }
}

static void commits_that_are_well_in_time_cause_no_refusal(void **state)
{
    struct raft_admission admission = {.target_ms = TARGET_MS};
    struct raft_admitted open[4];
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        open[i] = raft_admission_begin(&admission, BYTES, 0);
    }
    raft_admission_end(&open[0], true, 2 * TARGET_MS / 3);
    assert_int_equal(raft_admission_judge(&admission, BYTES, 0), RAFT_ADMISSION_WAIT);
}

static void a_slow_burst_that_is_over_causes_no_refusal(void **state)
{
    struct raft_admission admission = {.target_ms = TARGET_MS};
    struct raft_admitted slow = raft_admission_begin(&admission, BYTES, 0);
    (void)state;
    raft_admission_end(&slow, true, TARGET_MS);
    for (size_t i = 0; i < 4; i++) {
        (void)raft_admission_begin(&admission, BYTES, TARGET_MS + 1);
    }
    assert_int_equal(raft_admission_judge(&admission, BYTES, 0), RAFT_ADMISSION_WAIT);
}

static void small_updates_pass_a_full_window_up_to_a_limit(void **state)
{
    struct raft_admission admission = {.target_ms = TARGET_MS};
    struct raft_admitted small = {.admission = nullptr};
    unsigned count = 0;
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        (void)raft_admission_begin(&admission, BYTES, 0);
    }
    for (; raft_admission_judge(&admission, 1024, 0) == RAFT_ADMISSION_TAKE; count++) {
        small = raft_admission_begin(&admission, 1024, 0);
    }
    assert_int_equal(count, 64);
    raft_admission_end(&small, false, 1);
    assert_int_equal(raft_admission_judge(&admission, 1024, 0), RAFT_ADMISSION_TAKE);
    assert_int_equal(raft_admission_judge(&admission, BYTES, 0), RAFT_ADMISSION_WAIT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_window_follows_the_speed_of_the_link),
        cmocka_unit_test(small_updates_pass_a_full_window_up_to_a_limit),
        cmocka_unit_test(a_burst_waits_until_the_speed_is_known),
        cmocka_unit_test(commits_that_are_well_in_time_cause_no_refusal),
        cmocka_unit_test(a_slow_burst_that_is_over_causes_no_refusal),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
