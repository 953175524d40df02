/* SPDX-License-Identifier: MIT
 *
 * The limits of raftctl_node.h, and its calls on a node that fails, ends or has no leader.
 */
#include <sys/resource.h>

#include "unit/library/embed/join_fixture.h"

static void results_commands_and_texts_have_limits(void **state)
{
    static const char command[(1026 << 10) + 1];
    struct raftctl_node *node = open_node(1);
    struct raftctl_status status = {.size = sizeof status};
    char text[64];
    uint32_t count = 0;
    size_t bytes = sizeof count - 1;
    (void)state;
    assert_int_equal(raftctl_call(node, "a", 1, WAIT_MS, &count, &bytes), RAFTCTL_NO_ROOM);
    bytes = sizeof count;
    assert_int_equal(raftctl_call(node, command, sizeof command - 1, WAIT_MS, &count, &bytes),
                     RAFTCTL_OK);
    assert_int_equal(raftctl_call(node, command, sizeof command, WAIT_MS, nullptr, nullptr),
                     RAFTCTL_TOO_LARGE);
    assert_int_equal(raftctl_ask(node, command, sizeof command, WAIT_MS, nullptr, nullptr),
                     RAFTCTL_TOO_LARGE);
    assert_int_equal(ask(node), count);
    size_t length = raftctl_members(node, nullptr, 0);
    assert_int_equal(length, strlen("1=") + strlen(endpoints[0]));
    for (size_t room = length; room <= length + 1; room++) {
        assert_int_equal(raftctl_members(node, text, room), length);
        assert_int_equal(strlen(text), room - 1);
    }
    while (status.applied != 3) {
        raftctl_get_status(node, &status);
    }
    assert_true(status.id == 1 && status.leader == 1 && status.term == 1 && status.committed == 3);
    assert_true(raftctl_status_number(node, "term") == 1 && raftctl_status_number(node, "id") == 1);
    assert_int_equal(raftctl_status_number(node, "committed"), 3);
    assert_int_equal(raftctl_status_number(node, "applied"), 3);
    raftctl_close(node);
}

/* Without an answer this call would wait for 49 days. */
static void a_call_ends_when_the_node_fails(void **state)
{
    char folder[128];
    struct raftctl_node *node = open_node(1);
    enum raftctl_error error = RAFTCTL_NO_ROOM;
    (void)state;
    (void)ask(node);
    (void)snprintf(folder, sizeof folder, "%s/n1", directory);
    remove_files(folder);
    while (error == RAFTCTL_NO_ROOM) {
        error = raftctl_call(node, "x", 1, UINT32_MAX, nullptr, nullptr);
    }
    assert_true(error == RAFTCTL_UNKNOWN || error == RAFTCTL_CLOSED || error == RAFTCTL_BUSY);
    raftctl_close(node);
}

static struct {
    pthread_t thread;
    struct raftctl_node *leader;
    uint64_t refused_ms; /* when the first attempt was refused */
    uint64_t added_ms;   /* node 2 knows no leader before this time */
} late;

static void *add_second(void *context)
{
    late.leader = open_node(1);
    (void)ask(late.leader);
    late.added_ms = raft_clock_ms();
    change(late.leader, 2, endpoints[1]);
    return context;
}

/* Refuses the first attempt and starts a leader. The second attempt times out. */
static enum raft_error refuse_once(struct raft_server *server, struct raft_span command,
                                   const struct raft_server_wait *wait,
                                   struct raft_server_reply *reply)
{
    (void)server;
    (void)command;
    *reply = (struct raft_server_reply){.status = RAFT_REPLY_NO_LEADER};
    if (late.refused_ms == 0) {
        late.refused_ms = raft_clock_ms();
        assert_int_equal(pthread_create(&late.thread, nullptr, add_second, nullptr), 0);
        return RAFT_OK;
    }
    assert_int_equal(pthread_join(late.thread, nullptr), 0);
    assert_true(wait->timeout_ms <= WAIT_MS - (late.added_ms - late.refused_ms));
    return RAFT_TIMEOUT;
}

static void the_wait_for_a_leader_uses_up_the_timeout(void **state)
{
    struct raftctl_node *node = open_node(2);
    (void)state;
    assert_int_equal(raft_embed_call(node->server, refuse_once, (struct raft_span){0}, WAIT_MS,
                                     nullptr, nullptr),
                     RAFTCTL_UNKNOWN);
    raftctl_close(node);
    raftctl_close(late.leader);
}

static enum raft_error refuse_and_quit(struct raft_server *server, struct raft_span command,
                                       const struct raft_server_wait *wait,
                                       struct raft_server_reply *reply)
{
    (void)command;
    (void)wait;
    *reply = (struct raft_server_reply){.status = RAFT_REPLY_NO_LEADER};
    raft_server_quit(server);
    return RAFT_OK;
}

static void a_node_ends_while_a_call_waits_for_a_leader(void **state)
{
    struct raftctl_node *node = open_node(2);
    char result[8];
    size_t bytes = sizeof result;
    (void)state;
    assert_int_equal(raft_embed_call(node->server, refuse_and_quit, (struct raft_span){0}, WAIT_MS,
                                     result, &bytes),
                     RAFTCTL_CLOSED);
    assert_int_equal(bytes, 0);
    raftctl_close(node);
}

static void errors_name_the_fields_of_the_program(void **state)
{
    static const struct {
        const char *directory, *members;
        uint32_t heartbeat_ms;
        const char *why;
    } rows[] = {
        {"/tmp", "1=127.0.0.1:1 2=127.0.0.1:2 2=127.0.0.1:3", 0, "members: id: must be unique"},
        {"/tmp", "1=127.0.0.1:x", 0, "members: endpoint: expected HOST:PORT"},
        {"/tmp", "1=127.0.0.1:1", 300,
         "heartbeat_ms: expected more than 0 and less than half the election timeout"},
        {"/dev/null", "1=127.0.0.1:1", 0, "directory: cannot write in /dev/null: Not a directory"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct raftctl_config config = {.size = sizeof config,
                                              .cluster = "errors",
                                              .key_file = "none",
                                              .directory = rows[i].directory,
                                              .members = rows[i].members,
                                              .id = 1,
                                              .heartbeat_ms = rows[i].heartbeat_ms,
                                              .apply = apply,
                                              .query = query,
                                              .snapshot = snapshot,
                                              .restore = restore};
        assert_null(raftctl_open(&config, message, sizeof message));
        assert_memory_equal(message, rows[i].why, strlen(rows[i].why));
    }
}

static void a_lack_of_descriptors_is_an_error(void **state)
{
    struct rlimit former, few;
    int next = dup(0);
    (void)state;
    assert_int_equal(close(next), 0);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &former), 0);
    few = former;
    for (rlim_t more = 0; more < 40; more++) {
        few.rlim_cur = (rlim_t)next + more;
        assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
        struct raftctl_node *node = try_node(1);
        assert_int_equal(setrlimit(RLIMIT_NOFILE, &former), 0);
        assert_true(node != nullptr || strstr(message, "ulimit -n") != nullptr);
        raftctl_close(node);
    }
}

/* What a program may do when its command gets its answer from raftctl_close. */
static void look_around(void *context, enum raftctl_error error, const void *result, size_t bytes)
{
    struct raftctl_node *node = *(struct raftctl_node **)context;
    struct raftctl_status status = {.size = sizeof status};
    char members[128];
    (void)result;
    (void)bytes;
    assert_true(error == RAFTCTL_UNKNOWN || error == RAFTCTL_BUSY || error == RAFTCTL_NO_LEADER);
    raftctl_get_status(node, &status);
    assert_int_equal(status.term, 0);
    assert_int_equal(raftctl_members(node, members, sizeof members), 0);
    assert_int_equal(raftctl_submit(node, "x", 1, nullptr, nullptr), RAFTCTL_CLOSED);
    assert_int_equal(raftctl_remove(node, 1), RAFTCTL_CLOSED);
    *(struct raftctl_node **)context = nullptr;
}

static void a_callback_of_close_may_use_the_node(void **state)
{
    struct raftctl_node *node = open_node(2); /* n2 is no member, so it never has a leader. */
    struct raftctl_node *seen = node;
    (void)state;
    assert_int_equal(raftctl_submit(node, "x", 1, look_around, &seen), RAFTCTL_OK);
    raftctl_close(node);
    assert_null(seen);
}

static void a_node_that_did_not_open_is_invalid(void **state)
{
    char text[64];
    (void)state;
    assert_int_equal(raftctl_call(nullptr, "x", 1, 0, nullptr, nullptr), RAFTCTL_INVALID);
    assert_int_equal(raftctl_ask(nullptr, "x", 1, 0, nullptr, nullptr), RAFTCTL_INVALID);
    assert_int_equal(raftctl_submit(nullptr, "x", 1, nullptr, nullptr), RAFTCTL_INVALID);
    assert_int_equal(raftctl_query(nullptr, "x", 1, nullptr, nullptr), RAFTCTL_INVALID);
    assert_int_equal(raftctl_add(nullptr, 2, "127.0.0.1:1"), RAFTCTL_INVALID);
    assert_int_equal(raftctl_remove(nullptr, 2), RAFTCTL_INVALID);
    assert_int_equal(raftctl_read_keys(nullptr, "key", text, sizeof text), RAFTCTL_INVALID);
    assert_int_equal(raftctl_members(nullptr, text, sizeof text), 0);
    assert_int_equal(raftctl_status_number(nullptr, "id"), 0);
    assert_int_equal(raftctl_fd(nullptr), -1);
    raftctl_dispatch(nullptr);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_lack_of_descriptors_is_an_error, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(a_call_ends_when_the_node_fails, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(results_commands_and_texts_have_limits, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(the_wait_for_a_leader_uses_up_the_timeout, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(a_node_ends_while_a_call_waits_for_a_leader, make_directory,
                                        remove_nodes),
        cmocka_unit_test(a_node_that_did_not_open_is_invalid),
        cmocka_unit_test(errors_name_the_fields_of_the_program),
        cmocka_unit_test_setup_teardown(a_callback_of_close_may_use_the_node, make_directory,
                                        remove_nodes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
