/* SPDX-License-Identifier: MIT
 *
 * Keeps a recovered cluster from serving beside the cluster that its backup is from.
 *
 * raftnode --recover makes one node the only voter of a new founding, and the others join it. That
 * node could lead alone. So until the voters are a majority of the nodes that shall vote, they
 * listen after a start, and do not serve while they hear a "rival": a node of another history that
 * can serve. Only the recovered side yields. It is known by a folder id that follows from its
 * founding (raft_folder_of_recovery()).
 *
 * A rival that falls silent may only be restarting. So a node that has yielded waits until a
 * majority has no other history. The host keeps that fact across restarts.
 */
#include "log/origin.h"
#include "node/internal.h"

enum { RIVAL_TIMEOUTS = 8 }; /* election timeouts for which a packet of another history counts */

static bool is_recovered(uint64_t folder, uint64_t founding)
{
    return founding != 0 && raft_folder_is_related(folder, raft_folder_of_recovery(founding));
}

void raft_node_recovered_update(struct raft_native *node, const struct raft_config_at *newest)
{
    const struct raft_voter_folders *named = &node->folders.voter_folders;
    struct raft_node_recovered *recovered = &node->founding.recovered;
    uint32_t joining = raft_config_count(&newest->config, RAFT_MEMBER_JOINING);

    /* The rules at the top apply while the voters are only one, or no more than the joining
     * nodes. */
    bool is_minority = named->count == 1 || named->count <= joining;
    bool is_voter = raft_metadata_find_voter(named, node->options.core.id) != nullptr;

    recovered->is_open = false;
    for (uint32_t i = 0; is_voter && is_minority && i < named->count; i++) {
        recovered->is_open |= is_recovered(named->voters[i].folder, named->founding);
    }

    recovered->members = *newest;
    recovered->size = named->count + joining;
}

/* Counts the nodes that shall vote here, but are heard with this other founding. */
static uint32_t count_foreign(const struct raft_native *node, uint64_t founding)
{
    const struct raft_config *members = &node->founding.recovered.members.config;
    uint32_t count = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        const struct raft_peer_info *peer = raft_node_find_peer_info(node, members->members[i].id);
        if (members->members[i].flags != RAFT_MEMBER_LEARNER && peer != nullptr &&
            node->now < peer->foreign_until && peer->founding == founding) {
            count++;
        }
    }

    return count;
}

/* Whether this other history has shown a leader or a majority. That counts for as long as one of
 * its nodes is heard, because the silent ones may only be restarting. */
static bool can_serve(const struct raft_native *node, uint64_t founding)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        const struct raft_peer_info *peer = &node->peer_infos[i];
        if (peer->founding == founding && node->now < peer->serves_until) {
            return true;
        }
    }

    return 2 * count_foreign(node, founding) > node->founding.recovered.size;
}

void raft_node_recovered_note_packet(struct raft_native *node, struct raft_peer_info *peer_info,
                                     const struct raft_packet *packet, bool has_commits)
{
    bool is_state = packet->kind == RAFT_PACKET_STATE;
    bool is_ours = packet->stamp.founding == node->folders.label.founding;
    peer_info->can_join = is_ours || (is_state && packet->state.extent == RAFT_EXTENT_NONE);

    if (is_ours || (is_state && !has_commits)) {
        peer_info->foreign_until = 0;
        peer_info->serves_until = 0;
    } else if (has_commits) {
        peer_info->foreign_until = node->now + RIVAL_TIMEOUTS * node->options.core.election_timeout;
        /* Only a leader's messages show commits. Only a node with a leader reports a removal. */
        if (!is_state || packet->state.removed != 0 || can_serve(node, packet->stamp.founding)) {
            peer_info->serves_until = peer_info->foreign_until;
        }
    }
}

static bool is_rival(const struct raft_native *node, const struct raft_peer_info *peer)
{
    if (node->now >= peer->foreign_until) {
        return false;
    }

    uint32_t size = node->founding.recovered.size;
    uint32_t count = count_foreign(node, peer->founding);
    /* Another recovered node could lead alone, and one of two voters has all writes. Neither can
     * begin to serve beside a leader, so they do not stop one. */
    bool could_serve = is_recovered(peer->folder, peer->founding) || (size == 2 && count == 1);
    bool would_begin = !node->leading && node->folders.voter_folders.count == 1;
    return can_serve(node, peer->founding) || (could_serve && would_begin);
}

static bool can_majority_join(const struct raft_native *node)
{
    const struct raft_config *members = &node->founding.recovered.members.config;
    uint32_t count = 1; /* this node */
    for (uint32_t i = 0; i < members->count; i++) {
        const struct raft_peer_info *peer = raft_node_find_peer_info(node, members->members[i].id);
        if (members->members[i].flags != RAFT_MEMBER_LEARNER && peer != nullptr && peer->can_join) {
            count++;
        }
    }

    return 2 * count > node->founding.recovered.size;
}

struct raft_node_wait raft_node_recovered_wait(const struct raft_native *node)
{
    const struct raft_node_recovered *recovered = &node->founding.recovered;
    if (!recovered->is_open) {
        return (struct raft_node_wait){RAFT_WAIT_NOTHING, 0};
    }

    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        if (is_rival(node, &node->peer_infos[i])) {
            return (struct raft_node_wait){RAFT_WAIT_RIVAL, node->peer_infos[i].peer};
        }
    }

    if (recovered->yielded == node->folders.voter_folders.founding && !can_majority_join(node)) {
        return (struct raft_node_wait){RAFT_WAIT_YIELDED, 0};
    }

    /* A cluster of one voter stays open for ever, so it listens only until it has led once. */
    bool has_led = raft_tail_next(&node->tail) > recovered->members.index + 1;
    bool listens = !node->leading && !node->began_empty && (recovered->size > 1 || !has_led) &&
                   raft_node_founding_listens(node);
    return (struct raft_node_wait){listens ? RAFT_WAIT_RECOVERED : RAFT_WAIT_NOTHING, 0};
}

void raft_node_recovered_run(struct raft_native *node)
{
    const struct raft_node_wait wait = raft_node_recovered_wait(node);
    if (wait.kind == node->founding.recovered.reported) {
        return;
    }

    node->founding.recovered.reported = wait.kind;
    NOTIFY(node, waits, &wait);

    if (wait.kind == RAFT_WAIT_RIVAL) {
        node->founding.recovered.yielded = node->folders.voter_folders.founding;
    } else if (wait.kind == RAFT_WAIT_NOTHING) {
        node->founding.recovered.yielded = 0;
        if (!node->leading && node->folders.voter_folders.count == 1) {
            raft_node_campaign(&node->base);
        }
    }
}

void raft_node_recall_rival(struct raft_node *base, uint64_t founding)
{
    raft_native_of(base)->founding.recovered.yielded = founding;
}

void raft_node_await_recovery(struct raft_node *base)
{
    struct raft_native *node = raft_native_of(base);
    node->options.founding = RAFT_FOUNDING_NEVER;
    node->founding.awaits_recovery = true;
}
