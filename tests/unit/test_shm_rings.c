/* SPDX-License-Identifier: MIT
 *
 * The rings of messages and marks at their limits, and what events say about roles.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "shm/event_fields.h"
#include "shm/event_text.h"
#include "shm/marks.h"
#include "shm/messages.h"
#include "view_fixture.h"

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
        const struct raft_shm_event event = {.type = rows[i].type,
                                             .node = 2,
                                             .a = rows[i].a,
                                             .b = rows[i].b,
                                             .c = 7,
                                             .d = rows[i].d};
        raft_shm_event_text(&event, text, sizeof text);
        assert_string_equal(text, rows[i].text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_reader_counts_each_overwritten_message, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(marks_stay_at_three_distances_until_they_are_cleared,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_sentence_names_only_a_known_term, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
