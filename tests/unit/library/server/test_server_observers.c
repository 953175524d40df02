/* SPDX-License-Identifier: MIT
 *
 * What a server concludes from its node's status and callbacks. The server does not run: the tests
 * set the status and make the calls.
 */
#include "raft/known.h"
#include "server/internal.h"
#include "shm/cause.h"
#include "shm/marks.h"
#include "unit/server_fixture.h"

static struct raft_node_status given;
static bool is_unregistered;
static raft_id transferee;
static struct raft_shm_messages_cursor cursor;

static void give_status(const struct raft_node *node, struct raft_node_status *status)
{
    (void)node;
    *status = given;
}

static bool give_unregistered(const struct raft_node *node)
{
    (void)node;
    return is_unregistered;
}

static enum raft_refusal note_transfer(struct raft_node *node, raft_id to, raft_id *chosen)
{
    (void)node, (void)chosen;
    transferee = to;
    return RAFT_REFUSAL_NONE;
}

static int set_up(void **state)
{
    static struct raft_node_kind kind;
    int failed = make_half_world(state);
    kind = *world.server->node->kind;
    kind.status = give_status;
    kind.is_unregistered = give_unregistered;
    kind.transfer = note_transfer;
    world.server->node->kind = &kind;
    world.server->publisher.node = world.server->node;
    world.server->publisher.silent = true;
    given = (struct raft_node_status){.core.id = ID};
    is_unregistered = false;
    raft_shm_messages_skip(world.shm, &cursor);
    return failed;
}

/* The former process has voted for n4 in term 7, and has acknowledged entry 5. */
static void a_start_must_find_what_was_promised(void **state)
{
    static const struct {
        uint32_t term, vote, last, lost, voters, unknown;
        bool is_new;
        enum raft_error expected;
    } rows[] = {
        {7, 4, 5, 0, 2, 0, false, RAFT_OK},      {7, 4, 4, 0, 2, 0, false, RAFT_CORRUPT},
        {7, 0, 5, 0, 2, 0, false, RAFT_CORRUPT}, {7, 3, 5, 0, 2, 0, false, RAFT_CORRUPT},
        {6, 4, 5, 0, 2, 0, false, RAFT_CORRUPT}, {8, 0, 1, 0, 2, 0, false, RAFT_OK},
        {7, 4, 3, 5, 2, 0, false, RAFT_OK},      {7, 4, 3, 4, 2, 0, false, RAFT_CORRUPT},
        {7, 4, 3, 5, 1, 0, false, RAFT_CORRUPT}, {7, 4, 5, 0, 1, 0, false, RAFT_OK},
        {0, 0, 0, 0, 2, 0, false, RAFT_CORRUPT}, {0, 0, 0, 0, 2, 0, true, RAFT_OK},
        {6, 0, 0, 0, 2, 0, true, RAFT_CORRUPT},  {0, 0, 0, 0, 2, RAFT_SHM_POLLED, false, RAFT_OK}};
    struct raft_server_publisher *publisher = &world.server->publisher;
    char message[256];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        publisher->observer.promise(publisher, 7, 4, 5);
        publisher->observer.promise(publisher, 7, 4, 2); /* A promise is not taken back. */
        given.core = (struct raft_status){
            .id = ID,
            .term = rows[i].term,
            .vote = rows[i].vote,
            .last = rows[i].last,
            .lost.index = rows[i].lost,
            .config = {rows[i].voters, {{ID, RAFT_MEMBER_VOTER}, {4, RAFT_MEMBER_OLD_VOTER}}}};
        given.unknown = rows[i].unknown;
        is_unregistered = rows[i].is_new;
        if (raft_server_publish_check(publisher, message, sizeof message) != rows[i].expected) {
            fail_msg("row %zu", i);
        }
    }
    struct raft_shm_node record;
    publisher->observer.promise(publisher, 8, 0, 2); /* Another leader may replace the entries. */
    assert_true(raft_shm_node_read(world.shm, SLOT, &record));
    assert_true(record.promised_term == 8 && record.promised_vote == 0);
    assert_int_equal(record.promised_index, 2);
}

/* The commit index of a leader may be ahead of its own disk, or behind it. */
static void a_leader_promises_what_is_committed_and_on_its_disk(void **state)
{
    struct raft_server_publisher *publisher = &world.server->publisher;
    struct raft_shm_node record;
    char message[256];
    (void)state;
    publisher->record.unknown = 0;
    publisher->record.role = RAFT_ROLE_LEADER;
    given.core = (struct raft_status){.id = ID, .role = RAFT_ROLE_LEADER, .term = 7, .durable = 5};
    for (raft_index commit = 4; commit <= 6; commit++) {
        publisher->observer.committed(publisher, commit - 1, commit);
        assert_true(raft_shm_node_read(world.shm, SLOT, &record));
        assert_int_equal(record.promised_term, 7);
        assert_int_equal(record.promised_index, commit == 4 ? 4 : 5);
    }
    /* An only voter is in its next term when its log is checked. */
    given.core =
        (struct raft_status){.id = ID, .substate = RAFT_SUBSTATE_VOTING, .term = 8, .last = 4};
    assert_int_equal(raft_server_publish_check(publisher, message, sizeof message), RAFT_CORRUPT);
    given.core.last = 5;
    assert_int_equal(raft_server_publish_check(publisher, message, sizeof message), RAFT_OK);
    publisher->observer.promise(publisher, 7, 4, 5); /* Its new vote hides the stored one. */
    assert_int_equal(raft_server_publish_check(publisher, message, sizeof message), RAFT_OK);
}

/* A promise or an event writes the record in the middle of a turn. */
static void a_digest_belongs_to_its_applied_index(void **state)
{
    struct raft_server_publisher *publisher = &world.server->publisher;
    struct raft_shm_node record;
    (void)state;
    publisher->record.applied = 4;
    publisher->record.digest = 44;
    publisher->observer.commit(publisher, 5, 5);
    publisher->observer.promise(publisher, 7, 0, 5);
    assert_true(raft_shm_node_read(world.shm, SLOT, &record));
    assert_int_equal(record.commit, 5);
    assert_int_equal(record.applied, 4);
    assert_int_equal(record.digest, 44);
}

/* The event of the new role writes the record before the turn has computed the next wait. */
static void a_new_leader_is_not_shown_without_a_vote(void **state)
{
    struct raft_server_publisher *publisher = &world.server->publisher;
    struct raft_shm_node record;
    (void)state;
    publisher->record.waiting = RAFT_SHM_WAITS_AS_COPY;

    publisher->observer.role(publisher, RAFT_ROLE_FOLLOWER, RAFT_ROLE_CANDIDATE, 7);
    assert_true(raft_shm_node_read(world.shm, SLOT, &record));
    assert_true(raft_shm_lacks_vote(&record));

    publisher->observer.role(publisher, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, 7);
    assert_true(raft_shm_node_read(world.shm, SLOT, &record));
    assert_int_equal(record.role, RAFT_ROLE_LEADER);
    assert_false(raft_shm_lacks_vote(&record));
}

/* n4 has entry 10 and would do. Each row describes n5. */
static void the_best_voter_takes_over(void **state)
{
    enum { NOW = 1000000, VOTER = RAFT_MEMBER_VOTER };
    static const struct {
        struct raft_peer_status peer;
        raft_id expected;
    } rows[] = {{{.match = 11, .heard = NOW, .flags = VOTER}, 5},
                {{.match = 9, .heard = NOW, .flags = VOTER}, 4},
                {{.match = 11, .heard = NOW - 49999, .flags = VOTER}, 5},
                {{.match = 11, .heard = NOW - 50000, .flags = VOTER}, 4},
                {{.match = 11, .heard = NOW, .flags = VOTER, .full = true}, 4},
                {{.match = 11, .heard = NOW, .flags = VOTER, .differs = true}, 4},
                {{.match = 11, .heard = NOW, .flags = RAFT_MEMBER_OLD_VOTER}, 4},
                {{.match = 11, .heard = NOW, .flags = RAFT_MEMBER_LEARNER}, 4}};
    struct raft_server *server = world.server;
    (void)state;
    server->now = NOW;
    server->options.node.forwards = true;
    given.core.peers_count = 2;
    for (size_t i = 0; i < 2 * (sizeof rows / sizeof rows[0]); i++) {
        given.core.peers[i % 2] = rows[i / 2].peer;
        given.core.peers[i % 2].id = 5;
        given.core.peers[1 - i % 2] =
            (struct raft_peer_status){.id = 4, .match = 10, .heard = NOW, .flags = VOTER};
        server->handover.phase = RAFT_HANDOVER_NONE;
        raft_handover_on_quit(server);
        assert_int_equal(transferee, rows[i / 2].expected);
    }
    server->handover.deadline = UINT64_MAX;
    server->handover.transfer_deadline = UINT64_MAX;
    assert_int_equal(raft_handover_turn(server, 5), 5); /* an election */
    given.core.leader = ID;
    given.core.transferee = 4;
    assert_int_equal(raft_handover_turn(server, 5), 5);
    assert_false(server->stopping);
    given.core.leader = 4;
    given.core.transferee = 0;
    (void)raft_handover_turn(server, 5);
    assert_true(server->stopping);
}

static struct raft_shm_mark marks[RAFT_SHM_MARKS];

static uint32_t read_marks(enum raft_shm_mark_kind kind)
{
    return raft_shm_marks_read(world.shm, SLOT, kind, marks);
}

/* `raftctl check` compares these marks. */
static void marks_follow_the_log_and_votes_survive_a_restart(void **state)
{
    const struct raft_entry entries[] = {{1, 2, RAFT_ENTRY_COMMAND, 9, "12345678a"},
                                         {2, 2, RAFT_ENTRY_COMMAND, 9, "12345678b"},
                                         {3, 2, RAFT_ENTRY_CONFIG, 9, "12345678a"},
                                         {4, 3, RAFT_ENTRY_COMMAND, 9, "12345678a"}};
    static struct raft_server server;
    struct raft_node node = {.kind = world.server->node->kind};
    const struct raft_node_observer *observer = &server.marks;
    (void)state;
    server = (struct raft_server){
        .options = {.shm = world.shm, .slot = SLOT}, .node = &node, .publisher.record.term = 6};
    raft_server_marks_init(&server);
    for (size_t i = 0; i < 4; i++) {
        observer->appended(&server, &entries[i]);
    }
    assert_int_equal(read_marks(RAFT_SHM_MARK_ENTRY), 4);
    assert_true(marks[0].value != marks[1].value && marks[0].value != marks[2].value);
    assert_true(marks[0].value == marks[3].value && marks[3].index == 4 && marks[3].term == 3);
    observer->truncated(&server, 3);
    assert_int_equal(read_marks(RAFT_SHM_MARK_ENTRY), 2);
    observer->installed(&server, &(struct raft_snapshot){.index = 9}, false, 0);
    assert_int_equal(read_marks(RAFT_SHM_MARK_ENTRY), 0);
    observer->applied(&server, &entries[3], 77);
    assert_int_equal(read_marks(RAFT_SHM_MARK_APPLIED), 1);
    assert_true(marks[0].index == 4 && marks[0].term == 3);
    assert_true(marks[0].value == 77 && marks[0].present == 6);
    assert_non_null(observer->term);
    observer->term(&server, 6, 7); /* One append brings a term and commits; the record follows. */
    observer->applied(&server, &entries[3], 77);
    assert_true(read_marks(RAFT_SHM_MARK_APPLIED) == 1 && marks[0].present == 7);
    observer->promise(&server, 7, 4, 1);
    observer->promise(&server, 8, 0, 1);
    observer->appended(&server, &entries[0]);
    node.observers = nullptr;
    raft_server_marks_init(&server);
    assert_int_equal(read_marks(RAFT_SHM_MARK_ENTRY) + read_marks(RAFT_SHM_MARK_APPLIED), 0);
    assert_int_equal(read_marks(RAFT_SHM_MARK_VOTE), 1);
    assert_true(marks[0].index == 7 && marks[0].value == 4);
}

static struct raft_shm_message messages[RAFT_SHM_MESSAGES];

static uint32_t read_messages(void)
{
    return raft_shm_messages_read(world.shm, SLOT, &cursor, messages, RAFT_SHM_MESSAGES);
}

static void check_change(uint32_t i, raft_index first, raft_index last, raft_term term)
{
    assert_int_equal(messages[i].change.first, first);
    assert_int_equal(messages[i].change.last, last);
    assert_int_equal(messages[i].change.term, term);
}

static void append(raft_index index, raft_term term)
{
    world.server->changes.observer.appended(world.server,
                                            &(struct raft_entry){.index = index, .term = term});
}

static void a_start_shows_the_terms_of_the_log(void **state)
{
    const struct raft_entry entries[] = {{1, 1, RAFT_ENTRY_NOOP, 0, nullptr},
                                         {2, 1, RAFT_ENTRY_NOOP, 0, nullptr},
                                         {3, 5, RAFT_ENTRY_NOOP, 0, nullptr}};
    const struct raft_log_write write = {.term = 6, .entries = entries, .count = 3};
    (void)state;
    assert_int_equal(raft_log_write(world.log, &write, 1), RAFT_OK);
    given.core = (struct raft_status){.term = 6, .vote = 4, .commit = 2, .last = 3, .last_term = 5};
    raft_server_changes_start(world.server);
    assert_int_equal(read_messages(), 3);
    check_change(0, 1, 2, 1);
    check_change(1, 3, 3, 5);
    check_change(2, 3, 3, 5);
    assert_true(messages[1].kind == RAFT_SHM_KEPT && messages[2].kind == RAFT_SHM_LOADED);
    const struct raft_shm_log_change *loaded = &messages[2].change;
    assert_true(loaded->has_vote && loaded->vote == 4);
    assert_true(loaded->own_term == 6 && loaded->commit == 2);
}

static void a_busy_node_delays_changes_of_its_log_and_loses_none(void **state)
{
    struct raft_server *server = world.server;
    const struct raft_node_observer *observer = &server->changes.observer;
    (void)state;
    server->now = 1000000;
    raft_server_changes_start(server);
    for (raft_index index = 1; index <= 500; index++) {
        append(index, 1);
    }
    assert_int_equal(read_messages(), 1 + 400 + 1);
    assert_true(!messages[400].change.is_late && messages[401].change.is_late);
    append(501, 2);
    append(502, 2);
    observer->truncated(server, 502);
    assert_int_equal(read_messages(), 3);
    check_change(0, 402, 500, 1);
    check_change(1, 501, 502, 2);
    check_change(2, 502, 501, 2);
    observer->installed(server, &(struct raft_snapshot){.index = 400, .term = 1}, true, 0);
    observer->installed(server, &(struct raft_snapshot){.index = 600, .term = 3}, false, 0);
    server->now += 1000000;
    observer->commit(server, 600, 0);
    assert_int_equal(read_messages(), 2);
    check_change(0, 600, 600, 3);
    assert_true(messages[0].change.is_snapshot && !messages[1].change.is_snapshot);
    assert_true(!messages[1].change.is_late && messages[1].change.commit == 600);
}

static void only_messages_with_news_are_recorded(void **state)
{
    static const struct {
        struct raft_message message;
        bool is_outgoing;
        uint32_t recorded;
    } rows[] = {
        {{.type = RAFT_MESSAGE_APPEND, .to = 4, .append.commit = 2}, true, 1},
        {{.type = RAFT_MESSAGE_APPEND, .to = 4, .append.commit = 2}, true, 0},
        {{.type = RAFT_MESSAGE_APPEND, .to = 5, .append.commit = 2}, true, 1},
        {{.type = RAFT_MESSAGE_APPEND_REPLY, .from = 4, .append_reply = {.ok = true, .index = 2}},
         false,
         1},
        {{.type = RAFT_MESSAGE_APPEND_REPLY, .from = 4, .append_reply = {.ok = true, .index = 2}},
         false,
         0},
        {{.type = RAFT_MESSAGE_APPEND_REPLY, .from = 4, .append_reply.index = 2}, false, 1},
        {{.type = RAFT_MESSAGE_READ, .from = 4}, false, 0},
        {{.type = RAFT_MESSAGE_VOTE, .to = 4, .term = 3, .vote.pre = true}, true, 1},
        {{.type = RAFT_MESSAGE_VOTE, .to = 4, .term = 3, .vote.pre = true}, true, 0},
        {{.type = RAFT_MESSAGE_VOTE_REPLY, .from = 4}, false, 1},
        {{.type = RAFT_MESSAGE_VOTE, .to = 4, .term = 3, .vote.pre = true}, true, 1},
        {{.type = RAFT_MESSAGE_VOTE, .to = 4, .term = 4, .vote.pre = true}, true, 1}};
    (void)state;
    raft_server_changes_start(world.server);
    (void)read_messages();
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        world.server->changes.observer.message(world.server, rows[i].is_outgoing, &rows[i].message);
        if (read_messages() != rows[i].recorded) {
            fail_msg("row %zu", i);
        }
    }
}

static void a_leader_waits_since_its_commit_index_last_moved(void **state)
{
    static const struct {
        raft_index commit, last;
        raft_time now, waiting;
        raft_term last_term; /* Entries of an older term need not be committed. 0 = unknown */
    } rows[] = {{5, 5, 10, 0, 0}, {5, 6, 20, 20, 0}, {5, 7, 30, 20, 2}, {6, 7, 40, 40, 2},
                {7, 7, 50, 0, 2}, {7, 8, 60, 0, 1},  {7, 9, 70, 70, 2}};
    struct raft_server_publisher *publisher = &world.server->publisher;
    (void)state;
    publisher->comms = world.udp;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        given.core = (struct raft_status){
            .role = RAFT_ROLE_LEADER, .leader = ID, .commit = rows[i].commit, .last = rows[i].last};
        given.core.term = 2;
        given.core.last_term = rows[i].last_term;
        publisher->is_dirty = true;
        raft_server_publish(publisher, rows[i].now);
        assert_int_equal(publisher->record.waiting, rows[i].waiting);
    }
}

/* For that moment the server would follow the leader, and `wait healthy` would succeed. */
static void a_new_leader_is_not_published_with_a_role_that_is_lost(void **state)
{
    struct raft_server_publisher *publisher = &world.server->publisher;
    struct raft_shm_node record;
    (void)state;
    publisher->record.unknown = RAFT_SHM_POLLED;

    given.unknown = RAFT_SHM_POLLED;
    publisher->observer.leader(publisher, 2, 5);
    assert_true(raft_shm_node_read(world.shm, SLOT, &record));
    assert_int_equal(record.unknown & RAFT_KNOWN_ROLE, 0);

    given.unknown |= RAFT_KNOWN_ROLE;
    publisher->observer.leader(publisher, 3, 6);
    assert_true(raft_shm_node_read(world.shm, SLOT, &record));
    assert_int_equal(record.leader, 3);
    assert_int_equal(record.unknown & RAFT_KNOWN_ROLE, RAFT_KNOWN_ROLE);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, end_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_start_must_find_what_was_promised),
        TEST(a_leader_promises_what_is_committed_and_on_its_disk),
        TEST(a_digest_belongs_to_its_applied_index),
        TEST(a_new_leader_is_not_shown_without_a_vote),
        TEST(a_new_leader_is_not_published_with_a_role_that_is_lost),
        TEST(the_best_voter_takes_over),
        TEST(marks_follow_the_log_and_votes_survive_a_restart),
        TEST(a_start_shows_the_terms_of_the_log),
        TEST(a_busy_node_delays_changes_of_its_log_and_loses_none),
        TEST(only_messages_with_news_are_recorded),
        TEST(a_leader_waits_since_its_commit_index_last_moved),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
