/* SPDX-License-Identifier: MIT
 *
 * Tells which planned situations a run has reached.
 *
 * A step of a story may miss its goal: `elect` may not win, and `until` may wait in vain. The story
 * then goes on, but its situation does not take place. A "scene" is one attempt at a situation,
 * with the lines that must not miss. The writer of a story lists its scenes, and the caller that
 * plays the story reports each miss.
 */
#ifndef RAFT_HUNT_SCENES_H
#define RAFT_HUNT_SCENES_H

#include "hunt/hunt.h"

/* Name, key in JSON, and words for people. The most valuable situations come first. */
#define RAFT_HUNT_SITUATIONS(X)                                                                    \
    X(FIGURE_8, "figure_8", "two leaders in turn, as in Figure 8")                                 \
    X(READ_AT_HANDOVER, "read_at_handover", "reads during a change of leader")                     \
    X(BARE_MAJORITY, "bare_majority", "a bare majority with unequal logs")                         \
    X(COMMIT_BEFORE_ENTRIES, "commit_before_entries", "a commit index before its entries")         \
    X(OLD_REPLIES, "old_replies", "late replies to a deposed leader")                              \
    X(RESTARTED_LEADER, "restarted_leader", "an entry that only a restarted leader has")           \
    X(OVERTAKEN_APPEND, "overtaken_append", "an append that is overtaken")                         \
    X(UNEQUAL_RIVALS, "unequal_rivals", "rival candidates with unequal logs")                      \
    X(SECOND_TERM, "second_term", "a second term after replaced entries")                          \
    X(EQUAL_HALVES, "equal_halves", "a split into equal halves")                                   \
    X(RIVAL_CAS, "rival_cas", "rival cas requests")                                                \
    X(UNEQUAL_SNAPSHOTS, "unequal_snapshots", "a follower with a newer snapshot")                  \
    X(SNAPSHOT_OVERTAKES, "snapshot_overtakes", "a snapshot for a busy service")                   \
    X(SILENT_FOLLOWER, "silent_follower", "a follower that hangs")                                 \
    X(WRITE_AT_RESIGNATION, "write_at_resignation", "a write just as a leader steps down")         \
    X(UNCOMPARED_TAIL, "uncompared_tail", "a heartbeat for a follower with stale entries")         \
    X(LONG_TAIL, "long_tail", "the repair of many stale entries")                                  \
    X(RESTORED_SNAPSHOT, "restored_snapshot", "a restart from a snapshot")                         \
    X(TRANSFER, "transfer", "a leadership transfer during writes")                                 \
    X(FAILED_TRANSFERS, "failed_transfers", "transfers to an unreachable node")

enum raft_hunt_situation {
#define X(name, key, words) RAFT_HUNT_##name,
    RAFT_HUNT_SITUATIONS(X)
#undef X
        RAFT_HUNT_SITUATION_COUNT
};

enum { RAFT_HUNT_SCENES_MAX = 24, RAFT_HUNT_GOALS_MAX = 8 };

/* Lines count from 1. */
struct raft_hunt_scene {
    enum raft_hunt_situation situation;
    uint32_t goals[RAFT_HUNT_GOALS_MAX]; /* the lines that must not miss */
    uint32_t goals_count;
    uint32_t last_line;
    bool is_missed;
};

struct raft_hunt_scenes {
    struct raft_hunt_scene list[RAFT_HUNT_SCENES_MAX];
    uint32_t count;
};

/* Masks of 1 << enum raft_hunt_situation. */
struct raft_hunt_outcome {
    uint32_t planned; /* the run has played a whole scene */
    uint32_t reached; /* .. without a miss */
};

/* As raft_hunt_write(), and lists the scenes of the story. */
char *raft_hunt_write_scenes(const struct raft_hunt_plan *plan, struct raft_hunt_scenes *scenes);

void raft_hunt_note_miss(struct raft_hunt_scenes *scenes, uint32_t line);

/* Adds the scenes that end within the first `lines` lines to the outcome. has_snapshot: a node was
 * seen to take a snapshot in this run. */
void raft_hunt_judge_scenes(const struct raft_hunt_scenes *scenes, uint32_t lines,
                            bool has_snapshot, struct raft_hunt_outcome *outcome);

/* Returns whether the situation is meant for these nodes. It may still need other faults, another
 * number of nodes, or more seeds. */
bool raft_hunt_concerns(const struct raft_hunt_plan *plan, enum raft_hunt_situation situation);

#endif
