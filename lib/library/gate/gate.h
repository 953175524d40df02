/* SPDX-License-Identifier: MIT
 *
 * The gate passes all inputs and outputs of a node. It can stop the node between two inputs, at a
 * breakpoint or on a user's command, and holds later inputs until the node continues.
 *
 * The gate wraps comms and writer of the node, and observes the node. The host gives it all other
 * inputs: finished writes, requests and timers. While the gate is open they pass at once; it
 * compares what happens with the breakpoints (faults/breakpoint.h); a match is a "hit". When it
 * closes, the node completes its present input, and all later ones wait. After a hit, the messages
 * that the present input still wants to send wait too, so a new leader that stops at "role=leader"
 * has sent nothing yet.
 *
 * Only the gate knows the order of what waits. A host that opens it, passes one input by hand or
 * lists them need not know what they are. A host runs the node: lib/library/server or
 * lib/simulator/sim.
 */
#ifndef RAFT_GATE_GATE_H
#define RAFT_GATE_GATE_H

#include "faults/breakpoint.h"
#include "node/node.h"

struct raft_gate;

enum { RAFT_GATE_HELD_MAX = 1024, RAFT_GATE_BYTES_MAX = 8 << 20, RAFT_GATE_TEXT = 160 };

struct raft_gate_options {
    raft_id self;
    const raft_time *now;             /* cluster time, of the host */
    const struct raft_breaks *breaks; /* borrowed; the host may change them between two inputs */
    void *context;
    /* Counts a hit of the breakpoint at this position in the list, in the whole cluster; returns
     * how many there were before. */
    uint64_t (*count)(void *context, uint32_t position);
    /* Called once for each hit that acts. FREEZE: the gate is closed. KILL: end the process. */
    void (*hit)(void *context, const struct raft_hit *hit);
    /* May be nullptr. Gets the message of a hit before the action and may change it. Returns false
     * if the message must be lost. */
    bool (*look)(void *context, const struct raft_hit *hit, struct raft_packet *packet);
    /* Returns `arrived` of a held message. nullptr: it is 0. */
    uint64_t (*clock)(void *context);
};

struct raft_gate *raft_gate_create(const struct raft_gate_options *options);
void raft_gate_destroy(struct raft_gate **gate); /* after the node; nullptr is fine */

/* Puts the gate in front of comms and writer. Call it before raft_node_create(). The host still
 * owns the ports that it gave. */
void raft_gate_wrap(struct raft_gate *gate, struct raft_node_ports *ports);
/* Returns the gate of comms that were wrapped. */
struct raft_gate *raft_gate_of(const struct raft_comms *comms);

/* Observes the node, once it exists. */
void raft_gate_attach(struct raft_gate *gate, struct raft_node *node);

void raft_gate_close(struct raft_gate *gate);
bool raft_gate_is_closed(const struct raft_gate *gate);

/* Gives the node all that waits, in order. Stops early if a breakpoint closes the gate again. */
void raft_gate_open(struct raft_gate *gate);

/* -- inputs of the host ------------------------------------------------------------------------ */

/* What can wait, in the order in which a node takes it. */
enum raft_gate_kind {
    RAFT_GATE_OUTGOING, /* what an earlier input has left to do: a message to send, a write, an
                           entry to apply */
    RAFT_GATE_OUTCOME,  /* of a write or a read of the log */
    RAFT_GATE_MESSAGE,  /* received */
    RAFT_GATE_REQUEST,  /* of a client over HTTP, or of the program around the node */
    RAFT_GATE_TIMER,
    RAFT_GATE_KINDS
};

struct raft_gate_input;
struct raft_gate_message;

struct raft_gate_input_ops {
    void (*deliver)(struct raft_gate_input *input); /* gives it to the node */
    void (*drop)(struct raft_gate_input *input);    /* it has no effect on the node */
    void (*describe)(const struct raft_gate_input *input, struct raft_gate_message *message);
};

/* An input that the host gives. It stays valid until `deliver` or `drop`, which may free it. */
struct raft_gate_input {
    const struct raft_gate_input_ops *ops;
    enum raft_gate_kind kind;
    bool has_point; /* breakpoints are compared with it */
    bool can_be_lost;
    uint64_t number;    /* of a write; the sender of a message */
    const void *stream; /* Inputs with the same ops and stream keep their order. */
    /* Set by the gate. */
    bool is_kept;    /* by action `hold`: it waits until a user delivers it */
    bool is_checked; /* was compared with the breakpoints before it had to wait */
    uint64_t id;
    uint64_t arrived;
    raft_time due;                  /* of a delayed message; 0 = none */
    struct raft_gate_input *before; /* its neighbours in the queue */
    struct raft_gate_input *after;
};

/* Delivers the input at once. Returns false if it must wait, because the gate is closed or a
 * breakpoint closes it. */
bool raft_gate_give(struct raft_gate *gate, struct raft_gate_input *input);

/* Drops an input that waits. */
void raft_gate_drop(struct raft_gate *gate, struct raft_gate_input *input);
/* Drops the requests that wait and have these functions. */
void raft_gate_drop_requests(struct raft_gate *gate, const struct raft_gate_input_ops *ops);
/* Drops the messages of a stream that wait; nullptr = of all streams. */
void raft_gate_drop_stream(struct raft_gate *gate, const void *stream);

/* Runs the node's timers, unless the gate is closed or a breakpoint stops the node. `due` is the
 * time of the first timer. */
void raft_gate_run_timers(struct raft_gate *gate, raft_time due);

/* Call it before a user's command to a stopped node. The messages that the command causes are then
 * sent, not held. */
void raft_gate_allow(struct raft_gate *gate);

/* -- what waits -------------------------------------------------------------------------------- */

/* Describes an input that waits. */
struct raft_gate_message {
    uint64_t id;      /* in order of arrival at this gate; 0 = the timer */
    uint64_t arrived; /* by options.clock, to compare nodes */
    enum raft_gate_kind kind;
    bool is_outgoing;
    bool is_kept;              /* by action `hold`: raft_gate_open() leaves it */
    raft_time due;             /* of a delayed one or a timer; 0 = none */
    raft_id peer;              /* 0 = a client */
    uint32_t type;             /* enum raft_message_type or raft_break_type; 0 = no message */
    char text[RAFT_GATE_TEXT]; /* "append from n1: term 3, 2 after 3^2, commit 3" */
    uint32_t content_at;       /* the offset in text of the content, "term 3, .." or "put a b" */
    struct raft_message raft;  /* type 0 = no message of Raft; entries must not be read */
};

/* Lists all but the timer, oldest first; returns their number. */
uint32_t raft_gate_list(const struct raft_gate *gate, struct raft_gate_message *list, uint32_t max);

struct raft_gate_counts {
    uint32_t waiting[RAFT_GATE_KINDS];
    uint64_t lost; /* messages since the start, because too many waited */
};

void raft_gate_count(const struct raft_gate *gate, struct raft_gate_counts *counts);

/* Is told of each message that does not pass. verb is "lost", "held" or "delayed". has_waited: it
 * comes from a queue of the gate, and not directly from the node or the network. */
typedef void raft_gate_listener(void *context, const struct raft_packet *packet, bool has_waited,
                                const char *verb);
/* Sets the only listener; nullptr = none. */
void raft_gate_listen(struct raft_gate *gate, raft_gate_listener *listener, void *context);

/* Finds the input that the node takes next: raft_gate_open() would begin with it. kinds is a mask
 * of bits 1 << enum raft_gate_kind. The timer is the last one, also if it is not due yet. If the
 * delay of a message of these kinds ends earlier, the timer has its id and its time. Returns false
 * if there is none. */
bool raft_gate_next(const struct raft_gate *gate, uint32_t kinds, struct raft_gate_message *next);
/* Which of the next inputs of two nodes comes first? With the same kind it is the one that arrived
 * first, or the timer that is due first. */
bool raft_gate_is_before(const struct raft_gate_message *one,
                         const struct raft_gate_message *other);
/* Finds the input with this id. */
bool raft_gate_find(const struct raft_gate *gate, uint64_t id, struct raft_gate_message *found);

/* What happens to an input that waits. */
enum raft_gate_action { RAFT_GATE_DELIVER, RAFT_GATE_LOSE, RAFT_GATE_COPY };

/* Passes one input; id 0 = the timer. A closed gate stays closed, and action `freeze` has no effect
 * on this input, because the node has already stopped before it. COPY delivers a message and keeps
 * a copy. Returns false if there is no such input, or the action is not allowed: an input that is
 * no message cannot be copied, lost (unless can_be_lost), or passed before an older one. */
bool raft_gate_pass(struct raft_gate *gate, uint64_t id, enum raft_gate_action fate);

/* Delivers delayed messages that are due; returns when the next one is, UINT64_MAX = never. While
 * the gate is closed, they wait. */
raft_time raft_gate_run(struct raft_gate *gate);

/* Describes the content of a message: "term 3, 2 after 3^2, commit 3". */
void raft_gate_message_text(const struct raft_message *message, char *text, size_t bytes);

/* Describes a request: "command of a client: put colour blue". Returns content_at. */
uint32_t raft_gate_request_text(struct raft_span command, bool is_read, char *text, size_t bytes);

/* Returns the type of a packet as in raft_gate_message. */
uint32_t raft_gate_type(const struct raft_packet *packet);

/* Describes a packet as in raft_gate_message. Returns content_at. */
uint32_t raft_gate_describe(const struct raft_packet *packet, bool is_outgoing, char *text,
                            size_t bytes);

#endif
