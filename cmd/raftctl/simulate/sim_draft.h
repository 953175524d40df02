/* SPDX-License-Identifier: MIT
 *
 * Suggests a recipe with put and get after a search of a gRPC server in which no client wrote.
 */
#ifndef RAFTCTL_SIM_DRAFT_H
#define RAFTCTL_SIM_DRAFT_H

#include "simulate/sim_search.h"

/* Prints a blank line and then YAML, with its instructions as comments. Prints nothing if the
 * server has no .proto file. */
void sim_print_draft(const struct sim_search *search);

#endif
