/* SPDX-License-Identifier: MIT
 *
 * Plays the story of a scene (top/scenes.h) part by part, slowly enough to follow its messages.
 *
 * Each comment of the story is the sentence of one part. As in the course, "# > Text" describes the
 * moment at which it stands, and "# Text" what happens up to the next comment. A part is played in
 * beats: each ends when there are new messages to show.
 */
#ifndef RAFTCTL_SIM_PARTS_H
#define RAFTCTL_SIM_PARTS_H

#include "player/player.h"

enum { SIM_PARTS_MAX = 32 };

struct sim_parts {
    struct raft_player *player;
    uint32_t count;
    uint32_t present; /* the part that is played or shown */
    struct sim_part {
        uint64_t end; /* the player's position */
        char sentence[RAFT_PLAYER_TEXT];
    } list[SIM_PARTS_MAX];
};

/* Finds the parts, and leaves the player where the first one begins. */
void sim_parts_init(struct sim_parts *parts, struct raft_player *player);

/* Goes to the end of a part at once. */
void sim_parts_show(struct sim_parts *parts, uint32_t part);

/* Finishes the present part at once, and begins the next one if there is one. */
void sim_parts_begin_next(struct sim_parts *parts);

/* Returns whether the present part has beats left. */
bool sim_parts_is_playing(const struct sim_parts *parts);

void sim_parts_play_beat(struct sim_parts *parts);

/* Heartbeats, acknowledgements and the messages that the story holds back are not worth showing. */
bool sim_parts_shows(const struct raft_sim_flight *flight);

#endif
