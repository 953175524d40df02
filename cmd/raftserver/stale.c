/* SPDX-License-Identifier: MIT
 *
 * Some servers go on saying that they lead when they have lost the majority. status sees this in
 * the records of all nodes. timeline and report have only the events, so the leader writes one.
 */
#include <stdio.h>

#include "base/clock.h"
#include "probes.h"
#include "view/view.h"

enum { PATIENCE_MS = 1000 }; /* Each node is probed at its own moment. */

static void write_event(bool is_stale)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER,
                                   .node = adapter.common.id,
                                   .data.change =
                                       is_stale ? RAFT_SHM_CHANGE_STALE : RAFT_SHM_CHANGE_FOLLOWED};
    (void)snprintf(event.text, sizeof event.text, "%s",
                   is_stale ? "it says that it leads, but no majority is seen to follow it"
                            : "a majority follows it again");
    (void)raft_shm_event_write(adapter.shm, adapter.slot, &event);
}

void stale_check(const struct raft_node_status *told)
{
    static struct raft_view view;
    static uint64_t since_ms; /* of the first check that found it stale; 0 = it is not */
    static bool is_told;
    static raft_term term;
    bool leads = told->core.role == RAFT_ROLE_LEADER && !probes.has_wire_facts;
    if (!leads || told->core.term != term) { /* The event of the new role says enough. */
        since_ms = 0;
        is_told = false;
        term = told->core.term;
    }
    if (!leads) {
        return;
    }
    raft_view_read(adapter.shm, &view);
    const struct raft_view_node *own = raft_view_find(&view, adapter.common.id);
    bool is_stale = own != NULL && own->stale_leader;
    since_ms = !is_stale ? 0 : since_ms != 0 ? since_ms : raft_clock_ms();
    if (is_told ? view.leader == adapter.common.id
                : is_stale && raft_clock_ms() >= since_ms + PATIENCE_MS) {
        is_told = !is_told;
        write_event(is_told);
    }
}
