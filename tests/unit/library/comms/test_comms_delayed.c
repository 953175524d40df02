/* SPDX-License-Identifier: MIT
 *
 * The queue of delayed datagrams, and the adapters around it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "comms/delayed.h"
#include "faults/faults.h"

static uint8_t byte_of(uint64_t order, size_t i)
{
    return (uint8_t)(order * 31 + i);
}

/* Many sizes, added and removed in different orders: every byte is unchanged. */
static void the_memory_of_sent_datagrams_is_used_again(void **state)
{
    (void)state;
    static uint8_t bytes[RAFT_DATAGRAM_BYTES_MAX];
    struct raft_random random;
    struct raft_delayed *delayed = test_calloc(1, sizeof *delayed);
    struct raft_delayed_item item = {.to = 2};
    uint64_t out = 0;
    raft_random_seed(&random, 3);
    for (uint64_t order = 1; order <= 3000; order++) {
        size_t length = 1 + raft_random_below(&random, sizeof bytes);
        item.order = order;
        item.due = raft_random_below(&random, 1000);
        for (size_t i = 0; i < length; i++) {
            bytes[i] = byte_of(order, i);
        }
        while (!raft_delayed_push(delayed, &item, (struct raft_span){bytes, length})) {
            struct raft_delayed_item left;
            assert_true(raft_delayed_pop(delayed, UINT64_MAX, &left, bytes));
            assert_true(left.due <= raft_delayed_due(delayed));
            for (size_t i = 0; i < left.bytes; i++) {
                assert_int_equal(bytes[i], byte_of(left.order, i));
            }
            out++;
            for (size_t i = 0; i < length; i++) {
                bytes[i] = byte_of(order, i);
            }
        }
    }
    while (raft_delayed_pop(delayed, UINT64_MAX, &item, bytes)) {
        out++;
    }
    assert_int_equal(out, 3000);
    raft_delayed_finish(delayed);
    assert_int_equal(delayed->count, 0);
    test_free(delayed);
}

static void the_queue_takes_bytes_up_to_its_limit_and_again_after_it_was_emptied(void **state)
{
    static uint8_t bytes[1 << 19];
    static struct raft_delayed delayed;
    const struct raft_delayed_item item = {.to = 2, .waits_for_next = true};
    (void)state;
    for (int round = 0; round < 2; round++) {
        for (size_t i = 0; i < RAFT_DELAYED_BYTES_MAX / sizeof bytes; i++) {
            assert_true(
                raft_delayed_push(&delayed, &item, (struct raft_span){bytes, sizeof bytes}));
        }
        assert_false(raft_delayed_push(&delayed, &item, (struct raft_span){bytes, 1}));
        raft_delayed_finish(&delayed);
    }
}

static void only_datagrams_to_one_node_become_due(void **state)
{
    static const struct raft_delayed_item items[] = {
        {.due = 50, .order = 1, .to = 2, .waits_for_next = true},
        {.due = 60, .order = 2, .to = 3, .waits_for_next = true},
        {.due = 40, .order = 3, .to = 3},
        {.due = 90, .order = 4, .to = 4},
        {.due = 5, .order = 5, .to = 4}};
    static const uint64_t expected[] = {5, 2, 4};
    static struct raft_delayed delayed;
    struct raft_delayed_item item;
    uint8_t byte;
    (void)state;
    for (size_t i = 0; i < sizeof items / sizeof items[0]; i++) {
        assert_true(raft_delayed_push(&delayed, &items[i], (struct raft_span){"x", 1}));
    }
    assert_true(raft_delayed_is_waiting(&delayed, 3) && !raft_delayed_is_waiting(&delayed, 4));
    raft_delayed_overtake(&delayed, 10, 2, 1); /* Its own duplicate does not count. */
    raft_delayed_overtake(&delayed, 10, 3, 9);
    raft_delayed_shorten(&delayed, 10, 4, 0);
    for (size_t i = 0; i < 3; i++) {
        assert_true(raft_delayed_pop(&delayed, 10, &item, &byte));
        assert_int_equal(item.order, expected[i]);
    }
    assert_int_equal(raft_delayed_due(&delayed), 40);
    raft_delayed_finish(&delayed);
}

/* The adapter inside a fault adapter. */
static struct {
    unsigned sent;
    raft_time ran;
    raft_id forgotten;
} inner;

static void count_sent(void *context, const struct raft_packet *packet,
                       const struct raft_address *address)
{
    (void)context;
    (void)packet;
    (void)address;
    inner.sent++;
}

static void ignore_packet(void *context, const struct raft_packet *packet,
                          const struct raft_address *from)
{
    (void)context;
    (void)packet;
    (void)from;
}

static void note_run(struct raft_comms *comms, raft_time now)
{
    (void)comms;
    inner.ran = now;
}

static raft_time find_due(const struct raft_comms *comms)
{
    (void)comms;
    return 500;
}

static void note_forgotten(struct raft_comms *comms, raft_id id)
{
    (void)comms;
    inner.forgotten = id;
}

static void a_link_is_released_when_another_fault_takes_its_slot(void **state)
{
    static struct raft_faults faults;
    raft_time now = 100;
    const struct raft_comms_fault_options options = {
        .self = 7, .faults = &faults, .now = &now, .serializer = raft_serializer_msgpack()};
    struct raft_comms *memory = raft_comms_memory_create(7, count_sent, nullptr);
    struct raft_comms_ops ops = *memory->ops;
    struct raft_comms *comms = raft_comms_fault_create(memory, &options);
    struct raft_fault fault = {
        .kind = "link", .row = {1 << 1}, .link.quality[RAFT_LINK_DELAY] = 900};
    const struct raft_packet vote = {.kind = RAFT_PACKET_MESSAGE,
                                     .from = 7,
                                     .to = 4,
                                     .message = {.type = RAFT_MESSAGE_VOTE, .term = 1}};
    uint64_t id = 0;
    (void)state;
    ops.run = note_run;
    ops.due = find_due;
    ops.forget = note_forgotten;
    memory->ops = &ops;
    raft_faults_init(&faults);
    memcpy(faults.ids, (raft_id[]){7, 4, 9}, 3 * sizeof(raft_id));
    assert_int_equal(raft_comms_start(comms, ignore_packet, nullptr), RAFT_OK);
    assert_int_equal(raft_faults_add(&faults, &fault, false, &id), RAFT_OK);
    raft_comms_send(comms, &vote, nullptr);
    raft_comms_fault_run(comms);
    assert_true(inner.sent == 0 && inner.ran == now);
    assert_int_equal(raft_comms_fault_due(comms), 500);

    assert_int_equal(raft_faults_heal(&faults, id, 0), 1);
    fault.row[0] = 1 << 2;
    assert_int_equal(raft_faults_add(&faults, &fault, false, &id), RAFT_OK);
    raft_comms_fault_run(comms);
    assert_int_equal(inner.sent, 1);
    raft_comms_forget(comms, 9);
    assert_int_equal(inner.forgotten, 9);
    raft_comms_destroy(&comms);
}

static void an_adapter_is_refused_without_any_function_that_it_needs(void **state)
{
#define X(op) {#op, offsetof(struct raft_comms_ops, op)},
    static const struct {
        const char *name;
        size_t at;
    } rows[] = {
        X(start) X(send) X(introduce) X(forget) X(counters) X(fd) X(read) X(stop) X(destroy)
    };
#undef X
    struct raft_comms *memory = raft_comms_memory_create(7, count_sent, nullptr);
    char message[256];
    (void)state;
    assert_int_equal(raft_comms_check(memory, message, sizeof message), RAFT_OK);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_comms_ops ops = *memory->ops;
        memset((char *)&ops + rows[i].at, 0, sizeof ops.send);
        assert_int_not_equal(raft_comms_check(&(struct raft_comms){&ops}, message, sizeof message),
                             RAFT_OK);
        assert_non_null(strstr(message, rows[i].name));
    }
    assert_int_equal(raft_comms_due(memory), UINT64_MAX);
    assert_int_equal(raft_comms_change_keys(memory, &(struct raft_keys){.count = 1}), RAFT_INVALID);
    assert_int_equal(raft_comms_introduce(memory, &(struct raft_endpoint){.id = 7}), RAFT_INVALID);
    assert_int_equal(raft_comms_introduce(memory, &(struct raft_endpoint){.id = 0}), RAFT_INVALID);
    raft_comms_destroy(&memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_memory_of_sent_datagrams_is_used_again),
        cmocka_unit_test(the_queue_takes_bytes_up_to_its_limit_and_again_after_it_was_emptied),
        cmocka_unit_test(only_datagrams_to_one_node_become_due),
        cmocka_unit_test(a_link_is_released_when_another_fault_takes_its_slot),
        cmocka_unit_test(an_adapter_is_refused_without_any_function_that_it_needs),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
