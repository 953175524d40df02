/* SPDX-License-Identifier: MIT
 *
 * Runs the recipe of a program that embeds a node (probe/caller.h): `setup`, `after_start`, and the
 * requests that raftctl's clients send to the program's own port (client/service.h).
 */
#ifndef RAFTADAPTER_SERVICE_H
#define RAFTADAPTER_SERVICE_H

#include "parts.h"
#include "spec/recipe.h"

/* Borrows the parts, and all that the words point to. Without steps, it opens nothing. */
enum raft_error service_open(struct parts *parts, const struct raft_recipe_words *words);
/* Answers the open requests: their outcome is unknown. */
void service_close(void);

/* Returns a descriptor that is readable when service_poll() has work, or -1. */
int service_fd(void);
void service_poll(void);

/* Returns whether the start should still wait for the port, for `setup` or for `after_start`. The
 * wait is limited, because the program may first need a leader. */
bool service_is_awaited(void);

#endif
