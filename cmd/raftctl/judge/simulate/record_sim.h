/* SPDX-License-Identifier: MIT
 *
 * Records a simulated run while its player makes steps.
 */
#ifndef RAFTCTL_RECORD_SIM_H
#define RAFTCTL_RECORD_SIM_H

#include "player/player.h"
#include "recording/recording.h"
#include "view/view.h"

enum { RECORD_SIM_MAX = 12 };

struct record_sim {
    struct raft_player *player;
    struct raft_recording *recording; /* of the present cluster: the last of `recordings` */
    uint32_t count;
    struct raft_recording *recordings[RECORD_SIM_MAX]; /* owned; one for each cluster */
    uint32_t cluster;                                  /* of the story, as a number */
    uint64_t now;
    uint64_t commented; /* the player's position after the last recorded comment; 0 = none */
    struct record_sim_clock {
        int64_t jumps;        /* the sum of those that are recorded, in us */
        int32_t drift;        /* its recorded speed in permille, less 1000 */
        uint64_t changed;     /* when it last jumped or changed its speed; 0 = never */
    } clocks[RAFT_NODES_MAX]; /* by id - 1 */
    struct report *report;    /* gets the events too; nullptr = none */
    struct raft_player_observer observer;
    bool is_disk_slow[RAFT_NODES_MAX]; /* by id - 1 */
    bool is_exact;       /* it sees each step, so it knows which messages are lost or held */
    const char *verdict; /* after the end: how the run has failed; nullptr = it has not */
};

/* Time of the simulated world in ns; it begins at 1. */
uint64_t record_sim_time(const struct raft_player *player);

/* The player must be at its beginning. */
void record_sim_begin(struct record_sim *sim, struct raft_player *player);

/* After each step; the view is that of the player's table. */
void record_sim_step(struct record_sim *sim, const struct raft_view *view);

/* The part of it that needs no view: disks, clocks and held links. Call it after each step for
 * which record_sim_step() is left out. */
void record_sim_world(struct record_sim *sim);

/* Writes the last step and the verdict, and stops observing the player. */
void record_sim_end(struct record_sim *sim);

/* Plays a story from its beginning to its end, and records it. */
void record_sim_play(struct record_sim *sim, struct raft_player *player);

/* Makes a list of all recordings, of about so many bytes at most. */
struct raft_json *record_sim_json(const struct record_sim *sim, const char *title,
                                  size_t bytes_max);
void record_sim_free(struct record_sim *sim);

#endif
