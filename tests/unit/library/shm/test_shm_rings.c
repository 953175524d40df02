/* SPDX-License-Identifier: MIT
 *
 * The rings of messages and marks at their limits, and what events say.
 */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "raft/config.h"
#include "shm/event_fields.h"
#include "shm/event_text.h"
#include "shm/layout.h"
#include "shm/timers.h"
#include "unit/view_fixture.h"

static struct fixture fixture;

static int set_up(void **state)
{
    (void)state;
    fixture_open(&fixture, 4);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_close(&fixture);
    return 0;
}

static void a_reader_counts_each_overwritten_message(void **state)
{
    static struct raft_shm_message list[RAFT_SHM_MESSAGES];
    struct raft_message message = {.type = RAFT_MESSAGE_VOTE, .from = 7, .to = 8};
    struct raft_shm_messages_cursor cursor = {.lost = 0};
    (void)state;
    raft_shm_message_write(fixture.shm, 1, true, &message);
    raft_shm_messages_skip(fixture.shm, &cursor);
    for (uint64_t extra = 0; extra <= 2; extra++) {
        for (message.id = 0; message.id < RAFT_SHM_MESSAGES + extra; message.id++) {
            raft_shm_message_write(fixture.shm, 1, extra == 0, &message);
        }
        assert_int_equal(raft_shm_messages_read(fixture.shm, 1, &cursor, list, 1), 1);
        assert_int_equal(list[0].message.id, extra);
        assert_int_equal(list[0].kind, extra == 0 ? RAFT_SHM_SENT : RAFT_SHM_RECEIVED);
        assert_int_equal(list[0].node, extra == 0 ? 7 : 8);
        assert_int_equal(raft_shm_messages_read(fixture.shm, 1, &cursor, list, RAFT_SHM_MESSAGES),
                         RAFT_SHM_MESSAGES - 1);
        assert_int_equal(cursor.lost, extra * (extra + 1) / 2);
    }
}

static void marks_stay_at_three_distances_until_they_are_cleared(void **state)
{
    struct raft_shm_mark marks[RAFT_SHM_MARKS];
    (void)state;
    for (raft_index index = 1; index <= 6000; index++) {
        raft_shm_mark_write(fixture.shm, 1, RAFT_SHM_MARK_ENTRY,
                            &(struct raft_shm_mark){index, index + 1, index + 2, index + 3});
    }
    assert_int_equal(raft_shm_marks_read(fixture.shm, 1, RAFT_SHM_MARK_ENTRY, marks), 16 + 16 + 1);
    assert_memory_equal(&marks[32], (&(struct raft_shm_mark){4096, 4097, 4098, 4099}),
                        sizeof *marks);
    assert_int_equal(raft_shm_marks_read(fixture.shm, 1, RAFT_SHM_MARK_APPLIED, marks), 0);
    raft_shm_marks_clear(fixture.shm, 1, RAFT_SHM_MARK_ENTRY, 4097);
    assert_int_equal(raft_shm_marks_read(fixture.shm, 1, RAFT_SHM_MARK_ENTRY, marks), 1);
    raft_shm_marks_clear(fixture.shm, 1, RAFT_SHM_MARK_ENTRY, 4096);
    assert_int_equal(raft_shm_marks_read(fixture.shm, 1, RAFT_SHM_MARK_ENTRY, marks), 0);
}

/* Scripts match these sentences with `wait event`. */
static void a_sentence_names_only_a_known_term(void **state)
{
    enum { F = RAFT_ROLE_FOLLOWER, C = RAFT_ROLE_CANDIDATE, L = RAFT_ROLE_LEADER };
    static const struct {
        uint32_t type;
        uint64_t a, b, d;
        const char *text;
    } rows[] = {{RAFT_SHM_EVENT_ROLE, C, L, 0, "candidate -> leader in term 7"},
                {RAFT_SHM_EVENT_ROLE, C, L, 1, "candidate -> leader"},
                {RAFT_SHM_EVENT_ROLE, F, C, 0, "follower -> candidate"},
                {RAFT_SHM_EVENT_ROLE, L, L, 0, "leader in term 7"},
                {RAFT_SHM_EVENT_ROLE, L, L, 1, "leader"},
                {RAFT_SHM_EVENT_LEADER, 3, 0, 0, "follows n3 in term 7"},
                {RAFT_SHM_EVENT_LEADER, 3, 0, 1, "follows n3"},
                {RAFT_SHM_EVENT_LEADER, 2, 0, 0, "leads term 7"},
                {RAFT_SHM_EVENT_LEADER, 2, 0, 1, "leads"},
                {RAFT_SHM_EVENT_LEADER, 0, 0, 0, "no leader in term 7"},
                {RAFT_SHM_EVENT_LEADER, 0, 0, 1, "no leader"},
                {RAFT_SHM_EVENT_LEADER, 0, RAFT_SHM_ROLE_UNKNOWN, 0, "its role is not known"},
                {RAFT_SHM_EVENT_LEADER, 0, RAFT_SHM_ROLE_BASE + C, 0, "its role is candidate"},
                {RAFT_SHM_EVENT_SUBSTATE, RAFT_SUBSTATE_VOTING, C, 4, "voting (4 more before it)"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char text[RAFT_SHM_SENTENCE];
        const struct raft_shm_event event = {
            .type = rows[i].type, .node = 2, .numbers = {rows[i].a, rows[i].b, 7, rows[i].d}};
        raft_shm_event_text(&event, text, sizeof text);
        assert_string_equal(text, rows[i].text);
    }
}

static void the_sentence_of_a_change_follows_from_its_data(void **state)
{
    enum { V = RAFT_MEMBER_VOTER, L = RAFT_MEMBER_LEARNER, J = L | RAFT_MEMBER_JOINING };
    static const struct {
        uint32_t type, change, was, now;
        const char *text;
    } rows[] = {
        {RAFT_SHM_EVENT_CLUSTER, RAFT_SHM_CHANGE_MEMBER, 0, J,
         "n2 is a joining learner now (it was new)"},
        {RAFT_SHM_EVENT_CLUSTER, RAFT_SHM_CHANGE_MEMBER, L, V,
         "n2 is a voter now (it was learner)"},
        {RAFT_SHM_EVENT_CLUSTER, RAFT_SHM_CHANGE_MEMBER, V, 0,
         "n2 is no member now (it was voter)"},
        {RAFT_SHM_EVENT_CLUSTER, RAFT_SHM_CHANGE_EXTENDED, 0, 0, "f6 holds for n2 too: cut it"},
        {RAFT_SHM_EVENT_FAULT, RAFT_SHM_CHANGE_EXPIRED, 0, 0, "f6 ended by itself: cut it"},
        {RAFT_SHM_EVENT_BREAK, RAFT_SHM_CHANGE_REMOVED, 0, 0, "b6 removed: it"},
        {RAFT_SHM_EVENT_BREAK, RAFT_SHM_CHANGE_HIT, 0, 0, "b6 drop: it"},
        {RAFT_SHM_EVENT_FREEZE, RAFT_SHM_CHANGE_THAWED, 0, 0, "thawed: n4, n9"},
        {RAFT_SHM_EVENT_CLUSTER, RAFT_SHM_CHANGE_STALE, 0, 0, "it"},
    };
    static const char *const later_names[] = {"watcher", "anew",   "dropped", "stale",   "followed",
                                              "voters",  "unsure", "probed",  "handover"};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char text[RAFT_SHM_SENTENCE];
        const struct raft_shm_event event = {.type = rows[i].type,
                                             .node = 2,
                                             .numbers = {6},
                                             .data = {.change = rows[i].change,
                                                      .action = RAFT_BREAK_DROP,
                                                      .member_was = rows[i].was,
                                                      .member_now = rows[i].now,
                                                      .kind = "cut",
                                                      .detail = "it",
                                                      .nodes = {.nodes_count = 2, .ids = {4, 9}}}};
        raft_shm_event_text(&event, text, sizeof text);
        assert_string_equal(text, rows[i].text);
    }
    for (uint32_t i = 0; i < sizeof later_names / sizeof later_names[0]; i++) {
        assert_string_equal(raft_shm_change_name(RAFT_SHM_CHANGE_WATCHER + i), later_names[i]);
    }
    assert_string_equal(raft_shm_change_name(RAFT_SHM_CHANGE_VERDICT), "verdict");
    assert_string_equal(raft_shm_change_name(RAFT_SHM_CHANGE_RESTORED + 1000), "unknown");
    const struct raft_shm_event hit = raft_shm_event_of_hit(&(struct raft_hit){
        9, RAFT_BREAK_HOLD, {RAFT_POINT_AFTER_SEND, .node = 5, .peer = 7, .type = 3}, "it"});
    assert_true(hit.node == 5 && hit.breakpoint.id == 9 &&
                hit.breakpoint.point == RAFT_POINT_AFTER_SEND && hit.breakpoint.peer == 7);
    assert_true(hit.breakpoint.message_type == 3 && hit.data.action == RAFT_BREAK_HOLD);
}

static void messages_are_wanted_for_a_second(void **state)
{
    (void)state;
    assert_false(raft_shm_messages_wanted(fixture.shm));
    uint64_t before = raft_shm_boottime();
    raft_shm_messages_want(fixture.shm);
    assert_in_range(fixture.shm->table->messages_until - 1000000000, before, raft_shm_boottime());
    fixture.shm->table->messages_until += UINT64_C(3600000000000);
    assert_true(raft_shm_messages_wanted(fixture.shm));
    fixture.shm->table->messages_until = before;
    assert_false(raft_shm_messages_wanted(fixture.shm));
}

static void a_record_of_a_ring_is_whole_or_lost(void **state)
{
    struct raft_shm_message list[3];
    struct raft_shm_messages_cursor cursor = {.lost = 0};
    const struct raft_entry entry = {.index = 1};
    const struct raft_message append = {.type = RAFT_MESSAGE_APPEND, .append.entries = &entry};
    (void)state;
    (void)raft_shm_freeze(fixture.shm);
    raft_shm_message_write(fixture.shm, 2, true, &append);
    raft_shm_message_write(fixture.shm, 2, true, &append);
    raft_shm_log_change_write(fixture.shm, 2, 8, RAFT_SHM_KEPT,
                              &(struct raft_shm_log_change){.last = 5});
    fixture.shm->table->messages[2].records[0][0] = 0; /* It is being overwritten. */
    assert_int_equal(raft_shm_messages_read(fixture.shm, 2, &cursor, list, 3), 2);
    assert_true(cursor.lost == 1 && list[0].number == 2 &&
                list[0].message.append.entries == nullptr);
    assert_true(list[1].kind == RAFT_SHM_KEPT && list[1].node == 8 && list[1].change.last == 5);
    assert_int_equal(list[1].time, raft_shm_now(fixture.shm));
}

static void a_torn_mark_and_the_votes_of_a_former_node_are_not_read(void **state)
{
    struct raft_shm_mark marks[RAFT_SHM_MARKS];
    struct raft_shm_mark_cell *cell = &fixture.shm->table->marks[1].marks[RAFT_SHM_MARK_VOTE][1];
    raft_shm_word *words[] = {&cell->index, &cell->term, &cell->value, &cell->present};
    (void)state;
    raft_shm_mark_write(fixture.shm, 1, RAFT_SHM_MARK_VOTE, &(struct raft_shm_mark){1, 2, 3, 4});
    for (size_t i = 0; i < 4; i++) {
        *words[i] += 1;
        assert_int_equal(raft_shm_marks_read(fixture.shm, 1, RAFT_SHM_MARK_VOTE, marks), 0);
        *words[i] -= 1;
        assert_int_equal(raft_shm_marks_read(fixture.shm, 1, RAFT_SHM_MARK_VOTE, marks), 1);
    }
    raft_shm_slot_clear(fixture.shm, 1);
    assert_int_equal(raft_shm_marks_read(fixture.shm, 1, RAFT_SHM_MARK_VOTE, marks), 0);
}

/* The timeout of n2 has ended, and that of n3 would end in 7 ms. */
static void only_a_running_voter_has_the_next_timeout(void **state)
{
    static const struct {
        uint32_t flags, role;
        uint64_t incarnation;
        raft_id next;
    } rows[] = {{RAFT_MEMBER_VOTER, RAFT_ROLE_FOLLOWER, 103, 3},
                {RAFT_MEMBER_OLD_VOTER, RAFT_ROLE_FOLLOWER, 103, 3},
                {RAFT_MEMBER_LEARNER, RAFT_ROLE_FOLLOWER, 103, 0},
                {RAFT_MEMBER_VOTER, RAFT_ROLE_LEADER, 103, 0},
                {RAFT_MEMBER_VOTER, RAFT_ROLE_FOLLOWER, 55, 0}};
    (void)state;
    (void)raft_shm_freeze(fixture.shm);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_shm_event event = {.seq = 0};
        struct raft_shm_node own = fixture_record(&fixture, 2);
        struct raft_shm_node other = fixture_record(&fixture, 3);
        raft_config_voters(&own.config, 3);
        own.config.members[2].flags = rows[i].flags;
        other.role = rows[i].role;
        other.incarnation = rows[i].incarnation;
        other.election_deadline = raft_shm_now(fixture.shm) + 7999;
        raft_shm_node_write(fixture.shm, 1, &own);
        raft_shm_node_write(fixture.shm, 2, &other);
        raft_shm_add_next_timer(fixture.shm, 1, &event);
        assert_true(event.trace.peer == rows[i].next &&
                    event.trace.peer_left_ms == (rows[i].next != 0 ? 7 : 0));
    }
}

static void damaged_data_of_an_event_is_limited(void **state)
{
    struct raft_shm_event event = {
        .data = {.nodes = {.count = RAFT_NODES_MAX + 1},
                 .network = {.count = 1, .nodes_count = RAFT_NODES_MAX + 1}}};
    struct raft_shm_cursor cursor = {.next = 1};
    (void)state;
    memset(event.data.kind, 'x', sizeof event.data.kind);
    (void)raft_shm_event_write(fixture.shm, 0, &event);
    assert_true(raft_shm_event_next(fixture.shm, &cursor, &event));
    assert_true(event.data.nodes.count == 0 && event.data.network.nodes_count == 0);
    assert_int_equal(strlen(event.data.kind), RAFT_FAULT_KIND - 1);
}

static void the_next_timeout_is_the_earliest_unless_one_has_passed(void **state)
{
    static const struct {
        raft_time left[2]; /* of n3 and n4 */
        uint32_t role;     /* of n4 */
        raft_id next;
    } rows[] = {{{2000, 3000}, RAFT_ROLE_FOLLOWER, 3},
                {{3000, 2000}, RAFT_ROLE_FOLLOWER, 4},
                {{2000, 0}, RAFT_ROLE_FOLLOWER, 0},
                {{2000, 3000}, RAFT_ROLE_CANDIDATE, 0}};
    struct raft_shm_node own = fixture_record(&fixture, 2);
    (void)state;
    (void)raft_shm_freeze(fixture.shm);
    raft_config_voters(&own.config, 4);
    raft_shm_node_write(fixture.shm, 1, &own);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_shm_event event = {.seq = 0};
        for (raft_id id = 3; id <= 4; id++) {
            struct raft_shm_node other = fixture_record(&fixture, id);
            other.role = id == 4 ? rows[i].role : RAFT_ROLE_FOLLOWER;
            other.election_deadline = raft_shm_now(fixture.shm) + rows[i].left[id - 3];
            raft_shm_node_write(fixture.shm, id - 1, &other);
        }
        raft_shm_add_next_timer(fixture.shm, 1, &event);
        assert_true(event.trace.peer == rows[i].next &&
                    event.trace.peer_left_ms == (rows[i].next != 0 ? 2 : 0));
    }
}

static volatile struct {
    char *page; /* the next one that is write-protected */
    size_t page_bytes;
    uint64_t seq; /* at the last fault */
    uint32_t count;
} faults;

static void on_page_fault(int number)
{
    (void)number;
    faults.seq = raft_shm_seq(fixture.shm);
    faults.count++;
    (void)mprotect(faults.page, faults.page_bytes, PROT_READ | PROT_WRITE);
    faults.page += faults.page_bytes;
}

/* A pause takes effect in a page fault. A writer that held a number there would lose its event. */
static void a_writer_holds_no_number_during_a_page_fault(void **state)
{
    enum { PAGES = 2 };
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_ROLE, .node = 1};
    const struct sigaction action = {.sa_handler = on_page_fault};
    struct sigaction old;
    char *records = (char *)fixture.shm->table->rings[1].records[1];
    (void)state;

    faults.page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    faults.page = records + faults.page_bytes - (uintptr_t)records % faults.page_bytes;
    assert_int_equal(sigaction(SIGSEGV, &action, &old), 0);
    assert_int_equal(mprotect(faults.page, PAGES * faults.page_bytes, PROT_READ), 0);

    while (faults.count < PAGES) {
        uint32_t count = faults.count;
        uint64_t seq = raft_shm_event_write(fixture.shm, 1, &event);
        assert_true(faults.count == count || faults.seq < seq);
    }
    assert_int_equal(sigaction(SIGSEGV, &old, nullptr), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_reader_counts_each_overwritten_message, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(marks_stay_at_three_distances_until_they_are_cleared,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_sentence_names_only_a_known_term, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_writer_holds_no_number_during_a_page_fault, set_up,
                                        tear_down),
        cmocka_unit_test(the_sentence_of_a_change_follows_from_its_data),
        cmocka_unit_test_setup_teardown(messages_are_wanted_for_a_second, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_record_of_a_ring_is_whole_or_lost, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_torn_mark_and_the_votes_of_a_former_node_are_not_read,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_a_running_voter_has_the_next_timeout, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(damaged_data_of_an_event_is_limited, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_next_timeout_is_the_earliest_unless_one_has_passed,
                                        set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
