/* SPDX-License-Identifier: MIT
 *
 * Requests to a frozen server: its inputs are listed and processed one by one, its state is edited,
 * and breakpoints stop it.
 */
#include "unit/library/server/time_fixture.h"

/* The answer to a step as text: "timer: ran its election timer; term 0 -> 1; sent ..". */
static void check_done(const char *request, const char *expected)
{
    char text[2048];
    struct raft_json *answer = ask(request);
    const struct raft_json *input = raft_json_get(answer, "input");
    const struct raft_json *changes = raft_json_get(answer, "changes");
    const struct raft_json *notes = raft_json_get(answer, "notes");
    const struct raft_json *sent = raft_json_get(answer, "sent");
    int used = snprintf(text, sizeof text, "%s: %s%s", raft_json_string(input, "kind", "none"),
                        raft_json_string(input, "text", ""), raft_json_string(answer, "error", ""));
    for (size_t i = 0; changes != nullptr && i < raft_json_count(changes); i++) {
        const struct raft_json *change = raft_json_at(changes, i);
        char *from = raft_json_text(raft_json_get(change, "from"));
        char *to = raft_json_text(raft_json_get(change, "to"));
        used += snprintf(text + used, sizeof text - (size_t)used, "; %s %s -> %s",
                         raft_json_string(change, "field", ""), from, to);
        free(from);
        free(to);
    }
    for (size_t i = 0; notes != nullptr && i < raft_json_count(notes); i++) {
        used += snprintf(text + used, sizeof text - (size_t)used, "; %s",
                         raft_json_string_at(notes, i));
    }
    for (size_t i = 0; sent != nullptr && i < raft_json_count(sent); i++) {
        used += snprintf(text + used, sizeof text - (size_t)used, "; sent %s",
                         raft_json_string_at(sent, i));
    }
    assert_string_equal(text, expected);
    raft_json_free(&answer);
}

static void check_step(const char *expected)
{
    check_done("{\"verb\":\"step\"}", expected);
}

static void start_frozen(void)
{
    assert_true(raft_shm_freeze(world.shm));
    start_server();
    (void)wait_for(is_parked);
}

/* Each step ends when its writes are on disk, so the next one is the finished write. */
static void test_steps_lead_through_an_election(void **state)
{
    (void)state;
    start_frozen(); /* A single node begins its election when it starts. */
    check_done("{\"verb\":\"campaign\"}",
               "command: is in an election already: the write of its vote for term 1 waits");
    check_step(
        "write: was told that term 1 and the vote for n3 are on disk; role \"candidate\" -> "
        "\"leader\"; substate \"voting\" -> \"became_leader\"; leader null -> \"n3\"; last 0 -> 1");
    check_step(
        "write: was told that the entries up to 1 are on disk; commit 0 -> 1; applied 0 -> 1");
    check_step("none: step: no input is pending at n3");
    check_code("GET", "/status", "", 200);
    int fd = begin_call("PUT /kv/b HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\n2");
    (void)wait_for(has_one_input);
    check_step("request: processed command of a client: put b 2; last 1 -> 2");
    check_step(
        "write: was told that the entries up to 2 are on disk; commit 1 -> 2; applied 1 -> 2");
    end_call(fd, 204, "");
}

/* No timer is due: the clock goes forward to it. */
static void test_a_step_sets_the_clock_forward_to_the_timer(void **state)
{
    (void)state;
    start_frozen();
    raft_time before = raft_shm_now(world.shm);
    check_step("timer: ran its election timer; role \"follower\" -> \"candidate\"; substate "
               "\"starting\" -> \"pre_vote\"; sent vote to n4: term 1 pre, log ends with 0^0");
    raft_time after = raft_shm_now(world.shm);
    assert_in_range(after - before, 50000, 100000);
    check_step("timer: ran its resend timer; sent vote to n4: term 1 pre, log ends with 0^0");
    check_done("{\"verb\":\"campaign\"}",
               "command: began an election; sent vote to n4: term 1 pre, log ends with 0^0");
    check_step("timer: ran its resend timer; sent vote to n4: term 1 pre, log ends with 0^0");
}

/* The vote of a lone node cannot be written. */
static void test_a_step_says_that_the_disk_is_full(void **state)
{
    (void)state;
    raft_log_memory_fail(world.log, RAFT_FULL);
    start_frozen();
    check_done("{\"verb\":\"campaign\"}",
               "command: is in an election already: the write of its vote for term 1 waits; the "
               "disk is full: its writes wait, and so do the messages that depend on "
               "them");
}

static void test_a_parked_node_is_edited(void **state)
{
    (void)state;
    start_server();
    (void)wait_for(is_leading);
    check_refused("{\"verb\":\"poke\",\"term\":5}", 1, "n3 is not frozen");
    (void)freeze();
    check_done(
        "{\"verb\":\"poke\",\"term\":5,\"append\":[2,5]}",
        "command: was edited by hand; role \"leader\" -> \"follower\"; substate \"became_leader\" "
        "-> \"leader_lost\"; term 1 -> 5; vote \"n3\" -> null; leader \"n3\" -> null; last 1 -> 3");
    check_done("{\"verb\":\"poke\",\"truncate\":2}",
               "command: was edited by hand; last 3 -> 1; log truncated: entries "
               "2..3 removed");
    check_done("{\"verb\":\"poke\",\"truncate\":1}",
               "none: poke: n3 cannot have this state: committed entries cannot be removed");
    check_done("{\"verb\":\"poke\",\"append\":[0]}",
               "none: poke: the term of an entry must be at least 1");
    check_done("{\"verb\":\"poke\",\"vote\":-1}",
               "none: poke: numbers must not be negative, and the vote must be a node");
    check_done("{\"verb\":\"poke\"}", "none: poke: there is nothing to change");
}

static void test_what_needs_time_is_refused(void **state)
{
    static const char *const requests[] = {"{\"verb\":\"transfer\",\"to\":4}",
                                           "{\"verb\":\"snapshot\"}",
                                           "{\"verb\":\"change\",\"members\":[]}"};
    (void)state;
    start_frozen();
    for (size_t i = 0; i < 3; i++) {
        check_refused(requests[i], 5, "raftctl thaw");
    }
    check_refused("{\"verb\":\"step\",\"input\":\"tea\"}", 2, "not \"tea\"");
    check_refused("{\"verb\":\"pass\",\"id\":7}", 4, "n3 holds no message 7");
    check_refused("{\"verb\":\"pass\",\"id\":7,\"fate\":\"eat\"}", 2, "not \"eat\"");
}

/* -- breakpoints --------------------------------------------------------------------------------*/

static void add_break(const char *point, const char *action)
{
    static struct raft_breaks breaks;
    char message[256] = "";
    struct raft_break one = {.id = 0};
    uint64_t id;
    raft_breaks_init(&breaks);
    assert_int_equal(raft_break_read_point(&one, point, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_break_read_action(&one, action, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_breaks_add(&breaks, &one, &id, message, sizeof message), RAFT_OK);
    raft_shm_breaks_write(world.shm, &breaks);
}

static void check_break_event(const char *text)
{
    struct raft_shm_cursor cursor = {.next = 1};
    struct raft_shm_event event;
    do {
        assert_true(raft_shm_event_next(world.shm, &cursor, &event));
    } while (event.type != RAFT_SHM_EVENT_BREAK);
    assert_string_equal(event.text, text);
}

static void test_a_breakpoint_freezes_the_cluster(void **state)
{
    (void)state;
    add_break("role=leader", "freeze");
    start_server();
    struct raft_shm_node node = wait_for(is_parked);
    assert_int_equal(node.role, RAFT_ROLE_LEADER);
    assert_int_equal(node.commit, 0);
    assert_true(raft_shm_is_frozen(world.shm));
    check_break_event("b1 freeze: n3 becomes leader in term 1");
    (void)thaw();
    (void)wait_for(is_leading);
}

static void test_a_breakpoint_kills_the_node(void **state)
{
    int status = 0;
    (void)state;
    add_break("role=leader", "kill");
    start_server();
    assert_int_equal(waitpid(world.pid, &status, 0), world.pid);
    world.pid = 0;
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    check_break_event("b1 kill: n3 becomes leader in term 1");
}

int main(void)
{
#define TEST(name, make, end) cmocka_unit_test_setup_teardown(name, make, end)
    const struct CMUnitTest tests[] = {
        TEST(test_steps_lead_through_an_election, make_clients_world, end_http_world),
        TEST(test_a_step_sets_the_clock_forward_to_the_timer, make_half_world, end_world),
        TEST(test_a_step_says_that_the_disk_is_full, make_world, end_world),
        TEST(test_a_parked_node_is_edited, make_world, end_world),
        TEST(test_what_needs_time_is_refused, make_world, end_world),
        TEST(test_a_breakpoint_freezes_the_cluster, make_world, end_world),
        TEST(test_a_breakpoint_kills_the_node, make_world, end_world),
    };
#undef TEST
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
