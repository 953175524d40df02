/* SPDX-License-Identifier: MIT
 *
 * Which messages of a frozen cluster a recording calls held.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "faults/breakpoint.h"
#include "raft/config.h"
#include "recording/table.h"

enum trouble { DELAY, OTHER_LINK, LATER_LOSS, LOSS, CORRUPT, ONE_WAY, HEALED, BREAKPOINT };

static struct raft_view view;

/* n1 has sent a message to n2, which holds one input. Returns whether the message counts as held.
 */
static bool is_held(enum trouble trouble)
{
    const struct raft_message message = {.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 1, .to = 2};
    const struct raft_shm_event made = {
        .type = RAFT_SHM_EVENT_FAULT, .fault.id = 1, .fault.is_made = 1};
    const struct raft_shm_event healed = {.type = RAFT_SHM_EVENT_FAULT, .fault.id = 1};
    const struct raft_shm_event hit = {
        .type = RAFT_SHM_EVENT_BREAK,
        .node = 1,
        .breakpoint.id = 1,
        .breakpoint.point = RAFT_POINT_BEFORE_SEND,
        .breakpoint.peer = 2,
        .data = {.change = RAFT_SHM_CHANGE_HIT, .action = RAFT_BREAK_DROP}};
    struct raft_fault fault = {.row = {trouble == OTHER_LINK ? 0 : 2, 1}};
    struct raft_recording_table table;
    struct raft_shm *shm = raft_shm_private(2);
    view = (struct raft_view){.nodes_count = 2, .config_committed = true, .frozen = true};
    for (uint32_t i = 0; i < 2; i++) {
        view.nodes[i] = (struct raft_view_node){
            .id = i + 1, .slot = i, .process = RAFT_SHM_PROCESS_UP, .frozen = true, .parked = true};
        (void)raft_config_set(&view.config, i + 1, RAFT_MEMBER_VOTER);
    }
    view.nodes[1].node.held_in = 1;
    int quality = RAFT_LINK_LOSS;
    if (trouble == DELAY) {
        quality = RAFT_LINK_DELAY;
    } else if (trouble == CORRUPT) {
        quality = RAFT_LINK_CORRUPT;
    }
    fault.link.quality[quality] = trouble != ONE_WAY;
    raft_faults_init(&view.faults);
    raft_faults_follow(&view.faults, (const raft_id[RAFT_NODES_MAX]){1, 2});
    if (trouble < HEALED) {
        assert_int_equal(raft_faults_add(&view.faults, &fault, false, &fault.id), RAFT_OK);
    }
    raft_recording_table_begin(&table, &(struct raft_archive_source){.shm = shm}, &view);
    for (raft_id id = 1; id <= 2; id++) {
        const struct raft_shm_event start = {
            .type = RAFT_SHM_EVENT_PROCESS, .node = id, .process.state = RAFT_SHM_PROCESS_UP};
        raft_recording_event(table.recording, &start, 1);
    }
    if (trouble != LATER_LOSS && trouble != BREAKPOINT) {
        raft_recording_event(table.recording, &made, 2);
    }
    raft_recording_message(table.recording, true, &message, 3);
    if (trouble >= HEALED) {
        raft_recording_event(table.recording, trouble == HEALED ? &healed : &hit, 4);
    }
    raft_recording_table_read(&table, &view, true);
    bool is_in_flight = raft_recording_in_flight(table.recording, 0) != nullptr;
    raft_recording_table_free(&table);
    raft_shm_close(&shm);
    return is_in_flight;
}

static void a_message_that_may_be_lost_is_not_called_held(void **state)
{
    (void)state;
    for (enum trouble trouble = DELAY; trouble <= BREAKPOINT; trouble++) {
        assert_int_equal(is_held(trouble), trouble < LOSS);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_that_may_be_lost_is_not_called_held),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
