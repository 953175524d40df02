/* SPDX-License-Identifier: MIT
 *
 * The process of n2 in a cluster of n2, n5, n7 and n9, for the code of raftadapter and raftserver.
 * No id equals its slot or its position. A test writes the notes of the other nodes itself, and
 * JSON with single quotes.
 *
 * That code has static state, so run_each_alone() gives each test a process of its own.
 */
#ifndef RAFT_TESTS_UNIT_RAFTADAPTER_FIXTURE_H
#define RAFT_TESTS_UNIT_RAFTADAPTER_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "adapter.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "log/log.h"
#include "shm/notes.h"
#include "unit/files_fixture.h"
#include "json/json.h"

#define COUNT(rows) (sizeof rows / sizeof *rows)

enum { NODES = 4 };

static const uint32_t slots[] = {[2] = 3, [5] = 0, [7] = 1, [9] = 4}; /* by id */
static struct parts parts;
static char home[256];   /* a temporary folder */
static char folder[300]; /* of n2 */
static struct raft_node_options node_options = {.core = {.id = 2, .election_timeout = 1000000}};
static struct raft_shm_event event; /* the last one that expect_events() has read */

/* The result is valid until the next call. */
static inline const char *quote(const char *text)
{
    static char json[2048];
    raft_text_format(json, sizeof json, "%s", text);
    for (char *at = json; (at = strchr(at, '\'')) != nullptr;) {
        *at = '"';
    }
    return json;
}

static inline void write_note(enum raft_shm_note_kind kind, raft_id id, const char *json)
{
    assert_true(raft_shm_note_write(parts.shm, kind, slots[id], quote(json)));
}

/* The note has this text. */
static inline void expect_note(enum raft_shm_note_kind kind, uint64_t number, const char *part)
{
    char text[RAFT_SHM_NOTE_BYTES] = "";
    (void)raft_shm_note_read(parts.shm, kind, number, text);
    if (strstr(text, quote(part)) == nullptr) {
        fail_msg("%s is not in %s", part, text);
    }
}

/* Compares the texts of the events since the last call, one a line. */
static inline void expect_events(const char *wanted)
{
    static struct raft_shm_cursor cursor;
    struct raft_shm_event next;
    char texts[2048] = "";
    while (raft_shm_event_next(parts.shm, &cursor, &next)) {
        event = next;
        raft_text_append(texts, sizeof texts, "%s%s", texts[0] != 0 ? "\n" : "", event.text);
    }
    assert_string_equal(texts, wanted);
}

static inline void write_in_home(const char *name, const char *mode, const char *text)
{
    char path[400];
    raft_text_format(path, sizeof path, "%s/%s", home, name);
    FILE *file = fopen(path, mode);
    assert_true(file != nullptr && fputs(text, file) >= 0 && fclose(file) == 0);
}

static inline bool has_file(const char *name)
{
    char path[400];
    raft_text_format(path, sizeof path, "%s/%s", home, name);
    return access(path, F_OK) == 0;
}

/* The clock of the cluster is not frozen, but needs an hour for one microsecond. */
static inline void open_cluster(const struct raft_node_kind *kind)
{
    static const raft_id ids[NODES] = {2, 5, 7, 9};
    const struct raft_shm_clock clock = {1, 1, raft_clock_read(CLOCK_BOOTTIME), 7000};
    char path[300];
    raft_text_format(folder, sizeof folder, "%s/n2", home);
    raft_text_format(path, sizeof path, "%s/table", home);
    assert_int_equal(mkdir(folder, 0700), 0);
    assert_int_equal(raft_shm_create(path, 1, &parts.shm, parts.message, sizeof parts.message), 0);
    raft_shm_clock_write(parts.shm, &clock);
    for (size_t i = 0; i < NODES; i++) {
        parts.spec.nodes[parts.spec.nodes_count++] =
            (struct raft_spec_node){.id = ids[i],
                                    .slot = slots[ids[i]],
                                    .server = {"127.0.0.1", {(uint16_t)(7000 + ids[i])}}};
        parts.spec.founders[parts.spec.founders_count++] = ids[i];
        assert_true(raft_config_set(&node_options.config, ids[i], RAFT_MEMBER_VOTER));
    }
    parts.self = parts.spec.nodes;
    adapter_prepare(&(struct node_options){.id = 2, .data = folder}, &parts, kind);
    adapter.common.base.kind = kind;
}

/* Returns the number of tests that have failed. */
static inline int run_each_alone(const struct CMUnitTest *tests, size_t count)
{
    int failed = 0;
    for (size_t i = 0; i < count; i++) {
        const struct CMUnitTest one[] = {tests[i]};
        int status = 1;
        temp_folder(home);
        pid_t child = fork();
        if (child == 0) {
            exit(cmocka_run_group_tests(one, nullptr, nullptr));
        }
        failed += child < 0 || waitpid(child, &status, 0) != child || status != 0;
        failed += remove_tree(home) != 0;
    }
    return failed;
}

#endif
