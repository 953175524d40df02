/* SPDX-License-Identifier: MIT
 *
 * A server may read its peers from a file that lists more nodes than a world has. Its majority is
 * then larger than a story assumes, so a standstill is not its fault. The sign is an address that
 * the nodes dial, that none of them opens, and that looks like their own. An address far from
 * those is more likely a database or a collector of metrics.
 */
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "guest/server/internal.h"

enum { NEAR_PORTS = 10 };

void raft_guest_note_unanswered(struct raft_guest_servers *servers, const struct raft_frame *frame)
{
    for (uint32_t i = 0; i < servers->unanswered_count; i++) {
        if (memcmp(&servers->unanswered[i], &frame->to, sizeof frame->to) == 0) {
            return;
        }
    }

    if (servers->unanswered_count < RAFT_NODES_MAX) {
        servers->unanswered[servers->unanswered_count++] = frame->to;
    }
}

static uint32_t measure_distance(uint32_t one, uint32_t other)
{
    return MAX(one, other) - MIN(one, other);
}

/* Ports may also be spaced as in 5001, 6001 and 7001. */
static uint32_t find_reach(const struct raft_guest *guest)
{
    const struct raft_guest_host *hosts = guest->servers->hosts;
    if (raft_sim_nodes(guest->sim) < 2) {
        return NEAR_PORTS;
    }

    uint32_t step =
        measure_distance(hosts[0].ports.list[0].address.port, hosts[1].ports.list[0].address.port);
    return MAX(NEAR_PORTS, 2 * step);
}

/* A node that listens on ::1 may first be dialled at 127.0.0.1, so only another host makes another
 * address of an open port. */
static bool is_absent_peer(const struct raft_guest *guest, struct raft_frame_address address)
{
    bool is_local = address.host == RAFT_FRAME_LOCALHOST;
    bool is_near = false;

    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        const struct raft_guest_ports *ports = &guest->servers->hosts[i].ports;
        for (uint32_t k = 0; k < ports->count; k++) {
            const struct raft_frame_address *open = &ports->list[k].address;
            if (open->port == address.port &&
                (is_local || raft_frame_host_matches(open->host, address.host))) {
                return false;
            }
            is_near |= measure_distance(open->port, address.port) <= find_reach(guest);
        }
    }

    return is_near;
}

/* The reverse: the file lists fewer nodes, so nobody dials the last one. That is only a sign after
 * a standstill, in which all nodes have had reason to dial all their peers. If each pair shares one
 * connection, the requests on it show who is a member. */
static bool has_stranger(const struct raft_guest *guest, char *why, size_t why_bytes)
{
    const struct raft_guest_host *hosts = guest->servers->hosts;
    uint32_t nodes = raft_sim_nodes(guest->sim);
    if (raft_sim_failure(guest->sim) == nullptr || hosts[nodes - 1].is_addressed ||
        raft_recipe_passes_members(&guest->server->spec)) {
        return false;
    }

    for (uint32_t i = 0; i + 1 < nodes; i++) {
        if (hosts[i].has_dialled) {
            raft_text_format(why, why_bytes,
                             "the cluster stood still, but no node has ever dialled n%u, so it may "
                             "be no member; run as many nodes as the server's configuration lists",
                             nodes);
            return true;
        }
    }
    return false;
}

bool raft_guest_lacks_nodes(const struct raft_guest *guest, char *why, size_t why_bytes)
{
    const struct raft_guest_servers *servers = guest->servers;
    if (servers == nullptr) {
        return false;
    }

    /* The address of a node that has never opened a port is not known. */
    uint32_t nodes = raft_sim_nodes(guest->sim);
    for (uint32_t i = 0; i < nodes; i++) {
        if (servers->hosts[i].ports.count == 0) {
            return false;
        }
    }

    /* A client that dials localhost tries both ::1 and 127.0.0.1, which count as one peer. */
    char list[128] = "";
    uint32_t count = 0;
    for (uint32_t i = 0; i < servers->unanswered_count; i++) {
        const struct raft_frame_address *address = &servers->unanswered[i];
        if (address->host != RAFT_FRAME_IPV6 && is_absent_peer(guest, *address)) {
            raft_text_join(list, sizeof list, ", ", "%u", address->port);
            count++;
        }
    }

    if (count > 0) {
        raft_text_format(why, why_bytes,
                         "the %u nodes also dial peers that do not exist (port%s %s), so their "
                         "majority is larger; run %u nodes (--nodes, or nodes in a recipe), or "
                         "remove those peers from the "
                         "server's configuration",
                         nodes, raft_plural(count), list, nodes + count);
    }
    return count > 0 || has_stranger(guest, why, why_bytes);
}
