/* SPDX-License-Identifier: MIT
 *
 * A message sequence diagram as SVG: one line down for each node, coloured by its role, and one
 * arrow for each message. Rows follow the order of events, not a scale; times stand at the left.
 */
#ifndef RAFTCTL_DIAGRAM_H
#define RAFTCTL_DIAGRAM_H

#include "command/command.h"
#include "timeline/flows.h"
#include "timeline/timeline.h"

struct diagram;

/* For the nodes of this view, in their present roles until a timeline tells more. */
struct diagram *diagram_create(const struct raft_view *view);
void diagram_free(struct diagram **diagram); /* nullptr is fine */

/* Shows times since this one; else since the first message. */
void diagram_set_begin(struct diagram *diagram, uint64_t time);

/* Returns false if it cannot be drawn, for example because its sending was not seen. */
bool diagram_add_message(struct diagram *diagram, const struct raft_message_flow *flow);

/* Sets the roles at the top to those before `begin`, and adds their changes before `end`. */
void diagram_add_roles(struct diagram *diagram, const struct raft_timeline *timeline,
                       uint64_t begin, uint64_t end);
/* The same from the first message to the last one. */
void diagram_add_roles_of_messages(struct diagram *diagram, const struct raft_timeline *timeline);

/* Adds a commit index that a node has reached. Without any, those in the messages of leaders are
 * drawn. */
void diagram_add_commit(struct diagram *diagram, uint64_t time, raft_id id, raft_index commit);
/* Adds text across all nodes. */
void diagram_add_comment(struct diagram *diagram, uint64_t time, const char *text);

/* Writes the file; returns an exit code. */
int diagram_save(const struct call *call, struct diagram *diagram, const char *path);

#endif
