/* SPDX-License-Identifier: MIT
 *
 * Guards against a flaw in early recipes for NATS, which clusters have stored with their data. It
 * applies to each request and not to the recipe, so that such a cluster still starts.
 */
#ifndef RAFT_SPEC_RECIPE_NATS_H
#define RAFT_SPEC_RECIPE_NATS_H

#include "spec/recipe.h"

/* RAFT_INVALID: all requests of the step use one reply subject. NATS sends a reply to every
 * subscriber, so a request could get the reply to another one. */
enum raft_error raft_recipe_check_nats(const struct raft_recipe_step *step, char *message,
                                       size_t message_bytes);

#endif
