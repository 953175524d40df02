/* SPDX-License-Identifier: MIT
 *
 * Command lines for a simulated cluster, as the dashboard sends them: moving in time ("step
 * --back", "next election"), what raftctl does to a real cluster ("kill n3", "put x 1"), and the
 * commands of raftctl-story(7).
 */
#ifndef RAFTCTL_SIM_LINE_H
#define RAFTCTL_SIM_LINE_H

#include <stdio.h>

#include "player/player.h"
#include "view/view.h"

struct sim_line {
    struct raft_player *player;
    double rate;     /* of the world's time to real time */
    bool goes;       /* time passes without commands */
    FILE *out;       /* gets the answer */
    long failure_at; /* where in `out` the answer of a failed command begins; else 0 */
};

/* Runs a line, which may have several commands separated by "; ". Returns an exit code. */
int sim_line_run(struct sim_line *line, const char *text);

/* -- sim_until.c: the searches of step --until and step --all -----------------------------------*/

/* Reads the view of a simulated cluster, as a real one would show it. */
void sim_view_read(struct raft_player *player, struct raft_view *view);

/* Goes forward until the condition is true. On an error the position stays, and message says why:
 * EXIT_USAGE: there is no such condition; EXIT_FALSE: it is not true within a minute of the
 * cluster's time. On success, message is empty or warns of a node that does not exist. */
int sim_until(struct raft_player *player, const char *condition, char *message,
              size_t message_bytes);

/* Goes forward until no message is on its way. Returns false if that does not happen. */
bool sim_until_quiet(struct raft_player *player);

#endif
