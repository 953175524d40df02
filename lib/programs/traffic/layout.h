/* SPDX-License-Identifier: MIT
 *
 * The "layout" of a message is its type of Raft, and which key holds which field. The names of
 * dialect/ decide it where they fit. A server need not have a key "type", so looser patterns and
 * the set of keys come next. The search is slow, so messages with the same keys share its result.
 */
#ifndef RAFT_TRAFFIC_LAYOUT_H
#define RAFT_TRAFFIC_LAYOUT_H

#include "dialect/keys.h"
#include "traffic/flow.h"

#define RAFT_TRAFFIC_NO_TYPE RAFT_PROGRAM_FIELD_COUNT

/* A set of keys has bit i for keys->list[i]. */
struct raft_traffic_layout {
    uint64_t hash;
    uint32_t keys_count;
    enum raft_program_field type;            /* such as RAFT_PROGRAM_REQUEST_VOTE */
    bool may_answer_any;                     /* it has a result, but nothing says for what */
    bool is_named;                           /* a label gives its type, and not only its keys */
    bool is_pre_vote;                        /* by its name */
    char name[RAFT_PROGRAM_TYPE_BYTES];      /* what program_fields would call its type */
    int8_t places[RAFT_PROGRAM_FIELD_COUNT]; /* of the key of each field; -1 = none */
    uint32_t guessed;                        /* mask of the fields whose key has an unusual name */
    uint64_t type_keys;                      /* their values may name the type */
    uint64_t pre_vote_keys;                  /* flags that may mark a pre-vote */
    uint64_t unknown_flags;                  /* those of them whose name does not say so */
    uint64_t group_keys;                     /* they name a Raft group */
};

struct raft_traffic_layouts {
    struct raft_traffic_layout list[32];
    uint64_t count; /* of all so far; the oldest one is replaced */
};

/* The result is valid until the next call. */
const struct raft_traffic_layout *raft_traffic_find_layout(struct raft_traffic_layouts *layouts,
                                                           const struct raft_traffic_value *value,
                                                           struct raft_program_keys *keys);

/* Whether program_fields ignores this key. */
bool raft_traffic_is_ignored(const struct raft_program_keys *keys,
                             const struct raft_program_key *key);

#endif
