/* SPDX-License-Identifier: MIT
 *
 * While two nodes of an application say that they lead, each writes events with the time of its
 * probe's last request. timeline/overlaps.h proves an overlap from them.
 *
 * The events become rarer as the overlap goes on. The last answer always gets one.
 */
#include <sys/param.h>

#include "base/clock.h"
#include "base/units.h"
#include "probes.h"
#include "view/view.h"

enum { PAUSE_SHARE = 8, PAUSE_MS_MAX = 5000 }; /* The pause is this share of the time so far. */
enum { SILENCE_MS = 1000 }; /* without an answer for so long, the node may have been paused */

static struct {
    uint64_t rival_ms;  /* since when each answer has found a rival; 0 = the last one has not */
    uint64_t taken_ms;  /* when the last answer came */
    uint64_t told_ms;   /* when the last event was written */
    uint64_t untold_ms; /* when the request began whose answer still lacks its event; 0 = none */
} claim;

static bool has_rival(void)
{
    static struct raft_view view;
    raft_view_read(adapter.shm, &view);

    for (const struct raft_view_node *node = view.nodes; node < view.nodes + view.nodes_count;
         node++) {
        if (node->slot != adapter.slot && raft_view_has_role(node, RAFT_ROLE_LEADER)) {
            return true;
        }
    }

    return false;
}

static void tell(uint64_t now)
{
    /* The times are cut to milliseconds, so one more keeps the request from seeming later. */
    server_tell_change(
        (struct raft_shm_event){.leads_too.ago_us = (now - claim.untold_ms + 1) * US_PER_MS,
                                .data.change = RAFT_SHM_CHANGE_LEADS_TOO},
        "it has answered as a leader while another node does");
    claim.told_ms = now;
    claim.untold_ms = 0;
}

void claims_take_answer(bool leads, uint64_t asked_ms)
{
    uint64_t now = raft_clock_ms();
    bool is_rivalled = leads && has_rival();

    /* A pause ends an overlap, so the next one needs frequent events again. */
    if (is_rivalled && (claim.rival_ms == 0 || now > claim.taken_ms + SILENCE_MS)) {
        claim.rival_ms = now;
    }
    claim.taken_ms = now;

    if (leads && claim.rival_ms != 0) {
        claim.untold_ms = asked_ms;
    }

    uint64_t pause_ms = is_rivalled ? MIN((now - claim.rival_ms) / PAUSE_SHARE, PAUSE_MS_MAX) : 0;
    if (claim.untold_ms != 0 && now >= claim.told_ms + pause_ms) {
        tell(now);
    }

    if (!is_rivalled) {
        claim.rival_ms = 0;
    }
}

void claims_take_log(bool leads)
{
    /* A line arrives a moment after it is printed, so the role is proved only for the last call. */
    static uint64_t former_ms;
    claims_take_answer(leads && former_ms != 0, former_ms);
    former_ms = raft_clock_ms();
}
