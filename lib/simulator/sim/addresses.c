/* SPDX-License-Identifier: MIT
 *
 * Simulates which peers a process can reach. It learns addresses from its cluster file, from the
 * configurations in its log, and from packets that arrive. A restart forgets those from packets.
 * The table and its rules are those of real adapters without a key (comms/peers.h).
 */

#include <sys/param.h>

#include "base/assert.h"
#include "comms/peers.h"
#include "sim/internal.h"

struct raft_sim_addresses {
    struct raft_peers peers;
    struct raft_node_observer observer;
    raft_id listed; /* the cluster file lists the ids up to this one */
};

/* Makes up an address for a node: its id is the IPv4 address. */
static union raft_socket_address make_address(raft_id id)
{
    return (union raft_socket_address){
        .v4 = {.sin_family = AF_INET, .sin_port = htons(1), .sin_addr.s_addr = htonl(id)}};
}

static void add_peer(struct raft_peers *peers, raft_id id)
{
    if (raft_peers_find(peers, id) == nullptr) {
        const union raft_socket_address address = make_address(id);
        struct raft_endpoint endpoint = {.id = id};
        raft_endpoint_write(&address, &endpoint);
        enum raft_error error = raft_peers_introduce(peers, &endpoint);
        ASSERT(error == RAFT_OK || error == RAFT_LIMIT); /* Forged entries can fill the table. */
    }
}

/* Forgets removed nodes, unless the cluster file lists them, and adds all members. */
static void note_config(void *context, raft_index, const struct raft_config *config, bool committed)
{
    struct raft_sim_addresses *addresses = context;
    struct raft_peers *peers = &addresses->peers;

    /* The loop runs backwards, because it removes from the table. */
    for (uint32_t i = peers->count; i-- > 0;) {
        raft_id id = peers->nodes[i].id;
        if (id > addresses->listed && raft_peers_is_removed(config, committed, id)) {
            raft_peers_forget(peers, id);
        }
    }

    for (uint32_t i = 0; i < config->count; i++) {
        add_peer(peers, config->members[i].id);
    }
}

static void add_listed_peers(struct raft_sim_addresses *addresses, raft_id listed)
{
    addresses->listed = MAX(addresses->listed, listed);
    for (raft_id id = 1; id <= addresses->listed; id++) {
        add_peer(&addresses->peers, id);
    }
}

void raft_sim_addresses_reload(struct raft_sim_process *process)
{
    if (process->addresses != nullptr) {
        add_listed_peers(process->addresses, process->listed);
    }
}

struct raft_sim_addresses *raft_sim_addresses_create(struct raft_sim_process *process)
{
    const struct raft_sim_options *options = &process->sim->options;
    struct raft_sim_addresses *addresses = raft_calloc(1, sizeof *addresses);
    struct raft_peers *peers = &addresses->peers;

    peers->self = process->id;
    peers->nodes[peers->count++] =
        (struct raft_node_address){.id = process->id, .address = make_address(process->id)};

    addresses->listed = options->voters;
    add_listed_peers(addresses, process->listed);

    addresses->observer = (struct raft_node_observer){.context = addresses, .config = note_config};
    raft_node_observe(process->node, &addresses->observer);
    return addresses;
}

bool raft_sim_addresses_has(struct raft_sim_process *process, raft_id to)
{
    return raft_peers_route(&process->addresses->peers, to) != nullptr;
}

bool raft_sim_addresses_hear(struct raft_sim_process *process, raft_id from)
{
    struct raft_peers *peers = &process->addresses->peers;
    const union raft_socket_address source = make_address(from);
    bool is_client = from == 0;
    if (!is_client && !raft_peers_admits(peers, from, &source)) {
        return false;
    }

    const struct raft_datagram_header header = {.from = from};
    (void)raft_peers_follow(peers, &header, &source); /* Learns the sender's address. */
    return true;
}
