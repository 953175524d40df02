/* SPDX-License-Identifier: MIT
 *
 * The causes that `chaos` names for a stale read follow from the events around it. In each test a
 * write begins at 20 s, and a read that misses it is open from 30 to 31 s.
 */
#include "chaos/causes.h"
#include "chaos/events.h"
#include "unit/cmd/raftctl/judge/chaos/chaos_fixture.h"

static struct raft_shm_event events[32];
static size_t events_count;
static size_t events_read;
static char causes[CHAOS_CAUSES_BYTES];

bool raft_archive_next(struct raft_archive *archive, struct raft_archive_item *item)
{
    (void)archive;
    if (events_read == events_count) {
        return false;
    }
    item->kind = RAFT_ARCHIVE_EVENT;
    item->event = events[events_read++];
    return true;
}

static void add_event(uint64_t second, struct raft_shm_event event)
{
    event.seq = events_count + 1;
    event.real = second * 1000000000;
    event.time = second * 1000000;
    events[events_count++] = event;
}

static void add_role(uint64_t second, raft_id id, enum raft_role role, raft_term term)
{
    add_event(second, (struct raft_shm_event){
                          .type = RAFT_SHM_EVENT_ROLE,
                          .node = id,
                          .role = {.from = RAFT_ROLE_CANDIDATE, .to = role, .term = term}});
}

static void add_clock_fault(uint64_t second, bool is_made)
{
    add_event(second, (struct raft_shm_event){.type = RAFT_SHM_EVENT_FAULT,
                                              .fault = {.id = 1, .is_made = is_made},
                                              .data.kind = "clock"});
}

/* n4 leads from the start. */
static int open_servers(void **state)
{
    (void)open_world(state);
    chaos.kind = RAFT_KIND_SERVER;
    chaos.recipe = &recipe;
    chaos.made[RAFT_FAULT_CRASH] = 5; /* long before the write */
    events_count = events_read = 0;
    for (uint32_t i = 0; i < NODES; i++) {
        add_role(1, ids[i], ids[i] == 4 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER, 3);
    }
    return 0;
}

static void read_at(raft_id id)
{
    static struct chaos_answers answers;
    answers.wrong_ms = 31000;
    answers.conflict =
        (struct chaos_conflict){.begin_ms = 20000,
                                .write_ms = 20000,
                                .read = {.node = id, .begin_ms = 30000, .end_ms = 31000}};
    chaos_causes_of_answers(&chaos, &answers, 0, causes);
}

static void expect(const char *present, const char *absent)
{
    if (strstr(causes, present) == nullptr || strstr(causes, absent) != nullptr) {
        fail_msg("expected \"%s\" and no \"%s\" in: %s", present, absent, causes);
    }
}

static void a_follower_may_be_meant_to_answer(void **state)
{
    (void)state;
    read_at(2);
    expect("so a follower answers", "leader");
    expect("reads: stale", "restart");
}

static void a_new_leader_is_not_meant_to_answer(void **state)
{
    (void)state;
    add_role(25, 4, RAFT_ROLE_FOLLOWER, 4);
    add_role(29, 2, RAFT_ROLE_LEADER, 4);
    read_at(2);
    expect("so a new leader", "reads: stale");
}

static void a_follower_may_have_asked_a_new_leader(void **state)
{
    (void)state;
    add_role(25, 4, RAFT_ROLE_FOLLOWER, 4);
    add_role(29, 5, RAFT_ROLE_LEADER, 4);
    read_at(2);
    expect("a follower or a new leader", "reads: stale");
}

static void a_probe_may_show_the_new_leader_after_its_answer(void **state)
{
    (void)state;
    add_role(32, 2, RAFT_ROLE_LEADER, 4);
    read_at(2);
    expect("a new leader", "reads: stale");
}

static void the_only_leader_has_not_applied_the_write(void **state)
{
    (void)state;
    read_at(4);
    expect("so a leader that has not yet applied", "reads: stale");
}

static void an_old_leader_is_named(void **state)
{
    (void)state;
    add_clock_fault(5, true);
    add_clock_fault(6, false);
    add_role(15, 2, RAFT_ROLE_LEADER, 4);
    read_at(4);
    expect("so an old leader answers", "clock");
}

static void a_wrong_clock_may_have_stretched_a_lease(void **state)
{
    (void)state;
    add_clock_fault(10, true);
    add_role(15, 2, RAFT_ROLE_LEADER, 4);
    read_at(4);
    expect("clock fault", "reads: stale");
}

static void unknown_roles_rule_out_no_reader_and_advise_no_setting(void **state)
{
    (void)state;
    events_count = 0;
    read_at(2);
    expect("a follower, an old leader or a new leader", "reads: stale");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_servers, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_follower_may_be_meant_to_answer),
        TEST(a_new_leader_is_not_meant_to_answer),
        TEST(a_follower_may_have_asked_a_new_leader),
        TEST(a_probe_may_show_the_new_leader_after_its_answer),
        TEST(the_only_leader_has_not_applied_the_write),
        TEST(an_old_leader_is_named),
        TEST(a_wrong_clock_may_have_stretched_a_lease),
        TEST(unknown_roles_rule_out_no_reader_and_advise_no_setting)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
