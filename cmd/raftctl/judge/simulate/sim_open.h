/* SPDX-License-Identifier: MIT
 *
 * Opens a simulated cluster and shows it: `raftctl sim` with --top, --svg or --report.
 */
#ifndef RAFTCTL_SIM_OPEN_H
#define RAFTCTL_SIM_OPEN_H

#include "command/command.h"
#include "guest/guest.h"
#include "player/player.h"
#include "sim/trial.h"
#include "top/scenes.h"

/* Is --top, --svg or --report given? */
bool sim_is_opened(const struct call *call);
/* Prints an error and returns EXIT_USAGE if these options conflict with --at, --count or --part, or
 * with each other. */
int sim_check_opened(const struct call *call);

/* Each of these three shows a world as the options say, and returns an exit code. This one shows
 * the world of a seed. */
int sim_open_trial(const struct call *call, const struct raft_sim_trial *trial);
/* The world of a choice log. */
int sim_open_replay(const struct call *call, const char *path);
/* The world of a story; name is for messages and the top line. guest nullptr = our Raft. */
int sim_open_story(const struct call *call, const char *story, const char *name,
                   const struct raft_guest *guest);

/* Plays the scene that --scene names, or lists the scenes. Returns an exit code. */
int sim_open_scene(const struct call *call);

/* Returns whether --svg or --report is given. Unlike with --top, the run then keeps its verdict. */
bool sim_is_saved(const struct call *call);
/* Returns the exit code of a run that was saved, from those of its verdict and of the saving. */
int sim_conclude_saved(const struct call *call, int verdict_code, int saving_code);

/* -- four ways to show a player; each returns an exit code -------------------------------------*/

/* sim_top.c: shows it in the dashboard until the user leaves. */
int sim_top_run(const struct call *call, struct raft_player *player, const char *title);
/* sim_top.c: plays it there as a scene, part by part. */
int sim_top_play(const struct call *call, struct raft_player *player,
                 const struct top_scene *scene);
/* report_sim.c: runs it to the end of its story, and writes the page of `raftctl report`. */
int report_sim(const struct call *call, struct raft_player *player, const struct raft_guest *guest,
               const char *title, const char *path);
/* sim_draw.c: runs it from its present position to the end of its story, or until there are enough
 * messages, and draws them. If a checker fails on the way, the last messages are drawn. Heartbeats
 * that change nothing are left out. */
int sim_draw(const struct call *call, struct raft_player *player, const struct raft_guest *guest,
             const char *title, const char *path);

#endif
