/* SPDX-License-Identifier: MIT
 *
 * Start states of several nodes: no term gets a second leader, and states that Raft cannot produce
 * are refused. The simulator runs random files: if a file is accepted, all replicas must become
 * equal.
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

#include "base/random.h"
#include "sim/start_state.h"
#include "spec/spec_file.h"
#include "unit/files_fixture.h"

enum { FILES = 400, ACCEPTED_MIN = 60, NODES = 3, SECOND = 1000 * 1000 };

static struct raft_spec_file file; /* large */
static char message[512];

/* If it returns true, the caller must free the file. */
static bool load(const char *text)
{
    char path[TEMP_PATH_BYTES];
    int fd = temp_file(path);
    assert_true(fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text));
    close(fd);
    enum raft_error error = raft_spec_load(path, &file, message, sizeof message);
    assert_int_equal(unlink(path), 0);
    if (error != RAFT_OK) {
        raft_spec_file_finish(&file);
    }
    return error == RAFT_OK;
}

static void nodes_know_the_newest_term_that_had_a_leader(void **state)
{
    (void)state;
    assert_true(load("nodes: [{start: {log: [1]}}, {}, {start: {term: 4, log: [1, 3]}}]"));
    for (int i = 0; i < NODES; i++) {
        assert_int_equal(file.starts[i].term, i < 2 ? 3 : 4);
        assert_int_equal(file.starts[i].voted_for, i < 2 ? 3 : 0); /* Term 4 had no leader. */
    }
    raft_spec_file_finish(&file);
    assert_true(load("nodes: [{start: {log: [3]}}, {}, {start: {term: 2, voted_for: 2}},\n"
                     "{start: {term: 3, voted_for: 2}}, {start: {role: candidate, term: 1}}]"));
    assert_true(file.starts[2].term == 3 && file.starts[2].voted_for == 1);
    assert_true(file.starts[3].voted_for == 2 && file.starts[4].term == 1);
    raft_spec_file_finish(&file);

    /* Half of the nodes cannot elect a second leader. */
    assert_true(load("nodes: [{start: {log: [3]}}, {start: {role: candidate, term: 1}}]"));
    raft_spec_file_finish(&file);

    assert_true(load("nodes: [{start: {log: [1]}}, {}, {start: {log: [1, 1]}}]"));
    for (int i = 0; i < NODES; i++) {
        assert_int_equal(file.starts[i].term, 1);
        assert_int_equal(file.starts[i].voted_for, 3); /* n3 has most entries of term 1 */
    }
    raft_spec_file_finish(&file);
}

static void states_that_raft_cannot_produce_are_refused(void **state)
{
    static const char *const cases[][2] = {
        {"nodes:\n- start: {log: [1, 2, 3]}\n- start: {log: [1, 1, 3]}",
         ":3: nodes[1].start.log[2]: n1 has this entry of term 3 too (line 2), so all earlier "
         "entries must match, but entry 2 differs"},
        {"nodes:\n- start: {role: leader, term: 2, log: [2]}\n- start: {log: [2, 2]}",
         ":3: nodes[1].start.log[1]: n1 leads term 2, so it must have all entries of that term, "
         "but it lacks this one"},
        {"nodes:\n- start: {role: leader, term: 8}\n- start: {role: candidate, term: 7}\n"
         "- start: {role: leader, term: 6}",
         ":3: nodes[1].start: term 8 could get a second leader besides n1"},
        {"nodes:\n- start: {role: leader, term: 8}\n- start: {term: 8, voted_for: 3}\n"
         "- start: {term: 8, voted_for: 3}",
         ":3: nodes[1].start: term 8 could get a second leader besides n1"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_false(load(cases[i][0]));
        assert_non_null(strstr(message, cases[i][1]));
    }
}

/* Writes a node. Terms are low, so that different nodes often have the same ones. */
static int draw_node(struct raft_random *random, char *text, size_t bytes)
{
    static const char *const roles[] = {"", "", "", "role: leader, ", "role: candidate, "};
    uint64_t term = 1 + raft_random_below(random, 2);
    uint64_t entries = raft_random_below(random, 4);
    int used = snprintf(text, bytes, "- start: {%s", roles[raft_random_below(random, 5)]);
    if (raft_random_below(random, 3) == 0) {
        used += snprintf(text + used, bytes - (size_t)used, "term: %u, ",
                         (unsigned)(1 + raft_random_below(random, 4)));
    }
    used += snprintf(text + used, bytes - (size_t)used, "log: [");
    for (uint64_t i = 0; i < entries; i++) {
        used +=
            snprintf(text + used, bytes - (size_t)used, "%s%u", i > 0 ? ", " : "", (unsigned)term);
        term += raft_random_below(random, 3) == 0;
    }
    return used + snprintf(text + used, bytes - (size_t)used, "]}\n");
}

static void give_past(struct raft_sim *sim, const struct raft_start_state *start)
{
    const struct raft_log_state past = {.term = start->term, .vote = start->voted_for};
    raft_term terms[8];
    for (size_t i = 0; i < start->entries_count; i++) {
        terms[i] = start->entries[i].term;
    }
    raft_sim_past(sim, start->id, &past, terms, (uint32_t)start->entries_count);
    if (start->role == RAFT_START_LEADER || start->role == RAFT_START_CANDIDATE) {
        bool leads = start->role == RAFT_START_LEADER;
        raft_sim_force(sim, start->id, leads ? RAFT_ROLE_LEADER : RAFT_ROLE_CANDIDATE, nullptr, 0);
    }
}

/* Every leader gets commands, so two entries with the same index and term differ if two nodes
 * created them. */
static void play(uint64_t seed, const char *text)
{
    struct raft_sim_options options;
    raft_sim_options_init(&options, NODES, seed);
    options.pre_vote = seed % 2 == 0;
    options.check_quorum = seed % 3 == 0;
    options.delay_max = 20 * 1000;
    struct raft_sim *sim = raft_sim_create(&options);
    for (uint32_t i = 0; i < NODES; i++) {
        give_past(sim, &file.starts[i]);
    }
    for (raft_id id = 1; id <= NODES; id++) {
        raft_sim_start(sim, id);
    }
    for (int i = 0; i < 20; i++) {
        for (raft_id id = 1; id <= NODES; id++) {
            const char *command = "three";
            if (id == 1) {
                command = "one";
            } else if (id == 2) {
                command = "two";
            }
            raft_sim_propose(sim, id, command);
        }
        raft_sim_run(sim, raft_sim_now(sim) + SECOND / 20);
    }
    raft_sim_run(sim, raft_sim_now(sim) + 2 * SECOND);
    if (raft_sim_failure(sim) != nullptr || !raft_sim_is_converged(sim)) {
        fail_msg("%s\n%s", text,
                 raft_sim_failure(sim) != nullptr ? raft_sim_failure(sim) : "differ");
    }
    raft_sim_destroy(&sim);
}

static void accepted_files_end_with_equal_replicas(void **state)
{
    struct raft_random random;
    int accepted = 0;
    (void)state;
    raft_random_seed(&random, 1);
    for (uint64_t i = 0; i < FILES; i++) {
        char text[512] = "nodes:\n";
        int used = (int)strlen(text);
        for (int node = 0; node < NODES; node++) {
            used += raft_random_below(&random, 3) == 0
                        ? snprintf(text + used, sizeof text - (size_t)used, "- {}\n")
                        : draw_node(&random, text + used, sizeof text - (size_t)used);
        }
        if (load(text)) {
            accepted++;
            play(i, text);
            raft_spec_file_finish(&file);
        }
    }
    assert_true(accepted >= ACCEPTED_MIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nodes_know_the_newest_term_that_had_a_leader),
        cmocka_unit_test(states_that_raft_cannot_produce_are_refused),
        cmocka_unit_test(accepted_files_end_with_equal_replicas),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
