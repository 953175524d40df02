/* SPDX-License-Identifier: MIT
 *
 * A node that is asked to stop first answers the commands that it has accepted (node/drain.h). A
 * leader then hands over, so that clients can keep writing. In real time, the first phase takes at
 * most DRAIN_MS_MAX, and the second at most RAFT_HANDOVER_MS.
 */
#include <sys/param.h>

#include "base/clock.h"
#include "base/units.h"
#include "node/drain.h"
#include "server/internal.h"
#include "shm/limits.h"

enum { DRAIN_MS_MAX = 3000 };
_Static_assert(2 * (DRAIN_MS_MAX + RAFT_HANDOVER_MS) <= RAFT_STOP_MS, "it ends before SIGKILL");

/* A connection that has sent its response does not wake the loop, so a draining server polls. */
enum { DRAIN_POLL_NS = 5 * NS_PER_MS };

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

/* Returns the voter with the newest log among those that keep running; 0 = none. Prefers voters
 * that were heard recently and have disk space. Skips those whose app state differs. */
static raft_id choose_successor(const struct raft_server *server)
{
    struct raft_node_status status;
    raft_id best = 0;
    uint64_t best_rank = 0;

    raft_node_status(server->node, &status);
    for (uint32_t i = 0; i < status.core.peers_count; i++) {
        const struct raft_peer_status *peer = &status.core.peers[i];
        bool is_ready =
            !peer->full && peer->heard + server->options.node.core.election_timeout > server->now;

        /* Rank 0 is for a peer that is full or silent. It is chosen only if there is no better
         * one. */
        uint64_t rank = is_ready ? peer->match + 1 : 0;
        if ((peer->flags & RAFT_MEMBER_VOTER) != 0 && !peer->differs &&
            (best == 0 || rank > best_rank) && is_staying(server, peer->id)) {
            best = peer->id;
            best_rank = rank;
        }
    }

    return best;
}

static uint64_t find_transfer_deadline(uint64_t now)
{
    return now + (uint64_t)RAFT_HANDOVER_MS * NS_PER_MS;
}

static bool is_leaving(const struct raft_server *server)
{
    return server->handover.to != 0 || server->handover.drain_deadline != 0 ||
           server->handover.is_flushing;
}

static bool has_delayed_packets(const struct raft_server *server)
{
    return raft_comms_fault_due(server->comms) != UINT64_MAX;
}

static bool has_open_requests(const struct raft_server *server)
{
    struct raft_node_status status;
    raft_node_status(server->node, &status);
    return status.clients > 0 || raft_http_is_sending(server->http);
}

static void begin_drain(struct raft_server *server)
{
    /* A frozen node cannot commit anything. */
    if (raft_gate_is_closed(server->gate)) {
        return;
    }

    uint64_t limit_ns = raft_node_drain_for_stop(server->node) * NS_PER_US;
    if (limit_ns > 0 && has_open_requests(server)) {
        limit_ns = MIN(limit_ns, (uint64_t)DRAIN_MS_MAX * NS_PER_MS);
        server->handover.drain_deadline = raft_clock_ns() + limit_ns;
    }
}

static void hand_over(struct raft_server *server)
{
    /* A frozen node handles no messages, so it cannot hand over. */
    if (raft_gate_is_closed(server->gate)) {
        return;
    }

    /* A removed leader has sent TimeoutNow already. But an injected delay keeps the packet in this
     * process, so exiting would lose it, which a real slow link would not. */
    if (raft_node_is_removed(server->node) && has_delayed_packets(server)) {
        server->handover.is_flushing = true;
        server->handover.deadline = find_transfer_deadline(raft_clock_ns());
        return;
    }

    raft_id to = choose_successor(server);
    if (to != 0 && raft_node_transfer(server->node, to, NULL) == RAFT_REFUSAL_NONE) {
        server->handover.to = to;
        server->handover.deadline = find_transfer_deadline(raft_clock_ns());
    }
}

/* Returns true if the server must run on for a while, false if it must stop now. */
bool raft_handover_on_signal(struct raft_server *server)
{
    if (is_leaving(server)) {
        return false; /* A second signal stops the server at once. */
    }

    raft_server_turn_begin(server); /* may find that the node is frozen */

    /* Another kind of node may need time to end, and then repeats the signal (node/kind.h). */
    bool ends_later = server->node->kind->terminate != NULL && !raft_gate_is_closed(server->gate) &&
                      server->node->kind->terminate(server->node);

    begin_drain(server);
    hand_over(server);
    raft_server_turn_end(server);
    return is_leaving(server) || ends_later;
}

/* The program has called raft_server_quit(). Only a server with `forward` (embed.h) hands over,
 * as raftctl_close() promises; the others only drain. */
void raft_handover_on_quit(struct raft_server *server)
{
    if (is_leaving(server)) {
        return;
    }

    begin_drain(server);
    if (server->options.node.forwards) {
        hand_over(server);
    }

    if (!is_leaving(server)) {
        raft_server_stop(server, RAFT_SHM_EXIT_STOP);
    }
}

/* There is nothing more to wait for if a leader is known after the transfer, or if there is no
 * successor that keeps running. */
static bool is_transfer_over(const struct raft_server *server)
{
    if (server->handover.is_flushing) {
        return !has_delayed_packets(server);
    }

    if (server->handover.to == 0 || !is_staying(server, server->handover.to)) {
        return true;
    }

    struct raft_node_status status;
    raft_node_status(server->node, &status);
    return status.core.transferee == 0 && status.core.leader != 0;
}

/* Stops the server when the handover is over. Returns sleep_ns, shortened to its deadline. */
uint64_t raft_handover_turn(struct raft_server *server, uint64_t sleep_ns)
{
    if (!is_leaving(server) || server->stopping) {
        return sleep_ns;
    }

    uint64_t now = raft_clock_ns();
    if (now < server->handover.drain_deadline && has_open_requests(server)) {
        return MIN(sleep_ns, DRAIN_POLL_NS);
    }

    /* The drain has just ended. The next turn sends TimeoutNow if the node still holds it. */
    if (server->handover.drain_deadline != 0) {
        raft_node_drain_expire(server->node);
        server->handover.drain_deadline = 0;
        server->handover.deadline = find_transfer_deadline(now);
        sleep_ns = 0;
    }

    if (now >= server->handover.deadline || is_transfer_over(server)) {
        raft_server_stop(server, RAFT_SHM_EXIT_STOP);
        return sleep_ns;
    }

    return MIN(sleep_ns, server->handover.deadline - now);
}
