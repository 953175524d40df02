/* SPDX-License-Identifier: MIT
 *
 * Adapts the callbacks of struct raftctl_config to the app port (app/app.h).
 * Nodes compare their states by a digest. Unless the program supplies one, it is a hash of all
 * results so far, and an app with its state on disk has none. The bytes of a snapshot (its image)
 * are that hash, followed by the program's state. A program with its own digest keeps the hash too,
 * because a node that runs its former version may restore the image.
 *
 * snapshot_piece and load_piece handle one small piece per call. This file repeats the call until
 * bytes_max is reached. Pieces have no separators, so the image is the same as without pieces.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/cut.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/stderr.h"
#include "embed/internal.h"
#include "node/digest.h"
#include "node/snapshot/failure.h"

enum { DIGEST_BYTES = RAFT_RESULTS_HASH_BYTES };
enum { CALL_COST_BYTES = 64 }; /* added for each call, so that tiny pieces reach bytes_max too */

/* So many calls without progress end a slice. The node counts such slices, and abandons a snapshot
 * that never ends (node/snapshot/snapshot.c). */
enum { IDLE_CALLS = 64 };

enum { SLICE_NS = 5000000 }; /* Slow pieces end a slice before bytes_max. */

struct machine {
    struct raft_app app;  /* first, so that a pointer to it can be cast to the machine */
    struct machine *self; /* lets functions that get a const app change the machine */
    struct raftctl_config config;
    uint64_t digest;
    uint64_t snapshot_digest; /* the digest when the snapshot began */
    bool is_first_piece;      /* the snapshot has no piece yet */
    bool is_malformed;        /* load_piece has refused the last image */
    bool has_warned;          /* of a result that is too large */
};

/* The target of raftctl_write: a result buffer or a snapshot. */
struct raftctl_output {
    uint8_t *buffer;
    size_t bytes;
    struct raft_app_sink *sink; /* nullptr = into buffer */
    struct machine *machine;    /* of a buffer */
    bool is_cut;                /* a write has not fit into the buffer */
    bool has_failed;            /* the program has given up the snapshot */
};

/* Warns only once, because every caller gets an error. */
static void warn_of_large_result(struct machine *machine)
{
    const char *text = "raftctl_write rejected data beyond the result limit of 1028 KiB, so the "
                       "caller gets RAFTCTL_NO_ROOM. Return large results in several parts";
    if (machine->has_warned) {
        return;
    }

    machine->has_warned = true;
    if (machine->config.log != nullptr) {
        machine->config.log(machine->config.context, RAFT_LINE_NOTICE, text);
    } else {
        raft_stderr_print("warning: %s\n", text);
    }
}

enum raftctl_error raftctl_write(struct raftctl_output *to, const void *data, size_t bytes)
{
    if (to->sink != nullptr) {
        raft_app_put_span(to->sink, (struct raft_span){data, bytes});
        to->bytes += bytes;
        return RAFTCTL_OK;
    }

    if (bytes > RAFT_APP_RESULT_BYTES_MAX - to->bytes) {
        to->is_cut = true;
        warn_of_large_result(to->machine);
        return RAFTCTL_NO_ROOM;
    }

    if (bytes > 0) {
        memcpy(to->buffer + to->bytes, data, bytes);
    }
    to->bytes += bytes;
    return RAFTCTL_OK;
}

enum raftctl_error raftctl_fail_snapshot(struct raftctl_output *image, const char *why)
{
    if (image == nullptr || image->sink == nullptr) {
        return RAFTCTL_INVALID;
    }

    image->has_failed = true;
    raft_snapshot_sink_fail(image->sink,
                            why != nullptr && why[0] != '\0' ? why : "no reason given");
    return RAFTCTL_OK;
}

static size_t measure_result(const struct raftctl_output *output)
{
    return output->is_cut ? output->bytes | RAFT_APP_CUT : output->bytes;
}

static size_t apply(struct raft_app *app, raft_index index, struct raft_span command, void *result)
{
    struct machine *machine = (struct machine *)app;
    struct raftctl_output output = {.buffer = result, .machine = machine->self};
    machine->config.apply(machine->config.context, index, command.data, command.bytes, &output);
    if (machine->config.applied == nullptr) { /* The state is in memory. */
        machine->digest = raft_hash_bytes(machine->digest, result, output.bytes);
    }
    return measure_result(&output);
}

static size_t query(const struct raft_app *app, struct raft_span question, void *result)
{
    const struct machine *machine = (const struct machine *)app;
    struct raftctl_output output = {.buffer = result, .machine = machine->self};
    machine->config.query(machine->config.context, question.data, question.bytes, &output);
    return measure_result(&output);
}

static uint64_t read_digest(const struct raft_app *app)
{
    const struct machine *machine = (const struct machine *)app;
    const struct raftctl_config *config = &machine->config;
    return config->digest != nullptr ? config->digest(config->context) : machine->digest;
}

static uint64_t measure_state(const struct raft_app *app)
{
    const struct raftctl_config *config = &((const struct machine *)app)->config;
    if (config->state_bytes == nullptr) {
        return RAFT_APP_BYTES_UNKNOWN;
    }
    return config->state_bytes(config->context);
}

/* Called before each snapshot. Returns whether commands may run while it is written. */
static bool freeze(struct raft_app *app)
{
    struct machine *machine = (struct machine *)app;
    machine->snapshot_digest = machine->digest;
    machine->is_first_piece = true;
    if (machine->config.freeze != nullptr) {
        machine->config.freeze(machine->config.context);
    }
    return machine->config.freeze != nullptr;
}

static uint64_t read_clock(void)
{
    return raft_clock_read(CLOCK_MONOTONIC_COARSE);
}

/* Writes the next pieces, or the whole state. Returns whether more follows. */
static bool write_snapshot(const struct raft_app *app, uint64_t *cursor, size_t bytes_max,
                           struct raft_app_sink *sink)
{
    struct machine *machine = ((const struct machine *)app)->self;
    const struct raftctl_config *config = &machine->config;
    struct raftctl_output output = {.sink = sink};

    /* The digest comes first, so that a node that restores the image can continue it. */
    if (machine->is_first_piece) {
        machine->is_first_piece = false;
        raft_app_put_number(sink, machine->snapshot_digest, DIGEST_BYTES);
    }

    if (config->snapshot_piece == nullptr) {
        config->snapshot(config->context, &output);
        return false;
    }

    const uint64_t first = *cursor;
    const uint64_t end_ns = read_clock() + SLICE_NS;
    for (size_t calls = 0; output.bytes + calls * CALL_COST_BYTES < bytes_max; calls++) {
        /* The program makes no progress (IDLE_CALLS). */
        if (calls == IDLE_CALLS && output.bytes == 0 && *cursor == first) {
            break;
        }

        if (config->snapshot_piece(config->context, cursor, &output) == 0 || output.has_failed) {
            return false;
        }

        if (read_clock() >= end_ns) {
            break;
        }
    }
    return true;
}

/* Gives the next pieces to load_piece, and returns whether more follow. *cursor is the offset in
 * the program's state. An empty state still gets one call. restore() reports a malformed piece. */
static bool load(struct raft_app *app, struct raft_span image, uint64_t *cursor, size_t bytes_max)
{
    struct machine *machine = (struct machine *)app;
    const struct raftctl_config *config = &machine->config;
    if (config->load_piece == nullptr) {
        return false;
    }

    bool has_state = image.bytes > DIGEST_BYTES;
    const char *state = has_state ? (const char *)image.data + DIGEST_BYTES : "";
    size_t bytes = has_state ? image.bytes - DIGEST_BYTES : 0;

    size_t work = 0;
    const uint64_t end_ns = read_clock() + SLICE_NS;
    do {
        size_t rest = bytes - *cursor;
        size_t read_bytes = config->load_piece(config->context, state + *cursor, rest, *cursor);
        machine->is_malformed = has_state && (read_bytes == 0 || read_bytes > rest);
        if (!has_state || machine->is_malformed) {
            return false;
        }
        *cursor += read_bytes;
        work += read_bytes + CALL_COST_BYTES;
    } while (*cursor < bytes && work < bytes_max && read_clock() < end_ns);
    return *cursor < bytes;
}

static bool restore(struct raft_app *app, struct raft_span image)
{
    struct machine *machine = (struct machine *)app;
    const uint8_t *data = image.data;

    if (image.bytes < DIGEST_BYTES || machine->is_malformed ||
        machine->config.restore(machine->config.context, data + DIGEST_BYTES,
                                image.bytes - DIGEST_BYTES) != 0) {
        return false;
    }

    machine->digest = raft_bytes_get(data, DIGEST_BYTES);
    return true;
}

static void report_failure(struct raft_app *app, enum raft_error, const char *text)
{
    const struct machine *machine = (const struct machine *)app;
    if (machine->config.failed != nullptr) {
        machine->config.failed(machine->config.context, text);
    }
}

static void destroy(struct raft_app *app)
{
    free(app);
}

static bool find_applied(struct raft_app *app, raft_index *index)
{
    const struct machine *machine = (const struct machine *)app;
    *index = machine->config.applied(machine->config.context);
    return true;
}

/* Asks an app with its state on disk for the result of a command that it has applied before. */
static size_t recall(const struct raft_app *app, raft_index index, void *result)
{
    const struct machine *machine = (const struct machine *)app;
    struct raftctl_output output = {.buffer = result, .machine = machine->self};
    machine->config.recall(machine->config.context, index, &output);
    return measure_result(&output);
}

static void note_stored(struct raft_app *app, raft_index index)
{
    const struct machine *machine = (const struct machine *)app;
    machine->config.stored(machine->config.context, index);
}

#define MACHINE_OPS                                                                                \
    .version = RAFT_APP_VERSION, .apply = apply, .query = query, .digest = read_digest,            \
    .snapshot = write_snapshot, .restore = restore, .unrecoverable = report_failure,               \
    .destroy = destroy, .freeze = freeze, .load = load, .state_bytes = measure_state

struct raft_app *raft_embed_machine(const struct raftctl_config *config)
{
    static const struct raft_app_ops in_memory = {MACHINE_OPS};
    static const struct raft_app_ops on_disk = {MACHINE_OPS, .applied = find_applied,
                                                .recall = recall, .stored = note_stored};
    struct machine *machine = raft_calloc(1, sizeof *machine);
    machine->app.ops = config->applied != nullptr ? &on_disk : &in_memory;
    machine->self = machine;
    machine->config = *config;
    return &machine->app;
}

struct raft_app *raft_embed_app(const struct raftctl_config *config)
{
    struct raftctl_config known;
    char why[256];
    if (!raft_embed_take(config, &known, why, sizeof why)) {
        raft_stderr_print("raft_embed_app: %s\n", why);
        return nullptr;
    }
    return raft_embed_machine(&known);
}
