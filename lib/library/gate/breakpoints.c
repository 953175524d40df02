/* SPDX-License-Identifier: MIT */
/* Checks an event of the node against all breakpoints, and runs their actions. */
#include "faults/compare.h"
#include "gate/internal.h"
#include "raft/known.h"

/* Counts a hit. Returns whether the breakpoint acts on it, according to its `skip` and `count`. */
static bool count_hit(struct raft_gate *gate, uint32_t position)
{
    const struct raft_break *breakpoint = &gate->options.breaks->list[position];
    uint64_t earlier_hits = gate->options.count(gate->options.context, position);
    return earlier_hits >= breakpoint->skip &&
           (breakpoint->count == 0 || earlier_hits - breakpoint->skip < breakpoint->count);
}

static void act(struct raft_gate *gate, const struct raft_break *breakpoint,
                struct raft_gate_verdict *verdict)
{
    switch ((enum raft_break_action)breakpoint->action) {
    case RAFT_BREAK_FREEZE:
    case RAFT_BREAK_KILL: /* No message may be sent, even if the host ends the node later. */
        gate->is_closed = true;
        gate->holds_output = true;
        verdict->is_stopped = true;
        break;
    case RAFT_BREAK_DROP:
        verdict->is_lost = true;
        break;
    case RAFT_BREAK_DELAY:
        verdict->delay += breakpoint->delay_us;
        break;
    case RAFT_BREAK_DUPLICATE:
        verdict->is_doubled = true;
        break;
    case RAFT_BREAK_HOLD:
        verdict->is_kept = true;
        break;
    case RAFT_BREAK_MARK:
    case RAFT_BREAK_ACTION_COUNT:
        break;
    }
}

/* Reads the values that the condition of a breakpoint can test. They are 0 without a node.
 * Returns the mask of those that are not known. */
static uint32_t read_fields(const struct raft_node *node, struct raft_moment *moment)
{
    uint64_t *fields = moment->fields;
    struct raft_node_status status = {.events = 0};
    if (node != nullptr) {
        raft_node_status(node, &status);
    }

    fields[RAFT_BREAK_FIELD_TERM] = status.core.term;
    fields[RAFT_BREAK_FIELD_ROLE] = status.core.role;
    fields[RAFT_BREAK_FIELD_SUBSTATE] = status.core.substate;

    /* A program reports a commit before its status has it. */
    bool is_early = moment->point == RAFT_POINT_COMMIT && moment->value > status.core.commit;
    fields[RAFT_BREAK_FIELD_COMMIT] =
        is_early && node != nullptr ? moment->value : status.core.commit;
    fields[RAFT_BREAK_FIELD_APPLIED] = status.applied;
    fields[RAFT_BREAK_FIELD_LAST] = status.core.last;
    fields[RAFT_BREAK_FIELD_LEADER] = status.core.leader;

    /* The first message of a program shows its role and term. Its status marks them as known only
     * after it has reported their change. */
    bool is_role = moment->point == RAFT_POINT_ROLE;
    bool has_term = (is_role || moment->point == RAFT_POINT_TERM) && status.core.term != 0;
    return status.unknown & ~((is_role ? RAFT_KNOWN_ROLE : 0U) | (has_term ? RAFT_KNOWN_TERM : 0U));
}

/* Runs each matching breakpoint in the order of the list, and adds its effect to `verdict`. Skips
 * `freeze` for an input that a user passes by hand, and actions such as `drop` without a packet. */
void raft_gate_check_breaks(struct raft_gate *gate, struct raft_moment *moment,
                            struct raft_packet *packet, struct raft_gate_verdict *verdict)
{
    const struct raft_breaks *breaks = gate->options.breaks;
    void *context = gate->options.context;

    moment->node = gate->options.self;
    uint32_t unknown = read_fields(gate->node, moment);
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        const struct raft_break *breakpoint = &breaks->list[i];
        enum raft_break_action action = (enum raft_break_action)breakpoint->action;

        /* A condition on an unknown field does not match. A hit is counted last, so that only real
         * hits use up `skip` and `count`. */
        if (!raft_break_matches(breaks, breakpoint, moment) ||
            (raft_compare_fields(breakpoint) & unknown) != 0 ||
            (verdict->is_step && action == RAFT_BREAK_FREEZE) ||
            (packet == nullptr && raft_break_is_on_message(action)) || !count_hit(gate, i)) {
            continue;
        }

        struct raft_hit hit = {.id = breakpoint->id, .action = action, .moment = *moment};
        raft_gate_hit_text(moment, packet, hit.text, sizeof hit.text);
        act(gate, breakpoint, verdict);

        /* The host may change the packet at a hit, or have it dropped. */
        if (packet != nullptr && gate->options.look != nullptr &&
            !gate->options.look(context, &hit, packet)) {
            verdict->is_lost = true;
        }

        gate->options.hit(context, &hit);
    }
}
