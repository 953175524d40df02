/* SPDX-License-Identifier: MIT */
/* Variants of a cluster: what a field changes, and what they must not share with the original. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "spec/variant.h"

static struct raft_spec variant;
static struct raft_spec made;
static char why[2048];

static void begin(const char *program, const char *recipe)
{
    const struct raft_spec_options options = {.name = "original", .nodes = 3, .program = program};
    assert_int_equal(raft_spec_fill(&options, &variant, why, sizeof why), RAFT_OK);
    snprintf(variant.recipe, sizeof variant.recipe, "%s", recipe);
    variant.nodes[0].endpoint.port = 1;
    raft_variant_begin(&variant);
}

static bool make_with(const char *field, const char *value)
{
    return raft_variant_set(&variant, field, value, why, sizeof why) == RAFT_OK &&
           raft_variant_make(&variant, "variant", &made, why, sizeof why) == RAFT_OK;
}

static bool settings_have(const char *part)
{
    struct raft_json *settings = raft_variant_settings(&made);
    char *text = raft_json_text(settings);
    bool is_found = strstr(text, part) != nullptr;
    free(text);
    raft_json_free(&settings);
    return is_found;
}

static void a_field_changes_and_the_others_stay(void **state)
{
    (void)state;
    begin(nullptr, "");
    assert_true(make_with("election_timeout_ms", "700") && settings_have("700-1050"));
    assert_true(made.heartbeat_interval == 50000 && !made.has_own_ports);
    assert_true(make_with("pre_vote", "false") && settings_have("700-1050"));
    assert_true(make_with("nodes", "5") && made.founders_count == 5 && made.next_id == 6);
    assert_true(make_with("delay", "5ms") && make_with("delay", "7ms") && made.faults_count == 1);
    assert_true(make_with("delay", "0") && made.faults_count == 0);
    assert_true(make_with("faults", "[{link: n5, loss: 5%}]") && made.faults_count == 1);
    assert_false(make_with("nodes", "3"));
}

static void a_server_gets_free_ports_and_shows_no_secret(void **state)
{
    (void)state;
    begin("true {port} {all} secret", "{\"base_port\":\"1\",\"join\":\"secret\"}");
    assert_true(make_with("reads", "linearizable") && made.nodes[0].server.ports[0] != 1);
    assert_true(strstr(made.recipe, "linearizable") != nullptr &&
                strstr(made.recipe, "join") != nullptr);
    assert_false(settings_have("secret") || settings_have("pre_vote"));
    assert_false(make_with("election_timeout_ms", "700"));
}

static void fixed_peers_and_a_shared_folder_are_refused(void **state)
{
    (void)state;
    begin("true {port}", "{}");
    assert_false(make_with("nodes", "3"));
    assert_non_null(strstr(why, "{peers}"));
    begin("true", "");
    assert_false(make_with("program_folder", "/tmp"));
    assert_non_null(strstr(why, "each other's files"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_field_changes_and_the_others_stay),
        cmocka_unit_test(a_server_gets_free_ports_and_shows_no_secret),
        cmocka_unit_test(fixed_peers_and_a_shared_folder_are_refused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
