/* SPDX-License-Identifier: MIT
 *
 * Stands between a node and its comms: checks each message against the breakpoints, and holds it in
 * a queue while the gate is closed (the node is frozen).
 *
 * A breakpoint can also lose, double or delay a message, or "keep" it until a user delivers it. A
 * held message that is neither delayed nor kept is "ready". A new message must not overtake a ready
 * one, so it is held too while its queue has any. input.id is 0 until a message is first held, and
 * input.is_checked says that the breakpoints before it have seen it already.
 */
#include <string.h>

#include "gate/internal.h"
#include "node/kind.h"

void raft_gate_listen(struct raft_gate *gate, raft_gate_listener *listener, void *context)
{
    gate->listener = listener;
    gate->listener_context = context;
}

static void report_to_listener(const struct raft_gate *gate, const struct raft_gate_item *item,
                               const char *verb)
{
    if (gate->listener != nullptr) {
        gate->listener(gate->listener_context, &item->packet, item->input.id != 0, verb);
    }
}

static bool is_outgoing(const struct raft_gate_item *item)
{
    return item->input.kind == RAFT_GATE_OUTGOING;
}

static void check_message(struct raft_gate *gate, enum raft_point point,
                          struct raft_gate_item *item, struct raft_gate_verdict *verdict)
{
    if (raft_gate_watches(gate, point)) {
        struct raft_moment moment = {.point = point,
                                     .peer =
                                         is_outgoing(item) ? item->packet.to : item->packet.from,
                                     .type = raft_gate_type(&item->packet)};
        raft_gate_check_breaks(gate, &moment, &item->packet, verdict);
    }
}

static void check_before(struct raft_gate *gate, struct raft_gate_item *item,
                         struct raft_gate_verdict *verdict)
{
    if (is_outgoing(item)) {
        check_message(gate, RAFT_POINT_BEFORE_SEND, item, verdict);
        return;
    }

    check_message(gate, RAFT_POINT_BEFORE_PROCESS, item, verdict);
    if (item->packet.kind == RAFT_PACKET_CHUNK && !verdict->is_lost) {
        check_message(gate, RAFT_POINT_SNAPSHOT, item, verdict);
    }
}

static void transmit(struct raft_gate *gate, const struct raft_gate_item *item)
{
    if (is_outgoing(item)) {
        raft_comms_send(gate->inner_comms, &item->packet, &item->address);
    } else {
        gate->receiver(gate->receiver_context, &item->packet, &item->address);
    }
}

/* Checks the breakpoints before the message, applies their verdict, sends or delivers the message
 * unless it must wait, and checks the breakpoints after it. */
void raft_gate_pass_message(struct raft_gate *gate, const struct raft_gate_item *item)
{
    struct raft_gate_item copy = *item; /* At a hit, the host may change the packet. */

    /* A held message passes a closed gate only by a user's step. */
    struct raft_gate_verdict verdict = {.is_step = gate->is_closed && item->input.id != 0};

    if (!item->input.is_checked) {
        check_before(gate, &copy, &verdict);
    }

    if (verdict.is_lost) {
        report_to_listener(gate, &copy, "lost");
        return;
    }

    copy.input.is_checked = true;
    copy.input.is_kept = verdict.is_kept;
    copy.input.due = verdict.delay > 0 && !verdict.is_kept ? *gate->options.now + verdict.delay : 0;
    bool waits = verdict.is_stopped || verdict.is_kept || verdict.delay > 0;

    if (waits) {
        report_to_listener(gate, &copy, copy.input.due != 0 ? "delayed" : "held");
        raft_gate_hold(gate, &copy);
    } else {
        transmit(gate, &copy);
    }

    if (verdict.is_doubled && !waits && is_outgoing(&copy)) {
        transmit(gate, &copy);
    } else if (verdict.is_doubled) { /* The copy of a received message is a separate input. */
        struct raft_gate_item second = copy;
        second.input.id = 0; /* It gets its own id. */
        raft_gate_hold(gate, &second);
    }

    if (!waits) {
        struct raft_gate_verdict ignored = {.delay = 0}; /* It is too late to act on the message. */
        check_message(gate, is_outgoing(&copy) ? RAFT_POINT_AFTER_SEND : RAFT_POINT_AFTER_PROCESS,
                      &copy, &ignored);
    }
}

/* -- comms ------------------------------------------------------------------------------------- */

struct raft_gate *raft_gate_of(const struct raft_comms *comms)
{
    return (struct raft_gate *)((char *)comms - offsetof(struct raft_gate, comms));
}

/* These packets pass a closed gate, because they change nothing: a local read, and a node's report
 * of its own state. */
static bool is_read_only(const struct raft_packet *packet)
{
    return packet->kind == RAFT_PACKET_STATE ||
           (packet->kind == RAFT_PACKET_REQUEST && packet->request.read == RAFT_READ_LOCAL);
}

/* A client repeats its request until it gets an answer. If the request waits already, it keeps its
 * place, and the answer goes to the newest copy. */
static bool renew_request(struct raft_gate *gate, const struct raft_packet *packet,
                          const struct raft_address *from)
{
    const struct raft_request *request = &packet->request;
    struct raft_gate_input *input = gate->queues[RAFT_GATE_MESSAGE].first;
    for (; input != nullptr && packet->kind == RAFT_PACKET_REQUEST; input = input->after) {
        /* Only inputs without ops are packets. */
        struct raft_gate_item *item =
            input->ops == nullptr ? (struct raft_gate_item *)input : nullptr;
        if (item == nullptr || item->packet.kind != RAFT_PACKET_REQUEST || input->is_checked) {
            continue;
        }

        const struct raft_request *held = &item->packet.request;
        if (held->seq == request->seq && held->read == request->read &&
            memcmp(held->client, request->client, sizeof held->client) == 0) {
            item->packet.id = packet->id;
            item->address = *from;
            return true;
        }
    }
    return false;
}

static void receive_packet(void *context, const struct raft_packet *packet,
                           const struct raft_address *from)
{
    struct raft_gate *gate = context;

    if (packet->kind == RAFT_PACKET_HINT) { /* It is not held: it would be outdated later. */
        if (!gate->is_closed) {
            gate->receiver(gate->receiver_context, packet, from);
        }
        return;
    }

    /* A state packet always goes straight to the node. A local read does so while the gate is
     * closed, and otherwise meets the breakpoints like any request. */
    if (is_read_only(packet) && (gate->is_closed || packet->kind == RAFT_PACKET_STATE)) {
        gate->is_reading = true; /* send_packet() lets the reply pass too. */
        gate->receiver(gate->receiver_context, packet, from);
        gate->is_reading = false;
        return;
    }

    bool has_breakpoints = gate->options.breaks->points != 0;
    if (!has_breakpoints && !gate->is_closed && gate->queues[RAFT_GATE_MESSAGE].ready == 0) {
        gate->receiver(gate->receiver_context, packet, from);
        return;
    }

    if (gate->is_closed && renew_request(gate, packet, from)) {
        return;
    }

    struct raft_gate_item item = {
        .input.kind = RAFT_GATE_MESSAGE, .packet = *packet, .address = *from};
    /* Reads the Raft message in a line of a user's program, for the breakpoints. */
    raft_node_explain(gate->node, &item.packet);

    if (gate->is_closed || gate->queues[RAFT_GATE_MESSAGE].ready > 0) { /* Keeps the order. */
        raft_gate_hold(gate, &item);
        return;
    }

    raft_gate_pass_message(gate, &item);

    /* The second copy of a doubled message waits in the queue, and is ready. */
    raft_gate_pass_ready(gate);
}

static void send_packet(struct raft_comms *comms, const struct raft_packet *packet,
                        const struct raft_address *address)
{
    struct raft_gate *gate = raft_gate_of(comms);
    bool has_breakpoints = gate->options.breaks->points != 0;
    bool sends_at_once =
        !has_breakpoints && !gate->holds_output && gate->queues[RAFT_GATE_OUTGOING].ready == 0;

    /* The reply to a read and a report of the state change nothing, so they pass a closed gate
     * too. */
    if (sends_at_once || gate->is_reading || packet->kind == RAFT_PACKET_STATE) {
        raft_comms_send(gate->inner_comms, packet, address);
        return;
    }

    struct raft_gate_item item = {
        .input.kind = RAFT_GATE_OUTGOING, .packet = *packet, .address = *address};
    if (gate->holds_output || gate->queues[RAFT_GATE_OUTGOING].ready > 0) {
        report_to_listener(gate, &item, "held");
        raft_gate_hold(gate, &item);
    } else {
        raft_gate_pass_message(gate, &item);
    }
}

static enum raft_error start_comms(struct raft_comms *comms, raft_comms_receiver receiver,
                                   void *context)
{
    struct raft_gate *gate = raft_gate_of(comms);
    gate->receiver = receiver;
    gate->receiver_context = context;
    return raft_comms_start(gate->inner_comms, receive_packet, gate);
}

static void stop_comms(struct raft_comms *comms)
{
    raft_comms_stop(raft_gate_of(comms)->inner_comms);
}

/* A node only starts, sends and stops. The host does all else with its own comms. */
const struct raft_comms_ops raft_gate_comms_ops = {
    .version = RAFT_COMMS_VERSION, .start = start_comms, .send = send_packet, .stop = stop_comms};
