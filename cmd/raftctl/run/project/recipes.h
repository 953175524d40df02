/* SPDX-License-Identifier: MIT
 *
 * The recipes of --like, and the copy that a cluster has stored. An installed recipe is a file
 * NAME.yaml in a folder that is installed with the programs.
 */
#ifndef RAFTCTL_RECIPES_H
#define RAFTCTL_RECIPES_H

#include "command/command.h"
#include "spec/recipe.h"

enum { RECIPES_TEXT = 1024 };

/* Writes their names in alphabetical order, with `joint` between them. "" = none is installed. */
void recipes_list(const char *joint, char text[RECIPES_TEXT]);

/* Finds the file of an installed recipe. Returns false if there is none of this name. */
bool recipes_find(const char *name, char path[PATH_MAX]);

/* Returns the recipe of the call's cluster, valid until the next call. An error is fatal. */
const struct raft_recipe *recipes_read_stored(const struct call *call);

#endif
