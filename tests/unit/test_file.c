/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/file.h"

static void a_file_is_replaced_whole_or_not_at_all(void **state)
{
    char folder[] = "/tmp/raft-file-XXXXXX";
    char path[64];
    char fresh[80];
    char text[4];
    struct stat about;
    (void)state;
    assert_non_null(mkdtemp(folder));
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

    /* A crash has left a file that all can read. */
    assert_int_equal(chmod(path, 0644) | rename(path, fresh), 0);
    assert_true(raft_file_replace(path, (struct raft_span){"k", 1}, RAFT_FILE_SECRET));
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0600);
    assert_int_equal(about.st_size, 1);
    assert_int_equal(unlink(path) | rmdir(folder), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_file_is_replaced_whole_or_not_at_all)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
