/* SPDX-License-Identifier: MIT
 *
 * Queues the inputs that wait at a gate (internal.h). Each kind of input has a doubly linked list,
 * sorted by id; the last kind, RAFT_GATE_TIMER, has none. A held packet is copied into one
 * allocation together with its entries and payloads.
 */

#include <stdlib.h>
#include <string.h>

#include "gate/internal.h"

static uint32_t count_entries(const struct raft_packet *packet)
{
    bool is_append =
        packet->kind == RAFT_PACKET_MESSAGE && packet->message.type == RAFT_MESSAGE_APPEND;
    return is_append ? packet->message.append.count : 0;
}

/* Returns the bytes that a packet refers to, apart from entries; nullptr = none. */
static struct raft_span *find_payload(struct raft_packet *packet)
{
    switch (packet->kind) {
    case RAFT_PACKET_REQUEST:
        return &packet->request.command;
    case RAFT_PACKET_REPLY:
        return &packet->reply.result;
    case RAFT_PACKET_CHUNK:
        return &packet->chunk.data;
    case RAFT_PACKET_LINE:
        return &packet->line.text;
    case RAFT_PACKET_MESSAGE:
    case RAFT_PACKET_FETCH:
    case RAFT_PACKET_STATE:
    case RAFT_PACKET_HINT:
        break;
    }
    return nullptr;
}

/* Copies a packet. Returns nullptr if that needs more than bytes_max, or if there is no memory. */
static struct raft_gate_item *copy_packet(const struct raft_packet *packet,
                                          const struct raft_address *address, size_t bytes_max)
{
    struct raft_packet copy = *packet;
    const struct raft_span *payload = find_payload(&copy);
    uint32_t count = count_entries(packet);
    size_t bytes = sizeof(struct raft_gate_item) + count * sizeof(struct raft_entry) +
                   (payload != nullptr ? payload->bytes : 0);
    for (uint32_t i = 0; i < count; i++) {
        bytes += packet->message.append.entries[i].bytes;
    }

    struct raft_gate_item *item = bytes <= bytes_max ? malloc(bytes) : nullptr;
    if (item == nullptr) {
        return nullptr;
    }

    *item = (struct raft_gate_item){.bytes = bytes, .packet = copy, .address = *address};
    uint8_t *at = (uint8_t *)&item->entries[count];
    for (uint32_t i = 0; i < count; i++) {
        item->entries[i] = packet->message.append.entries[i];
        if (item->entries[i].bytes > 0) {
            memcpy(at, item->entries[i].data, item->entries[i].bytes);
            item->entries[i].data = at;
            at += item->entries[i].bytes;
        }
    }

    if (count > 0) {
        item->packet.message.append.entries = item->entries;
    }

    if (payload != nullptr && payload->bytes > 0) {
        memcpy(at, payload->data, payload->bytes);
        find_payload(&item->packet)->data = at;
    }
    return item;
}

void raft_gate_hold(struct raft_gate *gate, const struct raft_gate_item *message)
{
    struct raft_gate_item *item = nullptr;

    /* The number and the size of held messages are bounded, because the network goes on sending to
     * a frozen node. Raft tolerates the loss. */
    if (gate->queues[RAFT_GATE_OUTGOING].count + gate->queues[RAFT_GATE_MESSAGE].count <
        RAFT_GATE_HELD_MAX) {
        item = copy_packet(&message->packet, &message->address, RAFT_GATE_BYTES_MAX - gate->bytes);
    }

    if (item == nullptr) {
        gate->lost++;
        return;
    }

    item->input = message->input;
    raft_gate_put(gate, &item->input);
}

/* Whether neither the action `hold` (is_kept) nor a delay (due) keeps the input back. */
static bool is_ready(const struct raft_gate_input *input)
{
    return !input->is_kept && input->due == 0;
}

void raft_gate_put(struct raft_gate *gate, struct raft_gate_input *input)
{
    const struct raft_gate_options *options = &gate->options;
    struct raft_gate_queue *queue = &gate->queues[input->kind];

    if (input->id == 0) {
        input->id = ++gate->id;
        input->arrived = options->clock != nullptr ? options->clock(options->context) : 0;
    }

    /* An input that waits again keeps its id, and so its place in the order of arrival. */
    struct raft_gate_input *before = queue->last;
    while (before != nullptr && before->id > input->id) {
        before = before->before;
    }

    struct raft_gate_input *after = before != nullptr ? before->after : queue->first;
    input->before = before;
    input->after = after;
    /* Links both neighbours to the input, or the ends of the queue where there is none. */
    *(before != nullptr ? &before->after : &queue->first) = input;
    *(after != nullptr ? &after->before : &queue->last) = input;

    queue->count++;
    if (is_ready(input)) {
        queue->ready++;
    }
    if (input->ops == nullptr) {
        gate->bytes += ((struct raft_gate_item *)input)->bytes;
    }
    gate->held_calls += raft_gate_is_call(input);
}

void raft_gate_take(struct raft_gate *gate, struct raft_gate_input *input)
{
    struct raft_gate_queue *queue = &gate->queues[input->kind];
    struct raft_gate_input *before = input->before;
    struct raft_gate_input *after = input->after;
    *(before != nullptr ? &before->after : &queue->first) = after;
    *(after != nullptr ? &after->before : &queue->last) = before;

    queue->count--;
    if (is_ready(input)) {
        queue->ready--;
    }
    if (input->ops == nullptr) {
        gate->bytes -= ((struct raft_gate_item *)input)->bytes;
    }
    gate->held_calls -= raft_gate_is_call(input);
}

struct raft_gate_input *raft_gate_search(const struct raft_gate *gate, uint64_t id)
{
    struct raft_gate_input *input = nullptr;
    for (int kind = 0; kind < RAFT_GATE_TIMER && input == nullptr; kind++) {
        input = gate->queues[kind].first;
        while (input != nullptr && input->id != id) {
            input = input->after;
        }
    }
    return input;
}

struct raft_gate_input *raft_gate_ready(const struct raft_gate *gate, uint32_t kinds)
{
    struct raft_gate_input *input = nullptr;
    for (int kind = 0; kind < RAFT_GATE_TIMER && input == nullptr; kind++) {
        const struct raft_gate_queue *queue = &gate->queues[kind];
        bool is_wanted = (kinds >> kind & 1) != 0;
        input = is_wanted && queue->ready > 0 ? queue->first : nullptr;
        while (input != nullptr && !is_ready(input)) {
            input = input->after;
        }
    }
    return input;
}

/* Searches the kinds up to received messages. If two are due at once, the outgoing one is first. */
struct raft_gate_input *raft_gate_due(const struct raft_gate *gate)
{
    struct raft_gate_input *earliest = nullptr;
    for (int kind = 0; kind <= RAFT_GATE_MESSAGE; kind++) {
        for (struct raft_gate_input *at = gate->queues[kind].first; at != nullptr; at = at->after) {
            if (at->due != 0 && (earliest == nullptr || at->due < earliest->due)) {
                earliest = at;
            }
        }
    }
    return earliest;
}
