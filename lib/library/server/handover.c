/* SPDX-License-Identifier: MIT
 *
 * A leader that is asked to end hands over leadership first, so that clients can keep writing.
 * After RAFT_HANDOVER_MS of real time it ends even if no other node leads.
 */
#include "base/clock.h"
#include "server/internal.h"
#include "shm/limits.h"

enum { NS_PER_MS = 1000000 };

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

static void hand_over(struct raft_server *server)
{
    /* A frozen node handles no messages, so it cannot hand over. */
    raft_id to = raft_gate_is_closed(server->gate) ? 0 : choose_successor(server);
    if (to != 0 && raft_node_transfer(server->node, to, NULL) == RAFT_REFUSAL_NONE) {
        server->handover.to = to;
        server->handover.deadline = raft_clock_ns() + (uint64_t)RAFT_HANDOVER_MS * NS_PER_MS;
    }
}

/* Returns true if the server must run on for a while, false if it must stop now. */
bool raft_handover_on_signal(struct raft_server *server)
{
    if (server->handover.to != 0) {
        return false; /* A second signal stops the server at once. */
    }

    raft_server_turn_begin(server); /* may find that the node is frozen */

    /* Another kind of node may need time to end, and then repeats the signal (node/kind.h). */
    bool ends_later = server->node->kind->terminate != NULL && !raft_gate_is_closed(server->gate) &&
                      server->node->kind->terminate(server->node);

    hand_over(server);
    raft_server_turn_end(server);
    return server->handover.to != 0 || ends_later;
}

/* The program has called raft_server_quit(). Only a server with `forward` (embed.h) hands over,
 * as raftctl_close() promises; the others stop at once. */
void raft_handover_on_quit(struct raft_server *server)
{
    if (server->options.node.forwards && server->handover.to == 0) {
        hand_over(server);
    }

    if (server->handover.to == 0) {
        raft_server_stop(server, RAFT_SHM_EXIT_STOP);
    }
}

/* Stops the server when the handover is over. Returns sleep_ns, shortened to its deadline. */
uint64_t raft_handover_turn(struct raft_server *server, uint64_t sleep_ns)
{
    struct raft_node_status status;
    if (server->handover.to == 0 || server->stopping) {
        return sleep_ns;
    }

    raft_node_status(server->node, &status);
    uint64_t now = raft_clock_ns();
    bool is_over = status.core.transferee == 0 && status.core.leader != 0;

    /* There is nothing more to wait for if a leader is known after the transfer, if the time is up,
     * or if the successor ends too. */
    if (is_over || now >= server->handover.deadline || !is_staying(server, server->handover.to)) {
        raft_server_stop(server, RAFT_SHM_EXIT_STOP);
        return sleep_ns;
    }

    uint64_t left = server->handover.deadline - now;
    return sleep_ns < left ? sleep_ns : left;
}
