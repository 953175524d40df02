/* SPDX-License-Identifier: MIT */
/* Finds the cut links in faults, sides and events. */
#include "shm/cuts.h"

#include <string.h>

static bool delivers_nothing(const struct raft_link *link)
{
    return !raft_link_is_shaped(link) || link->quality[RAFT_LINK_LOSS] == RAFT_LINK_SHARE_MAX ||
           link->quality[RAFT_LINK_CORRUPT] == RAFT_LINK_SHARE_MAX;
}

void raft_cuts_of_faults(const struct raft_faults *faults, raft_time now, struct raft_cuts *cuts)
{
    uint64_t nodes = 0;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (faults->ids[slot] != 0) {
            nodes |= UINT64_C(1) << slot;
        }
    }

    *cuts = (struct raft_cuts){.ids = {0}};
    bool has_cuts = false;
    for (uint64_t left = faults->used; left != 0; left &= left - 1) {
        const struct raft_fault *fault = &faults->list[__builtin_ctzll(left)];
        bool is_active = fault->until == 0 || now < fault->until;
        if (!is_active || !delivers_nothing(&fault->link)) {
            continue;
        }

        for (uint64_t senders = nodes; senders != 0; senders &= senders - 1) {
            int slot = __builtin_ctzll(senders);
            /* A node's link to itself stands for its disk. */
            cuts->rows[slot] |= fault->row[slot] & nodes & ~(UINT64_C(1) << slot);
            has_cuts |= cuts->rows[slot] != 0;
        }
    }

    if (has_cuts) {
        memcpy(cuts->ids, faults->ids, sizeof cuts->ids);
    }
}

void raft_cuts_of_sides(const struct raft_sides *sides, struct raft_cuts *cuts)
{
    *cuts = (struct raft_cuts){.ids = {0}};
    for (uint32_t from = 0; from < sides->nodes_count && sides->count > 0; from++) {
        cuts->ids[from] = sides->ids[from];
        for (uint32_t to = 0; to < sides->nodes_count; to++) {
            if (sides->sides[from] != sides->sides[to]) {
                cuts->rows[from] |= UINT64_C(1) << to;
            }
        }
    }
}

void raft_cuts_of_event(const struct raft_shm_event *event, struct raft_cuts *cuts)
{
    static const struct raft_cuts none;

    /* An event without a list of cut links has at most the sides. */
    if (memcmp(event->data.links.ids, none.ids, sizeof none.ids) != 0) {
        *cuts = event->data.links;
    } else {
        raft_cuts_of_sides(&event->data.network, cuts);
    }
}

/* Returns RAFT_NODES_MAX if the node is not listed. */
static uint32_t find_place(const struct raft_cuts *cuts, raft_id id)
{
    uint32_t place = 0;
    while (place < RAFT_NODES_MAX && cuts->ids[place] != id) {
        place++;
    }
    return place;
}

bool raft_cuts_has(const struct raft_cuts *cuts, raft_id from, raft_id to)
{
    uint32_t sender = find_place(cuts, from);
    if (sender == RAFT_NODES_MAX) {
        return false;
    }

    uint32_t receiver = find_place(cuts, to);
    return receiver < RAFT_NODES_MAX && (cuts->rows[sender] >> receiver & 1) != 0;
}

bool raft_cuts_separate(const struct raft_cuts *cuts, raft_id one, raft_id other)
{
    return raft_cuts_has(cuts, one, other) || raft_cuts_has(cuts, other, one);
}
