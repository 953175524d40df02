/* SPDX-License-Identifier: MIT
 *
 * When a server tries another address of a silent node, and when it lets its own node bootstrap a
 * cluster. The clock and the name server are in this file; the server is not started.
 */
#include <netdb.h>

#include "server/discovery.h"
#include "server/search.h"
#include "unit/clock_fixture.h"
#include "unit/stub_server_fixture.h"

enum { ELECTION_MS = 100, NS_PER_MS = 1000000 };

static struct raft_discovery *discovery;
static struct raft_shm_node *record;
static _Atomic uint32_t first_host; /* each name has 127.0.0.first_host and the next; 0 = none */
static _Atomic uint32_t ipv6_lookups;

/* Takes the place of the system's function. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **list)
{
    static struct sockaddr_in addresses[2];
    static struct addrinfo found[2];
    (void)name, (void)service;
    ipv6_lookups += hints->ai_family == AF_INET6;
    if (first_host == 0 || hints->ai_family != AF_INET) {
        return EAI_NONAME;
    }
    for (uint32_t i = 0; i < 2; i++) {
        addresses[i] = (struct sockaddr_in){.sin_family = AF_INET,
                                            .sin_addr.s_addr = htonl(0x7f000000 + first_host + i)};
        found[i] = (struct addrinfo){.ai_addr = (struct sockaddr *)&addresses[i],
                                     .ai_addrlen = sizeof addresses[i],
                                     .ai_next = i == 0 ? &found[1] : nullptr};
    }
    *list = found;
    return 0;
}

void freeaddrinfo(struct addrinfo *list)
{
    (void)list;
}

static void note_awaited(struct raft_node *node, const struct raft_config *nodes)
{
    (void)node;
    NOTE("awaits n%u; ", nodes->count == 1 ? nodes->members[0].id : nodes->count);
}

static void set_timeout(uint64_t ms)
{
    world.server->options.node.core.election_timeout = ms * 1000;
}

static int set_up(void **state)
{
    int failed = make_stub_server(state);
    stub_kind.await_search = note_awaited;
    discovery = world.server->discovery;
    record = &world.server->publisher.record;
    set_timeout(ELECTION_MS);
    standing = 1000;
    standing_ms = 0;
    first_host = 11;
    ipv6_lookups = 0;
    return failed;
}

static int tear_down(void **state)
{
    standing = 0;
    return end_stub_server(state);
}

/* Begins with the hosts of this node and of n9; nullptr = it knows no other node. */
static void begin(const char *own, const char *other, const char *calls)
{
    struct raft_known_endpoints known = {.list = {{.id = ID, .port = 3}, {.id = 9, .port = 9}},
                                         .count = other != nullptr ? 2 : 1,
                                         .numeric = {{.id = ID, .host = "127.0.0.3", .port = 3}}};
    (void)snprintf(known.list[0].host, sizeof known.list[0].host, "%s", own);
    (void)snprintf(known.list[1].host, sizeof known.list[1].host, "%s",
                   other != nullptr ? other : "");
    raft_discovery_begin(world.server, &known);
    check_calls(calls);
}

/* Runs a turn after so many ms. Returns the ms until the next search, rounded up; LONG_MS = none.
 */
static long turn_after(long ms, const char *calls)
{
    standing_ms += ms;
    uint64_t ns = raft_discovery_turn(discovery, LONG_MS * (uint64_t)NS_PER_MS);
    check_calls(calls);
    return (long)((ns + NS_PER_MS - 1) / NS_PER_MS);
}

/* Waits for the answer to the look-up that runs. */
static long take_answer(const char *calls)
{
    struct pollfd answered = {.fd = raft_resolver_fd(discovery->resolver), .events = POLLIN};
    assert_int_equal(poll(&answered, 1, -1), 1);
    return turn_after(0, calls);
}

/* Begins with a name for n9, which is looked up in the first turn of a search. */
static long begin_with_name(const char *calls)
{
    begin("127.0.0.3", "nine.test", "awaits n9; ");
    (void)turn_after(0, "");
    return take_answer(calls);
}

static void tell_message(bool outgoing, enum raft_message_type type, const char *calls)
{
    TELL(message, outgoing, (&(struct raft_message){.type = type, .from = 9}));
    check_calls(calls);
}

static void begin_with_two_endpoints(void)
{
    begin("127.0.0.3", "127.0.0.9", "");
    assert_int_equal(turn_after(0, ""), LONG_MS); /* It has no other address. */
    stub.place = (struct raft_member_place){9, {.id = 9, .host = "127.0.0.8", .port = 8}, {0}};
    raft_discovery_update(discovery, false);
    check_calls("n9 at 127.0.0.8:8; ");
}

static void a_silent_node_is_tried_at_both_endpoints_in_turn(void **state)
{
    (void)state;
    begin_with_two_endpoints();
    long ms = turn_after(0, "");
    for (int i = 0; i < 20; i++) {
        assert_in_range(ms, 4 * ELECTION_MS, 8 * ELECTION_MS);
        assert_int_equal(turn_after(ms - 1, ""), 1);
        tell_message(true, RAFT_MESSAGE_APPEND, ""); /* Neither shows that n9 is reached. */
        tell_message(false, RAFT_MESSAGE_VOTE, "");
        ms = turn_after(1, i % 2 == 0 ? "n9 at 127.0.0.9:9; " : "n9 at 127.0.0.8:8; ");
    }
    assert_int_equal(turn_after(ms - 1, ""), 1);
    tell_message(false, RAFT_MESSAGE_VOTE_REPLY, "");
    assert_int_equal(turn_after(1, ""), ms - 1);
    assert_int_equal(raft_discovery_turn(discovery, 5), 5);
}

static void a_follower_searches_no_node_and_a_leader_only_members(void **state)
{
    (void)state;
    begin_with_two_endpoints();
    long ms = turn_after(0, "");
    record->leader = 7;
    assert_int_equal(turn_after(ms, ""), LONG_MS);
    record->leader = 0;
    record->config = (struct raft_config){1, {{ID, VOTER}}};
    assert_int_equal(turn_after(ms, ""), ms); /* Its time as a follower does not count. */
    record->leader = ID;
    record->role = RAFT_ROLE_LEADER;
    assert_int_equal(turn_after(ms, ""), LONG_MS);
    record->config = (struct raft_config){2, {{ID, VOTER}, {9, LEARNER}}};
    (void)turn_after(0, "n9 at 127.0.0.9:9; ");
}

static void a_bootstrap_waits_until_each_address_of_a_name_was_tried(void **state)
{
    (void)state;
    set_timeout(1000); /* It waits at most 3 s at each address. */
    assert_int_equal(begin_with_name("n9 at 127.0.0.11:9; "), 3000);
    (void)turn_after(3000, "");
    standing_ms += 500; /* The time of a look-up is no silence. */
    assert_int_equal(take_answer("n9 at 127.0.0.12:9; "), 3000);
    (void)turn_after(3000, "");
    assert_in_range(take_answer("awaits n0; n9 at 127.0.0.11:9; "), 4000, 8000);
    TELL(waits, &(struct raft_node_wait){.kind = RAFT_WAIT_NOTHING});
    check_calls("");
    TELL(waits, &(struct raft_node_wait){.kind = RAFT_WAIT_LISTENS});
    check_calls("awaits n9; ");
    assert_int_equal(take_answer(""), 3000);
    tell_message(false, RAFT_MESSAGE_VOTE_REPLY, "awaits n0; ");
    TELL(waits, &(struct raft_node_wait){.kind = RAFT_WAIT_LISTENS});
    check_calls("");
}

static void ipv6_is_looked_up_when_the_first_address_is_silent(void **state)
{
    (void)state;
    begin("127.0.0.3", "nine.test", "awaits n9; ");
    discovery->family = AF_UNSPEC;
    (void)turn_after(0, "");
    long ms = take_answer("n9 at 127.0.0.11:9; ");
    assert_int_equal(ipv6_lookups, 0);
    (void)turn_after(ms, "");
    (void)take_answer("n9 at 127.0.0.12:9; ");
    assert_int_equal(ipv6_lookups, 1);
}

static void a_new_search_begins_at_the_address_of_the_last_reply(void **state)
{
    (void)state;
    (void)turn_after(begin_with_name("n9 at 127.0.0.11:9; "), "");
    long ms = take_answer("n9 at 127.0.0.12:9; ");
    tell_message(false, RAFT_MESSAGE_APPEND_REPLY, "awaits n0; ");
    (void)turn_after(ms, "");
    (void)take_answer("n9 at 127.0.0.11:9; ");
    tell_message(false, RAFT_MESSAGE_APPEND, ""); /* A leader sends it even if it gets nothing. */
    record->leader = 9;
    (void)turn_after(0, "");
    record->leader = 0;
    (void)turn_after(0, "");
    (void)take_answer("n9 at 127.0.0.12:9; ");
}

static void the_name_of_a_node_that_has_moved_is_looked_up_once(void **state)
{
    (void)state;
    (void)begin_with_name("n9 at 127.0.0.11:9; ");
    struct known_node *node = find_node(discovery, 9);
    for (int round = 0; round < 2; round++) {
        first_host = round == 0 ? 21 : 31;
        tell_message(false, RAFT_MESSAGE_APPEND_REPLY, round == 0 ? "awaits n0; " : "");
        stub.counters.moved = 9;
        (void)turn_after(ELECTION_MS - 1, "");
        stub.counters.moved = 7;
        (void)turn_after(1, "");
        assert_false(node->is_move_checked);
        stub.counters.moved = 9;
        (void)turn_after(0, "");
        assert_true(node->is_move_checked);
        (void)take_answer(round == 0 ? "n9 at 127.0.0.21:9; " : "n9 at 127.0.0.31:9; ");
        node->attempt = 1; /* A look-up for a move would begin at 0. */
        (void)turn_after(0, "");
        assert_int_equal(node->attempt, 1);
    }
}

static void a_name_without_an_address_is_reported_once(void **state)
{
    (void)state;
    first_host = 0;
    long ms = begin_with_name("awaits n0; ");
    check_lines("notice: n9: nine.test has no address: ");
    (void)turn_after(ms, "");
    ms = take_answer("");
    check_lines("");
    assert_string_equal(raft_discovery_cause(discovery),
                        "the name of n9 has no address: nine.test");
    record->config = (struct raft_config){1, {{ID, VOTER}}};
    assert_null(raft_discovery_cause(discovery));
    record->config.count = 0;
    first_host = 11;
    (void)turn_after(ms, "");
    (void)take_answer("n9 at 127.0.0.11:9; ");
    assert_null(raft_discovery_cause(discovery));
}

static void a_node_with_a_name_and_without_peers_waits_to_be_found(void **state)
{
    static const struct {
        const char *host;
        uint32_t timeout_ms, wait_ms;
    } rows[] = {{"three.test", 100, 1600},
                {"three.test", 1000, 10000},
                {"localhost", 100, 0},
                {"127.0.0.3", 100, 0}};
    for (size_t i = 0; i < COUNT(rows); i++) {
        bool waits = rows[i].wait_ms != 0;
        set_timeout(rows[i].timeout_ms);
        begin(rows[i].host, nullptr, waits ? "awaits n3; " : "");
        (void)turn_after(waits ? rows[i].wait_ms - 1 : 0, "");
        (void)turn_after(1, waits ? "awaits n0; " : "");
        assert_int_equal(tear_down(state) + set_up(state), 0);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_silent_node_is_tried_at_both_endpoints_in_turn),
        TEST(a_follower_searches_no_node_and_a_leader_only_members),
        TEST(a_bootstrap_waits_until_each_address_of_a_name_was_tried),
        TEST(ipv6_is_looked_up_when_the_first_address_is_silent),
        TEST(a_new_search_begins_at_the_address_of_the_last_reply),
        TEST(the_name_of_a_node_that_has_moved_is_looked_up_once),
        TEST(a_name_without_an_address_is_reported_once),
        TEST(a_node_with_a_name_and_without_peers_waits_to_be_found),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
