/* SPDX-License-Identifier: MIT
 *
 * Builds a tree for the readers of both formats: open a list or map, add scalars, close it.
 *
 * The builder refuses duplicate fields, texts with a NUL byte and trees that exceed a limit. It
 * keeps the first error and adds nothing afterwards.
 */
#ifndef RAFT_TREE_BUILD_H
#define RAFT_TREE_BUILD_H

#include "tree/tree.h"

struct raft_tree_builder {
    struct raft_tree *root;
    struct raft_tree *open;                      /* the innermost open list or map */
    struct raft_tree *last[RAFT_TREE_DEPTH_MAX]; /* the newest child of each open list or map */
    uint32_t depth;
    uint32_t line;       /* of the error */
    char complaint[160]; /* the error; "" = none */
    bool is_syntax;      /* the parser of the format refused the text */
};

/* A value to add. In spite of the name, it may also be a list or map. */
struct raft_tree_scalar {
    const char *key;
    enum raft_tree_kind kind;
    const char *text; /* nullptr for a list or map */
    size_t bytes;
    uint32_t line;
    bool is_plain;
};
/* Adds a value to the open map under its key, to the open list (key nullptr), or as the root.
 * Copies the text of a scalar. A list or map stays open until raft_tree_close(). False: an error.
 */
bool raft_tree_add(struct raft_tree_builder *builder, const struct raft_tree_scalar *scalar);
void raft_tree_close(struct raft_tree_builder *builder);

[[gnu::format(printf, 3, 4)]]
void raft_tree_complain(struct raft_tree_builder *builder, uint32_t line, const char *format, ...);

/* The readers of the two formats. A NUL byte follows the text. False: there is an error. */
[[nodiscard]] bool raft_tree_from_yaml(struct raft_tree_builder *builder, const char *text,
                                       size_t bytes);
[[nodiscard]] bool raft_tree_from_json(struct raft_tree_builder *builder, const char *text,
                                       size_t bytes);

#endif
