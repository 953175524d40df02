/* SPDX-License-Identifier: MIT
 *
 * Lists and counts what a gate (gate.h) holds back from a node: messages, entries and timers.
 */
#include <stdio.h>

#include "gate/internal.h"

enum { QUEUES = RAFT_GATE_TIMER }; /* Each kind of input has a queue, except the last: timers. */

static void describe(const struct raft_gate_input *input, struct raft_gate_message *message)
{
    const struct raft_gate_item *item = (const struct raft_gate_item *)input;
    bool is_outgoing = input->kind == RAFT_GATE_OUTGOING;
    *message = (struct raft_gate_message){.id = input->id,
                                          .arrived = input->arrived,
                                          .kind = input->kind,
                                          .is_outgoing = is_outgoing,
                                          .is_kept = input->is_kept,
                                          .due = input->due};

    if (input->ops != nullptr) { /* Else it is an item: an entry to apply, or a message. */
        input->ops->describe(input, message);
    } else if (item->entry != 0) {
        (void)snprintf(message->text, sizeof message->text, "apply entry %llu",
                       (unsigned long long)item->entry);
    } else {
        message->peer = is_outgoing ? item->packet.to : item->packet.from;
        message->type = raft_gate_type(&item->packet);
        const struct raft_message *meaning = raft_gate_meaning(&item->packet);
        if (meaning != nullptr) {
            message->raft = *meaning;
        }
        message->content_at =
            raft_gate_describe(&item->packet, is_outgoing, message->text, sizeof message->text);
    }
}

uint32_t raft_gate_list(const struct raft_gate *gate, struct raft_gate_message *list, uint32_t max)
{
    /* Merges the queues by id. */
    const struct raft_gate_input *next[QUEUES];
    uint32_t count = 0;
    for (int kind = 0; kind < QUEUES; kind++) {
        next[kind] = gate->queues[kind].first;
    }

    for (; count < max; count++) {
        const struct raft_gate_input **oldest = &next[0];
        for (int kind = 1; kind < QUEUES; kind++) {
            if (next[kind] != nullptr && (*oldest == nullptr || next[kind]->id < (*oldest)->id)) {
                oldest = &next[kind];
            }
        }

        if (*oldest == nullptr) {
            break;
        }

        describe(*oldest, &list[count]);
        *oldest = (*oldest)->after;
    }
    return count;
}

void raft_gate_count(const struct raft_gate *gate, struct raft_gate_counts *counts)
{
    *counts = (struct raft_gate_counts){.lost = gate->lost};
    for (int kind = 0; kind < QUEUES; kind++) {
        counts->waiting[kind] = gate->queues[kind].count;
    }
}

bool raft_gate_next(const struct raft_gate *gate, uint32_t kinds, struct raft_gate_message *next)
{
    /* The order is: a ready input, a delayed message that is due, and the earliest timer. The end
     * of a delay counts as a timer. */
    const struct raft_gate_input *input = raft_gate_ready(gate, kinds);
    const struct raft_gate_input *delayed = input == nullptr ? raft_gate_due(gate) : nullptr;
    bool has_delayed = delayed != nullptr && (kinds >> delayed->kind & 1) != 0;
    if (has_delayed && delayed->due <= *gate->options.now) {
        input = delayed;
    }

    if (input != nullptr) {
        describe(input, next);
        return true;
    }

    *next = (struct raft_gate_message){.kind = RAFT_GATE_TIMER, .due = raft_node_timer(gate->node)};
    if (has_delayed && delayed->due <= next->due) {
        next->id = delayed->id;
        next->due = delayed->due;
    }

    return (kinds >> RAFT_GATE_TIMER & 1) != 0 && next->due != UINT64_MAX;
}

bool raft_gate_is_before(const struct raft_gate_message *one, const struct raft_gate_message *other)
{
    if (one->kind != other->kind) {
        return one->kind < other->kind; /* The enum lists the kinds by priority. */
    }

    return one->kind == RAFT_GATE_TIMER ? one->due < other->due : one->arrived < other->arrived;
}

bool raft_gate_find(const struct raft_gate *gate, uint64_t id, struct raft_gate_message *found)
{
    const struct raft_gate_input *input = raft_gate_search(gate, id);
    if (input != nullptr) {
        describe(input, found);
    }
    return input != nullptr;
}
