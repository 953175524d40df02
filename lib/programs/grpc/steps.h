/* SPDX-License-Identifier: MIT
 *
 * Matches the grpc steps of a recipe with a .proto file, and drafts such steps from the file.
 */
#ifndef RAFT_GRPC_STEPS_H
#define RAFT_GRPC_STEPS_H

#include "spec/recipe.h"
#include "traffic/proto.h"

/* Loads the cluster's .proto file, or else the only one next to its program. *proto is nullptr if
 * there is none. False: the file that the user has named cannot be read. */
[[nodiscard]] bool raft_grpc_load_proto(const struct raft_spec *spec, struct raft_proto **proto,
                                        char *why, size_t why_bytes);

/* Returns the method that a grpc step calls. nullptr: it cannot be called, and `why` has the
 * reason. proto may be nullptr. */
const struct raft_proto_method *raft_grpc_find_method(const struct raft_proto *proto,
                                                      const struct raft_recipe_step *step,
                                                      char *why, size_t why_bytes);

/* False: the method uses a stream or an imported type. */
bool raft_grpc_can_call(const struct raft_proto_method *method, char *why, size_t why_bytes);

/* Returns the first grpc step whose method, body or rules do not fit the file; nullptr = all do. */
const struct raft_recipe_step *raft_grpc_find_misfit(const struct raft_proto *proto,
                                                     const struct raft_spec *spec,
                                                     const struct raft_recipe *recipe, char *why,
                                                     size_t why_bytes);

/* Returns whether a rule is a path that matches whatever its field contains, as that to an enum
 * does. `why` then suggests a better rule. */
bool raft_grpc_always_matches(const struct raft_proto *proto, const struct raft_recipe_step *step,
                              enum raft_recipe_rule rule, char *why, size_t why_bytes);

bool raft_grpc_is_used(const struct raft_recipe *recipe);

/* The values for the keys put and get of a recipe, as YAML; "" = no method fits. */
struct raft_grpc_draft {
    char put[2 * RAFT_RECIPE_TEXT_BYTES];
    char get[2 * RAFT_RECIPE_TEXT_BYTES];
    char methods[RAFT_RECIPE_TEXT_BYTES]; /* a list of those that are not Raft's */
};

/* Guesses the steps from the names of the methods and fields. has_port2: the server has a second
 * port, which is assumed to belong to a separate service for clients. */
void raft_grpc_draft(const struct raft_proto *proto, bool has_port2, struct raft_grpc_draft *draft);

#endif
