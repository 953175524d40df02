/* SPDX-License-Identifier: MIT
 *
 * Reports a server's socket calls whose traffic bypasses the relay, so that faults cannot affect
 * it: Unix sockets, multicast, broadcast, and other protocols than TCP and UDP. A node "claims"
 * each name that it binds, so that the other nodes can tell whose socket they use.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/text.h"
#include "relay/internal.h"

enum { PROTOCOL_MPTCP = 262 };

bool raft_relay_is_bypass(uint32_t kind)
{
    const uint32_t bypasses = 1U << RAFT_RELAY_UNSEEN | 1U << RAFT_RELAY_UNIX |
                              1U << RAFT_RELAY_GROUP | 1U << RAFT_RELAY_PROTOCOL |
                              1U << RAFT_RELAY_SHARED | 1U << RAFT_RELAY_CONNECTED;
    return (bypasses >> kind & 1) != 0;
}

bool raft_relay_is_stream(uint32_t kind)
{
    return kind == RAFT_RELAY_RELIABLE;
}

bool raft_relay_is_refused_data(uint32_t kind)
{
    return kind == RAFT_RELAY_UNKNOWN_USER;
}

bool raft_relay_is_unguarded(uint32_t kind)
{
    return kind == RAFT_RELAY_UNGUARDED;
}

/* Finds the status of a path as the program sees it. */
static bool stat_as_program(const struct raft_relay_call *call, struct raft_span path,
                            struct stat *status)
{
    char name[PATH_MAX];
    const char *text = path.data;
    snprintf(name, sizeof name, "/proc/%d/%s/%.*s", call->made.thread,
             text[0] == '/' ? "root" : "cwd", (int)path.bytes, text);
    return stat(name, status) == 0;
}

static struct raft_span get_path(const struct raft_relay_call *call)
{
    return (struct raft_span){call->name.path.sun_path,
                              call->name.bytes - offsetof(struct sockaddr_un, sun_path)};
}

/* Turns the name of a Unix socket into a port for claims: a hash of its file name and the inode of
 * its folder. So it does not matter how the path is written. */
static struct raft_shm_port port_of_path(const struct raft_relay_call *call)
{
    struct raft_span path = get_path(call);
    struct stat status = {.st_ino = 0};
    const char *name = path.data;
    if (name[0] != '\0') { /* An abstract name begins with a zero byte. */
        size_t length = strnlen(name, path.bytes);
        const char *slash = memrchr(name, '/', length);
        size_t before = slash != nullptr ? (size_t)(slash - name) + 1 : 0;
        /* If the folder is not found, the program's own call fails too. */
        stat_as_program(call, (struct raft_span){name, before}, &status);
        path = (struct raft_span){name + before, length - before};
    }

    uint64_t hash = raft_hash_u64(raft_hash_u64(RAFT_HASH_SEED, status.st_dev), status.st_ino);
    hash = raft_hash_bytes(hash, path.data, path.bytes);
    struct raft_shm_port port = {.port = (uint16_t)(hash >> 24), .protocol = RAFT_SHM_UNIX};
    memcpy(&port.ip, &hash, sizeof hash);
    return port;
}

/* Claims the name of a Unix socket, unless its bind fails. The relay itself binds an abstract name,
 * because the kernel may choose it. A path is left to the kernel, and fails if it exists. */
int64_t raft_relay_bind_unix(struct raft_relay_call *call)
{
    struct raft_relay_name *name = &call->name;
    bool is_abstract = name->path.sun_path[0] == '\0';
    if (is_abstract) {
        if (bind(call->fd, &name->any, name->bytes) != 0) {
            return -errno;
        }
        name->bytes = sizeof name->path;
        getsockname(call->fd, &name->any, &name->bytes);
    }

    if (is_abstract || !stat_as_program(call, get_path(call), &(struct stat){.st_ino = 0})) {
        const struct raft_shm_port port = port_of_path(call);
        raft_relay_claim(call->relay, &port, false);
    }
    return is_abstract ? 0 : RAFT_SOCKETS_PASS;
}

void raft_relay_check_unix(const struct raft_relay_call *call)
{
    char text[RAFT_RELAY_PREVIEW_BYTES];
    struct raft_span path = get_path(call);
    const struct raft_shm_port port = port_of_path(call);
    const struct raft_relay_target target = raft_relay_find_owner(call->relay, &port);
    if (raft_relay_is_peer(call->relay, &target)) {
        /* The first byte always counts: it is zero in an abstract name. */
        path.bytes = 1 + strnlen(call->name.path.sun_path + 1, path.bytes - 1);
        raft_text_escape(path, text, sizeof text);
        raft_relay_report(call->relay, RAFT_RELAY_UNIX,
                          "faults miss its traffic with n%u: it uses the Unix socket %s",
                          target.node, text);
    }
}

/* Detects the broadcast address of a subnet: without SO_BROADCAST, connect(2) gives EACCES. */
static bool is_broadcast(const struct raft_relay_call *call)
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

bool raft_relay_check_group(const struct raft_relay_call *call)
{
    uint32_t ipv4 = ntohl(call->port.ip.s6_addr32[3]);
    bool has_group = raft_relay_is_ipv4(&call->port)
                         ? IN_MULTICAST(ipv4) || ipv4 == INADDR_BROADCAST || is_broadcast(call)
                         : IN6_IS_ADDR_MULTICAST(&call->port.ip);
    if (has_group) {
        raft_relay_report(call->relay, RAFT_RELAY_GROUP,
                          "faults miss its multicast or broadcast to port %u", call->port.port);
    }
    return has_group;
}

/* Returns true for a TCP or UDP socket. Reports any other that can reach a node. */
bool raft_relay_check_kind(const struct raft_relay_call *call, int family, int protocol)
{
    /* raft_relay_check_unix() reports Unix sockets. Netlink and AF_ALG lead to the kernel. */
    if (family < 0 || family == AF_UNIX || family == AF_NETLINK || family == AF_ALG) {
        return false;
    }

    if (family != AF_INET && family != AF_INET6) {
        raft_relay_report(call->relay, RAFT_RELAY_PROTOCOL,
                          "faults miss its traffic with address family %d: it is not IP", family);
    } else if (protocol != IPPROTO_TCP && protocol != PROTOCOL_MPTCP && protocol != IPPROTO_UDP) {
        raft_relay_report(call->relay, RAFT_RELAY_PROTOCOL,
                          "faults miss its traffic with IP protocol %d: it is not TCP or UDP",
                          protocol);
    } else if (raft_relay_get_option(call->fd, SOL_SOCKET, SO_TYPE) == SOCK_RAW) {
        raft_relay_report(call->relay, RAFT_RELAY_PROTOCOL,
                          "faults miss the traffic of its raw socket");
    } else {
        return true;
    }
    return false;
}
