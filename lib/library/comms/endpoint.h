/* SPDX-License-Identifier: MIT
 *
 * Endpoints (a host and a port) as socket addresses and as text. The adapters know only numeric
 * hosts; lib/library/server finds the addresses of names.
 */
#ifndef RAFT_COMMS_ENDPOINT_H
#define RAFT_COMMS_ENDPOINT_H

#include <netinet/in.h>

#include "comms/comms.h"

/* An IPv4 or IPv6 socket address. */
union raft_socket_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/* Converts an endpoint. RAFT_INVALID if host is not a numeric address. */
enum raft_error raft_endpoint_parse(const struct raft_endpoint *endpoint,
                                    union raft_socket_address *address);

/* Converts an address back; endpoint->id stays. */
void raft_endpoint_write(const union raft_socket_address *address, struct raft_endpoint *endpoint);

/* Returns the size of an address of its family; 0 for any other family. */
socklen_t raft_endpoint_bytes(const union raft_socket_address *address);

/* Whether family, host and port are equal. */
bool raft_endpoint_equals(const union raft_socket_address *a, const union raft_socket_address *b);

/* Whether family and host are equal. */
bool raft_endpoint_has_host(const union raft_socket_address *a, const union raft_socket_address *b);

/* Whether host and port are equal, however they are written. A name equals only a name. */
bool raft_endpoint_is_same(const struct raft_endpoint *a, const struct raft_endpoint *b);

/* Whether the host is this machine's loopback address. */
bool raft_endpoint_is_loopback(const union raft_socket_address *address);

/* Writes "127.0.0.1:9101" or "[::1]:9101". */
void raft_endpoint_text(const struct raft_endpoint *endpoint, char *text, size_t bytes);

/* Reads such a text; "localhost" is 127.0.0.1, and endpoint->id stays. Returns RAFT_INVALID, and
 * changes nothing, without a numeric address and a port from 1 to 65535. */
enum raft_error raft_endpoint_read(const char *text, struct raft_endpoint *endpoint);

/* Whether a text of at most 63 bytes can be the name of a host: letters, digits, dots, dashes and
 * underscores, with a letter behind the last dot. */
bool raft_endpoint_is_name(const char *text);

/* Reads an endpoint whose host may also be a name: "db1.example.org:9101". RAFT_TOO_LARGE: the name
 * has more than 63 bytes. */
enum raft_error raft_endpoint_read_name(const char *text, struct raft_endpoint *endpoint);

#endif
