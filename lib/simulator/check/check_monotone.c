/* SPDX-License-Identifier: MIT
 *
 * Monotone: a node's term and commit index never decrease until it restarts, and a leader's match
 * index of a peer never decreases within a term while the peer is a member and its disk loses
 * nothing.
 */
#include "check/check.h"

struct monotone_state {
    struct raft_check_map match; /* (term, leader and peer) -> index */
};

static void on_term(struct raft_audit *audit, const struct raft_check_event *event)
{
    const struct raft_audit_node *node = raft_audit_node(audit, event->id);
    if (event->term < node->term) {
        raft_audit_fail(audit, "the term of n%u goes back from %llu to %llu", event->id,
                        (ull)node->term, (ull)event->term);
    }
}

static void on_commit(struct raft_audit *audit, const struct raft_check_event *event)
{
    const struct raft_audit_node *node = raft_audit_node(audit, event->id);
    if (event->index < node->commit) {
        raft_audit_fail(audit, "the commit index of n%u goes back from %llu to %llu", event->id,
                        (ull)node->commit, (ull)event->index);
    }
}

static uint64_t *find_match(struct raft_audit *audit, raft_id id, raft_id peer)
{
    struct monotone_state *s = audit->state;
    raft_term term = raft_audit_node(audit, id)->term;
    return raft_check_map_at(&s->match, term, (uint64_t)id << 32 | (uint64_t)peer);
}

static bool is_member(const struct raft_check_config *config, raft_id id)
{
    return ((config->voters | config->old | config->learners) >> (id - 1) & 1) != 0;
}

/* A member that was removed and comes back begins with match index 0. */
static void on_append(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct raft_check_config config = {.index = event->entry->index};
    if (event->entry->type != RAFT_ENTRY_CONFIG ||
        raft_audit_node(audit, event->id)->role != RAFT_ROLE_LEADER ||
        !raft_check_config_decode(event->entry, &config)) {
        return;
    }

    for (raft_id peer = 1; peer <= audit->nodes_count; peer++) {
        if (!is_member(&config, peer)) {
            *find_match(audit, event->id, peer) = 0;
        }
    }
}

/* Skips a peer that is not in the leader's newest configuration, or whose disk has lost entries
 * that it had acknowledged. */
static void on_match(struct raft_audit *audit, const struct raft_check_event *event)
{
    const struct raft_audit_node *node = raft_audit_node(audit, event->id);
    uint64_t *match = find_match(audit, event->id, event->peer);
    if (!is_member(raft_audit_config(audit, &node->chain, UINT64_MAX), event->peer) ||
        raft_audit_is_outdated(node, raft_audit_node(audit, event->peer))) {
        return;
    }

    if (event->index < *match) {
        raft_audit_fail(audit, "the match index of n%u at leader n%u goes back from %llu to %llu",
                        event->peer, event->id, (ull)*match, (ull)event->index);
    }

    *match = event->index;
}

const struct raft_check raft_check_monotone = {
    .name = "monotone",
    .local = true, /* It also runs if messages are forged. */
    .bytes = sizeof(struct monotone_state),
    .maps = 1,
    .on =
        {
            [RAFT_ON_TERM] = on_term,
            [RAFT_ON_ROLE] = on_term,
            [RAFT_ON_COMMIT] = on_commit,
            [RAFT_ON_APPEND] = on_append,
            [RAFT_ON_MATCH] = on_match,
        },
};
