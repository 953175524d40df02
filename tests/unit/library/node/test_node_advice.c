/* SPDX-License-Identifier: MIT
 *
 * The advice of a waiting node. tests/soak/systems/restores runs the commands that it names.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/advice.h"

static const struct raft_advice_node usual = {.host = RAFT_ADVICE_RAFTNODE,
                                              .id = 4,
                                              .folder = "/data",
                                              .spec = "/cluster.json",
                                              .endpoint = "db4:9100",
                                              .lacks_vote = true};

static bool says(const struct raft_advice_node *node, enum raft_wait_kind kind, const char *part)
{
    char text[RAFT_ADVICE_TEXT];
    raft_node_advice(&(struct raft_node_wait){kind, 3}, node, text);
    assert_in_range(strlen(text), 1, RAFT_ADVICE_TEXT - 2);
    return strstr(text, part) != nullptr;
}

static void each_advice_is_complete_with_a_long_path(void **state)
{
    char path[160] = "";
    struct raft_advice_node node = usual;
    (void)state;
    node.folder = node.spec = memset(path, 'x', sizeof path - 1);
    for (node.host = RAFT_ADVICE_EMBEDDED; node.host <= RAFT_ADVICE_CONFIG; node.host++) {
        for (enum raft_wait_kind kind = RAFT_WAIT_LISTENS; kind <= RAFT_WAIT_UNUSABLE; kind++) {
            assert_false(says(&node, kind, "$") || says(&node, kind, "FOLDER"));
        }
    }
}

static void each_wait_that_may_need_a_restore_names_it(void **state)
{
    static const enum raft_wait_kind kinds[] = {RAFT_WAIT_LEADER, RAFT_WAIT_VOTERS, RAFT_WAIT_COPY,
                                                RAFT_WAIT_ABSENT, RAFT_WAIT_SILENT, RAFT_WAIT_AHEAD,
                                                RAFT_WAIT_BACKUP};
    struct raft_advice_node embedded = usual;
    (void)state;
    embedded.host = RAFT_ADVICE_EMBEDDED;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        assert_true(says(&usual, kinds[i], "--spec /cluster.json --id 4 --data /data --recover"));
        assert_true(says(&embedded, kinds[i], "raftnode --id 4 --data /data/log --recover"));
    }
    assert_true(says(&usual, RAFT_WAIT_EMPTY, "`raftctl member add n4 db4:9100`"));
}

static void a_node_offers_to_vouch_only_for_its_own_folder(void **state)
{
    struct raft_advice_node node = usual;
    (void)state;
    assert_true(says(&node, RAFT_WAIT_ABSENT, "`touch /data/trust_once`"));
    assert_false(says(&node, RAFT_WAIT_AHEAD, "trust_once"));
    node.lacks_vote = false;
    assert_false(says(&node, RAFT_WAIT_ABSENT, "trust_once"));
}

static void a_path_is_quoted_and_never_cut(void **state)
{
    char path[RAFT_ADVICE_TEXT] = "";
    struct raft_advice_node node = usual;
    (void)state;
    node.folder = "/a $n; b";
    assert_true(says(&node, RAFT_WAIT_YIELDED, "`rm '/a $n; b'/other_history`"));
    node.folder = "/a\r\n";
    assert_true(says(&node, RAFT_WAIT_YIELDED, "`rm $'/a\\"));
    node.folder = memset(path, 'x', sizeof path - 1);
    assert_true(says(&node, RAFT_WAIT_YIELDED, "`rm FOLDER/other_history`"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_advice_is_complete_with_a_long_path),
        cmocka_unit_test(each_wait_that_may_need_a_restore_names_it),
        cmocka_unit_test(a_node_offers_to_vouch_only_for_its_own_folder),
        cmocka_unit_test(a_path_is_quoted_and_never_cut),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
