/* SPDX-License-Identifier: MIT
 *
 * Stores the events of a private table and reads them back. Each seq is read or named by a gap.
 */
#include "unit/files_fixture.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>

#include "archive/segments.h"
#include "archive/tail.h"
#include "archive/writer.h"
#include "base/random.h"
#include "raft/effect.h"
#include "recording/table.h"
#include "shm/layout.h"

enum { RING = RAFT_SHM_RING_EVENTS, LIMIT = 256 << 10 };

static char data[TEMP_PATH_BYTES];
static struct raft_shm *shm;
static struct raft_archive_writer *writer;
static struct raft_archive_segments segments;
static struct raft_archive_item item;

struct tally {
    uint64_t events, gaps, missing, resumes;
    bool lacks_end;
};

static int set_up(void **state)
{
    (void)state;
    shm = raft_shm_private(1);
    raft_shm_service_write(shm, 0,
                           &(struct raft_shm_service){.id = 1, .process = RAFT_SHM_PROCESS_DOWN});
    writer = raft_archive_writer_create(temp_folder(data), shm, RAFT_ARCHIVE_BYTES);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    raft_archive_writer_destroy(&writer);
    raft_shm_close(&shm);
    return remove_tree(data);
}

static void replace_writer(size_t bytes_max)
{
    raft_archive_writer_destroy(&writer);
    writer = raft_archive_writer_create(data, shm, bytes_max);
}

/* n1 writes routine substates. Each tenth event is a command. Each has its seq in d. */
static void emit(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        uint64_t seq = raft_shm_seq(shm) + 1;
        const struct raft_shm_event routine = {.type = RAFT_SHM_EVENT_SUBSTATE,
                                               .node = 1,
                                               .numbers[0] = RAFT_SUBSTATE_SYNCED,
                                               .numbers[3] = seq};
        const struct raft_shm_event command = {.type = RAFT_SHM_EVENT_COMMAND, .numbers[3] = seq};
        bool is_command = seq % 10 == 0;
        raft_shm_event_write(shm, is_command ? RAFT_SHM_RING_SUPERVISOR : 0,
                             is_command ? &command : &routine);
    }
}

static void emit_and_store(uint32_t hundreds)
{
    for (uint32_t i = 0; i < hundreds; i++) {
        emit(100);
        assert_true(raft_archive_write(writer, false));
    }
}

static struct raft_archive_source present(void)
{
    return (struct raft_archive_source){.data = data, .shm = shm};
}

static struct raft_archive_source previous(void)
{
    return (struct raft_archive_source){.data = data,
                                        .run = raft_archive_find_previous(data, nullptr)};
}

/* Reads and closes. Only routine events of thinned segments may be absent without a gap. */
static struct tally read_rest(struct raft_archive *archive)
{
    struct tally tally = {.events = 0};
    uint64_t next = raft_archive_cursor(archive).next;
    uint64_t gap_last = 0;
    while (raft_archive_next(archive, &item)) {
        tally.resumes += item.is_after_gap;
        if (item.kind == RAFT_ARCHIVE_GAP) {
            gap_last = item.gap.last;
            tally.gaps++;
            tally.missing += item.gap.missing;
            tally.lacks_end = item.gap.missing == 0;
        } else if (item.kind == RAFT_ARCHIVE_EVENT) {
            for (; next < item.event.seq; next++) {
                assert_true(next <= gap_last ||
                            (next % 10 != 0 && next <= raft_archive_thinned(archive)));
            }
            assert_int_equal(item.event.seq, next);
            assert_int_equal(item.event.numbers[3], next++);
            assert_int_equal(item.is_in_gap, item.event.seq <= gap_last);
            tally.events++;
        }
    }
    assert_true(next > raft_shm_seq(shm) || gap_last >= raft_shm_seq(shm));
    raft_archive_close(&archive);
    return tally;
}

static struct tally read_run(struct raft_archive_source source)
{
    return read_rest(raft_archive_open(&source));
}

/* Returns the bytes of all segments, and the path of the last one. */
static size_t measure(char path[PATH_MAX])
{
    size_t bytes = 0;
    struct stat about;
    raft_archive_list(data, 0, &segments);
    for (size_t i = 0; i < segments.count; i++) {
        raft_archive_path(data, &segments.list[i], path);
        assert_int_equal(stat(path, &about), 0);
        bytes += (size_t)about.st_size;
    }
    return bytes;
}

static void each_field_of_an_event_is_stored(void **state)
{
    struct raft_shm_event event;
    (void)state;
    memset(&event, 0, sizeof event);
    memset(&event, 0xfe, offsetof(struct raft_shm_event, data.proofs));
    memset(event.data.kind, 'k', sizeof event.data.kind - 1);
    memset(event.data.detail, 'd', sizeof event.data.detail - 1);
    memset(event.data.nodes.ids, 7, sizeof event.data.nodes.ids);
    memset(event.data.nodes.sides, 2, sizeof event.data.nodes.sides);
    event.data.nodes.count = event.data.nodes.nodes_count = 2;
    event.data.cuts = RAFT_SHM_CUTS_HIDDEN;
    event.data.network = event.data.nodes;
    event.data.proofs[1].id = -5;
    event.data.proofs[1].from = 3;
    raft_shm_event_write(shm, 0, &event);
    assert_true(raft_shm_event_next(shm, &(struct raft_shm_cursor){.next = 1}, &event));
    assert_true(raft_archive_write(writer, true));
    const struct raft_archive_source source = previous();
    struct raft_archive *archive = raft_archive_open(&source);
    assert_true(raft_archive_next(archive, &item));
    assert_memory_equal(&item.event, &event, sizeof event);
    raft_archive_close(&archive);
}

static void a_reader_gets_the_files_and_then_the_rings(void **state)
{
    struct raft_archive_source source = present();
    struct raft_archive *slow = raft_archive_open(&source);
    char path[PATH_MAX];
    (void)state;
    replace_writer(LIMIT);
    emit_and_store(20);
    assert_true(raft_archive_write(writer, false)); /* It may begin a segment. */
    size_t bytes = measure(path);
    assert_true(raft_archive_write(writer, false));
    assert_int_equal(measure(path), bytes); /* An idle cluster writes nothing. */
    emit(50);
    assert_int_equal(read_rest(slow).events, 2050);
    source.since = 777;
    assert_int_equal(read_run(source).events, 2050 - 776);
    assert_true(read_run(previous()).lacks_end);
    assert_int_equal(raft_archive_find_previous(data, shm), 0);
    assert_true(raft_archive_write(writer, true));
    assert_int_equal(read_run(previous()).gaps, 0);
}

static void a_successor_goes_on_after_a_torn_frame(void **state)
{
    char path[PATH_MAX];
    (void)state;
    for (off_t torn = 1; torn < 80; torn += 3) {
        emit_and_store(2);
        off_t bytes = (off_t)measure(path);
        assert_int_equal(truncate(path, bytes - torn), 0);
        replace_writer(RAFT_ARCHIVE_BYTES);
    }
    assert_true(raft_archive_write(writer, true));
    assert_int_equal(read_run(previous()).gaps, 0);
}

static void what_the_rings_lose_while_writes_fail_is_one_gap(void **state)
{
    struct rlimit limit;
    char path[PATH_MAX];
    (void)state;
    emit_and_store(1);
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){measure(path) + 99, limit.rlim_max}),
                     0);
    emit(100);
    bool is_written = raft_archive_write(writer, false);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    assert_false(is_written);
    emit(2 * RING);
    for (int has_ended = 0; has_ended < 2; has_ended++) {
        struct tally tally = read_run(has_ended ? previous() : present());
        assert_true(tally.gaps == 1 && tally.resumes == 1);
        assert_int_equal(tally.events + tally.missing, raft_shm_seq(shm));
        assert_true(raft_archive_write(writer, true));
    }
}

static void damage_costs_only_the_frames_that_it_hits(void **state)
{
    struct raft_random random;
    char path[PATH_MAX];
    (void)state;
    raft_random_seed(&random, 1);
    emit_and_store(15);
    assert_true(raft_archive_write(writer, true));
    size_t bytes = measure(path);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    for (uint64_t hits = 1; hits <= 20; hits++) {
        assert_int_equal(pwrite(fd, "\xc1", 1, (off_t)raft_random_below(&random, bytes)), 1);
        assert_in_range(read_run(previous()).events, 1500 - hits, 1499);
    }
    assert_true(read_run(present()).events > read_run(previous()).events); /* from the rings */
    assert_true(close(fd) == 0 && unlink(path) == 0);
    assert_false(raft_archive_write(writer, true));
    assert_true(raft_archive_write(writer, true));
    assert_int_equal(read_run(previous()).gaps, 1);
}

static void a_run_in_a_newer_format_is_recognized(void **state)
{
    struct raft_archive_buffer later = {.data = nullptr};
    char path[PATH_MAX];
    (void)state;
    emit_and_store(1);
    assert_true(raft_archive_write(writer, true));
    const struct raft_archive_source source = previous();
    assert_false(raft_archive_is_newer(&source));

    raft_archive_encode(&later, (struct raft_archive_frame){.kind = RAFT_ARCHIVE_FRAME_HEAD},
                        &(struct raft_archive_head){RAFT_ARCHIVE_VERSION + 1});
    (void)measure(path);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(write(fd, later.data, later.bytes), later.bytes);
    assert_true(raft_archive_is_newer(&source));

    /* Without its checksum, the version proves nothing. */
    assert_int_equal(pwrite(fd, "\xc1", 1, (off_t)later.bytes - 1), 1);
    assert_false(raft_archive_is_newer(&source));
    assert_int_equal(close(fd), 0);
    free(later.data);
}

static void at_the_limit_routine_events_go_first(void **state)
{
    char path[PATH_MAX];
    (void)state;
    replace_writer(LIMIT);
    emit_and_store(80);
    struct tally tally = read_run(present());
    assert_true(tally.gaps == 0 && tally.events < 6000);
    emit_and_store(400);
    assert_in_range(measure(path), LIMIT / 2, LIMIT + LIMIT / 16);
    tally = read_run(present());
    assert_true(tally.gaps == 1 && tally.resumes == 1);
}

static void repeated_pre_votes_do_not_push_out_a_command(void **state)
{
    const struct raft_shm_event round[] = {
        {.type = RAFT_SHM_EVENT_TRACE, .node = 1, .trace.code = RAFT_TRACE_TIMEOUT},
        {.type = RAFT_SHM_EVENT_TRACE, .node = 1, .trace.code = RAFT_TRACE_PRE_VOTE_STARTED},
        {.type = RAFT_SHM_EVENT_SUBSTATE, .node = 1, .substate.state = RAFT_SUBSTATE_PRE_VOTE},
        {.type = RAFT_SHM_EVENT_TRACE,
         .node = 2,
         .trace = {.code = RAFT_TRACE_VOTE_GRANTED, .peer = 1, .is_pre = 1}}};
    (void)state;
    replace_writer(LIMIT);
    raft_shm_event_write(shm, 0, &(struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND});

    /* Each event takes more than 32 bytes, so they exceed the limit. */
    for (uint32_t i = 0; i < LIMIT / 32; i++) {
        raft_shm_event_write(shm, 0, &round[i % 4]);
        assert_true(i % 100 != 0 || raft_archive_write(writer, false));
    }

    const struct raft_archive_source source = present();
    struct raft_archive *archive = raft_archive_open(&source);
    assert_true(raft_archive_next(archive, &item));
    assert_true(item.kind == RAFT_ARCHIVE_EVENT && item.event.type == RAFT_SHM_EVENT_COMMAND);
    while (raft_archive_next(archive, &item)) {
        assert_int_not_equal(item.kind, RAFT_ARCHIVE_GAP);
    }
    assert_true(raft_archive_thinned(archive) > 0);
    raft_archive_close(&archive);
}

static void the_commit_index_is_flat_while_only_a_stale_leader_writes(void **state)
{
    static const uint64_t history[] = {10, 20, 15, 0, 20, 30};
    static const uint64_t points[][2] = {{1, 10}, {2, 20}, {5, 20}, {6, 30}};
    const uint64_t column_ns = UINT64_C(1000000) * RAFT_SHM_HISTORY_MS;
    uint64_t first = raft_shm_wall(shm) / column_ns - 10;
    size_t count = 0;
    (void)state;
    for (uint64_t i = 0; i < 6; i++) {
        shm->table->history[(first + i) % RAFT_SHM_HISTORY][0] = first + i;
        shm->table->history[(first + i) % RAFT_SHM_HISTORY][1] = history[i];
        assert_true(i != 1 || raft_archive_write(writer, false));
    }
    const struct raft_archive_source source = present();
    struct raft_archive *archive = raft_archive_open(&source);
    while (raft_archive_next(archive, &item)) {
        if (item.kind == RAFT_ARCHIVE_COMMIT) {
            assert_true(count < 4 && item.real == (first + points[count][0]) * column_ns);
            assert_int_equal(item.commit, points[count++][1]);
        }
    }
    assert_int_equal(count, 4);
    raft_archive_close(&archive);
}

/* The last point is older than the history, so nothing shows that the index was flat since then. */
static void the_commit_index_follows_a_log_that_has_begun_again(void **state)
{
    static const uint64_t history[] = {90, 1, 2, 3};
    static const uint64_t points[][2] = {{1, 90}, {3, 90}, {4, 3}};
    const uint64_t column_ns = UINT64_C(1000000) * RAFT_SHM_HISTORY_MS;
    uint64_t first = raft_shm_wall(shm) / column_ns - 10;
    struct raft_archive_position position = {.commit_real = (first - RAFT_SHM_HISTORY) * column_ns,
                                             .commit = 80};
    (void)state;
    for (uint64_t i = 0; i < 4; i++) {
        shm->table->history[(first + i) % RAFT_SHM_HISTORY][0] = first + i;
        shm->table->history[(first + i) % RAFT_SHM_HISTORY][1] = history[i];
    }

    for (size_t i = 0; i < 3; i++) {
        assert_true(raft_archive_tail_commit(shm, &position, false, &item));
        assert_int_equal(item.real, (first + points[i][0]) * column_ns);
        assert_int_equal(item.commit, points[i][1]);
    }
    assert_false(raft_archive_tail_commit(shm, &position, false, &item));
}

static void a_verdict_outlasts_its_table(void **state)
{
    const struct raft_shm_event verdict = {
        .type = RAFT_SHM_EVENT_PROGRAM, .numbers[0] = 1 + RAFT_LIVE_VOTES, .text = "voted twice"};
    (void)state;
    raft_shm_event_write(shm, 0, &verdict);
    assert_true(raft_archive_write(writer, true));
    const struct raft_archive_source source = previous();
    struct raft_archive_end *end = raft_archive_read_end(&source);
    assert_int_equal(end->state.view.nodes[0].id, 1);
    assert_int_equal(end->checks[RAFT_LIVE_VOTES].result.state, RAFT_LIVE_BROKEN);
    assert_non_null(strstr(end->checks[RAFT_LIVE_VOTES].verdict, "voted twice"));
    free(end);
}

static void the_player_has_the_steps_before_a_gap_and_the_state_after_it(void **state)
{
    static struct raft_view view;
    const struct raft_shm_event up = {
        .type = RAFT_SHM_EVENT_PROCESS, .node = 1, .numbers[0] = RAFT_SHM_PROCESS_UP};
    const struct raft_archive_source source = present();
    struct raft_recording_table table;
    (void)state;
    raft_shm_event_write(shm, RAFT_SHM_RING_SUPERVISOR, &up);
    emit(2 * RING);
    raft_view_read(shm, &view);
    raft_recording_table_begin(&table, &source, &view);
    raft_recording_table_read(&table, &view, true);
    assert_int_equal(raft_recording_steps(table.recording), 2);
    assert_int_equal(raft_recording_present(table.recording)->nodes[0].role, RAFT_SCENE_DOWN);
    raft_recording_table_free(&table);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_field_of_an_event_is_stored),
        TEST(a_reader_gets_the_files_and_then_the_rings),
        TEST(a_successor_goes_on_after_a_torn_frame),
        TEST(what_the_rings_lose_while_writes_fail_is_one_gap),
        TEST(damage_costs_only_the_frames_that_it_hits),
        TEST(a_run_in_a_newer_format_is_recognized),
        TEST(at_the_limit_routine_events_go_first),
        TEST(repeated_pre_votes_do_not_push_out_a_command),
        TEST(the_commit_index_is_flat_while_only_a_stale_leader_writes),
        TEST(the_commit_index_follows_a_log_that_has_begun_again),
        TEST(a_verdict_outlasts_its_table),
        TEST(the_player_has_the_steps_before_a_gap_and_the_state_after_it),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
