/* SPDX-License-Identifier: MIT
 *
 * Large packets between two sides, over a network in virtual time that delays, loses, repeats and
 * reorders datagrams. All chances come from one seed.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/random.h"
#include "base/rto.h"
#include "comms/bulk.h"
#include "comms/fragment.h"

enum { SIDES = 2, FLIGHT_MAX = 4096, LARGE = 1 << 20, PART = 1280, PACKETS = 4 };
enum { MEDIUM = 5 * PART }; /* too large for one datagram on a path that is not measured */
enum { QUEUE_US = 300000 }; /* A thin link drops what would wait longer. */

struct flight {
    raft_time at; /* 0 = this place is free */
    uint64_t order;
    uint32_t to; /* a side */
    struct raft_datagram_header header;
    size_t bytes;
    uint8_t body[MEDIUM];
};

struct side {
    struct fixture *fixture;
    struct raft_bulk *bulk;
    struct raft_node_address place;
    unsigned received; /* packets */
    uint32_t last;     /* first bytes of the last one */
};

struct fixture {
    struct raft_random random;
    raft_time now;
    struct side sides[SIDES];
    struct flight flights[FLIGHT_MAX];
    uint64_t life; /* of the first side */
    uint32_t loss; /* percent */
    uint32_t copies;
    size_t path_bytes;        /* larger bodies are lost; 0 = the receiver is on this machine */
    enum raft_bulk_form form; /* of all packets */
    raft_time delay;
    raft_time jitter;
    raft_time part_us; /* a thin link needs so long for each fragment */
    raft_time busy;    /* it sends earlier ones until then */
    raft_time longest_queue;
    uint64_t order;
    uint64_t sent;
    uint64_t in_flight;
    uint64_t flying_most;
};

static void carry(struct fixture *fixture, const struct flight *flight)
{
    if (raft_random_below(&fixture->random, 100) < fixture->loss ||
        (fixture->path_bytes != 0 && flight->bytes > fixture->path_bytes)) {
        return;
    }
    if (flight->to == 1 && fixture->busy > fixture->now + QUEUE_US) {
        return;
    }
    uint32_t place = 0;
    while (fixture->flights[place].at != 0) {
        place++;
        assert_true(place < FLIGHT_MAX);
    }
    fixture->flights[place] = *flight;
    fixture->flights[place].at = fixture->now + 1 + fixture->delay +
                                 raft_random_below(&fixture->random, fixture->jitter + 1);
    if (flight->to == 1 && fixture->part_us != 0) {
        fixture->busy = MAX(fixture->busy, fixture->now) + fixture->part_us;
        fixture->longest_queue = MAX(fixture->longest_queue, fixture->busy - fixture->now);
        fixture->flights[place].at += fixture->busy - fixture->now;
    }
    fixture->flights[place].order = ++fixture->order;
    fixture->in_flight++;
    fixture->flying_most = MAX(fixture->flying_most, fixture->in_flight);
}

static void send_datagram(void *context, const struct raft_node_address *to,
                          const struct raft_datagram_header *header, struct raft_span head,
                          struct raft_span part)
{
    struct side *side = context;
    struct fixture *fixture = side->fixture;
    struct flight flight = {.to = to->id - 1, .header = *header, .bytes = head.bytes + part.bytes};
    flight.header.incarnation = fixture->life;
    assert_true(flight.bytes <= sizeof flight.body);
    (void)raft_bytes_put_span(raft_bytes_put_span(flight.body, head), part);
    fixture->sent++;
    carry(fixture, &flight);
    if (raft_random_below(&fixture->random, 100) < fixture->copies) {
        carry(fixture, &flight);
    }
}

static void open_side(struct fixture *fixture, uint32_t i)
{
    struct side *side = &fixture->sides[i];
    const struct raft_bulk_options options = {.context = side,
                                              .seed = (uint32_t)raft_random_next(&fixture->random),
                                              .send = send_datagram};
    raft_bulk_destroy(&side->bulk);
    side->fixture = fixture;
    side->place.id = i + 1;
    side->bulk = raft_bulk_create(&options);
    raft_bulk_run(side->bulk, fixture->now);
}

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    raft_random_seed(&fixture->random, 20);
    fixture->now = 1000;
    open_side(fixture, 0);
    open_side(fixture, 1);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    raft_bulk_destroy(&fixture->sides[0].bulk);
    raft_bulk_destroy(&fixture->sides[1].bulk);
    free(fixture);
    return 0;
}

static struct flight *find_next(struct fixture *fixture)
{
    struct flight *next = nullptr;
    for (uint32_t i = 0; i < FLIGHT_MAX; i++) {
        struct flight *flight = &fixture->flights[i];
        if (flight->at != 0 && (next == nullptr || flight->at < next->at ||
                                (flight->at == next->at && flight->order < next->order))) {
            next = flight;
        }
    }
    return next;
}

static void check_packet(struct side *side, struct raft_span body)
{
    const uint8_t *bytes = body.data;
    for (size_t i = 4; i < body.bytes; i += 997) {
        assert_int_equal(bytes[i], (uint8_t)(i + bytes[3]));
    }
    side->last = (uint32_t)raft_bytes_get(bytes, 4);
    side->received++;
}

static void deliver(struct fixture *fixture, struct flight *flight)
{
    struct side *side = &fixture->sides[flight->to];
    const struct raft_node_address *from = &fixture->sides[1 - flight->to].place;
    struct raft_span body = {flight->body, flight->bytes};
    if (flight->header.type == RAFT_DATAGRAM_REPORT) {
        raft_bulk_report(side->bulk, from, body);
    } else if (flight->header.fragments == 1 ||
               raft_bulk_take(side->bulk, from, &flight->header, &body) == RAFT_BULK_WHOLE) {
        check_packet(side, body);
    }
    raft_bulk_answer(side->bulk);
    flight->at = 0;
    fixture->in_flight--;
}

/* Lets time pass until nothing is left to do. */
static void run_all(struct fixture *fixture)
{
    for (;;) {
        struct flight *next = find_next(fixture);
        raft_time at = next != nullptr ? next->at : UINT64_MAX;
        raft_time first = raft_bulk_due(fixture->sides[0].bulk);
        raft_time second = raft_bulk_due(fixture->sides[1].bulk);
        raft_time due = first < second ? first : second;
        if (at == UINT64_MAX && due == UINT64_MAX) {
            return;
        }
        fixture->now = at < due ? at : due;
        raft_bulk_run(fixture->sides[0].bulk, fixture->now);
        raft_bulk_run(fixture->sides[1].bulk, fixture->now);
        if (at <= due) {
            deliver(fixture, next);
        }
    }
}

static bool put(struct fixture *fixture, uint32_t number, uint32_t bytes,
                struct raft_bulk_append append)
{
    uint8_t *body = malloc(bytes);
    (void)raft_bytes_put(body, number, 4);
    for (size_t i = 4; i < bytes; i++) {
        body[i] = (uint8_t)(i + number);
    }
    const struct raft_bulk_packet packet = {
        .header = {.type = RAFT_MESSAGE_APPEND},
        .append = append,
        .body = {body, bytes},
        .part_bytes = PART,
        .may_drop_large = fixture->path_bytes != 0,
        .form = fixture->form,
    };
    bool is_queued = raft_bulk_put(fixture->sides[0].bulk, &fixture->sides[1].place, &packet);
    free(body);
    return is_queued;
}

enum {
    NARROW = RAFT_FRAGMENT_HEAD_BYTES + RAFT_BULK_NARROW_BYTES,
    WIDE = RAFT_FRAGMENT_HEAD_BYTES + PART
};

/* Returns the number of datagrams that a packet needs, with the reports. */
static uint64_t count_datagrams(struct fixture *fixture, uint32_t bytes)
{
    uint64_t before = fixture->sent;
    unsigned received = fixture->sides[1].received;
    assert_true(put(fixture, received, bytes, (struct raft_bulk_append){0}));
    run_all(fixture);
    assert_int_equal(fixture->sides[1].received, received + 1);
    return fixture->sent - before;
}

static void parts_shrink_on_a_narrow_path_and_grow_again(void **state)
{
    struct fixture *fixture = *state;
    const uint32_t bytes = 56 * PART; /* or 64 narrow parts */
    fixture->path_bytes = WIDE;
    assert_int_equal(count_datagrams(fixture, bytes), 2 * 56);
    fixture->path_bytes = NARROW;
    assert_true(count_datagrams(fixture, bytes) > 56 + 2 * 64);
    assert_true(raft_bulk_is_narrow(fixture->sides[0].bulk, 2));
    assert_int_equal(count_datagrams(fixture, bytes), 2 * 64);
    fixture->path_bytes = WIDE;
    fixture->now += RAFT_BULK_NARROW_US;
    raft_bulk_run(fixture->sides[0].bulk, fixture->now);
    assert_false(raft_bulk_is_narrow(fixture->sides[0].bulk, 2));
    assert_int_equal(count_datagrams(fixture, bytes), 2 * 56);
}

static void packets_of_all_sizes_pass_a_narrow_path_in_order(void **state)
{
    static const uint32_t sizes[] = {
        PART, PART + 1, RAFT_BULK_NARROW_BYTES, RAFT_BULK_NARROW_BYTES + 1, LARGE, 2 * PART};
    struct fixture *fixture = *state;
    const uint32_t count = sizeof sizes / sizeof sizes[0];
    fixture->path_bytes = NARROW;
    for (uint32_t i = 0; i < count; i++) {
        assert_true(put(fixture, i + 1, sizes[i], (struct raft_bulk_append){0}));
    }
    run_all(fixture);
    assert_int_equal(fixture->sides[1].received, count);
    assert_int_equal(fixture->sides[1].last, count);
}

static void a_path_may_become_narrow_within_a_packet(void **state)
{
    struct fixture *fixture = *state;
    fixture->path_bytes = WIDE;
    assert_true(put(fixture, 1, LARGE, (struct raft_bulk_append){0})); /* The first parts leave. */
    fixture->path_bytes = NARROW;
    run_all(fixture);
    assert_int_equal(fixture->sides[1].received, 1);
}

static void a_large_packet_arrives_without_waste(void **state)
{
    struct fixture *fixture = *state;
    assert_true(put(fixture, 1, LARGE, (struct raft_bulk_append){0}));
    run_all(fixture);
    assert_int_equal(fixture->sides[1].received, 1);
    assert_int_equal(fixture->sides[1].last, 1);
    uint64_t fragments = (LARGE + PART - 1) / PART;
    assert_int_equal(fixture->sent, 2 * fragments); /* One report answers each fragment. */
    assert_in_range(fixture->flying_most, 2, 2 * 128);
}

/* A fragment is sent 1.25 times on average, and some because their report was late. */
static void a_bad_network_loses_no_packet(void **state)
{
    struct fixture *fixture = *state;
    fixture->loss = 20;
    fixture->copies = 5;
    fixture->delay = 10000;
    fixture->jitter = 50000;
    for (uint32_t i = 1; i <= PACKETS; i++) {
        assert_true(put(fixture, i, LARGE - 4096, (struct raft_bulk_append){0}));
    }
    run_all(fixture);
    uint64_t fragments = PACKETS * (LARGE / PART);
    assert_int_equal(fixture->sides[1].received, PACKETS);
    assert_int_equal(fixture->sides[1].last, PACKETS);
    assert_in_range(fixture->sent, 2 * fragments, 3 * fragments); /* with the reports */
}

static void make_heartbeat(const struct raft_bulk *bulk, struct raft_packet *append)
{
    const struct raft_bulk_append waiting = raft_bulk_waiting(bulk, append->to);
    raft_bulk_make_heartbeat(&waiting, append);
}

static struct raft_bulk_append make_append(raft_index prev, raft_index last)
{
    return (struct raft_bulk_append){.term = 4, .prev_index = prev, .prev_term = 3, .last = last};
}

static void appends_keep_their_order(void **state)
{
    struct fixture *fixture = *state;
    struct raft_bulk *bulk = fixture->sides[0].bulk;
    assert_false(raft_bulk_waiting(bulk, 2).term != 0);
    assert_true(put(fixture, 1, LARGE, make_append(10, 11)));
    assert_true(raft_bulk_waiting(bulk, 2).term != 0);
    for (uint32_t i = 2; i <= PACKETS; i++) {
        assert_true(put(fixture, i, 100, make_append(9 + i, 10 + i)));
    }
    assert_int_equal(fixture->sides[1].received, 0);
    run_all(fixture);
    assert_int_equal(fixture->sides[1].received, PACKETS);
    assert_int_equal(fixture->sides[1].last, PACKETS);
    assert_false(raft_bulk_waiting(bulk, 2).term != 0);
}

/* A leader repeats what was not acknowledged in time. */
static void a_repeated_append_is_sent_once(void **state)
{
    struct fixture *fixture = *state;
    assert_true(put(fixture, 1, LARGE, make_append(10, 12)));
    assert_true(put(fixture, 2, LARGE, make_append(10, 12)));
    assert_true(put(fixture, 3, LARGE / 2, make_append(11, 12)));
    run_all(fixture);
    assert_true(put(fixture, 2, LARGE, make_append(10, 12))); /* The follower is writing it. */
    run_all(fixture);
    assert_int_equal(fixture->sides[1].received, 1);

    fixture->now += 1000000;
    raft_bulk_run(fixture->sides[0].bulk, fixture->now);
    assert_true(put(fixture, 2, LARGE, make_append(10, 12)));
    run_all(fixture);
    assert_int_equal(fixture->sides[1].received, 2);
}

static void a_heartbeat_refers_to_no_entry_on_its_way(void **state)
{
    struct fixture *fixture = *state;
    const struct raft_bulk *bulk = fixture->sides[0].bulk;
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .to = 2};
    packet.message = (struct raft_message){.type = RAFT_MESSAGE_APPEND, .term = 4};
    packet.message.append = (struct raft_append){.prev_index = 15, .prev_term = 4, .count = 3};
    make_heartbeat(bulk, &packet);
    assert_int_equal(packet.message.append.prev_index, 15);
    assert_int_equal(packet.message.append.count, 0);
    assert_true(put(fixture, 1, LARGE, make_append(10, 15)));
    make_heartbeat(bulk, &packet);
    assert_int_equal(packet.message.append.prev_index, 10);
    assert_int_equal(packet.message.append.prev_term, 3);
    packet.message.append.prev_index = 9;
    make_heartbeat(bulk, &packet);
    assert_int_equal(packet.message.append.prev_index, 9);
}

/* The sender believed that the receiver had some fragments, which were lost with its memory. */
static void a_restarted_receiver_gets_the_packet(void **state)
{
    struct fixture *fixture = *state;
    assert_true(put(fixture, 1, LARGE, (struct raft_bulk_append){0}));
    for (int i = 0; i < 300; i++) {
        struct flight *next = find_next(fixture);
        fixture->now = next->at;
        deliver(fixture, next);
    }
    assert_int_equal(fixture->sides[1].received, 0);
    open_side(fixture, 1);
    run_all(fixture);
    assert_int_equal(fixture->sides[1].received, 1);
}

static void a_restarted_sender_begins_anew(void **state)
{
    struct fixture *fixture = *state;
    assert_true(put(fixture, 1, LARGE, (struct raft_bulk_append){0}));
    for (int i = 0; i < 300; i++) {
        struct flight *next = find_next(fixture);
        fixture->now = next->at;
        deliver(fixture, next);
    }
    fixture->life++;
    open_side(fixture, 0);
    assert_true(put(fixture, 2, LARGE, (struct raft_bulk_append){0}));
    run_all(fixture);
    assert_int_equal(fixture->sides[1].last, 2);
}

static void a_thin_link_is_filled_but_its_queue_stays_short(void **state)
{
    static const raft_time rows[][2] = {{10000, 0}, {1000, 20000}, {20000, 40000}};
    struct fixture *fixture = *state;
    const uint64_t fragments = (LARGE + PART - 1) / PART;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        raft_time began = fixture->now;
        open_side(fixture, 0);
        fixture->life++;
        fixture->part_us = rows[i][0];
        fixture->delay = rows[i][1];
        fixture->longest_queue = 0;

        assert_in_range(count_datagrams(fixture, LARGE), 2 * fragments, 2 * fragments * 105 / 100);
        assert_in_range(fixture->now - began, 0, fragments * fixture->part_us * 120 / 100);
        assert_in_range(fixture->longest_queue, 0, 300000);
    }
    assert_false(raft_bulk_fits_window(fixture->sides[0].bulk, 2, 30000));
}

static void a_first_window_that_overflows_a_thin_link_shrinks(void **state)
{
    static const raft_time queues[] = {0, QUEUE_US};
    struct fixture *fixture = *state;
    const uint32_t fragments = 40;
    fixture->part_us = 80000;

    for (size_t i = 0; i < sizeof queues / sizeof queues[0]; i++) {
        open_side(fixture, 0);
        fixture->life++;
        fixture->busy = fixture->now + queues[i];
        raft_time began = fixture->busy;

        (void)count_datagrams(fixture, fragments * PART);
        assert_in_range(fixture->now - began, 0, fragments * fixture->part_us * 120 / 100);
    }
}

/* The first timeout comes before the first report, and leaves the smallest window. */
static void the_smallest_window_grows_on_a_long_link(void **state)
{
    struct fixture *fixture = *state;
    fixture->delay = 250000;
    raft_time began = fixture->now;

    (void)count_datagrams(fixture, LARGE);
    assert_in_range(fixture->now - began, 0, 20 * 2 * fixture->delay);
}

/* At 100 kbit/s, one such datagram would hold the heartbeats up beyond the default timeout. */
static void a_path_is_measured_before_it_gets_a_large_datagram(void **state)
{
    struct fixture *fixture = *state;
    assert_false(raft_bulk_fits_window(fixture->sides[0].bulk, 2, 9000));
    (void)count_datagrams(fixture, 9000);
    assert_true(raft_bulk_fits_window(fixture->sides[0].bulk, 2, 9000));
}

/* Returns how long a queue of packets takes, which are all put before the path is measured. */
static raft_time send_medium_packets(struct fixture *fixture, uint32_t count)
{
    raft_time began = fixture->now;
    unsigned received = fixture->sides[1].received;
    assert_false(raft_bulk_fits_window(fixture->sides[0].bulk, 2, MEDIUM));

    fixture->form = RAFT_BULK_WHOLE_IF_WIDE;
    for (uint32_t i = 1; i <= count; i++) {
        assert_true(put(fixture, i, MEDIUM, (struct raft_bulk_append){0}));
    }

    run_all(fixture);
    assert_int_equal(fixture->sides[1].received, received + count);
    assert_int_equal(fixture->sides[1].last, count);
    return fixture->now - began;
}

/* Each packet that was queued during a measurement once took a round trip of its own. */
static void one_packet_measures_a_long_path_for_all_behind_it(void **state)
{
    struct fixture *fixture = *state;
    fixture->delay = 75000;
    (void)count_datagrams(fixture, LARGE);

    for (int i = 0; i < 3; i++) {
        fixture->now += 6000000; /* The measurement expires. */
        raft_bulk_run(fixture->sides[0].bulk, fixture->now);
        assert_in_range(send_medium_packets(fixture, 16), 0, 2 * 2 * fixture->delay);
    }
}

static void packets_behind_the_measurement_of_a_thin_path_go_in_parts(void **state)
{
    struct fixture *fixture = *state;
    fixture->part_us = 80000;

    assert_true(send_medium_packets(fixture, 4) >= 4 * (MEDIUM / PART) * fixture->part_us);
}

static void a_silent_receiver_is_given_up(void **state)
{
    struct fixture *fixture = *state;
    fixture->loss = 100;
    assert_true(put(fixture, 1, LARGE, make_append(10, 11)));
    run_all(fixture);
    assert_int_equal(fixture->sides[1].received, 0);
    assert_false(raft_bulk_waiting(fixture->sides[0].bulk, 2).term != 0);
    assert_in_range(fixture->sent, 2 * 8, 3 * 8 + 12); /* Later only one fragment is tried. */
    fixture->loss = 0;
    assert_true(put(fixture, 2, LARGE, make_append(10, 11)));
    run_all(fixture);
    assert_int_equal(fixture->sides[1].last, 2);
}

/* The sender waits long after so many timeouts, but not once it has something new to send. */
static void a_receiver_that_is_back_gets_the_packet_soon(void **state)
{
    struct fixture *fixture = *state;
    struct raft_bulk *bulk = fixture->sides[0].bulk;
    fixture->loss = 100;
    assert_true(put(fixture, 1, LARGE, (struct raft_bulk_append){0}));
    for (int i = 0; i < 6; i++) {
        fixture->now = raft_bulk_due(bulk);
        raft_bulk_run(bulk, fixture->now);
    }
    fixture->loss = 0;
    raft_time back = fixture->now;
    assert_true(raft_bulk_due(bulk) - back > 2 * RAFT_RTO_FIRST_US);
    assert_true(put(fixture, 2, LARGE, (struct raft_bulk_append){0}));
    run_all(fixture);
    assert_int_equal(fixture->sides[1].received, 2);
    assert_in_range(fixture->now - back, 1, 2 * RAFT_RTO_FIRST_US);
}

static void the_queue_of_a_receiver_is_bounded(void **state)
{
    struct fixture *fixture = *state;
    uint32_t count = 1;
    while (put(fixture, count, LARGE, (struct raft_bulk_append){0})) {
        count++;
    }
    assert_int_equal(count - 1, RAFT_BULK_QUEUE_BYTES_MAX / LARGE);
    raft_bulk_forget(fixture->sides[0].bulk, 2);
    assert_true(put(fixture, 1, LARGE, (struct raft_bulk_append){0}));
}

static void the_places_and_bytes_of_a_queue_come_back(void **state)
{
    struct fixture *fixture = *state;
    for (uint32_t round = 0; round < 2; round++) {
        for (uint32_t i = 0; i <= RAFT_BULK_QUEUE_MAX; i++) {
            assert_int_equal(put(fixture, i, 2 * PART, (struct raft_bulk_append){0}),
                             i < RAFT_BULK_QUEUE_MAX);
        }
        run_all(fixture);
        assert_int_equal(fixture->sides[1].received, (round + 1) * RAFT_BULK_QUEUE_MAX);
    }
    for (uint32_t i = 0; i < RAFT_BULK_QUEUE_BYTES_MAX / LARGE; i++) {
        assert_true(put(fixture, i, LARGE, (struct raft_bulk_append){0}));
    }
    assert_false(put(fixture, 9, 4, (struct raft_bulk_append){0}));
}

int main(void)
{
#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
    const struct CMUnitTest tests[] = {
        CASE(a_large_packet_arrives_without_waste),
        CASE(parts_shrink_on_a_narrow_path_and_grow_again),
        CASE(packets_of_all_sizes_pass_a_narrow_path_in_order),
        CASE(a_path_may_become_narrow_within_a_packet),
        CASE(a_bad_network_loses_no_packet),
        CASE(appends_keep_their_order),
        CASE(a_repeated_append_is_sent_once),
        CASE(a_heartbeat_refers_to_no_entry_on_its_way),
        CASE(a_restarted_receiver_gets_the_packet),
        CASE(a_restarted_sender_begins_anew),
        CASE(a_thin_link_is_filled_but_its_queue_stays_short),
        CASE(a_path_is_measured_before_it_gets_a_large_datagram),
        CASE(a_first_window_that_overflows_a_thin_link_shrinks),
        CASE(the_smallest_window_grows_on_a_long_link),
        CASE(one_packet_measures_a_long_path_for_all_behind_it),
        CASE(packets_behind_the_measurement_of_a_thin_path_go_in_parts),
        CASE(a_silent_receiver_is_given_up),
        CASE(a_receiver_that_is_back_gets_the_packet_soon),
        CASE(the_queue_of_a_receiver_is_bounded),
        CASE(the_places_and_bytes_of_a_queue_come_back),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
