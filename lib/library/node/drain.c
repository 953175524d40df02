/* SPDX-License-Identifier: MIT */
/* Drains the pending commands of a leader that is leaving. */
#include "node/drain.h"

#include <sys/param.h>

#include "base/units.h"
#include "node/internal.h"

static bool must_wait(const struct raft_native *node)
{
    return node->clients.pending_count > 0 && node->now < node->drain.deadline;
}

static void forget_transfer(struct raft_drain *drain)
{
    drain->is_holding = false;
    drain->has_held = false;
}

static void tell_core(struct raft_native *node, raft_time until)
{
    raft_node_step(node,
                   &(struct raft_event){.type = RAFT_EVENT_TRANSFER_HELD, .held.until = until});
}

/* If its own disk blocks the leader, the pending commands may need a successor in order to finish.
 */
static void hurry_if_blocking(struct raft_native *node)
{
    if (raft_is_disk_blocking(node->core)) {
        raft_time soon = node->now + node->options.core.election_timeout / 2;
        node->drain.deadline = MIN(node->drain.deadline, soon);
    }
}

static void begin_holding(struct raft_native *node)
{
    node->drain.is_holding = true;
    node->drain.deadline = node->now + (raft_time)RAFT_DRAIN_MS * US_PER_MS;
    hurry_if_blocking(node);
    tell_core(node, node->drain.deadline);
}

/* A leader that has lost its majority cannot commit any more, but its TimeoutNow is valid for the
 * rest of the term, and saves the others an election timeout. */
static void note_role(struct raft_drain *drain, raft_term term)
{
    if (drain->has_held && drain->held.send.message.term == term) {
        drain->deadline = 0;
    } else {
        forget_transfer(drain);
    }
}

bool raft_node_drain_for_stop(struct raft_node *base)
{
    if (base->kind != &raft_native_kind) {
        return false;
    }

    /* The gathered commands were submitted before the stop. */
    struct raft_native *node = raft_native_of(base);
    raft_node_propose(node);

    node->drain.is_stopping = true;
    return true;
}

void raft_node_drain_expire(struct raft_node *base)
{
    if (base->kind == &raft_native_kind) {
        raft_native_of(base)->drain.deadline = 0;
    }
}

bool raft_node_drain_awaits_leader(const struct raft_node *base)
{
    if (base->kind != &raft_native_kind) {
        return false;
    }

    const struct raft_native *node = raft_native_of(base);
    if (node->forwards.count == 0 || raft_node_drain_refuses(node)) {
        return false;
    }

    /* Without a leader, commands that were never sent can be refused at once. */
    struct raft_status status;
    raft_status(node->core, &status);
    bool may_have_run = node->forwards.batch > 0 && node->forwards.copies != RAFT_FORWARD_NONE;
    return status.leader != 0 || may_have_run;
}

bool raft_node_drain_intercept(struct raft_native *node, const struct raft_effect *effect)
{
    struct raft_drain *drain = &node->drain;
    if (effect->type == RAFT_EFFECT_SEND && effect->send.message.type == RAFT_MESSAGE_TIMEOUT_NOW) {
        drain->held = *effect;
        drain->has_held = drain->is_holding && must_wait(node);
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
        note_role(drain, effect->role.term);
    } else if (effect->type == RAFT_EFFECT_TRACE) {
        if (effect->trace.code == RAFT_TRACE_TRANSFER_STARTED && node->clients.pending_count > 0) {
            begin_holding(node);
        } else if (effect->trace.code == RAFT_TRACE_TRANSFER_ABORTED) {
            forget_transfer(drain);
        }
    }

    return false;
}

void raft_node_drain_run(struct raft_native *node)
{
    if (!node->drain.is_holding) {
        return;
    }

    hurry_if_blocking(node);
    if (must_wait(node)) {
        return;
    }

    const struct raft_drain ended = node->drain;
    forget_transfer(&node->drain);
    if (ended.has_held) {
        raft_node_execute(node, &ended.held);
    }
    tell_core(node, node->now);
}

raft_time raft_node_drain_due(const struct raft_native *node)
{
    return node->drain.is_holding ? node->drain.deadline : UINT64_MAX;
}

bool raft_node_drain_refuses(const struct raft_native *node)
{
    return node->leading && (node->drain.is_stopping || node->drain.is_demoted);
}
