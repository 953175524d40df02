/* SPDX-License-Identifier: MIT
 *
 * One connection from n1 to n2, over a network whose packets the tests deliver by hand.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"
#include "guest/server/carrier.h"

enum { OPENER = 1, ACCEPTOR = 2, PACKETS_MAX = 32, ROUND_TRIP_US = 1000 };
enum { FORTH_US = 300000, BACK_US = 500000 }; /* the delays of a slow link, from the opener */

static struct {
    struct raft_carrier *carrier;
    struct raft_carrier_packet packets[PACKETS_MAX];
    size_t posted;
    char given[ACCEPTOR + 1][128]; /* by node: the data, and a word for each other frame */
    bool is_cut;
    bool is_slow;
    bool is_thin;
    bool is_acceptor_down;
    int open_taps;
    raft_time now;
} world;

static void post(void *context, raft_id from, raft_id to, const struct raft_carrier_packet *packet,
                 const struct raft_message *meaning)
{
    (void)context, (void)from, (void)to, (void)meaning;
    assert_true(world.posted < PACKETS_MAX);
    world.packets[world.posted++] = *packet;
}

static void give(void *context, raft_id to, const struct raft_frame *frame, const void *data)
{
    static const char *const words[] = {[RAFT_FRAME_OPEN] = "<open>",
                                        [RAFT_FRAME_ACCEPT] = "<accept>",
                                        [RAFT_FRAME_DATA] = "",
                                        [RAFT_FRAME_WINDOW] = "<window>",
                                        [RAFT_FRAME_END] = "<end>",
                                        [RAFT_FRAME_RESET] = "<reset>",
                                        [RAFT_FRAME_UNREACHABLE] = "<unreachable>"};
    (void)context;
    raft_text_append(world.given[to], sizeof world.given[to], "%s%.*s", words[frame->kind],
                     (int)frame->bytes, frame->bytes > 0 ? (const char *)data : "");
}

static bool is_open(void *context, raft_id from, raft_id to)
{
    (void)context, (void)from, (void)to;
    return !world.is_cut;
}

static raft_time find_delay(void *context, raft_id from, raft_id to)
{
    (void)context, (void)to;
    if (!world.is_slow) {
        return 0;
    }
    return from == OPENER ? FORTH_US : BACK_US;
}

/* A thin link passes one byte in each millisecond. */
static raft_time send_burst(void *context, raft_id from, raft_id to, uint32_t *bytes)
{
    (void)context, (void)from, (void)to;
    *bytes = world.is_thin ? *bytes - 1 : 0;
    return world.is_thin ? US_PER_MS : 0;
}

static bool is_up(void *context, raft_id id)
{
    (void)context;
    return id == OPENER || !world.is_acceptor_down;
}

static raft_time read_clock(void *context, raft_id id)
{
    (void)context, (void)id;
    return world.now;
}

static void reschedule(void *context, raft_id id)
{
    (void)context, (void)id;
}

static void *open_tap(void *context, raft_id opener, raft_id acceptor,
                      const struct raft_frame *open)
{
    (void)context, (void)opener, (void)acceptor, (void)open;
    world.open_taps++;
    return &world;
}

static struct raft_message tap_sent(void *tap, bool is_of_opener, struct raft_span bytes)
{
    (void)tap, (void)is_of_opener, (void)bytes;
    return (struct raft_message){0};
}

static void tap_received(void *tap, bool is_of_opener, struct raft_span bytes)
{
    (void)tap, (void)is_of_opener, (void)bytes;
}

static void close_tap(void *tap)
{
    (void)tap;
    world.open_taps--;
}

static int create_world(void **state)
{
    const struct raft_carrier_host host = {.round_trip = ROUND_TRIP_US,
                                           .post = post,
                                           .give = give,
                                           .is_open = is_open,
                                           .delay = find_delay,
                                           .send_burst = send_burst,
                                           .is_up = is_up,
                                           .now = read_clock,
                                           .reschedule = reschedule,
                                           .open_tap = open_tap,
                                           .sent = tap_sent,
                                           .received = tap_received,
                                           .close_tap = close_tap};
    (void)state;
    memset(&world, 0, sizeof world);
    world.carrier = raft_carrier_create(&host);
    return 0;
}

static int destroy_world(void **state)
{
    (void)state;
    raft_carrier_destroy(&world.carrier);
    return world.open_taps;
}

static void send_frame(raft_id from, enum raft_frame_kind kind, const char *text)
{
    const struct raft_frame frame = {.connection = RAFT_FRAME_FIRST_CONNECTION,
                                     .bytes = (uint32_t)strlen(text),
                                     .kind = kind,
                                     .is_of_opener = from == OPENER};
    if (kind == RAFT_FRAME_OPEN) {
        raft_carrier_open(world.carrier, from, ACCEPTOR, &frame);
    } else {
        raft_carrier_send(world.carrier, from, &frame, text);
    }
}

static void deliver(size_t packet)
{
    assert_true(packet < world.posted);
    raft_carrier_receive(world.carrier, &world.packets[packet]);
}

static void deliver_newest(void)
{
    deliver(world.posted - 1);
}

/* Returns the time for which the node has waited. */
static raft_time run_timer(raft_id id)
{
    raft_time due = raft_carrier_due(world.carrier, id);
    raft_time waited = due > world.now ? due - world.now : 0;
    assert_true(due != UINT64_MAX);

    world.now += waited;
    raft_carrier_run(world.carrier, id);
    return waited;
}

/* Leaves no packet and no given frame. */
static void connect_nodes(void)
{
    send_frame(OPENER, RAFT_FRAME_OPEN, "");
    deliver_newest();
    send_frame(ACCEPTOR, RAFT_FRAME_ACCEPT, "");
    deliver_newest();
    assert_string_equal(world.given[ACCEPTOR], "<open>");
    assert_string_equal(world.given[OPENER], "<accept>");

    memset(world.given, 0, sizeof world.given);
    world.posted = 0;
}

static void reordered_and_repeated_packets_leave_the_stream_intact(void **state)
{
    (void)state;
    connect_nodes();
    send_frame(OPENER, RAFT_FRAME_DATA, "a");
    send_frame(OPENER, RAFT_FRAME_DATA, "b");
    send_frame(OPENER, RAFT_FRAME_END, "");

    deliver(2);
    deliver(1);
    assert_string_equal(world.given[ACCEPTOR], "");

    deliver(0);
    deliver(1);
    assert_string_equal(world.given[ACCEPTOR], "ab<end>");
    assert_int_equal(raft_carrier_due(world.carrier, OPENER), UINT64_MAX);
}

static void a_lost_segment_is_sent_again_with_backoff(void **state)
{
    (void)state;
    connect_nodes();
    send_frame(OPENER, RAFT_FRAME_DATA, "a");

    assert_int_equal(run_timer(OPENER), RAFT_CARRIER_RETRY_US);
    assert_int_equal(run_timer(OPENER), 2 * RAFT_CARRIER_RETRY_US);
    assert_int_equal(world.posted, 3);

    deliver_newest();
    assert_string_equal(world.given[ACCEPTOR], "a");
}

static void a_healed_link_does_not_wait_for_the_backoff(void **state)
{
    (void)state;
    connect_nodes();
    world.is_cut = true;
    send_frame(OPENER, RAFT_FRAME_DATA, "a");
    send_frame(OPENER, RAFT_FRAME_DATA, "b");
    assert_true(run_timer(OPENER) > 0);

    world.is_cut = false;
    size_t lost = world.posted;
    assert_int_equal(run_timer(OPENER), 0);

    for (size_t i = lost; i < world.posted; i++) {
        deliver(i);
    }
    assert_string_equal(world.given[ACCEPTOR], "ab");
}

static void a_node_that_is_down_refuses_only_over_an_open_link(void **state)
{
    (void)state;
    world.is_acceptor_down = true;
    world.is_cut = true;
    send_frame(OPENER, RAFT_FRAME_OPEN, "");
    (void)run_timer(OPENER);
    assert_string_equal(world.given[OPENER], "");

    world.is_cut = false;
    (void)run_timer(OPENER);
    assert_string_equal(world.given[OPENER], "<reset>");
}

static void a_crash_ends_the_stream_and_further_data_resets_it(void **state)
{
    (void)state;
    connect_nodes();
    raft_carrier_end_process(world.carrier, ACCEPTOR);
    send_frame(ACCEPTOR, RAFT_FRAME_END, "");
    (void)run_timer(OPENER);
    assert_string_equal(world.given[OPENER], "<end>");

    send_frame(OPENER, RAFT_FRAME_DATA, "a");
    (void)run_timer(OPENER);
    assert_string_equal(world.given[OPENER], "<end><reset>");
    assert_int_equal(world.open_taps, 0);
}

static void a_crash_after_a_lost_segment_resets_the_stream(void **state)
{
    (void)state;
    connect_nodes();
    send_frame(ACCEPTOR, RAFT_FRAME_DATA, "a");
    raft_carrier_end_process(world.carrier, ACCEPTOR);
    send_frame(ACCEPTOR, RAFT_FRAME_END, "");

    while (world.open_taps > 0) {
        (void)run_timer(OPENER);
    }
    assert_string_equal(world.given[OPENER], "<reset>");
}

static void the_end_of_a_crashed_peer_follows_its_data_over_a_slow_link(void **state)
{
    (void)state;
    connect_nodes();
    world.is_slow = true;
    send_frame(ACCEPTOR, RAFT_FRAME_DATA, "a");
    raft_carrier_end_process(world.carrier, ACCEPTOR);
    send_frame(ACCEPTOR, RAFT_FRAME_END, "");

    deliver(0);
    assert_int_equal(run_timer(OPENER), BACK_US + ROUND_TRIP_US);
    assert_string_equal(world.given[OPENER], "a<end>");

    send_frame(OPENER, RAFT_FRAME_DATA, "b");
    assert_int_equal(run_timer(OPENER), FORTH_US + BACK_US + ROUND_TRIP_US);
    assert_string_equal(world.given[OPENER], "a<end><reset>");
}

static void a_refusal_crosses_a_slow_link_only_after_a_cut_has_ended(void **state)
{
    (void)state;
    world.is_acceptor_down = world.is_slow = world.is_cut = true;
    send_frame(OPENER, RAFT_FRAME_OPEN, "");
    (void)run_timer(OPENER);

    world.is_cut = false;
    assert_int_equal(run_timer(OPENER), 0);
    assert_string_equal(world.given[OPENER], "");
    assert_int_equal(run_timer(OPENER), FORTH_US + BACK_US);
    assert_string_equal(world.given[OPENER], "<reset>");
}

static void a_healed_link_no_longer_delays_a_refusal(void **state)
{
    (void)state;
    world.is_acceptor_down = world.is_slow = true;
    send_frame(OPENER, RAFT_FRAME_OPEN, "");

    world.is_slow = false;
    assert_int_equal(run_timer(OPENER), ROUND_TRIP_US);
    assert_string_equal(world.given[OPENER], "<reset>");
}

static void a_refused_datagram_takes_a_round_trip_and_ends_with_its_sender(void **state)
{
    const struct raft_frame answer = {.kind = RAFT_FRAME_UNREACHABLE};
    (void)state;
    world.is_slow = true;
    raft_carrier_refuse(world.carrier, OPENER, ACCEPTOR, &answer);
    assert_int_equal(run_timer(OPENER), FORTH_US + BACK_US);
    assert_string_equal(world.given[OPENER], "<unreachable>");

    raft_carrier_refuse(world.carrier, OPENER, ACCEPTOR, &answer);
    raft_carrier_end_process(world.carrier, OPENER);
    assert_int_equal(raft_carrier_due(world.carrier, OPENER), UINT64_MAX);
}

static void a_node_cannot_send_on_the_end_of_another(void **state)
{
    const struct raft_frame frame = {
        .connection = RAFT_FRAME_FIRST_CONNECTION, .kind = RAFT_FRAME_RESET, .is_of_opener = true};
    (void)state;
    connect_nodes();

    raft_carrier_send(world.carrier, ACCEPTOR, &frame, nullptr);
    assert_int_equal(world.posted, 0);
    assert_int_equal(world.open_taps, 1);
}

static void the_acceptor_waits_for_the_last_packet_of_the_handshake(void **state)
{
    (void)state;
    world.is_slow = true;
    connect_nodes();

    assert_int_equal(run_timer(ACCEPTOR), FORTH_US);
    assert_string_equal(world.given[ACCEPTOR], "<window>");
    assert_int_equal(raft_carrier_due(world.carrier, ACCEPTOR), UINT64_MAX);
}

static void a_segment_leaves_a_thin_link_after_its_bytes_and_only_once(void **state)
{
    static char text[2 * RAFT_CARRIER_RETRY_US / US_PER_MS + 1];
    (void)state;
    connect_nodes();
    world.is_thin = true;
    memset(text, 'x', sizeof text - 1);
    send_frame(OPENER, RAFT_FRAME_DATA, text);
    send_frame(OPENER, RAFT_FRAME_END, "");

    raft_time waited = 0;
    while (world.posted == 0) {
        waited += run_timer(OPENER);
    }
    assert_int_equal(waited, 2 * RAFT_CARRIER_RETRY_US);
    assert_int_equal(world.posted, 2);
    assert_int_equal(world.packets[1].kind, RAFT_FRAME_END);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, create_world, destroy_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(reordered_and_repeated_packets_leave_the_stream_intact),
        TEST(a_lost_segment_is_sent_again_with_backoff),
        TEST(a_healed_link_does_not_wait_for_the_backoff),
        TEST(a_node_that_is_down_refuses_only_over_an_open_link),
        TEST(a_crash_ends_the_stream_and_further_data_resets_it),
        TEST(a_crash_after_a_lost_segment_resets_the_stream),
        TEST(the_end_of_a_crashed_peer_follows_its_data_over_a_slow_link),
        TEST(a_refusal_crosses_a_slow_link_only_after_a_cut_has_ended),
        TEST(a_healed_link_no_longer_delays_a_refusal),
        TEST(a_refused_datagram_takes_a_round_trip_and_ends_with_its_sender),
        TEST(the_acceptor_waits_for_the_last_packet_of_the_handshake),
        TEST(a_segment_leaves_a_thin_link_after_its_bytes_and_only_once),
        TEST(a_node_cannot_send_on_the_end_of_another),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
