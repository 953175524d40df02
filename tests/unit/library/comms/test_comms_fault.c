/* SPDX-License-Identifier: MIT
 *
 * Bad links: node 1 sends to nodes 2 and 3 through the fault adapter. The test sets the time, and
 * all random choices depend on a seed.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "comms/delayed.h"
#include "faults/faults.h"

enum { SENT_MAX = 5000, MANY = 4000, MS = 1000 };

/* A packet that the fault adapter has sent: the receiver, and the packet's number in the field
 * term. */
struct sent {
    raft_id to;
    raft_term term;
    bool is_spoilt;
};

struct fixture {
    struct raft_comms wire; /* the adapter below, which records all packets */
    struct raft_comms_ops ops;
    struct raft_comms *comms;
    struct raft_faults faults;
    raft_time now;
    raft_term term; /* of the last message sent by the test */
    uint32_t count;
    struct sent sent[SENT_MAX];
};

static void note(struct raft_comms *comms, const struct raft_packet *packet, bool is_spoilt)
{
    struct fixture *fixture = (struct fixture *)comms;
    assert_true(fixture->count < SENT_MAX);
    fixture->sent[fixture->count++] = (struct sent){packet->to, packet->message.term, is_spoilt};
}

static void send_packet(struct raft_comms *comms, const struct raft_packet *packet,
                        const struct raft_address *address)
{
    (void)address;
    note(comms, packet, false);
}

static void spoil_packet(struct raft_comms *comms, const struct raft_packet *packet, uint64_t dice)
{
    (void)dice;
    note(comms, packet, true);
}

static void count_nothing(const struct raft_comms *comms, struct raft_comms_counters *counters)
{
    (void)comms;
    memset(counters, 0, sizeof *counters);
}

static void destroy_nothing(struct raft_comms *comms)
{
    (void)comms;
}

static void wrap(struct fixture *fixture, uint64_t seed)
{
    const struct raft_comms_fault_options options = {.self = 1,
                                                     .faults = &fixture->faults,
                                                     .now = &fixture->now,
                                                     .seed = seed,
                                                     .serializer = raft_serializer_msgpack()};
    raft_comms_destroy(&fixture->comms);
    fixture->comms = raft_comms_fault_create(&fixture->wire, &options);
    assert_non_null(fixture->comms);
    fixture->count = 0;
    fixture->term = 0;
}

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    fixture->ops = (struct raft_comms_ops){.version = RAFT_COMMS_VERSION,
                                           .send = send_packet,
                                           .spoil = spoil_packet,
                                           .counters = count_nothing,
                                           .destroy = destroy_nothing};
    fixture->wire.ops = &fixture->ops;
    fixture->now = 1000 * MS;
    raft_faults_init(&fixture->faults);
    for (raft_id id = 1; id <= 3; id++) {
        fixture->faults.ids[id - 1] = id;
    }
    wrap(fixture, 1);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    raft_comms_destroy(&fixture->comms);
    free(fixture);
    return 0;
}

/* Makes the link from 1 to 2 bad. */
static uint64_t spoil_link(struct fixture *fixture, enum raft_link_quality quality, uint32_t value)
{
    struct raft_fault fault = {.kind = "link"};
    uint64_t id = 0;
    fault.row[0] = UINT64_C(1) << 1;
    fault.link.quality[quality] = value;
    assert_int_equal(raft_faults_add(&fixture->faults, &fault, false, &id), RAFT_OK);
    return id;
}

static void send_to(struct fixture *fixture, raft_id to)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = 1, .to = to};
    packet.message.type = RAFT_MESSAGE_VOTE;
    packet.message.from = 1;
    packet.message.to = to;
    packet.message.term = ++fixture->term;
    raft_comms_send(fixture->comms, &packet, nullptr);
}

static void send_many(struct fixture *fixture, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        send_to(fixture, 2);
    }
}

static void run_at(struct fixture *fixture, raft_time now)
{
    fixture->now = now;
    raft_comms_fault_run(fixture->comms);
}

static uint64_t count_drop(const struct fixture *fixture, enum raft_drop drop)
{
    struct raft_comms_counters counters;
    raft_comms_counters(fixture->comms, &counters);
    return counters.dropped[drop];
}

static uint64_t count_shape(const struct fixture *fixture, enum raft_shape shape)
{
    struct raft_comms_counters counters;
    raft_comms_counters(fixture->comms, &counters);
    return counters.shaped[shape];
}

/* Compares the terms of the sent packets, in their order: "1 3 2". */
static void assert_sent(const struct fixture *fixture, const char *wanted)
{
    char text[256] = "";
    for (uint32_t i = 0; i < fixture->count; i++) {
        size_t used = strlen(text);
        snprintf(text + used, sizeof text - used, "%s%llu", i > 0 ? " " : "",
                 (unsigned long long)fixture->sent[i].term);
    }
    assert_string_equal(text, wanted);
}

static void without_a_bad_link_nothing_is_delayed(void **state)
{
    struct fixture *fixture = *state;
    send_many(fixture, 3);
    assert_sent(fixture, "1 2 3");
    assert_true(raft_comms_fault_due(fixture->comms) == UINT64_MAX);
    run_at(fixture, 2000 * MS);
    assert_sent(fixture, "1 2 3");
}

static void a_share_of_datagrams_is_lost_and_counted(void **state)
{
    struct fixture *fixture = *state;
    (void)spoil_link(fixture, RAFT_LINK_LOSS, 200000);
    send_many(fixture, MANY);
    uint64_t lost = count_drop(fixture, RAFT_DROP_LOST);
    assert_int_equal(fixture->count + lost, MANY);
    assert_in_range(lost, 700, 900); /* the seed is fixed, so the number is always the same */
    assert_int_equal(count_drop(fixture, RAFT_DROP_CUT), 0);
    send_to(fixture, 3);
    assert_int_equal(fixture->sent[fixture->count - 1].to, 3);
}

static void a_loss_of_all_or_none_is_exact(void **state)
{
    struct fixture *fixture = *state;
    uint64_t id = spoil_link(fixture, RAFT_LINK_LOSS, RAFT_LINK_SHARE_MAX);
    send_many(fixture, 100);
    assert_int_equal(fixture->count, 0);
    assert_int_equal(count_drop(fixture, RAFT_DROP_LOST), 100);
    assert_int_equal(raft_faults_heal(&fixture->faults, id, 0), 1);
    send_many(fixture, 100);
    assert_int_equal(fixture->count, 100);
}

static void equal_seeds_give_equal_results(void **state)
{
    struct fixture *fixture = *state;
    static struct sent first[SENT_MAX];
    (void)spoil_link(fixture, RAFT_LINK_LOSS, 500000);
    wrap(fixture, 7);
    send_many(fixture, 1000);
    uint32_t count = fixture->count;
    memcpy(first, fixture->sent, sizeof first);
    wrap(fixture, 7);
    send_many(fixture, 1000);
    assert_int_equal(fixture->count, count);
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(fixture->sent[i].term, first[i].term);
    }
    wrap(fixture, 8);
    send_many(fixture, 1000);
    bool differs = fixture->count != count;
    for (uint32_t i = 0; !differs && i < count; i++) {
        differs = fixture->sent[i].term != first[i].term;
    }
    assert_true(differs);
}

static void duplicated_datagrams_are_sent_twice(void **state)
{
    struct fixture *fixture = *state;
    (void)spoil_link(fixture, RAFT_LINK_DUP, RAFT_LINK_SHARE_MAX);
    send_many(fixture, 2);
    assert_sent(fixture, "1 1 2 2");
    assert_int_equal(count_shape(fixture, RAFT_SHAPE_DUPLICATED), 2);
}

static void some_copies_of_the_lines_of_a_program_come_late(void **state)
{
    struct fixture *fixture = *state;
    const struct raft_packet line = {.kind = RAFT_PACKET_LINE, .to = 2, .line.text = {"{}", 2}};
    (void)spoil_link(fixture, RAFT_LINK_DUP, RAFT_LINK_SHARE_MAX);
    for (int i = 0; i < 40; i++) {
        raft_comms_send(fixture->comms, &line, nullptr);
    }
    assert_in_range(count_shape(fixture, RAFT_SHAPE_DELAYED), 10, 30);
    assert_in_range(raft_comms_fault_due(fixture->comms), fixture->now + 1,
                    fixture->now + 1000 * MS);
}

static void a_delay_is_exact(void **state)
{
    struct fixture *fixture = *state;
    (void)spoil_link(fixture, RAFT_LINK_DELAY, 80 * MS);
    send_to(fixture, 2);
    fixture->now += 10 * MS;
    send_to(fixture, 2);
    send_to(fixture, 3);
    assert_sent(fixture, "3");
    assert_int_equal(raft_comms_fault_due(fixture->comms), 1080 * MS);
    run_at(fixture, 1080 * MS - 1);
    assert_sent(fixture, "3");
    run_at(fixture, 1080 * MS);
    assert_sent(fixture, "3 1");
    assert_int_equal(raft_comms_fault_due(fixture->comms), 1090 * MS);
    run_at(fixture, 5000 * MS);
    assert_sent(fixture, "3 1 2");
    assert_true(raft_comms_fault_due(fixture->comms) == UINT64_MAX);
    assert_int_equal(count_shape(fixture, RAFT_SHAPE_DELAYED), 2);
}

static void jitter_spreads_around_the_delay(void **state)
{
    struct fixture *fixture = *state;
    struct raft_fault fault = {.kind = "link"};
    uint64_t id = 0;
    fault.row[0] = UINT64_C(1) << 1;
    fault.link.quality[RAFT_LINK_DELAY] = 80 * MS;
    fault.link.quality[RAFT_LINK_JITTER] = 20 * MS;
    assert_int_equal(raft_faults_add(&fixture->faults, &fault, false, &id), RAFT_OK);
    send_many(fixture, 500);
    run_at(fixture, 1060 * MS - 1);
    assert_int_equal(fixture->count, 0);
    run_at(fixture, 1070 * MS);
    assert_in_range(fixture->count, 80, 170); /* a quarter of them */
    run_at(fixture, 1100 * MS);
    assert_int_equal(fixture->count, 500);
    bool is_turned = false;
    for (uint32_t i = 1; i < fixture->count; i++) {
        is_turned = is_turned || fixture->sent[i].term < fixture->sent[i - 1].term;
    }
    assert_true(is_turned);
}

/* Jitter without a delay: half of the packets are not late, and none is sent too early. */
static void no_datagram_is_sent_too_early(void **state)
{
    struct fixture *fixture = *state;
    (void)spoil_link(fixture, RAFT_LINK_JITTER, 20 * MS);
    send_many(fixture, 500);
    assert_in_range(fixture->count, 200, 300);
    run_at(fixture, 1020 * MS);
    assert_int_equal(fixture->count, 500);
}

/* Each packet waits for the next one, and only one waits at a time: 2 overtakes 1, 4 overtakes
 * 3. */
static void a_later_datagram_overtakes(void **state)
{
    struct fixture *fixture = *state;
    (void)spoil_link(fixture, RAFT_LINK_REORDER, RAFT_LINK_SHARE_MAX);
    send_to(fixture, 2);
    send_to(fixture, 3);
    assert_sent(fixture, "2"); /* A datagram to another node overtakes none. */
    fixture->count = 0;
    send_to(fixture, 2);
    assert_sent(fixture, "3 1");
    send_many(fixture, 2);
    assert_sent(fixture, "3 1 5 4");
    assert_int_equal(count_shape(fixture, RAFT_SHAPE_REORDERED), 2);
    assert_int_equal(count_shape(fixture, RAFT_SHAPE_DELAYED), 0);
}

static void a_reordered_datagram_is_sent_after_a_limit(void **state)
{
    struct fixture *fixture = *state;
    (void)spoil_link(fixture, RAFT_LINK_REORDER, RAFT_LINK_SHARE_MAX);
    send_to(fixture, 2);
    run_at(fixture, 1099 * MS);
    assert_sent(fixture, "");
    run_at(fixture, raft_comms_fault_due(fixture->comms));
    assert_sent(fixture, "1");
    assert_int_equal(fixture->now, 1100 * MS);
}

/* A packet that was sent earlier but arrives late does not count as a later packet. */
static void an_earlier_datagram_does_not_overtake(void **state)
{
    struct fixture *fixture = *state;
    uint64_t delay = spoil_link(fixture, RAFT_LINK_DELAY, 10 * MS);
    send_to(fixture, 2);
    (void)spoil_link(fixture, RAFT_LINK_REORDER, RAFT_LINK_SHARE_MAX);
    (void)delay;
    send_to(fixture, 2);
    run_at(fixture, 1010 * MS);
    assert_sent(fixture, "1");
    send_to(fixture, 2);
    run_at(fixture, 1020 * MS);
    assert_sent(fixture, "1 3 2");
}

static void corrupted_datagrams_have_flipped_bits(void **state)
{
    struct fixture *fixture = *state;
    (void)spoil_link(fixture, RAFT_LINK_CORRUPT, RAFT_LINK_SHARE_MAX);
    send_to(fixture, 2);
    assert_true(fixture->sent[0].is_spoilt);
    (void)spoil_link(fixture, RAFT_LINK_DELAY, 10 * MS);
    send_to(fixture, 2);
    run_at(fixture, 1010 * MS);
    assert_int_equal(fixture->count, 2);
    assert_true(fixture->sent[1].is_spoilt);
    assert_int_equal(count_shape(fixture, RAFT_SHAPE_CORRUPTED), 2);
    fixture->ops.spoil =
        nullptr; /* An adapter that cannot change bytes: damaged packets are lost. */
    send_to(fixture, 2);
    run_at(fixture, 1020 * MS);
    assert_int_equal(fixture->count, 2);
    assert_int_equal(count_drop(fixture, RAFT_DROP_LOST), 1);
}

static void the_queue_is_bounded(void **state)
{
    struct fixture *fixture = *state;
    (void)spoil_link(fixture, RAFT_LINK_DELAY, 80 * MS);
    send_many(fixture, RAFT_DELAYED_MAX + 5);
    assert_int_equal(count_drop(fixture, RAFT_DROP_HELD), 5);
    run_at(fixture, 1080 * MS);
    assert_int_equal(fixture->count, RAFT_DELAYED_MAX);
    for (uint32_t i = 0; i < fixture->count; i++) {
        assert_int_equal(fixture->sent[i].term, i + 1);
    }
    send_to(fixture, 2);
    run_at(fixture, 1160 * MS);
    assert_int_equal(fixture->count, RAFT_DELAYED_MAX + 1);
}

static void a_healed_link_sends_what_it_delayed(void **state)
{
    struct fixture *fixture = *state;
    uint64_t first = spoil_link(fixture, RAFT_LINK_DELAY, 60000 * MS);
    uint64_t second = spoil_link(fixture, RAFT_LINK_DELAY, 10 * MS);
    send_many(fixture, 3);
    raft_comms_fault_run(fixture->comms);
    assert_int_equal(raft_faults_heal(&fixture->faults, second, 0), 1);
    raft_comms_fault_run(fixture->comms);
    assert_sent(fixture, "");
    assert_int_equal(raft_faults_heal(&fixture->faults, first, 0), 1);
    raft_comms_fault_run(fixture->comms);
    assert_sent(fixture, "1 2 3");
    wrap(fixture, 1);
    (void)spoil_link(fixture, RAFT_LINK_DELAY, 60000 * MS);
    fixture->faults.list[0].until = fixture->now + MS; /* No supervisor removes it. */
    send_many(fixture, 2);
    raft_comms_fault_run(fixture->comms);
    fixture->now += MS;
    assert_int_equal(raft_comms_fault_due(fixture->comms), fixture->now);
    raft_comms_fault_run(fixture->comms);
    assert_sent(fixture, "1 2");
}

static void clients_have_no_links(void **state)
{
    struct fixture *fixture = *state;
    struct raft_packet packet = {.kind = RAFT_PACKET_REPLY, .from = 1};
    struct raft_address address = {.bytes = 1};
    (void)spoil_link(fixture, RAFT_LINK_LOSS, RAFT_LINK_SHARE_MAX);
    raft_comms_send(fixture->comms, &packet, &address);
    assert_int_equal(fixture->count, 1);
}

/* What a simulated network was asked to do. */
struct carried {
    uint32_t delayed;
    uint32_t damaged;
};

static uint64_t draw_middle(void *context, uint64_t below)
{
    (void)context;
    return below / 2;
}

static void count_carried(void *context, const struct raft_packet *packet, raft_time wait,
                          uint64_t dice)
{
    struct carried *carried = context;
    assert_int_equal(packet->to, 3);
    assert_true((wait == 0) != (dice == 0));
    carried->delayed += wait == 20 * MS;
    carried->damaged += dice != 0;
}

static void a_simulated_network_makes_all_links_bad(void **state)
{
    struct fixture *fixture = *state;
    struct carried carried = {0};
    struct raft_link quality = {.quality = {[RAFT_LINK_DELAY] = 20 * MS}};
    const struct raft_comms_fault_options options = {.self = 1,
                                                     .faults = &fixture->faults,
                                                     .now = &fixture->now,
                                                     .quality = &quality,
                                                     .draw = draw_middle,
                                                     .carry = count_carried,
                                                     .context = &carried};
    raft_comms_destroy(&fixture->comms);
    fixture->comms = raft_comms_fault_create(&fixture->wire, &options);
    send_to(fixture, 3);
    assert_int_equal(carried.delayed, 1);
    quality = (struct raft_link){.quality = {[RAFT_LINK_CORRUPT] = RAFT_LINK_SHARE_MAX}};
    send_to(fixture, 3);
    assert_int_equal(carried.damaged, 1);
    quality = (struct raft_link){.quality = {[RAFT_LINK_LOSS] = RAFT_LINK_SHARE_MAX}};
    send_to(fixture, 3);
    assert_int_equal(fixture->count, 0);
    quality = (struct raft_link){.quality = {0}};
    send_to(fixture, 3);
    assert_int_equal(fixture->count, 1);
}

#define WITH(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(without_a_bad_link_nothing_is_delayed),
        WITH(a_share_of_datagrams_is_lost_and_counted),
        WITH(a_loss_of_all_or_none_is_exact),
        WITH(equal_seeds_give_equal_results),
        WITH(duplicated_datagrams_are_sent_twice),
        WITH(some_copies_of_the_lines_of_a_program_come_late),
        WITH(a_delay_is_exact),
        WITH(jitter_spreads_around_the_delay),
        WITH(no_datagram_is_sent_too_early),
        WITH(a_later_datagram_overtakes),
        WITH(a_reordered_datagram_is_sent_after_a_limit),
        WITH(an_earlier_datagram_does_not_overtake),
        WITH(corrupted_datagrams_have_flipped_bits),
        WITH(the_queue_is_bounded),
        WITH(a_healed_link_sends_what_it_delayed),
        WITH(clients_have_no_links),
        WITH(a_simulated_network_makes_all_links_bad),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
