/* SPDX-License-Identifier: MIT
 *
 * Temporary files and folders, and the output of stderr. The files are made in TMPDIR, where
 * bin/test looks for leftovers.
 */
#ifndef TESTS_UNIT_FILES_FIXTURE_H
#define TESTS_UNIT_FILES_FIXTURE_H

#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

/* Short, because the path of a socket has at most 107 bytes. A longer TMPDIR is not used. */
enum { TEMP_PATH_BYTES = 32 };

static inline char *temp_template(char path[static TEMP_PATH_BYTES])
{
    const char *parent = getenv("TMPDIR");
    if (parent == nullptr || parent[0] != '/' ||
        strlen(parent) + sizeof "/test.XXXXXX" > TEMP_PATH_BYTES) {
        parent = "/tmp";
    }
    (void)snprintf(path, TEMP_PATH_BYTES, "%s/test.XXXXXX", parent);
    return path;
}

/* Makes a new folder, and returns its path. */
static inline char *temp_folder(char path[static TEMP_PATH_BYTES])
{
    assert_non_null(mkdtemp(temp_template(path)));
    return path;
}

/* Makes a new file, and returns its descriptor. */
static inline int temp_file(char path[static TEMP_PATH_BYTES])
{
    int fd = mkstemp(temp_template(path));
    assert_true(fd >= 0);
    return fd;
}

static inline void write_file(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static inline int remove_visited(const char *path, const struct stat *about, int type,
                                 struct FTW *walk)
{
    (void)about, (void)type, (void)walk;
    return remove(path);
}

/* Removes a folder with all that it contains. Returns 0 on success, as a teardown does. */
static inline int remove_tree(const char *path)
{
    return nftw(path, remove_visited, 8, FTW_DEPTH | FTW_PHYS);
}

/* Sends stderr to memory. Returns the descriptor for end_errors(). */
static inline int begin_errors(void)
{
    int former = dup(STDERR_FILENO);
    int memory = memfd_create("stderr", MFD_CLOEXEC);
    assert_true(former >= 0 && dup2(memory, STDERR_FILENO) >= 0 && close(memory) == 0);
    return former;
}

/* Restores stderr, and stores what was written to it. */
static inline void end_errors(int former, char *text, size_t bytes)
{
    ssize_t got = pread(STDERR_FILENO, text, bytes - 1, 0);
    assert_true(dup2(former, STDERR_FILENO) >= 0 && close(former) == 0 && got >= 0);
    text[got < 0 ? 0 : got] = '\0';
}

#endif
