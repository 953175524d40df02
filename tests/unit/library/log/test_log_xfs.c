/* SPDX-License-Identifier: MIT
 *
 * XFS demands free space for the whole range of fallocate(), also where the file has its blocks.
 * This program gives any file system that rule. `bin/soak space` uses a real XFS.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "log/directory.h"
#include "unit/library/log/log_steps.h"
#include "unit/skip.h"

enum { MEGABYTE = 1 << 20 };

static off_t free_bytes = INT64_MAX;

/* Replaces the function of the C library. */
int fallocate(int fd, int mode, off_t offset, off_t len)
{
    if (len > free_bytes) {
        errno = ENOSPC;
        return -1;
    }
    return (int)syscall(SYS_fallocate, fd, mode, offset, len);
}

/* Returns a file of 5 MiB whose second and fourth MiB are holes. */
static int make_file(const struct fixture *fixture)
{
    struct fiemap map = {.fm_length = 1};
    int fd = open(fixture->directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd < 0 || ioctl(fd, FS_IOC_FIEMAP, &map) != 0) {
        (void)close(fd);
        SKIP("the file system of TMPDIR does not list extents");
    }

    free_bytes = INT64_MAX;
    for (off_t at = 0; at < 5 * (off_t)MEGABYTE; at += 2 * (off_t)MEGABYTE) {
        assert_int_equal(fallocate(fd, 0, at, MEGABYTE), 0);
    }
    return fd;
}

static void only_holes_and_growth_need_free_space(void **state)
{
    struct raft_directory_space space = {.bytes_max = UINT32_MAX};
    struct stat file;
    uint64_t bytes;
    int fd = make_file(*state);

    free_bytes = 0;
    assert_false(raft_directory_fill_holes(&space, fd, &bytes));

    free_bytes = MEGABYTE;
    assert_int_equal(raft_directory_reserve(&space, fd, UINT64_C(6) * MEGABYTE), RAFT_OK);
    assert_int_equal(fstat(fd, &file), 0);
    assert_true(file.st_blocks * S_BLKSIZE >= 6 * (off_t)MEGABYTE);

    /* The next start does not know what is allocated. */
    free_bytes = 0;
    space.bytes = 0;
    assert_true(raft_directory_fill_holes(&space, fd, &bytes));
    assert_int_equal(bytes, 6 * MEGABYTE);
    assert_int_equal(close(fd), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_holes_and_growth_need_free_space, setup, teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
