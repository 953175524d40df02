/* SPDX-License-Identifier: MIT
 *
 * The inside of a gate, for the files of lib/library/gate only.
 *
 * gate.c opens and closes it and passes what waits in order (queue.c); list.c shows it. messages.c
 * wraps comms, writes.c the writer, inputs.c gets the inputs of the host, observe.c the changes of
 * the node. All of them call breakpoints.c to check for a hit.
 */
#ifndef RAFT_GATE_INTERNAL_H
#define RAFT_GATE_INTERNAL_H

#include "gate/operation.h"

/* An input that the gate allocates itself: a copy of a message, or an entry to apply. */
struct raft_gate_item {
    struct raft_gate_input input; /* must be first; its ops are nullptr */
    raft_index entry;             /* the entry to apply; 0 = the item is a message */
    size_t bytes;                 /* of this item with its payloads */
    struct raft_packet packet;
    struct raft_address address;
    struct raft_entry entries[]; /* of an append, then the payloads */
};

/* The inputs of one kind that wait, in order of their ids. */
struct raft_gate_queue {
    struct raft_gate_input *first;
    struct raft_gate_input *last;
    uint32_t count;
    uint32_t ready; /* inputs that are neither kept nor delayed */
};

struct raft_gate {
    struct raft_gate_options options;
    struct raft_node *node; /* nullptr = not attached yet */
    struct raft_node_observer observer;
    struct raft_comms comms; /* the wrappers that the node uses */
    struct raft_operation_writer writer;
    struct raft_writer_ops writer_ops;
    struct raft_comms *inner_comms; /* the host's ports */
    struct raft_writer *inner_writer;
    raft_comms_receiver receiver; /* of the node */
    void *receiver_context;
    raft_gate_listener *listener; /* nullptr = none */
    void *listener_context;
    bool is_closed;
    bool holds_output;   /* from a hit to the next input: what the node sends is held */
    bool is_reading;     /* an input that changes nothing passes the closed gate */
    uint32_t held_calls; /* calls of the writer that wait */
    struct raft_gate_queue queues[RAFT_GATE_TIMER]; /* by kind */
    uint64_t id;                                    /* of the newest input that had to wait */
    size_t bytes;                                   /* of all messages that wait */
    uint64_t lost;                                  /* messages, because too many waited */
    raft_time stopped_timer;  /* the timer that a breakpoint has stopped; it passes the next time */
    raft_index apply_checked; /* the entry that a breakpoint has stopped; it passes the next time */
    raft_index apply_last;    /* later entries wait */
};

/* What the breakpoints do with a message. All 0: nothing. */
struct raft_gate_verdict {
    bool is_step;    /* set by the caller: a user passes it by hand, so `freeze` has no effect */
    bool is_stopped; /* the node stops here */
    bool is_lost;
    bool is_doubled;
    bool is_kept;
    raft_time delay;
};

extern const struct raft_gate_input_ops raft_gate_call_ops;

/* Is it a call of the writer? */
static inline bool raft_gate_is_call(const struct raft_gate_input *input)
{
    return input->ops == &raft_gate_call_ops;
}

static inline bool raft_gate_watches(const struct raft_gate *gate, enum raft_point point)
{
    return ((gate->options.breaks->points >> point) & 1) != 0;
}

/* queue.c: holds a copy of a message, or counts it as lost. An id of 0 becomes the next one. */
void raft_gate_hold(struct raft_gate *gate, const struct raft_gate_item *message);
/* Inserts an input into its queue, without a copy or a limit; or removes it from there. */
void raft_gate_put(struct raft_gate *gate, struct raft_gate_input *input);
void raft_gate_take(struct raft_gate *gate, struct raft_gate_input *input);
/* Finds the input with this id; nullptr = none. */
struct raft_gate_input *raft_gate_search(const struct raft_gate *gate, uint64_t id);
/* Finds the first ready input of these kinds; nullptr = none. */
struct raft_gate_input *raft_gate_ready(const struct raft_gate *gate, uint32_t kinds);

/* Finds the delayed message that is due first; nullptr = none. */
struct raft_gate_input *raft_gate_due(const struct raft_gate *gate);

/* gate.c: passes all ready inputs, until a breakpoint closes the gate. */
void raft_gate_pass_ready(struct raft_gate *gate);

/* breakpoints.c: adds to the verdict. packet nullptr: actions on messages do not apply. */
void raft_gate_check_breaks(struct raft_gate *gate, struct raft_moment *moment,
                            struct raft_packet *packet, struct raft_gate_verdict *verdict);

/* Checks the breakpoints at a moment without a message. Returns true if the node must stop. is_step
 * is as in struct raft_gate_verdict. */
static inline bool raft_gate_stops(struct raft_gate *gate, struct raft_moment moment, bool is_step)
{
    struct raft_gate_verdict verdict = {.is_step = is_step};
    if (raft_gate_watches(gate, moment.point)) {
        raft_gate_check_breaks(gate, &moment, nullptr, &verdict);
    }
    return verdict.is_stopped;
}

/* These functions pass an input that is in no queue. A breakpoint may make it wait again. */
void raft_gate_pass_message(struct raft_gate *gate, const struct raft_gate_item *item);
void raft_gate_pass_call(struct raft_gate *gate, struct raft_operation *call);
void raft_gate_pass_apply(struct raft_gate *gate, const struct raft_gate_item *item);
/* Returns false if the input waits. */
bool raft_gate_pass_input(struct raft_gate *gate, struct raft_gate_input *input);
/* Runs the timers also if the gate is closed. */
void raft_gate_pass_timer(struct raft_gate *gate, raft_time due);

extern const struct raft_comms_ops raft_gate_comms_ops;
struct raft_writer *raft_gate_wrap_writer(struct raft_gate *gate, struct raft_writer *inner);

/* describe.c */
/* Returns the message of Raft that a packet is or stands for; nullptr = none. */
const struct raft_message *raft_gate_meaning(const struct raft_packet *packet);
void raft_gate_hit_text(const struct raft_moment *moment, const struct raft_packet *packet,
                        char *text, size_t bytes);
void raft_gate_call_text(const struct raft_gate_input *input, struct raft_gate_message *message);

#endif
