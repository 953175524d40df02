/* SPDX-License-Identifier: MIT
 *
 * Logs as runs of terms: how they are completed from other logs, and where they conflict.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "view/runs.h"

static struct raft_view view;

/* Each digit is the term of one entry; 0 is an unknown one. */
static struct raft_runs parse(const char *terms)
{
    struct raft_runs runs = {.count = 0};
    for (size_t i = 0; terms[i] != '\0'; i++) {
        raft_runs_append(&runs, i + 1, (raft_term)(terms[i] - '0'));
    }
    return runs;
}

/* The leader is in term 5. */
static int set_up(void **state)
{
    (void)state;
    view = (struct raft_view){.leader = 1, .nodes_count = 1};
    view.nodes[0] = (struct raft_view_node){.id = 1, .has_record = true, .node.term = 5};
    return 0;
}

static void expect_conflict(const char *own, const char *leader, const char *wanted)
{
    const struct raft_runs runs = parse(own);
    const struct raft_runs leader_runs = parse(leader);
    const struct raft_conflict conflict = raft_runs_compare(&view, &runs, &leader_runs);
    char text[RAFT_CONFLICT_TEXT];
    raft_conflict_text(&conflict, text);
    assert_string_equal(text, wanted);
}

static void a_conflict_is_counted_from_the_first_entry_that_differs(void **state)
{
    (void)state;
    expect_conflict("1155", "1155", "");
    expect_conflict("11", "1155", "2 missing");
    expect_conflict("", "15", "2 missing");
    expect_conflict("111", "11555", "entry 3 conflicts, 3 missing");
    expect_conflict("1122344", "1135", "entries 3-7 conflict, 2 missing");
    expect_conflict("22", "15", "entries 1-2 conflict, 2 missing");
}

static void entries_beyond_the_leader_conflict_only_if_their_term_is_older(void **state)
{
    (void)state;
    expect_conflict("1144", "11", "entries 3-4 conflict");
    expect_conflict("1555", "15", "");   /* The leader was read earlier. */
    expect_conflict("1166", "1155", ""); /* It has been replaced meanwhile. */

    view.nodes[0].node.unknown = RAFT_KNOWN_INVARIANTS;
    expect_conflict("1144", "11", "");
}

static void nothing_is_claimed_about_unknown_terms(void **state)
{
    (void)state;
    expect_conflict("1122", "000055", "2 missing");
    expect_conflict("0000", "115555", "2 missing");
    expect_conflict("0002", "115555", "at least 1 entry conflicts");
    expect_conflict("11222", "000555", "at least 2 entries conflict");
}

static void expect_inherited(const char *own, const char *other, const char *wanted)
{
    struct raft_runs runs = parse(own);
    const struct raft_runs other_runs = parse(other);
    char terms[32] = "";

    assert_int_equal(raft_runs_inherit(&runs, &other_runs), strcmp(own, wanted) != 0);
    for (raft_index index = 1; index <= runs.last; index++) {
        terms[index - 1] = (char)('0' + raft_runs_term(&runs, index));
    }
    assert_string_equal(terms, wanted);
}

static void a_log_begins_like_any_log_with_an_entry_of_its_oldest_known_term(void **state)
{
    (void)state;
    expect_inherited("0000002", "1122", "1122222");
    expect_inherited("002", "112233", "112");
    expect_inherited("000244", "112233", "112244");
    expect_inherited("00002", "0122", "01222");
    expect_inherited("0003", "1122", "0003");
    expect_inherited("02", "1122", "02"); /* These two logs violate Log Matching. */
}

static void the_oldest_of_too_many_runs_become_unknown(void **state)
{
    struct raft_runs runs = {.count = 0};
    (void)state;
    for (raft_index index = 1; index <= RAFT_RUNS_MAX + 2; index++) {
        raft_runs_append(&runs, index, index);
    }
    assert_int_equal(raft_runs_term(&runs, 2), 0);
    assert_int_equal(raft_runs_term(&runs, 3), 3);
    assert_int_equal(raft_runs_term(&runs, RAFT_RUNS_MAX + 3), 0);
}

static void runs_that_do_not_ascend_are_unknown(void **state)
{
    static const char text[] =
        "{\"last\":9,\"runs\":[{\"first\":5,\"term\":1},{\"first\":5,\"term\":2}]}";
    struct raft_json *answer = nullptr;
    struct raft_runs runs;
    char why[128];
    (void)state;

    assert_int_equal(raft_json_parse(text, strlen(text), &answer, why, sizeof why), RAFT_OK);
    raft_runs_read(&runs, answer);
    raft_json_free(&answer);
    assert_true(runs.last == 9 && runs.count == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_conflict_is_counted_from_the_first_entry_that_differs, set_up),
        cmocka_unit_test_setup(entries_beyond_the_leader_conflict_only_if_their_term_is_older,
                               set_up),
        cmocka_unit_test_setup(nothing_is_claimed_about_unknown_terms, set_up),
        cmocka_unit_test(a_log_begins_like_any_log_with_an_entry_of_its_oldest_known_term),
        cmocka_unit_test(the_oldest_of_too_many_runs_become_unknown),
        cmocka_unit_test(runs_that_do_not_ascend_are_unknown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
