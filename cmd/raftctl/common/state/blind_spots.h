/* SPDX-License-Identifier: MIT
 *
 * What raftctl can never learn about a cluster, because of its kind of node or its recipe. On a
 * terminal, `status` and `check` omit those columns and rows.
 *
 * Nothing here depends on the present state. A value that is unknown for now is no blind spot, and
 * neither is a check that was suspended, as after a change of etcd's members.
 */
#ifndef RAFTCTL_BLIND_SPOTS_H
#define RAFTCTL_BLIND_SPOTS_H

#include "command/command.h"
#include "live/live.h"
#include "view/fields.h"

/* All zeros means that there are none. */
struct blind_spots {
    uint32_t fields; /* that no node ever shows (raft/known.h) */
    uint32_t checks; /* bit c: check c can never pass, although it may still fail */
    uint32_t lacks;  /* abilities of the nodes (shm/node_kinds.h) */
};

/* Returns the blind spots that the output may omit: none with -v, or if stdout is no terminal. */
struct blind_spots blind_spots_to_omit(const struct call *call);

bool blind_spots_has_column(const struct blind_spots *spots, const struct raft_field *column);
bool blind_spots_has_check(const struct blind_spots *spots, enum raft_live_check check);

#endif
