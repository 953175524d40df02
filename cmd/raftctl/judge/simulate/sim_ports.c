/* SPDX-License-Identifier: MIT */
/* Gives the ports that the nodes have opened their places in a draft recipe. */
#include "simulate/sim_ports.h"

#include <arpa/inet.h>
#include <string.h>
#include <sys/param.h>

/* The nodes as they ran. */
struct seen_nodes {
    const struct raft_spec *spec;          /* with the assigned ports */
    const struct raft_guest_ports *opened; /* by index */
};

/* Counts the kinds that the server may have been told. Its own ports may be derived from those. */
static uint32_t count_told_kinds(const struct raft_spec *spec, bool has_file)
{
    uint32_t count = raft_recipe_count_ports(spec->program);
    bool has_list =
        strstr(spec->program, "{peers}") != nullptr || strstr(spec->program, "{all}") != nullptr;
    if (has_list || has_file) {
        count = MAX(count, MAX(1, raft_recipe_count_ports(spec->recipe)));
    }

    /* A file may list more. */
    for (uint32_t kind = 2; has_file && kind <= RAFT_SPEC_SERVER_PORTS; kind++) {
        if (spec->nodes[0].server.ports[kind - 1] != 0) {
            count = MAX(count, kind);
        }
    }
    return count;
}

/* A recipe cannot give one address to several nodes. Such a port serves a profiler, for example. */
static bool is_shared(const struct seen_nodes *seen, const struct raft_guest_port *port)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < seen->spec->nodes_count; i++) {
        const struct raft_guest_ports *opened = &seen->opened[i];
        for (uint32_t k = 0; k < opened->count; k++) {
            if (memcmp(&opened->list[k].address, &port->address, sizeof port->address) == 0) {
                count++;
            }
        }
    }

    return count > 1;
}

static bool is_own(const struct seen_nodes *seen, uint32_t index,
                   const struct raft_guest_port *port)
{
    return raft_guest_port_kind(&seen->spec->nodes[index].server, port->address.port) == 0 &&
           !is_shared(seen, port);
}

/* Appends the node's own ports to the first `told` ones, lowest first. Returns their number. */
static uint32_t add_own_ports(const struct seen_nodes *seen, uint32_t index, uint32_t told,
                              struct raft_spec_server *node)
{
    const struct raft_guest_ports *opened = &seen->opened[index];
    uint32_t count = told;
    for (uint32_t k = 0; k < opened->count && count < RAFT_SPEC_SERVER_PORTS; k++) {
        const struct raft_frame_address *address = &opened->list[k].address;
        if (!is_own(seen, index, &opened->list[k])) {
            continue;
        }

        node->ports[count++] = (uint16_t)address->port;
        if (address->host > RAFT_FRAME_LOCALHOST) {
            (void)inet_ntop(AF_INET, &(struct in_addr){htonl(address->host)}, node->host,
                            sizeof node->host);
        }
    }

    return count - told;
}

/* All nodes run one program, so their ports are in the same order, unless their numbers differ. */
static bool list_own_ports(const struct seen_nodes *seen, uint32_t told, struct sim_ports *ports)
{
    uint32_t first_count = 0;
    for (uint32_t i = 0; i < seen->spec->nodes_count; i++) {
        uint32_t count = add_own_ports(seen, i, told, &ports->nodes[i]);
        if (i == 0) {
            first_count = count;
        }
        if (count == 0 || count != first_count) {
            return false;
        }
    }

    return true;
}

static void list_assigned_ports(const struct raft_spec *spec, struct sim_ports *ports)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        ports->nodes[i] = spec->nodes[i].server;
    }
}

/* A leader may never be dialled, so what any node shows about a kind counts for all. */
static void choose_kinds(const struct seen_nodes *seen, struct sim_ports *ports)
{
    uint32_t dialled = 0; /* masks with bit 0 for {port} */
    uint32_t tcp = 0;
    for (uint32_t i = 0; i < seen->spec->nodes_count; i++) {
        for (uint32_t k = 0; k < seen->opened[i].count; k++) {
            const struct raft_guest_port *port = &seen->opened[i].list[k];
            uint32_t kind = raft_guest_port_kind(&ports->nodes[i], port->address.port);
            if (kind != 0 && port->is_dialled) {
                dialled |= 1U << (kind - 1);
            }
            if (kind != 0 && port->is_tcp) {
                tcp |= 1U << (kind - 1);
            }
        }
    }

    ports->peer_kind = (uint32_t)MAX(1, __builtin_ffs((int)dialled));
    uint32_t others = tcp & ~dialled & ~(1U << (ports->peer_kind - 1));
    ports->client_kind = others != 0 ? (uint32_t)__builtin_ffs((int)others) : ports->peer_kind;
}

void sim_find_ports(const struct raft_guest_server *server, bool has_file, struct sim_ports *ports)
{
    struct seen_nodes seen;
    *ports = (struct sim_ports){.peer_kind = 1, .client_kind = 1};
    seen.opened = raft_guest_server_ports(server, &seen.spec);
    if (seen.opened == nullptr) {
        return;
    }

    list_assigned_ports(seen.spec, ports);
    if (list_own_ports(&seen, count_told_kinds(seen.spec, has_file), ports)) {
        ports->nodes_count = seen.spec->nodes_count;
    } else {
        list_assigned_ports(seen.spec, ports);
    }

    choose_kinds(&seen, ports);
}

void sim_write_ports(FILE *out, const struct sim_ports *ports)
{
    if (ports->nodes_count == 0) {
        return;
    }

    (void)fputs("# The nodes chose ports of their own. These are the ones that they used:\n"
                "nodes:\n",
                out);
    for (uint32_t i = 0; i < ports->nodes_count; i++) {
        const struct raft_spec_server *node = &ports->nodes[i];
        (void)fprintf(out, "  - {port: %u", node->ports[0]);
        for (uint32_t k = 1; k < RAFT_SPEC_SERVER_PORTS; k++) {
            if (node->ports[k] != 0) {
                (void)fprintf(out, ", port%u: %u", k + 1, node->ports[k]);
            }
        }

        if (strcmp(node->host, "127.0.0.1") != 0) {
            (void)fprintf(out, ", host: %s", node->host);
        }
        (void)fputs("}\n", out);
    }
}
