/* SPDX-License-Identifier: MIT */
/* Names the mistakes in a user's program that a comparison of its nodes usually finds. */
#include "base/text.h"
#include "live/live.h"

/* The likeliest come first. */
static const struct {
    enum raft_live_check check;
    bool needs_restart;
    const char *text;
} causes[] = {
    {RAFT_LIVE_ELECTION, false,
     "a node votes twice, or a candidate counts votes from an older term"},
    {RAFT_LIVE_ELECTION, false, "a leader adopts a higher term without stepping down"},
    {RAFT_LIVE_ELECTION, true, "a node forgets its term or vote on restart"},
    {RAFT_LIVE_LOG_MATCHING, false,
     "a follower appends entries that it already has, or appends at the end of its log instead of "
     "after prev_log_index"},
    {RAFT_LIVE_LOG_MATCHING, false, "a leader sends entries that do not follow prev_log_index"},
    {RAFT_LIVE_COMPLETENESS, true,
     "entries are not stored and synced before the reply, or not loaded at startup"},
    {RAFT_LIVE_COMPLETENESS, false, "a node votes for an outdated log"},
    {RAFT_LIVE_COMPLETENESS, false,
     "a leader commits without a majority, or commits an older term's entry"},
    {RAFT_LIVE_COMPLETENESS, false,
     "a follower deletes entries that do not conflict, or accepts stale append_entries"},
    {RAFT_LIVE_STATE_MACHINE, false,
     "a follower does not compare prev_log_term, or keeps an entry that conflicts"},
    {RAFT_LIVE_STATE_MACHINE, false, "a leader commits too early"},
    {RAFT_LIVE_STATE_MACHINE, true, "entries were lost in a restart"},
};

void raft_live_add_causes(enum raft_live_check check, bool has_restart, char *text, size_t bytes)
{
    for (size_t i = 0; i < sizeof causes / sizeof causes[0]; i++) {
        if (causes[i].check == check && (has_restart || !causes[i].needs_restart)) {
            raft_text_join(text, bytes, "; ", "%s", causes[i].text);
        }
    }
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
