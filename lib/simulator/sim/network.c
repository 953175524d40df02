/* SPDX-License-Identifier: MIT
 *
 * The simulated network. A packet first passes comms_fault, which cuts links and makes them bad.
 * Then raft_sim_network_post() encodes it, applies the holds, losses and delays of its link, and
 * puts it into the event queue. raft_sim_network_arrive() gives it to a node, or to a client
 * if the id is 0. A held packet stays in the queue with the time RAFT_SIM_NEVER.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "comms/datagram.h"
#include "sim/hints.h"
#include "sim/internal.h"

enum {
    HASHED_BYTES = 96,
    OVERHEAD_BYTES = 100 /* of a packet of our Raft on the wire, besides its body */
};
static const struct raft_address no_address;

static void transmit(struct raft_sim *sim, struct raft_sim_datagram *datagram, size_t bytes,
                     raft_time extra_delay);
static void replay_old(struct raft_sim *sim, const struct raft_sim_datagram *datagram);
static bool wait_for_link(struct raft_sim *sim, const struct raft_sim_datagram *datagram,
                          size_t bytes, raft_time *wait);
static raft_time draw_delay(struct raft_sim *sim, const struct raft_sim_datagram *datagram);
static uint64_t hash_head(const struct raft_sim_datagram *datagram);
static struct raft_sim_link *find_link(struct raft_sim *sim, raft_id from, raft_id to);
static bool use_planned_loss(struct raft_sim *sim, const struct raft_sim_datagram *datagram);
static bool is_held(struct raft_sim *sim, const struct raft_sim_datagram *datagram);
static size_t find_held(const struct raft_sim *sim, raft_id from, raft_id to, uint32_t nth);
static void trace_datagram(struct raft_sim *sim, raft_id id, const char *verb,
                           const struct raft_sim_datagram *datagram);
static void damage(struct raft_sim *sim, const struct raft_packet *packet, uint64_t damage_seed);
static void push_datagram(struct raft_sim *sim, struct raft_sim_datagram *datagram, raft_time at);

/* Returns false if the process is dead or lacks the address. Also counts the packet as a step
 * towards a crash that raft_sim_crash_in() has planned. */
static bool can_send(struct raft_sim_process *process, const struct raft_packet *packet)
{
    if (!raft_sim_process_count_effect(process)) {
        return false;
    }

    bool is_known = packet->to == 0 || raft_sim_addresses_has(process, packet->to);
    if (!is_known && packet->kind == RAFT_PACKET_MESSAGE) {
        raft_sim_trace_message(process->sim, process->id, "has no address for", false,
                               &packet->message);
    }
    return is_known;
}

/* Receives what a node sends through its memory comms. */
void raft_sim_network_send(void *context, const struct raft_packet *packet,
                           const struct raft_address *address)
{
    struct raft_sim_process *process = context;
    if (can_send(process, packet)) {
        raft_sim_network_post(process->sim, packet, address != nullptr ? address : &no_address, 0);
    }
}

/* Receives what a bad link delays or damages. */
void raft_sim_network_carry(void *context, const struct raft_packet *packet, raft_time wait,
                            uint64_t damage_seed)
{
    struct raft_sim_process *process = context;
    if (!can_send(process, packet)) {
        return;
    }
    if (damage_seed != 0) { /* It chooses the bits to flip; 0 = the packet is only delayed. */
        damage(process->sim, packet, damage_seed);
    } else {
        raft_sim_network_post(process->sim, packet, &no_address, wait);
    }
}

void raft_sim_network_post(struct raft_sim *sim, const struct raft_packet *packet,
                           const struct raft_address *address, raft_time extra_delay)
{
    struct raft_sim_datagram *datagram = raft_sim_datagram_pack(packet, address);

    sim->counts.packets++;
    sim->counts.bytes += datagram->bytes;
    if (packet->kind == RAFT_PACKET_CHUNK) {
        sim->counts.chunks += datagram->bytes;
    }
    raft_sim_hash_add(sim, hash_head(datagram));

    if (use_planned_loss(sim, datagram)) {
        free(datagram);
        return;
    }

    if (is_held(sim, datagram)) {
        trace_datagram(sim, datagram->header.from, "held", datagram);
        push_datagram(sim, datagram, RAFT_SIM_NEVER);
        return;
    }

    size_t bytes = packet->kind == RAFT_PACKET_LINE ? packet->line.text.bytes - sim->line_head_bytes
                                                    : datagram->bytes + OVERHEAD_BYTES;
    transmit(sim, datagram, bytes, extra_delay);
}

void raft_sim_network_arrive(struct raft_sim *sim, struct raft_sim_datagram *datagram)
{
    static struct raft_entry entries[RAFT_PACKET_ENTRIES_MAX];
    struct raft_packet packet;
    bool good = raft_sim_datagram_unpack(datagram, &packet, entries);
    raft_sim_hash_add(sim, datagram->header.id);
    raft_sim_hints_note_packet(sim, &datagram->header);

    if (!good && sim->options.forged) {
        raft_sim_hash_add(sim, 0); /* A forged packet that cannot be decoded is dropped. */
    } else if (!good) {
        raft_audit_fail(sim->audit, "wire: cannot decode a packet from n%u", packet.from);
    } else if (packet.to == 0) {
        uint32_t client;
        memcpy(&client, datagram->address.data, sizeof client);
        raft_sim_client_reply(sim, client, packet.from, &packet.reply);
    } else if (raft_sim_process(sim, packet.to)->paused) {
        struct raft_sim_process *process = raft_sim_process(sim, packet.to);

        /* As in a real socket, packets wait for a paused process, and are lost if its buffer is
         * full. */
        if (process->inbox_count < RAFT_SIM_INBOX) {
            process->inbox[process->inbox_count++] = datagram;
            return;
        }
    } else if (raft_sim_node(sim, packet.to) != nullptr &&
               raft_sim_addresses_hear(raft_sim_process(sim, packet.to), packet.from)) {
        raft_sim_process(sim, packet.to)->delivery = ++sim->deliveries;
        raft_comms_memory_deliver(raft_sim_process(sim, packet.to)->wire, &packet,
                                  &datagram->address);
    }

    free(datagram);
}

void raft_sim_network_empty_inbox(struct raft_sim_process *process, bool arrives)
{
    for (uint32_t i = 0; i < process->inbox_count; i++) {
        if (arrives) {
            push_datagram(process->sim, process->inbox[i], process->sim->now);
        } else {
            free(process->inbox[i]);
        }
    }
    process->inbox_count = 0;
}

void raft_sim_link_clog(struct raft_sim *sim, raft_id from, raft_id to, raft_time until)
{
    find_link(sim, from, to)->clog = until;
}

void raft_sim_link_delay(struct raft_sim *sim, raft_id from, raft_id to, raft_time delay)
{
    find_link(sim, from, to)->delay = delay;
}

void raft_sim_link_hold(struct raft_sim *sim, raft_id from, raft_id to, enum raft_message_type type)
{
    find_link(sim, from, to)->hold |= 1U << type;
}

void raft_sim_link_release(struct raft_sim *sim, raft_id from, raft_id to)
{
    find_link(sim, from, to)->hold = 0;
    while (raft_sim_link_nth(sim, from, to, 1, RAFT_SIM_DELIVER)) {
        /* Delivers the oldest held packet, until none is left. */
    }
}

bool raft_sim_link_nth(struct raft_sim *sim, raft_id from, raft_id to, uint32_t nth,
                       enum raft_sim_fate fate)
{
    size_t place = find_held(sim, from, to, nth);
    struct raft_sim_event event;
    if (place == SIZE_MAX) {
        return false;
    }

    if (fate == RAFT_SIM_COPY) {
        const struct raft_sim_event *held = raft_sim_queue_at(&sim->queue, place);
        push_datagram(sim, raft_sim_datagram_copy(held->datagram), sim->now);
        return true;
    }

    raft_sim_queue_take(&sim->queue, place, &event);
    if (fate == RAFT_SIM_DELIVER) {
        push_datagram(sim, event.datagram, sim->now);
    } else {
        trace_datagram(sim, from, "lost", event.datagram);
        free(event.datagram);
    }
    return true;
}

/* Returns the place of the nth held packet of a link in the queue; SIZE_MAX = there are fewer. */
static size_t find_held(const struct raft_sim *sim, raft_id from, raft_id to, uint32_t nth)
{
    for (size_t place = 0; place < sim->queue.count; place++) {
        const struct raft_sim_event *event = raft_sim_queue_at(&sim->queue, place);
        if (event->at == RAFT_SIM_NEVER && event->datagram->header.from == from &&
            event->datagram->header.to == to && --nth == 0) {
            return place;
        }
    }
    return SIZE_MAX;
}

void raft_sim_link_lose(struct raft_sim *sim, raft_id from, raft_id to, enum raft_message_type type,
                        uint32_t count)
{
    struct raft_sim_link *link = find_link(sim, from, to);
    link->lose[type] = count;
    if (count > 0) {
        link->lose_plans[type] = raft_sim_plans_add(sim->plans, RAFT_SIM_PLAN_DROP);
    }
}

void raft_sim_inject(struct raft_sim *sim, const struct raft_packet *packet)
{
    push_datagram(sim, raft_sim_datagram_pack(packet, &no_address), sim->now);
}

/* The first bytes are enough: payloads enter the hash when they are appended to a log. */
static uint64_t hash_head(const struct raft_sim_datagram *datagram)
{
    uint64_t link = (uint64_t)datagram->header.from << 32 | datagram->header.to;
    return raft_hash_words(link ^ (uint64_t)datagram->bytes << 16, datagram->body,
                           datagram->bytes < HASHED_BYTES ? datagram->bytes : HASHED_BYTES);
}

static struct raft_sim_link *find_link(struct raft_sim *sim, raft_id from, raft_id to)
{
    ASSERT(from <= sim->options.nodes && to <= sim->options.nodes);
    return &sim->links[(size_t)from * (sim->options.nodes + 1) + to];
}

/* Returns the type of the Raft message; 0 = it has none, as in client traffic. */
static unsigned type_of(const struct raft_sim_datagram *datagram)
{
    const struct raft_message *message = raft_sim_packet_message(&datagram->header);
    return message != nullptr ? message->type : 0;
}

static uint32_t stream_of(const struct raft_sim_datagram *datagram)
{
    return raft_sim_stream(RAFT_SIM_STREAM_NETWORK, datagram->header.from);
}

/* Uses up one loss that raft_sim_link_lose() has planned for this link, if there is one. lose[0]
 * counts losses of any type. */
static bool use_planned_loss(struct raft_sim *sim, const struct raft_sim_datagram *datagram)
{
    struct raft_sim_link *link = find_link(sim, datagram->header.from, datagram->header.to);
    size_t rule = link->lose[type_of(datagram)] > 0 ? type_of(datagram) : 0;
    if (link->lose[rule] == 0) {
        return false;
    }

    link->lose[rule]--;
    raft_sim_plans_note_effect(sim->plans, link->lose_plans[rule]);
    trace_datagram(sim, datagram->header.from, "lost", datagram);
    return true;
}

static bool is_held(struct raft_sim *sim, const struct raft_sim_datagram *datagram)
{
    const struct raft_sim_link *link = find_link(sim, datagram->header.from, datagram->header.to);
    return (link->hold & (1U | 1U << type_of(datagram))) != 0; /* Bit 0 holds all types. */
}

static void trace_datagram(struct raft_sim *sim, raft_id id, const char *verb,
                           const struct raft_sim_datagram *datagram)
{
    struct raft_packet packet;
    if (raft_sim_datagram_unpack(datagram, &packet, nullptr) &&
        raft_sim_packet_message(&packet) != nullptr) {
        raft_sim_trace_message(sim, id, verb, false, raft_sim_packet_message(&packet));
    }
}

/* Schedules the arrival. Also loses large packets and replays old ones: comms_fault cannot do that,
 * because it knows neither sizes nor restarts. */
static void transmit(struct raft_sim *sim, struct raft_sim_datagram *datagram, size_t bytes,
                     raft_time extra_delay)
{
    const struct raft_sim_options *options = &sim->options;
    bool large = options->mtu_bytes > 0 && datagram->bytes > options->mtu_bytes;
    raft_time queued = 0;

    if ((large && raft_sim_chance(sim, stream_of(datagram), options->mtu_permille)) ||
        !wait_for_link(sim, datagram, bytes, &queued)) {
        trace_datagram(sim, datagram->header.from, "lost", datagram);
        free(datagram);
        return;
    }

    if (raft_sim_chance(sim, stream_of(datagram), options->stale_permille)) {
        replay_old(sim, datagram);
    }

    push_datagram(sim, datagram, sim->now + extra_delay + queued + draw_delay(sim, datagram));
}

struct raft_link raft_sim_link_quality(const struct raft_sim *sim, raft_id from, raft_id to)
{
    struct raft_link link;
    (void)raft_topology_link(&sim->topology, &sim->faults, sim->now, from, to, &link); /* or 0 */

    /* The world's rate is in bytes per millisecond. */
    const struct raft_link world = {.quality[RAFT_LINK_BANDWIDTH] =
                                        (uint32_t)sim->options.rate * (8000 / RAFT_LINK_RATE_STEP)};
    raft_link_combine(&link, &world);
    return link;
}

/* A link with a bandwidth sends one packet after the other. Returns false if too many wait. */
static bool wait_for_link(struct raft_sim *sim, const struct raft_sim_datagram *datagram,
                          size_t bytes, raft_time *wait)
{
    raft_id from = datagram->header.from;
    raft_id to = datagram->header.to;
    bool may_be_thin =
        sim->options.rate != 0 || sim->faults.shaping != 0 || sim->topology.count > 0;
    if (!may_be_thin || from == 0 || to == 0 || bytes == 0) {
        return true;
    }

    const struct raft_link link = raft_sim_link_quality(sim, from, to);
    return raft_link_queue_datagram(&find_link(sim, from, to)->queue, &link, sim->now, bytes, wait);
}

/* Flips bits in a real datagram and checks that a receiver would reject it. Delivers nothing. */
static void damage(struct raft_sim *sim, const struct raft_packet *packet, uint64_t damage_seed)
{
    static uint8_t wire[RAFT_PACKET_BYTES_MAX];
    static struct raft_entry entries[RAFT_PACKET_ENTRIES_MAX];
    const struct raft_serializer *serializer = raft_serializer_msgpack();
    struct raft_datagram_header header;
    struct raft_packet damaged;

    size_t bytes = raft_datagram_encode(serializer, 1, packet, wire, sizeof wire);
    struct raft_span span = {wire, bytes};
    ASSERT(bytes > 0);

    uint64_t first_bit = (damage_seed >> 8) % (8 * bytes);
    uint64_t flips = 1 + (damage_seed & UINT8_MAX) % RAFT_DATAGRAM_FLIPS_MAX;
    raft_datagram_damage(wire, bytes, first_bit, flips);

    if (raft_datagram_open(span, &header) == RAFT_DROP_NONE &&
        raft_datagram_decode(serializer, span, &header, &damaged, entries) == RAFT_DROP_NONE) {
        raft_audit_fail(sim->audit, "wire: a corrupted packet was not detected");
    }

    if (packet->kind == RAFT_PACKET_MESSAGE) {
        raft_sim_trace_message(sim, packet->from, "damaged", false, &packet->message);
    }
    raft_sim_hash_add(sim, damage_seed);
}

/* Stores a copy at a random place of the archive, and sends the packet that was there again. That
 * packet may be from before a restart. */
static void replay_old(struct raft_sim *sim, const struct raft_sim_datagram *datagram)
{
    uint64_t place = raft_sim_below(sim, stream_of(datagram), RAFT_SIM_ARCHIVE);
    struct raft_sim_datagram *old = sim->archive[place];
    sim->archive[place] = raft_sim_datagram_copy(datagram);
    if (old != nullptr) {
        push_datagram(sim, old, sim->now + draw_delay(sim, old));
    }
}

/* Draws the delay of a packet. On a clogged link the delay lasts at least until the clog ends. */
static raft_time draw_delay(struct raft_sim *sim, const struct raft_sim_datagram *datagram)
{
    const struct raft_sim_link *link = find_link(sim, datagram->header.from, datagram->header.to);
    raft_time delay = link->delay;
    if (delay == 0) {
        delay =
            raft_sim_draw(sim, stream_of(datagram), sim->options.delay_min, sim->options.delay_max);
    }

    if (link->clog > sim->now + delay) {
        delay = link->clog - sim->now;
    }
    return delay;
}

static void push_datagram(struct raft_sim *sim, struct raft_sim_datagram *datagram, raft_time at)
{
    /* A packet keeps its number when it is held and released, because a story names it by that. */
    if (datagram->number == 0) {
        datagram->number = ++sim->datagrams;
    }

    struct raft_sim_event event = {.at = at, .kind = RAFT_SIM_EVENT_DATAGRAM, .datagram = datagram};
    raft_sim_queue_push(&sim->queue, &event);
}
