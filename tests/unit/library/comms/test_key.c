/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "comms/key.h"
#include "unit/files_fixture.h"
#include "unit/skip.h"

struct place {
    char root[64];
    char path[80];
    char message[512];
    struct raft_keys keys;
};

static int enter_place(void **state)
{
    struct place *place = calloc(1, sizeof *place);
    assert_non_null(place);
    temp_folder(place->root);
    snprintf(place->path, sizeof place->path, "%s/key", place->root);
    *state = place;
    return 0;
}

static int leave_place(void **state)
{
    struct place *place = *state;
    (void)unlink(place->path);
    int status = rmdir(place->root); /* Nothing else was left in it. */
    free(place);
    return status;
}

static void write_key_file(const struct place *place, size_t bytes, const char *end, mode_t mode)
{
    static const uint8_t data[100] = {7, [RAFT_KEY_BYTES] = 8};
    FILE *file = fopen(place->path, "we");
    assert_non_null(file);
    assert_int_equal(fwrite(data, 1, bytes, file), bytes);
    assert_int_equal(fwrite(end, 1, strlen(end), file), strlen(end));
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(place->path, mode), 0);
}

static void write_bytes(const struct place *place, size_t bytes, mode_t mode)
{
    write_key_file(place, bytes, "", mode);
}

static void check(struct place *place, enum raft_error expected, const char *text)
{
    assert_int_equal(
        raft_key_read(place->path, &place->keys, place->message, sizeof place->message), expected);
    if (strstr(place->message, text) == nullptr || strstr(place->message, place->path) == nullptr) {
        fail_msg("%s", place->message);
    }
}

static void a_new_key_is_random_and_private(void **state)
{
    struct place *place = *state;
    struct stat about;
    struct raft_keys first;
    mode_t mask = umask(0);
    assert_int_equal(raft_key_create(place->path, place->message, sizeof place->message), RAFT_OK);
    umask(mask);
    assert_int_equal(stat(place->path, &about), 0);
    assert_int_equal(about.st_mode & 07777, 0600);
    assert_int_equal(raft_key_read(place->path, &first, place->message, sizeof place->message),
                     RAFT_OK);
    assert_int_equal(raft_key_create(place->path, place->message, sizeof place->message), RAFT_OK);
    assert_int_equal(
        raft_key_read(place->path, &place->keys, place->message, sizeof place->message), RAFT_OK);
    assert_int_equal(first.count, 1);
    assert_memory_not_equal(first.list[0], place->keys.list[0], RAFT_KEY_BYTES);
}

static void a_key_that_others_may_know_is_refused(void **state)
{
    struct place *place = *state;
    write_bytes(place, RAFT_KEY_BYTES, 0644);
    check(place, RAFT_PERMISSION, "has mode 0644, so other users may have read it: chmod 600");
    write_bytes(place, RAFT_KEY_BYTES, 0660);
    check(place, RAFT_PERMISSION, "mode 0660");
    for (mode_t bit = 1; bit <= 040; bit *= 2) {
        write_bytes(place, RAFT_KEY_BYTES, 0600 | bit);
        check(place, RAFT_PERMISSION, "has mode");
    }
    write_bytes(place, RAFT_KEY_BYTES, 0400);
    assert_int_equal(
        raft_key_read(place->path, &place->keys, place->message, sizeof place->message), RAFT_OK);
    assert_int_equal(place->keys.list[0][0], 7);
}

/* Like the file of a secret in a container: root:group, mode 0440. */
static void root_may_give_a_key_to_a_group(void **state)
{
    enum { SOMEONE = 12345 };
    struct place *place = *state;
    if (geteuid() != 0) {
        SKIP("only root can switch to another user");
    }
    write_bytes(place, RAFT_KEY_BYTES, 0440);
    assert_int_equal(chown(place->path, 0, SOMEONE), 0);
    assert_int_equal(chmod(place->root, 0711), 0);
    check(place, RAFT_PERMISSION, "mode 0440"); /* Root needs no group. */
    assert_int_equal(setegid(SOMEONE) | seteuid(SOMEONE), 0);
    enum raft_error error =
        raft_key_read(place->path, &place->keys, place->message, sizeof place->message);
    assert_int_equal(seteuid(0) | setegid(0), 0);
    assert_int_equal(error, RAFT_OK);
    assert_int_equal(chmod(place->path, 0444), 0);
    assert_int_equal(seteuid(SOMEONE), 0);
    error = raft_key_read(place->path, &place->keys, place->message, sizeof place->message);
    assert_int_equal(seteuid(0), 0);
    assert_int_equal(error, RAFT_PERMISSION);

    assert_int_equal(chown(place->path, SOMEONE, 0), 0);
    assert_int_equal(seteuid(SOMEONE + 1), 0);
    error = raft_key_read(place->path, &place->keys, place->message, sizeof place->message);
    assert_int_equal(seteuid(0), 0);
    assert_int_equal(error, RAFT_PERMISSION);
    assert_non_null(strstr(place->message, "belongs to user 12345"));
    assert_int_equal(chmod(place->path, 0600), 0); /* Root may use the key of a user. */
    assert_int_equal(
        raft_key_read(place->path, &place->keys, place->message, sizeof place->message), RAFT_OK);
}

/* Editors and `echo` add one. */
static void a_line_end_after_the_key_is_ignored(void **state)
{
    static const char *const ends[] = {"\n", "\r\n"};
    struct place *place = *state;
    for (int i = 0; i < 2; i++) {
        write_key_file(place, RAFT_KEY_BYTES, ends[i], 0600);
        assert_int_equal(
            raft_key_read(place->path, &place->keys, place->message, sizeof place->message),
            RAFT_OK);
        assert_int_equal(place->keys.list[0][0], 7);
    }
    write_key_file(place, RAFT_KEY_BYTES, "x", 0600);
    check(place, RAFT_INVALID, "has 33 bytes, expected 32");
    write_key_file(place, 2 * RAFT_KEY_BYTES, "\r\nx", 0600);
    check(place, RAFT_INVALID, "has 67 bytes, expected 32");
    write_key_file(place, RAFT_KEY_BYTES, "\n\n", 0600);
    check(place, RAFT_INVALID, "has 34 bytes, expected 32");
    write_key_file(place, RAFT_KEY_BYTES, "\r\n\n", 0600);
    check(place, RAFT_INVALID, "has 35 bytes, expected 32");
}

static void a_file_can_hold_two_keys(void **state)
{
    static const char *const ends[] = {"", "\n", "\r\n"};
    struct place *place = *state;
    for (int i = 0; i < 3; i++) {
        write_key_file(place, 2 * RAFT_KEY_BYTES, ends[i], 0600);
        assert_int_equal(
            raft_key_read(place->path, &place->keys, place->message, sizeof place->message),
            RAFT_OK);
        assert_int_equal(place->keys.count, 2);
        assert_int_equal(place->keys.list[1][0], 8);
    }
    write_bytes(place, 3 * RAFT_KEY_BYTES, 0600);
    check(place, RAFT_INVALID, "has 96 bytes, expected 32 (or 64 for two keys)");
}

static void what_is_no_key_is_refused(void **state)
{
    struct place *place = *state;
    check(place, RAFT_NOT_FOUND, "cannot be read (No such file or directory): restore it");
    assert_non_null(strstr(place->message, "head -c 32 /dev/urandom"));
    write_bytes(place, 0, 0600);
    check(place, RAFT_INVALID, "has 0 bytes, expected 32");
    write_bytes(place, RAFT_KEY_BYTES - 1, 0600);
    check(place, RAFT_INVALID, "has 31 bytes, expected 32");
    write_bytes(place, 100, 0600);
    check(place, RAFT_INVALID, "has 100 bytes, expected 32");
    unlink(place->path);
    assert_int_equal(mkfifo(place->path, 0600), 0);
    check(place, RAFT_INVALID, "is not a regular file");
}

static void a_key_that_cannot_be_written_leaves_nothing(void **state)
{
    struct place *place = *state;
    char path[100];
    snprintf(path, sizeof path, "%s/nowhere/key", place->root);
    assert_int_equal(raft_key_create(path, place->message, sizeof place->message), RAFT_NOT_FOUND);
    assert_non_null(strstr(place->message, path));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define CASE(test) cmocka_unit_test_setup_teardown(test, enter_place, leave_place)
        CASE(a_new_key_is_random_and_private),
        CASE(a_key_that_others_may_know_is_refused),
        CASE(root_may_give_a_key_to_a_group),
        CASE(a_line_end_after_the_key_is_ignored),
        CASE(a_file_can_hold_two_keys),
        CASE(what_is_no_key_is_refused),
        CASE(a_key_that_cannot_be_written_leaves_nothing),
#undef CASE
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
