/* SPDX-License-Identifier: MIT
 *
 * Datagrams in a stream of bytes: over a pair of connected sockets, whatever parts arrive at a
 * time, and when the other side reads slowly.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/random.h"
#include "comms/stream.h"

struct ends {
    struct raft_stream_counts counts;
    struct raft_stream stream;
    int other;
};

static int enter_ends(void **state)
{
    struct ends *ends = calloc(1, sizeof *ends);
    int pair[2];
    assert_non_null(ends);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair), 0);
    raft_stream_take(&ends->stream, pair[0], &ends->counts);
    ends->other = pair[1];
    *state = ends;
    return 0;
}

static int leave_ends(void **state)
{
    struct ends *ends = *state;
    raft_stream_close(&ends->stream);
    if (ends->other >= 0) {
        close(ends->other);
    }
    free(ends);
    return 0;
}

/* A datagram whose bytes follow from its number. */
static size_t make_datagram(uint64_t number, uint8_t *data, size_t bytes_max)
{
    struct raft_random random;
    raft_random_seed(&random, number);
    size_t bytes = raft_random_below(&random, 8) == 0 ? raft_random_below(&random, bytes_max + 1)
                                                      : raft_random_below(&random, 200);
    memset(data, (int)(number % 251), bytes);
    return bytes;
}

static void expect_datagram(uint64_t number, struct raft_span datagram)
{
    static uint8_t expected[RAFT_PACKET_BYTES_MAX];
    assert_int_equal(datagram.bytes, make_datagram(number, expected, sizeof expected));
    assert_memory_equal(datagram.data, expected, datagram.bytes);
}

/* Takes all datagrams that have arrived; returns the number of the next one. */
static uint64_t take_all(struct raft_stream *stream, uint64_t next)
{
    struct raft_span datagram;
    enum raft_stream_state state;
    do {
        state = raft_stream_fill(stream);
        while (raft_stream_next(stream, &datagram) == RAFT_STREAM_DATAGRAM) {
            expect_datagram(next++, datagram);
        }
    } while (state == RAFT_STREAM_MORE);
    return next;
}

static void datagrams_arrive_whole_and_in_order(void **state)
{
    enum { DATAGRAMS = 300 };
    static uint8_t data[RAFT_PACKET_BYTES_MAX];
    struct ends *ends = *state;
    struct raft_stream reader;
    struct raft_stream_counts counts = {0};
    uint64_t received = 0;
    raft_stream_take(&reader, ends->other, &counts);
    ends->other = -1;
    for (uint64_t i = 0; i < DATAGRAMS; i++) {
        struct raft_span datagram = {.data = data, .bytes = make_datagram(i, data, sizeof data)};
        assert_true(raft_stream_send(&ends->stream, datagram, RAFT_STREAM_DROP_NEW));
        while (raft_stream_has_queue(&ends->stream)) {
            received = take_all(&reader, received);
            assert_true(raft_stream_flush(&ends->stream));
        }
    }
    assert_int_equal(take_all(&reader, received), DATAGRAMS);
    assert_int_equal(ends->counts.sent, DATAGRAMS);
    assert_int_equal(ends->counts.lost, 0);
    raft_stream_close(&reader);
}

/* The network may cut the stream anywhere, also within a length. */
static void any_parts_make_the_same_datagrams(void **state)
{
    enum { DATAGRAMS = 2000, BYTES = 3000 };
    struct ends *ends = *state;
    struct raft_random random;
    uint8_t bytes[RAFT_STREAM_LENGTH_BYTES + BYTES];
    uint64_t received = 0;
    raft_random_seed(&random, 7);
    for (uint64_t i = 0; i < DATAGRAMS; i++) {
        size_t size = make_datagram(i, bytes + RAFT_STREAM_LENGTH_BYTES, 150);
        (void)raft_bytes_put(bytes, size, RAFT_STREAM_LENGTH_BYTES);
        size += RAFT_STREAM_LENGTH_BYTES;
        for (size_t sent = 0; sent < size;) {
            size_t part = 1 + raft_random_below(&random, size - sent);
            assert_int_equal(write(ends->other, bytes + sent, part), part);
            sent += part;
            if (raft_random_below(&random, 4) != 0) {
                struct raft_span datagram;
                (void)raft_stream_fill(&ends->stream);
                while (raft_stream_next(&ends->stream, &datagram) == RAFT_STREAM_DATAGRAM) {
                    uint8_t expected[BYTES];
                    assert_int_equal(datagram.bytes, make_datagram(received++, expected, 150));
                    assert_memory_equal(datagram.data, expected, datagram.bytes);
                }
            }
        }
    }
    assert_true(received > DATAGRAMS - 100);
}

/* The length alone ends the connection: no memory is allocated for what it announces. */
static void a_length_above_the_limit_is_refused(void **state)
{
    enum { DATAGRAM_MAX = RAFT_STREAM_FRAME_MAX - RAFT_STREAM_LENGTH_BYTES };
    struct ends *ends = *state;
    struct raft_span datagram;
    uint8_t length[RAFT_STREAM_LENGTH_BYTES];
    (void)raft_bytes_put(length, DATAGRAM_MAX, sizeof length);
    assert_int_equal(write(ends->other, length, sizeof length), sizeof length);
    (void)raft_stream_fill(&ends->stream);
    assert_int_equal(raft_stream_next(&ends->stream, &datagram), RAFT_STREAM_PARTIAL);
    assert_true(ends->stream.in.capacity <= 64 * 1024);
    ends->stream.in.first = ends->stream.in.end;
    (void)raft_bytes_put(length, DATAGRAM_MAX + 1, sizeof length);
    assert_int_equal(write(ends->other, length, sizeof length), sizeof length);
    (void)raft_stream_fill(&ends->stream);
    assert_int_equal(raft_stream_next(&ends->stream, &datagram), RAFT_STREAM_TOO_LONG);
}

static void a_long_datagram_leaves_no_memory_behind(void **state)
{
    static uint8_t data[1000 * 1000];
    struct ends *ends = *state;
    struct raft_stream reader;
    struct raft_stream_counts counts = {0};
    struct raft_span datagram = {data, sizeof data};
    raft_stream_take(&reader, ends->other, &counts);
    ends->other = -1;
    assert_true(raft_stream_send(&ends->stream, datagram, RAFT_STREAM_DROP_NEW));
    do {
        assert_true(raft_stream_flush(&ends->stream));
        assert_int_not_equal(raft_stream_fill(&reader), RAFT_STREAM_ENDED);
    } while (raft_stream_next(&reader, &datagram) != RAFT_STREAM_DATAGRAM);
    assert_int_equal(datagram.bytes, sizeof data);
    assert_true(reader.in.capacity >= sizeof data);
    assert_int_equal(raft_stream_next(&reader, &datagram), RAFT_STREAM_PARTIAL);
    assert_int_equal(reader.in.capacity, 0);
    assert_int_equal(ends->stream.out.capacity, 0);
    raft_stream_close(&reader);
}

/* Sends numbered datagrams until some were lost. Returns how many were sent. */
static uint32_t overfill(struct ends *ends, enum raft_stream_overflow overflow)
{
    static uint8_t data[100 * 1000];
    uint32_t number = 0;
    while (ends->counts.lost == 0) {
        (void)raft_bytes_put(data, number++, 4);
        assert_true(
            raft_stream_send(&ends->stream, (struct raft_span){data, sizeof data}, overflow));
        assert_true(number < 1000); /* The queue has a limit. */
    }
    return number;
}

/* Reads to the end. Returns the numbers of the first datagram after a gap, and of the last one. */
static void read_numbers(struct ends *ends, uint32_t *after_gap, uint32_t *last)
{
    struct raft_stream reader;
    struct raft_stream_counts counts = {0};
    struct raft_span datagram;
    uint32_t expected = 0;
    *after_gap = 0;
    raft_stream_take(&reader, ends->other, &counts);
    ends->other = -1;
    do {
        assert_true(raft_stream_flush(&ends->stream));
        (void)raft_stream_fill(&reader);
        while (raft_stream_next(&reader, &datagram) == RAFT_STREAM_DATAGRAM) {
            *last = (uint32_t)raft_bytes_get(datagram.data, 4);
            if (*last != expected) {
                *after_gap = *last;
            }
            expected = *last + 1;
        }
    } while (raft_stream_has_queue(&ends->stream) || reader.in.end > reader.in.first);
    raft_stream_close(&reader);
}

static void a_full_queue_drops_the_newest(void **state)
{
    struct ends *ends = *state;
    uint32_t after_gap;
    uint32_t last;
    uint32_t sent = overfill(ends, RAFT_STREAM_DROP_NEW);
    read_numbers(ends, &after_gap, &last);
    assert_int_equal(after_gap, 0);
    assert_int_equal(last, sent - 2);
    assert_int_equal(ends->counts.sent, sent - 1);
    assert_int_equal(ends->counts.lost, 1);
}

static void a_full_queue_can_drop_all_older_ones(void **state)
{
    struct ends *ends = *state;
    uint32_t after_gap;
    uint32_t last;
    uint32_t sent = overfill(ends, RAFT_STREAM_DROP_OLD);
    read_numbers(ends, &after_gap, &last);
    assert_int_equal(after_gap, sent - 1); /* The newest is the first one after the gap. */
    assert_int_equal(last, sent - 1);
    assert_int_equal(ends->counts.sent + ends->counts.lost, sent);
}

static void the_end_of_the_other_side_is_noticed(void **state)
{
    struct ends *ends = *state;
    const struct raft_span datagram = {"late", 4};
    close(ends->other);
    ends->other = -1;
    assert_int_equal(raft_stream_fill(&ends->stream), RAFT_STREAM_ENDED);
    assert_false(raft_stream_send(&ends->stream, datagram, RAFT_STREAM_DROP_NEW)); /* no SIGPIPE */
    assert_int_equal(ends->counts.lost, 1);
    raft_stream_close(&ends->stream);
    raft_stream_close(&ends->stream);
    assert_int_equal(ends->stream.fd, -1);
}

static void sent_and_lost_datagrams_are_counted_exactly(void **state)
{
    struct ends *ends = *state;
    uint32_t sent = overfill(ends, RAFT_STREAM_DROP_NEW);
    uint8_t bytes[4096];
    while (read(ends->other, bytes, sizeof bytes) > 0) {
    }
    assert_true(raft_stream_flush(&ends->stream));
    raft_stream_close(&ends->stream);
    assert_true(ends->counts.sent > 0 && ends->counts.lost > 1);
    assert_int_equal(ends->counts.sent + ends->counts.lost, sent);
    assert_int_equal(ends->counts.bytes_sent, ends->counts.sent * 100 * 1000);
}

static void only_the_beginning_of_an_incomplete_datagram_is_shown(void **state)
{
    static const char frame[] = "\0\0\0\5hello";
    struct ends *ends = *state;
    struct raft_span datagram;
    for (size_t i = 1; i < sizeof frame; i++) {
        assert_int_equal(write(ends->other, &frame[i - 1], 1), 1);
        assert_int_equal(raft_stream_fill(&ends->stream), RAFT_STREAM_EMPTY);
        assert_int_equal(raft_stream_peek(&ends->stream, 3, &datagram), i == 7 || i == 8);
    }
    assert_int_equal(datagram.bytes, 5);
    assert_memory_equal(datagram.data, "hel", 3);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, enter_ends, leave_ends)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(datagrams_arrive_whole_and_in_order),
        CASE(any_parts_make_the_same_datagrams),
        CASE(a_length_above_the_limit_is_refused),
        CASE(a_full_queue_drops_the_newest),
        CASE(a_long_datagram_leaves_no_memory_behind),
        CASE(a_full_queue_can_drop_all_older_ones),
        CASE(the_end_of_the_other_side_is_noticed),
        CASE(sent_and_lost_datagrams_are_counted_exactly),
        CASE(only_the_beginning_of_an_incomplete_datagram_is_shown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
