/* SPDX-License-Identifier: MIT
 *
 * Opens a transport and a server on it: for a node inside a program (embed.h), and for raftnode.
 */
#ifndef RAFT_SERVER_OPEN_H
#define RAFT_SERVER_OPEN_H

#include "node/advice.h"
#include "node/kind.h"
#include "server/discovery.h"
#include "server/embed.h"

struct raft_server_parts {
    struct raft_server_options options; /* if udp is nullptr, the fields below open it */
    struct raft_node_maker maker;
    struct raft_known_endpoints nodes; /* list and count must be set */
    uint64_t cluster;                  /* id in the datagrams */
    enum raft_transport transport;
    int socket;                            /* of the transport, bound already; 0 = none */
    const uint8_t *key;                    /* nullptr = none */
    const char *key_file;                  /* nullptr = none */
    const struct raft_server_names *names; /* only for embed.c */
    bool awaits_recovery;                  /* see raft_node_await_recovery() */
    enum raft_advice_host host;            /* for the advice of a waiting node */
    const char *spec_file;                 /* the same; nullptr = none */
};

/* server.c: as raft_server_new(), with any kind of node. */
struct raft_server *raft_server_make(const struct raft_server_options *options,
                                     const struct raft_node_maker *maker);

/* The server takes log, udp and app. After an error they are still the caller's, and message says
 * what is wrong. */
enum raft_error raft_server_open_with(struct raft_server_parts *parts, struct raft_server **server,
                                      char *message, size_t message_bytes);

/* The names that error messages use for fields of raft_server_config. lib/library/embed has its
 * own. */
struct raft_server_names {
    const char *directory;
    const char *election;
    const char *heartbeat;
    const char *members; /* nullptr: self, others and others_count */
};

/* embed.c: as raft_server_open(). */
enum raft_error raft_server_open_named(const struct raft_server_config *config,
                                       const struct raft_server_names *names,
                                       struct raft_server **server, char *message,
                                       size_t message_bytes);

/* As raft_node_excuse_founders(). Call it before the start. */
void raft_server_excuse_founders(struct raft_server *server, const struct raft_config *removed);

#endif
