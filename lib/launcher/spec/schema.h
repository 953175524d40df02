/* SPDX-License-Identifier: MIT
 *
 * The JSON Schema of cluster files and recipes, with which an editor completes and checks them.
 *
 * It is generated from the tables that parse those files (spec_reading.h), so it has exactly their
 * fields. It checks the names and types of fields, and the ranges, words and patterns that the
 * rows state. It leaves other texts, and the rules that involve several fields, to the parser.
 */
#ifndef RAFT_SPEC_SCHEMA_H
#define RAFT_SPEC_SCHEMA_H

#include "json/json.h"

/* Returns the schema, which follows draft 7. The caller frees it. */
struct raft_json *raft_spec_schema(void);

#endif
