/* SPDX-License-Identifier: MIT
 *
 * Which events of real processes become one step of a recording.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "raft/config.h"
#include "raft/effect.h"
#include "recorder/recording_table.h"

#define MS UINT64_C(1000000)

/* Three of five nodes have this event, the last one `span` after the first. Returns their steps. */
static size_t count_steps(struct raft_shm_event event, uint64_t span)
{
    static const raft_id ids[] = {7, 2, 40, 3, 9};
    struct raft_recording *recording = raft_recording_create(false);
    for (size_t i = 0; i < 5; i++) {
        const struct raft_shm_event start = {
            .type = RAFT_SHM_EVENT_PROCESS, .node = ids[i], .a = RAFT_SHM_PROCESS_UP};
        raft_recording_event(recording, &start, 1);
    }
    raft_recording_end(recording, 1000 * MS);
    size_t before = raft_recording_steps(recording);
    for (size_t i = 0; i < 3; i++) {
        event.node = ids[i];
        raft_recording_event(recording, &event, 2000 * MS + span * i / 2);
    }
    raft_recording_end(recording, 3000 * MS);
    size_t steps = raft_recording_steps(recording) - before;
    raft_recording_free(&recording);
    return steps;
}

static void a_step_joins_the_events_within_50_ms_of_its_first_one(void **state)
{
    static const struct raft_shm_event events[] = {
        {.type = RAFT_SHM_EVENT_PROCESS, .a = RAFT_SHM_PROCESS_PAUSED},
        {.type = RAFT_SHM_EVENT_COMMAND, .b = 3, .c = 9, .data.change = RAFT_SHM_CHANGE_DROPPED},
        {.type = RAFT_SHM_EVENT_TRACE, .a = RAFT_TRACE_ELECTION_STARTED, .c = 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof events / sizeof events[0]; i++) {
        assert_int_equal(count_steps(events[i], 50 * MS), 1);
        assert_int_equal(count_steps(events[i], 50 * MS + 1), 2);
        assert_int_equal(count_steps(events[i], 100 * MS + 2), 3);
    }
}

static void assert_has(const struct raft_recording *recording, const char *wanted)
{
    struct raft_json *json = raft_recording_json(recording, "", NULL, SIZE_MAX);
    char *text = raft_json_text(json);
    if (strstr(text, wanted) == NULL) {
        fail_msg("%s is not in %s", wanted, text);
    }
    free(text);
    raft_json_free(&json);
}

static void a_step_does_not_get_the_time_of_a_much_later_change(void **state)
{
    struct raft_recording *recording = raft_recording_create(false);
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_PROCESS, .node = 1, .a = RAFT_SHM_PROCESS_UP};
    const struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .from = 1, .to = 1, .term = 1};
    (void)state;
    raft_recording_event(recording, &event, MS);
    event.a = RAFT_SHM_PROCESS_PAUSED;
    raft_recording_event(recording, &event, 2001 * MS);
    raft_recording_message(recording, true, &vote, 9001 * MS);
    raft_recording_end(recording, 9001 * MS);
    assert_has(recording, "[2000.0,\"say\",\"n1 is paused.");
    raft_recording_free(&recording);
}

static struct raft_view view;
static struct raft_shm *shm;
static struct raft_recording_table table;

/* Begins a table in which so many voters start. */
static void begin(uint32_t count)
{
    view = (struct raft_view){.nodes_count = count, .config_committed = true};
    shm = raft_shm_private(2);
    for (uint32_t i = 0; i < count; i++) {
        const struct raft_shm_event start = {
            .type = RAFT_SHM_EVENT_PROCESS, .node = i + 1, .a = RAFT_SHM_PROCESS_STARTING};
        view.nodes[i] = (struct raft_view_node){
            .id = i + 1, .slot = i, .process = RAFT_SHM_PROCESS_STARTING, .service.incarnation = 7};
        (void)raft_config_set(&view.config, i + 1, RAFT_MEMBER_VOTER);
        (void)raft_shm_event_write(shm, RAFT_SHM_RING_SUPERVISOR, &start);
    }
    raft_recording_table_begin(&table, shm, &view);
}

static int finish(void **state)
{
    (void)state;
    raft_recording_table_free(&table);
    raft_shm_close(&shm);
    return 0;
}

static void the_log_of_a_node_without_a_record_is_not_called_empty(void **state)
{
    (void)state;
    begin(2);
    raft_recording_table_read(&table, &view, true);
    assert_has(table.recording, "\"2 nodes start.\"");
}

static void a_change_of_members_counts_if_its_traces_are_lost(void **state)
{
    (void)state;
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_CLUSTER,
        .node = 4,
        .data = {.change = RAFT_SHM_CHANGE_MEMBER, .member_now = RAFT_MEMBER_VOTER}};
    begin(4);
    view.config_index = 5;
    (void)raft_shm_event_write(shm, RAFT_SHM_RING_SUPERVISOR, &event);
    event = (struct raft_shm_event){.type = RAFT_SHM_EVENT_SUBSTATE, .node = 1, .c = 1};
    for (int i = 0; i < 5000; i++) {
        (void)raft_shm_event_write(shm, 0, &event);
    }
    raft_recording_table_read(&table, &view, true);
    assert_true(table.events_cursor.lost > 0);
    assert_int_equal(raft_scene_voters(raft_recording_present(table.recording)), 4);
}

static void a_new_leader_ends_a_change_of_members_that_it_lacks(void **state)
{
    (void)state;
    const struct raft_shm_event events[] = {
        {.type = RAFT_SHM_EVENT_LEADER, .node = 2, .a = 1, .c = 1},
        {.type = RAFT_SHM_EVENT_TRACE,
         .node = 1,
         .a = RAFT_TRACE_CONFIG_ADOPTED,
         .c = 2,
         .data.nodes = {.nodes_count = 2,
                        .ids = {1, 2},
                        .sides = {RAFT_MEMBER_VOTER, RAFT_MEMBER_VOTER}}},
        {.type = RAFT_SHM_EVENT_TRACE, .node = 2, .a = RAFT_TRACE_WON, .c = 2, .d = 3}};
    static const uint32_t voters[] = {3, 2, 3};
    begin(3);
    for (size_t i = 0; i < 3; i++) {
        view.nodes[i].has_record = true;
    }
    for (size_t i = 0; i < 3; i++) {
        (void)raft_shm_event_write(shm, events[i].node - 1, &events[i]);
        raft_recording_table_read(&table, &view, true);
        assert_int_equal(raft_scene_voters(raft_recording_present(table.recording)), voters[i]);
    }
}

static void the_beginning_has_its_own_quorum(void **state)
{
    (void)state;
    begin(4);
    raft_recording_table_read(&table, &view, true);
    (void)raft_config_set(&view.config, 4, 0);
    raft_recording_config(table.recording, 1, 2, &view.config, raft_shm_wall(shm));
    raft_recording_end(table.recording, raft_shm_wall(shm));
    assert_has(table.recording, "\"members\",[1,2,3,4]");
}

static void the_voters_are_not_guessed_while_the_nodes_start(void **state)
{
    (void)state;
    begin(4);
    raft_recording_table_read(&table, &view, false);
    (void)raft_config_set(&view.config, 4, RAFT_MEMBER_LEARNER);
    view.nodes[0].has_record = true;
    view.nodes[0].node.config = view.config;
    raft_recording_table_read(&table, &view, true);
    assert_int_equal(raft_scene_voters(raft_recording_present(table.recording)), 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_step_joins_the_events_within_50_ms_of_its_first_one),
        cmocka_unit_test(a_step_does_not_get_the_time_of_a_much_later_change),
        cmocka_unit_test_teardown(the_log_of_a_node_without_a_record_is_not_called_empty, finish),
        cmocka_unit_test_teardown(a_change_of_members_counts_if_its_traces_are_lost, finish),
        cmocka_unit_test_teardown(a_new_leader_ends_a_change_of_members_that_it_lacks, finish),
        cmocka_unit_test_teardown(the_beginning_has_its_own_quorum, finish),
        cmocka_unit_test_teardown(the_voters_are_not_guessed_while_the_nodes_start, finish),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
