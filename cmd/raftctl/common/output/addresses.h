/* SPDX-License-Identifier: MIT
 *
 * The addresses at which clients reach the nodes, as port and proxy print them. A format such as
 * "{host}:{port2}" is filled in for each node. Servers such as etcd have a recipe (spec/recipe.h)
 * and several ports; built-in nodes have their HTTP port.
 */
#ifndef RAFTCTL_ADDRESSES_H
#define RAFTCTL_ADDRESSES_H

#include "command/command.h"
#include "spec/recipe.h"

/* The caller sets all members but the recipe. It is too large for the stack. */
struct addresses {
    struct raft_spec spec; /* {host} and the ports are in each node's `server` */
    struct raft_target nodes;
    struct raft_recipe recipe;
    const char *format; /* that of --format, or nullptr */
};

/* Takes a missing format from the recipe. Ends the program if a node lacks a port of it. */
void addresses_prepare(const struct call *call, struct addresses *addresses);

/* Fills in a format for the node at this index of `nodes`. The caller frees the result. */
char *addresses_fill(const struct call *call, const struct addresses *addresses, uint32_t index,
                     const char *format);

/* Writes the addresses, separated by commas. False: they do not fit. */
[[nodiscard]] bool addresses_write(const struct call *call, const struct addresses *addresses,
                                   char *text, size_t bytes);

/* Prints the addresses on one line, separated by commas. */
void addresses_print(const struct call *call, const struct addresses *addresses);

#endif
