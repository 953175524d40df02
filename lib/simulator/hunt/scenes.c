/* SPDX-License-Identifier: MIT */
#include "hunt/scenes.h"

#define BIT(name) (UINT32_C(1) << RAFT_HUNT_##name)

static_assert(RAFT_HUNT_SITUATION_COUNT <= 32, "the situations must fit into a mask");

static const uint32_t with_snapshots =
    BIT(UNEQUAL_SNAPSHOTS) | BIT(SNAPSHOT_OVERTAKES) | BIT(RESTORED_SNAPSHOT);
static const uint32_t for_servers =
    BIT(SILENT_FOLLOWER) | BIT(WRITE_AT_RESIGNATION) | BIT(UNCOMPARED_TAIL) | BIT(LONG_TAIL);

void raft_hunt_note_miss(struct raft_hunt_scenes *scenes, uint32_t line)
{
    for (uint32_t i = 0; i < scenes->count; i++) {
        struct raft_hunt_scene *scene = &scenes->list[i];
        for (uint32_t k = 0; k < scene->goals_count; k++) {
            scene->is_missed |= scene->goals[k] == line;
        }
    }
}

void raft_hunt_judge_scenes(const struct raft_hunt_scenes *scenes, uint32_t lines,
                            bool has_snapshot, struct raft_hunt_outcome *outcome)
{
    for (uint32_t i = 0; i < scenes->count; i++) {
        const struct raft_hunt_scene *scene = &scenes->list[i];
        uint32_t bit = UINT32_C(1) << scene->situation;
        if (scene->last_line > lines) {
            continue;
        }

        bool lacks_snapshot = (bit & with_snapshots) != 0 && !has_snapshot;
        outcome->planned |= bit;
        if (!scene->is_missed && !lacks_snapshot) {
            outcome->reached |= bit;
        }
    }
}

bool raft_hunt_concerns(const struct raft_hunt_plan *plan, enum raft_hunt_situation situation)
{
    const struct {
        uint32_t situations;
        bool applies;
    } limits[] = {{for_servers, plan->has_sockets},
                  {BIT(TRANSFER), plan->has_transfer || plan->is_builtin_raft},
                  {BIT(FAILED_TRANSFERS), plan->has_transfer},
                  {BIT(RESTORED_SNAPSHOT), plan->has_snapshot},
                  {BIT(UNEQUAL_SNAPSHOTS), !plan->has_sockets},
                  {BIT(SNAPSHOT_OVERTAKES), plan->draws_service},
                  {BIT(RIVAL_CAS), plan->has_cas}};

    for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++) {
        if ((limits[i].situations >> situation & 1) != 0) {
            return limits[i].applies;
        }
    }
    return true;
}
