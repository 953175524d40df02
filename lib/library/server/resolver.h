/* SPDX-License-Identifier: MIT
 *
 * Finds the addresses of host names. A name server may take many seconds to answer, so each lookup
 * has its own thread.
 */
#ifndef RAFT_SERVER_RESOLVER_H
#define RAFT_SERVER_RESOLVER_H

#include "comms/endpoint.h"

struct raft_resolver;

enum { RAFT_RESOLVED_MAX = 8 };

struct raft_resolved {
    char name[64];
    /* The addresses to which this host has a route, IPv4 first. Without any, the first address. */
    union raft_socket_address addresses[RAFT_RESOLVED_MAX];
    uint32_t count;   /* 0 = not found */
    bool is_complete; /* false: the lookup of IPv6 addresses was skipped */
    char why[96];     /* the error, if count is 0 */
};

/* Finds addresses of this family: AF_INET, AF_INET6, or AF_UNSPEC for both. */
struct raft_resolver *raft_resolver_create(int family);

/* Is readable when there are answers. */
int raft_resolver_fd(const struct raft_resolver *resolver);

/* Starts a lookup, unless one for this name is running. Without wants_all, IPv6 is looked up only
 * if there is no usable IPv4 address: some name servers never answer IPv6 queries. */
void raft_resolver_ask(struct raft_resolver *resolver, const char *name, bool wants_all);

/* Takes an answer; false if there is none. */
bool raft_resolver_take(struct raft_resolver *resolver, struct raft_resolved *answer);

/* Returns at once, even if threads still wait for a name server. *resolver becomes nullptr. */
void raft_resolver_free(struct raft_resolver **resolver);

/* Whether an address belongs to this host. */
bool raft_resolver_is_local(const union raft_socket_address *address);

/* Returns the address of the answer that this host has, if it has exactly one of this family. Else
 * nullptr: then the kernel chooses the right source for each peer. */
const union raft_socket_address *raft_resolver_own(const struct raft_resolved *answer, int family);

/* Replaces a host name with the wildcard address ("localhost": with 127.0.0.1), for bind(). The
 * name is not resolved: in a container it may have no address yet, or an outdated one. */
void raft_resolver_prepare_bind(struct raft_endpoint *endpoint);

/* The addresses at which a node was asked and stayed silent. They are kept by value, because a name
 * server may give them in another order each time. */
struct raft_tried {
    union raft_socket_address addresses[RAFT_RESOLVED_MAX];
    uint32_t count;
};

/* Ignores an endpoint that is not numeric. */
void raft_resolver_add_tried(struct raft_tried *tried, const struct raft_endpoint *endpoint);

/* *attempt modulo answer->count is the index of an address. Increases *attempt until this address
 * is an untried one. Returns false if all were tried, or if the list is full. */
bool raft_resolver_skip_tried(const struct raft_tried *tried, const struct raft_resolved *answer,
                              uint32_t *attempt);

#endif
