/* SPDX-License-Identifier: MIT
 *
 * Makes the socket calls of the program in its place, on a copy of its descriptor. So the relay
 * learns which node has which port, and can put itself between two nodes. Begin reading at the end.
 *
 * Each make_*() function returns the result of its call, -errno, or RAFT_SOCKETS_PASS to leave the
 * call to the kernel. call->made is the system call as the program has made it.
 *
 *     port    an IP address, a port number and a protocol; call->port is the one in the call
 *     name    the same as a sockaddr
 *     any     the address 0.0.0.0 or ::, which stands for all interfaces
 *     local   an address of this machine
 *     claim   an entry of the status table that says which node has a port: its "owner"
 *     peer    an owner other than this node; only traffic with a peer meets faults
 *     proxy   a socket of the relay, to which a UDP socket connects instead of its target
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <string.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/clock.h"
#include "relay/door.h"
#include "relay/internal.h"

enum { CALLS_MAX = 64, CONTROL_BYTES = 1024, UDP_BYTES_MAX = 65507 };

/* -- bind and listen --------------------------------------------------------------------------- */

/* Calls listen() for TCP or bind() for UDP, and claims the port. The claim comes first, so that no
 * other node can reach the port without the relay; an error takes it back. But if another node has
 * the port open (a "sharer"), it is claimed only after a successful call. */
static int64_t open_port(struct raft_relay_call *call, struct raft_shm_port port, bool is_any)
{
    struct raft_relay *relay = call->relay;
    const struct raft_relay_options *options = &relay->options;
    const struct raft_shm_claim former = raft_shm_claim_read(options->shm, options->slot, &port);
    if (raft_relay_find_sharer(relay, call->fd, &port, &former) == 0) {
        raft_relay_claim(relay, &port, is_any);
    }

    int result = port.protocol == RAFT_SHM_TCP ? raft_relay_make_listener(call, &port)
                                               : bind(call->fd, &call->name.any, call->name.bytes);
    if (result != 0) {
        int error = errno;
        /* The claim above has made room for this one, or else it was not stored either. */
        (void)raft_shm_claim_write(options->shm, options->slot, &port, &former);
        return -error;
    }

    port = raft_relay_own_port(call->fd, port.protocol); /* After a failed connect it is new. */
    raft_relay_claim(relay, &port, is_any);
    relay->ports_count++;

    raft_id sharer = raft_relay_find_sharer(relay, call->fd, &port, &former);
    if (sharer != 0) { /* The kernel chooses the receiver. */
        raft_relay_report(relay, RAFT_RELAY_SHARED,
                          "faults miss traffic to port %u: n%u has opened it on the same address",
                          port.port, sharer);
    }

    if (port.protocol == RAFT_SHM_UDP) {
        raft_relay_check_connected(relay, &port);
    }
    return 0;
}

/* A socket for all interfaces is bound to the loopback. Nodes reach it at any local address, unless
 * they have addresses of their own. */
static int64_t make_bind(struct raft_relay_call *call)
{
    struct raft_shm_port *port = &call->port;
    bool is_any = raft_relay_is_any(port);
    if (is_any) {
        bool is_ipv4 = raft_relay_get_option(call->fd, IPPROTO_IPV6, IPV6_V6ONLY) != 1;
        port->ip = raft_relay_home(call->relay, is_ipv4);
        call->name = raft_relay_make_name(call->fd, port);
        is_any = call->relay->options.host == nullptr;
    }

    if (port->protocol == RAFT_SHM_UDP && port->port != 0) {
        return open_port(call, *port, is_any);
    }

    if (port->port != 0) { /* A restart must not wait for old connections in TIME_WAIT. */
        setsockopt(call->fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    }
    int error = raft_relay_bind_program(call);
    if (error != 0) {
        return error;
    }

    *port = raft_relay_own_port(call->fd, port->protocol);
    if (port->protocol == RAFT_SHM_UDP) {
        raft_relay_claim(call->relay, port, is_any);
    } else { /* Stores is_any for make_listen(), which sees only the loopback address. */
        const struct raft_relay_options *options = &call->relay->options;
        struct raft_shm_claim claim = raft_shm_claim_read(options->shm, options->slot, port);
        claim.is_any = is_any;
        if (!raft_shm_claim_write(options->shm, options->slot, port, &claim)) {
            return -ENOMEM;
        }
    }
    return 0;
}

/* Returns the socket's own port. Binds a socket that has none, as the kernel would; to the address
 * `ip` if it has no address either. */
static struct raft_shm_port ensure_port(const struct raft_relay_call *call, struct in6_addr ip)
{
    struct raft_shm_port own = raft_relay_own_port(call->fd, call->port.protocol);
    if (own.port != 0) {
        return own;
    }

    if (raft_relay_is_any(&own)) {
        own.ip = ip;
    }
    setsockopt(call->fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &(int){0}, sizeof(int));
    raft_relay_bind(call->fd, &own); /* After an error the call fails too. */
    return raft_relay_own_port(call->fd, own.protocol);
}

/* Publishes the port of a UDP socket that sends, because the answers come to it. */
static void claim_source(const struct raft_relay_call *call, struct in6_addr ip)
{
    const struct raft_shm_port own = ensure_port(call, ip);
    if (raft_relay_find_owner(call->relay, &own).node != call->relay->options.self) {
        raft_relay_claim(call->relay, &own, false);
    }
}

static int64_t make_listen(struct raft_relay_call *call)
{
    bool is_ipv4 = raft_relay_get_option(call->fd, IPPROTO_IPV6, IPV6_V6ONLY) != 1;
    const struct raft_shm_port port = ensure_port(call, raft_relay_home(call->relay, is_ipv4));
    const struct raft_relay_options *options = &call->relay->options;
    return open_port(call, port, raft_shm_claim_read(options->shm, options->slot, &port).is_any);
}

/* -- connect ----------------------------------------------------------------------------------- */

/* Returns where to connect: to the real address of the node that has the port, else as called. */
static struct raft_relay_name name_target(const struct raft_relay_call *call,
                                          const struct raft_relay_target *target)
{
    return target->node != 0 ? raft_relay_make_name(call->fd, &target->port) : call->name;
}

/* Connects to a peer through the relay, and to any other target directly. */
static int64_t connect_tcp(struct raft_relay_call *call, struct raft_relay_target target)
{
    struct tcp_info info = {.tcpi_state = TCP_CLOSE};
    getsockopt(call->fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
    if (info.tcpi_state != TCP_CLOSE) { /* The program asks how an earlier connect has ended. */
        return RAFT_SOCKETS_PASS;
    }

    /* With this option the kernel would connect only at the first write. */
    setsockopt(call->fd, IPPROTO_TCP, TCP_FASTOPEN_CONNECT, &(int){0}, sizeof(int));

    int result = 0;
    if (!raft_relay_is_peer(call->relay, &target)) {
        const struct raft_relay_name name = name_target(call, &target);
        if (target.node != 0) {
            raft_relay_show_pass(call->relay, call->fd, &name.any, name.bytes);
        }
        result = raft_relay_connect(call->fd, &name);
        target = raft_relay_find_owner(call->relay, &call->port);
        /* A node may have opened this port just now. Then AF_UNSPEC undoes the connect. */
        if (raft_relay_is_peer(call->relay, &target)) {
            raft_relay_connect(call->fd, &(struct raft_relay_name){.bytes = sizeof name.any});
        } else {
            result = raft_relay_delay_refusal(call->relay, call->fd, &call->port, result);
        }
    }

    if (raft_relay_is_peer(call->relay, &target)) {
        result = raft_relay_open_stream(call->relay, call->fd, &target);
    }

    raft_relay_note_unanswered(call->relay, &target);

    /* On a socket that is connecting, the kernel ignores the address and waits for the result. */
    bool must_wait = result == -EINPROGRESS && (fcntl(call->fd, F_GETFL) & O_NONBLOCK) == 0;
    return must_wait ? RAFT_SOCKETS_PASS : result;
}

/* A UDP socket may connect to a port that a peer opens only later. So it gets a proxy also if the
 * port has no owner yet, except for the ports of system services such as DNS. If a peer opens one
 * of those later, it finds this socket by its claim, and reports that faults miss it. */
static int64_t make_connect(struct raft_relay_call *call)
{
    const struct raft_relay_target target = raft_relay_find_owner(call->relay, &call->port);
    if (call->port.protocol == RAFT_SHM_TCP) {
        return connect_tcp(call, target);
    }

    bool may_get_owner = target.node == 0 && target.port.port >= IPPORT_RESERVED;
    if (may_get_owner || raft_relay_is_peer(call->relay, &target)) {
        return raft_relay_open_proxy(call->relay, call->fd, &target.port);
    }

    const struct raft_relay_name name = name_target(call, &target);
    int result = raft_relay_connect(call->fd, &name);
    if (result == 0) {
        claim_source(call, target.port.ip);
        const struct raft_relay_target owner = raft_relay_find_owner(call->relay, &target.port);
        if (raft_relay_is_peer(call->relay, &owner)) { /* It has opened the port just now. */
            raft_relay_report_connected(call->relay, call->relay->options.self, owner.node,
                                        owner.port.port);
        }
    }
    return result;
}

/* -- send -------------------------------------------------------------------------------------- */

/* Copies the datagram into relay->buffer. Returns its length, or -errno. */
static int64_t read_datagram(const struct raft_relay_call *call)
{
    size_t bytes = 0;
    for (size_t i = 0; i < call->message.msg_iovlen; i++) {
        struct iovec part = {(void *)(uintptr_t)call->made.arguments[1], call->made.arguments[2]};
        if (call->made.number != SYS_sendto &&
            !raft_sockets_read(&call->made, (uintptr_t)call->message.msg_iov + i * sizeof part,
                               &part, sizeof part)) {
            return -EFAULT;
        }

        if (i >= IOV_MAX || part.iov_len > UDP_BYTES_MAX - bytes) {
            return -EMSGSIZE;
        }

        if (!raft_sockets_read(&call->made, (uintptr_t)part.iov_base, call->relay->buffer + bytes,
                               part.iov_len)) {
            return -EFAULT;
        }
        bytes += part.iov_len;
    }
    return (int64_t)bytes;
}

/* Sends one datagram. Of sendmmsg() that is the first; the program repeats the call for the others.
 * `more` is MSG_MORE or 0. */
static int64_t send_udp(struct raft_relay_call *call, bool is_local, int more)
{
    char control[CONTROL_BYTES];
    int64_t bytes = read_datagram(call);
    struct msghdr message = {.msg_iov = &(struct iovec){call->relay->buffer, (size_t)bytes},
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = call->message.msg_controllen,
                             .msg_flags = more};
    if (bytes < 0 || message.msg_controllen > sizeof control ||
        !raft_sockets_read(&call->made, (uintptr_t)call->message.msg_control, control,
                           message.msg_controllen)) {
        return bytes < 0 ? bytes : -ENOBUFS;
    }

    if (is_local) {
        const struct raft_relay_target target = raft_relay_find_owner(call->relay, &call->port);
        claim_source(call, raft_relay_home(call->relay, raft_relay_is_ipv4(&target.port)));

        /* With these options a program builds one datagram in several calls. The relay treats each
         * call as a datagram of its own. */
        if (raft_relay_is_peer(call->relay, &target) &&
            (more != 0 || raft_relay_get_option(call->fd, IPPROTO_UDP, UDP_CORK) == 1)) {
            raft_relay_report(call->relay, RAFT_RELAY_SPLIT,
                              "its datagrams to n%u may be split: it uses MSG_MORE or UDP_CORK",
                              target.node);
        }
        int failed = raft_relay_send_datagram(call->relay, call->fd, &call->port, &message);
        if (failed != 0) {
            bytes = failed;
        }
    } else {
        message.msg_name = call->name.bytes > 0 ? &call->name.any : nullptr;
        message.msg_namelen = call->name.bytes;
        if (sendmsg(call->fd, &message, more | MSG_DONTWAIT | MSG_NOSIGNAL) < 0) {
            bytes = -errno;
        }
    }

    if (call->made.number != SYS_sendmmsg || bytes < 0) {
        return bytes;
    }

    /* sendmmsg() stores the bytes sent in msg_len, and returns the number of datagrams. */
    uint64_t length_at = call->made.arguments[1] + offsetof(struct mmsghdr, msg_len);
    return raft_sockets_write(&call->made, length_at, (uint32_t)bytes) ? 1 : -EFAULT;
}

static int64_t make_send(struct raft_relay_call *call, bool is_local)
{
    uint64_t flags = call->made.arguments[call->made.number == SYS_sendmsg ? 2 : 3];
    if (call->port.protocol == RAFT_SHM_TCP) { /* as if the kernel had no TCP Fast Open */
        return is_local && (flags & MSG_FASTOPEN) != 0 ? -EOPNOTSUPP : RAFT_SOCKETS_PASS;
    }

    bool is_several = call->made.number == SYS_sendmmsg;
    if (is_several && (uint32_t)call->made.arguments[2] == 0) {
        return 0;
    }

    const struct raft_shm_port own = raft_relay_own_port(call->fd, RAFT_SHM_UDP);
    if (!is_local && own.port == 0) { /* For another host it stays on all interfaces. */
        claim_source(call, own.ip);
    }

    /* sendmmsg() is not left to the kernel, because a later message of it may be for a node. */
    return is_local || is_several ? send_udp(call, is_local, (int)flags & MSG_MORE)
                                  : RAFT_SOCKETS_PASS;
}

/* -- all calls --------------------------------------------------------------------------------- */

/* Reads the address of a call; name.bytes 0 = it has none. False: see errno. */
static bool read_address(struct raft_relay_call *call)
{
    const uint64_t *arguments = call->made.arguments;
    uint64_t address = 0;
    uint32_t bytes = 0;
    if (call->made.number == SYS_sendmsg || call->made.number == SYS_sendmmsg) {
        if (!raft_sockets_read(&call->made, arguments[1], &call->message, sizeof call->message)) {
            return false;
        }
        address = (uintptr_t)call->message.msg_name;
        bytes = call->message.msg_namelen;
    } else if (call->made.number != SYS_listen) {
        int at = call->made.number == SYS_sendto ? 4 : 1; /* the argument with the address */
        address = arguments[at];
        bytes = (uint32_t)arguments[at + 1];
        call->message.msg_iovlen = 1;
    }

    bytes = MIN(bytes, sizeof call->name.path);
    call->name.bytes = address != 0 ? bytes : 0;
    return raft_sockets_read(&call->made, address, &call->name.path, call->name.bytes);
}

/* Replaces the target 0.0.0.0 or :: as the kernel does: by the socket's own IPv4 address, or else
 * by the loopback. */
static void resolve_any(struct raft_relay_call *call)
{
    const struct raft_shm_port own = raft_relay_own_port(call->fd, call->port.protocol);
    bool is_ipv4 = raft_relay_is_ipv4(&call->port);
    call->port.ip = is_ipv4 && raft_relay_is_ipv4(&own) && !raft_relay_is_any(&own)
                        ? own.ip
                        : raft_relay_loopback(is_ipv4 || raft_relay_is_ipv4(&own), own.protocol).ip;
}

/* A client's call is connect() or sendto(). Only TCP to a node goes through the relay. */
static int64_t make_client_call(struct raft_relay_call *call)
{
    int protocol = raft_relay_get_option(call->fd, SOL_SOCKET, SO_PROTOCOL);
    int family = raft_relay_get_option(call->fd, SOL_SOCKET, SO_DOMAIN);
    if (!raft_relay_read_name(&call->name, &call->port) || family != call->name.any.sa_family) {
        return RAFT_SOCKETS_PASS;
    }

    call->port.protocol = protocol == IPPROTO_UDP ? RAFT_SHM_UDP : RAFT_SHM_TCP;
    if (raft_relay_is_any(&call->port)) {
        resolve_any(call);
    }

    const struct raft_relay_target target = raft_relay_find_owner(call->relay, &call->port);
    if (target.node == 0 || !raft_relay_is_local(&call->port)) {
        return RAFT_SOCKETS_PASS;
    }

    raft_relay_read_faults(call->relay);
    raft_relay_note_contact(call->relay, &target,
                            protocol == IPPROTO_TCP ? RAFT_SHM_CONTACT_TCP
                                                    : RAFT_SHM_CONTACT_OTHER);

    if (protocol != IPPROTO_TCP) {
        raft_relay_report(call->relay, RAFT_RELAY_PROTOCOL,
                          "faults miss its traffic to port %u of n%u, which is not TCP",
                          target.port.port, target.node);
        return RAFT_SOCKETS_PASS;
    }

    return call->made.number == SYS_connect ? connect_tcp(call, target) : make_send(call, true);
}

/* Returns whether the kernel will refuse the call because of its address. */
static bool has_bad_address(const struct raft_relay_call *call, int family, bool has_address)
{
    if (has_address) {
        return family == AF_INET && call->name.any.sa_family != AF_INET;
    }

    /* Of sendmmsg() only the first message was read, and later ones may have an address. */
    return call->made.number != SYS_listen && call->made.number != SYS_sendmmsg;
}

/* Returns whether a connect or a send goes to one address of this machine. Resolves 0.0.0.0. */
static bool find_local_target(struct raft_relay_call *call)
{
    if (raft_relay_is_any(&call->port)) {
        resolve_any(call);
    }

    if (raft_relay_check_group(call)) {
        return false;
    }

    return raft_relay_is_local(&call->port);
}

/* Passes a TCP connection with another cluster to the outer relay. False: the call is none. */
static bool make_outer_call(struct raft_relay_call *call, int64_t *result)
{
    struct raft_relay *outer = raft_relay_find_outer(call->relay, &call->port);
    if (outer == nullptr) {
        return false;
    }

    /* gRPC and getaddrinfo() connect a UDP socket to a TCP port's number, only to find a route. */
    bool is_udp = call->port.protocol != RAFT_SHM_TCP;
    if (is_udp && raft_relay_find_other(outer, &call->port, 0).node == 0) {
        return false;
    }

    if (is_udp) {
        raft_relay_report(call->relay, RAFT_RELAY_PROTOCOL,
                          "faults miss its traffic to port %u of another cluster, which is not TCP",
                          call->port.port);
        return false;
    }

    struct raft_relay_call passed = *call;
    passed.relay = outer;
    const struct raft_relay_target target = raft_relay_find_planned(outer, &call->port);
    raft_relay_read_faults(outer);
    raft_relay_note_contact(outer, &target, RAFT_SHM_CONTACT_TCP);
    *result = connect_tcp(&passed, target);
    raft_relay_poll_at(outer, raft_clock_ns());
    return true;
}

/* The nodes of an application need not talk to each other, so a fault between them may be idle.
 * Faults affect their UDP as they do their TCP. */
static void note_peer(const struct raft_relay_call *call)
{
    const struct raft_relay_target target = raft_relay_find_owner(call->relay, &call->port);
    if (raft_relay_is_peer(call->relay, &target)) {
        raft_relay_read_faults(call->relay);
        raft_relay_note_contact(call->relay, &target, RAFT_SHM_CONTACT_TCP);
    }
}

static int64_t make_socket_call(struct raft_relay_call *call)
{
    long number = call->made.number;
    bool has_address = raft_relay_read_name(&call->name, &call->port);
    int protocol = raft_relay_get_option(call->fd, SOL_SOCKET, SO_PROTOCOL);
    int family = raft_relay_get_option(call->fd, SOL_SOCKET, SO_DOMAIN);

    if (number == SYS_bind && family == AF_UNIX && call->name.any.sa_family == AF_UNIX) {
        return raft_relay_bind_unix(call);
    }

    /* The relay carries only TCP and UDP. */
    if (!raft_relay_check_kind(call, family, protocol)) {
        return RAFT_SOCKETS_PASS;
    }

    if (has_bad_address(call, family, has_address)) {
        return RAFT_SOCKETS_PASS;
    }

    call->port.protocol = protocol == IPPROTO_UDP ? RAFT_SHM_UDP : RAFT_SHM_TCP;
    if (number == SYS_bind) {
        return make_bind(call);
    }

    if (number == SYS_listen) {
        return protocol == IPPROTO_UDP ? RAFT_SOCKETS_PASS : make_listen(call);
    }

    bool is_local = has_address && find_local_target(call);
    bool may_be_outer = is_local && (number == SYS_connect || protocol == IPPROTO_UDP);
    int64_t result = 0;
    if (may_be_outer && make_outer_call(call, &result)) {
        return result;
    }

    if (may_be_outer && call->relay->options.open_outer != nullptr) {
        note_peer(call);
    }

    if (number == SYS_connect) {
        return is_local ? make_connect(call) : RAFT_SOCKETS_PASS;
    }
    return make_send(call, is_local);
}

/* Handles a call that cannot be read. The kernel refuses a bad pointer or descriptor by itself. */
static int64_t handle_unreadable(struct raft_relay_call *call)
{
    if (errno == EMFILE || errno == ENFILE) {
        return -errno;
    }

    if (errno == EFAULT || errno == EBADF || errno == ESRCH) {
        return RAFT_SOCKETS_PASS;
    }

    raft_relay_report(call->relay, RAFT_RELAY_UNSEEN,
                      "faults miss its traffic: its socket calls cannot be read (%s)",
                      strerror(errno));
    if (call->made.number == SYS_listen && call->relay->options.door != nullptr) {
        raft_relay_report(call->relay, RAFT_RELAY_UNGUARDED, RAFT_DOOR_UNREADABLE);
        return -EPERM;
    }
    return RAFT_SOCKETS_PASS;
}

static int64_t make_call(struct raft_relay_call *call)
{
    if (call->made.number < 0) {
        raft_relay_report(call->relay, RAFT_RELAY_UNSEEN,
                          "faults miss the traffic of its 32-bit program");
        if (call->relay->options.door != nullptr) {
            raft_relay_report(call->relay, RAFT_RELAY_UNGUARDED, RAFT_DOOR_32_BIT);
            return -EPERM;
        }
        return RAFT_SOCKETS_PASS;
    }

    if (!read_address(call)) {
        return handle_unreadable(call);
    }

    if (call->name.any.sa_family == AF_UNIX && call->name.bytes > sizeof(sa_family_t) &&
        call->made.number != SYS_bind) {
        raft_relay_check_unix(call);
    }

    if (call->name.any.sa_family == AF_UNSPEC && call->made.number != SYS_connect) {
        call->name.any.sa_family = AF_INET; /* The kernel reads such an address as IPv4. */
    }

    /* A send without an address is on a connected socket, whose connect() the relay has seen. */
    if (call->name.bytes == 0 && call->made.number != SYS_listen &&
        call->made.number != SYS_sendmmsg) {
        return RAFT_SOCKETS_PASS;
    }

    call->fd = raft_sockets_copy(&call->made);
    if (call->fd < 0) {
        return handle_unreadable(call);
    }

    int64_t result =
        call->relay->options.is_client ? make_client_call(call) : make_socket_call(call);
    close(call->fd);
    return result;
}

void raft_relay_take_calls(struct raft_relay *relay, struct raft_relay_watch *watch, uint32_t)
{
    struct raft_sockets_call made;
    for (int i = 0; i < CALLS_MAX && raft_sockets_next(watch->fd, &made); i++) {
        struct raft_relay_call call = {.relay = relay, .made = made};
        raft_sockets_answer(watch->fd, &made, make_call(&call));
        relay->found |= RAFT_RELAY_CALLED;
    }
}
