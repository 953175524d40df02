/* SPDX-License-Identifier: MIT
 *
 * Writes a text to a cluster file in a temporary folder, and loads it.
 */
#ifndef TESTS_UNIT_SPEC_FILE_FIXTURE_H
#define TESTS_UNIT_SPEC_FILE_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "app/apps.h"
#include "spec/spec_file.h"
#include "unit/files_fixture.h"

struct place {
    char root[64];
    char path[96];
    char message[1024];
    struct raft_spec_file file;
};

static inline int enter_place(void **state)
{
    struct place *place = calloc(1, sizeof *place);
    assert_non_null(place);
    temp_folder(place->root);
    *state = place;
    return 0;
}

static inline int leave_place(void **state)
{
    struct place *place = *state;
    raft_spec_file_finish(&place->file);
    (void)unlink(place->path); /* It may not exist. */
    int status = rmdir(place->root);
    free(place);
    return status;
}

static inline enum raft_error load(struct place *place, const char *name, const char *text)
{
    snprintf(place->path, sizeof place->path, "%s/%s", place->root, name);
    FILE *file = fopen(place->path, "we");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
    raft_spec_file_finish(&place->file);
    enum raft_error error =
        raft_spec_load(place->path, &place->file, place->message, sizeof place->message);
    assert_int_equal(unlink(place->path), 0);
    return error;
}

static inline void expect_load(struct place *place, const char *name, const char *text)
{
    if (load(place, name, text) != RAFT_OK) {
        fail_msg("%s", place->message);
    }
}

static inline void expect_complaint(struct place *place, const char *name, const char *text,
                                    const char *complaint)
{
    assert_int_equal(load(place, name, text), RAFT_INVALID);
    const char *tail = place->message + strlen(place->path);
    if (strncmp(place->message, place->path, strlen(place->path)) != 0 ||
        strcmp(tail, complaint) != 0) {
        fail_msg("of %s\nexpected %s\ngot      %s", text, complaint, place->message);
    }
}

#endif
