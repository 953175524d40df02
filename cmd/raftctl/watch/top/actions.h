/* SPDX-License-Identifier: MIT
 *
 * Runs raftctl commands as child processes, so that the dashboard never waits for one.
 *
 * A line has words with quotes, and steps that are separated by a ';' at the end of a word ("kill
 * n3; start n3"). Each step runs this program with -c CLUSTER; the first that fails ends the line.
 * Lines run one after the other. A child has no input; its output is kept up to a limit.
 */
#ifndef RAFTCTL_TOP_ACTIONS_H
#define RAFTCTL_TOP_ACTIONS_H

#include "top/source.h"

struct top_actions;

enum { TOP_ACTIONS_FDS = 2, TOP_ACTIONS_WAITING = 16 };

struct top_actions *top_actions_create(const char *cluster);

/* Kills a running command. nullptr is fine. */
void top_actions_destroy(struct top_actions **actions);

/* Queues a line. False: message contains the reason. */
bool top_actions_add(struct top_actions *actions, const char *line, char *message,
                     size_t message_bytes);

/* Fills the descriptors to poll; returns their number. */
size_t top_actions_fds(const struct top_actions *actions, struct pollfd fds[TOP_ACTIONS_FDS]);

/* Reads output and starts the next step or line. True: a line started or ended; call it again. */
bool top_actions_work(struct top_actions *actions, struct top_outcome *outcome);

/* Returns the cluster of the next command. A successful `use NAME` changes it. */
const char *top_actions_cluster(const struct top_actions *actions);

/* Returns whether a line is running. */
bool top_actions_runs(const struct top_actions *actions);

/* Writes the lines that have not started: "heal, kill n1". */
void top_actions_list(const struct top_actions *actions, char *text, size_t bytes);

/* Drops the queued lines, and sends SIGTERM to the running one; top_actions_work reports its end.
 */
void top_actions_cancel(struct top_actions *actions);

/* Splits a line into words and steps. A nullptr follows each step, and another one the last step.
 * Returns the number of pointers used; 0 if the line has no words, an open quote or too many words.
 * The words are stored in `buffer`. */
size_t top_actions_parse(const char *line, char *buffer, size_t buffer_bytes, char **words,
                         size_t words_max);

/* Counts the commands of a line. A ';' in quotes or inside a word separates no steps. */
size_t top_actions_count_steps(const char *line);

#endif
