/* SPDX-License-Identifier: MIT
 *
 * Makes the socket calls of the program, on a copy of its descriptor. Each function returns the
 * result of its call, -errno, or RAFT_SOCKETS_PASS to leave the call to the kernel.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/text.h"
#include "relay/internal.h"

enum { CALLS_MAX = 64, CONTROL_BYTES = 1024, PROTOCOL_MPTCP = 262, UDP_BYTES_MAX = 65507 };

struct socket_call {
    struct raft_relay *relay;
    struct raft_sockets_call made;
    struct msghdr message; /* of a send; its pointers are the program's */
    struct raft_relay_name name;
    struct raft_shm_port port; /* the same, if it is an IP address */
    int fd;
};

/* -- bind and listen --------------------------------------------------------------------------- */

/* Makes the listen of TCP or the bind of UDP. Publishes the port first, so that no other node can
 * reach it unseen. */
static int64_t open_port(struct socket_call *call, struct raft_shm_port port, bool is_any)
{
    const struct raft_relay_options *options = &call->relay->options;
    const struct raft_shm_claim former = raft_shm_claim_read(options->shm, options->slot, &port);
    raft_relay_claim(call->relay, &port, is_any);
    int failed = port.protocol == RAFT_SHM_TCP ? listen(call->fd, (int)call->made.arguments[1])
                                               : bind(call->fd, &call->name.any, call->name.bytes);
    int64_t result = failed != 0 ? -errno : 0;
    if (failed != 0) {
        raft_shm_claim_write(options->shm, options->slot, &port, &former);
    } else {
        raft_relay_check_shared(call->relay, call->fd, &port);
    }
    call->relay->ports_count += failed == 0;
    return result;
}

/* A socket for all interfaces is bound to the loopback. Nodes reach it at any local address. */
static int64_t make_bind(struct socket_call *call)
{
    struct raft_shm_port *port = &call->port;
    bool is_any = raft_relay_is_any(port);
    if (is_any) {
        bool is_ipv4 = raft_relay_get_option(call->fd, IPPROTO_IPV6, IPV6_V6ONLY) != 1;
        port->ip = raft_relay_loopback(is_ipv4, port->protocol).ip;
        call->name = raft_relay_make_name(call->fd, port);
    }
    if (port->protocol == RAFT_SHM_UDP && port->port != 0) {
        return open_port(call, *port, is_any);
    }
    if (port->port != 0) { /* A restart must not wait for old connections in TIME_WAIT. */
        setsockopt(call->fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    }
    if (bind(call->fd, &call->name.any, call->name.bytes) != 0) {
        return -errno;
    }
    *port = raft_relay_own_port(call->fd, port->protocol);
    if (port->protocol == RAFT_SHM_UDP) {
        raft_relay_claim(call->relay, port, is_any);
    } else { /* listen makes the claim, and sees only the loopback address. It gets is_any here. */
        const struct raft_relay_options *options = &call->relay->options;
        struct raft_shm_claim claim = raft_shm_claim_read(options->shm, options->slot, port);
        claim.is_any = is_any;
        raft_shm_claim_write(options->shm, options->slot, port, &claim);
    }
    return 0;
}

/* Gives a socket without a port one on the loopback, as the kernel would on all interfaces. */
static struct raft_shm_port ensure_port(const struct socket_call *call, bool is_ipv4)
{
    const struct raft_shm_port loopback = raft_relay_loopback(is_ipv4, call->port.protocol);
    if (raft_relay_own_port(call->fd, loopback.protocol).port == 0) {
        raft_relay_bind(call->fd, &loopback); /* After an error the call fails too. */
    }
    return raft_relay_own_port(call->fd, loopback.protocol);
}

static int64_t make_listen(struct socket_call *call)
{
    const struct raft_shm_port port =
        ensure_port(call, raft_relay_get_option(call->fd, IPPROTO_IPV6, IPV6_V6ONLY) != 1);
    const struct raft_relay_options *options = &call->relay->options;
    return open_port(call, port, raft_shm_claim_read(options->shm, options->slot, &port).is_any);
}

/* -- connect ----------------------------------------------------------------------------------- */

/* Returns the address of the call, or the real one if a node has asked for all interfaces. */
static struct raft_relay_name name_target(const struct socket_call *call,
                                          const struct raft_relay_target *target)
{
    return target->node != 0 ? raft_relay_make_name(call->fd, &target->port) : call->name;
}

static int64_t connect_tcp(struct socket_call *call, struct raft_relay_target target)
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
        result = raft_relay_connect(call->fd, &name);
        target = raft_relay_find_owner(call->relay, &call->port);
        /* A node may have opened this port just now. Then AF_UNSPEC undoes the connect. */
        if (raft_relay_is_peer(call->relay, &target)) {
            raft_relay_connect(call->fd, &(struct raft_relay_name){.bytes = sizeof name.any});
        }
    }
    if (raft_relay_is_peer(call->relay, &target)) {
        result = raft_relay_open_stream(call->relay, call->fd, &target);
    }
    /* On a socket that is connecting, the kernel ignores the address and waits for the result. */
    bool must_wait = result == -EINPROGRESS && (fcntl(call->fd, F_GETFL) & O_NONBLOCK) == 0;
    return must_wait ? RAFT_SOCKETS_PASS : result;
}

/* A UDP socket can connect to a port that a node opens later. So each local target gets a proxy,
 * except the system's services, such as DNS. */
static int64_t make_connect(struct socket_call *call)
{
    const struct raft_relay_target target = raft_relay_find_owner(call->relay, &call->port);
    if (call->port.protocol == RAFT_SHM_TCP) {
        return connect_tcp(call, target);
    }
    if (target.node == 0 ? target.port.port >= IPPORT_RESERVED
                         : raft_relay_is_peer(call->relay, &target)) {
        return raft_relay_open_proxy(call->relay, call->fd, &target.port);
    }
    const struct raft_relay_name name = name_target(call, &target);
    return raft_relay_connect(call->fd, &name);
}

/* -- send -------------------------------------------------------------------------------------- */

/* Copies the datagram into relay->buffer. Returns its length, or -errno. */
static int64_t read_datagram(const struct socket_call *call)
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

/* Of sendmmsg() only the first datagram is sent; the program repeats the call for the others. */
static int64_t send_udp(struct socket_call *call, bool is_local)
{
    char control[CONTROL_BYTES];
    int64_t bytes = read_datagram(call);
    struct msghdr message = {.msg_iov = &(struct iovec){call->relay->buffer, (size_t)bytes},
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = call->message.msg_controllen};
    if (bytes < 0 || message.msg_controllen > sizeof control ||
        !raft_sockets_read(&call->made, (uintptr_t)call->message.msg_control, control,
                           message.msg_controllen)) {
        return bytes < 0 ? bytes : -ENOBUFS;
    }
    if (is_local) { /* The answer comes to the port of this socket. */
        const struct raft_relay_target target = raft_relay_find_owner(call->relay, &call->port);
        const struct raft_shm_port own = ensure_port(call, raft_relay_is_ipv4(&target.port));
        if (raft_relay_find_owner(call->relay, &own).node != call->relay->options.self) {
            raft_relay_claim(call->relay, &own, false);
        }
        int failed = raft_relay_send_datagram(call->relay, call->fd, &call->port, &message);
        bytes = failed != 0 ? failed : bytes;
    } else {
        message.msg_name = call->name.bytes > 0 ? &call->name.any : NULL;
        message.msg_namelen = call->name.bytes;
        bytes = sendmsg(call->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? -errno : bytes;
    }
    if (call->made.number != SYS_sendmmsg || bytes < 0) {
        return bytes;
    }
    uint64_t length = call->made.arguments[1] + offsetof(struct mmsghdr, msg_len);
    return raft_sockets_write(&call->made, length, (uint32_t)bytes) ? 1 : -EFAULT;
}

static int64_t make_send(struct socket_call *call, bool is_local)
{
    uint64_t flags = call->made.arguments[call->made.number == SYS_sendmsg ? 2 : 3];
    if (call->port.protocol == RAFT_SHM_TCP) { /* as if the kernel had no TCP Fast Open */
        return is_local && (flags & MSG_FASTOPEN) != 0 ? -EOPNOTSUPP : RAFT_SOCKETS_PASS;
    }
    bool is_several = call->made.number == SYS_sendmmsg;
    if (is_several && (uint32_t)call->made.arguments[2] == 0) {
        return 0;
    }
    return is_local || is_several ? send_udp(call, is_local) : RAFT_SOCKETS_PASS;
}

/* -- traffic that is only reported ------------------------------------------------------------- */

/* Hashes the name of a Unix socket. Its folder counts by identity, however the path is written. */
static struct raft_shm_port hash_path(const struct socket_call *call, struct raft_span path)
{
    char folder[PATH_MAX];
    struct stat status = {.st_ino = 0};
    const char *name = path.data;
    if (name[0] != '\0') { /* not an abstract one */
        size_t length = strnlen(name, path.bytes);
        const char *slash = memrchr(name, '/', length);
        size_t before = slash != NULL ? (size_t)(slash - name) + 1 : 0;
        snprintf(folder, sizeof folder, "/proc/%d/%s/%.*s", call->made.thread,
                 name[0] == '/' ? "root" : "cwd", (int)before, name);
        stat(folder, &status); /* After an error the call fails too. */
        path = (struct raft_span){name + before, length - before};
    }
    uint64_t hash = raft_hash_u64(raft_hash_u64(RAFT_HASH_SEED, status.st_dev), status.st_ino);
    hash = raft_hash_bytes(hash, path.data, path.bytes);
    struct raft_shm_port port = {.port = (uint16_t)(hash >> 24), .protocol = RAFT_SHM_UNIX};
    memcpy(&port.ip, &hash, sizeof hash);
    return port;
}

static void check_unix(struct socket_call *call)
{
    char text[RAFT_RELAY_PREVIEW_BYTES];
    struct raft_span path = {call->name.path.sun_path,
                             call->name.bytes - offsetof(struct sockaddr_un, sun_path)};
    const struct raft_shm_port port = hash_path(call, path);
    const struct raft_relay_target target = raft_relay_find_owner(call->relay, &port);
    if (call->made.number == SYS_bind) {
        raft_relay_claim(call->relay, &port, false);
    } else if (raft_relay_is_peer(call->relay, &target)) {
        path.bytes = 1 + strnlen(call->name.path.sun_path + 1, path.bytes - 1);
        raft_text_escape(path, text, sizeof text);
        raft_relay_report(call->relay, RAFT_RELAY_UNIX,
                          "faults miss its traffic with n%u: it uses the Unix socket %s",
                          target.node, text);
    }
}

/* Finds the broadcast address of a subnet: connect gives EACCES without SO_BROADCAST (connect(2)).
 */
static bool is_broadcast(const struct socket_call *call)
{
    if (call->port.protocol != RAFT_SHM_UDP ||
        raft_relay_get_option(call->fd, SOL_SOCKET, SO_BROADCAST) != 1) {
        return false;
    }
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const struct raft_relay_name name = raft_relay_make_name(fd, &call->port);
    bool is_denied = fd >= 0 && connect(fd, &name.any, name.bytes) != 0 && errno == EACCES;
    raft_file_close(&fd);
    return is_denied;
}

static bool is_group(const struct socket_call *call)
{
    const struct raft_shm_port *port = &call->port;
    uint32_t ipv4 = ntohl(port->ip.s6_addr32[3]);
    return raft_relay_is_ipv4(port)
               ? IN_MULTICAST(ipv4) || ipv4 == INADDR_BROADCAST || is_broadcast(call)
               : IN6_IS_ADDR_MULTICAST(&port->ip);
}

/* -- all calls --------------------------------------------------------------------------------- */

/* Reads the address of a call; name.bytes 0 = it has none. False: see errno. */
static bool read_address(struct socket_call *call)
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
        int at = call->made.number == SYS_sendto ? 4 : 1;
        address = arguments[at];
        bytes = (uint32_t)arguments[at + 1];
        call->message.msg_iovlen = 1;
    }
    bytes = bytes < sizeof call->name.path ? bytes : sizeof call->name.path;
    call->name.bytes = address != 0 ? bytes : 0;
    return raft_sockets_read(&call->made, address, &call->name.path, call->name.bytes);
}

/* Replaces the target 0.0.0.0 or :: as the kernel does: by the socket's own IPv4 address, or else
 * by the loopback. */
static void resolve_any(struct socket_call *call)
{
    const struct raft_shm_port own = raft_relay_own_port(call->fd, call->port.protocol);
    bool is_ipv4 = raft_relay_is_ipv4(&call->port);
    call->port.ip = is_ipv4 && raft_relay_is_ipv4(&own) && !raft_relay_is_any(&own)
                        ? own.ip
                        : raft_relay_loopback(is_ipv4 || raft_relay_is_ipv4(&own), own.protocol).ip;
}

static int64_t make_ip_call(struct socket_call *call, bool has_address)
{
    long number = call->made.number;
    int protocol = raft_relay_get_option(call->fd, SOL_SOCKET, SO_PROTOCOL);
    int family = raft_relay_get_option(call->fd, SOL_SOCKET, SO_DOMAIN);
    if ((family != AF_INET && family != AF_INET6) ||
        (family == AF_INET && has_address && call->name.any.sa_family != AF_INET)) {
        return RAFT_SOCKETS_PASS;
    }
    if (protocol != IPPROTO_TCP && protocol != PROTOCOL_MPTCP && protocol != IPPROTO_UDP) {
        raft_relay_report(call->relay, RAFT_RELAY_PROTOCOL,
                          "faults miss its traffic with IP protocol %d: it is not TCP or UDP",
                          protocol);
        return RAFT_SOCKETS_PASS;
    }
    call->port.protocol = protocol == IPPROTO_UDP ? RAFT_SHM_UDP : RAFT_SHM_TCP;
    if (number == SYS_bind) {
        return make_bind(call);
    }
    if (number == SYS_listen) {
        return protocol == IPPROTO_UDP ? RAFT_SOCKETS_PASS : make_listen(call);
    }
    if (has_address && raft_relay_is_any(&call->port)) {
        resolve_any(call);
    }
    bool has_group = has_address && is_group(call);
    if (has_group) {
        raft_relay_report(call->relay, RAFT_RELAY_GROUP,
                          "faults miss its multicast or broadcast to port %u", call->port.port);
    }
    bool is_local = has_address && !has_group && raft_relay_is_local(&call->port);
    if (number == SYS_connect) {
        return is_local ? make_connect(call) : RAFT_SOCKETS_PASS;
    }
    return make_send(call, is_local);
}

/* Handles a call that cannot be read. The kernel refuses a bad pointer or descriptor by itself. */
static int64_t note_unread(struct socket_call *call)
{
    if (errno == EMFILE || errno == ENFILE) {
        return -errno;
    }
    if (errno != EFAULT && errno != EBADF && errno != ESRCH) {
        raft_relay_report(call->relay, RAFT_RELAY_UNSEEN,
                          "faults miss its traffic: its socket calls cannot be read (%s)",
                          strerror(errno));
    }
    return RAFT_SOCKETS_PASS;
}

static int64_t make_call(struct socket_call *call)
{
    if (call->made.number < 0) {
        raft_relay_report(call->relay, RAFT_RELAY_UNSEEN,
                          "faults miss the traffic of its 32-bit program");
        return RAFT_SOCKETS_PASS;
    }
    if (!read_address(call)) {
        return note_unread(call);
    }
    if (call->name.any.sa_family == AF_UNIX && call->name.bytes > sizeof(sa_family_t)) {
        check_unix(call);
    }
    if (call->name.any.sa_family == AF_UNSPEC && call->made.number != SYS_connect) {
        call->name.any.sa_family = AF_INET; /* The kernel reads such an address as IPv4. */
    }
    bool has_address = raft_relay_read_name(&call->name, &call->port);
    if (!has_address && call->made.number != SYS_listen && call->made.number != SYS_sendmmsg) {
        return RAFT_SOCKETS_PASS;
    }
    call->fd = raft_sockets_copy(&call->made);
    if (call->fd < 0) {
        return note_unread(call);
    }
    int64_t result = make_ip_call(call, has_address);
    close(call->fd);
    return result;
}

void raft_relay_take_calls(struct raft_relay *relay, struct raft_relay_watch *watch,
                           uint32_t events)
{
    struct raft_sockets_call made;
    (void)events;
    for (int i = 0; i < CALLS_MAX && raft_sockets_next(watch->fd, &made); i++) {
        struct socket_call call = {.relay = relay, .made = made};
        raft_sockets_answer(watch->fd, &made, make_call(&call));
        relay->has_calls = true;
    }
}
