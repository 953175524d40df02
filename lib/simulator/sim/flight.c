/* SPDX-License-Identifier: MIT
 *
 * Lists, delivers, copies, loses and delays single packets in the event queue, and describes the
 * next event as text (sim.h).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/apps.h"
#include "base/text.h"
#include "gate/gate.h"
#include "gate/wording.h"
#include "sim/internal.h"

static void fill_flight(const struct raft_sim_datagram *datagram, raft_time at,
                        struct raft_sim_flight *flight);
static void describe_event(const struct raft_sim_event *event, char *text, size_t bytes);
static void describe_arrival(const struct raft_sim_datagram *datagram, char *text, size_t bytes);
static size_t find_event(const struct raft_sim *sim, uint64_t number);

uint32_t raft_sim_flights(const struct raft_sim *sim, struct raft_sim_flight *list, uint32_t max)
{
    uint32_t count = 0;
    for (size_t i = 0; i < sim->queue.count && count < max; i++) {
        const struct raft_sim_event *event = raft_sim_queue_at(&sim->queue, i);
        if (event->kind == RAFT_SIM_EVENT_DATAGRAM) {
            fill_flight(event->datagram, event->at, &list[count++]);
        }
    }
    return count;
}

/* Delivers or loses a packet now, or delivers a copy of it. Returns false if it cannot. */
bool raft_sim_flight_fate(struct raft_sim *sim, uint64_t number, enum raft_sim_fate fate)
{
    size_t place = find_event(sim, number);
    struct raft_sim_event event;
    if (raft_sim_failure(sim) != nullptr || place == SIZE_MAX) {
        return false;
    }

    raft_sim_hash_add(sim, number);
    if (fate == RAFT_SIM_COPY) {
        event.datagram = raft_sim_datagram_copy(raft_sim_queue_at(&sim->queue, place)->datagram);
        event.datagram->number = ++sim->datagrams;
    } else {
        raft_sim_queue_take(&sim->queue, place, &event);
    }

    if (fate == RAFT_SIM_LOSE) {
        struct raft_sim_flight lost;
        fill_flight(event.datagram, 0, &lost);
        raft_sim_trace(sim, RAFT_SIM_WORLD, lost.from, "lost: %s", lost.text);
        free(event.datagram);
    } else {
        raft_sim_deliver(sim, event.datagram);
    }

    return true;
}

bool raft_sim_flight_delay(struct raft_sim *sim, uint64_t number, raft_time at)
{
    size_t place = find_event(sim, number);
    struct raft_sim_event event;
    if (place != SIZE_MAX) {
        raft_sim_hash_add(sim, number);
        raft_sim_queue_take(&sim->queue, place, &event);
        event.at = at;
        raft_sim_queue_push(&sim->queue, &event);
    }
    return place != SIZE_MAX;
}

/* The clients of a seed write binary values, of which only the size tells a reader anything. */
static void abridge_binary_value(struct raft_span command, struct raft_sim_flight *flight)
{
    struct raft_app_words words;
    if (!raft_app_describe(command, &words) || words.count != 2) {
        return;
    }

    struct raft_span value = words.arguments[1];
    if (value.bytes > 0 && memchr(value.data, 0, value.bytes) != nullptr) {
        char key[RAFT_GATE_TEXT / 4];
        raft_text_escape(words.arguments[0], key, sizeof key);
        flight->text[flight->content_at] = '\0';
        raft_text_append(flight->text, sizeof flight->text, "%s %s (%zu bytes)", words.verb, key,
                         value.bytes);
    }
}

static void fill_flight(const struct raft_sim_datagram *datagram, raft_time at,
                        struct raft_sim_flight *flight)
{
    struct raft_packet packet;
    *flight = (struct raft_sim_flight){.number = datagram->number,
                                       .from = datagram->header.from,
                                       .to = datagram->header.to,
                                       .at = at};

    if (raft_sim_datagram_unpack(datagram, &packet, nullptr)) {
        flight->type = raft_sim_packet_message(&packet) != nullptr ? raft_gate_type(&packet) : 0;
        if (packet.kind == RAFT_PACKET_MESSAGE || packet.kind == RAFT_PACKET_LINE) {
            flight->raft = packet.kind == RAFT_PACKET_LINE ? packet.line.meaning : packet.message;
        }
        flight->content_at = raft_gate_describe(&packet, true, flight->text, sizeof flight->text);
        if (packet.kind == RAFT_PACKET_REQUEST) {
            abridge_binary_value(packet.request.command, flight);
        }
    } else {
        (void)snprintf(flight->text, sizeof flight->text, "a damaged packet");
    }
}

/* Returns the index in the event queue of the packet with this number; SIZE_MAX = none. */
static size_t find_event(const struct raft_sim *sim, uint64_t number)
{
    for (size_t i = 0; i < sim->queue.count; i++) {
        const struct raft_sim_event *event = raft_sim_queue_at(&sim->queue, i);
        if (event->kind == RAFT_SIM_EVENT_DATAGRAM && event->datagram->number == number) {
            return i;
        }
    }
    return SIZE_MAX;
}

void raft_sim_due_text(struct raft_sim *sim, char *text, size_t bytes)
{
    raft_time due = raft_sim_due(sim);
    const struct raft_sim_event *event = raft_sim_queue_at(&sim->queue, 0);
    (void)snprintf(text, bytes, "nothing");

    if (due == UINT64_MAX) {
        return;
    }

    /* An event of the queue comes before a timer of the same time, as in raft_sim_step(). */
    if (event != nullptr && event->at <= due) {
        describe_event(event, text, bytes);
        return;
    }

    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        if (sim->processes[i].due <= due) {
            (void)snprintf(text, bytes, "n%u: its timer fires", i + 1);
            return;
        }
    }
}

static void describe_event(const struct raft_sim_event *event, char *text, size_t bytes)
{
    switch (event->kind) {
    case RAFT_SIM_EVENT_DATAGRAM:
        describe_arrival(event->datagram, text, bytes);
        break;
    case RAFT_SIM_EVENT_DISK:
        (void)snprintf(text, bytes, "n%u: its disk has finished", event->number);
        break;
    case RAFT_SIM_EVENT_REFUSAL:
        (void)snprintf(text, bytes, "n%u: the port of n%u has refused a packet", event->number,
                       event->peer);
        break;
    case RAFT_SIM_EVENT_DISCONNECT:
        (void)snprintf(text, bytes, "n%u: its connection to n%u ends", event->number, event->peer);
        break;
    case RAFT_SIM_EVENT_RELEASE:
        (void)snprintf(text, bytes, "n%u: a hold of its disk ends", event->number);
        break;
    case RAFT_SIM_EVENT_CLIENT:
        (void)snprintf(text, bytes, "client %u acts", event->number);
        break;
    case RAFT_SIM_EVENT_FAULT:
        (void)snprintf(text, bytes, "fault: %s",
                       raft_sim_fault_name((enum raft_sim_fault)event->number));
        break;
    case RAFT_SIM_EVENT_FAULT_END: /* For LEADERS this is the crash. */
        (void)snprintf(text, bytes, "n%u: %sfault %s", event->number,
                       event->ended_fault == RAFT_SIM_FAULT_LEADERS ? "" : "end of ",
                       raft_sim_fault_name((enum raft_sim_fault)event->ended_fault));
        break;
    }
}

static void describe_arrival(const struct raft_sim_datagram *datagram, char *text, size_t bytes)
{
    struct raft_packet packet;
    char content[160] = "a damaged packet";
    char receiver[16] = "a client";

    if (raft_sim_datagram_unpack(datagram, &packet, nullptr)) {
        raft_wording_packet(&packet, false, content, sizeof content);
    }
    if (datagram->header.to != 0) {
        (void)snprintf(receiver, sizeof receiver, "n%u", datagram->header.to);
    }

    (void)snprintf(text, bytes, "%s gets m%llu: %s", receiver, (unsigned long long)datagram->number,
                   content);
}
