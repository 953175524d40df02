/* SPDX-License-Identifier: MIT
 *
 * An order asks a server's node to run a step of its recipe that has no key. It travels to the node
 * in the place of a key-value command (app/kv.h).
 */
#ifndef RAFT_SPEC_RECIPE_ORDER_H
#define RAFT_SPEC_RECIPE_ORDER_H

#include "base/span.h"
#include "spec/recipe.h"

/* Each value is the first byte of the order. No key-value command begins with it, and nodes that an
 * earlier release has started expect it. */
enum raft_recipe_order_step {
    RAFT_RECIPE_ORDER_MEMBER = 0xf0,
    RAFT_RECIPE_ORDER_HASH = 0xf1, /* The result of these two is a struct raft_recipe_replica. */
    RAFT_RECIPE_ORDER_POSITION = 0xf2,
    RAFT_RECIPE_ORDER_LIST = 0xfc, /* Each value of the result ends with a NUL. */
    RAFT_RECIPE_ORDER_TRANSFER = 0xfd,
    RAFT_RECIPE_ORDER_SNAPSHOT = 0xfe
};

enum { RAFT_RECIPE_SELF_BYTES = 128 };

struct raft_recipe_order {
    enum raft_recipe_order_step step;
    raft_id to; /* the new leader, or the member */
    enum raft_recipe_member_step member_step;
    char self[RAFT_RECIPE_SELF_BYTES]; /* of the member, as `lookup` has found it; "" = unknown */
    uint64_t revision;                 /* to hash; 0 = the newest */
};

/* What the rules of `hash` or `position` have found. It has no padding. */
struct raft_recipe_replica {
    uint64_t revision;
    char value[256]; /* the hash, or the applied index; "" = the node is applying an entry */
    char basis[64];
};

enum { RAFT_RECIPE_ORDER_BYTES = 2 + sizeof(raft_id) + RAFT_RECIPE_SELF_BYTES };

/* Returns the command, which lies in `buffer`. */
struct raft_span raft_recipe_order_encode(struct raft_recipe_order order,
                                          uint8_t buffer[RAFT_RECIPE_ORDER_BYTES]);

/* False: the command is not an order. */
[[nodiscard]] bool raft_recipe_order_decode(struct raft_span command,
                                            struct raft_recipe_order *order);

#endif
