/* SPDX-License-Identifier: MIT
 *
 * Plays stories: scenarios for a simulated cluster, with the expected trace (raftctl-story(7)).
 */
#ifndef RAFT_STORY_PLAY_H
#define RAFT_STORY_PLAY_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "sim/plans.h"

/* Plays a story and writes it to out, each command followed by its new trace.
 * Returns false, with a message that begins with the line number, if a command is wrong, an
 * expectation fails or a checker fails. Else message is "", or warns that checks have ended. */
bool raft_story_play(const char *text, FILE *out, char *message, size_t message_bytes);

/* Like raft_story_play(), but fails after more than steps_max steps of the simulation. */
bool raft_story_play_within(const char *text, uint64_t steps_max, FILE *out, char *message,
                            size_t message_bytes);

/* Like raft_story_play(), but adds the story's planned faults to `plans`. */
bool raft_story_play_planned(const char *text, struct raft_sim_plans *plans, FILE *out,
                             char *message, size_t message_bytes);

#endif
