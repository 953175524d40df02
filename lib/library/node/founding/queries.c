/* SPDX-License-Identifier: MIT
 *
 * Asks the other nodes for their state: an empty founder all the time, any other node while its
 * leader is silent. Step 4 of a founding (founding.h) follows from the answers.
 */
#include "node/founding/founding.h"

enum { QUERY_HEARTBEATS = 2 }; /* between two queries of an empty founder */

/* How long a node waits for a message of the leader before it queries the members. */
raft_time raft_founding_silence_time(const struct raft_native *node)
{
    raft_time time = node->options.core.election_timeout;
    return time < RAFT_FOUNDING_SILENCE_US_MAX ? time : RAFT_FOUNDING_SILENCE_US_MAX;
}

void raft_node_founding_begin(struct raft_native *node)
{
    /* With these options, the caller knows that there is no other cluster to listen for. */
    bool listens = !node->options.fresh && !node->options.is_alone;
    node->founding.listens_until = node->now + (listens ? raft_founding_listen_time(node) : 0);

    bool asks_at_once = raft_founding_is_empty_founder(node) || node->founding.recovered.is_open;
    node->founding.due = node->now + (asks_at_once ? 0 : raft_founding_silence_time(node));
}

/* Returns when to query the other nodes next; UINT64_MAX = never. */
raft_time raft_node_founding_due(const struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;

    /* No queries are needed if the configuration names this node's folder, no voter runs on a copy,
     * and neither this node nor another one may found a cluster by itself. */
    bool is_plain_voter = options->founding == RAFT_FOUNDING_NEVER &&
                          !node->folders.is_unregistered && node->copies.copied_voter == 0;
    bool others_may_found = options->others.count != 0 && !options->has_launcher;
    bool is_idle =
        !raft_node_uses_folders(node) || node->leading || (is_plain_voter && !others_may_found);
    return is_idle && !node->founding.recovered.is_open ? UINT64_MAX : node->founding.due;
}

static void query_all(struct raft_native *node, const struct raft_config *nodes)
{
    for (uint32_t i = 0; i < nodes->count; i++) {
        if (nodes->members[i].id != node->options.core.id) {
            raft_node_state_query(node, nodes->members[i].id);
        }
    }
}

/* The leader is silent, and may have restarted without its data: asks all known nodes. */
static void query_members(struct raft_native *node)
{
    struct raft_status status;
    raft_status(node->core, &status);
    node->founding.due = node->now + raft_founding_silence_time(node) / 2;
    query_all(node, &status.config);
    query_all(node, &node->options.others);
}

/* Queries all known nodes, and tells the observers if the node waits for something else than
 * before. Then does step 4. */
static void query_founders(struct raft_native *node)
{
    struct raft_node_founding *founding = &node->founding;
    const struct raft_node_options *options = &node->options;

    founding->due = node->now + QUERY_HEARTBEATS * options->core.heartbeat_interval;

    /* If the listening ends before the next query, run then, so that the founding is not
     * delayed. */
    if (!founding->has_seen_commit && node->now < founding->listens_until &&
        founding->listens_until < founding->due) {
        founding->due = founding->listens_until;
    }

    query_all(node, &options->config);
    query_all(node, &options->others);
    if (options->founder != 0) {
        raft_node_state_query(node, options->founder);
    }

    const struct raft_node_wait wait = raft_node_wait(&node->base);
    if (wait.kind != founding->reported.kind || wait.peer != founding->reported.peer) {
        founding->reported = wait;
        NOTIFY(node, waits, &wait);
    }

    bool is_allowed = raft_node_founding_is_allowed(node);
    bool is_newly_allowed = is_allowed && !founding->was_allowed;
    founding->was_allowed = is_allowed;
    if (is_newly_allowed && raft_founding_count_answers(node).lowest_empty == options->core.id) {
        raft_node_campaign(&node->base);
    }
}

void raft_node_founding_run(struct raft_native *node)
{
    raft_node_upgrade_run(node);
    if (!node->started || node->now < raft_node_founding_due(node)) {
        return;
    }

    if (raft_founding_is_empty_founder(node)) {
        query_founders(node);
    } else {
        query_members(node);
        raft_node_recovered_run(node);
    }

    struct raft_status status;
    raft_status(node->core, &status);
    bool has_election_timer = status.election_deadline != UINT64_MAX;
    if (status.leader != 0 && !node->leading && !has_election_timer) {
        /* A non-voter has no timeout. This call only makes it forget its silent leader. */
        raft_node_campaign(&node->base);
    }
}
