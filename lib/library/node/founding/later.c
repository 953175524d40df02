/* SPDX-License-Identifier: MIT
 *
 * Keeps nodes with old data from electing a leader after the cluster has grown.
 *
 * An old copy of a data folder (copies.c) has an old configuration. That lacks the "later" nodes:
 * those that joined after the copy was made. They may have committed entries that the copy lacks.
 * So before a unanimous election (copies.c), a node makes sure that no such node is ahead of it:
 * 1. options.others lists more nodes to ask than the configuration has. The flag RAFT_MEMBER_VOTER
 *    there marks a founder, one of the first members, which cannot have joined later.
 * 2. Each node reports two numbers in its state packets: its own commit index, and the highest one
 *    of the non-members that it knows (commit_of_others).
 * 3. This node's log may be the newest only if each node that may have joined later answers, and no
 *    non-member has committed beyond this log, as far as this node or any member knows. Nor may
 *    a learner have reported such a commit index to this node.
 *
 * folders.h says what the public functions return.
 */
#include <stdio.h>

#include "node/internal.h"

static bool is_beyond_log(const struct raft_native *node, raft_index index)
{
    return index >= raft_tail_next(&node->tail);
}

/* Whether a node of options.others may have joined later. was_member covers each configuration that
 * this process has used. */
static bool may_have_joined_later(const struct raft_native *node, raft_id id)
{
    const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, id);
    bool was_member = peer_info != nullptr && peer_info->was_member;
    bool is_founder = raft_config_flags(&node->options.others, id) == RAFT_MEMBER_VOTER;
    return id != node->options.core.id && !was_member && !is_founder;
}

raft_id raft_node_later_find_silent(const struct raft_native *node)
{
    const struct raft_config *others = &node->options.others;
    for (uint32_t i = 0; i < others->count; i++) {
        raft_id id = others->members[i].id;
        const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, id);
        bool is_silent = peer_info == nullptr || !peer_info->has_reported ||
                         node->now - peer_info->heard >= 2 * node->options.core.election_timeout;
        if (may_have_joined_later(node, id) && is_silent) {
            return id;
        }
    }

    return 0;
}

/* Fills in the two numbers of a state packet. While a node that may have joined later is silent,
 * commit_of_others is unknown. It is then sent as RAFT_INDEX_MAX, which is beyond every log. */
void raft_node_later_describe(const struct raft_native *node, struct raft_state *state)
{
    const struct raft_config *others = &node->options.others;
    state->commit = node->commit;
    state->commit_of_others = raft_node_later_find_silent(node) != 0 ? RAFT_INDEX_MAX : 0;

    for (uint32_t i = 0; i < others->count; i++) {
        const struct raft_peer_info *peer_info =
            raft_node_find_peer_info(node, others->members[i].id);
        if (peer_info != nullptr && !peer_info->was_member &&
            peer_info->commit > state->commit_of_others) {
            state->commit_of_others = peer_info->commit;
        }
    }
}

raft_id raft_node_later_find_ahead(const struct raft_native *node)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        const struct raft_peer_info *peer_info = &node->peer_infos[i];
        if (is_beyond_log(node, peer_info->commit) &&
            raft_metadata_find_voter(&node->folders.voter_folders, peer_info->peer) == nullptr) {
            return peer_info->peer;
        }
    }
    return 0;
}

/* This is step 3 at the top. Returns true if nothing suggests that a learner or a node outside the
 * configuration is ahead. */
bool raft_node_later_may_be_newest(const struct raft_native *node)
{
    struct raft_config_at newest;

    /* The first event is the start of the core. Before it, the core has no configuration to ask
     * for. */
    bool is_core_started = node->events > 1;
    if (!is_core_started || raft_node_later_find_silent(node) != 0 ||
        raft_node_later_find_ahead(node) != 0 || !raft_config_at(node->core, UINT64_MAX, &newest)) {
        return false;
    }

    for (uint32_t i = 0; i < newest.config.count; i++) {
        raft_id id = newest.config.members[i].id;
        const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, id);

        /* Each other member must have reported, and must know of no node that is ahead. */
        if (id != node->options.core.id && (peer_info == nullptr || !peer_info->has_reported ||
                                            is_beyond_log(node, peer_info->commit_of_others))) {
            return false;
        }
    }

    /* A sole member has no other member to ask. It must give unknown nodes the time to answer, and
     * with RAFT_COPIES_ASSUME even that is not enough. */
    return newest.config.count > 1 ||
           (node->options.copies != RAFT_COPIES_ASSUME && !raft_node_founding_listens(node));
}

/* The only voter of a log must not campaign after a restart if the cluster may have grown since: a
 * later node has newer entries, or has not had the time to answer. */
bool raft_node_later_may_be_outgrown(const struct raft_native *node)
{
    const struct raft_config *others = &node->options.others;
    bool is_restarted_sole_voter = node->boots > 1 && node->folders.voter_folders.count == 1;
    if (node->leading || !is_restarted_sole_voter) {
        return false;
    }

    for (uint32_t i = 0; i < others->count; i++) {
        raft_id id = others->members[i].id;
        const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, id);
        bool is_ahead = peer_info != nullptr && is_beyond_log(node, peer_info->commit);
        if (may_have_joined_later(node, id) && (is_ahead || raft_node_founding_listens(node))) {
            return true;
        }
    }

    return false;
}

/* This is the last check. An append of a non-member in the term that this node leads shows that old
 * data has elected a second leader. This node then fails. The append counts only if the founding of
 * its sender is committed (is_settled). */
void raft_node_later_check_leader(struct raft_native *node, const struct raft_peer_info *peer_info,
                                  const struct raft_packet *packet)
{
    char why[RAFT_NODE_WAIT_TEXT];
    if (!node->leading || packet->message.type != RAFT_MESSAGE_APPEND ||
        packet->message.term != node->term || !packet->stamp.is_settled || peer_info->was_member) {
        return;
    }

    (void)snprintf(why, sizeof why,
                   "another node leads the same term: n%u, in term %llu. Some data is old. "
                   "Keep all data; see raftctl-hosts(7)",
                   packet->from, (unsigned long long)node->term);
    NOTIFY(node, failed, RAFT_CORRUPT, why);
}
