/* SPDX-License-Identifier: MIT
 *
 * With founds_late, a history without a founding must not mix with the founded one.
 */
#include "unit/library/node/node_stamps_fixture.h"

enum { LATE = 0xc0000, OTHER_FOLDER = 0xf3 }; /* LATE was added to a log, so its term is 0. */

static bool is_refused(raft_id from, struct raft_stamp stamp, struct raft_packet packet)
{
    deliver(from, stamp, packet);
    return reports[RAFT_WAIT_FOREIGN] > 0;
}

static void a_founded_node_refuses_the_commits_of_an_emptied_leader(void **state)
{
    const uint64_t named = raft_folder_derive(OURS, 3);
    const struct {
        raft_id from;
        struct raft_stamp stamp;
        struct raft_packet packet;
        bool is_refused;
    } rows[] = {
        {3, {.folder = OTHER_FOLDER}, make_append(2, 1), true},
        {4, {.folder = OTHER_FOLDER}, make_append(2, 1), true},
        {3, {.folder = OTHER_FOLDER}, make_append(2, 0), false},
        {3, {.folder = OTHER_FOLDER}, make_vote(2, 1), false},
        {3, {.folder = named}, make_append(2, 1), false}, /* It has only missed the founding. */
        {3, stamp_of(3, OURS), make_append(2, 1), false},
    };
    (void)state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(3, (struct raft_node_options){.founded = OURS, .founds_late = true});
        deliver(2, stamp_of(2, OURS), make_append(1, 1));
        assert_int_equal(is_refused(rows[i].from, rows[i].stamp, rows[i].packet),
                         rows[i].is_refused);
    }
}

static void a_node_without_a_founding_refuses_what_does_not_fit_its_log(void **state)
{
    const struct raft_stamp named = {OTHER_FOLDER, LATE, true, .expects = FOLDER};
    const struct raft_stamp unnamed = {OTHER_FOLDER, LATE, true, .expects = 0xf4};
    const struct raft_stamp unsettled = {OTHER_FOLDER, LATE, false, .expects = 0xf4};
    struct raft_packet shorter = make_vote(2, 1);
    shorter.message.vote.last_index = 0;
    const struct {
        raft_index commit; /* The node has one entry, of term 1. */
        struct raft_stamp stamp;
        struct raft_packet packet;
        bool is_refused;
    } rows[] = {
        {1, named, make_vote(2, 1), false},
        {1, named, make_vote(2, 0), true},
        {1, named, shorter, true},
        {1, named, make_append(2, 1), false},
        {1, unnamed, make_append(2, 1), true},
        {0, unnamed, make_append(2, 1), false},
        {0, unnamed, make_vote(2, 1), true},
        {1, unsettled, make_vote(2, 1), false},
    };
    (void)state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(3, (struct raft_node_options){.founds_late = true});
        deliver(2, (struct raft_stamp){.folder = 0xf2}, make_append(1, rows[i].commit));
        assert_int_equal(read_status().last, 1);
        assert_int_equal(is_refused(3, rows[i].stamp, rows[i].packet), rows[i].is_refused);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_founded_node_refuses_the_commits_of_an_emptied_leader),
        cmocka_unit_test(a_node_without_a_founding_refuses_what_does_not_fit_its_log),
    };
    return cmocka_run_group_tests(tests, nullptr, end);
}
