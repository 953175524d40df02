/* SPDX-License-Identifier: MIT
 *
 * A status table that a test writes with exact times in ms, and commands that read it.
 */
#ifndef TESTS_UNIT_RECORD_FIXTURE_H
#define TESTS_UNIT_RECORD_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include <cmocka.h>

#include "command/command.h"
#include "page/web.h"
#include "shm/layout.h"
#include "spec/running.h"
#include "unit/files_fixture.h"
#include "unit/output_fixture.h"
#include "unit/view_fixture.h"

#define MS   UINT64_C(1000000)
#define ZERO (3600000 * MS) /* 01:00:00 */

static struct call call;
static struct raft_running running;
static struct raft_shm *shm;
static struct web web;

/* The nodes n2, n4 and n6 have the slots 2, 1 and 0. No process runs. */
static inline uint32_t slot_of(raft_id id)
{
    return 3 - id / 2;
}

static inline void make_table(void)
{
    char why[256];
    struct stat file;
    struct raft_faults faults;
    assert_int_equal(raft_shm_create(running.table, 1, &shm, why, sizeof why), RAFT_OK);
    assert_int_equal(stat(running.table, &file), 0);
    running.device = file.st_dev;
    running.inode = file.st_ino;
    raft_faults_init(&faults);
    for (raft_id id = 2; id <= 6; id += 2) {
        raft_shm_service_write(
            shm, slot_of(id),
            &(struct raft_shm_service){.id = id, .process = RAFT_SHM_PROCESS_DOWN});
        faults.ids[slot_of(id)] = id;
    }
    raft_shm_faults_write(shm, &faults);
}

static inline int set_up(void **state)
{
    (void)state;
    setenv("TZ", "UTC0", 1);
    tzset();
    running = (struct raft_running){.run = ""};
    temp_folder(running.run);
    snprintf(running.table, sizeof running.table, "%.100s/table", running.run);
    snprintf(running.sockets, sizeof running.sockets, "%.100s", running.run);
    make_table();
    call = (struct call){.paths = {.name = "demo", .running = &running}};
    snprintf(call.paths.data, sizeof call.paths.data, "%.100s", running.run);
    assert_int_equal(raft_shm_open(running.table, false, &call.shm, output, sizeof output),
                     RAFT_OK);
    call_refresh(&call);
    web = (struct web){.call = &call, .shared = -1, .key = "key", .stream.file.paths = &call.paths};
    return 0;
}

static inline int tear_down(void **state)
{
    (void)state;
    web_stream_close(&web.stream);
    raft_json_free(&web.nodes);
    options_free(&call.options);
    free(call.view);
    raft_shm_close(&call.shm);
    raft_shm_close(&shm);
    return unlink(running.table) + rmdir(running.run);
}

/* The second word of an event and of a message is its real time. The third one of an event is
 * its cluster time. */
static inline void tell(uint64_t ms, enum raft_shm_event_type type, raft_id id, uint64_t state,
                        raft_term term)
{
    struct raft_shm_ring_cell *ring = &shm->table->rings[slot_of(id)];
    const struct raft_shm_event event = {.type = type, .node = id, .numbers = {state, state, term}};
    uint64_t place = ring->head;
    (void)raft_shm_event_write(shm, slot_of(id), &event);
    ring->records[place][1] = raft_shm_wall_store(call.shm, ZERO + ms * MS);
    ring->records[place][2] = ms * 1000;
}

static inline void turn(uint64_t ms, raft_id id, enum raft_role role, raft_term term)
{
    tell(ms, RAFT_SHM_EVENT_ROLE, id, role, term);
}

static inline void pass(uint64_t ms, bool is_outgoing, const struct raft_message *message)
{
    uint32_t slot = slot_of(is_outgoing ? message->from : message->to);
    struct raft_shm_messages_cell *ring = &shm->table->messages[slot];
    uint64_t place = ring->head % RAFT_SHM_MESSAGES;
    raft_shm_message_write(shm, slot, is_outgoing, message);
    ring->records[place][1] = raft_shm_wall_store(call.shm, ZERO + ms * MS);
}

/* Runs a command line, and compares its output, with ' for each ". */
static inline void expect(const char *line, const char *wanted)
{
    static char copy[100];
    char *words[10];
    char *rest = copy;
    int count = 0;
    snprintf(copy, sizeof copy, "%s", line);
    call.command = command_find(strsep(&rest, " "));
    while (rest != nullptr) {
        words[count++] = strsep(&rest, " ");
    }
    options_free(&call.options);
    call.options = (struct options){.count = 0};
    options_add(&call.options, call.command->options);
    options_add(&call.options, global_options);
    assert_true(options_parse(&call.options, count, words, false, output, sizeof output));
    call.json = options_given(&call.options, "json");
    output_begin();
    int code = call.command->run(&call);
    output_end();
    assert_int_equal(code, EXIT_DONE);
    for (char *at = strchr(output, '"'); at != nullptr; at = strchr(at, '"')) {
        *at = '\'';
    }
    assert_string_equal(output, wanted);
}

/* Makes this process the supervisor. */
static inline void supervise(uint32_t lacks)
{
    const struct raft_shm_cluster cluster = {.supervisor_pid = (uint32_t)getpid(),
                                             .supervisor_start_ticks =
                                                 fixture_ticks((uint32_t)getpid()),
                                             .lacks = lacks};
    raft_shm_cluster_write(shm, &cluster);
}

#endif
