/* SPDX-License-Identifier: MIT
 *
 * start.json: a node reads the start state that was written for it, and errors name the field.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "spec/start_state.h"
#include "unit/files_fixture.h"

struct place {
    char root[64];
    char path[96];
    char message[256];
};

static int enter_place(void **state)
{
    struct place *place = calloc(1, sizeof *place);
    assert_non_null(place);
    temp_folder(place->root);
    snprintf(place->path, sizeof place->path, "%s/start.json", place->root);
    *state = place;
    return 0;
}

static int leave_place(void **state)
{
    struct place *place = *state;
    (void)unlink(place->path); /* It may not exist. */
    int status = rmdir(place->root);
    free(place);
    return status;
}

static enum raft_error read_text(struct place *place, const char *text,
                                 struct raft_start_state *state)
{
    FILE *file = fopen(place->path, "we");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
    return raft_start_read(place->path, 2, state, place->message, sizeof place->message);
}

static void a_state_reads_back(void **state)
{
    struct place *place = *state;
    struct raft_start_state states[3] = {
        {.id = 1, .role = RAFT_START_LEADER, .term = 6, .voted_for = 1, .peers_count = 2},
        {.id = 2},
        {.id = 3, .role = RAFT_START_CANDIDATE, .term = 999, .voted_for = 3}};
    struct raft_start_state read;
    char text[128];
    states[0].peers[0] = (struct raft_start_peer){.id = 2, .next = 4};
    states[0].peers[1] = (struct raft_start_peer){.id = 3, .next = 2, .match = 1};
    assert_true(raft_start_append(&states[0], 1, "\0\xff", 2));
    assert_true(raft_start_append(&states[0], 1, nullptr, 0));
    assert_true(raft_start_append(&states[0], 4, "x", 1));
    assert_int_equal(raft_start_write(place->path, states, 3, place->message, 256), RAFT_OK);

    assert_int_equal(raft_start_read(place->path, 1, &read, place->message, 256), RAFT_OK);
    assert_true(raft_start_is_given(&read));
    assert_int_equal(read.role, RAFT_START_LEADER);
    assert_int_equal(read.term, 6);
    assert_int_equal(read.voted_for, 1);
    assert_int_equal(read.peers_count, 2);
    for (size_t i = 0; i < read.peers_count; i++) { /* The padding may differ. */
        assert_int_equal(read.peers[i].id, states[0].peers[i].id);
        assert_int_equal(read.peers[i].next, states[0].peers[i].next);
        assert_int_equal(read.peers[i].match, states[0].peers[i].match);
    }
    assert_int_equal(read.entries_count, 3);
    assert_int_equal(read.entries[0].bytes, 2);
    assert_memory_equal(read.entries[0].command, "\0\xff", 2);
    assert_null(read.entries[1].command);
    assert_int_equal(read.entries[2].term, 4);
    assert_memory_equal(read.entries[2].command, "x", 1);
    raft_start_text(&read, text, sizeof text);
    assert_string_equal(text, "leader of term 6, voted for n1, log of 3 entries (terms 1 1 4)");
    raft_start_finish(&read);
    raft_start_finish(&states[0]);

    assert_int_equal(raft_start_read(place->path, 2, &read, place->message, 256), RAFT_OK);
    assert_false(raft_start_is_given(&read));
    assert_int_equal(raft_start_read(place->path, 3, &read, place->message, 256), RAFT_OK);
    raft_start_text(&read, text, sizeof text);
    assert_string_equal(text, "candidate of term 999, voted for n3, empty log");
}

static void a_missing_file_is_not_found(void **state)
{
    struct place *place = *state;
    struct raft_start_state read;
    assert_int_equal(raft_start_read(place->path, 1, &read, place->message, 256), RAFT_NOT_FOUND);
    assert_non_null(strstr(place->message, "No such file"));
}

static void errors_name_the_damaged_field(void **state)
{
#define FILE_OF(node) "{\"schema\":\"raftctl.start/1\",\"nodes\":[{\"id\":2," node "}]}"
    static const struct {
        const char *text;
        const char *named;
    } cases[] = {
        {"", ":1: "},
        {"{\"schema\":\"other\"}", "schema: expected"},
        {FILE_OF("\"role\":\"king\",\"term\":1,\"voted_for\":0"), "role"},
        {FILE_OF("\"role\":\"none\",\"term\":-1,\"voted_for\":0"), "term"},
        {FILE_OF("\"role\":\"none\",\"term\":1,\"voted_for\":4294967296"), "voted_for"},
        {FILE_OF("\"role\":\"none\",\"term\":1,\"voted_for\":0,\"log\":[2]"), "log"},
        {FILE_OF("\"role\":\"none\",\"term\":3,\"voted_for\":0,\"log\":[2,1]"), "log"},
        {FILE_OF("\"role\":\"none\",\"term\":3,\"voted_for\":0,"
                 "\"log\":[{\"term\":1,\"command\":\"0g\"}]"),
         "log"},
        {FILE_OF("\"role\":\"none\",\"term\":3,\"voted_for\":0,"
                 "\"log\":[{\"term\":1,\"command\":\"000\"}]"),
         "log"},
        {FILE_OF("\"role\":\"none\",\"term\":3,\"voted_for\":0,\"log\":[1],"
                 "\"peers\":[{\"id\":1,\"next\":3,\"match\":0}]"),
         "peers"},
        {FILE_OF("\"role\":\"none\",\"term\":3,\"voted_for\":0,\"log\":[1],"
                 "\"peers\":[{\"id\":1,\"next\":2,\"match\":2}]"),
         "peers"},
    };
#undef FILE_OF
    struct place *place = *state;
    struct raft_start_state read;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(read_text(place, cases[i].text, &read), RAFT_CORRUPT);
        if (strstr(place->message, cases[i].named) == nullptr) {
            fail_msg("\"%s\" does not name %s", place->message, cases[i].named);
        }
        assert_false(raft_start_is_given(&read));
    }
}

static void too_many_entries_are_refused(void **state)
{
    struct raft_start_state many = {.id = 1};
    (void)state;
    for (int i = 0; i < RAFT_START_ENTRIES_MAX; i++) {
        assert_true(raft_start_append(&many, 1, nullptr, 0));
    }
    assert_false(raft_start_append(&many, 1, nullptr, 0));
    raft_start_finish(&many);
    assert_int_equal(many.entries_count, 0);
}

static void a_state_that_is_too_large_is_not_written(void **state)
{
    struct place *place = *state;
    struct raft_start_state many = {.id = 1};
    char command[2048] = "";
    for (int i = 0; i < 300; i++) {
        assert_true(raft_start_append(&many, 1, command, sizeof command));
    }
    assert_int_equal(raft_start_write(place->path, &many, 1, place->message, 256), RAFT_TOO_LARGE);
    assert_int_not_equal(access(place->path, F_OK), 0);
    raft_start_finish(&many);
}

static void the_text_has_at_most_twelve_terms(void **state)
{
    struct raft_start_state start = {.term = 1};
    char text[128];
    (void)state;
    assert_true(raft_start_is_given(&start));
    for (int count = 1; count <= 13; count++) {
        assert_true(raft_start_append(&start, 1, nullptr, 0));
        raft_start_text(&start, text, sizeof text);
        assert_true(count != 1 ||
                    strcmp(text, "follower of term 1, log of 1 entry (terms 1)") == 0);
        assert_int_equal(strstr(text, "...") != nullptr, count == 13);
    }
    assert_non_null(strstr(text, "(terms 1 1 1 1 1 1 1 1 1 1 1 1 ...)"));
    raft_start_finish(&start);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_state_reads_back, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(a_missing_file_is_not_found, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(errors_name_the_damaged_field, enter_place, leave_place),
        cmocka_unit_test(too_many_entries_are_refused),
        cmocka_unit_test_setup_teardown(a_state_that_is_too_large_is_not_written, enter_place,
                                        leave_place),
        cmocka_unit_test(the_text_has_at_most_twelve_terms),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
