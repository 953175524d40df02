/* SPDX-License-Identifier: MIT
 *
 * Finds a value in the answer of a server. The only user of PCRE2.
 *
 * A rule is one of these:
 *   .a.b.0   a path in JSON; null counts as missing
 *   404      three digits: an HTTP status
 *   ABORTED  in a grpc step: the name of a status
 *   others   a regular expression; the value is the first group of its last match that took part,
 *            or the whole match. ^ and $ match at each line
 *
 * An answer may be any bytes. A search that needs too much processor time or memory finds
 * nothing, and sets has_hit_limit.
 */
#ifndef RAFT_PROBE_FIELD_H
#define RAFT_PROBE_FIELD_H

#include "base/buffer.h"
#include "grpc/status.h"
#include "json/json.h"

#define RAFT_PROBE_LIMIT                                                                           \
    "a regular expression of the recipe needs too much time or memory for the answer; simplify it"

struct raft_probe_field;

struct raft_probe_text {
    struct raft_span bytes;
    long status;            /* of HTTP; 0 = none */
    bool has_hit_limit;     /* a rule was given up, so it is not known whether it matches */
    bool has_matched;       /* some rule has found a value */
    bool is_parsed;         /* the first rule with a path has tried to parse it into `json` */
    struct raft_json *json; /* the owner of the text frees it */
    const struct raft_grpc_status
        *grpc_status; /* of a grpc or netrpc step (rpc.h); nullptr = none */
};

/* Returns nullptr if the rule is wrong; `why` then has the reason. */
struct raft_probe_field *raft_probe_field_make(const char *rule, char *why, size_t why_bytes);
/* The same for a rule of a grpc step. */
struct raft_probe_field *raft_probe_field_make_grpc(const char *rule, char *why, size_t why_bytes);
/* Makes a rule for a path in which \xHH stands for any byte of a name, even a dot. */
struct raft_probe_field *raft_probe_field_make_path(const char *path);
void raft_probe_field_free(struct raft_probe_field **field); /* nullptr is allowed */

/* Returns the value, which the caller frees. nullptr: there is none, it has a NUL byte, or the
 * field is nullptr. */
char *raft_probe_field_read(const struct raft_probe_field *field, struct raft_probe_text *text);
/* The same for a value of any bytes. Only a regular expression finds one with a NUL byte. */
char *raft_probe_field_copy(const struct raft_probe_field *field, struct raft_probe_text *text,
                            size_t *bytes);

/* Appends each item of the JSON list at a path, or the value of each match, with a NUL after it.
 * False: there is no list at the path, the search has hit its limit, or the field is a status. */
bool raft_probe_field_collect(const struct raft_probe_field *field, struct raft_probe_text *text,
                              struct raft_buffer *values);

/* Is there a value, other than `false` of JSON? In the response of a grpc or netrpc step, a path to
 * 0, "" or [] has none either. */
bool raft_probe_field_holds(const struct raft_probe_field *field, struct raft_probe_text *text);
/* Returns whether the rule `until` says that the answer so far is whole. */
bool raft_probe_meets_until(const struct raft_probe_field *until, struct raft_probe_text *text);

#endif
