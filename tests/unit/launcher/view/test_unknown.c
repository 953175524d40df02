/* SPDX-License-Identifier: MIT
 *
 * A field that is unknown is shown as "-" or null, and no condition, target or check uses its
 * value.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "timeline/timeline.h"
#include "unit/still_view_fixture.h"
#include "view/checks.h"
#include "view/condition.h"
#include "view/fields.h"
#include "view/target.h"

static struct fixture fixture;

/* Changes the record of each node; the values stay as fixture_open_still() wrote them. */
static const struct raft_view *set_unknown(uint32_t unknown)
{
    for (uint32_t slot = 0; slot < fixture.nodes; slot++) {
        struct raft_shm_node record;
        assert_true(raft_shm_node_read(fixture.shm, slot, &record));
        record.unknown = unknown;
        record.written = 1;
        record.vote = 1;
        record.digest = 1;
        raft_shm_node_write(fixture.shm, slot, &record);
    }
    return fixture_look(&fixture);
}

static int set_up(void **state)
{
    (void)state;
    fixture_open_still(&fixture, 3);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_close(&fixture);
    return 0;
}

static bool is_null(const struct raft_view *view, const char *key)
{
    struct raft_json *json = raft_json_object();
    raft_fields_add(json, view, &view->nodes[1], false);
    raft_fields_add(json, view, &view->nodes[1], true);
    bool is_in_log = strcmp(key, "first") == 0 || strcmp(key, "last") == 0;
    const struct raft_json *value =
        raft_json_get(is_in_log ? raft_json_get(json, "log") : json, key);
    assert_non_null(value);
    bool result = raft_json_kind(value) == RAFT_JSON_NULL;
    raft_json_free(&json);
    return result;
}

static void a_program_that_starts_shows_no_field_of_its_former_process(void **state)
{
    static struct raft_view view;
    (void)state;
    view = *set_unknown(0);
    view.nodes[1].process = RAFT_SHM_PROCESS_STARTING;
    view.nodes[1].service.incarnation++;
    assert_false(is_null(&view, "term"));
    view.cluster.lacks = RAFT_PROGRAM_LACKS;
    assert_true(is_null(&view, "term") && is_null(&view, "voted_for"));
    assert_true(is_null(&view, "first") && is_null(&view, "last"));
    char text[RAFT_FIELD_TEXT_BYTES];
    assert_string_equal(raft_fields_format("{log}", &view, &view.nodes[1], text), "-");
}

static void each_field_depends_on_its_own_bit(void **state)
{
    (void)state;
    static const struct {
        const char *key;
        uint32_t bit;
    } rows[] = {{"state", RAFT_KNOWN_ROLE},         {"substate", RAFT_KNOWN_SUBSTATE},
                {"term", RAFT_KNOWN_TERM},          {"voted_for", RAFT_KNOWN_VOTE},
                {"votes_granted", RAFT_KNOWN_VOTE}, {"leader", RAFT_KNOWN_LEADER},
                {"commit", RAFT_KNOWN_COMMIT},      {"lag", RAFT_KNOWN_COMMIT},
                {"applied", RAFT_KNOWN_APPLIED},    {"digest", RAFT_KNOWN_APPLIED},
                {"first", RAFT_KNOWN_FIRST},        {"last", RAFT_KNOWN_LOG},
                {"last_term", RAFT_KNOWN_LOG},      {"durable", RAFT_KNOWN_STORE},
                {"boots", RAFT_KNOWN_STORE},        {"disk_full", RAFT_KNOWN_STORE},
                {"write_us", RAFT_KNOWN_STORE}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_true(is_null(set_unknown(rows[i].bit), rows[i].key));
        assert_false(is_null(set_unknown(RAFT_KNOWN_ALL & ~rows[i].bit), rows[i].key));
    }
    assert_false(is_null(set_unknown(0), "promised_term"));
    fixture.view.nodes[1].node.digest = 0;
    assert_true(is_null(&fixture.view, "digest"));
    set_unknown(RAFT_SHM_POLLED);
    fixture.view.cluster.lacks = RAFT_CAN_REPORT; /* as for every server */
    assert_true(is_null(&fixture.view, "promised_term"));
    assert_true(is_null(&fixture.view, "promised_index"));
    fixture.view.nodes[1].node.election_deadline = 1;
    assert_false(is_null(&fixture.view, "election_in_ms"));
    fixture.view.nodes[1].process = RAFT_SHM_PROCESS_DOWN;
    assert_true(is_null(&fixture.view, "election_in_ms"));
    assert_false(is_null(&fixture.view, "state")); /* Scripts read the last known role. */
}

static void assert_shown(uint32_t unknown, const char *expected)
{
    char text[RAFT_FIELD_TEXT_BYTES];
    const struct raft_view *view = set_unknown(unknown);
    const char *format = "{id}: {state} {term} {commit} {lag} {log}.";
    assert_string_equal(raft_fields_format(format, view, &view->nodes[1], text), expected);
}

static void unknown_is_a_dash(void **state)
{
    (void)state;
    char text[RAFT_FIELD_NUMBER_BYTES];
    assert_shown(0, "n2: follower 3 10 0 1-10.");
    assert_shown(RAFT_KNOWN_FIRST | RAFT_KNOWN_COMMIT, "n2: follower 3 - - ..10.");
    assert_string_equal(raft_field_highest(&fixture.view, RAFT_KNOWN_TERM, text), "3");
    assert_string_equal(raft_field_highest(&fixture.view, RAFT_KNOWN_COMMIT, text), "-");
    assert_shown(RAFT_KNOWN_ALL, "n2: - - - - -.");
    assert_int_equal(fixture.view.health, RAFT_HEALTH_UNKNOWN);
    assert_int_equal(raft_timeline_state(&fixture.view.nodes[1]), RAFT_TIMELINE_UNKNOWN);
}

static void leader_is_not_stale_while_its_followers_are_unknown(void **state)
{
    (void)state;
    struct raft_view *view = &fixture.view;
    (void)set_unknown(RAFT_KNOWN_ALL);
    view->nodes[0].node.unknown = 0;
    view->nodes[0].node.role = RAFT_ROLE_LEADER;
    view->now += 100 * view->cluster.election_timeout;
    view->leader = 0;
    raft_view_judge(view);
    assert_int_equal(view->health, RAFT_HEALTH_UNKNOWN);
    assert_false(view->nodes[0].stale_leader);
}

static struct raft_condition *parse(const char *text)
{
    char message[200];
    struct raft_condition *condition = nullptr;
    assert_int_equal(raft_condition_parse(1, &text, 0, &condition, message, sizeof message),
                     RAFT_OK);
    return condition;
}

static bool holds(const char *prefix, const char *text, uint32_t unknown)
{
    char whole[64];
    snprintf(whole, sizeof whole, "%s%s", prefix, text);
    struct raft_condition *condition = parse(whole);
    const struct raft_shm_event election = {
        .type = RAFT_SHM_EVENT_ROLE, .node = 1, .role.to = RAFT_ROLE_LEADER, .role.term = 3};
    raft_condition_event(condition, &election);
    bool value = raft_condition_holds(condition, set_unknown(unknown));
    raft_condition_free(&condition);
    return value;
}

static void a_condition_on_an_unknown_field_is_false_both_ways(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        uint32_t bit;
    } rows[] = {{"leader", RAFT_KNOWN_ROLE},
                {"no-leader", RAFT_KNOWN_ROLE},
                {"stable", RAFT_KNOWN_ROLE},
                {"healthy", RAFT_KNOWN_ALL},
                {"term<5", RAFT_KNOWN_TERM},
                {"commit=0", RAFT_KNOWN_COMMIT},
                {"converged", RAFT_KNOWN_COMMIT},
                {"converged", RAFT_KNOWN_LOG},
                {"state n2=follower", RAFT_KNOWN_ROLE},
                {"substate n2=synced", RAFT_KNOWN_SUBSTATE},
                {"last n2<11", RAFT_KNOWN_LOG}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_true(holds("", rows[i].text, 0) != holds("not ", rows[i].text, 0));
        assert_false(holds("", rows[i].text, rows[i].bit));
        assert_false(holds("not ", rows[i].text, rows[i].bit));
    }
    assert_true(holds("", "converged", RAFT_KNOWN_APPLIED));
}

/* In term 3 with commit index 10. 'y' = true, 'n' = its negation is true, '-' = neither. */
static void a_silent_host_decides_no_condition(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *values; /* with 0 to 3 silent nodes, from n3 down */
    } rows[] = {{"up n3", "ynnn"},     {"down n3", "n---"},   {"paused n3", "n---"},
                {"frozen n3", "n---"}, {"down n1", "nnn-"},   {"state n3=leader", "n---"},
                {"quorum", "yy--"},    {"leader", "yy--"},    {"leader!=n3", "yy--"},
                {"up leader", "yy--"}, {"converged", "y---"}, {"term>=3", "yyyy"},
                {"term>3", "nn--"},    {"term=3", "yy--"},    {"term=4", "nn--"},
                {"term<3", "nnnn"},    {"commit<11", "yy--"}, {"commit+1", "nn--"}};
    struct raft_shm_cluster cluster;
    assert_true(raft_shm_cluster_read(fixture.shm, &cluster));
    cluster.lacks = RAFT_CAN_CONTROL;
    raft_shm_cluster_write(fixture.shm, &cluster);
    for (uint32_t silent = 0; silent <= 3; silent++) {
        for (raft_id id = 1; id <= 3; id++) {
            struct raft_shm_node record = fixture_record(&fixture, id);
            record.role = id == 1 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
            record.heard = 0;
            record.unknown = RAFT_SHM_POLLED;
            record.unknown |=
                id + silent > 3 ? RAFT_SHM_SILENT | RAFT_KNOWN_ROLE | RAFT_KNOWN_LEADER : 0;
            raft_shm_node_write(fixture.shm, id - 1, &record);
        }
        for (size_t i = 0; i < 2 * (sizeof rows / sizeof rows[0]); i++) {
            char text[64];
            snprintf(text, sizeof text, "%s%s", i % 2 == 0 ? "" : "not ", rows[i / 2].text);
            struct raft_condition *condition = parse(text);
            bool value = raft_condition_holds(condition, fixture_look(&fixture));
            raft_condition_free(&condition);
            if (value != (rows[i / 2].values[silent] == "yn"[i % 2])) {
                fail_msg("%s is %d with %u silent nodes", text, value, silent);
            }
        }
    }
}

static void of_two_leaders_without_terms_only_a_named_one_counts(void **state)
{
    (void)state;
    for (raft_id named = 0; named <= 1; named++) {
        for (raft_id id = 1; id <= 3; id++) {
            struct raft_shm_node record = fixture_record(&fixture, id);
            record.role = id == 2 ? RAFT_ROLE_FOLLOWER : RAFT_ROLE_LEADER;
            record.leader = id == 2 ? 3 * named : id;
            record.heard = 0;
            record.peers_count = 0;
            record.unknown = RAFT_SHM_POLLED | RAFT_KNOWN_TERM;
            record.unknown |= record.leader == 0 ? RAFT_KNOWN_LEADER : 0;
            raft_shm_node_write(fixture.shm, id - 1, &record);
        }
        const struct raft_view *view = fixture_look(&fixture);
        assert_int_equal(view->leader, 3 * named);
        assert_int_equal((view->unknown & RAFT_KNOWN_LEADER) == 0, named);
        assert_int_equal(view->nodes[0].stale_leader, named);
        assert_false(view->nodes[2].stale_leader);
    }
}

static void commit_plus_counts_from_the_first_known_index(void **state)
{
    (void)state;
    struct raft_condition *condition = parse("commit+1");
    assert_false(raft_condition_holds(condition, set_unknown(RAFT_KNOWN_COMMIT)));
    assert_false(raft_condition_holds(condition, set_unknown(0)));
    fixture.view.commit++;
    assert_true(raft_condition_holds(condition, &fixture.view));
    raft_condition_free(&condition);
}

static void a_target_needs_known_roles(void **state)
{
    (void)state;
    static const char *const texts[] = {"leader", "!leader", "followers", "!candidate"};
    struct raft_target target;
    char message[160];
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_int_equal(
            raft_target_parse(texts[i], set_unknown(0), nullptr, &target, message, sizeof message),
            RAFT_OK);
        assert_int_equal(raft_target_parse(texts[i], set_unknown(RAFT_KNOWN_ROLE), nullptr, &target,
                                           message, sizeof message),
                         RAFT_NOT_FOUND);
        assert_non_null(strstr(message, "not known"));
        assert_int_equal(target.lacks_leader, i < 2);
    }
}

/* Writes one letter for each check: ok, not checked, or broken. */
static void assert_checks(struct raft_view_checks *checks, const char *expected)
{
    char states[RAFT_LIVE_COUNT + 1] = "";
    raft_view_checks_read(checks, fixture.shm);
    for (uint32_t i = 0; i < RAFT_LIVE_COUNT; i++) {
        struct raft_live_result result;
        raft_live_result(checks->live, (enum raft_live_check)i, &result);
        if (result.state == RAFT_LIVE_OK) {
            states[i] = 'o';
        } else if (result.state == RAFT_LIVE_UNCHECKED) {
            states[i] = '-';
        } else {
            states[i] = 'B';
        }
        assert_true(states[i] != '-' || strstr(result.text, "of n1 is not known") != nullptr);
    }
    assert_string_equal(states, expected);
}

static void a_check_without_its_fields_is_not_made(void **state)
{
    (void)state;
    static const struct {
        uint32_t unknown;
        const char *states;
    } rows[] = {{RAFT_KNOWN_ALL, "---------"},     {0, "ooooooooo"},
                {RAFT_KNOWN_ROLE, "-o-o-oooo"},    {RAFT_KNOWN_TERM, "---ooo--o"},
                {RAFT_KNOWN_VOTE, "o-ooooo-o"},    {RAFT_KNOWN_LOG, "oo---oo-o"},
                {RAFT_KNOWN_COMMIT, "oooo-o--o"},  {RAFT_KNOWN_MATCH, "oooo-oooo"},
                {RAFT_KNOWN_APPLIED, "ooooo-ooo"}, {RAFT_KNOWN_INVARIANTS, "oooooooo-"},
                {RAFT_KNOWN_ALL, "oooooooo-"} /* after a restart */};
    struct raft_view_checks checks;
    raft_view_checks_init(&checks);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        set_unknown(rows[i].unknown);
        assert_checks(&checks, rows[i].states);
    }
    raft_view_checks_finish(&checks);
}

/* The log, the term and the commit index of the leader go back, and so does a promise. */
static void values_of_unknown_fields_accuse_no_node(void **state)
{
    (void)state;
    for (int is_known = 0; is_known <= 1; is_known++) {
        struct raft_live *live = raft_live_create();
        struct raft_live_node node = {.id = 1,
                                      .incarnation = 1,
                                      .role = RAFT_ROLE_LEADER,
                                      .term = 3,
                                      .commit = 9,
                                      .last = 9,
                                      .promised_term = 3};
        raft_live_node(live, &node);
        node.unknown = is_known ? 0 : RAFT_KNOWN_ALL;
        node.commit = node.last = 0;
        raft_live_node(live, &node);
        node.term = 0;
        raft_live_node(live, &node);
        node.incarnation++;
        raft_live_node(live, &node);
        uint32_t broken = 0;
        for (uint32_t i = 0; i < RAFT_LIVE_COUNT; i++) {
            struct raft_live_result result;
            raft_live_result(live, (enum raft_live_check)i, &result);
            broken += result.state == RAFT_LIVE_BROKEN ? 1 : 0;
        }
        assert_int_equal(broken, is_known ? 3 : 0);
        raft_live_destroy(&live);
    }
}

/* n1 leads, and was last heard three configured timeouts ago. */
static void a_leader_with_an_unknown_timer_has_its_own_timing(void **state)
{
    static const struct {
        uint32_t unknown;
        raft_time measured; /* in configured timeouts */
        raft_id leader;
    } rows[] = {
        {0, 4, 0}, {RAFT_KNOWN_TIMER, 0, 1}, {RAFT_KNOWN_TIMER, 2, 0}, {RAFT_KNOWN_TIMER, 4, 1}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        static struct raft_view view;
        view = *set_unknown(rows[i].unknown);
        view.now = 10 * (raft_time)FIXTURE_T_US;
        view.leader = 0;
        for (uint32_t k = 0; k < view.nodes_count; k++) {
            view.nodes[k].node.election_timeout = rows[i].measured * FIXTURE_T_US;
            view.nodes[k].node.heard = 7 * (raft_time)FIXTURE_T_US;
            view.nodes[k].node.peers_count = 0;
        }
        raft_view_judge(&view);
        assert_int_equal(view.leader, rows[i].leader);
        assert_int_equal(view.cluster.election_timeout,
                         (i < 2 ? 1 : rows[i].measured) * FIXTURE_T_US);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_program_that_starts_shows_no_field_of_its_former_process,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(each_field_depends_on_its_own_bit, set_up, tear_down),
        cmocka_unit_test_setup_teardown(unknown_is_a_dash, set_up, tear_down),
        cmocka_unit_test_setup_teardown(leader_is_not_stale_while_its_followers_are_unknown, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_condition_on_an_unknown_field_is_false_both_ways, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(commit_plus_counts_from_the_first_known_index, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_silent_host_decides_no_condition, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_target_needs_known_roles, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_check_without_its_fields_is_not_made, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_leader_with_an_unknown_timer_has_its_own_timing, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(of_two_leaders_without_terms_only_a_named_one_counts,
                                        set_up, tear_down),
        cmocka_unit_test(values_of_unknown_fields_accuse_no_node),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
