/* SPDX-License-Identifier: MIT
 *
 * Drafts a recipe with put and get after a search of a socket server in which no client wrote.
 */
#ifndef RAFTCTL_SIM_DRAFT_H
#define RAFTCTL_SIM_DRAFT_H

#include "simulate/sim_search.h"

/* Saves a server's command line as a recipe, and prints the command that continues with it. For a
 * server that has a recipe, prints the steps to add. Call it last, whatever the search was. */
void sim_offer_recipe(const struct sim_search *search);

#endif
