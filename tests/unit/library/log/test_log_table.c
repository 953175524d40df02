/* SPDX-License-Identifier: MIT
 *
 * The parts below the log on disk: its table, the pieces of images, and the file last_write.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "log/environment.h"
#include "log/image.h"
#include "log/store.h"
#include "log/table.h"
#include "unit/library/log/lmdb_fixture.h"

static uint64_t drop_until(struct raft_table *table, uint64_t index, uint64_t most)
{
    assert_int_equal(raft_table_drop_until(table, index, &most), RAFT_OK);
    return most;
}

static void records_are_removed_up_to_an_index_and_a_count(void **state)
{
    struct fixture *fixture = *state;
    const struct raft_table_options options = {.directory = fixture->directory};
    struct raft_table *table;
    struct raft_span record;
    assert_int_equal(raft_table_open(&options, &table, fixture->message, sizeof fixture->message),
                     RAFT_OK);
    for (uint64_t index = 1; index <= 9; index++) {
        void *to;
        assert_int_equal(raft_table_append(table, index, sizeof index, &to), RAFT_OK);
        memcpy(to, &index, sizeof index);
    }
    assert_int_equal(drop_until(table, 5, 2), 2);
    assert_int_equal(drop_until(table, 5, 100), 3);
    assert_int_equal(drop_until(table, 5, 100), 0);
    assert_int_equal(raft_table_drop(table, 2), RAFT_OK);
    assert_int_equal(raft_table_get(table, 6, &record), RAFT_OK);
    assert_int_equal(raft_table_get(table, 7, &record), RAFT_OK);
    assert_int_equal(drop_until(table, 100, 100), 2);
    assert_int_equal(raft_table_commit(table), RAFT_OK);
    raft_table_close(&table);
}

static struct raft_table *open_table(struct fixture *fixture)
{
    const struct raft_table_options options = {.directory = fixture->directory};
    struct raft_table *table;
    assert_int_equal(raft_table_open(&options, &table, fixture->message, sizeof fixture->message),
                     RAFT_OK);
    return table;
}

static void a_view_shows_gaps_and_counts_records_after_a_base(void **state)
{
    static const uint64_t counts[] = {3, 3, 2, 1, 1, 0, 0};
    struct raft_table *table = open_table(*state);
    struct raft_table_view *view;
    struct raft_span record;
    uint64_t count;
    uint64_t last;
    void *to;
    assert_true(raft_table_is_in_use());
    for (uint64_t index = 2; index <= 5; index += index == 3 ? 2 : 1) {
        assert_int_equal(raft_table_append(table, index, 0, &to), RAFT_OK);
    }
    assert_int_equal(raft_table_commit(table), RAFT_OK);
    assert_false(raft_table_is_in_use());
    assert_int_equal(raft_table_begin(table), RAFT_OK);
    assert_int_equal(raft_table_append(table, 4, 0, &to), RAFT_CORRUPT);
    raft_table_abort(table);
    assert_int_equal(raft_table_view_open(table, &view), RAFT_OK);
    assert_true(raft_table_is_in_use());
    for (uint64_t base = 0; base <= 6; base++) {
        assert_int_equal(raft_table_view_measure(view, base, &count, &last), RAFT_OK);
        assert_true(count == counts[base] && last == 5);
    }
    for (uint64_t index = 2; index <= 4; index++) {
        assert_int_equal(raft_table_view_get(view, index, &record),
                         index < 4 ? RAFT_OK : RAFT_CORRUPT);
    }
    raft_table_view_close(&view);
    assert_false(raft_table_is_in_use());
    assert_int_equal(raft_table_pin(table), RAFT_BUSY); /* It was written after the open. */
    raft_table_close(&table);
}

/* Returns one digit for each piece: the index of its image, or 0 for the first format. */
static const char *prune(struct raft_table *table, const raft_index kept[3], uint32_t pieces,
                         uint32_t removed)
{
    static char list[16];
    char name[RAFT_TABLE_NAME_BYTES] = "image";
    size_t count = 0;
    assert_int_equal(raft_log_image_prune(table, kept[0], kept[1], kept[2], &pieces), RAFT_OK);
    assert_int_equal(pieces, removed);
    while (raft_table_find(table, name) == RAFT_OK && name[0] == 'i') {
        list[count++] = name[21];
        memcpy(name + strlen(name), "!", 2);
    }
    list[count] = '\0';
    return list;
}

static void only_images_that_nothing_needs_are_removed(void **state)
{
    struct raft_table *table = open_table(*state);
    char byte = 0;
    assert_int_equal(raft_table_put(table, "image.0000000000000000", (struct raft_span){"ab", 2}),
                     RAFT_OK);
    assert_int_equal(raft_table_put(table, "label", (struct raft_span){"c", 1}), RAFT_OK);
    for (raft_index index = 2; index <= 9; index++) {
        uint64_t done = 0;
        assert_int_equal(
            raft_log_image_put(table, &(struct raft_snapshot){index, 1, 1, 0}, "x", &done),
            RAFT_OK);
    }
    assert_int_equal(raft_table_commit(table), RAFT_OK);
    assert_int_equal(raft_log_image_get(table, 1, 1, 1, &byte), RAFT_OK);
    assert_int_equal(byte, 'b');
    assert_int_equal(raft_log_image_get(table, 2, 1, 1, &byte), RAFT_CORRUPT);
    assert_int_equal(raft_table_begin(table), RAFT_OK);
    assert_string_equal(prune(table, (raft_index[]){1, 8, 0}, 9, 1), "02345678");
    assert_string_equal(prune(table, (raft_index[]){3, 5, 7}, 2, 2), "345678");
    assert_string_equal(prune(table, (raft_index[]){3, 5, 7}, 9, 2), "3457");
    assert_string_equal(prune(table, (raft_index[]){0, 0, 0}, 9, 4), "");
    assert_int_equal(raft_table_remove(table, "label"), RAFT_OK);
    raft_table_close(&table);
}

static void errors_of_lmdb_keep_their_meaning(void **state)
{
    static const int rows[][2] = {{0, RAFT_OK},
                                  {MDB_NOTFOUND, RAFT_CORRUPT},
                                  {MDB_CORRUPTED, RAFT_CORRUPT},
                                  {MDB_PAGE_NOTFOUND, RAFT_CORRUPT},
                                  {MDB_INVALID, RAFT_CORRUPT},
                                  {MDB_KEYEXIST, RAFT_CORRUPT},
                                  {MDB_CURSOR_FULL, RAFT_CORRUPT},
                                  {MDB_PAGE_FULL, RAFT_CORRUPT},
                                  {MDB_MAP_FULL, RAFT_FULL},
                                  {MDB_VERSION_MISMATCH, RAFT_VERSION},
                                  {MDB_INCOMPATIBLE, RAFT_FOREIGN},
                                  {MDB_PANIC, RAFT_IO},
                                  {ENOSPC, RAFT_FULL},
                                  {EACCES, RAFT_PERMISSION}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(raft_environment_error(rows[i][0]), rows[i][1]);
    }
}

static void the_database_of_another_program_is_refused(void **state)
{
    struct fixture *fixture = *state;
    MDB_val text = {.mv_size = 1, .mv_data = "x"};
    MDB_env *env;
    MDB_txn *txn;
    MDB_dbi dbi;
    assert_int_equal(mdb_env_create(&env), 0);
    assert_int_equal(mdb_env_open(env, fixture->directory, 0, 0600), 0);
    assert_int_equal(mdb_txn_begin(env, nullptr, 0, &txn), 0);
    assert_int_equal(mdb_dbi_open(txn, nullptr, 0, &dbi), 0);
    assert_int_equal(mdb_put(txn, dbi, &text, &text, 0), 0);
    assert_int_equal(mdb_txn_commit(txn), 0);
    mdb_env_close(env);
    assert_int_equal(open_log(fixture), RAFT_FOREIGN);
}

static void replace_record(struct fixture *fixture, const char *name, void *record, size_t bytes)
{
    struct raft_table *table = open_table(fixture);
    raft_record_set_hash(record, bytes);
    assert_int_equal(raft_table_begin(table), RAFT_OK);
    assert_int_equal(raft_table_put(table, name, (struct raft_span){record, bytes}), RAFT_OK);
    assert_int_equal(raft_table_commit(table), RAFT_OK);
    raft_table_close(&table);
}

/* The table has the entries 3 to 5. */
static void a_store_whose_records_contradict_each_other_is_refused(void **state)
{
    static const struct {
        raft_index base, snapshot, commit;
        bool is_valid;
    } rows[] = {{2, 2, 2, true},  {2, 5, 5, true},  {3, 3, 4, true},  {7, 7, 7, true},
                {1, 2, 2, false}, {2, 2, 6, false}, {3, 2, 4, false}, {2, 4, 3, false}};
    struct fixture *fixture = *state;
    const struct raft_entry entries[] = {{3, 1, RAFT_ENTRY_NOOP, 0, nullptr},
                                         {4, 1, RAFT_ENTRY_NOOP, 0, nullptr},
                                         {5, 1, RAFT_ENTRY_NOOP, 0, nullptr}};
    const struct raft_log_write write = {.term = 1,
                                         .install = &(struct raft_snapshot){2, 1, 1, 0},
                                         .image = "x",
                                         .entries = entries,
                                         .count = 3};
    open_and_load(fixture);
    assert_int_equal(raft_log_write(fixture->log, &write, 1), RAFT_OK);
    fixture->options.read_only = true;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_record_snapshot snapshot = {.index = rows[i].snapshot, .base = rows[i].base};
        struct raft_record_state hard = {.term = 1, .commit = rows[i].commit};
        raft_log_close(&fixture->log);
        replace_record(fixture, "snapshot", &snapshot, sizeof snapshot);
        replace_record(fixture, "state", &hard, sizeof hard);
        assert_int_equal(open_log(fixture), rows[i].is_valid ? RAFT_OK : RAFT_CORRUPT);
    }
    struct raft_record_journal mark = {.version = RAFT_JOURNAL_VERSION + 1, .salt = 1};
    replace_record(fixture, "journal", &mark, sizeof mark);
    assert_int_equal(open_log(fixture), RAFT_VERSION);
    assert_non_null(strstr(fixture->message, "the journal has format"));
}

static uint64_t ask_for_folder(struct fixture *fixture, uint64_t folder, enum raft_error expected)
{
    struct raft_log_label label = {.folder = folder};
    assert_int_equal(raft_log_label(fixture->log, &label), expected);
    return label.folder;
}

static void a_running_store_takes_only_the_id_of_its_original(void **state)
{
    const uint64_t copy = UINT64_C(7) << 32 | 1;
    const uint64_t original = copy + 2;
    struct fixture *fixture = *state;
    open_and_load(fixture);
    assert_int_equal(ask_for_folder(fixture, copy, RAFT_OK), copy);
    raft_log_close(&fixture->log);
    assert_int_equal(open_log(fixture), RAFT_OK);
    assert_int_equal(ask_for_folder(fixture, original, RAFT_OK), copy);
    assert_int_equal(raft_log_load(fixture->log, &fixture->state), RAFT_OK);
    assert_int_equal(ask_for_folder(fixture, 2 * original, RAFT_OK), copy);
    assert_int_equal(ask_for_folder(fixture, original, RAFT_OK), original);
    raft_log_close(&fixture->log);
    fixture->options.read_only = true;
    open_and_load(fixture);
    (void)ask_for_folder(fixture, copy, RAFT_PERMISSION);
    assert_int_equal(ask_for_folder(fixture, 0, RAFT_OK), original);
}

static void last_write_has_the_newest_frame_and_shows_a_later_change(void **state)
{
    struct fixture *fixture = *state;
    const struct raft_log_summary summary = {.term = 7, .vote = 4, .last = 11, .last_term = 6};
    int directory = open(fixture->directory, O_RDONLY | O_CLOEXEC);
    struct raft_last_write file;
    struct raft_last_write_found found;
    raft_last_write_open(&file, directory);
    raft_last_write_note_transaction(&file, 21, 22);
    assert_int_equal(raft_last_write_note_frame(&file, 23, 24, &summary), RAFT_OK);
    raft_last_write_read(fixture->directory, &found);
    assert_true(found.record.files == 21 && found.record.transaction == 22 &&
                !found.record.is_closed);
    assert_true(found.record.salt == 23 && found.record.seq == 24 && found.record.end.vote == 4);
    assert_false(found.is_touched);
    raft_last_write_close(&file);
    raft_last_write_open(&file, directory); /* A run that writes nothing leaves the file. */
    raft_last_write_close(&file);
    raft_last_write_read(fixture->directory, &found);
    assert_true(found.record.is_closed && found.record.seq == 24);
    for (int is_late = 0; is_late < 2; is_late++) {
        const struct timespec time = {.tv_sec = (time_t)(found.record.time / 1000000000) +
                                                (is_late ? 3600 : -1)};
        assert_int_equal(utimensat(directory, "last_write", (struct timespec[]){time, time}, 0), 0);
        raft_last_write_read(fixture->directory, &found);
        assert_true(found.is_touched && found.is_overwritten == (is_late && found.is_same_boot));
    }
    close(directory);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(records_are_removed_up_to_an_index_and_a_count, setup,
                                        teardown),
        CASE(a_view_shows_gaps_and_counts_records_after_a_base),
        CASE(only_images_that_nothing_needs_are_removed),
        cmocka_unit_test(errors_of_lmdb_keep_their_meaning),
        CASE(the_database_of_another_program_is_refused),
        CASE(a_store_whose_records_contradict_each_other_is_refused),
        CASE(a_running_store_takes_only_the_id_of_its_original),
        CASE(last_write_has_the_newest_frame_and_shows_a_later_change),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
