/* SPDX-License-Identifier: MIT
 *
 * The moments of the run (recording/moments.h), and the dashboard at one of them.
 *
 * The model goes on following the cluster. While a moment is chosen, the panes are drawn from a
 * second model, whose state is what is recorded about that time. Both share the history of the run
 * unchanged, and read it up to their own time (model.h). Every replay is that of a moment, whether
 * it plays by itself or a key has chosen it.
 */
#ifndef RAFTCTL_TOP_PAST_H
#define RAFTCTL_TOP_PAST_H

#include "narrator/write.h"
#include "recording/moments.h"
#include "recording/table.h"
#include "timeline/elections.h"

struct top_model;

/* All 0 is the present, without any moment. */
struct top_past {
    struct raft_recording_table table;
    struct raft_moments moments;
    uint64_t played;        /* no moment up to this number plays by itself any more */
    uint64_t replayed;      /* number of the moment whose replay the model has */
    uint64_t number;        /* of the chosen moment; 0 = the present is shown */
    struct top_model *then; /* owned; room for top_past_shown() */
};

/* The last write of the key w. All times are raft_shm_wall(). */
struct top_own_write {
    bool is_new;    /* the moments have not been told of it yet */
    uint64_t began; /* 0 = there is none */
    uint64_t ended; /* 0 = it still waits */
    struct raft_write_reply reply;
};

/* Records what is new in a run. A source without a table is read to its end. */
void top_past_read(struct top_past *past, const struct raft_archive_source *source,
                   const struct raft_view *view);

/* Starts the replay of a new moment. Returns true if another call should follow soon. */
bool top_past_play(struct top_model *model, struct top_own_write *write, uint64_t now);

void top_past_free(struct top_past *past); /* leaves it all 0 */

/* Chooses the previous or the next moment. After the last one comes the present. Returns false if
 * there is nothing in that direction. */
bool top_past_move(struct top_model *model, bool is_later);

/* Returns the newest moment that is no fault; nullptr = there is none. */
const struct raft_past_moment *top_past_newest_replayable(const struct top_past *past);

/* Chooses the moment whose replay is playing, or else that newest one, which must exist. */
void top_past_choose_replay(struct top_model *model);

/* Chooses the moment of a term's election, or the present if that election may still go on. */
void top_past_choose_election(struct top_model *model, const struct raft_elections *elections,
                              raft_term term);

void top_past_leave(struct top_model *model);

/* Returns the model to draw: this one, or that of the moment, which is valid until the next call.
 */
const struct top_model *top_past_shown(const struct top_model *model);

#endif
