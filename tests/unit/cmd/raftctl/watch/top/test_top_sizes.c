/* SPDX-License-Identifier: MIT
 *
 * Frames of the dashboard in three sizes with 1 to 31 nodes: running, frozen, and with a partition.
 */
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

static const struct {
    int width;
    int height;
} sizes[] = {{60, 14}, {80, 24}, {140, 40}};

static const uint32_t counts[] = {1, 5, 9, 31};

enum { SIZES = sizeof sizes / sizeof sizes[0], COUNTS = sizeof counts / sizeof counts[0] };

/* Compares the frame of each size with golden/top_KIND_COUNT_SIZE.txt. */
static void check_sizes(const char *kind, uint32_t count)
{
    for (size_t i = 0; i < SIZES; i++) {
        char name[64];
        snprintf(name, sizeof name, "top_%s%u_%dx%d", kind, count, sizes[i].width, sizes[i].height);
        tf_update();
        tf_golden(name, sizes[i].width, sizes[i].height);
    }
}

static void test_running(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNTS; i++) {
        tf_begin(counts[i]);
        tf_history();
        tf_checks();
        check_sizes("running", counts[i]);
    }
}

static void test_frozen(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNTS; i++) {
        tf_begin(counts[i]);
        tf_history();
        tf_checks();
        tf_freeze();
        check_sizes("frozen", counts[i]);
    }
}

/* n1 and n2 are cut off. */
static void test_partition(void **state)
{
    (void)state;
    for (size_t i = 1; i < COUNTS; i++) {
        tf_begin(counts[i]);
        tf_history();
        tf_checks();
        raft_id minority = 2;
        uint64_t fault = 0;
        for (raft_id id = 1; id <= minority; id++) {
            for (raft_id other = minority + 1; other <= counts[i]; other++) {
                tf_cut(id, other, ++fault);
            }
            tf_lose_leader(id);
        }
        check_sizes("partition", counts[i]);
    }
}

static int finish(void **state)
{
    (void)state;
    top_frame_finish(&tf_frame);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_running),
        cmocka_unit_test(test_frozen),
        cmocka_unit_test(test_partition),
    };
    return cmocka_run_group_tests(tests, nullptr, finish);
}
