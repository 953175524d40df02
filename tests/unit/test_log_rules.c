/* SPDX-License-Identifier: MIT
 *
 * The decisions of lib/log at their limits: lost entries, the index of the journal's entries, and
 * copied files.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "log/frame.h"
#include "log/origin.h"
#include "log/recent.h"
#include "log/rules.h"

/* A node with lost entries must not vote for a shorter log. Its own log ends at 5, in term 2. */
static void a_loss_lasts_until_the_log_is_as_new_as_before(void **state)
{
    static const struct {
        struct raft_last earlier, now;
        raft_index expected;
    } rows[] = {{{0, 0}, {6, 2}, 6}, {{0, 0}, {5, 2}, 0}, {{0, 0}, {9, 1}, 0}, {{0, 0}, {4, 3}, 4},
                {{8, 2}, {7, 2}, 8}, {{7, 2}, {8, 2}, 8}, {{8, 2}, {7, 3}, 7}, {{7, 3}, {8, 2}, 7}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_log_summary summary = {.last = 5, .last_term = 2, .lost = rows[i].earlier};
        raft_log_summary_note_loss(&summary, rows[i].now);
        assert_int_equal(summary.lost.index, rows[i].expected);
    }
    struct raft_log_summary summary = {.term = 2, .last = 5, .last_term = 2, .lost = {7, 2}};
    for (raft_index index = 6; index <= 7; index++) {
        const struct raft_entry entry = {index, 2, RAFT_ENTRY_NOOP, 0, NULL};
        const struct raft_log_write write = {.term = 2, .entries = &entry, .count = 1};
        assert_int_equal(raft_log_summary_advance(&summary, &write, 0), RAFT_OK);
        assert_int_equal(summary.lost.index, index < 7 ? 7 : 0);
    }
}

static const struct raft_entry entries[] = {{5, 2, RAFT_ENTRY_CONFIG, 2, "ab"},
                                            {6, 2, RAFT_ENTRY_COMMAND, 3, "cde"},
                                            {7, 3, RAFT_ENTRY_CONFIG, 1, "f"},
                                            {7, 4, RAFT_ENTRY_COMMAND, 1, "g"},
                                            {8, 4, RAFT_ENTRY_CONFIG, 1, "h"}};
static const struct raft_snapshot snapshot = {.index = 9, .term = 5, .bytes = 4};
static const struct raft_entry later = {10, 6, RAFT_ENTRY_COMMAND, 2, "ij"};
static const struct raft_log_write writes[] = {
    {.truncate = 5, .entries = entries, .count = 3},
    {.truncate = 7, .entries = entries + 3, .count = 2},
    {.install = &snapshot, .image = "WXYZ", .entries = &later, .count = 1}};

static void the_newest_write_of_a_batch_has_the_term(void **state)
{
    static const raft_term terms[][7] = {/* of the entries 4 to 10, after 1 to 3 writes */
                                         {0, 2, 2, 3, 0, 0, 0},
                                         {0, 2, 2, 4, 4, 0, 0},
                                         {0, 2, 2, 4, 4, 5, 6}};
    (void)state;
    for (uint32_t count = 1; count <= 3; count++) {
        for (raft_index i = 0; i < 7; i++) {
            raft_term term = 0;
            assert_int_equal(raft_log_writes_find_term(writes, count, 4 + i, &term),
                             terms[count - 1][i] != 0);
            assert_int_equal(term, terms[count - 1][i]);
        }
    }
}

/* The store has the entries 1 to 6. The journal replaces them from 5 on. */
static void the_journal_hides_truncated_entries_of_the_store(void **state)
{
    struct raft_recent recent = {.ring = NULL};
    struct raft_run runs[3] = {{.first = 1, .term = 1}, {.first = 5, .term = 9}};
    raft_index indexes[3] = {4, 5, 6};
    uint32_t count = 2;
    (void)state;
    raft_recent_clear(&recent, 6);
    raft_recent_add(&recent, writes, 2, 0, 0);
    assert_true(recent.first == 5 && recent.last == 8);
    assert_int_equal(raft_recent_runs(&recent, 1, runs, 3, &count), RAFT_OK);
    assert_true(count == 3 && runs[0].first == 1 && runs[1].first == 5 && runs[2].first == 7);
    assert_true(runs[1].term == 2 && runs[2].term == 4);
    count = 0;
    assert_int_equal(raft_recent_runs(&recent, 6, runs, 1, &count), RAFT_LIMIT);
    assert_int_equal(runs[0].first, 6);
    count = 3;
    raft_recent_configs(&recent, 0, indexes, 3, &count);
    assert_true(count == 3 && indexes[0] == 4 && indexes[1] == 5 && indexes[2] == 8);
    for (raft_index after = 4; after <= 8; after++) {
        count = 0;
        raft_recent_configs(&recent, after, indexes, 3, &count);
        assert_int_equal(count, (after < 5) + (after < 8));
    }
    count = 0;
    raft_recent_configs(&recent, 0, indexes, 1, &count);
    assert_true(count == 1 && indexes[0] == 8);
    raft_recent_finish(&recent);
}

static void positions_point_into_the_frame_until_the_store_has_it(void **state)
{
    enum { BEGIN = 16 };
    char frame[512];
    struct raft_recent recent = {.ring = NULL};
    (void)state;
    raft_frame_put(frame + BEGIN, writes, 3);
    raft_recent_clear(&recent, 6);
    raft_recent_add(&recent, writes, 2, BEGIN, BEGIN);
    assert_memory_equal(frame + raft_recent_find(&recent, 6)->position, "cde", 3);
    uint64_t position = raft_recent_find(&recent, 7)->position;
    assert_int_equal(frame[position], 'g');
    for (uint64_t more = 0; more < 2; more++) {
        raft_recent_trim(&recent, position + more);
        assert_int_equal(recent.first, 7 + more);
    }
    raft_recent_add(&recent, &writes[2], 1, BEGIN + raft_frame_bytes(writes, 2), BEGIN);
    assert_true(recent.first == 10 && recent.last == 10);
    assert_memory_equal(frame + raft_recent_find(&recent, 10)->position, "ij", 2);
    assert_memory_equal(frame + recent.image_position, "WXYZ", 4);
    for (uint64_t more = 0; more < 2; more++) {
        raft_recent_trim(&recent, recent.image_position + more);
        assert_int_equal(recent.image, more == 0 ? 9 : 0);
    }
    raft_recent_finish(&recent);
}

enum sign {
    MARKED = 1,        /* the journal was in use */
    UNCLOSED = 2,      /* as last_write says */
    OVERWRITTEN = 4,   /* last_write */
    TOUCHED = 8,       /* last_write */
    CHANGED = 16,      /* the ctime of the empty file */
    CHOWNED = 32,      /* its owner or mode */
    WRITTEN = 64,      /* the log, after that ctime */
    OUTDATED = 128,    /* data.mdb lacks the transaction of last_write */
    OTHER_FILES = 256, /* than those of the stored record */
    OTHER_RUN = 512    /* last_write describes other files */
};

static bool is_copy(struct raft_origin origin, unsigned signs)
{
    origin.stored.files ^= signs & OTHER_FILES;
    const struct raft_last_write_found found = {
        .record = {.files = origin.stored.files ^ (signs & OTHER_RUN),
                   .time = origin.stored.changed + RAFT_LAST_WRITE_NS_MAX + (signs & WRITTEN),
                   .transaction = signs & OUTDATED ? 6 : 5,
                   .is_closed = (signs & UNCLOSED) == 0},
        .is_overwritten = signs & OVERWRITTEN,
        .is_touched = signs & TOUCHED};
    origin.stored.changed -= signs & CHANGED;
    origin.stored.access ^= signs & CHOWNED;
    return raft_origin_is_copy(&origin, &found, signs & MARKED, 5);
}

/* A missed copy may vote twice. A false one keeps a healthy node from voting. */
static void each_sign_of_a_copy_counts_and_chown_is_none(void **state)
{
    static const unsigned copies[] = {OTHER_FILES,
                                      OUTDATED,
                                      UNCLOSED | TOUCHED,
                                      UNCLOSED | OVERWRITTEN | CHOWNED,
                                      UNCLOSED | CHANGED,
                                      MARKED | CHANGED,
                                      MARKED | CHANGED | WRITTEN | OTHER_RUN};
    static const unsigned originals[] = {0,
                                         MARKED | UNCLOSED,
                                         CHANGED | OVERWRITTEN | TOUCHED,
                                         MARKED | UNCLOSED | TOUCHED | CHANGED | CHOWNED,
                                         MARKED | UNCLOSED | CHANGED | WRITTEN,
                                         OTHER_RUN | OUTDATED | UNCLOSED | OVERWRITTEN};
    char directory[] = "/tmp/test_log_rules.XXXXXX";
    (void)state;
    assert_non_null(mkdtemp(directory));
    struct raft_origin origin = {.directory_fd = open(directory, O_RDONLY | O_CLOEXEC)};
    assert_int_equal(close(openat(origin.directory_fd, "data.mdb", O_CREAT | O_CLOEXEC, 0600)), 0);
    raft_origin_renew(&origin);
    raft_origin_stored(&origin);
    for (size_t i = 0; i < sizeof copies / sizeof copies[0]; i++) {
        assert_true(is_copy(origin, copies[i]));
    }
    for (size_t i = 0; i < sizeof originals / sizeof originals[0]; i++) {
        assert_false(is_copy(origin, originals[i]));
    }
    assert_int_equal(unlinkat(origin.directory_fd, RAFT_ORIGIN_FIRST, 0), 0);
    assert_true(is_copy(origin, 0));
    assert_int_equal(unlinkat(origin.directory_fd, "data.mdb", 0), 0);
    assert_int_equal(close(origin.directory_fd) | rmdir(directory), 0);
}

static void a_copy_gets_a_related_id_for_any_random_number(void **state)
{
    static const uint64_t randoms[] = {0, 1, 2, UINT64_C(1) << 32, UINT64_MAX};
    const uint64_t folder = UINT64_C(0x1234567800000003);
    (void)state;
    for (size_t i = 0; i < sizeof randoms / sizeof randoms[0]; i++) {
        uint64_t copy = raft_folder_of_copy(folder, randoms[i]);
        assert_true(copy != folder && copy % 2 == 1 && raft_folder_is_related(folder, copy));
    }
    assert_false(raft_folder_is_related(folder, folder + (UINT64_C(1) << 32)));
    assert_false(raft_folder_is_related(0, 0) || raft_folder_is_related(1, 3));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_loss_lasts_until_the_log_is_as_new_as_before),
        cmocka_unit_test(the_newest_write_of_a_batch_has_the_term),
        cmocka_unit_test(the_journal_hides_truncated_entries_of_the_store),
        cmocka_unit_test(positions_point_into_the_frame_until_the_store_has_it),
        cmocka_unit_test(each_sign_of_a_copy_counts_and_chown_is_none),
        cmocka_unit_test(a_copy_gets_a_related_id_for_any_random_number),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
