/* SPDX-License-Identifier: MIT
 *
 * Opens and closes the gate, and delivers the waiting inputs in order. There are three sorts: an
 * item of the gate (ops is nullptr: a message, or an entry to apply), a call of the log's writer,
 * and an input of the host. Each kind before RAFT_GATE_TIMER has a queue (queue.c); the timer has
 * none. raft_gate_take() only removes an input from its queue, and pass() gives it to the node.
 *
 * The "host" is the program that runs the node. A "hit" is a match of a breakpoint; holds_output
 * then keeps the node's messages back. A "step" is one input that a user passes through the closed
 * gate, and its "fate" says whether it is delivered, lost or copied.
 */
#include "gate/gate.h"

#include <stdlib.h>

#include "base/assert.h"
#include "gate/internal.h"

static bool can_pass(const struct raft_gate *gate, const struct raft_gate_input *input,
                     enum raft_gate_action fate);
static void pass(struct raft_gate *gate, struct raft_gate_input *input);
static void drop_any_sort(struct raft_gate *gate, struct raft_gate_input *input);

struct raft_gate *raft_gate_create(const struct raft_gate_options *options)
{
    struct raft_gate *gate = raft_calloc(1, sizeof *gate);
    gate->options = *options;
    gate->stopped_timer = UINT64_MAX;
    return gate;
}

void raft_gate_destroy(struct raft_gate **gate)
{
    for (int kind = 0; *gate != nullptr && kind < RAFT_GATE_TIMER; kind++) {
        struct raft_gate_queue *queue = &(*gate)->queues[kind];
        while (queue->first != nullptr) {
            drop_any_sort(*gate, queue->first);
        }
    }

    free(*gate);
    *gate = nullptr;
}

void raft_gate_wrap(struct raft_gate *gate, struct raft_node_ports *ports)
{
    gate->comms.ops = &raft_gate_comms_ops;
    gate->inner_comms = ports->comms;
    ports->comms = &gate->comms;
    ports->writer = raft_gate_wrap_writer(gate, ports->writer);
}

void raft_gate_close(struct raft_gate *gate)
{
    gate->is_closed = true;
}

bool raft_gate_is_closed(const struct raft_gate *gate)
{
    return gate->is_closed;
}

void raft_gate_open(struct raft_gate *gate)
{
    gate->is_closed = false;
    gate->holds_output = false;
    raft_gate_pass_ready(gate);
}

void raft_gate_pass_ready(struct raft_gate *gate)
{
    struct raft_gate_input *input;
    const uint32_t all_kinds = UINT32_MAX;
    while (!gate->is_closed && (input = raft_gate_ready(gate, all_kinds)) != nullptr) {
        raft_gate_take(gate, input);
        pass(gate, input);
    }
}

raft_time raft_gate_run(struct raft_gate *gate)
{
    while (!gate->is_closed) {
        struct raft_gate_input *input = raft_gate_due(gate);
        if (input == nullptr || input->due > *gate->options.now) {
            return input != nullptr ? input->due : UINT64_MAX;
        }

        raft_gate_take(gate, input);
        pass(gate, input);
        raft_gate_pass_ready(gate);
    }
    return UINT64_MAX;
}

void raft_gate_allow(struct raft_gate *gate)
{
    gate->holds_output = false;
}

bool raft_gate_pass(struct raft_gate *gate, uint64_t id, enum raft_gate_action fate)
{
    struct raft_gate_input *input = raft_gate_search(gate, id);
    bool is_timer = id == 0;
    if (!is_timer && (input == nullptr || !can_pass(gate, input, fate))) {
        return false;
    }

    /* The step may send messages, also after a hit has held the output back. */
    raft_gate_allow(gate);

    if (is_timer) {
        raft_gate_pass_timer(gate, raft_node_timer(gate->node));
        return true;
    }

    if (fate == RAFT_GATE_LOSE) {
        drop_any_sort(gate, input);
        return true;
    }

    raft_gate_take(gate, input);
    if (fate == RAFT_GATE_COPY) {
        /* The copy stays in the queue with the id, and the original passes with a new one. */
        raft_gate_hold(gate, (struct raft_gate_item *)input);
        input->id = ++gate->id;
    }

    pass(gate, input);
    return true;
}

/* Can a user do this with the input? A message allows everything, and an entry can only be
 * delivered. Calls of the writer and inputs of the host keep their order and are never copied. */
static bool can_pass(const struct raft_gate *gate, const struct raft_gate_input *input,
                     enum raft_gate_action fate)
{
    const struct raft_gate_input *first = gate->queues[input->kind].first;
    if (input->ops == nullptr) {
        bool is_message = ((const struct raft_gate_item *)input)->entry == 0;
        return is_message || fate == RAFT_GATE_DELIVER;
    }

    /* Finds the oldest input of the same source. */
    while (first->ops != input->ops || first->stream != input->stream) {
        first = first->after;
    }

    return first == input &&
           (fate == RAFT_GATE_DELIVER || (fate == RAFT_GATE_LOSE && input->can_be_lost));
}

void raft_gate_drop_requests(struct raft_gate *gate, const struct raft_gate_input_ops *ops)
{
    struct raft_gate_input *next = gate->queues[RAFT_GATE_REQUEST].first;
    while (next != nullptr) {
        struct raft_gate_input *input = next;
        next = input->after;
        if (input->ops == ops) {
            raft_gate_drop(gate, input);
        }
    }
}

void raft_gate_drop(struct raft_gate *gate, struct raft_gate_input *input)
{
    raft_gate_take(gate, input);
    input->ops->drop(input);
}

void raft_gate_drop_stream(struct raft_gate *gate, const void *stream)
{
    struct raft_gate_input *next = gate->queues[RAFT_GATE_MESSAGE].first;
    while (next != nullptr) {
        struct raft_gate_input *input = next;
        next = input->after;
        if (input->stream != nullptr && (stream == nullptr || input->stream == stream)) {
            raft_gate_drop(gate, input);
        }
    }
}

static void drop_any_sort(struct raft_gate *gate, struct raft_gate_input *input)
{
    if (input->ops != nullptr) {
        raft_gate_drop(gate, input);
    } else {
        raft_gate_take(gate, input);
        free(input);
    }
}

/* Passes an input that was removed from its queue. It is then freed, or waits again. */
static void pass(struct raft_gate *gate, struct raft_gate_input *input)
{
    struct raft_gate_item *item = (struct raft_gate_item *)input;
    if (raft_gate_is_call(input)) {
        raft_gate_pass_call(gate, (struct raft_operation *)input);
    } else if (input->ops != nullptr) {
        (void)raft_gate_pass_input(gate, input);
    } else if (item->entry != 0) {
        raft_gate_pass_apply(gate, item);
        free(item);
    } else {
        raft_gate_pass_message(gate, item);
        free(item);
    }
}
