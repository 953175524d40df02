/* SPDX-License-Identifier: MIT
 *
 * The conditions of `wait` and `assert`: what is accepted, when it is true, and its explanation.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "unit/view_fixture.h"
#include "view/condition.h"

enum { WORDS_MAX = 8 };

/* Splits the text at ';' into arguments: "up n1;&;leader" is three arguments. */
static struct raft_condition *parse(const char *text, uint64_t after, char *message, size_t bytes)
{
    static char copy[256];
    const char *words[WORDS_MAX];
    int count = 0;
    struct raft_condition *condition = NULL;
    snprintf(copy, sizeof copy, "%s", text);
    for (char *at = copy; at != NULL && count < WORDS_MAX;) {
        char *end = strchr(at, ';');
        words[count++] = at;
        if (end != NULL) {
            *end++ = 0;
        }
        at = end;
    }
    return raft_condition_parse(count, words, after, &condition, message, bytes) == RAFT_OK
               ? condition
               : NULL;
}

static bool holds(struct fixture *fixture, const char *text)
{
    char message[200] = "";
    struct raft_condition *condition = parse(text, 0, message, sizeof message);
    if (condition == NULL) {
        print_error("%s: %s\n", text, message);
    }
    assert_non_null(condition);
    bool value = raft_condition_holds(condition, fixture_look(fixture));
    raft_condition_free(&condition);
    assert_null(condition);
    return value;
}

/* n1 leads term 3 with commit 10; n4 is down; n5 lags and is a candidate. */
static void open_mixed(struct fixture *fixture)
{
    fixture_open(fixture, 5);
    fixture_service(fixture, 4, RAFT_SHM_PROCESS_DOWN, 0);
    struct raft_shm_node record = fixture_record(fixture, 5);
    record.role = RAFT_ROLE_CANDIDATE;
    record.substate = RAFT_SUBSTATE_PRE_VOTE;
    record.commit = 4;
    raft_shm_node_write(fixture->shm, 4, &record);
}

static void terms_mean_what_the_manual_says(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool value;
    } rows[] = {
        {"leader", true},
        {"leader=n1", true},
        {"leader=1", true},
        {"leader=n2", false},
        {"leader!=n2", true},
        {"leader!=n1", false},
        {"leader=n9", false},
        {"no-leader", false},
        {"not no-leader", true},
        {"quorum", true},
        {"term>=3", true},
        {"term>=4", false},
        {"term=3", true},
        {"term>3", false},
        {"term<4", true},
        {"term<=2", false},
        {"term!=2", true},
        {"commit>=10", true},
        {"commit>=11", false},
        {"commit+0", true},
        {"commit+1", false},
        {"converged", false},
        {"healed", true},
        {"up n1", true},
        {"up all", false},
        {"up !n4", true},
        {"up 1-3", true},
        {"down n4", true},
        {"down n4,n5", false},
        {"down n9", false},
        {"up n9", false},
        {"paused n1", false},
        {"paused paused", false},
        {"frozen n1", false},
        {"frozen", false},
        {"not frozen", true},
        {"frozen | up n1", true},
        {"break", false},
        {"break=b1", false},
        {"state n1=leader", true},
        {"state n2,n3=follower", true},
        {"state n5=candidate", true},
        {"state n4=follower", false},
        {"substate n5=pre_vote", true},
        {"substate n5=voting", false},
        {"event nothing-like-this", false},
    };
    struct fixture fixture;
    open_mixed(&fixture);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (holds(&fixture, rows[i].text) != rows[i].value) {
            fail_msg("%s should be %s", rows[i].text, rows[i].value ? "true" : "false");
        }
    }
    fixture_close(&fixture);
}

static void and_binds_closer_than_or_and_arguments(void **state)
{
    (void)state;
    static const struct {
        const char *text; /* T = up n1, F = down n1; ';' separates the arguments */
        bool value;
    } rows[] = {
        {"up n1 & up n2", true},
        {"up n1 & down n2", false},
        {"up n1&up n2", true},
        {"up n1 && up n2", true},
        {"down n1 | up n2", true},
        {"down n1|down n2", false},
        {"down n1 || up n2", true},
        {"up n1 | up n1 & down n1", true},   /* & binds more tightly than | */
        {"down n1 & down n1 | up n1", true}, /* also on the left side */
        {"up n1 | up n1;down n1", false},    /* arguments are joined last */
        {"down n1;up n1 | up n1", false},
        {"up n1;|;down n1", true}, /* operators as arguments */
        {"up;n1;&;not;down;n1", true},
        {"not;down;n1", true},
        {"not not up n1", true},
        {"not up n1 | up n1", true}, /* not binds most tightly */
        {"up n1;up n2;up n3", true},
        {"up n1;down n2;up n3", false},
        {"  up   n1  ", true},
        {"leader;converged", false},
    };
    struct fixture fixture;
    open_mixed(&fixture);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (holds(&fixture, rows[i].text) != rows[i].value) {
            fail_msg("%s should be %s", rows[i].text, rows[i].value ? "true" : "false");
        }
    }
    fixture_close(&fixture);
}

static void call_node(struct fixture *fixture, raft_id id, const char *name)
{
    struct raft_shm_service service;
    assert_true(raft_shm_service_read(fixture->shm, id - 1, &service));
    snprintf(service.name, sizeof service.name, "%s", name);
    raft_shm_service_write(fixture->shm, id - 1, &service);
}

static void a_name_stands_for_its_node(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        enum raft_error error; /* of the check */
        bool holds;
    } rows[] = {
        {"leader=alpha", RAFT_OK, true},       {"leader!=alpha", RAFT_OK, false},
        {"leader=beta", RAFT_OK, false},       {"leader!=beta", RAFT_OK, true},
        {"up alpha", RAFT_OK, true},           {"down beta", RAFT_OK, true},
        {"state alpha=leader", RAFT_OK, true}, {"up alpha,beta", RAFT_OK, false},
        {"up gamma", RAFT_INVALID, false},     {"leader=gamma", RAFT_INVALID, false},
        {"leader!=gamma", RAFT_INVALID, true},
    };
    struct fixture fixture;
    open_mixed(&fixture);
    call_node(&fixture, 1, "alpha");
    call_node(&fixture, 4, "beta");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char message[200] = "";
        struct raft_condition *condition = parse(rows[i].text, 0, message, sizeof message);
        assert_non_null(condition);
        assert_int_equal(
            raft_condition_check(condition, fixture_look(&fixture), message, sizeof message),
            rows[i].error);
        assert_int_equal(rows[i].error == RAFT_OK, message[0] == 0);
        assert_int_equal(raft_condition_holds(condition, &fixture.view), rows[i].holds);
        raft_condition_free(&condition);
    }
    fixture_close(&fixture);
}

static void an_error_names_the_wrong_word(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *part;
    } rows[] = {
        {"bogus", "\"bogus\""},
        {"", "missing at the end"},
        {"leader &", "missing at the end"},
        {"& leader", "missing before"},
        {"leader | | leader", "missing before"},
        {"not", "missing at the end"},
        {"leader=", "not a node"},
        {"leader=3x", "not a node"},
        {"leader=n0", "not a node"},
        {"leader>=n3", "not a node"},
        {"term", "comparison"},
        {"term>=", "not a number"},
        {"term>=x", "not a number"},
        {"term>=-1", "not a number"},
        {"term+1", "comparison"},
        {"commit>=99999999999999999999999", "too large"},
        {"up", "needs a node"},
        {"up=n1", "needs a space"},
        {"up bo-gus", "not a node"},
        {"up minority", "at random"},
        {"not up n1,!follower", "at random"},
        {"state n1", "NODE=NAME"},
        {"state n1=boss", "no such state"},
        {"substate n1=boss", "no such substate"},
        {"event", "needs a regular expression"},
        {"event (", "bad regular expression"},
        {"quorum=3", "takes no value"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char message[200] = "";
        struct raft_condition *condition = parse(rows[i].text, 0, message, sizeof message);
        if (condition != NULL || strstr(message, rows[i].part) == NULL) {
            fail_msg("\"%s\": \"%s\" has no %s", rows[i].text, message, rows[i].part);
        }
    }
    char long_text[200];
    memset(long_text, 'x', sizeof long_text - 1);
    long_text[sizeof long_text - 1] = 0;
    char message[200] = "";
    assert_null(parse(long_text, 0, message, sizeof message));
}

static void too_many_terms_are_refused(void **state)
{
    (void)state;
    const char *words[40];
    for (size_t i = 0; i < 40; i++) {
        words[i] = "leader";
    }
    struct raft_condition *condition = NULL;
    char message[200] = "";
    assert_int_equal(raft_condition_parse(40, words, 0, &condition, message, sizeof message),
                     RAFT_INVALID);
    assert_int_equal(raft_condition_parse(32, words, 0, &condition, message, sizeof message),
                     RAFT_OK);
    raft_condition_free(&condition);
}

static void converged_needs_equal_running_voters(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open(&fixture, 3);
    assert_true(holds(&fixture, "converged"));
    struct raft_shm_node record = fixture_record(&fixture, 3);
    record.digest++;
    raft_shm_node_write(fixture.shm, 2, &record);
    assert_false(holds(&fixture, "converged"));
    /* A node that is down does not count. */
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_DOWN, 0);
    assert_true(holds(&fixture, "converged"));
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_STARTING, (uint32_t)getpid());
    assert_false(holds(&fixture, "converged"));
    fixture_close(&fixture);
}

static void commit_plus_counts_from_the_first_check(void **state)
{
    (void)state;
    struct fixture fixture;
    char message[200] = "";
    fixture_open(&fixture, 1);
    assert_false(holds(&fixture, "commit+18446744073709551615"));
    struct raft_condition *condition = parse("commit+2", 0, message, sizeof message);
    assert_false(raft_condition_holds(condition, fixture_look(&fixture)));
    struct raft_shm_node record = fixture_record(&fixture, 1);
    record.commit = 11;
    raft_shm_node_write(fixture.shm, 0, &record);
    assert_false(raft_condition_holds(condition, fixture_look(&fixture)));
    record.commit = 12;
    raft_shm_node_write(fixture.shm, 0, &record);
    assert_true(raft_condition_holds(condition, fixture_look(&fixture)));
    raft_condition_free(&condition);
    fixture_close(&fixture);
}

static void a_short_state_is_found_in_the_events(void **state)
{
    (void)state;
    struct fixture fixture;
    char message[200] = "";
    fixture_open(&fixture, 3);
    struct raft_condition *condition =
        parse("substate n2=voting;event n2 trace .*timeout", 7, message, sizeof message);
    assert_non_null(condition);
    struct raft_shm_event old = {
        .seq = 7, .type = RAFT_SHM_EVENT_SUBSTATE, .node = 2, .a = RAFT_SUBSTATE_VOTING};
    raft_condition_event(condition, &old);
    assert_false(raft_condition_holds(condition, fixture_look(&fixture)));
    struct raft_shm_event other = {
        .seq = 8, .type = RAFT_SHM_EVENT_SUBSTATE, .node = 3, .a = RAFT_SUBSTATE_VOTING};
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) { /* They must leave room for n2. */
        raft_condition_event(condition, &other);
    }
    struct raft_shm_event news = {
        .seq = 8, .type = RAFT_SHM_EVENT_SUBSTATE, .node = 2, .a = RAFT_SUBSTATE_VOTING};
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
    raft_condition_free(&condition);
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
                                   .b = RAFT_ROLE_LEADER,
                                   .c = 3,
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
                                    .a = RAFT_SHM_PROCESS_UP,
                                    .time = fixture.view.now};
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
    fixture_open(&fixture, 3);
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
    struct raft_shm_event added = {.seq = 1, .type = RAFT_SHM_EVENT_BREAK, .a = 2};
    struct raft_shm_event hit = {.seq = 2, .type = RAFT_SHM_EVENT_BREAK, .node = 1, .a = 2};
    struct raft_shm_event thaw = {.seq = 3, .type = RAFT_SHM_EVENT_FREEZE, .a = 0};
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
    assert_string_equal(message, "needs a breakpoint like break=b1: \"break=x\"");
    fixture_close(&fixture);
}

static void every_term_has_an_explanation(void **state)
{
    (void)state;
    static const char *const terms[] = {
        "leader",   "no-leader", "quorum",    "term>=9",         "commit>=9",
        "commit+3", "converged", "stable",    "healed",          "up n1",
        "down n4",  "paused n9", "frozen n1", "state n5=leader", "substate n5=voting",
        "event x",  "frozen",    "break",     "break=b1",
    };
    struct fixture fixture;
    open_mixed(&fixture);
    for (size_t i = 0; i < sizeof terms / sizeof terms[0]; i++) {
        char message[200] = "";
        char *text = NULL;
        size_t bytes = 0;
        struct raft_condition *condition = parse(terms[i], 0, message, sizeof message);
        (void)raft_condition_holds(condition, fixture_look(&fixture));
        FILE *file = open_memstream(&text, &bytes);
        raft_condition_explain(condition, &fixture.view, file);
        fclose(file);
        assert_int_equal(strncmp(text, terms[i], strlen(terms[i])), 0);
        assert_true(bytes > strlen(terms[i]) + 3); /* ": ", a value, a newline */
        assert_int_equal(text[bytes - 1], '\n');
        free(text);
        raft_condition_free(&condition);
    }
    fixture_close(&fixture);
}

static void only_some_conditions_expect_a_node_to_exit(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool expected;
    } rows[] = {{"leader", false},      {"converged", false}, {"down n1", true},
                {"no-leader", true},    {"not up n1", true},  {"not leader", true},
                {"event exited", true}, {"up n1", false}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char message[200] = "";
        struct raft_condition *condition = parse(rows[i].text, 0, message, sizeof message);
        assert_int_equal(raft_condition_expects_death(condition), rows[i].expected);
        raft_condition_free(&condition);
    }
}

static void all_nodes_can_be_listed(void **state)
{
    (void)state;
    struct fixture fixture;
    char text[256] = "up n1";
    for (raft_id id = 2; id <= RAFT_NODES_MAX; id++) {
        snprintf(text + strlen(text), sizeof text - strlen(text), ",n%u", id);
    }
    fixture_open(&fixture, RAFT_NODES_MAX);
    assert_true(holds(&fixture, text));
    fixture_close(&fixture);
}

static void stable_counts_from_a_later_event_if_the_election_is_overwritten(void **state)
{
    static const struct {
        struct raft_shm_event event;
        bool holds;
    } rows[] = {
        {{.type = RAFT_SHM_EVENT_SUBSTATE, .node = 1, .b = RAFT_ROLE_LEADER, .c = 3}, true},
        {{.type = RAFT_SHM_EVENT_LEADER, .node = 2, .a = 1, .c = 3}, true},
        {{.type = RAFT_SHM_EVENT_SUBSTATE, .node = 1, .b = RAFT_ROLE_CANDIDATE, .c = 3}, false},
        {{.type = RAFT_SHM_EVENT_LEADER, .node = 2, .a = 1, .c = 2}, false},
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
        assert_int_equal(raft_condition_holds(condition, fixture_look(&fixture)), rows[i].holds);
        FILE *file = fmemopen(text, sizeof text, "w");
        raft_condition_explain(condition, &fixture.view, file);
        fclose(file);
        assert_non_null(strstr(text, " for at least "));
        raft_condition_free(&condition);
    }
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(terms_mean_what_the_manual_says),
        cmocka_unit_test(and_binds_closer_than_or_and_arguments),
        cmocka_unit_test(a_name_stands_for_its_node),
        cmocka_unit_test(an_error_names_the_wrong_word),
        cmocka_unit_test(too_many_terms_are_refused),
        cmocka_unit_test(converged_needs_equal_running_voters),
        cmocka_unit_test(commit_plus_counts_from_the_first_check),
        cmocka_unit_test(a_short_state_is_found_in_the_events),
        cmocka_unit_test(stable_is_a_leader_unchanged_for_the_hold),
        cmocka_unit_test(stable_counts_from_the_event_of_the_leader),
        cmocka_unit_test(stable_counts_from_a_later_event_if_the_election_is_overwritten),
        cmocka_unit_test(frozen_means_that_the_running_nodes_have_parked),
        cmocka_unit_test(break_is_true_from_a_hit_to_the_next_thaw),
        cmocka_unit_test(every_term_has_an_explanation),
        cmocka_unit_test(only_some_conditions_expect_a_node_to_exit),
        cmocka_unit_test(all_nodes_can_be_listed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
