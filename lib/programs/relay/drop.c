/* SPDX-License-Identifier: MIT
 *
 * Turns the cuts of a client into real packet loss between the client and its relay. The kernel
 * then retransmits, backs off and times out as on a real network.
 *
 * A firewall or a socket filter would need root. But any user can tell a TCP socket to drop packets
 * with a low TTL (RFC 5082; IP_MINTTL and IPV6_MINHOPCOUNT). The loopback never lowers a TTL, which
 * is 64 by default. So `near`, the relay's end of the connection, controls both directions:
 *
 *     from the client    `near` accepts only the TTL 255
 *     to the client      `near` sends with the TTL 1, and the client accepts only 2 or more
 *
 * The two flows of a client's connection (streams.c) share `near`, and may end at different times.
 * So each of them applies the faults to it.
 */
#include <netinet/in.h>

#include "relay/streams.h"

enum { TTL_DEFAULT = -1, TTL_ANY = 0, TTL_LOST = 1, TTL_MAX = 255 };

/* An IPv6 socket may carry IPv4, so both options are set. An IPv4 socket refuses the second. */
static void set_ttl_option(int fd, int ipv4_option, int ipv6_option, int ttl)
{
    (void)setsockopt(fd, IPPROTO_IP, ipv4_option, &ttl, sizeof ttl);
    (void)setsockopt(fd, IPPROTO_IPV6, ipv6_option, &ttl, sizeof ttl);
}

void raft_relay_prepare_loss(int fd)
{
    set_ttl_option(fd, IP_MINTTL, IPV6_MINHOPCOUNT, TTL_LOST + 1);
}

struct raft_relay_loss raft_relay_find_loss(struct raft_relay *relay, uint32_t slot)
{
    return (struct raft_relay_loss){
        .from_client = raft_relay_is_cut(relay, relay->options.slot, slot),
        .to_client = raft_relay_is_cut(relay, slot, relay->options.slot)};
}

void raft_relay_set_loss(int near, struct raft_relay_loss loss)
{
    set_ttl_option(near, IP_TTL, IPV6_UNICAST_HOPS, loss.to_client ? TTL_LOST : TTL_DEFAULT);
    set_ttl_option(near, IP_MINTTL, IPV6_MINHOPCOUNT, loss.from_client ? TTL_MAX : TTL_ANY);
}

static int find_near(const struct raft_relay_connection *connection)
{
    return connection->is_outgoing ? connection->remote.watch.fd : connection->local.watch.fd;
}

void raft_relay_follow_loss(struct raft_relay_connection *connection)
{
    struct raft_relay *relay = connection->relay;
    if (!raft_shm_has_power(relay->options.shm, connection->peer.slot)) {
        connection->has_lost_peer = true;
    }

    struct raft_relay_loss loss = raft_relay_find_loss(relay, connection->peer.slot);
    if (connection->is_reset) { /* by heal --reset */
        return;
    }

    /* A machine that has started again does not know the connection, and sends nothing by itself.
     * The client gets a reset only when it sends the next packet. */
    if (connection->has_lost_peer && !raft_relay_has_loss(loss)) {
        raft_relay_abort(connection, false);
        return;
    }

    if (connection->has_lost_peer) {
        loss = (struct raft_relay_loss){.from_client = true, .to_client = true};
    }

    if (loss.from_client != connection->loss.from_client ||
        loss.to_client != connection->loss.to_client) {
        raft_relay_set_loss(find_near(connection), loss);
        connection->loss = loss;
    }
}

void raft_relay_abort(struct raft_relay_connection *connection, bool is_heard)
{
    int near = find_near(connection);
    connection->loss = (struct raft_relay_loss){.from_client = true, .to_client = !is_heard};
    raft_relay_set_loss(near, connection->loss);

    raft_relay_send_reset(near);
    connection->is_reset = true;
}
