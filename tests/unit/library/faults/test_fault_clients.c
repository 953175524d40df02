/* SPDX-License-Identifier: MIT */
/* Named clients in the lines of faults: their links, texts and refusals. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "faults/line.h"
#include "faults/split.h"
#include "faults/targets.h"

enum { APP = 62, JOB = 61 };

static struct raft_fault_site site;

static raft_id find_no_name(const void *context, const char *name)
{
    (void)context, (void)name;
    return 0;
}

static uint64_t find_client(const void *context, const char *name)
{
    return raft_fault_clients_find(context, name);
}

static bool find_slots(void *context, const char *text, uint64_t *slots)
{
    const struct raft_roster roster = {
        3, {1, 2, 3}, .find_name = find_no_name, .find_client = find_client, .context = context};
    const struct raft_target_set set = raft_target_read(text, &roster);
    *slots = set.nodes | set.clients | (set.later ? RAFT_FAULT_LATER_BIT : 0);
    return set.problem == RAFT_TARGET_FINE;
}

/* Makes the fault of a command for n1 to n3 and the clients app and job. */
static bool make(const char *command, struct raft_fault *fault)
{
    static struct raft_fault_line line;
    char text[128];
    const char *words[8] = {nullptr};
    uint32_t count = 0;
    site = (struct raft_fault_site){
        RAFT_FAULT_IN_NODES,
        {1, 2, 3},
        find_slots,
        &site.clients,
        .clients = {UINT64_C(1) << APP | UINT64_C(1) << JOB, {[JOB] = "job", [APP] = "app"}}};
    snprintf(text, sizeof text, "%s", command);
    for (char *rest = text; rest != nullptr;) {
        words[count++] = strsep(&rest, " ");
    }
    memset(&line, 0, sizeof line);
    return raft_fault_line_read(&site, words[0], count - 1, words + 1, &line) &&
           raft_fault_line_make(&site, &line, fault);
}

static void test_a_fault_reaches_only_the_clients_that_it_names(void **state)
{
    static const struct {
        const char *command;
        const char *target;
        uint64_t from_app, to_app; /* the nodes at the other end */
        bool is_of_clients;
    } rows[] = {
        {"partition isolate app", "app", 7, 7, true},
        {"partition app", "app | n1,n2,n3", 7, 7, true},
        {"partition app,n1 n2,n3", "n1,app | n2,n3", 6, 6, false},
        {"partition isolate app,n1", "n1,app", 7, 7, false},
        {"partition cut app-n2", "app-n2", 2, 2, true},
        {"partition one-way all:app", "n1,n2,n3>app", 0, 7, true},
        {"link app delay=1s", "app-*", 7, 7, true},
        {"link app:n3 jitter=1s", "app>n3", 4, 0, true},
        {"partition isolate n1,app,!app", "n1", 0, 0, false},
        {"partition isolate all", "n1,n2,n3", 0, 0, false},
        {"partition n1", "n1 | n2 n3", 0, 0, false},
        {"partition halves", "n1 | n2 n3", 0, 0, false},
        {"partition star n1", "n1", 0, 0, false},
        {"link all delay=1s", "*", 0, 0, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_fault fault;
        uint64_t to_app = 0;
        assert_true(make(rows[i].command, &fault));
        assert_string_equal(fault.target, rows[i].target);
        for (uint32_t slot = 0; slot < 3; slot++) {
            to_app |= (fault.row[slot] >> APP & 1) << slot;
        }
        assert_int_equal(fault.row[APP] & 7, rows[i].from_app);
        assert_int_equal(to_app, rows[i].to_app);
        assert_int_equal(raft_fault_slots(&fault) >> JOB & 1, 0);
        assert_int_equal(raft_fault_is_of_clients(&fault, site.ids), rows[i].is_of_clients);
    }
}

static void test_a_fault_without_an_effect_on_a_client_is_refused(void **state)
{
    static const char *const rows[][2] = {{"link app loss=1%", "only delay, jitter"},
                                          {"link app:job delay=1s", "not to other clients"},
                                          {"partition cut app-job", "not to other clients"},
                                          {"partition star app", "expected a node"},
                                          {"partition bridge app", "expected a node"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_fault fault;
        assert_false(make(rows[i][0], &fault));
        assert_non_null(strstr(site.why, rows[i][1]));
    }
}

static void test_a_new_node_joins_the_side_with_most_nodes(void **state)
{
    const raft_id ids[RAFT_NODES_MAX] = {1, 2, 3, 4};
    struct raft_fault fault;
    (void)state;
    assert_true(make("partition n2,n3 n1,app,job", &fault));
    raft_fault_follow(&fault, site.ids, ids);
    assert_int_equal(fault.row[3], 1 | site.clients.slots);
}

static void test_a_story_gets_only_the_links_between_nodes(void **state)
{
    struct raft_fault fault;
    char *text = nullptr;
    size_t bytes = 0;
    (void)state;
    assert_true(make("link app n1:n2 delay=1s", &fault));
    FILE *out = open_memstream(&text, &bytes);
    raft_fault_print(&fault, site.ids, 0, out);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(text, "link n1>n2 delay=1000ms\n");
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_fault_reaches_only_the_clients_that_it_names),
        cmocka_unit_test(test_a_fault_without_an_effect_on_a_client_is_refused),
        cmocka_unit_test(test_a_new_node_joins_the_side_with_most_nodes),
        cmocka_unit_test(test_a_story_gets_only_the_links_between_nodes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
