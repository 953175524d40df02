/* SPDX-License-Identifier: MIT
 *
 * The conditions that follow events or time: substates, stable, frozen and break.
 */
#include "unit/launcher/view/condition_fixture.h"

static void a_short_state_is_found_in_the_events(void **state)
{
    (void)state;
    struct fixture fixture;
    char message[200] = "";
    fixture_open_still(&fixture, 3);
    struct raft_condition *condition =
        parse("substate n2=voting;event n2 trace .*timeout", 7, message, sizeof message);
    assert_non_null(condition);
    struct raft_shm_event old = {.seq = 7,
                                 .type = RAFT_SHM_EVENT_SUBSTATE,
                                 .node = 2,
                                 .substate.state = RAFT_SUBSTATE_VOTING};
    raft_condition_event(condition, &old);
    assert_false(raft_condition_holds(condition, fixture_look(&fixture)));
    struct raft_shm_event other = {.seq = 8,
                                   .type = RAFT_SHM_EVENT_SUBSTATE,
                                   .node = 3,
                                   .substate.state = RAFT_SUBSTATE_VOTING};
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) { /* They must leave room for n2. */
        raft_condition_event(condition, &other);
    }
    struct raft_shm_event news = {.seq = 8,
                                  .type = RAFT_SHM_EVENT_SUBSTATE,
                                  .node = 2,
                                  .substate.state = RAFT_SUBSTATE_VOTING};
    raft_condition_event(condition, &news);
    assert_false(raft_condition_holds(condition, fixture_look(&fixture)));
    struct raft_shm_event trace = {
        .seq = 9, .type = RAFT_SHM_EVENT_TRACE, .node = 2, .text = "election timeout after 312 ms"};
    raft_condition_event(condition, &trace);
    assert_true(raft_condition_holds(condition, fixture_look(&fixture)));
    raft_condition_free(&condition);
    fixture_close(&fixture);
}

static void stable_is_a_leader_unchanged_for_the_hold(void **state)
{
    (void)state;
    struct fixture fixture;
    char message[200] = "";
    fixture_open(&fixture, 1);
    struct raft_condition *condition = parse("stable", 0, message, sizeof message);
    raft_condition_set_hold(condition, 60000000);
    assert_true(raft_condition_is_only_stable(condition));
    assert_false(raft_condition_holds(condition, fixture_look(&fixture)));
    assert_true(raft_condition_deadline(condition) <= fixture.view.now + 60000000);
    fixture_pass(&fixture, 61000000);
    assert_true(raft_condition_holds(condition, fixture_look(&fixture)));
    assert_int_equal(raft_condition_deadline(condition), UINT64_MAX);
    /* A new term restarts the time. */
    struct raft_shm_node record = fixture_record(&fixture, 1);
    record.role = RAFT_ROLE_LEADER;
    record.term = 4;
    raft_shm_node_write(fixture.shm, 0, &record);
    assert_false(raft_condition_holds(condition, fixture_look(&fixture)));
    assert_false(raft_condition_may_hold(condition));
    raft_condition_free(&condition);
    fixture_close(&fixture);
}

static void stable_is_not_known_without_the_election(void **state)
{
    static const struct {
        const char *text;
        bool holds, may_hold;
    } rows[] = {{"not stable", false, true},
                {"stable & no-leader", false, false},
                {"stable | leader", true, true}};
    struct fixture fixture;
    char message[200] = "";
    (void)state;
    fixture_open(&fixture, 1);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_condition *condition = parse(rows[i].text, 0, message, sizeof message);
        assert_int_equal(raft_condition_holds(condition, fixture_look(&fixture)), rows[i].holds);
        assert_int_equal(raft_condition_may_hold(condition), rows[i].may_hold);
        raft_condition_free(&condition);
    }
    fixture_close(&fixture);
}

static void stable_counts_from_the_event_of_the_leader(void **state)
{
    (void)state;
    struct fixture fixture;
    char message[200] = "";
    fixture_open(&fixture, 1);
    fixture_pass(&fixture, 100000000);
    struct raft_condition *condition = parse("stable", 0, message, sizeof message);
    raft_condition_set_hold(condition, 60000000);
    struct raft_shm_event event = {.seq = 1,
                                   .type = RAFT_SHM_EVENT_ROLE,
                                   .node = 1,
                                   .role.to = RAFT_ROLE_LEADER,
                                   .role.term = 3,
                                   .time = raft_shm_now(fixture.shm) - 61000000};
    raft_condition_event(condition, &event);
    assert_true(raft_condition_holds(condition, fixture_look(&fixture)));
    /* The same leader after a time without one. */
    fixture.view.leader = 0;
    assert_false(raft_condition_holds(condition, &fixture.view));
    assert_false(raft_condition_holds(condition, fixture_look(&fixture)));
    raft_condition_free(&condition);
    /* The same after a pause that ended before the first look. */
    condition = parse("stable", 0, message, sizeof message);
    raft_condition_set_hold(condition, 60000000);
    raft_condition_event(condition, &event);
    event = (struct raft_shm_event){.seq = 2,
                                    .type = RAFT_SHM_EVENT_PROCESS,
                                    .node = 1,
                                    .process.state = RAFT_SHM_PROCESS_UP,
                                    .time = fixture.view.now};
    raft_condition_event(condition, &event);
    assert_false(raft_condition_holds(condition, fixture_look(&fixture)));
    /* The same after a pause between two looks. */
    fixture_pass(&fixture, 61000000);
    assert_true(raft_condition_holds(condition, fixture_look(&fixture)));
    event.time = fixture.view.now;
    raft_condition_event(condition, &event);
    assert_false(raft_condition_holds(condition, fixture_look(&fixture)));
    raft_condition_free(&condition);
    fixture_close(&fixture);
}

static void park(struct fixture *fixture, raft_id id)
{
    struct raft_shm_node record = fixture_record(fixture, id);
    record.role = id == 1 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
    record.parked = raft_shm_gate_epoch(fixture->shm);
    raft_shm_node_write(fixture->shm, id - 1, &record);
}

static void frozen_means_that_the_running_nodes_have_parked(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_DOWN, 0);
    raft_shm_freeze_slots(fixture.shm, 1 << 1);
    assert_false(holds(&fixture, "frozen n2"));
    park(&fixture, 2);
    assert_true(holds(&fixture, "frozen n2"));
    assert_false(holds(&fixture, "frozen")); /* Time goes on. */
    assert_true(raft_shm_freeze(fixture.shm));
    park(&fixture, 2);
    assert_false(holds(&fixture, "frozen"));
    park(&fixture, 1);
    assert_true(holds(&fixture, "frozen"));
    assert_true(holds(&fixture, "frozen;up n1"));
    assert_true(holds(&fixture, "frozen leader"));
    assert_false(holds(&fixture, "frozen n3"));
    raft_shm_thaw(fixture.shm);
    assert_false(holds(&fixture, "frozen"));
    fixture_close(&fixture);
}

static void break_is_true_from_a_hit_to_the_next_thaw(void **state)
{
    (void)state;
    struct fixture fixture;
    char message[200] = "";
    struct raft_shm_event added = {.seq = 1, .type = RAFT_SHM_EVENT_BREAK, .breakpoint.id = 2};
    struct raft_shm_event hit = {
        .seq = 2, .type = RAFT_SHM_EVENT_BREAK, .node = 1, .breakpoint.id = 2};
    struct raft_shm_event thaw = {
        .seq = 3, .type = RAFT_SHM_EVENT_FREEZE, .freeze.state = RAFT_SHM_THAWED};
    fixture_open(&fixture, 1);
    /* The hit may be older than the wait. */
    struct raft_condition *any = parse("break", 9, message, sizeof message);
    struct raft_condition *other = parse("break=b1", 9, message, sizeof message);
    struct raft_condition *same = parse("break=2", 9, message, sizeof message);
    const struct {
        const struct raft_shm_event *event;
        bool value;
    } rows[] = {{&added, false}, {&hit, true}, {&thaw, false}, {&hit, true}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        raft_condition_event(any, rows[i].event);
        raft_condition_event(other, rows[i].event);
        raft_condition_event(same, rows[i].event);
        assert_int_equal(raft_condition_holds(any, fixture_look(&fixture)), rows[i].value);
        assert_int_equal(raft_condition_holds(same, fixture_look(&fixture)), rows[i].value);
        assert_false(raft_condition_holds(other, fixture_look(&fixture)));
    }
    raft_condition_free(&any);
    raft_condition_free(&other);
    raft_condition_free(&same);
    assert_null(parse("break=x", 0, message, sizeof message));
    assert_string_equal(message, "expected a breakpoint such as break=b1 in \"break=x\"");
    fixture_close(&fixture);
}

static void stable_counts_from_a_later_event_if_the_election_is_overwritten(void **state)
{
    static const struct {
        struct raft_shm_event event;
        bool holds;
    } rows[] = {
        {{.type = RAFT_SHM_EVENT_SUBSTATE,
          .node = 1,
          .substate.role = RAFT_ROLE_LEADER,
          .substate.term = 3},
         true},
        {{.type = RAFT_SHM_EVENT_LEADER, .node = 2, .leader.id = 1, .leader.term = 3}, true},
        {{.type = RAFT_SHM_EVENT_SUBSTATE,
          .node = 1,
          .substate.role = RAFT_ROLE_CANDIDATE,
          .substate.term = 3},
         false},
        {{.type = RAFT_SHM_EVENT_LEADER, .node = 2, .leader.id = 1, .leader.term = 2}, false},
        {{.type = RAFT_SHM_EVENT_ROLE,
          .node = 1,
          .role.from = RAFT_ROLE_LEADER,
          .role.to = RAFT_ROLE_LEADER,
          .role.term = 3},
         false},
    };
    struct fixture fixture;
    char text[200] = "";
    (void)state;
    fixture_open(&fixture, 1);
    fixture_pass(&fixture, 100000000);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_condition *condition = parse("stable", 0, text, sizeof text);
        struct raft_shm_event later = rows[i].event;
        later.time = raft_shm_now(fixture.shm);
        raft_condition_set_hold(condition, 60000000);
        raft_condition_event(condition, &rows[i].event);
        raft_condition_event(condition, &later);
        later = (struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS,
                                        .node = 1,
                                        .process.state = RAFT_SHM_PROCESS_UP,
                                        .time = later.time};
        if (!rows[i].holds) { /* The supervisor may report the start after the first probe. */
            raft_condition_event(condition, &later);
        }
        assert_int_equal(raft_condition_holds(condition, fixture_look(&fixture)), rows[i].holds);
        assert_int_equal(raft_condition_may_hold(condition), !rows[i].holds);
        FILE *file = fmemopen(text, sizeof text, "w");
        raft_condition_explain(condition, &fixture.view, file);
        fclose(file);
        assert_non_null(strstr(text, " for at least "));
        raft_condition_free(&condition);
    }
    fixture_close(&fixture);
}

/* n1 leads term 3. Each row has an earlier election, and what happened then. */
static void new_leader_is_the_successor_of_the_last_one_that_was_hit(void **state)
{
#define PROCESS(id, to)                                                                            \
    {.type = RAFT_SHM_EVENT_PROCESS, .node = (id), .process.state = RAFT_SHM_PROCESS_##to}
#define LOSS(id) {.type = RAFT_SHM_EVENT_FAULT, .fault.is_made = 1, .data.lossy_node = (id)}
#define SIDES(...)                                                                                 \
    {                                                                                              \
        .type = RAFT_SHM_EVENT_FAULT, .fault.is_made = 1, .data.network = {                        \
            2,                                                                                     \
            3,                                                                                     \
            {1, 2, 3},                                                                             \
            {__VA_ARGS__}                                                                          \
        }                                                                                          \
    }
    static const struct {
        raft_id leader;
        raft_term term;
        struct raft_shm_event event;
        bool holds;
    } rows[] = {
        {2, 2, PROCESS(2, DOWN), true},
        {2, 2, PROCESS(2, PAUSED), true},
        {2, 2, PROCESS(3, DOWN), false},
        {1, 2, PROCESS(1, DOWN), true},
        {1, 3, PROCESS(1, PAUSED), false},
        {2, 2, SIDES(0, 1, 0), true},
        {2, 2, SIDES(0, 0, 1), false},
        {1, 3, SIDES(0, 1, 1), false},
        {2, 2, LOSS(2), true},
        {2, 2, LOSS(3), false},
        {2, 2, LOSS(0), false},
    };
    struct fixture fixture;
    char text[200] = "";
    (void)state;
    fixture_open_still(&fixture, 3);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_condition *condition = parse("new-leader", 9, text, sizeof text);
        const struct raft_shm_event election = {.type = RAFT_SHM_EVENT_ROLE,
                                                .node = rows[i].leader,
                                                .role.to = RAFT_ROLE_LEADER,
                                                .role.term = rows[i].term};
        raft_condition_event(condition, &election);
        raft_condition_event(condition, &rows[i].event);
        assert_int_equal(raft_condition_holds(condition, fixture_look(&fixture)), rows[i].holds);
        raft_condition_free(&condition);
    }
    fixture_close(&fixture);
}

/* n1 has led for 100 s, and the events happened just now. */
static void stable_counts_from_a_cut_and_on_request_from_any_fault(void **state)
{
    static const struct {
        struct raft_shm_event events[2];
        bool looking_back, from_fault;
    } rows[] = {
        {{PROCESS(2, DOWN)}, true, false},
        {{PROCESS(2, PAUSED)}, true, false},
        {{PROCESS(2, UP)}, true, true},
        {{LOSS(0)}, true, false},
        {{{.type = RAFT_SHM_EVENT_FREEZE, .freeze = {RAFT_SHM_FROZEN, .slots = 2}}}, true, false},
        {{{.type = RAFT_SHM_EVENT_FREEZE, .freeze.state = RAFT_SHM_FROZEN}}, true, true},
        {{{.type = RAFT_SHM_EVENT_FAULT}}, true, true},
        {{SIDES(0, 0, 1), {.type = RAFT_SHM_EVENT_FAULT}}, true, false},
        {{SIDES(0, 1, 1), {.type = RAFT_SHM_EVENT_FAULT}}, false, false},
    };
    const struct raft_shm_event election = {
        .type = RAFT_SHM_EVENT_ROLE, .node = 1, .role.to = RAFT_ROLE_LEADER, .role.term = 3};
    struct fixture fixture;
    char text[200] = "";
    (void)state;
    fixture_open(&fixture, 1);
    fixture_pass(&fixture, 100000000);

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_condition *condition = parse("stable", 0, text, sizeof text);
        raft_condition_set_hold(condition, 60000000);
        raft_condition_event(condition, &election);
        for (size_t k = 0; k < 2; k++) {
            struct raft_shm_event event = rows[i].events[k];
            event.time = raft_shm_now(fixture.shm);
            raft_condition_event(condition, &event);
        }

        assert_int_equal(raft_condition_holds(condition, fixture_look(&fixture)),
                         rows[i].looking_back);
        raft_condition_count_from_fault(condition);
        assert_int_equal(raft_condition_holds(condition, &fixture.view), rows[i].from_fault);
        raft_condition_free(&condition);
    }
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_short_state_is_found_in_the_events),
        cmocka_unit_test(stable_is_a_leader_unchanged_for_the_hold),
        cmocka_unit_test(stable_is_not_known_without_the_election),
        cmocka_unit_test(stable_counts_from_the_event_of_the_leader),
        cmocka_unit_test(stable_counts_from_a_later_event_if_the_election_is_overwritten),
        cmocka_unit_test(new_leader_is_the_successor_of_the_last_one_that_was_hit),
        cmocka_unit_test(stable_counts_from_a_cut_and_on_request_from_any_fault),
        cmocka_unit_test(frozen_means_that_the_running_nodes_have_parked),
        cmocka_unit_test(break_is_true_from_a_hit_to_the_next_thaw),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
