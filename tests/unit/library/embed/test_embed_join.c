/* SPDX-License-Identifier: MIT
 *
 * The members of a cluster, with the interface of raftctl_node.h: nodes join and leave, and the
 * others learn their addresses.
 */
#include <stdatomic.h>

#include "node/kind.h"
#include "server/mailbox.h"
#include "unit/library/embed/join_fixture.h"

static void await_members(struct raftctl_node *node, const char *expected)
{
    char members[128] = "";
    while (strcmp(members, expected) != 0) {
        (void)ask(node);
        assert_true(raftctl_members(node, members, sizeof members) < sizeof members);
    }
}

static void nodes_join_and_leave(void **state)
{
    election_ms = 10000; /* Node 1 stays the leader on a busy machine. */
    struct raftctl_node *nodes[] = {open_node(1), open_node(2), open_node(3)};
    char expected[128];
    (void)state;
    assert_int_equal(raftctl_call(nodes[0], "four", 4, WAIT_MS, nullptr, nullptr), RAFTCTL_NO_ROOM);
    assert_int_equal(raftctl_add(nodes[0], 2, "nowhere"), RAFTCTL_INVALID);
    change(nodes[0], 2, endpoints[1]);
    assert_int_equal(ask(nodes[1]), 4);
    change(nodes[0], 3, endpoints[2]);
    assert_int_equal(ask(nodes[2]), 4);
    change(nodes[0], 3, endpoints[2]); /* once more changes nothing */
    (void)snprintf(expected, sizeof expected, "1=%s 2=%s 3=%s", endpoints[0], endpoints[1],
                   endpoints[2]);
    await_members(nodes[1], expected); /* It was never told where node 3 is. */
    assert_int_equal(raftctl_remove(nodes[1], 3), RAFTCTL_NO_LEADER);
    assert_int_equal(raftctl_add(nodes[1], 3, endpoints[2]), RAFTCTL_NO_LEADER);
    change(nodes[0], 2, nullptr);
    (void)snprintf(expected, sizeof expected, "1=%s 3=%s", endpoints[0], endpoints[2]);
    await_members(nodes[2], expected);
    for (uint32_t i = 0; i < 3; i++) {
        raftctl_close(nodes[i]);
    }
}

/* The buffer has room for the part that was written, so only the node can tell that more follows.
 */
static void a_result_that_was_cut_off_is_an_error_on_each_node(void **state)
{
    election_ms = 10000; /* Node 1 stays the leader on a busy machine. */
    struct raftctl_node *nodes[] = {open_node(1), open_node(2)};
    (void)state;
    change(nodes[0], 2, endpoints[1]);

    for (uint32_t i = 0; i < 2; i++) {
        uint32_t before = ask(nodes[i]);
        char result[64];
        size_t bytes = sizeof result;
        assert_int_equal(raftctl_ask(nodes[i], "flood", 5, WAIT_MS, result, &bytes),
                         RAFTCTL_NO_ROOM);

        bytes = sizeof result;
        assert_int_equal(raftctl_call(nodes[i], "flood", 5, WAIT_MS, result, &bytes),
                         RAFTCTL_NO_ROOM);
        assert_int_equal(bytes, 0);
        assert_int_equal(ask(nodes[i]), before + 5);

        bytes = sizeof result;
        assert_int_equal(raftctl_call(nodes[i], "x", 1, WAIT_MS, result, &bytes), RAFTCTL_OK);
    }

    raftctl_close(nodes[1]);
    raftctl_close(nodes[0]);
}

static void the_last_voter_stays_until_another_node_votes(void **state)
{
    election_ms = 10000; /* Node 1 stays the leader on a busy machine. */
    struct raftctl_node *nodes[] = {open_node(1), nullptr};
    (void)state;
    (void)ask(nodes[0]); /* It leads. */
    assert_int_equal(raftctl_remove(nodes[0], 0), RAFTCTL_OK);
    assert_int_equal(raftctl_remove(nodes[0], 1), RAFTCTL_INVALID);
    change(nodes[0], 2, endpoints[1]);
    assert_int_equal(raftctl_call(nodes[0], "x", 1, WAIT_MS, nullptr, nullptr), RAFTCTL_NO_ROOM);
    assert_int_equal(raftctl_remove(nodes[0], 1), RAFTCTL_BUSY); /* Node 2 has no data yet. */
    nodes[1] = open_node(2);
    change(nodes[0], 1, nullptr);
    (void)ask(nodes[1]); /* It leads alone. */
    raftctl_close(nodes[0]);
    raftctl_close(nodes[1]);
}

static atomic_uint moves;

static void count_move(void *context, int level, const char *text)
{
    (void)context;
    moves +=
        level == RAFT_LINE_NOTICE && strstr(text, "its address in the member list is") != nullptr;
}

static void a_node_warns_if_it_is_listed_at_another_address(void **state)
{
    char expected[128];
    (void)state;
    log_line = count_move;
    struct raftctl_node *node = open_node(1);
    change(node, 1, endpoints[0]);
    raftctl_close(node);
    assert_int_equal(moves, 0);
    memcpy(endpoints[0], endpoints[1], sizeof endpoints[0]);
    node = open_node(1);
    (void)ask(node);
    change(node, 1, endpoints[0]);
    (void)snprintf(expected, sizeof expected, "1=%s", endpoints[0]);
    await_members(node, expected);
    raftctl_close(node);
    assert_int_equal(moves, 1);
}

struct adding {
    struct raftctl_node *node;
    enum raftctl_error error;
};

static void *add_third(void *context)
{
    struct adding *adding = context;
    adding->error = raftctl_add(adding->node, 3, endpoints[2]);
    return nullptr;
}

/* Returns when both nodes vote, and this is committed. */
static void grow_to_two(struct raftctl_node *nodes[2])
{
    struct raft_shm_node record = {0};
    change(nodes[0], 2, endpoints[1]);
    while (raft_config_flags(&record.config, 2) != RAFT_MEMBER_VOTER) {
        (void)ask(nodes[1]);
        raft_server_read_record(nodes[0]->server, &record);
    }
    for (uint32_t i = 0; raftctl_add(nodes[i % 2], 2, endpoints[1]) != RAFTCTL_OK; i++) {
        (void)ask(nodes[0]); /* The leader waits for the commit. On a busy machine it may change. */
    }
}

/* Node 1 goes on as the leader for an election timeout, and cannot commit. */
static void a_change_without_a_commit_is_not_ok(void **state)
{
    char members[256];
    (void)state;
    election_ms = 60000;
    struct raftctl_node *nodes[] = {open_node(1), open_node(2)};
    grow_to_two(nodes);
    raftctl_close(nodes[1]);
    pthread_t thread;
    struct adding first = {.node = nodes[0]};
    assert_int_equal(pthread_create(&thread, nullptr, add_third, &first), 0);
    do {
        assert_true(raftctl_members(nodes[0], members, sizeof members) < sizeof members);
    } while (strstr(members, " 3=") == nullptr);
    assert_int_equal(raftctl_remove(nodes[0], 3), RAFTCTL_BUSY);
    raftctl_close(nodes[0]);
    assert_int_equal(pthread_join(thread, nullptr), 0);
    assert_int_equal(first.error, RAFTCTL_UNKNOWN);
}

static void *move_second(void *context)
{
    struct adding *adding = context;
    adding->error = raftctl_add(adding->node, 2, endpoints[2]);
    return nullptr;
}

static void a_move_without_a_commit_is_not_ok(void **state)
{
    char members[256];
    (void)state;
    election_ms = 60000;
    struct raftctl_node *nodes[] = {open_node(1), open_node(2)};
    grow_to_two(nodes);
    assert_int_equal(raftctl_add(nodes[0], 3, endpoints[0]), RAFTCTL_INVALID); /* Both answer. */
    assert_int_equal(raftctl_add(nodes[0], 3, endpoints[1]), RAFTCTL_INVALID);
    raftctl_close(nodes[1]);
    pthread_t thread;
    struct adding move = {.node = nodes[0]};
    assert_int_equal(pthread_create(&thread, nullptr, move_second, &move), 0);
    do {
        assert_true(raftctl_members(nodes[0], members, sizeof members) < sizeof members);
    } while (strstr(members, endpoints[2]) == nullptr);
    raftctl_close(nodes[0]);
    assert_int_equal(pthread_join(thread, nullptr), 0);
    assert_int_equal(move.error, RAFTCTL_UNKNOWN);
}

static void an_empty_node_follows_a_leader_that_has_moved(void **state)
{
    struct raftctl_node *nodes[] = {open_node(1), nullptr};
    (void)state;
    memcpy(endpoints[0], endpoints[2], sizeof endpoints[0]); /* No node listens there. */
    nodes[1] = open_node(2);
    change(nodes[0], 2, endpoints[1]);
    (void)ask(nodes[1]); /* This fails unless the leader gets its request. */
    raftctl_close(nodes[1]);
    raftctl_close(nodes[0]);
}

static void a_new_id_takes_the_address_of_a_silent_member(void **state)
{
    struct raftctl_node *node = open_node(1);
    (void)state;
    change(node, 2, endpoints[1]);
    change(node, 3, endpoints[1]);
    raftctl_close(node);
}

/* It was heard within the election timeout, but not since the call began. */
static void a_voter_that_has_just_ended_does_not_count(void **state)
{
    struct raftctl_node *nodes[] = {open_node(1), open_node(2)};
    char members[256];
    (void)state;
    grow_to_two(nodes);
    uint32_t leader = (uint32_t)raftctl_status_number(nodes[0], "leader");
    if (leader == 0) {
        leader = 1;
    }
    raftctl_close(nodes[2 - leader]);
    (void)raftctl_remove(nodes[leader - 1], 9); /* Its loop has read the last replies. */
    assert_int_not_equal(raftctl_ask(nodes[leader - 1], "?", 1, 50, nullptr, nullptr),
                         RAFTCTL_NO_ROOM);
    enum raftctl_error error = raftctl_remove(nodes[leader - 1], leader);
    assert_true(error == RAFTCTL_BUSY || error == RAFTCTL_NO_LEADER);
    assert_true(raftctl_members(nodes[leader - 1], members, sizeof members) < sizeof members);
    assert_non_null(strchr(members, ' '));
    raftctl_close(nodes[leader - 1]);
}

static const struct raft_node_kind *native_kind;
static atomic_int early_requests; /* so many are refused, as before a leader's first commit */

static enum raft_refusal refuse_early(struct raft_node *node,
                                      const struct raft_change_request *request, raft_index *index)
{
    if (early_requests > 0) {
        early_requests--;
        return RAFT_REFUSAL_NOT_READY;
    }
    return native_kind->request_change(node, request, index);
}

static void replace_kind(void *context, struct raft_node *node)
{
    static struct raft_node_kind kind;
    (void)context;
    native_kind = node->kind;
    kind = *native_kind;
    kind.request_change = refuse_early;
    node->kind = &kind;
}

/* The second call finds its member in the configuration, but a former leader may have removed it.
 */
static void a_change_waits_for_the_first_commit_of_a_leader(void **state)
{
    struct raftctl_node *node = open_node(1);
    (void)state;
    (void)ask(node);
    assert_int_equal(raft_server_post(node->server, replace_kind, nullptr), RAFT_OK);
    for (int i = 0; i < 2; i++) {
        early_requests = 2;
        assert_int_equal(raftctl_add(node, 2, endpoints[1]), RAFTCTL_OK);
        assert_int_equal(early_requests, 0);
    }
    raftctl_close(node);
}

static int results_count;

static void dispatch_then_close(void *context, enum raftctl_error error, const void *result,
                                size_t bytes)
{
    (void)error, (void)result, (void)bytes;
    if (++results_count == 1) {
        raftctl_dispatch(context);
    } else if (results_count == 2) {
        raftctl_close(context);
        assert_int_equal(results_count, 3);
    }
}

static void a_callback_of_a_nested_dispatch_can_close_the_node(void **state)
{
    struct raftctl_node *node = open_node(1);
    int fd = raftctl_fd(node);
    (void)state;
    (void)ask(node);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(raftctl_submit(node, "x", 1, dispatch_then_close, node), RAFTCTL_OK);
    }
    assert_int_equal(raftctl_call(node, "x", 1, WAIT_MS, nullptr, nullptr), RAFTCTL_NO_ROOM);
    raftctl_dispatch(node);
    assert_int_equal(results_count, 3);
    assert_int_equal(close(fd), -1); /* The node was freed. */
}

static void wait_for_resend(void *barrier, enum raftctl_error error, const void *result,
                            size_t bytes)
{
    (void)error, (void)result, (void)bytes;
    (void)pthread_barrier_wait(barrier);
    (void)pthread_barrier_wait(barrier);
}

static void *dispatch(void *node)
{
    raftctl_dispatch(node);
    return nullptr;
}

static void a_thread_can_send_again_while_its_done_runs_on_another(void **state)
{
    struct raftctl_node *node = open_node(1);
    pthread_barrier_t barrier;
    pthread_t thread;
    const struct raft_embed_request request = {node, wait_for_resend, &barrier, true,
                                               .thread_slot = raft_mailbox_thread_slot()};
    (void)state;
    assert_true(raftctl_fd(node) >= 0);
    (void)ask(node);
    raft_embed_answers_give(&request, RAFTCTL_BUSY, (struct raft_span){"", 0});
    assert_int_equal(pthread_barrier_init(&barrier, nullptr, 2), 0);
    assert_int_equal(pthread_create(&thread, nullptr, dispatch, node), 0);
    (void)pthread_barrier_wait(&barrier);
    enum raftctl_error error = raftctl_call(node, "x", 1, WAIT_MS, nullptr, nullptr);
    (void)pthread_barrier_wait(&barrier);
    assert_int_equal(pthread_join(thread, nullptr), 0);
    assert_int_equal(pthread_barrier_destroy(&barrier), 0);
    raftctl_close(node);
    assert_int_equal(error, RAFTCTL_NO_ROOM); /* It has run. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nodes_join_and_leave, make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(a_result_that_was_cut_off_is_an_error_on_each_node,
                                        make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(the_last_voter_stays_until_another_node_votes,
                                        make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(a_change_without_a_commit_is_not_ok, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(a_voter_that_has_just_ended_does_not_count, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(a_move_without_a_commit_is_not_ok, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(an_empty_node_follows_a_leader_that_has_moved,
                                        make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(a_node_warns_if_it_is_listed_at_another_address,
                                        make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(a_new_id_takes_the_address_of_a_silent_member,
                                        make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(a_change_waits_for_the_first_commit_of_a_leader,
                                        make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(a_callback_of_a_nested_dispatch_can_close_the_node,
                                        make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(a_thread_can_send_again_while_its_done_runs_on_another,
                                        make_directory, remove_nodes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
