/* SPDX-License-Identifier: MIT
 *
 * The stories that come with raftctl, by their names: `sim --story split_vote`.
 */
#ifndef RAFTCTL_SIM_STORIES_H
#define RAFTCTL_SIM_STORIES_H

#include "command/command.h"
#include "sim/plans.h"

/* Reads the file with this name, else the story of raftctl; the text is the caller's. */
int sim_read_story(const struct call *call, const char *name, char **text);

/* Reads a story, and keeps its text for the next sim_read_story(). An error is fatal. */
const char *sim_peek_story(const struct call *call, const char *name);

/* Returns whether a story is meant for a user's program. Its command is never taken from the story,
 * because people attach stories to bug reports. */
bool sim_is_for_program(const char *text);

/* Complains that such a story has no program to run on, and returns the exit code. */
int sim_refuse_story(const struct call *call, const char *name);

/* Reads a story for raftctl's own Raft, and refuses one that is meant for a program. */
int sim_read_own_story(const struct call *call, const char *name, char **text);

/* Does the name stand for a story that comes with raftctl? */
bool sim_is_bundled(const char *name);

/* Is the word a file NAME.story, or the name of a story of raftctl? */
bool sim_is_story(const char *word);

/* Reads a whole file; the text is the caller's. */
int sim_read_text(const struct call *call, const char *path, size_t bytes_max, char **text);

/* Warns also with -q, unless text is "". No exit code shows that a story has ended its checks. */
void sim_warn_always(const struct call *call, const char *text);

/* Names each planned fault of a story that has had no effect. Returns an exit code. */
int sim_judge_plans(const struct call *call, const char *name, const struct raft_sim_plans *plans);

/* Plays a story on our Raft, and returns its exit code. out gets the trace; it may be nullptr. */
int sim_judge_story(const struct call *call, const char *text, const char *name, FILE *out);

/* Prints a line for each story: its name and title, or for a shell only its name. */
int sim_stories_list(const struct call *call, bool is_for_shell);

/* Records the stories that the call's arguments name, and --story, into one page. */
int sim_stories_report(struct call *call, const char *page);

/* -- sim_from.c: the state of a frozen cluster as a story ---------------------------------------*/

/* Returns the story, which the caller frees. An error ends the program. */
char *sim_from(struct call *call, const char *cluster);

#endif
