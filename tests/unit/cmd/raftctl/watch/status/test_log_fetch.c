/* SPDX-License-Identifier: MIT
 *
 * A long log is fetched in parts, and the node may take a snapshot at any time.
 */
#include "state/log_fetch.h"
#include "unit/output_fixture.h"

/* One answer of a node whose log ends at 9. */
struct part {
    int64_t first; /* of the log */
    int64_t from;  /* of the entries in the answer */
    int64_t count;
};

static const struct part *next_part;

/* Replaces the function of raftctl. */
int send_to_node(struct call *call, raft_id id, struct raft_json *request, uint32_t timeout_ms,
                 struct raft_json **answer)
{
    const struct part *part = next_part++;
    (void)call, (void)id, (void)timeout_ms;
    raft_json_free(&request);
    *answer = raft_json_object();
    raft_json_add_integer(*answer, "first", part->first);
    raft_json_add_integer(*answer, "last", 9);
    struct raft_json *entries = raft_json_add_array(*answer, "entries");
    for (int64_t i = 0; i < part->count; i++) {
        raft_json_add_integer(raft_json_add_object(entries, nullptr), "index", part->from + i);
    }
    return EXIT_DONE;
}

static void a_snapshot_leaves_no_hole_and_no_early_end(void **state)
{
    static const struct {
        struct part parts[3];
        int64_t first; /* of the result */
    } rows[] = {{{{1, 1, 3}, {1, 4, 6}}, 1}, {{{1, 1, 3}, {4, 4, 6}}, 1},
                {{{1, 1, 3}, {7, 7, 3}}, 7}, {{{1, 1, 3}, {1, 4, 0}, {7, 7, 3}}, 7},
                {{{1, 1, 0}, {7, 7, 3}}, 7}, {{{1, 1, 3}, {10, 10, 0}}, 10}};
    static struct raft_view view = {.nodes_count = 1,
                                    .nodes = {{.id = 1, .process = RAFT_SHM_PROCESS_UP}}};
    struct call call = {.view = &view};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        next_part = rows[i].parts;
        struct raft_json *entries = log_fetch(&call, 1, &(struct log_range){1, -1});
        assert_int_equal(raft_json_count(entries), 10 - rows[i].first);
        assert_int_equal(raft_json_integer(raft_json_at(entries, 0), "index", 10), rows[i].first);
        raft_json_free(&entries);
    }
    raft_json_free(&call.answer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_snapshot_leaves_no_hole_and_no_early_end)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
