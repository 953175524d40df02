/* SPDX-License-Identifier: MIT
 *
 * All readers of a status table give one verdict, also when its evidence has left the table.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "notes/note_keys.h"
#include "shm/cause.h"
#include "shm/marks.h"
#include "shm/notes.h"
#include "shm/run.h"
#include "unit/files_fixture.h"
#include "view/checks.h"

static struct raft_shm *writer;
static struct raft_shm *reader; /* may not write to the table */

static int set_up(void **state)
{
    char path[TEMP_PATH_BYTES];
    char why[256];
    (void)state;
    assert_int_equal(close(temp_file(path)), 0);
    assert_int_equal(raft_shm_create(path, 1, &writer, why, sizeof why), RAFT_OK);
    assert_int_equal(raft_shm_open(path, false, &reader, why, sizeof why), RAFT_OK);
    return unlink(path);
}

static int tear_down(void **state)
{
    (void)state;
    raft_shm_close(&writer);
    raft_shm_close(&reader);
    return 0;
}

/* What a new reader says. */
static void assert_check(enum raft_live_check check, enum raft_live_state state, const char *text)
{
    struct raft_view_checks checks;
    struct raft_live_result result;
    raft_view_checks_init(&checks);
    raft_view_checks_read(&checks, reader);
    raft_live_result(checks.live, check, &result);
    assert_int_equal(result.state, state);
    assert_string_equal(result.text, text);
    raft_view_checks_finish(&checks);
}

static void append(raft_id id, uint64_t hash)
{
    raft_shm_service_write(writer, id, &(struct raft_shm_service){.id = id, .incarnation = 1});
    raft_shm_node_write(writer, id,
                        &(struct raft_shm_node){.id = id, .incarnation = 1, .written = 1});
    raft_shm_mark_write(writer, id, RAFT_SHM_MARK_ENTRY,
                        &(struct raft_shm_mark){.index = 5, .term = 2, .value = hash});
}

static void a_failure_stays_when_its_marks_are_gone(void **state)
{
    (void)state;
    append(1, 7);
    assert_check(RAFT_LIVE_LOG_MATCHING, RAFT_LIVE_OK, "");
    append(2, 8);
    for (int i = 0; i < 2; i++) {
        assert_check(RAFT_LIVE_LOG_MATCHING, RAFT_LIVE_BROKEN,
                     "entry 5 of term 2 differs on n1 and n2");
        raft_shm_marks_clear(writer, 2, RAFT_SHM_MARK_ENTRY, 1);
    }
}

static void report_restore(void)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER,
                                         .data.change = RAFT_SHM_CHANGE_RESTORED};
    raft_shm_forget_data(writer);
    raft_shm_set_restored(writer, raft_shm_event_write(writer, RAFT_SHM_RING_SUPERVISOR, &event));
}

static void a_restore_forgets_the_entries_but_no_failure(void **state)
{
    (void)state;
    struct raft_view_checks follower;
    raft_view_checks_init(&follower);
    append(1, 7);
    raft_view_checks_read(&follower, reader);

    report_restore();
    append(2, 8);
    raft_view_checks_read(&follower, reader);
    raft_view_checks_finish(&follower);
    assert_check(RAFT_LIVE_LOG_MATCHING, RAFT_LIVE_OK, "");

    append(1, 9);
    raft_view_checks_store(reader);
    report_restore();
    assert_check(RAFT_LIVE_LOG_MATCHING, RAFT_LIVE_BROKEN,
                 "entry 5 of term 2 differs on n1 and n2");
}

static void the_first_verdict_stays_until_an_adapter_has_messages(void **state)
{
    (void)state;
    struct raft_view_checks checks;
    raft_view_checks_init(&checks);
    raft_view_checks_accuse(&checks, reader, RAFT_LIVE_VOTES, "first", nullptr);
    raft_view_checks_accuse(&checks, reader, RAFT_LIVE_VOTES, "second", nullptr);
    raft_view_checks_finish(&checks);
    assert_true(raft_shm_note_write(writer, RAFT_SHM_NOTE_PROVED, RAFT_LIVE_VOTES, "{\"tex"));
    assert_check(RAFT_LIVE_VOTES, RAFT_LIVE_BROKEN, "first");
    assert_true(
        raft_shm_note_write(writer, RAFT_SHM_NOTE_PROVED, RAFT_LIVE_VOTES, "{\"text\":\"own\"}"));
    assert_check(RAFT_LIVE_VOTES, RAFT_LIVE_BROKEN, "own");
    assert_check(RAFT_LIVE_ELECTION, RAFT_LIVE_UNCHECKED, "this command saw nothing to compare");
    append(1, 7);
    assert_check(RAFT_LIVE_ELECTION, RAFT_LIVE_OK, "");
}

static void a_check_names_the_field_that_it_lacks(void **state)
{
    (void)state;
    assert_true(raft_shm_note_write(writer, RAFT_SHM_NOTE_CHECKED, 3, "{\"one_vote\":\"no x\"}"));
    assert_check(RAFT_LIVE_VOTES, RAFT_LIVE_UNCHECKED, "no x");
    assert_true(raft_shm_note_write(writer, RAFT_SHM_NOTE_CHECKED, 3, "{}"));
    assert_check(RAFT_LIVE_VOTES, RAFT_LIVE_UNCHECKED, "this command saw nothing to compare");

    struct raft_view_checks earlier;
    raft_view_checks_init(&earlier);
    raft_live_vote(earlier.live, 1, 2, 1);
    raft_view_checks_keep(&earlier, reader);
    raft_view_checks_finish(&earlier);
    assert_check(RAFT_LIVE_VOTES, RAFT_LIVE_UNCHECKED,
                 "passed in the last chaos run; not checked again: this command saw "
                 "nothing to compare");
}

static void a_note_never_runs_into_the_next_one(void **state)
{
    (void)state;
    static char text[RAFT_SHM_NOTE_BYTES + 1];
    memset(text, 'x', RAFT_SHM_NOTE_BYTES - sizeof(uint64_t)); /* the checksum */
    assert_false(raft_shm_note_write(writer, RAFT_SHM_NOTE_FOUND, 0, text));
    assert_true(raft_shm_note_write(writer, RAFT_SHM_NOTE_FOUND, 0, text + 1));
    assert_int_equal(raft_shm_note_read(reader, RAFT_SHM_NOTE_FOUND, 0, text), sizeof text - 10);
    assert_int_equal(raft_shm_note_read(reader, RAFT_SHM_NOTE_FOUND, 1, text), 0);
}

static enum raft_live_state read_state(struct raft_view_checks *checks, enum raft_live_check check)
{
    struct raft_live_result result;
    raft_view_checks_read(checks, reader);
    raft_live_result(checks->live, check, &result);
    return result.state;
}

static void publish(raft_id id, struct raft_shm_node record)
{
    record.id = id;
    record.written = 1;
    raft_shm_service_write(writer, id,
                           &(struct raft_shm_service){.id = id, .incarnation = record.incarnation});
    raft_shm_node_write(writer, id, &record);
}

static void each_field_of_a_record_reaches_its_check(void **state)
{
    static const struct raft_shm_node before = {.incarnation = 1,
                                                .role = RAFT_ROLE_LEADER,
                                                .term = 5,
                                                .commit = 7,
                                                .last = 9,
                                                .promised_term = 5,
                                                .promised_vote = 1,
                                                .promised_index = 8,
                                                .boots = 3};
    static const struct {
        struct raft_shm_node after;
        enum raft_live_check broken; /* COUNT = none */
    } rows[] = {
        {{.incarnation = 1, .role = RAFT_ROLE_LEADER, .term = 5, .commit = 7, .last = 9},
         RAFT_LIVE_COUNT},
        {{.incarnation = 1, .role = RAFT_ROLE_LEADER, .term = 5, .commit = 7, .last = 8},
         RAFT_LIVE_APPEND_ONLY},
        {{.incarnation = 1, .term = 4, .commit = 7}, RAFT_LIVE_MONOTONE},
        {{.incarnation = 1, .term = 5, .commit = 6}, RAFT_LIVE_MONOTONE},
        {{.incarnation = 2, .term = 5, .vote = 1, .last = 8, .boots = 4}, RAFT_LIVE_COUNT},
        {{.incarnation = 2, .term = 4, .vote = 1, .last = 8, .boots = 4}, RAFT_LIVE_PROMISES},
        {{.incarnation = 2, .term = 5, .vote = 0, .last = 8, .boots = 4}, RAFT_LIVE_PROMISES},
        {{.incarnation = 2, .term = 5, .vote = 1, .last = 7, .boots = 4}, RAFT_LIVE_PROMISES},
        {{.incarnation = 2, .term = 5, .vote = 1, .substate = RAFT_SUBSTATE_REPAIRING},
         RAFT_LIVE_COUNT},
        {{.incarnation = 2, .term = 5, .vote = 1, .disk_full = 1}, RAFT_LIVE_COUNT},
        {{.incarnation = 2, .boots = 1}, RAFT_LIVE_COUNT}, /* a new store */
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_view_checks checks;
        raft_view_checks_init(&checks);
        publish(1, before);
        raft_view_checks_read(&checks, reader);
        publish(1, rows[i].after);
        for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
            assert_int_equal(read_state(&checks, check),
                             check == rows[i].broken ? RAFT_LIVE_BROKEN : RAFT_LIVE_OK);
        }
        raft_view_checks_finish(&checks);
        assert_int_equal(tear_down(state) + set_up(state), 0); /* A table keeps its verdicts. */
    }
}

static void each_kind_of_mark_reaches_its_check(void **state)
{
    struct raft_view_checks checks;
    struct raft_shm_mark mark = {.index = 5, .term = 2, .value = 7, .present = 3};
    (void)state;
    raft_view_checks_init(&checks);
    publish(1, (struct raft_shm_node){.incarnation = 1, .role = RAFT_ROLE_LEADER, .term = 3});
    publish(2, (struct raft_shm_node){.incarnation = 1});
    raft_shm_mark_write(writer, 1, RAFT_SHM_MARK_ENTRY,
                        &(struct raft_shm_mark){.index = 5, .term = 1});
    raft_shm_mark_write(writer, 2, RAFT_SHM_MARK_APPLIED, &mark);
    raft_shm_mark_write(writer, 2, RAFT_SHM_MARK_VOTE, &mark);
    /* It was applied in term 3, so only later leaders must have it. */
    assert_int_equal(read_state(&checks, RAFT_LIVE_COMPLETENESS), RAFT_LIVE_OK);
    publish(1, (struct raft_shm_node){.incarnation = 1, .role = RAFT_ROLE_LEADER, .term = 4});
    assert_int_equal(read_state(&checks, RAFT_LIVE_COMPLETENESS), RAFT_LIVE_BROKEN);
    mark.value++;
    raft_shm_mark_write(writer, 1, RAFT_SHM_MARK_APPLIED, &mark);
    assert_int_equal(read_state(&checks, RAFT_LIVE_STATE_MACHINE), RAFT_LIVE_BROKEN);
    assert_int_equal(read_state(&checks, RAFT_LIVE_VOTES), RAFT_LIVE_OK);
    raft_shm_mark_write(writer, 2, RAFT_SHM_MARK_VOTE, &mark);
    assert_int_equal(read_state(&checks, RAFT_LIVE_VOTES), RAFT_LIVE_BROKEN);
    raft_view_checks_finish(&checks);
}

static void overwritten_events_are_a_gap_only_after_the_first_read(void **state)
{
    struct raft_view_checks checks;
    (void)state;
    raft_view_checks_init(&checks);
    append(1, 7);
    for (int round = 0; round < 2; round++) {
        for (int i = 0; i <= RAFT_SHM_RING_EVENTS; i++) {
            (void)raft_shm_event_write(writer, 1,
                                       &(struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE});
        }
        assert_int_equal(read_state(&checks, RAFT_LIVE_ELECTION),
                         round == 0 ? RAFT_LIVE_OK : RAFT_LIVE_UNKNOWN);
    }
    raft_view_checks_finish(&checks);
}

static void events_and_exits_reach_their_checks(void **state)
{
    struct raft_view_checks checks;
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_ROLE, .node = 1, .role.to = RAFT_ROLE_LEADER, .role.term = 4};
    (void)state;
    raft_view_checks_init(&checks);
    append(1, 7);
    (void)raft_shm_event_write(writer, 1, &event);
    event.node = 2;
    event.role.to = RAFT_ROLE_CANDIDATE;
    (void)raft_shm_event_write(writer, 2, &event);
    assert_int_equal(read_state(&checks, RAFT_LIVE_ELECTION), RAFT_LIVE_OK);
    event.role.to = RAFT_ROLE_LEADER;
    (void)raft_shm_event_write(writer, 2, &event);
    assert_int_equal(read_state(&checks, RAFT_LIVE_ELECTION), RAFT_LIVE_BROKEN);
    event = (struct raft_shm_event){.type = RAFT_SHM_EVENT_PROGRAM,
                                    .program.check_number = 1 + RAFT_LIVE_MONOTONE,
                                    .text = "wrong"};
    (void)raft_shm_event_write(writer, 2, &event);
    assert_int_equal(read_state(&checks, RAFT_LIVE_MONOTONE), RAFT_LIVE_BROKEN);
    raft_shm_service_write(writer, 2,
                           &(struct raft_shm_service){.id = 2, .exit_code = RAFT_SHM_EXIT_IO});
    assert_int_equal(read_state(&checks, RAFT_LIVE_SELF), RAFT_LIVE_OK);
    raft_shm_service_write(
        writer, 2, &(struct raft_shm_service){.id = 2, .exit_code = RAFT_SHM_EXIT_INVARIANT});
    assert_int_equal(read_state(&checks, RAFT_LIVE_SELF), RAFT_LIVE_BROKEN);
    raft_view_checks_finish(&checks);
}

static void a_node_that_stops_itself_without_a_supervisor_fails(void **state)
{
    (void)state;
    publish(1, (struct raft_shm_node){.incarnation = 1, .exit_reason = RAFT_SHM_EXIT_INVARIANT});
    assert_check(RAFT_LIVE_SELF, RAFT_LIVE_BROKEN,
                 "n1 has stopped itself: raftctl logs n1 says why");
}

static void tell_leader(raft_id id, raft_term term)
{
    const struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_ROLE, .node = id, .role.to = RAFT_ROLE_LEADER, .role.term = term};
    (void)raft_shm_event_write(writer, id, &event);
}

static void watched_nodes_may_be_restored_without_notice(void **state)
{
    static const char doubt[] =
        "n1 and n2 both led term 4, but the cluster may have been restored or recreated in between";
    const struct raft_shm_event anew = {.type = RAFT_SHM_EVENT_CLUSTER,
                                        .data.change = RAFT_SHM_CHANGE_ANEW};
    struct raft_view_checks checks;
    (void)state;
    raft_shm_cluster_write(writer, &(struct raft_shm_cluster){.lacks = RAFT_CONNECTED_LACKS});
    raft_view_checks_init(&checks);
    for (raft_term term = 9; term >= 8; term--) {
        publish(3, (struct raft_shm_node){.incarnation = 1, .term = term});
        assert_int_equal(read_state(&checks, RAFT_LIVE_MONOTONE), RAFT_LIVE_OK);
    }
    raft_view_checks_finish(&checks);
    tell_leader(2, 4);
    (void)raft_shm_event_write(writer, 1, &anew);
    tell_leader(1, 4);
    assert_check(RAFT_LIVE_ELECTION, RAFT_LIVE_OK, "");
    for (raft_id id = 1; id <= 2; id++) { /* A leader that goes on writes no event. */
        publish(id, (struct raft_shm_node){.role = RAFT_ROLE_LEADER,
                                           .term = 4,
                                           .unknown = id == 2 ? RAFT_SHM_LOOSE_TERM : 0});
        raft_shm_service_write(
            writer, id, &(struct raft_shm_service){.id = id, .process = RAFT_SHM_PROCESS_UP});
    }
    assert_check(RAFT_LIVE_ELECTION, RAFT_LIVE_OK, "");
    raft_shm_node_write(writer, 2,
                        &(struct raft_shm_node){.id = 2, .role = RAFT_ROLE_LEADER, .term = 4});
    assert_check(RAFT_LIVE_ELECTION, RAFT_LIVE_UNCHECKED, doubt);
}

static void only_a_written_record_of_the_present_process_counts(void **state)
{
    struct raft_shm_node leader = {.incarnation = 1, .role = RAFT_ROLE_LEADER, .term = 4};
    (void)state;
    publish(1, leader);
    publish(2, leader);
    raft_shm_service_write(writer, 2, &(struct raft_shm_service){.id = 2, .incarnation = 2});
    assert_check(RAFT_LIVE_ELECTION, RAFT_LIVE_OK, "");
    leader.id = 2;
    leader.incarnation = 2;
    raft_shm_node_write(writer, 2, &leader);
    assert_check(RAFT_LIVE_ELECTION, RAFT_LIVE_OK, "");
    leader.unknown = RAFT_SHM_LOOSE_TERM;
    publish(2, leader);
    assert_check(RAFT_LIVE_ELECTION, RAFT_LIVE_OK, "");
    leader.edited = 1;
    publish(2, leader);
    assert_check(RAFT_LIVE_ELECTION, RAFT_LIVE_UNKNOWN, "a node was edited by hand");
    publish(2, (struct raft_shm_node){.incarnation = 3});
    raft_shm_cluster_write(writer, &(struct raft_shm_cluster){.edited = 1});
    assert_check(RAFT_LIVE_ELECTION, RAFT_LIVE_UNKNOWN, "a node was edited by hand");
}

static void only_a_verdict_from_before_an_edit_stays(void **state)
{
    static const char text[] = "entry 5 of term 2 differs on n1 and n2";
    struct raft_view_checks checks;
    (void)state;
    append(1, 7);
    append(2, 8);
    assert_check(RAFT_LIVE_LOG_MATCHING, RAFT_LIVE_BROKEN, text);
    assert_true(
        raft_shm_note_write(writer, RAFT_SHM_NOTE_PROVED, RAFT_LIVE_VOTES, "{\"text\":\"twice\"}"));
    raft_shm_cluster_write(writer, &(struct raft_shm_cluster){.edited = 1});
    raft_view_checks_init(&checks);
    raft_view_checks_accuse(&checks, reader, RAFT_LIVE_STATE_MACHINE, "late", nullptr);
    raft_view_checks_finish(&checks);
    assert_check(RAFT_LIVE_LOG_MATCHING, RAFT_LIVE_BROKEN, text);
    assert_check(RAFT_LIVE_VOTES, RAFT_LIVE_BROKEN, "twice");
    assert_check(RAFT_LIVE_STATE_MACHINE, RAFT_LIVE_UNKNOWN, "a node was edited by hand: late");
    assert_check(RAFT_LIVE_ELECTION, RAFT_LIVE_UNKNOWN, "a node was edited by hand");
}

static void an_edit_of_files_suspends_only_the_checks_of_stored_data(void **state)
{
    struct raft_view_checks checks;
    (void)state;
    raft_shm_cluster_write(writer,
                           &(struct raft_shm_cluster){.edited = 1, .lacks = RAFT_PROGRAM_LACKS});
    append(1, 7);
    assert_check(RAFT_LIVE_LOG_MATCHING, RAFT_LIVE_UNCHECKED, "a node was edited by hand");

    /* A later reader sees the violation, although its evidence is gone. */
    append(2, 8);
    for (int i = 0; i < 2; i++) {
        assert_check(RAFT_LIVE_LOG_MATCHING, RAFT_LIVE_UNKNOWN,
                     "a node was edited by hand: entry 5 of term 2 differs on n1 and n2");
        append(2, 7);
    }

    raft_view_checks_init(&checks);
    raft_view_checks_accuse(&checks, reader, RAFT_LIVE_MONOTONE, "back", nullptr);
    raft_view_checks_accuse(&checks, reader, RAFT_LIVE_STATE_MACHINE, "differs", nullptr);
    assert_check(RAFT_LIVE_MONOTONE, RAFT_LIVE_BROKEN, "back");
    assert_check(RAFT_LIVE_STATE_MACHINE, RAFT_LIVE_UNKNOWN, "a node was edited by hand: differs");

    raft_view_checks_accuse(&checks, reader, RAFT_LIVE_STATE_MACHINE, "lost",
                            &(struct raft_view_rule){.is_of_clients = true});
    assert_check(RAFT_LIVE_STATE_MACHINE, RAFT_LIVE_BROKEN, "lost");
    raft_view_checks_finish(&checks);
}

static void a_stored_verdict_has_its_rule_and_its_messages(void **state)
{
    const struct raft_view_rule rule = {"words", "causes", 11, 12, false};
    struct raft_view_checks checks;
    (void)state;
    assert_true(raft_shm_note_write(writer, RAFT_SHM_NOTE_CHECKED, 0, "{}"));
    for (uint32_t i = 0; i < 8; i++) {
        assert_true(
            raft_shm_note_write(writer, RAFT_SHM_NOTE_ENTRY, i, i == 0 ? "4 2 no" : "5 2 yes"));
    }
    append(1, 7);
    append(2, 8);
    raft_view_checks_init(&checks);
    raft_view_checks_read(&checks, reader);
    raft_view_checks_accuse(&checks, reader, RAFT_LIVE_VOTES, "text", &rule);
    raft_view_checks_finish(&checks);
    struct raft_json *note = raft_note_load(reader, RAFT_SHM_NOTE_FOUND, RAFT_LIVE_LOG_MATCHING);
    assert_int_equal(raft_json_count(raft_json_get(note, "messages")), 6);
    assert_string_equal(raft_json_string_at(raft_json_get(note, "messages"), 0), "yes");
    assert_non_null(strstr(raft_json_string(note, "causes", ""), "prev_log_index"));
    for (int has_restart = 0; has_restart <= 1; has_restart++) {
        char causes[512] = "";
        raft_live_add_causes(RAFT_LIVE_COMPLETENESS, has_restart, causes, sizeof causes);
        assert_int_equal(strstr(causes, "not stored") != nullptr, has_restart);
    }
    raft_json_free(&note);
    note = raft_note_load(reader, RAFT_SHM_NOTE_FOUND, RAFT_LIVE_VOTES);
    assert_string_equal(raft_json_string(note, "rule", ""), "words");
    assert_string_equal(raft_json_string(note, "causes", ""), "causes");
    assert_int_equal(raft_json_integer(note, "zero_us", 0), 11);
    assert_int_equal(raft_json_integer(note, "end_us", 0), 12);
    raft_json_free(&note);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_failure_stays_when_its_marks_are_gone),
        TEST(a_restore_forgets_the_entries_but_no_failure),
        TEST(the_first_verdict_stays_until_an_adapter_has_messages),
        TEST(a_check_names_the_field_that_it_lacks),
        TEST(a_note_never_runs_into_the_next_one),
        TEST(each_field_of_a_record_reaches_its_check),
        TEST(each_kind_of_mark_reaches_its_check),
        TEST(overwritten_events_are_a_gap_only_after_the_first_read),
        TEST(events_and_exits_reach_their_checks),
        TEST(a_node_that_stops_itself_without_a_supervisor_fails),
        TEST(watched_nodes_may_be_restored_without_notice),
        TEST(only_a_written_record_of_the_present_process_counts),
        TEST(only_a_verdict_from_before_an_edit_stays),
        TEST(an_edit_of_files_suspends_only_the_checks_of_stored_data),
        TEST(a_stored_verdict_has_its_rule_and_its_messages),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
