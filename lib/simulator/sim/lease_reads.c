/* SPDX-License-Identifier: MIT
 *
 * Lease reads at the worst moment. A replaced leader may answer reads until its lease ends, and its
 * successor must not commit anything before. So whenever a leader commits, every leader of an older
 * term gets a read. Random clients would seldom read at that moment.
 */
#include "app/kv.h"
#include "base/assert.h"
#include "check/check.h"
#include "sim/internal.h"

static void judge_answer(void *context, enum raft_reply_status status, raft_index index,
                         struct raft_span result);

void raft_sim_read_by_lease(struct raft_sim *sim)
{
    static const struct raft_kv_command get = {.op = RAFT_KV_GET, .key = {"x", 1}};
    uint8_t bytes[RAFT_KV_KEY_BYTES_MAX];
    struct raft_span command = {bytes, raft_kv_encode(&get, bytes, sizeof bytes)};
    raft_id newest = raft_sim_leader(sim);
    ASSERT(command.bytes > 0);

    sim->has_new_commit = false;
    for (raft_id id = 1; newest != 0 && id <= sim->options.nodes; id++) {
        const struct raft_sim_process *process = raft_sim_process(sim, id);
        if (raft_sim_awake(sim, id) == nullptr || process->facts->role != RAFT_ROLE_LEADER ||
            process->facts->term >= raft_sim_process(sim, newest)->facts->term) {
            continue;
        }

        sim->is_in_lease_read = true;
        raft_node_query(raft_sim_node(sim, id), command, judge_answer, raft_sim_process(sim, id));
        sim->is_in_lease_read = false;
    }
}

/* Fails if the old leader answers at once (sim->is_in_lease_read) with outdated data. Only a leader
 * with a lease answers at once; the others ask a quorum first and learn the new term. */
static void judge_answer(void *context, enum raft_reply_status status, raft_index index,
                         struct raft_span)
{
    struct raft_sim_process *process = context;
    struct raft_sim *sim = process->sim;
    if (!sim->is_in_lease_read || status != RAFT_REPLY_OK || index >= sim->audit->committed.count) {
        return;
    }

    raft_sim_fail(sim, &raft_check_linear,
                  "n%u serves a lease read as of entry %llu, but entry %llu is committed",
                  process->id, (unsigned long long)index,
                  (unsigned long long)sim->audit->committed.count);
}
