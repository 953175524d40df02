/* SPDX-License-Identifier: MIT
 *
 * Kills the leader twice. The first time, only that node has taken a snapshot, so a faulty callback
 * costs no data. The second time, its successor discards the entries that it has missed. The first
 * entry of the new term ensures that there is one, even if nothing writes.
 */
#include "chaos/final/snapshots.h"

#include "chaos/act.h"
#include "chaos/final/liveness.h"
#include "chaos/random/apply.h"
#include "chaos/watch.h"
#include "shm/node_notes.h"

/* Without a digest, a wrong state shows only in the results of later commands. */
enum { LATER_ENTRIES = 20 };

bool chaos_can_test_snapshots(const struct chaos *chaos)
{
    return chaos->kind == RAFT_KIND_EMBEDDED && (chaos->faults & RAFT_FAULT_BIT(CRASH)) != 0;
}

/* Returns the node if it is up, or nullptr. The id 0 stands for the leader. */
static const struct raft_view_node *find_running(const struct chaos *chaos, raft_id id)
{
    const struct raft_view *view = chaos->call->view;
    const struct raft_view_node *node = raft_view_find(view, id != 0 ? id : view->leader);
    return node != nullptr && raft_view_is_up(node) && raft_view_is_current(node) ? node : nullptr;
}

/* Waits until the node has applied this entry. The other tests judge a cluster that is too slow. */
static int await_entry(struct chaos *chaos, raft_id id, raft_index index)
{
    uint64_t end_ms = chaos_now_ms(chaos) + chaos_recovery_ms(chaos);
    int code = chaos_watch(chaos);

    while (chaos_goes_on(chaos, code) && chaos_now_ms(chaos) < end_ms) {
        const struct raft_view_node *node = find_running(chaos, id);
        if (node != nullptr && node->node.applied >= index) {
            break;
        }
        code = chaos_watch(chaos);
    }
    return code;
}

static void take_snapshot(struct chaos *chaos, const char *options)
{
    /* A node may refuse, for example with a full disk. The report counts the snapshots. */
    if (chaos->call->view->leader != 0) {
        (void)chaos_act(chaos, "snapshot n%u%s", chaos->call->view->leader, options);
    }
}

/* Moves the beginning of the leader's log beyond the log of a node that is down. */
static int leave_behind(struct chaos *chaos, raft_id id)
{
    int code = chaos_watch(chaos);
    const struct raft_view_node *node = raft_view_find(chaos->call->view, id);
    if (!chaos_goes_on(chaos, code) || node == nullptr || !chaos->call->view->has_quorum) {
        return code;
    }

    code = await_entry(chaos, 0, node->node.last + 1);
    if (chaos_goes_on(chaos, code)) {
        take_snapshot(chaos, " --keep 0");
    }
    return code;
}

static int bring_back(struct chaos *chaos, raft_id id, raft_index index)
{
    const struct raft_view_node *leader = find_running(chaos, 0);
    if (leader != nullptr) {
        index = leader->node.commit;
    }
    if (chaos->clients != nullptr || chaos_writers_are_used(&chaos->writers)) {
        index += LATER_ENTRIES;
    }

    int code = chaos_revive_nodes(chaos, true);
    if (chaos_goes_on(chaos, code)) {
        code = chaos_demand_work(chaos);
    }
    return chaos_goes_on(chaos, code) ? await_entry(chaos, id, index) : code;
}

static int restore_on_leader(struct chaos *chaos, bool is_from_successor)
{
    int code = await_entry(chaos, 0, 1);
    const struct raft_view_node *leader = find_running(chaos, 0);
    if (!chaos_goes_on(chaos, code) || leader == nullptr) {
        return code;
    }

    const raft_id id = leader->id;
    const raft_index commit = leader->node.commit;
    if (!is_from_successor) {
        take_snapshot(chaos, "");
    }

    chaos->next = (struct chaos_fault){.kind = RAFT_FAULT_CRASH, .is_leader = true};
    code = chaos_make_next(chaos);
    if (chaos_goes_on(chaos, code) && is_from_successor) {
        code = leave_behind(chaos, id);
    }
    return chaos_goes_on(chaos, code) ? bring_back(chaos, id, commit) : code;
}

int chaos_test_snapshots(struct chaos *chaos)
{
    int code = restore_on_leader(chaos, false);

    /* A smaller cluster has no majority without its leader. */
    if (chaos_goes_on(chaos, code) && chaos->before.nodes.count >= 3) {
        code = restore_on_leader(chaos, true);
    }
    return code;
}

const char *chaos_explain_uncompared(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; chaos->kind == RAFT_KIND_EMBEDDED && i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (find_running(chaos, node->id) == nullptr) {
            continue;
        }

        enum raft_shm_digest digest = raft_shm_digest_read(chaos->call->shm, node->slot);
        if (digest != RAFT_SHM_DIGEST_PRESENT) {
            return "only the results of apply were compared; add a digest callback to compare the "
                   "states and to verify snapshots";
        }
        if (node->node.digest == 0) {
            return "the digest callback returns 0, so neither states nor results were compared";
        }
    }
    return nullptr;
}
