/* SPDX-License-Identifier: MIT
 *
 * The check of a recipe that `config`, `up`, `connect` and `sim` share. It follows the parser
 * (spec/recipe.h), and finds what a node would otherwise refuse when it starts or sends a request:
 * an invalid regular expression, a body that cannot be encoded, or a step that does not fit the
 * .proto file.
 */
#ifndef RAFT_PROBE_CHECK_H
#define RAFT_PROBE_CHECK_H

#include "spec/recipe.h"

struct raft_probe_findings {
    char error[2 * PATH_MAX];
    char warnings[2 * PATH_MAX]; /* lines about rules that always match */
};

/* Returns false if the recipe has an error. The texts name `file`. */
bool raft_probe_check(const struct raft_spec *spec, const struct raft_recipe *recipe,
                      const char *file, struct raft_probe_findings *findings);

#endif
