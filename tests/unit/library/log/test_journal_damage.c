/* SPDX-License-Identifier: MIT
 *
 * A journal that has lost frames: what is noticed, what is kept, and how a loss is accepted.
 */
#include "unit/library/log/journal_fixture.h"

/* Changes one byte in each frame from `first` to `last`, counted from 0. */
static void damage_frames(struct fixture *fixture, int first, int last)
{
    char path[128];
    snprintf(path, sizeof path, "%s/journal", fixture->directory);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    for (int i = first; i <= last; i++) {
        char byte;
        assert_int_equal(pread(fd, &byte, 1, i * BLOCK + 100), 1);
        byte ^= 1;
        assert_int_equal(pwrite(fd, &byte, 1, i * BLOCK + 100), 1);
    }
    close(fd);
}

static void a_damaged_frame_before_a_valid_one_is_an_error(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, ENTRIES);
    damage_frames(fixture, 3, ENTRIES - 2);
    for (int i = 0; i < 2; i++) {
        fixture->has_journal = i == 0;
        assert_int_equal(open_log(fixture), RAFT_CORRUPT);
        assert_null(fixture->log);
        assert_non_null(strstr(fixture->message, "journal"));
    }
}

/* The store keeps the note of what is missing until it has as many entries again. */
static void a_repairable_log_goes_on_without_lost_entries(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, ENTRIES);
    damage_frames(fixture, 3, ENTRIES - 2);
    fixture->options.repairable = true;
    for (raft_index last = 3; last < ENTRIES; last++) {
        fixture->has_journal = last % 2 == 0;
        open_and_load(fixture);
        check_entries(fixture, last);
        assert_int_equal(fixture->state.lost.index, ENTRIES);
        assert_int_equal(fixture->state.lost.term, 4);
        assert_int_equal(append_one(fixture->log, last + 1), RAFT_OK);
        raft_log_close(&fixture->log);
    }
    open_and_load(fixture);
    check_entries(fixture, ENTRIES);
    assert_int_equal(fixture->state.lost.index, 0);
}

static struct raft_store *find_store(const struct fixture *fixture)
{
    return ((struct raft_log_journal *)fixture->log)->store;
}

/* Returns the number of the format that an older version would find now. */
static uint64_t read_format(const struct fixture *fixture)
{
    struct raft_record_identity record;
    struct raft_table_view *view;
    struct raft_span bytes;
    assert_int_equal(raft_table_view_open(find_store(fixture)->table, &view), RAFT_OK);
    assert_int_equal(raft_table_view_named(view, "identity", &bytes), RAFT_OK);
    assert_int_equal(raft_record_open(bytes, &record, sizeof record), RAFT_OK);
    raft_table_view_close(&view);
    return record.format & 0xff;
}

static void set_label(struct fixture *fixture, uint64_t founding)
{
    struct raft_log_label label = {.folder = 11, .founding = founding};
    assert_int_equal(raft_log_label(fixture->log, &label), RAFT_OK);
}

static void reopen(struct fixture *fixture)
{
    raft_log_close(&fixture->log);
    open_and_load(fixture);
}

/* A version that does not know foundings or lost entries must refuse the store. */
static void the_format_shows_a_founding_and_a_loss(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, ENTRIES);
    damage_frames(fixture, 3, ENTRIES - 2);
    fixture->options.repairable = true;
    open_and_load(fixture);
    set_label(fixture, 0);
    assert_int_equal(read_format(fixture), 5);
    set_label(fixture, 77);
    assert_int_equal(read_format(fixture), 7);
    reopen(fixture);
    assert_int_equal(fixture->state.lost.index, ENTRIES);
    for (raft_index index = 4; index <= ENTRIES; index++) {
        assert_int_equal(read_format(fixture), 7);
        assert_int_equal(append_one(fixture->log, index), RAFT_OK);
        reopen(fixture);
    }
    assert_int_equal(read_format(fixture), 6);
    assert_int_equal(fixture->state.lost.index, 0);
}

/* With a new label, the node would not know its cluster's founding. */
static void only_a_store_with_a_founding_needs_its_label(void **state)
{
    struct fixture *fixture = *state;
    for (uint64_t founding = 0; founding < 2; founding++) {
        open_and_load(fixture);
        set_label(fixture, founding);
        assert_int_equal(read_format(fixture), founding != 0 ? 6 : 3);
        struct raft_table *table = find_store(fixture)->table;
        assert_int_equal(raft_table_begin(table), RAFT_OK);
        assert_int_equal(raft_table_remove(table, "label"), RAFT_OK);
        assert_int_equal(raft_table_commit(table), RAFT_OK);
        raft_log_close(&fixture->log);
    }
    assert_int_equal(open_log(fixture), RAFT_CORRUPT);
}

/* A reader finds out what is lost, and changes nothing. */
static void a_loss_can_be_accepted(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, ENTRIES);
    damage_frames(fixture, 3, ENTRIES - 2);
    fixture->options.repairable = true;
    fixture->options.read_only = true;
    open_and_load(fixture);
    assert_int_equal(fixture->state.last, 3);
    assert_int_equal(fixture->state.lost.index, ENTRIES);
    raft_log_close(&fixture->log);
    fixture->options.repairable = false;
    fixture->options.read_only = false;
    assert_int_equal(open_log(fixture), RAFT_CORRUPT);
    assert_int_equal(
        raft_log_accept_loss(&fixture->options, fixture->message, sizeof fixture->message),
        RAFT_OK);
    open_and_load(fixture);
    check_entries(fixture, 3);
    assert_int_equal(fixture->state.lost.index, 0);
}

static void a_killed_repair_goes_on(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, ENTRIES);
    damage_frames(fixture, 3, 3);
    fixture->options.repairable = true;
    append_and_die(fixture, 2);
    fixture->options.repairable = false;
    open_and_load(fixture);
    check_entries(fixture, 5);
    assert_int_equal(fixture->state.lost.index, ENTRIES);
    raft_log_close(&fixture->log);
    append_and_die(fixture, ENTRIES - 5);
    open_and_load(fixture);
    check_entries(fixture, ENTRIES);
    assert_int_equal(fixture->state.lost.index, 0);
}

/* Writes an entry and two votes in a process that ends without closing the log. */
static void vote_and_die(struct fixture *fixture)
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        const struct raft_log_write votes[] = {{.term = 6, .vote = 1}, {.term = 7, .vote = 3}};
        open_and_load(fixture);
        enum raft_error error = append_one(fixture->log, 1);
        for (int i = 0; i < 2 && error == RAFT_OK; i++) {
            error = raft_log_write(fixture->log, &votes[i], 1);
        }
        _exit((int)error);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

/* RAFT_IO lets the supervisor start the node again, which is then repaired. */
static void damage_is_found_while_the_node_runs(void **state)
{
    struct fixture *fixture = *state;
    enum raft_error error = RAFT_OK;
    raft_index last = 0;
    open_and_load(fixture);
    while (error == RAFT_OK && last < 100) {
        error = append_one(fixture->log, last + 1);
        last += error == RAFT_OK;
        if (last == ENTRIES) {
            damage_frames(fixture, 3, 3);
        }
    }
    assert_int_equal(error, RAFT_IO);
    raft_log_close(&fixture->log);
    fixture->options.repairable = true;
    open_and_load(fixture);
    check_entries(fixture, 3);
    assert_int_equal(fixture->state.lost.index, last);
}

/* The frame after the damage has no entries. */
static void the_newest_term_and_vote_are_kept(void **state)
{
    struct fixture *fixture = *state;
    vote_and_die(fixture);
    damage_frames(fixture, 0, 1);
    fixture->options.repairable = true;
    open_and_load(fixture);
    assert_int_equal(fixture->state.term, 7);
    assert_int_equal(fixture->state.vote, 3);
    assert_int_equal(fixture->state.last, 0);
    assert_int_equal(fixture->state.lost.index, 1);
    assert_int_equal(fixture->state.lost.term, 4);
}

/* The damaged frame had only a vote, and a later one has a newer vote. */
static void a_log_that_misses_no_entry_is_whole(void **state)
{
    struct fixture *fixture = *state;
    vote_and_die(fixture);
    damage_frames(fixture, 1, 1);
    fixture->options.repairable = true;
    open_and_load(fixture);
    assert_int_equal(fixture->state.term, 7);
    assert_int_equal(fixture->state.last, 1);
    assert_int_equal(fixture->state.lost.index, 0);
}

static int open_file(const struct fixture *fixture, const char *name)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%s", fixture->directory, name);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    return fd;
}

static void resize_file(const struct fixture *fixture, const char *name, off_t bytes)
{
    int fd = open_file(fixture, name);
    assert_int_equal(ftruncate(fd, bytes), 0);
    close(fd);
}

/* Makes last_write as it is after a power failure, if its newest state on disk had this frame. */
static void reboot_with_frame(const struct fixture *fixture, uint64_t seq)
{
    struct raft_last_write_record record;
    int fd = open_file(fixture, "last_write");
    assert_int_equal(pread(fd, &record, sizeof record, 0), sizeof record);
    record.boot += 2;
    record.seq = seq;
    raft_record_set_hash(&record, sizeof record);
    assert_int_equal(pwrite(fd, &record, sizeof record, 0), sizeof record);
    close(fd);
}

static void an_interrupted_write_is_no_damage(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, ENTRIES);
    damage_frames(fixture, ENTRIES - 1, ENTRIES - 1);
    reboot_with_frame(fixture, ENTRIES - 1);
    open_and_load(fixture);
    check_entries(fixture, ENTRIES - 1);
    assert_int_equal(fixture->state.lost.index, 0);
    assert_int_equal(append_one(fixture->log, ENTRIES), RAFT_OK);
}

static void a_lost_last_frame_is_noticed(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, ENTRIES);
    damage_frames(fixture, ENTRIES - 1, ENTRIES - 1);
    assert_int_equal(open_log(fixture), RAFT_CORRUPT);
    fixture->options.repairable = true;
    open_and_load(fixture);
    check_entries(fixture, ENTRIES - 1);
    assert_int_equal(fixture->state.lost.index, ENTRIES);
    assert_int_equal(fixture->state.lost.term, 4);
}

static void a_shortened_journal_keeps_the_newest_vote(void **state)
{
    struct fixture *fixture = *state;
    vote_and_die(fixture);
    resize_file(fixture, "journal", BLOCK);
    fixture->options.repairable = true;
    open_and_load(fixture);
    assert_int_equal(fixture->state.term, 7);
    assert_int_equal(fixture->state.vote, 3);
    assert_int_equal(fixture->state.last, 1);
}

/* Only a reader opens the store, until the loss is accepted. Returns where the log ends. */
static raft_index accept_unknown_loss(struct fixture *fixture)
{
    fixture->options.repairable = true;
    assert_int_equal(open_log(fixture), RAFT_CORRUPT);
    assert_non_null(strstr(fixture->message, "the newest writes"));
    fixture->options.read_only = true;
    open_and_load(fixture);
    assert_int_equal(fixture->state.lost.index, RAFT_LOG_LOST_UNKNOWN);
    const raft_index last = fixture->state.last;
    raft_log_close(&fixture->log);
    fixture->options.read_only = false;
    assert_int_equal(
        raft_log_accept_loss(&fixture->options, fixture->message, sizeof fixture->message),
        RAFT_OK);
    open_and_load(fixture);
    assert_int_equal(fixture->state.last, last);
    assert_int_equal(fixture->state.lost.index, 0);
    return last;
}

/* The node may have lost a vote too, so its folder gets another id. */
static void a_lost_end_has_no_known_size_after_a_power_failure(void **state)
{
    struct fixture *fixture = *state;
    struct raft_log_label label = {.folder = 0};
    open_and_load(fixture);
    set_label(fixture, 0);
    raft_log_close(&fixture->log);
    append_and_die(fixture, ENTRIES);
    damage_frames(fixture, 3, ENTRIES - 1);
    reboot_with_frame(fixture, 4);
    assert_int_equal(accept_unknown_loss(fixture), 3);
    assert_int_equal(raft_log_label(fixture->log, &label), RAFT_OK);
    assert_int_not_equal(label.folder, 11);
}

/* Only the frames after the gap show the loss. */
static void a_gap_of_any_size_is_noticed_without_last_write(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, ENTRIES);
    resize_file(fixture, "last_write", 0);
    fixture->options.repairable = true;
    fixture->options.read_only = true;
    for (int first = 1; first < ENTRIES - 1; first++) {
        for (int last = first; last < ENTRIES - 1; last++) {
            damage_frames(fixture, first, last);
            open_and_load(fixture);
            assert_int_equal(fixture->state.last, first);
            assert_int_equal(fixture->state.lost.index, ENTRIES);
            raft_log_close(&fixture->log);
            damage_frames(fixture, first, last); /* Restores the bytes. */
        }
    }
}

static void a_journal_of_zeros_is_noticed_without_last_write(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, 40); /* more than the journal holds */
    resize_file(fixture, "journal", 0);
    resize_file(fixture, "journal", 16 * BLOCK);
    resize_file(fixture, "last_write", 0);
    assert_in_range(accept_unknown_loss(fixture), 24, 40);
}

static void a_journal_that_ends_within_a_block_is_damaged(void **state)
{
    struct fixture *fixture = *state;
    append_and_die(fixture, ENTRIES);
    resize_file(fixture, "journal", BLOCK + 1);
    assert_int_equal(accept_unknown_loss(fixture), 0);
    close(open_file(fixture, "journal.damaged"));
}

static void a_missing_journal_is_an_error(void **state)
{
    struct fixture *fixture = *state;
    char path[128];
    append_and_die(fixture, ENTRIES);
    snprintf(path, sizeof path, "%s/journal", fixture->directory);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(open_log(fixture), RAFT_CORRUPT);
    assert_non_null(strstr(fixture->message, "journal is missing"));
    assert_int_equal(accept_unknown_loss(fixture), 0);
}

static void the_last_write_of_an_earlier_journal_shows_no_loss(void **state)
{
    struct fixture *fixture = *state;
    struct raft_last_write_record record;
    append_and_die(fixture, ENTRIES);
    int fd = open_file(fixture, "last_write");
    assert_int_equal(pread(fd, &record, sizeof record, 0), sizeof record);
    record.salt += 2;
    record.seq += 5;
    record.end.last += 5;
    raft_record_set_hash(&record, sizeof record);
    assert_int_equal(pwrite(fd, &record, sizeof record, 0), sizeof record);
    close(fd);
    open_and_load(fixture);
    check_entries(fixture, ENTRIES);
    assert_int_equal(fixture->state.lost.index, 0);
}

static void two_gaps_are_one_loss_and_a_reader_knows_what_it_cannot_check(void **state)
{
    struct fixture *fixture = *state;
    struct raft_log_identity owner;
    bool is_checked = true;
    append_and_die(fixture, ENTRIES);
    resize_file(fixture, "last_write", 0);
    damage_frames(fixture, 2, 2);
    damage_frames(fixture, 5, 6);
    assert_int_equal(raft_log_open_fixed(fixture->directory, &fixture->log, &owner, &is_checked,
                                         fixture->message, sizeof fixture->message),
                     RAFT_OK);
    assert_int_equal(raft_log_load(fixture->log, &fixture->state), RAFT_OK);
    assert_true(!is_checked && fixture->state.last == 2 && fixture->state.lost.index == ENTRIES);
    raft_log_close(&fixture->log);
    fixture->options.repairable = true;
    open_and_load(fixture);
    close(open_file(fixture, "journal.damaged"));
}

static void a_frame_that_is_damaged_after_its_write_is_not_read(void **state)
{
    struct fixture *fixture = *state;
    struct raft_entry entry;
    char buffer[32];
    uint32_t count = 1;
    open_and_load(fixture);
    assert_int_equal(append_one(fixture->log, 1), RAFT_OK);
    damage_frames(fixture, 0, 0);
    assert_int_equal(raft_log_read(fixture->log, 1, 1, sizeof buffer, &entry, &count, buffer),
                     RAFT_IO);
    assert_int_equal(count, 0);
    damage_frames(fixture, 0, 0); /* Restores the byte. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_damaged_frame_before_a_valid_one_is_an_error),
        CASE(a_repairable_log_goes_on_without_lost_entries),
        CASE(the_format_shows_a_founding_and_a_loss),
        CASE(only_a_store_with_a_founding_needs_its_label),
        CASE(a_loss_can_be_accepted),
        CASE(a_killed_repair_goes_on),
        CASE(damage_is_found_while_the_node_runs),
        CASE(the_newest_term_and_vote_are_kept),
        CASE(a_log_that_misses_no_entry_is_whole),
        CASE(a_missing_journal_is_an_error),
        CASE(an_interrupted_write_is_no_damage),
        CASE(a_lost_last_frame_is_noticed),
        CASE(a_shortened_journal_keeps_the_newest_vote),
        CASE(a_lost_end_has_no_known_size_after_a_power_failure),
        CASE(a_gap_of_any_size_is_noticed_without_last_write),
        CASE(a_journal_of_zeros_is_noticed_without_last_write),
        CASE(a_journal_that_ends_within_a_block_is_damaged),
        CASE(the_last_write_of_an_earlier_journal_shows_no_loss),
        CASE(two_gaps_are_one_loss_and_a_reader_knows_what_it_cannot_check),
        CASE(a_frame_that_is_damaged_after_its_write_is_not_read),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
