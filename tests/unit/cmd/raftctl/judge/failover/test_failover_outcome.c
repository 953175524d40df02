/* SPDX-License-Identifier: MIT */
/* How a round of `bench failover` ends. Each round begins at 1000, with a timeout of 100. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "failover/outcome.h"

#define ENDS(ending, ...)                                                                          \
    assert_int_equal(failover_classify(&(struct failover_sight){                                   \
                         .begun = 1000, .election_timeout = 100, __VA_ARGS__}),                    \
                     FAILOVER_##ending)

static void a_failover_ends_with_the_next_write(void **state)
{
    (void)state;
    ENDS(NOT_ENDED, .now = 1200, .can_write = true, .has_new_leader = true);
    ENDS(ENDS_TIMED, .now = 1200, .can_write = true, .has_new_leader = true,
         .has_next_write = true);
    ENDS(ENDS_TIMED, .now = 1200, .has_new_leader = true, .lacks_majority = true);
    ENDS(ENDS_WITHOUT_MAJORITY, .now = 1001, .lacks_majority = true);
}

static void a_leader_is_kept_only_if_it_works_to_the_end(void **state)
{
    (void)state;
    ENDS(NOT_ENDED, .now = 1400, .has_old_leader = true);
    ENDS(ENDS_WITH_OLD_LEADER, .now = 1401, .has_old_leader = true);
    ENDS(NOT_ENDED, .now = 1800, .has_old_leader = true, .can_write = true, .last_write = 1600);
    ENDS(ENDS_WITH_OLD_LEADER, .now = 1800, .has_old_leader = true, .can_write = true,
         .last_write = 1601);
    ENDS(NOT_ENDED, .now = 9000, .has_old_leader = true, .impairs_links = true);
    ENDS(ENDS_WITH_OLD_LEADER, .now = 9000, .has_old_leader = true, .impairs_links = true,
         .is_out_of_time = true);
    ENDS(ENDS_TIMED, .now = 1100, .has_old_leader = true, .is_out_of_time = true);
}

static void writes_of_another_node_prove_a_leader_unless_a_disk_was_hit(void **state)
{
    (void)state;
    ENDS(ENDS_TIMED, .now = 2000, .is_out_of_time = true, .can_write = true, .last_write = 1990,
         .has_next_write = true);
    ENDS(ENDS_WRITING, .now = 2000, .is_out_of_time = true, .can_write = true, .last_write = 1990,
         .has_next_write = true, .hits_disk = true);
    ENDS(ENDS_TIMED, .now = 2000, .is_out_of_time = true, .can_write = true, .last_write = 1500);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failover_ends_with_the_next_write),
        cmocka_unit_test(a_leader_is_kept_only_if_it_works_to_the_end),
        cmocka_unit_test(writes_of_another_node_prove_a_leader_unless_a_disk_was_hit),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
