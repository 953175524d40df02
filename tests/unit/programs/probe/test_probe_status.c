/* SPDX-License-Identifier: MIT */
/* The state of a server that the answers to its probes show. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"
#include "probe/states.h"
#include "raft/config.h"
#include "raft/known.h"
#include "shm/cause.h"

static struct raft_recipe recipe;
static struct raft_probe_reading reading;
static struct raft_node_status status;
static const struct raft_spec spec = {
    .program = "server {id}",
    .nodes_count = 2,
    .nodes = {{.id = 1}, {.id = 2, .name = "bob", .server = {"127.0.0.1", {7001, 7101}}}}};

static void add_probe(struct raft_recipe_step step)
{
    char why[256];
    reading.recipe = &recipe;
    reading.spec = &spec;
    reading.id = 1;
    recipe.probes[recipe.probes_count] = step;
    assert_true(raft_probe_rules_init(&reading.sources[recipe.probes_count++].rules, &step, why,
                                      sizeof why));
}

static int remove_probes(void **state)
{
    (void)state;
    while (recipe.probes_count > 0) {
        raft_probe_rules_finish(&reading.sources[--recipe.probes_count].rules);
    }
    memset(&reading, 0, sizeof reading);
    memset(&recipe, 0, sizeof recipe);
    return 0;
}

static bool give(uint32_t index, const char *answer)
{
    struct raft_probe_text text = {.bytes = {answer, strlen(answer)}};
    bool is_taken = raft_probe_take(&reading, index, &text);
    raft_json_free(&text.json);
    raft_probe_conclude(&reading, &status);
    return is_taken;
}

static bool knows(uint32_t field)
{
    return (status.unknown & field) == 0;
}

static void test_a_leader_has_only_the_term_of_its_line(void **state)
{
    (void)state;
    add_probe(
        (struct raft_recipe_step){RAFT_RECIPE_FILE, .rules = {"became (\\S+)", "term (\\d+)"}});
    give(0, "became StateLeader in term 3");
    assert_true(status.core.role == RAFT_ROLE_LEADER && status.core.term == 3);
    give(0, "a message of term 4");
    assert_true(status.core.role == RAFT_ROLE_LEADER && !knows(RAFT_KNOWN_TERM));
    give(0, "became FOLLOWER");
    give(0, "a message of term 2");
    assert_true(status.core.role == RAFT_ROLE_FOLLOWER && status.core.term == 4);
    give(0, "became leader");
    assert_false(knows(RAFT_KNOWN_TERM));
    give(0, "became not_leader");
    assert_false(knows(RAFT_KNOWN_ROLE));
}

static void test_a_log_may_skip_terms_until_a_follower_prints_one(void **state)
{
    (void)state;
    add_probe((struct raft_recipe_step){RAFT_RECIPE_FILE, .rules = {"^(\\w+)", "term (\\d+)"}});
    give(0, "follower in term 1");
    give(0, "candidate in term 2");
    give(0, "candidate in term 3");
    give(0, "follower in term 4");
    assert_true((status.unknown & RAFT_SHM_SKIPS_TERMS) != 0);
    give(0, "follower in term 5");
    assert_true((status.unknown & RAFT_SHM_SKIPS_TERMS) == 0);
}

static void test_a_leader_has_no_term_of_another_probe(void **state)
{
    (void)state;
    add_probe((struct raft_recipe_step){RAFT_RECIPE_HTTP, .rules = {".role"}});
    add_probe((struct raft_recipe_step){RAFT_RECIPE_HTTP, .rules = {"", ".term"}});
    give(0, "{\"role\": \"leader\"}");
    give(1, "{\"term\": 5}");
    assert_true(status.core.role == RAFT_ROLE_LEADER && !knows(RAFT_KNOWN_TERM));
}

static void test_a_second_answer_confirms_a_leader(void **state)
{
    (void)state;
    add_probe((struct raft_recipe_step){RAFT_RECIPE_HTTP, .rules = {".role", ".term"}});
    give(0, "{\"role\": \"leader\", \"term\": 2}");
    assert_false(knows(RAFT_KNOWN_ROLE));
    give(0, "{\"role\": \"leader\", \"term\": 2}");
    give(0, "{\"role\": \"leader\", \"term\": 3}");
    assert_true(status.core.role == RAFT_ROLE_LEADER && status.core.term == 2);
    give(0, "{\"role\": \"follower\", \"term\": 3}");
    reading.sources[0].has_failed = true;
    raft_probe_conclude(&reading, &status);
    assert_true(!knows(RAFT_KNOWN_ROLE) && knows(RAFT_KNOWN_TERM) && status.core.term == 3);
}

static void test_names_of_a_leader(void **state)
{
    static const char *const names[] = {"2", "n2", "node-2", "bob", "http://localhost:7101"};
    (void)state;
    add_probe((struct raft_recipe_step){RAFT_RECIPE_HTTP, .rules = {"", "", "=(.*)"}});
    give(0, "nothing");
    assert_false(knows(RAFT_KNOWN_LEADER));
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char answer[64];
        (void)snprintf(answer, sizeof answer, "=%s", names[i]);
        give(0, answer);
        assert_true(status.core.leader == 2 && knows(RAFT_KNOWN_ROLE));
    }
    give(0, "=n9");
    assert_false(knows(RAFT_KNOWN_LEADER));
    give(0, "nothing");
    assert_true(knows(RAFT_KNOWN_LEADER) && status.core.leader == 0 && !knows(RAFT_KNOWN_ROLE));
    reading.sources[0].is_error = true;
    give(0, "internal error");
    assert_false(knows(RAFT_KNOWN_LEADER));
}

static void test_a_host_is_not_the_end_of_another(void **state)
{
    static const struct raft_spec far = {
        .nodes_count = 2,
        .nodes = {{.id = 1, .server = {"db", {7001}}}, {.id = 2, .server = {"mydb", {7001}}}}};
    (void)state;
    add_probe((struct raft_recipe_step){RAFT_RECIPE_HTTP, .rules = {"", "", "=(.*)"}});
    reading.spec = &far;
    give(0, "=mydb:7001");
    assert_int_equal(status.core.leader, 2);
    give(0, "=http://db:7001");
    assert_int_equal(status.core.leader, 1);
}

/* A probe whose answers are like "role=leader term=3". It has a rule for each field in `names`. */
static void add_fields(enum raft_recipe_source source, const char *names)
{
    struct raft_recipe_step step = {.source = source};
    for (enum raft_recipe_rule rule = 0; rule <= RAFT_RECIPE_SELF; rule++) {
        const char *name = raft_recipe_rule_name(rule);
        if (strstr(names, name) != nullptr) {
            (void)snprintf(step.rules[rule], sizeof step.rules[rule], "%s=(\\S*)", name);
        }
    }
    add_probe(step);
}

/* wanted: role, term, leader, commit and applied; "-" = unknown. */
static void expect_state(const char *wanted)
{
    raft_probe_conclude(&reading, &status);
    const uint64_t numbers[][2] = {{RAFT_KNOWN_TERM, status.core.term},
                                   {RAFT_KNOWN_LEADER, status.core.leader},
                                   {RAFT_KNOWN_COMMIT, status.core.commit},
                                   {RAFT_KNOWN_APPLIED, status.applied}};
    char text[128] = "";
    raft_text_append(text, sizeof text, "%s",
                     knows(RAFT_KNOWN_ROLE) ? raft_role_name(status.core.role) : "-");
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        bool is_known = knows((uint32_t)numbers[i][0]);
        assert_true(is_known || numbers[i][1] == 0);
        raft_text_append(text, sizeof text, is_known ? " %llu" : " -",
                         (unsigned long long)numbers[i][1]);
    }
    assert_string_equal(text, wanted);
}

static void shows(uint32_t probe, const char *answer, const char *wanted)
{
    give(probe, answer);
    expect_state(wanted);
}

static void test_an_answer_replaces_all_values(void **state)
{
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "role term leader commit applied");
    shows(0, "role=follower term=3 leader=n2 commit=9 applied=8", "follower 3 2 9 8");
    shows(0, "role=follower term=2 leader=n2 commit=5", "follower 2 2 5 -");
    shows(0, "role=follower term=4 leader=n1 applied=0", "follower 4 - - 0");
    shows(0, "role=candidate term=5 leader=n2", "candidate 5 0 - -");
    shows(0, "role=leader term=5 leader=n2", "candidate 5 0 - -");
    shows(0, "role=leader term=5 leader=n2", "leader 5 1 - -");
    shows(0, "role=leader commit=7", "leader - 1 7 -");
    shows(0, "role=follower term=6 leader=n2 commit=9 applied=8", "follower 6 2 9 8");
    reading.sources[0].has_failed = true;
    expect_state("- 6 - 9 8");
    shows(0, "role=follower term=6 leader=n2 commit=9 applied=8", "follower 6 2 9 8");
    shows(0, "busy", "- - - - -"); /* An answer without a role does not say "no leader". */
    shows(0, "term=6", "- 6 - - -");
    shows(0, "role=follower term=6 commit=9 applied=8", "follower 6 0 9 8");

    reading.sources[0].is_error = true; /* Its numbers count unless they go back. */
    shows(0, "role=follower term=5 commit=8 applied=7", "follower - - - -");
    shows(0, "role=follower term=6 commit=9 applied=9", "follower 6 - 9 9");
}

static void test_a_line_replaces_only_its_values(void **state)
{
    (void)state;
    add_fields(RAFT_RECIPE_FILE, "role term leader commit applied");
    assert_false(give(0, "nothing"));
    shows(0, "leader=n1", "- - 1 - -");
    shows(0, "leader=n2 term=3", "follower 3 2 - -");
    shows(0, "commit=9 applied=8", "follower 3 2 9 8");
    shows(0, "commit=8 applied=x term=2", "follower 3 2 9 8");
    reading.sources[0].has_failed = true;
    expect_state("- 3 - 9 8");
    shows(0, "role=follower", "follower 3 - 9 8");
    shows(0, "role=leader term=4", "leader 4 1 9 8");
    shows(0, "term=4 commit=10", "leader 4 1 10 8");
}

static void test_numbers_have_a_radix_and_a_limit(void **state)
{
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "term commit applied");
    shows(0, "term=010 commit=9223372036854775807 applied=9223372036854775808",
          "- 10 - 9223372036854775807 -");
    shows(0, "term=1f commit=+1 applied=", "- - - - -");
    recipe.is_hexadecimal = true;
    shows(0, "term=1f commit=10 applied=1g", "- 31 - 16 -");
}

static void test_words_for_roles(void **state)
{
    static const char *const rows[][2] = {
        {"role=LEADER", "leader - 1 - -"},       {"role=Role.Follower", "follower - - - -"},
        {"role=STATE_LEADER", "leader - 1 - -"}, {"role=pre-candidate", "candidate - 0 - -"},
        {"role=primary", "leader - 1 - -"},      {"role=StatePreCandidate", "candidate - 0 - -"},
        {"role=backup", "follower - - - -"},     {"role=pre_candidate", "candidate - 0 - -"},
        {"role=leaderless", "- - - - -"}};
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "role");
    recipe.roles.count = 2;
    memcpy(recipe.roles.list[0].name, "backup", sizeof "backup");
    memcpy(recipe.roles.list[0].text, "follower", sizeof "follower");
    memcpy(recipe.roles.list[1].name, "primary", sizeof "primary");
    memcpy(recipe.roles.list[1].text, "leader", sizeof "leader");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        shows(0, rows[i][0], rows[i][1]);
    }
}

static void test_the_first_probe_gives_a_field_but_the_term_goes_with_the_role(void **state)
{
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "term commit");
    add_fields(RAFT_RECIPE_HTTP, "role term commit");
    add_fields(RAFT_RECIPE_HTTP, "role term applied");
    shows(0, "term=1 commit=11", "- - - 11 -");
    shows(1, "role=follower term=2 commit=12", "follower 2 - 11 -");
    shows(2, "role=candidate term=3 applied=13", "follower 2 - 11 13");
}

static void test_a_term_is_old_until_it_is_read_after_a_change(void **state)
{
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "role leader");
    add_fields(RAFT_RECIPE_HTTP, "term");
    give(0, "role=follower leader=n1");
    assert_true(reading.is_term_old);
    give(1, "term=2");
    give(0, "role=follower leader=n1");
    assert_false(reading.is_term_old);
    give(0, "role=follower leader=n2");
    give(1, "nothing");
    assert_true(reading.is_term_old);
}

static void test_without_a_role_the_term_of_a_leader_is_loose(void **state)
{
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "term leader");
    shows(0, "leader=n1 term=3", "leader 3 1 - -");
    assert_false(knows(RAFT_SHM_LOOSE_TERM));
    shows(0, "leader=n2 term=4", "follower 4 2 - -");
    assert_true(knows(RAFT_SHM_LOOSE_TERM) && reading.is_term_old);
    remove_probes(nullptr);
    add_fields(RAFT_RECIPE_FILE, "term leader");
    shows(0, "leader=n1 term=3", "leader - 1 - -");
    remove_probes(nullptr);
    add_fields(RAFT_RECIPE_HTTP, "leader");
    add_fields(RAFT_RECIPE_HTTP, "term");
    give(1, "term=3");
    shows(0, "leader=n1", "leader - 1 - -");
}

static void test_a_number_names_a_node_only_if_raftctl_has_given_it(void **state)
{
    static const struct {
        const char *program; /* "" = the servers run elsewhere */
        const char *answer;
        int leader; /* -1 = unknown */
    } rows[] = {
        {"s {id}", "leader=0", 0},
        {"s {id}", "leader=-1", 0},
        {"s {id}", "leader=None", 0},
        {"s {id}", "leader=", 0},
        {"s {id}", "leader=node_1", 1},
        {"s {id}", "leader=other:7001", 2},
        {"s {id}", "leader=db:7002", -1},
        {"s {index}", "leader=0", 1},
        {"s {index}", "leader=1", 2},
        {"s {index}", "leader=2", -1},
        {"s {index} {id}", "leader=1", -1},
        {"", "leader=2", -1},
        {"", "leader=0", 0},
        {"", "leader=bob", 2},
        {"", "leader=x@127.0.0.1:7101", 2},
        {"", "leader=other:7001", -1},
    };
    static struct raft_spec other;
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "leader");
    other = spec;
    memcpy(other.recipe, "r", sizeof "r");
    reading.spec = &other;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)snprintf(other.program, sizeof other.program, "%s", rows[i].program);
        give(0, rows[i].answer);
        assert_int_equal(knows(RAFT_KNOWN_LEADER) ? (int)status.core.leader : -1, rows[i].leader);
        assert_int_equal(raft_probe_other_leader(&reading) != nullptr, rows[i].leader < 0);
    }
}

static void test_a_name_is_foreign_only_if_each_self_is_known(void **state)
{
    const struct raft_probe_voters *voters = &reading.sources[0].voters;
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "leader voters self");
    memcpy(reading.selves[0], "2", sizeof "2");
    shows(0, "leader=2", "leader - 1 - -");
    shows(0, "leader=1 voters=2,1", "- - - - -");
    assert_null(raft_probe_other_leader(&reading));
    assert_true(voters->may_be_nodes);
    memcpy(reading.selves[1], "1", sizeof "1");
    shows(0, "leader=1", "follower - 2 - -");
    shows(0, "leader=3 voters=2,3", "- - - - -");
    assert_string_equal(raft_probe_other_leader(&reading), "3");
    assert_false(voters->may_be_nodes);
}

static void test_each_voter_counts_once(void **state)
{
    const struct raft_probe_source *source = &reading.sources[0];
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "leader voters");
    shows(0, "leader=n2 voters=bob,n1 voters=n1", "follower - 2 - -");
    assert_true(source->voters.count == 2 && source->voters.nodes.count == 2);
    assert_string_equal(source->values[RAFT_RECIPE_VOTERS], "n1 n2");
    shows(0, "leader=n2 voters=bob,n2", "follower - 2 - -"); /* Only one of them can be n2. */
    assert_true(source->voters.count == 2 && source->voters.nodes.count == 1);
    shows(0, "leader=n2 voters=n1", "follower - 2 - -");
    shows(0, "leader=n1 voters=n2,eve", "leader - 1 - -");
    shows(0, "leader=n2 voters=n1,eve", "- - - - -"); /* eve may have the address of n2. */
    assert_string_equal(source->values[RAFT_RECIPE_VOTERS], "eve n1");
    assert_int_equal(raft_config_flags(&source->voters.nodes, 1), RAFT_MEMBER_VOTER);
    reading.sources[0].is_error = true;
    give(0, "voters=n1");
    assert_int_equal(source->voters.count, 2);
    reading.sources[0].is_error = false;
    give(0, "nothing");
    assert_int_equal(source->voters.count, 0);
}

#define TEXT(answer) (&(struct raft_probe_text){.bytes = {answer, sizeof answer - 1}})

static void test_an_answer_is_examined_before_it_is_taken(void **state)
{
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "role term leader commit cluster self");
    assert_false(raft_probe_has_state(&reading, 0, TEXT("cluster=7")));
    assert_false(raft_probe_has_state(&reading, 0, TEXT("role=candidate term=2")));
    assert_true(raft_probe_has_state(&reading, 0, TEXT("term=2")));
    give(0, "role=follower term=2 leader=bob self=a");
    const uint64_t hashes[] = {raft_probe_hash_change(&reading, 0, TEXT("term=2 commit=5")),
                               raft_probe_hash_change(&reading, 0, TEXT("role=leader")),
                               raft_probe_hash_change(&reading, 0, TEXT("term=3")),
                               raft_probe_hash_change(&reading, 0, TEXT("leader=n1")),
                               raft_probe_hash_change(&reading, 0, TEXT("self=b"))};
    assert_int_equal(hashes[0], 0);
    for (size_t i = 1; i < sizeof hashes / sizeof hashes[0]; i++) {
        assert_true(hashes[i] != 0 && hashes[i] != hashes[i - 1]);
    }
    expect_state("follower 2 2 - -");
    reading.sources[0].has_failed = true;
    assert_int_not_equal(raft_probe_hash_change(&reading, 0, TEXT("term=2")), 0);
}

static void test_voters_of_a_file_stay_until_a_line_has_others(void **state)
{
    (void)state;
    add_fields(RAFT_RECIPE_FILE, "term voters");
    assert_true(give(0, "voters=n1,n2"));
    give(0, "term=2");
    assert_int_equal(reading.sources[0].voters.count, 2);
    give(0, "voters=n2");
    assert_int_equal(reading.sources[0].voters.count, 1);

    static char endless[9000] = "voters=n1,n2,";
    memset(endless + strlen(endless), 'x', 8192);
    assert_false(give(0, endless));
}

static void test_a_raftnode_may_name_a_leader_that_is_not_listed(void **state)
{
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "role leader commit");
    shows(0, "role=follower", "follower - - - -");
    recipe.has_rest = true;
    assert_true(give(0, "nothing"));
    expect_state("- - - - -");
    shows(0, "role=follower", "follower - 0 - -");
    shows(0, "role=follower leader=n9", "follower - 9 - -");
}

static void test_only_a_file_may_leave_out_the_role_of_a_follower(void **state)
{
    (void)state;
    for (int is_file = 0; is_file < 2; is_file++) {
        add_fields(is_file ? RAFT_RECIPE_FILE : RAFT_RECIPE_HTTP, "role");
        add_fields(RAFT_RECIPE_HTTP, "leader");
        shows(1, "leader=0", "- - 0 - -");
        shows(1, "leader=n2", is_file ? "follower - 2 - -" : "- - 2 - -");
        reading.sources[0].has_failed = true;
        expect_state("- - 2 - -");
        reading.is_term_old = false;
        give(0, "role=candidate");
        assert_true(reading.is_term_old);
        remove_probes(nullptr);
    }
}

static void test_the_response_stands_in_for_a_log_without_roles(void **state)
{
    (void)state;
    add_fields(RAFT_RECIPE_FILE, "role term");
    add_fields(RAFT_RECIPE_HTTP, "leader term");
    shows(1, "leader=n1 term=2", "leader 2 1 - -");
    assert_true((status.unknown & RAFT_SHM_LOOSE_TERM) != 0);
    shows(0, "role=candidate term=3", "candidate 3 0 - -");
}

static void test_a_state_counts_only_if_it_is_read_twice(void **state)
{
    struct raft_probe_state read;
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "applied digest");

    static const struct {
        const char *answer;
        bool counts;
    } steps[] = {{"applied=0 digest=a", false}, {"applied=0 digest=a", false},
                 {"applied=5 digest=a", false}, {"applied=5 digest=b", false},
                 {"applied=5 digest=b", true},  {"applied=6 digest=b", false},
                 {"applied=6", false},          {"applied=6 digest=b", false},
                 {"applied=x digest=b", false}, {"applied=x digest=b", false}};
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        give(0, steps[i].answer);
        assert_int_equal(raft_probe_read_state(&reading, 1, &read), steps[i].counts);
    }
}

static void test_a_long_digest_is_compared_in_full(void **state)
{
    struct raft_probe_state states[2];
    (void)state;
    add_fields(RAFT_RECIPE_HTTP, "applied digest");

    for (int i = 0; i < 2; i++) {
        char answer[400];
        raft_text_format(answer, sizeof answer, "applied=7 digest=%0300d", i);
        give(0, answer);
        give(0, answer);
        assert_true(raft_probe_read_state(&reading, 1, &states[i]));
    }

    assert_int_equal(raft_probe_match_states(&states[0], &states[1]), RAFT_PROBE_UNRELATED);
    states[1].life++;
    assert_int_equal(raft_probe_match_states(&states[0], &states[1]), RAFT_PROBE_DIFFERENT);
    states[1].hash = states[0].hash;
    assert_int_equal(raft_probe_match_states(&states[0], &states[1]), RAFT_PROBE_SAME_NODE);
    states[1].node++;
    assert_int_equal(raft_probe_match_states(&states[0], &states[1]), RAFT_PROBE_EQUAL);
}

static void test_a_number_may_be_binary(void **state)
{
    static const char answer[] = "t\x01\x80\0\0c\0\0\0\0\0\0\0\0\x01";
    struct raft_probe_text text = {.bytes = {answer, sizeof answer - 1}};
    (void)state;
    add_probe((struct raft_recipe_step){
        .rules = {[RAFT_RECIPE_TERM] = "t(.{4})", [RAFT_RECIPE_COMMIT] = "c(.{9})"},
        .numbers = RAFT_RECIPE_LITTLE_ENDIAN});
    add_probe((struct raft_recipe_step){.rules = {[RAFT_RECIPE_APPLIED] = "t(.{3})"},
                                        .numbers = RAFT_RECIPE_BIG_ENDIAN});

    assert_true(raft_probe_take(&reading, 0, &text) && raft_probe_take(&reading, 1, &text));
    raft_probe_conclude(&reading, &status);
    assert_int_equal(status.core.term, 0x8001);
    assert_int_equal(status.applied, 0x018000);
    assert_false(knows(RAFT_KNOWN_COMMIT));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, remove_probes)
    const struct CMUnitTest tests[] = {
        TEST(test_a_leader_has_only_the_term_of_its_line),
        TEST(test_a_leader_has_no_term_of_another_probe),
        TEST(test_a_log_may_skip_terms_until_a_follower_prints_one),
        TEST(test_a_second_answer_confirms_a_leader),
        TEST(test_the_response_stands_in_for_a_log_without_roles),
        TEST(test_a_state_counts_only_if_it_is_read_twice),
        TEST(test_a_long_digest_is_compared_in_full),
        TEST(test_names_of_a_leader),
        TEST(test_a_host_is_not_the_end_of_another),
        TEST(test_an_answer_replaces_all_values),
        TEST(test_a_line_replaces_only_its_values),
        TEST(test_numbers_have_a_radix_and_a_limit),
        TEST(test_a_number_may_be_binary),
        TEST(test_words_for_roles),
        TEST(test_the_first_probe_gives_a_field_but_the_term_goes_with_the_role),
        TEST(test_a_term_is_old_until_it_is_read_after_a_change),
        TEST(test_without_a_role_the_term_of_a_leader_is_loose),
        TEST(test_a_number_names_a_node_only_if_raftctl_has_given_it),
        TEST(test_a_name_is_foreign_only_if_each_self_is_known),
        TEST(test_each_voter_counts_once),
        TEST(test_an_answer_is_examined_before_it_is_taken),
        TEST(test_voters_of_a_file_stay_until_a_line_has_others),
        TEST(test_a_raftnode_may_name_a_leader_that_is_not_listed),
        TEST(test_only_a_file_may_leave_out_the_role_of_a_follower),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
