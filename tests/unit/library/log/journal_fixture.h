/* SPDX-License-Identifier: MIT
 *
 * A log whose process was killed while its journal had entries.
 */
#ifndef JOURNAL_FIXTURE_H
#define JOURNAL_FIXTURE_H

#include <fcntl.h>
#include <string.h>
#include <sys/wait.h>

#include "log/log_journal.h"
#include "unit/library/log/lmdb_fixture.h"

enum { ENTRIES = 9, BLOCK = RAFT_JOURNAL_BLOCK_BYTES };

static inline enum raft_error append_one(struct raft_log *log, raft_index index)
{
    char text[32];
    int bytes = snprintf(text, sizeof text, "entry %d", (int)index);
    struct raft_entry entry = {.index = index,
                               .term = 4,
                               .type = RAFT_ENTRY_COMMAND,
                               .bytes = (uint32_t)bytes,
                               .data = text};
    struct raft_log_write write = {.term = 4, .vote = 2, .entries = &entry, .count = 1};
    return raft_log_write(log, &write, 1);
}

/* Appends entries in a process that ends without closing the log. */
static inline void append_and_die(struct fixture *fixture, uint32_t count)
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        enum raft_error error = open_log(fixture);
        if (error == RAFT_OK) {
            error = raft_log_load(fixture->log, &fixture->state);
        }
        for (uint32_t i = 1; i <= count && error == RAFT_OK; i++) {
            error = append_one(fixture->log, fixture->state.last + i);
        }
        _exit((int)error);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static inline void check_entries(struct fixture *fixture, raft_index last)
{
    struct raft_entry entries[ENTRIES + 1];
    char buffer[512];
    uint32_t count = ENTRIES + 1;
    assert_int_equal(fixture->state.last, last);
    assert_int_equal(fixture->state.term, 4);
    assert_int_equal(fixture->state.vote, 2);
    assert_int_equal(raft_log_read(fixture->log, 1, last, sizeof buffer, entries, &count, buffer),
                     RAFT_OK);
    assert_int_equal(count, last);
    for (uint32_t i = 0; i < count; i++) {
        char text[32];
        int bytes = snprintf(text, sizeof text, "entry %d", (int)i + 1);
        assert_int_equal(entries[i].index, i + 1);
        assert_int_equal(entries[i].bytes, bytes);
        assert_memory_equal(entries[i].data, text, (size_t)bytes);
    }
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup_journal, teardown)

#endif
