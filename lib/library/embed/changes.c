/* SPDX-License-Identifier: MIT
 *
 * Calls the program's function `changed`. After each turn of the node, it compares the published
 * record with what the program was last told. The program therefore sees the new state if it asks
 * for the status or the members from within that function.
 */
#include <string.h>
#include <sys/param.h>

#include "embed/internal.h"
#include "node/difference.h"
#include "raft/config.h"

static void tell(struct raftctl_node *node, enum raftctl_change change, raft_id id)
{
    node->config.changed(node->config.context, node, change, id);
}

/* Returns what is known of a peer. One that is new to this leader is watched from `now` on. */
static struct raft_embed_peer find_peer(const struct raft_embed_told *told, raft_id id,
                                        raft_time now)
{
    for (uint32_t i = 0; i < told->peers_count; i++) {
        if (told->peers[i].id == id) {
            return told->peers[i];
        }
    }
    return (struct raft_embed_peer){.id = id, .since = now};
}

/* Reports each peer that has begun to answer, or has not done so for an election timeout. */
static void watch_peers(struct raftctl_node *node, const struct raft_shm_node *record)
{
    struct raft_embed_told *told = &node->told;
    struct raft_embed_peer peers[RAFT_NODES_MAX];
    uint32_t count = 0;

    for (uint32_t i = 0; i < record->peers_count; i++) {
        /* A leader keeps sending to a removed node until that node knows of its removal. */
        if (raft_config_flags(&record->config, record->peers[i].id) == 0) {
            continue;
        }

        struct raft_embed_peer *peer = &peers[count++];
        *peer = find_peer(told, record->peers[i].id, record->written);
        raft_time heard = record->peers[i].heard;
        bool is_silent = record->written >= MAX(heard, peer->since) + node->election_timeout;
        enum raftctl_change state = is_silent ? RAFTCTL_PEER_SILENT : RAFTCTL_PEER_ANSWERS;

        if (state != peer->state && (is_silent || heard != 0)) {
            peer->state = state;
            tell(node, state, peer->id);
        }
    }

    memcpy(told->peers, peers, count * sizeof peers[0]);
    told->peers_count = count;
}

void raft_embed_watch_turn(void *context, const struct raft_node *raft,
                           const struct raft_shm_node *record)
{
    struct raftctl_node *node = context;
    struct raft_embed_told *told = &node->told;

    if (!raft_config_equals(&told->members, &record->config)) {
        told->members = record->config;
        tell(node, RAFTCTL_MEMBERS_CHANGED, 0);
    }

    /* A node may win two terms in a row. Terms without a leader are all alike. */
    if (record->leader != told->leader || (record->leader != 0 && record->term != told->term)) {
        told->leader = record->leader;
        told->term = record->term;
        told->peers_count = 0;
        tell(node, RAFTCTL_LEADER_CHANGED, record->leader);
    }

    if (record->role == RAFT_ROLE_LEADER) {
        watch_peers(node, record);
    }

    bool was_removed = told->is_removed;
    told->is_removed = raft_node_is_removed(raft);
    if (told->is_removed && !was_removed) {
        tell(node, RAFTCTL_REMOVED, record->id);
    }
}
