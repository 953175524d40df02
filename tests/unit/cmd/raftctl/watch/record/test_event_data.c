/* SPDX-License-Identifier: MIT
 *
 * The data of events arrives whole, whatever the size of the cluster.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"
#include "record/report.h"
#include "shm/event_text.h"
#include "state/status_json.h"
#include "stories/recordings/steps.h"

static struct raft_shm *shm;
static struct raft_view view;
static struct raft_recording *recording;
static struct raft_shm_cursor cursor;
static struct raft_shm_event last; /* as it was read from the table */

/* Each event comes a second after the one before. */
static void pass(const struct raft_shm_event *event)
{
    (void)raft_shm_event_write(shm, RAFT_SHM_RING_SUPERVISOR, event);
    assert_true(raft_shm_event_next(shm, &cursor, &last));
    raft_recording_event(recording, &last, last.seq * 1000000000);
}

static void start(raft_id id)
{
    pass(&(struct raft_shm_event){
        .type = RAFT_SHM_EVENT_PROCESS, .node = id, .process.state = RAFT_SHM_PROCESS_UP});
}

/* The ids fall from slot to slot, and have gaps. All nodes but the last `late` ones start. */
static void begin(uint32_t count, uint32_t late)
{
    shm = raft_shm_private(1);
    recording = raft_recording_create(false);
    cursor = (struct raft_shm_cursor){.next = 1};
    raft_faults_init(&view.faults);
    for (uint32_t slot = 0; slot < count; slot++) {
        view.faults.ids[slot] = 3 * (count - slot);
        if (slot + late < count) {
            start(view.faults.ids[slot]);
        }
    }
}

static void end(void)
{
    raft_recording_free(&recording);
    raft_shm_close(&shm);
}

/* Makes a fault as the command `partition` and the supervisor do. */
static void partition(enum raft_partition kind, uint64_t group, bool replace)
{
    struct raft_random random;
    struct raft_partition_spec spec = {
        .kind = kind, .groups = {group}, .groups_count = group != 0, .random = &random};
    struct raft_fault fault = {.id = 0};
    raft_random_seed(&random, 1);
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX && view.faults.ids[slot] != 0; slot++) {
        spec.slots[spec.slots_count++] = slot;
    }
    assert_int_equal(raft_partition_make(&spec, &fault, nullptr, 0), RAFT_OK);
    raft_text_append(fault.kind, sizeof fault.kind, "%s", raft_partition_name(kind));
    raft_fault_sides(&fault, view.faults.ids, fault.target, sizeof fault.target);
    assert_int_equal(raft_faults_add(&view.faults, &fault, replace, &fault.id), RAFT_OK);
    const struct raft_shm_event event =
        raft_shm_event_of_fault(&view.faults, 1, &fault, RAFT_SHM_CHANGE_MADE);
    pass(&event);
}

static void expect_sides_of_the_links(uint32_t count)
{
    const struct raft_scene *scene = raft_recording_present(recording);
    assert_int_equal(scene->count, count);
    for (const struct raft_scene_node *a = scene->nodes; a < scene->nodes + count; a++) {
        for (const struct raft_scene_node *b = scene->nodes; b < a; b++) {
            assert_int_equal(a->side != b->side, raft_faults_is_cut(&view.faults, 1, a->id, b->id));
        }
    }
}

static const char *last_step(void)
{
    const char *text;
    const char *why;
    raft_recording_end(recording, last.seq * 1000000000);
    read_step(recording, raft_recording_steps(recording) - 1, &text, &why);
    return text;
}

/* Does the text name each node? */
static void expect_names(const char *text, uint32_t count)
{
    for (uint32_t slot = 0; slot < count; slot++) {
        char name[16] = "";
        raft_text_append(name, sizeof name, " n%u", view.faults.ids[slot]);
        const char *at = strstr(text, name);
        while (at != nullptr && strchr(" ,.", at[strlen(name)]) == nullptr) {
            at = strstr(at + 1, name);
        }
        assert_non_null(at);
    }
}

static void test_report_and_faults_agree_on_a_random_partition(void **state)
{
    (void)state;
    static const uint32_t counts[] = {2, 31, RAFT_NODES_MAX};
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        struct report report;
        char sides[RAFT_SHM_SENTENCE] = "random ";
        char text[RAFT_SHM_SENTENCE];
        begin(counts[i], 0);
        partition(RAFT_PARTITION_RANDOM, 0, true);
        expect_sides_of_the_links(counts[i]);
        expect_names(last_step(), counts[i]);
        raft_fault_sides(&view.faults.list[0], view.faults.ids, sides + strlen(sides),
                         RAFT_SHM_DETAIL);
        expect_names(sides, counts[i]);
        raft_shm_event_text(&last, text, sizeof text);
        assert_string_equal(text + strlen("f1 made: "), sides);
        report_begin(&report, false);
        report_event(&report, &last, 1);
        assert_string_equal(report.faults[0].text, sides);
        struct raft_json *faults = status_json_faults(&view);
        assert_string_equal(raft_json_string(raft_json_at(faults, 0), "target", ""),
                            sides + strlen("random "));
        raft_json_free(&faults);
        report_free(&report);
        end();
    }
}

static void test_sides_are_those_of_all_faults(void **state)
{
    (void)state;
    begin(6, 0);
    partition(RAFT_PARTITION_HALVES, 0, true);
    partition(RAFT_PARTITION_ISOLATE, 1, false);
    expect_sides_of_the_links(6);
    assert_int_equal(last.data.nodes.count, 2);
    assert_int_equal(last.data.network.count, 3);
    partition(RAFT_PARTITION_RING, 0, true);
    assert_non_null(strstr(last_step(), "fault begins: ring"));
    assert_non_null(strstr(last_step(), "Some links are cut"));
    end();
}

static void test_a_node_that_starts_later_gets_its_side(void **state)
{
    (void)state;
    begin(5, 2);
    partition(RAFT_PARTITION_ISOLATE, 1 << 4, true);
    start(view.faults.ids[3]);
    start(view.faults.ids[4]);
    pass(&(struct raft_shm_event){.type = RAFT_SHM_EVENT_CLUSTER});
    expect_sides_of_the_links(5);
    end();
}

static void test_all_frozen_nodes_are_known(void **state)
{
    (void)state;
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_FREEZE,
                                   .freeze.state = RAFT_SHM_FROZEN,
                                   .freeze.slots = UINT64_MAX >> 2,
                                   .data.change = RAFT_SHM_CHANGE_FROZEN};
    begin(RAFT_NODES_MAX, 0);
    event.data.nodes.nodes_count = RAFT_NODES_MAX - 1;
    memcpy(event.data.nodes.ids, view.faults.ids, (RAFT_NODES_MAX - 1) * sizeof(raft_id));
    pass(&event);
    const struct raft_scene *scene = raft_recording_present(recording);
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        assert_int_equal(scene->nodes[i].is_frozen, scene->nodes[i].id != 3);
    }
    end();
}

static void test_texts_around_the_limits(void **state)
{
    (void)state;
    static const size_t lengths[] = {RAFT_SHM_TEXT - 1, RAFT_SHM_TEXT, RAFT_SHM_DETAIL - 1,
                                     RAFT_SHM_DETAIL};
    begin(1, 0);
    for (size_t i = 0; i < sizeof lengths / sizeof lengths[0]; i++) {
        struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROGRAM};
        char text[RAFT_SHM_SENTENCE] = "";
        memset(text, 'x', lengths[i]);
        raft_shm_event_set_text(&event, text);
        pass(&event);
        raft_shm_event_text(&last, text, sizeof text);
        assert_int_equal(strlen(text),
                         lengths[i] < RAFT_SHM_DETAIL ? lengths[i] : RAFT_SHM_DETAIL - 1);
        assert_int_equal(strlen(last.text), RAFT_SHM_TEXT - 1);
    }
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_report_and_faults_agree_on_a_random_partition),
        cmocka_unit_test(test_sides_are_those_of_all_faults),
        cmocka_unit_test(test_a_node_that_starts_later_gets_its_side),
        cmocka_unit_test(test_all_frozen_nodes_are_known),
        cmocka_unit_test(test_texts_around_the_limits),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
