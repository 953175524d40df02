/* SPDX-License-Identifier: MIT
 *
 * A log with a journal and a log in memory get the same random writes, valid and invalid ones. They
 * must give the same answers, and so must a reader that opens the files meanwhile.
 */
#include <string.h>

#include "base/random.h"
#include "log/log_journal.h"
#include "unit/library/log/lmdb_fixture.h"

enum { STEPS = 600, BATCH_MAX = 3, ENTRIES_MAX = 4, READ_MAX = 64 };

static uint8_t payloads[RAFT_LOG_FRAME_IMAGE_MAX + 1000];
static struct raft_random dice;

static uint32_t draw(uint64_t below)
{
    return (uint32_t)raft_random_below(&dice, below);
}

static struct raft_log_state load(struct raft_log *log)
{
    struct raft_log_state state;
    assert_int_equal(raft_log_load(log, &state), RAFT_OK);
    return state;
}

static void compare_range(struct raft_log *const logs[2], raft_index first, raft_index last)
{
    static uint8_t buffers[2][1000];
    struct raft_entry entries[2][READ_MAX];
    const uint32_t count_max = draw(2) == 0 ? READ_MAX : 1 + draw(6);
    const size_t bytes_max = draw(2) == 0 ? sizeof buffers[0] : draw(100);
    uint32_t counts[2] = {count_max, count_max};
    assert_int_equal(
        raft_log_read(logs[0], first, last, bytes_max, entries[0], &counts[0], buffers[0]),
        raft_log_read(logs[1], first, last, bytes_max, entries[1], &counts[1], buffers[1]));
    assert_int_equal(counts[0], counts[1]);
    for (uint32_t i = 0; i < counts[0]; i++) {
        const struct raft_entry *one = &entries[0][i];
        const struct raft_entry *other = &entries[1][i];
        assert_true(one->index == other->index && one->term == other->term &&
                    one->type == other->type && one->bytes == other->bytes);
        assert_true(one->bytes == 0 || memcmp(one->data, other->data, one->bytes) == 0);
    }
}

static void compare_contents(struct raft_log *const logs[2], const struct raft_log_state *state)
{
    const struct raft_snapshot *snapshot = &state->snapshot;
    uint8_t parts[2][8] = {{0}};
    for (raft_index first = state->first - 1; first <= state->last + 1; first++) {
        compare_range(logs, first, first + draw(12));
    }
    for (int i = 0; i < 2 && snapshot->index > 0; i++) {
        assert_int_equal(
            raft_log_read_image(logs[i], snapshot->index, snapshot->bytes - 8, 8, parts[i]),
            RAFT_OK);
    }
    assert_memory_equal(parts[0], parts[1], sizeof parts[0]);
}

static void compare_reader(struct fixture *fixture, struct raft_log *twin)
{
    struct raft_log_lmdb_options options = fixture->options;
    struct raft_log *logs[2] = {nullptr, twin};
    struct raft_run runs[2][READ_MAX] = {{{0}}};
    raft_index configs[2][READ_MAX] = {{0}};
    uint32_t counts[2][2];
    options.read_only = true;
    raft_worker_wait(((struct raft_log_journal *)fixture->log)->worker);
    assert_int_equal(raft_log_journal_open(&options, &logs[0], nullptr, 0), RAFT_OK);
    const struct raft_log_state found = load(logs[0]);
    const struct raft_log_state state = load(twin);
    assert_true(found.term == state.term && found.vote == state.vote &&
                found.commit == state.commit);
    assert_true(found.first == state.first && found.last == state.last);
    assert_true(raft_log_is_same_snapshot(&found.snapshot, &state.snapshot));
    compare_contents(logs, &state);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(raft_log_runs(logs[i], state.first, runs[i], READ_MAX, &counts[i][0]),
                         RAFT_OK);
        assert_int_equal(
            raft_log_configs(logs[i], state.first - 1, configs[i], READ_MAX, &counts[i][1]),
            RAFT_OK);
    }
    assert_memory_equal(counts[0], counts[1], sizeof counts[0]);
    assert_true(memcmp(runs[0], runs[1], counts[0][0] * sizeof runs[0][0]) == 0);
    assert_true(memcmp(configs[0], configs[1], counts[0][1] * sizeof configs[0][0]) == 0);
    raft_log_close(&logs[0]);
}

/* Its term is usually that of the log's entry. */
static struct raft_snapshot draw_snapshot(struct raft_log *twin, const struct raft_log_state *state)
{
    struct raft_snapshot snapshot = {.index = state->commit + draw(state->last + 3 - state->commit),
                                     .term = state->term,
                                     .bytes = 8 + draw(100) +
                                              (draw(8) == 0 ? RAFT_LOG_FRAME_IMAGE_MAX : 0),
                                     .checksum = draw(1000)};
    struct raft_entry entry;
    uint8_t buffer[64];
    uint32_t count = 1;
    if (draw(5) != 0 && raft_log_read(twin, snapshot.index, snapshot.index, sizeof buffer, &entry,
                                      &count, buffer) == RAFT_OK) {
        snapshot.term = entry.term;
    }
    return snapshot;
}

static const void *prepare_image(struct raft_log *const logs[2],
                                 const struct raft_snapshot *snapshot)
{
    const void *image = payloads + snapshot->checksum % 800;
    bool prepares = draw(3) != 0;
    for (uint64_t done = 0; prepares && done < snapshot->bytes;) {
        assert_int_equal(raft_log_prepare(logs[0], snapshot, image, &done), RAFT_OK);
    }
    return image;
}

/* Adds entries to a write, and changes the state as a valid write would. */
static void draw_entries(struct raft_log_write *write, struct raft_entry *entries,
                         struct raft_log_state *state)
{
    write->entries = entries;
    write->count = draw(ENTRIES_MAX + 1);
    for (uint32_t i = 0; i < write->count; i++) {
        entries[i] =
            (struct raft_entry){.index = ++state->last,
                                .term = write->term - (draw(12) == 0 ? draw(write->term) : 0),
                                .type = draw(4) == 0 ? RAFT_ENTRY_CONFIG : RAFT_ENTRY_COMMAND,
                                .bytes = draw(40),
                                .data = payloads + draw(800)};
    }
    write->commit = draw(4) == 0 && state->last > 4 ? state->last - 4 : 0;
}

static bool write_both(struct raft_log *const logs[2], struct raft_log_state state)
{
    struct raft_log_write writes[BATCH_MAX];
    struct raft_entry entries[BATCH_MAX][ENTRIES_MAX];
    const struct raft_snapshot snapshot = draw_snapshot(logs[1], &state);
    const uint32_t count = 1 + draw(BATCH_MAX);
    for (uint32_t i = 0; i < count; i++) {
        struct raft_log_write *write = &writes[i];
        state.term += state.term == 0 || draw(4) == 0;
        *write = (struct raft_log_write){.term = state.term, .vote = (raft_id)state.term % 5};
        if (draw(10) == 0) {
            write->install = &snapshot;
            write->image = prepare_image(logs, &snapshot);
            write->keep_suffix = draw(2) == 0;
            if (!write->keep_suffix) {
                state.last = snapshot.index;
            }
        } else if (draw(3) == 0 && state.last > 3) {
            state.last -= draw(4);
            write->truncate = state.last + 1;
        }
        draw_entries(write, entries[i], &state);
    }
    enum raft_error error = raft_log_write(logs[1], writes, count);
    assert_int_equal(raft_log_write(logs[0], writes, count), error);
    return error == RAFT_OK;
}

static bool compact_both(struct raft_log *const logs[2], const struct raft_log_state *state)
{
    const struct raft_snapshot snapshot = draw_snapshot(logs[1], state);
    const void *image = prepare_image(logs, &snapshot);
    const raft_index first = snapshot.index + 2 - draw(5);
    enum raft_error error = raft_log_compact(logs[1], &snapshot, image, first);
    assert_int_equal(raft_log_compact(logs[0], &snapshot, image, first), error);
    return error == RAFT_OK;
}

static void a_journal_and_its_readers_agree_with_a_log_in_memory(void **state)
{
    struct fixture *fixture = *state;
    struct raft_log *twin = raft_log_memory_open(&fixture->options.identity);
    unsigned accepted = 0;
    raft_random_seed(&dice, 1);
    for (size_t i = 0; i < sizeof payloads; i++) {
        payloads[i] = (uint8_t)draw(256);
    }
    open_and_load(fixture);
    for (int step = 1; step <= STEPS; step++) {
        struct raft_log *const logs[2] = {fixture->log, twin};
        struct raft_log_state now = load(twin);
        accepted += draw(6) == 0 ? compact_both(logs, &now) : write_both(logs, now);
        now = load(twin);
        compare_contents(logs, &now);
        if (step % 50 == 0) {
            raft_log_close(&fixture->log);
            open_and_load(fixture);
        }
        compare_reader(fixture, twin);
    }
    assert_in_range(accepted, STEPS / 3, STEPS - STEPS / 10);
    raft_log_close(&twin);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_journal_and_its_readers_agree_with_a_log_in_memory,
                                        setup_journal, teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
