/* SPDX-License-Identifier: MIT
 *
 * Finds the members of the cluster, and decides whether its voters are known.
 *
 * Each node has its own configuration, and they may differ. The first half of this file chooses the
 * one that the view uses.
 *
 * The second half is about third-party servers, which are "polled": probes ask them for their
 * voters. Two "doubts" may remain about the answer. Both are bits in the node's mask `unknown`:
 * - RAFT_SHM_NO_VOTERS: the server gives no usable list.
 * - RAFT_SHM_OTHER_VOTERS: the list has voters that are no nodes of this cluster.
 * The voters are unknown if there is a doubt, or if no node leads and the lists differ.
 */
#include "view/members.h"

#include "raft/config.h"
#include "view/contact.h"

/* -- whose configuration is used --------------------------------------------------------------- */

static bool shows_voters(const struct raft_view_node *node)
{
    return raft_view_knows(node, RAFT_SHM_NO_VOTERS); /* True if this bit is clear. */
}

/* Probes give the voters without an index. Of two servers, prefers the one that shows voters; if
 * both do, the one that runs. */
static bool has_better_list(const struct raft_view_node *a, const struct raft_view_node *b)
{
    if (!raft_view_is_polled(a) || !shows_voters(a)) {
        return false;
    }
    return !shows_voters(b) || (!raft_view_is_down(a) && raft_view_is_down(b));
}

/* True if a has a newer configuration than b. The later one in the log is more likely to stay. */
static bool is_newer(const struct raft_view_node *a, const struct raft_view_node *b)
{
    if (a->node.config_index != b->node.config_index) {
        return a->node.config_index > b->node.config_index;
    }
    if (a->node.config_committed != b->node.config_committed) {
        return a->node.config_committed > b->node.config_committed;
    }
    return has_better_list(a, b);
}

/* True if the node has a committed configuration that a stale leader has missed. */
static bool is_ahead_of(const struct raft_view_node *node, const struct raft_view_node *leader)
{
    return node->node.term > leader->node.term && node->node.config_committed != 0 &&
           node->node.config_index > leader->node.config_index;
}

/* Returns the node whose configuration counts: the one that claims to lead, unless a node is ahead
 * of it; else the one with the newest configuration. nullptr = no configuration counts. */
static const struct raft_view_node *find_config_node(const struct raft_view *view)
{
    const struct raft_view_node *source = raft_view_claimant(view);
    if (source != nullptr && raft_view_has_other_founding(source)) {
        return nullptr; /* The nodes belong to two clusters, each with its own members. */
    }
    if (source != nullptr && !raft_config_is_valid(&source->node.config)) {
        source = nullptr;
    }

    const struct raft_view_node *leader = source;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];

        /* The leader's configuration is replaced only by that of a node which is ahead of it. Among
         * the nodes that qualify, the newest configuration wins. */
        if (node->has_record && raft_config_is_valid(&node->node.config) &&
            (leader == nullptr || is_ahead_of(node, leader)) &&
            (source == nullptr || is_newer(node, source))) {
            source = node;
        }
    }
    return source;
}

void raft_view_find_members(struct raft_view *view)
{
    const struct raft_view_node *source = find_config_node(view);
    if (source != nullptr) {
        view->config = source->node.config;
        view->config_index = source->node.config_index;
        view->config_committed = source->node.config_committed != 0;
    }

    /* No node shows a configuration that counts, so all nodes count as voters. */
    for (uint32_t i = 0; source == nullptr && i < view->nodes_count; i++) {
        (void)raft_config_set(&view->config, view->nodes[i].id, RAFT_MEMBER_VOTER);
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        struct raft_view_node *node = &view->nodes[i];
        node->member = raft_config_flags(&view->config, node->id);
        bool is_up = raft_view_is_up(node) && !node->is_silent;
        if (is_up && (node->member & RAFT_MEMBER_VOTER) != 0) {
            view->voters_up++;
        }
    }

    view->joint = raft_config_is_joint(&view->config);
    view->voters = raft_config_count(&view->config, RAFT_MEMBER_VOTER);
    view->quorum = view->voters / 2 + 1;
}

/* -- doubts about a server's voters ------------------------------------------------------------ */

bool raft_view_lists_other_voters(const struct raft_view *view, const struct raft_view_node *node)
{
    return raft_view_is_polled(node) && !raft_view_is_connected(view) && shows_voters(node) &&
           node->node.config_index == view->config_index &&
           !raft_config_equals(&node->node.config, &view->config);
}

/* Without a leader: does a server that has no doubts list other voters than the view? */
bool raft_view_has_different_voters(const struct raft_view *view)
{
    bool is_found = false;
    for (uint32_t i = 0; i < view->nodes_count && view->leader == 0; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool has_left = raft_view_is_down(node) && !raft_view_is_voter(node);
        bool has_doubts = !raft_view_knows(node, RAFT_VIEW_VOTER_DOUBTS);
        is_found |= raft_view_lists_other_voters(view, node) && !has_doubts && !has_left;
    }
    return is_found;
}

static uint32_t read_doubts(const struct raft_view_node *node)
{
    return raft_view_is_polled(node) ? node->node.unknown & RAFT_VIEW_VOTER_DOUBTS : 0;
}

/* Returns the doubts of the leader. Without one, returns those of the nodes that run, or of all
 * nodes if none is up. */
static uint32_t find_doubts(const struct raft_view *view)
{
    if (view->leader != 0) {
        return read_doubts(raft_view_find(view, view->leader));
    }

    uint32_t doubts = 0;
    bool has_list = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (view->up == 0 || !raft_view_is_down(node)) {
            doubts |= read_doubts(node);
        } else if (raft_view_is_voter(node)) { /* An outside voter that it has seen may remain. */
            doubts |= read_doubts(node) & RAFT_SHM_OTHER_VOTERS;
        }

        /* Some servers list the voters only while they lead. One such list is enough. */
        bool may_list = view->up == 0 || raft_view_has_role(node, RAFT_ROLE_LEADER);
        has_list |= may_list && raft_view_is_polled(node) && read_doubts(node) == 0;
    }

    return has_list ? doubts & ~RAFT_SHM_NO_VOTERS : doubts;
}

bool raft_view_has_outside_voters(const struct raft_view *view)
{
    return (find_doubts(view) & RAFT_SHM_OTHER_VOTERS) != 0;
}

bool raft_view_has_unknown_voters(const struct raft_view *view)
{
    return find_doubts(view) != 0 || raft_view_has_different_voters(view);
}

bool raft_view_knows_voters(const struct raft_view *view)
{
    return raft_view_has_votes(view) && !raft_view_has_unknown_voters(view) &&
           (!raft_view_is_connected(view) || raft_view_can(view, RAFT_CAN_ASK_LEADER));
}

bool raft_view_is_split_off(const struct raft_view *view, const struct raft_view_node *node)
{
    return raft_view_kind(view) == RAFT_KIND_SERVER && raft_view_is_up(node) &&
           raft_view_is_current(node) && (node->node.unknown & RAFT_SHM_OTHER_FOUNDING) != 0;
}

bool raft_view_expects_vote(const struct raft_view *view, const struct raft_view_node *node)
{
    bool gets_vote = raft_view_is_polled(node) && (node->node.unknown & RAFT_SHM_ALL_VOTE) != 0;
    return gets_vote && raft_view_is_up(node) &&
           (!raft_view_is_voter(node) || raft_view_has_unknown_voters(view));
}

const char *raft_view_premise(const struct raft_view *view)
{
    return raft_view_can(view, RAFT_CAN_SHOW_VOTERS) ? "" : " if all nodes vote";
}
