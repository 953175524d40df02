/* SPDX-License-Identifier: MIT
 *
 * The stories that come with raftctl, by their names: `sim --story split_vote`.
 */
#ifndef RAFTCTL_SIM_STORIES_H
#define RAFTCTL_SIM_STORIES_H

#include "common/command.h"

/* Reads the file with this name, else the story of raftctl; the text is the caller's. */
int sim_read_story(const struct call *call, const char *name, char **text);

/* Is the word a file NAME.story, or the name of a story of raftctl? */
bool sim_is_story(const char *word);

/* Reads a whole file; the text is the caller's. */
int sim_read_text(const struct call *call, const char *path, size_t bytes_max, char **text);

/* Warns also with -q, unless text is "". No exit code shows that a story has ended its checks. */
void sim_warn_always(const struct call *call, const char *text);

/* Prints a line for each story: its name and title, or for a shell only its name. */
int sim_stories_list(const struct call *call, bool is_for_shell);

/* Records the stories that the call's arguments name, and --story, into one page. */
int sim_stories_report(struct call *call, const char *page);

/* -- sim_from.c: the state of a frozen cluster as a story ---------------------------------------*/

/* Returns the story, which the caller frees. An error ends the program. */
char *sim_from(struct call *call, const char *cluster);

/* Plays a story on our Raft without any output, and returns its exit code. */
int sim_judge_story(const char *text);

#endif
