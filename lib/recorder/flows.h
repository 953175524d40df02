/* SPDX-License-Identifier: MIT
 *
 * The messages of a run, each with the times at which it was sent and received. They come from the
 * status table of a real cluster, or one by one from a simulated one. Times are in ns.
 */
#ifndef RAFT_RECORDER_FLOWS_H
#define RAFT_RECORDER_FLOWS_H

#include "shm/messages.h"

/* What the nodes have written into their rings of messages, in the order of time. */
struct raft_flows_reader {
    struct raft_shm_messages_cursor cursor;
    size_t count;
    size_t room;
    struct raft_shm_message *list; /* owned */
};

/* Adds what is new. A node may still write a record that is a few ms older than the last one. */
void raft_flows_fetch(struct raft_flows_reader *reader, const struct raft_shm *shm);
/* Removes the first records. */
void raft_flows_drop(struct raft_flows_reader *reader, size_t count);

struct raft_message_flow {
    uint64_t sent;     /* 0 = unknown: it was before the first record */
    uint64_t received; /* 0 = it has not arrived */
    bool is_copy;      /* a fault has repeated it */
    bool is_hidden;    /* for the caller; a copy takes it over */
    struct raft_message message;
};

/* Starts with {0}. */
struct raft_flows {
    size_t count;
    size_t room;
    struct raft_message_flow *list; /* in the order of sending */
    struct raft_flows_reader reader;
};

/* Notes that a message was sent or received. Returns its flow, which is valid until the next call.
 */
struct raft_message_flow *raft_flows_add(struct raft_flows *flows, bool is_outgoing,
                                         const struct raft_message *message, uint64_t time);
/* Returns the append that this reply answers; NULL = it is not known. */
struct raft_message_flow *raft_flows_request(const struct raft_flows *flows,
                                             const struct raft_message *reply);
void raft_flows_free(struct raft_flows *flows);

enum raft_flows_end {
    RAFT_FLOWS_MORE, /* another call follows */
    RAFT_FLOWS_PAST, /* what has not arrived is lost, unless the cluster is frozen */
    RAFT_FLOWS_LAST  /* what has not arrived is lost */
};

/* Reads what is new in a table. The handler gets each message when it has arrived, or when it is
 * known to be lost. Old messages are then forgotten. */
typedef void raft_flows_handler(void *context, const struct raft_message_flow *flow);
void raft_flows_read(struct raft_flows *flows, const struct raft_shm *shm, enum raft_flows_end end,
                     raft_flows_handler *handler, void *context);

/* A node writes a record within this time after it has read the clock. */
#define RAFT_FLOWS_WRITTEN_NS UINT64_C(5000000)
/* A message that was not received within this time is lost, unless the cluster is frozen. */
#define RAFT_FLOWS_LOST_NS UINT64_C(1000000000)

#endif
