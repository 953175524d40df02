/* SPDX-License-Identifier: MIT
 *
 * Which events a node writes into its ring: all rare events, and only some of the frequent ones, so
 * that the rare ones remain readable. The clock stands still unless a test moves it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "raft/known.h"
#include "server/internal.h"
#include "shm/node_kinds.h"

enum { SLOT = 4, WRITES = 5000 };

static struct raft_shm *shm;
static struct raft_server_publisher publisher;

static void set_clock(raft_time now)
{
    const struct raft_shm_clock clock = {.epoch = now, .base_virtual = now};
    raft_shm_clock_write(shm, &clock);
}

static int set_up(void **state)
{
    const struct raft_node_options options = {.core = {.id = 7}, .incarnation = 1};
    (void)state;
    shm = raft_shm_private(1);
    set_clock(1000000);
    raft_server_publish_init(&publisher, shm, SLOT, &options);
    publisher.silent = true;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    raft_shm_close(&shm);
    return 0;
}

static void pass(enum raft_substate substate)
{
    publisher.observer.substate(publisher.observer.context, substate);
}

static struct raft_shm_cursor cursor;

/* Returns the number of events of a type after the cursor, or of a substate if the type is
 * SUBSTATE. */
static uint32_t count_events(enum raft_shm_event_type type, enum raft_substate substate)
{
    struct raft_shm_event event;
    uint32_t count = 0;
    while (raft_shm_event_next(shm, &cursor, &event)) {
        count += event.type == type &&
                 (type != RAFT_SHM_EVENT_SUBSTATE || event.substate.state == substate);
    }
    return count;
}

static void frequent_events_do_not_displace_an_election(void **state)
{
    (void)state;
    publisher.observer.role(publisher.observer.context, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, 3);
    for (int i = 0; i < WRITES; i++) {
        pass(RAFT_SUBSTATE_SENT_ENTRIES);
        pass(RAFT_SUBSTATE_SENT_COMMIT);
    }
    cursor = (struct raft_shm_cursor){.next = 1};
    assert_int_equal(count_events(RAFT_SHM_EVENT_ROLE, 0), 1);
    assert_int_equal(cursor.lost, 0);
    struct raft_shm_node record;
    /* The publisher writes its pending state. */
    raft_server_publish_exit(&publisher, RAFT_SHM_EXIT_STOP);
    assert_true(raft_shm_node_read(shm, SLOT, &record));
    assert_int_equal(record.substate, RAFT_SUBSTATE_SENT_COMMIT);
}

static void at_a_low_rate_every_substate_is_published(void **state)
{
    (void)state;
    cursor = (struct raft_shm_cursor){.next = 1};
    for (uint64_t second = 1; second <= 60; second++) {
        set_clock(second * 1000000);
        for (int i = 0; i < 4; i++) {
            pass(RAFT_SUBSTATE_PREPARED);
            pass(RAFT_SUBSTATE_COMMITTED);
        }
    }
    assert_int_equal(count_events(RAFT_SHM_EVENT_SUBSTATE, RAFT_SUBSTATE_PREPARED), 240);
}

static void a_frequent_substate_is_published_with_the_number_left_out(void **state)
{
    struct raft_shm_event event = {.seq = 0};
    (void)state;
    for (int i = 0; i < WRITES; i++) {
        pass(RAFT_SUBSTATE_PREPARED);
    }
    cursor = (struct raft_shm_cursor){.next = 1};
    uint32_t told = count_events(RAFT_SHM_EVENT_SUBSTATE, RAFT_SUBSTATE_PREPARED);
    assert_in_range(told, 1, 100);
    set_clock(2000000);
    pass(RAFT_SUBSTATE_PREPARED);
    assert_true(raft_shm_event_next(shm, &cursor, &event));
    assert_int_equal(event.substate.state, RAFT_SUBSTATE_PREPARED);
    assert_int_equal(event.substate.omitted, WRITES - told);
    assert_string_equal(strchr(event.text, '('), "(4936 more before it)");
    pass(RAFT_SUBSTATE_COMMITTED); /* Each substate has its own count. */
    assert_true(raft_shm_event_next(shm, &cursor, &event));
    assert_int_equal(event.substate.omitted, 0);
    assert_string_equal(event.text, "committed");
}

static void rare_substates_are_always_published(void **state)
{
    (void)state;
    cursor = (struct raft_shm_cursor){.next = 1};
    for (int i = 0; i < 500; i++) {
        pass(RAFT_SUBSTATE_PRE_VOTE);
    }
    assert_int_equal(count_events(RAFT_SHM_EVENT_SUBSTATE, RAFT_SUBSTATE_PRE_VOTE), 500);
}

static void give_status(const struct raft_node *node, struct raft_node_status *status)
{
    (void)node;
    *status = (struct raft_node_status){.core = {.last = 9, .last_term = 3}, .first = 1};
}

static void a_leader_that_has_sent_entries_shows_them_before_its_turn_ends(void **state)
{
    static const struct raft_node_kind kind = {.status = give_status};
    static struct raft_node node = {.kind = &kind};
    struct raft_shm_node record;
    (void)state;
    publisher.node = &node;
    publisher.record.unknown = 0;
    pass(RAFT_SUBSTATE_SENT_ENTRIES);
    assert_true(raft_shm_node_read(shm, SLOT, &record));
    assert_int_equal(record.first, 1);
    assert_int_equal(record.last, 9);
    assert_int_equal(record.last_term, 3);
}

static void a_program_with_a_leader_is_not_starting(void **state)
{
    struct raft_shm_node record;
    (void)state;
    raft_shm_cluster_write(shm, &(struct raft_shm_cluster){.lacks = RAFT_PROGRAM_LACKS});
    publisher.observer.leader(publisher.observer.context, 2, 3);
    assert_true(raft_shm_node_read(shm, SLOT, &record));
    assert_int_equal(record.substate, RAFT_SUBSTATE_JOINED);
    publisher.observer.leader(publisher.observer.context, 0, 4);
    assert_true(raft_shm_node_read(shm, SLOT, &record));
    assert_int_equal(record.substate, RAFT_SUBSTATE_STARTING);
}

static void a_new_entry_of_a_program_refreshes_its_record(void **state)
{
    (void)state;
    publisher.record.unknown = RAFT_KNOWN_INVARIANTS;
    assert_false(publisher.has_progress);
    publisher.observer.appended(publisher.observer.context, &(struct raft_entry){.index = 1});
    assert_true(publisher.has_progress);
}

static void a_new_leader_of_a_program_has_the_time_of_its_deciding_vote(void **state)
{
    static const struct {
        uint64_t votes;
        bool campaigns_again;
        uint32_t ago_us;
    } rows[] = {{2, false, 0}, {3, false, 300000}, {4, false, 300000}, {3, true, 0}};
    const struct raft_node_observer *observer = &publisher.observer;
    struct raft_shm_event event;
    (void)state;
    raft_shm_cluster_write(shm, &(struct raft_shm_cluster){.lacks = RAFT_PROGRAM_LACKS});
    publisher.record.config.count = 5;
    cursor = (struct raft_shm_cursor){.next = 1};
    for (uint64_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        raft_time begin = (i + 1) * 1000000;
        for (uint64_t votes = 2; votes <= rows[i].votes; votes++) {
            set_clock(begin + votes * 100000);
            observer->trace(observer->context, RAFT_TRACE_VOTE_RECEIVED, 1, votes, 0);
        }
        if (rows[i].campaigns_again) {
            observer->trace(observer->context, RAFT_TRACE_ELECTION_STARTED, 0, 3, 0);
        }
        (void)count_events(RAFT_SHM_EVENT_TRACE, 0);
        set_clock(begin + 600000);
        observer->role(observer->context, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, 3);
        assert_true(raft_shm_event_next(shm, &cursor, &event));
        assert_int_equal(event.data.elected_ago_us, rows[i].ago_us);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(frequent_events_do_not_displace_an_election, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(at_a_low_rate_every_substate_is_published, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_frequent_substate_is_published_with_the_number_left_out,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_new_leader_of_a_program_has_the_time_of_its_deciding_vote,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(rare_substates_are_always_published, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_program_with_a_leader_is_not_starting, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            a_leader_that_has_sent_entries_shows_them_before_its_turn_ends, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_new_entry_of_a_program_refreshes_its_record, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
