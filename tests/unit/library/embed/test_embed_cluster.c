/* SPDX-License-Identifier: MIT
 *
 * What a program with raftctl_node.h learns of its cluster, the replacement of a member, and the
 * comparison of states.
 */
#include <poll.h>
#include <stdatomic.h>

#include "unit/library/embed/join_fixture.h"

enum { NODES = 3, ELECTION_MS = 1000 };

static struct program {
    uint32_t count; /* first, for the app of the fixture */
    const char *reply;
    struct raftctl_node *node;
    _Atomic uint32_t leader;
    _Atomic uint32_t members;
    _Atomic bool is_removed;
    _Atomic int peers[NODES + 2]; /* the last report about each */
} programs[NODES + 1];

static uint64_t (*digest)(void *context);
static const char *awaited_word;
static atomic_bool has_logged_word;

/* A test that waits for ever is ended by the runner. */
#define AWAIT(condition)                                                                           \
    while (!(condition)) {                                                                         \
        (void)poll(nullptr, 0, 5);                                                                 \
    }

static void apply_with_reply(void *context, uint64_t index, const void *command, size_t bytes,
                             struct raftctl_output *result)
{
    struct program *program = context;
    (void)index, (void)command, (void)bytes;
    program->count++;
    assert_int_equal(raftctl_write(result, program->reply, strlen(program->reply)), RAFTCTL_OK);
}

static void note_change(void *context, struct raftctl_node *node, enum raftctl_change what,
                        uint32_t id)
{
    struct program *program = context;
    if (what == RAFTCTL_LEADER_CHANGED) {
        assert_int_equal(raftctl_status_number(node, "leader"), id);
        program->leader = id;
    } else if (what == RAFTCTL_MEMBERS_CHANGED) {
        program->members = (uint32_t)raftctl_list_members(node, nullptr, 0, 0);
    } else if (what == RAFTCTL_REMOVED) {
        program->is_removed = true;
    } else {
        program->peers[id] = (int)what;
    }
}

static void note_line(void *context, int level, const char *text)
{
    (void)context, (void)level;
    if (awaited_word != nullptr && strstr(text, awaited_word) != nullptr) {
        has_logged_word = true;
    }
}

/* The founders are the nodes 1 to `founders`. */
static void start(uint32_t id, uint32_t founders, const char *reply)
{
    char members[128] = "";
    char folder[128];
    for (uint32_t i = 1; i <= founders; i++) {
        size_t used = strlen(members);
        (void)snprintf(members + used, sizeof members - used, "%u=%s, ", i, endpoints[i - 1]);
    }
    (void)snprintf(folder, sizeof folder, "%s/n%u", directory, id);

    programs[id] = (struct program){.reply = reply};
    const struct raftctl_config config = {.size = sizeof config,
                                          .cluster = "cluster",
                                          .key_file = "none",
                                          .directory = folder,
                                          .members = members,
                                          .id = id,
                                          .founding = "all",
                                          .election_ms = ELECTION_MS,
                                          .context = &programs[id],
                                          .log = note_line,
                                          .apply = apply_with_reply,
                                          .query = query,
                                          .snapshot = snapshot,
                                          .restore = restore,
                                          .digest = digest,
                                          .changed = note_change};
    programs[id].node = raftctl_open(&config, message, sizeof message);
    if (programs[id].node == nullptr) {
        fail_msg("%s", message);
    }
}

static void stop_node(uint32_t id)
{
    raftctl_close(programs[id].node);
    programs[id].node = nullptr;
}

static int stop_all(void **state)
{
    for (uint32_t id = 1; id <= NODES; id++) {
        stop_node(id);
    }
    digest = nullptr;
    awaited_word = nullptr;
    has_logged_word = false;
    return remove_nodes(state);
}

/* Returns a running node that says that it leads. */
static uint32_t await_leader(void)
{
    for (uint32_t id = 1;; id = id % NODES + 1) {
        if (programs[id].node != nullptr && programs[id].leader == id) {
            return id;
        }
        (void)poll(nullptr, 0, 1);
    }
}

/* Asks whichever node leads, until one gives an answer about the change itself. */
static enum raftctl_error change_at_leader(uint32_t id, const char *address)
{
    enum raftctl_error error = RAFTCTL_NO_LEADER;
    while (error == RAFTCTL_NO_LEADER || error == RAFTCTL_UNKNOWN) {
        struct raftctl_node *leader = programs[await_leader()].node;
        error = address != nullptr ? raftctl_add(leader, id, address) : raftctl_remove(leader, id);
    }
    return error;
}

static void write_once(uint32_t id)
{
    char reply[8];
    size_t bytes = 0;
    while (bytes == 0) {
        bytes = sizeof reply;
        (void)raftctl_call(programs[id].node, "+", 1, WAIT_MS, reply, &bytes);
    }
}

static void a_new_leader_reports_who_is_silent_and_who_returns(void **state)
{
    (void)state;
    for (uint32_t id = 1; id <= NODES; id++) {
        start(id, NODES, "ok");
    }
    uint32_t former = await_leader();
    stop_node(former);

    uint32_t other = former % NODES + 1;
    uint32_t third = other % NODES + 1;
    AWAIT(programs[await_leader()].peers[former] == RAFTCTL_PEER_SILENT);
    AWAIT(programs[other].peers[third] == RAFTCTL_PEER_ANSWERS ||
          programs[third].peers[other] == RAFTCTL_PEER_ANSWERS);

    start(former, NODES, "ok");
    AWAIT(await_leader() == former ||
          programs[await_leader()].peers[former] == RAFTCTL_PEER_ANSWERS);
}

static void a_removed_node_learns_of_it(void **state)
{
    (void)state;
    for (uint32_t id = 1; id <= NODES; id++) {
        start(id, NODES, "ok");
    }
    AWAIT(programs[1].members == NODES && programs[3].leader != 0);

    AWAIT(change_at_leader(3, nullptr) == RAFTCTL_OK);
    AWAIT(programs[3].is_removed && programs[1].members == 2);
    assert_false(programs[1].is_removed);
}

static void the_leader_lists_the_kind_and_progress_of_members(void **state)
{
    struct raftctl_member list[3] = {[2].id = 77};
    (void)state;
    start(1, 1, "ok");
    write_once(1);
    AWAIT(change_at_leader(2, endpoints[1]) == RAFTCTL_OK);
    AWAIT(programs[1].members == 2);

    struct raftctl_node *node = programs[1].node;
    assert_int_equal(raftctl_list_members(node, list, 3, sizeof list[0]), 2);
    assert_int_equal(list[0].kind, RAFTCTL_VOTER);
    assert_true(list[0].stored >= 2 && list[0].silent_ms == 0);
    assert_int_equal(list[1].kind, RAFTCTL_JOINING);
    assert_true(list[1].stored == -1 && list[1].silent_ms == -1);
    assert_string_equal(list[1].address, endpoints[1]);
    assert_int_equal(list[2].id, 77);

    assert_int_equal(raftctl_member_number(node, 1, "id"), 2);
    assert_int_equal(raftctl_member_number(node, 1, "kind"), RAFTCTL_JOINING);
    assert_int_equal(raftctl_member_number(node, 2, "id"), -1);
}

/* No node runs at the address of n4, as after a typing error. */
static void a_voter_that_answers_stays_while_its_replacement_joins(void **state)
{
    char nowhere[1][32];
    (void)state;
    awaited_word = "still joining";
    for (uint32_t id = 1; id <= NODES; id++) {
        start(id, NODES, "ok");
    }
    find_ports(nowhere, 1);
    AWAIT(change_at_leader(4, nowhere[0]) == RAFTCTL_OK);

    /* A leader asked to remove itself always finds the voter alive, however slow the machine is. */
    while (!has_logged_word) {
        uint32_t leader = await_leader();
        enum raftctl_error error = raftctl_remove(programs[leader].node, leader);
        assert_true(error == RAFTCTL_BUSY || error == RAFTCTL_NO_LEADER);
    }

    stop_node(3);
    AWAIT(change_at_leader(3, nullptr) == RAFTCTL_OK);
    AWAIT(change_at_leader(4, nullptr) == RAFTCTL_OK);
}

static uint64_t digest_count(void *context)
{
    return 1000 + ((const struct program *)context)->count;
}

static uint64_t digest_nothing(void *context)
{
    (void)context;
    return 0;
}

static struct raft_shm_node read_record(uint32_t id)
{
    struct raft_shm_node record;
    raft_server_read_record(programs[id].node->server, &record);
    return record;
}

/* A forwarded command leaves its reply in a session, which the nodes must not compare either. */
static void write_through_each_node(void)
{
    for (uint32_t id = 1; id <= NODES; id++) {
        start(id, NODES, id == 3 ? "OK" : "ok");
    }
    for (uint32_t id = 1; id <= NODES; id++) {
        write_once(id);
    }
}

static void a_digest_replaces_the_hash_of_results(void **state)
{
    (void)state;
    digest = digest_count;
    write_through_each_node();

    for (uint32_t id = 1; id <= NODES; id++) {
        AWAIT(read_record(id).digest == 1000 + ask(programs[id].node));
    }
}

static void the_digest_zero_is_published_as_none(void **state)
{
    (void)state;
    digest = digest_nothing;
    write_through_each_node();

    AWAIT(read_record(3).applied >= NODES);
    assert_int_equal(read_record(3).digest, 0);
}

static void without_a_digest_a_changed_reply_is_explained(void **state)
{
    (void)state;
    awaited_word = "digest callback";
    for (uint32_t id = 1; id <= NODES; id++) {
        start(id, NODES, id == 3 ? "OK" : "ok");
    }
    write_once(1);
    AWAIT(has_logged_word);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, make_directory, stop_all)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_new_leader_reports_who_is_silent_and_who_returns),
        TEST(a_removed_node_learns_of_it),
        TEST(the_leader_lists_the_kind_and_progress_of_members),
        TEST(a_voter_that_answers_stays_while_its_replacement_joins),
        TEST(a_digest_replaces_the_hash_of_results),
        TEST(the_digest_zero_is_published_as_none),
        TEST(without_a_digest_a_changed_reply_is_explained),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
