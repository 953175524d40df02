/* SPDX-License-Identifier: MIT
 *
 * Parts of an image that arrive in any order, late, twice or never.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/random.h"
#include "node/snapshot/download.h"

enum { UNIT = RAFT_DOWNLOAD_UNIT };

static void lost_parts_are_requested_first(void **state)
{
    struct raft_download pieces;
    uint64_t offset;
    (void)state;
    raft_download_init(&pieces, 10 * UNIT + 5);
    assert_int_equal(raft_download_request(&pieces, 4 * UNIT + 9, 100, &offset), 4 * UNIT);
    assert_int_equal(offset, 0);
    assert_int_equal(raft_download_request(&pieces, 4 * UNIT, 110, &offset), 4 * UNIT);
    assert_int_equal(offset, 4 * UNIT);
    assert_int_equal(pieces.in_flight, 8);
    assert_true(raft_download_take(&pieces, UNIT));
    assert_false(raft_download_take(&pieces, UNIT));
    assert_int_equal(raft_download_done(&pieces), 0);
    assert_int_equal(raft_download_oldest(&pieces), 100);
    assert_int_equal(raft_download_expire(&pieces, 100, 0), 1);
    assert_int_equal(pieces.in_flight, 4);
    assert_int_equal(raft_download_request(&pieces, 8 * UNIT, 200, &offset), UNIT);
    assert_int_equal(offset, 0);
    assert_int_equal(raft_download_request(&pieces, UNIT, 200, &offset), UNIT);
    assert_int_equal(offset, 2 * UNIT);
    assert_true(raft_download_take(&pieces, 3 * UNIT)); /* the late answer to the first request */
    assert_int_equal(raft_download_request(&pieces, 8 * UNIT, 200, &offset), 2 * UNIT + 5);
    assert_int_equal(offset, 8 * UNIT);
    assert_int_equal(raft_download_request(&pieces, 8 * UNIT, 200, &offset), 0);
    assert_true(raft_download_take(&pieces, 0));
    assert_int_equal(raft_download_done(&pieces), 2 * UNIT);
    assert_int_equal(raft_download_expire(&pieces, 110, 110), 0); /* a later one was answered */
    raft_download_finish(&pieces);
    raft_download_finish(&pieces);
}

static void parts_that_were_not_requested_are_refused(void **state)
{
    struct raft_download pieces;
    uint64_t offset;
    (void)state;
    raft_download_init(&pieces, 3 * UNIT + 1);
    assert_false(raft_download_take(&pieces, 0));
    (void)raft_download_request(&pieces, UNIT, 1, &offset);
    assert_false(raft_download_take(&pieces, UNIT));
    assert_true(raft_download_take(&pieces, 0));
    assert_int_equal(raft_download_unit(&pieces, 2 * UNIT), UNIT);
    assert_int_equal(raft_download_unit(&pieces, 3 * UNIT), 1);
    assert_int_equal(raft_download_unit(&pieces, 1), 0);
    assert_int_equal(raft_download_unit(&pieces, 4 * UNIT), 0);
    assert_int_equal(raft_download_unit(&pieces, UINT64_MAX - UNIT + 1), 0);
    raft_download_finish(&pieces);
}

/* Requests, answers and timeouts in a random order. */
static void every_image_becomes_complete(void **state)
{
    enum { IMAGES = 50, FLIGHT_MAX = 64 };
    struct raft_random random;
    (void)state;
    raft_random_seed(&random, 7);
    for (int image = 0; image < IMAGES; image++) {
        struct raft_download pieces;
        struct {
            uint64_t offset;
            uint32_t bytes;
        } flight[FLIGHT_MAX];
        uint64_t total = 1 + raft_random_below(&random, 300 * UNIT);
        uint32_t count = 0;
        uint64_t taken = 0;
        raft_download_init(&pieces, total);
        for (raft_time now = 1; raft_download_done(&pieces) < total; now++) {
            uint32_t wanted = (uint32_t)(1 + raft_random_below(&random, 5)) * UNIT;
            if (count < FLIGHT_MAX) {
                flight[count].bytes =
                    raft_download_request(&pieces, wanted, now, &flight[count].offset);
                count += flight[count].bytes > 0;
            }
            if (count > 0 && raft_random_below(&random, 3) > 0) {
                uint32_t place = (uint32_t)raft_random_below(&random, count);
                for (uint64_t at = 0; at < flight[place].bytes; at += UNIT) {
                    uint64_t offset = flight[place].offset + at;
                    taken += raft_download_take(&pieces, offset)
                                 ? raft_download_unit(&pieces, offset)
                                 : 0;
                }
                flight[place] = flight[--count];
            }
            if (raft_random_below(&random, 20) == 0) {
                (void)raft_download_expire(&pieces, now - now / 8, 0);
            }
            assert_true(now < 100000);
        }
        assert_int_equal(taken, total);
        assert_int_equal(pieces.in_flight, 0);
        raft_download_finish(&pieces);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lost_parts_are_requested_first),
        cmocka_unit_test(parts_that_were_not_requested_are_refused),
        cmocka_unit_test(every_image_becomes_complete),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
