/* SPDX-License-Identifier: MIT
 *
 * Observes the node: checks its state changes and applied entries against the breakpoints. A hit
 * closes the gate. A change of state cannot wait, but an entry can: may_apply() then queues an
 * item, and raft_gate_pass_apply() later lets the node go on.
 *
 * The "gate" passes all inputs and outputs of a node, and holds them while it is closed (gate.h).
 * An "item" is one thing that waits there. Entries after apply_last must wait, and the entry
 * apply_checked is not compared with the before-apply breakpoints.
 */

#include "base/assert.h"
#include "gate/internal.h"

/* Lets the node apply entries again. If the gate is closed, it applies only this one. */
void raft_gate_pass_apply(struct raft_gate *gate, const struct raft_gate_item *item)
{
    /* An entry does not stop again after its hit, or when a user passes it by hand. */
    bool skips_breakpoints = item->input.is_checked || gate->is_closed;
    gate->apply_checked = skips_breakpoints ? item->entry : 0;
    gate->apply_last = gate->is_closed ? item->entry : RAFT_INDEX_MAX; /* later ones wait */

    /* The node applies entries within this call, so the limit can end right after it. */
    raft_node_resume(gate->node);
    gate->apply_last = RAFT_INDEX_MAX;
}

/* Checks the breakpoints at a point whose value has changed. Returns true if the node must stop. */
static bool check_point(struct raft_gate *gate, enum raft_point point, uint64_t before,
                        uint64_t value)
{
    return raft_gate_stops(
        gate, (struct raft_moment){.point = point, .value = value, .before = before}, false);
}

static void on_role(void *context, enum raft_role from, enum raft_role to, raft_term)
{
    (void)check_point(context, RAFT_POINT_ROLE, from, to);
}

static void on_substate(void *context, enum raft_substate substate)
{
    (void)check_point(context, RAFT_POINT_SUBSTATE, 0, substate);
}

static void on_term(void *context, raft_term from, raft_term to)
{
    (void)check_point(context, RAFT_POINT_TERM, from, to);
}

static void on_committed(void *context, raft_index from, raft_index to)
{
    (void)check_point(context, RAFT_POINT_COMMIT, from, to);
}

static void on_applied(void *context, const struct raft_entry *entry, uint64_t)
{
    (void)check_point(context, RAFT_POINT_AFTER_APPLY, 0, entry->index);
}

/* Returns false and queues the entry if it must wait: after a hit, after the one entry of a step,
 * or because it hits a breakpoint itself. */
static bool may_apply(void *context, const struct raft_entry *entry)
{
    struct raft_gate *gate = context;
    /* Sets this callback only when needed: it makes the node ask the app for a digest. */
    gate->observer.applied = raft_gate_watches(gate, RAFT_POINT_AFTER_APPLY) ? on_applied : nullptr;

    bool waits = gate->holds_output || entry->index > gate->apply_last;
    bool is_hit = !waits && raft_gate_watches(gate, RAFT_POINT_BEFORE_APPLY) &&
                  entry->index != gate->apply_checked &&
                  check_point(gate, RAFT_POINT_BEFORE_APPLY, 0, entry->index);
    if (!waits && !is_hit) {
        return true;
    }

    /* OUTGOING stands for all work that an earlier input has left to do, not only for messages. */
    struct raft_gate_item *item = raft_malloc(sizeof *item);
    *item = (struct raft_gate_item){.input = {.kind = RAFT_GATE_OUTGOING, .is_checked = is_hit},
                                    .entry = entry->index};
    raft_gate_put(gate, &item->input);
    return false;
}

void raft_gate_attach(struct raft_gate *gate, struct raft_node *node)
{
    gate->node = node;
    gate->apply_last = RAFT_INDEX_MAX;
    gate->observer = (struct raft_node_observer){
        .context = gate,
        .role = on_role,
        .substate = on_substate,
        .term = on_term,
        .committed = on_committed,
        .apply = may_apply,
    };
    raft_node_observe(node, &gate->observer);
}
