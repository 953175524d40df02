/* SPDX-License-Identifier: MIT
 *
 * The kind of node (node/kind.h) that is a socket server in virtual time. Like a stdio node
 * (guest/node.c), it runs only when it gets a turn. Its input and output are frames.
 *
 * Its timer is also that of its connections, its probes and its calls. These may fire without a
 * turn.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "guest/server/internal.h"

/* The send buffer of a socket, and its receive buffer. Over Ethernet, Linux begins with a little
 * more than both together. Loopback holds megabytes, which no run would fill. */
enum { BUFFER_BYTES = 32 * 1024 };

void raft_guest_servers_begin(struct raft_guest *guest)
{
    uint32_t nodes = raft_sim_nodes(guest->sim);
    struct raft_guest_servers *servers =
        raft_calloc(1, sizeof *servers + nodes * sizeof servers->hosts[0]);
    guest->servers = servers;

    guest->nodes.messages = raft_guest_find_messages;
    servers->server = guest->server;
    servers->cluster = raft_guest_find_cluster(guest->server, nodes, &servers->failure);
    servers->source = raft_guest_source_choose(guest);
    servers->is_set_up =
        !guest->server->abilities.has_setup || guest->server->recipe.setup.count == 0;

    servers->carrier = raft_guest_create_carrier(guest);
}

void raft_guest_servers_end(struct raft_guest *guest)
{
    if (guest->servers != nullptr) {
        raft_carrier_destroy(&guest->servers->carrier);
        free(guest->servers);
        guest->servers = nullptr;
    }
}

/* -- turns ------------------------------------------------------------------------------------- */

static void take_output(struct raft_guest_node *node, const struct raft_virtual_output *output)
{
    struct raft_guest *guest = node->guest;
    if (output->frame != nullptr) {
        uint64_t hash = raft_hash_words(output->time, output->frame, sizeof *output->frame);
        raft_sim_hash_add(guest->sim, raft_hash_words(hash, output->line.data, output->line.bytes));
    }

    /* A fault may have killed the process during this turn. */
    if (!raft_guest_can_run(node)) {
        return;
    }

    if (output->frame != nullptr) {
        raft_guest_take_frame(node, output->frame, output->line);
    } else {
        raft_guest_probes_take_line(node, output->line);
    }

    raft_guest_source_judge(guest);
}

static raft_time find_turn(const struct raft_guest_node *node)
{
    return MAX(node->begin, raft_guest_find_due(node));
}

static void run(struct raft_node *base)
{
    struct raft_guest_node *node = (struct raft_guest_node *)base;
    if (!raft_guest_can_run(node)) {
        return;
    }

    raft_carrier_run(node->guest->servers->carrier, node->adapter.id);
    raft_guest_calls_expire(node);
    raft_guest_steps_run(node);

    if (raft_guest_can_run(node) && find_turn(node) <= node->adapter.now) {
        raft_guest_run_turn(node, (struct raft_span){0}, take_output);
    }
    node->process->is_due_valid = false;
}

static raft_time find_timer(const struct raft_node *base)
{
    const struct raft_guest_node *node = (const struct raft_guest_node *)base;
    const raft_time times[] = {raft_carrier_due(node->guest->servers->carrier, node->adapter.id),
                               raft_guest_calls_due(node), raft_guest_steps_due(node)};

    raft_time due = find_turn(node);
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        due = MIN(due, times[i]);
    }
    return due;
}

static void receive(void *base, const struct raft_packet *packet, const struct raft_address *)
{
    if (packet->kind == RAFT_PACKET_LINE) {
        raft_guest_take_packet(base, packet);
    }
}

/* -- lives ------------------------------------------------------------------------------------- */

static enum raft_error start(struct raft_node *base, raft_time now)
{
    struct raft_guest_node *node = (struct raft_guest_node *)base;
    const struct raft_guest_servers *servers = node->guest->servers;
    struct raft_virtual_life life = raft_guest_begin_life(node, now);

    node->adapter.now = node->adapter.sent = now;
    raft_guest_host_of(node)->is_up = true;

    if (servers->cluster == nullptr) {
        raft_guest_report_end(node, &servers->failure);
        return RAFT_OK;
    }

    raft_guest_source_start(node);
    life.command = servers->cluster->commands[node->adapter.id - 1];
    life.host = servers->cluster->hosts[node->adapter.id - 1];
    life.buffer_bytes = BUFFER_BYTES;
    raft_guest_start_life(node, &life);

    return raft_comms_start(node->adapter.comms, raft_node_receive, base);
}

static void destroy(struct raft_node *base)
{
    struct raft_guest_node *node = (struct raft_guest_node *)base;
    struct raft_guest *guest = node->guest;
    struct raft_virtual_output output;

    raft_guest_host_of(node)->is_up = false;
    raft_guest_calls_expire(node);
    raft_probe_caller_finish(&raft_guest_host_of(node)->caller);
    raft_traffic_node_stop(&raft_guest_host_of(node)->traffic);
    raft_guest_destroy_node(base);

    /* The kernel closes the connections of the process, unless it has no power. */
    raft_carrier_end_process(guest->servers->carrier, node->adapter.id);
    while (raft_virtual_read(guest->cluster, node->adapter.id - 1, &output)) {
        if (output.frame != nullptr && !node->process->lacks_power) {
            raft_carrier_send(guest->servers->carrier, node->adapter.id, output.frame,
                              output.line.data);
        }
    }
}

const struct raft_node_kind raft_guest_server_kind = {
    .create = raft_guest_create_node,
    .start = start,
    .destroy = destroy,
    .advance = raft_guest_advance,
    .timer = find_timer,
    .run = run,
    .receive = receive,
    .submit = raft_guest_submit,
    .status = raft_guest_source_status,
    .transfer = raft_guest_transfer,
    .snapshot = raft_guest_snapshot,
    .tail = raft_adapter_tail,
};
