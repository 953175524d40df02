/* SPDX-License-Identifier: MIT
 *
 * Passes the inputs of the host through the gate: finished writes, requests, timers, and the
 * traffic of servers (relay/relay.h).
 *
 * A "point" is a place at which a breakpoint can stop the node, and a "moment" is one arrival at a
 * point. A closed gate queues its inputs, and "ready" counts those that only wait for it to open.
 */
#include "gate/internal.h"

bool raft_gate_give(struct raft_gate *gate, struct raft_gate_input *input)
{
    if (gate->is_closed || gate->queues[input->kind].ready > 0) { /* Keeps the order. */
        raft_gate_put(gate, input);
        return false;
    }

    if (gate->options.breaks->points == 0) { /* There is no breakpoint. */
        input->ops->deliver(input);
        return true;
    }

    return raft_gate_pass_input(gate, input);
}

bool raft_gate_pass_input(struct raft_gate *gate, struct raft_gate_input *input)
{
    /* Chooses the point to check. The default is for a finished write. */
    struct raft_moment moment = {.point = RAFT_POINT_AFTER_PERSIST, .value = input->number};
    if (input->kind == RAFT_GATE_REQUEST) {
        moment.point = RAFT_POINT_BEFORE_PROCESS;
        moment.type = RAFT_BREAK_REQUEST;
    } else if (input->kind == RAFT_GATE_MESSAGE) {
        moment = (struct raft_moment){.point = RAFT_POINT_BEFORE_PROCESS,
                                      .peer = (raft_id)input->number,
                                      .type = RAFT_BREAK_OTHER};
    }

    /* An input that a breakpoint has stopped is marked, or it would stop there again when the gate
     * opens. */
    if (input->has_point && !input->is_checked && raft_gate_stops(gate, moment, gate->is_closed)) {
        input->is_checked = true;
        raft_gate_put(gate, input);
        return false;
    }

    input->ops->deliver(input);
    return true;
}

void raft_gate_run_timers(struct raft_gate *gate, raft_time due)
{
    if (!gate->is_closed) {
        raft_gate_pass_timer(gate, due);
    }
}

void raft_gate_pass_timer(struct raft_gate *gate, raft_time due)
{
    const struct raft_moment moment = {.point = RAFT_POINT_TIMER, .value = due};
    /* A breakpoint stops a timer only once; the next attempt runs it. */
    bool is_stopped = gate->stopped_timer != due && raft_gate_stops(gate, moment, gate->is_closed);
    gate->stopped_timer = is_stopped ? due : UINT64_MAX;

    if (!is_stopped) {
        raft_node_run(gate->node);
    }
}
