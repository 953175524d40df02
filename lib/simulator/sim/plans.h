/* SPDX-License-Identifier: MIT
 *
 * The planned faults of a story. Such a fault waits for a call or a message that may never come,
 * and a story would then pass without it.
 *
 * A plan is one line of the story, however many nodes, links or rounds of a loop it has. The caller
 * owns the list, and may keep it over several runs of the same story.
 */
#ifndef RAFT_SIM_PLANS_H
#define RAFT_SIM_PLANS_H

#include <stddef.h>
#include <stdint.h>

/* name, the step, why it has had no effect and what to change */
#define RAFT_SIM_PLAN_KINDS(X)                                                                     \
    X(CRASH, "--before",                                                                           \
      "the call never came; name a call that the program makes, lower --skip, or run longer")      \
    X(DISK_ERROR, "disk fail --next",                                                              \
      "the call never came; send a write after this step, or lower --skip")                        \
    X(SLOW_ACCESS, "disk --once", "the disk got no access; send a write after this step")          \
    X(DROP, "drop", "no such message was sent; change the link or the type, or run longer")        \
    X(BREAKPOINT, "break add", "the breakpoint was never hit; change its filters, or run longer")

enum raft_sim_plan_kind {
#define X(name, step, advice) RAFT_SIM_PLAN_##name,
    RAFT_SIM_PLAN_KINDS(X)
#undef X
};

/* Identifies a plan in its list; 0 = none. */
typedef uint32_t raft_sim_plan_id;

struct raft_sim_plan {
    enum raft_sim_plan_kind kind;
    unsigned line;
    bool is_pending;   /* in the present world */
    bool has_effect;   /* in any run */
    bool is_cancelled; /* by the story's own `heal`, in any run */
};

struct raft_sim_plans {
    unsigned line;              /* of the step that is being played */
    struct raft_sim_plan *list; /* owned */
    size_t count;
    size_t capacity;
};

/* These accept nullptr for a run whose plans nobody reads. */

/* Notes that the present step plans a fault. */
raft_sim_plan_id raft_sim_plans_add(struct raft_sim_plans *plans, enum raft_sim_plan_kind kind);
void raft_sim_plans_note_effect(struct raft_sim_plans *plans, raft_sim_plan_id id);
/* Notes that the story has withdrawn its pending crashes and disk errors. */
void raft_sim_plans_cancel(struct raft_sim_plans *plans);
/* Notes that the time of the pending plans is over, so that no later `heal` excuses them. */
void raft_sim_plans_expire(struct raft_sim_plans *plans);

/* Returns whether a plan has had no effect, although the story has not withdrawn it. */
bool raft_sim_plan_is_idle(const struct raft_sim_plan *plan);
/* Returns the words of its step, and the advice for an idle plan. */
const char *raft_sim_plan_step(const struct raft_sim_plan *plan);
const char *raft_sim_plan_advice(const struct raft_sim_plan *plan);

void raft_sim_plans_finish(struct raft_sim_plans *plans);

#endif
