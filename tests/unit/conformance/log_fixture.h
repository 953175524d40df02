/* SPDX-License-Identifier: MIT
 *
 * Functions for all suites of the log port: a fixture with an open, loaded log, for each adapter.
 * reopen() is a restart: it closes and opens a stored log, and loads a log in memory again.
 */
#ifndef RAFT_TESTS_LOG_FIXTURE_H
#define RAFT_TESTS_LOG_FIXTURE_H

#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "log/journal.h"
#include "log/log.h"
#include "serializer/serializer.h"
#include "unit/files_fixture.h"

struct fixture {
    bool is_memory;
    bool has_journal;
    struct raft_serializer *json; /* of a log whose records are JSON */
    char directory[64];
    struct raft_log *log;
    struct raft_log_state state;
};

static const struct raft_log_identity owner = {.cluster = 77, .node = 3};

static inline void open_fixture(struct fixture *fixture)
{
    struct raft_log_lmdb_options options = {.directory = fixture->directory, .identity = owner};
    char message[256] = "";
    if (fixture->is_memory && fixture->log == nullptr) {
        fixture->log = raft_log_memory_open(&owner);
        assert_non_null(fixture->log);
        if (fixture->json != nullptr) {
            fixture->log = raft_log_codec_create(fixture->log, fixture->json);
        }
    } else if (!fixture->is_memory) {
        enum raft_error error =
            fixture->has_journal
                ? raft_log_journal_open(&options, &fixture->log, message, sizeof message)
                : raft_log_lmdb_open(&options, &fixture->log, message, sizeof message);
        if (error != RAFT_OK) {
            fail_msg("%s", message);
        }
    }
    assert_int_equal(raft_log_load(fixture->log, &fixture->state), RAFT_OK);
}

static inline void reopen(struct fixture *fixture)
{
    if (!fixture->is_memory) {
        raft_log_close(&fixture->log);
    }
    open_fixture(fixture);
}

static inline int setup_memory(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    fixture->is_memory = true;
    open_fixture(fixture);
    *state = fixture;
    return 0;
}

static inline int setup_codec(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    fixture->is_memory = true;
    fixture->json = raft_serializer_json_create();
    assert_non_null(fixture->json);
    open_fixture(fixture);
    *state = fixture;
    return 0;
}

static inline int setup_lmdb(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    temp_folder(fixture->directory);
    open_fixture(fixture);
    *state = fixture;
    return 0;
}

/* The journal is so small that it is copied to LMDB and used again and again. */
static inline int setup_journal(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    fixture->has_journal = true;
    temp_folder(fixture->directory);
    assert_int_equal(raft_journal_create(fixture->directory, 64 * 1024), RAFT_OK);
    open_fixture(fixture);
    *state = fixture;
    return 0;
}

static inline int teardown(void **state)
{
    struct fixture *fixture = *state;
    raft_log_close(&fixture->log);
    raft_serializer_json_destroy(&fixture->json);
    if (!fixture->is_memory) {
        assert_int_equal(remove_tree(fixture->directory), 0);
    }
    free(fixture);
    return 0;
}

/* An entry whose payload contains its index and term. */
static inline struct raft_entry make_entry(raft_index index, raft_term term)
{
    static char texts[64][32];
    static unsigned next;
    char *text = texts[next++ % 64];
    int bytes = snprintf(text, sizeof texts[0], "%d.%d", (int)term, (int)index);
    return (struct raft_entry){
        .index = index,
        .term = term,
        .type = RAFT_ENTRY_COMMAND,
        .bytes = (uint32_t)bytes,
        .data = text,
    };
}

static inline enum raft_error append_terms(struct fixture *fixture, raft_index first,
                                           const raft_term *terms, uint32_t count)
{
    struct raft_entry entries[32];
    for (uint32_t i = 0; i < count; i++) {
        entries[i] = make_entry(first + i, terms[i]);
    }
    struct raft_log_write write = {
        .term = terms[count - 1], .truncate = first, .entries = entries, .count = count};
    return raft_log_write(fixture->log, &write, 1);
}

static inline void check_entry(struct fixture *fixture, raft_index index, raft_term term)
{
    struct raft_entry entry;
    struct raft_entry expected = make_entry(index, term);
    char buffer[64];
    uint32_t count = 1;
    assert_int_equal(
        raft_log_read(fixture->log, index, index, sizeof buffer, &entry, &count, buffer), RAFT_OK);
    assert_int_equal(count, 1);
    assert_int_equal(entry.index, index);
    assert_int_equal(entry.term, term);
    assert_int_equal(entry.type, RAFT_ENTRY_COMMAND);
    assert_int_equal(entry.bytes, expected.bytes);
    assert_memory_equal(entry.data, expected.data, expected.bytes);
}

#define BOTH(test)                                                                                 \
    {#test " (memory)", test, setup_memory, teardown, nullptr},                                    \
        {#test " (json in memory)", test, setup_codec, teardown, nullptr},                         \
        {#test " (journal)", test, setup_journal, teardown, nullptr},                              \
    {                                                                                              \
        #test " (lmdb)", test, setup_lmdb, teardown, nullptr                                       \
    }

#endif
