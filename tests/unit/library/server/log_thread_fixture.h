/* SPDX-License-Identifier: MIT
 *
 * The log's thread with a fake log that releases its writes one by one.
 */
#ifndef RAFT_TESTS_UNIT_LOG_THREAD_FIXTURE_H
#define RAFT_TESTS_UNIT_LOG_THREAD_FIXTURE_H

#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "server/internal.h"

enum { WRITES_MAX = 64, TOLD_MAX = 20000 };

/* A log that waits on a pipe before each write, and records the writes. */
struct gate_log {
    struct raft_log log;
    int asked[2];   /* receives a byte when a write has begun */
    int allowed[2]; /* a byte here lets the write finish */
    bool is_gated;
    _Atomic int error;
    bool takes_others; /* a write without entries succeeds in spite of `error` */
    uint32_t writes_count;
    uint32_t sizes[WRITES_MAX]; /* persists in each write */
    raft_term term;             /* of the last persist written */
    raft_index first;           /* of the last compaction */
    raft_term compacted_in;     /* the last term written before the compaction */
    _Atomic uint32_t tries;
};

static inline enum raft_error write_gate(struct raft_log *log, const struct raft_log_write *writes,
                                         uint32_t count)
{
    struct gate_log *gate = (struct gate_log *)log;
    char byte = 'w';
    if (gate->is_gated &&
        (write(gate->asked[1], &byte, 1) != 1 || read(gate->allowed[0], &byte, 1) != 1)) {
        return RAFT_IO;
    }
    atomic_fetch_add(&gate->tries, 1);
    enum raft_error error = (enum raft_error)atomic_load(&gate->error);
    if (writes[0].count == 0 && writes[0].install == nullptr) {
        error = gate->takes_others ? RAFT_OK : RAFT_FULL;
    } else if (writes[0].count == 0 && gate->takes_others) {
        error = RAFT_OK;
    }

    if (error == RAFT_OK) {
        gate->sizes[gate->writes_count % WRITES_MAX] = count;
        gate->writes_count++;
        gate->term = writes[count - 1].term;
    }
    return error;
}

/* Returns one entry whose term is that of the last persist. */
static inline enum raft_error read_gate(struct raft_log *log, raft_index first, raft_index last,
                                        size_t bytes_max, struct raft_entry *entries,
                                        uint32_t *count, void *buffer)
{
    struct gate_log *gate = (struct gate_log *)log;
    (void)last;
    (void)bytes_max;
    if (first == 99) {
        return RAFT_NOT_FOUND;
    }
    memcpy(buffer, "x", 1);
    entries[0] = (struct raft_entry){
        .index = first, .term = gate->term, .type = RAFT_ENTRY_COMMAND, .bytes = 1, .data = buffer};
    *count = 1;
    return RAFT_OK;
}

static inline enum raft_error compact_gate(struct raft_log *log,
                                           const struct raft_snapshot *snapshot, const void *image,
                                           raft_index first)
{
    struct gate_log *gate = (struct gate_log *)log;
    assert_memory_equal(image, "image", snapshot->bytes);
    gate->first = first;
    gate->compacted_in = gate->term;
    return (enum raft_error)atomic_load(&gate->error);
}

static inline enum raft_error read_image_gate(struct raft_log *log, raft_index index,
                                              uint64_t offset, size_t bytes, void *buffer)
{
    (void)log;
    memcpy(buffer, &"image"[offset], bytes);
    return index == 7 ? RAFT_OK : RAFT_NOT_FOUND;
}

static const struct raft_log_ops gate_ops = {.version = RAFT_LOG_VERSION,
                                             .write = write_gate,
                                             .read = read_gate,
                                             .compact = compact_gate,
                                             .read_image = read_image_gate};

/* The notifications to the loop, in order. */
struct told {
    /* Persisted, term, read, stored, image, gone (no space), back (space again), failed: the first
     * letter. */
    char what;
    uint64_t number;
};

static struct told told[TOLD_MAX];
static uint32_t told_count;
static struct raft_entry told_entry;
static enum raft_error told_error;

static inline void tell(char what, uint64_t number)
{
    assert_true(told_count < TOLD_MAX);
    told[told_count++] = (struct told){.what = what, .number = number};
}

static inline void tell_persisted(void *context, uint64_t seq)
{
    (void)context;
    tell('p', seq);
}

static inline void tell_term(void *context, uint64_t seq)
{
    (void)context;
    tell('t', seq);
}

static inline void tell_entries(void *context, bool is_for_host, uint64_t token,
                                enum raft_error error, const struct raft_entry *entries,
                                uint32_t count)
{
    (void)context;
    assert_false(is_for_host);
    told_error = error;
    if (count > 0) {
        told_entry = entries[0];
        assert_memory_equal(entries[0].data, "x", 1);
    }
    tell('r', token);
}

static inline void tell_stored(void *context, enum raft_error error)
{
    (void)context;
    tell('s', error);
}

static inline void tell_image(void *context, uint64_t token, enum raft_error error,
                              struct raft_span data)
{
    (void)context;
    told_error = error;
    assert_memory_equal(data.data, "mag", data.bytes);
    tell('i', token);
}

static inline void tell_space(void *context, enum raft_space space)
{
    (void)context;
    tell(space == RAFT_SPACE_ENOUGH ? 'b' : 'g', 0);
}

static inline void tell_failed(void *context, enum raft_error error)
{
    (void)context;
    tell('f', error);
}

static const struct raft_server_log_sink sink = {.outcomes = {.persisted = tell_persisted,
                                                              .term_stored = tell_term,
                                                              .entries = tell_entries,
                                                              .stored = tell_stored,
                                                              .image = tell_image,
                                                              .space = tell_space,
                                                              .failed = tell_failed}};

/* The gate of the node, which is always open. */
static const struct raft_breaks no_breaks;
static struct raft_gate *door;

static struct gate_log gate;
static struct raft_server_log_thread *thread;

static inline int start_thread(void **state)
{
    (void)state;
    memset(&gate, 0, sizeof gate);
    gate.log.ops = &gate_ops;
    told_count = 0;
    thread = raft_server_log_create(&gate.log, &sink);
    door = raft_gate_create(&(struct raft_gate_options){.breaks = &no_breaks});
    return pipe(gate.asked) != 0 || pipe(gate.allowed) != 0;
}

static inline int end_thread(void **state)
{
    (void)state;
    raft_server_log_free(&thread);
    raft_gate_destroy(&door);
    assert_null(thread);
    raft_server_log_free(&thread);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(close(gate.asked[i]) | close(gate.allowed[i]), 0);
    }
    return 0;
}

static inline void submit(uint64_t seq)
{
    struct raft_writer *writer = raft_server_log_writer(thread);
    const struct raft_entry entry = {.index = seq, .term = seq, .type = RAFT_ENTRY_NOOP};
    const struct raft_log_write write = {.term = seq, .entries = &entry, .count = 1};
    writer->ops->submit(writer, seq, &write);
}

static inline void ask_for(uint64_t token, raft_index first)
{
    struct raft_writer *writer = raft_server_log_writer(thread);
    writer->ops->read(writer, token, first, first, 1024);
}

/* Delivers notifications until one has this kind and number. */
static inline void wait_for(char what, uint64_t number)
{
    for (;;) {
        struct pollfd poller = {.fd = raft_server_log_fd(thread), .events = POLLIN};
        for (uint32_t i = 0; i < told_count; i++) {
            if (told[i].what == what && told[i].number == number) {
                return;
            }
        }
        assert_int_equal(poll(&poller, 1, -1), 1);
        raft_server_log_deliver(thread, door);
    }
}

static inline void wait_until_asked(void)
{
    char byte;
    assert_int_equal(read(gate.asked[0], &byte, 1), 1);
}

static inline void allow(void)
{
    assert_int_equal(write(gate.allowed[1], "a", 1), 1);
}

#endif
