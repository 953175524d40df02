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

#include "shm/marks.h"
#include "shm/notes.h"
#include "view/checks.h"

static struct raft_shm *writer;
static struct raft_shm *reader; /* may not write to the table */

static int set_up(void **state)
{
    char path[] = "/tmp/raft-verdicts-XXXXXX";
    char why[256];
    (void)state;
    assert_int_equal(close(mkstemp(path)), 0);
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

static void the_first_verdict_stays_until_an_adapter_has_messages(void **state)
{
    (void)state;
    struct raft_view_checks checks;
    raft_view_checks_init(&checks);
    raft_view_checks_accuse(&checks, reader, RAFT_LIVE_VOTES, "first", NULL);
    raft_view_checks_accuse(&checks, reader, RAFT_LIVE_VOTES, "second", NULL);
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
                 "it held in the last chaos; not checked again: this command saw "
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

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_failure_stays_when_its_marks_are_gone),
        TEST(the_first_verdict_stays_until_an_adapter_has_messages),
        TEST(a_check_names_the_field_that_it_lacks),
        TEST(a_note_never_runs_into_the_next_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
