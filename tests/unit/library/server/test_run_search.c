/* SPDX-License-Identifier: MIT
 *
 * The search for the runs of a log, on a node whose terms follow from a formula.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/param.h>

#include <cmocka.h>

#include "node/kind.h"
#include "raft/known.h"
#include "server/run_search.h"

/* Each term has `run_length` entries. */
static struct {
    raft_index run_length;
    raft_index last;
    raft_index stored;    /* the first entry on disk; 0 = the node has no disk */
    raft_index in_memory; /* the first entry whose term is in memory */
} shape;

static raft_term compute_term(raft_index index)
{
    return index > 0 ? (index - 1) / shape.run_length + 1 : 0;
}

static raft_term recall_term(const struct raft_node *node, raft_index index)
{
    (void)node;
    return index >= shape.in_memory ? compute_term(index) : 0;
}

static void fill_status(const struct raft_node *node, struct raft_node_status *status)
{
    (void)node;
    *status = (struct raft_node_status){
        .first = shape.stored,
        .unknown = shape.stored == 0 ? RAFT_KNOWN_STORE : 0,
        .core = {.last = shape.last, .last_term = compute_term(shape.last)}};
}

/* Checks that exactly the runs from this index on are found. Returns the reads from the disk. */
static uint32_t expect_runs_from(raft_index first)
{
    static const struct raft_node_kind kind = {.status = fill_status, .term_at = recall_term};
    const struct raft_node node = {.kind = &kind};
    struct raft_run_search search;
    uint32_t reads = 0;

    raft_run_search_begin(&search, &node);
    for (raft_index index; (index = raft_run_search_continue(&search, &node)) != 0; reads++) {
        assert_in_range(index, shape.stored, shape.in_memory - 1);
        raft_run_search_take(&search, compute_term(index));
    }

    assert_int_equal(search.count, compute_term(shape.last) - compute_term(first) + 1);
    for (uint32_t i = 0; i < search.count; i++) {
        raft_term term = compute_term(shape.last) - i;
        assert_int_equal(search.found[i].term, term);
        assert_int_equal(search.found[i].first, MAX(first, (term - 1) * shape.run_length + 1));
    }
    return reads;
}

static void every_small_log_is_found_as_far_as_memory_and_disk_reach(void **state)
{
    (void)state;
    for (shape.run_length = 1; shape.run_length <= 5; shape.run_length++) {
        for (shape.last = 1; shape.last <= 12; shape.last++) {
            for (shape.in_memory = 1; shape.in_memory <= shape.last; shape.in_memory++) {
                for (shape.stored = 0; shape.stored <= shape.last; shape.stored++) {
                    raft_index on_disk = shape.stored != 0 ? shape.stored : shape.last;
                    (void)expect_runs_from(MIN(on_disk, shape.in_memory));
                }
            }
        }
    }
}

static void a_million_entries_on_disk_take_a_few_reads_for_each_run(void **state)
{
    (void)state;
    shape.run_length = 300000;
    shape.last = shape.in_memory = 1000000;
    shape.stored = 1;
    assert_in_range(expect_runs_from(1), 1, 4 * 20);
}

static void only_the_newest_of_many_runs_are_found(void **state)
{
    (void)state;
    shape.run_length = 2;
    shape.last = 1000;
    shape.stored = shape.in_memory = 1;
    assert_int_equal(expect_runs_from(1001 - 2 * RAFT_RUN_SEARCH_MAX), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_small_log_is_found_as_far_as_memory_and_disk_reach),
        cmocka_unit_test(a_million_entries_on_disk_take_a_few_reads_for_each_run),
        cmocka_unit_test(only_the_newest_of_many_runs_are_found),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
