/* SPDX-License-Identifier: MIT
 *
 * A node that is asked to stop goes through three phases, and skips those with nothing to wait for:
 *
 *     draining --> transferring --> sending --> exit
 *
 * A leader starts its transfer at once, but the node holds it back while it drains (node/drain.h).
 * In real time, all phases together take at most RAFT_DRAIN_MS, and the wait for the successor at
 * most RAFT_HANDOVER_MS.
 */
#include <sys/param.h>

#include "base/clock.h"
#include "base/units.h"
#include "node/drain.h"
#include "server/internal.h"
#include "shm/limits.h"

_Static_assert(2 * RAFT_DRAIN_MS <= RAFT_STOP_MS, "it ends before SIGKILL");

/* A connection that has sent its response does not wake the loop, so a leaving server polls. */
enum { POLL_NS = 5 * NS_PER_MS };

/* Whether a node runs and is not about to end. Without a supervisor, assumes that it does. */
static bool is_staying(const struct raft_server *server, raft_id id)
{
    struct raft_shm_service service;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (raft_shm_service_read(server->options.shm, slot, &service) && service.id == id) {
            return service.process == RAFT_SHM_PROCESS_UP && service.desired_up != 0;
        }
    }
    return true;
}

/* When the whole cluster goes down, it loses its majority at once, so a long wait is useless. */
static uint64_t find_limit_ns(const struct raft_server *server)
{
    uint64_t limit_ns = (uint64_t)RAFT_DRAIN_MS * NS_PER_MS;

    struct raft_shm_cluster cluster;
    if (raft_shm_cluster_read(server->options.shm, &cluster) && cluster.going_down != 0) {
        limit_ns -= (uint64_t)RAFT_HANDOVER_MS * NS_PER_MS; /* There is no successor either. */
        return MIN(limit_ns, server->options.node.core.election_timeout / 2 * NS_PER_US);
    }
    return limit_ns;
}

/* Starts a transfer to a node that keeps running. Returns that node, or 0 if there is none. */
static raft_id start_transfer(struct raft_server *server)
{
    struct raft_node_status status;
    raft_node_status(server->node, &status);

    uint32_t count = 0;
    for (uint32_t i = 0; i < status.core.peers_count; i++) {
        if (is_staying(server, status.core.peers[i].id)) {
            status.core.peers[count++] = status.core.peers[i];
        }
    }

    raft_id to = raft_choose_successor(status.core.peers, count, server->now,
                                       server->options.node.core.election_timeout);
    return to != 0 && raft_node_transfer(server->node, to, NULL) == RAFT_REFUSAL_NONE ? to : 0;
}

static bool awaits_successor(const struct raft_server *server, const struct raft_status *status)
{
    /* A removed leader has sent TimeoutNow already. But an injected delay keeps the packet in this
     * process, so exiting would lose it, which a real slow link would not. */
    if (raft_node_is_removed(server->node)) {
        return raft_comms_fault_due(server->comms) != UINT64_MAX;
    }

    if (server->handover.to == 0 || !is_staying(server, server->handover.to)) {
        return false;
    }
    return status->transferee != 0 || status->leader == 0;
}

/* Moves past the phases that are over. Returns how long the server may sleep before it checks
 * again, and leaves the phase RAFT_HANDOVER_NONE if it must stop. */
static uint64_t advance(struct raft_server *server)
{
    uint64_t now = raft_clock_ns();
    bool has_time = now < server->handover.deadline;
    struct raft_node_status status;
    raft_node_status(server->node, &status);

    if (server->handover.phase == RAFT_HANDOVER_DRAINING) {
        if (status.clients > 0 && has_time) {
            return POLL_NS;
        }

        server->handover.phase = RAFT_HANDOVER_TRANSFERRING;
        server->handover.transfer_deadline = now + (uint64_t)RAFT_HANDOVER_MS * NS_PER_MS;

        /* The node gives up its commands, and needs another turn to send TimeoutNow. */
        if (status.clients > 0) {
            raft_node_drain_expire(server->node);
            return 0;
        }
    }

    if (server->handover.phase == RAFT_HANDOVER_TRANSFERRING) {
        if (has_time && now < server->handover.transfer_deadline &&
            awaits_successor(server, &status.core)) {
            return POLL_NS;
        }
        server->handover.phase = RAFT_HANDOVER_SENDING;
    }

    if (has_time && raft_http_is_sending(server->http)) {
        return POLL_NS;
    }

    server->handover.phase = RAFT_HANDOVER_NONE;
    return 0;
}

/* Returns true if the server must run on for a while, false if it must stop now. */
static bool begin_leaving(struct raft_server *server, bool hands_over)
{
    /* A frozen node handles no messages, so it can neither commit nor hand over. */
    if (raft_gate_is_closed(server->gate)) {
        return false;
    }

    uint64_t now = raft_clock_ns();
    bool drains = raft_node_drain_for_stop(server->node);
    server->handover.phase = drains ? RAFT_HANDOVER_DRAINING : RAFT_HANDOVER_TRANSFERRING;
    server->handover.to = hands_over ? start_transfer(server) : 0;
    server->handover.deadline = now + find_limit_ns(server);
    server->handover.transfer_deadline = now + (uint64_t)RAFT_HANDOVER_MS * NS_PER_MS;

    (void)advance(server); /* The next turn decides how long to sleep. */
    return server->handover.phase != RAFT_HANDOVER_NONE;
}

bool raft_handover_on_signal(struct raft_server *server)
{
    if (server->handover.phase != RAFT_HANDOVER_NONE) {
        return false; /* A second signal stops the server at once. */
    }

    raft_server_turn_begin(server); /* may find that the node is frozen */

    /* Another kind of node may need time to end, and then repeats the signal (node/kind.h). */
    bool ends_later = server->node->kind->terminate != NULL && !raft_gate_is_closed(server->gate) &&
                      server->node->kind->terminate(server->node);

    bool runs_on = ends_later || begin_leaving(server, true);
    raft_server_turn_end(server);
    return runs_on;
}

/* The program has called raft_server_quit(). Only a server with `forward` (embed.h) hands over,
 * as raftctl_close() promises; the others only drain. */
void raft_handover_on_quit(struct raft_server *server)
{
    if (server->handover.phase == RAFT_HANDOVER_NONE &&
        !begin_leaving(server, server->options.node.forwards)) {
        raft_server_stop(server, RAFT_SHM_EXIT_STOP);
    }
}

uint64_t raft_handover_turn(struct raft_server *server, uint64_t sleep_ns)
{
    if (server->handover.phase == RAFT_HANDOVER_NONE || server->stopping) {
        return sleep_ns;
    }

    uint64_t pause_ns = advance(server);
    if (server->handover.phase == RAFT_HANDOVER_NONE) {
        raft_server_stop(server, RAFT_SHM_EXIT_STOP);
    }
    return MIN(sleep_ns, pause_ns);
}
