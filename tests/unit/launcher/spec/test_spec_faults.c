/* SPDX-License-Identifier: MIT
 *
 * Faults in cluster files: their links and qualities, errors, and how they are stored.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "shm/node_kinds.h"
#include "spec/spec_faults.h"
#include "spec/spec_file.h"
#include "unit/files_fixture.h"

static char message[512];

/* The caller frees the file with drop_file. */
static enum raft_error read_text(const char *text, struct raft_spec_file **file)
{
    char path[TEMP_PATH_BYTES];
    int fd = temp_file(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), (int)strlen(text));
    close(fd);
    *file = calloc(1, sizeof **file);
    assert_non_null(*file);
    enum raft_error error = raft_spec_load(path, *file, message, sizeof message);
    assert_int_equal(unlink(path), 0);
    return error;
}

static void drop_file(struct raft_spec_file **file)
{
    raft_spec_file_finish(*file);
    free(*file);
    *file = nullptr;
}

static void refuse(const char *text, const char *why)
{
    struct raft_spec_file *file;
    assert_int_equal(read_text(text, &file), RAFT_INVALID);
    if (strstr(message, why) == nullptr) {
        fail_msg("want \"%s\", got \"%s\"", why, message);
    }
    drop_file(&file);
}

static uint32_t count_links(const struct raft_spec *spec, uint32_t fault)
{
    struct raft_fault made = {.id = 0};
    char missing[RAFT_SPEC_LINKS_BYTES];
    uint32_t count = 0;
    (void)raft_spec_fault_links(spec, &spec->faults[fault], &made, missing);
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        count += (uint32_t)__builtin_popcountll(made.row[slot] & ~RAFT_FAULT_LATER_BIT);
    }
    return count;
}

static void test_faults_are_read(void **state)
{
    (void)state;
    struct raft_spec_file *file;
    assert_int_equal(read_text("faults:\n"
                               "  - {link: all, loss: 20%, dup: 5, reorder: 0.5%, corrupt: 1.5}\n"
                               "  - {link: n1>n2, delay: 80ms, jitter: 1.5}\n"
                               "  - {link: 3, delay: 2s, _comment: all links of n3}\n"
                               "  - {link: \"1,n2-*\", loss: 100%}\n"
                               "nodes: 5\n",
                               &file),
                     RAFT_OK);
    static const struct raft_spec_fault wanted[] = {
        {.links = "*", .link = {{200000, 50000, 5000, 15000, 0, 0}}},
        {.links = "n1>n2", .link = {{0, 0, 0, 0, 80000, 1500}}},
        {.links = "3", .link = {{0, 0, 0, 0, 2000000, 0}}},
        {.links = "1,n2-*", .link = {{1000000, 0, 0, 0, 0, 0}}},
    };
    static const uint32_t links[] = {20, 1, 8, 12};
    const struct raft_spec *spec = &file->spec;
    assert_int_equal(spec->faults_count, 4);
    assert_true((file->given & RAFT_SPEC_GIVEN_FAULTS) != 0);
    for (uint32_t i = 0; i < 4; i++) {
        assert_string_equal(spec->faults[i].links, wanted[i].links);
        assert_memory_equal(&spec->faults[i].link, &wanted[i].link, sizeof wanted[i].link);
        assert_int_equal(count_links(spec, i), links[i]);
    }
    drop_file(&file);
}

static void test_invalid_faults_are_refused(void **state)
{
    (void)state;
    refuse(
        "faults: [{link: all, loss: 0.2}]",
        ":1: faults[0].loss: expected a percentage from 0% to 100%, such as 20% or 0.5%, got 0.2");
    refuse("faults: loss", ":1: faults: expected a list of faults, got \"loss\"");
    refuse("faults:\n  - all", ":2: faults[0]: ");
    refuse("faults:\n  - loss: 1%\n", ":2: faults[0]: link is missing: expected links: n1>n2");
    refuse("faults:\n  - link: all\n", ":2: faults[0]: this fault has no effect");
    refuse("faults:\n  - link: all\n    loss: 0\n", ":2: faults[0]: this fault has no effect");
    refuse("faults:\n  - link: all\n    loss: 120%\n",
           ":3: faults[0].loss: expected a percentage from 0% to 100%, such as 20% or 0.5%, got "
           "\"120%\"");
    refuse("faults:\n  - link: all\n    loss: -1\n", ":3: faults[0].loss: expected a percentage");
    refuse("faults:\n  - link: all\n    loss: null\n", ":3: faults[0].loss: expected a percentage");
    refuse("faults:\n  - link: all\n    delay: 20%\n",
           ":3: faults[0].delay: expected a duration from 0 to 60s, such as 80ms or 1.5s, got "
           "\"20%\"");
    refuse("faults:\n  - link: all\n    jitter: [1]\n",
           ":3: faults[0].jitter: expected a duration");
    refuse("faults:\n  - link: all\n    los: 1\n", "unknown field; did you mean loss?");
    refuse("faults:\n  - link: leader>n2\n    loss: 1\n", ":2: faults[0].link: expected links:");
    refuse("faults:\n  - link: n1>n2>n3\n    loss: 1\n", ":2: faults[0].link: expected links:");
    refuse("faults:\n  - link: true\n    loss: 1\n", ":2: faults[0].link: expected links:");
    refuse("faults:\n  - link: n0\n    loss: 1\n", ":2: faults[0].link: expected links:");
    refuse("faults:\n  - link: 4294967295\n    loss: 1\n", ":2: faults[0].link: expected links:");
    refuse("nodes: 3\nfaults:\n  - link: n1\n    loss: 1\n  - link: n2>n4\n    loss: 1\n",
           ":5: faults[1].link: there is no node n4");
    refuse("nodes: 3\nfaults:\n  - link: n1-n1\n    loss: 1\n",
           ":3: faults[0].link: this does not select any link between two nodes");
    char many[2048] = "faults:\n";
    for (int i = 0; i <= RAFT_SPEC_FAULTS_MAX; i++) {
        size_t used = strlen(many);
        snprintf(many + used, sizeof many - used, "  - {link: all, loss: 1}\n");
    }
    refuse(many, "faults: expected at most 16 faults, got 17");
    struct raft_spec_file *file;
    *strrchr(many, '-') = 0;
    assert_int_equal(read_text(many, &file), RAFT_OK);
    drop_file(&file);
}

static void test_links_may_use_node_names(void **state)
{
    (void)state;
    struct raft_spec_file *file;
    assert_int_equal(read_text("nodes: [{name: east}, {name: west}, {}]\n"
                               "faults:\n"
                               "  - {link: east>west, loss: 1%}\n"
                               "  - {link: \"east,n3>2\", loss: 1%}\n",
                               &file),
                     RAFT_OK);
    assert_int_equal(count_links(&file->spec, 0), 1);
    assert_int_equal(count_links(&file->spec, 1), 2);
    drop_file(&file);
    refuse("nodes: [{name: east}, {}]\nfaults:\n  - {link: east>north, loss: 1%}\n",
           ":3: faults[0].link: there is no node north");
}

/* Without nodes in the file, the faults are checked when the number of nodes is known. */
static void test_faults_without_nodes_are_checked_later(void **state)
{
    (void)state;
    struct raft_spec_file *file;
    struct raft_spec spec;
    assert_int_equal(read_text("faults: [{link: n5, loss: 1%}]", &file), RAFT_OK);
    struct raft_spec_options options = {.name = "demo", .file = file, .nodes = 5};
    assert_int_equal(raft_spec_fill(&options, &spec, message, sizeof message), RAFT_OK);
    options.nodes = 4;
    assert_int_equal(raft_spec_fill(&options, &spec, message, sizeof message), RAFT_INVALID);
    assert_string_equal(message, "faults[0].link: there is no node n5 in this cluster "
                                 "(it has n1..n4)");
    drop_file(&file);
}

static void test_cluster_json_keeps_faults(void **state)
{
    (void)state;
    char path[TEMP_PATH_BYTES];
    struct raft_spec_file *file;
    static struct raft_spec made;
    static struct raft_spec read;
    char text[256] = "";
    assert_int_equal(
        read_text("faults: [{link: all, loss: 0.0001%, jitter: 3us}, {link: n2, delay: 1s}]",
                  &file),
        RAFT_OK);
    struct raft_spec_options options = {.name = "demo", .file = file, .nodes = 3};
    assert_int_equal(raft_spec_make(&options, &made, message, sizeof message), RAFT_OK);
    int fd = temp_file(path);
    assert_true(fd >= 0);
    close(fd);
    assert_int_equal(raft_spec_write(path, &made, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_spec_read(path, &read, message, sizeof message), RAFT_OK);
    assert_true(raft_spec_faults_are_equal(&made, &read));
    assert_int_equal(read.faults_count, 2);
    assert_false(raft_spec_file_differs(file, &read, text, sizeof text));
    /* The fault has no link after this removal, but it can still be stored. */
    raft_spec_remove(&read, 2);
    assert_int_equal(count_links(&read, 1), 0);
    assert_int_equal(count_links(&read, 0), 2);
    assert_int_equal(raft_spec_write(path, &read, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_spec_read(path, &read, message, sizeof message), RAFT_OK);
    drop_file(&file);
    assert_int_equal(read_text("faults: [{link: all, loss: 0.0002%}]", &file), RAFT_OK);
    assert_true(raft_spec_file_differs(file, &made, text, sizeof text));
    assert_string_equal(text, "different faults");
    drop_file(&file);
    assert_int_equal(unlink(path), 0);
}

static void test_streams_can_only_be_delayed(void **state)
{
    (void)state;
    for (int i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        struct raft_link link = {.quality = {0}};
        link.quality[i] = 1;
        assert_null(raft_link_refusal(&link, raft_spec_fault_place(RAFT_CAN_ALL & ~RAFT_CAN_LOSE)));
        assert_int_equal(raft_link_refusal(&link, raft_spec_fault_place(RAFT_CAN_LOSE)) == nullptr,
                         i == RAFT_LINK_DELAY || i == RAFT_LINK_JITTER || i == RAFT_LINK_BANDWIDTH);
    }
}

static void test_a_fault_for_all_holds_for_later_nodes(void **state)
{
    static const struct raft_spec spec = {.nodes_count = 2,
                                          .nodes = {{5, .slot = 3}, {9, .slot = 1}}};
    struct raft_fault made = {.id = 0};
    char missing[RAFT_SPEC_LINKS_BYTES];
    (void)state;
    assert_true(
        raft_spec_fault_links(&spec, &(struct raft_spec_fault){.links = "n5>all"}, &made, missing));
    assert_true(made.row[3] == (2 | RAFT_FAULT_LATER_BIT) && made.row[1] == 0);
}

static void expect_link(const struct raft_spec *spec, raft_id from, raft_id to, const char *wanted)
{
    static struct raft_topology topology;
    char text[RAFT_LINK_TEXT];
    raft_spec_topology(spec, &topology);

    const struct raft_link link = raft_topology_between(&topology, raft_spec_find(spec, from)->slot,
                                                        raft_spec_find(spec, to)->slot);
    raft_link_text(&link, text, sizeof text);
    assert_string_equal(text, wanted);
}

static void add_heir(struct raft_spec *spec, raft_id heir, raft_id replaced)
{
    uint32_t slot = raft_spec_free_slot(spec);
    spec->nodes[spec->nodes_count++] = (struct raft_spec_node){heir, .slot = slot};
    raft_spec_inherit_links(spec, heir, replaced);
}

/* Reads a file, and gives its nodes their ids and slots. */
static struct raft_spec_file *read_nodes(const char *text)
{
    struct raft_spec_file *file;
    assert_int_equal(read_text(text, &file), RAFT_OK);
    for (uint32_t i = 0; i < file->spec.nodes_count; i++) {
        file->spec.nodes[i].id = i + 1;
        file->spec.nodes[i].slot = i;
    }
    return file;
}

static void a_later_item_of_the_network_replaces_single_values(void **state)
{
    (void)state;
    struct raft_spec_file *file = read_nodes("nodes: 4\nnetwork:\n"
                                             "  - {link: all, delay: 300ms, bandwidth: 1mbit}\n"
                                             "  - {link: n1-n2, delay: 11ms}\n"
                                             "  - {link: 'n3:n4', delay: 0, bandwidth: 5mbit}\n"
                                             "  - {link: n1-n4, bandwidth: unlimited}\n");
    expect_link(&file->spec, 2, 1, "delay=11ms bandwidth=1mbit");
    expect_link(&file->spec, 3, 4, "bandwidth=5mbit");
    expect_link(&file->spec, 4, 3, "delay=300ms bandwidth=1mbit");
    expect_link(&file->spec, 4, 1, "delay=300ms");
    drop_file(&file);
}

static void each_heir_takes_the_links_of_a_long_list_of_names(void **state)
{
    (void)state;
    struct raft_spec_file *file = read_nodes(
        "nodes: [{name: singapore_east1}, {name: singapore_east2}, {name: frankfurt_west1},\n"
        "        {name: frankfurt_west2}, {name: frankfurt_west3}]\n"
        "network: [{delay: 80ms, link: 'singapore_east1,singapore_east2-frankfurt_west1,"
        "frankfurt_west2,n5'}]\n");
    struct raft_spec *spec = &file->spec;

    add_heir(spec, 6, 3);
    raft_spec_remove(spec, 3);
    add_heir(spec, 7, 6);
    expect_link(spec, 1, 6, "delay=80ms");
    raft_spec_remove(spec, 6);
    add_heir(spec, 8, 5);
    raft_spec_remove(spec, 5);

    expect_link(spec, 1, 7, "delay=80ms");
    expect_link(spec, 8, 2, "delay=80ms");
    expect_link(spec, 7, 8, "");
    assert_int_equal(raft_spec_check_faults(spec, message, sizeof message), RAFT_OK);
    drop_file(&file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_faults_are_read),
        cmocka_unit_test(a_later_item_of_the_network_replaces_single_values),
        cmocka_unit_test(each_heir_takes_the_links_of_a_long_list_of_names),
        cmocka_unit_test(test_invalid_faults_are_refused),
        cmocka_unit_test(test_links_may_use_node_names),
        cmocka_unit_test(test_faults_without_nodes_are_checked_later),
        cmocka_unit_test(test_cluster_json_keeps_faults),
        cmocka_unit_test(test_streams_can_only_be_delayed),
        cmocka_unit_test(test_a_fault_for_all_holds_for_later_nodes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
