/* SPDX-License-Identifier: MIT
 *
 * Cuts the power of a guest's node, and notes what it has lost.
 */
#include <string.h>

#include "base/text.h"
#include "disk/cut.h"
#include "guest/internal.h"

bool raft_guest_has_synced(const struct raft_guest *guest)
{
    return raft_virtual_has_synced(guest->cluster);
}

void raft_guest_cut_power(void *context, raft_id id)
{
    struct raft_guest *guest = context;
    char *lines = guest->report.losses;
    struct raft_disk_loss loss;
    if (raft_sim_failure(guest->sim) != NULL) {
        return;
    }
    raft_virtual_cut(guest->cluster, id - 1, &loss);
    if (!loss.is_blind) {
        guest->report.cuts++;
    }
    if (loss.text[0] != 0) {
        raft_sim_trace(guest->sim, RAFT_SIM_WORLD, id, "%s", loss.text);
    }
    if (loss.files == 0) {
        return;
    }
    while (strlen(lines) + strlen(loss.text) + sizeof "n63: \n" > sizeof guest->report.losses) {
        const char *second = lines + strcspn(lines, "\n") + 1;
        memmove(lines, second, strlen(second) + 1);
    }
    raft_text_append(lines, sizeof guest->report.losses, "n%u: %s\n", id, loss.text);
}
