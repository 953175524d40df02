/* SPDX-License-Identifier: MIT
 *
 * Wraps the log's writer, so that the gate can hold writes back. A "call" is one operation of the
 * writer. A read waits for the writes before it, because its result must contain them.
 */
#include "gate/internal.h"

static void drop(struct raft_gate_input *input)
{
    raft_operation_free((struct raft_operation *)input);
}

const struct raft_gate_input_ops raft_gate_call_ops = {.drop = drop,
                                                       .describe = raft_gate_call_text};

/* Queues a call at the gate. has_hit: a breakpoint has stopped it, and must not stop it again. */
static void hold(struct raft_gate *gate, struct raft_operation *call, bool has_hit)
{
    call->input.ops = &raft_gate_call_ops;
    call->input.kind = RAFT_GATE_OUTGOING;
    call->input.is_checked = has_hit;
    raft_gate_put(gate, &call->input);
}

/* is_step: a user passes this write by hand, so a breakpoint that freezes is skipped. */
static bool stops_before_write(struct raft_gate *gate, uint64_t seq, bool is_step)
{
    const struct raft_moment moment = {.point = RAFT_POINT_BEFORE_PERSIST, .value = seq};
    return raft_gate_stops(gate, moment, is_step);
}

void raft_gate_pass_call(struct raft_gate *gate, struct raft_operation *call)
{
    bool may_stop = call->kind == RAFT_OPERATION_PERSIST && !call->input.is_checked;
    bool is_step = gate->is_closed; /* A write passes a closed gate only by a user's step. */
    if (may_stop && stops_before_write(gate, call->number, is_step)) {
        hold(gate, call, true);
        return;
    }

    raft_operation_call(call, gate->inner_writer);
    raft_operation_free(call);
}

/* -- the writer -------------------------------------------------------------------------------- */

static struct raft_gate *find_gate(void *writer)
{
    return (struct raft_gate *)((char *)writer - offsetof(struct raft_gate, writer));
}

/* A write that need not wait is passed on without a copy. */
static void submit_write(struct raft_writer *writer, uint64_t seq,
                         const struct raft_log_write *write)
{
    struct raft_gate *gate = find_gate(writer);

    /* A write must not overtake a held call, so it waits behind one without a check. */
    bool has_hit = gate->held_calls == 0 && stops_before_write(gate, seq, false);
    if (gate->held_calls > 0 || has_hit) {
        hold(gate, raft_operation_persist(seq, write), has_hit);
    } else {
        gate->inner_writer->ops->submit(gate->inner_writer, seq, write);
    }
}

/* Handles reads and snapshots. They wait only behind a call that is held. */
static void handle_call(struct raft_operation_writer *writer, struct raft_operation *call)
{
    struct raft_gate *gate = find_gate(writer);
    if (gate->held_calls > 0) {
        hold(gate, call, false);
    } else {
        raft_gate_pass_call(gate, call);
    }
}

struct raft_writer *raft_gate_wrap_writer(struct raft_gate *gate, struct raft_writer *inner)
{
    gate->inner_writer = inner;
    gate->writer_ops = raft_operation_writer_ops;
    gate->writer_ops.submit = submit_write;
    gate->writer = (struct raft_operation_writer){{&gate->writer_ops}, handle_call};
    return &gate->writer.writer;
}
