/* SPDX-License-Identifier: MIT
 *
 * A YAML or JSON file as a tree, in which every value has its line.
 *
 * Both formats give the same tree, so that one reader (fields.h) can check both and name the line
 * in its messages. Scalars stay text and have the kinds of YAML 1.2's core schema: only a plain
 * word can be null, a truth value or a number; a quoted word is text.
 *
 * The input is not trusted. Size, depth and counts are bounded. Duplicate fields are refused, and
 * so are YAML's aliases (with them a small file can describe a huge tree), tags and further
 * documents.
 *
 * No text holds a NUL. It is refused, except in YAML's field `send`, with which a recipe speaks a
 * binary protocol. There it is stored as {hex:00}, the recipe's notation for bytes.
 *
 * The root owns the tree. The values of a map keep the order of the file.
 */
#ifndef RAFT_TREE_TREE_H
#define RAFT_TREE_TREE_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

enum {
    RAFT_TREE_BYTES_MAX = 256 * 1024, /* of a file */
    RAFT_TREE_DEPTH_MAX = 32,
    RAFT_TREE_FIELDS_MAX = 256, /* of one map */
};

enum raft_tree_kind {
    RAFT_TREE_NULL,
    RAFT_TREE_BOOL,
    RAFT_TREE_INTEGER, /* any number of decimal digits, with or without a sign */
    RAFT_TREE_NUMBER,  /* any other number */
    RAFT_TREE_TEXT,
    RAFT_TREE_LIST,
    RAFT_TREE_MAP
};

struct raft_tree {
    enum raft_tree_kind kind;
    bool is_plain;     /* a scalar of YAML that is neither in quotes nor a block */
    uint32_t line;     /* from 1 */
    uint32_t position; /* among its siblings, from 0 */
    uint32_t count;    /* of children */
    const char *key;   /* in a map; nullptr in a list and at the root */
    const char *text;  /* of a scalar: as written, without quotes; "" for a list or map */
    size_t bytes;      /* of the text, which holds no NUL */
    const struct raft_tree *parent; /* nullptr at the root */
    struct raft_tree *first;        /* child */
    struct raft_tree *next;         /* sibling */
};

/* Reads a file: JSON if its name ends in .json, YAML if it ends in .yaml or .yml, otherwise JSON if
 * the text begins with a brace and is valid JSON. "-" is the standard input. A pipe needs a writer
 * within a second.
 * message is "FILE: why" or "FILE:LINE: why". RAFT_MALFORMED: it is no YAML or JSON. */
enum raft_error raft_tree_read(const char *path, struct raft_tree **tree, char *message,
                               size_t message_bytes);

/* The same for text in memory; messages use name as the name of the file. */
struct raft_tree_text {
    const char *name;
    const char *text;
    size_t bytes;
    bool is_json;
};
enum raft_error raft_tree_parse(const struct raft_tree_text *text, struct raft_tree **tree,
                                char *message, size_t message_bytes);

void raft_tree_free(struct raft_tree **tree); /* nullptr is allowed */

/* Moves a field of the map `from`, if it has it, to the end of the map `to`. */
void raft_tree_move(struct raft_tree *to, struct raft_tree *from, const char *key);

/* Returns a field of a map; nullptr if there is none or the value is no map. */
const struct raft_tree *raft_tree_find(const struct raft_tree *map, const char *key);

/* Prints the path of a value: "nodes[2].port"; the root is "". */
void raft_tree_path(const struct raft_tree *value, char *text, size_t bytes);

/* Prints a value for a message: "85x" in quotes, 70000, null, a list, a map; cuts long text. */
void raft_tree_show(const struct raft_tree *value, char *text, size_t bytes);

#endif
