/* SPDX-License-Identifier: MIT
 *
 * Finds replicas whose state machines differ. A "digest" is a hash of the state after an entry, so
 * all nodes must have the same digest for the same entry.
 *
 * 1. The followers send their newest digests to the leader in state packets (state_packets.c).
 * 2. The leader compares them with its own. If one differs, either node may be wrong.
 * 3. So the leader counts the members with its own state, and those with the peer's state. If one
 *    group is a majority, the difference is "sure", and the node outside of it has "diverged".
 * 4. Without a majority, the leader reports the difference when all members are heard or a wait is
 *    over. It then blames no node.
 *
 * A diverged node still stores entries and votes. It does not lead, answer linearizable reads, or
 * send snapshots. This lasts, also after a restart, until a leader finds the states equal or a
 * snapshot of another node replaces the state. Then the observers' differs() is called with
 * is_over.
 *
 * A peer that says that it came back without its data is reported as a difference too.
 *
 * node->divergence and node->data_loss are about this node; each is unset while its `node` is 0. A
 * peer learns a verdict from state packets, which resends_left repeats.
 */
#include "node/internal.h"

enum { WAIT_TIMEOUTS = 10 }; /* election timeouts; a node without a digest by then may be down */

enum match { UNKNOWN, SAME, DIFFERENT };

/* How many members have which state. */
struct state_counts {
    uint32_t members;
    uint32_t like_leader; /* have the leader's state */
    uint32_t like_peer;   /* have the state of the peer that differs */
    uint32_t heard;       /* have sent a comparable digest */
};

static bool is_member(const struct raft_native *node, raft_id id);
static void compare_with_own(struct raft_native *node, struct raft_peer_info *peer_info,
                             const struct raft_digest *digest);
static void decide_for_peer(struct raft_native *node, struct raft_peer_info *peer_info,
                            const struct state_counts *counts);
static void count_states(const struct raft_native *node, const struct raft_peer_info *other,
                         raft_index since, struct state_counts *counts);
static enum match compare_peers(const struct raft_peer_info *one,
                                const struct raft_peer_info *other);
static struct raft_node_difference describe_difference(const struct raft_native *node,
                                                       const struct raft_peer_info *peer_info);
static struct raft_node_difference describe_loss(const struct raft_native *node,
                                                 const struct raft_peer_info *peer_info);

uint32_t raft_native_differences(const struct raft_node *base,
                                 struct raft_node_difference list[RAFT_NODES_MAX])
{
    const struct raft_native *node = raft_native_of(base);
    uint32_t count = 0;

    if (node->data_loss.node != 0 || node->divergence.node != 0) {
        list[count++] = node->data_loss.node != 0 ? node->data_loss : node->divergence;
    }

    for (uint32_t i = 0; i < RAFT_NODES_MAX && count < RAFT_NODES_MAX; i++) {
        const struct raft_peer_info *peer_info = &node->peer_infos[i];
        if ((peer_info->lost == 0 && !peer_info->is_reportable) ||
            !is_member(node, peer_info->peer)) {
            continue;
        }

        list[count++] = peer_info->lost != 0 ? describe_loss(node, peer_info)
                                             : describe_difference(node, peer_info);
    }

    return count;
}

static bool is_member(const struct raft_native *node, raft_id id)
{
    struct raft_config_at newest;
    return raft_config_at(node->core, UINT64_MAX, &newest) &&
           raft_config_flags(&newest.config, id) != 0;
}

void raft_node_compare_reset(struct raft_native *node)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        raft_node_compare_forget(&node->peer_infos[i]);
    }
}

void raft_node_compare_forget(struct raft_peer_info *peer_info)
{
    peer_info->compared_at = 0;
    peer_info->equal_at = 0;
    peer_info->differs_at = 0;
    peer_info->is_reportable = false;
    peer_info->is_sure = false;
    peer_info->lost = 0;
}

void raft_node_compare_take_digests(struct raft_native *node, struct raft_peer_info *peer_info,
                                    const struct raft_state *state)
{
    if (!node->leading) {
        raft_node_compare_update_core(node); /* The packet may contain the leader's verdict. */
        return;
    }

    for (uint32_t i = RAFT_STATE_DIGESTS; i > 0; i--) { /* from the oldest entry on */
        peer_info->digests[i - 1] = state->digests[i - 1];
        compare_with_own(node, peer_info, &state->digests[i - 1]);
    }

    raft_node_compare_decide(node);
}

/* Compares one digest of a peer with the leader's, if the leader has one for the same entry. */
static void compare_with_own(struct raft_native *node, struct raft_peer_info *peer_info,
                             const struct raft_digest *digest)
{
    struct raft_digest own;
    if (digest->index <= peer_info->compared_at ||
        !raft_node_state_find_digest(node, digest->index, &own)) {
        return;
    }

    peer_info->compared_at = digest->index;
    if (own.digest == digest->digest) {
        peer_info->equal_at = digest->index;

        /* A peer that was told that it has diverged must learn that this is over. */
        peer_info->resends_left = peer_info->is_sure ? RAFT_NODE_STATE_REPEATS : 0;
        peer_info->differs_at = 0;
        peer_info->is_reportable = false;
        peer_info->is_sure = false;
    } else if (peer_info->differs_at == 0) {
        peer_info->differs_at = digest->index;
        peer_info->decide_at = node->now + WAIT_TIMEOUTS * node->options.core.election_timeout;
    }
}

void raft_node_compare_decide(struct raft_native *node)
{
    struct state_counts counts;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        struct raft_peer_info *peer_info = &node->peer_infos[i];
        if (peer_info->differs_at != 0 && !peer_info->is_sure) {
            count_states(node, peer_info, peer_info->differs_at, &counts);
            decide_for_peer(node, peer_info, &counts);
        }
    }

    if (node->divergence.node != 0) {
        count_states(node, nullptr, node->divergence.differs + 1, &counts);
        if (2 * counts.like_leader > counts.members) { /* A majority has this node's state again. */
            node->divergence.node = 0;
        }
    }

    raft_node_compare_update_core(node);
}

bool raft_node_has_diverged(const struct raft_native *node)
{
    return node->divergence.node != 0 && !node->verdicts.are_ignored;
}

/* Tells the core which nodes have diverged, and also when none is left. Notifies the observers when
 * this node has recovered. */
void raft_node_compare_update_core(struct raft_native *node)
{
    struct raft_peer_status peers[RAFT_NODES_MAX];
    struct raft_event event = {.type = RAFT_EVENT_DIFFERS,
                               .differs.self = raft_node_has_diverged(node)};

    uint32_t count = node->verdicts.are_ignored ? 0 : raft_status_peers(node->core, peers);
    for (uint32_t i = 0; i < count; i++) {
        const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, peers[i].id);
        event.differs.peers |= (uint64_t)(peer_info != nullptr && peer_info->is_sure) << i;
    }

    /* The node has not recovered until the new snapshot is stored: a restart would undo it. */
    bool is_storing_snapshot = node->install.seq != 0;
    if (node->verdicts.had_diverged && node->divergence.node == 0 && !is_storing_snapshot) {
        const struct raft_node_difference over = {.node = node->options.core.id, .is_over = true};
        node->verdicts.had_diverged = false;
        NOTIFY(node, differs, &over);
    }

    bool core_knew_of_divergence = node->verdicts.are_in_core;
    node->verdicts.are_in_core = event.differs.self || event.differs.peers != 0;
    if (core_knew_of_divergence || node->verdicts.are_in_core) {
        raft_node_step(node, &event);
    }
}

/* If a majority has the peer's state, this leader has diverged. If a majority has the leader's
 * state, the peer has diverged (is_sure). Without a majority, the difference is reported when all
 * members were heard or the wait is over. */
static void decide_for_peer(struct raft_native *node, struct raft_peer_info *peer_info,
                            const struct state_counts *counts)
{
    if (2 * counts->like_peer > counts->members) {
        struct raft_node_difference divergence = describe_difference(node, peer_info);
        divergence.other = divergence.node; /* Swaps the two nodes. */
        divergence.node = node->options.core.id;
        divergence.is_sure = true;
        peer_info->is_reportable = false;
        raft_node_compare_note_diverged(node, &divergence);
        return;
    }

    peer_info->is_sure = 2 * counts->like_leader > counts->members;
    peer_info->is_reportable = peer_info->is_reportable || peer_info->is_sure ||
                               counts->heard == counts->members ||
                               node->now >= peer_info->decide_at;
    peer_info->resends_left = peer_info->is_sure ? RAFT_NODE_STATE_REPEATS : 0;

    const struct raft_node_difference found = describe_difference(node, peer_info);
    /* Reports once for each process (state_sender) of the peer, and again if it becomes sure. */
    bool is_new = peer_info->difference_reported != peer_info->state_sender ||
                  found.is_sure != peer_info->was_sure;
    if (peer_info->is_reportable && is_new) {
        peer_info->difference_reported = peer_info->state_sender;
        peer_info->was_sure = found.is_sure;
        NOTIFY(node, differs, &found);
    }
}

void raft_node_compare_note_loss(struct raft_native *node, struct raft_peer_info *peer_info,
                                 raft_index last)
{
    peer_info->lost = node->leading ? last : 0;

    if (peer_info->lost != 0 && peer_info->loss_reported != peer_info->state_sender) {
        peer_info->loss_reported = peer_info->state_sender;
        const struct raft_node_difference found = describe_loss(node, peer_info);
        NOTIFY(node, differs, &found);
    }
}

void raft_node_compare_note_diverged(struct raft_native *node,
                                     const struct raft_node_difference *divergence)
{
    if (node->divergence.node == 0) {
        node->divergence = *divergence;
        node->verdicts.is_from_disk = false;

        if (!node->verdicts.had_diverged) {
            NOTIFY(node, differs, divergence);
        }
        node->verdicts.had_diverged = true;
    }
}

/* Counts the members that had the leader's state at entry `since` or later, and the members that
 * have the state of the peer `other`, which may be nullptr. */
static void count_states(const struct raft_native *node, const struct raft_peer_info *other,
                         raft_index since, struct state_counts *counts)
{
    struct raft_peer_status peers[RAFT_NODES_MAX];
    uint32_t count = raft_status_peers(node->core, peers);
    *counts = (struct state_counts){.members = 1, .like_leader = 1, .heard = 1}; /* this node */

    for (uint32_t i = 0; i < count; i++) {
        const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, peers[i].id);
        if (peers[i].flags == 0) { /* It is no member. */
            continue;
        }

        counts->members++;
        if (peer_info == nullptr) {
            continue;
        }

        bool is_equal = peer_info->differs_at == 0 && peer_info->equal_at >= since;
        enum match match = other != nullptr ? compare_peers(peer_info, other) : UNKNOWN;
        if (is_equal) {
            counts->like_leader++;
        }
        if (match == SAME) {
            counts->like_peer++;
        }
        if (is_equal || match != UNKNOWN) {
            counts->heard++;
        }
    }
}

/* Compares the digests of two peers at a common entry at which both differ from the leader.
 * UNKNOWN: they have no such digest. */
static enum match compare_peers(const struct raft_peer_info *one,
                                const struct raft_peer_info *other)
{
    if (one == other) {
        return SAME;
    }

    for (uint32_t i = 0; i < RAFT_STATE_DIGESTS && one->differs_at != 0; i++) {
        for (uint32_t j = 0; j < RAFT_STATE_DIGESTS; j++) {
            raft_index index = one->digests[i].index;
            if (index == other->digests[j].index && index >= one->differs_at &&
                index >= other->differs_at) {
                return one->digests[i].digest == other->digests[j].digest ? SAME : DIFFERENT;
            }
        }
    }

    return UNKNOWN;
}

static struct raft_node_difference describe_difference(const struct raft_native *node,
                                                       const struct raft_peer_info *peer_info)
{
    return (struct raft_node_difference){.node = peer_info->peer,
                                         .other = node->options.core.id,
                                         .differs = peer_info->differs_at,
                                         .equal = peer_info->equal_at,
                                         .is_sure = peer_info->is_sure};
}

static struct raft_node_difference describe_loss(const struct raft_native *node,
                                                 const struct raft_peer_info *peer_info)
{
    /* An emptied node gets its vote back by itself only in a cluster with ids (folders.h). */
    return (struct raft_node_difference){.node = peer_info->peer,
                                         .other = node->options.core.id,
                                         .is_sure = true,
                                         .lost = peer_info->lost,
                                         .heals = node->folders.label.founding != 0};
}
