/* SPDX-License-Identifier: MIT
 *
 * The inside of the list of moments, for the files moment*.c only.
 *
 * An "item" is an event or a record of a ring. The list sees it before the recording has it, so the
 * scene is the one before. Only the act of an election is taken afterwards.
 */
#ifndef RAFT_RECORDING_MOMENT_LIST_H
#define RAFT_RECORDING_MOMENT_LIST_H

#include "recording/internal.h"
#include "recording/moments.h"

struct raft_moments_item {
    struct raft_moments *moments;
    struct raft_recording *recording;
    uint64_t real;
    raft_time time;
};

/* The open moment takes in the item. */
void raft_moments_extend(const struct raft_moments_item *item);

/* Returns the last moment if it is a fault or its end, and no command has followed it. */
struct raft_past_moment *raft_moments_cause(const struct raft_moments *moments);

/* Has the last moment let nodes return, so that their repair belongs to it? */
bool raft_moments_follow_return(const struct raft_moments *moments);

struct raft_past_moment *raft_moments_begin(const struct raft_moments_item *item,
                                            enum raft_moment_kind kind);

bool raft_moments_is_open(const struct raft_moments *moments, enum raft_moment_kind kind);

bool raft_moments_is_unfinished(const struct raft_moments *moments);

/* One command may add a learner, wait for its log, promote it, and stop the node that it replaces.
 */
bool raft_moments_is_changing_members(const struct raft_moments *moments);

void raft_moment_add_subject(struct raft_past_moment *moment, raft_id id);

/* The item is a consequence of whatever the open moment is about, unless that is a fault: its state
 * is the one before the cluster has reacted. */
void raft_moments_take_consequence(const struct raft_moments_item *item);

/* Notes whom the leader could reach since the last item. No record shows a repeated heartbeat. */
void raft_moments_begin_item(const struct raft_moments_item *item);

/* A node may report its log before the supervisor reports that it is up, or after that. */
void raft_moments_take_start(const struct raft_moments_item *item, raft_id id);

/* Returns what is remembered about a node. If there is no room, it replaces another one. */
struct raft_moments_node *raft_moments_track(struct raft_moments *moments, raft_id id);

/* Replaces the nodes, members and links of a state by those of the recording. */
void raft_moments_capture(struct raft_moments *moments, struct raft_recording *recording,
                          struct raft_moment_state *state);

/* Adds the steps of an election to a script that has its nodes. */
bool raft_moment_narrate_election(const struct raft_recording *recording,
                                  const struct raft_past_moment *moment,
                                  struct raft_script *script);

#endif
