/* SPDX-License-Identifier: MIT
 *
 * The dashboard: shows a cluster and runs commands for keys.
 *
 * It reads the status table and never blocks a node. A key that changes something runs the
 * raftctl command it stands for as a child process and shows that command, so it can be typed or
 * scripted as well. The cluster keeps running when the dashboard ends. It can show a simulated
 * cluster too: see source.h.
 *
 * The parts: source (where state comes from and commands go), model (state of cluster and
 * dashboard), view (draws the model into a frame, with layout.h and panes.h), input (changes the
 * model for a key, or requests a command), screen (the only user of curses), top.c (the poll loop).
 * Model, view and input are tested without a terminal.
 */
#ifndef RAFTCTL_TOP_TOP_H
#define RAFTCTL_TOP_TOP_H

#include <stdint.h>

#include "spec/paths.h"

struct top_source;

struct raft_top_options {
    const struct raft_paths *paths;  /* of a running cluster */
    const struct top_source *source; /* of another cluster, without paths; nullptr = none */
    uint32_t frames;                 /* -n: ends after this many frames; 0 = never */
    uint32_t tenths;                 /* -d: tenths of a second between updates; 0 = 10 */
    bool readonly;                   /* keys that change the cluster do nothing */
    bool no_colour;                  /* -C, NO_COLOR */
    bool ascii;                      /* -U: ASCII only, whatever the locale */
};

/* Runs until the user leaves. Returns an exit code (exits.h): 0 left, 3 not running, 128 + n ended
 * by signal n. Without a terminal on stdout it prints plain frames (one if `frames` is 0) of
 * COLUMNS x LINES characters, or 80 x 24. */
int raft_top_run(const struct raft_top_options *options);

#endif
