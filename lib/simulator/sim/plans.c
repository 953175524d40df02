/* SPDX-License-Identifier: MIT */
#include "sim/plans.h"

#include <stdlib.h>

#include "base/array.h"

static const struct {
    const char *step;
    const char *advice;
} kinds[] = {
#define X(name, step, advice) {step, advice},
    RAFT_SIM_PLAN_KINDS(X)
#undef X
};

raft_sim_plan_id raft_sim_plans_add(struct raft_sim_plans *plans, enum raft_sim_plan_kind kind)
{
    if (plans == nullptr) {
        return 0;
    }

    size_t place = 0;
    while (place < plans->count && plans->list[place].line != plans->line) {
        place++;
    }

    if (place == plans->count) {
        plans->list =
            raft_array_reserve(plans->list, &plans->capacity, ++plans->count, sizeof *plans->list);
        plans->list[place] = (struct raft_sim_plan){.kind = kind, .line = plans->line};
    }

    plans->list[place].is_pending = true;
    return (raft_sim_plan_id)place + 1;
}

void raft_sim_plans_note_effect(struct raft_sim_plans *plans, raft_sim_plan_id id)
{
    if (id != 0) {
        plans->list[id - 1].has_effect = true;
    }
}

void raft_sim_plans_cancel(struct raft_sim_plans *plans)
{
    for (size_t i = 0; plans != nullptr && i < plans->count; i++) {
        struct raft_sim_plan *plan = &plans->list[i];
        if (plan->kind == RAFT_SIM_PLAN_CRASH || plan->kind == RAFT_SIM_PLAN_DISK_ERROR) {
            plan->is_cancelled |= plan->is_pending;
        }
    }
}

void raft_sim_plans_expire(struct raft_sim_plans *plans)
{
    for (size_t i = 0; plans != nullptr && i < plans->count; i++) {
        plans->list[i].is_pending = false;
    }
}

bool raft_sim_plan_is_idle(const struct raft_sim_plan *plan)
{
    return !plan->has_effect && !plan->is_cancelled;
}

const char *raft_sim_plan_step(const struct raft_sim_plan *plan)
{
    return kinds[plan->kind].step;
}

const char *raft_sim_plan_advice(const struct raft_sim_plan *plan)
{
    return kinds[plan->kind].advice;
}

void raft_sim_plans_finish(struct raft_sim_plans *plans)
{
    free(plans->list);
    *plans = (struct raft_sim_plans){.line = 0};
}
