/* SPDX-License-Identifier: MIT
 *
 * The members of a cluster, with the interface of raftctl_node.h: nodes join and leave, and the
 * others learn their addresses.
 */
#include <sys/resource.h>

#include "base/clock.h"
#include "embed/internal.h"
#include "server/mailbox.h"
#include "unit/embed_fixture.h"

enum { WAIT_MS = 60000 };

static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    uint32_t *count = context;
    (void)index;
    (void)command;
    *count += (uint32_t)bytes;
    assert_int_equal(raftctl_write(result, count, sizeof *count), RAFTCTL_OK);
}

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    (void)question;
    (void)bytes;
    assert_int_equal(raftctl_write(answer, context, sizeof(uint32_t)), RAFTCTL_OK);
}

static void snapshot(void *context, struct raftctl_output *image)
{
    query(context, NULL, 0, image);
}

static int restore(void *context, const void *image, size_t bytes)
{
    assert_int_equal(bytes, sizeof(uint32_t));
    memcpy(context, image, bytes);
    return 0;
}

static uint32_t election_ms;

/* Starts a node that knows itself and node 1. */
static struct raftctl_node *try_node(uint32_t id)
{
    static uint32_t counts[4];
    char members[128], folder[128];
    struct raftctl_config config = {.size = sizeof config,
                                    .cluster = "join",
                                    .directory = folder,
                                    .members = members,
                                    .id = id,
                                    .joins = id != 1,
                                    .election_ms = election_ms,
                                    .context = &counts[id],
                                    .apply = apply,
                                    .query = query,
                                    .snapshot = snapshot,
                                    .restore = restore};
    (void)snprintf(folder, sizeof folder, "%s/n%u", directory, id);
    (void)snprintf(members, sizeof members, "1=%s %u=%s", endpoints[0], id, endpoints[id - 1]);
    members[id == 1 ? strcspn(members, " ") : strlen(members)] = '\0';
    return raftctl_open(&config, message, sizeof message);
}

static struct raftctl_node *open_node(uint32_t id)
{
    struct raftctl_node *node = try_node(id);
    if (node == NULL) {
        fail_msg("%s", message);
    }
    return node;
}

static uint32_t ask(struct raftctl_node *node)
{
    uint32_t count = 0;
    size_t bytes = sizeof count;
    assert_int_equal(raftctl_ask(node, "?", 1, WAIT_MS, &count, &bytes), RAFTCTL_OK);
    return count;
}

/* One change must end before the next can begin. Without an address: removes the node. */
static void change(struct raftctl_node *leader, uint32_t id, const char *address)
{
    enum raftctl_error error = RAFTCTL_BUSY;
    while (error == RAFTCTL_BUSY || error == RAFTCTL_UNKNOWN) {
        (void)ask(leader);
        error = address != NULL ? raftctl_add(leader, id, address) : raftctl_remove(leader, id);
    }
    assert_int_equal(error, RAFTCTL_OK);
}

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
    struct raftctl_node *nodes[] = {open_node(1), open_node(2), open_node(3)};
    char expected[128];
    (void)state;
    assert_int_equal(raftctl_call(nodes[0], "four", 4, WAIT_MS, NULL, NULL), RAFTCTL_NO_ROOM);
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
    change(nodes[0], 2, NULL);
    (void)snprintf(expected, sizeof expected, "1=%s 3=%s", endpoints[0], endpoints[2]);
    await_members(nodes[2], expected);
    for (uint32_t i = 0; i < 3; i++) {
        raftctl_close(nodes[i]);
    }
}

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
    assert_int_equal(raftctl_call(node, command, sizeof command, WAIT_MS, NULL, NULL),
                     RAFTCTL_TOO_LARGE);
    assert_int_equal(raftctl_ask(node, command, sizeof command, WAIT_MS, NULL, NULL),
                     RAFTCTL_TOO_LARGE);
    assert_int_equal(ask(node), count);
    size_t length = raftctl_members(node, NULL, 0);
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

static void the_last_voter_stays_until_another_node_votes(void **state)
{
    struct raftctl_node *nodes[] = {open_node(1), NULL};
    (void)state;
    (void)ask(nodes[0]); /* It leads. */
    assert_int_equal(raftctl_remove(nodes[0], 1), RAFTCTL_INVALID);
    change(nodes[0], 2, endpoints[1]);
    assert_int_equal(raftctl_call(nodes[0], "x", 1, WAIT_MS, NULL, NULL), RAFTCTL_NO_ROOM);
    assert_int_equal(raftctl_remove(nodes[0], 1), RAFTCTL_BUSY); /* Node 2 has no data yet. */
    nodes[1] = open_node(2);
    change(nodes[0], 1, NULL);
    (void)ask(nodes[1]); /* It leads alone. */
    raftctl_close(nodes[0]);
    raftctl_close(nodes[1]);
}

struct adding {
    struct raftctl_node *node;
    enum raftctl_error error;
};

static void *add_third(void *context)
{
    struct adding *adding = context;
    adding->error = raftctl_add(adding->node, 3, endpoints[2]);
    return NULL;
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
    assert_int_equal(pthread_create(&thread, NULL, add_third, &first), 0);
    do {
        assert_true(raftctl_members(nodes[0], members, sizeof members) < sizeof members);
    } while (strstr(members, " 3=") == NULL);
    assert_int_equal(raftctl_remove(nodes[0], 3), RAFTCTL_BUSY);
    raftctl_close(nodes[0]);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(first.error, RAFTCTL_UNKNOWN);
    election_ms = 0;
}

static void *move_second(void *context)
{
    struct adding *adding = context;
    adding->error = raftctl_add(adding->node, 2, endpoints[2]);
    return NULL;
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
    assert_int_equal(pthread_create(&thread, NULL, move_second, &move), 0);
    do {
        assert_true(raftctl_members(nodes[0], members, sizeof members) < sizeof members);
    } while (strstr(members, endpoints[2]) == NULL);
    raftctl_close(nodes[0]);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(move.error, RAFTCTL_UNKNOWN);
    election_ms = 0;
}

static void an_empty_node_follows_a_leader_that_has_moved(void **state)
{
    struct raftctl_node *nodes[] = {open_node(1), NULL};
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
        error = raftctl_call(node, "x", 1, UINT32_MAX, NULL, NULL);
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
        assert_int_equal(pthread_create(&late.thread, NULL, add_second, NULL), 0);
        return RAFT_OK;
    }
    assert_int_equal(pthread_join(late.thread, NULL), 0);
    assert_true(wait->timeout_ms <= WAIT_MS - (late.added_ms - late.refused_ms));
    return RAFT_TIMEOUT;
}

static void the_wait_for_a_leader_uses_up_the_timeout(void **state)
{
    struct raftctl_node *node = open_node(2);
    (void)state;
    assert_int_equal(
        raft_embed_call(node->server, refuse_once, (struct raft_span){0}, WAIT_MS, NULL, NULL),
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

/* It was heard within the election timeout, but not since the call began. */
static void a_voter_that_has_just_ended_does_not_count(void **state)
{
    struct raftctl_node *nodes[] = {open_node(1), open_node(2)};
    char members[256];
    (void)state;
    grow_to_two(nodes);
    uint32_t leader = (uint32_t)raftctl_status_number(nodes[0], "leader");
    leader = leader != 0 ? leader : 1;
    raftctl_close(nodes[2 - leader]);
    (void)raftctl_remove(nodes[leader - 1], 9); /* Its loop has read the last replies. */
    assert_int_not_equal(raftctl_ask(nodes[leader - 1], "?", 1, 50, NULL, NULL), RAFTCTL_NO_ROOM);
    enum raftctl_error error = raftctl_remove(nodes[leader - 1], leader);
    assert_true(error == RAFTCTL_BUSY || error == RAFTCTL_NO_LEADER);
    assert_true(raftctl_members(nodes[leader - 1], members, sizeof members) < sizeof members);
    assert_non_null(strchr(members, ' '));
    raftctl_close(nodes[leader - 1]);
}

static void errors_name_the_fields_of_the_program(void **state)
{
    static const struct {
        const char *directory, *members;
        uint32_t heartbeat_ms;
        const char *why;
    } rows[] = {
        {"/tmp", "1=127.0.0.1:1 2=127.0.0.1:2 2=127.0.0.1:3", 0,
         "members: id: expected each one once"},
        {"/tmp", "1=127.0.0.1:x", 0, "members: endpoint: expected an address"},
        {"/tmp", "1=127.0.0.1:1", 300,
         "heartbeat_ms: expected more than 0 and less than half the election timeout"},
        {"/dev/null", "1=127.0.0.1:1", 0, "directory: cannot write in /dev/null: Not a directory"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct raftctl_config config = {.size = sizeof config,
                                              .cluster = "errors",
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
        assert_true(node != NULL || strstr(message, "ulimit -n") != NULL);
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
    assert_int_equal(raftctl_submit(node, "x", 1, NULL, NULL), RAFTCTL_CLOSED);
    assert_int_equal(raftctl_remove(node, 1), RAFTCTL_CLOSED);
    *(struct raftctl_node **)context = NULL;
}

static void a_callback_of_close_may_use_the_node(void **state)
{
    struct raftctl_node *node = open_node(2); /* Nobody adds it, so it has no leader. */
    struct raftctl_node *seen = node;
    (void)state;
    assert_int_equal(raftctl_submit(node, "x", 1, look_around, &seen), RAFTCTL_OK);
    raftctl_close(node);
    assert_null(seen);
}

static int remove_nodes(void **state)
{
    char folder[128];
    (void)state;
    for (uint32_t id = 1; id <= 3; id++) {
        (void)snprintf(folder, sizeof folder, "%s/n%u", directory, id);
        if (access(folder, F_OK) == 0) {
            remove_files(folder);
        }
    }
    return rmdir(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nodes_join_and_leave, make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(the_last_voter_stays_until_another_node_votes,
                                        make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(a_lack_of_descriptors_is_an_error, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(a_change_without_a_commit_is_not_ok, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(a_voter_that_has_just_ended_does_not_count, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(a_move_without_a_commit_is_not_ok, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(an_empty_node_follows_a_leader_that_has_moved,
                                        make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(a_new_id_takes_the_address_of_a_silent_member,
                                        make_directory, remove_nodes),
        cmocka_unit_test_setup_teardown(a_call_ends_when_the_node_fails, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(results_commands_and_texts_have_limits, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(the_wait_for_a_leader_uses_up_the_timeout, make_directory,
                                        remove_nodes),
        cmocka_unit_test_setup_teardown(a_node_ends_while_a_call_waits_for_a_leader, make_directory,
                                        remove_nodes),
        cmocka_unit_test(errors_name_the_fields_of_the_program),
        cmocka_unit_test_setup_teardown(a_callback_of_close_may_use_the_node, make_directory,
                                        remove_nodes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
