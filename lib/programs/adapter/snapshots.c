/* SPDX-License-Identifier: MIT
 *
 * Counts the snapshots that a program is seen to take and to install. It may have more.
 *
 * It has taken one if it reports that, or sends a newer one than it was known to have. It has
 * installed one if it gets one beyond its commit index, and then acknowledges a later entry.
 */
#include <string.h>
#include <sys/param.h>

#include "adapter/internal.h"

static void note_taken(struct raft_adapter *adapter, raft_index index)
{
    if (index > adapter->snapshot) {
        adapter->snapshot = index;
        adapter->host->count(adapter, RAFT_SITUATION_SNAPSHOT_TAKEN);
    }
}

static void note_offered(struct raft_adapter *adapter, raft_term term, raft_index index)
{
    struct raft_node_status status;
    raft_facts_status(adapter->facts, &status);

    /* A program refuses a snapshot of an older term. It also needs none that ends within its
     * committed entries or within its own snapshot. */
    if (term >= status.core.term && index > MAX(status.core.commit, adapter->snapshot)) {
        adapter->offered = index;
    }

    adapter->snapshot = MAX(adapter->snapshot, index);
}

void raft_adapter_count_snapshots(struct raft_adapter *adapter,
                                  const struct raft_program_message *message)
{
    const struct raft_message *meaning = &message->meaning;
    bool is_sent = message->from == adapter->id;

    if (message->to == 0) {
        int64_t index = raft_program_read_number(raft_json_get(message->json, "body"), "index");
        if (strcmp(message->type, "snapshot_taken") == 0 && index > 0) {
            note_taken(adapter, (raft_index)index);
        }
    } else if (meaning->type == RAFT_MESSAGE_SNAPSHOT && !is_sent) {
        note_offered(adapter, meaning->term, meaning->snapshot.index);
    } else if (meaning->type == RAFT_MESSAGE_SNAPSHOT) {
        /* In real time each process has a new adapter, and an earlier one may have counted it. */
        if (adapter->snapshot == 0 && adapter->has_restarted && adapter->folder != nullptr) {
            adapter->snapshot = meaning->snapshot.index;
        }

        note_taken(adapter, meaning->snapshot.index);
    } else if (meaning->type == RAFT_MESSAGE_APPEND_REPLY && is_sent && meaning->append_reply.ok &&
               adapter->offered != 0 && meaning->append_reply.index > adapter->offered) {
        adapter->offered = 0;
        adapter->host->count(adapter, RAFT_SITUATION_SNAPSHOT_INSTALLED);
    }
}
