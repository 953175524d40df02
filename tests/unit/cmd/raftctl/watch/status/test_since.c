/* SPDX-License-Identifier: MIT
 *
 * The times at which `logs` and `events` can start.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

#include "status/since.h"

/* 2025-03-01 10:00:00 UTC, which is 12:00 in the zone of this test. */
#define NOW_US (INT64_C(1740823200) * 1000000)

static void each_form_is_read(void **state)
{
    static const struct {
        const char *text;
        int64_t seconds_ago;
    } rows[] = {{"5m", 300},
                {"90", 90},
                {"11:59", 60},
                {"11:59:58", 2},
                {"12:01", 86400 - 60}, /* on the last day of February */
                {"2025-03-01", 12 * 3600},
                {"2025-03-01 11:00", 3600},
                {"2025-03-01T09:00:00Z", 3600},
                {"2025-03-01 09:00:00 +0000", 3600},
                {"2025-03-01 04:00 -05:00", 3600},
                {"09:00 Z", 3600}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        int64_t us = 0;
        assert_true(since_read(rows[i].text, NOW_US, &us));
        assert_int_equal(NOW_US - us, rows[i].seconds_ago * 1000000);
    }
}

static void other_words_are_refused(void **state)
{
    static const char *const texts[] = {"",    "yesterday",  "2:30pm",     "25:00",
                                        "-5m", "2025-13-01", "11:00:00 5", "11:00:00 +"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        int64_t us;
        assert_false(since_read(texts[i], NOW_US, &us));
    }
}

int main(void)
{
    if (setenv("TZ", "EET-2", 1) != 0) {
        return 1;
    }
    tzset();

    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_form_is_read),
        cmocka_unit_test(other_words_are_refused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
