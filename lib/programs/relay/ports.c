/* SPDX-License-Identifier: MIT
 *
 * Converts addresses, opens sockets, publishes the ports of this node, and finds the node of a
 * port. A "name" is a socket address. A "claim" is a node's entry for a port in the status table.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "relay/internal.h"

enum { IPV4_AT = 12 }; /* the offset of a.b.c.d in ::ffff:a.b.c.d */

static const struct in6_addr ipv4_loopback = {.s6_addr = {[10] = 0xff, 0xff, 127, 0, 0, 1}};

bool raft_relay_is_ipv4(const struct raft_shm_port *port)
{
    return IN6_IS_ADDR_V4MAPPED(&port->ip);
}

struct raft_shm_port raft_relay_loopback(bool is_ipv4, uint16_t protocol)
{
    return (struct raft_shm_port){is_ipv4 ? ipv4_loopback : in6addr_loopback, 0, protocol};
}

struct in6_addr raft_relay_home(const struct raft_relay *relay, bool is_ipv4)
{
    struct in6_addr ip = raft_relay_loopback(is_ipv4, RAFT_SHM_TCP).ip;
    if (is_ipv4 && relay->options.host != nullptr) { /* After an error it stays 127.0.0.1. */
        (void)inet_pton(AF_INET, relay->options.host, ip.s6_addr + IPV4_AT);
    }
    return ip;
}

bool raft_relay_read_name(const struct raft_relay_name *name, struct raft_shm_port *port)
{
    port->port = ntohs(name->ipv4.sin_port); /* Both families have it there. */
    port->ip = name->ipv6.sin6_addr;
    if (name->any.sa_family == AF_INET) {
        port->ip = ipv4_loopback;
        memcpy(port->ip.s6_addr + IPV4_AT, &name->ipv4.sin_addr, sizeof name->ipv4.sin_addr);
        return name->bytes >= sizeof name->ipv4;
    }
    return name->any.sa_family == AF_INET6 &&
           name->bytes >= offsetof(struct sockaddr_in6, sin6_scope_id);
}

struct raft_relay_name raft_relay_make_name(int fd, const struct raft_shm_port *port)
{
    struct raft_relay_name name = {
        .ipv6 = {.sin6_family = AF_INET6, .sin6_port = htons(port->port), .sin6_addr = port->ip},
        .bytes = sizeof name.ipv6};
    if (raft_relay_get_option(fd, SOL_SOCKET, SO_DOMAIN) == AF_INET) {
        name.ipv4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port->port)};
        memcpy(&name.ipv4.sin_addr, port->ip.s6_addr + IPV4_AT, sizeof name.ipv4.sin_addr);
        name.bytes = sizeof name.ipv4;
    }
    return name;
}

struct raft_shm_port raft_relay_own_port(int fd, uint16_t protocol)
{
    struct raft_shm_port port = {.protocol = protocol};
    struct raft_relay_name name = {.bytes = sizeof name.ipv6};
    /* After an error the port is 0. */
    getsockname(fd, &name.any, &name.bytes);
    (void)raft_relay_read_name(&name, &port);
    return port;
}

int raft_relay_get_option(int fd, int level, int option)
{
    int value = -1;
    getsockopt(fd, level, option, &value, &(socklen_t){sizeof value});
    return value;
}

int raft_relay_bind(int fd, const struct raft_shm_port *port)
{
    struct raft_relay_name name = raft_relay_make_name(fd, port);
    return bind(fd, &name.any, name.bytes) == 0 ? 0 : -errno;
}

int raft_relay_connect(int fd, const struct raft_relay_name *name)
{
    int flags = fcntl(fd, F_GETFL);
    fcntl(fd, F_SETFL, flags | O_NONBLOCK);
    int result = connect(fd, &name->any, name->bytes) == 0 ? 0 : -errno;
    fcntl(fd, F_SETFL, flags);
    return result;
}

int raft_relay_open_socket(const struct raft_shm_port *port)
{
    int type = port->protocol == RAFT_SHM_TCP ? SOCK_STREAM : SOCK_DGRAM;
    int family = raft_relay_is_ipv4(port) ? AF_INET : AF_INET6;
    int fd = socket(family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && raft_relay_bind(fd, port) != 0) {
        raft_file_close(&fd);
    }
    return fd;
}

static bool can_bind(const struct raft_shm_port *port)
{
    int fd = raft_relay_open_socket(port);
    return fd >= 0 && close(fd) == 0;
}

bool raft_relay_is_any(const struct raft_shm_port *port)
{
    return raft_relay_is_ipv4(port) ? port->ip.s6_addr32[3] == 0
                                    : IN6_IS_ADDR_UNSPECIFIED(&port->ip);
}

bool raft_relay_is_local(const struct raft_shm_port *port)
{
    bool is_loopback = raft_relay_is_ipv4(port) ? port->ip.s6_addr[IPV4_AT] == IN_LOOPBACKNET
                                                : IN6_IS_ADDR_LOOPBACK(&port->ip);

    /* The kernel binds a socket only to an address of this machine, so a bind is the test. */
    return is_loopback || IN6_IS_ADDR_LINKLOCAL(&port->ip) ||
           can_bind(&(struct raft_shm_port){.ip = port->ip, .protocol = RAFT_SHM_UDP});
}

/* How well a claim fits an address. The highest rank owns the port. */
enum { NO_RANK, FALLBACK_RANK, SAME_FAMILY_RANK, SAME_ADDRESS_RANK, RANKS };

/* Ranks a claim for the address `port`. A claim with another address counts only if the program has
 * asked for all interfaces (is_any). Its socket is bound to ::1 only if it accepts no IPv4. */
static int rank_address(const struct raft_shm_claim *claim, const struct raft_shm_port *port)
{
    const struct raft_shm_port bound = {.ip = claim->ip};
    if (IN6_ARE_ADDR_EQUAL(&claim->ip, &port->ip)) {
        return SAME_ADDRESS_RANK;
    }
    if (claim->is_any && raft_relay_is_ipv4(&bound) == raft_relay_is_ipv4(port)) {
        return SAME_FAMILY_RANK;
    }

    /* Without is_any, the kernel may have bound it to all interfaces at a send to another host. */
    bool takes_all = claim->is_any ? raft_relay_is_ipv4(&bound) : raft_relay_is_any(&bound);
    return takes_all ? FALLBACK_RANK : NO_RANK;
}

/* A node that is down keeps its ports while it has no power, and for clients: such connections
 * wait while the link is cut. Each running node comes before it. */
static int rank_claim(const struct raft_relay *relay, uint32_t slot,
                      const struct raft_shm_claim *claim, const struct raft_shm_port *port,
                      bool includes_down)
{
    int rank = rank_address(claim, port);

    /* The signal 0 only tests whether the node's process still exists. */
    if (rank != NO_RANK && claim->pid != 0 && kill(claim->pid, 0) == 0) {
        return RANKS + rank;
    }

    bool keeps_ports = includes_down || !raft_shm_has_power(relay->options.shm, slot);
    return keeps_ports ? rank : NO_RANK;
}

/* A node may have joined since the relay was opened. */
static uint32_t count_slots(const struct raft_relay *relay)
{
    struct raft_shm_service service;
    uint32_t count = relay->options.slots_count;
    for (uint32_t slot = count; count > 0 && slot < RAFT_NODES_MAX; slot++) {
        if (raft_shm_service_read(relay->options.shm, slot, &service) && service.id != 0) {
            count = slot + 1;
        }
    }
    return count;
}

static struct raft_relay_target find_best_claim(const struct raft_relay *relay,
                                                const struct raft_shm_port *port, raft_id ignored,
                                                bool includes_down)
{
    struct raft_relay_target target = {.port = *port};
    struct raft_shm_claim best = {.node = 0};
    int best_rank = NO_RANK;
    uint32_t slots_count = count_slots(relay);
    for (uint32_t slot = 0; slot < slots_count; slot++) {
        struct raft_shm_claim claim = {.made = 1}; /* made 0 ends the claims of a slot */
        for (uint32_t place = 0; claim.made != 0; place++) {
            claim = raft_shm_claim_read_at(relay->options.shm, slot, port, place);
            int rank = claim.node != 0 && claim.node != ignored
                           ? rank_claim(relay, slot, &claim, port, includes_down)
                           : NO_RANK;

            bool is_newer_tie = rank != NO_RANK && rank == best_rank && claim.made > best.made;
            if (rank > best_rank || is_newer_tie) {
                best = claim;
                best_rank = rank;
                target.slot = slot;
            }
        }
    }

    target.node = best.node;
    if (best.is_any) {
        target.port.ip = best.ip;
    }
    return target;
}

struct raft_relay_target raft_relay_find_other(const struct raft_relay *relay,
                                               const struct raft_shm_port *port, raft_id ignored)
{
    return find_best_claim(relay, port, ignored, relay->options.is_client);
}

struct raft_relay_target raft_relay_find_former(const struct raft_relay *relay,
                                                const struct raft_shm_port *port)
{
    return find_best_claim(relay, port, 0, true);
}

/* Does a socket on this host take connections to a local address? A name is taken for all. */
static bool listens_at(const char *host, const struct raft_shm_port *port)
{
    struct raft_shm_port bound = raft_relay_loopback(true, RAFT_SHM_TCP);
    if (inet_pton(AF_INET, host, bound.ip.s6_addr + IPV4_AT) != 1 &&
        inet_pton(AF_INET6, host, &bound.ip) != 1) {
        return true;
    }

    if (raft_relay_is_any(&bound)) {
        /* A socket on :: takes both families, and one on 0.0.0.0 only IPv4. */
        return !raft_relay_is_ipv4(&bound) || raft_relay_is_ipv4(port);
    }
    return IN6_ARE_ADDR_EQUAL(&bound.ip, &port->ip);
}

/* raftctl's own nodes claim nothing. The supervisor publishes their HTTP ports. */
static struct raft_relay_target find_http(const struct raft_relay *relay,
                                          const struct raft_shm_port *port)
{
    for (uint32_t slot = 0; port->protocol == RAFT_SHM_TCP && slot < RAFT_NODES_MAX; slot++) {
        struct raft_shm_service node;
        if (raft_shm_service_read(relay->options.shm, slot, &node) && node.http_port != 0 &&
            node.http_port == port->port && listens_at(node.http_host, port)) {
            return (struct raft_relay_target){*port, node.id, slot};
        }
    }
    return (struct raft_relay_target){.port = *port};
}

uint32_t raft_relay_plan(struct raft_relay_destination *list, raft_id node, uint32_t slot,
                         const char *host, const uint16_t *ports, size_t ports_count)
{
    uint32_t count = 0;
    for (size_t i = 0; i < ports_count; i++) {
        if (ports[i] != 0) {
            list[count++] = (struct raft_relay_destination){
                .node = node, .slot = slot, .host = host, .port = ports[i]};
        }
    }

    return count;
}

/* A connect() that is left to the kernel could reach a server that opens the port just then. */
struct raft_relay_target raft_relay_find_planned(const struct raft_relay *relay,
                                                 const struct raft_shm_port *port)
{
    for (uint32_t i = 0; i < relay->options.planned_count; i++) {
        const struct raft_relay_destination *planned = &relay->options.planned[i];
        if (planned->port == port->port && listens_at(planned->host, port)) {
            return (struct raft_relay_target){*port, planned->node, planned->slot};
        }
    }
    return (struct raft_relay_target){.port = *port};
}

struct raft_relay_target raft_relay_find_owner(const struct raft_relay *relay,
                                               const struct raft_shm_port *port)
{
    struct raft_relay_target target = raft_relay_find_other(relay, port, 0);
    if (target.node != 0 || !relay->options.is_client) {
        return target;
    }

    if (port->protocol == RAFT_SHM_TCP) {
        target = raft_relay_find_planned(relay, port);
    }

    return target.node != 0 ? target : find_http(relay, port);
}

void raft_relay_note_unanswered(const struct raft_relay *relay,
                                const struct raft_relay_target *target)
{
    if (target->node == 0 && relay->options.unanswered != nullptr &&
        raft_relay_is_local(&target->port)) {
        relay->options.unanswered(target->port.port);
    }
}

bool raft_relay_has_moved(const struct raft_relay *relay, const struct raft_relay_target *target)
{
    raft_id owner = raft_relay_find_owner(relay, &target->port).node;
    return owner != 0 && owner != target->node;
}

bool raft_relay_is_peer(const struct raft_relay *relay, const struct raft_relay_target *target)
{
    return target->node != 0 && target->node != relay->options.self;
}

bool raft_relay_is_same_port(const struct raft_shm_port *one, const struct raft_shm_port *other)
{
    return one->port == other->port && one->protocol == other->protocol &&
           IN6_ARE_ADDR_EQUAL(&one->ip, &other->ip);
}

struct raft_relay_port *raft_relay_claim(struct raft_relay *relay, const struct raft_shm_port *port,
                                         bool is_any)
{
    const struct raft_shm_claim former =
        raft_shm_claim_read(relay->options.shm, relay->options.slot, port);
    const struct raft_shm_claim claim = {.ip = port->ip,
                                         .pass = former.pass,
                                         .made = raft_clock_ns(),
                                         .node = relay->options.self,
                                         .pid = getpid(),
                                         .is_any = is_any};
    if (!raft_shm_claim_write(relay->options.shm, relay->options.slot, port, &claim)) {
        raft_relay_report(relay, RAFT_RELAY_FAILED,
                          "faults miss port %u: cannot write to the status table: %s", port->port,
                          strerror(errno));
    }

    struct raft_relay_port *own = relay->ports;
    while (own != nullptr && !raft_relay_is_same_port(&own->port, port)) {
        own = own->next;
    }
    if (own == nullptr) {
        own = raft_malloc(sizeof *own);
        *own = (struct raft_relay_port){.proxy.fd = -1, .next = relay->ports, .port = *port};
        relay->ports = own;
    }
    return own;
}

/* The relay does not see close(). So it releases each port that it can bind: the program has closed
 * that one, and a client may get it next. */
void raft_relay_release_ports(struct raft_relay *relay, bool is_all)
{
    for (struct raft_relay_port **at = &relay->ports; *at != nullptr;) {
        struct raft_relay_port *own = *at;
        if (!is_all && (own->port.protocol == RAFT_SHM_UNIX || !can_bind(&own->port))) {
            at = &own->next;
            continue;
        }

        if (own->proxy.fd >= 0 && !is_all) { /* It may have the last datagrams. */
            own->proxy.ready(relay, &own->proxy, 0);
        }
        raft_relay_unwatch(relay, &own->proxy);

        struct raft_shm_claim ended = {.pid = 0};
        if (is_all) { /* The node ends, and stays known as the last owner. */
            ended = raft_shm_claim_read(relay->options.shm, relay->options.slot, &own->port);
            ended.pid = 0;
            ended.pass = (struct raft_shm_pass){};
        }
        /* Replacing a stored claim needs no room. */
        (void)raft_shm_claim_write(relay->options.shm, relay->options.slot, &own->port, &ended);

        *at = own->next;
        free(own);
    }
}
