/* SPDX-License-Identifier: MIT */
/* Names the mistakes in a user's program that a comparison of its nodes usually finds. */
#include "live/live.h"

const char *raft_live_causes(enum raft_live_check check)
{
    static const char *const causes[RAFT_LIVE_COUNT] = {
        [RAFT_LIVE_ELECTION] =
            "a node votes twice, or a candidate counts votes of an older term; a leader takes a "
            "higher term and does not step down; a node forgets its term or vote in a restart",
        [RAFT_LIVE_LOG_MATCHING] =
            "a follower appends entries that it has already, or at the end of its log and not "
            "after prev_log_index; a leader sends entries that do not follow prev_log_index",
        [RAFT_LIVE_COMPLETENESS] =
            "entries are not stored and synced before the answer, or are not read at the start; a "
            "vote for an "
            "older log, or a commit without a majority or of an older term; a follower deletes "
            "entries that do not conflict, or accepts append_entries of an older term",
        [RAFT_LIVE_STATE_MACHINE] =
            "a follower does not compare prev_log_term, or keeps an entry that conflicts; a leader "
            "commits too early; entries were lost in a restart"};
    return causes[check];
}
