/* SPDX-License-Identifier: MIT
 *
 * The text of `timeline` for a long run, in which three nodes lead in turn. Times are in ms.
 */
#include "record/incident_table.h"
#include "record/timeline_text.h"
#include "unit/output_fixture.h"

enum { TERMS = 24, TERM_MS = 10000, NS_PER_MS = 1000000 };

static struct raft_timeline timeline;
static struct raft_view view;

static void add(uint64_t ms, struct raft_shm_event event)
{
    event.seq = timeline.seq + 1;
    event.time = ms * 1000;
    raft_timeline_event(&timeline, &event, 1 + ms * NS_PER_MS);
}

static void process(uint64_t ms, raft_id id, enum raft_shm_process state)
{
    add(ms, (struct raft_shm_event){
                .type = RAFT_SHM_EVENT_PROCESS, .node = id, .process.state = state});
}

/* Each leader is killed. Before the last election a second node is down for 300 ms. */
static int set_up(void **state)
{
    (void)state;
    raft_timeline_free(&timeline);
    for (raft_term term = 1; term <= TERMS; term++) {
        uint64_t ms = (term - 1) * TERM_MS;
        raft_id leader = (raft_id)((term - 1) % 3 + 1);
        if (term == TERMS) {
            process(ms - 400, leader, RAFT_SHM_PROCESS_DOWN);
            process(ms - 100, leader, RAFT_SHM_PROCESS_UP);
        }
        for (raft_id id = 1; id <= 3; id++) {
            enum raft_role role = id == leader ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
            process(ms, id, RAFT_SHM_PROCESS_UP);
            add(ms, (struct raft_shm_event){.type = RAFT_SHM_EVENT_ROLE,
                                            .node = id,
                                            .role = {.to = role, .term = term}});
        }
        process(ms + TERM_MS - 500, leader, RAFT_SHM_PROCESS_DOWN);
    }
    return 0;
}

static struct timeline_freezes freezes;

static void print(bool is_verbose)
{
    const struct call call = {.view = &view, .verbose = is_verbose};
    output_begin();
    timeline_print_strips(&call, &timeline, &freezes, nullptr, 0);
    incident_table_print(&call, &timeline);
    output_end();
}

static void a_long_run_shows_who_led_and_its_last_failovers(void **state)
{
    (void)state;
    print(false);
    expect_output("n1   L1=......L4=......");
    expect_output("n2   ...L2=......L5=......");
    expect_output("the last 20 of 23");
    expect_output("500 ms   500 ms  no majority: n2 and n3 were down\n");
    expect_output("23 failovers: median 500 ms, worst 500 ms\n"
                  "not in the median: 1 that waited for a majority\n");
    expect_output("23 outages, the longest 500 ms\n");
    print(true);
    expect_part("the last 20", false);
}

static void add_freeze(uint32_t state, uint64_t real)
{
    struct raft_archive_item item = {.kind = RAFT_ARCHIVE_EVENT};
    item.event =
        (struct raft_shm_event){.type = RAFT_SHM_EVENT_FREEZE, .real = real, .freeze.state = state};
    timeline_freezes_add(&freezes, &item);
}

static void frozen_time_has_its_own_line(void **state)
{
    uint64_t column = (timeline.end - timeline.begin) / 74;
    (void)state;
    print(false);
    expect_part("frozen", false);

    add_freeze(RAFT_SHM_FROZEN, timeline.begin + 2 * column);
    add_freeze(RAFT_SHM_THAWED, timeline.begin + 5 * column);
    print(false);
    expect_output("\ntime   ***\n");
    expect_output("frozen");

    free(freezes.list);
    freezes = (struct timeline_freezes){.count = 0};
}

static void a_part_of_it_has_all_details_and_its_own_figures(void **state)
{
    (void)state;
    timeline.begin = timeline.end - (uint64_t)2 * TERM_MS * NS_PER_MS;
    print(false);
    expect_output("F23...");
    expect_output("=D");
    expect_output("L= leader  D_ down  F. follower  (number: term)\n");
    expect_output("\n2 failovers: ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_long_run_shows_who_led_and_its_last_failovers, set_up),
        cmocka_unit_test_setup(frozen_time_has_its_own_line, set_up),
        cmocka_unit_test_setup(a_part_of_it_has_all_details_and_its_own_figures, set_up),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
