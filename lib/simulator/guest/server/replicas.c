/* SPDX-License-Identifier: MIT
 *
 * What the probes show of the state machines: how far each node has applied the log, and whether
 * their digests agree (probe/states.h). Nothing here depends on the traffic.
 */
#include <sys/param.h>

#include "base/text.h"
#include "guest/server/internal.h"

static void report_difference(struct raft_guest_node *node, const struct raft_probe_state *first,
                              const struct raft_probe_state *second)
{
    struct raft_probe_difference difference;
    raft_probe_describe_difference(first, second, &difference);

    struct raft_traffic_finding finding = {.rule = RAFT_PROGRAM_RULE_SAME_STATE,
                                           .lines = {difference.lines[0], difference.lines[1]}};
    raft_text_format(finding.text, sizeof finding.text, "%s", difference.text);
    raft_guest_report_finding(node, &finding, RAFT_PROBE_STATE_CAUSES);
}

void raft_guest_compare_state(struct raft_guest_node *node)
{
    struct raft_probe_state own;
    if (!raft_probe_read_state(&raft_guest_host_of(node)->reading, node->process->lives, &own)) {
        return;
    }

    struct raft_probe_state *first = &node->guest->servers->states[own.applied % RAFT_GUEST_STATES];
    if (first->applied != own.applied) {
        *first = own;
        return;
    }

    enum raft_probe_match match = raft_probe_match_states(first, &own);
    node->guest->has_compared |= match == RAFT_PROBE_EQUAL;
    if (match == RAFT_PROBE_DIFFERENT) {
        report_difference(node, first, &own);
    }
}

/* Returns false unless the node's latest probe has shown the index. */
static bool read_applied(const struct raft_guest_host *host, raft_index *applied)
{
    return host->is_up && host->reading.recipe != nullptr &&
           raft_probe_read_applied(&host->reading, applied);
}

/* Returns whether a running node has yet to confirm its digest at the highest applied index. */
static bool awaits_digests(const struct raft_guest *guest, const struct raft_sim_progress *progress)
{
    raft_index highest = 0;
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        highest = MAX(highest, progress->applied[i]);
    }

    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        const struct raft_guest_host *host = &guest->servers->hosts[i];
        struct raft_probe_state state;
        if (!host->is_up || host->reading.recipe == nullptr) {
            continue;
        }

        if (!raft_probe_read_state(&host->reading, 0, &state) || state.applied < highest) {
            return true;
        }
    }
    return false;
}

void raft_guest_servers_progress(const struct raft_guest *guest, struct raft_sim_progress *progress)
{
    const struct raft_guest_abilities *abilities = &guest->server->abilities;
    if (!abilities->has_applied) {
        return;
    }

    raft_guest_start_idle_probes(guest);
    progress->has_probes = true;
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        if (!read_applied(&guest->servers->hosts[i], &progress->applied[i])) {
            progress->unprobed |= UINT64_C(1) << i;
        }
    }
    progress->awaits_digests = abilities->has_digest && awaits_digests(guest, progress);
}

bool raft_guest_lags_in_applying(const struct raft_guest *guest, raft_id id)
{
    raft_index own = 0;
    if (id == 0 || !read_applied(&guest->servers->hosts[id - 1], &own)) {
        return false;
    }

    /* A node that has shut down its Raft is no follower. */
    if (raft_guest_has_left_raft(&guest->servers->hosts[id - 1])) {
        return false;
    }

    /* If the traffic shows that the node lacks entries, that is the cause. */
    raft_id leader = raft_sim_leader(guest->sim);
    if (leader == 0 || raft_guest_servers_stored(guest, leader, id) <
                           raft_guest_servers_stored(guest, leader, leader)) {
        return false;
    }

    raft_index of_leader = 0;
    return read_applied(&guest->servers->hosts[leader - 1], &of_leader) && own < of_leader;
}
