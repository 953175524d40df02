/* SPDX-License-Identifier: MIT
 *
 * The scenes from the Raft paper, and the menu of the key G.
 *
 * A scene is a story of clusters/exercises, which the simulator plays part by part in a dashboard
 * of its own. This wing may not include the simulator, so the menu runs `sim --scene` through the
 * table of commands. The user's cluster takes no part in it.
 */
#ifndef RAFTCTL_TOP_SCENES_H
#define RAFTCTL_TOP_SCENES_H

#include "top/frame.h"

/* The lines that the keys of a scene send to its source (source.h). */
#define TOP_SCENE_NEXT     "next"
#define TOP_SCENE_PREVIOUS "previous"

struct top_model;
struct top_request;

struct top_scene {
    const char *name; /* of its story, without ".story" */
    const char *title;
    const char *question; /* that it answers; it fits into 80 columns beside the title */
    bool shows_votes;     /* they matter more than the events */
};

/* How far a scene has been played. */
struct top_scene_progress {
    const struct top_scene *scene; /* nullptr = the dashboard shows none */
    uint32_t part;                 /* from 0 */
    uint32_t parts_count;
    bool is_playing; /* the picture has not reached the end of the part yet */
};

const struct top_scene *top_scenes(size_t *count);

/* Returns nullptr if there is no such scene. */
const struct top_scene *top_scenes_find(const char *name);

/* Draws the menu, like the pages of panes.h. */
int top_scenes_page(const struct top_model *model, struct top_frame *frame, int y);

/* These handle a key in the menu, and in a scene. */
void top_scenes_press_menu(struct top_model *model, uint32_t key, struct top_request *request);
void top_scenes_press_scene(struct top_model *model, uint32_t key, struct top_request *request);

/* Plays a scene until the user leaves it, and returns an exit code. No screen may be open. */
int top_scenes_play(const char *name, bool has_colour, bool is_ascii);

/* scene_view.c: draws the whole screen of a scene. */
void top_scene_draw(const struct top_model *model, struct top_frame *frame);

#endif
