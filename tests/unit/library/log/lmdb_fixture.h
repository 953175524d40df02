/* SPDX-License-Identifier: MIT
 *
 * An LMDB log in its own temporary directory, with or without a journal.
 */
#ifndef LMDB_FIXTURE_H
#define LMDB_FIXTURE_H

#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "log/journal.h"
#include "log/log.h"

struct fixture {
    char directory[64];
    struct raft_log_lmdb_options options;
    struct raft_log *log;
    struct raft_log_state state;
    char message[256];
    bool has_journal;
};

static inline int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    /* Memory, if there is a disk of it: what a kill leaves is the same, and a sync costs nothing.
     */
    snprintf(fixture->directory, sizeof fixture->directory, "%s/raft-lmdb-XXXXXX",
             access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
    assert_non_null(mkdtemp(fixture->directory));
    fixture->options = (struct raft_log_lmdb_options){
        .directory = fixture->directory,
        .identity = {.cluster = 0xc1, .node = 3},
    };
    *state = fixture;
    return 0;
}

/* The journal is so small that it is copied to LMDB and used again and again. */
static inline int setup_journal(void **state)
{
    int failed = setup(state);
    struct fixture *fixture = *state;
    fixture->has_journal = true;
    assert_int_equal(raft_journal_create(fixture->directory, 64 * 1024), RAFT_OK);
    return failed;
}

static inline int teardown(void **state)
{
    struct fixture *fixture = *state;
    raft_log_close(&fixture->log);
    DIR *directory = opendir(fixture->directory);
    for (struct dirent *file = readdir(directory); file != nullptr; file = readdir(directory)) {
        if (file->d_name[0] != '.') {
            assert_int_equal(unlinkat(dirfd(directory), file->d_name, 0), 0);
        }
    }
    closedir(directory);
    assert_int_equal(rmdir(fixture->directory), 0);
    free(fixture);
    return 0;
}

static inline enum raft_error open_log(struct fixture *fixture)
{
    enum raft_error (*open)(const struct raft_log_lmdb_options *, struct raft_log **, char *,
                            size_t) =
        fixture->has_journal ? raft_log_journal_open : raft_log_lmdb_open;
    return open(&fixture->options, &fixture->log, fixture->message, sizeof fixture->message);
}

static inline void open_and_load(struct fixture *fixture)
{
    if (open_log(fixture) != RAFT_OK) {
        fail_msg("%s", fixture->message);
    }
    assert_int_equal(raft_log_load(fixture->log, &fixture->state), RAFT_OK);
}

#endif
