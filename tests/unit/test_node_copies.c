/* SPDX-License-Identifier: MIT
 *
 * When data folders that may be older copies may elect a leader, and a label that cannot be stored.
 */
#include "log/origin.h"
#include "node/internal.h"
#include "unit/node_stamps_fixture.h"

/* The folder is r (registered), c (a copy) or e (emptied). */
static void hear(raft_id from, char letter, struct raft_state state)
{
    uint64_t folder = raft_folder_derive(OURS, from);
    folder = letter == 'r' ? folder : letter == 'c' ? raft_folder_of_copy(folder, 7) : ~folder;
    state.known = OWN_PROCESS;
    deliver(from, (struct raft_stamp){.founding = OURS, .folder = folder}, as_state(state));
}

/* One letter for the folder of each node; - is a silent one. */
static void begin_with(const char *folders, struct raft_node_options options)
{
    options.founded = OURS;
    begin((uint32_t)strlen(folders), options);
    raft_node_step(raft_native_of(f->node), &(struct raft_event){.type = RAFT_EVENT_TIME});
    for (raft_id id = 2; id <= strlen(folders) && folders[id - 1] != '-'; id++) {
        hear(id, folders[id - 1], (struct raft_state){.commit = 0});
    }
}

static bool needs_all(void)
{
    return raft_node_copies_need_all(raft_native_of(f->node));
}

static void copies_vote_if_all_nodes_answer_and_a_majority_has_data(void **state)
{
    static const struct {
        const char *folders;
        bool needs_all;
    } rows[] = {{"rrr", false}, {"rrc", false},   {"rcc", true},    {"rce", true},
                {"rc-", false}, {"ree", false},   {"rcee", false},  {"rcce", true},
                {"rrce", true}, {"rrrcc", false}, {"rceee", false}, {"rccee", true}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin_with(rows[i].folders, (struct raft_node_options){.founded = OURS});
        assert_int_equal(needs_all(), rows[i].needs_all);
    }
}

static raft_index read_commit_of_others(void)
{
    struct raft_state sent = {.commit = 0};
    raft_node_later_describe(raft_native_of(f->node), &sent);
    return sent.commit_of_others;
}

/* n4 is known, but no member by this empty log. */
static void copies_do_not_vote_while_a_later_node_may_have_more(void **state)
{
    struct raft_node_options options = {.founded = OURS};
    (void)state;
    assert_true(raft_config_set(&options.others, 4, RAFT_MEMBER_LEARNER));
    begin_with("rcc", options);
    assert_false(needs_all());
    assert_int_equal(read_commit_of_others(), RAFT_INDEX_MAX);
    for (raft_index commit = 2; commit-- > 0;) {
        hear(4, 'c', (struct raft_state){.commit = commit});
        assert_int_equal(needs_all(), commit == 0);
        assert_int_equal(read_commit_of_others(), commit);
    }
    for (raft_index commit = 2; commit-- > 0;) {
        hear(3, 'c', (struct raft_state){.commit_of_others = commit});
        assert_int_equal(needs_all(), commit == 0);
    }
    raft_node_advance(f->node, 2 * T - 1);
    assert_true(needs_all());
    raft_node_advance(f->node, 2 * T); /* The answer of n4 is too old. */
    assert_false(needs_all());
}

static void note_failure(void *context, enum raft_error error, const char *why)
{
    (void)context, (void)why;
    assert_int_equal(error, RAFT_IO); /* RAFT_CORRUPT would mean lost writes. */
    f->done_calls++;
}

static void a_founding_is_stored_again_after_a_full_disk_only(void **state)
{
    (void)state;
    for (int is_full = 0; is_full < 2; is_full++) {
        begin(3, (struct raft_node_options){.founded = 0});
        struct raft_native *node = raft_native_of(f->node);
        f->observer.failed = note_failure;
        raft_log_memory_fail(f->log, is_full ? RAFT_FULL : RAFT_IO);
        assert_false(raft_node_store_founding(node, OURS));
        raft_log_memory_fail(f->log, RAFT_OK);
        raft_node_advance(f->node, T - 1);
        assert_false(raft_node_store_founding(node, OURS));
        raft_node_advance(f->node, T);
        assert_int_equal(raft_node_store_founding(node, OURS), is_full);
        assert_int_equal(raft_node_founding(f->node), is_full ? OURS : 0);
        assert_int_equal(f->done_calls, !is_full);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(copies_vote_if_all_nodes_answer_and_a_majority_has_data),
        cmocka_unit_test(copies_do_not_vote_while_a_later_node_may_have_more),
        cmocka_unit_test(a_founding_is_stored_again_after_a_full_disk_only),
    };
    return cmocka_run_group_tests(tests, NULL, end);
}
