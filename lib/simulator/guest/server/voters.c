/* SPDX-License-Identifier: MIT
 *
 * Says which nodes of a server certainly vote, by the `voters` rule of its recipe. The others may
 * be learners, or may have been removed. The lists of the nodes differ while the membership
 * changes, so only a node that is in all of them counts.
 */
#include <sys/param.h>

#include "guest/server/internal.h"

/* Returns nullptr unless the node runs, and a probe shows its list at present. */
static const struct raft_probe_voters *find_list(const struct raft_guest_host *host)
{
    if (!host->is_up || host->reading.recipe == nullptr) {
        return nullptr;
    }

    uint32_t index = raft_probe_find(&host->reading, RAFT_RECIPE_VOTERS);
    if (index == RAFT_RECIPE_STEPS_MAX || host->reading.sources[index].voters.count == 0) {
        return nullptr;
    }
    return &host->reading.sources[index].voters;
}

struct raft_sim_voters raft_guest_find_voters(void *context)
{
    const struct raft_guest *guest = context;
    uint32_t nodes = raft_sim_nodes(guest->sim);
    uint64_t all = (UINT64_C(1) << nodes) - 1;

    /* etcd's messages are decoded only until its membership changes. */
    if (guest->servers->source == RAFT_GUEST_ETCD) {
        return (struct raft_sim_voters){.certain = all, .count = nodes};
    }

    struct raft_sim_voters voters = {.certain = all, .count = 0};
    for (uint32_t i = 0; i < nodes; i++) {
        const struct raft_probe_voters *list = find_list(&guest->servers->hosts[i]);
        if (list == nullptr) {
            continue;
        }

        voters.count = MAX(voters.count, list->count);
        for (raft_id id = 1; id <= nodes; id++) {
            if (raft_config_flags(&list->nodes, id) == 0) {
                voters.certain &= ~(UINT64_C(1) << (id - 1));
            }
        }
    }

    return voters.count > 0 ? voters : (struct raft_sim_voters){.certain = 0, .count = nodes};
}
