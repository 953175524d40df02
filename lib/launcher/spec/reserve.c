/* SPDX-License-Identifier: MIT */
/* Binds the sockets that reserve the ports of a node. */
#include "spec/reserve.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "base/file.h"
#include "comms/udp_socket.h"

static bool set_reuse(int fd, int is_allowed)
{
    return setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &is_allowed, sizeof is_allowed) == 0;
}

/* Returns a bound TCP socket with SO_REUSEADDR off. With may_reuse, the option is on during the
 * bind. -1: errno has the reason. */
static int bind_stream(const union raft_socket_address *address, bool may_reuse)
{
    int yes = 1;
    int fd = socket(address->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool is_bound = fd >= 0 && set_reuse(fd, may_reuse) &&
                    (address->any.sa_family == AF_INET ||
                     setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof yes) == 0) &&
                    bind(fd, &address->any, raft_endpoint_bytes(address)) == 0 &&
                    set_reuse(fd, false);

    if (!is_bound) {
        raft_file_close(&fd);
    }
    return fd;
}

/* Binds without SO_REUSEADDR if possible. Linux remembers whether the first socket of a port was
 * bound with this option, even after it is turned off; a bind without it keeps other programs out.
 * The option is needed only while closed connections remain on the port, for a minute. */
static int reserve_stream(const union raft_socket_address *address)
{
    int fd = bind_stream(address, false);
    return fd < 0 && errno == EADDRINUSE ? bind_stream(address, true) : fd;
}

enum raft_error raft_reserve_port(enum raft_reserve what, const struct raft_endpoint *endpoint,
                                  int *fd, char *message, size_t message_bytes)
{
    union raft_socket_address address;
    char text[96];
    if (what == RAFT_RESERVE_UDP) {
        return raft_comms_socket_hold(endpoint, fd, message, message_bytes);
    }

    *fd = -1;
    raft_endpoint_text(endpoint, text, sizeof text);

    if (raft_endpoint_parse(endpoint, &address) != RAFT_OK) {
        snprintf(message, message_bytes, "%s is not a numeric address", text);
        return RAFT_INVALID;
    }

    *fd = reserve_stream(&address);
    if (*fd < 0) {
        enum raft_error error = errno == EADDRINUSE ? RAFT_BUSY : raft_error_of_errno(errno);
        snprintf(message, message_bytes, "cannot bind %s %s: %s", raft_reserve_name(what), text,
                 strerror(errno));
        return error;
    }

    return RAFT_OK;
}

void raft_reserve_share(enum raft_reserve what, int fd, bool is_shared)
{
    if (fd >= 0 && what != RAFT_RESERVE_UDP) {
        (void)set_reuse(fd, is_shared); /* It fails only for what is no socket. */
    }
}

bool raft_reserve_is_free(const char *host, uint16_t port)
{
    struct raft_endpoint endpoint = {.port = port};
    (void)snprintf(endpoint.host, sizeof endpoint.host, "%s", host[0] != 0 ? host : "127.0.0.1");

    char why[256];
    bool is_free = true;
    const enum raft_reserve kinds[] = {RAFT_RESERVE_UDP, RAFT_RESERVE_TCP};
    for (size_t i = 0; is_free && port != 0 && i < sizeof kinds / sizeof kinds[0]; i++) {
        int fd = -1;
        is_free = raft_reserve_port(kinds[i], &endpoint, &fd, why, sizeof why) != RAFT_BUSY;
        raft_file_close(&fd);
    }
    return is_free;
}

bool raft_reserve_is(enum raft_reserve what, int fd, const struct raft_endpoint *endpoint)
{
    union raft_socket_address address;
    int type = what == RAFT_RESERVE_UDP ? SOCK_DGRAM : SOCK_STREAM;
    return raft_endpoint_parse(endpoint, &address) == RAFT_OK &&
           raft_comms_socket_is_bound(fd, type, &address);
}

const struct raft_endpoint *raft_reserve_endpoint(enum raft_reserve what,
                                                  enum raft_transport transport,
                                                  const struct raft_spec_node *node)
{
    const struct raft_endpoint *endpoint =
        what == RAFT_RESERVE_HTTP ? &node->http : &node->endpoint;
    enum raft_reserve of_transport =
        transport == RAFT_TRANSPORT_TCP ? RAFT_RESERVE_TCP : RAFT_RESERVE_UDP;
    bool is_used = what == RAFT_RESERVE_HTTP || what == of_transport;
    return is_used && endpoint->port != 0 ? endpoint : nullptr;
}

const char *raft_reserve_name(enum raft_reserve what)
{
    static const char *const names[RAFT_RESERVES] = {
        [RAFT_RESERVE_UDP] = "UDP", [RAFT_RESERVE_TCP] = "TCP", [RAFT_RESERVE_HTTP] = "HTTP"};
    return names[what];
}
