/* SPDX-License-Identifier: MIT
 *
 * Ends what is known about the elections at a gap in the record.
 */
#include "timeline/elections.h"

void raft_elections_gap(struct raft_elections *elections, uint64_t time)
{
    for (size_t i = 0; i < elections->count; i++) {
        struct raft_candidacy *one = &elections->list[i];
        if (one->ending.kind == RAFT_ENDING_NONE || one->ending.kind == RAFT_ENDING_PAUSED) {
            one->ending.kind = RAFT_ENDING_UNKNOWN;
            *(one->is_elected ? &one->until : &one->end) = time;
            if (!one->is_elected) {
                one->end_seq = elections->seq;
            }
        }
    }

    elections->leader = (struct raft_elected){.id = 0};
}
