/* SPDX-License-Identifier: MIT
 *
 * Names the ways in which a candidacy or a leadership ends (elections.h).
 */
#include "timeline/elections.h"

static const char *name_step_down(enum raft_step_down_reason reason)
{
    static const char *const texts[] = {
        [RAFT_STEP_DOWN_TERM] = "it saw a higher term",
        [RAFT_STEP_DOWN_LEADER] = "it heard from a leader",
        [RAFT_STEP_DOWN_QUORUM] = "it lost contact with a majority",
        [RAFT_STEP_DOWN_DISK] = "its disk was full",
        [RAFT_STEP_DOWN_DISK_HANGS] = "its disk did not respond",
        [RAFT_STEP_DOWN_REMOVED] = "it was no longer a voter",
        [RAFT_STEP_DOWN_ABSTAINS] = "it was not allowed to lead",
    };
    if ((int)reason == RAFT_READING_OWN_TIME) {
        return "by its own clock, it had not heard from a majority in time";
    }
    return (size_t)reason < sizeof texts / sizeof texts[0] ? texts[reason] : "unknown";
}

const char *raft_ending_text(const struct raft_ending *ending)
{
    static const char *const texts[] = {
        [RAFT_ENDING_NONE] = "",
        [RAFT_ENDING_AGAIN] = "it tried again in a later term",
        [RAFT_ENDING_UNSEEN] = "not seen; later it asked for votes",
        [RAFT_ENDING_UNELECTED] = "not seen; later it acted as a leader",
        [RAFT_ENDING_ROLE] = "it became a follower",
        [RAFT_ENDING_UNKNOWN] = "not seen, because its role became unknown",
        [RAFT_ENDING_PAUSED] = "it was paused",
        [RAFT_ENDING_PROCESS] = "it went down"};

    if (ending->kind == RAFT_ENDING_PROCESS && ending->text[0] != '\0') {
        return ending->text;
    }
    return ending->kind == RAFT_ENDING_STEPPED_DOWN ? name_step_down(ending->reason)
                                                    : texts[ending->kind];
}
