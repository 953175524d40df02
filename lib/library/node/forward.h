/* SPDX-License-Identifier: MIT
 *
 * Commands that this node forwards to the leader.
 *
 * They wait in a queue. The first ones form a batch, which is sent in one packet. Each such packet
 * is a "copy" of the batch. The leader proposes the commands in their order and stops at the first
 * one that it refuses. The batch is sent until each of its commands has an answer, always with the
 * same names, to whichever node leads. Each position in a batch has its own client id (sessions.h),
 * so no command runs twice. Commands keep their order, because each copy of the batch has all
 * commands that have no answer yet.
 *
 * The sessions keep only few large results. If other nodes cause many at the same time, a command
 * can expire before it runs. If the answer "expired" is for the only copy that can have run, the
 * command has not run, and it is sent again in the next batch. The order stays: a command expires
 * when all sessions are gone that are older than its batch, so the later commands expire too.
 *
 * Nothing is sent to a leader that has not announced its features (state_packets.c). After a while,
 * the commands are refused.
 *
 * The packet is a request whose command consists of parts: position u8, bytes u32, and the command.
 */
#ifndef RAFT_NODE_FORWARD_H
#define RAFT_NODE_FORWARD_H

#include "node/clients.h"
#include "node/native.h"

struct raft_forward {
    struct raft_forward *next;
    raft_node_done done;
    void *context;
    bool is_answered;
    bool is_expired; /* it has not run, and will not run with this name */
    size_t bytes;
    uint8_t command[];
};

/* What is known of the copies of the present batch. */
enum raft_forward_copies {
    RAFT_FORWARD_NONE, /* none was sent, or the leader has refused it */
    RAFT_FORWARD_ONE,  /* one is under way */
    RAFT_FORWARD_SOME  /* one may have run */
};

struct raft_forwards {
    struct raft_forward *first;
    struct raft_forward *last;
    uint32_t count;
    size_t bytes;     /* of their commands */
    uint32_t batch;   /* the number of commands in the current batch */
    uint32_t missing; /* commands of the batch without an answer */
    uint32_t expired; /* missing commands that have expired */
    bool has_large;   /* a result of this batch was large */
    uint8_t client[16];
    uint64_t seq;          /* of the batch; 0 = there was none */
    raft_index known;      /* see sessions.h */
    raft_index learned;    /* the highest index in a reply; may be above this node's commit index */
    uint64_t packet;       /* the id of the newest copy */
    uint64_t only_packet;  /* the id of the only copy that can have run; 0 = several can */
    raft_time begun;       /* when the batch was first sent */
    raft_time wait;        /* until the next copy */
    raft_time due;         /* when to run next */
    raft_id leader;        /* the newest one; 0 = none */
    raft_term term;        /* in which it leads */
    raft_time since;       /* when this node learned of that leader */
    raft_time reads_end;   /* when waiting reads are refused; 0 = none wait for a leader */
    raft_time stall_check; /* when to check the reads that wait for entries; 0 = never */
    raft_time pending_end; /* when a former leader gives up its pending commands; 0 = none */
    enum raft_forward_copies copies;
};

/* Queues a command. Returns false if there are too many. */
bool raft_node_forward(struct raft_native *node, const struct raft_caller *caller,
                       struct raft_span command);
/* For a leader that steps down: its own pending commands may still be committed, so they wait for a
 * while. Returns the index below which they wait: UINT64_MAX, or 0 without options.forwards. */
raft_index raft_node_forward_keep_pending(struct raft_native *node);
/* When to run next; UINT64_MAX = never. */
raft_time raft_node_forward_due(const struct raft_native *node);
/* Makes the next run due at once. */
void raft_node_forward_soon(struct raft_native *node);
/* How long commands and reads wait for a leader. */
raft_time raft_node_forward_timeout(const struct raft_native *node);
void raft_node_forward_run(struct raft_native *node);
void raft_node_forward_reply(struct raft_native *node, const struct raft_packet *packet);
/* Answers all commands: with "unknown" if they may have run, else with this status. */
void raft_node_forward_stop(struct raft_native *node, enum raft_reply_status status);
/* In query.c, for reads that wait for a leader: a leader is known, or their time is over. */
void raft_node_read_again(struct raft_native *node);
/* In query.c: refuses the reads that wait for entries which the node cannot get. */
void raft_node_read_check_stall(struct raft_native *node);

/* Takes the commands that another node has forwarded. */
void raft_node_take_forwarded(struct raft_native *node, const struct raft_packet *packet);

#endif
