/* SPDX-License-Identifier: MIT
 *
 * The window finds the rate of a link, and follows it up and down. The link is a model: it answers
 * each request after its delay, has a rate and a queue, and loses pieces at random.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/param.h>

#include <cmocka.h>

#include "base/random.h"
#include "base/rto.h"
#include "comms/flow.h"

enum { MS = 1000, SECOND = 1000 * MS, FLIGHT_MAX = 16384, QUEUE_US = 200 * MS };

struct piece {
    raft_time at; /* of the answer, or of the timeout */
    raft_time sent;
    uint32_t bytes;
    bool is_lost;
};

struct link {
    struct raft_random random;
    struct raft_flow flow;
    raft_time now;
    raft_time delay;
    uint32_t rate;      /* bytes per ms; 0 = no limit */
    uint32_t loss;      /* percent */
    uint32_t part_loss; /* percent, of each part of 1400 bytes */
    raft_time busy;
    uint32_t in_flight;
    struct piece flight[FLIGHT_MAX]; /* ascending, from first on */
    uint32_t first;
    uint32_t end;
};

static void send_piece(struct link *link, uint32_t bytes)
{
    struct piece piece = {.sent = link->now, .bytes = bytes};
    raft_time begin = link->busy > link->now ? link->busy : link->now;
    piece.is_lost = raft_random_below(&link->random, 100) < link->loss;
    for (uint32_t part = 0; part < bytes; part += 1400) {
        piece.is_lost |= raft_random_below(&link->random, 100) < link->part_loss;
    }
    if (link->rate > 0 && begin - link->now > QUEUE_US) {
        piece.is_lost = true;
    } else if (link->rate > 0) {
        link->busy = begin + (raft_time)bytes * 1000 / link->rate;
        begin = link->busy;
    }
    piece.at = piece.is_lost ? link->now + 2 * link->delay + QUEUE_US : begin + link->delay;
    if (link->end == FLIGHT_MAX) {
        link->end -= link->first;
        memmove(link->flight, link->flight + link->first, link->end * sizeof piece);
        link->first = 0;
    }
    assert_true(link->end < FLIGHT_MAX);
    uint32_t place = link->end++;
    for (; place > link->first && link->flight[place - 1].at > piece.at; place--) {
        link->flight[place] = link->flight[place - 1];
    }
    link->flight[place] = piece;
    link->in_flight += bytes;
}

/* Returns the bytes that arrive within some seconds. */
static uint64_t run_link(struct link *link, uint32_t seconds)
{
    raft_time end = link->now + (raft_time)seconds * SECOND;
    uint64_t arrived = 0;
    while (link->now < end) {
        while (link->in_flight + raft_flow_piece(&link->flow) <= link->flow.size.window) {
            send_piece(link, raft_flow_piece(&link->flow));
        }
        struct piece piece = link->flight[link->first++];
        link->in_flight -= piece.bytes;
        link->now = MAX(link->now, piece.at);
        if (!piece.is_lost) {
            arrived += piece.bytes;
            raft_flow_note(&link->flow, piece.bytes, piece.sent, link->now);
        }
    }
    return arrived;
}

static struct link *make_link(raft_time delay, uint32_t rate)
{
    static struct link link;
    link = (struct link){.now = 1, .delay = delay, .rate = rate};
    raft_random_seed(&link.random, 3);
    raft_flow_init(&link.flow, link.now);
    return &link;
}

/* A window of 100 KB fills this link. */
static void the_window_follows_the_rate(void **state)
{
    struct link *link = make_link(100 * MS, 1000);
    (void)state;
    (void)run_link(link, 10);
    assert_in_range(run_link(link, 10), 9 * 1000 * 1000, 10 * 1000 * 1000);
    assert_true(link->flow.proven.window <= 300 * 1000);
    link->rate = 10000; /* The link gets faster .. */
    (void)run_link(link, 10);
    assert_true(run_link(link, 10) > 85 * 1000 * 1000);
    link->rate = 100; /* .. and slower. */
    (void)run_link(link, 60);
    assert_true(run_link(link, 10) > 850 * 1000);
    assert_true(link->flow.proven.window <= 40 * 1000);
}

static void random_loss_does_not_close_the_window(void **state)
{
    struct link *link = make_link(100 * MS, 0);
    (void)state;
    link->loss = 36;
    (void)run_link(link, 10);
    assert_true(link->flow.proven.window >= RAFT_FLOW_WINDOW_MAX / 4);
    assert_int_equal(raft_flow_piece(&link->flow), RAFT_FLOW_PIECE_MAX);
}

/* Of 32 KB, which are sent in 24 parts, hardly anything would arrive. */
static void pieces_are_small_where_large_ones_are_lost(void **state)
{
    struct link *link = make_link(100 * MS, 0);
    (void)state;
    link->part_loss = 20;
    (void)run_link(link, 10);
    assert_in_range(raft_flow_piece(&link->flow), RAFT_FLOW_PIECE_MIN, 4 * 1024);
    assert_true(link->flow.proven.window >= RAFT_FLOW_WINDOW_MAX / 4);
    link->part_loss = 0;
    (void)run_link(link, 20);
    assert_int_equal(raft_flow_piece(&link->flow), RAFT_FLOW_PIECE_MAX);
}

static void the_wait_follows_the_round_trip(void **state)
{
    struct raft_rto pace;
    (void)state;
    raft_rto_init(&pace);
    for (int i = 0; i < 30; i++) {
        raft_rto_add_sample(&pace, 3 * SECOND);
    }
    assert_in_range(pace.wait_us, 3 * SECOND, 4 * SECOND);
    raft_rto_back_off(&pace);
    assert_in_range(pace.wait_us, 6 * SECOND, RAFT_RTO_BACKOFF_MAX_US);
    for (int i = 0; i < 100; i++) {
        raft_rto_add_sample(&pace, 100);
    }
    assert_int_equal(pace.wait_us, RAFT_RTO_MIN_US);
    raft_rto_add_sample(&pace, UINT64_MAX);
    assert_true(pace.wait_us >= RAFT_RTO_MIN_US);
}

static void silence_halves_the_proven_sizes_down_to_the_first_ones(void **state)
{
    static const uint32_t rows[][2] = {{256, 8}, {128, 4}, {64, 2}, {32, 1}, {32, 1}}; /* KiB */
    struct raft_flow flow = {
        .size = {1 << 20, 32 * 1024}, .proven = {512 * 1024, 16 * 1024}, .is_trying = true};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        raft_flow_halve(&flow, 7);
        assert_int_equal(flow.size.window, rows[i][0] * 1024);
        assert_int_equal(raft_flow_piece(&flow), rows[i][1] * 1024);
        assert_false(flow.is_trying);
    }
}

/* Four round trips of 10 ms, in which so many bytes arrive. */
static void take_sample(struct raft_flow *flow, raft_time *now, uint32_t bytes)
{
    raft_flow_note(flow, 1 << 20, flow->changed - 1, *now); /* requested with the former sizes */
    for (int i = 0; i <= 4; i++, *now += 10 * MS) {
        raft_flow_note(flow, bytes / 4, *now, *now + 10 * MS);
    }
}

static void a_trial_stays_only_if_it_reaches_its_rate(void **state)
{
    static const struct {
        uint32_t bytes;
        uint32_t window;
        uint32_t piece; /* KiB */
    } rows[] = {
        {4000, 64 * 1024, 2},
        {5004, 128 * 1024, 4}, /* Both grow, and the rate gains more than 25 %. */
        {6252, 64 * 1024, 2},  /* It gains less. */
        {5000, 64 * 1024, 2},  /* a rest */
        {5000, 128 * 1024, 2},
        {5000, 64 * 1024, 2}, /* Only the window grows, in vain. */
        {5000, 64 * 1024, 2},
        {5000, 64 * 1024, 2}, /* a longer rest */
        {5000, 45875, 2},
        {4600, 32112, 1}, /* A smaller window may cost 8 %. */
        {4228, 45875, 2},
    };
    struct raft_flow flow;
    raft_time now = SECOND;
    (void)state;
    raft_flow_init(&flow, now);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        take_sample(&flow, &now, rows[i].bytes);
        assert_int_equal(flow.size.window, rows[i].window);
        assert_int_equal(raft_flow_piece(&flow), rows[i].piece * 1024);
    }
    take_sample(&flow, &now, 1148); /* The link has a quarter of its rate. */
    assert_int_equal(flow.proven.window, 45875 * 1148 / 4600);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_window_follows_the_rate),
        cmocka_unit_test(random_loss_does_not_close_the_window),
        cmocka_unit_test(pieces_are_small_where_large_ones_are_lost),
        cmocka_unit_test(the_wait_follows_the_round_trip),
        cmocka_unit_test(silence_halves_the_proven_sizes_down_to_the_first_ones),
        cmocka_unit_test(a_trial_stays_only_if_it_reaches_its_rate),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
