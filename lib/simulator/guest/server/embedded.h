/* SPDX-License-Identifier: MIT
 *
 * A program that embeds a node runs as a socket server. The library in it takes its settings from
 * the simulator, and prints its role and each wrong state of the app (server/simulated.h).
 */
#ifndef RAFT_GUEST_SERVER_EMBEDDED_H
#define RAFT_GUEST_SERVER_EMBEDDED_H

#include "guest/server/internal.h"

/* Adds the probe that reads the roles. */
void raft_guest_add_role_probe(struct raft_recipe *recipe);
/* Returns the allocated NAME=VALUE with the settings of a node. */
char *raft_guest_make_settings(const struct raft_recipe_words *words);
/* Stops the world if this line of the program reports a wrong state. */
void raft_guest_take_report(struct raft_guest_node *node, struct raft_span line);

#endif
