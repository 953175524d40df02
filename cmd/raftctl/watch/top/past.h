/* SPDX-License-Identifier: MIT
 *
 * The dashboard at an earlier moment of the run (recording/moments.h).
 *
 * The model goes on following the cluster. While a moment is chosen, the panes are drawn from a
 * copy of the model that has the view and the logs of that moment, and whose histories end there.
 */
#ifndef RAFTCTL_TOP_PAST_H
#define RAFTCTL_TOP_PAST_H

#include "recording/moments.h"
#include "top/replay/replay.h"

struct top_model;

/* All 0 is the present, without any moment. */
struct top_past {
    struct raft_moments moments; /* The source fills them. */
    size_t freezes_count;
    size_t freezes_room;
    struct top_freeze {
        uint64_t begin; /* raft_shm_wall() */
        uint64_t end;
    } *freezes; /* owned; those that are over */

    uint64_t number;          /* of the chosen moment; 0 = the present is shown */
    struct top_replay replay; /* of that moment */
    struct top_model *copy;   /* owned; room for top_past_shown() */

    /* Only in that copy. */
    const struct raft_past_moment *moment;
    size_t place; /* of the moment in the list */
    uint64_t age_ns;
    bool lacks_rates; /* the commit rates of that time are forgotten */
};

void top_past_free(struct top_past *past); /* leaves it all 0 */

void top_past_add_freeze(struct top_past *past, uint64_t begin, uint64_t end);

/* Chooses the previous or the next moment. After the last one comes the present. Returns false if
 * there is nothing in that direction. */
bool top_past_move(struct top_model *model, bool is_later);

void top_past_leave(struct top_model *model);

/* Returns the model to draw: this one, or the copy, which is valid until the next call. */
const struct top_model *top_past_shown(const struct top_model *model);

/* Returns the replay of the chosen moment, or else that of the present. */
struct top_replay *top_past_replay(struct top_model *model);

#endif
