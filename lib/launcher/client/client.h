/* SPDX-License-Identifier: MIT
 *
 * A client of a cluster: sends one command at a time until its outcome is known.
 *
 * The pair {client, seq} identifies a command, which therefore runs once, however often it is sent
 * (node/sessions.h). The client sends it again, to the same or another node, after a refusal, a
 * hint to another leader, or a timeout. It accepts a result from any node. At the deadline the
 * outcome is unknown if some node may have accepted a copy; otherwise the command was certainly not
 * accepted.
 *
 * A node gets about one heartbeat to answer before another one is asked, so a new leader is found
 * that soon after its election. With options.find_leader it takes a few milliseconds. While the
 * cluster is frozen, these waits run on its clock, so a command is not repeated until time moves.
 *
 * A command contains the newest log index that the client knew when it was made; replies update
 * this index. The cluster may remove the session of an idle client, and then cannot tell whether a
 * command with an old index has run. So a client that knows no index, or was idle for 500 ms, first
 * gets one with a "hello": a request without a command.
 *
 * The client begins with the given endpoints and learns of later nodes from the ones it knows
 * (comms/address_list.h). It requests the list when a node does not answer, when the leader is
 * unknown, and otherwise at most four times a second. A client that is not used while all nodes are
 * replaced must be opened again.
 */
#ifndef RAFT_CLIENT_CLIENT_H
#define RAFT_CLIENT_CLIENT_H

#include "base/error.h"
#include "comms/comms.h"
#include "serializer/serializer.h"

struct raft_client;

/* A node that leads a term. */
struct raft_client_leader {
    raft_id id; /* 0 = none */
    raft_term term;
};

/* A reading of the cluster's clock. */
struct raft_client_time {
    uint64_t now_ms;
    bool is_frozen;
};

struct raft_client_options {
    uint64_t cluster;
    const struct raft_endpoint *endpoints;
    uint32_t endpoints_count;
    uint8_t client[16]; /* identity; one for each cluster and user */
    uint64_t seq;       /* of the first command; above 0 and above all that this client has used */
    raft_index known;   /* newest committed index, read just now; 0 = none */
    const struct raft_serializer *serializer;
    enum raft_transport transport; /* that the cluster uses */
    const struct raft_keys *keys;  /* of the cluster; nullptr = it has none */
    uint32_t heartbeat_ms; /* a node that is silent for so long may be dead; 0 = not known */
    bool is_once; /* nodes cannot detect duplicates: do not resend a write that may have run */
    /* With is_once, a write skips the nodes for which this is true. The port of a paused node
     * stays open, and its silence would leave the outcome unknown. nullptr = skip none. */
    bool (*is_down)(const void *context, raft_id id);
    /* Tells who leads, without asking a node. It is called every few milliseconds while a call
     * waits, and a new leader is tried at once. nullptr = only replies name the leader. */
    struct raft_client_leader (*find_leader)(const void *context);
    /* Finds a node without asking the others, which may all have been replaced while the client
     * was idle. Returns false for one that has left. nullptr = only replies name new nodes. */
    bool (*find_endpoint)(const void *context, raft_id id, struct raft_endpoint *endpoint);
    /* If set, commands go to the nodes' services (service.h), which needs is_once. It returns the
     * pid of a node's wrapper, or 0 to skip the node. */
    uint32_t (*find_wrapper)(const void *context, raft_id id, bool may_be_paused);
    /* Reads the cluster's clock. nullptr = that clock never stops. */
    struct raft_client_time (*read_time)(const void *context);
    const void *context;
};

enum raft_client_outcome {
    RAFT_CLIENT_OK,        /* it was applied; result is set */
    RAFT_CLIENT_NO_LEADER, /* not accepted: no leader was found in time */
    RAFT_CLIENT_REFUSED,   /* not accepted: status contains the reason */
    RAFT_CLIENT_UNKNOWN    /* it may have been applied, or may still be, at most once */
};

struct raft_client_answer {
    enum raft_client_outcome outcome;
    enum raft_reply_status status; /* the last refusal */
    raft_id node;                  /* that answered last, 0 = none */
    raft_index index;              /* 0 = unknown, and so is term */
    raft_term term;
    struct raft_span result; /* valid until the next call */
    char why[160];           /* the reason, if not RAFT_CLIENT_OK */
    char said[200];          /* the last text that came with a refusal; any bytes */
};

enum raft_error raft_client_open(const struct raft_client_options *options,
                                 struct raft_client **client, char *message, size_t message_bytes);

/* Runs one command within timeout_ms. `hint` is the first node to try, 0 = any. If `only` is not 0,
 * no other node is tried, and its refusal is final. */
void raft_client_call(struct raft_client *client, struct raft_span command, raft_id hint,
                      raft_id only, uint32_t timeout_ms, struct raft_client_answer *answer);

struct raft_client_target {
    raft_id hint; /* first node to try; 0 = the last leader */
    raft_id only; /* the only node to try, leader or not; 0 = any */
    uint32_t timeout_ms;
};

/* Runs a command that only reads, without a log entry or a session. So its outcome is never
 * unknown: without an answer it is RAFT_CLIENT_NO_LEADER or RAFT_CLIENT_REFUSED. index and term are
 * those of the newest entry that the answer reflects. */
void raft_client_read(struct raft_client *client, struct raft_span command,
                      enum raft_read_kind kind, const struct raft_client_target *target,
                      struct raft_client_answer *answer);

/* Ends the call that another thread is in, as at its deadline. Later calls are not affected. */
void raft_client_abort(struct raft_client *client);

void raft_client_close(struct raft_client **client); /* nullptr is fine */

#endif
