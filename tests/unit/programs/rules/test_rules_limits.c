/* SPDX-License-Identifier: MIT
 *
 * What is remembered of a user's own program: each table is filled several times over.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "process/timers.h"
#include "rules/log.h"
#include "rules/requests.h"

static void append(struct raft_program_log *log, uint32_t bytes)
{
    static const uint8_t data[1 << 20];
    raft_index index = raft_program_log_last(log) + 1;
    const struct raft_entry entry = {.index = index, .term = index, .bytes = bytes, .data = data};
    assert_int_equal(raft_program_log_append(log, &entry)->index, index);
}

/* The term of each entry is its index. */
static void assert_holds(const struct raft_program_log *log, raft_index first, raft_index last)
{
    raft_term term;
    assert_null(raft_program_log_at(log, first - 1));
    assert_int_equal(raft_program_log_at(log, first)->term, first);
    assert_int_equal(raft_program_log_at(log, last)->term, last);
    assert_null(raft_program_log_at(log, last + 1));
    assert_true(raft_program_log_term(log, first - 1, &term));
    assert_int_equal(term, first - 1);
    assert_int_equal(raft_program_log_term(log, first - 2, &term), first == 2);
    assert_false(raft_program_log_term(log, last + 1, &term));
}

static void the_log_keeps_the_newest_entries(void **state)
{
    struct raft_program_log log = {0};
    (void)state;
    for (raft_index last = 1; last <= 6 * RAFT_PROGRAM_LOG_ENTRIES; last++) {
        append(&log, 0);
        if (last >= RAFT_PROGRAM_LOG_ENTRIES && last % (RAFT_PROGRAM_LOG_ENTRIES / 4) < 3) {
            assert_holds(&log, last - RAFT_PROGRAM_LOG_ENTRIES + 1, last);
        }
    }
    assert_in_range(log.room, 1, 4 * RAFT_PROGRAM_LOG_ENTRIES);
    raft_program_log_finish(&log);
}

static void the_bytes_of_the_log_come_back(void **state)
{
    enum { BYTES = 1 << 20, COUNT = RAFT_PROGRAM_LOG_BYTES / BYTES };
    struct raft_program_log log = {0};
    (void)state;
    for (int i = 0; i < COUNT; i++) {
        append(&log, BYTES);
    }
    raft_program_log_truncate(&log, COUNT);
    append(&log, BYTES);
    assert_holds(&log, 1, COUNT);
    append(&log, 1);
    assert_holds(&log, 2, COUNT + 1);
    append(&log, BYTES - 1);
    assert_holds(&log, 2, COUNT + 2);
    raft_program_log_reset(&log, (struct raft_last){500, 500});
    assert_int_equal(log.bytes, 0);
    append(&log, BYTES);
    assert_holds(&log, 501, 501);
    raft_program_log_finish(&log);
}

/* -- requests -----------------------------------------------------------------------------------*/

static struct raft_program_request *add(struct raft_program_requests *requests, int64_t id,
                                        struct raft_message meaning)
{
    const struct raft_program_message message = {.id = id, .meaning = meaning};
    return raft_program_requests_add(requests, &message, requests->count + 1);
}

static const struct raft_program_request *find(const struct raft_program_requests *requests,
                                               int64_t id, enum raft_message_type type,
                                               raft_term term)
{
    const struct raft_program_message reply = {.reply_to = id,
                                               .meaning = {.type = type, .term = term}};
    return raft_program_requests_find(requests, &reply);
}

static void a_reply_finds_the_newest_requests_only(void **state)
{
    const struct raft_entry entries[] = {
        {.term = 1, .bytes = 2, .data = "ab"}, {.term = 2}, {.term = 3, .bytes = 1, .data = "c"}};
    const struct raft_message message = {
        .type = RAFT_MESSAGE_APPEND,
        .term = 3,
        .append = {.prev_index = 7, .prev_term = 1, .commit = 5, .count = 3, .entries = entries}};
    struct raft_program_requests requests = {0};
    (void)state;
    for (int64_t id = 0; id < 3 * RAFT_PROGRAM_REQUESTS; id++) {
        raft_program_request_keep(add(&requests, id, message), &message.append);
        int64_t oldest = id < RAFT_PROGRAM_REQUESTS ? 0 : id - RAFT_PROGRAM_REQUESTS + 1;
        assert_int_equal(find(&requests, oldest, RAFT_MESSAGE_APPEND_REPLY, 9)->seq, oldest + 1);
        assert_int_equal(raft_program_requests_type(&requests, oldest), RAFT_MESSAGE_APPEND);
        assert_int_equal(raft_program_requests_type(&requests, oldest - 1), 0);
        assert_null(find(&requests, oldest - 1, RAFT_MESSAGE_APPEND_REPLY, 9));
        assert_null(find(&requests, id, RAFT_MESSAGE_VOTE_REPLY, 3));
    }
    const struct raft_program_request *newest = find(&requests, -1, RAFT_MESSAGE_APPEND_REPLY, 3);
    assert_int_equal(newest->seq, requests.count);
    assert_int_equal(newest->last.index, 10);
    assert_int_equal(newest->last.term, 3);
    assert_int_equal(newest->commit, 5);
    assert_int_equal(newest->bytes, sizeof entries + 3);
    assert_memory_equal(newest->entries[0].data, "ab", 2);
    assert_memory_equal(newest->entries[2].data, "c", 1);
    raft_program_requests_finish(&requests);
}

/* A program that starts again uses its ids again. */
static void two_requests_with_one_id_must_be_equal(void **state)
{
    const struct raft_entry entries[] = {{.term = 2}, {.term = 2}};
    const struct raft_message pairs[][2] = {
        {{.type = RAFT_MESSAGE_VOTE, .term = 1}, {.type = RAFT_MESSAGE_VOTE, .term = 2}},
        {{.type = RAFT_MESSAGE_VOTE, .term = 1}, {.type = RAFT_MESSAGE_APPEND, .term = 1}},
        {{.type = RAFT_MESSAGE_VOTE, .term = 1},
         {.type = RAFT_MESSAGE_VOTE, .term = 1, .vote.pre = true}},
        {{.type = RAFT_MESSAGE_VOTE, .term = 1},
         {.type = RAFT_MESSAGE_VOTE, .term = 1, .vote.last_index = 1}},
        {{.type = RAFT_MESSAGE_VOTE, .term = 1},
         {.type = RAFT_MESSAGE_VOTE, .term = 1, .vote.last_term = 1}},
        {{.type = RAFT_MESSAGE_APPEND, .append = {.prev_index = 1, .count = 1, .entries = entries}},
         {.type = RAFT_MESSAGE_APPEND, .append = {.count = 2, .entries = entries}}},
        {{.type = RAFT_MESSAGE_APPEND, .append = {.prev_term = 1, .count = 1, .entries = entries}},
         {.type = RAFT_MESSAGE_APPEND, .append = {.count = 1, .entries = entries}}}};
    (void)state;
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        struct raft_program_requests requests = {0};
        enum raft_message_type reply = pairs[i][0].type == RAFT_MESSAGE_VOTE
                                           ? RAFT_MESSAGE_VOTE_REPLY
                                           : RAFT_MESSAGE_APPEND_REPLY;
        (void)add(&requests, 4, pairs[i][0]);
        (void)add(&requests, 4, pairs[i][0]);
        assert_int_equal(find(&requests, 4, reply, 0)->seq, 1);
        (void)add(&requests, 4, pairs[i][1]);
        assert_null(find(&requests, 4, reply, 0));
        raft_program_requests_finish(&requests);
    }
}

/* Its answer may belong to a pre-vote, or to an unknown request with the same id. */
static void a_request_for_a_vote_may_be_uncertain(void **state)
{
    struct raft_program_requests requests = {0};
    struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .term = 3};
    (void)state;
    (void)add(&requests, 1, vote);
    (void)add(&requests, 2, vote);
    (void)add(&requests, 3, (struct raft_message){.type = RAFT_MESSAGE_APPEND});
    assert_int_equal(find(&requests, -1, RAFT_MESSAGE_VOTE_REPLY, 3)->id, 2);
    vote.vote.pre = true;
    (void)add(&requests, -1, vote);
    assert_null(find(&requests, -1, RAFT_MESSAGE_VOTE_REPLY, 3));
    assert_int_equal(raft_program_requests_type(&requests, -1), 0);
    for (int64_t id = 1; id <= 3; id++) {
        const struct raft_program_message unknown = {.id = id, .reply_to = id == 1 ? 9 : -1};
        raft_program_requests_note_unknown(&requests, &unknown);
    }
    assert_non_null(find(&requests, 1, RAFT_MESSAGE_VOTE_REPLY, 3)); /* That was a reply. */
    assert_null(find(&requests, 2, RAFT_MESSAGE_VOTE_REPLY, 3));
    assert_non_null(find(&requests, 3, RAFT_MESSAGE_APPEND_REPLY, 3));
    raft_program_requests_finish(&requests);
}

static void the_real_time_until_a_deadline_follows_the_rate(void **state)
{
#define RATE(times) ((uint64_t)((times) * 4294967296.0))
    static const uint64_t rows[][3] = {
        /* The clock shows 1000 at the real time 100. At 120: its rate, a deadline, the result. */
        {RATE(1), 1020, 0},           {RATE(1), 1021, 1},
        {RATE(2), 1100, 30},          {RATE(2), 1101, 31},
        {RATE(0.5), 1020, 20},        {0, 1000, 0},
        {0, 1001, RAFT_TIMERS_NEVER}, {1, UINT64_MAX, RAFT_TIMERS_NEVER}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct raft_inside clock = {.real = 100, .shown = 1000, .rate = rows[i][0]};
        assert_int_equal(raft_timers_left(&clock, 120, rows[i][1]), rows[i][2]);
    }
}

static void each_timer_of_each_process_has_one_place(void **state)
{
    static struct raft_timer_fds timers;
    const struct raft_inside clock = {.rate = RATE(2)};
    const struct raft_timer_fd set[] = {{.pid = 7, .fd = 3},
                                        {.pid = 8, .fd = 3},
                                        {.pid = 8, .fd = 4},
                                        {.pid = 8, .fd = 3, .interval = 600}};
    struct itimerspec value = {0};
    (void)state;
    for (size_t i = 0; i < sizeof set / sizeof *set; i++) {
        raft_timers_forget(&timers, i == 3 ? 7 : 9);
        value = raft_timers_set(&timers, &set[i], &clock, -1);
    }
    assert_true(timers.all[0].pid == 0 && timers.all[1].interval == 600);
    assert_true(timers.all[2].fd == 4 && timers.all[3].pid == 0);
    assert_int_equal(value.it_interval.tv_nsec, 300);
    assert_true(value.it_value.tv_sec == 0 && value.it_value.tv_nsec == 1); /* 0 would stop it. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_log_keeps_the_newest_entries),
        cmocka_unit_test(the_bytes_of_the_log_come_back),
        cmocka_unit_test(a_reply_finds_the_newest_requests_only),
        cmocka_unit_test(two_requests_with_one_id_must_be_equal),
        cmocka_unit_test(a_request_for_a_vote_may_be_uncertain),
        cmocka_unit_test(the_real_time_until_a_deadline_follows_the_rate),
        cmocka_unit_test(each_timer_of_each_process_has_one_place),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
