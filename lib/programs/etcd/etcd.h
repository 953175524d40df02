/* SPDX-License-Identifier: MIT
 *
 * Decodes the peer protocol of etcd 3.4 and 3.5, without I/O. It is HTTP/1.1, and a message from
 * node A to node B takes one of three ways:
 *
 *     B: GET /raft/stream/message/B   The chunked response has 8 bytes of length before each one.
 *     B: GET /raft/stream/msgapp/B    The same for appends. A short form omits term and index.
 *     A: POST /raft                   One message; etcd uses this while it has no stream.
 *
 * flow.c cuts the output of A into pieces. A message becomes one whole chunk or request, in the
 * long form, so it can be lost, repeated or delayed. message.c decodes its protocol buffer, and
 * facts.c passes it to rules/facts.h. Snapshots and all other requests are not decoded.
 */
#ifndef RAFT_ETCD_ETCD_H
#define RAFT_ETCD_ETCD_H

#include "base/buffer.h"
#include "rules/facts.h"

enum { RAFT_ETCD_BYTES_MAX = RAFT_PACKET_BYTES_MAX - 1024 }; /* of one piece */

/* A heartbeat is an append whose previous entry is missing. Finish it as a program's message. */
struct raft_etcd_message {
    struct raft_program_message common; /* without nodes and ids; the entries borrow their data */
    uint64_t sender, receiver;          /* etcd's member ids; 0 = the message only tests the link */
    bool is_heartbeat;                  /* or the reply to one */
    bool changes_members;
};

/* Decodes a protocol buffer. Returns false if it is malformed or of an unknown type. */
[[nodiscard]] bool raft_etcd_read(struct raft_span bytes, struct raft_etcd_message *message);
/* Sets the nodes and the ids. reply_to -1 = it is no reply, or its request is unknown. */
void raft_etcd_address(struct raft_etcd_message *message, raft_id from, raft_id to, int64_t id,
                       int64_t reply_to);

/* What a node writes to one connection. The caller sets `emit` and `context`; the rest is zeros. */
struct raft_etcd_flow {
    /* Gets the next bytes for the peer. If message is not nullptr, they contain it at `buffer`. */
    void (*emit)(void *context, struct raft_span bytes, struct raft_etcd_message *message,
                 struct raft_span buffer);
    void *context;
    const char *problem; /* why the decoder has stopped; nullptr = it has not */
    bool is_broken;      /* it has stopped inside a stream: the connection must be closed */
    bool is_plain;       /* all further bytes pass unchanged */
    bool is_chunked;     /* chunks of a body come next */
    bool is_stream;      /* the body has messages */
    bool has_appends;    /* it is the stream msgapp */
    char request[32];    /* the first bytes from the peer, terminated */
    struct raft_buffer input, frames; /* not decoded yet: of the connection, of its stream */
    struct raft_etcd_message last;    /* the newest append of the stream, without entries */
};

void raft_etcd_flow_write(struct raft_etcd_flow *flow, struct raft_span bytes);
/* Gets what the peer writes to the same connection; only the start of its request is kept. */
void raft_etcd_flow_read(struct raft_etcd_flow *flow, struct raft_span bytes);
void raft_etcd_flow_finish(struct raft_etcd_flow *flow);

/* etcd's replies do not name their request. Sets reply_to of a message that the node has sent. */
void raft_etcd_find_request(struct raft_facts *facts, struct raft_etcd_message *message);
/* Passes on a message that the node has sent or received. With is_judged it updates the facts and
 * is checked against the rules of Raft; otherwise only the observers see it. */
void raft_etcd_tell(struct raft_facts *facts, struct raft_etcd_message *message, bool is_judged,
                    raft_time now);
/* Compares the facts (the state of the node as its messages show it) with a role and a term from
 * another source. Adopts these if is_sure, or if no message has shown any. Returns false if they
 * still differ. Ignores an older term. */
bool raft_etcd_follow(struct raft_facts *facts, enum raft_role role, raft_term term, bool is_sure);
/* Notes that a snapshot begins to arrive, or that its transfer has ended in any way. */
void raft_etcd_note_snapshot(struct raft_facts *facts, bool is_arriving);
/* Notes that the node sends nothing. If it leads, its log is unknown until its next append. */
void raft_etcd_note_silence(struct raft_facts *facts);

#endif
