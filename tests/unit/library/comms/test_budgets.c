/* SPDX-License-Identifier: MIT
 *
 * Small stores with a limit of places or bytes: each is filled exactly, refuses one more, and is
 * emptied and filled again.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "comms/address_list.h"
#include "comms/delayed.h"
#include "node/metadata.h"
#include "node/proposals.h"
#include "node/snapshot/download.h"

enum { ROUNDS = 3 };

static uint8_t buffer[RAFT_PACKET_BYTES_MAX];

static void delayed_datagrams(void **state)
{
    static const size_t sizes[] = {1, 1 << 20};
    struct raft_delayed *delayed = test_calloc(1, sizeof *delayed);
    (void)state;
    for (size_t round = 0; round < 2 * ROUNDS; round++) {
        const struct raft_span datagram = {buffer, sizes[round % 2]};
        size_t count = round % 2 == 0 ? RAFT_DELAYED_MAX : RAFT_DELAYED_BYTES_MAX / datagram.bytes;
        struct raft_delayed_item item = {.to = 2};
        for (size_t i = 0; i < count; i++) {
            item.due = 1 + i * 5 % count;
            item.waits_for_next = i == 3;
            assert_true(raft_delayed_push(delayed, &item, datagram));
        }
        assert_false(raft_delayed_push(delayed, &item, (struct raft_span){buffer, 1}));
        assert_true(raft_delayed_is_waiting(delayed, 2) && !raft_delayed_is_waiting(delayed, 3));
        for (raft_time now = 1; now <= count; now++) {
            assert_int_equal(raft_delayed_due(delayed), now);
            assert_false(raft_delayed_pop(delayed, now - 1, &item, buffer));
            assert_true(raft_delayed_pop(delayed, now, &item, buffer));
        }
        assert_false(raft_delayed_is_waiting(delayed, 2));
    }
    raft_delayed_finish(delayed);
    test_free(delayed);
}

static void gathered_commands(void **state)
{
    enum { ROOM = RAFT_PROPOSALS_BYTES_MAX - RAFT_SESSION_NAME_BYTES };
    const struct raft_pending pending = {.index = 0};
    struct raft_proposals proposals = {.count = 0};
    (void)state;
    for (size_t i = 0; i < RAFT_PROPOSALS_MAX; i++) {
        size_t left = ROOM - i * (RAFT_SESSION_NAME_BYTES + 1);
        assert_true(raft_proposals_has_room(&proposals, left));
        assert_false(raft_proposals_has_room(&proposals, left + 1));
        raft_proposals_add(&proposals, &pending, (struct raft_span){buffer, 1});
    }
    assert_false(raft_proposals_has_room(&proposals, 0));
    raft_proposals_finish(&proposals);
}

/* The requests are answered in one round, and lost in the next. */
static void requests_for_parts_of_an_image(void **state)
{
    struct raft_download pieces;
    uint64_t offset;
    (void)state;
    raft_download_init(&pieces, (ROUNDS + 1) * RAFT_DOWNLOAD_REQUESTS_MAX * RAFT_DOWNLOAD_UNIT);
    for (uint64_t round = 0; round < 2 * ROUNDS; round++) {
        uint64_t first = raft_download_done(&pieces);
        for (uint64_t i = 0; i <= RAFT_DOWNLOAD_REQUESTS_MAX; i++) {
            assert_int_equal(raft_download_request(&pieces, RAFT_DOWNLOAD_UNIT, 1 + round, &offset),
                             i < RAFT_DOWNLOAD_REQUESTS_MAX ? RAFT_DOWNLOAD_UNIT : 0);
        }
        for (uint64_t i = 0; round % 2 == 0 && i < RAFT_DOWNLOAD_REQUESTS_MAX; i++) {
            assert_true(raft_download_take(&pieces, first + i * RAFT_DOWNLOAD_UNIT));
        }
        assert_int_equal(raft_download_expire(&pieces, 1 + round, 0),
                         round % 2 * RAFT_DOWNLOAD_REQUESTS_MAX);
        assert_int_equal(pieces.in_flight, 0);
    }
    raft_download_finish(&pieces);
}

static uint8_t read_note(const struct raft_metadata_list *notes, raft_index index)
{
    const struct raft_span note = raft_metadata_list_at(notes, index);
    return note.bytes > 0 ? *(const uint8_t *)note.data : 0;
}

/* Each tenth entry is a configuration. The one before the newest one is applied. */
static void notes_of_configurations(void **state)
{
    struct raft_metadata_list notes = {.count = 0};
    (void)state;
    raft_metadata_list_add(&notes, 10, (struct raft_span){&(uint8_t){1}, 1});
    for (uint8_t i = 2; i < 100; i++) {
        raft_metadata_list_add(&notes, 10U * i, (struct raft_span){&(uint8_t){0}, 1});
        raft_metadata_list_truncate(&notes, 10U * i);
        assert_int_equal(read_note(&notes, UINT64_MAX), i - 1);
        raft_metadata_list_add(&notes, 10U * i, (struct raft_span){&i, 1});
        raft_metadata_list_trim(&notes, 10U * i - 10);
        assert_int_equal(notes.count, 2);
        assert_int_equal(read_note(&notes, 10U * i - 11), 0);
        assert_int_equal(read_note(&notes, 10U * i - 1), i - 1);
        assert_int_equal(read_note(&notes, 10U * i), i);
    }
    raft_metadata_list_finish(&notes);
}

static void addresses_of_all_nodes(void **state)
{
    struct raft_node_address places[RAFT_NODES_MAX + 1], read[RAFT_NODES_MAX + 1];
    (void)state;
    memset(places, 0, sizeof places);
    for (raft_id i = 0; i < RAFT_NODES_MAX; i++) {
        places[i].id = UINT32_MAX - i;
        places[i].address.v6 = (struct sockaddr_in6){
            .sin6_family = AF_INET6, .sin6_port = (uint16_t)(1 + i), .sin6_addr.s6_addr[15] = 1};
    }
    size_t bytes = raft_address_list_write(places, RAFT_NODES_MAX, buffer);
    assert_int_equal(bytes, RAFT_ADDRESS_LIST_BYTES_MAX);
    assert_int_equal(raft_address_list_read((struct raft_span){buffer, bytes}, read),
                     RAFT_NODES_MAX);
    assert_int_equal(read[RAFT_NODES_MAX - 1].id, places[RAFT_NODES_MAX - 1].id);
    assert_memory_equal(&read[9].address.v6, &places[9].address.v6, sizeof read->address.v6);
    assert_int_equal(raft_address_list_read((struct raft_span){buffer, bytes - 1}, read), 0);
    bytes += raft_address_list_write(places, 1, buffer + bytes);
    assert_int_equal(raft_address_list_read((struct raft_span){buffer, bytes}, read), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(delayed_datagrams),
        cmocka_unit_test(gathered_commands),
        cmocka_unit_test(requests_for_parts_of_an_image),
        cmocka_unit_test(notes_of_configurations),
        cmocka_unit_test(addresses_of_all_nodes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
