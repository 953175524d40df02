/* SPDX-License-Identifier: MIT
 *
 * The fields of a node: one table that `status`, `status -o`, `--json`, `inspect` and the dashboard
 * render. The table is in the order of the JSON object; a new field is one new row, and a new
 * column also needs its place in the list `columns`.
 */
#ifndef RAFT_VIEW_FIELDS_H
#define RAFT_VIEW_FIELDS_H

#include "view/view.h"
#include "json/json.h"

/* The type of a field, which decides how it is printed. */
enum raft_field_kind {
    RAFT_FIELD_TEXT, /* `print` writes it, or `add` makes its JSON value */
    RAFT_FIELD_COUNT,
    RAFT_FIELD_I64,  /* -1 = unknown */
    RAFT_FIELD_NODE, /* raft_id, 0 = none: "n3" */
    RAFT_FIELD_HEX,
    RAFT_FIELD_BOOL
};

/* When a column of `status` is shown. */
enum raft_field_shown {
    RAFT_FIELD_ALWAYS,
    RAFT_FIELD_SPARE,  /* if the terminal is wide enough */
    RAFT_FIELD_WIDE,   /* with -o wide */
    RAFT_FIELD_NAMED,  /* if a node has a name */
    RAFT_FIELD_ON_UDP, /* with -o wide, if the cluster uses this transport */
    RAFT_FIELD_ON_TCP,
    RAFT_FIELD_FROZEN,    /* while a node is frozen */
    RAFT_FIELD_MIXED,     /* while the nodes run different versions */
    RAFT_FIELD_ON_REQUEST /* only with -o NAME */
};

/* A value that is printed or added to a JSON object. */
struct raft_field_cell {
    const struct raft_view *view;
    const struct raft_view_node *node;
    const char *key;
    char *text; /* where it is printed; "-" = unknown */
    size_t bytes;
    struct raft_json *json; /* the object that it is added to */
};

typedef void raft_field_function(const struct raft_field_cell *cell);

struct raft_field {
    const char *key;     /* in JSON; nullptr = not there */
    const char *name;    /* of `status -o NAME`, and a column of `status`; nullptr = neither */
    const char *heading; /* of the column */
    enum raft_field_shown shown;
    enum raft_field_kind kind;
    size_t offset;              /* of the value in struct raft_view_node */
    size_t bytes;               /* of the value: 1, 4 or 8 */
    uint32_t needs;             /* mask of the fields that must be known (raft/known.h) */
    bool is_extra;              /* in the JSON of `inspect` only */
    raft_field_function *print; /* nullptr: the text follows from the kind */
    raft_field_function *add;   /* nullptr: the JSON value follows from the kind */
};

enum { RAFT_FIELD_TEXT_BYTES = 160, RAFT_FIELD_NUMBER_BYTES = 24 };

/* Finds a field by its name for `-o`; nullptr if there is none. */
const struct raft_field *raft_field_find(const char *name, size_t bytes);

/* Returns the column of `status` at this place, from 1; nullptr after the last one. */
const struct raft_field *raft_field_column(uint32_t column);

/* Writes the value as a person reads it, "-" if it is unknown. */
void raft_field_print(const struct raft_field *field, const struct raft_view *view,
                      const struct raft_view_node *node, char *text, size_t bytes);

/* Copies a text, with each {KEY} replaced by the field that has this key in JSON. Returns text. */
const char *raft_fields_format(const char *format, const struct raft_view *view,
                               const struct raft_view_node *node, char text[RAFT_FIELD_TEXT_BYTES]);

/* Writes the cluster's RAFT_KNOWN_TERM or RAFT_KNOWN_COMMIT, "-" if it is unknown. Returns text. */
const char *raft_field_highest(const struct raft_view *view, enum raft_known field,
                               char text[RAFT_FIELD_NUMBER_BYTES]);

/* The same for the leader's term. Without a leader it is the highest term. */
const char *raft_field_headline_term(const struct raft_view *view,
                                     char text[RAFT_FIELD_NUMBER_BYTES]);

/* Is it a number, which tables align to the right? */
bool raft_field_is_number(const struct raft_field *field);

/* Like raft_view_knows(), but false for the old record of a program or server that starts. */
bool raft_field_knows(const struct raft_view *view, const struct raft_view_node *node,
                      uint32_t known);

/* Does the fault cut or shape a link of this node? */
bool raft_field_has_fault(const struct raft_view *view, const struct raft_fault *fault,
                          uint32_t slot);

/* Adds all fields of a node to a JSON object: those of `status`, or the extra ones of `inspect`. */
void raft_fields_add(struct raft_json *json, const struct raft_view *view,
                     const struct raft_view_node *node, bool is_extra);

/* -- fields_json.c ------------------------------------------------------------------------------*/

/* The values that do not follow from the kind of their field. */
raft_field_function raft_field_add_name, raft_field_add_process, raft_field_add_state;
raft_field_function raft_field_add_substate, raft_field_add_log, raft_field_add_snapshot;
raft_field_function raft_field_add_exit, raft_field_add_faults, raft_field_add_record_age;
raft_field_function raft_field_add_election, raft_field_add_votes, raft_field_add_dropped;
raft_field_function raft_field_add_shaped, raft_field_add_peers, raft_field_add_held;
raft_field_function raft_field_add_uptime, raft_field_add_cpu, raft_field_add_memory;

#endif
