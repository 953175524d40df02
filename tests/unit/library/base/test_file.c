/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/descriptors.h"
#include "base/file.h"
#include "base/remove.h"
#include "unit/files_fixture.h"

static void a_file_is_replaced_whole_or_not_at_all(void **state)
{
    char folder[TEMP_PATH_BYTES];
    char path[64];
    char fresh[80];
    char text[4];
    struct stat about;
    (void)state;
    temp_folder(folder);
    snprintf(path, sizeof path, "%s/a", folder);
    snprintf(fresh, sizeof fresh, "%s.new", path);
    assert_int_equal(raft_file_read(path, text, sizeof text), 0);
    assert_string_equal(text, "");
    assert_true(raft_file_replace(path, (struct raft_span){"first", 5}, RAFT_FILE_DURABLE));

    assert_int_equal(symlink("/dev/full", fresh), 0);
    assert_false(raft_file_replace(path, (struct raft_span){"second", 6}, 0));
    assert_int_equal(errno, ENOSPC);
    assert_int_equal(lstat(fresh, &about), -1);
    assert_int_equal(raft_file_read(path, text, sizeof text), 3);
    assert_string_equal(text, "fir");

    assert_int_equal(rename(path, fresh), 0); /* A crash has left a longer file. */
    assert_true(raft_file_replace(path, (struct raft_span){"2", 1}, 0));
    assert_int_equal(raft_file_read(path, text, sizeof text), 1);

    /* A crash has left a file that all can read. */
    assert_int_equal(chmod(path, 0644) | rename(path, fresh), 0);
    assert_true(raft_file_replace(path, (struct raft_span){"k", 1}, RAFT_FILE_SECRET));
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0600);
    assert_int_equal(about.st_size, 1);
    assert_int_equal(unlink(path) | rmdir(folder), 0);
}

static char synced[8]; /* f = a file that has no name yet, d = a folder in which it has one */
static char target[64];
static size_t failing_sync; /* its number; 0 = none */

/* Replaces the function of the C library. */
int fsync(int fd)
{
    struct stat about;
    bool is_folder = fstat(fd, &about) == 0 && S_ISDIR(about.st_mode);
    if (is_folder != (access(target, F_OK) == 0)) {
        synced[strlen(synced)] = '?';
    } else if (is_folder) {
        synced[strlen(synced)] = 'd';
    } else {
        synced[strlen(synced)] = 'f';
    }
    errno = EIO;
    return strlen(synced) == failing_sync ? -1 : 0;
}

static void a_durable_file_is_synced_before_its_folder(void **state)
{
    char folder[TEMP_PATH_BYTES];
    const struct raft_span text = {"a", 1};
    (void)state;
    temp_folder(folder);
    snprintf(target, sizeof target, "%s/a", folder);
    for (size_t i = 0; i <= 2; i++) {
        memset(synced, 0, sizeof synced);
        failing_sync = i;
        assert_int_equal(raft_file_replace(target, text, RAFT_FILE_DURABLE), i == 0);
        assert_true(i == 0 || errno == EIO);
        assert_string_equal(synced, i == 1 ? "f" : "fd");
        assert_int_equal(unlink(target), i == 1 ? -1 : 0);
    }
    assert_true(raft_file_is_same(folder, folder) && !raft_file_is_same(folder, "/tmp"));
    assert_false(raft_file_is_same(target, target));
    assert_int_equal(rmdir(folder), 0);
}

static void a_tree_is_removed_without_following_links(void **state)
{
    char outside[TEMP_PATH_BYTES];
    char folder[TEMP_PATH_BYTES];
    char kept[64];
    char path[64];
    (void)state;
    temp_folder(outside);
    temp_folder(folder);
    snprintf(kept, sizeof kept, "%s/kept", outside);
    assert_int_equal(mkdir(kept, 0700), 0);

    snprintf(path, sizeof path, "%s/a", folder);
    assert_int_equal(mkdir(path, 0700), 0);
    snprintf(path, sizeof path, "%s/a/link", folder);
    assert_int_equal(symlink(outside, path), 0);

    assert_true(raft_remove_contents(folder));
    assert_int_equal(access(kept, F_OK), 0);
    assert_int_equal(rmdir(folder), 0);
    assert_true(raft_remove_tree(folder));

    assert_true(raft_remove_tree(outside));
    assert_int_equal(access(outside, F_OK), -1);
}

static void no_more_descriptors_arrive_than_there_is_room_for(void **state)
{
    int ends[2];
    int fds[2] = {-1, -1};
    char byte = 0;
    struct iovec part = {&byte, 1};
    struct raft_descriptors_message message = {&part, 1, fds, .fds_max = 1};
    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);

    assert_int_equal(raft_descriptors_send(ends[0], (struct raft_span){"a", 1}, ends, 2), 1);
    assert_int_equal(raft_descriptors_receive(ends[1], &message, 0), 1);
    assert_int_equal(message.fds_count, 1);
    assert_int_equal(fds[1], -1);

    assert_int_equal(raft_descriptors_send(fds[0], (struct raft_span){"b", 1}, nullptr, 0), 1);
    assert_int_equal(raft_descriptors_receive(ends[1], &message, 0), 1);
    assert_int_equal(message.fds_count, 0);
    assert_int_equal(byte, 'b');
    assert_int_equal(close(fds[0]) | close(ends[0]) | close(ends[1]), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_is_replaced_whole_or_not_at_all),
        cmocka_unit_test(a_durable_file_is_synced_before_its_folder),
        cmocka_unit_test(a_tree_is_removed_without_following_links),
        cmocka_unit_test(no_more_descriptors_arrive_than_there_is_room_for),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
