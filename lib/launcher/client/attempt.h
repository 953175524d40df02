/* SPDX-License-Identifier: MIT
 *
 * A call runs one command, in one or more attempts. An attempt sends it to one node and waits for a
 * reply of any node. A slot is the position of a node in wire.members. Internal to
 * lib/launcher/client. */
#ifndef RAFT_CLIENT_ATTEMPT_H
#define RAFT_CLIENT_ATTEMPT_H

#include "client/service.h"
#include "client/wire.h"

enum { NO_SLOT = RAFT_NODES_MAX, MISSED_MAX = 64 };
enum { ABORT_MS = 100 }; /* raft_client_abort() is noticed within this time */

struct raft_client {
    uint8_t identity[16];
    uint64_t seq;
    raft_index known;             /* committed index from a reply; falls after a restore */
    uint64_t known_ms;            /* when a leader last sent one */
    uint64_t datagram_id;         /* of the last datagram sent */
    uint32_t leader;              /* slot of the last leader; 0 at first */
    bool must_refresh;            /* a node is gone or unknown: request the list of nodes */
    bool awaits_addresses;        /* the last request for the list has no reply yet */
    uint64_t refreshed_ms;        /* when the list was last requested */
    uint32_t heartbeat_ms;        /* as in the options, within the limits of a first wait */
    uint64_t took_ms;             /* the duration of the last call */
    bool is_once;                 /* commands are never repeated (client.h) */
    _Atomic uint64_t deadline_ms; /* of the present call */
    bool (*is_down)(const void *context, raft_id id);              /* as in the options */
    struct raft_client_leader (*find_leader)(const void *context); /* as in the options */
    struct raft_client_leader found; /* the last leader that it returned */
    bool (*find_endpoint)(const void *context, raft_id id, struct raft_endpoint *endpoint);
    uint32_t (*find_wrapper)(const void *context, raft_id id, bool may_be_paused);
    struct raft_client_time (*read_time)(const void *context);
    struct raft_service_message message; /* the last one for or from a service */
    const void *context;
    struct raft_client_wire wire;
};

enum attempt {
    ATTEMPT_ANSWERED,
    ATTEMPT_CLOSED, /* the node certainly did not receive it */
    ATTEMPT_BROKEN, /* the connection ended: the node may have received it */
    ATTEMPT_SILENT  /* no reply in time */
};

struct client_call {
    struct raft_span command;
    enum raft_read_kind read;
    uint64_t seq;      /* 0 = a hello: it requests an index and the list of nodes */
    raft_index known;  /* client->known when the call began */
    uint32_t target;   /* slot of the node to ask */
    uint32_t sent_to;  /* the target of the last attempt */
    uint64_t sent_id;  /* the datagram of that attempt */
    uint32_t turn;     /* slot of the last node that was tried without a hint */
    uint32_t elected;  /* slot of a new leader, which is tried next; NO_SLOT = none */
    uint32_t tried;    /* nodes tried since the last pause */
    uint32_t pause_ms; /* length of the next pause */
    uint32_t wait_ms;  /* for the next reply */
    int retry_left_ms; /* time that a further attempt needs */
    uint64_t silent;   /* a bit for each member that missed a wait and has not replied since */
    bool is_single;    /* try one node only */
    bool is_refused;   /* a node refused an attempt */
    bool may_have_run; /* a node may have accepted an attempt that is not in `missed` */
    uint32_t missed_count;
    uint64_t missed[MISSED_MAX]; /* datagrams without a reply; a late refusal removes its own */
    uint32_t from;               /* slot of the node that replied */
    struct raft_reply reply;
};

/* With is_once, a command that a node may already have is not sent again. */
static inline bool must_not_repeat(const struct raft_client *client, const struct client_call *call)
{
    bool is_write = call->seq != 0 && call->read == RAFT_READ_NOT;
    return client->is_once && call->may_have_run && is_write;
}

/* Returns the slot of a node, which it adds if find_endpoint knows it; members.count = none. */
uint32_t raft_attempt_find_node(struct raft_client *client, raft_id id);

/* Sends to call->target and waits, unless skips_wait. Stores a reply in call->reply. */
enum attempt raft_attempt_make(struct raft_client *client, struct client_call *call,
                               bool skips_wait);

/* service.c: the same for a client of a service. It waits until the deadline of the call. */
enum attempt raft_attempt_service(struct raft_client *client, struct client_call *call);

/* Pauses before the next round of attempts. True: a late reply came, and is in call->reply. */
bool raft_attempt_pause(struct raft_client *client, struct client_call *call);

#endif
