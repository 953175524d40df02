/* SPDX-License-Identifier: MIT
 *
 * The conditions of `wait` and `assert`: what is accepted, when it is true, and its explanation.
 */
#include "unit/launcher/view/condition_fixture.h"

/* The value of each term in the cluster of open_mixed(). */
static const struct {
    const char *text;
    bool value;
} values[] = {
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
    {"last !n4>=0", true},
    {"last n1,n2,!n2!=999", true},
    {"event nothing-like-this", false},
};

static void terms_mean_what_the_manual_says(void **state)
{
    (void)state;
    struct fixture fixture;
    open_mixed(&fixture);
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        if (holds(&fixture, values[i].text) != values[i].value) {
            fail_msg("%s should be %s", values[i].text, values[i].value ? "true" : "false");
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
        {"leader=", "invalid node"},
        {"leader=3x", "invalid node"},
        {"leader=n0", "invalid node"},
        {"leader>=n3", "invalid node"},
        {"term", "comparison"},
        {"term>=", "invalid number"},
        {"term>=x", "invalid number"},
        {"term>=-1", "invalid number"},
        {"term+1", "comparison"},
        {"commit>=99999999999999999999999", "too large"},
        {"up", "expected a node"},
        {"up=n1", "expected a space"},
        {"up bo-gus", "not a node"},
        {"up minority", "random target"},
        {"not up n1,!follower", "random target"},
        {"state n1", "NODE=NAME"},
        {"state n1=boss", "unknown state"},
        {"substate n1=boss", "unknown substate"},
        {"event", "expected a regular expression"},
        {"event=killed no-leader", "expected a space"},
        {"break=0", "expected a breakpoint"},
        {"not up majority", "random target"},
        {"last n1+1", "comparison"},
        {"event (", "invalid regular expression"},
        {"quorum=3", "takes no value"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char message[200] = "";
        struct raft_condition *condition = parse(rows[i].text, 0, message, sizeof message);
        if (condition != nullptr || strstr(message, rows[i].part) == nullptr) {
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
    struct raft_condition *condition = nullptr;
    char message[200] = "";
    assert_int_equal(raft_condition_parse(33, words, 0, &condition, message, sizeof message),
                     RAFT_INVALID);
    assert_int_equal(raft_condition_parse(32, words, 0, &condition, message, sizeof message),
                     RAFT_OK);
    raft_condition_free(&condition);
}

static void converged_needs_equal_running_voters(void **state)
{
    (void)state;
    struct fixture fixture;
    fixture_open_still(&fixture, 3);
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

static void converged_waits_for_a_joining_node_that_can_hear_the_leader(void **state)
{
    enum { JOINS = RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING };
    static struct raft_faults faults;
    struct fixture fixture;
    (void)state;
    fixture_open_still(&fixture, 2);
    struct raft_shm_node record = fixture_look(&fixture)->nodes[0].node;
    record.config = (struct raft_config){2, {{1, RAFT_MEMBER_VOTER}, {2, JOINS}}};
    raft_shm_node_write(fixture.shm, 0, &record);
    record = fixture_record(&fixture, 2);
    record.leader = 0;
    raft_shm_node_write(fixture.shm, 1, &record);
    fixture_service(&fixture, 2, RAFT_SHM_PROCESS_DOWN, 0);
    assert_true(holds(&fixture, "converged"));
    fixture_service(&fixture, 2, RAFT_SHM_PROCESS_STARTING, (uint32_t)getpid());
    assert_false(holds(&fixture, "converged"));
    fixture_service(&fixture, 2, RAFT_SHM_PROCESS_UP, (uint32_t)getpid());
    assert_false(holds(&fixture, "converged"));

    struct raft_fault cut = {.kind = "cut", .row[0] = 2};
    uint64_t id = 0;
    raft_faults_init(&faults);
    faults.ids[0] = 1;
    faults.ids[1] = 2;
    assert_int_equal(raft_faults_add(&faults, &cut, false, &id), RAFT_OK);
    raft_shm_faults_write(fixture.shm, &faults);
    assert_true(holds(&fixture, "converged"));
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

static void every_term_has_an_explanation(void **state)
{
    (void)state;
    static const char *const terms[] = {
        "leader",   "no-leader", "quorum",    "term>=9",         "commit>=9",
        "commit+3", "converged", "stable",    "healed",          "up n1",
        "down n4",  "paused n9", "frozen n1", "state n5=leader", "substate n5=voting",
        "event x",  "frozen",    "break",     "break=b1",        "healthy",
    };
    struct fixture fixture;
    open_mixed(&fixture);
    for (size_t i = 0; i < sizeof terms / sizeof terms[0]; i++) {
        char message[200] = "";
        char *text = nullptr;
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(terms_mean_what_the_manual_says),
        cmocka_unit_test(and_binds_closer_than_or_and_arguments),
        cmocka_unit_test(a_name_stands_for_its_node),
        cmocka_unit_test(an_error_names_the_wrong_word),
        cmocka_unit_test(too_many_terms_are_refused),
        cmocka_unit_test(converged_needs_equal_running_voters),
        cmocka_unit_test(converged_waits_for_a_joining_node_that_can_hear_the_leader),
        cmocka_unit_test(commit_plus_counts_from_the_first_check),
        cmocka_unit_test(every_term_has_an_explanation),
        cmocka_unit_test(only_some_conditions_expect_a_node_to_exit),
        cmocka_unit_test(all_nodes_can_be_listed),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
