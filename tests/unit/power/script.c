/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/hash.h"
#include "log/log_journal.h"
#include "power.h"

enum {
    ENTRIES_MAX = 1024,
    ENTRY_BYTES_MAX = 32 * 1024,
    IMAGE_BYTES_MAX = 80 * 1024,
    BATCH_MAX = 3,
    COUNT_MAX = 4,
    JOURNAL_BYTES = 65536,
    TRIM_STEP = 30, /* this step and the one TRIM_AGAIN later replace data.mdb */
    TRIM_AGAIN = 100
};

/* A log as it was after one step. */
struct model {
    raft_term term;
    raft_id vote;
    raft_index commit;
    raft_index first;
    raft_index last;
    raft_index snapshot;
    uint32_t marks[ENTRIES_MAX]; /* term and a random number of each entry */
};

struct power_script {
    struct model *models; /* after step 0, 1, .. */
    uint32_t steps;       /* that returned RAFT_OK, or one more that failed */
    enum raft_error error;
};

static const struct raft_log_identity owner = {.cluster = 7, .node = 1};
static uint8_t payloads[COUNT_MAX * BATCH_MAX][ENTRY_BYTES_MAX];
static uint8_t image[IMAGE_BYTES_MAX]; /* of the newest snapshot */

/* -- entries and images follow from numbers -----------------------------------------------------*/

static raft_term read_term(uint32_t mark)
{
    return mark >> 16;
}

/* Most entries are small; some need more than a block, and a few do not fit into the journal. */
static uint32_t measure_entry(uint32_t mark)
{
    uint32_t luck = mark % 64;
    if (luck == 0) {
        return 20000;
    }
    if (luck < 8) {
        return 3000 + mark % 5000;
    }
    return mark % 200;
}

static void fill_bytes(uint8_t *to, size_t bytes, uint64_t seed)
{
    for (size_t i = 0; i < bytes; i++) {
        to[i] = (uint8_t)(seed + i / 256 + i);
    }
}

static struct raft_entry make_entry(raft_index index, uint32_t mark, uint8_t *payload)
{
    uint32_t bytes = measure_entry(mark);
    fill_bytes(payload, bytes, index + mark);
    return (struct raft_entry){.index = index,
                               .term = read_term(mark),
                               .type = RAFT_ENTRY_COMMAND,
                               .bytes = bytes,
                               .data = payload};
}

/* The journal has small images itself. */
static struct raft_snapshot make_snapshot(const struct model *model, raft_index index, uint8_t *to)
{
    uint64_t bytes = 1 + index * 97 % ENTRY_BYTES_MAX;
    struct raft_snapshot snapshot = {.index = index,
                                     .term = read_term(model->marks[index]),
                                     .bytes = index % 3 > 0 ? bytes : 40000 + bytes};
    fill_bytes(to, snapshot.bytes, index);
    snapshot.checksum = raft_hash_bytes(RAFT_HASH_SEED, to, snapshot.bytes);
    return snapshot;
}

/* -- steps --------------------------------------------------------------------------------------*/

static enum raft_error open_log(const char *directory, bool has_journal, struct raft_log **log,
                                struct raft_log_state *state)
{
    const struct raft_log_lmdb_options options = {.directory = directory,
                                                  .map_bytes = 64 << 20,
                                                  .identity = owner,
                                                  .journal_bytes = JOURNAL_BYTES};
    enum raft_error error = has_journal ? raft_log_journal_open(&options, log, nullptr, 0)
                                        : raft_log_lmdb_open(&options, log, nullptr, 0);
    return error == RAFT_OK ? raft_log_load(*log, state) : error;
}

/* Adds a random write and its effect on the model. */
static void make_write(struct model *model, struct raft_random *random,
                       struct raft_log_write *write, struct raft_entry *entries, uint8_t *bytes)
{
    raft_index from = model->last + 1;
    *write = (struct raft_log_write){.entries = entries};
    if (model->term == 0 || raft_random_below(random, 8) == 0) {
        model->term++;
        model->vote = (raft_id)raft_random_below(random, 4);
    }
    if (model->last > model->commit && raft_random_below(random, 6) == 0) {
        from = model->commit + 1 + raft_random_below(random, model->last - model->commit);
        write->truncate = from;
    }
    write->count = (uint32_t)raft_random_below(random, COUNT_MAX + 1);
    for (uint32_t i = 0; i < write->count; i++) {
        uint32_t mark = (uint32_t)(model->term << 16 | raft_random_below(random, 1 << 16));
        model->marks[from + i] = mark;
        entries[i] = make_entry(from + i, mark, bytes + (size_t)i * ENTRY_BYTES_MAX);
    }
    model->last = from + write->count - 1;
    model->commit += raft_random_below(random, model->last - model->commit + 1) / 2;
    write->term = model->term;
    write->vote = model->vote;
    write->commit = model->commit;
}

static enum raft_error write_some(struct raft_log *log, struct model *model,
                                  struct raft_random *random)
{
    struct raft_log_write writes[BATCH_MAX];
    struct raft_entry entries[BATCH_MAX][COUNT_MAX];
    uint32_t count = 1 + (uint32_t)raft_random_below(random, BATCH_MAX);
    for (uint32_t i = 0; i < count; i++) {
        make_write(model, random, &writes[i], entries[i], payloads[(size_t)i * COUNT_MAX]);
    }
    enum raft_error error = raft_log_write(log, writes, count);
    return error == RAFT_FULL ? raft_log_write(log, writes, count) : error;
}

/* Stores the image ahead in most cases. Sometimes another one was begun before. */
static enum raft_error prepare(struct raft_log *log, const struct raft_snapshot *snapshot,
                               struct raft_random *random)
{
    struct raft_snapshot other = *snapshot;
    enum raft_error error = RAFT_OK;
    uint64_t done = 0;
    other.index += 100;
    if (raft_random_below(random, 4) == 0) {
        error = raft_log_prepare(log, &other, image, &done);
        done = 0;
    }
    bool is_ahead = raft_random_below(random, 4) > 0;
    while (is_ahead && error == RAFT_OK && done < snapshot->bytes) {
        error = raft_log_prepare(log, snapshot, image, &done);
    }
    return error == RAFT_FULL ? RAFT_OK : error; /* It is stored later. */
}

static enum raft_error compact(struct raft_log *log, struct model *model,
                               struct raft_random *random)
{
    struct raft_snapshot snapshot = make_snapshot(model, model->commit, image);
    model->snapshot = snapshot.index;
    model->first += 1 + raft_random_below(random, snapshot.index + 1 - model->first);
    enum raft_error error = prepare(log, &snapshot, random);
    if (error != RAFT_OK) {
        return error;
    }
    error = raft_log_compact(log, &snapshot, image, model->first);
    return error == RAFT_FULL ? raft_log_compact(log, &snapshot, image, model->first) : error;
}

static enum raft_error install(struct raft_log *log, struct model *model,
                               struct raft_random *random)
{
    raft_index index = model->last + 3;
    model->marks[index] = (uint32_t)(model->term << 16);
    struct raft_snapshot snapshot = make_snapshot(model, index, image);
    const struct raft_log_write write = {
        .term = model->term, .vote = model->vote, .install = &snapshot, .image = image};
    model->snapshot = model->commit = model->last = index;
    model->first = index + 1;
    enum raft_error error = prepare(log, &snapshot, random);
    if (error != RAFT_OK) {
        return error;
    }
    error = raft_log_write(log, &write, 1);
    return error == RAFT_FULL ? raft_log_write(log, &write, 1) : error;
}

static enum raft_error reopen(struct raft_log **log, const char *directory,
                              struct raft_random *random)
{
    struct raft_log_state state;
    raft_log_close(log);
    return open_log(directory, raft_random_below(random, 4) > 0, log, &state);
}

/* Makes data.mdb so long that a compact copy replaces it. The record does not have that length. */
static enum raft_error trim(struct raft_log *log, const char *directory)
{
    char path[128];
    struct raft_store *store = (struct raft_store *)log;
    if (log->ops != &raft_store_ops) {
        raft_worker_wait(((struct raft_log_journal *)log)->worker);
        store = ((struct raft_log_journal *)log)->store;
    }
    (void)snprintf(path, sizeof path, "%s/data.mdb", directory);
    int failed = truncate(path, 32 << 20);
    ASSERT(failed == 0);
    enum raft_error error = raft_store_trim(store, 0, raft_log_folder(log));
    return error == RAFT_FULL ? RAFT_OK : error;
}

static enum raft_error take_step(struct raft_log **log, const char *directory, struct model *model,
                                 struct raft_random *random)
{
    uint64_t luck = raft_random_below(random, 40);
    if (luck == 0) {
        return reopen(log, directory, random);
    }
    if (luck == 1 && model->term > 0) {
        return install(*log, model, random);
    }
    bool can_compact = model->commit > model->snapshot && model->first <= model->commit;
    return luck < 5 && can_compact ? compact(*log, model, random) : write_some(*log, model, random);
}

struct power_script *power_script_run(const char *directory, uint64_t seed, uint32_t steps)
{
    struct power_script *script = calloc(1, sizeof *script);
    struct raft_log_state state;
    struct raft_random random;
    struct raft_log *log = nullptr;
    ASSERT(script != nullptr);
    script->models = calloc(steps + 2UL, sizeof *script->models);
    ASSERT(script->models != nullptr);
    script->models[0].first = 1;
    raft_random_seed(&random, seed);
    /* With an even seed, the log makes its journal after some writes. */
    enum raft_error error = seed % 2 == 1 ? raft_journal_create(directory, JOURNAL_BYTES) : RAFT_OK;
    if (error == RAFT_OK) {
        error = open_log(directory, true, &log, &state);
    }
    power_record_acknowledge(0);
    while (error == RAFT_OK && script->steps < steps) {
        struct model *model = &script->models[++script->steps];
        *model = model[-1];
        ASSERT(model->last + 32 < ENTRIES_MAX);
        error = script->steps % TRIM_AGAIN == TRIM_STEP
                    ? trim(log, directory)
                    : take_step(&log, directory, model, &random);
        if (error == RAFT_OK) {
            power_record_acknowledge(script->steps);
        }
    }
    raft_log_close(&log);
    script->error = error;
    return script;
}

enum raft_error power_script_error(const struct power_script *script)
{
    return script->error;
}

void power_script_free(struct power_script *script)
{
    free(script->models);
    free(script);
}

/* -- checks -------------------------------------------------------------------------------------*/

static bool is_state_equal(const struct raft_log_state *state, const struct model *model)
{
    return state->term == model->term && state->vote == model->vote &&
           state->commit == model->commit && state->first == model->first &&
           state->last == model->last && state->snapshot.index == model->snapshot;
}

static bool are_entries_equal(struct raft_log *log, const struct model *model)
{
    static uint8_t expected[ENTRY_BYTES_MAX];
    static uint8_t found[ENTRY_BYTES_MAX];
    for (raft_index index = model->first; index <= model->last; index++) {
        const struct raft_entry right = make_entry(index, model->marks[index], expected);
        struct raft_entry entry;
        uint32_t count = 1;
        if (raft_log_read(log, index, index, sizeof found, &entry, &count, found) != RAFT_OK ||
            entry.term != right.term || entry.type != right.type || entry.bytes != right.bytes ||
            memcmp(found, expected, right.bytes) != 0) {
            return false;
        }
    }
    return true;
}

static bool is_image_equal(struct raft_log *log, const struct raft_log_state *state,
                           const struct model *model)
{
    static uint8_t expected[IMAGE_BYTES_MAX];
    static uint8_t found[IMAGE_BYTES_MAX];
    if (model->snapshot == 0) {
        return true;
    }
    struct raft_snapshot right = make_snapshot(model, model->snapshot, expected);
    return right.bytes == state->snapshot.bytes && right.checksum == state->snapshot.checksum &&
           raft_log_read_image(log, right.index, 0, right.bytes, found) == RAFT_OK &&
           memcmp(found, expected, right.bytes) == 0;
}

/* Returns what differs from a model, or nullptr. */
static const char *compare(struct raft_log *log, const struct raft_log_state *state,
                           const struct model *model)
{
    if (!is_state_equal(state, model)) {
        return "the state is not the acknowledged one";
    }
    if (!are_entries_equal(log, model)) {
        return "entries are lost or damaged";
    }
    return is_image_equal(log, state, model) ? nullptr : "the snapshot is lost or damaged";
}

const char *power_script_check(const struct power_script *script, const char *directory,
                               uint64_t step)
{
    struct raft_log_state state;
    struct raft_log *log = nullptr;
    const char *wrong = "the store does not open";
    if (open_log(directory, step % 2 == 0, &log, &state) == RAFT_OK) {
        wrong = compare(log, &state, &script->models[step]);
        if (wrong != nullptr && step < script->steps &&
            compare(log, &state, &script->models[step + 1]) == nullptr) {
            wrong = nullptr; /* The next step was written, but not yet acknowledged. */
        }
    }
    raft_log_close(&log);
    return wrong;
}
