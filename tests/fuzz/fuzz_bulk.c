/* SPDX-License-Identifier: MIT
 *
 * Large packets over a network that the input controls. The input is a list of steps of 4 bytes:
 * send a packet, deliver, lose or repeat a datagram, restart a side, let time pass, or forge a
 * datagram from bytes of the input. Afterwards the network is good. If nothing was forged, every
 * packet that arrives is one that was sent, and the last one arrives.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "comms/bulk.h"
#include "comms/fragment.h"

enum { STEP = 4, FLIGHTS = 64, PART = 16, BODY_MAX = 400, ROUNDS = 20000, TICK_US = 50000 };

struct flight {
    uint32_t to;
    struct raft_datagram_header header;
    size_t bytes;
    uint8_t body[RAFT_FRAGMENT_HEAD_BYTES + RAFT_REPORT_BYTES_MAX];
};

struct side {
    struct world *world;
    uint32_t self;
    uint64_t life;
    struct raft_bulk *bulk;
};

struct world {
    struct side sides[2];
    struct flight flights[FLIGHTS];
    uint32_t count;
    raft_time now;
    uint8_t put;      /* number of the last packet */
    uint8_t received; /* likewise */
    bool is_forged;
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

/* A full network loses datagrams. */
static void carry(void *context, const struct raft_node_address *to,
                  const struct raft_datagram_header *header, struct raft_span head,
                  struct raft_span part)
{
    const struct side *side = context;
    struct world *world = side->world;
    if (world->count == FLIGHTS) {
        return;
    }
    struct flight *flight = &world->flights[world->count++];
    *flight =
        (struct flight){.to = to->id - 1, .header = *header, .bytes = head.bytes + part.bytes};
    flight->header.incarnation = side->life;
    ASSERT(flight->bytes <= sizeof flight->body);
    (void)raft_bytes_put_span(raft_bytes_put_span(flight->body, head), part);
}

static void open_side(struct world *world, uint32_t self)
{
    struct side *side = &world->sides[self];
    side->world = world;
    side->self = self;
    side->life++;
    const struct raft_bulk_options options = {
        .context = side, .seed = (uint32_t)side->life * 1000, .send = carry};
    raft_bulk_destroy(&side->bulk);
    side->bulk = raft_bulk_create(&options);
    ASSERT(side->bulk != nullptr);
    raft_bulk_run(side->bulk, world->now);
}

static void put_packet(struct world *world, uint16_t luck)
{
    const struct raft_node_address to = {.id = 2};
    uint8_t body[BODY_MAX];
    memset(body, ++world->put, sizeof body);
    const struct raft_bulk_packet packet = {.header = {.type = RAFT_PACKET_CHUNK},
                                            .body = {body, 1 + luck % BODY_MAX},
                                            .part_bytes = PART};
    (void)raft_bulk_put(world->sides[0].bulk, &to, &packet);
}

static void check_packet(struct world *world, struct raft_span body)
{
    const uint8_t *bytes = body.data;
    ASSERT(body.bytes <= RAFT_PACKET_BYTES_MAX);
    for (size_t i = 0; i < body.bytes && !world->is_forged; i++) {
        ASSERT(bytes[i] == bytes[0] && body.bytes <= BODY_MAX);
    }
    world->received = bytes[0];
}

static void deliver(struct world *world, uint32_t place, bool stays)
{
    struct flight flight = world->flights[place];
    struct side *side = &world->sides[flight.to];
    const struct raft_node_address from = {.id = 2 - flight.to};
    struct raft_span body = {flight.body, flight.bytes};
    if (!stays) {
        world->count--;
        memmove(&world->flights[place], &world->flights[place + 1],
                (world->count - place) * sizeof flight);
    }
    if (flight.header.type == RAFT_DATAGRAM_REPORT) {
        raft_bulk_report(side->bulk, &from, body);
    } else if (flight.header.fragments == 1 ||
               raft_bulk_take(side->bulk, &from, &flight.header, &body) == RAFT_BULK_WHOLE) {
        check_packet(world, body);
    }
    raft_bulk_answer(side->bulk);
}

/* A datagram of a sender that has the key but follows no rule. */
static void forge(struct world *world, const uint8_t *data, size_t bytes)
{
    if (world->count == FLIGHTS || bytes < 1) {
        return;
    }
    struct flight *flight = &world->flights[world->count++];
    *flight = (struct flight){.to = data[0] & 1};
    flight->header.type = data[0] & 2 ? RAFT_DATAGRAM_REPORT : RAFT_PACKET_CHUNK;
    flight->header.incarnation = data[0] >> 2 & 3;
    flight->header.fragment = data[0] >> 4;
    flight->header.fragments = (uint16_t)(2 + (bytes > 1 ? data[1] : 0));
    flight->bytes = bytes < sizeof flight->body ? bytes : sizeof flight->body;
    memcpy(flight->body, data, flight->bytes);
    world->is_forged = true;
}

static void pass_time(struct world *world, raft_time us)
{
    world->now += us;
    raft_bulk_run(world->sides[0].bulk, world->now);
    raft_bulk_run(world->sides[1].bulk, world->now);
}

static void run_step(struct world *world, const uint8_t *data, size_t left)
{
    uint16_t luck = (uint16_t)raft_bytes_get(data + 2, 2);
    uint32_t place = world->count > 0 ? data[1] % world->count : 0;
    switch (data[0] % 8) {
    case 0:
        put_packet(world, luck);
        break;
    case 1:
        pass_time(world, (raft_time)luck * 100);
        break;
    case 2:
        open_side(world, luck & 1);
        break;
    case 3:
        forge(world, data + 1, left - 1);
        break;
    case 4:
        world->count = place;
        break;
    default:
        if (world->count > 0) {
            deliver(world, place, data[0] % 8 == 5);
        }
        break;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct world world = {.now = 1};
    open_side(&world, 0);
    open_side(&world, 1);
    for (size_t at = 0; at + STEP <= bytes; at += STEP) {
        run_step(&world, data + at, bytes - at);
    }
    put_packet(&world, BODY_MAX - 1);
    for (int i = 0; i < ROUNDS && raft_bulk_due(world.sides[0].bulk) != UINT64_MAX; i++) {
        if (world.count > 0) {
            deliver(&world, 0, false);
        } else {
            pass_time(&world, TICK_US);
        }
    }
    ASSERT(world.is_forged || world.received == world.put);
    raft_bulk_destroy(&world.sides[0].bulk);
    raft_bulk_destroy(&world.sides[1].bulk);
    return 0;
}
