/* SPDX-License-Identifier: MIT
 *
 * The sides of a recording, and the campaigns that they make futile.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "recording/internal.h"

static void start(struct raft_recording *recording, raft_id id, uint64_t time)
{
    const struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_PROCESS, .node = id, .process.state = RAFT_SHM_PROCESS_UP};
    raft_recording_event(recording, &event, time);
}

/* n1 and n2 are cut, and n3 is added. Returns whether they are still on different sides. */
static bool stays_split(bool is_extended)
{
    struct raft_recording *recording = raft_recording_create(false);
    struct raft_shm_event fault = {.type = RAFT_SHM_EVENT_FAULT, .fault.id = 1, .fault.is_made = 1};
    fault.data.network =
        (struct raft_sides){.count = 2, .nodes_count = 2, .ids = {1, 2, 3}, .sides = {0, 1, 1}};
    fault.data.nodes = fault.data.network;
    start(recording, 1, 1);
    start(recording, 2, 1);
    raft_recording_event(recording, &fault, 2);
    start(recording, 2, 3);
    assert_int_equal(recording->present.nodes[1].side, 1);
    if (is_extended) {
        fault.type = RAFT_SHM_EVENT_CLUSTER;
        fault.data.change = RAFT_SHM_CHANGE_EXTENDED;
        fault.data.network.nodes_count = 3;
        raft_recording_event(recording, &fault, 4);
    }
    start(recording, 3, 5);
    bool is_split = recording->present.nodes[0].side != recording->present.nodes[1].side;
    assert_int_equal(recording->has_hidden_cuts, !is_split);
    raft_recording_free(&recording);
    return is_split;
}

static void a_node_on_no_side_connects_the_sides(void **state)
{
    (void)state;
    assert_true(stays_split(true));
    assert_false(stays_split(false));
}

/* n1 campaigns in four terms. Writes a digit for the repetition of each step. */
static void campaign(uint8_t side_of_n2, char marks[8])
{
    struct raft_recording *recording = raft_recording_create(false);
    struct raft_shm_event fault = {.type = RAFT_SHM_EVENT_FAULT, .fault.id = 1, .fault.is_made = 1};
    fault.data.network = (struct raft_sides){
        .count = 2, .nodes_count = 3, .ids = {1, 2, 3}, .sides = {0, side_of_n2, 1}};
    fault.data.nodes = fault.data.network;
    for (raft_id id = 1; id <= 3; id++) {
        start(recording, id, 1);
    }
    raft_recording_event(recording, &fault, 2);
    assert_int_equal(raft_scene_is_blocked(&recording->present, 1, 2), side_of_n2 != 0);

    for (raft_term term = 2; term <= 5; term++) {
        const struct raft_shm_event ask = {
            .type = RAFT_SHM_EVENT_TRACE,
            .node = 1,
            .trace = {.code = RAFT_TRACE_ELECTION_STARTED, .term = term}};
        raft_recording_event(recording, &ask, term);
    }
    raft_recording_end(recording, 6);

    for (size_t i = 0; i < recording->count; i++) {
        const struct raft_recording_change *change = &recording->changes[i];
        if (change->kind == RAFT_RECORDING_SENTENCE && change->sentence.fact == RAFT_FACT_ASK) {
            *marks++ = (char)('0' + change->sentence.repetition);
        }
    }
    *marks = '\0';
    raft_recording_free(&recording);
}

static void only_a_node_without_a_majority_repeats_itself(void **)
{
    char marks[8];
    campaign(1, marks);
    assert_string_equal(marks, "0122");
    campaign(0, marks);
    assert_string_equal(marks, "0000");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_on_no_side_connects_the_sides),
        cmocka_unit_test(only_a_node_without_a_majority_repeats_itself),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
