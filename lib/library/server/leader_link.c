/* SPDX-License-Identifier: MIT */
/* Keeps a follower's TCP connection to its leader, and the leader's port for it. The connection
 * carries no data. It ends when the leader's process does, and the next attempt is then refused.
 * The node gets that refusal as a "hint" that the leader is gone, and can elect another one
 * early. */
#include "server/leader_link.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>

#include <event2/event.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/units.h"
#include "comms/family.h"
#include "comms/network.h"
#include "server/internal.h"

enum {
    PAUSE_MS_MAX = 30000, /* between two attempts; the pause doubles from 0 on */
    STEADY_MS = 1000,     /* after a connection that has lasted so long, it is 0 again */
    BACKLOG = 4096,       /* The connections stay in this queue. */
    DATAGRAMS_MAX = 256   /* that are read before a hint */
};

struct raft_leader_link {
    struct raft_server *server;
    struct raft_node_observer observer;
    struct event *event; /* waits for fd, or for the end of the pause */
    int listener;        /* -1 = none */
    int fd;              /* -1 = none */
    raft_id leader;      /* the last one that was known; 0 = none, or this node */
    raft_term term;
    bool has_connected; /* to this leader */
    uint64_t connected_ms;
    uint32_t pause_ms; /* before the next attempt */
};

static void begin_connection(evutil_socket_t fd, short what, void *context);

static void await(struct raft_leader_link *link, short what, event_callback_fn callback,
                  const struct timeval *timeout)
{
    struct event_base *base = raft_server_loop_base(link->server->loop);
    int failed = event_del(link->event);
    failed |= event_assign(link->event, base, link->fd, what, callback, link);
    failed |= event_add(link->event, timeout);
    ASSERT(failed == 0);
}

static void disconnect(struct raft_leader_link *link)
{
    int failed = event_del(link->event);
    ASSERT(failed == 0);
    raft_file_close(&link->fd);
}

static void connect_after_pause(struct raft_leader_link *link)
{
    const struct timeval pause = {.tv_sec = link->pause_ms / 1000,
                                  .tv_usec = link->pause_ms % 1000 * 1000L};
    disconnect(link);
    link->pause_ms = MIN(2 * link->pause_ms + 1, PAUSE_MS_MAX);
    await(link, 0, begin_connection, &pause);
}

/* Tries again later, and gives the hint after a refusal. The leader's last datagrams are read
 * before the hint. If one of them arrives later, the next refusal repeats the hint. */
static void fail_connection(struct raft_leader_link *link, int error)
{
    struct raft_server *server = link->server;
    const raft_id leader = link->leader; /* A datagram may name another one. */
    connect_after_pause(link);

    /* A firewall may refuse each connection, so a refusal counts only after one has succeeded. */
    if (error == ECONNREFUSED && link->has_connected) {
        raft_server_turn_begin(server);
        (void)raft_comms_read(server->options.udp, DATAGRAMS_MAX); /* The turn reads the rest. */
        raft_network_hint((struct raft_network *)server->options.udp, leader, RAFT_HINT_REFUSED);
        raft_server_turn_end(server);
    }
}

/* Returns the round trip that `network` and the faults add to the link with the leader. */
static uint32_t find_added_trip_ms(const struct raft_leader_link *link)
{
    const struct raft_server *server = link->server;
    raft_id self = server->options.node.core.id;
    struct raft_link there;
    struct raft_link back;

    /* A perfect link is all 0. */
    (void)raft_topology_link(&server->topology, &server->faults, server->now, self, link->leader,
                             &there);
    (void)raft_topology_link(&server->topology, &server->faults, server->now, link->leader, self,
                             &back);
    return (uint32_t)(raft_link_round_trip(&there, &back) / US_PER_MS);
}

/* The leader never sends, so input means the end. HTTP also ends a connection that is idle. */
static void end_connection(evutil_socket_t, short, void *context)
{
    struct raft_leader_link *link = context;

    if (raft_clock_ms() - link->connected_ms >= STEADY_MS) {
        link->pause_ms = 0;
    }

    /* On a real link, the refusal of the next connection would take a round trip. */
    uint32_t trip_ms = find_added_trip_ms(link);
    link->pause_ms = MAX(link->pause_ms, trip_ms);
    connect_after_pause(link);
}

static void complete_connection(evutil_socket_t fd, short, void *context)
{
    struct raft_leader_link *link = context;
    int error = 0;
    if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error}) != 0 ||
        error != 0) {
        fail_connection(link, error);
        return;
    }

    link->has_connected = true;
    link->connected_ms = raft_clock_ms();
    await(link, EV_READ, end_connection, nullptr);
}

static void begin_connection(evutil_socket_t, short, void *context)
{
    struct raft_leader_link *link = context;
    const struct raft_node_address *peer =
        raft_peers_route(raft_network_peers(link->server->options.udp), link->leader);

    if (peer == nullptr) {
        connect_after_pause(link);
        return;
    }

    const union raft_socket_address *address = &peer->address;
    link->fd = socket(address->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (link->fd >= 0 && (connect(link->fd, &address->any, raft_endpoint_bytes(address)) == 0 ||
                          errno == EINPROGRESS)) {
        await(link, EV_WRITE, complete_connection, nullptr);
    } else {
        fail_connection(link, errno);
    }
}

/* Connections and the port stay until another leader is known: the last one may be heard again, and
 * a port that closes during a transfer would cause a second election. */
static void follow_leader(void *context, raft_id leader, raft_term term)
{
    struct raft_leader_link *link = context;
    const struct raft_peers *peers = raft_network_peers(link->server->options.udp);
    if (leader == 0 || (leader == link->leader && term == link->term)) {
        return;
    }

    disconnect(link);
    raft_file_close(&link->listener);

    link->leader = leader != peers->self ? leader : 0;
    link->term = term;
    link->has_connected = false;
    link->pause_ms = 0;

    if (link->leader != 0) {
        connect_after_pause(link);
    } else { /* This fails if HTTP has the port. */
        link->listener = raft_family_listen(&raft_peers_find(peers, leader)->address, BACKLOG);
    }
}

struct raft_leader_link *raft_leader_link_create(struct raft_server *server)
{
    const struct raft_comms *comms = server->options.udp;

    /* Only the UDP transport needs the link, and only with fast_failover. */
    if (comms->ops->fd != raft_comms_udp_fd || !((const struct raft_network *)comms)->gives_hints) {
        return nullptr;
    }

    struct raft_leader_link *link = raft_malloc(sizeof *link);
    *link = (struct raft_leader_link){
        .server = server,
        .observer = {.context = link, .leader = follow_leader},
        .event = event_new(raft_server_loop_base(server->loop), -1, 0, begin_connection, link),
        .listener = -1,
        .fd = -1};
    ASSERT(link->event != nullptr);

    raft_node_observe(server->node, &link->observer);
    return link;
}

void raft_leader_link_free(struct raft_leader_link **link)
{
    if (*link != nullptr) {
        disconnect(*link);
        raft_file_close(&(*link)->listener);
        event_free((*link)->event);
    }

    free(*link);
    *link = nullptr;
}
