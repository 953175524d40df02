/* SPDX-License-Identifier: MIT */
/* Names the mistakes in a user's program that a comparison of its nodes usually finds. */
#include "live/live.h"

const char *raft_live_causes(enum raft_live_check check)
{
    static const char *const causes[RAFT_LIVE_COUNT] = {
        [RAFT_LIVE_ELECTION] =
            "a node votes twice, or a candidate counts votes from an older term; a leader adopts a "
            "higher term without stepping down; a node forgets its term or vote on restart",
        [RAFT_LIVE_LOG_MATCHING] = "a follower appends entries that it already has, or appends at "
                                   "the end of its log instead of after prev_log_index; a leader "
                                   "sends entries that do not follow prev_log_index",
        [RAFT_LIVE_COMPLETENESS] =
            "entries are not stored and synced before the reply, or not loaded at startup; a node "
            "votes for an outdated log; a leader commits without a majority, or commits an older "
            "term's entry; a follower deletes entries that do not conflict, or accepts stale "
            "append_entries",
        [RAFT_LIVE_STATE_MACHINE] =
            "a follower does not compare prev_log_term, or keeps an entry that conflicts; a leader "
            "commits too early; entries were lost in a restart"};
    return causes[check];
}

const char *raft_live_app_causes(bool is_after_restore)
{
    if (is_after_restore) {
        return "snapshot omits a field, or restore does not read it; restore keeps a part of the "
               "former state, or does not recompute the digest; digest depends on pointers or on "
               "the order of a map";
    }

    return "apply reads a clock, a random number or the node's id, or depends on the order of a "
           "map; snapshot omits a field, or restore does not read it; the state is changed outside "
           "apply\n"
           "To compare the states, run: raftctl ask QUESTION --stale --at NODE";
}
