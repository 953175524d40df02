/* SPDX-License-Identifier: MIT
 *
 * Reads a JSON value without going through the object or array that contains it.
 */
#ifndef RAFT_JSON_SCALAR_H
#define RAFT_JSON_SCALAR_H

#include "json/json.h"

const char *raft_json_as_string(const struct raft_json *value); /* nullptr if it is not a string */
double raft_json_as_number(const struct raft_json *value);      /* 0 if it is not a number */

#endif
