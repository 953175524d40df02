/* SPDX-License-Identifier: MIT
 *
 * Copies a node's folder to the place where a start script runs, and back.
 */
#ifndef RAFT_VIRTUAL_MIRROR_H
#define RAFT_VIRTUAL_MIRROR_H

#include <stdint.h>

struct raft_mirror {
    const char *from;
    const char *to;
    /* A configuration file may name the folder, so text files get new_name in place of old_name. */
    const char *old_name; /* nullptr = nothing is replaced */
    const char *new_name;
    bool has_changed; /* the result: `to` was different */
};

/* Gives `to` the folders, regular files and symbolic links of `from`, and removes all others. Files
 * that are equal stay untouched. False: errno has the reason. */
[[nodiscard]] bool raft_mirror_copy(struct raft_mirror *mirror);

struct raft_mirror_state {
    uint64_t hash; /* changes when anything in the folder does */
    uint64_t bytes;
};
struct raft_mirror_state raft_mirror_read_state(const char *folder);

#endif
