/* SPDX-License-Identifier: MIT
 *
 * A simulated cluster that stops by itself: at a role, a substate or a message. A function of the
 * test looks at the message, changes it or loses it.
 */
#include <string.h>

#include "unit/simulator/sim/pause_fixture.h"

static uint64_t stop_at(struct raft_sim *sim, const char *at, const char *type)
{
    uint64_t number =
        raft_sim_break(sim, &(struct raft_sim_break){.at = at, .type = type}, nullptr, 0);
    assert_int_not_equal(number, 0);
    return number;
}

/* Runs to the next hit, and returns it. */
static const struct raft_hit *await_hit(struct raft_sim *sim)
{
    raft_sim_run(sim, raft_sim_now(sim) + 10 * SECOND);
    const struct raft_hit *hit = raft_sim_hit(sim);
    assert_non_null(hit);
    assert_true(raft_sim_is_frozen(sim, RAFT_SIM_ALL));
    return hit;
}

/* The role has changed, and the leader has sent nothing yet. */
static void the_cluster_stops_when_a_leader_is_elected(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    uint64_t number = stop_at(sim, "role=leader", nullptr);
    assert_int_equal(raft_sim_elect(sim), 0); /* It returns at the breakpoint. */
    const struct raft_hit *hit = raft_sim_hit(sim);
    assert_non_null(hit);
    raft_id leader = hit->moment.node;
    raft_term term = status_of(sim, leader).core.term;
    assert_true(hit->id == number);
    assert_int_equal(hit->moment.point, RAFT_POINT_ROLE);
    assert_int_equal(hit->moment.value, RAFT_ROLE_LEADER);
    assert_int_equal(hit->moment.before, RAFT_ROLE_CANDIDATE);
    assert_int_equal(status_of(sim, leader).core.role, RAFT_ROLE_LEADER);
    for (raft_id id = 1; id <= 3; id++) {
        assert_true(id == leader || status_of(sim, id).core.leader == 0);
    }
    raft_sim_run(sim, raft_sim_now(sim) + 10 * SECOND); /* No election meanwhile. */
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    assert_null(raft_sim_hit(sim));
    assert_int_equal(raft_sim_elect(sim), leader);
    assert_true(status_of(sim, leader).core.term == term);
    finish(&sim);
}

static void a_breakpoint_stops_until_it_is_removed(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    uint64_t number = stop_at(sim, "role=candidate", nullptr);
    (void)stop_at(sim, "substate=voting", nullptr);
    (void)stop_at(sim, "before-send", "vote");
    raft_id first = await_hit(sim)->moment.node;
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    assert_int_equal(await_hit(sim)->moment.node, first);
    assert_true(raft_sim_hit(sim)->id != number);
    assert_int_equal(raft_sim_unbreak(sim, number), 1);
    assert_int_equal(raft_sim_unbreak(sim, number), 0);
    assert_int_equal(raft_sim_unbreak(sim, 0), 2);
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    assert_int_not_equal(raft_sim_elect(sim), 0);
    finish(&sim);
}

/* The substate is already visible when the cluster has stopped. A new leader has gone on to the
 * next one in the same input, and what it sends waits. */
static void every_substate_of_an_election_stops_the_cluster(void **state)
{
    static const struct {
        const char *at;
        enum raft_substate substate;
        enum raft_substate visible;
    } cases[] = {
        {"substate=pre_vote", RAFT_SUBSTATE_PRE_VOTE, RAFT_SUBSTATE_PRE_VOTE},
        {"substate=voting", RAFT_SUBSTATE_VOTING, RAFT_SUBSTATE_VOTING},
        {"substate=became_leader", RAFT_SUBSTATE_BECAME_LEADER, RAFT_SUBSTATE_SENT_ENTRIES},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct raft_sim *sim = raft_sim_begin(3);
        (void)stop_at(sim, cases[i].at, nullptr);
        const struct raft_hit *hit = await_hit(sim);
        assert_int_equal(hit->moment.point, RAFT_POINT_SUBSTATE);
        assert_int_equal(hit->moment.value, cases[i].substate);
        assert_int_equal(status_of(sim, hit->moment.node).core.substate, cases[i].visible);
        raft_sim_thaw(sim, RAFT_SIM_ALL);
        finish(&sim);
    }
}

/* -- functions of breakpoints -------------------------------------------------------------------*/

struct log {
    unsigned calls;
    unsigned points[RAFT_POINT_COUNT];
    raft_term term; /* given to the next append; 0 = as it is */
    bool loses;
};

static bool look(void *context, const struct raft_hit *hit, struct raft_message *message)
{
    struct log *log = context;
    log->calls++;
    log->points[hit->moment.point]++;
    if (message != nullptr && log->term != 0) {
        message->term = log->term;
    }
    return !log->loses;
}

static void look_at(struct raft_sim *sim, const char *at, const char *type, struct log *log)
{
    struct raft_sim_break one = {
        .at = at, .type = type, .then = "mark", .look = look, .context = log};
    assert_int_not_equal(raft_sim_break(sim, &one, nullptr, 0), 0);
}

static void a_function_is_called_at_each_of_the_four_points_of_a_message(void **state)
{
    (void)state;
    struct log log = {.calls = 0};
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    look_at(sim, "before-send", "append", &log);
    look_at(sim, "after-send", "append", &log);
    look_at(sim, "before-process", "append", &log);
    look_at(sim, "after-process", "append", &log);
    raft_sim_propose(sim, leader, "one append to each follower");
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_int_equal(log.points[RAFT_POINT_BEFORE_SEND], 2);
    assert_int_equal(log.points[RAFT_POINT_AFTER_SEND], 2);
    assert_int_equal(log.points[RAFT_POINT_BEFORE_PROCESS], 2);
    assert_int_equal(log.points[RAFT_POINT_AFTER_PROCESS], 2);
    assert_int_equal(log.calls, 8);
    assert_true(raft_sim_is_converged(sim));
    finish(&sim);
}

/* false before a message loses this message only; false after it has no effect. */
static void a_function_loses_a_message_before_but_not_after(void **state)
{
    static const struct {
        const char *at;
        bool is_lost;
    } cases[] = {{"before-send", true},
                 {"before-process", true},
                 {"after-send", false},
                 {"after-process", false}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct log log = {.loses = true};
        struct raft_sim *sim = raft_sim_begin(3);
        raft_id leader = raft_sim_elect(sim);
        raft_sim_run(sim, raft_sim_now(sim) + SECOND);
        raft_index commit = status_of(sim, leader).core.commit;
        look_at(sim, cases[i].at, "append", &log);
        raft_sim_propose(sim, leader, "to both followers");
        raft_sim_run(sim, raft_sim_now(sim) + SECOND / 200);
        assert_int_equal(log.calls, 2);
        assert_int_equal(status_of(sim, leader).core.commit == commit, cases[i].is_lost);
        assert_int_equal(raft_sim_unbreak(sim, 0), 1);
        raft_sim_run(sim, raft_sim_now(sim) + SECOND);
        assert_true(raft_sim_is_converged(sim));
        finish(&sim);
    }
}

/* Raft paper 5.1: a reply with a higher term makes the leader step down. */
static void a_function_changes_a_message(void **state)
{
    (void)state;
    struct log log = {.term = 50};
    struct raft_sim *sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    struct raft_sim_break one = {.at = "before-process",
                                 .type = "append_reply",
                                 .then = "mark",
                                 .count = 1,
                                 .look = look,
                                 .context = &log};
    assert_int_not_equal(raft_sim_break(sim, &one, nullptr, 0), 0);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_int_equal(log.calls, 1);
    assert_true(status_of(sim, leader).core.term >= 50);
    assert_int_not_equal(raft_sim_elect(sim), 0);
    finish(&sim);
}

/* The cluster stops once, and the function is told why once. */
static void the_function_of_a_stop_is_called_once(void **state)
{
    (void)state;
    struct log log = {.calls = 0};
    struct raft_sim *sim = raft_sim_begin(3);
    struct raft_sim_break one = {.at = "role=leader", .look = look, .context = &log};
    assert_int_not_equal(raft_sim_break(sim, &one, nullptr, 0), 0);
    (void)await_hit(sim);
    assert_int_equal(log.calls, 1);
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    assert_int_not_equal(raft_sim_elect(sim), 0);
    assert_int_equal(log.calls, 1);
    finish(&sim);
}

/* -- the example of a leader and its heartbeats -------------------------------------------------*/

/* Stops after the leader has sent all its heartbeats, then before each follower processes its own.
 */
static void heartbeats_are_sent_and_not_processed(void **state)
{
    (void)state;
    struct raft_sim *sim = raft_sim_begin(5);
    raft_id leader = raft_sim_elect(sim);
    struct raft_sim_break sent = {.at = "after-send", .type = "heartbeat", .skip = 3, .count = 1};
    assert_int_not_equal(raft_sim_break(sim, &sent, nullptr, 0), 0);
    assert_int_equal(await_hit(sim)->moment.node, leader);
    struct raft_sim_break arrived = {.at = "before-process", .type = "heartbeat", .count = 4};
    assert_int_not_equal(raft_sim_break(sim, &arrived, nullptr, 0), 0);
    uint64_t followers = 0;
    for (int i = 0; i < 4; i++) {
        raft_sim_thaw(sim, RAFT_SIM_ALL);
        const struct raft_hit *hit = await_hit(sim);
        assert_int_equal(hit->moment.peer, leader);
        followers |= UINT64_C(1) << hit->moment.node;
    }
    assert_true(followers == (UINT64_C(0x3e) & ~(UINT64_C(1) << leader)));
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    assert_int_equal(raft_sim_elect(sim), leader);
    finish(&sim);
}

/* -- AppendEntries is sent, and no follower has processed it ------------------------------------*/

struct stopped {
    struct raft_sim *sim;
    raft_id leader;
    raft_index index; /* of the entry on its way */
};

static struct stopped stop_before_append(void)
{
    struct stopped stopped = {.sim = raft_sim_begin(3)};
    stopped.leader = raft_sim_elect(stopped.sim);
    raft_sim_run(stopped.sim, raft_sim_now(stopped.sim) + SECOND);
    stopped.index = status_of(stopped.sim, stopped.leader).core.last + 1;
    (void)stop_at(stopped.sim, "before-process", "append");
    raft_sim_propose(stopped.sim, stopped.leader, "on its way");
    (void)await_hit(stopped.sim);
    assert_int_equal(raft_sim_unbreak(stopped.sim, 0), 1);
    for (raft_id id = 1; id <= 3; id++) {
        raft_index last = status_of(stopped.sim, id).core.last;
        assert_true(last == stopped.index - (id != stopped.leader));
    }
    return stopped;
}

/* The entry of a leader that has crashed survives, because a follower got it. */
static void the_leader_is_stopped_while_an_append_is_on_its_way(void **state)
{
    (void)state;
    struct stopped stopped = stop_before_append();
    raft_sim_crash(stopped.sim, stopped.leader, 0);
    raft_sim_thaw(stopped.sim, RAFT_SIM_ALL);
    raft_id next = raft_sim_elect(stopped.sim);
    raft_sim_run(stopped.sim, raft_sim_now(stopped.sim) + SECOND);
    assert_int_not_equal(next, stopped.leader);
    assert_true(status_of(stopped.sim, next).core.commit > stopped.index);
    finish(&stopped.sim);
}

/* Raft paper 5.3: a follower removes an entry that conflicts with the leader's. */
static void the_log_of_a_follower_is_changed_while_an_append_is_on_its_way(void **state)
{
    (void)state;
    struct stopped stopped = stop_before_append();
    raft_id follower = stopped.leader % 3 + 1;
    raft_term term = status_of(stopped.sim, follower).core.term;
    raft_term terms[] = {term - 1 > 0 ? term : term, term};
    assert_null(raft_sim_edit(stopped.sim, follower,
                              &(struct raft_edit){.append = terms, .append_count = 2}));
    assert_true(status_of(stopped.sim, follower).core.last == stopped.index + 1);
    raft_sim_thaw(stopped.sim, RAFT_SIM_ALL);
    raft_sim_run(stopped.sim, raft_sim_now(stopped.sim) + SECOND);
    finish(&stopped.sim);
}

/* Raft paper 5.1: the append of an older term is refused, and its leader steps down. */
static void the_term_of_a_follower_is_raised_while_an_append_is_on_its_way(void **state)
{
    (void)state;
    struct stopped stopped = stop_before_append();
    raft_term term = status_of(stopped.sim, stopped.leader).core.term;
    for (raft_id id = 1; id <= 3; id++) {
        if (id != stopped.leader) {
            assert_null(raft_sim_edit(stopped.sim, id, &(struct raft_edit){.term = term + 1}));
        }
    }
    raft_sim_thaw(stopped.sim, RAFT_SIM_ALL);
    for (raft_id id = 1; id <= 3; id++) {
        raft_index last = status_of(stopped.sim, id).core.last;
        assert_true(last == stopped.index - (id != stopped.leader));
    }
    assert_int_not_equal(raft_sim_elect(stopped.sim), 0);
    assert_true(status_of(stopped.sim, stopped.leader).core.term > term);
    raft_sim_run(stopped.sim, raft_sim_now(stopped.sim) + SECOND);
    assert_true(raft_sim_is_converged(stopped.sim));
    finish(&stopped.sim);
}

static void a_wrong_breakpoint_is_refused_with_the_word_that_is_wrong(void **state)
{
    static const struct {
        struct raft_sim_break one;
        const char *word;
    } wrongs[] = {
        {{.at = nullptr}, "missing"},
        {{.at = "before-lunch"}, "before-lunch"},
        {{.at = "role=boss"}, "boss"},
        {{.at = "before-send", .type = "letter"}, "letter"},
        {{.at = "before-send", .when = "height>3"}, "height"},
        {{.at = "before-send", .then = "sing"}, "sing"},
        {{.at = "role=leader", .then = "drop"}, "drop"},
    };
    (void)state;
    struct raft_sim *sim = raft_sim_begin(3);
    for (size_t i = 0; i < sizeof wrongs / sizeof wrongs[0]; i++) {
        char message[300] = "";
        assert_int_equal(raft_sim_break(sim, &wrongs[i].one, message, sizeof message), 0);
        if (strstr(message, wrongs[i].word) == nullptr) {
            fail_msg("%s is not in: %s", wrongs[i].word, message);
        }
        assert_int_equal(raft_sim_break(sim, &wrongs[i].one, nullptr, 0), 0);
    }
    assert_int_equal(raft_sim_unbreak(sim, 0), 0);
    finish(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_cluster_stops_when_a_leader_is_elected),
        cmocka_unit_test(a_breakpoint_stops_until_it_is_removed),
        cmocka_unit_test(every_substate_of_an_election_stops_the_cluster),
        cmocka_unit_test(a_function_is_called_at_each_of_the_four_points_of_a_message),
        cmocka_unit_test(a_function_loses_a_message_before_but_not_after),
        cmocka_unit_test(a_function_changes_a_message),
        cmocka_unit_test(the_function_of_a_stop_is_called_once),
        cmocka_unit_test(heartbeats_are_sent_and_not_processed),
        cmocka_unit_test(the_leader_is_stopped_while_an_append_is_on_its_way),
        cmocka_unit_test(the_log_of_a_follower_is_changed_while_an_append_is_on_its_way),
        cmocka_unit_test(the_term_of_a_follower_is_raised_while_an_append_is_on_its_way),
        cmocka_unit_test(a_wrong_breakpoint_is_refused_with_the_word_that_is_wrong),
    };
    return cmocka_run_group_tests_name("sim: breakpoints", tests, nullptr, nullptr);
}
