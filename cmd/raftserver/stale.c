/* SPDX-License-Identifier: MIT
 *
 * Some servers still say that they lead after they have lost the majority. `raftctl status` sees
 * this in the records of all nodes. `raftctl timeline` and `report` read only events, so this file
 * writes an event when that state begins or ends.
 */
#include <sys/param.h>

#include "base/clock.h"
#include "probes.h"
#include "shm/timers.h"
#include "view/view.h"

enum { PATIENCE_MS = 1000 }; /* Each node is probed at its own moment. */

static const char *const texts[] = {
    [RAFT_SHM_CHANGE_STALE] = "it says that it leads, but no majority is seen to follow it",
    [RAFT_SHM_CHANGE_UNSURE] =
        "it says that it leads, but it is not known whether its followers are a majority",
    [RAFT_SHM_CHANGE_FOLLOWED] = "a majority follows it again"};

/* Returns the RAFT_SHM_CHANGE_* that describes this node as a leader; 0 = none fits. */
static uint32_t find_leader_state(void)
{
    static struct raft_view view;
    raft_view_read(adapter.shm, &view);
    const struct raft_view_node *own = raft_view_find(&view, adapter.common.id);

    if (own == nullptr || !raft_view_has_role(own, RAFT_ROLE_LEADER)) {
        return 0;
    }

    if (own->id == view.leader) {
        return RAFT_SHM_CHANGE_FOLLOWED;
    }

    if (own->stale_leader) {
        return RAFT_SHM_CHANGE_STALE;
    }

    if (raft_view_has_unknown_voters(&view)) {
        return RAFT_SHM_CHANGE_UNSURE;
    }

    return 0;
}

void stale_check(const struct raft_node_status *told)
{
    static uint32_t written = RAFT_SHM_CHANGE_FOLLOWED;
    static uint64_t since_ms; /* of the first check that found another change; 0 = none did */
    static raft_term term;

    bool leads = told->core.role == RAFT_ROLE_LEADER && !probes.has_wire_facts;
    if (!leads || told->core.term != term) { /* The event of the new role says enough. */
        since_ms = 0;
        written = RAFT_SHM_CHANGE_FOLLOWED;
        term = told->core.term;
    }

    uint32_t change = leads ? find_leader_state() : 0;
    if (change == 0 || change == written) {
        since_ms = 0;
    } else if (since_ms == 0) {
        since_ms = raft_clock_ms();
    }

    /* Good news is written at once. Bad news must last for PATIENCE_MS, because the followers may
     * not have been probed yet. */
    if (since_ms != 0 &&
        (change == RAFT_SHM_CHANGE_FOLLOWED || raft_clock_ms() >= since_ms + PATIENCE_MS)) {
        written = change;
        since_ms = 0;
        server_tell_change((struct raft_shm_event){.data.change = change}, texts[change]);
    }
}

void stale_tell_predecessors(void)
{
    static struct raft_view view;
    raft_view_read(adapter.shm, &view);

    for (uint32_t i = 0; i < view.nodes_count; i++) {
        const struct raft_view_node *node = &view.nodes[i];
        struct raft_note_probed note;
        (void)raft_note_probed_read(adapter.shm, node->slot, &note); /* Else led_until is 0. */

        /* A kill or a pause has its own event. */
        bool is_other_up = node->id != adapter.common.id && node->process == RAFT_SHM_PROCESS_UP;
        if (!is_other_up || note.led_until == 0 || note.led_until >= view.now) {
            continue;
        }

        const struct raft_shm_event event = {
            .type = RAFT_SHM_EVENT_CLUSTER,
            .node = node->id,
            .data = {.change = RAFT_SHM_CHANGE_UNSURE,
                     .heard_ago_us =
                         (uint32_t)MIN(view.now - note.led_until, RAFT_SHM_NEVER_HEARD - 1)},
            .text = "it was the leader when it last answered its probe"};
        (void)raft_shm_event_write(adapter.shm, adapter.slot, &event);
    }
}
