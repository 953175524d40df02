/* SPDX-License-Identifier: MIT */
/* Drains the pending commands of a leader that is leaving. */
#include "node/drain.h"

#include "node/internal.h"

/* The core allows a transfer at least one election timeout, so the target gets the other half. */
static raft_time find_time_limit(const struct raft_native *node)
{
    return node->options.core.election_timeout / 2;
}

static bool must_wait(const struct raft_native *node)
{
    return node->clients.pending_count > 0 && node->now < node->drain.deadline;
}

static void forget_transfer(struct raft_drain *drain)
{
    drain->deadline = 0;
    drain->has_held = false;
}

raft_time raft_node_drain_for_stop(struct raft_node *base)
{
    if (base->kind != &raft_native_kind) {
        return 0;
    }

    /* The gathered commands were submitted before the stop. */
    struct raft_native *node = raft_native_of(base);
    raft_node_propose(node);

    node->drain.is_stopping = true;
    return find_time_limit(node);
}

void raft_node_drain_expire(struct raft_node *base)
{
    if (base->kind == &raft_native_kind) {
        raft_native_of(base)->drain.deadline = 0;
    }
}

bool raft_node_drain_intercept(struct raft_native *node, const struct raft_effect *effect)
{
    struct raft_drain *drain = &node->drain;

    if (effect->type == RAFT_EFFECT_SEND && effect->send.message.type == RAFT_MESSAGE_TIMEOUT_NOW) {
        drain->held = *effect;
        drain->has_held = must_wait(node);
        return drain->has_held;
    }

    if (effect->type == RAFT_EFFECT_CONFIG) {
        uint32_t flags = raft_config_flags(effect->config.config, node->options.core.id);
        drain->is_demoted = (flags & (RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER)) == 0;

        /* The leader now resigns, and cannot repeat the TimeoutNow with which it does so. */
        if (drain->is_demoted && effect->config.committed) {
            forget_transfer(drain);
        }
    } else if (effect->type == RAFT_EFFECT_ROLE) {
        forget_transfer(drain);
    } else if (effect->type == RAFT_EFFECT_TRACE) {
        if (effect->trace.code == RAFT_TRACE_TRANSFER_STARTED) {
            drain->deadline = node->now + find_time_limit(node);
        } else if (effect->trace.code == RAFT_TRACE_TRANSFER_ABORTED) {
            forget_transfer(drain);
        }
    }

    return false;
}

void raft_node_drain_run(struct raft_native *node)
{
    if (node->drain.has_held && !must_wait(node)) {
        const struct raft_effect held = node->drain.held;
        forget_transfer(&node->drain);
        raft_node_execute(node, &held);
    }
}

raft_time raft_node_drain_due(const struct raft_native *node)
{
    return node->drain.has_held ? node->drain.deadline : UINT64_MAX;
}

bool raft_node_drain_refuses(const struct raft_native *node)
{
    return node->leading && (node->drain.is_stopping || node->drain.is_demoted);
}
